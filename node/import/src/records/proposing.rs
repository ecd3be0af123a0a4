//! Suggests the columns and values for a [draft mapping](crate::draft) of a record table.

use precinto_records::RecordType;
use precinto_tabular::{Error, Spelling, fold};

use super::{
    conveyances::{
        self,
        headings::{Heading, implied_code},
        proposing::{propose_conveyances, propose_names},
    },
    declarations, derived,
    layout::{self, key_field_of},
    places::{self, has_place_codes, review_places},
    refusals,
    shape::{Shape, field_name},
    units::{self, UnitQuestion},
    value::Kind,
};
use crate::{
    BoundField, Mapping, Notice, RowError, Rule, aeo, currency,
    draft::{
        DateReader, DraftField, ImportTarget, Input, Reading, Sources, State,
        columns::Column,
        labels::{Labels, codes_named, country},
        rule_of,
    },
    entries,
    mapping::code_key,
};

// Paths of fields in a control result. The step `0` selects the first entry of a list.
const HS: &str = "lines/0/hs";
const IRREGULARITY: &str = "irregularities/0/type";
const DRUG: &str = "irregularities/0/drug/type";

/// Conditional requirements of a control result, as `(field, values, required fields)`. If `field`
/// has one of the `values`, the listed fields become required. Order matters: if one condition
/// requires a field, and a second condition tests that field, the second must come later in this
/// list.
pub(super) const CONDITIONS: [(&str, &[&str], &[&str]); 5] = [
    ("kind", &["dismissal"], &["selection/suspicions/0/type", "selection/suspicions/0/verdict"]),
    ("selection/reason", &["risk-rule"], &["selection/rule"]),
    ("selection/reason", &["model"], &["selection/model"]),
    ("result", &["A4", "A5", "B1", "B3"], &[IRREGULARITY, "irregularities/0/severity"]),
    (IRREGULARITY, &["drugs"], &[DRUG, "irregularities/0/drug/form"]),
];

const UNIT_NOTE: &str = "any code of UN/ECE Recommendation 20, such as LBR for pounds. To omit the amount \
                         in rows without a unit, name this field in the key `when` of the amount";

