//! Limits of protocol version 1. Each is consensus-relevant: changing one is a new protocol
//! version.

/// The oldest protocol version; [`NEWEST_VERSION`] is the newest. All versions share the same
/// encodings, limits, fuel table and host interface.
pub const PROTOCOL_VERSION: u32 = 1;

/// The protocol version that adds root keys to the signer set, recovery, the removal of members and
/// the demotion of voters.
pub const GOVERNED_VERSION: u32 = 2;

/// The protocol version that lets root statements replace the governance module and lost root keys.
/// From this version on, a new member joins the signer set only once its node is running.
pub const REPAIRABLE_VERSION: u32 = 3;

/// The newest protocol version that this release executes. It also executes all earlier ones.
pub const NEWEST_VERSION: u32 = REPAIRABLE_VERSION;

/// Maximum size of a statement in bytes. A log leaf must stay below 65,536 bytes (C2SP tlog-tiles
/// entry bundles carry a 16-bit length); the remainder is reserved for a leaf's overhead.
pub const MAX_STATEMENT_BYTES: usize = 60 * 1024;

/// Maximum size of a log leaf in bytes (16-bit length in tlog-tiles entry bundles).
pub const MAX_LEAF_BYTES: usize = 65_535;

/// Maximum number of endorsements of one transaction: enough for one from every member.
pub const MAX_ENDORSEMENTS: usize = 64;

/// Maximum number of transactions in one block. It bounds the memory needed to execute a block.
pub const MAX_BLOCK_ITEMS: usize = 2_048;

/// Maximum size of an encoded block in bytes. Such a block takes only a few network round trips to
/// send, and is well below the size limit of a Raft message.
pub const MAX_BLOCK_BYTES: usize = 1024 * 1024;

/// Maximum length of a contract or method name in bytes.
pub const MAX_NAME_BYTES: usize = 64;

/// Maximum length of a state key in bytes, including its contract id. With this limit, the index of
/// any bit of a key fits in a `u16`.
pub const MAX_STATE_KEY_BYTES: usize = 128;

/// Maximum size of a state value or record-log entry in bytes.
pub const MAX_STATE_VALUE_BYTES: usize = 32 * 1024;

/// Maximum number of events of one transaction.
pub const MAX_EVENTS: usize = 64;

/// Maximum size of an event's payload in bytes.
pub const MAX_EVENT_BYTES: usize = 4 * 1024;

/// Default limit on how far `expires_ms` may be ahead of ledger time: ten minutes. To prevent
/// replays, the state keeps an entry for each executed transaction until the transaction expires.
/// This limit bounds the number of those entries.
pub const DEFAULT_MAX_EXPIRY_MS: u64 = 10 * 60 * 1000;

/// Maximum time by which a block's timestamp may be ahead of a voter's own clock: thirty seconds.
pub const MAX_CLOCK_AHEAD_MS: u64 = 30 * 1000;

/// Default fuel limit of one call: about ten milliseconds of WASM on the reference machine.
pub const CALL_FUEL: u64 = 20_000_000;

/// Maximum size of a contract module in bytes.
pub const MAX_MODULE_BYTES: usize = 1024 * 1024;

/// Maximum size of a call's encoded output in bytes.
pub const MAX_CALL_OUTPUT_BYTES: usize = 64 * 1024;

/// Maximum size of a query's encoded output in bytes: one page of results.
pub const MAX_QUERY_OUTPUT_BYTES: usize = 1024 * 1024;

/// Maximum length of a rejection's human-readable message in bytes. Longer messages are truncated;
/// the message is not part of any hash.
pub const MAX_REJECTION_MESSAGE_BYTES: usize = 1024;
