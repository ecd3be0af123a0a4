//! Plans the import of one row. No other code decides what an import does with a row.

use precinto_protocol::{
    aeo::{
        self, AsOf, Date, Moment, ReasonClass, Scheme, Standing, StandingAuthorization,
        kept::{KeptStatus, kept_statuses},
        query::FoundOperator,
        schedule::{MAX_EFFECTIVE_DISTANCE_MS, deciding_at, statuses_after},
        standing,
    },
    hash::Hash,
    identity::MemberId,
};
use precinto_tabular::Remedy;
use serde_json::Value;

use super::{
    Amendment, Change, FirstDayChoice, Ledger, RecordedAuthorization, Row, Since, StatedStatus,
    StatusChange, StatusRules, Timeline, Verdict, missing::NOT_LISTED, status_mismatch_error,
    transition::FROM_LIST,
};
use crate::RowError;

/// The user's choices for a whole import file.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlanOptions {
    /// The reason to record when the file's statuses are applied. If it is `None`, a row whose
    /// status differs from the ledger is invalid.
    pub status_reason: Option<ReasonClass>,
    /// Whether a row may return to the terms of an earlier version.
    pub restore: bool,
    /// Whether to only report changed terms and names, without applying them.
    pub no_amend: bool,
    /// The interpretation of a changed `valid_from` that is not clearly a renewal. If `None`, such
    /// a row is a conflict.
    pub first_day: Option<FirstDayChoice>,
    /// The reason to record when suspending authorizations that the file lacks, and when
    /// reinstating those that it lists again.
    pub suspend_missing: Option<ReasonClass>,
}

/// The ledger state that is needed to plan one row.
#[derive(Debug)]
pub struct Facts {
    /// The number of the authorization that the row applies to. This is the number in the row,
    /// unless a successor has replaced that authorization, as `T-1-R1` replaces an annulled `T-1`.
    pub number: String,
    /// The operator of the authorization with that number.
    pub operator: Option<Hash>,
    /// The identifier of `operator`, if it differs from the row's identifier and the caller may see
    /// it.
    pub identifier: Option<(Scheme, String)>,
    /// The operators to which the row's identifier refers through an alias that this member has
    /// declared.
    pub(super) aliased_operators: Vec<Hash>,
    /// Whether the authorization was annulled as a correction, and had no manual suspension at that
    /// time. Only then may the import grant a successor with the row's identifier.
    pub(super) was_mistyped: bool,
    /// The lookup tag of the row's identifier.
    pub tag: Option<Hash>,
    /// The member's authorization with the row's number, and its other authorizations for the row's
    /// operator.
    pub ledger: Ledger,
    /// The timeline of the row's authorization. If the ledger lacks that authorization, this is the
    /// timeline of the one that [`Facts::similar_number`] finds.
    pub timeline: Option<Timeline>,
    /// The recorded versions from which `timeline` was built.
    history: Vec<standing::Recorded>,
    /// The current date, by ledger time.
    pub today: Date,
    /// Whether the channel's `aeo` contract supports renewals.
    pub supports_renewals: bool,
    /// Another member that has granted the row's number to the row's operator.
    pub partner: Option<MemberId>,
}

impl Facts {
    /// Creates the initial facts for a row, with no authorizations added yet.
    pub fn new(number: String, tag: Option<Hash>, now_ms: u64, supports_renewals: bool) -> Facts {
        Facts {
            number,
            operator: None,
            identifier: None,
            aliased_operators: Vec::new(),
            was_mistyped: false,
            tag,
            ledger: Ledger::new(),
            timeline: None,
            history: Vec::new(),
            today: Date::of_ms(now_ms),
            supports_renewals,
            partner: None,
        }
    }

