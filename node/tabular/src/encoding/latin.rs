//! Chooses among the encodings of the Latin alphabet, by how plausible the decoded words are.
//!
//! The general detector, `chardetng`, knows neither Mac nor DOS encodings, and needs more text than
//! a column of names provides.

use std::collections::BTreeSet;

use encoding_rs::{MACINTOSH, WINDOWS_1250, WINDOWS_1252, WINDOWS_1258};

use super::Charset;

const MAX_WORDS: usize = 2000;
const MAX_WORD_BYTES: usize = 40;

const PORTUGUESE: &str = "áàâãçéêíóôõúü";
const FRENCH: &str = "àâçéèêëîïôùûüœ";
const ESTONIAN: &str = "äõöüšž";
/// The non-ASCII letters of each language, with the most usual languages first.
const ALPHABETS: [&str; 17] = [
    "áéíñóúü",
    PORTUGUESE,
    FRENCH,
    "äöüßé",
    "áéíóöőúüű",
    "ąćęłńóśźż",
    "áäčďéěíĺľňóôŕřšťúůýž",
    "àçèéìíïòóùú",
    "åäæéöø",
    "čćđšž",
    "ăâîşţ",
    "âçğıiöşü",
    "áæðéíóöøúýþ",
    "éèëïöüÿ",
    "ąčęėįšųūž",
    "āčēģīķļņšūž",
    ESTONIAN,
];

/// A sample of the words that have non-ASCII bytes.
#[derive(Default)]
pub(super) struct Words {
    words: BTreeSet<Vec<u8>>,
    current: Vec<u8>,
}

/// The plausibility of the sampled words in one encoding. Scores are compared field by field.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Score {
    /// Number of words that are plausible in any language.
    plausible_words: usize,
    /// Number of words that fit the best-matching language.
    same_language_words: usize,
    /// The rank of the best-matching language. A more common language has a higher rank.
    language_rank: usize,
}

impl Words {
    pub(super) fn feed(&mut self, byte: u8) {
        if byte.is_ascii() && !byte.is_ascii_alphabetic() {
            if !self.current.is_ascii() && self.words.len() < MAX_WORDS {
                self.words.insert(self.current.clone());
            }
            self.current.clear();
        } else if self.current.len() < MAX_WORD_BYTES {
            self.current.push(byte);
        }
    }

    /// Returns the detector's `guess`, unless another encoding gives more plausible words.
    pub(super) fn refine_guess(mut self, guess: Charset) -> Charset {
        self.feed(b' ');
        // Keep the guess if the text is not in the Latin alphabet: such text has long or frequent
        // runs of non-ASCII bytes. Also keep it for Vietnamese, which uses combining accents.
        let runs = || self.words.iter().flat_map(|it| it.split(u8::is_ascii)).map(<[u8]>::len);
        let non_ascii_bytes = runs().sum::<usize>();
        let isolated_bytes = runs().filter(|it| *it == 1).count();
        let total_bytes: usize = self.words.iter().map(Vec::len).sum();
        if non_ascii_bytes * 5 > total_bytes * 2
            || isolated_bytes * 3 < non_ascii_bytes
            || guess == Charset::Web(WINDOWS_1258)
        {
            return guess;
        }
        self.words.retain(|it| it.iter().any(u8::is_ascii));
        let word_count = self.words.len();
        let plausible_words_in_guess = self.score(guess, true).plausible_words;
        let central_european = Charset::Web(WINDOWS_1250);
        let candidates = [
            Charset::Web(WINDOWS_1252),
            central_european,
            Charset::Dos850,
            Charset::Web(MACINTOSH),
            Charset::Dos852,
        ];
        // Reverse the list, so that the earlier candidate wins if two scores are equal:
        // `max_by_key` returns the last maximum.
        let scored =
            candidates.into_iter().rev().map(|charset| (self.score(charset, false), charset));
        // Most Western words also look plausible in windows-1250. Therefore windows-1250 wins only
        // if all its plausible words fit one language.
        let better = scored.filter(|(score, charset)| {
            score.plausible_words > plausible_words_in_guess
                && score.plausible_words * 5 >= word_count * 4
                && (*charset != central_european
                    || score.same_language_words == score.plausible_words)
        });
        better.max_by_key(|(score, _)| *score).map_or(guess, |(_, charset)| charset)
    }

