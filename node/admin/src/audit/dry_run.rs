//! The comparison of a block's real execution with its execution by proposed modules.

use std::collections::{BTreeMap, BTreeSet};

use precinto_execution::BlockEffects;
use precinto_protocol::{
    block::Block,
    governance::{CONTRACT, ROOT_STATEMENT},
    hash::sha256,
    outcome::{Outcome, OutcomeRecord},
    registry::{RegistryKey, SYSTEM_CONTRACT},
    state::StateKey,
    transaction::{Transaction, TransactionId},
};
use serde::Serialize;

/// Maximum number of differences that a report lists. The rest are only counted.
const MAX_DIFFERENCES: usize = 1000;
/// Maximum number of bytes shown for one value. A longer value is truncated, and its hash is added.
const SHOWN_BYTES: usize = 256;

/// The result of a dry run.
#[derive(Debug, Default, Serialize)]
pub struct DryRun {
    /// Height of the first block that was replayed; above `to` if the ledger has no block.
    pub from: u64,
    /// Height of the last block that was replayed.
    pub to: u64,
    /// Number of transactions that called a replaced contract.
    pub compared: u64,
    /// Fuel that those transactions used.
    pub fuel_before: u64,
    /// Fuel that they use with the proposed modules.
    pub fuel_after: u64,
    /// Number of differences, including those that are not listed.
    pub difference_count: u64,
    /// The first 1,000 differences.
    pub differences: Vec<Difference>,
}

/// One thing that the proposed modules would have done differently.
#[derive(Debug, Serialize)]
pub struct Difference {
    /// Height of the block.
    pub height: u64,
    /// The transaction's id. Absent if the difference is a state write that cannot be attributed to
    /// a single transaction.
    pub transaction: Option<String>,
    /// The transaction's `contract.method`.
    pub method: Option<String>,
    /// `outcome`, `result`, `events` or `state`.
    pub kind: &'static str,
    /// The state key in hexadecimal, for the kind `state`.
    pub key: Option<String>,
    /// The value in the real execution.
    pub before: String,
    /// The value with the proposed modules.
    pub after: String,
}

/// The transactions of a block.
pub(super) struct Calls {
    /// The `contract.method` of each transaction.
    methods: BTreeMap<TransactionId, String>,
    /// The transactions that run a replaced module.
    pub(super) replaced: BTreeSet<TransactionId>,
}

impl Calls {
    pub(super) fn of(block: &Block, is_replaced: impl Fn(&str) -> bool) -> Calls {
        let mut calls = Calls { methods: BTreeMap::new(), replaced: BTreeSet::new() };
        for transaction in
            block.content().items.iter().filter_map(|it| Transaction::decode(it).ok())
        {
            let id = transaction.id();
            let call = transaction.statement.call();
            calls.methods.insert(id, format!("{}.{}", call.contract, call.method));
            let is_native = call.contract == CONTRACT && call.method == ROOT_STATEMENT;
            if is_replaced(&call.contract) && !is_native {
                calls.replaced.insert(id);
            }
        }
        calls
    }
}

