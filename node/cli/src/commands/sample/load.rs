//! Loads the demo data for `network run --samples` through the API. The members are loaded
//! concurrently.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, ensure};
use futures::future::try_join_all;
use precinto_client::{Client, ClientError};
use precinto_protocol::{aeo::Date, genesis::Genesis, registry::Node};
use precinto_sample::{Options, Sample, write_demo};
use tokio::time::{Instant, sleep};

use super::{
    agreements, documents, logins, logins::Staff, member_sample_dir, model, notices, operators,
    records, sample_failure, story, tables, today,
};
use crate::{output, target::Target};

/// [`poll`] gives up after this time.
const STEP_TIMEOUT: Duration = Duration::from_secs(300);

/// Pause between two attempts.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The text of the file that says what the samples are.
const ABOUT: &str = "All data in this directory is synthetic. It describes no real firm, vehicle, person or control.\n\
    Its fraud was planted for a model to find, so a model's figures on it predict nothing about real data.\n";

/// A member whose data is being loaded.
pub(super) struct Member {
    pub(super) id: String,
    /// The built-in `officer` account at the member's first node.
    pub(super) target: Target,
    pub(super) staff: Staff,
    pub(super) sample: Sample,
    /// Directory with the files of `sample`.
    pub(super) folder: PathBuf,
    /// The day on which the data is loaded. All dates in the demo data are relative to it.
    today: Date,
}

impl Member {
    /// Returns the date that is `days` days from today. A negative value gives a past date.
    pub(super) fn date_from_today(&self, days: i32) -> String {
        Date(self.today.0.saturating_add_signed(days)).to_string()
    }
}

/// Loads the demo data into a new network whose nodes are ready, and waits until all nodes have the
/// data. Skips any data that needs a contract or a member that the network does not have.
///
/// # Errors
/// If a file cannot be written, a node refuses a request, or replication does not finish in time.
pub async fn load(genesis: &Genesis, nodes: &[Node], dir: &Path) -> anyhow::Result<()> {
    let start_time = Instant::now();
    output::line(format_args!("Loading the sample data, which is synthetic"));
    let has_contract = |name: &str| genesis.contracts.iter().any(|it| it.name == name);
    let is_members_first_node = |node: &&Node| {
        nodes.iter().find(|it| it.member == node.member).is_some_and(|it| it.id == node.id)
    };
    let members = nodes.iter().filter(is_members_first_node).map(|node| prepare_member(dir, node));
    let members = &try_join_all(members).await?;
    logins::write(dir, members.iter().flat_map(|it| &it.staff.logins))?;
    let clients = nodes.iter().map(|node| Target::for_node(dir, node.id)?.client());
    let clients = &clients.collect::<anyhow::Result<Vec<_>>>()?;

    // Create the agreements before the records. A later agreement could change what a partner may
    // see of a record, and the record would then be delivered again.
    if has_contract("agreements") {
        agreements::create_sharing_agreements(members)
            .await
            .context("failed to load the sample agreements")?;
    }
    if has_contract("aeo") {
        agreements::create_arrangements(members)
            .await
            .context("failed to load the sample arrangements")?;
    }
    if has_contract("reference-tables") {
        tables::publish(members).await.context("failed to load the sample tables")?;
    }
    let load_member = async |member: &Member| {
        if has_contract("aeo") {
            operators::load(member, has_contract("aeo-details")).await?;
        }
        if has_contract("documents") {
            documents::issue(member, dir, has_contract("document-details")).await?;
        }
        if has_contract("reference-data") {
            records::file_images(member).await?;
        }
        match has_contract("control-results") {
            true => records::file_controls(member).await.map(Some),
            false => Ok(None),
        }
    };
    let duplicate_result_ids = try_join_all(members.iter().map(async |member| {
        let error_context = || format!("failed to load the sample data of {}", member.id);
        load_member(member).await.with_context(error_context)
    }))
    .await?;
    if has_contract("control-results") {
        story::prepare(members).await.context("failed to load the data of the example")?;
    }

    wait_for_replication(clients).await?;
    wait_for_delivery(members).await?;
    // Each member has filed one duplicate control result, to demonstrate a withdrawal. Withdraw it
    // only after delivery, so that its page in the explorer lists the partners that received it.
    let duplicates = members.iter().zip(&duplicate_result_ids);
    try_join_all(
        duplicates
            .filter_map(|(member, id)| Some(records::withdraw_duplicate(member, id.as_ref()?))),
    )
    .await?;
    if has_contract("models") && has_contract("control-results") {
        wait_for_replication(clients).await?;
        let training = members.iter().take(model::MEMBERS_WITH_MODEL).map(model::train);
        try_join_all(training).await.context("failed to train the sample models")?;
    }
    if has_contract("aeo") {
        wait_for_replication(clients).await?;
        try_join_all(members.iter().map(notices::dismiss_history))
            .await
            .context("failed to dismiss the notices of the sample history")?;
        notices::record_news(members, has_contract("control-results"))
            .await
            .context("failed to load today's sample events")?;
        wait_for_replication(clients).await?;
        wait_for_delivery(members).await?;
    }
    try_join_all(members.iter().map(|it| it.staff.log_out())).await?;
    wait_for_replication(clients).await?;
    let samples = dir.join("samples");
    fs::write(samples.join("README.txt"), ABOUT).context("cannot describe the sample data")?;
    let seconds = start_time.elapsed().as_secs_f64();
    output::line(format_args!("Loaded the sample data of {} in {seconds:.1} s", samples.display()));
    Ok(())
}

