//! Scheduled and concurrent changes of an authorization.
//!
//! A transition changes either the status or the terms. From its effective time on, it overrides
//! all previously recorded transitions of the same kind, even those scheduled for a later time. The
//! functions here find what a new transition would override. The *version* of an authorization is
//! the count of its transitions.
//!
//! A [`Moment`] summarizes one transition: its recorded time, its effective time and its new
//! status, which is `None` for a change of the terms (an *amendment*).

use alloc::{format, string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::{
    AsOf, Date, Moment, Terms,
    standing::{Deciding, Recorded},
};
use crate::names::named;

/// First contract revision that accepts [`Guarded`] arguments. The query `revision` returns a
/// contract's revision; older modules lack that query.
pub const GUARDED_REVISION: u32 = 2;

/// First contract revision that can renew an authorization, correct its first day of validity, and
/// change it after it has expired or ended.
pub const RENEWING_REVISION: u32 = 3;

/// Maximum distance between ledger time and a change's effective time: one year. A greater distance
/// is treated as a typing error.
pub const MAX_EFFECTIVE_DISTANCE_MS: u64 = 366 * super::DAY_MS;

named! {
    /// A field of [`Terms`], by its name in the HTTP API.
    #[derive(PartialOrd, Ord)]
    #[non_exhaustive]
    pub enum Term {
        /// The AEO types.
        Types = 0, "types";
        /// The roles in the supply chain.
        Roles = 1, "roles";
        /// The last day of validity.
        ValidUntil = 2, "valid_until";
        /// The holder's consent.
        Consent = 3, "consent";
        /// The published identifier.
        Publish = 4, "publish";
        /// The commitment of the private record.
        Record = 5, "record";
    }
}

impl Term {
    /// Whether this term has different values in `one` and `other`.
    pub fn differs(self, one: &Terms, other: &Terms) -> bool {
        match self {
            Term::Types => one.types != other.types,
            Term::Roles => one.roles != other.roles,
            Term::ValidUntil => one.valid_until != other.valid_until,
            Term::Consent => one.consent != other.consent,
            Term::Publish => one.identifier != other.identifier,
            Term::Record => one.record != other.record,
        }
    }

    /// Copies the value of this term from `source` to `terms`.
    pub fn copy(self, source: &Terms, terms: &mut Terms) {
        match self {
            Term::Types => terms.types.clone_from(&source.types),
            Term::Roles => terms.roles.clone_from(&source.roles),
            Term::ValidUntil => terms.valid_until = source.valid_until,
            Term::Consent => terms.consent = source.consent,
            Term::Publish => terms.identifier.clone_from(&source.identifier),
            Term::Record => terms.record = source.record,
        }
    }
}

/// The alternative argument format of `amend` and of the status changes: the usual arguments, and a
/// [`Guard`].
pub type Guarded<T> = (T, Guard);

/// Preconditions and options for a change of an authorization. `renews_from`, `corrected_from` and
/// `suspends` need a contract of at least [`RENEWING_REVISION`].
#[derive(Clone, PartialEq, Eq, Debug, Default, Encode, Decode)]
#[non_exhaustive]
pub struct Guard {
    /// The version that the author saw. The change is refused if this is not the current version.
    /// There is one exception. A single amendment can record several versions. If the last change
    /// was such an amendment, a status change may also specify the first of those versions.
    #[n(0)]
    pub follows: Option<u32>,
    /// An amendment is refused if it would undo another amendment that takes effect later. This
    /// field lists the terms for which undoing is allowed.
    #[n(1)]
    pub overwrite: Vec<Term>,
    /// Whether this change cancels the change that is scheduled for the same time. The previous
    /// status or terms then continue. The contract backdates the cancellation to the time at which
    /// that status or those terms first took effect, so that queries still report the same start
    /// time.
    #[n(2)]
    pub cancels: bool,
    /// If the amendment renews the authorization under the same number: the first day of the new
    /// validity period. Earlier days keep their terms.
    #[n(3)]
    pub renews_from: Option<Date>,
    /// The corrected first day of the latest validity period. Set it to make an amendment fix a
    /// mistyped date.
    #[n(4)]
    pub corrected_from: Option<Date>,
    /// Whether the proposal of a revocation also suspends the authorization, from the revocation's
    /// effective time.
    #[n(5)]
    pub suspends: Option<bool>,
}

impl Guard {
    /// Checks [`Guard::follows`] against the present version.
    ///
    /// # Errors
    /// Returns the message for the code `not-newest` if the versions differ.
    pub fn check_version(&self, version: usize) -> Result<(), String> {
        match self.follows {
            Some(seen) if seen as usize != version => Err(format!(
                "the change follows version {seen}, but the authorization has version {version}"
            )),
            _ => Ok(()),
        }
    }

    /// Checks that changing the terms from `before` to `amended` does not undo a later amendment.
    /// `later` holds the terms of that later amendment, and `later_ms` is its effective time.
    ///
    /// # Errors
    /// Returns the message for the code `later-amendment` if a term would be lost.
    pub fn check_amendment(
        &self,
        before: &Terms,
        amended: &Terms,
        (later, later_ms): (&Terms, u64),
    ) -> Result<(), String> {
        let is_lost = |term: &&Term| {
            term.differs(before, later)
                && term.differs(amended, later)
                && !self.overwrite.contains(term)
        };
        let lost: Vec<&str> = Term::ALL.iter().filter(is_lost).map(|term| term.name()).collect();
        if lost.is_empty() {
            return Ok(());
        }
        let lost = lost.join(", ");
        let day = Date::of_ms(later_ms);
        Err(format!(
            "this change would overwrite the amendment of {lost} that takes effect on {day}"
        ))
    }
}

/// Returns the earliest day on which any transition takes effect. This is the first day of the
/// first period; if that day was corrected, it is the earlier of the old and the new day.
pub fn first_day(moments: &[Moment]) -> Date {
    Date::of_ms(moments.iter().map(|it| it.effective_ms).min().unwrap_or(0))
}

/// Returns the transitions that determine the status and the terms at an effective time, regardless
/// of when they were recorded.
pub fn deciding_at(moments: &[Moment], effective_ms: u64) -> Deciding {
    Deciding::of(moments, AsOf { effective_ms, recorded_ms: u64::MAX })
        .unwrap_or(Deciding { status: 0, terms: 0 })
}

/// Returns, in order, the indexes of the amendments that take effect after `time_ms` and are not
/// overridden.
pub fn amendments_after(moments: &[Moment], time_ms: u64) -> Vec<usize> {
    changes_after(moments, time_ms, false)
}

/// Returns, in order, the indexes of the changes of status that take effect after `time_ms` and are
/// not overridden.
pub fn statuses_after(moments: &[Moment], time_ms: u64) -> Vec<usize> {
    changes_after(moments, time_ms, true)
}

fn changes_after(moments: &[Moment], time_ms: u64, wants_status_changes: bool) -> Vec<usize> {
    let mut indexes: Vec<usize> = Vec::new();
    for (index, moment) in moments.iter().enumerate().skip(1) {
        if moment.status.is_some() == wants_status_changes {
            // This transition overrides the previously recorded changes that take effect at the
            // same time or later.
            indexes.truncate(
                indexes.partition_point(|earlier| {
                    moments[*earlier].effective_ms < moment.effective_ms
                }),
            );
            indexes.extend((moment.effective_ms > time_ms).then_some(index));
        }
    }
    indexes
}

named! {
    /// The phase of a transition: whether it has taken effect, will take effect, or was overridden.
    #[non_exhaustive]
    pub enum Phase {
        /// The grant, or a change that has taken effect.
        Applied = 0, "applied";
        /// A change that will take effect.
        Scheduled = 1, "scheduled";
        /// A change that another transition cancelled or replaced before its effective time.
        Replaced = 2, "replaced";
        /// A transition that repeats the status or the terms, and so cancels a scheduled change.
        Cancellation = 3, "cancellation";
    }
}

/// Returns the phase of each transition of a history at the ledger time `now_ms`.
pub fn phases(history: &[Recorded], now_ms: u64) -> Vec<Phase> {
    let moments: Vec<Moment> = history.iter().map(Moment::of).collect();
    let terms = |index: usize| {
        let authorization = &history[index].transition.authorization;
        (authorization.valid_from, &authorization.terms)
    };
    let mut phases: Vec<Phase> = Vec::with_capacity(moments.len());
    for (index, &Moment { recorded_ms, effective_ms, status }) in moments.iter().enumerate() {
        let repeats_value_at = |time_ms: u64| {
            let before = deciding_at(&moments[..index], time_ms);
            match status {
                Some(_) => moments[before.status].status == status,
                None => terms(before.terms) == terms(index),
            }
        };
        // This transition replaces an earlier change of the same kind (status or terms) if that
        // change takes effect at `effective_ms` or later, and had not yet taken effect when this
        // transition was recorded.
        //
        // There is one exception. If this transition only repeats the value that already applies at
        // `effective_ms`, it agrees with a change that is scheduled for exactly that time. That
        // change is not replaced, so `overrides_from_ms` is 1 ms later.
        let keeps_current_value = repeats_value_at(effective_ms.max(recorded_ms));
        let overrides_from_ms =
            (effective_ms + u64::from(keeps_current_value)).max(recorded_ms + 1);
        let mut replaces_scheduled_change = false;
        for (earlier, phase) in moments.iter().zip(&mut phases).skip(1) {
            let is_overridden = earlier.status.is_some() == status.is_some()
                && earlier.effective_ms >= overrides_from_ms;
            if is_overridden && matches!(phase, Phase::Applied | Phase::Scheduled) {
                *phase = Phase::Replaced;
                replaces_scheduled_change = true;
            }
        }
        let restores_previous_value =
            effective_ms > recorded_ms && repeats_value_at(effective_ms - 1);
        phases.push(
            if replaces_scheduled_change && (keeps_current_value || restores_previous_value) {
                Phase::Cancellation
            } else if index > 0 && effective_ms > now_ms {
                Phase::Scheduled
            } else {
                Phase::Applied
            },
        );
    }
    phases
}
