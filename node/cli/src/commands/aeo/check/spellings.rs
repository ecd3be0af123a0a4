//! `aeo spelling`: officers' decisions about similar and ambiguous names.

use clap::Subcommand;
use precinto_client::{Client, Request};
use precinto_wire::spellings::{
    ConfirmSpellingForm, ConfirmedSpelling, DeleteSpellingForm, DeletedSpellingAnswer,
    SpellingsAnswer,
};

use crate::{
    exit::Failure,
    output::{
        self, Table,
        received::{Receive, Received},
    },
};

const PATH: [&str; 3] = ["v1", "aeo", "spellings"];

/// The subcommands of `aeo spelling`.
#[derive(Debug, Subcommand)]
pub enum SpellingCommand {
    /// Confirm that a similar or ambiguous name means one of its candidates, for all later checks
    /// by your member
    Confirm {
        /// Name, spelled as in the checked list
        name: String,
        /// Authorization number of the candidate
        number: String,
        /// Country in the name's row, if the row has one
        #[arg(long)]
        country: Option<String>,
        /// Member that granted the authorization, if several candidates have the number
        #[arg(long, value_name = "MEMBER")]
        issuer: Option<String>,
    },
    /// List the decisions; the node does not store the spellings themselves
    List,
    /// Delete a decision
    Delete {
        /// Id of the spelling, which `aeo check` and `aeo spelling list` show
        spelling: String,
    },
}

impl SpellingCommand {
    /// Changes or prints the decisions.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        match self {
            SpellingCommand::Confirm { name, number, country, issuer } => {
                let body = ConfirmSpellingForm { name, country, number, member: issuer };
                let confirmed: Received<ConfirmedSpelling> =
                    client.call(Request::Post(&body), &PATH, &()).keep_json().await?;
                let text = describe(&confirmed);
                output::result(
                    json,
                    &confirmed,
                    format_args!("{} of {}: {text}", confirmed.number, confirmed.member),
                );
            }
            SpellingCommand::List => {
                let response: Received<SpellingsAnswer> =
                    client.call(Request::<()>::Get, &PATH, &()).keep_json().await?;
                if json { output::json(&response) } else { print(&response.spellings) }
            }
            SpellingCommand::Delete { spelling } => {
                let body = DeleteSpellingForm { spelling };
                let path = [&PATH[..], &["delete"]].concat();
                let response: Received<DeletedSpellingAnswer> =
                    client.call(Request::Post(&body), &path, &()).keep_json().await?;
                let Some(ConfirmedSpelling { number, member, .. }) = &response.deleted else {
                    let message = format!("the spelling {} has no decision", body.spelling);
                    let hint = "`precinto aeo spelling list` shows the decisions that hold";
                    return Err(Failure::failed("unknown-spelling", message, hint).into());
                };
                output::result(
                    json,
                    &response,
                    format_args!("Deleted a spelling for {number} of {member}"),
                );
            }
        }
        Ok(())
    }
}

/// Describes which account confirmed a spelling, and when.
pub(super) fn describe(confirmed: &ConfirmedSpelling) -> String {
    let time = output::time(confirmed.confirmed_ms);
    format!(
        "{} confirmed the spelling {} at {time} UTC",
        confirmed.confirmed_by, confirmed.spelling
    )
}

fn print(spellings: &[ConfirmedSpelling]) {
    let headings = ["SPELLING", "ISSUED BY", "AUTHORIZATION NO.", "CONFIRMED BY", "TIME (UTC)"];
    let mut table = Table::new(headings.map(String::from));
    for confirmed in spellings.iter().cloned() {
        table.row([
            confirmed.spelling,
            confirmed.member,
            confirmed.number,
            confirmed.confirmed_by,
            output::time(confirmed.confirmed_ms),
        ]);
    }
    output::table(&table);
}
