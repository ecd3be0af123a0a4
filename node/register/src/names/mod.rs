//! The index of operators' names, and of the identifiers in their private records.

mod mention;
mod overlap;
mod query;
mod sketch;

use std::{
    collections::{BTreeSet, HashMap},
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash},
    sync::Arc,
};

use precinto_protocol::{
    aeo::{PublicIdentifier, Scheme},
    identity::MemberId,
    records::RecordId,
};
use precinto_records::spelling::{Spelling, allows_match_inside_word};
use serde_json::Value;

pub use self::mention::Mention;
pub use self::query::{Grade, NameQuery};
use self::{
    overlap::{MAX_WORDS, overlap},
    sketch::Sketch,
};

/// To find the rarest word of a query, the search counts each word's index entries, and stops
/// counting at this number.
const MAX_COUNTED_ENTRIES: usize = 2_000;

/// Maximum number of candidate names for one word of a query. A word that occurs in more names is
/// too common to be useful.
const MAX_CANDIDATES: usize = 200;

/// The first word of a query is also looked up by a prefix of this many bytes. This finds names
/// that differ later in that word.
const STEM_BYTES: usize = 4;

/// The name and identifiers in an `aeo` record.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OperatorDetails {
    /// Owner of the record: the member that granted the authorization.
    pub member: MemberId,
    /// Authorization number.
    pub number: String,
    /// Id of the record.
    pub id: RecordId,
    /// Legal name.
    pub name: String,
    /// Identifiers; empty if an agreement withholds them.
    pub identifiers: Vec<PublicIdentifier>,
    /// Country of the registered address, if the record has one.
    pub country: Option<String>,
}

impl OperatorDetails {
    /// Reads an `aeo` document; `None` if an agreement withholds its names.
    pub fn read(
        member: &str,
        number: &str,
        id: RecordId,
        document: &Value,
    ) -> Option<OperatorDetails> {
        let identifier = |entry: &Value| {
            let scheme: Scheme = entry["scheme"].as_str()?.parse().ok()?;
            let value = scheme.normalize_stored(entry["value"].as_str()?).ok()?;
            Some(PublicIdentifier { scheme: scheme.name().into(), value })
        };
        let identifiers = document["identifiers"].as_array().into_iter().flatten();
        let mut addresses = document["addresses"].as_array().into_iter().flatten();
        let registered_address = addresses.find(|it| it["kind"] == "registered");
        Some(OperatorDetails {
            country: registered_address.and_then(|it| it["country"].as_str()).map(Into::into),
            member: member.into(),
            number: number.into(),
            id,
            name: document["names"][0]["name"].as_str()?.into(),
            identifiers: identifiers.filter_map(identifier).collect(),
        })
    }
}

/// Returns the legal and trading names of an `aeo` document. The flag is `true` for a legal name.
fn current_names(document: &Value) -> impl Iterator<Item = (&str, bool)> {
    let names = document["names"].as_array().into_iter().flatten();
    let current = names.filter(|it| it["kind"] == "legal" || it["kind"] == "trading");
    current.filter_map(|it| Some((it["name"].as_str()?, it["kind"] == "legal")))
}

/// One name of a record.
struct Name {
    spelling: Spelling,
    is_legal: bool,
    /// Whether this is the record's first (primary) name. The record's number and identifiers are
    /// indexed under that name.
    is_first: bool,
    record: Arc<OperatorDetails>,
}

impl Name {
    /// Returns the digests of the values by which this name is looked up.
    fn keys(&self) -> Vec<u64> {
        let OperatorDetails { member, number, identifiers, .. } = &*self.record;
        let mut keys = vec![digest(&*self.spelling.core)];
        // The `true` gives a record's additional names a different key from its first name.
        keys.extend((!self.is_first).then(|| digest((member, number, true))));
        if self.is_first {
            keys.push(authorization_key(member, number));
            keys.extend(identifiers.iter().map(|it| digest((&it.scheme, &it.value))));
        }
        keys
    }

    /// Returns the eight-byte prefix at each position in the name where a query word may start.
    fn word_prefixes(&self) -> impl Iterator<Item = u64> {
        let words = self.spelling.folded.split(' ').chain(self.spelling.core.split(' '));
        words.flat_map(|word| {
            let starts = word
                .char_indices()
                .filter(|&(offset, letter)| offset == 0 || allows_match_inside_word(letter));
            starts.map(|(offset, _)| word_prefix(&word[offset..], 0))
        })
    }
}

/// The legal and trading names of `aeo` records.
#[derive(Default)]
pub struct NameIndex {
    /// The names, by slot.
    names: Vec<Option<Name>>,
    /// A compact summary of each slot's name. The search for misspelt names scans these first.
    sketches: Vec<Sketch>,
    /// The [`sort_prefix`] of each record's primary name, by [`authorization_key`]. If two records
    /// have the same key, the map has no prefix for that key.
    sort_prefixes: HashMap<u64, u128>,
    free_slots: Vec<u32>,
    /// Pairs of a word prefix ([`Name::word_prefixes`]) and the slot of a name that has the word.
    words: BTreeSet<(u64, u32)>,
    /// The slots of the names under each digest that [`Name::keys`] returns.
    keys: HashMap<u64, Vec<u32>>,
    revision: u64,
}

