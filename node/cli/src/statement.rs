//! Contract calls that the user signs with their own key, instead of the node signing on their
//! behalf.

use precinto_admin::member_key::MemberKey;
use precinto_client::{Client, types::TransactionAnswer};
use precinto_protocol::{
    identity::KeyId,
    statement::{Call, Statement},
    transaction::Transaction,
};
use precinto_server::keyfile;

use super::TRANSACTION_TIMEOUT;
use crate::output::received::{Receive, Received};

/// Lifetime of a signed call: half of a channel's default maximum.
const EXPIRES_AFTER_MS: u64 = 5 * 60 * 1000;

/// Signs a call of `method` of `contract` with `key`, submits the call, and waits for its result.
///
/// # Errors
/// If the node does not accept the transaction. A rejection during execution is reported in the
/// returned status instead.
pub async fn submit(
    client: &Client,
    key: &MemberKey,
    (contract, method): (&str, &str),
    args: Vec<u8>,
) -> anyhow::Result<Received<TransactionAnswer>> {
    let status = client.status().await?;
    let contracts = client.contracts().await?.contracts;
    let version = contracts.iter().find(|known| known.name == contract).map(|it| it.version);
    let call = Call {
        channel: status.channel,
        contract: contract.to_owned(),
        // For an unknown contract, send any version: the node then refuses the call with a detailed
        // error.
        contract_version: version.unwrap_or(1),
        method: method.to_owned(),
        args,
        nonce: keyfile::random(),
        expires_ms: status.as_of.time_ms + EXPIRES_AFTER_MS,
        on_behalf: None,
    };
    let statement = Statement::sign_with(call, KeyId::of(&key.public()), |it| key.sign(it))?;
    Ok(client.submit(&Transaction::new(statement), Some(TRANSACTION_TIMEOUT)).keep_json().await?)
}
