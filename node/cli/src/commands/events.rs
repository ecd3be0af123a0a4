//! `precinto events`.

use clap::Subcommand;
use futures::StreamExt;
use precinto_client::{Client, CutOff, EventFilter, on_cut_off, types::Event};
use precinto_wire::notation;

use crate::{
    exit::Failure,
    output::{self, received::Receive, short},
    suggest,
    target::Target,
};

/// The subcommands of `precinto events`.
#[derive(Debug, Subcommand)]
pub enum EventsCommand {
    /// Print events as they are committed, until Ctrl-C
    Follow {
        /// First event to print: a height, HEIGHT-INDEX or HEIGHT-INDEX@EPOCH, or 0 for all events.
        /// With the epoch, the command fails if a recovery has discarded that position; default:
        /// only new events
        #[arg(long)]
        from: Option<String>,
        /// Only events of this contract
        #[arg(long)]
        contract: Option<String>,
        /// Only events of this topic, such as aeo.suspended; a prefix such as "aeo." matches all
        /// topics that start with it
        #[arg(long)]
        topic: Option<String>,
        /// Deprecated: use the feed. Report partners' records as they arrive, but no erasures
        #[arg(long, hide = crate::help::hides_deprecated())]
        received: bool,
    },
}

/// Prints events as they arrive.
pub async fn run(command: EventsCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let EventsCommand::Follow { from, contract, topic, received } = command;
    let client = target.client()?;
    if let Some(contract) = &contract {
        ensure_contract_exists(&client, contract).await?;
    }
    let mut events = client.events(EventFilter { from, contract, topic, received });
    while !output::is_closed() {
        let next = async { events.next().await.transpose() }.keep_json();
        // Warn during an outage: the node then ends the stream, and reports on each reconnection
        // that it is cut off.
        let response = on_cut_off(warn_of_outage, next).await?;
        match &response.value {
            None => return Ok(()),
            // One event per line, so that a shell loop can read the output.
            Some(_) if json => output::json_line(&response),
            Some(event) => {
                let epoch = response.json["epoch"].as_u64().unwrap_or(0);
                output::line(format_args!("{}", describe(event, epoch)));
            }
        }
    }
    Ok(())
}

fn warn_of_outage(cut_off: CutOff) {
    let since = output::time(cut_off.since_ms);
    output::notice(format_args!(
        "warning: the node is cut off from the network since {since} UTC, so later events are missing until it reconnects"
    ));
}

/// Refuses an unknown contract name, because the command would otherwise wait forever for events.
async fn ensure_contract_exists(client: &Client, contract: &str) -> anyhow::Result<()> {
    let contracts = client.contracts().await?.contracts;
    let known: Vec<&str> = contracts.iter().map(|known| known.name.as_str()).collect();
    if known.contains(&contract) {
        return Ok(());
    }
    let message = format!("unknown contract {contract:?}");
    Err(Failure::usage("unknown-contract", message, suggest::hint(contract, &known)).into())
}

fn describe(event: &Event, epoch: u64) -> String {
    let suffix = if epoch > 0 { format!("@{epoch}") } else { String::new() };
    let position = format!("{}-{}{suffix}", event.height, event.index);
    let time = output::time(event.time_ms);
    let topic = output::plain(&event.topic);
    let member = &event.member;
    format!("{time} {position:>10}  {topic:<20} {member} {}", describe_subject(event))
        .trim_end()
        .to_owned()
}

/// Describes the subject of an event about an authorization, an arrangement or a private record.
/// Returns the payload of any other event, in the JSON notation.
fn describe_subject(event: &Event) -> String {
    if let Some(record) = &event.record {
        return format!("{} {}", record.record_type, record.id);
    }
    if let Some(transition) = &event.transition {
        let authorization = &transition.authorization;
        let identifier = authorization.terms.identifier.as_ref().map_or_else(
            || format!("operator {}", short(&authorization.operator)),
            |identifier| format!("{} {}", identifier.scheme, identifier.value),
        );
        let class = transition.class.as_deref().unwrap_or_default();
        return format!("{} {identifier} {class}", authorization.number);
    }
    if let Some(pending) = &event.pending {
        return format!("{} {} {}", pending.number, pending.action, pending.class);
    }
    if let Some(alias) = &event.alias {
        return format!("operator {} {}", short(&alias.operator), alias.mode);
    }
    if let Some(mra) = &event.mra {
        return mra.proposal.id.clone();
    }
    notation::to_line(&notation::to_json(&event.payload))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_of_an_unknown_contract_shows_its_payload() {
        let json = serde_json::json!({
            "height": 7, "index": 0, "time_ms": 0, "transaction": "00".repeat(32),
            "member": "uy-dna", "contract": "seals", "topic": "seals.broken", "payload": "821141ff",
        });
        let line = describe(&serde_json::from_str(&json.to_string()).unwrap(), 0);
        assert!(line.ends_with(r#"uy-dna [17,{"$bytes":"ff"}]"#), "{line}");
    }
}
