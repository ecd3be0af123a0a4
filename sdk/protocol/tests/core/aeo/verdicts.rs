//! Eligibility over all types, roles, arrangements and authorizations of an operator.

use std::sync::Arc;

use precinto_protocol::{
    aeo::{
        AeoStatus,
        AeoType::{C, S},
        Authorization, BenefitReason, Date, Mra,
        SupplyChainRole::{Broker, Exporter, Importer},
        eligibility::{Eligibility, Question},
        verdict::{Inquiry, Verdict},
        withholding::Withholdings,
    },
    proof::Removals,
};

use super::samples::{
    HIGHER, LOWER, OPERATOR, arrangement, at, authorization, day, removed, withheld,
};

fn changed(change: impl FnOnce(&mut Authorization)) -> Authorization {
    let mut changed = authorization();
    change(&mut changed);
    changed
}

/// Evaluates an authorization of Uruguay at Brazil's border.
fn evaluate(question: &Question, held: Option<&Authorization>) -> Option<Eligibility> {
    let held = held.map(|it| it.clone().stand(question.as_of.effective_ms));
    question.evaluate_with(&arrangement(), ("br", "uy"), held, &Removals::default())
}

/// Returns Brazil's verdict on day 30.
fn verdict(held: &[Authorization], mras: &[Mra], removals: &Removals) -> Option<Verdict> {
    let held = Vec::from_iter(held.iter().map(|it| it.clone().stand(day(30))));
    Inquiry::new("br".into(), at(day(30))).verdict(&held, mras, removals)
}

#[test]
fn an_open_question_lists_the_types_and_roles_that_are_both_held_and_recognized() {
    let held = changed(|it| {
        it.terms.types = vec![C, S];
        it.terms.roles = vec![Importer, Exporter, Broker];
    });
    let mut question = Question::new(OPERATOR, at(day(30)));
    let found = evaluate(&question, Some(&held)).unwrap();
    assert_eq!((found.answer.reason, found.query.aeo_type), (BenefitReason::Due, S));
    assert_eq!((found.types, found.roles), ([S].into(), [Importer, Exporter].into()));
    question.role = Some(Importer);
    assert_eq!(evaluate(&question, Some(&held)).unwrap().roles, [Importer].into());
}

#[test]
fn a_question_has_a_result_from_the_proposal_on_even_without_an_authorization() {
    let reason =
        |at_ms| evaluate(&Question::new(OPERATOR, at(at_ms)), None).map(|it| it.answer.reason);
    assert_eq!(reason(day(1) - 1), None);
    assert_eq!(reason(day(1)), Some(BenefitReason::MraNotAccepted));
    assert_eq!(reason(day(30)), Some(BenefitReason::UnknownOperator));
}

#[test]
fn an_unrecognized_type_or_role_dates_from_the_terms_unless_the_question_names_it() {
    for held in
        [changed(|it| it.terms.types = vec![C]), changed(|it| it.terms.roles = vec![Broker])]
    {
        let since_ms =
            |question: &Question| evaluate(question, Some(&held)).unwrap().answer.since_ms;
        let open =
            [day(10) - 1, day(10), day(30)].map(|it| since_ms(&Question::new(OPERATOR, at(it))));
        assert_eq!(open, [None, Some(day(10)), Some(day(10))]);
        let mut named = Question::new(OPERATOR, at(day(30)));
        named.aeo_type = Some(held.terms.types[0]);
        named.role = Some(held.terms.roles[0]);
        assert_eq!(since_ms(&named), Some(day(4)));
    }
}

#[test]
#[allow(deprecated, reason = "a released function keeps its test")]
fn an_evaluation_without_withholdings_still_honours_removals() {
    let held = Some(authorization().stand(day(30)));
    let former = [removed("uy", day(20))];
    let found =
        Question::new(OPERATOR, at(day(30))).evaluate(&arrangement(), ("br", "uy"), held, &former);
    assert_eq!(found.unwrap().answer.reason, BenefitReason::MraEnded);
}

#[test]
fn a_verdict_needs_an_arrangement_between_the_party_and_another_issuer() {
    assert_eq!(verdict(&[], &[arrangement()], &Removals::default()), None);
    for (issuer, reason, arrangements) in
        [("uy", "due", 1), ("br", "own-authorization", 0), ("mx", "no-arrangement", 0)]
    {
        let held = changed(|it| it.member = issuer.into());
        let found = verdict(&[held], &[arrangement()], &Removals::default()).unwrap();
        assert_eq!((found.reason(), found.arrangements.len()), (reason, arrangements));
        assert_eq!((found.is_due(), found.is_own), (issuer == "uy", issuer == "br"));
    }
}

#[test]
fn a_verdict_lists_the_arrangement_closest_to_eligibility_first() {
    let mut ended = Mra { id: "old".into(), ..arrangement() };
    ended.terms.valid_until = Some(Date(20));
    let found = verdict(&[authorization()], &[ended, arrangement()], &Removals::default()).unwrap();
    let reasons = Vec::from_iter(found.arrangements.iter().map(|it| it.answer.reason));
    assert_eq!(reasons, [BenefitReason::Due, BenefitReason::MraEnded]);
}

#[test]
fn a_verdict_is_for_the_type_and_role_of_the_inquiry() {
    let held = [authorization().stand(day(30))];
    for (aeo_type, role, reason) in
        [(Some(C), None, "type-not-recognized"), (None, Some(Importer), "role-not-held")]
    {
        let mut inquiry = Inquiry::new("br".into(), at(day(30)));
        inquiry.aeo_type = aeo_type;
        inquiry.role = role;
        let found = inquiry.verdict(&held, &[arrangement()], &Removals::default()).unwrap();
        assert_eq!((found.reason(), found.is_due()), (reason, false));
    }
}

#[test]
fn authorizations_rank_by_coverage_validity_reason_first_day_issuer_and_number() {
    let worst_first = [
        changed(|it| {
            it.terms.roles = vec![Broker];
            it.status = AeoStatus::Revoked;
        }),
        changed(|it| it.member = "mx".into()),
        changed(|it| it.terms.types = vec![C]),
        changed(|it| it.terms.roles = vec![Broker]),
        changed(|it| it.status = AeoStatus::Revoked),
        changed(|it| it.terms.consent = false),
        changed(|it| it.status = AeoStatus::Suspended),
        changed(|it| it.valid_from = Date(9)),
        changed(|it| it.member = "cl".into()),
        authorization(),
        changed(|it| it.number = "UY-2".into()),
    ];
    for (index, better) in worst_first.iter().enumerate() {
        for worse in &worst_first[..index] {
            for pair in [[better, worse], [worse, better]] {
                let found =
                    verdict(&pair.map(Clone::clone), &[arrangement()], &Removals::default());
                assert_eq!(&found.unwrap().authorization.authorization, better, "over {worse:?}");
            }
        }
    }
}

#[test]
fn a_withholding_under_one_tag_applies_to_all_authorizations_that_were_found_with_it() {
    let withholdings = Withholdings::from_iter([withheld(LOWER, day(20))]);
    let removals = Removals::default().with_withholdings(Arc::new(withholdings));
    let mras = [arrangement()];
    for (tag, reason) in [(LOWER, "withheld"), (HIGHER, "due")] {
        let held = [authorization(), changed(|it| it.operator = tag)];
        assert_eq!(verdict(&held, &mras, &removals).unwrap().reason(), reason);
        let inquiry = Inquiry::new("br".into(), at(day(30)));
        let found =
            inquiry.verdict_for(&[tag], &[authorization().stand(day(30))], &mras, &removals);
        assert_eq!(found.unwrap().reason(), reason);
    }
}
