//! The list of executed transactions.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use precinto_member::names::Names;
use precinto_ports::{TransactionFilter, TransactionOutline};
use precinto_protocol::{
    aeo::{Mra, PendingAction, Transition},
    agreements::{Agreement, erasure::erased_record, retention::Hold},
    cbor::decode,
    documents::{DocumentChange, Moved},
    governance::ProposalEvent,
    identity::MemberId,
    outcome::{Event, Outcome},
    tables::{COMMON, TableVersion},
};
use precinto_records::{Facts, NOTARIZED_TYPES, RecordType, contract, decode_version};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    common::fields::read_limit,
    filters::{check_contract, check_member, check_range},
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::ApiQuery,
    state::AppState,
};

/// Maximum length of each text field of a [`TransactionSubject`], in bytes. The built-in contracts
/// stay within this limit, but upgraded contracts might not.
const MAX_SUBJECT_BYTES: usize = 64;

/// Filters and page of the list.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct TransactionListParams {
    /// Only transactions whose author belongs to this member.
    member: Option<String>,
    /// Only calls of this contract.
    contract: Option<String>,
    /// Only transactions with this status: `committed` or `rejected`.
    status: Option<String>,
    /// Earliest ledger time, Unix time in milliseconds.
    from_ms: Option<u64>,
    /// Latest ledger time, Unix time in milliseconds.
    until_ms: Option<u64>,
    /// `true`: add the operator's name to each subject that has a `number`, if the caller may read
    /// the name. The reads are reported to the owners.
    #[serde(default)]
    names: bool,
    /// Pagination cursor: `next` from the previous page. Repeat the filters.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

/// A page of transactions.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct TransactionListAnswer {
    /// The transactions, newest first.
    transactions: Vec<ListedTransaction>,
    /// Value of `cursor` for the next page; absent on the last page. A page may be short or empty
    /// although more results follow, because one request examines a limited number of transactions.
    next: Option<String>,
    /// Height of the first block that was searched, if this node still lacks earlier blocks.
    history_from: Option<u64>,
}

/// An executed transaction.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct ListedTransaction {
    /// Id of the transaction.
    id: String,
    /// Height of the transaction's block.
    height: u64,
    /// Index of the transaction in its block.
    index: u32,
    /// Ledger time of the block, Unix time in milliseconds.
    time_ms: u64,
    /// The author's member.
    member: String,
    /// Name of the contract.
    contract: String,
    /// Name of the method.
    method: String,
    /// Status: `committed` or `rejected`.
    status: &'static str,
    /// Error code, if the transaction was rejected.
    code: Option<String>,
    /// The subject of the transaction. Absent if the transaction was rejected, and for calls
    /// without such a subject, such as changes of keys and calls of custom contracts.
    subject: Option<TransactionSubject>,
}

/// The subject of a committed transaction: the object that it created or changed.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize, ToSchema)]
struct TransactionSubject {
    /// `authorization`, `arrangement`, `agreement`, `table`, `document`, `proposal` or `record`.
    /// Later releases may add kinds.
    kind: &'static str,
    /// Number of the authorization or proposal, name of the table, digest of the document, or id of
    /// the arrangement, agreement or record.
    id: String,
    /// The member that granted the authorization, or owns the table or record. Absent for a common
    /// table.
    member: Option<String>,
    /// Type of the record.
    #[serde(rename = "type")]
    record_type: Option<&'static str>,
    /// Number of the authorization. Also present if the subject is the `aeo` record with that
    /// authorization's details.
    number: Option<String>,
    /// With `names=true`: the operator's present name.
    name: Option<String>,
}

