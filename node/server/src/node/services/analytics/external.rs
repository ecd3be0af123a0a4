//! Checks that the member may train on each record in an external model's manifest. The node never
//! parses the model's file.
//!
//! An *external model* was trained with other tools. Its *manifest* lists its training records.

use precinto_analytics::{
    Health, TrainingRecords,
    card::Warning,
    expiry_warning,
    external::{ExternalCard, OwnerRecordCount},
};
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    agreements::{Purpose, RecordRef},
    cbor,
    hash::Hash,
    proof::trace::{Manifest, TrainingRecord},
};
use precinto_records::RecordType;

use super::lineage::MAX_MANIFEST_BYTES;
use crate::node::{
    port::internal,
    services::exchange::{AgreementView, Exchange},
};

const NO_MANIFEST: &str = "the manifest is not uploaded, or is malformed";

/// The cause for a record that has expired at a cutoff.
const EXPIRED: &str = "has expired";

/// A registered external model.
pub(super) struct ExternalModel {
    /// Commitment of the model's card.
    pub(super) commitment: Hash,
    pub(super) record: RecordRef,
    pub(super) card: ExternalCard,
    /// Ledger time of the registration, Unix time in milliseconds.
    pub(super) registered_ms: u64,
}

/// Returns the records on which the member may not train now, each with the cause.
fn unusable_records(
    exchange: &Exchange,
    card: &ExternalCard,
    records: Vec<TrainingRecord>,
) -> Result<Vec<(TrainingRecord, &'static str)>, NodeError> {
    let record_type: RecordType =
        card.external.record_type.parse().map_err(|error| invalid(&error))?;
    let agreement_view = AgreementView::newest(&exchange.ledger, &exchange.member)?;
    let unusable_cause = |training_record: &TrainingRecord| {
        let record =
            RecordRef { owner: training_record.owner.clone(), record_type, id: training_record.id };
        let Some(newest) = agreement_view.ledger.version(&record)? else {
            return Ok(Some("is not on the ledger"));
        };
        let ledger_commitment = match newest.number == training_record.version {
            true => Some(newest.commitment),
            false => agreement_view
                .ledger
                .version_by_number(&record, training_record.version)?
                .map(|(version, _)| version.commitment),
        };
        Ok::<_, NodeError>(if ledger_commitment != Some(training_record.commitment) {
            Some("has no such version and commitment on the ledger")
        } else if agreement_view.ledger.has_expired(&exchange.member, (record_type, &newest))? {
            Some(EXPIRED)
        } else if newest.withdrawn.is_some() {
            Some("was withdrawn")
        } else {
            let basis = exchange.basis(
                &agreement_view,
                (record_type, &newest),
                Some(Purpose::RiskModels),
            )?;
            basis.is_none().then_some("is not shared for risk-model-training")
        })
    };
    let mut unusable = Vec::new();
    for record in records {
        unusable.extend(unusable_cause(&record)?.map(|cause| (record, cause)));
    }
    Ok(unusable)
}

/// Returns the file of an uploaded manifest; empty if there is none.
fn uploaded_file(exchange: &Exchange, digest: &Hash) -> Result<Vec<u8>, NodeError> {
    let mut file = Vec::new();
    for index in 0.. {
        let Some(chunk) =
            exchange.vault.chunk(digest, index).map_err(|error| internal(&error.into()))?
        else {
            break;
        };
        file.extend(chunk);
        if file.len() as u64 > MAX_MANIFEST_BYTES {
            return Err(invalid(&format_args!("the manifest exceeds {MAX_MANIFEST_BYTES} bytes")));
        }
    }
    Ok(file)
}

/// Returns the records of an uploaded manifest.
pub(super) fn uploaded_records(
    exchange: &Exchange,
    digest: &Hash,
) -> Result<TrainingRecords, NodeError> {
    TrainingRecords::read(&uploaded_file(exchange, digest)?).map_err(|_| invalid(&NO_MANIFEST))
}

/// Checks that the uploaded manifest matches the card, and that the member may train on every
/// record in the manifest.
pub(super) fn check(exchange: &Exchange, card: &ExternalCard) -> Result<(), NodeError> {
    let digest: Hash = card.manifest.sha256.parse().map_err(|error| invalid(&error))?;
    let manifest: Manifest =
        cbor::decode(&uploaded_file(exchange, &digest)?).map_err(|_| invalid(&NO_MANIFEST))?;
    if manifest.root().is_none_or(|it| it.to_hex() != card.manifest_root)
        || OwnerRecordCount::count_by_owner(&manifest.records) != card.external.sources
    {
        return Err(invalid(&"the manifest does not match the card"));
    }
    let record_count = manifest.records.len();
    let unusable = unusable_records(exchange, card, manifest.records)?;
    let Some((first, cause)) = unusable.first() else { return Ok(()) };
    let problem = format!(
        "{} of its {record_count} records may not be used for training; the first, {} {} of {}, {cause}",
        unusable.len(),
        card.external.record_type,
        first.id,
        first.owner
    );
    let hint = "Check the type of the records. Export again for the purpose risk-model-training, and train on that export.";
    Err(NodeError { hint: Some(hint.into()), ..invalid(&problem) })
}

/// Compares a registered model's manifest with the records on which the member may train now.
pub(super) fn health(
    exchange: &Exchange,
    card: &ExternalCard,
    manifest: &[u8],
) -> Result<Health, NodeError> {
    let Manifest { records, .. } =
        cbor::decode(manifest).map_err(|error| internal(&error.into()))?;
    let record_count = records.len() as u64;
    let mut unusable = unusable_records(exchange, card, records)?;
    let expired = unusable.extract_if(.., |(_, cause)| *cause == EXPIRED).count() as u64;
    let warning = unusable.first().map(|(first, cause)| {
        let message = format!(
            "{} of the model's {record_count} training records are withdrawn, erased or no longer covered by an agreement. The \
             first, {} of {}, {cause}. Train the model again without them.",
            unusable.len(),
            first.id,
            first.owner
        );
        Warning::new("uncovered-data", message)
    });
    let uncovered = unusable.len() as u64;
    Ok(Health {
        records: record_count,
        uncovered,
        expired,
        new_members: Vec::new(),
        warnings: warning.into_iter().chain(expiry_warning(expired, record_count)).collect(),
    })
}

fn invalid(problem: &dyn std::fmt::Display) -> NodeError {
    NodeError::new(codes::INVALID_MODEL, format!("the external model is refused: {problem}"))
}
