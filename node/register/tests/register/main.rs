//! Tests of the register of operators.
#![allow(clippy::unwrap_used)]

mod branches;
mod changes;
mod checks;
mod eligibility;
mod extensions;
mod firms;
mod links;
mod lists;
mod names;
mod rows;
mod world;
