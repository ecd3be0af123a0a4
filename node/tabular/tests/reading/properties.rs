use precinto_tabular::{
    Cell, DayOrder, Format, Options, Spelling, escape_formulas, json_documents,
};
use proptest::{collection::vec, prelude::*, sample::select, test_runner::RngSeed};

use crate::{
    read, read_with,
    shown::sheet,
    workbooks::{row, xlsx},
    writing::{Value, compound},
};

fn config() -> ProptestConfig {
    let mut config = ProptestConfig { failure_persistence: None, ..ProptestConfig::default() };
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(1);
    }
    config
}

fn encode(text: &str, encoding: &str, has_mark: bool) -> Vec<u8> {
    let marked = if has_mark { format!("\u{feff}{text}") } else { text.to_owned() };
    match encoding {
        "UTF-8" => marked.into_bytes(),
        "UTF-16LE" => marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        "UTF-16BE" => marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        _ => encoding_rs::WINDOWS_1252.encode(text).0.into_owned(),
    }
}

/// Reads the bytes as a table and as JSON documents, and checks that any error is one line of text.
fn survive(bytes: &[u8]) {
    for error in
        [read_with(bytes, &Options::default()).err(), json_documents(bytes).err()].iter().flatten()
    {
        assert!(
            !error.message.is_empty() && !error.message.contains(char::is_control),
            "{error:?}"
        );
    }
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn any_bytes_give_a_table_or_an_error(
        bytes in vec(any::<u8>(), 0..60),
        pieces in vec(select(vec![
            "{", "}", "[", "]", "\"", "\"code\":", "\\", ",", ";", "\n", "\r", " ", "1e5", "null", "ñ", "sep=", "\x1a",
        ]), 0..24),
    ) {
        survive(&bytes);
        for start in ["", "{", "[{\"code\":"] {
            survive((start.to_owned() + &pieces.concat()).as_bytes());
        }
    }

    #[test]
    fn a_damaged_workbook_gives_a_table_or_an_error(at: prop::sample::Index, byte: u8) {
        let mut book = xlsx(false, &[("name=\"A\"", &row(1, &["code"]))]);
        *at.get_mut(&mut book) = byte;
        survive(&book);
    }

    #[test]
    fn a_damaged_xls_workbook_gives_a_table_or_an_error(at: prop::sample::Index, byte: u8) {
        let mut sheet = sheet("code,name\nA,x\nB,", &[[1, 2, 1, 1]]);
        sheet.rows[1] = vec![Value::Number(0.5, r#"[<1]0.0,%;"a"@"#), Value::PartlyStruck("xy".into())];
        let mut book = sheet.write(Format::Xls);
        let mut stream = sheet.xls_stream();
        *at.get_mut(&mut book) = byte;
        *at.get_mut(&mut stream) = byte;
        survive(&book);
        survive(&compound("Workbook", &stream));
    }

    #[test]
    fn an_accepted_value_is_read_again_as_itself(
        text in "[-+]?[0-9.,' eé]{1,9}|(2026-1-|14/3/202|ñ)[0-9][ T][0-9]:[0-9]{2}[-+:.0-9zé]{0,5}",
    ) {
        let spelling = Spelling::new(Format::Json, DayOrder::YearFirst, None, Some("UTC"), None).unwrap();
        for convert in [Spelling::decimal, Spelling::date, Spelling::time] {
            if let Ok(value) = convert(&spelling, &Cell::Text(text.clone())) {
                prop_assert_eq!(convert(&spelling, &Cell::Text(value.clone())), Ok(value));
            }
        }
    }

    #[test]
    fn a_written_table_is_read_back(
        rows in vec(vec("([a-cñé=\"'-][a-c,;|\t\n \"'=-]{0,6}[a-cç\"])?", 2), 1..6),
        separator in select(vec![",", ";", "\t", "|"]),
        end in select(vec!["\n", "\r\n", "\r"]),
        encoding in select(vec!["UTF-8", "UTF-16LE", "UTF-16BE", "windows-1252"]),
        has_mark: bool,
        quotes_all: bool,
    ) {
        let write = |cell: &String| match escape_formulas(cell) {
            it if quotes_all || it.contains(separator) || it.contains(['"', '\n']) => {
                format!("\"{}\"", it.replace('"', "\"\""))
            }
            it => it.into_owned(),
        };
        let mut text = ["code", "name", "mass"].join(separator);
        let mut expected = Vec::new();
        let mut line = 2;
        for cells in &rows {
            text += &[end, "Peña", separator, &write(&cells[0]), separator, &write(&cells[1])].concat();
            expected.push(format!("{line}: Peña|{}", cells.join("|")));
            line += 1 + cells.concat().matches('\n').count();
        }
        let table = read(encode(&text, encoding, has_mark));
        prop_assert_eq!(table.head.encoding, Some(encoding));
        prop_assert_eq!(table.shown(), expected);
    }
}
