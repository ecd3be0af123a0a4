//! The published tables of labels, and the rule that decides whether two labels are the same class.
//!
//! Two labels share a class if their codes and their *meanings* are equal. A label's meaning is its
//! description. If there is no description, or the node lacks the table's file, the meaning is
//! derived from the table's digest instead. Such labels are then pooled only between identical
//! tables.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::tables::{COMMON, TableVersion};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::matching::entries;

/// The owner of a common table, in a name such as `common/cargo-labels`.
const COMMON_NAME: &str = "common";

/// A version of a published table of labels.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LabelTableName {
    /// Name of the member's own or the common table, or `OWNER/NAME`.
    #[schema(example = "cargo-labels")]
    pub table: String,
    /// Label of the version.
    #[schema(example = "2026-1")]
    pub version: String,
}

/// A version of a table of labels whose file this node has.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct LabelTable {
    /// The name to write in a record's `taxonomy`.
    pub table: String,
    /// Label of the version.
    pub version: String,
    /// The labels, sorted.
    pub labels: Vec<String>,
    /// Id of the member that published the table, or `common`.
    pub owner: String,
    /// SHA-256 of the file.
    pub sha256: String,
    /// The description of each label that has one.
    pub descriptions: BTreeMap<String, String>,
    /// The meaning of each label. Two labels are the same class if their codes and their meanings
    /// are equal.
    pub meanings: BTreeMap<String, String>,
}

/// The published version of a table to which a scan's labels belong.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct ScanTable {
    /// Id of the member that published the table, or `common`.
    pub owner: String,
    /// The name under which the owner published the table.
    pub name: String,
    /// The name to write in a `taxonomy` at this node.
    pub table: String,
    /// Label of the version.
    pub version: String,
    /// SHA-256 of the file.
    pub sha256: String,
    /// Whether this node has the file. If not, the labels match only the labels of a table with the
    /// same digest.
    pub held: bool,
}

/// The labels of a scan's annotations.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub struct ScanLabels {
    /// The table that the record's `taxonomy` denoted when the record was filed; absent if none is
    /// published.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub table: Option<ScanTable>,
    /// The description of each label that has one.
    pub descriptions: BTreeMap<String, String>,
    /// The meaning of each label. Two labels are the same class if their codes and their meanings
    /// are equal.
    pub meanings: BTreeMap<String, String>,
}

/// A version on the ledger, with the content of its file.
#[derive(Clone, Debug)]
pub struct PublishedLabels {
    /// The version, which may be withdrawn.
    pub version: TableVersion,
    /// The labels; `None` if the node lacks the file or cannot read it.
    pub labels: Option<BTreeSet<String>>,
    /// The description of each label that has one.
    pub descriptions: BTreeMap<String, String>,
}

impl PublishedLabels {
    fn owner(&self) -> &str {
        if self.version.owner == COMMON { COMMON_NAME } else { &self.version.owner }
    }

    /// Returns `OWNER/NAME`.
    fn path(&self) -> String {
        format!("{}/{}", self.owner(), self.version.name)
    }

    /// Returns the parts of the name by which records denote this version.
    fn key(&self) -> (&str, &str, &str) {
        (self.owner(), &self.version.name, &self.version.edition.label)
    }

    fn has(&self, label: &str) -> bool {
        self.labels.as_ref().is_some_and(|it| it.contains(label))
    }
}

/// The facts that determine which published table a scan's labels belong to.
#[derive(Clone, Debug)]
pub struct Labelling {
    /// Owner of the record.
    owner: String,
    /// The record's `taxonomy`, unless it is absent or withheld.
    taxonomy: Option<LabelTableName>,
    /// Time at which the document was filed. A later publication does not change what its labels
    /// mean.
    filed_ms: u64,
}

impl Labelling {
    /// Reads the `taxonomy` of a member's document.
    pub fn of(owner: &str, document: &Value, filed_ms: u64) -> Labelling {
        let taxonomy = LabelTableName::deserialize(&document["taxonomy"]).ok();
        Labelling { owner: owner.into(), taxonomy, filed_ms }
    }
}

/// All published tables of labels, as one member's node knows them.
#[derive(Debug, Default)]
pub struct LabelTables {
    member: String,
    /// The member's own tables, then the common ones, then those of partners. Each has its newest
    /// version first.
    tables: Vec<PublishedLabels>,
    /// Positions in `tables`, sorted by [`PublishedLabels::key`].
    by_name: Vec<usize>,
    /// For each table, the meaning of a label without a description.
    undescribed: Vec<String>,
}

