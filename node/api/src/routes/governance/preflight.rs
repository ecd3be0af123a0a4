//! The pre-flight check of a proposal: what would go wrong if it took effect now.

use precinto_protocol::{
    governance::{Configuration, Objection, Proposal, code},
    identity::NodeId,
    registry::NodeRole,
};

use crate::{
    error::ApiError,
    governance::GovernanceState,
    port::{NodeError, NodePort},
};

/// Returns the nodes to which this node is connected, and this node.
pub(super) async fn connected(node: &dyn NodePort) -> Result<Vec<NodeId>, NodeError> {
    Ok(node.nodes().await?.iter().filter(|it| it.connected).map(|it| it.node.id).collect())
}

/// Returns the warning about a pending proposal, if there is one.
pub(super) fn warning(
    proposal: &Proposal,
    state: &GovernanceState,
    connected: &[NodeId],
) -> Option<Objection> {
    if !proposal.is_pending() {
        return None;
    }
    match proposal.effect(&state.configuration, state.time_ms) {
        Ok(after) => lost_quorum(&state.configuration, &after, connected),
        Err(conflict) => Some(conflict),
    }
}

/// Refuses a proposal that has a warning.
pub(super) async fn check(
    node: &dyn NodePort,
    proposal: &Proposal,
    state: &GovernanceState,
) -> Result<(), ApiError> {
    warning(proposal, state, &connected(node).await?).map_or(Ok(()), |it| Err(it.into()))
}

/// A retired voter stops immediately, whereas a demoted voter still helps the old group to commit the change. A promoted
/// node does not count, because it may catch up only after the others have left.
fn lost_quorum(
    before: &Configuration,
    after: &Configuration,
    connected: &[NodeId],
) -> Option<Objection> {
    let role = |configuration: &Configuration, id: NodeId| {
        configuration.node(id).filter(|it| it.is_active()).map(|it| it.role)
    };
    let old: Vec<NodeId> = before.membership.voters.iter().copied().collect();
    if old.iter().all(|id| role(before, *id) == role(after, *id)) {
        return None;
    }
    let new: Vec<NodeId> =
        old.iter().copied().filter(|id| role(after, *id) == Some(NodeRole::Voter)).collect();
    [("current", old), ("remaining", new)].into_iter().find_map(|(name, group)| {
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
