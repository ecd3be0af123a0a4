//! Checks the unit or the currency of each amount.
//!
//! A mapping with `stated_units` answers a [question](questions) about each column of amounts. Only
//! a known unit in the column's heading or in a cell's display format can contradict that answer.
//!
//! Without an answer, the amount has the record's unit, unless a word in the heading might be
//! another unit or a multiplier. These guesses protect older mappings. Never add to them: no rule
//! about headings can be complete, so every import also [reports](amounts) how it read the column.

mod amounts;
mod joined;
mod questions;
mod stated;
mod unbracketed;

use std::{cell::RefCell, collections::BTreeMap};

use precinto_tabular::{Cell, Head, Misread, Remedy, Row, fold};

pub(crate) use self::questions::{UNKNOWN_UNIT, titles};
pub(super) use self::{amounts::Tally, questions::sample_of};
pub use self::{
    amounts::{AmountColumn, Measure},
    questions::{UnitChoice, UnitQuestion},
};
use self::{
    joined::{separate_words, unit_at_end},
    unbracketed::{Amount, doubtful_words, is_plural, unit_named},
};
use super::{declarations, shape::Shape};
use crate::{Binding, binding::BoundField, currency, draft::labels::Labels, problem::misread};

/// Codes of units and currencies, with their unambiguous symbols in lower case.
const SYMBOLS: [(&str, &str); 13] = [
    ("KGM", "kg kgs kilos кг 公斤 千克 كغ"),
    ("GRM", "g gr grs grams gramos г 克"),
    ("MGM", "mg мг"),
    ("TNE", "t tn ton tons tonnes toneladas т 吨 طن"),
    ("LBR", "lb lbs"),
    ("ONZ", "oz"),
    ("LTR", "l lt lts л"),
    ("MLT", "ml мл"),
    ("EUR", "€ eur euro euros"),
    ("USD", "us$ u$s usd usdollars"),
    ("BRL", "r$"),
    ("CNY", "rmb"),
    ("ILS", "₪ nis"),
];

/// The prepositions that introduce a unit, as in `Weight in pounds`.
const PREPOSITIONS: [&str; 3] = ["in", "en", "em"];

const OPENING_BRACKETS: [char; 6] = ['(', '[', '{', '（', '［', '【'];
const CLOSING_BRACKETS: [char; 6] = [')', ']', '}', '）', '］', '】'];

/// Maximum length, in bytes, of a heading that is searched for a unit. The search takes a time that
/// grows with the square of the length.
const MAX_HEADING_BYTES: usize = 512;

/// Maximum number of readings that [`UnitCheck`] remembers. A file's cells can state any unit.
const MAX_READINGS: usize = 4096;

/// Returns the code of a unit or a currency that has this symbol, in any letter case.
pub(super) fn code_for_symbol(symbol: &str) -> Option<&'static str> {
    let lower = symbol.to_lowercase();
    SYMBOLS
        .iter()
        .find(|(_, symbols)| symbols.split(' ').any(|it| it == lower))
        .map(|(code, _)| *code)
}

/// Returns the usual symbol or the name of a unit. A currency keeps its code.
fn symbol(code: &str) -> String {
    let symbols = SYMBOLS.iter().find(|it| it.0 == code && currency::find_code(code).is_none());
    let name = || Labels::named("units")?.codes.iter().find(|it| it.0 == code).map(|it| it.1);
    let known = symbols.and_then(|it| it.1.split(' ').next()).or_else(name);
    known.map_or(code.into(), str::to_lowercase)
}

/// Whether a field is a mass, a quantity or a sum of money.
pub(super) fn is_amount(field: &str) -> bool {
    RecordUnit::of(field, |_| None).is_some()
}

