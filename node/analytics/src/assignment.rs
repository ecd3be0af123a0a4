//! The serialized input of a review, which a node passes to a child process of the same binary.
//!
//! A *review* tests risk models on control results that they were not trained on.

use std::{collections::BTreeMap, sync::Arc};

use minicbor::{Decoder, Encoder, bytes::ByteSlice, decode};
use precinto_protocol::{
    aeo::{Date, Scheme},
    hash::Hash,
    records::Month,
};

use crate::{
    Fingerprint, ModelDescription, ModelError, PackedResult, Period, PublishedTables, References,
    Review, Snapshot, backdate_imported,
    review::{allows_holdouts, review},
};

/// Maps a scheme and a canonical identifier to a firm id. Contains only operators that have a
/// declared alias.
type Aliases = BTreeMap<Scheme, BTreeMap<String, Hash>>;

/// The input of a review.
pub struct Assignment {
    member: String,
    /// Each model with its file, which is empty for an external model.
    models: Vec<(Vec<u8>, ModelDescription)>,
    /// The number of `models` that are tested. The others have only selected controls.
    tested_count: usize,
    period: Period,
    today: Date,
    /// The month with which `results` begin.
    first_month: Month,
    results: Vec<PackedResult>,
    /// `tables` and the declared aliases, prepared for lookups.
    references: Arc<References>,
    tables: PublishedTables,
}

impl Assignment {
    /// Creates an assignment from a snapshot of the control results, which must cover
    /// [`Period::needed_window`]. `tables` must be the tables from which the snapshot's references
    /// were built. `scores` replace the stored scores of the first model, which must be external.
    pub fn new(
        member: &str,
        (Snapshot { mut results, references }, tables): (Snapshot, &PublishedTables),
        models: Vec<(Vec<u8>, ModelDescription)>,
        (period, today): (Period, Date),
        scores: Option<&BTreeMap<Fingerprint, f64>>,
    ) -> Assignment {
        let cards = Vec::from_iter(models.iter().map(|(_, description)| description.card()));
        let first_month = period.needed_window(&cards, today).first_month(today);
        results.retain(|(_, it)| it.month() >= first_month);
        let first_unseen_day =
            models.iter().map(|(_, description)| description.first_day_after_training()).max();
        // Test cases are the member's own results. They must be later than every model's training
        // data, unless the review may use holdout models (versions of the models that were trained
        // without the newest results).
        let may_have_cases = allows_holdouts(models.len(), period)
            || results.iter().any(|(_, it)| {
                Some(it.day()) >= first_unseen_day && *it.unpack().member == *member
            });
        let with_scores = |(record, result): (Fingerprint, PackedResult)| {
            let (Some(scores), Some((_, ModelDescription::External(model)))) =
                (scores, models.first())
            else {
                return result;
            };
            let mut unpacked = result.unpack();
            unpacked.set_score(&model.name, scores.get(&record).copied());
            unpacked.pack()
        };
        let results = results.into_iter().filter(|_| may_have_cases);
        let results = results.map(with_scores).collect();
        Assignment {
            member: member.into(),
            tested_count: models.len(),
            models,
            period,
            today,
            first_month,
            results,
            references,
            tables: tables.clone(),
        }
    }

    /// Adds other models that have selected controls. The review needs their scores to check the
    /// random controls, which may not have stored them.
    #[must_use]
    pub fn with_selectors(mut self, selectors: Vec<(Vec<u8>, ModelDescription)>) -> Assignment {
        self.models.extend(selectors);
        self
    }

    /// Whether the review has no cases, in which case it finishes immediately.
    pub fn is_empty(&self) -> bool {
        self.results.is_empty()
    }

    /// Encodes the assignment for [`Assignment::decode`]. Returns several buffers, so that the
    /// control results are shared instead of copied.
    ///
    /// # Panics
    /// Never: writing to memory cannot fail.
    pub fn encode(self) -> Vec<Arc<[u8]>> {
        let mut aliases = Aliases::new();
        for (scheme, identifier) in
            self.results.iter().flat_map(|it| it.unpack().consignment.firms())
        {
            if let Some(firm) = self.references.aliased_firm_id(scheme, &identifier) {
                aliases.entry(scheme).or_default().insert(identifier.to_string(), firm);
            }
        }
        let (files, descriptions): (Vec<&ByteSlice>, Vec<_>) = self
            .models
            .iter()
            .map(|(file, description)| (<&ByteSlice>::from(&file[..]), description))
            .unzip();
        let json = serde_json::json!([descriptions, self.tables]).to_string();
        let dates = (self.period.from, self.period.until, self.today, self.first_month);
        let header = (&self.member, files, self.tested_count, json, dates, aliases);
        let mut encoder = Encoder::new(Vec::new());
        encoder.encode(header).expect("writing to a Vec cannot fail");
        let results = self.results.into_iter().map(PackedResult::into_bytes);
        [encoder.into_writer().into()].into_iter().chain(results).collect()
    }

    /// Decodes the output of [`Assignment::encode`].
    ///
    /// # Errors
    /// If the bytes are not an encoded assignment.
    pub fn decode(bytes: &[u8]) -> Result<Assignment, decode::Error> {
        let mut decoder = Decoder::new(bytes);
        let (member, files, tested_count, json, dates, aliases) =
            decoder.decode::<(_, Vec<&ByteSlice>, _, &str, _, Aliases)>()?;
        let (from, until, today, first_month) = dates;
        let (descriptions, tables): (Vec<ModelDescription>, _) =
            serde_json::from_str(json).map_err(decode::Error::message)?;
        let mut results = Vec::new();
        while decoder.position() < bytes.len() {
            results.push(PackedResult::read(&mut decoder)?);
        }
        let find_firm =
            move |scheme, identifier: &str| aliases.get(&scheme)?.get(identifier).copied();
        Ok(Assignment {
            member,
            models: files.into_iter().map(|it| it.to_vec()).zip(descriptions).collect(),
            tested_count,
            period: Period { from, until },
            today,
            first_month,
            results,
            references: Arc::new(References::new(&tables).with_aliases(find_firm)),
            tables,
        })
    }

    /// Runs the review.
    ///
    /// # Errors
    /// If a model's file is invalid.
    pub fn run(mut self) -> Result<Review, ModelError> {
        backdate_imported(self.results.iter_mut());
        let candidates = self.models.into_iter().map(|(file, description)| description.load(&file));
        let candidates = candidates.collect::<Result<Vec<_>, _>>()?;
        Ok(review(
            &self.member,
            (&self.results, self.first_month, &self.references),
            (&candidates[..self.tested_count], &candidates),
            (self.period, self.today),
        ))
    }
}

/// The CBOR encoding of `Arc<str>`.
pub(crate) mod text {
    use std::sync::Arc;

    use minicbor::{
        Decoder, Encoder,
        decode::Error as DecodeError,
        encode::{Error, Write},
    };

    pub(crate) fn encode<C, W: Write>(
        text: &str,
        encoder: &mut Encoder<W>,
        _: &mut C,
    ) -> Result<(), Error<W::Error>> {
        encoder.str(text).map(drop)
    }

    pub(crate) fn decode<C>(decoder: &mut Decoder<'_>, _: &mut C) -> Result<Arc<str>, DecodeError> {
        decoder.str().map(Arc::from)
    }
}
