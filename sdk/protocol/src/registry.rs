//! The registry: a channel's members, nodes, identities, contracts and parameters, stored in the
//! governance contract's state. Execution, admission and clients read the registry. The genesis and
//! the governance contract write it. Execution writes it only where a comment says so.

use alloc::{collections::BTreeSet, string::String, vec::Vec};

use minicbor::{Decode, Encode};

use crate::{
    aeo::{DAY_MS, Date},
    cbor,
    hash::{Hash, tagged},
    identity::{KeyId, MemberId, NodeId, Role},
    limits::GOVERNED_VERSION,
    state::{StateKey, StateKeyError},
};

/// Contract id under which execution stores its own state, such as replay entries and the time of
/// the last block.
pub const SYSTEM_CONTRACT: u32 = 0;
/// Contract id of `governance`.
pub const GOVERNANCE_CONTRACT: u32 = 1;

/// The expiry time that stands for "never": 9999-12-31, as in X.509 certificates, in Unix
/// milliseconds.
///
/// A node's key uses it, because the key is valid until the node is retired. A member's fallback
/// admin key uses it too: if all admin keys expired, the member could not enrol new keys.
pub const NO_END_MS: u64 = Date::LAST.0 as u64 * DAY_MS;

/// An administration that takes part in a channel.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Member {
    /// Id within the channel.
    #[n(0)]
    pub id: MemberId,
    /// Official name.
    #[n(1)]
    pub name: String,
    /// ISO 3166-1 alpha-2 code.
    #[n(2)]
    pub country: String,
    /// Ed25519 public key kept offline; signs root statements and root calls.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub root_key: [u8; 32],
}

/// The role that the registry assigns to a node in the Raft group.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum NodeRole {
    /// Takes part in the quorum.
    #[n(0)]
    Voter,
    /// Replicates and executes.
    #[n(1)]
    Learner,
    /// A learner for which a place among the voters is reserved. It becomes a voter when its member
    /// promotes it.
    #[n(2)]
    Joining,
}

impl core::fmt::Display for NodeRole {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str(match self {
            NodeRole::Voter => "voter",
            NodeRole::Learner => "learner",
            NodeRole::Joining => "joining",
        })
    }
}

/// A member's server process.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Node {
    /// Raft id; never 0, never reused.
    #[n(0)]
    pub id: NodeId,
    /// The member that runs it.
    #[n(1)]
    pub member: MemberId,
    /// Voter, learner or joining.
    #[n(2)]
    pub role: NodeRole,
    /// Ed25519 key that signs blocks and vouches for officers; also enrolled as an identity.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub identity_key: [u8; 32],
    /// Ed25519 key of its peer-to-peer identity.
    #[cbor(n(4), with = "minicbor::bytes")]
    pub network_key: [u8; 32],
    /// Ed25519 key that signs checkpoints.
    #[cbor(n(5), with = "minicbor::bytes")]
    pub attestation_key: [u8; 32],
    /// Addresses at which peers reach the node: `host:port`.
    #[n(6)]
    pub addresses: Vec<String>,
    /// Random id of the node's data directory. A node whose disk was wiped or copied counts as a
    /// different node.
    #[cbor(n(7), with = "minicbor::bytes")]
    pub storage_id: [u8; 16],
    /// Ledger time at which the node was retired, Unix time in milliseconds; absent while it is
    /// active. A retired node stays listed and never becomes active again.
    #[n(8)]
    pub retired_ms: Option<u64>,
}

impl Node {
    /// Whether the node is not retired.
    pub fn is_active(&self) -> bool {
        self.retired_ms.is_none()
    }
}

/// Whether an identity may sign.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum IdentityStatus {
    /// May sign within its validity.
    #[n(0)]
    Active,
    /// Revoked by its member; never active again.
    #[n(1)]
    Revoked {
        /// Ledger time of the revocation, Unix time in milliseconds.
        #[n(0)]
        at_ms: u64,
    },
}

