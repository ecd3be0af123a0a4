//! What the newer proofs of a report show about the older files.

use std::collections::HashMap;

use precinto_protocol::aeo::{self, AsOf};

use super::{super::finding::Fact, rows::Row};

/// Returns the key under which facts about one thing meet, and whether the fact is the state of that thing in a proof.
fn key(fact: &Fact) -> ([&str; 3], bool) {
    match fact {
        Fact::Version(it) => (["record", &it.contract, &it.id], false),
        Fact::Newest(it) => (["record", &it.contract, &it.id], true),
        Fact::Status { issuer, number, .. } => (["authorization", issuer, number], false),
        Fact::History { issuer, number, .. } => (["authorization", issuer, number], true),
        Fact::Document { digest, .. } => (["document", digest, ""], true),
    }
}

/// Describes how the state in a newer proof differs from a fact.
fn change(fact: &Fact, newer: &Fact, newer_ms: u64) -> Option<String> {
    match (fact, newer) {
        (Fact::Version(own), Fact::Newest(newest))
            if own.withdrawn.is_none()
                && own.member.as_ref().is_none_or(|it| Some(it) == newest.member.as_ref()) =>
        {
            own.fate(newest)
                .map(|fate| format!("version {} of the record {} is {fate}", own.number, own.id))
        }
        (Fact::Status { number, effective_ms, status, .. }, Fact::History { history, .. }) => {
            let now = aeo::standing(
                history,
                AsOf { effective_ms: *effective_ms, recorded_ms: newer_ms },
            )?
            .standing
            .name();
            (now != *status).then(|| {
                format!("{number} was {} at the time in question, not {status}", now.to_uppercase())
            })
        }
        (Fact::Document { status, .. }, Fact::Document { status: now, .. }) => {
            (now != status).then(|| format!("the document is {}", now.to_uppercase()))
        }
        _ => None,
    }
}

/// Marks each row that a newer proof overtakes, and puts the note about it first.
pub(super) fn add(rows: &mut [Row]) {
    let mut newest: HashMap<_, (&Row, &Fact)> = HashMap::new();
    for row in rows.iter() {
        for (fact, (key, _)) in
            row.finding.facts.iter().map(|it| (it, key(it))).filter(|(_, (_, is_state))| *is_state)
        {
            let known = newest.entry(key).or_insert((row, fact));
            if row.finding.height > known.0.finding.height {
                *known = (row, fact);
            }
        }
    }
    let note = |row: &Row| {
        // A receipt has no height, so every proof of its record counts as newer.
        let mut changes = row.finding.facts.iter().filter_map(|fact| {
            let (newer, state) =
                newest.get(&key(fact).0).filter(|it| it.0.finding.height > row.finding.height)?;
            Some(format!(
                "{} shows that {}.",
                newer.path,
                change(fact, state, newer.finding.time_ms?)?
            ))
        });
        let (first, more) = (changes.next()?, changes.count());
        Some(if more == 0 {
            first
        } else {
            format!("{first} Newer proofs change {more} more of this file's results.")
        })
    };
    let notes: Vec<_> = rows.iter().map(note).collect();
    for (row, note) in rows.iter_mut().zip(notes) {
        row.is_overtaken = note.is_some();
        row.finding.notes.splice(0..0, note.as_deref().map(crate::output::plain));
    }
}
