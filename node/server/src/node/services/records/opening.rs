//! Openings of commitments: an own document with its secret, or some fields of a readable copy.

use precinto_api::{NodeError, RecordOpening, codes};
use precinto_exchange::{Entry, Opening};
use precinto_protocol::{
    agreements::RecordRef,
    commitment::{Disclosure, Field, Record, Secret},
};
use serde_json::Value;

use super::{Inner, internal};
use crate::node::services::exchange::AgreementView;

impl Inner {
    /// Returns a version of an own record with its secret.
    pub(super) fn opening(
        &self,
        record: &RecordRef,
        version: Option<u32>,
    ) -> Result<RecordOpening, NodeError> {
        match self.readable_copy(record, version)? {
            (version, Entry { schema, text, opening: Opening::Secret(secret), .. }) => {
                Ok(RecordOpening { version, schema, document: text, secret })
            }
            _ => Err(not_held(record)),
        }
    }

    /// Discloses the fields at or below each pointer, as far as the member may read them now.
    pub(super) fn disclose(
        &self,
        record: &RecordRef,
        version: Option<u32>,
        pointers: &[String],
    ) -> Result<Disclosure, NodeError> {
        let (_, readable) = self.readable_copy(record, version)?;
        // The commitment covers the copy as delivered, even if an agreement now withholds more.
        let copy = self.exchange.readable(&readable.commitment)?.ok_or_else(|| not_held(record))?;
        let invalid = |cause| NodeError::new(codes::INVALID_PARAMETER, format!("fields: {cause}"));
        let delivered = match copy.opening {
            Opening::Part(part) => part,
            Opening::Secret(secret) => {
                let whole = Record::read(record.record_type, copy.schema, &copy.text);
                let whole = whole.map_err(|error| internal(&error.into()))?;
                let pointers = Vec::from_iter(pointers.iter().map(String::as_str));
                let disclosed = whole.disclose(&Secret::new(secret), &pointers);
                disclosed.map_err(|error| invalid(error.to_string()))?
            }
        };
        let visible: Value =
            serde_json::from_str(&readable.text).map_err(|error| internal(&error.into()))?;
        let is_chosen = |field: &Field| {
            let path = format!("{}/", field.pointer);
            pointers.iter().any(|it| path.starts_with(&format!("{it}/")))
                && visible.pointer(&field.pointer).is_some_and(|it| !it.is_null())
        };
        delivered
            .narrowed(is_chosen)
            .ok_or_else(|| invalid("the owner withholds these fields".into()))
    }

    /// Returns the number and the readable part of a version, by default the newest.
    fn readable_copy(
        &self,
        record: &RecordRef,
        version: Option<u32>,
    ) -> Result<(u32, Entry), NodeError> {
        let agreed = AgreementView::newest(&self.exchange.ledger, &self.exchange.member)?;
        let found = self.version(&agreed, record, version)?;
        let copy =
            found.and_then(|(_, (version, _), access)| Some((version.number, access?.entry)));
        copy.ok_or_else(|| not_held(record))
    }
}

fn not_held(record: &RecordRef) -> NodeError {
    let RecordRef { owner, id, .. } = record;
    let message = format!("this node does not have the document of record {id} of {owner}");
    let hint = "`precinto record history` shows whether that version exists, or was erased.";
    NodeError { hint: Some(hint.into()), ..NodeError::new(codes::UNKNOWN_RECORD, message) }
}
