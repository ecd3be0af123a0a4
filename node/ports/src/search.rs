//! The port for lookups across records: operators' names, counts of control results, and recent
//! transactions.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::{Deref, RangeInclusive},
    sync::Arc,
    time::Duration,
};

use precinto_protocol::{
    agreements::Agreement,
    commitment::{Disclosure, RecordType},
    identity::MemberId,
    outcome::{Event, Outcome},
    records::{Month, RecordId},
    transaction::TransactionId,
};
use precinto_register::{Finding, Findings, NameIndex, OperatorDetails, Register};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::{
    feed::AwaitedQuery,
    loading::LoadProgress,
    port::{BoxFuture, Cursor, PortFuture},
};

/// A read guard for an index. The index is not updated from the ledger while the guard is held.
pub type IndexGuard<T> = Box<dyn Deref<Target = T> + Send + Sync>;

/// Lookups in the ledger, and in the private records that the node's member may use now. No method
/// scans the vault.
pub trait SearchPort: Send + Sync + 'static {
    /// Whether private records can be read: the node has caught up with the ledger since its start.
    /// Does not wait while there is no leader.
    fn is_ready(&self) -> BoxFuture<'_, bool>;

    /// Returns the progress of every index of the channel that is loading now. Does not wait.
    fn loading(&self) -> Vec<LoadProgress>;

    /// Whether the indexes that the node builds at its start are complete.
    fn has_loaded_indexes(&self) -> bool;

    /// Waits until the register includes every executed block, and returns it. Fails with
    /// `index-incomplete` if the wait is too long.
    fn register(&self) -> PortFuture<'_, IndexGuard<Register>>;

    /// Returns the index of the operator names that the member may use now. Fails with
    /// `index-incomplete` if the index is not ready within `timeout`.
    fn names(&self, timeout: Duration) -> PortFuture<'_, IndexGuard<NameIndex>>;

    /// Returns the index of the findings that may raise an alert now. Fails with `index-incomplete`
    /// if the index is not ready within `timeout`.
    fn findings(&self, timeout: Duration) -> PortFuture<'_, IndexGuard<Findings>>;

    /// For each finding, returns the document fields that an alert may show now, or null if there
    /// are none.
    fn alert_documents(&self, requested: Vec<Arc<Finding>>) -> PortFuture<'_, Vec<Value>>;

    /// Returns the agreements that the member has signed.
    fn agreements(&self) -> PortFuture<'_, Vec<Agreement>>;

    /// Returns the partners whose control results may not raise an alert on a firm, or on a key of
    /// one of these `kinds`.
    fn partners_without_alerts(
        &self,
        kinds: Vec<precinto_records::MatchKind>,
    ) -> PortFuture<'_, Vec<MemberId>>;

    /// Returns the owners of the records that the feed must wait for: this node lacks them, and a
    /// sibling might have them. Returns `None` while the node cannot determine the owners yet.
    fn awaited_owners(&self, query: AwaitedQuery) -> PortFuture<'_, Option<BTreeSet<MemberId>>>;

    /// Returns the owners of the records that this node lacks and that another node of the member
    /// might hold. `owner` limits the result to one member. Call this before reading the records,
    /// because a record that arrives during the read can be absent from the result, although the
    /// node no longer lacks it.
    fn incomplete_owners(&self, types: &[RecordType], owner: Option<&str>) -> Vec<MemberId>;

    /// Finds up to `limit` operators whose name matches `text`, and up to `limit` whose name is
    /// similar.
    fn find_names(&self, text: String, limit: usize) -> PortFuture<'_, NameMatches>;

    /// Returns the operator details for each requested authorization (member and number). Skips
    /// authorizations without a usable record.
    fn details(&self, requested: Vec<(MemberId, String)>) -> PortFuture<'_, Vec<OperatorDetails>>;

    /// Discloses fields of usable `aeo` records. `requested` maps each record's owner and id to the
    /// texts that the client searched for. Each disclosure has the legal name, and the identifiers
    /// that match one of those texts.
    fn disclose(
        &self,
        requested: BTreeMap<(MemberId, RecordId), Vec<String>>,
    ) -> PortFuture<'_, BTreeMap<(MemberId, RecordId), Disclosure>>;

    /// Counts the usable control results of a scope.
    fn control_summary(&self, scope: SummaryScope) -> PortFuture<'_, ControlSummary>;

    /// Returns a page of executed transactions, newest first.
    fn transactions(&self, filter: TransactionFilter) -> PortFuture<'_, TransactionPage>;
}

