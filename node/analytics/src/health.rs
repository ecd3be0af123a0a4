//! Detects changes since a model's training: training data that is no longer available, and members
//! that have begun to contribute results.
//!
//! The parameter `history` holds the control results that may be used now, not the history of the
//! ledger.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use minicbor::{Decoder, decode};
use precinto_protocol::{aeo::Date, proof::trace::TrainingRecord, records::Month};
use serde::Serialize;

use crate::{Fingerprint, History, card::Warning, trained::join_names};

/// A model gets a warning when this share of its training records is no longer available.
const UNCOVERED_WARNING_SHARE: f64 = 0.05;

/// The header and each record of a manifest are far shorter than this.
const MAX_ITEM_BYTES: usize = 4_096;

/// The records of a training manifest, by owner.
pub struct TrainingRecords(BTreeMap<String, Vec<Fingerprint>>);

/// A model's training data, compared with the results that may be used now.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Health {
    /// Records that the model was trained on.
    pub records: u64,
    /// Training records that are withdrawn, erased, or no longer covered by an agreement.
    pub uncovered: u64,
    /// Training records whose owner's retention period has ended.
    pub expired: u64,
    /// Members whose results now contribute to the rates of findings, but were not in the training
    /// data.
    pub new_members: Vec<String>,
    /// Warnings for those who approve or use the model.
    pub warnings: Vec<Warning>,
}

/// The numbers of training records that may no longer be used.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MissingRecords {
    /// The uncovered records of each owner, in the order of the owners' ids.
    pub uncovered: Vec<u64>,
    /// The expired records.
    pub expired: u64,
}

/// Returns the warning for a model of whose `records` so many have expired that the rates differ
/// from those of its training.
pub fn expiry_warning(expired: u64, records: u64) -> Option<Warning> {
    let message = format!(
        "{expired} of the model's {records} training records have expired. Train a new model."
    );
    (expired > 0 && expired as f64 >= UNCOVERED_WARNING_SHARE * records as f64)
        .then(|| Warning::new("expired-data", message))
}

/// Reads an encoded [`Manifest`](precinto_protocol::proof::trace::Manifest) in pieces of any size,
/// and keeps only a fingerprint of each record.
#[derive(Default)]
pub struct ManifestReader {
    /// The beginning of the header or the record that the next piece continues.
    pending: Vec<u8>,
    /// The number of records that are still to come; `None` before the header.
    remaining: Option<u64>,
    by_owner: BTreeMap<String, Vec<Fingerprint>>,
}

impl ManifestReader {
    /// Reads the next piece.
    ///
    /// # Errors
    /// If the file is not a manifest.
    pub fn push(&mut self, piece: &[u8]) -> Result<(), decode::Error> {
        let mut bytes = std::mem::take(&mut self.pending);
        bytes.extend(piece);
        let mut decoder = Decoder::new(&bytes);
        while self.remaining != Some(0) {
            let rest = &bytes[decoder.position()..];
            match self.read_item(&mut decoder) {
                Err(error) if error.is_end_of_input() && rest.len() < MAX_ITEM_BYTES => {
                    self.pending = rest.into();
                    break;
                }
                outcome => outcome?,
            }
        }
        Ok(())
    }

    fn read_item(&mut self, decoder: &mut Decoder<'_>) -> Result<(), decode::Error> {
        let Some(remaining) = &mut self.remaining else {
            decoder.array()?;
            let _seed = decoder.bytes()?;
            let no_length = || decode::Error::message("the list of records has no length");
            self.remaining = Some(decoder.array()?.ok_or_else(no_length)?);
            return Ok(());
        };
        let record: TrainingRecord = decoder.decode()?;
        let fingerprint = Fingerprint::from_record(&record);
        self.by_owner.entry(record.owner).or_default().push(fingerprint);
        *remaining -= 1;
        Ok(())
    }

