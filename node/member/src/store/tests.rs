mod access;
mod profiles;
mod replication;
mod restored_webhooks;

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::PathBuf,
    sync::Barrier,
    thread,
    time::Duration,
};

use precinto_protocol::{hash::Hash, identity::Role};
use proptest::prelude::*;
use serde_json::json;
use tempfile::TempDir;

use super::*;
use crate::{
    FileKey,
    accounts::{Account, Accounts, ApiToken},
    audit::{Trail, TrailWriter},
    clock::now_ms,
    json_file,
    mappings::Mappings,
    notices::watching::WatchLists,
};

/// One of a member's three nodes, whose ids are 0, 1 and 2.
struct Node {
    directory: TempDir,
    siblings: Siblings,
    accounts: Accounts,
    /// Holds the queue of the audit trail, and writes nothing until a test runs it.
    trail_writer: TrailWriter,
}

impl Node {
    fn new(id: u64, local_accounts: &[Account]) -> Node {
        let directory = tempfile::tempdir().unwrap();
        Accounts::create(&directory.path().join("users.json"), local_accounts.into()).unwrap();
        Node::open(id, directory, now_ms)
    }

    fn open(id: u64, directory: TempDir, clock: fn() -> u64) -> Node {
        let path = directory.path();
        let store = MemberStore::open_with_clock(path, None, clock).unwrap();
        let accounts =
            Accounts::open(&path.join("users.json"), store.clone(), Default::default()).unwrap();
        let (trail, trail_writer) = Trail::open(&path.join("audit"), false).unwrap();
        let siblings = Siblings::new(id, store, Some(accounts.clone()), trail);
        siblings.set_nodes(&(0..3).filter(|other| *other != id).collect(), BTreeSet::new(), true);
        Node { directory, siblings, accounts, trail_writer }
    }

    fn backup(&self) -> Backup {
        let root = self.directory.path();
        let files = MemberStore::files(root).unwrap().into_iter().chain([root.join("users.json")]);
        files
            .map(|file| {
                (file.strip_prefix(root).unwrap().into(), fs::read_to_string(&file).unwrap())
            })
            .collect()
    }

    fn restore(id: u64, backup: &Backup) -> Node {
        Node::restore_with_clock(id, backup, now_ms)
    }

    fn restore_with_clock(id: u64, backup: &Backup, clock: fn() -> u64) -> Node {
        let directory = tempfile::tempdir().unwrap();
        fs::create_dir(directory.path().join("member")).unwrap();
        for (file, text) in backup {
            json_file::replace(&directory.path().join(file), text).unwrap();
        }
        Node::open(id, directory, clock)
    }

    fn accepts(&self, token: &str) -> bool {
        self.accounts.authenticate(token, false).is_some()
    }

    /// Sends one update, and returns whether `other` then considers the two stores equal.
    fn send_to(&self, other: &Node) -> bool {
        let update = self.siblings.update_for(other.siblings.node).unwrap();
        other.siblings.receive(self.siblings.node, &update).unwrap()
    }

    /// Exchanges updates until the nodes consider their stores equal, and returns the round trips.
    fn synchronize(&self, other: &Node) -> usize {
        let is_equal = |_: &usize| {
            self.send_to(other);
            other.send_to(self)
        };
        (1..20).find(is_equal).expect("the exchange ends")
    }

    async fn add_token(&self, account: &str, name: &str) -> Option<String> {
        let added =
            self.accounts.add_token(account, name, [Role::Officer].into(), false, None, None);
        added.await.ok().map(|(token, _)| token)
    }
}

type Backup = BTreeMap<PathBuf, String>;

fn edit(store: &MemberStore, edit: impl FnOnce(&mut Values)) {
    let change = |values: &mut Values| {
        edit(values);
        Ok::<(), StoreError>(())
    };
    store.change("notes", change).unwrap();
}

/// Returns an officer's account, and its token named `0`.
fn account(name: &str) -> (Account, String) {
    let mut account = Account::new(name, [Role::Officer].into()).unwrap();
    let (token, stored) = ApiToken::new("0", [Role::Officer].into(), 1, None);
    account.add_token(stored).unwrap();
    (account, token)
}

