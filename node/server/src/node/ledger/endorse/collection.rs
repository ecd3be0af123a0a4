//! The state machine that collects one transaction's endorsements. It chooses the next nodes to ask
//! and determines the result, without any I/O.

use std::fmt;

use precinto_execution::{KeyCache, SignedMessage, SimulatedTransaction};
use precinto_protocol::{
    call::Signer,
    identity::{MemberId, NodeId},
    keys::PublicKey,
    transaction::{Endorsement, Transaction, endorsement_digest},
};

use super::endorser::REFUSED_BY_RULE;

/// A node from which an endorsement may be requested.
#[derive(Debug, Clone)]
pub(super) struct Candidate {
    pub node: NodeId,
    /// The identity that the policy counts when this node endorses.
    pub signer: Signer,
    /// The node's identity key.
    pub key: PublicKey,
}

/// A node's reply to an endorsement request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Reply {
    /// The node endorsed the transaction.
    Endorsed(Endorsement),
    /// The node refused to endorse the transaction.
    Refused { code: String, message: String },
    /// There is no usable reply, for this reason.
    Unavailable(String),
}

/// The next step of a collection.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Request endorsements from these nodes.
    Request(Vec<NodeId>),
    /// The transaction has the endorsements that its policy requires.
    Complete(Box<Transaction>),
    /// The remaining candidates cannot satisfy the policy. The error lists no members if the policy
    /// could not be satisfied from the start.
    Failed(EndorsementFailed),
}

/// The reason why a transaction did not get the endorsements that its policy requires.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the policy `{policy}` of {method} is not met: {}", format_members(.members))]
pub(in crate::node) struct EndorsementFailed {
    pub method: String,
    pub policy: String,
    /// The members that were asked and did not endorse.
    pub members: Vec<MissingEndorser>,
}

/// A member that was asked and did not endorse.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::node) struct MissingEndorser {
    pub member: MemberId,
    cause: MissingCause,
}

/// The reason why a member did not endorse.
#[derive(Debug, Clone, PartialEq, Eq)]
enum MissingCause {
    /// The member refused.
    Refused { code: String, message: String },
    /// There was no usable reply, for this reason.
    Unavailable(String),
}

impl EndorsementFailed {
    /// Returns whether any member gave no usable reply, in which case a retry may succeed.
    pub(in crate::node) fn is_retryable(&self) -> bool {
        self.members.iter().any(|missing| matches!(missing.cause, MissingCause::Unavailable(_)))
    }

    /// Returns whether any member refused because its simulation of the call failed. Refusals under
    /// a member's configured rules do not count.
    pub(super) fn call_failed(&self) -> bool {
        self.members.iter().any(|missing| match &missing.cause {
            MissingCause::Refused { code, .. } => code != REFUSED_BY_RULE,
            MissingCause::Unavailable(_) => false,
        })
    }
}

impl fmt::Display for MissingEndorser {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.cause {
            MissingCause::Refused { code, message } => {
                write!(f, "{} refused [{code}] {message}", self.member)
            }
            MissingCause::Unavailable(reason) => {
                write!(f, "{} did not respond ({reason})", self.member)
            }
        }
    }
}

fn format_members(members: &[MissingEndorser]) -> String {
    members.iter().map(MissingEndorser::to_string).collect::<Vec<_>>().join("; ")
}

/// The progress of collecting one transaction's endorsements.
pub(super) struct Collection {
    simulated: SimulatedTransaction,
    collected: Vec<(Signer, Endorsement)>,
    /// The nodes not asked yet, in order of preference.
    candidates: Vec<Candidate>,
    missing: Vec<MissingEndorser>,
}

impl Collection {
    /// Starts a collection for `simulated`. Earlier `candidates` are preferred.
    pub(super) fn new(simulated: SimulatedTransaction, candidates: Vec<Candidate>) -> Collection {
        Collection { simulated, collected: Vec::new(), candidates, missing: Vec::new() }
    }

