//! Evaluation in time: a model of the earlier results is tested on the member's last quarter.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
};

use crate::{
    Consignment, ControlResult, History, Input, Model, ModelError, Parameters, Part, Threat,
    TrainingSet,
    card::{
        Evaluation, Figure, Method, Performance, RandomControls, Recovered, RecoveredShares,
        Segment, ThreatEvaluation, Warning,
    },
    consignment::{Key, Line, key},
    features::HS_ORIGIN,
    label::Selection,
    metrics::{BUDGETS, Ranking, estimate},
    references::Money,
    score::predict,
    threat::{HEADS, Heads, OVERALL},
    training::FEW_RANDOM_FINDINGS,
};

/// AUC of the lookup above which labels are suspected of leaking.
const LEAK_AUC: f64 = 0.9;
/// Test findings below which the metrics say little.
const FEW_TEST_FINDINGS: u64 = 30;
/// Origins that the card lists: those with the most cases.
const MAX_ORIGINS: usize = 15;

/// Declarations of a synthetic sample, each with the type of its irregularity if it has one.
pub type Truth = [(Consignment, Option<String>)];

/// The evaluation of the overall score, and those of the heads for threats.
pub type Evaluations = (Evaluation, BTreeMap<Threat, ThreatEvaluation>);

/// A test case.
struct Case<'a> {
    consignment: Consignment,
    /// For each head, whether the case has a finding.
    labels: [bool; HEADS],
    /// `None` for a declaration of a sample.
    result: Option<&'a ControlResult>,
}

