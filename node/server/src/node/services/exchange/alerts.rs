//! The purposes for which a partner's control result may raise an alert, or count against a named firm.

use std::collections::BTreeSet;

use precinto_api::NodeError;
use precinto_protocol::{
    agreements::{
        Grant, Obstacle, Purpose,
        grant::{Asked, covering, granted},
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

    /// Returns the partners whose control results can raise no alert on a firm: their sharing is suspended, has no purpose that
    /// permits alerts, or withholds the operators.
    pub(in crate::node) fn without_alerts(&self, agreed: &Agreed) -> Vec<MemberId> {
        let permits = |grant: &Grant<'_>| {
            ALERT_PURPOSES.iter().any(|it| grant.agreement.terms.purposes.contains(it))
        };
        let is_without = |owner: &&MemberId| {
            let (receiver, record_type) = (&*self.member, RecordType::ControlResult);
            let asked = Asked { owner, receiver, record_type, facts: None };
            let now_ms = wall_clock_ms();
            let delivering = match granted(&agreed.agreements, &asked, now_ms) {
                Ok(grant) => grant,
                Err(obstacle) => return obstacle == Obstacle::Suspended,
            };
            let permitting =
                covering(&agreed.agreements, &asked, now_ms).into_iter().filter(permits);
            let permitting = permitting.min_by_key(|it| it.share.withheld.len());
            permitting.is_none_or(|it| hides_operators(&it)) || hides_operators(&delivering)
        };
        let parties = agreed.agreements.iter().flat_map(|it| &it.parties).map(|it| &it.member);
        BTreeSet::from_iter(parties)
            .into_iter()
            .filter(|it| **it != self.member)
            .filter(is_without)
            .cloned()
            .collect()
    }
}

/// Whether an agreement withholds the operators, or a field without which a finding counts against none.
fn hides_operators(grant: &Grant<'_>) -> bool {
    grant.share.withheld.iter().any(|it| it.split('/').nth(1) == Some("operators"))
}
