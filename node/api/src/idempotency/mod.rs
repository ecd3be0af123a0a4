//! The header `Idempotency-Key`: a repeated write returns the transactions of its first attempt,
//! whichever of the member's nodes receives it.
//!
//! A transaction's id cannot be derived from the idempotency key. The id is the hash of the signed
//! statement, whose signer, expiry and arguments can differ between attempts. [`serve`] looks the
//! key up, and runs the handler with an [`Attempt`] in a task-local variable. Handlers write to the
//! ledger only through [`submit`] and [`change_records`], which skip each item that an earlier
//! attempt has submitted.
//!
//! The state of the first attempt decides how the node recognizes it:
//!
//! * **Executed**, whichever node signed it: by its [`nonces`] in the last day's blocks.
//! * **Pending at another node, or in blocks that this node has not executed:** the node adds the
//!   expected version to [`changes`] of authorizations and withholdings, so the contract rejects
//!   the second attempt ([`rounds`]). Other calls can apply twice in this case.
//! * **In blocks before this node's snapshot:** the contract's history shows a change of the same
//!   kind by the same officer. The node refuses the request until it has the blocks.
//! * **Pending or expired at this node, or has changed records here:** by the [`journal`], which no
//!   backup includes.
//! * **Has changed records at another node:** by the documents' content (see the server's
//!   `services::records`).
//!
//! A request that adds a webhook or a token, or rotates a secret, writes to no ledger. The member
//! store recognizes its repetition by its [`keyed_request`].
//!
//! # Invariants
//! * Attempts with one key submit one after the other, and a submission completes even if its
//!   client disconnects.
//! * A call that states no expected version could commit twice, so its key is on disk before the
//!   call is signed. If the node stops before it has recorded the transactions, a repetition fails
//!   with `outcome-unknown`, unless the ledger has the call.
//! * For calls with an expected version and for changes of records, the key is stored only after
//!   the submission. If such a change's transaction was lost, a repetition sends the change again.

mod changes;
mod journal;
mod nonces;
mod rounds;
pub(crate) mod waiting;

use std::{
    io,
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::Duration,
};

use axum::{
    body::Body,
    extract::{FromRequest, Query, Request},
    http::{HeaderMap, request::Parts},
    middleware::Next,
    response::{IntoResponse, Response},
};
use parking_lot::Mutex;
use precinto_protocol::{
    hash::{Hash, tagged},
    outcome::Status,
    statement::OnBehalf,
    transaction::TransactionId,
};
use tokio::time::Instant;
use tracing::Instrument;

pub(crate) use self::rounds::{Completion, PreparedCall};
use precinto_member::{clock::now_ms, store::KeyedRequest};
use precinto_ports::{
    AcceptedChange, FilingError, KeyGuard, KeyedLock, NodeError, NodePort, Wait, codes,
};

use self::{
    journal::{Entry, Journal},
    nonces::{COMMAND_POSITION, Nonces},
    rounds::{Results, Rounds, UnsentCall, is_version_conflict},
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::{
        extract::ApiBytes,
        limits::{DEFAULT_WAIT, MAX_KEY_BYTES},
    },
    idempotency::waiting::command_outcome,
    model::WaitParams,
    state::AppState,
};

/// Name of the request header.
pub(crate) const HEADER: &str = "Idempotency-Key";

/// A zero timeout, for reading the current status of transactions without waiting.
pub(crate) const NO_WAIT: Wait = Wait { attested: false, timeout: Duration::ZERO };

tokio::task_local! {
    static ATTEMPT: Arc<Attempt>;
}

/// The idempotency keys of one channel.
pub(crate) struct IdempotencyKeys {
    directory: PathBuf,
    /// The time at which this process started. A newly created journal covers the requests from
    /// then on.
    started_ms: u64,
    /// Opened on first use, and again after a failure.
    journal: Mutex<Option<Journal>>,
    key_locks: KeyedLock,
}

