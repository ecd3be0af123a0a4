//! Refuses a reference such as `12.0` if the record `12` exists, and the reverse. A tool that reads
//! references as numbers adds or removes that ending, and every record of its table would be filed
//! a second time.

use precinto_exchange::IdKeys;
use precinto_import::records::{other_spellings, without_zero_fractions};
use precinto_ports::{FilingError, NodeError, codes};
use precinto_protocol::records::Version;
use precinto_records::{Facts, Fault, Problem, RecordType};

use super::Inner;
use crate::node::services::{
    exchange::{has_spellings, reference_of},
    ledger_state::LedgerState,
};

impl Inner {
    /// Fails if `reference` is on record in another spelling. `current` is the newest version of
    /// the record to which the reference has led.
    pub(super) fn check_spelling(
        &self,
        ledger_and_keys @ (_, keys): (&LedgerState, &IdKeys),
        (record_type, reference): (RecordType, &str),
        current: Option<&Version<Facts>>,
        follows: Option<u32>,
    ) -> Result<(), FilingError> {
        if !has_spellings(record_type) {
            return Ok(());
        }
        let Some(current) = current else {
            return self.check_new_reference(ledger_and_keys, record_type, reference);
        };
        // A client may replace a version that this node has not seen, so `12` with `follows` can
        // correct `12.0`. A node that has seen the version must give the same answer.
        let has_own_id = keys.derive_ids(record_type, reference).contains(&current.id);
        if has_own_id && follows == Some(current.number) {
            return Ok(());
        }
        let plain = without_zero_fractions(reference);
        match self.exchange.readable_entry(&current.commitment)?.as_ref().and_then(reference_of) {
            Some(other) if other != reference && without_zero_fractions(&other) == plain => {
                Err(other_spelling_error(&other, current))
            }
            None if !has_own_id
                && reference != plain
                && current.withdrawn.is_none()
                && self.may_arrive(record_type, current) =>
            {
                let message = format!(
                    "this node is still fetching the record's newest version, and cannot tell whether its reference is {reference} or {plain}"
                );
                Err(NodeError::new(codes::NOT_CAUGHT_UP, message).retryable().into())
            }
            _ => Ok(()),
        }
    }

    /// Searches the records from before data format 6, whose ids come from their own spelling.
    fn check_new_reference(
        &self,
        ledger_and_keys: (&LedgerState, &IdKeys),
        record_type: RecordType,
        reference: &str,
    ) -> Result<(), FilingError> {
        for other in other_spellings(reference) {
            let found =
                self.exchange.locate_spellings(ledger_and_keys, record_type, &other, None)?;
            if let Some(version) = found.version {
                return Err(other_spelling_error(&other, &version));
            }
        }
        Ok(())
    }
}

/// Returns the error for a reference that is on record, in `version`, with the spelling `other`.
fn other_spelling_error(other: &str, version: &Version<Facts>) -> FilingError {
    let consequence = match version.withdrawn {
        Some(_) => "was withdrawn, and a withdrawal is final".into(),
        None => format!(
            "is on record: write the reference as the text {other}, and save the table's \
             references as text"
        ),
    };
    let hint = format!("is the same number as the reference {other}, which {consequence}");
    let problem = Problem { pointer: "/reference".into(), code: Fault::Contradiction, hint };
    FilingError::Invalid(vec![problem])
}
