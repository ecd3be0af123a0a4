//! The node's warnings about a model's training data.

use precinto_analytics::classifier::AnyCard;
use precinto_client::{
    Client,
    types::{ModelHealth, ModelWarning},
};

use super::registry::Registered;
use crate::output::{self, loading::CONTROL_RESULTS};

/// Returns the health of a risk model that is not withdrawn. If the node refuses, a notice says why.
pub(crate) async fn of(client: &Client, model: &Registered) -> anyhow::Result<Option<ModelHealth>> {
    if model.status == "withdrawn" || matches!(model.card, AnyCard::Classifier(_)) {
        return Ok(None);
    }
    match CONTROL_RESULTS.when_loaded(client, || client.model_health(&model.id)).await {
        Ok(health) => Ok(Some(health)),
        Err(error) if error.code().is_some() => {
            let name = model.card.reference();
            output::notice(format_args!(
                "The node cannot check whether the training data of {name} is still covered: {error}"
            ));
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}

/// Prints warnings on standard error.
pub(crate) fn warn(warnings: &[ModelWarning]) {
    for ModelWarning { code, message, .. } in warnings {
        output::notice(format_args!("warning: {message} [{code}]"));
    }
}
