import type { Messages } from ".";

/** The categories of irregularity. */
export const categories = {
  "category.valuation": ["Valuation", "Valoración", "Valoração", "Valeur"],
  "category.classification": ["Classification", "Clasificación", "Classificação", "Classement"],
  "category.origin": ["Origin", "Origen", "Origem", "Origine"],
  "category.quantity": ["Quantity", "Cantidad", "Quantidade", "Quantité"],
  "category.revenue": ["Duties and taxes", "Derechos e impuestos", "Direitos e tributos", "Droits et taxes"],
  "category.licence": ["Licences", "Licencias", "Licenças", "Licences"],
  "category.excise": ["Excise goods", "Impuestos especiales", "Impostos especiais", "Accises"],
  "category.narcotics": ["Narcotics", "Estupefacientes", "Entorpecentes", "Stupéfiants"],
  "category.weapons": ["Weapons", "Armas", "Armas", "Armes"],
  "category.strategic": ["Strategic goods", "Bienes estratégicos", "Bens estratégicos", "Biens stratégiques"],
  "category.ipr": [
    "Intellectual property",
    "Propiedad intelectual",
    "Propriedade intelectual",
    "Propriété intellectuelle",
  ],
  "category.cites": ["Protected species", "Especies protegidas", "Espécies protegidas", "Espèces protégées"],
  "category.waste": ["Environment", "Medio ambiente", "Meio ambiente", "Environnement"],
  "category.culture": ["Cultural heritage", "Patrimonio cultural", "Patrimônio cultural", "Patrimoine culturel"],
  "category.cash": ["Cash and valuables", "Efectivo y valores", "Dinheiro e valores", "Argent liquide et valeurs"],
  "category.safety": ["Health and safety", "Salud y seguridad", "Saúde e segurança", "Santé et sécurité"],
  "category.transport": ["Transport", "Transporte", "Transporte", "Transport"],
  "category.other": ["Other", "Otra", "Outra", "Autre"],
} satisfies Messages;
