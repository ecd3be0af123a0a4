//! Tests that an amount without a stated unit is read in the unit of its headings, or is refused.

use std::sync::LazyLock;

use serde_json::{Value, json};

use crate::{
    drafts::{SEIZURES, seizures},
    import_results,
};

const MASS: &str = "lines/0/net_mass";
const VALUE: &str = "lines/0/value/amount";
const QUANTITY: &str = "irregularities/0/quantity/amount";

/// The start of the hint that asks for the meaning of an unknown word.
const QUESTION: &str = "set `scale` in";

static MAPPING: LazyLock<Value> = LazyLock::new(|| {
    let mut mapping = json!(seizures());
    mapping["stated_units"] = false.into();
    mapping["fields"]["reference"] = "Sumario".into();
    mapping["fields"]["hs_edition"] = json!({ "value": "2022" });
    mapping["fields"]["lines/0/hs"] = json!({ "value": "100590" });
    mapping
});

/// Returns a mapping that reads `field` from the column after those of [`SEIZURES`].
fn mapping_of(field: &str, scale: Option<i8>) -> Value {
    let mut mapping = MAPPING.clone();
    mapping["fields"][field] = json!({ "column": "#8", "scale": scale });
    if field.contains("/checked/") {
        mapping["fields"][field.replace("found", "verdict")] = json!({ "value": "wrong" });
    }
    if field == VALUE {
        mapping["fields"]["lines/0/value/currency"] = json!({ "value": "USD" });
    }
    mapping
}

/// Imports the number 24.5 under the `headings`. `expected` is the stored amount, or the start of
/// the error's hint.
fn assert_read(field: &str, headings: &str, scale: Option<i8>, expected: &str) {
    let file = format!("{headings}\n{}|24,5", SEIZURES[1]);
    let mapping = serde_json::from_value(mapping_of(field, scale)).unwrap();
    let (documents, errors, _) = import_results(file.as_bytes(), &mapping).unwrap();
    let value = documents.first().and_then(|it| it.pointer(&format!("/{field}"))?.as_str());
    let result = value.unwrap_or_else(|| &errors[0].hint);
    assert!(
        result == expected || result.starts_with(expected) && expected.contains(' '),
        "{headings}: {result}"
    );
}

fn assert_read_under(field: &str, heading: &str, scale: Option<i8>, expected: &str) {
    assert_read(field, &format!("{}|{heading}", SEIZURES[0]), scale, expected);
}

