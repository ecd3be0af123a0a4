//! The answers of a proof without a question.

use precinto_protocol::aeo;

use super::{
    description::Finding,
    record::{ShownVersion, record_type},
    shown::Shown,
};
use crate::output::plain;

/// Subjects that one finding names.
const MAX_NAMED: usize = 10;

/// What a proof says about one thing.
pub(super) struct Claimed {
    kind: &'static str,
    subject: String,
    pub(super) answer: String,
    /// The version, if the thing is a record.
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

/// Returns the answers of the claims that `counts`, the leading one first. There is at least one.
pub(super) fn all(shown: &[Shown], counts: impl Fn(&Shown) -> bool) -> Vec<Claimed> {
    let row = |kind, subject, answer| Claimed { kind, subject, answer, version: None };
    let mut rows = Vec::new();
    let has_authorizations = shown.iter().any(|it| matches!(it, Shown::Authorizations(_)));
    for it in shown {
        match it {
            Shown::Arrangement(it) | Shown::NoArrangement(it) => {
                let kind = if has_authorizations { "benefit" } else { "arrangement" };
                rows.insert(0, row(kind, format!("arrangement {}", it.id()), it.answer()));
            }
            _ if !counts(it) => {}
            Shown::Transaction(it) => {
                let about = it.about.as_ref().map(ToString::to_string);
                let subject = about.unwrap_or_else(|| format!("transaction {}", it.id));
                let rejected = it.code.as_ref().map(|code| format!("REJECTED [{code}]"));
                let status = rejected.unwrap_or("COMMITTED".into());
                let answer = format!("{status}: {}.{} by {}", it.contract, it.method, it.member);
                rows.push(row("transaction", subject, answer));
            }
            Shown::Authorizations(all) => {
                for it in &all.authorizations {
                    let answer = match it.standing == aeo::Standing::Valid.name() {
                        true => format!("{} VALID", it.number),
                        false => format!("{} NOT VALID: {}", it.number, it.standing),
                    };
                    rows.push(row("status", it.title(), answer));
                }
            }
            Shown::Versions { versions } if !has_authorizations => {
                let records = versions.chunk_by(|a, b| (&a.member, &a.id) == (&b.member, &b.id));
                rows.extend(records.map(|it| record(it, shown)));
            }
            Shown::Document(it) => {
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
            Shown::Table(it) => {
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

/// Sums up the result of [`all`].
pub(super) fn finding(rows: &[Claimed]) -> Finding {
    Finding {
        kind: rows[0].kind,
        subject: joined(rows.iter().map(|it| it.subject.clone()).collect()),
        answer: joined(rows.iter().map(|it| it.answer.clone()).collect()),
        ..Finding::default()
    }
}

/// Describes a record by the version that the file exports or discloses, or else by its newest
/// version.
fn record(all: &[ShownVersion], shown: &[Shown]) -> Claimed {
    let newest = &all[all.len() - 1];
    let is_same = |member: &String, id: &String| (member, id) == (&newest.member, &newest.id);
    let chosen = shown.iter().rev().find_map(|it| match it {
        Shown::Record(it) if is_same(&it.member, &it.id) => {
            Some(("exported record", it.number, it.reference.as_deref()))
        }
        Shown::Fields(it) if is_same(&it.member, &it.id) => Some((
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
    Claimed { kind, subject, answer: own.fate(all.iter()), version: Some(own.clone()) }
}
