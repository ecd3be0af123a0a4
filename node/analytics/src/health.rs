//! Detects changes since a model's training: training data that is no longer available, and members
//! that have begun to contribute results.
//!
//! The parameter `history` holds the control results that may be used now, not the history of the
//! ledger.

use std::collections::BTreeMap;

use minicbor::{Decoder, decode};
use precinto_protocol::{aeo::Date, proof::trace::TrainingRecord};
use serde::Serialize;

use crate::{Fingerprint, History, card::Warning, trained::join_names};

/// A model gets a warning when this share of its training records is no longer available.
const UNCOVERED_WARNING_SHARE: f64 = 0.05;

/// The records of a training manifest, by owner.
pub struct TrainingRecords(BTreeMap<String, Vec<Fingerprint>>);

/// A model's training data, compared with the results that may be used now.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Health {
    /// Records that the model was trained on.
    pub records: u64,
    /// Training records that are withdrawn, erased, or no longer covered by an agreement.
    pub uncovered: u64,
    /// Members whose results now contribute to the rates of findings, but were not in the training
    /// data.
    pub new_members: Vec<String>,
    /// Warnings for those who approve or use the model.
    pub warnings: Vec<Warning>,
}

impl TrainingRecords {
    /// Reads an encoded [`Manifest`](precinto_protocol::proof::trace::Manifest), one record at a
    /// time.
    ///
    /// # Errors
    /// If the file is not a manifest.
    pub fn read(manifest: &[u8]) -> Result<TrainingRecords, decode::Error> {
        let mut decoder = Decoder::new(manifest);
        decoder.array()?;
        let _seed = decoder.bytes()?;
        let mut by_owner: BTreeMap<String, Vec<Fingerprint>> = BTreeMap::new();
        for record in decoder.array_iter::<TrainingRecord>()? {
            let record = record?;
            let fingerprint = Fingerprint::from_record(&record);
            by_owner.entry(record.owner).or_default().push(fingerprint);
        }
        Ok(TrainingRecords(by_owner))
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

    /// Returns, for each owner, the number of training records that are missing from `history`.
    pub fn count_missing(&self, history: &History) -> Vec<u64> {
        let missing = |fingerprints: &Vec<_>| {
            fingerprints.iter().filter(|it| !history.contains(**it)).count() as u64
        };
        self.0.values().map(missing).collect()
    }

    /// Describes the model's health. `uncovered` is the result of [`Self::count_missing`].
    pub fn health(&self, history: &History, uncovered: &[u64]) -> Health {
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
        let members = history
            .members()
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
        Health { records, uncovered: missing_count, new_members, warnings }
    }
}
