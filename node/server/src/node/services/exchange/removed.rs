//! Makes a member's removal from `main` take effect in additional channels. Such a channel has its
//! own member list, but shares no records with a member that `main` has removed.

use precinto_core::{LedgerCell, StatePort};
use precinto_execution::Registry;

use crate::node::health::link::Link;

/// The channel `main`, as an additional channel of the same node sees it.
#[derive(Clone)]
pub(in crate::node) struct MainChannel {
    pub ledger: LedgerCell,
    /// The connection of `main` to its quorum.
    pub link: Link,
}

impl MainChannel {
    /// Whether a member is known to still belong to the network. Returns false while this node is
    /// cut off from `main`.
    pub(super) fn confirms_member(&self, member: &str) -> bool {
        let former_members = Registry::new(&StatePort(self.ledger.view())).former_members();
        self.link.cut_off().is_none()
            && former_members.is_ok_and(|members| members.iter().all(|it| it.member.id != member))
    }
}
