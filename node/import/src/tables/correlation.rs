//! Correlation tables: the codes of a newer HS edition that replace those of an older edition.

use std::collections::{BTreeMap, BTreeSet};

use precinto_tabular::{Error, Head, Misread, fold};
use serde::{Deserialize, Serialize};

use super::{Layout, Table, find_column, format_line_numbers, hs, scan};

/// A table is assumed to list a complete edition, not only the changes, if it has at least this
/// many codes and its headings state the editions. An edition has over 5,000 subheadings, and a
/// revision changes a few hundred.
const MIN_CODES_IN_EDITION: usize = 4000;

/// A correlation table, read in one direction.
#[derive(Debug, Serialize, Deserialize)]
pub struct Correlation {
    successors: BTreeMap<String, BTreeSet<String>>,
    /// Whether the table also lists the codes that did not change.
    lists_unchanged: bool,
    /// The numbers of the lines that could not be parsed.
    pub unread: Vec<u64>,
}

impl Correlation {
    /// Reads a published table to convert codes from the HS edition `from` to the edition `to`.
    /// `source` is the table version's `source` field, which may specify the file's layout.
    ///
    /// # Errors
    /// If the file is unreadable, lacks one of the two columns, has no rows, or its headings name
    /// other editions.
    pub fn read(bytes: &[u8], source: &str, from: u16, to: u16) -> Result<Correlation, Error> {
        let table = super::Usage::Correlation.read(bytes, Layout::split(source)?.1.as_ref())?;
        let backwards = from > to;
        let editions = year_in(&table.columns[0])
            .zip(year_in(&table.columns[1]))
            .filter(|(older, newer)| older != newer);
        if let Some((older, newer)) = editions.filter(|it| *it != (from.min(to), from.max(to))) {
            let message = format!(
                "the table correlates HS {older} and HS {newer}, not HS {from} and HS {to}"
            );
            return Err(Error::new("no-codes", message, "use the table of these editions"));
        }
        let mut successors: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for [older, newer] in table.pairs {
            let (from_code, to_code) = if backwards { (newer, older) } else { (older, newer) };
            if !from_code.is_empty() {
                successors
                    .entry(from_code)
                    .or_default()
                    .extend(Some(to_code).filter(|code| !code.is_empty()));
            }
        }
        // Count skipped bad rows as unread too. A code that seems to be absent from the table may
        // be in one of those rows.
        let skipped_lines = table.skipped_bad_rows.iter().map(|it| it.line);
        let mut unread: Vec<u64> =
            table.errors.iter().map(|error| error.line).chain(skipped_lines).collect();
        unread.dedup();
        Ok(Correlation {
            lists_unchanged: editions.is_some() && successors.len() >= MIN_CODES_IN_EDITION,
            successors,
            unread,
        })
    }

    /// Maps each listed code to the codes that replace it. The set is empty if the code was
    /// deleted. A table of a complete edition also lists unchanged codes.
    pub fn changes(&self) -> &BTreeMap<String, BTreeSet<String>> {
        &self.successors
    }

    /// Looks up a code, and returns its digits and its replacements. The replacements are an empty
    /// set if the code was deleted, and `None` if the code did not change.
    ///
    /// # Errors
    /// If the code is not understood (`bad-code`), or is not listed but may have changed.
    pub fn look_up(&self, text: &str) -> Result<(String, Option<&BTreeSet<String>>), Error> {
        let code = code(text).map_err(|error| {
            Error::new("bad-code", format!("{text:?} {}", error.reason), error.hint)
        })?;
        if let Some(successors) = self.successors.get(&code) {
            return Ok((code, Some(successors)));
        }
        let next_listed =
            self.successors.range(code.clone()..).next().map(|(listed, _)| listed.as_str());
        let mut prefixes = (2..code.len()).map(|length| &code[..length]);
        let longer_code = next_listed.filter(|it| it.starts_with(&code));
        if let Some(listed) =
            longer_code.or_else(|| prefixes.find(|it| self.successors.contains_key(*it)))
        {
            let message = format!("{code} is not listed, but the table lists {listed}");
            let hint = format!("write codes with {} digits, as the table does", listed.len());
            return Err(Error::new("bad-code", message, hint));
        }
        if !self.unread.is_empty() {
            let lines = format_line_numbers(self.unread.iter().copied());
            let message = format!("{code} may have changed: cannot read {lines} of the table");
            let hint = "publish a corrected version; its dry run shows the errors";
            return Err(Error::new("bad-codes", message, hint));
        }
        if self.lists_unchanged {
            let message = format!("{code} is not in the table, which also lists unchanged codes");
            return Err(Error::new("bad-code", message, "check the code and its edition"));
        }
        Ok((code, None))
    }
}

