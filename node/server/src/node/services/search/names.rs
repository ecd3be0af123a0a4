//! The index of operators' names, as a projection of the `aeo` records that the member may use.

use precinto_protocol::records::Version;
use precinto_records::{Facts, RecordType};
use precinto_register::NameIndex;
use serde_json::Value;

use crate::node::services::{exchange::Basis, projection::Projection};

impl Projection for NameIndex {
    const NAME: &str = "names";
    const TYPE: RecordType = RecordType::Aeo;

    type Read = Value;
    /// The slots that the record occupies in the index.
    type Item = Vec<u32>;

    fn read(_: &Version<Facts>, document: &Value, _: Basis<'_>) -> Value {
        document.clone()
    }

    fn include(&mut self, version: &Version<Facts>, document: Value) -> Vec<u32> {
        match &version.facts {
            Facts::Details(facts) => {
                self.insert(&version.member, &facts.number, version.id, &document)
            }
            _ => Vec::new(),
        }
    }

    fn exclude(&mut self, _: &str, slots: Vec<u32>) {
        self.remove(&slots);
    }
}
