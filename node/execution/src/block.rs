//! Executes one block, item by item.

use std::{collections::BTreeMap, sync::LazyLock};

use precinto_protocol::{
    block::Origin,
    call::{CallContext, ContractInput, Signer},
    cbor,
    governance::RootStatement,
    hash::Hash,
    keys::verify_signature,
    leaf::{LEAF_VERSION, LeafKind, OutcomeLeaf, events_digest},
    limits::MAX_BLOCK_ITEMS,
    log::Frontier,
    membership::Membership,
    outcome::{Event, Outcome, OutcomeRecord},
    registry::{ContractEntry, GOVERNANCE_CONTRACT, RegistryKey, SignerSet, SystemKey, parameter},
    state::{RecordLogEntry, StateKey, Trie},
    transaction::{TransactionId, endorsements_digest},
};

use crate::{
    Fatal,
    codes::explain,
    effects::{EmittedEvent, ItemResult, LogWriter},
    mutated::mutated,
    overlay::{Change, Changes, Overlay},
    precheck::{CheckedTransaction, KeyCache, PrecheckedItem},
    registry::Registry,
    root,
    runtime::{ContractCall, Runtime},
    validator::{AdmittedItem, BlockParameters, RejectedItem, Validator, Verdict},
    view::{StateView, ViewError},
};

/// Maximum number of expired replay entries that one block removes. A replay entry marks a
/// transaction id as executed.
///
/// The limit bounds the work of the first block after a pause. It is four times the number of
/// entries that a block can add, so pruning always catches up. Late removal is harmless: validation
/// checks a transaction's expiry first, so it never reads an expired replay entry.
const MAX_PRUNED: usize = 4 * MAX_BLOCK_ITEMS;

/// Digest of an empty list of endorsements. It is computed once, because most transactions have no
/// endorsements.
static NO_ENDORSEMENTS: LazyLock<Hash> = LazyLock::new(|| endorsements_digest(&[]));

/// A block's channel, epoch, height and ledger time.
#[derive(Clone, Copy)]
pub(crate) struct BlockPosition {
    pub(crate) origin: Origin,
    pub(crate) height: u64,
    pub(crate) time_ms: u64,
}

/// The resources that execution needs in addition to the state.
#[derive(Clone, Copy)]
pub(crate) struct Tools<'a> {
    pub(crate) runtime: &'a Runtime,
    pub(crate) keys: &'a KeyCache,
    /// Modules that run in place of the active ones, by contract name. Empty except in a dry run.
    pub(crate) substitutes: &'a BTreeMap<String, Hash>,
}

/// The working state of a block while it is executed.
pub(crate) struct BlockRun<'a> {
    position: BlockPosition,
    tools: Tools<'a>,
    validator: Validator<'a>,
    state: Overlay<'a>,
    output: BlockOutput,
}

/// A block's output other than state changes.
pub(crate) struct BlockOutput {
    /// Appends the block's leaves to the ledger's Merkle log.
    pub(crate) log: LogWriter,
    pub(crate) outcomes: Vec<(TransactionId, OutcomeRecord)>,
    pub(crate) item_results: Vec<ItemResult>,
    pub(crate) events: Vec<EmittedEvent>,
}

/// The result of an executed transaction.
struct TransactionResult {
    outcome: Outcome,
    /// Digest of the endorsements that were checked.
    endorsements: Hash,
    events: Vec<Event>,
    result: Vec<u8>,
    message: String,
    fuel: u64,
}

impl TransactionResult {
    fn new(outcome: Outcome) -> TransactionResult {
        TransactionResult {
            outcome,
            endorsements: *NO_ENDORSEMENTS,
            events: Vec::new(),
            result: Vec::new(),
            message: String::new(),
            fuel: 0,
        }
    }

    fn rejected(code: &str, message: String) -> TransactionResult {
        let code = code.to_owned();
        TransactionResult { message, ..TransactionResult::new(Outcome::Rejected { code }) }
    }
}

