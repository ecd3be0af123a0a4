//! The result of screening a declaration against findings, lookouts and withholdings.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{checks::OperatorEligibility, findings::MatchedFinding, lookouts::MatchedLookout};

/// The known facts about a declaration's firms and conveyances. They never change its score.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Screening {
    /// Whether `findings`, `lookouts` or `withheld` has an entry.
    pub flagged: bool,
    /// Up to five serious findings. A finding matches for 90 days after its control by a trader, a
    /// UCR, an MRN, a parcel, a plate or a transport document of the same issuer, and for 30 days
    /// by a container. Findings with the same HS subheading come first, then the newest.
    pub findings: Vec<MatchedFinding>,
    /// Number of such findings, including those beyond five.
    pub total_findings: usize,
    /// Up to five serious findings that do not flag the declaration. They match only through a
    /// carrier, a courier, a declarant, a forwarder, a firm's name or a transport document's number
    /// (90 days), or through a vessel or a seal's number (30 days).
    pub related: Vec<MatchedFinding>,
    /// Number of such findings, including those beyond five.
    pub total_related: usize,
    /// This member's lookouts on the firms, containers, plates and vessels.
    pub lookouts: Vec<MatchedLookout>,
    /// The roles of the traders whose benefits this member withholds.
    pub withheld: Vec<String>,
    /// With `screening=required`: the eligibility of each operator, as `/v1/aeo/eligibility`
    /// returns it but without names. Absent if that route would refuse the declaration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operators: Option<Vec<OperatorEligibility>>,
}
