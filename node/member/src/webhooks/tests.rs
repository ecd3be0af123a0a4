use std::{fs, os::unix::fs::PermissionsExt};

use precinto_ports::{Cursor, Cut, Epochs};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::*;
use crate::{FileKey, clock::now_ms, json_file, store::MemberStore};

const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

/// Returns the access of the nodes 1, 2 and 3 to one store, as if they replicated immediately.
fn nodes() -> (TempDir, [Store; 3]) {
    let directory = tempfile::tempdir().unwrap();
    let store = MemberStore::open(directory.path(), None).unwrap();
    (directory, [1, 2, 3].map(|node| access(&store, node)))
}

fn access(store: &MemberStore, node: u64) -> Store {
    Store { member_store: store.clone(), node, epochs: Epochs::default() }
}

/// Returns the access after a recovery that kept the blocks up to height 8.
fn recovered(store: &Store, completed_ms: u64, has_lost_own_node: bool) -> Store {
    let cuts = vec![Cut { height: 8, completed_ms, has_lost_own_node }];
    Store { epochs: Epochs { current: 1, cuts }, ..store.clone() }
}

/// Returns a webhook in the format of release 0.5.
fn old_entry(id: &str) -> Value {
    json!({
        "id": id, "url": "https://example.org/hook", "topics": ["aeo."], "secret": SECRET,
        "created_ms": 5, "cursor": "1-0",
    })
}

fn webhook(id: &str) -> Webhook {
    Webhook { creator: 1, ..serde_json::from_value(old_entry(id)).unwrap() }
}

fn at(height: u64) -> Cursor {
    Cursor { height, index: 0 }
}

fn save(store: &Store, id: &str, height: u64, until_height: Option<u64>) {
    let progress =
        Webhook { cursor: at(height), sending_until: until_height.map(at), ..webhook(id) };
    store.save_progress(&progress).unwrap();
}

fn progress(store: &Store, id: &str) -> (u64, Option<u64>) {
    let webhook = store.get(id).unwrap();
    (webhook.cursor.height, webhook.sending_until.map(|end| end.height))
}

#[test]
fn webhooks_are_added_up_to_the_limit_and_read_back_unchanged() {
    let (_directory, [store, ..]) = nodes();
    let added = ["b", "a", "c"].map(|id| store.add(&webhook(id), 2, None).is_ok());
    assert_eq!(added, [true, true, false]);
    assert_eq!(json!(store.all()), json!([webhook("a"), webhook("b")]));
    assert_eq!(store.get("a").unwrap().owner, 1);
    assert!(store.get("c").is_none());
    assert_eq!(store.member_store.read(SECTION)["a"]["secret"], "");
}

#[test]
fn a_removed_webhook_leaves_no_key_and_does_not_return() {
    let (_directory, [store, ..]) = nodes();
    store.add(&webhook("ab"), 2, None).unwrap();
    let before = store.member_store.read(SECTION);
    store.add(&webhook("a"), 2, None).unwrap();
    assert!(store.remove("a").unwrap());
    assert!(!store.remove("a").unwrap());
    save(&store, "a", 5, None);
    assert!(store.rotate_secret("a", 1, None).is_err());
    assert_eq!(store.member_store.read(SECTION), before);
    assert!(store.secrets("a").is_empty());
}

#[test]
fn a_replaced_secret_also_signs_until_it_expires() {
    let (_directory, [store, ..]) = nodes();
    store.add(&webhook("a"), 1, None).unwrap();
    let earliest_ms = now_ms() + 3_600_000;
    let (second, until_ms) = store.rotate_secret("a", 3_600_000, None).unwrap();
    assert!((earliest_ms..=now_ms() + 3_600_000).contains(&until_ms));
    assert_eq!(store.secrets("a"), [&second, SECRET]);
    let rotated = store.get("a").unwrap();
    assert_eq!(
        [until_ms - 1, until_ms, until_ms + 1].map(|it| rotated.secrets(it).count()),
        [2, 1, 1]
    );

    let (third, _) = store.rotate_secret("a", 0, None).unwrap();
    assert_eq!(store.secrets("a"), [third]);
    assert!(store.get("a").unwrap().previous.is_none(), "an expired secret is not stored");
}

#[test]
fn nodes_that_execute_one_request_separately_make_the_same_secret() {
    let request = |key| {
        let digest = precinto_protocol::hash::Hash([key; 32]);
        Some(crate::store::KeyedRequest { key: digest, content: digest })
    };
    let [first, repeated, other] = [1, 1, 2].map(|key| {
        let (_directory, [store, ..]) = nodes();
        store.add(&webhook("a"), 1, None).unwrap();
        store.rotate_secret("a", 0, request(key)).unwrap().0
    });
    assert_eq!(first, repeated);
    assert_ne!(first, other);
    // A key that is used again after its expiry still replaces the secret.
    assert_ne!(signature::next_secret(&first, request(1)), first);
}

#[test]
fn ledger_events_continue_from_the_furthest_node() {
    let (_directory, [one, two, _]) = nodes();
    one.add(&webhook("a"), 1, None).unwrap();
    save(&one, "a", 3, Some(6));
    save(&two, "a", 6, None);
    assert_eq!([progress(&one, "a"), progress(&two, "a")], [(6, Some(6)), (6, None)]);
    save(&two, "a", 7, None);
    assert_eq!(progress(&one, "a"), (7, None));
    two.save_progress(&Webhook { gone_ms: Some(9), ..webhook("a") }).unwrap();
    assert_eq!(one.get("a").unwrap().gone_ms, Some(9));
}

