//! Chooses the cases on which models can be judged and compared fairly.
//!
//! While a model is in use, its selections all have high scores, and officers choose among the
//! remaining consignments. Even a good model ranks poorly within either group, whereas any other
//! model can rank them. A case is therefore *fair* only if it is a random control, or if no model
//! was in use on its day. A random control must come from a [draw](crate::draws) among all
//! declarations.

use std::fmt;

use precinto_protocol::aeo::Date;
use serde::{Deserialize, Serialize};

use crate::{card::Figure, evaluation::FEW_TEST_FINDINGS, label::Selection};

/// A model counts as in use for this many days after it selected a control.
pub(crate) const IN_USE_DAYS: u32 = 30;

/// The highest hit rate that is assumed while no random control has had a finding.
const ASSUMED_HIT_RATE: f64 = 0.02;

/// The days on which a model selected one of the member's controls, in ascending order.
pub(crate) struct ModelUse(Vec<Date>);

/// The relation of a case to the models in use.
#[derive(Clone, Copy, Default)]
pub(crate) struct Fairness {
    /// Whether the case was drawn at random among all declarations.
    pub(crate) is_random: bool,
    /// Whether the case was drawn at random, but only among the declarations that a model had left.
    pub(crate) is_among_the_rest: bool,
    pub(crate) is_model_in_use: bool,
}

impl ModelUse {
    /// Reads all of the member's controls in time order, each with its day.
    pub(crate) fn new<'a>(controls: impl Iterator<Item = (Date, &'a Selection)>) -> ModelUse {
        ModelUse(controls.filter(|it| it.1.is_by_model()).map(|(day, _)| day).collect())
    }

    pub(crate) fn fairness(&self, day: Date, selection: &Selection) -> Fairness {
        let earlier = &self.0[..self.0.partition_point(|it| *it <= day)];
        Fairness {
            is_random: *selection == Selection::Random,
            is_among_the_rest: false,
            is_model_in_use: earlier.last().is_some_and(|it| day.0 - it.0 < IN_USE_DAYS),
        }
    }
}

impl Fairness {
    pub(crate) fn is_fair(self) -> bool {
        self.is_random || !self.is_model_in_use
    }
}

/// The fair cases that a comparison still needs.
#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
pub struct Needed {
    /// Number of missing findings.
    pub findings: u64,
    /// Number of further random controls that are expected to yield these findings.
    pub random_controls: u64,
    /// The hit rate of random controls on which that number is based.
    pub hit_rate: Figure,
}

impl Needed {
    /// Returns `None` if the fair cases have enough `findings`. `random_outcomes` says of each of
    /// the member's random controls whether it had a finding.
    pub(crate) fn estimate(
        findings: u64,
        random_outcomes: impl Iterator<Item = bool>,
    ) -> Option<Needed> {
        let missing = FEW_TEST_FINDINGS.checked_sub(findings).filter(|it| *it > 0)?;
        let (controls, hits) = random_outcomes.fold((0.0, 0.0), |(controls, hits), is_hit| {
            (controls + 1.0, hits + f64::from(is_hit))
        });
        let hit_rate =
            if hits > 0.0 { hits / controls } else { ASSUMED_HIT_RATE.min(1.0 / (controls + 1.0)) };
        Some(Needed {
            findings: missing,
            random_controls: (missing as f64 / hit_rate).ceil() as u64,
            hit_rate: Figure(hit_rate),
        })
    }
}

impl fmt::Display for Needed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "A comparison needs {FEW_TEST_FINDINGS} findings among random controls and the controls of days without a \
             model in use, and has {}. At a hit rate of {:.1} %, that takes about {} more random controls.",
            FEW_TEST_FINDINGS.saturating_sub(self.findings),
            100.0 * self.hit_rate.0,
            self.random_controls
        )
    }
}
