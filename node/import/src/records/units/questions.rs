//! The question that a mapping answers for each column of amounts: in which unit are its numbers?

use precinto_tabular::{Cell, Head, Misread, Remedy};

use super::{RecordUnit, scale, symbol};
use crate::{
    Binding, Notice,
    binding::BoundField,
    problem::misread,
    records::shape::{Shape, field_name},
};

/// The code of the error for a column whose unit is open.
pub(crate) const UNKNOWN_UNIT: &str = "unknown-unit";

/// The units that a question offers, if they convert to the record's unit.
const METRIC_UNITS: [&str; 5] = ["KGM", "TNE", "GRM", "LTR", "MLT"];

/// The powers of ten that a question offers for any other unit, and for money.
const MULTIPLES: [i8; 3] = [0, 3, 6];

/// Maximum number of a file's titles that a question shows.
const MAX_TITLES: usize = 20;

/// Maximum number of characters of each title.
const MAX_TITLE_CHARS: usize = 200;

/// The number in a question about a column that has no number yet.
const DEFAULT_SAMPLE: &str = "1";

/// The question about the unit of one column. The answer is the `scale` of the column's field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitQuestion {
    /// Name of the field.
    pub field: String,
    /// Heading of the column.
    pub column: String,
    /// The texts that may state the unit: those beside the column's heading, and the file's titles.
    pub titles: Vec<String>,
    /// A number of the column, as the file has it.
    pub sample: String,
    /// Whether a mapping with `stated_units` must answer. A column needs no answer if its heading
    /// is the field's name, or if another column has its units.
    pub is_required: bool,
    /// The usual answers.
    pub choices: Vec<UnitChoice>,
}

/// One meaning that the numbers of a column may have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitChoice {
    /// The `scale` that states this meaning.
    pub scale: i8,
    /// The code of the unit or the currency, unless the rows state it or the mapping lacks it.
    pub unit: Option<String>,
    /// The power of ten by which the numbers count `unit`: 3 for thousands, and 6 for millions.
    pub power: i8,
}

/// Returns the usual meanings of a number that is stored in `record_unit`.
pub(super) fn choices(record_unit: Option<&str>) -> Vec<UnitChoice> {
    let others = METRIC_UNITS.into_iter().filter(|it| Some(*it) != record_unit);
    let convertible = |unit: &str| {
        Some(UnitChoice { scale: scale(unit, record_unit?)?, unit: Some(unit.into()), power: 0 })
    };
    let metric: Vec<_> = record_unit.into_iter().chain(others).filter_map(convertible).collect();
    let multiple = |power| UnitChoice { scale: power, unit: record_unit.map(Into::into), power };
    if metric.len() > 1 { metric } else { MULTIPLES.map(multiple).into() }
}

/// Returns the number in a cell, if it can show the effect of a unit. Zero and prose cannot.
pub(in crate::records) fn sample_of(cell: &Cell) -> Option<&str> {
    let text = if let Cell::Formatted(shown) = cell { &shown.value } else { cell.text() };
    let is_number = text.contains(|it: char| it.is_numeric() && it != '0')
        && !text.contains(char::is_alphabetic);
    (is_number && text.len() <= MAX_TITLE_CHARS).then_some(text)
}

/// Returns the texts above the headings of a file, as far as a question shows them.
pub(crate) fn titles(head: &Head) -> Vec<String> {
    head.titles.iter().take(MAX_TITLES).map(|(_, text)| shortened_title(text)).collect()
}

fn shortened_title(text: &str) -> String {
    text.replace(char::is_control, " ").chars().take(MAX_TITLE_CHARS).collect()
}

/// Quotes texts of a file. The format `{:?}` would escape the vowel signs of scripts such as Thai.
fn quoted<'a>(texts: impl IntoIterator<Item = &'a String>) -> String {
    let quote = |text: &String| format!("\"{}\"", text.replace(char::is_control, " "));
    Vec::from_iter(texts.into_iter().map(quote)).join(", ")
}

impl UnitChoice {
    /// Returns the meaning of `number` in words, such as `412 t` or `412 thousand USD`.
    pub fn describe(&self, number: &str) -> String {
        let multiplier = match self.power {
            3 => " thousand",
            6 => " million",
            _ => "",
        };
        format!("{number}{multiplier} {}", self.unit.as_deref().map_or("units".into(), symbol))
    }
}

