//! A member's checks, withholdings and notices, without HTTP. The tests use the fake node of the
//! API's tests, which executes the real contract `aeo`.
#![allow(clippy::unwrap_used, reason = "a failed unwrap is a failed test")]

#[path = "../../../api/tests/api"]
#[allow(dead_code, reason = "only the API's tests use some parts of the fakes")]
mod fakes {
    pub(crate) mod executing;
    pub(crate) mod fake;
    pub(crate) mod fake_records;
}

mod change_groups;
mod checks;
mod conveyances;
mod extensions;
mod findings;
mod grounds;
mod lookouts;
mod lookups;
mod names;
mod news;
mod open_notices;
mod releases;
mod results;
mod screening;
mod spellings;
mod support;
mod watching;

use fakes::{executing, fake, fake_records};