impl LabelTables {
    /// Creates the view of `member`. The versions of a table must follow each other, the newest
    /// first.
    pub fn new(member: &str, mut tables: Vec<PublishedLabels>) -> LabelTables {
        tables.sort_by_key(|it| (it.version.owner != member, it.version.owner != COMMON));
        let mut by_name = Vec::from_iter(0..tables.len());
        by_name.sort_by_key(|at| tables[*at].key());
        let undescribed = tables.iter().map(|it| undescribed(&tables, it)).collect();
        LabelTables { member: member.into(), tables, by_name, undescribed }
    }

    /// Returns each version that a new record can name, with its names. The first name is the
    /// shortest.
    pub fn usable(&self) -> impl Iterator<Item = (Vec<String>, &PublishedLabels)> {
        let usable = (0..self.tables.len()).filter(|at| self.is_usable(*at));
        usable.map(|at| {
            let table = &self.tables[at];
            let mut names = vec![self.name(table), table.path()];
            names.dedup();
            (names, table)
        })
    }

    /// Returns the usable versions whose files the node has.
    pub fn held(&self) -> Vec<LabelTable> {
        let describe = |at: usize| {
            let table = &self.tables[at];
            let labels = table.labels.as_ref().filter(|_| self.is_usable(at))?;
            Some(LabelTable {
                table: self.name(table),
                version: table.version.edition.label.clone(),
                labels: labels.iter().cloned().collect(),
                owner: table.owner().into(),
                sha256: table.version.edition.digest.to_hex(),
                descriptions: table.descriptions.clone(),
                meanings: labels
                    .iter()
                    .map(|it| (it.clone(), self.meaning(at, it).into()))
                    .collect(),
            })
        };
        (0..self.tables.len()).filter_map(describe).collect()
    }

    /// Describes the labels of a document's annotations.
    pub fn of_scan(&self, labelling: &Labelling, document: &Value) -> ScanLabels {
        let found = self.find(labelling);
        let used = entries(&document["annotations"]).filter_map(|it| it["label"].as_str());
        let used = BTreeSet::from_iter(used);
        let described =
            |label: &&str| Some(((*label).into(), self.description(labelling, label)?.into()));
        let meaning = |label: &&str| match found {
            Some(at) => self.meaning(at, label).to_owned(),
            None => format!("a label of {}", unpublished(labelling)),
        };
        let table = found.map(|at| &self.tables[at]).map(|it| ScanTable {
            owner: it.owner().into(),
            name: it.version.name.clone(),
            table: self.name(it),
            version: it.version.edition.label.clone(),
            sha256: it.version.edition.digest.to_hex(),
            held: it.labels.is_some(),
        });
        ScanLabels {
            table,
            descriptions: used.iter().filter_map(described).collect(),
            meanings: used.iter().map(|it| ((*it).into(), meaning(it))).collect(),
        }
    }

