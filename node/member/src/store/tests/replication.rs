//! Tests of single updates, and of the progress that a node tracks for each sibling.

use std::{
    pin::{Pin, pin},
    task::{Context, Poll, Waker},
};

use serde_json::Value;

use super::{super::section::Entry, *};
use crate::audit::{Act, Kind, Search};

fn poll<T>(future: Pin<&mut impl Future<Output = T>>) -> Poll<T> {
    future.poll(&mut Context::from_waker(Waker::noop()))
}

fn write_note(node: &Node, key: &str) {
    edit(&node.siblings.store, |values| values.extend([(key.into(), json!(1))]));
}

/// Moves the last report that the sibling `id` was up to date into the past.
fn silence(node: &Node, id: u64, seconds: u64) {
    let ready_at = tokio::time::Instant::now() - Duration::from_secs(seconds);
    node.siblings.state.send_modify(|it| it.links.get_mut(&id).unwrap().ready_at = ready_at);
}

fn awaited(node: &Node) -> Vec<u64> {
    node.siblings.state.borrow().awaited.iter().copied().collect()
}

fn merge(node: &Node, section: &str, key: &str, value: Value) {
    node.siblings.store.merge(section, vec![Entry::new(key, Some(&value), 1)]).unwrap();
}

/// Stops a node, and returns the actions in its audit trail.
fn audited(Node { directory, siblings, trail_writer, .. }: Node) -> Vec<Act> {
    drop(siblings);
    trail_writer.run();
    let search = Search {
        kind: Kind::Account,
        account: None,
        from_ms: 0,
        to_ms: u64::MAX,
        limit: 100,
        subjects: vec![],
    };
    let page = search.run(&directory.path().join("audit"), Default::default()).unwrap();
    page.entries.into_iter().map(|entry| entry.act).collect()
}

#[test]
fn nodes_are_in_sync_once_each_has_confirmed_the_entries_of_the_other() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    write_note(&one, "a");
    assert_eq!(other.siblings.unreached(), [0, 2]);
    assert!(!one.send_to(&other), "the sender has not confirmed the receiver's new entry");
    assert_eq!(other.siblings.unreached(), [2]);
    assert!(other.send_to(&one));
    assert!(one.send_to(&other));
    let update: Value = serde_json::from_slice(&one.siblings.update_for(1).unwrap()).unwrap();
    assert_eq!(update["page"], json!({ "after": 1, "until": 1, "is_last": true, "sections": {} }));
}

#[test]
fn a_page_that_was_meant_for_an_earlier_process_does_not_complete_the_exchange() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    write_note(&one, "a");
    one.synchronize(&other);
    let restored = Node::new(1, &[]);
    restored.siblings.expect(vec![0]);
    assert!(!one.send_to(&restored));
    assert!(restored.siblings.is_starting());
    restored.send_to(&one);
    one.send_to(&restored);
    assert!(!restored.siblings.is_starting());
    assert_eq!(restored.siblings.store().read("notes")["a"], 1);
}

#[test]
fn a_node_stops_awaiting_retired_siblings_and_when_ready_unknown_ones() {
    let node = Node::new(0, &[]);
    node.siblings.expect(vec![1, 2, 3]);
    node.siblings.set_nodes(&[1].into(), [2].into(), false);
    assert_eq!((awaited(&node), node.siblings.active()), (vec![1, 3], vec![1]));
    assert_eq!([1, 2].map(|id| node.siblings.is_retired(id)), [false, true]);
    node.siblings.set_nodes(&[1].into(), [2].into(), true);
    assert_eq!(awaited(&node), [1]);
}

#[tokio::test]
async fn a_start_waits_until_each_sibling_has_replied_or_has_failed_for_ten_seconds() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    one.siblings.expect(vec![1, 2]);
    let mut start = pin!(one.siblings.await_first_exchange());
    other.send_to(&one);
    for (seconds, expected) in [(0, Poll::Pending), (10, Poll::Ready(()))] {
        silence(&one, 2, seconds);
        one.siblings.record_failure(2, 0);
        assert_eq!(poll(start.as_mut()), expected);
    }
}

#[tokio::test]
async fn a_write_waits_until_each_sibling_has_confirmed_it_or_has_failed() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    write_note(&one, "a");
    one.siblings.record_failure(2, 1);
    write_note(&one, "b");
    let mut confirmation = pin!(one.siblings.await_confirmation());
    one.synchronize(&other);
    assert_eq!(poll(confirmation.as_mut()), Poll::Pending, "the failure was of an earlier write");
    one.siblings.record_failure(2, 2);
    assert_eq!(poll(confirmation), Poll::Ready(vec![2]));
}

