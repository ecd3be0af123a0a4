//! The peer allow-list, which is updated whenever the registry changes.
//!
//! It contains the registry's active nodes, the nodes still in the Raft group, and *contacts*:
//! nodes that a peer reports as newly registered. A new node, or one that was offline for long,
//! needs contacts because the leader may not be in its registry yet. A contact may send messages,
//! but its blocks are accepted only if their signer is in the local registry. If all known peers
//! are gone, [`super::introducer`] supplies contacts from a proof.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use anyhow::Context;
use precinto_consensus::{Input, Status};
use precinto_network::{NetworkHandle, Peer};
use precinto_protocol::{
    cbor,
    governance::MAX_ADDRESSES,
    identity::NodeId,
    keys::PublicKey,
    membership::Membership,
    registry::{Node, NodeRole},
};
use tokio::sync::{mpsc, watch};

use super::raft::RaftHandle;

/// The registry's nodes, as of the newest executed block.
pub(in crate::node) type RegisteredNodes = watch::Receiver<Arc<Vec<Node>>>;

/// Maximum number of contacts. A peer could otherwise report any number of unregistered nodes.
const MAX_CONTACTS: usize = 64;

/// Maximum number of queued contact lists. Dropping one is safe, because peers resend their lists.
const QUEUE_CAPACITY: usize = 16;

/// The sender through which reports of new nodes reach the allow-list.
pub(in crate::node) type ContactSender = mpsc::Sender<Vec<Node>>;

/// Nodes that are reported to be registered, by id.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::node) struct Contacts(BTreeMap<NodeId, Node>);

impl Contacts {
    /// Reads the initial contacts of a joining node. Returns no contacts if the file does not
    /// exist.
    pub(in crate::node) fn read(file: &Path) -> anyhow::Result<Contacts> {
        let bytes = match std::fs::read(file) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                return Ok(Self::default());
            }
            bytes => bytes.with_context(|| format!("cannot read {}", file.display()))?,
        };
        let nodes: Vec<Node> = cbor::decode(&bytes)
            .with_context(|| format!("{} is not a valid list of nodes", file.display()))?;
        let mut contacts = Contacts::default();
        contacts.add(nodes);
        Ok(contacts)
    }

    /// Adds the active nodes that have a valid network key, up to `MAX_CONTACTS`, and updates known
    /// contacts.
    fn add(&mut self, nodes: Vec<Node>) {
        for node in nodes.into_iter().filter(Node::is_active) {
            let is_valid = PublicKey::from_bytes(&node.network_key).is_ok();
            if is_valid && self.0.len() < MAX_CONTACTS {
                self.0.entry(node.id).or_insert_with(|| node.clone());
            }
            // Update the role and the addresses only if the key matches, because a node's key never
            // changes.
            if let Some(known) =
                self.0.get_mut(&node.id).filter(|it| it.network_key == node.network_key)
            {
                known.role = node.role;
                known.addresses = node.addresses;
            }
        }
    }

    pub(in crate::node) fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.0.values()
    }

    /// The node with this id.
    pub(in crate::node) fn node(&self, id: NodeId) -> Option<&Node> {
        self.0.get(&id)
    }

    /// Returns the ids of the contacts that are missing from the registry, or that are learners in
    /// the registry but reported as voters.
    pub(in crate::node) fn new_or_promoted_ids(
        &self,
        registered: &[Node],
    ) -> impl Iterator<Item = NodeId> {
        let is_new_or_promoted =
            |node: &&Node| match registered.iter().find(|known| known.id == node.id) {
                Some(known) => known.role == NodeRole::Learner && node.role == NodeRole::Voter,
                None => true,
            };
        self.0.values().filter(is_new_or_promoted).map(|node| node.id)
    }

    /// Returns the peers that may connect. If a node is in the registry, being a contact does not
    /// affect whether it may connect.
    pub(in crate::node) fn allowed_peers(
        &self,
        registered: &[Node],
        group: &Membership,
    ) -> Vec<Peer> {
        let allowed_nodes =
            registered.iter().filter(|node| node.is_active() || group.contains(node.id));
        let mut peers: Vec<Peer> = allowed_nodes.map(peer).collect();
        for node in self.0.values() {
            let is_registered = registered.iter().any(|known| known.id == node.id);
            if !is_registered && !peers.iter().any(|peer| peer.network_key == node.network_key) {
                peers.push(peer(node));
            }
            // Also add the reported addresses. They may come from a block that this node has not
            // executed yet.
            if let Some(peer) = peers.iter_mut().find(|peer| peer.network_key == node.network_key) {
                let new_addresses =
                    node.addresses.iter().filter(|address| !peer.addresses.contains(address));
                let new_addresses: Vec<String> =
                    new_addresses.take(MAX_ADDRESSES).cloned().collect();
                peer.addresses.extend(new_addresses);
            }
        }
        peers
    }
}

fn peer(node: &Node) -> Peer {
    Peer {
        node: node.id,
        network_key: node.network_key,
        addresses: node.addresses.clone(),
        storage_id: Some(node.storage_id),
    }
}

