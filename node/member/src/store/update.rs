//! The update that siblings send each other, as a request and as its reply.
//!
//! Each process numbers the entries of its store in the order in which it got them. An update
//! carries the next page of entries that the receiver has not confirmed. It also confirms the
//! entries that the sender has got from the receiver. After a restart of either node, both nodes
//! send all their entries again, from number 0. The protocol therefore tolerates lost, repeated and
//! reordered updates, and a node restored from any backup.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::DAY_MS,
    identity::{NodeId, Role},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{
    Siblings,
    files::Page,
    profile,
    section::{Entry, Section},
};
use crate::{
    accounts,
    audit::{Act, Kind},
    clock::now_ms,
    webhooks,
};

/// Maximum number of changes in one line of the audit trail, whose lines have a limited length.
const CHANGES_PER_LINE: usize = 10;

/// Limit on how far a received entry's time may be in the future: a thousand years. No wrong clock
/// gets that far, and a later write of the key always remains possible.
const MAX_TIME_AHEAD_MS: u64 = 1000 * 365 * DAY_MS;

#[derive(Serialize, Deserialize)]
struct Update {
    /// The sender's *run*: a random id of its process, which changes at every restart.
    sender_run: u64,
    /// Whether the sender is up to date with the ledger.
    is_ready: bool,
    /// The run of the receiver to which `received` refers.
    receiver_run: u64,
    /// The sender has the receiver's entries up to this sequence number.
    received: u64,
    page: Page,
    /// The sender's [unconfirmed webhooks](crate::webhooks::RestoredWebhooks). Release 0.6 has
    /// none.
    #[serde(default)]
    restored_webhooks: BTreeSet<String>,
}

type UpdateError = Box<dyn std::error::Error + Send + Sync>;

impl Siblings {
    /// Returns the next update for a node; `None` unless that node is an active sibling.
    pub fn update_for(&self, node: NodeId) -> Option<Vec<u8>> {
        let link = *self.state.borrow().links.get(&node)?;
        let is_ready = self.state.borrow().is_ready;
        let update = Update {
            sender_run: self.run,
            is_ready,
            receiver_run: link.run,
            received: link.received,
            page: self.store.page(link.confirmed),
            // Read this list last, so that it covers all entries that the update carries or
            // confirms.
            restored_webhooks: self.store.restored_webhooks().ids(),
        };
        Some(serde_json::to_vec(&update).expect("an update serializes to JSON"))
    }

    /// Applies a sibling's update. Returns whether both nodes now have all of each other's entries.
    ///
    /// # Errors
    /// If the sender is no active sibling, the update is malformed, or it cannot be stored.
    pub fn receive(&self, sender: NodeId, update: &[u8]) -> Result<bool, UpdateError> {
        self.apply(sender, update, None)
    }

    /// Like [`Siblings::receive`], for the reply to a request that this node sent at `asked_at`.
    pub fn receive_reply(
        &self,
        sender: NodeId,
        update: &[u8],
        asked_at: Instant,
    ) -> Result<bool, UpdateError> {
        self.apply(sender, update, Some(asked_at))
    }

