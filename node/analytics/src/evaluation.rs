//! Evaluation in time: a model of the earlier results is tested on the member's last quarter.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
};

use crate::{
    Consignment, ControlResult, Features, Model, ModelError, Parameters, Part, TrainingSet,
    card::{Evaluation, Figure, Method, Performance, Segment, Warning},
    consignment::Key,
    features::{HS_ORIGIN, in_time_order},
    metrics::{Ranking, estimate},
};

/// AUC of the lookup above which labels are suspected of leaking.
const LEAK_AUC: f64 = 0.9;
/// Test findings below which the metrics say little.
const FEW_TEST_FINDINGS: u64 = 30;
/// Origins that the card lists: those with the most cases.
const MAX_ORIGINS: usize = 15;

/// Declarations of a synthetic sample, each with whether it is irregular.
pub type Truth = [(Consignment, bool)];

/// A test case.
struct Case<'a> {
    consignment: &'a Consignment,
    label: bool,
    unbiased: bool,
}

impl TrainingSet {
    /// Evaluates `model`, which was fitted to [`Part::BeforeTest`], against its baselines. The test
    /// cases are the member's own results of the test period, or else the declarations of `truth`.
    /// `None` unless the test cases have both outcomes.
    ///
    /// # Errors
    /// If the local model cannot be trained with `parameters`.
    pub fn evaluate(
        &self,
        model: &Model,
        parameters: Parameters,
        truth: Option<&Truth>,
    ) -> Result<Option<Evaluation>, ModelError> {
        let Some((from_ms, from)) = self.test else { return Ok(None) };
        let all: Vec<&ControlResult> = self.inputs.iter().map(|it| &it.result).collect();
        let own: Vec<_> = all.iter().copied().filter(|it| *it.member == *self.member).collect();
        let mut cases: Vec<Case<'_>> = match truth {
            Some(truth) => truth.iter().map(Case::declared).collect(),
            None => own.iter().copied().map(Case::controlled).collect(),
        };
        cases.retain(|case| case.consignment.day_ms >= from_ms);
        let consignments: Vec<_> = cases.iter().map(|case| case.consignment).collect();
        let features = in_time_order(&all, &consignments);
        let lookup = Lookup::new(all.iter().copied().filter(|it| it.known_ms < from_ms));

        let pooled = worst(&features, |line| model.predict(line));
        let mut scores = vec![(Method::Pooled, pooled.clone())];
        if own.len() < all.len()
            && let Some(local) = self.local_model(parameters)?
        {
            let features = in_time_order(&own, &consignments);
            scores.push((Method::Local, worst(&features, |line| local.predict(line))));
        }
        let rate = |line: &Features| Some(line[HS_ORIGIN]).filter(|it| !it.is_nan()).unwrap_or(1.0);
        scores.push((Method::HsOrigin, worst(&features, |line| rate(line).into())));
        let looked_up = consignments.iter().map(|it| lookup.rate(it).unwrap_or(lookup.overall));
        scores.push((Method::Lookup, looked_up.collect()));
        scores.push((Method::Random, vec![0.0; cases.len()]));

        let rank = |(method, scores): (Method, Vec<f64>)| {
            (method, Ranking::new(scores.into_iter().zip(cases.iter().map(|case| case.label))))
        };
        let rankings: Vec<_> = scores.into_iter().map(rank).collect();
        let methods: Option<Vec<_>> = rankings.iter().map(performance).collect();
        let local = rankings.iter().find(|(method, _)| *method == Method::Local);
        Ok(methods.map(|methods| Evaluation {
            from: from.to_string(),
            basis: if truth.is_some() { "truth" } else { "controls" }.into(),
            cases: cases.len() as u64,
            findings: cases.iter().filter(|case| case.label).count() as u64,
            methods,
            gain: local.and_then(|(_, local)| estimate(&rankings[0].1, Some(local))),
            segments: segments(&cases, &pooled, &lookup),
        }))
    }

    /// Trains the model that the member would have had without its partners, if it could have one.
    fn local_model(&self, parameters: Parameters) -> Result<Option<Model>, ModelError> {
        let own = self.inputs.iter().filter(|it| it.record.owner == self.member).cloned();
        match TrainingSet::new(&self.member, own.collect()) {
            Ok(local) if local.can_fit(Part::BeforeTest) => {
                Model::read(&local.fit(Part::BeforeTest, parameters)?).map(Some)
            }
            _ => Ok(None),
        }
    }
}

