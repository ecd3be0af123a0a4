//! Decides eligibility for MRA benefits from a verified proof. The inputs are the proof's listings,
//! each of which holds all state entries under one key prefix (docs/assurance/FORMATS.md).

use alloc::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    vec::Vec,
};

use super::{
    ALIAS, Alias, AsOf, BenefitReason, HISTORY, MRA, Mra, StandingAuthorization,
    eligibility::{Eligibility, Question},
    standing,
    standing::Recorded,
    withholding::{concerns_withholding, is_joined_mark, read_log},
};
use crate::{
    cbor,
    hash::Hash,
    proof::{Listing, ProofBundle, RecordValue, Removals},
    state::{RecordLogEntry, StateKey},
};

/// The histories and alias declarations of the identifiers that a proof lists completely.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ProvenOperators {
    histories: BTreeMap<Hash, Vec<Vec<Recorded>>>,
    aliases: BTreeMap<Hash, Vec<Alias>>,
    removals: Removals,
    /// Whether an alias links an operator in the proof to an operator whose benefits are withheld.
    has_link_to_withheld: bool,
}

/// The result of a [`Question`] under one arrangement.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Decision {
    /// The reason that comes closest to eligibility.
    pub reason: BenefitReason,
    /// Whether the proof has all the data on which the decision depends. If not, an authorization
    /// that the proof omits might be eligible.
    pub complete: bool,
    /// The results by party, issuer and authorization.
    pub results: Vec<Eligibility>,
}

impl Decision {
    /// Returns the result that comes closest to eligibility. The last result wins a tie.
    pub(crate) fn closest_to_eligible(&self) -> Option<&Eligibility> {
        self.results.iter().max_by_key(|it| it.answer.rank())
    }

    /// Returns the reason's name, or `withheld` if a party withholds the benefit.
    #[doc(hidden)]
    pub fn reason_name(&self) -> &'static str {
        self.closest_to_eligible().map_or(self.reason.name(), |it| it.answer.reason_name())
    }
}

impl ProvenOperators {
    /// Reads the listings of a verified bundle. `contract` is the id of the `aeo` contract. A
    /// listing that cannot be decoded is treated as omitted. Call
    /// [`ProvenOperators::with_removals`] afterwards to detect a proof that omits a member's
    /// removal.
    pub fn read(bundle: &ProofBundle, contract: u32) -> ProvenOperators {
        let listings = || bundle.listings().filter(|it| it.prefix.contract() == contract);
        let withholdings = listings().flat_map(Listing::records).filter_map(read_log).flatten();
        let removals =
            Removals::from_listings(bundle).with_withholdings(Arc::new(withholdings.collect()));
        let has_link_to_withheld = listings().flat_map(Listing::records).any(is_joined_mark);
        let mut proven =
            ProvenOperators { removals, has_link_to_withheld, ..ProvenOperators::default() };
        for listing in listings() {
            proven.add_listing(listing);
        }
        proven
    }

    /// Sets the member removals to take into account. Pass the result of [`Removals::proven`] for
    /// the same bundle. The withholdings that were read from the bundle are kept.
    #[must_use]
    pub fn with_removals(self, removals: Removals) -> ProvenOperators {
        let removals = removals.with_withholdings(self.removals.withholdings().clone());
        ProvenOperators { removals, ..self }
    }

    /// Returns the member removals that are taken into account.
    pub fn removals(&self) -> &Removals {
        &self.removals
    }

    /// Stores the histories or the aliases that a listing holds for one lookup tag. Stores nothing
    /// and returns `None` if the listing cannot be decoded.
    fn add_listing(&mut self, listing: &Listing) -> Option<()> {
        let components: Vec<_> = listing.prefix.components().collect();
        let [kind, tag] = &components[..] else { return None };
        let tag = Hash(tag[..].try_into().ok()?);
        let records = listing.records().iter().filter(|it| !concerns_withholding(it));
        let values = records.map(|record| &record.value);
        if kind == HISTORY {
            self.histories.insert(tag, values.map(read_history).collect::<Option<_>>()?);
        } else if kind == ALIAS {
            let aliases = values.map(|value| match value {
                RecordValue::Plain(value) => cbor::decode::<Alias>(value).ok(),
                RecordValue::Log(_) => None,
            });
            self.aliases.insert(tag, aliases.collect::<Option<_>>()?);
        }
        Some(())
    }

    /// Returns the lookup tags that the proof is about. These are the tags with an alias listing
    /// or, if there are none, the tags with a history listing.
    pub fn identifiers(&self) -> Vec<Hash> {
        match self.aliases.is_empty() {
            true => self.histories.keys().copied().collect(),
            false => self.aliases.keys().copied().collect(),
        }
    }

    /// Whether the proof lists an identifier's aliases, its histories, and the histories of all the
    /// aliases' operators.
    pub fn is_complete(&self, tag: Hash) -> bool {
        self.aliases.get(&tag).is_some_and(|aliases| {
            aliases
                .iter()
                .map(|it| it.operator)
                .chain([tag])
                .all(|it| self.histories.contains_key(&it))
        })
    }

