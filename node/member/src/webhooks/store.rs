//! The webhooks in the member store.
//!
//! | Key | Value |
//! |---|---|
//! | `<id>` | The webhook as it was created, without its secret |
//! | `<id>/secrets` | The current secret and the previous one |
//! | `<id>/owner` | The node that normally delivers, unless that is the creator |
//! | `<id>/progress/<node>` | The progress of one node's deliveries |
//!
//! A webhook exists only while the key `<id>` does. Deliveries and rotations never write that key,
//! so they cannot bring back a webhook that another node has removed.
//!
//! Each node writes only its own progress key, so a sibling cannot overwrite it with an older
//! position. A node's cursor therefore never moves back to a delivery id that the node has already
//! used.

use precinto_ports::Cursor;
use precinto_protocol::identity::NodeId;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::webhook::{PreviousSecret, Webhook, cursor_text};
use crate::{
    clock::now_ms,
    store::{MemberStore, StoreError, Values, decode, with_prefix},
};

/// The section of the member store.
pub(crate) const SECTION: &str = "webhooks";

#[derive(Serialize, Deserialize)]
struct Secrets {
    secret: String,
    previous: Option<PreviousSecret>,
}

/// The fields of a [`Webhook`] that deliveries change.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize)]
struct NodeProgress {
    #[serde(with = "cursor_text")]
    cursor: Cursor,
    #[serde(default, with = "cursor_text::optional")]
    sending_until: Option<Cursor>,
    /// The time at which the receiver returned 410 Gone, which disables the webhook.
    gone_ms: Option<u64>,
}

/// One node's access to the member's webhooks.
#[derive(Clone)]
pub struct Store {
    /// The store that holds the webhooks.
    pub member_store: MemberStore,
    /// The node whose progress is read and written.
    pub node: NodeId,
}

impl Store {
    /// Returns all webhooks, sorted by id.
    pub fn all(&self) -> Vec<Webhook> {
        let values = self.member_store.read(SECTION);
        ids(&values).filter_map(|id| read(&values, id, self.node)).collect()
    }

    /// Returns the webhook with this id.
    pub fn get(&self, id: &str) -> Option<Webhook> {
        read(&self.member_store.read(SECTION), id, self.node)
    }

    /// Adds a webhook. Returns `false` if there are already `max` webhooks.
    pub fn add(&self, webhook: &Webhook, max: usize) -> Result<bool, StoreError> {
        self.member_store.change(SECTION, |values| {
            let has_capacity = ids(values).count() < max;
            if has_capacity {
                values.extend(to_entries(webhook));
            }
            Ok(has_capacity)
        })
    }

    /// Removes a webhook. Returns `false` if no webhook has this id.
    pub fn remove(&self, id: &str) -> Result<bool, StoreError> {
        self.member_store.change(SECTION, |values| {
            let exists = ids(values).any(|it| it == id);
            values.retain(|key, _| key.split('/').next() != Some(id));
            Ok(exists)
        })
    }

    /// Replaces a webhook's secret. The old secret also signs until `until_ms`. Returns `false` if
    /// no webhook has this id.
    pub fn rotate_secret(
        &self,
        id: &str,
        new_secret: &str,
        until_ms: u64,
    ) -> Result<bool, StoreError> {
        self.member_store.change(SECTION, |values| {
            let Some(Webhook { secret, .. }) = read(values, id, self.node) else {
                return Ok(false);
            };
            let previous = (until_ms > now_ms()).then_some(PreviousSecret { secret, until_ms });
            values.insert(
                format!("{id}/secrets"),
                json!(Secrets { secret: new_secret.into(), previous }),
            );
            Ok(true)
        })
    }

    /// Returns the secrets that sign a webhook's deliveries now.
    pub fn secrets(&self, id: &str) -> Vec<String> {
        self.get(id).iter().flat_map(|it| it.secrets(now_ms())).cloned().collect()
    }