/// A key bound to a member and roles.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Identity {
    /// Ed25519 public key.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub public_key: [u8; 32],
    /// The member to which the key belongs.
    #[n(1)]
    pub member: MemberId,
    /// The key's roles: sorted, unique and not empty.
    #[n(2)]
    pub roles: Vec<Role>,
    /// First ledger time at which the key may sign.
    #[n(3)]
    pub valid_from_ms: u64,
    /// Ledger time from which the key may no longer sign.
    #[n(4)]
    pub valid_until_ms: u64,
    /// Active or revoked.
    #[n(5)]
    pub status: IdentityStatus,
}

/// A contract's active version.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ContractEntry {
    /// Id that prefixes its state keys; never reused.
    #[n(0)]
    pub id: u32,
    /// Name used in calls.
    #[n(1)]
    pub name: String,
    /// Version, from 1.
    #[n(2)]
    pub version: u32,
    /// SHA-256 of the WASM module.
    #[n(3)]
    pub code_hash: Hash,
    /// Endorsement policy per method, sorted by method. A method without one cannot be called.
    #[n(4)]
    pub policies: Vec<MethodPolicy>,
}

/// The policy of one method.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct MethodPolicy {
    /// The method's name.
    #[n(0)]
    pub method: String,
    /// Text form of a [`crate::policy::Policy`].
    #[n(1)]
    pub policy: String,
}

impl ContractEntry {
    /// The policy text of `method`.
    pub fn policy(&self, method: &str) -> Option<&str> {
        self.policies.iter().find(|p| p.method == method).map(|p| p.policy.as_str())
    }
}

/// Channel parameters by name; all are unsigned integers. "Not part of execution" means that nodes
/// use the parameter, but not when they execute a block.
pub mod parameter {
    /// Maximum time by which a transaction's expiry may be ahead of ledger time, in milliseconds.
    pub const MAX_EXPIRY_MS: &str = "max-expiry-ms";
    /// Number of members whose checkpoints are needed to attest a transaction.
    pub const ATTEST_MEMBERS: &str = "attest-members";
    /// Protocol version in force.
    pub const PROTOCOL_VERSION: &str = "protocol-version";
    /// Fuel limit of one call.
    pub const CALL_FUEL: &str = "call-fuel";
    /// Rate limit: transactions per second that a node accepts from one member. Not part of
    /// execution.
    pub const MEMBER_TX_PER_SECOND: &str = "member-tx-per-second";
    /// Rate limit: transaction bytes per second that a node accepts from one member. Not part of
    /// execution.
    pub const MEMBER_BYTES_PER_SECOND: &str = "member-bytes-per-second";
    /// Maximum number of one member's pending transactions at a node. Not part of execution.
    pub const MEMBER_PENDING_MAX: &str = "member-pending-max";
    /// Maximum length, in characters, of a WCO Trader Identification Number that nodes accept. The
    /// default and the upper limit are 35. Not part of execution.
    pub const TIN_MAX_LENGTH: &str = "tin-max-length";
    /// Length of the period that one access report covers, in milliseconds; one hour by default.
    /// After each period, a node notarizes reports of its reads of other members' records. Not part
    /// of execution.
    pub const READING_PERIOD_MS: &str = "reading-period-ms";
}

/// The keys that are authorized to sign checkpoints. A new set takes effect once the current set
/// has [sealed](crate::proof::Seal) it.
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct SignerSet {
    /// Version of the set: 1 at genesis, and one higher after each change.
    #[n(0)]
    pub version: u64,
    /// Parameter [`parameter::ATTEST_MEMBERS`], if the channel has it.
    #[n(1)]
    pub attest_members: Option<u64>,
    /// The signers, ascending by node id.
    #[n(2)]
    pub signers: Vec<Signer>,
}

/// Signer id of the first root key in a [`SignerSet`]; node ids are lower.
pub const FIRST_ROOT_SIGNER: NodeId = 1 << 48;

