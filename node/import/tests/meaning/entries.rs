//! Lists of operators to check.

use std::collections::BTreeMap;

use precinto_import::entries::{MAX_ENTRIES, Sheet, read};
use precinto_tabular::Options;

use crate::sheets::workbook;

/// Returns each entry as `line:text`, separated by `|`; or the code of the error.
fn entries(file: impl AsRef<[u8]>, column: Option<&str>) -> String {
    match read(file.as_ref(), column) {
        Ok(found) => {
            let shown = found.entries.iter().map(|it| format!("{}:{}", it.line, it.text));
            shown.collect::<Vec<_>>().join("|")
        }
        Err(error) => error.code.into(),
    }
}

#[test]
fn a_line_of_text_is_one_entry() {
    for (text, expected) in [
        ("Lanas, S.A.\nHilos, Ltda; Sur\n\n 2177 \r\n", "1:Lanas, S.A.|2:Hilos, Ltda; Sur|4:2177"),
        ("Lanas, S.A.\nHilos, S.A.", "1:Lanas, S.A.|2:Hilos, S.A."),
        ("Smith, Company", "1:Smith, Company"),
        ("\"Lanas, S.A.\"\n\"El Sol\" SA", "1:Lanas, S.A.|2:\"El Sol\" SA"),
        ("Exportadora Sur\nRUT\nTotal", "1:Exportadora Sur|2:RUT|3:Total"),
        ("\tA\t\n\tA\t", "1:A|2:A"),
        (" \n", "no-rows"),
        ("RUT\n", "no-rows"),
        ("%PDF-1.7", "unsupported-file"),
    ] {
        assert_eq!(entries(text, None), expected, "{text}");
    }
    for heading in
        ["R.U.T.", "CNPJ do exportador", "Consignors", "Razón social", "Nom de l'entreprise", "ID"]
    {
        assert_eq!(entries(format!("{heading}\nA, B"), None), "2:A, B", "{heading}");
    }
}

#[test]
fn the_best_column_is_chosen_and_no_row_is_dropped() {
    for (text, expected) in [
        ("Name\tAEO number\tRUT\nA\tN-1\t21\nB\tN-2\t\nTotal\t\t", "2:21|3:|4:"),
        ("Name;AEO number\nA, SA;N-1", "2:N-1"),
        ("Number,ID,Consignor,RUT\n1,71,\"A, SA\",\n2,72,B,", "2:A, SA|3:B"),
        ("sep=;\nPeso;RUT;DV\n5;60805000;0", "3:60805000-0"),
        ("Consignor\tConsignee\nA\tB", "bad-columns"),
        ("A\texporter\nB\timporter", "bad-columns"),
        ("217770090017,Lanas\n214033020011,Hilos", "bad-columns"),
        ("Name,RUT\nA,21\nB, SA,22", "bad-rows"),
    ] {
        assert_eq!(entries(text, None), expected, "{text}");
    }
}

#[test]
fn a_party_selects_its_columns_and_sets_the_role() {
    const INBOUND: &str = "B/L,Shipper,Shipper country,Consignee,Consignee tax ID";
    for (headings, column, role, expected) in [
        ("B/L,Exporter,Exporter ID", None, None, "Exporter as exporter: Exporter ID, Exporter"),
        ("B/L,Exporter", None, Some("importer"), "Exporter as importer: Exporter, other-role"),
        ("RUT,Razón social", None, None, "- as any: RUT, Razón social"),
        ("Seller,Weight", None, None, "Seller as any: Seller"),
        (INBOUND, None, None, "role? exporter, importer"),
        (INBOUND, None, Some("exporter"), "Shipper as exporter: Shipper, Shipper country"),
        (INBOUND, None, Some("importer"), "Consignee as importer: Consignee tax ID, Consignee"),
        (INBOUND, Some("Shipper"), None, "Shipper as exporter: Shipper, Shipper country"),
        (INBOUND, None, Some("carrier"), "column? Shipper, Consignee"),
        ("Shipper,Exporter ID", None, Some("exporter"), "column? Shipper, Exporter ID"),
        ("RUT,Razón social,Carrier", None, None, "column? RUT, Carrier"),
        (
            "Exportador,NIT,Importador,RUC",
            None,
            Some("importer"),
            "Importador as importer: RUC, Importador",
        ),
    ] {
        let file = format!("{headings}\n{}", headings.replace(|it| it != ',', "x"));
        let sheet = Sheet::read(file.as_bytes(), column, &Options::default()).unwrap();
        let outcome = match sheet.entries(&BTreeMap::new(), role.map(|it| it.parse().unwrap())) {
            Ok(found) => {
                let party = found.party.map_or("-", |it| &found.headings[it.column]);
                let columns = found.columns.iter().map(|it| &*found.headings[it.1]);
                let told = Vec::from_iter(columns.chain(found.notices.iter().map(|it| it.code)));
                format!(
                    "{party} as {}: {}",
                    found.role.map_or("any", |it| it.name()),
                    told.join(", ")
                )
            }
            Err(error) => {
                error.remedy.map(|it| format!("{}? {}", it.option, it.values.join(", "))).unwrap()
            }
        };
        assert_eq!(outcome, expected, "{headings} {role:?}");
    }
}

