//! Tests of changes of one account at nodes that miss each other's changes, and have wrong clocks.

use std::net::Ipv4Addr;

use zeroize::Zeroizing;

use super::{super::section::Entry, *};

const ROLES: [Role; 3] = [Role::Admin, Role::Officer, Role::Auditor];

/// A right clock, one that is ten minutes slow, and one that has stopped a day ahead.
const CLOCKS: [fn() -> u64; 3] =
    [now_ms, || now_ms() - 600_000, || (now_ms() / 86_400_000 + 2) * 86_400_000];

/// Returns three nodes that share the account `ana`, and a token with all of its roles.
async fn nodes() -> ([Node; 3], String) {
    let first = Node::new(0, &[Account::new("admin", [Role::Admin].into()).unwrap()]);
    first.accounts.add("ana", ROLES.into(), None).await.unwrap();
    let (token, _) =
        first.accounts.add_token("ana", "t", ROLES.into(), false, None, None).await.unwrap();
    let backup = first.backup();
    ([0, 1, 2].map(|id| Node::restore_with_clock(id as u64, &backup, CLOCKS[id])), token)
}

#[derive(Clone, Debug)]
enum Step {
    SetDisabled(bool),
    SetRoles(BTreeSet<Role>),
    Synchronize { distance: usize },
    Restart,
    BackUp,
    Restore,
}

fn step() -> impl Strategy<Value = Step> {
    let roles = prop::sample::subsequence(ROLES.to_vec(), 1..=3);
    prop_oneof![
        3 => any::<bool>().prop_map(Step::SetDisabled),
        3 => roles.prop_map(|roles| Step::SetRoles(roles.into_iter().collect())),
        3 => (1..3_usize).prop_map(|distance| Step::Synchronize { distance }),
        2 => prop::sample::select(vec![Step::Restart, Step::BackUp, Step::Restore]),
    ]
}

/// The decisions that a node has, by their positions in the list of all decisions.
type Known = BTreeSet<usize>;

/// Returns the status and the roles that follow from the decisions which no later one has seen.
fn expected(decisions: &[(Step, Known)], known: &Known) -> (bool, BTreeSet<Role>) {
    let mut is_disabled = false;
    let mut roles = BTreeSet::from(ROLES);
    for &position in known {
        let (decision, _) = &decisions[position];
        let replaces_it = |later: &usize| {
            let (other, seen) = &decisions[*later];
            seen.contains(&position)
                && std::mem::discriminant(other) == std::mem::discriminant(decision)
        };
        match decision {
            _ if known.iter().any(replaces_it) => {}
            Step::SetDisabled(value) => is_disabled |= value,
            Step::SetRoles(value) => roles = &roles & value,
            _ => unreachable!("only decisions are listed"),
        }
    }
    (is_disabled, roles)
}

