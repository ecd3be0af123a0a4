//! The changes of status that a list causes.

use precinto_import::aeo::{RecordedAuthorization, Row, StatusRules, Timeline};
use precinto_protocol::{
    aeo::{
        Action::{self, Amend, Certify, Reinstate, Revoke, Suspend, Withdraw},
        AeoStatus, Date, Moment, ReasonClass, Standing,
    },
    hash::Hash,
};

use crate::list;

const TODAY: &str = "2026-06-15";
const NOON_MS: u64 = 12 * 3_600_000;

fn day(text: &str) -> Date {
    Date::parse(text).unwrap()
}

/// Returns a row from its status, `status_since` and `valid_until`. It is valid from 2025-03-01.
fn row(cells: &str) -> Row {
    list(&format!("status,status_since,valid_until\n{cells}"), "").unwrap().rows.remove(0)
}

/// An authorization without an end, with its changes after the grant, each at noon.
#[derive(Clone, Copy)]
struct Known(Standing, &'static [(Action, &'static str)]);

const VALID: Known = Known(Standing::Valid, &[]);
const SUSPENDED: Known = Known(Standing::Suspended, &[(Suspend, "2026-05-10")]);
const REINSTATED: Known =
    Known(Standing::Valid, &[(Suspend, "2026-04-01"), (Reinstate, "2026-05-10")]);

/// Returns the code of the decision or of the error, then the request's action and version, the
/// undone day, and the effective day.
fn decide(row: &Row, known: Option<Known>, amends: bool, has_proposal: bool) -> String {
    let known = known.map(|Known(standing, changes)| {
        let mut terms = (*row.terms).clone();
        terms.valid_until = (standing == Standing::Expired).then(|| day("2026-01-31"));
        let operator = Hash([1; 32]);
        let valid_from = row.valid_from;
        let recorded = RecordedAuthorization {
            operator,
            valid_from,
            terms,
            pending_amendment: None,
            versions: Vec::new(),
            record: None,
            standing,
        };
        let changes = changes.iter().map(|it| (it.0, day(it.1).start_ms() + NOON_MS));
        let versions = [(Certify, valid_from.start_ms())].into_iter().chain(changes);
        let moment = |(action, effective_ms)| {
            let status = match action {
                Amend => None,
                Suspend => Some(AeoStatus::Suspended),
                Revoke => Some(AeoStatus::Revoked),
                Withdraw => Some(AeoStatus::Withdrawn),
                _ => Some(AeoStatus::Valid),
            };
            Moment { recorded_ms: 0, effective_ms, status }
        };
        let moments = versions.map(moment).collect();
        let now_ms = day(TODAY).start_ms();
        (
            recorded,
            Timeline {
                moments,
                now_ms,
                has_proposal,
                was_missing: false,
                has_manual_suspension: false,
                replaced_suspension_ms: None,
            },
        )
    });
    let rules =
        StatusRules { reason: ReasonClass::Criteria, today: day(TODAY), supports_renewals: true };
    match rules.decide(row, known.as_ref().map(|it| (&it.0, &it.1)), amends) {
        Ok(None) => "agrees".into(),
        Ok(Some(change)) => {
            let request = change
                .request
                .map(|it| format!("{}@{}", it["action"].as_str().unwrap(), it["follows"]));
            let from = change.effective_ms.map(|it| format!("from {}", Date::of_ms(it)));
            let words = [Some(change.code.to_owned()), request, change.undoes, from];
            words.into_iter().flatten().collect::<Vec<_>>().join(" ")
        }
        Err(error) => format!("error {}", error.code),
    }
}

#[track_caller]
fn check(cases: &[(&str, Option<Known>, &str)]) {
    for (cells, known, expected) in cases {
        assert_eq!(decide(&row(cells), *known, false, false), *expected, "{cells}");
    }
}

