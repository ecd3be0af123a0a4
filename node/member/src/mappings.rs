//! The saved import mappings. They never leave the member's nodes, except in backups.
//!
//! Each kind of import has one section of the member store. Every version of a mapping has its own
//! key. If officers at two nodes save one name without seeing each other's version, both versions
//! remain, and the older one is listed as `name (2)`.

use std::{cmp::Reverse, collections::BTreeMap};

use precinto_ports::{NodeError, codes};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json, value::RawValue};
use utoipa::ToSchema;

use crate::{
    clock::now_ms,
    store::{Siblings, StoreError, Values, decode, with_prefix},
};

const SECTION_PREFIX: &str = "mappings-";

/// The key of the last version number that was assigned. Numbers are never reused, even when a
/// mapping is deleted and then created again.
const LAST_VERSION_KEY: &str = "last-version";

/// Maximum mappings for one kind of import. This limits a list response to about 3 MiB.
const MAX_MAPPINGS: usize = 50;

/// Maximum length of a mapping's name, in characters.
pub const MAX_NAME_CHARS: usize = 80;

/// A saved mapping.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct SavedMapping {
    /// Name of the mapping.
    pub name: String,
    /// Version of the mapping. Version numbers are unique within each kind of import.
    version: u64,
    /// The mapping as it was sent.
    #[schema(value_type = Object)]
    pub mapping: Box<RawValue>,
    /// The account that saved this version.
    saved_by: String,
    /// Time of the save by the node's clock, Unix time in milliseconds.
    saved_ms: u64,
}

impl SavedMapping {
    /// Returns the mapping's key and value. The value is JSON text, which preserves the order of
    /// the mapping's fields.
    fn to_entry(&self) -> (String, Value) {
        let text = serde_json::to_string(self).expect("a mapping serializes to JSON");
        (format!("mapping/{}-{}-{}", self.saved_ms, self.version, self.name), text.into())
    }
}

/// The file in which releases up to 0.5 kept the mappings of one kind of import.
#[derive(Deserialize)]
pub(crate) struct OldFile {
    version: u64,
    mappings: Vec<SavedMapping>,
}

impl OldFile {
    pub(crate) fn into_values(self) -> Values {
        let last_version = (LAST_VERSION_KEY.to_owned(), self.version.into());
        self.mappings.iter().map(SavedMapping::to_entry).chain([last_version]).collect()
    }
}

/// A mapping in the list that clients see, with the member store's keys of all versions that have
/// the same name and content.
struct Listed {
    saved: SavedMapping,
    keys: Vec<String>,
}

/// Returns the mappings of a section by their listed names.
fn list(values: &Values) -> BTreeMap<String, Listed> {
    let parse = |(id, text): (String, String)| {
        Some(Listed {
            saved: serde_json::from_str(&text).ok()?,
            keys: vec![format!("mapping/{id}")],
        })
    };
    let mut versions =
        Vec::from_iter(with_prefix(values, "mapping/").into_iter().filter_map(parse));
    versions.sort_by_key(|it| Reverse(it.saved.saved_ms));
    let mut by_name = BTreeMap::<String, Listed>::new();
    let mut conflicting = Vec::new();
    for version in versions {
        match by_name.get_mut(&version.saved.name) {
            Some(newer) if newer.saved.mapping.get() == version.saved.mapping.get() => {
                newer.keys.extend(version.keys)
            }
            Some(_) => conflicting.push(version),
            None => drop(by_name.insert(version.saved.name.clone(), version)),
        }
    }
    for mut version in conflicting {
        let stem =
            String::from_iter(version.saved.name.chars().take(MAX_NAME_CHARS - " (99)".len()));
        let mut names = (2..).map(|number| format!("{stem} ({number})"));
        version.saved.name =
            names.find(|it| !by_name.contains_key(it)).expect("some number is free");
        by_name.insert(version.saved.name.clone(), version);
    }
    by_name
}

pub(crate) fn section_name(kind: &str) -> String {
    format!("{SECTION_PREFIX}{kind}")
}

/// The saved mappings of one channel.
pub struct Mappings {
    siblings: Siblings,
}

impl Mappings {
    pub(crate) fn new(siblings: Siblings) -> Mappings {
        Mappings { siblings }
    }

    /// Returns the kinds of import for which a mapping was ever saved.
    pub fn kinds(&self) -> Vec<String> {
        let names = self.siblings.store.section_names();
        names.iter().filter_map(|name| name.strip_prefix(SECTION_PREFIX)).map(Into::into).collect()
    }

    /// Returns the mappings of a kind of import, sorted by name.
    pub fn read(&self, kind: &str) -> Vec<SavedMapping> {
        list(&self.siblings.store.read(&section_name(kind)))
            .into_values()
            .map(|it| it.saved)
            .collect()
    }

