//! Recovery of a channel of three voters, on ledgers and Raft logs in memory.

use std::sync::Arc;

use precinto_core::{
    StatePort,
    audit::Audit,
    backfill::{Backfill, Step},
    open::verify_snapshot,
    open::{Tools, open},
    recovery::{RecoveryError, StatementFile, Survivor},
    replay::Replay,
};
use precinto_execution::{PreparedBlock, Registry};
use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace},
    cbor,
    genesis::Genesis,
    governance::{CONTRACT, NewNode, ROOT_STATEMENT, ReplaceNode, Successor, code},
    hash::Hash,
    identity::{KeyId, Role},
    limits::GOVERNED_VERSION,
    membership::{Membership, MembershipChange},
    outcome::Outcome,
    registry::{Member, NO_END_MS, Node, NodeRole},
    statement::{Call, Statement},
    transaction::{Transaction, TransactionId},
};
use precinto_storage::{
    BlockSummary, ChannelDirectory, HardState, Ledger, LogBatch, LogEntry, RaftLog,
    StorageIdentity, memory::MemoryDisk, snapshot::build,
};
use precinto_vm::Engine;

use crate::world::{self, NODE, START_MS, STEP_MS, UY, key, new_tools};

/// Seeds of the root keys of `br`, `pe` and `uy`.
const ROOTS: [u8; 3] = [60, 61, 62];

/// Returns the usual genesis under version 2, with the voters 1 (`uy`), 2 (`pe`) and 3 (`br`).
fn genesis() -> Genesis {
    let mut genesis = Genesis { version: GOVERNED_VERSION, ..world::genesis() };
    let public = |seed| key(seed).public().to_bytes();
    genesis.members.insert(0, Member { id: "br".into(), ..genesis.members[0].clone() });
    for (member, seed) in genesis.members.iter_mut().zip(ROOTS) {
        member.root_key = public(seed);
    }
    for (id, member) in [(2_u8, "pe"), (3, "br")] {
        let identity_key = public(20 + id);
        let mut identity = genesis.identities[0].clone();
        identity.public_key = identity_key;
        identity.member = member.into();
        identity.roles = vec![Role::Node];
        genesis.identities.push(identity);
        genesis.nodes.push(Node {
            id: id.into(),
            member: member.into(),
            identity_key,
            network_key: public(30 + id),
            attestation_key: public(40 + id),
            addresses: vec![format!("127.0.0.1:700{id}")],
            storage_id: [id; 16],
            ..genesis.nodes[0].clone()
        });
    }
    genesis.identities.sort_by_key(|it| KeyId::of(&it.public_key));
    genesis
}

fn tools() -> Tools {
    new_tools(&Arc::new(Engine::new().unwrap()), tempfile::tempdir().unwrap().path())
}

fn transaction(nonce: u8, contract: &str, method: &str, args: Vec<u8>) -> Transaction {
    let call = Call {
        channel: genesis().hash(),
        contract: contract.into(),
        contract_version: 1,
        method: method.into(),
        args,
        nonce: [nonce; 16],
        expires_ms: START_MS + 50 * STEP_MS,
        on_behalf: None,
    };
    Transaction::new(Statement::sign(call, &key(UY)))
}

fn write(nonce: u8) -> Transaction {
    transaction(nonce, "probe", "w", vec![3, b'k', 0, 1, nonce])
}

struct Storage<'a> {
    raft_log: RaftLog,
    ledger: Ledger,
    genesis: Genesis,
    tools: &'a Tools,
}

