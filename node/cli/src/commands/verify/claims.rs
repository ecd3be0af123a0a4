//! The row of a report for a proof without a question.

use precinto_protocol::aeo::{self, AsOf};

use super::{
    finding::{Fact, Finding, NO_QUESTION, RecordVersion, record_type},
    record::ShownVersion,
    shown::Shown,
};
use crate::output::plain;

/// Subjects that one row names.
const MAX_NAMED: usize = 10;

fn joined(mut all: Vec<String>) -> String {
    all.dedup();
    if all.len() > MAX_NAMED {
        let more = all.split_off(MAX_NAMED).len();
        all.push(format!("and {more} more"));
    }
    plain(&all.join("; "))
}

/// Fills in the kind, the subject, the answer and the facts.
pub(super) fn describe(finding: &mut Finding, shown: &[Shown], as_of: AsOf) {
    let mut rows: Vec<(&'static str, String, String)> = Vec::new();
    let has_authorizations = shown.iter().any(|it| matches!(it, Shown::Authorizations(_)));
    for it in shown {
        match it {
            Shown::Transaction(it) => {
                finding.facts.extend(
                    it.about
                        .as_ref()
                        .filter(|_| it.code.is_none())
                        .and_then(|about| about.fact(&it.contract)),
                );
                let subject = it
                    .about
                    .as_ref()
                    .map_or_else(|| format!("transaction {}", it.id), ToString::to_string);
                let status = it
                    .code
                    .as_ref()
                    .map_or("COMMITTED".into(), |code| format!("REJECTED [{code}]"));
                rows.push((
                    "transaction",
                    subject,
                    format!("{status}: {}.{} by {}", it.contract, it.method, it.member),
                ));
            }
            Shown::Authorizations(all) => {
                for it in &all.authorizations {
                    let (issuer, number) = (it.member.clone(), it.number.clone());
                    let status = aeo::standing(&it.history, as_of).map(|it| it.standing.name());
                    let effective_ms = as_of.effective_ms;
                    finding.facts.extend(status.map(|status| Fact::Status {
                        issuer: issuer.clone(),
                        number: number.clone(),
                        effective_ms,
                        status,
                    }));
                    finding.facts.push(Fact::History {
                        issuer,
                        number,
                        history: it.history.clone(),
                    });
                    let verdict = if it.standing == aeo::Standing::Valid.name() {
                        "VALID".into()
                    } else {
                        format!("NOT VALID: {}", it.standing)
                    };
                    rows.push(("status", it.title(), format!("{} {verdict}", it.number)));
                }
            }
            Shown::Arrangement(it) | Shown::NoArrangement(it) => {
                rows.insert(
                    0,
                    (
                        if has_authorizations { "benefit" } else { "arrangement" },
                        format!("arrangement {}", it.id()),
                        it.answer(),
                    ),
                );
            }
            Shown::Versions { versions } if !has_authorizations => {
                rows.extend(records(versions, shown, &mut finding.facts))
            }
            Shown::Document(it) => {
                finding.facts.extend(
                    it.newest.map(|status| Fact::Document { digest: it.document.clone(), status }),
                );
                let (yes, reason) = it.answer();
                let verdict =
                    if yes == Some(true) { "VALID".into() } else { format!("NOT VALID: {reason}") };
                rows.push(("document", format!("document with SHA-256 {}", it.document), verdict));
            }
            Shown::Table(it) => rows.push((
                "table",
                format!("table {}/{}", it.owner, it.name),
                format!("in force: {}", it.answer().1),
            )),
            _ => {}
        }
    }
    if rows.is_empty() {
        let (kind, answer) = if has_authorizations {
            ("status", "NOT VALID: no-authorization")
        } else {
            ("proof", "no record of a known kind")
        };
        rows.push((kind, "not named in the file".into(), answer.into()));
    }
    finding.kind = rows[0].0;
    if shown.iter().any(Shown::depends_on_time) {
        finding.question = NO_QUESTION.into();
    }
    let (subjects, answers) =
        rows.into_iter().map(|(_, subject, answer)| (subject, answer)).unzip();
    (finding.subject, finding.answer) = (joined(subjects), joined(answers));
}

/// Describes each record of a listing by the version that the file exports or discloses, or else by its newest version.
fn records(
    versions: &[ShownVersion],
    shown: &[Shown],
    facts: &mut Vec<Fact>,
) -> Vec<(&'static str, String, String)> {
    let describe = |all: &[ShownVersion]| {
        let newest = RecordVersion::from(&all[all.len() - 1]);
        let is_same = |member: &String, id: &String| (member, id) == (&all[0].member, &all[0].id);
        let chosen = shown.iter().rev().find_map(|it| match it {
            Shown::Record(it) if is_same(&it.member, &it.id) => {
                Some(("exported record", it.number, it.reference.clone()))
            }
            Shown::Fields(it) if is_same(&it.member, &it.id) => Some((
                "record fields",
                it.number,
                it.fields.get("/reference").and_then(|it| Some(it.as_str()?.to_owned())),
            )),
            _ => None,
        });
        let (kind, number, reference) = chosen.unwrap_or(("record", newest.number, None));
        let own = all
            .iter()
            .find(|it| it.number == number)
            .map_or_else(|| newest.clone(), RecordVersion::from);
        let answer = own
            .fate(&newest)
            .map_or("NOTARIZED; the newest version at the time of the proof".into(), |fate| {
                format!("NOT CURRENT: {fate}")
            });
        let name = reference.map_or_else(|| own.id.clone(), |it| format!("{it} ({})", own.id));
        let subject = format!(
            "{} {name} of {}, version {number}",
            record_type(&own.contract).unwrap_or("record"),
            all[0].member
        );
        facts.extend([Fact::Version(own), Fact::Newest(newest)]);
        (kind, subject, answer)
    };
    versions.chunk_by(|a, b| (&a.member, &a.id) == (&b.member, &b.id)).map(describe).collect()
}
