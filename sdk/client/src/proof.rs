//! Proofs: files that can be verified offline, without the node that created them.

use precinto_protocol::hash::Hash;
use reqwest::Method;

use crate::{
    client::{Client, check_status},
    error::ClientError,
    types::BenefitQuestion,
};

/// The subject of a proof.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProofOf<'a> {
    /// The outcome of the transaction with this id.
    Transaction(&'a str),
    /// All authorizations of an operator with their histories, or the absence of any authorization.
    Operator {
        /// Scheme of the identifier.
        scheme: &'a str,
        /// The identifier.
        identifier: &'a str,
    },
    /// The history of one authorization.
    Authorization {
        /// The member that granted the authorization.
        member: &'a str,
        /// The authorization number.
        number: &'a str,
    },
    /// The ledger entries that determine the result of this benefit query.
    Benefit(&'a BenefitQuestion),
    /// An arrangement, by its id.
    Mra(&'a str),
    /// All versions of a private record. If the node's member owns the record, the proof can also
    /// disclose chosen fields of one version.
    Record {
        /// The record type, such as `control-result`.
        record_type: &'a str,
        /// The member that owns the record.
        member: &'a str,
        /// Id of the record.
        id: &'a str,
        /// The version whose fields are disclosed; default: the newest.
        version: Option<u32>,
        /// Comma-separated JSON pointers of the fields to disclose; empty to disclose none.
        fields: &'a str,
    },
    /// The history of the document whose file has this SHA-256, or the absence of such a document.
    Document(Hash),
    /// All publications and withdrawals of a reference table.
    Table {
        /// A member's id, or `common`.
        owner: &'a str,
        /// Name of the table.
        name: &'a str,
    },
}

/// Options for creating a proof. The proof stores them together with its subject, so that a
/// verifier knows which query it answers.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct ProofOptions {
    /// The effective time; for a reference table, the day on which it must be in force. Default:
    /// now.
    pub effective: Option<String>,
    /// The recorded time; default: all recorded data. Not allowed for the proof of a document.
    pub known: Option<String>,
    /// Whether the proof of an operator, an authorization or a benefit discloses the operator's
    /// legal name and identifier, from the issuer's private `aeo` record.
    pub names: bool,
    /// Whether to omit the query from the proof, for verifiers before release 0.4.
    pub bare: bool,
}

impl Client {
    /// Deprecated: use [`Client::proof_with`].
    ///
    /// # Errors
    /// As [`Client::proof_with`].
    #[deprecated(since = "0.5.0", note = "use `proof_with`")]
    pub async fn proof(&self, subject: ProofOf<'_>) -> Result<Vec<u8>, ClientError> {
        self.proof_with(subject, &ProofOptions::default()).await
    }

    /// Returns a proof bundle for the query in `options`: the content of a `.precinto` file, which
    /// [`ProofBundle`](precinto_protocol::proof::ProofBundle) reads and verifies.
    ///
    /// # Errors
    /// `not-attested` if too few members have signed yet: try again. `node-outdated` at a node
    /// before release 0.4.
    pub async fn proof_with(
        &self,
        subject: ProofOf<'_>,
        options: &ProofOptions,
    ) -> Result<Vec<u8>, ClientError> {
        let proof_request = |path: &[&str]| self.request(Method::GET, &[path, &["proof"]].concat());
        let request = match subject {
            ProofOf::Transaction(id) => proof_request(&["v1", "transactions", id]),
            ProofOf::Operator { scheme, identifier } => {
                proof_request(&["v1", "aeo", "operators", scheme, identifier])
            }
            ProofOf::Authorization { member, number } => {
                proof_request(&["v1", "aeo", "numbers", member, number])
            }
            ProofOf::Benefit(question) => proof_request(&["v1", "aeo", "benefit"]).query(question),
            ProofOf::Mra(id) => proof_request(&["v1", "aeo", "mras", id]),
            ProofOf::Record { record_type, member, id, version, fields } => {
                let fields = Some(fields).filter(|pointers| !pointers.is_empty());
                proof_request(&["v1", "records", record_type, id])
                    .query(&[("member", Some(member)), ("fields", fields)])
                    .query(&[("version", version)])
            }
            ProofOf::Document(document) => proof_request(&["v1", "documents", &document.to_hex()]),
            ProofOf::Table { owner, name } => proof_request(&["v1", "tables", owner, name]),
        };
        let (time_param, supports_names) = match subject {
            ProofOf::Benefit(_) => ("date", true),
            ProofOf::Operator { .. } | ProofOf::Authorization { .. } => ("effective", true),
            ProofOf::Document(_) => ("at", false),
            _ => ("day", false),
        };
        let query = [
            ("proof", options.bare.then_some("bare")),
            (time_param, options.effective.as_deref()),
            ("known", options.known.as_deref()),
            ("names", (options.names && supports_names).then_some("true")),
        ];
        let response = request.query(&query).send().await?;
        Ok(check_status(response)
            .await
            .map_err(ClientError::map_unknown_path_to_outdated)?
            .bytes()
            .await?
            .into())
    }
}
