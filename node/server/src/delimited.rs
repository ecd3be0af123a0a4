//! Text with delimiters (RFC 4180), whichever a country's spreadsheets put between the fields.

use anyhow::{Context, ensure};

/// What is between the fields: a comma, a semicolon or a tab, as the first line has most of them.
pub fn delimiter(text: &str) -> u8 {
    let first = text.trim_start().lines().next().unwrap_or_default();
    let count = |delimiter: u8| first.bytes().filter(|byte| *byte == delimiter).count();
    [b';', b'\t', b','].into_iter().max_by_key(|it| count(*it)).unwrap_or(b',')
}

/// The codes of a reference table: its column `code`, by which records are checked.
///
/// # Errors
/// If it has no such column, no codes, or is no such text.
pub fn codes(text: &[u8]) -> anyhow::Result<Vec<String>> {
    const COLUMN: &str = "code";
    let text = std::str::from_utf8(text)?.trim_start_matches('\u{feff}');
    let mut reader = csv::ReaderBuilder::new();
    let mut reader = reader.delimiter(delimiter(text)).from_reader(text.as_bytes());
    let column = reader.headers()?.iter().position(|it| it == COLUMN);
    let column = column.with_context(|| format!("the table has no column {COLUMN:?}"))?;
    let code = |row: Result<csv::StringRecord, csv::Error>| {
        Ok(row?.get(column).unwrap_or_default().trim().to_owned())
    };
    let codes: Vec<String> = reader.records().map(code).collect::<anyhow::Result<_>>()?;
    ensure!(!codes.is_empty(), "the table has no codes, so every record would be refused");
    Ok(codes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_those_of_the_column_of_that_name() {
        assert_eq!(
            codes("\u{feff}code,name\nUY, Uruguay\n BR,\"Brazil\"\n".as_bytes()).unwrap(),
            ["UY", "BR"]
        );
        assert_eq!(codes(b"name;code\nNowhere, or so;XX\n").unwrap(), ["XX"]);
        for bad in ["name\nUruguay\n", "code\n", "code,name\nUY\n", "{}"] {
            assert!(codes(bad.as_bytes()).is_err(), "{bad}");
        }
    }
}
