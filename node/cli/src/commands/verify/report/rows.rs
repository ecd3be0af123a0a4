//! The result of one file of a report.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    path::Path,
};

use anyhow::{Context, ensure};
use precinto_protocol::proof::ProofError;
use serde::Serialize;
use sha2::{Digest, Sha256};

use super::super::{
    Verify, Verifying,
    description::{Entry, Finding},
    newest::{Asked, Newest},
    read,
};
use crate::{
    exit::Failure,
    input,
    output::{plain, qr},
};

/// Bytes at the start of a file that show its kind.
const START: usize = 128;

/// The results, in the order of a report.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Outcome {
    Refused,
    OtherNetwork,
    NotChecked,
    Verified,
}

impl Outcome {
    pub(super) const ALL: [Outcome; 4] =
        [Outcome::Refused, Outcome::OtherNetwork, Outcome::NotChecked, Outcome::Verified];

    pub(super) fn words(self) -> &'static str {
        match self {
            Outcome::Refused => "refused",
            Outcome::OtherNetwork => "of another network",
            Outcome::NotChecked => "not checked",
            Outcome::Verified => "verified",
        }
    }
}

#[derive(Serialize)]
pub(super) struct Row {
    pub(super) path: String,
    /// Absent if the file cannot be read.
    pub(super) sha256: Option<String>,
    pub(super) result: Outcome,
    /// Why the file is not verified.
    pub(super) reason: Option<String>,
    /// Whether the newest data in the set changes this file's result. The first note says how.
    #[serde(rename = "overtaken")]
    pub(super) is_overtaken: bool,
    /// Whether the file does not claim to prove anything, so that it does not fail the run.
    #[serde(skip)]
    pub(super) is_foreign: bool,
    #[serde(flatten)]
    pub(super) finding: Finding,
    /// The file's questions; in a list, one for each entry.
    #[serde(skip)]
    asked: Vec<Asked>,
}

const OVERTAKEN: &str = "verified, but overtaken";

impl Entry {
    pub(super) fn result_words(&self) -> &'static str {
        if self.overtaken.is_some() { OVERTAKEN } else { Outcome::Verified.words() }
    }

    pub(super) fn notes(&self) -> Vec<String> {
        let link = (self.link != "-").then(|| format!("Link to the entry: {}.", self.link));
        self.overtaken.clone().into_iter().chain(link).collect()
    }
}

impl Row {
    pub(super) fn result_words(&self) -> &'static str {
        if self.is_overtaken { OVERTAKEN } else { self.result.words() }
    }

    /// Marks each answer that the newest data changes, and puts the note about it first.
    pub(super) fn ask_again(&mut self, newest: &Newest, with: &Verifying<'_>) {
        let changes = Vec::from_iter(self.asked.iter().map(|it| newest.change(it, with)));
        let mut notes = Vec::from_iter(changes.iter().flatten().cloned());
        self.is_overtaken = !notes.is_empty();
        if self.is_overtaken && !self.finding.entries.is_empty() {
            notes = vec![format!(
                "The newest data changes the answer of {} of its entries.",
                notes.len()
            )];
            self.finding.entries.iter_mut().zip(changes).for_each(|(it, note)| it.overtaken = note);
        }
        self.finding.notes.splice(0..0, notes);
    }
}

/// Returns whether a file's name or start claims that it is a proof, a receipt, an exported record
/// or a summary.
pub(super) fn is_evidence(path: &Path) -> bool {
    /// A tagged COSE_Sign1.
    const RECEIPT: &[u8] = &[0xd2, 0x84];
    let start = path.is_file().then(|| input::read(path, START).ok()).flatten().unwrap_or_default();
    let text = String::from_utf8_lossy(&start);
    let is_labelled = start.first() == Some(&0x83) && text.contains("precinto/");
    let starts = ["precinto/", "c2sp.org/tlog-proof", qr::PREFIX]
        .iter()
        .any(|it| text.trim_start().starts_with(it));
    let is_json = ["\"precinto/record/", "\"precinto/audit/"].iter().any(|it| text.contains(it));
    // macOS stores a file's attributes under that file's name with this prefix.
    let is_attributes = path.file_name().is_some_and(|it| it.as_encoded_bytes().starts_with(b"._"));
    (path.extension().is_some_and(|it| it == "precinto") && !is_attributes)
        || start.starts_with(RECEIPT)
        || is_labelled
        || starts
        || is_json
}

fn digest(path: &Path) -> anyhow::Result<String> {
    // Opening a named pipe would wait forever.
    ensure!(path.metadata().context("cannot read the file")?.is_file(), "not a regular file");
    let mut file = BufReader::new(File::open(path).context("cannot read the file")?);
    let mut hash = Sha256::new();
    loop {
        let read = file.fill_buf().context("cannot read the file")?;
        if read.is_empty() {
            return Ok(hex::encode(hash.finalize()));
        }
        hash.update(read);
        let length = read.len();
        file.consume(length);
    }
}

/// Sorts the error of a file that claims to be evidence.
fn sorted(error: &anyhow::Error) -> (Outcome, String) {
    let text = format!("{error:#}");
    let Some(failure) = error.downcast_ref::<Failure>() else { return (Outcome::NotChecked, text) };
    if let Some(ProofError::WrongChannel(other)) = failure.cause() {
        return (Outcome::OtherNetwork, format!("the file names the genesis hash {other}"));
    }
    match ["PROVES NOTHING: ", "ALTERED: "].iter().find_map(|it| text.strip_prefix(it)) {
        Some(reason) => (Outcome::Refused, reason.into()),
        None => (
            Outcome::NotChecked,
            format!("{}; {}", text.trim_start_matches("NOT CHECKED: "), failure.hint()),
        ),
    }
}

impl Verify {
    pub(super) fn row(
        &self,
        path: &Path,
        name: &Path,
        newest: &mut Newest,
        with: &Verifying<'_>,
    ) -> Row {
        let mut row = Row {
            path: plain(&name.to_string_lossy()),
            sha256: None,
            result: Outcome::Verified,
            reason: None,
            is_overtaken: false,
            is_foreign: false,
            finding: Finding::default(),
            asked: Vec::new(),
        };
        let checked = digest(path).and_then(|digest| {
            row.sha256 = Some(digest);
            let mut it = self.one(&read(path)?, with)?;
            self.conclude(&mut it, with.trusted).map(|()| it)
        });
        match checked {
            Ok(it) => {
                row.finding = it.finding;
                row.finding.notes.extend(it.warnings);
                row.asked =
                    it.parts.into_iter().flat_map(|it| newest.add(&row.path, it, with)).collect();
            }
            Err(error) => {
                let code = error.downcast_ref::<Failure>().map(Failure::code);
                let is_unknown =
                    row.sha256.is_some() && code != Some("record-altered") && !is_evidence(path);
                let (result, reason) = match sorted(&error) {
                    (Outcome::Refused, _) if is_unknown => (
                        Outcome::NotChecked,
                        "skipped, because it is not a file of Precinto".into(),
                    ),
                    sorted => sorted,
                };
                row.is_foreign = is_unknown && result == Outcome::NotChecked
                    || code == Some(super::super::summary::UNSIGNED);
                row.result = result;
                row.reason = Some(plain(&reason));
            }
        }
        row
    }
}
