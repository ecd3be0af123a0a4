//! Lists as text with delimiters (RFC 4180).

use anyhow::{Context, bail};

use super::{
    columns::{self, Places},
    row::{Parsed, RawRow, RowError, STATUS_COLUMNS},
    status::{self, Listed},
};

/// The rows of a list, those that are none, and the names of columns that are not read.
///
/// # Errors
/// If the columns are not those of a list.
pub fn parse(text: &str, delimiter: u8, ignored: &[String]) -> anyhow::Result<Parsed> {
    let mut reader = csv::ReaderBuilder::new()
        .flexible(true)
        .delimiter(delimiter)
        .trim(csv::Trim::All)
        .from_reader(text.as_bytes());
    let headings = reader.headers().context("line 1")?.clone();
    let names: Vec<&str> = headings.iter().collect();
    let (places, mut unread) = match columns::places(&names) {
        Ok(found) => found,
        Err(problems) => bail!("line 1: {}", problems.join("; ")),
    };
    unread.retain(|name| name != STATUS_COLUMNS[1]);
    let is_other = |name: &str| name.is_empty() || unread.iter().any(|it| it == name);
    let others = names.iter().copied().enumerate().filter(|(_, name)| is_other(name));
    let mut others: Vec<_> =
        others.filter(|(_, name)| !ignored.iter().any(|it| it == name)).collect();
    let status =
        others.iter().position(|(_, name)| status::is_heading(name)).map(|at| others.remove(at));
    if let Some((_, name)) =
        others.iter().find(|(_, it)| status::is_heading(it) || status::is_mark(it))
    {
        bail!("the column {name:?} looks like a status. {}", status_hint(name));
    }
    unread.retain(|name| status.is_none_or(|(_, heading)| name != heading));
    let (mut rows, mut bad) = (Vec::new(), Vec::new());
    let mut lines = Lines { text: text.as_bytes(), at: 0, line: 1 };
    for record in reader.records() {
        let record = record.expect("the text is UTF-8, and a row may have any number of fields");
        // Spreadsheets write rows that were emptied.
        if record.iter().all(str::is_empty) {
            continue;
        }
        let line = lines.number(record.position().map_or(0, |at| at.byte() as usize));
        if record.len() == names.len() {
            let is_status =
                |at: usize| Listed::read(&record[at]).is_some_and(|it| it != Listed::Valid);
            if let Some(&(at, name)) = others.iter().find(|(at, _)| is_status(*at)) {
                bail!(
                    "line {line}: the column {name:?} has the status {:?}. {}",
                    &record[at],
                    status_hint(name)
                );
            }
            let status = status.map(|(at, heading)| (heading.to_owned(), record[at].to_owned()));
            rows.push(RawRow { status, ..row(line, &record, &places) });
        } else {
            let reason = format!("the row has {} fields instead of {}", record.len(), names.len());
            let hint = "write every field, empty ones too; put quotes around a field that contains \
                        the delimiter";
            bad.push(RowError::of_row(line, reason, hint));
        }
    }
    Ok(Parsed { rows, bad, unread })
}

fn status_hint(column: &str) -> String {
    format!("Write all statuses in one column named status, or use --ignore-column {column:?}")
}

/// Numbers of lines at ascending places of a text. (The reader's own are those of the row before
/// where lines end with CR LF or are empty.)
struct Lines<'a> {
    text: &'a [u8],
    at: usize,
    line: u64,
}

impl Lines<'_> {
    /// The line of the first row at or after a place.
    fn number(&mut self, place: usize) -> u64 {
        let ends = self.text[place..].iter().take_while(|byte| matches!(byte, b'\r' | b'\n'));
        let row = place + ends.count();
        let passed = self.text[self.at..row].iter().filter(|byte| **byte == b'\n').count();
        self.line += passed as u64;
        self.at = row;
        self.line
    }
}

fn row(line: u64, record: &csv::StringRecord, places: &Places) -> RawRow {
    // Some spreadsheets put spaces that do not break between the digits of a number.
    let text = |at: usize| record[at].replace(['\u{a0}', '\u{202f}'], " ");
    RawRow { line, values: places.map(|at| at.map_or_else(String::new, text)), status: None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::import::row::{COLUMNS, tests::GOOD};

    #[test]
    fn rows_keep_their_lines_and_fields_their_columns() {
        let mut headings = COLUMNS;
        headings.reverse();
        let mut good = GOOD.map(|value| format!("\"{value}\""));
        good.reverse();
        let text = format!(
            "{}\r\n\r\n{}\r\na;\"b\nc\"\r\nd\n  \n;;;;;;;;\n",
            headings.join(";"),
            good.join(";")
        );
        let Parsed { rows, bad, unread } = parse(&text, b';', &[]).unwrap();
        assert!(unread.is_empty());
        assert_eq!((rows.len(), rows[0].line), (1, 3));
        assert_eq!(rows[0].values[..9], GOOD);
        assert_eq!(bad.iter().map(|error| error.line).collect::<Vec<_>>(), [4, 6]);
        assert_eq!(bad[0].reason, "the row has 2 fields instead of 9");
    }

    #[test]
    fn other_columns_refuse_the_list() {
        let error = format!("{:#}", parse("a,b\n", b',', &[]).unwrap_err());
        assert!(error.contains("\"a\" is unknown") && error.contains("\"scheme\" is missing"));
    }
}
