//! Finds mentions of a person or a firm in any field of a document.

use std::sync::Arc;

use precinto_protocol::{aeo::Scheme, hash::Hash};
use precinto_records::{
    equivalent_identifier,
    spelling::{allows_match_inside_word, fold},
};
use serde_json::Value;

use super::{NameIndex, OperatorDetails};
use crate::Firm;

/// Minimum length of an identifier that is searched for within a text. A shorter one would match
/// parts of many unrelated numbers.
const MIN_IDENTIFIER_CHARS: usize = 6;

/// Returns the lookup tag of a normalized identifier.
type Tagger = Arc<dyn Fn(Scheme, &str) -> Hash + Send + Sync>;

/// A query for a person or a firm. A document matches if it contains all words of the name,
/// contains any of the identifiers, or names one of the firms as an operator.
#[derive(Clone)]
pub struct Mention {
    words: Vec<String>,
    identifiers: Vec<String>,
    firms: Option<Firms>,
}

/// The tags of the requested firms, and of other firms with the same name.
#[derive(Clone)]
struct Firms {
    requested: Firm,
    namesakes: Firm,
    tag: Tagger,
}

impl NameIndex {
    /// Returns the records with a legal or trading name that has all words of a query.
    pub(crate) fn mentioned_records<'a>(
        &'a self,
        query: &'a Mention,
    ) -> impl Iterator<Item = &'a OperatorDetails> {
        let phrase = query.words.concat();
        let has_words = move |name: &str| {
            !phrase.is_empty()
                && (query.words.iter().all(|it| has_word(name, it)) || has_phrase(name, &phrase))
        };
        self.names
            .iter()
            .flatten()
            .filter(move |it| has_words(&it.spelling.folded))
            .map(|it| &*it.record)
    }
}

impl Mention {
    /// Creates the query from a text and normalized identifiers; `None` if it has neither a word
    /// nor an identifier.
    pub fn new(text: &str, operators: &[(Scheme, String)]) -> Option<Mention> {
        let words: Vec<String> = fold(text).split_whitespace().map(String::from).collect();
        let identifiers: Vec<String> = operators.iter().flat_map(searchable_spellings).collect();
        let is_empty = words.is_empty() && identifiers.is_empty();
        (!is_empty).then_some(Mention { words, identifiers, firms: None })
    }

    /// Adds firms to the query, and excludes the `aeo` records of `namesakes` from matching by
    /// name.
    ///
    /// A firm's authorization number matches only in an operator's identifier field, because other
    /// fields contain similar numbers.
    pub fn with_firms(mut self, firms: &[Firm], namesakes: &[Firm], tag: Tagger) -> Mention {
        let identifiers = firms.iter().flat_map(|it| &it.identifiers);
        self.identifiers
            .extend(identifiers.filter(|it| it.0 != Scheme::Aeo).flat_map(searchable_spellings));
        let merge_tags = |firms: &[Firm]| {
            let mut merged = Firm::default();
            merged.tags.extend(firms.iter().flat_map(|it| &it.tags));
            merged
        };
        self.firms =
            Some(Firms { requested: merge_tags(firms), namesakes: merge_tags(namesakes), tag });
        self
    }

    /// Whether the text at a pointer is an identifier of one of the requested firms.
    fn identifies_firm(&self, document: &Value, pointer: &str, text: &str) -> bool {
        let check = || {
            let Firms { requested, tag, .. } =
                self.firms.as_ref().filter(|it| !it.requested.tags.is_empty())?;
            let scheme = &document.pointer(pointer.strip_suffix("/value")?)?["scheme"];
            let scheme: Scheme = scheme.as_str()?.parse().ok()?;
            Some(requested.has_identifier(scheme, &scheme.normalize_stored(text).ok()?, &**tag))
        };
        check() == Some(true)
    }

    /// Whether a document is the `aeo` record of a different firm with the same name.
    fn is_namesake_record(&self, document: &Value) -> bool {
        let Some(Firms { namesakes, tag, .. }) = &self.firms else { return false };
        let is_namesake = |scheme: Option<Scheme>, text: &Value| {
            let identifier = scheme
                .zip(text.as_str())
                .and_then(|(scheme, text)| Some((scheme, scheme.normalize_stored(text).ok()?)));
            identifier
                .is_some_and(|(scheme, value)| namesakes.has_identifier(scheme, &value, &**tag))
        };
        let mut identifiers = document["identifiers"].as_array().into_iter().flatten();
        document["names"].is_array()
            && (is_namesake(Some(Scheme::Aeo), &document["number"])
                || identifiers.any(|entry| {
                    is_namesake(
                        entry["scheme"].as_str().and_then(|it| it.parse().ok()),
                        &entry["value"],
                    )
                }))
    }

