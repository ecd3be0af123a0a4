//! Prepares a file for publication: finds its layout, and decides whether the ledger must record
//! that layout.
//!
//! A [`Layout`] says how to read the file, such as the sheet, the code columns and the rows to
//! skip.

use std::{collections::BTreeSet, io::Cursor};

use precinto_protocol::tables::TableKind;
use precinto_tabular::{Error, Format, Head, Options, Remedy, fold};

use super::{
    Layout, List, Table, Usage, correlation, edition, find_column, layout::is_default_heading,
    list, load, rates,
};
use crate::{Notice, sheets};

/// Headings of the codes in the tariffs of the United States, Korea and Mercosur.
const TARIFF_HEADINGS: [&str; 4] = ["HTS Number", "htsno", "HS부호", "NCM"];

/// The publisher's choices. Everything else is detected.
#[derive(Clone, Debug, Default)]
pub struct Choices {
    /// Sheet, heading row, encoding and separator.
    pub options: Options,
    /// Headings or numbers (from 1) of the code columns. A correlation table has the older edition
    /// first.
    pub columns: Vec<String>,
    /// Whether to skip all bad rows. Skipped rows contribute no codes.
    pub skip_bad: bool,
    /// Deprecated: the line numbers of the bad rows to skip.
    pub accept_rows: Vec<u64>,
}

/// A file as it would be published.
#[derive(Debug)]
pub struct Publication {
    /// The table as every partner will read it.
    pub table: Table,
    /// The layout to publish; `None` if reading the file with the default settings gives the same
    /// headings and cells.
    pub layout: Option<Layout>,
    /// Whether reading the file without its layout would fail or give different codes. This can be
    /// `false` while `layout` is set, if the layout affects only other cells or the headings.
    pub needs_layout: bool,
    /// Facts that the publisher should know.
    pub notices: Vec<Notice>,
}

impl Publication {
    /// Returns the version's `source`: `text`, followed by the layout if there is one. A layout
    /// that was copied into `text` from another version is replaced.
    ///
    /// # Errors
    /// If the text and the layout together are too long.
    pub fn source(&self, text: &str) -> Result<String, Error> {
        let (text, _) = Layout::split(text)?;
        self.layout.as_ref().map_or_else(|| Ok(text.to_owned()), |it| it.append_to(text))
    }
}

/// Reads a file that is to be published.
///
/// # Errors
/// If the file is unreadable or too large, a required column is missing (`no-codes`), the label of
/// an HS table names no edition (`bad-label`), or an earlier release would use other codes
/// (`ambiguous-table`). Bad rows are in [`Table::errors`].
pub fn prepare(
    bytes: &[u8],
    (kind, name, label): (TableKind, &str, &str),
    choices: &Choices,
) -> Result<Publication, Error> {
    let usage = Usage::of(kind, name);
    let edition = (usage.list() == Some(List::Hs)).then(|| edition(label)).transpose()?;
    // Read the file without a layout first, as earlier releases do.
    let table_without_layout = match usage.read(bytes, None) {
        Err(error) if usage.list().is_some_and(|it| bytes.len() as u64 > it.max_bytes()) => {
            return Err(error);
        }
        Ok(table) if table.head.headings.is_empty() && choices.columns.is_empty() => {
            return Ok(Publication {
                table,
                layout: None,
                needs_layout: false,
                notices: Vec::from_iter(rates::notice(bytes, (kind, name), None)),
            });
        }
        // Treat an XLS file as unreadable without a layout, because earlier releases refuse that
        // format.
        result => result.ok().filter(|it| it.head.format != Format::Xls),
    };
    let valid_without_layout = table_without_layout.as_ref().filter(|it| it.errors.is_empty());
    let (head, positions) = detect(bytes, usage, choices, valid_without_layout.is_some()).map_err(
        |error| match usage {
            Usage::Validation(_) => Error { code: "no-codes", ..error },
            _ => error,
        },
    )?;
    let is_sheet_chosen = choices.options.sheet.is_some()
        || (usage == Usage::Correlation && head.headings.iter().any(|it| is_relationship(it)));
    sheets::check(&head, is_sheet_chosen, |_| false)?;
    let mut layout = Layout::new(&head, &positions);
    let mut table = usage.read(bytes, Some(&layout))?;
    layout.skip = lines_to_skip(&table, &choices.accept_rows)?;
    layout.skip_bad = choices.skip_bad && !table.bad_lines.is_empty();
    let skips_rows = layout.skip_bad || !layout.skip.is_empty();
    if skips_rows {
        if table.head.shares_lines {
            let message = "the rows of this file share lines, so none can be skipped";
            return Err(Error::new("bad-option", message, "correct the bad rows"));
        }
        table = usage.read(bytes, Some(&layout))?;
    }
    let table = Table { edition, ..table };
    let has_same_sheet_and_columns =
        |other: &Table| other.head.sheet == table.head.sheet && other.positions == table.positions;
    let equivalent_without_layout = valid_without_layout.filter(|other| {
        has_same_sheet_and_columns(other)
            && other.codes == table.codes
            && other.pairs == table.pairs
    });
    let is_layout_redundant = !skips_rows
        && equivalent_without_layout.is_some_and(|other| {
            other.head.headings == table.head.headings && other.cells_hash == table.cells_hash
        });
    let mut notices = table.notices(head.encoding_guessed);
    notices.extend(sheets::notice(&head));
    if !is_layout_redundant && table.errors.is_empty() {
        let compatibility_warning = match (usage, &table_without_layout) {
            _ if skips_rows => Some(
                "nodes and clients of earlier releases do not know accepted rows; upgrade them before they use this version",
            ),
            (Usage::Validation(_), _) if equivalent_without_layout.is_some() => None,
            (Usage::Validation(list), _) => check_earlier_releases(bytes, list, label, &table)?,
            (Usage::Correlation, Some(other)) if other.pairs == table.pairs => None,
            (Usage::Correlation, Some(other))
                if !has_same_sheet_and_columns(other) && !other.pairs.is_empty() =>
            {
                return Err(ambiguous_table_error());
            }
            (_, Some(_)) => Some(
                "clients of earlier releases ignore the layout and read other values; upgrade them before they use this version",
            ),
            (_, None) => None,
        };
        notices.extend(compatibility_warning.map(|it| Notice::new("earlier-releases", it.into())));
    }
    let layout = (!is_layout_redundant).then_some(layout);
    notices.extend(rates::notice(bytes, (kind, name), layout.as_ref()));
    Ok(Publication {
        needs_layout: equivalent_without_layout.is_none() || skips_rows,
        layout,
        table,
        notices,
    })
}

