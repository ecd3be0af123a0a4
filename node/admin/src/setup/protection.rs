//! `precinto node protect-keys`: encrypts the secret files of a node and its channels, or changes
//! their key.

use std::{
    fs,
    os::unix::fs::{MetadataExt, lchown},
    path::{Path, PathBuf},
};

use anyhow::{Context, bail, ensure};
use precinto_exchange::Vault;
use precinto_member::FileKey;
use precinto_server::{
    files,
    key_source::KeySource,
    node_config::{NODE_FILE, NodeConfig, parent_node_dir},
    secrets::Secrets,
    temporary::Temporary,
};
use precinto_storage::ChannelDirectory;
use zeroize::Zeroizing;

use super::backup::{contents::list_directory, create_private};

/// Encrypts every secret of the node in `dir` with the key from `source`. The default source is the
/// node's `key_source` setting. If some files are still encrypted with an earlier key, `old_source`
/// supplies that key. Returns the files that changed. The setting is updated last, so an
/// interrupted run can be repeated.
///
/// # Errors
/// If a file cannot be decrypted, or the key would change while the node is running. Nothing is
/// changed in either case.
pub fn protect(
    dir: &Path,
    source: Option<&KeySource>,
    old_source: Option<&KeySource>,
) -> anyhow::Result<Vec<PathBuf>> {
    ensure!(
        parent_node_dir(dir).is_none(),
        "{} is an additional channel: specify its node's directory",
        dir.display()
    );
    let file = dir.join(NODE_FILE);
    let mut channels = vec![NodeConfig::read(&file)?];
    // Include channels that the node is joining or has left, because they also have keys.
    for (_, channel_dir) in list_directory(&channels[0].channels)?
        .iter()
        .filter(|(_, path)| path.join(NODE_FILE).exists())
    {
        channels.push(NodeConfig::read(&channel_dir.join(NODE_FILE))?);
    }
    let configured = &channels[0].secrets;
    ensure!(
        source.is_some() || configured.encrypts(),
        "the node has no key_source yet: specify --key-source"
    );
    // Call `configured.key()` even if its key is not needed, because a failed call is reported to
    // the running node. If `source` or `old_source` is specified, continue after a failure: the key
    // from one of them might still open the files.
    if let Err(error) = configured.key()
        && source.is_none()
        && old_source.is_none()
    {
        return Err(error);
    }
    let new_secrets = Secrets::new_validated(source.unwrap_or(configured.source()))?;
    let old_secrets = old_secrets_from(old_source, configured.source())?;
    let is_new_source = new_secrets.source() != configured.source();
    // The key may change only while the node is stopped. A running node keeps the key that it read
    // when it started, and would continue to encrypt files with that key.
    let changes_key = is_new_source || old_source.is_some();
    let _lock = changes_key.then(|| lock_raft_log(&channels[0])).transpose()?;
    let settings = is_new_source
        .then(|| replace_key_source(&files::read_small_text(&file)?, new_secrets.source()))
        .transpose()?;
    let changed =
        reencrypt(channels.iter().flat_map(NodeConfig::secret_files), &old_secrets, &new_secrets)?;
    if let Some(settings) = settings {
        replace_keeping_owner(&file, &settings)?;
    }
    Ok(changed)
}

/// Locks the node's Raft log, so that the node cannot start while the returned file is open.
fn lock_raft_log(node: &NodeConfig) -> anyhow::Result<Option<fs::File>> {
    let database = ChannelDirectory::new(&node.data).raft_path();
    if !database.exists() {
        return Ok(None);
    }
    // `Vault::lock` locks the `LOCK` file of any database directory, not only a vault's.
    Vault::lock(&database)?
        .context(
            "the node is running, or another command uses it: stop it to change its key_source or its key",
        )
        .map(Some)
}

/// Returns the keys that might have encrypted a node's files: that of `--old-key-source`, and that
/// of the node's setting.
pub(super) fn old_secrets_from(
    old_source: Option<&KeySource>,
    configured: &KeySource,
) -> anyhow::Result<Vec<Secrets>> {
    let named = old_source.cloned().map(Secrets::new);
    if let Some(named) = &named {
        named.key().context("--old-key-source supplies no key")?;
    }
    Ok(named.into_iter().chain([Secrets::new(configured.clone())]).collect())
}

/// Decrypts a file's content with the first key that fits, in the order of [`old_secrets_from`].
fn decode_with_any(old_secrets: &[Secrets], stored: &str) -> anyhow::Result<Zeroizing<String>> {
    match old_secrets {
        [configured] => configured.decode(stored),
        _ => old_secrets.iter().find_map(|it| it.decode(stored).ok()).context(
            "the file is damaged, or has another key than --old-key-source and key_source supply",
        ),
    }
}

/// Decrypts files with one of `old_secrets`, stores them again with `new_secrets`, and returns
/// their paths. Skips files that are already converted. Writes nothing if any file is unreadable.
pub(super) fn reencrypt(
    files: impl IntoIterator<Item = PathBuf>,
    old_secrets: &[Secrets],
    new_secrets: &Secrets,
) -> anyhow::Result<Vec<PathBuf>> {
    new_secrets.key()?;
    let mut changes = Vec::new();
    for file in files {
        let error_context = || format!("cannot read {}", file.display());
        let stored = Zeroizing::new(files::read_secret_text(&file).with_context(error_context)?);
        if FileKey::is_encrypted(&stored) != new_secrets.encrypts()
            || new_secrets.decode(&stored).is_err()
        {
            let text = decode_with_any(old_secrets, &stored).with_context(error_context)?;
            changes.push((file, new_secrets.encode(&text)?));
        }
    }
    changes
        .into_iter()
        .map(|(file, stored)| replace_keeping_owner(&file, &stored).map(|()| file))
        .collect()
}

/// Replaces a file, and keeps the Unix user that owns it: the command may run as root, and the node
/// must read the file.
fn replace_keeping_owner(file: &Path, text: &str) -> anyhow::Result<()> {
    let canonical_path = file.canonicalize()?;
    let owner = fs::metadata(&canonical_path)?.uid();
    let unfinished = Temporary::at(canonical_path.with_added_extension("unfinished"))?;
    create_private(unfinished.path(), text.as_bytes())?;
    // Set the owner before the new file replaces the old one. Otherwise an interruption could leave
    // a file that only the Unix user root can read.
    lchown(unfinished.path(), Some(owner), None)
        .with_context(|| format!("cannot return {} to its owner", file.display()))?;
    unfinished.publish(&canonical_path).with_context(|| format!("cannot write {}", file.display()))
}

/// Replaces `key_source` in the text of a `node.toml`, and preserves the comments.
fn replace_key_source(text: &str, source: &KeySource) -> anyhow::Result<String> {
    let mut expected: toml::Table = text.parse()?;
    expected.insert("key_source".into(), source.setting());
    let setting = format!("key_source = {}\n", source.setting());
    let find_line = |prefix| text.split_inclusive('\n').find(|it: &&str| it.starts_with(prefix));
    let changed = match find_line("key_source").or_else(|| find_line("# key_source =")) {
        Some(line) => text.replacen(line, &setting, 1),
        None => setting + text,
    };
    if changed.parse::<toml::Table>().ok() != Some(expected) {
        bail!(
            "cannot change key_source in {NODE_FILE}: put that setting on one line, without indentation"
        );
    }
    Ok(changed)
}
