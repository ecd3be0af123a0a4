//! Tables whose rows are records. Each field has one column, whose heading is the field's path in
//! the document.

mod conveyances;
pub mod declarations;
mod derived;
mod exported;
mod layout;
mod listing;
mod merging;
mod places;
mod proposing;
mod refusals;
mod rivals;
mod shape;
mod spellings;
#[cfg(test)]
mod tests;
mod tree;
mod units;
mod value;

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    io::{Read, Seek},
    sync::Arc,
};

use precinto_protocol::hash::sha256;
use precinto_records::RecordType;
use precinto_tabular::{Cell, Error, Head, Row, RowKind};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::{
    declarations::strays::StrayRowDetector,
    derived::ReferenceGenerator,
    layout::{Doubts, Layout},
    merging::{Group, Repeats},
    shape::Shape,
    tree::Tree,
    units::Tally,
};
pub use self::{
    exported::{Export, ExportedRow},
    listing::ExportLine,
    rivals::{CONFLICT_ADVICE, find_conflicts},
    spellings::{other_spellings, without_zero_fractions},
    units::{AmountColumn, Measure, UnitChoice, UnitQuestion},
};
use crate::{
    Decision, Mapping, Notice, Place, RowError,
    problem::{Examples, misread},
    survey::Table,
};
pub(crate) use proposing::RecordTarget;
pub(crate) use units::{UNKNOWN_UNIT, titles};

/// A document that was built from one row or from several. It has not been checked against its
/// schema.
#[derive(Debug)]
pub struct Record {
    /// Place of the first row.
    pub place: Place,
    /// Line numbers of the record's rows.
    pub lines: Vec<u64>,
    /// The document, possibly without the fields that the node fills in.
    pub document: Value,
    /// The member that filed the record, if the file is an export that says so.
    owner: Option<String>,
    tree: Tree,
    columns: Arc<[String]>,
}

impl Record {
    /// Checks that the record belongs to `member`, and returns it. The owner is known only if the
    /// file is an export.
    ///
    /// # Errors
    /// If the record belongs to another member.
    pub fn require_owner(self, member: &str) -> Result<Record, RefusedRecord> {
        let checked =
            self.owner.as_ref().map_or(Ok(()), |it| listing::check_owner(self.place, it, member));
        checked.map(|()| self).map_err(RefusedRecord::from_error)
    }

    /// Returns the cells from which the document's values come.
    pub fn origins(&self) -> Origins {
        let mut cells = Vec::new();
        self.tree.visit_origins(String::new(), &mut |pointer, origin| {
            cells.push((pointer, origin.place, self.columns[origin.field_index].clone()));
        });
        Origins { first: self.place, cells }
    }

    /// Returns the row and the column for a JSON pointer; see [`Origins::locate`].
    pub fn locate(&self, pointer: &str) -> (Place, String) {
        self.origins().locate(pointer)
    }
}

/// The cells from which the values of a document come.
#[derive(Debug, Serialize, Deserialize)]
pub struct Origins {
    first: Place,
    /// JSON pointer, row and column of each value.
    cells: Vec<(String, Place, String)>,
}

impl Origins {
    /// Returns the row and the column for a JSON pointer into the document. If no cell supplied
    /// that field, the row is taken from the value with the most similar path, and the field's path
    /// stands in for the column.
    pub fn locate(&self, pointer: &str) -> (Place, String) {
        let common_prefix_len = |other: &str| {
            other.split('/').zip(pointer.split('/')).take_while(|(a, b)| a == b).count()
        };
        match self.cells.iter().min_by_key(|(cell_pointer, place, _)| {
            (Reverse(common_prefix_len(cell_pointer)), *place)
        }) {
            Some((cell_pointer, place, column))
                if common_prefix_len(cell_pointer) == cell_pointer.split('/').count() =>
            {
                (*place, column.clone())
            }
            nearest => (
                nearest.map_or(self.first, |(_, place, _)| *place),
                pointer.trim_start_matches('/').into(),
            ),
        }
    }
}

/// The rows of a record that cannot be built.
#[derive(Debug)]
pub struct RefusedRecord {
    /// The reference, if it is known.
    pub reference: Option<String>,
    /// Place of the first row.
    pub place: Place,
    /// Line numbers of the record's rows.
    pub lines: Vec<u64>,
    /// The errors, by line.
    pub errors: Vec<RowError>,
    /// The readable values of a declaration, unless no row is readable. `declarations::read`
    /// returns them as a document without lines, which a node screens but never scores.
    pub readable: Option<Value>,
}

impl RefusedRecord {
    fn from_error(error: RowError) -> RefusedRecord {
        RefusedRecord {
            reference: None,
            place: error.place(),
            lines: vec![error.line],
            errors: vec![error],
            readable: None,
        }
    }
}

