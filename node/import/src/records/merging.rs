//! Merges the adjacent rows of one record.

use std::{collections::BTreeMap, sync::Arc};

use precinto_protocol::records::Finding;
use serde_json::Value;

use super::{
    Record, RefusedRecord,
    shape::Step,
    tree::{LINES, Merge, Origin, Source, Tree},
};
use crate::{
    Decision, Place, RowError,
    problem::{Examples, misread},
};

/// Maximum number of rows in one record. The longest declaration has 999 lines.
const MAX_ROWS: usize = 2_000;

/// The findings of single items, from the mildest to the gravest. The result of an item that was
/// not verified has no place in this order, so it conflicts with every other result.
const FINDINGS: [Finding; 3] = [Finding::Conforming, Finding::Minor, Finding::Discrepancy];

/// The rows that repeat values from an earlier row of the same record, collected for notices.
#[derive(Default)]
pub(super) struct Repeats {
    /// Rows whose repeated values count once.
    pub counted_once: Examples,
    /// Whether one of those rows repeats an amount. The option `equal_rows` affects only amounts.
    pub has_repeated_amount: bool,
    /// Rows that repeat a declaration line. Each counts as an additional line, because the user has
    /// not set `equal_rows`.
    pub additional_lines: Examples,
}

/// The rows of one record that have been read so far.
pub(super) struct Group {
    pub reference: Option<String>,
    /// The place of the record's first row in the file.
    place: Place,
    /// The rows' line numbers in the file. These are not declaration lines.
    pub lines: Vec<u64>,
    pub errors: Vec<RowError>,
    /// The values of each valid row.
    trees: Vec<Tree>,
}

/// A declaration line (one item of goods), with its number within the declaration.
struct NumberedLine {
    /// The line as the file states it, before a number is assigned.
    original: Value,
    /// The number that the file states, or else the assigned one.
    number: Value,
}

impl Group {
    pub(super) fn new(reference: Option<String>, place: Place) -> Group {
        Group { reference, place, lines: Vec::new(), errors: Vec::new(), trees: Vec::new() }
    }

    pub(super) fn add(&mut self, place: Place, row: (Option<Tree>, Vec<RowError>)) {
        self.lines.push(place.line);
        match row {
            _ if self.lines.len() == MAX_ROWS + 1 => {
                let reason =
                    format!("more than {MAX_ROWS} rows have the reference of line {}", self.place);
                self.errors.push(RowError::for_row(
                    place,
                    reason,
                    "check the column of the reference",
                ));
            }
            _ if self.lines.len() > MAX_ROWS => {}
            (tree, errors) => {
                self.trees.extend(tree);
                self.errors.extend(errors);
            }
        }
    }

