//! A minimal in-memory ledger from which tests generate proofs.

use std::{collections::BTreeMap, convert::Infallible};

use precinto_protocol::{
    aeo::{
        self, Action, AeoStatus, AeoType, Authorization, DAY_MS, Date, Person, ReasonClass,
        SupplyChainRole, Terms, Transition,
    },
    cbor,
    checkpoint::SignedCheckpoint,
    genesis::{Genesis, Parameter},
    governance,
    hash::{Hash, tagged},
    identity::{KeyId, NodeId, Role},
    keys::SigningKey,
    leaf::{BlockLeaf, LEAF_VERSION, LeafKind, OutcomeLeaf, events_digest},
    limits::PROTOCOL_VERSION,
    log::{Frontier, inclusion_proof, leaf_hash},
    outcome::Outcome,
    proof::{
        BlockInclusion, Claim, Cosignature, Head, Listing, ProofBundle, RecordValue, Seal,
        TransactionClaim,
    },
    registry::{
        ContractEntry, GOVERNANCE_CONTRACT, Identity, IdentityStatus, Member, Node, NodeRole,
        RegistryKey, SignerSet, parameter,
    },
    state::{RecordLogEntry, StateKey, StateLeaf, StateProof, Trie},
    statement::{Call, Statement},
    transaction::{TransactionId, endorsements_digest},
};

/// 2026-01-01, Unix time in milliseconds.
pub(crate) const START_MS: u64 = 1_767_225_600_000;
/// Contract `aeo`.
pub(crate) const AEO: u32 = 2;
/// The members. The nth member runs node n, counted from 1; the last member also runs a second
/// node.
pub(crate) const MEMBERS: [(&str, &str); 4] =
    [("br-rfb", "BR"), ("cl-sna", "CL"), ("pe-sunat", "PE"), ("uy-dna", "UY")];

/// A ledger with the keys of all its signers.
#[derive(Clone)]
pub(crate) struct World {
    pub(crate) genesis: Genesis,
    pub(crate) signers: SignerSet,
    pub(crate) seals: Vec<Seal>,
    pub(crate) members: Vec<Member>,
    pub(crate) nodes: Vec<Node>,
    pub(crate) epoch: u32,
    /// The time from the last block to the next one; a day by default.
    pub(crate) step_ms: u64,
    pub(crate) state: BTreeMap<StateKey, RecordValue>,
    log: Frontier,
    log_nodes: BTreeMap<(u8, u64), Hash>,
    blocks: Vec<(u64, BlockLeaf)>,
    executed: BTreeMap<TransactionId, (u64, OutcomeLeaf, Statement)>,
}

pub(crate) fn key(seed: u8) -> SigningKey {
    SigningKey::from_seed(&[seed; 32])
}

pub(crate) fn attestation_key(node: NodeId) -> SigningKey {
    key(100 + node as u8)
}

/// The officer of Uruguay who signs everything.
pub(crate) fn officer() -> SigningKey {
    key(7)
}

pub(crate) fn node(id: NodeId, member: &str) -> Node {
    let public = |seed: u8| key(seed + id as u8).public().to_bytes();
    Node {
        id,
        member: member.into(),
        role: NodeRole::Voter,
        identity_key: public(40),
        network_key: public(70),
        attestation_key: attestation_key(id).public().to_bytes(),
        addresses: vec![format!("10.0.0.{id}:7700")],
        storage_id: [id as u8; 16],
        retired_ms: None,
    }
}

