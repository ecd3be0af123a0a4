//! The published tables of labels, and the rule that decides whether two labels are the same class.
//!
//! Two labels share a class if their codes and their *meanings* are equal. A label's meaning is its
//! description. If there is no description, or the node lacks the table's file, the meaning is
//! derived from a table's digest instead. Labels without a description therefore share a class only
//! in identical tables, or in versions of one table.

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
    /// Name of the table. A bare name refers to the member's own table or to a common one. Use
    /// `OWNER/NAME` for any other table.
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
    /// Whether this node has the table's file. Without the file, a label of this table is the same
    /// class as a label of another table only if both tables have the same digest.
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

    fn has_label(&self, label: &str) -> bool {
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
    fallback_meaning: Vec<String>,
}

impl LabelTables {
    /// Indexes the tables for the node of `member`. In `tables`, the versions of each table must be
    /// adjacent, newest first.
    pub fn new(member: &str, mut tables: Vec<PublishedLabels>) -> LabelTables {
        tables.sort_by_key(|table| (table.version.owner != member, table.version.owner != COMMON));
        let mut by_name = Vec::from_iter(0..tables.len());
        by_name.sort_by_key(|index| tables[*index].key());
        let fallback_meaning = tables.iter().map(|it| fallback_meaning(&tables, it)).collect();
        LabelTables { member: member.into(), tables, by_name, fallback_meaning }
    }

    /// Returns each version that a new record can use, together with the names that refer to it,
    /// shortest first.
    pub fn usable_versions(&self) -> impl Iterator<Item = (Vec<String>, &PublishedLabels)> {
        let usable = (0..self.tables.len()).filter(|index| self.is_usable(*index));
        usable.map(|index| {
            let table = &self.tables[index];
            let mut names = vec![self.name(table), table.path()];
            names.dedup();
            (names, table)
        })
    }

    /// Returns the usable versions whose files the node has.
    pub fn available_tables(&self) -> Vec<LabelTable> {
        let describe = |index: usize| {
            let table = &self.tables[index];
            let labels = table.labels.as_ref().filter(|_| self.is_usable(index))?;
            Some(LabelTable {
                table: self.name(table),
                version: table.version.edition.label.clone(),
                labels: labels.iter().cloned().collect(),
                owner: table.owner().into(),
                sha256: table.version.edition.digest.to_hex(),
                descriptions: table.descriptions.clone(),
                meanings: labels
                    .iter()
                    .map(|it| (it.clone(), self.meaning(index, it).into()))
                    .collect(),
            })
        };
        (0..self.tables.len()).filter_map(describe).collect()
    }

    /// Describes the labels of a document's annotations.
    pub fn describe_scan_labels(&self, labelling: &Labelling, document: &Value) -> ScanLabels {
        let table_index = self.find_scan_table(labelling);
        let used_labels = entries(&document["annotations"]).filter_map(|it| it["label"].as_str());
        let used_labels = BTreeSet::from_iter(used_labels);
        let described =
            |label: &&str| Some(((*label).into(), self.description(labelling, label)?.into()));
        let meaning = |label: &&str| match table_index {
            Some(index) => self.meaning(index, label).to_owned(),
            None => format!("a label of {}", unpublished_table_name(labelling)),
        };
        let table = table_index.map(|index| &self.tables[index]).map(|published| ScanTable {
            owner: published.owner().into(),
            name: published.version.name.clone(),
            table: self.name(published),
            version: published.version.edition.label.clone(),
            sha256: published.version.edition.digest.to_hex(),
            held: published.labels.is_some(),
        });
        ScanLabels {
            table,
            descriptions: used_labels.iter().filter_map(described).collect(),
            meanings: used_labels.iter().map(|it| ((*it).into(), meaning(it))).collect(),
        }
    }