#[test]
fn an_amount_is_read_in_the_unit_of_its_heading_or_refused() {
    for (field, heading, scale, expected) in [
        (MASS, "Peso neto (TM)", None, QUESTION),
        (MASS, "Peso (tonelada)", None, QUESTION),
        (MASS, "Weight [pounds]", None, QUESTION),
        (MASS, "Peso (qq) neto", None, QUESTION),
        (MASS, "Peso (TM)*", None, QUESTION),
        (MASS, "Peso (miles) (kg)", None, QUESTION),
        (MASS, "净重（万吨）", None, QUESTION),
        (MASS, "Peso (1000 kg)", None, QUESTION),
        (MASS, "Peso neto (TM)", Some(3), "24500"),
        (MASS, "Peso neto TM", None, QUESTION),
        (MASS, "Peso neto TM", Some(3), "24500"),
        (MASS, "Peso (neto) TM", None, QUESTION),
        (MASS, "net_weight_mt", None, QUESTION),
        (MASS, "Net weight in pounds", None, QUESTION),
        (MASS, "Net weight, pounds", None, QUESTION),
        (VALUE, "Valor en miles de USD", None, QUESTION),
        (MASS, "Net weight pounds", None, QUESTION),
        (MASS, "Peso neto quintales", None, QUESTION),
        (MASS, "Weight pounds", None, QUESTION),
        (MASS, "Peso libras", None, QUESTION),
        (MASS, "Poids livres", None, QUESTION),
        (MASS, "Pounds", None, QUESTION),
        (MASS, "Total net pounds", None, QUESTION),
        (MASS, "Weight pounds (net)", None, QUESTION),
        (MASS, "Miles de kg", None, QUESTION),
        (MASS, "Tonnes seized", None, "set `scale = 3`"),
        (MASS, "Lbs seized", None, "convert the amount"),
        (MASS, "Lines: net mass", None, "24.5"),
        (MASS, "Peso neto tonelada", None, QUESTION),
        (MASS, "Net weight '000 kg", None, QUESTION),
        (MASS, "Peso neto mil kg", None, QUESTION),
        (MASS, "Peso neto kg x 1000", None, QUESTION),
        (QUANTITY, "Quantity x1000", None, QUESTION),
        (VALUE, "Value USD million", None, QUESTION),
        (VALUE, "Value million USD", None, QUESTION),
        (VALUE, "Valor CIF MUSD", None, QUESTION),
        (VALUE, "Valor US$ mil", None, QUESTION),
        (VALUE, "Valor FOB MM USD", None, QUESTION),
        (VALUE, "Value $m", None, QUESTION),
        (VALUE, "Thousands of dollars", None, QUESTION),
        (VALUE, "Miles de dólares FOB", None, QUESTION),
        (VALUE, "Valor FOB mil", None, QUESTION),
        (MASS, "Net weight cwt", None, QUESTION),
        (QUANTITY, "Number of pairs", None, QUESTION),
        (QUANTITY, "Quantity dozen", None, QUESTION),
        (MASS, "TM netas", None, QUESTION),
        (MASS, "Peso TM neto", None, QUESTION),
        (MASS, "PESO DA CARGA", None, "24.5"),
        (MASS, "Kilos netos", None, "24.5"),
        (MASS, "Weight of items", None, "24.5"),
        (VALUE, "Valor FOB USD", None, "24.5"),
        (VALUE, "Valor das mercadorias", None, "24.5"),
        (MASS, "Peso de las mercancías", None, "24.5"),
        (MASS, "Weight of seized drugs", None, "24.5"),
        (MASS, "Gewicht kg", None, "24.5"),
        (MASS, "Weight net kg", None, "24.5"),
        (QUANTITY, "Nombre d’articles", None, "24.5"),
        (MASS, "Poids saisi", None, "24.5"),
        (MASS, "Weight of goods", None, "24.5"),
        (MASS, "Total gross mass", None, "24.5"),
        (MASS, "Kilograms seized", None, "24.5"),
        (MASS, "Seized drugs (kg)", None, "24.5"),
        (QUANTITY, "Cantidad libras", None, QUESTION),
        (QUANTITY, "Drogas incautadas", None, "24.5"),
        (QUANTITY, "Cantidad de drogas", None, "24.5"),
        (VALUE, "Monto millones", None, QUESTION),
        (VALUE, "Miles de USD", None, QUESTION),
        (VALUE, "Multas pagadas", None, "24.5"),
        (VALUE, "Total duties", None, "24.5"),
        (VALUE, "Value thousands", None, QUESTION),
        (VALUE, "Valor miles USD", None, QUESTION),
        (VALUE, "Valor en aduana declarado", None, "24.5"),
        (VALUE, "Tributos pagados", None, "24.5"),
        (MASS, "Net weight kilograms", None, "24.5"),
        (MASS, "Weight, net", None, "24.5"),
        (MASS, "Peso en kilogramos", None, "24.5"),
        (MASS, "Peso neto declarado", None, "24.5"),
        (MASS, "Peso 2", None, "24.5"),
        (VALUE, "Valor en aduana", None, "24.5"),
        (VALUE, "Value (US dollars)", None, "24.5"),
        (MASS, "Peso (aprox.)", Some(0), "24.5"),
        (MASS, "Peso (t) neto", None, "set `scale = 3`"),
        ("lines/0/checked/net_mass/found", "Hallado (t)", None, "set `scale = 3`"),
        ("lines/0/checked/value/found", "Hallado (miles)", None, QUESTION),
        (MASS, "Peso (en kilogramos)", None, "24.5"),
        (MASS, "Weight (kilogram)", None, "24.5"),
        (MASS, "Peso (Kilo)", None, "24.5"),
        (MASS, "Peso (KGM)", None, "24.5"),
        (MASS, "Weight (net, kg)", None, "24.5"),
        (QUANTITY, "Total (gramas)", None, "24.5"),
        (QUANTITY, "Total (litros)", None, QUESTION),
        (VALUE, "Value (thousands)", None, QUESTION),
        (VALUE, "Value ('000)", None, QUESTION),
        (VALUE, "Value (000'USD)", None, QUESTION),
        (VALUE, "Valor (USD/kg)", None, QUESTION),
        (VALUE, "Value £", None, QUESTION),
        (VALUE, "Value (£)", None, QUESTION),
        (VALUE, "Valor (C.I.F.)", None, "24.5"),
        (VALUE, "Valor (CIF)", None, "24.5"),
        (VALUE, "Valor ($)", None, "24.5"),
        (VALUE, "Valor (US $)", None, "24.5"),
        (MASS, "Peso neto (kg)", None, "24.5"),
        (MASS, "Peso neto (t)", None, "set `scale = 3`"),
        (MASS, "Peso neto (t)", Some(2), "set `scale = 3`"),
        (MASS, "Peso neto (t)", Some(3), "24500"),
        (MASS, "peso_g", None, "set `scale = -3`"),
        (MASS, "Peso en gramos", Some(-3), "0.0245"),
        (MASS, "Peso [lb]", None, "convert the amount"),
        (MASS, "Peso G", Some(0), "24.5"),
        (VALUE, "Valor (FOB US$)", None, "24.5"),
        (VALUE, "Valor en EUR", None, "convert the amount"),
        (VALUE, "Valor (miles USD)", None, "set `scale` in"),
        (VALUE, "Valor (miles USD)", Some(3), "24500"),
        (VALUE, "Valor (miles EUR)", Some(3), "convert the amount"),
        (MASS, "quantity_seized_kg", None, "24.5"),
        (MASS, "Weight k tons", None, QUESTION),
        (MASS, "Weight M tons", Some(9), "24500000000"),
        (VALUE, "Value K USD", None, QUESTION),
        (MASS, "Weight short tons", None, QUESTION),
        (MASS, "volume_ribu_ton", None, QUESTION),
        (MASS, "volume_ribu_ton", Some(6), "24500000"),
        (MASS, "Thousand tonnes", None, QUESTION),
        (MASS, "Thousand tonnes", Some(6), "24500000"),
        (MASS, "Peso (kg)", Some(3), "set `scale = 0` in the mapping. If the numbers"),
        (MASS, "Peso (kg) (x 1000)", Some(3), "24500"),
        (VALUE, "value_million_sar", None, QUESTION),
        (MASS, "TM (Peso Neto)", None, QUESTION),
        (MASS, "MT", None, QUESTION),
        (MASS, "NW (kg)", None, "24.5"),
        (MASS, "Quantity 100kg", None, QUESTION),
        (MASS, "Peso 100 kg", None, QUESTION),
        (MASS, "Peso 100 kg", Some(2), "2450"),
        (MASS, "LB_NET", None, "convert the amount"),
        (MASS, "TN_NETAS", None, "set `scale = 3`"),
        (MASS, "KG_LIQUIDO", None, "24.5"),
        (MASS, "Gr. weight kg", None, "24.5"),
        (VALUE, "EUR_FOB", None, "convert the amount"),
        (VALUE, "Valor total USD", None, "24.5"),
        (VALUE, "Imports ($USD cif)", None, "24.5"),
        (VALUE, "Imports ($NZD cif)", None, "convert the amount"),
    ] {
        assert_read_under(field, heading, scale, expected);
    }
}