/// Advice shown for fields of a control result, to help the user choose valid columns and
/// constants.
const NOTES: [(&str, &str); 20] = [
    ("controlled", r#"the date or time of the control; columns = ["DATE", "HOUR"] joins two"#),
    ("reference", "a column that identifies a record, or a digest of the imported columns"),
    (
        "office",
        "a code without spaces; for names, assign the column and add --draft NEW to the next run",
    ),
    (HS, "needs hs_edition; take = 6 shortens a national code"),
    ("lines/0/origin", "needs lines/0/hs; without an HS code, only the route has countries"),
    (
        "lines/0/net_mass",
        "needs lines/0/hs, and scale: 0 for kilograms, 3 for tonnes, -3 for grams",
    ),
    (
        "irregularities/0/quantity/amount",
        "needs irregularities/0/quantity/unit; if that is a constant, also scale: 0 if the numbers are in that unit",
    ),
    ("irregularities/0/quantity/unit", UNIT_NOTE),
    (
        "lines/0/quantity/amount",
        "needs lines/0/hs and lines/0/quantity/unit; if that is a constant, also scale: 0 if the numbers are in that unit",
    ),
    ("lines/0/quantity/unit", UNIT_NOTE),
    (
        "lines/0/value/amount",
        "needs lines/0/hs and lines/0/value/currency; if that is a constant, also scale: 0, or 3 for thousands",
    ),
    (
        "lines/0/value/currency",
        r#"such as USD; add when = "lines/0/value/amount" if amounts are missing"#,
    ),
    (
        "operators/0/scheme",
        r#"a number of the scheme tin begins with its country; prefix = "KR" in the rule of the value adds it"#,
    ),
    (
        "result",
        "a record with an irregularity has A5 or B1, or A4 if it is minor; A1 needs a control from 40 to 45",
    ),
    (
        "author/method",
        "goods and laboratory need a control from 40 to 45, and images needs the control 30",
    ),
    ("vehicles/0/plate", "vehicles/1/plate is the trailer; a cell can hold several plates"),
    ("seal_numbers/0", "a cell can hold several numbers"),
    ("transport_documents/0/number", "needs transport_documents/0/kind"),
    ("controls/0", "a dismissal has none"),
    ("hs_edition", "the year of the edition, such as 2022"),
];

/// The optional fields of a control result that tables often have.
const COMMON_OPTIONAL_FIELDS: [&str; 18] = [
    "office",
    "route/departure",
    "route/destination",
    HS,
    "lines/0/origin",
    "lines/0/net_mass",
    "lines/0/quantity/amount",
    "lines/0/quantity/unit",
    "lines/0/value/amount",
    "lines/0/value/currency",
    "irregularities/0/goods",
    "irregularities/0/quantity/amount",
    "irregularities/0/quantity/unit",
    "irregularities/0/note",
    "vehicles/0/plate",
    "vessels/0/imo",
    "seal_numbers/0",
    "transport_documents/0/number",
];

pub(crate) struct RecordTarget {
    record_type: RecordType,
    /// The fields that a record of this type can have, with their kinds of value.
    shape: Shape,
}

/// Whether a text has the form of a record's `reference` field: a short code without spaces.
fn is_reference(text: &str) -> bool {
    text.len() <= 64 && text.bytes().all(|it| it.is_ascii_alphanumeric() || b"./_:-".contains(&it))
}

/// Whether a column has identifiers of firms, judged by its heading or its check digits.
fn identifies_firms(column: &Column) -> bool {
    let is_role =
        |word: &String| declarations::field(word).is_some_and(|it| it.ends_with("/value"));
    entries::mentions_firm(&column.heading)
        || currency::words(&column.heading).iter().chain([&column.heading]).any(is_role)
        || !aeo::fitting_schemes(column, None).is_empty()
}

/// Whether a field is too specialized to be proposed from a generic label, such as `Type` or
/// `Identifier`.
fn is_specialized(field: &str) -> bool {
    ["/checked/", "/suspicions/", "identifiers/", "operators/", "author/", "entered", "/model"]
        .iter()
        .any(|it| field.contains(it))
        || conveyances::contains(field)
}

impl RecordTarget {
    pub(crate) fn new(record_type: RecordType) -> RecordTarget {
        RecordTarget { record_type, shape: Shape::of(record_type) }
    }

    fn kind(&self, field: &str) -> Option<&Kind> {
        self.shape.find(field).map(|it| it.1)
    }

    fn labels(&self, field: &str) -> Option<&'static Labels> {
        match self.kind(field)? {
            Kind::Choice(codes) => {
                Labels::for_codes(&codes.values().map(String::as_str).collect::<Vec<_>>())
            }
            Kind::UpperCaseCode(list) => Labels::named(list),
            _ => None,
        }
    }

    /// Whether a column can hold a field's values, possibly after a translation.
    fn fits(&self, field: &str, column: &Column) -> bool {
        match self.kind(field) {
            None => false,
            Some(Kind::Time | Kind::Date) => column.has_dates(),
            Some(Kind::Decimal(_) | Kind::Integer) => column.has_numbers(),
            Some(Kind::Hs | Kind::TariffLine) => {
                column.is_mostly(|it| !it.contains(char::is_alphabetic))
            }
            Some(Kind::UpperCaseCode(list)) if list == "countries" => {
                column.is_mostly(|it| country(it).is_some())
            }
            Some(Kind::UpperCaseCode(list)) if list == "places" => has_place_codes(column),
            Some(_) if field == "reference" => {
                !column.is_row_counter() && column.is_mostly(is_reference)
            }
            Some(Kind::Choice(_) | Kind::UpperCaseCode(_)) => !column.has_more_values,
            Some(_) => true,
        }
    }

    /// Returns the candidate fields for a heading. The heading is compared with the headings of
    /// declaration tables, and with the explorer's labels.
    fn candidate_fields(&self, heading: &str, fields: &[String]) -> Vec<String> {
        let declaration_field = declarations::field(heading)
            .map(|it| if it == "accepted" { "controlled".into() } else { it });
        let keys = codes_named("field", heading);
        let has_label = |field: &&String| {
            let steps: Vec<&str> = field.split('/').filter(|it| *it != "0").collect();
            let path = format!(".{}", steps.join("."));
            keys.iter().any(|key| path.ends_with(&format!(".{key}")))
        };
        declaration_field
            .into_iter()
            .filter(|it| fields.contains(it))
            .chain(fields.iter().filter(has_label).cloned())
            .collect()
    }

    /// Proposes each column whose heading matches a field. The heading may end with a unit of mass.
    fn propose_by_headings(&self, sources: &mut Sources<'_>, fields: &[String]) {
        for column in sources.free_columns.clone() {
            let mut candidates = self.candidate_fields(&column.heading, fields);
            let name = units::without_mass_unit(&column.heading);
            let masses = self.candidate_fields(name, fields).into_iter();
            candidates.extend(masses.filter(|it| it.ends_with("mass")));
            // A heading such as `Type` or `Unit` is ambiguous. Accept it only if most of the
            // column's values translate to the field's codes.
            let is_vague = codes_named("field", &column.heading).contains(&"type")
                || candidates.iter().any(|it| it == "kind" || it.ends_with("/unit"));
            let has_code_labels = |field: &str| {
                let is_specific_label =
                    |it: &str| it.contains(char::is_alphabetic) && fold(it) != "other";
                column
                    .is_mostly(|it| is_specific_label(it) && self.translation(field, it).is_some())
            };
            candidates.retain(|field| {
                !sources.has(field)
                    && self.fits(field, column)
                    && (!is_vague || has_code_labels(field))
            });
            let irregularity_field = candidates.iter().find(|field| {
                field.starts_with("irregularities/") && (sources.has(DRUG) || !sources.has(HS))
            });
            let line_field = candidates.iter().find(|it| it.starts_with("lines/"));
            if let Some(field) = irregularity_field.or(line_field).or(candidates.first()) {
                sources.assign(field, column);
            }
        }
    }

    /// Returns the code that a value of a coded field stands for.
    fn translation(&self, field: &str, value: &str) -> Option<String> {
        let code_by_label = || self.labels(field)?.code(value);
        let code = match self.kind(field)? {
            Kind::Choice(codes) => {
                let is_allowed = |code: &&str| codes.values().any(|it| it == code);
                let code_by_name = || code_by_label().or_else(|| implied_code(value));
                let code = codes.get(&code_key(value)).map(String::as_str);
                code.or_else(|| code_by_name().filter(is_allowed))
            }
            Kind::UpperCaseCode(list) if list == "countries" => country(value),
            Kind::UpperCaseCode(list) if list == "currencies" => currency::find_code(value)
                .or(units::code_for_symbol(value).and_then(currency::find_code)),
            Kind::UpperCaseCode(list) if list == "units" => {
                let known =
                    || self.labels(field)?.codes.iter().map(|it| it.0).find(|it| *it == value);
                let symbol = units::code_for_symbol(value.trim_end_matches('.'))
                    .filter(|it| currency::find_code(it).is_none());
                symbol.or_else(code_by_label).or_else(known)
            }
            _ => None,
        };
        code.map(str::to_owned)
    }

    /// Returns the possible sources of a reference: the unique columns, the columns that may
    /// identify the declarations of a table of items, and then a digest of the imported columns.
    ///
    /// A column whose heading names the reference is a source even if its values are invalid.
    /// Otherwise a draft would propose the digest, and the file's own references would be lost.
    fn reference_rules(&self, sources: &Sources<'_>) -> Vec<Rule> {
        let is_named = |column: &&Column| {
            !column.is_row_counter()
                && !self.candidate_fields(&column.heading, &["reference".into()]).is_empty()
        };
        let is_key = |column: &&Column| {
            column.identifies_groups()
                && !column.has_empty_cells
                && self.fits("reference", column)
                && !column.has_dates()
                && !column.has_hours()
                && !column.has_amounts()
                && !identifies_firms(column)
                && Heading::read(&column.heading).is_none()
                && column.is_mostly(|it| it.contains(char::is_numeric))
        };
        let columns = sources.free_columns.iter().copied();
        let mut keys: Vec<&Column> = columns.filter(|it| is_named(it) || is_key(it)).collect();
        keys.sort_by_key(|it| !it.is_unique());
        let public = sources.fields.iter().filter(|(name, _)| !derived::is_private(name));
        let imported_indexes: Vec<usize> =
            public.flat_map(|(_, source)| source.positions.iter().copied()).collect();
        let imported = sources.columns.iter().filter(|it| imported_indexes.contains(&it.index));
        let digest: Vec<String> = imported.map(|it| it.name.clone()).collect();
        let digest = (!digest.is_empty()).then(|| Rule { digest, ..Rule::default() });
        keys.into_iter().map(rule_of).chain(digest).collect()
    }

    /// Returns the required fields that have no source.
    fn missing_fields(&self, sources: &Sources<'_>) -> Vec<String> {
        let paths = sources.fields.keys().filter_map(|it| self.shape.find(it)).map(|it| it.0);
        let paths = Vec::from_iter(paths);
        layout::missing(
            self.record_type,
            &self.shape,
            &Vec::from_iter(paths.iter().map(Vec::as_slice)),
        )
    }

    /// Whether the mapping is complete and derives its references. It may have filed records, and a
    /// further column in its digest would file them all again.
    fn has_settled_digest(&self, sources: &Sources<'_>) -> bool {
        sources.fields.get("reference").is_some_and(|it| !it.rule.digest.is_empty())
            && self.missing_fields(sources).is_empty()
    }

    fn propose_control_result_fields(&self, sources: &mut Sources<'_>) {
        let mut fields: Vec<String> =
            self.shape.field_names().into_iter().filter(|it| !is_specialized(it)).collect();
        propose_conveyances(sources);
        self.propose_by_headings(sources, &[HS.to_owned()]);
        if let Some(source) = sources.fields.get_mut(HS).filter(|it| it.is_proposed()) {
            let has_national_digits =
                |text: &str| text.bytes().filter(u8::is_ascii_digit).count() > 6;
            source.rule.take = source
                .column
                .is_some_and(|column| column.is_mostly(has_national_digits))
                .then_some(6);
        }
        // Without an HS code column, propose no `lines/` fields: every declaration line needs that
        // code.
        fields.retain(|it| sources.has(HS) || !it.starts_with("lines/"));
        self.propose_by_headings(sources, &[DRUG.to_owned()]);
        self.propose_by_headings(sources, &fields);
        if sources.has(DRUG) {
            sources.set_if_absent(
                IRREGULARITY,
                Rule {
                    value: Some("drugs".into()),
                    when: when_condition(sources, IRREGULARITY),
                    ..Rule::default()
                },
            );
        }
        for (column, role) in sources.free_columns.clone().into_iter().filter_map(|column| {
            Some((column, declarations::field(&column.heading)?.strip_suffix("/value")?.to_owned()))
        }) {
            let entry = (0..)
                .map(|index| format!("operators/{index}"))
                .find(|it| !sources.has(&format!("{it}/value")))
                .unwrap_or_default();
            // Accept the column only if most values contain digits. Otherwise it holds company
            // names instead of identifiers.
            if column.is_mostly(|it| it.contains(|it: char| it.is_ascii_digit())) {
                sources.assign(&format!("{entry}/value"), column);
                let name = format!("{entry}/role");
                sources.set_if_absent(
                    &name,
                    Rule {
                        value: Some(role.into()),
                        when: when_condition(sources, &name),
                        ..Rule::default()
                    },
                );
            }
        }
    }
}

