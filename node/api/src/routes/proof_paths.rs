//! A second path for each query that can return a proof.
//!
//! The handler of a query at `PATH` also serves `PATH/proof`, which always responds with the proof
//! file. Requesting the file with `PATH?proof=...` is deprecated for two reasons. Generated clients
//! expect one media type for each path, and the proof format at `PATH` depends on the `User-Agent`.

use axum::{extract::Request, http::Uri, middleware::map_request};
use utoipa_axum::router::{OpenApiRouter, UtoipaMethodRouter};

use super::description::{inline, operations};
use crate::{
    proofs::{MEDIA_TYPE, Recipient},
    state::AppState,
};

const FORMATS_DESCRIPTION: &str = "`proof` selects the format: `bundle` (default); `short`, without the seals, for verifiers that have \
                       a current trust file; or `bare`, without a question, for verifiers before release 0.4.";

/// Returns the route of a query, and the route of its proof.
pub(super) fn with_proof(query_route: UtoipaMethodRouter<AppState>) -> OpenApiRouter<AppState> {
    let (_, mut paths, handler) = query_route.clone();
    for (path, mut item) in std::mem::take(&mut paths.paths) {
        for operation in operations(&mut item) {
            let summary = operation.summary.take().unwrap_or_default();
            operation.summary =
                Some(format!("{}, as a proof file.", summary.trim_end_matches('.')));
            operation.description =
                Some(format!("Proves the result of `{path}` offline. {FORMATS_DESCRIPTION}"));
            operation.operation_id.iter_mut().for_each(|it| it.push_str("_proof"));
            for response in operation.responses.responses.values_mut().filter_map(inline) {
                response.description = "The proof file".into();
                response.content.retain(|media_type, _| media_type == MEDIA_TYPE);
            }
        }
        paths.paths.insert(format!("{path}/proof"), item);
    }
    let proof_route = (Vec::new(), paths, handler.layer(map_request(request_proof)));
    OpenApiRouter::default().routes(query_route).routes(proof_route)
}

/// Rewrites a request for `PATH/proof` so that the query's handler returns a proof file.
async fn request_proof(mut request: Request) -> Request {
    // Use the current proof format regardless of the `User-Agent`, because older SDKs never call
    // these paths.
    request.extensions_mut().insert(Recipient::Current);
    let query = request.uri().query().unwrap_or_default();
    if !query.split('&').any(|it| it.starts_with("proof="))
        && let Ok(uri) = format!("{}?proof=bundle&{query}", request.uri().path()).parse::<Uri>()
    {
        *request.uri_mut() = uri;
    }
    request
}