impl IdempotencyKeys {
    /// Stores the keys in `directory`, which is created on first use.
    pub(crate) fn new(directory: PathBuf) -> Arc<IdempotencyKeys> {
        let (journal, key_locks) = Default::default();
        Arc::new(IdempotencyKeys { directory, started_ms: now_ms(), journal, key_locks })
    }

    /// Returns the start of the period that the journal covers.
    pub(crate) async fn since_ms(self: &Arc<IdempotencyKeys>) -> Result<u64, NodeError> {
        self.run_blocking(|keys| keys.with_journal(|journal| Ok(journal.since_ms()))).await
    }

    async fn find(self: &Arc<IdempotencyKeys>, key: Hash) -> Result<Option<Entry>, NodeError> {
        self.run_blocking(move |keys| keys.with_journal(|journal| journal.find(&key))).await
    }

    async fn store(self: &Arc<IdempotencyKeys>, entry: Entry) -> Result<(), NodeError> {
        let store = move |keys: &IdempotencyKeys| {
            let file = keys.with_journal(|journal| journal.append(&entry, now_ms()))?;
            if entry.is_submitting { file.sync_data() } else { Ok(()) }
        };
        self.run_blocking(store).await
    }

    fn with_journal<T>(&self, work: impl FnOnce(&mut Journal) -> io::Result<T>) -> io::Result<T> {
        // A panic or an error leaves `None`, so the next request reads the files again.
        let mut slot = self.journal.lock();
        let open = || Journal::open(&self.directory, self.started_ms);
        let mut journal = slot.take().map_or_else(open, Ok)?;
        let result = work(&mut journal)?;
        *slot = Some(journal);
        Ok(result)
    }

    async fn run_blocking<T: Send + 'static>(
        self: &Arc<IdempotencyKeys>,
        work: impl FnOnce(&IdempotencyKeys) -> io::Result<T> + Send + 'static,
    ) -> Result<T, NodeError> {
        let keys = self.clone();
        let result = tokio::task::spawn_blocking(move || work(&keys)).await;
        result.map_err(io::Error::other).and_then(|it| it).map_err(|error| {
            tracing::error!(%error, directory = %self.directory.display(), "failed to use the idempotency keys");
            let message = format!("the node cannot read or write its idempotency keys: {}", error.kind());
            match error.kind() {
                io::ErrorKind::StorageFull => NodeError::new(codes::DISK_FULL, message).retryable(),
                _ => NodeError::new(codes::INTERNAL, message),
            }
        })
    }
}

/// One attempt at a request that has an idempotency key.
struct Attempt {
    state: AppState,
    /// The submissions of earlier attempts.
    entry: Entry,
    nonces: Nonces,
    request: KeyedRequest,
    /// The client's timeout for outcomes; `None` if the client does not wait.
    wait: Option<Duration>,
    /// The part of `wait` that the submission has already used.
    time_spent: OnceLock<Duration>,
    /// Excludes other attempts until this one has submitted.
    key_guard: Mutex<Option<KeyGuard>>,
}

/// Runs the handler of an authenticated request. A write with an idempotency key is first matched
/// against earlier attempts.
pub(crate) async fn serve(state: &AppState, request: Request, next: Next) -> Response {
    if request.method().is_safe() || !request.headers().contains_key(HEADER) {
        return next.run(request).await;
    }
    Box::pin(serve_with_key(state, request, next)).await.into_response()
}

