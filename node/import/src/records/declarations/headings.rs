//! Maps the headings of a declaration table to fields, in English, Spanish, Portuguese and French.
//! docs/using/IMPORT.md lists the main headings.
//!
//! The words here are *folded*: in lower case, without accents, spaces or punctuation.

use std::{collections::BTreeMap, sync::LazyLock};

use precinto_records::DECLARATION_SCHEMA;
use precinto_tabular::fold;
use serde_json::{Value, json};

use crate::{
    currency,
    records::{
        conveyances,
        shape::{Shape, field_name},
        value::Kind,
    },
};

/// The roles of operators, with their folded names.
pub(in crate::records) const ROLES: [(&str, &str); 7] = [
    ("importer", "importer importador importateur"),
    ("exporter", "exporter exportador exportateur"),
    ("declarant", "declarant declarante despachante broker"),
    ("seller", "seller vendedor vendeur"),
    ("buyer", "buyer comprador acheteur"),
    ("carrier", "carrier transportista transportador transporteur"),
    ("courier", "courier"),
];

/// Words that appear next to a role in a heading, such as `ID` in `Importer ID`. They select the
/// operator's `value` or `scheme` field.
const OPERATOR_WORDS: [(&str, &str); 2] = [
    (
        "value",
        "id identifier identificador identifiant code codigo number taxid tin eori cnpj cuit nif nit rfc ruc rut",
    ),
    ("scheme", "scheme esquema kindofidentifier tipodeidentificador typedidentifiant"),
];

/// Folded headings of each field. A heading that ends with `?` is a fallback: it counts only if the
/// table has no other heading for the field.
const HEADINGS: [(&str, &str); 27] = [
    (
        "reference",
        "referencia declarationid declarationno declarationnumber declarationreference numerodedeclaracion \
        numerodadeclaracao numerodedeclaration dua declaration? declaracion? declaracao? ref? mrn? id?",
    ),
    (
        "accepted",
        "acceptancedate timeofacceptance dateofacceptance declarationdate fechadeaceptacion fechaderegistro datadeaceitacao \
        dataderegistro datedacceptation date? fecha? data?",
    ),
    (
        "office",
        "officeid officecode customsoffice aduana alfandega unidadeaduaneira bureau bureaudedouane",
    ),
    ("direction", "flow sentido flujo fluxo sens operation? operacion? operacao?"),
    ("procedure", "customsprocedure regimen regime"),
    (
        "transport_mode",
        "modeoftransport mododetransporte viadetransporte modedetransport transport? transporte? via?",
    ),
    ("hs_edition", "hsversion edicionsa ediciondelsa edicaosh edicaodosh editionsh editiondush"),
    (
        "route/departure",
        "departure countryofdeparture departurecountry countryofdispatch procedencia paisdeprocedencia \
        provenance paysdeprovenance",
    ),
    (
        "route/destination",
        "destination countryofdestination destinationcountry destino paisdedestino paysdedestination",
    ),
    ("lines/0/line", "line lineno linenumber itemno itemnumber linea linha adicao ligne item?"),
    (
        "lines/0/hs",
        "hs hs6 hscode hs6code subheading codigosa codigosh codesh subpartida commoditycode? tariffcode? hts? \
        ncm? nandina? partidaarancelaria? posicionarancelaria? fraccionarancelaria?",
    ),
    ("lines/0/national_code", "nationalcode"),
    ("lines/0/description", "description goodsdescription descripcion descricao"),
    (
        "lines/0/origin",
        "origin countryoforigin origincountry origen paisdeorigen origem paisdeorigem origine paysdorigine",
    ),
    ("lines/0/origin_mark", "originmark"),
    ("lines/0/net_mass", "netmass netweight pesoneto pesoliquido poidsnet massenette"),
    ("lines/0/gross_mass", "grossmass grossweight pesobruto poidsbrut massebrute"),
    (
        "lines/0/value/amount",
        "valueamount customsvalue valorenaduana valoraduanero valoraduaneiro valeurendouane \
        value? valor? valeur? cif? cifvalue? valorcif? valeurcaf?",
    ),
    ("lines/0/value/currency", "valuecurrency currency? currencycode? moneda? moeda? devise?"),
    ("lines/0/price/amount", "priceamount fob fobvalue valorfob valeurfob"),
    ("lines/0/price/currency", "pricecurrency"),
    (
        "lines/0/taxes/amount",
        "taxesamount taxes dutiesandtaxes tributos impuestos impostos derechoseimpuestos direitosetributos droitsettaxes",
    ),
    ("lines/0/taxes/currency", "taxescurrency taxcurrency"),
    ("lines/0/preference", "preference preferencia"),
    ("lines/0/duty_rate", "dutyrate"),
    ("place", "locode unlocode"),
    (
        "containers/0/number",
        "containernumber containerno containerid numerodecontenedor numerodoconteiner numerodeconteneur \
        container? containers? contenedor? contenedores? conteiner? conteineres? conteneur? conteneurs?",
    ),
];

