//! Reading the control results that may be used for training.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_analytics::{
    Consignment, ControlResult, DataError, History, Input, PublishedTables, References,
    TrainingSet, backdate_imported, card::Source,
};
use precinto_client::{
    Client,
    types::{Coverage, ResultsQuery, TrainingResult, WrittenIdentifier},
};
use precinto_protocol::{
    aeo::{Date, Scheme},
    agreements::Purpose,
    hash::Hash,
    proof::trace::TrainingRecord,
};
use serde::Serialize;
use serde_json::Value;

use crate::{
    coverage::RequiredRecords,
    cut_off,
    exit::Failure,
    output::{
        self,
        loading::{CONTROL_RESULTS, OPERATOR_INDEX},
        progress::Progress,
    },
};

/// Selects the records that training needs: the control results of any member, if they may be used
/// for risk models.
pub(super) const TRAINING_RESULTS: RequiredRecords<'static> = RequiredRecords {
    record_type: "control-result",
    purpose: Some(Purpose::RiskModels),
    member: None,
};

/// Passes every result of a query to `visit`, while the next page is fetched in the background.
async fn for_each_result(
    client: &Client,
    query: ResultsQuery,
    mut progress: Progress,
    mut visit: impl FnMut(TrainingResult) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let fetch = |cursor| {
        let client = client.clone();
        let query = ResultsQuery { cursor, ..query.clone() };
        tokio::spawn(cut_off::track_status(async move { client.training_results(&query).await }))
    };
    let mut next_page = Some(fetch(None));
    while let Some(page) = next_page {
        let page = page.await??;
        next_page = page.next.map(|cursor| fetch(Some(cursor)));
        progress.add(page.results.len());
        page.results.into_iter().try_for_each(&mut visit)?;
    }
    Ok(())
}

fn training_record(result: &TrainingResult) -> anyhow::Result<TrainingRecord> {
    Ok(TrainingRecord {
        owner: result.member.clone(),
        id: result.id.parse()?,
        version: result.version,
        commitment: result.commitment.parse()?,
    })
}

/// Reads the control results that match a query. `expected` says how many results the node holds,
/// and only sets the total of the progress bar.
pub(super) async fn read(
    client: &Client,
    query: ResultsQuery,
    expected: Option<&Coverage>,
    json: bool,
) -> anyhow::Result<Vec<Input>> {
    let total = expected.map(|it| it.sources.iter().map(|source| source.held as usize).sum());
    let mut inputs = Vec::new();
    let mut findings_only_members = BTreeSet::new();
    for_each_result(client, query, Progress::new("Reading", total, !json), |result| {
        let text = result.record.as_ref().map_or("null", |it| it.get());
        let document: Value = serde_json::from_str(text)?;
        let control_result = ControlResult::read(&document, &result.member, result.recorded_ms);
        findings_only_members.extend(result.findings_only.then(|| result.member.clone()));
        inputs.push(Input {
            record: training_record(&result)?,
            result: control_result.pack(),
            agreement: result.agreement,
            findings_only: result.findings_only,
        });
        Ok(())
    })
    .await?;
    if !findings_only_members.is_empty() {
        let partners = Vec::from_iter(findings_only_members).join(", ");
        output::notice(format_args!(
            "note: results of {partners} are left out, because an agreement selects them by their findings"
        ));
    }
    backdate_imported(inputs.iter_mut().filter(|it| !it.findings_only).map(|it| &mut it.result));
    Ok(inputs)
}

/// Maximum number of identifiers in one request for aliases.
const IDENTIFIERS_PER_REQUEST: usize = 1000;

/// Finds out which identifiers belong to one firm. Maps each identifier that is linked to another
/// by an alias to a hash, which is the same for all identifiers of the firm. The map is empty if
/// the node is too old to support this request.
async fn fetch_aliases(
    client: &Client,
    operators: BTreeSet<(Scheme, Arc<str>)>,
) -> anyhow::Result<BTreeMap<Scheme, BTreeMap<String, Hash>>> {
    let mut firm_by_alias: BTreeMap<Scheme, BTreeMap<String, Hash>> = BTreeMap::new();
    for batch in Vec::from_iter(operators).chunks(IDENTIFIERS_PER_REQUEST) {
        let to_identifier = |(scheme, identifier): &(Scheme, Arc<str>)| WrittenIdentifier {
            scheme: scheme.name().into(),
            identifier: identifier.to_string(),
        };
        let identifiers: Vec<_> = batch.iter().map(to_identifier).collect();
        let firms =
            match OPERATOR_INDEX.when_loaded(client, || client.aeo_firms(&identifiers)).await {
                Err(error) if error.code() == Some("unknown-path") => break,
                firms => firms?,
            };
        for ((scheme, identifier), firm) in batch.iter().zip(firms) {
            firm_by_alias
                .entry(*scheme)
                .or_default()
                .extend(firm.map(|it| (identifier.to_string(), it)));
        }
    }
    Ok(firm_by_alias)
}

/// Fetches the node's exchange rates and HS correlations, and the aliases of the operators in
/// `inputs` and `declarations`. A node of an older release serves none of this data, and the result
/// is then empty.
pub(super) async fn fetch_references(
    client: &Client,
    inputs: &[Input],
    declarations: &[&Consignment],
) -> anyhow::Result<Arc<References>> {
    let tables: PublishedTables =
        match CONTROL_RESULTS.when_loaded(client, || client.analytics_tables()).await {
            Ok(tables) => serde_json::from_value(tables)?,
            Err(error) if error.code() == Some("unknown-path") => PublishedTables::default(),
            Err(error) => return Err(error.into()),
        };
    for cause in &tables.unusable {
        output::notice(format_args!(
            "warning: The node cannot use a published table: {cause}. [unusable-table]"
        ));
    }
    let mut operators = BTreeSet::from_iter(declarations.iter().flat_map(|it| it.firms()));
    // Use `extend` to save memory: it drops duplicates immediately, while `collect` would first
    // buffer all of them.
    operators.extend(inputs.iter().flat_map(|it| it.result.unpack().consignment().firms()));
    let firm_by_alias = fetch_aliases(client, operators).await?;
    let firm = move |scheme, identifier: &str| firm_by_alias.get(&scheme)?.get(identifier).copied();
    Ok(Arc::new(References::new(&tables).with_aliases(firm)))
}

