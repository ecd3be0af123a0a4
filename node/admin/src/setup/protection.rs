//! `precinto node protect-keys`: encrypts the secret files of a node and its channels, or changes
//! their key.

use std::{
    fs,
    os::unix::fs::{MetadataExt, chown},
    path::{Path, PathBuf},
};

use anyhow::{Context, bail, ensure};
use precinto_api::FileKey;
use precinto_exchange::Vault;
use precinto_server::{
    files,
    key_source::KeySource,
    node_config::{NODE_FILE, NodeConfig, node_of},
    secrets::Secrets,
};
use precinto_storage::ChannelDirectory;
use zeroize::Zeroizing;

use super::{backup::contents::list, handover};

/// Stores every secret of the node in `dir` under the key source `source`, which defaults to the
/// node's `key_source`. Returns the files that changed. The setting is updated last, so an
/// interrupted run can be repeated.
///
/// # Errors
/// If a file cannot be decrypted, or the key source would change while the node is running. Nothing
/// has changed then.
pub fn protect(dir: &Path, source: Option<&KeySource>) -> anyhow::Result<Vec<PathBuf>> {
    ensure!(
        node_of(dir).is_none(),
        "{} is an additional channel: specify its node's directory",
        dir.display()
    );
    let file = dir.join(NODE_FILE);
    let mut channels = vec![NodeConfig::read(&file)?];
    // A channel that the node is joining, or has left, has keys too.
    for (_, place) in list(&channels[0].channels)?.iter().filter(|it| it.1.join(NODE_FILE).exists())
    {
        channels.push(NodeConfig::read(&place.join(NODE_FILE))?);
    }
    let before = &channels[0].secrets;
    ensure!(
        source.is_some() || before.encrypts(),
        "the node has no key_source yet: specify --key-source"
    );
    let after = Secrets::checked(source.unwrap_or(before.source()))?;
    let is_new = after.source() != before.source();
    let _lock = is_new.then(|| lock(&channels[0])).transpose()?;
    let settings =
        is_new.then(|| with_source(&files::read_small_text(&file)?, after.source())).transpose()?;
    let changed = reencrypt(channels.iter().flat_map(NodeConfig::secret_files), before, &after)?;
    if let Some(settings) = settings {
        rewrite(&file, &settings)?;
    }
    Ok(changed)
}

/// Keeps the node from starting.
fn lock(node: &NodeConfig) -> anyhow::Result<Option<fs::File>> {
    let database = ChannelDirectory::new(&node.data).raft_path();
    if !database.exists() {
        return Ok(None);
    }
    Vault::lock(&database)?
        .context(
            "the node is running, or another command uses it: stop it to change its key_source",
        )
        .map(Some)
}

/// Rewrites the files that are not stored as `after` requires, and returns them. Writes nothing if
/// any file is unreadable.
pub(super) fn reencrypt(
    files: impl IntoIterator<Item = PathBuf>,
    before: &Secrets,
    after: &Secrets,
) -> anyhow::Result<Vec<PathBuf>> {
    let mut changes = Vec::new();
    for file in files {
        let unreadable = || format!("cannot read {}", file.display());
        let stored = Zeroizing::new(files::read_small_text(&file).with_context(unreadable)?);
        if FileKey::is_encrypted(&stored) != after.encrypts() || after.decode(&stored).is_err() {
            let text = before.decode(&stored).with_context(unreadable)?;
            changes.push((file, after.encode(&text)?));
        }
    }
    changes.into_iter().map(|(file, stored)| rewrite(&file, &stored).map(|()| file)).collect()
}

/// Replaces a file, and keeps its owner: the command may run as root, and the node must read the
/// file.
fn rewrite(file: &Path, text: &str) -> anyhow::Result<()> {
    let real = file.canonicalize()?;
    let owner = fs::metadata(&real)?.uid();
    handover::replace(&real, text.as_bytes())?;
    chown(&real, Some(owner), None)
        .with_context(|| format!("cannot return {} to its owner", file.display()))
}

/// Replaces `key_source` in the text of a `node.toml`, and preserves the comments.
fn with_source(text: &str, source: &KeySource) -> anyhow::Result<String> {
    let mut expected: toml::Table = text.parse()?;
    expected.insert("key_source".into(), source.setting());
    let setting = format!("key_source = {}\n", source.setting());
    let present = |start| text.split_inclusive('\n').find(|it: &&str| it.starts_with(start));
    let changed = match present("key_source").or_else(|| present("# key_source =")) {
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
