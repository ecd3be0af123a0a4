//! Checks one entry of a list: finds the operator that it refers to, and whether that operator is
//! eligible.
//!
//! The operator is looked up by the entry's most reliable part: an identifier, then an
//! authorization number, then the legal name. Every other part must match that operator, and can
//! select among several candidates.

mod branch;
mod lookup;

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{
        Scheme, Standing, StandingAuthorization,
        establishment::head_office,
        verdict::{Coverage, Inquiry, Verdict, suspended_or_revoked},
    },
    hash::Hash,
    identity::MemberId,
    proof::Removals,
};
use precinto_records::spelling::is_longer_than;

use self::branch::OtherEstablishment;
use crate::{
    CheckedEntry, Entry, Flaw, Grade, Match, NameIndex, NameQuery, OperatorDetails, Part, Readings,
    Register,
    checked::MAX_OTHER_AUTHORIZATIONS,
    entry::{Country, has_digit, split_last, take_codes},
    register::is_successor_of,
};

/// Maximum number of characters in a cell: enough for the longest name of an `aeo` record and an
/// identifier.
const MAX_ENTRY_CHARS: usize = 600;

/// A lookup tag, with its identifier if the entry supplied it.
type Subject = (Hash, Option<(Scheme, String)>);

/// The authorizations that one interpretation of an entry matches.
#[derive(Clone)]
pub(crate) struct Hit {
    matched: Match,
    part: Part,
    /// See [`CheckedEntry::subjects`].
    subjects: Vec<Subject>,
    /// The authorizations that the verdict considers.
    authorizations: Vec<StandingAuthorization>,
    /// Whether a check digit was added to find this hit. Such a hit is uncertain, because the
    /// digits as typed might be a complete identifier in another scheme.
    has_added_check_digit: bool,
    /// The identifiers which show that two lookup tags belong to one firm. They become
    /// [`CheckedEntry::linking_identifiers`].
    revealing: Vec<(Scheme, String)>,
    /// Present if the entry is a branch, and its head office has authorizations.
    other: Option<Box<OtherEstablishment>>,
}

impl Hit {
    pub(crate) fn operators(&self) -> BTreeSet<Hash> {
        self.authorizations.iter().map(|it| it.authorization.operator).collect()
    }

    /// Returns the authorizations of both establishments, if the entry is a branch.
    fn all_authorizations(&self) -> impl Iterator<Item = &StandingAuthorization> {
        self.authorizations.iter().chain(self.other.iter().flat_map(|it| &it.authorizations))
    }

    fn is_among(&self, hits: &[Hit]) -> bool {
        let operators =
            BTreeSet::from_iter(self.all_authorizations().map(|it| it.authorization.operator));
        // This hit also matches if it has the successor of an annulled authorization in `hits`. A
        // successor is the authorization that replaces an annulled one. If an authorization was
        // annulled only because of a mistyped identifier, the firm might still use the old number.
        let has_successor = |old| has_successor(old, &self.authorizations);
        hits.iter().any(|hit| {
            hit.all_authorizations().any(|it| operators.contains(&it.authorization.operator))
                || hit.authorizations.iter().any(has_successor)
        })
    }
}

