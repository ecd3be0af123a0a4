//! Explains why a test leaves controls out, and what the member can do about it.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::aeo::Date;

use super::{Draws, MIN_SELECTIONS};
use crate::card::Warning;

/// The code of the warning.
pub const AMONG_THE_REST: &str = "random-among-the-rest";

/// The code of the warning that the check lacks scores.
pub const UNCHECKED_DRAW: &str = "unchecked-draw";

/// The code of the warning that a test leaves out controls that a model may have selected.
pub const UNCHECKED_SELECTIONS: &str = "unchecked-selections";

/// The code of the warning that random controls count, although nothing confirms their draw.
pub const UNCONFIRMED_DRAW: &str = "unconfirmed-draw";

/// The advice with which a member's results confirm the draw.
const ADD_WITNESSES: &str = "Draw before all rules. If a rule would also have selected a drawn \
    declaration, name that rule in selection.rule, as in the rule's own selections.";

/// A warning names the missing scores of at most this many models, so that it fits on a card.
const MAX_REMEDIES: usize = 2;

/// A warning names at most this many selectors, for the same reason.
const MAX_SELECTORS: usize = 3;

/// The random controls that count, although nothing confirms their draw.
#[derive(Default)]
pub(crate) struct Unconfirmed {
    /// The day of each control, by its index.
    pub(crate) days: BTreeMap<usize, Date>,
    /// The models whose selections may have preceded the draw. `None` stands for rules.
    pub(super) selectors: BTreeSet<Option<String>>,
}

impl Unconfirmed {
    /// Returns the warning, unless there are no such controls.
    pub(crate) fn warning(&self) -> Option<Warning> {
        let (first, last) = self.days.values().min().zip(self.days.values().max())?;
        let mut message = format!(
            "From {first} to {last}, nothing confirms that the random draw came before the \
             selections of {}. The figures on these random controls hold for the declarations that \
             the draw covered. If the draw came second, the hit rate of all declarations is higher, \
             and another model may be the better one.",
            join_selectors(&self.selectors)
        );
        if self.selectors.contains(&None) {
            message += &format!(" {ADD_WITNESSES}");
        }
        if self.selectors.iter().any(Option::is_some) {
            message += " Write the selecting model's name and score into every result.";
        }
        Some(Warning::new(UNCONFIRMED_DRAW, message))
    }
}

fn join_selectors(names: &BTreeSet<Option<String>>) -> String {
    let titles = names.iter().map(|it| it.as_deref().unwrap_or("the risk system"));
    Vec::from_iter(titles.take(MAX_SELECTORS)).join(" and ")
}

impl Draws {
    /// Returns the warnings that say why the test of a card leaves controls out. The evaluation
    /// itself reports a draw among the rest.
    pub(crate) fn card_warnings(&self) -> Vec<Warning> {
        self.unchecked_warning().into_iter().chain(self.undecided_warning()).collect()
    }

    /// Returns a warning if a test leaves out random controls whose draw is in doubt.
    pub(crate) fn unchecked_warning(&self) -> Option<Warning> {
        self.unverifiable_warning(self.unverifiable.len() as u64)
    }

    /// Returns the warning for a test or a verdict that leaves out so many random `controls`.
    pub(crate) fn unverifiable_warning(&self, controls: u64) -> Option<Warning> {
        let selectors = join_selectors(&self.unchecked);
        let cause = if let Some((first, last)) = self.preceding_days {
            let rules = self.preceding_rules.iter().take(MAX_SELECTORS).map(String::as_str);
            format!(
                "From {first} to {last}, drawn results name other rules, but not {}{}. The draw \
                 seems to have come after those selections.",
                Vec::from_iter(rules).join(" or "),
                if self.preceding_rules.len() > MAX_SELECTORS { " or others" } else { "" }
            )
        } else if let Some((first, last)) = self.short_days.first().zip(self.short_days.last()) {
            format!(
                "From {first} to {last}, the random controls have too few findings for a draw among \
                 all declarations, compared with the selections of {selectors}. They may have been \
                 drawn after those selections."
            )
        } else {
            let effect = match self.is_contradicted {
                true => {
                    " The result depends on that, because the AUC is much lower with those \
                         selections than on the random controls alone."
                }
                false => "",
            };
            format!(
                "The node cannot check that they were drawn before the selections of {selectors}.{effect}"
            )
        };
        let message = format!("{controls} random controls are left out. {cause} {}", self.remedy());
        (controls > 0).then(|| Warning::new(UNCHECKED_DRAW, message))
    }

    /// Returns the warning for a test that leaves out controls that do not have the reason `model`.
    pub(crate) fn undecided_warning(&self) -> Option<Warning> {
        let count = self.undecided.len();
        if count == 0 {
            let message = format!(
                "{} controls with a reason such as risk-rule are left out. A model scores them as \
                 it would score its own selections, so they cannot test any model fairly. Make \
                 more random controls.",
                self.presumed.len()
            );
            return (!self.presumed.is_empty())
                .then(|| Warning::new(UNCHECKED_SELECTIONS, message));
        }
        let remedy = match self.missing_scores.is_empty() {
            true => {
                "Make more random controls, and file a model's selections with the reason model."
                    .into()
            }
            false => self.remedy(),
        };
        let message = format!(
            "{count} controls are left out, because a model may have selected them under another \
             reason, such as risk-rule. To decide that, the node needs {MIN_SELECTIONS} such controls \
             and {MIN_SELECTIONS} scored random controls of the same period. {remedy}"
        );
        Some(Warning::new(UNCHECKED_SELECTIONS, message))
    }

    /// Says which scores are missing, and where to add them.
    fn remedy(&self) -> String {
        let describe = |(name, kind): (&String, &&str)| match &self.supplied_model {
            Some(supplied) if supplied == name => format!(
                "The file of scores lacks {kind} controls. Add them to the file, because a test with \
                 a file ignores that model's scores in the control results."
            ),
            Some(_) => format!(
                "The control results lack scores of {name} for {kind} controls. Write the name and \
                 the score of {name} into every result."
            ),
            None => format!(
                "The control results lack scores of {name} for {kind} controls. Write its name and \
                 score into every result, or test that model with a file of all its scores."
            ),
        };
        if self.missing_scores.is_empty() {
            return ADD_WITNESSES.into();
        }
        Vec::from_iter(self.missing_scores.iter().take(MAX_REMEDIES).map(describe)).join(" ")
    }
}

/// Returns the warning for a test that leaves out so many random `controls`.
pub(crate) fn among_the_rest_warning(controls: u64) -> Option<Warning> {
    let message = format!(
        "{controls} random controls are left out, because hardly any of them scores as high as the \
         selections of a model or of rules. They seem to have been drawn only from the declarations \
         that were left, so they cannot show how a model ranks all declarations. The draw must \
         come first, and a drawn declaration has the reason random even if its score is high."
    );
    (controls > 0).then(|| Warning::new(AMONG_THE_REST, message))
}