/// Returns the power of ten that converts an amount from one unit to another.
fn scale(from: &str, to: &str) -> Option<i8> {
    let power =
        |units: &[&str], unit: &str| Some(3 * units.iter().position(|it| *it == unit)? as i8);
    // In each series, a unit is 1,000 times the unit before it.
    let metric = [&["MGM", "GRM", "KGM", "TNE"][..], &["MLT", "LTR"]];
    let converted = metric.iter().find_map(|units| Some(power(units, from)? - power(units, to)?));
    converted.or((from == to).then_some(0))
}

fn is_separator(character: char) -> bool {
    character.is_whitespace() || "_/,.".contains(character)
}

/// Splits the text in a pair of brackets into words, without prepositions and footnote marks.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|it| is_separator(it) || "-;:*".contains(it))
        .filter(|it| !it.is_empty() && !is_preposition(it))
}

fn is_preposition(word: &str) -> bool {
    PREPOSITIONS.iter().any(|it| it.eq_ignore_ascii_case(word))
}

/// Whether `rest` stands where headings put a unit, if it follows `name` without brackets.
fn is_place_of_unit(name: &str, rest: &str) -> bool {
    let mut words = rest.split(is_separator).filter(|it| !it.is_empty());
    let Some(first) = words.next() else { return false };
    let known_field = declarations::field(name);
    let is_abbreviation = first.len() <= if known_field.is_some() { 3 } else { 2 }
        && first.bytes().all(|it| it.is_ascii_alphabetic())
        && words.next().is_none();
    // A plural after a known heading is a unit or a multiplier, as in `Net weight pounds`. After a
    // heading for taxes, it is usually an adjective, as in `Tributos pagados`.
    let is_plural_unit = is_plural(first) && known_field.is_some_and(|it| !it.contains("taxes"));
    rest.starts_with(',') || is_preposition(first) || is_abbreviation || is_plural_unit
}

/// Splits a text without brackets before the words that have the place of a unit.
fn split_trailing_unit(text: &str) -> Option<(&str, &str)> {
    // A known heading, such as `Valor en aduana`, needs no interpretation.
    if declarations::field(text).is_some() {
        return None;
    }
    let splits = text.match_indices(is_separator).map(|(at, _)| text.split_at(at));
    // Look after the longest known heading, because that heading may contain a preposition.
    let known = splits.clone().rfind(|(name, _)| declarations::field(name).is_some());
    splits
        .filter(|(name, _)| known.is_none_or(|(known, _)| name.len() >= known.len()))
        .find(|(name, rest)| is_place_of_unit(name, rest) && rest.contains(char::is_alphabetic))
}

/// A heading, divided into the parts that may state a unit.
struct Heading<'a> {
    /// The text before the first bracket.
    name: &'a str,
    /// The text of each pair of brackets, and any other part that has the position of a unit.
    bracketed: Vec<&'a str>,
    /// The last word, unless the heading ends with a bracket.
    last_word: Option<&'a str>,
}