    /// Adds the history of one of the member's authorizations, as far as it was recorded by
    /// `now_ms`.
    pub fn add_history(
        &mut self,
        row: &Row,
        history: &[standing::Recorded],
        now_ms: u64,
        has_proposal: bool,
    ) {
        let history = &history[..history.partition_point(|it| it.recorded_ms <= now_ms)];
        let moments: Vec<Moment> = history.iter().map(Moment::of).collect();
        let Some(current) = standing(history, AsOf { effective_ms: now_ms, recorded_ms: now_ms })
        else {
            return;
        };
        let mut recorded = self.to_recorded(row, &current);
        let versions = history.iter().map(|it| &it.transition.authorization);
        recorded.versions = versions.map(|it| (it.valid_from, (&it.terms).into())).collect();
        let last = &recorded.versions[deciding_at(&moments, u64::MAX).terms];
        recorded.pending_amendment = Some(last.clone())
            .filter(|(day, terms)| (*day, terms) != (recorded.valid_from, &recorded.terms));
        let status =
            &history[deciding_at(&moments, now_ms.max(moments[0].effective_ms)).status].transition;
        // An import marks its suspensions by their reference: `NOT_LISTED` if the file lacked the
        // authorization, and `FROM_LIST` if a row stated the status.
        let is_suspended_as =
            |reference| status.action == aeo::Action::Suspend && status.reference == reference;
        let is_suspended_as_missing = is_suspended_as(NOT_LISTED);
        self.was_mistyped = history.iter().enumerate().any(|(index, version)| {
            version.transition.action == aeo::Action::Annul
                && version.transition.class == Some(ReasonClass::Correction)
                && manual_suspension_ms(&history[..index], version.recorded_ms).is_none()
        });
        let manual_start_ms = manual_suspension_ms(history, now_ms);
        self.timeline = Some(Timeline {
            moments,
            now_ms,
            has_proposal,
            was_missing: is_suspended_as_missing && manual_start_ms.is_none(),
            has_manual_suspension: manual_start_ms.is_some(),
            replaced_suspension_ms: manual_start_ms
                .filter(|_| is_suspended_as_missing || is_suspended_as(FROM_LIST)),
        });
        self.history = history.to_vec();
        self.ledger.insert(current.authorization.number, recorded);
    }

    /// Simulates an amendment, made now, that ends the validity on `last_day`. Returns the periods
    /// after that day that would keep their old status, because the amendment cannot be backdated
    /// that far.
    fn unchanged_periods_after(&self, last_day: Date) -> Vec<KeptStatus> {
        let Some(Timeline { moments, now_ms, .. }) = &self.timeline else { return Vec::new() };
        let max_backdating_ms = if self.supports_renewals { MAX_EFFECTIVE_DISTANCE_MS } else { 0 };
        let mut amendment = self.history[deciding_at(moments, *now_ms).terms].clone();
        amendment.recorded_ms = *now_ms;
        amendment.transition.action = aeo::Action::Amend;
        amendment.transition.effective_ms = now_ms.saturating_sub(max_backdating_ms);
        amendment.transition.authorization.terms.valid_until = Some(last_day);
        let mut periods = kept_statuses(&[&self.history[..], &[amendment]].concat());
        periods.retain(|it| it.from_ms >= last_day.end_ms());
        periods
    }

    /// Adds the operators that the row's identifier resolves to. Call this before
    /// [`Facts::add_history`].
    pub fn add_operators(&mut self, member: &str, row: &Row, operators: &[FoundOperator]) {
        let aliased = operators.iter().filter(|it| it.via.iter().any(|via| via.member == member));
        self.aliased_operators = aliased.map(|it| it.operator).collect();
        for candidate in operators.iter().flat_map(|it| &it.authorizations) {
            match (
                candidate.authorization.member == member,
                candidate.authorization.number == self.number,
            ) {
                (true, false) => {
                    let recorded = self.to_recorded(row, candidate);
                    self.ledger.insert(candidate.authorization.number.clone(), recorded);
                }
                (false, true) if self.operator.is_none() => {
                    self.partner = Some(candidate.authorization.member.clone());
                }
                _ => {}
            }
        }
    }

    /// Converts an authorization for comparison with a row. If the row identifies the operator by
    /// an alias, the result has the alias's lookup tag, so that the comparison sees the same
    /// operator on both sides.
    fn to_recorded(
        &self,
        row: &Row,
        authorization: &StandingAuthorization,
    ) -> RecordedAuthorization {
        let recorded = RecordedAuthorization::from(authorization);
        let alias = self
            .row_operator_tag(row)
            .filter(|_| self.aliased_operators.contains(&recorded.operator));
        RecordedAuthorization { operator: alias.unwrap_or(recorded.operator), ..recorded }
    }
}

