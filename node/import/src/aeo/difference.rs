//! The differences between an import file and the authorizations on the ledger.

use std::cmp::Ordering;

use precinto_protocol::{
    aeo::{Date, Scheme, Standing, StandingAuthorization, Terms},
    hash::Hash,
};
use serde::Serialize;

use super::{
    Ledger,
    cells::IRREGULAR_RFC_HINT,
    row::{ListedTerms, Row},
    status::StatedStatus,
};

/// The current state of one of the member's authorizations on the ledger.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RecordedAuthorization {
    /// The operator's lookup tag.
    pub operator: Hash,
    /// First day of validity.
    pub valid_from: Date,
    /// The current terms.
    pub terms: ListedTerms,
    /// The first day and the terms of the last amendment, if it has not taken effect yet.
    pub pending_amendment: Option<(Date, ListedTerms)>,
    /// The first day and the terms of each version, oldest first. Needed only for a row that would
    /// amend the authorization.
    pub versions: Vec<(Date, ListedTerms)>,
    /// Commitment of the private record. Import files do not contain it.
    pub record: Option<String>,
    /// The current status.
    pub standing: Standing,
}

impl From<&Terms> for ListedTerms {
    fn from(terms: &Terms) -> ListedTerms {
        ListedTerms {
            types: terms.types.clone(),
            roles: terms.roles.clone(),
            valid_until: terms.valid_until,
            consent: terms.consent,
            publish: terms.identifier.is_some(),
        }
    }
}

impl From<&StandingAuthorization> for RecordedAuthorization {
    fn from(standing: &StandingAuthorization) -> RecordedAuthorization {
        let authorization = &standing.authorization;
        let terms = &standing.authorization.terms;
        RecordedAuthorization {
            operator: authorization.operator,
            valid_from: authorization.valid_from,
            terms: terms.into(),
            pending_amendment: None,
            versions: Vec::new(),
            record: terms.record.map(|it| it.to_string()),
            standing: standing.standing,
        }
    }
}

/// The result of comparing a row with the ledger.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// The authorization is new, and must be granted.
    New,
    /// The ledger already matches the row.
    Unchanged,
    /// These fields differ, so the authorization must be amended.
    Amend(Vec<Change>, Amendment),
    /// On the ledger, the row's authorization number belongs to another operator.
    OtherOperator,
    /// The row cannot be applied.
    Conflict {
        /// Stable name of the cause. docs/reference/IMPORTS.md lists the names.
        cause: &'static str,
        /// Explanation of the conflict.
        reason: String,
        /// Advice on resolving the conflict.
        hint: &'static str,
    },
}

/// The kind of an amendment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Amendment {
    /// The terms change from now on.
    Terms,
    /// The terms change for a period that has not begun.
    FuturePeriod,
    /// An expired authorization gets a later last day.
    Extension,
    /// A new period with its own first day.
    Renewal,
    /// The first day of the latest period is corrected.
    Correction,
    /// Only the consent is withdrawn. Other terms stay unchanged, for example because the
    /// authorization has ended or expired.
    Consent,
}

/// The user's choice of how to interpret a changed `valid_from`, if the row is not clearly a
/// renewal.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FirstDayChoice {
    /// A new period begins on that day.
    Renew,
    /// The first day on the ledger was mistyped.
    Correct,
}

impl Amendment {
    /// Returns the API's name for this kind of amendment, or `None` for an ordinary change of
    /// terms.
    pub fn name(self) -> Option<&'static str> {
        match self {
            Amendment::Terms | Amendment::FuturePeriod => None,
            Amendment::Extension => Some("extension"),
            Amendment::Renewal => Some("renewal"),
            Amendment::Correction => Some("correction"),
            Amendment::Consent => Some("consent"),
        }
    }
}

impl RecordedAuthorization {
    /// Returns the first day and the terms that were recorded last.
    pub(super) fn latest_version(&self) -> (Date, &ListedTerms) {
        self.pending_amendment
            .as_ref()
            .map_or((self.valid_from, &self.terms), |(day, terms)| (*day, terms))
    }
}

/// A field that differs.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Change {
    /// The column.
    pub field: &'static str,
    /// The value on the ledger.
    pub from: String,
    /// The value in the import file.
    pub to: String,
}

impl Verdict {
    fn conflict(cause: &'static str, reason: impl Into<String>, hint: &'static str) -> Verdict {
        Verdict::Conflict { cause, reason: reason.into(), hint }
    }