pub(crate) fn genesis() -> Genesis {
    let numbered = (1..).zip(MEMBERS);
    let mut nodes: Vec<_> = numbered.clone().map(|(id, (member, _))| node(id, member)).collect();
    nodes.push(node(5, "uy-dna"));
    let identity = |public_key, member: &str, role| Identity {
        public_key,
        member: member.into(),
        roles: vec![role],
        valid_from_ms: 0,
        valid_until_ms: u64::MAX,
        status: IdentityStatus::Active,
    };
    let mut identities: Vec<_> =
        nodes.iter().map(|node| identity(node.identity_key, &node.member, Role::Node)).collect();
    identities.push(identity(officer().public().to_bytes(), "uy-dna", Role::Officer));
    identities.sort_by_key(|identity| KeyId::of(&identity.public_key));
    let contract = |id, name: &str| ContractEntry {
        id,
        name: name.into(),
        version: 1,
        code_hash: Hash([id as u8; 32]),
        policies: Vec::new(),
    };
    let member = |(id, country): (&str, &str)| Member {
        id: id.into(),
        name: id.into(),
        country: country.into(),
        root_key: [9; 32],
    };
    Genesis {
        version: PROTOCOL_VERSION,
        name: "proofs/main".into(),
        created_ms: START_MS,
        members: MEMBERS.map(member).into(),
        nodes,
        identities,
        contracts: vec![
            contract(AEO, aeo::CONTRACT),
            contract(GOVERNANCE_CONTRACT, governance::CONTRACT),
        ],
        parameters: vec![Parameter { name: parameter::ATTEST_MEMBERS.into(), value: 2 }],
    }
}

/// Returns the prefix of an operator's keys whose first component is `kind`.
pub(crate) fn of_operator(kind: &[u8], operator: &Hash) -> StateKey {
    StateKey::new(AEO).component(kind).unwrap().component(operator.as_bytes()).unwrap()
}

/// Key of an authorization's record log.
pub(crate) fn history_of(authorization: &Authorization) -> StateKey {
    let Authorization { operator, member, number, .. } = authorization;
    let key = of_operator(aeo::HISTORY, operator);
    key.component(member.as_bytes()).unwrap().component(number.as_bytes()).unwrap()
}

pub(crate) fn operator(name: &str) -> Hash {
    tagged("precinto/test-operator", &[name.as_bytes()])
}

impl World {
    pub(crate) fn new() -> World {
        World::founded(genesis())
    }

    pub(crate) fn founded(genesis: Genesis) -> World {
        assert_eq!(genesis.problems(), [""; 0]);
        let plain = |(key, value): (_, Vec<u8>)| (key, RecordValue::Plain(value.into()));
        World {
            signers: genesis.signer_set(),
            seals: Vec::new(),
            members: genesis.members.clone(),
            nodes: genesis.nodes.clone(),
            epoch: 0,
            step_ms: DAY_MS,
            state: genesis.entries().into_iter().map(plain).collect(),
            log: Frontier::new(),
            log_nodes: BTreeMap::new(),
            blocks: Vec::new(),
            executed: BTreeMap::new(),
            genesis,
        }
    }

    /// Four operators in five blocks: one was revoked, one is suspended, two are valid.
    pub(crate) fn with_operators() -> World {
        let mut world = World::new();
        for name in ["revoked", "suspended", "valid", "another"] {
            world.certify(name);
        }
        world.change("revoked", Action::Revoke, AeoStatus::Revoked);
        world.change("suspended", Action::Suspend, AeoStatus::Suspended);
        world.refuse();
        world
    }

    pub(crate) fn now_ms(&self) -> u64 {
        self.blocks.last().map_or(START_MS, |(_, block)| block.time_ms)
    }

    fn append(&mut self, leaf: &[u8]) -> u64 {
        let nodes = &mut self.log_nodes;
        self.log.append_with(leaf_hash(leaf), |level, index, hash| {
            nodes.insert((level, index), *hash);
        });
        self.log.size() - 1
    }

    pub(crate) fn path(&self, index: u64, size: u64) -> Vec<Hash> {
        inclusion_proof(index, size, |level, index| self.log_nodes.get(&(level, index)).copied())
            .unwrap()
    }

    fn trie(&self) -> Trie {
        let entries = self.state.iter().map(|(key, value)| (key, value.entry()));
        Trie::from_sorted(entries).unwrap()
    }

    /// Executes one call in a block of its own, `step_ms` after the last one.
    pub(crate) fn execute(
        &mut self,
        contract: &str,
        method: &str,
        outcome: Outcome,
    ) -> TransactionId {
        let height = self.blocks.len() as u64 + 1;
        let call = Call {
            channel: self.genesis.hash(),
            contract: contract.into(),
            contract_version: 1,
            method: method.into(),
            args: vec![0x80],
            nonce: [height as u8; 16],
            expires_ms: u64::MAX,
            on_behalf: None,
        };
        let statement = Statement::sign(call, &officer());
        if outcome == Outcome::Committed {
            self.append(&statement.encode());
        }
        let leaf = OutcomeLeaf {
            version: LEAF_VERSION,
            kind: LeafKind::Outcome,
            channel: self.genesis.hash(),
            height,
            index: 0,
            transaction: statement.id(),
            author: statement.key_id(),
            member: "uy-dna".into(),
            roles: vec![Role::Officer],
            endorsements: endorsements_digest(&[]),
            outcome,
            events: events_digest(&[]),
        };
        let index = self.append(&cbor::encode(&leaf));
        let id = statement.id();
        self.executed.insert(id, (index, leaf, statement));
        id
    }

