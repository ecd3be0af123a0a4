//! Search terms, under which the vault indexes a record.
//!
//! A term is a kind and a value, such as `container:CSQU3054383`, `hs:0803` or `word:banana`.
//! Records and queries build their terms with the same methods, so both are normalized alike. To
//! add a kind of term:
//!
//! 1. Add a method to [`Terms`], and call it from [`Record::terms`].
//! 2. Add a vault format with a reindex pass for the stored records
//!    (`node/exchange/src/vault/{format,reindex}.rs`). A term from a new field needs no pass.
//! 3. Return that format from [`Terms::min_index_format`], so that a node refuses such queries
//!    until the pass is complete. Name the term in that refusal
//!    (`node/server/src/node/services/records/finding.rs`).
//! 4. Add the parameter in `node/api/src/routes/records/filter.rs`, and regenerate the OpenAPI
//!    document.
//! 5. Add the option to `Filter` in `node/cli/src/commands/record/find.rs`. The Rust client's
//!    `RecordFilter` is frozen and cannot gain a field, so the CLI sends the search with
//!    `Client::call`.
//! 6. In Python, extend `RecordSearch` (`records/types.py`), and `FILTERS` and the parser
//!    (`records/options.py`).

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{Date, Scheme},
    records::{Category, ConsignmentScheme, Finding},
};
use serde_json::Value;

use crate::{
    MatchKey, Record, RecordType, conveyance_keys, facts::finding, json_node::JsonNode,
    tables::CATEGORIES,
};

/// Fields whose text is indexed word by word.
const TEXT_FIELDS: [&str; 15] = [
    "arrangement",
    "caption",
    "concealment",
    "description",
    "file_name",
    "goods",
    "issuer",
    "label",
    "name",
    "note",
    "number",
    "packaging",
    "remarks",
    "title",
    "treatment",
];

/// Fields that hold the time or the date of a record's event. The first one that is present
/// applies.
pub(crate) const EVENT_TIME_FIELDS: [&str; 6] =
    ["controlled", "captured", "issued", "effective", "trained", "entered"];

/// Length of an indexed word, in characters. Shorter words occur in most texts, and longer strings
/// are rarely real words.
const WORD_CHARS: std::ops::RangeInclusive<usize> = 3..=40;

/// Maximum number of indexed terms per record; most records have about 30. Above the limit, words
/// are dropped first, then origins, then commodity codes.
pub const MAX_TERMS: usize = 256;

/// The term that marks a record whose terms did not all fit in the index.
const OVERFLOW: &str = "overflow";

/// Maximum number of index lookups into which a query's alternatives may expand. A group of
/// alternatives that would exceed the limit is left out of the lookups, and is checked on each
/// record that the lookups find.
const MAX_LOOKUPS: usize = 64;

/// A field of a control result that a search matches by its code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CodedField {
    /// A country of transit.
    Via,
    /// A declared country of origin.
    Origin,
    /// The place of the control.
    Place,
    /// The mode of transport.
    TransportMode,
    /// A drug that was found.
    Drug,
    /// A method of concealment.
    Concealment,
    /// The id of the partner's result that prompted the control.
    PromptedBy,
}

impl CodedField {
    /// The term prefix of each variant, in declaration order.
    const KINDS: [&str; 7] = ["via", "origin", "place", "mode", "drug", "concealment", "prompt"];
}

/// The set of terms of a record or of a query.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Terms {
    /// Terms that the index stores. A matching record must have all of them.
    indexed: BTreeSet<String>,
    /// Operator terms, which the index also stores. A matching record needs only one of them.
    operators: BTreeSet<String>,
    /// Terms that are compared with the record itself, such as words that are too short or too long
    /// to index.
    unindexed: BTreeSet<String>,
    /// Groups of alternative subqueries. A record must match one subquery of each group. Empty in
    /// the terms of a record.
    alternatives: Vec<Vec<Terms>>,
}

impl Terms {
    /// Adds the member that owns the record.
    pub fn add_member(&mut self, member: &str) {
        self.add("member", member);
    }

    /// Adds the administration's own reference.
    pub fn add_reference(&mut self, reference: &str) {
        self.add("reference", reference);
    }

