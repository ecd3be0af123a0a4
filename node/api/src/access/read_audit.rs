//! Audited reads: each read of records adds an entry to the audit trail before the response is
//! sent.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use axum::{
    extract::{FromRequestParts, MatchedPath, OptionalFromRequestParts, Request},
    http::request::Parts,
    middleware::Next,
    response::{IntoResponse, Response},
};
use parking_lot::Mutex;
use precinto_member::{
    audit::{Act, Kind, Trail},
    clock::now_ms,
};
use precinto_ports::codes;
use precinto_protocol::{agreements::RecordRef, hash::Hash};
use serde_json::{Value, json};

use crate::{access::auth::Caller, error::ApiError, http::request_id::RequestId, state::AppState};

/// After this much idle time, an account's next chunk request counts as a new read of the file.
const FILE_READ_TIMEOUT: Duration = Duration::from_mins(10);

/// Maximum tracked reads, a few hundred bytes each. At the limit all are forgotten, so a read might
/// be reported twice to the record's owner.
const MAX_TRACKED_READS: usize = 10_000;

/// Identifies one account's read of a file attached to a record.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FileRead {
    pub(crate) account: String,
    pub(crate) record: RecordRef,
    pub(crate) file: Hash,
}

/// The file reads in progress. Files are served in chunks, but each read is reported to the
/// record's owner only once, at its first chunk.
#[derive(Default)]
pub(crate) struct ActiveFileReads(Mutex<BTreeMap<FileRead, Instant>>);

impl ActiveFileReads {
    /// Whether the account has received a chunk of the file within [`FILE_READ_TIMEOUT`].
    pub(crate) fn is_in_progress(&self, read: &FileRead) -> bool {
        self.0
            .lock()
            .get(read)
            .is_some_and(|last_chunk_at| last_chunk_at.elapsed() < FILE_READ_TIMEOUT)
    }

    /// Records that the account receives a chunk.
    pub(crate) fn record_chunk_read(&self, read: FileRead) {
        let mut reads = self.0.lock();
        if reads.len() >= MAX_TRACKED_READS {
            reads.clear();
        }
        reads.insert(read, Instant::now());
    }
}

/// Whether the request's audit entry has been written.
#[derive(Clone, Default)]
struct AuditedFlag(Arc<AtomicBool>);

/// The audit entry that a request must write before it responds.
pub(crate) struct ReadAudit {
    trail: Trail,
    audited: AuditedFlag,
    act: Act,
    epoch: u32,
}

impl ReadAudit {
    /// Records the query, the height and the number of results.
    ///
    /// Entries of the trail cannot be erased, so the caller must identify operators only by lookup
    /// tag. For a search by text, reference or consignment, the caller must pass the ids of the
    /// matches instead of the search input.
    ///
    /// # Errors
    /// `audit-unavailable`: the handler must then withhold its result.
    pub(crate) fn record(
        self,
        params: Value,
        height: impl Into<Option<u64>>,
        results: impl Into<Option<usize>>,
    ) -> Result<(), ApiError> {
        let results = results.into().map(|count| count as u64);
        let height = height.into();
        let epoch = Some(self.epoch).filter(|epoch| *epoch > 0 && height.is_some());
        let act = Act { asked: params, height, epoch, results, ..self.act };
        self.trail.record(act)?;
        self.audited.0.store(true, Ordering::Relaxed);
        Ok(())
    }
}

impl FromRequestParts<AppState> for ReadAudit {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let caller = Caller::from_request_parts(parts, state).await?;
        // The flag is absent only if a route was registered without `require_read_audit`, in which
        // case nothing would enforce the audit entry.
        let audited =
            parts.extensions.get::<AuditedFlag>().cloned().ok_or_else(missing_audit_error)?;
        Ok(ReadAudit {
            trail: state.trail.clone(),
            audited,
            epoch: state.node.epoch(),
            act: new_action(parts, &caller, Kind::Read),
        })
    }
}

/// Yields `None` for an unauthenticated request to a public route. Public reads are not audited.
impl OptionalFromRequestParts<AppState> for ReadAudit {
    type Rejection = ApiError;

    async fn from_request_parts(
        parts: &mut Parts,
        state: &AppState,
    ) -> Result<Option<Self>, ApiError> {
        if parts.extensions.get::<Caller>().is_none() {
            return Ok(None);
        }
        <Self as FromRequestParts<AppState>>::from_request_parts(parts, state).await.map(Some)
    }
}

/// A [`ReadAudit`] whose use is optional. It is for write routes whose responses only sometimes
/// contain stored content.
pub(crate) struct OccasionalReadAudit(pub(crate) ReadAudit);

impl FromRequestParts<AppState> for OccasionalReadAudit {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        parts.extensions.insert(AuditedFlag::default());
        <ReadAudit as FromRequestParts<AppState>>::from_request_parts(parts, state).await.map(Self)
    }
}

/// Creates an audit entry for `caller`. The handler fills in the request parameters
/// ([`Act::asked`]).
pub(crate) fn new_action(parts: &Parts, caller: &Caller, kind: Kind) -> Act {
    Act {
        account: caller.name().to_owned(),
        roles: caller.roles().clone(),
        ..new_anonymous_action(parts, kind)
    }
}

/// Creates an audit entry for an unauthenticated client.
pub(crate) fn new_anonymous_action(parts: &Parts, kind: Kind) -> Act {
    let path = parts.extensions.get::<MatchedPath>().map_or("", MatchedPath::as_str);
    let request = parts.extensions.get::<RequestId>().map_or("", |id| &id.0);
    Act {
        time_ms: now_ms(),
        request: request.to_owned(),
        kind,
        account: String::new(),
        roles: Default::default(),
        route: format!("{} {path}", parts.method),
        asked: json!({}),
        height: None,
        epoch: None,
        results: None,
    }
}

/// Replaces a successful response with an internal error unless its handler wrote an audit entry.
pub(crate) async fn require_read_audit(mut request: Request, next: Next) -> Response {
    let audited = AuditedFlag::default();
    request.extensions_mut().insert(audited.clone());
    let response = next.run(request).await;
    if response.status().is_success() && !audited.0.load(Ordering::Relaxed) {
        return missing_audit_error().into_response();
    }
    response
}

fn missing_audit_error() -> ApiError {
    tracing::error!("an endpoint read records without writing an audit trail entry");
    ApiError::new(
        codes::INTERNAL,
        "the response is withheld because the read was not recorded in the audit trail",
    )
}
