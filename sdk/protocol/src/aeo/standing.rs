//! Bitemporal status: the status of an authorization at an effective time, as it was known at a
//! recorded time.
//!
//! Status and terms are evaluated separately. Each comes from the *last recorded* transition of its
//! kind among those that were recorded by the recorded time and effective by the effective time. So
//! a later transition overrides earlier ones from its effective time on, a scheduled transition
//! changes nothing before it takes effect, and the result for a past recorded time can always be
//! reproduced.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{Action, AeoStatus, AsOf, Authorization, Date, StandingAuthorization, Transition};
use crate::names::named;

named! {
    /// The status of an authorization at a given time, taking its validity period into account.
    pub enum Standing {
        /// Granted, but the validity period has not started.
        NotYetValid = 0, "not-yet-valid";
        /// In force.
        Valid = 1, "valid";
        /// Suspended.
        Suspended = 2, "suspended";
        /// The validity period has ended.
        Expired = 3, "expired";
        /// Ended by the member that granted it.
        Revoked = 4, "revoked";
        /// Withdrawn at the holder's request.
        Withdrawn = 5, "withdrawn";
        /// Void from the beginning.
        Annulled = 6, "annulled";
    }
}

/// A transition and the ledger time at which it was recorded.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Recorded {
    /// Ledger time of recording, Unix time in milliseconds.
    #[n(0)]
    pub recorded_ms: u64,
    /// The recorded transition.
    #[n(1)]
    pub transition: Transition,
}

/// The part of a transition that determines an authorization's status. The authorization's *time
/// line* concatenates its moments, 17 bytes each, so a long history can be searched at a fraction
/// of the cost of reading its transitions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Moment {
    /// Ledger time of recording, Unix time in milliseconds. Encoding: u64, big-endian.
    pub recorded_ms: u64,
    /// Effective time, Unix time in milliseconds. Encoding: u64, big-endian.
    pub effective_ms: u64,
    /// The new status; `None` for an amendment. Encoding: one byte, the status's index in CBOR, or
    /// FF for `None`.
    pub status: Option<AeoStatus>,
}

/// Size of an encoded moment, in bytes.
const MOMENT_BYTES: usize = 17;

/// The status byte of an amendment.
const NO_STATUS: u8 = 0xff;

impl Moment {
    /// Encodes moments as a time line.
    pub fn encode_line(moments: &[Moment]) -> Vec<u8> {
        let mut line = Vec::with_capacity(moments.len() * MOMENT_BYTES);
        for Moment { recorded_ms, effective_ms, status } in moments {
            line.extend_from_slice(&recorded_ms.to_be_bytes());
            line.extend_from_slice(&effective_ms.to_be_bytes());
            line.push(status.map_or(NO_STATUS, |status| status as u8));
        }
        line
    }

    /// Decodes a time line; `None` if it is malformed.
    pub fn decode_line(line: &[u8]) -> Option<Vec<Moment>> {
        let (moments, rest) = line.as_chunks::<MOMENT_BYTES>();
        rest.is_empty().then(|| moments.iter().map(Moment::decode).collect())?
    }

    fn decode(bytes: &[u8; MOMENT_BYTES]) -> Option<Moment> {
        let read_u64 =
            |offset: usize| Some(u64::from_be_bytes(bytes[offset..offset + 8].try_into().ok()?));
        let status = match bytes[16] {
            NO_STATUS => None,
            index => Some(*AeoStatus::ALL.get(usize::from(index))?),
        };
        Some(Moment { recorded_ms: read_u64(0)?, effective_ms: read_u64(8)?, status })
    }

    /// Returns the moment of a recorded transition.
    pub fn of(recorded: &Recorded) -> Moment {
        let Transition { action, effective_ms, authorization, .. } = &recorded.transition;
        Moment {
            recorded_ms: recorded.recorded_ms,
            effective_ms: *effective_ms,
            status: (*action != Action::Amend).then_some(authorization.status),
        }
    }
}

/// The indexes of the transitions in a history that determine the status and the terms.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Deciding {
    /// Index of the transition whose status applies.
    pub status: usize,
    /// Index of the transition whose terms apply.
    pub terms: usize,
}

impl Deciding {
    /// Finds the transitions that apply at `as_of`. `moments` is the whole history, oldest first.
    /// Returns `None` if nothing was recorded by then.
    pub fn of(moments: &[Moment], as_of: AsOf) -> Option<Deciding> {
        // The grant (index 0) applies even before its effective time, and then yields "not yet
        // valid".
        let mut deciding = Deciding { status: 0, terms: 0 };
        let known_count = moments.partition_point(|it| it.recorded_ms <= as_of.recorded_ms);
        let (_, changes_after_grant) = moments[..known_count].split_first()?;
        for (index, moment) in (1..).zip(changes_after_grant) {
            if moment.effective_ms > as_of.effective_ms {
                continue;
            }
            match moment.status {
                Some(_) => deciding.status = index,
                None => deciding.terms = index,
            }
        }
        Some(deciding)
    }

