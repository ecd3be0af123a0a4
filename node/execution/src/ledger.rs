//! The in-memory ledger: everything that carries over from one block to the next.

use std::{collections::BTreeMap, sync::Arc};

use precinto_protocol::{
    block::Origin,
    cbor,
    checkpoint::Checkpoint,
    genesis::Genesis,
    governance::RootStatement,
    hash::Hash,
    leaf::{BlockLeaf, LEAF_VERSION, LeafKind, leader_signature_digest},
    limits::{NEWEST_VERSION, PROTOCOL_VERSION},
    log::Frontier,
    membership::{Membership, MembershipChange},
    outcome::Outcome,
    registry::{SignerSet, SystemKey},
    state::{StateKey, Trie},
};

use crate::{
    Fatal,
    block::{BlockOutput, BlockPosition, BlockRun, Tools},
    effects::{BlockEffects, GenesisEffects, StateWrites},
    overlay::{self, Change, Changes},
    parts::{self, BuildParts},
    precheck::{KeyCache, PreparedBlock},
    registry::Registry,
    runtime::Runtime,
    view::{CheckedView, StateView, ViewError},
};

/// The newest executed block.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Tip {
    /// The block's channel and epoch.
    pub origin: Origin,
    /// Height, 0 before the first block.
    pub height: u64,
    /// Ledger time, as Unix time in milliseconds. Before the first block, the creation time of the
    /// genesis.
    pub time_ms: u64,
    /// Content hash, [`Hash::ZERO`] before the first block.
    pub content: Hash,
}

/// The persisted data of a ledger, as read from a store. Entries are in ascending key order.
pub struct PersistedLedger<P, L> {
    /// The newest executed block.
    pub tip: Tip,
    /// Root of the state tree after that block.
    pub state_root: Hash,
    /// The log's frontier after that block.
    pub log: Frontier,
    /// The Raft membership, as of the newest executed entry.
    pub membership: Membership,
    /// All plain keys with their values.
    pub plain: P,
    /// All record logs with the frontiers over their entries.
    pub record_logs: L,
}

/// The block executor. It holds the state tree and the log's frontier, and reads values through a
/// [`StateView`]. A block that fails ([`Fatal`]) leaves the ledger unchanged. A clone advances
/// independently, but shares the tree's nodes.
#[derive(Clone)]
pub struct Ledger {
    runtime: Arc<Runtime>,
    keys: Arc<KeyCache>,
    tip: Tip,
    trie: Trie,
    /// The right edge of the ledger's Merkle log, which is unrelated to the Raft log.
    log: Frontier,
    /// The current Raft membership. If it has changed since the newest block, the next block writes
    /// it to the state.
    membership: Membership,
}

impl Ledger {
    /// Creates the ledger of a channel before its first block.
    ///
    /// # Errors
    /// [`Fatal::Genesis`], [`Fatal::MissingCode`] and [`Fatal::Runtime`].
    pub fn from_genesis(
        genesis: &Genesis,
        runtime: Arc<Runtime>,
        keys: Arc<KeyCache>,
    ) -> Result<(Ledger, GenesisEffects), Fatal> {
        let problems = genesis.problems();
        if !problems.is_empty() {
            return Err(Fatal::Genesis(problems));
        }
        for contract in &genesis.contracts {
            runtime.prepare(&contract.code_hash)?;
        }
        let changes = genesis_changes(genesis);
        let mut trie = Trie::new();
        trie.update(overlay::tree_entries(&changes));
        let effects = GenesisEffects {
            writes: StateWrites::new(changes, &Trie::new()),
            state_root: trie.root(),
        };
        let tip = Tip {
            origin: Origin { channel: genesis.hash(), epoch: 0 },
            height: 0,
            time_ms: genesis.created_ms,
            content: Hash::ZERO,
        };
        let membership = Membership::wanted(&genesis.nodes);
        Ok((Ledger { runtime, keys, tip, trie, log: Frontier::new(), membership }, effects))
    }

