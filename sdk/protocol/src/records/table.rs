//! Public facts of the description of a reference table's version.

use minicbor::{Decode, Encode};

use crate::tables::TableKind;

/// Name of the contract.
pub const CONTRACT: &str = "table-details";

/// The public facts of a reference table's description. A table that is meant for all members is
/// itself published separately ([`crate::tables`]).
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TableFacts {
    /// The kind of table.
    #[n(0)]
    pub kind: TableKind,
}
