//! Simulated links between nodes: each node has its own network namespace, and this process
//! forwards all packets.
//!
//! Each namespace has one TUN device, which this process reads and writes. That device is the
//! node's only route to other nodes and to clients. This module decides what happens to each
//! packet, for each direction of each pair. The tests therefore also run on kernels without
//! `netem`, and in containers that may not load it.

mod switch;
mod tun;
mod wan;

use std::{
    collections::BTreeMap,
    ffi::OsString,
    io,
    net::Ipv4Addr,
    sync::Arc,
    time::{Duration, Instant},
};

use crate::rng::Rng;
use switch::Switch;
pub use switch::{Effect, Rule};
use tun::{Namespace, TunDevice};
pub use wan::SlowLink;

/// Payload of each packet of [`Links::echo`].
pub const ECHO_BYTES: usize = 1_400;

/// Longest wait for a packet of [`Links::echo`].
const ECHO_WITHIN: Duration = Duration::from_secs(10);

/// Host number of the clients' TUN device, to which no rule applies.
const CLIENTS: u64 = 254;

/// The address of a node in its namespace.
pub fn address(node: u64) -> Ipv4Addr {
    let node = u8::try_from(node).expect("networks of tests are small");
    Ipv4Addr::new(10, 78, 0, node)
}

fn number(address: Ipv4Addr) -> u64 {
    u64::from(address.octets()[3])
}

/// The links of a network.
pub struct Links {
    namespaces: BTreeMap<u64, Namespace>,
    switch: Arc<Switch>,
}

impl Links {
    /// Creates a namespace for each node, and a TUN device for the clients in this process's
    /// namespace.
    ///
    /// # Errors
    /// If the kernel forbids these operations; see [`crate::namespaces`].
    pub fn make(nodes: &[u64], rng: Rng) -> io::Result<Links> {
        let mut namespaces = BTreeMap::new();
        let mut devices = BTreeMap::new();
        for &node in nodes {
            let (namespace, tun) = Namespace::new(address(node))?;
            namespaces.insert(node, namespace);
            devices.insert(address(node), TunDevice::new(tun)?);
        }
        let own = tun::create_device(address(CLIENTS))?;
        devices.insert(address(CLIENTS), TunDevice::new(own)?);
        Ok(Links { namespaces, switch: Switch::start(devices, number, rng) })
    }

    /// Returns the command prefix that runs a program in a node's namespace.
    pub fn command(&self, node: u64) -> Vec<OsString> {
        self.namespaces[&node].command()
    }

    /// Sends UDP packets from one node's namespace to another's, and one byte back. Returns the
    /// elapsed time. Blocks the calling thread, so the switch must run on other threads.
    ///
    /// # Errors
    /// If a packet is lost.
    pub fn echo(&self, from: u64, to: u64, packets: usize) -> io::Result<Duration> {
        let sender = self.namespaces[&from].bind(address(from))?;
        let receiver = self.namespaces[&to].bind(address(to))?;
        for (socket, peer) in [(&sender, &receiver), (&receiver, &sender)] {
            socket.connect(peer.local_addr()?)?;
            socket.set_read_timeout(Some(ECHO_WITHIN))?;
        }
        let began = Instant::now();
        let mut buffer = [0; ECHO_BYTES];
        for _ in 0..packets {
            sender.send(&buffer)?;
        }
        for _ in 0..packets {
            receiver.recv(&mut buffer)?;
        }
        receiver.send(&[0])?;
        sender.recv(&mut buffer)?;
        Ok(began.elapsed())
    }

    /// Returns the number of packets sent, and the number that a rule or a full queue dropped.
    pub fn packets(&self) -> (u64, u64) {
        self.switch.packets()
    }

    /// Replaces all rules. With no rules, the links have no faults.
    pub fn set(&self, rules: Vec<Rule>) {
        self.switch.set(rules);
    }
}
