//! Federated classifiers, which several members train together in one *run*. Checks and prints the
//! participants of a run, and the agreement that approves it.

use anyhow::{Context, bail, ensure};
use precinto_analytics::classifier::Federation;
use precinto_client::Client;
use precinto_protocol::proof::trace::TrainingRecord;
use precinto_wire::additions;

use super::data::Changes;
use crate::{
    exit::Failure,
    output::{self, Table, plain, received::Receive},
};

const IN_FORCE: &str = "in-force";

/// Returns the status of the agreement that approves `run`, as the node reports it. Returns
/// `no-agreement` if the agreement has a different plan or different parties.
pub(super) async fn status(client: &Client, run: &Federation) -> anyhow::Result<String> {
    let agreement = client.agreement(&run.agreement).keep_json().await?;
    let parties = agreement.value.parties.iter().map(|it| &it.member);
    // Both `terms.text` and `run.plan` are digests of the run's plan.
    if agreement.value.terms.text.as_ref() != Some(&run.plan)
        || parties.ne(run.participants.iter().map(|it| &it.member))
    {
        return Ok("no-agreement".into());
    }
    let status = agreement.decode::<additions::Agreement>()?.among_all;
    status.context("the node does not report an agreement's status; upgrade the node")
}

/// Refuses to register the model unless all participants still approve its training run.
pub(super) async fn check_approved(client: &Client, run: &Federation) -> anyhow::Result<()> {
    let status = status(client, run).await?;
    let message = format!("nothing was registered: {}", describe_missing_approval(run, &status));
    let hint = format!("check `precinto agreement show {}`", run.agreement);
    ensure!(status == IN_FORCE, Failure::failed("agreement-ended", message, hint));
    Ok(())
}

/// Checks that `records` lists only scans of `member`, and exactly as many as that member declared
/// for the run. The list becomes the model's manifest. If a scan were missing from it, a proof
/// could wrongly show that the model was not trained on that scan.
pub(super) fn check_manifest(
    run: &Federation,
    member: &str,
    records: &[TrainingRecord],
) -> anyhow::Result<()> {
    if let Some(other) = records.iter().find(|it| it.owner != member) {
        bail!("has scans of {}; each participant registers its own directory", other.owner);
    }
    let declared_count =
        run.participants.iter().find(|it| it.member == member).map_or(0, |it| it.scans);
    let listed_count = records.len() as u64;
    ensure!(
        listed_count == declared_count,
        "has {listed_count} scans, but {member} contributed {declared_count}"
    );
    Ok(())
}

fn describe_missing_approval(run: &Federation, status: &str) -> String {
    let cause = match status {
        "no-agreement" => "is about another plan or other participants",
        "agreement-suspended" => "is suspended",
        "agreement-ended" => "has expired, or was left or replaced",
        _ => "is not in force among all participants",
    };
    plain(&format!("the run's agreement {} {cause}", run.agreement))
}

/// Prints each participant's contribution.
pub(super) fn print(run: &Federation) {
    let secure = if run.secure_aggregation { "with" } else { "without" };
    output::line(format_args!(
        "\nFederated run {}, {secure} secure aggregation. Training data, as each participant declared:",
        plain(&run.agreement)
    ));
    let mut table = Table::new(["PARTICIPANT", "SCANS", "IMAGES", "IMAGES BY LABEL"]);
    for participant in &run.participants {
        let labels: Vec<_> = participant
            .labels
            .iter()
            .map(|label| format!("{} {}", label.label, label.train))
            .collect();
        table.row([
            participant.member.clone(),
            participant.scans.to_string(),
            participant.images.to_string(),
            labels.join(", "),
        ]);
    }
    output::table(&table);
}

/// Prints the changes to the member's own scans. The node does not know which scans the `partners`
/// contributed.
pub(super) fn print_changes(own_changes: Option<Changes>, partners: &[String]) {
    if let Some(Changes { unusable, corrected }) = own_changes {
        output::line(format_args!(
            "Own scans since then: {unusable} withdrawn or expired, {corrected} corrected."
        ));
    }
    let partners = partners.join(", ");
    output::line(format_args!("Scans of {partners} since then: unknown. Ask each partner."));
}

/// Warns if the run's agreement is no longer in force.
pub(super) fn print_status(run: &Federation, status: &str) {
    if status != IN_FORCE {
        output::line(format_args!("warning: {}.", describe_missing_approval(run, status)));
    }
}
