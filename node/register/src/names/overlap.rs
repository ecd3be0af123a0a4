//! Matches a name against a text that shares its leading words. The text may add an address or a
//! remark, omit words, or have a translated or misspelt word.

use super::spelling::{Spelling, written_out};

/// Maximum number of leading words that are compared. Later words are usually an address.
pub(super) const MAX_WORDS: usize = 16;

/// Minimum length of a word in which a typing error is tolerated.
const MIN_TYPO_LENGTH: usize = 5;

/// Minimum length of a word that may be an abbreviation of another.
const MIN_ABBREVIATION_LENGTH: usize = 3;

/// Connecting words, which a text may omit.
const CONNECTORS: [&str; 13] =
    ["and", "co", "da", "de", "del", "do", "e", "et", "la", "of", "the", "ve", "y"];

fn is_misspelt(typed: &str, word: &str) -> bool {
    typed == word
        || (typed.len().min(word.len()) >= MIN_TYPO_LENGTH
            && typed.len().abs_diff(word.len()) <= 1
            && strsim::osa_distance(typed, word) <= 1)
}

/// Matches the first word of `typed` with the first word of `name`, allowing for missing spaces on
/// either side. Returns the number of words consumed from each.
fn first_word(typed: &[&str], name: &[&str]) -> Option<(usize, usize)> {
    let is_joined = |whole: &str, parts: &[&str]| {
        let rest =
            |count| parts.get(..count)?.iter().try_fold(whole, |rest, it| rest.strip_prefix(*it));
        (2..=3).find(|count| rest(*count) == Some(""))
    };
    let one = typed.first()?;
    let other = name.first()?;
    let joined = is_joined(one, name)
        .map(|it| (1, it))
        .or_else(|| is_joined(other, typed).map(|it| (it, 1)));
    joined.or_else(|| is_misspelt(written_out(one), written_out(other)).then_some((1, 1)))
}

/// Scores the words that a text shares with a name; higher is better. Returns `None` unless one of
/// these conditions holds:
///
/// * The text begins with the name's first word, and has its second word and about half of the
///   rest. The first word alone is not enough, because it may be a city.
/// * The name has two or more words, and all appear in the text after other words, such as
///   `to the order of`.
pub(super) fn overlap(typed: &Spelling, name: &Spelling) -> Option<usize> {
    let typed: Vec<&str> = typed.core.split(' ').take(MAX_WORDS).collect();
    let name: Vec<&str> = name.core.split(' ').take(MAX_WORDS).collect();
    (0..typed.len()).find_map(|start| {
        let (used, matched) = first_word(&typed[start..], &name)?;
        let rest = &typed[start + used..];
        let words = &name[matched..];
        let is_cut = |short: &str, long: &str| {
            short.len() >= MIN_ABBREVIATION_LENGTH && long.starts_with(short)
        };
        let is_typed = |at: usize| {
            (0..rest.len()).any(|from| first_word(&rest[from..], &words[at..]).is_some())
                || rest.iter().any(|it| {
                    is_cut(it, words[at])
                        || is_cut(words[at], it)
                        || (at > 0 && it.ends_with(words[at]))
                })
        };
        let counted = (0..words.len()).filter(|at| !CONNECTORS.contains(&words[*at]));
        let counted: Vec<bool> = counted.map(is_typed).collect();
        let all = counted.len();
        let shared = counted.iter().filter(|it| **it).count();
        let fits = match start {
            0 => counted.first() != Some(&false) && (shared * 2 >= all || shared >= 2),
            _ => shared == all && matched + all >= 2,
        };
        fits.then(|| 2 * (matched + shared) + usize::from(shared == all))
    })
}
