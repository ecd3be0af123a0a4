//! A naive reference model of the ledger. It uses maps instead of a state tree, and independently
//! implements the contract `probe` and the table "What becomes of an item" of
//! docs/assurance/FORMATS.md.
//!
//! The model cannot decide whether another contract accepts a call, and takes that result from the
//! node. In every other decision, the node must agree with the model.

mod governed;
mod outcome;
mod probe;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use precinto_protocol::{
    block::Block,
    cbor,
    genesis::Genesis,
    governance::{self, ProposalId, ROOT_STATEMENT},
    hash::Hash,
    identity::{KeyId, NodeId},
    limits::DEFAULT_MAX_EXPIRY_MS,
    outcome::Outcome,
    registry::{ContractEntry, Identity, SystemKey, parameter},
    state::StateKey,
    transaction::{Transaction, TransactionId},
};

use self::outcome::ExpectedOutcome;
use crate::{Verdict, Violation, ballots::BallotChecker, client::Execution, ensure};

const CHECKER: &str = "model";

/// Name of the contract that the model knows.
pub const PROBE: &str = "probe";

/// Plain entries and record logs (their payloads), as a node's state or the model has them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Contents {
    /// Value by key.
    pub plain: BTreeMap<StateKey, Vec<u8>>,
    /// The payloads of each record log, in order.
    pub record_logs: BTreeMap<StateKey, Vec<Vec<u8>>>,
}

/// The model after some blocks.
pub struct Model {
    channel: Hash,
    max_expiry_ms: u64,
    /// The configuration, with the contracts.
    ballots: BallotChecker,
    /// The proposals that transactions of the next block are said to enact.
    enacting: BTreeMap<TransactionId, ProposalId>,
    /// Whether a recovery awaited its signatures before this block.
    recovering: bool,
    identities: BTreeMap<KeyId, Identity>,
    /// Identity key of every node that was ever registered.
    node_keys: BTreeMap<NodeId, [u8; 32]>,
    height: u64,
    time_ms: u64,
    /// The block height and expiry time of each executed transaction.
    executed: BTreeMap<TransactionId, (u64, u64)>,
    /// The executed transactions, in order.
    executions: Vec<(TransactionId, Execution)>,
    /// The state of the contract `probe`.
    probe: Contents,
}

impl Model {
    /// Creates the model from a valid genesis.
    pub fn new(genesis: &Genesis) -> Model {
        let max_expiry = genesis.parameters.iter().find(|p| p.name == parameter::MAX_EXPIRY_MS);
        let identities = genesis.identities.iter();
        Model {
            channel: genesis.hash(),
            max_expiry_ms: max_expiry.map_or(DEFAULT_MAX_EXPIRY_MS, |parameter| parameter.value),
            ballots: BallotChecker::new(genesis),
            enacting: BTreeMap::new(),
            recovering: false,
            identities: identities.map(|i| (KeyId::of(&i.public_key), i.clone())).collect(),
            node_keys: genesis.nodes.iter().map(|node| (node.id, node.identity_key)).collect(),
            height: 0,
            time_ms: genesis.created_ms,
            executed: BTreeMap::new(),
            executions: Vec::new(),
            probe: Contents::default(),
        }
    }

    /// Height of the last block.
    pub fn height(&self) -> u64 {
        self.height
    }

