//! Field validation. Partners read these values for years, so nothing is stored unchecked.

use precinto_contract::{Result, bad_argument};
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    genesis::is_member_id,
    tables::{COMMON, Edition, MAX_TABLE_NAME_BYTES},
};

/// Maximum time from ledger time to a version's first day, in days: ten years. Even the editions of
/// the Harmonized System are published only three years ahead, so a day beyond the limit is a
/// typing error.
const MAX_DAYS_AHEAD: u32 = 3_660;

/// Maximum length of the publisher's label for a version, in bytes.
const MAX_LABEL_BYTES: usize = 32;

/// Maximum length of free text, such as a sentence or a URL, in bytes.
const MAX_TEXT_BYTES: usize = 200;

/// Validates an edition that is published at ledger time `now_ms`.
pub(crate) fn check_edition(edition: &Edition, now_ms: u64) -> Result<()> {
    let label = &edition.label;
    let printable = label.bytes().all(|byte| (b' '..=b'~').contains(&byte));
    if !(1..=MAX_LABEL_BYTES).contains(&label.len()) || !printable {
        return Err(bad_argument("label", "must be 1 to 32 printable ASCII characters"));
    }
    let latest_allowed_ms = now_ms + u64::from(MAX_DAYS_AHEAD) * DAY_MS;
    if edition.effective > Date::LAST || edition.effective.start_ms() > latest_allowed_ms {
        return Err(bad_argument(
            "effective",
            "must be at most ten years ahead (days since 1970-01-01)",
        ));
    }
    check_text("source", &edition.source)
}

/// Checks the length and the characters of a free-text field.
pub(crate) fn check_text(field: &str, text: &str) -> Result<()> {
    match text.len() <= MAX_TEXT_BYTES && !text.chars().any(char::is_control) {
        true => Ok(()),
        false => Err(bad_argument(field, "must be at most 200 bytes, without control characters")),
    }
}

pub(crate) fn check_name(name: &str) -> Result<()> {
    precinto_contract::check_name("name", name, MAX_TABLE_NAME_BYTES)
}

/// Checks that the owner in a query is a member id, or denotes the common tables.
pub(crate) fn check_owner(owner: &str) -> Result<()> {
    match owner == COMMON || is_member_id(owner) {
        true => Ok(()),
        false => Err(bad_argument("owner", "must be a member id, or empty for a common table")),
    }
}
