//! Maps the columns of a table to the fields of a record.

mod conveyance_cells;

use precinto_records::{RecordType, nearest};
use precinto_tabular::{Cell, Error, Head, Misread, Remedy, Row};
use serde_json::Value;

pub(super) use self::conveyance_cells::Doubts;
use super::{
    conveyances,
    declarations::is_unscored_field,
    derived,
    exported::{self, MARKER},
    shape::{Shape, Step, field_name},
    tree::{Origin, Source, Tree},
    units::{Measure, Tally, UnitCheck},
    value::Kind,
};
use crate::{
    Binding, Mapping, RowError, binding::bad_columns, mapping::label, problem::misread, sheets,
    steps::Class,
};

/// Maximum number of unknown columns that an error lists.
const MAX_LISTED_COLUMNS: usize = 30;

/// The code of the error for a row with too many or too few cells.
pub(super) const MALFORMED_ROW: &str = "malformed-row";

/// The columns of one table, bound to the fields of a record.
pub(super) struct Layout {
    pub binding: Binding,
    /// Path and type of each bound field.
    fields: Vec<(Vec<Step>, Kind)>,
    /// Index of the field that identifies a record.
    pub key_index: usize,
    /// Set only if the table is an export.
    export: Option<ExportLayout>,
    /// Whether the rows are declarations for scoring, as opposed to records that will be stored.
    pub has_declarations: bool,
    pub units: UnitCheck,
    /// Whether a bound field belongs to a conveyance list.
    has_conveyances: bool,
    /// The fields of a declaration whose headings are ambiguous. Such a field takes only the values
    /// that look like its kind of value.
    ambiguous_fields: Vec<String>,
}

/// The additional information that is needed to read an exported table.
struct ExportLayout {
    /// Index of the [`MARKER`] column, in which an export lists each record's empty arrays and
    /// objects.
    marker_index: usize,
    /// The names of all fields of the record type.
    field_names: Vec<String>,
}

impl AsMut<Binding> for Layout {
    fn as_mut(&mut self) -> &mut Binding {
        &mut self.binding
    }
}

/// Returns the name of the identifying field for this record type.
pub(super) fn key_field_of(record_type: RecordType) -> &'static str {
    match record_type {
        RecordType::Aeo => "number",
        RecordType::Document | RecordType::ReferenceTable => "file/sha256",
        _ => "reference",
    }
}

/// Returns the required fields that are not in `present`, except those that the import or the node
/// fills in.
pub(super) fn missing(record_type: RecordType, shape: &Shape, present: &[&[Step]]) -> Vec<String> {
    let mut missing = Vec::new();
    shape.collect_missing_fields(&[], present, &mut missing);
    let has_hs = present.iter().any(|path| path.contains(&Step::Name("hs".into())));
    let may_be_absent = |name: &str| match name {
        "entered" | "author/pseudonym" => true,
        "hs_edition" => !has_hs,
        // A table does not need this column, because a control result of the kind `dismissal` has
        // no controls. An empty `present` is a special case: the caller has no table, and wants a
        // list of all required fields. That list must include this field.
        "controls/0" => !present.is_empty(),
        _ => name.starts_with("lines/") && name.ends_with("/line"),
    };
    missing.retain(|name| record_type != RecordType::ControlResult || !may_be_absent(name));
    missing
}

/// Returns the kind of value that the field `name` holds. `key` is the field that identifies a
/// record.
pub(super) fn class(shape: &Shape, key: &str, name: &str) -> Class {
    shape.find(name).filter(|_| name != key).map_or(Class::Key, |it| it.1.class())
}

/// Returns the field without which `name` has no meaning. A currency or a unit needs its amount,
/// and a scheme or a role needs its identifier.
pub(super) fn required_field_of(name: &str) -> Option<String> {
    match name.rsplit_once('/')? {
        _ if conveyances::contains(name) => conveyances::key_field_of(name),
        (parent, "currency" | "unit") => Some(format!("{parent}/amount")),
        (parent, "scheme" | "role") => Some(format!("{parent}/value")),
        _ => None,
    }
}

