//! The lifecycle of agreements. Each test runs natively and on the built module.

mod annex;
mod fields;
mod retention;

use agreements::{Agreements, MAX_PARTIES, code};
use precinto_contract::testing::{Failure, MockLedger, signer};
use precinto_contract_testing::{Built, native_and_wasm};
use precinto_protocol::{
    aeo::{AeoType, Date, pending::PENDING_FOR_MS},
    agreements::{
        Agreement, AgreementPage, AgreementQuery, Asked, Change, Destroyed, Destruction,
        EraseCopies, EraseReplaced, ListQuery, Obstacle, Propose, Purpose, Reading, RecordRef,
        ReplacedDestroyed, Share, Terms, granted,
    },
    call::Signer,
    commitment::RecordType,
    hash::Hash,
    identity::Role,
    limits::MAX_EVENT_BYTES,
    records::{Category, RecordId},
    state::RecordLogEntry,
};

fn native() -> MockLedger {
    MockLedger::native::<Agreements>()
}

fn wasm() -> MockLedger {
    MockLedger::new(Built("agreements"))
}

native_and_wasm!(
    in crate::agreements;
    two_sign_and_either_suspends,
    an_agreement_of_many_begins_with_the_first_two,
    one_person_initials_and_another_one_signs,
    the_history_keeps_every_state,
    nothing_changes_after_the_last_day,
    only_a_party_replaces_an_agreement,
    terms_are_checked,
    who_destroyed_a_record_is_on_record,
    a_member_orders_and_declares_erasures_only_for_itself,
    another_person_approves_an_erasure,
    a_node_notarizes_its_reading_once_for_each_period,
    the_largest_agreement_can_still_be_suspended_and_left,
);

fn terms() -> Terms {
    Terms {
        shares: vec![Share {
            record_type: RecordType::ControlResult,
            withheld: vec!["/lines/*/duty".into(), "/remarks".into()],
            chapters: vec![8],
            categories: vec![Category::Narcotics],
            aeo_types: vec![],
            aeo_roles: vec![],
        }],
        purposes: vec![Purpose::RiskModels],
        valid_from: Date(0),
        valid_until: None,
        text: None,
        keep_days: None,
        replaces: None,
        onward: None,
        two_persons: None,
    }
}

fn propose(ledger: &mut MockLedger, parties: &[&str], terms: Terms) -> Result<(), Failure> {
    propose_as(ledger, "pool", parties, terms)
}

fn propose_as(
    ledger: &mut MockLedger,
    id: &str,
    parties: &[&str],
    terms: Terms,
) -> Result<(), Failure> {
    let parties = parties.iter().map(|it| (*it).to_owned()).collect();
    let args = Propose { id: id.into(), parties, terms };
    ledger.call(&[signer("uy-dna", &[Role::Supervisor])], "propose", &args).map(drop)
}

/// The code of the refusal, or `ok`.
fn change(ledger: &mut MockLedger, member: &str, method: &str) -> String {
    let args = Change { id: "pool".into() };
    let result = ledger.call(&[signer(member, &[Role::Supervisor])], method, &args);
    result.map_or_else(|failure| failure.code, |_| "ok".into())
}

fn obstacle(ledger: &mut MockLedger, owner: &str, receiver: &str) -> Option<Obstacle> {
    let query = AgreementQuery { id: "pool".into(), from: 0 };
    let found = ledger.query("agreement", &query).unwrap();
    let agreement: Option<Agreement> = minicbor::decode(&found).unwrap();
    let record_type = RecordType::ControlResult;
    let asked = Asked { owner, receiver, record_type, facts: None };
    granted(&[agreement.unwrap()], &asked, 1).err()
}

fn two_sign_and_either_suspends(mut ledger: MockLedger) {
    propose(&mut ledger, &["br-rfb", "uy-dna"], terms()).unwrap();
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), Some(Obstacle::NotSigned));
    assert_eq!(change(&mut ledger, "br-rfb", "suspend"), code::NOT_SIGNED);
    assert_eq!(change(&mut ledger, "uy-dna", "sign"), code::ALREADY_SIGNED);
    assert_eq!(change(&mut ledger, "pe-sunat", "sign"), code::NOT_A_PARTY);
    assert_eq!(change(&mut ledger, "br-rfb", "sign"), "ok");
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), None);

    assert_eq!(change(&mut ledger, "br-rfb", "suspend"), "ok");
    assert_eq!(change(&mut ledger, "br-rfb", "suspend"), code::ALREADY_SUSPENDED);
    assert_eq!(change(&mut ledger, "uy-dna", "resume"), code::NOT_SUSPENDED, "not its own");
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), Some(Obstacle::Suspended));
    assert_eq!(change(&mut ledger, "br-rfb", "resume"), "ok");
    assert_eq!(obstacle(&mut ledger, "br-rfb", "uy-dna"), None);

    assert_eq!(change(&mut ledger, "uy-dna", "leave"), "ok");
    assert_eq!(change(&mut ledger, "uy-dna", "resume"), code::ALREADY_LEFT);
    assert_eq!(obstacle(&mut ledger, "br-rfb", "uy-dna"), Some(Obstacle::Ended));

    let again = propose(&mut ledger, &["br-rfb", "uy-dna"], terms()).unwrap_err();
    assert_eq!(again.code, code::AGREEMENT_EXISTS);
    let page = ledger.query("list", &ListQuery { after: vec![], limit: 10 }).unwrap();
    assert_eq!(minicbor::decode::<AgreementPage>(&page).unwrap().items.len(), 1);
}