async fn run_steps(steps: Vec<(usize, Step)>) {
    let (mut nodes, token) = nodes().await;
    let mut decisions = Vec::new();
    let mut known: [Known; 3] = Default::default();
    let mut backups = nodes.each_ref().map(|node| (node.backup(), Known::new()));
    let final_synchronizations = [0, 1, 0].map(|index| (index, Step::Synchronize { distance: 1 }));
    for (index, step) in steps.into_iter().chain(final_synchronizations) {
        let node = &nodes[index];
        let reopen =
            |backup: &Backup| Node::restore_with_clock(index as u64, backup, CLOCKS[index]);
        match &step {
            Step::SetDisabled(value) => node.accounts.set_disabled("ana", *value).await.unwrap(),
            Step::SetRoles(roles) => node.accounts.set_roles("ana", roles.clone()).await.unwrap(),
            Step::Synchronize { distance } => {
                let other = (index + distance) % 3;
                node.synchronize(&nodes[other]);
                known[index] = &known[index] | &known[other];
                known[other] = known[index].clone();
            }
            Step::Restart => nodes[index] = reopen(&node.backup()),
            Step::BackUp => backups[index] = (node.backup(), known[index].clone()),
            Step::Restore => {
                nodes[index] = reopen(&backups[index].0);
                known[index] = backups[index].1.clone();
            }
        }
        if matches!(step, Step::SetDisabled(_) | Step::SetRoles(_)) {
            decisions.push((step, known[index].clone()));
            known[index].insert(decisions.len() - 1);
        }
        for (node, known) in nodes.iter().zip(&known) {
            let (is_disabled, roles) = expected(&decisions, known);
            let ana = node.accounts.get("ana").unwrap();
            assert_eq!((ana.is_disabled(), ana.roles()), (is_disabled, &roles));
            let granted = node.accounts.authenticate(&token, false).map(|it| it.roles);
            assert_eq!(granted, (!is_disabled && !roles.is_empty()).then_some(roles));
        }
    }
    for node in &nodes[1..] {
        assert_eq!(node.siblings.store.read("accounts"), nodes[0].siblings.store.read("accounts"));
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn an_account_has_the_access_that_all_unreplaced_decisions_grant(
        steps in prop::collection::vec((0..3_usize, step()), 0..30)
    ) {
        tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(run_steps(steps));
    }
}

#[tokio::test]
async fn a_repeated_disabling_wins_and_is_a_conflict_until_the_next_decision() {
    let ([one, _, other], token) = nodes().await;
    one.accounts.set_disabled("ana", true).await.unwrap();
    one.synchronize(&other);
    other.accounts.set_disabled("ana", false).await.unwrap();
    one.accounts.set_disabled("ana", true).await.unwrap();
    one.synchronize(&other);
    for node in [&one, &other] {
        assert!(!node.accepts(&token));
        assert_eq!(
            node.accounts.conflicts().unwrap(),
            "after conflicting changes, account ana is disabled"
        );
    }
    one.accounts.set_disabled("ana", true).await.unwrap();
    one.synchronize(&other);
    assert_eq!(other.accounts.conflicts(), None);
}

#[tokio::test]
async fn an_account_without_a_common_role_or_password_is_listed_but_cannot_log_in() {
    let ([one, other, _], _) = nodes().await;
    let password = |text: &str| Zeroizing::new(format!("{text} horse battery"));
    let can_log_in = async |text| {
        one.accounts.log_in("ana", password(text), Ipv4Addr::LOCALHOST.into()).await.is_ok()
    };
    for (node, role, text) in [(&one, Role::Officer, "first"), (&other, Role::Auditor, "second")] {
        node.accounts.set_roles("ana", [role].into()).await.unwrap();
        node.accounts.reset_password("ana", password(text)).await.unwrap();
    }
    one.synchronize(&other);
    assert_eq!(
        other.accounts.conflicts().unwrap(),
        "after conflicting changes, account ana has no role; account ana has no password"
    );
    assert!(!one.accounts.get("ana").unwrap().has_password());
    one.accounts.revoke_token("ana", "t").await.unwrap();
    assert!(one.accounts.set_roles("ana", [].into()).await.is_err());
    other.accounts.reset_password("ana", password("third")).await.unwrap();
    one.synchronize(&other);
    assert!(!can_log_in("third").await, "the account has no role");
    one.accounts.set_roles("ana", [Role::Officer].into()).await.unwrap();
    assert!(can_log_in("third").await);
    assert_eq!(one.accounts.conflicts(), None);
}

#[tokio::test]
async fn release_0_6_reads_each_decision_and_its_later_write_wins() {
    let ([node, ..], token) = nodes().await;
    node.accounts.set_disabled("ana", true).await.unwrap();
    let (values, written_ms) = node.siblings.store.read_with_times("accounts");
    let (key, value) = values.iter().find(|(key, _)| key.starts_with("disabled/")).unwrap();
    assert_eq!(*value, true);
    for (time_ms, is_accepted) in [(written_ms(key) - 1, false), (written_ms(key) + 1, true)] {
        node.siblings
            .store
            .merge("accounts", vec![Entry::new(key, Some(&json!(false)), time_ms)])
            .unwrap();
        node.accounts.reload().unwrap();
        assert_eq!(node.accepts(&token), is_accepted);
    }
    node.accounts.set_disabled("ana", true).await.unwrap();
    assert!(!node.accepts(&token));
}

#[tokio::test]
async fn a_restarted_node_sends_each_decision_before_its_plain_key() {
    let ([node, ..], _) = nodes().await;
    for name in ["a", "b", "c", "d", "e", "f", "g", "h"] {
        node.accounts.add(name, ROLES.into(), None).await.unwrap();
    }
    let page = Node::restore(0, &node.backup()).siblings.store.page(0);
    let keys =
        Vec::from_iter(page.sections["accounts"].iter().flat_map(|it| &it.content).map(|it| &it.0));
    let seeds =
        keys.iter().enumerate().filter_map(|(at, key)| Some((at, key.strip_prefix("roles/")?)));
    let has_decision = |(at, seed): &(usize, &str)| {
        keys[..*at].iter().any(|it| it.starts_with(&format!("access/{seed}/")))
    };
    assert_eq!(seeds.filter(has_decision).count(), 9);
}