#[test]
fn a_heading_without_spaces_states_its_unit_too() {
    for (field, heading, scale, expected) in [
        (MASS, "WeightLbs", None, "convert the amount"),
        (MASS, "NetWeightTonnes", None, "set `scale = 3`"),
        (MASS, "NetWeightTonnes", Some(3), "24500"),
        (MASS, "PesoNetoTM", None, QUESTION),
        (MASS, "weightInPounds", None, QUESTION),
        (MASS, "WeightKiloGrams", None, QUESTION),
        (MASS, "WeightKiloTonnes", Some(6), "24500000"),
        (MASS, "PESONETOTN", None, QUESTION),
        (MASS, "pesotn", Some(3), "24500"),
        (MASS, "pesotn", None, QUESTION),
        (MASS, "净重万吨", None, QUESTION),
        (MASS, "净重万吨", Some(7), "245000000"),
        (VALUE, "ValueUSDMillion", None, QUESTION),
        (VALUE, "EURValue", None, "convert the amount"),
        (VALUE, "VALORCIFBRL", None, QUESTION),
        (MASS, "WeightKGs", None, "24.5"),
        (MASS, "netweightkg", None, "24.5"),
        (MASS, "净重千克", None, "24.5"),
        (MASS, "GrossMassMeasure", None, "24.5"),
        (VALUE, "ValueCIF", None, "24.5"),
        (VALUE, "valeur", None, "24.5"),
        (QUANTITY, "NumberOfCartons", None, "24.5"),
    ] {
        assert_read_under(field, heading, scale, expected);
    }
}