impl TransactionSubject {
    /// Returns the subject of an event; `None` if this release cannot decode the event. Unlike a
    /// call's arguments, events have passed the contract's validation.
    fn from_event(event: &Event) -> Option<Self> {
        let basic_subject = |kind: &'static str, id: String| Self { kind, id, ..Self::default() };
        let authorization = |member: MemberId, number: String| Self {
            member: Some(member),
            number: Some(number.clone()),
            ..basic_subject("authorization", number)
        };
        let record = |record_type: RecordType, owner: MemberId, id: String| Self {
            member: Some(owner),
            record_type: Some(record_type.name()),
            ..basic_subject("record", id)
        };
        let bytes = &event.payload[..];
        let subject = match (event.contract.as_str(), event.topic.split_once('.')?.1) {
            ("aeo", "proposed" | "declined") => {
                let pending: PendingAction = decode(bytes).ok()?;
                authorization(pending.member, pending.number)
            }
            ("aeo", "mra-proposed" | "mra-accepted" | "mra-left") => {
                basic_subject("arrangement", decode::<Mra>(bytes).ok()?.id)
            }
            ("aeo", _) => {
                let changed = decode::<Transition>(bytes).ok()?.authorization;
                authorization(changed.member, changed.number)
            }
            (
                "agreements",
                "destroyed" | "erasure-ordered" | "replaced-destroyed" | "copies-erased",
            ) => {
                let erased = erased_record(&event.topic, bytes).ok()??.0;
                record(erased.record_type, erased.owner, erased.id.to_string())
            }
            ("agreements", "hold-changed") => {
                let held = decode::<Hold>(bytes).ok()?.record;
                record(held.record_type, held.owner, held.id.to_string())
            }
            ("agreements", _) => basic_subject("agreement", decode::<Agreement>(bytes).ok()?.id),
            ("documents", "moved" | "movement-cancelled") => {
                basic_subject("document", decode::<Moved>(bytes).ok()?.movement.carnet.to_hex())
            }
            ("documents", _) => basic_subject(
                "document",
                decode::<DocumentChange>(bytes).ok()?.document.digest.to_hex(),
            ),
            ("governance", "proposal") => {
                basic_subject("proposal", decode::<ProposalEvent>(bytes).ok()?.proposal.to_string())
            }
            ("reference-tables", _) => {
                let TableVersion { owner, name, .. } = decode(bytes).ok()?;
                Self {
                    member: Some(owner).filter(|it| it != COMMON),
                    ..basic_subject("table", name)
                }
            }
            (other, _) => {
                let record_type =
                    NOTARIZED_TYPES.into_iter().find(|it| contract(*it) == Some(other))?;
                let version = decode_version(record_type, bytes).ok()?;
                let number = match version.facts {
                    Facts::Details(facts) => Some(facts.number),
                    _ => None,
                };
                Self { number, ..record(record_type, version.member, version.id.to_string()) }
            }
        };
        let texts = [Some(&subject.id), subject.member.as_ref(), subject.number.as_ref()];
        let fits_limit = texts.into_iter().flatten().all(|it| it.len() <= MAX_SUBJECT_BYTES);
        fits_limit.then_some(subject)
    }

    /// Returns the member and number of the authorization, if the subject has one.
    fn authorization(&self) -> Option<(MemberId, String)> {
        self.member.clone().zip(self.number.clone())
    }
}

impl From<TransactionOutline> for ListedTransaction {
    fn from(outline: TransactionOutline) -> ListedTransaction {
        let TransactionOutline { id, position, time_ms, member, contract, method, outcome, events } =
            outline;
        // Use the last event. Contracts emit side effects first, such as the retirement of the
        // previous model or the cancellation of another proposal.
        let subject = events.iter().rev().find_map(TransactionSubject::from_event);
        let (status, code) = match outcome {
            Outcome::Committed => ("committed", None),
            Outcome::Rejected { code } => ("rejected", Some(code)),
        };
        let id = id.to_string();
        let height = position.height;
        let index = position.index;
        ListedTransaction {
            id,
            height,
            index,
            time_ms,
            member,
            contract,
            method,
            status,
            code,
            subject,
        }
    }
}

