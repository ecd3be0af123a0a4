import type { Messages } from "../../text";

export const messages = {
  title: ["Results for “{q}”", "Resultados de «{q}»", "Resultados para “{q}”", "Résultats pour « {q} »"],
  short: [
    "Type at least two characters.",
    "Escriba al menos dos caracteres.",
    "Digite pelo menos dois caracteres.",
    "Saisissez au moins deux caractères.",
  ],
  nothing: [
    "Nothing was found. Search for the start of a word in a company’s name, a tax identifier, an authorization number, a container, or an id. A partner’s names can be found only if the partner shares them.",
    "No se encontró nada. Busque el comienzo de una palabra del nombre de una empresa, un identificador fiscal, un número de autorización, un contenedor o un id. Los nombres de un socio solo aparecen si el socio los comparte.",
    "Nada foi encontrado. Pesquise o início de uma palavra do nome de uma empresa, um identificador fiscal, um número de autorização, um contêiner ou um id. Os nomes de um parceiro só aparecem se ele os compartilhar.",
    "Aucun résultat. Cherchez le début d’un mot du nom d’une entreprise, un identifiant fiscal, un numéro d’autorisation, un conteneur ou un id. Les noms d’un partenaire n’apparaissent que s’il les partage.",
  ],
  more: [
    "There are more results. Add a word to narrow the search, or filter the list of control results.",
    "Hay más resultados. Añada una palabra para acotar la búsqueda, o filtre la lista de resultados de control.",
    "Há mais resultados. Acrescente uma palavra para restringir a pesquisa, ou filtre a lista de resultados de controle.",
    "Il y a d’autres résultats. Ajoutez un mot pour affiner la recherche, ou filtrez la liste des résultats de contrôle.",
  ],
  indexing: [
    "The node is still indexing records, so results may be missing. Try again in a moment.",
    "El nodo aún está indexando registros, por lo que pueden faltar resultados. Reintente en un momento.",
    "O nó ainda está indexando registros, e podem faltar resultados. Tente de novo em instantes.",
    "Le nœud indexe encore les enregistrements ; des résultats peuvent manquer. Réessayez dans un instant.",
  ],
  operators: ["Operators", "Operadores", "Operadores", "Opérateurs"],
  others: [
    "Records and ledger entries",
    "Registros y asientos",
    "Registros e lançamentos",
    "Enregistrements et écritures",
  ],
  result: ["Result", "Resultado", "Resultado", "Résultat"],
  kind: ["Kind", "Tipo", "Tipo", "Type"],
  "kind.control-result": ["Control result", "Resultado de control", "Resultado de controle", "Résultat de contrôle"],
  "kind.model": ["Model", "Modelo", "Modelo", "Modèle"],
  "kind.aeo": ["Operator details", "Datos de operador", "Dados de operador", "Données d’opérateur"],
  "kind.reference-data": ["Reference images", "Imágenes de referencia", "Imagens de referência", "Images de référence"],
  "kind.reference-table": ["Reference table", "Tabla de referencia", "Tabela de referência", "Table de référence"],
  "kind.document": ["Document", "Documento", "Documento", "Document"],
  "kind.transaction": ["Transaction", "Transacción", "Transação", "Transaction"],
  "kind.block": ["Block", "Bloque", "Bloco", "Bloc"],
} satisfies Messages;