impl<'a> Storage<'a> {
    /// Returns the storage of a node that has executed one block for each of these writes.
    fn new(tools: &'a Tools, node: u8, writes: &[u8]) -> Storage<'a> {
        let genesis = genesis();
        let identity = || StorageIdentity {
            storage_id: [node; 16],
            node: node.into(),
            genesis: genesis.hash(),
        };
        let raft_log = RaftLog::create_in_memory(&MemoryDisk::new(), identity()).unwrap();
        let ledger = Ledger::create_in_memory(&MemoryDisk::new(), identity()).unwrap();
        let storage = Storage { raft_log, ledger, genesis, tools };
        storage.replay();
        for nonce in writes {
            assert_eq!(storage.execute(&write(*nonce)), Outcome::Committed);
        }
        storage
    }

    fn replay(&self) -> Replay {
        Replay::begin(self.ledger.clone(), &self.genesis, self.tools).unwrap()
    }

    fn head(&self) -> BlockSummary {
        self.ledger.head().unwrap().block
    }

    /// Appends the ledger's next block to the Raft log only.
    fn append(&self, transaction: &Transaction) -> Block {
        let replay = self.replay();
        let index = replay.last_raft_entry().index + 1;
        let term = replay.last_raft_entry().term.max(1);
        let origin = replay.origin();
        let previous = replay.last_content_hash();
        let content = BlockContent::new(self.head().time_ms + STEP_MS, vec![transaction.encode()]);
        let place = BlockPlace { origin, term, raft_index: index, previous };
        let block = Block::sign(&content, place, &key(NODE));
        let entries = vec![LogEntry { index, term, payload: block.encode() }];
        let hard_state = Some(HardState { term, ..self.raft_log.hard_state() });
        self.raft_log.append(&[LogBatch { entries, hard_state, ..LogBatch::default() }]).unwrap();
        block
    }

    fn execute(&self, transaction: &Transaction) -> Outcome {
        let block = self.append(transaction);
        let mut replay = self.replay();
        let prepared = PreparedBlock::new(block.clone(), &self.tools.keys);
        let executed = replay.execute(&prepared, None).unwrap();
        let outcome = executed.effects.outcomes[0].1.outcome.clone();
        replay.commit(executed, block.encode()).unwrap();
        outcome
    }

    fn survivor(&self) -> Survivor<'_> {
        let Storage { raft_log, ledger, genesis, tools } = self;
        Survivor { raft_log, ledger, genesis, tools }
    }

    /// Drafts a recovery with the voter 1 and the learner 2, and signs it with these root keys.
    fn draft(&self, roots: &[u8]) -> StatementFile {
        let survivors = Membership { voters: [1].into(), learners: [2].into() };
        let mut file = self.survivor().draft(survivors, Vec::new()).unwrap();
        for seed in roots {
            file.sign(&key(*seed)).unwrap();
        }
        file
    }

    /// Returns the transactions that were cut off.
    fn apply(&self, file: &StatementFile) -> Result<Vec<TransactionId>, RecoveryError> {
        let mut lost = Vec::new();
        self.survivor().apply(&file.signed, |cut_off| {
            lost.extend_from_slice(cut_off);
            Ok::<(), RecoveryError>(())
        })?;
        Ok(lost)
    }

    /// Asserts that a file is refused with this text, and that nothing changes.
    fn refuses(&self, file: &StatementFile, text: &str) {
        let before = (self.head(), self.raft_log.last_index());
        let error = self.apply(file).unwrap_err().to_string();
        assert!(error.contains(text), "{error}");
        assert_eq!((self.head(), self.raft_log.last_index()), before);
    }
}

