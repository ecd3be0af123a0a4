//! Forwards packets between nodes, and drops, delays or duplicates them according to rules.

use std::{
    collections::BTreeMap,
    fmt,
    net::Ipv4Addr,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use tokio::{
    sync::{Notify, Semaphore},
    time::{Instant, sleep, timeout_at},
};

use super::{
    tun::TunDevice,
    wan::{SlowLink, Wan},
};
use crate::rng::Rng;

/// Size of the receive buffer, which exceeds the devices' MTU of 1,500 bytes.
const PACKET_BYTES: usize = 2048;

/// Maximum number of delayed packets, enough for some seconds of traffic. Further packets are
/// dropped.
const MAX_DELAYED_PACKETS: usize = 20_000;

/// The effect of a rule on packets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    /// All packets are dropped.
    Cut,
    /// Packets are delayed, reordered, duplicated or dropped.
    Unreliable {
        /// Minimum delay.
        delay: Duration,
        /// Maximum random addition to the delay.
        jitter: Duration,
        /// Probability that a packet is dropped, per mille.
        lost: u64,
        /// Probability that a packet is duplicated, per mille.
        duplicated: u64,
    },
    /// Packets pass a wide-area link, with its delay, rate and queues.
    Slow(SlowLink),
}

/// A fault on the links from one set of nodes to another.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Rule {
    /// The senders.
    pub from: Vec<u64>,
    /// The receivers.
    pub to: Vec<u64>,
    /// The effect on their packets.
    pub effect: Effect,
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Rule { from, to, effect } = self;
        match effect {
            Effect::Cut => write!(f, "{from:?} to {to:?} cut"),
            Effect::Slow(link) => write!(f, "{from:?} to {to:?} slow ({link})"),
            Effect::Unreliable { delay, jitter, lost, duplicated } => write!(
                f,
                "{from:?} to {to:?} {delay:?} late and up to {jitter:?} more, {lost} of 1000 lost, {duplicated} twice"
            ),
        }
    }
}

/// Connects the TUN devices, and applies the rules to each packet.
pub(super) struct Switch {
    devices: BTreeMap<Ipv4Addr, TunDevice>,
    number: fn(Ipv4Addr) -> u64,
    rules: Mutex<Rules>,
    delay_permits: Arc<Semaphore>,
    wan: Mutex<Wan>,
    /// Signals that a packet has entered `wan`.
    queued: Notify,
    packets: AtomicU64,
    lost: AtomicU64,
}

struct Rules {
    in_force: Vec<Rule>,
    rng: Rng,
}

impl Switch {
    /// Starts forwarding packets. `number` maps an address to the node number that rules use.
    pub(super) fn start(
        devices: BTreeMap<Ipv4Addr, TunDevice>,
        number: fn(Ipv4Addr) -> u64,
        rng: Rng,
    ) -> Arc<Switch> {
        let rules = Mutex::new(Rules { in_force: Vec::new(), rng });
        let delay_permits = Arc::new(Semaphore::new(MAX_DELAYED_PACKETS));
        let switch = Arc::new(Switch {
            devices,
            number,
            rules,
            delay_permits,
            wan: Mutex::default(),
            queued: Notify::new(),
            packets: AtomicU64::new(0),
            lost: AtomicU64::new(0),
        });
        for &from in switch.devices.keys() {
            tokio::spawn(switch.clone().forward(from));
        }
        tokio::spawn(switch.clone().drain_wan());
        switch
    }

    /// Replaces all rules.
    pub(super) fn set(&self, rules: Vec<Rule>) {
        self.rules.lock().in_force = rules;
    }

    /// Returns the number of packets received, and the number that a rule or a full queue dropped.
    pub(super) fn packets(&self) -> (u64, u64) {
        let lost = self.lost.load(Ordering::Relaxed) + self.wan.lock().dropped;
        (self.packets.load(Ordering::Relaxed), lost)
    }

    /// Delivers the packets of slow links. One task delivers all of them, which preserves their
    /// order.
    async fn drain_wan(self: Arc<Self>) {
        loop {
            let arrived = self.wan.lock().receive(Instant::now());
            if let Some(packet) = arrived {
                let to = destination(&packet).expect("`carry` has checked the header");
                self.devices[&to].send(&packet);
                continue;
            }
            let due = self.wan.lock().next_due();
            match due {
                // Poll the model again after the timeout, or when a new packet is queued.
                Some(due) => timeout_at(due, self.queued.notified()).await.unwrap_or(()),
                None => self.queued.notified().await,
            }
        }
    }

