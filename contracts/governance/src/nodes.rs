//! Methods that change nodes of the author's member.
//!
//! These methods only store the desired roles. The Raft group then applies the changes one at a
//! time, and block execution stores the resulting [`Membership`]. Only a proposal changes the
//! number of voters. A voter's successor has the role `joining` until its member promotes it.

use alloc::{format, vec::Vec};

use precinto_contract::{
    Host, Key, Rejection, Result, author, bad_argument, decode_args, decode_stored, encode_result,
};
use precinto_protocol::{
    call::CallContext,
    governance::{
        MAX_ADDRESSES, MAX_ID_STEP, MoveNode, NodeEvent, PromoteNode, ReplaceNode, Successor,
        address_problem,
    },
    identity::{KeyId, NodeId, Role},
    membership::Membership,
    registry::{Identity, IdentityStatus, Node, NodeRole, RegistryKey},
};

use crate::{
    configuration::{self, rejection},
    identities,
    methods::{add_identity, check_possession, code},
    proposals, scan, signers,
};

/// Topic of the event that is emitted when a node changes.
const TOPIC: &str = "governance.node";

/// `replace-node`: retires a node of the author's member and registers its successor.
pub(crate) fn replace(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: ReplaceNode = decode_args(args)?;
    let context = host.context();
    let member = author(&context)?.member.clone();
    let nodes = Nodes::read(host)?;
    let successor = &args.successor;
    let mut old_node = nodes.active_node_of(&member, successor.replaces)?;
    check_successor(&nodes, successor)?;
    // Refuse an id or an address that a pending proposal would register.
    proposals::check_unclaimed(host, successor.id, &successor.addresses)?;
    check_key_possession(host, &context, &args)?;
    nodes.check_no_change_pending()?;
    if old_node.role == NodeRole::Voter {
        nodes.check_quorum_without(old_node.id)?;
    }
    signers::check_sealable_without(host, old_node.id)?;
    let role = match old_node.role {
        NodeRole::Voter | NodeRole::Joining => NodeRole::Joining,
        NodeRole::Learner => NodeRole::Learner,
    };
    let new_node = Node {
        id: successor.id,
        member: member.clone(),
        role,
        identity_key: successor.identity_key,
        network_key: successor.network_key,
        attestation_key: successor.attestation_key,
        addresses: successor.addresses.clone(),
        storage_id: successor.storage_id,
        retired_ms: None,
    };
    let identity = Identity {
        public_key: successor.identity_key,
        member,
        roles: [Role::Node].into(),
        valid_from_ms: context.time_ms,
        valid_until_ms: args.valid_until_ms,
        status: IdentityStatus::Active,
    };
    add_identity(host, &identity)?;
    old_node.retired_ms = Some(context.time_ms);
    store_and_publish(host, &old_node, "retire");
    revoke_identity(host, &old_node, context.time_ms)?;
    store_and_publish(host, &new_node, "register");
    encode_result(&())
}

/// `promote-node`: makes a joining node of the author's member a voter.
pub(crate) fn promote(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let PromoteNode { node } = decode_args(args)?;
    let member = author(&host.context())?.member.clone();
    let nodes = Nodes::read(host)?;
    let mut node = nodes.active_node_of(&member, node)?;
    if node.role != NodeRole::Joining {
        let message =
            format!("node {}: only a joining node that replaced a voter can be promoted", node.id);
        return Err(Rejection::new(code::NO_SEAT, message));
    }
    nodes.check_no_change_pending()?;
    node.role = NodeRole::Voter;
    store_and_publish(host, &node, "promote");
    encode_result(&())
}

/// `move-node`: changes the addresses of a node of the author's member.
pub(crate) fn relocate(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let MoveNode { node, addresses } = decode_args(args)?;
    Nodes::read(host)?.active_node_of(&author(&host.context())?.member, node)?;
    proposals::check_unclaimed(host, node, &addresses)?;
    let before = configuration::read(host);
    let mut after = before.clone();
    for moved in after.nodes.iter_mut().filter(|it| it.id == node) {
        moved.addresses.clone_from(&addresses);
    }
    before.check_change(&after).map_err(rejection)?;
    configuration::write(host, &before, &after)?;
    encode_result(&())
}

/// Stores a node and emits the event.
fn store_and_publish(host: &mut dyn Host, node: &Node, change: &str) {
    host.write(&Key::from(&RegistryKey::node(node.id)), node);
    publish_change(host, node, change);
}

/// Emits the event that reports a change to `node`.
pub(crate) fn publish_change(host: &mut dyn Host, node: &Node, change: &str) {
    let event = NodeEvent { node: node.id, member: node.member.clone(), change: change.into() };
    host.publish(TOPIC, &event);
}

/// Revokes the identity key of a retired node, unless the key is already revoked.
pub(crate) fn revoke_identity(host: &mut dyn Host, old_node: &Node, now_ms: u64) -> Result<()> {
    if let Some(mut identity) = identities::read(host, &KeyId::of(&old_node.identity_key))?
        && identity.status == IdentityStatus::Active
    {
        identity.status = IdentityStatus::Revoked { at_ms: now_ms };
        identities::store_change(host, &identity, "revoke");
    }
    Ok(())
}

