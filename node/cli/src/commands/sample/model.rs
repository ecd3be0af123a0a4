//! The risk models of the demo data.

use anyhow::{Context, bail};
use precinto_client::types::{TrainingOptions, TrainingStatus};

use super::load::{Member, poll};

/// Number of members that start with a model: Uruguay and Brazil in the development network. Each
/// model makes the startup slower.
pub(super) const MEMBERS_WITH_MODEL: usize = 2;

/// Trains a candidate model on the member's node. The model is named `demo`, so that a user's first
/// model becomes `risk/1`.
pub(super) async fn train(member: &Member) -> anyhow::Result<()> {
    let analyst = &member.staff.analyst;
    let mut options = TrainingOptions::default();
    // Few trees and a high learning rate keep the startup short.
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
