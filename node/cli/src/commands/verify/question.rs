//! The question that a proof stores, and its answer.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{AsOf, Authorization, Date, StandingAuthorization},
    proof::{
        list::Tie,
        question::{Named, ProvenAnswer, Question, Subject},
    },
};
use serde::Serialize;
use serde_json::{Value, json};

use super::{description::Conclusion, shown::ShownClaim};
use crate::output::{self, plain};

const UNPROVEN: &str = "unproven";

/// A question, and the answer that the proof gives.
#[derive(Serialize)]
pub(super) struct AnsweredQuestion {
    /// The question's parts. No member signed them.
    question: Value,
    /// Whether the answer is yes. Absent if the proof lacks data on which the answer depends.
    pub(super) yes: Option<bool>,
    pub(super) reason: String,
    issuer: Option<String>,
    number: Option<String>,
    /// The holder's legal name in the issuer's record.
    name: Option<String>,
    /// The kind of evidence that links the question's identifier to the authorization.
    tie: Option<&'static str>,
    /// The same question as `question`, in typed form.
    #[serde(skip)]
    pub(super) asked: Question,
    /// The identifier that the authorization publishes.
    #[serde(skip)]
    published_identifier: Option<String>,
    /// The parties that withhold the benefits of the valid authorization in a status proof.
    #[serde(skip)]
    pub(super) withheld_by: BTreeSet<String>,
    /// For a benefit that is due, the operator's other authorizations that are suspended or
    /// revoked.
    #[serde(skip)]
    pub(super) suspended_or_revoked: Vec<StandingAuthorization>,
}

/// Formats an authorization's number and issuer, followed by the holder's name if it is known.
pub(super) fn authorization_title(issuer: &str, number: &str, name: Option<&str>) -> String {
    plain(&format!("{number} of {issuer}{}", name.map(|it| format!(" ({it})")).unwrap_or_default()))
}

/// Describes an authorization with its terms and its status.
pub(super) fn describe_status(standing: &StandingAuthorization) -> String {
    let Authorization { member, number, terms, .. } = &standing.authorization;
    let types = Vec::from_iter(terms.types.iter().map(|it| it.name())).join("+");
    let roles = Vec::from_iter(terms.roles.iter().map(|it| it.name())).join("+");
    plain(&format!("{number} of {member} ({types} as {roles}) is {}", standing.standing.name()))
}

/// Returns the clause ", according to data recorded by ..." if the question's *cut-off* is before
/// the time of the proof. Otherwise returns an empty string. The cut-off is `recorded_ms`: the
/// question ignores data that was recorded later. The term is unrelated to a node that is cut off.
pub(super) fn cut_off_clause(AsOf { recorded_ms, .. }: AsOf, proof_time_ms: u64) -> String {
    match recorded_ms < proof_time_ms {
        true => format!(", according to data recorded by {} UTC", output::time(recorded_ms)),
        false => String::new(),
    }
}

/// Returns the answer of a status proof in which `parties` withhold the benefits, if any does.
pub(super) fn withheld_answer(parties: &BTreeSet<String>, status: &str) -> Option<String> {
    let names = Vec::from_iter(parties.iter().map(String::as_str)).join(", ");
    (!parties.is_empty())
        .then(|| plain(&format!("BENEFITS WITHHELD by {names}; status at the issuer: {status}")))
}

fn format_identifier(operator: &Named) -> String {
    plain(&format!("{} {}", operator.identifier.scheme, operator.identifier.value))
}

/// Returns the operator that a question is about, if the question specifies an identifier.
pub(super) fn operator(subject: &Subject) -> Option<&Named> {
    match subject {
        Subject::Operator { operator, .. } | Subject::Benefit { operator, .. } => Some(operator),
        _ => None,
    }
}

fn question_json(Question { as_of, subject, .. }: &Question) -> Value {
    let mut fields = match subject {
        Subject::Operator { party, .. } => json!({ "kind": "operator", "party": party }),
        Subject::Authorization { issuer, number } => {
            json!({ "kind": "authorization", "issuer": issuer, "number": number })
        }
        Subject::Benefit { party, issuer, mra, aeo_type, role, .. } => json!({
            "kind": "benefit", "party": party, "issuer": issuer, "mra": mra, "type": aeo_type.name(), "role": role.name(),
        }),
        Subject::Document(digest) => json!({ "kind": "document", "document": digest.to_hex() }),
        Subject::Table { owner, name } => json!({ "kind": "table", "owner": owner, "name": name }),
        _ => json!({}),
    };
    if let Some(Named { tag, identifier, .. }) = operator(subject) {
        fields["tag"] = tag.to_hex().into();
        fields["identifier"] = json!({ "scheme": identifier.scheme, "value": identifier.value });
    }
    fields["effective_ms"] = as_of.effective_ms.into();
    fields["known_ms"] = as_of.recorded_ms.into();
    fields
}

