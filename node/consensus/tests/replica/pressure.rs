//! Large transactions, full queues, slow execution.

use precinto_consensus::{
    Input, ReturnReason,
    settings::{
        APPLY_WINDOW_BYTES, MAX_QUEUED_BYTES, MAX_QUEUED_TRANSACTIONS, MAX_TRANSACTION_BYTES,
        MAX_UNAPPLIED_ENTRIES,
    },
};

use crate::cluster::{Cluster, Route};

fn led_by_1() -> Cluster {
    let mut cluster = Cluster::new(&[1, 2, 3], &[]);
    while cluster.leader().is_none() {
        cluster.tick(1);
        cluster.settle();
    }
    cluster
}

fn transaction(n: usize, bytes: usize) -> Vec<u8> {
    let number = n.to_string().into_bytes();
    [vec![b'0'; bytes - number.len()], number].concat()
}

fn submit(cluster: &mut Cluster, count: usize, bytes: usize) {
    for n in 0..count {
        cluster.feed(1, Input::Submit(transaction(n, bytes)));
    }
}

#[test]
fn large_transactions_keep_their_order_and_a_slow_ledger_holds_a_window_only() {
    let mut cluster = led_by_1();
    cluster.node(3).hold_apply = true;
    let count = 3 * APPLY_WINDOW_BYTES / 2 / MAX_TRANSACTION_BYTES;
    submit(&mut cluster, count, MAX_TRANSACTION_BYTES);
    cluster.settle();
    assert_eq!(cluster.node(2).transactions().len(), count);
    let waiting = cluster.node(3).bytes_to_apply();
    assert!(APPLY_WINDOW_BYTES / 2 < waiting && waiting <= APPLY_WINDOW_BYTES, "{waiting}");
    cluster.node(3).hold_apply = false;
    cluster.settle();
    let executed = cluster.node(3).transactions();
    assert!(executed.iter().enumerate().all(|(n, text)| text.parse() == Ok(n)));
    assert_eq!(executed.len(), count);
    assert!(cluster.nodes.iter().all(|node| node.alarms.is_empty()));
}

#[test]
fn a_full_queue_is_busy() {
    for bytes in [20, MAX_TRANSACTION_BYTES] {
        let mut cluster = led_by_1();
        // Nothing is committed: a bounded number of blocks goes out, the rest queues up.
        cluster.isolate(1);
        while cluster.node(1).returned.is_empty() {
            submit(&mut cluster, 1, bytes);
        }
        assert_eq!(cluster.node(1).returned[0].reason, ReturnReason::Busy);
        let status = cluster.node(1).status();
        let full = status.queued_transactions == MAX_QUEUED_TRANSACTIONS
            || status.queued_bytes + bytes > MAX_QUEUED_BYTES;
        assert!(full && status.queued_bytes <= MAX_QUEUED_BYTES);
    }
}

#[test]
fn an_oversized_transaction_is_refused() {
    let mut cluster = led_by_1();
    submit(&mut cluster, 1, MAX_TRANSACTION_BYTES + 1);
    assert_eq!(cluster.node(1).returned[0].reason, ReturnReason::TooLarge);
}

/// Returns a cluster in which the leader's messages stay in transit.
fn with_distant_followers() -> Cluster {
    let mut cluster = led_by_1();
    cluster.delayed.push(Route { kind: None, from: Some(1), to: None });
    cluster
}

/// Submits a small transaction after `pause_ms`, and returns the number of transactions that wait
/// for a block.
fn queued_after(cluster: &mut Cluster, pause_ms: u64) -> usize {
    cluster.node(1).now_ms += pause_ms;
    submit(cluster, 1, 20);
    cluster.settle();
    cluster.node(1).status().queued_transactions
}

#[test]
fn a_partial_block_does_not_wait_for_the_round_trip_of_the_last() {
    let mut cluster = with_distant_followers();
    let queued = [50, 50, 50, 50, 5, 5, 15].map(|ms| queued_after(&mut cluster, ms));
    assert_eq!(queued, [0, 0, 0, 0, 1, 2, 0], "transactions in quick succession share a block");
    cluster.set_clocks();
    cluster.deliver_late(false);
    cluster.settle();
    assert!(cluster.nodes.iter().all(|node| node.transactions().len() == 7));
}

#[test]
fn a_partial_block_waits_for_execution_and_for_a_full_link() {
    let mut executing = led_by_1();
    executing.node(1).hold_apply = true;
    assert_eq!(queued_after(&mut executing, 50), 0);
    executing.delayed.push(Route { kind: None, from: Some(1), to: None });
    assert_eq!([50, 250, 50].map(|ms| queued_after(&mut executing, ms)), [1, 0, 1]);

    let mut sending = with_distant_followers();
    submit(&mut sending, 3, MAX_TRANSACTION_BYTES);
    assert_eq!(queued_after(&mut sending, 50), 1);
}

#[test]
fn blocks_in_flight_are_bounded() {
    let mut cluster = with_distant_followers();
    let proposed = (0..100).take_while(|_| queued_after(&mut cluster, 100) == 0).count();
    assert_eq!(proposed as u64, MAX_UNAPPLIED_ENTRIES);
}