    /// Stores this node's progress with a webhook, unless the webhook was removed.
    pub fn save_progress(&self, webhook: &Webhook) -> Result<(), StoreError> {
        self.member_store.change(SECTION, |values| {
            if values.contains_key(&webhook.id) {
                values.extend([progress_entry(webhook, self.node)]);
            }
            Ok(())
        })
    }
}

fn ids(values: &Values) -> impl Iterator<Item = &String> {
    values.keys().filter(|key| !key.contains('/'))
}

/// Returns a webhook with the position from which `node` would continue it.
fn read(values: &Values, id: &str, node: NodeId) -> Option<Webhook> {
    let Secrets { secret, previous } = decode(values, &format!("{id}/secrets"))?;
    let created: Webhook = decode(values, id)?;
    let owner = decode(values, &format!("{id}/owner")).unwrap_or(created.creator);
    let mut by_node = with_prefix::<NodeProgress>(values, &format!("{id}/progress/"));
    let gone_ms = by_node.values().find_map(|progress| progress.gone_ms);
    // Only ledger events have the same positions at all nodes. For any other webhook, only the
    // progress of its owner node counts.
    if !created.has_ledger_events() {
        by_node.retain(|other_node, _| *other_node == owner.to_string());
    }
    let cursor = by_node.values().map(|progress| progress.cursor).max().unwrap_or(created.cursor);
    let own_progress = by_node.get(&node.to_string());
    let sending_until = own_progress.and_then(|it| it.sending_until).filter(|end| *end >= cursor);
    let webhook = Webhook { secret, previous, cursor, sending_until, gone_ms, owner, ..created };
    Some(webhook).filter(Webhook::has_valid_secrets)
}

fn progress_entry(webhook: &Webhook, node: NodeId) -> (String, Value) {
    let &Webhook { cursor, sending_until, gone_ms, .. } = webhook;
    (
        format!("{}/progress/{node}", webhook.id),
        json!(NodeProgress { cursor, sending_until, gone_ms }),
    )
}

fn to_entries(webhook: &Webhook) -> [(String, Value); 3] {
    let mut created = webhook.clone();
    let secrets =
        Secrets { secret: std::mem::take(&mut created.secret), previous: created.previous.take() };
    [
        (webhook.id.clone(), json!(created)),
        (format!("{}/secrets", webhook.id), json!(secrets)),
        progress_entry(webhook, webhook.creator),
    ]
}

/// Converts the text of the file in which releases up to 0.5 kept the webhooks of `node`.
pub(crate) fn convert_old_file(text: &str, node: NodeId) -> Result<Values, String> {
    let webhooks: Vec<Webhook> = serde_json::from_str(text).map_err(|error| error.to_string())?;
    if let Some(invalid) = webhooks.iter().find(|it| !it.has_valid_secrets()) {
        return Err(format!("webhook {} has an invalid secret", invalid.id));
    }
    Ok(webhooks.into_iter().flat_map(|it| to_entries(&Webhook { creator: node, ..it })).collect())
}

/// Hands the webhooks of `old_node` to `new_node`, which is being restored from the files of
/// `old_node`.
///
/// # Errors
/// If the store cannot be written.
pub fn transfer_webhooks(
    store: &MemberStore,
    old_node: NodeId,
    new_node: NodeId,
) -> Result<(), StoreError> {
    let webhooks = Store { member_store: store.clone(), node: old_node }.all();
    store.change(SECTION, |values| {
        for webhook in webhooks.iter().filter(|it| it.owner == old_node) {
            values.extend([
                (format!("{}/owner", webhook.id), new_node.into()),
                progress_entry(webhook, new_node),
            ]);
        }
        Ok(())
    })
}

/// Describes, for the audit trail, the changes of webhooks that a sibling sent. URLs and secrets
/// are omitted.
pub(crate) fn describe_changes(changes: &[(&str, Option<&Value>)]) -> Vec<Value> {
    let decisions = changes.iter().filter(|(key, _)| !key.contains("/progress/"));
    decisions.map(|(key, value)| json!({ "webhook": key, "removed": value.is_none() })).collect()
}
