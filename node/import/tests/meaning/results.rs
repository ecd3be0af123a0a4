//! Tables of control results.

use crate::{Results, assert_refused, results, results_of};

const MASS: &str = "/lines/0/net_mass";

/// Reads a comma-separated table with one record for each of the cells of a column.
fn column(heading: &str, cells: &[&str], options: &str) -> Results {
    let rows: String =
        cells.iter().enumerate().map(|(at, it)| format!("R{at},\"{it}\"\n")).collect();
    results(&format!("reference,{heading}\n{rows}"), options)
}

#[test]
fn one_decimal_sign_holds_for_a_file() {
    let masses = |cells: &[&str]| column("lines/net_mass", cells, "");
    assert_eq!(
        masses(&["24.000", "1,250", "1.250,50"]).values(MASS),
        ["24000", "1.250", "1250.50"]
    );
    assert_eq!(masses(&["24.000", "1.024.000"]).values(MASS), ["24000", "1024000"]);
    assert_eq!(masses(&["24.000", "1,250", "0.5"]).values(MASS), ["24.000", "1250", "0.5"]);
    let assumed = masses(&["24.000"]);
    assert_eq!((assumed.values(MASS), assumed.notices[0].code), (vec!["24.000"], "spelling"));
    let mixed = masses(&["0.5", "24.000", "0,5"]);
    assert_refused(&mixed.errors, &[3], "ambiguous");
    assert!(mixed.notices[0].detail.contains("\"0,5\" on line 4"));
    let other = results("reference;lines/net_mass;selection/score\nA;24.000;0,5", "");
    assert_eq!(other.values(MASS), ["24000"]);
    let unread = results("reference,lines/net_mass,Flete\nA,24.000,\"1.250,50\"", "");
    assert_refused(&unread.errors, &[2], "ambiguous");
}

#[test]
fn a_unit_in_a_group_heading_applies_to_its_columns() {
    let read = |unit: &str, scale: &str| {
        let text =
            format!("reference;office;lines/hs;Pesos ({unit});\n;;;Bruto;Neto\nA;1;100630;26;24");
        results(&text, &format!("fields.'lines/net_mass' = {{ column = 'Neto'{scale} }}"))
    };
    assert_refused(&read("TM", "").errors, &[3], "may be a unit");
    assert_refused(&read("t", "").errors, &[3], "is in TNE");
    assert_eq!(read("TM", ", scale = 3").values(MASS), ["24000"]);
    assert_eq!(read("kg", "").values(MASS), ["24"]);
    let headings = "reference;office;lines/net_mass";
    let read = |text: String| results_of(text.as_bytes(), headings, "");
    assert_refused(
        &read(format!(";;Pesos (TM)\n{headings}\nA;1;24")).errors,
        &[3],
        "may be a unit",
    );
    assert!(read(format!("{headings}\n;;(TM)\nA;1;24")).documents.is_empty());
    assert_eq!(read(format!("Actas (marzo);;\n{headings}\nA;1;24")).values(MASS), ["24"]);
}

#[test]
fn a_value_found_is_a_number_unless_it_is_prose() {
    let field = "lines/checked/value/found";
    let pointer = "/lines/0/checked/value/found";
    let found =
        column(field, &["24.000", "24.000,50", "USD 24.000", "about 20 t"], "decimal = 'comma'");
    assert_eq!(found.values(pointer), ["24000", "24000.50", "USD 24000", "about 20 t"]);
    assert_refused(&column(field, &["24.000", "24.000,50"], "").errors, &[2], "ambiguous");
}

#[test]
fn one_day_order_holds_for_a_file() {
    let days = |cells: &[&str]| column("controlled", cells, "zone = 'UTC'");
    assert_eq!(
        days(&["04/05/2026", "14/03/2026 09:30"]).values("/controlled")[0],
        "2026-05-04T00:00:00Z"
    );
    assert_eq!(days(&["04/05/2026", "3/14/2026"]).values("/controlled")[0], "2026-04-05T00:00:00Z");
    assert_refused(&days(&["04/05/2026", "14/03/2026", "3/14/2026"]).errors, &[2], "ambiguous");
    assert_refused(&days(&["04/05/2026", "14 March 2026", "2026-03-14"]).errors, &[2], "ambiguous");
}

