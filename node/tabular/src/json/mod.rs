//! JSON and JSON Lines. A table is read in two passes: the first collects all keys as headings, and
//! the second reads the rows.

mod flatten;
mod scan;

use std::collections::BTreeMap;

use flatten::flatten;
use scan::{Scanner, Value};
use serde::de::IgnoredAny;

use crate::{
    Cell, Error, Format, Head, MAX_COLUMNS, MAX_DOCUMENT_BYTES, MAX_ROW_BYTES, Row, text::Source,
};

/// The arrangement of the rows or documents in a file.
#[derive(Clone, Copy, PartialEq)]
enum Layout {
    /// JSON Lines: one value on each line.
    Lines,
    /// The elements of an array.
    Array,
    /// Consecutive objects, each of which may span several lines.
    Objects,
    /// The elements of the only array in the file's only object.
    Wrapped,
}

/// Whether the file starts like JSON. A CSV title in brackets, such as `[Report]`, does not count.
pub(crate) fn starts_like_json(source: &mut Source<'_>) -> Result<bool, Error> {
    let mut text = source.read_from_start()?;
    if text.peek_after_whitespace()? == Some(b'{') {
        return Ok(true);
    }
    Ok(text.consume_if(b'[')?
        && text.peek_after_whitespace()?.is_none_or(|byte| b"{[]\"".contains(&byte)))
}

pub(crate) fn documents(source: &mut Source<'_>) -> Result<Vec<Value>, Error> {
    let layout = detect_layout(source)?;
    let mut documents = Vec::new();
    for_each_value(source, layout, MAX_DOCUMENT_BYTES, |value| {
        documents.push(value);
        Ok::<(), Error>(())
    })?;
    Ok(documents)
}

pub(crate) fn read<S, E: From<Error>>(
    source: &mut Source<'_>,
    is_known: &dyn Fn(&str) -> bool,
    start: impl FnOnce(Head) -> Result<S, E>,
    mut visit_row: impl FnMut(&mut S, Row) -> Result<(), E>,
) -> Result<S, E> {
    let mut layout = detect_layout(source)?;
    if layout == Layout::Objects && is_wrapper(source, is_known)? {
        layout = Layout::Wrapped;
    }
    let head = collect_headings(source, layout)?;
    let columns: BTreeMap<String, usize> = head.headings.iter().cloned().zip(0..).collect();
    let format = if layout == Layout::Lines { Format::JsonLines } else { Format::Json };
    let encoding = Some(source.encoding.name());
    let mut state = start(Head { format, encoding, ..head })?;
    for_each_value(source, layout, MAX_ROW_BYTES, |(line, text)| {
        let mut cells = vec![Cell::Empty; columns.len()];
        let result = flatten(&text).map(|fields| {
            for (heading, cell) in fields {
                if let Some(column) = columns.get(&heading) {
                    cells[*column] = cell;
                }
            }
        });
        if result.is_ok() && cells.iter().all(Cell::is_empty) {
            return Ok(());
        }
        visit_row(&mut state, Row { line, cells, problem: result.err(), ..Row::default() })
    })?;
    Ok(state)
}

/// A column that the first pass found.
struct Column {
    /// The column's position, in order of first appearance.
    position: usize,
    /// Whether any row has a value in the column.
    has_value: bool,
}

/// Returns the line of the first row, and the headings of all rows in order of appearance.
fn collect_headings(source: &mut Source<'_>, layout: Layout) -> Result<Head, Error> {
    let mut columns_by_heading = BTreeMap::<String, Column>::new();
    let mut first_line = None;
    let mut first_problem = None;
    let mut last_line = None;
    let mut shares_lines = false;
    for_each_value(source, layout, MAX_ROW_BYTES, |(line, text)| {
        first_line.get_or_insert(line);
        shares_lines |= last_line.replace(line) == Some(line);
        let cells = flatten(&text).unwrap_or_else(|problem| {
            let hint = "write each row as a JSON object whose keys are the headings";
            first_problem
                .get_or_insert_with(|| Error::new("not-json", problem, hint).at_line(line));
            Vec::new()
        });
        for (heading, cell) in cells {
            let position = columns_by_heading.len();
            columns_by_heading
                .entry(heading)
                .or_insert(Column { position, has_value: false })
                .has_value |= !cell.is_empty();
        }
        if columns_by_heading.len() > MAX_COLUMNS { Err(Error::wide_row(line)) } else { Ok(()) }
    })?;
    // Drop an empty column `a` if there is also a column such as `a/b`. The empty column comes from
    // a `null` in place of an object or array.
    let is_parent = |heading: &str| {
        let prefix = format!("{heading}/");
        columns_by_heading
            .range(prefix.clone()..)
            .next()
            .is_some_and(|(next, _)| next.starts_with(&prefix))
    };
    let mut columns: Vec<_> = columns_by_heading
        .iter()
        .filter(|(heading, column)| column.has_value || !is_parent(heading))
        .collect();
    columns.sort_by_key(|(_, column)| column.position);
    match first_line {
        Some(line) if !columns.is_empty() => {
            let headings = columns.into_iter().map(|(heading, _)| heading.clone()).collect();
            Ok(Head { line, headings, shares_lines, ..Head::default() })
        }
        _ => Err(first_problem
            .unwrap_or_else(|| Error { message: "the file has no rows".into(), ..Error::empty() })),
    }
}

