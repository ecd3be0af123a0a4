//! The plan of a new network: the contract modules, and everything in the genesis except the keys.

use std::{fs, path::Path};

use anyhow::Context;
use minicbor::{Decode, Encode, bytes::ByteVec};
use precinto_protocol::{
    cbor,
    genesis::{Genesis, Parameter},
    governance::{CONTRACT, START_SIGNING},
    hash::{Hash, sha256, tagged},
    identity::{KeyId, Role},
    limits::{GOVERNED_VERSION, NEWEST_VERSION, PROTOCOL_VERSION},
    registry::{ContractEntry, Identity, IdentityStatus, Member, NO_END_MS, Node, parameter},
};
use precinto_server::{
    fields::Problems,
    key_source::KeySource,
    network_config::{NetworkConfig, NodeEntry},
};

use super::{
    directory::{self, member_key_file},
    keys::read_or_create_key,
};

/// A network before its members have keys.
#[derive(Clone, Encode, Decode)]
pub(super) struct Plan {
    /// The genesis with placeholder keys, so that it can be validated before any real key exists.
    #[n(0)]
    pub(super) outline: Genesis,
    /// Id, default listen address and default API address of each node.
    #[n(1)]
    sockets: Vec<(u64, String, String)>,
    #[n(2)]
    pub(super) modules: Vec<ByteVec>,
}

/// The public keys that one member brings to a genesis.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
pub(super) struct Founder {
    #[n(0)]
    pub(super) member: Member,
    #[cbor(n(1), with = "minicbor::bytes")]
    pub(super) admin_key: [u8; 32],
    #[n(2)]
    pub(super) nodes: Vec<Node>,
}

impl Plan {
    /// Reads and checks a network file, with the modules `<contract>.wasm` and their manifests in
    /// `contracts`.
    pub(super) fn read(file: &Path, contracts: &Path) -> anyhow::Result<Plan> {
        let config = NetworkConfig::read(file, contracts)?;
        let mut contract_entries = Vec::new();
        let mut modules = Vec::new();
        for contract in config.contracts {
            let module = contracts.join(format!("{}.wasm", contract.name));
            let module = fs::read(&module).with_context(|| {
                let module = module.display();
                format!("cannot read module {module}: build the contracts with `make contracts`")
            })?;
            let id = contract.id;
            let name = contract.name;
            let policies = contract.policies;
            let code_hash = sha256(&[module.as_slice()]);
            contract_entries.push(ContractEntry { id, name, version: 1, code_hash, policies });
            modules.push(ByteVec::from(module));
        }
        let newest = newest_protocol_version(&contract_entries);
        let is_configured = |version: &u32| {
            config.parameters.iter().any(|(name, value)| {
                name == parameter::PROTOCOL_VERSION && *value == u64::from(*version)
            })
        };
        // Use the version in the network file if it is older than `newest`. The range starts at
        // `PROTOCOL_VERSION`, which is the oldest version.
        let version = (PROTOCOL_VERSION..newest).find(is_configured).unwrap_or(newest);
        let mut count = 0u64;
        let mut next_placeholder_key = || {
            count += 1;
            tagged("precinto/placeholder", &[count.to_be_bytes().as_slice()]).0
        };
        let members = config.members.into_iter().map(|member| Member {
            id: member.id,
            name: member.name,
            country: member.country,
            root_key: next_placeholder_key(),
        });
        let members: Vec<Member> = members.collect();
        let nodes = config.nodes.iter().map(|node| Node {
            id: node.id,
            member: node.member.clone(),
            role: node.role,
            identity_key: next_placeholder_key(),
            network_key: next_placeholder_key(),
            attestation_key: next_placeholder_key(),
            addresses: node.addresses.clone(),
            storage_id: [0; 16],
            retired_ms: None,
        });
        let nodes: Vec<Node> = nodes.collect();
        let created_ms = directory::now_ms()?;
        let identities = nodes.iter().map(|node| node_identity(node, created_ms)).collect();
        let parameters = config.parameters.into_iter();
        let outline = sorted_genesis(Genesis {
            version,
            name: config.name,
            created_ms,
            members,
            nodes,
            identities,
            contracts: contract_entries,
            parameters: parameters.map(|(name, value)| Parameter { name, value }).collect(),
        });
        let sockets =
            config.nodes.iter().map(|node| (node.id, node.p2p.to_string(), node.api.to_string()));
        let plan = Plan { outline, sockets: sockets.collect(), modules };
        plan.check(file)?;
        Ok(plan)
    }

    /// Checks that the plan describes a working network. `file` is the path to show in error
    /// messages.
    pub(super) fn check(&self, file: &Path) -> anyhow::Result<()> {
        Problems::check(file, self.outline.founding_problems())?;
        directory::check_modules(&self.outline.contracts, &self.modules)
    }

    /// Returns the hash of the terms that the members sign: the outline and the nodes' listen
    /// addresses. The outline includes each module's hash.
    pub(super) fn terms_hash(&self) -> Hash {
        tagged("precinto/founding-terms", &[&cbor::encode(&(&self.outline, &self.sockets))])
    }

