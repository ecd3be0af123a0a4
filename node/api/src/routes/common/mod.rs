//! Helpers that all routes share: contract calls, and parsers of fields and times.

pub(super) mod calls;
pub(super) mod declarations;
pub(super) mod fields;
pub(super) mod times;