/// The result of reading a whole table.
#[derive(Debug)]
pub struct Summary {
    /// The file's format and headings.
    pub head: Head,
    /// Each field with the heading of its column.
    pub columns: Vec<(String, String)>,
    /// Headings of the columns that the mapping does not use.
    pub unread: Vec<String>,
    /// Notices about how the file was read, which the user should check.
    pub notices: Vec<Notice>,
    /// The way in which each column of masses, quantities or money was read. A column from which no
    /// number was read has no entry.
    pub amounts: Vec<AmountColumn>,
    /// The question about the unit of each such column, even if the mapping has the answer.
    pub unit_questions: Vec<UnitQuestion>,
    /// Number of rows, without those that a notice reports as skipped.
    pub rows: u64,
    /// Places of the records whose reference appears again further down. These records are
    /// incomplete, and must not be filed.
    pub incomplete: BTreeSet<Place>,
}

/// Whether the file is a JSON Lines export. Such a file is imported without a mapping.
pub(crate) fn is_export(input: &mut (impl Read + Seek)) -> Result<bool, Error> {
    Ok(listing::documents(input)?.is_some())
}

/// Returns the fields of a record type. Each name is paired with `true` if a table must supply the
/// field.
pub fn fields(record_type: RecordType) -> Vec<(String, bool)> {
    let shape = Shape::of(record_type);
    let required = layout::missing(record_type, &shape, &[]);
    shape.field_names().into_iter().map(|name| (name.clone(), required.contains(&name))).collect()
}

/// Passes each record of a table to `visit`. Adjacent rows with the same reference form one record.
/// The caller must check each record with [`Record::require_owner`] before storing it.
///
/// # Errors
/// If the file cannot be read, its columns do not fit, or it has no rows; and any error of `visit`.
pub fn read<E: From<Error>>(
    mut input: impl Read + Seek,
    record_type: RecordType,
    mapping: &Mapping,
    visit: impl FnMut(Result<Record, RefusedRecord>) -> Result<(), E>,
) -> Result<Summary, E> {
    // Called only to refuse invalid options early.
    mapping.options()?;
    if mapping.fields.is_empty()
        && let Some(lines) = listing::documents(&mut input)?
    {
        return listing::read(&lines, record_type, visit);
    }
    let shape = Shape::of(record_type);
    let field = |it: &str| shape.find(it).map(|it| shape::field_name(&it.0));
    let table = Table { input, mapping, field_for_heading: &field, parsed: None };
    let mut place_notices = Vec::new();
    let bind = |head: &Head| {
        let layout = Layout::new(record_type, &shape, mapping, head)?;
        place_notices = places::notices(&shape, &layout.binding);
        Ok(layout)
    };
    let mut summary = read_rows(table, bind, visit)?;
    summary.notices.append(&mut place_notices);
    Ok(summary)
}

fn read_rows<E: From<Error>>(
    mut table: Table<'_, impl Read + Seek>,
    bind: impl FnOnce(&Head) -> Result<Layout, Error>,
    mut visit: impl FnMut(Result<Record, RefusedRecord>) -> Result<(), E>,
) -> Result<Summary, E> {
    let (head, layout, notices) = table.survey(bind)?;
    let mut assembler = RecordAssembler::new(layout, head.clone(), notices);
    table.for_each_row(&head, |row| assembler.add(row).map_or(Ok(()), &mut visit))?;
    let Some(last) = assembler.group.take() else {
        return Err(
            Error::new("no-rows", "the table has no rows", "add rows below the headings").into()
        );
    };
    visit(assembler.finish(last))?;
    let repeated_message = "these lines repeat values of their record, which count once";
    let with_remedy = |it: Notice| it.with(Decision::remedy("equal_rows"));
    let has_choice = assembler.repeats.has_repeated_amount;
    let repeated = assembler.repeats.counted_once.notice("equal-rows", repeated_message);
    assembler
        .summary
        .notices
        .extend(repeated.map(|it| if has_choice { with_remedy(it) } else { it }));
    let extra_line_message = "these lines repeat a declaration line, and count as a further one";
    assembler.summary.notices.extend(
        assembler
            .repeats
            .additional_lines
            .notice("equal-lines", extra_line_message)
            .map(with_remedy),
    );
    let formatted_message = "references are read as shown; a record that an earlier release filed under the stored number \
                     would be filed a second time";
    if !assembler.layout.has_declarations {
        assembler
            .summary
            .notices
            .extend(assembler.formatted_references.notice("shown-references", formatted_message));
    }
    assembler.summary.notices.extend(assembler.doubts.notices());
    let Layout { units, binding, .. } = &assembler.layout;
    assembler.tally.finish(units, binding, &mut assembler.summary);
    Ok(assembler.summary)
}