    /// Adds a normalized identifier of the consignment.
    pub fn add_identifier(&mut self, scheme: ConsignmentScheme, identifier: &str) {
        self.add(scheme.name(), identifier);
    }

    /// Adds that the consignment has an identifier of this scheme, such as any container.
    pub fn add_scheme(&mut self, scheme: ConsignmentScheme) {
        self.unindexed.insert(["scheme:", scheme.name()].concat());
    }

    /// Adds a value such as a plate, without its details such as the country.
    pub fn add_key(&mut self, key: &MatchKey) {
        self.add(key.kind.name(), &key.value);
    }

    /// Adds a normalized identifier of an operator. Equivalent identifiers of a firm map to the
    /// same term. A query with several operators matches a record that contains any of them.
    pub fn add_operator(&mut self, scheme: Scheme, identifier: &str) {
        let (scheme, identifier) = crate::firm::canonical(scheme, identifier);
        self.operators.insert([scheme.name(), ":", &identifier].concat());
    }

    /// Adds a commodity code of 2, 4 or 6 digits.
    pub fn add_hs(&mut self, code: &str) {
        self.add("hs", code);
    }

    /// Adds the finding of a control.
    pub fn add_finding(&mut self, finding: Finding) {
        self.add("finding", finding.name());
    }

    /// Adds an irregularity type.
    pub fn add_irregularity(&mut self, code: &str) {
        self.add("irregularity", code);
    }

    /// Adds an irregularity category.
    pub fn add_category(&mut self, category: Category) {
        self.add("category", category.name());
    }

    /// Adds the value of a coded field of a control result.
    pub fn add_coded_field(&mut self, field: CodedField, code: &str) {
        self.add(CodedField::KINDS[field as usize], code);
    }

    /// Adds the country of dispatch, the country of destination, or both. A pair is one term, so
    /// that a search for a rare route between two busy countries reads only its matches.
    pub fn add_route(&mut self, departure: Option<&str>, destination: Option<&str>) {
        if departure.or(destination).is_some() {
            let countries = [departure, destination].map(Option::unwrap_or_default);
            self.add("route", &countries.join(">"));
        }
    }

    /// Returns three queries: for `country` as the country of dispatch, of transit and of
    /// destination.
    pub fn queries_for_route_through(country: &str) -> Vec<Terms> {
        let mut queries = vec![Terms::default(); 3];
        queries[0].add_route(Some(country), None);
        queries[1].add_coded_field(CodedField::Via, country);
        queries[2].add_route(None, Some(country));
        queries
    }

    /// Restricts this query to records that also match at least one of `queries`.
    pub fn require_any_of(&mut self, queries: Vec<Terms>) {
        self.alternatives.push(queries);
    }

    /// Returns whether a query has exactly one reference and no other term except the member.
    pub fn is_by_reference(&self) -> bool {
        let mut kinds = self.indexed.iter().map(|term| kind(term)).filter(|name| *name != "member");
        let has_other_terms = !self.operators.is_empty()
            || !self.unindexed.is_empty()
            || !self.alternatives.is_empty();
        (kinds.next(), kinds.next(), has_other_terms) == (Some("reference"), None, false)
    }

    /// Adds the words of a text, ignoring case and the accents of Spanish and Portuguese.
    pub fn add_words(&mut self, text: &str) {
        for word in text.split(|c: char| !c.is_alphanumeric()) {
            let word: String =
                word.chars().flat_map(char::to_lowercase).map(strip_accent).collect();
            if WORD_CHARS.contains(&word.chars().count()) {
                self.add("word", &word);
            } else if !word.is_empty() {
                self.unindexed.insert(word);
            }
        }
    }

    /// Returns the terms to index, sorted, at most [`MAX_TERMS`]. If there are too many, the terms
    /// about goods are dropped first, and an `overflow` term is added.
    pub fn into_sorted(self) -> Vec<String> {
        // Put the terms about goods last, so that truncation drops them first. Their count grows
        // with the goods in the record, while the other terms are few.
        let all = self.indexed.into_iter().chain(self.operators);
        let (goods, mut terms): (Vec<_>, Vec<_>) = all.partition(|it| is_goods_term(it));
        terms.extend(goods);
        if terms.len() > MAX_TERMS {
            terms.truncate(MAX_TERMS - 1);
            terms.push(OVERFLOW.into());
        }
        terms.sort_unstable();
        terms
    }

