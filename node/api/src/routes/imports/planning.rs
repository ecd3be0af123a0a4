//! Plans rows that a client has parsed itself, so that an import file can have any size.

use axum::{Json, extract::State};
use precinto_import::aeo::{FirstDayChoice, PlanOptions, Row, wco};
use precinto_ports::codes;
use precinto_protocol::aeo::ReasonClass;
use serde::{Deserialize, Serialize};
use serde_json::{json, value::RawValue};
use utoipa::ToSchema;

use super::{
    answers::{ImportRowAnswer, Rows},
    planner::plan_all,
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::extract::ApiJson,
    routes::{common::fields::parse_enum, transactions::check_count},
    state::AppState,
};

/// Rows of a list of authorizations.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PlanForm {
    /// 1 to 1000 rows, each with a different authorization number.
    #[schema(value_type = Vec<PlanRow>)]
    rows: Vec<Box<RawValue>>,
    /// Apply the statuses of the rows, and record this reason class. If omitted, a row whose status
    /// differs from the ledger has an error.
    statuses: Option<String>,
    /// Let a row return to the terms of an earlier version.
    #[serde(default)]
    restore: bool,
    /// Report differing terms and names, but return no request that amends them.
    #[serde(default)]
    no_amend: bool,
    /// Selects how to treat a row that changes the first day of validity, but is not clearly a
    /// renewal. `renew` renews the authorization, and `correct` corrects a mistyped date. If
    /// omitted, such a row is a conflict.
    first_day: Option<String>,
    /// The reason class that the client passes to `POST /v1/aeo/authorizations/missing`. With this
    /// option, an authorization that was suspended because an earlier list lacked it is reinstated
    /// when a row lists it again.
    suspend_missing: Option<String>,
    /// The sender of the XML message that has the rows. Another administration's message is refused
    /// with `partner-message`.
    sender: Option<String>,
}

/// A row of a list.
#[derive(ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(dead_code, reason = "describes `precinto_import::aeo::ListedRow` in the API's document")]
pub(crate) struct PlanRow {
    /// Line of the row in the client's file, which the response repeats.
    #[schema(example = 2)]
    line: u64,
    /// Position among the rows, if rows share a line.
    position: Option<u32>,
    /// Scheme of the operator's identifier.
    #[schema(example = "uy-rut")]
    scheme: Option<String>,
    /// The operator's identifier.
    #[schema(example = "214033020011")]
    identifier: Option<String>,
    /// Whether to accept a Mexican RFC (tax identifier) whose check digit is wrong.
    accept_irregular_rfc: Option<bool>,
    /// The operator's lookup tag. Required if the row has no identifier; such a row is only
    /// compared with the ledger.
    operator: Option<String>,
    /// Authorization number.
    #[schema(example = "UY-OEC-0001")]
    number: String,
    /// AEO types: `AEOC`, `AEOS` or both.
    #[schema(example = json!(["AEOC"]))]
    types: Vec<String>,
    /// The operator's roles in the supply chain.
    #[schema(example = json!(["importer"]))]
    roles: Vec<String>,
    /// First day (UTC) of validity.
    #[schema(format = Date, example = "2026-01-01")]
    valid_from: String,
    /// Last day (UTC) of validity. If absent, the authorization has no end date.
    #[schema(format = Date, example = "2028-12-31")]
    valid_until: Option<String>,
    /// Whether the holder consents to benefits abroad. If absent, a known authorization keeps its
    /// value, and a new one has `false`.
    consent: Option<bool>,
    /// Whether the identifier is on the ledger in plaintext. If absent, a known authorization keeps
    /// its value, and a new one has `false`.
    publish: Option<bool>,
    /// The status that the list states.
    status: Option<PlanStatus>,
    /// The user's decision on a row with the error `status-undated`: `reinstate` or
    /// `keep-suspended`.
    #[schema(example = "keep-suspended")]
    decision: Option<String>,
    /// The operator's legal name.
    name: Option<String>,
    /// Whether the list's format truncates long names. If so, a prefix of the recorded name counts
    /// as a match.
    name_may_be_cut: Option<bool>,
    /// The registered address, for a new `aeo` record.
    address: Option<PlanAddress>,
}

