//! Verification of a list proof (docs/assurance/FORMATS.md).

use alloc::{string::String, vec::Vec};

use super::{
    ListProof, ListRow, ListSubject, MAX_LIST_ROWS,
    entry::{matches_authorization_number, spells},
};
use crate::{
    aeo::{
        AsOf, Authorization, Date, Mra, PublicIdentifier, StandingAuthorization,
        establishment::head_office,
        identifier,
        proven::{ProvenOperators, read_arrangements},
        verdict::{Coverage, Inquiry, Verdict, suspended_or_revoked},
    },
    proof::{ChainError, ProofBundle, ProofError, Proven, Removals, Verifier, details::Details},
};

/// Maximum number of subjects (lookup tags) per row. Nodes write at most four: a national tax
/// number, the same number as a TIN, and both for a branch's head office.
const MAX_SUBJECTS: usize = 8;

const NOT_IDENTIFIED: &str = "not-identified";
const UNPROVEN: &str = "unproven";

/// The error for a file in which a lookup tag does not match its identifier under the lookup key.
pub const WRONG_TAG: ProofError =
    ProofError::Mismatch("a lookup tag is not that of its identifier");

/// The results of a verified list.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ProvenList {
    /// Index of the part that has the earliest head. A *head* is the signed block against which a
    /// part is proven. The time of the earliest head counts as the time of the whole proof.
    pub earliest: usize,
    /// The checkpoint and the signers of that part.
    pub proven: Proven,
    /// The times of the check. The recorded time is capped at the time of the earliest head.
    pub as_of: AsOf,
    /// One result for each of [`ListProof::rows`].
    pub rows: Vec<ProvenRow>,
}

/// The result for one row.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ProvenRow {
    /// [`Verdict::reason`] or `no-authorization`. A row that is not proven has `not-identified` or
    /// `unproven`.
    pub reason: &'static str,
    /// The verdict, and the status of its authorization as returned by [`Removals::authorization`].
    pub verdict: Option<(Verdict, &'static str)>,
    /// The evidence that the entry refers to that authorization, if there is any.
    pub tie: Option<Tie>,
    /// The identifiers for which the result is proven. They might differ from the text of the
    /// entry.
    pub identifiers: Vec<PublicIdentifier>,
    /// The holder's legal name in the issuer's record, if the file discloses it.
    pub name: Option<String>,
    /// The types and roles for which the row is eligible.
    #[doc(hidden)]
    pub covers: Vec<Coverage>,
    /// For an eligible row, the operator's other authorizations that are suspended or revoked.
    #[doc(hidden)]
    pub suspended_or_revoked: Vec<StandingAuthorization>,
}

/// The evidence that a list entry refers to an authorization.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Tie {
    /// The entry is the authorization's number.
    Number,
    /// The entry matches the row's identifiers, and their tags were verified with the lookup key.
    LookupKey,
    /// The entry matches the identifier that is published in the authorization.
    Published,
    /// The entry matches an identifier that is disclosed from the issuer's `aeo` record.
    IssuerRecord,
}

impl Tie {
    /// Returns the name that verifiers report.
    pub fn name(self) -> &'static str {
        match self {
            Tie::Number => "number",
            Tie::LookupKey => "lookup-key",
            Tie::Published => "published",
            Tie::IssuerRecord => "issuer-record",
        }
    }
}

impl ProvenRow {
    fn without_verdict(reason: &'static str) -> ProvenRow {
        ProvenRow {
            reason,
            verdict: None,
            tie: None,
            identifiers: Vec::new(),
            name: None,
            covers: Vec::new(),
            suspended_or_revoked: Vec::new(),
        }
    }

    /// Whether the file has everything on which the row's result depends.
    pub fn is_proven(&self) -> bool {
        ![NOT_IDENTIFIED, UNPROVEN].contains(&self.reason)
    }

    /// Whether the row is proven and eligible.
    pub fn is_due(&self) -> bool {
        self.verdict.as_ref().is_some_and(|(verdict, _)| verdict.is_due())
    }
}

impl ListProof {
    /// Verifies the file, and derives the result of each row. `contract` is the id of the `aeo`
    /// contract.
    ///
    /// # Errors
    /// [`ProofError::Mismatch`] if the file exceeds a limit, [`WRONG_TAG`], or the reason why a
    /// bundle is refused.
    pub fn verify(
        &self,
        verifier: &Verifier,
        contract: u32,
        lookup_key: Option<&[u8; 32]>,
    ) -> Result<ProvenList, ChainError> {
        self.verify_with_details(verifier, contract, None, lookup_key)
    }