impl NameIndex {
    /// Returns a counter that increases whenever the index changes.
    pub(crate) fn revision(&self) -> u64 {
        self.revision
    }

    /// Adds an `aeo` document. Returns the slots of its names, for [`NameIndex::remove`].
    pub fn insert(
        &mut self,
        member: &str,
        number: &str,
        id: RecordId,
        document: &Value,
    ) -> Vec<u32> {
        let Some(record) = OperatorDetails::read(member, number, id, document) else {
            return Vec::new();
        };
        self.revision += 1;
        let record = Arc::new(record);
        let mut slots = Vec::new();
        for (name, is_legal) in current_names(document) {
            let spelling = Spelling::of(name);
            let record = record.clone();
            let name = Name { spelling, is_legal, is_first: slots.is_empty(), record };
            let slot = self.free_slots.pop().unwrap_or_else(|| {
                self.names.push(None);
                self.sketches.push(Sketch::default());
                self.names.len() as u32 - 1
            });
            self.words.extend(name.word_prefixes().map(|it| (it, slot)));
            if name.is_first {
                let key = authorization_key(member, number);
                match self.keys.contains_key(&key) {
                    true => self.sort_prefixes.remove(&key),
                    false => self.sort_prefixes.insert(key, sort_prefix(&name.spelling.folded)),
                };
            }
            name.keys().into_iter().for_each(|key| self.keys.entry(key).or_default().push(slot));
            self.sketches[slot as usize] = Sketch::of(&name.spelling.letters());
            self.names[slot as usize] = Some(name);
            slots.push(slot);
        }
        slots
    }

    /// Removes a document, by the slots that [`NameIndex::insert`] returned.
    pub fn remove(&mut self, slots: &[u32]) {
        self.revision += 1;
        for &slot in slots {
            let Some(name) = self.names[slot as usize].take() else { continue };
            for word_prefix in name.word_prefixes() {
                self.words.remove(&(word_prefix, slot));
            }
            for key in name.keys() {
                let slots = self.keys.entry(key).or_default();
                slots.retain(|it| *it != slot);
                if slots.is_empty() {
                    self.keys.remove(&key);
                }
            }
            self.sort_prefixes.remove(&authorization_key(&name.record.member, &name.record.number));
            self.sketches[slot as usize] = Sketch::default();
            self.free_slots.push(slot);
        }
    }

    /// Returns the details of an authorization.
    pub fn details(&self, member: &str, number: &str) -> Option<&OperatorDetails> {
        self.primary_name(member, number).map(|it| &*it.record)
    }

    /// Returns the text by which an authorization's name is sorted.
    pub(crate) fn sort_key(&self, member: &str, number: &str) -> Option<&str> {
        self.primary_name(member, number).map(|it| &*it.spelling.folded)
    }

    /// Returns the [`sort_prefix`] of an authorization's name, with far fewer memory reads than
    /// [`NameIndex::sort_key`]. May return `None` even if the authorization has a name.
    pub(crate) fn cached_sort_prefix(&self, authorization_key: u64) -> Option<u128> {
        self.sort_prefixes.get(&authorization_key).copied()
    }

    fn primary_name(&self, member: &str, number: &str) -> Option<&Name> {
        self.lookup((member, number))
            .find(|it| it.record.member == member && it.record.number == number)
    }

    /// Whether `query` is close enough to one of the record's legal or trading names to confirm a
    /// match.
    pub(crate) fn confirms(&self, query: &NameQuery, record: &OperatorDetails) -> bool {
        let member = &record.member;
        let number = &record.number;
        // The key with `true` finds the record's additional names (see `Name::keys`).
        let mut names = self.lookup((member, number)).chain(self.lookup((member, number, true)));
        names.any(|name| *name.record == *record && query.confirms(&name.spelling))
    }

    /// Returns the records that list an identifier.
    pub(crate) fn with_identifier(&self, scheme: Scheme, value: &str) -> Vec<&OperatorDetails> {
        let is_match = |it: &PublicIdentifier| it.scheme == scheme.name() && it.value == value;
        let records = self.lookup((scheme.name(), value)).map(|it| &*it.record);
        records.filter(|it| it.identifiers.iter().any(is_match)).collect()
    }

    /// Returns the records whose name has exactly the query's words, ignoring the legal form, such
    /// as `S.A.`.
    pub(crate) fn with_same_core_name(
        &self,
        query: &NameQuery,
    ) -> impl Iterator<Item = (&OperatorDetails, Grade)> {
        let names = self.lookup(&*query.spelling.core);
        names.filter_map(|name| {
            Some((&*name.record, query.grade_words(&name.spelling, name.is_legal)?))
        })
    }