    /// Returns the JSON pointers of the matching fields. The list is empty if the document does not
    /// match the query.
    pub fn matching_pointers(&self, document: &Value) -> Vec<String> {
        let mut word_matches = Vec::new();
        let mut pointers = Vec::new();
        let may_match_name = !self.is_namesake_record(document);
        let phrase = self.words.concat();
        let mut is_word_found = vec![false; self.words.len()];
        visit_strings(document, &mut String::new(), &mut |pointer, text| {
            let identifies_firm = self.identifies_firm(document, pointer, text);
            let text = fold(text);
            let mut has_any_word = false;
            for (word, is_found) in self.words.iter().zip(&mut is_word_found) {
                let is_in_field = has_word(&text, word);
                *is_found |= is_in_field;
                has_any_word |= is_in_field;
            }
            if identifies_firm
                || self.identifiers.iter().any(|it| has_identifier(&text, it))
                || (may_match_name && has_phrase(&text, &phrase))
            {
                pointers.push(pointer.to_owned());
            } else if has_any_word {
                word_matches.push(pointer.to_owned());
            }
        });
        if may_match_name && is_word_found.iter().all(|it| *it) {
            pointers.extend(word_matches);
        }
        pointers
    }
}

/// Returns an identifier and its equivalent TIN or tax number, normalized for [`has_identifier`].
fn searchable_spellings(identifier: &(Scheme, String)) -> Vec<String> {
    let equivalent = equivalent_identifier(identifier.0, &identifier.1);
    [identifier].into_iter().chain(&equivalent).map(|it| fold(&it.1).replace(' ', "")).collect()
}

fn has_word(text: &str, word: &str) -> bool {
    match word.starts_with(allows_match_inside_word) {
        true => text.contains(word),
        false => text.split(' ').any(|it| it == word),
    }
}

/// Whether consecutive words of a normalized text form `phrase` when joined. For example,
/// `sba 1234` matches `sba1234`.
fn has_phrase(text: &str, phrase: &str) -> bool {
    let phrase_starts_at = |start: usize| {
        // The part of the phrase that is still unmatched; `None` after a mismatch. The scan stops
        // at a mismatch or at the end of the phrase, and `rest` then shows which it was.
        let mut rest = Some(phrase);
        text[start..].split(' ').any(|word| {
            rest = rest.and_then(|it| it.strip_prefix(word));
            rest.is_none_or(str::is_empty)
        }) && rest.is_some()
    };
    !phrase.is_empty()
        && [0].into_iter().chain(text.match_indices(' ').map(|it| it.0 + 1)).any(phrase_starts_at)
}

/// Whether a normalized text contains an identifier, ignoring punctuation. A match inside a longer
/// number does not count. An identifier shorter than [`MIN_IDENTIFIER_CHARS`] must be the whole
/// text.
fn has_identifier(text: &str, identifier: &str) -> bool {
    let joined = text.replace(' ', "");
    if identifier.len() < MIN_IDENTIFIER_CHARS || !joined.contains(identifier) {
        return joined == identifier;
    }
    let is_boundary = |index: usize| {
        let mut word_ends = text.split(' ').scan(0, |end, word| {
            *end += word.len();
            Some(*end)
        });
        let is_digit = |index: usize| joined.as_bytes().get(index).is_some_and(u8::is_ascii_digit);
        index == 0 || !(is_digit(index - 1) && is_digit(index)) || word_ends.any(|it| it == index)
    };
    joined
        .match_indices(identifier)
        .any(|(index, it)| is_boundary(index) && is_boundary(index + it.len()))
}

/// Calls `visit` with the JSON pointer and the text of every string in `value`.
fn visit_strings(value: &Value, pointer: &mut String, visit: &mut impl FnMut(&str, &str)) {
    let mut enter = |name: &str, value: &Value| {
        let length = pointer.len();
        pointer.extend(["/", name]);
        visit_strings(value, pointer, visit);
        pointer.truncate(length);
    };
    match value {
        Value::Object(fields) => fields.iter().for_each(|(name, it)| enter(name, it)),
        Value::Array(items) => {
            items.iter().enumerate().for_each(|(index, it)| enter(&index.to_string(), it))
        }
        Value::String(text) => visit(pointer, text),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_name_or_an_identifier_is_found_in_any_field_and_spelling() {
        let document = json!({
            "operators": [{ "name": "Ana MÜLLER", "value": "UY214033020011" }, { "name": "深圳市华强公司" }],
            "note": "SBB5678 of O'Brien and Παπαδόπουλος, +598 2916 2141",
            "transport": { "plate": "SAB 1234" },
            "remarks": "Bananas of DUNS 27-182-8182 12 boxes, seal 93141592650",
        });
        let places = |text: &str, operators: &[(Scheme, &str)]| {
            let operators: Vec<_> = operators.iter().map(|it| (it.0, it.1.to_owned())).collect();
            Mention::new(text, &operators).unwrap().matching_pointers(&document).join(" ")
        };
        assert_eq!(places("muller, ana", &[]), "/operators/0/name");
        assert_eq!(places("华强", &[]), "/operators/1/name");
        assert_eq!(places("sab-1234", &[]), "/transport/plate");
        assert_eq!(places("SAB1234", &[]), "/transport/plate");
        assert_eq!(places("SAB123", &[]), "");
        for text in ["SBB 5678", "OBrien", "ΠΑΠΑΔΟΠΟΥΛΟΣ", "+59829162141"] {
            assert_eq!(places(text, &[]), "/note", "{text}");
        }
        assert_eq!(places("Ana Meier", &[]), "");
        assert_eq!(places("Meier", &[(Scheme::UyRut, "214033020011")]), "/operators/0/value");
        assert_eq!(places("", &[(Scheme::Duns, "271828182")]), "/remarks");
        assert_eq!(places("", &[(Scheme::Duns, "314159265")]), "");
        assert!(Mention::new(" - ", &[]).is_none());
    }
}