/// A key that is authorized to sign checkpoints: a node's attestation key or a member's root key.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Signer {
    /// The node's id. Root keys have ids from [`FIRST_ROOT_SIGNER`] upwards.
    #[n(0)]
    pub node: NodeId,
    /// The member to which the key belongs.
    #[n(1)]
    pub member: MemberId,
    /// The Ed25519 public key that signs checkpoints: an attestation key or a root key.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub key: [u8; 32],
}

/// Default number of members whose checkpoints are needed to attest a transaction, so that no
/// single member is trusted.
pub const DEFAULT_ATTEST_MEMBERS: u64 = 2;

impl SignerSet {
    /// Creates the set of all active nodes. `nodes` must be sorted by id.
    pub fn of(version: u64, attest_members: Option<u64>, nodes: &[Node]) -> SignerSet {
        let active = nodes.iter().filter(|node| node.is_active());
        let signers = active.map(|node| Signer {
            node: node.id,
            member: node.member.clone(),
            key: node.attestation_key,
        });
        SignerSet { version, attest_members, signers: signers.collect() }
    }

    /// From protocol version 2 on, adds the root key of each member that has a node in the set, in
    /// the order of `members`. A member counts once, whichever of its keys signs.
    #[must_use]
    pub fn with_roots(mut self, protocol: u32, members: &[Member]) -> SignerSet {
        if protocol < GOVERNED_VERSION {
            return self;
        }
        let has_signing_node =
            |member: &&Member| self.signers.iter().any(|it| it.member == member.id);
        let root_signer = |(member, node): (&Member, NodeId)| Signer {
            node,
            member: member.id.clone(),
            key: member.root_key,
        };
        let roots: Vec<Signer> = members
            .iter()
            .filter(has_signing_node)
            .zip(FIRST_ROOT_SIGNER..)
            .map(root_signer)
            .collect();
        self.signers.extend(roots);
        self
    }

    /// Returns the signers that are nodes.
    pub fn nodes(&self) -> impl Iterator<Item = &Signer> {
        self.signers.iter().filter(|signer| signer.node < FIRST_ROOT_SIGNER)
    }

    /// Returns the set's digest. A block leaf names the set by this digest and the set's version.
    /// SHA-256(tag "precinto/signer-set", CBOR [parameter `attest-members` or null, [[node id,
    /// member, attestation key], ...]]).
    pub fn digest(&self) -> Hash {
        tagged("precinto/signer-set", &[&cbor::encode(&(self.attest_members, &self.signers))])
    }

    /// Whether two sets are equal apart from their version.
    pub fn same_signers(&self, other: &SignerSet) -> bool {
        self.attest_members == other.attest_members && self.signers == other.signers
    }

    /// Returns the signer with the id `node`, if it is in the set.
    pub fn signer(&self, node: NodeId) -> Option<&Signer> {
        self.signers.iter().find(|signer| signer.node == node)
    }

    /// Returns the number of distinct members in the set.
    pub fn members(&self) -> usize {
        self.signers.iter().map(|signer| &signer.member).collect::<BTreeSet<_>>().len()
    }

    /// Returns the smallest number of members that is a majority of the set. A seal needs
    /// signatures from this many members. By default, a verifier requires the same number.
    pub fn majority(&self) -> usize {
        self.members() / 2 + 1
    }

    /// Returns the number of members whose checkpoints are needed to attest a transaction: at least
    /// 1 and at most all.
    pub fn attesting(&self) -> usize {
        let configured_count = self.attest_members.unwrap_or(DEFAULT_ATTEST_MEMBERS);
        usize::try_from(configured_count).unwrap_or(usize::MAX).clamp(1, self.members().max(1))
    }
}

const MEMBER: &[u8] = b"member";
const NODE: &[u8] = b"node";
const IDENTITY: &[u8] = b"identity";
const MEMBER_IDENTITY: &[u8] = b"member-identity";
const IDENTITY_HISTORY: &[u8] = b"identity-history";
const CONTRACT: &[u8] = b"contract";
const PARAMETER: &[u8] = b"parameter";
const MEMBERSHIP: &[u8] = b"membership";
const SIGNER_SET: &[u8] = b"signer-set";
const NEXT_SIGNER_SET: &[u8] = b"next-signer-set";
const SEALS: &[u8] = b"seals";
const MISCONDUCT: &[u8] = b"misconduct";