impl<'a> Heading<'a> {
    fn new(heading: &'a str) -> Heading<'a> {
        let mut parts = heading.split(OPENING_BRACKETS);
        let name = parts.next().unwrap_or_default();
        let inside = |part: &'a str| part.rsplit_once(CLOSING_BRACKETS).map_or(part, |it| it.0);
        let last_word = heading.trim_end_matches('.').rsplit(is_separator).next();
        Heading {
            name,
            bracketed: parts.map(inside).collect(),
            last_word: last_word.filter(|_| !heading.ends_with(CLOSING_BRACKETS)),
        }
    }

    /// Divides a heading, and also separates the units that stand outside brackets.
    fn with_unbracketed_units(heading: &'a str) -> Heading<'a> {
        let mut parts = Heading::new(heading);
        if let Some((name, unit)) = split_trailing_unit(parts.name) {
            parts.last_word = parts.last_word.filter(|_| !parts.bracketed.is_empty());
            parts.name = name;
            parts.bracketed.push(unit);
        }
        let after_brackets = heading.rsplit_once(CLOSING_BRACKETS).map(|it| it.1);
        parts.bracketed.extend(after_brackets.and_then(split_trailing_unit).map(|it| it.1));
        parts
    }

    /// Whether a word in brackets is a known heading, such as `FOB`, or completes one, as in
    /// `Weight (net)`. Such a word says which amount the column has, and not in which unit.
    fn is_qualifier(&self, word: &str) -> bool {
        let name = fold(self.name);
        let word = fold(word);
        let headings = [format!("{name}{word}"), format!("{word}{name}"), word.clone()];
        !word.is_empty() && headings.iter().any(|it| declarations::field(it).is_some())
    }
}

/// Returns the heading of a mass without its unit.
pub(super) fn without_mass_unit(heading: &str) -> &str {
    if heading.len() > MAX_HEADING_BYTES {
        return heading;
    }
    let Heading { name, bracketed, last_word } = Heading::with_unbracketed_units(heading);
    let is_mass = |word: &&str| code_for_symbol(word).is_some_and(|it| scale(it, "KGM").is_some());
    let has_bracketed_word = bracketed.into_iter().flat_map(words).next().is_some();
    let symbol = last_word.filter(is_mass).filter(|_| !has_bracketed_word);
    symbol.and_then(|it| heading.rsplit_once(it)).map_or(name, |it| it.0)
}

/// The meaning of a column's headings for an amount in a given unit.
#[derive(Default)]
struct Reading {
    /// The unit or the currency that the headings state.
    unit: Option<String>,
    /// The reason why the headings might state something else, such as an unknown word.
    doubt: Option<String>,
    /// A unit that the headings spell out, and that converts to the record's unit.
    spelt_unit: Option<&'static str>,
    /// Whether the headings have a number such as `100` or `'000`.
    has_round_number: bool,
}

/// Describes an unknown word that has the place of a unit.
fn doubt_about(word: &str) -> String {
    // The format `{:?}` would escape the vowel signs of scripts such as Thai.
    let word = word.replace(char::is_control, " ");
    format!("in which \"{word}\" may be a unit or a multiplier")
}

/// The unit or the currency in which a record states an amount.
pub(super) struct RecordUnit {
    /// The code, unless the row states none.
    pub code: Option<String>,
    is_money: bool,
    /// The field that has the code; `None` if the amount's field has a fixed unit.
    unit_field: Option<String>,
}

impl RecordUnit {
    /// Returns the unit of a field, or `None` if the field is no mass, quantity or sum of money.
    fn of(field: &str, field_text: impl Fn(&str) -> Option<String>) -> Option<RecordUnit> {
        // The value that a control found has the unit of the declared value.
        let found = field.strip_suffix("/found").map(|it| it.replace("/checked/", "/"));
        let name = found.as_deref().unwrap_or(field);
        if name.ends_with("mass") || name.ends_with("weight") {
            return Some(RecordUnit {
                code: Some("KGM".into()),
                is_money: false,
                unit_field: None,
            });
        }
        let is_found_amount =
            found.is_some() && (name.ends_with("/quantity") || name.ends_with("/value"));
        let parent = name.strip_suffix("/amount").or(is_found_amount.then_some(name))?;
        let is_money = !parent.ends_with("quantity");
        let unit_field = format!("{parent}/{}", if is_money { "currency" } else { "unit" });
        let code = field_text(&unit_field).map(|it| it.to_uppercase());
        Some(RecordUnit { code, is_money, unit_field: Some(unit_field) })
    }

    /// Returns the unit or the currency that a symbol or a code stands for.
    fn of_symbol(&self, symbol: &str) -> Option<&str> {
        let own = self.code.as_deref().filter(|it| it.eq_ignore_ascii_case(symbol));
        let code = symbol.trim_matches('$');
        let currency = || currency::find_code(code).filter(|it| *it != "ALL" || code == "ALL");
        own.or_else(|| code_for_symbol(symbol)).or_else(|| currency().filter(|_| self.is_money))
    }

    /// Returns the most usual meaning of a sign that several currencies share.
    fn of_sign(&self, sign: &str) -> Option<&'static str> {
        match sign {
            "$" => Some("USD"),
            "£" => Some("GBP"),
            "¥" if self.code.as_deref() == Some("CNY") => Some("CNY"),
            "¥" => Some("JPY"),
            _ => None,
        }
    }

    /// Whether a text in brackets spells this unit out, as `kilogramos` does.
    fn is_spelt(&self, text: &str) -> bool {
        let compact = text.replace([' ', '.'], "");
        let labelled = |list| Labels::named(list)?.code(text);
        let code = code_for_symbol(&compact)
            .or_else(|| code_for_symbol(&format!("{compact}s")))
            .or_else(|| self.of_sign(&compact))
            .or_else(|| labelled("units"))
            .or_else(|| (labelled("field")? == "unit").then_some("NAR"));
        code.is_some_and(|code| self.code.as_deref().is_none_or(|it| it == code))
    }

    /// Returns the words outside a heading's brackets that may be a unit or a multiplier. A word of
    /// the `field`'s own name, such as `lines`, is neither.
    fn doubtful_words<'h>(&self, field: &str, name: &'h str, amount: Amount) -> Vec<&'h str> {
        let is_other_unit = |code| self.code.as_deref() != Some(code);
        let mut doubtful = doubtful_words(&Vec::from_iter(words(name)), amount);
        doubtful.extend(words(name).filter(|it| unit_at_end(it).is_some_and(is_other_unit)));
        doubtful.retain(|it| !field.split('/').any(|step| step == fold(it)));
        doubtful
    }

    /// Reads a column's heading, the heading of its group, and the remark beside them.
    fn read_headings(&self, field: &str, column: &str, [group, remark]: [&str; 2]) -> Reading {
        let texts = [column, group, remark];
        if texts.iter().any(|it| it.len() > MAX_HEADING_BYTES) {
            let doubt =
                format!("of more than {MAX_HEADING_BYTES} bytes, too long to search for a unit");
            return Reading { doubt: Some(doubt), ..Reading::default() };
        }
        let texts = texts.map(separate_words);
        let headings = texts.each_ref().map(|it| Heading::with_unbracketed_units(it));
        let mut unit = headings.iter().filter_map(|it| it.last_word).find_map(|word| {
            // Outside brackets, `all` is an English word and not the Albanian lek.
            let symbol = self.of_symbol(word).filter(|it| *it != "ALL");
            symbol.or_else(|| declarations::currency_of(word).filter(|_| self.is_money))
        });
        let states_unit =
            |text: &&str| self.is_spelt(text) || words(text).any(|it| self.of_symbol(it).is_some());
        let written = texts.each_ref().map(|it| Heading::new(it));
        let is_stated = written.iter().flat_map(|it| &it.bracketed).any(states_unit);
        let amount = match (self.is_money, is_stated) {
            (true, _) => Amount::Money,
            (false, true) => Amount::InBracketedUnit,
            (false, false) if unit.is_some() && unit != self.code.as_deref() => Amount::InOtherUnit,
            (false, false) => Amount::InStatedUnit,
        };
        // A plural is a likely unit in a mass's own heading, but names the goods in a group's.
        let is_assumed =
            amount == Amount::InStatedUnit && self.unit_field.is_none() && unit.is_none();
        let amounts = [if is_assumed { Amount::InAssumedUnit } else { amount }, amount, amount];
        let mut unknown = None;
        for ((heading, written), amount) in headings.iter().zip(&written).zip(amounts) {
            let doubtful = self.doubtful_words(field, written.name, amount);
            // Before another unit, the name of the record's unit is a multiplier: `Kilo tonnes`.
            let is_own_unit = |text: &str| amount != Amount::InOtherUnit && self.is_spelt(text);
            let is_harmless = |text: &str| is_own_unit(text) || heading.is_qualifier(text);
            let sign = heading.last_word.filter(|it| matches!(*it, "£" | "¥"));
            for text in heading.bracketed.iter().chain(&sign).chain(&doubtful) {
                for word in words(text) {
                    let is_known = match self.of_symbol(word) {
                        // A second unit, as in `USD/kg`, changes the meaning of the first.
                        Some(code) => *unit.get_or_insert(code) == code,
                        None => is_harmless(word) || is_harmless(text),
                    };
                    unknown = unknown.or((!is_known).then_some(word));
                }
            }
        }
        let all_words = written.iter().flat_map(|it| it.bracketed.iter().chain([&it.name]));
        let converts = |unit: &&str| self.code.as_deref().and_then(|it| scale(unit, it)).is_some();
        Reading {
            unit: unit.map(Into::into),
            doubt: unknown.map(doubt_about),
            spelt_unit: all_words.flat_map(|it| words(it)).filter_map(unit_named).find(converts),
            has_round_number: texts.iter().any(|it| it.contains("00")),
        }
    }
}

