//! The webhooks in the member store.
//!
//! | Key | Value |
//! |---|---|
//! | `<id>` | The webhook as it was created, without its secret |
//! | `<id>/secrets` | The current secret and the previous one |
//! | `<id>/owner` | The node that normally delivers, unless that is the creator |
//! | `<id>/acknowledged/<epoch>` | Present if an admin has requested the epoch's events again |
//! | `<id>/progress/<node>` | The progress of one node's deliveries |
//! | `request/<digest>` | A [request](requests) that has added a webhook or rotated a secret |
//!
//! A webhook exists only while the key `<id>` does. Deliveries and rotations never write that key,
//! so they cannot bring back a webhook that another node has removed.
//!
//! Each node writes only its own progress key, so a sibling cannot overwrite it with an older
//! position. A node's cursor therefore never moves back to a delivery id that the node has already
//! used.

use precinto_ports::{Cursor, Epochs};
use precinto_protocol::identity::NodeId;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    signature,
    webhook::{Pass, PreviousSecret, Webhook, cursor_text},
};
use crate::{
    clock::now_ms,
    store::{KeyedRequest, MemberStore, StoreError, Values, decode, requests, with_prefix},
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
    /// The epoch of the [`Pass`]. Releases up to 0.6 did not store it.
    epoch: Option<u32>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_repetition: bool,
    #[serde(default, with = "cursor_text::optional")]
    doubtful_from: Option<Cursor>,
}

/// The reason why a webhook was not added or changed.
#[derive(Debug, thiserror::Error)]
pub enum ChangeError {
    /// The member has the maximum number of webhooks.
    #[error("this member already has the maximum of {0} webhooks")]
    TooMany(usize),
    /// No webhook has this id.
    #[error("no webhook has the id {0:?}")]
    Unknown(String),
    /// An earlier request with the same idempotency key has added the webhook, which is removed.
    #[error("the first request with this key has added the webhook {0}, which is now removed")]
    Removed(String),
    /// The idempotency key belongs to another request.
    #[error("the idempotency key belongs to another request")]
    KeyReused,
    /// The store cannot be written.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// One node's access to the member's webhooks.
#[derive(Clone)]
pub struct Store {
    /// The store that holds the webhooks.
    pub member_store: MemberStore,
    /// The node whose progress is read and written.
    pub node: NodeId,
    /// The channel's epochs. A position from an earlier epoch is read as at most that epoch's cut.
    pub epochs: Epochs,
}

impl Store {
    /// Returns all webhooks, sorted by id.
    pub fn all(&self) -> Vec<Webhook> {
        let values = self.member_store.read(SECTION);
        ids(&values).filter_map(|id| self.read(&values, id)).collect()
    }

    /// Returns the webhook with this id.
    pub fn get(&self, id: &str) -> Option<Webhook> {
        self.read(&self.member_store.read(SECTION), id)
    }

    /// Adds a webhook, unless the member already has `max` webhooks. If an earlier attempt of
    /// `request` has added a webhook with this id, returns that webhook instead.
    pub fn add(
        &self,
        webhook: &Webhook,
        max: usize,
        request: Option<KeyedRequest>,
    ) -> Result<Option<Webhook>, ChangeError> {
        self.member_store.change(SECTION, |values| {
            let is_repetition = first_attempt_ms(request, values)?.is_some();
            match self.read(values, &webhook.id) {
                Some(earlier) => Ok(Some(earlier)),
                None if is_repetition => Err(ChangeError::Removed(webhook.id.clone())),
                None if ids(values).count() >= max => Err(ChangeError::TooMany(max)),
                None => {
                    values.extend(to_entries(webhook));
                    Ok(None)
                }
            }
        })
    }

    /// Removes a webhook. Returns `false` if no webhook has this id.
    pub fn remove(&self, id: &str) -> Result<bool, StoreError> {
        self.member_store.change(SECTION, |values| {
            let exists = ids(values).any(|it| it == id);
            values.retain(|key, _| {
                key.starts_with(requests::PREFIX) || key.split('/').next() != Some(id)
            });
            Ok(exists)
        })
    }

