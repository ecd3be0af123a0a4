//! Who and what a channel consists of: entries of the governance contract's state, read by
//! execution, admission and clients, written by genesis and the governance contract alone.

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

/// Contract id under which execution keeps its own inputs: replay entries, last time.
pub const SYSTEM_CONTRACT: u32 = 0;
/// Contract id of `governance`.
pub const GOVERNANCE_CONTRACT: u32 = 1;

/// The end of keys that have none, in milliseconds since 1970 (9999-12-31, as in X.509 certificates): of a
/// node, whose key goes with it, and of the admin who remains when all others' keys have expired.
/// With the last one a member could not enrol any more.
pub const NO_END_MS: u64 = Date::LAST.0 as u64 * DAY_MS;

/// An administration.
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

/// What a node is to be in the Raft quorum.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum NodeRole {
    /// Takes part in the quorum.
    #[n(0)]
    Voter,
    /// Replicates and executes.
    #[n(1)]
    Learner,
    /// A learner that holds a voter's seat until its member promotes it.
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

/// A process of a member.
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
    /// Where peers reach it: `host:port`.
    #[n(6)]
    pub addresses: Vec<String>,
    /// Random id of its data directory: a wiped or copied disk is another node.
    #[cbor(n(7), with = "minicbor::bytes")]
    pub storage_id: [u8; 16],
    /// Ledger time at which its member retired it, milliseconds since 1970; absent while it is
    /// active. A retired node stays listed and never comes back.
    #[n(8)]
    pub retired_ms: Option<u64>,
}

impl Node {
    /// Whether it takes part in the channel.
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
        /// Ledger time of the revocation, milliseconds since 1970.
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
    /// Its member.
    #[n(1)]
    pub member: MemberId,
    /// Sorted, unique, not empty.
    #[n(2)]
    pub roles: Vec<Role>,
    /// First ledger time at which it may sign.
    #[n(3)]
    pub valid_from_ms: u64,
    /// Ledger time from which it may no longer sign.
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

/// Channel parameters by name; all are unsigned integers.
pub mod parameter {
    /// How far ahead of ledger time a transaction may expire, milliseconds.
    pub const MAX_EXPIRY_MS: &str = "max-expiry-ms";
    /// How many members' checkpoints make a transaction attested.
    pub const ATTEST_MEMBERS: &str = "attest-members";
    /// Protocol version in force.
    pub const PROTOCOL_VERSION: &str = "protocol-version";
    /// Fuel of one call.
    pub const CALL_FUEL: &str = "call-fuel";
    /// Transactions that a node takes of one member per second. Not part of execution.
    pub const MEMBER_TX_PER_SECOND: &str = "member-tx-per-second";
    /// Bytes of transactions that a node takes of one member per second. Not part of execution.
    pub const MEMBER_BYTES_PER_SECOND: &str = "member-bytes-per-second";
    /// Transactions of one member that may be unfinished at a node. Not part of execution.
    pub const MEMBER_PENDING_MAX: &str = "member-pending-max";
    /// Longest WCO Trader Identification Number that nodes take, in characters: 35 if absent, and at
    /// most. Not part of execution.
    pub const TIN_MAX_LENGTH: &str = "tin-max-length";
    /// After how long nodes notarize who read the records of others there, milliseconds: an hour if absent. Not part of
    /// execution.
    pub const READING_PERIOD_MS: &str = "reading-period-ms";
}

/// Whose checkpoints count. Another set takes its place when it is [sealed](crate::proof::Seal).
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct SignerSet {
    /// Number of its changes; 1 at genesis.
    #[n(0)]
    pub version: u64,
    /// Parameter [`parameter::ATTEST_MEMBERS`], if the channel has it.
    #[n(1)]
    pub attest_members: Option<u64>,
    /// Ascending by node.
    #[n(2)]
    pub signers: Vec<Signer>,
}

/// Signer id of the first root key in a [`SignerSet`]; node ids are lower.
pub const FIRST_ROOT_SIGNER: NodeId = 1 << 48;

/// A node whose checkpoints count, or a member's root key.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Signer {
    /// The node.
    #[n(0)]
    pub node: NodeId,
    /// The member that runs it.
    #[n(1)]
    pub member: MemberId,
    /// Its Ed25519 key that signs checkpoints.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub key: [u8; 32],
}

/// Members whose checkpoints make a transaction attested, unless the channel says otherwise: no
/// single one is believed.
pub const DEFAULT_ATTEST_MEMBERS: u64 = 2;