    /// Like [`ListProof::verify`], but also reads the issuers' details. `details` is the id of the
    /// `aeo-details` contract.
    ///
    /// # Errors
    /// See [`ListProof::verify`].
    pub fn verify_with_details(
        &self,
        verifier: &Verifier,
        contract: u32,
        details: Option<u32>,
        lookup_key: Option<&[u8; 32]>,
    ) -> Result<ProvenList, ChainError> {
        self.results(|it| verifier.bundle(it), contract, details, lookup_key)
    }

    /// Derives the results from the bundles that `verify` accepts. `contract` and `details` are
    /// contract ids, as in [`ListProof::verify_with_details`].
    #[doc(hidden)]
    pub fn results(
        &self,
        verify: impl Fn(&ProofBundle) -> Result<Proven, ChainError>,
        contract: u32,
        details: Option<u32>,
        lookup_key: Option<&[u8; 32]>,
    ) -> Result<ProvenList, ChainError> {
        self.check_limits()?;
        let mut rows = Vec::new();
        let mut heads = Vec::new();
        for (index, part) in self.parts.iter().enumerate() {
            let proven = verify(&part.bundle)?;
            let time_ms = part.bundle.head.block.time_ms;
            let as_of = AsOf { recorded_ms: self.as_of.recorded_ms.min(time_ms), ..self.as_of };
            let removals = Removals::proven(&part.bundle, &proven.signers);
            let inputs = PartInputs {
                inquiry: Inquiry {
                    party: self.party.clone(),
                    as_of,
                    aeo_type: self.aeo_type,
                    role: self.role,
                },
                operators: ProvenOperators::read(&part.bundle, contract).with_removals(removals),
                mras: read_arrangements(&part.bundle, contract),
                details: Details::read(
                    &part.bundle,
                    part.details.as_deref().unwrap_or_default(),
                    details,
                )?,
                has_lookup_key: lookup_key.is_some(),
            };
            rows.extend(part.rows.iter().map(|row| inputs.decide(row)));
            heads.push(PartHead { time_ms, part_index: index, proven, as_of });
        }
        let has_wrong_tag = |subject: &ListSubject| {
            let key_and_identifier = lookup_key.zip(subject.identifier.as_ref());
            key_and_identifier.is_some_and(|(key, claimed)| {
                identifier::compute_lookup_tag(key, &claimed.scheme, &claimed.value) != subject.tag
            })
        };
        if self.rows().flat_map(|it| &it.subjects).any(has_wrong_tag) {
            return Err(WRONG_TAG.into());
        }
        let earliest_head = heads.into_iter().min_by_key(|head| head.time_ms);
        let PartHead { part_index, proven, as_of, .. } =
            earliest_head.ok_or(ProofError::Mismatch("the list is empty"))?;
        Ok(ProvenList { earliest: part_index, proven, as_of, rows })
    }

    fn check_limits(&self) -> Result<(), ProofError> {
        let problem = if self.rows().count() > MAX_LIST_ROWS {
            "the list has more than 10,000 rows"
        } else if self.parts.iter().any(|it| it.rows.is_empty()) {
            "a part of the list has no rows"
        } else if self.rows().any(|it| it.subjects.len() > MAX_SUBJECTS) {
            "a row has too many lookup tags"
        } else if self.as_of.effective_ms.max(self.as_of.recorded_ms) >= Date::LAST.end_ms() {
            "the list states a time after the year 9999"
        } else {
            return Ok(());
        };
        Err(ProofError::Mismatch(problem))
    }
}

/// The verified head of one part's bundle.
struct PartHead {
    time_ms: u64,
    part_index: usize,
    proven: Proven,
    as_of: AsOf,
}

/// The data from which the results of one part's rows are derived.
struct PartInputs {
    inquiry: Inquiry,
    operators: ProvenOperators,
    mras: Option<Vec<Mra>>,
    details: Details,
    /// Whether the verifier has the lookup key, and therefore checks each identifier against its
    /// tag.
    has_lookup_key: bool,
}

fn is_branch(subject: &ListSubject) -> bool {
    let identifier = subject.identifier.as_ref();
    identifier.and_then(|it| head_office(it.scheme.parse().ok()?, &it.value)).is_some()
}

