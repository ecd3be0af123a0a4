//! The peers that a node has learned about. The rules match the server's allow-list.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::{
    identity::NodeId,
    registry::{Node, NodeRole},
};

/// The registered nodes and their roles, according to peers.
#[derive(Clone, Debug)]
pub(crate) struct Contacts(BTreeMap<NodeId, NodeRole>);

impl Contacts {
    /// Returns the active nodes among `nodes` as contacts.
    pub(crate) fn of(nodes: &[Node]) -> Contacts {
        Contacts(nodes.iter().filter(|it| it.is_active()).map(|it| (it.id, it.role)).collect())
    }

    /// Adds a successor, which starts before it is registered.
    pub(crate) fn with(mut self, node: NodeId) -> Contacts {
        self.0.entry(node).or_insert(NodeRole::Joining);
        self
    }

    /// Merges a peer's list. Only a voter is trusted to report the role of a registered node.
    pub(crate) fn hear(&mut self, heard: Contacts, from: NodeId, registered: &[Node]) {
        let votes = registered.iter().any(|it| it.id == from && it.role == NodeRole::Voter);
        let counts = |id: &NodeId| votes || registered.iter().all(|it| it.id != *id);
        self.0.extend(heard.0.into_iter().filter(|(id, _)| counts(id)));
    }

    /// Whether the node is a contact.
    pub(crate) fn contains(&self, node: NodeId) -> bool {
        self.0.contains_key(&node)
    }

    /// Returns the contacts that the local registry lacks, or lists as learners although peers
    /// report them as voters.
    pub(crate) fn ids(&self, registered: &[Node]) -> BTreeSet<NodeId> {
        let is_new = |id: NodeId, role| match registered.iter().find(|it| it.id == id) {
            Some(known) => known.role == NodeRole::Learner && role == NodeRole::Voter,
            None => true,
        };
        self.0.iter().filter(|(id, role)| is_new(**id, **role)).map(|(id, _)| *id).collect()
    }
}
