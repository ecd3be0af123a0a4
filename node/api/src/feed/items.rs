//! The pages and items of the feed.

use precinto_protocol::{aeo::verdict::Verdict, agreements::RecordRef, hash::Hash};
use precinto_register::{Finding, FindingKey, Holder, NamedAuthorization, Notice, View};
use precinto_wire::{
    authorizations::{AuthorizationRow, DecisionAnswer},
    findings::{FindingAnswer, Measures},
};
use serde::Serialize;
use utoipa::ToSchema;

use super::{
    AUTHORIZATION, FINDING,
    findings::{finding_answer, measures_against},
};
use crate::{
    error::ApiError,
    model::AsOf,
    ports::feed::ShownRecord,
    routes::{records::answers::RecordAnswer, register::rows::Rows},
};

/// A page of the feed.
#[derive(Serialize, ToSchema)]
pub(crate) struct FeedPage {
    /// The items. Apply them in this order.
    pub(crate) items: Vec<FeedItem>,
    /// Value of `after` for the next page. Store it together with the items.
    pub(crate) next: String,
    /// Whether more changes follow. If `false`, a copy that has applied these items equals the
    /// node's state.
    pub(super) more: bool,
    /// Genesis hash of the channel.
    pub(super) channel: String,
    #[serde(flatten)]
    pub(crate) as_of: AsOf,
}

/// The present state of one key, or a `reset` or `synced` marker. Ignore an item of an unknown
/// kind.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct FeedItem {
    /// `authorization`, `record` or `finding`: store the item. `gone`: delete the key, which you
    /// may never have had. `reset`: a list of everything follows. `synced`: that list is complete,
    /// so delete the keys that it did not have.
    #[schema(example = "authorization")]
    kind: &'static str,
    /// `<type>/<member>/<number or id>`; absent for `reset` and `synced`.
    #[schema(example = "authorization/uy-dna/UY-85")]
    key: Option<String>,
    /// `authorization`, `finding`, or the type of a record.
    #[serde(rename = "type")]
    item_type: Option<&'static str>,
    /// The authorization with its status and eligibility.
    authorization: Option<FeedAuthorization>,
    /// The outline of a record's newest version.
    record: Option<RecordAnswer>,
    /// A digest that changes whenever the visible fields of the record do. Fetch the document only
    /// then.
    digest: Option<String>,
    /// Present if the record may be used for the requested `purpose`.
    #[serde(rename = "use")]
    usable: Option<FeedUse>,
    /// A partner's result with an irregularity that names an own AEO or a watched firm.
    finding: Option<FeedFinding>,
    /// With a `finding`, or a finding that is `gone`: the owner's correction or withdrawal of the
    /// last 90 days.
    revision: Option<FeedRevision>,
    /// With `gone`: the owner of the record.
    member: Option<String>,
    /// With `gone`: the id of the record.
    id: Option<String>,
    /// With `gone`: `erased`; `expired`, after the retention period; `not-held`, if the node does
    /// not have the newest version; `unrelated`, if a result no longer counts as a finding on these
    /// operators.
    reason: Option<&'static str>,
}

/// A row of `/v1/aeo/register`, without the data from private records.
#[derive(Serialize, ToSchema)]
struct FeedAuthorization {
    #[serde(flatten)]
    row: AuthorizationRow,
    #[serde(flatten)]
    decision: DecisionAnswer,
    /// Whether the holder consents to the exchange of its data.
    consent: bool,
    /// Number of entries in the authorization's history.
    transitions: usize,
    /// The lookup tags under which this node finds the authorization: `operator`, and the aliases
    /// in force for the node's member. Compare them with `lookups` of `/v1/aeo/tags`.
    #[schema(required = false)]
    tags: Vec<String>,
}

/// The use of a record for one purpose.
#[derive(Serialize, ToSchema)]
struct FeedUse {
    /// Digest of the fields for this purpose. If it differs from the item's digest, fetch the
    /// record with `purpose`.
    digest: String,
    /// End of the use, Unix time in milliseconds; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    keep_until_ms: Option<u64>,
}

/// A finding with the operators that it concerns.
#[derive(Serialize, ToSchema)]
struct FeedFinding {
    #[serde(flatten)]
    result: FindingAnswer,
    /// The own authorizations, and those of watched operators, whose holders the result names.
    operators: Vec<FeedOperator>,
}

