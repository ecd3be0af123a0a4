//! Documents that members sign offline with their root keys.
//!
//! A recovery has two steps. First, the administrator of each surviving node appends the [recovery
//! block](RootStatement::recovery_block), which contains no signatures, so that all survivors
//! compute the same block. Then the new Raft group commits the [`SignedStatement`]; until then,
//! execution refuses every other call.
//!
//! The statement carries an ordinary [`Seal`]. Root keys belong to the signer set, so verifiers
//! check a recovery like any other change of signers.

use alloc::{collections::BTreeSet, format, string::String, vec, vec::Vec};

use minicbor::{Decode, Encode};

use super::{Action, CONTRACT, Configuration, Installation, NewNode, Objection, Quorum, code};
use crate::{
    aeo::DAY_MS,
    block::{Block, BlockContent, BlockPlace, Origin},
    cbor,
    checkpoint::Checkpoint,
    hash::{Hash, tagged},
    identity::MemberId,
    limits::{GOVERNED_VERSION, REPAIRABLE_VERSION},
    membership::Membership,
    proof::{CheckSignature, Seal},
    registry::{Member, NodeRole},
};

/// The method of the governance contract that takes a [`SignedStatement`]. Nodes execute it
/// natively, without calling the contract's WASM module.
pub const ROOT_STATEMENT: &str = "root-statement";
/// When a [`RootCall`] or a repair is executed, its expiry may be at most this many milliseconds in
/// the future.
pub const MAX_ROOT_CALL_MS: u64 = 31 * DAY_MS;

/// A decision that members sign with their root keys when they cannot use a proposal on the ledger.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RootStatement {
    /// Identifies the channel, its epoch and a position in its log. A recovery discards everything
    /// after this position.
    #[n(0)]
    pub checkpoint: Checkpoint,
    /// The decision.
    #[n(1)]
    pub action: RootAction,
}

/// The decision of a [`RootStatement`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub enum RootAction {
    /// Activates protocol version 2, and installs the given module as the governance contract. All
    /// members must sign.
    #[n(0)]
    Enable(#[n(0)] Installation),
    /// Starts the next epoch with a new Raft group.
    #[n(1)]
    Recover(#[n(0)] Recovery),
    /// Replaces the governance module. It needs the highest of all quorums, and activates protocol
    /// version 3.
    #[n(2)]
    Repair {
        /// The new module.
        #[n(0)]
        module: Installation,
        /// The version of the contract that is replaced.
        #[n(1)]
        replaces: u32,
        /// Ledger time from which the statement is refused, Unix time in milliseconds.
        #[n(2)]
        expires_ms: u64,
    },
    /// Replaces a lost root key, and activates protocol version 3. It needs the quorum of a
    /// recovery.
    ///
    /// The member that lost the key must sign with the new key, and one of its own admins must
    /// submit the statement. The other members therefore cannot replace the key against that
    /// member's will.
    #[n(3)]
    ReplaceRoot {
        /// The member.
        #[n(0)]
        member: MemberId,
        /// The lost Ed25519 public key.
        #[cbor(n(1), with = "minicbor::bytes")]
        lost: [u8; 32],
        /// The new Ed25519 public key.
        #[cbor(n(2), with = "minicbor::bytes")]
        key: [u8; 32],
        /// Ledger time from which the statement is refused, Unix time in milliseconds.
        #[n(3)]
        expires_ms: u64,
    },
}

impl RootAction {
    /// Returns `enable`, `recover`, `repair` or `replace-root`.
    pub fn name(&self) -> &'static str {
        match self {
            RootAction::Enable(_) => "enable",
            RootAction::Recover(_) => "recover",
            RootAction::Repair { .. } => "repair",
            RootAction::ReplaceRoot { .. } => "replace-root",
        }
    }

    /// Returns the lowest protocol version that is active after the action.
    pub fn protocol(&self) -> u32 {
        match self {
            RootAction::Enable(_) | RootAction::Recover(_) => GOVERNED_VERSION,
            RootAction::Repair { .. } | RootAction::ReplaceRoot { .. } => REPAIRABLE_VERSION,
        }
    }

    /// Returns the governance module that the action installs.
    pub fn module(&self) -> Option<&Installation> {
        match self {
            RootAction::Enable(module) | RootAction::Repair { module, .. } => Some(module),
            RootAction::Recover(_) | RootAction::ReplaceRoot { .. } => None,
        }
    }

    /// Returns the public key with which `signer` signs the action.
    pub fn key_of(&self, signer: &Member) -> [u8; 32] {
        match self {
            RootAction::ReplaceRoot { member, key, .. } if *member == signer.id => *key,
            _ => signer.root_key,
        }
    }
}

