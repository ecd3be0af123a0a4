//! Withholdings: the member's decisions to refuse a partner operator's benefits at its own border.
//!
//! The ledger records each decision, and [`grounds`] stores its private reasons. The [`extender`]
//! applies a decision to the other operators of the same firm, and [`release`] ends such an
//! extension.

pub mod announced;
pub mod extender;
pub mod grounds;
pub(crate) mod learned_links;
pub mod logs;
pub mod release;