/// Returns the text that a cell's display format adds to its number.
fn shown_symbol(cell: &Cell) -> Option<&str> {
    let Cell::Formatted(shown) = cell else { return None };
    let is_number = |it: char| it.is_ascii_digit() || it.is_whitespace() || ".-()".contains(it);
    Some(shown.text.trim_matches(is_number))
}

/// The positions of a field and of its column, and the unit of the record.
type ReadingKey = (usize, usize, Option<String>);

/// Checks the units of one table. It reads each heading once for each unit, because a reading takes
/// longer than the rest of a row's import.
pub(super) struct UnitCheck {
    /// The question about each column of amounts, by the index of its bound field.
    questions: BTreeMap<usize, UnitQuestion>,
    readings: RefCell<BTreeMap<ReadingKey, Reading>>,
}

impl UnitCheck {
    pub(super) fn new(shape: &Shape, head: &Head, binding: &Binding) -> UnitCheck {
        let question =
            |(index, field)| Some((index, UnitQuestion::new(shape, head, binding, field)?));
        let questions = binding.fields.iter().enumerate().filter_map(question).collect();
        UnitCheck { questions, readings: RefCell::default() }
    }

    /// Checks that the unit in an amount's display format or heading matches the unit that the
    /// record would have. A group heading and a remark beside the headings count as the column's
    /// heading. `field_text` returns the value of another field in the same row.
    ///
    /// Returns the record's unit, or `None` if the field takes no amounts from a column.
    pub(super) fn check(
        &self,
        binding: &Binding,
        field_index: usize,
        row: &Row,
        field_text: impl Fn(&str) -> Option<String>,
    ) -> Result<Option<RecordUnit>, Misread> {
        let field = &binding.fields[field_index];
        let Some(question) = self.questions.get(&field_index) else { return Ok(None) };
        let Some(record) = RecordUnit::of(&field.name, field_text) else { return Ok(None) };
        let has_mark = binding.mapping.stated_units;
        if has_mark && question.is_required && field.scale().is_none() {
            return Err(question.unanswered(&row.cells[field.columns()[0]]));
        }
        let stated_scale = field.scale().filter(|_| has_mark);
        let mut readings = self.readings.borrow_mut();
        if readings.len() >= MAX_READINGS {
            readings.clear();
        }
        for &column in field.columns() {
            let read = || match stated_scale {
                Some(_) if binding.mapping.is_harmless(&field.column) => Reading::default(),
                _ => record.read_headings(&field.name, &field.column, binding.captions(column)),
            };
            let reading =
                readings.entry((field_index, column, record.code.clone())).or_insert_with(read);
            check_cell(field, &record, reading, &row.cells[column], stated_scale)?;
        }
        Ok(Some(record))
    }
}

