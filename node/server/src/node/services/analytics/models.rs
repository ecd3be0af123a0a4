//! Loading the member's registered models from the vault.

use std::{
    collections::{BTreeSet, VecDeque},
    sync::Arc,
};

use parking_lot::Mutex;
use precinto_analytics::{
    MAX_MODEL_BYTES, Model, WINDOW_FEATURE_VERSION, Window,
    card::{Card, Evaluation, File, Warning},
    classifier::AnyCard,
};
use precinto_exchange::CHUNK_BYTES;
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    aeo::Date,
    agreements::RecordRef,
    hash::{Hash, sha256},
    records::{ModelStatus, RecordId},
};
use precinto_records::{Facts, RecordType};
use sha2::{Digest, Sha256};
use tokio::sync::Mutex as AsyncMutex;

use super::external::ExternalModel;
use crate::node::{
    owner,
    services::{exchange::Exchange, ledger_state::LedgerState},
};

/// Number of models kept in memory: the active one, and a few that are being compared with it.
const MAX_CACHED: usize = 4;

/// The member's active and retired models, each with the commitment of its card.
type UsedModels = BTreeSet<(RecordId, Hash)>;

/// A model that is ready to score.
pub(super) struct LoadedModel {
    /// Commitment of the model's card.
    pub(super) commitment: Hash,
    pub(super) record: RecordRef,
    /// The card, with the `correction`.
    pub(super) card: Card,
    /// The warning that the card's test is inconclusive, if the stored card lacks it.
    pub(super) correction: Option<Warning>,
    /// The used models with which the card was compared.
    used: UsedModels,
    pub(super) model: Arc<Model>,
}

/// A model that the node can evaluate.
#[derive(Clone)]
pub(super) enum EvaluableModel {
    BuiltIn(Arc<LoadedModel>),
    External(Arc<ExternalModel>),
    /// An external model that is not registered yet.
    Unregistered {
        /// The day after the newest control in the model's training data.
        unseen_from: Date,
    },
}

impl LoadedModel {
    pub(super) fn window(&self) -> Window {
        self.model.window()
    }
}

impl EvaluableModel {
    /// Returns a digest of everything that an evaluation needs to know about the model.
    pub(super) fn digest(&self) -> Hash {
        match self {
            EvaluableModel::BuiltIn(model) => {
                sha256(&[&model.commitment.0, &[model.correction.is_some().into()]])
            }
            EvaluableModel::External(model) => model.commitment,
            EvaluableModel::Unregistered { unseen_from } => sha256(&[&unseen_from.0.to_le_bytes()]),
        }
    }

    pub(super) fn name(&self) -> &str {
        match self {
            EvaluableModel::BuiltIn(model) => &model.card.reference,
            EvaluableModel::External(model) => &model.card.reference,
            EvaluableModel::Unregistered { .. } => "",
        }
    }

    /// Returns the card of a built-in model.
    pub(super) fn card(&self) -> Option<&Card> {
        if let EvaluableModel::BuiltIn(model) = self { Some(&model.card) } else { None }
    }

    /// Returns the test on the model's card, if it is conclusive.
    pub(super) fn card_evaluation(&self) -> Option<&Evaluation> {
        match self {
            EvaluableModel::BuiltIn(model) => model.card.conclusive_evaluation(),
            EvaluableModel::External(model) => model.card.evaluation.as_ref(),
            EvaluableModel::Unregistered { .. } => None,
        }
    }
}

pub(super) struct Models {
    exchange: Arc<Exchange>,
    /// The loaded models, the most recently loaded first.
    cache: Mutex<VecDeque<Arc<LoadedModel>>>,
    /// Held while a model loads, so that concurrent requests do not multiply memory use.
    load_lock: Arc<AsyncMutex<()>>,
}

impl Models {
    pub(super) fn new(exchange: Arc<Exchange>) -> Models {
        Models { exchange, cache: Mutex::default(), load_lock: Arc::default() }
    }

    /// Returns a model's record and the commitment of its card, unless the model is withdrawn.
    /// Error messages use `name`.
    pub(super) fn locate(&self, id: RecordId, name: &str) -> Result<(RecordRef, Hash), NodeError> {
        let owner = self.exchange.member.clone();
        let record = RecordRef { owner, record_type: RecordType::Model, id };
        let version = LedgerState::newest(&self.exchange.ledger)?.version(&record)?;
        let version = version.filter(|it| it.withdrawn.is_none()).ok_or_else(|| {
            let message = format!("{} has no model {name:?}, or has withdrawn it", record.owner);
            NodeError::new(codes::UNKNOWN_MODEL, message)
        })?;
        Ok((record, version.commitment))
    }