impl DryRun {
    /// Adds the differences of one block. Calls of other contracts are compared too, because they
    /// may read state that a proposed module wrote differently.
    pub(super) fn compare(&mut self, calls: &Calls, real: &BlockEffects, dry: &BlockEffects) {
        let difference = |id: Option<&TransactionId>,
                          kind: &'static str,
                          [before, after]: [String; 2]| Difference {
            height: real.height,
            transaction: id.map(|id| id.0.to_hex()),
            method: id.and_then(|id| calls.methods.get(id).cloned()),
            kind,
            key: None,
            before,
            after,
        };
        let sides = [real, dry].map(transactions);
        let mut compared = Vec::new();
        let mut outcome_differs = false;
        for id in calls.methods.keys() {
            let before = sides[0].get(id);
            let after = sides[1].get(id);
            if calls.replaced.contains(id) && (before.is_some() || after.is_some()) {
                compared.push(id);
                self.fuel_before += before.map_or(0, |it| it.0.fuel);
                self.fuel_after += after.map_or(0, |it| it.0.fuel);
            }
            let outcomes =
                [before, after].map(|it| outcome(it.map(|executed| &executed.0.outcome)));
            if outcomes[0] != outcomes[1] {
                outcome_differs = true;
                self.add(difference(Some(id), "outcome", outcomes));
            } else if let (Some(before), Some(after)) = (before, after) {
                if before.0.result != after.0.result {
                    self.add(difference(
                        Some(id),
                        "result",
                        [before, after].map(|it| format_bytes(&it.0.result)),
                    ));
                }
                if before.1 != after.1 {
                    self.add(difference(
                        Some(id),
                        "events",
                        [before, after].map(|it| it.1.join(", ")),
                    ));
                }
            }
        }
        self.compared += compared.len() as u64;
        let sole_transaction = compared.first().copied().filter(|_| compared.len() == 1);
        // If only one transaction was compared and an outcome differs, the differing writes add no
        // information.
        if sole_transaction.is_some() && outcome_differs {
            return;
        }
        let sides = [real, dry].map(writes);
        let keys: BTreeSet<&StateKey> =
            sides.iter().flat_map(|side| side.keys().copied()).collect();
        // Skip the key of the Raft membership: execution writes it, but a dry run does not repeat
        // the membership changes between blocks.
        let membership_key = RegistryKey::membership();
        for key in keys
            .into_iter()
            .filter(|key| key.contract() != SYSTEM_CONTRACT && **key != membership_key)
        {
            let values = [0, 1].map(|side: usize| {
                sides[side].get(key).cloned().unwrap_or_else(|| "not written".into())
            });
            if values[0] != values[1] {
                self.add(Difference {
                    key: Some(hex::encode(key.as_bytes())),
                    ..difference(sole_transaction, "state", values)
                });
            }
        }
    }

    fn add(&mut self, difference: Difference) {
        self.difference_count += 1;
        if self.differences.len() < MAX_DIFFERENCES {
            self.differences.push(difference);
        }
    }
}

/// Returns the record and the events of each executed transaction.
fn transactions(effects: &BlockEffects) -> BTreeMap<TransactionId, (&OutcomeRecord, Vec<String>)> {
    let mut all: BTreeMap<TransactionId, (&OutcomeRecord, Vec<String>)> =
        effects.outcomes.iter().map(|(id, record)| (*id, (record, Vec::new()))).collect();
    for emitted in &effects.events {
        if let Some((_, events)) = all.get_mut(&emitted.transaction) {
            events.push(format!(
                "{} {}",
                emitted.event.topic,
                format_bytes(&emitted.event.payload)
            ));
        }
    }
    all
}

/// Describes the write to each key.
fn writes(effects: &BlockEffects) -> BTreeMap<&StateKey, String> {
    let mut all = BTreeMap::new();
    for (key, value) in &effects.writes.plain {
        all.insert(key, value.as_deref().map_or_else(|| "removed".to_owned(), format_bytes));
    }
    for (key, append) in &effects.writes.record_logs {
        all.insert(
            key,
            format!(
                "{} appended: {}",
                append.entries.len(),
                format_bytes(&append.entries.concat())
            ),
        );
    }
    all
}

fn outcome(outcome: Option<&Outcome>) -> String {
    match outcome {
        Some(Outcome::Committed) => "committed".into(),
        Some(Outcome::Rejected { code }) => format!("rejected: {code}"),
        None => "not executed".into(),
    }
}

/// Formats bytes as hexadecimal text of bounded length. Different bytes always give different text.
fn format_bytes(bytes: &[u8]) -> String {
    if bytes.len() <= SHOWN_BYTES {
        return hex::encode(bytes);
    }
    let start = hex::encode(&bytes[..SHOWN_BYTES]);
    let hash = sha256(&[bytes]).to_hex();
    format!("{start}... ({} bytes, SHA-256 {hash})", bytes.len())
}
