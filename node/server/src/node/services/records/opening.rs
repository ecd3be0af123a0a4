//! Opens commitments, so that others can verify a record against the ledger. The owner can reveal
//! the whole document with its secret. Any holder can disclose selected fields.

use precinto_exchange::{Entry, Opening};
use precinto_ports::{NodeError, RecordOpening, codes};
use precinto_protocol::{
    agreements::RecordRef,
    commitment::{Disclosure, Field, Record, Secret},
};
use serde_json::Value;

use super::{Inner, internal};
use crate::node::services::exchange::{AgreementView, Subject};

impl Inner {
    /// Returns the document and the secret of one version. This member must own the record.
    pub(super) fn opening(
        &self,
        record: &RecordRef,
        version: Option<u32>,
    ) -> Result<RecordOpening, NodeError> {
        match self.visible_part(record, version)? {
            (version, Entry { schema, text, opening: Opening::Secret(secret), .. }) => {
                Ok(RecordOpening { version, schema, document: text, secret })
            }
            _ => Err(not_held_error(record)),
        }
    }

    /// Discloses the fields at or below each JSON pointer. Omits the fields that the member may not
    /// read now.
    pub(super) fn disclose(
        &self,
        record: &RecordRef,
        version: Option<u32>,
        pointers: &[String],
    ) -> Result<Disclosure, NodeError> {
        let (_, visible_entry) = self.visible_part(record, version)?;
        // Build the disclosure from the copy as it was delivered. Only that copy matches the
        // commitment, even if an agreement now withholds more fields.
        let delivered_copy = self
            .exchange
            .readable_entry(&visible_entry.commitment)?
            .ok_or_else(|| not_held_error(record))?;
        let invalid_fields_error =
            |cause| NodeError::new(codes::INVALID_PARAMETER, format!("fields: {cause}"));
        let disclosure = match delivered_copy.opening {
            Opening::Part(part) => part,
            Opening::Secret(secret) => {
                let full_record =
                    Record::read(record.record_type, delivered_copy.schema, &delivered_copy.text);
                let full_record = full_record.map_err(|error| internal(&error.into()))?;
                let pointers = Vec::from_iter(pointers.iter().map(String::as_str));
                let disclosed = full_record.disclose(&Secret::new(secret), &pointers);
                disclosed.map_err(|error| invalid_fields_error(error.to_string()))?
            }
        };
        let visible_document: Value =
            serde_json::from_str(&visible_entry.text).map_err(|error| internal(&error.into()))?;
        let is_chosen = |field: &Field| {
            let path = format!("{}/", field.pointer);
            pointers.iter().any(|it| path.starts_with(&format!("{it}/")))
                && visible_document.pointer(&field.pointer).is_some_and(|it| !it.is_null())
        };
        disclosure
            .narrowed(is_chosen)
            .ok_or_else(|| invalid_fields_error("the owner withholds these fields".into()))
    }

    /// Returns the version number and the readable part of `version`, or of the newest version if
    /// that is `None`.
    fn visible_part(
        &self,
        record: &RecordRef,
        version: Option<u32>,
    ) -> Result<(u32, Entry), NodeError> {
        let agreement_view = AgreementView::newest(&self.exchange.ledger, &self.exchange.member)?;
        let lookup = self.version(&agreement_view, record, version)?;
        if let Some((newest, (version, _), None)) = &lookup {
            let subject = Subject { record_type: record.record_type, version, newest };
            if agreement_view.ledger.expiry(&self.exchange.member, subject)?.is_some() {
                let message =
                    format!("record {} has expired, and its document is erased", record.id);
                let hint =
                    "A proof without fields still shows its commitment and its public facts.";
                return Err(NodeError::new(codes::RECORD_EXPIRED, message).with_hint(hint));
            }
        }
        let copy =
            lookup.and_then(|(_, (version, _), access)| Some((version.number, access?.entry)));
        copy.ok_or_else(|| not_held_error(record))
    }
}

fn not_held_error(record: &RecordRef) -> NodeError {
    let RecordRef { owner, id, .. } = record;
    let message = format!("this node does not have the document of record {id} of {owner}");
    let hint = "`precinto record history` shows whether that version exists, or was erased.";
    NodeError { hint: Some(hint.into()), ..NodeError::new(codes::UNKNOWN_RECORD, message) }
}
