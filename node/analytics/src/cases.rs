//! Cases: a member's results about one consignment count as one control.
//!
//! For example, a scan, the examination that follows it and a later audit are three results, but
//! they show a single irregularity. None of them is known yet when the declaration is scored at the
//! border. A case therefore has the data of the first control and the findings of all controls.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet, HashMap},
};

use minicbor::{Decode, Encode};
use precinto_protocol::{aeo::DAY_MS, records::ConsignmentScheme};
use serde_json::Value;

use crate::{
    ControlResult, Fingerprint, PackedResult,
    consignment::{Key, entries, key},
    label::{Irregularity, Outcome},
};

/// Controls of one container that are more than this many days apart are assumed to concern
/// different consignments.
const CONTAINER_DAYS: u64 = 14;

/// Maximum number of results in one case. Larger groups are caused by a placeholder identifier or a
/// fleet of containers, so their results stay separate.
const MAX_RESULTS: usize = 20;

/// Maximum number of results that may share an identifier. An identifier that occurs more often is
/// not used for linking.
const MAX_IDENTIFIER_USES: usize = 200;

/// An identifier of a consignment, within one member's results.
#[derive(Clone, Copy, Debug, Encode, Decode)]
pub(crate) struct Identifier {
    #[n(0)]
    scheme: ConsignmentScheme,
    #[n(1)]
    key: Key,
}

impl Identifier {
    pub(crate) fn read_all(document: &Value, member: &str) -> Vec<Identifier> {
        let read = |entry: &Value| {
            let scheme: ConsignmentScheme = entry["scheme"].as_str()?.parse().ok()?;
            let value = scheme.normalize(entry["value"].as_str()?).ok()?;
            // Require a digit, because a placeholder such as `n/a` is a valid Unique Consignment
            // Reference (UCR).
            let has_digit = value.bytes().any(|it| it.is_ascii_digit());
            has_digit.then(|| Identifier { scheme, key: key((member, scheme.name(), value)) })
        };
        let mut all: Vec<_> = entries(&document["identifiers"]).filter_map(read).collect();
        // Containers go last: their links are the most expensive to check, and another identifier
        // may end the search first.
        all.sort_by_key(|it| it.scheme == ConsignmentScheme::Container);
        all
    }
}

/// Control results by record. Labelled results (those with a known outcome) are also indexed by
/// identifier, to link them into cases.
#[derive(Default)]
pub(crate) struct Results {
    by_record: HashMap<Fingerprint, PackedResult>,
    by_identifier: BTreeMap<(Key, Fingerprint), Day>,
}

/// The day of a control (UTC). The index stores it so that results about a container's other
/// journeys can be skipped without unpacking them.
type Day = u16;

fn day(result: &ControlResult) -> Day {
    (result.controlled_ms / DAY_MS).try_into().unwrap_or(Day::MAX)
}

/// The records of one case, sorted.
type Records = Vec<Fingerprint>;

/// The state of a search that follows shared identifiers to group records into cases.
#[derive(Default)]
struct Search {
    /// A record that the search treats as absent.
    excluded: Option<Fingerprint>,
    /// Records that are known to be linked with more than [`MAX_RESULTS`] results. The search stops
    /// when it reaches such a record.
    oversized: BTreeSet<Fingerprint>,
}

