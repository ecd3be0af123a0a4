//! The check of one entry of a list: which operator it names, and whether that operator is eligible.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{
        Scheme, Standing, StandingAuthorization,
        verdict::{Inquiry, Verdict},
    },
    hash::Hash,
    proof::Removals,
};

use crate::{Flaw, Grade, NameIndex, NameQuery, OperatorDetails, Readings, Register};

/// Characters of an entry: the longest name of an `aeo` record, with room for an identifier.
const MAX_ENTRY_CHARS: usize = 600;

/// Other authorizations that one result names.
const MAX_OTHERS: usize = 10;

/// Digits of a word that is looked up as an identifier within a longer text.
const MIN_EMBEDDED_DIGITS: usize = 7;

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
    /// The entry only resembles a name, or contains an identifier among other words.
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
    /// The operator's other authorizations or, without a verdict, the candidates. Valid ones come first.
    pub others: Vec<StandingAuthorization>,
    /// The lookup tags on which the result rests, each with the identifier if the entry is one.
    pub subjects: Vec<(Hash, Option<(Scheme, String)>)>,
    /// The reason why the entry is invalid. With [`Match::None`], the reason why it may be.
    pub flaw: Option<Flaw>,
}

impl Checked {
    fn without_verdict(matched: Match, others: Vec<StandingAuthorization>) -> Checked {
        Checked {
            matched,
            verdict: None,
            others: valid_first(others),
            subjects: Vec::new(),
            flaw: None,
        }
    }

    /// Returns the code of the reason why the entry is eligible or not.
    pub fn reason(&self) -> &'static str {
        match (&self.verdict, &self.flaw, self.matched) {
            (Some(verdict), ..) => verdict.reason(),
            (_, Some(flaw), Match::Invalid) => flaw.code,
            (.., Match::Similar) => "similar",
            (.., Match::Ambiguous) => "ambiguous",
            _ => "not-found",
        }
    }
}

/// The authorizations to which one reading of an entry leads.
struct Hit {
    matched: Match,
    subjects: Vec<(Hash, Option<(Scheme, String)>)>,
    /// The authorizations that the verdict considers.
    authorizations: Vec<StandingAuthorization>,
}

impl Hit {
    fn operators(&self) -> BTreeSet<Hash> {
        self.authorizations.iter().map(|it| it.authorization.operator).collect()
    }
}

/// Checks entries against one state of the ledger.
pub struct Checker<'a> {
    /// The authorizations.
    pub register: &'a Register,
    /// The names, if the caller may read them.
    pub names: Option<&'a NameIndex>,
    /// The former members.
    pub removals: &'a Removals,
    /// The members' countries.
    pub countries: &'a [String],
    /// Returns the lookup tag of a normalized identifier.
    pub tag: &'a dyn Fn(Scheme, &str) -> Hash,
}

