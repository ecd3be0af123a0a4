//! One search for everything that an officer may type: names, identifiers, numbers, ids and
//! heights.

mod hits;

use std::collections::BTreeMap;

use axum::{Json, extract::State};
use precinto_member::{
    as_of::{AsKnownExt, AsOfExt},
    check::RegisterReader,
    names::{Names, issuer_and_number},
    withholdings::extender::NameRequirement,
};
use precinto_ports::{LoadProgress, RecordSearch, StoredRecord, codes};
use precinto_protocol::{
    aeo::{
        Scheme, StandingAuthorization, establishment::head_office, query::NumberQuery,
        verdict::Inquiry,
    },
    agreements::RecordRef,
    documents::{self, DocumentAnswer, DocumentQuery},
    hash::Hash,
    identity::MemberId,
    outcome::{Status, code::UNKNOWN_CONTRACT},
    records::{ConsignmentScheme, RecordId},
    transaction::TransactionId,
};
use precinto_records::{MatchKey, MatchKind, NOTARIZED_TYPES, RecordType, Terms};
use precinto_register::{CheckedEntry, Readings};
use precinto_wire::checks::{CheckedAnswer, FlawAnswer};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::{IntoParams, ToSchema};

use self::hits::{OperatorHit, RecordHit};
use super::{
    aeo::{expiry::correct_status_times, list::next_change_ms},
    common::calls::{query_aeo, query_contract},
    filters,
    records::{report_reads, words},
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::rows::{RowBuilder, flaw_answer},
    error::ApiError,
    http::extract::ApiQuery,
    model::{AsOf, ConsistencyParam::Local},
    routes::register::firms,
    state::AppState,
};

const DEFAULT_LIMIT: usize = 20;
const MAX_LIMIT: usize = 50;
const MAX_QUERY_CHARS: usize = 200;
const MAX_RECORD_PAGES: usize = 20;

/// A search.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct SearchParams {
    /// Text to search for: 2 to 200 characters, or a number.
    q: String,
    /// Maximum number of results of each kind: up to 50, default 20.
    limit: Option<usize>,
    /// Also return the control results that match the text as words, after the other records. The
    /// words match as in the parameter `text` of a search for records.
    #[serde(default)]
    words: bool,
}

/// The results of a search.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct SearchAnswer {
    /// Authorizations: first the matches by number or identifier, then the matches by name.
    operators: Vec<OperatorHit>,
    /// Authorizations whose holder's name is only similar to the text, because of a different legal
    /// form, typing errors or extra words.
    similar: Vec<OperatorHit>,
    /// Present if no operator matches, and the text seems to be a mistyped identifier.
    flaw: Option<FlawAnswer>,
    /// If the text is the identifier of a branch: its eligibility, in any type and role. The
    /// eligibility of its head office in `operators` does not apply to it in every role. Absent
    /// while the node is building an index.
    branch: Option<CheckedAnswer>,
    /// Private records.
    records: Vec<RecordHit>,
    /// Ids of transactions.
    transactions: Vec<String>,
    /// Heights of blocks.
    blocks: Vec<u64>,
    /// SHA-256 digests of documents.
    documents: Vec<String>,
    /// Whether there may be more matches than the response contains.
    more: bool,
    /// Whether matches may be missing because the node is still building an index.
    indexing: bool,
    /// Whether control results may be missing because the node knows an identifier of the firm only
    /// by its lookup tag.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    unknown_identifiers: bool,
    /// The progress of the indexes that the node is loading, while `indexing` is true.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    loading: Vec<LoadProgress>,
    /// Time of the next scheduled change of a matching authorization, Unix time in milliseconds.
    changes_ms: Option<u64>,
}