/// Chooses the `when` condition for a `field` that is set to a constant. Finds a related field in
/// the same object or list entry, and returns its name if its column has empty cells. The constant
/// is then omitted in the rows where that column is empty. For example, the constant irregularity
/// type `drugs` is omitted in the rows that name no drug.
fn when_condition(sources: &Sources<'_>, field: &str) -> Option<String> {
    // The import itself omits an entry of a conveyance list that has only constants.
    if conveyances::contains(field) {
        return None;
    }
    let is_optional = |parent: &&str| !["selection", "author", "controls"].contains(parent);
    let parents = field.rmatch_indices('/').map(|it| &field[..it.0]).filter(is_optional);
    // Skip a parent that is a list, such as `irregularities`. The list's other entries are not
    // related to `field`.
    let parents =
        parents.filter(|it| !field[it.len() + 1..].starts_with(|it: char| it.is_ascii_digit()));
    let best_sibling = |parent: &str| {
        let mut siblings: Vec<_> = sources
            .fields
            .iter()
            .filter(|(name, source)| {
                name.starts_with(&format!("{parent}/")) && source.column.is_some()
            })
            .collect();
        // Prefer a column without empty cells: it shows that the entry exists in every row.
        siblings.sort_by_key(|(name, source)| {
            (source.column.is_some_and(|it| it.has_empty_cells), *name != DRUG)
        });
        siblings.first().map(|(name, source)| {
            (
                (*name).clone(),
                source.column.is_some_and(|it| it.has_empty_cells) && source.rule.when.is_none(),
            )
        })
    };
    parents.into_iter().find_map(best_sibling).and_then(|(name, has_gaps)| has_gaps.then_some(name))
}

