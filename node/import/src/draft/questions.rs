//! Finds the open decisions of a file. The import itself is tried, with a provisional answer to
//! each decision that stops it, so a draft asks exactly what later runs would ask one at a time.

use std::io::{Read, Seek};

use precinto_tabular::{Error, Remedy};

use serde_json::{Value, json};

use super::Subject;
use crate::{Mapping, Notice, RowError, Rule, Source};

/// Most trials. Each settles at least one option or one column.
const MAX_TRIALS: usize = 24;

/// Most entries that a question about a list offers.
const MAX_ENTRIES: usize = 50;

/// The errors of rows that show an open decision. For other errors, an option is only one possible
/// cause.
const UNDECIDED: [&str; 12] = [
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

/// A decision that the user must make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// Code of the error that the import gives without the decision.
    pub code: String,
    /// The reason to ask, for people.
    pub detail: String,
    /// Advice for the decision.
    pub hint: String,
    /// The option of the mapping that takes the answer.
    pub remedy: Remedy,
}

impl Question {
    /// Returns the question of an error that an option of the mapping settles.
    pub(super) fn of_file(error: &Error) -> Option<Question> {
        let remedy = error
            .remedy
            .as_deref()
            .filter(|it| !it.values.is_empty() && it.option != "fields")?
            .clone();
        Some(Question {
            code: error.code.into(),
            detail: error.to_string(),
            hint: error.hint.clone(),
            remedy,
        })
    }

    fn of_row(error: RowError) -> Option<Question> {
        let place = error.place();
        let RowError { field, value, reason, hint, code, remedy, .. } = error;
        let remedy = *remedy.filter(|_| UNDECIDED.contains(&&*code))?;
        let cell = if value.is_empty() { field } else { format!("{field} {value:?}") };
        Some(Question {
            code: code.into(),
            detail: format!("line {place}: {}", format!("{cell} {reason}").trim()),
            hint,
            remedy,
        })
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
        let Remedy { option, values } = question.remedy.clone();
        let is_list = question.remedy.is_list();
        match self
            .open
            .iter_mut()
            .find(|it| it.remedy.option == option && (!is_list || it.code == question.code))
        {
            None => self.open.push(question),
            Some(Question { remedy: known, .. }) => {
                let new: Vec<String> =
                    values.iter().filter(|it| !known.values.contains(it)).cloned().collect();
                if !is_list || new.is_empty() || known.values.len() >= MAX_ENTRIES {
                    return false;
                }
                known.values.extend(new);
            }
        }
        let mut answers = json!(self.answers);
        answers[&*option] = match (is_list, answers[&*option].take()) {
            (true, Value::Array(known)) => {
                known.into_iter().chain(values.into_iter().map(Value::from)).collect()
            }
            (true, _) => values.into(),
            // Only a zone has no values to choose from.
            (false, _) => values.first().map_or("UTC", String::as_str).into(),
        };
        self.answers =
            serde_json::from_value(answers).expect("a remedy names an option with its values");
        true
    }

    /// Tries the import until it raises no further question. `required` are the fields that still
    /// have no source. Returns the notices of the last trial.
    pub(super) fn find<'a>(
        &mut self,
        input: &mut (impl Read + Seek),
        subject: &dyn Subject,
        required: impl Iterator<Item = &'a str>,
    ) -> Vec<Notice> {
        // An error of one field would hide the errors of the row's other fields.
        for Source(rule) in self.answers.fields.values_mut().filter(|it| !it.0.codes.is_empty()) {
            rule.codes.entry("*".into()).or_insert("*".into());
        }
        let empty = Source(Rule { value: Some("".into()), ..Rule::default() });
        for name in required {
            self.answers.fields.insert(name.into(), empty.clone());
            // No trial can show that a column which the user has yet to choose needs a zone.
            if name == "controlled" && self.answers.zone.is_none() {
                self.add(Question {
                    code: "no-zone".into(),
                    detail: "a date, or a time without an offset, needs a time zone".into(),
                    hint: "name the zone, such as America/Montevideo".into(),
                    remedy: *Remedy::open("zone"),
                });
            }
        }
        for _ in 0..MAX_TRIALS {
            let mapping = self.answers.clone();
            let mut has_new = false;
            let mut see = |error| has_new |= Question::of_row(error).is_some_and(|it| self.add(it));
            match subject.try_reading(input, &mapping, &mut see) {
                Ok(notices) if !has_new => return notices,
                Ok(_) => {}
                Err(error) => {
                    if !Question::of_file(&error).is_some_and(|it| self.add(it)) {
                        break;
                    }
                }
            }
        }
        Vec::new()
    }
}
