//! The shape of each scheme's identifiers, and the head offices of branches.

use precinto_protocol::aeo::{
    Scheme, Standing, StandingAuthorization,
    establishment::{decides_alone, head_office, of_root},
    identifier::IdentifierError,
};

use super::samples::{authorization, day};

/// Whether the text has the scheme's shape, whatever its check digit.
fn has_shape(scheme: Scheme, text: &str) -> bool {
    !matches!(scheme.normalize_stored(text), Err(IdentifierError::Shape { .. }))
}

#[test]
fn each_scheme_accepts_exactly_its_lengths() {
    // The shortest CNPJ, Colombian NIT and Ecuadorian RUC have lost their leading zeros.
    let cases = [
        (Scheme::Eori, "DE", 3..=17),
        (Scheme::Tin, "DE", 3..=35),
        (Scheme::Aeo, "DE", 1..=35),
        (Scheme::Duns, "", 9..=9),
        (Scheme::ArCuit, "", 11..=11),
        (Scheme::BoNit, "", 6..=12),
        (Scheme::BrCnpj, "", 3..=14),
        (Scheme::BrCnpj, "AB", 14..=14),
        (Scheme::ClRut, "", 2..=9),
        (Scheme::CoNit, "", 7..=16),
        (Scheme::CrCedula, "", 10..=10),
        (Scheme::EcRuc, "", 12..=13),
        (Scheme::GtNit, "", 2..=12),
        (Scheme::MxRfc, "ABC", 12..=12),
        (Scheme::MxRfc, "ABCD", 13..=13),
        (Scheme::PeRuc, "20", 11..=11),
        (Scheme::PyRuc, "", 2..=9),
        (Scheme::UsMid, "DE", 5..=15),
        (Scheme::UyRut, "", 12..=12),
    ];
    for (scheme, start, lengths) in cases {
        let longest = format!("{start:1<40}");
        for length in 0..=40 {
            let text = &longest[..length];
            assert_eq!(has_shape(scheme, text), lengths.contains(&length), "{scheme} {text}");
        }
    }
}

#[test]
fn each_scheme_accepts_only_its_characters() {
    for (scheme, accepted, refused) in [
        (Scheme::Eori, "XI123", &["D1234", "1E234", "DE1&3", "DE1Ñ3"][..]),
        (Scheme::Tin, "EU123", &["D1234", "12345"]),
        (Scheme::UsMid, "CNABC", &["C1ABC", "12ABC"]),
        (Scheme::Aeo, "a-b.c/d 1", &["A&B", "AñB", "AÑB", "A_B", "A,B"]),
        (Scheme::Duns, "150483782", &["15048378A"]),
        (Scheme::BrCnpj, "12ABC34501DE35", &["12ABC34501DEA5", "12ABC34501DE3A"]),
        (Scheme::ClRut, "1234k", &["1234A", "12K45", "K234K"]),
        (Scheme::GtNit, "1234K", &["1234A", "12K45"]),
        (Scheme::PyRuc, "12345", &["1234K"]),
        (Scheme::MxRfc, "ña&970701NN3", &["S4T970701NN3", "SATA70701NN3", "SAT9A0701NN3"]),
        (Scheme::MxRfc, "SAT970701123", &["SAT970701&N3", "SAT970701NNÑ", "SAT97A701NN3"]),
        (Scheme::EcRuc, "1760013210100", &["1760013210000"]),
    ] {
        assert!(has_shape(scheme, accepted), "{scheme} {accepted}");
        for text in refused {
            assert!(!has_shape(scheme, text), "{scheme} {text}");
        }
    }
}

#[test]
fn a_mexican_tax_id_holds_a_month_and_a_day() {
    for name in ["SAT", "GODE"] {
        for month in 0..=21 {
            for day in 0..=41 {
                let text = format!("{name}97{month:02}{day:02}NN3");
                let is_date = (1..=12).contains(&month) && (1..=31).contains(&day);
                assert_eq!(has_shape(Scheme::MxRfc, &text), is_date, "{text}");
            }
        }
    }
}

