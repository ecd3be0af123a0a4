//! Finds declarations that may be incomplete because an adjacent row has no readable reference.
//! Without that row, the declaration's score may be far too low.

use precinto_tabular::{Row, RowKind};

use crate::{
    RowError,
    records::{conveyances, layout::Layout},
};

/// Detects *stray* rows: rows without a readable reference that may belong to an adjacent
/// declaration. Each row is compared with the row above it.
pub(in crate::records) struct StrayRowDetector {
    /// The columns whose values are the same in all rows of a declaration, excluding the reference
    /// column.
    common_columns: Vec<usize>,
    /// Index of the column with the declaration's line numbers.
    line_number_column: Option<usize>,
    /// The previous row, with its reference.
    previous: Option<(Row, Option<String>)>,
}

impl StrayRowDetector {
    pub(in crate::records) fn new(layout: &Layout) -> StrayRowDetector {
        let fields = &layout.binding.fields;
        let common_fields = fields.iter().enumerate().filter(|(index, field)| {
            *index != layout.key_index
                && !field.name.starts_with("lines/")
                && !field.name.starts_with("identifiers/")
                && !conveyances::contains(&field.name)
        });
        let line_field = fields.iter().find(|it| it.name == "lines/0/line");
        StrayRowDetector {
            common_columns: common_fields.flat_map(|(_, it)| it.columns()).copied().collect(),
            line_number_column: line_field.and_then(|it| it.columns().first().copied()),
            previous: None,
        }
    }

    /// Processes the next row. Returns two optional errors: for the previous row's declaration, and
    /// for this row's declaration.
    pub(in crate::records) fn add(
        &mut self,
        layout: &Layout,
        row: &Row,
        reference: Option<&str>,
    ) -> [Option<RowError>; 2] {
        let previous = self.previous.replace((row.clone(), reference.map(str::to_owned)));
        let Some((previous_row, previous_reference)) =
            previous.filter(|(_, previous_reference)| previous_reference.as_deref() != reference)
        else {
            return [None, None];
        };
        let lower_row_is_line_one =
            self.line_number_column.is_some_and(|index| row.cells[index].text() == "1");
        let stray_error = |stray: &Row,
                           stray_reference: Option<&str>,
                           neighbour: &Row,
                           neighbour_reference: Option<&str>| {
            let neighbour_reference = neighbour_reference?;
            let filled_columns = || {
                self.common_columns.iter().copied().filter(|index| !stray.cells[*index].is_empty())
            };
            let may_belong = match (&stray.problem, stray_reference) {
                _ if stray.kind == RowKind::Title => false,
                // In a malformed row, cells may have shifted, so search every column for the
                // reference.
                (Some(_), _) => stray.cells.iter().any(|it| it.text() == neighbour_reference),
                (None, Some(_)) => false,
                // A row without a reference might belong to its neighbour's declaration if its
                // values in `common_columns` equal the neighbour's. A row in which all those
                // columns are empty can belong only to the declaration above it.
                (None, None) => {
                    !lower_row_is_line_one
                        && filled_columns()
                            .all(|index| stray.cells[index].text() == neighbour.cells[index].text())
                        && (stray.position > neighbour.position
                            || filled_columns().next().is_some())
                }
            };
            may_belong.then(|| {
                let reason = format!(
                    "the row has no readable reference, and may be a line of {neighbour_reference}"
                );
                let hint = "write the reference in every row, or merge its cells";
                RowError::for_row(layout.binding.place(stray), reason, hint)
            })
        };
        let previous_reference = previous_reference.as_deref();
        [
            stray_error(row, reference, &previous_row, previous_reference),
            stray_error(&previous_row, previous_reference, row, reference),
        ]
    }
}
