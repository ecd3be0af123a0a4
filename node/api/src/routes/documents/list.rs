//! Lists of trade documents, such as certificates of origin, filtered by issuer, by holder or by
//! the content of their private records.

use std::sync::Arc;

use axum::{Json, extract::State};
use precinto_member::as_of::AsOfExt;
use precinto_ports::{NodePort, RecordSearch, RecordsPort};
use precinto_protocol::{
    documents::{
        CONTRACT, Document, DocumentAnswer, DocumentKind, DocumentPage, DocumentQuery,
        DocumentStanding, HeldQuery, ISSUED, IssuedQuery,
    },
    hash::Hash,
    proof::{ISSUER_LEFT, Removals},
    state::StateKey,
};
use precinto_records::{RecordType, Terms};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::{IntoParams, ToSchema};

use super::{
    commands::parse_hex_bytes,
    queries::{DocumentView, document_view},
};
use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    error::ApiError,
    http::{extract::ApiQuery, limits::MAX_LIST_CALLS},
    model::{AsOf, ConsistencyParam},
    routes::{
        common::{
            calls::query_contract,
            fields::{FieldError, parse_enum, read_limit},
        },
        filters::{check_member, check_range, check_words},
        records::{
            check_reader, report_reads,
            search::{parse_end_ms, parse_start_ms},
        },
    },
};

/// The filters and the pagination of a list of documents. All specified filters must match.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListParams {
    /// Only documents that this member issued. If `issuer`, `holder` and `text` are all absent, the
    /// default is this node's member.
    issuer: Option<String>,
    /// Only documents whose title holder has this Ed25519 public key.
    holder: Option<String>,
    /// Words from the content of a document, or the document's number. The search covers only
    /// documents for which this node has a record.
    text: Option<String>,
    /// Only documents of this kind: `certificate-of-origin`, `ata-carnet`, `phytosanitary`,
    /// `bill-of-lading` or `other`.
    kind: Option<String>,
    /// Only documents with this status: `valid`, `not-yet-valid`, `expired`, `revoked`, `replaced`,
    /// `surrendered` or `issuer-left`.
    standing: Option<String>,
    /// Earliest time of issue: a date, an RFC 3339 time or Unix time in milliseconds.
    from: Option<String>,
    /// Latest time of issue, in the same formats as `from`. A date means the end of that day.
    until: Option<String>,
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    cursor: Option<String>,
    /// Maximum page size: up to 100, default 50.
    limit: Option<u32>,
}

/// A page of documents.
#[derive(Serialize, ToSchema)]
pub(crate) struct DocumentsAnswer {
    /// The documents in order of issue. With `holder`, sorted by digest; with `text`, newest first.
    documents: Vec<DocumentView>,
    /// Value of `cursor` for the next page; absent on the last page. One request scans a limited
    /// number of documents, so a short or empty page is not necessarily the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    next: Option<String>,
    /// The ledger state on which the response is based.
    as_of: AsOf,
}

/// Lists documents that are presented at a border, with filters and cursor pagination.
#[utoipa::path(
    get, path = "/v1/documents", operation_id = "list_documents", tag = "documents", params(ListParams),
    responses((status = 200, description = "One page of results", body = DocumentsAnswer)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
    State(records_port): State<Arc<dyn RecordsPort>>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<ListParams>,
) -> Result<Json<DocumentsAnswer>, ApiError> {
    let limit = read_limit(params.limit)? as usize;
    let filter = Filter::read(&params)?;
    check_range(("from", filter.from_ms), ("until", filter.until_ms))?;
    let mut audit_params = json!({
        "issuer": params.issuer, "holder": params.holder, "kind": params.kind,
        "standing": params.standing, "from_ms": filter.from_ms, "until_ms": filter.until_ms,
    });
    check_member(&*node, "issuer", filter.issuer.as_deref()).await?;
    let source = match &params.text {
        Some(text) => {
            check_reader(&caller, RecordType::Document)?;
            check_words(text)?;
            Source::Text { records_port: &*records_port, caller: &caller, text }
        }
        None => match filter.holder {
            Some(holder) => Source::Holder(holder),
            None => Source::Issuer(params.issuer.unwrap_or_else(|| node.member())),
        },
    };
    let mut after = params.cursor.unwrap_or_else(|| source.initial_cursor(filter.from_ms));
    let mut documents = Vec::new();
    let as_of = AsOf::newest(&*node).await?;
    let removals = Removals::new(node.former_members().await?);
    for _ in 0..MAX_LIST_CALLS {
        let page;
        (page, after) = source.page(&*node, after, limit - documents.len()).await?;
        if source.has_passed_time(page.last(), filter.until_ms) {
            after.clear();
        }
        let answers = page.into_iter().map(|document| DocumentAnswer {
            as_of_ms: as_of.now_ms(),
            standing: document.standing(as_of.now_ms()),
            document,
        });
        let views = answers
            .filter(|it| filter.matches_document(&it.document))
            .map(|it| document_view(it, &removals, as_of.time_ms));
        documents
            .extend(views.filter(|it| filter.standing.is_none_or(|wanted| wanted == it.standing)));
        if after.is_empty() || documents.len() >= limit {
            break;
        }
    }
    if params.text.is_some() {
        audit_params["documents"] = documents.iter().map(|it| it.document.as_str()).collect();
    }
    audit.record(audit_params, as_of.height, documents.len())?;
    let next = Some(after).filter(|it| !it.is_empty());
    Ok(Json(DocumentsAnswer { documents, next, as_of }))
}

