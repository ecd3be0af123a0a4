//! Rules of the repository that no compiler checks. The tests are in `tests/house`.
//!
//! The library lists the public API of the Rust SDK, which the tests compare with the list of each
//! release. It reads the sources with `syn`, so it needs neither a build of the crates nor a
//! nightly rustdoc.

mod api;
mod modules;

pub use api::{Hidden, is_exhaustive_type, sdk_api};
