//! Detects overtaken files. A file is overtaken if newer data changes one of its answers. To find
//! out, each file's questions are answered again using the newest signed data from all files
//! (docs/assurance/FORMATS.md).
//!
//! A *listing* proves the entries of the ledger's state under one key prefix. Its *records* are
//! these entries, not private records.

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

use super::{VerifyContext, bundle, list, record::ShownVersion};

/// A verified bundle, with the questions that it answers.
pub(super) struct VerifiedPart {
    pub(super) bundle: ProofBundle,
    pub(super) proven: Proven,
    pub(super) queries: Vec<Query>,
}

/// A question, with the prefixes of the listings on which its answer depends.
pub(super) struct Query {
    pub(super) kind: QueryKind,
    pub(super) as_of: AsOf,
    pub(super) prefixes: Vec<StateKey>,
}

pub(super) enum QueryKind {
    /// The question that a proof file stores.
    Stored(Question),
    /// All claims of a proof that stores no question, except claims about private records.
    Claims,
    /// Whether this version of a private record is current.
    Version(ShownVersion),
    /// The eligibility of one entry of a list proof.
    Row(Inquiry, ListRow),
}

/// A question, and the answer according to the file that it came from.
pub(super) struct AnsweredQuery {
    query: Query,
    answer: String,
    /// The digests of the listings that gave the answer.
    input_digests: Vec<Hash>,
}

/// A listing from which an answer was computed.
struct AnswerInput {
    /// The digest of the listing's records.
    digest: Hash,
    /// The name of the file that contains the listing.
    file: Rc<str>,
}

/// The records of a listing, and the name of the file that contains it.
struct FileListing {
    recency: (u32, u64),
    file: Rc<str>,
    records: Vec<Record>,
}

/// For each state key prefix, the newest listing in any of the files.
#[derive(Default)]
pub(super) struct NewestData {
    listings: BTreeMap<StateKey, FileListing>,
    /// The prefixes of the listings that show whether a member was removed from the channel. A
    /// removal can affect any answer.
    removals: BTreeSet<StateKey>,
    /// The newest head (the signed block that a proof refers to) of all files, and a signer set
    /// that is merged from all files. If a member has a signer in any file, it has one in the
    /// merged set.
    head: Option<(Head, Proven)>,
}

/// Returns a head's epoch and height. A newer head has the greater pair.
fn recency(head: &Head) -> (u32, u64) {
    (head.block.epoch, head.block.height)
}

/// Returns the state key under which an operator's records of one kind are stored.
pub(super) fn operator_state_key(contract: u32, kind: &[u8], tag: Hash) -> Option<StateKey> {
    StateKey::new(contract).component(kind).ok()?.component(tag.as_bytes()).ok()
}

/// Returns a warning if a question would have another answer without its *cut-off*. The cut-off is
/// the time `as_of.recorded_ms`: the question ignores data that was recorded later, even if the
/// file contains that data. The term is unrelated to a node that is cut off.
pub(super) fn cut_off_warning(
    mut parts: Vec<VerifiedPart>,
    ctx: &VerifyContext<'_>,
) -> Option<String> {
    parts.retain(|part| {
        part.queries.iter().any(|it| it.as_of.recorded_ms < part.bundle.head.block.time_ms)
    });
    let mut file_data = NewestData::default();
    let queries = Vec::from_iter(parts.into_iter().flat_map(|it| file_data.add("", it, ctx)));
    let changed_count =
        queries.iter().filter_map(|it| file_data.describe_changed_answer(it, ctx)).count();
    (changed_count > 0).then(|| format!("without its cut-off, the file's own data changes {changed_count} of its answers; --report shows them"))
}

impl NewestData {
    /// Adds the listings of a file. Returns the file's questions, each with the answer that this
    /// file alone gives.
    pub(super) fn add(
        &mut self,
        file: &str,
        part: VerifiedPart,
        ctx: &VerifyContext<'_>,
    ) -> Vec<AnsweredQuery> {
        let mut file_data = NewestData::default();
        file_data.insert(file, &part);
        self.insert(file, &part);
        let answer_query = |query: Query| {
            let (answer, inputs) = file_data.answer(&query, query.as_of.recorded_ms, ctx)?;
            Some(AnsweredQuery {
                query,
                answer,
                input_digests: inputs.into_iter().map(|it| it.digest).collect(),
            })
        };
        part.queries.into_iter().filter_map(answer_query).collect()
    }

    /// Answers the question of `original` again with the newest data. Returns a note with the new
    /// answer, if it differs from the original answer.
    pub(super) fn describe_changed_answer(
        &self,
        original: &AnsweredQuery,
        ctx: &VerifyContext<'_>,
    ) -> Option<String> {
        let (answer, inputs) = self.answer(&original.query, u64::MAX, ctx)?;
        let newer_inputs = inputs.iter().filter(|it| !original.input_digests.contains(&it.digest));
        let files = Vec::from_iter(BTreeSet::from_iter(newer_inputs.map(|it| &*it.file)));
        (answer != original.answer).then(|| match files.join(", ") {
            files if files.is_empty() => {
                format!("Without the cut-off, this file's own data gives the answer: {answer}.")
            }
            files => format!("With the newer data in {files}, the answer is: {answer}."),
        })
    }

