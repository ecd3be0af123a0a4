//! The rules for a *stand-in*: a holdout model that is tested in place of its model.
//!
//! A stand-in lacks the newest controls. A team retrains because fraud has changed in exactly those
//! controls, so a stand-in can fail where its model succeeds. It may therefore speak for a
//! retrained model, but never against it.

use crate::{
    Candidate, Judgement, Review, Verdict,
    candidate::day_after_training,
    card::{Card, Evaluation, Warning},
    evaluation::FEW_TEST_FINDINGS,
    verdict::is_clearly_below,
};

/// The code of the warning of a card or a comparison that abstains.
pub const OUTDATED_STAND_IN: &str = "outdated-stand-in";

/// Returns the cause if a comparison rests on a stand-in that cannot decide it.
pub(crate) fn objection(review: &Review, candidates: &[Candidate]) -> Option<Warning> {
    let [first, second] = candidates else { return None };
    let newer = usize::from(second.first_day_after_training() > first.first_day_after_training());
    let [retrained, other] = [newer, 1 - newer].map(|index| &candidates[index]);
    let (_, test_start) = retrained.holdout().filter(|_| review.models[newer].holdout)?;
    let has_equal_data = retrained.first_day_after_training() == other.first_day_after_training();
    let wins = review.difference.as_ref().is_some_and(|it| match newer {
        0 => it.auc.low.0 > 0.0,
        _ => it.auc.high.0 < 0.0,
    });
    let message = format!(
        "The {} has learnt from newer controls than the {}, so only controls from {} on can test it. \
         Its holdout model cannot stand in, because that model lacks the controls from {test_start} on.",
        retrained.title(),
        other.title(),
        retrained.first_day_after_training()
    );
    (!has_equal_data && !wins).then(|| Warning::new(OUTDATED_STAND_IN, message))
}

impl Judgement {
    /// Withdraws a verdict against a model that rests on its stand-in.
    pub(crate) fn limit_to_stand_in(&mut self, model: &Candidate) {
        let failures = [Verdict::NotBetterThanRandom, Verdict::WorseThanCard];
        if !failures.contains(&self.verdict) {
            return;
        }
        self.verdict = Verdict::TooFewCases;
        self.selections = None;
        self.warnings.retain(|it| failures.iter().all(|failure| it.code != failure.name()));
        self.summary = format!(
            "The {} cannot be judged on controls that it was trained on. Its holdout model does \
             poorly on them, but has not learnt from them. Test the model itself on the controls \
             from {} on.",
            model.title(),
            model.first_day_after_training()
        );
    }
}

impl Card {
    /// Returns the card's test, unless it says nothing about the model itself.
    pub fn conclusive_evaluation(&self) -> Option<&Evaluation> {
        let is_outdated = self.warnings.iter().any(|it| it.code == OUTDATED_STAND_IN);
        self.evaluation.as_ref().filter(|_| !is_outdated)
    }

    /// Marks the test of a retrained model as inconclusive if its figures would speak against the
    /// model. `used_models` are the cards of the models that the member uses or has used.
    pub fn compare_with_used(&mut self, used_models: &[Card]) {
        let earlier = used_models.iter().filter(|it| it.data.until < self.data.until);
        let Some(predecessor) = earlier.max_by_key(|it| &it.data.until) else { return };
        let Some(evaluation) = self.conclusive_evaluation() else { return };
        let auc = |test: &Evaluation| Some(test.fair_metrics()?.1.auc);
        let aucs = auc(evaluation).zip(predecessor.conclusive_evaluation().and_then(auc));
        let is_lower = aucs.is_some_and(|(own, earlier)| is_clearly_below(own, earlier));
        if !is_lower && evaluation.weakness_warning().is_none() {
            return;
        }
        let next_day = day_after_training(self);
        let message = format!(
            "The low figures of this card's test decide nothing about the model. They are those of \
             a holdout model that lacks the controls from {} on, and cannot know any change of \
             fraud since then. The model itself has learnt from newer controls than {}. A \
             comparison of the two needs {FEW_TEST_FINDINGS} findings among the random controls \
             from {next_day} on.",
            evaluation.from, predecessor.reference
        );
        self.mark_inconclusive(Warning::new(OUTDATED_STAND_IN, message));
    }

    /// Replaces the card's verdict with a warning that has the code [`OUTDATED_STAND_IN`].
    pub fn mark_inconclusive(&mut self, warning: Warning) {
        let replaced = [Verdict::NotBetterThanRandom.name(), OUTDATED_STAND_IN];
        self.warnings.retain(|it| !replaced.contains(&&*it.code));
        self.warnings.insert(0, warning);
    }

    /// Returns the card's test if it may stand for the model in a list. A card without thresholds
    /// does not say whether a model selected its test cases, so it needs random controls.
    pub fn listed_evaluation(&self) -> Option<&Evaluation> {
        let is_fair = |it: &&Evaluation| self.thresholds.is_some() || it.metrics(true).is_some();
        self.conclusive_evaluation().filter(is_fair)
    }
}
