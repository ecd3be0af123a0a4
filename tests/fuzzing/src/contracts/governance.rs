//! The contract `governance`, from a genesis of three members.

use governance::Governance;
use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    cbor,
    genesis::{Genesis, Parameter},
    governance::{
        Action, CONTRACT, Enrol, IdentitiesQuery, MoveNode, PromoteNode, Propose, ReplaceNode,
        Revoke, Rotate, Successor, Vote, key_possession,
    },
    hash::Hash,
    identity::{KeyId, Role},
    keys::SigningKey,
    limits::GOVERNED_VERSION,
    registry::{
        ContractEntry, GOVERNANCE_CONTRACT, Identity, IdentityStatus, Member, Node, NodeRole,
        parameter,
    },
};

use super::{MEMBERS, Step, compare};
use crate::choices::Choices;

const DAY_MS: u64 = 86_400_000;

/// Keys by number: 0 to 2 are the members' admins, 3 to 5 their nodes', the others new.
const KEYS: usize = 14;

pub(crate) fn governance(bytes: &[u8]) {
    compare::<Governance>("governance", bytes, begin, step);
}

fn begin(ledger: &mut MockLedger) {
    for (key, value) in genesis(ledger.time_ms).entries() {
        ledger.host().state_set(key.suffix(), &value).expect("within the limits");
    }
}

fn genesis(created_ms: u64) -> Genesis {
    let mut identities = Vec::new();
    let mut members = Vec::new();
    let mut nodes = Vec::new();
    for (number, id) in MEMBERS.into_iter().enumerate() {
        let admin = secret(number);
        let node = secret(number + MEMBERS.len());
        identities.push(identity(&admin, id, Role::Admin, created_ms));
        identities.push(identity(&node, id, Role::Node, created_ms));
        members.push(Member {
            id: id.into(),
            name: id.into(),
            country: id[..2].to_uppercase(),
            root_key: [9; 32],
        });
        nodes.push(Node {
            id: number as u64 + 1,
            member: id.into(),
            role: if number < 2 { NodeRole::Voter } else { NodeRole::Learner },
            identity_key: node.public().to_bytes(),
            network_key: secret(100 + number).public().to_bytes(),
            attestation_key: secret(120 + number).public().to_bytes(),
            addresses: vec!["127.0.0.1:1".into()],
            storage_id: [number as u8; 16],
            retired_ms: None,
        });
    }
    identities.sort_by_key(|identity| KeyId::of(&identity.public_key));
    let entry = ContractEntry {
        id: GOVERNANCE_CONTRACT,
        name: CONTRACT.into(),
        version: 1,
        code_hash: Hash([7; 32]),
        policies: Vec::new(),
    };
    Genesis {
        version: GOVERNED_VERSION,
        name: "fuzzed".into(),
        created_ms,
        members,
        nodes,
        identities,
        contracts: vec![entry],
        parameters: vec![Parameter { name: parameter::ATTEST_MEMBERS.into(), value: 2 }],
    }
}

fn identity(key: &SigningKey, member: &str, role: Role, created_ms: u64) -> Identity {
    Identity {
        public_key: key.public().to_bytes(),
        member: member.into(),
        roles: vec![role],
        valid_from_ms: created_ms,
        valid_until_ms: created_ms + 100 * DAY_MS,
        status: IdentityStatus::Active,
    }
}

fn secret(number: usize) -> SigningKey {
    SigningKey::from_seed(&[number as u8 + 1; 32])
}

fn any_key(choices: &mut Choices<'_>) -> SigningKey {
    secret(choices.below(KEYS))
}

/// Returns a time at or around ledger time.
fn time(choices: &mut Choices<'_>, now_ms: u64) -> u64 {
    match choices.below(6) {
        0 => now_ms,
        1 => now_ms - 1,
        2 => now_ms + DAY_MS,
        3 => now_ms + 50 * DAY_MS,
        4 => now_ms + 10_000 * DAY_MS,
        _ => choices.any(),
    }
}

