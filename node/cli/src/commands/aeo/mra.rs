//! `aeo mra`: mutual recognition arrangements.

use std::str::FromStr;

use clap::{Args, Subcommand};
use precinto_client::{
    Client,
    types::{Activation, Mra, NewMra},
};

use super::{
    args::{Kinds, to_names},
    report,
};
use crate::{
    TRANSACTION_TIMEOUT,
    commands::network::print_as_of,
    members::{ensure_present_member, print_former_members},
    output::{
        self, Table,
        received::{Receive, Received},
    },
};

/// The subcommands of `aeo mra`.
#[derive(Debug, Subcommand)]
pub enum MraCommand {
    /// Propose an arrangement; proposing also accepts it for your member
    Propose(Propose),
    /// Accept an arrangement
    Accept {
        /// Id of the arrangement
        id: String,
    },
    /// Leave an arrangement permanently
    Leave {
        /// Id of the arrangement
        id: String,
        /// Effective time of leaving: a date (start of that day in UTC) or a time; default: now
        #[arg(long, value_name = "TIME")]
        effective: Option<String>,
    },
    /// Show an arrangement
    Show {
        /// Id of the arrangement
        id: String,
    },
    /// List all arrangements
    List,
}

/// Terms of an arrangement.
#[derive(Debug, Args)]
pub struct Propose {
    /// Id for the new arrangement: lower-case letters, digits and hyphens
    id: String,
    /// Member id of a party; repeat for each of the two or more parties, including your own member
    #[arg(long = "party", required = true, value_name = "MEMBER")]
    parties: Vec<String>,
    #[command(flatten)]
    kinds: Kinds,
    /// Require the holder's consent for benefits
    #[arg(long)]
    needs_consent: bool,
    /// First day (UTC) in force, YYYY-MM-DD; once accepted, the arrangement applies from this day,
    /// even if the day is past
    #[arg(long, value_name = "DATE")]
    from: String,
    /// Last day (UTC) in force, YYYY-MM-DD; default: no end date
    #[arg(long, value_name = "DATE")]
    until: Option<String>,
    /// Start the arrangement between these two parties on this date, which is later than --from;
    /// may be repeated
    #[arg(long, value_name = "MEMBER:MEMBER:DATE")]
    activate: Vec<ActivationArg>,
    /// SHA-256 of the legal text: 64 hexadecimal characters
    #[arg(long, value_name = "HASH")]
    text: Option<String>,
}

/// A value of `--activate`: `MEMBER:MEMBER:DATE`.
#[derive(Clone, Debug)]
struct ActivationArg(Activation);

impl FromStr for ActivationArg {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<ActivationArg, Self::Err> {
        let parts: Vec<String> = text.split(':').map(str::to_owned).collect();
        match <[String; 3]>::try_from(parts) {
            Ok([a, b, from]) => Ok(ActivationArg(Activation { a, b, from })),
            Err(_) => Err("expected two members and a date, such as br-rfb:uy-dna:2027-01-01"),
        }
    }
}

/// Runs a subcommand of `aeo mra`.
pub async fn run(command: MraCommand, client: &Client, json: bool) -> anyhow::Result<()> {
    let outcome = match command {
        MraCommand::Propose(propose) => propose.run(client).await?,
        MraCommand::Accept { id } => {
            client.aeo_accept_mra(&id, Some(TRANSACTION_TIMEOUT)).keep_json().await?
        }
        MraCommand::Leave { id, effective } => {
            client
                .aeo_leave_mra(&id, effective.as_deref(), Some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await?
        }
        MraCommand::Show { id } => {
            let response = client.aeo_mra(&id).keep_json().await?;
            if json {
                output::json(&response);
            } else {
                print_mra(&response.mra);
                print_former_members(client, response.mra.proposal.parties.iter().collect())
                    .await?;
                print_as_of(&response.as_of);
            }
            return Ok(());
        }
        MraCommand::List => return list(client, json).await,
    };
    report(&outcome, json)
}

impl Propose {
    async fn run(
        self,
        client: &Client,
    ) -> anyhow::Result<Received<precinto_client::types::TransactionAnswer>> {
        for party in &self.parties {
            ensure_present_member(client, party).await?;
        }
        let mra = NewMra {
            id: self.id,
            parties: self.parties,
            types: to_names(&self.kinds.types),
            roles: to_names(&self.kinds.roles),
            needs_consent: self.needs_consent,
            valid_from: self.from,
            valid_until: self.until,
            activations: self.activate.into_iter().map(|pair| pair.0).collect(),
            text: self.text,
        };
        Ok(client.aeo_propose_mra(&mra, Some(TRANSACTION_TIMEOUT)).keep_json().await?)
    }
}

/// Prints the terms of an arrangement, and the acceptance and departure of each party.
pub(crate) fn print_mra(mra: &Mra) {
    let terms = &mra.proposal;
    let mut table = Table::new(["ARRANGEMENT", &terms.id]);
    let mut row = |name: &str, value: String| table.row([name.to_owned(), value]);
    row("types", terms.types.join("+"));
    row("roles", terms.roles.join("+"));
    row("needs consent", if terms.needs_consent { "yes" } else { "no" }.to_owned());
    row("from (UTC)", terms.valid_from.clone());
    row("until (UTC)", terms.valid_until.clone().unwrap_or_else(|| "-".to_owned()));
    for pair in &terms.activations {
        row("starts later", format!("{} and {} from {} (UTC)", pair.a, pair.b, pair.from));
    }
    if let Some(text) = &terms.text {
        row("legal text", text.clone());
    }
    row("proposed by", mra.proposed_by.clone());
    for party in &terms.parties {
        row(&format!("party {party}"), party_status(mra, party));
    }
    output::table(&table);
}

/// Describes whether and when a party accepted or left an arrangement.
fn party_status(mra: &Mra, party: &str) -> String {
    let accepted = mra.acceptances.iter().find(|it| it.member == party);
    let Some(accepted) = accepted else { return "has not accepted".to_owned() };
    let accepted = format!("accepted {} UTC", output::time(accepted.accepted_ms));
    match mra.departures.iter().find(|it| it.member == party) {
        Some(departure) => {
            format!("{accepted}, leaves {} UTC", output::time(departure.effective_ms))
        }
        None => accepted,
    }
}

async fn list(client: &Client, json: bool) -> anyhow::Result<()> {
    let mut mras = Received::empty_list();
    let mut cursor = None::<String>;
    let as_of = loop {
        let page = client.aeo_mras(cursor.as_deref(), None).keep_json().await?;
        let page = mras.append_page(page, "mras", |it| &mut it.mras);
        match page.next {
            Some(next) => cursor = Some(next),
            None => break page.as_of,
        }
    };
    if json {
        output::json(&serde_json::json!({ "mras": mras, "as_of": as_of }));
        return Ok(());
    }
    let mut table = Table::new([
        "ARRANGEMENT",
        "PARTIES",
        "ACCEPTED",
        "LEFT",
        "TYPES",
        "FROM (UTC)",
        "UNTIL (UTC)",
    ]);
    for mra in &mras.value {
        let terms = &mra.proposal;
        table.row([
            terms.id.clone(),
            terms.parties.join("+"),
            format!("{} of {}", mra.acceptances.len(), terms.parties.len()),
            mra.departures.len().to_string(),
            terms.types.join("+"),
            terms.valid_from.clone(),
            terms.valid_until.clone().unwrap_or_else(|| "-".to_owned()),
        ]);
    }
    output::table(&table);
    print_former_members(client, mras.iter().flat_map(|it| &it.proposal.parties).collect()).await?;
    print_as_of(&as_of);
    Ok(())
}
