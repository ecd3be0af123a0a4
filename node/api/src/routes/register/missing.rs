//! The member's authorizations that are missing from an import file.

use axum::{
    Json,
    extract::{FromRequest, Request, State},
};
use precinto_import::aeo::{Completeness, MissingAuthorizations};
use precinto_member::{
    as_of::AsKnownExt, check::RegisterReader, withholdings::extender::NameRequirement,
};
use precinto_protocol::aeo::{StandingAuthorization, query::NumberQuery};
use precinto_wire::authorizations::AuthorizationRow;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::rows::{RowBuilder, audit_summary},
    error::ApiError,
    http::{extract::ApiJson, limits::MAX_BATCH},
    model::ConsistencyParam,
    routes::{
        aeo::fields::parse_number,
        common::{calls::query_aeo, fields::parse_optional_enum},
        imports::{ImportProblemAnswer, Slot},
    },
    state::AppState,
};

/// The authorization numbers in an import file.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MissingForm {
    /// The authorization number of every row that could be read.
    #[schema(example = json!(["UY-OEC-0001"]))]
    numbers: Vec<String>,
    /// Number of rows that could not be read. If there are any, nothing is suspended.
    #[serde(default)]
    unread_rows: usize,
    /// Whether the file has only additions or changes: the field `partial` of its preview. If true,
    /// nothing is suspended.
    #[serde(default)]
    partial: bool,
    /// Return the requests that suspend the missing authorizations, with this reason class.
    suspend_missing: Option<String>,
    /// The number of suspensions that the user has confirmed after the problem `truncated-list`.
    expect_missing: Option<usize>,
}

/// The authorizations that are missing from an import file.
#[derive(Serialize, ToSchema)]
pub(crate) struct MissingAnswer {
    /// The member's valid, not yet valid and suspended authorizations that are missing from the
    /// file, sorted by number. Only the first 1000 include names.
    authorizations: Vec<MissingRow>,
    /// Number of the member's authorizations that are valid or not yet valid.
    in_force: usize,
    /// Present if `suspend_missing` was set but the node returns no suspension requests. The code
    /// is `truncated-list`, `unread-rows` or `partial-list`.
    #[serde(skip_serializing_if = "Option::is_none")]
    problem: Option<ImportProblemAnswer>,
}

/// An authorization that is missing from an import file.
#[derive(Serialize, ToSchema)]
struct MissingRow {
    #[serde(flatten)]
    authorization: AuthorizationRow,
    /// The row of `POST /v1/aeo/authorizations/batch` that suspends the authorization.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    request: Option<Value>,
}

/// Lists the authorizations of the caller's member that are missing from an import file.
///
/// The request changes nothing. A file is considered truncated if it lacks more than half of the
/// authorizations in force, or if it lacks both more than three and more than a tenth of them.
#[utoipa::path(
    post, path = "/v1/aeo/authorizations/missing", operation_id = "missing_authorizations", tag = "imports",
    request_body = MissingForm,
    responses((status = 200, description = "The missing authorizations", body = MissingAnswer)),
)]
pub(crate) async fn missing(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    request: Request,
) -> Result<Json<MissingAnswer>, ApiError> {
    // The body may be as large as an import file, so the request needs an import slot.
    let slot = Slot::take(&state).await?;
    let ApiJson::<MissingForm>(form) =
        slot.receive_body(ApiJson::from_request(request, &state)).await?;
    let completeness = Completeness {
        suspension_reason: parse_optional_enum("suspend_missing", form.suspend_missing.as_deref())?,
        confirmed_count: form.expect_missing,
        unread_rows: form.unread_rows,
        is_partial: form.partial,
    };
    let numbers = slot
        .run(move || {
            Ok(form.numbers.iter().map(|it| parse_number(it)).collect::<Result<Vec<_>, _>>()?)
        })
        .await?;
    // Run a linearizable query and discard its result. Afterwards, this node's state includes every
    // change that was committed before the request.
    let barrier_query =
        NumberQuery { member: state.node.member(), number: "0".into(), as_of: None };
    query_aeo::<_, Option<StandingAuthorization>>(
        &*state.node,
        "number",
        &barrier_query,
        ConsistencyParam::Linearizable,
    )
    .await?;
    let reader = RegisterReader::new(&state.member, &caller, NameRequirement::Preferred).await?;
    let compare = move || {
        Ok((
            MissingAuthorizations::find(
                &numbers,
                reader.register.issued_by(&barrier_query.member),
                completeness,
            ),
            reader,
        ))
    };
    let (MissingAuthorizations { authorizations, in_force_count, refusal }, reader) =
        slot.run(compare).await?;
    let as_of = reader.as_of(None).times();
    let height = reader.register.state().height;
    let shown_with_names =
        || authorizations.iter().take(MAX_BATCH).map(|(authorization, _)| authorization);
    let (names, removals) = reader.finish(shown_with_names());
    audit.record(
        names.extend_audit_params(audit_summary(shown_with_names())),
        height,
        authorizations.len(),
    )?;
    let rows = RowBuilder {
        names: names.report_reads_or_clear(&state.member, &caller).await,
        removals,
        as_of,
    };
    let row =
        |(standing, request)| MissingRow { authorization: rows.authorization(standing), request };
    let authorizations = authorizations.into_iter().map(row).collect();
    Ok(Json(MissingAnswer {
        authorizations,
        in_force: in_force_count,
        problem: refusal.map(Into::into),
    }))
}
