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
    effects::{EmittedEvent, ItemFate, LogWriter},
    judge::{Admitted, Judge, Refused, Terms, Verdict},
    mutated::mutated,
    overlay::{Change, Changes, Overlay},
    precheck::{Checked, KeyCache, Prechecked},
    registry::Registry,
    root,
    runtime::{ContractCall, Runtime},
    view::{StateView, ViewError},
};

/// Maximum number of replay entries that one block removes. It bounds the work of the first block
/// after a pause, and is four times the number that a block can add, so pruning always catches up.
/// Late removal is harmless, because the expiry check runs before the duplicate check.
const MAX_PRUNED: usize = 4 * MAX_BLOCK_ITEMS;

/// Digest of an empty list of endorsements, which most transactions have.
static NO_ENDORSEMENTS: LazyLock<Hash> = LazyLock::new(|| endorsements_digest(&[]));

/// A block's channel, epoch, height and ledger time.
#[derive(Clone, Copy)]
pub(crate) struct BlockAt {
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
    at: BlockAt,
    tools: Tools<'a>,
    judge: Judge<'a>,
    state: Overlay<'a>,
    written: Written,
}

/// A block's output other than state changes.
pub(crate) struct Written {
    pub(crate) log: LogWriter,
    pub(crate) outcomes: Vec<(TransactionId, OutcomeRecord)>,
    pub(crate) fates: Vec<ItemFate>,
    pub(crate) events: Vec<EmittedEvent>,
}

/// The result of an executed transaction.
struct End {
    outcome: Outcome,
    /// Digest of the endorsements that were checked.
    endorsements: Hash,
    events: Vec<Event>,
    result: Vec<u8>,
    message: String,
    fuel: u64,
}

impl End {
    fn new(outcome: Outcome) -> End {
        End {
            outcome,
            endorsements: *NO_ENDORSEMENTS,
            events: Vec::new(),
            result: Vec::new(),
            message: String::new(),
            fuel: 0,
        }
    }

    fn rejected(code: &str, message: String) -> End {
        let code = code.to_owned();
        End { message, ..End::new(Outcome::Rejected { code }) }
    }
}

