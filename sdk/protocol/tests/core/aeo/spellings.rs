//! Identifiers, numbers, types and dates as documents and spreadsheets spell them.

use precinto_protocol::aeo::{AeoType, Date, Scheme, normalize_number, parse_types};

use super::samples::day;

/// Asserts which texts are refused with a message that contains `cause`.
#[track_caller]
fn assert_cause(scheme: Scheme, cause: &str, damaged: &[&str], others: &[&str]) {
    let has_cause =
        |text| scheme.normalize_lenient(text).is_err_and(|error| error.to_string().contains(cause));
    for text in damaged {
        assert!(has_cause(text), "{scheme} {text}: {cause}");
    }
    for text in others {
        assert!(!has_cause(text), "{scheme} {text}: {cause}");
    }
}

#[test]
fn scientific_notation_has_one_digit_before_the_point_or_a_plus_in_the_exponent() {
    assert_cause(
        Scheme::Aeo,
        "scientific notation",
        &["7.77E11", "7,77e+11", "7E+11", "77E+11", " 7.7E1\u{200b} "],
        &["7E11", "77.7E11", "A.7E11", "7.AE11", "7.7EA", "7.7E", "AE+11", "7E+", "7.77"],
    );
}

#[test]
fn zeros_after_a_point_are_decimals_unless_the_point_separates_thousands() {
    assert_cause(
        Scheme::Aeo,
        "no decimals",
        &["1027770011.0", "1027770011,00", "1234.000", "123.00", "123.0000"],
        &["123.000", "1.000", "1234.01", "1234.5", "A234.0", "1234.", ".0", "1234.0A", "12340"],
    );
}

#[test]
fn a_trailing_hyphen_or_up_to_eight_digits_in_thousands_show_a_missing_check_digit() {
    for scheme in [Scheme::ClRut, Scheme::GtNit, Scheme::PyRuc] {
        assert_cause(
            scheme,
            "is missing",
            &["76.777.128", "767.128", "76777128-", "76\u{a0}777\u{a0}128", "76777128\u{2013}"],
            &["767.771.282", "76777128", "128", "7677.128", "7.677.712-8", "7A.777.128", "-"],
        );
    }
    assert_cause(Scheme::BoNit, "is missing", &[], &["76.777.128", "76777128-"]);
}

#[test]
fn a_colombian_company_has_nine_digits_without_its_check_digit_and_a_person_up_to_ten() {
    assert_cause(
        Scheme::CoNit,
        "is missing",
        &["890903938", "901234567", "890.903.938", "80.123.456", "1.017.770.001", "1017770001-"],
        &[
            "790903938",
            "89090393",
            "8909039388",
            "89090393-8",
            "0890903938",
            "8.001.972.684",
            "10.177.700.013",
        ],
    );
}

#[test]
fn a_cnpj_that_ends_after_its_root_or_its_branch_lacks_the_check_digits() {
    assert_cause(
        Scheme::BrCnpj,
        "is missing",
        &["11.222.333", "1.222.333", "11.222.333/0001", "11222333/0001", "222.333/0001"],
        &["111.222.333", "11222333", "111.222.333/0001", "11.222.333/0001-81", "0/0001-91"],
    );
}

#[test]
fn pasted_dashes_spaces_and_invisible_characters_do_not_change_an_identifier() {
    let normal = Scheme::Duns.normalize("\u{feff}15\u{2013}048\u{a0}37\u{ad}82");
    assert_eq!(normal.as_deref(), Ok("150483782"));
}

#[test]
fn a_run_of_separators_in_a_number_becomes_one_hyphen_unless_it_has_only_hyphens() {
    for (written, normal) in [
        ("uy oec/1", Some("UY-OEC-1")),
        ("A  B", Some("A-B")),
        ("A-- B", Some("A-B")),
        ("A --B", Some("A-B")),
        ("A\u{2013}\u{2013}B", Some("A-B")),
        ("A B--C", Some("A-B--C")),
        ("\u{200b} A\u{200b}1\u{a0}", Some("A1")),
        ("'-A1", Some("-A1")),
        ("'A1", None),
        ("A.1", None),
        (" ", None),
        ("ABCDEFGHIJKLMNOPQRSTUVWX", Some("ABCDEFGHIJKLMNOPQRSTUVWX")),
        ("ABCDEFGHIJKLMNOPQRSTUVWXY", None),
    ] {
        assert_eq!(normalize_number(written).as_deref(), normal, "{written}");
    }
}

#[test]
fn types_are_read_in_any_case_and_aeof_is_both() {
    assert_eq!(parse_types("aeoc"), Some(&[AeoType::C][..]));
    assert_eq!(parse_types("AEOS"), Some(&[AeoType::S][..]));
    assert_eq!(parse_types("AeoF"), Some(AeoType::ALL));
    assert_eq!(parse_types("AEO"), None);
}

#[test]
fn a_date_needs_both_hyphens() {
    for text in ["2026/01-01", "2026-01/01"] {
        assert_eq!(Date::parse(text), None, "{text}");
    }
}

#[test]
fn the_months_of_a_whole_gregorian_cycle_begin_and_end_on_their_days() {
    let mut first = 0;
    for year in 1970..=2401_u32 {
        let is_leap = year.is_multiple_of(4) && ![2100, 2200, 2300].contains(&year);
        let lengths = [31, 28 + u32::from(is_leap), 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
        for (month, length) in (1..).zip(lengths) {
            let last = Date(first + length - 1);
            let parse = |day: u32| Date::parse(&format!("{year}-{month:02}-{day:02}"));
            assert_eq!(Date(first).civil(), (year, month, 1));
            assert_eq!(last.civil(), (year, month, length));
            assert_eq!([parse(length), parse(length + 1)], [Some(last), None]);
            first += length;
        }
    }
}

#[test]
fn a_day_lasts_from_its_first_millisecond_until_that_of_the_next() {
    assert_eq!([Date(7).start_ms(), Date(7).end_ms()], [day(7), day(8)]);
    assert_eq!([day(7) - 1, day(7), day(8) - 1].map(Date::of_ms), [Date(6), Date(7), Date(7)]);
}