fn paths(shape: &Shape, binding: &Binding) -> Vec<(Vec<Step>, Kind)> {
    let resolved = binding.fields.iter().filter_map(|it| shape.find(&it.name));
    resolved.map(|(path, kind)| (path, kind.clone())).collect()
}

fn has_conveyances(binding: &Binding) -> bool {
    binding.fields.iter().any(|it| conveyances::contains(&it.name))
}

/// Binds the columns of a table of records. If the mapping has `fields`, a column for which
/// [`conveyances::needs_mapping`] holds stays unread unless the mapping names it.
fn bind(shape: &Shape, key: &str, mapping: &Mapping, head: &Head) -> Result<Binding, Error> {
    let field = |heading: &str| shape.find(heading).map(|(path, _)| field_name(&path));
    let is_left_out = |(index, heading): &(usize, String)| {
        !mapping.fields.is_empty()
            && !mapping.ignores(&head.headings, *index)
            && field(heading).is_some_and(|it| conveyances::needs_mapping(head, heading, &it))
    };
    let mut left_out =
        Vec::from_iter(head.headings.iter().cloned().enumerate().filter(is_left_out));
    let mut mapping = mapping.clone();
    mapping.ignore.extend(left_out.iter().map(|(index, _)| label(*index, "")));
    let mut binding = mapping.bind(head, field, |name| class(shape, key, name))?;
    left_out.retain(|(index, _)| binding.fields.iter().all(|it| !it.columns().contains(index)));
    binding.unread.append(&mut left_out);
    binding.unread.sort();
    Ok(binding)
}

impl Layout {
    /// Returns the layout for a declaration table. There, a column without a heading is reported as
    /// unread instead of causing errors.
    pub(super) fn for_declarations(
        shape: &Shape,
        head: &Head,
        mut binding: Binding,
        key_index: usize,
        ambiguous_fields: Vec<String>,
    ) -> Layout {
        // Replace each empty heading with the column's position, such as `#7`, because
        // `Layout::tree` refuses values under an empty heading.
        binding.unread.iter_mut().for_each(|(index, heading)| *heading = label(*index, heading));
        Layout {
            fields: paths(shape, &binding),
            has_conveyances: has_conveyances(&binding),
            ambiguous_fields,
            units: UnitCheck::new(shape, head, &binding),
            binding,
            key_index,
            export: None,
            has_declarations: true,
        }
    }

    pub(super) fn new(
        record_type: RecordType,
        shape: &Shape,
        mapping: &Mapping,
        head: &Head,
    ) -> Result<Layout, Error> {
        sheets::check(head, mapping.sheet.is_some(), |_| false)?;
        let key = key_field_of(record_type);
        let mut binding = bind(shape, key, mapping, head)?;
        let marker = head.headings.iter().position(|it| it == MARKER);
        binding.unread.retain(|(index, _)| Some(*index) != marker);
        binding.is_exact = marker.is_some() && exported::is_exact(head, mapping);
        let fields = paths(shape, &binding);
        // Without a mapping, reject unknown columns. They are probably misspelt fields, whose data
        // would be lost.
        let unknown =
            binding.unread.iter().filter(|it| mapping.fields.is_empty() && !it.1.is_empty());
        let names = shape.field_names();
        let unknown: Vec<_> = unknown
            .map(|(_, heading)| unknown_column(heading, &names))
            .take(MAX_LISTED_COLUMNS)
            .collect();
        let mut problems = Vec::from_iter(derived::check(&binding, &head.headings));
        if !unknown.is_empty() {
            problems.push(format!("unknown columns: {}", unknown.join(", ")));
        }
        let present: Vec<_> = fields.iter().map(|(path, _)| path.as_slice()).collect();
        let mut missing = missing(record_type, shape, &present);
        // In an export, require only the key column. An export has no column for a required list
        // that is empty in every record.
        missing.retain(|it| marker.is_none() || it == key);
        if !missing.is_empty() {
            problems.insert(0, format!("no column for the required fields {}", missing.join(", ")));
        }
        match binding.fields.iter().position(|it| it.name == key) {
            Some(key_index) if problems.is_empty() => {
                let export =
                    marker.map(|marker_index| ExportLayout { marker_index, field_names: names });
                Ok(Layout {
                    has_conveyances: has_conveyances(&binding),
                    units: UnitCheck::new(shape, head, &binding),
                    binding,
                    fields,
                    key_index,
                    export,
                    has_declarations: false,
                    ambiguous_fields: Vec::new(),
                })
            }
            _ if exported::is_for_analysis(head) => {
                let problem =
                    "the table is an export for analysis, which lacks fields of the records";
                let hint = "import the table of `python -m precinto.records export --records`";
                Err(bad_columns(head, vec![problem.into()], hint))
            }
            _ => {
                let hint = "rename the columns, or assign or ignore them in a mapping";
                Err(bad_columns(head, problems, hint).with_remedy(Remedy::new("fields", &missing)))
            }
        }
    }

