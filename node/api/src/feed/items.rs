//! The pages and items of the feed.

use std::collections::BTreeSet;

use precinto_member::notices::selection::SelectedFinding;
use precinto_ports::ShownRecord;
use precinto_protocol::{aeo::verdict::Verdict, agreements::RecordRef, hash::Hash};
use precinto_register::{Concern, Finding, FindingKey, Holder, NamedAuthorization, Notice, View};
use precinto_wire::{
    authorizations::{AuthorizationRow, DecisionAnswer},
    findings::{FindingAnswer, Measures},
};
use serde::Serialize;
use utoipa::ToSchema;

use super::{AUTHORIZATION, FINDING};
use crate::{
    answers::{
        records::RecordAnswer,
        results::{finding_answer, measures_against},
        rows::RowBuilder,
    },
    error::ApiError,
    http::incomplete::Omission,
    model::AsOf,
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
    /// The owners of requested records that this node lacks, and that another node of its member
    /// might hold. The feed delays `synced` while it waits for those records, so that your copy
    /// does not delete them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub(super) incomplete: Vec<String>,
    /// Genesis hash of the channel.
    pub(super) channel: String,
    /// Number of recoveries so far. After a recovery, an item can differ although its counts and
    /// heights are the same.
    #[schema(required = false)]
    pub(crate) epoch: u32,
    #[serde(flatten)]
    pub(crate) as_of: AsOf,
    /// The data that the page may lack, for the response header.
    #[serde(skip)]
    pub(crate) omissions: BTreeSet<Omission>,
}

impl FeedPage {
    /// Returns a page that has no items, and does not claim that a copy is complete.
    pub(crate) fn empty(channel: String, epoch: u32, as_of: AsOf) -> FeedPage {
        let items = Vec::new();
        let next = String::new();
        let incomplete = Vec::new();
        FeedPage {
            items,
            next,
            more: true,
            incomplete,
            channel,
            epoch,
            as_of,
            omissions: BTreeSet::new(),
        }
    }
}

/// The present state of one key, or a `reset` or `synced` marker. Ignore an item of an unknown
/// kind.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize, ToSchema)]
pub(crate) struct FeedItem {
    /// The kind of item, which determines what the consumer must do.
    ///
    /// - `authorization`, `record` or `finding`: store the item.
    /// - `gone`: delete the key, if you have it.
    /// - `reset`: a full list of all items starts here.
    /// - `synced`: the full list is complete. Delete every key that was not in it.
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
    /// A digest of the record's visible fields. Fetch the document again only when the digest
    /// changes.
    digest: Option<String>,
    /// Present if the record may be used for the requested `purpose`.
    #[serde(rename = "use")]
    usable: Option<FeedUse>,
    /// A partner's control result with an irregularity that the parameter `concerns` selects.
    finding: Option<FeedFinding>,
    /// Present if the owner corrected or withdrew the finding in the last 90 days. Only for the
    /// kinds `finding` and `gone`.
    revision: Option<FeedRevision>,
    /// The owner of the record, if `kind` is `gone`.
    member: Option<String>,
    /// The id of the record, if `kind` is `gone`.
    id: Option<String>,
    /// The reason, if `kind` is `gone`: `erased`, `expired` (the retention period has ended),
    /// `not-held` (the node lacks the newest version) or `unrelated` (the result is no longer a
    /// finding that `concerns` selects).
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
    /// The lookup tags under which this node finds the authorization: the tag in `operator`, and
    /// the tags of the aliases in force for the node's member. Compare them with the field
    /// `lookups` from `/v1/aeo/tags`.
    #[schema(required = false)]
    tags: Vec<String>,
}

/// The terms on which a record may be used for the requested purpose.
#[derive(Serialize, ToSchema)]
struct FeedUse {
    /// Digest of the fields for this purpose. If it differs from the item's digest, fetch the
    /// record with `purpose`.
    digest: String,
    /// Time until which the record may be used, Unix time in milliseconds; absent if there is no
    /// limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    keep_until_ms: Option<u64>,
}

/// A finding with the operators that it concerns.
#[derive(Serialize, ToSchema)]
struct FeedFinding {
    #[serde(flatten)]
    result: FindingAnswer,
    /// The authorizations whose holders appear in the result. Lists only those that this member
    /// issued or whose operator is watched, so the list can be empty.
    operators: Vec<FeedOperator>,
    /// The reasons why the finding concerns this member: any of `route`, `own-aeo`, `watched`,
    /// `answer` and `lookout`, as in `/v1/aeo/changes`.
    #[schema(required = false)]
    concerns: Vec<&'static str>,
    /// Whether the finding is news: the control took place in the last 90 days, or one of this
    /// member's results prompted it. If not, wake nobody.
    #[schema(required = false)]
    news: bool,
}

