//! Summaries of the claims in a proof.
//!
//! A proof file can store the *question* that it was made to answer, such as whether an
//! authorization was valid at a given time. If the file stores no question, `verify` builds its
//! conclusion from these summaries.

use precinto_protocol::{aeo, proof::ISSUER_UNPROVEN};

use super::{
    description::Conclusion,
    record::{ShownVersion, record_type},
    shown::ShownClaim,
};
use crate::output::plain;

/// Maximum number of subjects that one conclusion lists.
const MAX_SUBJECTS: usize = 10;

/// A proof's result for one subject, such as an authorization or a record.
pub(super) struct ClaimSummary {
    kind: &'static str,
    subject: String,
    pub(super) answer: String,
    /// Whether the answer is a yes or a no; `None` for any other result.
    yes: Option<bool>,
    /// The version, if the subject is a record.
    pub(super) version: Option<ShownVersion>,
}

fn join_truncated(mut items: Vec<String>) -> String {
    items.dedup();
    if items.len() > MAX_SUBJECTS {
        let omitted_count = items.split_off(MAX_SUBJECTS).len();
        items.push(format!("and {omitted_count} more"));
    }
    plain(&items.join("; "))
}

/// Summarizes the claims that `is_relevant` accepts. Arrangements are always included, and come
/// first. The result is never empty.
pub(super) fn summarize(
    shown: &[ShownClaim],
    is_relevant: impl Fn(&ShownClaim) -> bool,
) -> Vec<ClaimSummary> {
    let summary =
        |kind, subject, answer, yes| ClaimSummary { kind, subject, answer, yes, version: None };
    let mut summaries = Vec::new();
    let has_authorizations = shown.iter().any(|it| matches!(it, ShownClaim::Authorizations(_)));
    for claim in shown {
        match claim {
            ShownClaim::Arrangement(arrangement) | ShownClaim::NoArrangement(arrangement) => {
                let kind = if has_authorizations { "benefit" } else { "arrangement" };
                summaries.insert(
                    0,
                    summary(
                        kind,
                        format!("arrangement {}", arrangement.id()),
                        arrangement.answer(),
                        arrangement.is_eligible(),
                    ),
                );
            }
            _ if !is_relevant(claim) => {}
            ShownClaim::Transaction(transaction) => {
                let about = transaction.about.as_ref().map(ToString::to_string);
                let subject = about.unwrap_or_else(|| format!("transaction {}", transaction.id));
                let rejected = transaction.code.as_ref().map(|code| format!("REJECTED [{code}]"));
                let status = rejected.unwrap_or("COMMITTED".into());
                let answer = format!(
                    "{status}: {}.{} by {}",
                    transaction.contract, transaction.method, transaction.member
                );
                let yes = transaction.code.is_some().then_some(false);
                summaries.push(summary("transaction", subject, answer, yes));
            }
            ShownClaim::Authorizations(operator) => {
                for authorization in &operator.authorizations {
                    let is_valid = authorization.standing == aeo::Standing::Valid.name();
                    let yes = (authorization.standing != ISSUER_UNPROVEN).then_some(is_valid);
                    let answer = match is_valid {
                        true => format!("{} VALID", authorization.number),
                        false => format!(
                            "{} NOT VALID: {}",
                            authorization.number, authorization.standing
                        ),
                    };
                    summaries.push(summary("status", authorization.title(), answer, yes));
                }
            }
            ShownClaim::Versions { versions } if !has_authorizations => {
                let records = versions.chunk_by(|a, b| (&a.member, &a.id) == (&b.member, &b.id));
                summaries.extend(records.map(|it| summarize_record(it, shown)));
            }
            ShownClaim::Document(document) => {
                let answer = match document.answer() {
                    (Some(true), _) => "VALID".into(),
                    (_, reason) => format!("NOT VALID: {reason}"),
                };
                summaries.push(summary(
                    "document",
                    format!("document with SHA-256 {}", document.document),
                    answer,
                    document.answer().0,
                ));
            }
            ShownClaim::Table(table) => {
                let subject = format!("table {}/{}", table.owner, table.name);
                summaries.push(summary(
                    "table",
                    subject,
                    format!("in force: {}", table.answer().1),
                    table.answer().0,
                ));
            }
            ShownClaim::ContractState(state) => {
                summaries.push(summary("contract state", state.subject(), state.answer(), None));
            }
            _ => {}
        }
    }
    if summaries.is_empty() {
        let (kind, answer) = match has_authorizations {
            true => ("status", "NOT VALID: no-authorization"),
            false => ("proof", "no record of a known kind"),
        };
        let yes = has_authorizations.then_some(false);
        summaries.push(summary(kind, "not named in the file".into(), answer.into(), yes));
    }
    summaries
}

/// Combines the summaries from [`summarize`] into one conclusion.
pub(super) fn conclusion(summaries: &[ClaimSummary]) -> Conclusion {
    // The authorizations that follow a benefit are only its evidence.
    let is_evidence = |it: &ClaimSummary| summaries[0].kind == "benefit" && it.kind == "status";
    Conclusion {
        yes: summaries[0].yes.filter(|_| summaries[1..].iter().all(is_evidence)),
        kind: summaries[0].kind,
        subject: join_truncated(summaries.iter().map(|it| it.subject.clone()).collect()),
        answer: join_truncated(summaries.iter().map(|it| it.answer.clone()).collect()),
        ..Conclusion::default()
    }
}

/// Summarizes one version of a record: the version that the file exports or discloses, or else the
/// newest.
fn summarize_record(versions: &[ShownVersion], shown: &[ShownClaim]) -> ClaimSummary {
    let newest = &versions[versions.len() - 1];
    let is_same_record =
        |member: &String, id: &String| (member, id) == (&newest.member, &newest.id);
    let revealed_version = shown.iter().rev().find_map(|claim| match claim {
        ShownClaim::Record(exported) if is_same_record(&exported.member, &exported.id) => {
            Some(("exported record", exported.number, exported.reference.as_deref()))
        }
        ShownClaim::Fields(disclosed) if is_same_record(&disclosed.member, &disclosed.id) => {
            Some((
                "record fields",
                disclosed.number,
                disclosed.fields.get("/reference").and_then(|it| it.as_str()),
            ))
        }
        _ => None,
    });
    let (kind, number, reference) = revealed_version.unwrap_or(("record", newest.number, None));
    let version = versions.iter().find(|it| it.number == number).unwrap_or(newest);
    let name = reference.map_or_else(|| version.id.clone(), |it| format!("{it} ({})", version.id));
    let record_type = record_type(&version.contract).unwrap_or("record");
    let subject = format!("{record_type} {name} of {}, version {number}", version.member);
    let is_outdated = newest.withdrawn.is_some() || newest.commitment != version.commitment;
    ClaimSummary {
        kind,
        subject,
        answer: version.status(versions.iter()),
        yes: is_outdated.then_some(false),
        version: Some(version.clone()),
    }
}
