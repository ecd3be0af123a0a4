//! Checkers (test oracles) that decide whether the observed behaviour of a network is correct.
//!
//! # Mental model
//! The test driver (the simulator, or a test with real processes) reports its observations to each
//! checker: a replica's state, an executed block, a response to a client. A checker retains only
//! the data that it needs, and returns a [`Violation`] if a report breaks its property. Checkers
//! never access a node directly, and share no code with the node except the formats and their
//! verifiers.
//!
//! * [`raft`]: one leader per term; one history, stored on a quorum's disks; acknowledged writes
//!   survive a crash.
//! * [`ledger`]: every node has the same block, roots and state at the same height.
//! * [`model`]: a naive model of the contract and of replay protection reaches the same state.
//! * [`root`]: a naive state tree has the root that the block names.
//! * [`client`]: nothing that was acknowledged is lost, applied twice, contradicted or rolled back.
//! * [`linear`]: each key's history of calls is linearizable as one register.
//! * [`exchange`]: private records are delivered and accepted where that was agreed, and nowhere
//!   else.
//! * [`ballots`]: the configuration changes only through proposals with enough yes ballots.
//! * [`checkpoint`]: all signatures cover the same log, and no node signs a smaller checkpoint than
//!   before.
//! * [`proofs`]: a new proof verifies from the genesis, and shows the node's current state.
//! * [`receipts`]: all nodes' receipts for a transaction of any age verify from the genesis.
//! * [`history`]: every active node serves every block.
//!
//! # Invariants
//! The same reports give the same results: no clock, randomness or I/O. The driver supplies times,
//! in any unit.
#![forbid(unsafe_code)]

pub mod ballots;
pub mod checkpoint;
pub mod client;
pub mod exchange;
pub mod history;
pub mod ledger;
pub mod linear;
pub mod model;
pub mod proofs;
pub mod raft;
pub mod receipts;
pub mod root;

/// An observation that breaks a checked property.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{checker}: {what}")]
pub struct Violation {
    /// The module name of the checker that found the violation.
    pub checker: &'static str,
    /// A description, with the nodes, indices and hashes involved.
    pub what: String,
}

impl Violation {
    /// A violation found by `checker`.
    pub fn new(checker: &'static str, what: impl Into<String>) -> Violation {
        Violation { checker, what: what.into() }
    }
}

/// The result of a check.
pub type Verdict = Result<(), Violation>;

/// Returns a violation unless `holds` is true.
fn ensure(holds: bool, checker: &'static str, what: impl FnOnce() -> String) -> Verdict {
    if holds { Ok(()) } else { Err(Violation::new(checker, what())) }
}