/// The parsed conditions that a document must meet.
struct Filter {
    issuer: Option<String>,
    holder: Option<[u8; 32]>,
    kind: Option<DocumentKind>,
    standing: Option<&'static str>,
    from_ms: u64,
    until_ms: u64,
}

impl Filter {
    fn read(params: &ListParams) -> Result<Filter, ApiError> {
        let holder = params.holder.as_deref().map(|it| parse_hex_bytes("holder", it)).transpose();
        let kind = params.kind.as_deref().map(|it| parse_enum("kind", it)).transpose();
        let standing = params.standing.as_deref().map(|name| match name {
            ISSUER_LEFT => Ok(ISSUER_LEFT),
            _ => parse_enum("standing", name).map(DocumentStanding::name),
        });
        Ok(Filter {
            issuer: params.issuer.clone(),
            holder: holder.map_err(FieldError::into_parameter_error)?,
            kind: kind.map_err(FieldError::into_parameter_error)?,
            standing: standing.transpose().map_err(FieldError::into_parameter_error)?,
            from_ms: params.from.as_deref().map_or(Ok(0), parse_start_ms)?,
            until_ms: params
                .until
                .as_deref()
                .map_or(Ok(u64::MAX), |it| parse_end_ms("until", it))?,
        })
    }

    fn matches_document(&self, document: &Document) -> bool {
        let held_by = document.title.as_ref().map(|title| title.holder);
        self.issuer.as_ref().is_none_or(|it| *it == document.issuer)
            && self.holder.is_none_or(|it| Some(it) == held_by)
            && self.kind.is_none_or(|it| it == document.kind)
            && (self.from_ms..=self.until_ms).contains(&document.issued_ms)
    }
}

/// The index from which candidates are read. The handler picks the most selective index that the
/// filters allow.
enum Source<'a> {
    Issuer(String),
    Holder([u8; 32]),
    Text { records_port: &'a dyn RecordsPort, caller: &'a Caller, text: &'a str },
}

impl Source<'_> {
    /// Returns the initial cursor. In the index by issuer, it skips the documents that were issued
    /// before `from_ms`.
    fn initial_cursor(&self, from_ms: u64) -> String {
        let Source::Issuer(issuer) = self else { return String::new() };
        // The contract id 1 is a placeholder: the cursor holds only the key's suffix, which
        // leaves that id out.
        let key = StateKey::new(1).component(ISSUED);
        let key = key.and_then(|key| key.component(issuer.as_bytes()));
        let key = key.and_then(|key| key.component(&from_ms.to_be_bytes()));
        key.map_or_else(|_| String::new(), |key| hex::encode(key.suffix()))
    }

    /// Whether all documents after `last` are known to be issued after `until_ms`. Only the index
    /// by issuer can show this, because it is sorted by time of issue.
    fn has_passed_time(&self, last: Option<&Document>, until_ms: u64) -> bool {
        matches!(self, Source::Issuer(_)) && last.is_some_and(|it| it.issued_ms > until_ms)
    }

    /// Returns up to `max` documents after a cursor, and the next cursor, which is empty after the
    /// last page.
    async fn page(
        &self,
        node: &dyn NodePort,
        after: String,
        max: usize,
    ) -> Result<(Vec<Document>, String), ApiError> {
        let limit = max as u32;
        let local = ConsistencyParam::default();
        let decode_cursor = || {
            hex::decode(&after).map_err(|_| {
                ApiError::parameter("cursor", "must be the `next` value of the previous page")
            })
        };
        let (page, _): (DocumentPage, AsOf) = match self {
            Source::Issuer(issuer) => {
                let query = IssuedQuery { issuer: issuer.clone(), after: decode_cursor()?, limit };
                query_contract(node, (CONTRACT, "issued"), &query, local).await?
            }
            Source::Holder(holder) => {
                let query = HeldQuery { holder: *holder, after: decode_cursor()?, limit };
                query_contract(node, (CONTRACT, "held"), &query, local).await?
            }
            Source::Text { records_port, caller, text } => {
                let after = Some(after).filter(|it| !it.is_empty());
                return search_records(node, *records_port, caller, text_query(text, after, max))
                    .await;
            }
        };
        Ok((page.items, hex::encode(page.next)))
    }
}

fn text_query(text: &str, after: Option<String>, limit: usize) -> RecordSearch {
    let mut terms = Terms::default();
    terms.add_words(text);
    RecordSearch {
        terms,
        from_ms: 0,
        until_ms: u64::MAX,
        after,
        limit,
        purpose: None,
        changed_since: None,
        oldest_first: false,
        includes_withdrawn: false,
    }
}

/// Returns the issued documents whose private records match a query, and the next cursor.
async fn search_records(
    node: &dyn NodePort,
    records_port: &dyn RecordsPort,
    caller: &Caller,
    text_query: RecordSearch,
) -> Result<(Vec<Document>, String), ApiError> {
    let page = records_port.find(RecordType::Document, text_query).await?;
    report_reads(records_port, caller.read_context(), RecordType::Document, &page.records).await?;
    let file_digest = |text: &String| -> Option<Hash> {
        serde_json::from_str::<Value>(text).ok()?.pointer("/file/sha256")?.as_str()?.parse().ok()
    };
    let mut documents = Vec::new();
    for digest in page.records.iter().filter_map(|record| file_digest(record.document.as_ref()?)) {
        let query = DocumentQuery { digest, as_of_ms: None };
        let (answer, _): (Option<DocumentAnswer>, AsOf) =
            query_contract(node, (CONTRACT, "document"), &query, ConsistencyParam::default())
                .await?;
        documents.extend(answer.map(|it| it.document));
    }
    Ok((documents, page.next.unwrap_or_default()))
}
