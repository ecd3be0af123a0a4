//! Matches the columns of one file to the fields of an import.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use precinto_tabular::{
    Cell, ConventionNotice, ConversionEvidence, Error, Evidence, Head, Misread, Remedy, Row,
    RowKind, Spelling, normalize_nfc,
};
use serde_json::Value;

use crate::{
    Decision, Mapping, Place, RowError, Rule,
    mapping::{eq_folded, label, position},
    problem::shortened,
    steps::{Class, Steps},
};

/// Heading of the column that a node adds to its exports while it is cut off from the network.
/// Every import ignores the column.
pub const CUT_OFF_COLUMN: &str = "node_cut_off_since";

/// The column that marks an export that may be incomplete. An import ignores it.
pub const INCOMPLETE_COLUMN: &str = "result_incomplete";

/// Maximum number of column problems in one message.
const MAX_LISTED_PROBLEMS: usize = 20;

/// Maximum number of columns that one field can join.
const MAX_JOINED_COLUMNS: usize = 16;

/// Maximum number of filled cells in a subheading or a note. In CSV, an unquoted note is split into
/// several cells at its commas.
const MAX_REMARK_CELLS: usize = 3;

/// The fields that a file and its mapping supply.
#[derive(Debug)]
pub struct Binding {
    /// The fields that have a source, without duplicates.
    pub fields: Vec<BoundField>,
    /// Position and heading of each column that supplies no field and is not ignored.
    pub unread: Vec<(usize, String)>,
    /// The file's conventions for cells, such as its decimal sign and its date order.
    pub(crate) spelling: Spelling,
    /// The user's mapping. It says what to do with hidden or struck-through rows, and which texts
    /// count as empty.
    pub(crate) mapping: Mapping,
    /// Whether text cells are used verbatim, because Precinto itself exported the table.
    pub(crate) is_exact: bool,
    /// The group heading above each column; see [`Head::groups`].
    groups: Vec<String>,
    /// The remark on each column; see [`Head::remarks`].
    remarks: Vec<String>,
    /// Whether the file has several rows on one line.
    shares_lines: bool,
    /// The columns of dates or numbers, by column index.
    typed_columns: BTreeMap<usize, TypedColumn>,
    /// Signs of spreadsheet conversion in the columns outside `typed_columns`; `None` if the file
    /// is not a workbook.
    untyped_evidence: Option<ConversionEvidence>,
}

/// A column of dates or numbers, which a spreadsheet may have partly converted.
#[derive(Debug)]
struct TypedColumn {
    heading: String,
    class: Class,
    evidence: ConversionEvidence,
}

/// A field with its source.
#[derive(Debug)]
pub struct BoundField {
    /// Name of the field.
    pub name: String,
    /// Heading of the column, or the field's name for a constant.
    pub column: String,
    origin: Origin,
    /// The field's [`Rule`], ready to apply to each cell.
    steps: Steps,
    /// Index in [`Binding::fields`] of the field named in [`Rule::when`]. In a row where that field
    /// is empty, this field is treated as empty too.
    when: Option<usize>,
}

#[derive(Debug)]
enum Origin {
    /// One column, or several that are joined.
    Columns(Vec<usize>),
    Constant(Cell),
    /// A hash of the values in these columns. The record import computes it, and appends it to the
    /// row as the last cell.
    Digest(Vec<usize>),
}

impl Mapping {
    /// Binds the mapping to a file's headings. `field` resolves a heading or a mapping key to the
    /// exact field name. Columns that are absent from the mapping are matched by their headings.
    ///
    /// # Errors
    /// `bad-columns`, with every problem.
    pub(crate) fn bind(
        &self,
        head: &Head,
        field: impl Fn(&str) -> Option<String>,
        class: impl Fn(&str) -> Class,
    ) -> Result<Binding, Error> {
        let (binding, problems) = self.try_bind(head, field, class)?;
        let hint = "correct the headings, or choose the columns in a mapping";
        if problems.is_empty() {
            Ok(binding)
        } else {
            Err(bad_columns(head, problems, hint).with_remedy(Remedy::without_choices("fields")))
        }
    }

    /// Binds as many columns as possible and ignores column problems. Use it while the mapping is
    /// still incomplete.
    ///
    /// # Errors
    /// If an option is invalid.
    pub fn bind_partly(
        &self,
        head: &Head,
        field: impl Fn(&str) -> Option<String>,
    ) -> Result<Binding, Error> {
        self.try_bind(head, field, |_| Class::Unchecked).map(|(binding, _)| binding)
    }