    /// Returns the next step.
    pub(super) fn next_step(&self) -> Step {
        let collected = self.collected.iter().map(|(signer, _)| signer);
        let remaining = self.candidates.iter().map(|candidate| &candidate.signer);
        let pool: Vec<Signer> = collected.chain(remaining).cloned().collect();
        // Choose the fewest signers in the pool that satisfy the policy. The result holds indices
        // into the pool, where the collected endorsements precede the candidates.
        let Some(chosen) = self.simulated.policy.completion(&self.simulated.signers, &pool) else {
            return Step::Failed(self.failure());
        };
        let (collected, to_request): (Vec<_>, Vec<_>) =
            chosen.into_iter().partition(|index| *index < self.collected.len());
        if !to_request.is_empty() {
            let node = |index: usize| self.candidates[index - self.collected.len()].node;
            return Step::Request(to_request.into_iter().map(node).collect());
        }
        let mut transaction = self.simulated.transaction.clone();
        transaction
            .endorsements
            .extend(collected.into_iter().map(|index| self.collected[index].1.clone()));
        transaction.endorsements.sort_by_key(|endorsement| endorsement.key_id);
        Step::Complete(Box::new(transaction))
    }

    /// Returns the transaction to send to endorsers, without the endorsements collected here.
    pub(super) fn transaction(&self) -> &Transaction {
        &self.simulated.transaction
    }

    /// Returns the error to report if the collection ends now.
    pub(super) fn failure(&self) -> EndorsementFailed {
        let call = self.simulated.transaction.statement.call();
        EndorsementFailed {
            method: format!("{}.{}", call.contract, call.method),
            policy: self.simulated.policy.to_string(),
            members: self.missing.clone(),
        }
    }

    /// Records the reply of `node`, and removes the node from the candidates.
    pub(super) fn add_reply(&mut self, node: NodeId, reply: Reply, keys: &KeyCache) {
        let Some(index) = self.candidates.iter().position(|candidate| candidate.node == node)
        else {
            return;
        };
        let signed = match &reply {
            Reply::Endorsed(endorsement) => self.signed_message(node, endorsement),
            _ => None,
        };
        let Candidate { signer, .. } = self.candidates.remove(index);
        match reply {
            Reply::Endorsed(endorsement) if keys.verify_all(signed) == [true] => {
                self.missing.retain(|missing| missing.member != signer.member);
                self.collected.push((signer, endorsement));
            }
            Reply::Endorsed(_) => self
                .add_missing(signer.member, MissingCause::Unavailable("invalid signature".into())),
            Reply::Unavailable(reason) => {
                self.add_missing(signer.member, MissingCause::Unavailable(reason))
            }
            // A refusal counts for the whole member, because its other nodes would refuse too.
            Reply::Refused { code, message } => {
                self.candidates.retain(|candidate| candidate.signer.member != signer.member);
                self.add_missing(signer.member, MissingCause::Refused { code, message });
            }
        }
    }

    /// Returns the signature that must be valid; `None` unless the endorsement names the key of the
    /// candidate `node`.
    pub(super) fn signed_message(
        &self,
        node: NodeId,
        endorsement: &Endorsement,
    ) -> Option<SignedMessage> {
        let key = self.candidates.iter().find(|it| it.node == node)?.key;
        let statement = &self.simulated.transaction.statement;
        let digest = endorsement_digest(&statement.id(), statement.call().contract_version);
        let message = digest.as_bytes().into();
        let signed = SignedMessage { key, message, signature: endorsement.signature };
        (endorsement.key_id == key.key_id()).then_some(signed)
    }

    /// Records why `member` did not endorse, replacing any earlier reason.
    fn add_missing(&mut self, member: MemberId, cause: MissingCause) {
        self.missing.retain(|missing| missing.member != member);
        self.missing.push(MissingEndorser { member, cause });
    }
}

#[cfg(test)]
mod tests;
