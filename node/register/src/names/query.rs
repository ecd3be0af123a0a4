//! Grades the match between a typed name and a recorded name.
//!
//! In a [`Spelling`], `folded` has all words of the normalized name, `form` is the legal form (such
//! as S.A.), and `core` has the words without the legal form.

use precinto_records::spelling::{Spelling, allows_match_inside_word};
use serde_json::Value;

use super::{
    current_names,
    overlap::{MAX_WORDS, overlap},
};

/// The quality of a match, best first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Grade {
    /// The text equals the legal name, ignoring case, accents, punctuation and the spelling of the
    /// legal form.
    Same,
    /// Each typed word is a prefix of a word in a legal or trading name.
    Words,
    /// A looser match: the legal form differs or is missing, a word is abbreviated, there are up to
    /// two typing errors, or only the leading words match.
    Similar,
}

/// A name that a user typed, normalized for searching.
#[derive(Debug)]
pub struct NameQuery {
    pub(super) spelling: Spelling,
    letters: Vec<char>,
}

impl NameQuery {
    /// Normalizes the text that a user typed.
    pub fn new(text: &str) -> NameQuery {
        let spelling = Spelling::of(text);
        NameQuery { letters: spelling.letters(), spelling }
    }

    /// Returns the best match among the legal and trading names of an `aeo` document.
    pub fn grade_document(&self, document: &Value) -> Option<Grade> {
        let names = current_names(document);
        names
            .filter_map(|(name, is_legal_name)| self.grade(&Spelling::of(name), is_legal_name))
            .min()
    }

    fn grade(&self, name: &Spelling, is_legal_name: bool) -> Option<Grade> {
        self.grade_words(name, is_legal_name).or_else(|| {
            (self.is_misspelt(name) || overlap(&self.spelling, name).is_some())
                .then_some(Grade::Similar)
        })
    }

    /// Whether the query is consistent with the name of a company that an identifier has already
    /// matched. The query must be a spelling of the name without a conflicting legal form, or the
    /// whole name followed by an address or a remark.
    pub(super) fn confirms(&self, name: &Spelling) -> bool {
        let Spelling { folded, form, .. } = &self.spelling;
        let name_ends_at = |offset: usize| {
            let start = Spelling::of(&folded[..offset]);
            start.core == name.core && start.form == name.form
        };
        let has_other_form = form.is_some() && name.form.is_some() && *form != name.form;
        (!has_other_form && (self.grade_words(name, true).is_some() || self.is_misspelt(name)))
            || folded.match_indices(' ').take(2 * MAX_WORDS).any(|(offset, _)| name_ends_at(offset))
    }

    /// Grades the match by whole words and their prefixes, without allowing for typing errors.
    pub(super) fn grade_words(&self, name: &Spelling, is_legal_name: bool) -> Option<Grade> {
        let Spelling { folded, core, form } = &self.spelling;
        if core.is_empty() {
            None
        } else if is_legal_name && *core == name.core && *form == name.form {
            Some(Grade::Same)
        } else if *core == name.core && form.is_some() && *form != name.form {
            Some(Grade::Similar)
        } else if has_words(&name.folded, folded) {
            Some(Grade::Words)
        } else if has_words(&name.core, core) {
            Some(if form.is_none() || *form == name.form { Grade::Words } else { Grade::Similar })
        } else {
            None
        }
    }

    /// Whether the query matches `name` within the allowed number of typing errors, including none.
    pub(super) fn is_misspelt(&self, name: &Spelling) -> bool {
        let letters = name.letters();
        let max_errors = self.max_typing_errors();
        let text = |letters: &[char]| letters.iter().collect::<String>();
        !self.letters.is_empty()
            && letters.len().abs_diff(self.letters.len()) <= max_errors
            && strsim::osa_distance(&text(&letters), &text(&self.letters)) <= max_errors
    }

    /// Returns the number of typing errors that a similar name may have.
    pub(super) fn max_typing_errors(&self) -> usize {
        match self.letters.len() {
            ..5 => 0,
            5..12 => 1,
            _ => 2,
        }
    }
}

/// Whether each word of `typed` is a prefix of a word in `name`. In some writing systems, a typed
/// word may match anywhere inside a word (see [`allows_match_inside_word`]).
fn has_words(name: &str, typed: &str) -> bool {
    typed.split(' ').all(|word| {
        name.contains(word)
            && (word.starts_with(allows_match_inside_word)
                || name.split(' ').any(|it| it.starts_with(word)))
    })
}
