//! Loading the member's registered models from the vault.

use std::{collections::VecDeque, sync::Arc};

use parking_lot::Mutex;
use precinto_analytics::{
    MAX_MODEL_BYTES, Model, WINDOW_FEATURE_VERSION, Window,
    card::{Card, Evaluation, File},
    classifier::AnyCard,
};
use precinto_exchange::CHUNK_BYTES;
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    aeo::Date,
    agreements::RecordRef,
    hash::{Hash, sha256},
    records::RecordId,
};
use precinto_records::RecordType;
use tokio::sync::Mutex as AsyncMutex;

use super::external::ExternalModel;
use crate::node::{
    owner,
    services::{exchange::Exchange, ledger_state::LedgerState},
};

/// Number of models kept in memory: the active one, and a few that are being compared with it.
const MAX_CACHED: usize = 4;

/// A model that is ready to score.
pub(super) struct LoadedModel {
    /// Commitment of the model's card.
    pub(super) commitment: Hash,
    pub(super) record: RecordRef,
    pub(super) card: Card,
    pub(super) model: Model,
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
            EvaluableModel::BuiltIn(model) => model.commitment,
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
        let cached = || self.cache.lock().iter().find(|it| it.commitment == commitment).cloned();
        if let Some(loaded) = cached() {
            return Ok(loaded);
        }
        // Another request may load the model during this wait, so check the cache again after it.
        let load_lock = self.load_lock.clone().lock_owned().await;
        if let Some(loaded) = cached() {
            return Ok(loaded);
        }
        // The load continues if its request is cancelled. Otherwise, a client with a short timeout
        // would restart it again and again.
        let this = self.clone();
        let load_task = tokio::spawn(async move {
            let _guard = load_lock;
            let loaded = Arc::new(this.read(record, commitment).await?);
            let mut cache = this.cache.lock();
            cache.push_front(loaded.clone());
            cache.truncate(MAX_CACHED);
            Ok(loaded)
        });
        load_task.await.map_err(|error| {
            NodeError::new(codes::INVALID_MODEL, format!("failed to load model {id}: {error}"))
        })?
    }

    async fn read(&self, record: RecordRef, commitment: Hash) -> Result<LoadedModel, NodeError> {
        let refuse = |name: &str, kind: &str, hint: &str| {
            let message =
                format!("model {name} is {kind}: it cannot score declarations or be activated");
            Err(NodeError {
                hint: Some(hint.into()),
                ..NodeError::new(codes::INVALID_MODEL, message)
            })
        };
        let card = match self.card(&record, &commitment)? {
            AnyCard::Risk(card) => *card,
            AnyCard::Classifier(card) => {
                let hint = "Specify a risk model. A classifier needs no activation: download its \
                            weights with `precinto model show NAME --model-file FILE`.";
                return refuse(&card.reference, "an image classifier", hint);
            }
            AnyCard::External(card) => {
                let hint = "Your own system runs an external model. A supervisor approves it with `precinto model approve`.";
                return refuse(&card.reference, "an external model", hint);
            }
        };
        let version = card.feature_version;
        if version > WINDOW_FEATURE_VERSION {
            let problem = format!(
                "the model needs feature version {version}, but this node has version {WINDOW_FEATURE_VERSION}"
            );
            return Err(invalid(&record, &problem));
        }
        let file = self.read_file(&record, &card.file, MAX_MODEL_BYTES as u64).await?;
        let model = owner::blocking(move || Model::read(&file)).await;
        let model =
            model.and_then(|it| it.with_card(&card)).map_err(|error| invalid(&record, &error))?;
        Ok(LoadedModel { commitment, record, card, model })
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
        if listed_file.bytes > max_bytes {
            return Err(invalid(record, &format!("a file of the model exceeds {max_bytes} bytes")));
        }
        let digest: Hash = listed_file.sha256.parse().map_err(|error| invalid(record, &error))?;
        let mut file = Vec::with_capacity(listed_file.bytes as usize);
        for index in 0..listed_file.bytes.div_ceil(CHUNK_BYTES as u64) as u32 {
            file.extend(self.exchange.read_or_fetch_chunk(record.clone(), digest, index).await?);
        }
        if sha256(&[&file]) != digest {
            return Err(invalid(
                record,
                &"a file of the model does not match the digest on its card",
            ));
        }
        Ok(file)
    }
}

fn invalid(record: &RecordRef, problem: &dyn std::fmt::Display) -> NodeError {
    NodeError::new(codes::INVALID_MODEL, format!("failed to load model {}: {problem}", record.id))
}
