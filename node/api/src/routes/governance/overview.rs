//! The rules and the history of a channel's governance.

use axum::{Json, extract::State};
use base64ct::{Base64, Encoding};
use precinto_member::as_of::AsOfExt;
use precinto_ports::AppliedStatement;
use precinto_protocol::{
    cbor,
    governance::{Quorum, RootAction},
    limits::NEWEST_VERSION,
};
use precinto_wire::governance::UpgradeDraft;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{is_enabled, upgrade::Upgrade};
use crate::{error::ApiError, http::extract::ApiQuery, model::AsOf, state::AppState};

/// The governance of the channel.
#[derive(Serialize, ToSchema)]
pub(crate) struct GovernanceAnswer {
    /// Whether the channel's governance contract supports proposals.
    enabled: bool,
    /// The active protocol version.
    protocol_version: u32,
    /// The newest protocol version that this node can execute.
    newest_protocol_version: u32,
    /// Number of recoveries so far.
    epoch: u64,
    /// Whether the ledger awaits the signatures of a recovery, and accepts no other call.
    recovery_pending: bool,
    /// The quorum of each kind of decision.
    quorums: Vec<QuorumAnswer>,
    /// Number of members.
    members: usize,
    /// The members that were removed.
    former_members: Vec<FormerMemberAnswer>,
    /// The parameters that are set, sorted by name.
    parameters: Vec<ParameterAnswer>,
    /// The root statements that took effect, oldest first.
    root_statements: Vec<RootStatementAnswer>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// The quorum of one kind of decision.
#[derive(Serialize, ToSchema)]
struct QuorumAnswer {
    /// Name of the quorum's parameter.
    name: &'static str,
    /// Percentage of the members; null for the default of two thirds.
    #[schema(required = true)]
    percent: Option<u64>,
    /// Number of the current members that make the quorum.
    needed: usize,
}

/// A member that was removed.
#[derive(Serialize, ToSchema)]
struct FormerMemberAnswer {
    /// Id of the member.
    id: String,
    /// Official name.
    name: String,
    /// ISO 3166-1 alpha-2 code.
    country: String,
    /// Ledger time of the removal, Unix time in milliseconds.
    removed_ms: u64,
}

/// A parameter of the channel.
#[derive(Serialize, ToSchema)]
struct ParameterAnswer {
    /// Name of the parameter.
    name: String,
    /// Value of the parameter.
    value: u64,
}

/// A decision that members signed with their root keys.
#[derive(Serialize, ToSchema)]
struct RootStatementAnswer {
    /// `enable`, `recover`, `repair` or `replace-root`.
    action: &'static str,
    /// The epoch in which the statement was signed.
    epoch: u64,
    /// Size of the log at the statement's checkpoint.
    size: u64,
    /// Root of that log.
    root: String,
    /// The members that signed.
    members: Vec<String>,
    /// For a recovery, the number of transactions discarded from the Raft log of the node that
    /// drafted the statement. 0 for other actions.
    cut_off: u64,
    /// Height of the block that recorded the statement.
    height: u64,
    /// Ledger time of that block, Unix time in milliseconds.
    time_ms: u64,
}

impl From<AppliedStatement> for RootStatementAnswer {
    fn from(applied: AppliedStatement) -> RootStatementAnswer {
        let statement = &applied.signed.statement;
        let discarded_transactions = match &statement.action {
            RootAction::Recover(recovery) => recovery.cut_off,
            _ => 0,
        };
        RootStatementAnswer {
            action: statement.action.name(),
            epoch: statement.checkpoint.epoch,
            size: statement.checkpoint.size,
            root: statement.checkpoint.root.to_hex(),
            members: applied.signed.signers(),
            cut_off: discarded_transactions,
            height: applied.height,
            time_ms: applied.time_ms,
        }
    }
}

/// Returns the channel's protocol version, quorums, parameters, former members and root statements.
#[utoipa::path(
    get, path = "/v1/governance", operation_id = "show_governance", tag = "governance",
    responses((status = 200, description = "The governance of the channel", body = GovernanceAnswer)),
)]
pub(crate) async fn show(State(app): State<AppState>) -> Result<Json<GovernanceAnswer>, ApiError> {
    let state = app.governance.state().await?;
    let mut statements = app.governance.root_statements().await?;
    statements.retain(|it| it.height <= state.height);
    let configuration = &state.configuration;
    let members = configuration.members.len();
    let quorums = Quorum::ALL.iter().map(|quorum| QuorumAnswer {
        name: quorum.name(),
        percent: configuration.parameter(quorum.name()),
        needed: configuration.needed(*quorum, members),
    });
    let former = configuration.former.iter().map(|former| FormerMemberAnswer {
        id: former.member.id.clone(),
        name: former.member.name.clone(),
        country: former.member.country.clone(),
        removed_ms: former.removed_ms,
    });
    let parameters = configuration
        .parameters
        .iter()
        .map(|it| ParameterAnswer { name: it.name.clone(), value: it.value });
    Ok(Json(GovernanceAnswer {
        enabled: is_enabled(configuration),
        protocol_version: configuration.protocol,
        newest_protocol_version: NEWEST_VERSION,
        epoch: state.checkpoint.epoch,
        recovery_pending: state.recovery_pending,
        quorums: quorums.collect(),
        members,
        former_members: former.collect(),
        parameters: parameters.collect(),
        root_statements: statements.into_iter().map(RootStatementAnswer::from).collect(),
        as_of: AsOf::new(&*app.node, state.height, state.time_ms),
    }))
}

/// The optional parts of the configuration. Unknown parameters are ignored, as released clients
/// may rely on that.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ConfigurationParams {
    /// Whether to draft the proposal that upgrades the channel to this node's release.
    upgrade: Option<bool>,
}

/// The channel's configuration, for tools that draft requests and root statements.
#[derive(Serialize, ToSchema)]
pub(crate) struct ConfigurationAnswer {
    /// Members, nodes, contracts, parameters and signers: CBOR in base64.
    configuration: String,
    /// The log's size and root, at the same height as `configuration`.
    checkpoint: LogEndAnswer,
    /// The upgrade to this node's release; present if it was requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    upgrade: Option<UpgradeDraft>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// The end of the log.
#[derive(Serialize, ToSchema)]
struct LogEndAnswer {
    /// Number of recoveries so far.
    epoch: u64,
    /// Number of leaves.
    size: u64,
    /// Root of the log.
    root: String,
}

/// Returns the channel's encoded configuration, and the log's size and root at the same height.
#[utoipa::path(
    get, path = "/v1/governance/configuration", operation_id = "show_configuration", tag = "governance",
    params(ConfigurationParams),
    responses((status = 200, description = "The configuration", body = ConfigurationAnswer)),
)]
pub(crate) async fn configuration(
    State(app): State<AppState>,
    ApiQuery(params): ApiQuery<ConfigurationParams>,
) -> Result<Json<ConfigurationAnswer>, ApiError> {
    let state = app.governance.state().await?;
    let upgrade = match params.upgrade {
        Some(true) => Some(Upgrade::find(&app, &state).await?.draft(&app)?),
        _ => None,
    };
    let log_end = &state.checkpoint;
    Ok(Json(ConfigurationAnswer {
        configuration: Base64::encode_string(&cbor::encode(&state.configuration)),
        checkpoint: LogEndAnswer {
            epoch: log_end.epoch,
            size: log_end.size,
            root: log_end.root.to_hex(),
        },
        upgrade,
        as_of: AsOf::new(&*app.node, state.height, state.time_ms),
    }))
}
