//! The prefix index of operators' names.

use std::collections::{BTreeMap, BTreeSet};

use icu_normalizer::DecomposingNormalizerBorrowed;
use precinto_protocol::records::Version;
use precinto_records::{Facts, RecordType};
use serde_json::Value;

use crate::node::{cursor::RecordKey, projection::Projection};

/// Number of entries up to which the words of a query are counted, to find the rarest one.
const SAMPLE: usize = 2_000;

/// The legal and trading names of all usable `aeo` records.
#[derive(Default)]
pub(super) struct NameIndex {
    /// The folded names of each record, one on each line, by serial number.
    records: BTreeMap<u64, (RecordKey, Box<str>)>,
    /// The first eight bytes of each word, with the serial number of its record.
    words: BTreeSet<(u64, u64)>,
    next_serial: u64,
}

/// The folded words of a search.
pub(super) struct Query(BTreeSet<String>);

impl Query {
    pub(super) fn new(text: &str) -> Query {
        Query(fold(text).split_whitespace().map(str::to_owned).collect())
    }

    /// Whether every word is the prefix of a word in one of these folded names.
    pub(super) fn matches(&self, names: &str) -> bool {
        let has = |name: &str, prefix: &str| {
            name.contains(prefix) && name.split(' ').any(|word| word.starts_with(prefix))
        };
        names.split('\n').any(|name| self.0.iter().all(|prefix| has(name, prefix)))
    }
}

impl NameIndex {
    /// Returns the matching records, each once.
    pub(super) fn find<'a>(&'a self, query: &'a Query) -> impl Iterator<Item = &'a RecordKey> {
        let entries =
            |word: &str| self.words.range((head(word, 0), 0)..=(head(word, u8::MAX), u64::MAX));
        let rarest = query.0.iter().min_by_key(|word| entries(word).take(SAMPLE).count());
        let mut seen = BTreeSet::new();
        rarest.into_iter().flat_map(move |word| entries(word)).filter_map(move |(_, serial)| {
            let (key, names) = self.records.get(serial)?;
            (query.matches(names) && seen.insert(*serial)).then_some(key)
        })
    }

    fn insert(&mut self, key: RecordKey, names: String) -> u64 {
        let serial = self.next_serial;
        self.next_serial += 1;
        self.words.extend(names.split_whitespace().map(|word| (head(word, 0), serial)));
        self.records.insert(serial, (key, names.into()));
        serial
    }
}

impl Projection for NameIndex {
    const TYPE: RecordType = RecordType::Aeo;

    type Item = u64;

    fn include(&mut self, version: &Version<Facts>, document: &Value) -> u64 {
        self.insert(RecordKey::of(version), of_document(document))
    }

    fn exclude(&mut self, serial: u64) {
        let Some((_, names)) = self.records.remove(&serial) else { return };
        for word in names.split_whitespace() {
            self.words.remove(&(head(word, 0), serial));
        }
    }
}

/// Returns the folded legal and trading names of an `aeo` document, one on each line.
pub(super) fn of_document(document: &Value) -> String {
    let names = document["names"].as_array().into_iter().flatten();
    let current = names.filter(|it| it["kind"] == "legal" || it["kind"] == "trading");
    current.filter_map(|it| it["name"].as_str()).map(fold).collect::<Vec<_>>().join("\n")
}

/// Returns a text in lower case and without accents, with spaces in place of punctuation.
fn fold(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    let decomposed = DecomposingNormalizerBorrowed::new_nfkd().normalize(text);
    for letter in decomposed.chars().flat_map(char::to_lowercase) {
        match letter {
            '\u{300}'..='\u{36f}' => {}
            // Unicode has no decomposition for these letters.
            'ß' => folded.push_str("ss"),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'ø' => folded.push('o'),
            'ł' => folded.push('l'),
            'đ' => folded.push('d'),
            'ı' => folded.push('i'),
            _ => folded.push(if letter.is_alphanumeric() { letter } else { ' ' }),
        }
    }
    folded
}

/// Returns the first eight bytes of a word as a number that sorts like the word.
fn head(word: &str, padding: u8) -> u64 {
    let (mut bytes, length) = ([padding; 8], word.len().min(8));
    bytes[..length].copy_from_slice(&word.as_bytes()[..length]);
    u64::from_be_bytes(bytes)
}

#[cfg(test)]
mod tests {
    use precinto_protocol::records::RecordId;
    use serde_json::json;

    use super::*;

    fn add(index: &mut NameIndex, id: u8, names: &[(&str, &str)]) -> u64 {
        let names: Vec<_> = names.iter().map(|it| json!({"kind": it.0, "name": it.1})).collect();
        let key = RecordKey { owner: "uy-dna".into(), id: RecordId([id; 16]) };
        index.insert(key, of_document(&json!({ "names": names })))
    }

    fn find(index: &NameIndex, text: &str) -> Vec<u8> {
        index.find(&Query::new(text)).map(|key| key.id.0[0]).collect()
    }

    #[test]
    fn every_word_must_start_a_word_of_one_name() {
        let mut index = NameIndex::default();
        let names =
            [("legal", "Frigorífico Peñarol S.A."), ("trading", "Carnes"), ("former", "Old")];
        let first = add(&mut index, 1, &names);
        add(&mut index, 2, &[("legal", "Frigorifique Frigo-Sørensen")]);
        for (text, expected) in [
            ("PENA frigorífico", &[1][..]),
            ("pen\u{303}a", &[1]),
            ("carn", &[1]),
            ("fri", &[2, 1]),
            ("frigorifiq", &[2]),
            ("soren", &[2]),
            ("arol", &[]),
            ("carnes pena", &[]),
            ("old", &[]),
            ("--", &[]),
        ] {
            assert_eq!(find(&index, text), expected, "{text}");
        }
        index.exclude(first);
        assert_eq!((find(&index, "fri"), index.words.len()), (vec![2], 3));
    }
}
