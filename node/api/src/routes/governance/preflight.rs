//! The pre-flight check of a proposal or of a node's replacement: what would go wrong if it took
//! effect now.

use axum::{Json, extract::State};
use precinto_ports::{GovernanceState, NodeView, PendingSeal, codes};
use precinto_protocol::{
    governance::{Configuration, Objection, Proposal, code},
    identity::NodeId,
    registry::NodeRole,
};
use serde::Serialize;
use utoipa::ToSchema;

use super::{
    answers::ProposalWarning,
    cautions::{NO_FAULT_TOLERANCE, NodeContext},
};
use crate::{error::ApiError, http::extract::ApiPath, state::AppState};

/// The pre-flight check of a node's replacement.
#[derive(Serialize, ToSchema)]
pub(crate) struct ReplacementAnswer {
    /// The problems that replacing the node now would cause, as the responding node sees them.
    warnings: Vec<ProposalWarning>,
    /// Consequences that do not block the change.
    cautions: Vec<ProposalWarning>,
}

/// Checks whether the replacement of a node would stop new proofs, or lose the ledger's history.
#[utoipa::path(
    get, path = "/v1/nodes/{id}/replacement", operation_id = "preview_replacement", tag = "governance",
    params(("id" = u64, Path, description = "Id of the node")),
    responses((status = 200, description = "The warnings", body = ReplacementAnswer)),
)]
pub(crate) async fn replacement(
    State(app): State<AppState>,
    ApiPath(id): ApiPath<u64>,
) -> Result<Json<ReplacementAnswer>, ApiError> {
    let state = app.governance.state().await?;
    let mut after = state.configuration.clone();
    let node = after.nodes.iter_mut().find(|it| it.id == id && it.is_active());
    let not_found = || ApiError::new("unknown-node", format!("node {id} is not an active node"));
    node.ok_or_else(not_found)?.retired_ms = Some(state.time_ms);
    let before = &state.configuration;
    let context = NodeContext::read(&app).await?;
    let mut cautions = context.cautions(before, &after);
    for caution in cautions.iter_mut().filter(|it| it.code == NO_FAULT_TOLERANCE) {
        caution.message += ". This lasts until the successor has taken the node's place";
    }
    let [warnings, cautions] = [retirement_warnings(before, &after, &context), cautions]
        .map(|objections| objections.into_iter().map(Into::into).collect());
    Ok(Json(ReplacementAnswer { warnings, cautions }))
}

/// Returns the warnings about a pending proposal.
pub(super) fn warnings(
    proposal: &Proposal,
    state: &GovernanceState,
    context: &NodeContext,
) -> Vec<Objection> {
    if !proposal.is_pending() {
        return Vec::new();
    }
    if let Some(id) = proposal.terms.cancels().iter().find(|id| !state.pending.contains(id)) {
        let message = format!("proposal {id} is closed, so it can no longer be cancelled");
        return vec![Objection { code: code::PROPOSAL_CONFLICT, message }];
    }
    let before = &state.configuration;
    match proposal.effect(before, state.time_ms) {
        Ok(after) => {
            let quorum_warning =
                quorum_loss_warning(before, &after, &connected_node_ids(&context.nodes));
            quorum_warning.into_iter().chain(retirement_warnings(before, &after, context)).collect()
        }
        Err(conflict) => vec![conflict],
    }
}

/// Refuses a proposal that has a warning. The error lists all warnings, because `force` overrides
/// all of them.
pub(super) async fn check(
    app: &AppState,
    proposal: &Proposal,
    state: &GovernanceState,
) -> Result<(), ApiError> {
    let join = |first: Objection, next: Objection| Objection {
        message: format!("{first}. Also, {next}"),
        ..first
    };
    let combined_warning =
        warnings(proposal, state, &NodeContext::read(app).await?).into_iter().reduce(join);
    combined_warning.map_or(Ok(()), |it| Err(it.into()))
}

fn connected_node_ids(nodes: &[NodeView]) -> Vec<NodeId> {
    nodes.iter().filter(|it| it.connected).map(|it| it.node.id).collect()
}

