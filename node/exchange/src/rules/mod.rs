//! The exchange rules ([`ExchangeRules`]). They use no threads, sockets or clock, so nodes and the
//! simulator decide alike.

mod receiver;
mod returning;
mod sender;
#[cfg(test)]
mod tests;

pub use receiver::{ReceiveOutcome, RequiredAction, VerifiedContent};
pub use returning::{Reclaim, ReclaimReply};
pub use sender::{Delivery, LastConfirmation};

use precinto_protocol::{
    agreements::{CopyState, Grant, Obstacle, RecordRef},
    commitment::RecordType,
    identity::MemberId,
    records::Version,
};

use crate::{Ledger, Store, VersionRef, messages::SUPERSEDED};

/// A record's newest version with the agreement under which it is delivered, or the code of the
/// obstacle.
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
}

impl<'a, L: Ledger, S: Store> ExchangeRules<'a, L, S> {
    /// Returns the agreement under which `receiver` gets a version, or the obstacle. The agreement
    /// is `None` for the receiver's own records, which need none.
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

    /// Decides on the delivery of a version, for the sender and the receiver alike.
    fn deliverable(
        &self,
        owner: &MemberId,
        receiver: &MemberId,
        &VersionRef { record_type, id, commitment }: &VersionRef,
    ) -> Result<Deliverable<'a, L::Facts>, L::Error> {
        let newest = self.ledger.version(&RecordRef { owner: owner.clone(), record_type, id })?;
        let Some(version) = newest.filter(|it| it.commitment == commitment) else {
            return Ok(Err(SUPERSEDED));
        };
        let state = self.ledger.state(receiver, (record_type, &version), None)?;
        Ok(match self.grant_to(receiver, record_type, &version)? {
            Ok(grant) if state.is_usable() => Ok((version, grant)),
            Err(obstacle) if state != CopyState::Withdrawn => Err(obstacle.name()),
            _ => Err(SUPERSEDED),
        })
    }
}
