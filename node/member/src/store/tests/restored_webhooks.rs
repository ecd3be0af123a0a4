//! Tests of the confirmation of webhooks that a node has from a backup.

use super::*;
use crate::webhooks::{Store, hold_private_webhooks, signature};

fn webhooks(node: &Node) -> Store {
    let member_store = node.siblings.store.clone();
    Store { member_store, node: node.siblings.node, epochs: Default::default() }
}

/// Returns a node with two webhooks for private data and one for the ledger's events.
fn original() -> Node {
    let node = Node::new(0, &[]);
    for (id, received) in [("events", false), ("kept", true), ("removed", true)] {
        let webhook = json!({
            "id": id, "url": "https://example.org/", "topics": [], "received": received,
            "secret": signature::new_secret(), "created_ms": 0, "cursor": "1-0",
        });
        webhooks(&node).add(&serde_json::from_value(webhook).unwrap(), 3, None).unwrap();
    }
    node
}

fn restored(id: u64, backup: &Backup) -> Node {
    let node = Node::restore(id, backup);
    hold_private_webhooks(&node.siblings.store, id).unwrap();
    node
}

fn paused(node: &Node) -> Vec<String> {
    let mut ids = Vec::from_iter(webhooks(node).all().into_iter().map(|it| it.id));
    ids.retain(|id| node.siblings.store.restored_webhooks().contains(id));
    ids
}

#[test]
fn a_sibling_that_was_not_restored_removes_or_confirms_each_webhook() {
    let sibling = original();
    let node = restored(1, &sibling.backup());
    webhooks(&sibling).remove("removed").unwrap();
    let node = Node::open(1, node.directory, now_ms);
    assert_eq!(paused(&node), ["kept", "removed"]);
    node.synchronize(&sibling);
    for node in [&node, &sibling] {
        assert!(paused(node).is_empty());
        assert_eq!(
            Vec::from_iter(webhooks(node).all().into_iter().map(|it| it.id)),
            ["events", "kept"]
        );
    }
}

#[test]
fn neither_a_restored_nor_a_new_sibling_confirms_a_webhook_until_an_admin_does() {
    let backup = original().backup();
    for sibling in [restored(2, &backup), Node::new(2, &[])] {
        let node = restored(1, &backup);
        sibling.synchronize(&node);
        node.synchronize(&sibling);
        assert_eq!([paused(&node), paused(&sibling)], [["kept", "removed"]; 2]);
        node.siblings.store.restored_webhooks().confirm_all().unwrap();
        sibling.synchronize(&node);
        assert!(paused(&node).is_empty() && paused(&sibling).is_empty());
    }
}