/// The task that keeps the network's allow-list and the replica's contacts up to date.
pub(in crate::node) struct AllowList {
    /// This node.
    pub node: NodeId,
    /// The network, which enforces the allow-list.
    pub network: NetworkHandle,
    /// The replica.
    pub raft: RaftHandle,
    /// The registry.
    pub registered: RegisteredNodes,
    /// Set to `true` when this node is retired.
    pub retired: watch::Sender<bool>,
    /// Nodes that are reported to be registered.
    pub contacts: Contacts,
    contact_reports: mpsc::Receiver<Vec<Node>>,
}

impl AllowList {
    /// Creates the task for `node`. Also returns the sender for reports of new nodes, and a
    /// receiver that becomes `true` when this node is retired.
    pub(in crate::node) fn new(
        node: NodeId,
        (network, raft): (NetworkHandle, RaftHandle),
        registered: RegisteredNodes,
        contacts: Contacts,
    ) -> (AllowList, ContactSender, watch::Receiver<bool>) {
        let (sender, contact_reports) = mpsc::channel(QUEUE_CAPACITY);
        let (retired, is_retired) = watch::channel(false);
        (
            AllowList { node, network, raft, registered, retired, contacts, contact_reports },
            sender,
            is_retired,
        )
    }

    /// Runs until the node stops.
    pub(in crate::node) async fn run(mut self) {
        let mut status = self.raft.watch();
        let mut published = None;
        loop {
            let group = status.borrow().membership.clone();
            let registered = self.registered.borrow_and_update().clone();
            let current = (group.clone(), registered.clone(), self.contacts.clone());
            if published.as_ref() != Some(&current) {
                self.publish(&registered, &group).await;
                published = Some(current);
            }
            let membership_changed = |status: &Arc<Status>| status.membership != group;
            tokio::select! {
                Ok(()) = self.registered.changed() => {}
                Ok(_) = status.wait_for(membership_changed) => {}
                Some(nodes) = self.contact_reports.recv() => self.contacts.add(nodes),
                else => return,
            }
        }
    }

    async fn publish(&self, registered: &[Node], group: &Membership) {
        self.raft.send_internal(Input::Contacts(
            self.contacts.new_or_promoted_ids(registered).collect(),
        ));
        let peers = self.contacts.allowed_peers(registered, group);
        if let Err(error) = self.network.set_peers(peers).await {
            tracing::error!(%error, "failed to update the peer allow-list");
        }
        let this_node = registered.iter().find(|node| node.id == self.node);
        if let Some(at_ms) = this_node.and_then(|node| node.retired_ms) {
            tracing::error!(at_ms, "this node was retired; shutting down");
            self.retired.send_replace(true);
        }
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{keys::SigningKey, registry::NodeRole};

    use super::*;

    fn node(id: NodeId, seed: u8) -> Node {
        Node {
            id,
            member: "uy".into(),
            role: NodeRole::Voter,
            identity_key: [0; 32],
            network_key: SigningKey::from_seed(&[seed; 32]).public().to_bytes(),
            attestation_key: [0; 32],
            addresses: Vec::new(),
            storage_id: [0; 16],
            retired_ms: None,
        }
    }

    fn ids(peers: &[Peer]) -> Vec<NodeId> {
        peers.iter().map(|peer| peer.node).collect()
    }

    #[test]
    fn the_registry_overrides_contacts() {
        let retired = Node { retired_ms: Some(1), ..node(2, 2) };
        let registered = [node(1, 1), retired.clone(), node(3, 3)];
        let mut contacts = Contacts::default();
        // An outdated report of node 2, an unknown node with node 3's key, and an invalid key.
        let invalid_key_node = Node { network_key: [0; 32], ..node(7, 7) };
        contacts.add(vec![
            node(2, 2),
            node(5, 5),
            node(6, 3),
            invalid_key_node,
            Node { id: 8, ..retired },
        ]);
        assert_eq!(ids(&contacts.allowed_peers(&registered, &Membership::default())), [1, 3, 5]);
        let group = Membership { voters: [1, 2, 3].into(), ..Membership::default() };
        assert_eq!(
            ids(&contacts.allowed_peers(&registered, &group)),
            [1, 2, 3, 5],
            "retired node 2 may connect while it is still in the Raft group"
        );
    }

    #[test]
    fn contacts_are_bounded() {
        let mut contacts = Contacts::default();
        contacts.add((1..=1_000).map(|id| node(id, id as u8)).collect());
        assert_eq!(contacts.new_or_promoted_ids(&[]).count(), MAX_CONTACTS);
    }

    #[test]
    fn a_contact_supplies_a_role_and_an_address_that_are_not_registered_yet() {
        let learner = |id| Node { role: NodeRole::Learner, ..node(id, id as u8) };
        let registered = [learner(1), learner(2)];
        let promoted =
            Node { role: NodeRole::Voter, addresses: vec!["moved:1".into()], ..learner(2) };
        let mut contacts = Contacts::default();
        contacts.add(registered.to_vec());
        assert_eq!(contacts.new_or_promoted_ids(&registered).count(), 0);
        contacts.add(vec![promoted]);
        assert_eq!(contacts.new_or_promoted_ids(&registered).collect::<Vec<_>>(), [2]);
        let peers = contacts.allowed_peers(&registered, &Membership::default());
        assert_eq!(peers[1].addresses.last().map(String::as_str), Some("moved:1"));
    }
}
