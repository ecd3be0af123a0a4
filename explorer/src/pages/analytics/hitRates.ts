/** The texts of the page on hit rates. */
import type { Messages } from "../../text";

export const hitRates = {
  hitRate: ["Hit rate", "Tasa de acierto", "Taxa de acerto", "Taux de réussite"],
  seeHitRate: [
    "Compare each model’s monthly hit rate with random controls",
    "Comparar la tasa de acierto mensual de cada modelo con los controles aleatorios",
    "Comparar a taxa de acerto mensal de cada modelo com os controles aleatórios",
    "Comparer le taux de réussite mensuel de chaque modèle aux contrôles aléatoires",
  ],
  hits: [
    "Model {name} has a hit rate of {model}, against {random} for random controls in the same months",
    "El modelo {name} tiene una tasa de acierto del {model}, frente al {random} de los controles aleatorios en los mismos meses",
    "O modelo {name} tem uma taxa de acerto de {model}, contra {random} dos controles aleatórios nos mesmos meses",
    "Le modèle {name} a un taux de réussite de {model}, contre {random} pour les contrôles aléatoires des mêmes mois",
  ],
  hitsAlone: [
    "Model {name} has a hit rate of {model}; those months have no random controls to compare",
    "El modelo {name} tiene una tasa de acierto del {model}; en esos meses no hay controles aleatorios para comparar",
    "O modelo {name} tem uma taxa de acerto de {model}; nesses meses não há controles aleatórios para comparar",
    "Le modèle {name} a un taux de réussite de {model} ; ces mois n’ont aucun contrôle aléatoire pour comparer",
  ],
  hitsRandom: [
    "Random controls have a hit rate of {random}; no model has a result yet",
    "Los controles aleatorios tienen una tasa de acierto del {random}; ningún modelo tiene resultados aún",
    "Os controles aleatórios têm uma taxa de acerto de {random}; nenhum modelo tem resultados ainda",
    "Les contrôles aléatoires ont un taux de réussite de {random} ; aucun modèle n’a encore de résultat",
  ],
  noHits: [
    "No selection has an outcome yet",
    "Ninguna selección tiene resultado aún",
    "Nenhuma seleção tem resultado ainda",
    "Aucune sélection n’a encore de résultat",
  ],
  hitsNote: [
    "The hit rate is the share of your administration’s controls that found an irregularity. Clean checks of documents and scans count as controls. Selections without an outcome, such as dismissals, do not. A rate from few controls is uncertain.",
    "La tasa de acierto es la proporción de los controles de su administración que hallaron una irregularidad. Las revisiones de documentos y de escáner sin hallazgo cuentan como controles. No cuentan las selecciones sin resultado, como las descartadas. Una tasa basada en pocos controles es incierta.",
    "A taxa de acerto é a parcela dos controles da sua administração que encontraram uma irregularidade. Verificações de documentos e por escâner sem constatação contam como controles. Seleções sem resultado, como as descartadas, não contam. Uma taxa baseada em poucos controles é incerta.",
    "Le taux de réussite est la part des contrôles de votre administration ayant révélé une irrégularité. Les vérifications de documents et au scanner sans constatation comptent comme des contrôles. Les sélections sans résultat, par exemple écartées, ne comptent pas. Un taux fondé sur peu de contrôles est incertain.",
  ],
  lastMonths: [
    "The chart shows the last {count} months, and the table shows all.",
    "El gráfico muestra los últimos {count} meses, y la tabla, todos.",
    "O gráfico mostra os últimos {count} meses, e a tabela, todos.",
    "Le graphique montre les {count} derniers mois, et le tableau les montre tous.",
  ],
  randomControls: ["Random controls", "Controles aleatorios", "Controles aleatórios", "Contrôles aléatoires"],
  selectedBy: ["Selection", "Selección", "Seleção", "Sélection"],
  noOutcome: ["Without outcome", "Sin resultado", "Sem resultado", "Sans résultat"],
  modelUnused: [
    "No control that model {name} selected has an outcome yet.",
    "Ningún control seleccionado por el modelo {name} tiene resultado aún.",
    "Nenhum controle selecionado pelo modelo {name} tem resultado ainda.",
    "Aucun contrôle sélectionné par le modèle {name} n’a encore de résultat.",
  ],
  noHitRates: [
    "Your administration has no results of controls that were selected by a model or at random.",
    "Su administración no tiene resultados de controles seleccionados por un modelo o al azar.",
    "Sua administração não tem resultados de controles selecionados por um modelo ou ao acaso.",
    "Votre administration n’a aucun résultat de contrôle sélectionné par un modèle ou au hasard.",
  ],
} satisfies Messages;
