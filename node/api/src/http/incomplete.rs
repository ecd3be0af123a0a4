//! The response header that marks a result as possibly incomplete. It is set if this node lacks
//! records that a sibling might hold, and the route derives its result from records of that type.

use axum::{
    extract::{Query, Request},
    http::{HeaderValue, Method},
    response::Response,
};
use precinto_protocol::identity::MemberId;
use precinto_records::{NOTARIZED_TYPES, RecordType};
use serde::Deserialize;

use crate::state::AppState;

/// Response header: the owners of the missing records, separated by commas.
const HEADER: &str = "precinto-incomplete";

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

/// Returns the owners of the records that the result of a request might lack. Call this before the
/// handler. A record that arrives while the handler runs can be absent from the result, but a later
/// call would no longer report that record as missing.
pub(super) fn owners_for(state: &AppState, request: &Request) -> Vec<MemberId> {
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

/// Adds the [`HEADER`] to a successful response or to a 404 response, unless `owners` is empty.
pub(super) fn mark(mut response: Response, owners: &[MemberId]) -> Response {
    if !owners.is_empty() && matches!(response.status().as_u16(), 200..300 | 404) {
        let value = HeaderValue::try_from(owners.join(", ")).expect("member ids are ASCII");
        response.headers_mut().insert(HEADER, value);
    }
    response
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
