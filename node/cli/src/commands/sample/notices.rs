//! The notices with which the demo's accounts start.
//!
//! The ledger records a year of sample history in a minute, so a node announces all of it as new.
//! Each account dismisses these notices, as its user would have done during that year. Uruguay and
//! Brazil then record the few events that the explorer's page Today shows.

use anyhow::Context;
use precinto_client::{Client, Request};
use precinto_protocol::commitment::RecordType::ControlResult;
use precinto_wire::changes::ChangesAnswer;
use serde_json::{Value, json};

use super::{
    load::{Member, poll},
    operators, records,
};
use crate::output::received::Receive;

/// The position, from 1, of the authorization whose holder exported the seized goods. The holder is
/// eligible under the arrangement `uy-br`.
const EXPORTER_NUMBER: usize = 10;

/// Dismisses the changes and findings so far, for all accounts of a member.
pub(super) async fn dismiss_history(member: &Member) -> anyhow::Result<()> {
    for account in member.staff.accounts() {
        let attempt = async || Ok(dismiss_open_notices(account).await?.then_some(()));
        poll("the dismissal of the sample notices", attempt).await?;
    }
    Ok(())
}

/// Dismisses an account's changes and findings, and returns whether none is left.
async fn dismiss_open_notices(account: &Client) -> anyhow::Result<bool> {
    // With the limit 0, the node reports no read to the owners of the records.
    let until_ms = account.aeo_changes(0).await?.as_of.time_ms;
    dismiss(account, json!({ "until_ms": until_ms, "all_results": true })).await?;
    let left = list(account, 0).await?;
    if left.total > 0 || left.total_results != Some(0) {
        return Ok(false);
    }
    if left.total_own_findings == 0 {
        return Ok(true);
    }
    // The member's own findings can only be dismissed by their ids.
    let findings = list(account, 100).await?.own_findings.into_iter().map(|notice| {
        let result = notice.result;
        json!({ "member": result.member, "id": result.id, "recorded_ms": result.recorded_ms })
    });
    dismiss(account, json!({ "findings": Vec::from_iter(findings) })).await?;
    Ok(false)
}

async fn list(account: &Client, limit: u32) -> anyhow::Result<ChangesAnswer> {
    Ok(account.aeo_changes(limit).keep_json().await?.decode()?)
}

async fn dismiss(account: &Client, body: Value) -> anyhow::Result<()> {
    Ok(account.call(Request::Post(&body), &["v1", "aeo", "changes", "dismiss"], &()).await?)
}

/// Records a suspension at Uruguay and at Brazil. If `with_seizures` is set, each of the two also
/// files a seizure from an AEO of the other. Does nothing if the network lacks either member.
pub(super) async fn record_news(members: &[Member], with_seizures: bool) -> anyhow::Result<()> {
    let find = |id: &str| members.iter().find(|it| it.id == id);
    let Some((uruguay, brazil)) = find("uy-dna").zip(find("br-rfb")) else { return Ok(()) };
    let cigarettes = json!({
        "type": "tobacco",
        "severity": "serious",
        "goods": "Cigarettes behind the declared goods",
        "quantity": { "amount": "1200", "unit": "KGM" },
    });
    for (member, partner, found) in [(uruguay, brazil, cocaine()), (brazil, uruguay, cigarettes)] {
        operators::suspend_now(member).await?;
        if with_seizures {
            let document = seizure(member, partner, &found)?.to_string();
            let documents = [document.as_str()].into_iter();
            records::file_records(&member.staff.inspector, ControlResult, documents).await?;
        }
    }
    Ok(())
}

pub(super) fn cocaine() -> Value {
    json!({
        "type": "drugs",
        "severity": "serious",
        "goods": "Packages under the floor of a trailer",
        "quantity": { "amount": "48.5", "unit": "KGM" },
        "drug": { "type": "cocaine", "form": "powder" },
    })
}

/// Returns the result of yesterday's control of a lorry that an AEO of `partner` sent.
pub(super) fn seizure(
    member: &Member,
    partner: &Member,
    irregularity: &Value,
) -> anyhow::Result<Value> {
    let results = records::read_sample_file(member, "control-results.jsonl")?;
    let earlier: Value =
        serde_json::from_str(results.lines().next().context("the sample has no control result")?)?;
    let exporter = &partner.sample.companies(0)[EXPORTER_NUMBER - 1];
    let [departure, destination] = [partner, member].map(|it| it.id[..2].to_uppercase());
    let day = member.date_from_today(-1);
    let consignment = format!("{}{departure}{}SAMPLE", &day[3..4], exporter.identifier);
    Ok(json!({
        "reference": "SAMPLE-1/CR-SEIZURE",
        "kind": "control",
        "controlled": format!("{day}T16:20:00-03:00"),
        "entered": format!("{day}T18:05:00-03:00"),
        "place": if destination == "UY" { "UYRVY" } else { "BRLVB" },
        "direction": "import",
        "identifiers": [{ "scheme": "ucr", "value": consignment }],
        "operators": [
            { "role": "exporter", "scheme": exporter.scheme, "value": exporter.identifier },
        ],
        "vehicles": [
            { "plate": format!("QZ{} 1017", &departure[..1]), "country": departure },
            { "plate": format!("QZ{} 2034", &departure[..1]), "country": departure },
        ],
        "transport_mode": "3",
        "route": { "departure": departure, "destination": destination },
        "hs_edition": earlier["hs_edition"],
        "selection": { "reason": "officer" },
        "controls": ["40"],
        "result": "B1",
        "irregularities": [irregularity],
        "measures": ["seized"],
        "author": { "pseudonym": earlier["author"]["pseudonym"], "method": "goods" },
    }))
}
