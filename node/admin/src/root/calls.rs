//! Root calls: changes that a member signs with its root key.
//!
//! A call is valid in only one channel, so a change has one file per channel: `FILE` for the first
//! channel, and `FILE.CHANNEL` for each other channel. A member can therefore give a partner the
//! file for `main` without revealing the other channels.
//!
//! The new key signs each call too. If that key is on another machine, its signature is all zeros
//! until [`sign_calls`] runs there.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    genesis::{Genesis, is_member_id},
    governance::{RootCall, RootChange, RootRequest},
    hash::Hash,
    identity::KeyId,
    keys::verify_signature,
};
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    node::ChannelFiles,
    node_config::{CHANNELS_DIRECTORY, is_channel_name},
};

use super::{
    document::{Document, check_absent, invalid_statement, write_atomically, write_new},
    draft::now_ms,
};
use crate::member_key::{KeyArgument, MemberKey};

/// Time in which a root call must be submitted.
const CALL_VALID_MS: u64 = 7 * DAY_MS;

/// The key that a root call or a statement registers.
#[derive(Clone, Copy, Debug)]
pub enum NextKey<'a> {
    /// A file with only the public key, a file with the secret key, or a PKCS#11 URI.
    Existing(&'a Path),
    /// A key file or a PKCS#11 URI to create.
    Generated(&'a Path),
}

impl<'a> NextKey<'a> {
    /// Returns the name of the key to create, if any.
    fn generated_name(self) -> Option<&'a Path> {
        match self {
            NextKey::Existing(_) => None,
            NextKey::Generated(name) => Some(name),
        }
    }

    /// Opens the existing key, or generates a new one. Call [`NextKey::store`] afterwards to save a
    /// new key.
    pub(super) fn open_or_generate(self) -> anyhow::Result<KeyArgument> {
        match self {
            NextKey::Existing(name) => KeyArgument::open(name),
            NextKey::Generated(name) => MemberKey::generate(name).map(KeyArgument::Secret),
        }
    }

    pub(super) fn store(self, key: &KeyArgument, with_passphrase: bool) -> anyhow::Result<()> {
        match self.generated_name().zip(key.secret()) {
            Some((file, key)) => key.store(file, with_passphrase),
            None => Ok(()),
        }
    }
}

/// Returns the sorted names in a directory, which need not exist.
pub(crate) fn list_names(dir: &Path) -> anyhow::Result<Vec<String>> {
    let entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        other => other.with_context(|| format!("cannot list {}", dir.display()))?,
    };
    let names = entries.map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()));
    let mut names = names.collect::<io::Result<Vec<_>>>()?;
    names.sort_unstable();
    Ok(names)
}

/// Returns the genesis of each additional channel in a node's directory.
pub fn additional_channel_geneses(node_dir: &Path) -> anyhow::Result<BTreeMap<Hash, Genesis>> {
    let dir = node_dir.join(CHANNELS_DIRECTORY);
    let names = list_names(&dir)?.into_iter().filter(|it| is_channel_name(it));
    let files = names.map(|name| dir.join(name).join(GENESIS_FILE)).filter(|it| it.exists());
    files.map(|file| read_genesis(&file).map(|it| (it.hash(), it))).collect()
}

/// Returns the genesis hash and the output path for each channel that needs a call.
///
/// The first channel in `geneses` uses the path `to`. Every other channel uses `to` with its name
/// appended. Channels that are not in `geneses` are discovered from the member's node directories
/// next to the first genesis file.
pub fn call_files(
    geneses: &[PathBuf],
    member: &str,
    to: &Path,
) -> anyhow::Result<Vec<(Hash, PathBuf)>> {
    let (first, other_geneses) = geneses.split_first().context("a genesis is required")?;
    let first_hash = read_genesis(first)?.hash();
    let mut files = vec![(first_hash, to.to_owned())];
    let mut other_channels = BTreeMap::new();
    let nodes_dir = first.with_file_name("nodes");
    // Ignore errors during discovery, because `root submit` reports every channel that has no call.
    let dirs = list_names(&nodes_dir).unwrap_or_default().into_iter().map(|it| nodes_dir.join(it));
    for dir in dirs.chain([first.with_file_name(".")]) {
        if ChannelFiles::read(&dir)
            .is_ok_and(|channel| channel.member().is_some_and(|id| id == member))
        {
            other_channels.extend(additional_channel_geneses(&dir).unwrap_or_default());
        }
    }
    for file in other_geneses {
        let genesis = read_genesis(file)?;
        other_channels.insert(genesis.hash(), genesis);
    }
    other_channels.remove(&first_hash);
    for (hash, Genesis { name, .. }) in other_channels {
        ensure!(
            is_channel_name(&name),
            "{name:?} is no additional channel: name its genesis first"
        );
        files.push((hash, to.with_added_extension(name)));
    }
    Ok(files)
}

