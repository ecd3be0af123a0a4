//! The description of a verified file. The text output, the JSON output and a report's row are all
//! rendered from it.

use precinto_protocol::proof::Pin;
use serde::Serialize;
use serde_json::Value;

use super::newest::VerifiedPart;
use crate::output::{self, Table};

/// A question with its answer.
#[derive(Debug, Default, Serialize)]
pub(super) struct Conclusion {
    pub(super) kind: &'static str,
    pub(super) subject: String,
    pub(super) question: String,
    pub(super) answer: String,
    /// The text that people read instead of `answer`, if `answer` alone would mislead them.
    #[serde(skip)]
    pub(super) qualified_answer: Option<String>,
    /// Whether the headline is a yes or a no. It is `None` for any other result, and for a yes on
    /// which a note casts doubt.
    #[serde(skip)]
    pub(super) yes: Option<bool>,
    /// Ids of the members that signed.
    pub(super) signers: Vec<String>,
    pub(super) height: Option<u64>,
    pub(super) time_ms: Option<u64>,
    pub(super) notes: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) entries: Vec<Entry>,
}

/// One entry of a list of operators that an officer checked with `precinto aeo check`.
#[derive(Debug, Serialize)]
pub(super) struct Entry {
    /// The entry as the officer wrote it. No member signed this text.
    pub(super) entry: String,
    pub(super) subject: String,
    pub(super) answer: String,
    /// For a yes, the text that people read instead of `answer`.
    #[serde(skip)]
    pub(super) qualified_answer: Option<String>,
    /// Whether the operator is eligible; `None` if that is not proven.
    #[serde(skip)]
    pub(super) yes: Option<bool>,
    /// The kind of evidence that links the entry to the subject.
    pub(super) link: &'static str,
    /// A note that gives the new answer, if newer data changes it. Set only in reports.
    pub(super) overtaken: Option<String>,
}

#[derive(Default)]
pub(super) struct Description {
    pub(super) conclusion: Conclusion,
    /// The answer to the user's question, if command-line options changed the question stored in
    /// the file.
    pub(super) user_conclusion: Option<Conclusion>,
    /// The line that names the signing members and the time of the proof.
    pub(super) signers_line: Option<String>,
    /// Warnings about the limits of this verification. They are printed in both text and JSON mode.
    pub(super) warnings: Vec<String>,
    /// Prints the records on which the answer is based.
    pub(super) print_details: Option<Box<dyn FnOnce()>>,
    /// The text after "Not proven:".
    pub(super) not_proven_text: &'static str,
    pub(super) json: Value,
    /// Whether `--check` succeeds.
    pub(super) passes_check: bool,
    /// The error for an altered record. It is returned after the description has been printed.
    pub(super) altered_record_error: Option<anyhow::Error>,
    /// The checkpoint that `--remember` stores in a trust file.
    pub(super) pin: Option<Pin>,
    /// The file's signed data and its questions. A report uses them to check whether newer files
    /// change the answers.
    pub(super) parts: Vec<VerifiedPart>,
}

impl Description {
    pub(super) fn print(&mut self, json: bool) {
        self.warnings.iter().for_each(|it| output::notice(format_args!("warning: {it}")));
        if json {
            return output::json(&self.json);
        }
        self.user_conclusion
            .iter()
            .for_each(|it| it.print("Your question: ", "Question from your command-line options"));
        let prefix = if self.user_conclusion.is_some() { "The file's question: " } else { "" };
        self.conclusion.print(prefix, "Question in the file (not signed)");
        self.signers_line.iter().for_each(|it| output::line(format_args!("{it}")));
        self.print_details.take().into_iter().for_each(|print| print());
        if !self.not_proven_text.is_empty() {
            output::line(format_args!("Not proven: {}.", self.not_proven_text));
        }
    }
}

impl Entry {
    /// Returns the answer for people.
    pub(super) fn own_answer(&self) -> &str {
        self.qualified_answer.as_ref().unwrap_or(&self.answer)
    }
}

impl Conclusion {
    /// Returns the entry of a list that has only one. Such a list is a proof about one operator.
    pub(super) fn sole_entry(&self) -> Option<&Entry> {
        self.entries.first().filter(|_| self.entries.len() == 1)
    }

    /// Returns the answer for people. The JSON output has `answer` instead.
    pub(super) fn headline(&self) -> &str {
        let answer = self.sole_entry().map_or(&*self.answer, Entry::own_answer);
        self.qualified_answer.as_deref().unwrap_or(answer)
    }

    /// Stops a report from counting this answer as a yes. A no stays a no.
    pub(super) fn cast_doubt(&mut self) {
        self.yes = self.yes.filter(|yes| !yes);
    }

    /// Returns the subject for people.
    pub(super) fn about(&self) -> &str {
        match self.sole_entry() {
            Some(entry) if entry.subject.is_empty() => "no operator that the file identifies",
            Some(entry) => &entry.subject,
            None => &self.subject,
        }
    }

    /// Returns the kind of file for people.
    pub(super) fn kind_label(&self) -> &'static str {
        self.sole_entry().map_or(self.kind, |_| "eligibility")
    }

    /// Returns the notes that the headline does not already contain.
    pub(super) fn other_notes(&self) -> Vec<&str> {
        self.notes.iter().map(String::as_str).filter(|it| !self.headline().contains(it)).collect()
    }

    /// Returns the entries that need rows of their own.
    pub(super) fn listed_entries(&self) -> &[Entry] {
        if self.sole_entry().is_some() { &[] } else { &self.entries }
    }

    fn print(&self, prefix: &str, title: &str) {
        output::line(format_args!("{prefix}{}", self.headline()));
        if !self.question.is_empty() {
            output::line(format_args!("  {title}: {}", self.question));
        }
        output::line(format_args!("  About: {}", self.about()));
        self.notes.iter().for_each(|it| output::line(format_args!("  {it}")));
        // The text that nobody signed comes last, so that it cannot shift or imitate the proven
        // columns.
        let mut table =
            Table::new(["ROW", "ANSWER", "LINK TO ENTRY", "AUTHORIZATION", "ENTRY (NOT SIGNED)"]);
        for (row_number, entry) in (1_usize..).zip(self.listed_entries()) {
            table.row(
                [
                    &*row_number.to_string(),
                    entry.own_answer(),
                    entry.link,
                    &entry.subject,
                    &entry.entry,
                ]
                .map(Into::into),
            );
        }
        if !table.is_empty() {
            output::table(&table);
        }
    }
}
