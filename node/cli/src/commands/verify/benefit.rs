//! Describes the arrangement in a proof, and decides whether the operator is eligible for its
//! benefits.

use clap::Args;
use precinto_client::types::{self, Acceptance, Activation, Departure, NewMra};
use precinto_protocol::{
    aeo::{
        AeoType, AsOf, BenefitReason, Mra, SupplyChainRole,
        benefit::explain_with,
        eligibility::{Eligibility, Question},
        proven::ProvenOperators,
    },
    hash::Hash,
    proof::{Removals, question::Subject},
};
use serde::Serialize;

use super::shown::{Names, ShownClaim};
use crate::{commands::aeo::mra::print_mra, exit::Failure, named::EnumParser, output};

/// Options that describe a benefit. Each option overrides the corresponding part of the question
/// that the proof stores.
#[derive(Clone, Debug, Default, PartialEq, Args)]
#[group(conflicts_with = "document")]
pub(super) struct BenefitArgs {
    /// Arrangement that the proof must be about
    #[arg(long, value_name = "ID")]
    mra: Option<String>,
    /// Member that would grant the benefit; default: as in the stored question, or else each party
    /// other than the issuer
    #[arg(long, value_name = "MEMBER")]
    party: Option<String>,
    /// Member whose authorizations count for the benefit; default: as in the stored question, or
    /// else any
    #[arg(long, value_name = "MEMBER")]
    issuer: Option<String>,
    /// Role of the operator in the consignment; default: as in the stored question, or else any
    #[arg(long, value_parser = EnumParser(SupplyChainRole::ALL, SupplyChainRole::name))]
    role: Option<SupplyChainRole>,
    /// Authorization type that the benefit requires; default: as in the stored question, or else
    /// any
    #[arg(long = "type", value_name = "TYPE", value_parser = EnumParser(AeoType::ALL, AeoType::name))]
    aeo_type: Option<AeoType>,
}

/// An arrangement as it was recorded at the requested time, or the fact that it does not exist.
#[derive(Debug, Serialize)]
pub(super) struct ShownArrangement {
    #[serde(skip)]
    mra: Option<Mra>,
    #[serde(flatten)]
    terms: ShownTerms,
    /// One decision for each identifier that the proof is about.
    eligibility: Vec<ShownDecision>,
}

#[derive(Debug, Serialize)]
#[serde(untagged)]
enum ShownTerms {
    Absent {
        id: String,
    },
    Present {
        #[serde(flatten)]
        mra: Box<types::Mra>,
        /// The ids of the members that have accepted the arrangement.
        accepted: Vec<String>,
    },
}

#[derive(Debug, Serialize)]
struct ShownDecision {
    tag: String,
    /// Whether the operator is eligible for the benefit.
    due: bool,
    reason: &'static str,
    /// Whether the proof has all the data that could make the operator eligible. If not,
    /// `due: false` does not prove that the operator is ineligible.
    complete: bool,
    results: Vec<ShownResult>,
}

/// An operator's eligibility for the benefit that one party grants, according to the operator's
/// authorization from one issuer.
#[derive(Debug, Serialize)]
struct ShownResult {
    party: String,
    issuer: String,
    number: Option<String>,
    consent: Option<bool>,
    due: bool,
    reason: &'static str,
    explanation: String,
    since_ms: Option<u64>,
    types: Vec<String>,
    roles: Vec<String>,
}

impl BenefitArgs {
    /// Converts a stored question into the equivalent options. Returns `None` if the question is
    /// not about a benefit.
    pub(super) fn from_subject(subject: &Subject) -> Option<BenefitArgs> {
        let Subject::Benefit { party, issuer, mra, aeo_type, role, .. } = subject.clone() else {
            return None;
        };
        Some(BenefitArgs {
            mra: Some(mra),
            party: Some(party),
            issuer: Some(issuer),
            role: Some(role),
            aeo_type: Some(aeo_type),
        })
    }

