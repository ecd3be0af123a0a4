//! Interprets the column headings of a cargo manifest: what a column contains, and which party it
//! describes.

use precinto_protocol::aeo::SupplyChainRole;
use precinto_tabular::fold;

/// Heading words for an identifier, in English, Spanish, Portuguese and French. These and the
/// following lists are in lower case, without accents.
const IDENTIFIERS: &str = "identifier identifiers identificador identificadores identifiant identifiants identification \
    identificacion identificacao taxid tin eori duns rut ruc cnpj cuit nit rfc nif siren siret cedula";
const AUTHORIZATIONS: &str = "authorization authorizations authorisation authorisations certificate autorizacion \
    autorizacao autorisation certificado certificat";
const NAMES: &str =
    "name names nombre nombres nome nomes nom noms razon razao raison denominacion denomination";
const NUMBER_OR_CODE_WORDS: &str = "id number numero no n nro num code codigo";
const TAXES: &str = "tax fiscal tributario tributaria";
const PROGRAMMES: &str = "aeo oea";
const FILLERS: &str = "of the s de del la el do da du d l legal social sociale business";
const COUNTRIES: &str = "country countries pais paises pays";

/// Generic words for a company, which imply no role in a consignment.
const ANY_PARTY: &str =
    "operator company firm holder trader operador empresa titular operateur entreprise societe";

/// Words for the parties, by their role in the supply chain. A seller or a buyer may have any role.
const PARTIES: [(Option<SupplyChainRole>, &str); 6] = [
    (
        Some(SupplyChainRole::Exporter),
        "exporter shipper consignor exportador remitente consignador expedidor embarcador remetente exportateur expediteur \
        chargeur",
    ),
    (
        Some(SupplyChainRole::Importer),
        "importer consignee importador consignatario destinatario importateur destinataire",
    ),
    (Some(SupplyChainRole::Manufacturer), "manufacturer fabricante fabricant"),
    (Some(SupplyChainRole::Carrier), "carrier transportista transportador transporteur"),
    (
        None,
        "supplier seller buyer proveedor fornecedor vendedor comprador fournisseur vendeur acheteur",
    ),
    (None, ANY_PARTY),
];

/// The kind of data in a column, judged by its heading. The variants are ordered by how reliably
/// they identify an operator, best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Content {
    Identifier,
    /// An authorization number.
    Number,
    Name,
    /// A heading such as `ID` or `No.`, which could also mean a consignment number or a row number.
    Vague,
}

/// Returns the content of a column, if all words of its heading are known.
pub(crate) fn content(heading: &str) -> Option<Content> {
    let normalized = fold(heading);
    if is_in(IDENTIFIERS, &normalized) {
        return Some(Content::Identifier);
    }
    let words = words(heading);
    let is_party = |word: &str| party_of(word).is_some();
    let lists =
        [IDENTIFIERS, AUTHORIZATIONS, NAMES, NUMBER_OR_CODE_WORDS, TAXES, PROGRAMMES, FILLERS];
    if !words.iter().all(|word| is_party(word) || lists.iter().any(|it| is_in(it, word))) {
        return None;
    }
    let has_word_from = |list: &str| words.iter().any(|word| is_in(list, word));
    let has_party = words.iter().any(|it| is_party(it));
    if has_word_from(IDENTIFIERS) {
        Some(Content::Identifier)
    } else if has_word_from(AUTHORIZATIONS)
        || (has_word_from(PROGRAMMES) && has_word_from(NUMBER_OR_CODE_WORDS))
        || normalized == "number"
    {
        Some(Content::Number)
    } else if has_word_from(NUMBER_OR_CODE_WORDS) && (has_party || has_word_from(TAXES)) {
        Some(Content::Identifier)
    } else if has_word_from(NAMES) || has_party {
        Some(Content::Name)
    } else {
        (has_word_from(NUMBER_OR_CODE_WORDS) || has_word_from(PROGRAMMES)).then_some(Content::Vague)
    }
}

/// Whether any word of a heading names a party or a register of firms, such as `RUT`.
pub(crate) fn mentions_firm(heading: &str) -> bool {
    // A general word such as `Identifier` may as well mean the row itself.
    let is_register = |word: &str| is_in(IDENTIFIERS, word) && !word.starts_with("identifi");
    let mut words = words(heading).into_iter().chain([fold(heading)]);
    words.any(|it| party_of(&it).is_some() || is_register(&it) || is_in(TAXES, &it))
}

/// Whether a heading refers to the country of a party. Origin and destination do not match, because
/// they describe the goods.
pub(super) fn is_country(heading: &str) -> bool {
    let words = words(heading);
    let is_known = |word: &String| {
        party_of(word).is_some()
            || [COUNTRIES, NUMBER_OR_CODE_WORDS, NAMES, FILLERS, "iso"]
                .iter()
                .any(|list| is_in(list, word))
    };
    words.iter().all(is_known) && words.iter().any(|it| is_in(COUNTRIES, it))
}

/// Returns the party mentioned in a heading, such as `shipper`. Ignores generic words, such as
/// `company`.
pub(super) fn party(heading: &str) -> Option<&'static str> {
    words(heading).iter().filter_map(|it| party_of(it)).find(|it| !is_in(ANY_PARTY, it))
}

/// Returns the role of a [`party`].
pub(super) fn role(party: &str) -> Option<SupplyChainRole> {
    PARTIES.iter().find(|(_, words)| is_in(words, party)).and_then(|(role, _)| *role)
}

/// Returns the word in [`PARTIES`] that equals `word` or its singular.
fn party_of(word: &str) -> Option<&'static str> {
    let forms = [Some(word), word.strip_suffix('s'), word.strip_suffix("es")];
    PARTIES.iter().flat_map(|(_, words)| words.split(' ')).find(|it| forms.contains(&Some(it)))
}

fn words(heading: &str) -> Vec<String> {
    let words = heading.split(|it: char| it.is_whitespace() || "_-/.:()#°'’".contains(it));
    words.map(fold).filter(|it| !it.is_empty()).collect()
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|it| it == word)
}
