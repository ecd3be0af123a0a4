//! The rows of a report. Each row holds the result of verifying one file.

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
    Verify, VerifyContext,
    description::{Conclusion, Entry},
    newest::{AnsweredQuery, NewestData},
    read,
};
use crate::{
    exit::Failure,
    input,
    output::{plain, qr},
};

/// Number of bytes that are read to detect a file's format.
const HEADER_BYTES: usize = 128;

/// The result of verifying a file. A report sorts its files in this order.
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

    pub(super) fn label(self) -> &'static str {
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
    /// The reason why the file is not verified.
    pub(super) reason: Option<String>,
    /// Whether newer data in any of the verified files changes this file's answer. If so, the first
    /// note describes the change.
    #[serde(rename = "overtaken")]
    pub(super) is_overtaken: bool,
    /// Whether the file does not claim to be a proof: it is not a file of Precinto, or it is an
    /// unsigned audit summary. Such a file does not make the run fail.
    #[serde(skip)]
    pub(super) is_unrelated: bool,
    #[serde(flatten)]
    pub(super) conclusion: Conclusion,
    /// The note that quotes an overtaken file's own answer.
    #[serde(skip)]
    outdated_note: Option<String>,
    /// The file's questions. A list proof has one question per entry.
    #[serde(skip)]
    queries: Vec<AnsweredQuery>,
}

const OVERTAKEN: &str = "overtaken";

/// The classes in which a report counts answers, in the order of its headline.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AnswerClass {
    No,
    Overtaken,
    Yes,
    Other,
}

impl AnswerClass {
    fn new(yes: Option<bool>, is_overtaken: bool) -> AnswerClass {
        match yes {
            _ if is_overtaken => AnswerClass::Overtaken,
            Some(true) => AnswerClass::Yes,
            Some(false) => AnswerClass::No,
            None => AnswerClass::Other,
        }
    }

    pub(super) fn label(self) -> &'static str {
        match self {
            AnswerClass::No => "no",
            AnswerClass::Overtaken => OVERTAKEN,
            AnswerClass::Yes => "yes",
            AnswerClass::Other => "other",
        }
    }
}

/// Formats an overtaken answer. The `note` has the newer answer.
fn overtaken_answer(note: &str) -> String {
    format!("OVERTAKEN. {note}")
}

fn outdated_note(own_answer: &str) -> String {
    format!("The file's own answer ({own_answer}) is out of date.")
}

impl Entry {
    pub(super) fn headline(&self) -> String {
        self.overtaken.as_deref().map_or_else(|| self.own_answer().into(), overtaken_answer)
    }

    pub(super) fn class(&self) -> AnswerClass {
        AnswerClass::new(self.yes, self.overtaken.is_some())
    }

    pub(super) fn result_label(&self) -> &'static str {
        if self.overtaken.is_some() { OVERTAKEN } else { Outcome::Verified.label() }
    }

    pub(super) fn notes(&self) -> Vec<String> {
        let outdated = self.overtaken.is_some().then(|| outdated_note(&self.answer));
        let link = (self.link != "-").then(|| format!("Link to the entry: {}.", self.link));
        outdated.into_iter().chain(link).collect()
    }
}

impl Row {
    pub(super) fn class(&self) -> AnswerClass {
        AnswerClass::new(self.conclusion.yes, self.is_overtaken)
    }

    /// Returns the class of each answer in a verified file. A list has one answer per entry.
    pub(super) fn answers(&self) -> Vec<AnswerClass> {
        match self.conclusion.listed_entries() {
            [] => Vec::from_iter((self.result == Outcome::Verified).then(|| self.class())),
            entries => entries.iter().map(Entry::class).collect(),
        }
    }

    /// Returns the notes to show below the headline.
    pub(super) fn notes(&self) -> Vec<&str> {
        self.outdated_note.as_deref().into_iter().chain(self.conclusion.other_notes()).collect()
    }

    pub(super) fn result_label(&self) -> &'static str {
        if self.is_overtaken { OVERTAKEN } else { self.result.label() }
    }

    /// Marks each answer that the newest data changes, and puts the note about it first.
    pub(super) fn mark_overtaken(&mut self, newest: &NewestData, ctx: &VerifyContext<'_>) {
        let changes =
            Vec::from_iter(self.queries.iter().map(|it| newest.describe_changed_answer(it, ctx)));
        let mut notes = Vec::from_iter(changes.iter().flatten().cloned());
        self.is_overtaken = !notes.is_empty();
        if self.is_overtaken && !self.conclusion.listed_entries().is_empty() {
            notes = vec![format!(
                "The newest data changes the answer of {} of its entries.",
                notes.len()
            )];
        }
        for (entry, note) in self.conclusion.entries.iter_mut().zip(changes) {
            entry.overtaken = note;
        }
        if self.is_overtaken {
            self.outdated_note = Some(outdated_note(self.conclusion.headline()));
            self.conclusion.qualified_answer = Some(overtaken_answer(&notes.join(" ")));
        }
        self.conclusion.notes.splice(0..0, notes);
    }
}