    /// Returns the text that identifies a row's record, even if the row is invalid.
    pub(super) fn reference(&self, row: &Row) -> Option<String> {
        let cell = self.binding.cell(row, self.key_index).ok().filter(|it| !it.is_empty())?;
        Some(self.value(&self.fields[self.key_index].1, &cell).ok()?.as_str()?.into())
    }

    fn value(&self, kind: &Kind, cell: &Cell) -> Result<Value, Misread> {
        let exported =
            self.export.as_ref().and_then(|_| exported::value(cell, kind, self.binding.is_exact));
        exported.map_or_else(|| kind.read(cell, &self.binding.spelling), Ok)
    }

    /// Whether the reader splits the cells of conveyance lists, and removes needless entries. An
    /// export already has the entries of its records.
    pub(super) fn edits_conveyances(&self) -> bool {
        self.has_conveyances && self.export.is_none()
    }

    /// Returns the cells of a row, with the errors of those that are unreadable.
    ///
    /// # Errors
    /// If the row has no value to keep. Only a declaration keeps values beside an error.
    fn cells(
        &self,
        row: &Row,
        doubts: &mut Doubts,
    ) -> Result<(Vec<Cell>, Vec<RowError>), Vec<RowError>> {
        if !self.has_declarations {
            return self.binding.cells(row).map(|cells| (cells, Vec::new()));
        }
        let (cells, cell_errors) = self.binding.readable_cells(row);
        match self.binding.row_error(row) {
            Some(mut error) if error.code == MALFORMED_ROW && !cells[self.key_index].is_empty() => {
                error.reason += ", so the screening may miss its values";
                return Ok((cells, vec![error]));
            }
            Some(error) => return Err(vec![error]),
            None => {}
        }
        let mut errors = Vec::new();
        for (field, error) in cell_errors {
            if !conveyances::contains(&self.binding.fields[field].name) {
                errors.push(error);
            } else if error.code != "placeholder" || error.value.starts_with('#') {
                // A placeholder means that there is no value, but a formula's error hides one.
                doubts.add_unread(row, &error.field, &error.value);
            }
        }
        Ok((cells, errors))
    }

