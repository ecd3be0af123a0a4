//! Generates record references for a table without a reference column.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::hash::sha256;
use precinto_tabular::{Cell, Row};

use super::conveyances;
use crate::{Binding, Notice, RowError, mapping::label, problem::Examples};

/// Number of hexadecimal digits in a reference. With 80 bits, collisions do not occur in practice.
const HEX_DIGITS: usize = 20;

/// Generates each row's reference by hashing its values. The reference stays the same if the table
/// is sorted, extended or saved in another format. Identical rows get a numeric suffix, so that
/// each becomes a separate record.
pub(super) struct ReferenceGenerator {
    columns: Vec<usize>,
    rows_per_digest: BTreeMap<[u8; HEX_DIGITS / 2], u32>,
}

/// Whether a sharing agreement can withhold a field from partners. Such a field must stay out of
/// the digest: partners see the reference, and could use it to test guesses of the value.
pub(super) fn is_private(field: &str) -> bool {
    field.starts_with("operators/")
        || conveyances::contains(field)
        || field.ends_with("/remarks")
        || field.ends_with("/note")
}

/// Returns a problem if the digest omits an imported column. Two different rows could then get the
/// same reference, and the second would replace the first.
pub(super) fn check(binding: &Binding, headings: &[String]) -> Option<String> {
    let hashed_columns = binding.fields.iter().find_map(|it| it.hashed_columns())?;
    let imported_columns =
        binding.fields.iter().filter(|it| !is_private(&it.name)).flat_map(|it| it.columns());
    let omitted_columns: BTreeSet<String> = imported_columns
        .filter(|index| !hashed_columns.contains(index))
        .map(|index| label(*index, &headings[*index]))
        .collect();
    let problem = format!(
        "the `digest` of the reference lacks the imported columns {:?}: add them, which changes every reference",
        Vec::from_iter(&omitted_columns)
    );
    (!omitted_columns.is_empty()).then_some(problem)
}

/// Warns about columns that are hashed into the reference, but are not imported. This is not an
/// error, because removing such a column from an existing mapping's `digest` would change the
/// reference of every record.
pub(super) fn notice(binding: &Binding, headings: &[String]) -> Option<Notice> {
    let hashed_columns = binding.fields.iter().find_map(|it| it.hashed_columns())?;
    let mut not_imported = Examples::default();
    for index in hashed_columns
        .iter()
        .filter(|index| binding.fields.iter().all(|it| !it.columns().contains(index)))
    {
        not_imported.add(format_args!("{:?}", label(*index, &headings[*index])));
    }
    let warning = "a change in these columns files a row a second time, because they are in the reference's `digest` but are \
                   not imported; removing them from it changes every reference";
    not_imported.notice("unread-in-reference", warning)
}

/// Refuses a row that seems to be no record, such as a footer. In other tables, the missing
/// reference reveals such a row, but a derived reference and constants would complete it.
pub(super) fn check_row(binding: &Binding, row: &Row) -> Option<RowError> {
    let imported = binding.fields.iter().filter(|it| it.hashed_columns().is_none());
    let columns = BTreeSet::from_iter(imported.flat_map(|it| it.columns()));
    let reason = if row.looks_like_total() {
        "the row seems to be a total"
    } else if !columns.is_empty() && columns.iter().all(|it| row.cells[**it].is_empty()) {
        "the row has no value in any imported column"
    } else if columns.len() > 1 && row.is_lone_text() {
        "the row seems to be a subheading or a note"
    } else {
        return None;
    };
    let hint = "delete the row, or leave it out with the other invalid rows";
    Some(RowError::for_row(binding.place(row), reason, hint).coded("missing"))
}

impl ReferenceGenerator {
    pub(super) fn new(columns: &[usize]) -> ReferenceGenerator {
        ReferenceGenerator { columns: columns.to_vec(), rows_per_digest: BTreeMap::new() }
    }

    /// Appends the reference to a row, as its last cell.
    pub(super) fn append(&mut self, binding: &Binding, row: &mut Row) {
        let values: Vec<String> =
            self.columns.iter().map(|index| binding.canonical_text(row, *index)).collect();
        let digest = sha256(&[serde_json::json!(values).to_string().as_bytes()]);
        let count = self
            .rows_per_digest
            .entry(*digest.as_bytes().first_chunk().expect("a hash has 32 bytes"))
            .or_insert(0);
        *count += 1;
        let hash_prefix = &digest.to_hex()[..HEX_DIGITS];
        // The prefix `d` stops a spreadsheet from treating an exported reference as a number.
        row.cells.push(Cell::Text(if *count == 1 {
            format!("d{hash_prefix}")
        } else {
            format!("d{hash_prefix}-{count}")
        }));
    }
}
