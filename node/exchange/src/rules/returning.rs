//! Sends copies of records back to an owner that has lost them. No agreement is needed for this.

use minicbor::{Decode, Encode};
use precinto_protocol::{agreements::RecordRef, hash::Hash, identity::MemberId};

use super::{ExchangeRules, VerifiedContent, receiver::verify_content, sender::FULL_REPLY_BYTES};
use crate::{Entry, Ledger, MAX_REQUESTED, Opening, RecordReply, Store, VaultError, VersionRef};

/// An owner's query about a version of its own record.
#[derive(Clone, Copy, Debug, Encode, Decode)]
pub struct Reclaim {
    /// The version.
    #[n(0)]
    pub record: VersionRef,
    /// Whether the owner needs the document. Otherwise it only learns whether the node has a copy.
    #[n(1)]
    pub with_content: bool,
}

/// The reply to a [`Reclaim`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum ReclaimReply {
    /// The node has no readable copy.
    #[n(0)]
    Absent,
    /// The node has a copy but does not send it back: the content was not requested, or the copy is
    /// partial or due for erasure.
    #[n(1)]
    Held,
    /// The whole copy.
    #[n(2)]
    Content(#[n(0)] RecordReply),
}

impl ReclaimReply {
    /// Returns the content if it is the whole document with this commitment and schema.
    pub fn verified(self, version: &VersionRef, schema: &Hash) -> Option<VerifiedContent> {
        match self {
            ReclaimReply::Content(whole @ RecordReply::Whole { .. }) => {
                verify_content(version, schema, whole)?.ok()
            }
            _ => None,
        }
    }
}

impl<L: Ledger, S: Store> ExchangeRules<'_, L, S> {
    /// Replies to an owner's queries in order, and stops when the message is full.
    ///
    /// # Errors
    /// Any error of the ledger or the store.
    pub fn return_copies(
        &self,
        owner: &MemberId,
        requested: &[Reclaim],
    ) -> Result<Vec<ReclaimReply>, L::Error> {
        let mut replies = Vec::new();
        let mut reply_bytes = 0;
        for Reclaim { record, with_content } in requested.iter().take(MAX_REQUESTED) {
            replies.push(match self.copy_of(owner, record)? {
                None => ReclaimReply::Absent,
                Some((Entry { text, opening: Opening::Secret(secret), .. }, may_send_back))
                    if may_send_back && *with_content =>
                {
                    reply_bytes += text.len();
                    ReclaimReply::Content(RecordReply::Whole { text, secret })
                }
                Some(_) => ReclaimReply::Held,
            });
            if reply_bytes >= FULL_REPLY_BYTES {
                break;
            }
        }
        Ok(replies)
    }

    /// Returns this node's copy of a version if it belongs to `owner`, and whether the copy may be
    /// sent back to the owner.
    ///
    /// # Errors
    /// Any error of the ledger or the store.
    pub fn copy_of(
        &self,
        owner: &MemberId,
        version: &VersionRef,
    ) -> Result<Option<(Entry, bool)>, L::Error> {
        let VersionRef { record_type, id, commitment } = *version;
        let entry = match self.store.get(&commitment) {
            Err(VaultError::Damaged(_)) => None,
            read => read?,
        };
        let is_match = |entry: &Entry| {
            (&entry.member, &*entry.kind, entry.id) == (owner, record_type.name(), id)
        };
        let Some(entry) = entry.filter(is_match) else { return Ok(None) };
        let newest =
            self.ledger.newest_version(&RecordRef { owner: owner.clone(), record_type, id })?;
        let copy_state =
            |newest| self.ledger.copy_state(self.member, (record_type, &newest), Some(&entry));
        let may_send_back =
            newest.map(copy_state).transpose()?.is_none_or(|state| state.is_readable())
                && !entry.is_expired(self.now_ms);
        Ok(Some((entry, may_send_back)))
    }
}