    async fn forward(self: Arc<Self>, from: Ipv4Addr) {
        let mut buffer = [0; PACKET_BYTES];
        while let Ok(length) = self.devices[&from].receive(&mut buffer).await {
            let packet = &buffer[..length];
            let Some(to) = destination(packet).filter(|to| self.devices.contains_key(to)) else {
                continue;
            };
            let sender = (self.number)(from);
            let receiver = (self.number)(to);
            let arrivals = self.rules.lock().arrivals(sender, receiver);
            let slow = self.rules.lock().slow_link(sender, receiver);
            self.packets.fetch_add(1, Ordering::Relaxed);
            self.lost.fetch_add(u64::from(arrivals.is_empty()), Ordering::Relaxed);
            for delay in arrivals {
                match slow {
                    Some(link) => {
                        self.wan.lock().send(
                            Instant::now(),
                            link,
                            (sender, receiver),
                            delay,
                            packet,
                        );
                        self.queued.notify_one();
                    }
                    None => self.deliver(to, packet, delay),
                }
            }
        }
    }

    fn deliver(self: &Arc<Self>, to: Ipv4Addr, packet: &[u8], delay: Duration) {
        if delay.is_zero() {
            return self.devices[&to].send(packet);
        }
        let Ok(permit) = self.delay_permits.clone().try_acquire_owned() else { return };
        let switch = self.clone();
        let packet = packet.to_vec();
        tokio::spawn(async move {
            sleep(delay).await;
            switch.devices[&to].send(&packet);
            drop(permit);
        });
    }
}

impl Rules {
    /// Returns the first slow link that a rule puts between two nodes.
    fn slow_link(&self, from: u64, to: u64) -> Option<SlowLink> {
        self.in_force.iter().find_map(|rule| match rule.effect {
            Effect::Slow(link) if rule.from.contains(&from) && rule.to.contains(&to) => Some(link),
            _ => None,
        })
    }

    /// Returns the delay of each copy of a packet. The list is empty if the packet is dropped.
    fn arrivals(&mut self, from: u64, to: u64) -> Vec<Duration> {
        let mut arrivals = vec![Duration::ZERO];
        for rule in &self.in_force {
            if !rule.from.contains(&from) || !rule.to.contains(&to) {
                continue;
            }
            let (delay, jitter, lost, duplicated) = match rule.effect {
                Effect::Cut => return Vec::new(),
                Effect::Slow(_) => continue,
                Effect::Unreliable { delay, jitter, lost, duplicated } => {
                    (delay, jitter, lost, duplicated)
                }
            };
            if self.rng.per_mille(duplicated) {
                arrivals.push(arrivals[0]);
            }
            arrivals.retain(|_| !self.rng.per_mille(lost));
            for arrival in &mut arrivals {
                *arrival += delay + self.rng.millis(0..=jitter.as_millis() as u64);
            }
            if arrivals.is_empty() {
                break;
            }
        }
        arrivals
    }
}

/// Returns the destination of an IPv4 packet (RFC 791 section 3.1), or `None` for other packets.
fn destination(packet: &[u8]) -> Option<Ipv4Addr> {
    let address: [u8; 4] = packet.get(16..20)?.try_into().ok()?;
    (packet[0] >> 4 == 4).then(|| address.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules(in_force: Vec<Rule>) -> Rules {
        Rules { in_force, rng: Rng::new(3) }
    }

    fn rule(from: u64, to: u64, effect: Effect) -> Rule {
        Rule { from: vec![from], to: vec![to], effect }
    }

    #[test]
    fn a_cut_is_of_one_direction_and_beats_every_other_rule() {
        let delay = Duration::from_millis(5);
        let poor = Effect::Unreliable { delay, jitter: Duration::ZERO, lost: 0, duplicated: 0 };
        let mut rules = rules(vec![rule(1, 2, poor), rule(1, 2, Effect::Cut), rule(2, 1, poor)]);
        assert_eq!(rules.arrivals(1, 2), []);
        assert_eq!(rules.arrivals(2, 1), [delay]);
        assert_eq!(rules.arrivals(1, 3), [Duration::ZERO]);
    }

    #[test]
    fn a_poor_link_loses_repeats_and_delays_as_often_as_it_says() {
        let delay = Duration::from_millis(10);
        let jitter = Duration::from_millis(5);
        let mut rules = rules(vec![rule(
            1,
            2,
            Effect::Unreliable { delay, jitter, lost: 200, duplicated: 100 },
        )]);
        let all: Vec<_> = (0..10_000).map(|_| rules.arrivals(1, 2)).collect();
        let count = |n| all.iter().filter(|arrivals| arrivals.len() == n).count();
        assert!((1_700..2_100).contains(&count(0)), "{}", count(0));
        assert!((500..800).contains(&count(2)), "{}", count(2));
        assert!(all.iter().flatten().all(|late| (delay..=delay + jitter).contains(late)));
    }

    #[test]
    fn only_whole_ipv4_headers_have_a_destination() {
        let mut packet = [0; 20];
        packet[0] = 0x45;
        packet[16..].copy_from_slice(&[10, 78, 0, 3]);
        assert_eq!(destination(&packet), Some(Ipv4Addr::new(10, 78, 0, 3)));
        assert_eq!(destination(&packet[..19]), None);
        packet[0] = 0x60;
        assert_eq!(destination(&packet), None);
        assert_eq!(destination(&[]), None);
    }
}
