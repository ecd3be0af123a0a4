//! What parties agree on.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use crate::{
    aeo::{AeoType, DAY_MS, Date, SupplyChainRole},
    commitment::RecordType,
    hash::Hash,
    names::named,
    records::Category,
};

named! {
    /// What received records may be used for.
    #[derive(PartialOrd, Ord)]
    pub enum Purpose {
        /// Recognizing each other's authorized operators.
        Recognition = 0, "mutual-recognition";
        /// Training risk models.
        RiskModels = 1, "risk-model-training";
        /// Training people who look at images and goods.
        Training = 2, "operator-training";
        /// Controls that parties make together.
        JointOperation = 3, "joint-operation";
    }
}

named! {
    /// To whom a receiver may pass records on, outside of its node. Nodes pass on nothing, whatever is agreed.
    pub enum Onward {
        /// To those whom the owner has consented to, case by case.
        WithConsent = 0, "with-consent";
        /// To other authorities of the receiver's country, for the agreed purposes.
        NationalAuthorities = 1, "national-authorities";
    }
}

/// What was agreed. Never changes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Terms {
    /// The records that each party gives to the others: sorted by type, each once. Empty only if `text` is set.
    #[n(0)]
    pub shares: Vec<Share>,
    /// What they may be used for: sorted, unique, not empty.
    #[n(1)]
    pub purposes: Vec<Purpose>,
    /// First day.
    #[n(2)]
    pub valid_from: Date,
    /// Last day, if it ends by itself.
    #[n(3)]
    pub valid_until: Option<Date>,
    /// SHA-256 of the legal text.
    #[n(4)]
    pub text: Option<Hash>,
    /// For how many days after it was recorded a receiver keeps a record; as long as its owner lets it if absent.
    #[n(5)]
    pub keep_days: Option<u32>,
    /// Id of an agreement that no longer counts between two parties once this one is in force between them.
    #[n(6)]
    pub replaces: Option<String>,
    /// To whom a receiver may pass records on; to nobody if absent.
    #[n(7)]
    pub onward: Option<Onward>,
    /// Maker and checker: of each party one person initials the agreement and another one signs it. True or absent.
    #[n(8)]
    pub two_persons: Option<bool>,
}

impl Terms {
    /// For how long a receiver keeps a record, in milliseconds; `None` if for no certain time.
    pub fn kept_ms(&self) -> Option<u64> {
        self.keep_days.map(|days| u64::from(days) * DAY_MS)
    }
}

/// Records of one type that are shared.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Share {
    /// What they are about.
    #[n(0)]
    pub record_type: RecordType,
    /// Fields that are not shown, as JSON pointers: each with all that is within. `*` stands for every entry of a
    /// list. Sorted, unique.
    #[n(1)]
    pub withheld: Vec<String>,
    /// Only control results of goods of these HS chapters: sorted, unique; of all if empty.
    #[n(2)]
    pub chapters: Vec<u8>,
    /// Only records with an irregularity of one of these categories: sorted, unique; all if empty.
    #[n(3)]
    pub categories: Vec<Category>,
    /// Only details of operators with an authorization of one of these types: sorted, unique; all if empty.
    #[n(4)]
    pub aeo_types: Vec<AeoType>,
    /// Only details of operators with an authorization for one of these roles: sorted, unique; all if empty.
    #[n(5)]
    pub aeo_roles: Vec<SupplyChainRole>,
}

impl Share {
    /// Whether a field is one of those that are not shown.
    pub fn withholds(&self, pointer: &str) -> bool {
        self.withheld.iter().any(|withheld| is_within(pointer, withheld))
    }
}

/// Whether a pointer leads to a place that `pattern` names, or into it.
fn is_within(pointer: &str, pattern: &str) -> bool {
    let mut names = pointer.split('/');
    pattern
        .split('/')
        .all(|wanted| names.next().is_some_and(|name| wanted == "*" || wanted == name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_field_is_withheld_with_all_that_is_within() {
        let share = Share {
            record_type: RecordType::ControlResult,
            withheld: ["/identifiers", "/lines/*/remarks"].map(String::from).into(),
            chapters: Vec::new(),
            categories: Vec::new(),
            aeo_types: Vec::new(),
            aeo_roles: Vec::new(),
        };
        for hidden in ["/identifiers", "/identifiers/0/value", "/lines/12/remarks"] {
            assert!(share.withholds(hidden), "{hidden}");
        }
        for shown in ["/identifiersx", "/lines", "/lines/0", "/lines/0/hs", "/remarks", ""] {
            assert!(!share.withholds(shown), "{shown}");
        }
    }
}