#[derive(Clone, Debug)]
enum Step {
    Write {
        key: u8,
        value: Option<u8>,
    },
    AddToken,
    Revoke(prop::sample::Index),
    Share,
    /// Imports the copy of the account that was exported before the first step.
    Import,
    /// Builds an update for the next node, and leaves it in transit.
    Send,
    /// Delivers any update that was ever sent.
    Deliver(prop::sample::Index),
    Synchronize {
        distance: usize,
    },
    BackUp,
    Restore,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        3 => (0..3_u8, any::<Option<u8>>()).prop_map(|(key, value)| Step::Write { key, value }),
        2 => any::<prop::sample::Index>().prop_map(Step::Revoke),
        2 => any::<prop::sample::Index>().prop_map(Step::Deliver),
        3 => (1..3_usize).prop_map(|distance| Step::Synchronize { distance }),
        7 => prop::sample::select(vec![Step::AddToken, Step::Share, Step::Import, Step::Send, Step::BackUp, Step::Restore]),
    ]
}

/// Runs the steps on three nodes that begin with copies of one account, as release 0.5 left them.
async fn run_steps(steps: Vec<(usize, Step)>) {
    let (copy, first_token) = account("risk");
    let mut nodes = [0, 1, 2].map(|id| Node::new(id, std::slice::from_ref(&copy)));
    let mut tokens = vec![first_token];
    // For each node, the tokens that it must know to be revoked.
    let mut revoked: [BTreeSet<String>; 3] = Default::default();
    let mut backups = nodes.each_ref().map(|node| (node.backup(), BTreeSet::new()));
    let mut sent = Vec::new();
    let final_synchronizations = [0, 1, 0].map(|index| (index, Step::Synchronize { distance: 1 }));
    for (index, step) in steps.into_iter().chain(final_synchronizations) {
        let node = &nodes[index];
        match step {
            Step::Write { key, value } => edit(&node.siblings.store, |values| {
                values.remove(&key.to_string());
                values.extend(value.map(|value| (key.to_string(), value.into())));
            }),
            Step::AddToken => {
                tokens.extend(node.add_token("risk", &tokens.len().to_string()).await)
            }
            Step::Revoke(choice) => {
                let number = choice.index(tokens.len());
                if node.accounts.revoke_token("risk", &number.to_string()).await.is_ok() {
                    revoked[index].insert(tokens[number].clone());
                }
            }
            Step::Share => node.accounts.share("risk").await.unwrap(),
            Step::Import => node.accounts.import(copy.clone()).await.unwrap(),
            Step::Send => {
                sent.push((index, node.siblings.update_for((index as u64 + 1) % 3).unwrap()))
            }
            Step::Deliver(_) if sent.is_empty() => {}
            Step::Deliver(choice) => {
                let (sender, update) = choice.get(&sent);
                nodes[(sender + 1) % 3].siblings.receive(*sender as u64, update).unwrap();
            }
            Step::Synchronize { distance } => {
                let other = (index + distance) % 3;
                node.synchronize(&nodes[other]);
                revoked[index] = &revoked[index] | &revoked[other];
                revoked[other] = revoked[index].clone();
            }
            Step::BackUp => backups[index] = (node.backup(), revoked[index].clone()),
            Step::Restore => {
                let (backup, revoked_then) = &backups[index];
                nodes[index] = Node::restore(index as u64, backup);
                revoked[index] = revoked_then.clone();
            }
        }
        for (node, revoked) in nodes.iter().zip(&revoked) {
            assert!(!revoked.iter().any(|token| node.accepts(token)), "a revoked token works");
        }
    }
    for node in &nodes[1..] {
        for section in ["notes", "accounts"] {
            assert_eq!(node.siblings.store.read(section), nodes[0].siblings.store.read(section));
        }
        if node.accounts.unshared_names().is_empty() {
            assert!(tokens.iter().all(|token| node.accepts(token) == nodes[0].accepts(token)));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn three_stores_converge_and_no_revoked_token_returns(
        steps in prop::collection::vec((0..3_usize, step()), 0..40)
    ) {
        tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(run_steps(steps));
    }
}

#[test]
fn a_large_store_arrives_in_pages_and_a_deletion_leaves_no_text() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    let long_note = |number| (format!("Pérez {number}"), json!("x".repeat(60_000)));
    edit(&one.siblings.store, |values| values.extend((0..16).map(long_note)));
    assert!(other.synchronize(&one) > 3);
    assert_eq!(other.siblings.store.read("notes").len(), 16);
    edit(&other.siblings.store, Values::clear);
    other.synchronize(&one);
    assert!(!one.backup().values().any(|text| text.contains("Pérez") || text.contains("xxx")));
}

#[test]
fn a_change_in_two_concurrent_updates_has_one_line_in_the_audit_trail() {
    const CHANGES: u64 = 10;
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    for number in 0..CHANGES {
        edit(&one.siblings.store, |values| values.extend([("key".into(), json!(number))]));
        let update = one.siblings.update_for(1).unwrap();
        // The sibling's request and its reply to this node's request carry the same change.
        let start = Barrier::new(2);
        let siblings = &other.siblings;
        let receive = || {
            start.wait();
            siblings.receive(0, &update).unwrap();
        };
        thread::scope(|scope| {
            scope.spawn(receive);
            receive();
        });
    }
    let Node { directory, siblings, trail_writer, .. } = other;
    drop(siblings);
    trail_writer.run();
    let (trail, _) = Trail::open(&directory.path().join("audit"), true).unwrap();
    assert_eq!(trail.head().seq, CHANGES);
}

#[test]
fn an_update_from_another_member_or_with_a_path_as_its_section_is_refused() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    edit(&one.siblings.store, |values| values.extend([("key".into(), json!(1))]));
    let update = String::from_utf8(one.siblings.update_for(1).unwrap()).unwrap();
    let before = other.backup();
    assert!(other.siblings.receive(7, update.as_bytes()).is_err());
    assert!(other.siblings.receive(0, update.replace("notes", "../users").as_bytes()).is_err());
    assert_eq!(other.backup(), before);
    assert_eq!(one.siblings.update_for(7), None);
}

