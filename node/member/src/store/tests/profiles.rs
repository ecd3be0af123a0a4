//! Tests of the profiles that nodes publish, and of the differences that siblings derive from them.

use super::*;

fn requiring_approval(record_types: &[&str]) -> Profile {
    let mut profile = Profile::default();
    profile.safeguards.approval.extend(record_types.iter().map(|it| it.to_string()));
    profile
}

/// Publishes the profile of the node `id` directly into the store of `node`.
fn publish_as(node: &Node, id: u64, profile: &Profile) {
    Siblings { node: id, accounts: None, ..node.siblings.clone() }.publish(profile).unwrap();
}

#[test]
fn safeguards_are_the_union_of_those_of_the_siblings() {
    let node = Node::new(0, &[]);
    for (id, name) in [(0, "own"), (1, "aeo"), (2, "model")] {
        let mut profile = requiring_approval(&[name]);
        profile.safeguards.refuse.insert(format!("rule-{id}"));
        publish_as(&node, id, &profile);
    }
    assert_eq!(
        json!(node.siblings.safeguards()),
        json!({ "approval": ["aeo", "model"], "refuse": ["rule-1", "rule-2"] })
    );
}

#[test]
fn a_sibling_is_aware_of_its_own_and_of_received_approvals() {
    let node = Node::new(0, &[]);
    publish_as(&node, 0, &requiring_approval(&["both", "received"]));
    publish_as(&node, 1, &requiring_approval(&["both", "own"]));
    let unaware =
        || ["both", "received", "own", "new"].map(|it| node.siblings.unaware_of_approval(it));
    assert_eq!(unaware(), [None, None, None, Some(1)]);
    node.siblings.mark_outdated(1).unwrap();
    assert_eq!(unaware(), [None; 4]);
}

#[test]
fn an_outdated_sibling_is_not_awaited_and_is_current_again_with_its_first_profile() {
    let node = Node::new(0, &[]);
    let state = |id| (node.siblings.is_outdated(id), node.siblings.has_profile(id));
    node.siblings.expect(vec![1]);
    node.siblings.mark_outdated(1).unwrap();
    assert!(!node.siblings.is_starting());
    assert_eq!([1, 2].map(state), [(true, false), (false, false)]);
    publish_as(&node, 1, &Profile::default());
    assert_eq!(state(1), (false, true));
}

#[test]
fn only_the_profiles_of_retired_nodes_are_removed() {
    let node = Node::new(0, &[]);
    for id in [1, 11] {
        publish_as(&node, id, &Profile::default());
    }
    node.siblings.set_nodes(&[2, 11].into(), [1].into(), true);
    node.siblings.mark_outdated(2).unwrap();
    node.siblings.remove_retired_profiles().unwrap();
    assert_eq!([1, 11].map(|id| node.siblings.has_profile(id)), [false, true]);
}

#[test]
fn a_sibling_is_unreachable_after_a_failed_first_contact_or_fifteen_silent_seconds() {
    let [one, other] = [0, 1].map(|id| Node::new(id, &[]));
    assert!(!one.siblings.is_unreachable(1));
    one.siblings.record_failure(1, 0);
    assert!(one.siblings.is_unreachable(1));
    other.send_to(&one);
    one.siblings.record_failure(1, 0);
    for (seconds, expected) in [(10, false), (16, true)] {
        let complete_at = Some(tokio::time::Instant::now() - Duration::from_secs(seconds));
        one.siblings
            .state
            .send_modify(|it| it.links.get_mut(&1).unwrap().complete_at = complete_at);
        assert_eq!(one.siblings.is_unreachable(1), expected);
    }
    one.siblings.mark_outdated(1).unwrap();
    assert!(!one.siblings.is_unreachable(1));
}

#[test]
fn an_unreachable_sibling_may_have_proposals_of_a_type_that_needs_approval() {
    let node = Node::new(0, &[]);
    let proposals = [("aeo".into(), 3), ("model".into(), 2)].into();
    publish_as(&node, 1, &Profile { proposals, ..requiring_approval(&["aeo"]) });
    assert_eq!(node.siblings.proposal_counts("aeo"), [(1, 3)].into());
    node.siblings.record_failure(2, 0);
    assert_eq!(node.siblings.proposal_counts("aeo"), [(1, 3), (2, 0)].into());
    assert_eq!(node.siblings.proposal_counts("model"), [(1, 2)].into());
}

#[test]
fn differences_name_unreachable_and_outdated_siblings_and_unequal_settings() {
    let node = Node::new(0, &[]);
    let publish = |id, settings| {
        let settings = serde_json::from_value(settings).unwrap();
        publish_as(&node, id, &Profile { settings, ..Profile::default() });
    };
    publish(0, json!({ "a": "1", "b": "1", "c": "1", "only-here": "1" }));
    publish(1, json!({ "a": "1" }));
    assert!(node.siblings.differences().is_empty());
    publish(1, json!({ "a": "2", "b": "1", "c": "2", "only-there": "1" }));
    node.siblings.record_failure(1, 0);
    node.siblings.mark_outdated(2).unwrap();
    assert_eq!(
        node.siblings.differences(),
        [
            "node 1 cannot be reached, so the two nodes may lack each other's latest decisions",
            "node 1 has other values for a, c",
            "node 2 runs release 0.5 or earlier, so it shares no accounts, revocations or safeguards",
        ]
    );
}

#[test]
fn a_sibling_of_release_0_6_is_a_difference() {
    let node = Node::new(0, &[]);
    publish_as(&node, 1, &Profile::default());
    let remove = |values: &mut Values| Ok::<_, StoreError>(values.remove("data-format/1"));
    node.siblings.store.change("nodes", remove).unwrap();
    let [difference] = &node.siblings.differences()[..] else { panic!("one difference") };
    assert!(
        difference.starts_with("node 1 runs release 0.6, so a conflicting change"),
        "{difference}"
    );
}

#[test]
fn at_most_ten_unshared_accounts_are_named_and_only_if_the_node_has_siblings() {
    for (count, ending) in [(10, ""), (12, ", and 2 more")] {
        let accounts = Vec::from_iter(('a'..).take(count).map(|name| account(&name.to_string()).0));
        let node = Node::new(0, &accounts);
        node.siblings.publish(&Profile::default()).unwrap();
        let expected =
            format!("node 0 has unshared accounts: a, b, c, d, e, f, g, h, i, j{ending}");
        assert_eq!(node.siblings.differences(), [expected]);
        node.siblings.set_nodes(&[].into(), [].into(), true);
        assert!(node.siblings.differences().is_empty());
    }
}
