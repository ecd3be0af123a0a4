//! Finds the words outside a heading's brackets that may be a unit or a multiplier.
//!
//! Most unknown words there are harmless, as in `Quantity seized`. Only a word's form and place can
//! single it out, because the import has no dictionary.

use super::code_for_symbol;
use crate::{
    draft::labels::Labels,
    records::declarations::{currency_of, is_part_of_heading},
};

/// The kind of amount in a column, and the source of its unit.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Amount {
    Money,
    /// The heading's brackets state the unit, so a plural names the goods: `Seized drugs (kg)`.
    InBracketedUnit,
    /// The mapping, the row or the heading's last word states the record's unit.
    InStatedUnit,
    /// The heading's last word states a unit that the record does not have.
    InOtherUnit,
    /// Nothing states the unit, and the field has a fixed one.
    InAssumedUnit,
}

/// Whether a word looks like a plural. A shorter word is usually an article, such as `las`.
pub(super) fn is_plural(word: &str) -> bool {
    word.len() > 3 && word.ends_with(['s', 'S']) && word.chars().all(char::is_alphabetic)
}

fn is_symbol(word: &str) -> bool {
    let is_currency = word.len() == 3 && !word.contains(char::is_lowercase);
    code_for_symbol(word).is_some() || is_currency && currency_of(word).is_some()
}

fn singular(word: &str) -> &str {
    word.trim_end_matches(['s', 'S'])
}

/// Returns the known unit that a word names, as in `Peso tonelada` and `Number of pairs`.
pub(super) fn unit_named(word: &str) -> Option<&'static str> {
    let labelled = || Labels::named("units")?.code(word);
    let code = code_for_symbol(&format!("{}s", singular(word))).or_else(labelled);
    // The word `items` usually means the goods, as in `Weight of items`.
    code.filter(|it| word.len() > 2 && *it != "NAR")
}

/// Whether a word belongs to a known heading, or marks a sum. An adjective may be a plural, as in
/// `Kilos netos`. A single letter begins many headings, but is a multiplier in `Weight k tons`.
fn is_known(word: &str) -> bool {
    word.len() > 1 && is_part_of_heading(word)
        || is_plural(word) && is_part_of_heading(singular(word))
        || word.eq_ignore_ascii_case("total")
}

/// Whether a word is a currency with one more character, such as `MUSD` and `$m`.
fn is_scaled_currency(word: &str) -> bool {
    let rests = [word.strip_prefix(|_| true), word.strip_suffix(|_| true)];
    let is_currency = |it: &str| matches!(&*it.to_uppercase(), "$" | "£" | "€" | "USD" | "EUR");
    !is_symbol(word) && rests.into_iter().flatten().any(is_currency)
}

/// Whether the word at `index` stands beside a symbol, as in `Value USD million` or `Peso mil kg`.
fn is_beside_symbol(words: &[&str], index: usize, amount: Amount) -> bool {
    // A currency at the end may be in lower case, as in `value_million_sar`.
    let is_last_currency = |at: usize| {
        amount == Amount::Money && at + 1 == words.len() && currency_of(words[at]).is_some()
    };
    let follows_symbol = index > 1 && is_symbol(words[index - 1]);
    let precedes_symbol =
        words.get(index + 1).is_some_and(|it| is_symbol(it) || is_last_currency(index + 1));
    let may_be_multiplier = match amount {
        // The column needs a `scale` anyway, which must allow for the word: `Thousand tonnes`.
        Amount::InOtherUnit => true,
        // The first word usually names the column, as in `Wert EUR`.
        Amount::Money => index > 0,
        // A longer word is usually a participle, as in `Quantity seized kg`.
        _ => index > 0 && words[index].len() <= 3,
    };
    follows_symbol || precedes_symbol && may_be_multiplier
}

/// Whether the word at `index` is a plural that does not seem to name the goods.
fn is_plural_unit(words: &[&str], index: usize, amount: Amount) -> bool {
    // The goods follow a short preposition, as in `Weight of seized drugs`.
    let follows_preposition = words[..index].iter().any(|it| it.len() <= 2);
    let has_place = match index.checked_sub(1).map(|it| words[it]) {
        // The first word names the goods in `Cigarettes seized`, but not in `Thousands of dollars`.
        None => {
            words.get(1).is_some_and(|it| it.len() <= 2)
                || words.last().is_some_and(|it| is_symbol(it))
        }
        // The word is an adjective in `Multas pagadas`.
        Some(previous) => previous.len() > 3 && !is_plural(previous),
    };
    is_plural(words[index])
        && !follows_preposition
        && amount != Amount::InBracketedUnit
        && (amount == Amount::InAssumedUnit || has_place)
}

/// Whether the word at `index` is a known symbol that states the unit, as in `LB_NET`. It does not
/// if the heading has the unit in its usual place, as `Gr. weight kg` has.
fn is_stating_symbol(words: &[&str], index: usize, amount: Amount) -> bool {
    let word = words[index];
    // A single letter is too often a part of a column's code.
    word.len() > 1
        && amount != Amount::InBracketedUnit
        && !words.last().is_some_and(|it| is_symbol(it))
        && if amount == Amount::Money { is_symbol(word) } else { code_for_symbol(word).is_some() }
}

/// Whether the word at `index` is two capitals that stand alone or among words in lower case, as in
/// `TM (Peso neto)` and `TM netas`.
fn is_abbreviated_unit(words: &[&str], index: usize, amount: Amount) -> bool {
    words[index].len() == 2
        && words[index].bytes().all(|it| it.is_ascii_uppercase())
        && (words.len() == 1 || words.iter().any(|it| it.contains(char::is_lowercase)))
        && !matches!(amount, Amount::Money | Amount::InBracketedUnit)
}

/// Returns those of a heading's words that may be a unit or a multiplier.
pub(super) fn doubtful_words<'a>(words: &[&'a str], amount: Amount) -> Vec<&'a str> {
    let is_doubtful = |index: &usize| {
        let word = words[*index];
        let has_place = is_beside_symbol(words, *index, amount)
            || is_plural_unit(words, *index, amount)
            || is_abbreviated_unit(words, *index, amount);
        word.contains("000")
            || word.contains("100")
            || is_stating_symbol(words, *index, amount)
            || unit_named(word).is_some()
            || is_scaled_currency(word)
            || has_place && word.contains(char::is_alphabetic) && !is_known(word)
    };
    (0..words.len()).filter(is_doubtful).map(|index| words[index]).collect()
}
