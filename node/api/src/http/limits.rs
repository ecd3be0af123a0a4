//! Limits of the HTTP API, each with its reason. None affects consensus.

use std::time::Duration;

/// Maximum size of a request body, in bytes: enough for a thousand ordinary transactions in base64,
/// and equal to four blocks.
pub const MAX_BODY_BYTES: usize = 4 * 1024 * 1024;

/// Maximum size of a login's body, in bytes. It is small, because the client is not authenticated
/// yet.
pub const MAX_LOGIN_BYTES: usize = 4 * 1024;

/// Maximum size of a file whose import is previewed, in bytes. The CLI reads larger files.
pub const MAX_IMPORT_BYTES: usize = 32 * 1024 * 1024;

/// Maximum size of a preview's mapping, in bytes. Parsed JSON can take a hundred times as much
/// memory.
pub const MAX_MAPPING_BYTES: usize = 1024 * 1024;

/// Maximum size of a preview's body, in bytes: the file in base64, and a mapping.
pub const MAX_IMPORT_BODY_BYTES: usize = MAX_IMPORT_BYTES.div_ceil(3) * 4 + MAX_MAPPING_BYTES;

/// Maximum rows of a previewed file. A size limit is not enough, because a compressed workbook can
/// hold millions of rows.
pub const MAX_PREVIEW_ROWS: u64 = 200_000;

/// Maximum size of the documents and errors in a preview's response, in bytes.
pub const MAX_PREVIEW_BYTES: usize = 128 * 1024 * 1024;

/// Concurrent previews of a channel: each takes a core, and memory for its file and its response.
pub const MAX_PREVIEWS: usize = 2;

/// Time that a preview waits for a free slot before it is refused with `overloaded`.
pub const PREVIEW_WAIT: Duration = Duration::from_secs(120);

/// Time limit for the upload of a preview, which holds a slot: enough for the largest body at 3
/// Mbit/s.
pub const PREVIEW_UPLOAD_TIMEOUT: Duration = Duration::from_secs(120);

/// Deadline of a preview as a whole. Rows, bytes and processor time bound its work, so this limit
/// is generous: a loaded node must still finish. `ops/nginx` and the Python client wait slightly
/// longer.
pub const PREVIEW_TIMEOUT: Duration = Duration::from_secs(900);

/// Maximum transactions or rows in one request. This is half a block, so a single request cannot
/// fill a block.
pub const MAX_BATCH: usize = 1_000;

/// Maximum length of an `Idempotency-Key`, in bytes.
pub const MAX_KEY_BYTES: usize = 255;

/// Minimum time for which an `Idempotency-Key` is remembered, unless [`KEY_JOURNAL_BYTES`] are
/// written sooner.
pub const KEY_RETENTION: Duration = Duration::from_secs(24 * 3600);

/// Maximum size of each of the two files of idempotency keys, in bytes: enough for 250,000
/// commands, or 750,000 filed records.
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

/// Time for which a list check holds the register and its thread before it lets other requests run.
pub const CHECK_SLICE: Duration = Duration::from_millis(20);

/// Operators on an account's watch list: two full list checks.
pub const MAX_WATCHED: usize = 20_000;

/// Maximum confirmed spellings of a channel. A list check that finds a similar name reads their
/// file, which has about 2 MiB at this limit.
pub const MAX_SPELLINGS: usize = 5_000;

/// Time that a request waits for the register or the name index after a start, before it fails with
/// `index-incomplete`.
pub const INDEX_WAIT: Duration = Duration::from_secs(20);

/// Time that a list request waits for the name index, before it responds without names.
pub const NAMES_WAIT: Duration = Duration::from_secs(5);

/// Whole blocks in one response, in bytes: thousands of transactions, so round trips do not slow a
/// distant client.
pub const MAX_BLOCKS_BYTES: usize = 4 * 1024 * 1024;

/// Concurrent requests, most of which wait for a commit. Further ones get `overloaded`; health
/// checks do not count. With [`MAX_BODY_BYTES`], this bounds the memory for bodies, which are read
/// only after authentication.
pub const MAX_REQUESTS: usize = 1_024;

/// Maximum concurrent requests to the routes that shed load. The remainder of [`MAX_REQUESTS`] is
/// left for queries and governance.
pub const MAX_WRITES: usize = 960;

