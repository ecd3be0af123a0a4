//! Detects an amount's unit or currency from its column heading or its cell's display format.

mod joined;
mod unbracketed;

use std::{cell::RefCell, collections::BTreeMap};

use precinto_tabular::{Cell, Misread, Remedy, Row, fold};

use self::{
    joined::{separate_words, unit_at_end},
    unbracketed::{Amount, doubtful_words, is_plural},
};
use super::declarations;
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

/// Splits the heading of a mass into its name and the power of ten that converts its unit to
/// kilograms. The power is `None` unless a metric symbol alone states the unit.
pub(super) fn split_mass_unit(heading: &str) -> (&str, Option<i8>) {
    if heading.len() > MAX_HEADING_BYTES {
        return (heading, None);
    }
    let Heading { name, bracketed, last_word } = Heading::with_unbracketed_units(heading);
    let to_kilograms = |symbol| scale(code_for_symbol(symbol)?, "KGM");
    let words: Vec<&str> = bracketed.into_iter().flat_map(words).collect();
    match (&words[..], last_word) {
        ([symbol], None) => (name, to_kilograms(*symbol)),
        ([], Some(symbol)) if to_kilograms(symbol).is_some() => {
            (heading.rsplit_once(symbol).map_or(name, |it| it.0), to_kilograms(symbol))
        }
        _ => (name, None),
    }
}

/// The meaning of a column's headings for an amount in a given unit.
struct Reading {
    /// The unit or the currency that the headings state.
    unit: Option<String>,
    /// The reason why the headings might state something else, such as an unknown word.
    doubt: Option<String>,
}

/// Describes an unknown word that has the place of a unit.
fn doubt_about(word: &str) -> String {
    // The format `{:?}` would escape the vowel signs of scripts such as Thai.
    let word = word.replace(char::is_control, " ");
    format!("in which \"{word}\" may be a unit or a multiplier")
}

/// The unit or the currency in which a record states an amount.
struct RecordUnit {
    /// The code, unless the row states none.
    code: Option<String>,
    is_money: bool,
    /// Whether the field has a fixed unit, so that neither the mapping nor the row states one.
    is_fixed: bool,
}

impl RecordUnit {
    /// Returns the unit of a field, or `None` if the field is no mass, quantity or sum of money.
    fn of(field: &str, field_text: impl Fn(&str) -> Option<String>) -> Option<RecordUnit> {
        // The value that a control found has the unit of the declared value.
        let found = field.strip_suffix("/found").map(|it| it.replace("/checked/", "/"));
        let name = found.as_deref().unwrap_or(field);
        if name.ends_with("mass") || name.ends_with("weight") {
            return Some(RecordUnit { code: Some("KGM".into()), is_money: false, is_fixed: true });
        }
        let is_found_amount =
            found.is_some() && (name.ends_with("/quantity") || name.ends_with("/value"));
        let parent = name.strip_suffix("/amount").or(is_found_amount.then_some(name))?;
        let is_money = !parent.ends_with("quantity");
        let code = field_text(&format!("{parent}/{}", if is_money { "currency" } else { "unit" }));
        Some(RecordUnit { code: code.map(|it| it.to_uppercase()), is_money, is_fixed: false })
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
            return Reading { unit: None, doubt: Some(doubt) };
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
        let is_assumed = amount == Amount::InStatedUnit && self.is_fixed && unit.is_none();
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
        Reading { unit: unit.map(Into::into), doubt: unknown.map(doubt_about) }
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
#[derive(Default)]
pub(super) struct UnitCheck {
    readings: RefCell<BTreeMap<ReadingKey, Reading>>,
}

impl UnitCheck {
    /// Checks that the unit in an amount's display format or heading matches the unit that the
    /// record would have. A group heading and a remark beside the headings count as the column's
    /// heading. `field_text` returns the value of another field in the same row.
    pub(super) fn check(
        &self,
        binding: &Binding,
        field_index: usize,
        row: &Row,
        field_text: impl Fn(&str) -> Option<String>,
    ) -> Result<(), Misread> {
        let field = &binding.fields[field_index];
        let Some(record) = RecordUnit::of(&field.name, field_text) else { return Ok(()) };
        let mut readings = self.readings.borrow_mut();
        if readings.len() >= MAX_READINGS {
            readings.clear();
        }
        field.columns().iter().try_for_each(|&column| {
            let key = (field_index, column, record.code.clone());
            let read =
                || record.read_headings(&field.name, &field.column, binding.captions(column));
            check_cell(field, &record, readings.entry(key).or_insert_with(read), &row.cells[column])
        })
    }
}

fn check_cell(
    field: &BoundField,
    record: &RecordUnit,
    reading: &Reading,
    cell: &Cell,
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
        return Err(misread(reason, hint).with_code("unknown-unit").with_remedy(remedy()));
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
    // With `scale = 0`, the mapping states that the heading's unit must be ignored.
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
