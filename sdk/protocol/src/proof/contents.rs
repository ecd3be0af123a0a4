//! Finds the members and the times that can affect the results derived from a bundle.
//!
//! Contract ids are not known here, so a value's type is detected by trying to decode it. A value
//! of another contract might decode by accident. That only adds an extra member or time, which
//! never makes a result wrong.

use alloc::{collections::BTreeSet, vec::Vec};

use super::{Claim, Listing, ProofBundle, RecordValue};
use crate::{
    aeo::{Alias, Date, Mra, Transition, withholding::Withholding},
    cbor::decode,
    documents::DocumentChange,
    governance::FormerMember,
    identity::MemberId,
};

impl ProofBundle {
    /// Returns the listings among the claims.
    pub fn listings(&self) -> impl Iterator<Item = &Listing> {
        self.claims.iter().filter_map(|claim| match claim {
            Claim::Listing(listing) => Some(listing),
            Claim::Transaction(_) => None,
        })
    }

    /// Returns the issuers of the listed authorizations and documents, and the parties of the
    /// listed arrangements.
    pub fn named_members(&self) -> BTreeSet<MemberId> {
        self.listed_values().filter_map(members_named_in).flatten().collect()
    }

    /// Whether a result derived from this bundle might differ between two ledger times. That is the
    /// case if a listed change was recorded or took effect between them, or if a new day began.
    /// Changes recorded after the bundle's head (its signed checkpoint) are not in the bundle, and
    /// are not detected.
    pub fn may_differ(&self, earlier_ms: u64, later_ms: u64) -> bool {
        let is_new_day = Date::of_ms(earlier_ms) < Date::of_ms(later_ms);
        let is_between = |time_ms| earlier_ms < time_ms && time_ms <= later_ms;
        self.listed_values()
            .any(|value| is_new_day || change_times(value).into_iter().any(is_between))
    }

    fn listed_values(&self) -> impl Iterator<Item = &RecordValue> {
        self.listings().flat_map(Listing::records).map(|record| &record.value)
    }
}

fn members_named_in(value: &RecordValue) -> Option<Vec<MemberId>> {
    match value {
        RecordValue::Plain(value) => Some(decode::<Mra>(value).ok()?.terms.parties),
        RecordValue::Log(entries) => {
            let first_payload = &entries.first()?.payload;
            let issuer = match decode::<Transition>(first_payload) {
                Ok(transition) => transition.authorization.member,
                Err(_) => decode::<DocumentChange>(first_payload).ok()?.document.issuer,
            };
            Some([issuer].into())
        }
    }
}

/// Returns the times at which the changes in a value were recorded and take effect.
fn change_times(value: &RecordValue) -> Vec<u64> {
    let mut times = Vec::new();
    match value {
        RecordValue::Log(entries) => {
            for entry in entries {
                times.push(entry.time_ms);
                times.extend(decode::<Transition>(&entry.payload).map(|it| it.effective_ms));
                times.extend(decode::<Withholding>(&entry.payload).map(|it| it.effective_ms));
            }
        }
        RecordValue::Plain(value) => {
            times.extend(decode::<FormerMember>(value).map(|it| it.removed_ms));
            if let Ok(mra) = decode::<Mra>(value) {
                times.extend(mra.acceptances.iter().map(|it| it.accepted_ms));
                times.extend(
                    mra.departures
                        .iter()
                        .flat_map(|departure| [departure.recorded_ms, departure.effective_ms]),
                );
            }
            for period in decode::<Alias>(value).iter().flat_map(|it| &it.periods) {
                times.push(period.from_ms);
                times.extend(period.until_ms);
            }
        }
    }
    times
}
