//! The webhooks with private data that a node has only from a backup. An admin may have removed
//! such a webhook after the backup, so the node delivers nothing to it until it is *confirmed*.
//!
//! The list belongs to one node, and is not replicated. Each update names the sender's list. A
//! sibling that gets such a webhook only through the update adds it to its own list. A sibling that
//! has all of this node's entries, and does not list a webhook, therefore confirms that webhook.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use parking_lot::Mutex;

use crate::{json_file, store::StoreError};

/// The list's file, inside a channel's directory `saved`.
const FILE: &str = "restored-webhooks.json";

/// The ids of the unconfirmed webhooks. The list may also have ids of removed webhooks.
pub struct RestoredWebhooks {
    file: PathBuf,
    ids: Mutex<BTreeSet<String>>,
}

impl RestoredWebhooks {
    pub(crate) fn open(saved_dir: &Path) -> Result<RestoredWebhooks, StoreError> {
        let file = saved_dir.join(FILE);
        let ids = json_file::read(&file).map_err(|error| StoreError::new(&file, error))?;
        Ok(RestoredWebhooks { file, ids: Mutex::new(ids.unwrap_or_default()) })
    }

    /// Returns the ids.
    pub fn ids(&self) -> BTreeSet<String> {
        self.ids.lock().clone()
    }

    /// Whether a webhook is unconfirmed.
    pub fn contains(&self, id: &str) -> bool {
        self.ids.lock().contains(id)
    }

    /// Confirms all webhooks.
    ///
    /// # Errors
    /// If the list cannot be written.
    pub fn confirm_all(&self) -> Result<(), StoreError> {
        self.change(BTreeSet::clear)
    }

    /// Changes the list. The change takes effect once it is on disk.
    pub(crate) fn change(
        &self,
        change: impl FnOnce(&mut BTreeSet<String>),
    ) -> Result<(), StoreError> {
        let mut ids = self.ids.lock();
        let mut changed = ids.clone();
        change(&mut changed);
        if changed != *ids {
            let created = self.file.parent().map_or(Ok(()), json_file::create_private_directory);
            created
                .and_then(|()| json_file::write(&self.file, &changed))
                .map_err(|error| StoreError::new(&self.file, error))?;
            *ids = changed;
        }
        Ok(())
    }
}