async fn serve_with_key(
    state: &AppState,
    request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let (parts, body) = request.into_parts();
    let ApiBytes(body) =
        ApiBytes::from_request(Request::from_parts(parts.clone(), body), state).await?;
    let (key, request_hash) = hash_key_and_request(&parts, &body)?;
    let key_guard = state.idempotency_keys.key_locks.lock(vec![key]).await;
    let earlier = state.idempotency_keys.find(key).await?.filter(Entry::is_used);
    let mut entry = earlier.unwrap_or_else(|| Entry { key, request_hash, ..Entry::default() });
    if entry.request_hash != request_hash {
        return Err(key_reused_error());
    }
    let caller = parts.extensions.get::<Caller>().expect("the request is authenticated");
    let digest = |hash| caller.account.keyed_digest(&state.node.channel(), hash);
    let request = KeyedRequest { key: digest(&key), content: digest(&request_hash) };
    let nonces = Nonces::new(&request);
    update_from_ledger(&*state.node, &nonces, &mut entry).await?;
    if entry.is_submitting {
        let detail =
            "the node stopped or failed while it submitted the first request with this key";
        let hint = "Read the present state. If the change is missing after five minutes, send it with a new key.";
        return Err(ApiError::new(codes::OUTCOME_UNKNOWN, detail).with_hint(hint));
    }
    // A command is a request whose response is the transaction of its only call. Return that
    // transaction and skip the handler, because the handler's checks might refuse a command that is
    // already applied.
    if let (true, &[Some(id)]) = (entry.is_command, &entry.calls[..]) {
        drop(key_guard);
        let Query(wait) = Query::<WaitParams>::try_from_uri(&parts.uri)
            .map_err(|error| ApiError::new(codes::INVALID_PARAMETER, error.body_text()))?;
        let limit = wait.to_wait()?.or(Some(NO_WAIT));
        return Ok(command_outcome(&*state.node, id, limit).await.into_response());
    }
    let wait = requested_timeout(&parts);
    let time_spent = OnceLock::new();
    let key_guard = Mutex::new(Some(key_guard));
    let attempt = Arc::new(Attempt {
        state: state.clone(),
        entry,
        nonces,
        request,
        wait,
        time_spent,
        key_guard,
    });
    Ok(ATTEMPT.scope(attempt, next.run(Request::from_parts(parts, Body::from(body)))).await)
}

pub(crate) fn key_reused_error() -> ApiError {
    let detail = format!("this account has used the same {HEADER} for another request");
    ApiError::new(codes::IDEMPOTENCY_KEY_REUSED, detail)
}

/// Returns the request's timeout for outcomes, or `None` if it has no `wait` parameter. Validating
/// the parameters is left to the handler.
fn requested_timeout(parts: &Parts) -> Option<Duration> {
    let query = parts.uri.query().unwrap_or_default();
    let value = |name| query.split('&').find_map(|it| it.strip_prefix(name));
    value("wait=")?;
    Some(
        value("timeout_ms=")
            .and_then(|it| it.parse().ok())
            .map_or(DEFAULT_WAIT, Duration::from_millis),
    )
}

/// Updates a journal entry from the ledger. Adds the calls that were executed. A call is "guarded"
/// if the contract commits at most one attempt of it. Guarded calls that were lost, or rejected for
/// an outdated version, are removed, so that this attempt signs them again.
async fn update_from_ledger(
    node: &dyn NodePort,
    nonces: &Nonces,
    entry: &mut Entry,
) -> Result<(), ApiError> {
    if entry.is_guarded == Some(true) {
        let views = node.wait(entry.calls.iter().flatten().copied().collect(), NO_WAIT).await?;
        for (call, view) in entry.calls.iter_mut().filter(|it| it.is_some()).zip(views) {
            call.take_if(|_| view.status == Status::Unknown || is_version_conflict(&view));
        }
    }
    for (position, id) in nonces.find_executed_calls(node).await?.calls {
        if position == COMMAND_POSITION {
            entry.is_command = true;
            entry.is_submitting = false;
        }
        *entry.slot(position) = Some(id);
    }
    Ok(())
}