    /// Builds the record. A single bad row invalidates the whole record, because the remaining rows
    /// would form a different record.
    pub(super) fn finish(
        mut self,
        columns: &Arc<[String]>,
        equal_rows: Option<Decision>,
        repeats: &mut Repeats,
        is_declaration: bool,
    ) -> Result<Record, RefusedRecord> {
        // Merging loses the values that contradict an earlier row, and a screening needs them.
        let readable = (is_declaration && (self.trees.len() > 1 || !self.errors.is_empty()))
            .then(|| Vec::from_iter(self.trees.iter().map(Tree::value)));
        self.keep_gravest_result(columns);
        self.count_merged_amounts_once(columns);
        let additional_lines = self.number_lines(equal_rows);
        let mut counted_once = Vec::new();
        let mut has_repeated_amount = false;
        let mut rows = std::mem::take(&mut self.trees).into_iter();
        let mut tree = rows.next().unwrap_or_else(Tree::new);
        let mut conflicts = Vec::new();
        for row in rows {
            let row_origin = row.find_origin(&|it| it.source == Source::OwnCell);
            let mut merge =
                Merge { counts_repeats: equal_rows == Some(Decision::Read), ..Merge::default() };
            tree.merge(row, false, &mut merge);
            let is_duplicate = !merge.has_added_value && merge.conflicts.is_empty();
            conflicts.append(&mut merge.conflicts);
            let Some(Origin { place, .. }) = row_origin else { continue };
            if is_duplicate && merge.has_dropped_amount && equal_rows.is_none() {
                let reason =
                    format!("the row repeats an amount of the record on line {}", self.place);
                let hint = "read such rows to count each, or skip them to count only the first";
                self.errors.push(
                    RowError::for_row(place, reason, hint)
                        .coded("equal-row")
                        .with(Decision::remedy("equal_rows")),
                );
            } else if is_duplicate || merge.has_dropped_amount {
                counted_once.push(place);
                has_repeated_amount |= merge.has_dropped_amount;
            }
        }
        for [(first, earlier), (second, Origin { place, field_index, .. })] in conflicts {
            let reason = format!(
                "differs from {first} on line {}, which has the same reference",
                earlier.place
            );
            let hint = "rows with one reference are one record: give them the same value, or different references";
            let value = second.as_str().map_or_else(|| second.to_string(), Into::into);
            self.errors.push(RowError::for_cell(
                place,
                &columns[field_index],
                &value,
                misread(reason, hint).with_code("contradiction"),
            ));
        }
        if !self.errors.is_empty() {
            self.errors.sort_by_key(RowError::place);
            let Group { reference, place, lines, errors, .. } = self;
            let readable = readable.filter(|rows| !rows.is_empty()).map(Value::Array);
            return Err(RefusedRecord { reference, place, lines, errors, readable });
        }
        // The notices say how the rows count, which is untrue of a refused record.
        additional_lines.into_iter().for_each(|it| repeats.additional_lines.add(it));
        counted_once.into_iter().for_each(|it| repeats.counted_once.add(it));
        repeats.has_repeated_amount |= has_repeated_amount;
        let mut document = tree.value();
        if document["kind"] == "dismissal" && document.get("controls").is_none() {
            // Add the empty `controls` list that a dismissal requires, because a cell cannot
            // express an empty list.
            document["controls"] = Value::Array(Vec::new());
        }
        Ok(Record {
            place: self.place,
            lines: self.lines,
            document,
            owner: None,
            tree,
            columns: columns.clone(),
        })
    }

    /// Removes the result of each row whose finding is milder than that of another row, so that a
    /// declaration gets the gravest result of its items.
    fn keep_gravest_result(&mut self, columns: &[String]) {
        let gravity = |row: &Tree| {
            let finding = precinto_records::finding(row.text("result")?.0)?;
            FINDINGS.iter().position(|it| *it == finding)
        };
        let gravities = || self.trees.iter().filter_map(gravity);
        let gravest = gravities().max();
        if gravest == gravities().min() {
            return;
        }
        for row in &mut self.trees {
            let Some(own) = gravity(row) else { continue };
            // The merged record no longer shows that an item contradicts its own result.
            let is_conforming = FINDINGS[own] == Finding::Conforming;
            if is_conforming == row.entries("irregularities").next().is_some()
                && let Some((result, origin)) = row.text("result")
            {
                let reason = match is_conforming {
                    true => "means that no irregularity was found, but the row has one",
                    false => "means that an irregularity was found, but the row has none",
                };
                let hint = "state an irregularity in exactly the rows with A4, A5, B1 or B3";
                self.errors.push(RowError::for_cell(
                    origin.place,
                    &columns[origin.field_index],
                    result,
                    misread(reason, hint).with_code("contradiction"),
                ));
            }
            if Some(own) < gravest {
                row.remove("result");
            }
        }
    }

