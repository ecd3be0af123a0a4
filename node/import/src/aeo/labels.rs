//! The labels that the explorer shows for the required columns and the roles. They are stored
//! folded: in lower case, without accents, spaces or punctuation.

use precinto_tabular::{Head, fold};

/// Each field, with its labels separated by spaces.
const COLUMNS: [(&str, &str); 8] = [
    ("scheme", "kindofidentifier registre"),
    (
        "number",
        "nodeautorizacion nodaautorizacao ndautorisation ndeautorizacion ndaautorizacao nodautorisation",
    ),
    ("types", "aeotype tipodeoea typedoea"),
    (
        "roles",
        "rolesinthesupplychain rolesenlacadenalogistica funcoesnacadeialogistica rolesdanslachainelogistique \
         funcoes",
    ),
    ("valid_from", "validfromutc vigentedesdeutc validaapartirdeutc valideduutc validedu"),
    ("valid_until", "validuntilutc vigentehastautc validaateutc validejusquauutc validejusquau"),
    (
        "consent",
        "consenttobenefitsabroad consentimientoabeneficiosenelexterior consentimentoparabeneficiosnoexterior \
         consentementauxavantagesaletranger consiente consente",
    ),
    (
        "publish",
        "publishtheidentifierpermanently publicarelidentificadordeformapermanente \
         publicaroidentificadorpermanentemente publierlidentifiantdefinitivement publicidentifier \
         identificadorpublico identifiantpublic publication publicacion publicacao",
    ),
];

/// Short headings for the validity dates, such as "From" and "To". They match only if the group
/// heading above them is empty or is one of [`VALIDITY`].
const DATE_HEADINGS: [(&str, &str); 2] = [
    ("valid_from", "from desde de du inicio debut"),
    ("valid_until", "to until hasta ate au fin fim"),
];
const VALIDITY: [&str; 5] = ["validity", "vigencia", "validez", "validade", "validite"];

/// Each supply chain role, with its labels separated by spaces.
const ROLES: [(&str, &str); 15] = [
    ("manufacturer", "fabricante fabricant"),
    ("importer", "importador importateur"),
    ("exporter", "exportador exportateur"),
    ("broker", "customsbroker despachantedeaduana despachanteaduaneiro representantendouane"),
    ("forwarder", "freightforwarder agentedecarga transitaire"),
    ("consolidator", "consolidador groupeur"),
    ("carrier", "transportista transportador transporteur"),
    ("rail-operator", "operadorferroviario operateurferroviaire"),
    ("parcel-operator", "operadordepaqueteria operadorderemessas operateurdecolis"),
    ("warehouse-keeper", "depositario entreposeur"),
    ("port-operator", "operadorportuario operateurportuaire"),
    ("airport-operator", "operadoraeroportuario operateuraeroportuaire"),
    ("terminal-operator", "operadordeterminal operateurdeterminal"),
    ("bonded-premises", "recintofiscalizado recintoalfandegado enceintesousdouane"),
    ("industrial-park", "parqueindustrial parcindustriel"),
];

fn name_for_label(list: &[(&'static str, &str)], text: &str) -> Option<&'static str> {
    let folded = fold(text);
    list.iter()
        .find(|(_, labels)| labels.split(' ').any(|label| label == folded))
        .map(|(name, _)| *name)
}

/// Returns the field with this label.
pub(super) fn column(heading: &str) -> Option<&'static str> {
    name_for_label(&COLUMNS, heading)
}

/// Returns the date field for a heading such as `Validité/Du`. The two parts may also be in two
/// heading rows, one above the other.
pub(super) fn date(head: &Head, heading: &str) -> Option<&'static str> {
    let (group, subheading) = heading.split_once('/').unwrap_or(("", heading));
    let field = name_for_label(&DATE_HEADINGS, subheading)?;
    let heading_and_group = head.headings.iter().zip(&head.groups).find(|it| it.0 == heading);
    let group = fold(heading_and_group.map_or(group, |it| it.1));
    (group.is_empty() || VALIDITY.contains(&&*group)).then_some(field)
}

/// Returns the name of the role with this label.
pub(super) fn role(label: &str) -> Option<&'static str> {
    ROLES.iter().map(|it| it.0).find(|it| *it == label).or_else(|| name_for_label(&ROLES, label))
}
