//! The known codes: the built-in lists, and the published tables that the caller supplies.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, LazyLock},
};

use precinto_protocol::{aeo::Date, records::Category};

use crate::{Code, CodeList};

/// Code lists and taxonomies, by name. Each version of a code list is in force from a given day. A
/// taxonomy's version is stated in the record instead.
///
/// The small built-in lists are always present. The caller adds the reference tables of
/// [`Tables::PUBLISHED`]. The table `hs` becomes one list per edition, such as `hs-2022`, which
/// includes headings and chapters. Codes are not checked if their table was not in force on the
/// date of the recorded event.
#[derive(Debug, Clone)]
pub struct Tables {
    /// The versions of each code list, by start date. A version is `None` if its file is missing.
    lists: BTreeMap<String, BTreeMap<Date, Option<Codes>>>,
    taxonomies: BTreeMap<String, Taxonomy>,
    /// Name and version of the taxonomies whose file is missing.
    missing_taxonomies: BTreeSet<(String, String)>,
}

type Codes = Arc<BTreeSet<String>>;

/// Annotation labels by version; `None` if the version is known but its labels are not.
pub(crate) type Taxonomy = BTreeMap<String, Option<Codes>>;

/// The lists as they are in force on one day.
pub(crate) struct TablesInForce<'t> {
    tables: &'t Tables,
    day: Date,
}

impl Default for Tables {
    fn default() -> Self {
        let add_list = |tables: Tables, name: &&str| {
            let codes = CodeList::named(name).codes;
            tables.with_list(name, ALWAYS_IN_FORCE, codes.into_iter().map(|code| code.code))
        };
        let empty = Tables {
            lists: BTreeMap::new(),
            taxonomies: BTreeMap::new(),
            missing_taxonomies: BTreeSet::new(),
        };
        CodeList::NAMES.iter().fold(empty, add_list)
    }
}

/// The start date of a table version that has always been in force.
pub const ALWAYS_IN_FORCE: Date = Date(0);

impl Tables {
    /// Names by which records refer to reference tables. The versions of `hs` are editions of the
    /// Harmonized System, each labelled with its year.
    pub const PUBLISHED: [&str; 6] =
        ["countries", "currencies", "hs", "packagings", "places", "units"];

    /// Adds a version of a table. It is in force from the day `from` until a later version starts.
    #[must_use]
    pub fn with_list(
        mut self,
        name: &str,
        from: Date,
        codes: impl IntoIterator<Item = String>,
    ) -> Self {
        let codes = Arc::new(codes.into_iter().collect());
        self.lists.entry(name.into()).or_default().insert(from, Some(codes));
        self
    }

    /// Adds a version of a table whose file is missing. Every code is refused while that version is
    /// in force.
    #[must_use]
    pub fn with_missing_list(mut self, name: &str, from: Date) -> Self {
        self.lists.entry(name.into()).or_default().insert(from, None);
        self
    }

    /// Adds a version of a taxonomy whose file is missing. Every label of that version is refused.
    #[must_use]
    pub fn with_missing_taxonomy(mut self, name: &str, version: &str) -> Self {
        self.missing_taxonomies.insert((name.into(), version.into()));
        self.with_taxonomy(name, version, None::<Vec<String>>)
    }

    /// Adds a version of a taxonomy. Records that name an unknown version of this taxonomy are
    /// refused. If `labels` is specified, other labels are refused too.
    #[must_use]
    pub fn with_taxonomy(
        mut self,
        name: &str,
        version: &str,
        labels: Option<impl IntoIterator<Item = String>>,
    ) -> Self {
        let labels = labels.map(|labels| Arc::new(labels.into_iter().collect()));
        self.taxonomies.entry(name.into()).or_default().insert(version.into(), labels);
        self
    }

    /// Returns the labels of a version of a taxonomy, if they are known.
    pub fn labels(&self, name: &str, version: &str) -> Option<&BTreeSet<String>> {
        self.taxonomies.get(name)?.get(version)?.as_deref()
    }

    pub(crate) fn in_force_on(&self, day: Date) -> TablesInForce<'_> {
        TablesInForce { tables: self, day }
    }
}

/// Returns the hint of [`crate::Fault::TableMissing`].
fn missing_hint(table: &str) -> String {
    format!(
        "cannot be validated, because this node has not received the table {table}: try again later, or upload the table's file with `precinto record attach`"
    )
}