impl Results {
    pub(crate) fn get(&self, record: Fingerprint) -> Option<&PackedResult> {
        self.by_record.get(&record)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &PackedResult> {
        self.by_record.values()
    }

    pub(crate) fn with_records(&self) -> impl Iterator<Item = (&Fingerprint, &PackedResult)> {
        self.by_record.iter()
    }

    /// Stores the result of a new record, and returns it unpacked.
    pub(crate) fn insert(&mut self, record: Fingerprint, packed: PackedResult) -> ControlResult {
        let result = packed.unpack();
        self.by_identifier
            .extend(linking_identifiers(&result).iter().map(|it| ((it.key, record), day(&result))));
        self.by_record.insert(record, packed);
        result
    }

    pub(crate) fn remove(&mut self, record: Fingerprint) {
        let Some(result) = self.by_record.remove(&record) else { return };
        for identifier in linking_identifiers(&result.unpack()) {
            self.by_identifier.remove(&(identifier.key, record));
        }
    }

    fn unpacked(&self, record: Fingerprint) -> ControlResult {
        self.by_record[&record].unpack()
    }

    /// Returns each case and the record of its first control, in arbitrary order.
    pub(crate) fn cases(&self) -> impl Iterator<Item = (Fingerprint, PackedResult)> {
        let mut search = Search::default();
        self.by_record.iter().filter_map(move |(record, result)| {
            let case = self.case_of(*record, &mut search);
            if case.len() == 1 {
                return Some((*record, result.clone()));
            }
            // Every record of a case finds the same case. Yield it for only one of them.
            let merged = (*record == case[0]).then(|| self.merge(&case));
            merged.map(|(first, case)| (first, case.pack()))
        })
    }

    /// Returns the case whose first control is `record`, if there is one.
    pub(crate) fn case_led_by(&self, record: Fingerprint) -> Option<ControlResult> {
        self.get(record)?;
        let (first, case) = self.merge(&self.case_of(record, &mut Search::default()));
        (first == record).then_some(case)
    }

    /// Returns how the set of cases changes when a record is added (`sign` 1) or removed (`sign`
    /// -1). The cases that disappear come first, each with -1. The new cases follow, each with 1.
    /// Every case comes with the record of its first control.
    pub(crate) fn changes<'a>(
        &self,
        record: Fingerprint,
        result: &'a ControlResult,
        sign: i64,
    ) -> Vec<(Fingerprint, Cow<'a, ControlResult>, i64)> {
        let affected = self.affected_records(record, result);
        if affected.is_empty() {
            return vec![(record, Cow::Borrowed(result), sign)];
        }
        let [cases_without, cases_with] = self.changed_cases(record, affected);
        let (removed, added) =
            if sign > 0 { (cases_without, cases_with) } else { (cases_with, cases_without) };
        let removed = removed.into_iter().map(|(first, case)| (first, Cow::Owned(case), -1));
        removed.chain(added.into_iter().map(|(first, case)| (first, Cow::Owned(case), 1))).collect()
    }

    /// Returns the other records whose cases might change when `record` is added or removed.
    fn affected_records(
        &self,
        record: Fingerprint,
        result: &ControlResult,
    ) -> BTreeSet<Fingerprint> {
        let mut affected = BTreeSet::new();
        for identifier in linking_identifiers(result) {
            let other_records = self.records_with(identifier.key, Some(record));
            // If this record pushes the identifier over `MAX_IDENTIFIER_USES`, all other records
            // with that identifier are unlinked.
            let crosses_limit = other_records.len() == MAX_IDENTIFIER_USES;
            let is_affected = |it: &_| crosses_limit || self.are_linked(*identifier, result, *it);
            affected.extend(other_records.into_iter().filter(is_affected).map(|it| it.0));
        }
        affected
    }

    /// Returns two lists: the cases that exist only if `record` is absent, and the cases that exist
    /// only if it is present.
    fn changed_cases(
        &self,
        record: Fingerprint,
        mut affected: BTreeSet<Fingerprint>,
    ) -> [Vec<(Fingerprint, ControlResult)>; 2] {
        let mut search_without = Search { excluded: Some(record), ..Search::default() };
        let mut search_with = Search::default();
        let affected_cases =
            [&mut search_without, &mut search_with].map(|it| self.cases_of(affected.clone(), it));
        affected.extend(affected_cases.into_iter().flatten().flatten().filter(|it| *it != record));
        let cases_without = self.cases_of(affected.clone(), &mut search_without);
        affected.insert(record);
        let cases_with = self.cases_of(affected, &mut search_with);
        [cases_without.difference(&cases_with), cases_with.difference(&cases_without)]
            .map(|cases| cases.map(|it| self.merge(it)).collect())
    }

    /// Returns the records with the identifier `key`, except `excluded`. Returns an empty list if
    /// there are more than [`MAX_IDENTIFIER_USES`].
    fn records_with(&self, key: Key, excluded: Option<Fingerprint>) -> Vec<(Fingerprint, Day)> {
        let all = self.by_identifier.range((key, Fingerprint(0))..=(key, Fingerprint(u64::MAX)));
        let all = all.map(|((_, record), day)| (*record, *day)).filter(|it| Some(it.0) != excluded);
        Some(Vec::from_iter(all.take(MAX_IDENTIFIER_USES + 1)))
            .filter(|it| it.len() <= MAX_IDENTIFIER_USES)
            .unwrap_or_default()
    }

    /// Whether the identifier `shared` puts `result` and `other` into the same case.
    fn are_linked(
        &self,
        shared: Identifier,
        result: &ControlResult,
        (other_record, other_day): (Fingerprint, Day),
    ) -> bool {
        let is_close_in_time = u64::from(day(result).abs_diff(other_day)) <= CONTAINER_DAYS;
        shared.scheme != ConsignmentScheme::Container
            || is_close_in_time && is_one_journey(result, &self.unpacked(other_record))
    }