    fn insert(&mut self, file: &str, VerifiedPart { bundle, proven, .. }: &VerifiedPart) {
        let file = Rc::from(file);
        let file_recency = recency(&bundle.head);
        for listing in bundle.listings() {
            self.removals.extend(Removals::read_listing(listing).map(|_| listing.prefix.clone()));
            if self.listings.get(&listing.prefix).is_none_or(|it| it.recency < file_recency) {
                let records = listing.records().to_vec();
                let file_listing =
                    FileListing { recency: file_recency, file: Rc::clone(&file), records };
                self.listings.insert(listing.prefix.clone(), file_listing);
            }
        }
        let (head, merged) = self.head.get_or_insert_with(|| (bundle.head.clone(), proven.clone()));
        if recency(head) < file_recency {
            *head = bundle.head.clone();
        }
        for signer in &proven.signers.signers {
            if merged.signers.signers.iter().all(|it| it.member != signer.member) {
                merged.signers.signers.push(signer.clone());
            }
        }
    }

    /// Returns the newest records under `prefix`, and the name of the newest file that covers any
    /// part of the prefix. Returns `None` if no single listing covers the whole prefix.
    fn records(&self, prefix: &StateKey) -> Option<(Vec<Record>, Rc<str>)> {
        let mut ancestor = StateKey::new(prefix.contract());
        let mut overlapping = Vec::new();
        for component in prefix.components() {
            overlapping.extend(self.listings.get_key_value(&ancestor));
            ancestor = ancestor.component(&component).ok()?;
        }
        if overlapping.is_empty() && !self.listings.contains_key(prefix) {
            return None;
        }
        overlapping
            .extend(self.listings.range(prefix..).take_while(|(key, _)| prefix.is_prefix_of(key)));
        // Apply the listings from oldest to newest. Each replaces the records under its prefix.
        overlapping.sort_by_key(|(_, listing)| listing.recency);
        let mut records: Vec<Record> = Vec::new();
        for (listed_prefix, listing) in &overlapping {
            records.retain(|it| !listed_prefix.is_prefix_of(&it.key));
            records
                .extend(listing.records.iter().filter(|it| prefix.is_prefix_of(&it.key)).cloned());
        }
        records.sort_by(|a, b| a.key.cmp(&b.key));
        Some((records, overlapping.last()?.1.file.clone()))
    }

    /// If the records under `prefix` are aliases, finds the operators to which they refer. Returns
    /// the key prefix of each such operator's authorization histories.
    fn alias_targets(&self, prefix: &StateKey) -> Vec<StateKey> {
        let is_alias_prefix = prefix.components().next().is_some_and(|it| it == aeo::ALIAS);
        let records = is_alias_prefix.then(|| self.records(prefix)).flatten();
        let target = |record: Record| {
            let RecordValue::Plain(value) = record.value else { return None };
            operator_state_key(
                prefix.contract(),
                aeo::HISTORY,
                cbor::decode::<Alias>(&value).ok()?.operator,
            )
        };
        records.into_iter().flat_map(|(records, _)| records).filter_map(target).collect()
    }

    /// Answers a query from the data that was recorded by `recorded_ms`. Also returns the non-empty
    /// listings that were used.
    fn answer(
        &self,
        query: &Query,
        recorded_ms: u64,
        ctx: &VerifyContext<'_>,
    ) -> Option<(String, Vec<AnswerInput>)> {
        let (head, proven) = self.head.clone()?;
        let alias_targets = query.prefixes.iter().flat_map(|it| self.alias_targets(it));
        let prefixes: BTreeSet<_> =
            query.prefixes.iter().chain(&self.removals).cloned().chain(alias_targets).collect();
        let mut claims = Vec::new();
        let mut inputs = Vec::new();
        for prefix in prefixes {
            let Some((records, file)) = self.records(&prefix) else { continue };
            if !records.is_empty() {
                inputs.push(AnswerInput { digest: sha256(&[&cbor::encode(&records)]), file });
            }
            let found = Found::All { records, steps: Vec::new() };
            claims.push(Claim::Listing(Listing { prefix, found }));
        }
        let as_of = AsOf { recorded_ms: recorded_ms.min(head.block.time_ms), ..query.as_of };
        let bundle = ProofBundle { seals: Vec::new(), head, claims, disclosure: None };
        let answer = match &query.kind {
            QueryKind::Row(inquiry, row) => {
                list::reevaluate(inquiry, row, as_of, (bundle, proven), ctx)
            }
            kind => bundle::reevaluate(kind, as_of, (bundle, proven), ctx),
        };
        Some((answer.unwrap_or_else(|error| format!("{error:#}")), inputs))
    }
}
