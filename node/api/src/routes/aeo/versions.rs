//! The versions of an authorization: what each one changed, and which changes are scheduled.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_ports::NodePort;
use precinto_protocol::{
    aeo::{
        Action, Moment, Terms,
        kept::kept_statuses,
        query::{HistoryQuery, NumberQuery},
        schedule::{Phase, Term, deciding_at, phases},
        standing::Recorded,
    },
    cbor,
    hash::Hash,
    state::RecordLogEntry,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{expiry::KeptStatusAnswer, queries::find_by_number};
use crate::{
    access::read_audit::ReadAudit,
    answers::aeo::TermsAnswer,
    error::ApiError,
    http::{
        extract::{ApiPath, ApiQuery},
        limits::MAX_PAGE,
    },
    model::{AsOf, ConsistencyParam},
    routes::common::{calls::query_aeo, times},
};

/// The whole history of an authorization; empty if the authorization does not exist.
pub(in crate::routes) struct History {
    /// The grant and every change, in order of recording.
    pub(in crate::routes) entries: Vec<Recorded>,
    /// A summary of each change, at the same index. The summaries determine which change is in
    /// force at a given time.
    pub(super) moments: Vec<Moment>,
    /// The ledger state from which the history was read.
    pub(super) read_at: AsOf,
}

impl History {
    /// Reads the history from the node's state. The contract limits the length of a history, so it
    /// fits in two pages of the query.
    pub(in crate::routes) async fn read(
        node: &dyn NodePort,
        operator: Hash,
        member: &str,
        number: &str,
    ) -> Result<History, ApiError> {
        let mut query =
            HistoryQuery { operator, member: member.into(), number: number.into(), from: 0 };
        let mut entries = Vec::new();
        loop {
            let (page, read_at): (Vec<RecordLogEntry>, _) =
                query_aeo(node, "history", &query, ConsistencyParam::Local).await?;
            for entry in &page {
                let transition = cbor::decode(&entry.payload)
                    .map_err(|error| ApiError::undecodable("a transition", error))?;
                entries.push(Recorded { recorded_ms: entry.time_ms, transition });
            }
            if page.len() < MAX_PAGE as usize {
                return Ok(History {
                    moments: entries.iter().map(Moment::of).collect(),
                    entries,
                    read_at,
                });
            }
            query.from = entries.len() as u64;
        }
    }

    pub(super) fn terms(&self, index: usize) -> &Terms {
        &self.entries[index].transition.authorization.terms
    }
}

/// The recorded time and the consistency of a list of versions.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct VersionsParams {
    /// Recorded time: the response is the one that the node would have given at this time. Format:
    /// a date (its last millisecond in UTC), an RFC 3339 time or Unix time in milliseconds.
    /// Default: now.
    known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// The versions of an authorization.
#[derive(Serialize, ToSchema)]
pub(crate) struct AuthorizationVersions {
    /// The newest version. Pass it as `follows` in the next change.
    version: u32,
    /// One version for each entry of the history, oldest first.
    versions: Vec<AuthorizationVersion>,
    /// The periods that kept their status when the last day of validity was changed, in
    /// chronological order. The change does not apply to them, because they come before its
    /// effective time. A client should show these periods to the user after an amendment.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    kept: Vec<KeptStatusAnswer>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// The grant of an authorization, or one change.
#[derive(Serialize, ToSchema)]
struct AuthorizationVersion {
    /// Number of the version, starting at 1.
    version: u32,
    /// Kind of change: `certify`, `amend`, `suspend`, `reinstate`, `revoke`, `withdraw` or `annul`.
    action: String,
    /// Effective time, Unix time in milliseconds.
    effective_ms: u64,
    /// State of the change: `applied` (it has taken effect), `scheduled` (it will take effect),
    /// `replaced` (it was cancelled or replaced before its effective time) or `cancellation` (the
    /// version only cancels a scheduled change).
    phase: String,
    /// First day (UTC) of the period to which this version belongs.
    #[schema(format = Date)]
    valid_from: String,
    /// The terms that were recorded with this version.
    terms: TermsAnswer,
    /// For an amendment, the terms that it changed.
    changes: Vec<ChangedTerm>,
}

/// A term before and after an amendment. Lists are joined by `+`, and an absent value is empty.
#[derive(Serialize, ToSchema)]
struct ChangedTerm {
    /// `valid_from`, `types`, `roles`, `valid_until`, `consent`, `publish` or `record`.
    term: String,
    /// The value before the amendment.
    from: String,
    /// The value after the amendment.
    to: String,
}

fn format_term(term: Term, terms: &Terms) -> String {
    match term {
        Term::Types => terms.types.iter().map(|it| it.name()).collect::<Vec<_>>().join("+"),
        Term::Roles => terms.roles.iter().map(|it| it.name()).collect::<Vec<_>>().join("+"),
        Term::ValidUntil => terms.valid_until.map(|it| it.to_string()).unwrap_or_default(),
        Term::Consent => terms.consent.to_string(),
        Term::Publish => terms.identifier.is_some().to_string(),
        Term::Record => terms.record.map(|it| it.to_hex()).unwrap_or_default(),
        _ => String::new(),
    }
}

fn describe_version(history: &History, index: usize, phase: Phase) -> AuthorizationVersion {
    let transition = &history.entries[index].transition;
    // A scheduled amendment can replace another one with the same effective time, whose terms then
    // never apply. So compare a scheduled amendment with the terms in force 1 ms before its
    // effective time.
    let was_scheduled = transition.effective_ms > history.entries[index].recorded_ms;
    let before_ms = transition.effective_ms - u64::from(was_scheduled);
    let previous_index = deciding_at(&history.moments[..index], before_ms).terms;
    let before = history.terms(previous_index);
    let after = history.terms(index);
    let [from, to] = [previous_index, index]
        .map(|position| history.entries[position].transition.authorization.valid_from.to_string());
    let valid_from_change = (from != to && transition.action == Action::Amend)
        .then(|| ChangedTerm { term: "valid_from".into(), from, to: to.clone() });
    let changed_terms = Term::ALL
        .iter()
        .filter(|term| transition.action == Action::Amend && term.differs(before, after));
    let describe = |&term: &Term| ChangedTerm {
        term: term.to_string(),
        from: format_term(term, before),
        to: format_term(term, after),
    };
    AuthorizationVersion {
        version: index as u32 + 1,
        action: transition.action.to_string(),
        effective_ms: transition.effective_ms,
        phase: phase.to_string(),
        valid_from: to,
        terms: after.clone().into(),
        changes: valid_from_change.into_iter().chain(changed_terms.map(describe)).collect(),
    }
}

/// Returns the versions of an authorization, with its scheduled changes.
#[utoipa::path(
    get, path = "/v1/aeo/numbers/{member}/{number}/versions", operation_id = "authorization_versions", tag = "aeo",
    params(
        ("member" = String, Path, description = "Id of the member that granted the authorization"),
        ("number" = String, Path, description = "Authorization number"),
        VersionsParams,
    ),
    responses((status = 200, description = "The versions", body = AuthorizationVersions)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    ApiPath((member, number)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<VersionsParams>,
) -> Result<Json<AuthorizationVersions>, ApiError> {
    let as_of = times::parse_as_of(None, params.known.as_deref())?;
    let query = NumberQuery { member, number, as_of };
    let authorization = find_by_number(&*node, query, params.consistency).await?.0.authorization;
    let history =
        History::read(&*node, authorization.operator, &authorization.member, &authorization.number)
            .await?;
    let known_ms = as_of.map_or(u64::MAX, |it| it.recorded_ms).min(history.read_at.time_ms);
    let now_ms =
        if known_ms == history.read_at.time_ms { history.read_at.now_ms() } else { known_ms };
    let count = history.entries.partition_point(|it| it.recorded_ms <= known_ms);
    let phases = phases(&history.entries[..count], now_ms).into_iter().enumerate();
    let versions = phases.map(|(index, phase)| describe_version(&history, index, phase)).collect();
    let kept = kept_statuses(&history.entries[..count]).into_iter().map(Into::into).collect();
    let audit_params = json!({ "operator": authorization.operator.to_hex(), "history": true });
    audit.record(audit_params, history.read_at.height, count)?;
    Ok(Json(AuthorizationVersions {
        version: count as u32,
        versions,
        kept,
        as_of: history.read_at,
    }))
}
