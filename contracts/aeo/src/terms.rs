//! Amendments: changes of terms, renewals, and corrections of the first day.
//!
//! A *period* is a run of consecutive versions with the same first day of validity. One of the
//! terms is the *consent*: whether the operator agrees to receive benefits abroad.
//!
//! A new amendment overrides all amendments with a later effective time. The versions that must
//! survive are therefore recorded again after the new amendment.

use alloc::{format, string::String, vec::Vec};

use precinto_contract::{Host, Rejection, Result, bad_argument, encode_result};
use precinto_protocol::aeo::{
    Action, AeoStatus, Amend, Authorization, Date, Moment, ReasonClass, Terms,
    schedule::{Guard, Term, amendments_after, deciding_at, first_day},
};

use crate::{
    changes, code,
    fields::{self, MAX_EFFECTIVE_DISTANCE_MS},
    record::{self, Change},
};

/// The first day and the terms that apply from `effective_ms` on.
#[derive(Clone)]
struct Version {
    effective_ms: u64,
    valid_from: Date,
    terms: Terms,
}

/// Computes the versions that an amendment must record. Holds the authorization's state from before
/// the amendment.
struct AmendmentPlanner<'a> {
    host: &'a dyn Host,
    /// The authorization as last recorded, which may include changes that are not yet in effect.
    current: &'a Authorization,
    /// The time line: one entry for each recorded transition.
    moments: &'a [Moment],
    now_ms: u64,
}

/// `amend`: changes the terms of an authorization that the author's member granted.
pub(crate) fn amend(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let (Amend { operator, number, effective_ms, terms }, guard) =
        changes::decode_guarded_args(args)?;
    let mut current = record::load_own(host, &operator, &number)?;
    let moments = changes::guarded_moments(host, &current, &guard)?;
    let planner = AmendmentPlanner {
        host,
        current: &current,
        moments: &moments,
        now_ms: host.context().time_ms,
    };
    let versions = match (guard.renews_from, guard.corrected_from, effective_ms) {
        (None, None, _) => planner.plan_amendment(terms, effective_ms, &guard)?,
        (Some(day), None, None) => planner.plan_renewal(day, &terms)?,
        (None, Some(day), None) => planner.plan_correction(day, terms)?,
        _ => {
            return Err(bad_argument(
                "guard",
                "a new first day excludes another one, and an effective time",
            ));
        }
    };
    // Withdrawing the consent is exempt from the history limit. The history stays bounded, because
    // giving the consent again is not exempt.
    if !matches!(&versions[..], [only] if only_withdraws_consent(&current.terms, &only.terms)) {
        record::check_history_limit(moments.len() + versions.len() - 1)?;
    }
    let resumed_ms = planner.resumption_ms(&versions)?;
    if resumed_ms.is_some() {
        record::check_history_limit(moments.len() + versions.len())?;
    }
    for Version { effective_ms, valid_from, terms } in versions {
        let change = change_without_reference(
            Action::Amend,
            effective_ms,
            guard.corrected_from.map(|_| ReasonClass::Correction),
        );
        let changed = Authorization { valid_from, terms, ..current.clone() };
        current = record::change(host, &current, change, changed)?;
    }
    if let Some(effective_ms) = resumed_ms {
        let change =
            change_without_reference(Action::Reinstate, effective_ms, Some(ReasonClass::Criteria));
        record::change(host, &current, change, current.clone())?;
    }
    encode_result(&())
}

fn change_without_reference(
    action: Action,
    effective_ms: u64,
    class: Option<ReasonClass>,
) -> Change {
    Change {
        action,
        effective_ms,
        class,
        reference: String::new(),
        proposed_by: None,
        original_author: None,
    }
}

/// Whether `terms` differ from `old` only by a withdrawn consent.
fn only_withdraws_consent(old: &Terms, terms: &Terms) -> bool {
    old.consent && *terms == Terms { consent: false, ..old.clone() }
}

fn end_ms(terms: &Terms) -> u64 {
    terms.valid_until.map_or(u64::MAX, Date::end_ms)
}

