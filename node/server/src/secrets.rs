//! A node's secret files: in plaintext, or encrypted with one key from outside the node (the
//! setting `key_source`).

use std::{
    collections::BTreeSet,
    fmt,
    fs::File,
    io::{self, Read},
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

use anyhow::{Context, bail, ensure};
use precinto_member::FileKey;
use zeroize::Zeroizing;

use crate::{
    key_check::{Caller, KeyCheck},
    key_source::KeySource,
    keyfile,
    temporary::Temporary,
};

/// When searching for plaintext keys, skip unknown files that are larger than this many bytes.
const MAX_KEY_BYTES: u64 = 16 * 1024;

/// The search for plaintext keys stops after this many directory entries.
pub(crate) const MAX_DIRECTORY_ENTRIES: usize = 500;

/// Directories that the search for plaintext keys skips, because only the node writes to them. Each
/// channel's directory is searched separately.
const SKIPPED_DIRECTORIES: [&str; 7] =
    ["audit", "channels", "code", "data", "saved", "tokens", "vault"];

/// Reads and writes a node's secret files. Clones share the encryption key, which is fetched on
/// first use.
#[derive(Clone)]
pub struct Secrets {
    source: KeySource,
    key: Arc<OnceLock<Option<FileKey>>>,
    check: Option<Arc<KeyCheck>>,
}

impl Default for Secrets {
    fn default() -> Secrets {
        Secrets::new(KeySource::File)
    }
}

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secrets({})", self.source)
    }
}

impl Secrets {
    /// Creates a `Secrets` whose encryption key comes from `source`. With [`KeySource::File`],
    /// nothing is encrypted.
    pub fn new(source: KeySource) -> Secrets {
        Secrets { source, key: Arc::default(), check: None }
    }

    /// Adds a check that runs when the encryption key is first used. The check tests whether that
    /// key decrypts the node's key files, and records the result.
    pub(crate) fn with_key_check(self, check: KeyCheck) -> Secrets {
        Secrets { check: Some(Arc::new(check)), ..self }
    }

    /// Returns the check of the node's keys, if these are the secrets of a node.
    pub(crate) fn key_check(&self) -> Option<&KeyCheck> {
        self.check.as_deref()
    }

    /// Like [`Secrets::new`], but validates the source before any file is encrypted with it. The
    /// source must supply the same key each time. If the source is a program, its arguments must
    /// contain neither the key nor a relative file path.
    pub fn new_validated(source: &KeySource) -> anyhow::Result<Secrets> {
        let key = source.fetch()?;
        ensure!(
            key == source.fetch()?,
            "{source} supplies another key each time, so the node could never read its keys again"
        );
        if let (KeySource::Program(words), Some(key)) = (source, &key) {
            let key_hex = Zeroizing::new(hex::encode(key.as_slice()));
            ensure!(
                !words.concat().to_lowercase().contains(&*key_hex),
                "the key is an argument of {source}, so node.toml and every backup would contain it"
            );
            let is_relative = |it: &&String| Path::new(it).is_relative() && Path::new(it).is_file();
            if let Some(path) = words.iter().find(is_relative) {
                bail!("the path {path} depends on the working directory: specify an absolute path");
            }
        }
        // Keep the validated key, because a further call could supply another one.
        let key = OnceLock::from(key.map(|it| FileKey::new(&it)));
        Ok(Secrets { source: source.clone(), key: Arc::new(key), check: None })
    }

    /// Returns the source of the encryption key.
    pub fn source(&self) -> &KeySource {
        &self.source
    }

    /// Whether the files are encrypted.
    pub fn encrypts(&self) -> bool {
        self.source != KeySource::File
    }

    /// Returns the encryption key, if the files are encrypted.
    pub fn key(&self) -> anyhow::Result<Option<&FileKey>> {
        if let Some(key) = self.key.get() {
            return Ok(key.as_ref());
        }
        let key = match &self.check {
            Some(check) => check.accept(self.fetch(), Caller::current())?,
            None => self.fetch()?,
        };
        Ok(self.key.get_or_init(|| key).as_ref())
    }

    /// Fetches the key again, and fails unless it opens every key that the node needs to start.
    pub fn verify_source(&self) -> anyhow::Result<()> {
        let key = self.fetch()?;
        self.key_check().map_or(Ok(()), |check| check.verify(key.as_ref()))
    }

    fn fetch(&self) -> anyhow::Result<Option<FileKey>> {
        let secret = self.source.fetch().context("the key of key_source is not available")?;
        Ok(secret.map(|it| FileKey::new(&it)))
    }

    /// Encrypts `text` for storage, or returns it unchanged if encryption is off.
    pub fn encode(&self, text: &str) -> anyhow::Result<Zeroizing<String>> {
        Ok(Zeroizing::new(self.key()?.map_or_else(|| text.to_owned(), |it| it.encrypt(text))))
    }

    /// Returns the plaintext of a secret file's content, decrypting it if necessary.
    pub fn decode(&self, stored: &str) -> anyhow::Result<Zeroizing<String>> {
        let key = if FileKey::is_encrypted(stored) { self.key()? } else { None };
        FileKey::decrypt_if_encrypted(key, stored).map_err(anyhow::Error::msg)
    }