    /// Replaces the mapping `name`, whose current version must equal `expected_version`. `new` is
    /// the new mapping and its author, or `None` to delete the mapping. The change is stored only
    /// after `write_audit_entry` succeeds.
    pub fn replace<E: From<NodeError> + From<StoreError>>(
        &self,
        kind: &str,
        name: String,
        expected_version: Option<u64>,
        new: Option<(Box<RawValue>, String)>,
        write_audit_entry: impl FnOnce(Value) -> Result<(), E>,
    ) -> Result<Vec<SavedMapping>, E> {
        self.siblings.store.change(&section_name(kind), |values| {
            let listed = list(values);
            let current = listed.get(&name).map(|it| &it.saved);
            if current.map(|it| it.version) != expected_version {
                let detail = match current {
                    Some(saved) => {
                        format!(
                            "{} saved version {} of this mapping",
                            saved.saved_by, saved.version
                        )
                    }
                    None => "no mapping has this name any more".to_owned(),
                };
                let hint = "List the mappings again, and name the present version in `follows`, \
                            or choose another name.";
                return Err(NodeError::new("not-newest", detail).with_hint(hint).into());
            }
            let mut audit_details = json!({ "kind": kind });
            if let Some(saved) = current {
                audit_details["replaces"] =
                    json!({ "version": saved.version, "saved_by": saved.saved_by });
            }
            // Store the other mappings under their listed names. Otherwise a version that is listed
            // as `name (2)` would be listed as `name` once `name` is deleted.
            for (listed_name, Listed { saved, keys }) in &listed {
                values.retain(|key, _| !keys.contains(key));
                values.extend((*listed_name != name).then(|| saved.to_entry()));
            }
            if let Some((mapping, saved_by)) = new {
                if current.is_none() && listed.len() >= MAX_MAPPINGS {
                    let detail = format!("this kind of import already has {MAX_MAPPINGS} mappings");
                    let hint = "Delete a mapping that is no longer used.";
                    return Err(NodeError::new(codes::TOO_MANY_ITEMS, detail)
                        .with_hint(hint)
                        .into());
                }
                let used_versions = listed
                    .values()
                    .map(|it| it.saved.version)
                    .chain(decode(values, LAST_VERSION_KEY));
                let version = self.next_version(used_versions.max().unwrap_or(0));
                audit_details["version"] = version.into();
                let saved = SavedMapping { name, version, mapping, saved_by, saved_ms: now_ms() };
                values.extend([saved.to_entry(), (LAST_VERSION_KEY.into(), version.into())]);
            }
            write_audit_entry(audit_details)
        })?;
        Ok(self.read(kind))
    }

    /// Returns a version number above `last` that no sibling assigns. With two nodes, one uses the
    /// odd numbers and the other the even numbers.
    fn next_version(&self, last: u64) -> u64 {
        let siblings = self.siblings.active();
        let rank = siblings.iter().filter(|node| **node < self.siblings.node).count();
        last.next_multiple_of(siblings.len() as u64 + 1) + rank as u64 + 1
    }
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;
    use crate::{audit::Trail, store::MemberStore};

    fn open(node: u64, other_nodes: &[u64]) -> (TempDir, Mappings) {
        let directory = tempfile::tempdir().unwrap();
        let store = MemberStore::open(directory.path(), None).unwrap();
        let (trail, _) = Trail::open(&directory.path().join("audit"), false).unwrap();
        let siblings = Siblings::new(node, store, None, trail);
        siblings.set_nodes(&other_nodes.iter().copied().collect(), Default::default(), true);
        (directory, Mappings::new(siblings))
    }

    fn raw(text: &str) -> Box<RawValue> {
        RawValue::from_string(text.into()).unwrap()
    }

    /// Returns a mapping whose time of saving equals its version.
    fn saved(name: &str, version: u64, text: &str) -> SavedMapping {
        let saved_by = "beto".into();
        SavedMapping { name: name.into(), version, mapping: raw(text), saved_by, saved_ms: version }
    }

    fn import(mappings: &Mappings, old_file: OldFile) {
        let change = |values: &mut Values| {
            *values = old_file.into_values();
            Ok::<(), StoreError>(())
        };
        mappings.siblings.store.change(&section_name("aeo"), change).unwrap();
    }

    /// Saves or deletes a mapping, and returns the details of the audit entry.
    fn replace(
        mappings: &Mappings,
        name: &str,
        follows: Option<u64>,
        text: Option<&str>,
    ) -> Result<Value, NodeError> {
        let mut audited = Value::Null;
        let new = text.map(|text| (raw(text), "ana".to_owned()));
        let listed = mappings.replace("aeo", name.into(), follows, new, |details| {
            audited = details;
            Ok::<(), NodeError>(())
        })?;
        assert_eq!(json!(listed), json!(mappings.read("aeo")));
        Ok(audited)
    }

