//! Sorted lists of authorizations, with their total and their eligibility.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use minicbor::{Decode, Encode};
use precinto_member::{
    as_of::AsKnownExt, check::RegisterReader, withholdings::extender::NameRequirement,
};
use precinto_ports::codes;
use precinto_protocol::{
    aeo::{self, Date, Standing, verdict::Inquiry},
    cbor,
    proof::ISSUER_LEFT,
};
use precinto_records::RecordType;
use precinto_register::{Filter, Order, RegisterState, SortKey};
use precinto_wire::{
    authorizations::{AuthorizationRow, DecisionAnswer},
    ledger::{AsKnown, LoadProgress},
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::rows::RowBuilder,
    error::ApiError,
    http::{
        extract::ApiQuery,
        limits::{DEFAULT_PAGE, MAX_BATCH},
    },
    routes::event_epochs::{check_list_epoch, list_epoch},
    routes::{
        common::{
            fields::{self, FieldError},
            times,
        },
        filters::check_member,
    },
    state::AppState,
};

/// The column by which a list is sorted.
#[derive(Clone, Copy, Default, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
enum SortParam {
    #[default]
    Name,
    Number,
    Member,
    Standing,
    Since,
    ValidUntil,
}

/// The filters, the order and the page of a list.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct RegisterParams {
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
    /// Only authorizations whose last day (UTC) of validity is the effective date, or at most this
    /// number of days later.
    ends_within_days: Option<u32>,
    /// Only the authorizations of the operator with this lookup tag. If the tag is an alias, the
    /// operators that it stands for are included.
    operator: Option<String>,
    /// `true`: only operators on the caller's watch list.
    #[serde(default)]
    watched: bool,
    /// Effective time: a date (its last millisecond in UTC), an RFC 3339 time or Unix time in
    /// milliseconds. Default: the value of `known`, or now if `known` is also absent.
    effective: Option<String>,
    /// Recorded time, in the same formats. Default: all recorded data.
    known: Option<String>,
    /// The column to sort by; default `name`. Authorizations without a name come last. Ties are
    /// sorted by issuer and number.
    #[serde(default)]
    #[param(inline)]
    sort: SortParam,
    /// `true`: the greatest value comes first.
    #[serde(default)]
    descending: bool,
    /// Pagination cursor: `next` from the previous page. Repeat the other parameters. All pages use
    /// the effective and the recorded time of the first page.
    cursor: Option<String>,
    /// Maximum page size: up to 1000, default 50.
    limit: Option<u32>,
}

/// A page of the register.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct RegisterAnswer {
    /// The authorizations.
    authorizations: Vec<RegisterRow>,
    /// Number of matching authorizations in all pages.
    total: usize,
    /// Value of `cursor` for the next page; absent on the last page.
    next: Option<String>,
    /// Whether names are missing because the node is still indexing them.
    indexing: bool,
    /// The progress of the indexes that the node is loading, while `indexing` is true.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    loading: Vec<LoadProgress>,
    /// The next time at which any authorization changes its status without a further transaction,
    /// for example because it expires. Unix time in milliseconds.
    changes_ms: Option<u64>,
    #[serde(flatten)]
    as_of: AsKnown,
}

/// An authorization, with its eligibility for benefits at the border of this node's member.
#[derive(Serialize, ToSchema)]
struct RegisterRow {
    #[serde(flatten)]
    authorization: AuthorizationRow,
    #[serde(flatten)]
    decision: DecisionAnswer,
    /// Whether the operator is on the caller's watch list.
    watched: bool,
}

/// A pagination cursor. `member` and `number` identify the last authorization of the previous page.
/// The cursor contains no operator's name, because it is part of a URL, and proxies log URLs.
#[derive(Encode, Decode)]
struct PageCursor {
    #[n(0)]
    as_of: aeo::AsOf,
    #[n(1)]
    member: String,
    #[n(2)]
    number: String,
    /// Whether company names were available for the first page. This must stay the same for all
    /// later pages, because names can affect the sort order.
    #[n(3)]
    has_names: bool,
    #[n(4)]
    epoch: Option<u32>,
}