#[test]
fn a_check_digit_in_its_own_column_joins_only_its_own_identifier() {
    for (text, column, expected) in [
        (
            "NIT,Razón social,DV\n890903938,A,8\n890903938-8,A,8",
            None,
            "2:890903938-8|3:890903938-8",
        ),
        ("Exporter ID,Exporter check digit\n20-12345678,6", None, "2:20-12345678-6"),
        ("DV exportador,NIT exportador\n8,890903938", None, "2:890903938-8"),
        ("RUT,DV\n76777128,\n217710000011,\n,", None, "2:76777128-|3:217710000011"),
        ("Shipper ID,Consignee ID,DV\n150000014,76777128,2", Some("1"), "2:150000014"),
        ("Shipper ID,Consignee DV\n150000014,2", None, "2:150000014"),
    ] {
        assert_eq!(entries(text, column), expected, "{text}");
    }
}

#[test]
fn a_column_is_named_by_its_heading_or_its_position() {
    let parties = "Consignor,Consignee\nA,B";
    let bare = "217770090017\tLanas\n214033020011\tHilos";
    assert_eq!(entries(parties, Some("consignee")), "2:B");
    assert_eq!(entries(parties, Some("#1")), "2:A");
    assert_eq!(entries(parties, Some("3")), "bad-columns");
    assert_eq!(entries("Cliente;Kilos\nA;5", Some("Cliente")), "2:A");
    assert_eq!(entries(bare, Some("2")), "1:Lanas|2:Hilos");
    let message = read(bare.as_bytes(), None).unwrap_err().message;
    assert!(message.ends_with("1 \"217770090017\", 2 \"Lanas\""), "{message}");
}

#[test]
fn a_sheet_is_read_as_it_is_shown_with_its_hidden_rows() {
    let file = workbook("Manifest of May\nPeso,NIT\n5,77@3\n!6,78@3", &[]);
    assert_eq!(entries(&file, None), "3:0000000077|4:0000000078");
    let found = read(&file, None).unwrap();
    assert_eq!((found.column, &*found.headings[1], found.notices[0].code), (1, "NIT", "titles"));
    assert_eq!(entries(workbook("A\n!B", &[]), None), "1:A|2:B");
}

#[test]
fn a_longer_list_is_refused_with_the_limit() {
    let list = |count: usize| format!("RUT\n{}", "21\n".repeat(count));
    assert_eq!(read(list(MAX_ENTRIES).as_bytes(), None).unwrap().entries.len(), MAX_ENTRIES);
    for count in [MAX_ENTRIES + 1, 2 * MAX_ENTRIES] {
        assert!(read(list(count).as_bytes(), None).unwrap_err().message.contains("10000"));
    }
}

#[test]
fn the_columns_about_one_party_are_read_together() {
    for (headings, column, expected) in [
        ("B/L,Shipper,Country", None, "name=Shipper country=Country"),
        ("B/L,Shipper,RUT", None, "identifier=RUT name=Shipper"),
        (
            "RUT,Razón social,País",
            Some("Razón social"),
            "identifier=RUT name=Razón social country=País",
        ),
        ("Shipper,Country of origin,Weight", None, "identifier=Shipper"),
        (
            "Shipper,Consignee,Shipper country",
            Some("Shipper"),
            "name=Shipper country=Shipper country",
        ),
        (
            "Shipper,Consignee,Consignee RUT",
            Some("Consignee"),
            "identifier=Consignee RUT name=Consignee",
        ),
        ("Shipper,Consignee,Consignee RUT", Some("Shipper"), "identifier=Shipper"),
        ("Shipper,RUT,Consignee", Some("Shipper"), "identifier=RUT name=Shipper"),
        ("Exportador,País,Consignatario", Some("Exportador"), "name=Exportador country=País"),
        ("RUT,Razón social,Carrier", Some("RUT"), "identifier=RUT name=Razón social"),
        ("Shipper,Consignee,RUT", Some("RUT"), "identifier=RUT unclear-columns"),
        ("Shipper,Consignee,Country", Some("Shipper"), "identifier=Shipper unclear-columns"),
    ] {
        let found = read(format!("{headings}\nLanas,Sur,Norte").as_bytes(), column).unwrap();
        let columns = found.columns.iter().map(|it| format!("{}={}", it.0, found.headings[it.1]));
        let told: Vec<String> =
            columns.chain(found.notices.iter().map(|it| it.code.into())).collect();
        assert_eq!(
            (told.join(" "), found.entries[0].cells.len()),
            (expected.into(), 3),
            "{headings}"
        );
    }
}