/// What a model makes of a test case.
#[derive(Default)]
struct Ranked {
    /// For each head of the model, the highest score among the lines.
    scores: [f64; HEADS],
    hs_origin: f64,
    at_stake: Option<Money>,
    value: Option<Money>,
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
    ) -> Result<Option<Evaluations>, ModelError> {
        let Some((from_ms, from)) = self.test else { return Ok(None) };
        let is_own = |it: &&Input| it.record.owner == self.member;
        let own: Vec<Input> = self.inputs.iter().filter(is_own).cloned().collect();
        let mut cases: Vec<Case<'_>> = match truth {
            Some(truth) => truth.iter().map(Case::declared).collect(),
            None => own.iter().map(|it| self.controlled(&it.result)).collect(),
        };
        cases.retain(|case| case.consignment.day_ms >= from_ms);
        let earlier = self.inputs.iter().map(|it| &*it.result).filter(|it| !self.is_holdout(it));
        let (ranked, lookup) = (self.rank(model, &self.inputs, &cases), Lookup::new(earlier));
        let column = |ranked: &[Ranked], head: usize| -> Vec<f64> {
            ranked.iter().map(|it| it.scores[head]).collect()
        };

        let pooled = column(&ranked, OVERALL);
        let mut scores = vec![(Method::Pooled, pooled.clone())];
        if own.len() < self.inputs.len()
            && let Some(local) = self.local_model(own.clone(), parameters)?
        {
            scores.push((Method::Local, column(&self.rank(&local, &own, &cases), OVERALL)));
        }
        scores.push((Method::HsOrigin, ranked.iter().map(|it| it.hs_origin).collect()));
        let looked_up =
            cases.iter().map(|it| lookup.rate(&it.consignment).unwrap_or(lookup.overall));
        scores.push((Method::Lookup, looked_up.collect()));
        scores.push((Method::Random, vec![0.0; cases.len()]));

        let rank = |scores: &[f64], head: usize| {
            Ranking::new(scores.iter().copied().zip(cases.iter().map(|case| case.labels[head])))
        };
        let findings = |head: usize| cases.iter().filter(|case| case.labels[head]).count() as u64;
        let rankings: Vec<_> = scores.iter().map(|(of, it)| (*of, rank(it, OVERALL))).collect();
        let Some(methods) = rankings.iter().map(performance).collect() else { return Ok(None) };
        let local = rankings.iter().find(|(method, _)| *method == Method::Local);
        let evaluation = Evaluation {
            from: from.to_string(),
            basis: if truth.is_some() { "truth" } else { "controls" }.into(),
            cases: cases.len() as u64,
            findings: findings(OVERALL),
            methods,
            gain: local.and_then(|(_, local)| estimate(&rankings[0].1, Some(local))),
            segments: segments(&cases, &pooled, &lookup),
            random: truth.is_none().then(|| random_controls(&cases, &pooled)),
            money: self.recovered(&cases, &ranked),
        };
        let of_threat = |threat: Threat| {
            let head = threat.head();
            let metrics = estimate(&rank(&column(&ranked, head), head), None)?;
            let single = estimate(&rank(&pooled, head), None)?;
            let (cases, findings) = (cases.len() as u64, findings(head));
            Some((threat, ThreatEvaluation { cases, findings, metrics, single }))
        };
        Ok(Some((evaluation, model.threats.iter().filter_map(|it| of_threat(it.0)).collect())))
    }

    fn controlled<'a>(&self, result: &'a ControlResult) -> Case<'a> {
        let labels = std::array::from_fn(|head| result.has_finding(head));
        Case { consignment: self.shown(result, 0.0), labels, result: Some(result) }
    }

    /// Scores each case with those of `inputs` that were known before its day.
    fn rank(&self, model: &Model, inputs: &[Input], cases: &[Case<'_>]) -> Vec<Ranked> {
        let cases: Vec<_> = cases.iter().map(|case| &case.consignment).collect();
        let history = History::new(self.references.clone());
        history.replay(inputs.iter().map(Input::entry), &cases, |history, day| {
            let scorer = history.scorer(model, &self.member);
            let rank = |at: &usize| {
                let (lines, mut ranked) = (scorer.measure(cases[*at]), Ranked::default());
                for (index, head) in model.heads() {
                    let scores = predict(&lines, index, head);
                    ranked.scores[index] = scores.iter().copied().fold(0.0, f64::max);
                    if index == Threat::Revenue.head() {
                        let sum = |scores: &[f64]| Some(scorer.at_stake(cases[*at], scores)?.0);
                        (ranked.at_stake, ranked.value) =
                            (sum(&scores), sum(&vec![1.0; lines.len()]));
                    }
                }
                let rates = lines.iter().map(|it| it.features[OVERALL][HS_ORIGIN]);
                let rates = rates.map(|rate| if rate.is_nan() { 1.0 } else { rate.into() });
                Ranked { hs_origin: rates.fold(0.0, f64::max), ..ranked }
            };
            day.iter().map(rank).collect()
        })
    }

    /// Trains the model that the member would have had without its partners, if it could have one.
    fn local_model(
        &self,
        own: Vec<Input>,
        parameters: Parameters,
    ) -> Result<Option<Model>, ModelError> {
        match TrainingSet::new(&self.member, own, self.references.clone()) {
            Ok(local) if local.can_fit(OVERALL, Part::BeforeTest) => {
                Ok(Some(local.fit(Part::BeforeTest, (parameters, &[]), &mut || ())?.0))
            }
            _ => Ok(None),
        }
    }

    /// Returns the shares of the recovered amounts that the top cases of three rankings hold.
    fn recovered(&self, cases: &[Case<'_>], ranked: &[Ranked]) -> Option<Recovered> {
        let currency = self.currency.filter(|_| ranked.iter().any(|it| it.at_stake.is_some()))?;
        let amount = |money: Option<Money>| {
            money.filter(|it| it.currency == currency).map_or(0.0, |it| it.amount)
        };
        let converted = |case: &Case<'_>| {
            self.references.convert(case.result?.recovered?, currency, case.consignment.day)
        };
        let amounts: Vec<f64> = cases.iter().map(|case| amount(converted(case))).collect();
        let total = Some(amounts.iter().sum::<f64>()).filter(|it| *it > 0.0)?;
        let share = |percent: u8, by: &dyn Fn(&Ranked) -> f64| {
            let mut order: Vec<usize> = (0..cases.len()).collect();
            order.sort_by(|a, b| by(&ranked[*b]).total_cmp(&by(&ranked[*a])));
            order.truncate((cases.len() * usize::from(percent)).div_ceil(100));
            Figure(order.iter().map(|at| amounts[*at]).sum::<f64>() / total)
        };
        let shares = |percent| RecoveredShares {
            percent,
            at_stake: share(percent, &|it| amount(it.at_stake)),
            score: share(percent, &|it| it.scores[Threat::Revenue.head()]),
            value: share(percent, &|it| amount(it.value)),
        };
        let findings = amounts.iter().filter(|it| **it > 0.0).count() as u64;
        Some(Recovered { currency, findings, budgets: BUDGETS.map(shares).into() })
    }
}