/// Lists executed transactions, newest first.
///
/// A node that was restored from a snapshot lists only the transactions since that snapshot, until
/// it has fetched the earlier history.
#[utoipa::path(
    get, path = "/v1/transactions", operation_id = "list_transactions", tag = "transactions", params(TransactionListParams),
    responses((status = 200, description = "One page of results", body = TransactionListAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<TransactionListParams>,
) -> Result<Json<TransactionListAnswer>, ApiError> {
    let committed = match params.status.as_deref() {
        None => None,
        Some("committed") => Some(true),
        Some("rejected") => Some(false),
        Some(_) => return Err(ApiError::parameter("status", "must be `committed` or `rejected`")),
    };
    let start = params.cursor.as_deref().map(str::parse).transpose().map_err(|_| {
        ApiError::parameter("cursor", "must be the `next` value of the previous page")
    })?;
    let audit_params = json!({
        "member": params.member, "contract": params.contract, "status": params.status,
        "from_ms": params.from_ms, "until_ms": params.until_ms, "cursor": params.cursor,
    });
    let filter = TransactionFilter {
        member: params.member,
        contract: params.contract,
        committed,
        from_ms: params.from_ms.unwrap_or(0),
        until_ms: params.until_ms.unwrap_or(u64::MAX),
        start,
        limit: read_limit(params.limit)? as usize,
    };
    check_member(&*state.node, "member", filter.member.as_deref()).await?;
    check_contract(&*state.node, filter.contract.as_deref()).await?;
    check_range(("from_ms", filter.from_ms), ("until_ms", filter.until_ms))?;
    let history_from = Some(state.node.first_height().await?).filter(|first| *first > 1);
    let page = state.search.transactions(filter).await?;
    let mut transactions: Vec<_> =
        page.transactions.into_iter().map(ListedTransaction::from).collect();
    let authorization_keys: BTreeSet<_> =
        transactions.iter().filter_map(|it| it.subject.as_ref()?.authorization()).collect();
    let names =
        Names::read(&state.member, &caller, params.names, authorization_keys.into_iter().collect())
            .await;
    audit.record(names.extend_audit_params(audit_params), None, transactions.len())?;
    // Report the reads to the records' owners. If that fails, respond without the names.
    let names = names.report_reads_or_clear(&state.member, &caller).await;
    for subject in transactions.iter_mut().filter_map(|it| it.subject.as_mut()) {
        let details =
            subject.authorization().and_then(|(member, number)| names.get(&member, &number));
        subject.name = details.map(|it| it.name.clone());
    }
    Ok(Json(TransactionListAnswer {
        transactions,
        next: page.next.map(|it| it.to_string()),
        history_from,
    }))
}

#[cfg(test)]
mod tests {
    use precinto_ports::Cursor;
    use precinto_protocol::{
        agreements::RecordRef, cbor::encode, governance::ProposalStatus, hash::Hash,
        records::RecordId, transaction::TransactionId,
    };
    use serde_json::Value;

    use super::*;

    fn event(contract: &str, topic: &str, payload: Vec<u8>) -> Event {
        Event { contract: contract.into(), topic: topic.into(), payload }
    }

    fn subject(events: Vec<Event>) -> Value {
        let row = ListedTransaction::from(TransactionOutline {
            id: TransactionId(Hash::ZERO),
            position: Cursor { height: 1, index: 0 },
            time_ms: 1,
            member: "uy-dna".into(),
            contract: "any".into(),
            method: "any".into(),
            outcome: Outcome::Committed,
            events,
        });
        json!(row.subject)
    }

    fn proposal(proposal: u64) -> Vec<u8> {
        encode(&ProposalEvent {
            proposal,
            change: "vote".into(),
            status: ProposalStatus::Withdrawn,
        })
    }

    fn erasure(owner: String) -> Event {
        let record = RecordRef { owner, record_type: RecordType::Aeo, id: RecordId([0xab; 16]) };
        let payload = precinto_protocol::agreements::Destruction {
            record,
            holder: "br-rfb".into(),
            declared_ms: 1,
            node: 2,
        };
        event("agreements", "agreements.destroyed", encode(&payload))
    }

    #[test]
    fn the_subject_comes_from_the_last_event_that_has_one() {
        let events = vec![
            event("governance", "governance.proposal", proposal(3)),
            event("governance", "governance.proposal", proposal(4)),
            event("governance", "governance.node", Vec::new()),
        ];
        assert_eq!(subject(events), json!({ "kind": "proposal", "id": "4" }));
        let record =
            json!({ "kind": "record", "id": "ab".repeat(16), "member": "uy-dna", "type": "aeo" });
        assert_eq!(subject(vec![erasure("uy-dna".into())]), record);
    }

    #[test]
    fn an_undecodable_foreign_or_oversized_event_has_no_subject() {
        for event in [
            event("aeo", "aeo.suspended", vec![0xff; 9]),
            event("control-results", "control-results.notarized", Vec::new()),
            event("custom", "governance.proposal", proposal(3)),
            erasure("x".repeat(MAX_SUBJECT_BYTES + 1)),
        ] {
            assert_eq!(subject(vec![event]), Value::Null);
        }
    }
}
