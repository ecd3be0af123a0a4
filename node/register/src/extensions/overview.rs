//! Describes a party's extensions for its supervisors: which decision covers which operator, for
//! which days and why, and which withheld operators are one firm.

use std::collections::BTreeMap;

use precinto_protocol::hash::Hash;

use super::keys::LinkKind;

/// The extension of one withholding to one operator, whether or not the ledger has it yet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Extension {
    /// The operator whose benefits a supervisor withheld.
    pub source: Hash,
    /// The time at which the ledger recorded the supervisor's decision.
    pub decided_ms: u64,
    /// The effective time.
    pub since_ms: u64,
    /// The end; `None` while the extension is in force.
    pub until_ms: Option<u64>,
    /// The operator to which this one is directly linked, and the reason. `None` if the node no
    /// longer knows the link, for example after the erasure of a record.
    pub link: Option<(Hash, LinkKind)>,
}

/// The extensions of one party.
#[derive(Default)]
pub struct Overview {
    extensions: BTreeMap<Hash, Vec<Extension>>,
    /// Maps an operator to another of its firm, which has a smaller tag.
    joined: BTreeMap<Hash, Hash>,
}

impl Overview {
    /// Builds the overview from pairs of an operator and an extension. Of two reports of one
    /// extension, the later end applies.
    pub(super) fn new(reports: impl IntoIterator<Item = (Hash, Extension)>) -> Overview {
        let mut overview = Overview::default();
        for (operator, new) in reports {
            if operator == new.source || new.until_ms.is_some_and(|it| it <= new.since_ms) {
                continue;
            }
            if new.until_ms.is_none() {
                let [one, other] = [operator, new.source].map(|it| overview.firm_of(it));
                if one != other {
                    overview.joined.insert(one.max(other), one.min(other));
                }
            }
            let known = overview.extensions.entry(operator).or_default();
            match known.iter_mut().find(|it| (it.source, it.since_ms) == (new.source, new.since_ms))
            {
                None => known.push(new),
                Some(old) => {
                    old.until_ms = old.until_ms.zip(new.until_ms).map(|(old, new)| old.max(new));
                    old.decided_ms = old.decided_ms.max(new.decided_ms);
                    old.link = old.link.or(new.link);
                }
            }
        }
        overview
    }

    /// Returns the extensions that cover or have covered an operator.
    pub fn extensions_to(&self, operator: &Hash) -> &[Extension] {
        self.extensions.get(operator).map_or(&[], Vec::as_slice)
    }

    /// Returns every extension, with its operator.
    pub fn all(&self) -> impl Iterator<Item = (Hash, &Extension)> {
        self.extensions.iter().flat_map(|(operator, all)| all.iter().map(|it| (*operator, it)))
    }

    /// Returns the smallest tag of the operators that extensions in force join with `operator`.
    pub fn firm_of(&self, mut operator: Hash) -> Hash {
        while let Some(next) = self.joined.get(&operator) {
            operator = *next;
        }
        operator
    }
}
