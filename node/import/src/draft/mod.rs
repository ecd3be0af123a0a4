//! Draft mappings: proposes a complete mapping for an unfamiliar file in one run.
//!
//! A draft contains:
//! * a proposed column for each field that can be recognized from headings or check digits;
//! * the required fields that still have no source;
//! * the values of each *coded* column (one with values from a fixed list), and their known
//!   translations;
//! * the decisions that the user must still make.
//!
//! Imports refuse the mapping until the user removes its `draft` flag.

pub(crate) mod columns;
pub(crate) mod labels;
mod questions;
mod strays;
mod units;
mod values;

use std::{
    collections::BTreeMap,
    io::{Read, Seek},
};

use precinto_records::RecordType;
use precinto_tabular::{Cell, DayOrder, DecimalSign, Error, Head, Misread, Spelling, fold};

pub use self::questions::Question;
use self::{columns::Column, questions::Questions, values::translate};
use crate::{
    Mapping, Notice, RowError, Rule, Source,
    aeo::AuthorizationTarget,
    binding::find_column,
    records::{self, RecordTarget, UnitQuestion},
};

/// The kind of data in an import file.
#[derive(Clone, Copy, Debug)]
pub enum Kind {
    /// A list of authorizations.
    Authorizations,
    /// Records of one type.
    Records(RecordType),
}

/// A mapping to complete and confirm.
#[derive(Debug)]
pub struct Draft {
    /// The user's mapping, with the proposed sources and the known translations.
    pub mapping: Mapping,
    /// The columns of the file.
    pub columns: Vec<DraftColumn>,
    /// The fields that have a source, and then those that need one.
    pub fields: Vec<DraftField>,
    /// The open decisions, beginning with those about the whole file.
    pub questions: Vec<Question>,
    /// The question about the unit of each column of amounts. The open ones are in `questions` too.
    pub unit_questions: Vec<UnitQuestion>,
    /// The texts above the headings, which may state a unit.
    pub titles: Vec<String>,
    /// Sentences that name the rows which may be no records, such as totals and subheadings.
    pub stray_rows: Vec<String>,
    /// The usual optional fields that have no source.
    pub optional: Vec<DraftField>,
    /// Whether a field has a source that the import would not find without the draft.
    adds_sources: bool,
}

/// A column of the file.
#[derive(Debug)]
pub struct DraftColumn {
    /// The name by which a mapping refers to the column: its heading, or its position, such as
    /// `#7`.
    pub name: String,
    /// The first distinct values.
    pub samples: Vec<String>,
    /// True if the column needs no decision: it supplies a field, is empty, or is ignored by the
    /// user. Any other column is *unread*.
    pub is_read: bool,
    /// For an unread column: its values with their known translations. They can serve as `codes` if
    /// the user assigns the column to a field.
    pub codes: Vec<(String, Option<String>)>,
    /// A value for each cause for which an import of this column would refuse a row.
    pub refusals: Vec<String>,
}

/// The state of a field in a draft: whether it has a source, or still needs one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum State {
    /// The user's mapping or an exact heading supplies the field.
    Given,
    /// The draft proposes a source, which the user must check.
    Proposed,
    /// The field needs a column or a constant.
    #[default]
    Required,
    /// The field needs a source only under its [`DraftField::condition`].
    Conditional,
}

impl State {
    /// Returns the name that the API uses.
    pub fn name(self) -> &'static str {
        match self {
            State::Given => "given",
            State::Proposed => "proposed",
            State::Required => "required",
            State::Conditional => "conditional",
        }
    }
}

/// A field of a draft.
#[derive(Debug, Default)]
pub struct DraftField {
    /// Name of the field.
    pub name: String,
    /// The field's key in the mapping; `None` if the mapping omits the field.
    pub key: Option<String>,
    /// Whether the field has a source.
    pub state: State,
    /// The column that supplies the field, if exactly one column does.
    pub column: Option<String>,
    /// The allowed values, each with its English label or an empty string. Filled only for fields
    /// with a short list of values.
    pub allowed: Vec<(String, String)>,
    /// The distinct values of a coded column, each with its translation if one is known. Empty if
    /// the import understands all values as they are.
    pub codes: Vec<(String, Option<String>)>,
    /// The condition under which this field is required: another field, and its values that trigger
    /// the requirement.
    pub condition: Option<(String, Vec<String>)>,
    /// The name of a related field that is empty in some rows. If the user sets the field `name` to
    /// a constant, the rule should have the related field in [`Rule::when`]. The constant is then
    /// left out in the rows where the related field is empty.
    pub when: Option<String>,
    /// Suggested sources for a field that has none, the most likely first.
    pub suggested_sources: Vec<Rule>,
    /// A human-readable rule that the value must meet.
    pub note: Option<&'static str>,
}