/// Additional spellings of codes, as `(field, code, folded spellings)`.
const CODE_WORDS: [(&str, &str, &str); 8] = [
    ("direction", "import", "im importacion importacao importation"),
    ("direction", "export", "ex exportacion exportacao exportation"),
    ("direction", "transit", "transito"),
    ("transport_mode", "1", "maritime maritimo maritima"),
    ("transport_mode", "2", "ferroviario ferroviaria ferroviaire"),
    ("transport_mode", "3", "carretero carretera rodoviario rodoviaria routier"),
    ("transport_mode", "4", "aereo aerea aerien"),
    ("transport_mode", "5", "postal"),
];

/// The declaration schema, extended with one object per operator role, such as `importer`. When the
/// rows of a declaration are merged, they must agree on an object, so two different importers are
/// an error. The schema's list `operators` would silently collect both. The added list `containers`
/// spares a table the column that names the scheme of an identifier.
pub(super) static SHAPE: LazyLock<Shape> = LazyLock::new(|| {
    let mut schema: Value =
        serde_json::from_str(DECLARATION_SCHEMA).expect("the built-in schema is valid JSON");
    let operator = &schema["properties"]["operators"]["items"]["properties"];
    let properties = json!({ "scheme": operator["scheme"], "value": operator["value"] });
    for (role, _) in ROLES {
        schema["properties"][role] =
            json!({ "required": ["scheme", "value"], "properties": properties });
    }
    let number = json!({ "number": { "$ref": "#/$defs/identifier" } });
    schema["properties"]["containers"] =
        json!({ "type": "array", "items": { "type": "object", "properties": number } });
    let mut shape = Shape::read(&schema, &schema);
    *shape.kind_mut("lines/hs").expect("the declaration schema has the field lines/hs") =
        Kind::LeadingHs;
    for (field, code, words) in CODE_WORDS {
        if let Some(Kind::Choice(codes)) = shape.kind_mut(field) {
            codes.extend(words.split(' ').map(|word| (word.into(), code.into())));
        }
    }
    shape
});

/// The field of each folded heading, and whether the heading takes precedence over others.
static FIELDS: LazyLock<BTreeMap<String, (String, bool)>> = LazyLock::new(|| {
    let mut fields = BTreeMap::new();
    for (field, headings) in HEADINGS {
        for heading in headings.split(' ') {
            fields.insert(fold(heading), (field.to_owned(), !heading.ends_with('?')));
        }
    }
    for (role, name) in ROLES.iter().flat_map(|it| it.1.split(' ').map(|name| (it.0, name))) {
        // Low precedence: if the table also has `Importer ID`, the column `Importer` holds names.
        fields.insert(name.into(), (format!("{role}/value"), false));
        for (part, words) in OPERATOR_WORDS {
            for heading in words.split(' ').flat_map(|it| [[name, it], [it, name]]) {
                fields.insert(heading.concat(), (format!("{role}/{part}"), true));
            }
        }
    }
    fields
});

/// Resolves a heading or a mapping key to a field name.
pub fn field(heading: &str) -> Option<String> {
    find(heading).map(|(field, _)| field)
}

/// Whether a known heading begins or ends with this word, as `Poids net` does with `Poids`.
pub(crate) fn is_part_of_heading(word: &str) -> bool {
    let word = fold(word);
    FIELDS.keys().any(|it| it.starts_with(&word) || it.ends_with(&word))
}

/// Resolves a heading to a field name. The flag is `true` if the heading takes precedence over
/// vaguer headings for that field.
pub(super) fn find(heading: &str) -> Option<(String, bool)> {
    if let Some((path, _)) = SHAPE.find(heading) {
        // The plan assigns an everyday heading such as `Seal numbers`, which may occur twice.
        let name = field_name(&path);
        let is_path = heading.contains(['/', '.', '_']) || !conveyances::contains(&name);
        return is_path.then_some((name, true));
    }
    if let Some(entry) = FIELDS.get(&fold(heading)) {
        return Some(entry.clone());
    }
    // The heading may end with a unit, as in `Net weight (kg)` and `Valor en USD`.
    let words = currency::words(heading);
    let (unit, words) = words.split_last()?;
    let field_suffix = match unit.as_str() {
        "kg" | "kgs" | "kilos" => "_mass",
        _ => currency_of(heading).map(|_| "/amount")?,
    };
    let words = match words {
        [words @ .., last] if ["in", "en", "em"].contains(&last.as_str()) => words,
        _ => words,
    };
    FIELDS.get(&words.concat()).filter(|(field, _)| field.ends_with(field_suffix)).cloned()
}

/// Returns the currency code at the end of a heading. The code `ALL` must be written as `(ALL)`, so
/// that `Taxes in all` does not match.
pub(crate) fn currency_of(heading: &str) -> Option<&'static str> {
    let code = currency::find_code(currency::words(heading).last()?)?;
    (code != "ALL" || heading.contains("(ALL)")).then_some(code)
}
