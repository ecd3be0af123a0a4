use precinto_tabular::{Format, MAX_COLUMNS, MAX_ROW_BYTES, Options, escape_formulas};

use crate::{read, read_with, refusal};

#[test]
fn headings_are_found_below_titles_and_comments() {
    for (titles, line) in [
        ("Operadores, lista\nAl 30/11/2026\n\n", 4),
        ("Lista;;\n;;\n", 3),
        ("# Exported: today, by us\n# Source: a; b; c\n", 3),
        ("sep=;\n", 2),
        ("\"sep=;\";;\nTitle\n", 3),
        ("Code\n", 2),
        ("[Lista] \"oficial\"\n", 2),
    ] {
        for headings in ["Code; NAME ;mass", "a;b;c"] {
            if titles == "Code\n" && headings == "a;b;c" {
                continue;
            }
            let table = read(format!("{titles}{headings}\nA;x, y;1,5\nB;z;2,5\n"));
            assert_eq!(
                (table.head.format, table.head.line),
                (Format::Delimited(b';'), line),
                "{titles}"
            );
            assert_eq!(
                table.shown(),
                [format!("{}: A|x, y|1,5", line + 1), format!("{}: B|z|2,5", line + 2)]
            );
        }
    }
}

#[test]
fn options_override_detection() {
    let options = Options { separator: Some(b'~'), heading_row: Some(3), ..Options::default() };
    let table = read_with("\"open\r\ncode,name\r\na~b\r\n1~2,3", &options).unwrap();
    assert_eq!(
        (table.shown(), table.head.headings),
        (vec!["4: 1|2,3".into()], vec!["a".into(), "b".into()])
    );
    assert_eq!(read_with("a~b\n\n\n1~2", &options).unwrap_err().code, "no-headings");
    let quote = Options { separator: Some(b'"'), ..Options::default() };
    assert_eq!(read_with("a", &quote).unwrap_err().code, "bad-option");
}

#[test]
fn only_empty_rows_and_copies_of_the_headings_vanish() {
    let table = read(
        "code,name,,\n\nA,\"x\r\ny\",,\n , ,\ncode,name\nCode,Name\nB,y,z\nTotal\nC, \"p, q\" \n\x1a",
    );
    assert_eq!(table.head.headings, ["code", "name"]);
    assert_eq!(table.shown(), ["3: A|x\r\ny", "7: Code|Name", "8! B|y", "9! Total|", "10: C|p, q"]);
    assert_eq!(
        table.rows[2].problem.as_deref(),
        Some("the row has 3 cells, but the heading row has 2")
    );
    // The second heading row has more known headings than the first.
    assert_eq!(
        read("code,name,weight\nA,x,1\ncode,name,mass\n").shown(),
        ["2: A|x|1", "3: code|name|mass"]
    );
}

#[test]
fn an_unclosed_quote_is_refused_at_its_line() {
    for (text, line) in [
        ("code,name\nA,\"Frigo\nB,Lanas\nC,Citrus\n", 2),
        ("code,name\nA,\"Frigo\nB,\"Lanas\"\n", 2),
        ("code;name\r\"A\rB\";\"Frigo\rC;\"\"\r", 3),
        ("code,name,mass\nA,\"Frigo,\"1\"\n", 2),
        ("code;\"name\nA;B\n", 1),
    ] {
        let error = refusal(text);
        assert_eq!((error.code, error.line), ("unclosed-quote", Some(line)), "{text}");
    }
    assert_eq!(read("code,name\n5\" pipe,\"El Sol\" SA").shown(), ["2: 5\" pipe|\"El Sol\" SA"]);
}

#[test]
fn formula_guards_are_undone() {
    let table = read("code,name\n=\"0123\",'-A\n\"=\"\"007\"\"\",'t Hof\n\u{a0}B\u{a0},a;'=b\n");
    assert_eq!(table.shown(), ["2: 0123|-A", "3: 007|'t Hof", "4: B|a;=b"]);
    assert_eq!(
        ["-1.5", "-1.", "a, =b", "'@x", "it's"].map(escape_formulas),
        ["-1.5", "'-1.", "a,' =b", "''@x", "it's"]
    );
}

#[test]
fn long_rows_and_wide_tables_are_refused() {
    let long = refusal(format!("code,name\nA,{}\n", "x".repeat(MAX_ROW_BYTES)));
    assert_eq!((long.code, long.line), ("too-large", Some(2)));
    assert_eq!(read("code,".repeat(MAX_COLUMNS)).head.headings.len(), MAX_COLUMNS);
    assert!(refusal("code,".repeat(MAX_COLUMNS + 1)).message.contains("16384 columns"));
    assert_eq!(refusal(" \n\n").code, "empty-file");
}
