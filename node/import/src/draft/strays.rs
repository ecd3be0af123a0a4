//! Finds the rows that may be no records, so that a draft can name them.

use precinto_tabular::Row;

use crate::problem::Examples;

/// The lines of such rows.
#[derive(Default)]
pub(super) struct StrayRows {
    totals: Examples,
    lone_texts: Examples,
}

impl StrayRows {
    pub(super) fn add(&mut self, row: &Row) {
        if row.mentions_total() {
            self.totals.add(row.line);
        } else if row.is_lone_text() {
            self.lone_texts.add(row.line);
        }
    }

    /// Returns a sentence for each kind of row that the table has.
    pub(super) fn describe(&self) -> Vec<String> {
        let totals = "these lines may be totals, which you must remove from the file";
        let lone_texts = "these lines seem to be subheadings or notes, which you must remove or leave out with --skip-bad";
        let notices =
            [self.totals.notice("notes", totals), self.lone_texts.notice("notes", lone_texts)];
        notices.into_iter().flatten().map(|it| it.detail).collect()
    }
}
