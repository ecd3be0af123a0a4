//! Calibrates a model's scores on the member's random controls.

use std::collections::BTreeSet;

use crate::{
    Input, Model, Part, TrainingSet,
    card::Calibration,
    draws::may_be_by_model,
    evaluation::{Case, LookupBaseline, Test},
    label::{Check, Selection},
    model::logistic,
    threat::OVERALL,
    training::{FEW_RANDOM_FINDINGS, SampledCase},
};

/// A random control on which a model is calibrated.
struct CalibrationCase {
    /// The log-odds of the riskiest line.
    log_odds: f64,
    has_finding: bool,
    weight: f64,
}

impl TrainingSet {
    /// Calibrates the model on the member's random examinations of goods: shifts the log-odds until
    /// the mean score of these examinations equals their hit rate. Does nothing and returns `None`
    /// if either outcome is too rare.
    pub(crate) fn calibrate(&self, model: &mut Model, part: Part) -> Option<Calibration> {
        let head = &model.overall;
        let unfair_draws = self.unfair_draws.get_or_init(|| self.find_unfair_draws());
        let random_cases = self.part(part).filter(|SampledCase { case, input_index, .. }| {
            *case.member == *self.member
                && (&case.selection, case.check) == (&Selection::Random, Check::Goods)
                && !unfair_draws.contains(input_index)
        });
        let score_case = |sampled: &'_ SampledCase| {
            let lines = sampled.features[..sampled.case.consignment.lines.len()].iter();
            let log_odds = lines.map(|line| head.log_odds(line)).fold(f64::MIN, f64::max);
            CalibrationCase {
                log_odds,
                has_finding: sampled.case.has_finding(OVERALL),
                weight: sampled.weight,
            }
        };
        let cases: Vec<CalibrationCase> = random_cases.map(score_case).collect();
        let weighted_findings: f64 =
            cases.iter().filter(|it| it.has_finding).map(|it| it.weight).sum();
        let controls = cases.len() as u64;
        let findings = cases.iter().filter(|it| it.has_finding).count() as u64;
        if findings.min(controls - findings) < FEW_RANDOM_FINDINGS {
            return None;
        }
        // Find the shift by bisection.
        let mut low = -8.0;
        let mut high = 8.0;
        for _ in 0..30 {
            let shift = f64::midpoint(low, high);
            let expected: f64 =
                cases.iter().map(|case| case.weight * logistic(case.log_odds + shift)).sum();
            *(if expected < weighted_findings { &mut low } else { &mut high }) = shift;
        }
        let shift = low;
        let threats = model.threats.iter_mut().map(|(_, head)| head);
        threats.chain([&mut model.overall]).for_each(|head| head.0.base_score += shift);
        Some(Calibration { controls, findings })
    }

    /// Returns the input indices of the sampled random controls that fail the
    /// [check of the draw](crate::draws). Their hit rate is too low for all declarations.
    fn find_unfair_draws(&self) -> BTreeSet<usize> {
        let mut own =
            Vec::from_iter(self.sample.iter().filter(|it| *it.case.member == *self.member));
        let has_model = |it: &&SampledCase| it.case.named_models().next().is_some();
        let has_selection = |it: &&SampledCase| may_be_by_model(&it.case.selection);
        if !own.iter().any(has_selection) || self.selectors.is_empty() && !own.iter().any(has_model)
        {
            return BTreeSet::new();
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
        let draws = test.check_draws(&self.selectors, &[], results);
        draws.among_the_rest.union(&draws.unverifiable).map(|it| own[*it].input_index).collect()
    }
}