impl PartInputs {
    fn decide(&self, row: &ListRow) -> ProvenRow {
        let Inquiry { party, as_of, .. } = &self.inquiry;
        let removals = self.operators.removals();
        if row.subjects.is_empty() {
            return ProvenRow::without_verdict(NOT_IDENTIFIED);
        }
        let has_all_listings = row.subjects.iter().all(|it| self.operators.is_complete(it.tag));
        let Some(mras) = self.mras.as_ref().filter(|_| has_all_listings) else {
            return ProvenRow::without_verdict(UNPROVEN);
        };
        let find_authorizations = |subject: &ListSubject| {
            self.operators.authorizations(subject.tag, Some(party.as_str()), *as_of)
        };
        // Beside a branch, any other subject is the branch's head office.
        let has_branch = row.subjects.iter().any(is_branch);
        let (own_subjects, head_subjects): (Vec<_>, Vec<_>) =
            row.subjects.iter().partition(|it| !has_branch || is_branch(it));
        let [own_tags, head_tags] =
            [&own_subjects, &head_subjects].map(|all| Vec::from_iter(all.iter().map(|it| it.tag)));
        let [all_own, all_head] = [&own_subjects, &head_subjects]
            .map(|all| Vec::from_iter(all.iter().copied().flat_map(find_authorizations)));
        // `row.only` is set if the entry is an authorization number. Other authorizations of the
        // same operator then do not decide.
        let counts = |StandingAuthorization { authorization: it, .. }: &&StandingAuthorization| {
            row.only
                .as_ref()
                .is_none_or(|(member, number)| it.member == *member && it.number == *number)
        };
        let [own, head] =
            [&all_own, &all_head].map(|all| Vec::from_iter(all.iter().filter(counts).cloned()));
        if own
            .iter()
            .chain(&head)
            .any(|candidate| removals.is_unproven(&candidate.authorization.member))
            || (removals.is_unproven(party)
                && mras.iter().any(|it| it.terms.parties.contains(party)))
        {
            return ProvenRow::without_verdict(UNPROVEN);
        }
        let mut result = ProvenRow::without_verdict("no-authorization");
        let mut verdicts = self.inquiry.verdicts_for_branch(
            (&own_tags, &own),
            (&head_tags, &head),
            mras,
            removals,
        );
        result.covers = Coverage::of(&verdicts);
        let verdict = verdicts.pop();
        let subjects = match &verdict {
            None => Vec::from_iter(&row.subjects),
            Some(verdict) if own.contains(&verdict.authorization) => own_subjects,
            Some(_) => head_subjects,
        };
        if self.has_lookup_key && row.only.is_none() {
            result.identifiers.extend(subjects.iter().filter_map(|it| it.identifier.clone()));
        }
        if let Some(verdict) = verdict {
            if verdict.is_due() {
                result.suspended_or_revoked = suspended_or_revoked(all_own.iter().chain(&all_head));
            }
            let deciding_authorization = &verdict.authorization.authorization;
            result.reason = verdict.reason();
            result.tie = self.find_tie(row, &subjects, deciding_authorization);
            if result.tie == Some(Tie::Published) {
                result.identifiers =
                    deciding_authorization.terms.identifier.iter().cloned().collect();
            }
            let disclosed_identifier = self
                .details
                .matching_identifier(deciding_authorization, &row.entry)
                .filter(|_| row.only.is_none());
            if let Some(disclosed_identifier) =
                disclosed_identifier.filter(|_| result.tie.is_none())
            {
                result.tie = Some(Tie::IssuerRecord);
                result.identifiers = [disclosed_identifier].into();
            }
            let holder =
                self.details.holder(&deciding_authorization.member, &deciding_authorization.number);
            result.name = holder.and_then(|it| it.name.clone());
            let (status, _) = removals.authorization(&verdict.authorization, *as_of);
            result.verdict = Some((verdict, status));
        }
        result
    }

    /// Returns the evidence that the row's entry refers to the authorization that decided the
    /// verdict, if there is any. `subjects` lead to that authorization.
    fn find_tie(
        &self,
        row: &ListRow,
        subjects: &[&ListSubject],
        deciding_authorization: &Authorization,
    ) -> Option<Tie> {
        if row.only.is_some() {
            return matches_authorization_number(&row.entry, &deciding_authorization.number)
                .then_some(Tie::Number);
        }
        let matches_entry = |subject: &ListSubject| {
            subject.identifier.as_ref().is_some_and(|identifier| spells(&row.entry, identifier))
        };
        if self.has_lookup_key && subjects.iter().copied().all(matches_entry) {
            return Some(Tie::LookupKey);
        }
        // The contract cannot check that a published identifier belongs to its tag, so another
        // authorization with the same tag could publish a wrong identifier. Trust only the
        // identifier that the deciding authorization itself publishes.
        let is_published = |subject: &ListSubject| {
            subject.tag == deciding_authorization.operator
                && subject.identifier == deciding_authorization.terms.identifier
                && matches_entry(subject)
        };
        subjects.iter().copied().any(is_published).then_some(Tie::Published)
    }
}
