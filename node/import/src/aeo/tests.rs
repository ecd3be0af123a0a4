//! Tests with import files as users save them, and the values expected from each.

use std::io::Cursor;

use precinto_protocol::{
    aeo::{AeoType, Date, Scheme, SupplyChainRole},
    hash::Hash,
};
use precinto_tabular::DayOrder;
use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::{Error, Mapping};

pub(super) const GOOD: &str =
    "uy-rut,21 100001 001-2,UY-1,AEOS+AEOC,exporter+importer,2026-01-01,,yes,no";

fn read_with(text: &str, mapping: &Mapping) -> Result<List, Error> {
    List::read(Cursor::new(text.as_bytes()), mapping, false)
}

fn read(text: &str) -> Result<List, Error> {
    read_with(text, &Mapping::default())
}

/// Returns a CSV file with the usual columns, `extra_headings`, and these rows.
fn csv(extra_headings: &str, rows: &str) -> String {
    format!("{}{extra_headings}\n{rows}\n", COLUMNS.join(","))
}

fn only_row(text: &str) -> Row {
    let list = read(text).unwrap();
    assert_eq!((list.errors, list.rows.len()), (Vec::new(), 1), "{text}");
    list.rows.into_iter().next().unwrap()
}

pub(super) fn row(text: &str) -> Row {
    only_row(&csv("", text))
}

/// Reads a row whose check digit is in a separate column, `DV`. Returns the normalized identifier,
/// or the reason why the row is invalid.
fn identifier(scheme: &str, written: &str, digit: &str) -> Result<String, String> {
    let row = format!("{scheme},{written},N-1,AEOS,importer,2026-01-01,,yes,yes,{digit}");
    let mut list = read(&csv(",DV", &row)).unwrap();
    match list.rows.pop() {
        Some(row) => Ok(row.identifier.unwrap().1),
        None => Err(list.errors.remove(0).reason),
    }
}

#[test]
fn every_spelling_of_a_row_gives_the_same_values() {
    let clean = row(GOOD);
    assert_eq!(clean.identifier, Some((Scheme::UyRut, "211000010012".to_owned())));
    assert_eq!(clean.terms.types, [AeoType::C, AeoType::S]);
    assert_eq!(clean.terms.roles, [SupplyChainRole::Importer, SupplyChainRole::Exporter]);
    assert_eq!(
        (clean.terms.valid_until, clean.terms.consent, clean.terms.publish),
        (None, true, false)
    );
    for text in [
        csv("", "UY-RUT,211000010012,uy 1,aeof,Importer / EXPORTER,2026-01-01 00:00:00,,TRUE,No"),
        csv("", "uy rut,211000010012,UY/1,\"AEO-C, AEO-S\",importer|exporter,2026/1/1,,Sí,0"),
        "Operadores\nSituación al 30/11\n\nEsquema;Identificador;Número de certificado;Tipo;Rol;Válido desde;\
         Válido hasta;Consentimiento;Publicar\nuy-rut;211000010012;UY-1;AEOF;importer,exporter;2026-01-01;;yes;no\n"
            .to_owned(),
        json!({
            "scheme": "uy-rut", "identifier": 211_000_010_012_u64, "number": "UY-1", "types": ["AEOC", "AEOS"],
            "roles": ["importer", "exporter"], "valid_from": "2026-01-01", "consent": true, "publish": "no",
            "status_since": "2026-01-01T00:00:00Z",
        })
        .to_string(),
    ] {
        assert_eq!(only_row(&text).parsed_values(), clean.parsed_values(), "{text}");
    }
}

#[test]
fn a_former_members_row_has_its_own_status_or_is_refused() {
    let ignoring_status: Mapping = serde_json::from_value(json!({ "ignore": ["status"] })).unwrap();
    let headings = ",status,status_since,own_status,own_status_since";
    let with_own_status =
        csv(headings, &format!("{GOOD},issuer-left,2026-06-01,suspended,2026-03-02"));
    let without_own_status = csv(",status", &format!("{GOOD},issuer-left"));
    for mapping in [Mapping::default(), ignoring_status] {
        let row = read_with(&with_own_status, &mapping).unwrap().rows.remove(0);
        assert_eq!(row.status.unwrap().listed, StatedStatus::Suspended);
        assert_eq!(row.since, Since::Day(Date::parse("2026-03-02").unwrap()));
        let List { rows, errors, .. } = read_with(&without_own_status, &mapping).unwrap();
        assert_eq!((rows.len(), &*errors[0].code), (0, "no-own-status"));
        assert!(errors[0].remedy.is_none());
    }
    let edited = read(&with_own_status.replace("issuer-left", "valid")).unwrap();
    assert_eq!(edited.errors[0].code, "contradiction");
}

