//! Completes the user's mapping from the headings of a table and the defaults. `SHAPE` is the
//! structure of a declaration's fields, derived from its schema.

use std::collections::{BTreeMap, BTreeSet};

use precinto_tabular::{Error, Head, Remedy};

use super::{
    Defaults,
    headings::{ROLES, SHAPE, currency_of, field, find},
};
use crate::{
    Binding, Mapping, Notice, RowError, Rule, Source,
    binding::bad_columns,
    mapping::label,
    records::{
        conveyances::headings::{Entry, EntryColumn, Heading, entries},
        layout::{Layout, class, required_field_of},
    },
};

/// The field that identifies the declaration to which a row belongs.
const KEY_FIELD: &str = "reference";

/// The field that a plain `Currency` column maps to.
const CURRENCY: &str = "lines/0/value/currency";

/// The keys of the defaults that apply to every currency field and to every operator scheme.
const ANY_CURRENCY: &str = "currency";
const ANY_SCHEME: &str = "operator_scheme";

/// The source of every field of one table.
pub struct Plan {
    /// The user's mapping, with the fields that headings and defaults add.
    pub mapping: Mapping,
    /// The required fields that have no source.
    pub missing: Vec<String>,
    pub(super) notices: Vec<Notice>,
    /// For each field that takes its value from a default, the key of that default.
    default_keys: BTreeMap<String, String>,
    /// The fields of conveyance lists whose headings have other meanings too.
    ambiguous_fields: Vec<String>,
}

impl Plan {
    /// Finds the source of each field. Required fields without a source are listed in `missing`.
    ///
    /// # Errors
    /// If an option is invalid, or a default is for an unknown field (`bad-option`).
    pub fn new(head: &Head, mapping: &Mapping, defaults: &Defaults) -> Result<Plan, Error> {
        let mut plan = Plan {
            mapping: mapping.clone(),
            missing: Vec::new(),
            notices: Vec::new(),
            default_keys: BTreeMap::new(),
            ambiguous_fields: Vec::new(),
        };
        plan.prefer_exact_headings(head)?;
        plan.assign_conveyances(head)?;
        let binding = plan.mapping.bind_partly(head, field)?;
        let mut supplied_fields: BTreeSet<String> =
            binding.fields.iter().map(|it| it.name.clone()).collect();
        let mapped: BTreeSet<String> = mapping.fields.keys().filter_map(|it| field(it)).collect();
        for amount in binding.fields.iter().filter(|it| it.columns().len() == 1) {
            let name = currency_field(&amount.name).filter(|it| !mapped.contains(it));
            if let Some((name, code)) = name.zip(currency_of(&amount.column)) {
                plan.set(&name, constant(code));
                supplied_fields.insert(name);
            }
        }
        let mut defaults = defaults.clone();
        defaults.retain(|_, value| !value.trim().is_empty());
        for (key, value) in
            defaults.iter().filter(|it| ![ANY_CURRENCY, ANY_SCHEME].contains(&&**it.0))
        {
            let name = field(key).ok_or_else(|| {
                let message = format!("the default {key:?} names no field of a declaration");
                Error::new("bad-option", message, "docs/using/IMPORT.md lists the fields")
            })?;
            if supplied_fields.insert(name.clone()) {
                plan.set_default(name, key, value);
            }
        }
        for name in plan.share_currency(&binding, &mut supplied_fields) {
            if let Some(value) = defaults.get(ANY_CURRENCY) {
                supplied_fields.insert(name.clone());
                plan.set_default(name, ANY_CURRENCY, value);
            }
        }
        for (role, _) in ROLES {
            let name = format!("{role}/scheme");
            if let Some(value) = defaults.get(ANY_SCHEME)
                && supplied_fields.contains(&format!("{role}/value"))
                && supplied_fields.insert(name.clone())
            {
                plan.set_default(name, ANY_SCHEME, value);
            }
        }
        for key in defaults.keys().filter(|key| plan.default_keys.values().all(|it| it != *key)) {
            let detail = format!("the default for {key} is not used: the table does not lack it");
            plan.notices
                .push(Notice { value: Some(key.clone()), ..Notice::new("unused-default", detail) });
        }
        // When looking for missing fields, ignore a supplied field that has no meaning alone, such
        // as a currency without its amount.
        let has_prerequisite =
            |name: &&String| required_field_of(name).is_none_or(|it| supplied_fields.contains(&it));
        plan.missing =
            missing(&supplied_fields.iter().filter(has_prerequisite).collect::<Vec<_>>());
        Ok(plan)
    }

    fn set(&mut self, name: &str, rule: Rule) {
        self.mapping.fields.insert(name.into(), Source(rule));
    }

    fn set_default(&mut self, name: String, key: &str, value: &str) {
        self.set(&name, constant(value.trim()));
        self.default_keys.insert(name, key.into());
    }

    /// Prefers a specific heading such as `Customs value` to a vague one such as `Value`. The vague
    /// column is then reported as unread.
    fn prefer_exact_headings(&mut self, head: &Head) -> Result<(), Error> {
        let binding = self.mapping.bind_partly(head, field)?;
        let (guessed, mapped): (Vec<_>, Vec<_>) =
            binding.fields.iter().partition(|it| it.is_matched_by_heading());
        let used: BTreeSet<usize> = mapped.iter().flat_map(|it| it.columns()).copied().collect();
        let mut exact_columns: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (index, heading) in head.headings.iter().enumerate() {
            if let Some((name, true)) = find(heading)
                && !used.contains(&index)
                && !self.mapping.ignores(&head.headings, index)
            {
                exact_columns.entry(name).or_default().push(index);
            }
        }
        for name in guessed.into_iter().map(|it| &it.name) {
            if let Some(&[index]) = exact_columns.get(name).map(Vec::as_slice) {
                // With an empty heading, `label` returns the position of the column, such as `#7`.
                self.set(name, Rule { column: Some(label(index, "")), ..Rule::default() });
            }
        }
        Ok(())
    }