/// Returns the start of the latest manual suspension, meaning one that no import made. A suspension
/// counts if it is in effect at `now_ms`, or is scheduled for later. It also counts if another
/// status change replaced it, unless a reinstatement has ended the suspension since.
fn manual_suspension_ms(history: &[standing::Recorded], now_ms: u64) -> Option<u64> {
    let moments: Vec<Moment> = history.iter().map(Moment::of).collect();
    let at_ms = now_ms.max(moments.first()?.effective_ms);
    let mut candidate_indexes = statuses_after(&moments, at_ms);
    candidate_indexes.push(deciding_at(&moments, at_ms).status);
    // A version is replaced if a status change has a later recorded time, but an earlier effective
    // time, than that version.
    let is_replaced = |index: usize| {
        let mut later = moments[index + 1..].iter().filter(|it| it.status.is_some());
        later.any(|it| it.effective_ms < moments[index].effective_ms)
    };
    let leaves_suspension_in_place = |index: &usize| {
        history[*index].transition.action != aeo::Action::Reinstate || is_replaced(*index)
    };
    candidate_indexes.extend((0..history.len()).rev().take_while(leaves_suspension_in_place));
    candidate_indexes.retain(|index| {
        let transition = &history[*index].transition;
        transition.action == aeo::Action::Suspend
            && ![FROM_LIST, NOT_LISTED].contains(&&*transition.reference)
    });
    candidate_indexes.into_iter().map(|index| moments[index].effective_ms).max()
}

/// The actions that an import takes for a row.
#[derive(Debug, PartialEq)]
pub struct Plan {
    /// `new`, `amend`, `unchanged`, or `status` for a row that has only a [`Plan::status`].
    pub verdict: &'static str,
    /// The terms that differ from the ledger.
    pub changes: Vec<Change>,
    /// The kind of the amendment.
    pub amendment: Option<Amendment>,
    /// The periods after the row's last day that keep their old status, because the amendment
    /// cannot be backdated that far.
    pub unchanged_periods: Vec<KeptStatus>,
    /// For a grant: another member that has granted this number to this operator.
    pub partner: Option<MemberId>,
    /// The batch request entry that grants or amends the authorization.
    pub request: Option<Value>,
    /// The status change, if the row's status differs from the ledger.
    pub status: Option<StatusChange>,
    /// The status of the authorization after the import.
    pub standing: Standing,
}

/// The reason why a row cannot be imported.
#[derive(Debug, PartialEq)]
pub struct Refusal {
    /// The error of the row.
    pub error: RowError,
    /// The kind of conflict, or `rejected` if the contract would refuse the row's request.
    pub cause: Option<&'static str>,
    /// The suspension that the import records although the row is refused.
    pub status: Option<StatusChange>,
}

impl From<RowError> for Refusal {
    fn from(error: RowError) -> Refusal {
        Refusal { error, cause: None, status: None }
    }
}

impl Refusal {
    /// Returns the refusal of a row whose first request failed in a simulation, with the error's
    /// code, cause and hint.
    pub fn rejected(row: &Row, code: String, reason: String, hint: String) -> Refusal {
        let error = RowError::for_row(row.place, reason, hint);
        let error = RowError {
            field: "number".into(),
            value: row.number.clone(),
            code: code.into(),
            ..error
        };
        Refusal { error, cause: Some("rejected"), status: None }
    }

    fn conflict(row: &Row, cause: &'static str, reason: String, hint: &str) -> Refusal {
        let remedy = match cause {
            "earlier-terms" => Some(Remedy::without_choices("restore")),
            "irregular-rfc" => Some(Remedy::without_choices("accept_irregular_rfc")),
            "other-start" => Some(Remedy::new("first_day", &["renew", "correct"])),
            _ => None,
        };
        let error =
            RowError { remedy, ..RowError::for_row(row.place, reason, hint).coded("conflict") };
        Refusal { error, cause: Some(cause), status: None }
    }

