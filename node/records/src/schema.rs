//! Record types and the versions of their schemas.

use std::sync::LazyLock;

use precinto_protocol::{
    commitment::RecordType,
    hash::{Hash, sha256},
};
use serde_json::Value;

/// A version of a record type's schema. It is immutable: any change needs a new version.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Schema {
    /// Type of the records that the schema describes.
    pub record_type: RecordType,
    /// Version number, starting at 1.
    pub version: u32,
    /// Exact text of the schema's file (JSON Schema 2020-12).
    pub text: &'static str,
    /// A valid record that authors can use as a template.
    pub example: &'static str,
}

macro_rules! schema {
    ($record_type:ident, $folder:literal, $version:literal, $example:literal) => {
        Schema {
            record_type: RecordType::$record_type,
            version: $version,
            text: include_str!(concat!(
                "../../../schemas/records/",
                $folder,
                "/",
                $version,
                ".json"
            )),
            example: include_str!(concat!(
                "../../../schemas/records/",
                $folder,
                "/examples/good/",
                $example,
                ".json"
            )),
        }
    };
}

impl Schema {
    /// All schemas that this release knows. The versions of each type are in ascending order.
    pub const ALL: &[Schema] = &[
        schema!(Aeo, "aeo", 1, "exporter"),
        schema!(Aeo, "aeo", 2, "exporter"),
        schema!(ControlResult, "control-result", 1, "cocaine-in-reefer"),
        schema!(ControlResult, "control-result", 2, "cocaine-in-reefer"),
        schema!(ControlResult, "control-result", 3, "cocaine-in-reefer"),
        schema!(ReferenceData, "reference-data", 1, "drugs-in-bananas"),
        schema!(ReferenceData, "reference-data", 2, "drugs-in-bananas"),
        schema!(ReferenceData, "reference-data", 3, "drugs-in-bananas"),
        schema!(ReferenceData, "reference-data", 4, "drugs-in-bananas"),
        schema!(ReferenceTable, "reference-table", 1, "hs-2022"),
        schema!(Document, "document", 1, "certificate-of-origin"),
        schema!(Model, "model", 1, "pooled"),
        schema!(Model, "model", 2, "pooled"),
        schema!(Model, "model", 3, "pooled"),
        schema!(Model, "model", 4, "pooled"),
        schema!(Model, "model", 5, "pooled"),
        schema!(Model, "model", 6, "pooled"),
        schema!(Model, "model", 7, "pooled"),
    ];

    /// Returns the schema version for new records of a type.
    ///
    /// # Panics
    /// If the type has no schema.
    pub fn newest(record_type: RecordType) -> &'static Schema {
        let newest = Schema::ALL.iter().rfind(|schema| schema.record_type == record_type);
        newest.expect("the requested record type has a schema")
    }

    /// Returns the schema's name in contract manifests, such as `control-result/1`.
    pub fn name(&self) -> String {
        format!("{}/{}", self.record_type, self.version)
    }

    /// Looks up a schema by its [name](Schema::name).
    pub fn find_by_name(name: &str) -> Option<&'static Schema> {
        Schema::ALL.iter().find(|schema| schema.name() == name)
    }

    /// Looks up a schema by its hash, which is how the ledger refers to it. Returns `None` for an
    /// unknown schema, such as one from a newer release.
    pub fn find_by_hash(hash: Hash) -> Option<&'static Schema> {
        Schema::ALL.iter().find(|schema| schema.hash() == hash)
    }

    /// Returns whether the schema has a field at `pointer`, a JSON pointer in which `*` matches the
    /// entries of an array.
    pub fn has_field(&self, pointer: &str) -> bool {
        let root: Value = serde_json::from_str(self.text).expect("built-in schemas are valid JSON");
        let mut subschema = &root;
        for name in pointer.split('/').skip(1) {
            let child = match name {
                "*" => subschema.get("items"),
                name => subschema.get("properties").and_then(|it| it.get(name)),
            };
            let Some(child) = child else { return false };
            // Every `$ref` points to a definition in the same file.
            let definition = child
                .get("$ref")
                .and_then(|target| root.pointer(target.as_str()?.strip_prefix('#')?));
            subschema = definition.unwrap_or(child);
        }
        !pointer.is_empty()
    }

    /// Returns the SHA-256 of the schema's file.
    pub fn hash(&self) -> Hash {
        // Cached, because every record needs the hash.
        static HASHES: LazyLock<Vec<Hash>> = LazyLock::new(|| {
            Schema::ALL.iter().map(|schema| sha256(&[schema.text.as_bytes()])).collect()
        });
        HASHES[self.index()]
    }

    /// Returns the schema's index in [`Schema::ALL`].
    pub(crate) fn index(&self) -> usize {
        let is_match = |schema: &Schema| {
            (schema.record_type, schema.version) == (self.record_type, self.version)
        };
        Schema::ALL.iter().position(is_match).expect("every schema is listed in Schema::ALL")
    }
}
