//! Describes the trade documents in a proof: each document's history, and the movements of goods
//! under an ATA carnet.

use precinto_client::types::CarnetMovement;
use precinto_protocol::{
    aeo::AsOf,
    cbor,
    documents::{
        self, DocumentAnswer, DocumentChange, DocumentStanding, HISTORY, MOVEMENTS, NOTES,
        exits::{EXITS, movements_with_exits},
    },
    proof::{ISSUER_UNPROVEN, Listing, ProofBundle, RecordValue, Removals},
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
    /// The holder's key at the time of the proof, if the title passed to another key after the
    /// requested time.
    #[serde(skip_serializing_if = "Option::is_none")]
    later_holder: Option<String>,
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
    /// Public key of the title's holder.
    holder: Option<String>,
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

    /// Returns a note for the reader if the title passed to another key after the requested time.
    pub(super) fn transfer_note(&self) -> Option<String> {
        let key = self.later_holder.as_ref()?;
        Some(format!(
            "The title was TRANSFERRED later. At the time of the proof, its holder is {key}"
        ))
    }

    /// Whether the document was in force at the requested time.
    pub(super) fn in_force(&self) -> bool {
        self.state.as_ref().is_some_and(|it| it.standing == DocumentStanding::Valid.name())
    }
}

/// Interprets a listing: the proven entries of the ledger's state under one key prefix. Returns
/// `None` if they are neither a document's history nor a carnet's movements.
pub(super) fn interpret(
    bundle: &ProofBundle,
    listing: &Listing,
    removals: &Removals,
    as_of: AsOf,
) -> Option<ShownClaim> {
    let parts: Vec<Vec<u8>> = listing.prefix.components().collect();
    let [kind, digest] = parts.as_slice() else { return None };
    match kind.as_slice() {
        HISTORY => interpret_history(listing, digest, removals, as_of).map(ShownClaim::Document),
        MOVEMENTS => interpret_movements(bundle, listing, digest, as_of).map(ShownClaim::Movements),
        _ => None,
    }
}

/// Whether a listing has a carnet's missing exits, which are shown as part of its movements.
pub(super) fn belongs_to_movements(bundle: &ProofBundle, listing: &Listing) -> bool {
    listing.prefix.components().next().is_some_and(|kind| kind == EXITS)
        && related_listing(bundle, listing, MOVEMENTS).is_some()
}

/// Returns the listing whose prefix differs from that of `listing` only in its first component,
/// which is `kind`.
fn related_listing<'a>(
    bundle: &'a ProofBundle,
    listing: &Listing,
    kind: &[u8],
) -> Option<&'a Listing> {
    let components = || [kind.to_vec()].into_iter().chain(listing.prefix.components().skip(1));
    bundle.listings().find(|it| {
        it.prefix.contract() == listing.prefix.contract() && it.prefix.components().eq(components())
    })
}

fn interpret_movements(
    bundle: &ProofBundle,
    listing: &Listing,
    digest: &[u8],
    as_of: AsOf,
) -> Option<ShownMovements> {
    let exit_entries = related_listing(bundle, listing, EXITS).map_or(Some(&[][..]), sole_log)?;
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
        movements_with_exits(movement_entries, note_entries, exit_entries, as_of.recorded_ms)
            .ok()?;
    let movements = recorded_movements.into_iter().map(Into::into).collect();
    Some(ShownMovements { document: hex::encode(digest), movements })
}

/// Returns the entries of a listing of one record log; `None` if the listing has a plain value.
fn sole_log(listing: &Listing) -> Option<&[RecordLogEntry]> {
    match listing.records().first().map(|it| &it.value) {
        Some(RecordValue::Log(entries)) => Some(entries),
        Some(RecordValue::Plain(_)) => None,
        None => Some(&[]),
    }
}

fn interpret_history(
    listing: &Listing,
    digest: &[u8],
    removals: &Removals,
    as_of: AsOf,
) -> Option<ShownDocument> {
    let entries = sole_log(listing)?;
    let change = |entry: &RecordLogEntry| cbor::decode::<DocumentChange>(&entry.payload).ok();
    let changes: Vec<DocumentChange> = entries.iter().map(change).collect::<Option<_>>()?;
    let at_requested_time = documents::standing(entries, as_of).ok()?;
    let states = at_requested_time.as_ref().zip(changes.last());
    let states = states.map(|(then, last)| (&then.document, &last.document));
    Some(ShownDocument {
        document: hex::encode(digest),
        state: at_requested_time.as_ref().map(|it| document_state(it, removals, as_of)),
        later_status: states
            .and_then(|(then, last)| (then.status != last.status).then(|| last.status.name())),
        later_holder: states.and_then(|(then, last)| then.later_holder(last)).map(hex::encode),
        changes: entries
            .iter()
            .zip(&changes)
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
        holder: document.holder().map(hex::encode),
    }
}

fn shown_change(entry: &RecordLogEntry, change: &DocumentChange) -> ShownChange {
    ShownChange {
        action: change.action.name(),
        recorded_ms: entry.time_ms,
        transaction: entry.transaction.to_hex(),
        reason: change.document.reason.map(|it| it.name()),
        holder: change.document.holder().map(hex::encode),
    }
}

/// Prints a document and its history as text.
pub(super) fn print(shown: &ShownDocument) {
    let ShownDocument { document, state, later_status, later_holder, changes } = shown;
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
    if let Some(key) = state.as_ref().and_then(|it| it.holder.as_ref()) {
        output::line(format_args!("  held at that time by {key}"));
    }
    if let Some(key) = later_holder {
        output::line(format_args!("  TRANSFERRED after that time: last held by {key}"));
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
