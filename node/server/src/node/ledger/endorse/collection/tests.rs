use precinto_execution::SimulatedTransaction;
use precinto_protocol::{
    hash::Hash,
    identity::Role,
    keys::SigningKey,
    statement::{Call, Statement},
};

use super::*;

fn key(seed: u8) -> SigningKey {
    SigningKey::from_seed(&[seed; 32])
}

fn signer(seed: u8, member: &str) -> Signer {
    Signer {
        key_id: key(seed).key_id(),
        member: member.into(),
        roles: vec![Role::Node],
        pseudonym: None,
    }
}

/// Creates a collection whose author belongs to `uy` and has key 0. The candidates are nodes 1, 2,
/// ... of `members`.
fn collection(policy: &str, members: &[&str]) -> Collection {
    let call = Call {
        channel: Hash::ZERO,
        contract: "aeo".into(),
        contract_version: 3,
        method: "certify".into(),
        args: Vec::new(),
        nonce: [0; 16],
        expires_ms: 1,
        on_behalf: None,
    };
    let simulated = SimulatedTransaction {
        transaction: Transaction::new(Statement::sign(call, &key(0))),
        signers: vec![signer(0, "uy")],
        policy: policy.parse().unwrap(),
    };
    let candidate = |(node, member): (u8, &&str)| Candidate {
        node: node.into(),
        signer: signer(node, member),
        key: key(node).public(),
    };
    Collection::new(simulated, (1..).zip(members).map(candidate).collect())
}

impl Collection {
    fn endorsed_by(&mut self, node: u8) {
        let statement = &self.simulated.transaction.statement;
        let digest = endorsement_digest(&statement.id(), 3);
        let signature = key(node).sign(digest.as_bytes());
        let endorsement = Endorsement { key_id: key(node).key_id(), signature };
        self.add_reply(node.into(), Reply::Endorsed(endorsement), &KeyCache::new());
    }

    fn refused_by(&mut self, node: NodeId) {
        let reply = Reply::Refused { code: "no".into(), message: "not by us".into() };
        self.add_reply(node, reply, &KeyCache::new());
    }

    fn unanswered_by(&mut self, node: NodeId) {
        self.add_reply(node, Reply::Unavailable("offline".into()), &KeyCache::new());
    }

    fn completed(&self) -> Vec<Endorsement> {
        match self.next_step() {
            Step::Complete(transaction) => transaction.endorsements,
            other => panic!("{other:?}"),
        }
    }

    fn failed(&self) -> EndorsementFailed {
        match self.next_step() {
            Step::Failed(failed) => failed,
            other => panic!("{other:?}"),
        }
    }
}

#[test]
fn requests_go_to_only_as_many_distinct_members_as_the_policy_needs() {
    let mut needs_two = collection("2 of members", &["br", "br", "py"]);
    assert_eq!(needs_two.next_step(), Step::Request(vec![1]));
    needs_two.endorsed_by(1);
    assert_eq!(needs_two.completed().len(), 1);
    assert_eq!(
        collection("3 of members", &["br", "br", "py"]).next_step(),
        Step::Request(vec![1, 3])
    );
}

#[test]
fn collected_endorsements_are_sorted_and_the_transaction_round_trips() {
    let mut needs_three = collection("3 of members", &["br", "py", "bo"]);
    assert_eq!(needs_three.next_step(), Step::Request(vec![1, 2]));
    needs_three.endorsed_by(2);
    needs_three.endorsed_by(1);
    let endorsements = needs_three.completed();
    assert!(endorsements[0].key_id < endorsements[1].key_id);
    let complete = Transaction { endorsements, ..needs_three.transaction().clone() };
    assert_eq!(Transaction::decode(&complete.encode()), Ok(complete));
}

#[test]
fn an_endorsement_that_became_surplus_is_left_out() {
    let mut either = collection("(2 of members and owner) or 3 of members", &["br", "py", "bo"]);
    assert_eq!(either.next_step(), Step::Request(vec![1, 2]));
    either.endorsed_by(1);
    either.refused_by(2);
    assert_eq!(either.next_step(), Step::Request(vec![3]));
    either.endorsed_by(3);
    assert_eq!(either.completed().len(), 2);

    let mut collected = collection("2 of members", &["br", "py"]);
    collected.endorsed_by(2);
    collected.endorsed_by(1);
    assert_eq!(collected.completed().len(), 1);
}

#[test]
fn an_unanswered_request_goes_to_another_node_and_a_refused_one_to_another_member() {
    let mut silent = collection("2 of members", &["br", "br"]);
    silent.unanswered_by(1);
    assert_eq!(silent.next_step(), Step::Request(vec![2]));
    silent.endorsed_by(2);
    assert_eq!(silent.completed()[0].key_id, key(2).key_id());

    let mut refusing = collection("2 of members", &["br", "br", "py"]);
    refusing.refused_by(1);
    assert_eq!(refusing.next_step(), Step::Request(vec![3]));
}

#[test]
fn a_failure_names_the_failed_members_and_is_retryable_only_after_no_reply() {
    let mut needs_three = collection("3 of members", &["br", "br", "py", "bo"]);
    needs_three.unanswered_by(1);
    needs_three.unanswered_by(2);
    needs_three.endorsed_by(4);
    assert_eq!(needs_three.next_step(), Step::Request(vec![3]));
    needs_three.refused_by(3);
    let failed = needs_three.failed();
    assert!(failed.is_retryable());
    assert_eq!(
        failed.to_string(),
        "the policy `3 of members` of aeo.certify is not met: br did not respond (offline); \
         py refused [no] not by us"
    );

    let mut refused = collection("2 of members", &["br"]);
    refused.refused_by(1);
    assert!(!refused.failed().is_retryable());
}

#[test]
fn a_signature_that_does_not_verify_is_no_endorsement() {
    let mut forged = collection("2 of members", &["br", "py"]);
    let bad_signature = Endorsement { key_id: key(1).key_id(), signature: [7; 64] };
    forged.add_reply(1, Reply::Endorsed(bad_signature), &KeyCache::new());
    assert_eq!(forged.next_step(), Step::Request(vec![2]));
    // A valid signature, but by another node's key.
    let digest = endorsement_digest(&forged.transaction().id(), 3);
    let signature = key(9).sign(digest.as_bytes());
    let wrong_key = Endorsement { key_id: key(9).key_id(), signature };
    forged.add_reply(2, Reply::Endorsed(wrong_key), &KeyCache::new());
    assert!(forged.failed().is_retryable());
}

#[test]
fn a_policy_that_no_node_can_meet_fails_immediately() {
    let failed = collection("owner and owner.supervisor", &["uy", "br"]).failed();
    assert!(failed.members.is_empty() && !failed.is_retryable());
}

#[test]
fn a_reply_from_a_node_that_is_not_a_candidate_is_ignored() {
    let mut needs_two = collection("2 of members", &["br"]);
    needs_two.unanswered_by(8);
    assert_eq!(needs_two.next_step(), Step::Request(vec![1]));
}
