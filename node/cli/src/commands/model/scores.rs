//! `precinto model evaluate --scores`: evaluates an external model from a file of its scores.
//! Nothing is stored.

use std::{collections::BTreeMap, path::Path};

use anyhow::ensure;
use precinto_analytics::{
    External, Input, ModelDescription, Period, Review, card::Warning, classifier::AnyCard, review,
};
use precinto_client::{Client, types::ResultsQuery};
use precinto_tabular::{Error, Head, Options, Row, fold};

use super::{
    data,
    registry::{self, RegisteredModel},
};
use crate::{exit::Failure, reading};

const COLUMNS: [&str; 2] = ["reference", "score"];

/// Evaluates `model` using the scores in `file`. If `against` specifies a second model, evaluates
/// that model on the same cases.
pub(super) async fn evaluate(
    client: &Client,
    file: &Path,
    (model, against): (&str, Option<&str>),
    period: Period,
    json: bool,
) -> anyhow::Result<Review> {
    let mut scores = read_scores(file)?;
    let mut models = vec![registry::find(client, Some(model)).await?];
    let hint = "name the external model of the scores first, and the other model in --against";
    let is_valid_choice = matches!(models[0].card, AnyCard::External(_)) && against != Some(model);
    ensure!(
        is_valid_choice,
        Failure::failed("invalid-model", format!("cannot test {model} with --scores"), hint)
    );
    if against.is_some() {
        models.push(registry::find(client, against).await?);
    }
    let member = client.status().await?.member;
    let score_count = scores.len();
    let mut inputs =
        data::read_with(client, ResultsQuery::default(), None, json, |owner, document, result| {
            let reference = document["reference"].as_str().filter(|_| owner == member);
            result.set_score(model, reference.and_then(|it| scores.remove(it)));
        })
        .await?;
    // `scores` now holds only the references that matched no control result.
    let unknown_references_message = scores.keys().next().map(|first| {
        format!("{} of the {score_count} references in {} name none of your control results; the first is {first:?}", scores.len(), file.display())
    });
    if let Some(message) =
        unknown_references_message.as_ref().filter(|_| scores.len() == score_count)
    {
        let hint = "write the references as they are on record, with their leading zeros";
        return Err(Failure::failed("unknown-record", message, hint).into());
    }
    let mut candidates = Vec::new();
    for registered_model in &models {
        let (file, description) = fetch_for_review(
            client,
            registered_model,
            registered_model.card.reference() == model,
            &inputs,
            json,
        )
        .await?;
        candidates.push(description.load(&file)?);
    }
    // Some agreements share only the controls that found an irregularity. Leave those results out,
    // because they would inflate every hit rate.
    inputs.retain(|it| !it.findings_only);
    // `references` holds published tables, such as exchange rates. It is unrelated to the file's
    // column `reference`.
    let references = data::fetch_references(client, &inputs, &[]).await?;
    let results: Vec<_> = inputs.into_iter().map(|it| it.result).collect();
    let mut review =
        review(&member, (&results, &references), &candidates, (period, data::today()?));
    review
        .warnings
        .extend(unknown_references_message.map(|it| Warning::new("unknown-references", it + ".")));
    Ok(review)
}

/// Returns a model's file and description for a review. The file is empty for an external model.
/// The verdict on an external model normally ignores the controls from before its registration.
/// With `has_scores_from_file`, those controls count too.
async fn fetch_for_review(
    client: &Client,
    model: &RegisteredModel,
    has_scores_from_file: bool,
    inputs: &[Input],
    json: bool,
) -> anyhow::Result<(Vec<u8>, ModelDescription)> {
    let name = model.card.reference().to_owned();
    match &model.card {
        AnyCard::Risk(card) => Ok((
            model.fetch(client, &card.file, json).await?,
            ModelDescription::BuiltIn(card.clone()),
        )),
        AnyCard::External(_) => {
            let records = model.manifest(client, json).await?.records;
            let is_training_record = |input: &&Input| {
                records
                    .binary_search_by_key(&(&input.record.owner, input.record.id), |it| {
                        (&it.owner, it.id)
                    })
                    .is_ok()
            };
            let days_after_controls = inputs
                .iter()
                .filter(is_training_record)
                .map(|it| it.result.unpack().consignment().day().0 + 1);
            let judged_from_ms = match has_scores_from_file {
                true => 0,
                false => {
                    client
                        .record_version(registry::MODEL_RECORD_TYPE, &model.id, None, 1)
                        .await?
                        .recorded_ms
                }
            };
            // `unseen_from` is the day after the last control in the model's training data.
            let external = External {
                name,
                unseen_from: days_after_controls.max().unwrap_or(0),
                judged_from_ms,
            };
            Ok((Vec::new(), ModelDescription::External(external)))
        }
        AnyCard::Classifier(_) => {
            let message =
                format!("model {name} is an image classifier: it has no scores of controls");
            Err(Failure::failed("invalid-model", message, "specify a risk model").into())
        }
    }
}

/// Reads a table with the columns `reference` and `score`.
fn read_scores(file: &Path) -> anyhow::Result<BTreeMap<String, f64>> {
    let mut scores = BTreeMap::new();
    let find_columns = |head: Head| {
        let column_index = |name: &str| {
            let indexes = Vec::from_iter(
                (0..head.headings.len()).filter(|index| fold(&head.headings[*index]) == name),
            );
            let [only] = indexes[..] else {
                let message = format!("the table must have one column {name:?}");
                return Err(Error::new(
                    "bad-columns",
                    message,
                    "write the columns reference and score",
                ));
            };
            Ok(only)
        };
        Ok([column_index(COLUMNS[0])?, column_index(COLUMNS[1])?])
    };
    let add_row = |columns: &mut [usize; 2], row: Row| {
        let row_error =
            |message: String, hint: &str| Error::new("bad-rows", message, hint).at_line(row.line);
        if let Some(problem) = &row.problem {
            return Err(row_error(problem.clone(), "write one cell for each column"));
        }
        let [reference, text] = columns.map(|index| row.cells[index].text());
        let score = text.parse().ok().filter(|it| (0.0..=1.0).contains(it));
        let score = score.ok_or_else(|| {
            row_error(
                format!("{text:?} is not a score"),
                "write a number from 0 to 1, with a decimal point",
            )
        })?;
        match scores.insert(reference.to_owned(), score) {
            Some(other) if other != score => Err(row_error(
                format!("{reference:?} has two scores"),
                "write one for each control result, such as the highest",
            )),
            _ => Ok(()),
        }
    };
    let is_known = |heading: &str| COLUMNS.contains(&&*fold(heading));
    precinto_tabular::read(
        reading::open(file)?,
        &Options::default(),
        is_known,
        find_columns,
        add_row,
    )
    .map_err(|it| reading::failure(file, it))?;
    ensure!(
        !scores.is_empty(),
        Failure::failed(
            "bad-rows",
            format!("{} has no scores", file.display()),
            "add a row for each control result"
        )
    );
    Ok(scores)
}