impl SignerSet {
    /// The set of all active nodes, which come in order of their ids.
    pub fn of(version: u64, attest_members: Option<u64>, nodes: &[Node]) -> SignerSet {
        let active = nodes.iter().filter(|node| node.is_active());
        let signers = active.map(|node| Signer {
            node: node.id,
            member: node.member.clone(),
            key: node.attestation_key,
        });
        SignerSet { version, attest_members, signers: signers.collect() }
    }

    /// From protocol version 2 on, adds the root key of each member that has a node in the set, in the order of `members`.
    /// A member counts once, whichever of its keys signs.
    #[must_use]
    pub fn with_roots(mut self, protocol: u32, members: &[Member]) -> SignerSet {
        if protocol < GOVERNED_VERSION {
            return self;
        }
        let signs = |member: &&Member| self.signers.iter().any(|it| it.member == member.id);
        let root = |(member, node): (&Member, NodeId)| Signer {
            node,
            member: member.id.clone(),
            key: member.root_key,
        };
        let roots: Vec<Signer> =
            members.iter().filter(signs).zip(FIRST_ROOT_SIGNER..).map(root).collect();
        self.signers.extend(roots);
        self
    }

    /// Returns the signers that are nodes.
    pub fn nodes(&self) -> impl Iterator<Item = &Signer> {
        self.signers.iter().filter(|signer| signer.node < FIRST_ROOT_SIGNER)
    }

    /// SHA-256(tag "precinto/signer-set", CBOR [parameter `attest-members` or null, [[node id,
    /// member, attestation key], ...]]): how block leaves name it, beside its version.
    pub fn digest(&self) -> Hash {
        tagged("precinto/signer-set", &[&cbor::encode(&(self.attest_members, &self.signers))])
    }

    /// Whether the two differ in nothing but their version.
    pub fn same_signers(&self, other: &SignerSet) -> bool {
        self.attest_members == other.attest_members && self.signers == other.signers
    }

    /// The signer of this node.
    pub fn signer(&self, node: NodeId) -> Option<&Signer> {
        self.signers.iter().find(|signer| signer.node == node)
    }

    /// Number of members.
    pub fn members(&self) -> usize {
        self.signers.iter().map(|signer| &signer.member).collect::<BTreeSet<_>>().len()
    }

    /// The fewest members that are more than half of them: what a seal needs, and what a verifier
    /// demands who demands nothing else.
    pub fn majority(&self) -> usize {
        self.members() / 2 + 1
    }

