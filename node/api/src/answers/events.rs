//! JSON of the ledger's events, for streams, webhooks and transactions.

use precinto_ports::EventView;
use precinto_protocol::outcome::Event;
use precinto_records::{NOTARIZED_TYPES, contract, decode_version};
use serde::Serialize;
use utoipa::ToSchema;

use super::aeo::AeoPayload;

/// Data of an event message. The message id is `<height>-<index>`.
#[derive(Serialize, ToSchema)]
pub(crate) struct EventData {
    /// Height of the block.
    height: u64,
    /// Index among the events of the block.
    index: u32,
    /// Number of recoveries before the block. Epochs can use the same heights, so store the epoch
    /// with each position. Absent for a received record.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    epoch: Option<u32>,
    /// Ledger time of the block, Unix time in milliseconds.
    time_ms: u64,
    /// Id of the transaction that emitted the event.
    transaction: String,
    /// The author's member.
    member: String,
    /// Name of the contract.
    contract: String,
    /// Topic: the kind of event.
    #[schema(example = "aeo.suspended")]
    topic: String,
    /// Payload (CBOR), defined by contract and topic.
    payload: String,
    /// The private record that the event refers to, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    record: Option<EventRecord>,
    #[serde(flatten)]
    aeo: AeoPayload,
}

/// A reference to the private record of an event. To read the record, call
/// `GET /v1/records/{type}/{id}` with the `member` parameter.
#[derive(Serialize, ToSchema)]
struct EventRecord {
    /// Record type.
    #[serde(rename = "type")]
    #[schema(example = "control-result")]
    record_type: &'static str,
    /// Id of the record.
    id: String,
    /// Id of the member that owns the record.
    member: String,
    /// Number of the version.
    version: u32,
}

impl EventRecord {
    fn from_event(event: &Event) -> Option<EventRecord> {
        let record_type =
            NOTARIZED_TYPES.into_iter().find(|it| contract(*it) == Some(&event.contract))?;
        let version = decode_version(record_type, &event.payload).ok()?;
        let id = version.id.to_string();
        let member = version.member;
        Some(EventRecord { record_type: record_type.name(), id, member, version: version.number })
    }
}

impl From<EventView> for EventData {
    fn from(view: EventView) -> EventData {
        let event = view.event;
        let aeo = AeoPayload::decode(&event, view.time_ms);
        let record = EventRecord::from_event(&event);
        EventData {
            height: view.cursor.height,
            index: view.cursor.index,
            epoch: view.epoch,
            time_ms: view.time_ms,
            transaction: view.transaction.to_string(),
            member: view.member,
            contract: event.contract,
            topic: event.topic,
            payload: hex::encode(&event.payload),
            record,
            aeo,
        }
    }
}
