//! Aliases: declarations that another identifier refers to an operator.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_member::lookup::Operator;
use precinto_ports::NodePort;
use precinto_protocol::aeo::{Alias, DeclareAlias, RetireAlias, query::AliasesQuery};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use super::{commands::ROLE, fields::parse_operator, forms::aeo_call, queries::read_operator};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::aeo::AliasAnswer,
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    model::{AsOf, ConsistencyParam, WaitParams},
    routes::common::{
        calls::{CommandResult, Submitted, query_aeo, submit_and_wait},
        fields::{self, FieldError},
        times,
    },
};

/// An operator identifier in its usual written form.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct IdentifierForm {
    /// Identifier scheme.
    #[schema(example = "duns")]
    scheme: String,
    /// The identifier. Spaces, hyphens, dots and slashes are ignored.
    #[schema(example = "15-048-3782")]
    identifier: String,
}

impl IdentifierForm {
    pub(in crate::routes) fn read(&self, node: &dyn NodePort) -> Result<Operator, FieldError> {
        parse_operator(node, &self.scheme, &self.identifier)
    }
}

/// An alias declaration: a statement that another identifier refers to an operator.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AliasForm {
    /// The alias: the operator's other identifier.
    alias: IdentifierForm,
    /// The identifier under which the operator was authorized.
    operator: IdentifierForm,
    /// Alias mode. `receiver`: this member translates a partner's identifier for its own use only.
    /// The other modes are for the member that granted the authorization: `sender` (the member
    /// translates into a partner's identifier), `adopted` (a partner assigned the identifier) or
    /// `common` (both members use the identifier).
    #[schema(example = "common")]
    mode: String,
    /// Whether the member's law makes the alias public. If false, the alias is never written to the
    /// ledger.
    #[serde(default)]
    publish: bool,
}

/// An alias declaration to retire.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RetireForm {
    /// The alias: the operator's other identifier.
    alias: IdentifierForm,
    /// The identifier under which the operator was authorized.
    operator: IdentifierForm,
}

/// Declares an alias for an operator, on behalf of the caller's member.
#[utoipa::path(
    post, path = "/v1/aeo/aliases", operation_id = "declare_alias", tag = "aeo", params(WaitParams), request_body = AliasForm,
    responses(Submitted),
)]
pub(crate) async fn declare(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<AliasForm>,
) -> CommandResult {
    let officer = caller.acting_as(ROLE, &node.channel())?;
    let alias = form.alias.read(&*node)?;
    let args = DeclareAlias {
        alias: alias.tag,
        operator: form.operator.read(&*node)?.tag,
        mode: fields::parse_enum("mode", &form.mode)?,
        identifier: alias.into_public_identifier(form.publish),
    };
    submit_and_wait(&*node, officer, &wait, aeo_call("declare-alias", &args)).await
}

/// Retires an alias that the caller's member declared.
///
/// The declaration no longer resolves the alias to the operator.
#[utoipa::path(
    post, path = "/v1/aeo/aliases/retire", operation_id = "retire_alias", tag = "aeo", params(WaitParams), request_body = RetireForm,
    responses(Submitted),
)]
pub(crate) async fn retire(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<RetireForm>,
) -> CommandResult {
    let officer = caller.acting_as(ROLE, &node.channel())?;
    let alias = form.alias.read(&*node)?.tag;
    let operator = form.operator.read(&*node)?.tag;
    submit_and_wait(
        &*node,
        officer,
        &wait,
        aeo_call("retire-alias", &RetireAlias { alias, operator }),
    )
    .await
}

/// The recorded time and the read consistency of a list of aliases.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct AliasesParams {
    /// Recorded time: only data that the ledger had recorded by this time is used. Format: a date
    /// (its last millisecond in UTC), an RFC 3339 time or Unix time in milliseconds. Default: now.
    known: Option<String>,
    /// Read consistency: `local` (default) or `linearizable`.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// The alias declarations for an operator.
#[derive(Serialize, ToSchema)]
pub(crate) struct AliasesAnswer {
    /// Lookup tag of the operator.
    operator: String,
    /// The declarations, including retired ones, sorted by member and alias.
    aliases: Vec<AliasAnswer>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// Lists all alias declarations for an operator.
#[utoipa::path(
    get, path = "/v1/aeo/operators/{scheme}/{identifier}/aliases", operation_id = "operator_aliases", tag = "aeo",
    params(
        ("scheme" = String, Path, description = "Identifier scheme"),
        ("identifier" = String, Path, description = "The identifier, percent-encoded; separators are ignored"),
        AliasesParams,
    ),
    responses((status = 200, description = "The alias declarations", body = AliasesAnswer)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
    audit: ReadAudit,
    ApiPath((scheme, identifier)): ApiPath<(String, String)>,
    ApiQuery(params): ApiQuery<AliasesParams>,
) -> Result<Json<AliasesAnswer>, ApiError> {
    let operator = read_operator(&*node, &scheme, &identifier)?.tag;
    let known_ms = times::parse_known_ms(params.known.as_deref())?;
    let query = AliasesQuery { operator };
    let (aliases, as_of): (Vec<Alias>, _) =
        query_aeo(&*node, "aliases", &query, params.consistency).await?;
    audit.record(json!({ "operator": operator.to_hex() }), as_of.height, aliases.len())?;
    let at_ms = known_ms.min(as_of.time_ms);
    let aliases = aliases.into_iter().filter_map(|alias| AliasAnswer::as_known(alias, at_ms));
    Ok(Json(AliasesAnswer { operator: operator.to_hex(), aliases: aliases.collect(), as_of }))
}