impl TablesInForce<'_> {
    /// Returns the codes of the list version that is in force. Returns `None` if no version is in
    /// force, and `Some(None)` if the file of that version is missing.
    fn version_in_force(&self, list: &str) -> Option<&Option<Codes>> {
        let versions = self.tables.lists.get(list)?;
        // If no version of an HS edition's list was in force yet on this day, use the first
        // version. The record names that edition explicitly, so its codes can still be checked.
        let first_hs_version = || versions.first_key_value().filter(|_| list.starts_with("hs-"));
        Some(versions.range(..=self.day).next_back().or_else(first_hs_version)?.1)
    }

    /// Returns a hint if the file of a list is missing.
    pub(crate) fn missing_list_hint(&self, list: &str) -> Option<String> {
        self.version_in_force(list)?.is_none().then(|| missing_hint(list))
    }

    /// Returns a hint if the file of a taxonomy's version is missing.
    pub(crate) fn missing_taxonomy_hint(&self, name: &str, version: &str) -> Option<String> {
        let is_missing = self.tables.missing_taxonomies.contains(&(name.into(), version.into()));
        is_missing.then(|| missing_hint(name))
    }

    /// Returns a hint if a code is not in a list. Returns `None` if the code is in the list, or if
    /// the list is not available.
    pub(crate) fn unknown_code_hint(&self, list: &str, code: &str) -> Option<String> {
        /// Maximum number of codes in a hint. A longer list would not help the reader.
        const MAX_SHOWN: usize = 20;
        let known_codes = self.version_in_force(list)?.as_ref()?;
        if known_codes.contains(code) {
            return None;
        }
        let listing = known_codes.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
        let listing =
            if known_codes.len() <= MAX_SHOWN { format!(": {listing}") } else { String::new() };
        let is_built_in = CodeList::NAMES.contains(&list);
        let command_hint =
            if is_built_in { format!("; see precinto record codes {list}") } else { String::new() };
        Some(format!("is not in the list {list}{listing}{command_hint}"))
    }

    /// Returns the versions of a taxonomy, or `None` if no member has published it.
    pub(crate) fn taxonomy(&self, name: &str) -> Option<&Taxonomy> {
        self.tables.taxonomies.get(name)
    }
}

/// The category of each irregularity type, by code.
pub(crate) static CATEGORIES: LazyLock<BTreeMap<String, Category>> = LazyLock::new(|| {
    let category = |code: Code| Some((code.code, code.category?.parse().ok()?));
    CodeList::named("irregularity-types").codes.into_iter().filter_map(category).collect()
});

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_irregularity_has_a_category_and_every_category_an_irregularity() {
        assert_eq!(CATEGORIES.len(), CodeList::named("irregularity-types").codes.len());
        let used: BTreeSet<Category> = CATEGORIES.values().copied().collect();
        assert_eq!(used.into_iter().collect::<Vec<_>>(), Category::ALL);
    }

    #[test]
    fn codes_are_checked_against_the_table_version_in_force_on_the_date() {
        let day = |text| Date::parse(text).unwrap();
        let codes = |code: &str| [code.to_owned()];
        let tables = Tables::default().with_list("countries", day("2011-07-09"), codes("SS"));
        let tables = tables.with_list("countries", day("2020-01-01"), codes("UY"));
        let is_known = |date, code| {
            tables.in_force_on(day(date)).unknown_code_hint("countries", code).is_none()
        };
        assert!(is_known("2019-12-31", "SS") && !is_known("2019-12-31", "UY"));
        assert!(is_known("2020-01-01", "UY") && !is_known("2020-01-01", "SS"));
        assert!(is_known("2011-07-08", "XX"), "there was no table yet");
        let tables = tables.with_list("hs-2022", day("2026-01-01"), codes("080390"));
        let tables = tables.with_list("hs-2022", day("2030-01-01"), codes("080399"));
        let is_known = |date| {
            ["080390", "080399"].map(|code| {
                tables.in_force_on(day(date)).unknown_code_hint("hs-2022", code).is_none()
            })
        };
        let days = ["2025-12-31", "2029-12-31", "2030-01-01"];
        assert_eq!(days.map(is_known), [[true, false], [true, false], [false, true]]);
    }
}