impl<'a> Case<'a> {
    fn declared((consignment, label): &'a (Consignment, bool)) -> Case<'a> {
        Case { consignment, label: *label, unbiased: false }
    }

    fn controlled(result: &'a ControlResult) -> Case<'a> {
        let label = result.label() == Some(true);
        Case { consignment: &result.consignment, label, unbiased: result.is_unbiased() }
    }
}

/// Returns the highest score among each case's lines.
fn worst(cases: &[Vec<Features>], score: impl Fn(&Features) -> f64) -> Vec<f64> {
    cases.iter().map(|lines| lines.iter().map(&score).fold(0.0, f64::max)).collect()
}

fn performance((method, ranking): &(Method, Ranking)) -> Option<Performance> {
    let (metrics, curve) = (estimate(ranking, None)?, ranking.curve());
    let curve = (1..=50).map(|step| Figure(curve.at(2 * step).1)).collect();
    Some(Performance { method: *method, metrics, curve })
}

/// Outcomes by HS subheading, departure, origin and mass. No real data can be predicted by this
/// tuple alone, so a lookup that succeeds reveals duplicates or a leak.
struct Lookup {
    /// Lines and findings.
    seen: HashMap<Key, (f64, f64)>,
    overall: f64,
}

impl Lookup {
    fn new<'a>(results: impl Iterator<Item = &'a ControlResult>) -> Lookup {
        let mut seen: HashMap<Key, (f64, f64)> = HashMap::new();
        for (line, label) in results.flat_map(|it| it.consignment.lines.iter().zip(&it.labels)) {
            if let Some((key, label)) = line.tuple.zip(*label) {
                let (lines, findings) = seen.entry(key).or_default();
                *lines += 1.0;
                *findings += f64::from(label);
            }
        }
        let (lines, findings) = seen.values().fold((0.0, 0.0), |a, b| (a.0 + b.0, a.1 + b.1));
        Lookup { seen, overall: findings / f64::max(lines, 1.0) }
    }

    /// Returns the highest rate among the lines that were seen before.
    fn rate(&self, consignment: &Consignment) -> Option<f64> {
        let seen = consignment.lines.iter().filter_map(|line| self.seen.get(&line.tuple?));
        seen.map(|(lines, findings)| findings / lines).reduce(f64::max)
    }
}

fn segments(cases: &[Case<'_>], scores: &[f64], lookup: &Lookup) -> Vec<Segment> {
    let mut order: Vec<usize> = (0..cases.len()).collect();
    order.sort_by(|a, b| scores[*b].total_cmp(&scores[*a]));
    let mut selected = vec![false; cases.len()];
    order.iter().take(cases.len().div_ceil(20)).for_each(|at| selected[*at] = true);
    let segment = |kind: &str, origin: Option<String>, members: Vec<usize>| {
        let ranking = Ranking::new(members.iter().map(|at| (scores[*at], cases[*at].label)));
        Segment {
            kind: kind.into(),
            origin,
            cases: members.len() as u64,
            findings: members.iter().filter(|at| cases[**at].label).count() as u64,
            selected: members.iter().filter(|at| selected[**at]).count() as u64,
            auc: ranking.curve().auc().map(Figure),
        }
    };
    let mut origins: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (at, case) in cases.iter().enumerate() {
        for origin in case.consignment.lines.iter().filter_map(|line| line.origin) {
            let members = origins.entry(String::from_utf8_lossy(&origin).into()).or_default();
            if members.last() != Some(&at) {
                members.push(at);
            }
        }
    }
    let mut origins: Vec<_> = origins.into_iter().collect();
    origins.sort_by_key(|(_, members)| Reverse(members.len()));
    let origins = origins.into_iter().take(MAX_ORIGINS);
    let having =
        |has: &dyn Fn(&Case<'_>) -> bool| (0..cases.len()).filter(|at| has(&cases[*at])).collect();
    let others = [
        segment("unbiased", None, having(&|case| case.unbiased)),
        segment("unseen", None, having(&|case| lookup.rate(case.consignment).is_none())),
    ];
    let by_origin = origins.map(|(origin, members)| segment("origin", Some(origin), members));
    others.into_iter().filter(|it| it.cases > 0).chain(by_origin).collect()
}

impl Evaluation {
    /// Returns the warnings that follow from the evaluation.
    pub fn warnings(&self) -> Vec<Warning> {
        let mut warnings = Vec::new();
        let auc = |method| self.of(method).map_or(0.0, |it| it.metrics.auc.value.0);
        let (lookup, model) = (auc(Method::Lookup), auc(Method::Pooled));
        if lookup > LEAK_AUC && lookup > model {
            let unseen = self.segments.iter().find(|it| it.kind == "unseen").and_then(|it| it.auc);
            let unseen = unseen.map_or_else(String::new, |auc| {
                format!(" On cases that the lookup has not seen, the model's AUC is {:.2}.", auc.0)
            });
            let message = format!(
                "The labels leak: looking up HS code, departure, origin and mass in earlier results \
                 (AUC {lookup:.2}) beats the model (AUC {model:.2}). The data has duplicates or is \
                 synthetic, so these figures overstate the performance at a border.{unseen}"
            );
            warnings.push(Warning::new("leak", message));
        }
        if self.findings < FEW_TEST_FINDINGS {
            let message = format!(
                "The test period has only {} findings, so the figures are uncertain. Read the \
                 intervals before you compare methods.",
                self.findings
            );
            warnings.push(Warning::new("few-test-findings", message));
        }
        warnings
    }
}
