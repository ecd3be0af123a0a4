//! Files in the shapes of official tables are published unchanged, and partners read them alike.
#![cfg(test)]

mod codes;
mod rates;

use precinto_import::{
    Error,
    tables::{Choices, Contents, Correlation, Layout, List, Publication, load, prepare},
};
use precinto_protocol::tables::TableKind;
use precinto_tabular::Options;

const HS: (TableKind, &str, &str) = (TableKind::Nomenclature, "hs", "2022");
const CHANGES: (TableKind, &str, &str) = (TableKind::Correlation, "changes", "1");

/// Two revisions of a tariff in Korea's shape, of which `2024` has a struck-through code, and a
/// sheet of labels.
const SHEETS: &[u8] = include_bytes!("sheets.xlsx");

fn choices(sheet: Option<&str>, columns: &[&str]) -> Choices {
    let options = Options { sheet: sheet.map(str::to_owned), ..Options::default() };
    Choices {
        options,
        columns: columns.iter().map(|it| (*it).to_owned()).collect(),
        ..Choices::default()
    }
}

fn tariff(text: &str) -> Publication {
    prepare(text.as_bytes(), HS, &Choices::default()).unwrap()
}

/// Returns the subheadings that a partner's node loads, from the file and the ledger's `source`
/// alone.
fn admitted(file: &[u8], choices: &Choices) -> Result<String, Error> {
    let publication = prepare(file, HS, choices)?;
    publication.table.refusal().map_or(Ok(()), Err)?;
    let (_, layout) = Layout::split(&publication.source("Customs")?)?;
    let codes = load(file, List::Hs, "2022", layout.as_ref())?.codes;
    Ok(codes.into_iter().filter(|it| it.len() > 4).collect::<Vec<_>>().join(" "))
}

fn became(file: &[u8], source: &str, [from, to]: [u16; 2], code: &str) -> Result<String, Error> {
    let correlation = Correlation::read(file, source, from, to)?;
    let listed = correlation.look_up(code)?.1.map(|it| Vec::from_iter(it.clone()).join(" "));
    Ok(listed.unwrap_or_else(|| "unchanged".into()))
}

fn source_of_changes(file: &[u8], columns: &[&str]) -> String {
    let publication = prepare(file, CHANGES, &choices(None, columns)).unwrap();
    assert_eq!(publication.table.errors, []);
    publication.source("").unwrap()
}

#[test]
fn national_tariffs_need_no_option() {
    for text in [
        r#"{"Ato":"1","Nomenclaturas":[{"Codigo":"01.01"},{"Codigo":"0101.2"},{"Codigo":"0101.21.00"},{"Codigo":"0101.29.00"}]}"#,
        "Tabela NCM\n\nCódigo;Descrição\n0101.2;a\n0101.21.00;b\n0101.29.1;c\n0101.29.10;d\n",
        "HTS Number,Indent\n0101,0\n,1\n0101.21.00,2\n0101.29.00.10,2\n",
        r#"[{"htsno":"0101.21.00","units":["kg"]},{"htsno":"","units":["t"]},{"htsno":"0101.29"}]"#,
        "code,text\n0101.21,a\n0101.29,b\n0101.2,unsorted\n",
    ] {
        assert_eq!(
            admitted(text.as_bytes(), &Choices::default()).unwrap(),
            "010121 010129",
            "{text}"
        );
    }
}

