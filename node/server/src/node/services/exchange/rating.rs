//! The single rule that decides which control results count towards a rate, in charts, training and
//! scoring.
//!
//! An agreement with categories delivers only findings, whose hit rate would be 100 %. A partner's
//! result therefore counts only under an agreement without categories, and with the fields that
//! this agreement shares.

use precinto_api::NodeError;
use precinto_protocol::{
    agreements::{Agreement, Asked, Grant, Purpose, Share, covering},
    records::Version,
};
use precinto_records::{Facts, RecordType};

use super::{AgreementView, Basis, Exchange};
use crate::node::health::clock::wall_clock_ms;

/// The fields by which results are grouped into rates.
const RATED_FIELDS: [&str; 4] =
    ["/selection/reason", "/selection/model", "/lines/0/hs", "/lines/0/origin"];

impl Exchange {
    /// Returns the basis for counting the newest version of a control result, for one purpose or
    /// for any. The result counts towards a rate unless the basis is [`Basis::findings_only`].
    pub(in crate::node) fn rate_basis<'a>(
        &self,
        agreed: &'a AgreementView,
        version: &Version<Facts>,
        purpose: Option<Purpose>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        self.basis_by(agreed, (RecordType::ControlResult, version), |grants| {
            let complete =
                Vec::from_iter(grants.iter().copied().filter(|it| it.share.categories.is_empty()));
            let Some(basis) = Basis::among(&complete, purpose) else {
                return Basis::among(grants, purpose);
            };
            let query = Asked {
                owner: &version.member,
                receiver: &self.member,
                record_type: RecordType::ControlResult,
                facts: None,
            };
            let share = basis.grant?.share;
            let mut shares = agreed.agreements.iter().flat_map(|it| &it.terms.shares);
            let is_skewed = |all| hides_from_findings(all, &query, &complete, share);
            let findings_only = shares.any(|it| !it.categories.is_empty())
                && (is_skewed(&agreed.agreements[..])
                    || is_skewed(agreed.agreements.with_photos()));
            Some(Basis { findings_only, ..basis })
        })
    }
}

/// Whether an agreement can hide a rated field in a partner's results with findings, while `share`
/// reveals that field in the clean results. This would bias the rates.
///
/// A result is delivered under the agreement that withholds the fewest fields. For a result with a
/// finding, that can be an agreement limited to categories, instead of one of the `complete`
/// agreements, which share all results.
fn hides_from_findings(
    all: &[Agreement],
    query: &Asked<'_>,
    complete: &[Grant<'_>],
    share: &Share,
) -> bool {
    let grants = covering(all, query, wall_clock_ms());
    let is_complete =
        |it: &&Grant<'_>| complete.iter().any(|other| other.agreement.id == it.agreement.id);
    let fewest = grants.iter().filter(is_complete).map(|it| it.share.withheld.len()).min();
    grants.iter().map(|it| it.share).any(|other| {
        !other.categories.is_empty()
            && Some(other.withheld.len()) <= fewest
            && RATED_FIELDS.iter().any(|it| other.withholds(it) && !share.withholds(it))
    })
}
