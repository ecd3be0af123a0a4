//! Control results with an irregularity, as a projection: own ones, and those that partners share for alerts. The public
//! facts select them, so no other document is read.

use precinto_api::NodeError;
use precinto_protocol::records::{RecordId, Version};
use precinto_records::{Facts, RecordType};
use precinto_register::{Finding, Findings};
use serde_json::Value;

use crate::node::services::{
    exchange::{Agreed, Basis, Exchange},
    projection::Projection,
};

impl Projection for Findings {
    const NAME: &str = "findings";
    const TYPE: RecordType = RecordType::ControlResult;

    type Read = Option<Finding>;
    type Item = RecordId;

    fn basis<'a>(
        exchange: &Exchange,
        agreed: &'a Agreed,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        match &version.facts {
            Facts::Control(facts) if !facts.categories.is_empty() => {
                exchange.alert_basis(agreed, version)
            }
            _ => Ok(None),
        }
    }

    fn read(version: &Version<Facts>, document: &Value) -> Option<Finding> {
        Finding::read(version, document)
    }

    fn include(&mut self, version: &Version<Facts>, finding: Option<Finding>) -> RecordId {
        finding.into_iter().for_each(|it| self.insert(it));
        version.id
    }

    fn exclude(&mut self, owner: &str, id: RecordId) {
        self.remove((owner.into(), id));
    }
}
