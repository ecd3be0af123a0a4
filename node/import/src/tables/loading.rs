//! Loads the codes of a published table, against which a node validates records.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem::take,
};

use precinto_tabular::Error;

use super::{Layout, List, Usage, edition, hs};

/// The codes of a published table.
#[derive(Debug)]
pub struct LoadedCodes {
    /// The codes that are valid in records. An HS table also includes each code's heading and
    /// chapter.
    pub codes: BTreeSet<String>,
    /// Maps labels to their descriptions. Empty unless this is a table of labels.
    pub descriptions: BTreeMap<String, String>,
    /// Year of the HS edition, if this is the table of HS codes.
    pub edition: Option<String>,
    /// The reason why `table publish` would refuse this table today.
    pub warning: Option<Error>,
}

/// Reads the codes of a published table.
///
/// A table with errors is used only if release 0.1 could use it too. The result then has every code
/// that release 0.1 accepted, and the codes that the bad rows may have meant.
///
/// # Errors
/// If records cannot be validated against the table.
pub fn load(
    bytes: &[u8],
    list: List,
    version_label: &str,
    layout: Option<&Layout>,
) -> Result<LoadedCodes, Error> {
    let is_label_a_year =
        version_label.len() == 4 && version_label.bytes().all(|it| it.is_ascii_digit());
    let edition = match list {
        List::Hs if is_label_a_year => Some(version_label.to_owned()),
        List::Hs => Some(edition(version_label)?),
        _ => None,
    };
    let mut table = Usage::Validation(list).read(bytes, layout);
    let mut descriptions = table.as_mut().map(|it| take(&mut it.descriptions)).unwrap_or_default();
    // Drop the descriptions if they exceed the file size limit. A small spreadsheet can repeat one
    // long text in every row.
    if descriptions.values().map(|it| it.len() as u64).sum::<u64>() > list.max_bytes() {
        descriptions.clear();
    }
    let validated_codes = table.and_then(|table| table.refusal().map_or(Ok(table.codes), Err));
    let (codes, warning) = match validated_codes {
        Ok(codes) => (codes, None),
        Err(error) if layout.is_some() => return Err(error),
        Err(error) => {
            let cells =
                read_legacy_code_column(bytes).filter(|_| list != List::Hs || is_label_a_year);
            let candidates = cells.iter().flatten().flat_map(|cell| lenient_codes(list, cell));
            let codes: BTreeSet<String> = candidates.collect();
            if codes.is_empty() {
                return Err(error);
            }
            (codes, Some(error))
        }
    };
    Ok(LoadedCodes { codes: list.with_parents(codes), descriptions, edition, warning })
}

/// Returns a cell's codes. For a malformed HS code, returns the codes that may have been intended.
fn lenient_codes(list: List, cell: &str) -> Vec<String> {
    list.parse_codes(cell).unwrap_or_else(|_| match list {
        List::Hs => {
            let undotted = hs::parse_digits(&cell.replace('.', "")).map(|it| hs::subheading(&it));
            hs::guess_original_codes(cell).into_iter().chain(undotted).collect()
        }
        _ => Vec::new(),
    })
}

/// Reads the column `code` exactly as release 0.1 did. That release accepted some CSV files that
/// the current table reader refuses, such as a file with an unclosed quote.
fn read_legacy_code_column(bytes: &[u8]) -> Option<Vec<String>> {
    let text = std::str::from_utf8(bytes).ok()?.trim_start_matches('\u{feff}');
    let first_line = text.trim_start().lines().next()?;
    let count = |separator: &u8| first_line.matches(char::from(*separator)).count();
    let separator = b";\t,".iter().copied().max_by_key(count)?;
    let mut reader = csv::ReaderBuilder::new().delimiter(separator).from_reader(text.as_bytes());
    let column = reader.headers().ok()?.iter().position(|heading| heading == "code")?;
    reader.records().map(|row| Some(row.ok()?.get(column)?.trim().to_owned())).collect()
}
