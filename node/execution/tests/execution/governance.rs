//! Root statements, removed members and protocol versions.

use precinto_execution::{BlockEffects, Fatal, PreparedBlock, Registry};
use precinto_protocol::{
    checkpoint::Checkpoint,
    governance::{
        CONTRACT, FormerMember, Installation, ROOT_STATEMENT, RootAction, RootSignature,
        RootStatement, SignedStatement, code,
    },
    hash::Hash,
    limits::NEWEST_VERSION,
    outcome::Outcome,
    registry::{Member, MethodPolicy, RegistryKey},
};

use crate::chain::*;

/// The members, and the seeds of their root keys.
const ROOTS: [(&str, u8); 2] = [("pe", 60), ("uy", 61)];

fn with_root_keys() -> Chain {
    let mut chain = Chain::new();
    for (member, (id, seed)) in genesis().members.into_iter().zip(ROOTS) {
        let member = Member { root_key: key(seed).public().to_bytes(), ..member };
        let write = chain.govern(&RegistryKey::member(id).expect("short"), &encoded(&member));
        assert_eq!(outcome(&chain.block(&[write])).outcome, Outcome::Committed);
    }
    chain
}

fn module() -> Installation {
    let policy = |method: &str| MethodPolicy { method: method.into(), policy: "owner.node".into() };
    Installation {
        name: CONTRACT.into(),
        id: 1,
        code_hash: probe_entry().code_hash,
        policies: ["advance", "installed", "propose", "seal", "vote"].map(policy).into(),
    }
}

fn enable(chain: &Chain, genesis: Hash, signers: &[(&str, u8)]) -> Vec<u8> {
    signed(chain, genesis, RootAction::Enable(module()), signers)
}

fn signed(chain: &Chain, genesis: Hash, action: RootAction, signers: &[(&str, u8)]) -> Vec<u8> {
    let log = chain.ledger.log();
    let checkpoint = Checkpoint { genesis, epoch: 0, size: log.size(), root: log.root() };
    let statement = RootStatement { checkpoint, action };
    let sign = |(member, seed): &(&str, u8)| RootSignature {
        member: (*member).into(),
        signature: key(*seed).sign(statement.digest().as_bytes()),
    };
    let signatures = signers.iter().map(sign).collect();
    encoded(&SignedStatement { statement, signatures, seal: None })
}

fn submission(chain: &mut Chain, args: Vec<u8>) -> Draft {
    chain.draft(ROOT_STATEMENT, "", &[]).with(|call| {
        call.contract = CONTRACT.into();
        call.args = args;
    })
}

#[test]
fn under_version_1_an_invalid_statement_is_an_unknown_method() {
    let mut chain = with_root_keys();
    let channel = chain.channel;
    for args in [
        b"no statement".to_vec(),
        enable(&chain, channel, &[]),
        enable(&chain, channel, &ROOTS[..1]),
        enable(&chain, channel, &[ROOTS[0], ROOTS[0]]),
        enable(&chain, channel, &[ROOTS[0], ("uy", ADMIN_UY)]),
        enable(&chain, Hash::ZERO, &ROOTS),
    ] {
        let draft = submission(&mut chain, args);
        let effects = chain.block(&[draft]);
        assert_eq!(rejection(&effects), "unknown-method");
        assert!(effects.events.is_empty());
    }
    assert_eq!(Registry::new(&chain.view).protocol(), Ok(1));
}

#[test]
fn all_members_enable_governance_once() {
    let mut chain = with_root_keys();
    let args = enable(&chain, chain.channel, &ROOTS);
    let draft = submission(&mut chain, args.clone());
    assert_eq!(outcome(&chain.block(&[draft])).outcome, Outcome::Committed);
    let replay = submission(&mut chain, args);
    assert_eq!(rejection(&chain.block(&[replay])), code::BAD_ROOT_STATEMENT);
    let registry = Registry::new(&chain.view);
    assert_eq!(registry.protocol(), Ok(2));
    assert_eq!(registry.contract(CONTRACT).expect("readable").map(|it| it.version), Some(2));
}

#[test]
fn the_keys_of_a_removed_member_are_rejected_from_the_next_item_on() {
    let mut chain = Chain::new();
    let former = FormerMember { member: genesis().members[0].clone(), removed_ms: START_MS };
    let drafts = [
        chain.draft("w", "before", b"v").by(OFFICER_PE),
        chain.govern(&RegistryKey::former_member("pe").expect("short"), &encoded(&former)),
        chain.draft("w", "after", b"v").by(OFFICER_PE),
        chain.draft("w", "other", b"v"),
    ];
    let effects = chain.block(&drafts);
    let outcomes: Vec<_> = effects.outcomes.iter().map(|(_, record)| &record.outcome).collect();
    let done = Outcome::Committed;
    let refused = Outcome::Rejected { code: "identity-revoked".into() };
    assert_eq!(outcomes, [&done, &done, &refused, &done]);
}