/// Returns the control results and the reference tables that a node would now use to score
/// `declarations`.
pub(crate) async fn fetch_scoring_data(
    client: &Client,
    declarations: &[&Consignment],
    json: bool,
) -> anyhow::Result<(Vec<Input>, Arc<References>)> {
    let mut inputs = read(client, ResultsQuery::default(), None, json).await?;
    inputs.retain(|it| !it.findings_only);
    let references = fetch_references(client, &inputs, declarations).await?;
    Ok((inputs, references))
}

/// Returns the current date (UTC).
pub(crate) fn today() -> anyhow::Result<Date> {
    Ok(Date::of_ms(std::time::UNIX_EPOCH.elapsed()?.as_millis() as u64))
}

/// Builds the history of control results, which is used to compute hit rates.
pub(crate) fn history(inputs: &[Input], references: Arc<References>) -> History {
    let mut history = History::new(references);
    inputs
        .iter()
        .map(Input::history_entry)
        .for_each(|(record, it)| history.insert(record, it.clone()));
    history
}

/// Builds the training set for the node's member. `declarations` are extra cases for evaluation;
/// the aliases of their operators are fetched too.
pub(super) async fn training_set(
    client: &Client,
    inputs: Vec<Input>,
    declarations: &[&Consignment],
    max_rows: usize,
) -> anyhow::Result<TrainingSet> {
    let member = client.status().await?.member;
    let references = fetch_references(client, &inputs, declarations).await?;
    TrainingSet::new(&member, inputs, references, max_rows).map_err(|error| {
        let hint = "file more control results (`precinto record file control-result`), or agree with \
                    partners on the purpose risk-model-training (`precinto agreement propose`)";
        let code = match error {
            DataError::NoResults(_) => "no-results",
            DataError::OneClass(_) => "one-class",
        };
        Failure::failed(code, error.to_string(), hint).into()
    })
}

/// Fails if an agreement no longer allows training. `used_agreements` lists each member whose
/// results were read, with the agreement that covered them.
pub(super) async fn check_agreements<'a>(
    client: &Client,
    used_agreements: impl Iterator<Item = (&'a str, &'a Option<String>)>,
) -> anyhow::Result<()> {
    let current_sources = TRAINING_RESULTS.coverage(client).await?.sources;
    let is_covered = |member: &str, agreement: &Option<String>| {
        current_sources.iter().any(|it| it.member == member && it.agreement == *agreement)
    };
    let ended = used_agreements.filter(|(member, agreement)| !is_covered(member, agreement));
    let ended = ended.filter_map(|(member, id)| Some(format!("{} with {member}", id.as_ref()?)));
    let ended: Vec<String> = BTreeSet::from_iter(ended).into_iter().collect();
    if ended.is_empty() {
        return Ok(());
    }
    let message = format!(
        "nothing was saved, because these agreements no longer cover the training data: {}",
        ended.join(", ")
    );
    let hint =
        "check `precinto agreement list`, then start again with the results that are still covered";
    Err(Failure::failed("agreement-ended", message, hint).into())
}

/// Returns the member and the agreement for each data source on a model card.
pub(super) fn agreements(sources: &[Source]) -> impl Iterator<Item = (&str, &Option<String>)> {
    sources.iter().map(|it| (it.member.as_str(), &it.agreement))
}

/// Changes to a model's training records since it was trained.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub(super) struct Changes {
    /// Records that were withdrawn, were erased or have expired, or that no agreement covers for
    /// training any more.
    pub(super) unusable: u64,
    /// Records that have a newer version.
    pub(super) corrected: u64,
}

impl Changes {
    /// Compares a model's training records with those usable now, without fetching content.
    pub(super) async fn fetch_for_results(
        client: &Client,
        records: &[TrainingRecord],
        json: bool,
    ) -> anyhow::Result<Changes> {
        let mut usable = BTreeMap::new();
        let query = ResultsQuery { outline: true, ..ResultsQuery::default() };
        for_each_result(client, query, Progress::new("Checking", None, !json), |result| {
            let TrainingRecord { owner, id, commitment, .. } = training_record(&result)?;
            usable.insert((owner, id), commitment);
            Ok(())
        })
        .await?;
        Ok(Changes::count(records, |it| usable.get(&(it.owner.clone(), it.id)).copied()))
    }

    /// Counts the changes. `newest_commitment` returns the commitment of a record's newest version,
    /// if training may use the record.
    pub(super) fn count(
        records: &[TrainingRecord],
        newest_commitment: impl Fn(&TrainingRecord) -> Option<Hash>,
    ) -> Changes {
        let mut changes = Changes::default();
        for record in records {
            match newest_commitment(record) {
                None => changes.unusable += 1,
                Some(commitment) => changes.corrected += u64::from(commitment != record.commitment),
            }
        }
        changes
    }

    /// Returns the changes as a sentence.
    pub(super) fn describe(self) -> String {
        format!(
            "Training records since then: {} withdrawn, expired or no longer covered, {} corrected.",
            self.unusable, self.corrected
        )
    }
}
