//! Searching records (`GET /v1/records/{type}`) and reading one record.
//!
//! `FindParams` (`filter`) becomes a `RecordSearch` for `RecordsPort::find`.

use std::{collections::BTreeSet, sync::Arc};

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use futures::TryFutureExt;
use parking_lot::Mutex;
use precinto_ports::{
    ChangedSince, NodeError, NodePort, ReadContext, RecordSearch, RecordsPort, StoredRecord,
};
use precinto_protocol::{
    aeo::{Date, Scheme},
    agreements::{RecordRef, reading::Content},
    records::ConsignmentScheme,
};
use precinto_records::{MatchKey, MatchKind, RecordType, Terms, contract};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{
    check_reader,
    filter::{FindParams, MAX_OUTLINES},
    read_id, read_type, report_reads, unknown_record, words,
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::records::RecordAnswer,
    error::{ApiError, Cause},
    http::extract::{ApiPath, ApiQuery},
    proofs::{self, ProofParam},
    routes::{
        common::fields::FieldError,
        filters::{check_member, check_range, check_words},
        read_time,
        register::firms,
    },
    state::AppState,
};

/// Maximum number of pages, of [`MAX_OUTLINES`] records each, that are read to compute `total`.
const MAX_COUNTED_PAGES: usize = 10;

/// Maximum operator identifiers in one search: more than an `aeo` record can have.
const MAX_OPERATORS: usize = 64;

/// A page of records.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct FoundAnswer {
    /// The records, newest first unless `oldest_first` is set.
    records: Vec<RecordAnswer>,
    /// Value of `cursor` for the next page; absent on the last page. A page may be short or empty
    /// although more results follow.
    next: Option<String>,
    /// With `purpose`: the number of matching records that this page omits because they are not
    /// shared for that purpose.
    excluded: Option<u64>,
    /// On the first page: pass this value as `changed_since` to this node later to get every
    /// further change. A record may then be returned again.
    resume: Option<String>,
    /// Present and true if the searched firm has an identifier that is not published, and that this
    /// node does not know. Control results that name the firm only by that identifier are then
    /// missing. To find them, search for that identifier directly.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    unknown_identifiers: bool,
    /// The members whose records are incomplete at this node. The result omits the missing records,
    /// although another node of the caller's member might hold them. Absent if there are no such
    /// members.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    incomplete: Vec<String>,
    /// With `total=true`: the number of matching records on all pages.
    total: Option<RecordTotal>,
}

/// The number of records that match a search. The counted records are reported to their owners as
/// reads only in a search for an operator or for words.
#[derive(Debug, PartialEq, Serialize, ToSchema)]
struct RecordTotal {
    /// Number of records.
    count: usize,
    /// Whether the count reached the end of the list. If false, the list has at least `count`
    /// records.
    exact: bool,
}

/// Counts the records on up to [`MAX_COUNTED_PAGES`] pages. `read_page` takes a cursor, and returns
/// the number of records on that page and the next cursor.
async fn count_records<F: Future<Output = Result<(usize, Option<String>), NodeError>>>(
    read_page: impl Fn(Option<String>) -> F,
) -> Result<RecordTotal, NodeError> {
    let mut count = 0;
    let mut cursor = None;
    for _ in 0..MAX_COUNTED_PAGES {
        let (size, next) = read_page(cursor).await?;
        count += size;
        cursor = next;
        if cursor.is_none() {
            break;
        }
    }
    Ok(RecordTotal { count, exact: cursor.is_none() })
}