fn an_agreement_of_many_begins_with_the_first_two(mut ledger: MockLedger) {
    propose(&mut ledger, &["br-rfb", "pe-sunat", "uy-dna"], terms()).unwrap();
    assert_eq!(change(&mut ledger, "br-rfb", "sign"), "ok");
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), None);
    assert_eq!(obstacle(&mut ledger, "uy-dna", "pe-sunat"), Some(Obstacle::NotSigned));
}

fn one_person_initials_and_another_one_signs(mut ledger: MockLedger) {
    let second_signs = |ledger: &mut MockLedger, member: &str| {
        let second = signer(member, &[Role::Officer, Role::Supervisor]);
        ledger.call(&[second], "sign", &Change { id: "pool".into() }).unwrap();
        ledger.events().last().unwrap().0.clone()
    };
    let both = ["br-rfb", "uy-dna"];
    let with = |two_persons| Terms { two_persons, ..terms() };
    let refused = propose(&mut ledger, &both, with(Some(false))).unwrap_err();
    assert!(refused.message.contains("two_persons"), "{refused:?}");
    propose(&mut ledger, &both, with(Some(true))).unwrap();
    assert_eq!(change(&mut ledger, "uy-dna", "sign"), code::SAME_PERSON);
    assert_eq!(second_signs(&mut ledger, "uy-dna"), "agreements.signed");

    let initialled_ms = ledger.time_ms;
    assert_eq!(change(&mut ledger, "br-rfb", "sign"), "ok");
    ledger.time_ms = initialled_ms + PENDING_FOR_MS;
    assert_eq!(second_signs(&mut ledger, "br-rfb"), "agreements.initialled", "too late to sign");
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), Some(Obstacle::NotSigned));
    assert_eq!(change(&mut ledger, "br-rfb", "sign"), "ok");
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), None);

    assert_eq!(change(&mut ledger, "br-rfb", "suspend"), "ok");
    assert_eq!(obstacle(&mut ledger, "uy-dna", "br-rfb"), Some(Obstacle::Suspended), "by one");
}

fn the_history_keeps_every_state(mut ledger: MockLedger) {
    propose(&mut ledger, &["br-rfb", "uy-dna"], terms()).unwrap();
    let mut events = ledger.events().to_vec();
    for method in ["sign", "suspend", "resume", "leave"] {
        assert_eq!(change(&mut ledger, "br-rfb", method), "ok");
        events.extend_from_slice(ledger.events());
    }
    let (topics, states): (Vec<_>, Vec<_>) = events.into_iter().unzip();
    let names = ["proposed", "signed", "suspended", "resumed", "left"];
    assert_eq!(topics, names.map(|name| format!("agreements.{name}")));
    for from in [0, 3, 5] {
        let page = ledger.query("history", &AgreementQuery { id: "pool".into(), from }).unwrap();
        let entries: Vec<RecordLogEntry> = minicbor::decode(&page).unwrap();
        let kept = Vec::from_iter(entries.into_iter().map(|entry| entry.payload));
        assert_eq!(kept, states[from as usize..]);
    }
}

fn nothing_changes_after_the_last_day(mut ledger: MockLedger) {
    let last = Date::of_ms(ledger.time_ms);
    let terms = Terms { valid_until: Some(last), ..terms() };
    propose(&mut ledger, &["br-rfb", "uy-dna"], terms).unwrap();
    ledger.time_ms = last.end_ms() - 1;
    assert_eq!(change(&mut ledger, "br-rfb", "sign"), "ok");
    ledger.time_ms = last.end_ms();
    assert_eq!(change(&mut ledger, "br-rfb", "suspend"), code::AGREEMENT_ENDED);
}

