//! Delivers webhooks to the example receiver from the documentation.

use std::{
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use precinto_client::types::{CertifyRequest, ChangeRequest, WebhookFilter};
use precinto_cluster_tests::{Network, eventually};

use crate::founding::localhost_port;

const WAIT: Option<Duration> = Some(precinto_cluster_tests::WAIT);

/// Brazil's node sends the webhooks, and Uruguay's node makes the changes.
const WEBHOOK_NODE: u64 = 2;
const WRITER_NODE: u64 = 1;

/// Time limit for a delivery. It exceeds the longest pause between two attempts.
const WITHIN: Duration = Duration::from_secs(90);

const RECEIVER: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/webhook-receiver/receiver.py");

/// The example receiver; ends with the test.
pub(crate) struct Receiver {
    process: Child,
    output: PathBuf,
}

impl Receiver {
    pub(crate) fn start(port: u16, secret: &str, output: &Path) -> Receiver {
        let file = std::fs::File::options().create(true).append(true).open(output).unwrap();
        let process = Command::new("python3")
            .args([RECEIVER, &port.to_string(), secret])
            .stdout(Stdio::from(file))
            .spawn()
            .expect("python3 is installed by the set-up script");
        Receiver { process, output: output.into() }
    }

    /// Waits until the accepted events are those of the authorizations with these numbers.
    pub(crate) async fn await_numbers(&self, numbers: &[&str]) {
        let have_arrived = || self.events().iter().map(|it| &it.1).eq(numbers).then_some(());
        eventually("the events arrive", WITHIN, async || have_arrived()).await;
    }

    /// Returns the topic and number of every accepted event.
    fn events(&self) -> Vec<(String, String)> {
        let text = std::fs::read_to_string(&self.output).unwrap_or_default();
        let event = |line: &str| {
            let event: serde_json::Value = serde_json::from_str(line).ok()?;
            let number = event["transition"]["authorization"]["number"].as_str()?;
            Some((event["topic"].as_str()?.to_owned(), number.to_owned()))
        };
        text.lines().filter_map(event).collect()
    }
}

impl Drop for Receiver {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

async fn certify(network: &Network) {
    let request = CertifyRequest {
        scheme: "uy-rut".into(),
        identifier: "214033020011".into(),
        number: "UY-1".into(),
        types: vec!["AEOC".into()],
        roles: vec!["importer".into()],
        valid_from: "2026-01-01".into(),
        ..CertifyRequest::default()
    };
    network.client(WRITER_NODE).aeo_certify(&request, WAIT).await.unwrap();
}

async fn change(network: &Network, suspend: bool) {
    let request = ChangeRequest {
        scheme: "uy-rut".into(),
        identifier: "214033020011".into(),
        number: "UY-1".into(),
        class: "examination".into(),
        ..ChangeRequest::default()
    };
    let client = network.client(WRITER_NODE);
    match suspend {
        true => client.aeo_suspend(&request, WAIT).await.unwrap(),
        false => client.aeo_reinstate(&request, WAIT).await.unwrap(),
    };
}

#[tokio::test]
async fn a_national_system_is_told_what_happened_while_it_and_the_node_were_down() {
    let mut network = Network::start_voters().await;
    let port = localhost_port();
    let url = format!("http://127.0.0.1:{port}/");
    let admin = network.node(WEBHOOK_NODE).client("admin");
    let topics = ["aeo.suspended", "aeo.reinstated"].map(String::from).into();
    let filter = WebhookFilter { topics, received: false };
    let webhook = admin.add_webhook(&url, &filter, None).await.unwrap();
    let output = network.root().join("received");

    certify(&network).await;
    change(&network, true).await;
    let failing = || async { admin.webhooks().await.ok()?.webhooks[0].problem.clone() };
    eventually("the receiver that is down is noticed", WITHIN, failing).await;
    network.kill(WEBHOOK_NODE);
    change(&network, false).await;
    network.boot(WEBHOOK_NODE);
    network.ready(&[WEBHOOK_NODE]).await;

    let receiver = Receiver::start(port, &webhook.secret, &output);
    let both = ["aeo.suspended", "aeo.reinstated"].map(|topic| (topic.into(), "UY-1".into()));
    eventually("what it missed arrives", WITHIN, async || {
        (receiver.events() == both).then_some(())
    })
    .await;
    drop(receiver);

    // A receiver with the wrong secret accepts nothing.
    let stranger = network.root().join("stranger");
    let wrong = Receiver::start(port, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", &stranger);
    change(&network, true).await;
    let refused = || async {
        let problem = admin.webhooks().await.ok()?.webhooks[0].problem.clone()?;
        problem.contains("401").then_some(())
    };
    eventually("the refusal is told", WITHIN, refused).await;
    assert!(wrong.events().is_empty());
}
