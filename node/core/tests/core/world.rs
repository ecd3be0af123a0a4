//! Test fixture: a channel with one node, and blocks with every kind of item.

use std::{path::Path, sync::Arc};

use precinto_core::open::Tools;
use precinto_execution::{CodeSource, KeyCache, Runtime};
use precinto_protocol::{
    block::{Block, BlockContent, BlockPlace, Origin},
    genesis::{Genesis, Parameter},
    hash::{Hash, sha256},
    identity::{KeyId, Role},
    keys::SigningKey,
    limits::PROTOCOL_VERSION,
    registry::{
        ContractEntry, Identity, IdentityStatus, Member, MethodPolicy, Node, NodeRole, parameter,
    },
    state::StateKey,
    statement::{Call, Statement},
    transaction::{Endorsement, Transaction, endorsement_digest},
};
use precinto_vm::{Engine, ModuleCache};

pub(crate) const START_MS: u64 = 1_000_000;
pub(crate) const STEP_MS: u64 = 1_000;
const PROBE: u32 = 7;
pub(crate) const BLOCKS: usize = 12;
const ITEMS: usize = 30;

/// The seeds of the keys. The last key is not enrolled.
pub(crate) const NODE: u8 = 1;
pub(crate) const ATTESTER: u8 = 4;
pub(crate) const UY: u8 = 2;
const PE: u8 = 3;
pub(crate) const UNKNOWN_AUTHOR: u8 = 9;

pub(crate) fn key(seed: u8) -> SigningKey {
    SigningKey::from_seed(&[seed; 32])
}

fn probe() -> Vec<u8> {
    wat::parse_str(include_str!("../../../execution/tests/execution/probe.wat")).unwrap()
}

pub(crate) fn genesis() -> Genesis {
    let member = |id: &str| Member {
        id: id.into(),
        name: id.into(),
        country: id.to_uppercase(),
        root_key: [0; 32],
    };
    let identity = |seed, member: &str, role| Identity {
        public_key: key(seed).public().to_bytes(),
        member: member.into(),
        roles: vec![role],
        valid_from_ms: 0,
        valid_until_ms: u64::MAX,
        status: IdentityStatus::Active,
    };
    let mut identities = vec![
        identity(NODE, "uy", Role::Node),
        identity(UY, "uy", Role::Officer),
        identity(PE, "pe", Role::Officer),
    ];
    identities.sort_by_key(|identity| KeyId::of(&identity.public_key));
    let contract = |id, name: &str, policies: &[(&str, &str)]| ContractEntry {
        id,
        name: name.into(),
        version: 1,
        code_hash: sha256(&[&probe()]),
        policies: policies
            .iter()
            .map(|(method, policy)| MethodPolicy {
                method: (*method).into(),
                policy: (*policy).into(),
            })
            .collect(),
    };
    let methods = ["a", "d", "i", "l"].map(|method| (method, "owner.officer"));
    let more =
        [("m", "2 of members"), ("r", "owner"), ("s", "owner"), ("t", "owner"), ("w", "owner")];
    Genesis {
        version: PROTOCOL_VERSION,
        name: "test/main".into(),
        created_ms: START_MS,
        members: vec![member("pe"), member("uy")],
        nodes: vec![Node {
            id: 1,
            member: "uy".into(),
            role: NodeRole::Voter,
            identity_key: key(NODE).public().to_bytes(),
            network_key: [101; 32],
            attestation_key: key(ATTESTER).public().to_bytes(),
            addresses: vec!["127.0.0.1:7000".into()],
            storage_id: [1; 16],
            retired_ms: None,
        }],
        identities,
        contracts: vec![
            contract(1, "governance", &[]),
            contract(PROBE, "probe", &[&methods[..], &more].concat()),
        ],
        parameters: vec![
            Parameter { name: parameter::ATTEST_MEMBERS.into(), value: 2 },
            Parameter { name: parameter::CALL_FUEL.into(), value: 1_000_000 },
            Parameter { name: parameter::MAX_EXPIRY_MS.into(), value: 60_000 },
        ],
    }
}

