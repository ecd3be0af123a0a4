//! Tables whose rows are records: one column for each field, named by its place in the document.

mod layout;
mod merging;
mod shape;
#[cfg(test)]
mod tests;
mod tree;
mod value;

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    io::{Read, Seek},
    sync::Arc,
};

use precinto_protocol::hash::sha256;
use precinto_records::RecordType;
use precinto_tabular::{Error, Head, Row};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::{layout::Layout, merging::Group, shape::Shape, tree::Tree};
use crate::{Mapping, RowError, problem::misread};

/// A document that was built from one row or from several. It has not been checked against its schema.
#[derive(Debug)]
pub struct Record {
    /// Lines of the rows.
    pub lines: Vec<u64>,
    /// The document, possibly without the fields that the node fills in.
    pub document: Value,
    tree: Tree,
    columns: Arc<[String]>,
}

impl Record {
    /// Returns the cells from which the document's values come.
    pub fn origins(&self) -> Origins {
        let mut cells = Vec::new();
        self.tree.each_origin(String::new(), &mut |pointer, origin| {
            cells.push((pointer, origin.line, self.columns[origin.field].clone()));
        });
        Origins { first_line: self.lines[0], cells }
    }

    /// Returns the result of [`Origins::locate`].
    pub fn locate(&self, pointer: &str) -> (u64, String) {
        self.origins().locate(pointer)
    }
}

/// The cells from which the values of a document come.
#[derive(Debug, Serialize, Deserialize)]
pub struct Origins {
    first_line: u64,
    /// JSON pointer, line and column of each value.
    cells: Vec<(String, u64, String)>,
}

impl Origins {
    /// Returns the line and the column of a JSON pointer into the document. For a field that has no cell, the line is
    /// the first of its nearest values, and the column is the field's name.
    pub fn locate(&self, pointer: &str) -> (u64, String) {
        let shared = |other: &str| {
            other.split('/').zip(pointer.split('/')).take_while(|(a, b)| a == b).count()
        };
        match self.cells.iter().min_by_key(|(at, line, _)| (Reverse(shared(at)), *line)) {
            Some((at, line, column)) if shared(at) == at.split('/').count() => {
                (*line, column.clone())
            }
            nearest => {
                (nearest.map_or(self.first_line, |it| it.1), pointer.trim_start_matches('/').into())
            }
        }
    }
}

/// The rows of a record that cannot be built.
#[derive(Debug)]
pub struct Refused {
    /// Lines of the rows.
    pub lines: Vec<u64>,
    /// The errors, by line.
    pub errors: Vec<RowError>,
}

/// The result of reading a whole table.
#[derive(Debug)]
pub struct Summary {
    /// The form of the file.
    pub head: Head,
    /// Each field with the heading of its column.
    pub columns: Vec<(String, String)>,
    /// Headings of the columns that the mapping does not use.
    pub unread: Vec<String>,
    /// Number of rows.
    pub rows: u64,
    /// First lines of the records whose reference appears again further down. These records are incomplete, and must
    /// not be filed.
    pub spoiled: BTreeSet<u64>,
}

/// Returns the fields of a record type, each with whether a table must supply it.
pub fn fields(record_type: RecordType) -> Vec<(String, bool)> {
    let shape = Shape::of(record_type);
    let required = layout::missing(record_type, &shape, &[]);
    shape.names().into_iter().map(|name| (name.clone(), required.contains(&name))).collect()
}

/// Passes each record of a table to `see`. Adjacent rows with one reference are one record.
///
/// # Errors
/// If the file cannot be read, its columns do not fit, or it has no rows; and any error of `see`.
pub fn read<E: From<Error>>(
    input: impl Read + Seek,
    record_type: RecordType,
    mapping: &Mapping,
    mut see: impl FnMut(Result<Record, Refused>) -> Result<(), E>,
) -> Result<Summary, E> {
    let shape = Shape::of(record_type);
    let is_known =
        |it: &str| mapping.is_known(it, |it| shape.find(it).map(|it| shape::name(&it.0)));
    let start =
        |head: Head| Ok(Reader::new(Layout::new(record_type, &shape, mapping, &head)?, head));
    let row = |reader: &mut Reader, row: Row| reader.add(&row).map_or(Ok(()), &mut see);
    let reader = precinto_tabular::read::<_, E>(input, &mapping.options()?, is_known, start, row)?;
    let Some(last) = reader.group else {
        return Err(
            Error::new("no-rows", "the table has no rows", "add rows below the headings").into()
        );
    };
    see(last.finish(&reader.columns))?;
    Ok(reader.summary)
}

struct Reader {
    layout: Layout,
    columns: Arc<[String]>,
    group: Option<Group>,
    /// The first line of each reference, by a digest, so that memory does not depend on the references' length.
    first_lines: BTreeMap<[u8; 16], u64>,
    summary: Summary,
}

impl Reader {
    fn new(layout: Layout, head: Head) -> Reader {
        let (fields, unread) = (&layout.binding.fields, &layout.binding.unread);
        let summary = Summary {
            head,
            columns: fields.iter().map(|it| (it.name.clone(), it.column.clone())).collect(),
            unread: unread.iter().map(|it| it.1.clone()).filter(|it| !it.is_empty()).collect(),
            rows: 0,
            spoiled: BTreeSet::new(),
        };
        let columns = fields.iter().map(|it| it.column.clone()).collect();
        Reader { layout, columns, group: None, first_lines: BTreeMap::new(), summary }
    }

    /// Adds a row. Returns the previous record if this row starts another.
    fn add(&mut self, row: &Row) -> Option<Result<Record, Refused>> {
        self.summary.rows += 1;
        let reference = self.layout.reference(row);
        let finished = self.group.take_if(|it| reference.is_none() || it.reference != reference);
        let mut group = self.group.take().unwrap_or_else(|| self.begin(reference, row.line));
        group.add(row.line, self.layout.tree(row));
        self.group = Some(group);
        finished.map(|it| it.finish(&self.columns))
    }

    fn begin(&mut self, reference: Option<String>, line: u64) -> Group {
        let mut group = Group::new(reference);
        let Some(reference) = &group.reference else { return group };
        let digest =
            *sha256(&[reference.as_bytes()]).as_bytes().first_chunk().expect("a hash has 32 bytes");
        let first = *self.first_lines.entry(digest).or_insert(line);
        if first != line {
            self.summary.spoiled.insert(first);
            let reason = format!("is also on line {first}, so neither row is filed");
            let hint =
                "sort the table by this column: only adjacent rows are merged into one record";
            let column = &self.columns[self.layout.key];
            group.errors.push(RowError::of_cell(line, column, reference, misread(reason, hint)));
        }
        group
    }
}