    /// Returns the index lookups for a query. Each lookup is a list of terms. Every matching record
    /// is indexed under all the terms of at least one list.
    pub fn lookups(&self) -> Vec<Vec<String>> {
        let mut lookups = vec![Vec::from_iter(self.indexed.iter().cloned())];
        if self.indexed.iter().any(|it| is_goods_term(it)) {
            // If a record has too many terms, the index might lack its terms about goods (HS codes,
            // origins and words). Add a second lookup that finds these records by their `overflow`
            // term.
            let non_goods_terms = self.indexed.iter().filter(|it| !is_goods_term(it)).cloned();
            lookups.push([OVERFLOW.to_owned()].into_iter().chain(non_goods_terms).collect());
        }
        if !self.operators.is_empty() {
            let operators = self.operators.iter().map(|it| vec![it.clone()]);
            lookups = cross_product(&Vec::from_iter(operators), &lookups);
        }
        for queries in &self.alternatives {
            let alternative_lookups: Vec<_> = queries.iter().flat_map(Terms::lookups).collect();
            if alternative_lookups.len() * lookups.len() <= MAX_LOOKUPS {
                lookups = cross_product(&lookups, &alternative_lookups);
            }
        }
        // The vault scans all records that are indexed under a lookup's first term. Put the kinds
        // that match many records last, so that the scan is short.
        for terms in &mut lookups {
            terms.sort_by_key(|it| matches!(kind(it), "member" | "mode" | "place"));
        }
        lookups
    }

    /// Returns the oldest vault format whose index has all the terms that this query needs.
    pub fn min_index_format(&self) -> u32 {
        let is_route_or_code =
            |term: &String| kind(term) == "route" || CodedField::KINDS.contains(&kind(term));
        // A query for a CNPJ (a Brazilian company number) needs format 3, because format 2 does not
        // index a branch under its head office's number.
        if self.indexed.iter().any(is_route_or_code) || !self.alternatives.is_empty() {
            4
        } else if self.operators.iter().any(|it| it.starts_with(Scheme::BrCnpj.name())) {
            3
        } else if !self.operators.is_empty() || self.indexed.iter().any(|it| is_goods_term(it)) {
            2
        } else {
            1
        }
    }

    /// Whether this query matches a record with these terms.
    pub fn matches(&self, record: &Terms) -> bool {
        self.indexed.is_subset(&record.indexed)
            && self.unindexed.is_subset(&record.unindexed)
            && (self.operators.is_empty() || !self.operators.is_disjoint(&record.operators))
            && self.alternatives.iter().all(|group| group.iter().any(|it| it.matches(record)))
    }

    /// Whether a record's stored terms suffice to show that this query matches.
    pub fn matches_stored(&self, stored: &[String]) -> bool {
        self.indexed.iter().all(|it| stored.contains(it))
            && self.unindexed.is_empty()
            && (self.operators.is_empty() || self.operators.iter().any(|it| stored.contains(it)))
            && self
                .alternatives
                .iter()
                .all(|group| group.iter().any(|it| it.matches_stored(stored)))
    }

    fn add(&mut self, kind: &str, value: &str) {
        self.indexed.insert([kind, ":", value].concat());
    }
}

fn kind(term: &str) -> &str {
    term.split_once(':').map_or(term, |it| it.0)
}

fn is_goods_term(term: &str) -> bool {
    matches!(kind(term), "hs" | "origin" | "word")
}

/// Returns the cross product: each lookup in `first` concatenated with each lookup in `second`.
fn cross_product(first: &[Vec<String>], second: &[Vec<String>]) -> Vec<Vec<String>> {
    first
        .iter()
        .flat_map(|one| second.iter().map(move |other| [&one[..], other].concat()))
        .collect()
}