fn only_a_party_replaces_an_agreement(mut ledger: MockLedger) {
    let both = ["br-rfb", "uy-dna"];
    let replacing = || Terms { replaces: Some("pool".into()), ..terms() };
    propose(&mut ledger, &both, terms()).unwrap();
    let parties = vec!["br-rfb".into(), "pe-sunat".into()];
    let args = Propose { id: "next".into(), parties, terms: replacing() };
    let refused = ledger.call(&[signer("pe-sunat", &[Role::Supervisor])], "propose", &args);
    assert!(refused.unwrap_err().message.starts_with("terms.replaces: "));
    propose_as(&mut ledger, "next", &both, replacing()).unwrap();
}

fn the_largest_agreement_can_still_be_suspended_and_left(mut ledger: MockLedger) {
    let parties: Vec<String> = (b'a'..b'a' + MAX_PARTIES as u8)
        .map(|it| if it == b'p' { "uy-dna".into() } else { char::from(it).to_string().repeat(16) })
        .collect();
    let parties: Vec<&str> = parties.iter().map(String::as_str).collect();
    let with = |fields: usize| {
        let mut terms = terms();
        let field = |number| format!("/lines/*/{number:056}");
        terms.shares[0].withheld = (0..fields).map(field).collect();
        terms
    };
    let refused = propose(&mut ledger, &parties, with(48)).unwrap_err();
    assert!(refused.message.contains("3072 bytes"), "{refused:?}");
    propose(&mut ledger, &parties, with(44)).unwrap();
    for party in parties {
        if party != "uy-dna" {
            assert_eq!(change(&mut ledger, party, "sign"), "ok");
        }
        assert_eq!(change(&mut ledger, party, "suspend"), "ok");
        assert_eq!(change(&mut ledger, party, "leave"), "ok");
    }
    let found = ledger.query("agreement", &AgreementQuery { id: "pool".into(), from: 0 }).unwrap();
    assert!(found.len() <= MAX_EVENT_BYTES, "{}", found.len());
}

fn terms_are_checked(mut ledger: MockLedger) {
    let mut refused = |parties: &[&str], change: &dyn Fn(&mut Terms)| {
        let mut terms = terms();
        change(&mut terms);
        propose(&mut ledger, parties, terms).unwrap_err().message
    };
    let both = ["br-rfb", "uy-dna"];
    assert!(refused(&["uy-dna"], &|_| {}).starts_with("parties"));
    assert!(refused(&["uy-dna", "br-rfb"], &|_| {}).starts_with("parties"));
    assert!(refused(&["br-rfb", "pe-sunat"], &|_| {}).contains("not a party"));
    assert!(refused(&both, &|it| it.shares.clear()).starts_with("terms.shares"));
    assert!(refused(&both, &|it| it.purposes.clear()).starts_with("terms.purposes"));
    assert!(refused(&both, &|it| it.valid_from = Date(u32::MAX)).contains("valid_from"));
    assert!(refused(&both, &|it| it.keep_days = Some(0)).contains("keep_days"));
    assert!(
        refused(&both, &|it| it.replaces = Some("none".into()))
            .contains("agreement none does not exist")
    );
    let share = |change: fn(&mut Share)| move |it: &mut Terms| change(&mut it.shares[0]);
    assert!(refused(&both, &share(|it| it.chapters = vec![98])).contains("chapters"));
    assert!(refused(&both, &share(|it| it.withheld = vec!["remarks".into()])).contains("withheld"));
    assert!(refused(&both, &share(|it| it.withheld = vec!["/a//b".into()])).contains("withheld"));
    assert!(refused(&both, &share(|it| it.record_type = RecordType::Aeo)).contains("(aeo)"));
    assert!(refused(&both, &share(|it| it.aeo_types = vec![AeoType::S])).contains("aeo_types"));
    assert!(refused(&both, &share(|it| it.record_type = RecordType::Model)).contains("models"));

    let text = Some(precinto_protocol::hash::sha256(&[b"a plan"]));
    propose(&mut ledger, &both, Terms { shares: Vec::new(), text, ..terms() }).unwrap();
}

fn who_destroyed_a_record_is_on_record(mut ledger: MockLedger) {
    let record = RecordRef {
        owner: "uy-dna".into(),
        record_type: RecordType::ControlResult,
        id: RecordId([0; 16]),
    };
    let mut declare = |member, node| {
        let args = Destroyed { record: record.clone(), node };
        ledger.call(&[signer(member, &[Role::Node])], "destroyed", &args).unwrap();
    };
    declare("pe-sunat", 3);
    declare("br-rfb", 5);
    declare("br-rfb", 2);
    declare("br-rfb", 2);
    let found = ledger.query("destructions", &record).unwrap();
    let found: Vec<Destruction> = minicbor::decode(&found).unwrap();
    let holders: Vec<_> = found.iter().map(|it| (it.holder.as_str(), it.node)).collect();
    assert_eq!(holders, [("br-rfb", 2), ("br-rfb", 5), ("pe-sunat", 3)], "each node has a copy");
}

