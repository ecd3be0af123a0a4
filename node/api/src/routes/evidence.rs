//! Evidence of node misconduct.

use std::sync::Arc;

use axum::{Json, extract::State, response::Response};
use precinto_member::as_of::AsOfExt;
use precinto_ports::{EvidenceView, NodePort, codes};
use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;

use crate::{
    access::read_audit::ReadAudit, error::ApiError, http::extract::ApiPath, model::AsOf,
    proofs::file_response,
};

/// The evidence of node misconduct that this node holds.
#[derive(Serialize, ToSchema)]
pub(crate) struct EvidenceAnswer {
    /// The evidence entries, in order of arrival.
    evidence: Vec<EvidenceItem>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// Evidence against a node.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct EvidenceItem {
    /// Number of the evidence entry at this node.
    number: u64,
    /// Id of the accused node.
    node: u64,
    /// Id of the accused node's member.
    member: String,
    /// The misconduct that the evidence proves: `two-histories` (equivocation), `outvoted`,
    /// `two-blocks` or `bad-item`. Absent if the evidence shows only that the accused node
    /// disagrees with this node's ledger.
    misconduct: Option<&'static str>,
    /// Ledger time at which this node detected the misconduct, Unix time in milliseconds.
    noticed_ms: u64,
    /// Height of the block that recorded this kind of misconduct by the accused node; absent if the
    /// ledger has no such entry.
    notarized_height: Option<u64>,
    /// Size of the evidence file in bytes.
    bytes: usize,
}

impl From<EvidenceView> for EvidenceItem {
    fn from(view: EvidenceView) -> EvidenceItem {
        EvidenceItem {
            number: view.number,
            node: view.node,
            member: view.member,
            misconduct: view.misconduct,
            noticed_ms: view.detected_ms,
            notarized_height: view.notarized_height,
            bytes: view.bytes,
        }
    }
}

/// Lists the evidence of node misconduct that this node holds.
#[utoipa::path(
    get, path = "/v1/evidence", operation_id = "list_evidence", tag = "network",
    responses((status = 200, description = "The evidence entries", body = EvidenceAnswer)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
) -> Result<Json<EvidenceAnswer>, ApiError> {
    let as_of = AsOf::newest(&*node).await?;
    let evidence: Vec<EvidenceItem> =
        node.evidence().await?.into_iter().map(EvidenceItem::from).collect();
    audit.record(json!({}), as_of.height, evidence.len())?;
    Ok(Json(EvidenceAnswer { evidence, as_of }))
}

/// Downloads one evidence file.
///
/// Anyone can verify the file offline with `precinto verify`.
#[utoipa::path(
    get, path = "/v1/evidence/{number}", operation_id = "download_evidence", tag = "network",
    params(("number" = u64, Path, description = "Number of the evidence entry at this node, as listed by /v1/evidence")),
    responses((status = 200, description = "The evidence file (docs/assurance/FORMATS.md)", body = Vec<u8>, content_type = "application/vnd.precinto.proof")),
)]
pub(crate) async fn file(
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    ApiPath(number): ApiPath<u64>,
) -> Result<Response, ApiError> {
    let not_found =
        || ApiError::new(codes::UNKNOWN_EVIDENCE, format!("this node has no evidence {number}"));
    let file = node.evidence_file(number).await?.ok_or_else(not_found)?;
    audit.record(json!({ "evidence": number }), None, 1)?;
    Ok(file_response(&format!("evidence-{number}"), file))
}
