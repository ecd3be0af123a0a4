//! Validation rules for `aeo` records, which hold an operator's details.

use crate::{
    json_node::JsonNode,
    problem::{Fault, Problems},
};

/// Checks that the first name is the legal name. Authorizations are issued to that name, and
/// partners show it beside the authorization number.
pub(super) fn check(record: &JsonNode<'_>, problems: &mut Problems) {
    let first = record.entries("names").next();
    if let Some(first) = first.filter(|name| name.text("kind").is_some_and(|kind| kind != "legal"))
    {
        problems.add(
            first.pointer_to("kind"),
            Fault::Contradiction,
            "the first name must be the legal name",
        );
    }
}
