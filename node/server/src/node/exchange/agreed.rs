//! The ledger as the exchange goes by it.

use precinto_api::NodeError;
use precinto_core::LedgerCell;
use precinto_exchange::Ledger;
use precinto_protocol::{
    agreements::{Agreement, Grant, Obstacle, RecordRef},
    records::Version,
};
use precinto_records::{Facts, RecordType, contract};

use crate::node::{port::internal, records::Notarized};

/// Records and a member's agreements in one state.
pub(in crate::node) struct Agreed {
    pub ledger: Notarized,
    pub agreements: Vec<Agreement>,
}

impl Agreed {
    /// As of the newest state.
    pub(in crate::node) fn newest(ledger: &LedgerCell, member: &str) -> Result<Agreed, NodeError> {
        let ledger = Notarized::newest(ledger)?;
        Ok(Agreed { agreements: ledger.agreements(member)?, ledger })
    }
}

impl Ledger for Agreed {
    type Facts = Facts;
    type Error = anyhow::Error;

    fn version(&self, record: &RecordRef) -> anyhow::Result<Option<Version<Facts>>> {
        if contract(record.record_type).is_none() {
            return Ok(None);
        }
        Ok(self.ledger.version(record)?)
    }

    fn grant(
        &self,
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> anyhow::Result<Result<Grant<'_>, Obstacle>> {
        Ok(self.ledger.grant(&self.agreements, receiver, record_type, version)?)
    }
}

/// An error of the exchange's decisions: the ledger's as it is, any other as one of this node.
pub(super) fn undecided(error: anyhow::Error) -> NodeError {
    error.downcast().unwrap_or_else(|error| internal(&error))
}
