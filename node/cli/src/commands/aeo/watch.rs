//! `aeo watch`: an account's watch list.

use clap::{Args, Subcommand};
use precinto_client::{
    Client,
    types::{CheckedRow, ListCheck, RegisterQuery},
};

use super::{check::note, list::print_register};
use crate::{
    exit::Failure,
    output::{self, loading::OPERATORS, received::Receive},
};

/// What to do with the watch list.
#[derive(Debug, Subcommand)]
pub enum WatchCommand {
    /// Add operators to your watch list; for a whole list, use `aeo check --watch`
    Add(Operators),
    /// Remove operators from your watch list
    Remove(Operators),
    /// List the authorizations of the operators that you watch
    List,
}

/// The operators to add or remove.
#[derive(Debug, Args)]
pub struct Operators {
    /// An identifier, an authorization number or a legal name in quotes, for each operator
    #[arg(required = true, value_name = "ENTRY")]
    entries: Vec<String>,
}

impl Operators {
    /// Returns the lookup tags, or fails if an entry names no single operator.
    async fn tags(self, client: &Client) -> anyhow::Result<Vec<String>> {
        let tag = |CheckedRow { entry, result, .. }: CheckedRow| match &result.authorization {
            Some(found) => Ok(found.operator.clone()),
            None => {
                let message =
                    format!("{entry:?} names no single operator ({})", result.decision.reason);
                let hint = Some(output::plain(&note(&result))).filter(|it| !it.is_empty());
                let hint =
                    hint.unwrap_or_else(|| "look for the operator with `precinto aeo find`".into());
                Err(anyhow::Error::from(Failure::failed("unknown-operator", message, hint)))
            }
        };
        OPERATORS
            .shown(client, client.aeo_check(&ListCheck::new(self.entries)))
            .await?
            .rows
            .into_iter()
            .map(tag)
            .collect()
    }
}

/// Changes or prints the watch list.
pub async fn run(command: WatchCommand, client: &Client, json: bool) -> anyhow::Result<()> {
    let (add, remove) = match command {
        WatchCommand::Add(operators) => (operators.tags(client).await?, Vec::new()),
        WatchCommand::Remove(operators) => (Vec::new(), operators.tags(client).await?),
        WatchCommand::List => {
            let mut query = RegisterQuery::default();
            query.watched = true;
            return print_register(client, query, usize::MAX, json).await;
        }
    };
    let list = client.aeo_watch(&add, &remove).received().await?;
    output::result(
        json,
        &list,
        format_args!("Your watch list has {} operators", list.operators.len()),
    );
    Ok(())
}