    /// Returns the records.
    ///
    /// # Errors
    /// If the manifest is incomplete.
    pub fn finish(mut self) -> Result<TrainingRecords, decode::Error> {
        self.by_owner.values_mut().for_each(Vec::shrink_to_fit);
        let is_complete = self.remaining == Some(0);
        is_complete
            .then_some(TrainingRecords(self.by_owner))
            .ok_or_else(decode::Error::end_of_input)
    }
}

impl TrainingRecords {
    /// Reads an encoded [`Manifest`](precinto_protocol::proof::trace::Manifest).
    ///
    /// # Errors
    /// If the file is not a manifest.
    pub fn read(manifest: &[u8]) -> Result<TrainingRecords, decode::Error> {
        let mut reader = ManifestReader::default();
        manifest.chunks(1 << 20).try_for_each(|piece| reader.push(piece))?;
        reader.finish()
    }

    /// Returns the number of records.
    pub fn record_count(&self) -> usize {
        self.0.values().map(Vec::len).sum()
    }

    /// Returns the day after the newest control in the training data. Records that are missing from
    /// `history` are ignored.
    pub fn first_day_after_training(&self, history: &History) -> Date {
        let results = self.0.values().flatten().filter_map(|it| history.results.get(*it));
        Date(results.map(|it| it.day().0 + 1).max().unwrap_or(0))
    }

    /// Counts the training records that are neither in `history` nor in `aged`, the usable results
    /// from before the history's window. Those in `expired` are counted separately.
    pub fn count_missing(
        &self,
        (history, aged): (&History, &HashSet<Fingerprint>),
        expired: &BTreeSet<Fingerprint>,
    ) -> MissingRecords {
        let mut counts = MissingRecords { uncovered: Vec::new(), expired: 0 };
        for fingerprints in self.0.values() {
            let mut uncovered = 0;
            for missing in
                fingerprints.iter().filter(|it| !history.contains(**it) && !aged.contains(it))
            {
                *(if expired.contains(missing) { &mut counts.expired } else { &mut uncovered }) +=
                    1;
            }
            counts.uncovered.push(uncovered);
        }
        counts
    }

    /// Describes the model's health. `missing` is the result of [`Self::count_missing`], and
    /// `first_month` begins the model's window.
    pub fn health(
        &self,
        history: &History,
        first_month: Month,
        missing: &MissingRecords,
    ) -> Health {
        let MissingRecords { uncovered, expired } = missing;
        let records = self.record_count() as u64;
        let missing_count = uncovered.iter().sum::<u64>();
        let affected_owners =
            || self.0.iter().zip(uncovered).filter(|(_, missing_count)| **missing_count > 0);
        let mut warnings = Vec::new();
        if missing_count as f64 >= UNCOVERED_WARNING_SHARE * records as f64 && missing_count > 0
            || affected_owners().any(|((_, fingerprints), missing_count)| {
                *missing_count == fingerprints.len() as u64
            })
        {
            let message = format!(
                "{missing_count} of the model's {records} training records are withdrawn, erased or no longer \
                 covered by an agreement ({}). The rates no longer include them. Train a new model.",
                join_names(
                    affected_owners()
                        .map(|((owner, _), missing_count)| format!("{missing_count} of {owner}"))
                )
            );
            warnings.push(Warning::new("uncovered-data", message));
        }
        warnings.extend(expiry_warning(*expired, records));
        let members = history
            .members(first_month)
            .map(|(member, _)| member)
            .filter(|member| !self.0.contains_key(*member));
        let mut new_members: Vec<String> = members.map(str::to_owned).collect();
        new_members.sort();
        if !new_members.is_empty() {
            let message = format!(
                "The rates include results of members that were not in the model's training data: {}. \
                 The card's figures do not reflect these results. Train a new model.",
                join_names(new_members.iter().cloned())
            );
            warnings.push(Warning::new("new-members", message));
        }
        Health { records, uncovered: missing_count, expired: *expired, new_members, warnings }
    }
}
