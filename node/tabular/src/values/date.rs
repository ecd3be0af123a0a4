//! Calendar dates.

use jiff::{
    SignedDuration, Timestamp,
    civil::{Date, DateTime, date},
    fmt::strtime::{self, BrokenDownTime},
    tz::TimeZone,
};

use super::{DayOrder, Misread, fold, is_digits};
use crate::{Error, Remedy};

/// The date format that stands for spreadsheet serial numbers.
pub(super) const SERIAL: &str = "excel";

/// The values of the option `days` that settle an ambiguous date.
const DAY_ORDERS: [&str; 2] = ["day-first", "month-first"];

/// Month names in English, Spanish, Portuguese, French, German, Italian, Turkish and Russian,
/// normalized with [`fold`]. Input may be the start of a name, so `jan` needs no entry beside
/// `january`.
const MONTHS: [&str; 12] = [
    "january enero janeiro janvier janner gennaio ocak январь января",
    "february febrero fevereiro fevrier febbraio subat февраль февраля",
    "march marzo marco mars maerz mart марта",
    "april abril avril aprile nisan апрель апреля",
    "may mayo maio mai maggio mayis маи мая",
    "june junio junho juin juni giugno haziran июнь июня",
    "july julio julho juillet luglio temmuz июль июля",
    "august agosto aout agustos августа",
    "september septiembre setiembre setembro septembre settembre eylul сентябрь сентября",
    "october octubre outubro octobre oktober ottobre ekim октябрь октября",
    "november noviembre novembro novembre kasim ноябрь ноября",
    "december diciembre dezembro decembre dezember dicembre aralik декабрь декабря",
];
/// Words and ordinal endings between the parts of a date.
const FILLERS: [&str; 17] = [
    "de", "del", "of", "st", "nd", "rd", "th", "er", "o", "년", "월", "일", "年", "月", "日", "г",
    "года",
];

pub(super) fn invalid_date() -> Misread {
    Misread::new(
        "is not a valid date",
        "write a day that exists as YYYY-MM-DD, or name its pattern",
    )
    .with_code("bad-date")
    .with_remedy(Remedy::without_choices("date_format"))
}

/// Reads a date without a time of day.
pub(super) fn read(text: &str, order: DayOrder) -> Result<Date, Misread> {
    if text.len() == 8 && is_digits(text) {
        return date_from_parts(&text[..4], &text[4..6], &text[6..]).ok_or_else(invalid_date);
    }
    let integer_part = text
        .split_once(['.', ','])
        .filter(|(_, fraction)| is_digits(fraction))
        .map_or(text, |(integer, _)| integer);
    if integer_part.len() == 5 && is_digits(integer_part) {
        let hint = "format the column as dates before saving, or read serial numbers";
        return Err(Misread::new("looks like a spreadsheet's serial number, not a date", hint)
            .with_code("serial-date")
            .with_remedy(Remedy::new("date_format", &[SERIAL])));
    }
    let words = split_words(text).ok_or_else(invalid_date)?;
    let [first, second, third] = &words[..] else { return Err(invalid_date()) };
    let with_month_name = |year: &str, name: &str, day: &str| {
        date_from_parts(year, &month_number(name)?.to_string(), day)
    };
    let parsed_date = if first.len() == 4 && is_digits(first) {
        date_from_parts(first, second, third).or_else(|| with_month_name(first, second, third))
    } else if third.len() == 2 && is_digits(third) {
        let hint = "write the year with four digits, or name the pattern";
        let separator = text.chars().find(|it| "-./".contains(*it)).unwrap_or(' ');
        let orders: &[[&str; 2]] = match (is_digits(first), is_digits(second)) {
            (true, true) => &[["%d", "%m"], ["%m", "%d"]],
            (true, false) => &[["%d", "%b"]],
            (false, _) => &[["%b", "%d"]],
        };
        let patterns: Vec<String> = orders
            .iter()
            .map(|[one, other]| format!("{one}{separator}{other}{separator}%y"))
            .collect();
        return Err(Misread::new("has a two-digit year", hint)
            .with_code("two-digit-year")
            .with_remedy(Remedy::new("date_format", &patterns)));
    } else if !is_digits(first) || !is_digits(second) {
        with_month_name(third, second, first).or_else(|| with_month_name(third, first, second))
    } else {
        let wrong_order_error = |name| {
            let reason = format!("is not a valid date with the {name} first");
            Err(Misread::new(reason, "correct the date, or change the order or the pattern")
                .with_code("bad-date")
                .with_remedy(Remedy::new("days", &DAY_ORDERS)))
        };
        match (order, date_from_parts(third, second, first), date_from_parts(third, first, second))
        {
            (DayOrder::DayFirst, None, Some(_)) => return wrong_order_error("day"),
            (DayOrder::MonthFirst, Some(_), None) => return wrong_order_error("month"),
            // Despite its name, `YearFirst` also applies to a date that ends with the year, as
            // here. It means that no order of day and month is specified.
            (DayOrder::YearFirst, Some(one), Some(other)) if one != other => {
                return Err(Misread::new(
                    "is ambiguous: the day or the month can come first",
                    format!(
                        "choose the day first to read {one}, or the month first to read {other}"
                    ),
                )
                .with_code("ambiguous-date")
                .with_remedy(Remedy::new("days", &DAY_ORDERS)));
            }
            (DayOrder::MonthFirst, _, month_first) => month_first,
            (_, day_first, month_first) => day_first.or(month_first),
        }
    };
    parsed_date.ok_or_else(|| match !is_digits(second) && month_number(second).is_none() {
        // The month is a word that is not a known month name. Do not suggest the option
        // `date_format`, because it would not help: a pattern supports only English month names.
        true => Misread {
            hint: "write the month as a number, as in YYYY-MM-DD".into(),
            remedy: None,
            ..invalid_date()
        },
        false => invalid_date(),
    })
}

