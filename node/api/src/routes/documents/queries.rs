//! The four questions about a document: does it exist, is it unchanged, whose word is it, and whose is it.

use std::sync::Arc;

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use precinto_protocol::{
    documents::{
        CONTRACT, CarnetAnswer, CarnetQuery, Document, DocumentAnswer, DocumentKind, DocumentQuery,
        HISTORY, carnet::ON_ITS_WAY, title::ISSUER,
    },
    hash::Hash,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::commands::read_document;
use crate::{
    codes,
    error::{ApiError, Problem},
    extract::{ApiPath, ApiQuery},
    model::{AsOf, ConsistencyParam},
    port::{NodePort, ProofOf},
    proof::{self, ProofParam},
    reading::Reading,
    routes::{aeo::queries::ask_contract, read_time},
};

/// When, and in which form.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct DocumentParams {
    /// Time for which to return the document's status: a date (its last millisecond in UTC), an RFC
    /// 3339 time or Unix time in milliseconds. Default: now.
    at: Option<String>,
    /// `bundle`: return a proof file that anyone can verify offline. The file proves the complete
    /// history of the document.
    #[param(inline)]
    proof: Option<ProofParam>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// The ledger's entry for a document.
#[derive(Serialize, ToSchema)]
pub(crate) struct DocumentView {
    /// SHA-256 of the file. A file with this hash is unchanged.
    document: String,
    /// Kind of document: `certificate-of-origin`, `ata-carnet`, `phytosanitary`, `bill-of-lading` or
    /// `other`.
    kind: &'static str,
    /// Status of the document: `valid`, `not-yet-valid`, `expired`, `revoked`, `replaced` or
    /// `surrendered`.
    standing: &'static str,
    /// Id of the member that issued the document.
    issuer: String,
    /// Time of issue, Unix time in milliseconds.
    issued_ms: u64,
    /// Id of the transaction that issued the document.
    transaction: String,
    /// First day (UTC) of validity.
    valid_from: String,
    /// Last day (UTC) of validity, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    valid_until: Option<String>,
    /// Reason for the revocation, if the document was revoked.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<&'static str>,
    /// SHA-256 of the document that this document replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    replaces: Option<String>,
    /// SHA-256 of the document that replaced this document.
    #[serde(skip_serializing_if = "Option::is_none")]
    replaced_by: Option<String>,
    /// The current holder, if the document is a transferable title.
    #[serde(skip_serializing_if = "Option::is_none")]
    title: Option<TitleView>,
    /// Current locations of the goods of an ATA carnet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    goods: Vec<GoodsView>,
    /// The ledger state on which the response is based; absent in a list, which has one `as_of` for all
    /// entries.
    #[serde(skip_serializing_if = "Option::is_none")]
    as_of: Option<AsOf>,
}

/// The current holder of a transferable title.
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
        (status = "default", description = "Error, as a problem document (RFC 9457)", body = Problem, content_type = "application/problem+json"),
    ),
)]
pub(crate) async fn show(
    State(node): State<Arc<dyn NodePort>>,
    reading: Reading,
    ApiPath(document): ApiPath<String>,
    ApiQuery(params): ApiQuery<DocumentParams>,
) -> Result<Response, ApiError> {
    let digest = read_document(&document)?;
    let at = params.at.as_deref().map(read_time).transpose();
    let as_of_ms = at.map_err(|rule| ApiError::parameter("at", rule))?;
    let asked = json!({ "document": document, "at_ms": as_of_ms });
    if let Some(ProofParam::Bundle) = params.proof {
        reading.record(asked, None, None)?;
        let components = vec![HISTORY.to_vec(), digest.as_bytes().to_vec()];
        let what = vec![ProofOf::Records { contract: CONTRACT.into(), components }];
        return proof::bundle(&*node, &format!("document-{}", digest.short()), what).await;
    }
    let query = DocumentQuery { digest, as_of_ms };
    let (answer, goods, as_of) = ask(&*node, &query, params.consistency).await?;
    reading.record(asked, as_of.height, usize::from(answer.is_some()))?;
    let answer = answer.ok_or_else(|| {
        ApiError::new(
            codes::UNKNOWN_DOCUMENT,
            "no member had issued a file with this SHA-256 digest at the requested time",
        )
    })?;
    Ok(Json(view(answer, goods, Some(as_of))).into_response())
}

/// A document and the goods under it, both of the same state.
async fn ask(
    node: &dyn NodePort,
    query: &DocumentQuery,
    consistency: ConsistencyParam,
) -> Result<(Option<DocumentAnswer>, Vec<GoodsView>, AsOf), ApiError> {
    loop {
        let (answer, as_of): (Option<DocumentAnswer>, AsOf) =
            ask_contract(node, (CONTRACT, "document"), query, consistency).await?;
        let kind = answer.as_ref().map(|it| it.document.kind);
        if kind != Some(DocumentKind::AtaCarnet) {
            return Ok((answer, Vec::new(), as_of));
        }
        let (goods, height) = goods(node, query.digest).await?;
        if height == as_of.height {
            return Ok((answer, goods, as_of));
        }
        // A block was committed in between.
    }
}

/// Where the goods of a carnet are, and at which height. This node's state is as new as the answer about the carnet.
async fn goods(node: &dyn NodePort, carnet: Hash) -> Result<(Vec<GoodsView>, u64), ApiError> {
    let query = CarnetQuery { carnet };
    let (answer, as_of): (CarnetAnswer, AsOf) =
        ask_contract(node, (CONTRACT, "carnet"), &query, ConsistencyParam::Local).await?;
    let goods = answer.places.into_iter().map(|it| GoodsView {
        place: Some(it.place).filter(|place| place != ON_ITS_WAY),
        pieces: it.stock.pieces,
    });
    Ok((goods.collect(), as_of.height))
}

pub(super) fn view(
    answer: DocumentAnswer,
    goods: Vec<GoodsView>,
    as_of: Option<AsOf>,
) -> DocumentView {
    let Document { digest, kind, issuer, issued_ms, issue, valid_from, valid_until, .. } =
        answer.document;
    let title = answer.document.title.map(|title| TitleView {
        holder: (title.holder != ISSUER).then(|| hex::encode(title.holder)),
        number: title.number,
        since_ms: title.since_ms,
    });
    DocumentView {
        document: digest.to_hex(),
        kind: kind.name(),
        standing: answer.standing.name(),
        issuer,
        issued_ms,
        transaction: issue.to_string(),
        valid_from: valid_from.to_string(),
        valid_until: valid_until.map(|day| day.to_string()),
        reason: answer.document.reason.map(|reason| reason.name()),
        replaces: answer.document.replaces.map(|it| it.to_hex()),
        replaced_by: answer.document.replaced_by.map(|it| it.to_hex()),
        title,
        goods,
        as_of,
    }
}
