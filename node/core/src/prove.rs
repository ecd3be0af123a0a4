//! Builds proof bundles from a signed version of the ledger.
//!
//! A *version* is the ledger's state at the end of one block. A *record* here is an entry of that
//! state (a plain value or a record log), not a private record.

use precinto_protocol::{
    block::Block,
    cbor::{self, CborError},
    hash::Hash,
    identity::MemberId,
    leaf::{BlockLeaf, OutcomeLeaf},
    log::inclusion_proof,
    outcome::{Outcome, OutcomeRecord},
    proof::{
        BlockInclusion, Claim, Cosignature, DatedSeal, Head, Listing, MAX_BUNDLE_BYTES,
        ProofBundle, RecordValue, Seal, TransactionClaim,
    },
    registry::{Identity, RegistryKey, SignerSet},
    state::{EntryKind, RecordLogEntry, StateKey, StateLeaf, StateProof},
    transaction::{Transaction, TransactionId},
};
use precinto_storage::{LedgerView, MAX_READ_ITEMS, StorageError};

use crate::{
    log_path,
    mutated::mutated,
    provable::{Provable, SignedVersion, Version, signer_set},
    retained::cached,
};

/// Maximum number of records in one listing of a proof.
const MAX_RECORDS: u64 = 10_000;

/// A query whose result is to be proven.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProofQuery {
    /// The outcome of a transaction.
    Transaction(TransactionId),
    /// All records whose keys begin with these components.
    Records(StateKey),
}

