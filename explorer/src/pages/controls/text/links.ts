import type { Messages } from "../../../text";

/** The links of control results to operators and to scans. */
export const links = {
  operator: [
    "Operator’s identifier",
    "Identificador del operador",
    "Identificador do operador",
    "Identifiant de l’opérateur",
  ],
  ofOperator: [
    "Controls of this operator",
    "Controles de este operador",
    "Controles deste operador",
    "Contrôles de cet opérateur",
  ],
  noneOfOperator: [
    "This node holds no control result that names this operator.",
    "Este nodo no tiene resultados de control que mencionen a este operador.",
    "Este nó não tem resultados de controle que mencionem este operador.",
    "Ce nœud ne détient aucun résultat de contrôle qui mentionne cet opérateur.",
  ],
  unidentified: [
    "Controls cannot be listed, because this node has no identifier of this operator.",
    "No se pueden listar los controles porque este nodo no tiene ningún identificador de este operador.",
    "Não é possível listar os controles porque este nó não tem nenhum identificador deste operador.",
    "Les contrôles ne peuvent pas être listés, car ce nœud n’a aucun identifiant de cet opérateur.",
  ],
  anyRole: [
    "The operator may have had any role in these consignments. Results whose operators a partner withholds are not listed.",
    "El operador pudo tener cualquier función en estos envíos. No se listan los resultados cuyos operadores un socio no comparte.",
    "O operador pode ter tido qualquer função nestas remessas. Não são listados os resultados cujos operadores um parceiro não compartilha.",
    "L’opérateur a pu avoir n’importe quel rôle dans ces envois. Les résultats dont un partenaire ne partage pas les opérateurs ne sont pas listés.",
  ],
  discrepancies: [
    "Show only irregularities",
    "Mostrar solo las irregularidades",
    "Mostrar somente as irregularidades",
    "Afficher seulement les irrégularités",
  ],
  notBoth: [
    "Filter by a consignment or by an operator, not by both.",
    "Filtre por envío o por operador, no por ambos.",
    "Filtre por remessa ou por operador, não por ambos.",
    "Filtrez par envoi ou par opérateur, pas par les deux.",
  ],
  scans: ["Scans of this consignment", "Escaneos de este envío", "Escaneamentos desta remessa", "Scans de cet envoi"],
  results: [
    "Controls of this consignment",
    "Controles de este envío",
    "Controles desta remessa",
    "Contrôles de cet envoi",
  ],
  linked: ["Linked records", "Registros vinculados", "Registros vinculados", "Enregistrements liés"],
  noneLinked: [
    "This node holds none.",
    "Este nodo no tiene ninguno.",
    "Este nó não tem nenhum.",
    "Ce nœud n’en détient aucun.",
  ],
  reference: ["Reference", "Referencia", "Referência", "Référence"],
  shared: ["Common identifier", "Identificador común", "Identificador comum", "Identifiant commun"],
  scanned: ["Date of scan", "Fecha del escaneo", "Data do escaneamento", "Date du scan"],
  controlled: ["Date of control", "Fecha del control", "Data do controle", "Date du contrôle"],
  reused: [
    "Containers are reused, so a container links records only within {days} days. A link does not confirm what a scan shows.",
    "Los contenedores se reutilizan, por lo que un contenedor solo vincula registros dentro de {days} días. Un vínculo no confirma lo que muestra un escaneo.",
    "Os contêineres são reutilizados, por isso um contêiner só vincula registros dentro de {days} dias. Um vínculo não confirma o que um escaneamento mostra.",
    "Les conteneurs sont réutilisés : un conteneur ne lie des enregistrements que sur {days} jours. Un lien ne confirme pas ce que montre un scan.",
  ],
  needsScheme: [
    "Start with the kind of identifier, as in “tin {value}”. The kinds are {schemes}.",
    "Empiece por el tipo de identificador, como en «tin {value}». Los tipos son {schemes}.",
    "Comece pelo tipo de identificador, como em “tin {value}”. Os tipos são {schemes}.",
    "Commencez par le type d’identifiant, comme dans « tin {value} ». Les types sont {schemes}.",
  ],
  searchAll: [
    "Search for this identifier in all kinds",
    "Buscar este identificador en todos los tipos",
    "Buscar este identificador em todos os tipos",
    "Rechercher cet identifiant dans tous les types",
  ],
} satisfies Messages;
