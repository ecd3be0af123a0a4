//! Genesis: the initial configuration of a channel. All later changes are made by transactions.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    format,
    string::String,
    vec::Vec,
};

use minicbor::{Decode, Encode};

use crate::{
    cbor,
    governance::Configuration,
    hash::{Hash, tagged},
    identity::{KeyId, Role},
    limits::{GOVERNED_VERSION, MAX_NAME_BYTES, NEWEST_VERSION, PROTOCOL_VERSION},
    membership::Membership,
    policy::Policy,
    registry::{
        ContractEntry, GOVERNANCE_CONTRACT, Identity, IdentityStatus, Member, Node, NodeRole,
        RegistryKey, SYSTEM_CONTRACT, SignerSet, parameter,
    },
    state::StateKey,
};

/// Maximum length of a member id in bytes. Member ids are part of state keys.
pub const MAX_MEMBER_ID_BYTES: usize = 16;

/// A channel parameter.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Parameter {
    /// See [`crate::registry::parameter`].
    #[n(0)]
    pub name: String,
    /// The parameter's value.
    #[n(1)]
    pub value: u64,
}

/// The initial state of a channel. Its hash identifies the channel permanently.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Genesis {
    /// Protocol version at the start.
    #[n(0)]
    pub version: u32,
    /// Human-readable name of the network and the channel.
    #[n(1)]
    pub name: String,
    /// Creation time, Unix time in milliseconds. The first block's time is later.
    #[n(2)]
    pub created_ms: u64,
    /// The initial members, sorted by id.
    #[n(3)]
    pub members: Vec<Member>,
    /// The initial nodes, sorted by id.
    #[n(4)]
    pub nodes: Vec<Node>,
    /// The initial identities, sorted by key id. Every node's identity key is among them with the
    /// role `node`.
    #[n(5)]
    pub identities: Vec<Identity>,
    /// The initial contracts, sorted by name.
    #[n(6)]
    pub contracts: Vec<ContractEntry>,
    /// The initial parameters, sorted by name.
    #[n(7)]
    pub parameters: Vec<Parameter>,
}

impl Genesis {
    /// Returns SHA-256(tag "precinto/genesis", encoding), which identifies the channel in every
    /// signature.
    pub fn hash(&self) -> Hash {
        tagged("precinto/genesis", &[&cbor::encode(self)])
    }

