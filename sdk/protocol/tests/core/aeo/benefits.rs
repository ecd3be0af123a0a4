//! Whether a benefit is due under one arrangement, since when, and how the result is worded.

use precinto_protocol::{
    aeo::{
        AeoStatus, AeoType, AsOf, Authorization, BenefitAnswer, BenefitQuery, BenefitReason, Date,
        Mra, PairActivation, SupplyChainRole,
        benefit::{benefit_with, explain, explain_with},
        mra::Departure,
        withholding::Withholdings,
    },
    governance::FormerMember,
    proof::Removals,
};

use super::samples::{
    HIGHER, LOWER, OPERATOR, arrangement, at, authorization, day, lifted, removed, withheld,
};

/// Brazil's query for the sample operator on day 30, with everything on which its result depends.
struct Case {
    query: BenefitQuery,
    as_of: AsOf,
    mra: Mra,
    held: Vec<Authorization>,
    withholdings: Withholdings,
    former: Vec<FormerMember>,
}

impl Case {
    fn after(change: impl FnOnce(&mut Case)) -> Case {
        let query = BenefitQuery {
            mra: "south".into(),
            member: "br".into(),
            partner: "uy".into(),
            tag: OPERATOR,
            role: SupplyChainRole::Exporter,
            aeo_type: AeoType::S,
            as_of: None,
        };
        let mut case = Case {
            query,
            as_of: at(day(30)),
            mra: arrangement(),
            held: vec![authorization()],
            withholdings: Withholdings::default(),
            former: Vec::new(),
        };
        change(&mut case);
        case
    }

    fn answer(&self) -> BenefitAnswer {
        let held =
            Vec::from_iter(self.held.iter().map(|it| it.clone().stand(self.as_of.effective_ms)));
        benefit_with(&self.query, self.as_of, Some(&self.mra), &held, &self.withholdings)
            .after_removals(&self.query, &self.former)
    }

    /// Changes the status of the first authorization from day 20.
    fn set(&mut self, status: AeoStatus) {
        self.held[0].status = status;
        self.held[0].effective_ms = day(20);
    }

    fn leave(&mut self, member: &str, recorded_ms: u64, effective_ms: u64) {
        self.mra.departures.push(Departure { member: member.into(), effective_ms, recorded_ms });
    }

    fn activate(&mut self, a: &str, b: &str, from: u32) {
        self.mra.terms.activations.push(PairActivation {
            a: a.into(),
            b: b.into(),
            from: Date(from),
        });
    }
}

#[track_caller]
fn assert_answer(reason: &str, since_ms: Option<u64>, change: impl FnOnce(&mut Case)) {
    let answer = Case::after(change).answer();
    assert_eq!((answer.reason_name(), answer.since_ms), (reason, since_ms));
    assert_eq!(answer.is_due(), reason == "due");
}

type Adjust = fn(&mut Case);

/// A change that causes each refusal, in the order of the reasons, with the refusal's wording.
#[rustfmt::skip]
const REFUSALS: [(Adjust, &str); 18] = [
    (|it| it.as_of.recorded_ms = day(1) - 1, "arrangement south does not exist"),
    (|it| it.query.member = "mx".into(), "mx is not a party to south"),
    (|it| it.query.partner = "pe".into(), "pe is not a party to south"),
    (|it| it.as_of.recorded_ms = day(2) - 1, "br and uy have not both accepted south"),
    (|it| it.as_of.effective_ms = day(4) - 1, "south is not yet in force between br and uy"),
    (|it| it.as_of.effective_ms = day(90), "south is no longer in force between br and uy since 1970-04-01"),
    (|it| it.query.aeo_type = AeoType::C, "south does not recognize the type AEOC"),
    (|it| it.query.role = SupplyChainRole::Broker, "south grants no benefits to the role broker"),
    (|it| it.held[0].member = "cl".into(), "uy has not authorized an operator with this identifier"),
    (|it| it.set(AeoStatus::Annulled), "authorization UY-1 of uy was annulled: it is void from the beginning"),
    (|it| it.set(AeoStatus::Revoked), "authorization UY-1 of uy is revoked since 1970-01-21"),
    (|it| it.set(AeoStatus::Withdrawn), "authorization UY-1 of uy is withdrawn at its holder's request since 1970-01-21"),
    (|it| it.as_of.effective_ms = day(90) - 1, "authorization UY-1 of uy is expired since 1970-02-20"),
    (|it| it.as_of.effective_ms = day(4), "authorization UY-1 of uy is not yet valid"),
    (|it| it.held[0].terms.types = vec![AeoType::C], "authorization UY-1 of uy is not of the type AEOS"),
    (|it| it.query.role = SupplyChainRole::Importer, "authorization UY-1 of uy does not cover the role importer"),
    (|it| it.held[0].terms.consent = false, "the holder of authorization UY-1 of uy did not consent"),
    (|it| it.set(AeoStatus::Suspended), "authorization UY-1 of uy is suspended since 1970-01-21"),
];