/// The Raft group with which a channel continues after the loss of a majority of its voters.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Recovery {
    /// Raft term of the recovery block: above the term of every survivor.
    #[n(0)]
    pub term: u64,
    /// Raft index of the recovery block: beyond the log of every survivor.
    #[n(1)]
    pub index: u64,
    /// The nodes that continue, in their new roles. All other nodes are retired. If no node has
    /// survived, this field lists new nodes from `successors` instead, and they start with a ledger
    /// restored from an archive.
    #[n(2)]
    pub survivors: Membership,
    /// Nodes that replace lost nodes. Every member that gets such a node must sign the statement.
    #[n(3)]
    pub successors: Vec<NewNode>,
    /// Number of transactions that the recovery discards from the Raft log of the node that drafted
    /// the statement.
    #[n(4)]
    pub cut_off: u64,
}

/// A member's signature over [`RootStatement::digest`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RootSignature {
    /// The member.
    #[n(0)]
    pub member: MemberId,
    /// Ed25519 signature by its root key.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub signature: [u8; 64],
}

/// Arguments of the method [`ROOT_STATEMENT`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SignedStatement {
    /// The statement.
    #[n(0)]
    pub statement: RootStatement,
    /// The members' signatures, sorted by member.
    #[n(1)]
    pub signatures: Vec<RootSignature>,
    /// For a recovery: the seal of the new signer set. Its checkpoint ends at the recovery block,
    /// and is cosigned by root keys.
    #[n(2)]
    pub seal: Option<Seal>,
}

/// Event `governance.root`: a root statement or a root call took effect.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RootEvent {
    /// A [`RootAction::name`], `rotate-root` or `enrol-admin`.
    #[n(0)]
    pub action: String,
    /// The members whose root keys signed.
    #[n(1)]
    pub members: Vec<MemberId>,
}

fn bad_statement(message: impl Into<String>) -> Objection {
    Objection::new(code::BAD_ROOT_STATEMENT, message)
}

impl RootStatement {
    /// SHA-256(tag "precinto/root-statement", encoding).
    pub fn digest(&self) -> Hash {
        tagged("precinto/root-statement", &[&cbor::encode(self)])
    }

    /// Returns the first block of the new epoch, if this is a recovery. `previous` and
    /// `previous_ms` are the content hash and the time of the last block that the recovery keeps.
    pub fn recovery_block(&self, previous: Hash, previous_ms: u64) -> Option<Block> {
        let RootAction::Recover(recovery) = &self.action else { return None };
        let epoch = u32::try_from(self.checkpoint.epoch).ok()?.checked_add(1)?;
        let origin = Origin { channel: self.checkpoint.genesis, epoch };
        let place =
            BlockPlace { origin, term: recovery.term, raft_index: recovery.index, previous };
        let content = BlockContent::new(previous_ms.checked_add(1)?, vec![cbor::encode(self)]);
        Some(Block::unsigned(&BlockContent { version: GOVERNED_VERSION, ..content }, place))
    }

