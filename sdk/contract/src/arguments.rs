//! Argument checks that all contracts share.

use alloc::format;

use precinto_protocol::{
    aeo::{Date, MAX_NUMBER_BYTES},
    call::{CallContext, Signer},
    genesis::is_member_id,
};

use crate::{Rejection, Result};

/// Maximum number of items in a page. It keeps a query far below its fuel limit.
pub const MAX_PAGE: u32 = 100;

/// Returns the transaction's author, as opposed to the signers who only endorsed it.
///
/// # Errors
/// [`Rejection::NO_AUTHOR`].
pub fn author(context: &CallContext) -> Result<&Signer> {
    context.author().ok_or_else(|| Rejection::new(Rejection::NO_AUTHOR, "the call has no author"))
}

/// Returns the rejection for an invalid `field`. `rule` describes what the field must be.
pub fn bad_argument(field: &str, rule: &str) -> Rejection {
    Rejection::new(Rejection::BAD_ARGUMENTS, format!("{field}: {rule}"))
}

/// Checks the format of a member id. It does not check that the member exists, which only
/// governance knows.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn check_member(field: &str, member: &str) -> Result<()> {
    match is_member_id(member) {
        true => Ok(()),
        false => Err(bad_argument(
            field,
            "must be a member id: 1 to 16 lower-case letters, digits and hyphens",
        )),
    }
}

/// Checks a user-chosen name or id: 1 to `max_len` lower-case letters, digits and hyphens.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn check_name(field: &str, name: &str, max_len: usize) -> Result<()> {
    let is_allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    match (1..=max_len).contains(&name.len()) && name.bytes().all(is_allowed) {
        true => Ok(()),
        false => {
            let rule = format!("must be 1 to {max_len} lower-case letters, digits and hyphens");
            Err(bad_argument(field, &rule))
        }
    }
}

/// Checks that an authorization number matches `[A-Z0-9-]{1,24}`.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn check_number(field: &str, number: &str) -> Result<()> {
    let is_allowed = |b: u8| b.is_ascii_uppercase() || b.is_ascii_digit() || b == b'-';
    match (1..=MAX_NUMBER_BYTES).contains(&number.len()) && number.bytes().all(is_allowed) {
        true => Ok(()),
        false => Err(bad_argument(field, "must be 1 to 24 capital letters, digits and hyphens")),
    }
}

/// Checks that a list represents a set: sorted, without duplicates, and with at least `min_len`
/// items.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn check_set<T: Ord>(field: &str, min_len: usize, items: &[T]) -> Result<()> {
    match items.len() >= min_len && items.is_sorted_by(|a, b| a < b) {
        true => Ok(()),
        false if min_len == 0 => Err(bad_argument(field, "must be sorted, without duplicates")),
        false => Err(bad_argument(
            field,
            &format!("must list at least {min_len}, sorted, without duplicates"),
        )),
    }
}

/// Checks the fields `valid_from` and `valid_until`. `prefix` is their prefix in error messages,
/// such as `terms.`.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn check_validity(prefix: &str, from: Date, until: Option<Date>) -> Result<()> {
    if from > Date::LAST {
        return Err(bad_argument(&format!("{prefix}valid_from"), "must not be after 9999-12-31"));
    }
    match until.is_none_or(|last| (from..=Date::LAST).contains(&last)) {
        true => Ok(()),
        false => {
            let rule = "must not be before valid_from or after 9999-12-31";
            Err(bad_argument(&format!("{prefix}valid_until"), rule))
        }
    }
}

/// Checks that a requested page size is 1 to [`MAX_PAGE`], and returns it.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn page_size(limit: u32) -> Result<usize> {
    match (1..=MAX_PAGE).contains(&limit) {
        true => Ok(limit as usize),
        false => Err(bad_argument("limit", "must be 1 to 100")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn member_ids_and_page_sizes_are_checked_at_their_limits() {
        for good in ["a", "uy-dna", &"m".repeat(16)] {
            assert_eq!(check_member("member", good), Ok(()), "{good}");
        }
        for bad in ["", "UY", "uy_dna", &"m".repeat(17)] {
            assert!(check_member("member", bad).is_err(), "{bad}");
        }
        assert_eq!((page_size(1), page_size(100)), (Ok(1), Ok(100)));
        assert!(page_size(0).is_err() && page_size(101).is_err());
    }

    #[test]
    fn names_and_authorization_numbers_are_checked_at_their_limits() {
        for good in ["a", "hs-2022", &"n".repeat(32)] {
            assert_eq!(check_name("id", good, 32), Ok(()), "{good}");
        }
        for bad in ["", "A", "a b", "é", &"n".repeat(33)] {
            assert!(check_name("id", bad, 32).is_err(), "{bad}");
        }
        for good in ["A", "UY-OEC-0001", &"9".repeat(24)] {
            assert_eq!(check_number("number", good), Ok(()), "{good}");
        }
        for bad in ["", "uy", "A B", "A/1", "É", &"9".repeat(25)] {
            assert!(check_number("number", bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn unsorted_sets_and_invalid_validity_periods_are_rejected() {
        assert_eq!(check_set::<u8>("types", 0, &[]), Ok(()));
        for bad in [&[][..], &[1], &[2, 1], &[1, 1]] {
            assert!(check_set("types", 2, bad).is_err(), "{bad:?}");
        }
        let error_message = |from, until: Option<u32>| {
            let checked = check_validity("terms.", Date(from), until.map(Date));
            checked.err().map(|rejection| rejection.message)
        };
        let last = Date::LAST.0;
        assert_eq!(
            (error_message(5, None), error_message(5, Some(5)), error_message(last, Some(last))),
            (None, None, None)
        );
        for (from, until, expected_prefix) in [
            (last + 1, None, "terms.valid_from: "),
            (5, Some(4), "terms.valid_until: "),
            (5, Some(last + 1), "terms.valid_until: "),
        ] {
            assert!(
                error_message(from, until).unwrap().starts_with(expected_prefix),
                "{from} {until:?}"
            );
        }
    }
}
