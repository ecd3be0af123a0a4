//! The directory of one exported channel.

use std::{
    collections::{BTreeMap, btree_map},
    fs::{self, File},
    io::{BufWriter, Write},
    path::{Path, PathBuf},
};

use precinto_exchange::{Entry, Opening, Vault, VaultError};
use precinto_protocol::{
    commitment::RecordType,
    hash::Hash,
    records::{RecordId, Version},
    tables::{COMMON, TableKind, TableVersion},
};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::ChannelReport;
use crate::setup::backup::create_below;

/// Size at which an output file is closed and the next one is started. Files are kept small because
/// `precinto record file` reads each one into memory.
const MAX_PART_BYTES: usize = 32 << 20;

/// Maximum number of problems in the report. `problems.txt` lists all of them.
const MAX_REPORTED_PROBLEMS: usize = 20;

const INDEX: &str = "index.jsonl";
const TABLES: &str = "tables.jsonl";
const PROBLEMS: &str = "problems.txt";

/// The status of an entry in `index.jsonl`. docs/reference/NODES.md defines the values.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Current,
    Replaced,
    Withdrawn,
    Erased,
    Expired,
    Missing,
    Unapproved,
    NotNotarized,
    Unverified,
    Ambiguous,
    Duplicate,
}

impl Status {
    pub(super) fn name(self) -> &'static str {
        match self {
            Status::Current => "current",
            Status::Replaced => "replaced",
            Status::Withdrawn => "withdrawn",
            Status::Erased => "erased",
            Status::Expired => "expired",
            Status::Missing => "missing",
            Status::Unapproved => "unapproved",
            Status::NotNotarized => "not-notarized",
            Status::Unverified => "unverified",
            Status::Ambiguous => "ambiguous",
            Status::Duplicate => "duplicate",
        }
    }
}

/// The progress of writing the documents of one type, which are split into numbered files (parts).
/// `lines` and `bytes` measure the current file.
#[derive(Default)]
struct PartProgress {
    finished_files: u32,
    lines: u64,
    bytes: usize,
}

/// Writes the export of one channel. A write error fails the method, whereas a read error is only
/// recorded as a problem.
pub(super) struct Output {
    directory: PathBuf,
    open_files: BTreeMap<String, BufWriter<File>>,
    parts: BTreeMap<RecordType, PartProgress>,
    report: ChannelReport,
}

impl Output {
    pub(super) fn create(root: &Path, name: &str) -> anyhow::Result<Output> {
        let directory = root.join(name);
        let mut open_files = BTreeMap::new();
        for file in [INDEX, TABLES] {
            open_files.insert(file.to_owned(), BufWriter::new(create_below(&directory, file)?));
        }
        let report = ChannelReport { name: name.into(), ..ChannelReport::default() };
        Ok(Output { directory, open_files, parts: BTreeMap::new(), report })
    }

    /// Writes a document and its attached files. A document that is neither current nor unverified
    /// is only embedded in `index.jsonl`, so that `precinto record file` cannot import it.
    pub(super) fn write_document(
        &mut self,
        vault: &Vault,
        record_type: RecordType,
        entry: &Entry,
        version: Option<&Version<()>>,
        status: Status,
    ) -> anyhow::Result<()> {
        let is_importable = matches!(status, Status::Current | Status::Unverified);
        let directory = match status {
            Status::Current if record_type == RecordType::Model => "models",
            Status::Current => "records",
            Status::Unverified => "unverified",
            _ => "history",
        };
        let mut line = self.start_index_line(record_type, entry.id, version, status);
        line["commitment"] = json!(entry.commitment.to_hex());
        line["schema"] = json!(entry.schema.to_hex());
        if let Opening::Secret(secret) = &entry.opening {
            line["secret"] = json!(hex::encode(secret));
        }
        // A missing file is normal in two cases. For a trade document, attaching the file is
        // optional. For an older version of a record, only some of the member's nodes might have
        // the file, because they do not copy such files from each other.
        let is_file_required = is_importable && record_type != RecordType::Document;
        let record_label = format!("{record_type} {}", entry.id);
        for digest in &entry.files {
            let path = format!("{directory}/files/{}", digest.to_hex());
            line["files"][digest.to_hex()] = json!(self.export_file(
                Some(vault),
                digest,
                path,
                &record_label,
                is_file_required
            )?);
        }
        if is_importable {
            let part = self.parts.entry(record_type).or_default();
            let path = format!("{directory}/{record_type}-{:04}.jsonl", part.finished_files + 1);
            part.lines += 1;
            part.bytes += entry.text.len();
            line["path"] = json!(path);
            line["line"] = json!(part.lines);
            let is_full = part.bytes >= MAX_PART_BYTES;
            if is_full {
                *part = PartProgress {
                    finished_files: part.finished_files + 1,
                    ..PartProgress::default()
                };
            }
            // Removing line breaks is safe, because JSON has them only between tokens.
            self.append(&path, &entry.text.replace(['\n', '\r'], ""))?;
            if is_full && let Some(mut file) = self.open_files.remove(&path) {
                file.flush()?;
            }
            *self.report.records.entry(record_type.name()).or_default() += 1;
        } else {
            line["record"] = serde_json::from_str(&entry.text)?;
        }
        self.append(INDEX, &line.to_string())
    }