/// Lists authorizations in a chosen order, with their names, their eligibility and their total.
///
/// The names in the response are reported to their owners as reads.
#[utoipa::path(
    get, path = "/v1/aeo/register", operation_id = "list_register", tag = "aeo", params(RegisterParams),
    responses((status = 200, description = "One page of results", body = RegisterAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<RegisterParams>,
) -> Result<Json<RegisterAnswer>, ApiError> {
    let limit = params.limit.unwrap_or(DEFAULT_PAGE) as usize;
    if !(1..=MAX_BATCH).contains(&limit) {
        return Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_BATCH}")));
    }
    let bad_cursor =
        || ApiError::parameter("cursor", "must be the `next` value of the previous page");
    let decode_cursor = |text: &String| cbor::decode::<PageCursor>(&hex::decode(text).ok()?).ok();
    let cursor =
        params.cursor.as_ref().map(|it| decode_cursor(it).ok_or_else(bad_cursor)).transpose()?;
    let requested_times = times::parse_as_of(params.effective.as_deref(), params.known.as_deref())?;
    let operator = params.operator.as_deref().map(|it| fields::hash("operator", it));
    let operator = operator.transpose().map_err(FieldError::into_parameter_error)?;
    let mut filter = params.filter().map_err(FieldError::into_parameter_error)?;
    check_member(&*state.node, "member", filter.member).await?;
    let watched = state.member.watch_lists.read(caller.name()).tags();
    let party = state.node.member();

    cursor.iter().try_for_each(|it| check_list_epoch(&*state.node, it.epoch))?;
    let name_requirement = if cursor.as_ref().is_some_and(|it| it.has_names) {
        NameRequirement::Required
    } else {
        NameRequirement::Preferred
    };
    let mut reader = RegisterReader::new(&state.member, &caller, name_requirement).await?;
    if cursor.as_ref().is_some_and(|it| !it.has_names) {
        reader.names = None;
    }
    let RegisterState { height, time_ms } = reader.register.state();
    let register = &**reader.register;
    if cursor.as_ref().is_some_and(|it| it.as_of.recorded_ms > time_ms) {
        let detail = "the previous pages were read at a block that this node has not reached";
        return Err(ApiError::new(codes::NODE_BEHIND, detail).retryable());
    }
    let as_of = reader.as_of(cursor.as_ref().map(|it| it.as_of).or(requested_times));
    let inquiry = Inquiry::new(party, as_of.times());
    if let Some(id) = &params.mra {
        let unknown_mra = || ApiError::parameter("mra", "is not the id of an arrangement");
        filter.mra =
            Some(&register.mras().iter().find(|it| it.id == *id).ok_or_else(unknown_mra)?.terms);
    }
    let today = Date::of_ms(inquiry.as_of.effective_ms);
    filter.last_day_range =
        params.ends_within_days.map(|days| (today, Date(today.0.saturating_add(days))));
    let operator_authorizations =
        operator.map(|tag| register.resolve_authorizations(tag, &inquiry.party, inquiry.as_of));
    let mut operators: Option<BTreeSet<_>> = operator_authorizations
        .map(|authorizations| authorizations.iter().map(|it| it.authorization.operator).collect());
    if params.watched {
        operators =
            Some(operators.map_or_else(|| watched.clone(), |selected| &selected & &watched));
    }
    filter.operators = operators.as_ref();
    let after = cursor.as_ref().map(|it| (&*it.member, &*it.number));
    let order = Order { key: params.sort.into(), descending: params.descending, after };
    let page = register.page(
        (&filter, order, limit),
        (inquiry.as_of, &reader.removals),
        reader.name_index(),
    );
    let page = page.ok_or_else(bad_cursor)?;
    let verdict = |it| inquiry.verdict(std::slice::from_ref(it), register.mras(), &reader.removals);
    let verdicts: Vec<_> = page.authorizations.iter().filter_map(verdict).collect();
    let has_names = reader.names.is_some();
    let changes_ms = register.next_status_change_ms();
    let next = page.authorizations.last().filter(|_| page.has_more).map(|last| {
        let member = last.authorization.member.clone();
        let number = last.authorization.number.clone();
        let epoch = list_epoch(&*state.node);
        let cursor = PageCursor { as_of: inquiry.as_of, member, number, has_names, epoch };
        hex::encode(cbor::encode(&cursor))
    });

    let (names, removals) = reader.finish(page.authorizations.iter());
    let audit_details = json!({ "member": params.member, "standing": params.standing, "mra": params.mra, "operator": params.operator });
    audit.record(names.extend_audit_params(audit_details), height, verdicts.len())?;
    let rows = RowBuilder {
        names: names.report_reads_or_clear(&state.member, &caller).await,
        removals,
        as_of: inquiry.as_of,
    };
    let row = |verdict: aeo::verdict::Verdict| {
        let watched = watched.contains(&verdict.authorization.authorization.operator);
        let (authorization, decision) = rows.verdict(verdict);
        RegisterRow { authorization, decision, watched }
    };
    let authorizations = verdicts.into_iter().map(row).collect();
    let indexing = !has_names && caller.may_read(RecordType::Aeo);
    Ok(Json(RegisterAnswer {
        authorizations,
        total: page.total,
        next,
        indexing,
        loading: state.loading_progress(indexing),
        changes_ms,
        as_of,
    }))
}

impl RegisterParams {
    /// Returns the conditions that do not depend on the register.
    fn filter(&self) -> Result<Filter<'_>, FieldError> {
        // Parse the status only to validate it: the filter keeps it as text. `issuer-left` is valid
        // too, although the enum `Standing` has no such value.
        fields::parse_optional_enum::<Standing>(
            "standing",
            self.standing.as_deref().filter(|it| *it != ISSUER_LEFT),
        )?;
        Ok(Filter {
            member: self.member.as_deref(),
            standing: self.standing.as_deref(),
            aeo_type: fields::parse_optional_enum("type", self.aeo_type.as_deref())?,
            role: fields::parse_optional_enum("role", self.role.as_deref())?,
            ..Filter::default()
        })
    }
}

impl From<SortParam> for SortKey {
    fn from(param: SortParam) -> SortKey {
        match param {
            SortParam::Name => SortKey::Name,
            SortParam::Number => SortKey::Number,
            SortParam::Member => SortKey::Member,
            SortParam::Standing => SortKey::Standing,
            SortParam::Since => SortKey::Since,
            SortParam::ValidUntil => SortKey::ValidUntil,
        }
    }
}
