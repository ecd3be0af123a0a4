//! Links on which heartbeats wait behind bulk data, with the default timing.

use std::collections::VecDeque;

use precinto_consensus::{
    Alarm, Input, RaftRole, Timing, Traffic,
    settings::{MAX_TRANSACTION_BYTES, SLOW_LINK_TICKS},
};
use precinto_protocol::identity::NodeId;
use raft::eraftpb::MessageType;

use crate::cluster::{Cluster, Packet, Route};

/// The default election timeout, in ticks.
const ELECTION: u64 = 20;

/// Bytes that 2 Mbit/s carry in a tick.
const BYTES_PER_TICK: usize = 12_500;

/// Returns three voters with a settled leader, the leader, and the followers.
fn elected() -> (Cluster, NodeId, Vec<NodeId>) {
    let mut cluster = Cluster::new(&[1, 2, 3], &[]);
    for node in &mut cluster.nodes {
        node.timing = Timing::default();
        node.restart();
    }
    (0..10 * ELECTION).for_each(|_| cluster.tick_all());
    let leader = cluster.leader().expect("a leader is elected");
    let followers = cluster.ids().into_iter().filter(|id| *id != leader).collect();
    (cluster, leader, followers)
}

fn bulk_from(peers: &[NodeId]) -> Input {
    Input::Traffic(Traffic { received: peers.iter().copied().collect(), ..Traffic::default() })
}

fn sent_by(from: NodeId) -> Route {
    Route { kind: None, from: Some(from), to: None }
}

/// Whether every node still regards `leader` as the leader. Even a pre-vote makes this false.
fn all_follow(cluster: &Cluster, leader: NodeId) -> bool {
    cluster.nodes.iter().all(|node| node.status().leader == Some(leader))
}

/// Returns the number of ticks until one of `followers` campaigns. Calls `before` before every
/// tick.
fn ticks_until_campaign(
    cluster: &mut Cluster,
    followers: &[NodeId],
    before: impl Fn(&mut Cluster),
) -> u64 {
    let leader = cluster.node(followers[0]).status().leader;
    let campaigned = (1..=2 * SLOW_LINK_TICKS).find(|_| {
        before(cluster);
        cluster.tick_all();
        followers.iter().any(|id| cluster.node(*id).status().leader != leader)
    });
    campaigned.expect("a follower campaigns")
}

/// Sends 1.25 MiB of transactions to two followers through the leader's uplink of 2 Mbit/s, which
/// stalls for two seconds on the way. Returns whether the leader stayed.
fn leader_survives_a_transfer(reports_traffic: bool) -> bool {
    let (mut cluster, leader, followers) = elected();
    cluster.delayed.push(sent_by(leader));
    for letter in b'a'..b'k' {
        cluster.feed(leader, Input::Submit(vec![letter; MAX_TRANSACTION_BYTES]));
    }
    let mut queues: [VecDeque<Packet>; 2] = Default::default();
    let mut carried = [0; 2];
    for tick in 0..30 * ELECTION {
        let sent = std::mem::take(&mut cluster.late);
        for ((&to, queue), carried) in followers.iter().zip(&mut queues).zip(&mut carried) {
            queue.extend(sent.iter().filter(|packet| packet.to == to).cloned());
            if (3 * ELECTION..5 * ELECTION).contains(&tick) {
                continue;
            }
            *carried += BYTES_PER_TICK / 2;
            while let Some(packet) = queue.pop_front_if(|packet| packet.bytes.len() <= *carried) {
                *carried -= packet.bytes.len();
                cluster.packets.push_back(packet);
            }
            if queue.is_empty() {
                *carried = 0;
            } else if reports_traffic {
                cluster.feed(to, bulk_from(&[leader]));
            }
        }
        cluster.tick_all();
        if !all_follow(&cluster, leader) {
            return false;
        }
    }
    assert!(cluster.nodes.iter().all(|node| node.transactions().len() == 10));
    true
}

#[test]
fn a_slow_transfer_from_the_leader_causes_no_election() {
    assert!(leader_survives_a_transfer(true));
    assert!(!leader_survives_a_transfer(false), "the transfer is slow enough to matter");
}

#[test]
fn a_leader_stays_while_responses_wait_behind_its_followers_bulk_data() {
    let (mut cluster, leader, followers) = elected();
    cluster.delayed.extend(followers.iter().map(|id| sent_by(*id)));
    cluster.feed(leader, Input::Submit(b"late".to_vec()));
    cluster.feed(leader, Input::Read(1));
    for _ in 0..15 * ELECTION {
        cluster.feed(leader, bulk_from(&followers));
        cluster.tick_all();
        assert!(all_follow(&cluster, leader));
    }
    assert!(cluster.node(leader).reads.is_empty(), "traffic neither confirms nor fails a read");
    assert!(cluster.node(followers[0]).replica().has_slow_link(), "the leader reports the delay");
    cluster.deliver_late(false);
    cluster.settle();
    assert_eq!(cluster.node(leader).transactions(), ["late"]);
    assert!(cluster.node(leader).reads[0].is_ready);
}

