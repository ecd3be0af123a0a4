//! The result of a list check for one entry, which names the operator to look up.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{
        Scheme, Standing, StandingAuthorization,
        establishment::head_office,
        verdict::{Coverage, Verdict},
    },
    hash::Hash,
};

use crate::{ConfirmableName, Flaw};

/// Maximum length of [`CheckedEntry::other_authorizations`].
pub(crate) const MAX_OTHER_AUTHORIZATIONS: usize = 10;

/// A part of an entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Part {
    /// An identifier of the operator.
    Identifier,
    /// The identifier of a company's branch, through which its head office was found.
    Branch,
    /// An authorization number.
    Number,
    /// A name.
    Name,
    /// A country.
    Country,
}

impl Part {
    /// Returns the name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            Part::Identifier => "identifier",
            Part::Branch => "branch",
            Part::Number => "number",
            Part::Name => "name",
            Part::Country => "country",
        }
    }
}

/// The way in which an entry matches an operator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Match {
    /// By an identifier that the ledger knows, directly or as an alias.
    Identifier,
    /// By an authorization number.
    Number,
    /// By an identifier that only the issuer's private record lists.
    OtherIdentifier,
    /// By the legal name.
    Name,
    /// The entry only resembles a name, or its parts do not all fit the operator.
    Similar,
    /// The entry fits several operators.
    Ambiguous,
    /// Nothing fits.
    None,
    /// The entry is empty, too long, or a mistyped identifier.
    Invalid,
}

impl Match {
    /// Returns the name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            Match::Identifier => "identifier",
            Match::Number => "number",
            Match::OtherIdentifier => "other-identifier",
            Match::Name => "name",
            Match::Similar => "similar",
            Match::Ambiguous => "ambiguous",
            Match::None => "none",
            Match::Invalid => "invalid",
        }
    }
}

/// The result for one entry.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckedEntry {
    /// The way in which the entry matches an operator.
    pub matched: Match,
    /// The verdict; present only if the entry matches exactly one operator.
    pub verdict: Option<Verdict>,
    /// The operator's other authorizations or, without a verdict, the candidates. Valid ones come
    /// first.
    pub other_authorizations: Vec<StandingAuthorization>,
    /// The types and roles for which the entry is eligible.
    pub covers: Vec<Coverage>,
    /// For an eligible entry, the other authorizations that are suspended or revoked.
    pub suspended_or_revoked: Vec<StandingAuthorization>,
    /// For a branch without a verdict, its head office's authorizations, which do not cover it.
    pub head_office_only: Vec<StandingAuthorization>,
    /// The operators among the candidates whose benefits the party withholds.
    pub withheld_candidates: BTreeSet<Hash>,
    /// For a branch, the subjects of the establishment that does not decide the verdict: the branch
    /// or its head office.
    pub other_subjects: Vec<(Hash, Option<(Scheme, String)>)>,
    /// For an eligible branch, the further subjects with which a proof shows what the yes covers.
    pub branch_subjects: Vec<(Hash, Option<(Scheme, String)>)>,
    /// The lookup tags that the result is based on. Each has its identifier if the entry supplied
    /// it.
    pub subjects: Vec<(Hash, Option<(Scheme, String)>)>,
    /// The forms of the entry's identifier that the ledger knows. The list is empty unless it shows
    /// that two lookup tags are one firm: the ledger knows two forms, such as a national number and
    /// its TIN, or the identifier is that of a branch.
    pub(crate) linking_identifiers: Vec<(Scheme, String)>,
    /// The reason why the entry is invalid. With [`Match::None`], the entry is only possibly
    /// invalid.
    pub flaw: Option<Flaw>,
    /// With a verdict, the parts of the entry that fit the operator.
    pub evidence: Vec<Part>,
    /// With [`Match::Similar`], the part that contradicts the others.
    pub conflicting_part: Option<Part>,
    /// Whether the entry has a country that is not a known name or code.
    pub unreadable_country: bool,
    /// Present if the entry consists only of a name that needs an officer's confirmation, or has
    /// received one.
    pub confirmable_name: Option<ConfirmableName>,
}

impl CheckedEntry {
    pub(crate) fn without_verdict(
        matched: Match,
        others: Vec<StandingAuthorization>,
    ) -> CheckedEntry {
        CheckedEntry {
            matched,
            verdict: None,
            other_authorizations: valid_first(others),
            covers: Vec::new(),
            suspended_or_revoked: Vec::new(),
            head_office_only: Vec::new(),
            withheld_candidates: BTreeSet::new(),
            other_subjects: Vec::new(),
            branch_subjects: Vec::new(),
            subjects: Vec::new(),
            linking_identifiers: Vec::new(),
            flaw: None,
            evidence: Vec::new(),
            conflicting_part: None,
            unreadable_country: false,
            confirmable_name: None,
        }
    }

    /// Notes that a head office's authorizations do not cover the entry. The head office then
    /// leaves the subjects, or a verifier that knows nothing of branches would call the entry
    /// eligible.
    pub(crate) fn set_head_office_only(&mut self, authorizations: Vec<StandingAuthorization>) {
        if !authorizations.is_empty() {
            self.subjects
                .retain(|(_, it)| it.as_ref().and_then(|it| head_office(it.0, &it.1)).is_some());
        }
        self.head_office_only = valid_first(authorizations);
    }

    /// Returns the code of the reason why the entry is eligible or not.
    pub fn reason(&self) -> &'static str {
        match (&self.verdict, &self.flaw, self.matched) {
            (Some(verdict), ..) => verdict.reason(),
            (_, Some(flaw), Match::Invalid) => flaw.code,
            (.., Match::Similar) => match self.conflicting_part {
                Some(Part::Identifier | Part::Branch) => "identifier-differs",
                Some(Part::Number) => "number-differs",
                Some(Part::Name) => "name-differs",
                Some(Part::Country) if self.unreadable_country => "country-unreadable",
                Some(Part::Country) => "country-differs",
                None => "similar",
            },
            (.., Match::Ambiguous) => "ambiguous",
            _ => "not-found",
        }
    }
}

/// Removes duplicates, moves valid authorizations to the front, and keeps at most
/// [`MAX_OTHER_AUTHORIZATIONS`].
pub(crate) fn valid_first(
    mut authorizations: Vec<StandingAuthorization>,
) -> Vec<StandingAuthorization> {
    let mut seen = BTreeSet::new();
    authorizations.retain(|it| {
        seen.insert((it.authorization.member.clone(), it.authorization.number.clone()))
    });
    authorizations.sort_by_key(|it| it.standing != Standing::Valid);
    authorizations.truncate(MAX_OTHER_AUTHORIZATIONS);
    authorizations
}
