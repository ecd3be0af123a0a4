//! The purposes for which a partner's control result may raise an alert, or count against a named firm.

use std::collections::BTreeSet;

use precinto_api::NodeError;
use precinto_protocol::{
    agreements::{
        Grant, Purpose,
        grant::{Asked, covering},
    },
    identity::MemberId,
    records::Version,
};
use precinto_records::{Facts, RecordType};

use super::{Agreed, Basis, Exchange};
use crate::node::health::clock::wall_clock_ms;

/// The purposes that permit alerts, sorted.
pub(super) const ALERT_PURPOSES: [Purpose; 2] = [Purpose::Recognition, Purpose::JointOperation];

impl Exchange {
    /// Returns the basis for an alert from the newest version of a control result, if there is one now.
    pub(in crate::node) fn alert_basis<'a>(
        &self,
        agreed: &'a Agreed,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        let [one, other] = ALERT_PURPOSES
            .map(|it| self.basis(agreed, (RecordType::ControlResult, version), Some(it)));
        Ok(one?.into_iter().chain(other?).min_by_key(|it| it.withheld().len()))
    }

    /// Returns the partners that share control results now, but for no purpose that permits alerts.
    pub(in crate::node) fn without_alerts(&self, agreed: &Agreed) -> Vec<MemberId> {
        let permits = |grant: &Grant<'_>| {
            ALERT_PURPOSES.iter().any(|it| grant.agreement.terms.purposes.contains(it))
        };
        let is_without = |owner: &&MemberId| {
            let (receiver, record_type) = (&*self.member, RecordType::ControlResult);
            let asked = Asked { owner, receiver, record_type, facts: None };
            let grants = covering(&agreed.agreements, &asked, wall_clock_ms());
            **owner != self.member && !grants.is_empty() && !grants.iter().any(permits)
        };
        let parties = agreed.agreements.iter().flat_map(|it| &it.parties).map(|it| &it.member);
        BTreeSet::from_iter(parties).into_iter().filter(is_without).cloned().collect()
    }
}
