//! Writes that name the version that they follow, and documents that repeat an earlier version.
//!
//! The scenarios run on the networks of other tests.

use precinto_client::{
    Client,
    types::{BatchMode, Filing, FilingOptions},
};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually};
use serde_json::{Value, value::to_raw_value};

use crate::{
    commands::run,
    documents,
    exchange::{TYPE, finding},
};

async fn file(client: &Client, remarks: &str, follows: Option<u32>) -> Filing {
    let options = FilingOptions::new(BatchMode::Strict, vec![follows]);
    let documents = [finding("FOLLOWS-1", remarks)];
    client.file_records_with(TYPE, &documents, &options, Some(WAIT)).await.unwrap().remove(0).filing
}

/// Returns the error code, or else the outcome.
fn result(filing: &Filing) -> &str {
    filing.error.as_ref().map_or(&filing.outcome, |it| &it.code)
}

pub(crate) async fn only_one_of_two_concurrent_writes_succeeds(network: &Network) {
    let client = network.client(1);
    assert_eq!(result(&file(&client, "Unknown.", Some(1)).await), "not-newest");
    for (follows, one, other) in [(0, "A.", "B."), (1, "C.", "D.")] {
        let (one, other) =
            tokio::join!(file(&client, one, Some(follows)), file(&client, other, Some(follows)));
        let mut results = [result(&one), result(&other)];
        results.sort_unstable();
        assert_eq!(results, ["filed", "not-newest"]);
    }
    let id = file(&client, "Third.", Some(2)).await.id.unwrap();
    assert_eq!(result(&file(&client, "Third.", Some(2)).await), "unchanged", "a retry");
    assert_eq!(result(&file(&client, "Fourth.", None).await), "filed");

    let third = documents::file(network, "third.json", finding("FOLLOWS-1", "Third.").get());
    let filing = ["record", "file", TYPE, &third];
    let withdrawal =
        ["--account", "supervisor", "record", "withdraw", TYPE, &id, "--reason", "mistake"];
    for (command, options, refusal) in [
        (&filing[..], &[][..], Some("earlier-version")),
        (&filing, &["--follows", "3"], Some("not-newest")),
        (&filing, &["--restore"], None),
        (&withdrawal, &["--follows", "4"], Some("not-newest")),
        (&withdrawal, &["--follows", "5"], None),
        (&filing, &["--restore"], Some("record-withdrawn")),
    ] {
        let output = run(network, &[command, options].concat());
        assert_eq!(output.status.success(), refusal.is_none(), "{output:?}");
        let printed = String::from_utf8_lossy(&output.stderr);
        assert!(refusal.is_none_or(|code| printed.contains(code)), "{printed}");
    }
}

pub(crate) async fn an_old_list_does_not_undo_a_new_name(network: &Network) {
    let client = network.client(1);
    let list = "number,types,roles,consent,publish,scheme,identifier,valid_from,valid_until,name,city,country\n\
                UY-NAME-1,AEOF,exporter,yes,no,uy-rut,214033020011,2026-01-01,,Lanas SA,Salto,UY\n";
    let list = documents::file(network, "names.csv", list);
    let import = async |options: &[&str]| {
        let output = run(network, &[&["aeo", "import", list.as_str()], options].concat());
        assert!(output.status.success(), "{output:?}");
        let found = client.find_records("aeo", &Default::default(), None, None).await.unwrap();
        serde_json::from_str::<Value>(found.records[0].record.as_ref().unwrap().get()).unwrap()
    };
    let mut record = import(&[]).await;
    record["names"][0]["name"] = "Lanas del Este SA".into();
    record["addresses"][0]["city"] = "Rocha".into();
    let renamed = [to_raw_value(&record).unwrap()];
    client.file_records("aeo", &renamed, BatchMode::Strict, Some(WAIT)).await.unwrap();
    assert_eq!(import(&[]).await, record);
    assert_eq!(import(&["--restore"]).await["names"][0]["name"], "Lanas SA");
}

/// Nodes 1 and 6 belong to one member, and only node 6 requires approval.
pub(crate) async fn an_approval_does_not_undo_a_change_at_another_node(network: &Network) {
    let first = network.client(1);
    let second = network.client(6);
    let chief = network.node(6).client("supervisor");
    let approve_at = async |node: u64, proposed: Filing| {
        let proposal = proposed.proposal.as_deref().unwrap_or_else(|| panic!("{proposed:?}"));
        let named = [(proposed.id.as_deref().unwrap(), proposal)];
        let supervisor = network.node(node).client("supervisor");
        supervisor.approve_records(TYPE, &named, Some(WAIT)).await.unwrap().results.remove(0)
    };
    assert_eq!(result(&file(&second, "First.", Some(0)).await), "proposed");
    let id = approve_at(1, file(&first, "First.", Some(0)).await).await.id.unwrap();
    let arrived = async |version: u32| {
        let document = async || second.record_version(TYPE, &id, None, version).await.ok()?.record;
        eventually("the version at the second node", PATIENCE, document).await
    };
    let approve = async |proposed| approve_at(6, proposed).await;
    arrived(1).await;
    let pending = chief.pending_records(TYPE, None).await.unwrap().pending;
    assert!(pending.iter().all(|it| it.id != id), "the equal proposal is done: {pending:?}");
    let proposed = file(&second, "Proposed.", Some(1)).await;
    let withdrawal = chief.withdraw_record_version(TYPE, &id, 1, "mistake", Some(WAIT)).await;
    assert_eq!(withdrawal.unwrap_err().code(), Some("pending-exists"), "{proposed:?}");
    approve_at(1, file(&first, "Second.", Some(1)).await).await;
    arrived(2).await;
    assert_eq!(result(&approve(proposed).await), "not-newest");
    assert_eq!(result(&file(&second, "First.", None).await), "earlier-version");
    assert_eq!(result(&approve(file(&second, "Proposed.", Some(2)).await).await), "filed");
}
