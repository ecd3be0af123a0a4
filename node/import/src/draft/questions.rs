//! Finds the decisions that the user must make about a file.
//!
//! The import is tried repeatedly, with a provisional answer to each question that stops it. A
//! draft therefore asks exactly the questions that later runs would ask one at a time.

use std::io::{Read, Seek};

use precinto_tabular::{Cell, Error, Evidence, Misread, Remedy};

use serde_json::{Value, json};

use super::{DateReader, ImportTarget, Sources};
use crate::{Mapping, Notice, RowError, Rule, Source};

/// Maximum number of trial imports. Each settles at least one option or one column.
const MAX_TRIALS: usize = 24;

/// Maximum number of values in one question, for an option that takes a list of values, such as
/// `ignore`.
const MAX_ENTRIES: usize = 50;

/// Codes of the row errors that become questions, because they always need a decision. Other errors
/// can also suggest a mapping option, but their cause might simply be a wrong value.
const CODES_NEEDING_DECISION: [&str; 12] = [
    "ambiguous-date",
    "ambiguous-number",
    "equal-row",
    "hidden-row",
    "no-heading",
    "no-zone",
    "placeholder",
    "serial-date",
    "struck-row",
    "subheading",
    "two-digit-year",
    "unknown-field",
];

/// The option that answers a question about the unit of an amount. The remedy's only value is the
/// amount's field, and the answer is the `scale` of that field.
const FIELDS: &str = "fields";

/// A decision that the user must make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// Code of the error that the import gives without the decision.
    pub code: String,
    /// A human-readable reason for the question.
    pub detail: String,
    /// Advice for the decision.
    pub hint: String,
    /// The mapping option in which the user gives the answer.
    pub remedy: Remedy,
}

impl Question {
    /// Returns the field whose `scale` answers this question, if the question concerns a unit.
    pub fn scaled_field(&self) -> Option<&str> {
        self.remedy.values.first().filter(|_| self.remedy.option == FIELDS).map(String::as_str)
    }

    /// Converts a file error into a question, if a mapping option can resolve the error.
    pub(super) fn from_file_error(error: &Error) -> Option<Question> {
        let remedy = error
            .remedy
            .as_deref()
            .filter(|it| !it.values.is_empty() && it.option != FIELDS)?
            .clone();
        Some(Question {
            code: error.code.into(),
            detail: error.to_string(),
            hint: error.hint.clone(),
            remedy,
        })
    }

    fn from_row_error(error: RowError) -> Option<Question> {
        let place = error.place();
        let RowError { field, value, reason, hint, code, remedy, .. } = error;
        let cell = if value.is_empty() { field } else { format!("{field} {value:?}") };
        let detail = format!("line {place}: {}", format!("{cell} {reason}").trim());
        Question::new(&code, detail, hint, *remedy?)
    }

    /// Creates a question from the error of a value, unless the value may simply be wrong.
    fn new(code: &str, detail: String, hint: String, remedy: Remedy) -> Option<Question> {
        let needs_decision = CODES_NEEDING_DECISION.contains(&code) || remedy.option == FIELDS;
        needs_decision.then(|| Question { code: code.into(), detail, hint, remedy })
    }
}

/// The open decisions, and a mapping with a provisional answer to each.
pub(super) struct Questions {
    pub open: Vec<Question>,
    pub answers: Mapping,
}

