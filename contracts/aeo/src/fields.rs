//! Field validation. Partners read these values for years, so nothing is stored unchecked.

use alloc::format;

use precinto_contract::{Rejection, Result, bad_argument, check_set, check_validity};
pub use precinto_protocol::aeo::schedule::MAX_EFFECTIVE_DISTANCE_MS;
use precinto_protocol::aeo::{Date, PublicIdentifier, Scheme, Terms};

use crate::code;

/// Maximum length of the reference to a member's decision, in bytes.
const MAX_REFERENCE_BYTES: usize = 64;

/// Checks the terms of an authorization whose first day is `valid_from`.
pub(crate) fn check_terms(valid_from: Date, terms: &Terms) -> Result<()> {
    check_set("types", 1, &terms.types)?;
    check_set("roles", 1, &terms.roles)?;
    check_validity("", valid_from, terms.valid_until)?;
    terms.identifier.as_ref().map_or(Ok(()), check_identifier)
}

/// Checks that the first day of validity is at most a year ahead. Any day in the past is allowed.
pub(crate) fn check_first_day(now_ms: u64, day: Date) -> Result<()> {
    if day.start_ms() > now_ms + MAX_EFFECTIVE_DISTANCE_MS {
        return Err(bad_argument("valid_from", "must be at most 366 days after ledger time"));
    }
    Ok(())
}

/// Checks that a plaintext identifier has a known scheme and is normalized.
pub(crate) fn check_identifier(identifier: &PublicIdentifier) -> Result<()> {
    let scheme: Scheme = identifier
        .scheme
        .parse()
        .map_err(|error| bad_argument("identifier.scheme", &format!("{error}")))?;
    let normalized = scheme
        .normalize_stored(&identifier.value)
        .map_err(|error| bad_argument("identifier.value", &format!("{error}")))?;
    match normalized == identifier.value {
        true => Ok(()),
        false => {
            Err(bad_argument("identifier.value", &format!("must be normalized: {normalized:?}")))
        }
    }
}

/// Checks that the reference to a decision matches `[A-Za-z0-9./-]{0,64}`.
pub(crate) fn check_reference(reference: &str) -> Result<()> {
    let allowed = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'/' | b'-');
    match reference.len() <= MAX_REFERENCE_BYTES && reference.bytes().all(allowed) {
        true => Ok(()),
        false => Err(bad_argument(
            "reference",
            "must be at most 64 letters, digits, full stops, slashes or hyphens",
        )),
    }
}

/// Returns the validated effective time of a change. The default is now, or the start of
/// `valid_from` if that is later.
pub(crate) fn resolve_effective_ms(
    now_ms: u64,
    valid_from: Date,
    stated_ms: Option<u64>,
) -> Result<u64> {
    let Some(effective_ms) = stated_ms else { return Ok(now_ms.max(valid_from.start_ms())) };
    if effective_ms < valid_from.start_ms() {
        return Err(Rejection::new(
            code::EFFECTIVE_BEFORE_GRANT,
            format!("effective_ms: must not be before {valid_from}, the first day of validity"),
        ));
    }
    check_distance(now_ms, effective_ms)?;
    Ok(effective_ms)
}

/// Checks that an effective time is within [`MAX_EFFECTIVE_DISTANCE_MS`] of ledger time.
pub(crate) fn check_distance(now_ms: u64, effective_ms: u64) -> Result<()> {
    if now_ms.abs_diff(effective_ms) <= MAX_EFFECTIVE_DISTANCE_MS {
        return Ok(());
    }
    Err(Rejection::new(
        code::EFFECTIVE_TIME_OUT_OF_RANGE,
        "effective_ms: must be within 366 days of ledger time (Unix time in milliseconds)",
    ))
}
