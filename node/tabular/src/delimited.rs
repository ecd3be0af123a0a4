//! Delimited text: RFC 4180 with any separator and line end.
//!
//! The `csv` crate is not used, because it accepts an unclosed quote and text after a closing
//! quote. Either can silently swallow rows.

use crate::{
    Cell, Error, Format, Head, MAX_COLUMNS, MAX_ROW_BYTES, Options, Row, formula,
    grid::{Body, Headings, Line, Sample},
    table::trim,
    text::{Source, Text, is_line_end},
};

/// Separators that are detected, in order of preference.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// Reads delimited text as a table. See [`crate::read`] for the callbacks.
pub(crate) fn read<S, E: From<Error>>(
    source: &mut Source<'_>,
    options: &Options,
    is_known_heading: &dyn Fn(&str) -> bool,
    start: impl FnOnce(Head) -> Result<S, E>,
    mut visit_row: impl FnMut(&mut S, Row) -> Result<(), E>,
) -> Result<S, E> {
    let (separator, headings) = detect_layout(source, options, is_known_heading)?;
    let encoding = Some(source.encoding.name());
    let mut state = start(Head { encoding, ..headings.to_head(Format::Delimited(separator)) })?;
    let mut parser = Parser::new(source, separator, headings.line)?;
    let allows_short_rows = false;
    let mut body = Body::new(headings, allows_short_rows, options.as_stored);
    while let Some(line) = parser.next()? {
        body.add(line, |row| visit_row(&mut state, row))?;
    }
    body.into_trailing_notes().try_for_each(|row| visit_row(&mut state, row))?;
    Ok(state)
}

/// Passes every line that has a value to `visit`, and returns the format.
pub(crate) fn read_lines(
    source: &mut Source<'_>,
    options: &Options,
    mut visit: impl FnMut(u64, Vec<Cell>) -> Result<(), Error>,
) -> Result<Format, Error> {
    check_separator(options)?;
    let declared = declared_separator(source)?;
    let separator = options.separator.or(declared).unwrap_or(b'\t');
    let mut parser = Parser::new(source, separator, if declared.is_some() { 2 } else { 1 })?;
    while let Some(line) = parser.next()? {
        visit(line.number, line.cells)?;
    }
    Ok(Format::Delimited(separator))
}

fn check_separator(options: &Options) -> Result<(), Error> {
    if options.separator.is_none_or(is_separator) {
        return Ok(());
    }
    let message =
        "the separator must be an ASCII character other than a letter, digit, quote or line end";
    Err(Error::new("bad-option", message, "name another separator")
        .with_remedy(crate::Remedy::new("separator", &[";", ",", "tab"])))
}

/// Detects the separator and the headings. Prefers the separator under which the most headings are
/// recognized. If several separators are equal in that, prefers the one that gives the most lines
/// with as many cells as the heading row.
fn detect_layout(
    source: &mut Source<'_>,
    options: &Options,
    is_known_heading: &dyn Fn(&str) -> bool,
) -> Result<(u8, Headings), Error> {
    check_separator(options)?;
    let declared = declared_separator(source)?;
    let first_line = options.heading_row.unwrap_or(if declared.is_some() { 2 } else { 1 });
    let candidates = options.separator.or(declared).map_or(SEPARATORS.to_vec(), |it| vec![it]);
    let score = |headings: &Headings| {
        (headings.recognized_count, headings.same_width_lines, headings.names.len())
    };
    let mut best = None::<(u8, Headings)>;
    let mut first_error = None;
    for separator in candidates {
        let mut sample = Sample::new(options);
        // If the user specified the heading row, collect the title lines at the top of the file.
        if let Some(heading_row @ 3..) = options.heading_row {
            let mut parser = Parser::new(source, separator, 1)?;
            while let Ok(Some(title)) = parser.next()
                && title.number + 1 < heading_row
                && sample.add_title(title)
            {}
        }
        // Also sample the line above the user's heading row, since it may hold group headings.
        // Ignore parse errors there, because it may also be arbitrary text.
        if let Some(heading_row @ 2..) = options.heading_row
            && let Ok(Some(above)) = Parser::new(source, separator, heading_row - 1)?.next()
            && above.number + above.line_breaks < heading_row
        {
            sample.add(above);
        }
        let mut parser = Parser::new(source, separator, first_line)?;
        // A parse error only ends the sample. If this separator is chosen, the error is reported
        // when the rows are read.
        let parse_error = loop {
            match parser.next().map(|line| line.is_some_and(|line| sample.add(line))) {
                Ok(true) => {}
                other => break other.err(),
            }
        };
        match sample.find_headings(is_known_heading) {
            Ok(headings)
                if best.as_ref().is_none_or(|(_, best)| score(&headings) > score(best)) =>
            {
                best = Some((separator, headings));
            }
            Ok(_) => {}
            Err(error) => first_error = first_error.or(parse_error).or(Some(error)),
        }
    }
    match (best, first_error) {
        // If the heading row is malformed, the right separator gives an error, while a wrong
        // separator may still parse the row as a single unknown heading. Report the error instead
        // of such a poor match.
        (Some((_, headings)), Some(error))
            if headings.recognized_count == 0 && headings.same_width_lines == 0 =>
        {
            Err(error)
        }
        (Some(best), _) => Ok(best),
        (None, first_error) => Err(first_error.unwrap_or_else(Error::empty)),
    }
}