    fn cases_of(
        &self,
        mut records: BTreeSet<Fingerprint>,
        search: &mut Search,
    ) -> BTreeSet<Records> {
        let mut cases = BTreeSet::new();
        while let Some(record) = records.pop_first() {
            let case = self.case_of(record, search);
            for case_record in &case {
                records.remove(case_record);
            }
            cases.insert(case);
        }
        cases
    }

    fn case_of(&self, record: Fingerprint, search: &mut Search) -> Records {
        if search.oversized.contains(&record) {
            return vec![record];
        }
        let mut case = vec![record];
        let mut next = 0;
        while let Some(result) = case.get(next).map(|it| self.unpacked(*it)) {
            next += 1;
            for identifier in linking_identifiers(&result) {
                for (other_record, other_day) in self.records_with(identifier.key, search.excluded)
                {
                    if case.contains(&other_record)
                        || !self.are_linked(*identifier, &result, (other_record, other_day))
                    {
                        continue;
                    }
                    case.push(other_record);
                    if case.len() > MAX_RESULTS || search.oversized.contains(&other_record) {
                        search.oversized.extend(case);
                        return vec![record];
                    }
                }
            }
        }
        case.sort_unstable();
        case
    }

    /// Merges results into one case, and returns the case with the record of its first control.
    ///
    /// A later control contributes only its findings. It usually takes place because the first
    /// control found something, so its kind and its details would reveal the outcome to the model.
    fn merge(&self, records: &[Fingerprint]) -> (Fingerprint, ControlResult) {
        let mut results: Vec<_> = records.iter().map(|it| (*it, self.unpacked(*it))).collect();
        results.sort_by_key(|(_, it)| (it.controlled_ms, it.known_ms, it.seed));
        let (first, mut case) = results.remove(0);
        for (_, later) in results {
            case.known_ms = case.known_ms.max(later.known_ms);
            case.recovered = later.recovered.or(case.recovered);
            if later.outcome == Outcome::Found {
                case.outcome = Outcome::Found;
            }
            let lines = &mut case.consignment.lines;
            for line in lines.iter_mut() {
                let later_line = later.consignment.lines.iter().find(|it| it.number == line.number);
                line.found_hs = later_line.and_then(|it| it.found_hs).or(line.found_hs);
            }
            for irregularity in &later.irregularities {
                let number = irregularity.line.map(|at| later.consignment.lines[at].number);
                let line = lines.iter().position(|line| Some(line.number) == number);
                let is_known = |known: &Irregularity| {
                    (known.line, &known.kind, known.heads)
                        == (line, &irregularity.kind, irregularity.heads)
                };
                if !case.irregularities.iter().any(is_known) {
                    case.irregularities.push(Irregularity { line, ..irregularity.clone() });
                }
            }
        }
        (first, case)
    }
}

/// Groups results into cases. Returns each case with the index of its first control, sorted by that
/// index.
pub(crate) fn cases<'a>(
    results: impl Iterator<Item = &'a PackedResult>,
) -> Vec<(usize, PackedResult)> {
    let mut all = Results::default();
    for (index, result) in (0..).zip(results) {
        all.insert(Fingerprint(index), result.clone());
    }
    let mut cases: Vec<_> = all.cases().map(|(index, case)| (index.0 as usize, case)).collect();
    cases.sort_unstable_by_key(|it| it.0);
    cases
}

/// Returns the identifiers that can link a result into a case. An unlabelled result has none.
fn linking_identifiers(result: &ControlResult) -> &[Identifier] {
    if result.label().is_some() { &result.identifiers } else { &[] }
}

/// Whether two results about the same container concern the same consignment. Containers are
/// reused, and one container may hold several consignments.
fn is_one_journey(a: &ControlResult, b: &ControlResult) -> bool {
    let shares_specific_scheme = |identifier: &Identifier| {
        identifier.scheme != ConsignmentScheme::Container
            && b.identifiers.iter().any(|it| it.scheme == identifier.scheme)
    };
    a.controlled_ms.abs_diff(b.controlled_ms) <= CONTAINER_DAYS * DAY_MS
        && a.consignment.direction == b.consignment.direction
        && !a.consignment.has_other_importer(&b.consignment)
        // If both results have a more specific identifier, such as an MRN, only that identifier can
        // link them.
        && !a.identifiers.iter().any(shares_specific_scheme)
}
