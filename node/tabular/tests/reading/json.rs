use std::assert_matches;

use precinto_tabular::{Cell, Format, MAX_ROW_BYTES, json_documents};

use crate::{read, refusal};

#[test]
fn each_layout_gives_its_rows_with_their_lines() {
    for (text, format, lines) in [
        ("[{\"code\":\"A\"},{\"name\":\"]}\"}]", Format::Json, [1, 1]),
        ("\n[\n {\n  \"code\": \"A\"\n },\n {\"name\": \"]}\"}\n]\n", Format::Json, [3, 6]),
        ("{\"code\":\"A\"}\r\n\r\n{\"name\":\"]}\"}", Format::JsonLines, [1, 3]),
        ("{\n\"code\":\"A\"\n}\n{\n\"name\":\"]}\"\n}", Format::Json, [1, 4]),
        (
            "{\"name\":\"t\",\"rows\":[\n{\"code\":\"A\"},\n{\"name\":\"]}\"}\n],\"n\":2}",
            Format::Json,
            [2, 3],
        ),
    ] {
        let table = read(text);
        assert_eq!(table.head.format, format, "{text}");
        assert_eq!(table.head.headings, ["code", "name"]);
        assert_eq!(table.shown(), [format!("{}: A|", lines[0]), format!("{}: |]}}", lines[1])]);
    }
}

#[test]
fn one_object_with_a_list_is_one_row() {
    let table = read(r#"{"code":"A","lines":[{"hs":"01"},{"hs":"02"}]}"#);
    assert_eq!(table.head.headings, ["code", "lines/0/hs", "lines/1/hs"]);
    assert_eq!(table.shown(), ["1: A|01|02"]);
    assert_eq!(read(r#"{"code":"A","types":["S"]}"#).shown(), ["1: A|S"]);
}

#[test]
fn values_are_flattened_and_numbers_keep_their_digits() {
    let table = read(
        r#"[{"a":null,"b":[],"n":[12345678901234567890,1.50,3.0,1.5e3,-25E-4,1e999]},{"a":{"b":[true]},"c":null}]"#,
    );
    assert_eq!(table.head.headings, ["n/0", "n/1", "n/2", "n/3", "n/4", "n/5", "a/b/0", "c"]);
    let numbers =
        ["12345678901234567890", "1.50", "3", "1500", "-0.0025"].map(|it| Cell::Number(it.into()));
    assert_eq!(table.rows[0].cells[..5], numbers);
    assert_matches!(table.rows[0].cells[5], Cell::Error(_));
    assert_eq!(table.rows[1].cells[6], Cell::Bool(true));
}

#[test]
fn a_broken_line_or_a_repeated_key_spoils_one_row() {
    let table = read(
        "{\"code\":\n{\"code\":\"A\"}\n{\"code\":\"B\",\"code\":\"C\"}\n[1]\n{\"code\":\"D\"}",
    );
    assert_eq!(table.shown(), ["1! ", "2: A", "3! ", "4! ", "5: D"]);
    assert_eq!(table.rows[2].problem.as_deref(), Some("the key \"code\" appears twice"));
    let deep = format!("[{{\"code\":1}},{{\"a\":{}{}}}]", "[".repeat(50_000), "]".repeat(50_000));
    assert_eq!(read(deep).shown(), ["1: 1", "1! "]);
}

#[test]
fn a_syntax_error_in_a_document_is_reported_at_its_line() {
    for (text, line) in [
        ("{\n \"a\": [\n  {\n   \"b\": 1,\n  }\n ]\n}\n", 4),
        ("{\r \"a\": 1\r \"b\": 2\r}", 3),
        ("{\n \"a\": \"open,\n \"b\": 2\n}", 2),
        ("[\n{\"a\":1}\n{\"a\":2}\n]", 3),
        ("[\n{\"a\":1},\n{\"a\":2},\n]", 3),
        ("[\n{\"a\":1},\n{\"a\":2}", 3),
        ("{\"rows\":[\n{\"a\":1}\n{\"a\":2}\n{\"a\":3}\n]}", 3),
        ("{\n\"a\":1\n}\n}", 4),
    ] {
        for error in [refusal(text), json_documents(text.as_bytes()).unwrap_err()] {
            assert_eq!((error.code, error.line), ("not-json", Some(line)), "{text}: {error}");
        }
    }
}

#[test]
fn documents_stay_as_written() {
    let documents = |text: &str| json_documents(text.as_bytes()).unwrap();
    assert_eq!(documents("\u{feff}\n{\n \"a\": [{}]\n}\n"), [(2, "{\n \"a\": [{}]\n}".into())]);
    assert_eq!(documents("[{\"a\":1.0},\n{}]"), [(1, "{\"a\":1.0}".into()), (2, "{}".into())]);
    assert_eq!(
        documents("{\"a\":1}\n\n{\"b\":\r\n"),
        [(1, "{\"a\":1}".into()), (3, "{\"b\":".into())]
    );
    assert_eq!(documents("{\"a\":1,}\n"), [(1, "{\"a\":1,}".into())]);
    assert_eq!(documents(" \n"), []);
    for table in [&b"code,name\nA,B"[..], b"PAR1\x15\x04\xff"] {
        assert_eq!(json_documents(table).unwrap_err().code, "is-a-table");
    }
}

#[test]
fn the_row_limit_applies_to_objects_and_not_to_lines() {
    let object = format!("{{\"code\":\"{}\"}}", "x".repeat(MAX_ROW_BYTES / 2));
    assert_eq!(read(format!("{{\"rows\":[{}]}}", [object.as_str(); 5].join(","))).rows.len(), 5);
    assert_eq!(refusal(format!("[{{\"a\":[{object},{object}]}}]")).code, "too-large");
}