/// Returns the hashes of a request's key and content. The parameters `wait` and `timeout_ms` are
/// not part of the content.
fn hash_key_and_request(parts: &Parts, body: &[u8]) -> Result<(Hash, Hash), ApiError> {
    let key = read_key(&parts.headers)?;
    let account = parts.extensions.get::<Caller>().map_or("", Caller::name);
    let query = parts.uri.query().unwrap_or_default().split('&');
    let is_content = |parameter: &&str| {
        !["", "wait", "timeout_ms"].contains(&parameter.split('=').next().unwrap_or(parameter))
    };
    let query = query.filter(is_content).collect::<Vec<_>>().join("&");
    let key_and_request_line = format!("{key}\n{} {}?{query}\n", parts.method, parts.uri.path());
    Ok((
        tagged("precinto/idempotency-key", &[format!("{key}\n{account}").as_bytes()]),
        tagged("precinto/idempotent-request", &[key_and_request_line.as_bytes(), body]),
    ))
}

fn read_key(headers: &HeaderMap) -> Result<&str, ApiError> {
    let mut values = headers.get_all(HEADER).iter();
    let key = values.next().and_then(|it| it.to_str().ok());
    key.filter(|key| (1..=MAX_KEY_BYTES).contains(&key.len()) && values.next().is_none())
        .ok_or_else(|| {
            let rule =
                format!("must occur once, with 1 to {MAX_KEY_BYTES} printable ASCII characters");
            ApiError::parameter(HEADER, rule)
        })
}

/// Whether the current request has an idempotency key.
pub(crate) fn request_has_key() -> bool {
    ATTEMPT.try_with(|_| ()).is_ok()
}

/// Returns the digests of the current request, if it has an idempotency key.
pub(crate) fn keyed_request() -> Option<KeyedRequest> {
    ATTEMPT.try_with(|attempt| attempt.request).ok()
}

/// Subtracts the time that the current request has already spent on submission from the timeout of
/// `wait`.
pub(crate) fn remaining_wait(wait: Wait) -> Wait {
    let time_spent = ATTEMPT.try_with(|attempt| attempt.time_spent.get().copied()).ok().flatten();
    Wait { timeout: wait.timeout.saturating_sub(time_spent.unwrap_or_default()), ..wait }
}

/// Whether an earlier attempt of the present request has submitted anything.
pub(crate) fn is_repetition() -> bool {
    ATTEMPT.try_with(|attempt| attempt.entry.is_used()).unwrap_or(false)
}

/// Returns the transaction that an earlier attempt of the present request has submitted for its
/// first call.
pub(crate) fn earlier_transaction() -> Option<TransactionId> {
    ATTEMPT.try_with(|attempt| *attempt.entry.calls.first()?).ok().flatten()
}

/// The response of a route that submits calls.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The route responds with the transaction of its only call. A repeated request gets that
    /// transaction without running the handler.
    Transaction,
    /// The route builds its own response, so the handler also runs for a repeated request.
    Custom,
}

/// Signs and submits the valid calls through `node`, skipping those that an earlier attempt has
/// submitted. Returns one result for each call. A request may submit only once.
pub(crate) async fn submit(
    node: &dyn NodePort,
    officer: OnBehalf,
    calls: Vec<Result<impl Into<PreparedCall>, ApiError>>,
    reply: Reply,
) -> Vec<Result<TransactionId, ApiError>> {
    let calls: Vec<Result<PreparedCall, ApiError>> =
        calls.into_iter().map(|call| call.map(Into::into)).collect();
    let Ok(attempt) = ATTEMPT.try_with(Arc::clone) else {
        if calls.iter().flatten().any(|call| call.completion.is_some()) {
            return Box::pin(rounds::run_without_key(node, officer, calls)).await;
        }
        return submit_valid_calls(node, officer, calls).await;
    };
    let count = calls.len();
    let task_attempt = attempt.clone();
    let submission = attempt.run_exclusively(move |_, entry| async move {
        task_attempt.send(entry, officer, calls, reply).await
    });
    submission.await.unwrap_or_else(|error| vec![Err(error.into()); count])
}

