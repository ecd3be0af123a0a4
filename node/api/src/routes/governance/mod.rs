//! Governance: proposals, ballots, module uploads, and documents signed with root keys.

mod answers;
pub(super) mod cautions;
mod forms;
pub(super) mod overview;
pub(super) mod preflight;
pub(super) mod proposals;
pub(super) mod seals;
pub(super) mod upgrade;
pub(super) mod uploads;

use std::time::Duration;

use base64ct::{Base64, Encoding};
use precinto_ports::{NodePort, OfficerCall, Wait, codes};
use precinto_protocol::{
    cbor,
    governance::{CONTRACT, Configuration},
    outcome::OutcomeRecord,
    statement::OnBehalf,
    transaction::TransactionId,
};

use crate::{
    error::ApiError,
    idempotency::{Reply, submit_one},
};

/// Maximum time to wait for a call to be executed. This is shorter than the HTTP request's
/// deadline, which must also cover the checks and endorsements before the call.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns whether the channel's governance contract supports proposals.
fn is_enabled(configuration: &Configuration) -> bool {
    configuration.contract(CONTRACT).is_some_and(|it| it.policy("propose").is_some())
}

fn require_enabled(configuration: &Configuration) -> Result<(), ApiError> {
    if is_enabled(configuration) {
        return Ok(());
    }
    let detail = "this channel's governance contract predates proposals and root calls";
    Err(ApiError::new(codes::GOVERNANCE_NOT_ENABLED, detail))
}

/// Decodes a field that holds CBOR in base64.
fn decode_field<T>(name: &str, text: &str) -> Result<T, ApiError>
where
    T: for<'b> minicbor::Decode<'b, ()> + minicbor::Encode<()>,
{
    let bytes = Base64::decode_vec(text).map_err(|_| ApiError::field(name, "expected base64"))?;
    cbor::decode(&bytes).map_err(|error| ApiError::field(name, error))
}

/// Signs and submits a call of the governance contract on behalf of `admin`, and waits for its
/// commit.
async fn commit_governance_call(
    node: &dyn NodePort,
    admin: OnBehalf,
    method: &str,
    args: Vec<u8>,
) -> Result<(TransactionId, OutcomeRecord), ApiError> {
    let call = OfficerCall { contract: CONTRACT.into(), method: method.into(), args };
    wait_for_commit(node, submit_one(node, admin, call, Reply::Custom).await?).await
}

/// Waits for the commit of a transaction.
async fn wait_for_commit(
    node: &dyn NodePort,
    id: TransactionId,
) -> Result<(TransactionId, OutcomeRecord), ApiError> {
    let missing_result =
        || ApiError::new(codes::INTERNAL, "the node returned no result for the call");
    let wait = Wait { attested: false, timeout: COMMIT_TIMEOUT };
    let view = node.wait(vec![id], wait).await?.pop().ok_or_else(missing_result)?;
    if let Some(refusal) = ApiError::from_failed_transaction(&view) {
        return Err(refusal);
    }
    view.outcome.map(|outcome| (id, outcome)).ok_or_else(|| {
        ApiError::new(codes::OUTCOME_UNKNOWN, format!("transaction {id} is not committed yet"))
            .with_hint("Check the transaction's status by its id before you repeat the request.")
            .retryable()
    })
}
