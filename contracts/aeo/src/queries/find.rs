//! The queries `find` and `benefit`: an identifier's authorizations, and their eligibility under an
//! arrangement.

use alloc::{collections::BTreeMap, string::String, vec, vec::Vec};

use precinto_contract::{
    Host, Key, Result, check_member, decode_args, decode_stored, encode_result, scan,
};
use precinto_protocol::{
    aeo::{
        Alias, AliasMode, AsOf, BenefitQuery, Mra, StandingAuthorization, benefit as answer,
        query::{FindAnswer, FindQuery, FoundOperator, Via},
        withholding::Withholdings,
    },
    hash::Hash,
};

use super::resolve_as_of;
use crate::{keys, mra, record, withholding};

/// `find`: returns the authorizations that match an identifier, directly or through aliases.
pub(crate) fn find(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let FindQuery { tag, viewer, as_of } = decode_args(args)?;
    if let Some(viewer) = &viewer {
        check_member("viewer", viewer)?;
    }
    let lookup = Lookup { tag, viewer, issuer: None, as_of: resolve_as_of(host, as_of) };
    encode_result(&FindAnswer { as_of: lookup.as_of, operators: lookup.operators(host)? })
}

/// `benefit`: returns whether an operator is eligible for benefits under an arrangement, and the
/// reason.
pub(crate) fn benefit(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let query: BenefitQuery = decode_args(args)?;
    mra::check_id(&query.mra)?;
    check_member("member", &query.member)?;
    check_member("partner", &query.partner)?;
    let lookup = Lookup {
        tag: query.tag,
        viewer: Some(query.member.clone()),
        issuer: Some(query.partner.clone()),
        as_of: resolve_as_of(host, query.as_of),
    };
    let mra: Option<Mra> = host.read(&keys::mra(&query.mra))?;
    let operators = lookup.operators(host)?;
    let mut withholdings = Withholdings::default();
    for tag in
        operators.iter().map(|it| it.operator).filter(|it| *it != query.tag).chain([query.tag])
    {
        for entry in withholding::decisions(host, &tag, &query.member) {
            withholdings.push(entry?);
        }
    }
    let authorizations: Vec<_> = operators.into_iter().flat_map(|it| it.authorizations).collect();
    let answer =
        answer::benefit_with(&query, lookup.as_of, mra.as_ref(), &authorizations, &withholdings);
    encode_result(&answer)
}

/// A look-up of an identifier.
struct Lookup {
    tag: Hash,
    /// The querying member. An alias of mode `Receiver` applies only if this member declared it.
    viewer: Option<String>,
    /// The member whose authorizations are returned; `None` for all members.
    issuer: Option<String>,
    as_of: AsOf,
}

impl Lookup {
    /// Returns the matching operators that have at least one authorization. The direct match comes
    /// first. Matches through aliases follow, sorted by tag.
    fn operators(&self, host: &dyn Host) -> Result<Vec<FoundOperator>> {
        let direct = self.authorizations(host, &self.tag, self.issuer.as_deref())?;
        let mut operators =
            vec![FoundOperator { operator: self.tag, via: vec![], authorizations: direct }];
        for (operator, declarations) in self.alias_declarations(host)? {
            operators.push(self.operator_via_aliases(host, operator, &declarations)?);
        }
        operators.retain(|operator| !operator.authorizations.is_empty());
        Ok(operators)
    }

    /// Returns the tag's alias declarations that were in force at `self.as_of`, grouped by
    /// operator.
    fn alias_declarations(
        &self,
        host: &dyn Host,
    ) -> Result<BTreeMap<Hash, Vec<(Alias, AliasMode)>>> {
        let mut by_operator: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (_, value) in scan::all(host, &keys::alias_declarations(&self.tag)) {
            let alias: Alias = decode_stored(&value)?;
            if let Some(mode) = alias.mode_at(self.as_of.recorded_ms) {
                by_operator.entry(alias.operator).or_default().push((alias, mode));
            }
        }
        Ok(by_operator)
    }

    /// Returns the authorizations of `operator` that the viewer reaches through `declarations`.
    fn operator_via_aliases(
        &self,
        host: &dyn Host,
        operator: Hash,
        declarations: &[(Alias, AliasMode)],
    ) -> Result<FoundOperator> {
        let leads_to = |(alias, mode): &&(Alias, AliasMode), issuer: &str| {
            alias.leads(*mode, self.viewer.as_deref(), issuer)
        };
        let mut authorizations = Vec::new();
        // The viewer's own `Receiver` alias leads to all members' authorizations. Any other alias
        // leads only to the authorizations that its declaring member granted.
        let has_receiver_alias = declarations.iter().any(|(alias, mode)| {
            *mode == AliasMode::Receiver && self.viewer.as_ref() == Some(&alias.member)
        });
        if has_receiver_alias {
            authorizations = self.authorizations(host, &operator, self.issuer.as_deref())?;
        } else {
            for (alias, _) in declarations
                .iter()
                .filter(|declaration| leads_to(declaration, &declaration.0.member))
            {
                if self.issuer.as_ref().is_none_or(|issuer| issuer == &alias.member) {
                    authorizations.extend(self.authorizations(
                        host,
                        &operator,
                        Some(&alias.member),
                    )?);
                }
            }
        }
        let was_used = |declaration: &&(Alias, AliasMode)| {
            authorizations
                .iter()
                .any(|standing| leads_to(declaration, &standing.authorization.member))
        };
        let via = declarations.iter().filter(was_used);
        let via = via.map(|(alias, mode)| Via { member: alias.member.clone(), mode: *mode });
        Ok(FoundOperator { operator, via: via.collect(), authorizations })
    }

    /// Returns an operator's authorizations at `self.as_of`, optionally only those of the member
    /// `issuer`.
    fn authorizations(
        &self,
        host: &dyn Host,
        operator: &Hash,
        issuer: Option<&str>,
    ) -> Result<Vec<StandingAuthorization>> {
        let operator_prefix = keys::authorizations_of(operator);
        let prefix: Key =
            issuer.map_or_else(|| operator_prefix.clone(), |member| operator_prefix.with(member));
        let mut authorizations = Vec::new();
        for (_, value) in scan::all(host, &prefix) {
            authorizations.extend(record::status_at(host, decode_stored(&value)?, self.as_of)?);
        }
        Ok(authorizations)
    }
}
