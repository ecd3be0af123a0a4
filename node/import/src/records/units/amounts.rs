//! Reports how each column of masses, quantities or money was read, with values from the file.

use std::collections::BTreeMap;

use precinto_tabular::Row;
use serde::Serialize;

use super::{
    UnitCheck,
    questions::{self, UnitQuestion, sample_of},
    symbol,
};
use crate::{Binding, binding::BoundField, problem::shortened, records::Summary};

/// Maximum number of a column's units for which the largest amount is reported.
const MAX_UNITS: usize = 100;

/// An amount as a record has it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Measure {
    /// The number, as a plain decimal.
    pub amount: String,
    /// The code of the unit or the currency, unless the row has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unit: Option<String>,
}

/// The way in which a column of masses, quantities or money was read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct AmountColumn {
    /// Heading of the column. Columns such as `lines/0/net_mass` and `lines/1/net_mass` are
    /// reported together, as `lines/*/net_mass`.
    pub column: String,
    /// A value of the column, as the file has it.
    pub written: String,
    /// The amount that `written` is read as.
    pub read_as: Measure,
    /// The largest amount in each unit.
    pub largest: Vec<Measure>,
    /// All of the above as a sentence.
    pub detail: String,
}

impl Measure {
    fn size(&self) -> f64 {
        self.amount.parse().unwrap_or_default()
    }

    /// Returns the amount with thousands separators and its unit, as in `9,800 kg`.
    fn describe(&self) -> String {
        let mut text = self.amount.clone();
        let integer_digits = text.find('.').unwrap_or(text.len());
        for index in (1..integer_digits).rev().filter(|it| (integer_digits - it).is_multiple_of(3))
        {
            text.insert(index, ',');
        }
        format!("{text} {}", self.unit.as_deref().map_or("without a unit".into(), symbol))
    }
}

impl AmountColumn {
    fn add(&mut self, measure: Measure) {
        match self.largest.iter().position(|it| it.unit == measure.unit) {
            Some(index) if measure.size() > self.largest[index].size() => {
                self.largest[index] = measure
            }
            None if self.largest.len() < MAX_UNITS => self.largest.push(measure),
            _ => {}
        }
    }

    fn with_detail(self) -> AmountColumn {
        let verb = if self.largest.len() > 1 { "are" } else { "is" };
        let largest = Vec::from_iter(self.largest.iter().map(Measure::describe)).join("; ");
        let detail = format!(
            "{}: {} is read as {}; the largest {verb} {largest}",
            self.column,
            self.written,
            self.read_as.describe()
        );
        AmountColumn { detail: detail.replace(char::is_control, " "), ..self }
    }
}

/// The amounts that a table has had so far. The keys are indexes of bound fields.
#[derive(Default)]
pub(in crate::records) struct Tally {
    /// The first number of each column, even if its row is refused.
    samples: BTreeMap<usize, String>,
    columns: BTreeMap<usize, AmountColumn>,
}

impl Tally {
    /// Takes the numbers that the questions quote from a row.
    pub(in crate::records) fn sample(&mut self, units: &UnitCheck, binding: &Binding, row: &Row) {
        for &index in units.questions.keys().filter(|_| row.problem.is_none()) {
            if !self.samples.contains_key(&index) {
                let cell = &row.cells[binding.fields[index].columns()[0]];
                self.samples.extend(sample_of(cell).map(|it| (index, it.into())));
            }
        }
    }

    /// Adds the amount that a row has for a field. Prose, which some fields allow, is left out.
    pub(in crate::records) fn add(
        &mut self,
        (index, field): (usize, &BoundField),
        row: &Row,
        measure: Measure,
    ) {
        let is_number = measure.amount.bytes().all(|it| it.is_ascii_digit() || it == b'.');
        if !is_number || measure.amount.parse::<f64>().is_err() {
            return;
        }
        let written = || {
            let texts = field.columns().iter().map(|it| row.cells[*it].text());
            shortened(&Vec::from_iter(texts).join(" + "))
        };
        let column = self.columns.entry(index).or_insert_with(|| AmountColumn {
            column: field.column.clone(),
            written: written(),
            read_as: measure.clone(),
            largest: Vec::new(),
            detail: String::new(),
        });
        // Zero is the same in every unit, so any other number is a better example.
        if column.read_as.size() == 0.0 && measure.size() > 0.0 {
            column.written = written();
            column.read_as = measure.clone();
        }
        column.add(measure);
    }

    /// Adds the amounts, the questions and the warning about open questions to a table's summary.
    pub(in crate::records) fn finish(
        self,
        units: &UnitCheck,
        binding: &Binding,
        summary: &mut Summary,
    ) {
        let mut open = Vec::new();
        for (index, question) in &units.questions {
            let sample = self.samples.get(index);
            if question.is_required && sample.is_some() && binding.fields[*index].scale().is_none()
            {
                open.push(summary.unit_questions.len());
            }
            let sample = sample.unwrap_or(&question.sample).clone();
            summary.unit_questions.push(UnitQuestion { sample, ..question.clone() });
        }
        let open = Vec::from_iter(open.into_iter().map(|it| &summary.unit_questions[it]));
        summary.notices.extend(questions::notice(&open, binding.mapping.stated_units));
        let mut columns = Vec::from_iter(self.columns);
        columns.sort_by_key(|(index, _)| binding.fields[*index].columns()[0]);
        // A JSON document has a column for each entry of a list, so it can have thousands.
        let mut merged: Vec<AmountColumn> = Vec::new();
        let mut positions = BTreeMap::<String, usize>::new();
        for (index, column) in columns {
            let field = &binding.fields[index];
            if field.is_matched_by_heading() {
                let pattern = with_any_entry(&field.name);
                let position = *positions.entry(pattern.clone()).or_insert(merged.len());
                if let Some(first) = merged.get_mut(position) {
                    first.column = pattern;
                    column.largest.into_iter().for_each(|it| first.add(it));
                    continue;
                }
            }
            merged.push(column);
        }
        summary.amounts = merged.into_iter().map(AmountColumn::with_detail).collect();
    }
}

/// Replaces each list index in a field's name with `*`.
fn with_any_entry(field: &str) -> String {
    let steps = field.split('/').map(|it| if it.parse::<u16>().is_ok() { "*" } else { it });
    Vec::from_iter(steps).join("/")
}
