//! Live rates: the counts of all control results that may be used for training now.

use precinto_analytics::{ControlResult, Counts};
use precinto_api::NodeError;
use precinto_protocol::records::Version;
use precinto_records::{Facts, RecordType};
use serde_json::Value;

use super::results::training_basis;
use crate::node::{
    exchange::{Agreed, Basis, Exchange},
    projection::Projection,
};

impl Projection for Counts {
    const TYPE: RecordType = RecordType::ControlResult;

    type Item = ControlResult;

    fn basis<'a>(
        exchange: &Exchange,
        agreed: &'a Agreed,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        Ok(training_basis(exchange, agreed, version)?.filter(|it| !it.findings_only()))
    }

    fn include(&mut self, version: &Version<Facts>, document: &Value) -> ControlResult {
        let result = ControlResult::read(document, &version.member, version.recorded_ms);
        self.add(&result);
        result
    }

    fn exclude(&mut self, result: ControlResult) {
        self.remove(&result);
    }
}
