//! Checks that the key from the setting `key_source` decrypts a node's key files. If a command
//! fails this check, the command reports the failure to the running node.
//!
//! A running node keeps the environment variables and systemd credentials with which it started, so
//! only a newer process can notice that they changed. If such a process cannot open the keys, it
//! leaves a file in the node's data directory. The node lists the problem `key-source` while the
//! file exists. A later process that opens the keys removes the file.

use std::{
    fs::{self, File, Permissions},
    io::{self, Write},
    os::unix::fs::PermissionsExt,
    path::PathBuf,
};

use anyhow::anyhow;
use precinto_member::FileKey;

use crate::{files, key_source::has_terminal, keyfile};

/// The key files that a node must open to start.
const REQUIRED_KEYS: [&str; 5] =
    ["identity.key", "network.key", "attestation.key", "lookup.key", "vault.key"];

/// Size limit in bytes for the recorded cause of a failure.
const MAX_CAUSE_BYTES: u64 = 8 * 1024;

/// The kind of process that opens the keys.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Caller {
    /// A process without a terminal, such as the daily backup.
    Service,
    /// A command that a person runs in a terminal. The person's shell might still have the old,
    /// working key after the services were given a wrong one. So if such a command opens the keys,
    /// a failure that a service recorded is not cleared.
    Terminal,
}

impl Caller {
    /// Returns the kind of this process.
    pub(crate) fn current() -> Caller {
        if has_terminal() { Caller::Terminal } else { Caller::Service }
    }
}

/// The check of one node's keys.
#[derive(Clone)]
pub(crate) struct KeyCheck {
    /// Directory of the keys.
    pub(crate) keys: PathBuf,
    /// The data directory, which holds the recorded failures.
    pub(crate) data: PathBuf,
}

impl KeyCheck {
    /// Fails unless `key` opens every encrypted key that the node needs to start.
    pub(crate) fn verify(&self, key: Option<&FileKey>) -> anyhow::Result<()> {
        self.try_each_file(key).into_iter().collect()
    }

    /// Records whether the fetched key opens the node's keys, and returns that key.
    ///
    /// # Errors
    /// If `fetched` is an error, or the key opens none of the encrypted key files. The error stops
    /// the command from encrypting a new file with a wrong key. If the key opens some of the files,
    /// the failure is only recorded, because one damaged file must not prevent a backup.
    pub(crate) fn accept(
        &self,
        fetched: anyhow::Result<Option<FileKey>>,
        caller: Caller,
    ) -> anyhow::Result<Option<FileKey>> {
        let key = fetched.inspect_err(|error| self.record_failure(caller, error))?;
        let attempts = self.try_each_file(key.as_ref());
        let opens_any = attempts.iter().any(Result::is_ok);
        if let Some(error) = attempts.into_iter().find_map(Result::err) {
            self.record_failure(caller, &error);
            return if opens_any { Ok(key) } else { Err(error) };
        }
        if opens_any {
            self.clear_failures(caller);
        }
        Ok(key)
    }

    /// Removes the failures that a success of `caller` disproves.
    pub(crate) fn clear_failures(&self, caller: Caller) {
        let _ = fs::remove_file(self.failure_file(Caller::Terminal));
        if caller == Caller::Service {
            let _ = fs::remove_file(self.failure_file(Caller::Service));
        }
    }

    /// Describes the recorded failure, if there is one.
    pub(crate) fn recorded_failure(&self) -> Option<String> {
        let subjects = [
            (Caller::Service, "a service or a script, such as the daily backup,"),
            (Caller::Terminal, "a command in a terminal"),
        ];
        let (caller, subject) =
            subjects.into_iter().find(|it| self.failure_file(it.0).is_file())?;
        // On a full disk, the file is empty.
        let cause = files::read_at_most(&self.failure_file(caller), MAX_CAUSE_BYTES);
        let cause = cause.ok().filter(|it| !it.is_empty());
        let cause = cause.unwrap_or_else(|| b"its output has the cause".to_vec());
        let cause = String::from_utf8_lossy(&cause);
        Some(format!("{subject} failed to open the node's keys: {cause}"))
    }

    /// Returns one result for each required key whose file is encrypted.
    fn try_each_file(&self, key: Option<&FileKey>) -> Vec<anyhow::Result<()>> {
        let try_file = |name: &str| {
            let file = self.keys.join(name);
            let stored = keyfile::read_text(&file).ok().filter(|it| FileKey::is_encrypted(it))?;
            let opened = FileKey::decrypt_if_encrypted(key, &stored).map(drop);
            Some(opened.map_err(|it| anyhow!("cannot use the key file {}: {it}", file.display())))
        };
        REQUIRED_KEYS.into_iter().filter_map(try_file).collect()
    }

    fn record_failure(&self, caller: Caller, error: &anyhow::Error) {
        let path = self.failure_file(caller);
        let write = || -> io::Result<()> {
            // The command may run as root. Create the file again, so that the write cannot follow a
            // symbolic link. Make it world-readable, because the node may run as another user.
            let _ = fs::remove_file(&path);
            let mut file = File::create_new(&path)?;
            file.set_permissions(Permissions::from_mode(0o644))?;
            file.write_all(format!("{error:#}").as_bytes())
        };
        // Ignore a failed write. The data directory may not exist yet because the node is still
        // being set up, or the command's user may have no permission to write there.
        let _ = write();
    }

    fn failure_file(&self, caller: Caller) -> PathBuf {
        self.data.join(match caller {
            Caller::Service => "key-failure-service",
            Caller::Terminal => "key-failure-terminal",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(byte: u8) -> FileKey {
        FileKey::new(&[byte; 32])
    }

    fn fixture() -> (tempfile::TempDir, KeyCheck) {
        let dir = tempfile::tempdir().unwrap();
        keyfile::write_new(&dir.path().join("lookup.key"), &key(1).encrypt("key")).unwrap();
        let check = KeyCheck { keys: dir.path().into(), data: dir.path().into() };
        (dir, check)
    }

    #[test]
    fn a_forgotten_variable_is_listed_until_any_command_opens_the_keys() {
        let (_dir, check) = fixture();
        for caller in [Caller::Terminal, Caller::Service] {
            assert!(check.accept(Err(anyhow!("no variable")), Caller::Terminal).is_err());
            assert!(check.recorded_failure().unwrap().ends_with("no variable"));
            assert!(check.accept(Ok(Some(key(1))), caller).is_ok());
            assert_eq!(check.recorded_failure(), None);
        }
    }

    #[test]
    fn a_shell_with_the_earlier_key_does_not_hide_the_failure_of_a_service() {
        let (_dir, check) = fixture();
        assert!(check.accept(Ok(Some(key(2))), Caller::Service).is_err());
        assert!(check.accept(Ok(Some(key(1))), Caller::Terminal).is_ok());
        assert!(check.recorded_failure().unwrap().contains("--old-key-source"));
        assert!(check.accept(Ok(Some(key(1))), Caller::Service).is_ok());
        assert_eq!(check.recorded_failure(), None);
    }

    #[test]
    fn one_unusable_file_is_listed_but_the_others_stay_readable() {
        let (dir, check) = fixture();
        keyfile::write_new(&dir.path().join("vault.key"), &key(2).encrypt("key")).unwrap();
        assert!(check.accept(Ok(Some(key(1))), Caller::Service).is_ok());
        assert!(check.recorded_failure().unwrap().contains("vault.key"));
        assert!(check.verify(Some(&key(1))).is_err());
    }
}
