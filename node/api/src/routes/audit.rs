//! The audit trail, for auditors.

use axum::{Json, extract::State};
use precinto_member::audit::{Entry, Gap, Kind, Search};
use precinto_ports::codes;
use precinto_protocol::{aeo::normalize_number, identity::Role};
use precinto_wire::additions::UnsearchedNode;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{common::fields::read_limit, filters::check_member};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::{ApiError, Cause},
    http::{
        extract::ApiQuery,
        incomplete::{Omission, note},
    },
    state::AppState,
};

/// Maximum subjects of one search: enough for the authorizations, lookup tags and records of one
/// company.
const MAX_SUBJECTS: usize = 32;

/// The filters and the pagination of a search in the audit trail.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct AuditParams {
    /// Only entries of this account.
    account: Option<String>,
    /// Only entries at or after this time, Unix time in milliseconds.
    from_ms: Option<u64>,
    /// Only entries before this time, Unix time in milliseconds.
    to_ms: Option<u64>,
    /// Only entries about one of these subjects, separated by commas. A subject is a record id, an
    /// operator's lookup tag, or an authorization as `member/number`. If a client read a list
    /// without searching, its entry has no subject.
    subject: Option<String>,
    /// If `true`, lists the newest entry first. Send the same value for every page.
    #[serde(default)]
    newest_first: bool,
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    after: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

/// A page of the audit trail.
#[derive(Serialize, ToSchema)]
pub(crate) struct AuditAnswer {
    /// The entries, oldest first unless `newest_first` is set. A page may be short or empty before
    /// the end: continue while `next` is present.
    entries: Vec<Entry>,
    /// Value of `after` for the next page; absent at the end of the audit trail.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// Sequence number of the oldest entry that the node still has. Earlier files were moved away,
    /// and were not searched.
    first_seq: u64,
    /// The periods between `from_ms` and `to_ms` whose entries were lost when the node was restored
    /// from a backup.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    gaps: Vec<Gap>,
    /// The node whose audit trail was searched.
    #[schema(required = false)]
    node: u64,
    /// The member's other nodes, whose own audit trails were not searched.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    other_nodes: Vec<UnsearchedNode>,
    /// Sequence number of the newest entry; 0 if there is none.
    head_seq: u64,
    /// Hash of the newest entry. Store the hash elsewhere to prove later that no earlier entry was
    /// changed.
    head_hash: String,
}

/// Lists the audit trail entries for reads of records at this node.
///
/// The entries show which account read which records. Requires the role `auditor`.
#[utoipa::path(
    get, path = "/v1/audit/reads", operation_id = "list_reads", tag = "audit", params(AuditParams),
    responses((status = 200, description = "One page of results", body = AuditAnswer)),
)]
pub(crate) async fn reads(
    state: State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    params: ApiQuery<AuditParams>,
) -> Result<Json<AuditAnswer>, ApiError> {
    search(state, &caller, audit, params, Kind::Read).await
}

/// Lists the audit trail entries for logins, logouts, and changes of accounts and saved mappings at
/// this node.
///
/// Requires the role `auditor`.
#[utoipa::path(
    get, path = "/v1/audit/accounts", operation_id = "list_account_acts", tag = "audit", params(AuditParams),
    responses((status = 200, description = "One page of results", body = AuditAnswer)),
)]
pub(crate) async fn accounts(
    state: State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    params: ApiQuery<AuditParams>,
) -> Result<Json<AuditAnswer>, ApiError> {
    search(state, &caller, audit, params, Kind::Account).await
}