#[tokio::test]
async fn a_write_does_not_wait_for_an_outdated_sibling() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    one.siblings.mark_outdated(2).unwrap();
    assert_eq!(poll(pin!(one.siblings.await_confirmation())), Poll::Pending);
    one.synchronize(&other);
    assert_eq!(poll(pin!(one.siblings.await_confirmation())), Poll::Ready(vec![2]));
}

#[test]
fn only_a_node_that_is_up_to_date_acts_for_another() {
    let [owner, node] = [1, 2].map(|id| Node::new(id, &[]));
    assert_eq!(node.siblings.acting_node(2), 2);
    silence(&node, 1, 20);
    assert_eq!(node.siblings.acting_node(1), 1);
    silence(&node, 0, 30);
    silence(&node, 1, 30);
    for (is_ready, expected) in [(false, 2), (true, 1)] {
        owner.siblings.set_nodes(&[2].into(), [].into(), is_ready);
        owner.send_to(&node);
        assert_eq!(node.siblings.acting_node(1), expected);
    }
    silence(&node, 1, 30);
    node.siblings.set_nodes(&[0, 1].into(), [].into(), false);
    assert_eq!(node.siblings.acting_node(1), 1);
}

#[tokio::test]
async fn a_sibling_is_missed_until_its_first_update_and_after_this_node_was_away() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    assert_eq!(one.siblings.missed(), [1, 2]);
    one.siblings.set_nodes(&[1].into(), [2].into(), true);
    other.send_to(&one);
    let ago = |seconds| tokio::time::Instant::now() - Duration::from_secs(seconds);
    let reply = |asked_s| {
        let update = other.siblings.update_for(0).unwrap();
        one.siblings.receive_reply(1, &update, ago(asked_s)).unwrap();
    };
    for (silent_s, frozen_s, is_ready, is_missed) in [
        (60, 0, true, false),
        (0, 0, false, false),
        (60, 2, true, false),
        (60, 0, false, true),
        (2, 2, true, true),
        (60, 6, true, true),
    ] {
        assert!(one.siblings.missed().is_empty());
        one.siblings.state.send_modify(|state| {
            state.links.get_mut(&1).unwrap().complete_at = Some(ago(silent_s));
            state.running_at = (frozen_s > 0).then(|| ago(frozen_s));
        });
        one.siblings.set_nodes(&[1].into(), [2].into(), is_ready);
        let mut request = pin!(one.siblings.await_changes_after_freeze());
        let is_waiting = poll(request.as_mut()).is_pending();
        assert_eq!(is_waiting, is_missed && frozen_s > 0);
        one.siblings.state.send_modify(|state| state.running_at = None);
        // These updates have waited in the network.
        other.send_to(&one);
        reply(1);
        assert_eq!(one.siblings.missed() == [1], is_missed, "{silent_s} {frozen_s} {is_ready}");
        reply(0);
        assert!(!is_waiting || poll(request).is_ready());
    }
    one.siblings.set_nodes(&[3].into(), [1, 2].into(), true);
    assert_eq!(one.siblings.missed(), [3]);
    one.siblings.mark_outdated(3).unwrap();
    assert!(one.siblings.missed().is_empty());
}

#[tokio::test]
async fn a_check_of_the_links_ends_with_a_later_reply_a_failed_sibling_or_a_broken_link() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    let siblings = &one.siblings;
    siblings.set_nodes(&[1].into(), [2].into(), true);
    other.send_to(&one);
    let now = tokio::time::Instant::now;
    let reply = |asked_at| {
        siblings.receive_reply(1, &other.siblings.update_for(0).unwrap(), asked_at).unwrap();
    };
    let endings: [(&dyn Fn(), bool); 3] = [
        (&|| reply(now()), false),
        (&|| siblings.record_sound_link(1, now()), false),
        (&|| siblings.record_broken_link(1), true),
    ];
    for (end, is_missed) in endings {
        let earlier = now() - Duration::from_millis(1);
        let mut check = pin!(siblings.await_link_checks(Duration::from_secs(60)));
        assert!(poll(check.as_mut()).is_pending());
        reply(earlier);
        siblings.record_sound_link(1, earlier);
        siblings.record_broken_link(1);
        siblings.record_broken_link(1);
        assert!(poll(check.as_mut()).is_pending());
        end();
        assert_eq!(poll(check), Poll::Ready(true));
        assert_eq!(siblings.missed() == [1], is_missed);
    }
    reply(now());
    assert!(siblings.missed().is_empty());
    assert!(!siblings.await_link_checks(Duration::from_millis(1)).await);
}

