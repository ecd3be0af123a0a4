//! The status of the record exchange, the holders of a record, access reports, and rotation of the
//! vault's key.

use std::sync::Arc;

use axum::{Json, extract::State, http::StatusCode};
use precinto_ports::{
    AccessReport, ExchangeStatus, Holder, Holders, LostRecords, OutstandingErasures, Partner,
    RecordsPort, Recovery, ReportedReads, codes,
};
use precinto_protocol::{agreements::Reads, cbor, identity::Role, transaction::TransactionId};
use precinto_wire::holders::{
    HolderAnswer, HoldersAnswer, ReadByAnswer, ReadsAnswer, ToldAnswer, ToldReadsAnswer,
};
use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;

use super::records::{check_reader, read_id, read_type};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::{
        extract::ApiPath,
        incomplete::{Omission, note},
    },
};

/// Status of the record exchange with all members.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct ExchangeAnswer {
    /// One entry for each partner, sorted by member.
    partners: Vec<Partner>,
    /// One entry for each partner that has yet to declare the erasure of a record; absent if
    /// there is none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    erasures: Vec<OutstandingErasures>,
    /// One entry for each owner that has lost a record; absent if there is none. Lost records count
    /// neither as pending nor as missing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lost: Vec<LostRecords>,
    /// This member's records with a missing file: the file is lost, or was never attached.
    lost_files: Option<LostRecords>,
    /// Present while this node is still looking for copies of its member's records at other nodes.
    /// That lasts until every node that might hold a copy has replied.
    recovery: Option<Recovery>,
}

/// Returns the status of the record exchange with each member.
///
/// The response counts the records that are pending delivery (`owed`), received (`held`) and
/// missing (`lacking`).
#[utoipa::path(
    get, path = "/v1/exchange", operation_id = "show_exchange", tag = "records",
    responses((status = 200, description = "The exchange status for each member", body = ExchangeAnswer)),
)]
pub(crate) async fn show(
    State(records): State<Arc<dyn RecordsPort>>,
) -> Result<Json<ExchangeAnswer>, ApiError> {
    let ExchangeStatus { partners, erasures, lost, lost_files, recovery } =
        records.exchange_status().await?;
    Ok(Json(ExchangeAnswer { partners, erasures, lost, lost_files, recovery }))
}

/// Rotates the key that encrypts this node's private records.
///
/// The records stay available during the rotation. The node generates the new key, or gets the key
/// from the source that its configuration specifies (`vault.key`). Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/vault/key", operation_id = "rotate_vault_key", tag = "records",
    responses((status = 204, description = "The vault has the new key; the node now re-wraps the keys of individual records")),
)]
pub(crate) async fn rotate_key(
    State(records): State<Arc<dyn RecordsPort>>,
    caller: Caller,
) -> Result<StatusCode, ApiError> {
    caller.require(Role::Admin)?;
    records.rotate_key().await?;
    Ok(StatusCode::NO_CONTENT)
}

fn reads_answer(reads: Reads) -> ReadsAnswer {
    ReadsAnswer {
        content: reads.content.to_string(),
        roles: reads.roles.iter().map(ToString::to_string).collect(),
        purposes: reads.purposes.iter().map(ToString::to_string).collect(),
        count: reads.count,
        training: reads.is_training(),
    }
}

pub(super) fn holder_answer(holder: Holder) -> HolderAnswer {
    let Holder {
        member,
        node,
        agreement,
        delivered_ms,
        verified,
        destroyed_ms,
        replaced_erasure,
        readers,
        possible_copies,
        missing_reports,
    } = holder;
    let to_answer = |read_by: ReportedReads| {
        let ReportedReads { reads, until_ms, transaction } = read_by;
        ReadByAnswer { reads: reads_answer(reads), until_ms, transaction: transaction.to_string() }
    };
    let readers = readers.into_iter().map(to_answer).collect();
    HolderAnswer {
        member,
        node,
        agreement,
        given_ms: delivered_ms,
        verified,
        destroyed_ms,
        replaced: replaced_erasure,
        possible_copies,
        missing_reports: Some(missing_reports).filter(|it| *it > 0),
        readers,
    }
}

/// Lists the members that received a record of the caller's member.
///
/// The response also shows which of these members have erased the record.
#[utoipa::path(
    get, path = "/v1/records/{type}/{id}/holders", operation_id = "list_holders", tag = "records",
    params(
        ("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document` or `aeo`"),
        ("id" = String, Path, description = "Id of the record"),
    ),
    responses((status = 200, description = "The holders of the record", body = HoldersAnswer)),
)]
pub(crate) async fn holders(
    State(records): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath((record_type, id)): ApiPath<(String, String)>,
) -> Result<Json<HoldersAnswer>, ApiError> {
    let record_type = read_type(&record_type)?;
    let id = read_id(&id)?;
    check_reader(&caller, record_type)?;
    let audit_details = json!({ "type": record_type.name(), "id": id.to_string() });
    let Holders { holders, reports_since_ms, is_recovering } =
        records.holders(record_type, id).await?;
    note(Omission::Records, is_recovering);
    note(Omission::Reports, reports_since_ms.is_some());
    audit.record(audit_details, None, holders.len())?;
    Ok(Json(HoldersAnswer {
        holders: holders.into_iter().map(holder_answer).collect(),
        reports_since_ms,
    }))
}

// `ToldAnswer` is the API's name for an access report, in which a partner's node lists its reads.
fn told_answer(report: AccessReport) -> ToldAnswer {
    let AccessReport { member, reading: notarized, list, reads } = report;
    let to_answer = |record_reads: Reads| ToldReadsAnswer {
        record_type: record_reads.record_type.to_string(),
        id: record_reads.id.to_string(),
        reads: reads_answer(record_reads),
    };
    ToldAnswer {
        member,
        node: notarized.node,
        until_ms: notarized.until_ms,
        reads: reads.into_iter().map(to_answer).collect(),
        root: notarized.root.to_hex(),
        list: hex::encode(&list.list),
        proof: hex::encode(cbor::encode(&list.proof)),
    }
}

/// Returns a partner node's access report, by the transaction that notarized the report.
///
/// The report lists which records of the caller's member were read at that node.
#[utoipa::path(
    get, path = "/v1/exchange/reading/{id}", operation_id = "show_reading", tag = "records",
    params(("id" = String, Path, description = "Transaction id, 64 hexadecimal characters")),
    responses((status = 200, description = "The access report with its proof", body = ToldAnswer)),
)]
pub(crate) async fn told(
    State(records): State<Arc<dyn RecordsPort>>,
    audit: ReadAudit,
    ApiPath(id): ApiPath<String>,
) -> Result<Json<ToldAnswer>, ApiError> {
    let id: TransactionId = id.parse().map_err(|error| ApiError::parameter("id", error))?;
    let report = records.access_report(id).await?.ok_or_else(|| {
        let detail = format!("this node has no access report for transaction {id}");
        ApiError::new(codes::UNKNOWN_READING, detail)
    })?;
    audit.record(json!({ "transaction": id.to_string() }), None, report.reads.len())?;
    Ok(Json(told_answer(report)))
}