fn is_separator(byte: u8) -> bool {
    byte.is_ascii() && !byte.is_ascii_alphanumeric() && byte != b'"' && !is_line_end(byte)
}

/// Returns the separator declared by a first line such as `sep=;`, which is an Excel convention.
fn declared_separator(source: &mut Source<'_>) -> Result<Option<u8>, Error> {
    let mut line = Vec::new();
    source.read_from_start()?.read_until(&mut line, MAX_ROW_BYTES, is_line_end)?;
    line.retain(|it| *it != b'"');
    line.make_ascii_lowercase();
    Ok(match line.strip_prefix(b"sep=") {
        Some([separator, rest @ ..])
            if is_separator(*separator) && rest.iter().all(|it| is_separator(*it)) =>
        {
            Some(*separator)
        }
        _ => None,
    })
}

struct Parser<'a> {
    text: Text<'a>,
    separator: u8,
    field: Vec<u8>,
}

impl<'a> Parser<'a> {
    /// Starts at `first_line`. The lines above are skipped without regard to quotes.
    fn new(
        source: &'a mut Source<'_>,
        separator: u8,
        first_line: u64,
    ) -> Result<Parser<'a>, Error> {
        let mut text = source.read_from_start()?;
        while text.line() < first_line && text.peek()?.is_some() {
            text.consume(1);
        }
        Ok(Parser { text, separator, field: Vec::new() })
    }

    /// Returns the next line that has a value.
    fn next(&mut self) -> Result<Option<Line>, Error> {
        while let Some(byte) = self.text.peek()? {
            if is_line_end(byte) {
                self.text.consume(1);
                continue;
            }
            let number = self.text.line();
            let start = self.text.offset();
            let mut cells = Vec::new();
            loop {
                self.read_field()?;
                if self.text.offset() - start > MAX_ROW_BYTES as u64 {
                    return Err(Error::long_row(number, MAX_ROW_BYTES));
                }
                let cell = parse_cell(&String::from_utf8_lossy(&self.field));
                if cells.len() < MAX_COLUMNS {
                    cells.push(cell);
                } else if !cell.is_empty() {
                    return Err(Error::wide_row(number));
                }
                if !self.text.consume_if(self.separator)? {
                    break;
                }
            }
            let line =
                Line { number, cells, line_breaks: self.text.line() - number, ..Line::default() };
            if line.width() > 0 {
                return Ok(Some(line));
            }
        }
        Ok(None)
    }

    /// Reads into `field`, up to the next separator or line end.
    fn read_field(&mut self) -> Result<(), Error> {
        let Parser { text, field, separator } = self;
        let is_field_end = |byte: u8| byte == *separator || is_line_end(byte);
        field.clear();
        let first_byte = text.read_until(field, MAX_ROW_BYTES, |byte| {
            is_field_end(byte) || !matches!(byte, b' ' | b'\t')
        })?;
        if first_byte != Some(b'"') {
            return text.read_until(field, MAX_ROW_BYTES, is_field_end).map(drop);
        }
        let opening_line = text.line();
        let unclosed_quote_error = |detail: &str| {
            let hint = "close or remove the quote; write a quote inside a quoted cell twice";
            Error::new(
                "unclosed-quote",
                format!("the quote that opens on this line {detail}"),
                hint,
            )
            .at_line(opening_line)
        };
        field.clear();
        text.consume(1);
        loop {
            if text.read_until(field, MAX_ROW_BYTES, |it| it == b'"')?.is_none() {
                return Err(if field.len() > MAX_ROW_BYTES {
                    unclosed_quote_error(&format!(
                        "is not closed within {MAX_ROW_BYTES} bytes, the limit of a row"
                    ))
                } else {
                    unclosed_quote_error("is never closed")
                });
            }
            text.consume(1);
            if !text.consume_if(b'"')? {
                break;
            }
            field.push(b'"');
        }
        let quoted_len = field.len();
        let closing_line = text.line();
        text.read_until(field, MAX_ROW_BYTES, is_field_end)?;
        if trim(&String::from_utf8_lossy(&field[quoted_len..])).is_empty() {
            return Ok(());
        }
        if field[..quoted_len].iter().any(|byte| is_field_end(*byte)) {
            return Err(unclosed_quote_error(&format!(
                "is never closed: text follows the next quote, on line {closing_line}"
            )));
        }
        // In `"El Sol" SA`, the quotes enclose no separator, so they are part of the text.
        field.insert(quoted_len, b'"');
        field.insert(0, b'"');
        Ok(())
    }
}

fn parse_cell(field: &str) -> Cell {
    let field = trim(field);
    // Unwrap `="0123"`, which exporters write to make Excel keep a leading zero.
    match field.strip_prefix("=\"").and_then(|it| it.strip_suffix('"')) {
        Some(text) if !text.contains('"') => Cell::from_text(text),
        _ => Cell::from_text(&formula::unescape_formulas(field)),
    }
}
