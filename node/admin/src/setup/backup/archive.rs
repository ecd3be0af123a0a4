//! Backup format 2: a streamed tar archive, optionally encrypted with the tool `age`. See
//! docs/assurance/FORMATS.md.

use std::{
    fs::File,
    io::{self, BufReader, BufWriter, Read, Write},
    path::{Path, PathBuf},
};

use age::{Decryptor, Encryptor, IdentityFile};
use anyhow::{Context, anyhow, bail, ensure};
use precinto_server::{files, node_config::is_channel_name};
use sha2::{Digest, Sha256};
use tar::{Archive, Builder, EntryType, Header};
use zeroize::Zeroizing;

use super::{
    Description, FORMAT,
    contents::{Item, is_signing_key},
    create_below, is_safe_relative_path,
};

/// An age public key: X25519, or post-quantum.
pub type Recipient = Box<dyn age::Recipient>;

/// A callback that maps an entry's name to the directory to extract it into. It returns `None` to
/// check the entry without extracting it.
type Destination<'a> = &'a dyn Fn(&str) -> Option<&'a Path>;

const DESCRIPTION: &str = "backup.json";
const MANIFEST: &str = "SHA256SUMS";

/// Path prefix of all entries except the description and the manifest.
const NODE_PREFIX: &str = "node/";

const MAX_DESCRIPTION_BYTES: u64 = 4 * 1024 * 1024;
const BUFFER_BYTES: usize = 256 * 1024;

/// Parses age recipients, specified directly and in files with one recipient per line.
///
/// # Errors
/// If a recipient is invalid, or a file has none. An error never quotes the text, because it may be
/// a secret key.
pub fn parse_recipients(
    texts: &[String],
    recipient_files: &[PathBuf],
) -> anyhow::Result<Vec<Recipient>> {
    let parse = |text: &str, location: String| {
        parse_recipient(text).ok_or_else(|| {
            anyhow!("{location} is not an age recipient: expected the public key (age1...) that `age-keygen` prints")
        })
    };
    let mut recipients = Vec::new();
    for (number, text) in (1..).zip(texts) {
        recipients.push(parse(text, format!("--recipient number {number}"))?);
    }
    for file in recipient_files {
        let name = file.display();
        let previous_count = recipients.len();
        let text = files::read_small_text(file).with_context(|| format!("cannot read {name}"))?;
        for (number, line) in (1..).zip(text.lines().map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                recipients.push(parse(line, format!("line {number} of {name}"))?);
            }
        }
        ensure!(recipients.len() > previous_count, "{name} contains no recipient");
    }
    Ok(recipients)
}

#[expect(deprecated, reason = "the age-keygen of Debian 12 creates only X25519 keys")]
fn parse_recipient(text: &str) -> Option<Recipient> {
    match text.parse::<age::pq::Recipient>() {
        Ok(key) => Some(Box::new(key)),
        Err(_) => Some(Box::new(text.parse::<age::x25519::Recipient>().ok()?)),
    }
}

/// A reader that hashes and counts the bytes that it reads.
struct HashingReader<R> {
    input: R,
    digest: Sha256,
    bytes: u64,
}

impl<R: Read> HashingReader<R> {
    fn new(input: R) -> HashingReader<R> {
        HashingReader { input, digest: Sha256::new(), bytes: 0 }
    }

    /// Returns the manifest line for the entry that was read. Fails unless exactly `size` bytes
    /// were read.
    fn into_manifest_line(self, name: &str, size: u64) -> anyhow::Result<String> {
        ensure!(self.bytes == size, "{name:?} is truncated");
        Ok(format!("{}  {name}\n", hex::encode(self.digest.finalize())))
    }
}

impl<R: Read> Read for HashingReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.input.read(buffer)?;
        self.digest.update(&buffer[..count]);
        self.bytes += count as u64;
        Ok(count)
    }
}

pub(super) fn write(
    file: &File,
    description: &Description,
    items: &[Item],
    recipients: &[Recipient],
) -> anyhow::Result<()> {
    let mut output = BufWriter::with_capacity(BUFFER_BYTES, file);
    if recipients.is_empty() {
        write_entries(&mut output, description, items)?;
    } else {
        let recipients = recipients.iter().map(|it| &**it as &dyn age::Recipient);
        let encryptor =
            Encryptor::with_recipients(recipients).map_err(|error| anyhow!("{error}"))?;
        let mut encrypted = encryptor.wrap_output(&mut output)?;
        write_entries(&mut encrypted, description, items)?;
        encrypted.finish()?;
    }
    Ok(output.flush()?)
}

fn write_entries(
    output: &mut dyn Write,
    description: &Description,
    items: &[Item],
) -> anyhow::Result<()> {
    let mut tar = Builder::new(output);
    let mut append = |name: &str, size: u64, content: &mut dyn Read| {
        let mut header = Header::new_gnu();
        header.set_entry_type(EntryType::Regular);
        header.set_mode(0o600);
        header.set_mtime(description.created_ms.unwrap_or(0) / 1000);
        header.set_size(size);
        let mut content = HashingReader::new(content.take(size));
        tar.append_data(&mut header, name, &mut content).with_context(|| name.to_owned())?;
        content.into_manifest_line(name, size)
    };
    let json = serde_json::to_vec_pretty(description)?;
    let mut manifest = append(DESCRIPTION, json.len() as u64, &mut json.as_slice())?;
    for item in items {
        let (size, mut content) = item.open()?;
        manifest += &append(&format!("{NODE_PREFIX}{}", item.name), size, &mut content)?;
    }
    append(MANIFEST, manifest.len() as u64, &mut manifest.as_bytes())?;
    Ok(tar.finish()?)
}

