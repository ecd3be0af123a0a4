//! `aeo changes` and `aeo watch`: the status changes that an account has not dismissed, and its watch list.

use clap::{Args, Subcommand};
use precinto_client::{
    Client,
    types::{CheckedRow, ListCheck, RegisterQuery, StatusChange, StatusChanges},
};

use super::{
    check::{note, yes_or_no},
    list::print_register,
};
use crate::{
    commands::network::print_as_of,
    exit::Failure,
    output::{self, Table, loading::OPERATORS, received::Receive},
};

/// `aeo changes`.
#[derive(Debug, Args)]
pub struct Changes {
    /// Maximum number of changes to list; those of watched operators come first
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=1000))]
    limit: u32,
    /// Dismiss the listed changes, so that they are not listed for your account again
    #[arg(long)]
    dismiss: bool,
}

impl Changes {
    /// Lists the changes, and dismisses them if requested.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let request = || client.aeo_changes(self.limit).received();
        let open = OPERATORS.when_complete(client, request, |it| it.indexing).await?;
        if json {
            output::json(&open)
        } else {
            print_changes(&open)
        }
        if self.dismiss {
            match open.changes.len() == open.total {
                true => {
                    // At a node that is cut off, changes take effect after its newest block.
                    let later = open.changes.iter().filter(|it| it.changed_ms > open.as_of.time_ms);
                    client
                        .aeo_dismiss(&Vec::from_iter(later.cloned()), Some(open.as_of.time_ms))
                        .await?;
                }
                false => client.aeo_dismiss(&open.changes, None).await?,
            }
            output::notice(format_args!("Dismissed {} changes", open.changes.len()));
        }
        Ok(())
    }
}

fn print_changes(open: &StatusChanges) {
    let mut table = Table::new([
        "CHANGED (UTC)",
        "VALIDITY",
        "STATUS",
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "NAME",
        "WATCHED",
    ]);
    for StatusChange { authorization: it, lost, changed_ms, watched, valid_instead, .. } in
        open.changes.iter().cloned()
    {
        let change = match valid_instead {
            Some(other) => format!("lost; {} is valid", other.number),
            None => String::from(if lost { "lost" } else { "regained" }),
        };
        let name = output::plain(it.name.as_deref().unwrap_or("-"));
        table.row([
            output::time(changed_ms),
            change,
            it.standing,
            it.member,
            it.number,
            name,
            yes_or_no(watched),
        ]);
    }
    if !table.is_empty() {
        output::table(&table);
    }
    let rest = if open.changes.len() < open.total {
        "; more are available: use --limit or --dismiss"
    } else {
        ""
    };
    output::line(format_args!(
        "{} changes, {} of them of watched operators{rest}",
        open.total, open.watched
    ));
    if open.indexing {
        output::notice(format_args!("The node is still indexing names, so they are missing"));
    }
    print_as_of(&open.as_of);
}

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
