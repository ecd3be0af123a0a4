//! Sheets as their authors see them, in every format.

use std::assert_matches;

use precinto_tabular::{Cell, Format, Options, RowKind};

use crate::{
    Table, read, read_with, refusal,
    writing::{Calculation, DATE, Sheet, Value, WORKBOOKS, biff, compound, record},
};

pub(crate) fn sheet(text: &str, merges: &[[usize; 4]]) -> Sheet {
    let rows = text.lines().map(|it| it.split(',').map(Value::from).collect()).collect();
    Sheet { rows, merges: merges.to_vec(), ..Sheet::default() }
}

/// Reads a sheet in each format, and checks that they agree.
fn alike(sheet: &Sheet) -> Table {
    let [xlsx, ods, xls] = WORKBOOKS.map(|it| read(sheet.write(it)));
    let all = |Table { head, rows }: &Table| {
        format!("{:?}", (&head.headings, &head.groups, &head.hidden_columns, rows))
    };
    assert_eq!(all(&ods), all(&xlsx));
    assert_eq!(all(&xls), all(&xlsx));
    xlsx
}

fn column(values: &[Value]) -> Sheet {
    let mut sheet = sheet("code", &[]);
    sheet.rows.extend(values.iter().map(|it| vec![it.clone()]));
    sheet
}