/// Converts a trader identification number (TIN) to the national tax number that it contains, or
/// the reverse.
pub fn equivalent_identifier(scheme: Scheme, identifier: &str) -> Option<(Scheme, String)> {
    // The name of a national scheme begins with its country, as in `uy-rut`. Exclude the US
    // manufacturer id (MID), which is not a tax number.
    let country = |candidate: Scheme| {
        candidate.name().split_once('-').filter(|_| candidate != Scheme::UsMid).map(|it| it.0)
    };
    let (other, text) = if scheme == Scheme::Tin {
        let (prefix, number) = identifier.split_at_checked(2)?;
        let is_national = |candidate: &Scheme| {
            country(*candidate).is_some_and(|it| it.eq_ignore_ascii_case(prefix))
        };
        (Scheme::ALL.iter().copied().find(is_national)?, number.to_owned())
    } else {
        (Scheme::Tin, format!("{}{identifier}", country(scheme)?))
    };
    Some((other, other.normalize_stored(&text).ok()?))
}

/// Removes a Spanish or Portuguese accent from a lowercase letter.
pub fn strip_accent(letter: char) -> char {
    match letter {
        'á' | 'à' | 'â' | 'ã' => 'a',
        'é' | 'ê' => 'e',
        'í' => 'i',
        'ó' | 'ô' | 'õ' => 'o',
        'ú' | 'ü' => 'u',
        'ñ' => 'n',
        'ç' => 'c',
        other => other,
    }
}

impl Record {
    /// Returns the key by which the administration knows the record: its own reference, the
    /// authorization number of an `aeo` record, or the SHA-256 of the described file. A document
    /// with the same key is another version of the same record.
    pub fn reference(&self) -> Option<&str> {
        let record = self.root();
        match self.schema().record_type {
            RecordType::Aeo => record.text("number"),
            // Use the file's digest, because different issuers may use the same document number.
            RecordType::Document | RecordType::ReferenceTable => {
                record.field("file")?.text("sha256")
            }
            _ => record.text("reference"),
        }
    }

    /// Returns the time of the record's event as Unix time in milliseconds, or 0 if it has none.
    pub fn time_ms(&self) -> u64 {
        let time = EVENT_TIME_FIELDS.into_iter().find_map(|name| self.root().text(name));
        let day_start_ms = time.and_then(|time| Some(Date::parse(time)?.start_ms()));
        day_start_ms.or_else(|| crate::time::parse(time?)).unwrap_or(0)
    }

    /// Returns all search terms of the record.
    pub fn terms(&self) -> Terms {
        let record = self.root();
        let mut terms = Terms::default();
        let second_reference = match self.schema().record_type {
            RecordType::Document => record.text("number"),
            RecordType::ReferenceTable => record.text("name"),
            _ => None,
        };
        for reference in self.reference().into_iter().chain(second_reference) {
            terms.add_reference(reference);
        }
        for (scheme, identifier) in self.identifiers() {
            terms.add_identifier(scheme, &identifier);
            terms.add_scheme(scheme);
        }
        conveyance_keys(self.value()).iter().for_each(|it| terms.add_key(it));
        for (scheme, identifier) in
            self.operator_identifiers().into_iter().chain(self.controlled_operators())
        {
            terms.add_operator(scheme, &identifier);
        }
        if let Some(finding) = record.text("result").and_then(finding) {
            terms.add_finding(finding);
        }
        if self.schema().record_type == RecordType::ControlResult {
            add_codes(&record, &mut terms);
        }
        add_nested_terms(record, &mut terms);
        terms
    }
}

/// Adds the route and the other codes by which officers look for a control result.
fn add_codes(result: &JsonNode<'_>, terms: &mut Terms) {
    let route = &result.value["route"];
    let [departure, destination] = ["departure", "destination"].map(|it| route[it].as_str());
    terms.add_route(departure, None);
    terms.add_route(None, destination);
    terms.add_route(departure, destination);
    let mut add = |field, code: &Value| {
        code.as_str().into_iter().for_each(|code| terms.add_coded_field(field, code))
    };
    route["via"].as_array().into_iter().flatten().for_each(|it| add(CodedField::Via, it));
    add(CodedField::Place, &result.value["place"]);
    add(CodedField::TransportMode, &result.value["transport_mode"]);
    add(CodedField::PromptedBy, &result.value["prompted_by"]["id"]);
    result.entries("lines").for_each(|it| add(CodedField::Origin, &it.value["origin"]));
    for irregularity in result.entries("irregularities") {
        add(CodedField::Drug, &irregularity.value["drug"]["type"]);
        add(CodedField::Concealment, &irregularity.value["concealment"]);
    }
}