#[test]
fn a_recovery_rewinds_to_the_cut_and_is_doubtful_if_the_receiver_may_have_passed_it() {
    for (height, has_lost_own_node, expected) in [
        (9, false, (9, None)),
        (5, false, (5, None)),
        (10, false, (9, Some(9))),
        (5, true, (5, Some(9))),
    ] {
        let (_directory, [old, new, _]) = nodes();
        old.add(&webhook("a"), 1, None).unwrap();
        save(&old, "a", height, Some(30));
        let webhook = recovered(&new, 1, has_lost_own_node).get("a").unwrap();
        assert_eq!(
            (webhook.cursor.height, webhook.pass.doubtful_from.map(|it| it.height)),
            expected
        );
        assert_eq!((webhook.unreported_cut, webhook.sending_until), (Some(at(9)), None));
    }
}

#[test]
fn an_acknowledgement_repeats_the_new_epoch_once_at_every_node() {
    let (_directory, [old, new, sibling]) = nodes();
    old.add(&webhook("a"), 1, None).unwrap();
    save(&old, "a", 28, None);
    let [new, sibling] = [new, sibling].map(|it| recovered(&it, 1, true));
    let deliver_until = |height| {
        new.save_progress(&Webhook { cursor: at(height), ..new.get("a").unwrap() }).unwrap();
    };
    let state = || {
        let webhook = sibling.get("a").unwrap();
        (webhook.cursor, webhook.unreported_cut, webhook.pass.doubtful_from)
    };
    deliver_until(12);
    assert_eq!(state(), (at(12), None, Some(at(9))), "the old epoch's 28 is not newer");
    sibling.acknowledge_cut().unwrap();
    assert_eq!(state(), (at(9), Some(at(9)), None));
    deliver_until(10);
    sibling.acknowledge_cut().unwrap();
    assert_eq!(state(), (at(10), None, None));
}

#[test]
fn progress_without_an_epoch_belongs_to_the_epoch_of_its_write() {
    let (_directory, [store, ..]) = nodes();
    store.add(&webhook("a"), 1, None).unwrap();
    let released = |values: &mut crate::store::Values| {
        values.insert("a/progress/1".into(), json!({ "cursor": "28-0" }));
        Ok::<_, crate::store::StoreError>(())
    };
    store.member_store.change(SECTION, released).unwrap();
    transfer_webhooks(&store.member_store, 1, 3).unwrap();
    let heights = [1, u64::MAX].map(|time_ms| progress(&recovered(&store, time_ms, true), "a").0);
    assert_eq!(heights, [28, 9]);
}

#[test]
fn arrivals_and_the_feed_continue_only_from_the_owner() {
    let feed = Some(FeedOptions { purpose: None, concerns: Vec::new() });
    for added in [Webhook { received: true, ..webhook("a") }, Webhook { feed, ..webhook("a") }] {
        let (_directory, [one, two, _]) = nodes();
        one.add(&added, 1, None).unwrap();
        save(&one, "a", 3, None);
        save(&two, "a", 8, Some(9));
        assert_eq!(progress(&two, "a"), (3, None));
    }
}

#[test]
fn a_restored_node_takes_over_the_webhooks_of_the_old_node_only() {
    let (_directory, [old, other, new]) = nodes();
    old.add(&Webhook { received: true, ..webhook("a") }, 2, None).unwrap();
    other.add(&Webhook { creator: 2, ..webhook("b") }, 2, None).unwrap();
    save(&old, "a", 4, Some(5));
    transfer_webhooks(&new.member_store, 1, 3).unwrap();
    assert_eq!(Vec::from_iter(new.all().iter().map(|it| (it.creator, it.owner))), [(1, 3), (2, 2)]);
    assert_eq!(progress(&new, "a"), (4, Some(5)));
}

#[test]
fn an_old_file_is_migrated_only_if_it_is_private() {
    let directory = tempfile::tempdir().unwrap();
    let key = FileKey::new(&[1; 32]);
    let file = directory.path().join("webhooks.json");
    json_file::replace(&file, &key.encrypt(&json!([old_entry("a")]).to_string())).unwrap();
    let member_store = MemberStore::open(directory.path(), Some(key)).unwrap();
    fs::set_permissions(&file, fs::Permissions::from_mode(0o604)).unwrap();
    assert!(member_store.migrate_webhooks(&file, 1).unwrap_err().to_string().contains("chmod 600"));
    fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).unwrap();
    member_store.migrate_webhooks(&file, 1).unwrap();
    assert!(!file.exists());
    assert_eq!(json!(access(&member_store, 1).all()), json!([webhook("a")]));
}

#[test]
fn an_old_file_with_an_invalid_secret_is_refused() {
    let expired = json!({ "secret": "whsec_AAAA", "until_ms": 1 });
    for (field, value) in [("secret", json!("whsec_AAAA")), ("previous", expired)] {
        let mut invalid = old_entry("b");
        invalid[field] = value;
        let text = json!([old_entry("a"), invalid]).to_string();
        assert_eq!(convert_old_file(&text, 1).unwrap_err(), "webhook b has an invalid secret");
    }
}