    /// Restores the ledger from `persisted`. `view` must read the same state.
    ///
    /// # Errors
    /// [`Fatal::RootMismatch`] if the stored state differs from the executed state. Any other
    /// variant is also possible, except [`Fatal::Genesis`], [`Fatal::Discontinuous`] and
    /// `Fatal::Recovery`.
    pub fn restore<P, L>(
        persisted: PersistedLedger<P, L>,
        view: &dyn StateView,
        runtime: Arc<Runtime>,
        keys: Arc<KeyCache>,
        build: BuildParts,
    ) -> Result<Ledger, Fatal>
    where
        P: IntoIterator<Item = Result<(StateKey, Vec<u8>), ViewError>>,
        L: IntoIterator<Item = Result<(StateKey, Frontier), ViewError>>,
    {
        let PersistedLedger { tip, state_root, log, membership, plain, record_logs } = persisted;
        let trie = parts::build_tree(plain.into_iter(), record_logs.into_iter(), build)?;
        if trie.root() != state_root {
            return Err(Fatal::RootMismatch { expected: state_root, found: trie.root() });
        }
        let state = CheckedView { trie: &trie, view };
        let registry = Registry::new(&state);
        require_supported(registry.protocol()?)?;
        for contract in registry.contracts()? {
            runtime.prepare(&contract.code_hash)?;
        }
        Ok(Ledger { runtime, keys, tip, trie, log, membership })
    }

    /// The newest executed block.
    pub fn tip(&self) -> &Tip {
        &self.tip
    }

    /// Returns the log's frontier.
    pub fn log(&self) -> &Frontier {
        &self.log
    }

    /// Returns the state tree, for building proofs. A clone of the tree retains this version.
    pub fn trie(&self) -> &Trie {
        &self.trie
    }

    /// Returns the current Raft membership.
    pub fn membership(&self) -> &Membership {
        &self.membership
    }

    /// Applies a Raft membership change if the registry requires the change and at least one voter
    /// remains afterwards. All nodes reach the same decision. Returns whether the change took
    /// effect.
    ///
    /// # Errors
    /// [`Fatal::View`].
    pub fn change_members(
        &mut self,
        change: MembershipChange,
        view: &dyn StateView,
    ) -> Result<bool, Fatal> {
        let state = CheckedView { trie: &self.trie, view };
        let node = Registry::new(&state).node(change.node())?;
        let after = self.membership.after(change, node.as_ref());
        let takes_effect = after.is_some();
        self.membership = after.unwrap_or_else(|| self.membership.clone());
        Ok(takes_effect)
    }

    /// Executes the next block. `view` must read the state after the last block.
    ///
    /// # Errors
    /// See [`Fatal`]. The ledger is unchanged after an error.
    pub fn execute(
        &mut self,
        prepared: &PreparedBlock,
        view: &dyn StateView,
    ) -> Result<BlockEffects, Fatal> {
        self.execute_with(prepared, view, &BTreeMap::new())
    }

    /// Executes the next block with the modules in `substitutes`, keyed by contract name, in place
    /// of the active ones. This is for a dry run, so call it on a clone of the ledger.
    ///
    /// # Errors
    /// As [`Ledger::execute`].
    pub fn execute_with(
        &mut self,
        prepared: &PreparedBlock,
        view: &dyn StateView,
        substitutes: &BTreeMap<String, Hash>,
    ) -> Result<BlockEffects, Fatal> {
        let recovery = self.recovery_statement(prepared)?;
        let position = self.check_position(prepared)?;
        let before = CheckedView { trie: &self.trie, view };
        let tools = Tools { runtime: &self.runtime, keys: &self.keys, substitutes };
        let mut run = BlockRun::new(position, &before, self.log.clone(), tools)?;
        // The block may name any version from the oldest (`PROTOCOL_VERSION`) to the active one.
        if !(PROTOCOL_VERSION..=require_supported(run.protocol())?)
            .contains(&prepared.content.version)
        {
            return Err(Fatal::Discontinuous("it has a different protocol version"));
        }
        run.record_membership(&self.membership)?;
        run.prune_replay_entries(&self.trie);
        let recovered_membership = recovery.map(|statement| run.recover(&statement)).transpose()?;
        if recovered_membership.is_none() {
            for (index, item) in (0..).zip(&prepared.items) {
                run.execute_item(index, item)?;
            }
        }
        let (changes, output, signer_set) = run.close()?;
        let mut trie = self.trie.clone();
        trie.update(overlay::tree_entries(&changes));
        let writes = StateWrites::new(changes, &self.trie);
        let effects =
            self.finish_block(prepared, position, output, (trie.root(), signer_set), writes);
        self.tip = Tip {
            origin: position.origin,
            height: position.height,
            time_ms: position.time_ms,
            content: effects.content,
        };
        self.trie = trie;
        if let Some(membership) = recovered_membership {
            self.membership = membership;
        }
        self.log = effects.log.clone();
        Ok(effects)
    }

