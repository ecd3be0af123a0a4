//! Limits of the HTTP API, each with its reason. None affects consensus.

use std::time::Duration;

/// A request's body, in bytes: a thousand ordinary transactions in base64, four blocks' worth.
pub const MAX_BODY_BYTES: usize = 4 * 1024 * 1024;

/// The body of a login, in bytes: small, because the client is not authenticated yet.
pub const MAX_LOGIN_BYTES: usize = 4 * 1024;

/// A file whose import is previewed, in bytes. The CLI reads larger files.
pub const MAX_IMPORT_BYTES: usize = 32 * 1024 * 1024;

/// The mapping of a preview, in bytes: parsed JSON can take a hundred times as much.
pub const MAX_MAPPING_BYTES: usize = 1024 * 1024;

/// The body of a preview, in bytes: the file in base64, and a mapping.
pub const MAX_IMPORT_BODY_BYTES: usize = MAX_IMPORT_BYTES.div_ceil(3) * 4 + MAX_MAPPING_BYTES;

/// Rows of a previewed list or table of records: a compressed workbook can hold millions.
pub const MAX_PREVIEW_ROWS: u64 = 200_000;

/// Documents and errors in the response of a preview, in bytes.
pub const MAX_PREVIEW_BYTES: usize = 128 * 1024 * 1024;

/// Concurrent previews of a channel: each takes a core, and memory for its file and its response.
pub const MAX_PREVIEWS: usize = 2;

/// How long a further preview waits before it is refused with `overloaded`.
pub const PREVIEW_WAIT: Duration = Duration::from_secs(120);

/// How long the upload of a preview may hold its slot: enough for the largest body at 3 Mbit/s.
pub const PREVIEW_UPLOAD_TIMEOUT: Duration = Duration::from_secs(120);

/// Deadline of a preview as a whole. Rows, bytes and processor time bound its work, so this limit
/// is generous: a loaded node must still finish. `ops/nginx` and the Python client wait slightly
/// longer.
pub const PREVIEW_TIMEOUT: Duration = Duration::from_secs(900);

/// Transactions or rows in one request: half a block, so that one request cannot fill one.
pub const MAX_BATCH: usize = 1_000;

/// An `Idempotency-Key`, in bytes.
pub const MAX_KEY_BYTES: usize = 255;

/// How long an `Idempotency-Key` is remembered at least, unless [`KEY_JOURNAL_BYTES`] are written
/// sooner.
pub const KEY_RETENTION: Duration = Duration::from_secs(24 * 3600);

/// Each of the two files of idempotency keys, in bytes: 250,000 commands, or 750,000 filed records.
pub const KEY_JOURNAL_BYTES: u64 = 64 * 1024 * 1024;

/// Maximum items on one page of a listing: enough for one screen, or one step of a script.
pub const MAX_PAGE: u32 = 100;

/// Items on a page if the request specifies no limit.
pub const DEFAULT_PAGE: u32 = 50;

/// Contract calls for one page of a filtered list. Each examines 100 authorizations in a few
/// milliseconds, so a filter with few matches gets a response, with a cursor, within 100 ms.
pub const MAX_LIST_CALLS: usize = 10;

/// Concurrent list checks of a channel: each takes a core, and its proof tens of megabytes. Further
/// ones wait.
pub const MAX_CHECKS: usize = 2;

/// How long a list check holds the register and its thread before it lets other requests run.
pub const CHECK_SLICE: Duration = Duration::from_millis(20);

/// Operators on an account's watch list: two full list checks.
pub const MAX_WATCHED: usize = 20_000;

/// Confirmed spellings of a channel. A check with a similar name reads their file, which then has
/// about 2 MiB.
pub const MAX_SPELLINGS: usize = 5_000;

/// How long a request waits for the register or the names after a start, before it fails with
/// `index-incomplete`.
pub const INDEX_WAIT: Duration = Duration::from_secs(20);

/// How long a list waits for the names, before it responds without them.
pub const NAMES_WAIT: Duration = Duration::from_secs(5);

/// Whole blocks in one response, in bytes: thousands of transactions, so round trips do not slow a
/// distant client.
pub const MAX_BLOCKS_BYTES: usize = 4 * 1024 * 1024;

/// Concurrent requests, most of which wait for a commit. Further ones get `overloaded`; health
/// checks do not count. With [`MAX_BODY_BYTES`], this bounds the memory for bodies, which are read
/// only after authentication.
pub const MAX_REQUESTS: usize = 1_024;

