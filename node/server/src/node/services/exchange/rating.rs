//! The single rule that decides which control results count towards a rate, in charts, training and
//! scoring.
//!
//! An agreement can be limited to certain categories of irregularity. It then delivers only results
//! with findings, whose hit rate would be 100 %. A partner's result therefore counts only if an
//! agreement without that limit covers it. Only the fields that this unlimited agreement shares are
//! used.

use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{Agreement, Asked, Grant, Purpose, Share, covering},
    records::Version,
};
use precinto_records::{Facts, RecordType, sharing::withheld_count};

use super::{AgreementView, Basis, Exchange};
use crate::node::health::clock::wall_clock_ms;

/// The fields by which results are grouped into rates, as JSON pointers.
const RATED_FIELDS: [&str; 4] =
    ["/selection/reason", "/selection/model", "/lines/0/hs", "/lines/0/origin"];

impl Exchange {
    /// Returns the basis (ownership or an agreement) on which the newest version of a control
    /// result may be counted. If `purpose` is `None`, any purpose is accepted. The result counts
    /// towards a rate unless [`Basis::findings_only`] is set.
    pub(in crate::node) fn rate_basis<'a>(
        &self,
        agreement_view: &'a AgreementView,
        version: &Version<Facts>,
        purpose: Option<Purpose>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        let signed = &agreement_view.agreements;
        self.basis_chosen_by(agreement_view, (RecordType::ControlResult, version), |grants| {
            let all_category_grants =
                Vec::from_iter(grants.iter().copied().filter(|it| it.share.categories.is_empty()));
            let Some(basis) = Basis::select(signed, &all_category_grants, purpose) else {
                return Basis::select(signed, grants, purpose);
            };
            let query = Asked {
                owner: &version.member,
                receiver: &self.member,
                record_type: RecordType::ControlResult,
                facts: None,
            };
            let share = basis.grant?.share;
            let agreements = signed.for_version(version);
            let mut shares = agreements.iter().flat_map(|it| &it.terms.shares);
            // If the rates would be biased, set `findings_only`, which excludes the result from
            // them.
            let findings_only = shares.any(|share| !share.categories.is_empty())
                && hides_rated_field_in_findings(agreements, &query, &all_category_grants, share);
            Some(Basis { findings_only, ..basis })
        })
    }
}

/// Whether one of the [`RATED_FIELDS`] can be hidden in results with findings, while `share`
/// reveals it in results without findings. This would bias the rates.
///
/// A result is delivered under the agreement that withholds the fewest fields. For a result with a
/// finding, that can be an agreement limited to certain categories of irregularity.
/// `all_category_grants` lists the agreements without that limit.
fn hides_rated_field_in_findings(
    agreements: &[Agreement],
    query: &Asked<'_>,
    all_category_grants: &[Grant<'_>],
    share: &Share,
) -> bool {
    let grants = covering(agreements, query, wall_clock_ms());
    let has_no_category_limit = |grant: &&Grant<'_>| {
        all_category_grants.iter().any(|other| other.agreement.id == grant.agreement.id)
    };
    let fewest_withheld =
        grants.iter().filter(has_no_category_limit).map(|it| withheld_count(it.share)).min();
    grants.iter().map(|it| it.share).any(|other| {
        !other.categories.is_empty()
            && Some(withheld_count(other)) <= fewest_withheld
            && RATED_FIELDS.iter().any(|field| other.withholds(field) && !share.withholds(field))
    })
}
