//! Scores and screens declarations at the node.

use futures::{StreamExt, stream};
use precinto_client::{
    Client, Request,
    types::{DetailedScores, Fault},
};
use precinto_records::Declaration;
use precinto_wire::additions;
use serde::Serialize;
use serde_json::value::RawValue;

use super::{
    ScoreArgs, ScoreResults, count_with_hindsight,
    outcome::{self, Outcome},
};
use crate::{
    commands::record::{batches, documents::Document, is_sendable},
    exit::Failure,
    output::{
        loading::SCORING,
        progress::Progress,
        received::{Receive, Received},
    },
};

/// Requests in flight: while the node scores one batch, the next is sent.
const MAX_CONCURRENT_REQUESTS: usize = 3;

/// The values of `--screening`.
pub(super) const REQUIRED: &str = "required";
pub(super) const OFF: &str = "off";

/// The query parameters of a request.
#[derive(Clone, Serialize)]
struct Options {
    model: Option<String>,
    reasons: usize,
    random_share: Option<f64>,
    screening: Option<String>,
}

#[derive(Serialize)]
struct Body {
    declarations: Vec<Box<RawValue>>,
}

impl ScoreArgs {
    /// Scores all declarations without computing reasons. Then scores again, with reasons, the
    /// `top` highest and the flagged ones, and returns those with the refused ones.
    pub(super) async fn score_top_at_node(
        &mut self,
        client: &Client,
        documents: &[Document],
        top: usize,
        json: bool,
    ) -> anyhow::Result<ScoreResults> {
        let mut results =
            self.score_at_node(client, documents, 0, self.screening.clone(), json).await?;
        let outcomes = &mut results.outcomes;
        let hindsight_count = count_with_hindsight(outcomes);
        let flagged = outcome::keep_top(outcomes, top, self.by.as_deref())?;
        outcomes.extend(flagged);
        results.omitted_hindsight_count = hindsight_count - count_with_hindsight(outcomes);
        outcomes.sort_by_key(Outcome::place);
        let position = |place| outcomes.binary_search_by_key(&place, Outcome::place).ok();
        let has_score = |it: &&Document| {
            position(it.place).is_some_and(|at| outcomes[at].score.score.is_some())
        };
        let scored = Vec::from_iter(documents.iter().filter(has_score).cloned());
        // A second screening would report each finding to its owner again. A node that did not
        // screen the first time may be too old to know the parameter.
        let is_screened = outcomes.iter().any(|it| it.screening.is_some());
        let screening = (is_screened || self.screening.is_some()).then(|| OFF.into());
        // Keep the warnings of the first pass, which describe the whole file. The second pass sees
        // only the top declarations, which are outliers by definition, so its warnings would
        // mislead.
        let explained = self.score_at_node(client, &scored, self.reasons, screening, json).await?;
        let with_score = outcomes.iter_mut().filter(|it| it.score.score.is_some());
        for (outcome, explained) in with_score.zip(explained.outcomes) {
            outcome.score = explained.score;
        }
        Ok(results)
    }

    /// Returns the outcomes in the order of `documents`.
    pub(super) async fn score_at_node(
        &mut self,
        client: &Client,
        documents: &[Document],
        reasons: usize,
        screening: Option<String>,
        json: bool,
    ) -> anyhow::Result<ScoreResults> {
        // The progress bar starts with the first response. Until then, the node may be loading an
        // index, which has its own bar.
        let mut progress = None;
        let start_progress = || Progress::new("Scoring", Some(documents.len()), !json);
        let mut batches = batches(documents).into_iter();
        let mut all_results = ScoreResults::default();
        let mut options = Options {
            model: self.model.clone(),
            reasons,
            random_share: self.random_share,
            screening,
        };
        let mut add = |results: ScoreResults| {
            progress.get_or_insert_with(start_progress).add(results.outcomes.len());
            all_results.extend(results);
        };
        // Send one batch at a time until a response names the model. All later requests specify
        // that model, so the whole file uses one model even if a supervisor activates another
        // meanwhile.
        for batch in batches.by_ref() {
            let results = score_batch(client, batch, &options).await?;
            let model_in_response = || results.outcomes.iter().find_map(|it| it.model.clone());
            options.model = options.model.or_else(model_in_response);
            add(results);
            if options.model.is_some() {
                break;
            }
        }
        self.model.clone_from(&options.model);
        let mut responses = stream::iter(batches.map(|it| score_batch(client, it, &options)))
            .buffered(MAX_CONCURRENT_REQUESTS);
        while let Some(results) = responses.next().await.transpose()? {
            add(results);
        }
        drop(responses);
        all_results.outcomes.sort_by_key(Outcome::place);
        Ok(all_results)
    }
}

async fn score_batch(
    client: &Client,
    batch: &[Document],
    options: &Options,
) -> anyhow::Result<ScoreResults> {
    // Validate malformed and oversized documents locally, because they cannot be sent in a request.
    let (sendable, unsendable): (Vec<_>, Vec<_>) =
        batch.iter().partition(|it| is_sendable(&it.text));
    let refuse = |it: &Document| Outcome::invalid(it, Declaration::read(it.text.as_bytes()));
    let mut results = ScoreResults {
        outcomes: unsendable.into_iter().map(refuse).collect(),
        ..ScoreResults::default()
    };
    if sendable.is_empty() {
        return Ok(results);
    }
    let texts = sendable.iter().map(|it| RawValue::from_string(it.text.clone()));
    let body = Body { declarations: texts.collect::<Result<_, _>>()? };
    let request =
        || client.call(Request::Post(&body), &["v1", "analytics", "score"], options).keep_json();
    let response: Received<DetailedScores> = match SCORING.when_loaded(client, request).await {
        // With a large model, the node accepts fewer declarations per request, so split the batch.
        Err(error) if error.code() == Some("too-many-items") && batch.len() > 1 => {
            let (first, second) = batch.split_at(batch.len() / 2);
            let mut results = Box::pin(score_batch(client, first, options)).await?;
            let model = results.outcomes.iter().find_map(|it| it.model.clone());
            let options = Options { model: model.or(options.model.clone()), ..options.clone() };
            results.extend(Box::pin(score_batch(client, second, &options)).await?);
            return Ok(results);
        }
        Err(error)
            if error.code() == Some("invalid-parameter")
                && error.to_string().contains("unknown field `screening`") =>
        {
            let hint = "upgrade the node, or omit --screening";
            return Err(Failure::failed("node-outdated", "the node cannot screen", hint).into());
        }
        response => response?,
    };
    results.finding_gaps = response.decode()?;
    let model = Some(response.model.clone()).filter(|it| !it.is_empty());
    for (document, score) in sendable.iter().zip(response.parts("scores", |it| it.scores.clone())) {
        let additions::Score::<Fault> { screening, warnings } = score.decode()?;
        let screening = screening.map(|it| score.part("screening", |_| it));
        let mut outcome = Outcome::new(document, model.clone(), score.value);
        outcome.screening = screening;
        outcome.warnings = warnings;
        results.outcomes.push(outcome);
    }
    results.warnings = response.value.warnings;
    results.performance_since_training = response.value.since_training;
    Ok(results)
}