    /// Compares a row with the ledger. `tag` is the lookup tag of the row's identifier.
    pub fn for_row(
        row: &Row,
        tag: Option<Hash>,
        ledger: &Ledger,
        first_day_choice: Option<FirstDayChoice>,
    ) -> Verdict {
        let operator = match (tag, row.operator) {
            (Some(tag), Some(stated_tag)) if tag != stated_tag => {
                let hint =
                    "correct the identifier or the lookup tag, or leave the operator column empty";
                return Verdict::conflict(
                    "other-tag",
                    "identifier and lookup tag refer to different operators",
                    hint,
                );
            }
            (tag, stated_tag) => tag.or(stated_tag),
        };
        let Some(recorded) = ledger.get(&row.number) else {
            if let Some(similar) = operator.and_then(|it| ledger.similar_number(it, &row.number)) {
                let reason = format!(
                    "the operator has the number {similar}, which differs only by leading zeros or a prefix"
                );
                let hint = "write the number as the ledger has it, as text; grant a second authorization separately";
                return Verdict::conflict("similar-number", reason, hint);
            }
            if let Some((scheme, identifier)) = &row.identifier {
                // An export can contain an irregular RFC: a Mexican tax id whose check digit is
                // wrong. A new grant for such an RFC needs the user to accept it explicitly.
                if *scheme == Scheme::MxRfc
                    && !row.accepts_irregular_rfc
                    && scheme.normalize(identifier).is_err()
                {
                    let hint = IRREGULAR_RFC_HINT;
                    return Verdict::conflict(
                        "irregular-rfc",
                        "the RFC has a wrong check digit",
                        hint,
                    );
                }
                return Verdict::New;
            }
            let hint =
                "add scheme and identifier: a lookup tag is not enough to grant an authorization";
            return Verdict::conflict(
                "no-identifier",
                "the authorization is not on the ledger",
                hint,
            );
        };
        if operator != Some(recorded.operator) {
            return Verdict::OtherOperator;
        }
        Self::compare_recorded(row, recorded, first_day_choice)
    }