#[test]
fn an_encrypted_store_shows_no_secret_and_needs_its_key() {
    let directory = tempfile::tempdir().unwrap();
    let open = |key: Option<u8>| {
        MemberStore::open(directory.path(), key.map(|it| FileKey::new(&[it; 32])))
    };
    edit(&open(Some(1)).unwrap(), |values| values.extend([("key".into(), json!("whsec_1"))]));
    assert!(
        !fs::read_to_string(directory.path().join("member/notes.json")).unwrap().contains("whsec")
    );
    assert_eq!(open(Some(1)).unwrap().read("notes")["key"], "whsec_1");
    assert!(open(Some(2)).is_err() && open(None).is_err());
}

#[tokio::test]
async fn sharing_replaces_the_other_version_and_keeps_its_pseudonym() {
    let [(kept, kept_token), (replaced, replaced_token)] = ["ana"; 2].map(account);
    let channel = Hash([1; 32]);
    let pseudonyms = [&kept, &replaced].map(|it| it.pseudonym(&channel));
    let one = Node::new(0, &[kept, account("admin").0]);
    let other = Node::new(1, &[replaced]);
    other.siblings.publish(&Profile::default()).unwrap();
    one.synchronize(&other);
    assert_eq!(one.siblings.differences(), ["node 1 has unshared accounts: ana"]);
    assert!(!other.accepts(&kept_token) && !other.accounts.is_same_person(&channel, pseudonyms));

    assert!(one.accounts.share("admin").await.is_err());
    one.accounts.share("ana").await.unwrap();
    one.synchronize(&other);
    for node in [one, other] {
        assert!(node.accepts(&kept_token) && !node.accepts(&replaced_token));
        assert!(node.accounts.is_same_person(&channel, pseudonyms));
    }
}

#[tokio::test]
async fn accounts_that_two_nodes_create_under_one_name_are_not_mixed() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    one.accounts.add("ana", [Role::Officer].into(), None).await.unwrap();
    let token = one.add_token("ana", "first").await.unwrap();
    other.accounts.add("ana", [Role::Officer, Role::Admin].into(), None).await.unwrap();
    one.synchronize(&other);
    for node in [&one, &other] {
        let is_admin = node.accounts.get("ana").unwrap().roles().contains(&Role::Admin);
        assert_ne!(is_admin, one.accepts(&token));
    }
}

#[test]
fn a_safeguard_applies_at_siblings_until_its_node_has_a_successor() {
    let [strict, lax, successor] = [0, 1, 2].map(|id| Node::new(id, &[]));
    let mut profile = Profile::default();
    lax.siblings.publish(&profile).unwrap();
    profile.safeguards.approval.insert("aeo".into());
    strict.siblings.publish(&profile).unwrap();
    strict.synchronize(&lax);
    assert_eq!(strict.siblings.unaware_of_approval("aeo"), Some(1));
    lax.siblings.publish(&Profile::default()).unwrap();
    strict.synchronize(&lax);
    assert_eq!(strict.siblings.unaware_of_approval("aeo"), None);

    lax.siblings.set_nodes(&[2].into(), [0].into(), true);
    lax.siblings.remove_retired_profiles().unwrap();
    assert!(lax.siblings.safeguards().approval.contains("aeo"));
    successor.siblings.publish(&Profile::default()).unwrap();
    successor.synchronize(&lax);
    lax.siblings.remove_retired_profiles().unwrap();
    assert!(lax.siblings.safeguards().approval.is_empty());
}

