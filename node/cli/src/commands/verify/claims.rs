//! Summaries of the claims in a proof that stores no question.

use precinto_protocol::aeo;

use super::{
    description::Finding,
    record::{ShownVersion, record_type},
    shown::ShownClaim,
};
use crate::output::plain;

/// Maximum number of subjects that one finding lists.
const MAX_NAMED: usize = 10;

/// A proof's result for one subject, such as an authorization or a record.
pub(super) struct ClaimSummary {
    kind: &'static str,
    subject: String,
    pub(super) answer: String,
    /// The version, if the subject is a record.
    pub(super) version: Option<ShownVersion>,
}

fn joined(mut all: Vec<String>) -> String {
    all.dedup();
    if all.len() > MAX_NAMED {
        let more = all.split_off(MAX_NAMED).len();
        all.push(format!("and {more} more"));
    }
    plain(&all.join("; "))
}

/// Summarizes the claims that `is_relevant` accepts. Arrangements are always included, and come
/// first. The result is never empty.
pub(super) fn all(
    shown: &[ShownClaim],
    is_relevant: impl Fn(&ShownClaim) -> bool,
) -> Vec<ClaimSummary> {
    let row = |kind, subject, answer| ClaimSummary { kind, subject, answer, version: None };
    let mut rows = Vec::new();
    let has_authorizations = shown.iter().any(|it| matches!(it, ShownClaim::Authorizations(_)));
    for it in shown {
        match it {
            ShownClaim::Arrangement(it) | ShownClaim::NoArrangement(it) => {
                let kind = if has_authorizations { "benefit" } else { "arrangement" };
                rows.insert(0, row(kind, format!("arrangement {}", it.id()), it.answer()));
            }
            _ if !is_relevant(it) => {}
            ShownClaim::Transaction(it) => {
                let about = it.about.as_ref().map(ToString::to_string);
                let subject = about.unwrap_or_else(|| format!("transaction {}", it.id));
                let rejected = it.code.as_ref().map(|code| format!("REJECTED [{code}]"));
                let status = rejected.unwrap_or("COMMITTED".into());
                let answer = format!("{status}: {}.{} by {}", it.contract, it.method, it.member);
                rows.push(row("transaction", subject, answer));
            }
            ShownClaim::Authorizations(all) => {
                for it in &all.authorizations {
                    let answer = match it.standing == aeo::Standing::Valid.name() {
                        true => format!("{} VALID", it.number),
                        false => format!("{} NOT VALID: {}", it.number, it.standing),
                    };
                    rows.push(row("status", it.title(), answer));
                }
            }
            ShownClaim::Versions { versions } if !has_authorizations => {
                let records = versions.chunk_by(|a, b| (&a.member, &a.id) == (&b.member, &b.id));
                rows.extend(records.map(|it| record(it, shown)));
            }
            ShownClaim::Document(it) => {
                let answer = match it.answer() {
                    (Some(true), _) => "VALID".into(),
                    (_, reason) => format!("NOT VALID: {reason}"),
                };
                rows.push(row(
                    "document",
                    format!("document with SHA-256 {}", it.document),
                    answer,
                ));
            }
            ShownClaim::Table(it) => {
                let subject = format!("table {}/{}", it.owner, it.name);
                rows.push(row("table", subject, format!("in force: {}", it.answer().1)));
            }
            _ => {}
        }
    }
    if rows.is_empty() {
        let (kind, answer) = match has_authorizations {
            true => ("status", "NOT VALID: no-authorization"),
            false => ("proof", "no record of a known kind"),
        };
        rows.push(row(kind, "not named in the file".into(), answer.into()));
    }
    rows
}

/// Combines the summaries from [`all`] into one finding.
pub(super) fn finding(rows: &[ClaimSummary]) -> Finding {
    Finding {
        kind: rows[0].kind,
        subject: joined(rows.iter().map(|it| it.subject.clone()).collect()),
        answer: joined(rows.iter().map(|it| it.answer.clone()).collect()),
        ..Finding::default()
    }
}

/// Describes a record by the version that the file exports or discloses, or else by its newest
/// version.
fn record(all: &[ShownVersion], shown: &[ShownClaim]) -> ClaimSummary {
    let newest = &all[all.len() - 1];
    let is_same = |member: &String, id: &String| (member, id) == (&newest.member, &newest.id);
    let chosen = shown.iter().rev().find_map(|it| match it {
        ShownClaim::Record(it) if is_same(&it.member, &it.id) => {
            Some(("exported record", it.number, it.reference.as_deref()))
        }
        ShownClaim::Fields(it) if is_same(&it.member, &it.id) => Some((
            "record fields",
            it.number,
            it.fields.get("/reference").and_then(|it| it.as_str()),
        )),
        _ => None,
    });
    let (kind, number, reference) = chosen.unwrap_or(("record", newest.number, None));
    let own = all.iter().find(|it| it.number == number).unwrap_or(newest);
    let name = reference.map_or_else(|| own.id.clone(), |it| format!("{it} ({})", own.id));
    let record_type = record_type(&own.contract).unwrap_or("record");
    let subject = format!("{record_type} {name} of {}, version {number}", own.member);
    ClaimSummary { kind, subject, answer: own.status(all.iter()), version: Some(own.clone()) }
}