#[test]
fn a_recovered_ledger_continues_once_the_signatures_are_recorded_and_passes_an_audit() {
    let tools = tools();
    let node = Storage::new(&tools, 1, &[1, 2]);
    node.append(&write(3));
    let file = node.draft(&ROOTS[1..]);
    assert_eq!((node.head().height, &file.cut_off), (2, &vec![write(3).id()]));
    assert_eq!(node.apply(&file).unwrap(), file.cut_off);
    let state = StatePort(node.ledger.view());
    assert_eq!(Registry::new(&state).epoch(), Ok(1));
    assert!(!Registry::new(&state).node(3).unwrap().unwrap().is_active());

    let rejected = |code: &str| Outcome::Rejected { code: code.into() };
    let submit = |nonce| transaction(nonce, CONTRACT, ROOT_STATEMENT, cbor::encode(&file.signed));
    assert_eq!(node.execute(&write(4)), rejected(code::RECOVERY_PENDING));
    assert_eq!(node.execute(&submit(5)), Outcome::Committed);
    assert_eq!(node.execute(&write(6)), Outcome::Committed);
    assert_eq!(node.execute(&submit(7)), rejected(code::BAD_ROOT_STATEMENT));
    node.refuses(&file, "this node is in epoch 1");

    let identity = StorageIdentity { storage_id: [9; 16], node: 0, genesis: node.genesis.hash() };
    let ledger = Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap();
    let mut audit = Audit::open(ledger, &node.genesis, &tools).unwrap();
    for height in 1..=node.head().height {
        let block = Block::decode(&node.ledger.view().block(height).unwrap().unwrap()).unwrap();
        let executed = audit.execute(&PreparedBlock::new(block, &tools.keys), Hash::ZERO).unwrap();
        let after = audit.advance(executed).unwrap();
        audit.ledger().commit_state(&after).unwrap();
    }
    assert_eq!(audit.ledger().head().unwrap().block.log_root, node.head().log_root);
    assert_eq!(audit.signers().unwrap(), file.signed.seal.as_ref().unwrap().next);
}

#[test]
fn a_survivor_behind_the_cut_takes_the_rest_from_its_raft_log() {
    let tools = tools();
    let drafter = Storage::new(&tools, 1, &[1, 2]);
    let behind = Storage::new(&tools, 2, &[1]);
    let file = drafter.draft(&ROOTS);
    behind.refuses(&file, "does not have the history");
    behind.append(&write(2));
    assert!(behind.apply(&file).unwrap().is_empty());
    drafter.apply(&file).unwrap();
    assert_eq!(behind.head(), drafter.head());
}

#[test]
fn a_statement_that_does_not_fit_a_node_changes_nothing() {
    let tools = tools();
    let drafter = Storage::new(&tools, 1, &[1, 2]);
    drafter.refuses(&drafter.draft(&ROOTS[..1]), "too few members signed: 1 of 2");
    let file = drafter.draft(&ROOTS);
    Storage::new(&tools, 2, &[1, 9]).refuses(&file, "does not have the history");
    Storage::new(&tools, 3, &[1, 2]).refuses(&file, "retires node 3");
    let ahead = Storage::new(&tools, 2, &[1, 2, 3]);
    ahead.refuses(&file, "beyond the cut");
    let Err(RecoveryError::BeyondCut(lost)) = ahead.apply(&file) else { panic!("not refused") };
    assert_eq!(lost, [write(3).id()]);
}

#[test]
fn a_root_key_does_not_sign_an_altered_seal() {
    let tools = tools();
    let node = Storage::new(&tools, 1, &[1, 2]);
    let file = node.draft(&[]);
    node.survivor().reproduce(&file).unwrap();
    assert_eq!(file.clone().sign(&key(UY)).unwrap_err().code, code::BAD_ROOT_SIGNATURE);
    let alterations: [fn(&mut StatementFile); 5] = [
        |it| it.signed.seal.as_mut().unwrap().next.signers[0].key = [1; 32],
        |it| it.signed.seal.as_mut().unwrap().head.path[0] = Hash::ZERO,
        |it| it.signed.seal.as_mut().unwrap().head.block.state_root = Hash::ZERO,
        |it| it.signed.seal = Storage::new(&self::tools(), 1, &[9]).draft(&[]).signed.seal,
        |it| it.signed.statement.checkpoint.root = Hash::ZERO,
    ];
    for alter in alterations {
        let mut altered = file.clone();
        alter(&mut altered);
        assert_eq!(altered.sign(&key(ROOTS[0])).unwrap_err().code, code::BAD_ROOT_STATEMENT);
        assert!(altered.signed.signatures.is_empty());
    }
}

