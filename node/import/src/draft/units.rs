//! Asks for the unit of each column of amounts. A draft never proposes an answer.

use super::{Draft, Question, Sources, questions::Questions};
use crate::{
    Rule, Source,
    records::{UNKNOWN_UNIT, UnitQuestion},
};

impl Questions {
    /// Adds the questions that need an answer and have none, and answers them provisionally, so
    /// that the trial imports find the other questions about their columns.
    pub(super) fn ask_about_units(&mut self, units: &[UnitQuestion], sources: &Sources<'_>) {
        for unit in units.iter().filter(|it| it.is_required) {
            let key = sources.fields.get(&unit.field).and_then(|it| it.key.as_ref());
            let Some(Source(rule)) = key.and_then(|it| self.answers.fields.get_mut(it)) else {
                continue;
            };
            if rule.scale.is_none() {
                rule.scale = Some(0);
                // The heading may contradict the provisional answer.
                self.answers.harmless.push(unit.column.clone());
                self.add(Question {
                    code: UNKNOWN_UNIT.into(),
                    detail: unit.describe(),
                    hint: unit.hint(&unit.sample),
                    remedy: *unit.remedy(),
                });
            }
        }
    }
}

impl Draft {
    /// Gives each field with an open question an entry in the mapping, which can take the answer,
    /// and moves these questions behind those about the whole file.
    pub(super) fn prepare_unit_answers(&mut self) {
        self.questions.sort_by_key(|it| it.scaled_field().is_some());
        for field in self.fields.iter_mut().filter(|it| it.key.is_none() && it.column.is_some()) {
            if self.questions.iter().any(|it| it.scaled_field() == Some(field.name.as_str())) {
                let rule = Rule { column: field.column.clone(), ..Rule::default() };
                self.mapping.fields.insert(field.name.clone(), Source(rule));
                field.key = Some(field.name.clone());
            }
        }
    }
}