/// Keys of the registry. The value under each key is the CBOR of the type that its function's
/// comment names.
pub struct RegistryKey;

impl RegistryKey {
    /// Prefix of all [`Member`]s.
    pub fn members() -> StateKey {
        Self::top_level_key(MEMBER)
    }

    /// Prefix of all [`Node`]s.
    pub fn nodes() -> StateKey {
        Self::top_level_key(NODE)
    }

    /// Prefix of all [`Identity`] entries.
    pub fn identities() -> StateKey {
        Self::top_level_key(IDENTITY)
    }

    /// Prefix of all [`ContractEntry`]s.
    pub fn contracts() -> StateKey {
        Self::top_level_key(CONTRACT)
    }

    /// Prefix of all parameters.
    pub fn parameters() -> StateKey {
        Self::top_level_key(PARAMETER)
    }

    /// Returns the key of a [`Member`].
    ///
    /// # Errors
    /// If the id is too long for a key.
    pub fn member(id: &str) -> Result<StateKey, StateKeyError> {
        Self::members().component(id.as_bytes())
    }

    /// Returns the key of a [`Node`], with the id as eight big-endian bytes.
    pub fn node(id: NodeId) -> StateKey {
        Self::nodes().component(&id.to_be_bytes()).expect("eight bytes fit a key")
    }

    /// Returns the key of an [`Identity`].
    pub fn identity(id: &KeyId) -> StateKey {
        Self::identities().component(id.0.as_bytes()).expect("a hash fits a key")
    }

    /// Record log of an identity: entries are the [`Identity`] after each change.
    pub fn identity_history(id: &KeyId) -> StateKey {
        Self::top_level_key(IDENTITY_HISTORY).component(id.0.as_bytes()).expect("a hash fits a key")
    }

    /// Prefix of the index of a member's identities: one entry per key that was ever enrolled.
    ///
    /// # Errors
    /// If the id is too long for a key.
    pub fn member_identities(member: &str) -> Result<StateKey, StateKeyError> {
        Self::top_level_key(MEMBER_IDENTITY).component(member.as_bytes())
    }

    /// An entry of the index of a member's identities. Its value is the CBOR of the roles
    /// (`Vec<Role>`), which never change for a key.
    ///
    /// # Errors
    /// If the id is too long for a key.
    pub fn member_identity(member: &str, id: &KeyId) -> Result<StateKey, StateKeyError> {
        Self::member_identities(member)?.component(id.0.as_bytes())
    }

    /// Returns the key of a [`ContractEntry`].
    ///
    /// # Errors
    /// If the name is too long for a key.
    pub fn contract(name: &str) -> Result<StateKey, StateKeyError> {
        Self::contracts().component(name.as_bytes())
    }

    /// Returns the key of a parameter (CBOR unsigned integer).
    ///
    /// # Errors
    /// If the name is too long for a key.
    pub fn parameter(name: &str) -> Result<StateKey, StateKeyError> {
        Self::parameters().component(name.as_bytes())
    }

    /// Returns the key of the [`Membership`](crate::membership::Membership) in force, which
    /// execution writes. The membership is the actual Raft group. It can lag behind the desired
    /// roles that members have set in [`Node::role`].
    pub fn membership() -> StateKey {
        Self::top_level_key(MEMBERSHIP)
    }

    /// Returns the key of the [`SignerSet`] in force.
    pub fn signer_set() -> StateKey {
        Self::top_level_key(SIGNER_SET)
    }

    /// Returns the key of the next [`SignerSet`], which execution derives from the registry. The
    /// key exists only while that set differs from the set in force.
    pub fn next_signer_set() -> StateKey {
        Self::top_level_key(NEXT_SIGNER_SET)
    }

