//! Finds the operators that have the legal name of a withheld operator. Equal names link nothing,
//! so a supervisor decides whether such a *namesake* is the same firm.

use std::collections::BTreeMap;

use precinto_protocol::{
    aeo::{AsOf, withholding::Withholdings},
    hash::Hash,
};

use super::{
    accepted_arrangement_id,
    periods::{Period, is_direct_withholding},
};
use crate::{Checker, Grade, NameQuery};

/// An operator that has the legal name of a withheld operator, and is not withheld itself.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Namesake {
    /// The namesake.
    pub operator: Hash,
    /// The withheld operator.
    pub withheld: Hash,
    /// The time at which the ledger recorded the supervisor's decision.
    pub decided_ms: u64,
}

/// Returns one entry for each namesake. `periods` are the party's recorded periods.
pub(super) fn find(
    checker: &Checker<'_>,
    party: &str,
    periods: &[Period<'_>],
    withholdings: &Withholdings,
) -> Vec<Namesake> {
    let (register, Some(names)) = (checker.register, checker.names) else { return Vec::new() };
    let latest = AsOf { effective_ms: u64::MAX, recorded_ms: u64::MAX };
    let mut open = Vec::from_iter(periods.iter().filter(|it| it.end_ms() == u64::MAX));
    // The last entry for a namesake stays, which is that of the newest decision.
    open.sort_by_key(|it| (it.decided_ms, is_direct_withholding(it.start)));
    let mut found = BTreeMap::new();
    for &Period { start, decided_ms, .. } in open {
        let withheld = start.decision.operator;
        let records = register.authorizations_of(&withheld);
        for record in records.filter_map(|it| names.details(&it.member, &it.number)) {
            let query = NameQuery::new(&record.name);
            let equal = names.with_same_core_name(&query).filter(|(_, it)| *it == Grade::Same);
            for operator in equal.filter_map(|(it, _)| register.holder(&it.member, &it.number)) {
                // A lifting or a release since that decision shows that a supervisor knows the
                // firm.
                let is_decided = withholdings
                    .deciding(&operator, party, latest)
                    .is_some_and(|it| it.decision.is_withheld || it.recorded_ms > decided_ms);
                if !is_decided && accepted_arrangement_id(register, party, &operator).is_some() {
                    found.insert(operator, Namesake { operator, withheld, decided_ms });
                }
            }
        }
    }
    found.into_values().collect()
}
