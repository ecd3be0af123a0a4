//! Selection of the files that go into a backup.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, Read},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use anyhow::Context;
use precinto_member::accounts::token_digest;
use precinto_protocol::cbor;
use precinto_server::{
    files,
    genesis::GENESIS_FILE,
    joined,
    key_source::KeySource,
    node::ChannelFiles,
    node_config::{
        AUDIT_DIRECTORY, CHANNELS_DIRECTORY, CONTACTS_FILE, EPOCH_FILE, LEAVING_FILE, NODE_FILE,
        NodeConfig, RECOVERY_FILE, VAULT_DIRECTORY, is_channel_name,
    },
    secrets::Secrets,
    temporary::is_temporary,
    vault_copy::{self, StableCopy},
    vault_key::ID_KEYS_FILE,
};
use zeroize::Zeroizing;

use super::{Kind, SavedChannel, create_below, is_safe_relative_path};
use crate::setup::successor::REQUEST_FILE;

/// Directory of the plaintext API tokens.
pub(in crate::setup) const TOKENS_DIRECTORY: &str = "tokens";

/// Directory of the journal of idempotency keys. Backups omit it: a restored journal would look
/// complete, but would lack the keys of all writes after the backup.
pub(in crate::setup) const IDEMPOTENCY_JOURNAL: &str = "saved/idempotency";

/// Entries that are skipped when a node's directory is scanned. Each is either added to the backup
/// separately, or must not be passed on to a restored node.
const SKIPPED_ENTRIES: [&str; 18] = [
    "audit.head",
    "code",
    "data",
    "keys",
    "last-use.new",
    "node.log",
    "users.new",
    AUDIT_DIRECTORY,
    CHANNELS_DIRECTORY,
    CONTACTS_FILE,
    EPOCH_FILE,
    GENESIS_FILE,
    LEAVING_FILE,
    RECOVERY_FILE,
    REQUEST_FILE,
    TOKENS_DIRECTORY,
    VAULT_DIRECTORY,
    vault_copy::REQUEST_FILE,
];

/// The settings in `node.toml` whose value is a file path, as (table, key) pairs.
const FILE_SETTINGS: [(&str, &str); 4] = [
    ("tls", "certificate"),
    ("tls", "key"),
    ("outbound", "ca_file"),
    ("sso", "client_secret_file"),
];

/// Whether a file has the name of a node's or a member's signing key.
pub(super) fn is_signing_key(path: &Path) -> bool {
    let names = ["identity.key", "network.key", "attestation.key", "root.key", "admin.key"];
    names.iter().any(|name| path.ends_with(name))
}

/// One file of a backup.
pub(in crate::setup) struct Item {
    /// Path in the restored directory.
    pub(super) name: String,
    source: Source,
}

pub(super) enum Source {
    File(PathBuf),
    /// A file that may still grow. It is copied up to its last complete line.
    Lines(PathBuf),
    Bytes(Zeroizing<Vec<u8>>),
}

impl Item {
    /// Returns the size and a reader of at least that many bytes.
    pub(super) fn open(&self) -> anyhow::Result<(u64, Box<dyn Read + '_>)> {
        let path = match &self.source {
            Source::Bytes(bytes) => return Ok((bytes.len() as u64, Box::new(bytes.as_slice()))),
            Source::File(path) | Source::Lines(path) => path,
        };
        let file = File::open(path).with_context(|| read_error_context(path))?;
        let mut size = file.metadata()?.len();
        if matches!(self.source, Source::Lines(_)) {
            size = end_of_last_line(&file, size).with_context(|| read_error_context(path))?;
        }
        Ok((size, Box::new(io::BufReader::with_capacity(64 * 1024, file))))
    }
}

fn end_of_last_line(file: &File, mut end: u64) -> io::Result<u64> {
    while end > 0 {
        let start = end.saturating_sub(4096);
        let mut block = vec![0; (end - start) as usize];
        file.read_exact_at(&mut block, start)?;
        if let Some(last) = block.iter().rposition(|byte| *byte == b'\n') {
            return Ok(start + last as u64 + 1);
        }
        end = start;
    }
    Ok(0)
}

