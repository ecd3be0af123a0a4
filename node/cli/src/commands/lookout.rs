//! `precinto lookout`.

use clap::{Args, Subcommand};
use precinto_client::{Client, Request};
use precinto_protocol::aeo::Date;
use precinto_wire::lookouts::{Lookout, LookoutChange, LookoutForm, LookoutsAnswer};
use serde_json::Value;

use crate::{
    exit::Failure,
    output::{self, Table},
    target::Target,
};

const PATH: [&str; 2] = ["v1", "lookouts"];

/// The subcommands of `precinto lookout`.
#[derive(Debug, Subcommand)]
pub enum LookoutCommand {
    /// Set a lookout, renew your own, or end one; screening then flags the firm, container, plate
    /// or vessel. Needs the role officer or supervisor
    Set(SetArgs),
    /// List the lookouts in force
    List,
}

/// The arguments of `lookout set`.
#[derive(Debug, Args)]
pub struct SetArgs {
    /// `container`, `plate`, `vessel`, or the scheme of a firm's identifier, such as uy-rut
    #[arg(required_unless_present = "end")]
    scheme: Option<String>,
    /// The container's number, the plate, the vessel's IMO number or name, or the firm's identifier
    #[arg(required_unless_present = "end")]
    identifier: Option<String>,
    /// Country of the plate; default: the lookout covers the plate in every country
    #[arg(long)]
    country: Option<String>,
    /// The reason, for the officer who stops the consignment; up to 200 characters
    #[arg(long, value_name = "TEXT", required_unless_present = "end")]
    reason: Option<String>,
    /// Last day (UTC) or time of the lookout, at most 366 days ahead; default: in 90 days
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// End the lookout with this id instead
    #[arg(long, value_name = "ID", conflicts_with_all = ["scheme", "identifier", "country", "reason", "until"])]
    end: Option<String>,
}

fn describe_target(Lookout { scheme, identifier, country, .. }: &Lookout) -> String {
    let country = country.as_ref().map(|it| format!(" ({it})")).unwrap_or_default();
    format!("{scheme} {identifier}{country}")
}

/// Describes a lookout in one line.
pub(super) fn describe(lookout: &Lookout) -> String {
    let Lookout { reason, author, until_ms, .. } = lookout;
    let target = describe_target(lookout);
    let last_day = Date::of_ms(*until_ms);
    output::plain(&format!("{target}: {reason} (set by {author}, until {last_day})"))
}

/// Runs a `lookout` subcommand.
pub async fn run(command: LookoutCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    match command {
        LookoutCommand::Set(arguments) => set(&client, arguments, json).await,
        LookoutCommand::List => list(&client, json).await,
    }
}

async fn set(client: &Client, arguments: SetArgs, json: bool) -> anyhow::Result<()> {
    let SetArgs { scheme, identifier, country, reason, until, end } = arguments;
    let form = LookoutForm { scheme, identifier, country, reason, until, end };
    let response: Value = client.call(Request::Post(&form), &PATH, &()).await?;
    if json {
        output::json(&response);
        return Ok(());
    }
    let LookoutChange { lookout, ended } = serde_json::from_value(response)?;
    let verb = if lookout.is_some() { "Replaced your" } else { "Ended the" };
    ended.iter().for_each(|id| output::line(format_args!("{verb} lookout {id}")));
    if let Some(lookout) = lookout {
        output::line(format_args!("Set the lookout {} on {}", lookout.id, describe(&lookout)));
    }
    Ok(())
}

async fn list(client: &Client, json: bool) -> anyhow::Result<()> {
    let response: Value = client.call(Request::<()>::Get, &PATH, &()).await?;
    if json {
        output::json(&response);
    }
    let LookoutsAnswer { lookouts, unreadable } = serde_json::from_value(response)?;
    if !json {
        let mut table = Table::new(["LOOKOUT", "ON", "REASON", "SET BY", "UNTIL (UTC)"]);
        for lookout in lookouts {
            let target = describe_target(&lookout);
            let Lookout { id, reason, author, until_ms, .. } = lookout;
            table.row([id, target, output::plain(&reason), author, output::time(until_ms)]);
        }
        output::table(&table);
    }
    if unreadable.is_empty() {
        return Ok(());
    }
    let message = format!("this node cannot decrypt these lookouts: {}", unreadable.join(", "));
    let hint = "start your member's other nodes, which have the key; if the key is lost, end these \
                lookouts with `precinto lookout set --end ID`";
    Err(Failure::retry("not-caught-up", message, hint).into())
}
