//! The risk models of the demo data.

use anyhow::{Context, bail};
use precinto_client::types::{TrainingOptions, TrainingStatus};

use super::load::{Member, poll};

/// Number of members that start with a model: Uruguay and Brazil in the development network. Each
/// lengthens the start.
pub(super) const MEMBERS: usize = 2;

/// Has the member's node train a candidate. Its name leaves `risk/1` to the first model that a user
/// trains.
pub(super) async fn train(member: &Member) -> anyhow::Result<()> {
    let analyst = &member.staff.analyst;
    let mut options = TrainingOptions::default();
    // Few trees with large steps keep the start short.
    options.name = Some("demo".into());
    options.trees = Some(20);
    options.learning_rate = Some(0.25);
    analyst.start_training(&options).await?;
    poll("the training of the sample model", async || {
        let job = analyst.training_job().await?.context("the node has restarted")?;
        if let Some(error) = job.error {
            bail!("{} [{}]", error.message, error.code);
        }
        Ok((job.status != TrainingStatus::Running).then_some(()))
    })
    .await
}
