//! Branches (establishments) that share their company's authorization.
//!
//! In Brazil, each establishment has its own tax id (CNPJ), and all CNPJs of one company begin with
//! the same eight characters. A certificate that is granted to the head office covers all
//! establishments. A certificate that is granted to a branch covers only that branch.

use alloc::{format, string::String};

use super::{Scheme, Standing, StandingAuthorization};

/// Number of leading characters of a CNPJ that identify the company.
pub const CNPJ_ROOT_CHARS: usize = 8;

/// The establishment number that marks a head office in a CNPJ.
const HEAD_OFFICE: &str = "0001";

/// Builds the head office's CNPJ from `root`, the eight characters that identify the company.
pub fn of_root(root: &str) -> Option<String> {
    let mut cnpj = format!("{root}{HEAD_OFFICE}");
    // Append the two check digits.
    for _ in 0..2 {
        cnpj.push(super::identifier::cnpj_check_digit(&cnpj)?);
    }
    Scheme::BrCnpj.normalize_stored(&cnpj).ok().filter(|_| root.len() == CNPJ_ROOT_CHARS)
}

/// Converts a branch's normalized identifier to its head office's identifier in the same scheme.
/// Returns `None` for any other identifier.
pub fn head_office(scheme: Scheme, identifier: &str) -> Option<String> {
    let (country, cnpj) = match scheme {
        Scheme::BrCnpj => ("", identifier),
        Scheme::Tin => ("BR", identifier.strip_prefix("BR")?),
        _ => return None,
    };
    // Continue only if the CNPJ is a branch's, and is valid and already normalized.
    cnpj.get(CNPJ_ROOT_CHARS..).filter(|suffix| !suffix.starts_with(HEAD_OFFICE))?;
    Scheme::BrCnpj.normalize_stored(cnpj).ok().filter(|normalized| normalized == cnpj)?;
    of_root(&cnpj[..CNPJ_ROOT_CHARS]).map(|head_cnpj| format!("{country}{head_cnpj}"))
}

/// Whether a branch's authorizations take precedence over its head office's. They do if any of them
/// is valid or suspended.
pub fn decides_alone<'a>(
    authorizations: impl IntoIterator<Item = &'a StandingAuthorization>,
) -> bool {
    authorizations
        .into_iter()
        .any(|it| matches!(it.standing, Standing::Valid | Standing::Suspended))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_branch_has_a_head_office() {
        for (scheme, identifier, expected) in [
            (Scheme::BrCnpj, "47318265000287", Some("47318265000104")),
            (Scheme::Tin, "BR47318265000287", Some("BR47318265000104")),
            (Scheme::BrCnpj, "12ABC34501DE35", Some("12ABC345000188")),
            (Scheme::BrCnpj, "47318265000104", None),
            (Scheme::Tin, "BR47318265000288", None),
            (Scheme::Tin, "BR191", None),
            (Scheme::Aeo, "47318265000287", None),
        ] {
            assert_eq!(head_office(scheme, identifier).as_deref(), expected, "{identifier}");
        }
    }
}
