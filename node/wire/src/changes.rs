//! The notifications that an account has not dismissed: `/v1/aeo/changes`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{
    authorizations::{AuthorizationRow, DecisionAnswer},
    findings::{FindingGaps, FindingNotice, ResultNotice},
    ledger::{AsOf, LoadProgress},
    withholdings::{NamesakeNotice, WithholdingRow},
};

/// The changes that the caller has not dismissed.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangesAnswer {
    /// The changes: losses first, then those of watched operators, then the newest.
    pub changes: Vec<StatusChange>,
    /// Number of changes, including those beyond `limit`.
    pub total: usize,
    /// Number of these changes that concern watched operators.
    pub watched: usize,
    /// With `grouped`: the groups of changes, newest first. `changes` and `total` omit them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub groups: Vec<ChangeGroup>,
    /// The arrangements with partners that began or ended. Ended arrangements come first.
    #[serde(default)]
    #[schema(required = false)]
    pub arrangements: Vec<ArrangementNotice>,
    /// Partners' withholdings that concern this member's AEOs, followed by those lifted in the last
    /// 90 days.
    #[serde(default)]
    #[schema(required = false)]
    pub withholdings: Vec<WithholdingRow>,
    /// Number of withholdings, lifted or not, including those beyond `limit`.
    #[serde(default)]
    #[schema(required = false)]
    pub total_withholdings: usize,
    /// For a supervisor: the operators to which the node has extended one of the member's
    /// withholdings, the newest first. An extension that was made together with its withholding is
    /// not listed. Dismiss an entry by naming it in `withholdings`.
    #[serde(default)]
    #[schema(required = false)]
    pub extensions: Vec<WithholdingRow>,
    /// Number of extensions, including those beyond `limit`.
    #[serde(default)]
    #[schema(required = false)]
    pub total_extensions: usize,
    /// For a supervisor: the partners' operators that have the legal name of an operator whose
    /// benefits this member withholds, the newest first.
    #[serde(default)]
    #[schema(required = false)]
    pub namesakes: Vec<NamesakeNotice>,
    /// Number of namesakes, including those beyond `limit`.
    #[serde(default)]
    #[schema(required = false)]
    pub total_namesakes: usize,
    /// The member's sharing agreements that a partner has suspended or left in the last 90 days.
    #[serde(default)]
    #[schema(required = false)]
    pub agreements: Vec<AgreementNotice>,
    /// Partners' control results of the last 90 days, with their corrections and withdrawals. A
    /// result is listed if it is serious, was prompted by one of this member's results, or names
    /// one of this member's AEOs or a watched firm. Results with `concerns` come first, then
    /// corrections and withdrawals.
    #[serde(default)]
    #[schema(required = false)]
    pub results: Vec<ResultNotice>,
    /// Number of results, including those beyond `limit`; absent while the node cannot list them.
    pub total_results: Option<usize>,
    /// A digest that changes whenever the complete list of results changes. To detect changes, poll
    /// with `limit=0`. The response then contains no results, so the node reports no read to their
    /// owners.
    pub results_digest: Option<String>,
    /// For a supervisor: the member's own serious findings of the last 90 days whose exporter or
    /// importer is an eligible partner operator, newest first. An operator leaves this list when a
    /// withholding of its benefits is recorded or lifted. Dismiss an entry by naming it in
    /// `findings`.
    #[serde(default)]
    #[schema(required = false)]
    pub own_findings: Vec<FindingNotice>,
    /// Number of this member's findings, including those beyond `limit`.
    #[serde(default)]
    #[schema(required = false)]
    pub total_own_findings: usize,
    /// The current findings in `results` that name one of this member's AEOs or a watched
    /// authorization: serious ones first, then the newest. This list does not report that a finding
    /// was cleared or withdrawn, so use `results` instead.
    #[serde(default)]
    #[schema(required = false)]
    pub findings: Vec<FindingNotice>,
    /// Number of findings, including those beyond `limit`; absent while the node cannot list them.
    pub total_findings: Option<usize>,
    /// The partners whose agreements do not permit using their control results as findings.
    #[serde(flatten)]
    pub finding_gaps: FindingGaps,
    /// Whether names or findings are missing because the node is still indexing them.
    pub indexing: bool,
    /// The progress of the indexes that the node is loading, while `indexing` is true.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub loading: Vec<LoadProgress>,
    /// The next time at which any authorization changes without a transaction, for example because
    /// it expires, Unix time in milliseconds.
    pub changes_ms: Option<u64>,
    /// The ledger state on which the response is based.
    #[serde(flatten)]
    pub as_of: AsOf,
}