/// An authorization whose holder a finding names.
#[derive(Serialize, ToSchema)]
struct FeedOperator {
    /// The holder's role in the consignment.
    role: String,
    /// Id of the member that granted the authorization.
    member: String,
    /// Authorization number.
    number: String,
    #[serde(flatten)]
    measures: Measures,
}

impl From<Holder> for FeedOperator {
    fn from(holder: Holder) -> FeedOperator {
        let measures = measures_against(&holder);
        let NamedAuthorization { role, member, number, .. } = holder.named;
        FeedOperator { role, member, number, measures }
    }
}

/// A correction or a withdrawal that replaced a finding.
#[derive(Serialize, ToSchema)]
struct FeedRevision {
    /// `corrected`; `moved`, if the correction names other firms; `cleared`, if it has no
    /// irregularity; `withdrawn`.
    #[schema(example = "cleared")]
    change: &'static str,
    /// Number of the newest version.
    version: u32,
    /// Time at which the ledger recorded that version, Unix time in milliseconds.
    recorded_ms: u64,
    /// The reason for a withdrawal.
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawn: Option<&'static str>,
    /// The authorizations whose holders the result names or named.
    operators: Vec<FeedOperator>,
}

impl FeedItem {
    /// Adds the correction or withdrawal that replaced the item's earlier findings.
    pub(super) fn revised(self, notice: Option<&Notice<'_>>, view: &View<'_>) -> FeedItem {
        let revision = notice.map(|it| FeedRevision {
            change: it.change().name(),
            version: it.newest.version,
            recorded_ms: it.newest.recorded_ms,
            withdrawn: it.revision.and_then(|it| it.withdrawn).map(|it| it.name()),
            operators: it.holders(view).into_iter().map(Into::into).collect(),
        });
        FeedItem { revision, ..self }
    }

    pub(super) fn mark(kind: &'static str) -> FeedItem {
        FeedItem { kind, ..FeedItem::default() }
    }

    fn keyed(kind: &'static str, of: &'static str, member: &str, name: &str) -> FeedItem {
        let key = Some(format!("{of}/{member}/{name}"));
        FeedItem { kind, key, item_type: Some(of), ..FeedItem::default() }
    }

    pub(super) fn authorization(
        rows: &Rows,
        verdict: Verdict,
        transitions: usize,
        tags: &[Hash],
    ) -> FeedItem {
        let of = &verdict.authorization.authorization;
        let item = FeedItem::keyed(AUTHORIZATION, AUTHORIZATION, &of.member, &of.number);
        let consent = of.terms.consent;
        let (row, decision) = rows.verdict(verdict);
        let tags = tags.iter().map(|it| it.to_hex()).collect();
        let authorization = Some(FeedAuthorization { row, decision, consent, transitions, tags });
        FeedItem { authorization, ..item }
    }

    pub(super) fn record(of: &RecordRef, shown: ShownRecord) -> Result<FeedItem, ApiError> {
        let ShownRecord { kept, digest, usable } = shown;
        Ok(FeedItem {
            record: Some(RecordAnswer::outline(kept)?),
            digest: Some(digest.to_hex()),
            usable: usable.map(|it| FeedUse { digest: it.0.to_hex(), keep_until_ms: it.1 }),
            ..FeedItem::keyed("record", of.record_type.name(), &of.owner, &of.id.to_string())
        })
    }

    pub(super) fn finding(finding: &Finding, named: Vec<NamedAuthorization>) -> FeedItem {
        let operators = named.into_iter().map(|it| Holder::from(it).into()).collect();
        FeedItem {
            finding: Some(FeedFinding { result: finding_answer(finding), operators }),
            ..FeedItem::keyed(FINDING, FINDING, &finding.key.0, &finding.key.1.to_string())
        }
    }

    pub(super) fn gone(
        of: &'static str,
        (member, id): FindingKey,
        reason: &'static str,
    ) -> FeedItem {
        let item = FeedItem::keyed("gone", of, &member, &id.to_string());
        FeedItem { member: Some(member), id: Some(id.to_string()), reason: Some(reason), ..item }
    }
}
