//! Reads the cells of a row that belong to [conveyance lists](crate::records::conveyances).

use precinto_tabular::{Cell, Misread, Row};
use serde_json::Value;

use super::Layout;
use crate::{
    Notice, country,
    problem::{Examples, shortened},
    records::conveyances::{ValueKind, Values},
    steps::is_bare_number,
};

/// The cells of conveyance lists that the user should check, although they refuse no row.
#[derive(Default)]
pub(in crate::records) struct Doubts {
    /// Cells of declarations that were not read completely.
    unread_cells: Examples,
    /// The headings of the columns in which a value is stored as a number.
    numeric_columns: Vec<String>,
}

impl Doubts {
    pub(super) fn add_unread(&mut self, row: &Row, column: &str, text: &str) {
        let text = shortened(text);
        self.unread_cells.add(format_args!("line {} {column:?} {text:?}", row.line));
    }

    pub(in crate::records) fn notices(&self) -> impl Iterator<Item = Notice> {
        let mut columns = Examples::default();
        self.numeric_columns.iter().for_each(|it| columns.add(format_args!("{it:?}")));
        let unread = "these cells are unclear or damaged, so the screening may miss their values";
        let numeric = "these columns store codes as numbers, which may have lost leading zeros";
        [self.unread_cells.notice("unread-cells", unread), columns.notice("numeric-codes", numeric)]
            .into_iter()
            .flatten()
    }
}

impl Layout {
    /// Reads a cell of a conveyance list. The value is an array if the cell has several values. A
    /// declaration gets the values that are certain, and no error.
    pub(super) fn conveyance_value(
        &self,
        (row, field): (&Row, usize),
        cell: &Cell,
        doubts: &mut Doubts,
    ) -> Result<Option<Value>, Misread> {
        let bound = &self.binding.fields[field];
        let Some(kind) = ValueKind::of(&bound.name) else {
            let is_country = self.has_declarations && bound.name.ends_with("/country");
            let code = is_country.then(|| country(cell.text())).flatten().map(Value::from);
            let value = self.value(&self.fields[field].1, cell);
            return if self.has_declarations { Ok(code.or(value.ok())) } else { value.map(Some) };
        };
        let Values { mut texts, error } = kind.read(cell);
        let is_implausible =
            self.ambiguous_fields.contains(&bound.name) && !kind.resembles(cell.text());
        if is_implausible {
            texts.clear();
        }
        match error {
            Some(error) if !self.has_declarations => return Err(error),
            None if !is_implausible => {}
            _ => doubts.add_unread(row, &bound.column, cell.text()),
        }
        if is_bare_number(cell)
            && kind.may_start_with_zero()
            && !texts.is_empty()
            && !doubts.numeric_columns.contains(&bound.column)
        {
            doubts.numeric_columns.push(bound.column.clone());
        }
        Ok(match texts[..] {
            [] => None,
            [text] => Some(text.into()),
            _ => Some(texts.into()),
        })
    }
}
