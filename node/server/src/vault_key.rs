//! The key that encrypts the vault: its sources, and its rotation.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use precinto_exchange::{Vault, VaultError};
use zeroize::Zeroizing;

use crate::{key_source::KeySource, keyfile, secrets::Secrets};

/// Name of the vault key's file in the node's key directory.
pub const FILE: &str = "vault.key";

/// Name of the file that holds a copy of the member's record id keys. The file is in the node's key
/// directory.
pub const ID_KEYS_FILE: &str = "record-ids.key";

/// File that holds the previous key until the vault is encrypted with the new key.
const PREVIOUS_KEY_FILE: &str = "vault.key.before";

/// File that holds the new key until that key is completely written.
const NEXT_KEY_FILE: &str = "vault.key.next";

/// The key sources of one vault.
#[derive(Clone, Debug)]
pub struct VaultKey {
    /// The source of the current key.
    pub source: KeySource,
    /// The source of the previous key, for a vault that is still encrypted with it.
    pub previous_source: Option<KeySource>,
    /// Directory of the node's keys.
    pub keys: PathBuf,
    /// The encryption of the files in that directory.
    pub secrets: Secrets,
}

impl VaultKey {
    /// Opens the vault in `directory`. A vault that is encrypted with the previous key is rotated
    /// to the current key.
    ///
    /// # Errors
    /// If there is no key, or the key belongs to another vault.
    pub fn open(&self, directory: &Path) -> anyhow::Result<Vault> {
        if self.source != KeySource::File {
            tracing::warn!(
                "vault.key is deprecated; `precinto node config` says how to replace it"
            );
        }
        let key = self.current_key(directory)?;
        let vault = match Vault::open(directory, &key) {
            Err(VaultError::WrongKey) => {
                let previous_key = self.find_previous_key(directory)?.ok_or(VaultError::WrongKey);
                let previous_key =
                    previous_key.with_context(|| format!("the key comes from {}", self.source))?;
                let vault = Vault::open(directory, &previous_key)?;
                // Finish any earlier rotation, because a new one is refused until then.
                vault.rewrap()?;
                vault.rotate_key(&key)?;
                vault
            }
            opened => opened?,
        };
        self.remove_previous()?;
        Ok(vault)
    }

    /// Opens the vault of a stopped node without changing the vault or a key. Returns `None` if
    /// there is no vault yet.
    ///
    /// # Errors
    /// If there is no key, the key belongs to another vault, or the vault is damaged.
    pub fn open_read_only(&self, directory: &Path) -> anyhow::Result<Option<Vault>> {
        if is_absent(directory)? {
            return Ok(None);
        }
        let open = |key: Zeroizing<[u8; 32]>| anyhow::Ok(Vault::open_read_only(directory, &key)?);
        self.read(&self.source, FILE).and_then(open).or_else(|error| {
            match self.find_previous_key(directory)? {
                Some(previous_key) => open(previous_key),
                None => Err(error),
            }
        })
    }

    /// Returns the key, if an environment variable or an external program supplies it.
    ///
    /// # Errors
    /// If that source supplies none.
    pub fn fetch_external_key(&self) -> anyhow::Result<Option<Zeroizing<[u8; 32]>>> {
        self.source.fetch().context("the vault key is not available")
    }

    /// Tries the current and the previous key file, and returns the key that opens the vault in
    /// `directory`. No process may be writing to the vault. Returns `None` if the key does not come
    /// from a file, or if there is neither a key nor a vault yet.
    ///
    /// # Errors
    /// If no key file opens the vault, or the vault is damaged.
    pub fn find_file_key(&self, directory: &Path) -> anyhow::Result<Option<Zeroizing<[u8; 32]>>> {
        if self.source != KeySource::File {
            return Ok(None);
        }
        let files = [FILE, PREVIOUS_KEY_FILE].map(|name| self.keys.join(name));
        for file in files.iter().filter(|it| it.exists()) {
            let key = self.secrets.read(file)?;
            match Vault::open_read_only(directory, &key) {
                Ok(_) => return Ok(Some(key)),
                Err(VaultError::WrongKey) => {}
                Err(error) => return Err(error.into()),
            }
        }
        ensure!(
            is_absent(directory)?,
            "{} is missing or does not open the vault: if the key was rotated just now, repeat the command",
            files[0].display()
        );
        Ok(None)
    }