    /// Scores the words as decoded with `charset`. `is_guess` is true if the detector chose
    /// `charset`, which relaxes the check of capitals.
    fn score(&self, charset: Charset, is_guess: bool) -> Score {
        let words: Vec<String> = self.words.iter().map(|it| charset.decode(it)).collect();
        // Rule out Estonian if any word has an acute accent. Otherwise Hungarian text could pass as
        // Estonian, because windows-1252 decodes `ő` as the Estonian `õ`.
        let has_acute =
            words.iter().any(|it| it.to_lowercase().contains(['á', 'é', 'í', 'ó', 'ú']));
        let mut plausible_words = 0;
        let mut counts = [0; ALPHABETS.len()];
        for word in words.iter().filter(|it| is_well_formed(it, is_guess)) {
            let word = word.to_lowercase();
            let fits = ALPHABETS.map(|alphabet| {
                fits_language(&word, alphabet) && !(alphabet == ESTONIAN && has_acute)
            });
            plausible_words += usize::from(fits.contains(&true));
            counts.iter_mut().zip(fits).for_each(|(count, fits)| *count += usize::from(fits));
        }
        let (same_language_words, language_rank) =
            counts.into_iter().rev().zip(0..).max().unwrap_or_default();
        Score { plausible_words, same_language_words, language_rank }
    }
}

fn is_letter(character: char) -> bool {
    character.is_alphabetic() && !"ºªµ".contains(character)
}

/// Whether a word has capitals and punctuation in their usual places.
fn is_well_formed(word: &str, is_guess: bool) -> bool {
    let chars: Vec<char> = word.chars().collect();
    let mut non_ascii = chars.iter().enumerate().filter(|(_, character)| !character.is_ascii());
    non_ascii.all(|(index, &character)| {
        let before = &chars[..index];
        let after = &chars[index + 1..];
        let has_no_letter = |side: &[char]| !side.iter().any(|it| is_letter(*it));
        match character {
            '’' | '´' | '·' | '…' | 'º' | 'ª' | '°' | '×' | 'ß' | '\u{a0}' | '\u{ad}' => {
                true
            }
            '–' | '—' => after.len() > 2 || !after.first().is_some_and(|it| it.is_lowercase()),
            '¿' | '¡' | '„' | 'µ' => has_no_letter(before),
            _ if !is_letter(character) => {
                "«»‘“”€£¥§©®™•²³½¼¾±".contains(character)
                    && (has_no_letter(before) || has_no_letter(after))
            }
            // For the detector's guess, accept these letters in either case. Some databases convert
            // only ASCII letters to upper case, as in `MUñOZ`.
            'À'..='ÿ' if is_guess => true,
            _ if character.is_uppercase() => !before.last().is_some_and(|it| it.is_lowercase()),
            _ => {
                let follows_capitals =
                    before.len() > 1 && before.iter().all(|it| it.is_uppercase());
                !follows_capitals && !after.first().is_some_and(|it| it.is_uppercase())
            }
        }
    })
}

/// Whether a word in lower case can belong to the language with this alphabet.
fn fits_language(word: &str, alphabet: &str) -> bool {
    let is_absent_or_in_group = |letter: char, groups: &[&str]| {
        !word.contains(letter) || groups.iter().any(|it| word.contains(it))
    };
    word.chars().all(|character| {
        character.is_ascii() || !is_letter(character) || alphabet.contains(character)
    }) && match alphabet {
        PORTUGUESE => is_absent_or_in_group('õ', &["õe"]),
        FRENCH => is_absent_or_in_group('û', &["oû", "ûr", "ûl", "ût", "ûc", "dû", "eû"]),
        ESTONIAN => !word.contains(['c', 'y', 'z']),
        _ => true,
    }
}
