import type { Messages } from "../../../text";

/** The fields of a declaration that a control result lacks, or names differently. Forms, mappings and reasons share them. */
export const declarationFields = {
  "field.reference": ["Declaration no.", "N.º de declaración", "N.º da declaração", "N° de déclaration"],
  "field.accepted": ["Time of acceptance", "Fecha de aceptación", "Data de aceitação", "Date d’acceptation"],
  "field.payment": ["Mode of payment", "Forma de pago", "Forma de pagamento", "Mode de paiement"],
  "field.origin_mark": ["Mark of origin", "Marca de origen", "Marca de origem", "Marquage d’origine"],
  "field.gross_mass": ["Gross mass", "Peso bruto", "Peso bruto", "Masse brute"],
  "field.price": ["Price (FOB)", "Precio (FOB)", "Preço (FOB)", "Prix (FOB)"],
  "field.taxes": ["Duties and taxes", "Derechos e impuestos", "Direitos e tributos", "Droits et taxes"],
  "field.direction": ["Direction", "Operación", "Operação", "Opération"],
  "field.origin": ["Country of origin", "País de origen", "País de origem", "Pays d’origine"],
  "field.departure": ["Country of departure", "País de procedencia", "País de procedência", "Pays de provenance"],
  "operator.scheme": [
    "{role}: kind of identifier",
    "{role}: tipo de identificador",
    "{role}: tipo de identificador",
    "{role} : type d’identifiant",
  ],
  "operator.value": ["{role}: identifier", "{role}: identificador", "{role}: identificador", "{role} : identifiant"],
} satisfies Messages;