    /// Returns the nodes that a member is to run.
    pub(super) fn nodes_of(&self, member: &str) -> anyhow::Result<Vec<NodeEntry>> {
        let entry = |node: &Node| -> anyhow::Result<NodeEntry> {
            let sockets = self.sockets.iter().find(|(id, ..)| *id == node.id);
            let (_, p2p, api) = sockets.context("a node has no listen address")?;
            Ok(NodeEntry {
                id: node.id,
                member: node.member.clone(),
                role: node.role,
                addresses: node.addresses.clone(),
                p2p: p2p.parse().context("a node has an invalid listen address")?,
                api: api.parse().context("a node has an invalid API address")?,
            })
        };
        self.outline.nodes.iter().filter(|node| node.member == member).map(entry).collect()
    }

    /// Creates the missing keys of a member and of its nodes in the network directory `dir`. If the
    /// member already holds root and admin keys, `supplied` has their public keys.
    pub(super) fn create_founder(
        &self,
        member: &Member,
        supplied: Option<[[u8; 32]; 2]>,
        source: Option<&KeySource>,
        dir: &Path,
    ) -> anyhow::Result<Founder> {
        let create = |purpose| {
            read_or_create_key(&member_key_file(dir, &member.id, purpose))
                .map(|it| it.public().to_bytes())
        };
        let [root_key, admin_key] = match supplied {
            Some(keys) => keys,
            None => [create("root")?, create("admin")?],
        };
        let mut nodes = Vec::new();
        for entry in self.nodes_of(&member.id)? {
            nodes.push(directory::prepare_node(dir, &entry, source)?.registry_entry(&entry));
        }
        Ok(Founder { member: Member { root_key, ..member.clone() }, admin_key, nodes })
    }

    /// Whether the founder's member and nodes match the plan in everything except their keys.
    pub(super) fn matches_founder(&self, founder: &Founder) -> bool {
        let planned_fields =
            |node: &Node| (node.id, node.member.clone(), node.role, node.addresses.clone());
        let planned = self.outline.nodes.iter().filter(|node| node.member == founder.member.id);
        let matches_founder = |member: &Member| {
            Member { root_key: member.root_key, ..founder.member.clone() } == *member
        };
        self.outline.members.iter().any(matches_founder)
            && planned.map(planned_fields).eq(founder.nodes.iter().map(planned_fields))
    }

    /// Returns the genesis with the keys of all members.
    pub(super) fn genesis<'a>(&self, founders: impl Iterator<Item = &'a Founder>) -> Genesis {
        let mut genesis = Genesis {
            members: Vec::new(),
            nodes: Vec::new(),
            identities: Vec::new(),
            ..self.outline.clone()
        };
        let from_ms = genesis.created_ms;
        for Founder { member, admin_key, nodes } in founders {
            genesis.members.push(member.clone());
            genesis.nodes.extend(nodes.iter().cloned());
            genesis.identities.push(genesis_identity(*admin_key, &member.id, Role::Admin, from_ms));
            genesis.identities.extend(nodes.iter().map(|node| node_identity(node, from_ms)));
        }
        sorted_genesis(genesis)
    }
}

/// Returns the newest protocol version that the governance contract among `contracts` supports.
pub(super) fn newest_protocol_version(contracts: &[ContractEntry]) -> u32 {
    let has_method =
        |method| contracts.iter().any(|it| it.name == CONTRACT && it.policy(method).is_some());
    match (has_method("propose"), has_method(START_SIGNING)) {
        (true, true) => NEWEST_VERSION,
        (true, false) => GOVERNED_VERSION,
        (false, _) => PROTOCOL_VERSION,
    }
}

/// Puts the lists of a genesis in their required order.
pub(super) fn sorted_genesis(mut genesis: Genesis) -> Genesis {
    genesis.members.sort_by(|a, b| a.id.cmp(&b.id));
    genesis.nodes.sort_by_key(|node| node.id);
    genesis.identities.sort_by_key(|identity| KeyId::of(&identity.public_key));
    genesis.contracts.sort_by(|a, b| a.name.cmp(&b.name));
    genesis.parameters.sort_by(|a, b| a.name.cmp(&b.name));
    genesis
}

/// Returns a genesis identity for `public_key`, without an expiry date.
pub(super) fn genesis_identity(
    public_key: [u8; 32],
    member: &str,
    role: Role,
    from_ms: u64,
) -> Identity {
    Identity {
        public_key,
        member: member.into(),
        roles: vec![role],
        valid_from_ms: from_ms,
        valid_until_ms: NO_END_MS,
        status: IdentityStatus::Active,
    }
}

/// Returns the genesis entry of a node's identity key.
pub(super) fn node_identity(node: &Node, from_ms: u64) -> Identity {
    genesis_identity(node.identity_key, &node.member, Role::Node, from_ms)
}
