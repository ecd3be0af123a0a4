//! An additional channel has its own members, but shares no record with one that `main` has
//! removed.

use precinto_core::{LedgerCell, StatePort};
use precinto_execution::Registry;

use crate::node::health::link::Link;

/// The channel `main`, as an additional channel of the same node sees it.
#[derive(Clone)]
pub(in crate::node) struct MainChannel {
    pub ledger: LedgerCell,
    pub link: Link,
}

impl MainChannel {
    /// Whether a member still belongs to the network. A node that is cut off from `main` cannot
    /// know that.
    pub(super) fn vouches_for(&self, member: &str) -> bool {
        let former = Registry::new(&StatePort(self.ledger.view())).former_members();
        self.link.cut_off().is_none()
            && former.is_ok_and(|all| all.iter().all(|it| it.member.id != member))
    }
}