fn retirement_warnings(
    before: &Configuration,
    after: &Configuration,
    context: &NodeContext,
) -> Vec<Objection> {
    seal_warning(before, after, &connected_node_ids(&context.nodes))
        .into_iter()
        .chain(history_loss_warning(after, &context.nodes))
        .chain(context.lost_channel_warnings(before, after))
        .collect()
}

/// Warns if too few connected signers remain to seal a retirement. Retiring a signer changes the
/// signer set, and the old set must sign that handover (the seal). The retired node itself can no
/// longer sign.
fn seal_warning(
    before: &Configuration,
    after: &Configuration,
    connected: &[NodeId],
) -> Option<Objection> {
    let is_being_retired =
        |id| before.node(id).map(|it| it.is_active()) != after.node(id).map(|it| it.is_active());
    let PendingSeal { needed, signing, offline, .. } =
        PendingSeal::for_configuration(after, connected);
    if signing.len() >= needed || !before.signers.nodes().any(|it| is_being_retired(it.node)) {
        return None;
    }
    let offline = if offline.is_empty() {
        String::new()
    } else {
        format!(" (not connected: {})", offline.join(", "))
    };
    let has_only_node_keys = before.signers.nodes().count() == before.signers.signers.len();
    let remedy = match has_only_node_keys {
        true => "The signer set has no root keys yet that could complete the seal",
        false => {
            "If you force the change, members must complete the seal with `precinto root seal`"
        }
    };
    let message = format!(
        "the nodes of only {} of the {needed} required members could seal this change{offline}, so no new proofs could be \
         created. {remedy}",
        signing.len()
    );
    Some(Objection { code: code::WOULD_LOSE_QUORUM, message })
}

/// Warns if no remaining node would hold the whole history. A node that is not connected does not
/// count, because its disk might be lost too.
fn history_loss_warning(after: &Configuration, nodes: &[NodeView]) -> Option<Objection> {
    let stays = |view: &&NodeView| after.node(view.node.id).is_none_or(|node| node.is_active());
    let (staying, leaving): (Vec<_>, Vec<_>) =
        nodes.iter().filter(|it| it.node.is_active()).partition(stays);
    if staying.iter().any(|it| it.connected && it.history_from == Some(0)) {
        return None;
    }
    let history_holder = leaving.iter().find(|it| it.history_from.is_none_or(|from| from == 0))?;
    let message = format!(
        "without node {}, no connected node would hold the whole history, which audits and receipts need",
        history_holder.node.id
    );
    Some(Objection { code: codes::WOULD_LOSE_HISTORY, message })
}

/// Warns if the current or the remaining voters would lack a connected majority.
///
/// The current voters must commit the change. A voter that the change demotes still helps with
/// that, but a retired voter stops immediately. A node that the change promotes is not counted
/// among the remaining voters: it votes only once it has caught up, and the departing voters may
/// have left by then.
fn quorum_loss_warning(
    before: &Configuration,
    after: &Configuration,
    connected: &[NodeId],
) -> Option<Objection> {
    let role = |configuration: &Configuration, id: NodeId| {
        configuration.node(id).filter(|it| it.is_active()).map(|it| it.role)
    };
    let current_voters: Vec<NodeId> = before.membership.voters.iter().copied().collect();
    if current_voters.iter().all(|id| role(before, *id) == role(after, *id)) {
        return None;
    }
    let remaining_voters: Vec<NodeId> = current_voters
        .iter()
        .copied()
        .filter(|id| role(after, *id) == Some(NodeRole::Voter))
        .collect();
    [("current", current_voters), ("remaining", remaining_voters)].into_iter().find_map(|(name, group)| {
        let (online, offline): (Vec<NodeId>, Vec<NodeId>) = group
            .iter()
            .copied()
            .filter(|id| role(after, *id).is_some())
            .partition(|id| connected.contains(id));
        let offline: Vec<String> = offline.iter().map(|id| format!("node {id}")).collect();
        (2 * online.len() <= group.len()).then(|| Objection {
            code: code::WOULD_LOSE_QUORUM,
            message: format!(
                "after this change, only {} of the {} {name} voters would be connected, so the channel would stop; \
                 not connected: {}",
                online.len(),
                group.len(),
                offline.join(", ")
            ),
        })
    })
}