#[test]
fn a_lost_zero_is_not_a_group() {
    for rows in ["70200\n100630\n702000", "8525.8\n8525.90", "401\n4010", "101.21\n1012.10"] {
        let refusal = tariff(&format!("code\n{rows}\n")).table.refusal().unwrap();
        assert!(refusal.message.ends_with(": line 2"), "{rows}: {refusal}");
    }
    let refusal = tariff(r#"[{"code":"0101"},{"code":"0101.2"}]"#).table.refusal().unwrap();
    assert!(refusal.message.contains("row 2"), "{refusal}");
}

#[test]
fn the_chosen_sheet_and_column_reach_partners() {
    assert!(
        admitted(SHEETS, &Choices::default())
            .unwrap_err()
            .remedy
            .is_some_and(|it| it.values.contains(&"2025".into()))
    );
    assert_eq!(admitted(SHEETS, &choices(Some("2025"), &[])).unwrap(), "852581");
    assert!(
        admitted(SHEETS, &choices(Some("2024"), &[])).unwrap_err().hint.contains("strikethrough")
    );
    let file = "Anterior;Posición\n852580;852581\n".as_bytes();
    for column in ["posicion", "2"] {
        assert_eq!(admitted(file, &choices(None, &[column])).unwrap(), "852581");
    }
    for columns in [&["3"][..], &["0"], &["1", "2"], &[]] {
        assert_eq!(admitted(file, &choices(None, columns)).unwrap_err().code, "no-codes");
    }
}

#[test]
fn the_chosen_encoding_reaches_partners() {
    let file = b"code;name\n1;Gy\xf5r\n";
    let options = Options { encoding: Some("windows-1250".into()), ..Options::default() };
    let publication = prepare(
        file,
        (TableKind::Codes, "offices", "1"),
        &Choices { options, ..Choices::default() },
    );
    let contents =
        Contents::read(file, "offices", &publication.unwrap().source("").unwrap()).unwrap();
    assert_eq!(Vec::from_iter(contents.rows(0)), [["1", "Győr"]]);
}

#[test]
fn a_workbook_of_the_un_is_read_from_its_correlation_sheet() {
    for file in [&include_bytes!("un.xlsx")[..], include_bytes!("un.xls")] {
        let source = source_of_changes(file, &[]);
        assert_eq!(source, r#"layout={"sheet":"Correlations","heading_row":2,"columns":[3,1]}"#);
        assert_eq!(source_of_changes(file, &["HS 2022", "HS 2017"]), source);
        assert_eq!(became(file, &source, [2017, 2022], "852580").unwrap(), "852581 852589");
        assert_eq!(became(file, &source, [2017, 2022], "030510").unwrap(), "");
        assert_eq!(became(file, &source, [2022, 2017], "852589").unwrap(), "852580");
        assert_eq!(became(file, &source, [2012, 2022], "852580").unwrap_err().code, "no-codes");
    }
}

#[test]
fn a_code_that_a_whole_edition_lacks_is_not_unchanged() {
    let rows: String = (100_000..105_000).map(|it| format!("{it},{it}\n")).collect();
    let file = format!("HS 2022,HS 2017\n{rows}").into_bytes();
    let refused = became(&file, &source_of_changes(&file, &[]), [2017, 2022], "852581");
    assert_eq!(refused.unwrap_err().code, "bad-code");
}

#[test]
fn a_merged_code_counts_in_each_of_its_rows() {
    let file = include_bytes!("merged.xlsx");
    let found = became(file, &source_of_changes(file, &[]), [2017, 2022], "852580");
    assert_eq!(found.unwrap(), "852581 852582 852589");
}

#[test]
fn a_version_without_a_layout_is_read_as_before() {
    let long = "x".repeat(200);
    assert_eq!(tariff("code,NCM\n010121,852581\n").source(&long).unwrap(), long);
    assert!(load(b"HTS Number\n010121\n", List::Hs, "2022", None).is_err());
    let grouped = load(b"code\n0101.2\n0101.21\n", List::Hs, "2022", None).unwrap();
    assert!(grouped.warning.is_some() && grouped.codes.contains("010120"));
}

#[test]
fn a_table_that_an_earlier_release_would_misread_is_refused() {
    let other = admitted(b"code,new\n852580,852581\n", &choices(None, &["new"]));
    assert_eq!(other.unwrap_err().code, "ambiguous-table");
    let reversed = prepare(b"from,to\n852581,852580\n", CHANGES, &choices(None, &["to", "from"]));
    assert_eq!(reversed.unwrap_err().code, "ambiguous-table");
}

#[test]
fn a_layout_is_never_cut_repeated_or_half_understood() {
    let publication = tariff("NCM\n01012100\n");
    let source = publication.source("Receita").unwrap();
    assert_eq!(publication.source(&source).unwrap(), source);
    assert!(publication.source(&"x".repeat(190)).unwrap_err().hint.contains("shorten"));
    for layout in [
        r#"{"last_row":1}"#,
        r#"{"columns":[0]}"#,
        r#"{"columns":[2]}"#,
        r#"{"separator":"é"}"#,
        "{",
    ] {
        let refused = Contents::read(b"code\n01\n", "hs", &format!("WCO layout={layout}"));
        assert_eq!(refused.unwrap_err().code, "bad-layout", "{layout}");
    }
}

#[test]
fn a_file_without_headings_does_not_lose_its_first_row() {
    let tariff = admitted(b"080390\n100630\n", &choices(None, &["1"])).unwrap_err();
    let pairs = prepare(b"852580,852581\n851712,851713\n", CHANGES, &choices(None, &["1", "2"]));
    assert!([tariff, pairs.unwrap_err()].iter().all(|it| it.message.contains("looks like a code")));
}

#[test]
fn chosen_columns_are_ordered_by_their_years_and_an_empty_cell_is_reported() {
    let file = "Versión 2022,Versión 2017\n852581,852580\n852582,\n".as_bytes();
    let source = source_of_changes(file, &["1", "2"]);
    assert_eq!(became(file, &source, [2017, 2022], "852580").unwrap(), "852581");
    assert_eq!(became(file, &source, [2002, 2007], "852580").unwrap_err().code, "no-codes");
    let notices = prepare(file, CHANGES, &choices(None, &["1", "2"])).unwrap().notices;
    assert!(notices[0].code == "unpaired-codes" && notices[0].detail.ends_with("line 3"));
}

#[test]
fn a_decimal_number_may_have_lost_its_last_zeros() {
    let table = tariff(r#"[{"code":2716},{"code":8525},{"code":8525.8},{"code":8525.81}]"#).table;
    assert_eq!(Vec::from_iter(table.errors.iter().map(|it| &*it.value)), ["2716", "8525.8"]);
}

#[test]
fn accepted_rows_admit_no_code_at_any_partner() {
    let file = b"code,text\n030551,Cod\n30559,Other\n030561,a,b\n030569,Fins\n";
    let accepting = |lines: &[u64]| Choices { accept_rows: lines.to_vec(), ..Choices::default() };
    assert_eq!(admitted(file, &accepting(&[3])).unwrap_err().remedy.unwrap().option, "skip_bad");
    assert_eq!(admitted(file, &accepting(&[4, 3])).unwrap(), "030551 030569");
    let source = prepare(file, HS, &accepting(&[4, 3])).unwrap().source("").unwrap();
    assert!(source.ends_with(r#""skip":[3,4]}"#), "{source}");
    assert_eq!(Contents::read(file, "hs", &source).unwrap().remarks, [1, 2]);
    assert!(
        admitted(file, &accepting(&[2, 3, 4])).unwrap_err().message.contains("no error on line 2")
    );
}

#[test]
fn one_decision_skips_any_number_of_bad_rows() {
    let damaged = "25.1,Heading\n".repeat(1500);
    let file = format!("code,text\n{damaged}2510.10,Line\n");
    let choices = Choices { skip_bad: true, ..Choices::default() };
    assert_eq!(admitted(file.as_bytes(), &choices).unwrap(), "251010");
    let source = prepare(file.as_bytes(), HS, &choices).unwrap().source("").unwrap();
    assert!(source.ends_with(r#""columns":[1],"skip_bad":true}"#), "{source}");
    assert_eq!(Contents::read(file.as_bytes(), "hs", &source).unwrap().remarks.len(), 1500);
    // The number 2716 reads as a code, and is bad only beside a number with decimals.
    let numbers = b"[\n{\"code\":2716},\n{\"code\":8525.81}\n]";
    assert_eq!(admitted(numbers, &choices).unwrap(), "852581");
}

#[test]
fn a_code_that_an_accepted_row_may_have_changed_is_not_unchanged() {
    let file = b"from,to\n852580,852581\n30510,030910\n";
    let choices = Choices { skip_bad: true, ..Choices::default() };
    let source = prepare(file, CHANGES, &choices).unwrap().source("").unwrap();
    assert_eq!(became(file, &source, [2017, 2022], "852580").unwrap(), "852581");
    assert_eq!(became(file, &source, [2017, 2022], "030510").unwrap_err().code, "bad-codes");
}