    /// Returns `terms` with the status that applies. `terms` is the authorization as recorded with
    /// the transition at index `self.terms`.
    pub fn authorization(self, moments: &[Moment], terms: Authorization) -> Option<Authorization> {
        let status_moment = moments.get(self.status)?;
        // A correction can move the first day of validity to before the grant's recorded effective
        // time. If the status is still that of the grant (index 0), it then starts on the corrected
        // day.
        let latest_start_ms = if self.status == 0 { terms.valid_from.start_ms() } else { u64::MAX };
        Some(Authorization {
            status: status_moment.status?,
            effective_ms: status_moment.effective_ms.min(latest_start_ms),
            recorded_ms: moments.get(self.status.max(self.terms))?.recorded_ms,
            ..terms
        })
    }
}

/// Returns an authorization's status at `as_of` from its history, oldest first; `None` if nothing
/// was recorded by then.
pub fn standing(history: &[Recorded], as_of: AsOf) -> Option<StandingAuthorization> {
    let moments: Vec<Moment> = history.iter().map(Moment::of).collect();
    standing_in(&moments, |index| &history[index].transition.authorization, as_of)
}

/// Like [`standing`], but takes the moments and the authorizations separately. `version(i)` returns
/// the authorization that was recorded with `moments[i]`.
#[doc(hidden)]
pub fn standing_in<'a>(
    moments: &[Moment],
    version: impl Fn(usize) -> &'a Authorization,
    as_of: AsOf,
) -> Option<StandingAuthorization> {
    let deciding = Deciding::of(moments, as_of)?;
    let authorization = deciding.authorization(moments, version(deciding.terms).clone())?;
    let mut result = authorization.stand(as_of.effective_ms);
    // Find when the authorization expired. An amendment can set a `valid_until` that is before the
    // amendment's own effective time. The authorization is then expired only from that effective
    // time. If it had already expired under the preceding terms, the loop goes back to those terms.
    let mut terms_index = deciding.terms;
    while result.standing == Standing::Expired
        && terms_index > 0
        && result.since_ms <= moments[terms_index].effective_ms
    {
        let from_ms = moments[terms_index].effective_ms;
        terms_index = Deciding::of(moments, AsOf { effective_ms: from_ms - 1, ..as_of })?.terms;
        let end_ms = version(terms_index).terms.valid_until.map_or(u64::MAX, Date::end_ms);
        result.since_ms = end_ms.min(from_ms);
        if end_ms >= from_ms {
            break;
        }
    }
    Some(result)
}

impl Authorization {
    /// Whether this state, which must be the last one recorded, applies at `as_of`: it was recorded
    /// by then, and its status and terms had taken effect. If so, the earlier history is needed
    /// only to find when the authorization expired: see [`Authorization::stand`].
    pub fn is_settled(&self, as_of: AsOf) -> bool {
        self.recorded_ms <= as_of.recorded_ms
            && self.effective_ms.max(self.terms_ms) <= as_of.effective_ms
    }

    /// Returns the status at `at_ms`, assuming that this recorded status and validity period apply
    /// at that time.
    ///
    /// For an expired authorization, `since_ms` is the end of the last day of validity. That can be
    /// wrong if these terms took effect only at that time or later, because earlier terms applied
    /// until then. [`standing`] corrects `since_ms` from the history.
    pub fn stand(self, at_ms: u64) -> StandingAuthorization {
        let Authorization { effective_ms, terms_ms, .. } = self;
        let starts_ms = self.valid_from.start_ms();
        let ends_ms = self.terms.valid_until.map(Date::end_ms);
        let (standing, since_ms) = match (self.status, ends_ms) {
            (AeoStatus::Revoked, _) => (Standing::Revoked, effective_ms),
            (AeoStatus::Withdrawn, _) => (Standing::Withdrawn, effective_ms),
            (AeoStatus::Annulled, _) => (Standing::Annulled, effective_ms),
            (_, Some(ends_ms)) if at_ms >= ends_ms => (Standing::Expired, ends_ms),
            (AeoStatus::Suspended, _) => (Standing::Suspended, effective_ms),
            // "Not yet valid" has no effective time. Use the time of recording, capped at the
            // queried time.
            (AeoStatus::Valid, _) if at_ms < starts_ms => {
                (Standing::NotYetValid, self.recorded_ms.min(at_ms))
            }
            (AeoStatus::Valid, _) => (Standing::Valid, effective_ms.max(starts_ms)),
        };
        StandingAuthorization { authorization: self, standing, since_ms, terms_ms }
    }
}