/// Like [`submit`], for one call.
pub(crate) async fn submit_one(
    node: &dyn NodePort,
    officer: OnBehalf,
    call: impl Into<PreparedCall>,
    reply: Reply,
) -> Result<TransactionId, ApiError> {
    let result = submit(node, officer, vec![Ok(call)], reply).await.pop();
    result.unwrap_or_else(|| Err(missing_result_error().into()))
}

/// Calls `change` with those `items` that no earlier attempt has applied. Returns one result for
/// each item. A request may submit only once.
pub(crate) async fn change_records<T: Send + 'static, F>(
    items: Vec<T>,
    change: impl FnOnce(Vec<T>) -> F + Send + 'static,
) -> Vec<Result<AcceptedChange, FilingError>>
where
    F: Future<Output = Vec<Result<AcceptedChange, FilingError>>> + Send + 'static,
{
    let Ok(attempt) = ATTEMPT.try_with(Arc::clone) else {
        return change(items).await;
    };
    let count = items.len();
    let submission = attempt.run_exclusively(move |state, mut entry| async move {
        entry.records.resize(count, None);
        forget_lost_changes(&*state.node, &mut entry.records).await?;
        let unapplied = items_with_empty_slots(items, &entry.records);
        let new_results = if unapplied.is_empty() { Vec::new() } else { change(unapplied).await };
        let has_changed = new_results.iter().any(Result::is_ok);
        let results = fill_empty_slots(&mut entry.records, new_results);
        if has_changed {
            // Ignore a failure, which `store` has logged: a repeated request can still be
            // recognized by the documents' content.
            let _ = state.idempotency_keys.store(entry).await;
        }
        Ok(results)
    });
    submission.await.unwrap_or_else(|error| vec![Err(error.into()); count])
}

/// Like [`change_records`], for one change. `change` is not polled if an earlier attempt has
/// applied the change.
pub(crate) async fn change_record(
    change: impl Future<Output = Result<AcceptedChange, FilingError>> + Send + 'static,
) -> Result<AcceptedChange, FilingError> {
    let result = change_records(vec![()], |_| async move { vec![change.await] }).await.pop();
    result.unwrap_or_else(|| Err(missing_result_error().into()))
}

impl Attempt {
    /// Sends the valid calls that have no transaction, and stores the transactions in the journal.
    async fn send(
        &self,
        mut entry: Entry,
        officer: OnBehalf,
        calls: Vec<Result<PreparedCall, ApiError>>,
        reply: Reply,
    ) -> Result<Vec<Result<TransactionId, ApiError>>, NodeError> {
        entry.is_command = reply == Reply::Transaction;
        let mut results = Results::new();
        let mut unsent = Vec::new();
        for (index, call) in (0..).zip(calls) {
            let position = if entry.is_command { COMMAND_POSITION } else { index };
            match (*entry.slot(position), call) {
                (Some(id), _) => drop(results.insert(position, Ok(id))),
                (None, Err(error)) => drop(results.insert(position, Err(error))),
                (None, Ok(call)) => unsent.push(UnsentCall::new(position, call)),
            }
        }
        if unsent.is_empty() {
            return Ok(results.into_values().collect());
        }
        let has_no_earlier_unguarded_call = entry.is_guarded == Some(true) || !entry.is_used();
        entry.is_guarded = (has_no_earlier_unguarded_call
            && unsent.iter().all(UnsentCall::is_guarded))
        .then_some(true);
        if entry.is_guarded.is_none() {
            self.state
                .idempotency_keys
                .store(Entry { is_submitting: true, ..entry.clone() })
                .await?;
        }
        let store = |sent: &Results| {
            let mut entry = entry.clone();
            sent.iter()
                .for_each(|(position, id)| *entry.slot(*position) = id.as_ref().ok().copied());
            // Ignore a failure, which `IdempotencyKeys::store` has logged: the transactions are
            // already submitted.
            async move { drop(self.state.idempotency_keys.store(entry).await) }
        };
        let node = &*self.state.node;
        let nonces = Some(self.nonces);
        let started_at = Instant::now();
        let deadline = started_at + self.wait.unwrap_or(DEFAULT_WAIT);
        let rounds = Rounds { node, officer, nonces, deadline, client_waits: self.wait.is_some() };
        results.extend(rounds.run(unsent, store).await);
        self.time_spent.get_or_init(|| started_at.elapsed());
        Ok(results.into_values().collect())
    }