    /// Returns all validation errors as messages; empty if the genesis is valid.
    pub fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        // `PROTOCOL_VERSION` is the oldest version, not the current one.
        if !(PROTOCOL_VERSION..=NEWEST_VERSION).contains(&self.version) {
            problems.push(format!(
                "protocol version {} is not supported: this binary executes versions up to {NEWEST_VERSION}",
                self.version
            ));
        }
        self.check_members(&mut problems);
        self.check_nodes(&mut problems);
        self.check_identities(&mut problems);
        self.check_contracts(&mut problems);
        if !is_strictly_sorted_by(&self.parameters, |p| &p.name) {
            problems.push("parameters must be sorted by name and unique".into());
        }
        if self.parameters.iter().any(|it| RegistryKey::parameter(&it.name).is_err()) {
            problems.push("the name of a parameter is too long".into());
        }
        problems
    }

    /// Like [`Genesis::problems`], but adds the stricter checks that apply only when a new channel
    /// is founded.
    pub fn founding_problems(&self) -> Vec<String> {
        let mut problems = self.problems();
        if self.name.trim().is_empty() || self.name.chars().any(char::is_control) {
            problems.push("the name must be one line of text".into());
        }
        for problem in Configuration::of_genesis(self).problems() {
            if !problems.contains(&problem) {
                problems.push(problem);
            }
        }
        problems
    }

    fn check_members(&self, problems: &mut Vec<String>) {
        if self.members.is_empty() {
            problems.push("a channel needs at least one member".into());
        }
        if !is_strictly_sorted_by(&self.members, |m| &m.id) {
            problems.push("members must be sorted by id and unique".into());
        }
        for member in &self.members {
            if !is_member_id(&member.id) {
                problems.push(format!(
                    "member {:?}: id must be 1 to {MAX_MEMBER_ID_BYTES} lower-case letters, digits and hyphens",
                    member.id
                ));
            }
            if member.country.len() != 2 || !member.country.bytes().all(|b| b.is_ascii_uppercase())
            {
                problems.push(format!(
                    "member {}: country {:?} is not a valid ISO 3166-1 alpha-2 code",
                    member.id, member.country
                ));
            }
        }
    }

    fn check_nodes(&self, problems: &mut Vec<String>) {
        if !is_strictly_sorted_by(&self.nodes, |n| &n.id) || self.nodes.iter().any(|n| n.id == 0) {
            problems.push("nodes must be sorted by id, unique and not 0".into());
        }
        if !self.nodes.iter().any(|n| n.role == NodeRole::Voter) {
            problems.push("a channel needs at least one voter".into());
        }
        let members: BTreeSet<_> = self.members.iter().map(|m| &m.id).collect();
        let mut node_by_key: BTreeMap<[u8; 32], u64> = BTreeMap::new();
        for node in &self.nodes {
            if !members.contains(&node.member) {
                problems.push(format!("node {}: unknown member {:?}", node.id, node.member));
            }
            if node.addresses.is_empty() {
                problems.push(format!("node {}: no address", node.id));
            }
            if !node.is_active() || node.role == NodeRole::Joining {
                problems
                    .push(format!("node {}: must not be retired or joining at genesis", node.id));
            }
            for key in [node.identity_key, node.network_key, node.attestation_key] {
                if let Some(other) = node_by_key.insert(key, node.id) {
                    problems.push(format!(
                        "node {}: duplicate key, already used by node {other}",
                        node.id
                    ));
                }
            }
            let is_enrolled = self.identities.iter().any(|identity| {
                identity.public_key == node.identity_key
                    && identity.member == node.member
                    && identity.roles == [Role::Node]
            });
            if !is_enrolled {
                problems
                    .push(format!("node {}: its identity key is not enrolled as `node`", node.id));
            }
        }
    }

    fn check_identities(&self, problems: &mut Vec<String>) {
        if !self
            .identities
            .windows(2)
            .all(|pair| KeyId::of(&pair[0].public_key) < KeyId::of(&pair[1].public_key))
        {
            problems.push("identities must be sorted by key id and unique".into());
        }
        for identity in &self.identities {
            let id = KeyId::of(&identity.public_key);
            if !self.members.iter().any(|m| m.id == identity.member) {
                problems.push(format!("identity {id}: unknown member {:?}", identity.member));
            }
            if identity.roles.is_empty() || !is_strictly_sorted_by(&identity.roles, |r| r) {
                problems.push(format!("identity {id}: roles must be sorted, unique and not empty"));
            }
            if identity.valid_until_ms <= identity.valid_from_ms {
                problems.push(format!("identity {id}: its validity ends before it begins"));
            }
            if identity.status != IdentityStatus::Active {
                problems.push(format!("identity {id}: must not be revoked at genesis"));
            }
        }
    }

    fn check_contracts(&self, problems: &mut Vec<String>) {
        if !is_strictly_sorted_by(&self.contracts, |c| &c.name) {
            problems.push("contracts must be sorted by name and unique".into());
        }
        let ids: BTreeSet<_> = self.contracts.iter().map(|c| c.id).collect();
        if ids.len() != self.contracts.len() || ids.contains(&SYSTEM_CONTRACT) {
            problems.push(format!("contract ids must be unique and not {SYSTEM_CONTRACT}"));
        }
        let governance = crate::governance::CONTRACT;
        if !self.contracts.iter().any(|c| c.name == governance && c.id == GOVERNANCE_CONTRACT) {
            problems.push(format!("contract {governance} must have id {GOVERNANCE_CONTRACT}"));
        }
        for contract in &self.contracts {
            if contract.name.is_empty() || contract.name.len() > MAX_NAME_BYTES {
                problems.push(format!(
                    "contract {:?}: name must have 1 to {MAX_NAME_BYTES} bytes",
                    contract.name
                ));
            }
            if !is_strictly_sorted_by(&contract.policies, |p| &p.method) {
                problems.push(format!(
                    "contract {}: policies must be sorted by method and unique",
                    contract.name
                ));
            }
            for method in &contract.policies {
                if let Err(error) = method.policy.parse::<Policy>() {
                    problems.push(format!(
                        "contract {}, method {}: {error}",
                        contract.name, method.method
                    ));
                }
            }
        }
    }

    /// The signer set that the channel begins with, which is version 1 of the set.
    pub fn signer_set(&self) -> SignerSet {
        let attest_members = self.parameters.iter().find(|p| p.name == parameter::ATTEST_MEMBERS);
        SignerSet::of(1, attest_members.map(|p| p.value), &self.nodes)
            .with_roots(self.version, &self.members)
    }

    /// The entries of the first state, sorted by key.
    ///
    /// # Panics
    /// If [`Genesis::problems`] is not empty.
    pub fn entries(&self) -> BTreeMap<StateKey, Vec<u8>> {
        assert!(self.problems().is_empty(), "the genesis must be valid to build its state");
        let panic_message = "the names in a valid genesis fit in a state key";
        let mut entries = BTreeMap::new();
        for member in &self.members {
            entries.insert(
                RegistryKey::member(&member.id).expect(panic_message),
                cbor::encode(member),
            );
        }
        for node in &self.nodes {
            entries.insert(RegistryKey::node(node.id), cbor::encode(node));
        }
        let membership = Membership::wanted(&self.nodes);
        entries.insert(RegistryKey::membership(), cbor::encode(&membership));
        entries.insert(RegistryKey::signer_set(), cbor::encode(&self.signer_set()));
        for identity in &self.identities {
            let id = KeyId::of(&identity.public_key);
            entries.insert(RegistryKey::identity(&id), cbor::encode(identity));
            let index_key =
                RegistryKey::member_identity(&identity.member, &id).expect(panic_message);
            entries.insert(index_key, cbor::encode(&identity.roles));
        }
        for contract in &self.contracts {
            entries.insert(
                RegistryKey::contract(&contract.name).expect(panic_message),
                cbor::encode(contract),
            );
        }
        for parameter in &self.parameters {
            let key = RegistryKey::parameter(&parameter.name).expect(panic_message);
            entries.insert(key, cbor::encode(&parameter.value));
        }
        if self.version >= GOVERNED_VERSION {
            entries.insert(RegistryKey::protocol(), cbor::encode(&self.version));
        }
        entries
    }
}

/// Whether `id` is a valid member id: 1 to 16 lower-case letters, digits and hyphens.
pub fn is_member_id(id: &str) -> bool {
    (1..=MAX_MEMBER_ID_BYTES).contains(&id.len())
        && id.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
}

/// Whether `items` are strictly increasing by `key`.
fn is_strictly_sorted_by<'a, T, K: Ord + 'a>(items: &'a [T], key: impl Fn(&'a T) -> K) -> bool {
    items.windows(2).all(|pair| key(&pair[0]) < key(&pair[1]))
}
