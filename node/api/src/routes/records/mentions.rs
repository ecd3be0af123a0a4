//! The documents that mention a person or a firm, for a request for access, correction or erasure.

use std::{collections::BTreeSet, sync::Arc};

use axum::{Json, extract::State};
use precinto_protocol::{aeo::Scheme, agreements::reading::Content, hash::Hash, identity::Role};
use precinto_records::{Terms, firm::canonical};
use precinto_register::{Firm, Mention};
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};
use utoipa::{IntoParams, ToSchema};

use super::{
    answering::{AnswerPart, COLUMNS, Scope},
    finding::{read, read_identifiers},
    ledger_mentions::{self, LedgerMention},
};
use crate::{
    access::{auth::Caller, reading::Reading},
    codes,
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    ports::{
        reader::Reader,
        records::{Mentioning, Sharing},
    },
    routes::{
        exchange::HolderAnswer,
        mappings::{self, MentioningMapping},
        register::firms,
    },
    state::AppState,
};

const MAX_TEXT_CHARS: usize = 200;

/// The person or firm. A document matches if it has all words of `text`, or any identifier.
#[derive(Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct MentionParams {
    /// Up to 64 operators, separated by commas, each as a scheme and an identifier, such as
    /// `duns 271828182`.
    identifier: Option<String>,
    /// Words of a name, an address or a number plate: up to 200 characters. Case, accents and
    /// punctuation are ignored.
    text: Option<String>,
    /// Identifiers from `added`, in the form of `identifier`. The search omits the firms and the
    /// `aeo` records of these namesakes.
    exclude: Option<String>,
    /// Ids of the partners, separated by commas, whose records the answer includes. By default, it
    /// has only own records.
    include_owners: Option<String>,
    /// Whether the answer includes the reasons for which consignments were selected, and the
    /// grounds of withholdings.
    include_selection: Option<bool>,
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    cursor: Option<String>,
}

/// A page of documents, in no particular order.
#[derive(Serialize, ToSchema)]
pub(crate) struct MentionsAnswer {
    /// The documents.
    mentions: Vec<MentionAnswer>,
    /// For each firm that has one of the identifiers or the name: the further identifiers that the
    /// search has added, such as `duns 271828182`. Pass them as `identifier` after an erasure,
    /// which can destroy their link to the person.
    #[schema(required = false)]
    added: Vec<Vec<String>>,
    /// On the first page: the saved mappings that mention the person or firm. No erasure of a
    /// record reaches them.
    #[schema(required = false)]
    mappings: Vec<MentioningMapping>,
    /// On the first page: the ledger's entries on each firm that has one of the identifiers or the
    /// name.
    #[schema(required = false)]
    ledger: Vec<LedgerMention>,
    /// The headings of the rows in each document's `answer`.
    #[schema(required = false, value_type = Vec<String>)]
    columns: [&'static str; 8],
    /// Number of damaged documents that this page could not examine. If it is not 0, the result may
    /// be incomplete.
    damaged: u64,
    /// Value of `cursor` for the next page; absent on the last page. A page may be empty although
    /// more results follow.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
}

/// A stored document that mentions the person or firm.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct MentionAnswer {
    /// Record type.
    #[serde(rename = "type")]
    record_type: &'static str,
    /// Id of the member that owns the record.
    member: String,
    /// Id of the record.
    id: String,
    /// `current`, `uncovered`, `withdrawn` or `replaced`, as for a record; `draft` for an own
    /// document that awaits approval or never reached the ledger.
    #[schema(example = "replaced")]
    state: &'static str,
    /// Number of the version that filed the document; absent for a draft.
    version: Option<u32>,
    /// Time at which the ledger recorded that version, Unix time in milliseconds.
    recorded_ms: Option<u64>,
    /// Number of the record's newest version; absent if the ledger does not have the record.
    newest_version: Option<u32>,
    /// Reason for which the record was withdrawn, if it was.
    withdrawn: Option<&'static str>,
    /// JSON pointers of the fields that match.
    places: Vec<String>,
    /// The document, without the fields that an agreement withholds.
    #[schema(value_type = Object)]
    record: Box<RawValue>,
    /// Terms of use of a partner's record; absent for own records.
    sharing: Option<Sharing>,
    /// For an own record: the nodes that may have received the matching fields of this version,
    /// with their reads of the record. Only the owner knows the holders of a partner's record.
    holders: Vec<HolderAnswer>,
    /// The document's part of the answer to a request for access.
    answer: AnswerPart,
}

impl MentionAnswer {
    fn new(found: Mentioning, scope: &Scope<'_>) -> Result<MentionAnswer, ApiError> {
        let id = found.record.id;
        let unreadable =
            |error| ApiError::new(codes::INTERNAL, format!("failed to parse record {id}: {error}"));
        let state = found.notarized.as_ref().map_or("draft", |it| it.1.name());
        let answer =
            scope.part(&found, state, serde_json::from_str(&found.document).map_err(unreadable)?);
        let Mentioning { record, newest, notarized, document, places, holders, .. } = found;
        Ok(MentionAnswer {
            record: RawValue::from_string(document).map_err(unreadable)?,
            record_type: record.record_type.name(),
            id: record.id.to_string(),
            member: record.owner,
            state,
            answer,
            version: notarized.as_ref().map(|it| it.0.number),
            recorded_ms: notarized.as_ref().map(|it| it.0.recorded_ms),
            newest_version: newest.as_ref().map(|it| it.number),
            withdrawn: newest.and_then(|it| Some(it.withdrawn?.name())),
            places,
            sharing: notarized.and_then(|it| it.2),
            holders: holders.into_iter().map(|it| it.0.into()).collect(),
        })
    }
}