#[test]
fn times_of_databases_are_read() {
    let cells = ["2026-03-14 09:30:12.947", "2026-09-06", "2026-09-06 00:00:00.000"];
    assert_eq!(
        column("controlled", &cells, "zone = 'America/Santiago'").values("/controlled"),
        ["2026-03-14T09:30:12-03:00", "2026-09-06T01:00:00-03:00", "2026-09-06T01:00:00-03:00"]
    );
    let short_year =
        column("controlled", &["14/03/26 09:30"], "zone = 'UTC'\ndate_format = '%d/%m/%y'");
    assert_eq!(short_year.values("/controlled"), ["2026-03-14T09:30:00Z"]);
    let twice = column("controlled", &["2025-11-02"], "zone = 'America/Havana'");
    assert_eq!(twice.values("/controlled"), ["2025-11-02T00:00:00-04:00"]);
    assert_refused(
        &column("controlled", &["2011-12-30"], "zone = 'Pacific/Apia'").errors,
        &[2],
        "does not exist",
    );
}

#[test]
fn other_digits_and_direction_marks_change_nothing_but_free_text_is_kept() {
    let read = |row: &str| {
        results(
            &format!("reference;controlled;lines/hs;lines/net_mass;author/remarks\n{row};٣ طرود"),
            "zone = 'UTC'",
        )
    };
    let clean = read("A-17;2026-03-14;080390;1250.500");
    assert_eq!(clean.values("/author/remarks"), ["٣ طرود"]);
    for row in [
        "A-١٧;١٤\u{200f}/٠٣\u{200f}/٢٠٢٦;۰۸۰۳۹۰;١٬٢٥٠٫٥٠٠",
        "Ａ－１７;２０２６／３／１４;０８０３．９０;１，２５０．５００",
    ] {
        assert_eq!(read(row).documents, clean.documents, "{row}");
    }
}

#[test]
fn only_the_noise_of_floats_is_rounded() {
    let noisy = ["3.3000000000000003", "372254.39999999997", "3.299999952316284"];
    assert_eq!(column("lines/net_mass", &noisy, "").values(MASS), ["3.3", "372254.4", "3.3"]);
    let exact = ["0.3333333333333333", "12345678.000000001", "1.50"];
    assert_eq!(column("lines/net_mass", &exact, "").values(MASS), exact);
}

#[test]
fn a_mapping_rounds_decimal_halves_upwards() {
    let round = |decimals: u8, cells: &[&str], expected: &[&str]| {
        let mapping = format!(
            "fields.'lines/net_mass' = {{ column = 'lines/net_mass', round = {decimals} }}"
        );
        assert_eq!(column("lines/net_mass", cells, &mapping).values(MASS), expected);
    };
    round(2, &["1.015", "0.125", "2.6749", "1.5", "7"], &["1.02", "0.13", "2.67", "1.5", "7"]);
    round(
        2,
        &["0.995", "99.999", "1234567890123456.785"],
        &["1.00", "100.00", "1234567890123456.79"],
    );
    round(0, &["0.4", "9.5", "18.50"], &["0", "10", "19"]);
}

#[test]
fn two_spellings_of_a_number_are_not_two_references() {
    let read = results("reference,office\n31,A\n32,A\n31.0,A\n32.1,A", "");
    assert_refused(&read.errors, &[4], "is also on line 2");
    for (table, hint) in [
        ("31.0,A\n31,A", "write each number in one way"),
        ("31,A\n31.0,A", "write each number in one way"),
        ("31.0,A\n32,A\n31.0,A", "sort the table"),
    ] {
        let errors = results(&format!("reference,office\n{table}"), "").errors;
        assert!(format!("{errors:?}").contains(hint), "{errors:?}");
    }
}

#[test]
fn a_derived_reference_makes_no_record_of_a_footer() {
    let mapping = "fields = { reference.digest = ['lines/net_mass'] }";
    let table = "Goods,lines/net_mass,Other\nRice,5,1\nTotal,7,x\nTotal:,12,1\nRow count,,2";
    let read = results(table, mapping);
    assert_refused(&read.errors, &[4, 5], "the row ");
}

#[test]
fn placeholders_are_no_values_whatever_the_steps() {
    for step in ["pad = 3", "take = 2", "prefix = 'A'", "codes = { '*' = '*' }"] {
        let mapping = format!("fields.office = {{ column = 'c', {step} }}");
        let read = column("c", &["NULL", "#DIV/0!", "#¡REF!", "n/a", "-", "Pendiente"], &mapping);
        assert_refused(&read.errors, &[2, 3, 4, 5, 6, 7], "placeholder");
    }
    let otherwise = "fields.result = { column = 'c', codes = { bad = 'B1', '*' = 'A1' } }";
    assert_refused(&column("c", &["NULL", "fine"], otherwise).errors, &[2], "placeholder");
    assert_eq!(
        column("lines/origin", &["NA", "NULL"], "empty = ['NULL']").values("/lines/0/origin"),
        ["NA", ""]
    );
    assert_refused(
        &column("author/remarks", &["pending", "NULL", "#1"], "").errors,
        &[3],
        "placeholder",
    );
}

