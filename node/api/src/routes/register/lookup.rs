//! Looks up a single identifier by the same rules as the list check.

use precinto_protocol::{
    aeo::{self, Mra, Scheme, StandingAuthorization, establishment::head_office, verdict::Inquiry},
    hash::Hash,
    proof::Removals,
};
use precinto_register::{CheckedEntry, Checker, Match, Part};
use precinto_wire::ledger::AsKnown;

use super::{RegisterReader, may_read_names};
use crate::{
    access::auth::Caller,
    error::ApiError,
    extender::NameRequirement,
    model::AsKnownExt,
    routes::aeo::{fields::Operator, names::Names},
    state::AppState,
};

/// A lookup tag under which an identifier was found.
pub(in crate::routes) struct TagMatch {
    pub(in crate::routes) tag: Hash,
    /// The identifier from which the tag derives, which a proof must state. `None` if the
    /// identifier is private, or if the lookup matched an authorization number.
    pub(in crate::routes) operator: Option<Operator>,
    /// The authorizations to which the tag leads, sorted by operator, issuer and number.
    pub(in crate::routes) authorizations: Vec<StandingAuthorization>,
}

/// The result of looking up an identifier on behalf of one party.
pub(in crate::routes) struct IdentifierLookup {
    pub(in crate::routes) matched: Match,
    /// The matching tags. Empty if the identifier is unknown or ambiguous.
    pub(in crate::routes) found: Vec<TagMatch>,
    /// The head office's identifier, if the requested identifier belongs to a branch that the head
    /// office's authorization covers.
    pub(in crate::routes) head_office: Option<String>,
    /// All arrangements.
    pub(in crate::routes) mras: Vec<Mra>,
    /// The former members and the withholdings, which affect statuses and eligibility.
    pub(in crate::routes) removals: Removals,
    pub(in crate::routes) height: u64,
    pub(in crate::routes) as_of: AsKnown,
}

/// Learns which operators are one firm from `identifiers`, as a check of them would. Returns
/// whether any link is new.
pub(in crate::routes) async fn learn_links(
    state: &AppState,
    caller: &Caller,
    identifiers: Vec<(Scheme, String)>,
) -> Result<bool, ApiError> {
    let reader = RegisterReader::new(state, caller, NameRequirement::Unneeded).await?;
    let inquiry = Inquiry::new(state.node.member(), reader.as_of(None).times());
    let identify = |checker: &Checker<'_>, (scheme, value): (Scheme, String)| {
        checker.identify(&value, (scheme, value.clone()), &inquiry)
    };
    let (reader, results) = reader.check_all(state, identifiers, identify).await?;
    let links = reader.new_links(&results);
    drop(reader);
    let has_new_link = !links.is_empty();
    state.extender.learn_links(links).await?;
    Ok(has_new_link)
}

impl IdentifierLookup {
    /// Looks up an identifier, which the caller wrote as `text`.
    pub(in crate::routes) async fn read(
        state: &AppState,
        caller: &Caller,
        (text, operator): (&str, &Operator),
        party: &str,
        requested_times: Option<aeo::AsOf>,
    ) -> Result<IdentifierLookup, ApiError> {
        // Try without the name index first, because it may still be loading. That index covers the
        // private records, so it is needed only if the ledger has no match.
        let mut name_requirement = NameRequirement::Unneeded;
        loop {
            let reader = RegisterReader::new(state, caller, name_requirement).await?;
            let inquiry = Inquiry::new(party.into(), reader.as_of(requested_times).times());
            let identifier = (operator.scheme, operator.identifier.clone());
            let checked =
                reader.with_checker(|checker| checker.identify(text, identifier, &inquiry));
            if checked.matched == Match::None
                && name_requirement == NameRequirement::Unneeded
                && may_read_names(caller)
            {
                name_requirement = NameRequirement::Required;
            } else if !state.extender.learn_links(reader.new_links([&checked])).await? {
                // `learn_links` returned false, so the result is final. It returns true if the
                // lookup revealed that two operators are linked, and a withholding of one may now
                // also apply to the other. The loop then repeats the lookup.
                let head_office = head_office(operator.scheme, &operator.identifier);
                return Ok(IdentifierLookup {
                    matched: checked.matched,
                    found: tag_matches(&reader, &checked, &inquiry),
                    head_office: head_office.filter(|_| checked.evidence.contains(&Part::Branch)),
                    mras: reader.register.mras().to_vec(),
                    height: reader.register.state().height,
                    as_of: reader.as_of(requested_times),
                    removals: reader.removals,
                });
            }
        }
    }

    /// Returns all authorizations that were found.
    pub(in crate::routes) fn authorizations(&self) -> impl Iterator<Item = &StandingAuthorization> {
        self.found.iter().flat_map(|it| &it.authorizations)
    }

    /// Whether the identifier was found only in a private record. The response then counts as a
    /// read of that record, even if it shows no name.
    pub(in crate::routes) fn is_private(&self) -> bool {
        self.matched == Match::OtherIdentifier
    }

    /// Reports the reads of `names` to their owners. Returns the names if `include_names` is set,
    /// and no names otherwise.
    pub(in crate::routes) async fn report_name_reads(
        &self,
        state: &AppState,
        caller: &Caller,
        names: Names,
        include_names: bool,
    ) -> Result<Names, ApiError> {
        let names = match self.is_private() {
            true => names.report_reads(state, caller).await?,
            false => names.report_reads_or_clear(state, caller).await,
        };
        Ok(if include_names { names } else { Names::default() })
    }
}

fn tag_matches(
    reader: &RegisterReader,
    checked: &CheckedEntry,
    inquiry: &Inquiry,
) -> Vec<TagMatch> {
    let match_by_number = checked.verdict.as_ref().filter(|_| checked.matched == Match::Number);
    let mut matches = Vec::new();
    for (tag, identifier) in checked.subjects.iter().cloned() {
        let mut authorizations =
            reader.register.resolve_authorizations(tag, &inquiry.party, inquiry.as_of);
        authorizations
            .retain(|it| match_by_number.is_none_or(|verdict| verdict.authorization == *it));
        authorizations.sort_by_cached_key(|standing| {
            let authorization = &standing.authorization;
            (authorization.operator, authorization.member.clone(), authorization.number.clone())
        });
        let direct_authorizations =
            authorizations.iter().map(|it| &it.authorization).filter(|it| it.operator == tag);
        let mut published_identifiers =
            direct_authorizations.filter_map(|it| it.terms.identifier.as_ref());
        let published_identifier =
            published_identifiers.find_map(|it| Some((it.scheme.parse().ok()?, it.value.clone())));
        // A match by number gets no identifier, because a proof by identifier would also cover the
        // holder's other authorizations.
        let identifier = identifier.or(published_identifier).filter(|_| match_by_number.is_none());
        let operator = identifier.map(|(scheme, identifier)| Operator { scheme, identifier, tag });
        matches.push(TagMatch { tag, operator, authorizations });
    }
    matches
}

/// Returns the error for a proof request whose identifier is not on the ledger.
pub(in crate::routes) fn not_on_ledger_error() -> ApiError {
    let rule = "the ledger has the operator under another identifier; prove the authorization by its number, or in a list check";
    ApiError::parameter("proof", rule)
}
