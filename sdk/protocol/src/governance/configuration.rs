//! The part of the registry on which members decide.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec::Vec,
};

use minicbor::{Decode, Encode};

use super::code;
use crate::{
    cbor,
    genesis::{Genesis, Parameter},
    identity::{MemberId, NodeId},
    limits::{GOVERNED_VERSION, PROTOCOL_VERSION},
    membership::Membership,
    names::named,
    registry::{ContractEntry, Member, Node, NodeRole, RegistryKey, SignerSet},
    state::StateKey,
};

/// The reason why a change is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Objection {
    /// One of [`code`].
    pub code: &'static str,
    /// Human-readable cause.
    pub message: String,
}

impl Objection {
    pub(super) fn new(code: &'static str, message: impl Into<String>) -> Objection {
        Objection { code, message: message.into() }
    }

    pub(super) fn invalid(message: impl Into<String>) -> Objection {
        Objection::new(code::INVALID_CHANGE, message)
    }
}

named! {
    /// A kind of decision that has its own quorum. Each variant's text name is also a channel
    /// parameter, which sets the quorum as a percentage of the members. The default is two thirds.
    pub enum Quorum {
        /// Adding or removing a member.
        Members = 0, "quorum-members";
        /// Adding or retiring a node, or changing its role.
        Nodes = 1, "quorum-nodes";
        /// Setting a parameter.
        Parameters = 2, "quorum-parameters";
        /// Setting a method's policy.
        Policies = 3, "quorum-policies";
        /// Installing or upgrading a contract.
        Contracts = 4, "quorum-contracts";
        /// Activating a protocol version.
        Protocol = 5, "quorum-protocol";
        /// Members whose nodes must have installed a module before it takes effect.
        Install = 6, "quorum-install";
        /// Members whose root keys must sign a recovery.
        Recovery = 7, "quorum-recovery";
    }
}

/// A member that was removed. Its id is never used again.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FormerMember {
    /// The member's registry entry at the time of removal.
    #[n(0)]
    pub member: Member,
    /// Ledger time of the removal, Unix time in milliseconds.
    #[n(1)]
    pub removed_ms: u64,
}

/// A channel's members, nodes, contracts and parameters at one height.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Configuration {
    /// The active protocol version.
    #[n(0)]
    pub protocol: u32,
    /// The current members, sorted by id.
    #[n(1)]
    pub members: Vec<Member>,
    /// Removed members.
    #[n(2)]
    pub former: Vec<FormerMember>,
    /// Active and retired nodes, sorted by id.
    #[n(3)]
    pub nodes: Vec<Node>,
    /// The active version of each contract, sorted by name.
    #[n(4)]
    pub contracts: Vec<ContractEntry>,
    /// The channel's parameters, sorted by name.
    #[n(5)]
    pub parameters: Vec<Parameter>,
    /// The Raft group in force.
    #[n(6)]
    pub membership: Membership,
    /// The signer set in force.
    #[n(7)]
    pub signers: SignerSet,
}

impl Configuration {
    /// Returns the configuration with which a channel starts.
    pub fn of_genesis(genesis: &Genesis) -> Configuration {
        Configuration {
            protocol: genesis.version,
            members: genesis.members.clone(),
            former: Vec::new(),
            nodes: genesis.nodes.clone(),
            contracts: genesis.contracts.clone(),
            parameters: genesis.parameters.clone(),
            membership: Membership::wanted(&genesis.nodes),
            signers: genesis.signer_set(),
        }
    }

    /// Reads the configuration from a state. `scan` returns the last key component and the value of
    /// every plain key under a prefix. An entry that does not decode counts as absent, as it does
    /// in execution.
    ///
    /// # Errors
    /// The errors of `scan`.
    pub fn read<E>(
        scan: impl Fn(&StateKey) -> Result<Vec<(Vec<u8>, Vec<u8>)>, E>,
    ) -> Result<Configuration, E> {
        fn decode_values<T: for<'b> Decode<'b, ()>>(entries: Vec<(Vec<u8>, Vec<u8>)>) -> Vec<T> {
            entries.iter().filter_map(|(_, value)| minicbor::decode(value).ok()).collect()
        }
        let decode_parameter = |(name, value): (Vec<u8>, Vec<u8>)| {
            Some(Parameter {
                name: String::from_utf8(name).ok()?,
                value: cbor::decode(&value).ok()?,
            })
        };
        Ok(Configuration {
            // The key is absent under the oldest version, which is `PROTOCOL_VERSION`.
            protocol: decode_values(scan(&RegistryKey::protocol())?)
                .pop()
                .unwrap_or(PROTOCOL_VERSION),
            members: decode_values(scan(&RegistryKey::members())?),
            former: decode_values(scan(&RegistryKey::former_members())?),
            nodes: decode_values(scan(&RegistryKey::nodes())?),
            contracts: decode_values(scan(&RegistryKey::contracts())?),
            parameters: scan(&RegistryKey::parameters())?
                .into_iter()
                .filter_map(decode_parameter)
                .collect(),
            membership: decode_values(scan(&RegistryKey::membership())?).pop().unwrap_or_default(),
            signers: decode_values(scan(&RegistryKey::signer_set())?).pop().unwrap_or_default(),
        })
    }

