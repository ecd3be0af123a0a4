import type { Messages } from "../../../text";

/** The charts. */
export const charts = {
  noCounts: [
    "There are no control results to count.",
    "No hay resultados de control que contar.",
    "Não há resultados de controle para contar.",
    "Il n’y a aucun résultat de contrôle à compter.",
  ],
  counting: [
    "The node is still counting its records, so these figures are incomplete.",
    "El nodo aún está contando sus registros; estas cifras están incompletas.",
    "O nó ainda está contando seus registros; estes números estão incompletos.",
    "Le nœud compte encore ses enregistrements : ces chiffres sont incomplets.",
  ],
  targeted: ["Targeted", "Dirigidos", "Direcionados", "Ciblés"],
  random: ["Random", "Aleatorios", "Aleatórios", "Aléatoires"],
  month: ["Month", "Mes", "Mês", "Mois"],
  outOf: [
    "{part, number} of {whole, number}",
    "{part, number} de {whole, number}",
    "{part, number} de {whole, number}",
    "{part, number} sur {whole, number}",
  ],
  rates: [
    "Irregularities were found in {targeted} of targeted controls and in {random} of random controls",
    "Se hallaron irregularidades en el {targeted} de los controles dirigidos y en el {random} de los aleatorios",
    "Foram encontradas irregularidades em {targeted} dos controles direcionados e em {random} dos aleatórios",
    "Des irrégularités ont été relevées dans {targeted} des contrôles ciblés et {random} des contrôles aléatoires",
  ],
  "rate.targeted": [
    "Irregularities were found in {rate} of targeted controls",
    "Se hallaron irregularidades en el {rate} de los controles dirigidos",
    "Foram encontradas irregularidades em {rate} dos controles direcionados",
    "Des irrégularités ont été relevées dans {rate} des contrôles ciblés",
  ],
  "rate.random": [
    "Irregularities were found in {rate} of random controls",
    "Se hallaron irregularidades en el {rate} de los controles aleatorios",
    "Foram encontradas irregularidades em {rate} dos controles aleatórios",
    "Des irrégularités ont été relevées dans {rate} des contrôles aléatoires",
  ],
  ratesNote: [
    "Larger dots stand for more controls. Results without an inspection of the goods, or whose reason for selection is not shared, are left out.",
    "Los puntos mayores representan más controles. Se omiten los resultados sin inspección de la mercancía o cuyo motivo de selección no se comparte.",
    "Pontos maiores representam mais controles. Ficam de fora os resultados sem inspeção da mercadoria ou cujo motivo de seleção não é compartilhado.",
    "Les points plus gros représentent plus de contrôles. Les résultats sans inspection des marchandises, ou dont le motif de sélection n’est pas partagé, sont exclus.",
  ],
  topCategory: [
    "Most frequent category of irregularity: {name}",
    "Categoría de irregularidad más frecuente: {name}",
    "Categoria de irregularidade mais frequente: {name}",
    "Catégorie d’irrégularité la plus fréquente : {name}",
  ],
  topOrigin: [
    "Origin with the most findings: {name}",
    "Origen con más hallazgos: {name}",
    "Origem com mais constatações: {name}",
    "Origine comptant le plus de constatations : {name}",
  ],
  topChapter: [
    "Goods with the most findings: {name}",
    "Mercancías con más hallazgos: {name}",
    "Mercadorias com mais constatações: {name}",
    "Marchandises comptant le plus de constatations : {name}",
  ],
  mixedNote: [
    "Results with irregularities, out of all results. Targeting shapes these counts, so they do not estimate risk.",
    "Resultados con irregularidades, sobre el total. La selección influye en estas cifras, que no estiman el riesgo.",
    "Resultados com irregularidades, sobre o total. A seleção influencia estes números, que não estimam o risco.",
    "Résultats avec irrégularités, sur le total. Le ciblage influe sur ces chiffres, qui n’estiment donc pas le risque.",
  ],
  chapter: ["Chapter {number}", "Capítulo {number}", "Capítulo {number}", "Chapitre {number}"],
  prompt: [
    "{share} of results were entered within 24 hours of the control",
    "El {share} de los resultados se ingresó en las 24 horas siguientes al control",
    "{share} dos resultados foram inseridos em até 24 horas após o controle",
    "{share} des résultats ont été saisis dans les 24 heures suivant le contrôle",
  ],
  delay: ["Reporting delay", "Demora de ingreso", "Atraso de inserção", "Délai de saisie"],
  "delay.0": ["Under 1 day", "Menos de 1 día", "Menos de 1 dia", "Moins de 1 jour"],
  "delay.1": ["1 day", "1 día", "1 dia", "1 jour"],
  "delay.7": ["2 to 7 days", "2 a 7 días", "2 a 7 dias", "2 à 7 jours"],
  "delay.30": ["8 to 30 days", "8 a 30 días", "8 a 30 dias", "8 à 30 jours"],
  "delay.more": ["Over 30 days", "Más de 30 días", "Mais de 30 dias", "Plus de 30 jours"],
} satisfies Messages;
