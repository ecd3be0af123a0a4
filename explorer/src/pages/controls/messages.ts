import type { Messages } from "../../text";
import { messages as records } from "../records/messages";
import { charts } from "./text/charts";
import { codes } from "./text/codes";
import { entry } from "./text/entry";
import { fields } from "./text/fields";
import { irregularities } from "./text/irregularities";
import { record } from "./text/record";

export const messages = {
  ...charts,
  ...codes,
  ...entry,
  ...fields,
  ...irregularities,
  ...record,
  ...records,
  title: ["Control results", "Resultados de control", "Resultados de controle", "Résultats de contrôle"],
  results: ["Results", "Resultados", "Resultados", "Résultats"],
  charts: ["Charts", "Gráficos", "Gráficos", "Graphiques"],
  approvals: ["Awaiting approval", "Pendientes de aprobación", "Aguardando aprovação", "En attente d’approbation"],
  control: ["Control", "Control", "Controle", "Contrôle"],
  consignment: ["Consignment", "Envío", "Remessa", "Envoi"],
  words: [
    "Words in goods or remarks",
    "Palabras en mercancías u observaciones",
    "Palavras em mercadorias ou observações",
    "Mots des marchandises ou observations",
  ],
  identifier: [
    "Container, MRN, UCR or parcel",
    "Contenedor, MRN, UCR o envío postal",
    "Contêiner, MRN, UCR ou remessa postal",
    "Conteneur, MRN, UCR ou colis",
  ],
  category: ["Category", "Categoría", "Categoria", "Catégorie"],
  from: ["Controlled from", "Controlado desde", "Controlado de", "Contrôlé du"],
  until: ["Controlled until", "Controlado hasta", "Controlado até", "Contrôlé jusqu’au"],
  day: ["Date", "Fecha", "Data", "Date"],
  hsChapter: ["HS chapter", "Capítulo del SA", "Capítulo do SH", "Chapitre du SH"],
  clearFilters: ["Clear the filters", "Quitar los filtros", "Limpar os filtros", "Effacer les filtres"],
  noResults: [
    "This node holds no control results yet.",
    "Este nodo aún no tiene resultados de control.",
    "Este nó ainda não tem resultados de controle.",
    "Ce nœud ne détient encore aucun résultat de contrôle.",
  ],
  noMatches: [
    "No control result matches these filters.",
    "Ningún resultado de control coincide con estos filtros.",
    "Nenhum resultado de controle corresponde a estes filtros.",
    "Aucun résultat de contrôle ne correspond à ces filtres.",
  ],
  finding: ["Finding", "Conclusión", "Conclusão", "Conclusion"],
  "finding.conforming": ["As declared", "Conforme", "Conforme", "Conforme"],
  "finding.minor": ["Minor irregularity", "Irregularidad leve", "Irregularidade leve", "Irrégularité mineure"],
  "finding.discrepancy": ["Irregularity", "Irregularidad", "Irregularidade", "Irrégularité"],
  "finding.not-verified": ["Not verified", "No verificado", "Não verificado", "Non vérifié"],
  noApprovals: [
    "No proposal awaits approval.",
    "Ninguna propuesta espera aprobación.",
    "Nenhuma proposta aguarda aprovação.",
    "Aucune proposition n’attend d’approbation.",
  ],
  proposal: ["Proposal", "Propuesta", "Proposta", "Proposition"],
  proposedBy: ["Proposed by", "Propuesto por", "Proposto por", "Proposé par"],
  proposedAt: ["Proposed at", "Propuesto el", "Proposto em", "Proposé le"],
  review: ["Review", "Revisar", "Revisar", "Examiner"],
  approve: ["Approve", "Aprobar", "Aprovar", "Approuver"],
  approved: [
    "The proposal is approved and on the ledger.",
    "La propuesta fue aprobada y registrada.",
    "A proposta foi aprovada e registrada.",
    "La proposition est approuvée et enregistrée.",
  ],
  decline: ["Decline", "Rechazar", "Recusar", "Refuser"],
  declineHint: [
    "The proposal is discarded. Nothing reaches the ledger.",
    "La propuesta se descarta. Nada llega al libro mayor.",
    "A proposta é descartada. Nada chega ao livro-razão.",
    "La proposition est supprimée. Rien n’est inscrit au registre.",
  ],
  declined: [
    "The proposal is discarded.",
    "La propuesta fue descartada.",
    "A proposta foi descartada.",
    "La proposition est supprimée.",
  ],
} satisfies Messages;
