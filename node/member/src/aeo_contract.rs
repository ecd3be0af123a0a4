//! The revision of a channel's contract `aeo`, on which some decisions depend.

use precinto_ports::{Consistency, NodeError, NodePort, QueryCall};
use precinto_protocol::{aeo::CONTRACT, cbor, outcome::code::UNKNOWN_METHOD};

/// Returns the revision of the channel's contract.
pub async fn contract_revision(node: &dyn NodePort) -> Result<u32, NodeError> {
    let call =
        QueryCall { contract: CONTRACT.into(), method: "revision".into(), args: cbor::encode(&()) };
    match node.query(call, Consistency::Local).await {
        Err(error) if error.code == UNKNOWN_METHOD => Ok(1),
        answer => cbor::decode(&answer?.result)
            .map_err(|error| NodeError::undecodable("the result of \"revision\"", error)),
    }
}