impl<'a> BlockRun<'a> {
    pub(crate) fn new(
        position: BlockPosition,
        base: &'a dyn StateView,
        log: Frontier,
        tools: Tools<'a>,
    ) -> Result<BlockRun<'a>, Fatal> {
        let parameters = BlockParameters::read(base, position.origin.channel, position.time_ms)?;
        Ok(BlockRun {
            position,
            tools,
            validator: Validator::new(parameters, tools.keys),
            state: Overlay::new(base),
            output: BlockOutput {
                log: LogWriter::new(log),
                outcomes: Vec::new(),
                item_results: Vec::new(),
                events: Vec::new(),
            },
        })
    }

    /// Writes the current Raft membership to the state if it changed since the last block, so that
    /// contracts can read it.
    pub(crate) fn record_membership(&mut self, membership: &Membership) -> Result<(), ViewError> {
        let key = RegistryKey::membership();
        let value = cbor::encode(membership);
        if self.state.get(&key)?.as_ref() != Some(&value) {
            self.state.set(key, value);
        }
        Ok(())
    }

    /// Removes expired replay entries. `trie` is the state before the block.
    pub(crate) fn prune_replay_entries(&mut self, trie: &Trie) {
        for key in expired_replay_keys(trie, self.position.time_ms) {
            self.state.remove(key);
        }
    }

    /// Returns the protocol version that was active before the block.
    pub(crate) fn protocol(&self) -> u32 {
        self.validator.parameters.protocol
    }

    /// Executes the statement of a recovery block, and returns the new Raft membership.
    pub(crate) fn recover(&mut self, statement: &RootStatement) -> Result<Membership, Fatal> {
        let before = Registry::new(&self.state).configuration()?;
        let after = statement.effect(&before, self.position.time_ms, &verify_signature);
        let after = after.map_err(|objection| Fatal::Recovery(objection.message))?;
        let entry = self.record_log_template(0, statement.digest(), String::new());
        if !root::recover(&mut self.state, statement, (&before, &after), &entry)? {
            return Err(Fatal::Recovery(
                "the identity key of a successor is already enrolled".into(),
            ));
        }
        self.record_membership(&after.membership)?;
        Ok(after.membership)
    }

    /// Builds a record log entry with this block's height and time, and an empty payload.
    fn record_log_template(&self, index: u32, transaction: Hash, member: String) -> RecordLogEntry {
        let BlockPosition { height, time_ms, .. } = self.position;
        RecordLogEntry { height, index, time_ms, transaction, member, payload: Vec::new() }
    }

    /// Executes an item of the block.
    pub(crate) fn execute_item(&mut self, index: u32, item: &PrecheckedItem) -> Result<(), Fatal> {
        let item_result = match self.validator.validate(item, &self.state)? {
            Verdict::Void(reason) => ItemResult::Void(reason),
            Verdict::Expired(id) => ItemResult::Expired(id),
            Verdict::Duplicate(id) => ItemResult::Duplicate(id),
            Verdict::Rejected(RejectedItem { item, author, code }) => {
                let executed = TransactionResult::rejected(code, explain(code).to_owned());
                self.record_transaction(index, item, author, executed);
                ItemResult::Executed(item.id)
            }
            Verdict::Call(admitted) => {
                let executed = self.call(index, &admitted)?;
                let AdmittedItem { item, mut signers, .. } = admitted;
                self.record_transaction(index, item, signers.swap_remove(0), executed);
                ItemResult::Executed(item.id)
            }
        };
        self.output.item_results.push(item_result);
        Ok(())
    }

    /// Calls the contract, or applies a root statement. A call's changes are kept only if it
    /// succeeds.
    fn call(
        &mut self,
        index: u32,
        admitted: &AdmittedItem<'_>,
    ) -> Result<TransactionResult, Fatal> {
        let transaction = &admitted.item.transaction;
        if let Some(statement) = &admitted.root_statement {
            let entry = self.record_log_template(
                index,
                admitted.item.id.0,
                admitted.signers[0].member.clone(),
            );
            let events = statement.apply(&mut self.state, &entry)?;
            self.validator.clear_cache();
            return Ok(TransactionResult { events, ..TransactionResult::new(Outcome::Committed) });
        }
        let call = transaction.statement.call();
        let substitute = self.tools.substitutes.get(&call.contract);
        let substitute = substitute
            .map(|hash| ContractEntry { code_hash: *hash, ..(*admitted.contract).clone() });
        let call = ContractCall {
            contract: substitute.as_ref().unwrap_or(&admitted.contract),
            context: self.context(index, admitted),
            input: ContractInput { method: call.method.clone(), args: call.args.clone() },
            fuel: self.validator.parameters.call_fuel,
        };
        let effects = self.tools.runtime.call(call, &self.state)?;
        let mut executed = match effects.output {
            Ok(result) => {
                self.merge(effects.changes);
                TransactionResult {
                    events: effects.events,
                    result,
                    ..TransactionResult::new(Outcome::Committed)
                }
            }
            Err(failure) => {
                if mutated("keep-rejected-writes") {
                    self.merge(effects.changes);
                }
                TransactionResult::rejected(failure.code(), failure.to_string())
            }
        };
        if !transaction.endorsements.is_empty() {
            executed.endorsements = transaction.endorsements_digest();
        }
        executed.fuel = effects.fuel_used;
        Ok(executed)
    }

    fn context(&self, index: u32, admitted: &AdmittedItem<'_>) -> CallContext {
        CallContext {
            channel: self.position.origin.channel,
            height: self.position.height,
            index,
            time_ms: self.position.time_ms,
            transaction: Some(admitted.item.id),
            signers: admitted.signers.clone(),
            contract: admitted.contract.id,
        }
    }

    fn merge(&mut self, changes: Changes) {
        if changes.keys().any(|key| key.contract() == GOVERNANCE_CONTRACT) {
            self.validator.clear_cache();
        }
        self.state.merge(changes);
    }

    /// Records an executed transaction: its log leaves, replay entry, outcome record and events.
    fn record_transaction(
        &mut self,
        index: u32,
        item: &CheckedTransaction,
        author: Signer,
        executed: TransactionResult,
    ) {
        let statement = &item.transaction.statement;
        if executed.outcome == Outcome::Committed {
            self.output.log.append(statement.encode());
        }
        let leaf = OutcomeLeaf {
            version: LEAF_VERSION,
            kind: LeafKind::Outcome,
            channel: self.position.origin.channel,
            height: self.position.height,
            index,
            transaction: item.id,
            author: author.key_id,
            member: author.member.clone(),
            roles: author.roles,
            endorsements: executed.endorsements,
            outcome: executed.outcome.clone(),
            events: events_digest(&executed.events),
        };
        let leaf_index = self.output.log.append(cbor::encode(&leaf));
        let replay_key = SystemKey::replay(statement.call().expires_ms, &item.id);
        self.state.set(replay_key, cbor::encode(&self.position.height));
        let record = OutcomeRecord {
            outcome: executed.outcome,
            height: self.position.height,
            index,
            time_ms: self.position.time_ms,
            author: author.key_id,
            member: author.member,
            result: executed.result,
            message: executed.message,
            leaf: leaf_index,
            fuel: executed.fuel,
        };
        self.output.outcomes.push((item.id, record));
        let emitted = executed.events.into_iter();
        let transaction = item.id;
        self.output.events.extend(emitted.map(|event| EmittedEvent { transaction, index, event }));
    }

    /// Performs the writes that end every block. Returns the block's state changes, its other
    /// output, and the signer set in force after the block.
    pub(crate) fn close(mut self) -> Result<(Changes, BlockOutput, SignerSet), Fatal> {
        self.state.set(SystemKey::time(), cbor::encode(&self.position.time_ms));
        self.require_activated_code()?;
        let signer_set = self.update_next_signer_set()?;
        Ok((self.state.into_changes(), self.output, signer_set))
    }

    /// Fails if a module that the block activates is missing on this node, so that a node never
    /// stores a state that it cannot open. A runtime that compiles each contract only at its first
    /// call ([`Runtime::on_demand`]) skips this check.
    fn require_activated_code(&self) -> Result<(), Fatal> {
        let contracts = RegistryKey::contracts();
        let changed = self
            .state
            .changes()
            .range(&contracts..)
            .take_while(|(key, _)| contracts.is_prefix_of(key));
        for (_, change) in changed {
            if let Change::Plain(Some(value)) = change
                && let Ok(contract) = cbor::decode::<ContractEntry>(value)
            {
                self.tools.runtime.prepare(&contract.code_hash)?;
            }
        }
        Ok(())
    }

    /// Updates the next signer set, and returns the signer set in force. If the registry's nodes
    /// and members require a different set, that set is stored as the next signer set. It comes
    /// into force only with a seal, the proof that the current signers hand over to it.
    fn update_next_signer_set(&mut self) -> Result<SignerSet, ViewError> {
        let current_key = RegistryKey::signer_set();
        let next_key = RegistryKey::next_signer_set();
        let registry = Registry::new(&self.state);
        let current = registry.signer_set()?;
        let prefixes = [
            RegistryKey::nodes(),
            RegistryKey::members(),
            RegistryKey::protocol(),
            RegistryKey::awaited_members(),
        ];
        let attest_key = RegistryKey::parameter(parameter::ATTEST_MEMBERS)
            .expect("the parameter name fits in a state key");
        let affects_signers = |changed: &_| {
            prefixes.iter().any(|prefix| prefix.is_prefix_of(changed))
                || *changed == attest_key
                || *changed == current_key
                || *changed == next_key
        };
        if !self.state.changes().keys().any(affects_signers) {
            return Ok(current);
        }
        let attest_members = registry.parameter(parameter::ATTEST_MEMBERS)?;
        let mut nodes = registry.nodes()?;
        // Awaited members are not signers yet, because none of their nodes has run.
        let awaited = registry.awaited_members()?;
        nodes.retain(|node| !awaited.contains(&node.member));
        let required_set = SignerSet::of(current.version + 1, attest_members, &nodes)
            .with_roots(registry.protocol()?, &registry.members()?);
        let required_set = (!required_set.same_signers(&current)).then_some(required_set);
        if registry.entry(&next_key)? != required_set {
            match required_set {
                Some(required_set) => self.state.set(next_key, cbor::encode(&required_set)),
                None => self.state.remove(next_key),
            }
        }
        Ok(current)
    }
}