    /// Returns the matching records, each once, with the grade of the first name that matched.
    /// Matches of the whole name come first, then other word-by-word matches, then matches with
    /// typing errors, then names that share only their leading words with the query.
    ///
    /// The iterator is lazy, so unused matches cost nothing.
    pub fn find<'a>(
        &'a self,
        query: &'a NameQuery,
    ) -> impl Iterator<Item = (&'a OperatorDetails, Grade)> {
        let mut full_matches: Vec<_> = self.with_same_core_name(query).collect();
        full_matches.sort_by_key(|(_, grade)| *grade);
        let entries = |word: &str| self.with_prefix(word);
        // `core` joins initials (`jp morgan`) and `folded` does not (`j p morgan`). If their words
        // differ, look up the rarest word of each.
        let Spelling { folded, core, .. } = &query.spelling;
        let spellings =
            [core, folded].into_iter().take(if folded.starts_with(&**core) { 1 } else { 2 });
        let rarest_words = spellings.filter_map(move |spelling| {
            spelling
                .split_whitespace()
                .take(MAX_WORDS)
                .min_by_key(|word| entries(word).take(MAX_COUNTED_ENTRIES).count())
        });
        let by_words = rarest_words.flat_map(entries).filter_map(move |(_, slot)| {
            let name = self.names[*slot as usize].as_ref()?;
            Some((&*name.record, query.grade_words(&name.spelling, name.is_legal)?))
        });
        let query_sketch = Sketch::of(&query.spelling.letters());
        let max_errors = query.max_typing_errors() as u32;
        let sketches = self.sketches.iter().enumerate();
        let misspelt = sketches
            .filter(move |(_, sketch)| query_sketch.may_be_within(sketch, max_errors))
            .filter_map(|(slot, _)| {
                let name = self.names[slot].as_ref()?;
                let grade_if_misspelt =
                    || query.is_misspelt(&name.spelling).then_some(Grade::Similar);
                Some((
                    &*name.record,
                    query.grade_words(&name.spelling, name.is_legal).or_else(grade_if_misspelt)?,
                ))
            });
        let mut seen = BTreeSet::new();
        full_matches
            .into_iter()
            .chain(by_words)
            .chain(misspelt)
            .chain(std::iter::once(query).flat_map(|it| self.overlapping(it)))
            .filter(move |(record, _)| seen.insert((&record.member, record.id)))
    }

    /// Returns the index entries for words that start with `word`. Only the first eight bytes are
    /// compared.
    fn with_prefix(&self, word: &str) -> impl Iterator<Item = &(u64, u32)> + use<'_> {
        self.words.range((word_prefix(word, 0), 0)..=(word_prefix(word, u8::MAX), u32::MAX))
    }

    /// Returns the names that share their leading words with a text, the best first.
    fn overlapping(&self, query: &NameQuery) -> Vec<(&OperatorDetails, Grade)> {
        let words: Vec<&str> = query.spelling.core.split_whitespace().take(MAX_WORDS).collect();
        let Some(first) = words.first() else { return Vec::new() };
        let joined = words[..words.len().min(2)].concat();
        let mut slots = BTreeSet::new();
        for word in
            words.iter().copied().chain([&*joined, &first[..first.floor_char_boundary(STEM_BYTES)]])
        {
            if self.with_prefix(word).nth(MAX_CANDIDATES).is_none() {
                slots.extend(self.with_prefix(word).map(|(_, slot)| *slot));
            }
        }
        // Also look up the query's leading words as a complete name. This finds names that consist
        // only of common words, which the loop above skips.
        for count in 1..=words.len() {
            slots.extend(
                self.keys
                    .get(&digest(&*words[..count].join(" ")))
                    .into_iter()
                    .flatten()
                    .take(MAX_CANDIDATES),
            );
        }
        let names = slots.into_iter().filter_map(|slot| self.names[slot as usize].as_ref());
        let mut scored_names: Vec<_> =
            names.filter_map(|it| Some((overlap(&query.spelling, &it.spelling)?, it))).collect();
        scored_names.sort_by_key(|(score, _)| std::cmp::Reverse(*score));
        scored_names.into_iter().map(|(_, name)| (&*name.record, Grade::Similar)).collect()
    }

    fn lookup<K: Hash>(&self, key: K) -> impl Iterator<Item = &Name> + use<'_, K> {
        let slots = self.keys.get(&digest(key)).into_iter().flatten();
        slots.filter_map(|slot| self.names[*slot as usize].as_ref())
    }
}

fn digest(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}

/// Returns the first eight bytes of a word as a number that sorts like the word. A shorter word is
/// filled up with the byte `padding`.
fn word_prefix(word: &str, padding: u8) -> u64 {
    let mut bytes = [padding; 8];
    let length = word.len().min(8);
    bytes[..length].copy_from_slice(&word.as_bytes()[..length]);
    u64::from_be_bytes(bytes)
}

/// Returns the digest by which the name of an authorization is looked up.
pub(crate) fn authorization_key(member: &str, number: &str) -> u64 {
    digest((member, number))
}

/// Returns the first 16 bytes of a text as a number. Texts with different prefixes sort like their
/// prefixes.
pub(crate) fn sort_prefix(text: &str) -> u128 {
    let mut bytes = [0; 16];
    let length = text.len().min(16);
    bytes[..length].copy_from_slice(&text.as_bytes()[..length]);
    u128::from_be_bytes(bytes)
}
