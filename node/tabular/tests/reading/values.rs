use precinto_tabular::{Cell, DayOrder, DecimalSign, Format, Misread, Spelling, fold};

const SEMICOLONS: Format = Format::Delimited(b';');

fn text(text: &str) -> Cell {
    Cell::Text(text.into())
}

fn dates(days: DayOrder, pattern: Option<&str>, zone: Option<&str>) -> Spelling {
    Spelling::new(SEMICOLONS, days, pattern, zone, None).unwrap()
}

fn numbers(format: Format, decimal: Option<DecimalSign>) -> Spelling {
    Spelling::new(format, DayOrder::YearFirst, None, None, decimal).unwrap()
}

/// Checks pairs of a cell and its expected value. An expected value that starts with `!` is text
/// that the error must contain.
#[track_caller]
fn check<T: ToString>(read: impl Fn(&Cell) -> Result<T, Misread>, cases: &[(&str, &str)]) {
    for (written, expected) in cases {
        match (read(&text(written)).map(|it| it.to_string()), expected.strip_prefix('!')) {
            (Err(it), Some(cause)) => {
                assert!(format!("{it:?}").contains(cause), "{written}: {it:?}")
            }
            (found, _) => assert_eq!(found.as_deref(), Ok(*expected), "{written}"),
        }
    }
}

#[test]
fn folding_ignores_case_accents_and_punctuation() {
    let folded = ["Valid_From ", "NÚMERO", "Nu\u{301}mero", "Ｃｏｄｅ", "신고 번호"].map(fold);
    assert_eq!(folded, ["validfrom", "numero", "numero", "code", "신고번호"]);
}

#[test]
fn booleans() {
    let spelling = numbers(SEMICOLONS, None);
    for (words, value) in [
        ("TRUE Yes y 1 Sí S sim Oui VERDADERO vrai x", true),
        ("FALSE No 0 Não non Falso faux", false),
    ] {
        assert!(words.split(' ').all(|it| spelling.boolean(&text(it)) == Ok(value)), "{words}");
    }
    assert!(["-1", "yes?", "2", "n/a", ""].iter().all(|it| spelling.boolean(&text(it)).is_err()));
    assert_eq!(spelling.boolean(&Cell::Bool(false)), Ok(false));
}

#[test]
fn dates_with_one_reading_are_accepted() {
    let spelling = dates(DayOrder::YearFirst, None, None);
    let spellings = "2026-03-14|2026/3/14|20260314|2026-03-14 00:00:00|2026-03-14T23:59:59.999-03:00|14.03.2026|\
        3/14/2026 12:00:00 AM|14-Mar-2026|March 14th, 2026|14 de marzo de 2026|14 de Março de 2026|14 mars 2026|\
        14 Mart 2026|14. März 2026|14 марта 2026 г.|\
        14MAR2026|2026년 3월 14일";
    for written in spellings.split('|') {
        assert_eq!(spelling.date(&text(written)).as_deref(), Ok("2026-03-14"), "{written}");
    }
    check(
        |it| spelling.date(it),
        &[
            ("05/05/2026", "2026-05-05"),
            ("1er août 2026", "2026-08-01"),
            ("04/05/2026", "!option: \"days\""),
            ("14/03/26", "!two-digit year"),
            ("14-Mar-26", "!two-digit year"),
            ("46095", "!serial number"),
            ("2026-03-14 09:30", "!time of day"),
            ("2026-02-30", "!not a valid date"),
            ("1 jui 2026", "!not a valid date"),
            ("March 2026", "!not a valid date"),
        ],
    );
}

#[test]
fn options_settle_ambiguous_dates() {
    let day_first = dates(DayOrder::DayFirst, None, None);
    check(
        |it| day_first.date(it),
        &[("4/5/2026", "2026-05-04"), ("2026-04-05", "2026-04-05"), ("10/24/2025", "!day first")],
    );
    let month_first = dates(DayOrder::YearFirst, Some("%m/%d/%Y"), None);
    check(
        |it| month_first.date(it),
        &[("04/05/2026", "2026-04-05"), ("24/10/2025", "!month first"), ("04/05/26", "!two-digit")],
    );
    check(
        |it| dates(DayOrder::YearFirst, Some("%d/%m/%y"), None).date(it),
        &[("04/05/26", "2026-05-04"), ("04/05/2026", "2026-05-04")],
    );
    check(
        |it| dates(DayOrder::YearFirst, Some("excel"), None).date(it),
        &[("46095", "2026-03-14")],
    );
    check(
        |it| dates(DayOrder::YearFirst, Some("%s"), None).time(it),
        &[("1773480600", "2026-03-14T09:30:00Z")],
    );
    for (pattern, zone) in
        [(Some("DD/MM/YYYY"), None), (Some("%d/%m"), None), (None, Some("Mars/Base"))]
    {
        assert_eq!(
            Spelling::new(SEMICOLONS, DayOrder::YearFirst, pattern, zone, None).unwrap_err().code,
            "bad-option"
        );
    }
}