#[test]
fn the_heading_of_a_group_states_the_unit_of_its_columns() {
    for (field, group, heading, expected) in [
        (MASS, "Weight in pounds", "Net", QUESTION),
        (MASS, "Peso TM", "Neto", QUESTION),
        (MASS, "Peso (t)", "Neto", "set `scale = 3`"),
        (VALUE, "Miles de USD", "FOB", QUESTION),
        (MASS, "Importaciones", "Peso neto", "24.5"),
        (MASS, "Seized drugs", "Weight (kg)", "24.5"),
    ] {
        assert_read(field, &format!("|||||||{group}\n{}|{heading}", SEIZURES[0]), None, expected);
    }
}

#[test]
fn each_row_is_checked_against_its_own_currency() {
    let mut mapping = mapping_of(VALUE, None);
    mapping["fields"]["lines/0/value/currency"] = "#9".into();
    let rows = ["USD", "EUR", "USD"].iter().enumerate();
    let rows = rows.map(|(at, currency)| format!("{}{at}|24,5|{currency}\n", SEIZURES[1]));
    let file = format!("{}|Valor ($)|Moneda\n{}", SEIZURES[0], String::from_iter(rows));
    let (documents, errors, _) =
        import_results(file.as_bytes(), &serde_json::from_value(mapping).unwrap()).unwrap();
    assert_eq!(Vec::from_iter(documents.iter().map(|it| &it["reference"])), ["a0", "a2"]);
    assert_eq!(errors[0].code, "unknown-unit");
}

#[test]
fn a_refused_scale_quotes_the_number_in_the_file() {
    let file = format!("{}|Peso (kg)\n{}|24,5", SEIZURES[0], SEIZURES[1]);
    let mapping = serde_json::from_value(mapping_of(MASS, Some(3))).unwrap();
    let (_, errors, _) = import_results(file.as_bytes(), &mapping).unwrap();
    assert_eq!(errors[0].value, "24,5");
}

/// Returns the reason why a mass under this heading is refused, if the mapping has no scale.
fn reason_for_mass_under(heading: &str) -> String {
    let file = format!("{}|{heading}\n{}|24,5", SEIZURES[0], SEIZURES[1]);
    let mapping = serde_json::from_value(mapping_of(MASS, None)).unwrap();
    let (_, mut errors, _) = import_results(file.as_bytes(), &mapping).unwrap();
    errors.remove(0).reason
}

#[test]
fn a_question_quotes_the_word_as_the_heading_has_it() {
    for word in ["'000", "ล้านบาท"] {
        let reason = reason_for_mass_under(&format!("Peso ({word})"));
        assert!(reason.contains(&format!("\"{word}\"")), "{reason}");
    }
}

#[test]
fn a_heading_of_more_than_512_bytes_needs_a_scale() {
    assert_read_under(MASS, &"x".repeat(512), None, "24.5");
    assert_read_under(MASS, &"x".repeat(513), None, QUESTION);
    assert_read_under(MASS, &"x".repeat(513), Some(0), "24.5");
    assert_eq!(
        reason_for_mass_under(&"x".repeat(513)),
        "has a heading of more than 512 bytes, too long to search for a unit"
    );
}

#[test]
fn the_examples_of_a_scale_include_the_unit_of_the_heading() {
    let start = "set `scale` in the mapping to the power of ten that converts the numbers to KGM";
    for (heading, examples) in [
        ("Weight k tons", "3 if they are in TNE, 6 for thousands of TNE, or 9 for millions"),
        ("Weight k g", "-3 if they are in GRM, 0 for thousands of GRM, or 3 for millions"),
        ("Peso (TM)", "0 if they are in KGM, 3 for thousands of KGM, or 6 for millions"),
    ] {
        assert_read_under(MASS, heading, None, &format!("{start}: {examples}"));
    }
}
