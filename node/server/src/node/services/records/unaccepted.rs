//! Warns the officer who files a record that a partner will receive only in part, or not at all,
//! because their agreements do not accept the record's schema.
//!
//! A node cannot see which release a partner runs. Only a node that knows a schema can sign an
//! annex that names it, so a partner without such an annex may be unable to read the record.

use std::collections::BTreeSet;

use precinto_ports::NodeError;
use precinto_protocol::agreements::{Asked, covering};
use precinto_records::{Fault, Problem, Record, RecordType, Schema, sharing::annexed_fields};

use super::Inner;
use crate::node::{health::clock::wall_clock_ms, services::ledger_state::SignedAgreements};

/// Returns the names of the annexed fields that a record has.
fn used_fields(record: &Record) -> impl Iterator<Item = &'static str> {
    annexed_fields(record.schema()).filter(|it| record.value().get(it).is_some())
}

/// Returns the warning for a valid record of the member `owner`, if it needs one.
pub(in crate::node) fn warning(
    signed: &SignedAgreements,
    owner: &str,
    record: &Record,
) -> Option<Problem> {
    let schema = record.schema();
    annexed_fields(schema).next()?;
    let record_type = schema.record_type;
    let facts = record.facts()?;
    let now_ms = wall_clock_ms();
    let lacks_annex = |receiver: &&str| {
        let query = Asked { owner, receiver, record_type, facts: Some(facts.scope(now_ms)) };
        let grants = covering(signed.as_signed(), &query, now_ms);
        let versions =
            grants.iter().map(|it| signed.accepted_version(&it.agreement.id, record_type));
        *receiver != owner && versions.max().is_some_and(|it| it < schema.version)
    };
    let parties = signed.as_signed().iter().flat_map(|it| &it.parties).map(|it| it.member.as_str());
    let partners = Vec::from_iter(BTreeSet::from_iter(parties).into_iter().filter(lacks_annex));
    if partners.is_empty() {
        return None;
    }
    let used_fields = Vec::from_iter(used_fields(record).map(|it| format!("/{it}")));
    let loss = match used_fields.is_empty() {
        true => String::new(),
        false => format!(", so they do not receive {}", used_fields.join(", ")),
    };
    let hint = format!(
        "no agreement with these partners accepts the schema {}{loss}: {}. A partner whose node \
         runs release 0.6.0 or older receives nothing of this record until it upgrades",
        schema.name(),
        partners.join(", ")
    );
    let pointer = used_fields.into_iter().next().unwrap_or_default();
    Some(Problem { pointer, code: Fault::SchemaNotAccepted, hint })
}

impl Inner {
    /// Returns the [`warning`] of each document that has just been filed.
    pub(super) fn sharing_warnings(
        &self,
        record_type: RecordType,
        documents: &[String],
    ) -> Result<Vec<Option<Problem>>, NodeError> {
        let schema_in_force = self.schema(record_type)?;
        let owner = self.node.member();
        let signed = self.ledger()?.agreements(&owner)?;
        let newest = Schema::newest(record_type);
        let warn = |text: &String| {
            // Most documents have no annexed field, and need no parsing. JSON writes a field's name
            // either literally or with `\u` escapes.
            let may_have_field = annexed_fields(newest).chain(["\\u"]).any(|it| text.contains(it));
            let schema = schema_in_force.or(may_have_field.then_some(newest))?;
            annexed_fields(schema).next()?;
            let record = Record::from_stored(schema.hash(), text)?;
            // Without a schema in force, a record gets the oldest schema that it fits.
            let has_schema = schema_in_force.is_some() || used_fields(&record).next().is_some();
            warning(&signed, &owner, &record).filter(|_| has_schema)
        };
        Ok(documents.iter().map(warn).collect())
    }
}