impl UnitQuestion {
    /// Returns the question about a field, if it takes masses, quantities or money from a column.
    pub(in crate::records) fn new(
        shape: &Shape,
        head: &Head,
        binding: &Binding,
        field: &BoundField,
    ) -> Option<UnitQuestion> {
        let column = *field.columns().first()?;
        let bound = |name: &str| binding.fields.iter().find(|it| it.name == name);
        let constant = |name: &str| {
            Some(bound(name)?.rule().value?.as_str()?.to_owned()).filter(|it| !it.is_empty())
        };
        let record = RecordUnit::of(&field.name, constant)?;
        let unit_source = record.unit_field.as_deref().and_then(bound);
        let has_unit_column = unit_source.is_some_and(|it| !it.columns().is_empty());
        let has_own_heading =
            shape.find(&field.column).is_some_and(|(path, _)| field_name(&path) == field.name);
        let captions = binding.captions(column).into_iter().filter(|it| !it.is_empty());
        let mut titles = if has_own_heading { Vec::new() } else { titles(head) };
        for caption in captions.map(shortened_title) {
            titles.extend((!titles.contains(&caption)).then_some(caption));
        }
        Some(UnitQuestion {
            field: field.name.clone(),
            column: field.column.clone(),
            titles,
            sample: DEFAULT_SAMPLE.into(),
            is_required: !has_own_heading && !has_unit_column,
            choices: choices(record.code.as_deref()),
        })
    }

    /// Returns the question as a sentence, followed by the titles.
    pub fn describe(&self) -> String {
        let column = quoted([&self.column]);
        format!("what does {} mean in the column {column}?{}", self.sample, about(&self.titles))
    }

    /// Returns the advice on how to answer, with `number` as the example.
    pub(crate) fn hint(&self, number: &str) -> String {
        format!(
            "set the `scale` of {} in the mapping: {}. Convert the column if it has another unit",
            self.field,
            self.answers(number)
        )
    }

    fn answers(&self, number: &str) -> String {
        let answer = |it: &UnitChoice| format!("{} for {}", it.scale, it.describe(number));
        Vec::from_iter(self.choices.iter().map(answer)).join(", ")
    }

    pub(crate) fn remedy(&self) -> Box<Remedy> {
        Remedy::new("fields", &[&self.field])
    }

    /// Returns the error of a cell whose column lacks the answer.
    pub(super) fn unanswered(&self, cell: &Cell) -> Misread {
        let hint = self.hint(sample_of(cell).unwrap_or(DEFAULT_SAMPLE));
        misread("has no unit in the mapping", hint)
            .with_code(UNKNOWN_UNIT)
            .with_remedy(self.remedy())
    }
}

/// Returns a sentence that quotes the titles, if there are any.
fn about(titles: &[String]) -> String {
    match titles {
        [] => String::new(),
        _ => format!(" The file says: {}", quoted(titles)),
    }
}

/// Returns the warning about the `open` questions, which says how to answer them.
pub(super) fn notice(open: &[&UnitQuestion], has_mark: bool) -> Option<Notice> {
    let mut titles = Vec::new();
    for title in open.iter().flat_map(|it| &it.titles) {
        titles.extend((!titles.contains(title)).then(|| title.clone()));
    }
    let columns = quoted(open.iter().map(|it| &it.column));
    let rule = |it: &&UnitQuestion| {
        let column = quoted([&it.column]);
        let answers = it.answers(&it.sample);
        format!("\"{}\" = {{ column = {column}, scale = ? }} ({answers})", it.field)
    };
    let rules = Vec::from_iter(open.iter().map(rule)).join("; ");
    let mark = if has_mark { "" } else { "`stated_units = true` at the top of a mapping, and " };
    let titles = if titles.is_empty() { String::new() } else { about(&titles) + "." };
    let detail = format!(
        "warning: no mapping states the unit of {columns}.{titles} Write {mark}under [fields] {rules}"
    );
    let notice = Notice { value: Some(columns), ..Notice::new("unstated-units", detail) };
    let fields = Vec::from_iter(open.iter().map(|it| &it.field));
    (!open.is_empty()).then(|| notice.with(Remedy::new("fields", &fields)))
}
