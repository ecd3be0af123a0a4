//! Time, size and count limits of a replica. Nodes with different values interoperate.

use precinto_protocol::limits::MAX_BLOCK_BYTES;

/// Milliseconds between two [`crate::Input::Tick`]s, from a monotonic source.
pub const TICK_MS: u64 = 50;

/// Maximum ticks (30 s) for which a slow link delays an election, a leader's step-down or the
/// failure of a read round. A limit is needed because a node whose Raft thread hangs may still send
/// bulk data.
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

/// Maximum milliseconds after a block for which the leader holds back a partial batch because it
/// has not yet executed that block.
pub const MAX_FILL_MS: u64 = 250;

/// Uncommitted bytes at which even a full batch waits. This is enough to keep disks and links busy
/// concurrently.
pub const MAX_BYTES_IN_FLIGHT: usize = 8 * BATCH_BYTES;

/// Minimum milliseconds between a block in flight and a partial block after it. A local network
/// commits sooner than this, so its blocks stay large.
pub const PIPELINE_GAP_MS: u64 = 12;

/// Milliseconds that each block in flight adds to that minimum gap. At most 8 partial blocks then
/// share a round trip of 200 ms.
pub const PIPELINE_GAP_PER_BLOCK_MS: u64 = 2;

/// Number of unapplied entries in the leader's log at which the leader stops proposing blocks. The
/// ledger therefore advances no faster than its leader executes.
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

/// Bytes that each entry counts in a window besides its payload. This bounds the number of empty
/// entries.
pub const ENTRY_OVERHEAD_BYTES: usize = 64;

/// Entries retained below the synced ledger height, so that a follower that was briefly offline
/// needs no snapshot.
pub const MARGIN_ENTRIES: u64 = 4_096;

/// Maximum bytes of entries retained below the synced ledger height: about a minute of transactions
/// at the highest rate. Without this bound, large blocks would fill gigabytes.
pub const MARGIN_BYTES: u64 = 128 * 1024 * 1024;

/// Maximum pending reads in total. Further reads are reported as not ready.
pub const MAX_READS: usize = 16_384;

/// Maximum read rounds in flight. Later reads wait for the next round and share it.
pub const MAX_READ_ROUNDS: usize = 8;

/// Number of pending reads at which a leader stops accepting reads that followers forward.
pub const MAX_FORWARDED_READS: usize = 1_024;

/// The multiple of [`MARGIN_BYTES`] that is retained while a follower catches up from a snapshot.
/// It covers the entries that may be written while the follower downloads gigabytes.
pub const CATCH_UP_MARGINS: u64 = 8;

/// Ticks (one hour) for which entries are retained for a follower that was offered a snapshot.
pub const CATCH_UP_TICKS: u64 = 72_000;

/// Ticks (15 minutes) for which entries are retained after a follower has downloaded the whole
/// snapshot. In this time the follower verifies and installs it.
pub const INSTALL_TICKS: u64 = 18_000;

/// Maximum amount by which a peer's term may exceed this node's term. An election takes about a
/// second, so this many take a lifetime. A larger jump is invalid and would risk an overflow.
pub const MAX_TERM_JUMP: u64 = 1 << 32;

/// An upper bound that no real Raft index reaches. Arithmetic on smaller indices cannot overflow.
pub const MAX_INDEX: u64 = 1 << 62;