/// The result of a search by name.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct NameMatches {
    /// Member and number of each matching authorization.
    pub authorizations: Vec<(MemberId, String)>,
    /// Member and number of each authorization with a similar name.
    pub similar: Vec<(MemberId, String)>,
    /// Whether there might be further matches.
    pub has_more: bool,
    /// Whether the index is incomplete.
    pub indexing: bool,
}

/// The control results that a summary counts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SummaryScope {
    /// The owner; `None` for all members.
    pub member: Option<MemberId>,
    /// The months of the controls.
    pub months: RangeInclusive<Month>,
}

impl SummaryScope {
    /// Whether the scope includes `member`'s results for `month`.
    pub fn includes(&self, member: &str, month: Month) -> bool {
        self.member.as_ref().is_none_or(|it| it == member) && self.months.contains(&month)
    }
}

/// Counts of the control results that a member may use. Withdrawn results are not counted. The
/// results in `left_out` count only in `categories` and in the seized quantities.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct ControlSummary {
    /// Whether the counts are incomplete because the node is still reading its records.
    pub indexing: bool,
    /// Counts by month, member, finding, and whether the consignment was selected at random.
    pub rows: Vec<SummaryRow>,
    /// Counts by category of irregularity. A result counts once in each of its categories.
    pub categories: Vec<CategoryCount>,
    /// Counts by HS chapter. A result counts once for each chapter among its lines.
    pub chapters: Vec<ChapterCount>,
    /// Counts by country of origin. A result counts once for each origin among its lines.
    pub origins: Vec<OriginCount>,
    /// Counts by the delay between a control and the entry of its result, shortest first.
    pub delays: Vec<DelayCount>,
    /// Outcomes of the controls that were selected by a model or at random, by member, month and
    /// model. Only results that may be used for training are counted.
    pub hit_rates: Vec<HitRateRow>,
    /// The partners whose results are excluded from all rates. Under their agreements, the outcome
    /// of a control decides whether its result, or some of its fields, are shared. Such results
    /// would bias the rates.
    #[schema(required = false)]
    pub left_out: Vec<LeftOut>,
    /// The seized quantities by goods and by the countries of dispatch and destination.
    #[schema(required = false)]
    pub seized_by_route: Vec<SeizedQuantity>,
    /// The seized quantities by goods and by method of concealment.
    #[schema(required = false)]
    pub seized_by_concealment: Vec<SeizedQuantity>,
    /// The seized quantities by goods and by the month of the control.
    #[schema(required = false)]
    pub seized_by_month: Vec<SeizedQuantity>,
    /// Number of results that state a quantity, but omit or withhold the action taken, such as
    /// seizure or destruction. These quantities are not counted as seized.
    #[schema(required = false)]
    pub seized_unknown: u64,
}

/// The results of one partner that are excluded from all rates.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct LeftOut {
    /// Id of the partner.
    pub member: String,
    /// Number of results.
    pub count: u64,
}

/// The total quantity of one kind of goods, in results where the action taken is `seized` or
/// `destroyed`. A country or a method of concealment is absent if the results do not state it, or
/// if it is withheld.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, ToSchema)]
pub struct SeizedQuantity {
    /// Code of the list `irregularity-types`.
    #[serde(rename = "type")]
    pub irregularity: String,
    /// Code of the list `drug-types`.
    pub drug: Option<String>,
    /// The total, as a decimal number.
    pub amount: String,
    /// Unit of the total. Tonnes, grams and milligrams are converted to `KGM`, and millilitres to
    /// `LTR`.
    pub unit: String,
    /// Number of results.
    pub count: u64,
    /// In `seized_by_route`: the country of dispatch.
    pub departure: Option<String>,
    /// In `seized_by_route`: the country of destination.
    pub destination: Option<String>,
    /// In `seized_by_concealment`: the code of the list `concealment-methods`.
    pub concealment: Option<String>,
    /// In `seized_by_month`: the month of the controls in local time, YYYY-MM.
    pub month: Option<String>,
}