/// Searches the records that this node holds.
#[utoipa::path(
    get, path = "/v1/records/{type}", operation_id = "find_records", tag = "records",
    params(("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document`, `aeo` or `model`"), FindParams),
    responses((status = 200, description = "One page of results", body = FoundAnswer)),
)]
pub(crate) async fn find(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath(record_type): ApiPath<String>,
    ApiQuery(mut params): ApiQuery<FindParams>,
) -> Result<Json<FoundAnswer>, ApiError> {
    let node = state.node.clone();
    let records_port = &state.records;
    let record_type = read_type(&record_type)?;
    check_reader(&caller, record_type)?;
    if record_type == RecordType::Aeo {
        let normalized =
            params.reference.as_deref().and_then(precinto_protocol::aeo::normalize_number);
        params.reference = normalized.or(params.reference);
    }
    check_member(&*node, "member", params.member.as_deref()).await?;
    let incomplete = state.search.incomplete_owners(&[record_type], params.member.as_deref());
    let mut terms = params.coded_terms()?;
    let mut audit_params =
        json!({ "type": record_type.name(), "terms": terms.clone().into_sorted() });
    if let Some(country) = params.country()? {
        audit_params["country"] = country.into();
    }
    params.add_texts(&mut terms)?;
    if let Some(text) = &params.text {
        check_words(text)?;
        words::add_text(&state, &caller, record_type, text, &mut terms).await?;
    }
    let operators = read_identifiers(params.identifier.as_deref(), &mut terms)?;
    let private_kind = params.identifier.as_deref().and_then(MatchKind::split_private);
    let private_kind = private_kind.map(|(kind, _)| kind);
    params.check_fields(record_type, !operators.is_empty(), private_kind)?;
    let tags = operators.iter().map(|(scheme, value)| node.lookup_tag(*scheme, value).to_string());
    audit_params["operator"] = tags.reduce(|all, next| format!("{all},{next}")).into();
    // A match discloses the value of the private field that was searched, so it counts as a read
    // even when only outlines are returned.
    let match_discloses_field = !operators.is_empty()
        || private_kind.is_some()
        || params.text.as_ref().is_some_and(|it| !it.is_empty());
    let counts_as_read = match_discloses_field
        || params.first_control_result_filter().is_some()
        || params.subjects
        || !params.outline;
    let includes_withdrawn = params.withdrawn.unwrap_or(!params.is_for_findings());
    if includes_withdrawn && params.purpose.is_some() {
        return Err(ApiError::parameter(
            "withdrawn",
            "a withdrawn record is shared for no purpose",
        ));
    }
    if params.withdrawn == Some(false) && params.changed_since.is_some() {
        return Err(ApiError::parameter("withdrawn", "`changed_since` always lists withdrawals"));
    }
    let (operators, unknown_identifiers) = match record_type {
        RecordType::ControlResult => firms::expand_identifiers(&state, &caller, &operators).await?,
        _ => (operators, false),
    };
    for (scheme, identifier) in operators {
        terms.add_operator(scheme, &identifier);
    }
    let search = RecordSearch {
        terms,
        from_ms: params.from.as_deref().map_or(Ok(0), parse_start_ms)?,
        until_ms: params
            .until
            .as_deref()
            .map_or(Ok(u64::MAX), |text| parse_end_ms("until", text))?,
        limit: params.limit()? as usize,
        purpose: params
            .purpose
            .as_deref()
            .map(|text| parse_parameter("purpose", text))
            .transpose()?,
        changed_since: params.changed_since.as_deref().map(read_changed_since).transpose()?,
        after: params.cursor,
        oldest_first: params.oldest_first,
        includes_withdrawn,
    };
    if search.changed_since.is_some() && (params.oldest_first || params.total) {
        let rule = "cannot be combined with `oldest_first` or `total`";
        return Err(ApiError::parameter("changed_since", rule));
    }
    check_range(("from", search.from_ms), ("until", search.until_ms))?;
    let reader = ReadContext { purpose: search.purpose, ..caller.read_context() };
    // Hide external models by default. Clients of earlier releases treat every model card without
    // the field `classifier` as a built-in risk model, so they would misread an external model's
    // card.
    let hides_external =
        record_type == RecordType::Model && !params.external && params.reference.is_none();
    let find = |search| {
        records_port.find(record_type, search).map_ok(move |mut page| {
            page.records.retain(|it| !(hides_external && is_external(it)));
            page
        })
    };
    let page = find(search.clone()).await?;
    let mut total = None;
    let reads_to_report = Mutex::new(BTreeSet::new());
    let mark_as_read = |records: &[StoredRecord]| {
        let record_ref = |record: &StoredRecord| RecordRef {
            owner: record.version.member.clone(),
            record_type,
            id: record.version.id,
        };
        let with_documents = records.iter().filter(|it| it.document.is_some());
        reads_to_report.lock().extend(with_documents.map(record_ref));
    };
    if params.total {
        // Count by reading the records. The index alone would give too high a count, because it
        // includes replaced versions and withheld fields.
        let read_page = |after: Option<String>| {
            let search = RecordSearch { after, limit: MAX_OUTLINES as usize, ..search.clone() };
            find(search).map_ok(|page| {
                mark_as_read(if match_discloses_field { &page.records } else { &[] });
                (page.records.len(), page.next)
            })
        };
        let record_total = count_records(read_page).await?;
        audit_params["total"] = record_total.count.into();
        total = Some(record_total);
    }
    if params.text.is_some() || params.reference.is_some() || params.identifier.is_some() {
        audit_params["records"] = page.records.iter().map(|it| it.version.id.to_string()).collect();
    }
    audit.record(audit_params, None, page.records.len())?;
    mark_as_read(if counts_as_read { &page.records } else { &[] });
    let reads_to_report = reads_to_report.into_inner();
    records_port
        .report_reads(reader, Content::Document, reads_to_report.into_iter().collect())
        .await?;
    let member = node.member();
    let may_show_subject = |stored: &StoredRecord| {
        record_type == RecordType::ControlResult
            && (counts_as_read || stored.version.member == member)
    };
    let answer = |stored| match params.outline {
        true if may_show_subject(&stored) => RecordAnswer::outline_with_subject(stored),
        true => RecordAnswer::outline(stored),
        false => RecordAnswer::try_from(stored),
    };
    let records = page.records.into_iter().map(answer).collect::<Result<_, _>>()?;
    let excluded = params.purpose.map(|_| page.excluded_count);
    let resume = page.resume.map(|it| format!("{}.{}", it.time_ms, it.arrival.unwrap_or(0)));
    Ok(Json(FoundAnswer {
        records,
        next: page.next,
        excluded,
        resume,
        total,
        unknown_identifiers,
        incomplete,
    }))
}

