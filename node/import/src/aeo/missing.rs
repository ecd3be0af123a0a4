//! Recorded authorizations that are missing from an import file, and their suspension.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::aeo::{Action, ReasonClass, Standing, StandingAuthorization};
use precinto_tabular::{Error, Remedy};
use serde_json::{Value, json};

use super::{
    ledger::without_leading_zeros,
    succession::{is_in_force, successor},
};

/// The text that an import writes into the `reference` field of a suspension if it suspends an
/// authorization because the file lacks it. A later file that lists the authorization again
/// reinstates it.
pub(super) const NOT_LISTED: &str = "not-listed";

/// The [`MISSING_SHARE_DIVISOR`] check applies only if more than this many authorizations are
/// missing.
const MAX_MISSING_UNCHECKED: usize = 3;

/// A file is suspected to be incomplete if it lacks more than `1 / MISSING_SHARE_DIVISOR` of the
/// authorizations in force.
const MISSING_SHARE_DIVISOR: usize = 10;

/// The client's information on whether an import file is complete, and the user's choices about
/// missing authorizations.
#[derive(Clone, Copy, Debug, Default)]
pub struct Completeness {
    /// The reason to record when suspending the missing authorizations; `None` suspends nothing.
    pub suspension_reason: Option<ReasonClass>,
    /// The number of suspensions that the user has confirmed.
    pub confirmed_count: Option<usize>,
    /// Number of rows that could not be read, so that their authorization numbers are unknown.
    pub unread_rows: usize,
    /// Whether the file says that it has only additions or changes.
    pub is_partial: bool,
}

/// The authorizations that are missing from an import file, excluding those that have ended or
/// expired.
#[derive(Debug)]
pub struct MissingAuthorizations {
    /// The missing authorizations, sorted by number. Each has the batch request that suspends it,
    /// if it is to be suspended.
    pub authorizations: Vec<(StandingAuthorization, Option<Value>)>,
    /// Number of the member's authorizations that are in force, or will be.
    pub in_force_count: usize,
    /// The reason why the requested suspensions are refused.
    pub refusal: Option<Error>,
}

impl MissingAuthorizations {
    /// Compares the numbers in an import file with the member's authorizations. `issued` yields
    /// each authorization with its count of versions.
    pub fn find<'a>(
        numbers: &[String],
        issued: impl Iterator<Item = (&'a StandingAuthorization, usize)>,
        completeness: Completeness,
    ) -> MissingAuthorizations {
        let counts_as_in_force = |it: &StandingAuthorization| is_in_force(it.standing);
        let mut unmatched_numbers: BTreeSet<&str> = numbers.iter().map(String::as_str).collect();
        let mut absent = Vec::new();
        let mut in_force_count = 0;
        let mut may_have_successor = Vec::new();
        let mut unlisted = BTreeMap::new();
        for (current, version_count) in issued {
            in_force_count += usize::from(counts_as_in_force(current));
            if unmatched_numbers.remove(current.authorization.number.as_str()) {
                may_have_successor.extend((!counts_as_in_force(current)).then_some(current));
                continue;
            }
            unlisted.insert(current.authorization.number.as_str(), current);
            if counts_as_in_force(current) || current.standing == Standing::Suspended {
                absent.push((current, version_count));
            }
        }
        // If `T-1` was granted to the wrong operator because of a typing error, the issuer annuls
        // it, and grants a *successor* `T-1-R1` to the right operator. The file still lists `T-1`.
        // So if a listed authorization is no longer in force, its successor counts as listed too.
        while let Some(StandingAuthorization { authorization: old, .. }) = may_have_successor.pop()
        {
            let next = successor(&old.number).and_then(|it| unlisted.get(it.as_str()).copied());
            if let Some(next) = next.filter(|it| it.authorization.operator != old.operator) {
                unlisted.remove(next.authorization.number.as_str());
                may_have_successor.extend((!counts_as_in_force(next)).then_some(next));
            }
        }
        absent.retain(|(missing, _)| unlisted.contains_key(missing.authorization.number.as_str()));
        // Do not suspend an authorization whose number matches a row except for leading zeros. A
        // spreadsheet may have dropped the zeros, and only the user knows whether it did.
        let unpadded: BTreeSet<_> =
            unmatched_numbers.into_iter().map(without_leading_zeros).collect();
        let should_suspend = |missing: &StandingAuthorization| {
            counts_as_in_force(missing)
                && !unpadded.contains(&without_leading_zeros(&missing.authorization.number))
        };
        absent.sort_by_key(|it| &it.0.authorization.number);
        let suspension_count = absent.iter().filter(|it| should_suspend(it.0)).count();
        let refusal = completeness
            .suspension_reason
            .filter(|_| suspension_count > 0)
            .and_then(|_| completeness.refusal(suspension_count, in_force_count));
        let suspension = |(missing, version_count): (&StandingAuthorization, usize)| {
            let request = completeness
                .suspension_reason
                .filter(|_| should_suspend(missing) && refusal.is_none())
                .map(|reason| {
                    json!({
                        "action": Action::Suspend.name(),
                        "number": missing.authorization.number,
                        "class": reason.name(),
                        "reference": NOT_LISTED,
                        "follows": version_count,
                    })
                });
            (missing.clone(), request)
        };
        MissingAuthorizations {
            authorizations: absent.into_iter().map(suspension).collect(),
            in_force_count,
            refusal,
        }
    }
}

impl Completeness {
    fn refusal(self, suspension_count: usize, in_force_count: usize) -> Option<Error> {
        if self.is_partial {
            let message =
                "the message has only additions or changes, so it does not show what is missing";
            return Some(Error::new("partial-list", message, "import a complete list"));
        }
        if self.unread_rows > 0 {
            let message = format!(
                "{} rows could not be read, and may have the missing numbers",
                self.unread_rows
            );
            return Some(Error::new("unread-rows", message, "correct the invalid rows"));
        }
        let is_suspiciously_many = (suspension_count > MAX_MISSING_UNCHECKED
            && suspension_count * MISSING_SHARE_DIVISOR > in_force_count)
            || suspension_count * 2 > in_force_count;
        // Fewer suspensions than the user confirmed are fine: another import may have made some of
        // the suspensions in the meantime.
        (is_suspiciously_many && self.confirmed_count.is_none_or(|it| it < suspension_count)).then(|| {
            let message = format!("the file lacks {suspension_count} of the {in_force_count} authorizations in force, and may be truncated");
            Error::new("truncated-list", message, "check that the file is complete, and then confirm that number")
                .with_remedy(Remedy::new("expect_missing", &[suspension_count.to_string()]))
        })
    }
}