impl Questions {
    /// Adds a question, and answers it provisionally. Returns whether the question is new.
    pub(super) fn add(&mut self, question: Question) -> bool {
        // The error of a unit hides no other cell's error, so the trials can continue without an
        // answer.
        if question.scaled_field().is_some() {
            let is_new = self.open.iter().all(|it| it.remedy != question.remedy);
            self.open.extend(is_new.then_some(question));
            return is_new;
        }
        let Remedy { option, values } = question.remedy.clone();
        let is_list = question.remedy.is_list();
        match self
            .open
            .iter_mut()
            .find(|it| it.remedy.option == option && (!is_list || it.code == question.code))
        {
            None => self.open.push(question),
            Some(Question { remedy: existing, .. }) => {
                let new_values: Vec<String> =
                    values.iter().filter(|it| !existing.values.contains(it)).cloned().collect();
                if !is_list || new_values.is_empty() || existing.values.len() >= MAX_ENTRIES {
                    return false;
                }
                existing.values.extend(new_values);
            }
        }
        let mut answers = json!(self.answers);
        answers[&*option] = match (is_list, answers[&*option].take()) {
            (true, Value::Array(existing)) => {
                existing.into_iter().chain(values.into_iter().map(Value::from)).collect()
            }
            (true, _) => values.into(),
            // Answer with the first choice. Only the `zone` option offers no choices, so the
            // fallback is UTC.
            (false, _) => values.first().map_or("UTC", String::as_str).into(),
        };
        self.answers = serde_json::from_value(answers)
            .expect("every remedy names a mapping option and values that are valid for it");
        true
    }

    /// Asks the questions about a date that has no column yet, which the trial imports cannot read.
    /// Any free column with dates may become its source.
    pub(super) fn ask_about_unassigned_dates(
        &mut self,
        sources: &Sources<'_>,
        read: DateReader,
    ) -> Result<(), Error> {
        let columns = sources.free_columns.iter().filter(|it| it.has_dates());
        let mut candidates: Vec<(&str, &[(Cell, u64)])> =
            columns.map(|it| (it.name.as_str(), it.values.as_slice())).collect();
        // Without such a column, the date will be a constant, or joined from several columns.
        let plain_date = [(Cell::Text("2026-03-14".into()), 1)];
        if candidates.is_empty() {
            candidates.push(("a date such as", &plain_date));
        }
        for (name, values) in candidates {
            for _ in 0..MAX_TRIALS {
                let mut evidence = Evidence::new(self.answers.spelling(sources.head.format)?);
                values.iter().for_each(|(cell, _)| evidence.add_date(cell, 0));
                let (spelling, _) = evidence.decide();
                let mut questions = values.iter().filter_map(|(cell, _)| {
                    let Misread { code, reason, hint, remedy } = read(&spelling, cell).err()?;
                    Question::new(
                        code,
                        format!("{name} {:?} {reason}", cell.text()),
                        hint,
                        *remedy?,
                    )
                });
                if !questions.any(|it| self.add(it)) {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Tries the import until it raises no further question. Required fields that have no source
    /// yet are read as empty. Returns the notices of the last trial.
    pub(super) fn run_trial_imports<'a>(
        &mut self,
        input: &mut (impl Read + Seek),
        target: &dyn ImportTarget,
        unmapped_required_fields: impl Iterator<Item = &'a str>,
    ) -> Vec<Notice> {
        // Let untranslated codes pass through. Otherwise their errors would hide the errors in the
        // row's other fields.
        for Source(rule) in self.answers.fields.values_mut().filter(|it| !it.0.codes.is_empty()) {
            rule.codes.entry("*".into()).or_insert("*".into());
        }
        let empty_value_source = Source(Rule { value: Some("".into()), ..Rule::default() });
        for name in unmapped_required_fields {
            self.answers.fields.insert(name.into(), empty_value_source.clone());
        }
        for _ in 0..MAX_TRIALS {
            let mapping = self.answers.clone();
            let mut has_new_question = false;
            let mut visit = |error| {
                has_new_question |= Question::from_row_error(error).is_some_and(|it| self.add(it))
            };
            match target.try_reading(input, &mapping, &mut visit) {
                Ok(notices) if !has_new_question => return notices,
                Ok(_) => {}
                Err(error) => {
                    if !Question::from_file_error(&error).is_some_and(|it| self.add(it)) {
                        break;
                    }
                }
            }
        }
        Vec::new()
    }
}