    /// Ends the block.
    pub(crate) fn close(&mut self) {
        let leaf = BlockLeaf {
            version: LEAF_VERSION,
            kind: LeafKind::Block,
            channel: self.genesis.hash(),
            epoch: self.epoch,
            height: self.blocks.len() as u64 + 1,
            previous: self.blocks.last().map_or(Hash::ZERO, |(_, block)| block.content),
            content: tagged("precinto/test-content", &[&self.log.size().to_be_bytes()]),
            time_ms: self.now_ms() + self.step_ms,
            term: 1,
            leader_signature: Hash([3; 32]),
            state_root: self.trie().root(),
            committed: 1,
            rejected: 0,
            signer_set_version: self.signers.version,
            signer_set: self.signers.digest(),
            protocol_version: self.genesis.version,
        };
        let index = self.append(&cbor::encode(&leaf));
        self.blocks.push((index, leaf));
    }

    pub(crate) fn certify(&mut self, name: &str) {
        self.certify_with(name, |_| ());
    }

    pub(crate) fn certify_with(&mut self, name: &str, adjust: impl FnOnce(&mut Authorization)) {
        let valid_from = Date::of_ms(START_MS);
        let terms = Terms {
            types: vec![AeoType::S],
            roles: vec![SupplyChainRole::Exporter],
            valid_until: None,
            consent: true,
            identifier: None,
            record: None,
        };
        let mut authorization = Authorization {
            operator: operator(name),
            member: "uy-dna".into(),
            number: format!("UY-{}", name.to_uppercase()),
            valid_from,
            terms,
            status: AeoStatus::Valid,
            effective_ms: valid_from.start_ms(),
            recorded_ms: self.now_ms() + self.step_ms,
            terms_ms: valid_from.start_ms(),
        };
        adjust(&mut authorization);
        self.record(Action::Certify, authorization);
    }

    pub(crate) fn change(&mut self, name: &str, action: Action, status: AeoStatus) {
        self.change_with(name, action, |it| it.status = status);
    }

    pub(crate) fn change_with(
        &mut self,
        name: &str,
        action: Action,
        adjust: impl FnOnce(&mut Authorization),
    ) {
        let Some(RecordValue::Log(entries)) = self.state.get(&history(name)) else {
            panic!("{name} has no history")
        };
        let last: Transition = cbor::decode(&entries.last().unwrap().payload).unwrap();
        let now_ms = self.now_ms() + self.step_ms;
        let mut changed =
            Authorization { effective_ms: now_ms, recorded_ms: now_ms, ..last.authorization };
        adjust(&mut changed);
        self.record(action, changed);
    }

    fn record(&mut self, action: Action, authorization: Authorization) {
        let transaction = self.execute(aeo::CONTRACT, &action.to_string(), Outcome::Committed);
        let transition = Transition {
            action,
            effective_ms: authorization.effective_ms,
            class: (action != Action::Certify).then_some(ReasonClass::Criteria),
            reference: String::new(),
            proposed_by: None,
            by: Person { key_id: officer().key_id(), pseudonym: None },
            authorization,
        };
        let key = history_of(&transition.authorization);
        self.log_append(key, transaction, cbor::encode(&transition));
        self.close();
    }

    /// Appends to a record log, in the block that is open.
    pub(crate) fn log_append(
        &mut self,
        key: StateKey,
        transaction: TransactionId,
        payload: Vec<u8>,
    ) {
        let entry = RecordLogEntry {
            height: self.blocks.len() as u64 + 1,
            index: 0,
            time_ms: self.now_ms() + self.step_ms,
            transaction: transaction.0,
            member: "uy-dna".into(),
            payload,
        };
        let log = self.state.entry(key).or_insert_with(|| RecordValue::Log(Vec::new()));
        let RecordValue::Log(entries) = log else { panic!("no record log") };
        entries.push(entry);
    }