fn successor(id: u8) -> NewNode {
    let keys = [100, 120, 140].map(|first| key(first + id));
    let [identity_key, network_key, attestation_key] =
        keys.each_ref().map(|it| it.public().to_bytes());
    let addresses = vec![format!("node{id}:7700")];
    let storage_id = [id; 16];
    let successor = Successor {
        id: id.into(),
        replaces: 0,
        identity_key,
        network_key,
        attestation_key,
        addresses,
        storage_id,
    };
    let message = successor.possession(&genesis().hash());
    let [identity_possession, network_possession, attestation_possession] =
        keys.map(|it| it.sign(message.as_bytes()));
    let request = ReplaceNode {
        successor,
        identity_possession,
        network_possession,
        attestation_possession,
        valid_until_ms: NO_END_MS,
    };
    NewNode { member: "pe".into(), role: NodeRole::Voter, request }
}

#[test]
fn a_replay_finds_eight_promotions_between_two_blocks() {
    let tools = tools();
    let node = Storage::new(&tools, 1, &[1]);
    let survivors = Membership { voters: [1].into(), learners: [].into() };
    let mut file = node.survivor().draft(survivors, (4..12).map(successor).collect()).unwrap();
    for seed in ROOTS {
        file.sign(&key(seed)).unwrap();
    }
    node.apply(&file).unwrap();
    let mut live = open(&node.ledger, &node.genesis, &tools).unwrap();
    let state = StatePort(node.ledger.view());
    for id in 4..12 {
        assert!(live.change_members(MembershipChange::Promote(id), &state).unwrap());
    }
    let block = PreparedBlock::new(node.append(&write(2)), &tools.keys);
    let root = live.execute(&block, &state).unwrap().state_root;
    assert_eq!(node.replay().execute(&block, Some(root)).unwrap().effects.state_root, root);
}

#[test]
fn a_successor_takes_no_block_from_its_archive_while_the_cut_is_open() {
    let tools = tools();
    let survivor = Storage::new(&tools, 1, &[1, 2]);
    survivor.apply(&survivor.draft(&ROOTS[1..])).unwrap();

    let root = tempfile::tempdir().unwrap();
    let identity = || StorageIdentity { storage_id: [2; 16], node: 2, genesis: genesis().hash() };
    let open = |name: &str| {
        let directory = ChannelDirectory::new(root.path().join(name));
        directory.create(identity()).unwrap();
        let (raft_log, ledger) = directory.open(2, &genesis().hash()).unwrap();
        (directory, Storage { raft_log, ledger, genesis: genesis(), tools: &tools })
    };
    // The archive's third block is lost, and has the height of the recovery block.
    let (_, lost) = open("lost");
    for nonce in 1..=3 {
        assert_eq!(lost.execute(&write(nonce)), Outcome::Committed);
    }
    drop(lost);
    let (directory, successor) = open("data");
    let mut chunks = Vec::new();
    let manifest = build(&survivor.ledger.view(), |chunk| {
        chunks.push(chunk.to_vec());
        Ok(())
    });
    let mut install = directory.begin_install(identity(), manifest.unwrap()).unwrap();
    chunks.iter().for_each(|chunk| install.loader().put_chunk(chunk).unwrap());
    let (staged, _) = verify_snapshot(install, &genesis(), &tools).unwrap();
    let ledger = staged.activate(&successor.raft_log, &successor.ledger).unwrap();
    std::fs::rename(root.path().join("lost"), root.path().join("data/archive")).unwrap();

    let mut backfill = Backfill::new(directory, genesis(), tools.clone());
    let steps = (0..20).map(|_| backfill.step(&ledger, &Default::default(), &|| true).unwrap());
    assert!(matches!(Vec::from_iter(steps).last(), Some(Step::Waiting(_))));
}
