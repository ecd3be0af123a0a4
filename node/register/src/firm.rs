//! The lookup tags under which the ledger may know one firm.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{AsOf, Scheme, verdict::Inquiry},
    hash::Hash,
};
use precinto_records::firm::spellings;

use crate::{Checker, Readings};

impl Checker<'_> {
    /// Returns the tags of the firm with a normalized identifier: those of its spellings, and those of the operators to
    /// which an alias, an authorization number or the issuer's record leads `party`. Two identifiers name one firm if
    /// their tags intersect.
    pub fn firm(
        &self,
        scheme: Scheme,
        identifier: &str,
        party: &str,
        as_of: AsOf,
    ) -> BTreeSet<Hash> {
        let (inquiry, mut tags) = (Inquiry::new(party.into(), as_of), BTreeSet::new());
        for (scheme, identifier) in spellings(scheme, identifier) {
            tags.insert((self.tag)(scheme, &identifier));
            // An identifier that fits several operators accuses none of them.
            if let [hit] = &self.lookup(&Readings::in_scheme(&identifier, scheme), &inquiry)[..] {
                tags.extend(hit.operators());
            }
        }
        tags
    }
}