    /// Adds a suspension to this refusal if statuses are being applied, and the row lists an
    /// existing authorization as suspended or ended.
    #[must_use]
    pub fn with_suspension(self, row: &Row, facts: &Facts, options: PlanOptions) -> Refusal {
        let number = facts.similar_number(row).unwrap_or(&facts.number);
        let existing = facts.ledger.get(number).zip(facts.timeline.as_ref());
        let is_suspended_or_ended = row
            .status
            .as_ref()
            .is_some_and(|it| matches!(it.listed, StatedStatus::Suspended | StatedStatus::Ended));
        let Some(reason) =
            options.status_reason.filter(|_| is_suspended_or_ended && existing.is_some())
        else {
            return self;
        };
        let rules =
            StatusRules { reason, today: facts.today, supports_renewals: facts.supports_renewals };
        let mut row = Row { number: number.clone(), ..row.clone() };
        let mut decision = rules.decide(&row, existing, false);
        // If the row's date is unusable, retry without it. The suspension then takes effect when it
        // is recorded.
        if decision
            .as_ref()
            .is_err_and(|it| ["bad-status-date", "status-in-future"].contains(&&*it.code))
        {
            row.since = Since::Unstated;
            decision = rules.decide(&row, existing, false);
        }
        match decision {
            Ok(status) => Refusal { status: status.filter(StatusChange::suspends), ..self },
            // Keep the original error. The authorization might belong to another firm, so an error
            // about its status would mislead.
            Err(_)
                if matches!(self.cause, Some("number-taken" | "other-tag" | "similar-number")) =>
            {
                self
            }
            Err(error) => error.into(),
        }
    }
}

impl Plan {
    /// Plans a row. The caller should then simulate [`Plan::first_request`] against the contract.
    ///
    /// # Errors
    /// If the row's status or terms contradict the ledger. A suspension that the row states still
    /// applies, and is in [`Refusal::status`].
    pub fn for_row(row: &Row, facts: &Facts, options: PlanOptions) -> Result<Plan, Refusal> {
        let mut plan = Plan::compare(&facts.with_resolved_number(row), facts, options)
            .map_err(|it| it.with_suspension(row, facts, options))?;
        if facts.number != row.number && plan.first_request().is_some() {
            let to = facts.number.clone();
            plan.changes.push(Change { field: "number", from: row.number.clone(), to });
        }
        // `is_merged` means that the row's identifier is an alias. The contract cannot find an
        // authorization by an alias, so remove the identifier and rely on the authorization number.
        let request = plan.request.as_mut().and_then(Value::as_object_mut);
        if let Some(request) = request.filter(|_| facts.is_merged()) {
            request.retain(|field, _| field != "scheme" && field != "identifier");
        }
        Ok(plan)
    }

