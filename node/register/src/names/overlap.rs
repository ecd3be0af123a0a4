//! Matches a name against a text that shares its leading words. The text may add an address or a
//! remark, omit words, or have a translated or misspelt word.

use precinto_records::spelling::{Spelling, expand_abbreviation};

/// Maximum number of leading words that are compared. Later words are usually an address.
pub(super) const MAX_WORDS: usize = 16;

/// A typing error is tolerated only in words of at least this length.
const MIN_TYPO_LENGTH: usize = 5;

/// Minimum length of a word that may be an abbreviation of another.
const MIN_ABBREVIATION_LENGTH: usize = 3;

/// Connecting words, which a text may omit.
const CONNECTORS: [&str; 13] =
    ["and", "co", "da", "de", "del", "do", "e", "et", "la", "of", "the", "ve", "y"];

fn matches_within_one_typo(typed: &str, word: &str) -> bool {
    typed == word
        || (typed.len().min(word.len()) >= MIN_TYPO_LENGTH
            && typed.len().abs_diff(word.len()) <= 1
            && strsim::osa_distance(typed, word) <= 1)
}

/// Matches the first word of `typed` with the first word of `name`, allowing for missing spaces on
/// either side. Returns the number of words consumed from each.
fn match_first_word(typed: &[&str], name: &[&str]) -> Option<(usize, usize)> {
    let joined_word_count = |joined_word: &str, parts: &[&str]| {
        let rest = |count| {
            parts.get(..count)?.iter().try_fold(joined_word, |rest, it| rest.strip_prefix(*it))
        };
        (2..=3).find(|count| rest(*count) == Some(""))
    };
    let typed_word = typed.first()?;
    let name_word = name.first()?;
    let joined = joined_word_count(typed_word, name)
        .map(|it| (1, it))
        .or_else(|| joined_word_count(name_word, typed).map(|it| (it, 1)));
    joined.or_else(|| {
        matches_within_one_typo(expand_abbreviation(typed_word), expand_abbreviation(name_word))
            .then_some((1, 1))
    })
}

/// Scores the words that a user's text, `typed`, shares with a name; higher is better. Legal forms
/// are not compared. Returns `None` unless one of these conditions holds:
///
/// * The text begins with the name's first word, and has its second word and about half of the
///   rest. The first word alone is not enough, because it may be a city.
/// * The name has two or more words, and all appear in the text after other words, such as
///   `to the order of`.
pub(super) fn overlap(typed: &Spelling, name: &Spelling) -> Option<usize> {
    let typed: Vec<&str> = typed.core.split(' ').take(MAX_WORDS).collect();
    let name: Vec<&str> = name.core.split(' ').take(MAX_WORDS).collect();
    (0..typed.len()).find_map(|start| {
        let (typed_words_used, name_words_used) = match_first_word(&typed[start..], &name)?;
        let typed_rest = &typed[start + typed_words_used..];
        let name_rest = &name[name_words_used..];
        let is_abbreviation = |short: &str, long: &str| {
            short.len() >= MIN_ABBREVIATION_LENGTH && long.starts_with(short)
        };
        let appears_in_text = |index: usize| {
            (0..typed_rest.len())
                .any(|from| match_first_word(&typed_rest[from..], &name_rest[index..]).is_some())
                || typed_rest.iter().any(|typed_word| {
                    is_abbreviation(typed_word, name_rest[index])
                        || is_abbreviation(name_rest[index], typed_word)
                        || (index > 0 && typed_word.ends_with(name_rest[index]))
                })
        };
        let significant_indexes =
            (0..name_rest.len()).filter(|index| !CONNECTORS.contains(&name_rest[*index]));
        let word_matches: Vec<bool> = significant_indexes.map(appears_in_text).collect();
        let word_count = word_matches.len();
        let shared_count = word_matches.iter().filter(|it| **it).count();
        let is_match = match start {
            0 => {
                word_matches.first() != Some(&false)
                    && (shared_count * 2 >= word_count || shared_count >= 2)
            }
            _ => shared_count == word_count && name_words_used + word_count >= 2,
        };
        is_match
            .then(|| 2 * (name_words_used + shared_count) + usize::from(shared_count == word_count))
    })
}