/// Counts of one member's controls in one month that were selected by the same model, or at random.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct HitRateRow {
    /// Id of the member that owns the results.
    pub member: String,
    /// Month of the controls in local time, YYYY-MM.
    pub month: String,
    /// Name of the model in `selection.model`; absent for random controls.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    /// Number of controls whose result says whether the goods were in order.
    pub controls: u64,
    /// Number of these controls with a finding.
    pub findings: u64,
    /// Number of selected consignments whose result does not say whether the goods were in order,
    /// for example because the officer dismissed the suspicion or checked only documents.
    pub unlabelled: u64,
    /// For random controls, the number of `controls` that name each model in `selection.model`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(required = false)]
    pub named_models: BTreeMap<String, u64>,
}

/// The number of control results that have the same month, member and finding, and the same value
/// of `random`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct SummaryRow {
    /// Month of the control, YYYY-MM.
    pub month: String,
    /// Id of the member that owns the results.
    pub member: String,
    /// Finding: `conforming`, `minor`, `discrepancy` or `not-verified`.
    pub finding: &'static str,
    /// Whether the consignments were selected at random; absent if an agreement withholds how they
    /// were selected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub random: Option<bool>,
    /// Number of results.
    pub count: u64,
}

/// The number of control results with one category of irregularity.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct CategoryCount {
    /// Category, such as `narcotics`.
    pub category: &'static str,
    /// Number of results.
    pub count: u64,
}

/// The number of control results with goods of one HS chapter.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct ChapterCount {
    /// HS chapter.
    pub chapter: u8,
    /// Number of results.
    pub count: u64,
    /// Number of these results whose finding is `minor` or `discrepancy`.
    pub findings: u64,
}

/// The number of control results with goods of one origin.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct OriginCount {
    /// ISO 3166-1 alpha-2 code.
    pub country: String,
    /// Number of results.
    pub count: u64,
    /// Number of these results whose finding is `minor` or `discrepancy`.
    pub findings: u64,
}

/// The number of control results in one range of delays.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct DelayCount {
    /// Upper bound of the delay in whole days, rounded down: 0, 1, 7 or 30. Absent for longer
    /// delays.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub days: Option<u8>,
    /// Number of results.
    pub count: u64,
}

/// Filters for a list of transactions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransactionFilter {
    /// Only transactions of this member.
    pub member: Option<MemberId>,
    /// Only calls of this contract.
    pub contract: Option<String>,
    /// `Some(true)` selects only committed transactions, and `Some(false)` only rejected ones.
    pub committed: Option<bool>,
    /// Earliest ledger time, Unix time in milliseconds.
    pub from_ms: u64,
    /// Latest ledger time.
    pub until_ms: u64,
    /// Height and index of the newest item to examine.
    pub start: Option<Cursor>,
    /// Maximum number of transactions.
    pub limit: usize,
}

/// A page of transactions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TransactionPage {
    /// The transactions, newest first. An empty page is not necessarily the last.
    pub transactions: Vec<TransactionOutline>,
    /// Start of the next page; `None` after the last page.
    pub next: Option<Cursor>,
}

/// An executed transaction without its arguments.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransactionOutline {
    /// Id of the transaction.
    pub id: TransactionId,
    /// Height of the block, and index in the block.
    pub position: Cursor,
    /// Ledger time, Unix time in milliseconds.
    pub time_ms: u64,
    /// The author's member.
    pub member: MemberId,
    /// Name of the contract.
    pub contract: String,
    /// Name of the method.
    pub method: String,
    /// Outcome of the execution.
    pub outcome: Outcome,
    /// The events that the transaction emitted, in order.
    pub events: Vec<Event>,
}
