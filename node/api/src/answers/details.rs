//! JSON of the operators' names and identifiers that private `aeo` records hold.

use precinto_member::names::Names;
use precinto_wire::authorizations::IdentifierAnswer;
use serde::Serialize;
use utoipa::ToSchema;

use super::aeo::identifier_answer;

/// The operator's name and identifiers, from the private `aeo` record of an authorization.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OperatorDetailsAnswer {
    /// Id of the record. The member that granted the authorization owns the record.
    record: String,
    /// Legal name of the operator.
    name: String,
    /// Identifiers of the operator; empty if an agreement withholds them.
    identifiers: Vec<IdentifierAnswer>,
}

/// Returns the details of an authorization's holder, if `names` has them.
pub(crate) fn details_answer(
    names: &Names,
    member: &str,
    number: &str,
) -> Option<OperatorDetailsAnswer> {
    names.get(member, number).map(|details| OperatorDetailsAnswer {
        record: details.id.to_string(),
        name: details.name.clone(),
        identifiers: details.identifiers.iter().cloned().map(identifier_answer).collect(),
    })
}
