//! Confirmed spellings of operators' names: `/v1/aeo/spellings`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A name from a checked list, and the candidate operator to which it refers.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfirmSpellingForm {
    /// The name, as spelled in the checked list.
    pub name: String,
    /// The country in the name's row, if the row has one.
    pub country: Option<String>,
    /// Authorization number of the candidate.
    pub number: String,
    /// Id of the member that granted the authorization. Required if several candidates have the
    /// number.
    pub member: Option<String>,
}

/// An officer's confirmation that a spelling of a name refers to a particular operator.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConfirmedSpelling {
    /// Id of the spelling: a keyed hash of the name and the country. The node does not store the
    /// name.
    pub spelling: String,
    /// Lookup tag of the operator.
    pub operator: String,
    /// Id of the member that granted the chosen authorization.
    pub member: String,
    /// The chosen authorization's number. The confirmation covers the operator's other
    /// authorizations too.
    pub number: String,
    /// The account that confirmed the spelling.
    pub confirmed_by: String,
    /// Time of the confirmation by the node's clock, Unix time in milliseconds.
    pub confirmed_ms: u64,
}

/// The confirmed spellings that a node stores.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SpellingsAnswer {
    /// The confirmations, oldest first.
    pub spellings: Vec<ConfirmedSpelling>,
}

/// A request to delete the confirmation of a spelling.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DeleteSpellingForm {
    /// Id of the spelling.
    pub spelling: String,
}

/// The result of a deletion.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct DeletedSpellingAnswer {
    /// The deleted confirmation; absent if the spelling was not confirmed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub deleted: Option<ConfirmedSpelling>,
}