#[test]
fn shortening_does_not_hide_a_lost_zero() {
    let take =
        |cells: &[&str]| column("c", cells, "fields.'lines/hs' = { column = 'c', take = 6 }");
    for cells in
        [&["8039000", "85171300"][..], &["8039000"], &["901110000"], &["80390100", "851713000"]]
    {
        assert_refused(&take(cells).errors, &[2], "lost a leading zero");
    }
    assert_eq!(take(&["901890000", "851713000"]).values("/lines/0/hs"), ["901890", "851713"]);
    assert_eq!(
        take(&["90189099", "901890", "08039000"]).values("/lines/0/hs"),
        ["901890", "901890", "080390"]
    );
    let padded =
        column("c", &["8039000"], "fields.'lines/hs' = { column = 'c', pad = 8, take = 6 }");
    assert_eq!(padded.values("/lines/0/hs"), ["080390"]);
}

#[test]
fn equal_rows_are_never_dropped_silently() {
    let packages = "reference,irregularities/quantity/amount\nA,1000\nA,500\nA,1000\nA,1000";
    assert_refused(&results(packages, "").errors, &[4, 5], "repeats an amount");
    for (decision, findings, notices) in [("read", 4, 0), ("skip", 2, 1)] {
        let read = results(packages, &format!("equal_rows = '{decision}'"));
        assert_eq!(
            (read.documents[0]["irregularities"].as_array().unwrap().len(), read.notices.len()),
            (findings, notices)
        );
    }
    // The notice offers `equal_rows` only if that option would change the record.
    for (text, has_choice) in [
        ("reference,office\nA,1\nA,1", false),
        ("reference,controls,irregularities/quantity/amount\nA,10,5\nA,40,5", true),
    ] {
        let read = results(text, "");
        assert_eq!(read.notices[0].remedy.is_some(), has_choice, "{read:?}");
        assert!(read.errors.is_empty() && read.notices[0].detail.ends_with(": 3"), "{read:?}");
    }
}

#[test]
fn an_equal_line_without_a_number_is_never_doubled_silently() {
    let lines = |read: &Results| read.documents[0]["lines"].as_array().unwrap().len();
    let plain = results("reference,lines/net_mass\nA,50\nA,50", "");
    assert_eq!((lines(&plain), plain.notices[0].code), (2, "equal-lines"));
    let joined = "reference,lines/net_mass,irregularities/severity\nA,50,minor\nA,50,major";
    assert_refused(&results(joined, "").errors, &[3], "repeats an amount");
    assert_eq!(lines(&results(joined, "equal_rows = 'read'")), 2);
    let once = results(joined, "equal_rows = 'skip'");
    assert_eq!((lines(&once), &once.documents[0]["irregularities"][1]["line"]), (1, &1.into()));
}

#[test]
fn rows_on_one_line_have_positions() {
    let file = br#"[{"reference":"A"},{"reference":"B"},{"reference":"A"}]"#;
    let read = results_of(file, "", "");
    assert_refused(&read.errors, &[1], "also on line 1 (row 1)");
    assert_eq!((read.errors[0].position, read.documents.len()), (Some(3), 1));
    assert_eq!(read.documents[0]["reference"], "B");
}

#[test]
fn columns_are_joined_and_named_by_position() {
    let mapping = "zone = 'UTC'\n[fields]\nreference = { columns = ['#4', 'Acta'], join = '/' }\n\
                   controlled = { columns = ['Fecha', 'Hora'] }";
    let text = "Acta,Fecha,Hora,Año\n17,14/03/2025,17:45,2025\n17,04/03/2026,08:10,2026";
    let read = results(text, mapping);
    assert_eq!(read.values("/reference"), ["2025/17", "2026/17"]);
    assert_eq!(read.values("/controlled"), ["2025-03-14T17:45:00Z", "2026-03-04T08:10:00Z"]);
    assert_refused(&results(&text.replace(",2026", ","), mapping).errors, &[3], "lacks one");
    assert_refused(&results(&text.replace(",2026", ",NULL"), mapping).errors, &[3], "placeholder");
}
