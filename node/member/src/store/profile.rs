//! The facts that each node publishes about itself, and the differences between siblings.
//!
//! The keys of the section are `<field>/<node>`. A node writes only its own keys, with two
//! exceptions: it marks a sibling that runs release 0.5, and it removes the keys of retired nodes.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use precinto_ports::{NodeError, codes};
use precinto_protocol::identity::NodeId;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

use super::{Siblings, StoreError, decode, with_prefix};

pub(super) const SECTION: &str = "nodes";

/// A sibling counts as unreachable once this much time has passed since this node last had all of
/// that sibling's changes.
const UNREACHABLE_AFTER: Duration = Duration::from_secs(15);

/// The data format of this release. Release 0.6 publishes none.
const DATA_FORMAT: u32 = 6;

/// Maximum number of accounts that a problem names for one node.
const MAX_NAMED_ACCOUNTS: usize = 10;

/// The safety settings that spread between a member's nodes: if one node configures such a setting,
/// all nodes enforce it.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Safeguards {
    /// The record types in `records.approval`.
    pub approval: BTreeSet<String>,
    /// The rules in `endorsement.refuse`.
    pub refuse: BTreeSet<String>,
}

/// The description of a node that its siblings receive.
#[derive(Clone, Default)]
pub struct Profile {
    /// The node's own safeguards.
    pub safeguards: Safeguards,
    /// The value of each setting that should be equal at all nodes of a member. A secret appears
    /// as a hash.
    pub settings: BTreeMap<String, String>,
    /// The number of changes that await approval at the node, by record type.
    pub proposals: BTreeMap<String, usize>,
}

