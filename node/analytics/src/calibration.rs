//! Calibrates a model's scores on the member's random controls.

use std::collections::BTreeSet;

use crate::{
    ControlResult, Input, Model, Part, TrainingSet,
    card::{Calibration, Evaluation, Warning},
    draws::{Control, RuleEvidence, Unconfirmed, may_be_by_model},
    evaluation::{Case, LeftOut, Test},
    label::{Check, Selection},
    lookup::LookupBaseline,
    model::logistic,
    shortfall::{Days, Shortfalls},
    threat::OVERALL,
    training::{FEW_RANDOM_FINDINGS, SampledCase},
};

/// Calibration may fall back on the newest half, and then the newest quarter, of the controls.
const PERIOD_DIVISORS: [usize; 3] = [1, 2, 4];

/// A shift does not fit the newer controls if it misses their findings by this many standard
/// errors.
const MAX_STANDARD_ERRORS: f64 = 3.29;

/// The random controls that fail the check of the draw. Their hit rate is too low for all
/// declarations.
#[derive(Default)]
pub(crate) struct UnfairDraws {
    input_indices: BTreeSet<usize>,
    pub(crate) shortfalls: Vec<Days>,
    pub(crate) evidence: RuleEvidence,
    /// The controls that pass the check, although nothing confirms their draw.
    unconfirmed: Unconfirmed,
    unconfirmed_inputs: BTreeSet<usize>,
}

/// A random control on which a model is calibrated.
struct CalibrationCase {
    /// The log-odds of the riskiest line.
    log_odds: f64,
    has_finding: bool,
    weight: f64,
}

impl CalibrationCase {
    /// Returns the weighted difference between the outcome and the shifted score.
    fn residual(&self, shift: f64) -> f64 {
        self.weight * (f64::from(self.has_finding) - logistic(self.log_odds + shift))
    }
}

/// Returns the shift for the longest period whose shift also fits the newer periods. `cases` are
/// sorted by day. Older controls can have another hit rate, for example because their draw came
/// after the rules, which no check of the newest controls reveals.
fn current_shift(cases: &[CalibrationCase]) -> Option<(f64, Calibration)> {
    let periods = PERIOD_DIVISORS.map(|divisor| &cases[cases.len() - cases.len() / divisor..]);
    let fitted = Vec::from_iter(periods.into_iter().map_while(|it| Some((it, fit_shift(it)?))));
    let (_, (_, result)) = fitted.iter().enumerate().find(|(index, (period, (shift, _)))| {
        fitted[index + 1..].iter().all(|(newer, _)| fits(*shift, newer, period.len()))
    })?;
    Some(*result)
}

/// Whether a `shift` that was fitted to `total` controls also fits the `newer` ones among them.
fn fits(shift: f64, newer: &[CalibrationCase], total: usize) -> bool {
    let residuals = || newer.iter().map(|it| it.residual(shift));
    // The newer controls have helped to choose the shift, which reduces their variance.
    let older_share = 1.0 - newer.len() as f64 / total as f64;
    let variance = older_share * residuals().map(|it| it * it).sum::<f64>();
    residuals().sum::<f64>().abs() <= MAX_STANDARD_ERRORS * variance.sqrt()
}

/// Returns the shift of the log-odds with which the mean score of `cases` equals their hit rate.
/// Returns `None` if either outcome is too rare.
fn fit_shift(cases: &[CalibrationCase]) -> Option<(f64, Calibration)> {
    let controls = cases.len() as u64;
    let findings = cases.iter().filter(|it| it.has_finding).count() as u64;
    if findings.min(controls - findings) < FEW_RANDOM_FINDINGS {
        return None;
    }
    let mut low = -8.0;
    let mut high = 8.0;
    for _ in 0..30 {
        let shift = f64::midpoint(low, high);
        let is_too_low = cases.iter().map(|it| it.residual(shift)).sum::<f64>() > 0.0;
        *(if is_too_low { &mut low } else { &mut high }) = shift;
    }
    Some((low, Calibration { controls, findings }))
}

impl Evaluation {
    /// Notes that the card's model is calibrated, but the tested holdout model is not.
    pub(crate) fn mark_uncalibrated(&mut self) {
        self.random.iter_mut().for_each(|it| it.uncalibrated = true);
    }
}