    /// Rotates the vault's key: to a newly generated key file, or to the key that the external
    /// source supplies now.
    ///
    /// # Errors
    /// If there is no different key, or the vault cannot be rotated now. The vault then keeps its
    /// key, except that after a storage error it may use either key.
    pub fn rotate(&self, vault: &Vault) -> anyhow::Result<()> {
        if self.source != KeySource::File {
            return Ok(vault.rotate_key(&*self.read(&self.source, FILE)?)?);
        }
        let [file, previous_file, next_file] =
            [FILE, PREVIOUS_KEY_FILE, NEXT_KEY_FILE].map(|name| self.keys.join(name));
        ensure!(
            !previous_file.exists(),
            "{PREVIOUS_KEY_FILE} may still be needed: restart the node first"
        );
        remove(&next_file)?;
        let key = Zeroizing::new(keyfile::random());
        self.secrets.create(&next_file, &key)?;
        // This order is crash-safe: either the current or the previous key file always opens the
        // vault, and the node tries both at startup.
        fs::rename(&file, &previous_file)?;
        fs::rename(&next_file, &file)?;
        self.sync()?;
        self.finish_rotation(vault.rotate_key(&key))
    }

    /// Cleans up after a rotation attempt by removing whichever key the vault does not use.
    fn finish_rotation(&self, result: Result<(), VaultError>) -> anyhow::Result<()> {
        match result {
            Ok(()) => self.remove_previous(),
            // Keep both keys, because a failed write may still have reached the disk. At its next
            // start, the node determines which key is in use.
            Err(error @ VaultError::Storage(_)) => Err(error).context(format!(
                "the vault uses either {FILE} or {PREVIOUS_KEY_FILE}: keep both keys and restart the node"
            )),
            Err(error) => {
                fs::rename(self.keys.join(PREVIOUS_KEY_FILE), self.keys.join(FILE))?;
                self.sync()?;
                Err(error.into())
            }
        }
    }

    /// Returns the key that the vault should use. If the source is a file that does not exist,
    /// generates the key in two cases: the vault is new, or it is still encrypted with the external
    /// key that the setting `key_before` names.
    fn current_key(&self, vault: &Path) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        let [file, previous_file] = [FILE, PREVIOUS_KEY_FILE].map(|name| self.keys.join(name));
        if self.source == KeySource::File && !file.exists() {
            if previous_file.exists() {
                // The node stopped in the middle of a rotation.
                fs::rename(&previous_file, &file)?;
            } else {
                ensure!(
                    is_absent(vault)? || self.find_previous_key(vault)?.is_some(),
                    "the vault key is missing: restore {}, or move {} elsewhere to start with an empty vault",
                    file.display(),
                    vault.display()
                );
                self.secrets.create(&file, &keyfile::random())?;
                self.sync()?;
            }
        }
        self.read(&self.source, FILE)
    }

    /// Returns the previous key that opens the vault: from a leftover key file, or from the setting
    /// `key_before`.
    fn find_previous_key(&self, vault: &Path) -> anyhow::Result<Option<Zeroizing<[u8; 32]>>> {
        let leftover_file = self.keys.join(PREVIOUS_KEY_FILE).exists().then_some(&KeySource::File);
        for source in leftover_file.into_iter().chain(&self.previous_source) {
            let key = self.read(source, PREVIOUS_KEY_FILE)?;
            if !matches!(Vault::open_read_only(vault, &key), Err(VaultError::WrongKey)) {
                return Ok(Some(key));
            }
        }
        Ok(None)
    }

    /// Returns the key of `source`. `file` is the name to read if the source is a file.
    fn read(&self, source: &KeySource, file: &str) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        let external = source.fetch().context("the vault key is not available")?;
        external.map_or_else(|| self.secrets.read(&self.keys.join(file)), Ok)
    }

    /// Removes the previous key's file. The vault must no longer be encrypted with that key.
    fn remove_previous(&self) -> anyhow::Result<()> {
        remove(&self.keys.join(PREVIOUS_KEY_FILE))
    }

    fn sync(&self) -> anyhow::Result<()> {
        Ok(fs::File::open(&self.keys)?.sync_all()?)
    }
}

/// Removes a file, if it exists.
fn remove(file: &Path) -> anyhow::Result<()> {
    match fs::remove_file(file) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
        _ => Ok(()),
    }
}