/// A seeded random number generator, so that every run makes the same choices.
struct SeededRng(u64);

impl SeededRng {
    fn below(&mut self, end: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    fn one<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())]
    }
}

/// Returns blocks with every kind of item: writes to a few keys, record log appends, rejections,
/// traps, endless loops, endorsements, duplicates, expired transactions, unknown authors and
/// malformed bytes.
pub(crate) fn blocks(channel: Hash) -> Vec<Block> {
    let mut rng = SeededRng(42);
    let mut sent: Vec<Vec<u8>> = Vec::new();
    let mut previous = Hash::ZERO;
    (1..=BLOCKS as u64)
        .map(|height| {
            let time_ms = START_MS + height * STEP_MS;
            let items = (0..ITEMS).map(|_| item(&mut rng, channel, time_ms, &mut sent)).collect();
            let origin = Origin { channel, epoch: 0 };
            let place = BlockPlace { origin, term: 1, raft_index: height, previous };
            let block = Block::sign(&BlockContent::new(time_ms, items), place, &key(NODE));
            previous = block.header.content;
            block
        })
        .collect()
}

fn item(rng: &mut SeededRng, channel: Hash, time_ms: u64, sent: &mut Vec<Vec<u8>>) -> Vec<u8> {
    let item = match rng.below(12) {
        0 if !sent.is_empty() => return sent[rng.below(sent.len())].clone(),
        1 => vec![rng.below(256) as u8; rng.below(40)],
        2 => {
            let mut forged = transaction(rng, channel, time_ms).encode();
            let at = rng.below(forged.len());
            forged[at] ^= 1;
            forged
        }
        _ => transaction(rng, channel, time_ms).encode(),
    };
    sent.push(item.clone());
    item
}

fn transaction(rng: &mut SeededRng, channel: Hash, time_ms: u64) -> Transaction {
    let name = rng.one(&[&b"a"[..], b"b", b"c", b"\0"]);
    let name = StateKey::new(PROBE).component(name).unwrap();
    let method = rng.one(&["w", "w", "i", "i", "a", "d", "r", "t", "l", "m", "s", "none"]);
    // Record logs have keys of their own.
    let suffix =
        if method == "a" { [name.suffix(), b"l\0\x01"].concat() } else { name.suffix().into() };
    let value = vec![rng.below(256) as u8; rng.below(60)];
    let mut nonce = [0; 16];
    nonce[..8].copy_from_slice(&rng.0.to_be_bytes());
    let author = key(rng.one(&[UY, UY, PE, NODE, UNKNOWN_AUTHOR]));
    let call = Call {
        channel,
        contract: "probe".into(),
        contract_version: 1,
        method: method.into(),
        args: [&[suffix.len() as u8][..], &suffix, &value].concat(),
        nonce,
        expires_ms: time_ms + rng.one(&[0, 1, 3_000, 50_000, 500_000]),
        on_behalf: None,
    };
    let mut transaction = Transaction::new(Statement::sign(call, &author));
    let endorser = key(rng.one(&[UY, PE]));
    if method == "m" && endorser.key_id() != author.key_id() {
        let digest = endorsement_digest(&transaction.id(), 1);
        let signature = endorser.sign(digest.as_bytes());
        transaction.endorsements = vec![Endorsement { key_id: endorser.key_id(), signature }];
    }
    transaction
}

struct Code;

impl CodeSource for Code {
    fn code(&self, hash: &Hash) -> Result<Option<Vec<u8>>, String> {
        Ok(Some(probe()).filter(|code| sha256(&[code]) == *hash))
    }
}

/// Returns the runtime and the empty key cache of a node that has just started.
pub(crate) fn new_tools(engine: &Arc<Engine>, compiled: &Path) -> Tools {
    let modules = ModuleCache::open(Arc::clone(engine), compiled).unwrap();
    Tools {
        runtime: Arc::new(Runtime::new(modules, Box::new(Code))),
        keys: Arc::new(KeyCache::new()),
        build_parts: precinto_execution::build_sequentially,
    }
}
