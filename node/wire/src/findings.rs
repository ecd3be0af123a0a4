//! Findings, which are control results with an irregularity, and the notifications about them.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{
    authorizations::{AuthorizationRow, DecisionAnswer},
    results::ControlSubject,
};

/// A control result with an irregularity.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FindingAnswer {
    /// Id of the member that owns the result.
    pub member: String,
    /// Id of the record of type `control-result`.
    pub id: String,
    /// Version number of the result. This is the newest version, unless the finding has been
    /// replaced.
    pub version: u32,
    /// Time at which the ledger recorded that version, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// Time of the control, Unix time in milliseconds; the start of its month if the time is
    /// withheld.
    pub controlled_ms: u64,
    /// Local date of the control, `YYYY-MM-DD`.
    #[serde(default)]
    #[schema(required = false)]
    pub controlled_on: String,
    /// Present and true if the time is withheld. Only the month of `controlled_on` is then known.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub month_only: bool,
    /// Whether an irregularity has the severity `serious`.
    pub serious: bool,
    /// Categories of the irregularities, such as `narcotics`.
    pub categories: Vec<String>,
}

/// A serious finding that has a firm or an identifier in common with a declaration.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MatchedFinding {
    /// The control result.
    #[serde(flatten)]
    pub result: FindingAnswer,
    /// The parts of the declaration that the result has too: the role of each such firm, such as
    /// `exporter`, and any of `container`, `ucr`, `mrn`, `parcel`, `plate`, `vessel`, `seal`,
    /// `transport-document`, `name` and `subheading`.
    pub matched: Vec<String>,
    /// The two roles of each firm that the declaration and the result have in common.
    #[serde(default)]
    #[schema(required = false)]
    pub roles: Vec<MatchedRoles>,
}

/// The roles of a firm that both a declaration and a finding name.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MatchedRoles {
    /// The role in the declaration.
    #[schema(example = "exporter")]
    pub declared: String,
    /// The role in the control result; empty if the owner withholds it.
    #[schema(example = "seller")]
    pub found: String,
}

/// A partner's finding that names one of this member's AEOs or a watched operator.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FindingNotice {
    /// The control result.
    #[serde(flatten)]
    pub result: FindingAnswer,
    /// The authorizations of the operators that appear in the result.
    pub operators: Vec<NamedHolder>,
}

/// An authorization of an operator that appears in a finding.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NamedHolder {
    /// The holder's role in the consignment.
    pub role: String,
    /// The authorization with its present status.
    pub authorization: AuthorizationRow,
    /// The present eligibility at this node's member, with its reason.
    #[serde(default)]
    #[schema(required = false)]
    pub decision: DecisionAnswer,
    /// Whether the operator is on the caller's watch list.
    pub watched: bool,
    /// The actions that this member has taken against the holder, such as a suspension.
    #[serde(flatten)]
    pub measures: Measures,
}

/// The consequences for a firm after a finding about it was replaced: whether the firm is still
/// mentioned, and which of this member's actions against it, such as a suspension, remain in force.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Measures {
    /// Present and true if the result's findings no longer name this holder, as far as the node can
    /// read them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub former: bool,
    /// Time at which this member suspended, revoked or annulled the authorization, Unix time in
    /// milliseconds. Present only if three conditions hold: the finding was replaced, this member
    /// decided after the result was first recorded, and the decision is still in force.
    pub suspended_ms: Option<u64>,
    /// Like `suspended_ms`, for this member's withholding of the holder's benefits.
    pub withheld_ms: Option<u64>,
}

/// A partner's result that is new, corrected or withdrawn since the account last dismissed it.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ResultNotice {
    /// Id of the member that owns the result.
    pub member: String,
    /// Id of the record of type `control-result`.
    pub id: String,
    /// The result's newest version number.
    pub version: u32,
    /// Time at which the ledger recorded that version, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// The kind of change: `new`, `corrected`, `moved` (a correction names other firms), `cleared`
    /// (a correction has no irregularity) or `withdrawn`.
    #[schema(example = "new")]
    pub change: String,
    /// The reason for a withdrawal.
    pub withdrawn: Option<String>,
    /// Whether the document of a correction is shared, and has not arrived yet.
    pub awaited: bool,
    /// The reasons for which the result has priority. `route`: the route includes this member's
    /// country. `own-aeo`: the result names one of this member's AEOs. `watched`: it names a
    /// watched firm. `answer`: one of this member's results prompted the control. `measure`: this
    /// member has suspended a firm that the replaced finding named, or withheld its benefits.
    /// `lookout`: this member keeps a lookout on something that the result names.
    pub concerns: Vec<String>,
    /// The account that handled an earlier version of the result for the whole unit.
    pub handled_by: Option<String>,
    /// The current finding; absent if the result is cleared or withdrawn.
    pub finding: Option<NoticedFinding>,
    /// The earliest replaced version whose correction or withdrawal the account has not dismissed;
    /// absent for a new result.
    pub before: Option<NoticedFinding>,
    /// The authorizations of the operators that appear in the result, or appeared in a replaced
    /// version.
    pub operators: Vec<NamedHolder>,
    /// This member's suspensions, revocations, annulments and withholdings since the result was
    /// first recorded, if there are any. Present only if the node cannot determine which firms a
    /// replaced finding mentioned, for example after an erasure.
    pub unlinked_measures: Option<UnlinkedMeasures>,
}

/// One version of a result with an irregularity.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NoticedFinding {
    /// The control result.
    #[serde(flatten)]
    pub result: FindingAnswer,
    /// The owner's reference, unless it is withheld.
    pub reference: Option<String>,
    /// The content of the version. Absent if the node is not allowed to read the document; the node
    /// then does not know whether the finding is serious.
    pub subject: Option<ControlSubject>,
    /// Id of this member's result that prompted the control.
    pub prompted_by: Option<String>,
}

/// The suspensions, revocations, annulments and withholdings that this member decided after a
/// result was first recorded, and that are still in force. The node cannot determine whether the
/// result named any of these firms.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct UnlinkedMeasures {
    /// Total number of affected authorizations.
    pub total: usize,
    /// The first ten authorizations, in the order of this member's decisions.
    pub authorizations: Vec<MeasuredAuthorization>,
}

/// An authorization that this member has suspended, revoked or annulled, or whose benefits it
/// withholds.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MeasuredAuthorization {
    /// Id of the issuer.
    pub member: String,
    /// Authorization number.
    pub number: String,
}

/// The members whose control results are partly or wholly missing from the findings.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = Unpermitted)]
pub struct FindingGaps {
    /// Ids of the partners whose control results may not be compared with everything in the
    /// request. Such a partner shares its results neither for `mutual-recognition` nor for
    /// `joint-operation`, or withholds the firms, or withholds a kind of value that the request
    /// has. Plates, for example, need an agreement with an annex.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub findings_not_permitted: Vec<String>,
    /// Ids of the members, possibly including this node's, whose findings of the last 90 days are
    /// incomplete at this node. The node is allowed to use the missing findings, but does not hold
    /// them. A count of findings might be too low.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub findings_incomplete: Vec<String>,
}

impl FindingGaps {
    /// Adds the gaps of another request's response.
    pub fn merge(&mut self, other: FindingGaps) {
        for (owners, added) in [
            (&mut self.findings_not_permitted, other.findings_not_permitted),
            (&mut self.findings_incomplete, other.findings_incomplete),
        ] {
            owners.extend(added);
            owners.sort_unstable();
            owners.dedup();
        }
    }
}