#[test]
fn times_need_exactly_one_offset() {
    check(
        |it| dates(DayOrder::YearFirst, None, None).time(it),
        &[
            ("2026-03-14T09:30:00.500+00:00", "2026-03-14T09:30:00+00:00"),
            ("2026-03-14 09:30Z", "2026-03-14T09:30:00Z"),
            ("2026-03-14 9:30:05 p. m. UTC", "2026-03-14T21:30:05Z"),
            ("2026-03-14 09:30:00 +0530", "2026-03-14T09:30:00+05:30"),
            ("2026-03-14 09:30:00,25-03", "2026-03-14T09:30:00-03:00"),
            ("2026-03-14 09:30", "!option: \"zone\""),
            ("2026-03-14 13:30 PM Z", "!invalid time"),
            ("2026-03-14 09:30 EST", "!invalid time"),
        ],
    );
    let madrid = dates(DayOrder::DayFirst, Some("%Y%m%d%H%M"), Some("Europe/Madrid"));
    check(
        |it| madrid.time(it),
        &[
            ("1/7/2026", "2026-07-01T00:00:00+02:00"),
            ("202601020930", "2026-01-02T09:30:00+01:00"),
            ("2026-03-29 02:30", "!does not exist"),
            ("2026-10-25 02:30", "!ambiguous"),
        ],
    );
    let typed = Cell::Time("2026-03-14T09:30:00".into());
    assert_eq!(
        dates(DayOrder::YearFirst, None, Some("-03:00")).time(&typed).unwrap(),
        "2026-03-14T09:30:00-03:00"
    );
}

#[test]
fn numbers_with_one_reading_are_accepted() {
    let spelling = numbers(SEMICOLONS, None);
    for written in
        ["1250.50", "1250,50", "1.250,50", "1,250.50", "1\u{a0}250,50", "1'250.50", "+1250.50"]
    {
        assert_eq!(spelling.decimal(&text(written)).as_deref(), Ok("1250.50"), "{written}");
    }
    check(
        |it| spelling.decimal(it),
        &[
            ("0.125", "0.125"),
            ("1234.567", "1234.567"),
            ("1.234.567", "1234567"),
            ("\u{2212},5", "-0.5"),
            ("1,250E+3", "1250"),
            ("24.000", "!ambiguous"),
            ("1,250", "!option: \"decimal\""),
            ("12.34.567", "!not a valid number"),
            ("1 25", "!not a valid number"),
            ("12 kg", "!not a valid number"),
            ("1e9999", "!not a valid number"),
        ],
    );
    check(
        |it| spelling.integer(it),
        &[
            ("3.0", "3"),
            ("1 250", "1250"),
            ("3.5", "!whole"),
            ("7.77E11", "!scientific"),
            ("99999999999999999999", "!too large"),
        ],
    );
}

#[test]
fn the_format_or_an_option_settles_the_decimal_sign() {
    let commas = Format::Delimited(b',');
    check(|it| numbers(commas, None).decimal(it), &[("24.000", "24.000"), ("1,250", "!ambiguous")]);
    let comma = numbers(commas, Some(DecimalSign::Comma));
    check(
        |it| comma.decimal(it),
        &[("24.000", "24000"), ("1,250", "1.250"), ("1.5", "!decimal comma")],
    );
    assert_eq!(comma.decimal(&Cell::Number("1.125".into())).unwrap(), "1.125");
    let point = numbers(SEMICOLONS, Some(DecimalSign::Point));
    check(
        |it| point.decimal(it),
        &[("24.000", "24.000"), ("1,250", "1250"), ("1.250,50", "!decimal point")],
    );
}
