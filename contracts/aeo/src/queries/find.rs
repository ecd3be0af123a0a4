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

use super::resolved;
use crate::{keys, mra, record, withholding};

/// `find`: returns the authorizations that match an identifier, directly or through aliases.
pub(crate) fn find(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let FindQuery { tag, viewer, as_of } = decode_args(args)?;
    if let Some(viewer) = &viewer {
        check_member("viewer", viewer)?;
    }
    let lookup = Lookup { tag, viewer, granting: None, as_of: resolved(host, as_of) };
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
        granting: Some(query.partner.clone()),
        as_of: resolved(host, query.as_of),
    };
    let mra: Option<Mra> = host.read(&keys::mra(&query.mra))?;
    let found = lookup.operators(host)?;
    let mut decisions = Withholdings::default();
    for tag in found.iter().map(|it| it.operator).filter(|it| *it != query.tag).chain([query.tag]) {
        for entry in withholding::decisions(host, &tag, &query.member) {
            decisions.push(entry?);
        }
    }
    let authorizations: Vec<_> = found.into_iter().flat_map(|it| it.authorizations).collect();
    let answer =
        answer::benefit_with(&query, lookup.as_of, mra.as_ref(), &authorizations, &decisions);
    encode_result(&answer)
}

/// A look-up of an identifier.
struct Lookup {
    tag: Hash,
    /// The querying member, whose own aliases of mode `Receiver` apply.
    viewer: Option<String>,
    /// The member whose authorizations are returned; `None` for all members.
    granting: Option<String>,
    as_of: AsOf,
}

impl Lookup {
    /// Returns the matching operators that have at least one authorization. The direct match comes
    /// first. Matches through aliases follow, sorted by tag.
    fn operators(&self, host: &dyn Host) -> Result<Vec<FoundOperator>> {
        let direct = self.authorizations(host, &self.tag, self.granting.as_deref())?;
        let mut found =
            vec![FoundOperator { operator: self.tag, via: vec![], authorizations: direct }];
        for (operator, declarations) in self.declarations(host)? {
            found.push(self.aliased(host, operator, &declarations)?);
        }
        found.retain(|operator| !operator.authorizations.is_empty());
        Ok(found)
    }

    /// Returns the tag's alias declarations that were in force at `self.as_of`, grouped by
    /// operator.
    fn declarations(&self, host: &dyn Host) -> Result<BTreeMap<Hash, Vec<(Alias, AliasMode)>>> {
        let mut by_operator: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (_, value) in scan::all(host, &keys::meanings(&self.tag)) {
            let alias: Alias = decode_stored(&value)?;
            if let Some(mode) = alias.mode_at(self.as_of.recorded_ms) {
                by_operator.entry(alias.operator).or_default().push((alias, mode));
            }
        }
        Ok(by_operator)
    }

    /// Returns the authorizations of `operator` that the viewer reaches through `declarations`.
    fn aliased(
        &self,
        host: &dyn Host,
        operator: Hash,
        declarations: &[(Alias, AliasMode)],
    ) -> Result<FoundOperator> {
        let leads_to = |(alias, mode): &&(Alias, AliasMode), granting: &str| {
            alias.leads(*mode, self.viewer.as_deref(), granting)
        };
        let mut authorizations = Vec::new();
        // The viewer's own `Receiver` alias leads to all members' authorizations. Any other alias
        // leads only to the authorizations that its declaring member granted.
        let has_receiver_alias = declarations
            .iter()
            .any(|it| it.1 == AliasMode::Receiver && self.viewer.as_ref() == Some(&it.0.member));
        if has_receiver_alias {
            authorizations = self.authorizations(host, &operator, self.granting.as_deref())?;
        } else {
            for (alias, _) in declarations.iter().filter(|it| leads_to(it, &it.0.member)) {
                if self.granting.as_ref().is_none_or(|granting| granting == &alias.member) {
                    authorizations.extend(self.authorizations(
                        host,
                        &operator,
                        Some(&alias.member),
                    )?);
                }
            }
        }
        let was_used = |it: &&(Alias, AliasMode)| {
            authorizations.iter().any(|found| leads_to(it, &found.authorization.member))
        };
        let via = declarations.iter().filter(was_used);
        let via = via.map(|(alias, mode)| Via { member: alias.member.clone(), mode: *mode });
        Ok(FoundOperator { operator, via: via.collect(), authorizations })
    }

    /// Returns an operator's authorizations at `self.as_of`, optionally only those of the member
    /// `granting`.
    fn authorizations(
        &self,
        host: &dyn Host,
        operator: &Hash,
        granting: Option<&str>,
    ) -> Result<Vec<StandingAuthorization>> {
        let operator = keys::of_operator(operator);
        let prefix: Key = granting.map_or_else(|| operator.clone(), |member| operator.with(member));
        let mut found = Vec::new();
        for (_, value) in scan::all(host, &prefix) {
            found.extend(record::status_at(host, decode_stored(&value)?, self.as_of)?);
        }
        Ok(found)
    }
}
