//! Finds declarations that may be incomplete because an adjacent row has no readable reference.
//! Without that row, the declaration's score may be far too low.

use precinto_tabular::{Row, RowKind};

use crate::{RowError, records::layout::Layout};

/// Compares each row with the row above it.
pub(in crate::records) struct StrayRowDetector {
    /// Columns of the fields that all rows of a declaration have in common, without the reference.
    common: Vec<usize>,
    /// Index of the column with the declaration's line numbers.
    number: Option<usize>,
    /// The previous row, with its reference.
    previous: Option<(Row, Option<String>)>,
}

impl StrayRowDetector {
    pub(in crate::records) fn new(layout: &Layout) -> StrayRowDetector {
        let fields = &layout.binding.fields;
        let common = fields.iter().enumerate().filter(|(at, it)| {
            *at != layout.key
                && !it.name.starts_with("lines/")
                && !it.name.starts_with("identifiers/")
        });
        let number = fields.iter().find(|it| it.name == "lines/0/line");
        StrayRowDetector {
            common: common.flat_map(|(_, it)| it.columns()).copied().collect(),
            number: number.and_then(|it| it.columns().first().copied()),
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
        let Some((above, earlier)) = previous.filter(|it| it.1.as_deref() != reference) else {
            return [None, None];
        };
        let is_first_line = self.number.is_some_and(|at| row.cells[at].text() == "1");
        let doubt = |stray: &Row, own: Option<&str>, other: &Row, reference: Option<&str>| {
            let reference = reference?;
            let filled = || self.common.iter().copied().filter(|at| !stray.cells[*at].is_empty());
            let may_belong = match (&stray.problem, own) {
                _ if stray.kind == RowKind::Title => false,
                // The cells may have moved to other columns.
                (Some(_), _) => stray.cells.iter().any(|it| it.text() == reference),
                (None, Some(_)) => false,
                // A row that omits all common fields continues the row above.
                (None, None) => {
                    !is_first_line
                        && filled().all(|at| stray.cells[at].text() == other.cells[at].text())
                        && (stray.position > other.position || filled().next().is_some())
                }
            };
            may_belong.then(|| {
                let reason =
                    format!("the row has no readable reference, and may be a line of {reference}");
                let hint = "write the reference in every row, or merge its cells";
                RowError::of_row(layout.binding.place(stray), reason, hint)
            })
        };
        let earlier = earlier.as_deref();
        [doubt(row, reference, &above, earlier), doubt(&above, earlier, row, reference)]
    }
}
