//! The rule for overtaken files: each question is asked again with the newest signed data of all
//! files (docs/assurance/FORMATS.md).

use std::{
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use precinto_protocol::{
    aeo::{self, Alias, AsOf, verdict::Inquiry},
    cbor,
    hash::{Hash, sha256},
    proof::{
        Claim, Found, Head, Listing, ProofBundle, Proven, Record, RecordValue, Removals,
        list::ListRow, question::Question,
    },
    state::StateKey,
};

use super::{Verifying, bundle, list, record::ShownVersion};

/// A verified bundle, with the questions that it answers.
pub(super) struct Part {
    pub(super) bundle: ProofBundle,
    pub(super) proven: Proven,
    pub(super) asks: Vec<Ask>,
}

/// A question, with the prefixes of the listings on which its answer depends.
pub(super) struct Ask {
    pub(super) about: About,
    pub(super) as_of: AsOf,
    pub(super) prefixes: Vec<StateKey>,
}

pub(super) enum About {
    Stored(Question),
    /// What a proof without a question shows, except for records.
    Claims,
    /// Whether this version of a record is current.
    Version(ShownVersion),
    Row(Inquiry, ListRow),
}

/// A question with its answer from its own file.
pub(super) struct Asked {
    ask: Ask,
    answer: String,
    /// The digests of the listings that gave the answer.
    inputs: Vec<Hash>,
}

/// The digest of a listing's records, and the file that has them.
type Input = (Hash, Rc<str>);

/// A listing with its origin.
struct Listed {
    rank: (u32, u64),
    file: Rc<str>,
    records: Vec<Record>,
}

/// The newest listing of each prefix.
#[derive(Default)]
pub(super) struct Newest {
    listings: BTreeMap<StateKey, Listed>,
    /// The prefixes of former members, which concern every question.
    removals: BTreeSet<StateKey>,
    /// The newest head, with a signer of each member that was in any file's signer set.
    head: Option<(Head, Proven)>,
}

fn rank(head: &Head) -> (u32, u64) {
    (head.block.epoch, head.block.height)
}

/// Returns the key of a kind of record of an operator.
pub(super) fn key_of(contract: u32, kind: &[u8], tag: Hash) -> Option<StateKey> {
    StateKey::new(contract).component(kind).ok()?.component(tag.as_bytes()).ok()
}

/// Returns a warning if a file's own data changes any of its answers.
pub(super) fn without_cut_off(mut parts: Vec<Part>, with: &Verifying<'_>) -> Option<String> {
    parts.retain(|part| {
        part.asks.iter().any(|it| it.as_of.recorded_ms < part.bundle.head.block.time_ms)
    });
    let mut own = Newest::default();
    let asked = Vec::from_iter(parts.into_iter().flat_map(|it| own.add("", it, with)));
    let count = asked.iter().filter_map(|it| own.change(it, with)).count();
    (count > 0).then(|| format!("without its cut-off, the file's own data changes {count} of its answers; --report shows them"))
}

impl Newest {
    /// Adds the listings of a file, and returns its questions.
    pub(super) fn add(&mut self, file: &str, part: Part, with: &Verifying<'_>) -> Vec<Asked> {
        let mut own = Newest::default();
        own.insert(file, &part);
        self.insert(file, &part);
        let asked = |ask: Ask| {
            let (answer, inputs) = own.answer(&ask, ask.as_of.recorded_ms, with)?;
            Some(Asked { ask, answer, inputs: inputs.into_iter().map(|it| it.0).collect() })
        };
        part.asks.into_iter().filter_map(asked).collect()
    }

    /// Returns a note with the answer that the newest data gives, if that differs.
    pub(super) fn change(&self, asked: &Asked, with: &Verifying<'_>) -> Option<String> {
        let (answer, inputs) = self.answer(&asked.ask, u64::MAX, with)?;
        let newer = inputs.iter().filter(|it| !asked.inputs.contains(&it.0));
        let files = Vec::from_iter(BTreeSet::from_iter(newer.map(|it| &*it.1)));
        (answer != asked.answer).then(|| match files.join(", ") {
            none if none.is_empty() => {
                format!("Without the cut-off, this file's own data gives the answer: {answer}.")
            }
            files => format!("With the newer data in {files}, the answer is: {answer}."),
        })
    }

    fn insert(&mut self, file: &str, Part { bundle, proven, .. }: &Part) {
        let file = Rc::from(file);
        let own = rank(&bundle.head);
        for listing in bundle.listings() {
            self.removals.extend(Removals::read_listing(listing).map(|_| listing.prefix.clone()));
            if self.listings.get(&listing.prefix).is_none_or(|it| it.rank < own) {
                let records = listing.records().to_vec();
                let listed = Listed { rank: own, file: Rc::clone(&file), records };
                self.listings.insert(listing.prefix.clone(), listed);
            }
        }
        let (head, all) = self.head.get_or_insert_with(|| (bundle.head.clone(), proven.clone()));
        if rank(head) < own {
            *head = bundle.head.clone();
        }
        for signer in &proven.signers.signers {
            if all.signers.signers.iter().all(|it| it.member != signer.member) {
                all.signers.signers.push(signer.clone());
            }
        }
    }

    /// Returns the records under a prefix, and the newest file that lists any part of it; `None` if
    /// no file lists all of it.
    fn records(&self, prefix: &StateKey) -> Option<(Vec<Record>, Rc<str>)> {
        let mut wider = StateKey::new(prefix.contract());
        let mut all = Vec::new();
        for component in prefix.components() {
            all.extend(self.listings.get_key_value(&wider));
            wider = wider.component(&component).ok()?;
        }
        if all.is_empty() && !self.listings.contains_key(prefix) {
            return None;
        }
        all.extend(self.listings.range(prefix..).take_while(|it| prefix.is_prefix_of(it.0)));
        all.sort_by_key(|it| it.1.rank);
        let mut records: Vec<Record> = Vec::new();
        for (listed, it) in &all {
            records.retain(|it| !listed.is_prefix_of(&it.key));
            records.extend(it.records.iter().filter(|it| prefix.is_prefix_of(&it.key)).cloned());
        }
        records.sort_by(|a, b| a.key.cmp(&b.key));
        Some((records, all.last()?.1.file.clone()))
    }

    /// Returns the history of each operator to which a listing of aliases leads.
    fn targets(&self, prefix: &StateKey) -> Vec<StateKey> {
        let is_aliases = prefix.components().next().is_some_and(|it| it == aeo::ALIAS);
        let records = is_aliases.then(|| self.records(prefix)).flatten();
        let target = |record: Record| {
            let RecordValue::Plain(value) = record.value else { return None };
            key_of(prefix.contract(), aeo::HISTORY, cbor::decode::<Alias>(&value).ok()?.operator)
        };
        records.into_iter().flat_map(|it| it.0).filter_map(target).collect()
    }

    /// Answers from the data recorded by a time, and returns the listings that have records.
    fn answer(
        &self,
        ask: &Ask,
        recorded_ms: u64,
        with: &Verifying<'_>,
    ) -> Option<(String, Vec<Input>)> {
        let (head, proven) = self.head.clone()?;
        let targets = ask.prefixes.iter().flat_map(|it| self.targets(it));
        let prefixes: BTreeSet<_> =
            ask.prefixes.iter().chain(&self.removals).cloned().chain(targets).collect();
        let mut claims = Vec::new();
        let mut inputs = Vec::new();
        for prefix in prefixes {
            let Some((records, file)) = self.records(&prefix) else { continue };
            if !records.is_empty() {
                inputs.push((sha256(&[&cbor::encode(&records)]), file));
            }
            let found = Found::All { records, steps: Vec::new() };
            claims.push(Claim::Listing(Listing { prefix, found }));
        }
        let as_of = AsOf { recorded_ms: recorded_ms.min(head.block.time_ms), ..ask.as_of };
        let bundle = ProofBundle { seals: Vec::new(), head, claims, disclosure: None };
        let answer = match &ask.about {
            About::Row(inquiry, row) => list::again(inquiry, row, as_of, (bundle, proven), with),
            about => bundle::again(about, as_of, (bundle, proven), with),
        };
        Some((answer.unwrap_or_else(|error| format!("{error:#}")), inputs))
    }
}
