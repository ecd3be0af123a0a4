//! A block that activates a module which the node lacks.

use std::sync::{Arc, Mutex};

use precinto_consensus::Committed;
use precinto_core::{
    LedgerCell,
    apply::{Applier, ApplyError, prepare},
    open::{Tools, open},
    provable::Provable,
};
use precinto_execution::{CodeSource, KeyCache, Runtime, precheck};
use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace, Origin},
    cbor,
    hash::{Hash, sha256},
    outcome::Outcome,
    registry::{ContractEntry, RegistryKey},
    statement::{Call, Statement},
    transaction::Transaction,
};
use precinto_storage::{Ledger, StorageIdentity, memory::MemoryDisk};
use precinto_vm::{Engine, ModuleCache};

use crate::world::{NODE, START_MS, STEP_MS, UY, genesis, key};

const PROBE: &str = include_str!("../../../execution/tests/execution/probe.wat");

struct Modules(Arc<Mutex<Vec<Vec<u8>>>>);

impl CodeSource for Modules {
    fn code(&self, hash: &Hash) -> Result<Option<Vec<u8>>, String> {
        let modules = self.0.lock().unwrap();
        Ok(modules.iter().find(|code| sha256(&[code.as_slice()]) == *hash).cloned())
    }
}

#[test]
fn a_missing_module_changes_nothing_and_the_job_is_applied_when_it_arrives() {
    let upgrade = wat::parse_str(PROBE.replace("0x100000000c", "0x100000000b")).unwrap();
    let code_hash = sha256(&[upgrade.as_slice()]);
    let modules = Arc::new(Mutex::new(vec![wat::parse_str(PROBE).unwrap()]));
    let folder = tempfile::tempdir().unwrap();
    let cache = ModuleCache::open(Arc::new(Engine::new().unwrap()), folder.path()).unwrap();
    let runtime = Arc::new(Runtime::new(cache, Box::new(Modules(modules.clone()))));
    let tools = Tools {
        runtime,
        keys: Arc::new(KeyCache::new()),
        build_parts: precinto_execution::build_sequentially,
    };

    // The test contract stands in for governance, and writes the registry.
    let mut genesis = genesis();
    genesis.contracts[0].policies = genesis.contracts[1].policies.clone();
    let channel = genesis.hash();
    let entry = ContractEntry { version: 2, code_hash, ..genesis.contracts[1].clone() };
    let place = RegistryKey::contract("probe").unwrap();
    let suffix = place.suffix();
    let call = Call {
        channel,
        contract: "governance".into(),
        contract_version: 1,
        method: "w".into(),
        args: [&[suffix.len() as u8][..], suffix, &cbor::encode(&entry)].concat(),
        nonce: [1; 16],
        expires_ms: START_MS + 2 * STEP_MS,
        on_behalf: None,
    };
    let items = vec![Transaction::new(Statement::sign(call, &key(UY))).encode()];
    let origin = Origin { channel, epoch: 0 };
    let place = BlockPlace { origin, term: 1, raft_index: 1, previous: Hash::ZERO };
    let block = Block::sign(&BlockContent::new(START_MS + STEP_MS, items), place, &key(NODE));

    let identity = StorageIdentity { storage_id: [1; 16], node: 1, genesis: channel };
    let ledger = Ledger::create_in_memory(&MemoryDisk::new(), identity).unwrap();
    let executor = open(&ledger, &genesis, &tools).unwrap();
    let mut applier = Applier::new(executor, LedgerCell::new(ledger.clone()), Provable::default());
    let before = ledger.head().unwrap().block;
    let committed = Committed { index: 1, term: 1, block: block.encode(), change: None };
    let job =
        prepare(committed, |items| items.iter().map(|it| precheck(it, &tools.keys)).collect());
    let Err(ApplyError::MissingCode { hash, job }) = applier.apply(job) else {
        panic!("the module must be reported as missing");
    };
    assert_eq!((hash, ledger.head().unwrap().block), (code_hash, before));

    modules.lock().unwrap().push(upgrade);
    let effects = applier.apply(job).unwrap().effects.unwrap();
    assert_eq!((effects.height, &effects.outcomes[0].1.outcome), (1, &Outcome::Committed));
}
