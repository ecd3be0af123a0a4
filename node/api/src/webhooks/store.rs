//! The file of webhooks. It is replaced as a whole, and only its owner may read it because it holds
//! signing secrets.

use std::{
    collections::BTreeMap,
    fs, io,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::signature;
use crate::{FileKey, clock::now_ms, json_file, ports::port::Cursor};

/// A webhook as it is stored.
#[serde_with::skip_serializing_none]
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Webhook {
    /// 16 hexadecimal characters.
    pub(crate) id: String,
    /// The URL to which deliveries are posted.
    pub(crate) url: String,
    /// The topics to deliver; all if empty. A topic that ends with a dot matches as a prefix.
    pub(crate) topics: Vec<String>,
    /// Whether the webhook receives the arrivals of partners' records, instead of the ledger's
    /// events.
    #[serde(default)]
    pub(crate) received: bool,
    /// Present if the webhook receives the feed. `topics` then lists the item types.
    #[serde(default)]
    pub(crate) feed: Option<FeedOptions>,
    /// The secret that signs deliveries. The API shows it only once, when it is generated.
    pub(crate) secret: String,
    /// The secret from before the last rotation. Deliveries are signed with both secrets until this
    /// one expires.
    #[serde(default)]
    pub(super) previous: Option<PreviousSecret>,
    /// Time of creation, Unix time in milliseconds.
    pub(crate) created_ms: u64,
    /// The first event that is not delivered yet.
    #[serde(with = "cursor_text")]
    pub(crate) cursor: Cursor,
    /// The last event of the delivery in progress. Stored only if the delivery has several events.
    #[serde(default, with = "cursor_text::optional")]
    pub(crate) sending_until: Option<Cursor>,
    /// Time at which the receiver returned 410 Gone, which disables the webhook; Unix time in
    /// milliseconds.
    #[serde(default)]
    pub(crate) gone_ms: Option<u64>,
}

/// The parameters of the feed for a webhook.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FeedOptions {
    /// Name of a purpose. Records that may be used for it get the field `use` in the feed.
    pub(crate) purpose: Option<String>,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct PreviousSecret {
    secret: String,
    /// Expiry time of the secret, as Unix time in milliseconds.
    until_ms: u64,
}

impl Webhook {
    /// Returns the signing secrets that are valid at `at_ms`, newest first.
    fn secrets(&self, at_ms: u64) -> impl Iterator<Item = &String> {
        let previous = self.previous.as_ref().filter(|it| at_ms < it.until_ms);
        std::iter::once(&self.secret).chain(previous.map(|it| &it.secret))
    }
}

/// The reason why the webhooks file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The file cannot be read or written.
    #[error("{path}: {error}")]
    Io {
        /// The file.
        path: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// Other users can read the file.
    #[error("{0} contains secrets and is readable by other users: run `chmod 600` on the file")]
    ReadableByOthers(PathBuf),
    /// The file's content is invalid.
    #[error("{path}: {problem}")]
    Damaged {
        /// The file.
        path: PathBuf,
        /// Description of the damage.
        problem: String,
    },
}

pub(super) struct Store {
    path: PathBuf,
    /// Present if the node encrypts its secret files.
    key: Option<FileKey>,
    webhooks: Mutex<BTreeMap<String, Webhook>>,
}

impl Store {
    pub(super) fn open(path: &Path, key: Option<FileKey>) -> Result<Store, StoreError> {
        let webhooks = Mutex::new(read(path, key.as_ref())?);
        Ok(Store { path: path.into(), key, webhooks })
    }

    pub(super) fn all(&self) -> Vec<Webhook> {
        self.webhooks.lock().values().cloned().collect()
    }

    /// Adds a webhook. Returns `false` if there are already `max` webhooks.
    pub(super) fn add(&self, webhook: &Webhook, max: usize) -> Result<bool, StoreError> {
        let mut webhooks = self.webhooks.lock();
        if webhooks.len() >= max {
            return Ok(false);
        }
        self.persist_change(&mut webhooks, |all| {
            all.insert(webhook.id.clone(), webhook.clone());
        })?;
        Ok(true)
    }

    /// Removes a webhook. Returns `false` if no webhook has this id.
    pub(super) fn remove(&self, id: &str) -> Result<bool, StoreError> {
        let mut webhooks = self.webhooks.lock();
        if !webhooks.contains_key(id) {
            return Ok(false);
        }
        self.persist_change(&mut webhooks, |all| {
            all.remove(id);
        })?;
        Ok(true)
    }

    /// Replaces a webhook's secret. The old secret also signs until `until_ms`. Returns `false` if
    /// no webhook has this id.
    pub(super) fn rotate_secret(
        &self,
        id: &str,
        new_secret: &str,
        until_ms: u64,
    ) -> Result<bool, StoreError> {
        let mut webhooks = self.webhooks.lock();
        let Some(mut webhook) = webhooks.get(id).cloned() else { return Ok(false) };
        let secret = std::mem::replace(&mut webhook.secret, new_secret.to_owned());
        webhook.previous = Some(PreviousSecret { secret, until_ms });
        self.persist_change(&mut webhooks, |all| {
            all.insert(id.to_owned(), webhook);
        })?;
        Ok(true)
    }

    /// Returns the secrets that sign a webhook's deliveries now.
    pub(super) fn secrets(&self, id: &str) -> Vec<String> {
        self.webhooks
            .lock()
            .get(id)
            .into_iter()
            .flat_map(|it| it.secrets(now_ms()))
            .cloned()
            .collect()
    }

    /// Stores the progress of a webhook, unless the webhook was removed.
    pub(super) fn save_progress(&self, webhook: &Webhook) -> Result<(), StoreError> {
        self.persist_change(&mut self.webhooks.lock(), |all| {
            if let Some(stored) = all.get_mut(&webhook.id) {
                stored.cursor = webhook.cursor;
                stored.sending_until = webhook.sending_until;
                stored.gone_ms = webhook.gone_ms;
            }
        })
    }

    /// Applies a change to the file first, and then to `webhooks`.
    fn persist_change(
        &self,
        webhooks: &mut BTreeMap<String, Webhook>,
        change: impl FnOnce(&mut BTreeMap<String, Webhook>),
    ) -> Result<(), StoreError> {
        let mut changed = webhooks.clone();
        change(&mut changed);
        for webhook in changed.values_mut() {
            webhook.previous.take_if(|it| it.until_ms <= now_ms());
        }
        let text = serde_json::to_string_pretty(&Vec::from_iter(changed.values()))
            .expect("webhooks always serialize to JSON");
        let text = self.key.as_ref().map(|it| it.encrypt(&text)).unwrap_or(text);
        json_file::replace(&self.path, &text)
            .map_err(|error| StoreError::Io { path: self.path.clone(), error })?;
        *webhooks = changed;
        Ok(())
    }
}

fn read(path: &Path, key: Option<&FileKey>) -> Result<BTreeMap<String, Webhook>, StoreError> {
    let io_error = |error| StoreError::Io { path: path.into(), error };
    let metadata = match fs::metadata(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        metadata => metadata.map_err(io_error)?,
    };
    if metadata.permissions().mode() & 0o077 != 0 {
        return Err(StoreError::ReadableByOthers(path.into()));
    }
    let damaged = |problem: String| StoreError::Damaged { path: path.into(), problem };
    let stored = fs::read_to_string(path).map_err(io_error)?;
    let text = FileKey::decrypt_if_encrypted(key, &stored).map_err(|it| damaged(it.into()))?;
    let webhooks: Vec<Webhook> = serde_json::from_str(&text).map_err(|e| damaged(e.to_string()))?;
    if let Some(bad) = webhooks
        .iter()
        .find(|webhook| !webhook.secrets(0).all(|secret| signature::is_secret(secret)))
    {
        return Err(damaged(format!("webhook {} has an invalid secret", bad.id)));
    }
    Ok(webhooks.into_iter().map(|webhook| (webhook.id.clone(), webhook)).collect())
}

mod cursor_text {
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    use crate::ports::port::Cursor;

    pub(super) fn serialize<S: Serializer>(
        cursor: &Cursor,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_str(cursor)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Cursor, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }

    pub(super) mod optional {
        use super::{Cursor, Deserializer, Serializer};

        pub(in crate::webhooks) fn serialize<S: Serializer>(
            cursor: &Option<Cursor>,
            serializer: S,
        ) -> Result<S::Ok, S::Error> {
            serde::Serialize::serialize(&cursor.map(|it| it.to_string()), serializer)
        }

        pub(in crate::webhooks) fn deserialize<'de, D: Deserializer<'de>>(
            deserializer: D,
        ) -> Result<Option<Cursor>, D::Error> {
            super::deserialize(deserializer).map(Some)
        }
    }
}