    fn compare(row: &Row, facts: &Facts, options: PlanOptions) -> Result<Plan, Refusal> {
        let Facts { tag, today, supports_renewals, .. } = *facts;
        let existing = facts.ledger.get(&row.number).zip(facts.timeline.as_ref());
        // Dropping the earlier versions disables the check that a row would undo an amendment.
        let without_versions =
            existing.filter(|_| options.restore || options.no_amend).map(|(recorded, _)| {
                Ledger::from_iter([(
                    row.number.clone(),
                    RecordedAuthorization { versions: Vec::new(), ..recorded.clone() },
                )])
            });
        let verdict = Verdict::for_row(
            row,
            tag,
            without_versions.as_ref().unwrap_or(&facts.ledger),
            options.first_day,
        );
        let amendment =
            if let Verdict::Amend(_, amendment) = verdict { Some(amendment) } else { None };
        let applied_amendment = amendment.filter(|_| !options.no_amend);
        let last_day = match existing {
            Some((recorded, _)) if matches!(applied_amendment, None | Some(Amendment::Consent)) => {
                recorded.latest_version().1.valid_until
            }
            _ => row.terms.valid_until,
        };
        let has_expired = last_day.is_some_and(|last| last < today);
        let standing = existing.map(|(recorded, timeline)| {
            if has_expired {
                recorded.standing
            } else {
                timeline.status_ignoring_expiry(recorded.standing)
            }
        });
        let is_listed_again = existing.is_some_and(|(_, timeline)| timeline.was_missing)
            && row.status.as_ref().is_none_or(|it| it.listed == StatedStatus::Valid);
        let reason = options.status_reason.or(options.suspend_missing.filter(|_| is_listed_again));
        if let Some(error) =
            status_mismatch_error(row, standing, today).filter(|_| reason.is_none())
        {
            return Err(error.into());
        }
        let conflict = |cause, reason, hint: &str| Refusal::conflict(row, cause, reason, hint);
        let (verdict, mut changes) = match verdict {
            Verdict::Conflict { cause, reason, hint } => return Err(conflict(cause, reason, hint)),
            Verdict::OtherOperator => {
                let (reason, hint) = facts.explain_operator_mismatch(row);
                return Err(conflict("number-taken", reason, &hint));
            }
            // A contract without renewals supports only ordinary changes of terms. `name()` returns
            // `None` for an ordinary change, and `Some` for every other kind of amendment.
            Verdict::Amend(..)
                if !supports_renewals
                    && applied_amendment.is_some_and(|it| it.name().is_some()) =>
            {
                let reason = "this channel's aeo contract cannot renew an authorization, correct a first day, or amend after the end";
                let hint = "the members must upgrade the contract aeo by a proposal (docs/operating/UPGRADING.md)";
                return Err(conflict("contract-outdated", reason.into(), hint));
            }
            Verdict::Amend(changes, _) => ("amend", changes),
            Verdict::New => ("new", Vec::new()),
            Verdict::Unchanged => ("unchanged", Vec::new()),
        };
        let rules = reason.map(|reason| StatusRules { reason, today, supports_renewals });
        let status = rules
            .map(|it| it.decide(row, existing, applied_amendment.is_some()))
            .transpose()?
            .flatten();
        let is_skipped = status.as_ref().is_some_and(StatusChange::skips_row);
        let mut request = match existing.zip(applied_amendment) {
            Some(((recorded, _), amendment)) => Some(row.request(Some((recorded, amendment)))),
            None => (verdict == "new" && !is_skipped).then(|| row.request(None)),
        };
        // An extension of an expired authorization can leave a gap after the old last day. Validity
        // resumes at the row's `status_since`, but no earlier than the contract allows backdating.
        let old_end = existing
            .and_then(|(recorded, _)| recorded.terms.valid_until)
            .filter(|_| applied_amendment == Some(Amendment::Extension));
        let is_listed_as_valid =
            row.status.as_ref().is_some_and(|it| it.listed == StatedStatus::Valid);
        let since_ms = row
            .since
            .span_ms()
            .filter(|_| is_listed_as_valid && rules.is_some())
            .map_or(0, |(start_ms, _)| start_ms);
        let resumed_ms = since_ms.max(super::transition::backdating_limit_ms(today));
        if let Some(request) =
            request.as_mut().filter(|_| old_end.is_some_and(|it| it.end_ms() < resumed_ms))
        {
            request["effective"] = resumed_ms.into();
            changes.push(Change {
                field: "status_since",
                from: String::new(),
                to: Date::of_ms(resumed_ms).to_string(),
            });
        }
        let valid_from = existing
            .filter(|_| applied_amendment.is_none())
            .map_or(row.valid_from, |(recorded, _)| recorded.latest_version().0);
        let applies_now = |change: &&StatusChange| {
            change.request.is_some()
                && change.effective_ms.is_none_or(|it| it < today.end_ms().max(valid_from.end_ms()))
        };
        let previous_standing = existing.map(|(recorded, _)| recorded.standing);
        let standing = match (status.as_ref().filter(applies_now), standing) {
            (_, Some(ended @ (Standing::Revoked | Standing::Withdrawn | Standing::Annulled))) => {
                ended
            }
            _ if has_expired
                || (previous_standing == Some(Standing::Expired) && today < valid_from) =>
            {
                Standing::Expired
            }
            (Some(change), _) if change.suspends() => Standing::Suspended,
            (None, Some(Standing::Suspended)) => Standing::Suspended,
            _ if today < valid_from
                && (matches!(previous_standing, None | Some(Standing::NotYetValid))
                    || applied_amendment == Some(Amendment::Correction)) =>
            {
                Standing::NotYetValid
            }
            _ => Standing::Valid,
        };
        let past_last_day =
            last_day.filter(|_| has_expired && applied_amendment == Some(Amendment::Terms));
        Ok(Plan {
            verdict: if status.is_some() && (is_skipped || verdict == "unchanged") {
                "status"
            } else {
                verdict
            },
            changes,
            amendment,
            unchanged_periods: past_last_day
                .map(|it| facts.unchanged_periods_after(it))
                .unwrap_or_default(),
            partner: facts.partner.clone().filter(|_| request.is_some()),
            request,
            status,
            standing,
        })
    }

    /// Returns the first request that the import sends; `None` if the row changes nothing.
    pub fn first_request(&self) -> Option<&Value> {
        self.request.as_ref().or_else(|| self.status.as_ref()?.request.as_ref())
    }

    /// Whether the ledger has the row's authorization after the import, so that the row's name can
    /// be filed.
    pub fn has_authorization(&self) -> bool {
        !self.status.as_ref().is_some_and(StatusChange::skips_row)
    }
}
