//! The comparison of a block's real execution with its execution by proposed contract modules.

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
    /// Number of transactions that called a contract for which a new module is proposed.
    pub compared: u64,
    /// The contracts that those transactions called.
    pub compared_contracts: BTreeSet<String>,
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
    /// The transactions that call a replaced contract, each with the contract's name. A contract
    /// counts as replaced if a new module is proposed for it.
    pub(super) replaced: BTreeMap<TransactionId, String>,
}

impl Calls {
    pub(super) fn from_block(block: &Block, is_replaced: impl Fn(&str) -> bool) -> Calls {
        let mut calls = Calls { methods: BTreeMap::new(), replaced: BTreeMap::new() };
        for transaction in
            block.content().items.iter().filter_map(|it| Transaction::decode(it).ok())
        {
            let id = transaction.id();
            let call = transaction.statement.call();
            calls.methods.insert(id, format!("{}.{}", call.contract, call.method));
            // The node executes root statements natively, so they never run the governance module.
            let is_native = call.contract == CONTRACT && call.method == ROOT_STATEMENT;
            if is_replaced(&call.contract) && !is_native {
                calls.replaced.insert(id, call.contract.clone());
            }
        }
        calls
    }
}

impl DryRun {
    /// Adds the differences of one block. Calls of other contracts are compared too, because they
    /// may read state that a proposed module wrote differently.
    pub(super) fn add_differences(
        &mut self,
        calls: &Calls,
        real: &BlockEffects,
        dry: &BlockEffects,
    ) {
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
        let real_transactions = executed_transactions(real);
        let dry_transactions = executed_transactions(dry);
        let mut compared_ids = Vec::new();
        for id in calls.methods.keys() {
            let before = real_transactions.get(id);
            let after = dry_transactions.get(id);
            let ran_a_module = before.into_iter().chain(after).any(|it| it.record.fuel > 0);
            if ran_a_module && let Some(contract) = calls.replaced.get(id) {
                self.compared_contracts.insert(contract.clone());
                compared_ids.push(id);
                self.fuel_before += before.map_or(0, |it| it.record.fuel);
                self.fuel_after += after.map_or(0, |it| it.record.fuel);
            }
            let outcomes = [before, after].map(|transaction| {
                describe_outcome(transaction.map(|executed| &executed.record.outcome))
            });
            if outcomes[0] != outcomes[1] {
                self.add(difference(Some(id), "outcome", outcomes));
            } else if let (Some(before), Some(after)) = (before, after) {
                if before.record.result != after.record.result {
                    self.add(difference(
                        Some(id),
                        "result",
                        [before, after].map(|it| format_bytes(&it.record.result)),
                    ));
                }
                if before.events != after.events {
                    self.add(difference(
                        Some(id),
                        "events",
                        [before, after].map(|it| it.events.join(", ")),
                    ));
                }
            }
        }
        self.compared += compared_ids.len() as u64;
        let sole_transaction = compared_ids.first().copied().filter(|_| compared_ids.len() == 1);
        let writes_by_run = [real, dry].map(describe_writes);
        let keys: BTreeSet<&StateKey> =
            writes_by_run.iter().flat_map(|run| run.keys().copied()).collect();
        // Skip the key of the Raft membership: execution writes it, but a dry run does not repeat
        // the membership changes between blocks.
        let membership_key = RegistryKey::membership();
        for key in keys
            .into_iter()
            .filter(|key| key.contract() != SYSTEM_CONTRACT && **key != membership_key)
        {
            let values = [0, 1].map(|run: usize| {
                writes_by_run[run].get(key).cloned().unwrap_or_else(|| "not written".into())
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

struct ExecutedTransaction<'a> {
    record: &'a OutcomeRecord,
    /// The topic and payload of each emitted event, as text.
    events: Vec<String>,
}

/// Returns the outcome record and the events of each executed transaction.
fn executed_transactions(
    effects: &BlockEffects,
) -> BTreeMap<TransactionId, ExecutedTransaction<'_>> {
    let mut by_id: BTreeMap<TransactionId, ExecutedTransaction<'_>> = effects
        .outcomes
        .iter()
        .map(|(id, record)| (*id, ExecutedTransaction { record, events: Vec::new() }))
        .collect();
    for emitted in &effects.events {
        if let Some(ExecutedTransaction { events, .. }) = by_id.get_mut(&emitted.transaction) {
            events.push(format!(
                "{} {}",
                emitted.event.topic,
                format_bytes(&emitted.event.payload)
            ));
        }
    }
    by_id
}

/// Describes the write to each key.
fn describe_writes(effects: &BlockEffects) -> BTreeMap<&StateKey, String> {
    let mut descriptions = BTreeMap::new();
    for (key, value) in &effects.writes.plain {
        descriptions
            .insert(key, value.as_deref().map_or_else(|| "removed".to_owned(), format_bytes));
    }
    for (key, append) in &effects.writes.record_logs {
        descriptions.insert(
            key,
            format!(
                "{} appended: {}",
                append.entries.len(),
                format_bytes(&append.entries.concat())
            ),
        );
    }
    descriptions
}

fn describe_outcome(outcome: Option<&Outcome>) -> String {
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

#[cfg(test)]
mod tests {
    use precinto_execution::StateWrites;
    use precinto_protocol::{hash::Hash, identity::KeyId};

    use super::*;

    const ID: TransactionId = TransactionId(Hash::ZERO);

    /// Returns the effects of a block whose only transaction may write a balance.
    fn effects(outcome: Outcome, balance: Option<u8>) -> BlockEffects {
        let mut writes = StateWrites::default();
        let key = StateKey::new(1000).component(b"balance").unwrap();
        writes.plain.extend(balance.map(|it| (key, Some(vec![it]))));
        let record = OutcomeRecord {
            outcome,
            height: 1,
            index: 0,
            time_ms: 0,
            author: KeyId(Hash::ZERO),
            member: "uy-dna".into(),
            result: Vec::new(),
            message: String::new(),
            leaf: 0,
            fuel: 1,
        };
        BlockEffects {
            height: 1,
            time_ms: 0,
            content: Hash::ZERO,
            writes,
            state_root: Hash::ZERO,
            first_leaf: 0,
            leaves: Vec::new(),
            log_nodes: Vec::new(),
            log: Default::default(),
            log_root: Hash::ZERO,
            outcomes: vec![(ID, record)],
            item_results: Vec::new(),
            events: Vec::new(),
        }
    }

    #[test]
    fn a_differing_write_is_listed_whether_or_not_the_outcome_differs() {
        let calls = Calls {
            methods: BTreeMap::from([(ID, "quota.draw".into())]),
            replaced: BTreeMap::from([(ID, "quota".into())]),
        };
        let rejected = Outcome::Rejected { code: "quota-exceeded".into() };
        for (real, expected) in [
            (effects(Outcome::Committed, Some(4)), vec![]),
            (effects(Outcome::Committed, Some(5)), vec!["state"]),
            (effects(rejected, None), vec!["outcome", "state"]),
        ] {
            let mut run = DryRun::default();
            run.add_differences(&calls, &real, &effects(Outcome::Committed, Some(4)));
            assert_eq!(run.differences.iter().map(|it| it.kind).collect::<Vec<_>>(), expected);
            assert!(run.compared_contracts.contains("quota"));
        }
    }
}