    /// Checks that each of `labels` keeps its meaning when a scan's labelling changes from `before`
    /// to `after`.
    ///
    /// # Errors
    /// A description of the first label that would change its meaning.
    pub fn check_move<'a>(
        &self,
        before: &Labelling,
        after: &Labelling,
        labels: impl IntoIterator<Item = &'a str>,
    ) -> Result<(), String> {
        // Labels without a published table have no meaning that could change.
        let Some(old) = self.find(before) else { return Ok(()) };
        let new = self.find(after);
        let is_kept = |label: &&str| {
            new.is_some_and(|new| self.meaning(new, label) == self.meaning(old, label))
        };
        let Some(label) = labels.into_iter().find(|it| !is_kept(it)) else { return Ok(()) };
        let there = match new {
            Some(new) => self.explain(new, label),
            None => format!("is in no published table as {}", unpublished(after)),
        };
        Err(format!("the label {label} {}, but {there}", self.explain(old, label)))
    }

    /// Returns the description of a scan's label.
    pub(crate) fn description(&self, labelling: &Labelling, label: &str) -> Option<&str> {
        self.tables[self.find(labelling)?].descriptions.get(label).map(String::as_str)
    }

    /// Returns the name of a label's class. The name is the bare code if the member's own or the
    /// common table gives that code the same meaning; otherwise it also names a table.
    pub(crate) fn class(&self, labelling: &Labelling, label: &str) -> String {
        let own = self.own(label);
        let Some(found) = self.find(labelling) else {
            let is_plain = own.is_none() && labelling.owner == self.member;
            return if is_plain {
                label.into()
            } else {
                format!("{label} ({})", unpublished(labelling))
            };
        };
        let is_same = |at: &usize| self.meaning(*at, label) == self.meaning(found, label);
        if own.as_ref().is_some_and(is_same) {
            return label.into();
        }
        let first = (0..found).find(is_same).unwrap_or(found);
        format!("{label} ({})", self.title(first))
    }

    /// Whether the filter `text` matches a scan's label. A code that is in none of the member's
    /// tables matches that code in any table.
    pub(crate) fn matches(&self, text: &str, labelling: &Labelling, label: &str) -> bool {
        text.starts_with(label)
            && ((text == label && self.own(label).is_none())
                || self.class(labelling, label) == text)
    }

    /// Returns the position of the first own or common table that has a label.
    fn own(&self, label: &str) -> Option<usize> {
        let is_own = |it: &&PublishedLabels| {
            [self.member.as_str(), COMMON].contains(&it.version.owner.as_str())
        };
        let mut own = self.tables.iter().take_while(is_own).enumerate();
        own.find(|(at, it)| it.has(label) && self.is_usable(*at)).map(|(at, _)| at)
    }

    /// Returns the position of a scan's table. Among the versions with that name, this is the one
    /// that was in force when the scan was filed, or else the first that was published.
    fn find(&self, labelling: &Labelling) -> Option<usize> {
        let LabelTableName { table, version } = labelling.taxonomy.as_ref()?;
        let keys = match table.split_once('/') {
            Some((owner, name)) => [Some((owner, name)), None],
            None => [labelling.owner.as_str(), COMMON_NAME].map(|it| Some((it, table.as_str()))),
        };
        let named = || keys.into_iter().flatten().flat_map(|it| self.named((it.0, it.1, version)));
        let version = |at: &usize| &self.tables[*at].version;
        let counted = named().find(|at| version(at).counted_at(labelling.filed_ms));
        counted.or_else(|| {
            named().min_by_key(|at| (version(at).withdrawn.is_some(), version(at).published_ms))
        })
    }

    /// Returns the positions of the versions that have one name, the newest first.
    fn named<'a>(&'a self, key: (&'a str, &'a str, &'a str)) -> impl Iterator<Item = usize> + 'a {
        let first = self.by_name.partition_point(|at| self.tables[*at].key() < key);
        self.by_name[first..].iter().copied().take_while(move |at| self.tables[*at].key() == key)
    }

    /// Whether a version is the one that its name denotes in a new record.
    fn is_usable(&self, at: usize) -> bool {
        let mut named = self.named(self.tables[at].key());
        named.find(|it| self.tables[*it].version.withdrawn.is_none()) == Some(at)
    }

    /// Returns the shortest name by which this member's records can refer to a table. The member's
    /// own table shadows a common table with the same name.
    fn name(&self, table: &PublishedLabels) -> String {
        let TableVersion { owner, name, .. } = &table.version;
        let mut versions = self.tables.iter().map(|it| &it.version);
        let has_own = versions
            .any(|it| it.owner == self.member && it.name == *name && it.withdrawn.is_none());
        let is_plain = *owner == self.member || (owner == COMMON && !has_own);
        if is_plain { name.clone() } else { table.path() }
    }

    fn meaning(&self, at: usize, label: &str) -> &str {
        self.tables[at].descriptions.get(label).unwrap_or(&self.undescribed[at])
    }

    /// Returns a human-readable name for a version.
    fn title(&self, at: usize) -> String {
        let table = &self.tables[at];
        let TableVersion { edition, number, .. } = &table.version;
        let title = format!("{} {}", table.path(), edition.label);
        if self.is_usable(at) { title } else { format!("{title}, former publication {number}") }
    }

    /// Describes a label's entry in a table, for an error message.
    fn explain(&self, at: usize, label: &str) -> String {
        let table = &self.tables[at];
        let title = self.title(at);
        match table.descriptions.get(label) {
            Some(description) => format!("means {description:?} in {title}"),
            None if table.labels.is_none() => format!("is in {title}, whose file this node lacks"),
            None if table.has(label) => format!("has no description in {title}"),
            None => format!("is not in {title}"),
        }
    }
}

/// Returns the fallback meaning for a table's labels that have no description.
///
/// Tables with the same digest get the same meaning, and so do all versions of one table whose
/// files the node has. Own and common tables come first in `all`, so a partner's publication cannot
/// make two of them equivalent.
fn undescribed(all: &[PublishedLabels], table: &PublishedLabels) -> String {
    let digest = table.version.edition.digest;
    let first = all.iter().find(|it| it.version.edition.digest == digest).unwrap_or(table);
    let series = all.iter().filter(|it| it.path() == first.path() && it.labels.is_some());
    let oldest = series.filter(|_| first.labels.is_some()).min_by_key(|it| it.version.number);
    format!("a label of the table {}", oldest.unwrap_or(first).version.edition.digest)
}

/// Returns a name for a scan's table that matches no published version.
fn unpublished(labelling: &Labelling) -> String {
    match &labelling.taxonomy {
        Some(LabelTableName { table, version }) => {
            format!("{}'s {table} {version}", labelling.owner)
        }
        None => format!("{}'s withheld table", labelling.owner),
    }
}