    /// Returns the configuration after the statement, which takes effect at ledger time `time_ms`.
    ///
    /// # Errors
    /// The statement does not fit the configuration, or a successor's proofs of possession are
    /// invalid.
    pub fn effect(
        &self,
        configuration: &Configuration,
        time_ms: u64,
        check: CheckSignature<'_>,
    ) -> Result<Configuration, Objection> {
        let is_governed = configuration.protocol >= GOVERNED_VERSION;
        match &self.action {
            RootAction::Enable(_) if is_governed => Err(bad_statement(
                "governance is already enabled on this channel; `precinto root repair` replaces a broken module",
            )),
            RootAction::Enable(module) | RootAction::Repair { module, .. }
                if module.name != CONTRACT =>
            {
                Err(bad_statement("the statement must install the governance contract"))
            }
            RootAction::Enable(module) => {
                let actions = [
                    Action::ActivateProtocol(GOVERNED_VERSION),
                    Action::InstallContract(module.clone()),
                ];
                configuration.after(&actions, time_ms)
            }
            RootAction::Recover(_) if !is_governed => {
                let message =
                    "a channel can be recovered only if governance was enabled before the loss";
                Err(Objection::new(code::PROTOCOL_TOO_OLD, message))
            }
            RootAction::Recover(recovery) => {
                recovery
                    .successors
                    .iter()
                    .try_for_each(|it| it.verify(&self.checkpoint.genesis, check))?;
                recovery.effect(configuration, time_ms)
            }
            RootAction::Repair { module, replaces, expires_ms } => {
                if configuration.contract(CONTRACT).map(|it| it.version) != Some(*replaces) {
                    return Err(bad_statement("the governance module has changed since the draft"));
                }
                let install = [Action::InstallContract(module.clone())];
                prepare_repair(configuration, time_ms, *expires_ms)?.after(&install, time_ms)
            }
            RootAction::ReplaceRoot { member, lost, key, expires_ms } => {
                let mut after = prepare_repair(configuration, time_ms, *expires_ms)?;
                let has_lost_key = |candidate: &&mut Member| {
                    candidate.id == *member && candidate.root_key == *lost
                };
                let key_holder =
                    after.members.iter_mut().find(has_lost_key).filter(|_| key != lost);
                let key_changed_error = || {
                    bad_statement(format!("the root key of {member} has changed since the draft"))
                };
                key_holder.ok_or_else(key_changed_error)?.root_key = *key;
                configuration.check_change(&after)?;
                Ok(after)
            }
        }
    }

    /// Returns the number of members that must sign.
    pub fn needed(&self, configuration: &Configuration) -> usize {
        let members = configuration.members.len();
        match self.action {
            RootAction::Enable(_) => members,
            RootAction::Recover(_) | RootAction::ReplaceRoot { .. } => {
                configuration.needed(Quorum::Recovery, members)
            }
            RootAction::Repair { .. } => Quorum::ALL
                .iter()
                .map(|it| configuration.needed(*it, members))
                .max()
                .unwrap_or(members),
        }
    }
}

/// Checks the expiry of a repair or of a root key's replacement, and returns the configuration with
/// at least [`REPAIRABLE_VERSION`] active. Normally a proposal activates a version. This function
/// does it instead, because a broken governance module cannot enact a proposal.
fn prepare_repair(
    before: &Configuration,
    time_ms: u64,
    expires_ms: u64,
) -> Result<Configuration, Objection> {
    if expires_ms <= time_ms || expires_ms - time_ms > MAX_ROOT_CALL_MS {
        return Err(bad_statement(
            "the statement has expired, or expires more than 31 days from now",
        ));
    }
    match before.protocol {
        ..GOVERNED_VERSION => {
            Err(Objection::new(code::PROTOCOL_TOO_OLD, "governance is not enabled on this channel"))
        }
        GOVERNED_VERSION => before.after(&[Action::ActivateProtocol(REPAIRABLE_VERSION)], time_ms),
        _ => Ok(before.clone()),
    }
}

impl Recovery {
    fn effect(&self, before: &Configuration, time_ms: u64) -> Result<Configuration, Objection> {
        let Membership { voters, learners } = &self.survivors;
        if voters.is_empty() || !voters.is_disjoint(learners) {
            return Err(bad_statement(
                "at least one surviving node must be a voter, and no node can have two roles",
            ));
        }
        let mut after = Configuration { membership: self.survivors.clone(), ..before.clone() };
        for node in after.nodes.iter_mut().filter(|node| !self.survivors.contains(node.id)) {
            node.retired_ms.get_or_insert(time_ms);
        }
        for successor in &self.successors {
            after.add_node(successor)?;
            let id = successor.request.successor.id;
            if !voters.contains(&id) {
                after.membership.learners.insert(id);
            }
        }
        for (ids, role) in [(voters, NodeRole::Voter), (learners, NodeRole::Learner)] {
            for id in ids {
                after.active_node_mut(*id)?.role = role;
            }
        }
        let operating_count = after.operating_members().count();
        let member_count = after.members.len();
        if 2 * operating_count <= member_count {
            let message = format!(
                "only {operating_count} of {member_count} members would run a node, which is not a majority: add successors for \
                 the lost nodes"
            );
            return Err(Objection::new(code::WOULD_LOSE_QUORUM, message));
        }
        before.check_change(&after)?;
        Ok(after)
    }
}