/// Verifies and extracts a backup. `identity` is the file with the age secret key. `accept` can
/// refuse the backup by its description, before anything is extracted.
pub(super) fn read(
    file: &Path,
    is_encrypted: bool,
    identity: Option<&Path>,
    destination: Destination<'_>,
    accept: impl FnOnce(&Description) -> anyhow::Result<()>,
) -> anyhow::Result<Description> {
    let mut input = BufReader::with_capacity(BUFFER_BYTES, File::open(file)?);
    if !is_encrypted {
        return read_entries(&mut input, destination, accept);
    }
    let identity = identity.context("the backup is encrypted: specify --identity FILE")?;
    let name = identity.display();
    let keys = files::read_small(identity).with_context(|| format!("cannot read {name}"))?;
    let keys = Zeroizing::new(keys);
    let identities = IdentityFile::from_buffer(keys.as_slice())
        .with_context(|| format!("{name} is not an age identity file"))?
        .into_identities()
        .map_err(|error| anyhow!("{name}: {error}"))?;
    let decryptor = Decryptor::new_buffered(input)
        .map_err(|error| anyhow!("the encryption header is damaged: {error}"))?;
    let mut decrypted = decryptor
        .decrypt(identities.iter().map(|it| &**it as &dyn age::Identity))
        .map_err(|error| anyhow!("{name} does not decrypt the backup: {error}"))?;
    read_entries(&mut decrypted, destination, accept)
}

fn read_entries(
    input: &mut dyn Read,
    destination: Destination<'_>,
    accept: impl FnOnce(&Description) -> anyhow::Result<()>,
) -> anyhow::Result<Description> {
    const DAMAGED: &str = "the backup is damaged or truncated";
    let mut tar = Archive::new(input);
    let mut entries = tar.entries()?;
    let first_entry = entries.next().context(DAMAGED)?.context(DAMAGED)?;
    let size = first_entry.size();
    ensure!(
        *first_entry.path_bytes() == *DESCRIPTION.as_bytes() && size <= MAX_DESCRIPTION_BYTES,
        "the file does not begin with the description of a backup"
    );
    let mut first_entry = HashingReader::new(first_entry);
    let mut json = Vec::new();
    first_entry.read_to_end(&mut json).context(DAMAGED)?;
    // The manifest is recomputed and only its digest is kept, so memory does not grow with the
    // number of files.
    let mut manifest_hasher =
        Sha256::new_with_prefix(first_entry.into_manifest_line(DESCRIPTION, size)?);
    let description = parse_description(&json)?;
    accept(&description)?;
    loop {
        let entry = entries.next().context(DAMAGED)?.context(DAMAGED)?;
        let name = String::from_utf8(entry.path_bytes().into_owned()).context(DAMAGED)?;
        ensure!(entry.header().entry_type().is_file(), "{name:?} is not a regular file");
        let size = entry.size();
        let mut content = HashingReader::new(entry);
        if name == MANIFEST {
            io::copy(&mut content, &mut io::sink()).context(DAMAGED)?;
            let matches = content.digest.finalize() == manifest_hasher.finalize();
            ensure!(matches, "{DAMAGED}: its files do not match its digests");
            break;
        }
        let Some(relative_path) =
            name.strip_prefix(NODE_PREFIX).filter(|it| is_safe_relative_path(it))
        else {
            bail!("the backup contains a path outside the node's directory: {name:?}");
        };
        ensure!(
            !is_signing_key(Path::new(relative_path)),
            "the backup contains the signing key {name:?}"
        );
        let mut output: Box<dyn Write> = match destination(relative_path) {
            Some(dir) => Box::new(create_below(dir, relative_path)?),
            None => Box::new(io::sink()),
        };
        let mut buffered = BufReader::with_capacity(BUFFER_BYTES, &mut content);
        io::copy(&mut buffered, &mut output)
            .with_context(|| format!("failed to extract {name:?}"))?;
        drop(buffered);
        manifest_hasher.update(content.into_manifest_line(&name, size)?);
    }
    ensure!(entries.next().is_none(), "{DAMAGED}: data follows its digests");
    // age detects truncation only if the stream is read to its end.
    io::copy(tar.into_inner(), &mut io::sink()).context(DAMAGED)?;
    Ok(description)
}

fn parse_description(json: &[u8]) -> anyhow::Result<Description> {
    const DAMAGED: &str = "the backup's description is damaged";
    let value: serde_json::Value = serde_json::from_slice(json).context(DAMAGED)?;
    let format = value["format"].as_u64().context(DAMAGED)?;
    ensure!(
        format == u64::from(FORMAT),
        "the backup has format {format}, but this release supports up to format {FORMAT}: install a newer release"
    );
    let description: Description = serde_json::from_value(value).context(DAMAGED)?;
    // Check only the additional channels, whose names become directory names.
    ensure!(description.channels.iter().skip(1).all(|it| is_channel_name(&it.name)), DAMAGED);
    Ok(description)
}