fn step(choices: &mut Choices<'_>, ledger: &MockLedger) -> Step {
    let now_ms = ledger.time_ms;
    let channel = ledger.channel();
    let member = choices.one(&MEMBERS);
    let possession = |key: &SigningKey| {
        let message = key_possession(&channel, member, &key.public().to_bytes());
        key.sign(message.as_bytes())
    };
    let call = |method, args| Step { method, args, query: false };
    let query = |method, args| Step { method, args, query: true };
    match choices.below(16) {
        0 | 1 => {
            let key = any_key(choices);
            call(
                "enrol",
                cbor::encode(&Enrol {
                    public_key: key.public().to_bytes(),
                    possession: possession(&key),
                    roles: choices.list(3, |choices| choices.one(&Role::ALL)),
                    valid_from_ms: time(choices, now_ms),
                    valid_until_ms: time(choices, now_ms),
                }),
            )
        }
        2 => {
            let key = any_key(choices);
            call(
                "rotate",
                cbor::encode(&Rotate {
                    old: any_key(choices).key_id(),
                    public_key: key.public().to_bytes(),
                    possession: possession(&key),
                    old_until_ms: time(choices, now_ms),
                    valid_until_ms: time(choices, now_ms),
                }),
            )
        }
        3 => {
            let reason = choices.one(&["", "lost", "x"]).repeat(1 + choices.below(300));
            call("revoke", cbor::encode(&Revoke { key_id: any_key(choices).key_id(), reason }))
        }
        4 => call("replace-node", cbor::encode(&replacement(choices, now_ms, &channel))),
        5 => call("promote-node", cbor::encode(&PromoteNode { node: choices.below(6) as u64 })),
        6 => query(choices.one(&["members", "contracts", "parameters"]), cbor::encode(&())),
        7 => query("nodes", cbor::encode(&())),
        10 => {
            let terms = Propose {
                actions: choices.list(3, action),
                reason: "fuzzed".into(),
                expires_ms: time(choices, now_ms),
                not_before_ms: choices.one(&[0, now_ms + 5_000]),
                not_before_height: 0,
            };
            call("propose", cbor::encode(&terms))
        }
        11..=13 => {
            let ballot = Vote { proposal: choices.below(4) as u64, approve: choices.below(4) > 0 };
            call("vote", cbor::encode(&ballot))
        }
        14 => call(choices.one(&["advance", "withdraw"]), cbor::encode(&(choices.below(4) as u64))),
        15 => {
            let addresses =
                choices.list(3, |choices| choices.one(&["a.example:1", "0.0.0.0:1"]).into());
            call("move-node", cbor::encode(&MoveNode { node: choices.below(6) as u64, addresses }))
        }
        _ => {
            let after = choices.option(|choices| any_key(choices).key_id());
            let limit = choices.one(&[0, 1, 2, 100, u32::MAX]);
            query(
                "identities",
                cbor::encode(&IdentitiesQuery { member: member.into(), after, limit }),
            )
        }
    }
}

fn action(choices: &mut Choices<'_>) -> Action {
    let node = choices.below(6) as u64;
    match choices.below(5) {
        0 => Action::RemoveMember(choices.one(&MEMBERS).into()),
        1 => Action::RetireNode(node),
        2 => Action::SetRole { node, role: choices.one(&[NodeRole::Voter, NodeRole::Learner]) },
        3 => Action::ActivateProtocol(choices.below(4) as u32),
        _ => Action::SetParameter(Parameter {
            name: choices.one(&[parameter::ATTEST_MEMBERS, "quorum-nodes", ""]).into(),
            value: choices.one(&[0, 1, 3, 51, 100, u64::MAX]),
        }),
    }
}

fn replacement(choices: &mut Choices<'_>, now_ms: u64, channel: &Hash) -> ReplaceNode {
    let keys = [any_key(choices), any_key(choices), any_key(choices)];
    let [identity, network, attestation] = keys.each_ref().map(|key| key.public().to_bytes());
    let successor = Successor {
        id: choices.below(6) as u64,
        replaces: choices.below(6) as u64,
        identity_key: identity,
        network_key: network,
        attestation_key: attestation,
        addresses: choices.list(3, |choices| choices.one(&["127.0.0.1:1", "", "a b"]).into()),
        storage_id: [choices.below(4) as u8; 16],
    };
    let message = successor.possession(channel);
    let [identity, network, attestation] = keys.map(|key| key.sign(message.as_bytes()));
    ReplaceNode {
        successor,
        identity_possession: identity,
        network_possession: network,
        attestation_possession: attestation,
        valid_until_ms: time(choices, now_ms),
    }
}
