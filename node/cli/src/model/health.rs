//! The node's warnings about a model's training data, and the wait for the node's rates.

use std::{
    sync::Once,
    time::{Duration, Instant},
};

use precinto_analytics::classifier::AnyCard;
use precinto_client::{
    Client, ClientError,
    types::{ModelHealth, ModelWarning},
};

use super::registry::Registered;
use crate::output;

/// Longest wait for a node that reads its results after a start.
const PATIENCE: Duration = Duration::from_secs(30 * 60);

const PAUSE: Duration = Duration::from_secs(1);

/// Repeats a request while the node responds with `rates-loading`.
pub(crate) async fn when_loaded<T, F>(request: impl Fn() -> F) -> Result<T, ClientError>
where
    F: Future<Output = Result<T, ClientError>>,
{
    static NOTICE: Once = Once::new();
    let start = Instant::now();
    loop {
        match request().await {
            Err(error) if error.code() == Some("rates-loading") && start.elapsed() < PATIENCE => {
                NOTICE.call_once(|| {
                    output::notice(format_args!("The node is reading its control results; waiting"))
                });
                tokio::time::sleep(PAUSE).await;
            }
            outcome => return outcome,
        }
    }
}

/// Returns the health of a risk model that is not withdrawn. If the node refuses, a notice says why.
pub(crate) async fn of(client: &Client, model: &Registered) -> anyhow::Result<Option<ModelHealth>> {
    if model.status == "withdrawn" || matches!(model.card, AnyCard::Classifier(_)) {
        return Ok(None);
    }
    match when_loaded(|| client.model_health(&model.id)).await {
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