    /// Overwrites each field of `subject` for which an option was specified.
    pub(super) fn apply_to(&self, subject: &mut Subject) {
        let Subject::Benefit { party, issuer, mra, aeo_type, role, .. } = subject else { return };
        for (part, option) in [(party, &self.party), (issuer, &self.issuer), (mra, &self.mra)] {
            option.iter().for_each(|it| part.clone_from(it));
        }
        *aeo_type = self.aeo_type.unwrap_or(*aeo_type);
        *role = self.role.unwrap_or(*role);
    }

    /// Fails if any benefit option was specified. Call this when the file contains no matching
    /// arrangement.
    pub(super) fn ensure_unspecified(&self) -> Result<(), Failure> {
        if *self == BenefitArgs::default() {
            return Ok(());
        }
        let expected =
            self.mra.as_ref().map_or("an arrangement".into(), |id| format!("arrangement {id}"));
        let hint = "request a proof with `precinto aeo benefit --proof`";
        Err(Failure::failed(
            "another-arrangement",
            format!("the file is not about {expected}"),
            hint,
        ))
    }

    /// Decides whether each operator in `tags` is eligible under each matching arrangement, and
    /// stores the decisions in `claims`. Returns whether any operator is eligible, or `None` if no
    /// arrangement matches.
    pub(super) fn decide(
        &self,
        claims: &mut [ShownClaim],
        operators: &ProvenOperators,
        tags: &[Hash],
        as_of: AsOf,
    ) -> Option<bool> {
        let mut any_eligible = None;
        for claim in claims {
            let (ShownClaim::Arrangement(arrangement) | ShownClaim::NoArrangement(arrangement)) =
                claim
            else {
                continue;
            };
            if self.mra.as_ref().is_some_and(|id| id != arrangement.id()) {
                continue;
            }
            for tag in tags {
                let mut question = Question::new(*tag, as_of);
                question.party = self.party.clone();
                question.issuer = self.issuer.clone();
                question.role = self.role;
                question.aeo_type = self.aeo_type;
                let decision = operators.decide(arrangement.mra.as_ref(), &question);
                arrangement.eligibility.push(ShownDecision {
                    tag: tag.to_hex(),
                    due: decision.reason == BenefitReason::Due,
                    reason: decision.reason_name(),
                    complete: decision.complete,
                    results: decision
                        .results
                        .into_iter()
                        .map(|eligibility| shown_result(eligibility, operators.removals()))
                        .collect(),
                });
            }
            // `max` acts as "or" here, because `None < Some(false) < Some(true)`.
            any_eligible =
                any_eligible.max(Some(arrangement.eligibility.iter().any(|decision| decision.due)));
        }
        any_eligible
    }
}

fn to_strings(items: impl IntoIterator<Item = impl ToString>) -> Vec<String> {
    items.into_iter().map(|it| it.to_string()).collect()
}

fn shown_result(eligibility: Eligibility, removals: &Removals) -> ShownResult {
    let authorization = eligibility.authorization.map(|it| it.authorization);
    ShownResult {
        explanation: explain_with(&eligibility.query, &eligibility.answer, removals),
        party: eligibility.query.member,
        issuer: eligibility.query.partner,
        consent: authorization.as_ref().map(|it| it.terms.consent),
        number: authorization.map(|it| it.number),
        due: eligibility.answer.is_due(),
        reason: eligibility.answer.reason_name(),
        since_ms: eligibility.answer.since_ms,
        types: to_strings(eligibility.types),
        roles: to_strings(eligibility.roles),
    }
}