impl TrainingSet {
    /// Calibrates the model on the member's random examinations of goods: shifts the log-odds until
    /// the mean score of these examinations equals their hit rate. Does nothing and returns `None`
    /// if either outcome is too rare. Controls whose draw is unconfirmed count only if the later
    /// ones are too few.
    pub(crate) fn calibrate(&self, model: &mut Model, part: Part) -> Option<Calibration> {
        let head = &model.overall;
        let (random_cases, confirmed_from) = self.random_examinations(part);
        let score_case = |sampled: &'_ SampledCase| {
            let lines = sampled.features[..sampled.case.consignment.lines.len()].iter();
            let log_odds = lines.map(|line| head.log_odds(line)).fold(f64::MIN, f64::max);
            CalibrationCase {
                log_odds,
                has_finding: sampled.case.has_finding(OVERALL),
                weight: sampled.weight,
            }
        };
        let scored = Vec::from_iter(random_cases.into_iter().map(score_case));
        let (shift, calibration) =
            current_shift(&scored[confirmed_from..]).or_else(|| current_shift(&scored))?;
        let threats = model.threats.iter_mut().map(|(_, head)| head);
        threats.chain([&mut model.overall]).for_each(|head| head.0.base_score += shift);
        Some(calibration)
    }

    /// Returns the member's random examinations of goods that pass the check of the draw, in time
    /// order, and the position after the last one whose draw is unconfirmed.
    fn random_examinations(&self, part: Part) -> (Vec<&SampledCase>, usize) {
        let UnfairDraws { input_indices, unconfirmed_inputs, .. } = self.unfair_draws();
        let mut cases =
            Vec::from_iter(self.part(part).filter(|SampledCase { case, input_index, .. }| {
                *case.member == *self.member
                    && (&case.selection, case.check) == (&Selection::Random, Check::Goods)
                    && !input_indices.contains(input_index)
            }));
        cases.sort_by_key(|it| (it.case.consignment.day, it.case.seed));
        let last = cases.iter().rposition(|it| unconfirmed_inputs.contains(&it.input_index));
        (cases, last.map_or(0, |it| it + 1))
    }

    /// Returns the model's `calibration` as its card may state it, and the warnings about the draw.
    pub(crate) fn calibration_on_card(
        &self,
        calibration: Option<Calibration>,
        LeftOut { mut warnings, unconfirmed, spoils_calibration }: LeftOut,
    ) -> (Option<Calibration>, Vec<Warning>) {
        let calibration = calibration.filter(|_| !spoils_calibration);
        let rests_on_unconfirmed = calibration.is_some_and(|it| {
            let (cases, confirmed_from) = self.random_examinations(Part::All);
            it.controls > (cases.len() - confirmed_from) as u64
        });
        let in_training = &self.unfair_draws().unconfirmed;
        warnings.extend(if rests_on_unconfirmed { in_training } else { &unconfirmed }.warning());
        (calibration, warnings)
    }

    /// Checks the [draw](crate::draws) of the sampled random controls, once for all models.
    pub(crate) fn unfair_draws(&self) -> &UnfairDraws {
        self.unfair_draws.get_or_init(|| self.find_unfair_draws())
    }

    fn find_unfair_draws(&self) -> UnfairDraws {
        let mut own =
            Vec::from_iter(self.sample.iter().filter(|it| *it.case.member == *self.member));
        if !own.iter().any(|it| may_be_by_model(&it.case.selection)) {
            return UnfairDraws::default();
        }
        own.sort_by_key(|it| (it.case.consignment.day, it.case.seed));
        let presence = &self.presence[self.member.as_str()];
        let mut test = Test {
            member: &self.member,
            references: &self.references,
            from: own[0].case.consignment.day,
            cases: own.iter().map(|it| Case::from_control_result(&it.case, presence)).collect(),
            lookup: LookupBaseline::new(std::iter::empty(), &[]),
        };
        let results = self.inputs.iter().map(Input::history_entry);
        let is_complete = self.sample.len() == self.cases().len();
        let shortfalls = if is_complete { Shortfalls::Search(&[]) } else { Shortfalls::Ignore };
        let evidence = self.rule_evidence();
        let draws = test.check_draws(&self.selectors, &[], (&evidence, shortfalls), results);
        let unfair = draws.among_the_rest.union(&draws.unverifiable);
        let input_indices = unfair.map(|it| own[*it].input_index).collect();
        let unconfirmed = draws.unconfirmed;
        let unconfirmed_inputs = unconfirmed.days.keys().map(|it| own[*it].input_index).collect();
        let shortfalls = draws.shortfalls;
        UnfairDraws { input_indices, shortfalls, evidence, unconfirmed, unconfirmed_inputs }
    }

    /// Reads the evidence from all of the member's cases, because a sample favours some of them.
    fn rule_evidence(&self) -> RuleEvidence {
        let own = self.cases().filter(|(input, _)| input.record.owner == self.member);
        let summary =
            |case: ControlResult| (case.consignment.day, case.seed, case.selection, case.rule);
        let mut own = Vec::from_iter(own.map(|(_, case)| summary(case)));
        own.sort();
        let controls = own.iter().map(|(day, _, selection, rule)| Control {
            day: *day,
            selection,
            rule: rule.as_deref(),
        });
        RuleEvidence::new(&Vec::from_iter(controls))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the calibrated score and the number of controls, for quarters of 1,000 controls that
    /// have these hit rates in percent.
    fn calibrate(quarters: [u32; 4]) -> (String, u64) {
        let case = |percent: u32, at: u32| CalibrationCase {
            log_odds: 0.0,
            has_finding: at % 100 < percent,
            weight: 1.0,
        };
        let cases = quarters.into_iter().flat_map(|it| (0..1_000).map(move |at| case(it, at)));
        let (shift, calibration) = current_shift(&Vec::from_iter(cases)).unwrap();
        (format!("{:.3}", logistic(shift)), calibration.controls)
    }

    #[test]
    fn older_controls_count_only_if_they_agree_with_the_newer_ones() {
        assert_eq!(calibrate([19, 21, 19, 21]), ("0.200".into(), 4_000));
        assert_eq!(calibrate([10, 10, 20, 20]), ("0.200".into(), 2_000));
        assert_eq!(calibrate([10, 10, 10, 20]), ("0.200".into(), 1_000));
        // The newest quarter has too few findings for a calibration of its own.
        assert_eq!(calibrate([2, 2, 2, 1]).1, 4_000);
    }
}