/// The files of a backup, and warnings about files that were left out.
#[derive(Default)]
pub(in crate::setup) struct Contents {
    pub(super) items: Vec<Item>,
    pub(in crate::setup) warnings: Vec<String>,
}

impl Contents {
    pub(super) fn add(&mut self, name: String, source: Source) {
        self.items.push(Item { name, source });
    }

    /// Adds a secret, which is encrypted if the node encrypts its secrets.
    fn add_secret(&mut self, name: String, text: &str, secrets: &Secrets) -> anyhow::Result<()> {
        self.add(name, Source::Bytes(Zeroizing::new(secrets.encode(text)?.as_bytes().to_vec())));
        Ok(())
    }

    fn add_key(&mut self, name: String, key: &[u8; 32], secrets: &Secrets) -> anyhow::Result<()> {
        self.add_secret(name, &Zeroizing::new(hex::encode(key) + "\n"), secrets)
    }

    fn add_secret_file(
        &mut self,
        name: String,
        file: &Path,
        secrets: &Secrets,
    ) -> anyhow::Result<()> {
        let stored = Zeroizing::new(
            files::read_secret_text(file).with_context(|| read_error_context(file))?,
        );
        self.add_secret(
            name,
            &secrets.decode(&stored).with_context(|| read_error_context(file))?,
            secrets,
        )
    }

    /// Returns the size of all files, with their headers in the archive.
    pub(super) fn total_bytes(&self) -> anyhow::Result<u64> {
        self.items.iter().map(|it| Ok(it.open()?.0 + 1024)).sum()
    }

    fn warn_of_skipped(&mut self, path: &Path, reason: &str) {
        self.warnings.push(format!("{} is not included: {reason}", path.display()));
    }

    /// Returns the names of the additional channels in which the node takes part.
    pub(in crate::setup) fn additional_channels(
        &mut self,
        node: &NodeConfig,
    ) -> anyhow::Result<Vec<String>> {
        if let Some(name) = joined::missing_channels(node).first() {
            anyhow::bail!(joined::missing_directory_message(&node.channels.join(name)));
        }
        let mut names = Vec::new();
        for (name, path) in list_directory(&node.channels)? {
            if is_channel_name(&name) && path.is_dir() && !path.join(LEAVING_FILE).exists() {
                names.push(name);
            } else {
                self.warn_of_skipped(&path, "it is not a channel in which the node takes part");
            }
        }
        Ok(names)
    }