/// Describes the arrangement `id`. A party counts as having accepted or left the arrangement only
/// if that was recorded up to `as_of.recorded_ms`.
pub(super) fn interpret(id: String, mra: Option<Mra>, as_of: AsOf) -> ShownClaim {
    let Some(Mra { terms, proposed_by, mut acceptances, mut departures, .. }) = mra.clone() else {
        let terms = ShownTerms::Absent { id };
        return ShownClaim::NoArrangement(Box::new(ShownArrangement {
            mra,
            terms,
            eligibility: vec![],
        }));
    };
    acceptances.retain(|it| it.accepted_ms <= as_of.recorded_ms);
    departures.retain(|it| it.recorded_ms <= as_of.recorded_ms);
    let accepted = acceptances.iter().map(|it| it.member.clone()).collect();
    let activations = terms.activations.into_iter();
    let proposal = NewMra {
        id,
        parties: terms.parties,
        types: to_strings(terms.types),
        roles: to_strings(terms.roles),
        needs_consent: terms.needs_consent,
        valid_from: terms.valid_from.to_string(),
        valid_until: terms.valid_until.map(|it| it.to_string()),
        activations: activations
            .map(|it| Activation { a: it.a, b: it.b, from: it.from.to_string() })
            .collect(),
        text: terms.text.map(|it| it.to_hex()),
    };
    let acceptances = acceptances
        .into_iter()
        .map(|it| Acceptance { member: it.member, accepted_ms: it.accepted_ms })
        .collect();
    let departures = departures
        .into_iter()
        .map(|departure| Departure {
            member: departure.member,
            effective_ms: departure.effective_ms,
            recorded_ms: departure.recorded_ms,
        })
        .collect();
    let recorded_mra = Box::new(types::Mra { proposal, proposed_by, acceptances, departures });
    let terms = ShownTerms::Present { mra: recorded_mra, accepted };
    ShownClaim::Arrangement(Box::new(ShownArrangement { mra, terms, eligibility: vec![] }))
}

impl ShownArrangement {
    pub(super) fn id(&self) -> &str {
        match &self.terms {
            ShownTerms::Absent { id } => id,
            ShownTerms::Present { mra, .. } => &mra.proposal.id,
        }
    }

    /// Summarizes the decisions in one line.
    pub(super) fn answer(&self) -> String {
        let summarize = |decision: &ShownDecision| match (decision.due, decision.complete) {
            (true, _) => {
                let eligible = decision.results.iter().filter(|it| it.due);
                let scopes =
                    eligible.map(|it| format!("at {} as {}", it.party, it.roles.join("+")));
                format!("ELIGIBLE {}", Vec::from_iter(scopes).join(", "))
            }
            (false, true) => format!("NOT ELIGIBLE: {}", decision.reason),
            (false, false) => "NOT PROVEN".into(),
        };
        match (&self.terms, self.eligibility.as_slice()) {
            (ShownTerms::Absent { .. }, []) => "DOES NOT EXIST".into(),
            (ShownTerms::Present { accepted, .. }, []) => {
                format!("accepted by {}", accepted.join(", "))
            }
            (_, decisions) => decisions.iter().map(summarize).collect::<Vec<_>>().join("; "),
        }
    }

    /// Returns whether the operator is eligible, if the file proves exactly one decision.
    pub(super) fn is_eligible(&self) -> Option<bool> {
        let [decision] = self.eligibility.as_slice() else { return None };
        (decision.due || decision.complete).then_some(decision.due)
    }

    /// Prints the terms and the decisions.
    pub(super) fn print(&self, names: &Names) {
        let id = self.id();
        match &self.terms {
            ShownTerms::Absent { .. } => {
                output::line(format_args!("Arrangement {id} does not exist"))
            }
            ShownTerms::Present { mra, .. } => print_mra(mra),
        }
        for ShownDecision { tag, due, reason, complete, results } in &self.eligibility {
            let name = names.name_for_tag(tag);
            let verdict = if *due { "ELIGIBLE" } else { "NOT ELIGIBLE" };
            output::line(format_args!("{verdict} under {id}: {name} [{reason}]"));
            results.iter().for_each(ShownResult::print);
            if !complete {
                output::line(format_args!(
                    "Not proven: that no other result is eligible. The proof omits an alias, a history or a membership."
                ));
            }
        }
    }
}

impl ShownResult {
    fn print(&self) {
        let ShownResult { party, issuer, explanation, reason, .. } = self;
        output::line(format_args!("  At {party}: {explanation} [{reason}]"));
        let Some(number) = &self.number else { return };
        let consent = if self.consent == Some(true) { "consents" } else { "does not consent" };
        let scope = match self.due {
            true => format!("; eligible for {} as {}", self.types.join("+"), self.roles.join("+")),
            false => String::new(),
        };
        output::line(format_args!("    {number} of {issuer}: the holder {consent}{scope}"));
    }
}