    /// Returns the authorizations to which an identifier resolves for `viewer` (for any member if
    /// `None`), sorted by operator, issuer and number. Their statuses ignore member removals: use
    /// [`Removals::authorization`] to get the status to report.
    pub fn authorizations(
        &self,
        tag: Hash,
        viewer: Option<&str>,
        as_of: AsOf,
    ) -> Vec<StandingAuthorization> {
        let aliases = self.aliases.get(&tag).map_or(&[][..], Vec::as_slice);
        let matches_identifier = |candidate: &StandingAuthorization| {
            let operator = candidate.authorization.operator;
            let issuer = &candidate.authorization.member;
            let resolves_to_candidate =
                |alias: &Alias| alias.reaches(operator, issuer, viewer, as_of.recorded_ms);
            operator == tag || aliases.iter().any(resolves_to_candidate)
        };
        let operators: BTreeSet<Hash> = aliases.iter().map(|it| it.operator).chain([tag]).collect();
        let histories = operators.iter().filter_map(|it| self.histories.get(it)).flatten();
        histories
            .filter_map(|history| standing(history, as_of))
            .filter(matches_identifier)
            .collect()
    }

    /// Evaluates a query under an arrangement. Pass `None` for an arrangement that is proven
    /// absent.
    pub fn decide(&self, mra: Option<&Mra>, question: &Question) -> Decision {
        let Question { tag, as_of, .. } = *question;
        let mut results = Vec::new();
        let Some(mra) = mra.filter(|mra| mra.accepted_ms(&mra.proposed_by, as_of).is_some()) else {
            return Decision { reason: BenefitReason::UnknownMra, complete: true, results };
        };
        let parties = &mra.terms.parties;
        let authorizations = self.authorizations(tag, None, as_of);
        let specifies_both_members = question.party.is_some() && question.issuer.is_some();
        let issuers: BTreeSet<_> = match &question.issuer {
            Some(issuer) => [issuer].into(),
            None if authorizations.is_empty() => parties.iter().collect(),
            None => authorizations.iter().map(|it| &it.authorization.member).collect(),
        };
        for party in question.party.as_ref().map_or(&parties[..], core::slice::from_ref) {
            let visible_to_party = self.authorizations(tag, Some(party), as_of);
            for &issuer in
                issuers.iter().filter(|issuer| specifies_both_members || **issuer != party)
            {
                let issuer_authorizations =
                    visible_to_party.iter().filter(|it| it.authorization.member == *issuer);
                let tags = issuer_authorizations.clone().map(|it| it.authorization.operator);
                let mut issuer_authorizations: Vec<_> =
                    issuer_authorizations.cloned().map(Some).collect();
                if issuer_authorizations.is_empty() {
                    issuer_authorizations.push(None);
                }
                let evaluate = |authorization: Option<StandingAuthorization>| {
                    // A withholding of another operator in `tags` can apply to this authorization
                    // too. `evaluate_with` does not know `tags`, but it applies a withholding of
                    // the queried tag. So find the withheld operator here, and pass its tag as the
                    // queried tag.
                    let operator =
                        authorization.as_ref().map_or(tag, |it| it.authorization.operator);
                    let governing_entry = self.removals.withholdings().governing(
                        operator,
                        &[tag],
                        tags.clone(),
                        party,
                        as_of,
                    );
                    let tag = governing_entry.map_or(tag, |it| it.decision.operator);
                    Question { tag, ..question.clone() }.evaluate_with(
                        mra,
                        (party, issuer),
                        authorization,
                        &self.removals,
                    )
                };
                results.extend(issuer_authorizations.into_iter().filter_map(evaluate));
            }
        }
        // Restore the queried tag, which `evaluate` might have replaced.
        results.iter_mut().for_each(|it| it.query.tag = tag);
        let evaluated_count = results.len();
        let has_all_listings = self.aliases.get(&tag).is_some_and(|aliases| {
            let party_aliases = aliases.iter().filter(|it| parties.contains(&it.member));
            party_aliases
                .map(|it| it.operator)
                .chain([tag])
                .all(|it| self.histories.contains_key(&it))
        });
        // Drop the results that say "due" if the proof is incomplete and an alias links the
        // operator to an operator whose benefits are withheld. The withholding might be in a
        // listing that the proof omits.
        results.retain(|it| !it.answer.is_due() || has_all_listings || !self.has_link_to_withheld);
        // Drop a result if the proof does not show whether the party or the issuer was removed from
        // the network. Keep a result whose reason is `MraEnded` or sorts before it: the arrangement
        // is then not in force anyway, so a removal does not matter.
        results.retain(|Eligibility { query, answer, .. }| {
            answer.reason <= BenefitReason::MraEnded
                || ![&query.member, &query.partner]
                    .iter()
                    .any(|member| self.removals.is_unproven(member))
        });
        let complete = has_all_listings && results.len() == evaluated_count;
        let reason = results.iter().map(|it| it.answer.reason).max();
        Decision { reason: reason.unwrap_or(BenefitReason::UnknownOperator), complete, results }
    }
}

/// Returns all arrangements, sorted by id, or `None` if the verified bundle does not list them.
/// `contract` is the id of the `aeo` contract.
pub fn read_arrangements(bundle: &ProofBundle, contract: u32) -> Option<Vec<Mra>> {
    let prefix = StateKey::new(contract).component(MRA).ok()?;
    let listing = bundle.listings().find(|it| it.prefix == prefix)?;
    let arrangements = listing.records().iter().map(|record| match &record.value {
        RecordValue::Plain(value) => cbor::decode::<Mra>(value).ok(),
        RecordValue::Log(_) => None,
    });
    arrangements.collect()
}

/// Decodes the record log of an authorization.
pub fn read_history(value: &RecordValue) -> Option<Vec<Recorded>> {
    let RecordValue::Log(entries) = value else { return None };
    let decode_entry = |entry: &RecordLogEntry| {
        Some(Recorded {
            recorded_ms: entry.time_ms,
            transition: cbor::decode(&entry.payload).ok()?,
        })
    };
    entries.iter().map(decode_entry).collect()
}
