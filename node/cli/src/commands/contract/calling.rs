//! `precinto contract call` and `precinto contract query`, for the members' own contracts.

use clap::Args;
use precinto_client::{
    Client, ClientError, Request,
    types::{QueryAnswer, TransactionAnswer},
};
use precinto_ports::codes::MALFORMED_BODY;
use precinto_protocol::registry::GOVERNANCE_CONTRACT;
use precinto_wire::{
    calls::ContractCallForm,
    notation::{self, NotationError},
};
use serde_json::{Value, json};

use crate::{
    TRANSACTION_TIMEOUT,
    commands::{aeo::args::consistency, tx},
    exit::Failure,
    output::{
        self,
        received::{Receive, Received},
    },
    proof::{self, ProofArgs},
};

/// The arguments of `precinto contract call`.
#[derive(Debug, Args)]
pub struct CallArgs {
    /// Name of the contract
    contract: String,
    /// Name of the method
    method: String,
    /// Arguments in the JSON notation of CBOR, such as '["beef", 60]'
    #[arg(value_name = "JSON", default_value = "[]", allow_negative_numbers = true)]
    arguments: String,
    /// Act in this role of the account; default: a role that meets the method's policy
    #[arg(long)]
    role: Option<String>,
}

/// The arguments of `precinto contract query`.
#[derive(Debug, Args)]
pub struct QueryArgs {
    /// Name of the contract
    contract: String,
    /// Name of the query. Its result has no proof: see --state
    #[arg(required_unless_present = "state", conflicts_with_all = ["state", "proof", "qr", "short", "bare"])]
    method: Option<String>,
    /// Arguments in the JSON notation of CBOR, such as '"beef"'
    #[arg(value_name = "JSON", default_value = "[]", allow_negative_numbers = true)]
    arguments: String,
    /// Check with a quorum first, so that the result includes everything committed before the query
    #[arg(long, conflicts_with = "state")]
    linearizable: bool,
    /// Prove all entries under this key or prefix, or their absence, instead of running a query.
    /// The key is a JSON array of components, such as '["balance", "beef"]'
    #[arg(long, value_name = "KEY", requires = "proof")]
    state: Option<String>,
    #[command(flatten)]
    proof: ProofArgs,
}

/// Calls a method, and prints the transaction and its result.
pub(super) async fn call(args: CallArgs, client: &Client, json: bool) -> anyhow::Result<()> {
    let CallArgs { contract, method, arguments, role } = args;
    let body = ContractCallForm { contract, method, args: encode(&arguments)?, role };
    let wait = [
        ("wait", "committed".to_owned()),
        ("timeout_ms", TRANSACTION_TIMEOUT.as_millis().to_string()),
    ];
    let mut response: Received<TransactionAnswer> =
        client.call(Request::Signed(&body), &["v1", "calls"], &wait).keep_json().await?;
    if let Some(result) = response.result.as_deref().map(hex::decode).transpose()? {
        response.json["value"] = notation::to_json(&result);
    }
    tx::report(&response, json)?;
    if !json {
        output::line(format_args!("{}", notation::to_line(&response.json["value"])));
    }
    Ok(())
}

/// Prints the result of a query, or writes a proof of the contract's state.
pub(super) async fn query(args: QueryArgs, client: &Client, json: bool) -> anyhow::Result<()> {
    if let Some(key) = &args.state {
        return prove(&args, key, client, json).await;
    }
    let body = json!({
        "contract": args.contract,
        "method": args.method,
        "args": encode(&args.arguments)?,
        "consistency": consistency(args.linearizable),
        "own_only": true,
    });
    let mut response = send_query(client, &body).keep_json().await?;
    let value = notation::to_json(&response.result);
    let line = notation::to_line(&value);
    response.json["value"] = value;
    output::result(json, &response, format_args!("{line}"));
    Ok(())
}

async fn prove(args: &QueryArgs, key: &str, client: &Client, json: bool) -> anyhow::Result<()> {
    let components = notation::key_from_json(key).map_err(|error| invalid("key", &error))?;
    let encoded: Vec<String> = components.iter().map(hex::encode).collect();
    let body = &json!({ "contract": args.contract, "prove": encoded });
    let request = || async move { send_query(client, body).await.map(|it| it.result) };
    let file = proof::fetch_present(client, request).await?;
    let height = file.bundle.head.block.height;
    let records = file.bundle.listings().flat_map(|listing| listing.records());
    let count = records.filter(|record| record.key.contract() != GOVERNANCE_CONTRACT).count();
    args.proof.save(file)?;
    let contract = &args.contract;
    let prefix = notation::key_to_json(components);
    let keys = output::count_with_noun(count, "key");
    let line = notation::to_line(&prefix);
    output::result(
        json,
        &json!({ "contract": contract, "prefix": prefix, "keys": count, "height": height }),
        format_args!("{contract} has {keys} under {line} at height {height}"),
    );
    Ok(())
}

async fn send_query(client: &Client, body: &Value) -> Result<QueryAnswer, ClientError> {
    let mut response = client.call(Request::Post(body), &["v1", "query"], &()).await;
    // A node of an earlier release has this route, but refuses the newer fields.
    if let Err(ClientError::Problem(problem)) = &mut response
        && problem.code == MALFORMED_BODY
    {
        problem.code = "node-outdated".into();
        problem.hint = "Upgrade the node.".into();
    }
    response
}

/// Converts arguments from JSON to CBOR in hexadecimal.
fn encode(arguments: &str) -> Result<String, Failure> {
    notation::from_json(arguments).map(hex::encode).map_err(|error| invalid("arguments", &error))
}

fn invalid(subject: &str, error: &NotationError) -> Failure {
    let hint =
        "put the JSON in single quotes and each text in double quotes, as in '[\"beef\", 60]'";
    Failure::usage("invalid-argument", format!("cannot read the {subject}: {error}"), hint)
}