    /// Checks that each of `labels` keeps its meaning when a scan's labelling changes from `before`
    /// to `after`.
    ///
    /// # Errors
    /// A description of the first label that would change its meaning.
    pub fn check_meanings_preserved<'a>(
        &self,
        before: &Labelling,
        after: &Labelling,
        labels: impl IntoIterator<Item = &'a str>,
    ) -> Result<(), String> {
        // Labels without a published table have no meaning that could change.
        let Some(old) = self.find_scan_table(before) else { return Ok(()) };
        let new = self.find_scan_table(after);
        let keeps_meaning = |label: &&str| {
            new.is_some_and(|new| self.meaning(new, label) == self.meaning(old, label))
        };
        let Some(label) = labels.into_iter().find(|it| !keeps_meaning(it)) else { return Ok(()) };
        let new_explanation = match new {
            Some(new) => self.explain(new, label),
            None => format!("is in no published table as {}", unpublished_table_name(after)),
        };
        Err(format!("the label {label} {}, but {new_explanation}", self.explain(old, label)))
    }

    /// Returns the description of a scan's label.
    pub(crate) fn description(&self, labelling: &Labelling, label: &str) -> Option<&str> {
        self.tables[self.find_scan_table(labelling)?].descriptions.get(label).map(String::as_str)
    }

    /// Returns the name of a label's class. This is the bare code if the member's own table or the
    /// common table gives that code the same meaning. Otherwise, a table's name is appended.
    pub(crate) fn class_name(&self, labelling: &Labelling, label: &str) -> String {
        let local_index = self.find_local_table(label);
        let Some(scan_index) = self.find_scan_table(labelling) else {
            let needs_no_qualifier = local_index.is_none() && labelling.owner == self.member;
            return if needs_no_qualifier {
                label.into()
            } else {
                format!("{label} ({})", unpublished_table_name(labelling))
            };
        };
        let has_same_meaning =
            |index: &usize| self.meaning(*index, label) == self.meaning(scan_index, label);
        if local_index.as_ref().is_some_and(has_same_meaning) {
            return label.into();
        }
        let first = (0..scan_index).find(has_same_meaning).unwrap_or(scan_index);
        format!("{label} ({})", self.title(first))
    }

    /// Whether the filter `text` equals the class name of a scan's label. If neither the member's
    /// own tables nor the common ones have the label's code, the bare code matches too, whichever
    /// table the scan uses.
    pub(crate) fn matches(&self, text: &str, labelling: &Labelling, label: &str) -> bool {
        text.starts_with(label)
            && ((text == label && self.find_local_table(label).is_none())
                || self.class_name(labelling, label) == text)
    }

    /// Searches the member's own tables, then the common ones, and returns the position of the
    /// first that contains `label`.
    fn find_local_table(&self, label: &str) -> Option<usize> {
        let is_own_or_common = |it: &&PublishedLabels| {
            [self.member.as_str(), COMMON].contains(&it.version.owner.as_str())
        };
        let mut candidates = self.tables.iter().take_while(is_own_or_common).enumerate();
        candidates
            .find(|(index, it)| it.has_label(label) && self.is_usable(*index))
            .map(|(index, _)| index)
    }

    /// Returns the position of a scan's table. Among the versions that match the scan's `taxonomy`,
    /// prefers one that was published and not withdrawn when the scan was filed. Otherwise takes
    /// the earliest publication, preferably one that is not withdrawn.
    fn find_scan_table(&self, labelling: &Labelling) -> Option<usize> {
        let LabelTableName { table, version } = labelling.taxonomy.as_ref()?;
        let keys = match table.split_once('/') {
            Some((owner, name)) => [Some((owner, name)), None],
            None => [labelling.owner.as_str(), COMMON_NAME].map(|it| Some((it, table.as_str()))),
        };
        let same_name_versions = || {
            keys.into_iter()
                .flatten()
                .flat_map(|(owner, name)| self.positions_by_key((owner, name, version)))
        };
        let version = |index: &usize| &self.tables[*index].version;
        let valid_at_filing =
            same_name_versions().find(|index| version(index).counted_at(labelling.filed_ms));
        valid_at_filing.or_else(|| {
            same_name_versions().min_by_key(|index| {
                (version(index).withdrawn.is_some(), version(index).published_ms)
            })
        })
    }

    /// Returns the positions of the versions that match `key`, newest first.
    fn positions_by_key<'a>(
        &'a self,
        key: (&'a str, &'a str, &'a str),
    ) -> impl Iterator<Item = usize> + 'a {
        let first = self.by_name.partition_point(|index| self.tables[*index].key() < key);
        self.by_name[first..]
            .iter()
            .copied()
            .take_while(move |index| self.tables[*index].key() == key)
    }

    /// Whether new records can use this version. Several publications can have the same owner, name
    /// and version label. Only the newest of them that is not withdrawn is usable.
    fn is_usable(&self, index: usize) -> bool {
        let mut same_name_versions = self.positions_by_key(self.tables[index].key());
        same_name_versions.find(|it| self.tables[*it].version.withdrawn.is_none()) == Some(index)
    }

    /// Returns the shortest name by which this member's records can refer to a table. The member's
    /// own table shadows a common table with the same name.
    fn name(&self, table: &PublishedLabels) -> String {
        let TableVersion { owner, name, .. } = &table.version;
        let mut versions = self.tables.iter().map(|it| &it.version);
        let is_shadowed = versions.any(|version| {
            version.owner == self.member && version.name == *name && version.withdrawn.is_none()
        });
        let needs_no_qualifier = *owner == self.member || (owner == COMMON && !is_shadowed);
        if needs_no_qualifier { name.clone() } else { table.path() }
    }

    fn meaning(&self, index: usize, label: &str) -> &str {
        self.tables[index].descriptions.get(label).unwrap_or(&self.fallback_meaning[index])
    }

    /// Returns a human-readable name for a version.
    fn title(&self, index: usize) -> String {
        let table = &self.tables[index];
        let TableVersion { edition, number, .. } = &table.version;
        let title = format!("{} {}", table.path(), edition.label);
        if self.is_usable(index) { title } else { format!("{title}, former publication {number}") }
    }

    /// Describes a label's entry in a table, for an error message.
    fn explain(&self, index: usize, label: &str) -> String {
        let table = &self.tables[index];
        let title = self.title(index);
        match table.descriptions.get(label) {
            Some(description) => format!("means {description:?} in {title}"),
            None if table.labels.is_none() => format!("is in {title}, whose file this node lacks"),
            None if table.has_label(label) => format!("has no description in {title}"),
            None => format!("is not in {title}"),
        }
    }
}

/// Returns the fallback meaning for a table's labels that have no description.
///
/// Tables with the same digest get the same meaning. So do all versions of one table, if the node
/// has their files. The meaning comes from the first table in `all_tables` that has the same
/// digest. In that list, the member's own tables and the common tables come before those of
/// partners. A partner's publication therefore cannot give two of the member's own or common tables
/// the same meaning.
fn fallback_meaning(all_tables: &[PublishedLabels], table: &PublishedLabels) -> String {
    let digest = table.version.edition.digest;
    let first = all_tables.iter().find(|it| it.version.edition.digest == digest).unwrap_or(table);
    let readable_versions =
        all_tables.iter().filter(|it| it.path() == first.path() && it.labels.is_some());
    let oldest =
        readable_versions.filter(|_| first.labels.is_some()).min_by_key(|it| it.version.number);
    format!("a label of the table {}", oldest.unwrap_or(first).version.edition.digest)
}

/// Returns a display name for a scan's table when no published version matches it.
fn unpublished_table_name(labelling: &Labelling) -> String {
    match &labelling.taxonomy {
        Some(LabelTableName { table, version }) => {
            format!("{}'s {table} {version}", labelling.owner)
        }
        None => format!("{}'s withheld table", labelling.owner),
    }
}
