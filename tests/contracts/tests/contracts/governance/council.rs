//! A channel under protocol version 2 whose members `m1`, `m2`, ... each run the voter with their
//! number.

use governance::Governance;
use precinto_contract::{
    decode_stored,
    testing::{Failure, MockLedger, signer},
};
use precinto_contract_testing::on_both;
use precinto_protocol::{
    call::Signer,
    cbor,
    genesis::{Genesis, Parameter},
    governance::{
        Action, Applicant, CONTRACT, Installation, Installed, NewNode, Proposal, ProposalId,
        ProposalStatus, Propose, ReplaceNode, Successor, Vote,
    },
    hash::Hash,
    identity::{KeyId, Role},
    limits::GOVERNED_VERSION,
    membership::Membership,
    registry::{
        ContractEntry, Identity, IdentityStatus, Member, MethodPolicy, NO_END_MS, Node, NodeRole,
        RegistryKey, parameter,
    },
};

use super::{DAY_MS, admin, key_id, public, secret};

pub(crate) type Called = Result<Vec<u8>, Failure>;

/// Member `n` has the root key `n`, and the admin key `ADMIN + n`.
pub(crate) const ADMIN: u8 = 10;

pub(crate) fn id(n: u8) -> String {
    format!("m{n}")
}

fn member(n: u8) -> Member {
    Member { id: id(n), name: format!("Customs {n}"), country: "UY".into(), root_key: public(n) }
}

fn node_keys(node: u8) -> [u8; 3] {
    [100, 101, 102].map(|first| first + 3 * node)
}

pub(crate) fn policy(method: &str, policy: &str) -> MethodPolicy {
    MethodPolicy { method: method.into(), policy: policy.into() }
}

fn governance_policies() -> Vec<MethodPolicy> {
    let by_nodes = ["advance", "installed", "report", "seal"].map(|it| policy(it, "owner.node"));
    let by_admins =
        "enrol move-node promote-node propose replace-node revoke root-call rotate vote withdraw";
    let mut all: Vec<_> = by_admins.split(' ').map(|it| policy(it, "owner.admin")).collect();
    all.extend(by_nodes);
    all.sort_by(|a, b| a.method.cmp(&b.method));
    all
}

/// Returns version 2 of the governance contract.
pub(crate) fn new_governance() -> Installation {
    let policies = governance_policies();
    Installation { name: CONTRACT.into(), id: 1, code_hash: Hash([8; 32]), policies }
}

/// Returns a contract that the genesis lacks.
pub(crate) fn install() -> Action {
    let policies = vec![policy("register", "owner.officer")];
    let code_hash = Hash([9; 32]);
    Action::InstallContract(Installation { name: "models".into(), id: 50, code_hash, policies })
}

pub(crate) fn set(name: &str, value: u64) -> Action {
    Action::SetParameter(Parameter { name: name.into(), value })
}

pub(crate) fn request(channel: &Hash, node: u8, replaces: u64) -> ReplaceNode {
    let [identity_key, network_key, attestation_key] = node_keys(node).map(public);
    let successor = Successor {
        id: node.into(),
        replaces,
        identity_key,
        network_key,
        attestation_key,
        addresses: vec![format!("node{node}.example:7700")],
        storage_id: [node; 16],
    };
    let message = successor.possession(channel);
    let [identity_possession, network_possession, attestation_possession] =
        node_keys(node).map(|key| secret(key).sign(message.as_bytes()));
    ReplaceNode {
        successor,
        identity_possession,
        network_possession,
        attestation_possession,
        valid_until_ms: NO_END_MS,
    }
}

pub(crate) fn new_node(channel: &Hash, member: u8, node: u8) -> NewNode {
    NewNode { member: id(member), role: NodeRole::Voter, request: request(channel, node, 0) }
}

pub(crate) fn applicant(channel: &Hash, n: u8) -> Applicant {
    let unsigned = Applicant {
        member: member(n),
        admin_key: public(ADMIN + n),
        nodes: vec![new_node(channel, n, n)],
        root_signature: [0; 64],
        admin_signature: [0; 64],
    };
    let sign = |key| secret(key).sign(unsigned.digest(channel).as_bytes());
    let root_signature = sign(n);
    let admin_signature = sign(ADMIN + n);
    Applicant { root_signature, admin_signature, ..unsigned }
}

/// Returns a genesis with 11 contracts, which have as many methods as the product's: `c2` to `c11`
/// and governance.
pub(crate) fn genesis(members: u8) -> Genesis {
    let identity = |key, n, role| Identity {
        public_key: public(key),
        member: id(n),
        roles: vec![role],
        valid_from_ms: 0,
        valid_until_ms: NO_END_MS,
        status: IdentityStatus::Active,
    };
    let both = |n| [identity(ADMIN + n, n, Role::Admin), identity(node_keys(n)[0], n, Role::Node)];
    let mut identities: Vec<_> = (1..=members).flat_map(both).collect();
    identities.sort_by_key(|it| KeyId::of(&it.public_key));
    let entry = |id, name, policies| ContractEntry {
        id,
        name,
        version: 1,
        code_hash: Hash([7; 32]),
        policies,
    };
    let mut contracts = vec![entry(1, CONTRACT.to_owned(), governance_policies())];
    for (id, methods) in (2..).zip([14, 7, 6, 4, 4, 4, 3, 3, 3, 3]) {
        let method = |n| policy(&format!("method-{n:02}"), "owner.officer or owner.supervisor");
        contracts.push(entry(id, format!("c{id}"), (0..methods).map(method).collect()));
    }
    contracts.sort_by(|a, b| a.name.cmp(&b.name));
    Genesis {
        version: GOVERNED_VERSION,
        name: "test".into(),
        created_ms: 0,
        members: (1..=members).map(member).collect(),
        nodes: (1..=members).map(|n| new_node(&Hash::ZERO, n, n).node()).collect(),
        identities,
        contracts,
        parameters: vec![Parameter { name: parameter::ATTEST_MEMBERS.into(), value: 2 }],
    }
}

