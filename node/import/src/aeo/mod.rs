//! Lists of authorizations: their columns, the checks of each row, and the comparison with the ledger.
//!
//! [`List::read`] checks a whole file and retains only the checked [`Row`]s. The caller supplies the member's
//! authorizations as a [`Ledger`]; [`Verdict::of`] and [`disagreement`] then say what each row means for the ledger.

mod cells;
mod columns;
mod details;
mod difference;
mod labels;
mod ledger;
mod list;
mod naming;
mod remarks;
mod row;
mod status;
#[cfg(test)]
mod tests;
mod unread;
mod vocabulary;
mod wire;

pub use columns::{COLUMNS, OPERATOR, STATUS_COLUMNS, WIDTH, field, fields};
pub use details::Address;
pub use difference::{Change, Recorded, Verdict, missing};
pub use ledger::Ledger;
pub use list::List;
pub use naming::{NameRefusal, NamedRecord, Naming};
pub use row::{ListedTerms, Row};
pub use status::{Listed, Status, disagreement};
pub use unread::UnknownColumn;