/// Whether a model's card describes an external model, which the member runs outside the node.
fn is_external(model: &StoredRecord) -> bool {
    let card =
        model.document.as_ref().and_then(|it| serde_json::from_str::<serde_json::Value>(it).ok());
    card.is_some_and(|it| it.get("external").is_some())
}

/// Reads a `resume` value, a date or a time.
fn read_changed_since(text: &str) -> Result<ChangedSince, ApiError> {
    let numbers = text.split_once('.').and_then(|(a, b)| a.parse().ok().zip(b.parse().ok()));
    if let Some((time_ms, arrival)) = numbers {
        return Ok(ChangedSince { time_ms, arrival: Some(arrival) });
    }
    let day = Date::parse(text).map(Date::start_ms);
    let time_ms = day.map_or_else(|| parse_end_ms("changed_since", text), Ok)?;
    Ok(ChangedSince { time_ms, arrival: None })
}

/// Parses the parameter `from` as Unix time in milliseconds. A date means its first millisecond.
pub(in crate::routes) fn parse_start_ms(text: &str) -> Result<u64, ApiError> {
    Date::parse(text).map_or_else(|| parse_end_ms("from", text), |day| Ok(day.start_ms()))
}

/// Parses the parameter `name` as Unix time in milliseconds. A date means its last millisecond.
pub(in crate::routes) fn parse_end_ms(name: &str, text: &str) -> Result<u64, ApiError> {
    read_time(text).map_err(|rule| ApiError::parameter(name, rule).with_cause(Cause::BadTime))
}

/// Parses the parameter `identifier`. Operator identifiers are returned, and any other value is
/// added to `terms`.
pub(super) fn read_identifiers(
    identifier: Option<&str>,
    terms: &mut Terms,
) -> Result<Vec<(Scheme, String)>, ApiError> {
    if let Some((kind, value)) = identifier.and_then(MatchKind::split_private) {
        let key =
            MatchKey::parse(kind, value).map_err(|it| ApiError::parameter("identifier", it))?;
        terms.add_key(&key);
        return Ok(Vec::new());
    }
    let identifier_texts: Vec<&str> = identifier.iter().flat_map(|it| it.split(',')).collect();
    let parameter_error = |error| FieldError::identifier(error).into_parameter_error();
    let consignments = ConsignmentScheme::ALL.iter().map(|it| it.name());
    let mut operators = Vec::new();
    for text in &identifier_texts {
        let (scheme, value) = text.trim().split_once([' ', ':']).unwrap_or((text, ""));
        let scheme = scheme.to_ascii_lowercase();
        match (scheme.parse::<Scheme>(), scheme.parse::<ConsignmentScheme>()) {
            (Ok(scheme), _) if identifier_texts.len() <= MAX_OPERATORS => {
                operators.push((scheme, scheme.normalize_lenient(value).map_err(parameter_error)?));
            }
            (_, Ok(scheme)) if identifier_texts.len() == 1 => {
                terms.add_identifier(scheme, &scheme.normalize(value).map_err(parameter_error)?);
            }
            (Err(_), Err(_)) if MatchKind::named(&scheme).is_none() => {
                let known = consignments.chain(MatchKind::PRIVATE.map(MatchKind::name));
                let known = Vec::from_iter(known.chain(Scheme::ALL.iter().map(|it| it.name())));
                let known = known.join(", ");
                let cause = format!("{scheme:?} is not a scheme; start with one of {known}");
                return Err(
                    ApiError::parameter("identifier", cause).with_cause(Cause::UnknownValue)
                );
            }
            _ => {
                let rule = format!(
                    "must be one consignment with its number, or up to {MAX_OPERATORS} operators"
                );
                return Err(ApiError::parameter("identifier", rule));
            }
        }
    }
    Ok(operators)
}

pub(in crate::routes) fn parse_parameter<T: std::str::FromStr<Err: std::fmt::Display>>(
    name: &str,
    text: &str,
) -> Result<T, ApiError> {
    text.parse().map_err(|error| ApiError::parameter(name, error))
}