/// Searches operators, records, transactions, blocks and documents.
///
/// The text may be: the beginnings of words in an operator's name (accents, case and the spelling
/// of a legal form are ignored), or a part of a Chinese, Japanese, Korean, Thai or Arabic word; an
/// operator's identifier, with or without its scheme, register or country; an authorization number;
/// a consignment's identifier; a plate, a vessel, a seal, a transport document or a named firm of a
/// control result or scan; the reference of such a record; the id of a record or transaction; the
/// digest of a document; or a block height. An operator's identifier also finds the control results
/// that name it. Names and records are returned only to roles that may read them, and these reads
/// are reported to the records' owners.
#[utoipa::path(
    get, path = "/v1/search", operation_id = "search", tag = "search", params(SearchParams),
    responses((status = 200, description = "The matches", body = SearchAnswer)),
)]
pub(crate) async fn search(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<SearchParams>,
) -> Result<Json<SearchAnswer>, ApiError> {
    let text = params.q.trim();
    let limit = params.limit.unwrap_or(DEFAULT_LIMIT);
    let height = text.parse::<u64>().ok();
    if height.is_none() && !(2..=MAX_QUERY_CHARS).contains(&text.chars().count()) {
        let rule = format!("must have 2 to {MAX_QUERY_CHARS} characters, or be a number");
        return Err(ApiError::parameter("q", rule));
    }
    if !(1..=MAX_LIMIT).contains(&limit) {
        return Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_LIMIT}")));
    }
    let members = filters::all_member_ids(&*state.node).await?;
    let read_ms = AsOf::newest(&*state.node).await?.now_ms();
    let countries: Vec<_> = state.node.members().await?.into_iter().map(|it| it.country).collect();
    let Readings { identifiers, number, flaw, head_office_cnpj, .. } =
        Readings::of(text, &countries);
    let mut search = Search {
        identifiers: identifiers.concat(),
        head_office_cnpj,
        number,
        similar: Vec::new(),
        state: &state,
        caller: &caller,
        text,
        limit,
        members,
        more: false,
        indexing: false,
        unknown_identifiers: false,
    };
    let mut operators = search.operators().await?;
    let mut records = search.records(params.words).await?;
    let more = search.more || operators.len() > limit || records.len() > limit;
    operators.truncate(limit);
    records.truncate(limit);
    let mut similar = Vec::new();
    for (member, number) in std::mem::take(&mut search.similar) {
        similar.extend(
            search.authorization(member, number).await?.filter(|it| !operators.contains(it)),
        );
    }
    let shown = [&operators[..], &similar].concat();
    let changes_ms = next_change_ms(&*state.node, &shown, read_ms).await?;
    let (transactions, documents) = search.find_by_digest().await?;
    let mut blocks = Vec::new();
    if let Some(height) = height.filter(|it| it <= &*state.node.watch_height().borrow()) {
        blocks.extend(state.node.block(height).await?.map(|_| height));
    }
    let keys: Vec<_> = shown.iter().map(|it| issuer_and_number(&it.authorization)).collect();
    // Record the results in the audit trail instead of the search text, which may be a name or an
    // identifier.
    let audit_params = json!({
        "authorizations": keys.iter().map(|(member, number)| format!("{member}/{number}")).collect::<Vec<_>>(),
        "records": records.iter().map(|(_, record)| record.version.id.to_string()).collect::<Vec<_>>(),
        "transactions": transactions, "documents": documents,
    });
    let names = Names::read(&state.member, &caller, true, keys).await;
    let result_count = shown.len() + records.len() + transactions.len() + documents.len();
    audit.record(names.extend_audit_params(audit_params), None, result_count + blocks.len())?;
    let names = names.report_reads_or_clear(&state.member, &caller).await;
    for same_type_records in records.chunk_by(|a, b| a.0 == b.0) {
        let (record_type, _) = same_type_records[0];
        let read_records: Vec<_> =
            same_type_records.iter().map(|(_, record)| record.clone()).collect();
        report_reads(&*state.records, caller.read_context(), record_type, &read_records).await?;
    }
    // This check can reveal a link, so it precedes the other reads of withholdings.
    let branch = search.check_branch(&operators).await?;
    // Extending withholdings to linked operators needs the indexes. A search does not wait for
    // them, and uses only the recorded withholdings while they load.
    let removals = match search.indexing {
        true => state.member.extender.recorded_removals().await?,
        false => state.member.extender.removals().await?,
    };
    let checked = search.check_operators(&shown).await?;
    let rows =
        RowBuilder { names, removals, as_of: AsOf::newest(&*state.node).await?.current_times() };
    let hit = |it: StandingAuthorization| {
        let checked = checked.get(&it.authorization.operator);
        OperatorHit::new(it, &rows, checked, &state.node.member())
    };
    Ok(Json(SearchAnswer {
        branch: branch.map(|it| rows.checked_answer(it)),
        flaw: flaw.filter(|_| operators.is_empty()).map(flaw_answer),
        operators: operators.into_iter().map(hit).collect(),
        similar: similar.into_iter().map(hit).collect(),
        records: records.into_iter().map(RecordHit::from).collect(),
        transactions,
        blocks,
        documents,
        more,
        indexing: search.indexing,
        unknown_identifiers: search.unknown_identifiers,
        loading: state.loading_progress(search.indexing),
        changes_ms,
    }))
}

