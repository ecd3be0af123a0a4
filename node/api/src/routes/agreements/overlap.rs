//! The fields that an agreement withholds, and that another agreement shares all the same.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::agreements::{Agreement, Asked, Share, covering};

use super::annexes::{Annexes, newest_share};

/// Returns the withheld fields of `agreement`, by the id of each other agreement that shares them
/// now between two of its parties. The agreement that it replaces does not count.
pub(super) fn shared_elsewhere(
    agreement: &Agreement,
    all: &[Agreement],
    annexes: &Annexes,
    now_ms: u64,
) -> BTreeMap<String, BTreeSet<String>> {
    let members = || agreement.parties.iter().map(|it| &*it.member);
    let mut fields = BTreeMap::<_, BTreeSet<_>>::new();
    for Share { record_type, withheld, .. } in &agreement.terms.shares {
        let withheld = Vec::from_iter(withheld.iter().filter(|it| *it != Share::WITH_PHOTOS));
        let pairs = members().flat_map(|owner| members().map(move |receiver| (owner, receiver)));
        for (owner, receiver) in pairs.filter(|(one, other)| one != other && !withheld.is_empty()) {
            let asked = Asked { owner, receiver, record_type: *record_type, facts: None };
            for other in covering(all, &asked, now_ms) {
                let id = &other.agreement.id;
                if *id == agreement.id || Some(id) == agreement.terms.replaces.as_ref() {
                    continue;
                }
                let share = newest_share(other.share, annexes.clauses(id));
                for field in withheld.iter().filter(|it| !share.withholds(it)) {
                    fields.entry(id.clone()).or_default().insert((*field).clone());
                }
            }
        }
    }
    fields
}