impl Siblings {
    /// Stores this node's profile, unless it is unchanged.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub fn publish(&self, profile: &Profile) -> Result<(), StoreError> {
        let enforced_approval = &self.safeguards().approval | &profile.safeguards.approval;
        let unshared_accounts = self.accounts.as_ref().map(|it| it.unshared_names());
        let fields = [
            ("safeguards", json!(profile.safeguards)),
            ("data-format", json!(DATA_FORMAT)),
            ("settings", json!(profile.settings)),
            ("proposals", json!(profile.proposals)),
            ("enforced-approval", json!(enforced_approval)),
            ("unshared-accounts", json!(unshared_accounts.unwrap_or_default())),
        ];
        self.store.change(SECTION, |values| {
            values.extend(fields.map(|(field, value)| (format!("{field}/{}", self.node), value)));
            values.remove(&format!("outdated/{}", self.node));
            Ok(())
        })
    }

    /// Removes the profiles of retired nodes, once every active sibling has published a profile or
    /// runs release 0.5, which publishes none. A replaced node's safeguards thus stay in force
    /// until its successor has published its own.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub fn remove_retired_profiles(&self) -> Result<(), StoreError> {
        if !self.active().into_iter().all(|node| self.has_profile(node) || self.is_outdated(node)) {
            return Ok(());
        }
        let retired = self.state.borrow().retired.clone();
        self.store.change(SECTION, |values| {
            values.retain(|key, _| !retired.iter().any(|node| key.ends_with(&format!("/{node}"))));
            Ok(())
        })
    }

    /// Records that a sibling runs release 0.5 or earlier, which has no member store.
    ///
    /// # Errors
    /// If the store cannot be written.
    pub fn mark_outdated(&self, node: NodeId) -> Result<(), StoreError> {
        self.state.send_modify(|state| {
            state.awaited.remove(&node);
        });
        self.store.change(SECTION, |values| {
            values.insert(format!("outdated/{node}"), true.into());
            Ok(())
        })
    }

    /// Whether a sibling ran release 0.5 or earlier when it was last reached.
    pub fn is_outdated(&self, node: NodeId) -> bool {
        self.field("outdated", node) == Some(true)
    }

    /// Fails unless every sibling is known to run release 0.7 or later. `consequence` completes the
    /// error's message.
    ///
    /// # Errors
    /// `sibling-outdated`.
    pub fn check_release(&self, consequence: &str) -> Result<(), NodeError> {
        let is_older = |node: &NodeId| !self.has_present_format(*node);
        let Some(node) = self.active().into_iter().find(is_older) else { return Ok(()) };
        let message = format!(
            "node {node} of this member has not reported release 0.7 or later, and an earlier release {consequence}"
        );
        Err(NodeError::new(codes::SIBLING_OUTDATED, message))
    }

    /// Whether a sibling is known to run release 0.7 or later.
    pub fn has_present_format(&self, node: NodeId) -> bool {
        !self.is_outdated(node) && self.field::<u32>("data-format", node).is_some()
    }

    /// Whether a node has ever published its profile, which no node of release 0.5 does.
    pub fn has_profile(&self, node: NodeId) -> bool {
        self.field::<Safeguards>("safeguards", node).is_some()
    }

    fn field<T: DeserializeOwned>(&self, field: &str, node: NodeId) -> Option<T> {
        decode(&self.store.read(SECTION), &format!("{field}/{node}"))
    }

    /// Returns the union of the siblings' safeguards, including those of unreachable siblings.
    pub fn safeguards(&self) -> Safeguards {
        let mut by_node = with_prefix::<Safeguards>(&self.store.read(SECTION), "safeguards/");
        by_node.remove(&self.node.to_string());
        let mut union = Safeguards::default();
        for Safeguards { approval, refuse } in by_node.into_values() {
            union.approval.extend(approval);
            union.refuse.extend(refuse);
        }
        union
    }

    /// Returns a sibling that would still file records of this type without approval, because it
    /// has been offline since approval was switched on.
    pub fn unaware_of_approval(&self, record_type: &str) -> Option<NodeId> {
        let is_unaware = |node: &NodeId| {
            let enforced: Option<BTreeSet<String>> = self.field("enforced-approval", *node);
            enforced.is_some_and(|types| !types.contains(record_type)) && !self.is_outdated(*node)
        };
        self.active().into_iter().find(is_unaware)
    }

    /// Returns the last known number of proposals of a record type at each sibling that has some.
    /// If any node requires approval for the type, every unreachable sibling is included too.
    pub fn proposal_counts(&self, record_type: &str) -> BTreeMap<NodeId, usize> {
        let safeguards = with_prefix::<Safeguards>(&self.store.read(SECTION), "safeguards/");
        let needs_approval = safeguards.values().any(|it| it.approval.contains(record_type));
        let count_at = |node| {
            let counts: BTreeMap<String, usize> = self.field("proposals", node).unwrap_or_default();
            let count = counts.get(record_type).copied().unwrap_or(0);
            (count > 0 || (needs_approval && self.is_unreachable(node))).then_some((node, count))
        };
        self.active().into_iter().filter_map(count_at).collect()
    }

    /// Whether a sibling has stopped exchanging updates. A sibling that runs release 0.5 never
    /// exchanges any, and does not count as unreachable.
    pub fn is_unreachable(&self, node: NodeId) -> bool {
        let is_silent = self.state.borrow().links.get(&node).is_some_and(|link| {
            link.complete_at
                .map_or(link.failed.is_some(), |time| time.elapsed() > UNREACHABLE_AFTER)
        });
        is_silent && !self.is_outdated(node)
    }

    /// Returns the names of the accounts that a node created under an earlier release, and has not
    /// shared with its siblings yet.
    pub fn unshared_accounts(&self, node: NodeId) -> Vec<String> {
        self.field("unshared-accounts", node).unwrap_or_default()
    }

    /// Describes the ways in which a sibling might respond differently from this node.
    pub fn differences(&self) -> Vec<String> {
        let links = self.state.borrow().links.clone();
        let mut differences = Vec::new();
        if links.is_empty() {
            return differences;
        }
        for &node in links.keys() {
            if self.is_outdated(node) {
                differences.push(format!("node {node} runs release 0.5 or earlier, so it shares no accounts, revocations or safeguards"));
            } else if self.is_unreachable(node) {
                differences.push(format!("node {node} cannot be reached, so the two nodes may lack each other's latest decisions"));
            }
            if self.has_profile(node) && !self.is_outdated(node) && !self.has_present_format(node) {
                differences.push(format!("node {node} runs release 0.6, so a conflicting change can enable a disabled account or restore its roles: upgrade that node, and check `precinto user list`"));
            }
            if let Some(names) = self.unequal_settings(node).filter(|it| !it.is_empty()) {
                differences.push(format!("node {node} has other values for {}", names.join(", ")));
            }
        }
        for node in std::iter::once(self.node).chain(links.into_keys()) {
            let mut names = self.unshared_accounts(node);
            if names.len() > MAX_NAMED_ACCOUNTS {
                let omitted = names.split_off(MAX_NAMED_ACCOUNTS);
                names.push(format!("and {} more", omitted.len()));
            }
            if !names.is_empty() {
                differences
                    .push(format!("node {node} has unshared accounts: {}", names.join(", ")));
            }
        }
        differences
    }

    fn unequal_settings(&self, node: NodeId) -> Option<Vec<String>> {
        let mut own: BTreeMap<String, String> = self.field("settings", self.node)?;
        let other: BTreeMap<String, String> = self.field("settings", node)?;
        own.retain(|name, value| other.get(name).is_some_and(|other_value| other_value != value));
        Some(own.into_keys().collect())
    }
}

/// Describes received changes of safeguards for the audit trail.
pub(super) fn describe_changes(changes: &[(&str, Option<&Value>)]) -> Vec<Value> {
    let describe = |(key, value): &(&str, Option<&Value>)| {
        Some(json!({ "node": key.strip_prefix("safeguards/")?, "safeguards": value }))
    };
    changes.iter().filter_map(describe).collect()
}