/// A search in progress.
struct Search<'a> {
    state: &'a AppState,
    caller: &'a Caller,
    text: &'a str,
    /// The possible interpretations of the text as an identifier.
    identifiers: Vec<(Scheme, String)>,
    /// The text as an authorization number, if it can be one.
    number: Option<String>,
    /// The head office's CNPJ (Brazilian tax number), if the text can be the root of a CNPJ.
    head_office_cnpj: Option<String>,
    /// The issuer and the number of each authorization whose holder's name resembles the text.
    similar: Vec<(MemberId, String)>,
    limit: usize,
    members: Vec<MemberId>,
    // The search sets these flags for the fields of `SearchAnswer` that have the same names.
    more: bool,
    indexing: bool,
    unknown_identifiers: bool,
}

impl Search<'_> {
    /// Finds authorizations by number, identifier and name.
    async fn operators(&mut self) -> Result<Vec<StandingAuthorization>, ApiError> {
        let mut authorizations = Vec::new();
        if let Some(number) = &self.number {
            for member in &self.members {
                authorizations.extend(self.authorization(member.clone(), number.clone()).await?);
            }
        }
        let head_office_cnpj = self.head_office_cnpj.clone().map(|it| (Scheme::BrCnpj, it));
        let identifiers = self.identifiers.iter().cloned().chain(head_office_cnpj).collect();
        let (mut keys, is_name_index_ready) =
            firms::find_authorization_keys(self.state, self.caller, identifiers).await?;
        if self.state.member.can_serve(self.caller, RecordType::Aeo).await {
            let name_matches = self.state.search.find_names(self.text.into(), self.limit).await?;
            self.more |= name_matches.has_more;
            self.indexing |= name_matches.indexing || !is_name_index_ready;
            self.similar = name_matches.similar;
            keys.extend(name_matches.authorizations);
        } else {
            self.indexing = !self.state.search.is_ready().await;
        }
        // Read one match beyond the limit, to detect that more exist.
        for (member, number) in distinct(keys, Clone::clone).into_iter().take(self.limit + 1) {
            authorizations.extend(self.authorization(member, number).await?);
        }
        Ok(distinct(authorizations, |it| issuer_and_number(&it.authorization)))
    }

    /// Checks the text if it is the identifier of a branch whose company has one of `operators`.
    async fn check_branch(
        &self,
        operators: &[StandingAuthorization],
    ) -> Result<Option<CheckedEntry>, ApiError> {
        let branch = self.identifiers.iter().find(|it| head_office(it.0, &it.1).is_some());
        let Some(branch) = branch.filter(|_| !self.indexing && !operators.is_empty()) else {
            return Ok(None);
        };
        let party = self.state.node.member();
        let checking = self.state.member.check(
            self.caller,
            NameRequirement::Preferred,
            None,
            std::slice::from_ref(branch),
            |firms, it| {
                firms.identify(&it.1, it.clone(), &Inquiry::new(party.clone(), firms.as_of.times()))
            },
        );
        Ok(checking.await?.results.pop())
    }

    /// Checks the eligibility of each holder, unless the search would have to wait for an index.
    async fn check_operators(
        &self,
        authorizations: &[StandingAuthorization],
    ) -> Result<BTreeMap<Hash, CheckedEntry>, ApiError> {
        if self.indexing || authorizations.is_empty() {
            return Ok(BTreeMap::new());
        }
        let member = &self.state.member;
        let reader = RegisterReader::new(member, self.caller, NameRequirement::Unneeded).await?;
        let inquiry = Inquiry::new(self.state.node.member(), reader.as_of(None).times());
        let operators = authorizations.iter().map(|it| it.authorization.operator);
        Ok(reader.with_checker(|checker| {
            operators.map(|it| (it, checker.check_operator(it, &inquiry))).collect()
        }))
    }

    async fn authorization(
        &self,
        member: MemberId,
        number: String,
    ) -> Result<Option<StandingAuthorization>, ApiError> {
        let query = NumberQuery { member, number, as_of: None };
        let answer =
            allow_missing_contract(query_aeo(&*self.state.node, "number", &query, Local).await)?;
        let mut authorization: Option<StandingAuthorization> =
            answer.and_then(|(authorization, _)| authorization);
        correct_status_times(&*self.state.node, authorization.iter_mut().collect(), query.as_of)
            .await?;
        Ok(authorization)
    }

    /// Finds records by id, and control results and scans by reference and by identifier.
    async fn records(
        &mut self,
        by_words: bool,
    ) -> Result<Vec<(RecordType, StoredRecord)>, ApiError> {
        let mut records = Vec::new();
        if let Ok(id) = self.text.to_ascii_lowercase().parse::<RecordId>() {
            for record_type in NOTARIZED_TYPES {
                if !self.state.member.can_serve(self.caller, record_type).await {
                    continue;
                }
                for owner in self.members.clone() {
                    let record =
                        self.state.records.show(RecordRef { owner, record_type, id }, None);
                    let record =
                        allow_missing_contract(record.await.map_err(ApiError::from))?.flatten();
                    records.extend(record.map(|it| (record_type, it)));
                }
            }
        }
        for searched_type in [RecordType::ControlResult, RecordType::ReferenceData] {
            if self.state.member.can_serve(self.caller, searched_type).await {
                let operators = self.operator_identifiers_for(searched_type).await?;
                for terms in record_terms(self.text, &operators) {
                    records.extend(
                        self.find(searched_type, terms)
                            .await?
                            .into_iter()
                            .map(|it| (searched_type, it)),
                    );
                }
            }
        }
        if by_words {
            let results = self.results_by_words().await?;
            records.extend(results.into_iter().map(|it| (RecordType::ControlResult, it)));
        }
        Ok(distinct(records, |(_, it)| (it.version.member.clone(), it.version.id)))
    }

    async fn results_by_words(&mut self) -> Result<Vec<StoredRecord>, ApiError> {
        let record_type = RecordType::ControlResult;
        let is_digest = self.text.to_ascii_lowercase().parse::<Hash>().is_ok();
        let has_words = self.text.contains(char::is_alphabetic) && !is_digest;
        if !has_words || !self.state.member.can_serve(self.caller, record_type).await {
            return Ok(Vec::new());
        }
        let mut terms = Terms::default();
        // The search for an operator must not fail because the table of places is still in transit.
        if words::add_text(self.state, self.caller, record_type, self.text, &mut terms)
            .await
            .is_err()
        {
            self.indexing = true;
            return Ok(Vec::new());
        }
        self.find(record_type, terms).await
    }

    /// Returns the operator identifiers to search for in records of the given type.
    async fn operator_identifiers_for(
        &mut self,
        searched_type: RecordType,
    ) -> Result<Vec<(Scheme, String)>, ApiError> {
        if searched_type != RecordType::ControlResult {
            return Ok(Vec::new());
        }
        // Finding a firm's other identifiers needs the indexes. A search does not wait for them,
        // and uses only the identifiers in the text while they load.
        if !self.indexing {
            match firms::expand_identifiers(self.state, self.caller, &self.identifiers).await {
                Err(error) if error.problem().code == codes::INDEX_INCOMPLETE => {
                    self.indexing = true
                }
                expansion => {
                    let (identifiers, has_unknown_identifiers) = expansion?;
                    self.unknown_identifiers |= has_unknown_identifiers;
                    return Ok(identifiers);
                }
            }
        }
        Ok(self.identifiers.clone())
    }

    async fn find(
        &mut self,
        searched_type: RecordType,
        terms: Terms,
    ) -> Result<Vec<StoredRecord>, ApiError> {
        let mut record_search = RecordSearch {
            terms,
            from_ms: 0,
            until_ms: u64::MAX,
            after: None,
            limit: self.limit + 1,
            purpose: None,
            changed_since: None,
            oldest_first: false,
            includes_withdrawn: true,
        };
        let mut records = Vec::new();
        // A page can be empty, because it skips the records whose matching field is withheld.
        for _ in 0..MAX_RECORD_PAGES {
            let page = match self.state.records.find(searched_type, record_search.clone()).await {
                Err(error) if error.code == codes::INDEX_INCOMPLETE => {
                    self.indexing = true;
                    return Ok(Vec::new());
                }
                page => page?,
            };
            records.extend(page.records);
            record_search.after = page.next;
            if record_search.after.is_none() || records.len() > self.limit {
                break;
            }
        }
        self.more |= record_search.after.is_some();
        Ok(records)
    }

    /// Returns the transactions and the documents that have the text as their hash.
    async fn find_by_digest(&self) -> Result<(Vec<String>, Vec<String>), ApiError> {
        let Ok(digest) = self.text.to_ascii_lowercase().parse::<Hash>() else {
            return Ok(Default::default());
        };
        let node = &*self.state.node;
        let status = node.transaction(TransactionId(digest)).await?.status;
        let query = DocumentQuery { digest, as_of_ms: None };
        let document: Option<(Option<DocumentAnswer>, _)> = allow_missing_contract(
            query_contract(node, (documents::CONTRACT, "document"), &query, Local).await,
        )?;
        let hit = |is_found: bool| is_found.then(|| digest.to_hex()).into_iter().collect();
        Ok((
            hit(status != Status::Unknown),
            hit(document.is_some_and(|(document, _)| document.is_some())),
        ))
    }
}