/// Returns whether a file looks like a proof, a receipt, an exported record or an audit summary,
/// judging by its name and first bytes.
pub(super) fn looks_like_proof(path: &Path) -> bool {
    /// The first bytes of a tagged COSE_Sign1 message.
    const RECEIPT_PREFIX: &[u8] = &[0xd2, 0x84];
    let header =
        path.is_file().then(|| input::read(path, HEADER_BYTES).ok()).flatten().unwrap_or_default();
    let text = String::from_utf8_lossy(&header);
    // The byte 0x83 starts a CBOR array of three items. In a proof file, the first item is the
    // format's label.
    let is_labelled_cbor = header.first() == Some(&0x83) && text.contains("precinto/");
    let has_text_prefix = ["precinto/", "c2sp.org/tlog-proof", qr::PREFIX]
        .iter()
        .any(|it| text.trim_start().starts_with(it));
    let has_json_format_label =
        ["\"precinto/record/", "\"precinto/audit/"].iter().any(|it| text.contains(it));
    // Ignore the extension of a file named `._NAME`: macOS creates such files to store the
    // attributes of `NAME`.
    let is_attribute_file =
        path.file_name().is_some_and(|it| it.as_encoded_bytes().starts_with(b"._"));
    (path.extension().is_some_and(|it| it.eq_ignore_ascii_case("precinto")) && !is_attribute_file)
        || header.starts_with(RECEIPT_PREFIX)
        || is_labelled_cbor
        || has_text_prefix
        || has_json_format_label
}

fn digest(path: &Path) -> anyhow::Result<String> {
    // Opening a named pipe would wait forever.
    ensure!(path.metadata().context("cannot read the file")?.is_file(), "not a regular file");
    let mut file = BufReader::new(File::open(path).context("cannot read the file")?);
    let mut hash = Sha256::new();
    loop {
        let chunk = file.fill_buf().context("cannot read the file")?;
        if chunk.is_empty() {
            return Ok(hex::encode(hash.finalize()));
        }
        hash.update(chunk);
        let length = chunk.len();
        file.consume(length);
    }
}

/// Maps a verification error to the outcome and the reason that the report shows.
fn classify_error(error: &anyhow::Error) -> (Outcome, String) {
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
    /// Verifies the file at `path`, and returns its row, which shows the file as `name`. Adds the
    /// data of a verified file to `newest`.
    pub(super) fn verify_to_row(
        &self,
        path: &Path,
        name: &Path,
        newest: &mut NewestData,
        ctx: &VerifyContext<'_>,
    ) -> Row {
        let mut row = Row {
            path: plain(&name.to_string_lossy()),
            sha256: None,
            result: Outcome::Verified,
            reason: None,
            is_overtaken: false,
            is_unrelated: false,
            conclusion: Conclusion::default(),
            outdated_note: None,
            queries: Vec::new(),
        };
        let verification = digest(path).and_then(|digest| {
            row.sha256 = Some(digest);
            let mut description = self.verify_file(&read(path)?, ctx)?;
            self.conclude(&mut description, ctx.trust_file).map(|()| description)
        });
        match verification {
            Ok(description) => {
                row.conclusion = description.conclusion;
                row.conclusion.notes.extend(description.warnings);
                row.queries = description
                    .parts
                    .into_iter()
                    .flat_map(|it| newest.add(&row.path, it, ctx))
                    .collect();
            }
            Err(error) => {
                let code = error.downcast_ref::<Failure>().map(Failure::code);
                let has_unknown_format = row.sha256.is_some()
                    && code != Some("record-altered")
                    && !looks_like_proof(path);
                let (result, reason) = match classify_error(&error) {
                    (Outcome::Refused, _) if has_unknown_format => (
                        Outcome::NotChecked,
                        "skipped, because it is not a file of Precinto".into(),
                    ),
                    other => other,
                };
                row.is_unrelated = has_unknown_format && result == Outcome::NotChecked
                    || code == Some(super::super::summary::UNSIGNED);
                row.result = result;
                row.reason = Some(plain(&reason));
            }
        }
        row
    }
}
