//! Finds the rows that may be no records, so that a draft can name them.

use precinto_tabular::Row;

use crate::problem::Examples;

/// A subtotal without a label is recognized only after at least this many rows.
const MIN_SUMMED_ROWS: usize = 3;

/// The relative difference from a sum that a table's rounding explains.
const ROUNDING: f64 = 0.001;

/// The lines of such rows.
#[derive(Default)]
pub(super) struct StrayRows {
    totals: Examples,
    lone_texts: Examples,
    /// The sum of each column since the last stray row, and the number of rows in the sums.
    sums: Vec<f64>,
    summed_rows: usize,
}

impl StrayRows {
    pub(super) fn add(&mut self, row: &Row) {
        let numbers = Vec::from_iter(row.cells.iter().map(|it| it.text().parse().unwrap_or(0.0)));
        self.sums.resize(numbers.len(), 0.0);
        if row.mentions_total() || self.equals_sums(&numbers) {
            self.totals.add(row.line);
        } else if row.is_lone_text() {
            self.lone_texts.add(row.line);
        } else {
            self.sums.iter_mut().zip(numbers).for_each(|(sum, number)| *sum += number);
            self.summed_rows += 1;
            return;
        }
        self.sums.clear();
        self.summed_rows = 0;
    }

    /// Whether most of a row's `numbers` are the sums of the rows above it.
    fn equals_sums(&self, numbers: &[f64]) -> bool {
        let pairs = numbers.iter().zip(&self.sums).filter(|(number, _)| **number > 0.0);
        let equal = pairs.clone().filter(|(number, sum)| (*number - *sum).abs() <= ROUNDING * *sum);
        self.summed_rows >= MIN_SUMMED_ROWS && 2 * equal.count() > pairs.count()
    }

    /// Returns a sentence for each kind of row that the table has.
    pub(super) fn describe(&self) -> Vec<String> {
        let totals = "these lines may be totals; remove each total from the file";
        let lone_texts = "these lines seem to be subheadings or notes, which you must remove or leave out with --skip-bad";
        let notices =
            [self.totals.notice("notes", totals), self.lone_texts.notice("notes", lone_texts)];
        notices.into_iter().flatten().map(|it| it.detail).collect()
    }
}