impl ImportTarget for RecordTarget {
    fn field(&self, heading: &str) -> Option<String> {
        self.shape.find(heading).map(|it| field_name(&it.0))
    }

    fn propose(&self, sources: &mut Sources<'_>) {
        review_places(&self.shape, sources);
        if self.record_type == RecordType::ControlResult {
            match self.has_settled_digest(sources) {
                true => propose_conveyances(sources),
                false => self.propose_control_result_fields(sources),
            }
            propose_names(sources);
        } else if self.record_type == RecordType::ReferenceData {
            propose_conveyances(sources);
        }
        let mut candidates = self.reference_rules(sources);
        let Some(digest_rule) = candidates.pop().filter(|it| !it.digest.is_empty()) else { return };
        if let Some(existing) = sources.fields.get_mut("reference") {
            existing.extend_digest(digest_rule.digest, &sources.head.headings);
        } else if key_field_of(self.record_type) == "reference" && candidates.is_empty() {
            sources.set_if_absent("reference", digest_rule);
        }
    }

    fn unit_questions(
        &self,
        sources: &Sources<'_>,
        mapping: &Mapping,
    ) -> Option<Vec<UnitQuestion>> {
        let binding = mapping.bind_partly(sources.head, |it| self.field(it)).ok()?;
        let question = |field: &BoundField| {
            let mut question = UnitQuestion::new(&self.shape, sources.head, &binding, field)?;
            let mut values =
                sources.columns.get(field.columns()[0]).into_iter().flat_map(|it| &it.values);
            if let Some(sample) = values.find_map(|(cell, _)| units::sample_of(cell)) {
                question.sample = sample.into();
            }
            Some(question)
        };
        let has_amounts = self.shape.field_names().iter().any(|it| units::is_amount(it));
        has_amounts.then(|| binding.fields.iter().filter_map(question).collect())
    }

