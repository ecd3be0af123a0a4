//! The simulated channel: members, keys, contracts, and the contract engine.

use std::{
    collections::BTreeMap,
    env, fs,
    path::PathBuf,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use precinto_core::open::Tools;
use precinto_execution::{CodeSource, KeyCache, Runtime};
use precinto_protocol::{
    agreements,
    block::Origin,
    genesis::Genesis,
    governance::{self, SignedStatement},
    hash::{Hash, sha256, tagged},
    identity::{KeyId, MemberId, NodeId, Role},
    keys::SigningKey,
    proof::Trust,
    records::control,
    registry::{ContractEntry, Identity, IdentityStatus, Member, MethodPolicy, Node, NodeRole},
};
use precinto_storage::{StorageId, StorageIdentity};
use precinto_vm::{Engine, ModuleCache};

use crate::parameters::Parameters;

/// Creation time of the channel, as Unix time in milliseconds. Virtual time begins here.
pub(crate) const START_MS: u64 = 1_800_000_000_000;

/// Expiry time of every identity, within the limit that governance allows.
pub(crate) const END_MS: u64 = START_MS + 365 * 24 * 3_600_000;

/// The contract that clients call.
pub(crate) const PROBE: &str = "probe";
pub(crate) const PROBE_ID: u32 = 7;

/// Contract ids of agreements and of control results, which are the same in every network.
pub(crate) const AGREEMENTS_ID: u32 = 8;
pub(crate) const RESULTS_ID: u32 = 3;

/// The purpose of a key. Keys are derived deterministically, so that a run can be repeated.
#[derive(Clone, Copy, Debug)]
pub(crate) enum KeyUse {
    /// Signs blocks.
    Identity,
    /// The peer-to-peer key, which simulated nodes do not use.
    Network,
    /// Signs checkpoints.
    Attestation,
    /// A member's admin key.
    Admin,
    /// An officer's key. Officers are numbered across all members.
    Officer,
    /// A member's root key.
    Root,
}

/// Derives the key for `usage` of the node, member or officer with this number.
pub(crate) fn key(usage: KeyUse, number: u64) -> SigningKey {
    let seed = tagged("precinto/simulation-key", &[&[usage as u8], &number.to_be_bytes()]);
    SigningKey::from_seed(&seed.0)
}

/// The storage id of a node.
pub(crate) fn storage_id(node: NodeId) -> StorageId {
    let hash = tagged("precinto/simulation-storage", &[&node.to_be_bytes()]);
    *hash.0.first_chunk().expect("a hash is longer than a storage id")
}

/// A member's id, by number from 1.
pub(crate) fn member_id(number: u64) -> MemberId {
    format!("m{number}")
}

/// Returns a node's member. Falls back to the first member for a joining node that is not
/// registered yet.
pub(crate) fn member_of(node: NodeId, genesis: &Genesis, nodes: &[Node]) -> MemberId {
    let listed = nodes.iter().find(|it| it.id == node).map(|it| it.member.clone());
    listed.unwrap_or_else(|| genesis.members[0].id.clone())
}

/// The channel's identity. During a run, only a recovery changes it.
pub(crate) struct Channel {
    pub genesis: Genesis,
    /// The trust anchor that a verifier derives from the genesis.
    pub trust: Trust,
    /// The channel's hash and the current epoch.
    pub origin: Origin,
    /// The signed statement with which the epoch began.
    pub recovery: Option<SignedStatement>,
}

impl Channel {
    /// Creates a channel with the members and nodes of `parameters`. Nodes are assigned to members
    /// round-robin.
    pub(crate) fn new(parameters: &Parameters) -> Channel {
        let genesis = genesis(parameters);
        let origin = Origin { channel: genesis.hash(), epoch: 0 };
        Channel { trust: Trust::in_genesis(&genesis), genesis, origin, recovery: None }
    }

    /// Returns the execution tools, with all contract modules available.
    pub(crate) fn tools(&self) -> Tools {
        Code::shared().tools()
    }

    /// Returns the identity that is recorded in a node's storage.
    pub(crate) fn identity(&self, node: NodeId) -> StorageIdentity {
        StorageIdentity { storage_id: storage_id(node), node, genesis: self.origin.channel }
    }
}

fn genesis(parameters: &Parameters) -> Genesis {
    let numbers = 1..=parameters.members;
    let nodes: Vec<Node> = (1..=parameters.voters + parameters.learners)
        .map(|id| {
            let voter = id <= parameters.voters;
            let role = if voter { NodeRole::Voter } else { NodeRole::Learner };
            node(id, member_id((id - 1) % parameters.members + 1), role)
        })
        .collect();
    let mut identities: Vec<Identity> = numbers
        .clone()
        .flat_map(|number| {
            let member = member_id(number);
            [
                identity(&key(KeyUse::Admin, number), &member, Role::Admin),
                identity(&key(KeyUse::Officer, number), &member, Role::Officer),
            ]
        })
        .collect();
    identities.extend(
        nodes.iter().map(|it| identity(&key(KeyUse::Identity, it.id), &it.member, Role::Node)),
    );
    identities.sort_by_key(|identity| KeyId::of(&identity.public_key));
    let genesis = Genesis {
        version: parameters.protocol,
        name: "simulation/main".into(),
        created_ms: START_MS,
        members: numbers.map(member).collect(),
        nodes,
        identities,
        contracts: contracts(),
        parameters: Vec::new(),
    };
    assert_eq!(genesis.problems(), Vec::<String>::new());
    genesis
}

/// Returns the member with this number, as the registry lists it.
pub(crate) fn member(number: u64) -> Member {
    Member {
        id: member_id(number),
        name: format!("Administration {number}"),
        country: "UY".into(),
        root_key: key(KeyUse::Root, number).public().to_bytes(),
    }
}

/// A node as the registry lists it.
fn node(id: NodeId, member: MemberId, role: NodeRole) -> Node {
    let public = |usage| key(usage, id).public().to_bytes();
    Node {
        id,
        member,
        role,
        identity_key: public(KeyUse::Identity),
        network_key: public(KeyUse::Network),
        attestation_key: public(KeyUse::Attestation),
        addresses: vec![address(id)],
        storage_id: storage_id(id),
        retired_ms: None,
    }
}

/// Returns a node's registered address, to which nothing connects.
pub(crate) fn address(node: NodeId) -> String {
    format!("n{node}:7000")
}

fn identity(key: &SigningKey, member: &str, role: Role) -> Identity {
    Identity {
        public_key: key.public().to_bytes(),
        member: member.into(),
        roles: vec![role],
        valid_from_ms: 0,
        valid_until_ms: END_MS,
        status: IdentityStatus::Active,
    }
}

fn contracts() -> Vec<ContractEntry> {
    let contract = |id, name: &str, policy: &str, methods: &[&str]| {
        let policy =
            |method: &&str| MethodPolicy { method: (*method).into(), policy: policy.into() };
        ContractEntry {
            id,
            name: name.into(),
            version: 1,
            code_hash: sha256(&[&modules()[name]]),
            policies: methods.iter().map(policy).collect(),
        }
    };
    let agreements = ["leave", "propose", "resume", "sign", "suspend"];
    let mut governance = contract(
        precinto_protocol::registry::GOVERNANCE_CONTRACT,
        governance::CONTRACT,
        "owner.admin",
        &["enrol", "promote-node", "propose", "replace-node", "revoke", "vote", "withdraw"],
    );
    let by_nodes =
        |method: &str| MethodPolicy { method: method.into(), policy: "owner.node".into() };
    governance
        .policies
        .extend(["advance", "installed", "seal", governance::START_SIGNING].map(by_nodes));
    governance.policies.sort_by(|a, b| a.method.cmp(&b.method));
    vec![
        contract(AGREEMENTS_ID, agreements::CONTRACT, "owner.admin", &agreements),
        contract(
            RESULTS_ID,
            control::CONTRACT,
            "owner.admin",
            &["correct", "notarize", "withdraw"],
        ),
        governance,
        contract(PROBE_ID, PROBE, "owner.officer", &["append", "remove", "set", "set-then-reject"]),
    ]
}

/// The built contracts, by name.
fn modules() -> &'static BTreeMap<&'static str, Vec<u8>> {
    static MODULES: OnceLock<BTreeMap<&'static str, Vec<u8>>> = OnceLock::new();
    let names = [agreements::CONTRACT, control::CONTRACT, governance::CONTRACT, PROBE];
    MODULES.get_or_init(|| names.into_iter().map(|name| (name, module(name))).collect())
}

fn module(name: &str) -> Vec<u8> {
    let path = target().join("contracts").join(name).with_extension("wasm");
    fs::read(&path).unwrap_or_else(|error| {
        panic!("{}: {error}; run scripts/build-contracts.sh", path.display())
    })
}

/// Returns Cargo's target directory, from the environment or from the running binary's path.
fn target() -> PathBuf {
    if let Some(dir) = env::var_os("CARGO_TARGET_DIR") {
        return dir.into();
    }
    let program = env::current_exe().expect("a program knows its own path");
    let mut above = program.ancestors();
    let built = above.find(|dir| dir.join("contracts").is_dir());
    built.expect("contracts are built beside the program: scripts/build-contracts.sh").into()
}

/// Returns the module to which `probe` is upgraded: the same code, with a custom section that
/// changes its hash.
fn upgrade() -> Vec<u8> {
    [&modules()[PROBE][..], b"\x00\x03\x02v2"].concat()
}

/// Returns the code hash of the upgrade.
pub(crate) fn upgrade_hash() -> Hash {
    sha256(&[&upgrade()])
}

/// A code directory. The flag says whether it holds the upgrade.
struct Modules(Arc<AtomicBool>);

impl CodeSource for Modules {
    fn code(&self, hash: &Hash) -> Result<Option<Vec<u8>>, String> {
        let upgrade = self.0.load(Ordering::Relaxed).then(upgrade);
        Ok(modules().values().chain(&upgrade).find(|code| sha256(&[code]) == *hash).cloned())
    }
}

/// The modules of a machine. Clones share them.
#[derive(Clone)]
pub(crate) struct Code {
    runtime: Arc<Runtime>,
    has_upgrade: Arc<AtomicBool>,
}

impl Code {
    /// Returns the modules of the genesis, without the upgrade.
    pub(crate) fn own() -> Code {
        static ENGINE: OnceLock<Arc<Engine>> = OnceLock::new();
        let engine =
            ENGINE.get_or_init(|| Arc::new(Engine::new().expect("this machine runs the engine")));
        let modules = ModuleCache::open(engine.clone(), &target().join("simulation-modules"));
        let modules = modules.expect("a folder for compiled modules");
        let has_upgrade = Arc::new(AtomicBool::new(false));
        let source = Box::new(Modules(has_upgrade.clone()));
        Code { runtime: Arc::new(Runtime::new(modules, source)), has_upgrade }
    }

    /// Returns all modules, loaded once for all runs of the process.
    pub(crate) fn shared() -> Code {
        static SHARED: OnceLock<Code> = OnceLock::new();
        let complete = || {
            let code = Code::own();
            code.store_upgrade();
            code
        };
        SHARED.get_or_init(complete).clone()
    }

    /// Adds the upgrade.
    pub(crate) fn store_upgrade(&self) {
        self.has_upgrade.store(true, Ordering::Relaxed);
    }

    /// Whether the upgrade is among the modules.
    pub(crate) fn has_upgrade(&self) -> bool {
        self.has_upgrade.load(Ordering::Relaxed)
    }

    /// Returns the execution tools for one simulated process.
    pub(crate) fn tools(&self) -> Tools {
        Tools {
            runtime: self.runtime.clone(),
            keys: Arc::new(KeyCache::new()),
            build_parts: precinto_execution::build_sequentially,
        }
    }
}
