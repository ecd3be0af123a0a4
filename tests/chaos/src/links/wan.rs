//! Model of a wide-area network: propagation delay, access links of limited rate, and drop-tail
//! queues.
//!
//! A packet passes the sender's uplink, the propagation delay and the receiver's downlink. All
//! peers of a node share that node's two access links. The model reads no clock: the switch passes
//! the time.

use std::{collections::BTreeMap, fmt, time::Duration};

use tokio::time::Instant;

/// The properties of the path between two nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SlowLink {
    /// Propagation delay of both directions together.
    pub round_trip: Duration,
    /// Rate of each node's access link in each direction, in kbit/s. Must not be zero.
    pub kbit_per_second: u64,
    /// Size of each access link's queue, as the time needed to drain it. A full queue drops new
    /// packets.
    pub queue: Duration,
}

impl SlowLink {
    /// The link between distant countries on which default settings must keep the leader.
    pub const INTERNATIONAL: SlowLink = SlowLink {
        round_trip: Duration::from_millis(200),
        kbit_per_second: 2_000,
        queue: Duration::from_millis(250),
    };

    /// Returns the time that an access link needs to transmit `bytes`.
    pub fn transmission(&self, bytes: usize) -> Duration {
        Duration::from_nanos(bytes as u64 * 8_000_000 / self.kbit_per_second)
    }
}

impl fmt::Display for SlowLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let SlowLink { round_trip, kbit_per_second, queue } = self;
        write!(f, "{round_trip:?} round trip, {kbit_per_second} kbit/s, queues of {queue:?}")
    }
}

/// The access link that a packet uses, with the number of the link's node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Access {
    Up(u64),
    Down(u64),
}

/// A packet in transit.
struct Packet {
    link: SlowLink,
    to: u64,
    bytes: Vec<u8>,
    is_past_downlink: bool,
}

/// The packets in transit. The queues and the rate limit their number.
#[derive(Default)]
pub(super) struct Wan {
    /// Packets by the time of their next step. The sequence number preserves the order at equal
    /// times.
    due: BTreeMap<(Instant, u64), Packet>,
    sequence: u64,
    busy_until: BTreeMap<Access, Instant>,
    /// Number of packets that a full queue dropped.
    pub(super) dropped: u64,
}

impl Wan {
    /// Queues a packet on the sender's uplink at time `at`. `extra` is added to the propagation
    /// delay.
    pub(super) fn send(
        &mut self,
        at: Instant,
        link: SlowLink,
        (from, to): (u64, u64),
        extra: Duration,
        bytes: &[u8],
    ) {
        let packet = Packet { link, to, bytes: bytes.to_vec(), is_past_downlink: false };
        self.transmit(at, Access::Up(from), link.round_trip / 2 + extra, packet);
    }

    /// Returns the time at which [`Wan::receive`] next has work.
    pub(super) fn next_due(&self) -> Option<Instant> {
        self.due.first_key_value().map(|((at, _), _)| *at)
    }

    /// Returns the next packet that has reached its receiver by `now`.
    pub(super) fn receive(&mut self, now: Instant) -> Option<Vec<u8>> {
        while self.next_due()? <= now {
            let ((at, _), packet) = self.due.pop_first()?;
            if packet.is_past_downlink {
                return Some(packet.bytes);
            }
            // Uses the scheduled time instead of `now`, so that a late timer does not lower the
            // rate.
            let downlink = Access::Down(packet.to);
            let packet = Packet { is_past_downlink: true, ..packet };
            self.transmit(at, downlink, Duration::ZERO, packet);
        }
        None
    }

    fn transmit(&mut self, at: Instant, access: Access, delay: Duration, packet: Packet) {
        let busy_until = self.busy_until.entry(access).or_insert(at);
        let begins = at.max(*busy_until);
        if begins - at > packet.link.queue {
            self.dropped += 1;
            return;
        }
        *busy_until = begins + packet.link.transmission(packet.bytes.len());
        self.sequence += 1;
        self.due.insert((*busy_until + delay, self.sequence), packet);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends 1,000 bytes (4 ms on an access link) along each path at the same time. Returns the
    /// index and the transit time in milliseconds of each packet that arrives, and the number of
    /// dropped packets.
    fn transit(paths: &[(u64, u64)]) -> (Vec<(u8, u128)>, u64) {
        let mut wan = Wan::default();
        let began = Instant::now();
        let mut arrived = Vec::new();
        for (index, path) in paths.iter().enumerate() {
            wan.send(began, SlowLink::INTERNATIONAL, *path, Duration::ZERO, &[index as u8; 1000]);
        }
        while let Some(now) = wan.next_due() {
            arrived.extend(wan.receive(now).map(|bytes| (bytes[0], (now - began).as_millis())));
        }
        (arrived, wan.dropped)
    }

    #[test]
    fn peers_share_an_access_link_and_directions_do_not() {
        assert_eq!(transit(&[(1, 2), (2, 1)]).0, [(0, 108), (1, 108)]);
        assert_eq!(transit(&[(1, 2), (1, 3)]).0, [(0, 108), (1, 112)]);
        assert_eq!(transit(&[(2, 1), (3, 1)]).0, [(0, 108), (1, 112)]);
    }

    #[test]
    fn a_full_queue_drops_the_newest_packets_and_preserves_order() {
        // Packet 62 waits 248 ms, and packet 63 would wait 252 ms.
        let expected: Vec<_> =
            (0..63u8).map(|index| (index, 108 + 4 * u128::from(index))).collect();
        assert_eq!(transit(&[(1, 2); 100]), (expected, 37));
    }
}