impl<'a> BlockRun<'a> {
    pub(crate) fn new(
        at: BlockAt,
        base: &'a dyn StateView,
        log: Frontier,
        tools: Tools<'a>,
    ) -> Result<BlockRun<'a>, Fatal> {
        let terms = Terms::read(base, at.origin.channel, at.time_ms)?;
        Ok(BlockRun {
            at,
            tools,
            judge: Judge::new(terms, tools.keys),
            state: Overlay::new(base),
            written: Written {
                log: LogWriter::new(log),
                outcomes: Vec::new(),
                fates: Vec::new(),
                events: Vec::new(),
            },
        })
    }

    /// Writes the current Raft membership to the state if it changed since the last block, so that
    /// contracts can read it.
    pub(crate) fn note_membership(&mut self, membership: &Membership) -> Result<(), ViewError> {
        let key = RegistryKey::membership();
        let value = cbor::encode(membership);
        if self.state.get(&key)?.as_ref() != Some(&value) {
            self.state.set(key, value);
        }
        Ok(())
    }

    /// Removes expired replay entries. `trie` is the state before the block.
    pub(crate) fn prune(&mut self, trie: &Trie) {
        for key in over(trie, self.at.time_ms) {
            self.state.remove(key);
        }
    }

    /// Returns the protocol version that was active before the block.
    pub(crate) fn protocol(&self) -> u32 {
        self.judge.terms.protocol
    }

    /// Executes the statement of a recovery block, and returns the new Raft membership.
    pub(crate) fn recover(&mut self, statement: &RootStatement) -> Result<Membership, Fatal> {
        let before = Registry::new(&self.state).configuration()?;
        let after = statement.effect(&before, self.at.time_ms, &verify_signature);
        let after = after.map_err(|objection| Fatal::Recovery(objection.message))?;
        let entry = self.log_entry(0, statement.digest(), String::new());
        if !root::recover(&mut self.state, statement, (&before, &after), &entry)? {
            return Err(Fatal::Recovery(
                "the identity key of a successor is already enrolled".into(),
            ));
        }
        self.note_membership(&after.membership)?;
        Ok(after.membership)
    }

    /// Returns a record log entry of this block, without a payload.
    fn log_entry(&self, index: u32, transaction: Hash, member: String) -> RecordLogEntry {
        let BlockAt { height, time_ms, .. } = self.at;
        RecordLogEntry { height, index, time_ms, transaction, member, payload: Vec::new() }
    }

    /// Executes an item of the block.
    pub(crate) fn item(&mut self, index: u32, item: &Prechecked) -> Result<(), Fatal> {
        let fate = match self.judge.judge(item, &self.state)? {
            Verdict::Void(reason) => ItemFate::Void(reason),
            Verdict::Expired(id) => ItemFate::Expired(id),
            Verdict::Duplicate(id) => ItemFate::Duplicate(id),
            Verdict::Rejected(Refused { item, author, code }) => {
                let end = End::rejected(code, explain(code).to_owned());
                self.conclude(index, item, author, end);
                ItemFate::Executed(item.id)
            }
            Verdict::Call(admitted) => {
                let end = self.call(index, &admitted)?;
                let Admitted { item, mut signers, .. } = admitted;
                self.conclude(index, item, signers.swap_remove(0), end);
                ItemFate::Executed(item.id)
            }
        };
        self.written.fates.push(fate);
        Ok(())
    }

    /// Calls the contract, or applies a root statement. A call's changes are kept only if it
    /// succeeds.
    fn call(&mut self, index: u32, admitted: &Admitted<'_>) -> Result<End, Fatal> {
        let transaction = &admitted.item.transaction;
        if let Some(statement) = &admitted.root {
            let entry =
                self.log_entry(index, admitted.item.id.0, admitted.signers[0].member.clone());
            let events = statement.apply(&mut self.state, &entry)?;
            self.judge.forget();
            return Ok(End { events, ..End::new(Outcome::Committed) });
        }
        let call = transaction.statement.call();
        let substitute = self.tools.substitutes.get(&call.contract);
        let substitute = substitute
            .map(|hash| ContractEntry { code_hash: *hash, ..(*admitted.contract).clone() });
        let call = ContractCall {
            contract: substitute.as_ref().unwrap_or(&admitted.contract),
            context: self.context(index, admitted),
            input: ContractInput { method: call.method.clone(), args: call.args.clone() },
            fuel: self.judge.terms.call_fuel,
        };
        let called = self.tools.runtime.call(call, &self.state)?;
        let mut end = match called.output {
            Ok(result) => {
                self.absorb(called.changes);
                End { events: called.events, result, ..End::new(Outcome::Committed) }
            }
            Err(failure) => {
                if mutated("keep-rejected-writes") {
                    self.absorb(called.changes);
                }
                End::rejected(failure.code(), failure.to_string())
            }
        };
        if !transaction.endorsements.is_empty() {
            end.endorsements = transaction.endorsements_digest();
        }
        end.fuel = called.fuel_used;
        Ok(end)
    }

    fn context(&self, index: u32, admitted: &Admitted<'_>) -> CallContext {
        CallContext {
            channel: self.at.origin.channel,
            height: self.at.height,
            index,
            time_ms: self.at.time_ms,
            transaction: Some(admitted.item.id),
            signers: admitted.signers.clone(),
            contract: admitted.contract.id,
        }
    }

    fn absorb(&mut self, changes: Changes) {
        if changes.keys().any(|key| key.contract() == GOVERNANCE_CONTRACT) {
            self.judge.forget();
        }
        self.state.absorb(changes);
    }

    /// Records an executed transaction: its log leaves, replay entry, outcome record and events.
    fn conclude(&mut self, index: u32, item: &Checked, author: Signer, end: End) {
        let statement = &item.transaction.statement;
        if end.outcome == Outcome::Committed {
            self.written.log.append(statement.encode());
        }
        let leaf = OutcomeLeaf {
            version: LEAF_VERSION,
            kind: LeafKind::Outcome,
            channel: self.at.origin.channel,
            height: self.at.height,
            index,
            transaction: item.id,
            author: author.key_id,
            member: author.member.clone(),
            roles: author.roles,
            endorsements: end.endorsements,
            outcome: end.outcome.clone(),
            events: events_digest(&end.events),
        };
        let leaf = self.written.log.append(cbor::encode(&leaf));
        let replay = SystemKey::replay(statement.call().expires_ms, &item.id);
        self.state.set(replay, cbor::encode(&self.at.height));
        let record = OutcomeRecord {
            outcome: end.outcome,
            height: self.at.height,
            index,
            time_ms: self.at.time_ms,
            author: author.key_id,
            member: author.member,
            result: end.result,
            message: end.message,
            leaf,
            fuel: end.fuel,
        };
        self.written.outcomes.push((item.id, record));
        let emitted = end.events.into_iter();
        let transaction = item.id;
        self.written.events.extend(emitted.map(|event| EmittedEvent { transaction, index, event }));
    }

    /// Performs the writes that end every block. Returns the block's state changes, its other
    /// output, and the signer set in force after the block.
    pub(crate) fn close(mut self) -> Result<(Changes, Written, SignerSet), Fatal> {
        self.state.set(SystemKey::time(), cbor::encode(&self.at.time_ms));
        self.expect_code()?;
        let signer_set = self.signer_set()?;
        Ok((self.state.into_changes(), self.written, signer_set))
    }

    /// Fails if a module that the block activates is missing on this node, so that a node never
    /// stores a state that it cannot open. An on-demand runtime skips this check.
    fn expect_code(&self) -> Result<(), Fatal> {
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
                self.tools.runtime.expect(&contract.code_hash)?;
            }
        }
        Ok(())
    }

    /// Returns the signer set in force. If the registry requires a different set, stores that set
    /// as the next signer set, which then awaits its seal.
    fn signer_set(&mut self) -> Result<SignerSet, ViewError> {
        let key = RegistryKey::signer_set();
        let next = RegistryKey::next_signer_set();
        let registry = Registry::new(&self.state);
        let current = registry.signer_set()?;
        let prefixes = [
            RegistryKey::nodes(),
            RegistryKey::members(),
            RegistryKey::protocol(),
            RegistryKey::awaited_members(),
        ];
        let attest = RegistryKey::parameter(parameter::ATTEST_MEMBERS).expect("a short name fits");
        let touched = |changed: &_| {
            prefixes.iter().any(|it| it.is_prefix_of(changed))
                || *changed == attest
                || *changed == key
                || *changed == next
        };
        if !self.state.changes().keys().any(touched) {
            return Ok(current);
        }
        let attest_members = registry.parameter(parameter::ATTEST_MEMBERS)?;
        let mut nodes = registry.nodes()?;
        let awaited = registry.awaited_members()?;
        nodes.retain(|node| !awaited.contains(&node.member));
        let wanted = SignerSet::of(current.version + 1, attest_members, &nodes)
            .with_roots(registry.protocol()?, &registry.members()?);
        let wanted = (!wanted.same_signers(&current)).then_some(wanted);
        if registry.entry(&next)? != wanted {
            match wanted {
                Some(wanted) => self.state.set(next, cbor::encode(&wanted)),
                None => self.state.remove(next),
            }
        }
        Ok(current)
    }
}