#[test]
fn a_block_in_transit_is_not_taken_for_a_refused_one() {
    let (mut cluster, leader, followers) = elected();
    cluster.delayed.push(sent_by(leader));
    cluster.feed(leader, Input::Submit(b"slow".to_vec()));
    for _ in 0..15 * ELECTION {
        followers.iter().for_each(|id| cluster.feed(*id, bulk_from(&[leader])));
        cluster.tick_all();
        assert!(all_follow(&cluster, leader));
    }
    cluster.deliver_late(false);
    cluster.settle();
    assert_eq!(cluster.node(leader).transactions(), ["slow"]);
}

#[test]
fn a_hung_leader_with_a_busy_network_is_replaced_within_the_bound() {
    let (mut cluster, leader, followers) = elected();
    cluster.crash(leader);
    let busy = |cluster: &mut Cluster| {
        followers.iter().for_each(|id| cluster.feed(*id, bulk_from(&[leader])));
    };
    let ticks = ticks_until_campaign(&mut cluster, &followers, busy);
    assert!((SLOW_LINK_TICKS..=SLOW_LINK_TICKS + 2 * ELECTION).contains(&ticks), "{ticks}");
    for _ in 0..6 * ELECTION {
        busy(&mut cluster);
        cluster.tick_all();
    }
    assert!(cluster.leader().is_some());
}

#[test]
fn a_leader_that_dies_under_load_is_replaced_as_the_timing_says() {
    let (mut cluster, leader, followers) = elected();
    for _ in 0..ELECTION {
        followers.iter().for_each(|id| cluster.feed(*id, bulk_from(&[leader])));
        cluster.tick_all();
    }
    cluster.crash(leader);
    let ticks = ticks_until_campaign(&mut cluster, &followers, |_| {});
    assert!((ELECTION - 2..2 * ELECTION).contains(&ticks), "{ticks}");
}

#[test]
fn traffic_between_followers_delays_an_election_briefly_unless_the_connection_closed() {
    for (closed, expected) in [(false, 4 * ELECTION..6 * ELECTION), (true, 1..2 * ELECTION)] {
        let (mut cluster, leader, followers) = elected();
        cluster.crash(leader);
        if closed {
            followers.iter().for_each(|id| cluster.feed(*id, Input::Unreachable(leader)));
        }
        let ticks = ticks_until_campaign(&mut cluster, &followers, |cluster| {
            cluster.feed(followers[0], bulk_from(&followers[1..]));
            cluster.feed(followers[1], bulk_from(&followers[..1]));
        });
        assert!(expected.contains(&ticks), "{ticks}");
    }
}

#[test]
fn a_leader_whose_blocks_are_refused_steps_down_despite_traffic() {
    let (mut cluster, leader, followers) = elected();
    cluster.forger = Some(leader);
    cluster.feed(leader, Input::Submit(b"refused".to_vec()));
    for _ in 0..7 * ELECTION {
        cluster.feed(leader, bulk_from(&followers));
        followers.iter().for_each(|id| cluster.feed(*id, bulk_from(&[leader])));
        cluster.tick_all();
    }
    let node = cluster.node(leader);
    assert!(node.alarms.iter().any(|alarm| matches!(alarm, Alarm::Stalled { .. })));
    assert_ne!(node.status().role, RaftRole::Leader);
}

#[test]
fn a_large_probe_is_repeated_once_per_election_timeout_not_per_heartbeat() {
    let (mut cluster, leader, followers) = elected();
    cluster.feed(leader, Input::Unreachable(followers[0]));
    let kind = Some(MessageType::MsgAppend);
    let to = Some(followers[0]);
    cluster.delayed.push(Route { kind, from: None, to });
    (0..4).for_each(|_| cluster.tick_all());
    cluster.feed(leader, Input::Submit(vec![b'a'; MAX_TRANSACTION_BYTES]));
    (0..ELECTION * 3 / 2).for_each(|_| cluster.tick_all());
    let probes = cluster.late.iter().filter(|packet| packet.bytes.len() > MAX_TRANSACTION_BYTES);
    assert_eq!(probes.count(), 2);
}

#[test]
fn timings_are_checked() {
    assert_eq!(Timing::from_millis(100, 1_000), Ok(Timing::default()));
    assert!(Timing::from_millis(50, 250).is_ok() && Timing::from_millis(6_000, 30_000).is_ok());
    let invalid = [(0, 1_000), (75, 1_000), (100, 1_010), (100, 450), (100, 30_050), (100, 0)];
    for (heartbeat_ms, election_timeout_ms) in invalid {
        let error = Timing::from_millis(heartbeat_ms, election_timeout_ms).unwrap_err().to_string();
        assert!(error.contains("multiples of 50 ms") && error.contains("30000 ms"), "{error}");
    }
}
