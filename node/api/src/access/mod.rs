//! Access control: accounts, authentication, single sign-on, sessions and the audit trail.

pub(crate) mod auth;
pub(crate) mod cookie;
pub(crate) mod read_audit;
pub(crate) mod scope;
pub(crate) mod sso;