/// The owner, the version and the response format of a request for one record.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ShowParams {
    /// Id of the member that owns the record. Default: the caller's member.
    member: Option<String>,
    /// Version number, starting at 1. Default: the newest version. For another member's record,
    /// only the versions that this node received are available.
    version: Option<u32>,
    /// Return the newest version only if it may be used for this purpose, such as
    /// `risk-model-training`, and without the fields that the agreement for that purpose withholds.
    purpose: Option<String>,
    /// Return a proof file, which covers all versions of the record.
    #[param(inline)]
    proof: Option<ProofParam>,
    /// For a proof: the fields to disclose in the file (selective disclosure), as comma-separated
    /// JSON pointers such as `/result,/lines/0/hs`. The file reveals nothing about other fields. If
    /// a partner owns the record, only the `/images` of a scan can be disclosed.
    fields: Option<String>,
}

/// Returns one version of a record.
#[utoipa::path(
    get, path = "/v1/records/{type}/{id}", operation_id = "show_record", tag = "records",
    params(
        ("type" = String, Path, description = "Record type: `control-result`, `reference-data`, `reference-table`, `document`, `aeo` or `model`"),
        ("id" = String, Path, description = "Id of the record"),
        ShowParams,
    ),
    responses(
        (status = 200, description = "The record, or a proof of the record", content(
            (RecordAnswer = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn show(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiPath((record_type, id)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<ShowParams>,
) -> Result<Response, ApiError> {
    let record_type = read_type(&record_type)?;
    let id = read_id(&id)?;
    check_reader(&caller, record_type)?;
    let ShowParams { member, version, purpose, proof, fields } = params;
    let purpose = purpose.as_deref().map(|text| parse_parameter("purpose", text)).transpose()?;
    if purpose.is_some() && (version.is_some() || proof.is_some()) {
        return Err(ApiError::parameter("purpose", "cannot be combined with `version` or `proof`"));
    }
    let owner = member.unwrap_or_else(|| node.member());
    // Allow partners to disclose `/images`, so that they can prove that an image is genuine.
    let discloses_only_scan_images =
        record_type == RecordType::ReferenceData && fields.as_deref() == Some("/images");
    if fields.is_some() && owner != node.member() && !discloses_only_scan_images {
        return Err(ApiError::parameter(
            "fields",
            "is allowed only for records that this node's member owns, and for the /images of a scan",
        ));
    }
    let record = RecordRef { owner, record_type, id };
    let stored = match purpose {
        Some(purpose) => records_port.show_for_purpose(record.clone(), purpose).await?,
        None => records_port.show(record.clone(), version).await?,
    };
    let audit_params = json!({
        "type": record_type.name(), "id": id.to_string(), "version": version,
        "fields": fields.as_ref().filter(|it| it.starts_with('/')),
    });
    audit.record(audit_params, None, usize::from(stored.is_some()))?;
    let stored = stored.ok_or_else(|| match purpose {
        Some(purpose) => ApiError::new(
            precinto_ports::codes::UNKNOWN_RECORD,
            format!("this node holds no record {id} that may be used for {purpose}"),
        ),
        None => unknown_record(id),
    })?;
    let reader = ReadContext { purpose, ..caller.read_context() };
    report_reads(&*records_port, reader, record_type, std::slice::from_ref(&stored)).await?;
    let Some(format) = proof else {
        if fields.is_some() {
            return Err(ApiError::parameter("fields", "requires the path that ends with /proof"));
        }
        return RecordAnswer::try_from(stored).map(|answer| Json(answer).into_response());
    };
    let contract =
        contract(record_type).expect("a record type parsed from the path always has a contract");
    let claims = vec![proofs::record_claim(contract, &stored.version.member, &id)];
    let name = format!("{record_type}-{id}");
    match fields {
        None => proofs::bundle_response(&*node, format, &name, claims).await,
        Some(fields) => {
            let fields = fields.split(',').map(str::to_owned).collect();
            let disclosure = records_port.disclose(record, version, fields).await?;
            proofs::disclosure_response(&*node, format, &name, claims, disclosure).await
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_total_is_inexact_when_the_list_exceeds_the_page_limit() {
        for (pages, expected_count, exact) in [(1, 7, true), (10, 70, true), (11, 70, false)] {
            let page = |cursor: Option<String>| {
                let pages_read = cursor.map_or(1, |it| it.len() + 1);
                std::future::ready(Ok((7, (pages_read < pages).then(|| "x".repeat(pages_read)))))
            };
            assert_eq!(count_records(page).await, Ok(RecordTotal { count: expected_count, exact }));
        }
    }
}