/// Groups the rows of a table into records.
struct RecordAssembler {
    layout: Layout,
    columns: Arc<[String]>,
    /// The rows of the record that is being assembled.
    group: Option<Group>,
    /// The first row of each reference, and the length of its spelling there. The key is the
    /// reference's digest, so that memory use does not depend on its length.
    first_places: BTreeMap<[u8; 16], (Place, usize)>,
    repeats: Repeats,
    doubts: Doubts,
    tally: Tally,
    /// References that a spreadsheet displays differently from their stored number.
    formatted_references: Examples,
    stray_detector: Option<StrayRowDetector>,
    reference_generator: Option<ReferenceGenerator>,
    summary: Summary,
}

impl RecordAssembler {
    fn new(layout: Layout, head: Head, mut notices: Vec<Notice>) -> RecordAssembler {
        notices.extend(derived::notice(&layout.binding, &head.headings));
        let fields = &layout.binding.fields;
        let unread = &layout.binding.unread;
        let summary = Summary {
            head,
            columns: fields.iter().map(|it| (it.name.clone(), it.column.clone())).collect(),
            unread: unread.iter().map(|it| it.1.clone()).filter(|it| !it.is_empty()).collect(),
            notices,
            amounts: Vec::new(),
            unit_questions: Vec::new(),
            rows: 0,
            incomplete: BTreeSet::new(),
        };
        let columns = fields.iter().map(|it| it.column.clone()).collect();
        RecordAssembler {
            reference_generator: fields[layout.key_index]
                .hashed_columns()
                .map(ReferenceGenerator::new),
            stray_detector: layout.has_declarations.then(|| StrayRowDetector::new(&layout)),
            layout,
            columns,
            group: None,
            first_places: BTreeMap::new(),
            repeats: Repeats::default(),
            doubts: Doubts::default(),
            tally: Tally::default(),
            formatted_references: Examples::default(),
            summary,
        }
    }

    /// Adds a row. Returns the previous record if this row starts another.
    fn add(&mut self, mut row: Row) -> Option<Result<Record, RefusedRecord>> {
        if row.kind == RowKind::Note || self.layout.binding.skips(&row) {
            return None;
        }
        let mut no_record_error = None;
        if let Some(reference_generator) = self.reference_generator.as_mut() {
            no_record_error = derived::check_row(&self.layout.binding, &row);
            reference_generator.append(&self.layout.binding, &mut row);
        }
        let row = &row;
        self.summary.rows += 1;
        let place = self.layout.binding.place(row);
        for index in self.layout.binding.fields[self.layout.key_index].columns() {
            if let Cell::Formatted(it) = &row.cells[*index] {
                self.formatted_references
                    .add(format_args!("{:?} (stored as {})", it.text, it.value));
            }
        }
        let reference = self.layout.reference(row);
        let stray_errors =
            self.stray_detector.as_mut().map(|it| it.add(&self.layout, row, reference.as_deref()));
        let [previous_group_error, current_error] = stray_errors.unwrap_or_default();
        if let Some(group) = &mut self.group {
            group.errors.extend(previous_group_error);
        }
        let finished = self.group.take_if(|it| reference.is_none() || it.reference != reference);
        let mut group = self.group.take().unwrap_or_else(|| self.start_group(reference, place));
        group.errors.extend(current_error.into_iter().chain(no_record_error));
        self.tally.sample(&self.layout.units, &self.layout.binding, row);
        group.add(place, self.layout.tree(row, &mut self.doubts, &mut self.tally));
        self.group = Some(group);
        finished.map(|it| self.finish(it))
    }

    fn finish(&mut self, group: Group) -> Result<Record, RefusedRecord> {
        let mut record = group.finish(
            &self.columns,
            self.layout.binding.mapping.equal_rows,
            &mut self.repeats,
            self.layout.has_declarations,
        )?;
        if self.layout.edits_conveyances() {
            conveyances::remove_repeats(&mut record);
        }
        Ok(record)
    }

    fn start_group(&mut self, reference: Option<String>, place: Place) -> Group {
        let mut group = Group::new(reference, place);
        let Some(reference) = &group.reference else { return group };
        // Declarations are not stored, so two spellings of a reference do no harm there.
        let key = match self.layout.has_declarations {
            true => reference.clone(),
            false => without_zero_fractions(reference),
        };
        let digest =
            *sha256(&[key.as_bytes()]).as_bytes().first_chunk().expect("a hash has 32 bytes");
        let (first, length) = *self.first_places.entry(digest).or_insert((place, reference.len()));
        if first != place {
            self.summary.incomplete.insert(first);
            let reason = format!("is also on line {first}, so neither row is used");
            let hint = match length == reference.len() {
                true => {
                    "sort the table by this column: only adjacent rows are merged into one record"
                }
                false => "write each number in one way: 12 and 12.0 are the same reference",
            };
            let column = &self.columns[self.layout.key_index];
            let error = misread(reason, hint).with_code("repeated-reference");
            group.errors.push(RowError::for_cell(place, column, reference, error));
        }
        group
    }
}