fn for_each_value<E: From<Error>>(
    source: &mut Source<'_>,
    layout: Layout,
    max_value_bytes: usize,
    mut visit: impl FnMut(Value) -> Result<(), E>,
) -> Result<(), E> {
    let mut scanner = Scanner { text: source.read_from_start()?, max_value_bytes };
    match layout {
        Layout::Lines => {
            while let Some(line) = scanner.read_line()? {
                visit(line)?;
            }
        }
        Layout::Array => scanner.for_each_element(visit)?,
        Layout::Objects => {
            while scanner.text.peek_after_whitespace()? == Some(b'{') {
                visit(scanner.read_value()?)?;
            }
        }
        Layout::Wrapped => {
            // Skip to the array, and ignore what follows it. `is_wrapper` has already checked the
            // syntax of the whole file.
            scanner.expect(b'{')?;
            scanner.read_key()?;
            while scanner.text.peek()? != Some(b'[') {
                scanner.read_value()?;
                scanner.expect(b',')?;
                scanner.read_key()?;
            }
            return scanner.for_each_element(visit);
        }
    }
    match scanner.text.peek_after_whitespace()? {
        Some(_) => {
            Err(scan::syntax_error("text follows the end of the document", scanner.text.line())
                .into())
        }
        None => Ok(()),
    }
}

/// Detects the layout from the start of the file, even if that part has a syntax error.
fn detect_layout(source: &mut Source<'_>) -> Result<Layout, Error> {
    let mut text = source.read_from_start()?;
    let mut start = Vec::new();
    if text.peek_after_whitespace()? == Some(b'[') {
        return Ok(Layout::Array);
    }
    text.read_until(&mut start, 2 * MAX_ROW_BYTES, |_| false)?;
    let is_entire_file = text.peek()?.is_none();
    let start = String::from_utf8_lossy(&start);
    let lines: Vec<&str> =
        start.split(['\r', '\n']).map(str::trim).filter(|it| !it.is_empty()).take(100).collect();
    let Some((first, other_lines)) = lines.split_first() else { return Ok(Layout::Objects) };
    let is_json_lines = if serde_json::from_str::<IgnoredAny>(first).is_ok() {
        !other_lines.is_empty()
    } else if other_lines.is_empty() {
        start.len() <= MAX_ROW_BYTES
    } else {
        let is_broken = serde_json::from_str::<IgnoredAny>(&start)
            .is_err_and(|error| is_entire_file || !error.is_eof());
        let object_line_count = other_lines
            .iter()
            .filter(|line| line.starts_with('{') && !line.ends_with([',', '{']))
            .count();
        is_broken && !first.ends_with(['[', '{']) && object_line_count * 2 > other_lines.len()
    };
    Ok(if is_json_lines { Layout::Lines } else { Layout::Objects })
}

/// Whether the file is a wrapper object whose only array holds the rows. Otherwise the object is a
/// single row, and the array is one of its fields.
fn is_wrapper(source: &mut Source<'_>, is_known: &dyn Fn(&str) -> bool) -> Result<bool, Error> {
    let mut scanner = Scanner { text: source.read_from_start()?, max_value_bytes: MAX_ROW_BYTES };
    let mut array_key = None;
    let mut first_element = None;
    let mut key_count = 0_u64;
    let mut has_known_key = false;
    scanner.expect(b'{')?;
    while scanner.advance_to_entry(key_count == 0, b'}')? {
        key_count += 1;
        let key = scanner.read_key()?;
        if scanner.text.peek()? != Some(b'[') {
            has_known_key |= is_known(&key);
            scanner.read_value()?;
        } else if array_key.replace(key).is_some() {
            return Ok(false);
        } else {
            scanner.for_each_element(|(_, text)| {
                first_element.get_or_insert(text);
                Ok::<(), Error>(())
            })?;
        }
    }
    let (Some(array_key), None) = (array_key, scanner.text.peek_after_whitespace()?) else {
        return Ok(false);
    };
    let Some(element) = first_element else { return Ok(!has_known_key) };
    let cells = flatten(&element).unwrap_or_default();
    let is_list_field =
        cells.iter().any(|(heading, _)| is_known(&format!("{array_key}/0/{heading}")));
    let holds_rows = !has_known_key || cells.iter().any(|(heading, _)| is_known(heading));
    Ok(element.starts_with('{') && (key_count == 1 || (holds_rows && !is_list_field)))
}