fn check_cell(
    field: &BoundField,
    record: &RecordUnit,
    reading: &Reading,
    cell: &Cell,
    stated_scale: Option<i8>,
) -> Result<(), Misread> {
    let remedy = || Remedy::new("fields", &[&field.name]);
    let heading_unit = reading.unit.as_deref();
    // The format of a sum of money usually shows a national sign, which is no multiplier.
    let unknown_format = shown_symbol(cell).filter(|it| {
        !record.is_money
            && it.contains(char::is_alphabetic)
            && record.of_symbol(it).is_none()
            && !record.is_spelt(it)
    });
    if field.scale().is_none()
        && let Some(doubt) = reading.doubt.clone().or(unknown_format.map(doubt_about))
    {
        let unit = record.code.as_deref().unwrap_or("the record's unit");
        let place = if reading.doubt.is_some() { "heading" } else { "display format" };
        let reason = format!("has a {place} {doubt}");
        // The examples include the conversion of a known unit, as in `Weight k tons`.
        let plain = heading_unit.and_then(|it| scale(it, unit)).unwrap_or(0);
        let counted = heading_unit.filter(|_| plain != 0).unwrap_or(unit);
        let thousands = plain + 3;
        let millions = plain + 6;
        let hint = format!(
            "set `scale` in the mapping to the power of ten that converts the numbers to {unit}: \
             {plain} if they are in {counted}, {thousands} for thousands of {counted}, or {millions} for \
             millions. If no power of ten fits, as for pounds or another currency, convert the column \
             and correct its {place}"
        );
        return Err(misread(reason, hint).with_code(UNKNOWN_UNIT).with_remedy(remedy()));
    }
    let Some(record_unit) = record.code.as_deref() else { return Ok(()) };
    let is_money = record.is_money;
    let check_unit = |unit_description: &str, unit: &str, alternative_remedy: &str| match scale(
        unit,
        record_unit,
    ) {
        Some(scale) if scale == field.scale().unwrap_or(0) => Ok(()),
        scale => {
            let remedy = scale.map_or(
                "convert the amount and correct its heading or format".into(),
                |exponent| format!("set `scale = {exponent}` in the mapping"),
            );
            Err(misread(
                format!("is {unit_description}, but would be read in {record_unit}"),
                format!("{remedy}, or {alternative_remedy}"),
            ))
        }
    };
    if let Some(symbol) = shown_symbol(cell) {
        // Do not treat `CFA` as a currency code: it can mean XAF or XOF.
        let is_currency_code = is_money
            && symbol.len() == 3
            && symbol.bytes().all(|it| it.is_ascii_uppercase())
            && symbol != "CFA";
        // Skip `check_unit` if the cell already displays the record's currency. A `scale` in the
        // mapping is then a multiplier, such as thousands, which `check_unit` would mistake for a
        // wrong unit conversion.
        if let Some(unit) = code_for_symbol(symbol)
            .or(is_currency_code.then_some(symbol))
            .filter(|it| !is_money || *it != record_unit)
        {
            return check_unit(&format!("shown in {symbol}"), unit, "correct the cell's format");
        }
    }
    if let Some(given) = stated_scale {
        return stated::check(field, record, reading, given);
    }
    // With `scale = 0`, an older mapping says that the heading's unit must be ignored.
    let Some(unit) = heading_unit.filter(|_| field.scale() != Some(0)) else { return Ok(()) };
    // The `scale` includes any multiplier, as in the Spanish `(miles USD)`, "thousands of USD".
    if (reading.doubt.is_some() || is_money) && scale(unit, record_unit).is_some() {
        return Ok(());
    }
    if let (Some(needed), Some(given)) = (scale(unit, record_unit), field.scale())
        && needed != given
    {
        let reason = format!("is in {unit} by its heading, but the mapping has `scale = {given}`");
        let hint = format!(
            "set `scale = {needed}` in the mapping. If the numbers are thousands or millions, say so \
             in the heading, for example with `(x 1000)`"
        );
        return Err(misread(reason, hint).with_remedy(remedy()));
    }
    check_unit(
        &format!("in {unit} by its heading"),
        unit,
        "set `scale = 0` if the heading is wrong",
    )
    .map_err(|it| it.with_remedy(remedy()))
}
