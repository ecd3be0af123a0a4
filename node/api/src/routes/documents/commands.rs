//! Issuing and revoking documents, transferring titles, and recording the movements of carnets.

use std::sync::Arc;

use axum::extract::State;
use precinto_ports::{NodePort, OfficerCall};
use precinto_protocol::{
    cbor,
    documents::{
        CONTRACT, CancelMovement, DocumentKind, FirstHolder, Issue, ItemQuantity, Move,
        MoveWithVoucher, Movement, Replace, Revoke, RevokeReason, Surrender, Transfer,
    },
    hash::Hash,
    identity::Role,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::logs::require_movement_notes_support;
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    model::WaitParams,
    routes::common::{
        calls::{CommandResult, Submitted, submit_and_wait},
        fields::{FieldError, date, hash, parse_enum},
    },
};

const REQUIRED_ROLE: Role = Role::Officer;

/// A document to issue.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct IssueForm {
    /// SHA-256 of the file, 64 hexadecimal characters. The file itself is not sent.
    document: String,
    /// Kind of document: `certificate-of-origin`, `ata-carnet`, `phytosanitary`, `bill-of-lading`
    /// or `other`.
    #[schema(example = "certificate-of-origin")]
    kind: String,
    /// First day (UTC) of validity.
    #[schema(format = Date, example = "2026-01-01")]
    valid_from: String,
    /// Last day (UTC) of validity, if any.
    #[schema(format = Date)]
    valid_until: Option<String>,
    /// The first holder, if the document is a transferable title.
    holder: Option<HolderForm>,
    /// For an ATA carnet: the number of pieces of item 1, item 2 and so on.
    #[serde(default)]
    items: Vec<u32>,
    /// SHA-256 of the document of this member that the new document replaces.
    replaces: Option<String>,
}

/// The first holder of a title.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct HolderForm {
    /// Ed25519 public key, 64 hexadecimal characters.
    key: String,
    /// The holder's signature over transfer number 0 (docs/assurance/FORMATS.md), 128 hexadecimal
    /// characters.
    acceptance: String,
}

/// Issues a document on behalf of the caller's member.
///
/// Requires the role `officer`.
#[utoipa::path(
    post, path = "/v1/documents", operation_id = "issue_document", tag = "documents", params(WaitParams), request_body = IssueForm,
    responses(Submitted),
)]
pub(crate) async fn issue(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<IssueForm>,
) -> CommandResult {
    let officer = caller.acting_as(REQUIRED_ROLE, &node.channel())?;
    let issue = Issue {
        digest: hash("document", &form.document)?,
        kind: parse_enum::<DocumentKind>("kind", &form.kind)?,
        valid_from: date("valid_from", &form.valid_from)?,
        valid_until: form.valid_until.map(|day| date("valid_until", &day)).transpose()?,
        holder: form.holder.as_ref().map(first_holder).transpose()?,
        items: form.items,
    };
    let call = match form.replaces {
        None => call("issue", &issue),
        Some(old) => call("replace", &Replace { document: hash("replaces", &old)?, by: issue }),
    };
    submit_and_wait(&*node, officer, &wait, call).await
}

fn first_holder(form: &HolderForm) -> Result<FirstHolder, FieldError> {
    Ok(FirstHolder {
        key: parse_hex_bytes("holder.key", &form.key)?,
        acceptance: parse_hex_bytes("holder.acceptance", &form.acceptance)?,
    })
}

/// A request to revoke a document.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RevokeForm {
    /// Reason for the revocation: `error`, `request`, `fraud`, `lost` or `order`. With `error` or
    /// `fraud`, the document was never valid. These two reasons may also follow a replacement, a
    /// surrender or another reason, and are final.
    #[schema(example = "error")]
    reason: String,
}

/// Revokes a document of the caller's member permanently.
///
/// Requires the role `officer`.
#[utoipa::path(
    post, path = "/v1/documents/{document}/revoke", operation_id = "revoke_document", tag = "documents",
    params(("document" = String, Path, description = "SHA-256 of the file"), WaitParams), request_body = RevokeForm,
    responses(Submitted),
)]
pub(crate) async fn revoke(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath(document): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<RevokeForm>,
) -> CommandResult {
    let officer = caller.acting_as(REQUIRED_ROLE, &node.channel())?;
    let reason = parse_enum::<RevokeReason>("reason", &form.reason)?;
    let revoke = Revoke { document: parse_document_digest(&document)?, reason };
    submit_and_wait(&*node, officer, &wait, call("revoke", &revoke)).await
}

/// A transfer of a title, signed by both sides.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TransferForm {
    /// The next holder's Ed25519 public key. Omit to surrender the title to the issuer.
    to: Option<String>,
    /// Transfer number: the title's current number plus one.
    number: u32,
    /// The current holder's signature (docs/assurance/FORMATS.md), 128 hexadecimal characters.
    signature: String,
    /// The next holder's signature over the same data. Required with `to`, and not allowed without
    /// `to`.
    acceptance: Option<String>,
}

