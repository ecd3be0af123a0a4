//! The exchange rules ([`ExchangeRules`]). They use no threads, sockets or clock, so nodes and the
//! simulator decide alike.

mod receiver;
mod returning;
mod sender;
mod siblings;
#[cfg(test)]
mod tests;

pub use receiver::{ReceiveOutcome, RequiredAction, VerifiedContent};
pub use returning::{Reclaim, ReclaimReply};
pub use sender::{Delivery, LastConfirmation};
pub use siblings::{CopiesOutcome, CopiesRequest, CopyReply};

use precinto_protocol::{
    agreements::{CopyState, Grant, Obstacle, RecordRef},
    commitment::RecordType,
    identity::MemberId,
    records::Version,
};

use crate::{Ledger, Store, VersionRef, messages::SUPERSEDED};

/// A record's newest version and the agreement under which it is delivered. The error is the code
/// of the reason why it cannot be delivered.
type Deliverable<'a, F> = Result<(Version<F>, Option<Grant<'a>>), &'static str>;

/// The exchange rules, applied to one state of the ledger at one point in time.
pub struct ExchangeRules<'a, L, S> {
    /// The member that this node belongs to.
    pub member: &'a MemberId,
    /// The agreements and the notarized versions.
    pub ledger: &'a L,
    /// The storage of this node's records.
    pub store: &'a S,
    /// The node's time, as Unix time in milliseconds.
    pub now_ms: u64,
    /// Whether the member has never had another node, so that this node made all its deliveries.
    pub is_sole_node: bool,
}

impl<'a, L: Ledger, S: Store> ExchangeRules<'a, L, S> {
    /// Returns the agreement under which `receiver` gets a version, or the reason why it does not.
    /// The agreement is `None` if the receiver owns the record.
    fn grant_to(
        &self,
        receiver: &MemberId,
        record_type: RecordType,
        version: &Version<L::Facts>,
    ) -> Result<Result<Option<Grant<'a>>, Obstacle>, L::Error> {
        if version.member == *receiver {
            return Ok(Ok(None));
        }
        Ok(self.ledger.grant(receiver, record_type, version)?.map(Some))
    }

    /// Decides whether a version may be delivered. The sender and the receiver both apply this
    /// check.
    fn deliverable(
        &self,
        owner: &MemberId,
        receiver: &MemberId,
        &VersionRef { record_type, id, commitment }: &VersionRef,
    ) -> Result<Deliverable<'a, L::Facts>, L::Error> {
        let newest =
            self.ledger.newest_version(&RecordRef { owner: owner.clone(), record_type, id })?;
        let Some(version) = newest.filter(|it| it.commitment == commitment) else {
            return Ok(Err(SUPERSEDED));
        };
        let state = self.ledger.copy_state(receiver, (record_type, &version), None)?;
        Ok(match self.grant_to(receiver, record_type, &version)? {
            Ok(grant) if state.is_usable() => Ok((version, grant)),
            Err(obstacle) if state != CopyState::Withdrawn => Err(obstacle.name()),
            _ => Err(SUPERSEDED),
        })
    }
}
