//! Names an operator in a proof's query.

use precinto_member::lookup::Operator;
use precinto_protocol::{aeo::PublicIdentifier, proof::question::Named};

use crate::error::ApiError;

/// Converts an operator to the format in which a proof's query identifies it.
pub(super) fn to_proof_operator(operator: &Operator) -> Named {
    let identifier = PublicIdentifier {
        scheme: operator.scheme.name().into(),
        value: operator.identifier.clone(),
    };
    Named::new(operator.tag, identifier)
}

/// Returns the error for a proof request whose identifier is not on the ledger.
pub(super) fn not_on_ledger_error() -> ApiError {
    let rule = "the ledger has the operator under another identifier; prove the authorization by its number, or in a list check";
    ApiError::parameter("proof", rule)
}