/// Many changes of one issuer's authorizations in quick succession, as an import causes them.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeGroup {
    /// The value of the parameter `group` that lists these changes.
    pub id: String,
    /// Id of the issuer.
    pub member: String,
    /// Time of the last change, Unix time in milliseconds.
    pub changed_ms: u64,
    /// Number of changes.
    pub total: usize,
    /// Number of changes that are suspensions in effect.
    pub suspended: usize,
    /// Number of changes that are revocations in effect.
    pub revoked: usize,
    /// Number of changes that are losses of any kind, including suspensions and revocations.
    pub lost: usize,
    /// Number of changes that took validity or benefits from past days.
    pub backdated: usize,
}

/// A change in which an authorization lost or gained its validity or benefits.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct StatusChange {
    /// The authorization with its present status.
    pub authorization: AuthorizationRow,
    /// `true` for a loss, `false` for a gain.
    pub lost: bool,
    /// The kind of change. `status`: the validity was lost or regained. `eligibility`: `benefits`
    /// were lost or gained, while the authorization stayed valid. `scheduled`: the validity will be
    /// lost, as the field `scheduled` says. `backdated`: the present status is unchanged, but the
    /// periods in `past_losses` lost their validity or benefits.
    #[serde(default)]
    #[schema(example = "status", required = false)]
    pub cause: String,
    /// The benefits that were lost or gained.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub benefits: Vec<TypeAndRole>,
    /// If the authorization lost all its benefits: the reason code that `/v1/aeo/benefit` returns
    /// for `changed_ms`.
    #[schema(example = "no-consent")]
    pub reason: Option<String>,
    /// The future status, if the cause is `scheduled`.
    pub scheduled: Option<ScheduledStatus>,
    /// The present eligibility at this node's member, with its reason.
    #[serde(default)]
    #[schema(required = false)]
    pub decision: DecisionAnswer,
    /// Time of the change, Unix time in milliseconds. For a backdated change, this is the time of
    /// recording.
    pub changed_ms: u64,
    /// For a backdated loss of validity: its effective time, Unix time in milliseconds. Checks
    /// between this time and `changed_ms` still found the authorization valid, so review those
    /// consignments.
    pub backdated_ms: Option<u64>,
    /// The past periods in which the authorization retroactively lost its validity or benefits,
    /// oldest first. Dismissed periods are omitted, and so is the period that starts at
    /// `backdated_ms`. Review the consignments of these periods, because earlier checks gave a more
    /// favourable result.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub past_losses: Vec<PastLossAnswer>,
    /// Whether the operator is on the caller's watch list.
    pub watched: bool,
    /// After a loss: another authorization of the operator that is valid now, such as a renewal.
    pub valid_instead: Option<AuthorizationRow>,
}

/// A past period in which an authorization retroactively lost its validity or benefits.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PastLossAnswer {
    /// `status`: the authorization is no longer valid in the period. `eligibility`: it is valid,
    /// but lost benefits.
    pub cause: String,
    /// Start of the period, Unix time in milliseconds.
    pub from_ms: u64,
    /// End of the period (exclusive), Unix time in milliseconds.
    pub until_ms: u64,
}

/// A type and a role for which benefits can be due.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TypeAndRole {
    /// AEO type.
    #[serde(rename = "type")]
    pub aeo_type: String,
    /// Supply chain role.
    pub role: String,
}

/// A status that is recorded and not yet in effect.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ScheduledStatus {
    /// The status, such as `suspended`.
    pub standing: String,
    /// Time at which it takes effect, Unix time in milliseconds.
    pub effective_ms: u64,
}

/// The start or the end of an arrangement with one partner.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ArrangementNotice {
    /// Id of the arrangement.
    pub mra: String,
    /// Id of the partner.
    pub partner: String,
    /// `true` if the arrangement ended.
    pub lost: bool,
    /// Time of the change, Unix time in milliseconds.
    pub changed_ms: u64,
    /// Number of the partner's valid authorizations that the arrangement covers or covered.
    pub authorizations: usize,
}

/// A partner's suspension of a sharing agreement, or its departure from one.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AgreementNotice {
    /// Id of the agreement.
    pub agreement: String,
    /// Id of the partner.
    pub partner: String,
    /// `suspended` or `left`.
    pub change: String,
    /// Time of the change, Unix time in milliseconds.
    pub changed_ms: u64,
}