/// The interpretation of one value of a coded column.
pub(crate) enum Reading {
    /// The import understands the value as it is.
    Understood,
    Translated(String),
    Unknown,
}

/// Combines `Read` and `Seek`, so that a file can be passed as a trait object.
pub(crate) trait Input: Read + Seek {}

impl<T: Read + Seek> Input for T {}

/// A function that reads a cell as a date or as a time.
pub(crate) type DateReader = fn(&Spelling, &Cell) -> Result<String, Misread>;

/// The rules of one kind of import, from which a draft is built.
pub(crate) trait ImportTarget {
    /// Returns the field that the import finds for a heading, or for a key of a mapping.
    fn field(&self, heading: &str) -> Option<String>;

    /// Proposes sources for the fields that have none.
    fn propose(&self, sources: &mut Sources<'_>);

    /// Returns the question about each column of amounts; `None` if no field is an amount.
    fn unit_questions(&self, _: &Sources<'_>, _: &Mapping) -> Option<Vec<UnitQuestion>> {
        None
    }

    /// Returns the fields that need a source. `values` returns all values of a field, if they are
    /// known.
    fn required(
        &self,
        sources: &Sources<'_>,
        values: &dyn Fn(&str) -> Option<Vec<String>>,
    ) -> Vec<DraftField>;

    /// Returns a field's allowed values with their English labels. The result is empty unless the
    /// field has a short list of values.
    fn allowed(&self, field: &str) -> Vec<(String, String)>;

    /// Returns a rule that a field's value must meet.
    fn note(&self, field: &str) -> Option<&'static str>;

    /// Returns the usual optional fields.
    fn optional(&self) -> &'static [&'static str];

    /// Reads a value of a field; `None` if the field has no codes.
    fn read(&self, field: &str, value: &str) -> Option<Reading>;

    /// Returns examples of a column's values that an import into `field`, or into a field that
    /// suits the column, would refuse.
    fn refusals(&self, _: &Column, _field: Option<&str>, _: &Spelling) -> Vec<String> {
        Vec::new()
    }

    /// Returns the function that reads a required field, if the field is a date or a time.
    fn date_reader(&self, field: &str) -> Option<DateReader>;

    /// Reads the file as an import would, and passes the errors of its rows to `visit`.
    fn try_reading(
        &self,
        input: &mut dyn Input,
        mapping: &Mapping,
        visit: &mut dyn FnMut(RowError),
    ) -> Result<Vec<Notice>, Error>;
}

/// The source of a field.
pub(crate) struct FieldSource<'a> {
    pub rule: Rule,
    pub column: Option<&'a Column>,
    /// The positions of the field's columns, which may be joined.
    pub positions: Vec<usize>,
    state: State,
    /// The field's key in the mapping; `None` if a column matches by its heading alone.
    key: Option<String>,
}

impl FieldSource<'_> {
    pub(crate) fn is_proposed(&self) -> bool {
        self.state == State::Proposed
    }

    /// Proposes an entry in the mapping for a field that has a column by its heading alone.
    pub(crate) fn add_to_mapping(&mut self, name: &str) {
        if self.key.is_none() {
            self.key = Some(name.into());
            self.state = State::Proposed;
        }
    }

    /// If the field is a digest (a reference generated by hashing columns), adds any of `columns`
    /// that it lacks. The import refuses a digest that omits an imported column.
    pub(crate) fn extend_digest(&mut self, mut columns: Vec<String>, headings: &[String]) {
        let index_of = |name: &String| find_column(name, headings);
        columns.retain(|it| !self.rule.digest.iter().any(|name| index_of(name) == index_of(it)));
        if !self.rule.digest.is_empty() && !columns.is_empty() {
            self.rule.digest.extend(columns);
            self.state = State::Proposed;
        }
    }
}

/// The sources of the fields, while a draft is built.
pub(crate) struct Sources<'a> {
    /// The table's headings.
    pub head: &'a Head,
    pub columns: &'a [Column],
    pub fields: BTreeMap<String, FieldSource<'a>>,
    /// The columns that are still available: non-empty, unassigned and not ignored.
    pub free_columns: Vec<&'a Column>,
}

