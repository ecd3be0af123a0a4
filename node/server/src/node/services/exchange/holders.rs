//! The nodes that received an own record, and whether they have erased it.

use precinto_api::{Holder, NodeError, ReadBy};
use precinto_exchange::{Answer, Release, Wanted};
use precinto_protocol::{
    agreements::{Destruction, RecordRef},
    hash::Hash,
    records::RecordId,
};
use precinto_records::RecordType;

use super::{Agreed, Exchange, vault_error};

/// How far this node's clock may be ahead of ledger time.
const CLOCKS_DIFFER_MS: u64 = 30_000;

/// Returns the time at which a node declared the erasure of a delivered copy. An older declaration concerns an earlier copy.
pub(super) fn erased_ms(destructions: &[Destruction], release: &Release) -> Option<u64> {
    // An operator's details can be delivered again seconds after their erasure.
    let tolerance_ms =
        if release.record.record_type == RecordType::Aeo { 0 } else { CLOCKS_DIFFER_MS };
    let is_of_release = |it: &&Destruction| {
        (&it.holder, it.node) == (&release.member, release.node)
            && it.declared_ms + tolerance_ms >= release.given_ms
    };
    destructions.iter().find(is_of_release).map(|it| it.declared_ms)
}

impl Exchange {
    /// To which nodes a record of this node's member was given, and whether they have destroyed it.
    pub(in crate::node) fn holders(
        &self,
        record_type: RecordType,
        id: RecordId,
    ) -> Result<Vec<Holder>, NodeError> {
        let record = RecordRef { owner: self.member.clone(), record_type, id };
        let agreed = Agreed::newest(&self.ledger, &self.member)?;
        let destructions = agreed.ledger.destructions(&record)?;
        let read_by = |it: precinto_exchange::ReadBy| {
            let precinto_exchange::ReadBy { reads, until_ms, transaction } = it;
            ReadBy { reads, until_ms, transaction }
        };
        let holder = |it: Release| {
            let readers = self.vault.readers(record_type, &id, (&it.member, it.node));
            Ok(Holder {
                readers: readers.map_err(vault_error)?.into_iter().map(read_by).collect(),
                destroyed_ms: erased_ms(&destructions, &it),
                verified: it.is_verified(),
                member: it.member,
                node: it.node,
                agreement: it.agreement,
                given_ms: it.given_ms,
            })
        };
        let mut releases = self.vault.holders(record_type, &id).map_err(vault_error)?;
        // A restored vault lacks the deliveries of copies that were erased before the restore.
        for it in destructions.iter().filter(|it| it.holder != self.member) {
            if let Some(agreement) = agreed.signed_with(&it.holder, record_type)
                && releases.iter().all(|filed| filed.node != it.node)
            {
                releases.push(Release {
                    record: Wanted { record_type, id, commitment: Hash::ZERO },
                    member: it.holder.clone(),
                    node: it.node,
                    agreement: agreement.id.clone(),
                    given_ms: it.declared_ms,
                    answer: Some(Answer { fault: None, heard_ms: it.declared_ms }),
                });
            }
        }
        releases.sort_by(|a, b| (&a.member, a.node).cmp(&(&b.member, b.node)));
        releases.into_iter().map(holder).collect()
    }
}