    /// Adds a channel's genesis, its lookup key and the member's record id keys. Also adds the
    /// other files in the channel's directory, except those listed in [`SKIPPED_ENTRIES`].
    pub(in crate::setup) fn add_configuration(
        &mut self,
        dir: &Path,
        channel: &ChannelFiles,
        prefix: &str,
    ) -> anyhow::Result<()> {
        let config = &channel.config;
        let genesis = Zeroizing::new(cbor::encode(&channel.genesis));
        self.add(format!("{prefix}{GENESIS_FILE}"), Source::Bytes(genesis));
        let secrets = &config.secrets;
        self.add_key(format!("{prefix}keys/lookup.key"), &*config.key("lookup.key")?, secrets)?;
        let id_keys = config.keys.join(ID_KEYS_FILE);
        if id_keys.exists() {
            self.add_secret_file(format!("{prefix}keys/{ID_KEYS_FILE}"), &id_keys, secrets)?;
        }
        // Compare canonical paths, because different paths can refer to one directory, and a
        // symbolic link may point into an excluded directory.
        let root = dir.canonicalize().with_context(|| read_error_context(dir))?;
        let tokens = dir.join(TOKENS_DIRECTORY);
        let excluded = [&config.data, &config.keys, &config.code, &config.vault, &tokens];
        let excluded: Vec<PathBuf> = excluded
            .iter()
            .filter_map(|it| it.canonicalize().ok())
            // Excluding `dir` itself, or a parent of it, would leave out every file.
            .filter(|it| !root.starts_with(it))
            .collect();
        let secret_files =
            Vec::from_iter(config.secret_files().iter().flat_map(|it| it.canonicalize()));
        let mut unvisited = list_directory(dir)?;
        unvisited.retain(|(name, _)| !SKIPPED_ENTRIES.contains(&name.as_str()));
        while let Some((name, path)) = unvisited.pop() {
            let is_being_written = name.starts_with("saved/") && name.ends_with(".new");
            if is_being_written || name.split('/').any(is_temporary) || name == IDEMPOTENCY_JOURNAL
            {
                continue;
            }
            let Ok(canonical_path) = path.canonicalize() else {
                self.warn_of_skipped(&path, "it is a broken link, or was removed meanwhile");
                continue;
            };
            if excluded.iter().any(|it| canonical_path.starts_with(it)) {
                if path.is_symlink() {
                    self.warn_of_skipped(
                        &path,
                        "it links to the node's data, keys, modules, vault or tokens",
                    );
                }
            } else if name.contains(['\n', '\r', '\\', char::REPLACEMENT_CHARACTER]) {
                self.warn_of_skipped(
                    &path,
                    "its name has a line break or a backslash, or is not UTF-8",
                );
            } else if canonical_path.is_dir() && !path.is_symlink() {
                unvisited.extend(
                    list_directory(&path)?
                        .into_iter()
                        .map(|(child, path)| (format!("{name}/{child}"), path)),
                );
            } else if !canonical_path.is_file() {
                self.warn_of_skipped(&path, "it is neither a regular file nor a link to one");
            } else if is_signing_key(&path) || is_signing_key(&canonical_path) {
                self.warn_of_skipped(&path, "it has the name of a signing key");
            } else if Kind::detect(&path).with_context(|| read_error_context(&path))? != Kind::Other
            {
                self.warn_of_skipped(&path, "it is a backup, or is encrypted with age");
            } else if secrets.encrypts() && secret_files.contains(&canonical_path) {
                self.add_secret_file(format!("{prefix}{name}"), &path, secrets)?;
            } else {
                self.add(format!("{prefix}{name}"), Source::File(path));
            }
        }
        self.warn_of_outside_files(&dir.join(NODE_FILE))
    }

    /// Warns of each setting in `file` (a `node.toml`) that refers to a file outside the backup.
    fn warn_of_outside_files(&mut self, file: &Path) -> anyhow::Result<()> {
        let settings: toml::Table = files::read_small_text(file)?.parse()?;
        for (table, name) in FILE_SETTINGS {
            let value = settings.get(table).and_then(|it| it.get(name)?.as_str());
            let is_outside_backup = |path: &&str| {
                let path = path.trim_start_matches("./");
                let is_reserved =
                    SKIPPED_ENTRIES.iter().any(|name| Path::new(path).starts_with(name));
                !path.is_empty() && (!is_safe_relative_path(path) || is_reserved)
            };
            if let Some(path) = value.filter(is_outside_backup) {
                self.warnings.push(format!(
                    "{table}.{name} in {} names {path}, which the new node does not get from here: keep that file \
                     separately",
                    file.display()
                ));
            }
        }
        Ok(())
    }

    /// Adds the contract modules.
    pub(in crate::setup) fn add_modules(&mut self, node: &NodeConfig) -> anyhow::Result<()> {
        for (name, path) in list_directory(&node.code)? {
            if name.ends_with(".wasm") {
                self.add(format!("code/{name}"), Source::File(path));
            }
        }
        Ok(())
    }

    /// Adds the audit trail.
    pub(super) fn add_audit_trail(&mut self, node: &NodeConfig) -> anyhow::Result<()> {
        for (name, path) in list_directory(&node.audit)? {
            if name.ends_with(".jsonl") && path.is_file() {
                self.add(format!("{AUDIT_DIRECTORY}/{name}"), Source::Lines(path));
            } else {
                self.warn_of_skipped(&path, "it is not a file of the audit trail");
            }
        }
        Ok(())
    }

    /// Adds the plaintext tokens. This is only for copying a node on the same machine; backups omit
    /// them.
    pub(in crate::setup) fn add_tokens(&mut self, dir: &Path) -> anyhow::Result<()> {
        for (name, path) in list_directory(&dir.join(TOKENS_DIRECTORY))?
            .into_iter()
            .filter(|(_, path)| path.is_file())
        {
            self.add(format!("{TOKENS_DIRECTORY}/{name}"), Source::File(path));
        }
        Ok(())
    }

