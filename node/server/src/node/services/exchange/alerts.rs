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
use serde_json::Value;

use super::{Agreed, Basis, Exchange, Subject};
use crate::node::{health::clock::wall_clock_ms, port::internal};

/// The purposes that permit alerts, sorted.
pub(super) const ALERT_PURPOSES: [Purpose; 2] = [Purpose::Recognition, Purpose::JointOperation];

impl Exchange {
    /// Returns the basis for an alert from the newest version of a control result, if there is one now.
    pub(in crate::node) fn alert_basis<'a>(
        &self,
        agreed: &'a Agreed,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        self.basis_by(agreed, (RecordType::ControlResult, version), for_alerts)
    }

    /// Returns the fields of a partner's version that may appear in an alert, with the end of their retention period. The
    /// version may be replaced or withdrawn, because the alert then says what no longer holds.
    pub(in crate::node) fn alert_document(
        &self,
        agreed: &Agreed,
        version: &Version<Facts>,
        newest: &Version<Facts>,
    ) -> Result<Option<(Value, Option<u64>)>, NodeError> {
        let Some(copy) = self.copy_of(version)? else { return Ok(None) };
        let subject = Subject { record_type: RecordType::ControlResult, version, newest };
        let held = agreed.held(&self.member, subject, Some(&copy))?;
        let Some(basis) = for_alerts(&held.grants).filter(|_| held.state.is_readable()) else {
            return Ok(None);
        };
        let document = serde_json::from_str(&copy.text).map_err(|it| internal(&it.into()))?;
        let ends_ms = basis.keep_until_ms(version).into_iter().chain(held.ends_ms).min();
        Ok(Some((basis.visible(&document, &copy.withheld).into_owned(), ends_ms)))
    }

    /// Returns the last version of a partner's result that an agreement shares for alerts, or else the newest.
    pub(super) fn last_for_alerts(
        &self,
        agreed: &Agreed,
        newest: Version<Facts>,
    ) -> Result<Version<Facts>, NodeError> {
        let record_type = RecordType::ControlResult;
        for version in
            [Ok(newest.clone())].into_iter().chain(agreed.ledger.earlier(record_type, &newest))
        {
            let version = version?;
            let grants =
                agreed.ledger.grants(&agreed.agreements, &self.member, record_type, &version)?;
            if version.withdrawn.is_none() && for_alerts(&grants).is_some() {
                return Ok(version);
            }
        }
        Ok(newest)
    }

    /// Returns the partners whose control results can raise no alert on a firm: their sharing is suspended, has no purpose that
    /// permits alerts, or withholds the operators.
    pub(in crate::node) fn without_alerts(&self, agreed: &Agreed) -> Vec<MemberId> {
        let is_without = |owner: &&MemberId| {
            let (receiver, record_type) = (&*self.member, RecordType::ControlResult);
            let asked = Asked { owner, receiver, record_type, facts: None };
            let now_ms = wall_clock_ms();
            let delivering = match granted(&agreed.agreements, &asked, now_ms) {
                Ok(grant) => grant,
                Err(obstacle) => return obstacle == Obstacle::Suspended,
            };
            let permitting =
                for_alerts(&covering(&agreed.agreements, &asked, now_ms)).and_then(|it| it.grant);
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

/// Selects the agreement that permits alerts and withholds the fewest fields.
fn for_alerts<'a>(grants: &[Grant<'a>]) -> Option<Basis<'a>> {
    let permits = |grant: &&Grant<'a>| {
        ALERT_PURPOSES.iter().any(|it| grant.agreement.terms.purposes.contains(it))
    };
    grants
        .iter()
        .filter(permits)
        .min_by_key(|it| it.share.withheld.len())
        .copied()
        .map(Basis::under)
}

/// Whether an agreement withholds the operators, or a field without which a finding counts against none.
fn hides_operators(grant: &Grant<'_>) -> bool {
    grant.share.withheld.iter().any(|it| it.split('/').nth(1) == Some("operators"))
}