    /// Reads a row's cells into the nested fields of a record, and returns them with the row's
    /// errors. After an error, only a declaration keeps its other fields, which are screened.
    pub(super) fn tree(
        &self,
        row: &Row,
        doubts: &mut Doubts,
        tally: &mut Tally,
    ) -> (Option<Tree>, Vec<RowError>) {
        let (cells, mut errors) = match self.cells(row, doubts) {
            Ok(cells_and_errors) => cells_and_errors,
            Err(errors) => return (None, errors),
        };
        let mut tree = Tree::new();
        let place = self.binding.place(row);
        let text_of = |name: &str| {
            let index = self.binding.fields.iter().position(|it| it.name == name)?;
            Some(cells[index].text().to_owned()).filter(|it| !it.is_empty())
        };
        for (field, cell) in cells.iter().enumerate().filter(|(_, cell)| !cell.is_empty()) {
            let (path, kind) = &self.fields[field];
            let source = match self.binding.fields[field].columns() {
                [] => Source::Constant,
                columns if columns.iter().all(|index| row.copied_columns.contains(index)) => {
                    Source::MergedCell
                }
                _ => Source::OwnCell,
            };
            let is_amount = matches!(kind, Kind::Decimal(Class::Number));
            let bound = &self.binding.fields[field];
            if self.has_declarations
                && required_field_of(&bound.name).is_some_and(|it| text_of(&it).is_none())
            {
                continue;
            }
            let unit = match self.units.check(&self.binding, field, row, text_of) {
                Ok(unit) => unit,
                Err(misread) => {
                    // Quote the number as the file has it, before any `scale`.
                    let written = bound.columns().first().map_or(cell, |it| &row.cells[*it]);
                    errors.push(RowError::for_cell(place, &bound.column, written.text(), misread));
                    continue;
                }
            };
            // If no model reads the field, pass its unreadable text on. The node warns of it.
            let or_text = |misread| {
                let is_unscored = self.has_declarations && is_unscored_field(&bound.name);
                is_unscored.then(|| cell.text().into()).ok_or(misread)
            };
            let value = match self.edits_conveyances() && conveyances::contains(&bound.name) {
                true => self.conveyance_value((row, field), cell, doubts),
                false => self.value(kind, cell).or_else(or_text).map(Some),
            };
            if let (Some(unit), Ok(Some(Value::String(amount))), None) =
                (unit, &value, &row.problem)
            {
                tally.add((field, bound), row, Measure { amount: amount.clone(), unit: unit.code });
            }
            match value {
                Ok(None) => {}
                Ok(Some(value)) => tree.insert(
                    path,
                    value,
                    Origin { place, field_index: field, source, is_amount },
                ),
                Err(misread) => {
                    let column = &self.binding.fields[field].column;
                    errors.push(RowError::for_cell(place, column, cell.text(), misread));
                }
            }
        }
        if self.edits_conveyances() {
            conveyances::complete_row(&mut tree);
        }
        // The cells of a malformed row may have shifted, so their errors would mislead.
        if row.problem.is_some() {
            errors.truncate(1);
        }
        if let Some(ExportLayout { marker_index, field_names }) = &self.export {
            let origin = Origin {
                place,
                field_index: self.key_index,
                source: Source::Constant,
                is_amount: false,
            };
            match exported::empty_fields(&row.cells[*marker_index], field_names) {
                Some(empty_values) => {
                    empty_values.into_iter().for_each(|(path, it)| tree.insert(&path, it, origin))
                }
                None => {
                    let error =
                        misread("is not what an export writes", "restore or clear the cell");
                    errors.push(RowError::for_cell(
                        place,
                        MARKER,
                        row.cells[*marker_index].text(),
                        error,
                    ));
                }
            }
        }
        let without_heading = self.binding.unread.iter().filter(|(_, heading)| heading.is_empty());
        for (index, _) in without_heading.filter(|(index, _)| !row.cells[*index].is_empty()) {
            let reason = format!("column {} has a value but no heading", index + 1);
            let error = RowError::for_row(place, reason, "give the column a heading, or ignore it")
                .coded("no-heading");
            errors.push(error.with(Remedy::new("ignore", &[label(*index, "")])));
        }
        ((errors.is_empty() || self.has_declarations).then_some(tree), errors)
    }
}

fn unknown_column(heading: &str, names: &[String]) -> String {
    match nearest(heading, &names.iter().map(String::as_str).collect::<Vec<_>>()).first() {
        Some(name) => format!("{heading:?} (did you mean {name:?}?)"),
        None => format!("{heading:?}"),
    }
}
