//! `precinto model list`.

use std::collections::BTreeSet;

use precinto_analytics::{card::Evaluation, classifier::AnyCard};
use precinto_client::{Client, types::ModelHealth};
use serde::Serialize;

use super::{
    health,
    registry::{MODEL_RECORD_TYPE, RegisteredModel, fetch_all},
};
use crate::output::{self, Table};

pub(super) async fn run(client: &Client, json: bool) -> anyhow::Result<()> {
    let models = fetch_all(client).await?;
    for count in client.coverage_report(MODEL_RECORD_TYPE, None).await?.lost.values() {
        output::notice(format_args!(
            "Lost models, which are not listed: {count}. `precinto exchange status` has their ids. If one is active, \
             activate another model before you withdraw it"
        ));
    }
    #[derive(Serialize)]
    struct ListEntry {
        #[serde(flatten)]
        model: RegisteredModel,
        #[serde(skip_serializing_if = "Option::is_none")]
        health: Option<ModelHealth>,
    }
    let mut entries = Vec::new();
    for model in models {
        entries.push(ListEntry { health: health::fetch(client, &model).await?, model });
    }
    if json {
        output::json(&serde_json::json!({ "models": entries }));
        return Ok(());
    }
    let mut table = Table::new([
        "MODEL",
        "KIND",
        "STATUS",
        "TRAINED",
        "DATA",
        "MEMBERS",
        "AUC",
        "SINCE TRAINING",
        "WARNINGS",
    ]);
    for ListEntry { model: RegisteredModel { status, card, .. }, health } in entries {
        let card = health::corrected(&card, health.as_ref());
        let (kind, data, members, auc) = match &card {
            AnyCard::Risk(card) => {
                let sources = &card.data.sources;
                let results: u64 = sources.iter().map(|it| it.results).sum();
                let members: BTreeSet<_> = sources.iter().map(|it| &it.member).collect();
                let window = card.window.map_or_else(String::new, |it| format!(", window {it}"));
                (
                    "risk",
                    format!("{results} results{window}"),
                    members,
                    tested_auc(card.listed_evaluation()),
                )
            }
            AnyCard::Classifier(card) => {
                let classifier = &card.classifier;
                let members: BTreeSet<_> = classifier.sources.iter().map(|it| &it.member).collect();
                (
                    "classifier",
                    format!("{} images", classifier.image_count()),
                    members,
                    classifier.auc().map(|it| format!("{:.2}", it.value.0)),
                )
            }
            AnyCard::External(card) => {
                let sources = &card.external.sources;
                let records: u64 = sources.iter().map(|it| it.records).sum();
                (
                    "external",
                    format!("{records} records"),
                    sources.iter().map(|it| &it.member).collect(),
                    tested_auc(card.evaluation.as_ref()),
                )
            }
        };
        let health_warnings = health.iter().flat_map(|it| &it.warnings).map(|it| it.code.as_str());
        let mut warnings: Vec<&str> = health_warnings.collect();
        let card_warnings = card.warnings().iter().map(|it| it.code.as_str());
        warnings.extend(card_warnings.filter(|it| !warnings.contains(it)).collect::<Vec<_>>());
        let since_training =
            health.as_ref().and_then(|it| it.since_training.as_ref()).map(|assessment| {
                match assessment
                    .auc
                    .as_ref()
                    .and_then(|auc| auc.parse::<f64>().ok())
                    .filter(|_| assessment.verdict != "too-few-cases")
                {
                    Some(auc) => format!("AUC {auc:.2}"),
                    None => assessment.verdict.replace('-', " "),
                }
            });
        table.row([
            card.reference().to_owned(),
            kind.to_owned(),
            status,
            card.trained_at().replace('T', " ").replace('Z', " UTC"),
            data,
            members.len().to_string(),
            auc.unwrap_or_else(|| "-".into()),
            since_training.unwrap_or_else(|| "-".into()),
            warnings.join(", "),
        ]);
    }
    output::table(&table);
    Ok(())
}

/// Formats the AUC of a card's test, with the kind of its cases unless they are simply all
/// controls.
fn tested_auc(evaluation: Option<&Evaluation>) -> Option<String> {
    let evaluation = evaluation?;
    let (is_representative, metrics) = evaluation.fair_metrics()?;
    let cases = match evaluation.random {
        None => " (sample)",
        Some(_) if is_representative => " (random)",
        Some(_) => "",
    };
    Some(format!("{:.2}{cases}", metrics.auc.value.0))
}
