//! Finds the documents that mention a person or a firm, to answer a data subject's request for
//! access, correction or erasure.

use std::{collections::BTreeSet, sync::Arc};

use axum::{Json, extract::State};
use precinto_member::clock::now_ms;
use precinto_ports::{MentioningDocument, codes};
use precinto_protocol::{aeo::Scheme, agreements::reading::Content, hash::Hash, identity::Role};
use precinto_records::{NOTARIZED_TYPES, Terms, firm::canonical};
use precinto_register::{Firm, Mention};
use precinto_wire::mentions::{MentionAnswer, MentionParams, MentionsAnswer};
use serde_json::{json, value::RawValue};

use super::{
    decision_mentions, ledger_mentions,
    search::{parse_parameter, read_identifiers},
    subject_access::{COLUMNS, Scope},
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::{
        extract::{ApiJson, ApiQuery},
        incomplete::{Omission, note},
    },
    routes::{exchange::holder_answer, mappings, register::firms},
    state::AppState,
};

const MAX_TEXT_CHARS: usize = 200;

fn mention_answer(
    mention: MentioningDocument,
    scope: &Scope<'_>,
) -> Result<MentionAnswer, ApiError> {
    let id = mention.record.id;
    let parse_error =
        |error| ApiError::new(codes::INTERNAL, format!("failed to parse record {id}: {error}"));
    let state = mention.notarized.as_ref().map_or("draft", |(_, copy_state, _)| copy_state.name());
    let answer = scope.answer_part(
        &mention,
        state,
        serde_json::from_str(&mention.document).map_err(parse_error)?,
    );
    let MentioningDocument {
        record,
        newest,
        notarized,
        document,
        matching_fields,
        holders,
        reports_since_ms,
        ..
    } = mention;
    Ok(MentionAnswer {
        record: RawValue::from_string(document).map_err(parse_error)?,
        record_type: record.record_type.name().into(),
        id: record.id.to_string(),
        member: record.owner,
        state: state.into(),
        answer,
        version: notarized.as_ref().map(|(version, ..)| version.number),
        recorded_ms: notarized.as_ref().map(|(version, ..)| version.recorded_ms),
        newest_version: newest.as_ref().map(|it| it.number),
        withdrawn: newest.and_then(|it| Some(it.withdrawn?.name().to_owned())),
        places: matching_fields,
        sharing: notarized.and_then(|(_, _, sharing)| sharing),
        holders: holders.into_iter().map(|(holder, _)| holder_answer(holder)).collect(),
        reports_since_ms,
    })
}

