//! Reads the *conveyance lists* of a record or a declaration: its vehicles, vessels, seal numbers,
//! transport documents and named firms.
//!
//! The schemas forbid an empty list, and a document without these lists must keep fitting an older
//! schema. A row therefore gets an entry only if it has the entry's plate, number or name.
//! `precinto-records` normalizes and validates the values.

mod cells;
pub(super) mod headings;
pub(super) mod proposing;

use std::mem::take;

use precinto_tabular::{Format, Head};
use serde_json::Value;

pub(super) use self::cells::{ValueKind, Values};
use super::{Record, shape::Step, tree::Tree};

/// Each list with its *key fields*, one of which every entry needs. The other fields of an entry
/// only describe its key fields. A seal number has no fields.
const LISTS: [(&str, &[&str]); 5] = [
    ("vehicles", &["plate"]),
    ("vessels", &["imo", "name"]),
    ("seal_numbers", &[]),
    ("transport_documents", &["number"]),
    ("named_operators", &["name"]),
];

/// The length of the longest valid list.
const MAX_COMPARED_ENTRIES: usize = 16;

/// Whether a field, such as `vehicles/1/plate`, belongs to a conveyance list.
pub(super) fn contains(field: &str) -> bool {
    LISTS.iter().any(|(list, _)| field.split('/').next() == Some(list))
}

/// Returns the key field that `field` describes, such as `vehicles/0/plate` for
/// `vehicles/0/country`.
pub(super) fn key_field_of(field: &str) -> Option<String> {
    let (entry, name) = field.rsplit_once('/')?;
    match LISTS.iter().find(|(list, _)| field.split('/').next() == Some(list))? {
        (_, [key]) if *key != name => Some(format!("{entry}/{key}")),
        _ => None,
    }
}

/// Whether a mapping with `fields` must name this column of records, although its heading matches
/// `field`. Releases without conveyance lists left such a column unread, and a stored mapping must
/// keep giving the same records. Only Precinto's exports and templates have the exact path as a
/// heading, but nested JSON keys can form it by chance.
pub(super) fn needs_mapping(head: &Head, heading: &str, field: &str) -> bool {
    let is_grid = matches!(head.format, Format::Delimited(_)) || head.format.is_workbook();
    contains(field) && !(is_grid && heading == field)
}

/// Completes the lists of one row. Removes the entries that have no key field, and gives each value
/// of a cell with several values its own entry.
pub(super) fn complete_row(row: &mut Tree) {
    for (list, keys) in LISTS {
        edit_list(row, list, |entries| {
            let has_key = |entry: &Tree| {
                keys.is_empty() || keys.iter().any(|key| child(entry, key).is_some())
            };
            entries.into_iter().filter(has_key).flat_map(expand).collect()
        });
    }
}

/// Removes each entry that says nothing more than another one, as when only the first row of a
/// record states the country of its plate.
pub(super) fn remove_repeats(record: &mut Record) {
    for (list, _) in LISTS {
        edit_list(&mut record.tree, list, |entries| {
            let mut kept: Vec<(Value, Tree)> = Vec::new();
            for entry in entries {
                let value = entry.value();
                // A longer list is invalid anyway, and comparing all its pairs would be slow.
                let mut compared = kept.iter_mut().take(MAX_COMPARED_ENTRIES);
                match compared.find(|it| includes(&it.0, &value) || includes(&value, &it.0)) {
                    Some(earlier) if includes(&earlier.0, &value) => {}
                    Some(earlier) => *earlier = (value, entry),
                    None => kept.push((value, entry)),
                }
            }
            kept.into_iter().map(|(_, entry)| entry).collect()
        });
        if let Some(entries) = child(&record.tree, list) {
            record.document[list] = entries.value();
        }
    }
}

/// Whether `entry` has every value of `other`.
fn includes(entry: &Value, other: &Value) -> bool {
    match other {
        Value::Object(fields) => fields.iter().all(|(name, value)| entry[name] == *value),
        _ => entry == other,
    }
}

fn child<'a>(tree: &'a Tree, name: &str) -> Option<&'a Tree> {
    let Tree::Branch(children) = tree else { return None };
    children.get(&Step::Name(name.into()))
}

/// Replaces the entries of a list, and removes the list if none remains.
fn edit_list(tree: &mut Tree, list: &str, edit: impl FnOnce(Vec<Tree>) -> Vec<Tree>) {
    let Tree::Branch(fields) = tree else { return };
    let Some(Tree::Branch(entries)) = fields.get_mut(&Step::Name(list.into())) else { return };
    let edited = edit(take(entries).into_values().collect());
    *entries = (0..).map(Step::Entry).zip(edited).collect();
    if entries.is_empty() {
        tree.remove(list);
    }
}

/// Returns a copy of an entry for each value of its key field, which holds an array if its cell has
/// several values.
fn expand(entry: Tree) -> Vec<Tree> {
    let is_array = |tree: &Tree| matches!(tree, Tree::Leaf(Value::Array(_), _));
    match entry {
        Tree::Leaf(Value::Array(values), origin) => {
            values.into_iter().map(|it| Tree::Leaf(it, origin)).collect()
        }
        Tree::Branch(mut fields) => {
            let step = fields.iter().find(|(_, it)| is_array(it)).map(|(step, _)| step.clone());
            let Some((step, values)) = step.and_then(|it| fields.remove_entry(&it)) else {
                return vec![Tree::Branch(fields)];
            };
            let with_value = |value: Tree| {
                let mut fields = fields.clone();
                fields.insert(step.clone(), value);
                Tree::Branch(fields)
            };
            expand(values).into_iter().map(with_value).collect()
        }
        leaf => vec![leaf],
    }
}
