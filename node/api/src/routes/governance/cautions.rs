//! Consequences of a change that members should know, but that do not block the change.

use std::collections::BTreeMap;

use precinto_ports::{GovernanceState, NodeView};
use precinto_protocol::{
    governance::{Configuration, Objection, Proposal, code},
    identity::MemberId,
    limits::GOVERNED_VERSION,
    registry::{NodeRole, SignerSet, parameter},
};

use crate::{error::ApiError, state::AppState};

pub(super) const NO_FAULT_TOLERANCE: &str = "no-fault-tolerance";
const STOPS_CHANNEL: &str = "stops-channel";
const RECORDS_STAY: &str = "records-stay";
const STAYS_IN_CHANNEL: &str = "stays-in-channel";

/// The facts outside the channel's ledger that this node uses to assess a change.
pub(super) struct NodeContext {
    pub(super) nodes: Vec<NodeView>,
    /// The node's additional channels, by name; empty unless the change is for the channel `main`.
    /// A node that is retired in `main` stops serving these channels too.
    channels: Vec<(String, Configuration)>,
    /// For each member that a pending proposal removes, the number of that member's records that
    /// this node holds.
    copy_counts: BTreeMap<MemberId, u64>,
}

impl NodeContext {
    pub(super) async fn read(app: &AppState) -> Result<NodeContext, ApiError> {
        let mut channels = Vec::new();
        if app.channel_registry.main().is_some_and(|it| it.node.channel() == app.node.channel()) {
            for (name, channel) in app.additional_channels() {
                // Skip a channel that cannot be read, so that it does not block the governance of
                // `main`. `/v1/channels/differences` reports such channels.
                if let Some(channel) = channel
                    && let Ok(state) = channel.governance.state().await
                {
                    channels.push((name, state.configuration));
                }
            }
        }
        Ok(NodeContext { nodes: app.node.nodes().await?, channels, copy_counts: BTreeMap::new() })
    }

    /// Like [`NodeContext::read`], and also counts the records of each member that one of the
    /// proposals removes.
    pub(super) async fn read_for_proposals(
        app: &AppState,
        proposals: &[Proposal],
        state: &GovernanceState,
    ) -> Result<NodeContext, ApiError> {
        let mut context = NodeContext::read(app).await?;
        let before = &state.configuration;
        for after in proposals
            .iter()
            .filter(|it| it.is_pending())
            .flat_map(|it| it.effect(before, state.time_ms))
        {
            for member in before.members.iter().filter(|it| after.member(&it.id).is_none()) {
                // Ignore a failed count, so that a damaged vault does not block governance.
                if let Ok(count) = app.records.count_copies(member.id.clone()).await {
                    context.copy_counts.insert(member.id.clone(), count);
                }
            }
        }
        Ok(context)
    }

    /// Returns the cautions about a change.
    pub(super) fn cautions(&self, before: &Configuration, after: &Configuration) -> Vec<Objection> {
        let write_risk = fault_tolerance_warning(voter_count(after))
            .filter(|_| voter_count(after) != voter_count(before));
        let proof_risk = (!has_spare_signer(after) && has_spare_signer(before)).then(|| {
            "no signer is spare: while one node is down, transactions may be neither attested nor provable".to_owned()
        });
        let tolerance_caution = write_risk.or(proof_risk).map(|risk| Objection {
            code: NO_FAULT_TOLERANCE,
            message: format!("after this change, {risk}"),
        });
        let removed_members =
            || before.members.iter().map(|it| &it.id).filter(|it| after.member(it).is_none());
        let quorum_cautions = self.stopped_channels(before, after, true).map(|(name, channel)| {
            let consequence = match channel.members.len() <= 2
                && removed_members().any(|it| channel.member(it).is_some())
            {
                true => "cannot continue with one member".to_owned(),
                false => {
                    format!("stops until its members run `precinto --channel {name} root recover`")
                }
            };
            let message = format!(
                "channel {name} loses its quorum with a node that this change retires, and {consequence}"
            );
            Objection { code: STOPS_CHANNEL, message }
        });
        let membership_cautions = self.channels.iter().flat_map(|(name, channel)| {
            removed_members().filter(move |it| channel.member(it).is_some()).map(move |member| Objection {
                code: STAYS_IN_CHANNEL,
                message: format!(
                    "{member} stays a member of channel {name}, but receives no records there. To end that, run `{}`",
                    removal_commands(name, channel, member).join("`, then `")
                ),
            })
        });
        let record_cautions = removed_members().filter_map(|member| {
            let count = self.copy_counts.get(member).filter(|it| **it > 0)?;
            let message = format!(
                "records of {member} at this node: {count}. Partners' copies stay readable until their retention period ends, \
                 but leave counts and training, and {member} can no longer correct or erase them. After the removal, a \
                 partner's supervisor can erase them with `precinto record erase-copies --member {member} --all`"
            );
            Some(Objection { code: RECORDS_STAY, message })
        });
        tolerance_caution
            .into_iter()
            .chain(quorum_cautions)
            .chain(membership_cautions)
            .chain(record_cautions)
            .collect()
    }

