//! Submits changes of records as transactions, and makes a repeated write harmless.
//!
//! A record's id derives from its type and reference, so a repeated write refers to the same
//! record. If the first filing awaits approval, the module `filing` returns that proposal.
//! Otherwise, four mechanisms each cover a different kind of repetition:
//!
//! 1. *Same `Idempotency-Key`.* The key journal (`node/api/src/idempotency`) returns the first
//!    attempt's results, even after a restart or a later change of the record, unless the
//!    transaction was lost. The other mechanisms need no key.
//! 2. *The first transaction is still pending at this node.* The ledger does not show it yet, and
//!    would reject a second one. The in-memory cache [`RecentChanges`] recognizes the identical
//!    change, and returns the first transaction.
//! 3. *The first transaction was executed.* The module `comparing` finds the same content in the
//!    newest version, and nothing is sent. The content of a replaced version is refused with
//!    `earlier-version`, unless `follows` is set to the newest version. A node that still awaits
//!    the newest version from the member's other node refuses with `not-caught-up`.
//! 4. *The first transaction was pending, but not in the cache*, as after a restart or at another
//!    node of the member. The contract rejects the second one. If the HTTP handler waited for that
//!    outcome, it submits the document again with `follows` set to the impossible value
//!    `NO_VERSION`. That attempt only compares and never writes. It reports `unchanged` if the
//!    vault holds the committed version with the same content. Otherwise the conflict remains.

use std::{collections::HashMap, time::Duration};

use parking_lot::Mutex;
use precinto_ports::{AcceptedChange, FilingError, KeyedLock, OfficerCall, Submission, Wait};
use precinto_protocol::{
    hash::{Hash, tagged},
    outcome::Status,
    statement::OnBehalf,
};
use precinto_records::RecordType;
use tracing::Instrument;

use super::{
    Inner, RecordService,
    filing::{Draft, FilingOptions, Step},
    internal,
};

/// Capacity of each of the cache's two generations. A change stays cached until at least this many
/// newer ones are sent. An overloaded node refuses writes long before this many are pending.
const GENERATION_SIZE: usize = 25_000;

/// The changes that are being drafted or were sent recently. Each is identified by its [`digest`].
#[derive(Default)]
pub(super) struct RecentChanges {
    /// One lock for each digest, so that identical changes are drafted one after the other.
    drafting: KeyedLock,
    /// Two generations, the newer first. The older one is dropped when the newer one is full.
    sent: Mutex<[HashMap<Hash, AcceptedChange>; 2]>,
}

impl RecentChanges {
    fn find(&self, digests: &[Hash]) -> Vec<Option<AcceptedChange>> {
        let sent = self.sent.lock();
        digests.iter().map(|digest| sent.iter().find_map(|it| it.get(digest)).cloned()).collect()
    }

    fn remember(&self, digests: &[Hash], results: &[Result<AcceptedChange, FilingError>]) {
        let mut sent = self.sent.lock();
        // Insert in reverse order, so that the first of two identical changes stays in the cache.
        // Only the first change commits.
        for (digest, result) in digests.iter().zip(results).rev() {
            if let Ok(accepted @ AcceptedChange { transaction: Some(_), .. }) = result {
                if sent[0].len() >= GENERATION_SIZE {
                    sent[1] = std::mem::take(&mut sent[0]);
                }
                sent[0].insert(*digest, accepted.clone());
            }
        }
    }
}

/// Returns a hash that identifies a change by its action, record type, `follows` value and content.
pub(super) fn digest(
    action: &str,
    record_type: RecordType,
    follows: Option<u32>,
    content: &[&[u8]],
) -> Hash {
    let header = format!("{action} {} {follows:?}\n", record_type.name());
    tagged("precinto/record-change", &[&[header.as_bytes()], content].concat())
}

/// Changes that are ready to be sent, and the officer on whose behalf they are sent.
type DraftBatch = (OnBehalf, Vec<Result<Draft, FilingError>>);

impl RecordService {
    /// Validates, stores and sends documents, and returns one result for each.
    pub(super) async fn file_documents(
        &self,
        options: FilingOptions,
        record_type: RecordType,
        documents: Vec<Submission>,
    ) -> Vec<Result<AcceptedChange, FilingError>> {
        let keys = match self.0.exchange.id_keys().await {
            Ok(keys) => keys,
            Err(error) => return vec![Err(error.into()); documents.len()],
        };
        let change_digest = |submission: &Submission| {
            let text = submission.as_written();
            digest("file", record_type, submission.follows, &[text.as_bytes()])
        };
        let digests = documents.iter().map(change_digest).collect();
        self.submit_changes(digests, move |inner, pending| {
            Ok((options.officer, inner.draft((options, &keys), record_type, &documents, pending)))
        })
        .await
    }

