//! The summary of a verified file, for one row of a report.

use precinto_protocol::aeo::standing::Recorded;
use serde::Serialize;

/// The question of a proof that stores none.
pub(super) const NO_QUESTION: &str = "no question in this file; result at the time of the proof";

/// The summary of one file.
#[derive(Debug, Default, Serialize)]
pub(super) struct Finding {
    pub(super) kind: &'static str,
    pub(super) subject: String,
    pub(super) question: String,
    pub(super) answer: String,
    /// Ids of the members that signed.
    pub(super) signers: Vec<String>,
    pub(super) height: Option<u64>,
    pub(super) time_ms: Option<u64>,
    pub(super) notes: Vec<String>,
    #[serde(skip)]
    pub(super) facts: Vec<Fact>,
}

/// A statement of one file that a newer file may overtake.
#[derive(Debug)]
pub(super) enum Fact {
    /// The file is about this version of a record.
    Version(RecordVersion),
    /// This was the newest version of a record when the proof was made.
    Newest(RecordVersion),
    /// The answer depends on this status of an authorization at an effective time.
    Status { issuer: String, number: String, effective_ms: u64, status: &'static str },
    /// The whole history of an authorization.
    History { issuer: String, number: String, history: Vec<Recorded> },
    /// The newest status of a document.
    Document { digest: String, status: &'static str },
}

/// A version of a notarized record.
#[derive(Clone, Debug)]
pub(super) struct RecordVersion {
    pub(super) contract: String,
    /// Absent for a receipt, whose statement names a key and no member.
    pub(super) member: Option<String>,
    pub(super) id: String,
    pub(super) number: u32,
    pub(super) commitment: String,
    pub(super) withdrawn: Option<&'static str>,
}

impl RecordVersion {
    /// Describes what the `newest` version did to this one, if anything.
    pub(super) fn fate(&self, newest: &RecordVersion) -> Option<String> {
        let is_corrected = newest.number > self.number && newest.commitment != self.commitment;
        match newest.withdrawn {
            Some(reason) if newest.number >= self.number => Some(format!("WITHDRAWN ({reason})")),
            _ => is_corrected.then(|| format!("CORRECTED by version {}", newest.number)),
        }
    }
}

/// Returns the name of the record type that a contract notarizes.
pub(super) fn record_type(contract: &str) -> Option<&'static str> {
    let mut all = precinto_records::NOTARIZED.into_iter();
    all.find(|it| precinto_records::contract(*it) == Some(contract)).map(|it| it.name())
}