    /// Returns a blocking warning for each additional channel that the change would stop
    /// permanently.
    pub(super) fn lost_channel_warnings(
        &self,
        before: &Configuration,
        after: &Configuration,
    ) -> Vec<Objection> {
        let warning = |(name, _): &(String, Configuration)| Objection {
            code: code::WOULD_LOSE_QUORUM,
            message: format!(
                "channel {name} would lose its quorum permanently, because it cannot be recovered: first run \
                 `precinto --channel {name} root enable`, with all its nodes running"
            ),
        };
        self.stopped_channels(before, after, false).map(warning).collect()
    }

    /// Returns the additional channels that would lose their quorum because the change retires a
    /// node. `recoverable` selects either the channels that can be recovered, or those that cannot.
    fn stopped_channels(
        &self,
        before: &Configuration,
        after: &Configuration,
        recoverable: bool,
    ) -> impl Iterator<Item = &(String, Configuration)> {
        let has_quorum = |channel: &Configuration, main: &Configuration| {
            let voters = &channel.membership.voters;
            let is_not_retired = |id: &&u64| main.node(**id).is_none_or(|it| it.is_active());
            2 * voters.iter().filter(is_not_retired).count() > voters.len()
        };
        self.channels
            .iter()
            .filter(move |(_, channel)| (channel.protocol >= GOVERNED_VERSION) == recoverable)
            .filter(move |(_, channel)| has_quorum(channel, before) && !has_quorum(channel, after))
    }
}

/// Returns the commands that remove a member from an additional channel.
pub(in crate::routes) fn removal_commands(
    name: &str,
    channel: &Configuration,
    member: &str,
) -> Vec<String> {
    // If `member` cannot be removed by vote, suggest that this node leaves the channel instead. In
    // a channel of two members, the remaining member could not govern alone. In a channel without
    // governance, enabling governance would need the consent of every member, including the removed
    // one.
    if channel.members.len() <= 2 || channel.protocol < GOVERNED_VERSION {
        return vec![format!("precinto channel leave {name} NODE_DIR")];
    }
    vec![
        format!(
            "precinto --channel {name} proposal new --reason 'Removed from main' --remove-member {member}"
        ),
        format!("precinto --channel {name} proposal vote NUMBER yes  # every remaining member"),
    ]
}

/// Returns a warning if a channel with this many voters would stop when one voter is lost.
pub fn fault_tolerance_warning(voters: usize) -> Option<String> {
    (voters < 3).then(|| {
        format!(
            "the channel has no fault tolerance (voters: {voters}): it stops while a voter is down, and needs a recovery \
             if one is lost"
        )
    })
}

fn voter_count(configuration: &Configuration) -> usize {
    configuration.active_nodes().filter(|it| it.role == NodeRole::Voter).count()
}

/// Returns whether enough members can still sign checkpoints if any single node is offline.
fn has_spare_signer(configuration: &Configuration) -> bool {
    let attest_members = configuration.parameter(parameter::ATTEST_MEMBERS);
    let signer_set = SignerSet::of(0, attest_members, &configuration.nodes);
    let node_count = |member: &str| signer_set.nodes().filter(|it| it.member == member).count();
    signer_set.attesting().max(signer_set.majority()) < signer_set.members()
        || signer_set.nodes().all(|it| node_count(&it.member) > 1)
}
