//! The findings of an audit: the discrepancies that it detected in the ledger. Each is stored in a
//! file with its evidence, so it survives an interruption.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::Context;
use precinto_protocol::hash::sha256;
use precinto_server::files;
use serde::{Deserialize, Serialize};

/// Maximum number of stored findings. The limit keeps the summary short if a node misbehaves in
/// every block, and still leaves enough findings to identify that node.
const MAX_FINDINGS: usize = 100;

/// Number of hex digits of the evidence's hash that are included in the file name.
const NAME_HASH_CHARS: usize = 12;

/// A discrepancy that an audit found.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Finding {
    /// Height of the affected block.
    pub height: u64,
    /// The kind of finding, as a stable kebab-case code.
    pub code: String,
    /// Human-readable description.
    pub detail: String,
    /// The node or directory that supplied the data.
    pub source: String,
}

/// Data that proves a finding to others.
pub(super) enum Evidence<'a> {
    /// A block's bytes as the source supplied them. A well-formed block has its leader's signature.
    Block(&'a [u8]),
    /// A checkpoint as the source supplied it: a signed note.
    Note(&'a str),
    /// The finding has no evidence.
    None,
}

/// The content of a finding's file.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize)]
struct FindingFile {
    finding: Finding,
    /// The block's bytes in hexadecimal.
    block: Option<String>,
    /// The checkpoint, as a signed note.
    note: Option<String>,
}

/// Findings in a directory, one file each.
pub(super) struct Findings {
    directory: PathBuf,
    all: Vec<Finding>,
}

impl Findings {
    /// Loads the findings in `directory`, which need not exist.
    ///
    /// # Errors
    /// If a finding's file cannot be read.
    pub(super) fn open(directory: PathBuf) -> anyhow::Result<Findings> {
        let entries = match fs::read_dir(&directory) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            entries => Some(entries?),
        };
        let mut all = Vec::new();
        for entry in entries.into_iter().flatten() {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "json") {
                let finding = read(&path);
                all.push(
                    finding.with_context(|| {
                        format!("{} is not a valid finding file", path.display())
                    })?,
                );
            }
        }
        all.sort();
        Ok(Findings { directory, all })
    }

    /// Returns all findings, sorted by height.
    pub(super) fn all(&self) -> &[Finding] {
        &self.all
    }

    /// Stores a finding, unless it is a duplicate or [`MAX_FINDINGS`] is reached.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub(super) fn add(&mut self, finding: Finding, evidence: &Evidence<'_>) -> anyhow::Result<()> {
        // The position at which to insert the finding; `None` for a duplicate.
        let index = self.all.binary_search(&finding).map_or_else(Some, |_| None);
        let Some(index) = index.filter(|_| self.all.len() < MAX_FINDINGS) else { return Ok(()) };
        let (block, note, bytes) = match evidence {
            Evidence::Block(block) => (Some(hex::encode(block)), None, *block),
            Evidence::Note(note) => (None, Some((*note).to_owned()), note.as_bytes()),
            Evidence::None => (None, None, &[][..]),
        };
        let digest = sha256(&[&serde_json::to_vec(&finding)?, bytes]).to_hex();
        let name =
            format!("{:010}-{}-{}", finding.height, finding.code, &digest[..NAME_HASH_CHARS]);
        let finding_file = FindingFile { finding, block, note };
        write(&self.directory, &name, &serde_json::to_vec_pretty(&finding_file)?)
            .with_context(|| format!("cannot write to {}", self.directory.display()))?;
        self.all.insert(index, finding_file.finding);
        Ok(())
    }
}

fn read(path: &Path) -> anyhow::Result<Finding> {
    let finding_file: FindingFile = serde_json::from_slice(&fs::read(path)?)?;
    Ok(finding_file.finding)
}

/// Writes a finding's file atomically, because a resumed audit reads the file.
fn write(directory: &Path, name: &str, text: &[u8]) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    let temp_path = directory.join(name).with_extension("tmp");
    fs::write(&temp_path, text)?;
    files::sync_and_rename(&temp_path, &temp_path.with_extension("json"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(height: u64) -> Finding {
        let [code, detail, source] = ["void-items", "two items", "http://node"].map(str::to_owned);
        Finding { height, code, detail, source }
    }

    #[test]
    fn findings_survive_an_interruption_without_duplicates() {
        let directory = tempfile::tempdir().unwrap();
        let findings_dir = directory.path().join("findings");
        let mut findings = Findings::open(findings_dir.clone()).unwrap();
        findings.add(finding(7), &Evidence::Block(&[1, 2])).unwrap();
        findings.add(finding(3), &Evidence::Note("note")).unwrap();
        findings.add(finding(7), &Evidence::Block(&[1, 2])).unwrap();
        // Simulate the partial file that an interrupted write leaves behind.
        fs::write(findings_dir.join("0000000009-void-items-00.tmp"), "{").unwrap();
        let mut reopened = Findings::open(findings_dir.clone()).unwrap();
        reopened.add(finding(7), &Evidence::Block(&[1, 2])).unwrap();
        assert_eq!(reopened.all(), [finding(3), finding(7)]);
        let file = fs::read_dir(&findings_dir).unwrap().map(|entry| entry.unwrap().path());
        let file = file.into_iter().find(|path| path.to_string_lossy().contains("0000000007"));
        assert!(fs::read_to_string(file.unwrap()).unwrap().contains("\"block\": \"0102\""));
        fs::write(findings_dir.join("x.json"), "{}").unwrap();
        assert!(Findings::open(findings_dir).is_err());
    }

    #[test]
    fn the_same_finding_at_two_sources_is_stored_twice() {
        let directory = tempfile::tempdir().unwrap();
        let open = || Findings::open(directory.path().into()).unwrap();
        let at_other_source = Finding { source: "http://other".into(), ..finding(1) };
        open().add(finding(1), &Evidence::None).unwrap();
        open().add(at_other_source.clone(), &Evidence::None).unwrap();
        assert_eq!(open().all(), [finding(1), at_other_source]);
    }

    #[test]
    fn the_number_of_findings_is_limited() {
        let directory = tempfile::tempdir().unwrap();
        let mut findings = Findings::open(directory.path().into()).unwrap();
        for height in 0..=MAX_FINDINGS as u64 {
            findings.add(finding(height), &Evidence::None).unwrap();
        }
        assert_eq!(findings.all().len(), MAX_FINDINGS);
    }
}
