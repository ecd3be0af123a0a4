//! Public facts of a `table-details` record, which describes one version of a reference table.

use minicbor::{Decode, Encode};

use crate::tables::TableKind;

/// Name of the contract.
pub const CONTRACT: &str = "table-details";

/// The public facts of a `table-details` record. To publish the table itself to all members, use
/// the [`reference-tables`](crate::tables) contract.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TableFacts {
    /// The kind of table.
    #[n(0)]
    pub kind: TableKind,
}
