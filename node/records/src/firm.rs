//! Identifiers whose format alone shows that they name the same firm. Declared aliases are on the
//! ledger, and the register adds them.

use precinto_protocol::aeo::{Scheme, establishment::head_office};

use crate::terms::equivalent;

/// Returns all identifiers of the same firm that follow from a normalized `identifier`: itself, the
/// equivalent TIN or national tax number, and for a branch the identifiers of its head office.
pub fn spellings(scheme: Scheme, identifier: &str) -> Vec<(Scheme, String)> {
    let mut all = vec![(scheme, identifier.to_owned())];
    all.extend(equivalent(scheme, identifier));
    let heads: Vec<_> =
        all.iter().filter_map(|it| Some((it.0, head_office(it.0, &it.1)?))).collect();
    all.extend(heads);
    all
}

/// Returns the one identifier that represents all [`spellings`]: the national number of the head
/// office.
pub fn canonical(scheme: Scheme, identifier: &str) -> (Scheme, String) {
    let national = spellings(scheme, identifier).into_iter().rfind(|it| it.0 != Scheme::Tin);
    national.unwrap_or_else(|| (scheme, identifier.to_owned()))
}
