//! Finds identifiers that belong to the same firm, judging by their format alone. The register adds
//! the aliases that members declare on the ledger.

use precinto_protocol::aeo::{Scheme, establishment::head_office};

use crate::terms::equivalent_identifier;

/// Returns all identifiers of the same firm that can be derived from a normalized `identifier`.
/// These are the identifier itself, the equivalent trader identification number (TIN) or national
/// tax number and, for a branch, the identifiers of its head office.
pub fn equivalent_identifiers(scheme: Scheme, identifier: &str) -> Vec<(Scheme, String)> {
    let mut identifiers = vec![(scheme, identifier.to_owned())];
    identifiers.extend(equivalent_identifier(scheme, identifier));
    let head_offices: Vec<_> = identifiers
        .iter()
        .filter_map(|(scheme, value)| Some((*scheme, head_office(*scheme, value)?)))
        .collect();
    identifiers.extend(head_offices);
    identifiers
}

/// Returns the one identifier that represents all [`equivalent_identifiers`]: the national number
/// of the head office.
pub fn canonical(scheme: Scheme, identifier: &str) -> (Scheme, String) {
    // Search from the end, because the head office's identifiers come last.
    let national = equivalent_identifiers(scheme, identifier)
        .into_iter()
        .rfind(|(scheme, _)| *scheme != Scheme::Tin);
    national.unwrap_or_else(|| (scheme, identifier.to_owned()))
}
