//! The node's warnings about a model's performance and its training data.

use precinto_analytics::{OUTDATED_STAND_IN, card::Warning, classifier::AnyCard};
use precinto_client::{
    Client,
    types::{ModelHealth, ModelStanding, ModelWarning},
};

use super::registry::RegisteredModel;
use crate::output::{self, loading::CONTROL_RESULTS};

/// Fetches a model's health. Returns `None` for a withdrawn model or an image classifier. If the
/// node refuses the request, prints the reason and returns `None`.
pub(crate) async fn fetch(
    client: &Client,
    model: &RegisteredModel,
) -> anyhow::Result<Option<ModelHealth>> {
    if model.status == "withdrawn" || matches!(model.card, AnyCard::Classifier(_)) {
        return Ok(None);
    }
    match CONTROL_RESULTS.when_loaded(client, || client.model_health(&model.id)).await {
        Ok(health) => Ok(Some(health)),
        Err(error) if error.code().is_some() => {
            let name = model.card.reference();
            output::notice(format_args!(
                "The node cannot check whether {name} still works, and whether its training data is still covered: {error}"
            ));
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}

/// Returns a card as people should read it: without the verdict of its test, if the node says that
/// the test is inconclusive.
pub(super) fn corrected(card: &AnyCard, health: Option<&ModelHealth>) -> AnyCard {
    let mut card = card.clone();
    let correction =
        health.and_then(|it| it.warnings.iter().find(|it| it.code == OUTDATED_STAND_IN));
    if let (AnyCard::Risk(card), Some(warning)) = (&mut card, correction) {
        card.mark_inconclusive(Warning::new(OUTDATED_STAND_IN, &warning.message));
    }
    card
}

/// Prints warnings on standard error.
pub(crate) fn warn(warnings: &[ModelWarning]) {
    for ModelWarning { code, message, .. } in warnings {
        output::notice(format_args!("warning: {message} [{code}]"));
    }
}

/// Prints a note on standard error if the model's performance cannot be assessed yet.
pub(crate) fn warn_if_inconclusive(assessment: Option<&ModelStanding>) {
    if let Some(assessment) =
        assessment.filter(|assessment| ["too-few-cases", "pending"].contains(&&*assessment.verdict))
    {
        output::notice(format_args!("{}", assessment.summary));
    }
}

/// Prints a model's warnings on standard error, with a note if its performance cannot be assessed
/// yet.
pub(super) fn report(health: Option<&ModelHealth>) {
    if let Some(health) = health {
        warn(&health.warnings);
        warn_if_inconclusive(health.since_training.as_ref());
    }
}
