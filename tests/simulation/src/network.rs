//! The simulated network, which delays, drops and duplicates messages between nodes.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::identity::NodeId;

use crate::{parameters::Parameters, random::Random};

/// A one-way link from the first node to the second.
pub(crate) type Link = (NodeId, NodeId);

/// The state of all links. Each message gets its own random delay, so messages are reordered.
#[derive(Default)]
pub(crate) struct Network {
    /// Links that drop all messages.
    cut: BTreeSet<Link>,
    /// Links that hold all messages until the specified time, and then deliver them.
    clogged: BTreeMap<Link, u64>,
    /// Whether the fault phase is over, so that messages arrive quickly and exactly once.
    pub is_healed: bool,
}

impl Network {
    /// Cuts a link.
    pub(crate) fn cut(&mut self, link: Link) {
        self.cut.insert(link);
    }

    /// Lets a cut link work again.
    pub(crate) fn restore(&mut self, link: Link) {
        self.cut.remove(&link);
    }

    /// Delays all messages on a link until the time `until`.
    pub(crate) fn clog(&mut self, link: Link, until: u64) {
        self.clogged.insert(link, until);
    }

    /// Ends all network faults permanently.
    pub(crate) fn heal(&mut self) {
        self.cut.clear();
        self.clogged.clear();
        self.is_healed = true;
    }

    /// Returns the arrival times of a message that is sent now: none if it is lost, two if it is
    /// duplicated.
    pub(crate) fn arrivals(
        &self,
        now: u64,
        link: Link,
        parameters: &Parameters,
        random: &mut Random,
    ) -> Vec<u64> {
        if self.is_healed {
            return vec![now + random.between(100, 1_000)];
        }
        if self.cut.contains(&link) || random.chance(parameters.loss) {
            return Vec::new();
        }
        let copies = 1 + u64::from(random.chance(parameters.duplicates));
        let held = self.clogged.get(&link).copied().unwrap_or_default();
        (0..copies).map(|_| now.max(held) + random.around(parameters.delay).max(1)).collect()
    }
}