    /// The members that stay outside the signer set until one of their nodes calls
    /// [`START_SIGNING`](crate::governance::START_SIGNING): CBOR `[member, ...]`. From protocol
    /// version 3 on.
    pub fn awaited_members() -> StateKey {
        Self::top_level_key(b"awaited-members")
    }

    /// Returns the key of the record log of all [`Seal`](crate::proof::Seal)s. The seal at index
    /// `i` introduced version `i + 2` of the signer set.
    pub fn seals() -> StateKey {
        Self::top_level_key(SEALS)
    }

    /// Record log of the [`Evidence`](crate::evidence::Evidence) against a node, one entry per
    /// kind.
    pub fn misconduct(node: NodeId) -> StateKey {
        Self::top_level_key(MISCONDUCT)
            .component(&node.to_be_bytes())
            .expect("eight bytes fit a key")
    }

    /// The active protocol version (CBOR unsigned integer); absent under version 1.
    pub fn protocol() -> StateKey {
        Self::top_level_key(b"protocol")
    }

    /// Prefix of all [`FormerMember`](crate::governance::FormerMember)s.
    pub fn former_members() -> StateKey {
        Self::top_level_key(b"former-member")
    }

    /// Returns the key of a [`FormerMember`](crate::governance::FormerMember).
    ///
    /// # Errors
    /// If the id is too long for a key.
    pub fn former_member(id: &str) -> Result<StateKey, StateKeyError> {
        Self::former_members().component(id.as_bytes())
    }

    /// Returns the key of a [`Proposal`](crate::governance::Proposal), with its number as eight
    /// big-endian bytes.
    pub fn proposal(id: u64) -> StateKey {
        Self::top_level_key(b"proposal")
            .component(&id.to_be_bytes())
            .expect("eight bytes fit a key")
    }

    /// Number of the newest proposal (CBOR unsigned integer).
    pub fn proposal_count() -> StateKey {
        Self::top_level_key(b"proposal-count")
    }

    /// The open and accepted proposals: CBOR `[[number, proposer], ...]`, ascending.
    pub fn pending_proposals() -> StateKey {
        Self::top_level_key(b"pending-proposals")
    }

    /// Record log of all [`SignedStatement`](crate::governance::SignedStatement)s that took effect.
    /// Written by execution.
    pub fn root_statements() -> StateKey {
        Self::top_level_key(b"root-statements")
    }

    fn top_level_key(component: &[u8]) -> StateKey {
        StateKey::new(GOVERNANCE_CONTRACT).component(component).expect("a short name fits a key")
    }
}

/// Keys of execution's own state.
pub struct SystemKey;

impl SystemKey {
    /// Prefix of the replay entries.
    pub fn replays() -> StateKey {
        StateKey::new(SYSTEM_CONTRACT).component(b"replay").expect("a short name fits a key")
    }

    /// Returns the key of the entry that prevents an executed transaction from being replayed. The
    /// entry exists at least until ledger time passes `expires_ms`. Its value is the block height,
    /// as a CBOR unsigned integer.
    pub fn replay(expires_ms: u64, id: &crate::transaction::TransactionId) -> StateKey {
        Self::replays()
            .component(&expires_ms.to_be_bytes())
            .and_then(|key| key.component(id.0.as_bytes()))
            .expect("a time and a hash fit a key")
    }

    /// Number of recoveries (CBOR unsigned integer); absent before the first.
    pub fn epoch() -> StateKey {
        StateKey::new(SYSTEM_CONTRACT).component(b"epoch").expect("a short name fits a key")
    }

    /// Returns the key that stores the digest of a pending recovery's root statement. The key
    /// exists until the statement's signatures are recorded.
    pub fn recovery() -> StateKey {
        StateKey::new(SYSTEM_CONTRACT).component(b"recovery").expect("a short name fits a key")
    }

    /// Time of the last block (CBOR unsigned integer, Unix time in milliseconds).
    pub fn time() -> StateKey {
        StateKey::new(SYSTEM_CONTRACT).component(b"time").expect("a short name fits a key")
    }
}
