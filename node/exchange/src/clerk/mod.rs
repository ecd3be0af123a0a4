//! What a node decides about records that travel: without threads, sockets or a clock, so that nodes and the simulator
//! decide alike.

mod giving;
mod returning;
mod taking;
#[cfg(test)]
mod tests;

pub use giving::{Confirmed, Delivery};
pub use returning::{Reclaim, Returned};
pub use taking::{Due, Proven, Taken};

use precinto_protocol::{
    agreements::{Grant, Obstacle},
    commitment::RecordType,
    identity::MemberId,
    records::Version,
};

use crate::{Ledger, Store};

/// Decides in one state of the ledger, and at one time.
pub struct Clerk<'a, L, S> {
    /// The member that the node is of.
    pub member: &'a MemberId,
    /// What is agreed and notarized.
    pub ledger: &'a L,
    /// Where the node's records lie.
    pub store: &'a S,
    /// The node's time, milliseconds since 1970.
    pub now_ms: u64,
}

impl<'a, L: Ledger, S: Store> Clerk<'a, L, S> {
    /// Under which agreement a version of a record comes to a member; `None` for its own, which need none.
    fn granted(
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
}
