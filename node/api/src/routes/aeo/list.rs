//! Lists of authorizations, with consistent pagination.
//!
//! A cursor holds the filter, the effective and recorded times, and the height of the first page.
//! Every page is read as of the same two times, so changes that are recorded after the first page
//! do not affect the list. Any node that has reached the first page's height can serve the next
//! page.

use std::time::Duration;

use axum::{Json, extract::State};
use minicbor::{Decode, Encode};
use precinto_member::{
    as_of::{AsKnownExt, AsOfExt},
    names::{Names, issuer_and_number},
};
use precinto_ports::{NodePort, codes};
use precinto_protocol::{
    aeo::{
        self, Date, StandingAuthorization,
        query::{ListFilter, ListPage, ListQuery},
        schedule::{amendments_after, statuses_after},
    },
    cbor,
    hash::sha256,
    proof::{ISSUER_LEFT, Removals},
};
use precinto_wire::ledger::AsKnown;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::time::timeout;
use utoipa::{IntoParams, ToSchema};

use super::{expiry::correct_status_times, versions::History};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::aeo::StandingAnswer,
    error::ApiError,
    http::{extract::ApiQuery, limits::MAX_LIST_CALLS},
    model::{AsOf, ConsistencyParam},
    routes::event_epochs::{check_list_epoch, list_epoch},
    routes::{
        common::{
            calls::query_aeo,
            fields::{self, FieldError, read_limit},
            times,
        },
        filters::check_member,
    },
    state::AppState,
};

/// Maximum value of `ends_within_days`: 100 years, which is longer than any validity.
const MAX_DAYS: u32 = 36_525;

/// Maximum time that a request waits for this node to reach the cursor's height. Nodes are normally
/// a few milliseconds apart.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);

/// The filters and the pagination of a list of authorizations.
#[derive(Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListParams {
    /// Only authorizations that this member granted.
    member: Option<String>,
    /// Only authorizations with this status at the effective time: `not-yet-valid`, `valid`,
    /// `suspended`, `expired`, `revoked`, `withdrawn`, `annulled` or `issuer-left`.
    standing: Option<String>,
    /// Only authorizations of this type: `AEOC` or `AEOS`.
    #[serde(rename = "type")]
    aeo_type: Option<String>,
    /// Only authorizations with this supply chain role.
    role: Option<String>,
    /// Only authorizations of a kind that this mutual recognition arrangement recognizes.
    mra: Option<String>,
    /// Only authorizations whose last day (UTC) of validity is on or before this date.
    #[param(format = Date)]
    ends_by: Option<String>,
    /// Only authorizations that end within this number of days: the last day (UTC) of validity is
    /// the effective date of the query, or at most this many days after that date. Cannot be
    /// combined with `ends_by`.
    ends_within_days: Option<u32>,
    /// Effective time of this bitemporal query: a date (its last millisecond in UTC), an RFC 3339
    /// time or Unix time in milliseconds. Default: the value of `known`, or now if `known` is also
    /// absent.
    effective: Option<String>,
    /// Recorded time of this bitemporal query: only data that the ledger had recorded by this time
    /// is used. Format: a date (its last millisecond in UTC), an RFC 3339 time or Unix time in
    /// milliseconds. Default: all recorded data.
    known: Option<String>,
    /// Pagination cursor: `next` from the previous page. Omit for the first page. The filters and
    /// times of the first page still apply: omit them or repeat them unchanged.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
    /// `true`: add `details` with the operator's name from the private `aeo` record. The read is
    /// reported to the record's owner.
    #[serde(default)]
    names: bool,
    /// If `true`, the response includes `changes_ms`.
    #[serde(default)]
    changes: bool,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// A page of authorizations.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct ListAnswer {
    /// The authorizations, sorted by operator, member and number. With the `member` filter, sorted
    /// by number.
    authorizations: Vec<StandingAnswer>,
    /// Value of `cursor` for the next page; absent on the last page. One request scans a limited
    /// number of authorizations, so a short or empty page is not necessarily the last.
    next: Option<String>,
    /// With `changes`: the time of the next scheduled change of a listed authorization, Unix time
    /// in milliseconds.
    changes_ms: Option<u64>,
    #[serde(flatten)]
    as_of: AsKnown,
}