/// Lists every document at this node that mentions a person or a firm, in any field.
///
/// If the name or an identifier belongs to a known firm, the node also searches for that firm's
/// aliases, branches, authorization numbers and other identifiers. The search covers all record
/// types, replaced versions, withdrawn records and drafts. It scans the whole vault, and each page
/// takes about a second. Partners' documents are reported to their owners as reads. Requires the
/// role `supervisor` or `auditor`.
#[utoipa::path(
    post, path = "/v1/mentions", operation_id = "find_mentions", tag = "records", request_body = MentionParams,
    responses((status = 200, description = "One page of results", body = MentionsAnswer)),
)]
pub(crate) async fn find(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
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
            "must name operators; pass a name, a plate or another number as `text`",
        ));
    }
    let query = Mention::new(&text, &operators).ok_or_else(|| {
        ApiError::parameter("text", "must have a word, unless `identifier` is present")
    })?;
    let cursor =
        params.cursor.as_deref().map_or(Ok(Hash::ZERO), |it| parse_parameter("cursor", it))?;
    let excluded_identifiers = read_identifiers(params.exclude.as_deref(), &mut Terms::default())?;
    let node = state.node.clone();
    let lookup_tag = move |scheme: Scheme, identifier: &str| node.lookup_tag(scheme, identifier);
    let is_excluded = |firm: &Firm| {
        excluded_identifiers
            .iter()
            .any(|(scheme, value)| firm.has_identifier(*scheme, value, &lookup_tag))
    };
    let incomplete = state.search.incomplete_owners(&NOTARIZED_TYPES, None);
    let nodes_with_drafts: BTreeSet<_> = NOTARIZED_TYPES
        .iter()
        .flat_map(|it| state.siblings.proposal_counts(it.name()).into_keys())
        .collect();
    let matching_firms = firms::find_mentioned_firms(&state, &caller, &operators, &query).await?;
    let (excluded_firms, firms): (Vec<_>, Vec<_>) =
        matching_firms.into_iter().partition(is_excluded);
    let query = query.with_firms(&firms, &excluded_firms, Arc::new(lookup_tag));
    // Only the first page, whose cursor is zero, lists what is outside the vault.
    let (watch_lists, grounds) = match cursor {
        Hash::ZERO => (
            decision_mentions::in_watch_lists(&state, &caller, &firms, &query).await?,
            decision_mentions::in_grounds(&state, &caller, &query).await?,
        ),
        _ => Default::default(),
    };
    let lookouts = match cursor {
        Hash::ZERO => state.member.lookouts.active(now_ms()).await?.mentioning(&query),
        _ => Vec::new(),
    };
    let mappings = match cursor {
        Hash::ZERO => mappings::find_mentions(state.clone(), query.clone()).await?,
        _ => Vec::new(),
    };
    let page = state.records.mentions(query, cursor).await?;
    note(
        Omission::Records,
        page.is_recovering || page.damaged_count > 0 || !nodes_with_drafts.is_empty(),
    );
    note(Omission::Reports, page.documents.iter().any(|it| it.reports_since_ms.is_some()));
    let owners = params.include_owners.iter().flat_map(|it| it.split(',')).map(str::trim);
    let member = state.node.member();
    let scope = Scope {
        member: &member,
        included_partners: owners.collect(),
        includes_selection: params.include_selection == Some(true),
    };
    let ledger = match cursor {
        Hash::ZERO => ledger_mentions::find_for_firms(&state, &caller, &firms, &scope).await?,
        _ => Vec::new(),
    };
    let mut records: Vec<_> = page.documents.iter().map(|it| it.record.clone()).collect();
    records.sort();
    records.dedup();
    // The query is personal data, so the audit trail records the ids of the results instead.
    let ids: Vec<_> = records.iter().map(|it| it.id.to_string()).collect();
    let mut audit_details = json!({ "records": ids });
    // Also record which optional parts the answer to the data subject includes: the id of each
    // partner whose records are included, and the word `selection` if the reasons for controls and
    // the grounds of withholdings are included.
    let included = records
        .iter()
        .map(|it| it.owner.as_str())
        .filter(|it| scope.included_partners.contains(it));
    let included: BTreeSet<_> =
        included.chain(scope.includes_selection.then_some("selection")).collect();
    if !included.is_empty() {
        audit_details["included"] = json!(included);
    }
    audit.record(audit_details, None, page.documents.len())?;
    state.records.report_reads(caller.read_context(), Content::Document, records).await?;
    let mentions = page
        .documents
        .into_iter()
        .map(|it| mention_answer(it, &scope))
        .collect::<Result<_, _>>()?;
    Ok(Json(MentionsAnswer {
        mentions,
        mappings,
        lookouts,
        watch_lists,
        grounds,
        ledger,
        columns: COLUMNS.map(str::to_owned).into(),
        added: firms
            .iter()
            .map(|it| additional_identifiers(it, &operators))
            .filter(|it| !it.is_empty())
            .collect(),
        incomplete,
        nodes_with_drafts: nodes_with_drafts.into_iter().collect(),
        damaged: page.damaged_count,
        next: page.next.map(|it| it.to_hex()),
    }))
}

/// Deprecated: lists mentions, but takes the name in the URL, which proxies may log.
///
/// `POST /v1/mentions` replaces this operation.
#[utoipa::path(
    get, path = "/v1/mentions", operation_id = "list_mentions", tag = "records", params(MentionParams),
    responses((status = 200, description = "One page of results", body = MentionsAnswer)),
)]
pub(crate) async fn list(
    state: State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<MentionParams>,
) -> Result<Json<MentionsAnswer>, ApiError> {
    find(state, caller, audit, ApiJson(params)).await
}

/// Returns a firm's identifiers besides the `searched` ones.
fn additional_identifiers(firm: &Firm, searched: &[(Scheme, String)]) -> Vec<String> {
    let is_new = |identifier: &&(Scheme, String)| {
        searched.iter().all(|(scheme, value)| canonical(*scheme, value) != **identifier)
    };
    firm.identifiers
        .iter()
        .filter(is_new)
        .map(|(scheme, value)| format!("{} {value}", scheme.name()))
        .collect()
}
