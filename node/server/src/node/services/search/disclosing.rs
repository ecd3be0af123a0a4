//! The fields of an `aeo` record that a proof discloses.

use precinto_exchange::Opening;
use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::PublicIdentifier,
    agreements::RecordRef,
    commitment::{Disclosure, Field, Record, Secret},
    proof::{details::LEGAL_NAME, list::spelt},
};
use serde_json::Value;

use crate::node::{
    port::internal,
    services::exchange::{AgreementView, Exchange},
};

/// Discloses the legal name of the operator that holds an authorization, and each of its
/// identifiers that matches one of `list_entries`. The proof covers the check of a list of
/// operators, and `list_entries` are entries of that list. Omits the fields that the member may not
/// use now.
pub(super) fn disclose_holder(
    exchange: &Exchange,
    agreements: &AgreementView,
    record: &RecordRef,
    list_entries: &[String],
) -> Result<Option<Disclosure>, NodeError> {
    let Some(version) = agreements.version(record)? else { return Ok(None) };
    // The basis is the member's right to use the record: ownership or an agreement.
    let basis = exchange.basis(agreements, (record.record_type, &version), None)?;
    let Some((basis, copy)) = basis.zip(exchange.copy_of(&version)?) else { return Ok(None) };
    let document: Value = serde_json::from_str(&copy.text).map_err(|it| internal(&it.into()))?;
    let visible = basis.visible_document(&document, &copy.withheld);
    let mut pointers = Vec::from_iter(visible.pointer(LEGAL_NAME).map(|_| LEGAL_NAME.to_owned()));
    for (index, identifier) in visible["identifiers"].as_array().into_iter().flatten().enumerate() {
        let Some((scheme, value)) = identifier["scheme"].as_str().zip(identifier["value"].as_str())
        else {
            continue;
        };
        let identifier = PublicIdentifier { scheme: scheme.into(), value: value.into() };
        // `spelt` returns `Some` if the entry is a spelling of this identifier.
        if list_entries.iter().any(|entry| spelt(entry, &identifier).is_some()) {
            pointers.extend(["scheme", "value"].map(|it| format!("/identifiers/{index}/{it}")));
        }
    }
    let is_chosen = |it: &Field| pointers.contains(&it.pointer);
    Ok(match copy.opening {
        Opening::Part(part) => part.narrowed(is_chosen),
        Opening::Secret(secret) => {
            let full_record = Record::read(record.record_type, copy.schema, &copy.text)
                .map_err(|it| internal(&it.into()))?;
            Some(full_record.show(&Secret::new(secret), is_chosen))
                .filter(|it| !it.fields.is_empty())
        }
    })
}