/// Returns the keys of at most `MAX_PRUNED` replay entries that expired before `time_ms`, oldest
/// first.
fn expired_replay_keys(trie: &Trie, time_ms: u64) -> Vec<StateKey> {
    let replays = SystemKey::replays();
    let time_ms = time_ms + if mutated("forget-replay-early") { 1_000 } else { 0 };
    let first_live_key = replays.clone().component(&time_ms.to_be_bytes());
    let first_live_key = first_live_key.expect("a timestamp fits in a state key");
    let entries = trie.iter_prefix(&replays).map(|(key, _)| key);
    entries.take_while(|key| *key < first_live_key).take(MAX_PRUNED).collect()
}

#[cfg(test)]
mod tests {
    use precinto_protocol::state::Entry;

    use super::*;

    #[test]
    fn expired_replay_entries_are_pruned_oldest_first_up_to_a_limit() {
        let key = |ms: u64| SystemKey::replay(ms, &TransactionId(Hash([0; 32])));
        let entry = Entry::plain(&[]);
        let count = MAX_PRUNED as u64 + 10;
        let mut trie = Trie::new();
        trie.update((0..count).map(|ms| (key(ms), Some(entry))));
        trie.update([(SystemKey::time(), Some(entry))]);
        assert_eq!(expired_replay_keys(&trie, 3), (0..3).map(key).collect::<Vec<_>>());
        let oldest: Vec<_> = (0..MAX_PRUNED as u64).map(key).collect();
        assert_eq!(expired_replay_keys(&trie, count), oldest);
    }
}