async fn search(
    State(state): State<AppState>,
    caller: &Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<AuditParams>,
    kind: Kind,
) -> Result<Json<AuditAnswer>, ApiError> {
    caller.require(Role::Auditor)?;
    let after = params.after.as_deref().map(str::parse).transpose();
    let after = after.map_err(|rule| ApiError::parameter("after", rule))?;
    let subjects = read_subjects(&state, params.subject.as_deref()).await?;
    let known_account = params.account.as_ref().filter(|it| state.accounts.exists(it));
    let audit_params = json!({
        "account": known_account, "from_ms": params.from_ms, "to_ms": params.to_ms,
        "after": params.after,
        // Record only the number of subjects. The trail must not hold searched text, and this entry
        // would otherwise match every later search for the same subjects.
        "subjects": params.subject.as_ref().map(|it| it.split(',').count()),
    });
    let search = Search {
        kind,
        account: params.account,
        from_ms: params.from_ms.unwrap_or(0),
        to_ms: params.to_ms.unwrap_or(u64::MAX),
        limit: read_limit(params.limit)? as usize,
        subjects,
    };
    if search.to_ms <= search.from_ms {
        let error = ApiError::parameter("to_ms", "must be after `from_ms`");
        return Err(error.with_cause(Cause::EndsBeforeStart));
    }
    let mut gaps = state.trail.gaps().to_vec();
    gaps.retain(|gap| gap.from_ms < search.to_ms && search.from_ms <= gap.to_ms);
    let (node, other_nodes) = own_and_unsearched_nodes(&state, search.from_ms).await?;
    let first_seq = state.trail.first_seq();
    note(Omission::Trail, !other_nodes.is_empty() || !gaps.is_empty() || first_seq > 1);
    let unknown_account = search.account.clone().filter(|it| !state.accounts.exists(it));
    let directory = state.trail.directory().to_owned();
    let newest_first = params.newest_first;
    let run = move || match newest_first {
        true => search.run_backwards(&directory, after),
        false => search.run(&directory, after.unwrap_or_default()),
    };
    let page = tokio::task::spawn_blocking(run).await;
    let page = page.expect("the search of the audit trail should not panic").map_err(|error| {
        tracing::error!(%error, "failed to read the audit trail");
        ApiError::new(
            codes::INTERNAL,
            "failed to read the audit trail; see the node's log for the cause",
        )
    })?;
    audit.record(audit_params, None, page.entries.len())?;
    // Report an unknown account name as an error only if the search matched nothing. A name without
    // an account can still match an entry of `Kind::Account`, because refused logins are recorded.
    // For that kind, an empty page proves that nothing matches only if no further page follows.
    let has_no_match = page.entries.is_empty()
        && params.after.is_none()
        && (kind == Kind::Read || page.next.is_none());
    if let Some(account) = unknown_account.filter(|_| has_no_match) {
        let cause = format!("{account:?} is not an account of this node");
        return Err(ApiError::parameter("account", cause));
    }
    let head = state.trail.head();
    Ok(Json(AuditAnswer {
        entries: page.entries,
        next: page.next.map(|position| position.to_string()),
        first_seq,
        gaps,
        node,
        other_nodes,
        head_seq: head.seq,
        head_hash: head.hash.to_hex(),
    }))
}

/// Returns this node's id, and the member's other nodes that may have entries from `from_ms` on. A
/// node that this one has replaced is not listed, because a gap describes its missing entries.
async fn own_and_unsearched_nodes(
    state: &AppState,
    from_ms: u64,
) -> Result<(u64, Vec<UnsearchedNode>), ApiError> {
    // All channels share one trail, and every node is in `main`.
    let main =
        state.channel_registry.main().map_or_else(|| state.node.clone(), |it| it.node.clone());
    let own = state.account_siblings().node;
    let member = main.member();
    let mut nodes = Vec::from_iter(main.nodes().await?.into_iter().map(|it| it.node));
    nodes.retain(|node| {
        node.member == member
            && node.id != own
            && node.retired_ms.is_none_or(|it| it >= from_ms)
            && state.trail.gaps().iter().all(|gap| gap.old_node != node.id)
    });
    let unsearched =
        nodes.iter().map(|it| UnsearchedNode { node: it.id, retired: !it.is_active() });
    Ok((own, unsearched.collect()))
}

/// Parses the parameter `subject`, and normalizes each subject to the format that the trail uses.
async fn read_subjects(state: &AppState, list: Option<&str>) -> Result<Vec<String>, ApiError> {
    let invalid = || {
        let rule = format!(
            "must be up to {MAX_SUBJECTS} record ids, lookup tags or authorizations (member/number)"
        );
        ApiError::parameter("subject", rule)
    };
    let texts: Vec<&str> = list.into_iter().flat_map(|it| it.split(',')).map(str::trim).collect();
    if texts.len() > MAX_SUBJECTS {
        return Err(invalid());
    }
    let mut subjects = Vec::new();
    for text in texts {
        let is_record_id_or_tag =
            [32, 64].contains(&text.len()) && text.bytes().all(|it| it.is_ascii_hexdigit());
        match text.split_once('/') {
            Some((member, number)) => {
                check_member(&*state.node, "subject", Some(member)).await?;
                let number = normalize_number(number).ok_or_else(invalid)?;
                subjects.push(format!("{member}/{number}"));
                // The entry of a lookup by identifier names only the operator.
                let holder = state.search.register().await?.holder(member, &number);
                subjects.extend(holder.map(|it| it.to_hex()));
            }
            None if is_record_id_or_tag => subjects.push(text.to_ascii_lowercase()),
            None => return Err(invalid()),
        }
    }
    Ok(subjects)
}