    /// Loads one of the member's models, unless the model is withdrawn. Error messages use `name`.
    pub(super) async fn load(
        self: &Arc<Self>,
        id: RecordId,
        name: &str,
    ) -> Result<Arc<LoadedModel>, NodeError> {
        let (record, commitment) = self.locate(id, name)?;
        let used = self.used()?;
        let cached = || self.cached(&commitment, &used);
        if let Some(loaded) = cached()? {
            return Ok(loaded);
        }
        // Another request may load the model during this wait, so check the cache again after it.
        let load_lock = self.load_lock.clone().lock_owned().await;
        if let Some(loaded) = cached()? {
            return Ok(loaded);
        }
        // The load continues if its request is cancelled. Otherwise, a client with a short timeout
        // would restart it again and again.
        let this = self.clone();
        let load_task = tokio::spawn(async move {
            let _guard = load_lock;
            let model = Arc::new(this.read(&record, &commitment).await?);
            let loaded = Arc::new(this.with_card((record, commitment), model, &used)?);
            let mut cache = this.cache.lock();
            cache.push_front(loaded.clone());
            cache.truncate(MAX_CACHED);
            Ok(loaded)
        });
        load_task.await.map_err(|error| {
            NodeError::new(codes::INVALID_MODEL, format!("failed to load model {id}: {error}"))
        })?
    }

    fn used(&self) -> Result<UsedModels, NodeError> {
        let mut used = BTreeSet::new();
        let ledger = LedgerState::newest(&self.exchange.ledger)?;
        ledger.each_record(RecordType::Model, &self.exchange.member, |version| {
            let is_used =
                matches!(&version.facts, Facts::Model(it) if it.status != ModelStatus::Candidate);
            used.extend(
                (is_used && version.withdrawn.is_none())
                    .then_some((version.id, version.commitment)),
            );
            Ok(())
        })?;
        Ok(used)
    }

    /// Returns a model from the cache. Compares its card again if the used models have changed.
    fn cached(
        &self,
        commitment: &Hash,
        used: &UsedModels,
    ) -> Result<Option<Arc<LoadedModel>>, NodeError> {
        let mut cache = self.cache.lock();
        let Some(loaded) = cache.iter_mut().find(|it| it.commitment == *commitment) else {
            return Ok(None);
        };
        if loaded.used != *used {
            let version = (loaded.record.clone(), *commitment);
            *loaded = Arc::new(self.with_card(version, loaded.model.clone(), used)?);
        }
        Ok(Some(loaded.clone()))
    }

    /// Joins a model with its card. The card's test may be inconclusive although the card does not
    /// say so, because an earlier release or another client wrote it.
    fn with_card(
        &self,
        (record, commitment): (RecordRef, Hash),
        model: Arc<Model>,
        used: &UsedModels,
    ) -> Result<LoadedModel, NodeError> {
        let mut card = self.risk_card(&record, &commitment)?;
        let was_conclusive = card.conclusive_evaluation().is_some();
        // A card that is lost or has not arrived must not prevent scoring with another model.
        let mut compared = BTreeSet::new();
        let mut cards = Vec::new();
        for &(id, commitment) in used {
            let used_card = self.risk_card(&RecordRef { id, ..record.clone() }, &commitment);
            if !used_card.as_ref().is_err_and(|error| error.retryable) {
                compared.insert((id, commitment));
            }
            cards.extend(used_card);
        }
        card.compare_with_used(&cards);
        let is_corrected = was_conclusive && card.conclusive_evaluation().is_none();
        let correction = is_corrected.then(|| card.warnings[0].clone());
        Ok(LoadedModel { commitment, record, card, correction, used: compared, model })
    }

    /// Returns the card of a model, and fails unless that is a built-in risk model.
    fn risk_card(&self, record: &RecordRef, commitment: &Hash) -> Result<Card, NodeError> {
        let refuse = |name: &str, kind: &str, hint: &str| {
            let message =
                format!("model {name} is {kind}: it cannot score declarations or be activated");
            Err(NodeError {
                hint: Some(hint.into()),
                ..NodeError::new(codes::INVALID_MODEL, message)
            })
        };
        match self.card(record, commitment)? {
            AnyCard::Risk(card) => Ok(*card),
            AnyCard::Classifier(card) => {
                let hint = "Specify a risk model. A classifier needs no activation: download its \
                            weights with `precinto model show NAME --model-file FILE`.";
                refuse(&card.reference, "an image classifier", hint)
            }
            AnyCard::External(card) => {
                let hint = "Your own system runs an external model. A supervisor approves it with `precinto model approve`.";
                refuse(&card.reference, "an external model", hint)
            }
        }
    }