    fn listed(mappings: &Mappings) -> Vec<String> {
        let describe = |it: &SavedMapping| format!("{} v{} {}", it.name, it.version, it.mapping);
        mappings.read("aeo").iter().map(describe).collect()
    }

    #[test]
    fn a_change_must_follow_the_current_version_and_no_version_is_reused() {
        let (_directory, mappings) = open(1, &[]);
        assert!(mappings.kinds().is_empty());
        let created = replace(&mappings, "daily", None, Some(r#"{"z":1,"a":2}"#));
        assert_eq!(created.unwrap(), json!({ "kind": "aeo", "version": 1 }));
        assert_eq!(listed(&mappings), [r#"daily v1 {"z":1,"a":2}"#]);
        for follows in [None, Some(2)] {
            let error = replace(&mappings, "daily", follows, Some("{}")).unwrap_err();
            assert_eq!(error.to_string(), "not-newest: ana saved version 1 of this mapping");
        }
        assert_eq!(
            replace(&mappings, "daily", Some(1), Some("{}")).unwrap(),
            json!({ "kind": "aeo", "version": 2, "replaces": { "version": 1, "saved_by": "ana" } })
        );
        assert_eq!(listed(&mappings), ["daily v2 {}"]);
        replace(&mappings, "daily", Some(2), None).unwrap();
        let error = replace(&mappings, "daily", Some(2), Some("{}")).unwrap_err();
        assert_eq!(error.to_string(), "not-newest: no mapping has this name any more");
        assert_eq!(mappings.kinds(), ["aeo"]);
        replace(&mappings, "daily", None, Some("{}")).unwrap();
        assert_eq!(listed(&mappings), ["daily v3 {}"]);
    }

    #[test]
    fn siblings_assign_different_versions() {
        for (node, others, expected) in
            [(1, [2, 5], [1, 4]), (2, [1, 5], [2, 5]), (5, [1, 2], [3, 6])]
        {
            let (_directory, mappings) = open(node, &others);
            let save =
                |name| replace(&mappings, name, None, Some("{}")).unwrap()["version"].clone();
            assert_eq!(["a", "b"].map(save), expected.map(Value::from));
        }
    }

    #[test]
    fn equal_versions_are_listed_once_and_a_conflicting_one_gets_a_free_name() {
        let (_directory, mappings) = open(1, &[]);
        let versions = vec![
            saved("a", 4, "1"),
            saved("a", 3, "1"),
            saved("a", 2, "2"),
            saved("a (2)", 1, "3"),
        ];
        import(&mappings, OldFile { version: 9, mappings: versions });
        assert_eq!(listed(&mappings), ["a v4 1", "a (2) v1 3", "a (3) v2 2"]);
        replace(&mappings, "a", Some(4), None).unwrap();
        replace(&mappings, "b", None, Some("4")).unwrap();
        assert_eq!(listed(&mappings), ["a (2) v1 3", "a (3) v2 2", "b v10 4"]);
    }

    #[test]
    fn the_name_of_a_conflicting_version_stays_within_the_limit() {
        let name = "ñ".repeat(80);
        let old_file =
            OldFile { version: 2, mappings: vec![saved(&name, 1, "1"), saved(&name, 2, "2")] };
        let names = Vec::from_iter(list(&old_file.into_values()).into_keys());
        assert_eq!(names, [format!("{} (2)", "ñ".repeat(75)), name]);
    }

    #[test]
    fn a_full_list_accepts_a_replacement_but_no_new_name() {
        let (_directory, mappings) = open(1, &[]);
        let versions = (1..50).map(|version| saved(&version.to_string(), version, "{}")).collect();
        import(&mappings, OldFile { version: 49, mappings: versions });
        replace(&mappings, "last", None, Some("{}")).unwrap();
        let error = replace(&mappings, "extra", None, Some("{}")).unwrap_err();
        assert_eq!(
            error.to_string(),
            "too-many-items: this kind of import already has 50 mappings"
        );
        replace(&mappings, "last", Some(50), Some("[]")).unwrap();
        assert_eq!(mappings.read("aeo").len(), 50);
    }

    #[test]
    fn a_change_that_cannot_be_audited_is_not_stored() {
        let (_directory, mappings) = open(1, &[]);
        let refuse = |_| Err(NodeError::new("overloaded", "no audit trail"));
        let result =
            mappings.replace("aeo", "a".into(), None, Some((raw("{}"), "ana".into())), refuse);
        assert_eq!(result.err().unwrap().code, "overloaded");
        assert!(mappings.kinds().is_empty());
    }
}