/// An authorization whose holder appears in a finding.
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
        let NamedAuthorization { role, member, number, .. } = holder.authorization;
        FeedOperator { role, member, number, measures }
    }
}

/// A correction or a withdrawal that replaced a finding.
#[derive(Serialize, ToSchema)]
struct FeedRevision {
    /// The kind of change: `corrected`, `moved` (the correction concerns other firms), `cleared`
    /// (the correction has no irregularity) or `withdrawn`.
    #[schema(example = "cleared")]
    change: &'static str,
    /// Whether a flag or a decision that was based on the finding may have lost its basis. It is
    /// false only for a correction that upholds the finding, such as a corrected weight.
    #[schema(required = false)]
    retracted: bool,
    /// Number of the newest version.
    version: u32,
    /// Time at which the ledger recorded that version, Unix time in milliseconds.
    recorded_ms: u64,
    /// The reason for a withdrawal.
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawn: Option<&'static str>,
    /// The authorizations whose holders appear in the current or an earlier version of the result.
    operators: Vec<FeedOperator>,
}

impl FeedItem {
    /// Adds the correction or withdrawal that replaced the item's earlier findings.
    pub(super) fn with_revision(self, notice: Option<&Notice<'_>>, view: &View<'_>) -> FeedItem {
        let revision = notice.map(|notice| FeedRevision {
            change: notice.change().name(),
            retracted: notice.is_retraction(),
            version: notice.newest.version,
            recorded_ms: notice.newest.recorded_ms,
            withdrawn: notice.revision.and_then(|it| it.withdrawn).map(|it| it.name()),
            operators: notice.holders(view).into_iter().map(Into::into).collect(),
        });
        FeedItem { revision, ..self }
    }

    /// Creates a `reset` or `synced` marker.
    pub(super) fn marker(kind: &'static str) -> FeedItem {
        FeedItem { kind, ..FeedItem::default() }
    }

    fn with_key(kind: &'static str, type_name: &'static str, member: &str, name: &str) -> FeedItem {
        let key = Some(format!("{type_name}/{member}/{name}"));
        FeedItem { kind, key, item_type: Some(type_name), ..FeedItem::default() }
    }

    pub(super) fn authorization(
        rows: &RowBuilder,
        verdict: Verdict,
        transitions: usize,
        tags: &[Hash],
    ) -> FeedItem {
        let grant = &verdict.authorization.authorization;
        let item = FeedItem::with_key(AUTHORIZATION, AUTHORIZATION, &grant.member, &grant.number);
        let consent = grant.terms.consent;
        let (row, decision) = rows.verdict(verdict);
        let tags = tags.iter().map(|it| it.to_hex()).collect();
        let authorization = Some(FeedAuthorization { row, decision, consent, transitions, tags });
        FeedItem { authorization, ..item }
    }

    pub(super) fn record(record_ref: &RecordRef, shown: ShownRecord) -> Result<FeedItem, ApiError> {
        let ShownRecord { stored, digest, permitted_use } = shown;
        Ok(FeedItem {
            record: Some(RecordAnswer::outline(stored)?),
            digest: Some(digest.to_hex()),
            usable: permitted_use
                .map(|(digest, keep_until_ms)| FeedUse { digest: digest.to_hex(), keep_until_ms }),
            ..FeedItem::with_key(
                "record",
                record_ref.record_type.name(),
                &record_ref.owner,
                &record_ref.id.to_string(),
            )
        })
    }

    pub(super) fn finding(finding: &Finding, selected: SelectedFinding) -> FeedItem {
        let SelectedFinding { authorizations, concerns, is_news } = selected;
        let (owner, record_id) = &finding.key;
        let operators = authorizations
            .into_iter()
            .map(|authorization| Holder::from(authorization).into())
            .collect();
        FeedItem {
            finding: Some(FeedFinding {
                result: finding_answer(finding),
                operators,
                concerns: concerns.into_iter().map(Concern::name).collect(),
                news: is_news,
            }),
            ..FeedItem::with_key(FINDING, FINDING, owner, &record_id.to_string())
        }
    }

    /// Creates the item that tells the consumer to delete its copy of a record or a finding.
    pub(super) fn gone(
        type_name: &'static str,
        (member, id): FindingKey,
        reason: &'static str,
    ) -> FeedItem {
        let item = FeedItem::with_key("gone", type_name, &member, &id.to_string());
        FeedItem { member: Some(member), id: Some(id.to_string()), reason: Some(reason), ..item }
    }
}