    /// Returns the binding and the problems with its columns. Such problems do not fail the call.
    fn try_bind(
        &self,
        head: &Head,
        field: impl Fn(&str) -> Option<String>,
        class: impl Fn(&str) -> Class,
    ) -> Result<(Binding, Vec<String>), Error> {
        let mut fields = Vec::new();
        let mut problems = Vec::new();
        let mut conditions = Vec::new();
        let mut field_indexes = BTreeMap::new();
        let mut used_columns = BTreeSet::new();
        for (key, source) in &self.fields {
            let Some(name) = field(key) else {
                problems.push(format!("the mapping names the unknown field {key:?}"));
                continue;
            };
            let origin = origin(&source.0, key, &head.headings);
            let Ok(origin) = origin.map_err(|it| problems.push(it)) else { continue };
            if field_indexes.insert(name.clone(), fields.len()).is_some() {
                problems.push(format!("the mapping names the field {name:?} twice"));
            }
            if matches!(origin, Origin::Digest(_)) && name != "reference" {
                problems.push(format!("only a reference can be a `digest`, and not {name:?}"));
            }
            let column = match &origin {
                Origin::Columns(column_indexes) => {
                    used_columns.extend(column_indexes.iter().copied());
                    column_indexes
                        .iter()
                        .map(|index| label(*index, &head.headings[*index]))
                        .collect::<Vec<_>>()
                        .join(" + ")
                }
                Origin::Constant(_) | Origin::Digest(_) => name.clone(),
            };
            conditions.extend(
                source.0.when.as_ref().map(|condition_field| (fields.len(), condition_field)),
            );
            let steps = Steps::new(source.0.clone(), class(&name), self);
            fields.push(BoundField { name, column, origin, steps, when: None });
        }
        let mapped_count = fields.len();
        let mut unread = Vec::new();
        for (index, heading) in head.headings.iter().enumerate() {
            if used_columns.contains(&index)
                || self.ignores(&head.headings, index)
                || heading == CUT_OFF_COLUMN
                || heading == INCOMPLETE_COLUMN
            {
                continue;
            }
            // The mapping takes precedence over a column that happens to have a field's name. The
            // first `mapped_count` fields come from the mapping.
            match field(heading)
                .filter(|name| field_indexes.get(name).is_none_or(|it| *it >= mapped_count))
            {
                None => unread.push((index, heading.clone())),
                Some(name) if field_indexes.contains_key(&name) => {
                    let first: &BoundField = &fields[field_indexes[&name]];
                    problems.push(match eq_folded(&first.column, heading) {
                        true => duplicate_column_message(heading, index),
                        false => format!(
                            "both {:?} and {heading:?} could be the field {name}: choose one",
                            first.column
                        ),
                    });
                }
                Some(name) => {
                    field_indexes.insert(name.clone(), fields.len());
                    let origin = Origin::Columns(vec![index]);
                    let steps = Steps::new(Rule::default(), class(&name), self);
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
        for &(index, condition_field) in &conditions {
            let condition_index =
                field(condition_field).and_then(|name| field_indexes.get(&name).copied());
            fields[index].when =
                condition_index.filter(|it| conditions.iter().all(|(index, _)| index != it));
            if fields[index].when.is_none() {
                problems.push(format!(
                    "`when` must name a mapped field without `when`, not {condition_field:?}"
                ));
            }
        }
        let mut typed_columns = BTreeMap::new();
        for field in fields.iter().filter(|it| it.steps.class.is_locale_dependent()) {
            for &index in field.columns() {
                typed_columns.insert(
                    index,
                    TypedColumn {
                        heading: label(index, &head.headings[index]),
                        class: field.steps.class,
                        evidence: ConversionEvidence::default(),
                    },
                );
            }
        }
        let spelling = self.spelling(head.format)?;
        let mapping = self.clone();
        Ok((
            Binding {
                fields,
                unread,
                spelling,
                mapping,
                is_exact: false,
                groups: head.groups.clone(),
                remarks: head.remarks.clone(),
                shares_lines: head.shares_lines,
                typed_columns,
                untyped_evidence: head.format.is_workbook().then(ConversionEvidence::default),
            },
            problems,
        ))
    }
}

/// Whether a row is a subheading or a note, or has so few values that it may be one.
pub(crate) fn is_remark(row: &Row) -> bool {
    let filled_count = row
        .cells
        .iter()
        .filter(|it| !it.is_empty())
        .count()
        .saturating_sub(row.copied_columns.len());
    row.kind != RowKind::Data || filled_count <= MAX_REMARK_CELLS.min(row.cells.len() / 2)
}

fn duplicate_column_message(heading: &str, second: usize) -> String {
    format!(
        "column {heading:?} appears twice; name one by its position, such as \"#{}\"",
        second + 1
    )
}

/// Returns one error for all problems with a file's columns.
pub(crate) fn bad_columns(head: &Head, mut problems: Vec<String>, hint: &str) -> Error {
    if let more @ 1.. = problems.len().saturating_sub(MAX_LISTED_PROBLEMS) {
        problems.truncate(MAX_LISTED_PROBLEMS);
        problems.push(format!("and {more} more"));
    }
    Error::new("bad-columns", problems.join("; "), hint).at_line(head.line)
}

fn origin(rule: &Rule, key: &str, headings: &[String]) -> Result<Origin, String> {
    if rule.join.is_some() && rule.columns.is_empty() {
        return Err(format!("the mapping of {key:?} has `join` without `columns`"));
    }
    if !rule.digest.is_empty() {
        if rule.column.is_some() || !rule.columns.is_empty() || rule.value.is_some() {
            return Err(format!("the mapping of {key:?} has `digest` beside another source"));
        }
        return Ok(Origin::Digest(
            rule.digest.iter().map(|it| find_column(it, headings)).collect::<Result<_, _>>()?,
        ));
    }
    Ok(match (&rule.column, rule.columns.len(), &rule.value) {
        (Some(_), 0, None) | (None, 1..=MAX_JOINED_COLUMNS, None) => {
            let names = rule.column.iter().chain(&rule.columns);
            Origin::Columns(names.map(|it| find_column(it, headings)).collect::<Result<_, _>>()?)
        }
        (None, 0, Some(Value::String(text))) if text.is_empty() => Origin::Constant(Cell::Empty),
        (None, 0, Some(Value::String(text))) => Origin::Constant(Cell::Text(text.clone())),
        (None, 0, Some(Value::Number(it))) => Origin::Constant(Cell::Number(it.to_string())),
        (None, 0, Some(Value::Bool(it))) => Origin::Constant(Cell::Bool(*it)),
        _ => {
            return Err(format!(
                "the mapping of {key:?} needs either `column`, or up to {MAX_JOINED_COLUMNS} `columns`, or `value` with a text, \
                 a number or a boolean"
            ));
        }
    })
}

/// Returns the index of `column`, which is a heading or a position such as `#7`.
pub(crate) fn find_column(column: &str, headings: &[String]) -> Result<usize, String> {
    if let Some(index) = position(column, headings).filter(|index| *index < headings.len()) {
        return Ok(index);
    }
    let positions = |is_match: &dyn Fn(&str) -> bool| -> Vec<usize> {
        (0..headings.len()).filter(|index| is_match(&headings[*index])).collect()
    };
    let mut matches = positions(&|it| it == column);
    if matches.is_empty() {
        matches = positions(&|it| eq_folded(it, column));
    }
    match matches[..] {
        [index] => Ok(index),
        [] => Err(format!("column {column:?}, which the mapping names, is missing")),
        [_, second, ..] => Err(duplicate_column_message(column, second)),
    }
}

impl BoundField {
    /// Returns the indexes of the field's columns; none for a constant or a digest.
    pub(crate) fn columns(&self) -> &[usize] {
        match &self.origin {
            Origin::Columns(column_indexes) => column_indexes,
            Origin::Constant(_) | Origin::Digest(_) => &[],
        }
    }

    /// If the field is a digest, returns the indexes of the hashed columns.
    pub(crate) fn hashed_columns(&self) -> Option<&[usize]> {
        if let Origin::Digest(column_indexes) = &self.origin { Some(column_indexes) } else { None }
    }

    /// Returns the power of ten by which the mapping multiplies the field's numbers.
    pub(crate) fn scale(&self) -> Option<i8> {
        self.steps.rule.scale
    }

    /// Returns a rule with which another field can read the same source as this field.
    pub(crate) fn rule(&self) -> Rule {
        match self.columns() {
            [index] if self.is_matched_by_heading() => {
                // With an empty heading, `label` names the column by its position, such as `#7`.
                Rule { column: Some(label(*index, "")), ..Rule::default() }
            }
            _ => Rule { when: None, ..self.steps.rule.clone() },
        }
    }

    /// Whether the field was matched by a heading, and not named in the mapping.
    pub(crate) fn is_matched_by_heading(&self) -> bool {
        let Rule { column, columns, digest, value, .. } = &self.steps.rule;
        column.is_none() && columns.is_empty() && digest.is_empty() && value.is_none()
    }
}

impl Binding {
    pub(crate) fn place(&self, row: &Row) -> Place {
        // The cast is safe: files are limited to 2 GiB, so they have fewer than 2^32 rows.
        Place { line: row.line, position: self.shares_lines.then_some(row.position as u32) }
    }

    /// Returns the texts that describe a column beside its own heading. They may be empty.
    pub(crate) fn captions(&self, column: usize) -> [&str; 2] {
        [&self.groups, &self.remarks].map(|it| it.get(column).map_or("", String::as_str))
    }

    /// Whether the mapping skips this row, because the row is hidden, struck through, or a harmless
    /// remark.
    pub(crate) fn skips(&self, row: &Row) -> bool {
        (row.hidden && self.mapping.hidden_rows == Some(Decision::Skip))
            || (!row.struck_columns.is_empty() && self.mapping.struck_rows == Some(Decision::Skip))
            || self.is_harmless(row)
    }

    /// Whether a row is a remark that the user declared harmless.
    pub(crate) fn is_harmless(&self, row: &Row) -> bool {
        !self.mapping.harmless.is_empty() && is_remark(row) && self.mapping.is_harmless(&row.text())
    }

    /// Decides how to read the columns that a spreadsheet may have partly converted to dates or
    /// numbers. Call this after the first pass.
    ///
    /// # Errors
    /// If the user must decide.
    pub(crate) fn resolve_converted_columns(&mut self) -> Result<Vec<ConventionNotice>, Error> {
        let Some(untyped_evidence) = &self.untyped_evidence else { return Ok(Vec::new()) };
        let mut dates = Vec::new();
        let mut numbers = Vec::new();
        for TypedColumn { heading, class, evidence } in self.typed_columns.values_mut() {
            if *class == Class::Date { &mut dates } else { &mut numbers }
                .push((heading.as_str(), evidence));
        }
        let date_notices = ConversionEvidence::decide_dates(
            &mut dates,
            untyped_evidence,
            self.mapping.typed_dates,
        )?;
        Ok([
            date_notices,
            ConversionEvidence::decide_numbers(&mut numbers, self.mapping.typed_numbers)?,
        ]
        .concat())
    }

    /// Returns a cell. If the user chose to undo a spreadsheet's conversion, returns the value from
    /// before that conversion.
    fn original<'r>(&self, row: &'r Row, index: usize) -> Result<Cow<'r, Cell>, Misread> {
        let original = self
            .typed_columns
            .get(&index)
            .map(|column| column.evidence.original_cell(&row.cells[index]))
            .transpose()?;
        Ok(original.flatten().map_or(Cow::Borrowed(&row.cells[index]), Cow::Owned))
    }

    /// Returns a cell's text with dates and numbers normalized, so that it does not depend on the
    /// file's format.
    pub(crate) fn canonical_text(&self, row: &Row, index: usize) -> String {
        let cell = self.original(row, index).unwrap_or(Cow::Borrowed(&row.cells[index]));
        let number = self.spelling.decimal(&cell).ok().map(|number| match number.contains('.') {
            true => number.trim_end_matches('0').trim_end_matches('.').into(),
            false => number,
        });
        number.or_else(|| self.spelling.local_time(&cell)).unwrap_or_else(|| {
            normalize_nfc(cell.text()).split_whitespace().collect::<Vec<_>>().join(" ")
        })
    }

    /// Examines a row during the first pass, to detect conventions such as the decimal sign and the
    /// date order.
    pub(crate) fn observe(&mut self, row: &Row, evidence: &mut Evidence) {
        row.cells.iter().for_each(|cell| evidence.add_other(cell, row.line));
        if let Some(untyped_evidence) = &mut self.untyped_evidence {
            for (index, cell) in row.cells.iter().enumerate() {
                match self.typed_columns.get_mut(&index) {
                    Some(column) if column.class == Class::Date => {
                        column.evidence.add_date(cell, row.line)
                    }
                    Some(column) => column.evidence.add_number(cell, row.line),
                    None => untyped_evidence.add_other(cell, row.line),
                }
            }
        }
        for BoundField { origin, steps, .. } in &mut self.fields {
            let Origin::Columns(column_indexes) = origin else { continue };
            for cell in column_indexes.iter().map(|index| &row.cells[*index]) {
                steps.observe(cell);
                match steps.class {
                    Class::Number | Class::Percentage | Class::Share => {
                        evidence.add_number(cell, row.line)
                    }
                    Class::Date if self.mapping.days.is_none() => evidence.add_date(cell, row.line),
                    _ => {}
                }
            }
        }
    }

    /// Returns the value of each field in a row.
    ///
    /// # Errors
    /// If the row is malformed or needs a decision, a cell holds no value, or a step of the mapping
    /// fails.
    pub(crate) fn cells(&self, row: &Row) -> Result<Vec<Cell>, Vec<RowError>> {
        if let Some(error) = self.row_error(row) {
            return Err(vec![error]);
        }
        let (cells, errors) = self.readable_cells(row);
        if errors.is_empty() { Ok(cells) } else { Err(errors.into_iter().map(|it| it.1).collect()) }
    }

    /// Returns the value of each field, even in a malformed row. An unreadable value is empty, and
    /// its error is returned with the index of its field.
    pub(crate) fn readable_cells(&self, row: &Row) -> (Vec<Cell>, Vec<(usize, RowError)>) {
        let mut cells = Vec::with_capacity(self.fields.len());
        let mut errors = Vec::new();
        for (index, field) in self.fields.iter().enumerate() {
            let is_disabled = field.when.is_some_and(|condition_index| {
                self.cell(row, condition_index).is_ok_and(|it| it.is_empty())
            });
            let cell = if is_disabled { Ok(Cell::Empty) } else { self.cell(row, index) };
            cells.push(cell.map_err(|it| errors.push((index, it))).unwrap_or_default());
        }
        (cells, errors)
    }

    /// Returns the error of a row that is malformed or needs a decision.
    pub(crate) fn row_error(&self, row: &Row) -> Option<RowError> {
        self.row_problem(row).map(|it| RowError::for_cell(self.place(row), "", "", it))
    }

    /// Returns the cause if a whole row cannot be read.
    fn row_problem(&self, row: &Row) -> Option<Misread> {
        if row.kind == RowKind::Title {
            let hint =
                "move what it says about the rows below into a column, or declare it harmless";
            let reason = format!("the row is a subheading: {:?}", shortened(&row.text()));
            return Some(
                Misread::new(reason, hint)
                    .with_code("subheading")
                    .with_remedy(Remedy::new("harmless", &[row.text()])),
            );
        }
        if row.hidden && self.mapping.hidden_rows.is_none() {
            let hint = "skip or read such rows";
            return Some(
                Misread::new("the row is hidden", hint)
                    .with_code("hidden-row")
                    .with_remedy(Decision::remedy("hidden_rows")),
            );
        }
        if let Some(index) =
            row.struck_columns.first().filter(|_| self.mapping.struck_rows.is_none())
        {
            let hint = "skip or read such rows";
            let reason = format!("the row is struck through in column {}", index + 1);
            return Some(
                Misread::new(reason, hint)
                    .with_code("struck-row")
                    .with_remedy(Decision::remedy("struck_rows")),
            );
        }
        let hint = "write one cell for each column, and put quotes around a cell that contains the separator";
        row.problem.clone().map(|problem| Misread::new(problem, hint).with_code("malformed-row"))
    }

    /// Returns the value of one field, even in a malformed row.
    pub(crate) fn cell(&self, row: &Row, field: usize) -> Result<Cell, RowError> {
        let BoundField { column, origin, steps, .. } = &self.fields[field];
        let error =
            |text: &str, misread| RowError::for_cell(self.place(row), column, text, misread);
        let apply = |cell: &Cell| match cell {
            Cell::Text(_) if self.is_exact => Ok(cell.clone()),
            _ => steps.apply(cell, &self.spelling).map_err(|it| error(cell.text(), it)),
        };
        let original = |index: &usize| {
            self.original(row, *index).map_err(|it| error(row.cells[*index].text(), it))
        };
        match origin {
            Origin::Constant(cell) => apply(cell),
            Origin::Digest(_) => row.cells.last().map_or(Ok(Cell::Empty), apply),
            Origin::Columns(column_indexes) if column_indexes.len() == 1 => {
                apply(&*original(&column_indexes[0])?)
            }
            Origin::Columns(column_indexes) => {
                let cells = column_indexes.iter().map(original).collect::<Result<Vec<_>, _>>()?;
                let cells: Vec<&Cell> = cells.iter().map(|it| &**it).collect();
                let texts = || cells.iter().map(|it| it.text()).collect::<Vec<_>>().join(" + ");
                apply(&steps.join(&cells).map_err(|it| error(&texts(), it))?)
            }
        }
    }
}
