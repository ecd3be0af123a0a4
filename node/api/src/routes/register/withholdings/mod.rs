//! Withholdings: a member's decisions to refuse a partner operator's benefits at its own border.
//!
//! An *extension* applies a withholding to a linked operator of the same firm.
//!
//! The rules are in [`precinto_member::withholdings`].

pub(in crate::routes) mod decide;
pub(in crate::routes) mod list;