/// Lists every document at this node that mentions a person or a firm, in any field.
///
/// The search adds the aliases, branches, numbers and other identifiers of each firm that has the
/// name or an identifier. It covers all record types, replaced versions, withdrawn records and
/// drafts. It reads the whole vault, about a second for each page. Partners' documents are reported
/// to their owners as reads. Requires the role `supervisor` or `auditor`.
#[utoipa::path(
    post, path = "/v1/mentions", operation_id = "find_mentions", tag = "records", request_body = MentionParams,
    responses((status = 200, description = "One page of results", body = MentionsAnswer)),
)]
pub(crate) async fn find(
    State(state): State<AppState>,
    caller: Caller,
    reading: Reading,
    ApiJson(params): ApiJson<MentionParams>,
) -> Result<Json<MentionsAnswer>, ApiError> {
    if !caller.roles().contains(&Role::Auditor) {
        caller.require(Role::Supervisor)?;
    }
    let text = params.text.unwrap_or_default();
    if text.chars().count() > MAX_TEXT_CHARS {
        return Err(ApiError::parameter(
            "text",
            format!("must have at most {MAX_TEXT_CHARS} characters"),
        ));
    }
    let operators = read_identifiers(params.identifier.as_deref(), &mut Terms::default())?;
    if params.identifier.is_some() && operators.is_empty() {
        return Err(ApiError::parameter(
            "identifier",
            "must name operators; pass a consignment's number as `text`",
        ));
    }
    let query = Mention::new(&text, &operators).ok_or_else(|| {
        ApiError::parameter("text", "must have a word, unless `identifier` is present")
    })?;
    let from = params.cursor.as_deref().map_or(Ok(Hash::ZERO), |it| read("cursor", it))?;
    let excluded = read_identifiers(params.exclude.as_deref(), &mut Terms::default())?;
    let node = state.node.clone();
    let tag = move |scheme: Scheme, identifier: &str| node.lookup_tag(scheme, identifier);
    let is_excluded = |firm: &Firm| excluded.iter().any(|it| firm.has(it.0, &it.1, &tag));
    let all = firms::mentioned(&state, &caller, &operators, &query).await?;
    let (namesakes, firms): (Vec<_>, Vec<_>) = all.into_iter().partition(is_excluded);
    let keeper = &state.records;
    let query = query.with_firms(&firms, &namesakes, Arc::new(tag));
    let mappings = match from {
        Hash::ZERO => mappings::mentioning(state.clone(), query.clone()).await?,
        _ => Vec::new(),
    };
    let page = keeper.mentions(query, from).await?;
    let owners = params.include_owners.iter().flat_map(|it| it.split(',')).map(str::trim);
    let member = state.node.member();
    let scope = Scope {
        member: &member,
        owners: owners.collect(),
        selection: params.include_selection == Some(true),
    };
    let ledger = match from {
        Hash::ZERO => ledger_mentions::of_firms(&state, &firms, &scope).await?,
        _ => Vec::new(),
    };
    let mut records: Vec<_> = page.found.iter().map(|it| it.record.clone()).collect();
    records.sort();
    records.dedup();
    // The query names a person, so the trail has what was found instead.
    let ids: Vec<_> = records.iter().map(|it| it.id.to_string()).collect();
    let mut asked = json!({ "records": ids });
    let included =
        records.iter().map(|it| it.owner.as_str()).filter(|it| scope.owners.contains(it));
    let included: BTreeSet<_> = included.chain(scope.selection.then_some("selection")).collect();
    if !included.is_empty() {
        asked["included"] = json!(included);
    }
    reading.record(asked, None, page.found.len())?;
    keeper.note_reads(Reader::of(&caller), Content::Document, records).await?;
    let mentions = page
        .found
        .into_iter()
        .map(|it| MentionAnswer::new(it, &scope))
        .collect::<Result<_, _>>()?;
    Ok(Json(MentionsAnswer {
        mentions,
        mappings,
        ledger,
        columns: COLUMNS,
        added: firms.iter().map(|it| added(it, &operators)).filter(|it| !it.is_empty()).collect(),
        damaged: page.damaged,
        next: page.next.map(|it| it.to_hex()),
    }))
}

/// Deprecated: lists the mentions of a name in the URL, which proxies may log.
///
/// `POST /v1/mentions` replaces this operation.
#[utoipa::path(
    get, path = "/v1/mentions", operation_id = "list_mentions", tag = "records", params(MentionParams),
    responses((status = 200, description = "One page of results", body = MentionsAnswer)),
)]
pub(crate) async fn list(
    state: State<AppState>,
    caller: Caller,
    reading: Reading,
    ApiQuery(params): ApiQuery<MentionParams>,
) -> Result<Json<MentionsAnswer>, ApiError> {
    find(state, caller, reading, ApiJson(params)).await
}

/// Returns a firm's identifiers besides the `searched` ones.
fn added(firm: &Firm, searched: &[(Scheme, String)]) -> Vec<String> {
    let is_new =
        |it: &&(Scheme, String)| searched.iter().all(|other| canonical(other.0, &other.1) != **it);
    firm.identifiers.iter().filter(is_new).map(|it| format!("{} {}", it.0.name(), it.1)).collect()
}
