//! The risk models that the member uses or has used, on which the test of a new model depends.

use std::collections::BTreeSet;

use precinto_analytics::{
    Candidate, External, ModelDescription, TrainingSet, card::Card, classifier::AnyCard,
};
use precinto_client::Client;
use precinto_protocol::records::ModelStatus;

use super::registry::{self, RegisteredModel};
use crate::{exit::Failure, output};

/// Maximum number of models whose selections are scored again.
const MAX_SELECTORS: usize = 3;

/// The active and the retired models, and the external ones that are not withdrawn, the newest
/// first.
pub(crate) struct UsedModels(Vec<RegisteredModel>);

impl UsedModels {
    pub(crate) async fn fetch(client: &Client) -> anyhow::Result<UsedModels> {
        let mut models = match registry::fetch_all(client).await {
            // A `Failure` means that the network has no registry.
            Err(error) if error.is::<Failure>() => Vec::new(),
            models => models?,
        };
        let statuses = [ModelStatus::Active, ModelStatus::Retired];
        models.retain(|model| match model.card {
            AnyCard::External(_) => model.status != "withdrawn",
            _ => statuses.iter().any(|it| model.status == it.name()),
        });
        Ok(UsedModels(models))
    }

    fn with_cards(&self) -> impl Iterator<Item = (&RegisteredModel, &Card)> {
        self.0.iter().filter_map(|model| match &model.card {
            AnyCard::Risk(card) => Some((model, &**card)),
            _ => None,
        })
    }

    pub(super) fn cards(&self) -> Vec<Card> {
        self.with_cards().map(|(_, card)| card.clone()).collect()
    }

    /// Supplies a training set with the models that selected its test cases.
    pub(super) async fn supply(
        &self,
        client: &Client,
        set: TrainingSet,
    ) -> anyhow::Result<TrainingSet> {
        let selectors = self.selectors(client, &set.selecting_models()).await?;
        Ok(set.with_selectors(selectors))
    }

    /// Loads the models with these `names`. The active model stands in for an unknown one.
    pub(crate) async fn selectors(
        &self,
        client: &Client,
        names: &BTreeSet<Option<String>>,
    ) -> anyhow::Result<Vec<Candidate>> {
        let is_named = |card: &Card| names.contains(&Some(card.reference.clone()));
        let has_unknown = self.with_cards().filter(|it| is_named(it.1)).count() < names.len();
        let named = self.with_cards().filter(|(model, card)| {
            is_named(card) || has_unknown && model.status == ModelStatus::Active.name()
        });
        let mut selectors: Vec<Candidate> = Vec::new();
        for (model, card) in named.take(MAX_SELECTORS) {
            // A lost file must not prevent the training that replaces its model.
            match model.fetch(client, &card.file, true).await {
                Ok(file) => {
                    selectors.push(ModelDescription::BuiltIn(Box::new(card.clone())).load(&file)?)
                }
                Err(error) => output::notice(format_args!(
                    "warning: the random controls without a score of {} are not checked: {error:#}",
                    card.reference
                )),
            }
        }
        for model in &self.0 {
            if let AnyCard::External(card) = &model.card
                && names.contains(&Some(card.reference.clone()))
            {
                selectors.push(Candidate::External(External::selector(&card.reference)));
            }
        }
        Ok(selectors)
    }
}