#[test]
fn a_ruc_begins_with_a_province_in_ecuador_and_a_kind_of_taxpayer_in_peru() {
    let starts = |scheme, rest: &str| -> Vec<u32> {
        (0..100).filter(|start| has_shape(scheme, &format!("{start:02}{rest}"))).collect()
    };
    assert_eq!(starts(Scheme::EcRuc, "60013210001"), Vec::from_iter((1..=24).chain([30])));
    assert_eq!(starts(Scheme::PeRuc, "131312955"), [10, 15, 16, 17, 20]);
}

#[test]
fn leading_zeros_are_restored_in_a_fixed_length_and_removed_from_a_variable_one() {
    for (scheme, text, normal) in [
        (Scheme::BrCnpj, "191", "00000000000191"),
        (Scheme::CoNit, "80.123.456-4", "0801234564"),
        (Scheme::CoNit, "00800197268-4", "8001972684"),
        (Scheme::EcRuc, "990004196001", "0990004196001"),
        (Scheme::ClRut, "060.805.000-0", "608050000"),
        (Scheme::GtNit, "00576937-K", "576937K"),
        (Scheme::PyRuc, "080009735-1", "800097351"),
        (Scheme::BoNit, "0123456", "123456"),
        (Scheme::Duns, "001234567", "001234567"),
    ] {
        assert_eq!(scheme.normalize(text).as_deref(), Ok(normal), "{scheme} {text}");
    }
}

#[test]
fn leading_zeros_count_towards_the_limit_of_35_characters() {
    assert_eq!(Scheme::BoNit.normalize(&format!("{:035}", 123_456)).as_deref(), Ok("123456"));
    for width in [36, 37] {
        assert!(!has_shape(Scheme::BoNit, &format!("{:0width$}", 123_456)), "{width}");
    }
}

#[test]
fn both_check_digits_of_a_cnpj_must_be_right() {
    let is_valid = |end: &u32| Scheme::BrCnpj.normalize(&format!("112223330001{end:02}")).is_ok();
    assert_eq!(Vec::from_iter((0..100).filter(is_valid)), [81]);
}

#[test]
fn a_mexican_tax_id_with_a_wrong_check_digit_can_be_looked_up_but_not_certified() {
    for right in ["SAT970701NN3", "GODE561231GR8"] {
        assert_eq!(Scheme::MxRfc.normalize(right).as_deref(), Ok(right));
    }
    let wrong = "SAT970701NN4";
    let error = IdentifierError::CheckDigit { text: wrong.into(), scheme: "mx-rfc" };
    assert_eq!(Scheme::MxRfc.normalize(wrong), Err(error));
    assert_eq!(Scheme::MxRfc.normalize_lenient(wrong).as_deref(), Ok(wrong));
}

#[test]
fn a_refusal_describes_the_format_of_the_scheme() {
    let error = Scheme::Duns.normalize("12").unwrap_err();
    assert_eq!(error.to_string(), "\"12\" is not a valid duns: expected 9 digits");
}

#[test]
fn the_root_of_a_head_office_has_exactly_eight_characters() {
    assert_eq!(of_root("11222333").as_deref(), Some("11222333000181"));
    assert_eq!(of_root("00000000").as_deref(), Some("00000000000191"));
    for root in ["", "1222333", "111222333"] {
        assert_eq!(of_root(root), None, "{root}");
    }
}

#[test]
fn only_the_valid_and_normalized_identifier_of_a_brazilian_branch_has_a_head_office() {
    for (scheme, identifier, expected) in [
        (Scheme::BrCnpj, "47318265000287", Some("47318265000104")),
        (Scheme::Tin, "BR47318265000287", Some("BR47318265000104")),
        (Scheme::BrCnpj, "47318265000104", None),
        (Scheme::BrCnpj, "47318265000288", None),
        (Scheme::BrCnpj, "47318265/0002-87", None),
        (Scheme::Tin, "UY47318265000287", None),
        (Scheme::Eori, "BR47318265000287", None),
    ] {
        assert_eq!(head_office(scheme, identifier).as_deref(), expected, "{identifier}");
    }
}

#[test]
fn a_branch_decides_alone_if_one_of_its_authorizations_is_valid_or_suspended() {
    let expired = authorization().stand(day(50));
    for &standing in Standing::ALL {
        let other = StandingAuthorization { standing, ..expired.clone() };
        let expected = [Standing::Valid, Standing::Suspended].contains(&standing);
        assert_eq!(decides_alone([&expired, &other]), expected, "{standing}");
    }
    assert!(!decides_alone([]));
}
