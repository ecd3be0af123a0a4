//! Tests of record validation, with valid and invalid documents.

mod changed;
mod conveyances;
mod examples;
mod facts;
mod labels;
mod limits;
mod schemas;
mod sharing;
mod shown;

use precinto_protocol::aeo::Date;
use precinto_records::{ALWAYS_IN_FORCE, Checker, Tables};

/// The present time of these tests.
fn now_ms() -> u64 {
    Date::parse("2026-12-01").expect("a date").start_ms()
}

/// Returns a checker that knows the HS codes, countries and labels of the valid examples.
fn checker() -> Checker {
    let codes = |codes: &[&str]| codes.iter().map(|code| code.to_string()).collect::<Vec<_>>();
    let hs = codes(&["080390", "100630", "293972", "851713"]);
    let countries = codes(&["BE", "BR", "CN", "EC", "GB", "NO", "PA", "TW", "UY"]);
    let tables = Tables::default().with_list("hs-2022", ALWAYS_IN_FORCE, hs).with_list(
        "countries",
        ALWAYS_IN_FORCE,
        countries,
    );
    let labels = codes(&["narcotics.brick", "spare-part", "weapon.pistol"]);
    Checker::new(tables.with_taxonomy("cargo-labels", "2026-1", Some(labels)))
}
