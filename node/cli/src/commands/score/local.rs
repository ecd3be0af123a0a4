//! Computes scores and features in the CLI itself, from control results that it downloads from the
//! node.

use std::path::Path;

use precinto_analytics::{
    Candidate, Consignment, DriftMonitor, FEATURE_VERSION, Feature, History, Input, Model, Period,
    VANISHED_FIELDS, Window,
    card::{Card, Warning},
    classifier::AnyCard,
    review, selecting_models,
};
use precinto_client::{
    Client,
    types::{DetailedScore, ModelHealth, ModelWarning},
};
use precinto_protocol::aeo::Date;
use precinto_records::{Declaration, Problem};

use super::{
    ScoreArgs, ScoreResults,
    outcome::{Outcome, to_fault},
};
use crate::{
    commands::model::used::UsedModels,
    commands::{
        model::{data, evaluate, health, read_model, registry, table},
        record::documents::Document,
    },
    exit::Failure,
    output::{
        self,
        progress::Progress,
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

/// A valid declaration.
struct ValidDeclaration<'a> {
    document: &'a Document,
    reference: String,
    consignment: Consignment,
    warnings: Vec<Problem>,
}

/// A model's card and health from the registry. Both are absent for a model file.
#[derive(Default)]
struct RegistryInfo {
    card: Option<Card>,
    health: Option<ModelHealth>,
}

/// Returns the valid declarations, and an [`Outcome`] with the errors of each invalid one.
fn validate<'a>(
    documents: &'a [Document],
    member: &str,
) -> (Vec<ValidDeclaration<'a>>, Vec<Outcome>) {
    let mut valid = Vec::new();
    let mut invalid = Vec::new();
    for document in documents {
        let declaration = Declaration::read(document.text.as_bytes());
        if !declaration.is_scorable() {
            invalid.push(Outcome::invalid(document, declaration));
            continue;
        }
        valid.push(ValidDeclaration {
            document,
            reference: declaration.reference().unwrap_or_default().into(),
            consignment: Consignment::of_declaration(&declaration.document, member),
            warnings: declaration.warnings,
        });
    }
    (valid, invalid)
}

impl ScoreArgs {
    pub(super) async fn score_locally(
        &self,
        client: &Client,
        documents: &[Document],
        json: bool,
    ) -> anyhow::Result<ScoreResults> {
        let (model, RegistryInfo { card, health }) = self.load_model(client, json).await?;
        let model_name = card.as_ref().map(|it| it.reference.clone());
        let training_end = card.as_ref().and_then(|it| Date::parse(&it.data.until));
        let member = client.status().await?.member;
        let (declarations, mut outcomes) = validate(documents, &member);
        let consignments: Vec<_> = declarations.iter().map(|it| &it.consignment).collect();
        let today = data::today()?;
        let first_day = consignments.iter().map(|it| it.day()).min().filter(|_| self.backtest);
        let first_month = model.window().first_month(first_day.unwrap_or(today));
        let (inputs, tables_and_aliases) =
            data::fetch_scoring_data(client, first_month, &consignments, json).await?;
        let mut progress = Progress::new("Scoring", Some(declarations.len()), !json);
        let mut score = |history: &History, indices: &[usize]| {
            let scorer = history.scorer(&model, &member);
            let indices = indices.iter().inspect(|_| progress.add(1));
            indices
                .map(|index| scorer.score(&model, consignments[*index], self.reasons))
                .collect::<Vec<_>>()
        };
        let scores = match self.backtest {
            true => History::new(tables_and_aliases.clone()).replay(
                inputs.iter().map(Input::history_entry),
                model.window(),
                &consignments,
                score,
            ),
            false => score(
                &data::history(&inputs, tables_and_aliases.clone()),
                &Vec::from_iter(0..consignments.len()),
            ),
        };
        drop(progress);
        let mut drift_monitor = DriftMonitor::default();
        scores.iter().for_each(|it| drift_monitor.add(&model, it));
        let mut warnings = drift_monitor.warnings(&model);
        if inputs.is_empty() && card.is_none() {
            warnings.extend(model.window().thinness_warning(0, 1));
        }
        let mut notices = Vec::new();
        if self.backtest && !consignments.is_empty() {
            let days = consignments.iter().map(|it| it.day());
            let period = Period { from: days.clone().min(), until: days.max() };
            let results: Vec<_> = inputs.iter().map(|it| it.result.clone()).collect();
            let own = inputs.iter().filter(|it| it.record.owner == member).map(|it| &it.result);
            let names = selecting_models(own);
            let mut models = vec![Candidate::BuiltIn(Box::new(model), card.map(Box::new))];
            if names.iter().any(|it| it.as_deref() != Some(models[0].name())) {
                models.extend(UsedModels::fetch(client).await?.selectors(client, &names).await?);
            }
            let review = review(
                &member,
                (&results, first_month, &tables_and_aliases),
                (&models[..1], &models),
                (period, today),
            );
            notices = evaluate::summary(&review);
            warnings.extend(review.warnings);
        }
        for (ValidDeclaration { document, reference, consignment, warnings }, score) in
            declarations.iter().zip(scores)
        {
            let mut score: DetailedScore = serde_json::from_value(serde_json::to_value(score)?)?;
            score.reference = Some(reference.clone());
            // `later_results` marks a score that used hindsight: control results that were not yet
            // known on the declaration's day. In a backtest, also set it if the model was trained
            // on controls of that day or later.
            score.later_results |=
                self.backtest && training_end.is_some_and(|it| it >= consignment.day());
            let mut outcome = Outcome::new(document, model_name.clone(), score);
            outcome.warnings = warnings.iter().cloned().map(to_fault).collect();
            outcomes.push(outcome);
        }
        let to_client_warning = |it: Warning| serde_json::from_value(serde_json::to_value(it)?);
        let mut warnings = warnings
            .into_iter()
            .map(to_client_warning)
            .collect::<Result<Vec<ModelWarning>, _>>()?;
        // These warnings concern today's window and the declarations that the node has scored.
        let applies = |it: &ModelWarning| {
            it.code != VANISHED_FIELDS && !(self.backtest && it.code == "thin-window")
        };
        warnings.extend(health.iter().flat_map(|it| it.warnings.clone()).filter(applies));
        Ok(ScoreResults {
            outcomes,
            warnings,
            performance_since_training: health.and_then(|it| it.since_training),
            notices,
            ..ScoreResults::default()
        })
    }

