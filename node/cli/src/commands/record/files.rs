//! `record attach` and `record fetch`: files that belong to records.

use std::{
    fs::{self, File},
    io::{self, Read, Seek, SeekFrom, Write},
    path::{Path, PathBuf},
};

use anyhow::Context;
use precinto_client::{CHUNK_BYTES, Client, ClientError, types::FileAnswer};
use precinto_protocol::{commitment::RecordType, hash::Hash};
use precinto_server::temporary::Temporary;
use precinto_wire::additions;
use serde::Deserialize;
use sha2::{Digest, Sha256};

use super::documents;
use crate::{
    exit::Failure,
    output::{self, progress::Progress, received::Receive},
};

/// Uploads a file to the node, or resumes an interrupted upload. `quiet` hides the progress bar.
pub async fn attach(path: &Path, client: &Client, quiet: bool) -> anyhow::Result<Hash> {
    let read_error = || format!("cannot read {}", path.display());
    let result = upload(&mut File::open(path).with_context(read_error)?, client, quiet).await;
    result
        .map_err(|error| if error.is::<io::Error>() { error.context(read_error()) } else { error })
}

/// Sends files to the node and prints their digests.
pub(super) async fn attach_all(
    paths: &[PathBuf],
    client: &Client,
    json: bool,
) -> anyhow::Result<()> {
    let mut files = Vec::new();
    for path in paths {
        let digest = attach(path, client, json).await?.to_hex();
        let path = path.display().to_string();
        if !json {
            output::line(format_args!("{digest}  {path}"));
        }
        files.push(serde_json::json!({ "sha256": digest, "path": path }));
    }
    if json {
        output::json(&serde_json::json!({ "files": files }));
    }
    Ok(())
}

/// Sends the content of `file` to the node, as [`attach`] does.
pub(crate) async fn upload(
    file: &mut (impl Read + Seek),
    client: &Client,
    quiet: bool,
) -> anyhow::Result<Hash> {
    let (digest, bytes) = digest(file)?;
    let chunk_count = bytes.div_ceil(CHUNK_BYTES as u64);
    let mut upload_state = match client.file(&digest).await {
        Err(error) if error.code() == Some("unknown-file") => {
            FileAnswer { bytes, chunks: 0, complete: false }
        }
        upload_state => upload_state?,
    };
    let mut progress = Progress::new("Uploading", Some(chunk_count as usize), !quiet);
    progress.add(upload_state.chunks as usize);
    file.seek(SeekFrom::Start(u64::from(upload_state.chunks) * CHUNK_BYTES as u64))?;
    while !upload_state.complete {
        let chunk = next_chunk(file)?;
        let response =
            client.add_chunk(&digest, bytes, upload_state.chunks, chunk).keep_json().await?;
        for warning in response.decode::<additions::Upload>()?.warnings {
            output::notice(format_args!("warning: {}", warning.hint));
        }
        upload_state = response.value;
        progress.add(1);
    }
    Ok(digest)
}

/// Returns the SHA-256 and the size of a file's content.
pub(crate) fn digest(file: &mut impl Read) -> io::Result<(Hash, u64)> {
    let mut digest = Sha256::new();
    let mut bytes = 0;
    loop {
        let chunk = next_chunk(file)?;
        if chunk.is_empty() {
            return Ok((Hash(digest.finalize().into()), bytes));
        }
        digest.update(&chunk);
        bytes += chunk.len() as u64;
    }
}

/// Reads the next chunk, which is empty at the end of the file.
fn next_chunk(file: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut chunk = Vec::with_capacity(CHUNK_BYTES);
    file.take(CHUNK_BYTES as u64).read_to_end(&mut chunk)?;
    Ok(chunk)
}

/// The fields of a record that list its files.
#[derive(Deserialize)]
struct RecordFiles {
    #[serde(default)]
    images: Vec<ListedFile>,
    #[serde(default)]
    spectra: Vec<ListedFile>,
    #[serde(default)]
    photos: Vec<ListedFile>,
    file: Option<ListedFile>,
}

#[derive(Deserialize)]
struct ListedFile {
    sha256: String,
    bytes: u64,
    #[serde(default)]
    format: String,
    /// Records of documents and tables set this field instead of `format`.
    #[serde(default)]
    media_type: String,
}

impl ListedFile {
    /// Returns the extension for the file's name.
    fn extension(&self) -> &str {
        let subtype = self.media_type.rsplit('/').next().unwrap_or_default();
        if self.format.is_empty() { subtype } else { &self.format }
    }
}

/// Downloads all files of a record to a directory, each as `<sha256>.<format>`. Skips files that
/// already exist.
pub(super) async fn fetch(
    client: &Client,
    (record_type, id, member): (RecordType, &str, Option<&str>),
    output_dir: &Path,
    json: bool,
) -> anyhow::Result<()> {
    let record = client.record(record_type.name(), id, member).keep_json().await?;
    // The fields of the response that the Rust client's type lacks.
    let extra_fields: additions::Record = record.decode()?;
    let is_lost = client.is_lost(record_type.name(), &record).await?;
    documents::print_sharing_note(&record);
    let RecordFiles { images, spectra, photos, file } =
        serde_json::from_str(documents::document_text(&record, &extra_fields, is_lost)?)?;
    fs::create_dir_all(output_dir)
        .with_context(|| format!("cannot create {}", output_dir.display()))?;
    let mut files = Vec::new();
    for file in images.iter().chain(&spectra).chain(&photos).chain(&file) {
        let target = output_dir.join(&file.sha256).with_extension(file.extension());
        if !target.exists() {
            let record_key = (record_type.name(), id, record.member.as_str());
            download_to_path(client, record_key, file, &target, json).await?;
        }
        let path = target.display().to_string();
        if !json {
            output::line(format_args!("{path}"));
        }
        files.push(serde_json::json!({ "sha256": file.sha256, "path": path }));
    }
    if json {
        output::json(&serde_json::json!({ "files": files }));
    }
    Ok(())
}

/// Downloads a file under a temporary name, so that `target` exists only once it is complete and
/// verified.
async fn download_to_path(
    client: &Client,
    record: (&str, &str, &str),
    listed_file: &ListedFile,
    target: &Path,
    json: bool,
) -> anyhow::Result<()> {
    let partial_file = Temporary::adopt(target.with_extension("part"));
    let mut file = File::create(partial_file.path())
        .with_context(|| format!("cannot write {}", target.display()))?;
    download(client, record, (&listed_file.sha256, listed_file.bytes), &mut file, json).await?;
    Ok(partial_file.publish(target)?)
}

/// Downloads one of a record's files into `writer`, then checks the content against `sha256`.
pub(crate) async fn download(
    client: &Client,
    (record_type, id, member): (&str, &str, &str),
    (sha256, bytes): (&str, u64),
    writer: &mut impl Write,
    json: bool,
) -> anyhow::Result<()> {
    let digest: Hash = sha256.parse()?;
    let chunk_count = bytes.div_ceil(CHUNK_BYTES as u64) as u32;
    let mut progress = Progress::new("Downloading", Some(chunk_count as usize), !json);
    let mut hasher = Sha256::new();
    for index in 0..chunk_count {
        let content: Result<_, ClientError> =
            client.chunk(record_type, id, member, (&digest, index)).await;
        let content = content?;
        hasher.update(&content);
        writer.write_all(&content)?;
        progress.add(1);
    }
    if hasher.finalize()[..] != digest.as_bytes()[..] {
        let message = format!("the downloaded file does not match its SHA-256 digest {digest}");
        return Err(Failure::failed("wrong-digest", message, "notify the record's owner").into());
    }
    Ok(())
}
