//! Describes the trade documents in a proof: each document's history, and the movements of goods
//! under an ATA carnet.

use precinto_client::types::CarnetMovement;
use precinto_protocol::{
    aeo::AsOf,
    cbor,
    documents::{
        self, DocumentAnswer, DocumentChange, DocumentStanding, HISTORY, MOVEMENTS, NOTES,
        title::ISSUER,
    },
    proof::{ISSUER_UNPROVEN, Listing, RecordValue, Removals},
    state::RecordLogEntry,
};
use serde::Serialize;

use super::shown::ShownClaim;
use crate::{commands::document::goods::describe_movement, output};

/// A document with its recorded history.
#[derive(Debug, Serialize)]
pub(super) struct ShownDocument {
    /// SHA-256 of the document's file.
    pub(super) document: String,
    /// The document's state at the requested time; absent if it was not recorded by the time of
    /// `--known`.
    #[serde(flatten)]
    state: Option<DocumentState>,
    /// `revoked`, `replaced` or `surrendered`, if that happened after the requested time.
    #[serde(skip_serializing_if = "Option::is_none")]
    later_status: Option<&'static str>,
    /// All changes of holder and status, oldest first, including changes after the requested time.
    changes: Vec<ShownChange>,
}

#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize)]
struct DocumentState {
    document_kind: &'static str,
    issuer: String,
    valid_from: String,
    valid_until: Option<String>,
    /// The document's status, such as `valid`.
    standing: &'static str,
    /// Time at which the issuer was removed from the channel, Unix time in milliseconds.
    issuer_left_ms: Option<u64>,
}

#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize)]
struct ShownChange {
    action: &'static str,
    recorded_ms: u64,
    transaction: String,
    /// The reason for a revocation.
    reason: Option<&'static str>,
    /// Public key of the document's holder after the change. Set only for a transferable document,
    /// such as a bill of lading.
    holder: Option<String>,
}

/// All movements under a carnet.
#[derive(Debug, Serialize)]
pub(super) struct ShownMovements {
    /// SHA-256 of the carnet's file.
    document: String,
    movements: Vec<CarnetMovement>,
}

impl ShownMovements {
    /// Prints the movements as text.
    pub(super) fn print(&self) {
        let suffix = if self.movements.is_empty() { " none" } else { "" };
        output::line(format_args!(
            "Movements under the carnet with SHA-256 {}:{suffix}",
            self.document
        ));
        for movement in &self.movements {
            output::line(format_args!("  {}", describe_movement(movement)));
        }
    }
}

impl ShownDocument {
    /// Returns whether the document was in force (`None` if that is not proven), and its status.
    pub(super) fn answer(&self) -> (Option<bool>, String) {
        let status = self.state.as_ref().map_or("not-issued", |it| it.standing);
        ((status != ISSUER_UNPROVEN).then(|| self.in_force()), status.into())
    }

    /// Whether the document was in force at the requested time.
    pub(super) fn in_force(&self) -> bool {
        self.state.as_ref().is_some_and(|it| it.standing == DocumentStanding::Valid.name())
    }
}

/// Interprets a listing: the proven entries of the ledger's state under one key prefix. Returns
/// `None` if they are neither a document's history nor a carnet's movements.
pub(super) fn interpret(listing: &Listing, removals: &Removals, as_of: AsOf) -> Option<ShownClaim> {
    let parts: Vec<Vec<u8>> = listing.prefix.components().collect();
    let [kind, digest] = parts.as_slice() else { return None };
    match kind.as_slice() {
        HISTORY => interpret_history(listing, digest, removals, as_of).map(ShownClaim::Document),
        MOVEMENTS => interpret_movements(listing, digest, as_of).map(ShownClaim::Movements),
        _ => None,
    }
}