    /// Lists a record whose document is not exported.
    pub(super) fn list_without_document(
        &mut self,
        record_type: RecordType,
        version: &Version<()>,
        status: Status,
    ) -> anyhow::Result<()> {
        let line = self.start_index_line(record_type, version.id, Some(version), status);
        self.append(INDEX, &line.to_string())
    }

    /// Writes the file of a published table version. Also adds a line to `tables.jsonl` with the
    /// arguments that `precinto table publish` needs to publish it again.
    pub(super) fn write_table(
        &mut self,
        vault: Option<&Vault>,
        kind: TableKind,
        TableVersion { owner, name, edition, .. }: &TableVersion,
    ) -> anyhow::Result<()> {
        let path = format!("tables/{}", edition.digest.to_hex());
        let table = format!("table {owner}/{name}, version {}", edition.label);
        let Some(path) = self.export_file(vault, &edition.digest, path, &table, true)? else {
            return Ok(());
        };
        let line = json!({
            "path": path,
            "name": name,
            "kind": kind.name(),
            "label": edition.label,
            "from": edition.effective.to_string(),
            "source": edition.source,
            "common": owner == COMMON,
        });
        self.report.tables += 1;
        self.append(TABLES, &line.to_string())
    }

    /// Records something that makes the export incomplete.
    pub(super) fn report_problem(&mut self, text: String) -> anyhow::Result<()> {
        self.append(PROBLEMS, &text)?;
        self.report.problem_count += 1;
        if self.report.problems.len() < MAX_REPORTED_PROBLEMS {
            self.report.problems.push(text);
        }
        Ok(())
    }

    pub(super) fn finish(mut self) -> anyhow::Result<ChannelReport> {
        self.open_files.values_mut().try_for_each(Write::flush)?;
        Ok(self.report)
    }

    /// Returns the common fields of a line of the index, and counts the line's status.
    fn start_index_line(
        &mut self,
        record_type: RecordType,
        id: RecordId,
        version: Option<&Version<()>>,
        status: Status,
    ) -> Value {
        *self.report.statuses.entry(status.name()).or_default() += 1;
        json!({
            "type": record_type.name(),
            "id": id.to_string(),
            "status": status.name(),
            "version": version.map(|it| it.number),
            "recorded_ms": version.map(|it| it.recorded_ms),
            "withdrawn": version.and_then(|it| it.withdrawn).map(|it| it.name()),
        })
    }

    fn append(&mut self, path: &str, line: &str) -> anyhow::Result<()> {
        let file = match self.open_files.entry(path.into()) {
            btree_map::Entry::Occupied(entry) => entry.into_mut(),
            btree_map::Entry::Vacant(new) => {
                new.insert(BufWriter::new(create_below(&self.directory, path)?))
            }
        };
        Ok(writeln!(file, "{line}")?)
    }

    /// Decrypts a file to `path` and checks its digest. Returns the file's path within the export,
    /// or `None` if the file is missing or damaged.
    fn export_file(
        &mut self,
        vault: Option<&Vault>,
        digest: &Hash,
        path: String,
        label: &str,
        is_file_required: bool,
    ) -> anyhow::Result<Option<String>> {
        // Reuse a copy that is already exported. Earlier versions of a record usually have the same
        // files as the current version.
        for candidate in [format!("records/files/{}", digest.to_hex()), path.clone()] {
            if self.directory.join(&candidate).exists() {
                return Ok(Some(candidate));
            }
        }
        let Some(vault) = vault.filter(|it| !matches!(it.file_state(digest), Ok(None))) else {
            if is_file_required {
                self.report_problem(format!(
                    "{label}: the file {digest} is not among the member's files in the vault"
                ))?;
            }
            return Ok(None);
        };
        let mut file = create_below(&self.directory, &path)?;
        let mut hasher = Sha256::new();
        let mut index = 0;
        let error = loop {
            match vault.chunk(digest, index) {
                Ok(Some(chunk)) => {
                    file.write_all(&chunk)?;
                    hasher.update(&chunk);
                    index += 1;
                }
                Ok(None) if Hash(hasher.clone().finalize().into()) == *digest => {
                    self.report.files += 1;
                    return Ok(Some(path));
                }
                Ok(None) => break VaultError::MissingFile(*digest),
                Err(error) => break error,
            }
        };
        fs::remove_file(self.directory.join(path))?;
        self.report_problem(format!("{label}: {error}"))?;
        Ok(None)
    }
}