#[test]
fn a_node_stops_at_an_unknown_protocol_version_and_names_it() {
    let mut chain = Chain::new();
    let version = NEWEST_VERSION + 1;
    let activation = chain.govern(&RegistryKey::protocol(), &encoded(&version));
    chain.block(&[activation]);
    let next = PreparedBlock::new(chain.make(chain.time_ms() + STEP_MS, Vec::new()), &chain.keys);
    let error = chain.try_execute(&next).expect_err("fatal");
    assert_eq!(error, Fatal::UnsupportedProtocol(version));
    assert!(error.to_string().contains(&format!("supports version {version}")));
}

fn under(protocol: u32) -> Chain {
    let mut chain = with_root_keys();
    let activation = chain.govern(&RegistryKey::protocol(), &encoded(&protocol));
    chain.block(&[activation]);
    chain
}

fn submit(
    chain: &mut Chain,
    action: RootAction,
    signers: &[(&str, u8)],
    author: u8,
) -> BlockEffects {
    let args = signed(chain, chain.channel, action, signers);
    let draft = submission(chain, args).by(author);
    chain.block(&[draft])
}

#[test]
fn a_quorum_of_root_keys_replaces_the_governance_module_once() {
    let repair = |expires_ms| RootAction::Repair { module: module(), replaces: 1, expires_ms };
    // Under version 2, the code is the one that an older binary gives.
    for (protocol, too_few) in [(2, code::BAD_ROOT_STATEMENT), (3, code::BAD_ROOT_SIGNATURE)] {
        let chain = &mut under(protocol);
        assert_eq!(rejection(&submit(chain, repair(END_MS), &ROOTS[1..], ADMIN_UY)), too_few);
        assert_eq!(
            rejection(&submit(chain, repair(START_MS), &ROOTS, ADMIN_UY)),
            code::BAD_ROOT_STATEMENT
        );
        assert_eq!(
            outcome(&submit(chain, repair(END_MS), &ROOTS, ADMIN_UY)).outcome,
            Outcome::Committed
        );
        assert_eq!(
            rejection(&submit(chain, repair(END_MS), &ROOTS, ADMIN_UY)),
            code::BAD_ROOT_STATEMENT
        );
        let registry = Registry::new(&chain.view);
        assert_eq!(registry.protocol(), Ok(3));
        assert_eq!(registry.contract(CONTRACT).expect("readable").map(|it| it.version), Some(2));
    }
}

#[test]
fn a_lost_root_key_is_replaced_by_the_quorum_and_the_members_own_admin() {
    let chain = &mut under(3);
    let public = |seed| key(seed).public().to_bytes();
    let replace = |(member, lost): (&str, u8)| RootAction::ReplaceRoot {
        member: member.into(),
        lost: public(lost),
        key: public(70),
        expires_ms: END_MS,
    };
    let [pe, uy] = ROOTS;
    let new = ("uy", 70);
    for (lost, signers, author, refusal) in [
        (uy, vec![new], ADMIN_UY, code::BAD_ROOT_SIGNATURE),
        (uy, vec![pe, uy], ADMIN_UY, code::BAD_ROOT_SIGNATURE),
        (uy, vec![pe, new], OFFICER_UY, code::BAD_ROOT_STATEMENT),
        (pe, vec![("pe", 70), uy], ADMIN_UY, code::BAD_ROOT_STATEMENT),
    ] {
        assert_eq!(rejection(&submit(chain, replace(lost), &signers, author)), refusal);
    }
    assert_eq!(
        outcome(&submit(chain, replace(uy), &[pe, new], ADMIN_UY)).outcome,
        Outcome::Committed
    );
    assert_eq!(
        Registry::new(&chain.view).member("uy").expect("readable").map(|it| it.root_key),
        Some(public(70))
    );
}

#[test]
fn an_awaited_member_is_no_signer_from_version_3_on() {
    let members = |chain: &Chain| {
        Registry::new(&chain.view).next_signer_set().expect("readable").map(|it| it.members())
    };
    for (protocol, while_awaited) in [(2, 2), (3, 1)] {
        let mut chain = under(protocol);
        let admission = [
            chain.govern(&RegistryKey::awaited_members(), &encoded(&["pe"])),
            chain.govern(&RegistryKey::node(2), &encoded(&node(2, "pe", 80))),
        ];
        chain.block(&admission);
        assert_eq!(members(&chain), Some(while_awaited));
        let started = chain.govern(&RegistryKey::awaited_members(), &encoded(&[""; 0]));
        chain.block(&[started]);
        assert_eq!(members(&chain), Some(2));
    }
}
