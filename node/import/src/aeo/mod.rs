//! Import files of AEO authorizations (*lists*): their columns, the checks of each row, and the
//! comparison with the ledger.
//!
//! [`List::read`] checks a whole file and retains only the checked [`Row`]s. [`Plan::for_row`] then
//! decides what each row does, from the [`Facts`] that the node supplies. Clients only show plans
//! and send their requests.

mod cells;
mod columns;
mod details;
mod difference;
mod labels;
mod ledger;
mod list;
mod missing;
mod naming;
mod plan;
mod proposing;
mod remarks;
mod row;
mod status;
mod succession;
#[cfg(test)]
mod tests;
mod transition;
mod unread;
mod vocabulary;
pub mod wco;
mod wire;

pub use columns::{
    COLUMNS, DETAIL_COLUMNS, OPERATOR, OWN_STATUS_COLUMNS, STATUS_COLUMNS, WIDTH, WITHHELD_COLUMN,
    field, fields, likely_field,
};
pub use details::{Address, Holder};
pub use difference::{Amendment, Change, FirstDayChoice, RecordedAuthorization, Verdict};
pub use ledger::Ledger;
pub use list::List;
pub use missing::{Completeness, MissingAuthorizations};
pub use naming::{DetailsRecordState, NameRefusal, Naming};
pub use plan::{Facts, Plan, PlanOptions, Refusal};
pub(crate) use proposing::{AuthorizationTarget, fitting_schemes};
pub use row::{ListedTerms, Omissions, Row};
pub use status::{Decision, Since, StatedStatus, Status, status_mismatch_error};
pub use transition::{StatusChange, StatusRules, Timeline};
pub use unread::UnknownColumn;
pub use wire::ListedRow;