/// Transfers a title to the next holder, or surrenders the title to its issuer.
///
/// A transfer needs the signatures of the current holder and the next holder. Any account with the
/// role `officer` may submit the request.
#[utoipa::path(
    post, path = "/v1/documents/{document}/transfer", operation_id = "transfer_document", tag = "documents",
    params(("document" = String, Path, description = "SHA-256 of the file"), WaitParams), request_body = TransferForm,
    responses(Submitted),
)]
pub(crate) async fn transfer(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath(document): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<TransferForm>,
) -> CommandResult {
    let officer = caller.acting_as(REQUIRED_ROLE, &node.channel())?;
    let document = parse_document_digest(&document)?;
    let number = form.number;
    let signature = parse_hex_bytes("signature", &form.signature)?;
    let call = match (form.to, form.acceptance) {
        (Some(to), Some(acceptance)) => {
            let to = parse_hex_bytes("to", &to)?;
            let acceptance = parse_hex_bytes("acceptance", &acceptance)?;
            call("transfer", &Transfer { document, to, number, signature, acceptance })
        }
        (None, None) => call("surrender", &Surrender { document, number, signature }),
        _ => {
            return Err(ApiError::field(
                "acceptance",
                "specify both `to` and `acceptance`, or neither",
            ));
        }
    };
    submit_and_wait(&*node, officer, &wait, call).await
}

/// Goods under an ATA carnet that crossed the border of the caller's member.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MovementForm {
    /// Kind of movement: `export`, `import`, `re-export` or `re-import`.
    #[schema(example = "import")]
    movement: String,
    /// Date on the voucher.
    #[schema(format = Date)]
    day: String,
    /// The goods that crossed the border, with at most one entry for each item.
    goods: Vec<GoodsForm>,
    /// Number on the voucher. Required for a crossing with the same kind, day and goods as an
    /// earlier one.
    voucher: Option<u32>,
}

/// A quantity of one item on a carnet's list.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct GoodsForm {
    /// Item number, starting at 1.
    pub(super) item: u32,
    /// Number of pieces.
    pub(super) pieces: u32,
}

/// Records that goods under an ATA carnet crossed the border of the caller's member.
///
/// Requires the role `officer`.
#[utoipa::path(
    post, path = "/v1/documents/{document}/movements", operation_id = "move_goods", tag = "documents",
    params(("document" = String, Path, description = "SHA-256 of the carnet's file"), WaitParams), request_body = MovementForm,
    responses(Submitted),
)]
pub(crate) async fn record_movement(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath(document): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<MovementForm>,
) -> CommandResult {
    let officer = caller.acting_as(REQUIRED_ROLE, &node.channel())?;
    let goods = form.goods.iter().map(|it| ItemQuantity { item: it.item, pieces: it.pieces });
    let movement = Move {
        carnet: parse_document_digest(&document)?,
        movement: parse_enum::<Movement>("movement", &form.movement)?,
        day: date("day", &form.day)?,
        goods: goods.collect(),
    };
    // An older contract cannot store notes on a movement, such as its voucher number.
    if form.voucher.is_some() {
        require_movement_notes_support(&*node, movement.carnet, "record a voucher number").await?;
    }
    submit_and_wait(
        &*node,
        officer,
        &wait,
        call("move", &MoveWithVoucher::new(movement, form.voucher)),
    )
    .await
}

/// A request to cancel a movement.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CancelMovementForm {
    /// The `number` of an entry in the carnet's `movements`.
    number: u64,
}

/// Cancels a movement that the caller's member recorded, unless later movements depend on its
/// goods.
///
/// Requires the role `officer`.
#[utoipa::path(
    post, path = "/v1/documents/{document}/cancel-movement", operation_id = "cancel_movement", tag = "documents",
    params(("document" = String, Path, description = "SHA-256 of the carnet's file"), WaitParams), request_body = CancelMovementForm,
    responses(Submitted),
)]
pub(crate) async fn cancel_movement(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath(document): ApiPath<String>,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<CancelMovementForm>,
) -> CommandResult {
    let officer = caller.acting_as(REQUIRED_ROLE, &node.channel())?;
    let cancel = CancelMovement::new(parse_document_digest(&document)?, form.number);
    require_movement_notes_support(&*node, cancel.carnet, "cancel a movement").await?;
    submit_and_wait(&*node, officer, &wait, call("cancel-movement", &cancel)).await
}

fn call(method: &str, args: &impl minicbor::Encode<()>) -> OfficerCall {
    let contract = CONTRACT.into();
    let method = method.into();
    OfficerCall { contract, method, args: cbor::encode(args) }
}

/// Parses a document's SHA-256 from a path.
pub(super) fn parse_document_digest(text: &str) -> Result<Hash, ApiError> {
    hash("document", text).map_err(FieldError::into_parameter_error)
}

/// Parses a field that holds exactly `N` bytes in hexadecimal.
pub(super) fn parse_hex_bytes<const N: usize>(
    name: &'static str,
    text: &str,
) -> Result<[u8; N], FieldError> {
    let mut bytes = [0; N];
    hex::decode_to_slice(text, &mut bytes)
        .map_err(|_| FieldError::new(name, format!("must be {} hexadecimal characters", 2 * N)))?;
    Ok(bytes)
}