#[test]
fn a_different_status_gives_one_guarded_change() {
    check(&[
        ("valid,,", Some(VALID), "agrees"),
        ("suspended,never,", Some(SUSPENDED), "agrees"),
        ("suspended,,", Some(VALID), "suspend suspend@1"),
        ("valid,,", Some(SUSPENDED), "reinstate reinstate@2 2026-05-10"),
        ("revoked,,", Some(SUSPENDED), "revoke revoke@2"),
        ("suspended,,", None, "grant-suspended suspend@1"),
        ("revoked,,", None, "not-granted"),
    ]);
    assert_eq!(decide(&row("suspended,,"), Some(VALID), true, false), "suspend suspend@2");
    assert_eq!(decide(&row("revoked,,"), Some(VALID), false, true), "suspend suspend@1");
    assert_eq!(decide(&row("revoked,,"), Some(SUSPENDED), false, true), "proposal-pending");
}

#[test]
fn a_list_that_states_an_older_date_undoes_nothing() {
    check(&[
        ("valid,2026-05-09,", Some(SUSPENDED), "error status-outdated"),
        ("valid,2026-05-10T11:59:59Z,", Some(SUSPENDED), "error status-outdated"),
        ("valid,2026-05-10T00:00:00Z,", Some(SUSPENDED), "error status-outdated"),
        ("valid,2026-05-10,", Some(SUSPENDED), "reinstate reinstate@2 2026-05-10 from 2026-05-10"),
        (
            "valid,2026-05-10T09:00:00-03:00,",
            Some(SUSPENDED),
            "reinstate reinstate@2 2026-05-10 from 2026-05-10",
        ),
        ("valid,last week,", Some(SUSPENDED), "error bad-status-date"),
        ("suspended,2026-04-01,", Some(REINSTATED), "error status-outdated"),
        ("suspended,,", Some(REINSTATED), "suspend suspend@3 2026-05-10"),
        ("suspended,2020-01-01,", Some(VALID), "suspend suspend@1 from 2025-06-16"),
        ("suspended,2026-06-16,", Some(VALID), "suspend suspend@1 from 2026-06-16"),
        ("suspended,2027-06-17,", Some(VALID), "error status-in-future"),
    ]);
}

#[test]
fn only_a_suspension_overrides_a_scheduled_change() {
    let lifted = Known(Standing::Suspended, &[(Suspend, "2026-05-10"), (Reinstate, "2026-07-01")]);
    let announced = Known(Standing::Valid, &[(Amend, "2026-01-01"), (Suspend, "2026-07-01")]);
    let ending = Known(Standing::Valid, &[(Withdraw, "2026-07-01")]);
    // A colleague suspended the authorization after its status was read.
    let overtaken = Known(Standing::Valid, SUSPENDED.1);
    check(&[
        ("valid,,", Some(lifted), "error status-scheduled"),
        ("suspended,,", Some(lifted), "agrees"),
        ("valid,,", Some(announced), "agrees"),
        ("suspended,,", Some(announced), "suspend suspend@3"),
        ("suspended,2026-07-02,", Some(announced), "already-recorded"),
        ("withdrawn,,", Some(ending), "suspend suspend@2"),
        ("withdrawn,2026-07-02,", Some(ending), "already-recorded"),
        ("suspended,,", Some(overtaken), "already-recorded"),
    ]);
}

#[test]
fn an_expired_or_ended_authorization_keeps_its_status() {
    let revoked = Known(Standing::Revoked, &[(Revoke, "2026-05-10")]);
    check(&[
        ("valid,,", Some(revoked), "error status-differs"),
        ("expired,,", Some(VALID), "error status-differs"),
        ("revoked,,2026-01-31", Some(Known(Standing::Expired, &[])), "expired"),
        ("suspended,,2026-01-31", None, "expired"),
        (
            "suspended,2026-01-20,2026-01-31",
            Some(Known(Standing::Expired, &[])),
            "suspend suspend@1 from 2026-01-20",
        ),
        // Without the amendment, the authorization stays in force.
        ("suspended,,2026-01-31", Some(VALID), "suspend suspend@1"),
    ]);
    assert_eq!(decide(&row("valid,,2026-01-31"), Some(SUSPENDED), true, false), "expired");
}
