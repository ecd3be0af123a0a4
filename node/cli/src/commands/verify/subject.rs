//! The subject that a proof must be about, such as an operator.

use std::path::PathBuf;

use precinto_protocol::proof::question::Named;

use super::shown::ShownClaim;
use crate::exit::Failure;

/// The operator or document that the user asks about.
///
/// Every claim of a bundle is proven, but anyone can add claims about other subjects, and a member
/// can declare that an identifier is an alias of another operator. Therefore, only claims about the
/// subject itself count as the answer.
pub(super) enum Subject {
    /// An operator.
    Operator {
        /// Its lookup tag, hexadecimal.
        tag: String,
        /// The tag and the identifier, in the format in which a proof file stores its question.
        named: Box<Named>,
        /// Its identifier, with the scheme.
        name: String,
        /// The file of the lookup key, if the key is not known to belong to the proof's channel.
        unconfirmed_key: Option<PathBuf>,
        /// The identifier of its head office, if it is a branch.
        head_office: Option<String>,
    },
    /// A document.
    Document {
        /// SHA-256 of its file, hexadecimal.
        digest: String,
        /// The value of `--document`.
        file: String,
    },
}

impl Subject {
    /// Returns the subject's key on the ledger, for the JSON output.
    pub(super) fn key(&self) -> &str {
        match self {
            Subject::Operator { tag, .. } => tag,
            Subject::Document { digest, .. } => digest,
        }
    }

    /// Whether a claim is about this subject.
    pub(super) fn matches_claim(&self, shown: &ShownClaim) -> bool {
        match (self, shown) {
            (Subject::Operator { tag, .. }, ShownClaim::Authorizations(it)) => it.operator == *tag,
            (Subject::Document { digest, .. }, ShownClaim::Document(it)) => it.document == *digest,
            (Subject::Document { digest, .. }, ShownClaim::File(it)) => it.sha256 == *digest,
            _ => false,
        }
    }

    /// Refuses a proof that has no claim about this subject. `has_file_digests` is true if the
    /// proof reveals the digest of any record's file.
    pub(super) fn check(
        &self,
        shown: &[ShownClaim],
        has_file_digests: bool,
    ) -> Result<(), Failure> {
        if shown.iter().any(|it| self.matches_claim(it)) {
            return Ok(());
        }
        let (code, name, hint) = match self {
            Subject::Operator { name, unconfirmed_key: Some(key), .. } => (
                "another-operator",
                format!(
                    "{name}, unless the lookup key {} belongs to another channel",
                    key.display()
                ),
                "specify the lookup key of the proof's channel with --lookup-key, or request a proof about this operator",
            ),
            Subject::Operator { name, head_office: Some(head_office_id), .. } => (
                "another-operator",
                format!("{name}, which is a branch of {head_office_id}"),
                "specify the head office's identifier. Its authorization covers the branch, except in a site's role, such as \
                 warehouse-keeper, and in the roles of the branch's own authorizations",
            ),
            Subject::Operator { name, .. } => (
                "another-operator",
                name.clone(),
                "request a proof about this operator from a node",
            ),
            Subject::Document { file, .. } => {
                let has_document = shown.iter().any(|it| matches!(it, ShownClaim::Document(_)));
                let hint = if has_file_digests || has_document {
                    "the file was changed, or the proof is about another document"
                } else {
                    "the proof has no file's digest, so the file may be genuine: request a proof that covers the file"
                };
                ("another-document", format!("the file {file}"), hint)
            }
        };
        Err(Failure::failed(code, format!("the proof is genuine, but is not about {name}"), hint))
    }
}