/// The parts of an entry, each looked up separately.
#[derive(Default)]
struct Parts<'a> {
    /// One list of hits for each identifier or authorization number that matched.
    codes: Vec<Vec<Hit>>,
    /// The first cell that matches no known identifier or number, with its possible
    /// interpretations.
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
    /// The former members and the withholdings.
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
        if cells.iter().any(|it| is_longer_than(it, MAX_ENTRY_CHARS)) {
            return invalid(
                "too-long",
                format!("the entry has more than {MAX_ENTRY_CHARS} characters"),
            );
        }
        // An entry with only a country counts as empty.
        if !cells[..3].iter().any(|it| is_filled(it)) {
            return invalid("empty", "the entry has no letter or digit".into());
        }
        let parts = self.lookup_parts(entry, scheme, inquiry);
        let country = parts.country;
        let is_only_name = parts.name.is_some()
            && parts.codes.is_empty()
            && parts.unmatched_part.is_none()
            && parts
                .unmatched_cell
                .as_ref()
                .is_none_or(|(_, readings)| readings.head_office_cnpj.is_none());
        let unmatched = parts.unmatched_cell.as_ref();
        let uncovering = unmatched.map(|(_, it)| self.head_office_authorizations(it, inquiry));
        let mut checked = self.resolve(parts, scheme, inquiry);
        if checked.verdict.is_none() {
            checked.set_head_office_only(uncovering.unwrap_or_default());
            let candidates =
                checked.other_authorizations.iter().map(|it| it.authorization.operator);
            checked.withheld_candidates =
                candidates.filter(|it| self.withholds(it, inquiry)).collect();
        }
        checked.unreadable_country = country == Country::Unrecognized;
        let is_unresolved = matches!(checked.matched, Match::Similar | Match::Ambiguous);
        if is_only_name && is_unresolved && checked.conflicting_part.is_none() {
            checked.confirmable_name = self.confirmable_name(entry.text(), country);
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
            let mut checked = CheckedEntry::without_verdict(Match::None, Vec::new());
            checked.set_head_office_only(self.head_office_authorizations(&readings, inquiry));
            return checked;
        }
        self.decide(hits, Vec::new(), None, inquiry)
    }

    /// Checks the operator that has a lookup tag, by its own authorizations.
    pub fn check_operator(&self, operator: Hash, inquiry: &Inquiry) -> CheckedEntry {
        let hit = self.hit_for_operator((Match::Identifier, Part::Identifier), operator, inquiry);
        self.decide(vec![hit], Vec::new(), None, inquiry)
    }

    /// Whether the inquiring party withholds the benefits of an operator.
    fn withholds(&self, operator: &Hash, inquiry: &Inquiry) -> bool {
        let entry = self.removals.withholdings().deciding(operator, &inquiry.party, inquiry.as_of);
        entry.is_some_and(|it| it.decision.is_withheld)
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
            Err(conflicting_part) => {
                let all_hits = original_hits
                    .into_iter()
                    .chain(parts.codes.into_iter().flatten())
                    .chain(parts.name_hits);
                let candidates = all_hits.flat_map(|it| it.authorizations).collect();
                CheckedEntry {
                    conflicting_part,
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
            .flat_map(|(names, it)| names.with_same_core_name(it));
        let same_name_records =
            records.filter(|(_, grade)| *grade == Grade::Same).map(|(record, _)| record);
        parts.name_hits =
            self.hits_for_records((Match::Name, Part::Name), same_name_records, inquiry);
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
                retain_fitting(hits, Part::Country, &|it| self.is_in_country(it, country))?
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
        let all = hit.all_authorizations().map(|it| &it.authorization);
        all.filter_map(|it| self.names?.details(&it.member, &it.number))
    }

    /// Whether the operator's registered address is in `country`. If no address is known, the
    /// issuer's country is used.
    pub(crate) fn is_in_country(&self, hit: &Hit, country: &str) -> bool {
        hit.authorizations.iter().map(|it| &it.authorization).any(|authorization| {
            let address_country = self.names.and_then(|names| {
                names.details(&authorization.member, &authorization.number)?.country.as_ref()
            });
            let issuer_country = || {
                self.countries.get(self.members.iter().position(|id| *id == authorization.member)?)
            };
            address_country.or_else(issuer_country).is_none_or(|it| it == country)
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
        let head_office_tags =
            readings.head_office_cnpj.iter().map(|it| (self.tag)(Scheme::BrCnpj, it));
        let mut candidates: Vec<_> = head_office_tags
            .flat_map(|it| self.register.resolve_authorizations(it, &inquiry.party, inquiry.as_of))
            .collect();
        // Skip the name search for a single word that contains a digit, because it is a code.
        let is_code = has_digit(text) && !text.trim().contains(char::is_whitespace);
        // Skip initials such as `N/A`, which are prefixes of words in too many names.
        let is_initials = text.split(|it: char| !it.is_alphanumeric()).all(|it| it.len() < 2)
            && text.len() < 5
            && !text.is_empty();
        if parts.unmatched_part.is_some()
            || !(is_code || is_initials || readings.likely_identifier.is_some())
        {
            let similar = self
                .names
                .zip(parts.name.as_ref())
                .into_iter()
                .flat_map(|(names, it)| names.find(it));
            let authorization_for = |(it, _): (&OperatorDetails, _)| {
                self.register.authorization(&it.member, &it.number, inquiry.as_of)
            };
            candidates.extend(similar.take(MAX_OTHER_AUTHORIZATIONS).filter_map(authorization_for));
        }
        if !candidates.is_empty() {
            return CheckedEntry::without_verdict(Match::Similar, candidates);
        }
        // Without a stated scheme, do not report nine digits as invalid. They may be a DUNS number,
        // which has no check digit.
        let may_be_valid = scheme.is_none() && Scheme::Duns.normalize(text).is_ok();
        let matched =
            if readings.flaw.is_some() && !may_be_valid { Match::Invalid } else { Match::None };
        // A branch can use its head office's authorization. To show that the branch has no
        // authorization, the result must therefore list the lookup tags of both in `subjects`.
        let head_office_identifier = readings
            .likely_identifier
            .as_ref()
            .and_then(|(scheme, value)| Some((*scheme, head_office(*scheme, value)?)));
        let subjects = readings
            .likely_identifier
            .into_iter()
            .chain(head_office_identifier)
            .map(|it| ((self.tag)(it.0, &it.1), Some(it)))
            .collect();
        CheckedEntry {
            subjects,
            flaw: readings.flaw,
            ..CheckedEntry::without_verdict(matched, Vec::new())
        }
    }

    /// Returns the verdict for the first hit, or an ambiguous result if another hit has a different
    /// operator. `evidence` lists the entry's other parts that fit the hits. `name` is given if the
    /// hits were found by name.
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
        let hit = hits.swap_remove(0);
        let mut verdicts = self.verdicts_on(&hit, inquiry);
        let covers = Coverage::of(&verdicts);
        let verdict = verdicts.pop();
        let Hit { matched, part, subjects, authorizations, revealing, other, .. } = hit;
        let other = *other.unwrap_or_default();
        let mut other_authorizations = match matched {
            Match::Number => {
                self.register.resolve_authorizations(subjects[0].0, &inquiry.party, inquiry.as_of)
            }
            _ => authorizations,
        };
        other_authorizations.extend(other.authorizations);
        other_authorizations
            .retain(|it| verdict.as_ref().is_none_or(|verdict| verdict.authorization != *it));
        // Give no verdict if the authorization that decides the verdict has a different name than
        // the entry. The entry may have matched an ended authorization, whose holder now uses
        // another name.
        if let (Some((names, query)), Some(deciding)) =
            (self.names.zip(name), verdict.as_ref().map(|it| &it.authorization))
            && let Some(details) =
                names.details(&deciding.authorization.member, &deciding.authorization.number)
            && !names.with_same_core_name(query).any(|it| it == (details, Grade::Same))
        {
            other_authorizations.insert(0, deciding.clone());
            return CheckedEntry::without_verdict(Match::Similar, other_authorizations);
        }
        evidence.push(part);
        evidence.sort();
        evidence.dedup();
        let (lost, branch_subjects) = match verdict.as_ref().is_some_and(Verdict::is_due) {
            true => (suspended_or_revoked(&other_authorizations), other.proof_subjects),
            false => Default::default(),
        };
        CheckedEntry {
            verdict,
            covers,
            suspended_or_revoked: lost,
            branch_subjects,
            other_subjects: other.subjects,
            subjects,
            evidence,
            linking_identifiers: revealing,
            ..CheckedEntry::without_verdict(matched, other_authorizations)
        }
    }
}

/// Whether an authorization was annulled, and one of `authorizations` is its successor.
fn has_successor(old: &StandingAuthorization, authorizations: &[StandingAuthorization]) -> bool {
    let mut not_annulled = authorizations.iter().filter(|it| it.standing != Standing::Annulled);
    old.standing == Standing::Annulled
        && not_annulled.any(|it| is_successor_of(&it.authorization, &old.authorization))
}

fn is_filled(cell: &str) -> bool {
    cell.contains(char::is_alphanumeric)
}