    async fn read(&self, record: &RecordRef, commitment: &Hash) -> Result<Model, NodeError> {
        let card = self.risk_card(record, commitment)?;
        let version = card.feature_version;
        if version > WINDOW_FEATURE_VERSION {
            let problem = format!(
                "the model needs feature version {version}, but this node has version {WINDOW_FEATURE_VERSION}"
            );
            return Err(invalid(record, &problem));
        }
        let file = self.read_file(record, &card.file, MAX_MODEL_BYTES as u64).await?;
        let model = owner::blocking(move || Model::read(&file)).await;
        model.and_then(|it| it.with_card(&card)).map_err(|error| invalid(record, &error))
    }

    /// Returns the card of a model.
    pub(super) fn card(&self, record: &RecordRef, commitment: &Hash) -> Result<AnyCard, NodeError> {
        let entry = self.exchange.readable_entry(commitment)?.ok_or_else(|| {
            if self.exchange.vault.is_lost(record, commitment) {
                return invalid(
                    record,
                    &"the model was lost with a vault; train or import a model again",
                );
            }
            let message = format!("the card of model {} has not reached this node", record.id);
            NodeError::new(codes::FILE_NOT_HERE, message).retryable()
        })?;
        AnyCard::read(&entry.text).map_err(|error| invalid(record, &error))
    }

    /// Returns a built-in or an external model that is not withdrawn. Error messages use `name`.
    pub(super) async fn load_evaluable(
        self: &Arc<Self>,
        id: RecordId,
        name: &str,
    ) -> Result<EvaluableModel, NodeError> {
        let (record, commitment) = self.locate(id, name)?;
        let AnyCard::External(card) = self.card(&record, &commitment)? else {
            return self.load(id, name).await.map(EvaluableModel::BuiltIn);
        };
        let first_version =
            LedgerState::newest(&self.exchange.ledger)?.version_by_number(&record, 1)?;
        let (first_version, _) =
            first_version.ok_or_else(|| invalid(&record, &"it has no first version"))?;
        let registered_ms = first_version.recorded_ms;
        Ok(EvaluableModel::External(Arc::new(ExternalModel {
            commitment,
            record,
            card: *card,
            registered_ms,
        })))
    }

    /// Reads a file that a card lists. Fails if the file is larger than `max_bytes`.
    pub(super) async fn read_file(
        &self,
        record: &RecordRef,
        listed_file: &File,
        max_bytes: u64,
    ) -> Result<Vec<u8>, NodeError> {
        let mut file = Vec::with_capacity(listed_file.bytes.min(max_bytes) as usize);
        let append = |chunk: &[u8]| {
            file.extend(chunk);
            Ok(())
        };
        self.read_chunks(record, (listed_file, max_bytes), append).await?;
        Ok(file)
    }

    /// Like [`Self::read_file`], but passes each chunk to `consume`. The chunks are valid only if
    /// the call succeeds.
    pub(super) async fn read_chunks(
        &self,
        record: &RecordRef,
        (listed_file, max_bytes): (&File, u64),
        mut consume: impl FnMut(&[u8]) -> Result<(), NodeError>,
    ) -> Result<(), NodeError> {
        if listed_file.bytes > max_bytes {
            return Err(invalid(record, &format!("a file of the model exceeds {max_bytes} bytes")));
        }
        let digest: Hash = listed_file.sha256.parse().map_err(|error| invalid(record, &error))?;
        let mut hasher = Sha256::new();
        for index in 0..listed_file.bytes.div_ceil(CHUNK_BYTES as u64) as u32 {
            let chunk = self.exchange.read_or_fetch_chunk(record.clone(), digest, index).await?;
            hasher.update(&chunk);
            consume(&chunk)?;
        }
        if hasher.finalize()[..] != digest.0 {
            return Err(invalid(
                record,
                &"a file of the model does not match the digest on its card",
            ));
        }
        Ok(())
    }
}

fn invalid(record: &RecordRef, problem: &dyn std::fmt::Display) -> NodeError {
    NodeError::new(codes::INVALID_MODEL, format!("failed to load model {}: {problem}", record.id))
}