/// The status that a list states.
#[derive(ToSchema)]
#[serde(deny_unknown_fields)]
#[expect(dead_code, reason = "part of `PlanRow`")]
pub(crate) struct PlanStatus {
    /// `valid`, `suspended`, `expired` or `ended`.
    #[schema(example = "valid")]
    value: String,
    /// The time at which the status began, Unix time in milliseconds.
    since_ms: Option<u64>,
    /// The day (UTC) on which the status began, if the list has no time.
    #[schema(format = Date)]
    since_day: Option<String>,
    /// Whether the list has an unreadable date for the status. A change of status is then refused.
    since_unreadable: Option<bool>,
    /// Heading of the status column, for use in error messages.
    column: Option<String>,
    /// The original text of the status in the list, for use in error messages.
    text: Option<String>,
}

/// A registered address.
#[derive(ToSchema)]
#[expect(dead_code, reason = "part of `PlanRow`")]
pub(crate) struct PlanAddress {
    /// Name of the city.
    city: String,
    /// ISO 3166-1 code of the country.
    #[schema(example = "UY")]
    country: String,
}

/// The plans of the rows.
#[derive(Serialize, ToSchema)]
pub(crate) struct PlanAnswer {
    /// One plan for each row, in the order of the request, without `understood`.
    rows: Vec<ImportRowAnswer>,
}

/// Reads the options that the plan and the preview have in common.
pub(super) fn parse_options(
    [statuses, suspend_missing, first_day]: [Option<String>; 3],
    restore: bool,
    no_amend: bool,
) -> Result<PlanOptions, ApiError> {
    let parse_reason = |field, text: Option<String>| {
        text.map(|it| parse_enum::<ReasonClass>(field, &it)).transpose()
    };
    let first_day = match first_day.as_deref() {
        None => None,
        Some("renew") => Some(FirstDayChoice::Renew),
        Some("correct") => Some(FirstDayChoice::Correct),
        Some(_) => return Err(ApiError::field("first_day", "must be renew or correct")),
    };
    let status_reason = parse_reason("statuses", statuses)?;
    let suspend_missing = parse_reason("suspend_missing", suspend_missing)?;
    Ok(PlanOptions { status_reason, restore, no_amend, first_day, suspend_missing })
}

/// Refuses an XML message that another administration sent. Importing the message would grant that
/// partner's authorizations a second time, in this member's name.
pub(super) async fn check_sender(state: &AppState, sender: Option<&str>) -> Result<(), ApiError> {
    let Some(sender) = sender else { return Ok(()) };
    let member_id = state.node.member();
    let Some(member) = state.node.members().await?.into_iter().find(|it| it.id == member_id) else {
        return Ok(());
    };
    if wco::is_sent_by(sender, &member.id, &member.country) {
        return Ok(());
    }
    let detail = format!(
        "the message is from {sender:?}, so it is not a list of {member_id} ({})",
        member.country
    );
    Err(ApiError::new(codes::PARTNER_MESSAGE, detail))
}

/// Plans the import of rows of a list of authorizations.
///
/// The request changes nothing. The node applies the same rules as in the preview of a file, and
/// simulates the first request of each row. Changes to company names are planned only if the caller
/// has the role `officer`.
#[utoipa::path(
    post, path = "/v1/aeo/authorizations/plan", operation_id = "plan_authorizations", tag = "imports",
    request_body = PlanForm,
    responses((status = 200, description = "The plan of each row", body = PlanAnswer)),
)]
pub(crate) async fn plan(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiJson(form): ApiJson<PlanForm>,
) -> Result<Json<PlanAnswer>, ApiError> {
    check_count(form.rows.len())?;
    let options = parse_options(
        [form.statuses, form.suspend_missing, form.first_day],
        form.restore,
        form.no_amend,
    )?;
    check_sender(&state, form.sender.as_deref()).await?;
    let parse_row = |(index, row): (usize, &RawValue)| {
        serde_json::from_str::<Row>(row.get())
            .map_err(|error| ApiError::field("rows", format!("row {}: {error}", index + 1)))
    };
    let import_rows = form
        .rows
        .iter()
        .map(|it| &**it)
        .enumerate()
        .map(parse_row)
        .collect::<Result<Vec<Row>, _>>()?;
    let mut seen_numbers = std::collections::BTreeSet::new();
    if let Some(row) = import_rows.iter().find(|it| !seen_numbers.insert(&it.number)) {
        return Err(ApiError::field("rows", format!("two rows have the number {}", row.number)));
    }
    let mut rows = Rows::default();
    plan_all(&state, &caller, &import_rows, options, &mut rows).await?;
    rows.iter_mut().for_each(|it| it.understood = None);
    audit.record(
        json!({ "kind": "authorizations", "rows": import_rows.len() }),
        None,
        import_rows.len(),
    )?;
    Ok(Json(PlanAnswer { rows: rows.into_vec() }))
}