/// Returns the keys of at most `MAX_PRUNED` replay entries that expired before `time_ms`, oldest
/// first.
fn over(trie: &Trie, time_ms: u64) -> Vec<StateKey> {
    let replays = SystemKey::replays();
    let time_ms = time_ms + if mutated("forget-replay-early") { 1_000 } else { 0 };
    let live = replays.clone().component(&time_ms.to_be_bytes());
    let live = live.expect("a time fits a key");
    let entries = trie.iter_prefix(&replays).map(|(key, _)| key);
    entries.take_while(|key| *key < live).take(MAX_PRUNED).collect()
}

#[cfg(test)]
mod tests {
    use precinto_protocol::state::Entry;

    use super::*;

    #[test]
    fn the_oldest_replay_entries_go_first_and_not_all_at_once() {
        let key = |ms: u64| SystemKey::replay(ms, &TransactionId(Hash([0; 32])));
        let entry = Entry::plain(&[]);
        let count = MAX_PRUNED as u64 + 10;
        let mut trie = Trie::new();
        trie.update((0..count).map(|ms| (key(ms), Some(entry))));
        trie.update([(SystemKey::time(), Some(entry))]);
        assert_eq!(over(&trie, 3), (0..3).map(key).collect::<Vec<_>>());
        let oldest: Vec<_> = (0..MAX_PRUNED as u64).map(key).collect();
        assert_eq!(over(&trie, count), oldest);
    }
}