    /// Returns the executed transactions in order, for [`crate::client::ClientChecker::ledger`].
    pub fn executions(&self) -> impl Iterator<Item = (TransactionId, Execution)> + '_ {
        self.executions.iter().cloned()
    }

    /// Executes the next block. `reported` has the outcomes that a node reported, in the order of
    /// the block's items.
    ///
    /// # Errors
    /// The node executed an item that it should have skipped, skipped an item that it should have
    /// executed, or reached a different outcome than the model.
    pub fn block(&mut self, block: &Block, reported: &[(TransactionId, Outcome)]) -> Verdict {
        let content = block.content();
        self.height += 1;
        let mut reported = reported.iter();
        let mut recovered = false;
        for (index, item) in content.items.iter().enumerate() {
            // A void, expired or repeated item has no outcome. If the node reported one, it fails
            // to match the next item, or is left over at the end.
            let Some((transaction, expected)) = self.expected_outcome(item, content.time_ms) else {
                continue;
            };
            let at = format!("item {index} of block {}", self.height);
            let id = transaction.id();
            let next = reported.next();
            let Some((_, outcome)) = next.filter(|(executed, _)| *executed == id) else {
                let what = format!("{at}, {id}, should be {expected:?}; executed was {next:?}");
                return Err(Violation::new(CHECKER, what));
            };
            ensure(expected.allows(outcome), CHECKER, || {
                format!("{at}, {id}, came out as {outcome:?}, expected is {expected:?}")
            })?;
            recovered |= *outcome == Outcome::Committed && is_root_statement(&transaction);
            self.execute(index as u32, &transaction, outcome, content.time_ms)?;
        }
        // The end of a recovery and a new expiry limit take effect with the next block.
        self.recovering &= !recovered;
        let max_expiry = self.ballots.decided().parameters.get(parameter::MAX_EXPIRY_MS);
        self.max_expiry_ms = max_expiry.copied().unwrap_or(self.max_expiry_ms);
        self.time_ms = content.time_ms;
        let surplus = reported.next();
        ensure(surplus.is_none(), CHECKER, || {
            format!("block {}: {surplus:?} was executed and should not have been", self.height)
        })
    }

    /// Compares the state of `probe` and the replay entries with the model. `contents` is a node's
    /// complete state after the model's last block.
    ///
    /// # Errors
    /// An entry is missing, unexpected or different.
    pub fn expect(&self, at: &str, contents: &Contents) -> Verdict {
        let replay = SystemKey::replays();
        let is_modelled = |key: &StateKey| {
            replay.is_prefix_of(key) || Some(key.contract()) == self.contract_id(PROBE)
        };
        let mut plain = self.probe.plain.clone();
        plain.extend(self.replay_entries());
        same(at, &plain, contents.plain.iter().filter(|(key, _)| is_modelled(key)))?;
        let record_logs = contents.record_logs.iter().filter(|(key, _)| is_modelled(key));
        same(at, &self.probe.record_logs, record_logs)
    }

    /// Returns the replay entries of the transactions that had not expired at the last block.
    fn replay_entries(&self) -> impl Iterator<Item = (StateKey, Vec<u8>)> + '_ {
        let live = self.executed.iter().filter(|(_, (_, expires_ms))| *expires_ms >= self.time_ms);
        live.map(|(id, (height, expires_ms))| {
            (SystemKey::replay(*expires_ms, id), cbor::encode(height))
        })
    }

    fn contract_id(&self, name: &str) -> Option<u32> {
        self.contract(name).map(|contract| contract.id)
    }

    fn contract(&self, name: &str) -> Option<&ContractEntry> {
        self.ballots.decided().contracts.get(name)
    }

    /// Records an executed transaction, and applies its effects if it was committed.
    fn execute(
        &mut self,
        index: u32,
        transaction: &Transaction,
        outcome: &Outcome,
        time_ms: u64,
    ) -> Verdict {
        let id = transaction.id();
        let call = transaction.statement.call();
        self.executed.insert(id, (self.height, call.expires_ms));
        let rejected = match outcome {
            Outcome::Committed => {
                self.apply(transaction, time_ms)?;
                None
            }
            Outcome::Rejected { code } => Some(code.clone()),
        };
        let execution = Execution { height: self.height, index: Some(index), rejected };
        self.executions.push((id, execution));
        Ok(())
    }
}

fn is_root_statement(transaction: &Transaction) -> bool {
    let call = transaction.statement.call();
    call.contract == governance::CONTRACT && call.method == ROOT_STATEMENT
}

/// Checks that two maps are equal, and otherwise reports the first difference.
fn same<'a, V: PartialEq + std::fmt::Debug + 'a>(
    at: &str,
    expected: &'a BTreeMap<StateKey, V>,
    found: impl Iterator<Item = (&'a StateKey, &'a V)>,
) -> Verdict {
    let mut expected = expected.iter();
    for entry in found {
        let next = expected.next();
        ensure(next == Some(entry), CHECKER, || {
            format!("{at}: the state has {entry:?}, the model has {next:?}")
        })?;
    }
    let missing = expected.next();
    ensure(missing.is_none(), CHECKER, || format!("{at}: the state lacks {missing:?}"))
}
