//! The versions of a record, and what changed between them.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::{NodePort, RecordsPort, StoredRecord};
use precinto_protocol::agreements::RecordRef;
use precinto_records::{Change, changes};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{
    IntoParams, ToSchema,
    openapi::schema::{ArrayBuilder, ObjectBuilder, SchemaType, Type},
};

use super::{check_reader, read_id, read_type, report_reads, unknown_record};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::records::RecordAnswer,
    error::ApiError,
    http::extract::{ApiPath, ApiQuery},
    routes::analytics::reasons::ActivationReason,
};

/// Number of versions on one page. It is small because the versions' documents are compared, and
/// each can be a megabyte in size.
const PAGE_SIZE: u32 = 20;

/// Maximum differences listed for one version. A client that needs more can compare the documents.
const MAX_CHANGES: usize = 200;

/// Selects a record's owner, and a page of the record's versions.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct VersionsParams {
    /// Id of the member that owns the record. Default: the caller's member.
    member: Option<String>,
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    from: Option<u32>,
}

/// A page of versions.
#[derive(Serialize, ToSchema)]
pub(crate) struct VersionsAnswer {
    /// The versions, oldest first.
    versions: Vec<VersionAnswer>,
    /// Value of `from` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<u32>,
}

/// A record version with its changes, without its document.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct VersionAnswer {
    #[serde(flatten)]
    version: RecordAnswer,
    /// The author of the assessment and the method used, as stated in the document. Absent if the
    /// document does not state them, or this node does not hold the document.
    #[schema(value_type = Option<Object>)]
    author: Option<Value>,
    /// Differences from the previous version, at most 200. Absent if this node does not hold both
    /// documents.
    changes: Option<Vec<ChangeAnswer>>,
    /// Number of further differences that `changes` omits.
    more_changes: Option<usize>,
    #[serde(flatten)]
    activation: ActivationReason,
}

/// A difference between two versions of a document.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(super) struct ChangeAnswer {
    /// Location of the difference, as a JSON pointer (RFC 6901).
    #[schema(example = "/irregularities/0/quantity/amount")]
    pointer: String,
    /// The previous value; absent if there was none.
    #[schema(schema_with = changed_value_schema)]
    before: Option<Value>,
    /// The new value; absent if there is none.
    #[schema(schema_with = changed_value_schema)]
    after: Option<Value>,
}

/// Returns the schema of a value before or after a change, which can have any JSON type.
fn changed_value_schema() -> ArrayBuilder {
    let types = [Type::Object, Type::Array, Type::String, Type::Number, Type::Boolean, Type::Null];
    let description = "The value at the pointer in that version; absent if there is none.";
    // Set `items` explicitly: client generators drop a schema that allows an array but has no
    // `items`.
    let any = ObjectBuilder::new().schema_type(SchemaType::AnyValue);
    ArrayBuilder::new()
        .schema_type(SchemaType::from_iter(types))
        .items(any)
        .description(Some(description))
}

impl From<Change> for ChangeAnswer {
    fn from(Change { pointer, before, after }: Change) -> ChangeAnswer {
        ChangeAnswer { pointer, before, after }
    }
}

impl VersionAnswer {
    /// Describes a version, and compares its `document` with the previous version's document,
    /// `previous_document`.
    fn new(
        stored: StoredRecord,
        document: Option<&Value>,
        previous_document: Option<&Value>,
        activation: ActivationReason,
    ) -> Result<VersionAnswer, ApiError> {
        let differences = previous_document
            .zip(document)
            .map(|(previous_document, after)| changes(previous_document, after));
        let omitted_count =
            differences.as_ref().map_or(0, |it| it.len().saturating_sub(MAX_CHANGES));
        let to_answers = |differences: Vec<Change>| {
            differences.into_iter().take(MAX_CHANGES).map(Into::into).collect()
        };
        let mut version = RecordAnswer::try_from(stored)?;
        version.record = None;
        Ok(VersionAnswer {
            version,
            author: document.and_then(|it| it.get("author").cloned()),
            changes: differences.map(to_answers),
            more_changes: Some(omitted_count).filter(|omitted_count| *omitted_count > 0),
            activation,
        })
    }
}

/// Lists the versions of a record, each with its author and its changes.
///
/// No recorded version is ever lost. For another member's record, only the documents that this node
/// received are available.
#[utoipa::path(
    get, path = "/v1/records/{type}/{id}/versions", operation_id = "list_record_versions", tag = "records",
    params(
        ("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document`, `aeo` or `model`"),
        ("id" = String, Path, description = "Id of the record"),
        VersionsParams,
    ),
    responses((status = 200, description = "One page of results", body = VersionsAnswer)),
)]
pub(crate) async fn versions(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath((record_type, id)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<VersionsParams>,
) -> Result<Json<VersionsAnswer>, ApiError> {
    let record_type = read_type(&record_type)?;
    let id = read_id(&id)?;
    check_reader(&caller, record_type)?;
    let owner = params.member.unwrap_or_else(|| node.member());
    let record = RecordRef { owner, record_type, id };
    let newest =
        records_port.show(record.clone(), None).await?.ok_or_else(|| unknown_record(id))?;
    let first = params.from.unwrap_or(1).max(1);
    let last = newest.version.number.min(first.saturating_add(PAGE_SIZE - 1));
    let mut stored_versions = Vec::new();
    // Also read the version before the page, to compute the changes of the page's first version.
    for number in (first - 1).max(1)..=last {
        let stored = records_port.show(record.clone(), Some(number)).await?;
        stored_versions.push(stored.ok_or_else(|| unknown_record(id))?);
    }
    let audit_params = json!({ "type": record_type.name(), "id": id.to_string(), "from": first });
    audit.record(audit_params, None, stored_versions.len())?;
    // Count a single read in the owner's access report, however many of the documents this node
    // holds.
    let read_version = stored_versions.iter().find(|it| it.document.is_some());
    let read_version = read_version.map(std::slice::from_ref).unwrap_or_default();
    report_reads(&*records_port, caller.read_context(), record_type, read_version).await?;
    let mut versions = Vec::new();
    let mut previous_document = None;
    for stored in stored_versions {
        // The vault holds only validated documents, so parsing does not fail.
        let document = stored.document.as_ref().and_then(|it| serde_json::from_str(it).ok());
        if stored.version.number >= first {
            let reason =
                ActivationReason::read_for_version(&*node, &*records_port, &stored.version).await?;
            versions.push(VersionAnswer::new(
                stored,
                document.as_ref(),
                previous_document.as_ref(),
                reason,
            )?);
        }
        previous_document = document;
    }
    let next = Some(last).filter(|last| *last < newest.version.number).map(|last| last + 1);
    Ok(Json(VersionsAnswer { versions, next }))
}