    /// Adds a channel's vault. Also adds the vault key, if that key is stored in a file.
    pub(super) fn add_vault(
        &mut self,
        name: &str,
        channel: &ChannelFiles,
        snapshot: &StableCopy,
        prefix: &str,
    ) -> anyhow::Result<SavedChannel> {
        let config = &channel.config;
        let key =
            config.vault_key.find_file_key(snapshot.directory.as_ref().unwrap_or(&config.vault))?;
        if let Some(key) = &key {
            self.add_key(format!("{prefix}keys/vault.key"), key, &config.secrets)?;
        }
        if config.vault_key.source != KeySource::File {
            self.warnings.push(format!(
                "the vault key of channel {name} comes from {} and is not included: a restore needs today's key",
                config.vault_key.source
            ));
        }
        let mut vault_bytes = 0;
        let mut vault_files = 0;
        if let Some(vault) = &snapshot.directory {
            let contents = list_directory(&vault.join("files"))?;
            vault_files = contents.len() as u64;
            let contents = contents.into_iter().map(|(file, path)| (format!("files/{file}"), path));
            for (file, path) in database_files(vault)?.into_iter().chain(contents) {
                vault_bytes +=
                    fs::metadata(&path).with_context(|| read_error_context(&path))?.len();
                self.add(format!("{prefix}{VAULT_DIRECTORY}/{file}"), Source::File(path));
            }
        }
        let registered_node =
            channel.configuration()?.nodes.into_iter().find(|it| it.id == config.node);
        let addresses = registered_node.map(|it| it.addresses).unwrap_or_default();
        let name = name.to_owned();
        let vault_key = key.is_some();
        Ok(SavedChannel {
            name,
            addresses,
            vault_bytes,
            vault_files,
            vault_key,
            ledger: None,
            missing_records: None,
            missing_digest: [0; 32],
        })
    }

    /// Writes all files below `dir`.
    pub(in crate::setup) fn copy_to(&self, dir: &Path) -> anyhow::Result<()> {
        for item in &self.items {
            let (size, content) = item.open()?;
            io::copy(&mut content.take(size), &mut create_below(dir, &item.name)?)?;
        }
        Ok(())
    }
}

/// Returns the digest of the token in each file of `tokens/`.
pub(super) fn token_digests(dir: &Path) -> anyhow::Result<BTreeMap<String, String>> {
    let mut digests = BTreeMap::new();
    for (name, path) in
        list_directory(&dir.join(TOKENS_DIRECTORY))?.into_iter().filter(|(_, path)| path.is_file())
    {
        let bytes =
            Zeroizing::new(files::read_small(&path).with_context(|| read_error_context(&path))?);
        if let Ok(token) = str::from_utf8(&bytes) {
            digests.insert(name, token_digest(token.trim()).to_hex());
        }
    }
    Ok(digests)
}

/// Returns the files that make up a RocksDB database.
pub(super) fn database_files(dir: &Path) -> anyhow::Result<Vec<(String, PathBuf)>> {
    let mut files = list_directory(dir)?;
    // Skip `LOCK`: opening and closing it would release this process's lock on a stopped node's
    // database.
    files.retain(|(name, path)| path.is_file() && name != "LOCK" && !name.starts_with("LOG"));
    Ok(files)
}

/// Returns the name and the path of each entry in a directory, sorted by name. The list is empty if
/// the directory does not exist.
pub(crate) fn list_directory(dir: &Path) -> anyhow::Result<Vec<(String, PathBuf)>> {
    let entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.with_context(|| read_error_context(dir))?,
    };
    let mut named_paths = Vec::new();
    for entry in entries {
        let entry = entry.with_context(|| read_error_context(dir))?;
        named_paths.push((entry.file_name().to_string_lossy().into_owned(), entry.path()));
    }
    named_paths.sort();
    Ok(named_paths)
}

fn read_error_context(path: &Path) -> String {
    format!("cannot read {}", path.display())
}
