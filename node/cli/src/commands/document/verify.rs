//! `document verify`: checks a document's existence, integrity, issuer and holder.

use clap::Args;
use precinto_client::{
    Client, ProofOf,
    types::{DetailedDocument, DocumentAnswer, PlacedGoods},
};
use precinto_protocol::{documents::DocumentStanding, hash::Hash};

use super::{file::FileArg, goods::describe_movement};
use crate::{
    commands::{aeo::args::consistency, network::print_as_of},
    members,
    output::{self, received::Receive},
    proof::ProofArgs,
};

/// Arguments of `document verify`.
#[derive(Debug, Args)]
pub struct Verify {
    #[command(flatten)]
    document: FileArg,
    /// Show the status at this time: a date (end of that day in UTC) or a time such as
    /// 2026-11-22T10:00:00Z; default: now
    #[arg(long = "effective", alias = "date", value_name = "TIME")]
    date: Option<String>,
    /// Check with a quorum first, so that the result includes everything committed before the query
    #[arg(long)]
    linearizable: bool,
    #[command(flatten)]
    proof: ProofArgs,
    /// Exit with code 5 unless the document is in force
    #[arg(long)]
    check: bool,
}

impl Verify {
    /// Prints the document's existence, integrity, issuer and holder.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let digest = self.document.digest()?;
        let effective = self.date.as_deref();
        let consistency = consistency(self.linearizable);
        let details =
            match client.detailed_document(digest, effective, consistency).keep_json().await {
                // An unknown document is a valid result, which can be proven too.
                Err(error) if error.code() == Some("unknown-document") => None,
                response => Some(response?),
            };
        match &details {
            _ if json => output::json(&details),
            Some(document) => print(document, effective.is_some()),
            None => print_unknown(digest),
        }
        // `write_at` fails if the proof shows a change after `result_time_ms`, because the proof
        // could then contradict the printed result. An unknown document gets time 0, so that every
        // entry in the proof counts as such a change.
        let result_time_ms =
            details.as_ref().and_then(|it| it.document.as_of).map_or(0, |it| it.time_ms);
        self.proof
            .write_at(client, ProofOf::Document(digest), result_time_ms, [effective, None])
            .await?;
        let in_force =
            details.is_some_and(|it| it.document.standing == DocumentStanding::Valid.name());
        crate::cut_off::check_outcome(self.check, in_force)
    }
}

fn print_unknown(digest: Hash) {
    output::line(format_args!("existence  NOT ON RECORD: no member has issued this file"));
    output::line(format_args!("integrity  unknown: the file may have been changed or saved again"));
    output::line(format_args!("           SHA-256 {digest}"));
    crate::cut_off::print_warning();
    output::notice(format_args!(
        "This command checks trade documents. For a control result or another record, use `precinto verify` on the file \
         that its owner writes with `precinto record export`."
    ));
}

/// Prints a document. `has_effective_time` is true if the user asked for the status at a specific
/// time. The goods of an ATA carnet are shown at their current location even then.
fn print(details: &DetailedDocument, has_effective_time: bool) {
    let DetailedDocument { document, later_status, movements, .. } = details;
    let issued = output::time(document.issued_ms);
    let transaction = document.transaction;
    output::line(format_args!(
        "existence  on record since {issued} UTC: transaction {transaction}"
    ));
    output::line(format_args!("integrity  unchanged since then: SHA-256 {}", document.document));
    output::line(format_args!("origin     {}", describe_origin(document)));
    if let Some(removed_ms) = details.issuer_left_ms {
        output::line(format_args!(
            "           {}",
            members::describe_departure(&document.issuer, removed_ms)
        ));
    }
    if let Some(status) = later_status {
        output::line(format_args!("           {} after that time", status.to_uppercase()));
    }
    output::line(format_args!("ownership  {}", describe_ownership(document)));
    if let Some(key) = &details.later_holder {
        output::line(format_args!("           TRANSFERRED after that time: now held by {key}"));
    }
    for goods in &document.goods {
        let when = if has_effective_time { "now " } else { "" };
        output::line(format_args!("goods      {when}{}", describe_location(goods)));
    }
    for movement in movements {
        output::line(format_args!("movement   {}", describe_movement(movement)));
    }
    document.as_of.iter().for_each(print_as_of);
}

fn describe_origin(document: &DocumentAnswer) -> String {
    let DocumentAnswer { issuer, kind, valid_from, standing, .. } = document;
    let until = document.valid_until.as_ref().map(|day| format!(" to {day}")).unwrap_or_default();
    let explanation = match (&document.reason, &document.replaced_by) {
        (Some(reason), Some(replacement)) => format!(" ({reason}), replaced by {replacement}"),
        (Some(it), None) | (None, Some(it)) => format!(" ({it})"),
        (None, None) => String::new(),
    };
    format!(
        "{kind} issued by {issuer}, valid from {valid_from}{until}; status: {standing}{explanation}"
    )
}

fn describe_ownership(document: &DocumentAnswer) -> String {
    let Some(title) = &document.title else {
        return "no holder: the document is not transferable".into();
    };
    let since = output::time(title.since_ms);
    match &title.holder {
        Some(key) => format!("held by the owner of key {key}, since {since} UTC"),
        None => format!("surrendered to {} at {since} UTC", document.issuer),
    }
}

fn describe_location(goods: &PlacedGoods) -> String {
    let place = goods.place.as_ref().map_or("in transit".into(), |place| format!("in {place}"));
    let items = goods.pieces.iter().enumerate().filter(|(_, pieces)| **pieces > 0);
    let items: Vec<String> =
        items.map(|(index, pieces)| format!("{pieces} of item {}", index + 1)).collect();
    format!("{place}: {}", if items.is_empty() { "none".into() } else { items.join(", ") })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn goods_are_described_by_location_and_item() {
        let goods = |place: Option<&str>, pieces: &[u32]| {
            describe_location(&PlacedGoods { place: place.map(Into::into), pieces: pieces.into() })
        };
        assert_eq!(goods(Some("br-rfb"), &[3, 0, 1]), "in br-rfb: 3 of item 1, 1 of item 3");
        assert_eq!(goods(None, &[0, 0]), "in transit: none");
    }
}