/// Lists the authorizations of all members, with filters and cursor pagination.
#[utoipa::path(
    get, path = "/v1/aeo/authorizations", operation_id = "list_authorizations", tag = "aeo", params(ListParams),
    responses((status = 200, description = "One page of results", body = ListAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<ListParams>,
) -> Result<Json<ListAnswer>, ApiError> {
    let node = state.node.clone();
    let limit = read_limit(params.limit)? as usize;
    let mut cursor = ListCursor::read(&*node, &params).await?;
    let mut items = Vec::new();
    let mut read_at;
    let mut as_of;
    let mut removals;
    let mut query_count = 0;
    loop {
        let remaining = limit - items.len();
        let page;
        (page, read_at) = cursor.next_page(&*node, remaining, params.consistency).await?;
        as_of = AsKnown::new(read_at, cursor.as_of.unwrap_or(read_at.current_times()));
        removals = state.member.extender.removals().await?;
        items.extend(page.into_iter().filter(|it| cursor.matches_filter(it, &removals, as_of)));
        query_count += 1;
        if items.len() >= limit || cursor.after.is_empty() || query_count >= MAX_LIST_CALLS {
            break;
        }
    }
    check_member(&*node, "member", params.member.as_deref()).await?;
    let changes_after_ms = cursor
        .as_of
        .map(|it| it.recorded_ms)
        .filter(|recorded_ms| *recorded_ms < read_at.time_ms)
        .unwrap_or(read_at.now_ms());
    let changes_ms =
        if params.changes { next_change_ms(&*node, &items, changes_after_ms).await? } else { None };
    let keys = items.iter().map(|it| issuer_and_number(&it.authorization)).collect();
    let names = Names::read(&state.member, &caller, params.names, keys).await;
    audit.record(names.extend_audit_params(cursor.audit_params()), read_at.height, items.len())?;
    let names = names.report_reads_or_clear(&state.member, &caller).await;
    let items = items
        .into_iter()
        .map(|it| StandingAnswer::with_names(&names, it, &removals, as_of))
        .collect();
    let next = (!cursor.after.is_empty()).then(|| hex::encode(cbor::encode(&cursor)));
    Ok(Json(ListAnswer { authorizations: items, next, changes_ms, as_of }))
}

/// Returns the effective time of the first change after `after_ms` to any of these authorizations.
pub(in crate::routes) async fn next_change_ms(
    node: &dyn NodePort,
    authorizations: &[StandingAuthorization],
    after_ms: u64,
) -> Result<Option<u64>, ApiError> {
    let mut times = Vec::new();
    for StandingAuthorization { authorization, .. } in authorizations {
        let moments = History::read(
            node,
            authorization.operator,
            &authorization.member,
            &authorization.number,
        )
        .await?
        .moments;
        let later_indexes =
            [statuses_after(&moments, after_ms), amendments_after(&moments, after_ms)];
        times.extend(later_indexes.concat().into_iter().map(|index| moments[index].effective_ms));
    }
    Ok(times.into_iter().min())
}

/// The state of a paginated list. Clients receive it as an opaque cursor.
#[derive(Encode, Decode)]
struct ListCursor {
    /// Digest of the parameters of the first page's request.
    #[n(0)]
    params_digest: u64,
    /// Height at which the first page was read; 0 until then.
    #[n(1)]
    height: u64,
    /// The effective and recorded times. If the request specifies neither, this is `None` until the
    /// first page is read.
    #[n(2)]
    as_of: Option<aeo::AsOf>,
    #[n(3)]
    filter: ListFilter,
    /// Only authorizations whose last day of validity is on or after this date.
    #[n(4)]
    ends_from: Option<Date>,
    /// The contract's cursor. It is empty before the first page and after the last.
    #[cbor(n(5), with = "minicbor::bytes")]
    after: Vec<u8>,
    /// Set if the wanted status is `issuer-left`, which the contract does not know.
    #[n(6)]
    issuer_left: Option<bool>,
    #[n(7)]
    epoch: Option<u32>,
}

impl ListCursor {
    /// Decodes the request's cursor, or creates the cursor of the first page.
    async fn read(node: &dyn NodePort, params: &ListParams) -> Result<ListCursor, ApiError> {
        let Some(encoded) = &params.cursor else { return ListCursor::first(node, params).await };
        let invalid_cursor =
            || ApiError::parameter("cursor", "must be the `next` value of the previous page");
        let bytes = hex::decode(encoded).map_err(|_| invalid_cursor())?;
        let cursor: ListCursor = cbor::decode(&bytes).map_err(|_| invalid_cursor())?;
        if params.digest().is_some_and(|digest| digest != cursor.params_digest) {
            let rule = "belongs to a query with a different filter; repeat the original filter or omit the filter";
            return Err(ApiError::parameter("cursor", rule));
        }
        check_list_epoch(node, cursor.epoch)?;
        let mut heights = node.watch_height();
        let catch_up = heights.wait_for(|height| *height >= cursor.height);
        if !matches!(timeout(CATCH_UP_TIMEOUT, catch_up).await, Ok(Ok(_))) {
            let height = *node.watch_height().borrow();
            let detail = format!(
                "the previous pages were read at height {}, but this node has only reached height {height}",
                cursor.height
            );
            return Err(ApiError::new(codes::NODE_BEHIND, detail).retryable());
        }
        Ok(cursor)
    }

    async fn first(node: &dyn NodePort, params: &ListParams) -> Result<ListCursor, ApiError> {
        let as_of = times::parse_as_of(params.effective.as_deref(), params.known.as_deref())?;
        let mut filter = params.filter().map_err(FieldError::into_parameter_error)?;
        let mut ends_from = None;
        if let Some(days) = params.ends_within_days {
            if days > MAX_DAYS || filter.ends_by.is_some() {
                let rule = format!(
                    "must be between 0 and {MAX_DAYS}, and cannot be combined with ends_by"
                );
                return Err(ApiError::parameter("ends_within_days", rule));
            }
            let effective_date = match as_of {
                Some(as_of) => Date::of_ms(as_of.effective_ms),
                None => Date::of_ms(AsOf::newest(node).await?.now_ms()),
            };
            ends_from = Some(effective_date);
            filter.ends_by = Some(Date(effective_date.0.saturating_add(days)));
        }
        let params_digest = params.digest().unwrap_or_default();
        let issuer_left = (params.standing.as_deref() == Some(ISSUER_LEFT)).then_some(true);
        Ok(ListCursor {
            issuer_left,
            epoch: list_epoch(node),
            params_digest,
            height: 0,
            as_of,
            filter,
            ends_from,
            after: Vec::new(),
        })
    }

    /// Queries the contract for the next authorizations, and advances the cursor.
    async fn next_page(
        &mut self,
        node: &dyn NodePort,
        page_size: usize,
        consistency: ConsistencyParam,
    ) -> Result<(Vec<StandingAuthorization>, AsOf), ApiError> {
        let query = ListQuery {
            filter: self.filter.clone(),
            as_of: self.as_of,
            after: self.after.clone(),
            limit: u32::try_from(page_size).unwrap_or(u32::MAX),
        };
        let (mut page, read_at): (ListPage, _) =
            query_aeo(node, "list", &query, consistency).await?;
        correct_status_times(node, page.items.iter_mut().collect(), query.as_of).await?;
        if self.height == 0 {
            self.height = read_at.height;
            let recorded_ms = page.as_of.recorded_ms.min(read_at.time_ms);
            self.as_of = Some(aeo::AsOf { recorded_ms, ..page.as_of });
        }
        self.after = page.next;
        Ok((page.items, read_at))
    }

    /// Returns the filters and the position, for the audit trail.
    fn audit_params(&self) -> serde_json::Value {
        let ListFilter { member, mra, .. } = &self.filter;
        json!({
            "member": member, "standing": self.wanted_status(), "mra": mra,
            "after": hex::encode(&self.after),
        })
    }

    /// Returns the name of the wanted status.
    fn wanted_status(&self) -> Option<&'static str> {
        self.issuer_left.map(|_| ISSUER_LEFT).or(self.filter.standing.map(|it| it.name()))
    }

    /// Applies the conditions that the contract cannot check: `ends_from`, and the wanted status.
    /// The contract's status ignores whether the issuer was removed from the channel, so the real
    /// status might be `issuer-left` instead.
    fn matches_filter(
        &self,
        standing: &StandingAuthorization,
        removals: &Removals,
        as_of: AsKnown,
    ) -> bool {
        let (status, _) = removals.authorization(standing, as_of.times());
        let valid_until = standing.authorization.terms.valid_until;
        self.ends_from.is_none_or(|from| valid_until.is_some_and(|until| until >= from))
            && self.wanted_status().is_none_or(|wanted| wanted == status)
    }
}