#[test]
fn a_repeated_change_of_a_watch_list_replaces_an_unseen_one() {
    let tag = Hash([7; 32]);
    let set = |node: &Node, is_watched: bool| {
        let change = |watch: &mut crate::notices::watching::Watch| {
            watch.operators = BTreeSet::from_iter(is_watched.then(|| tag.to_hex()));
            Ok::<_, StoreError>(())
        };
        WatchLists::new(node.siblings.store.clone())
            .change_operators("ana", &[tag], change)
            .unwrap();
    };
    for is_watched in [true, false] {
        let empty = Node::new(0, &[]).backup();
        let one = Node::restore_with_clock(0, &empty, || 10);
        let other = Node::restore_with_clock(1, &empty, || 20);
        set(&one, is_watched);
        one.synchronize(&other);
        set(&other, !is_watched);
        let one = Node::restore_with_clock(0, &one.backup(), || 30);
        set(&one, is_watched);
        one.synchronize(&other);
        let watch = WatchLists::new(other.siblings.store.clone()).read("ana");
        assert_eq!(watch.tags().contains(&tag), is_watched);
    }
}

#[test]
fn an_entry_more_than_a_thousand_years_ahead_is_ignored() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    let ahead = |years: u64| {
        Entry::new(&years.to_string(), Some(&json!(1)), now_ms() + years * 365 * 86_400_000)
    };
    one.siblings.store.merge("notes", vec![ahead(999), ahead(1001)]).unwrap();
    one.send_to(&other);
    assert_eq!(json!(*other.siblings.store.read("notes")), json!({ "999": 1 }));
}

#[test]
fn received_changes_are_audited_once_and_without_secrets() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    merge(&one, "accounts", "password/1", json!("secret"));
    merge(&one, "nodes", "safeguards/0", json!({ "approval": ["aeo"] }));
    merge(&one, "nodes", "settings/0", json!({}));
    merge(&one, "webhooks", "a/secrets", json!("secret"));
    merge(&one, "webhooks", "a/progress/0", json!({}));
    write_note(&one, "Pérez");
    write_note(&one, "Gómez");
    one.send_to(&other);
    one.siblings.store.delete_permanently("webhooks", &["a/secrets"]).unwrap();
    one.send_to(&other);
    let acts = audited(other);
    assert!(acts.iter().all(|act| act.account == "node 0" && act.route == "replication"));
    let line = |section, change| json!({ "section": section, "changes": [change] });
    assert_eq!(
        Vec::from_iter(acts.into_iter().map(|act| act.asked)),
        [
            line("accounts", json!({ "user": null, "set": "password" })),
            line("nodes", json!({ "node": "0", "safeguards": { "approval": ["aeo"] } })),
            line("notes", json!({ "entries": 2 })),
            line("webhooks", json!({ "webhook": "a/secrets", "removed": false })),
            line("webhooks", json!({ "webhook": "a/secrets", "removed": true })),
        ]
    );
}

#[tokio::test]
async fn only_revocations_are_applied_while_the_audit_trail_is_unavailable() {
    let (copy, token) = account("risk");
    let [one, other] = [0, 1].map(|id| Node::new(id, std::slice::from_ref(&copy)));
    one.accounts.revoke_token("risk", "0").await.unwrap();
    one.accounts.add("ana", [Role::Admin].into(), None).await.unwrap();
    drop(other.trail_writer);
    let error = other.siblings.receive(0, &one.siblings.update_for(1).unwrap()).unwrap_err();
    assert_eq!(error.to_string(), "the audit trail is temporarily not writable");
    assert!(other.accounts.authenticate(&token, false).is_none());
    assert!(!other.accounts.exists("ana"));
    assert_eq!(other.siblings.unreached(), [0, 2]);
}

#[test]
fn a_damaged_old_file_stops_the_migration_and_is_kept() {
    let node = Node::new(0, &[]);
    let root = node.directory.path();
    let file = root.join("grounds.json");
    let migrate = || node.siblings.store.migrate(root, &root.join("webhooks.json"), 0);
    fs::write(&file, "{").unwrap();
    assert!(migrate().unwrap_err().to_string().starts_with(file.to_str().unwrap()));
    assert!(file.exists());
    fs::write(&file, r#"{"a":1}"#).unwrap();
    migrate().unwrap();
    assert!(!file.exists());
    assert_eq!(node.siblings.store.read(crate::withholdings::grounds::SECTION)["a"], 1);
}
