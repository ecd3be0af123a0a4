//! Time, size and count limits of a replica. Nodes with different values interoperate.

use precinto_protocol::limits::MAX_BLOCK_BYTES;

/// Milliseconds between two [`crate::Input::Tick`]s, from a monotonic source.
pub const TICK_MS: u64 = 50;

/// A slow link can delay an election, a leader's step-down or the failure of a read round by at
/// most this many ticks (30 s). A limit is needed because a node whose Raft thread hangs can still
/// send bulk data, and then looks like a working node on a slow link.
pub const SLOW_LINK_TICKS: u64 = 30_000 / TICK_MS;

/// Maximum bytes of entries in one append message. A larger entry is sent alone. With this limit, a
/// lost message is cheap to resend, and a heartbeat behind it does not wait long.
pub const MAX_APPEND_BYTES: u64 = 256 * 1024;

/// Maximum append messages in flight to one follower. Together they fit the network's send queue.
/// If that queue overflowed, the leader would have to send them all again.
pub const MAX_APPENDS_IN_FLIGHT: usize = 64;

/// Uncommitted bytes a leader holds before it stops proposing.
pub const MAX_UNCOMMITTED_BYTES: usize = 16 * 1024 * 1024;

/// Maximum bytes of committed entries taken from raft-rs in one `Ready`.
pub const MAX_COMMITTED_BYTES_PER_READY: u64 = 4 * 1024 * 1024;

/// Maximum bytes of an encoded message: a snapshot manifest and its envelope. An append message is
/// smaller, with one block or with several entries (see [`MAX_APPEND_BYTES`]).
pub const MAX_MESSAGE_BYTES: usize = MAX_MANIFEST_BYTES + 64 * 1024;

/// Maximum bytes of a snapshot manifest. It covers the largest snapshot that storage creates
/// (`core` compares the two limits).
pub const MAX_MANIFEST_BYTES: usize = 3 * MAX_BLOCK_BYTES;

/// Maximum transactions waiting for a block. Further submissions are returned as busy. At the
/// target rate of 6,000 per second, the queue holds about three seconds of transactions.
pub const MAX_QUEUED_TRANSACTIONS: usize = 16_384;

/// Maximum bytes of transactions waiting for a block.
pub const MAX_QUEUED_BYTES: usize = 32 * 1024 * 1024;

/// Maximum bytes of a transaction. It is enough for the largest statement with a full set of
/// endorsements, and small enough that several transactions fit in a batch.
pub const MAX_TRANSACTION_BYTES: usize = 128 * 1024;

/// Bytes of transactions in a full batch. A full batch is proposed even while others are in flight,
/// and no transaction is added beyond this size. Larger blocks were no faster, and were slower to
/// resend.
pub const BATCH_BYTES: usize = 256 * 1024;

/// The leader holds back a partial batch while it is still executing the previous block, but for at
/// most this many milliseconds.
pub const MAX_BATCH_WAIT_MS: u64 = 250;

/// Once this many bytes are uncommitted, the leader holds back even a full batch. The amount is
/// enough to keep disks and links busy concurrently.
pub const MAX_BYTES_IN_FLIGHT: usize = 8 * BATCH_BYTES;

/// While a block is in flight, the leader waits at least this many milliseconds before it proposes
/// a partial batch. On a local network, the block in flight is committed before this time ends.
/// Partial batches are therefore not pipelined there, and blocks stay large.
pub const PIPELINE_GAP_MS: u64 = 12;

/// Milliseconds added to [`PIPELINE_GAP_MS`] for each block in flight. With a round trip of 200 ms,
/// at most 8 partial batches are then in flight.
pub const PIPELINE_GAP_PER_BLOCK_MS: u64 = 2;

/// The leader stops proposing blocks once its log has this many unapplied entries. The ledger
/// therefore advances no faster than its leader executes.
pub const MAX_UNAPPLIED_ENTRIES: u64 = 32;

/// Maximum entries by which a learner may lag when it is promoted to voter. This allows for the
/// entries that are in flight to it at any moment.
pub const PROMOTE_WITHIN_ENTRIES: u64 = 32;

/// Milliseconds without a block after which the leader proposes an empty one, so that ledger time
/// advances.
pub const EMPTY_BLOCK_AFTER_MS: u64 = 60_000;

/// Maximum bytes of committed entries that are delivered to the apply thread and not yet applied.
/// Further entries are read from the log when the window has space.
pub const APPLY_WINDOW_BYTES: usize = 16 * 1024 * 1024;

/// Bytes of recent entries that stay in memory after they are persisted, because followers and the
/// apply thread will need them soon.
pub const TAIL_BYTES: usize = 16 * 1024 * 1024;

/// Bytes added to each entry's payload size when it is counted against [`TAIL_BYTES`] or
/// [`APPLY_WINDOW_BYTES`]. This bounds the number of empty entries.
pub const ENTRY_OVERHEAD_BYTES: usize = 64;

/// Entries retained below the synced ledger height, so that a follower that was briefly offline
/// needs no snapshot.
pub const MARGIN_ENTRIES: u64 = 4_096;

/// Maximum bytes of entries retained below the synced ledger height: about a minute of transactions
/// at the highest rate. Without this bound, large blocks would fill gigabytes.
pub const MARGIN_BYTES: u64 = 128 * 1024 * 1024;

/// Maximum pending reads in total. Further reads are reported as not ready.
pub const MAX_READS: usize = 16_384;

/// Maximum read rounds in flight. A round is a group of linearizable reads that share one read
/// index request. Later reads wait for the next round.
pub const MAX_READ_ROUNDS: usize = 8;

/// A leader with this many pending reads stops accepting forwarded reads.
pub const MAX_FORWARDED_READS: usize = 1_024;

/// The multiple of [`MARGIN_BYTES`] that is retained while a follower catches up from a snapshot.
/// It covers the entries that are written while the follower downloads gigabytes.
pub const CATCH_UP_MARGINS: u64 = 8;

/// After a follower is offered a snapshot, the log retains the entries after that snapshot for this
/// many ticks (one hour).
pub const CATCH_UP_TICKS: u64 = 72_000;

/// After a follower has downloaded a snapshot, the log retains the entries after that snapshot for
/// at most this many ticks (15 minutes). In this time the follower verifies and installs the
/// snapshot.
pub const INSTALL_TICKS: u64 = 18_000;

/// Maximum amount by which a peer's term may exceed this node's term. An election takes about a
/// second, so this many elections would take over a century. A larger jump is invalid and would
/// risk an overflow.
pub const MAX_TERM_JUMP: u64 = 1 << 32;

/// An upper bound that no real Raft index reaches. Arithmetic on smaller indices cannot overflow.
pub const MAX_INDEX: u64 = 1 << 62;
