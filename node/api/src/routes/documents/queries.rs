//! The lookup of one document: its existence, integrity, issuer and holder.

use std::sync::Arc;

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use precinto_ports::{NodePort, ProofOf, codes};
use precinto_protocol::{
    aeo, cbor,
    documents::{
        self, CONTRACT, CarnetAnswer, CarnetQuery, DOCUMENT, Document, DocumentAnswer,
        DocumentKind, DocumentQuery, HISTORY, MOVEMENTS, carnet::ON_ITS_WAY, exits::EXITS,
    },
    hash::Hash,
    proof::{Removals, question::Subject},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    commands::parse_document_digest,
    logs::{self, MovementView},
};
use crate::{
    access::read_audit::ReadAudit,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    model::{AsOf, ConsistencyParam},
    proofs::{self, ProofParam, ProofRequest, Recipient},
    routes::{common::calls::query_contract, read_time},
};

/// The time, the response format and the read consistency of a document lookup.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct DocumentParams {
    /// Time for which to return the document's status: a date (its last millisecond in UTC), an RFC
    /// 3339 time or Unix time in milliseconds. Default: now. The validity period applies even
    /// before the document was recorded. A revocation, replacement or transfer applies from the
    /// time it was recorded, except that a revocation for `error` or `fraud` also applies to all
    /// earlier times.
    at: Option<String>,
    /// The proof file includes the query and the document's complete history. For an ATA carnet, it
    /// also includes the movements.
    #[param(inline)]
    proof: Option<ProofParam>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// The ledger's entry for a document.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct DocumentView {
    /// SHA-256 of the file. If a presented file has this hash, it is the file that was issued.
    pub(super) document: String,
    /// Kind of document: `certificate-of-origin`, `ata-carnet`, `phytosanitary`, `bill-of-lading`
    /// or `other`.
    kind: &'static str,
    /// Status of the document: `valid`, `not-yet-valid`, `expired`, `revoked`, `replaced` or
    /// `surrendered`. Once the issuer is removed from the network, `issuer-left` replaces `valid`
    /// and `not-yet-valid`.
    pub(super) standing: &'static str,
    /// Time at which the issuer was removed from the network, if it was, Unix time in milliseconds.
    issuer_left_ms: Option<u64>,
    /// `revoked`, `replaced` or `surrendered`, if that happened after the time `at`.
    later_status: Option<&'static str>,
    /// The current holder's public key, if the title passed to another key after the time `at`.
    later_holder: Option<String>,
    /// Id of the member that issued the document.
    issuer: String,
    /// Time of issue, Unix time in milliseconds.
    issued_ms: u64,
    /// Id of the transaction that issued the document.
    transaction: String,
    /// First day (UTC) of validity.
    valid_from: String,
    /// Last day (UTC) of validity, if any.
    valid_until: Option<String>,
    /// Reason for the revocation, if the document was revoked.
    reason: Option<&'static str>,
    /// SHA-256 of the document that this document replaced.
    replaces: Option<String>,
    /// SHA-256 of the document that replaced this document.
    replaced_by: Option<String>,
    /// The holder at the time `at`, if the document is a transferable title.
    title: Option<TitleView>,
    /// Current locations of the goods of an ATA carnet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    goods: Vec<GoodsView>,
    /// All movements under an ATA carnet, in order of recording; absent in a list.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    movements: Vec<MovementView>,
    /// The ledger state on which the response is based; absent in a list, which has one `as_of` for
    /// all entries.
    as_of: Option<AsOf>,
}

/// The holder of a transferable title.
#[derive(Serialize, ToSchema)]
pub(crate) struct TitleView {
    /// The holder's Ed25519 public key; absent after the title was surrendered to the issuer.
    #[serde(skip_serializing_if = "Option::is_none")]
    holder: Option<String>,
    /// Number of the transfer by which the holder received the title.
    number: u32,
    /// Time of that transfer, Unix time in milliseconds.
    since_ms: u64,
}

/// The goods at one location.
#[derive(Serialize, ToSchema)]
pub(crate) struct GoodsView {
    /// Id of the member in whose country the goods are; absent for goods in transit between two
    /// countries.
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<String>,
    /// Number of pieces of item 1, item 2 and so on.
    pieces: Vec<u32>,
}

