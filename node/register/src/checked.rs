//! The result of a list check for one entry, which names the operator to look up.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{Scheme, Standing, StandingAuthorization, verdict::Verdict},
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
            subjects: Vec::new(),
            linking_identifiers: Vec::new(),
            flaw: None,
            evidence: Vec::new(),
            conflicting_part: None,
            unreadable_country: false,
            confirmable_name: None,
        }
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