/// Whether no vault has been created in `directory`. An unreadable directory may hold one.
fn is_absent(directory: &Path) -> anyhow::Result<bool> {
    match fs::read_dir(directory) {
        Ok(mut entries) => Ok(entries.next().is_none()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(true),
        Err(error) => Err(error).with_context(|| format!("cannot read {}", directory.display())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates a node directory with `keys`, and returns it with the key sources and the vault's
    /// path.
    fn fixture(source: &str) -> (tempfile::TempDir, VaultKey, PathBuf) {
        let node = tempfile::tempdir().unwrap();
        let keys = node.path().join("keys");
        let vault = node.path().join("vault");
        fs::create_dir(&keys).unwrap();
        let key = VaultKey {
            source: source.parse().unwrap(),
            previous_source: None,
            keys,
            secrets: Secrets::default(),
        };
        (node, key, vault)
    }

    #[test]
    fn an_unreadable_vault_is_not_taken_for_an_absent_one() {
        let (_node, key, directory) = fixture("file");
        assert!(key.open_read_only(&directory).unwrap().is_none());
        // Permissions do not stop root, but a file is unreadable as a directory for everybody.
        fs::write(&directory, "").unwrap();
        assert!(key.open_read_only(&directory).is_err());
        assert!(key.open(&directory).is_err() && !key.keys.join(FILE).exists());
    }

    #[test]
    fn key_file_rotation_recovers_from_a_crash_at_any_step() {
        let (_node, key, directory) = fixture("file");
        let file = |name| fs::read_to_string(key.keys.join(name)).ok();
        let vault = key.open(&directory).unwrap();
        let first = file(FILE).unwrap();
        key.rotate(&vault).unwrap();
        let second = file(FILE).unwrap();
        assert!(second != first && file(PREVIOUS_KEY_FILE).is_none());
        // A rotation is refused while the previous one is in progress, and changes nothing.
        assert!(key.rotate(&vault).is_err());
        assert_eq!(file(FILE).as_deref(), Some(&second[..]));
        drop(vault);

        // Simulate a stop after the first rename, and then after the second.
        fs::rename(key.keys.join(FILE), key.keys.join(PREVIOUS_KEY_FILE)).unwrap();
        drop(key.open(&directory).unwrap());
        assert_eq!(file(FILE).as_deref(), Some(&second[..]));
        fs::rename(key.keys.join(FILE), key.keys.join(PREVIOUS_KEY_FILE)).unwrap();
        keyfile::create(&key.keys.join(FILE), &[7; 32]).unwrap();
        drop(key.open(&directory).unwrap());
        assert!(
            file(PREVIOUS_KEY_FILE).is_none(),
            "the previous key is removed after the rotation"
        );
        drop(key.open(&directory).unwrap());

        fs::remove_file(key.keys.join(FILE)).unwrap();
        let refused = key.open(&directory).map(drop).unwrap_err().to_string();
        assert!(refused.contains("restore"), "{refused}");
    }

    #[test]
    fn both_key_files_are_kept_when_the_outcome_of_a_rotation_is_unknown() {
        let (_node, key, directory) = fixture("file");
        let files = || [FILE, PREVIOUS_KEY_FILE].map(|name| fs::read(key.keys.join(name)).ok());
        let vault = key.open(&directory).unwrap();
        fs::rename(key.keys.join(FILE), key.keys.join(PREVIOUS_KEY_FILE)).unwrap();
        keyfile::create(&key.keys.join(FILE), &[7; 32]).unwrap();
        let both = files();
        // The database is in use, which causes a storage error like that of a failed disk.
        let failed = Vault::open(&directory, &[7; 32]).map(drop);
        let message = key.finish_rotation(failed).unwrap_err().to_string();
        assert!(message.contains("restart the node"), "{message}");
        assert!(key.rotate(&vault).is_err(), "rotation is refused until the node restarts");
        assert_eq!(files(), both);
        drop(vault);
        drop(key.open(&directory).unwrap());
        assert_eq!(files(), [both[0].clone(), None]);
    }

    #[test]
    fn a_program_key_source_opens_the_vault_and_supports_rotation() {
        let (node, mut key, directory) = fixture("file");
        let printed = node.path().join("key");
        let print = |byte: &str| fs::write(&printed, byte.repeat(32)).unwrap();
        key.source = format!("program cat {}", printed.display()).parse().unwrap();
        assert!(key.open(&directory).is_err(), "the program has no key to print yet");
        print("01");
        let vault = key.open(&directory).unwrap();
        let same = key.rotate(&vault).unwrap_err();
        assert!(same.to_string().contains("already uses this key"), "{same}");
        print("02");
        key.rotate(&vault).unwrap();
        drop(vault);
        drop(key.open(&directory).unwrap());
        print("03");
        let wrong = format!("{:#}", key.open(&directory).map(drop).unwrap_err());
        assert!(wrong.contains("a different key") && wrong.contains("program cat"), "{wrong}");
        // If the previous key's source is set, opening the vault rotates it to the new key. A key
        // in an environment variable needs this, because it cannot change while the node runs.
        let old = node.path().join("old");
        fs::write(&old, "02".repeat(32)).unwrap();
        key.previous_source = Some(format!("program cat {}", old.display()).parse().unwrap());
        drop(key.open(&directory).unwrap());
        key.previous_source = None;
        drop(key.open(&directory).unwrap());
        // The same setting moves the vault from the deprecated external key to a key file.
        key.previous_source = Some(std::mem::replace(&mut key.source, KeySource::File));
        drop(key.open(&directory).unwrap());
        key.previous_source = None;
        drop(key.open(&directory).unwrap());
    }

    #[test]
    fn a_key_source_parses_and_malformed_sources_are_refused() {
        for bad in ["", "file x", "variable", "variable A B", "program", "vault.key"] {
            assert!(bad.parse::<KeySource>().is_err(), "{bad}");
        }
        assert_eq!("variable KEY".parse(), Ok(KeySource::Variable("KEY".into())));
    }
}
