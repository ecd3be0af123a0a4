//! What the routes of all resources share.

pub(super) mod calls;
pub(super) mod fields;
pub(super) mod times;