    /// Drafts and sends changes, and returns one result for each of `digests`. For each change,
    /// `draft` gets the result of an equal change that is still pending, if there is one.
    pub(super) async fn submit_changes(
        &self,
        digests: Vec<Hash>,
        draft: impl FnOnce(&Inner, Vec<Option<AcceptedChange>>) -> Result<DraftBatch, FilingError>
        + Send
        + 'static,
    ) -> Vec<Result<AcceptedChange, FilingError>> {
        let service = self.clone();
        let count = digests.len();
        let drafting_guard = self.0.recent_changes.drafting.lock(digests.clone()).await;
        let change = async move {
            let _guard = drafting_guard;
            let pending = service.still_pending(&digests).await?;
            let (officer, drafts) = service.blocking(move |inner| draft(inner, pending)).await?;
            let results = service.send(officer, drafts).await;
            service.0.recent_changes.remember(&digests, &results);
            Ok::<_, FilingError>(results)
        };
        // Run in a separate task, so that the transactions are cached even if the client
        // disconnects. A client is most likely to retry after it has lost the connection.
        let results = tokio::spawn(change.in_current_span()).await;
        let results = results.unwrap_or_else(|error| Err(internal(&error.into()).into()));
        results.unwrap_or_else(|error| vec![Err(error); count])
    }

    /// Like [`RecordService::submit_changes`], but for a single change. Does not call `draft` if an
    /// identical change is pending.
    pub(super) async fn submit_change(
        &self,
        (caller, digest): (OnBehalf, Hash),
        draft: impl FnOnce(&Inner) -> Result<(OnBehalf, Draft), FilingError> + Send + 'static,
    ) -> Result<AcceptedChange, FilingError> {
        let draft = move |inner: &Inner, mut pending: Vec<Option<AcceptedChange>>| {
            let (officer, draft) = match pending.pop().flatten() {
                Some(accepted) => (caller, Draft::repeat_of(accepted)),
                None => draft(inner)?,
            };
            Ok((officer, vec![Ok(draft)]))
        };
        self.submit_changes(vec![digest], draft).await.pop().expect("one result for each change")
    }

    /// Returns, for each digest, the cached change if its transaction is still pending.
    async fn still_pending(
        &self,
        digests: &[Hash],
    ) -> Result<Vec<Option<AcceptedChange>>, FilingError> {
        let mut recent_changes = self.0.recent_changes.find(digests);
        let ids: Vec<_> = recent_changes.iter().flatten().filter_map(|it| it.transaction).collect();
        if !ids.is_empty() {
            let views =
                self.0.node.wait(ids, Wait { attested: false, timeout: Duration::ZERO }).await?;
            for (accepted, view) in recent_changes.iter_mut().filter(|it| it.is_some()).zip(views) {
                accepted.take_if(|_| view.status != Status::Pending);
            }
        }
        Ok(recent_changes)
    }

    /// Submits the drafts' calls on behalf of an officer. Returns one result per draft, in order.
    async fn send(
        &self,
        officer: OnBehalf,
        drafts: Vec<Result<Draft, FilingError>>,
    ) -> Vec<Result<AcceptedChange, FilingError>> {
        let call = |draft: &Result<Draft, _>| match &draft.as_ref().ok()?.step {
            Step::Call(call) => Some(call.clone()),
            Step::Nothing | Step::Approval(_) | Step::Pending(_) => None,
        };
        let calls: Vec<OfficerCall> = drafts.iter().filter_map(call).collect();
        let mut sent = self.0.node.call_as(officer, calls).await.into_iter();
        let accepted = drafts.into_iter().map(|draft| {
            let Draft { id, version, step } = draft?;
            let accepted = AcceptedChange { id, version, transaction: None, proposal: None };
            Ok(match step {
                Step::Nothing => accepted,
                Step::Approval(commitment) => {
                    AcceptedChange { proposal: Some(commitment), ..accepted }
                }
                Step::Pending(transaction) => {
                    AcceptedChange { transaction: Some(transaction), ..accepted }
                }
                Step::Call(_) => {
                    let sent = sent.next().expect("`call_as` returns one result for each call");
                    AcceptedChange {
                        transaction: Some(sent.map_err(FilingError::Refused)?),
                        ..accepted
                    }
                }
            })
        });
        accepted.collect()
    }
}

impl Draft {
    /// Returns the draft of a change that repeats a pending one.
    pub(super) fn repeat_of(
        AcceptedChange { id, version, transaction, .. }: AcceptedChange,
    ) -> Draft {
        Draft { id, version, step: transaction.map_or(Step::Nothing, Step::Pending) }
    }
}