/// Splits a line of input at whitespace if every word is a code of six or more digits. Otherwise,
/// treats the line as one code that may contain spaces.
pub fn codes_of_line(line: &str) -> Vec<&str> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let are_codes = words.iter().all(|word| code(word).is_ok_and(|it| it.len() >= 6));
    if are_codes { words } else { vec![line.trim()] }
}

/// Returns the year in a heading such as `HS 2017` or `From HS2022`.
pub(super) fn edition_of(heading: &str) -> Option<u16> {
    let heading = fold(heading);
    let name = ["from", "to"].iter().find_map(|it| heading.strip_prefix(it)).unwrap_or(&heading);
    let year = ["hs", "sa", "sh"].iter().find_map(|it| name.strip_prefix(it))?;
    hs::edition(year).ok().and(year.parse().ok())
}

/// Extracts the edition year from a heading in any wording, such as `Versión 2017`. Use it only for
/// columns that are known to hold codes.
pub(super) fn year_in(heading: &str) -> Option<u16> {
    hs::edition(heading).ok()?.parse().ok()
}

/// Finds the columns `from` and `to`.
pub(super) fn default_columns(headings: &[String]) -> Result<Vec<usize>, Error> {
    ["from", "to"].into_iter().map(|name| find_column(headings, &[name])).collect()
}

/// Finds the columns of the older and the newer edition, if exactly two headings name editions.
pub(super) fn edition_columns(headings: &[String]) -> Option<Vec<usize>> {
    let mut columns_by_year: Vec<(u16, usize)> = headings
        .iter()
        .zip(0..)
        .filter_map(|(heading, column)| Some((edition_of(heading)?, column)))
        .collect();
    columns_by_year.sort_unstable();
    let [(older_year, older_column), (newer_year, newer_column)] = columns_by_year[..] else {
        return None;
    };
    (older_year < newer_year).then(|| vec![older_column, newer_column])
}

/// Reads the pairs of an older and a newer code.
pub(super) fn read(bytes: &[u8], layout: Option<&Layout>) -> Result<Table, Error> {
    let start = |head: Head| {
        let positions = layout
            .map_or_else(|| default_columns(&head.headings), |it| it.positions(&head, Some(2)))?;
        Ok(Table::new(head, None, positions))
    };
    // The UN writes `n/a` for a code without a counterpart.
    let means_no_code = |text: &str| text.is_empty() || (layout.is_some() && text == "n/a");
    let parse_cell =
        |text: &str| Ok(vec![if means_no_code(text) { String::new() } else { code(text)? }]);
    let table = scan(bytes, None, layout, start, |table, row| {
        if table.skip_if_listed(layout, &row) {
            return Ok(());
        }
        let pair =
            table.add_row(&row, parse_cell).and_then(|codes| <[String; 2]>::try_from(codes).ok());
        if pair.is_some() && table.positions.iter().any(|column| row.cells[*column].is_empty()) {
            table.unpaired_rows.push(table.place(&row));
        }
        table.pairs.extend(pair);
        Ok(())
    })?;
    if table.pairs.is_empty() && table.errors.is_empty() {
        let hint = "add a row for each pair of an old and a new code";
        return Err(Error::new("no-codes", "the correlation table has no codes", hint));
    }
    Ok(table)
}

/// Returns the digits of a code. The prefix `ex` means that only part of the code is affected.
fn code(text: &str) -> Result<String, Misread> {
    let text = text.trim().to_ascii_lowercase();
    hs::parse_digits(text.strip_prefix("ex").unwrap_or(&text))
}
