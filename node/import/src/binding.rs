//! Matches the columns of one file to the fields of an import.

use std::collections::{BTreeMap, BTreeSet};

use precinto_tabular::{Cell, Error, Head, Row, Spelling};
use serde_json::Value;

use crate::{
    Mapping, RowError, Rule,
    mapping::{Steps, is_same},
};

/// Problems with columns that one message lists.
const MAX_LISTED: usize = 20;

/// The fields that a file and its mapping supply.
#[derive(Debug)]
pub struct Binding {
    /// The fields, each once.
    pub fields: Vec<BoundField>,
    /// Position and heading of each column that supplies no field and is not ignored.
    pub unread: Vec<(usize, String)>,
    spelling: Spelling,
}

/// A field with its source.
#[derive(Debug)]
pub struct BoundField {
    /// Name of the field.
    pub name: String,
    /// Heading of the column, or the field's name for a constant.
    pub column: String,
    origin: Origin,
    steps: Steps,
    /// Index of the field that [`Rule::when`] names.
    when: Option<usize>,
}

#[derive(Debug)]
enum Origin {
    Column(usize),
    Constant(Cell),
}

impl Mapping {
    /// Binds the mapping to a file's headings. `field` returns the exact name of the field that a heading or a key of
    /// the mapping stands for. Columns that the mapping does not name are matched by their headings.
    ///
    /// # Errors
    /// `bad-columns`, with every problem.
    pub fn bind(
        &self,
        head: &Head,
        field: impl Fn(&str) -> Option<String>,
    ) -> Result<Binding, Error> {
        let (mut fields, mut problems, mut conditions) = (Vec::new(), Vec::new(), Vec::new());
        let (mut names, mut used) = (BTreeMap::new(), BTreeSet::new());
        for (key, source) in &self.fields {
            let Some(name) = field(key) else {
                problems.push(format!("the mapping names the unknown field {key:?}"));
                continue;
            };
            let origin = origin(&source.0, key, &head.headings);
            let Ok(origin) = origin.map_err(|it| problems.push(it)) else { continue };
            if names.insert(name.clone(), fields.len()).is_some() {
                problems.push(format!("the mapping names the field {name:?} twice"));
            }
            let column = match origin {
                Origin::Column(at) => {
                    used.insert(at);
                    head.headings[at].clone()
                }
                Origin::Constant(_) => name.clone(),
            };
            conditions.extend(source.0.when.as_ref().map(|other| (fields.len(), other)));
            fields.push(BoundField {
                name,
                column,
                origin,
                steps: Steps::new(source.0.clone()),
                when: None,
            });
        }
        let (mapped, mut unread) = (fields.len(), Vec::new());
        for (at, heading) in head.headings.iter().enumerate() {
            if used.contains(&at) || self.ignore.iter().any(|it| is_same(it, heading)) {
                continue;
            }
            // The mapping takes precedence over a column that happens to have a field's name.
            match field(heading).filter(|name| names.get(name).is_none_or(|it| *it >= mapped)) {
                None => unread.push((at, heading.clone())),
                Some(name) if names.contains_key(&name) => {
                    problems.push(format!("column {heading:?} appears twice"));
                }
                Some(name) => {
                    names.insert(name.clone(), fields.len());
                    let (origin, steps) = (Origin::Column(at), Steps::new(Rule::default()));
                    fields.push(BoundField {
                        name,
                        column: heading.clone(),
                        origin,
                        steps,
                        when: None,
                    });
                }
            }
        }
        for &(at, other) in &conditions {
            let found = field(other).and_then(|name| names.get(&name).copied());
            fields[at].when = found.filter(|it| conditions.iter().all(|(at, _)| at != it));
            if fields[at].when.is_none() {
                problems
                    .push(format!("`when` must name a mapped field without `when`, not {other:?}"));
            }
        }
        if !problems.is_empty() {
            return Err(bad_columns(head, problems, "correct the headings or the mapping"));
        }
        Ok(Binding { fields, unread, spelling: self.spelling(head.format)? })
    }
}

/// Returns one error for all problems with a file's columns.
pub(crate) fn bad_columns(head: &Head, mut problems: Vec<String>, hint: &str) -> Error {
    if let more @ 1.. = problems.len().saturating_sub(MAX_LISTED) {
        problems.truncate(MAX_LISTED);
        problems.push(format!("and {more} more"));
    }
    Error::new("bad-columns", problems.join("; "), hint).at(head.line)
}

fn origin(rule: &Rule, key: &str, headings: &[String]) -> Result<Origin, String> {
    let column = match (&rule.column, &rule.value) {
        (Some(column), None) => column,
        (None, Some(Value::String(text))) if text.is_empty() => {
            return Ok(Origin::Constant(Cell::Empty));
        }
        (None, Some(Value::String(text))) => return Ok(Origin::Constant(Cell::Text(text.clone()))),
        (None, Some(Value::Number(it))) => {
            return Ok(Origin::Constant(Cell::Number(it.to_string())));
        }
        (None, Some(Value::Bool(it))) => return Ok(Origin::Constant(Cell::Bool(*it))),
        _ => {
            return Err(format!(
                "the mapping of {key:?} needs either `column`, or `value` with a text, a number or a boolean"
            ));
        }
    };
    let positions = |is_it: &dyn Fn(&str) -> bool| -> Vec<usize> {
        (0..headings.len()).filter(|at| is_it(&headings[*at])).collect()
    };
    let mut found = positions(&|it| it == column);
    if found.is_empty() {
        found = positions(&|it| is_same(it, column));
    }
    match found[..] {
        [at] => Ok(Origin::Column(at)),
        [] => Err(format!("column {column:?}, which the mapping names, is missing")),
        _ => Err(format!("column {column:?} appears twice")),
    }
}

impl Binding {
    /// Returns the value of each field in a row.
    ///
    /// # Errors
    /// If the row is malformed, a cell has a spreadsheet error, or a step of the mapping fails.
    pub fn cells(&self, row: &Row) -> Result<Vec<Cell>, Vec<RowError>> {
        if let Some(problem) = &row.problem {
            let hint = "write one cell for each column, and put quotes around a cell that contains the separator";
            return Err(vec![RowError::of_row(row.line, problem, hint)]);
        }
        let (mut cells, mut errors) = (Vec::with_capacity(self.fields.len()), Vec::new());
        for at in 0..self.fields.len() {
            cells.push(self.cell(row, at).map_err(|it| errors.push(it)).unwrap_or_default());
        }
        for (at, field) in self.fields.iter().enumerate() {
            if field.when.is_some_and(|other| cells[other].is_empty()) {
                cells[at] = Cell::Empty;
            }
        }
        if errors.is_empty() { Ok(cells) } else { Err(errors) }
    }

    /// Returns the value of one field, even in a malformed row.
    pub(crate) fn cell(&self, row: &Row, field: usize) -> Result<Cell, RowError> {
        let BoundField { column, origin, steps, .. } = &self.fields[field];
        let cell = match origin {
            Origin::Column(at) => &row.cells[*at],
            Origin::Constant(cell) => cell,
        };
        let value = steps.apply(cell, &self.spelling);
        value.map_err(|it| RowError::of_cell(row.line, column, cell.text(), it))
    }
}