#[test]
fn each_refusal_has_its_reason_and_its_sentence() {
    for ((change, wording), &reason) in REFUSALS.into_iter().zip(BenefitReason::ALL) {
        let case = Case::after(change);
        let answer = case.answer();
        assert_eq!((answer.reason, answer.reason_name()), (reason, reason.name()));
        assert_eq!(answer.authorization.is_some(), reason > BenefitReason::UnknownOperator);
        let sentence = format!("Not eligible for MRA benefits: {wording}.");
        assert_eq!(explain(&case.query, &answer), sentence);
    }
}

#[test]
fn a_benefit_is_due_since_the_arrangement_the_status_and_the_terms_all_apply() {
    assert_answer("due", Some(day(10)), |_| ());
    assert_answer("due", Some(day(15)), |it| it.mra.terms.valid_from = Date(15));
    assert_answer("due", Some(day(20)), |it| it.set(AeoStatus::Valid));
    assert_answer("due", Some(day(25)), |it| it.held[0].terms_ms = day(25));
}

#[test]
fn an_acceptance_counts_from_the_millisecond_of_its_recording() {
    assert_answer("mra-not-accepted", None, |it| it.as_of.recorded_ms = day(1));
    assert_answer("due", Some(day(10)), |it| it.as_of.recorded_ms = day(2));
}

#[test]
fn consent_is_needed_only_if_the_arrangement_says_so() {
    assert_answer("no-consent", Some(day(10)), |it| it.held[0].terms.consent = false);
    assert_answer("due", Some(day(10)), |it| {
        it.held[0].terms.consent = false;
        it.mra.terms.needs_consent = false;
    });
}

#[test]
fn an_activation_delays_the_start_for_its_pair_alone() {
    assert_answer("mra-not-yet-in-force", None, |it| it.activate("br", "uy", 31));
    assert_answer("due", Some(day(30)), |it| it.activate("br", "uy", 30));
    assert_answer("due", Some(day(10)), |it| it.activate("cl", "uy", 31));
    assert_answer("mra-not-yet-in-force", None, |it| {
        it.activate("br", "uy", 31);
        std::mem::swap(&mut it.query.member, &mut it.query.partner);
    });
}

#[test]
fn the_departure_of_either_member_ends_an_arrangement_once_recorded_and_effective() {
    for member in ["br", "uy"] {
        assert_answer("mra-ended", Some(day(25)), |it| it.leave(member, day(20), day(25)));
        assert_answer("mra-ended", Some(day(30)), |it| it.leave(member, day(30), day(30)));
        assert_answer("due", Some(day(10)), |it| it.leave(member, day(20), day(30) + 1));
        assert_answer("due", Some(day(10)), |it| {
            it.leave(member, day(20), day(25));
            it.as_of.recorded_ms = day(20) - 1;
        });
    }
    assert_answer("due", Some(day(10)), |it| it.leave("cl", day(20), day(25)));
}

#[test]
fn an_arrangement_never_applied_if_one_party_had_left_when_the_other_accepted() {
    for (left_ms, reason, since_ms) in [
        (day(25) - 1, "mra-not-accepted", None),
        (day(25), "mra-not-accepted", None),
        (day(25) + 1, "due", Some(day(10))),
    ] {
        assert_answer(reason, since_ms, |it| {
            it.mra.acceptances[1].accepted_ms = day(25);
            it.leave("uy", day(20), left_ms);
            it.as_of.effective_ms = day(15);
        });
    }
}

#[test]
fn the_removal_of_either_member_ends_an_arrangement_once_both_times_have_reached_it() {
    for member in ["br", "uy"] {
        for (as_of, reason, since) in [
            (at(day(30)), "mra-ended", 20),
            (at(day(20)), "mra-ended", 20),
            (AsOf { effective_ms: day(20) - 1, recorded_ms: day(30) }, "due", 10),
            (AsOf { effective_ms: day(30), recorded_ms: day(20) - 1 }, "due", 10),
        ] {
            assert_answer(reason, Some(day(since)), |it| {
                it.former = vec![removed("cl", day(15)), removed(member, day(20))];
                it.as_of = as_of;
            });
        }
    }
}

