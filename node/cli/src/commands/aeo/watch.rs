//! `aeo watch`: an account's watch list.

use clap::{Args, Subcommand};
use precinto_client::{
    Client, Request,
    types::{ListCheck, RegisterQuery, WatchList},
};
use precinto_protocol::aeo::Scheme;
use precinto_wire::{
    additions,
    checks::{CheckAnswer, CheckRow},
};
use serde_json::{Value, json};

use super::{check::unidentified_note, list::print_register};
use crate::{
    exit::Failure,
    output::{
        self,
        loading::OPERATOR_INDEX,
        received::{Receive, Received},
    },
};

/// The subcommands of `aeo watch`.
#[derive(Debug, Subcommand)]
pub enum WatchCommand {
    /// Add operators to your watch list; for a whole list, use `aeo check --watch`
    Add(Operators),
    /// Remove operators from your watch list
    Remove(Operators),
    /// List the authorizations and the other firms that you watch
    List,
}

/// The operators to add or remove.
#[derive(Debug, Args)]
pub struct Operators {
    /// An identifier, an authorization number or a legal name in quotes, for each operator. A firm
    /// without an authorization needs the scheme and the identifier, such as "duns 804700300"
    #[arg(required = true, value_name = "ENTRY")]
    entries: Vec<String>,
}

/// The operators to add or remove, in the format of the request.
#[derive(Default)]
struct WatchEntries {
    /// The lookup tags of operators with an authorization.
    tags: Vec<String>,
    /// The identifiers of firms without an authorization.
    firms: Vec<Value>,
}

/// Reads an entry that is a scheme followed by an identifier.
fn parse_identifier(entry: &str) -> Option<Value> {
    let (scheme, identifier) = entry.trim().split_once([' ', ':'])?;
    let scheme: Scheme = scheme.to_ascii_lowercase().parse().ok()?;
    Some(json!({ "scheme": scheme.name(), "identifier": identifier }))
}

impl Operators {
    /// Returns the operators, or fails if an entry is neither a single authorized operator nor a
    /// full identifier.
    async fn resolve(self, client: &Client) -> anyhow::Result<WatchEntries> {
        let list = ListCheck::new(self.entries);
        let response =
            OPERATOR_INDEX.with_progress(client, client.aeo_check(&list).keep_json()).await?;
        let checked: CheckAnswer = response.decode()?;
        let mut entries = WatchEntries::default();
        for CheckRow { entry, result, .. } in checked.rows {
            if let Some(authorization) = &result.authorization {
                entries.tags.push(authorization.operator.clone());
            } else if let Some(firm) = parse_identifier(&entry) {
                entries.firms.push(firm);
            } else {
                let message =
                    format!("{entry:?} names no single operator ({})", result.decision.reason);
                let hint =
                    Some(output::plain(&unidentified_note(&result))).filter(|it| !it.is_empty());
                let hint = hint.unwrap_or_else(|| {
                    "look for the operator with `precinto aeo find`. For a firm without an authorization, give the scheme and \
                     the identifier, such as \"duns 804700300\""
                        .into()
                });
                return Err(Failure::failed("unknown-operator", message, hint).into());
            }
        }
        Ok(entries)
    }
}

/// Changes or prints the watch list.
pub async fn run(command: WatchCommand, client: &Client, json: bool) -> anyhow::Result<()> {
    let mut body = match command {
        WatchCommand::Add(operators) => {
            let WatchEntries { tags, firms } = operators.resolve(client).await?;
            json!({ "add": tags, "add_firms": firms })
        }
        WatchCommand::Remove(operators) => {
            // Remove each entry both by identifier and by lookup tag: a firm that was added by its
            // identifier may since have been authorized.
            let firms =
                Vec::from_iter(operators.entries.iter().filter_map(|it| parse_identifier(it)));
            json!({ "remove": operators.resolve(client).await?.tags, "remove_firms": firms })
        }
        WatchCommand::List => return list(client, json).await,
    };
    // Omit empty lists, because an older node refuses the fields `add_firms` and `remove_firms`.
    if let Some(lists) = body.as_object_mut() {
        lists.retain(|_, list| *list != json!([]));
    }
    let list: Received<WatchList> =
        client.call(Request::Post(&body), &["v1", "aeo", "watch"], &()).keep_json().await?;
    output::result(
        json,
        &list,
        format_args!(
            "Your watch list has {}",
            output::count_with_noun(list.operators.len(), "operator")
        ),
    );
    Ok(())
}

async fn list(client: &Client, json: bool) -> anyhow::Result<()> {
    let response = client.aeo_watch_list().keep_json().await?;
    let extra_fields: additions::WatchList = response.decode()?;
    let firms = response.part("firms", |_| extra_fields.firms);
    let mut query = RegisterQuery::default();
    query.watched = true;
    print_register(client, query, usize::MAX, json.then(|| json!({ "firms": firms }))).await?;
    for firm in firms.value.iter().flatten().filter(|_| !json) {
        let name = firm.identifier.as_ref().unwrap_or(&firm.operator);
        output::line(format_args!("Watched by its identifier: {name}"));
    }
    Ok(())
}