/// Returns the lines that the publisher wants to skip. Fails if one of them has no error.
fn lines_to_skip(table: &Table, lines: &[u64]) -> Result<BTreeSet<u64>, Error> {
    let Some(valid_line) = lines.iter().find(|it| !table.bad_lines.contains(it)) else {
        return Ok(lines.iter().copied().collect());
    };
    let message =
        format!("only a bad row can be accepted, but the table has no error on line {valid_line}");
    Err(Error::new("bad-option", message, "accept only the rows that a dry run lists as errors"))
}

/// Whether a heading is `Relationship`, which identifies the correlation sheet in a UN workbook.
/// The workbook's conversion sheet lacks that column, and lists only one pair for each code.
fn is_relationship(heading: &str) -> bool {
    fold(heading) == "relationship"
}

/// Checks how nodes of earlier releases, which ignore layouts, would read a table. Fails if they
/// would misread it. Returns a warning if they cannot read it, or would accept additional codes.
fn check_earlier_releases(
    bytes: &[u8],
    list: List,
    label: &str,
    table: &Table,
) -> Result<Option<&'static str>, Error> {
    match load(bytes, list, label, None).ok().filter(|_| table.head.format != Format::Xls) {
        None => Ok(Some(
            "nodes of earlier releases cannot read this version, and check no records by it until they are upgraded",
        )),
        Some(loaded) if loaded.codes == list.with_parents(table.codes.clone()) => Ok(None),
        Some(loaded) if loaded.warning.is_some() && loaded.codes.is_superset(&table.codes) => {
            Ok(Some(
                "nodes of earlier releases log a warning, and accept more codes than this version has",
            ))
        }
        Some(_) => Err(ambiguous_table_error()),
    }
}

fn ambiguous_table_error() -> Error {
    Error::new(
        "ambiguous-table",
        "earlier releases ignore the layout, and would take other codes from this file",
        "rename the other column `code` or `from`, or save the table alone as CSV",
    )
}