/// Adds the terms for codes and texts at any depth.
fn add_nested_terms(node: JsonNode<'_>, terms: &mut Terms) {
    let Some(fields) = node.value.as_object() else { return };
    for (name, value) in fields {
        match (name.as_str(), value) {
            ("hs", Value::String(code)) => {
                // Codes are ASCII digits, so every length is a character boundary.
                [2, 4, 6]
                    .into_iter()
                    .filter_map(|end| code.get(..end))
                    .for_each(|it| terms.add_hs(it));
            }
            ("irregularities", Value::Array(list)) => {
                let code = |entry: &Value| {
                    entry.as_str().or_else(|| entry.get("type")?.as_str()).map(str::to_owned)
                };
                for code in list.iter().filter_map(code) {
                    terms.add_irregularity(&code);
                    CATEGORIES.get(&code).into_iter().for_each(|it| terms.add_category(*it));
                }
            }
            ("drug", drug) => drug["type"].as_str().into_iter().for_each(|it| terms.add_words(it)),
            (name, Value::String(text)) if TEXT_FIELDS.contains(&name) => terms.add_words(text),
            _ => {}
        }
        let parts = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        parts.iter().for_each(|value| add_nested_terms(JsonNode::root(value), terms));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operator_terms(scheme: Scheme, identifier: &str) -> Terms {
        let mut terms = Terms::default();
        terms.add_operator(scheme, identifier);
        terms
    }

    #[test]
    fn a_route_query_respects_direction_and_a_country_query_matches_any_leg() {
        let text = r#"{"route": {"departure": "PY", "via": ["AR"], "destination": "BR"}}"#;
        let schema = crate::Schema::newest(RecordType::ControlResult).hash();
        let record = Record::from_stored(schema, text).unwrap().terms();
        let stored = record.clone().into_sorted();
        let finds = |query: &Terms| {
            let is_looked_up = query
                .lookups()
                .iter()
                .any(|lookup| lookup.iter().all(|term| stored.contains(term)));
            assert_eq!([query.matches(&record), query.matches_stored(&stored)], [is_looked_up; 2]);
            assert_eq!(query.min_index_format(), 4);
            is_looked_up
        };
        for (departure, destination, expected) in [
            (Some("PY"), None, true),
            (None, Some("BR"), true),
            (Some("PY"), Some("BR"), true),
            (Some("BR"), Some("PY"), false),
            (Some("AR"), None, false),
        ] {
            let mut query = Terms::default();
            query.add_route(departure, destination);
            assert_eq!(finds(&query), expected, "{departure:?} {destination:?}");
        }
        for (countries, expected) in
            [(&["AR"][..], true), (&["BR", "PY"], true), (&["PY", "CL"], false)]
        {
            let mut query = Terms::default();
            countries
                .iter()
                .for_each(|it| query.require_any_of(Terms::queries_for_route_through(it)));
            assert_eq!(finds(&query), expected, "{countries:?}");
        }
    }

    #[test]
    fn the_establishments_of_a_company_have_one_term_from_format_3_on() {
        let head_office = operator_terms(Scheme::BrCnpj, "47318265000104");
        assert_eq!(operator_terms(Scheme::BrCnpj, "47318265000287"), head_office);
        assert_eq!(operator_terms(Scheme::Tin, "BR47318265000368"), head_office);
        assert!(!operator_terms(Scheme::BrCnpj, "12ABC34501DE35").matches(&head_office));
        assert_eq!(head_office.min_index_format(), 3);
        // An operator without a CNPJ has the same term in vault formats 2 and 3.
        let other = operator_terms(Scheme::Tin, "UY214033020011");
        assert_eq!((other.min_index_format(), Terms::default().min_index_format()), (2, 1));
        assert_eq!(other.into_sorted(), ["uy-rut:214033020011"]);
    }
}