impl<'a> Case<'a> {
    fn declared((consignment, irregularity): &(Consignment, Option<String>)) -> Case<'a> {
        let heads = irregularity.as_deref().map(|it| Heads::of(it, false));
        let labels = std::array::from_fn(|head| heads.is_some_and(|it| it.has(head)));
        Case { consignment: consignment.clone(), labels, result: None }
    }
}

fn random_controls(cases: &[Case<'_>], scores: &[f64]) -> RandomControls {
    let is_random =
        |case: &Case<'_>| case.result.is_some_and(|it| it.selection == Selection::Random);
    let random = cases.iter().zip(scores).filter(|(case, _)| is_random(case));
    let random: Vec<(f64, bool)> = random.map(|(case, it)| (*it, case.labels[OVERALL])).collect();
    let findings = random.iter().filter(|it| it.1).count() as u64;
    let ranking = (findings >= FEW_RANDOM_FINDINGS).then(|| Ranking::new(random.iter().copied()));
    RandomControls {
        cases: random.len() as u64,
        findings,
        mean_score: Figure(
            random.iter().fold(0.0, |sum, it| sum + it.0) / random.len().max(1) as f64,
        ),
        metrics: ranking.and_then(|it| estimate(&it, None)),
    }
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
        for result in results {
            for (line, share) in result.consignment.lines.iter().zip(result.shares(OVERALL)) {
                if let Some(key) = Lookup::key(&result.consignment, line) {
                    let (lines, findings) = seen.entry(key).or_default();
                    *lines += 1.0;
                    *findings += share;
                }
            }
        }
        let (lines, findings) = seen.values().fold((0.0, 0.0), |a, b| (a.0 + b.0, a.1 + b.1));
        Lookup { seen, overall: findings / f64::max(lines, 1.0) }
    }

    fn key(consignment: &Consignment, line: &Line) -> Option<Key> {
        Some(key((
            line.hs?.first(6)?,
            line.log_mass?.to_bits(),
            consignment.departure,
            line.origin,
        )))
    }

    /// Returns the highest rate among the lines that were seen before.
    fn rate(&self, consignment: &Consignment) -> Option<f64> {
        let keys = consignment.lines.iter().filter_map(|line| Lookup::key(consignment, line));
        let seen = keys.filter_map(|key| self.seen.get(&key));
        seen.map(|(lines, findings)| findings / lines).reduce(f64::max)
    }
}

fn segments(cases: &[Case<'_>], scores: &[f64], lookup: &Lookup) -> Vec<Segment> {
    let mut order: Vec<usize> = (0..cases.len()).collect();
    order.sort_by(|a, b| scores[*b].total_cmp(&scores[*a]));
    let mut selected = vec![false; cases.len()];
    order.iter().take(cases.len().div_ceil(20)).for_each(|at| selected[*at] = true);
    let segment = |kind: &str, origin: Option<String>, members: Vec<usize>| {
        let ranking =
            Ranking::new(members.iter().map(|at| (scores[*at], cases[*at].labels[OVERALL])));
        Segment {
            kind: kind.into(),
            origin,
            cases: members.len() as u64,
            findings: members.iter().filter(|at| cases[**at].labels[OVERALL]).count() as u64,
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
        segment(
            "unbiased",
            None,
            having(&|case| case.result.is_some_and(ControlResult::is_unbiased)),
        ),
        segment("unseen", None, having(&|case| lookup.rate(&case.consignment).is_none())),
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
        if let Some(RandomControls { cases, findings, metrics: None, .. }) = self.random {
            let message = format!(
                "The test period has too few random controls to measure the model at the border: \
                 {cases}, of which {findings} had a finding, and {FEW_RANDOM_FINDINGS} findings are \
                 needed. Precision on selected controls is usually much higher than on all declarations."
            );
            warnings.push(Warning::new("few-random-controls", message));
        }
        warnings
    }
}
