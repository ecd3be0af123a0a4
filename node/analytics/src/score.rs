//! The scores of a declaration.
//!
//! A *head* is a set of trees that computes one score: the overall score, or that of one threat.
//! The *history* is the collection of control results from which the features are computed.

use serde::Serialize;

use crate::{
    Consignment, Currency, FEATURES, Features, Head, History, Model, Presence, Reason, Threat,
    WINDOW_FEATURE_VERSION,
    consignment::Line,
    features::{Kind, RateCounts, VALUE_COLUMN, VALUE_VS_MEDIAN_COLUMN},
    fields::{Field, Fields},
    profile::{AMOUNT_COLUMNS, COMPARED_FIELDS, DriftInput, MIN_CASES},
    rates::Rates,
    references::Money,
    threat::{HEAD_COUNT, OVERALL},
    version::Version,
    version1,
};

/// The scores of a declaration.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Score {
    /// Score of the riskiest line, from 0 to 1. Scores are meant for ranking; they are not
    /// probabilities.
    pub score: f64,
    /// Number of the riskiest line.
    pub line: u16,
    /// The features that moved this line's score most, the strongest first.
    pub reasons: Vec<Reason>,
    /// The score of each threat for which the model has a head.
    pub threats: Vec<ThreatScore>,
    /// The money at stake; `None` without a head for revenue, or without comparable amounts.
    pub at_stake: Option<AtStake>,
    /// Fields that the model relies on but that are missing or incomplete in at least one line.
    pub absent: Vec<&'static str>,
    /// Fields that the declaration has, but that cannot be compared with earlier control results.
    pub unchecked: Vec<&'static str>,
    /// Whether the score uses controls that took place after the day of the declaration.
    pub later_results: bool,
    /// The input that is compared with the test period, for [`DriftMonitor`](crate::DriftMonitor).
    #[serde(skip)]
    pub drift_input: DriftInput,
    /// The fields that the declaration states, for [`DriftMonitor`](crate::DriftMonitor).
    #[serde(skip)]
    pub presence: Presence,
}

/// The score of a declaration for one threat.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct ThreatScore {
    /// The threat.
    pub threat: Threat,
    /// Score of the riskiest line for this threat.
    pub score: f64,
    /// Number of that line.
    pub line: u16,
    /// The features that moved this score most.
    pub reasons: Vec<Reason>,
    /// For the revenue threat, the HS codes to which earlier controls corrected the line's declared
    /// code.
    pub found_codes: Vec<String>,
}

/// The money at stake. Each line contributes its revenue score × its value × the share of the value
/// that earlier findings recovered.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct AtStake {
    /// The amount, as a decimal number with two decimals.
    pub amount: String,
    /// The model's currency, or that of the declaration if there is no exchange rate.
    pub currency: Currency,
    /// The basis of the amount, always `value`. The declared taxes are unsuitable, because fraud
    /// lowers them on purpose.
    pub basis: &'static str,
}

/// Computes features and scores from a history, for one member and one feature version.
pub struct Scorer<'a> {
    history: &'a History,
    member: &'a str,
    currency: Option<Currency>,
    counts: Counts<'a>,
}

enum Counts<'a> {
    Version1(&'a version1::Counts),
    Version2OrLater(Rates<'a>),
}

/// A line with its features for each head.
pub(crate) struct MeasuredLine<'a> {
    line: &'a Line,
    pub(crate) features: [Features; HEAD_COUNT],
    /// The share of the value that a revenue finding would recover.
    recovered_share: f64,
    /// For each compared field, whether its content on this line occurred in an earlier control;
    /// `None` if the line omits the field.
    is_field_seen: [Option<bool>; COMPARED_FIELDS.len()],
}

impl History {
    /// Returns a scorer for `model` and the declarations that `member` receives.
    pub fn scorer<'a>(&'a self, model: &Model, member: &'a str) -> Scorer<'a> {
        self.scorer_for_version(model.version, model.currency, member)
    }

    /// Returns a scorer that computes the features of `version`. Amounts are converted to
    /// `currency`, which defaults to the member's most frequent currency.
    pub fn scorer_for_version<'a>(
        &'a self,
        version: u64,
        currency: Option<Currency>,
        member: &'a str,
    ) -> Scorer<'a> {
        let (counts, currency) = match version {
            2..=WINDOW_FEATURE_VERSION => (
                Counts::Version2OrLater(Rates::new(
                    self.counts(Version(version)),
                    &self.references,
                )),
                currency.or_else(|| self.usual_currency(member)),
            ),
            _ => (Counts::Version1(self.version1()), None),
        };
        Scorer { history: self, member, currency, counts }
    }
}

