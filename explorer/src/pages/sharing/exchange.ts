/** The texts of the page on deliveries and access reports. */
import type { Messages } from "../../text";

export const exchange = {
  partner: ["Partner", "Socio", "Parceiro", "Partenaire"],
  "count.given": ["Delivered", "Entregados", "Entregues", "Transmis"],
  "count.owed": ["Pending", "Pendientes", "Pendentes", "En attente"],
  "count.held": ["Received", "Recibidos", "Recebidos", "Reçus"],
  "count.lacking": ["Missing", "Faltantes", "Faltantes", "Manquants"],
  upToDate: [
    "All shared records are delivered and received.",
    "Todos los registros compartidos se entregaron y se recibieron.",
    "Todos os registros compartilhados foram entregues e recebidos.",
    "Tous les enregistrements partagés sont transmis et reçus.",
  ],
  "total.owed": [
    "{count, plural, one {# record is} other {# records are}} pending delivery.",
    "{count, plural, one {# registro pendiente} other {# registros pendientes}} de entrega.",
    "{count, plural, one {# registro pendente} other {# registros pendentes}} de entrega.",
    "{count, plural, one {# enregistrement} other {# enregistrements}} en attente de transmission.",
  ],
  "total.lacking": [
    "{count, plural, one {# record from a partner is} other {# records from partners are}} missing.",
    "{count, plural, one {Falta # registro de un socio} other {Faltan # registros de los socios}}.",
    "{count, plural, one {Falta # registro de um parceiro} other {Faltam # registros dos parceiros}}.",
    "Il manque {count, plural, one {# enregistrement d’un partenaire} other {# enregistrements des partenaires}}.",
  ],
  "total.refused": [
    "Partners refused {count, plural, one {# record} other {# records}} as not matching the ledger. Tell the node’s operator.",
    "Los socios rechazaron {count, plural, one {# registro} other {# registros}} por no coincidir con lo notarizado. Avise al operador del nodo.",
    "Os parceiros recusaram {count, plural, one {# registro} other {# registros}} por divergência com o que foi notarizado. Avise o operador do nó.",
    "Les partenaires ont refusé {count, plural, one {# enregistrement non conforme} other {# enregistrements non conformes}} au registre. Prévenez l’exploitant du nœud.",
  ],
  complete: ["Up to date", "Al día", "Em dia", "À jour"],
  outstandingSince: [
    "Oldest outstanding: {time}",
    "Pendiente más antiguo: {time}",
    "Pendência mais antiga: {time}",
    "Plus ancien en attente : {time}",
  ],
  noDeliveries: [
    "No agreement in force covers any records yet.",
    "Ningún acuerdo en vigor abarca registros todavía.",
    "Nenhum acordo em vigor abrange registros ainda.",
    "Aucun accord en vigueur ne couvre encore d’enregistrements.",
  ],
  countedAt: ["Counted on {time}.", "Recuento del {time}.", "Contagem de {time}.", "Décompte du {time}."],
  countAgain: ["Count again", "Volver a contar", "Contar de novo", "Recompter"],
  reports: ["Access reports", "Informes de acceso", "Relatórios de acesso", "Rapports d’accès"],
  reportsByPartner: [
    "Access reports by partner",
    "Informes de acceso por socio",
    "Relatórios de acesso por parceiro",
    "Rapports d’accès par partenaire",
  ],
  reportsLead: [
    "Each partner reports which of your records were read there, in which role and for which purposes.",
    "Cada socio informa qué registros de su administración consultó, con qué rol y con qué fines.",
    "Cada parceiro informa quais registros da sua administração consultou, com que papel e para quais finalidades.",
    "Chaque partenaire indique lesquels de vos enregistrements il a consultés, dans quel rôle et à quelles fins.",
  ],
  reportedUntil: ["Reported until", "Informado hasta", "Informado até", "Période couverte jusqu’au"],
  reportsComplete: [
    "No report missing",
    "No falta ningún informe",
    "Nenhum relatório faltante",
    "Aucun rapport manquant",
  ],
  reportsMissing: [
    "{count, plural, one {# report} other {# reports}} missing",
    "{count, plural, one {Falta # informe} other {Faltan # informes}}",
    "{count, plural, one {Falta # relatório} other {Faltam # relatórios}}",
    "{count, plural, one {# rapport manquant} other {# rapports manquants}}",
  ],
  noReport: ["No report yet", "Aún sin informes", "Ainda sem relatórios", "Pas encore de rapport"],
  noPartners: [
    "No other administration runs a node.",
    "Ninguna otra administración opera un nodo.",
    "Nenhuma outra administração opera um nó.",
    "Aucune autre administration n’exploite de nœud.",
  ],
} satisfies Messages;
