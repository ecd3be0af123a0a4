//! Records when each account was last used, so that admins can find unused accounts.

use std::{collections::BTreeMap, path::PathBuf};

use super::Accounts;
use crate::{clock::now_ms, json_file};

/// Name of the file. It is separate from the accounts file, which changes far less often.
pub(super) const FILE: &str = "last-use.json";

/// The file is written only on an account's first use in each hour. After a restart, a time of last
/// use can therefore be up to an hour too early.
const WRITE_INTERVAL_MS: u64 = 3_600_000;

pub(super) struct LastUse {
    file: PathBuf,
    times_ms: BTreeMap<String, u64>,
}

impl LastUse {
    pub(super) fn open(file: PathBuf) -> LastUse {
        let stored_times = json_file::read(&file).inspect_err(|error| {
            tracing::warn!(%error, file = %file.display(), "failed to read the accounts' last uses");
        });
        LastUse { times_ms: stored_times.ok().flatten().unwrap_or_default(), file }
    }

    fn record(&mut self, account: &str, now_ms: u64) {
        let previous_use_ms = self.times_ms.insert(account.to_owned(), now_ms);
        let is_first_in_interval = previous_use_ms
            .is_none_or(|used_ms| used_ms / WRITE_INTERVAL_MS != now_ms / WRITE_INTERVAL_MS);
        if is_first_in_interval {
            self.write();
        }
    }

    /// Deletes the times of the erased accounts.
    pub(super) fn forget(&mut self, is_erased: impl Fn(&str) -> bool) {
        if self.times_ms.extract_if(.., |name, _| is_erased(name)).count() > 0 {
            self.write();
        }
    }

    fn write(&self) {
        // A failed write is only logged, because a node with a full disk still serves reads.
        if let Err(error) = json_file::write(&self.file, &self.times_ms) {
            tracing::warn!(%error, "failed to store the accounts' last uses");
        }
    }
}

impl Accounts {
    /// Records the time of an account's login or request.
    pub fn record_use(&self, account: &str) {
        self.0.last_use.lock().record(account, now_ms());
    }

    /// Returns the time of an account's last use, if one is recorded.
    pub fn last_used_ms(&self, account: &str) -> Option<u64> {
        self.0.last_use.lock().times_ms.get(account).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_keeps_the_first_use_of_the_last_hour() {
        let directory = tempfile::tempdir().unwrap();
        let open = || LastUse::open(directory.path().join(FILE));
        let mut uses = open();
        for now_ms in [1, WRITE_INTERVAL_MS, WRITE_INTERVAL_MS + 5] {
            uses.record("ana", now_ms);
        }
        assert_eq!(uses.times_ms["ana"], WRITE_INTERVAL_MS + 5);
        assert_eq!(open().times_ms["ana"], WRITE_INTERVAL_MS);
    }

    #[test]
    fn uses_within_one_hour_are_written_once() {
        let directory = tempfile::tempdir().unwrap();
        let open = || LastUse::open(directory.path().join(FILE));
        let mut uses = open();
        for (now_ms, stored_ms) in
            [(5, 5), (3_599_999, 5), (3_600_000, 3_600_000), (7_200_000, 7_200_000)]
        {
            uses.record("ana", now_ms);
            assert_eq!(open().times_ms["ana"], stored_ms);
        }
    }
}
