//! Linearizable reads. Queued reads are grouped into a *round*, which shares one read index
//! request.

use std::collections::{BTreeMap, VecDeque};

use precinto_protocol::identity::NodeId;
use raft::StateRole;

use crate::{
    io::ReadOutcome,
    log::LogStore,
    mutated::mutated,
    replica::Replica,
    settings::{MAX_READ_ROUNDS, MAX_READS, SLOW_LINK_TICKS},
    wire::READ_CONTEXT_BYTES,
};

/// Builds the context that identifies a read round. It must be unique across nodes and restarts,
/// because the leader answers a known context with the index that it recorded earlier.
fn context(node: NodeId, seed: u64, round: u64) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(READ_CONTEXT_BYTES);
    for part in [node, seed, round] {
        bytes.extend(part.to_be_bytes());
    }
    bytes
}

/// Returns whether `node` created this context.
pub(crate) fn is_context_of(context: &[u8], node: NodeId) -> bool {
    context.starts_with(&node.to_be_bytes())
}

/// The last read round is remembered for this many runs (process starts) of each peer. A message
/// cannot stay in transit across this many restarts of its sender.
const REMEMBERED_RUNS: usize = 16;

/// The last read round that each peer has forwarded, for each run of the peer's process.
///
/// raft-rs matches a heartbeat response to a pending read only by its context. Once that read is
/// confirmed, raft-rs also releases all reads queued before it. A duplicated request would
/// therefore let an old response confirm a newer read (etcd-io/etcd#20418), so a leader accepts
/// each context only once.
#[derive(Default)]
pub(crate) struct ForwardedRounds(BTreeMap<NodeId, VecDeque<PeerRun>>);

/// One run of a peer's process, identified by its random seed.
struct PeerRun {
    seed: [u8; 8],
    last_round: u64,
}

impl ForwardedRounds {
    /// Records a context. Returns false if the peer has sent this round, or a later one, before.
    pub(crate) fn record_if_new(&mut self, peer: NodeId, context: &[u8]) -> bool {
        let [_, seed, round] = context.as_chunks().0 else { return false };
        let round = u64::from_be_bytes(*round);
        let runs = self.0.entry(peer).or_default();
        if let Some(run) = runs.iter_mut().find(|run| run.seed == *seed) {
            let is_new = round > run.last_round;
            run.last_round = run.last_round.max(round);
            return is_new;
        }
        runs.truncate(REMEMBERED_RUNS - 1);
        runs.push_front(PeerRun { seed: *seed, last_round: round });
        true
    }
}

struct Round {
    context: Vec<u8>,
    reads: Vec<u64>,
    start_tick: u64,
}

/// Pending reads. Each is queued, then sent in a round, and then waits for its index to be applied.
pub(crate) struct Reads {
    node: NodeId,
    seed: u64,
    rounds_begun: u64,
    pending_count: usize,
    queued: Vec<u64>,
    /// The rounds that await their read index, oldest first.
    rounds: VecDeque<Round>,
    /// The read index and the read ids of each round that waits for its index to be applied.
    confirmed_rounds: Vec<(u64, Vec<u64>)>,
}

impl Reads {
    pub(crate) fn new(node: NodeId, seed: u64) -> Reads {
        Reads {
            node,
            seed,
            rounds_begun: 0,
            pending_count: 0,
            queued: Vec::new(),
            rounds: VecDeque::new(),
            confirmed_rounds: Vec::new(),
        }
    }

    /// Queues a read. Returns false if too many reads are pending.
    pub(crate) fn push(&mut self, read: u64) -> bool {
        let has_capacity = self.pending_count < MAX_READS;
        if has_capacity {
            self.pending_count += 1;
            self.queued.push(read);
        }
        has_capacity
    }

    fn begin_round(&mut self, tick: u64) -> Option<Vec<u8>> {
        if self.queued.is_empty() || self.rounds.len() == MAX_READ_ROUNDS {
            return None;
        }
        self.rounds_begun += 1;
        let context = context(self.node, self.seed, self.rounds_begun);
        let reads = std::mem::take(&mut self.queued);
        self.rounds.push_back(Round { context: context.clone(), reads, start_tick: tick });
        Some(context)
    }

    /// Records that the leader confirmed `index` as the read index of this round. A reply for a
    /// round that has already failed is ignored.
    pub(crate) fn confirm(&mut self, context: &[u8], index: u64) {
        if let Some(position) = self.rounds.iter().position(|round| round.context == context) {
            let round =
                self.rounds.remove(position).expect("the position was just found in `rounds`");
            self.confirmed_rounds.push((index, round.reads));
        }
    }

