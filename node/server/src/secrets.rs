//! A node's secret files: in plaintext, or encrypted with one key from outside the node (the setting `key_source`).

use std::{
    fmt,
    path::Path,
    sync::{Arc, OnceLock},
};

use anyhow::{Context, ensure};
use precinto_api::FileKey;
use zeroize::Zeroizing;

use crate::{files, key_source::KeySource, keyfile, temporary::Temporary};

/// The way in which a node stores its secrets. Clones share the key, which is fetched at its first use.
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
    /// Creates the storage whose key comes from `source`. With [`KeySource::File`], nothing is encrypted.
    pub fn new(source: KeySource) -> Secrets {
        Secrets { source, key: Arc::default() }
    }

    /// Does the same for files that do not exist yet, after checking that the source repeats its key.
    pub fn checked(source: &KeySource) -> anyhow::Result<Secrets> {
        ensure!(
            source.fetch()? == source.fetch()?,
            "{source} supplies another key each time, so the node could never read its keys again"
        );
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

    /// Reads a key, after creating it atomically if it does not exist. An interrupted command thus resumes with the same key.
    pub fn read_or_create(&self, file: &Path) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        if !file.try_exists()? {
            std::fs::create_dir_all(file.parent().expect("a key file is in a directory"))?;
            let unfinished = Temporary::at(file.with_added_extension("unfinished"))?;
            self.create(unfinished.path(), &Zeroizing::new(keyfile::random()))?;
            unfinished.publish(file)?;
        }
        self.read(file)
    }

    /// Whether a file is in plaintext, although the node encrypts its secrets.
    pub(crate) fn is_exposed(&self, file: &Path) -> bool {
        self.encrypts() && files::read_small_text(file).is_ok_and(|it| !FileKey::is_encrypted(&it))
    }
}
