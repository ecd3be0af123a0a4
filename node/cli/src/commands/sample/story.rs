//! The data of the README's example: a seizure in Uruguay, and what then arrives in Brazil.

use std::{fs, path::Path};

use anyhow::Context;
use precinto_protocol::commitment::RecordType::ControlResult;
use serde_json::{Value, json};

use super::{load::Member, member_sample_dir, notices, records};

/// The member that controls at random on the sample's last day, and receives the declarations.
pub(super) const BRAZIL: &str = "br-rfb";

const ARRIVALS_FILE: &str = "arrivals.jsonl";

/// Whether a local network has the files of the example.
pub fn has_example(network: &Path) -> bool {
    member_sample_dir(network, BRAZIL).join(ARRIVALS_FILE).exists()
}

/// Files Brazil's random controls, and writes the files that the example uses. Does nothing if the
/// network lacks Uruguay or Brazil.
pub(super) async fn prepare(members: &[Member]) -> anyhow::Result<()> {
    let find = |id: &str| members.iter().find(|it| it.id == id);
    let Some((uruguay, brazil)) = find("uy-dna").zip(find(BRAZIL)) else { return Ok(()) };
    let [results, later_results] = brazil.sample.operation();
    write(brazil, "random-controls.jsonl", &results)?;
    let documents = results.iter().map(String::as_str);
    records::file_records(&brazil.staff.inspector, ControlResult, documents).await?;

    // These controls follow all training data, so they can confirm a model. The start of the day is
    // the only time of today that is never in the future.
    let start_of_today = format!("{}T00:00:00Z", brazil.date_from_today(0));
    let move_to_today = |text: &String| {
        let mut result: Value = serde_json::from_str(text)?;
        result["controlled"] = start_of_today.as_str().into();
        result["entered"] = start_of_today.as_str().into();
        anyhow::Ok(result.to_string())
    };
    let today = later_results.iter().map(move_to_today).collect::<anyhow::Result<Vec<_>>>()?;
    write(brazil, "today.jsonl", &today)?;

    let truck = json!([{ "plate": "QZT 4471", "country": "UY" }]);
    let mut seizure = notices::seizure(uruguay, brazil, &notices::cocaine())?;
    seizure["reference"] = "SAMPLE-1/CR-TRUCK".into();
    seizure["vehicles"] = truck.clone();
    if let Some(fields) = seizure.as_object_mut() {
        fields.retain(|name, _| name != "operators" && name != "identifiers");
    }
    write(uruguay, "seizure.json", &[seizure.to_string()])?;
    let operator = |role: &str, member: &Member| {
        let company = &member.sample.companies(0)[2];
        json!({ "role": role, "scheme": company.scheme, "value": company.identifier })
    };
    let next = json!({
        "reference": "SAMPLE-1/DE-TRUCK",
        "accepted": format!("{}T09:15:00-03:00", brazil.date_from_today(0)),
        "place": "BRLVB",
        "direction": "import",
        "transport_mode": "3",
        "operators": [operator("exporter", uruguay), operator("declarant", brazil)],
        "vehicles": truck,
        "route": { "departure": "UY", "destination": "BR" },
        "hs_edition": "2022",
        "lines": [{
            "line": 1,
            "hs": "100630",
            "origin": "UY",
            "net_mass": "24000",
            "value": { "amount": "14400", "currency": "USD" },
        }],
    });
    write(brazil, "truck.json", &[next.to_string()])?;
    write(brazil, ARRIVALS_FILE, &Vec::from_iter(brazil.sample.arrivals()))
}

fn write(member: &Member, name: &str, documents: &[String]) -> anyhow::Result<()> {
    let path = member.folder.join(name);
    fs::write(&path, documents.join("\n") + "\n")
        .with_context(|| format!("cannot write {}", path.display()))
}
