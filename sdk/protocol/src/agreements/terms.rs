//! The terms of a sharing agreement.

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
    /// A purpose for which received records may be used.
    #[derive(PartialOrd, Ord)]
    pub enum Purpose {
        /// Recognizing each other's authorized operators.
        Recognition = 0, "mutual-recognition";
        /// Training risk models.
        RiskModels = 1, "risk-model-training";
        /// Training staff who examine images and goods.
        Training = 2, "operator-training";
        /// Controls that the parties carry out together.
        JointOperation = 3, "joint-operation";
    }
}

named! {
    /// The third parties to whom a receiver may pass records on. Nodes themselves never forward
    /// records.
    pub enum Onward {
        /// Recipients that the owner has approved, case by case.
        WithConsent = 0, "with-consent";
        /// Other authorities of the receiver's country, for the agreed purposes.
        NationalAuthorities = 1, "national-authorities";
    }
}

/// The terms of an agreement. They never change.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Terms {
    /// The records that each party shares with the others: sorted by type, one entry each. Empty
    /// only if `text` is set.
    #[n(0)]
    pub shares: Vec<Share>,
    /// The purposes for which the records may be used: sorted, unique, not empty.
    #[n(1)]
    pub purposes: Vec<Purpose>,
    /// First day of validity.
    #[n(2)]
    pub valid_from: Date,
    /// Last day of validity, if the agreement has a fixed term.
    #[n(3)]
    pub valid_until: Option<Date>,
    /// SHA-256 of the legal text.
    #[n(4)]
    pub text: Option<Hash>,
    /// Retention period of a copy, in days since the record was recorded; if `None`, as long as the
    /// owner allows.
    #[n(5)]
    pub keep_days: Option<u32>,
    /// Id of an earlier agreement, which stops applying between two parties once this one is in
    /// force between them.
    #[n(6)]
    pub replaces: Option<String>,
    /// The permitted onward transfer; `None` forbids it.
    #[n(7)]
    pub onward: Option<Onward>,
    /// Four-eyes approval: in each party, one person initials the agreement and another signs it.
    /// `Some(true)` requires it and `None` does not; the contract refuses `Some(false)`.
    #[n(8)]
    pub two_persons: Option<bool>,
}

impl Terms {
    /// Returns the retention period in milliseconds; `None` if there is no fixed period.
    pub fn kept_ms(&self) -> Option<u64> {
        self.keep_days.map(|days| u64::from(days) * DAY_MS)
    }
}

/// The terms for sharing the records of one type.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Share {
    /// The type of the shared records.
    #[n(0)]
    pub record_type: RecordType,
    /// The withheld fields, as JSON pointers: sorted, unique. A pointer also covers everything
    /// nested in its field, and `*` matches every entry of a list.
    #[n(1)]
    pub withheld: Vec<String>,
    /// Only control results for goods of these HS chapters: sorted, unique; all if empty.
    #[n(2)]
    pub chapters: Vec<u8>,
    /// Only records with an irregularity of one of these categories: sorted, unique; all if empty.
    #[n(3)]
    pub categories: Vec<Category>,
    /// Only details of operators with an authorization of one of these types: sorted, unique; all
    /// if empty.
    #[n(4)]
    pub aeo_types: Vec<AeoType>,
    /// Only details of operators with an authorization for one of these roles: sorted, unique; all
    /// if empty.
    #[n(5)]
    pub aeo_roles: Vec<SupplyChainRole>,
}

impl Share {
    /// A marker in `withheld` by which the parties opt in to sharing the photos of control results.
    ///
    /// The marker is a valid pointer that matches no field, so every version of the contract
    /// accepts it. Earlier releases do not know the marker, and show it unchanged to the people who
    /// sign the agreement. It is worded as a sentence so that they understand it.
    #[doc(hidden)]
    pub const WITH_PHOTOS: &str = "/(photos are shared)";

    /// The pointer to a control result's photos. They are withheld unless the share contains
    /// [`Share::WITH_PHOTOS`].
    #[doc(hidden)]
    pub const PHOTOS: &str = "/photos";

    /// Removes [`Share::WITH_PHOTOS`] from the withheld fields, and returns whether the share had
    /// it.
    #[doc(hidden)]
    pub fn take_photos(&mut self) -> bool {
        let previous_len = self.withheld.len();
        self.withheld.retain(|it| it != Share::WITH_PHOTOS);
        self.withheld.len() < previous_len
    }

    /// Whether the field at a JSON pointer is withheld.
    pub fn withholds(&self, pointer: &str) -> bool {
        self.withheld.iter().any(|withheld| is_within(pointer, withheld))
    }
}

/// Whether `pointer` refers to a field that `pattern` matches, or to a field nested in it.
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
    fn withholding_a_field_covers_its_nested_fields() {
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