    fn compare_recorded(
        row: &Row,
        recorded: &RecordedAuthorization,
        first_day_choice: Option<FirstDayChoice>,
    ) -> Verdict {
        let differences = |(valid_from, terms): (Date, &ListedTerms)| {
            changes((row.valid_from, &row.terms_with_fallback(terms)), (valid_from, terms))
        };
        let consent_withdrawal = || {
            let row_withdraws_consent =
                recorded.terms.consent && !row.terms_with_fallback(&recorded.terms).consent;
            let change = Change { field: "consent", from: "yes".into(), to: "no".into() };
            row_withdraws_consent.then(|| Verdict::Amend(vec![change], Amendment::Consent))
        };
        if matches!(recorded.standing, Standing::Revoked | Standing::Withdrawn | Standing::Annulled)
        {
            let hint = "an ended authorization cannot be reinstated: grant one with a new number";
            return consent_withdrawal().unwrap_or_else(|| {
                match row.status.as_ref().map(|it| it.listed) {
                    Some(StatedStatus::Ended) => Verdict::Unchanged,
                    _ => Verdict::conflict(
                        "ended",
                        format!("the authorization is {}", recorded.standing),
                        hint,
                    ),
                }
            });
        }
        let (latest_from, latest_terms) = recorded.latest_version();
        // A withdrawal of consent applies immediately, even if a future period is recorded. If a
        // future period is recorded, this import only withdraws the consent, and the next import
        // applies the row's other changes.
        if let Some(consent_withdrawal) =
            consent_withdrawal().filter(|_| latest_from != recorded.valid_from)
        {
            return consent_withdrawal;
        }
        let is_unexpired = recorded.standing != Standing::Expired;
        let changes = differences((latest_from, latest_terms));
        let last_day = |it: &ListedTerms| it.valid_until.unwrap_or(Date::LAST);
        if changes.is_empty() || differences((recorded.valid_from, &recorded.terms)).is_empty() {
            return Verdict::Unchanged;
        }
        let earlier_values: Vec<_> = recorded
            .versions
            .iter()
            .flat_map(|(day, terms)| column_values((*day, terms)))
            .collect();
        let mut reverting_changes = changes.clone();
        reverting_changes
            .retain(|change| earlier_values.contains(&(change.field, change.to.clone())));
        let is_extended = last_day(&row.terms) > last_day(latest_terms);
        let later_amendment = || {
            let hint = "see the authorization's history; correct the file, or amend the authorization separately";
            Verdict::conflict(
                "later-amendment",
                "an amendment with different terms takes effect later",
                hint,
            )
        };
        let amendment = match (row.valid_from.cmp(&latest_from), first_day_choice) {
            (Ordering::Equal, _) if latest_from != recorded.valid_from => Amendment::FuturePeriod,
            // Refuse the row: an amendment made now would replace the pending amendment, which
            // might be a scheduled renewal.
            (Ordering::Equal, _) if recorded.pending_amendment.is_some() => {
                return later_amendment();
            }
            (Ordering::Equal, _) if is_unexpired => Amendment::Terms,
            (Ordering::Equal, _) if is_extended => Amendment::Extension,
            (Ordering::Equal, _) => {
                let hint = "only a later last day or a new period changes an expired authorization: correct the file";
                return consent_withdrawal().unwrap_or(Verdict::conflict(
                    "expired",
                    "the authorization has expired",
                    hint,
                ));
            }
            _ if row.valid_from == recorded.valid_from => return later_amendment(),
            // The row has an earlier version's first day, so the file is outdated. `Correction` is
            // only a placeholder here: the `earlier-terms` check below refuses the row.
            _ if reverting_changes.iter().any(|it| it.field == "valid_from") => {
                Amendment::Correction
            }
            // Accept a correction if the new first day is in the first half of the recorded period,
            // which is too early for a renewal. Accept it even if the row's last day is later than
            // the recorded one too: the typing error might have shifted both dates.
            (Ordering::Greater, Some(FirstDayChoice::Correct))
                if row.valid_from.0 - latest_from.0
                    < (last_day(latest_terms).0 - latest_from.0) / 2 =>
            {
                Amendment::Correction
            }
            // A period that has not begun cannot be renewed.
            (Ordering::Greater, _)
                if is_extended
                    && recorded.pending_amendment.is_none()
                    && recorded.standing != Standing::NotYetValid =>
            {
                Amendment::Renewal
            }
            (Ordering::Greater, Some(FirstDayChoice::Renew)) => Amendment::Renewal,
            (_, Some(FirstDayChoice::Correct)) => Amendment::Correction,
            (order, _) => {
                let hint = match order {
                    Ordering::Greater => {
                        "correct the file, or state whether the row renews the authorization or corrects its first day"
                    }
                    _ => "correct the file, or state that the row corrects the first day",
                };
                return Verdict::conflict(
                    "other-start",
                    format!("valid_from on the ledger is {latest_from}"),
                    hint,
                );
            }
        };
        // A change in `reverting_changes` restores a value of an earlier version, and makes the row
        // a conflict. A renewal is an exception: it may repeat earlier terms, but must not restore
        // a consent that was withdrawn.
        reverting_changes.retain(|change| {
            amendment != Amendment::Renewal || (change.field == "consent" && change.to == "yes")
        });

        if row.identifier.is_none() {
            let hint = "add scheme and identifier to amend the authorization";
            let reason = format!("the ledger has different values for {}", field_names(&changes));
            return Verdict::conflict("no-identifier", reason, hint);
        }
        if !reverting_changes.is_empty() {
            let reason = format!(
                "the row has earlier terms, and would undo an amendment of {}",
                field_names(&reverting_changes)
            );
            let hint = "correct the file; to return to these terms, amend the authorization, or restore them";
            return Verdict::conflict("earlier-terms", reason, hint);
        }
        Verdict::Amend(changes, amendment)
    }
}

/// The names of the fields that differ.
fn field_names(changes: &[Change]) -> String {
    changes.iter().map(|change| change.field).collect::<Vec<_>>().join(", ")
}

/// Returns the column name and the text of `valid_from` and of each term, formatted as in an import
/// file.
fn column_values(
    (valid_from, terms): (Date, &ListedTerms),
) -> impl Iterator<Item = (&'static str, String)> + use<> {
    [("valid_from", valid_from.to_string())].into_iter().chain(format_terms(terms))
}

fn changes(listed: (Date, &ListedTerms), recorded: (Date, &ListedTerms)) -> Vec<Change> {
    let pairs = column_values(recorded).zip(column_values(listed));
    let differing_pairs = pairs.filter(|((_, from), (_, to))| from != to);
    differing_pairs.map(|((field, from), (_, to))| Change { field, from, to }).collect()
}