/// Returns one set of search terms for each way to interpret the text: as a reference, a
/// consignment identifier or an operator identifier.
fn record_terms(text: &str, operators: &[(Scheme, String)]) -> Vec<Terms> {
    let mut alternatives = Vec::new();
    for reference in distinct(vec![text.to_owned(), text.to_uppercase()], String::clone) {
        alternatives.push_mut(Terms::default()).add_reference(&reference);
    }
    for scheme in ConsignmentScheme::ALL {
        let scheme_and_value = text
            .split_once([' ', ':'])
            .filter(|(prefix, _)| prefix.eq_ignore_ascii_case(scheme.name()));
        for text in [text].into_iter().chain(scheme_and_value.map(|(_, value)| value)) {
            if let Ok(identifier) = scheme.normalize(&unpunctuated(text)) {
                alternatives.push_mut(Terms::default()).add_identifier(*scheme, &identifier);
            }
        }
    }
    let readings = MatchKind::PRIVATE.map(|kind| (kind, text));
    for (kind, value) in readings.into_iter().chain(MatchKind::split_private(text)) {
        if let Ok(key) = MatchKey::parse(kind, value) {
            alternatives.push_mut(Terms::default()).add_key(&key);
        }
    }
    if !operators.is_empty() {
        let terms = alternatives.push_mut(Terms::default());
        operators.iter().for_each(|(scheme, it)| terms.add_operator(*scheme, it));
    }
    alternatives
}

fn unpunctuated(text: &str) -> String {
    text.chars().filter(|it| it.is_alphanumeric() || *it == '&').collect()
}

/// Removes repeated items, and keeps the order.
fn distinct<T, K: Ord>(mut items: Vec<T>, key: impl Fn(&T) -> K) -> Vec<T> {
    let mut seen = std::collections::BTreeSet::new();
    items.retain(|it| seen.insert(key(it)));
    items
}

/// Converts an unknown-contract error to `None`: a channel without that contract simply has no
/// matches.
fn allow_missing_contract<T>(result: Result<T, ApiError>) -> Result<Option<T>, ApiError> {
    match result {
        Err(error) if error.problem().code == UNKNOWN_CONTRACT => Ok(None),
        result => result.map(Some),
    }
}
