//! The scores of an external model that a client supplies for one evaluation.

use std::collections::BTreeMap;

use precinto_analytics::{Fingerprint, card::Warning};
use precinto_exchange::IdKeys;
use precinto_ports::{NodeError, codes};
use precinto_protocol::hash::{Hash, sha256};
use precinto_records::RecordType;

use crate::node::services::{exchange::Exchange, ledger_state::LedgerState};

/// Maximum length of a reference in a message, in characters.
const MAX_QUOTED_CHARACTERS: usize = 100;

pub(super) struct SuppliedScores {
    pub(super) by_record: BTreeMap<Fingerprint, f64>,
    /// A digest of the records and their scores, under which the evaluation is cached.
    pub(super) digest: Hash,
    /// The warning about references that name no control result.
    pub(super) warning: Option<Warning>,
}

impl SuppliedScores {
    /// Finds the member's control result for each reference.
    pub(super) fn resolve(
        exchange: &Exchange,
        keys: &IdKeys,
        scores: &BTreeMap<String, f64>,
    ) -> Result<SuppliedScores, NodeError> {
        let ledger = LedgerState::newest(&exchange.ledger)?;
        let mut by_record = BTreeMap::new();
        let mut digest_input = Vec::new();
        let mut unknown = Vec::new();
        for (reference, score) in scores {
            let located = exchange.locate((&ledger, keys), RecordType::ControlResult, reference)?;
            if let Some(version) = located.version.filter(|it| it.withdrawn.is_none()) {
                let earlier =
                    by_record.insert(Fingerprint::new(&exchange.member, version.id), *score);
                if earlier.is_some_and(|it| it.total_cmp(score).is_ne()) {
                    let message = format!(
                        "the control result {reference:?} has two scores: 12 and 12.0 are the same reference"
                    );
                    return Err(NodeError::new(codes::INVALID_FIELD, message));
                }
                digest_input.extend(version.id.0.into_iter().chain(score.to_le_bytes()));
            } else {
                unknown.push(reference);
            }
        }
        let message = unknown.first().map(|first| {
            format!(
                "{} of the {} references of the scores name none of your control results; the first is {:?}",
                unknown.len(),
                scores.len(),
                String::from_iter(first.chars().take(MAX_QUOTED_CHARACTERS))
            )
        });
        if let Some(message) = message.as_ref().filter(|_| by_record.is_empty()) {
            let hint = "Write the references as they are on record, with their leading zeros.";
            let error = NodeError::new(codes::UNKNOWN_RECORD, message.clone());
            return Err(NodeError { hint: Some(hint.into()), ..error });
        }
        let warning = message.map(|it| Warning::new("unknown-references", it + "."));
        Ok(SuppliedScores { by_record, digest: sha256(&[&digest_input]), warning })
    }
}