    /// Returns the statement of a recovery block, or `None` for any other block. Fails for a
    /// recovery block whose statement's checkpoint does not match this ledger's last block exactly.
    fn recovery_statement(&self, prepared: &PreparedBlock) -> Result<Option<RootStatement>, Fatal> {
        if !prepared.block.header.is_recovery() {
            return Ok(None);
        }
        let Tip { origin, content, time_ms, .. } = self.tip;
        let size = self.log.size();
        let root = self.log.root();
        let tip_checkpoint =
            Checkpoint { genesis: origin.channel, epoch: origin.epoch.into(), size, root };
        let statement = prepared
            .content
            .items
            .first()
            .and_then(|item| cbor::decode::<RootStatement>(item).ok());
        let matches_tip = |statement: &RootStatement| {
            statement.checkpoint == tip_checkpoint
                && statement.recovery_block(content, time_ms).as_ref() == Some(&prepared.block)
        };
        statement
            .filter(matches_tip)
            .map(Some)
            .ok_or(Fatal::Discontinuous("it is not a recovery of the ledger's last block"))
    }

    /// Checks that a block continues this ledger, and returns its position. Consensus made the same
    /// checks before it committed the block, so a failure means that this node is faulty, or that
    /// all nodes are.
    fn check_position(&self, prepared: &PreparedBlock) -> Result<BlockPosition, Fatal> {
        let header = &prepared.block.header;
        let content = &prepared.content;
        if header.origin != self.tip.origin && !header.is_recovery() {
            return Err(Fatal::Discontinuous("it belongs to another channel or epoch"));
        }
        if header.previous != self.tip.content {
            return Err(Fatal::Discontinuous("its previous block is not the ledger's last block"));
        }
        if content.time_ms <= self.tip.time_ms {
            return Err(Fatal::Discontinuous("its time is not after the last block's"));
        }
        Ok(BlockPosition {
            origin: header.origin,
            height: self.tip.height + 1,
            time_ms: content.time_ms,
        })
    }

    /// Appends the block leaf and collects the block's effects.
    fn finish_block(
        &self,
        prepared: &PreparedBlock,
        position: BlockPosition,
        output: BlockOutput,
        (state_root, signer_set): (Hash, SignerSet),
        writes: StateWrites,
    ) -> BlockEffects {
        let BlockOutput { mut log, outcomes, item_results, events } = output;
        let header = &prepared.block.header;
        let committed =
            outcomes.iter().filter(|(_, record)| record.outcome == Outcome::Committed).count();
        let leaf = BlockLeaf {
            version: LEAF_VERSION,
            kind: LeafKind::Block,
            channel: position.origin.channel,
            epoch: position.origin.epoch,
            height: position.height,
            previous: header.previous,
            content: header.content,
            time_ms: position.time_ms,
            term: header.term,
            leader_signature: leader_signature_digest(&header.leader, &prepared.block.signature),
            state_root,
            committed: committed as u32,
            rejected: (outcomes.len() - committed) as u32,
            signer_set_version: signer_set.version,
            signer_set: signer_set.digest(),
            protocol_version: prepared.content.version,
        };
        log.append(cbor::encode(&leaf));
        BlockEffects {
            height: position.height,
            time_ms: position.time_ms,
            content: header.content,
            writes,
            state_root,
            first_leaf: log.first_leaf,
            leaves: log.leaves,
            log_nodes: log.nodes,
            log_root: log.frontier.root(),
            log: log.frontier,
            outcomes,
            item_results,
            events,
        }
    }
}

/// Refuses a protocol version that this release cannot execute.
fn require_supported(version: u32) -> Result<u32, Fatal> {
    if version <= NEWEST_VERSION { Ok(version) } else { Err(Fatal::UnsupportedProtocol(version)) }
}

/// Returns the initial state: the genesis entries, and the ledger time that execution maintains.
fn genesis_changes(genesis: &Genesis) -> Changes {
    let mut entries = genesis.entries();
    entries.insert(SystemKey::time(), cbor::encode(&genesis.created_ms));
    entries.into_iter().map(|(key, value)| (key, Change::Plain(Some(value)))).collect()
}