impl<'a> Sources<'a> {
    fn new(
        head: &'a Head,
        columns: &'a [Column],
        mapping: &Mapping,
        target: &dyn ImportTarget,
    ) -> Result<Sources<'a>, Error> {
        let binding = mapping.bind_partly(head, |it| target.field(it))?;
        let is_used = |index: usize| binding.fields.iter().any(|it| it.columns().contains(&index));
        let is_free = |column: &&Column| {
            !column.values.is_empty()
                && !is_used(column.index)
                && !mapping.ignores(&head.headings, column.index)
        };
        let free_columns: Vec<&Column> = columns.iter().filter(is_free).collect();
        let mut fields = BTreeMap::new();
        for bound in &binding.fields {
            let column = if let [index] = bound.columns() { columns.get(*index) } else { None };
            let matches_field = |heading: &str| target.field(heading).as_ref() == Some(&bound.name);
            let user_entry = mapping
                .fields
                .iter()
                .find(|it| !bound.is_matched_by_heading() && matches_field(it.0));
            let has_competing_column = free_columns.iter().any(|it| matches_field(&it.heading));
            let (rule, state, key) = match (user_entry, column) {
                (Some((key, Source(rule))), _) => (rule.clone(), State::Given, Some(key.clone())),
                (None, Some(it))
                    if has_competing_column || fold(&it.heading) != fold(&bound.name) =>
                {
                    (rule_of(it), State::Proposed, Some(bound.name.clone()))
                }
                (None, _) => (column.map(rule_of).unwrap_or_default(), State::Given, None),
            };
            let source =
                FieldSource { rule, column, positions: bound.columns().to_vec(), state, key };
            fields.insert(bound.name.clone(), source);
        }
        Ok(Sources { head, columns, fields, free_columns })
    }

    pub(crate) fn has(&self, field: &str) -> bool {
        self.fields.contains_key(field)
    }

    /// Proposes a column for a field, unless the field already has a source.
    pub(crate) fn assign(&mut self, field: &str, column: &'a Column) {
        if !self.has(field) {
            self.free_columns.retain(|it| it.index != column.index);
            self.set_if_absent(field, rule_of(column));
            self.fields.entry(field.into()).and_modify(|source| {
                source.column = Some(column);
                source.positions = vec![column.index];
            });
        }
    }

    /// Frees the column that a field has by its heading alone, if the column passes `test`.
    pub(crate) fn release_if(&mut self, field: &str, test: impl Fn(&Column) -> bool) {
        let source = self.fields.get(field).filter(|it| it.key.is_none());
        if let Some(column) = source.and_then(|it| it.column).filter(|it| test(it)) {
            self.fields.remove(field);
            self.free_columns.push(column);
            self.free_columns.sort_by_key(|it| it.index);
        }
    }

    /// Proposes a column for a field, if exactly one free column passes `test`.
    pub(crate) fn assign_unique_match(&mut self, field: &str, test: impl Fn(&Column) -> bool) {
        if let [only] = Vec::from_iter(self.free_columns.iter().copied().filter(|it| test(it)))[..]
        {
            self.assign(field, only);
        }
    }

    /// Proposes a rule for a field, unless the field has a source.
    pub(crate) fn set_if_absent(&mut self, field: &str, rule: Rule) {
        let key = Some(field.to_owned());
        self.fields.entry(field.into()).or_insert(FieldSource {
            rule,
            column: None,
            positions: Vec::new(),
            state: State::Proposed,
            key,
        });
    }
}

pub(crate) fn rule_of(column: &Column) -> Rule {
    Rule { column: Some(column.name.clone()), ..Rule::default() }
}

impl Draft {
    /// Completes a mapping, which may be empty or a draft itself. The user's choices stay as they
    /// are.
    ///
    /// # Errors
    /// If the file is not a readable table, or an option is invalid.
    pub fn new(mut input: impl Read + Seek, kind: Kind, mapping: &Mapping) -> Result<Draft, Error> {
        let mut input: &mut dyn Input = &mut input;
        match kind {
            Kind::Authorizations => Draft::for_target(input, &AuthorizationTarget, mapping),
            Kind::Records(_) if records::is_export(&mut input)? => Err(Error::new(
                "bad-option",
                "the file is an export of records",
                "import it without a mapping",
            )),
            Kind::Records(record_type) => {
                Draft::for_target(input, &RecordTarget::new(record_type), mapping)
            }
        }
    }