    fn required(
        &self,
        sources: &Sources<'_>,
        values: &dyn Fn(&str) -> Option<Vec<String>>,
    ) -> Vec<DraftField> {
        let mut missing = self.missing_fields(sources);
        let is_control_result = self.record_type == RecordType::ControlResult;
        let is_dismissal = values("kind")
            .is_some_and(|field_values| field_values.iter().all(|it| it == "dismissal"));
        if is_control_result
            && !is_dismissal
            && !sources.has("controls/0")
            && !missing.iter().any(|it| it == "controls/0")
        {
            missing.push("controls/0".into());
        }
        let field = |name: String| DraftField {
            when: when_condition(sources, &name),
            suggested_sources: if name == "reference" {
                self.reference_rules(sources)
            } else {
                Vec::new()
            },
            name,
            ..DraftField::default()
        };
        let mut required_fields: Vec<DraftField> = missing.into_iter().map(field).collect();
        for (trigger_field, codes, required) in CONDITIONS.into_iter().filter(|_| is_control_result)
        {
            let state = match values(trigger_field) {
                Some(field_values)
                    if field_values.iter().any(|it| codes.contains(&it.as_str())) =>
                {
                    State::Required
                }
                None if sources.has(trigger_field)
                    || required_fields.iter().any(|it| it.name == trigger_field) =>
                {
                    State::Conditional
                }
                _ => continue,
            };
            // The fields in `required` stay conditional unless every row meets the condition. If
            // they did not, a constant for such a field would also apply to rows that do not need
            // it.
            let may_apply_to_all_rows = values(trigger_field).is_none_or(|field_values| {
                field_values.iter().all(|it| codes.contains(&it.as_str()))
            });
            let state = if may_apply_to_all_rows { state } else { State::Conditional };
            for name in required {
                if !sources.has(name) && required_fields.iter().all(|it| it.name != *name) {
                    let condition =
                        Some((trigger_field.into(), codes.iter().map(|it| (*it).into()).collect()));
                    required_fields.push(DraftField { state, condition, ..field((*name).into()) });
                }
            }
        }
        required_fields
    }

