//! Checks one entry of a list: finds the operator that it refers to, and whether that operator is
//! eligible.
//!
//! The operator is looked up by the entry's most reliable part: an identifier, then an
//! authorization number, then the legal name. Every other part must match that operator, and can
//! select among several candidates.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{
        Scheme, Standing, StandingAuthorization,
        establishment::{decides_alone, head_office},
        verdict::Inquiry,
    },
    hash::Hash,
    identity::MemberId,
    proof::Removals,
};

use crate::{
    CheckedEntry, Entry, Flaw, Grade, Match, NameIndex, NameQuery, OperatorDetails, Part, Readings,
    Register,
    checked::MAX_OTHERS,
    entry::{Country, has_digit, split_last, take_codes},
    names::is_longer,
    register::succeeds,
};

/// Maximum number of characters in a cell: enough for the longest name of an `aeo` record and an
/// identifier.
const MAX_ENTRY_CHARS: usize = 600;

/// The authorizations that one interpretation of an entry matches.
#[derive(Clone)]
pub(crate) struct Hit {
    matched: Match,
    part: Part,
    /// See [`CheckedEntry::subjects`].
    subjects: Vec<(Hash, Option<(Scheme, String)>)>,
    /// The authorizations that the verdict considers.
    authorizations: Vec<StandingAuthorization>,
    /// Whether a check digit was added to find this hit. The original digits may be a complete
    /// identifier in another scheme.
    has_added_check_digit: bool,
    /// See [`CheckedEntry::revealing`].
    revealing: Vec<(Scheme, String)>,
}

impl Hit {
    pub(crate) fn operators(&self) -> BTreeSet<Hash> {
        self.authorizations.iter().map(|it| it.authorization.operator).collect()
    }

    fn is_among(&self, hits: &[Hit]) -> bool {
        // Also match a successor: a firm may still use the number of an authorization that was
        // annulled because of a mistyped identifier.
        let has_successor = |old| has_successor(old, &self.authorizations);
        hits.iter().any(|hit| {
            !hit.operators().is_disjoint(&self.operators())
                || hit.authorizations.iter().any(has_successor)
        })
    }
}

/// The parts of an entry, each looked up separately.
#[derive(Default)]
struct Parts<'a> {
    /// One list of hits for each identifier or authorization number that matched.
    codes: Vec<Vec<Hit>>,
    /// The first cell that matches no known identifier or number.
    unmatched_cell: Option<(&'a str, Readings)>,
    /// The part that `unmatched_cell` belongs to; `None` if that cell may be a name.
    unmatched_part: Option<Part>,
    name: Option<NameQuery>,
    /// The operators whose legal name matches `name`.
    name_hits: Vec<Hit>,
    /// Whether `name` is just the text left over after the codes were removed from a line. Such
    /// text may not be a name at all.
    name_is_leftover: bool,
    country: Country,
}

/// Checks entries against one state of the ledger.
pub struct Checker<'a> {
    /// The authorizations.
    pub register: &'a Register,
    /// The names, if the caller may read them.
    pub names: Option<&'a NameIndex>,
    /// The former members.
    pub removals: &'a Removals,
    /// The members' ids.
    pub members: &'a [MemberId],
    /// The members' countries, in the same order.
    pub countries: &'a [String],
    /// Returns the lookup tag of a normalized identifier.
    pub tag: &'a dyn Fn(Scheme, &str) -> Hash,
    /// Returns the ISO 3166-1 code of a country's name or code.
    pub country: fn(&str) -> Option<&'static str>,
}

