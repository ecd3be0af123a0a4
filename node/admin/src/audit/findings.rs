//! The findings of an audit. Each is stored in a file with its evidence, so it survives an
//! interruption.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::Context;
use precinto_protocol::hash::sha256;
use precinto_server::files;
use serde::{Deserialize, Serialize};

/// Findings that are kept: whoever lies in every block is known by then, and a summary stays a
/// short text.
const MAX_FINDINGS: usize = 100;

/// Characters of the evidence's hash in a file's name.
const NAME_CHARS: usize = 12;

/// What differs from what should be.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Finding {
    /// Height of the block at which it differs.
    pub height: u64,
    /// Stable kebab-case kind.
    pub code: String,
    /// What differs, for people.
    pub detail: String,
    /// Who handed out what differs.
    pub source: String,
}

/// What convinces others of a finding.
pub(super) enum Evidence<'a> {
    /// A block as it was handed out: signed by its leader, if it is one.
    Block(&'a [u8]),
    /// A checkpoint as it was handed out: a signed note.
    Note(&'a str),
    /// There is nothing to show.
    None,
}

/// A file.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize)]
struct Kept {
    finding: Finding,
    /// In hexadecimal.
    block: Option<String>,
    note: Option<String>,
}

/// Findings in a directory, one file each.
pub(super) struct Findings {
    directory: PathBuf,
    all: Vec<Finding>,
}

impl Findings {
    /// Those that are in `directory`, which need not exist.
    ///
    /// # Errors
    /// If one cannot be read.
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

    /// All of them, by height.
    pub(super) fn all(&self) -> &[Finding] {
        &self.all
    }

    /// Adds one, unless it is there already or there are too many.
    ///
    /// # Errors
    /// If it cannot be written.
    pub(super) fn add(&mut self, finding: Finding, evidence: &Evidence<'_>) -> anyhow::Result<()> {
        let place = self.all.binary_search(&finding).map_or_else(Some, |_| None);
        let Some(place) = place.filter(|_| self.all.len() < MAX_FINDINGS) else { return Ok(()) };
        let (block, note, bytes) = match evidence {
            Evidence::Block(block) => (Some(hex::encode(block)), None, *block),
            Evidence::Note(note) => (None, Some((*note).to_owned()), note.as_bytes()),
            Evidence::None => (None, None, &[][..]),
        };
        let digest = sha256(&[finding.code.as_bytes(), bytes]).to_hex();
        let name = format!("{:010}-{}-{}", finding.height, finding.code, &digest[..NAME_CHARS]);
        let kept = Kept { finding, block, note };
        write(&self.directory, &name, &serde_json::to_vec_pretty(&kept)?)
            .with_context(|| format!("cannot write to {}", self.directory.display()))?;
        self.all.insert(place, kept.finding);
        Ok(())
    }
}

fn read(path: &Path) -> anyhow::Result<Finding> {
    let kept: Kept = serde_json::from_slice(&fs::read(path)?)?;
    Ok(kept.finding)
}

/// Whole or not at all: an interrupted audit reads it again.
fn write(directory: &Path, name: &str, text: &[u8]) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    let unfinished = directory.join(name).with_extension("tmp");
    fs::write(&unfinished, text)?;
    files::publish(&unfinished, &unfinished.with_extension("json"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(height: u64) -> Finding {
        let [code, detail, source] = ["void-items", "two items", "http://node"].map(str::to_owned);
        Finding { height, code, detail, source }
    }

    #[test]
    fn findings_outlast_an_interruption_and_come_once_each() {
        let directory = tempfile::tempdir().unwrap();
        let place = directory.path().join("findings");
        let mut findings = Findings::open(place.clone()).unwrap();
        findings.add(finding(7), &Evidence::Block(&[1, 2])).unwrap();
        findings.add(finding(3), &Evidence::Note("note")).unwrap();
        findings.add(finding(7), &Evidence::Block(&[1, 2])).unwrap();
        // What an interruption leaves.
        fs::write(place.join("0000000009-void-items-00.tmp"), "{").unwrap();
        let mut again = Findings::open(place.clone()).unwrap();
        again.add(finding(7), &Evidence::Block(&[1, 2])).unwrap();
        assert_eq!(again.all(), [finding(3), finding(7)]);
        let file = fs::read_dir(&place).unwrap().map(|entry| entry.unwrap().path());
        let file = file.into_iter().find(|path| path.to_string_lossy().contains("0000000007"));
        assert!(fs::read_to_string(file.unwrap()).unwrap().contains("\"block\": \"0102\""));
        fs::write(place.join("x.json"), "{}").unwrap();
        assert!(Findings::open(place).is_err());
    }

    #[test]
    fn there_is_an_end_to_findings() {
        let directory = tempfile::tempdir().unwrap();
        let mut findings = Findings::open(directory.path().into()).unwrap();
        for height in 0..=MAX_FINDINGS as u64 {
            findings.add(finding(height), &Evidence::None).unwrap();
        }
        assert_eq!(findings.all().len(), MAX_FINDINGS);
    }
}