#[test]
fn a_removal_does_not_end_an_arrangement_that_has_not_begun_or_has_already_ended() {
    assert_answer("mra-not-yet-in-force", None, |it| {
        it.former = vec![removed("uy", day(20))];
        it.activate("br", "uy", 31);
    });
    for (left, ended) in [(15, 15), (25, 20)] {
        assert_answer("mra-ended", Some(day(ended)), |it| {
            it.former = vec![removed("uy", day(20))];
            it.leave("br", day(left), day(left));
        });
    }
}

#[test]
fn a_withholding_of_the_operator_the_queried_tag_or_another_found_operator_stops_a_benefit() {
    for tag in [OPERATOR, LOWER, HIGHER] {
        assert_answer("withheld", Some(day(20)), |it| {
            it.query.tag = LOWER;
            it.held.push(Authorization { operator: HIGHER, ..authorization() });
            it.withholdings.push(withheld(tag, day(20)));
        });
    }
    assert_answer("due", Some(day(10)), |it| it.withholdings.push(withheld(HIGHER, day(20))));
}

#[test]
fn a_withholding_does_not_hide_another_refusal() {
    assert_answer("suspended", Some(day(20)), |it| {
        it.set(AeoStatus::Suspended);
        it.withholdings.push(withheld(OPERATOR, day(25)));
    });
}

#[test]
fn a_benefit_is_due_no_earlier_than_the_lifting_of_its_withholding() {
    for (lifted_on, since) in [(8, 10), (20, 20)] {
        assert_answer("due", Some(day(since)), |it| {
            it.withholdings.push(withheld(OPERATOR, day(6)));
            it.withholdings.push(lifted(OPERATOR, day(lifted_on)));
        });
    }
}

#[test]
fn the_authorization_closest_to_eligibility_decides_in_any_order() {
    let suspended = Authorization { status: AeoStatus::Suspended, ..authorization() };
    for index in [0, 1] {
        assert_answer("due", Some(day(10)), |it| it.held.insert(index, suspended.clone()));
        assert_answer("withheld", Some(day(20)), |it| {
            it.held.insert(index, suspended.clone());
            it.withholdings.push(withheld(OPERATOR, day(20)));
        });
    }
}

#[test]
fn an_explanation_gives_the_time_of_day_in_minutes_unless_it_is_midnight() {
    for (after_midnight_ms, time) in [
        (0, ""),
        (59_999, ""),
        (60_000, " 00:01 UTC"),
        (49_620_000, " 13:47 UTC"),
        (day(1) - 1, " 23:59 UTC"),
    ] {
        let case =
            Case::after(|it| it.withholdings.push(withheld(OPERATOR, day(20) + after_midnight_ms)));
        let sentence = format!(
            "Not eligible for MRA benefits: br has withheld this operator's benefits since \
             1970-01-21{time}; authorization UY-1 of uy stays valid."
        );
        assert_eq!(explain(&case.query, &case.answer()), sentence);
    }
}

#[test]
fn an_explanation_names_the_members_of_the_query_that_are_known_to_have_left() {
    let case = Case::after(|it| it.as_of.effective_ms = day(15));
    let former = vec![removed("br", day(31)), removed("cl", day(20)), removed("uy", day(20))];
    assert_eq!(
        explain_with(&case.query, &case.answer(), &Removals::new(former)),
        "Eligible for MRA benefits since 1970-01-11: uy's authorization UY-1 is in force and br \
         recognizes it under south. uy left the network on 1970-01-21."
    );
}

#[test]
fn an_arrangement_covers_the_authorizations_of_its_parties_with_one_of_its_types_and_roles() {
    let is_covered = |change: Adjust| {
        let case = Case::after(change);
        case.mra.terms.covers(&case.held[0])
    };
    assert!(is_covered(|it| it.held[0].terms.types = AeoType::ALL.into()));
    assert!(is_covered(|it| it.held[0].terms.roles = SupplyChainRole::ALL.into()));
    assert!(!is_covered(|it| it.held[0].member = "mx".into()));
    assert!(!is_covered(|it| it.held[0].terms.types = vec![AeoType::C]));
    assert!(!is_covered(|it| it.held[0].terms.roles = vec![SupplyChainRole::Broker]));
}