fn interpret_movements(listing: &Listing, digest: &[u8], as_of: AsOf) -> Option<ShownMovements> {
    let mut movement_entries = &[][..];
    let mut note_entries = &[][..];
    for record in listing.records() {
        let RecordValue::Log(entries) = &record.value else { return None };
        match record.key.components().skip(2).collect::<Vec<_>>().as_slice() {
            [] => movement_entries = entries.as_slice(),
            [last] if last == NOTES => note_entries = entries.as_slice(),
            _ => return None,
        }
    }
    let recorded_movements =
        documents::movements(movement_entries, note_entries, as_of.recorded_ms).ok()?;
    let movements = recorded_movements.into_iter().map(Into::into).collect();
    Some(ShownMovements { document: hex::encode(digest), movements })
}

fn interpret_history(
    listing: &Listing,
    digest: &[u8],
    removals: &Removals,
    as_of: AsOf,
) -> Option<ShownDocument> {
    let entries: &[RecordLogEntry] = match listing.records().first().map(|it| &it.value) {
        Some(RecordValue::Log(entries)) => entries,
        Some(RecordValue::Plain(_)) => return None,
        None => &[],
    };
    let change = |entry: &RecordLogEntry| cbor::decode::<DocumentChange>(&entry.payload).ok();
    let changes: Vec<DocumentChange> = entries.iter().map(change).collect::<Option<_>>()?;
    let at_requested_time = documents::standing(entries, as_of).ok()?;
    let statuses = at_requested_time
        .as_ref()
        .zip(changes.last())
        .map(|(at_requested_time, last)| (at_requested_time.document.status, last.document.status));
    Some(ShownDocument {
        document: hex::encode(digest),
        state: at_requested_time.map(|it| document_state(&it, removals, as_of)),
        later_status: statuses
            .and_then(|(at_requested_time, last)| (at_requested_time != last).then(|| last.name())),
        changes: entries
            .iter()
            .zip(changes)
            .map(|(entry, change)| shown_change(entry, change))
            .collect(),
    })
}

fn document_state(answer: &DocumentAnswer, removals: &Removals, as_of: AsOf) -> DocumentState {
    let document = &answer.document;
    DocumentState {
        document_kind: document.kind.name(),
        issuer: document.issuer.clone(),
        valid_from: document.valid_from.to_string(),
        valid_until: document.valid_until.map(|day| day.to_string()),
        standing: removals.document(answer, as_of),
        issuer_left_ms: removals.removed_ms(&document.issuer, as_of.recorded_ms),
    }
}

fn shown_change(entry: &RecordLogEntry, change: DocumentChange) -> ShownChange {
    // Before the first holder and after the last, the document has the placeholder key `ISSUER` as
    // its holder. Show no holder then.
    let holder = change.document.title.map(|title| title.holder).filter(|it| *it != ISSUER);
    ShownChange {
        action: change.action.name(),
        recorded_ms: entry.time_ms,
        transaction: entry.transaction.to_hex(),
        reason: change.document.reason.map(|it| it.name()),
        holder: holder.map(hex::encode),
    }
}

/// Prints a document and its history as text.
pub(super) fn print(shown: &ShownDocument) {
    let ShownDocument { document, state, later_status, changes, .. } = shown;
    output::line(format_args!("Document with SHA-256 {document}:"));
    match state {
        None => output::line(format_args!("  not issued by any member at that time")),
        Some(DocumentState {
            document_kind, issuer, valid_from, valid_until, standing, ..
        }) => {
            let until = valid_until.as_ref().map(|day| format!(" to {day}")).unwrap_or_default();
            output::line(format_args!(
                "  {document_kind} issued by {issuer}, valid from {valid_from}{until}; status: {standing}"
            ));
        }
    }
    if let Some(status) = later_status {
        output::line(format_args!("  {} after that time", status.to_uppercase()));
    }
    for ShownChange { action, recorded_ms, holder, reason, .. } in changes {
        let reason = reason.map(|it| format!(" ({it})")).unwrap_or_default();
        let holder = holder.as_ref().map(|key| format!(", held by {key}")).unwrap_or_default();
        output::line(format_args!(
            "  {} UTC: {action}{reason}{holder}",
            output::time(*recorded_ms)
        ));
    }
}
