//! The spellings of company names that officers have confirmed. All accounts share one file, which
//! leaves the node only in backups.
//!
//! Erasing a record does not change this file, so the file holds names only as keyed hashes. Each
//! access deletes outdated decisions. A decision is outdated once the operator's legal name has
//! changed or been erased.

use std::{collections::BTreeMap, fs::DirBuilder, os::unix::fs::DirBuilderExt, path::PathBuf};

use parking_lot::Mutex;
use precinto_register::Checker;
use precinto_wire::spellings::ConfirmedSpelling;
use serde::{Deserialize, Serialize};

use crate::{codes, error::ApiError, json_file};

/// An officer's decision on a spelling, as the file stores it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StoredSpelling {
    #[serde(flatten)]
    pub(crate) decision: ConfirmedSpelling,
    /// [`Checker::name_hash`] at the time of the decision, in hexadecimal.
    pub(crate) name_hash: String,
}

impl StoredSpelling {
    /// Whether the operator still has the legal name that the officer saw.
    pub(crate) fn is_current(&self, checker: &Checker<'_>) -> bool {
        let ConfirmedSpelling { spelling, member, number, .. } = &self.decision;
        let current_hash =
            spelling.parse().ok().and_then(|it| checker.name_hash(it, member, number));
        current_hash.is_some_and(|it| it.to_hex() == self.name_hash)
    }
}

/// The decisions, by the id of their spelling.
pub(crate) type Decisions = BTreeMap<String, StoredSpelling>;

/// The confirmed spellings of one channel.
pub(crate) struct Spellings {
    directory: PathBuf,
    /// Held from reading the file to replacing it.
    change_lock: Mutex<()>,
}

impl Spellings {
    pub(crate) fn new(directory: PathBuf) -> Spellings {
        Spellings { directory, change_lock: Mutex::default() }
    }

    /// Returns the decisions that are not outdated.
    pub(crate) fn read(&self, checker: &Checker<'_>) -> Result<Decisions, ApiError> {
        let mut current = None;
        let write_result = self.change(checker, |decisions| {
            current = Some(decisions.clone());
            Ok(())
        });
        // A failed write, as on a full disk, is ignored. It only delays the deletion of outdated
        // decisions.
        current.map_or_else(|| write_result.map(|()| Decisions::new()), Ok)
    }

    /// Applies `change` to the decisions that are not outdated, writes them to disk, and returns
    /// the result of `change`.
    pub(crate) fn change<T>(
        &self,
        checker: &Checker<'_>,
        change: impl FnOnce(&mut Decisions) -> Result<T, ApiError>,
    ) -> Result<T, ApiError> {
        // Fail if the name index is unavailable. Otherwise every decision would look outdated and
        // be deleted.
        if checker.names.is_none() {
            let detail = "the node has no operators' names until it has caught up";
            return Err(ApiError::new(codes::NOT_CAUGHT_UP, detail).retryable());
        }
        let _guard = self.change_lock.lock();
        let path = self.directory.join("spellings.json");
        let failure = |error: std::io::Error| json_file::report_failure(&path, &error);
        let before: Decisions = json_file::read(&path).map_err(failure)?.unwrap_or_default();
        let mut decisions = before.clone();
        decisions.retain(|_, it| it.is_current(checker));
        let result = change(&mut decisions)?;
        if decisions != before {
            let created = DirBuilder::new().recursive(true).mode(0o700).create(&self.directory);
            created.and_then(|()| json_file::write(&path, &decisions)).map_err(failure)?;
        }
        Ok(result)
    }
}