    fn take_ready(&mut self, applied: u64) -> Vec<u64> {
        let ready = self.confirmed_rounds.extract_if(.., |(index, _)| *index <= applied);
        let reads: Vec<u64> = ready.flat_map(|(_, reads)| reads).collect();
        self.pending_count -= reads.len();
        reads
    }

    fn take_queued(&mut self) -> Vec<u64> {
        self.pending_count -= self.queued.len();
        std::mem::take(&mut self.queued)
    }

    /// Removes the rounds that began at or before `tick`, and returns their reads.
    fn take_rounds_up_to(&mut self, tick: u64) -> Vec<u64> {
        let round_count = self.rounds.iter().take_while(|round| round.start_tick <= tick).count();
        let reads: Vec<u64> =
            self.rounds.drain(..round_count).flat_map(|round| round.reads).collect();
        self.pending_count -= reads.len();
        reads
    }
}

impl<L: LogStore> Replica<L> {
    pub(crate) fn read(&mut self, read: u64) {
        if !self.reads.push(read) {
            self.complete_reads(vec![read], false);
        }
    }

    /// Begins a round for the queued reads. Fails them instead if raft-rs would silently drop the
    /// request: this node is a leader that has not committed in its term, or it knows no leader.
    pub(crate) fn request_read_index(&mut self) {
        let raft = &self.raw_node.raft;
        let can_request = match raft.state {
            StateRole::Leader => raft.commit_to_current_term(),
            StateRole::Follower => raft.leader_id != raft::INVALID_ID,
            StateRole::Candidate | StateRole::PreCandidate => false,
        };
        if !can_request {
            let reads = self.reads.take_queued();
            self.complete_reads(reads, false);
        } else if let Some(context) = self.reads.begin_round(self.ticks) {
            let skips_quorum = mutated("leader-reads-alone") && raft.state == StateRole::Leader;
            if skips_quorum || mutated("read-without-quorum") {
                self.reads.confirm(&context, raft.raft_log.committed);
            }
            self.raw_node.read_index(context);
        }
    }

    /// Completes the reads whose read index has been applied.
    pub(crate) fn finish_reads(&mut self) {
        let skips_apply_wait = mutated("read-before-applied");
        let reads =
            self.reads.take_ready(if skips_apply_wait { u64::MAX } else { self.applied.index });
        self.complete_reads(reads, true);
    }

    /// Fails the rounds that have timed out without a reply.
    pub(crate) fn expire_reads(&mut self) {
        let extra_ticks = if self.has_slow_link() { SLOW_LINK_TICKS } else { 0 };
        if let Some(tick) = self.ticks.checked_sub(self.timing.read_timeout_ticks() + extra_ticks) {
            let reads = self.reads.take_rounds_up_to(tick);
            self.complete_reads(reads, false);
        }
    }

    /// Fails all rounds, because the node that they were sent to might no longer be the leader.
    pub(crate) fn fail_read_rounds(&mut self) {
        let reads = self.reads.take_rounds_up_to(self.ticks);
        self.complete_reads(reads, false);
    }

    /// Outputs the outcome of each read. If `is_ready` is false, the reads have failed, and the
    /// caller must request them again.
    fn complete_reads(&mut self, reads: Vec<u64>, is_ready: bool) {
        self.output
            .reads
            .extend(reads.into_iter().map(|read_id| ReadOutcome { read_id, is_ready }));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_share_rounds_and_wait_for_execution() {
        let mut reads = Reads::new(1, 7);
        assert!(reads.push(10) && reads.push(11));
        let first = reads.begin_round(0).expect("reads are queued");
        assert!(is_context_of(&first, 1) && !is_context_of(&first, 2));
        assert!(reads.begin_round(0).is_none());
        assert!(reads.push(12));
        let second = reads.begin_round(5).expect("reads are queued");
        assert_ne!(first, second);
        reads.confirm(&first, 4);
        reads.confirm(&first, 4);
        assert!(reads.take_ready(3).is_empty());
        assert_eq!(reads.take_ready(4), [10, 11]);
        assert!(reads.take_rounds_up_to(4).is_empty());
        assert_eq!(reads.take_rounds_up_to(5), [12]);
        assert_eq!(reads.pending_count, 0);
    }

    #[test]
    fn rounds_and_reads_are_bounded() {
        let mut reads = Reads::new(1, 7);
        for read in 0..MAX_READ_ROUNDS as u64 {
            assert!(reads.push(read));
            assert!(reads.begin_round(0).is_some());
        }
        for read in reads.pending_count..MAX_READS {
            assert!(reads.push(read as u64));
        }
        assert!(reads.begin_round(0).is_none());
        assert!(!reads.push(0));
    }
}