    /// Replaces a webhook's secret, unless an earlier attempt of `request` has done so. The old
    /// secret also signs for `overlap_ms`. Returns the present secret, and the end of the overlap.
    pub fn rotate_secret(
        &self,
        id: &str,
        overlap_ms: u64,
        request: Option<KeyedRequest>,
    ) -> Result<(String, u64), ChangeError> {
        self.member_store.change(SECTION, |values| {
            let first_ms = first_attempt_ms(request, values)?;
            let Webhook { secret, previous, .. } =
                self.read(values, id).ok_or_else(|| ChangeError::Unknown(id.into()))?;
            if let Some(first_ms) = first_ms {
                return Ok((secret, previous.map_or(first_ms, |it| it.until_ms)));
            }
            let new_secret = signature::next_secret(&secret, request);
            let until_ms = now_ms() + overlap_ms;
            let previous = (overlap_ms > 0).then_some(PreviousSecret { secret, until_ms });
            values.insert(
                format!("{id}/secrets"),
                json!(Secrets { secret: new_secret.clone(), previous }),
            );
            Ok((new_secret, until_ms))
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

    /// Makes every webhook whose receiver may ignore the present pass start again at the cut.
    pub fn acknowledge_cut(&self) -> Result<(), StoreError> {
        self.member_store.change(SECTION, |values| {
            let webhooks = ids(values).filter_map(|id| self.read(values, id));
            let doubtful = webhooks.filter(|it| it.pass.doubtful_from.is_some());
            let entries =
                Vec::from_iter(doubtful.map(|it| (self.acknowledged(&it.id), json!(true))));
            values.extend(entries);
            Ok(())
        })
    }

    fn acknowledged(&self, id: &str) -> String {
        format!("{id}/acknowledged/{}", self.epochs.current)
    }

    /// Returns a webhook with the position from which this node would continue it.
    fn read(&self, values: &Values, id: &str) -> Option<Webhook> {
        let Secrets { secret, previous } = decode(values, &format!("{id}/secrets"))?;
        let created: Webhook = decode(values, id)?;
        let owner = decode(values, &format!("{id}/owner")).unwrap_or(created.creator);
        let prefix = format!("{id}/progress/");
        let by_node = with_prefix::<NodeProgress>(values, &prefix);
        let gone_ms = by_node.values().find_map(|progress| progress.gone_ms);
        let mut webhook = Webhook { secret, previous, gone_ms, owner, ..created };
        let has_ledger_events = webhook.has_ledger_events();
        let (_, written_ms) = self.member_store.read_with_times(SECTION);
        let position = |(node, progress): (&String, &NodeProgress)| {
            let &NodeProgress { cursor, epoch, is_repetition, doubtful_from, .. } = progress;
            let at_writing = || self.epochs.at_time(written_ms(&format!("{prefix}{node}")));
            let epoch = if has_ledger_events { epoch.unwrap_or_else(at_writing) } else { 0 };
            (Pass { epoch, is_repetition, doubtful_from }, cursor)
        };
        // Only ledger events have the same positions at all nodes. For any other webhook, only the
        // progress of its owner node counts.
        let counted = by_node.iter().filter(|it| has_ledger_events || *it.0 == owner.to_string());
        let counted = Vec::from_iter(counted);
        let positions = counted.iter().copied().map(position);
        if let Some(newest) = positions.max_by_key(|(it, at)| (it.epoch, it.is_repetition, *at)) {
            (webhook.pass, webhook.cursor) = newest;
        }
        let own = counted.into_iter().find(|it| *it.0 == self.node.to_string());
        let own = own.filter(|it| position(*it).0 == webhook.pass);
        webhook.sending_until =
            own.and_then(|it| it.1.sending_until).filter(|end| *end >= webhook.cursor);
        if has_ledger_events {
            self.follow_recoveries(&mut webhook, values.contains_key(&self.acknowledged(id)));
        }
        Some(webhook).filter(Webhook::has_valid_secrets)
    }

    /// Starts the pass that a recovery or an acknowledgement calls for.
    fn follow_recoveries(&self, webhook: &mut Webhook, is_acknowledged: bool) {
        let epoch = self.epochs.current;
        if let Some(cut) = self.epochs.cut_of(webhook.pass.epoch) {
            let from = cut.next_cursor();
            // A lost node may have delivered more than its backup or a sibling knows.
            let mut later_cuts = self.epochs.cuts.iter().skip(webhook.pass.epoch as usize);
            let is_doubtful = webhook.cursor > from || later_cuts.any(|it| it.has_lost_own_node);
            let doubtful_from = webhook.pass.doubtful_from.or(is_doubtful.then_some(from));
            webhook.rewind(from, Pass { epoch, is_repetition: false, doubtful_from });
        }
        if let Some(from) = webhook.pass.doubtful_from.filter(|_| is_acknowledged) {
            webhook.rewind(from, Pass { epoch, is_repetition: true, doubtful_from: None });
        }
    }
}

fn ids(values: &Values) -> impl Iterator<Item = &String> {
    values.keys().filter(|key| !key.contains('/'))
}

/// Records a request, and returns the time of its first attempt if it is a repetition.
fn first_attempt_ms(
    request: Option<KeyedRequest>,
    values: &mut Values,
) -> Result<Option<u64>, ChangeError> {
    request.map_or(Ok(None), |it| it.record(values)).map_err(|_| ChangeError::KeyReused)
}

fn progress_entry(webhook: &Webhook, node: NodeId) -> (String, Value) {
    let &Webhook { cursor, sending_until, gone_ms, pass, .. } = webhook;
    let Pass { epoch, is_repetition, doubtful_from } = pass;
    let epoch = Some(epoch);
    (
        format!("{}/progress/{node}", webhook.id),
        json!(NodeProgress { cursor, sending_until, gone_ms, epoch, is_repetition, doubtful_from }),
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
    let entries = webhooks.into_iter().flat_map(|it| to_entries(&Webhook { creator: node, ..it }));
    let mut values = Values::from_iter(entries);
    // The file has no epoch, so the time of this conversion decides it.
    for fields in values.values_mut().filter_map(Value::as_object_mut) {
        fields.remove("epoch");
    }
    Ok(values)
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
    let epochs = Epochs::default();
    let webhooks = Store { member_store: store.clone(), node: old_node, epochs }.all();
    store.change(SECTION, |values| {
        for webhook in webhooks.iter().filter(|it| it.owner == old_node) {
            values.insert(format!("{}/owner", webhook.id), new_node.into());
            // The progress with ledger events counts for all nodes, and keeps its epoch.
            values
                .extend((!webhook.has_ledger_events()).then(|| progress_entry(webhook, new_node)));
        }
        Ok(())
    })
}

/// Makes the webhooks with private data wait for their [confirmation](super::RestoredWebhooks), in
/// a store that is being restored from a backup. Returns all webhooks that are not disabled.
///
/// # Errors
/// If the list of those webhooks cannot be written.
pub fn hold_private_webhooks(
    store: &MemberStore,
    node: NodeId,
) -> Result<Vec<Webhook>, StoreError> {
    let mut webhooks = Store { member_store: store.clone(), node, epochs: Epochs::default() }.all();
    webhooks.retain(|it| it.gone_ms.is_none());
    let private = webhooks.iter().filter(|it| !it.has_ledger_events());
    store.restored_webhooks().change(|ids| ids.extend(private.map(|it| it.id.clone())))?;
    Ok(webhooks)
}

/// Describes, for the audit trail, the changes of webhooks that a sibling sent. URLs and secrets
/// are omitted.
pub(crate) fn describe_changes(changes: &[(&str, Option<&Value>)]) -> Vec<Value> {
    let decisions = changes
        .iter()
        .filter(|(key, _)| !key.contains("/progress/") && !key.starts_with(requests::PREFIX));
    decisions.map(|(key, value)| json!({ "webhook": key, "removed": value.is_none() })).collect()
}
