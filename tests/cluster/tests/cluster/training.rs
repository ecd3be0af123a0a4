//! Training at the node, and reasons for activations: steps of the scenarios in `models`,
//! `channels` and `tls`.

use std::{fs, path::PathBuf};

use precinto_client::{
    AuditKind, Client,
    types::{AuditFilter, TrainingJob, TrainingOptions, TrainingStatus},
};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually};

use crate::commands::json;

/// Returns the latest job once it fulfils a condition.
async fn job(client: &Client, is_reached: impl Fn(&TrainingJob) -> bool) -> TrainingJob {
    let reached = async || client.training_job().await.unwrap().filter(&is_reached);
    eventually("the training job", PATIENCE, reached).await
}

async fn ended(client: &Client) -> TrainingJob {
    job(client, |it| it.status != TrainingStatus::Running).await
}

/// Runs a job that lacks data, and returns the code of its error.
pub(crate) async fn failure(analyst: &Client) -> String {
    analyst.start_training(&TrainingOptions::default()).await.unwrap();
    let job = ended(analyst).await;
    assert_eq!((job.status, job.model), (TrainingStatus::Failed, None));
    job.error.unwrap().code
}

/// Returns the routes that the audit trail of node 1 has for an account.
pub(crate) async fn audited_routes(network: &Network, account: &str) -> Vec<String> {
    let filter = AuditFilter { account: Some(account.into()), ..AuditFilter::default() };
    let trail = network.node(1).client("auditor").audit(AuditKind::Reads, &filter).await;
    trail.unwrap().entries.into_iter().map(|it| it.route).collect()
}

fn options(name: &str, trees: usize, depth: usize) -> TrainingOptions {
    let mut options = TrainingOptions::default();
    options.name = Some(name.into());
    options.trees = Some(trees);
    options.depth = Some(depth);
    options
}

pub(crate) async fn a_job_acts_as_its_analyst(network: &Network) {
    let node = network.node(1);
    let password = "a long and rare password";
    let roles = ["analyst", "supervisor"].map(String::from);
    node.client("admin").add_user("dora", &roles, Some(password)).await.unwrap();
    let log_in = async || {
        let session = Client::anonymous(node.url()).unwrap().log_in("dora", password).await;
        Client::new(node.url(), &session.unwrap().token).unwrap()
    };
    let dora = log_in().await;
    dora.start_training(&options("-job", 4, 2)).await.unwrap();
    dora.log_out().await.unwrap();
    let job = ended(&node.client("supervisor")).await;
    assert_eq!((job.model.as_deref(), &*job.started_by), (Some("-job/1"), "dora"), "{job:?}");
    assert_eq!((job.status, &*job.step), (TrainingStatus::Done, "registering"));
    assert!(audited_routes(network, "dora").await.contains(&"GET /v1/analytics/results".into()));

    let shown = json(network, &["--at", "uy-dna", "model", "show", "--", "-job/1"]);
    assert_eq!(shown["card"]["parameters"]["depth"], 2);
    let own = log_in().await.activate_model(shown["id"].as_str().unwrap(), Some(WAIT)).await;
    assert_eq!(own.unwrap_err().code(), Some("same-person"));
}

/// Starts a long job at node 1, and returns the directory of its process in `/proc`.
async fn long_job(network: &Network) -> PathBuf {
    let analyst = network.node(1).client("analyst");
    analyst.start_training(&options("long", 2_000, 10)).await.unwrap();
    let running =
        job(&analyst, |it| it.step == "training" && it.total.is_some() || it.error.is_some()).await;
    assert_eq!(running.error, None);
    let node = network.node(1).pid().unwrap().to_string();
    let processes = fs::read_dir("/proc").unwrap().map(|it| it.unwrap().path());
    let mut children = processes.filter(|it| stat(it).get(1) == Some(&node));
    let is_job =
        |it: &PathBuf| fs::read_to_string(it.join("cmdline")).is_ok_and(|it| it.contains("train"));
    children.find(is_job).unwrap()
}

/// Returns the fields of a process's `stat` after its name: state, parent, and so on. Empty if the
/// process is gone.
fn stat(process: &std::path::Path) -> Vec<String> {
    let text = fs::read_to_string(process.join("stat")).unwrap_or_default();
    text.rsplit(')').next().unwrap().split_whitespace().map(String::from).collect()
}

pub(crate) async fn a_job_runs_alone_at_low_priority_until_it_is_cancelled(network: &Network) {
    let process = long_job(network).await;
    let analyst = network.node(1).client("analyst");
    let nice = |process: &std::path::Path| stat(process)[16].parse::<i32>().unwrap();
    assert_eq!(nice(&process), (nice("/proc/self".as_ref()) + 10).min(19));
    let second = analyst.start_training(&TrainingOptions::default()).await;
    assert_eq!(second.unwrap_err().code(), Some("training-running"));
    assert_eq!(analyst.cancel_training().await.unwrap().unwrap().status, TrainingStatus::Cancelled);
    assert!(!process.exists());
}

/// Kills node 1.
pub(crate) async fn a_job_ends_with_its_node(network: &mut Network) {
    let process = long_job(network).await;
    network.kill(1);
    let is_gone = async || stat(&process).first().is_none_or(|state| state == "Z").then_some(());
    eventually("the end of the job's process", PATIENCE, is_gone).await;
}

/// Checks the reason of the first activation of `risk/1` at a node of its member, and at a
/// partner's.
pub(crate) async fn only_the_member_reads(
    network: &Network,
    [own, partner]: [u64; 2],
    reason: &str,
) {
    let shown = json(network, &["--at", &own.to_string(), "model", "show", "risk/1"]);
    assert_eq!(
        (shown["history"][0].get("reason"), &shown["history"][1]["reason"]),
        (None, &reason.into())
    );
    network.reached(partner, network.status(own).await.as_of.height).await;
    let id = shown["history"][1]["transaction"].as_str().unwrap().parse().unwrap();
    let call = network.client(partner).transaction(id).await.unwrap().call.unwrap();
    let plain: String = reason.bytes().map(|it| format!("{it:02x}")).collect();
    assert!(call.args.len() > plain.len() && !call.args.contains(&plain), "{call:?}");
}
