//! Officers' decisions on the operator that an ambiguous name means.

use precinto_member::{
    check::RegisterReader,
    spellings::{StoredSpelling, candidates},
    withholdings::extender::NameRequirement,
};
use precinto_ports::{NodeError, codes};
use precinto_protocol::identity::Role;
use precinto_register::{Entry, Match};
use precinto_wire::spellings::ConfirmedSpelling;

use crate::support::*;

/// The legal name of BR-1 and BR-2.
const NAME: &str = "Frutas del Sur Ltda";
/// The legal name of BR-3 and BR-4.
const OTHER_NAME: &str = "Maderas Norte Ltda";

fn set_names(fixture: &Fixture) {
    for (number, name) in
        [("BR-1", NAME), ("BR-2", NAME), ("BR-3", OTHER_NAME), ("BR-4", OTHER_NAME)]
    {
        fixture.set_record(number, name, &[]);
    }
}

fn start_with_namesakes() -> Fixture {
    let fixture = start();
    for (number, firm) in [("BR-1", ALFA), ("BR-2", BETA), ("BR-3", GAMMA), ("BR-4", DELTA)] {
        certify(BR, number, firm);
    }
    set_names(&fixture);
    fixture
}

async fn reader(fixture: &Fixture, role: Role) -> RegisterReader {
    RegisterReader::new(&fixture.member, &login(role), NameRequirement::Required).await.unwrap()
}

async fn confirm(fixture: &Fixture, name: &str, number: &str, firm: Firm) {
    reader(fixture, Role::Officer).await.with_checker(|checker| {
        let ambiguous = candidates(checker, name, "", &inquiry());
        assert_eq!(ambiguous.matched, Match::Ambiguous);
        let spelling = ambiguous.confirmable_name.unwrap().spelling;
        let decision = ConfirmedSpelling {
            spelling: spelling.to_hex(),
            operator: firm.tag().to_hex(),
            member: BR.into(),
            number: number.into(),
            confirmed_by: "olga".into(),
            confirmed_ms: START_MS,
        };
        let name_hash = checker.name_hash(spelling, BR, number).unwrap().to_hex();
        let stored = StoredSpelling { decision, name_hash };
        let changed = fixture.member.spellings.change(checker, |decisions| {
            decisions.insert(spelling.to_hex(), stored);
            Ok::<_, NodeError>(())
        });
        changed.unwrap();
    });
}

/// Returns the sorted authorization numbers of the current decisions.
async fn confirmed(fixture: &Fixture) -> Vec<String> {
    let decisions =
        reader(fixture, Role::Officer).await.with_checker(|it| fixture.member.spellings.read(it));
    let mut numbers = Vec::from_iter(decisions.unwrap().into_values().map(|it| it.decision.number));
    numbers.sort();
    numbers
}

fn stored_keys(fixture: &Fixture) -> usize {
    fixture.siblings.store.read("spellings").len()
}

#[tokio::test]
async fn a_confirmed_name_gets_the_verdict_of_its_operator() {
    let fixture = start_with_namesakes();
    confirm(&fixture, NAME, "BR-2", BETA).await;
    withhold(BETA);
    let by_name = |name| Entry { name, ..Entry::default() };
    let entries = [by_name("FRUTAS DEL SUR LTDA."), by_name(OTHER_NAME), entry(ALFA)];
    let mut checked = fixture.check(&entries).await;
    let inquiry = inquiry();
    let spellings = &fixture.member.spellings;

    let without_names = reader(&fixture, Role::Inspector).await;
    let (_, applied) =
        spellings.apply(without_names, &mut checked.results, &inquiry).await.unwrap();
    assert_eq!(applied, [None, None, None]);

    let (_, applied) =
        spellings.apply(checked.reader, &mut checked.results, &inquiry).await.unwrap();
    let numbers = applied.iter().map(|it| it.as_ref().map(|it| &*it.number));
    assert_eq!(Vec::from_iter(numbers), [Some("BR-2"), None, None]);
    let matches = Vec::from_iter(checked.results.iter().map(|it| it.matched));
    assert_eq!(matches, [Match::Name, Match::Ambiguous, Match::Identifier]);
    assert_eq!(checked.results[0].verdict.as_ref().unwrap().reason(), "withheld");
}

#[tokio::test]
async fn a_decision_can_be_replaced_and_removed_without_changing_another() {
    let fixture = start_with_namesakes();
    confirm(&fixture, NAME, "BR-1", ALFA).await;
    confirm(&fixture, OTHER_NAME, "BR-3", GAMMA).await;
    confirm(&fixture, NAME, "BR-2", BETA).await;
    assert_eq!(confirmed(&fixture).await, ["BR-2", "BR-3"]);
    assert_eq!(stored_keys(&fixture), 2);

    let removed = reader(&fixture, Role::Officer).await.with_checker(|checker| {
        fixture.member.spellings.change(checker, |decisions| {
            decisions.retain(|_, it| it.decision.number != "BR-2");
            Ok::<_, NodeError>(decisions.len())
        })
    });
    assert_eq!(removed, Ok(1));
    assert_eq!(confirmed(&fixture).await, ["BR-3"]);
}

#[tokio::test]
async fn a_new_legal_name_deletes_the_decision() {
    let fixture = start_with_namesakes();
    confirm(&fixture, NAME, "BR-1", ALFA).await;
    confirm(&fixture, OTHER_NAME, "BR-3", GAMMA).await;
    let without_names = reader(&fixture, Role::Inspector).await;
    let error = without_names.with_checker(|it| fixture.member.spellings.read(it)).err().unwrap();
    assert_eq!((&*error.code, error.retryable), (codes::NOT_CAUGHT_UP, true));

    fixture.set_record("BR-1", "Alfa Ltda", &[]);
    assert_eq!(confirmed(&fixture).await, ["BR-3"]);
    set_names(&fixture);
    assert_eq!(confirmed(&fixture).await, ["BR-3"]);
}

#[tokio::test]
async fn a_sibling_deletes_a_decision_only_after_it_has_seen_the_name() {
    let first = start_with_namesakes();
    let second = first.sibling();
    confirm(&first, NAME, "BR-1", ALFA).await;
    assert_eq!(stored_keys(&first), 2, "the decision, and this node's verification");
    first.synchronize(&second);
    assert!(confirmed(&second).await.is_empty());
    set_names(&second);
    assert_eq!(confirmed(&second).await, ["BR-1"]);

    second.set_record("BR-1", "Alfa Ltda", &[]);
    assert!(confirmed(&second).await.is_empty());
    first.synchronize(&second);
    assert_eq!(stored_keys(&first), 0);
}

#[tokio::test]
async fn conflicting_decisions_at_two_nodes_leave_the_name_unconfirmed() {
    let first = start_with_namesakes();
    let second = first.sibling();
    set_names(&second);
    confirm(&first, NAME, "BR-1", ALFA).await;
    confirm(&second, NAME, "BR-2", BETA).await;
    confirm(&second, OTHER_NAME, "BR-4", DELTA).await;
    first.synchronize(&second);
    assert_eq!(confirmed(&first).await, ["BR-4"]);
    confirm(&first, NAME, "BR-2", BETA).await;
    assert_eq!(confirmed(&first).await, ["BR-2", "BR-4"]);
}