impl AnsweredQuestion {
    /// Builds the answer to `question`. For a document or a table, the answer comes from the claims
    /// in `shown`; otherwise it comes from `proven`.
    pub(super) fn new(
        question: &Question,
        proven: &ProvenAnswer,
        shown: &[ShownClaim],
    ) -> AnsweredQuestion {
        let claim_answer = shown.iter().find_map(|claim| match (&question.subject, claim) {
            (Subject::Document(digest), ShownClaim::Document(document))
                if document.document == digest.to_hex() =>
            {
                Some(document.answer())
            }
            (Subject::Table { owner, name }, ShownClaim::Table(table))
                if (owner, name) == (&table.owner, &table.name) =>
            {
                Some(table.answer())
            }
            _ => None,
        });
        let (yes, reason) = claim_answer
            .unwrap_or_else(|| (proven.is_yes(), proven.reason.unwrap_or(UNPROVEN).into()));
        let deciding_authorization = proven
            .authorization
            .as_ref()
            .map(|StandingAuthorization { authorization, .. }| authorization);
        AnsweredQuestion {
            question: question_json(question),
            yes,
            reason,
            issuer: deciding_authorization.map(|it| it.member.clone()),
            number: deciding_authorization.map(|it| it.number.clone()),
            name: deciding_authorization
                .and_then(|it| proven.details.holder(&it.member, &it.number)?.name.clone()),
            tie: proven.tie.map(Tie::name),
            published_identifier: deciding_authorization
                .and_then(|it| it.terms.identifier.as_ref())
                .map(|it| format!("{} {}", it.scheme, it.value)),
            asked: question.clone(),
            withheld_by: BTreeSet::new(),
            suspended_or_revoked: Vec::new(),
        }
    }

    pub(super) fn verdict(&self) -> String {
        let reason = plain(&self.reason);
        match (&self.asked.subject, self.yes) {
            (_, None) => {
                format!("NOT PROVEN: the file lacks data on which the answer depends [{reason}]")
            }
            (Subject::Benefit { .. }, Some(true)) => "ELIGIBLE".into(),
            (Subject::Benefit { .. }, Some(false)) => format!("NOT ELIGIBLE: {reason}"),
            (Subject::Table { .. }, Some(true)) => format!("IN FORCE: {reason}"),
            (Subject::Table { .. }, Some(false)) => "NO VERSION IN FORCE".into(),
            (_, Some(true)) => "VALID".into(),
            (_, Some(false)) => format!("NOT VALID: {reason}"),
        }
    }

    /// Returns the answer for people if a benefit is due. It says what the yes covers.
    fn qualified_yes(&self) -> Option<String> {
        let (Subject::Benefit { aeo_type, role, .. }, Some(true)) = (&self.asked.subject, self.yes)
        else {
            return None;
        };
        let but =
            self.suspended_or_revoked.iter().map(|it| format!(", BUT {}", describe_status(it)));
        Some(format!("ELIGIBLE: {aeo_type} as {role}{}", String::from_iter(but)))
    }

    /// Formats the question as a sentence.
    fn sentence(&self, proof_time_ms: u64) -> String {
        let effective_ms = self.asked.as_of.effective_ms;
        let time_clause = format!("on {} UTC", output::time(effective_ms));
        let sentence = match &self.asked.subject {
            Subject::Operator { operator, party } => {
                format!(
                    "Does {} have a valid authorization {time_clause}, asked by {party}",
                    format_identifier(operator)
                )
            }
            Subject::Authorization { issuer, number } => {
                format!("Is {number} of {issuer} valid {time_clause}")
            }
            Subject::Benefit { operator, party, issuer, mra, aeo_type, role } => format!(
                "Does {party} owe {} the benefits of {mra} as {role}, with {aeo_type} of {issuer}, {time_clause}",
                format_identifier(operator)
            ),
            Subject::Document(_) => format!("Is the document in force {time_clause}"),
            Subject::Table { owner, name } => format!(
                "Which version of {owner}/{name} is in force on {}",
                Date::of_ms(effective_ms)
            ),
            _ => format!("A question that this release cannot show, {time_clause}"),
        };
        plain(&format!("{sentence}{}?", cut_off_clause(self.asked.as_of, proof_time_ms)))
    }

    fn subject(&self) -> String {
        let deciding_authorization = self.issuer.as_ref().zip(self.number.as_ref());
        match (&self.asked.subject, deciding_authorization) {
            (_, Some((issuer, number))) => authorization_title(
                issuer,
                number,
                self.name.as_deref().or(self.published_identifier.as_deref()),
            ),
            (Subject::Authorization { issuer, number }, _) => {
                authorization_title(issuer, number, None)
            }
            (Subject::Document(digest), _) => format!("document with SHA-256 {digest}"),
            (Subject::Table { owner, name }, _) => plain(&format!("table {owner}/{name}")),
            (subject, _) => operator(subject).map(format_identifier).unwrap_or_default(),
        }
    }

    /// Describes the evidence that links the question's identifier to the answer. Without evidence,
    /// states that the link is only the officer's claim.
    fn identifier_evidence(&self, has_lookup_key: bool) -> Option<String> {
        let identifier = format_identifier(operator(&self.asked.subject)?);
        let unproven_part = match (self.tie, &self.number) {
            (Some("published"), _) => {
                return Some("The authorization publishes this identifier.".into());
            }
            (Some("issuer-record"), _) => {
                return Some("The issuer's notarized record lists this identifier.".into());
            }
            _ if has_lookup_key => return Some("The lookup key confirms this identifier.".into()),
            (_, Some(_)) => {
                format!("that {identifier} belongs to the holder of this authorization")
            }
            (_, None) => format!("that the node looked up {identifier}, and no other identifier"),
        };
        Some(format!("The officer's claim, not proven: {unproven_part}."))
    }

    pub(super) fn conclusion(&self, proof_time_ms: u64, has_lookup_key: bool) -> Conclusion {
        Conclusion {
            kind: match self.asked.subject {
                Subject::Benefit { .. } => "benefit",
                Subject::Document(_) => "document",
                Subject::Table { .. } => "table",
                _ => "status",
            },
            subject: self.subject(),
            question: self.sentence(proof_time_ms),
            answer: self.verdict(),
            qualified_answer: withheld_answer(&self.withheld_by, &self.reason)
                .or_else(|| self.qualified_yes()),
            yes: self.yes.map(|yes| yes && self.withheld_by.is_empty()),
            notes: Vec::from_iter(self.identifier_evidence(has_lookup_key)),
            ..Conclusion::default()
        }
    }
}