/// Runs a test from a genesis, natively and on the module.
pub(crate) fn from(genesis: &Genesis, test: impl Fn(&mut Council)) {
    on_both::<Governance>("governance", |ledger| test(&mut Council::new(ledger, genesis)));
}

pub(crate) struct Council {
    pub(crate) ledger: MockLedger,
    pub(crate) channel: Hash,
}

impl Council {
    pub(crate) fn new(mut ledger: MockLedger, genesis: &Genesis) -> Council {
        for (key, value) in genesis.entries() {
            ledger.host().state_set(key.suffix(), &value).expect("within the limits");
        }
        Council { channel: ledger.channel(), ledger }
    }

    /// Returns terms that expire after a day.
    pub(crate) fn terms(&self, actions: &[Action]) -> Propose {
        Propose {
            actions: actions.into(),
            reason: "agreed in the committee".into(),
            expires_ms: self.ledger.time_ms + DAY_MS,
            not_before_ms: 0,
            not_before_height: 0,
        }
    }

    /// Proposes as `m1`.
    pub(crate) fn submit(&mut self, terms: &Propose) -> Called {
        self.ledger.call(&admin("m1"), "propose", terms)
    }

    pub(crate) fn try_propose(&mut self, actions: &[Action]) -> Called {
        let terms = self.terms(actions);
        self.submit(&terms)
    }

    pub(crate) fn open(&mut self, terms: &Propose) -> ProposalId {
        decode_stored(&self.submit(terms).expect("a valid proposal")).expect("a number")
    }

    pub(crate) fn propose(&mut self, actions: &[Action]) -> ProposalId {
        let terms = self.terms(actions);
        self.open(&terms)
    }

    pub(crate) fn vote(&mut self, member: u8, proposal: ProposalId, approve: bool) -> Called {
        self.ledger.call(&admin(&id(member)), "vote", &Vote { proposal, approve })
    }

    /// Casts yes votes, and returns the status after the last.
    pub(crate) fn approve(&mut self, proposal: ProposalId, members: &[u8]) -> ProposalStatus {
        for member in members {
            self.vote(*member, proposal, true).expect("a valid ballot");
        }
        self.proposal(proposal).status
    }

    /// Proposes actions, and asserts that these members enact them.
    pub(crate) fn enact(&mut self, actions: &[Action], members: &[u8]) {
        let proposal = self.propose(actions);
        let status = self.approve(proposal, members);
        assert_eq!(status, ProposalStatus::Enacted, "{:?}", self.proposal(proposal).failure);
    }

    /// Reports as the first node of a member, and returns the status afterwards.
    pub(crate) fn report(
        &mut self,
        n: u8,
        proposal: ProposalId,
        problem: Option<&str>,
    ) -> ProposalStatus {
        let node = Signer { key_id: key_id(node_keys(n)[0]), ..signer(&id(n), &[Role::Node]) };
        let report = Installed { proposal, problem: problem.map(Into::into) };
        self.ledger.call(&[node], "installed", &report).expect("a valid report");
        self.proposal(proposal).status
    }

    pub(crate) fn advance(&mut self, proposal: ProposalId) -> Called {
        self.ledger.call(&[signer("m1", &[Role::Node])], "advance", &proposal)
    }

    /// Records that the Raft group has followed the registry.
    pub(crate) fn settle(&mut self) {
        let key = RegistryKey::membership();
        let group = Membership::wanted(&self.nodes());
        self.ledger.host().state_set(key.suffix(), &cbor::encode(&group)).expect("small");
    }

    pub(crate) fn proposal(&mut self, id: ProposalId) -> Proposal {
        let stored = self.ledger.host().state_get(RegistryKey::proposal(id).suffix());
        decode_stored(&stored.expect("readable").expect("stored")).expect("a proposal")
    }

    fn list(&self, query: &str) -> Vec<u8> {
        self.ledger.query(query, &()).expect("a list")
    }

    pub(crate) fn members(&self) -> Vec<Member> {
        decode_stored(&self.list("members")).expect("members")
    }

    fn nodes(&self) -> Vec<Node> {
        decode_stored(&self.list("nodes")).expect("nodes")
    }

    pub(crate) fn node(&self, id: u64) -> Node {
        self.nodes().into_iter().find(|it| it.id == id).expect("a registered node")
    }

    pub(crate) fn contract(&self, name: &str) -> Option<ContractEntry> {
        let all: Vec<ContractEntry> = decode_stored(&self.list("contracts")).expect("contracts");
        all.into_iter().find(|it| it.name == name)
    }

    pub(crate) fn parameter(&self, name: &str) -> Option<u64> {
        let all: Vec<Parameter> = decode_stored(&self.list("parameters")).expect("parameters");
        all.into_iter().find(|it| it.name == name).map(|it| it.value)
    }
}
