//! Routes for private records, such as control results. The module `filing` writes the member's own
//! records, and `search` finds both those and the records received from partners. Handlers
//! check the caller's role, and then call `RecordsPort`.

pub(super) mod approving;
pub(super) mod comparison;
pub(super) mod confirm_annotations;
pub(super) mod coverage;
mod decision_mentions;
pub(super) mod erasing;
pub(super) mod filing;
mod filter;
pub(super) mod history;
mod ledger_mentions;
pub(super) mod mentions;
mod named_models;
pub(super) mod opening;
pub(super) mod proving;
pub(super) mod retention;
pub(super) mod search;
mod subject_access;
pub(super) mod summary;
pub(super) mod words;

use precinto_ports::{ReadContext, RecordsPort, StoredRecord, codes};
use precinto_protocol::{
    agreements::{RecordRef, reading::Content},
    identity::Role,
    records::RecordId,
};
use precinto_records::{NOTARIZED_TYPES, RecordType};

use crate::{access::auth::Caller, error::ApiError};

/// Parses a record type from a path. Only types that a contract notarizes are accepted.
pub(super) fn read_type(text: &str) -> Result<RecordType, ApiError> {
    let record_type = text.parse().ok().filter(|it| NOTARIZED_TYPES.contains(it));
    record_type.ok_or_else(|| {
        let known_types = NOTARIZED_TYPES.map(RecordType::name).join(", ");
        ApiError::parameter("type", format!("{text:?} is not one of {known_types}"))
    })
}

/// Records a read of each record whose document this node holds, for the owners' access reports.
pub(super) async fn report_reads(
    records_port: &dyn RecordsPort,
    reader: ReadContext,
    record_type: RecordType,
    records: &[StoredRecord],
) -> Result<(), ApiError> {
    let read_records = records.iter().filter(|it| it.document.is_some()).map(|it| RecordRef {
        owner: it.version.member.clone(),
        record_type,
        id: it.version.id,
    });
    Ok(records_port.report_reads(reader, Content::Document, read_records.collect()).await?)
}

pub(super) fn read_id(text: &str) -> Result<RecordId, ApiError> {
    text.parse().map_err(|error| ApiError::parameter("id", error))
}

/// Checks that the caller has a role that may read records of this type.
pub(crate) fn check_reader(caller: &Caller, record_type: RecordType) -> Result<(), ApiError> {
    match caller.may_read(record_type) {
        true => Ok(()),
        // An analyst may read every type.
        false => Err(ApiError::role_required(caller.name(), Role::Analyst)),
    }
}

pub(super) fn unknown_record(id: RecordId) -> ApiError {
    let detail = format!("the member has no record {id} of this type and version");
    ApiError::new(codes::UNKNOWN_RECORD, detail)
}
