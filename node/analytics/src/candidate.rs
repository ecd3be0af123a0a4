//! The models that a review (an evaluation on the member's control results) tests. The review runs
//! a built-in model itself, and reads the scores of an external model from the control results.

use precinto_protocol::aeo::Date;
use serde::{Deserialize, Serialize};

use crate::{
    ControlResult, Model, ModelError, Window,
    card::{Card, Evaluation},
};

/// A model that runs outside the node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct External {
    /// The name under which the model's scores are stored in control results; empty for a model
    /// that is not registered yet.
    pub name: String,
    /// The day after the newest control in the model's training manifest, as days since 1970. The
    /// model was not trained on any case that begins on or after this day.
    pub unseen_from: u32,
    /// The review's verdict ignores controls before this Unix time in milliseconds.
    pub judged_from_ms: u64,
    /// The test on the model's card.
    pub evaluation: Option<Box<Evaluation>>,
}

impl External {
    /// Returns a model that is not tested itself, but has selected controls of a test.
    pub fn selector(name: &str) -> External {
        External { name: name.into(), unseen_from: 0, judged_from_ms: 1, evaluation: None }
    }

    /// Returns a function that says whether a control counts for the verdict. The verdict begins
    /// with the first of `controls` that is late enough and names the model. A risk system changes
    /// to a new model some time after its registration, so earlier controls lack its scores.
    pub(crate) fn verdict_filter(
        &self,
        controls: &[ControlResult],
    ) -> impl Fn(&ControlResult) -> bool {
        let times = controls.iter().filter(|it| self.is_named_by(it)).map(|it| it.controlled_ms);
        let start_ms = times.filter(|it| *it >= self.judged_from_ms).min().unwrap_or(u64::MAX);
        move |control| control.controlled_ms >= start_ms && self.can_have_score(control)
    }

    fn is_named_by(&self, control: &ControlResult) -> bool {
        control.named_models().any(|it| it == self.name)
    }

    /// Whether a control can have a score of this model. A result has room for one model, so it
    /// lacks no score if it names a predecessor or a successor. Supplied scores have no such limit.
    pub(crate) fn can_have_score(&self, control: &ControlResult) -> bool {
        let names_no_model = control.named_models().next().is_none();
        !self.reads_stored_scores() || names_no_model || self.is_named_by(control)
    }

    /// Whether the scores come from the control results, and were not supplied with the request.
    pub(crate) fn reads_stored_scores(&self) -> bool {
        self.judged_from_ms > 0
    }
}

/// The metadata needed to review a registered model. The file of a built-in model is passed
/// separately.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum ModelDescription {
    /// The card of a built-in model.
    BuiltIn(Box<Card>),
    /// An external model.
    External(External),
}

/// A model under review.
pub enum Candidate {
    /// A built-in model, with its card if it has one.
    BuiltIn(Box<Model>, Option<Box<Card>>),
    /// An external model.
    External(External),
}

/// Returns the first day after the card's training period.
pub(crate) fn day_after_training(card: &Card) -> Date {
    Date::parse(&card.data.until).map_or(Date(0), |it| Date(it.0 + 1))
}

impl ModelDescription {
    /// Returns the model. `file` is ignored for an external one.
    ///
    /// # Errors
    /// If a built-in model's file is invalid.
    pub fn load(self, file: &[u8]) -> Result<Candidate, ModelError> {
        Ok(match self {
            ModelDescription::BuiltIn(card) => {
                Candidate::BuiltIn(Box::new(Model::read(file)?.with_card(&card)?), Some(card))
            }
            ModelDescription::External(external) => Candidate::External(external),
        })
    }

    pub(crate) fn card(&self) -> Option<&Card> {
        if let ModelDescription::BuiltIn(card) = self { Some(card) } else { None }
    }

    pub(crate) fn first_day_after_training(&self) -> Date {
        match self {
            ModelDescription::BuiltIn(card) => day_after_training(card),
            ModelDescription::External(external) => Date(external.unseen_from),
        }
    }
}

impl Candidate {
    /// Returns the model's name; empty for a file without a card.
    pub fn name(&self) -> &str {
        match self {
            Candidate::BuiltIn(_, card) => card.as_ref().map_or("", |it| &it.reference),
            Candidate::External(external) => &external.name,
        }
    }

    /// Returns `model risk/1`, or `model` if the model has no name.
    pub(crate) fn title(&self) -> String {
        format!("model {}", self.name()).trim_end().into()
    }

    /// Returns the test on the model's card, if it is conclusive.
    pub(crate) fn evaluation(&self) -> Option<&Evaluation> {
        match self {
            Candidate::BuiltIn(_, card) => card.as_ref()?.conclusive_evaluation(),
            Candidate::External(external) => external.evaluation.as_deref(),
        }
    }

    fn card(&self) -> Option<&Card> {
        if let Candidate::BuiltIn(_, card) = self { card.as_deref() } else { None }
    }

    pub(crate) fn model(&self) -> Option<&Model> {
        if let Candidate::BuiltIn(model, _) = self { Some(model) } else { None }
    }

    pub(crate) fn window(&self) -> Window {
        self.model().map_or(Window::All, Model::window)
    }

    pub(crate) fn external(&self) -> Option<&External> {
        if let Candidate::External(external) = self { Some(external) } else { None }
    }

    /// Returns the first day after the model's training period.
    pub(crate) fn first_day_after_training(&self) -> Date {
        let external = self.external().map(|it| Date(it.unseen_from));
        external.or(self.card().map(day_after_training)).unwrap_or(Date(0))
    }

    /// Returns the holdout model and the first day of its test period. The holdout model was
    /// trained without that period, and the card reports its evaluation.
    pub(crate) fn holdout(&self) -> Option<&(Box<Model>, Date)> {
        self.model()?.holdout.as_ref()
    }
}
