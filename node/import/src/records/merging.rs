//! Merges the adjacent rows of one record.

use std::{collections::BTreeMap, sync::Arc};

use serde_json::Value;

use super::{
    Record, Refused,
    shape::Step,
    tree::{Origin, Tree},
};
use crate::{RowError, problem::misread};

/// Rows of one record: more than the 999 lines of the longest declaration.
const MAX_ROWS: usize = 2_000;

/// The rows of one record that have been read so far.
pub(super) struct Group {
    pub reference: Option<String>,
    pub lines: Vec<u64>,
    pub errors: Vec<RowError>,
    trees: Vec<Tree>,
}

impl Group {
    pub(super) fn new(reference: Option<String>) -> Group {
        Group { reference, lines: Vec::new(), errors: Vec::new(), trees: Vec::new() }
    }

    pub(super) fn add(&mut self, line: u64, row: Result<Tree, Vec<RowError>>) {
        self.lines.push(line);
        match row {
            _ if self.lines.len() == MAX_ROWS + 1 => {
                let reason = format!(
                    "more than {MAX_ROWS} rows have the reference of line {}",
                    self.lines[0]
                );
                self.errors.push(RowError::of_row(
                    line,
                    reason,
                    "check the column of the reference",
                ));
            }
            _ if self.lines.len() > MAX_ROWS => {}
            Ok(tree) => self.trees.push(tree),
            Err(errors) => self.errors.extend(errors),
        }
    }

    /// Returns the record. One bad row refuses all of it, because the others alone would be a different record.
    pub(super) fn finish(mut self, columns: &Arc<[String]>) -> Result<Record, Refused> {
        self.number_lines();
        let (mut tree, mut conflicts) = (Tree::new(), Vec::new());
        self.trees.drain(..).for_each(|row| tree.merge(row, &mut conflicts));
        for [(first, earlier), (second, Origin { line, field })] in conflicts {
            let reason = format!(
                "differs from {first} on line {}, which has the same reference",
                earlier.line
            );
            let hint = "rows with one reference are one record: give them the same value, or different references";
            let value = second.as_str().map_or_else(|| second.to_string(), Into::into);
            self.errors.push(RowError::of_cell(
                line,
                &columns[field],
                &value,
                misread(reason, hint),
            ));
        }
        if !self.errors.is_empty() {
            self.errors.sort_by_key(|it| it.line);
            return Err(Refused { lines: self.lines, errors: self.errors });
        }
        let mut document = tree.value();
        if document["kind"] == "dismissal" && document.get("controls").is_none() {
            // A cell cannot hold the empty list that a dismissal requires.
            document["controls"] = Value::Array(Vec::new());
        }
        Ok(Record { lines: self.lines, document, tree, columns: columns.clone() })
    }

    /// Numbers declaration lines that have no number. In a table with one row for each line, an irregularity concerns
    /// the line of its row.
    fn number_lines(&mut self) {
        let (path, is_merged) = ([Step::Name("line".into())], self.trees.len() > 1);
        let mut seen: BTreeMap<String, (Value, u64)> = BTreeMap::new();
        for tree in &mut self.trees {
            let mut numbers = Vec::new();
            for entry in tree.entries("lines") {
                let Some(origin) = entry.origin() else { continue };
                entry.insert(&path, (seen.len() + 1).into(), origin);
                let value = entry.value();
                let number = value["line"].clone();
                let (first, line) =
                    seen.entry(number.to_string()).or_insert((value.clone(), origin.line));
                if *first != value {
                    let reason = format!(
                        "declaration line {number} is also on line {line}, with other values"
                    );
                    self.errors.push(RowError::of_row(
                        origin.line,
                        reason,
                        "give each declaration line its own number",
                    ));
                }
                numbers.push((number, origin));
            }
            if let ([(number, origin)], true) = (&numbers[..], is_merged) {
                tree.entries("irregularities")
                    .for_each(|it| it.insert(&path, number.clone(), *origin));
            }
        }
    }
}
