//! Files that members pass to each other: drafts of a network or channel, requests to join, and the
//! replies to those requests (*welcomes*). A checksum detects damage in transit.

use std::path::Path;

use anyhow::{Context, ensure};
use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    hash::{Hash, tagged},
};
use precinto_server::{files, temporary::Temporary};

use super::backup::create_private;

/// Maximum size of a file in bytes. Contract modules take up to one mebibyte each.
const MAX_BYTES: u64 = 128 * 1024 * 1024;

/// A file's content, with its kind and checksum.
#[derive(Encode, Decode)]
pub(super) struct Handover {
    #[n(0)]
    pub(super) kind: String,
    #[n(1)]
    checksum: Hash,
    #[cbor(n(2), with = "minicbor::bytes")]
    content: Vec<u8>,
}

impl Handover {
    /// Reads a file and verifies its checksum. `expected` describes the expected kind of file, and
    /// is used only in error messages.
    pub(super) fn read(file: &Path, expected: &str) -> anyhow::Result<Handover> {
        let name = file.display();
        let bytes =
            files::read_at_most(file, MAX_BYTES).with_context(|| format!("cannot read {name}"))?;
        let handover: Handover = cbor::decode(&bytes)
            .ok()
            .with_context(|| format!("{name} is not a {expected}, or is damaged"))?;
        ensure!(checksum(&handover.content) == handover.checksum, "{name} is damaged");
        Ok(handover)
    }
}

fn checksum(content: &[u8]) -> Hash {
    tagged("precinto/handover", &[content])
}

/// Reads a file of the given kind.
pub(super) fn read<T>(file: &Path, kind: &str) -> anyhow::Result<T>
where
    T: for<'b> Decode<'b, ()> + Encode<()>,
{
    let name = file.display();
    let handover = Handover::read(file, kind)?;
    ensure!(handover.kind == kind, "{name} is not a {kind}: its kind is {:?}", handover.kind);
    cbor::decode(&handover.content)
        .with_context(|| format!("{name} was created by another release"))
}

/// Creates or replaces a file of the given kind.
pub(super) fn write<T: Encode<()>>(file: &Path, kind: &str, value: &T) -> anyhow::Result<()> {
    let content = cbor::encode(value);
    let handover = Handover { kind: kind.into(), checksum: checksum(&content), content };
    replace_file(file, &cbor::encode(&handover))
}

/// Creates or replaces a file atomically, with mode 0600.
pub(super) fn replace_file(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let temp_file = Temporary::at(file.with_added_extension("unfinished"))?;
    create_private(temp_file.path(), bytes)?;
    temp_file.publish(file).with_context(|| format!("cannot write {}", file.display()))
}
