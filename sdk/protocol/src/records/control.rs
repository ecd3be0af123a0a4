//! Public facts of a control result.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{Category, Month};
use crate::names::named;

/// Name of the contract.
pub const CONTRACT: &str = "control-results";

named! {
    /// The outcome of a control, reduced to the classes that are useful for training risk models.
    /// The EU's control result codes are more detailed; each variant lists its codes in
    /// parentheses.
    pub enum Finding {
        /// The goods were examined and were as declared (A1).
        Conforming = 0, "conforming";
        /// Minor discrepancies, without consequences (A4).
        Minor = 1, "minor";
        /// Not as declared, or not allowed (A5, B1, B3).
        Discrepancy = 2, "discrepancy";
        /// Released without examination of the goods (A2, A3, C1). Nothing is known, so it must not
        /// count as conforming.
        NotVerified = 3, "not-verified";
    }
}

/// The public facts of a control result.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ControlFacts {
    /// Month of the control.
    #[n(0)]
    pub month: Month,
    /// The outcome of the control.
    #[n(1)]
    pub finding: Finding,
    /// HS chapter of the goods: 1 to 97, except 77, which the Harmonized System reserves; 0 for
    /// none or several.
    #[n(2)]
    pub chapter: u8,
    /// The categories of the irregularities: sorted, unique. At least one for a minor finding or a
    /// discrepancy; empty otherwise.
    #[n(3)]
    pub categories: Vec<Category>,
}