impl Checker<'_> {
    /// Checks an identifier of `scheme` or, without one, any identifier, authorization number or name.
    pub fn check(&self, entry: &str, scheme: Option<Scheme>, inquiry: &Inquiry) -> Checked {
        let invalid = |code, explanation: String| Checked {
            flaw: Some(Flaw { code, schemes: Vec::new(), explanation }),
            ..Checked::without_verdict(Match::Invalid, Vec::new())
        };
        if entry.chars().count() > MAX_ENTRY_CHARS {
            return invalid(
                "too-long",
                format!("the entry has more than {MAX_ENTRY_CHARS} characters"),
            );
        }
        if !entry.contains(char::is_alphanumeric) {
            return invalid("empty", "the entry has no letter or digit".into());
        }
        let readings = match scheme {
            Some(scheme) => Readings::in_scheme(entry, scheme),
            None => Readings::of(entry, self.countries),
        };
        let mut hits = self.on_ledger(&readings, inquiry);
        if hits.is_empty() {
            hits = self.in_records(&readings, inquiry);
        }
        let may_be_name = scheme.is_none() && entry.contains(char::is_alphabetic);
        let query = self
            .names
            .filter(|_| hits.is_empty() && may_be_name)
            .map(|it| (it, NameQuery::new(entry)));
        if let Some((names, query)) = &query {
            let same = names.with_core(query).filter(|it| it.1 == Grade::Same);
            hits = self.of_records(Match::Name, same.map(|it| it.0), inquiry);
        }
        if !hits.is_empty() {
            let checked = self.decide(hits, inquiry);
            // The name may be that of an ended authorization, whose holder has a new one under another name.
            let is_renamed = |(names, query): &(&NameIndex, NameQuery), verdict: &Verdict| {
                let it = &verdict.authorization.authorization;
                let is_same = |found: (&OperatorDetails, Grade)| {
                    found.1 == Grade::Same
                        && found.0.member == it.member
                        && found.0.number == it.number
                };
                names.details(&it.member, &it.number).is_some()
                    && !names.with_core(query).any(is_same)
            };
            if query.as_ref().zip(checked.verdict.as_ref()).is_some_and(|it| is_renamed(it.0, it.1))
            {
                let all =
                    checked.verdict.map(|it| it.authorization).into_iter().chain(checked.others);
                return Checked::without_verdict(Match::Similar, all.collect());
            }
            return checked;
        }
        let mut candidates = Vec::new();
        // A single word with a digit is a number, and a scan of all names for it would be wasted.
        let is_code = entry.contains(|it: char| it.is_ascii_digit())
            && !entry.trim().contains(char::is_whitespace);
        if may_be_name && !is_code && readings.likely.is_none() {
            candidates = self.embedded(entry, inquiry);
            let similar =
                query.iter().flat_map(|(names, query)| names.find(query)).take(MAX_OTHERS);
            candidates.extend(similar.filter_map(|(it, _)| {
                self.register.authorization(&it.member, &it.number, inquiry.as_of)
            }));
        }
        if !candidates.is_empty() {
            return Checked::without_verdict(Match::Similar, candidates);
        }
        // Nine digits are a DUNS number, which has no check digit.
        let may_be_valid = scheme.is_none() && Scheme::Duns.normalize(entry).is_ok();
        let matched =
            if readings.flaw.is_some() && !may_be_valid { Match::Invalid } else { Match::None };
        let subjects =
            readings.likely.into_iter().map(|it| ((self.tag)(it.0, &it.1), Some(it))).collect();
        Checked { subjects, flaw: readings.flaw, ..Checked::without_verdict(matched, Vec::new()) }
    }

    /// Looks up the identifiers and the number on the ledger.
    fn on_ledger(&self, readings: &Readings, Inquiry { party, as_of, .. }: &Inquiry) -> Vec<Hit> {
        let mut hits = Vec::new();
        for group in &readings.identifiers {
            let mut hit = Hit {
                matched: Match::Identifier,
                subjects: Vec::new(),
                authorizations: Vec::new(),
            };
            for (scheme, value) in group {
                let tag = (self.tag)(*scheme, value);
                let reached = self.register.reach(tag, party, *as_of);
                if !reached.is_empty() {
                    hit.subjects.push((tag, Some((*scheme, value.clone()))));
                    hit.authorizations.extend(reached);
                }
            }
            hits.extend(Some(hit).filter(|it| !it.subjects.is_empty()));
        }
        let numbered = readings.number.iter().flat_map(|it| self.register.numbered(it, *as_of));
        hits.extend(numbered.map(|it| Hit {
            matched: Match::Number,
            subjects: vec![(it.authorization.operator, None)],
            authorizations: vec![it],
        }));
        hits
    }

    /// Looks up the identifiers in the private records.
    fn in_records(&self, readings: &Readings, inquiry: &Inquiry) -> Vec<Hit> {
        let Some(names) = self.names else { return Vec::new() };
        let records =
            readings.identifiers.iter().flatten().flat_map(|it| names.with_identifier(it.0, &it.1));
        self.of_records(Match::OtherIdentifier, records, inquiry)
    }

    /// Returns a hit for each operator that has one of the records.
    fn of_records<'r>(
        &self,
        matched: Match,
        records: impl Iterator<Item = &'r OperatorDetails>,
        Inquiry { party, as_of, .. }: &Inquiry,
    ) -> Vec<Hit> {
        let found =
            records.filter_map(|it| self.register.authorization(&it.member, &it.number, *as_of));
        let operators: BTreeSet<Hash> = found.map(|it| it.authorization.operator).collect();
        let hit = |tag| Hit {
            matched,
            subjects: vec![(tag, None)],
            authorizations: self.register.reach(tag, party, *as_of),
        };
        operators.into_iter().take(MAX_OTHERS).map(hit).collect()
    }

    /// Returns the authorizations of the identifiers that are words of a longer text, and those of the name beside them.
    fn embedded(&self, entry: &str, inquiry: &Inquiry) -> Vec<StandingAuthorization> {
        let words = entry.split(|it: char| it.is_whitespace() || ",;:()".contains(it));
        let (identifiers, mut name): (Vec<&str>, Vec<&str>) = words
            .partition(|it| it.chars().filter(char::is_ascii_digit).count() >= MIN_EMBEDDED_DIGITS);
        let mut hits: Vec<Hit> = identifiers
            .iter()
            .flat_map(|it| self.on_ledger(&Readings::of(it, &[]), inquiry))
            .collect();
        if let Some(names) = self.names.filter(|_| !identifiers.is_empty()) {
            let is_label = |word: &str| {
                Scheme::ALL
                    .iter()
                    .any(|it| it.name().rsplit('-').next() == Some(&word.to_lowercase()))
            };
            name.retain(|it| !is_label(it));
            let query = NameQuery::new(&name.join(" "));
            hits.extend(self.of_records(
                Match::Name,
                names.with_core(&query).map(|it| it.0),
                inquiry,
            ));
        }
        hits.into_iter().flat_map(|it| it.authorizations).collect()
    }

    /// Gives the verdict of the first hit, unless another hit leads to an operator that the first does not.
    fn decide(&self, mut hits: Vec<Hit>, inquiry: &Inquiry) -> Checked {
        let operators = hits[0].operators();
        // Two issuers' numbers are two authorizations, also if one operator holds both.
        let is_other =
            |it: &Hit| hits[0].matched == Match::Number || !it.operators().is_subset(&operators);
        if hits[1..].iter().any(is_other) {
            let candidates = hits.into_iter().flat_map(|it| it.authorizations).collect();
            return Checked::without_verdict(Match::Ambiguous, candidates);
        }
        let Hit { matched, subjects, authorizations } = hits.swap_remove(0);
        let verdict = inquiry.verdict(&authorizations, self.register.mras(), self.removals);
        let mut others: Vec<_> = subjects
            .iter()
            .flat_map(|it| self.register.reach(it.0, &inquiry.party, inquiry.as_of))
            .collect();
        others.retain(|it| verdict.as_ref().is_none_or(|verdict| verdict.authorization != *it));
        Checked { matched, verdict, others: valid_first(others), subjects, flaw: None }
    }
}

/// Returns the first authorizations, each once, with the valid ones in front.
fn valid_first(mut all: Vec<StandingAuthorization>) -> Vec<StandingAuthorization> {
    let mut seen = BTreeSet::new();
    all.retain(|it| {
        seen.insert((it.authorization.member.clone(), it.authorization.number.clone()))
    });
    all.sort_by_key(|it| it.standing != Standing::Valid);
    all.truncate(MAX_OTHERS);
    all
}
