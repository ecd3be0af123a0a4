//! Reading the control results that may be used for training.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::RangeInclusive,
    sync::Arc,
};

use precinto_analytics::{
    Consignment, ControlResult, DataError, History, Input, PublishedTables, References,
    TrainingSet, Window, backdate_imported, card::Source,
};
use precinto_client::{
    Client, Request,
    types::{Coverage, ResultsQuery, WrittenIdentifier},
};
use precinto_protocol::{
    aeo::{Date, Scheme},
    agreements::Purpose,
    hash::Hash,
    proof::trace::TrainingRecord,
    records::Month,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};

use super::window::months_from;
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

/// A query for the results of some months. The SDK's types are frozen without the months.
#[serde_with::skip_serializing_none]
#[derive(Clone, Default, Serialize)]
pub(super) struct Query {
    #[serde(flatten)]
    base: ResultsQuery,
    from: Option<String>,
    until: Option<String>,
}

impl Query {
    /// Omits a month that sets no limit, because a node of an earlier release would refuse it.
    pub(super) fn new(base: ResultsQuery, months: RangeInclusive<Month>) -> Query {
        let (first, last) = months.into_inner();
        let from = (first > Month::FIRST).then(|| first.to_string());
        Query { base, from, until: (last.0 < u32::MAX).then(|| last.to_string()) }
    }
}

#[derive(Deserialize)]
struct Page {
    results: Vec<TrainingResult>,
    next: Option<String>,
}

#[derive(Deserialize)]
struct TrainingResult {
    member: String,
    id: String,
    version: u32,
    commitment: String,
    recorded_ms: u64,
    /// `None` from a node of an earlier release.
    month: Option<String>,
    agreement: Option<String>,
    findings_only: bool,
    record: Option<Box<RawValue>>,
}

/// Passes every result of a query to `visit`, while the next page is fetched in the background.
async fn for_each_result(
    client: &Client,
    query: Query,
    mut progress: Progress,
    mut visit: impl FnMut(TrainingResult) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let fetch = |cursor| {
        let client = client.clone();
        let mut query = query.clone();
        query.base.cursor = cursor;
        tokio::spawn(cut_off::track_status(async move {
            client
                .call::<_, Page>(Request::<()>::Get, &["v1", "analytics", "results"], &query)
                .await
        }))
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
/// and only sets the total of the progress bar. The results still need [`backdate`].
pub(super) async fn read(
    client: &Client,
    query: Query,
    expected: Option<&Coverage>,
    json: bool,
) -> anyhow::Result<Vec<Input>> {
    let expected = expected.filter(|_| query.from.is_none() && query.until.is_none());
    let total = expected.map(|it| it.sources.iter().map(|source| source.held as usize).sum());
    let mut inputs = Vec::new();
    for_each_result(client, query, Progress::new("Reading", total, !json), |result| {
        let text = result.record.as_ref().map_or("null", |it| it.get());
        let document: Value = serde_json::from_str(text)?;
        let mut control_result = ControlResult::read(&document, &result.member, result.recorded_ms);
        if let Some(month) = &result.month {
            control_result = control_result.in_month(month.parse()?);
        }
        inputs.push(Input {
            record: training_record(&result)?,
            result: control_result.pack(),
            agreement: result.agreement,
            findings_only: result.findings_only,
        });
        Ok(())
    })
    .await?;
    Ok(inputs)
}

/// Dates the imported results by their controls, and reports the partners whose results are left
/// out. `inputs` must be all results of a window.
pub(super) fn backdate(inputs: &mut [Input]) {
    let left_out = inputs.iter().filter(|it| it.findings_only);
    let findings_only_members = BTreeSet::from_iter(left_out.map(|it| it.record.owner.as_str()));
    if !findings_only_members.is_empty() {
        let partners = Vec::from_iter(findings_only_members).join(", ");
        output::notice(format_args!(
            "note: results of {partners} are left out, because an agreement selects them by their findings"
        ));
    }
    backdate_imported(inputs.iter_mut().filter(|it| !it.findings_only).map(|it| &mut it.result));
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

/// Returns the control results from `first_month` on, and the reference tables, that a node would
/// now use to score `declarations`.
pub(crate) async fn fetch_scoring_data(
    client: &Client,
    first_month: Month,
    declarations: &[&Consignment],
    json: bool,
) -> anyhow::Result<(Vec<Input>, Arc<References>)> {
    let query = Query::new(ResultsQuery::default(), months_from(first_month));
    let mut inputs = read(client, query, None, json).await?;
    backdate(&mut inputs);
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
    (window, inputs): (Window, Vec<Input>),
    declarations: &[&Consignment],
    max_rows: usize,
) -> anyhow::Result<TrainingSet> {
    let member = client.status().await?.member;
    let references = fetch_references(client, &inputs, declarations).await?;
    let set = TrainingSet::new(&member, inputs, references, max_rows);
    set.map(|it| it.with_window(window)).map_err(|error| {
        let hint = match window {
            Window::All => {
                "file more control results (`precinto record file control-result`), or agree with \
                    partners on the purpose risk-model-training (`precinto agreement propose`)"
            }
            Window::Months(_) => "choose a longer --window, or --window all",
        };
        let code = match error {
            DataError::NoResults(_) => "no-results",
            DataError::OneClass(_) => "one-class",
        };
        let scope = window
            .months()
            .map_or_else(String::new, |it| format!("in the window of {it} months, "));
        Failure::failed(code, format!("{scope}{error}"), hint).into()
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
        let base = ResultsQuery { outline: true, ..ResultsQuery::default() };
        let query = Query { base, ..Query::default() };
        for_each_result(client, query, Progress::new("Checking", None, !json), |result| {
            let TrainingRecord { owner, id, commitment, .. } = training_record(&result)?;
            if records.binary_search_by_key(&(&owner, id), |it| (&it.owner, it.id)).is_ok() {
                usable.insert((owner, id), commitment);
            }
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