impl SignedStatement {
    /// Returns the members that have signed.
    pub fn signers(&self) -> Vec<MemberId> {
        self.signatures.iter().map(|it| it.member.clone()).collect()
    }

    /// Checks that enough members signed, and that the seal of a recovery is valid for the signer
    /// set in force.
    ///
    /// # Errors
    /// [`code::BAD_ROOT_SIGNATURE`] and [`code::BAD_ROOT_STATEMENT`].
    pub fn verify(
        &self,
        configuration: &Configuration,
        check: CheckSignature<'_>,
    ) -> Result<(), Objection> {
        let refuse = |message: String| Err(Objection::new(code::BAD_ROOT_SIGNATURE, message));
        if !self.signatures.is_sorted_by(|a, b| a.member < b.member) {
            return refuse("the signatures must be sorted by member and unique".into());
        }
        let digest = self.statement.digest();
        for RootSignature { member, signature } in &self.signatures {
            if !configuration.member(member).is_some_and(|signer| {
                check(&self.statement.action.key_of(signer), digest.as_bytes(), signature)
            }) {
                return refuse(format!(
                    "the signature of {member:?} is not by a member's current root key"
                ));
            }
        }
        let signing_members: BTreeSet<&MemberId> =
            self.signatures.iter().map(|it| &it.member).collect();
        let signer_count = signing_members.len();
        let needed = self.statement.needed(configuration);
        if signer_count < needed {
            let missing_signers =
                configuration.members.iter().filter(|it| !signing_members.contains(&it.id));
            let missing_signers =
                missing_signers.map(|it| it.id.as_str()).collect::<Vec<_>>().join(", ");
            return refuse(format!(
                "too few members signed: {signer_count} of {needed} required; not signed by {missing_signers}"
            ));
        }
        match (&self.statement.action, &self.seal) {
            (RootAction::ReplaceRoot { member, .. }, None) if !signing_members.contains(member) => {
                refuse(format!("{member} must sign with its new root key"))
            }
            (
                RootAction::Enable(_) | RootAction::Repair { .. } | RootAction::ReplaceRoot { .. },
                None,
            ) => Ok(()),
            (RootAction::Recover(recovery), Some(seal)) => {
                if let Some(node) =
                    recovery.successors.iter().find(|it| !signing_members.contains(&it.member))
                {
                    return refuse(format!(
                        "{} must sign, because the statement registers a node in its name",
                        node.member
                    ));
                }
                let channel = &self.statement.checkpoint.genesis;
                let signers = &configuration.signers;
                match seal.verify(channel, signers, signers.majority(), check) {
                    Ok(_) => Ok(()),
                    Err(error) => {
                        refuse(format!("the seal of the new signer set is invalid: {error}"))
                    }
                }
            }
            _ => Err(bad_statement(
                "a recovery must have a seal, and no other statement may have one",
            )),
        }
    }
}

/// A change that a member makes alone, with its root key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub enum RootChange {
    /// The new key becomes the member's root key.
    #[n(0)]
    RotateRoot,
    /// The new key becomes an admin key without an expiry date.
    #[n(1)]
    EnrolAdmin {
        /// Whether the member's other admin keys are revoked.
        #[n(0)]
        revoke_others: bool,
    },
}

/// The signed part of a [`RootCall`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RootRequest {
    /// Genesis hash of the channel.
    #[n(0)]
    pub channel: Hash,
    /// The member.
    #[n(1)]
    pub member: MemberId,
    /// The change.
    #[n(2)]
    pub change: RootChange,
    /// The new Ed25519 public key.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub key: [u8; 32],
    /// Ledger time from which the request is refused, Unix time in milliseconds.
    #[n(4)]
    pub expires_ms: u64,
}

impl RootRequest {
    /// SHA-256(tag "precinto/root-call", encoding).
    pub fn digest(&self) -> Hash {
        tagged("precinto/root-call", &[&cbor::encode(self)])
    }
}

/// Method `root-call`. Any identity may submit it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RootCall {
    /// The request.
    #[n(0)]
    pub request: RootRequest,
    /// The signature of the member's root key over [`RootRequest::digest`].
    #[cbor(n(1), with = "minicbor::bytes")]
    pub signature: [u8; 64],
    /// The new key's signature over the same digest.
    #[cbor(n(2), with = "minicbor::bytes")]
    pub possession: [u8; 64],
}
