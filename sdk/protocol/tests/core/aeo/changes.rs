//! The conditions of a change: its guard, its time limits, its approval and its encoding.

use precinto_protocol::{
    aeo::{
        Action, AeoType, Person, PublicIdentifier, ReasonClass, SupplyChainRole, Terms, Transition,
        pending::PENDING_FOR_MS,
        schedule::{Guard, MAX_EFFECTIVE_DISTANCE_MS, Term},
    },
    call::Signer,
    cbor,
    hash::Hash,
    identity::KeyId,
};

use super::samples::{authorization, day, history};

/// Returns the sample's terms with other values for some of them.
fn changed(names: &[Term]) -> Terms {
    let mut terms = authorization().terms;
    for term in names {
        match term.name() {
            "types" => terms.types = vec![AeoType::C],
            "roles" => terms.roles = vec![SupplyChainRole::Broker],
            "valid_until" => terms.valid_until = None,
            "consent" => terms.consent = false,
            "publish" => {
                terms.identifier =
                    Some(PublicIdentifier { scheme: "aeo".into(), value: "A1".into() });
            }
            "record" => terms.record = Some(Hash([3; 32])),
            other => panic!("{other} has no second value"),
        }
    }
    terms
}

#[test]
fn each_term_compares_and_copies_its_own_field_alone() {
    for &term in Term::ALL {
        let mut terms = changed(&[]);
        term.copy(&changed(Term::ALL), &mut terms);
        assert_eq!(terms, changed(&[term]), "{term}");
        for &other in Term::ALL {
            assert_eq!(other.differs(&changed(&[]), &terms), other == term, "{term} {other}");
        }
    }
}

#[test]
fn a_change_that_names_a_version_must_follow_the_present_one() {
    let mut guard = Guard::default();
    assert_eq!(guard.check_version(3), Ok(()));
    guard.follows = Some(3);
    assert_eq!(guard.check_version(3), Ok(()));
    assert!(guard.check_version(2).is_err());
    assert_eq!(
        guard.check_version(4).unwrap_err(),
        "the change follows version 3, but the authorization has version 4"
    );
}

#[test]
fn an_amendment_must_repeat_or_expressly_overwrite_each_term_of_a_later_one() {
    use Term::{Consent, Roles, Types};
    let later = changed(&[Roles, Consent]);
    for (amended, overwrite, lost) in [
        (&[Types][..], &[][..], Some("roles, consent")),
        (&[Roles], &[], Some("consent")),
        (&[Types], &[Consent], Some("roles")),
        (&[Types, Roles, Consent], &[], None),
        (&[Roles], &[Consent], None),
        (&[], &[Roles, Consent], None),
    ] {
        let mut guard = Guard::default();
        guard.overwrite = overwrite.into();
        let checked = guard.check_amendment(&changed(&[]), &changed(amended), (&later, day(30)));
        let message = lost.map(|lost| {
            format!("this change would overwrite the amendment of {lost} that takes effect on 1970-01-31")
        });
        assert_eq!(checked.err(), message, "{amended:?} {overwrite:?}");
    }
}

#[test]
fn an_approval_may_take_a_week_and_an_effective_time_may_be_a_leap_year_away() {
    assert_eq!([PENDING_FOR_MS, MAX_EFFECTIVE_DISTANCE_MS], [day(7), day(366)]);
}

#[test]
fn two_persons_differ_by_their_pseudonyms_if_both_have_one_and_otherwise_by_their_keys() {
    let person = |(key, pseudonym): (u8, Option<u8>)| {
        Person::of(&Signer {
            key_id: KeyId(Hash([key; 32])),
            member: "uy".into(),
            roles: Vec::new(),
            pseudonym: pseudonym.map(|it| [it; 16]),
        })
    };
    for (one, other, expected) in [
        ((1, Some(1)), (1, Some(2)), true),
        ((1, Some(1)), (2, Some(1)), false),
        ((1, Some(1)), (1, None), false),
        ((1, Some(1)), (2, None), true),
        ((1, None), (1, None), false),
        ((1, None), (2, None), true),
    ] {
        assert_eq!(person(one).is_other_than(&person(other)), expected, "{one:?} {other:?}");
    }
}

#[test]
fn only_the_correction_of_a_first_day_is_encoded_with_an_eighth_element() {
    let grant = history(&[]).remove(0).transition;
    for (action, class, elements) in [
        (Action::Amend, Some(ReasonClass::Correction), 8),
        (Action::Amend, None, 7),
        (Action::Annul, Some(ReasonClass::Correction), 7),
    ] {
        let transition = Transition { action, class, ..grant.clone() };
        let encoded = cbor::encode(&transition);
        assert_eq!(minicbor::Decoder::new(&encoded).array().unwrap(), Some(elements));
        assert_eq!(cbor::decode::<Transition>(&encoded).unwrap(), transition);
    }
}