    fn note(&self, field: &str) -> Option<&'static str> {
        let is_control_result = self.record_type == RecordType::ControlResult;
        let first_entry = field.replace(|it: char| it.is_ascii_digit(), "0");
        let name = if field.starts_with("operators/") { &first_entry } else { field };
        let note = NOTES.iter().find(|it| is_control_result && it.0 == name).map(|it| it.1);
        note.or(places::is_place(&self.shape, field).then_some(places::NOTE))
    }

    fn optional(&self) -> &'static [&'static str] {
        if self.record_type == RecordType::ControlResult { &COMMON_OPTIONAL_FIELDS } else { &[] }
    }

    fn allowed(&self, field: &str) -> Vec<(String, String)> {
        let labels = self.labels(field).map_or(&[][..], |it| &it.codes);
        let mut codes: Vec<&str> = match self.kind(field) {
            Some(Kind::Choice(codes)) => codes.values().map(String::as_str).collect(),
            Some(Kind::UpperCaseCode(list)) if list == "units" => {
                labels.iter().map(|it| it.0).collect()
            }
            Some(Kind::Boolean) => vec!["yes", "no"],
            _ => Vec::new(),
        };
        codes.sort_by_key(|code| {
            (labels.iter().position(|it| it.0 == *code).unwrap_or(usize::MAX), *code)
        });
        codes.dedup();
        let label_of = |code: &str| {
            labels.iter().find(|it| it.0 == code && fold(it.1) != fold(code)).map_or("", |it| it.1)
        };
        codes.into_iter().map(|code| (code.into(), label_of(code).into())).collect()
    }

    fn read(&self, field: &str, value: &str) -> Option<Reading> {
        let is_code = |lengths: &[usize]| {
            lengths.contains(&value.len())
                && value.bytes().all(|it| it.is_ascii_uppercase() || it.is_ascii_digit())
        };
        Some(match (self.kind(field)?, self.translation(field, value)) {
            (Kind::Choice(codes), _) if codes.contains_key(&code_key(value)) => Reading::Understood,
            (_, Some(code)) if code.eq_ignore_ascii_case(value) => Reading::Understood,
            (_, Some(code)) => Reading::Translated(code),
            // Accept any value that looks like a code: the members' reference tables may define
            // additional codes.
            (Kind::UpperCaseCode(list), None) if list == "countries" && is_code(&[2]) => {
                Reading::Understood
            }
            (Kind::UpperCaseCode(list), None) if list != "countries" && is_code(&[2, 3]) => {
                Reading::Understood
            }
            (Kind::UpperCaseCode(list), None) if list == "places" => return None,
            (Kind::Choice(_) | Kind::UpperCaseCode(_), None) => Reading::Unknown,
            _ if field != "office" => return None,
            _ if is_reference(value) => Reading::Understood,
            _ => match currency::words(value).join("-") {
                code if is_reference(&code) && !code.is_empty() => Reading::Translated(code),
                _ => Reading::Unknown,
            },
        })
    }

    fn refusals(&self, column: &Column, field: Option<&str>, spelling: &Spelling) -> Vec<String> {
        refusals::examples(column, field.and_then(|it| self.kind(it)), spelling)
    }

    fn date_reader(&self, field: &str) -> Option<DateReader> {
        match self.kind(field)? {
            Kind::Time => Some(Spelling::time),
            Kind::Date => Some(Spelling::date),
            _ => None,
        }
    }

    fn try_reading(
        &self,
        input: &mut dyn Input,
        mapping: &Mapping,
        visit: &mut dyn FnMut(RowError),
    ) -> Result<Vec<Notice>, Error> {
        let summary = super::read::<Error>(input, self.record_type, mapping, |record| {
            record.err().into_iter().flat_map(|it| it.errors).for_each(&mut *visit);
            Ok(())
        });
        summary.map(|it| it.notices)
    }
}
