//! Proof files that store their query, the *question*, with the bundle (docs/assurance/FORMATS.md).
//!
//! The file states no answer, and no member signs the question. A verifier derives the answer from
//! the bundle.

#[cfg(feature = "signatures")]
mod answer;

#[cfg(feature = "signatures")]
pub use answer::ProvenAnswer;

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::{Claim, FileFormat, ProofBundle, ProofError, details::is_details_listing};
use crate::{
    aeo::{AeoType, AsOf, Date, PublicIdentifier, SupplyChainRole},
    commitment::Disclosure,
    hash::Hash,
    identity::MemberId,
};

const FORMAT: FileFormat = FileFormat { label: "precinto/answer/1", tag: "precinto/answer" };

/// The format for a file whose bundle lists a withholding. The body is encoded as in [`FORMAT`].
/// The new label makes release 0.4 refuse the file; that release would otherwise report the
/// operator as unknown.
const WITHHOLDING_FORMAT: FileFormat =
    FileFormat { label: "precinto/answer/2", tag: "precinto/answer/2" };

/// An operator, with the identifier that the officer queried. CBOR `[tag, [scheme, value]]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct Named {
    /// The lookup tag, on which the answer depends.
    #[n(0)]
    pub tag: Hash,
    /// The normalized identifier, from which a holder of the lookup key computes the tag.
    #[n(1)]
    pub identifier: PublicIdentifier,
}

impl Named {
    /// Creates an operator reference from a lookup tag and its identifier.
    pub fn new(tag: Hash, identifier: PublicIdentifier) -> Named {
        Named { tag, identifier }
    }
}

/// The subject of an officer's query. CBOR `[index, [field, ...]]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub enum Subject {
    /// Whether an operator has a valid authorization.
    #[n(0)]
    Operator {
        /// The operator.
        #[n(0)]
        operator: Named,
        /// The member from whose point of view aliases are resolved.
        #[n(1)]
        party: MemberId,
    },
    /// Whether an authorization is valid.
    #[n(1)]
    Authorization {
        /// The member that granted it.
        #[n(0)]
        issuer: MemberId,
        /// The authorization's number.
        #[n(1)]
        number: String,
    },
    /// Whether a member owes an operator a benefit.
    #[n(2)]
    Benefit {
        /// The operator.
        #[n(0)]
        operator: Named,
        /// The member that would grant the benefit.
        #[n(1)]
        party: MemberId,
        /// The member whose authorizations are considered.
        #[n(2)]
        issuer: MemberId,
        /// Id of the arrangement.
        #[n(3)]
        mra: String,
        /// The type that the benefit requires.
        #[n(4)]
        aeo_type: AeoType,
        /// The operator's role in the consignment.
        #[n(5)]
        role: SupplyChainRole,
    },
    /// Whether the document with this SHA-256 is in force.
    #[n(3)]
    Document(#[n(0)] Hash),
    /// The version of a table that is in force on the day of the effective time.
    #[n(4)]
    Table {
        /// A member's id, or `common`.
        #[n(0)]
        owner: String,
        /// The table's name.
        #[n(1)]
        name: String,
    },
}

/// A question with its times. CBOR `[[effective_ms, recorded_ms], subject]`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct Question {
    /// The effective and recorded times. The recorded time is never later than the time of the
    /// proof's head, which is the cosigned checkpoint in its bundle.
    #[n(0)]
    pub as_of: AsOf,
    /// The subject of the query.
    #[n(1)]
    pub subject: Subject,
}

/// The content of a `.precinto` file with one bundle.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ProofFile {
    /// The question; `None` in a file of an earlier release, and in the proof of a record, an
    /// arrangement or a transaction.
    pub question: Option<Question>,
    /// The bundle.
    pub bundle: ProofBundle,
    /// Disclosed fields of the issuers' `aeo` records. The bundle lists the newest version of each
    /// such record. Empty if the file has no question.
    pub details: Vec<Disclosure>,
}

impl From<ProofBundle> for ProofFile {
    fn from(bundle: ProofBundle) -> ProofFile {
        ProofFile { question: None, bundle, details: Vec::new() }
    }
}

impl ProofFile {
    /// Creates a file with a question. `as_of.recorded_ms` is capped at the time of the bundle's
    /// head.
    pub fn new(
        subject: Subject,
        mut as_of: AsOf,
        bundle: ProofBundle,
        details: Vec<Disclosure>,
    ) -> ProofFile {
        as_of.recorded_ms = as_of.recorded_ms.min(bundle.head.block.time_ms);
        ProofFile { question: Some(Question { as_of, subject }), bundle, details }
    }

    /// Returns the bytes of the file.
    pub fn encode(&self) -> Vec<u8> {
        let format = if self.bundle.lists_withholding() { WITHHOLDING_FORMAT } else { FORMAT };
        match &self.question {
            Some(question) => format.encode(&(question, &self.bundle, &self.details)),
            None => self.bundle.encode(),
        }
    }

    /// Reads a file with or without a question. Nothing is verified yet.
    ///
    /// # Errors
    /// As [`ProofBundle::decode`]; [`ProofError::Mismatch`] if the question's recorded time is
    /// later than the proof's head, or its effective time is after the year 9999.
    pub fn decode(bytes: &[u8]) -> Result<ProofFile, ProofError> {
        let decoded = FileFormat::decode_any(&[FORMAT, WITHHOLDING_FORMAT], bytes);
        let (question, bundle, details): (Question, ProofBundle, _) = match decoded {
            Err(ProofError::UnknownFormat) => {
                return ProofBundle::decode_without_question(bytes).map(Into::into);
            }
            decoded => decoded?,
        };
        let AsOf { effective_ms, recorded_ms } = question.as_of;
        if recorded_ms > bundle.head.block.time_ms || effective_ms >= Date::LAST.end_ms() {
            return Err(ProofError::Mismatch(
                "the question names a time that the proof does not cover",
            ));
        }
        Ok(ProofFile { question: Some(question), bundle, details })
    }

    /// Returns the file without the issuers' details, and without the listings that only prove
    /// those details.
    #[must_use]
    pub fn without_details(mut self) -> ProofFile {
        if self.question.is_some() {
            self.details.clear();
            self.bundle.claims.retain(
                |claim| !matches!(claim, Claim::Listing(listing) if is_details_listing(listing)),
            );
        }
        self
    }
}