/// Concurrent requests to the routes that shed load, of [`MAX_REQUESTS`]: the rest is left for
/// queries and governance.
pub const MAX_WRITES: usize = 960;

/// Unfinished transactions below which the backlog never causes a refusal, however slowly the
/// backlog drains.
pub const BACKLOG_FLOOR: u64 = 3_000;

/// Concurrent write requests below which [`BACKLOG_FLOOR_FEW_WRITES`] applies instead.
pub const FEW_WRITES: usize = 32;

/// The floor for a few clients that wait for large batches, and so limit themselves: ten full
/// requests.
pub const BACKLOG_FLOOR_FEW_WRITES: u64 = 10 * MAX_BATCH as u64;

/// Body of an admin's write that can pass in spite of overload, in bytes: enough for a governance
/// call.
pub const MAX_EXEMPT_BYTES: u64 = 64 * 1024;

/// How long the node reads the body of a refused write request to keep the connection usable.
pub const DISCARD_TIMEOUT: Duration = Duration::from_secs(10);

/// Concurrent unauthenticated requests, of [`MAX_REQUESTS`]: readers of the open log cannot crowd
/// out officers.
pub const MAX_STRANGERS: usize = 16;

/// Requests that wait for the identity provider concurrently. The count is separate from
/// [`MAX_STRANGERS`], so that readers of the open log cannot block logins.
pub const MAX_SSO_LOGINS: usize = 16;

/// A response of the identity provider, in bytes: enough for a token with thousands of groups.
pub const MAX_SSO_RESPONSE_BYTES: usize = 1024 * 1024;

/// How long a person may take to log in at the identity provider.
pub const SSO_ATTEMPT: Duration = Duration::from_secs(10 * 60);

/// Connections held open; further ones wait in the listener's backlog.
pub const MAX_CONNECTIONS: usize = 2_048;

/// Event streams held open: each costs a task and up to [`EVENT_BUFFER`] events.
pub const MAX_EVENT_STREAMS: usize = 128;

/// Events buffered per stream between the ledger and the client's socket.
pub const EVENT_BUFFER: usize = 64;

/// Events read from the node in one call.
pub const EVENT_PAGE: usize = 256;

/// How long a stream's full buffer may stay full before the client counts as too slow.
pub const SLOW_CLIENT: Duration = Duration::from_secs(15);

/// Interval between checks of an idle event stream, which closes when its session or token ends, or
/// the node is cut off.
pub const STREAM_CHECK: Duration = Duration::from_secs(1);

/// Webhooks of a node: each is a task and up to a page of events.
pub const MAX_WEBHOOKS: usize = 32;

/// Timeout of a request that the node sends on its own initiative.
pub const OUTBOUND_TIMEOUT: Duration = Duration::from_secs(10);

/// Interval of keep-alive comments on an idle event stream: proxies commonly close one after 30 s
/// or 60 s.
pub const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// Longest `timeout_ms` of a request that waits.
pub const MAX_WAIT: Duration = Duration::from_secs(30);

/// Duration of a training job: 100,000 results take about a minute on an idle core.
pub const TRAINING_TIMEOUT: Duration = Duration::from_secs(3600);

/// Trees of a training job: the limit of a model file.
pub const MAX_TRAINING_TREES: usize = 2000;

/// Depth of the trees of a training job: the limit of a model file.
pub const MAX_TRAINING_DEPTH: usize = 10;

/// The reason for an activation, in characters: every member's ledger stores the encrypted text
/// permanently.
pub const MAX_REASON_CHARACTERS: usize = 500;

/// Waiting time of a request that specifies no `timeout_ms`.
pub const DEFAULT_WAIT: Duration = Duration::from_secs(10);

/// Deadline of a whole request: above [`MAX_WAIT`] plus 9 s for endorsements, so that a wait ends
/// in a response.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(45);

/// How long a client may take to send a request's headers (slow-header attacks hold connections).
pub const HEADER_TIMEOUT: Duration = Duration::from_secs(10);

/// Write timeout: the connection of a client that reads nothing for this long is closed, which
/// frees its slot.
pub const UNREAD_TIMEOUT: Duration = Duration::from_secs(30);

/// How long open requests may take to end after shutdown began.
pub const SHUTDOWN_GRACE: Duration = Duration::from_secs(5);

/// A node whose execution is more blocks behind its commit index than this is not ready.
pub const MAX_READY_LAG: u64 = 64;
