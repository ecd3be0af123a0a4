//! Calls of the members' own contracts.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A call that the node signs for the account.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ContractCallForm {
    /// Name of a contract that is not built in.
    #[schema(example = "example-quota")]
    pub contract: String,
    /// Name of the method.
    #[schema(example = "draw")]
    pub method: String,
    /// Arguments (CBOR in hexadecimal), defined by the method.
    #[schema(example = "826462656566183c")]
    pub args: String,
    /// The role in which the account acts. By default, the node chooses the account's role that
    /// meets the method's policy with the fewest endorsements.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<String>,
}
