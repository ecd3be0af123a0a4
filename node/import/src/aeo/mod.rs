//! Lists of authorizations: their columns, the checks of each row, and the comparison with the ledger.
//!
//! [`List::read`] checks a whole file and retains only the checked [`Row`]s. The caller supplies the member's
//! authorizations as a [`Ledger`]; [`Verdict::of`] and [`disagreement`] then say what each row means for the ledger.
//! If the user asks for it, [`Statuses::decide`] turns a disagreement into a change of status.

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
mod transition;
mod unread;
mod vocabulary;
pub mod wco;
mod wire;

pub use columns::{
    COLUMNS, DETAIL_COLUMNS, OPERATOR, STATUS_COLUMNS, WIDTH, field, fields, likely_field,
};
pub use details::{Address, Holder};
pub use difference::{Change, Recorded, Verdict, missing};
pub use ledger::Ledger;
pub use list::List;
pub use naming::{NameRefusal, NamedRecord, Naming};
pub use row::{ListedTerms, Omissions, Row};
pub use status::{Listed, Since, Status, disagreement};
pub use transition::{StatusChange, Statuses, Timeline};
pub use unread::UnknownColumn;