fn later_amendment_rejection(later: &Version) -> Rejection {
    let day = Date::of_ms(later.effective_ms);
    Rejection::new(
        code::LATER_AMENDMENT,
        format!("an amendment takes effect on {day}: cancel it first"),
    )
}

fn nothing_to_amend() -> Rejection {
    Rejection::new(code::NOTHING_TO_AMEND, "nothing to amend: the terms are unchanged")
}

impl AmendmentPlanner<'_> {
    fn version(&self, index: usize) -> Result<Version> {
        let Authorization { valid_from, terms, .. } =
            record::transition(self.host, self.current, index)?.authorization;
        Ok(Version { effective_ms: self.moments[index].effective_ms, valid_from, terms })
    }

    fn version_at(&self, time_ms: u64) -> Result<Version> {
        self.version(deciding_at(self.moments, time_ms).terms)
    }

    fn versions_after(&self, time_ms: u64) -> Result<Vec<Version>> {
        amendments_after(self.moments, time_ms).into_iter().map(|it| self.version(it)).collect()
    }

    /// Returns the versions from `from_ms` on, with the differences between `old` and `terms`
    /// applied to each.
    fn versions_with_changes(
        &self,
        from_ms: u64,
        old: &Terms,
        terms: &Terms,
    ) -> Result<Vec<Version>> {
        let mut versions = self.versions_after(from_ms)?;
        versions.insert(0, Version { effective_ms: from_ms, ..self.version_at(from_ms)? });
        for term in Term::ALL.iter().filter(|it| it.differs(old, terms)) {
            versions.iter_mut().for_each(|it| term.copy(terms, &mut it.terms));
        }
        versions
            .dedup_by(|one, other| one.valid_from == other.valid_from && one.terms == other.terms);
        Ok(versions)
    }

    /// Returns the time at which validity resumes after a gap, if `versions` leave one. A gap
    /// arises if an amendment sets a later last day, but takes effect only after the authorization
    /// has expired. The caller records a reinstatement at the returned time. The authorization is
    /// then reported as valid since that time, and not since its first day.
    fn resumption_ms(&self, versions: &[Version]) -> Result<Option<u64>> {
        let Some(Version { effective_ms: from_ms, valid_from, terms }) = versions.first() else {
            return Ok(None);
        };
        let replaced_version = self.version_at(*from_ms)?;
        let has_gap = replaced_version.valid_from == *valid_from
            && end_ms(&replaced_version.terms) < *from_ms
            && *from_ms < end_ms(terms);
        let has_valid_status =
            self.current.status == AeoStatus::Valid && self.current.effective_ms < *from_ms;
        Ok(Some(*from_ms).filter(|it| has_gap && has_valid_status && *it <= self.now_ms))
    }

    /// Refuses a new first day if the authorization has ended or an amendment is scheduled.
    fn check_first_day(&self, day: Date, terms: &Terms) -> Result<()> {
        record::check_not_ended(self.current, self.now_ms)?;
        record::check_before_end(self.current, day.start_ms())?;
        fields::check_first_day(self.now_ms, day)?;
        fields::check_terms(day, terms)?;
        let scheduled = self.versions_after(
            self.now_ms.max(self.current.valid_from.start_ms()).max(day.start_ms()),
        )?;
        scheduled.first().map_or(Ok(()), |it| Err(later_amendment_rejection(it)))
    }

    /// Returns the versions for a renewal, which begins a new period on `day`. The days before
    /// `day` keep their terms. So if the old period ended earlier, the authorization stays expired
    /// on the days between the two periods.
    fn plan_renewal(&self, day: Date, terms: &Terms) -> Result<Vec<Version>> {
        self.check_first_day(day, terms)?;
        if day <= self.current.valid_from {
            let rule = format!(
                "must be after {}, the first day of the last period",
                self.current.valid_from
            );
            return Err(bad_argument("renew_from", &rule));
        }
        let mut versions =
            self.versions_with_changes(day.start_ms(), &self.current.terms, terms)?;
        for version in &mut versions {
            version.valid_from = day;
            version.terms.valid_until = terms.valid_until;
        }
        // A withdrawal of consent takes effect immediately, even if the new period starts later.
        let consent_end_ms = self.now_ms.max(first_day(self.moments).start_ms());
        let old = self.version_at(consent_end_ms)?.terms;
        if old.consent && !terms.consent {
            let interim_versions = self.versions_with_changes(
                consent_end_ms,
                &old,
                &Terms { consent: false, ..old.clone() },
            )?;
            versions.splice(
                ..0,
                interim_versions.into_iter().filter(|it| it.effective_ms < day.start_ms()),
            );
        }
        Ok(versions)
    }

    /// Returns the versions for a correction, which moves the start of the last period to `day`. A
    /// changed last day applies to the whole period. Other changed terms apply from now on.
    fn plan_correction(&self, day: Date, terms: Terms) -> Result<Vec<Version>> {
        self.check_first_day(day, &terms)?;
        let Authorization { valid_from: old_first_day, terms: old, .. } = self.current;
        if day == *old_first_day && terms != *old {
            let rule = format!("the first day is {day} already; amend the other terms without it");
            return Err(bad_argument("correct_from", &rule));
        }
        if day == *old_first_day {
            return Err(Rejection::new(
                code::NOTHING_TO_AMEND,
                format!("the first day is {day} already"),
            ));
        }
        let first_ms = self.moments.iter().map(|it| it.effective_ms).min().unwrap_or(0);
        // Passing `old` twice applies no change, so this lists the versions as they are.
        let mut earlier_versions = self.versions_with_changes(first_ms, old, old)?;
        let period_start_index = earlier_versions
            .iter()
            .rposition(|it| it.valid_from != *old_first_day)
            .map_or(0, |index| index + 1);
        let mut period = earlier_versions.split_off(period_start_index);
        let period_start_ms = period[0].effective_ms;
        let mut from_ms = day.start_ms();
        let mut versions = Vec::new();
        match earlier_versions.pop() {
            None => from_ms = from_ms.min(period_start_ms).min(self.now_ms),
            Some(previous) if day <= previous.valid_from => {
                let rule = format!(
                    "must be after {}, the first day of the previous period",
                    previous.valid_from
                );
                return Err(bad_argument("correct_from", &rule));
            }
            // Refuse to move the start of a scheduled renewal to a past day of the current period.
            // The days since then would get the renewal's terms. The officer may have meant to
            // correct the current period.
            Some(previous)
                if period_start_ms > self.now_ms
                    && day.end_ms() <= self.now_ms.min(end_ms(&previous.terms)) =>
            {
                let rule = format!(
                    "a renewal is scheduled from {old_first_day}: cancel it first to correct the first day of the period before it"
                );
                return Err(Rejection::new(code::LATER_AMENDMENT, rule));
            }
            Some(previous) => {
                versions.extend(
                    (period_start_ms < from_ms)
                        .then_some(Version { effective_ms: period_start_ms, ..previous }),
                );
            }
        }
        period.drain(..period.iter().rposition(|it| it.effective_ms <= from_ms).unwrap_or(0));
        period[0].effective_ms = from_ms;
        for mut version in period {
            if terms.valid_until != old.valid_until || end_ms(&version.terms) <= day.start_ms() {
                version.terms.valid_until = terms.valid_until;
            }
            versions.push(Version { valid_from: day, ..version });
        }
        if let Some(last) = versions.last().filter(|it| it.terms != terms) {
            versions.push(Version {
                effective_ms: last.effective_ms.max(self.now_ms),
                valid_from: day,
                terms,
            });
        }
        Ok(versions)
    }

    /// Returns the versions for an amendment that changes the terms within a period.
    fn plan_amendment(
        &self,
        terms: Terms,
        stated_ms: Option<u64>,
        guard: &Guard,
    ) -> Result<Vec<Version>> {
        let current = self.current;
        let now_ms = self.now_ms;
        let checked_effective_ms =
            || fields::resolve_effective_ms(now_ms, first_day(self.moments), stated_ms);
        let base_ms = stated_ms.unwrap_or(0).max(now_ms);
        let base_version = self.version_at(base_ms.max(first_day(self.moments).start_ms()))?;
        let status_check = record::next_status(current, Action::Amend, now_ms, None);
        // The consent can be withdrawn even if the authorization has expired or ended.
        if (status_check.is_err() || record::check_before_end(current, base_ms).is_err())
            && only_withdraws_consent(&base_version.terms, &terms)
        {
            return self.versions_with_changes(
                checked_effective_ms()?,
                &base_version.terms,
                &terms,
            );
        }
        record::check_not_ended(current, now_ms)?;
        // The authorization has not ended, so only its expiry can have failed the status check.
        let has_expired = status_check.is_err();
        if end_ms(&terms) <= end_ms(&current.terms) {
            status_check?;
        }
        let mut effective_ms = checked_effective_ms()?;
        // A change of the last day is backdated if the old or the new last day has already passed,
        // unless the caller states an effective time. The change then also applies to the days
        // between the old and the new last day.
        let earlier_end_ms = end_ms(&terms).min(end_ms(&base_version.terms));
        let moves_passed_day =
            earlier_end_ms <= now_ms && terms.valid_until != base_version.terms.valid_until;
        let is_backdated = moves_passed_day && stated_ms.is_none();
        let backdated_ms = earlier_end_ms.max(now_ms.saturating_sub(MAX_EFFECTIVE_DISTANCE_MS));
        if has_expired || (is_backdated && self.versions_after(now_ms)?.is_empty()) {
            let from_ms = stated_ms.unwrap_or(backdated_ms);
            fields::check_terms(base_version.valid_from, &terms)?;
            record::check_before_end(current, from_ms)?;
            return self.versions_with_changes(
                from_ms.max(base_version.valid_from.start_ms()),
                &base_version.terms,
                &terms,
            );
        }

        let replaced_version = self.version_at(effective_ms)?;
        let preceding_version = self.version_at(effective_ms.saturating_sub(1))?;
        let cancels = guard.cancels && terms == preceding_version.terms;
        let valid_from =
            if cancels { preceding_version.valid_from } else { replaced_version.valid_from };
        fields::check_terms(valid_from, &terms)?;
        record::check_before_end(current, effective_ms)?;
        let mut later_versions = self.versions_after(effective_ms)?;
        let renewals = later_versions.split_off(
            later_versions.partition_point(|it| it.valid_from == replaced_version.valid_from),
        );
        let is_unchanged = match renewals.is_empty() {
            true => {
                terms == current.terms
                    && terms == base_version.terms
                    && valid_from == current.valid_from
            }
            false => terms == replaced_version.terms && later_versions.is_empty() && !cancels,
        };
        if is_unchanged {
            return Err(nothing_to_amend());
        }
        for version in &later_versions {
            guard
                .check_amendment(
                    &replaced_version.terms,
                    &terms,
                    (&version.terms, version.effective_ms),
                )
                .map_err(|it| Rejection::new(code::LATER_AMENDMENT, it))?;
        }
        if let Some(next_version) =
            later_versions.first().filter(|_| valid_from != replaced_version.valid_from)
        {
            return Err(later_amendment_rejection(next_version));
        }
        if cancels {
            effective_ms = effective_ms.min(preceding_version.effective_ms);
        }
        // If no other amendment is scheduled, a backdated change has already returned above. Here,
        // backdate the change of the last day for an authorization with scheduled amendments.
        let mut versions = Vec::new();
        if is_backdated {
            versions = self.versions_with_changes(
                backdated_ms.max(valid_from.start_ms()),
                &base_version.terms,
                &terms,
            )?;
            versions.retain(|it| it.effective_ms < effective_ms);
        }
        if versions.last().is_none_or(|it| it.terms != terms) {
            versions.push(Version { effective_ms, valid_from, terms: terms.clone() });
        }
        // Apply the new terms to later periods too. Each later period keeps its own last day. It
        // also keeps every term that its renewal changed.
        for mut version in renewals {
            for term in Term::ALL.iter().filter(|it| **it != Term::ValidUntil) {
                if !term.differs(&replaced_version.terms, &version.terms) {
                    term.copy(&terms, &mut version.terms);
                }
            }
            versions.push(version);
        }
        Ok(versions)
    }
}