    /// Returns the state writes that turn this configuration into `after`; `None` removes a key.
    /// The Raft group, the signer set and the epoch are not included, because block execution
    /// writes them.
    pub fn writes(&self, after: &Configuration) -> Vec<(StateKey, Option<Vec<u8>>)> {
        let mut before = self.state_entries();
        let mut writes = Vec::new();
        for (key, value) in after.state_entries() {
            if before.remove(&key).as_ref() != Some(&value) {
                writes.push((key, Some(value)));
            }
        }
        writes.extend(before.into_keys().map(|key| (key, None)));
        writes
    }

    fn state_entries(&self) -> BTreeMap<StateKey, Vec<u8>> {
        let mut entries = BTreeMap::new();
        // Key errors can be ignored: validation limits the length of every name, so no key is too
        // long.
        let mut put = |key: Result<StateKey, _>, value| entries.extend(key.map(|key| (key, value)));
        for member in &self.members {
            put(RegistryKey::member(&member.id), cbor::encode(member));
        }
        for former in &self.former {
            put(RegistryKey::former_member(&former.member.id), cbor::encode(former));
        }
        for node in &self.nodes {
            put(Ok(RegistryKey::node(node.id)), cbor::encode(node));
        }
        for contract in &self.contracts {
            put(RegistryKey::contract(&contract.name), cbor::encode(contract));
        }
        for parameter in &self.parameters {
            put(RegistryKey::parameter(&parameter.name), cbor::encode(&parameter.value));
        }
        if self.protocol >= GOVERNED_VERSION {
            put(Ok(RegistryKey::protocol()), cbor::encode(&self.protocol));
        }
        entries
    }

    /// Returns the current member with this id.
    pub fn member(&self, id: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.id == id)
    }

    /// Returns the active or retired node with this id.
    pub fn node(&self, id: NodeId) -> Option<&Node> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Returns the nodes that are not retired.
    pub fn active_nodes(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| node.is_active())
    }

    /// Returns the members that run an active node.
    pub fn operating_members(&self) -> impl Iterator<Item = &Member> {
        let has_active_node =
            |member: &&Member| self.active_nodes().any(|node| node.member == member.id);
        self.members.iter().filter(has_active_node)
    }

    /// Returns the members that can seal the next signer set without a root key. Such a member has
    /// an active node that is in the current signer set and for which `is_available` is true.
    pub fn sealing_members(&self, is_available: impl Fn(NodeId) -> bool) -> BTreeSet<&MemberId> {
        let can_sign =
            |node: &&Node| self.signers.signer(node.id).is_some() && is_available(node.id);
        self.active_nodes().filter(can_sign).map(|node| &node.member).collect()
    }

    /// Returns the active version of a contract.
    pub fn contract(&self, name: &str) -> Option<&ContractEntry> {
        self.contracts.iter().find(|contract| contract.name == name)
    }

    /// Returns a parameter's value.
    pub fn parameter(&self, name: &str) -> Option<u64> {
        self.parameters.iter().find(|it| it.name == name).map(|it| it.value)
    }

    /// Returns how many members are needed for `quorum`, out of `member_count` members. The
    /// result is always more than half.
    pub fn needed(&self, quorum: Quorum, member_count: usize) -> usize {
        let needed = match self.parameter(quorum.name()) {
            Some(percent) => (member_count * percent.min(100) as usize).div_ceil(100),
            None => (2 * member_count).div_ceil(3),
        };
        needed.max(member_count / 2 + 1)
    }

    /// Whether the Raft group has applied every registration, retirement and demotion. Further
    /// changes of nodes wait until this is true. Pending promotions are ignored, because a
    /// promotion waits for its node to catch up. If they counted, one member's slow node could
    /// block all further changes.
    pub fn is_settled(&self) -> bool {
        self.nodes.iter().all(|node| {
            let is_demotion_pending =
                node.role == NodeRole::Learner && self.membership.voters.contains(&node.id);
            self.membership.contains(node.id) == node.is_active() && !is_demotion_pending
        })
    }
}
