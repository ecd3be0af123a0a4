//! Branches (establishments) that share their company's authorization.
//!
//! In Brazil, each establishment has its own tax id (CNPJ), and all CNPJs of one company begin with
//! the same eight characters. A certificate that is granted to the head office covers all
//! establishments, except in the roles that belong to one site, such as a warehouse. A certificate
//! that is granted to a branch covers only that branch.

use alloc::{format, string::String, vec::Vec};

use super::{Scheme, Standing, StandingAuthorization, SupplyChainRole};

/// Number of leading characters of a CNPJ that identify the company.
pub const CNPJ_ROOT_CHARS: usize = 8;

/// The establishment number that marks a head office in a CNPJ.
const HEAD_OFFICE: &str = "0001";

/// Builds the head office's CNPJ from `root`, the eight characters that identify the company.
pub fn of_root(root: &str) -> Option<String> {
    of_establishment(root, HEAD_OFFICE)
}

/// Builds a CNPJ from a company's root and the four characters of one of its establishments.
#[doc(hidden)]
pub fn of_establishment(root: &str, establishment: &str) -> Option<String> {
    let mut cnpj = format!("{root}{establishment}");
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

/// Whether a branch has an authorization that is valid or suspended. Such an authorization takes
/// precedence over the head office's only in its own roles.
pub fn decides_alone<'a>(
    authorizations: impl IntoIterator<Item = &'a StandingAuthorization>,
) -> bool {
    authorizations
        .into_iter()
        .any(|it| matches!(it.standing, Standing::Valid | Standing::Suspended))
}

/// Whether a head office's authorization can cover a branch in `role`. `own` are the branch's own
/// authorizations.
#[doc(hidden)]
pub fn covers_branch(role: SupplyChainRole, own: &[StandingAuthorization]) -> bool {
    use SupplyChainRole::{
        AirportOperator, BondedPremises, IndustrialPark, PortOperator, TerminalOperator,
        WarehouseKeeper,
    };
    let site_roles = [
        WarehouseKeeper,
        PortOperator,
        AirportOperator,
        TerminalOperator,
        BondedPremises,
        IndustrialPark,
    ];
    !site_roles.contains(&role)
        && !decides_alone(own.iter().filter(|it| it.authorization.terms.roles.contains(&role)))
}

/// Returns the authorizations of a head office that cover a branch, each reduced to the roles in
/// which it does. `own` are the branch's own authorizations.
#[doc(hidden)]
pub fn reduced_for_branch(
    head_office: &[StandingAuthorization],
    own: &[StandingAuthorization],
) -> Vec<StandingAuthorization> {
    let mut reduced = head_office.to_vec();
    reduced.retain_mut(|standing| {
        let roles = &mut standing.authorization.terms.roles;
        roles.retain(|role| covers_branch(*role, own));
        !roles.is_empty()
    });
    reduced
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