fn a_member_orders_and_declares_erasures_only_for_itself(mut ledger: MockLedger) {
    let record_type = RecordType::ControlResult;
    let id = RecordId([1; 16]);
    let order = |before| {
        EraseReplaced::new(RecordRef { owner: "uy-dna".into(), record_type, id }, before, None)
    };
    let [owner, partner] =
        ["uy-dna", "br-rfb"].map(|it| [signer(it, &[Role::Supervisor, Role::Node])]);
    let code = |result: Result<_, Failure>| result.map_or_else(|it| it.code, |_| "ok".into());
    assert_eq!(code(ledger.call(&partner, "erase-replaced", &order(3))), "bad-arguments");
    for (before, events) in [(3, 1), (2, 0), (3, 0), (4, 1)] {
        ledger.call(&owner, "erase-replaced", &order(before)).unwrap();
        assert_eq!(ledger.events().len(), events, "a late or repeated order revives no version");
    }

    let declared = ReplacedDestroyed::new(order(3), "br-rfb".into(), 2);
    assert_eq!(code(ledger.call(&owner, "destroyed-replaced", &declared)), "bad-arguments");
    for (before, node, events) in [(3, 2, 1), (2, 2, 0), (3, 2, 0), (4, 2, 1), (3, 5, 1)] {
        let declared = ReplacedDestroyed::new(order(before), "br-rfb".into(), node);
        ledger.call(&partner, "destroyed-replaced", &declared).unwrap();
        assert_eq!(ledger.events().len(), events, "node {node} declares before {before}");
    }

    let copies = EraseCopies::new("uy-dna".into(), Some((record_type, id)));
    assert_eq!(code(ledger.call(&owner, "erase-copies", &copies)), "bad-arguments");
    ledger.call(&partner, "erase-copies", &copies).unwrap();
    assert_eq!(ledger.events()[0].0, EraseCopies::TOPIC);
}

fn another_person_approves_an_erasure(mut ledger: MockLedger) {
    let record = RecordRef {
        owner: "uy-dna".into(),
        record_type: RecordType::ControlResult,
        id: RecordId([1; 16]),
    };
    let order = EraseReplaced::new(record, 3, Some([2; 16]));
    for (pseudonym, expected) in
        [(None, code::SAME_PERSON), (Some([2; 16]), code::SAME_PERSON), (Some([1; 16]), "ok")]
    {
        let author = Signer { pseudonym, ..signer("uy-dna", &[Role::Supervisor]) };
        let result = ledger.call(&[author], "erase-replaced", &order);
        assert_eq!(result.map_or_else(|it| it.code, |_| "ok".into()), expected, "{pseudonym:?}");
    }
}

fn a_node_notarizes_its_reading_once_for_each_period(mut ledger: MockLedger) {
    let notarize = |ledger: &mut MockLedger, time_ms, (member, node, until_ms)| {
        ledger.time_ms = time_ms;
        let args = Reading { node, until_ms, root: Hash([1; 32]) };
        let result = ledger.call(&[signer(member, &[Role::Node])], "reading", &args);
        result.map_or_else(|failure| failure.code, |_| "ok".into())
    };
    assert_eq!(notarize(&mut ledger, 1_999, ("br-rfb", 2, 2_000)), code::WRONG_PERIOD, "not over");
    assert_eq!(notarize(&mut ledger, 2_001, ("br-rfb", 2, 2_000)), "ok");
    assert_eq!(notarize(&mut ledger, 2_002, ("br-rfb", 2, 2_000)), code::WRONG_PERIOD, "again");
    assert_eq!(notarize(&mut ledger, 2_002, ("br-rfb", 3, 2_000)), "ok", "another node");
    assert_eq!(notarize(&mut ledger, 2_002, ("uy-dna", 2, 2_000)), "ok", "another member");
    assert_eq!(notarize(&mut ledger, 5_000, ("br-rfb", 2, 2_001)), code::WRONG_PERIOD, "the same");
    assert_eq!(notarize(&mut ledger, 5_000, ("br-rfb", 2, 4_000)), "ok", "a later one");
    assert_eq!(notarize(&mut ledger, 6_000, ("br-rfb", 2, 6_000)), "ok", "just over");
}

#[test]
fn the_contract_knows_every_method_of_its_manifest() {
    let manifest = include_str!("../../../../../contracts/agreements/manifest.toml");
    precinto_contract_testing::check_manifest::<Agreements>(manifest);
}