/// Writes the root calls that register one key in several channels. A failure leaves no file
/// behind.
pub fn write_calls(
    files: &[(Hash, PathBuf)],
    member: &str,
    change: RootChange,
    root_key: &MemberKey,
    next_key: NextKey<'_>,
) -> anyhow::Result<Vec<RootCall>> {
    ensure!(is_member_id(member), "{member:?} is not a valid member id");
    files.iter().try_for_each(|(_, file)| check_absent(file))?;
    let new_key = next_key.open_or_generate()?;
    let key = new_key.public();
    let expires_ms = now_ms()? + CALL_VALID_MS;
    // Store the new key before the calls, and after a failure remove it last. Submitting a call
    // whose key no longer exists would lock the member out.
    next_key.store(&new_key, root_key.is_protected())?;
    let mut calls = Vec::new();
    for (channel, file) in files {
        let request =
            RootRequest { channel: *channel, member: member.to_owned(), change, key, expires_ms };
        let write = || {
            let digest = request.digest();
            let signature = root_key.sign(digest.as_bytes())?;
            let possession = match new_key.secret() {
                Some(secret) => secret.sign(digest.as_bytes())?,
                None => [0; 64],
            };
            let call = RootCall { request, signature, possession };
            write_new(file, &cbor::encode(&call)).map(|()| call)
        };
        match write() {
            Ok(call) => calls.push(call),
            Err(error) => {
                let written_files = files[..=calls.len()]
                    .iter()
                    .map(|(_, path)| path.as_path())
                    .chain(next_key.generated_name());
                written_files.filter(|it| it.exists()).try_for_each(fs::remove_file)?;
                return Err(error);
            }
        }
    }
    Ok(calls)
}

/// Whether the key that a call registers has signed the call.
pub fn is_signed_by_new_key(call: &RootCall) -> bool {
    verify_signature(&call.request.key, call.request.digest().as_bytes(), &call.possession)
}

/// Adds the new key's signature to `call`, which was read from `file`, and to the calls for other
/// channels beside it. Returns the signed calls with their files, `file` first.
pub fn sign_calls(
    file: &Path,
    call: RootCall,
    new_key: &MemberKey,
) -> anyhow::Result<Vec<(PathBuf, RootCall)>> {
    if new_key.public() != call.request.key {
        return Err(invalid_statement(format!(
            "the root key has already signed this root call; only the new key {} can add a signature",
            KeyId::of(&call.request.key)
        )));
    }
    let siblings = find_sibling_calls(file, &call.request)?;
    let mut calls = vec![(file.to_owned(), call)];
    calls.extend(siblings.into_iter().map(|(name, call)| (file.with_added_extension(name), call)));
    for (file, call) in &mut calls {
        call.possession = new_key.sign(call.request.digest().as_bytes())?;
        write_atomically(file, &cbor::encode(&*call))?;
    }
    Ok(calls)
}

/// Searches the directory of `file` for calls that make the same change as `first`, but in other
/// channels. Returns each call with its channel's name.
pub fn find_sibling_calls(
    file: &Path,
    first: &RootRequest,
) -> anyhow::Result<Vec<(String, RootCall)>> {
    let prefix = format!("{}.", file.file_name().unwrap_or_default().to_string_lossy());
    let mut other_channel_calls = Vec::new();
    for entry in list_names(&file.with_file_name("."))? {
        if let Some(name) = entry.strip_prefix(&prefix).filter(|it| is_channel_name(it))
            && let Ok(Document::Call(call)) = Document::read(&file.with_file_name(&entry))
            && call.request.channel != first.channel
            && (RootRequest { channel: first.channel, ..call.request.clone() }) == *first
        {
            other_channel_calls.push((name.to_owned(), call));
        }
    }
    Ok(other_channel_calls)
}

#[cfg(test)]
mod tests {
    use precinto_protocol::keys::SigningKey;

    use super::*;
    use crate::member_key::public_text;

    #[test]
    fn only_the_new_key_completes_the_calls_of_all_channels() {
        let dir = tempfile::tempdir().unwrap();
        let [old, new] = [1, 2].map(|it| MemberKey::from(SigningKey::from_seed(&[it; 32])));
        let public_file = dir.path().join("new.pub");
        fs::write(&public_file, public_text(&new.public())).unwrap();
        let files = [(1, "root.call"), (2, "root.call.drugs")]
            .map(|(channel, name)| (Hash([channel; 32]), dir.path().join(name)));
        let completed = || {
            files.each_ref().map(|(_, file)| {
                matches!(Document::read(file).unwrap(), Document::Call(it) if is_signed_by_new_key(&it))
            })
        };
        let next = NextKey::Existing(&public_file);
        let call = write_calls(&files, "uy", RootChange::RotateRoot, &old, next).unwrap().remove(0);
        let refusal = sign_calls(&files[0].1, call.clone(), &old).unwrap_err();
        assert!(refusal.to_string().contains("only the new key"), "{refusal}");
        assert_eq!(completed(), [false; 2]);
        sign_calls(&files[0].1, call, &new).unwrap();
        assert_eq!(completed(), [true; 2]);
    }
}