    /// Reads the key in `file`, decrypting the file if necessary.
    pub fn read(&self, file: &Path) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        let stored = keyfile::read_text(file)?;
        if FileKey::is_encrypted(&stored) {
            // A failure of the source concerns all keys, so its message does not name `file`.
            self.key()?;
        }
        let key = self.decode(&stored).and_then(|it| keyfile::parse(&it));
        key.with_context(|| format!("cannot use the key file {}", file.display()))
    }

    /// Writes a key to a new file.
    pub fn create(&self, file: &Path, key: &[u8; 32]) -> anyhow::Result<()> {
        keyfile::write_new(file, &self.encode(&Zeroizing::new(hex::encode(key)))?)
    }

    /// Reads a key, after creating it atomically if it does not exist. An interrupted command thus
    /// resumes with the same key.
    pub fn read_or_create(&self, file: &Path) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        if !file.try_exists()? {
            std::fs::create_dir_all(file.parent().expect("a key file is in a directory"))?;
            let unfinished = Temporary::at(file.with_added_extension("unfinished"))?;
            self.create(unfinished.path(), &Zeroizing::new(keyfile::random()))?;
            unfinished.publish(file)?;
        }
        self.read(file)
    }

    /// Returns the secret files that are in plaintext although encryption is on. Checks the files
    /// in `known_secrets`, and also searches `dir` for other files that look like keys.
    pub(crate) fn unencrypted_files(&self, dir: &Path, known_secrets: &[PathBuf]) -> Vec<PathBuf> {
        if !self.encrypts() {
            return Vec::new();
        }
        let paths = searched_paths(dir);
        let is_exposed = |file: &PathBuf| {
            let is_known_secret = known_secrets.contains(file);
            let should_read = file
                .metadata()
                .is_ok_and(|it| it.is_file() && (is_known_secret || it.len() <= MAX_KEY_BYTES));
            let text = should_read.then(|| read_beginning(file).ok()).flatten().map(Zeroizing::new);
            let has_key_extension = file.extension().is_some_and(|it| it == "key");
            text.is_some_and(|content| match is_known_secret || has_key_extension {
                true => !FileKey::is_encrypted(&content),
                false => keyfile::parse(&content).is_ok() || content.contains("PRIVATE KEY-----"),
            })
        };
        let paths = BTreeSet::from_iter(paths.into_iter().chain(known_secrets.iter().cloned()));
        paths.into_iter().filter(is_exposed).collect()
    }
}

/// Returns the paths below `dir` that a search for plaintext keys examines.
pub(crate) fn searched_paths(dir: &Path) -> Vec<PathBuf> {
    let mut paths = vec![dir.to_owned()];
    for index in 0..MAX_DIRECTORY_ENTRIES {
        let Some(path) = paths.get(index) else { break };
        let should_search = index == 0
            || !(path.is_symlink() || SKIPPED_DIRECTORIES.iter().any(|it| *path == dir.join(it)));
        let entries = should_search.then(|| path.read_dir().ok()).flatten().into_iter().flatten();
        paths.extend(
            entries
                .flatten()
                .map(|it| it.path())
                .take(MAX_DIRECTORY_ENTRIES.saturating_sub(paths.len())),
        );
    }
    paths
}

/// Reads enough of a file to recognize a key, or the prefix of an encrypted file.
fn read_beginning(file: &Path) -> io::Result<String> {
    let mut bytes = Zeroizing::new(Vec::new());
    File::open(file)?.take(MAX_KEY_BYTES).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_that_reveals_its_key_or_needs_a_working_directory_is_refused() {
        for (source, cause) in [
            (format!("program echo {}", "Ab".repeat(32)), "every backup would contain it"),
            (
                format!("program sed -n -e 1{{s/.*/{0}{0}/;s/x/ab/gp}} Cargo.toml", "x".repeat(16)),
                "absolute path",
            ),
        ] {
            let error = Secrets::new_validated(&source.parse().unwrap()).unwrap_err();
            assert!(error.to_string().contains(cause), "{error:#}");
        }
    }

    #[test]
    fn unencrypted_secrets_are_listed_when_encryption_is_configured() {
        let directory = tempfile::tempdir().unwrap();
        let path_of = |name: &str| directory.path().join(name);
        std::fs::create_dir(path_of("c")).unwrap();
        for (name, text) in [
            ("a.key", FileKey::new(&[1; 32]).encrypt("text")),
            ("b.json", "[]".into()),
            ("c/old.bak", "ab".repeat(32) + "\n"),
            ("c/plain.key", "any text".into()),
            ("d.pem.old", "-----BEGIN EC PRIVATE KEY-----".into()),
            ("e.pem", "-----BEGIN CERTIFICATE-----".into()),
        ] {
            std::fs::write(path_of(name), text).unwrap();
        }
        let known_secrets = ["a.key", "b.json"].map(path_of);
        let secrets = Secrets::new(KeySource::Variable("KEY".into()));
        assert_eq!(
            secrets.unencrypted_files(directory.path(), &known_secrets),
            ["b.json", "c/old.bak", "c/plain.key", "d.pem.old"].map(path_of)
        );
        assert!(Secrets::default().unencrypted_files(directory.path(), &known_secrets).is_empty());
    }
}
