//! Files that need a decision from the user. Each error names an option, and setting that option
//! resolves the error.

use std::io::Cursor;

use precinto_import::{Error, Mapping, aeo::List, entries, tables};
use precinto_protocol::tables::TableKind;
use precinto_tabular::Format;
use serde_json::json;

use crate::{
    import_results,
    writing::{DATE, RELATIONSHIPS, Sheet, Value, WORKBOOKS, zip},
};

const HEADINGS: &str = "identifier|number|valid_from|valid_until";

/// Returns a cell: `=24.5` is a typed number, and `@2026-04-05` a typed date.
fn cell(text: &str) -> Value {
    match (text.strip_prefix('='), text.strip_prefix('@')) {
        (Some(number), _) => Value::Number(number.parse().unwrap(), "General"),
        (_, Some(day)) => {
            let since = day.parse::<jiff::civil::Date>().unwrap() - jiff::civil::date(1899, 12, 30);
            Value::Number(since.get_days().into(), DATE)
        }
        _ => text.into(),
    }
}

pub(super) fn sheet(format: Format, rows: &[&str]) -> Vec<u8> {
    let rows = rows.iter().map(|row| row.split('|').map(cell).collect()).collect();
    Sheet { rows, ..Sheet::default() }.write(format)
}

/// Returns a workbook of texts. The name of a hidden sheet begins with a point.
pub(super) fn book(sheets: &[(&str, &[&str])]) -> Vec<u8> {
    let mut names = String::new();
    let mut links = String::new();
    let mut parts = Vec::new();
    for (at, (name, rows)) in sheets.iter().enumerate() {
        let state = if name.starts_with('.') { "hidden" } else { "visible" };
        names += &format!(r#"<sheet name="{name}" state="{state}" r:id="r{at}"/>"#);
        links += &format!(
            r#"<Relationship Id="r{at}" Type="{RELATIONSHIPS}/worksheet" Target="worksheets/{at}.xml"/>"#
        );
        let text = |it: &str| format!(r#"<c t="inlineStr"><is><t>{it}</t></is></c>"#);
        let rows: String = rows
            .iter()
            .map(|it| format!("<row>{}</row>", it.split('|').map(text).collect::<String>()))
            .collect();
        parts.push((
            format!("xl/worksheets/{at}.xml"),
            format!("<worksheet><sheetData>{rows}</sheetData></worksheet>"),
        ));
    }
    let root = format!(
        r#"<Relationship Id="r" Type="{RELATIONSHIPS}/officeDocument" Target="xl/workbook.xml"/>"#
    );
    parts.push(("_rels/.rels".into(), format!("<Relationships>{root}</Relationships>")));
    parts.push((
        "xl/_rels/workbook.xml.rels".into(),
        format!("<Relationships>{links}</Relationships>"),
    ));
    parts.push((
        "xl/workbook.xml".into(),
        format!(r#"<workbook xmlns:r="{RELATIONSHIPS}"><sheets>{names}</sheets></workbook>"#),
    ));
    zip(&parts.iter().map(|(name, it)| (name.as_str(), it.as_str())).collect::<Vec<_>>())
}

fn mapping(options: &str, constants: &str) -> Mapping {
    let constant = |it: &str| {
        it.split_once('=').map(|(name, it)| format!("{name:?} = {{ value = {it:?} }}\n")).unwrap()
    };
    toml::from_str(&format!(
        "{options}\n[fields]\n{}",
        constants.split(' ').map(constant).collect::<String>()
    ))
    .unwrap()
}

fn list(file: &[u8], options: &str) -> Result<List, Error> {
    List::read(
        Cursor::new(file),
        &mapping(options, "scheme=tin types=AEOS roles=exporter consent=yes publish=no"),
        false,
    )
}

fn first_days(file: &[u8], options: &str) -> Vec<String> {
    let list = list(file, options).unwrap();
    assert_eq!(list.errors, []);
    list.rows.iter().map(|it| it.valid_from.to_string()).collect()
}

fn masses(format: Format, cells: &[&str], options: &str) -> Result<(Vec<String>, String), Error> {
    let rows: Vec<String> =
        cells.iter().enumerate().map(|(at, it)| format!("R-{at}|{it}")).collect();
    let rows: Vec<&str> = ["reference|lines/0/net_mass|lines/0/quantity/amount"]
        .into_iter()
        .chain(rows.iter().map(String::as_str))
        .collect();
    let constants = "kind=control controlled=2026-03-14T09:30:00Z direction=import transport_mode=1 hs_edition=2022 \
                     selection/reason=random result=A2 author/method=documents lines/0/hs=220421 lines/0/quantity/unit=LTR";
    let (documents, errors, notices) =
        import_results(&sheet(format, &rows), &mapping(options, constants))?;
    let masses =
        documents.iter().map(|it| it["lines"][0]["net_mass"].as_str().unwrap().into()).collect();
    Ok((masses, format!("{errors:?} {notices:?}")))
}

#[track_caller]
fn assert_asks<T: std::fmt::Debug>(
    result: Result<T, Error>,
    option: &str,
    values: &[&str],
) -> String {
    let error = result.unwrap_err();
    assert_eq!(json!(error.remedy), json!({ "option": option, "values": values }), "{error}");
    error.message
}

#[test]
fn dates_that_a_spreadsheet_converted_in_part_need_a_decision() {
    for format in WORKBOOKS {
        let file =
            sheet(format, &[HEADINGS, "UY1|A-1|14/03/2026|", "UY2|A-2|@2026-04-05|@2031-03-05"]);
        let message =
            assert_asks(list(&file, "days = 'day-first'"), "typed_dates", &["keep", "swap"]);
        assert!(
            message.contains(r#""2026-04-05" on line 3"#)
                && message.contains(r#""14/03/2026" on line 2"#),
            "{message}"
        );
        assert_eq!(first_days(&file, "typed_dates = 'keep'"), ["2026-03-14", "2026-04-05"]);
        let swapped = list(&file, "typed_dates = 'swap'").unwrap().rows.remove(1).parsed_values();
        assert_eq!([&swapped["valid_from"], &swapped["valid_until"]], ["2026-05-04", "2031-05-03"]);
    }
}

#[test]
fn first_days_of_months_beside_last_days_as_text_need_a_decision() {
    let file = sheet(
        Format::Xlsx,
        &[HEADINGS, "UY1|A-1|@2026-01-03|28/02/2031", "UY2|A-2|@2026-01-07|30/06/2031"],
    );
    assert_asks(list(&file, ""), "typed_dates", &["keep", "swap"]);
    assert_eq!(first_days(&file, "typed_dates = 'swap'"), ["2026-03-01", "2026-07-01"]);
    let file = sheet(
        Format::Xlsx,
        &[
            &format!("{HEADINGS}|Decision"),
            "UY1|A-1|@2026-01-03||28/02/2026",
            "UY2|A-2|@2026-01-07",
        ],
    );
    assert_asks(list(&file, ""), "typed_dates", &["keep", "swap"]);
}

#[test]
fn a_column_in_which_only_some_typed_dates_can_be_swapped_is_refused() {
    let file = sheet(
        Format::Xlsx,
        &[HEADINGS, "UY1|A-1|14/03/2026", "UY2|A-2|@2026-04-05", "UY3|A-3|@2026-06-25"],
    );
    for options in ["", "typed_dates = 'swap'"] {
        assert_asks(list(&file, options), "typed_dates", &["keep"]);
    }
    // A manually entered date must not hide the conversion that the next column reveals.
    let rows = [HEADINGS, "UY1|A-1|@2026-01-03|28/02/2031", "UY2|A-2|@2026-12-21|30/06/2031"];
    assert_asks(list(&sheet(Format::Xlsx, &rows), ""), "typed_dates", &["keep"]);
}

#[test]
fn of_two_different_rows_with_one_number_neither_is_imported() {
    let rows = [
        &format!("{HEADINGS}|status"),
        "UY1|A-1|2026-03-14||valid",
        "UY1|A-1|2026-03-14||suspended",
        "UY2|A-2|2026-03-14||valid",
        "UY2|A-2|2026-03-14||valid",
    ];
    let read = list(rows.join("\n").as_bytes(), "").unwrap();
    assert_eq!(
        (Vec::from_iter(read.errors.iter().map(|it| it.line)), read.rows.len()),
        (vec![2, 3], 1)
    );
    assert_eq!((read.notices[0].code, read.notices[0].value.as_deref()), ("equal-rows", Some("5")));
}

#[test]
fn one_run_finds_all_options_of_a_publication() {
    let file = book(&[
        ("HSN", &["Text|HSNCode", "Cod|030551", "Other|30559", "Fins|030571"]),
        ("SAC", &["Text|SAC", "Law|998211"]),
    ]);
    let advice =
        tables::advise(&file, (TableKind::Nomenclature, "hs", "2022"), &tables::Choices::default())
            .unwrap();
    let options = advice.remedies.iter().map(|it| format!("{} {}", it.option, it.values.join(" ")));
    assert_eq!(Vec::from_iter(options), ["sheet HSN", "columns HSNCode", "skip_bad "]);
}

#[test]
fn typed_dates_without_a_sign_of_conversion_are_read_as_they_are() {
    for (rows, options) in [
        (
            ["UY1|A-1|@2026-03-02|", "UY2|A-2|@2026-04-05|", "UY3|A-3|@2026-06-01|"],
            "typed_dates = 'swap'",
        ),
        (
            ["UY1|A-1|@2026-03-14|", "UY2|A-2|@2026-04-05|", "UY3|A-3|@2026-06-25|"],
            "typed_dates = 'swap'",
        ),
        (["UY1|A-1|@2026-03-02|", "UY2|A-2|@2026-04-05|", "UY3|A-3|2026-06-25|"], ""),
        (["UY1|A-1|@2026-03-02|", "UY2|A-2|@2026-04-05|", "UY3|A-3|@2026-06-01|"], ""),
    ] {
        let file = sheet(Format::Xlsx, &[&[HEADINGS], &rows[..]].concat());
        assert_eq!(first_days(&file, options)[1], "2026-04-05", "{rows:?}");
    }
}

#[test]
fn numbers_that_a_spreadsheet_converted_in_part_need_a_decision() {
    for (format, text) in WORKBOOKS.into_iter().zip(["310,5", "1.250,75", "1,250.75"]) {
        let message = assert_asks(
            masses(format, &[text, "=24.5"], ""),
            "typed_numbers",
            &["keep", "thousands"],
        );
        assert!(message.contains(text) && message.contains("24.5"), "{message}");
    }
    let cells = ["310,5", "=24.5", "=12"];
    assert_eq!(
        masses(Format::Xlsx, &cells, "typed_numbers = 'keep'").unwrap().0,
        ["310.5", "24.5", "12"]
    );
    // The number 12 may have been 12.000.
    let (restored, problems) = masses(Format::Xlsx, &cells, "typed_numbers = 'thousands'").unwrap();
    assert!(
        restored == ["310.5", "24500"] && problems.contains("original text is unknown"),
        "{restored:?} {problems}"
    );
    assert_asks(masses(Format::Xlsx, &["310,5", "=12"], ""), "typed_numbers", &["keep"]);
    assert_asks(
        masses(Format::Xlsx, &["=24.5|310,5"], ""),
        "typed_numbers",
        &["keep", "thousands"],
    );
    assert_asks(
        masses(Format::Xlsx, &["=24.5|310,5", "=0.5"], ""),
        "typed_numbers",
        &["keep", "thousands"],
    );
    assert_eq!(
        masses(Format::Xlsx, &["310.5", "=24.5"], "").unwrap(),
        (vec!["310.5".into(), "24.5".into()], "[] []".into())
    );
}

#[test]
fn other_sheets_are_named_and_stop_a_command_that_writes() {
    let rows: &[&str] = &[HEADINGS, "UY1|A-1|2026-03-14"];
    let help: &[&str] = &["Instructions", "Write one row for each authorization of your country."];
    for other in [
        &["UY2|A-2|2026-03-14"][..],
        &["A-1"],
        &["Lanas del Sur"],
        &["The operator A-1 has been suspended since the first of June."],
    ] {
        let file = book(&[
            ("List", rows),
            ("More", other),
            ("Help", help),
            (".Old", other),
            ("Empty", &[]),
        ]);
        let message = assert_asks(list(&file, ""), "sheet", &["List", "More", "Help"]);
        assert!(message.ends_with(r#": "More" (1 row)"#), "{message}");
        let notices = list(&file, "sheet = 'List'").unwrap().notices;
        assert_eq!(notices[0].value.as_deref(), Some(r#""More" (1 row), "Help" (2 rows)"#));
    }
    assert_eq!(
        list(&book(&[("List", rows), ("Help", help)]), "").unwrap().notices[0].code,
        "other-sheets"
    );

    let more: &[&str] = &["030551|Cod", "030559|Other"];
    let results = book(&[("Results", &["reference|kind", "R-1|control"]), ("More", more)]);
    assert_asks(import_results(&results, &Mapping::default()), "sheet", &["Results", "More"]);
    let tariff = book(&[("Tariff", &["code|text", "030510|Flour"]), ("More", more)]);
    let published = tables::prepare(
        &tariff,
        (TableKind::Nomenclature, "hs", "2022"),
        &tables::Choices::default(),
    );
    assert_asks(published, "sheet", &["Tariff", "More"]);
    let manifest = book(&[("Page 1", &["Container|RUT", "C1|216602010011"]), ("Page 2", more)]);
    assert_eq!(
        entries::read(&manifest, None).unwrap().notices[0].value.as_deref(),
        Some(r#""Page 2" (2 rows)"#)
    );
}

#[test]
fn a_value_beyond_the_last_heading_is_in_a_column_without_a_heading() {
    for format in WORKBOOKS {
        let with = |remark: &str| {
            sheet(
                format,
                &[
                    HEADINGS,
                    "UY1|A-1|2026-03-14",
                    &format!("UY2|A-2|2026-03-14|||{remark}"),
                    "|||||see above",
                ],
            )
        };
        let read = list(&with("call the accountant"), "").unwrap();
        assert_eq!(
            (read.rows.len(), &read.errors[..], &read.unread[..]),
            (2, &[][..], &["#6".to_owned()][..])
        );
        assert_asks(list(&with("suspended"), ""), "ignore", &["#6"]);
        assert_eq!(first_days(&with("suspended"), "ignore = ['#6']").len(), 2);

        let tariff = sheet(
            format,
            &["NCM|Text", "0712.20.00|Onions", "0712.90.20|Garlic|Changed by a decree"],
        );
        let published = tables::prepare(
            &tariff,
            (TableKind::Nomenclature, "hs", "2022"),
            &tables::Choices::default(),
        )
        .unwrap();
        let layout = tables::Layout::split(&published.source("").unwrap()).unwrap().1;
        assert!(
            tables::load(&tariff, tables::List::Hs, "2022", layout.as_ref())
                .unwrap()
                .codes
                .contains("071290")
        );
    }
}

#[test]
fn a_remark_is_harmless_only_by_its_text() {
    let file = |last: &str| {
        format!(
            "Operadores no suspendidos\n{}\nUY1,A-1,2026-03-14,\nRevocados: ninguno\nUY2,A-2,2026-03-14,\n\n{last}\n",
            HEADINGS.replace('|', ",")
        )
    };
    let remarks = [
        "Operadores no suspendidos",
        "Revocados: ninguno",
        "Nota: no incluye operadores suspendidos.",
    ];
    assert_asks(list(file(remarks[2]).as_bytes(), ""), "harmless", &remarks);
    let answer = format!("harmless = {remarks:?}");
    assert_eq!(first_days(file(remarks[2]).as_bytes(), &answer).len(), 2);
    assert_asks(
        list(file("Nota: A-2 fue suspendido.").as_bytes(), &answer),
        "harmless",
        &["Nota: A-2 fue suspendido."],
    );
}

#[test]
fn a_name_with_a_control_character_makes_its_row_invalid() {
    let file = format!(
        "{},name\nUY1,A-1,2026-03-14,,Lanas \u{1b}[2J\nUY2,A-2,2026-03-14,,\"Lanas\ndel Sur\"\n",
        HEADINGS.replace('|', ",")
    );
    let read = list(file.as_bytes(), "").unwrap();
    assert_eq!(
        (&*read.errors[0].code, read.errors.len(), read.rows[0].name.as_deref()),
        ("invisible", 1, Some("Lanas del Sur"))
    );
}