/// Returns the ledger's entry for a document, by the SHA-256 hash of the file.
///
/// Anyone who has the file can compute the hash.
#[utoipa::path(
    get, path = "/v1/documents/{document}", operation_id = "show_document", tag = "documents",
    params(("document" = String, Path, description = "SHA-256 of the file"), DocumentParams),
    responses(
        (status = 200, description = "The document, or a proof of the document", content(
            (DocumentView = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn show(
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    recipient: Recipient,
    ApiPath(document): ApiPath<String>,
    ApiQuery(params): ApiQuery<DocumentParams>,
) -> Result<Response, ApiError> {
    let digest = parse_document_digest(&document)?;
    let at = params.at.as_deref().map(read_time).transpose();
    let as_of_ms = at.map_err(|rule| ApiError::parameter("at", rule))?;
    let audit_params = json!({ "document": document, "at_ms": as_of_ms });
    if let Some(format) = params.proof {
        audit.record(audit_params, None, None)?;
        let claims = document_claims(&*node, digest).await?;
        let as_of = as_of_ms.map(|effective_ms| precinto_protocol::aeo::AsOf {
            effective_ms,
            recorded_ms: u64::MAX,
        });
        let request =
            ProofRequest { subject: Subject::Document(digest), as_of, claims, details: Vec::new() };
        return proofs::query_proof_response(
            &*node,
            (format, recipient),
            &format!("document-{}", digest.short()),
            request,
        )
        .await;
    }
    let (view, height) = read_view(&*node, digest, as_of_ms, params.consistency).await?;
    audit.record(audit_params, height, usize::from(view.is_some()))?;
    let view = view.ok_or_else(|| {
        ApiError::new(
            codes::UNKNOWN_DOCUMENT,
            "no member has issued a file with this SHA-256 digest",
        )
    })?;
    Ok(Json(view).into_response())
}

/// Returns the claims that prove a document: its history and, for a carnet, its movements with
/// their notes and their missing exits.
async fn document_claims(node: &dyn NodePort, digest: Hash) -> Result<Vec<ProofOf>, ApiError> {
    let log_claim = |kind: &[u8]| ProofOf::Records {
        contract: CONTRACT.into(),
        components: vec![kind.to_vec(), digest.as_bytes().to_vec()],
    };
    let stored = node.state_value(CONTRACT, &[DOCUMENT, digest.as_bytes()]);
    let kind = stored.and_then(|it| cbor::decode::<Document>(&it.value).ok()).map(|it| it.kind);
    let mut claims = vec![log_claim(HISTORY)];
    if kind == Some(DocumentKind::AtaCarnet) {
        claims.push(log_claim(MOVEMENTS));
        // The verifiers of release 0.6 show this listing as unknown records, so omit an empty one.
        claims.extend(logs::has_exit_notes(node, digest).await?.then(|| log_claim(EXITS)));
    }
    Ok(claims)
}

/// Returns a document as of `at_ms`, with its goods and movements. All parts come from the same
/// ledger state, whose height is also returned.
async fn read_view(
    node: &dyn NodePort,
    digest: Hash,
    at_ms: Option<u64>,
    consistency: ConsistencyParam,
) -> Result<(Option<DocumentView>, u64), ApiError> {
    let query = DocumentQuery { digest, as_of_ms: None };
    let (current, mut as_of): (Option<DocumentAnswer>, AsOf) =
        query_contract(node, (CONTRACT, "document"), &query, consistency).await?;
    let Some(current) = current else { return Ok((None, as_of.height)) };
    let mut locations = Vec::new();
    let mut movements = Vec::new();
    if current.document.kind == DocumentKind::AtaCarnet {
        (locations, as_of) = read_goods_locations(node, digest).await?;
        movements = logs::movements(node, digest, as_of.time_ms).await?;
    } else if at_ms.is_none() {
        let view =
            document_view(current, &Removals::new(node.former_members().await?), as_of.time_ms);
        return Ok((Some(DocumentView { as_of: Some(as_of), ..view }), as_of.height));
    }
    // Filter by `recorded_ms` to exclude anything committed since the query above. This works
    // because record logs are append-only, and each block has a distinct time.
    let height = as_of.height;
    let recorded_ms = as_of.time_ms;
    let history = logs::read(node, "history", digest).await?;
    let removals = Removals::new(node.former_members().await?);
    let document_at = |effective_ms| {
        documents::standing(&history, aeo::AsOf { effective_ms, recorded_ms })
            .map_err(|error| ApiError::undecodable("the history of a document", error))
    };
    let view = document_at(at_ms.unwrap_or(as_of.now_ms()))?.zip(document_at(as_of.now_ms())?).map(
        |(at_requested_time, at_present)| {
            let status = at_present.document.status;
            let later_status = (status != at_requested_time.document.status).then(|| status.name());
            let later_holder = at_requested_time.document.later_holder(&at_present.document);
            DocumentView {
                later_status,
                later_holder: later_holder.map(hex::encode),
                movements,
                goods: locations,
                as_of: Some(as_of),
                ..document_view(at_requested_time, &removals, recorded_ms)
            }
        },
    );
    Ok((view, height))
}

/// Returns the locations of a carnet's goods, and the ledger state that was read. A local read is
/// enough: the caller has already queried the carnet with the requested consistency, and this
/// node's state only gets newer.
async fn read_goods_locations(
    node: &dyn NodePort,
    carnet: Hash,
) -> Result<(Vec<GoodsView>, AsOf), ApiError> {
    let query = CarnetQuery { carnet };
    let (answer, as_of): (CarnetAnswer, AsOf) =
        query_contract(node, (CONTRACT, "carnet"), &query, ConsistencyParam::Local).await?;
    let goods = answer.places.into_iter().map(|location| GoodsView {
        place: Some(location.place).filter(|place| place != ON_ITS_WAY),
        pieces: location.stock.pieces,
    });
    Ok((goods.collect(), as_of))
}

/// Describes a document, without its goods, as known at `recorded_ms`.
pub(super) fn document_view(
    answer: DocumentAnswer,
    removals: &Removals,
    recorded_ms: u64,
) -> DocumentView {
    let standing =
        removals.document(&answer, aeo::AsOf { effective_ms: answer.as_of_ms, recorded_ms });
    let holder = answer.document.holder();
    let Document { digest, kind, issuer, issued_ms, issue, valid_from, valid_until, .. } =
        answer.document;
    let title = answer.document.title.map(|title| TitleView {
        holder: holder.map(hex::encode),
        number: title.number,
        since_ms: title.since_ms,
    });
    DocumentView {
        document: digest.to_hex(),
        kind: kind.name(),
        standing,
        issuer_left_ms: removals.removed_ms(&issuer, recorded_ms),
        issuer,
        issued_ms,
        transaction: issue.to_string(),
        valid_from: valid_from.to_string(),
        valid_until: valid_until.map(|day| day.to_string()),
        reason: answer.document.reason.map(|reason| reason.name()),
        replaces: answer.document.replaces.map(|it| it.to_hex()),
        replaced_by: answer.document.replaced_by.map(|it| it.to_hex()),
        title,
        goods: Vec::new(),
        movements: Vec::new(),
        later_status: None,
        later_holder: None,
        as_of: None,
    }
}
