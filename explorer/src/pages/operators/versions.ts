import type { Messages } from "../../text";

/** Messages about scheduled and concurrent changes. */
export const versions = {
  scheduled: ["Scheduled for {time}:", "Programado para el {time}:", "Agendado para {time}:", "Prévu pour le {time} :"],
  "phase.scheduled": ["scheduled", "cambio programado", "alteração agendada", "changement prévu"],
  "phase.replaced": [
    "cancelled or replaced in advance",
    "cambio cancelado o sustituido de antemano",
    "alteração cancelada ou substituída antes do prazo",
    "changement supprimé ou remplacé à l’avance",
  ],
  cancellation: [
    "Cancellation of a scheduled change",
    "Cancelación de un cambio programado",
    "Cancelamento de uma alteração agendada",
    "Suppression d’un changement prévu",
  ],
  "do.cancel": ["Cancel this change", "Cancelar este cambio", "Cancelar esta alteração", "Supprimer ce changement"],
  keep: ["Keep the change", "Mantener el cambio", "Manter a alteração", "Conserver le changement"],
  "replaces.suspend": [
    "This suspension replaces the suspensions and reinstatements that are scheduled after it.",
    "Esta suspensión sustituye a las suspensiones y los restablecimientos programados para después.",
    "Esta suspensão substitui as suspensões e os restabelecimentos agendados para depois.",
    "Cette suspension remplace les suspensions et les rétablissements prévus après elle.",
  ],
  changedMeanwhile: [
    "A colleague changed this authorization meanwhile. Your input is kept: check it against these changes.",
    "Un colega modificó esta autorización mientras tanto. Sus datos se conservan: compárelos con estos cambios.",
    "Um colega alterou esta autorização nesse meio-tempo. Seus dados foram mantidos: compare-os com estas alterações.",
    "Un collègue a modifié cette autorisation entre-temps. Votre saisie est conservée : comparez-la à ces changements.",
  ],
  yourChanges: ["Your changes:", "Sus cambios:", "Suas alterações:", "Vos changements :"],
  published: ["Identifier published", "Identificador publicado", "Identificador publicado", "Identifiant publié"],
  privateRecord: ["Private record", "Registro privado", "Registro privado", "Enregistrement privé"],
} satisfies Messages;
