//! The holder's side of record recovery: copies and their files are returned to the nodes of their
//! owner.

use std::sync::Arc;

use precinto_exchange::{ChunkReply, ChunkRequest, Reclaim, ReclaimReply, VaultError, VersionRef};
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::RecordRef,
    identity::{MemberId, NodeId},
};

use super::{AgreementView, Exchange, agreement_view::rules_error, vault_error};
use crate::node::owner;

impl Exchange {
    /// Replies to the queries of the node `from` about its member's records. Returns `None` if this
    /// node cannot reply reliably, for example because it is not up to date.
    pub(in crate::node) async fn return_copies(
        self: &Arc<Self>,
        from: NodeId,
        requested: Vec<Reclaim>,
    ) -> Option<Vec<ReclaimReply>> {
        let reply = move |this: &Exchange, agreement_view: &AgreementView, owner: &MemberId| {
            this.rules(agreement_view).return_copies(owner, &requested).map_err(rules_error)
        };
        self.reply_when_current(from, reply).await
    }

    /// Sends a chunk of a file back to the member that delivered the file. Returns `Some(None)` if
    /// this node has no such file for that member, and `None` if it cannot reply.
    pub(in crate::node) async fn return_chunk(
        self: &Arc<Self>,
        from: NodeId,
        ChunkRequest { record, file, index }: ChunkRequest,
    ) -> Option<Option<ChunkReply>> {
        let file = file?;
        let reply = move |this: &Exchange, agreement_view: &AgreementView, owner: &MemberId| {
            let mut belongs_to_record = false;
            // Check every stored version, because the file may belong to an earlier one.
            let VersionRef { record_type, id, .. } = record;
            for commitment in this.custody().stored_commitments(&RecordRef {
                owner: owner.clone(),
                record_type,
                id,
            })? {
                let copy = this
                    .rules(agreement_view)
                    .copy_of(owner, &VersionRef { commitment, ..record })
                    .map_err(rules_error)?;
                belongs_to_record |= copy
                    .is_some_and(|(entry, may_return)| may_return && entry.files.contains(&file));
            }
            let may_return_file = belongs_to_record
                && (*owner == this.member
                    || this.vault.was_delivered_by(&file, owner).map_err(vault_error)?);
            let Some(bytes) = this.stored_bytes(&file).filter(|_| may_return_file) else {
                return Ok(None);
            };
            match this.vault.chunk(&file, index) {
                Err(VaultError::MissingFile(_)) => Ok(None),
                result => {
                    Ok(result.map_err(vault_error)?.map(|content| ChunkReply { bytes, content }))
                }
            }
        };
        self.reply_when_current(from, reply).await
    }

    /// Runs `reply` for the member of the active node `from`. First waits for that member's earlier
    /// requests, and confirms that the ledger is up to date.
    pub(super) async fn reply_when_current<T: Send + 'static>(
        self: &Arc<Self>,
        from: NodeId,
        reply: impl FnOnce(&Exchange, &AgreementView, &MemberId) -> Result<T, NodeError>
        + Send
        + 'static,
    ) -> Option<T> {
        let _guard = self.quotas.lock_member(&self.member_of(from)?).await;
        if !self.is_up_to_date().await {
            return None;
        }
        // Look up the member again: the peer may have been retired during the wait.
        let this = self.clone();
        let member = self.member_of(from)?;
        let work =
            move || reply(&this, &AgreementView::newest(&this.ledger, &this.member)?, &member);
        owner::blocking(work).await.ok()
    }
}