    /// Ensures that an amount in a merged cell is counted once, even though the cell spans several
    /// rows.
    fn count_merged_amounts_once(&mut self, columns: &[String]) {
        let mut rows = &mut self.trees[..];
        let mut shared_amounts = Vec::new();
        while let Some((row, earlier)) = rows.split_last_mut() {
            if let Some(previous) = earlier.last() {
                row.remove_repeated_amounts(previous, false, &mut shared_amounts);
            } else {
                // This is the record's first row, so a merged amount that continues here is shared
                // with the previous record.
                shared_amounts
                    .extend(row.find_origin(&|it| it.is_amount && it.source == Source::MergedCell));
            }
            rows = earlier;
        }
        for Origin { place, field_index, .. } in shared_amounts {
            let reason = "is one merged amount for rows that differ";
            let error = misread(reason, "unmerge the cell, and write the amount of each row");
            self.errors.push(RowError::for_cell(place, &columns[field_index], "", error));
        }
    }

    /// Assigns a line number to each declaration line that lacks one. If the record has several
    /// rows, and a row has exactly one declaration line, also links that row's irregularities to
    /// that line. Returns the rows that repeat a declaration line, and count as an additional one.
    fn number_lines(&mut self, equal_rows: Option<Decision>) -> Vec<Place> {
        let mut additional_lines = Vec::new();
        let path = [Step::Name("line".into())];
        let has_several_rows = self.trees.len() > 1;
        let mut lines_by_number: BTreeMap<String, (Value, Place)> = BTreeMap::new();
        // The declaration lines of the most recent row.
        let mut row_lines: Vec<NumberedLine> = Vec::new();
        // For each distinct declaration line that the file does not number: its assigned number and
        // its first row.
        let mut first_occurrences: BTreeMap<String, (Value, Place)> = BTreeMap::new();
        for tree in &mut self.trees {
            let has_finding = tree.entries("irregularities").next().is_some();
            let mut numbers = Vec::new();
            let previous_row_lines = std::mem::take(&mut row_lines);
            for entry in tree.entries(LINES) {
                let Some(origin) = entry.origin() else { continue };
                let origin = Origin { is_amount: false, ..origin };
                let stated_line = entry.value();
                let continued = previous_row_lines
                    .get(row_lines.len())
                    .filter(|line| line.original == stated_line && entry.is_continued());
                let mut number = continued
                    .map_or((lines_by_number.len() + 1).into(), |line| line.number.clone());
                if has_several_rows && continued.is_none() && stated_line.get("line").is_none() {
                    let (first_number, place) = first_occurrences
                        .entry(stated_line.to_string())
                        .or_insert((number.clone(), origin.place));
                    match equal_rows {
                        _ if *place == origin.place => {}
                        Some(Decision::Read) => {}
                        Some(Decision::Skip) => number = first_number.clone(),
                        // The user must set `equal_rows`. A database export repeats a declaration
                        // line once for each irregularity, so this row might be a repetition and
                        // not a new line.
                        None if has_finding && entry.find_origin(&|it| it.is_amount).is_some() => {
                            let reason = format!(
                                "the row repeats an amount of the declaration line on line {place}"
                            );
                            let hint = "number the lines in a column, read such rows to count the line again, or skip them to count it once";
                            self.errors.push(
                                RowError::for_row(origin.place, reason, hint)
                                    .coded("equal-row")
                                    .with(Decision::remedy("equal_rows")),
                            );
                        }
                        None => additional_lines.push(origin.place),
                    }
                }
                entry.insert(&path, number, origin);
                let value = entry.value();
                let number = value["line"].clone();
                let (first_value, first_place) = lines_by_number
                    .entry(number.to_string())
                    .or_insert((value.clone(), origin.place));
                if *first_value != value {
                    let reason = format!(
                        "declaration line {number} is also on line {first_place}, with other values"
                    );
                    self.errors.push(RowError::for_row(
                        origin.place,
                        reason,
                        "give each declaration line its own number",
                    ));
                }
                row_lines.push(NumberedLine { original: stated_line, number: number.clone() });
                numbers.push((number, origin));
            }
            if let ([(number, origin)], true) = (&numbers[..], has_several_rows) {
                tree.entries("irregularities")
                    .for_each(|it| it.insert(&path, number.clone(), *origin));
            }
        }
        additional_lines
    }
}
