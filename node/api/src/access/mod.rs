//! Access control: authentication, single sign-on, cookies and the auditing of reads.

pub(crate) mod auth;
pub(crate) mod cookie;
pub(crate) mod read_audit;
pub(crate) mod scope;
pub(crate) mod sso;