/// The reason why a proof cannot be built.
#[derive(Debug, thiserror::Error)]
pub enum ProveError {
    /// The transaction is not in the signed version. It may be in a later block.
    #[error("transaction {0} is not in the history that members have signed so far")]
    NotCovered(TransactionId),
    /// This node started from a snapshot, and lacks the history before this height.
    #[error("this node does not hold the history before height {0}")]
    HistoryMissing(u64),
    /// The signed version would give another result than the node's state.
    #[error(
        "members have signed the state only up to height {0}, and a proof of that state would be out of date"
    )]
    Outdated(u64),
    /// The result is too large for a bundle.
    #[error("the proof would be larger than {MAX_BUNDLE_BYTES} bytes or {MAX_RECORDS} keys")]
    TooLarge,
    /// The ledger cannot be read.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The registry cannot be read.
    #[error(transparent)]
    View(#[from] precinto_execution::ViewError),
    /// Stored data cannot be decoded.
    #[error("failed to decode ledger data: {0}")]
    Unreadable(#[from] CborError),
}

/// The progress of the handover to a new signer set.
pub enum Sealing {
    /// The registry has no pending signer set.
    NoPendingSet,
    /// A signer set is pending, but too few members have signed a state that contains it.
    AwaitingSignatures,
    /// All members have signed. Holds the argument for the governance contract's method `seal`.
    SignedByAll(Box<Seal>),
    /// A majority has signed, but not all members. The seal is valid, but more cosignatures would
    /// let a verifier demand a higher threshold.
    SignedByMajority(Box<Seal>),
}

impl Sealing {
    /// Determines whether `view`, the newest state, has a pending signer set, and whether its seal
    /// can be built.
    ///
    /// # Errors
    /// See [`ProveError`].
    pub fn determine(view: &LedgerView, provable: &Provable) -> Result<Sealing, ProveError> {
        let Some(pending_set) = view.state(RegistryKey::next_signer_set().as_bytes())? else {
            return Ok(Sealing::NoPendingSet);
        };
        let seal = provable.proven().map(|proven| proven.seal()).transpose()?.flatten();
        // Ignore a seal of a different pending set. It comes from a state before the registry's
        // latest change.
        let seal = seal.filter(|seal| cbor::encode(&seal.next) == pending_set);
        let member_count = signer_set(view)?.members();
        Ok(match seal.map(Box::new) {
            None => Sealing::AwaitingSignatures,
            Some(seal) if seal.head.cosignatures.len() < member_count => {
                Sealing::SignedByMajority(seal)
            }
            Some(seal) => Sealing::SignedByAll(seal),
        })
    }
}

impl SignedVersion {
    /// Proves the results of `queries` as of this version.
    ///
    /// # Errors
    /// See [`ProveError`].
    pub fn prove(&self, queries: &[ProofQuery]) -> Result<ProofBundle, ProveError> {
        Ok(self.build_bundle(queries, &self.version.view)?.0)
    }

    /// Returns an encoded bundle, provided that its results are not out of date. `requested` is the
    /// version that was newest when the request arrived. If `self` is older than `requested`, both
    /// must give the same results. Transactions are read from `live_view`, which can hold more
    /// history than `self`.
    ///
    /// # Errors
    /// [`ProveError::Outdated`] and [`ProveError::NotCovered`] until members sign a later version;
    /// see [`ProveError`].
    pub fn prove_current(
        &self,
        queries: &[ProofQuery],
        requested: &Version,
        live_view: &LedgerView,
    ) -> Result<Vec<u8>, ProveError> {
        let Version { block, trie, .. } = &**self.version;
        let is_older = block.height < requested.block.height && !mutated("prove-outdated");
        let has_changed =
            |key: &StateKey| is_older && trie.prefix_hash(key) != requested.trie.prefix_hash(key);
        if queries
            .iter()
            .any(|query| matches!(query, ProofQuery::Records(prefix) if has_changed(prefix)))
        {
            return Err(ProveError::Outdated(block.height));
        }
        let (bundle, encoded) = self.build_bundle(queries, live_view)?;
        let signers = self.version.signers()?;
        // Refuse the proof while a removed member is still a signer. A verifier assumes that a
        // signer is a current member, unless the bundle has a listing that shows its removal. The
        // bundle's holder could therefore omit that listing, and the verifier would not notice.
        let has_unsealed_removal = |(member, key): (MemberId, StateKey)| {
            has_changed(&key) || (trie.prefix_count(&key) > 0 && is_signer(signers, &member))
        };
        if member_removal_keys(&bundle).any(has_unsealed_removal)
            || (is_older && bundle.may_differ(block.time_ms, requested.block.time_ms))
        {
            return Err(ProveError::Outdated(block.height));
        }
        Ok(encoded)
    }

    /// Builds the bundle and its encoding.
    fn build_bundle(
        &self,
        queries: &[ProofQuery],
        history: &LedgerView,
    ) -> Result<(ProofBundle, Vec<u8>), ProveError> {
        let mut claims = Vec::with_capacity(queries.len());
        let mut remaining_bytes = MAX_BUNDLE_BYTES;
        for query in queries {
            claims.push(match query {
                ProofQuery::Transaction(id) => {
                    Claim::Transaction(self.transaction_claim(history, *id)?)
                }
                ProofQuery::Records(prefix) => {
                    Claim::Listing(self.listing(prefix, &mut remaining_bytes)?)
                }
            });
        }
        let mut bundle = ProofBundle::new(self.seals()?, self.head()?, claims);
        // If a member that the bundle names is not a signer, or has been removed, add the listing
        // that shows whether it was removed.
        for (member, key) in member_removal_keys(&bundle) {
            if !is_signer(self.version.signers()?, &member)
                || self.version.trie.prefix_count(&key) > 0
            {
                bundle.claims.push(Claim::Listing(self.listing(&key, &mut remaining_bytes)?));
            }
        }
        let bundle = ProofBundle::new(bundle.seals, bundle.head, bundle.claims);
        // `remaining_bytes` counted only the records, not their proofs, so check the encoded size
        // too.
        let encoded = bundle.encode();
        if encoded.len() > MAX_BUNDLE_BYTES {
            return Err(ProveError::TooLarge);
        }
        Ok((bundle, encoded))
    }

    /// Returns the seal of this version's pending signer set, if there is one.
    pub(crate) fn seal(&self) -> Result<Option<Seal>, ProveError> {
        let key = RegistryKey::next_signer_set();
        let Some(next) = self.version.view.state(key.as_bytes())? else { return Ok(None) };
        let proof: StateProof = self.version.trie.prove(&key);
        Ok(Some(Seal { head: self.head()?, next: cbor::decode(&next)?, proof }))
    }

    /// Returns a proof's [`Head`]: the last block's leaf with its inclusion path, and at most one
    /// cosignature per member.
    fn head(&self) -> Result<Head, ProveError> {
        let unsigned = cached(&self.version.unsigned_head, || self.unsigned_head())?;
        let signers = self.version.signers()?;
        let mut signed = self.cosignatures.clone();
        signed.sort_by_key(|signed| signed.node);
        let mut members: Vec<&MemberId> = Vec::new();
        signed.retain(|signed| {
            let Some(signer) = signers.signer(signed.node) else { return false };
            let is_first = !members.contains(&&signer.member);
            members.push(&signer.member);
            is_first
        });
        let cosignatures = signed.iter().map(Cosignature::from).collect();
        Ok(Head { cosignatures, ..unsigned.clone() })
    }

    /// Reads the last block's leaf and its inclusion path.
    fn unsigned_head(&self) -> Result<Head, ProveError> {
        let size = self.version.block.log_size;
        let (block, path) = self.leaf_with_path(&self.version.view, size - 1)?;
        Ok(Head { size, cosignatures: Vec::new(), block: cbor::decode(&block)?, path })
    }

    /// Returns a leaf of the log and its inclusion path.
    fn leaf_with_path(
        &self,
        view: &LedgerView,
        index: u64,
    ) -> Result<(Vec<u8>, Vec<Hash>), ProveError> {
        let size = self.version.block.log_size;
        let leaf = view.leaf(index)?.ok_or_else(|| missing_history_error(view))?;
        let path = log_path(view, |node| inclusion_proof(index, size, node))?;
        Ok((leaf, path.ok_or_else(|| missing_history_error(view))?))
    }

    fn transaction_claim(
        &self,
        view: &LedgerView,
        id: TransactionId,
    ) -> Result<TransactionClaim, ProveError> {
        let record: OutcomeRecord = match view.outcome(&id.0)? {
            Some(stored) => cbor::decode(&stored.bytes)?,
            None if view.summary(0)?.is_none() => return Err(missing_history_error(view)),
            None => return Err(ProveError::NotCovered(id)),
        };
        if record.height > self.version.block.height {
            return Err(ProveError::NotCovered(id));
        }
        let (outcome, path) = self.leaf_with_path(view, record.leaf)?;
        let outcome: OutcomeLeaf = cbor::decode(&outcome)?;
        let identity = view.state(RegistryKey::identity(&outcome.author).as_bytes())?;
        let identity: Identity = cbor::decode(&identity.ok_or(CborError::Malformed)?)?;
        Ok(TransactionClaim {
            index: record.leaf,
            path,
            block: self.block_inclusion(view, record.height)?,
            outcome,
            author: identity.public_key,
            statement: Self::statement(view, &record)?,
        })
    }

    /// Returns the statement that the author of an executed transaction signed.
    fn statement(view: &LedgerView, record: &OutcomeRecord) -> Result<Vec<u8>, ProveError> {
        if record.outcome == Outcome::Committed {
            // The statement is the leaf before the outcome's leaf. Reading the whole block would
            // cost about a hundred times as much.
            return view.leaf(record.leaf - 1)?.ok_or_else(|| missing_history_error(view));
        }
        let block = view.block(record.height)?.ok_or_else(|| missing_history_error(view))?;
        let item =
            Block::item_of(&block, record.index).ok_or_else(|| missing_history_error(view))?;
        let transaction = Transaction::decode(item).map_err(|_| CborError::Malformed)?;
        Ok(transaction.statement.encode())
    }

    /// Returns the leaf of the block at `height` with its inclusion path; `None` for the head's
    /// block.
    fn block_inclusion(
        &self,
        view: &LedgerView,
        height: u64,
    ) -> Result<Option<BlockInclusion>, ProveError> {
        if height == self.version.block.height {
            return Ok(None);
        }
        let summary = view.summary(height)?.ok_or_else(|| missing_history_error(view))?;
        let index = summary.log_size - 1;
        let (leaf, path) = self.leaf_with_path(view, index)?;
        let leaf: BlockLeaf = cbor::decode(&leaf)?;
        Ok(Some(BlockInclusion { index, path, leaf }))
    }

    /// Lists all records under a prefix, and subtracts their size from `remaining_bytes`.
    fn listing(
        &self,
        prefix: &StateKey,
        remaining_bytes: &mut usize,
    ) -> Result<Listing, ProveError> {
        if self.version.trie.prefix_count(prefix) > MAX_RECORDS {
            return Err(ProveError::TooLarge);
        }
        Listing::of(&self.version.trie, prefix.clone(), |leaf| {
            let value = read_record(&self.version.view, leaf)?;
            let size = match &value {
                RecordValue::Plain(value) => value.len(),
                RecordValue::Log(entries) => entries.iter().map(|entry| entry.payload.len()).sum(),
            };
            *remaining_bytes = remaining_bytes
                .checked_sub(size + leaf.key.as_bytes().len())
                .ok_or(ProveError::TooLarge)?;
            Ok(value)
        })
    }

    /// Returns all seals since the genesis.
    fn seals(&self) -> Result<Vec<Seal>, ProveError> {
        let read = || -> Result<Vec<Seal>, ProveError> {
            Ok(dated_seals(&self.version.view)?.into_iter().map(|dated| dated.seal).collect())
        };
        cached(&self.version.seals, read).cloned()
    }
}

/// Returns all seals since the genesis, each with the block in which it took effect.
///
/// # Errors
/// If the ledger cannot be read.
pub fn dated_seals(view: &LedgerView) -> Result<Vec<DatedSeal>, ProveError> {
    let dated = |entry: RecordLogEntry| {
        Ok(DatedSeal::new(cbor::decode(&entry.payload)?, entry.height, entry.time_ms))
    };
    record_log_entries(view, &RegistryKey::seals())?.into_iter().map(dated).collect()
}

/// Returns the members that appear in a bundle, each with the registry key under which its removal
/// would be recorded.
fn member_removal_keys(bundle: &ProofBundle) -> impl Iterator<Item = (MemberId, StateKey)> + use<> {
    let members = bundle.named_members().into_iter();
    members.filter_map(|id| RegistryKey::former_member(&id).ok().map(|key| (id, key)))
}

fn is_signer(signers: &SignerSet, member: &str) -> bool {
    signers.signers.iter().any(|signer| signer.member == member)
}

fn missing_history_error(view: &LedgerView) -> ProveError {
    let oldest = view.summaries(0, 1).ok().and_then(|summaries| summaries.first().cloned());
    ProveError::HistoryMissing(oldest.map_or(0, |block| block.height))
}

/// Reads the value or the record log of a state leaf.
fn read_record(view: &LedgerView, leaf: &StateLeaf) -> Result<RecordValue, ProveError> {
    match leaf.entry.kind {
        EntryKind::Plain => {
            let value = view.state(leaf.key.as_bytes())?.ok_or(CborError::Malformed)?;
            Ok(RecordValue::Plain(value.into()))
        }
        EntryKind::RecordLog => Ok(RecordValue::Log(record_log_entries(view, &leaf.key)?)),
    }
}

/// Returns all entries of a record log; an empty list if the log does not exist.
pub(crate) fn record_log_entries(
    view: &LedgerView,
    key: &StateKey,
) -> Result<Vec<RecordLogEntry>, ProveError> {
    let mut entries = Vec::new();
    loop {
        let first = entries.len() as u64;
        let page = view.record_log_entries(key.as_bytes(), first, MAX_READ_ITEMS)?;
        for entry in &page {
            entries.push(cbor::decode(entry)?);
        }
        if page.len() < MAX_READ_ITEMS {
            return Ok(entries);
        }
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        aeo::{Date, Mra, MraTerms, mra::Departure},
        checkpoint::{Checkpoint, SignedCheckpoint},
        governance::FormerMember,
        leaf::{LEAF_VERSION, LeafKind},
        log::{Frontier, leaf_hash},
        registry::{ContractEntry, Member, Signer},
        state::{Entry, Trie},
    };
    use precinto_storage::{BlockBatch, BlockSummary, Ledger, StorageIdentity, memory::MemoryDisk};

    use super::*;
    use crate::retained::RetainedVersion;

    fn block_leaf() -> BlockLeaf {
        BlockLeaf {
            version: LEAF_VERSION,
            kind: LeafKind::Block,
            channel: Hash::ZERO,
            epoch: 0,
            height: 0,
            previous: Hash::ZERO,
            content: Hash::ZERO,
            time_ms: 0,
            term: 0,
            leader_signature: Hash::ZERO,
            state_root: Hash::ZERO,
            committed: 0,
            rejected: 0,
            signer_set_version: 0,
            signer_set: Hash::ZERO,
            protocol_version: 1,
        }
    }

    /// Returns a version whose state has only this record.
    fn version_with_record(key: &StateKey, value: Vec<u8>) -> SignedVersion {
        version_with_state(&[(key.clone(), value)])
    }

    fn version_with_state(state: &[(StateKey, Vec<u8>)]) -> SignedVersion {
        let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: Hash::ZERO };
        let ledger = Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap();
        let leaf = cbor::encode(&block_leaf());
        let mut frontier = Frontier::new();
        let mut trie = Trie::new();
        frontier.append(leaf_hash(&leaf));
        for (key, value) in state {
            trie.update([(key, Some(Entry::plain(value)))]);
        }
        let block = BlockSummary {
            height: 0,
            raft_index: 0,
            raft_term: 0,
            content_hash: Hash::ZERO,
            time_ms: 0,
            state_root: trie.root(),
            log_size: 1,
            log_root: frontier.root(),
            outcome_count: 0,
            event_count: 0,
        };
        let batch = BlockBatch {
            summary: block.clone(),
            commit_index: 0,
            block: Vec::new(),
            state_writes: state
                .iter()
                .map(|(key, value)| (key.as_bytes().to_vec(), Some(value.clone())))
                .collect(),
            record_logs: Vec::new(),
            leaves: vec![leaf],
            log_nodes: Vec::new(),
            outcomes: Vec::new(),
            events: Vec::new(),
            frontier,
            membership: Vec::new(),
        };
        ledger.commit_block(&batch).unwrap();
        let version = RetainedVersion::new(Version { block, trie, view: ledger.view() }, 0);
        SignedVersion { version, cosignatures: Vec::new() }
    }

    /// An arrangement that the member `uy` leaves at `leaves_ms`.
    fn arrangement(leaves_ms: u64) -> (StateKey, Vec<u8>) {
        let terms = MraTerms {
            parties: vec!["uy".into()],
            types: vec![],
            roles: vec![],
            needs_consent: false,
            valid_from: Date(0),
            valid_until: None,
            activations: vec![],
            text: None,
        };
        let departures =
            vec![Departure { member: "uy".into(), effective_ms: leaves_ms, recorded_ms: 0 }];
        let mra = Mra {
            id: "m".into(),
            terms,
            proposed_by: "uy".into(),
            acceptances: vec![],
            departures,
        };
        (StateKey::new(2).component(b"m").unwrap(), cbor::encode(&mra))
    }

    #[test]
    fn an_older_state_is_proven_only_while_it_gives_the_same_results() {
        let signers = vec![Signer { node: 1, member: "uy".into(), key: [0; 32] }];
        let signers = SignerSet { version: 1, attest_members: None, signers };
        let signer_entry = || (RegistryKey::signer_set(), cbor::encode(&signers));
        let member =
            Member { id: "uy".into(), name: "".into(), country: "".into(), root_key: [0; 32] };
        let former = FormerMember { member, removed_ms: 0 };
        let removed = || (RegistryKey::former_member("uy").unwrap(), cbor::encode(&former));
        // Returns the number of claims, or `None` if the proof is outdated. The signed state has
        // height and time 0.
        let claim_count = |signed: &[_], requested: &[_], height, time_ms| {
            let mut requested = Version::clone(&version_with_state(requested).version);
            requested.block.height = height;
            requested.block.time_ms = time_ms;
            let queries = [ProofQuery::Records(arrangement(0).0)];
            match version_with_state(signed).prove_current(&queries, &requested, &requested.view) {
                Err(ProveError::Outdated(0)) => None,
                encoded => Some(ProofBundle::decode(&encoded.unwrap()).unwrap().claims.len()),
            }
        };
        let base_state = [arrangement(9), signer_entry()];
        let with_removal = [arrangement(9), signer_entry(), removed()];
        assert_eq!(claim_count(&base_state, &base_state, 1, 8), Some(1));
        assert_eq!(
            claim_count(&base_state, &base_state, 1, 9),
            None,
            "a scheduled change took effect"
        );
        assert_eq!(claim_count(&base_state, &[arrangement(7)], 1, 1), None, "the record changed");
        assert_eq!(
            claim_count(&base_state, &[arrangement(7)], 0, 0),
            Some(1),
            "the proof is not older"
        );
        assert_eq!(
            claim_count(&base_state, &with_removal, 1, 1),
            None,
            "a party was removed since"
        );
        assert_eq!(
            claim_count(&with_removal, &with_removal, 0, 0),
            None,
            "the removal is not sealed"
        );
        for without_signers in [&[arrangement(9)][..], &[arrangement(9), removed()]] {
            assert_eq!(claim_count(without_signers, without_signers, 0, 0), Some(2));
        }
    }

    #[test]
    fn a_cached_head_shows_the_current_cosignatures() {
        let signer = |node: u64| Signer { node, member: format!("m{node}"), key: [0; 32] };
        let set =
            SignerSet { version: 1, attest_members: None, signers: [1, 2].map(signer).into() };
        let version_with_signers =
            || version_with_record(&RegistryKey::signer_set(), cbor::encode(&set));
        let checkpoint = Checkpoint { genesis: Hash::ZERO, epoch: 0, size: 1, root: Hash::ZERO };
        let signed = |node| SignedCheckpoint { checkpoint, node, time_s: 1, signature: [0; 64] };
        let queries = [ProofQuery::Records(RegistryKey::signer_set())];
        let mut reused = version_with_signers();
        for nodes in [vec![2], vec![1, 2], vec![1]] {
            reused.cosignatures = nodes.iter().copied().map(signed).collect();
            let fresh = SignedVersion {
                cosignatures: reused.cosignatures.clone(),
                ..version_with_signers()
            };
            let bundle = fresh.prove(&queries).unwrap();
            assert_eq!(
                bundle.head.cosignatures.iter().map(|it| it.node).collect::<Vec<_>>(),
                nodes
            );
            assert_eq!(reused.prove(&queries).unwrap(), bundle);
        }
    }

    #[test]
    fn contract_ids_are_cached_per_version_and_name() {
        for id in [7, 8] {
            let name = "aeo".into();
            let policies = Vec::new();
            let entry = ContractEntry { id, name, version: 1, code_hash: Hash::ZERO, policies };
            let signed =
                version_with_record(&RegistryKey::contract("aeo").unwrap(), cbor::encode(&entry));
            let ids = ["aeo", "other", "aeo"].map(|name| signed.version.contract_id(name).unwrap());
            assert_eq!(ids, [Some(id), None, Some(id)]);
        }
    }

    #[test]
    fn a_bundle_never_exceeds_the_size_limit_of_verifiers() {
        let key = StateKey::new(7).component(b"record").unwrap();
        let max_value_bytes = MAX_BUNDLE_BYTES - key.as_bytes().len();
        let prove_value_of_size = |size| {
            version_with_record(&key, vec![7; size]).prove(&[ProofQuery::Records(key.clone())])
        };
        assert!(matches!(prove_value_of_size(max_value_bytes), Err(ProveError::TooLarge)));
        let bundle = prove_value_of_size(max_value_bytes - 4096).unwrap().encode();
        assert!(ProofBundle::decode(&bundle).is_ok());
    }
}
