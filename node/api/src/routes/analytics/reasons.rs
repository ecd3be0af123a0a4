//! The reason for the activation of a model.
//!
//! The contract `models` stores a reason beside the version that the activation wrote, so the
//! reason is as durable as the activation. The node encrypts the text first, because every member
//! reads the ledger.

use minicbor::bytes::ByteVec;
use precinto_ports::{NodePort, RecordsPort, codes};
use precinto_protocol::{
    cbor,
    records::{ModelStatus, RecordId, RecordQuery, Version, model},
};
use precinto_records::Facts;
use serde::Serialize;
use utoipa::ToSchema;

use crate::{
    error::ApiError, http::limits::MAX_REASON_CHARACTERS, model::ConsistencyParam,
    routes::common::calls::query_contract,
};

/// The reason for an activation, in a model's history.
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct ActivationReason {
    /// The supervisor's reason for the activation, if one was given. Present only for this member's
    /// own models.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// Present and true if the activation has a reason that the member's keys do not decrypt.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    reason_unreadable: bool,
}

/// Returns the text without surrounding spaces, or `None` if the text is blank.
pub(super) fn validate(reason: Option<&str>) -> Result<Option<&str>, ApiError> {
    let Some(reason) = reason.map(str::trim).filter(|it| !it.is_empty()) else { return Ok(None) };
    if reason.chars().count() > MAX_REASON_CHARACTERS || reason.contains(char::is_control) {
        let rule = format!("must be one line of at most {MAX_REASON_CHARACTERS} characters");
        return Err(ApiError::field("reason", rule));
    }
    Ok(Some(reason))
}

/// Encodes the arguments of the contract call that activates a model: its id and the encrypted
/// reason.
pub(super) async fn encode_args_with_reason(
    node: &dyn NodePort,
    records_port: &dyn RecordsPort,
    id: RecordId,
    reason: &str,
) -> Result<Vec<u8>, ApiError> {
    // Check that the contract can store reasons: an older contract lacks this query. The query's
    // result is not needed.
    query_encrypted_reason(node, id, 1).await.map_err(|error| {
        if !is_contract_outdated(&error) {
            return error;
        }
        let detail = "this channel's contract `models` cannot record a reason; nothing was changed";
        let hint = "Repeat the request without a reason, or upgrade the contract by a proposal (docs/operating/UPGRADING.md).";
        ApiError::new(codes::CONTRACT_OUTDATED, detail).with_hint(hint)
    })?;
    let encrypted = records_port.encrypt_note(id, reason.to_owned()).await?;
    Ok(cbor::encode(&(id, ByteVec::from(encrypted))))
}

impl ActivationReason {
    /// Reads the reason that is stored with `version`. The caller may pass a version of any record
    /// type. The result is empty unless the version activates or approves one of this member's
    /// models.
    pub(in crate::routes) async fn read_for_version(
        node: &dyn NodePort,
        records_port: &dyn RecordsPort,
        version: &Version<Facts>,
    ) -> Result<ActivationReason, ApiError> {
        // Version 1 is the registration of the model.
        let is_activation_or_approval = matches!(&version.facts, Facts::Model(facts) if facts.status != ModelStatus::Retired && version.number > 1);
        if !is_activation_or_approval || version.member != node.member() {
            return Ok(ActivationReason::default());
        }
        let encrypted = match query_encrypted_reason(node, version.id, version.number).await {
            Err(error) if is_contract_outdated(&error) => None,
            result => result?,
        };
        let Some(encrypted) = encrypted else { return Ok(ActivationReason::default()) };
        let reason = records_port.decrypt_note(version.id, encrypted.into()).await?;
        Ok(ActivationReason { reason_unreadable: reason.is_none(), reason })
    }
}

/// Returns the encrypted reason of a version of the member's model.
async fn query_encrypted_reason(
    node: &dyn NodePort,
    id: RecordId,
    version: u32,
) -> Result<Option<ByteVec>, ApiError> {
    let query = (RecordQuery { member: node.member(), id }, version);
    Ok(query_contract(node, (model::CONTRACT, "reason"), &query, ConsistencyParam::Local).await?.0)
}

/// Whether the error means that the channel's contract is too old to have the called method.
pub(super) fn is_contract_outdated(error: &ApiError) -> bool {
    error.problem().code == "unknown-method"
}