    /// Runs a submission in its own task. The task holds the lock on the idempotency key, and
    /// continues if the client disconnects.
    async fn run_exclusively<T: Send + 'static, F>(
        self: Arc<Attempt>,
        submission: impl FnOnce(AppState, Entry) -> F,
    ) -> Result<T, NodeError>
    where
        F: Future<Output = Result<T, NodeError>> + Send + 'static,
    {
        let failed = |message: &str| NodeError::new(codes::INTERNAL, message);
        let key_guard = self.key_guard.lock().take();
        let key_guard =
            key_guard.ok_or_else(|| failed("the request has already submitted its changes"))?;
        let submission = submission(self.state.clone(), self.entry.clone());
        let task = async move {
            let _key_guard = key_guard;
            submission.await
        };
        tokio::spawn(task.in_current_span())
            .await
            .map_err(|_| failed("the submission was aborted"))?
    }
}

async fn submit_valid_calls(
    node: &dyn NodePort,
    officer: OnBehalf,
    calls: Vec<Result<PreparedCall, ApiError>>,
) -> Vec<Result<TransactionId, ApiError>> {
    let mut valid_calls = Vec::with_capacity(calls.len());
    // Move the valid calls to `valid_calls`. `validations` keeps each error at its position.
    let validations: Vec<_> =
        calls.into_iter().map(|result| result.map(|it| valid_calls.push(it.call))).collect();
    let sent =
        if valid_calls.is_empty() { Vec::new() } else { node.call_as(officer, valid_calls).await };
    let mut sent = sent.into_iter();
    let mut next =
        || sent.next().unwrap_or_else(|| Err(missing_result_error())).map_err(ApiError::from);
    validations.into_iter().map(|validation| validation.and_then(|()| next())).collect()
}

/// Forgets the changes whose transactions the node has lost in a restart, so that this attempt
/// makes them again.
async fn forget_lost_changes(
    node: &dyn NodePort,
    records: &mut [Option<AcceptedChange>],
) -> Result<(), NodeError> {
    let transaction_id = |change: &Option<AcceptedChange>| change.as_ref()?.transaction;
    let ids: Vec<_> = records.iter().filter_map(transaction_id).collect();
    if ids.is_empty() {
        return Ok(());
    }
    let views = node.wait(ids, NO_WAIT).await?;
    for (record, view) in records.iter_mut().filter(|it| transaction_id(it).is_some()).zip(views) {
        record.take_if(|_| view.status == Status::Unknown);
    }
    Ok(())
}

/// Returns the items whose slots are empty.
fn items_with_empty_slots<T, S>(items: Vec<T>, slots: &[Option<S>]) -> Vec<T> {
    items.into_iter().zip(slots).filter(|(_, slot)| slot.is_none()).map(|(item, _)| item).collect()
}

/// Assigns the results in `new` to the empty slots, in order; an error leaves its slot empty.
/// Returns one result for each slot.
fn fill_empty_slots<T: Clone, E: From<NodeError>>(
    slots: &mut [Option<T>],
    new: Vec<Result<T, E>>,
) -> Vec<Result<T, E>> {
    let mut new = new.into_iter();
    let fill = |slot: &mut Option<T>| -> Result<T, E> {
        match slot {
            Some(earlier) => Ok(earlier.clone()),
            None => Ok(slot.insert(new.next().ok_or_else(missing_result_error)??).clone()),
        }
    };
    slots.iter_mut().map(fill).collect()
}

fn missing_result_error() -> NodeError {
    NodeError::new(codes::INTERNAL, "the node did not return a result for every item")
}
