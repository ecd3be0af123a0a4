//! Finds the record, authorization or document that a transaction is about.

use minicbor::{Decode, decode};
use precinto_protocol::{
    aeo::{self, pending::Decide},
    documents,
    hash::Hash,
    records::{AnyFacts, Correct, Notarize, Withdraw, WithdrawNewest},
    statement::Call,
};
use serde::Serialize;

use super::record::record_type;
use crate::output;

/// The subject of a call.
#[derive(Debug, PartialEq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub(super) enum CallSubject {
    /// A notarized record. A withdrawal has neither a version nor a commitment.
    Record {
        #[serde(rename = "type")]
        record_type: &'static str,
        id: String,
        version: Option<u32>,
        commitment: Option<String>,
    },
    Authorization {
        number: String,
    },
    Document {
        digest: String,
    },
}

/// Decodes only the first element of a CBOR array.
#[derive(Decode)]
struct FirstElement<T>(#[n(0)] T);

/// Decodes the authorization number from a call's arguments. Every call that changes an
/// authorization has the number as its second argument.
#[derive(Decode)]
struct AuthorizationNumber(#[n(1)] String);

/// Decodes a call's arguments. Also accepts the format of newer methods: an array with the
/// arguments first, then the call's conditions.
fn decode_arguments<T: for<'b> Decode<'b, ()>>(call: &Call) -> Option<T> {
    decode(&call.args).or_else(|_| decode(&call.args).map(|FirstElement(it)| it)).ok()
}

impl CallSubject {
    /// Returns the subject of `call`, or `None` if the call is not about a record, an authorization
    /// or a document.
    pub(super) fn from_call(call: &Call) -> Option<CallSubject> {
        let authorization = |number| CallSubject::Authorization { number };
        match (call.contract.as_str(), call.method.as_str()) {
            (
                aeo::CONTRACT,
                "certify" | "amend" | "suspend" | "reinstate" | "withdraw" | "revoke" | "annul",
            ) => decode_arguments(call).map(|AuthorizationNumber(number)| authorization(number)),
            (aeo::CONTRACT, "approve" | "decline") => {
                decode_arguments(call).map(|decision: Decide| authorization(decision.number))
            }
            (documents::CONTRACT, _) => {
                decode_arguments(call).map(|FirstElement::<Hash>(digest)| CallSubject::Document {
                    digest: digest.to_hex(),
                })
            }
            (contract, method) => CallSubject::record(record_type(contract)?, method, &call.args),
        }
    }

    fn record(record_type: &'static str, method: &str, args: &[u8]) -> Option<CallSubject> {
        let notarized = |version, notarization: Notarize<AnyFacts>| {
            (notarization.id, Some(version), Some(notarization.commitment.to_hex()))
        };
        let (id, version, commitment) = match method {
            "notarize" => notarized(1, decode(args).ok()?),
            "correct" => {
                let Correct { supersedes, version } = decode(args).ok()?;
                notarized(supersedes.checked_add(1)?, version)
            }
            "withdraw" => {
                let decode_withdraw_newest =
                    |_| decode(args).map(|it: WithdrawNewest| it.withdrawal);
                (decode::<Withdraw>(args).or_else(decode_withdraw_newest).ok()?.id, None, None)
            }
            _ => return None,
        };
        Some(CallSubject::Record { record_type, id: id.to_string(), version, commitment })
    }
}

impl std::fmt::Display for CallSubject {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            CallSubject::Record { record_type, id, version: None, .. } => {
                write!(f, "{record_type} {id}")
            }
            CallSubject::Record { record_type, id, version: Some(number), .. } => {
                write!(f, "{record_type} {id}, version {number}")
            }
            CallSubject::Authorization { number } => {
                write!(f, "authorization {}", output::plain(number))
            }
            CallSubject::Document { digest } => write!(f, "document with SHA-256 {digest}"),
        }
    }
}