/// Writes the sample files of a node's member, and creates its accounts.
async fn prepare_member(dir: &Path, node: &Node) -> anyhow::Result<Member> {
    let id = node.member.clone();
    let today = today();
    let options = Options {
        seed: 1,
        member: id.clone(),
        from: Date(today.0.saturating_sub(365)),
        until: today,
        declarations: 50_000,
        control_results: 1_000,
        images: 24,
    };
    let folder = member_sample_dir(dir, &id);
    let output_dir = folder.clone();
    let has_operation = id == story::BRAZIL;
    let write_task = tokio::task::spawn_blocking(move || {
        let sample = Sample::new(options)?.with_conveyances();
        let sample = if has_operation { sample.with_operation() } else { sample };
        write_demo(&sample, &output_dir).map(|_| sample)
    });
    let staff = Staff::create(dir, node).await;
    let staff = staff.with_context(|| format!("failed to create the sample accounts of {id}"))?;
    let sample = write_task.await?.map_err(sample_failure)?;
    Ok(Member { id, target: Target::for_node(dir, node.id)?, staff, sample, folder, today })
}

/// Waits until every member has the records that its partners share with it.
async fn wait_for_delivery(members: &[Member]) -> anyhow::Result<()> {
    for member in members {
        poll("the delivery of the sample records", async || {
            let partners = member.staff.officer.exchange().await?.partners;
            // Delivery is complete when no record remains to be sent or received.
            Ok(partners.iter().all(|it| it.total.owed + it.total.lacking == 0).then_some(()))
        })
        .await?;
    }
    Ok(())
}

/// Waits until every node has reached the highest height that any node has now.
async fn wait_for_replication(nodes: &[Client]) -> anyhow::Result<()> {
    let heights = async || {
        let statuses = try_join_all(nodes.iter().map(Client::status)).await?;
        anyhow::Ok(statuses.into_iter().map(|it| it.as_of.height))
    };
    let highest = heights().await?.max();
    let is_replicated = async || Ok((heights().await?.min() >= highest).then_some(()));
    poll("the replication of the ledger", is_replicated).await
}

/// Repeats an idempotent `attempt` until it returns a value or a permanent error. `description`
/// appears in the timeout error.
pub(super) async fn poll<T>(
    description: &str,
    attempt: impl AsyncFn() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    let deadline = Instant::now() + STEP_TIMEOUT;
    loop {
        match attempt().await {
            Ok(Some(value)) => return Ok(value),
            Err(error) if !error.downcast_ref().is_some_and(ClientError::retryable) => {
                return Err(error);
            }
            _ => ensure!(
                Instant::now() < deadline,
                "{description} did not finish within {STEP_TIMEOUT:?}: see the node.log of each node"
            ),
        }
        sleep(POLL_INTERVAL).await;
    }
}