fn check_successor(nodes: &Nodes, successor: &Successor) -> Result<()> {
    let already_used_error = |field: &str| {
        Err(Rejection::new(code::ALREADY_REGISTERED, format!("{field}: already used")))
    };
    let highest_id = nodes.all.iter().map(|node| node.id).max().unwrap_or_default();
    if successor.id <= highest_id {
        let next = highest_id.saturating_add(1);
        let message = format!("id: node ids cannot be reused; the next id is {next}");
        return Err(Rejection::new(code::ALREADY_REGISTERED, message));
    }
    if successor.id - highest_id > MAX_ID_STEP {
        return Err(bad_argument("id", "must be at most 1000 above the highest node id"));
    }
    if nodes.all.iter().any(|node| node.storage_id == successor.storage_id) {
        return already_used_error("storage_id");
    }
    let keys = successor.keys();
    let node_keys = |node: &Node| [node.identity_key, node.network_key, node.attestation_key];
    let is_registered =
        |key: &&[u8; 32]| nodes.all.iter().any(|node| node_keys(node).contains(*key));
    if keys.iter().any(is_registered)
        || keys[0] == keys[1]
        || keys[1] == keys[2]
        || keys[0] == keys[2]
    {
        return already_used_error("keys");
    }
    let is_valid = |address: &str| address_problem(address).is_none();
    let addresses = &successor.addresses;
    if !(1..=MAX_ADDRESSES).contains(&addresses.len()) || !addresses.iter().all(|a| is_valid(a)) {
        return Err(bad_argument(
            "addresses",
            "must list 1 to 8 addresses as host:port, at which peers can reach the node",
        ));
    }
    Ok(())
}

fn check_key_possession(host: &dyn Host, context: &CallContext, args: &ReplaceNode) -> Result<()> {
    let message = args.successor.possession(&context.channel);
    let names = ["identity_key", "network_key", "attestation_key"];
    let proofs = args.successor.keys().into_iter().zip(args.possessions());
    for (name, (key, signature)) in names.into_iter().zip(proofs) {
        check_possession(host, name, key, &message, signature)?;
    }
    Ok(())
}

/// All registered nodes, and the current membership of the Raft group.
struct Nodes {
    all: Vec<Node>,
    raft_membership: Membership,
}

impl Nodes {
    fn read(host: &dyn Host) -> Result<Nodes> {
        let all = scan::entries(host, &RegistryKey::nodes());
        let all = all.map(|(_, value)| decode_stored(&value)).collect::<Result<_>>()?;
        let raft_membership: Option<Membership> =
            host.read(&Key::from(&RegistryKey::membership()))?;
        let raft_membership = raft_membership.ok_or_else(|| {
            Rejection::new(Rejection::CORRUPT_STATE, "the registry has no membership")
        })?;
        Ok(Nodes { all, raft_membership })
    }

    fn active_node_of(&self, member: &str, id: NodeId) -> Result<Node> {
        let is_match = |node: &&Node| node.id == id && node.member == member && node.is_active();
        let node = self.all.iter().find(is_match).cloned();
        node.ok_or_else(|| {
            let message = format!("node {id} is not an active node of your administration");
            Rejection::new(code::UNKNOWN_NODE, message)
        })
    }

    /// Allows one change at a time: refuses while a retired node is still in the Raft group, or a
    /// registered node has not been added to the group. If the group has a quorum, it removes or
    /// adds a node quickly, so the refusal does not last long.
    ///
    /// A pending promotion is ignored. A promotion must wait for its node to catch up, so one
    /// member's slow node could otherwise block the other members.
    fn check_no_change_pending(&self) -> Result<()> {
        let is_in_group = |node: &Node| self.raft_membership.contains(node.id);
        if self.all.iter().all(|node| is_in_group(node) == node.is_active()) {
            return Ok(());
        }
        Err(Rejection::new(code::CHANGE_PENDING, "the previous node change is not in force yet"))
    }

    /// Checks that the remaining voters would fill a majority of the voter slots. The node
    /// `leaving` is not counted, nor are voters that are being demoted or retired.
    fn check_quorum_without(&self, leaving: NodeId) -> Result<()> {
        let active = || self.all.iter().filter(|node| node.is_active());
        let voter_slots = active().filter(|node| node.role != NodeRole::Learner).count();
        let remains_voter = |node: &&Node| {
            node.role == NodeRole::Voter
                && self.raft_membership.voters.contains(&node.id)
                && node.id != leaving
        };
        let remaining_voters = active().filter(remains_voter).count();
        if 2 * remaining_voters > voter_slots {
            return Ok(());
        }
        let message = format!(
            "only {remaining_voters} of {voter_slots} voters would remain: let other nodes join first"
        );
        Err(Rejection::new(code::WOULD_LOSE_QUORUM, message))
    }
}