#[test]
fn the_order_of_day_and_month_is_never_guessed() {
    let text = csv("", &GOOD.replace("2026-01-01", "04/05/2026"));
    assert_eq!(read(&text).unwrap().errors[0].remedy.as_ref().unwrap().option, "days");
    let mapping = Mapping { days: Some(DayOrder::DayFirst), ..Mapping::default() };
    assert_eq!(read_with(&text, &mapping).unwrap().rows[0].valid_from.to_string(), "2026-05-04");
}

#[test]
fn every_wrong_field_is_reported_with_a_hint() {
    let list = read(&csv("", "rut,1,UY#1,AEOX,,2026-02-30,never,maybe,perhaps")).unwrap();
    let fields: Vec<&str> = list.errors.iter().map(|it| it.field.as_str()).collect();
    let expected: Vec<&str> = COLUMNS.into_iter().filter(|it| *it != "identifier").collect();
    assert_eq!((fields, list.invalid_row_count()), (expected, 1));
    assert!(list.errors.iter().all(|it| it.line == 2 && !it.hint.is_empty()));
    assert_eq!(list.errors[0].hint, "did you mean \"cl-rut\" or \"uy-rut\"?");
    let list =
        read(&csv("", "uy-rut,2.11E+11,N,AEOC,importer,2026-01-01,2025-12-31,yes,no")).unwrap();
    assert!(list.errors[0].hint.contains("spreadsheet"), "{:?}", list.errors);
    assert_eq!(list.errors[1].reason, "is before valid_from");
}

#[test]
fn a_separate_check_digit_is_part_of_the_identifier() {
    assert_eq!(identifier("cl-rut", "60.805.000", "0").unwrap(), "608050000");
    assert_eq!(identifier("cl-rut", "10000013.0", "k").unwrap(), "10000013K");
    assert_eq!(identifier("cl-rut", "10.000.013-K", "k").unwrap(), "10000013K");
    assert_eq!(identifier("br-cnpj", "11.222.333/0001", "81").unwrap(), "11222333000181");
    assert_eq!(identifier("uy-rut", "211000010012", "2").unwrap(), "211000010012");
    assert_eq!(identifier("duns", "150483782", "").unwrap(), "150483782");
    assert_eq!(identifier("cl-rut", "608050000", "").unwrap_err(), "is empty");
    assert!(identifier("cl-rut", "60805000", "1").unwrap_err().contains("check digit"));
    assert!(identifier("cl-rut", "60805000-0", "1").unwrap_err().contains("differs"));
}

#[test]
fn a_numeric_cell_is_never_misread_as_a_different_identifier() {
    assert_ne!(identifier("bo-nit", "1020304050.0", ""), Ok("10203040500".to_owned()));
    for (scheme, number) in
        [("aeo", json!(42)), ("duns", json!(50_483_782)), ("bo-nit", json!(1_020_304.5))]
    {
        let object = json!({
            "scheme": scheme, "identifier": number, "number": "N-1", "types": "AEOC", "roles": "importer",
            "valid_from": "2026-01-01", "consent": true, "publish": true,
        });
        let list = read(&object.to_string()).unwrap();
        assert!(list.rows.is_empty() && list.errors[0].hint.contains("as text"), "{list:?}");
    }
}

#[test]
fn an_irregular_rfc_needs_the_option_or_its_lookup_tag() {
    let written = "mx-rfc,SAT970701NN4,MX-1,AEOS,carrier,2026-01-01,,yes,yes";
    let text = csv("", written);
    assert_eq!(
        read(&text).unwrap().errors[0].remedy.as_ref().unwrap().option,
        "accept_irregular_rfc"
    );
    let list = List::read(Cursor::new(text), &Mapping::default(), true).unwrap();
    let request = list.rows[0].request(None);
    assert_eq!(request["identifier"], "SAT970701NN4");
    assert_eq!(request["accept_irregular_rfc"], true);
    let exported = only_row(&csv(",operator", &format!("{written},{}", Hash([7; 32]))));
    assert_eq!(exported.request(None).get("accept_irregular_rfc"), None);
}