/// Unfinished transactions below which the backlog never causes a refusal, however slowly the
/// backlog drains.
pub const BACKLOG_FLOOR: u64 = 3_000;

/// Concurrent write requests below which [`BACKLOG_FLOOR_FEW_WRITES`] applies instead.
pub const FEW_WRITES: usize = 32;

/// The backlog floor while only a few writes are in progress: ten full requests. A few clients that
/// wait for their large batches already limit the load.
pub const BACKLOG_FLOOR_FEW_WRITES: u64 = 10 * MAX_BATCH as u64;

/// Maximum body size of an admin's write that is exempt from load shedding, in bytes: enough for a
/// governance call.
pub const MAX_EXEMPT_BYTES: u64 = 64 * 1024;

/// Maximum time for reading the body of a refused write request, which keeps the connection usable.
pub const DISCARD_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum concurrent unauthenticated requests. They count towards [`MAX_REQUESTS`], and this limit
/// keeps readers of the public log from crowding out officers.
pub const MAX_ANONYMOUS_REQUESTS: usize = 16;

/// Requests that wait for the identity provider concurrently. The count is separate from
/// [`MAX_ANONYMOUS_REQUESTS`], so that readers of the open log cannot block logins.
pub const MAX_SSO_LOGINS: usize = 16;

/// Maximum size of a response of the identity provider, in bytes: enough for a token with thousands
/// of groups.
pub const MAX_SSO_RESPONSE_BYTES: usize = 1024 * 1024;

/// Time that a person may take to log in at the identity provider.
pub const SSO_ATTEMPT: Duration = Duration::from_secs(10 * 60);

/// Connections held open; further ones wait in the listener's backlog.
pub const MAX_CONNECTIONS: usize = 2_048;

/// Event streams held open: each costs a task and up to [`EVENT_BUFFER`] events.
pub const MAX_EVENT_STREAMS: usize = 128;

/// Events buffered per stream between the ledger and the client's socket.
pub const EVENT_BUFFER: usize = 64;

/// Events read from the node in one call.
pub const EVENT_PAGE: usize = 256;

/// Time for which a stream's buffer may stay full before the client counts as too slow.
pub const SLOW_CLIENT: Duration = Duration::from_secs(15);

/// Interval between checks of an idle event stream, which closes when its session or token ends, or
/// the node is cut off.
pub const STREAM_CHECK: Duration = Duration::from_secs(1);

/// Maximum webhooks of a node. Each costs a task and up to one page of events.
pub const MAX_WEBHOOKS: usize = 32;

/// Timeout of a request that the node sends on its own initiative.
pub const OUTBOUND_TIMEOUT: Duration = Duration::from_secs(10);

/// Interval of keep-alive comments on an idle event stream: proxies commonly close one after 30 s
/// or 60 s.
pub const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// Longest `timeout_ms` of a request that waits.
pub const MAX_WAIT: Duration = Duration::from_secs(30);

/// Time limit of a training job. 100,000 results take about a minute on an idle core.
pub const TRAINING_TIMEOUT: Duration = Duration::from_secs(3600);

/// Maximum number of trees of a training job. A model file cannot hold more.
pub const MAX_TRAINING_TREES: usize = 2000;

/// Maximum tree depth of a training job. A model file cannot hold deeper trees.
pub const MAX_TRAINING_DEPTH: usize = 10;

/// Maximum length of the reason for a model's activation, in characters. Every member's ledger
/// stores the encrypted text permanently.
pub const MAX_REASON_CHARACTERS: usize = 500;

/// Waiting time of a request that specifies no `timeout_ms`.
pub const DEFAULT_WAIT: Duration = Duration::from_secs(10);

/// Deadline of a whole request: above [`MAX_WAIT`] plus 9 s for endorsements, so that a wait ends
/// in a response.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(45);

/// Time that a client may take to send a request's headers. Slow-header attacks would otherwise
/// hold connections.
pub const HEADER_TIMEOUT: Duration = Duration::from_secs(10);

/// Write timeout: the connection of a client that reads nothing for this long is closed, which
/// frees its slot.
pub const WRITE_TIMEOUT: Duration = Duration::from_secs(30);

/// Time that open requests may take to finish after shutdown has begun.
pub const SHUTDOWN_GRACE: Duration = Duration::from_secs(5);

/// Maximum number of blocks by which execution may lag behind the commit index while the node
/// counts as ready.
pub const MAX_READY_LAG: u64 = 64;