/// Formats the terms as in an import file, each with its column name.
pub(super) fn format_terms(terms: &ListedTerms) -> [(&'static str, String); 5] {
    let yes_no = |flag: bool| if flag { "yes" } else { "no" }.to_owned();
    [
        ("types", join_with_plus(&terms.types)),
        ("roles", join_with_plus(&terms.roles)),
        ("valid_until", terms.valid_until.map(|date| date.to_string()).unwrap_or_default()),
        ("consent", yes_no(terms.consent)),
        ("publish", yes_no(terms.publish)),
    ]
}

fn join_with_plus<T: ToString>(names: &[T]) -> String {
    names.iter().map(ToString::to_string).collect::<Vec<_>>().join("+")
}

#[cfg(test)]
mod tests {
    use std::{assert_matches, sync::Arc};

    use super::*;
    use crate::aeo::tests::{GOOD, row as parse_row};

    const TAG: Hash = Hash([7; 32]);

    fn row() -> Row {
        parse_row(GOOD)
    }

    fn recorded(row: &Row, standing: Standing) -> RecordedAuthorization {
        let terms = ListedTerms::clone(&row.terms);
        let valid_from = row.valid_from;
        RecordedAuthorization {
            operator: TAG,
            valid_from,
            terms,
            pending_amendment: None,
            versions: Vec::new(),
            record: None,
            standing,
        }
    }

    fn verdict(row: &Row, recorded: RecordedAuthorization) -> Verdict {
        Verdict::for_row(row, Some(TAG), &Ledger::from_iter([(row.number.clone(), recorded)]), None)
    }

    #[test]
    fn an_unknown_number_is_new_and_identical_terms_are_unchanged() {
        let row = row();
        assert_eq!(Verdict::for_row(&row, Some(TAG), &Ledger::new(), None), Verdict::New);
        for standing in
            [Standing::NotYetValid, Standing::Valid, Standing::Suspended, Standing::Expired]
        {
            assert_eq!(verdict(&row, recorded(&row, standing)), Verdict::Unchanged);
        }
    }

    #[test]
    fn an_amendment_lists_every_field_that_differs() {
        let row = row();
        let mut on_ledger = recorded(&row, Standing::Suspended);
        on_ledger.terms.types.remove(0);
        on_ledger.terms.valid_until = Date::parse("2027-01-01");
        on_ledger.terms.publish = true;
        let Verdict::Amend(changes, Amendment::Terms) = verdict(&row, on_ledger) else {
            panic!("not amended")
        };
        assert_eq!(field_names(&changes), "types, valid_until, publish");
        assert_eq!((changes[0].from.as_str(), changes[0].to.as_str()), ("AEOS", "AEOC+AEOS"));
        assert_eq!((changes[1].from.as_str(), changes[1].to.as_str()), ("2027-01-01", ""));
    }

    #[test]
    fn a_row_that_cannot_be_applied_is_a_conflict_with_a_reason() {
        let reason = |row: &Row, recorded: RecordedAuthorization| match verdict(row, recorded) {
            Verdict::Conflict { reason, .. } => reason,
            other => panic!("{other:?}"),
        };
        let mut row = row();
        let on_ledger = |standing| recorded(&row, standing);
        let valid = on_ledger(Standing::Valid);
        let revoked = on_ledger(Standing::Revoked);
        let expired = on_ledger(Standing::Expired);
        assert_eq!(reason(&row, revoked), "the authorization is revoked");
        let other = RecordedAuthorization { operator: Hash([8; 32]), ..valid.clone() };
        assert_eq!(verdict(&row, other), Verdict::OtherOperator);
        let earlier = RecordedAuthorization { valid_from: Date(0), ..valid.clone() };
        assert_eq!(reason(&row, earlier), "valid_from on the ledger is 1970-01-01");
        Arc::make_mut(&mut row.terms).publish ^= true;
        assert_eq!(reason(&row, expired), "the authorization has expired");
        row.operator = Some(Hash([9; 32]));
        assert!(reason(&row, valid).contains("different"));
    }

    #[test]
    fn a_new_first_day_renews_only_with_a_later_last_day_unless_the_user_decides() {
        use {
            Amendment::*,
            FirstDayChoice::*,
            Standing::{Expired, NotYetValid, Revoked, Valid},
        };
        let period = |from: u32, until: u32, consent: bool| {
            let mut row = row();
            let terms = Arc::make_mut(&mut row.terms);
            row.valid_from = Date(from);
            terms.valid_until = Some(Date(until));
            terms.consent = consent;
            row
        };
        let first = period(100, 199, true);
        let second = period(200, 299, true);
        for (row, standing, choice, expected) in [
            (period(300, 399, true), Expired, None, Ok(Renewal)),
            (period(250, 399, true), Valid, Some(Correct), Ok(Renewal)),
            (period(200, 399, true), Expired, None, Ok(Extension)),
            (period(200, 250, false), Expired, None, Ok(Consent)),
            (period(200, 399, false), Revoked, None, Ok(Consent)),
            (period(210, 299, true), Valid, None, Err("other-start")),
            (period(210, 399, true), NotYetValid, None, Err("other-start")),
            (period(210, 299, true), Valid, Some(Renew), Ok(Renewal)),
            (period(190, 299, true), Valid, Some(Renew), Err("other-start")),
            (period(190, 299, true), Expired, Some(Correct), Ok(Correction)),
            (first.clone(), Valid, Some(Correct), Err("earlier-terms")),
        ] {
            let versions =
                [&first, &second].map(|it| (it.valid_from, ListedTerms::clone(&it.terms))).into();
            let ledger = Ledger::from_iter([(
                row.number.clone(),
                RecordedAuthorization { versions, ..recorded(&second, standing) },
            )]);
            let actual = match Verdict::for_row(&row, Some(TAG), &ledger, choice) {
                Verdict::Amend(_, amendment) => Ok(amendment),
                Verdict::Conflict { cause, .. } => Err(cause),
                other => panic!("{other:?}"),
            };
            assert_eq!(actual, expected, "{:?} {standing} {choice:?}", row.valid_from);
        }
    }

    #[test]
    fn an_amendment_does_not_undo_a_scheduled_renewal() {
        let row = row();
        let until =
            |day| ListedTerms { valid_until: Date::parse(day), ..ListedTerms::clone(&row.terms) };
        let verdict_with_pending = |later| {
            let present = recorded(&row, Standing::Valid);
            verdict(
                &row,
                RecordedAuthorization {
                    terms: until("2027-01-01"),
                    pending_amendment: Some((row.valid_from, later)),
                    ..present
                },
            )
        };
        assert_matches!(verdict_with_pending(until("2031-12-31")), Verdict::Conflict { .. });
        assert_eq!(
            verdict_with_pending(ListedTerms::clone(&row.terms)),
            Verdict::Unchanged,
            "the pending amendment already has the terms of the row"
        );
    }

    #[test]
    fn an_old_file_does_not_restore_a_withdrawn_consent() {
        let mut row = row();
        let mut on_ledger = recorded(&row, Standing::Valid);
        on_ledger.terms.consent = false;
        on_ledger.versions = vec![(row.valid_from, on_ledger.terms.clone())];
        assert_matches!(verdict(&row, on_ledger.clone()), Verdict::Amend(..));
        on_ledger.versions.insert(0, (row.valid_from, ListedTerms::clone(&row.terms)));
        // Edit the old row, so that it matches no recorded version exactly.
        Arc::make_mut(&mut row.terms).valid_until = Date::parse("2040-01-01");
        let Verdict::Conflict { reason, .. } = verdict(&row, on_ledger) else {
            panic!("no conflict")
        };
        assert!(reason.ends_with("undo an amendment of consent"), "{reason}");
    }

    #[test]
    fn a_row_with_a_lookup_tag_alone_is_compared_and_never_written() {
        let mut row = row();
        row.identifier = None;
        row.operator = Some(TAG);
        let on_ledger = recorded(&row, Standing::Valid);
        let ledger = Ledger::from_iter([(row.number.clone(), on_ledger)]);
        assert_eq!(Verdict::for_row(&row, None, &ledger, None), Verdict::Unchanged);
        assert_matches!(
            Verdict::for_row(&row, None, &Ledger::new(), None),
            Verdict::Conflict { .. }
        );
        Arc::make_mut(&mut row.terms).consent = false;
        assert_matches!(Verdict::for_row(&row, None, &ledger, None), Verdict::Conflict { .. });
    }
}
