//! Audited reads: each read of records adds an entry to the audit trail before the response is sent.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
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
use precinto_protocol::{agreements::RecordRef, hash::Hash};
use serde_json::{Value, json};

use crate::{
    access::{
        audit::{Act, Kind, Trail},
        auth::Caller,
    },
    clock::now_ms,
    codes,
    error::ApiError,
    http::request_id::RequestId,
    state::AppState,
};

/// A file is read anew by whoever has not asked for any of it for so long.
const FILE_PAUSE: Duration = Duration::from_secs(10 * 60);

/// Files that are being read, some hundred bytes each. Beyond it all are forgotten: then a read is told twice.
const MAX_FILES_READ: usize = 10_000;

/// An account, and the file of a record that it reads.
pub(crate) type FileRead = (String, RecordRef, Hash);

/// Which files are being read: they go in chunks, and owners are told of the first one that an account asks for.
#[derive(Default)]
pub(crate) struct FilesRead(Mutex<BTreeMap<FileRead, Instant>>);

impl FilesRead {
    /// Whether an account is in the midst of a file.
    pub(crate) fn is_under_way(&self, read: &FileRead) -> bool {
        self.lock().get(read).is_some_and(|last| last.elapsed() < FILE_PAUSE)
    }

    /// Notes that the account gets a chunk.
    pub(crate) fn goes_on(&self, read: FileRead) {
        let mut reads = self.lock();
        if reads.len() >= MAX_FILES_READ {
            reads.clear();
        }
        reads.insert(read, Instant::now());
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<FileRead, Instant>> {
        // Inserts and removals are single steps: whoever panicked left a whole map.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether the request has left its line.
#[derive(Clone, Default)]
struct Receipt(Arc<AtomicBool>);

/// The line that a request is about to leave in the audit trail.
pub(crate) struct Reading {
    trail: Trail,
    receipt: Receipt,
    act: Act,
}

impl Reading {
    /// Notes what was asked, at which height, and how many records the answer has. Operators are
    /// named by lookup tag: no erasure reaches the trail. For the same reason, a search for text, a
    /// reference or a consignment passes the ids of its matches instead of its input.
    ///
    /// # Errors
    /// `audit-unavailable`: then nothing may be answered.
    pub(crate) fn record(
        self,
        asked: Value,
        height: impl Into<Option<u64>>,
        results: impl Into<Option<usize>>,
    ) -> Result<(), ApiError> {
        let results = results.into().map(|count| count as u64);
        let act = Act { asked, height: height.into(), results, ..self.act };
        self.trail.record(act)?;
        self.receipt.0.store(true, Ordering::Relaxed);
        Ok(())
    }
}

impl FromRequestParts<AppState> for Reading {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let caller = Caller::from_request_parts(parts, state).await?;
        // Absent only if a route was put outside of `require_reading`: then nobody checks it.
        let receipt = parts.extensions.get::<Receipt>().cloned().ok_or_else(unaudited)?;
        Ok(Reading { trail: state.trail.clone(), receipt, act: act(parts, &caller, Kind::Read) })
    }
}

/// None for somebody who is not logged in, on a route that lets such pass: what anybody may read is not
/// recorded.
impl OptionalFromRequestParts<AppState> for Reading {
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

/// A [`Reading`] for a route that writes, and shows stored content only in some responses.
pub(crate) struct OccasionalReading(pub(crate) Reading);

impl FromRequestParts<AppState> for OccasionalReading {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        parts.extensions.insert(Receipt::default());
        <Reading as FromRequestParts<AppState>>::from_request_parts(parts, state).await.map(Self)
    }
}

/// An act of `caller`; what was asked is the handler's to fill in.
pub(crate) fn act(parts: &Parts, caller: &Caller, kind: Kind) -> Act {
    Act {
        account: caller.name().to_owned(),
        roles: caller.roles().clone(),
        ..anonymous_act(parts, kind)
    }
}

/// An act of somebody who is not logged in.
pub(crate) fn anonymous_act(parts: &Parts, kind: Kind) -> Act {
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
        results: None,
    }
}

/// Lets a good answer pass only if its handler recorded it.
pub(crate) async fn require_reading(mut request: Request, next: Next) -> Response {
    let receipt = Receipt::default();
    request.extensions_mut().insert(receipt.clone());
    let response = next.run(request).await;
    if response.status().is_success() && !receipt.0.load(Ordering::Relaxed) {
        return unaudited().into_response();
    }
    response
}

fn unaudited() -> ApiError {
    tracing::error!("an endpoint read records without writing an audit trail entry");
    ApiError::new(
        codes::INTERNAL,
        "the response is withheld because the read was not recorded in the audit trail",
    )
}
