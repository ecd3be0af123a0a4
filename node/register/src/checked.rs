//! The result for one entry of a list.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{Scheme, Standing, StandingAuthorization, verdict::Verdict},
    hash::Hash,
};

use crate::{Flaw, OpenName};

/// Other authorizations that one result names.
pub(crate) const MAX_OTHERS: usize = 10;

/// A part of an entry.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Part {
    /// An identifier of the operator.
    Identifier,
    /// The identifier of a branch, which leads to the head office.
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

/// How an entry names an operator.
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
pub struct Checked {
    /// How the entry names an operator.
    pub matched: Match,
    /// The decision; present only if the entry names one operator.
    pub verdict: Option<Verdict>,
    /// The operator's other authorizations or, without a verdict, the candidates. Valid ones come
    /// first.
    pub others: Vec<StandingAuthorization>,
    /// The lookup tags on which the result rests, each with the identifier if the entry is one.
    pub subjects: Vec<(Hash, Option<(Scheme, String)>)>,
    /// The entry's spellings that the ledger knows as tags, if they link it with another tag: its
    /// TIN's or its head office's.
    pub(crate) revealing: Vec<(Scheme, String)>,
    /// The reason why the entry is invalid. With [`Match::None`], the reason why it may be.
    pub flaw: Option<Flaw>,
    /// With a verdict, the parts of the entry that fit the operator.
    pub evidence: Vec<Part>,
    /// With [`Match::Similar`], the part that contradicts the others.
    pub differs: Option<Part>,
    /// Whether the entry has a country that is no known name or code.
    pub unreadable_country: bool,
    /// Present if the entry is only a name, among whose candidates an officer may decide or has
    /// decided.
    pub open_name: Option<OpenName>,
}

impl Checked {
    pub(crate) fn without_verdict(matched: Match, others: Vec<StandingAuthorization>) -> Checked {
        Checked {
            matched,
            verdict: None,
            others: valid_first(others),
            subjects: Vec::new(),
            revealing: Vec::new(),
            flaw: None,
            evidence: Vec::new(),
            differs: None,
            unreadable_country: false,
            open_name: None,
        }
    }

    /// Returns the code of the reason why the entry is eligible or not.
    pub fn reason(&self) -> &'static str {
        match (&self.verdict, &self.flaw, self.matched) {
            (Some(verdict), ..) => verdict.reason(),
            (_, Some(flaw), Match::Invalid) => flaw.code,
            (.., Match::Similar) => match self.differs {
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

/// Returns the first authorizations, each once, with the valid ones in front.
pub(crate) fn valid_first(mut all: Vec<StandingAuthorization>) -> Vec<StandingAuthorization> {
    let mut seen = BTreeSet::new();
    all.retain(|it| {
        seen.insert((it.authorization.member.clone(), it.authorization.number.clone()))
    });
    all.sort_by_key(|it| it.standing != Standing::Valid);
    all.truncate(MAX_OTHERS);
    all
}
