import type { Messages } from "../../../text";

/** The page of one result. */
export const record = {
  oneResult: ["Control result", "Resultado de control", "Resultado de controle", "Résultat de contrôle"],
  "verdict.conforming": [
    "{owner} found the goods as declared.",
    "{owner} halló la mercancía conforme a lo declarado.",
    "{owner} constatou que a mercadoria confere com o declarado.",
    "{owner} : marchandises conformes à la déclaration.",
  ],
  "verdict.minor": [
    "{owner} found minor irregularities.",
    "{owner} halló irregularidades leves.",
    "{owner} constatou irregularidades leves.",
    "{owner} : irrégularités mineures constatées.",
  ],
  "verdict.discrepancy": [
    "{owner} found irregularities.",
    "{owner} halló irregularidades.",
    "{owner} constatou irregularidades.",
    "{owner} : irrégularités constatées.",
  ],
  "verdict.not-verified": [
    "{owner} did not verify the goods.",
    "{owner} no verificó la mercancía.",
    "{owner} não verificou a mercadoria.",
    "{owner} : marchandises non vérifiées.",
  ],
  "verdict.withdrawn": [
    "{owner} withdrew this result on {day}.",
    "{owner} retiró este resultado el {day}.",
    "{owner} retirou este resultado em {day}.",
    "{owner} : résultat retiré le {day}.",
  ],
  proofLimits: [
    "The content of the result: this proof covers its finding, month, HS chapter, categories, withdrawal and commitment.",
    "El contenido del resultado: esta prueba cubre su conclusión, mes, capítulo del SA, categorías, retiro y compromiso criptográfico.",
    "O conteúdo do resultado: esta prova cobre sua conclusão, mês, capítulo do SH, categorias, retirada e compromisso criptográfico.",
    "Le contenu du résultat : cette preuve couvre sa conclusion, son mois, son chapitre du SH, ses catégories, son retrait et son engagement cryptographique.",
  ],
  moreChanges: [
    "{count, plural, one {# more change} other {# more changes}}",
    "{count, plural, one {# cambio más} other {# cambios más}}",
    "{count, plural, one {Mais # alteração} other {Mais # alterações}}",
    "{count, plural, one {# autre modification} other {# autres modifications}}",
  ],
  correct: ["Correct", "Corregir", "Corrigir", "Corriger"],
  disclose: ["Prove chosen fields", "Probar campos elegidos", "Provar campos escolhidos", "Prouver certains champs"],
  discloseHint: [
    "Anyone who has the file can read the chosen fields and verify them offline. The file does not contain the other fields.",
    "Quien tenga el archivo podrá leer los campos elegidos y verificarlos sin conexión. El archivo no contiene los demás campos.",
    "Quem tiver o arquivo poderá ler os campos escolhidos e verificá-los sem conexão. O arquivo não contém os demais campos.",
    "Quiconque détient le fichier peut lire les champs choisis et les vérifier hors ligne. Le fichier ne contient pas les autres champs.",
  ],
  download: ["Download the proof", "Descargar la prueba", "Baixar a prova", "Télécharger la preuve"],
} satisfies Messages;