#[test]
fn a_lookup_tag_can_replace_the_identifier() {
    let rest = "N-1,AEOS,importer,2026-01-01,,yes,no";
    let row = only_row(&csv(",operator", &format!(",,{rest},{}", Hash([7; 32]))));
    assert_eq!((row.identifier, row.operator), (None, Some(Hash([7; 32]))));
    assert_eq!(read(&csv(",operator", &format!(",,{rest},"))).unwrap().errors.len(), 2);
}

#[test]
fn numbers_that_normalize_alike_are_duplicates() {
    let duplicate_rows = format!("{GOOD}\n{}", GOOD.replace("UY-1", "uy 1"));
    let list = read(&csv("", &duplicate_rows)).unwrap();
    assert_eq!((list.rows.len(), list.errors.len()), (1, 0));
    let list = read(&csv("", &duplicate_rows.replacen("AEOS+AEOC", "AEOS", 1))).unwrap();
    assert_eq!((list.rows.len(), list.errors[1].line), (0, 3));
    assert_eq!(list.errors[1].reason, "is already used on line 2");
    assert_eq!(row(&GOOD.replace("UY-1", "'-A1")).number, "-A1");
}

#[test]
fn problems_of_columns_are_reported_once() {
    let text = csv("", GOOD).replace("scheme", "shceme").replace("publish", "other");
    let error = read(&text).unwrap_err();
    assert_eq!(error.code, "bad-columns");
    assert!(error.message.contains("missing columns: scheme, publish"), "{error}");
    assert!(error.message.contains("\"shceme\" is unknown: did you mean \"scheme\"?"), "{error}");
    for (heading, value) in [("Revoked on", "2026-01-01"), ("Notes", "suspended")] {
        let text = csv(&format!(",{heading}"), &format!("{GOOD},{value}"));
        assert!(read(&text).unwrap_err().message.contains(heading));
        let mapping = Mapping { ignore: vec![heading.into()], ..Mapping::default() };
        assert_eq!(read_with(&text, &mapping).unwrap().unread, [heading]);
    }
    assert!(read(&csv("", "")).is_err(), "no rows");
    assert!(read(&csv(",company", &format!("{GOOD},\"Open\n{GOOD},Closed"))).is_err());
}

#[test]
fn a_misspelt_json_field_does_not_remove_the_end_date() {
    let object = json!({
        "scheme": "duns", "identifier": "150483782", "number": "N-1", "types": "AEOC", "roles": "importer",
        "valid_from": "2026-01-01", "valid_untill": "2027-01-01", "consent": true, "publish": true,
    });
    let list = read(&object.to_string()).unwrap();
    assert!(list.rows.is_empty() && list.errors[0].hint.contains("\"valid_until\""), "{list:?}");
}

#[test]
fn a_name_is_not_filed_while_a_change_awaits_approval_or_the_node_is_behind() {
    let mut row = only_row(&csv(",Name", &format!("{GOOD},Lanas SA")));
    let row_details = row.details().unwrap();
    let other = json!({ "names": [{ "name": "Hilos SA" }] });
    let reason = |row: &Row, record| Naming::for_row(row, record).unwrap_err().reason;
    let absent = DetailsRecordState::Absent { is_behind: false };
    assert_eq!(Naming::for_row(&row, absent), Ok(Naming::New(row_details.clone())));
    assert_eq!(
        Naming::for_row(&row, DetailsRecordState::Proposed(&row_details)),
        Ok(Naming::Proposed)
    );
    assert!(reason(&row, DetailsRecordState::Proposed(&other)).contains("awaits approval"));
    assert!(reason(&row, DetailsRecordState::Withdrawing).contains("awaits approval"));
    row.identifier = None;
    assert!(reason(&row, absent).contains("needs the operator's identifier"));
    assert!(
        reason(&row, DetailsRecordState::Absent { is_behind: true }).contains("does not have all")
    );
}

