//! The response headers that mark a result as possibly incomplete.
//!
//! [`MAY_LACK`] is the one signal for clients, and names each [`Omission`]. The middleware derives
//! the omissions that follow from the route, and a handler [`note`]s those that only it can know.
//! The older [`OWNERS`] names the owners of the records that a sibling might hold.

use std::{cell::RefCell, collections::BTreeSet};

use axum::{
    extract::{Query, Request},
    http::{HeaderValue, Method},
    response::Response,
};
use precinto_protocol::identity::MemberId;
use precinto_records::{NOTARIZED_TYPES, RecordType};
use precinto_wire::findings::FindingGaps;
use serde::Deserialize;

use crate::{http::confirmation::ChangedStore, state::AppState};

/// Response header: the names of the omissions, separated by commas.
pub(crate) const MAY_LACK: &str = "Precinto-May-Lack";

/// Response header: the owners of the missing records, separated by commas.
const OWNERS: &str = "precinto-incomplete";

tokio::task_local! {
    static OMISSIONS: RefCell<BTreeSet<Omission>>;
}

/// A kind of data that a response may lack.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Omission {
    /// Records or drafts that this node does not hold.
    Records,
    /// Changes of the member store at a sibling.
    Decisions,
    /// Partners' access reports.
    Reports,
    /// Entries of an audit trail.
    Trail,
}

/// Returns the value of [`MAY_LACK`]; `None` if there is no omission.
pub(crate) fn header_value(omissions: &BTreeSet<Omission>) -> Option<HeaderValue> {
    let names = omissions.iter().map(|omission| match omission {
        Omission::Records => "records",
        Omission::Decisions => "decisions",
        Omission::Reports => "reports",
        Omission::Trail => "trail",
    });
    let text = Vec::from_iter(names).join(", ");
    (!text.is_empty()).then(|| HeaderValue::try_from(text).expect("the names are ASCII"))
}

/// Adds an omission to the response of the current request, if `applies` is true.
pub(crate) fn note(omission: Omission, applies: bool) {
    OMISSIONS.with(|omissions| omissions.borrow_mut().extend(applies.then_some(omission)));
}

/// Notes the findings that the current response lacks, and returns `gaps` for its body.
pub(crate) fn note_findings(gaps: FindingGaps) -> FindingGaps {
    note(Omission::Records, !gaps.findings_incomplete.is_empty());
    gaps
}

/// Returns the member store on which a route's result depends, apart from the caller's own account.
fn source_store(method: &Method, path: &str) -> Option<ChangedStore> {
    let segments: Vec<&str> = path.split('/').skip(2).collect();
    match segments[..] {
        ["users" | "pseudonyms", ..] | ["session"] => Some(ChangedStore::Accounts),
        ["aeo", "mras", ..] => None,
        ["aeo", "authorizations" | "aliases", ..] if !method.is_safe() => None,
        ["aeo" | "feed" | "lookouts" | "mappings" | "mentions" | "retention" | "search", ..]
        | ["webhooks", ..]
        | ["analytics", "score"]
        | ["library", "scans"] => Some(ChangedStore::Channel),
        _ => None,
    }
}

/// Returns the record types from which a route derives its result. The list is empty if the
/// response body itself reports what is missing. That applies to the routes for a single record or
/// table, and to the feed, the coverage and the findings.
fn source_types(method: &Method, path: &str) -> Vec<RecordType> {
    use RecordType::{Aeo, ControlResult, Document, Model, ReferenceData, ReferenceTable};
    let segments: Vec<&str> = path.split('/').skip(2).collect();
    match segments[..] {
        ["search" | "mentions"] => NOTARIZED_TYPES.to_vec(),
        ["analytics", "tables"] => vec![ReferenceTable],
        ["analytics", "results"] | ["records", "model", _, "health"] => vec![ControlResult],
        ["analytics", _] => vec![ControlResult, ReferenceTable, Model],
        ["aeo", "check" | "eligibility" | "firms"]
        | ["aeo", "authorizations", "plan" | "missing"] => vec![Aeo],
        _ if !method.is_safe() => Vec::new(),
        [.., "proof"] | ["aeo", "mras" | "pending" | "spellings", ..] => Vec::new(),
        ["aeo", ..] => vec![Aeo],
        ["records", name] | ["records", name, "summary"] => name.parse().into_iter().collect(),
        ["library", _] => vec![ReferenceData, ReferenceTable],
        ["documents", ..] => vec![Document],
        ["tables"] => vec![ReferenceTable],
        _ => Vec::new(),
    }
}

#[derive(Deserialize)]
struct OwnerFilter {
    member: MemberId,
}

/// Returns the owners of the records that the result of a request might lack.
fn owners_for(state: &AppState, request: &Request) -> Vec<MemberId> {
    let uri = request.uri();
    let types = source_types(request.method(), uri.path());
    if types.is_empty() {
        return Vec::new();
    }
    let filters_by_owner =
        ["/v1/records/", "/v1/library/"].iter().any(|it| uri.path().starts_with(it));
    let filter = filters_by_owner.then(|| Query::<OwnerFilter>::try_from_uri(uri).ok()).flatten();
    state.search.incomplete_owners(&types, filter.as_ref().map(|it| it.member.as_str()))
}

/// The data that the node lacked when a request began.
pub(super) struct Completeness {
    owners: Vec<MemberId>,
    lacks_decisions: bool,
}

impl Completeness {
    /// Examines a request before its handler runs. Data that arrives while the handler runs can be
    /// absent from the result, but a later call would no longer report that data as missing.
    pub(super) fn of(state: &AppState, request: &Request) -> Completeness {
        let store = source_store(request.method(), request.uri().path());
        let lacks_decisions = store.is_some_and(|it| !state.siblings_of(it).missed().is_empty());
        Completeness { owners: owners_for(state, request), lacks_decisions }
    }

    /// Runs the handler, and adds the headers to a successful response or to a 404 response.
    pub(super) async fn mark(self, serve: impl Future<Output = Response>) -> Response {
        let Completeness { owners, lacks_decisions } = self;
        let (mut response, omissions) = OMISSIONS
            .scope(RefCell::default(), async {
                note(Omission::Records, !owners.is_empty());
                note(Omission::Decisions, lacks_decisions);
                (serve.await, OMISSIONS.with(RefCell::take))
            })
            .await;
        if matches!(response.status().as_u16(), 200..300 | 404) {
            if let Some(value) = header_value(&omissions) {
                response.headers_mut().insert(MAY_LACK, value);
            }
            if !owners.is_empty() {
                let value = HeaderValue::try_from(owners.join(", ")).expect("member ids are ASCII");
                response.headers_mut().insert(OWNERS, value);
            }
        }
        response
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derived_results_have_source_types_and_writes_have_none() {
        for (method, path, source) in [
            (Method::GET, "/v1/library/report", RecordType::ReferenceData),
            (Method::GET, "/v1/library/scans", RecordType::ReferenceData),
            (Method::GET, "/v1/records/model", RecordType::Model),
            (Method::GET, "/v1/documents", RecordType::Document),
            (Method::POST, "/v1/analytics/score", RecordType::ControlResult),
            (Method::POST, "/v1/aeo/check", RecordType::Aeo),
        ] {
            assert!(source_types(&method, path).contains(&source), "{path}");
        }
        assert!(source_types(&Method::POST, "/v1/records/aeo").is_empty());
        assert!(source_types(&Method::GET, "/v1/aeo/benefit/proof").is_empty());
    }
}
