//! Routes for Authorized Economic Operators (AEOs): authorizations, aliases, arrangements and
//! eligibility.

pub(super) mod aliases;
pub(super) mod batch;
pub(super) mod benefit;
pub(super) mod cancelling;
pub(super) mod commands;
mod consent;
pub(super) mod eligibility;
pub(super) mod expiry;
pub(super) mod fields;
pub(super) mod forms;
pub(super) mod guarding;
pub(super) mod history;
pub(super) mod list;
pub(super) mod mras;
pub(super) mod pending;
mod proving;
pub(super) mod queries;
pub(super) mod tags;
pub(super) mod versions;

pub(super) use forms::read_row;