    fn refuse(&mut self) {
        self.execute(
            aeo::CONTRACT,
            "suspend",
            Outcome::Rejected { code: "already-suspended".into() },
        );
        self.close();
    }

    /// The newest block, signed by these nodes.
    pub(crate) fn head(&self, nodes: &[NodeId]) -> Head {
        let (index, block) = self.blocks.last().unwrap();
        let size = index + 1;
        let mut head = Head {
            size,
            cosignatures: Vec::new(),
            block: block.clone(),
            path: self.path(*index, size),
        };
        let checkpoint = head.checkpoint().unwrap();
        let time_s = block.time_ms / 1000 + 1;
        let sign =
            |node: &_| SignedCheckpoint::sign(checkpoint, *node, time_s, &attestation_key(*node));
        head.cosignatures = nodes.iter().map(|node| Cosignature::from(&sign(node))).collect();
        head
    }

    pub(crate) fn transactions(&self) -> Vec<TransactionId> {
        let mut ids: Vec<_> = self.executed.iter().map(|(id, (index, ..))| (*index, *id)).collect();
        ids.sort();
        ids.into_iter().map(|(_, id)| id).collect()
    }

    pub(crate) fn transaction(&self, id: TransactionId) -> TransactionClaim {
        let (index, outcome, statement) = &self.executed[&id];
        let size = self.blocks.last().unwrap().0 + 1;
        let (at, leaf) = &self.blocks[outcome.height as usize - 1];
        let block = (outcome.height < self.blocks.len() as u64).then(|| BlockInclusion {
            index: *at,
            path: self.path(*at, size),
            leaf: leaf.clone(),
        });
        TransactionClaim {
            index: *index,
            path: self.path(*index, size),
            outcome: outcome.clone(),
            block,
            author: officer().public().to_bytes(),
            statement: statement.encode(),
        }
    }

    pub(crate) fn listing(&self, prefix: StateKey) -> Listing {
        let read = |leaf: &StateLeaf| Ok::<_, Infallible>(self.state[&leaf.key].clone());
        Listing::of(&self.trie(), prefix, read).unwrap()
    }

    /// Proves the presence or absence of a key.
    pub(crate) fn prove(&self, key: &StateKey) -> StateProof {
        self.trie().prove(key)
    }

    /// Everything about an operator's authorizations.
    pub(crate) fn operator(&self, name: &str) -> Claim {
        Claim::Listing(self.listing(of_operator(aeo::HISTORY, &operator(name))))
    }

    pub(crate) fn bundle(&self, nodes: &[NodeId], claims: Vec<Claim>) -> ProofBundle {
        ProofBundle::new(self.seals.clone(), self.head(nodes), claims)
    }

    /// Replaces node `old` with `new`. The nodes in `sealing` seal the new signer set.
    pub(crate) fn replace(&mut self, old: NodeId, new: NodeId, sealing: &[NodeId]) {
        let member = self.nodes.iter().find(|node| node.id == old).unwrap().member.clone();
        self.nodes.retain(|node| node.id != old);
        self.nodes.push(node(new, &member));
        self.seal(sealing);
    }

    /// The nodes of `sealing` put in force the signer set that `members` and `nodes` require.
    pub(crate) fn seal(&mut self, sealing: &[NodeId]) {
        let next = SignerSet::of(self.signers.version + 1, Some(2), &self.nodes)
            .with_roots(self.genesis.version, &self.members);
        let key = RegistryKey::next_signer_set();
        self.state.insert(key.clone(), RecordValue::Plain(cbor::encode(&next).into()));
        self.close();
        let proof = self.trie().prove(&key);
        self.seals.push(Seal { head: self.head(sealing), next: next.clone(), proof });
        self.state.remove(&key);
        self.signers = next;
        self.close();
    }
}

pub(crate) fn history(name: &str) -> StateKey {
    let key = of_operator(aeo::HISTORY, &operator(name)).component(b"uy-dna").unwrap();
    key.component(format!("UY-{}", name.to_uppercase()).as_bytes()).unwrap()
}