    async fn load_model(
        &self,
        client: &Client,
        json: bool,
    ) -> anyhow::Result<(Model, RegistryInfo)> {
        if let Some(file) = &self.model_file {
            if self.backtest {
                output::notice(format_args!(
                    "A model file has no card. Make sure that the model was trained only on controls before these declarations."
                ));
            }
            let model = read_model(file)?.1.with_default_window(Window::All).map_err(|error| {
                let message = format!("{}: {error}", file.display());
                Failure::failed("invalid-model", message, "score with the registered model")
            })?;
            if model.is_version_assumed() && model.feature_version() > 1 {
                output::notice(format_args!(
                    "The model file has no attribute precinto_feature_version, so the scores use feature version {}, \
                     and the results of all months.",
                    model.feature_version()
                ));
            }
            return Ok((model, RegistryInfo::default()));
        }
        let registered = registry::find(client, self.model.as_deref()).await?;
        let AnyCard::Risk(card) = &registered.card else {
            let message = "this model is an image classifier or an external model: it cannot score declarations";
            return Err(Failure::failed("invalid-model", message, "specify a risk model").into());
        };
        let model = Model::read(&registered.fetch(client, &card.file, json).await?)?;
        let health = health::fetch(client, &registered).await?;
        let model = model.with_card(card)?;
        Ok((model, RegistryInfo { card: Some(Card::clone(card)), health }))
    }
}

/// Returns the feature version and the window of the active model. Without an active risk model,
/// returns those of a new model with all results.
pub(super) async fn active_features(client: &Client) -> anyhow::Result<(u64, Window)> {
    match registry::find(client, None).await.map(|it| it.card) {
        Ok(AnyCard::Risk(card)) => Ok((card.feature_version, card.window.into())),
        // A `Failure` means that there is no registry or no active model.
        Err(error) if !error.is::<Failure>() => Err(error),
        _ => Ok((FEATURE_VERSION, Window::All)),
    }
}

/// Prints the features of each declaration line, as defined by `version` and `window`. Returns
/// the number of invalid declarations.
pub(super) async fn print_features(
    client: &Client,
    documents: &[Document],
    (version, window): (u64, Window),
    file: Option<&Path>,
) -> anyhow::Result<usize> {
    let member = client.status().await?.member;
    let (declarations, invalid) = validate(documents, &member);
    invalid.iter().for_each(Outcome::print);
    let consignments: Vec<_> = declarations.iter().map(|it| &it.consignment).collect();
    let (inputs, tables_and_aliases) =
        data::fetch_scoring_data(client, window.first_month(data::today()?), &consignments, false)
            .await?;
    let history = data::history(&inputs, tables_and_aliases);
    let scorer = history.scorer_for_version(version, None, &member);
    let features = Feature::for_version(version).unwrap_or_default();
    let xlsx = file.is_some_and(is_xlsx);
    let (destination, out) = Destination::open(file, xlsx)?;
    // Each heading is paired with whether its column is numeric.
    let columns = [("reference", false), ("line", true)].into_iter();
    let mut rows =
        TableWriter::new(out, xlsx, columns.chain(features.iter().map(|it| (it.name, true))))?;
    for ValidDeclaration { reference, consignment, .. } in &declarations {
        for (line, values) in scorer.features_by_line(consignment) {
            let keys = [reference.clone(), line.to_string()];
            rows.row(keys.into_iter().chain(table::cells(&values).take(features.len())))?;
        }
    }
    rows.finish()?;
    destination.publish()?;
    Ok(invalid.len())
}