    /// Gives the unread columns of vehicles, vessels, seals, transport documents and named firms
    /// their entries. No two of these columns compete for a field, so they never refuse a table.
    fn assign_conveyances(&mut self, head: &Head) -> Result<(), Error> {
        let binding = self.mapping.bind_partly(head, field)?;
        let unknown = binding.unread.iter().filter(|(_, heading)| field(heading).is_none());
        let columns = unknown.filter_map(|(index, it)| Some((*index, Heading::read(it)?)));
        let used_fields = Vec::from_iter(binding.fields.iter().map(|it| it.name.as_str()));
        for Entry { path, columns, implied } in entries(&Vec::from_iter(columns), &used_fields) {
            // An unknown kind would prevent the score, and only an airline's waybill is matched
            // differently from other documents.
            let implied =
                implied.or(path.starts_with("transport_documents/").then_some(("kind", "other")));
            for EntryColumn { index, field, is_ambiguous } in columns {
                self.set(&field, Rule { column: Some(label(index, "")), ..Rule::default() });
                self.ambiguous_fields.extend(is_ambiguous.then_some(field));
            }
            if let Some((name, value)) = implied {
                self.set(&format!("{path}/{name}"), constant(value));
            }
        }
        Ok(())
    }

    /// Applies the table's currency column to every amount that has no currency. If there is no
    /// such column, returns the currency fields that still need a source.
    fn share_currency(
        &mut self,
        binding: &Binding,
        supplied_fields: &mut BTreeSet<String>,
    ) -> Vec<String> {
        let amounts = binding.fields.iter().filter_map(|it| Some((currency_field(&it.name)?, it)));
        let missing_currencies = amounts.filter(|(name, _)| !supplied_fields.contains(name));
        let (missing_currencies, columns): (Vec<_>, Vec<_>) =
            missing_currencies.map(|(name, it)| (name, &it.column)).unzip();
        let Some(currency_source) = binding.fields.iter().find(|it| it.name == CURRENCY) else {
            return missing_currencies;
        };
        if !missing_currencies.is_empty() {
            let detail = format!(
                "the currency of {:?} also applies to {columns:?}; state another in the heading, as in \"Taxes (UYU)\"",
                currency_source.column
            );
            self.notices.push(Notice::new("shared-currency", detail));
        }
        // Add an explicit rule that maps the currency column to `CURRENCY`. The loop below gives
        // this column to other fields, and a column that a rule uses is no longer matched by its
        // heading.
        if currency_source.is_matched_by_heading() {
            self.mapping.fields.entry(CURRENCY.into()).or_insert(Source(currency_source.rule()));
        }
        for name in missing_currencies {
            self.set(&name, currency_source.rule());
            supplied_fields.insert(name);
        }
        Vec::new()
    }

    /// Binds the columns.
    pub(super) fn layout(&self, head: &Head) -> Result<Layout, Error> {
        let binding = self.mapping.bind(head, field, |name| class(&SHAPE, KEY_FIELD, name))?;
        match binding.fields.iter().position(|it| it.name == KEY_FIELD && !it.columns().is_empty())
        {
            Some(key) if self.missing.is_empty() => Ok(Layout::for_declarations(
                &SHAPE,
                head,
                binding,
                key,
                self.ambiguous_fields.clone(),
            )),
            _ => {
                let missing = if self.missing.is_empty() {
                    KEY_FIELD.into()
                } else {
                    self.missing.join(", ")
                };
                let mut problems = vec![format!("no column for the required fields {missing}")];
                let unread = binding.unread.iter().filter(|(_, heading)| !heading.is_empty());
                problems.extend(unread.map(|(_, heading)| format!("{heading:?} names no field")));
                let hint = "rename the columns, describe them in a mapping, or give a field one default for all rows";
                Err(bad_columns(head, problems, hint)
                    .with_remedy(Remedy::new("defaults", &self.missing)))
            }
        }
    }

    /// Refuses the whole table if a row's error comes from a default, because every row would have
    /// that error.
    pub(super) fn check_default(&self, error: &RowError) -> Result<(), Error> {
        let Some(key) = self.default_keys.get(&error.field) else { return Ok(()) };
        let message = format!("the default for {key} is invalid: {}", error.reason);
        Err(Error::new("bad-option", message, "correct the option"))
    }
}

fn constant(value: &str) -> Rule {
    Rule { value: Some(value.into()), ..Rule::default() }
}

/// If `name` is a monetary amount, returns the name of its currency field.
fn currency_field(name: &str) -> Option<String> {
    let currency = format!("{}currency", name.strip_suffix("amount")?);
    SHAPE.find(&currency).is_some().then_some(currency)
}

/// Returns the required fields that are not in `names`. Line numbers are not required, because the
/// reader assigns them.
pub(super) fn missing(names: &[&String]) -> Vec<String> {
    let paths: Vec<_> = names.iter().filter_map(|it| SHAPE.find(it)).map(|it| it.0).collect();
    let mut missing = Vec::new();
    SHAPE.collect_missing_fields(
        &[],
        &paths.iter().map(Vec::as_slice).collect::<Vec<_>>(),
        &mut missing,
    );
    missing.retain(|name| !name.ends_with("/line"));
    missing
}
