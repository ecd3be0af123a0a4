//! Selects the notices that an account has not dismissed.
//!
//! The notice of a partner's seizure takes these steps:
//!
//! 1. The server's projection `search::alerts` keeps the findings in memory, as
//!    [`precinto_register::Findings`].
//! 2. The [`linker`] links each finding to the operators of the register.
//! 3. [`results`] selects the findings that concern the account, by its list in [`watching`].
//! 4. The API's module `answers::results` converts the selection to JSON.
//!
//! [`open`] selects the other notices, and [`change_groups`] merges the changes of one import.

pub mod change_groups;
pub mod handled;
pub mod linker;
pub mod open;
pub mod results;
pub mod selection;
pub mod watching;
