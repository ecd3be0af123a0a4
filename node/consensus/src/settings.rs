//! Time, size and count limits of a replica. Nodes with different values interoperate.

use precinto_protocol::limits::MAX_BLOCK_BYTES;

/// Milliseconds between two [`crate::Input::Tick`]s, from a monotonic source.
pub const TICK_MS: u64 = 50;

/// Longest time for which a slow link puts off an election, a leader's resignation or the failure
/// of a read round (30 s): a node whose Raft thread hangs may still send bulk data.
pub const SLOW_LINK_TICKS: u64 = 30_000 / TICK_MS;

/// Entries of one append message, in bytes (a larger single entry goes alone): a lost message
/// costs little, and a heartbeat behind it does not wait long.
pub const MAX_APPEND_BYTES: u64 = 256 * 1024;

/// Append messages under way to one follower. Together they fit the network's queue, whose
/// overflow would make the leader send them all again.
pub const MAX_APPENDS_IN_FLIGHT: usize = 64;

/// Uncommitted bytes a leader holds before it stops proposing.
pub const MAX_UNCOMMITTED_BYTES: usize = 16 * 1024 * 1024;

/// Committed entries taken out of raft in one step, in bytes.
pub const MAX_COMMITTED_BYTES_PER_READY: u64 = 4 * 1024 * 1024;

/// An encoded message, in bytes: a snapshot manifest and its envelope. One block is smaller, and so are
/// appends of several entries, see [`MAX_APPEND_BYTES`].
pub const MAX_MESSAGE_BYTES: usize = MAX_MANIFEST_BYTES + 64 * 1024;

/// A snapshot manifest, in bytes: what the largest snapshot has that storage makes (`core` compares them).
pub const MAX_MANIFEST_BYTES: usize = 3 * MAX_BLOCK_BYTES;

/// Transactions waiting for a block. Above it a submission is returned as busy; at the target of
/// 6,000 a second the queue is some three seconds deep.
pub const MAX_QUEUED_TRANSACTIONS: usize = 16_384;

/// Bytes of transactions waiting for a block.
pub const MAX_QUEUED_BYTES: usize = 32 * 1024 * 1024;

/// A transaction, in bytes: the largest statement with a full set of endorsements, and little
/// enough that several fit a batch.
pub const MAX_TRANSACTION_BYTES: usize = 128 * 1024;

/// Bytes of transactions at which a batch is proposed although others are in flight, and above
/// which no further transaction is added to it: larger blocks were not faster, but slower to
/// resend.
pub const BATCH_BYTES: usize = 256 * 1024;

/// Milliseconds after a block for which the leader holds back a partial batch, because it has not executed
/// that block yet.
pub const MAX_FILL_MS: u64 = 250;

/// Bytes proposed and not yet committed, from which a full batch waits: enough to keep disks and links busy at once.
pub const MAX_BYTES_IN_FLIGHT: usize = 8 * BATCH_BYTES;

/// Shortest time between a block in flight and a partial block after it, in milliseconds. A local network commits sooner,
/// so its blocks stay large.
pub const PIPELINE_GAP_MS: u64 = 12;

/// Milliseconds that each block in flight adds to that time: at most 8 partial blocks share a round trip of 200 ms.
pub const PIPELINE_GAP_PER_BLOCK_MS: u64 = 2;

/// Entries between the leader's applied index and the end of its log above which it proposes no
/// block: the ledger advances no faster than its leader executes.
pub const MAX_UNAPPLIED_ENTRIES: u64 = 32;

/// Entries a learner may be behind when it becomes a voter: what is under way to it at any moment.
pub const PROMOTE_WITHIN_ENTRIES: u64 = 32;

/// Milliseconds without a block after which the leader proposes an empty one, so that ledger time
/// advances.
pub const EMPTY_BLOCK_AFTER_MS: u64 = 60_000;

/// Committed entries handed to the apply thread and not yet applied, in bytes; the rest is read
/// from the log again when its turn comes.
pub const APPLY_WINDOW_BYTES: usize = 16 * 1024 * 1024;

/// Recent entries kept in memory although they are on disk, in bytes: what followers and the apply
/// thread are about to ask for.
pub const TAIL_BYTES: usize = 16 * 1024 * 1024;

/// What one entry costs in a window besides its payload, in bytes (a bound on many empty ones).
pub const ENTRY_OVERHEAD_BYTES: usize = 64;

/// Entries kept below the synced ledger height, so that a follower that was away for a short time
/// needs no snapshot.
pub const MARGIN_ENTRIES: u64 = 4_096;

/// Bytes of entries kept there: about a minute of transactions at the highest rate. Without this
/// bound large blocks would fill gigabytes.
pub const MARGIN_BYTES: u64 = 128 * 1024 * 1024;

/// Reads waiting, in all. Above it a read is answered as not ready.
pub const MAX_READS: usize = 16_384;

/// Read rounds under way; later reads wait for the next round and share it.
pub const MAX_READ_ROUNDS: usize = 8;

/// Forwarded reads a leader holds for its followers.
pub const MAX_FORWARDED_READS: usize = 1_024;

/// How many times [`MARGIN_BYTES`] are kept while a follower comes back by a snapshot: what may be written
/// while it fetches gigabytes.
pub const RETURN_MARGINS: u64 = 8;

/// Ticks for which they are kept for one that is offered a snapshot (an hour).
pub const RETURN_TICKS: u64 = 72_000;

/// Ticks for which they are kept once it has the whole snapshot (15 minutes): it checks it and puts it in use.
pub const INSTALL_TICKS: u64 = 18_000;

/// How far a peer's term may lie above ours. An election takes about a second: this many are a
/// lifetime, more is garbage that would bring terms near overflow.
pub const MAX_TERM_JUMP: u64 = 1 << 32;

/// No raft index is ever this large; arithmetic on smaller ones cannot overflow.
pub const MAX_INDEX: u64 = 1 << 62;