    /// How many members' checkpoints make a transaction attested: at least 1 and at most all.
    pub fn attesting(&self) -> usize {
        let wanted = self.attest_members.unwrap_or(DEFAULT_ATTEST_MEMBERS);
        usize::try_from(wanted).unwrap_or(usize::MAX).clamp(1, self.members().max(1))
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

/// Keys of the registry. Each value is the CBOR of the named type.
pub struct RegistryKey;

impl RegistryKey {
    /// Prefix of all [`Member`]s.
    pub fn members() -> StateKey {
        Self::fixed(MEMBER)
    }

    /// Prefix of all [`Node`]s.
    pub fn nodes() -> StateKey {
        Self::fixed(NODE)
    }

    /// Prefix of all [`Identity`] entries.
    pub fn identities() -> StateKey {
        Self::fixed(IDENTITY)
    }

    /// Prefix of all [`ContractEntry`]s.
    pub fn contracts() -> StateKey {
        Self::fixed(CONTRACT)
    }

    /// Prefix of all parameters.
    pub fn parameters() -> StateKey {
        Self::fixed(PARAMETER)
    }

    /// A [`Member`].
    ///
    /// # Errors
    /// If the id is too long for a key.
    pub fn member(id: &str) -> Result<StateKey, StateKeyError> {
        Self::members().component(id.as_bytes())
    }

    /// A [`Node`]: the id as eight big-endian bytes.
    pub fn node(id: NodeId) -> StateKey {
        Self::nodes().component(&id.to_be_bytes()).expect("eight bytes fit a key")
    }

    /// An [`Identity`].
    pub fn identity(id: &KeyId) -> StateKey {
        Self::identities().component(id.0.as_bytes()).expect("a hash fits a key")
    }

    /// Record log of an identity: entries are the [`Identity`] after each change.
    pub fn identity_history(id: &KeyId) -> StateKey {
        Self::fixed(IDENTITY_HISTORY).component(id.0.as_bytes()).expect("a hash fits a key")
    }

    /// Prefix of the index of a member's identities: one entry per key that was ever enrolled.
    ///
    /// # Errors
    /// If the id is too long for a key.
    pub fn member_identities(member: &str) -> Result<StateKey, StateKeyError> {
        Self::fixed(MEMBER_IDENTITY).component(member.as_bytes())
    }

    /// An entry of the index of a member's identities. Its value is the CBOR of the roles
    /// (`Vec<Role>`), which never change for a key.
    ///
    /// # Errors
    /// If the id is too long for a key.
    pub fn member_identity(member: &str, id: &KeyId) -> Result<StateKey, StateKeyError> {
        Self::member_identities(member)?.component(id.0.as_bytes())
    }

    /// A [`ContractEntry`].
    ///
    /// # Errors
    /// If the name is too long for a key.
    pub fn contract(name: &str) -> Result<StateKey, StateKeyError> {
        Self::contracts().component(name.as_bytes())
    }

    /// A parameter (CBOR unsigned integer).
    ///
    /// # Errors
    /// If the name is too long for a key.
    pub fn parameter(name: &str) -> Result<StateKey, StateKeyError> {
        Self::parameters().component(name.as_bytes())
    }

    /// The [`Membership`](crate::membership::Membership) in force. Written by execution: what
    /// consensus did, not what members want.
    pub fn membership() -> StateKey {
        Self::fixed(MEMBERSHIP)
    }

    /// The [`SignerSet`] in force.
    pub fn signer_set() -> StateKey {
        Self::fixed(SIGNER_SET)
    }

    /// The [`SignerSet`] that the registry asks for, while it differs from the one in force. Written
    /// by execution.
    pub fn next_signer_set() -> StateKey {
        Self::fixed(NEXT_SIGNER_SET)
    }

    /// The members that stay outside the signer set until one of their nodes calls
    /// [`START_SIGNING`](crate::governance::START_SIGNING): CBOR `[member, ...]`. From protocol version 3 on.
    pub fn awaited_members() -> StateKey {
        Self::fixed(b"awaited-members")
    }

    /// Record log of all [`Seal`](crate::proof::Seal)s: the one at index *i* put version *i* + 2 of the
    /// signer set in force.
    pub fn seals() -> StateKey {
        Self::fixed(SEALS)
    }

    /// Record log of the [`Evidence`](crate::evidence::Evidence) against a node, one entry per kind.
    pub fn misconduct(node: NodeId) -> StateKey {
        Self::fixed(MISCONDUCT).component(&node.to_be_bytes()).expect("eight bytes fit a key")
    }

    /// The active protocol version (CBOR unsigned integer); absent under version 1.
    pub fn protocol() -> StateKey {
        Self::fixed(b"protocol")
    }

    /// Prefix of all [`FormerMember`](crate::governance::FormerMember)s.
    pub fn former_members() -> StateKey {
        Self::fixed(b"former-member")
    }

    /// A [`FormerMember`](crate::governance::FormerMember).
    ///
    /// # Errors
    /// If the id is too long for a key.
    pub fn former_member(id: &str) -> Result<StateKey, StateKeyError> {
        Self::former_members().component(id.as_bytes())
    }

    /// A [`Proposal`](crate::governance::Proposal): its number as eight big-endian bytes.
    pub fn proposal(id: u64) -> StateKey {
        Self::fixed(b"proposal").component(&id.to_be_bytes()).expect("eight bytes fit a key")
    }

    /// Number of the newest proposal (CBOR unsigned integer).
    pub fn proposal_count() -> StateKey {
        Self::fixed(b"proposal-count")
    }

    /// The open and accepted proposals: CBOR `[[number, proposer], ...]`, ascending.
    pub fn pending_proposals() -> StateKey {
        Self::fixed(b"pending-proposals")
    }

    /// Record log of all [`SignedStatement`](crate::governance::SignedStatement)s that took effect. Written by execution.
    pub fn root_statements() -> StateKey {
        Self::fixed(b"root-statements")
    }

    fn fixed(component: &[u8]) -> StateKey {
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

    /// Replay entry of an executed transaction: exists at least until ledger time passes `expires_ms`.
    /// Value: CBOR unsigned integer, the height.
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

    /// Digest of the root statement of a recovery, until the statement's signatures are recorded.
    pub fn recovery() -> StateKey {
        StateKey::new(SYSTEM_CONTRACT).component(b"recovery").expect("a short name fits a key")
    }

    /// Time of the last block (CBOR unsigned integer, milliseconds since 1970).
    pub fn time() -> StateKey {
        StateKey::new(SYSTEM_CONTRACT).component(b"time").expect("a short name fits a key")
    }
}
