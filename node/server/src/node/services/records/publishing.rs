//! Builds the record that describes a published table, and determines which members receive the
//! table's file.

use std::collections::BTreeSet;

use precinto_exchange::IdKeys;
use precinto_import::tables;
use precinto_ports::{NodeError, TableObstacle, TableReceivers};
use precinto_protocol::{
    hash::Hash, identity::MemberId, outcome::code::UNKNOWN_CONTRACT, tables::Publish,
};
use precinto_records::RecordType;

use super::{Inner, internal};
use crate::{
    decoding,
    node::{owner, services::exchange::AgreementView},
};

/// A table's description includes its column headings only if the file has at most this many bytes.
/// An import preview has the same limit.
const MAX_PARSED_FILE_BYTES: u64 = 32 << 20;

impl Inner {
    /// Returns the other members that can fetch a table's file. `is_common` is true for a table
    /// that is common to all members, and false for a table of this member.
    pub(super) fn table_receivers(
        &self,
        keys: &IdKeys,
        file: &Hash,
        is_common: bool,
    ) -> Result<TableReceivers, NodeError> {
        let exchange = &self.exchange;
        if exchange.is_private(file, is_common)? {
            return Ok(Err(TableObstacle::PrivateFile));
        }
        if exchange.stored_bytes(file).is_none() {
            return Ok(Err(TableObstacle::NoFile));
        }
        let nodes = exchange.nodes.borrow().clone();
        let partners = nodes.iter().filter(|it| it.is_active() && it.member != exchange.member);
        let partners: BTreeSet<MemberId> = partners.map(|it| it.member.clone()).collect();
        if is_common {
            return Ok(Ok(partners.into_iter().collect()));
        }
        let AgreementView { ledger, agreements } =
            AgreementView::newest(&exchange.ledger, &exchange.member)?;
        let record_type = RecordType::ReferenceTable;
        let lookup = exchange.locate((&ledger, keys), record_type, &file.to_hex());
        let version = match lookup.map(|it| (it.version, it.record.id)) {
            Ok((Some(version), _)) if version.withdrawn.is_none() => version,
            Ok((Some(_), _)) => return Ok(Err(TableObstacle::RecordWithdrawn)),
            Ok((None, id)) if self.proposal(record_type, &id)?.is_some() => {
                return Ok(Err(TableObstacle::AwaitsApproval));
            }
            Ok((None, _)) => return Ok(Err(TableObstacle::NoRecord)),
            Err(error) if error.code == UNKNOWN_CONTRACT => {
                return Ok(Err(TableObstacle::NoContract));
            }
            Err(error) => return Err(error),
        };
        let mut receivers = Vec::new();
        for member in partners {
            let grant = ledger.grant(&agreements, &member, record_type, &version)?;
            if grant.is_ok_and(|it| !it.share.withholds("/file/sha256")) {
                receivers.push(member);
            }
        }
        Ok(if receivers.is_empty() { Err(TableObstacle::NoAgreement) } else { Ok(receivers) })
    }

    /// Builds the JSON document that describes a table version. The table's file must be in the
    /// vault.
    pub(super) async fn table_description(&self, publish: &Publish) -> Result<String, NodeError> {
        let file = publish.edition.digest;
        let exchange = self.exchange.clone();
        let bytes = exchange.stored_bytes(&file).unwrap_or(0);
        if bytes > MAX_PARSED_FILE_BYTES {
            return Ok(tables::describe(publish, bytes, None).to_string());
        }
        let content =
            owner::blocking(move || super::tables::read_vault_file(&exchange.vault, &file)).await;
        decoding::describe_table(publish, content.map_err(|error| internal(&error))?).await
    }
}
