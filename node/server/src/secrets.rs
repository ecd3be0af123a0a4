//! A node's secret files: in plaintext, or encrypted with one key from outside the node (the
//! setting `key_source`).

use std::{
    collections::BTreeSet,
    fmt,
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

use anyhow::{Context, bail, ensure};
use precinto_api::FileKey;
use zeroize::Zeroizing;

use crate::{files, key_source::KeySource, keyfile, temporary::Temporary};

/// Maximum size of an unknown file that is inspected as a possible key, in bytes.
const MAX_KEY_BYTES: u64 = 16 * 1024;

/// Maximum number of entries in a node's directory that are searched for keys.
const MAX_DIRECTORY_ENTRIES: usize = 500;

/// Directories that are not searched, because only the node writes to them. Each channel searches
/// its own directory.
const UNSEARCHED: [&str; 7] = ["audit", "channels", "code", "data", "saved", "tokens", "vault"];

/// The storage of a node's secrets. Clones share the encryption key, which is fetched on first use.
#[derive(Clone)]
pub struct Secrets {
    source: KeySource,
    key: Arc<OnceLock<Option<FileKey>>>,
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
    /// Creates the storage whose key comes from `source`. With [`KeySource::File`], nothing is
    /// encrypted.
    pub fn new(source: KeySource) -> Secrets {
        Secrets { source, key: Arc::default() }
    }

    /// Creates the storage for files that do not exist yet. First checks that the source supplies
    /// the same key each time, and that a program's arguments contain neither the key nor a
    /// relative file path.
    pub fn checked(source: &KeySource) -> anyhow::Result<Secrets> {
        let key = source.fetch()?;
        ensure!(
            key == source.fetch()?,
            "{source} supplies another key each time, so the node could never read its keys again"
        );
        if let (KeySource::Program(words), Some(key)) = (source, key) {
            let digits = Zeroizing::new(hex::encode(key));
            ensure!(
                !words.concat().to_lowercase().contains(&*digits),
                "the key is an argument of {source}, so node.toml and every backup would contain it"
            );
            let is_relative = |it: &&String| Path::new(it).is_relative() && Path::new(it).is_file();
            if let Some(path) = words.iter().find(is_relative) {
                bail!("the path {path} depends on the working directory: specify an absolute path");
            }
        }
        Ok(Secrets::new(source.clone()))
    }

    /// Returns the source of the key.
    pub fn source(&self) -> &KeySource {
        &self.source
    }

    /// Whether the files are encrypted.
    pub fn encrypts(&self) -> bool {
        self.source != KeySource::File
    }

    /// Returns the key, if the files are encrypted.
    pub fn key(&self) -> anyhow::Result<Option<&FileKey>> {
        if let Some(key) = self.key.get() {
            return Ok(key.as_ref());
        }
        let secret = self.source.fetch().context("the key of key_source is not available")?;
        Ok(self.key.get_or_init(|| secret.map(|it| FileKey::new(&it))).as_ref())
    }

    /// Returns the stored form of a secret text.
    pub fn encode(&self, text: &str) -> anyhow::Result<Zeroizing<String>> {
        Ok(Zeroizing::new(self.key()?.map_or_else(|| text.to_owned(), |it| it.encrypt(text))))
    }

    /// Returns the text that a file stores, whether that is encrypted or not.
    pub fn decode(&self, stored: &str) -> anyhow::Result<Zeroizing<String>> {
        let key = if FileKey::is_encrypted(stored) { self.key()? } else { None };
        FileKey::read(key, stored).map_err(anyhow::Error::msg)
    }

    /// Reads a key.
    pub fn read(&self, file: &Path) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        let key = self.decode(&keyfile::read_text(file)?).and_then(|it| keyfile::parse(&it));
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

    /// Returns the plaintext secret files of a node that should encrypt them: those among its `own`
    /// files, and any other key below `dir`.
    pub(crate) fn exposed(&self, dir: &Path, own: &[PathBuf]) -> Vec<PathBuf> {
        if !self.encrypts() {
            return Vec::new();
        }
        let mut all = vec![dir.to_owned()];
        for at in 0..MAX_DIRECTORY_ENTRIES {
            let Some(path) = all.get(at) else { break };
            let is_searched = at == 0
                || !(path.is_symlink() || UNSEARCHED.iter().any(|it| *path == dir.join(it)));
            let entries = is_searched.then(|| path.read_dir().ok()).flatten().into_iter().flatten();
            all.extend(
                entries
                    .flatten()
                    .map(|it| it.path())
                    .take(MAX_DIRECTORY_ENTRIES.saturating_sub(all.len())),
            );
        }
        let is_exposed = |file: &PathBuf| {
            let is_own = own.contains(file);
            let is_read = file
                .metadata()
                .is_ok_and(|it| it.is_file() && (is_own || it.len() <= MAX_KEY_BYTES));
            let text =
                is_read.then(|| files::read_small_text(file).ok()).flatten().map(Zeroizing::new);
            let is_named = file.extension().is_some_and(|it| it == "key");
            text.is_some_and(|it| match is_own || is_named {
                true => !FileKey::is_encrypted(&it),
                false => keyfile::parse(&it).is_ok() || it.contains("PRIVATE KEY-----"),
            })
        };
        let all = BTreeSet::from_iter(all.into_iter().chain(own.iter().cloned()));
        all.into_iter().filter(is_exposed).collect()
    }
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
            let error = Secrets::checked(&source.parse().unwrap()).unwrap_err();
            assert!(error.to_string().contains(cause), "{error:#}");
        }
    }

    #[test]
    fn a_key_beside_the_encrypted_ones_is_exposed() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        std::fs::create_dir(at("c")).unwrap();
        for (name, text) in [
            ("a.key", FileKey::new(&[1; 32]).encrypt("text")),
            ("b.json", "[]".into()),
            ("c/old.bak", "ab".repeat(32) + "\n"),
            ("c/plain.key", "any text".into()),
            ("d.pem.old", "-----BEGIN EC PRIVATE KEY-----".into()),
            ("e.pem", "-----BEGIN CERTIFICATE-----".into()),
        ] {
            std::fs::write(at(name), text).unwrap();
        }
        let own = ["a.key", "b.json"].map(at);
        let secrets = Secrets::new(KeySource::Variable("KEY".into()));
        assert_eq!(
            secrets.exposed(directory.path(), &own),
            ["b.json", "c/old.bak", "c/plain.key", "d.pem.old"].map(at)
        );
        assert!(Secrets::default().exposed(directory.path(), &own).is_empty());
    }
}