impl Scorer<'_> {
    /// Returns the number of results from which the rates are computed.
    pub fn result_count(&self) -> u64 {
        match self.counts {
            Counts::Version1(counts) => counts.result_count(),
            Counts::Version2OrLater(_) => self.history.labelled_count(),
        }
    }

    /// Returns each line's number and its features for the overall score.
    pub fn features_by_line(&self, declaration: &Consignment) -> Vec<(u16, Features)> {
        let lines = self.measure_lines(declaration).into_iter();
        lines
            .map(|measured_line| {
                (measured_line.line.number.unwrap_or(1), measured_line.features[OVERALL])
            })
            .collect()
    }

    pub(crate) fn measure_lines<'c>(&self, consignment: &'c Consignment) -> Vec<MeasuredLine<'c>> {
        let measure = |line| match &self.counts {
            Counts::Version1(counts) => {
                let features = [counts.features(consignment, line, self.member); HEAD_COUNT];
                MeasuredLine {
                    line,
                    features,
                    recovered_share: 1.0,
                    is_field_seen: Default::default(),
                }
            }
            Counts::Version2OrLater(rates) => {
                let subject = rates.subject(consignment, line, self.member);
                MeasuredLine {
                    line,
                    features: rates.features(&subject, self.currency),
                    recovered_share: rates.recovered_share(&subject),
                    is_field_seen: COMPARED_FIELDS
                        .map(|(_, group)| rates.has_controls_in_group(&subject, group)),
                }
            }
        };
        consignment.lines.iter().map(measure).collect()
    }

    /// Scores a declaration by its riskiest line. Each score lists at most `max_reasons` reasons.
    /// `model` must be the model for which this scorer was created.
    pub fn score(&self, model: &Model, declaration: &Consignment, max_reasons: usize) -> Score {
        let lines = self.measure_lines(declaration);
        let score_with_head = |index: usize, head: &Head| {
            let scores = predict(&lines, index, head);
            let riskiest =
                (0..scores.len()).reduce(|a, b| if scores[b] > scores[a] { b } else { a });
            let riskiest = riskiest.expect("a consignment has at least one line");
            let reasons = self.explain((declaration, &lines[riskiest]), (index, head), max_reasons);
            (scores[riskiest], lines[riskiest].line, reasons, scores)
        };
        let mut at_stake = None;
        let score_threat = |(threat, head): &(Threat, Head)| {
            let (score, line, reasons, scores) = score_with_head(threat.head_index(), head);
            let mut found_codes = Vec::new();
            if let (Threat::Revenue, Counts::Version2OrLater(rates)) = (threat, &self.counts) {
                at_stake = self.at_stake(declaration, &lines, &scores);
                found_codes = rates.found_codes(&rates.subject(declaration, line, self.member));
            }
            ThreatScore {
                threat: *threat,
                score,
                line: line.number.unwrap_or(1),
                reasons,
                found_codes,
            }
        };
        let threats = model.threats.iter().map(score_threat).collect();
        let (score, line, reasons, _) = score_with_head(OVERALL, &model.overall);
        // Completeness ranges from 0 (absent) to 3 (complete).
        let is_incomplete =
            |field| declaration.lines.iter().any(|it| declaration.completeness(it, field) < 3);
        let is_unchecked = |MeasuredLine { line, features, .. }: &MeasuredLine<'_>| {
            line.value.is_some()
                && [VALUE_COLUMN, VALUE_VS_MEDIAN_COLUMN]
                    .iter()
                    .all(|index| features[OVERALL][*index].is_nan())
        };
        let unchecked = Fields::matching(|it| it == Field::Value && lines.iter().any(is_unchecked));
        let relevant_fields = model.relevant_fields.iter();
        Score {
            score,
            line: line.number.unwrap_or(1),
            reasons,
            threats,
            at_stake: at_stake.map(|Money { amount, currency }| AtStake {
                amount: format!("{amount:.2}"),
                currency,
                basis: "value",
            }),
            absent: relevant_fields.filter(|it| is_incomplete(*it)).map(Field::name).collect(),
            unchecked: unchecked.iter().map(Field::name).collect(),
            later_results: self.has_later_results(declaration),
            drift_input: drift_input(&lines),
            presence: Presence::of(
                declaration,
                self.usual_presence(declaration).unwrap_or_default(),
            ),
        }
    }

    /// Returns the share of the member's results of the declaration's direction that state each
    /// field; `None` if there are too few such results.
    fn usual_presence(&self, declaration: &Consignment) -> Option<[f64; Field::ALL.len()]> {
        let counts = &self.history.counts;
        let own = &counts.members[counts.member_index(self.member)?];
        let presence = own.presence_by_direction.get(&declaration.direction)?;
        (presence.results() >= MIN_CASES as u64).then(|| presence.shares())
    }

    /// Whether the history has a control from at least one full day after the declaration. A
    /// smaller gap might be only a difference between time zones.
    fn has_later_results(&self, declaration: &Consignment) -> bool {
        let next_day_ms = declaration.day_ms + precinto_protocol::aeo::DAY_MS;
        self.history.counts.newest_day_ms().is_some_and(|it| it >= next_day_ms)
    }

    /// Returns the money at stake, given each line's revenue score. Scoring and evaluation both use
    /// this formula.
    pub(crate) fn at_stake(
        &self,
        consignment: &Consignment,
        lines: &[MeasuredLine<'_>],
        scores: &[f64],
    ) -> Option<Money> {
        self.weighted_value(
            consignment,
            &Vec::from_iter(
                lines.iter().zip(scores).map(|(line, score)| line.recovered_share * score),
            ),
        )
    }

    /// Returns the sum of the lines' values, each multiplied by its factor.
    pub(crate) fn weighted_value(
        &self,
        consignment: &Consignment,
        factors: &[f64],
    ) -> Option<Money> {
        let amounts = consignment
            .lines
            .iter()
            .zip(factors)
            .filter_map(|(line, factor)| Some((line.value?, factor)));
        let sum = |currency| {
            let converted = |(money, factor): (Money, &f64)| {
                Some(
                    self.history.references.convert(money, currency, consignment.day)?.amount
                        * factor,
                )
            };
            Some(Money { amount: amounts.clone().map(converted).sum::<Option<f64>>()?, currency })
        };
        let declared_currency = amounts.clone().next()?.0.currency;
        self.currency.and_then(sum).or_else(|| sum(declared_currency))
    }

    fn explain(
        &self,
        (consignment, MeasuredLine { line, features, .. }): (&Consignment, &MeasuredLine<'_>),
        (head_index, head): (usize, &Head),
        max_reasons: usize,
    ) -> Vec<Reason> {
        if max_reasons == 0 {
            return Vec::new();
        }
        let features = &features[head_index];
        let subject = match &self.counts {
            Counts::Version1(_) => None,
            Counts::Version2OrLater(rates) => {
                Some((rates, rates.subject(consignment, line, self.member)))
            }
        };
        let mut contributions = [0.0; FEATURES.len()];
        for (feature_index, contribution) in (0..FEATURES.len()).zip(head.contributions(features)) {
            let cited_index = subject.as_ref().map_or(feature_index, |(_, subject)| {
                Rates::cited_feature_index(subject, feature_index)
            });
            contributions[cited_index] += contribution;
        }
        let mut ranked: Vec<_> = contributions
            .into_iter()
            .enumerate()
            .filter(|(_, contribution)| *contribution != 0.0)
            .collect();
        ranked.sort_by(|a, b| b.1.abs().total_cmp(&a.1.abs()));
        let reason = |(feature_index, contribution): (usize, f64)| {
            let feature = &FEATURES[feature_index];
            let evidence = match (&self.counts, &subject, feature.kind) {
                (Counts::Version1(counts), ..) => {
                    Some(counts.evidence(consignment, line, self.member, feature_index))
                }
                (_, Some((rates, subject)), Kind::Rate(group, scope)) => {
                    rates.evidence(subject, (group, scope), head_index)
                }
                _ => Some(RateCounts::default()),
            };
            let value =
                Some(features[feature_index]).filter(|it| !it.is_nan() && evidence.is_some());
            let is_stated =
                feature.fields().iter().all(|it| consignment.completeness(line, *it) > 0);
            let currency = self.currency.or(line.value.map(|it| it.currency));
            Reason::new(
                (feature, Threat::ALL.into_iter().find(|it| it.head_index() == head_index)),
                contribution,
                (value, is_stated),
                (currency, subject.as_ref().and_then(|_| consignment.direction_name())),
                evidence.unwrap_or_default(),
            )
        };
        ranked.into_iter().take(max_reasons).map(reason).collect()
    }
}

/// Returns a head's score of each line.
pub(crate) fn predict(lines: &[MeasuredLine<'_>], head_index: usize, head: &Head) -> Vec<f64> {
    lines.iter().map(|line| head.predict(&line.features[head_index])).collect()
}

/// Returns a declaration's input to drift detection. A field counts as known if its value on any
/// line occurred in an earlier control.
pub(crate) fn drift_input(lines: &[MeasuredLine<'_>]) -> DriftInput {
    DriftInput {
        is_field_seen: std::array::from_fn(|index| {
            lines.iter().filter_map(|it| it.is_field_seen[index]).max()
        }),
        amounts: AMOUNT_COLUMNS.map(|index| {
            lines.iter().map(|it| it.features[OVERALL][index]).find(|it| !it.is_nan())
        }),
    }
}
