//! Each account's watch list and dismissed changes. They never leave the node, except in its
//! backups.
//!
//! Each account has one file. Erasing a record does not change these files, so they identify
//! operators only by lookup tag. If an officer adds a firm by its identifier, that identifier is
//! stored encrypted, and only while the firm is watched.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::DirBuilder,
    os::unix::fs::DirBuilderExt,
    path::PathBuf,
};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::{error::ApiError, json_file};

/// An account's watched operators, and the notices that it has seen or dismissed.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Watch {
    /// Lookup tags of the watched operators, in hexadecimal.
    pub(crate) operators: BTreeSet<String>,
    /// Maps a lookup tag to the operator's encrypted identifier, in hexadecimal. Contains only the
    /// operators that were added by identifier.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) firms: BTreeMap<String, String>,
    /// The ledger time up to which all changes are dismissed; `None` until the account first lists
    /// its changes.
    pub(crate) seen_ms: Option<u64>,
    /// The times of the dismissed changes after `seen_ms`. The key is `member/number` or
    /// `cause:member/number` for an authorization, and `mra:id/partner` for an arrangement.
    pub(crate) dismissed: BTreeMap<String, u64>,
    /// The recording times of the dismissed findings. `seen_ms` does not cover findings, because a
    /// record can arrive long after its recording. The keys are:
    ///
    /// * `member/id` for a finding;
    /// * `findings:member/id` for a dismissal that applies only to the list `findings`;
    /// * `agreement:id/partner` for a notice about an agreement.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) findings: BTreeMap<String, u64>,
    /// The recording times of the findings that the account was shown, keyed by `member/id`. The
    /// account is notified when one of these findings is cleared or withdrawn, even if the node can
    /// no longer read the finding.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) told: BTreeMap<String, u64>,
    /// The recording times of partners' withholding decisions that the account has dismissed, keyed
    /// by `party/operator`. `seen_ms` does not apply here. Otherwise a client that does not display
    /// withholdings could dismiss them before the user has seen them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) withholdings: BTreeMap<String, u64>,
}

/// The watch lists of one channel.
pub(crate) struct WatchLists {
    directory: PathBuf,
    /// Held from reading a file to replacing it.
    change_lock: Mutex<()>,
}

impl WatchLists {
    pub(crate) fn new(directory: PathBuf) -> WatchLists {
        WatchLists { directory, change_lock: Mutex::default() }
    }

    /// Returns an account's watch list.
    pub(crate) fn read(&self, account: &str) -> Result<Watch, ApiError> {
        let path = self.path(account);
        Ok(json_file::read(&path)
            .map_err(|error| json_file::report_failure(&path, &error))?
            .unwrap_or_default())
    }

    /// Applies `change` to an account's watch list, and returns the list once it is on disk.
    pub(crate) fn change(
        &self,
        account: &str,
        change: impl FnOnce(&mut Watch) -> Result<(), ApiError>,
    ) -> Result<Watch, ApiError> {
        let _guard = self.change_lock.lock();
        let before = self.read(account)?;
        let mut watch = before.clone();
        let path = self.path(account);
        change(&mut watch)?;
        if watch != before {
            let created = DirBuilder::new().recursive(true).mode(0o700).create(&self.directory);
            created
                .and_then(|()| json_file::write(&path, &watch))
                .map_err(|error| json_file::report_failure(&path, &error))?;
        }
        Ok(watch)
    }

    fn path(&self, account: &str) -> PathBuf {
        // Encode the account name in hexadecimal, so that neither dots nor letter case matter to
        // the file system.
        self.directory.join(format!("{}.json", hex::encode(account)))
    }
}