#[test]
fn a_number_has_its_value_and_its_shown_text() {
    for (number, code, text, scaled, padded) in [
        (0.85, "0%", "85%", "85", false),
        (0.07125, "0%", "7.125%", "7.125", false),
        (77.0, r#""OEA-"0000"#, "OEA-0077", "77", true),
        (80_390.0, r"0000\.00", "0803.90", "80390", true),
        (8_525_801.0, "000000", "8525801", "8525801", true),
        (24_500.0, "#,##0,", "24.5", "24.5", false),
        (-1250.5, r#"#,##0.00" kg""#, "-1250.50 kg", "-1250.5", false),
    ] {
        let table = alike(&column(&[Value::Number(number, code)]));
        let Cell::Formatted(it) = &table.rows[0].cells[0] else { panic!("{code}: {table:?}") };
        assert_eq!((&*it.text, &*it.scaled(), it.padded), (text, scaled, padded));
        assert_eq!(it.value, number.to_string());
    }
    assert_eq!(alike(&column(&[Value::Number(46_095.0, DATE)])).shown(), ["2: 2026-03-14"]);
}

#[test]
fn formats_add_text_and_zeros_but_never_round() {
    let accounting = r#"_("$"* #,##0.00_);_("$"* (#,##0.00);_("$"* "-"??_);_(@_)"#;
    for (number, code, text) in [
        (217_850_960_018.0, "#,##0.00", "217850960018"),
        (8525.8, "0.00", "8525.80"),
        (1.2345, "0.00", "1.2345"),
        (2501.0, "0000.00", "2501.00"),
        (191.0, r"00\.000\.000\/0000\-00", "00.000.000/0001-91"),
        (85.0, r#"0"%""#, "85%"),
        (-5.0, accounting, "$(5.00)"),
        (0.0, accounting, "0"),
        (-5.0, "000;[Red]000", "-005"),
        (3.0, "[$€-407] General", "€ 3"),
        (123_456.0, "[<=9999]0000;0000-000", "0123-456"),
        (0.0, r#""Yes";;"No""#, "No"),
        (7.0, r#""A-"@"#, "A-7"),
        (1.5, "# ?/?", "1.5"),
        (1500.0, "00.00E+00", "1500"),
        (1.5, "[h]:mm", "36:00:00"),
    ] {
        for format in [Format::Xlsx, Format::Xls] {
            let table = read(column(&[Value::Number(number, code)]).write(format));
            assert_eq!(table.rows[0].text(), text, "{code}");
        }
    }
}

#[test]
fn a_merged_value_is_in_every_row_that_it_covers() {
    let text = "code,name,mass\nA,x,1\nB,covered,\nC,y,\n,,\nRevoked,,\nD,wide,\nDNA,,";
    let merges = [[1, 2, 1, 1], [1, 4, 2, 2], [5, 5, 0, 2], [6, 6, 1, 2], [7, 7, 0, 2]];
    let table = alike(&sheet(text, &merges));
    assert_eq!(table.shown()[..4], ["2: A|x|1", "3: B|x|1", "4: C|y|1", "6! Revoked||"]);
    let rows = &table.rows;
    assert_eq!([0, 1, 2].map(|at| rows[at].copied_columns.clone()), [vec![], vec![1, 2], vec![2]]);
    assert_eq!([3, 4, 5].map(|at| rows[at].kind), [RowKind::Title, RowKind::Data, RowKind::Note]);
    assert_matches!(&rows[4].cells[2], Cell::Error(it) if it.contains("B7:C7"));

    let wide_column = sheet("code,,name\nA,,x", &[[0, 0, 0, 1], [1, 1, 0, 1]]);
    assert_eq!(alike(&wide_column).shown(), ["2: A||x"]);
    let side_note = sheet("code,name,Draft\nA,x,\nB,y,", &[[0, 2, 2, 2]]);
    assert_eq!(alike(&side_note).rows.len(), 2);
}

#[test]
fn merged_ranges_are_bounded() {
    let endless = sheet("code,name\nA,x", &[[1, 65_535, 1, 25]]);
    assert_eq!(alike(&endless).shown(), ["2: A|x"]);
    let overlapping = sheet("code,name\nA,x\nB,y", &[[1, 2, 1, 1], [2, 2, 0, 1]]);
    assert!(refusal(overlapping.write(Format::Xlsx)).message.contains("B2:B3 and A3:B3 overlap"));
    let text = format!("code,name\nA,{}{}", "x".repeat(1 << 20), "\nB".repeat(200));
    let error = refusal(sheet(&text, &[[1, 201, 1, 1]]).write(Format::Xlsx));
    assert!(error.code == "too-large" && error.message.contains("merged cells"), "{error}");
}

#[test]
fn hidden_and_struck_values_are_marked() {
    let mut sheet = sheet("code,name\nA,x\nB,x\nC,\nD,x\nE,x", &[[2, 3, 1, 1]]);
    sheet.hidden_rows = vec![1];
    sheet.hidden_column = Some(1);
    sheet.rows[2][1] = Value::Struck("old".into());
    sheet.rows[4][0] = Value::PartlyStruck("D1".into());
    let table = alike(&sheet);
    let marks: Vec<_> =
        table.rows.iter().map(|it| (it.hidden, it.struck_columns.first().copied())).collect();
    assert_eq!(
        marks,
        [(true, None), (false, Some(1)), (false, Some(1)), (false, Some(0)), (false, None)]
    );
    assert_eq!(table.head.hidden_columns, [1]);
}

#[test]
fn only_calculated_formulas_have_values() {
    for (calculation, second, expected) in [
        (Calculation::Done, 0.0, "0"),
        (Calculation::OnLoad, 5.0, "0"),
        (Calculation::OnLoad, 0.0, "the formula in A2 was never calculated"),
        (Calculation::Manual, 5.0, "the formula in A2 may be outdated"),
    ] {
        let values = [Value::Formula(0.0), Value::Formula(second), Value::Number(9.0, "General")];
        let table = alike(&Sheet { calculation, ..column(&values) });
        assert!(table.rows[0].text().starts_with(expected), "{table:?}");
        assert_eq!(table.rows[2].text(), "9");
    }
}

#[test]
fn headings_can_take_two_rows() {
    let text = "code,Gross,,Net,,name\n,mass,unit,weight,unit,\nA,1,kg,2,kg,x\n".repeat(2);
    let merges = [[0, 1, 0, 0], [0, 0, 1, 2], [0, 0, 3, 4], [0, 1, 5, 5]];
    let merges =
        [merges, merges.map(|[top, bottom, left, right]| [top + 3, bottom + 3, left, right])];
    let books = WORKBOOKS.map(|it| sheet(&text, merges.as_flattened()).write(it));
    for file in books.into_iter().chain([text.into_bytes()]) {
        for heading_row in [None, Some(1), Some(2)] {
            let table = read_with(&file, &Options { heading_row, ..Options::default() }).unwrap();
            assert_eq!(
                table.head.headings,
                ["code", "mass", "Gross/unit", "weight", "Net/unit", "name"]
            );
            assert_eq!(table.head.groups, ["", "Gross", "Gross", "Net", "Net", ""]);
            assert_eq!(table.shown(), ["3: A|1|kg|2|kg|x", "6: A|1|kg|2|kg|x"]);
        }
    }
    let captions = sheet(",Contact,\ncode,name,city\nA,x,y", &[[0, 0, 1, 2]]);
    assert_eq!(alike(&captions).head.groups, ["", "Contact", "Contact"]);
    for data in ["A,x,y,1", ",x,y,", ",1,2,"] {
        assert_eq!(read(format!("code,name,,mass\n{data}")).rows.len(), 1, "{data}");
    }
}

#[test]
fn only_the_end_of_a_table_has_notes() {
    for (end, notes) in [
        ("Source: the register", 1),
        ("Total,,12.5,\n\nPrinted on 1 May\n* Provisional data", 3),
        ("(2 rows)", 1),
        ("\nSource: the register\nB,y,2,z", 0),
        ("\nB-17", 0),
        ("Lanas del Sur", 0),
        ("Total,Uruguay SA,,", 0),
        ("(주) 한국무역,7,,", 0),
        (",Other: horses,,", 0),
    ] {
        let table = read(format!("code,name,mass,city\nA,\"x\ny\",1,z\n{end}"));
        assert_eq!(table.rows.len(), 1 + end.lines().filter(|it| !it.is_empty()).count());
        assert_eq!(table.rows.iter().filter(|it| it.kind == RowKind::Note).count(), notes, "{end}");
    }
}

#[test]
fn the_released_reading_remains_available() {
    let mut sheet = sheet("code,name\nA,x\nB,\n,\nSource: DNA", &[[1, 2, 1, 1]]);
    sheet.calculation = Calculation::Manual;
    sheet.rows[1][0] = Value::Number(7.0, "000000");
    sheet.rows[2][0] = Value::Formula(0.0);
    let options = Options { as_stored: true, ..Options::default() };
    for format in WORKBOOKS {
        let table = read_with(sheet.write(format), &options).unwrap();
        assert_eq!(table.shown(), ["2: 7|x", "3: 0|", "5: Source: DNA|"]);
        assert_eq!(table.rows[2].kind, RowKind::Data);
    }
}

#[test]
fn rows_on_one_line_have_different_positions() {
    let table = read(r#"[{"code":"A"},{"code":"B"}]"#);
    assert_eq!([0, 1].map(|at| (table.rows[at].line, table.rows[at].position)), [(1, 1), (1, 2)]);
    assert!(table.head.shares_lines && !read("[{\"code\":1},\n{\"code\":2}]").head.shares_lines);
}

#[test]
fn xls_records_of_every_kind_are_read() {
    // The shared text continues in another record, with wider characters.
    let texts = [record(0xfc, &[0, 0, 0, 0, 3], b"\0a\xf1"), record(0x3c, &[], b"\x01\x5c\xd5")];
    let cells = [
        record(0xfd, &[1, 0, 0, 0, 0], &[]),
        record(0x204, &[0, 0, 0, 4], b"\0code"),
        record(0x204, &[0, 1, 0, 4], b"\0name"),
        record(0x27e, &[1, 1, 0, 0, 0x3ff8], &[]),
        record(0xbd, &[2, 0, 0, 0xfffa, 0xffff, 0, 1234 << 2 | 3, 0, 1], &[]),
        record(0x205, &[3, 0, 0], &[1, 0]),
        record(0x205, &[3, 1, 0], &[7, 1]),
        record(0x06, &[4, 0, 0, 0, 0, 0, 0xffff], &[]),
        record(0x207, &[2], b"\0ok"),
        // An embedded chart has cells of its own.
        record(0x809, &[0x600], &[]),
        record(0x205, &[4, 1, 0], &[1, 0]),
        record(0x0a, &[], &[]),
    ];
    let stream = biff(&texts.concat(), &cells.concat());
    let table = read(compound("Workbook", &stream));
    assert_eq!(table.shown(), ["2: añ한|1.5", "3: -2|12.34", "4: true|#DIV/0!", "5: ok|"]);

    let long = record(0xfc, &[0, 0, 0, 0, 30_000], &[0; 30_001]);
    let filled: Vec<u8> = (0..5000).flat_map(|row| record(0xfd, &[row, 0, 0, 0, 0], &[])).collect();
    for (name, stream, cause) in [
        ("Workbook", stream[..stream.len() - 4].to_vec(), "incomplete"),
        ("Workbook", biff(&long, &filled), "repeat more than"),
        ("Workbook", biff(&record(0x2f, &[0], &[]), &[]), "XLS workbook with a password"),
        ("Book", record(0x809, &[0x500], &[]), "Excel 95"),
        ("EncryptedPackage", vec![], "Office file with a password"),
        ("WordDocument", vec![], "other than a workbook"),
    ] {
        let error = refusal(compound(name, &stream));
        assert!(error.message.contains(cause), "{error}");
    }
}