impl ListParams {
    fn filter(&self) -> Result<ListFilter, FieldError> {
        let ends_by = self.ends_by.as_deref();
        Ok(ListFilter {
            member: self.member.clone(),
            standing: fields::parse_optional_enum(
                "standing",
                self.standing.as_deref().filter(|it| *it != ISSUER_LEFT),
            )?,
            aeo_type: fields::parse_optional_enum("type", self.aeo_type.as_deref())?,
            role: fields::parse_optional_enum("role", self.role.as_deref())?,
            mra: self.mra.clone(),
            ends_by: ends_by.map(|text| fields::date("ends_by", text)).transpose()?,
        })
    }

    /// Returns a digest of the parameters that all pages share; `None` if the request has none of
    /// them.
    fn digest(&self) -> Option<u64> {
        let days = self.ends_within_days.map(|days| days.to_string());
        let common = [
            &self.member,
            &self.standing,
            &self.aeo_type,
            &self.role,
            &self.mra,
            &self.ends_by,
            &days,
            &self.effective,
            &self.known,
        ];
        common.iter().any(|it| it.is_some()).then(|| {
            let digest = sha256(&[&cbor::encode(&common.map(Option::as_deref))]);
            digest.as_bytes()[..8].iter().fold(0, |value, byte| value << 8 | u64::from(*byte))
        })
    }
}
