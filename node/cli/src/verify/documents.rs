//! The history of a document that is shown at a border.

use precinto_protocol::{
    aeo::AsOf,
    cbor,
    documents::{Document, DocumentChange, DocumentStanding, HISTORY, title::ISSUER},
    proof::{Listing, RecordValue},
    state::RecordLogEntry,
};
use serde::Serialize;

use super::super::output;

/// A document, and all that was recorded of it.
#[derive(Debug, Serialize)]
pub(super) struct ShownDocument {
    /// SHA-256 of its file.
    pub(super) document: String,
    /// How it stood; absent if nobody had issued it by then.
    #[serde(flatten)]
    stood: Option<Stood>,
    /// By whom it was held, and what ended it, the oldest first; what came after the asked time, too.
    changes: Vec<ShownChange>,
}

#[derive(Debug, Serialize)]
struct Stood {
    document_kind: &'static str,
    issuer: String,
    valid_from: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    valid_until: Option<String>,
    standing: &'static str,
}

#[derive(Debug, Serialize)]
struct ShownChange {
    action: &'static str,
    recorded_ms: u64,
    transaction: String,
    /// Public key of who held the title from then on.
    #[serde(skip_serializing_if = "Option::is_none")]
    holder: Option<String>,
}

impl ShownDocument {
    /// Whether it was in force.
    pub(super) fn in_force(&self) -> bool {
        self.stood.as_ref().is_some_and(|it| it.standing == DocumentStanding::Valid.name())
    }
}

/// What stands under a listing's prefix; `None` if it is no document's history.
pub(super) fn shown(listing: &Listing, as_of: AsOf) -> Option<ShownDocument> {
    let parts: Vec<Vec<u8>> = listing.prefix.components().collect();
    let [kind, digest] = parts.as_slice() else { return None };
    let entries: &[RecordLogEntry] = match listing.records().first().map(|it| &it.value) {
        Some(RecordValue::Log(entries)) => entries,
        Some(RecordValue::Plain(_)) => return None,
        None => &[],
    };
    let change = |entry: &RecordLogEntry| cbor::decode::<DocumentChange>(&entry.payload).ok();
    let changes: Vec<DocumentChange> = entries.iter().map(change).collect::<Option<_>>()?;
    let known = entries.iter().zip(&changes).rfind(|(it, _)| it.time_ms <= as_of.recorded_ms);
    let stood = known.map(|(_, change)| stood(&change.document, as_of.effective_ms));
    (kind == HISTORY).then(|| ShownDocument {
        document: hex::encode(digest),
        stood,
        changes: entries
            .iter()
            .zip(changes)
            .map(|(entry, change)| shown_change(entry, change))
            .collect(),
    })
}

fn stood(document: &Document, effective_ms: u64) -> Stood {
    Stood {
        document_kind: document.kind.name(),
        issuer: document.issuer.clone(),
        valid_from: document.valid_from.to_string(),
        valid_until: document.valid_until.map(|day| day.to_string()),
        standing: document.standing(effective_ms).name(),
    }
}

fn shown_change(entry: &RecordLogEntry, change: DocumentChange) -> ShownChange {
    let holder = change.document.title.map(|title| title.holder).filter(|it| *it != ISSUER);
    ShownChange {
        action: change.action.name(),
        recorded_ms: entry.time_ms,
        transaction: entry.transaction.to_hex(),
        holder: holder.map(hex::encode),
    }
}

/// Prints it for people.
pub(super) fn print(shown: &ShownDocument) {
    let ShownDocument { document, stood, changes } = shown;
    output::line(format_args!("Document with SHA-256 {document}:"));
    match stood {
        None => output::line(format_args!("  not issued by any member at that time")),
        Some(Stood { document_kind, issuer, valid_from, valid_until, standing }) => {
            let until = valid_until.as_ref().map(|day| format!(" to {day}")).unwrap_or_default();
            output::line(format_args!(
                "  {document_kind} issued by {issuer}, valid from {valid_from}{until}; status: {standing}"
            ));
        }
    }
    for ShownChange { action, recorded_ms, holder, .. } in changes {
        let holder = holder.as_ref().map(|key| format!(", held by {key}")).unwrap_or_default();
        output::line(format_args!("  {} UTC: {action}{holder}", output::time(*recorded_ms)));
    }
}
