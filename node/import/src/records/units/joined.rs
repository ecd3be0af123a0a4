//! Finds the words of a heading that has no spaces, such as `NetWeightLbs` or `pesonetotn`.

use super::{OPENING_BRACKETS, code_for_symbol};
use crate::{currency, records::declarations};

/// Whether a capital at `index` begins a word. A single letter is no word, so `mL`, `kEUR` and
/// `KGs` stay whole.
fn begins_word(characters: &[char], index: usize) -> bool {
    let [.., second_last, last] = characters[..index] else { return false };
    let next_two = characters.get(index + 1..index + 3);
    let precedes_lower_case = next_two.is_some_and(|it| it.iter().all(|it| it.is_lowercase()));
    characters[index].is_uppercase()
        && second_last.is_alphabetic()
        && (last.is_lowercase() || last.is_uppercase() && precedes_lower_case)
}

/// Puts a space before each capital that begins a word. The text in brackets stays as it is.
pub(super) fn separate_words(heading: &str) -> String {
    let (name, brackets) =
        heading.split_at(heading.find(OPENING_BRACKETS).unwrap_or(heading.len()));
    let characters: Vec<char> = name.chars().collect();
    let mut separated = String::new();
    for (index, character) in characters.iter().enumerate() {
        separated.extend(begins_word(&characters, index).then_some(' '));
        separated.push(*character);
    }
    separated + brackets
}

/// Whether `symbol` is a word of its own after `name`, and not an ending as in `cartons`.
fn is_separate(name: &str, symbol: &str) -> bool {
    // Chinese has no spaces, so its symbols follow any name.
    symbol.starts_with(|it| matches!(it, '\u{4e00}'..='\u{9fff}'))
        || declarations::field(name).is_some()
        || name.len() > 3 && symbol.len() > 1 && declarations::is_part_of_heading(name)
}

/// Returns the unit or the currency whose symbol ends a longer word.
pub(super) fn unit_at_end(word: &str) -> Option<&'static str> {
    let word = word.to_lowercase();
    // A known heading, such as `valeur`, may end with a symbol by chance.
    if declarations::field(&word).is_some() {
        return None;
    }
    word.char_indices().skip(1).find_map(|(at, _)| {
        let (name, symbol) = word.split_at(at);
        let code = code_for_symbol(symbol).or_else(|| currency::find_code(symbol))?;
        is_separate(name, symbol).then_some(code)
    })
}
