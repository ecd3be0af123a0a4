//! The services that read the ledger and the vault: records, their exchange, search, the library
//! and analytics.
//!
//! The documentation of [`records`] describes a record's path from the HTTP request to a partner's
//! feed.

pub(super) mod analytics;
mod controls;
pub(super) mod cursor;
pub(super) mod exchange;
pub(super) mod follower;
pub(super) mod ledger_state;
pub(super) mod library;
pub(super) mod loading;
pub(super) mod member;
pub(super) mod offline;
pub(super) mod projection;
pub(super) mod record_map;
pub(super) mod records;
pub(super) mod search;
mod sibling_link;
pub(super) mod startup;