#[test]
fn a_company_name_creates_a_record_or_changes_only_the_name_in_it() {
    let text = csv(",Grupo,Name,Ciudad,País", &format!("{GOOD},Group,Lanas  del Sur SA,Salto,uy"));
    let record = only_row(&text).details().unwrap();
    let expected = json!({
        "number": "UY-1",
        "names": [{ "kind": "legal", "name": "Lanas del Sur SA" }],
        "addresses": [{ "kind": "registered", "city": "Salto", "country": "UY" }],
        "identifiers": [{ "scheme": "uy-rut", "value": "211000010012" }],
    });
    assert_eq!(record, expected);
    let decomposed = only_row(&csv(",Name", &format!("{GOOD},Pen\u{303}a")));
    assert_eq!(decomposed.name.as_deref(), Some("Peña"));
    assert_eq!(
        Naming::for_row(&only_row(&text), DetailsRecordState::Filed(&record)),
        Ok(Naming::Unchanged)
    );
    let other = only_row(&csv(",Name", &format!("{GOOD},Lanas SA")));
    let Ok(Naming::Renamed { from, document: changed }) =
        Naming::for_row(&other, DetailsRecordState::Filed(&record))
    else {
        panic!("the name is not changed")
    };
    assert_eq!(from, "Lanas del Sur SA");
    assert_eq!(changed["names"][0]["name"], "Lanas SA");
    assert_eq!(changed["addresses"], record["addresses"]);

    let list = read(&text.replace(",uy\n", ",Uruguay\n")).unwrap();
    assert_eq!((list.unread, list.incomplete_address_lines), (vec!["Grupo".to_owned()], vec![2]));
    assert_eq!(list.rows[0].details().unwrap().get("addresses"), None);
    assert_eq!(row(GOOD).details(), None);
}

#[test]
fn the_record_of_a_merged_operator_keeps_both_identifiers() {
    let old = only_row(&csv(",Name", &format!("{GOOD},Lanas SA")));
    let filed = old.details().unwrap();
    let new = Row { identifier: Some((Scheme::Duns, "150483782".into())), ..old.clone() };
    let both = [old.identifier.unwrap(), new.identifier.clone().unwrap()];
    let naming =
        |record| Naming::for_row(&new, record).unwrap().with_merged_identifiers(record, &both);
    let Naming::Merged(merged) = naming(DetailsRecordState::Filed(&filed)) else {
        panic!("not merged")
    };
    assert_eq!(Holder::from_record(&merged).identifiers, both);
    assert_eq!(naming(DetailsRecordState::Filed(&merged)), Naming::Unchanged);
    let Naming::New(first) = naming(DetailsRecordState::Absent { is_behind: false }) else {
        panic!("not new")
    };
    assert_eq!(Holder::from_record(&first).identifiers.len(), 2);
}

#[test]
fn a_decision_fails_for_an_unknown_number_or_after_the_opposite_decision() {
    let mut rows = [row(GOOD)];
    let mut set =
        |decision: Decision, number: &str| decision.apply_to_rows(&mut rows, &[number.into()]);
    assert!(set(Decision::Reinstate, "UY-2").unwrap_err().contains("no valid row"));
    assert_eq!(set(Decision::Reinstate, "uy 1"), Ok(()));
    assert!(set(Decision::KeepSuspended, "UY-1").unwrap_err().contains("both"));
}

proptest! {
    /// The terms that an export writes are read back unchanged, with each separator and with
    /// quotes.
    #[test]
    fn written_terms_are_read_back(
        types in prop::sample::subsequence(AeoType::ALL, 1..=2),
        roles in prop::sample::subsequence(SupplyChainRole::ALL, 1..=15),
        (from, days) in (0u32..40_000, prop::option::of(0u32..4_000)),
        (consent, publish) in any::<(bool, bool)>(),
        (separator, line_ending) in (prop::sample::select(vec![",", ";", "\t"]), "\r?\n"),
    ) {
        let valid_until = days.map(|days| Date(from + days));
        let terms = ListedTerms { types, roles, valid_until, consent, publish };
        let from = Date(from).to_string();
        let [types, roles, until, consent, publish] = difference::format_terms(&terms).map(|(_, text)| text);
        let cells = ["duns", "15-048-3782", "N-1", &types, &roles, &from, &until, &consent, &publish];
        let text = [COLUMNS, cells].map(|line| line.map(|it| format!("\"{it}\"")).join(separator));
        let row = only_row(&text.join(&line_ending));
        prop_assert_eq!(&*row.terms, &terms);
        prop_assert_eq!(row.valid_from.to_string(), from);
    }

    /// No text causes a panic, and every error names a line of the text.
    #[test]
    fn arbitrary_text_never_causes_a_panic(rows in "[\"a,;\\n{}:é0-9-]{0,200}") {
        let text = csv("", &rows);
        if let Ok(list) = read(&text) {
            let lines = text.lines().count() as u64;
            prop_assert!(list.errors.iter().all(|error| (2..=lines).contains(&error.line)));
        }
    }
}
