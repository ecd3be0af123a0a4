//! Remembers the unknown peers that were refused, so that each is logged once.

use std::collections::BTreeSet;

use libp2p::PeerId;

/// Maximum number of unknown peers that are remembered. Further ones are counted, but not logged.
const MAX_REMEMBERED: usize = 1024;

/// The unknown peers seen so far.
#[derive(Default)]
pub(crate) struct UnknownPeers(BTreeSet<PeerId>);

impl UnknownPeers {
    /// Remembers the peer, and returns whether to log it: the peer is new, and the set was not
    /// full.
    pub(crate) fn should_log(&mut self, id: PeerId) -> bool {
        self.0.len() < MAX_REMEMBERED && self.0.insert(id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_peer_is_logged_once_and_memory_is_bounded() {
        let mut unknown_peers = UnknownPeers::default();
        let first = PeerId::random();
        assert!(unknown_peers.should_log(first));
        assert!(!unknown_peers.should_log(first));
        let logged =
            (0..2 * MAX_REMEMBERED).filter(|_| unknown_peers.should_log(PeerId::random())).count();
        assert_eq!(logged, MAX_REMEMBERED - 1);
    }
}