    fn apply(
        &self,
        sender: NodeId,
        update: &[u8],
        asked_at: Option<Instant>,
    ) -> Result<bool, UpdateError> {
        if !self.active().contains(&sender) {
            return Err("the sender is not an active node of this member".into());
        }
        let update: Update = serde_json::from_slice(update)?;
        let Page { after, until, is_last, sections } = update.page;
        let known_webhooks = self.store.read(webhooks::SECTION);
        let unknown =
            update.restored_webhooks.iter().filter(|id| !known_webhooks.contains_key(*id));
        let arriving = sections.get(webhooks::SECTION).map_or(&[][..], Vec::as_slice);
        let is_arriving = |id: &&String| {
            arriving.iter().any(|entry| entry.content.as_ref().is_some_and(|(key, _)| key == *id))
        };
        self.store
            .restored_webhooks()
            .change(|ids| ids.extend(unknown.filter(is_arriving).cloned()))?;
        for (name, mut entries) in sections {
            let _guard = self.receive_lock.lock();
            let section = self.store.section(&name);
            entries.retain(|entry| is_acceptable(&section, entry));
            // If the audit trail cannot be written, apply only the revocations, which are safe
            // because they only take access away.
            let audit_result = self.audit(sender, &name, &entries);
            entries.retain(|entry| audit_result.is_ok() || is_revocation(&section, entry));
            self.store.merge(&name, entries)?;
            if let Some(accounts) = self.accounts.as_ref().filter(|_| name == accounts::SECTION) {
                accounts.reload()?;
            }
            audit_result?;
        }
        let mut are_in_sync = false;
        self.state.send_modify(|state| {
            let Some(link) = state.links.get_mut(&sender) else { return };
            if link.run != update.sender_run {
                link.run = update.sender_run;
                link.received = 0;
                link.confirmed = 0;
            }
            if update.receiver_run == self.run {
                link.confirmed = update.received;
            }
            // If the sender does not know yet that this node has restarted, its page starts after
            // entries that this process has not received. Such a page must not advance `received`.
            let is_contiguous = after <= link.received;
            if is_contiguous {
                link.received = link.received.max(until);
            }
            if is_contiguous && is_last {
                link.complete_at = Some(Instant::now());
                link.doubted_at.take_if(|it| asked_at >= Some(*it));
                link.sound_until = link.sound_until.max(asked_at);
                link.broken_checks = 0;
                state.awaited.remove(&sender);
                are_in_sync = link.confirmed >= self.store.sequence();
            }
            if update.is_ready {
                link.ready_at = Instant::now();
            }
            link.failed = None;
        });
        if are_in_sync {
            let is_unconfirmed = |id: &String| update.restored_webhooks.contains(id);
            self.store.restored_webhooks().change(|ids| ids.retain(is_unconfirmed))?;
        }
        Ok(are_in_sync)
    }

    /// Writes to the audit trail the changes that `entries` would make to this node's store.
    /// Accounts and webhooks grant access, so each of their changes is described. Other keys can be
    /// personal data, and are only counted.
    fn audit(&self, sender: NodeId, name: &str, entries: &[Entry]) -> Result<(), UpdateError> {
        let section = self.store.section(name);
        let new_entries = entries.iter().filter(|entry| section.is_superseded_by(entry));
        let changes = Vec::from_iter(new_entries.filter_map(|entry| {
            Some((section.key_of(entry)?.as_str(), entry.content.as_ref().map(|(_, value)| value)))
        }));
        let descriptions: Vec<Value> = match name {
            _ if changes.is_empty() => return Ok(()),
            accounts::SECTION => accounts::describe_changes(&section.values, &changes),
            webhooks::SECTION => webhooks::describe_changes(&changes),
            profile::SECTION => profile::describe_changes(&changes),
            _ => vec![json!({ "entries": changes.len() })],
        };
        for line in descriptions.chunks(CHANGES_PER_LINE) {
            self.trail.record(Act {
                time_ms: now_ms(),
                request: String::new(),
                kind: Kind::Account,
                account: format!("node {sender}"),
                roles: [Role::Node].into(),
                route: "replication".into(),
                asked: json!({ "section": name, "changes": line }),
                height: None,
                epoch: None,
                results: None,
            })?;
        }
        Ok(())
    }
}

/// Returns false for the entries that only a compromised sibling sends: the deletion of a
/// revocation, and a write dated so far in the future that nobody could replace it.
fn is_acceptable(section: &Section, entry: &Entry) -> bool {
    (entry.content.is_some() || !is_revocation(section, entry))
        && entry.time_ms < now_ms() + MAX_TIME_AHEAD_MS
}

/// Whether an entry concerns the revocation of a token, or the erasure of an account.
fn is_revocation(section: &Section, entry: &Entry) -> bool {
    let prefixes = [accounts::REVOCATION_PREFIX, accounts::MARKER_PREFIX];
    section.key_of(entry).is_some_and(|key| prefixes.iter().any(|it| key.starts_with(it)))
}