impl Checker<'_> {
    /// Checks an entry. If `scheme` is given, the identifier is read only in that scheme.
    pub fn check(
        &self,
        entry: Entry<'_>,
        scheme: Option<Scheme>,
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        let invalid = |code, explanation: String| CheckedEntry {
            flaw: Some(Flaw { code, schemes: Vec::new(), explanation }),
            ..CheckedEntry::without_verdict(Match::Invalid, Vec::new())
        };
        let cells = [entry.identifier, entry.number, entry.name, entry.country];
        if cells.iter().any(|it| is_longer(it, MAX_ENTRY_CHARS)) {
            return invalid(
                "too-long",
                format!("the entry has more than {MAX_ENTRY_CHARS} characters"),
            );
        }
        if !cells[..3].iter().any(|it| is_filled(it)) {
            return invalid("empty", "the entry has no letter or digit".into());
        }
        let parts = self.lookup_parts(entry, scheme, inquiry);
        let country = parts.country;
        let is_only_name = parts.name.is_some()
            && parts.codes.is_empty()
            && parts.unmatched_part.is_none()
            && parts.unmatched_cell.as_ref().is_none_or(|(_, readings)| readings.root.is_none());
        let mut checked = self.resolve(parts, scheme, inquiry);
        checked.unreadable_country = country == Country::Unrecognized;
        let is_unresolved = matches!(checked.matched, Match::Similar | Match::Ambiguous);
        if is_only_name && is_unresolved && checked.differs.is_none() {
            checked.open_name = self.open_name(entry.text(), country);
        }
        checked
    }

    /// Looks up a valid identifier as [`Checker::check`] does, without searching for candidates.
    /// `text` is its written form.
    pub fn identify(
        &self,
        text: &str,
        identifier: (Scheme, String),
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        let mut readings = Readings::in_scheme(text, identifier.0);
        if readings.identifiers.is_empty() {
            readings.identifiers.push(vec![identifier]);
        }
        let hits = self.lookup(&readings, inquiry);
        if hits.is_empty() {
            return CheckedEntry::without_verdict(Match::None, Vec::new());
        }
        self.decide(hits, Vec::new(), None, inquiry)
    }

    /// Finds the operator that fits all parts of an entry.
    fn resolve(
        &self,
        mut parts: Parts<'_>,
        scheme: Option<Scheme>,
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        let is_matched_by_name = parts.codes.is_empty();
        let mut hits =
            if is_matched_by_name { parts.name_hits.clone() } else { parts.codes.remove(0) };
        if hits.is_empty() {
            return self.without_hit(parts, scheme, inquiry);
        }
        let needs_narrowing = !parts.codes.is_empty()
            || parts.name.is_some()
            || parts.country != Country::Absent
            || parts.unmatched_part.is_some()
            || hits.iter().any(|it| it.has_added_check_digit);
        let original_hits = if needs_narrowing { hits.clone() } else { Vec::new() };
        match self.narrow(&mut hits, &parts, is_matched_by_name) {
            Ok(evidence) => self.decide(
                hits,
                evidence,
                parts.name.as_ref().filter(|_| is_matched_by_name),
                inquiry,
            ),
            Err(differs) => {
                let all_hits = original_hits
                    .into_iter()
                    .chain(parts.codes.into_iter().flatten())
                    .chain(parts.name_hits);
                let candidates = all_hits.flat_map(|it| it.authorizations).collect();
                CheckedEntry {
                    differs,
                    ..CheckedEntry::without_verdict(Match::Similar, candidates)
                }
            }
        }
    }

    /// Looks up each part of an entry.
    fn lookup_parts<'a>(
        &self,
        entry: Entry<'a>,
        scheme: Option<Scheme>,
        inquiry: &Inquiry,
    ) -> Parts<'a> {
        let cells = [
            (Part::Identifier, entry.identifier),
            (Part::Number, entry.number),
            (Part::Name, entry.name),
        ];
        let is_single_cell = cells.iter().filter(|(_, text)| is_filled(text)).count() == 1;
        let country = Country::read(entry.country, self.country);
        let mut parts = Parts { country, ..Parts::default() };
        let mut name = entry.name;
        for (part, text) in cells
            .into_iter()
            .filter(|(part, text)| is_filled(text) && (is_single_cell || *part != Part::Name))
        {
            let scheme = scheme.filter(|_| part == Part::Identifier);
            let readings = scheme.map_or_else(
                || Readings::of(text, self.countries),
                |it| Readings::in_scheme(text, it),
            );
            let hits = self.lookup_completed(&readings, inquiry);
            if !hits.is_empty() {
                parts.codes.push(hits);
                name = if is_single_cell { "" } else { name };
            } else if is_single_cell {
                name =
                    if scheme.is_none() && text.contains(char::is_alphabetic) { text } else { "" };
                parts.unmatched_cell = Some((text, readings));
            } else if has_digit(text) && parts.unmatched_cell.is_none() {
                // Require a digit: when other cells are filled, a text without one is a placeholder
                // such as `N/A`.
                parts.unmatched_cell = Some((text, readings));
                parts.unmatched_part = Some(part);
            }
        }
        if !is_filled(name) || self.read_name(name, &mut parts, inquiry) {
            return parts;
        }
        let is_entire_name = |it: &str| it == name.trim();
        let find = |text: &str| {
            let hits = if is_entire_name(text) {
                Vec::new()
            } else {
                self.lookup_completed(&Readings::of(text, &[]), inquiry)
            };
            Some(hits).filter(|it| !it.is_empty())
        };
        let (codes, rest) = take_codes(name, find);
        if !codes.is_empty() {
            parts.name_is_leftover = parts.codes.is_empty();
            parts.codes.extend(codes);
            parts.codes.sort_by_key(|it| it[0].matched == Match::Number);
            if self.read_name(&rest, &mut parts, inquiry) {
                return parts;
            }
        }
        if let Some((rest, last)) = split_last(&rest)
            && let Some(country) = (self.country)(last).map(Country::Code)
            && [Country::Absent, country].contains(&parts.country)
        {
            parts.country = country;
            self.read_name(rest, &mut parts, inquiry);
        }
        parts
    }

    /// Stores `text` as the name in `parts`, and returns whether it is the legal name of a known
    /// operator.
    fn read_name(&self, text: &str, parts: &mut Parts<'_>, inquiry: &Inquiry) -> bool {
        parts.name = is_filled(text).then(|| NameQuery::new(text));
        let records = self
            .names
            .zip(parts.name.as_ref())
            .into_iter()
            .flat_map(|(names, it)| names.with_core(it));
        let same_name_records =
            records.filter(|(_, grade)| *grade == Grade::Same).map(|(record, _)| record);
        parts.name_hits = self.of_records((Match::Name, Part::Name), same_name_records, inquiry);
        !parts.name_hits.is_empty()
    }

    /// Retains the hits that fit the entry's other parts, and returns the parts that were compared.
    ///
    /// # Errors
    /// The part that contradicts all hits, or `None` if the hits are uncertain and no other part
    /// confirms them.
    fn narrow(
        &self,
        hits: &mut Vec<Hit>,
        parts: &Parts<'_>,
        is_matched_by_name: bool,
    ) -> Result<Vec<Part>, Option<Part>> {
        let mut evidence = Vec::new();
        let mut retain_fitting = |hits: &mut Vec<Hit>, part: Part, fits: &dyn Fn(&Hit) -> bool| {
            hits.retain(fits);
            evidence.push(part);
            if hits.is_empty() { Err(Some(part)) } else { Ok(()) }
        };
        if parts.unmatched_part.is_some() {
            return Err(parts.unmatched_part);
        }
        for other in &parts.codes {
            retain_fitting(hits, other[0].part, &|it| it.is_among(other))?;
        }
        if let Some(query) = parts.name.as_ref().filter(|_| !is_matched_by_name) {
            let has_name = |hit: &Hit| self.details(hit).next().is_some();
            if !parts.name_hits.is_empty() {
                retain_fitting(hits, Part::Name, &|it| it.is_among(&parts.name_hits))?;
            } else if let Some(names) = self.names.filter(|_| hits.iter().all(has_name)) {
                retain_fitting(hits, Part::Name, &|hit| {
                    self.details(hit).any(|it| names.confirms(query, it))
                })?;
            } else if parts.name_is_leftover {
                return Err(None);
            }
        }
        match parts.country {
            Country::Code(country) => {
                retain_fitting(hits, Part::Country, &|it| self.is_in(it, country))?
            }
            Country::Unrecognized if is_matched_by_name => return Err(Some(Part::Country)),
            _ => {}
        }
        if evidence.is_empty() && hits.iter().all(|it| it.has_added_check_digit) {
            return Err(None);
        }
        Ok(evidence)
    }

    fn details<'s>(&'s self, hit: &'s Hit) -> impl Iterator<Item = &'s OperatorDetails> {
        let all = hit.authorizations.iter().map(|it| &it.authorization);
        all.filter_map(|it| self.names?.details(&it.member, &it.number))
    }

    /// Whether the operator's registered address is in `country`. If no address is known, the
    /// issuer's country is used.
    pub(crate) fn is_in(&self, hit: &Hit, country: &str) -> bool {
        hit.authorizations.iter().map(|it| &it.authorization).any(|authorization| {
            let registered = self.names.and_then(|names| {
                names.details(&authorization.member, &authorization.number)?.country.as_ref()
            });
            let issuer = || {
                self.countries.get(self.members.iter().position(|id| *id == authorization.member)?)
            };
            registered.or_else(issuer).is_none_or(|it| it == country)
        })
    }

    /// Builds the result for an entry that matches no operator. It lists similar candidates, or
    /// else reports the identifier as unknown or invalid.
    fn without_hit(
        &self,
        parts: Parts<'_>,
        scheme: Option<Scheme>,
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        let (text, readings) = parts.unmatched_cell.unwrap_or_default();
        let root = readings.root.iter().map(|it| (self.tag)(Scheme::BrCnpj, it));
        let mut candidates: Vec<_> =
            root.flat_map(|it| self.register.reach(it, &inquiry.party, inquiry.as_of)).collect();
        // Skip the name search for a single word that contains a digit, because it is a code.
        let is_code = has_digit(text) && !text.trim().contains(char::is_whitespace);
        // Skip initials such as `N/A`, which are prefixes of words in too many names.
        let is_initials = text.split(|it: char| !it.is_alphanumeric()).all(|it| it.len() < 2)
            && text.len() < 5
            && !text.is_empty();
        if parts.unmatched_part.is_some() || !(is_code || is_initials || readings.likely.is_some())
        {
            let similar = self
                .names
                .zip(parts.name.as_ref())
                .into_iter()
                .flat_map(|(names, it)| names.find(it));
            let authorization_for = |(it, _): (&OperatorDetails, _)| {
                self.register.authorization(&it.member, &it.number, inquiry.as_of)
            };
            candidates.extend(similar.take(MAX_OTHERS).filter_map(authorization_for));
        }
        if !candidates.is_empty() {
            return CheckedEntry::without_verdict(Match::Similar, candidates);
        }
        // Any nine digits may be a valid DUNS number, which has no check digit.
        let may_be_valid = scheme.is_none() && Scheme::Duns.normalize(text).is_ok();
        let matched =
            if readings.flaw.is_some() && !may_be_valid { Match::Invalid } else { Match::None };
        // To show that a branch has no authorization, the result must also cover its head office.
        let head = readings
            .likely
            .as_ref()
            .and_then(|(scheme, value)| Some((*scheme, head_office(*scheme, value)?)));
        let subjects = readings
            .likely
            .into_iter()
            .chain(head)
            .map(|it| ((self.tag)(it.0, &it.1), Some(it)))
            .collect();
        CheckedEntry {
            subjects,
            flaw: readings.flaw,
            ..CheckedEntry::without_verdict(matched, Vec::new())
        }
    }

    /// Like [`Checker::lookup`], and also finds a Colombian tax number (NIT) that lacks its check
    /// digit.
    fn lookup_completed(&self, readings: &Readings, inquiry: &Inquiry) -> Vec<Hit> {
        let mut hits = self.lookup(readings, inquiry);
        if let Some(nit) = &readings.completed {
            let completed = self.lookup(&Readings::in_scheme(nit, Scheme::CoNit), inquiry);
            hits.extend(completed.into_iter().map(|it| Hit { has_added_check_digit: true, ..it }));
        }
        hits
    }

    /// Looks up the identifiers and the authorization number on the ledger. If nothing matches,
    /// looks up the identifiers in the private records.
    pub(crate) fn lookup(&self, readings: &Readings, inquiry: &Inquiry) -> Vec<Hit> {
        let mut hits = Vec::new();
        for group in &readings.identifiers {
            let (direct_hit, mut revealing) =
                self.lookup_identifiers(Part::Identifier, group.iter().cloned(), inquiry);
            let head_offices = group
                .iter()
                .filter_map(|(scheme, value)| Some((*scheme, head_office(*scheme, value)?)));
            if revealing.len() == 1 && head_offices.clone().next().is_none() {
                revealing.clear();
            }
            let skips_head_office = direct_hit.as_ref().is_some_and(|it| {
                decides_alone(&it.authorizations) || self.is_withheld(it, inquiry)
            });
            let hit = if skips_head_office {
                direct_hit
            } else {
                self.lookup_identifiers(Part::Branch, head_offices, inquiry).0.or(direct_hit)
            };
            hits.extend(hit.map(|it| Hit { revealing, ..it }));
        }
        let with_number =
            readings.number.iter().flat_map(|it| self.register.find_by_number(it, inquiry.as_of));
        hits.extend(with_number.map(|it| Hit {
            matched: Match::Number,
            part: Part::Number,
            subjects: vec![(it.authorization.operator, None)],
            authorizations: vec![it],
            has_added_check_digit: false,
            revealing: Vec::new(),
        }));
        if !hits.is_empty() {
            return hits;
        }
        let identifiers = || readings.identifiers.iter().flatten();
        let records = identifiers().flat_map(|it| self.listing(it.0, &it.1));
        hits = self.of_records((Match::OtherIdentifier, Part::Identifier), records, inquiry);
        if hits.is_empty() {
            let records =
                identifiers().filter_map(|it| Some(self.listing(it.0, &head_office(it.0, &it.1)?)));
            hits =
                self.of_records((Match::OtherIdentifier, Part::Branch), records.flatten(), inquiry);
        }
        hits
    }

    /// Whether the inquiring party withholds benefits from an operator of the hit. A withheld
    /// branch never falls back to its head office.
    fn is_withheld(&self, hit: &Hit, inquiry: &Inquiry) -> bool {
        let withholdings = self.removals.withholdings();
        let operators = hit.authorizations.iter().map(|it| &it.authorization.operator);
        let mut decisions =
            operators.filter_map(|it| withholdings.deciding(it, &inquiry.party, inquiry.as_of));
        decisions.any(|it| it.decision.is_withheld)
    }

    /// Looks up the identifiers of one company. Returns their combined hit, if any has an
    /// authorization, and the identifiers that the ledger knows.
    fn lookup_identifiers(
        &self,
        part: Part,
        identifiers: impl Iterator<Item = (Scheme, String)>,
        Inquiry { party, as_of, .. }: &Inquiry,
    ) -> (Option<Hit>, Vec<(Scheme, String)>) {
        let mut known_identifiers = Vec::new();
        let mut hit = Hit {
            matched: Match::Identifier,
            part,
            subjects: Vec::new(),
            authorizations: Vec::new(),
            has_added_check_digit: false,
            revealing: Vec::new(),
        };
        for identifier in identifiers {
            let tag = (self.tag)(identifier.0, &identifier.1);
            if !self.register.knows(&tag) {
                continue;
            }
            known_identifiers.push(identifier.clone());
            let authorizations = self.register.reach(tag, party, *as_of);
            if !authorizations.is_empty() {
                hit.subjects.push((tag, Some(identifier)));
                hit.authorizations.extend(authorizations);
            }
        }
        (Some(hit).filter(|it| !it.subjects.is_empty()), known_identifiers)
    }

    /// Returns a hit for each operator that has one of the records.
    pub(crate) fn of_records<'r>(
        &self,
        (matched, part): (Match, Part),
        records: impl Iterator<Item = &'r OperatorDetails>,
        Inquiry { party, as_of, .. }: &Inquiry,
    ) -> Vec<Hit> {
        let authorization_for =
            |it: &OperatorDetails| self.register.authorization(&it.member, &it.number, *as_of);
        let authorizations: Vec<_> = records.filter_map(authorization_for).collect();
        // Drop annulled authorizations that have a successor. After a mistyped identifier is
        // corrected, both records have the same name.
        let current = authorizations.iter().filter(|it| !has_successor(it, &authorizations));
        let operators: BTreeSet<Hash> = current.map(|it| it.authorization.operator).collect();
        let hit = |tag| Hit {
            matched,
            part,
            subjects: vec![(tag, None)],
            authorizations: self.register.reach(tag, party, *as_of),
            has_added_check_digit: false,
            revealing: Vec::new(),
        };
        // Return all operators without a limit, because another part of the entry may select any of
        // them.
        operators.into_iter().map(hit).collect()
    }

    /// Returns the verdict for the first hit, or an ambiguous result if another hit has a different
    /// operator. `name` is given if the hits were found by name.
    pub(crate) fn decide(
        &self,
        mut hits: Vec<Hit>,
        mut evidence: Vec<Part>,
        name: Option<&NameQuery>,
        inquiry: &Inquiry,
    ) -> CheckedEntry {
        // The same number from two issuers is ambiguous, even if one operator holds both
        // authorizations.
        let conflicts_with_first = |it: &Hit| {
            hits[0].matched == Match::Number || !it.operators().is_subset(&hits[0].operators())
        };
        if hits[1..].iter().any(conflicts_with_first) {
            let candidates = hits.into_iter().flat_map(|it| it.authorizations).collect();
            return CheckedEntry::without_verdict(Match::Ambiguous, candidates);
        }
        let Hit { matched, part, subjects, authorizations, revealing, .. } = hits.swap_remove(0);
        let tags = Vec::from_iter(subjects.iter().map(|it| it.0));
        let verdict =
            inquiry.verdict_for(&tags, &authorizations, self.register.mras(), self.removals);
        let mut other_authorizations = match matched {
            Match::Number => self.register.reach(subjects[0].0, &inquiry.party, inquiry.as_of),
            _ => authorizations,
        };
        other_authorizations
            .retain(|it| verdict.as_ref().is_none_or(|verdict| verdict.authorization != *it));
        // Give no verdict if the deciding authorization has a different name. The entry may have
        // matched an ended authorization, whose holder now uses another name.
        if let (Some((names, query)), Some(deciding)) =
            (self.names.zip(name), verdict.as_ref().map(|it| &it.authorization))
            && let Some(details) =
                names.details(&deciding.authorization.member, &deciding.authorization.number)
            && !names.with_core(query).any(|it| it == (details, Grade::Same))
        {
            other_authorizations.insert(0, deciding.clone());
            return CheckedEntry::without_verdict(Match::Similar, other_authorizations);
        }
        evidence.push(part);
        evidence.sort();
        evidence.dedup();
        CheckedEntry {
            verdict,
            subjects,
            evidence,
            revealing,
            ..CheckedEntry::without_verdict(matched, other_authorizations)
        }
    }
}

/// Whether an authorization was annulled, and one of `authorizations` is its successor.
fn has_successor(old: &StandingAuthorization, authorizations: &[StandingAuthorization]) -> bool {
    let mut current = authorizations.iter().filter(|it| it.standing != Standing::Annulled);
    old.standing == Standing::Annulled
        && current.any(|it| succeeds(&it.authorization, &old.authorization))
}

fn is_filled(cell: &str) -> bool {
    cell.contains(char::is_alphanumeric)
}