/// Splits a date into numbers and words, and normalizes each with [`fold`].
fn split_words(text: &str) -> Option<Vec<String>> {
    let mut words = Vec::new();
    for mut part in text.split(|character: char| {
        character.is_whitespace() || "-/.,\u{2010}\u{2011}\u{2013}°".contains(character)
    }) {
        while let Some(first) = part.chars().next() {
            let end = part
                .find(|character: char| character.is_numeric() != first.is_numeric())
                .unwrap_or(part.len());
            let (word, rest) = part.split_at(end);
            if word.chars().any(|it| it.is_ascii_punctuation()) {
                return None;
            }
            words.push(fold(word).replace('ı', "i"));
            part = rest;
        }
    }
    words.retain(|it| !FILLERS.contains(&it.as_str()));
    Some(words)
}

/// Returns the only month whose name begins with `word`.
fn month_number(word: &str) -> Option<usize> {
    let mut months =
        (1..).zip(MONTHS).filter(|(_, names)| names.split(' ').any(|name| name.starts_with(word)));
    months.next().filter(|_| word.len() >= 3 && months.next().is_none()).map(|(number, _)| number)
}

fn date_from_parts(year: &str, month: &str, day: &str) -> Option<Date> {
    if year.len() != 4 || year.starts_with('0') || month.len() > 2 || day.len() > 2 {
        return None;
    }
    Date::new(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?).ok()
}

/// Converts a spreadsheet's count of days, rounded to milliseconds.
pub(crate) fn serial_date(days: f64, is_1904: bool) -> Option<DateTime> {
    // Excel's 1900 date system treats day 60 as 29 February 1900, a date that never existed. Reject
    // that day, and shift the epoch for later days.
    let epoch = match days {
        1.0..3e6 if is_1904 => date(1904, 1, 1),
        1.0..60.0 => date(1899, 12, 31),
        61.0..3e6 => date(1899, 12, 30),
        _ => return None,
    };
    let elapsed = SignedDuration::from_millis((days * 86_400_000.0).round() as i64);
    epoch.at(0, 0, 0, 0).checked_add(elapsed).ok()
}

/// Checks that `pattern` describes a complete date, and returns its order of day and month. The
/// order matters only if the year comes after both day and month. For any other pattern, returns
/// `YearFirst`, which stands for no order.
pub(super) fn order_of_pattern(pattern: &str) -> Result<DayOrder, Error> {
    if pattern == SERIAL {
        return Ok(DayOrder::YearFirst);
    }
    // Format 22 November 2033 with the pattern. The positions of `22`, `11` and `33` in the result
    // show the order.
    let example = Timestamp::from_second(2_016_230_400).ok().and_then(|instant| {
        let text = strtime::format(pattern, &instant.to_zoned_datetime(TimeZone::UTC)).ok()?;
        let parsed = BrokenDownTime::parse(pattern, &text).ok()?;
        (parsed.timestamp().is_some() || parsed.to_date().is_ok()).then_some(text)
    });
    let Some(example) = example else {
        let message =
            format!("the date format {pattern:?} is not a pattern with a year, a month and a day");
        let hint = "write a strftime pattern such as %d/%m/%Y, or `excel` for serial numbers";
        return Err(Error::new("bad-option", message, hint)
            .with_remedy(Remedy::without_choices("date_format")));
    };
    Ok(match (example.find("22"), example.find("11"), example.find("33")) {
        (Some(day), Some(month), Some(year)) if day < month && month < year => DayOrder::DayFirst,
        (Some(day), Some(month), Some(year)) if month < day && day < year => DayOrder::MonthFirst,
        _ => DayOrder::YearFirst,
    })
}