#[test]
fn the_lowest_available_node_acts_for_a_silent_one() {
    let node = Node::new(2, &[]);
    let silence = |id| {
        node.siblings.state.send_modify(|state| {
            state.links.get_mut(&id).unwrap().ready_at -= Duration::from_secs(30)
        });
    };
    assert_eq!(node.siblings.acting_node(1), 1);
    silence(1);
    assert_eq!(node.siblings.acting_node(1), 0);
    silence(0);
    assert_eq!(node.siblings.acting_node(1), 2);
}

#[test]
fn the_files_of_two_old_nodes_add_up_and_undo_no_later_deletion() {
    let migrated = |id: u64| {
        let node = Node::new(id, &[]);
        let root = node.directory.path();
        let watch = json!({ "operators": ["common", format!("tag-{id}")], "seen_ms": 9 - id, "dismissed": { "uy/1": 12 } });
        let mapping = json!({ "name": "daily", "version": 3, "mapping": { "sheet": id }, "saved_by": "ana", "saved_ms": id });
        for (file, content) in [
            ("watch/616e61.json", watch),
            ("mappings/entries.json", json!({ "version": 3, "mappings": [mapping] })),
        ] {
            fs::create_dir_all(root.join(file).parent().unwrap()).unwrap();
            fs::write(root.join(file), content.to_string()).unwrap();
        }
        node.siblings.store.migrate(root, &root.join("webhooks.json"), id).unwrap();
        assert!(!root.join("watch").exists() && !root.join("mappings").exists());
        node
    };
    let one = migrated(0);
    let watch_lists = WatchLists::new(one.siblings.store.clone());
    let unwatched = watch_lists.change("ana", |watch| {
        watch.operators.remove("common");
        Ok::<_, precinto_ports::NodeError>(())
    });
    assert!(unwatched.is_ok());
    one.synchronize(&migrated(1));
    let watch = watch_lists.read("ana");
    assert_eq!(
        json!([watch.operators, watch.seen_ms, watch.dismissed]),
        json!([["tag-0", "tag-1"], 8, { "uy/1": 12 }])
    );
    let mappings = Mappings::new(one.siblings.clone()).read("entries");
    let mappings = Vec::from_iter(mappings.iter().map(|it| format!("{} {}", it.name, it.mapping)));
    assert_eq!(mappings, [r#"daily {"sheet":1}"#, r#"daily (2) {"sheet":0}"#]);
    let remaining =
        Mappings::new(one.siblings).replace("entries", "daily".into(), Some(3), None, |_| {
            Ok::<_, precinto_ports::NodeError>(())
        });
    assert!(remaining.is_ok_and(|mappings| mappings[0].name == "daily (2)"));
}

#[test]
fn a_first_visit_at_one_node_hides_no_notice_of_the_other() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    let lists_of = |node: &Node| WatchLists::new(node.siblings.store.clone());
    let set_seen = |node, seen_ms| {
        let change = |watch: &mut crate::notices::watching::Watch| {
            watch.seen_ms = Some(seen_ms);
            Ok::<_, precinto_ports::NodeError>(())
        };
        assert!(lists_of(node).change("ana", change).is_ok());
    };
    set_seen(&one, 5);
    for expected_ms in [5, 9] {
        set_seen(&other, 9);
        one.synchronize(&other);
        assert_eq!(lists_of(&one).read("ana").seen_ms, Some(expected_ms));
    }
}

#[tokio::test]
async fn disabling_an_unshared_account_disables_its_copies() {
    let (copy, token) = account("risk");
    let [one, other] = [0, 1].map(|id| Node::new(id, std::slice::from_ref(&copy)));
    for is_disabled in [true, false, true] {
        one.accounts.set_disabled("risk", is_disabled).await.unwrap();
        one.synchronize(&other);
        assert_ne!(other.accepts(&token), is_disabled);
    }
    other.accounts.share_all().unwrap();
    assert!(!other.accepts(&token));
}

#[tokio::test]
async fn a_sibling_cannot_delete_a_revocation() {
    let (copy, token) = account("risk");
    let [honest, compromised] = [0, 1].map(|id| Node::new(id, std::slice::from_ref(&copy)));
    honest.accounts.revoke_token("risk", "0").await.unwrap();
    honest.synchronize(&compromised);
    let delete_all = |values: &mut Values| Ok::<_, StoreError>(std::mem::take(values));
    compromised.siblings.store.change("accounts", delete_all).unwrap();
    honest.synchronize(&compromised);
    honest.accounts.import(copy).await.unwrap();
    assert!(!honest.accepts(&token));
}