/// Finds the headings and the code columns. If the file is valid without a layout, prefers the
/// headings that are recognized without one, such as `code`.
fn detect(
    bytes: &[u8],
    usage: Usage,
    choices: &Choices,
    is_valid_without_layout: bool,
) -> Result<(Head, Vec<usize>), Error> {
    let tariff_headings = TARIFF_HEADINGS.map(fold);
    let tariff_headings =
        if usage.list().is_none_or(|it| it == List::Hs) { &tariff_headings[..] } else { &[] };
    let attempt = |is_known: &dyn Fn(&str) -> bool| {
        let head = read_head(bytes, &choices.options, is_known)?;
        let positions = match usage {
            _ if !choices.columns.is_empty() => {
                chosen_columns(&head.headings, &choices.columns, usage)?
            }
            Usage::Validation(list) => {
                let tariff_headings: Vec<&str> =
                    tariff_headings.iter().map(String::as_str).collect();
                vec![find_column(
                    &head.headings,
                    &[&list::HEADINGS[..], list.headings(), &tariff_headings].concat(),
                )?]
            }
            Usage::Correlation => correlation::default_columns(&head.headings)
                .or_else(|error| correlation::edition_columns(&head.headings).ok_or(error))?,
            Usage::Other => Vec::new(),
        };
        Ok::<_, Error>((head, positions))
    };
    let is_chosen = |heading: &str| {
        choices
            .columns
            .iter()
            .any(|column| column.parse::<usize>().is_err() && fold(column) == fold(heading))
    };
    let is_default = |heading: &str| is_default_heading(usage.list(), heading);

    let is_edition = |heading: &str| correlation::edition_of(heading).is_some();
    let mut preferred_heading_tests: Vec<&dyn Fn(&str) -> bool> = Vec::new();
    if usage == Usage::Correlation && !is_valid_without_layout {
        preferred_heading_tests.extend([&is_relationship as &dyn Fn(&str) -> bool, &is_edition]);
    }
    if !choices.columns.is_empty() {
        preferred_heading_tests.push(&is_chosen);
    }
    for is_known in preferred_heading_tests {
        if let Ok((head, positions)) = attempt(is_known)
            && head.headings.iter().any(|it| is_known(it))
        {
            return Ok((head, positions));
        }
    }
    let is_known = |heading: &str| {
        is_default(heading)
            || (!is_valid_without_layout && tariff_headings.contains(&fold(heading)))
    };
    attempt(&is_known)
}

/// Returns the positions of the columns that the publisher named.
fn chosen_columns(
    headings: &[String],
    columns: &[String],
    usage: Usage,
) -> Result<Vec<usize>, Error> {
    let position = |name: &String| {
        let number = name.parse::<usize>().ok().filter(|it| (1..=headings.len()).contains(it));
        find_column(headings, &[name, &fold(name)]).or_else(|error| {
            let index: usize = number.ok_or(error)? - 1;
            check_heading(&headings[index], usage).map(|()| index)
        })
    };
    let mut positions = columns.iter().map(position).collect::<Result<Vec<usize>, _>>()?;
    let expected_columns = match (usage, &positions[..]) {
        (Usage::Validation(_), [_]) | (Usage::Other, _) => return Ok(positions),
        (Usage::Correlation, &[from, to]) if from != to => {
            let [from_year, to_year] =
                [from, to].map(|index| correlation::year_in(&headings[index]));
            if to_year.is_some() && from_year > to_year {
                positions.reverse();
            }
            return Ok(positions);
        }
        (Usage::Validation(_), _) => "one code column",
        (Usage::Correlation, _) => "two code columns: the older edition, then the newer",
    };
    Err(Error::new(
        "no-codes",
        format!("this table has {expected_columns}"),
        "name each code column",
    )
    .with_remedy(Remedy::without_choices("columns")))
}

/// Refuses a heading that is a code, because the file probably has no headings and would lose its
/// first row.
fn check_heading(heading: &str, usage: Usage) -> Result<(), Error> {
    let list = usage.list().unwrap_or(List::Hs);
    let is_code = list.parse_codes(heading.trim_start_matches("ex")).is_ok_and(|it| !it.is_empty());
    if !is_code || is_default_heading(Some(list), heading) {
        return Ok(());
    }
    let hint = "add a row of headings; if this is the heading, name the column by it";
    Err(Error::new("no-codes", format!("the heading {heading:?} looks like a code"), hint)
        .with_remedy(Remedy::new("columns", &[heading])))
}

/// Reads a file up to its headings.
fn read_head(
    bytes: &[u8],
    options: &Options,
    is_known: &dyn Fn(&str) -> bool,
) -> Result<Head, Error> {
    let mut parsed_head = None;
    let stop = |head| {
        parsed_head = Some(head);
        // `Err(None)` is not a failure: it only stops the reader before the first row.
        Err::<(), Option<Error>>(None)
    };
    match precinto_tabular::read(Cursor::new(bytes), options, is_known, stop, |(), _| Ok(())) {
        Err(Some(error)) => Err(error),
        _ => Ok(parsed_head.expect("the reader passes the headings to `stop` unless it fails")),
    }
}