    fn for_target(
        mut input: &mut dyn Input,
        target: &dyn ImportTarget,
        user_mapping: &Mapping,
    ) -> Result<Draft, Error> {
        let mut questions = Questions {
            open: Vec::new(),
            answers: Mapping { draft: false, ..user_mapping.clone() },
        };
        // If an error raises a new question, `questions.add` answers it provisionally, and the file
        // is read again with that answer.
        let (head, columns, strays) = loop {
            match columns::read(&mut input, &questions.answers, &|it| target.field(it)) {
                Err(error)
                    if Question::from_file_error(&error).is_some_and(|it| questions.add(it)) => {}
                read => break read?,
            }
        };
        let mut sources = Sources::new(&head, &columns, &questions.answers, target)?;
        let initial_count = sources.fields.len();
        target.propose(&mut sources);
        let adds_sources = sources.fields.len() > initial_count;
        let mut mapping = Mapping { draft: true, ..user_mapping.clone() };
        let mut fields = Vec::new();
        for (name, source) in &mut sources.fields {
            let codes = translate(target, name, source);
            mapping.fields.extend(source.key.clone().map(|key| (key, Source(source.rule.clone()))));
            let state = source.state;
            let column = source.column.map(|it| it.name.clone());
            fields.push(DraftField {
                name: name.clone(),
                key: source.key.clone(),
                state,
                column,
                codes,
                ..DraftField::default()
            });
        }
        fields.sort_by_key(|it| sources.fields[&it.name].column.map_or(usize::MAX, |it| it.index));
        let values =
            |name: &str| match (&sources.fields.get(name)?.rule.value, sources.fields[name].column)
            {
                (Some(value), _) => Some(vec![value.as_str()?.to_owned()]),
                (None, column) => match &fields.iter().find(|it| it.name == name)?.codes[..] {
                    [] => Some(
                        column?.values.iter().map(|(cell, _)| cell.text().to_owned()).collect(),
                    ),
                    codes => codes.iter().map(|it| it.1.clone()).collect(),
                },
            };
        fields.extend(target.required(&sources, &values));
        let optional =
            target.optional().iter().filter(|it| fields.iter().all(|field| field.name != **it));
        let mut optional: Vec<_> =
            optional.map(|it| DraftField { name: (*it).into(), ..DraftField::default() }).collect();
        for field in fields.iter_mut().chain(&mut optional) {
            field.allowed = target.allowed(&field.name);
            field.note = target.note(&field.name);
        }
        questions.answers.fields.clone_from(&mapping.fields);
        let unit_questions = target.unit_questions(&sources, &mapping);
        mapping.stated_units |= unit_questions.is_some();
        questions.answers.stated_units = mapping.stated_units;
        let unit_questions = unit_questions.unwrap_or_default();
        questions.ask_about_units(&unit_questions, &sources);
        let required =
            fields.iter().filter(|it| it.state == State::Required).map(|it| it.name.as_str());
        let notices = questions.run_trial_imports(&mut input, target, required.clone());
        // Record the detected conventions in the mapping, because the next file might lack the
        // values that reveal them.
        for cause in notices.iter().filter(|it| it.remedy.is_none()).filter_map(|it| it.cause) {
            match cause {
                "day-first" => mapping.days = Some(DayOrder::DayFirst),
                "month-first" => mapping.days = Some(DayOrder::MonthFirst),
                "decimal-point" => mapping.decimal = Some(DecimalSign::Point),
                "decimal-comma" => mapping.decimal = Some(DecimalSign::Comma),
                _ => {}
            }
        }
        questions.answers.days = questions.answers.days.or(mapping.days);
        for read in required.filter_map(|it| target.date_reader(it)) {
            questions.ask_about_unassigned_dates(&sources, read)?;
        }
        let unassigned_fields = optional.iter().chain(&fields).map(|it| it.name.as_str());
        let unassigned_fields: Vec<&str> =
            unassigned_fields.filter(|it| !sources.has(it)).collect();
        let provisional =
            Mapping { decimal: questions.answers.decimal.or(mapping.decimal), ..questions.answers };
        let spelling = provisional.spelling(head.format)?;
        let describe = |it| DraftColumn::new(it, (target, &sources), &unassigned_fields, &spelling);
        let columns = columns.iter().map(describe).collect();
        let mut draft = Draft {
            mapping,
            columns,
            fields,
            optional,
            adds_sources,
            questions: questions.open,
            unit_questions,
            titles: records::titles(&head),
            stray_rows: strays.describe(),
        };
        draft.prepare_unit_answers();
        Ok(draft)
    }

    /// Whether the draft is worth showing after a failed import. The import's error already
    /// suggests one option, so the draft must offer more than that.
    pub fn is_useful(&self) -> bool {
        let translates = |field: &DraftField| {
            field.codes.iter().any(|(value, to)| to.as_ref().is_some_and(|it| it != value))
        };
        let needs_mapping = |it: &DraftField| it.state == State::Required || translates(it);
        self.adds_sources || self.questions.len() > 1 || self.fields.iter().any(needs_mapping)
    }
}
