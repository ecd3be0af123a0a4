//! A copy of a [`History`](crate::History)'s results, which can be examined without a lock on it.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use crate::{ControlResult, Fingerprint, PackedResult, References};

/// The results of a history at one moment, and the references with which they are counted.
pub struct Snapshot {
    pub(crate) results: Vec<(Fingerprint, PackedResult)>,
    pub(crate) references: Arc<References>,
}

impl Snapshot {
    /// Returns the records that `new` may count differently than the snapshot's references do.
    pub fn affected_by(self, new: &References) -> BTreeSet<Fingerprint> {
        let old = &*self.references;
        let may_change_codes = !old.has_same_correlations(new);
        let may_change_firms = !old.has_same_aliases(new);
        let mut changed_days = HashMap::new();
        let mut changed_firms = HashMap::new();
        let mut changes_firm = |result: &ControlResult| {
            result.consignment.firms().any(|(scheme, identifier)| {
                let firm = changed_firms.entry((scheme.name(), identifier));
                *firm.or_insert_with_key(|(_, it)| {
                    old.firm_key(scheme, it) != new.firm_key(scheme, it)
                })
            })
        };
        let changes_code = |ControlResult { consignment, .. }: &ControlResult| {
            let edition = consignment.edition;
            let mut codes = consignment.lines.iter().filter_map(|line| line.hs);
            codes.any(|it| {
                old.code_and_successors(it, edition) != new.code_and_successors(it, edition)
            })
        };
        let mut is_affected = |packed: &PackedResult| {
            let day = packed.day();
            if *changed_days.entry(day.0).or_insert_with(|| !old.converts_alike(new, day)) {
                return true;
            }
            (may_change_codes || may_change_firms) && {
                let result = packed.unpack();
                may_change_codes && changes_code(&result)
                    || may_change_firms && changes_firm(&result)
            }
        };
        let affected = self.results.into_iter().filter(|(_, packed)| is_affected(packed));
        affected.map(|(record, _)| record).collect()
    }
}
