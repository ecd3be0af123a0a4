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

/// Maximum concurrent import previews in a channel. Each takes a core, and memory for its file and
/// its response.
pub const MAX_PREVIEWS: usize = 2;

/// Time that a preview waits for a free slot before it is refused with `overloaded`.
pub const PREVIEW_WAIT: Duration = Duration::from_secs(120);

/// Time limit for uploading a file to preview. The upload occupies one of the [`MAX_PREVIEWS`]
/// slots. The limit is enough for the largest body at 3 Mbit/s.
pub const PREVIEW_UPLOAD_TIMEOUT: Duration = Duration::from_secs(120);

/// Time limit for a whole preview. It is generous, so that a busy node can finish; separate limits
/// apply to rows, bytes and processor time. `ops/nginx` and the Python client wait slightly longer.
pub const PREVIEW_TIMEOUT: Duration = Duration::from_secs(900);

/// Maximum transactions or rows in one request. This is half a block, so a single request cannot
/// fill a block.
pub const MAX_BATCH: usize = 1_000;

/// Maximum length of an `Idempotency-Key`, in bytes.
pub const MAX_KEY_BYTES: usize = 255;

/// Idempotency keys are stored in two journal files of at most this many bytes each. One file holds
/// the keys of 250,000 commands, or of 750,000 submitted records.
pub const KEY_JOURNAL_BYTES: u64 = 64 * 1024 * 1024;

/// Maximum items on one page of a listing: enough for one screen, or one step of a script.
pub const MAX_PAGE: u32 = 100;

/// Items on a page if the request specifies no limit.
pub const DEFAULT_PAGE: u32 = 50;

/// Maximum contract calls for one page of a filtered list. Each call examines 100 authorizations in
/// a few milliseconds. Even if few match, the client gets a page and a cursor within 100 ms.
pub const MAX_LIST_CALLS: usize = 10;

/// Maximum concurrent list checks in a channel; additional checks wait. A list check looks up a
/// whole list of operators in the AEO register. Each check uses one core, and its proof needs tens
/// of megabytes.
pub const MAX_CHECKS: usize = 2;

/// Maximum number of confirmed name spellings in a channel. At this limit their file is about 2
/// MiB. A list check reads that file when it finds a similar name.
pub const MAX_SPELLINGS: usize = 5_000;

/// Maximum total size of the blocks in one response, in bytes. It fits thousands of transactions,
/// so a distant client needs few round trips.
pub const MAX_BLOCKS_BYTES: usize = 4 * 1024 * 1024;

/// Maximum concurrent requests, most of which wait for a commit. Requests over the limit get
/// `overloaded`; health checks do not count. With [`MAX_BODY_BYTES`], this bounds the memory for
/// bodies, which are read only after authentication.
pub const MAX_REQUESTS: usize = 1_024;

/// Maximum concurrent requests to the write routes that the node refuses under overload (load
/// shedding). The remainder of [`MAX_REQUESTS`] is left for queries and governance.
pub const MAX_WRITES: usize = 960;

/// Lowest value of the limit on the backlog (the accepted but unfinished transactions). The limit
/// adapts to the rate at which transactions finish, but never falls below this floor.
pub const BACKLOG_FLOOR: u64 = 3_000;

/// With fewer concurrent write requests than this, [`BACKLOG_FLOOR_FEW_WRITES`] replaces
/// [`BACKLOG_FLOOR`].
pub const FEW_WRITES: usize = 32;

/// The higher backlog floor that applies while few writes are in progress: ten full batches. With
/// so few clients, the node is not overloaded as long as each client waits for its batch to finish.
pub const BACKLOG_FLOOR_FEW_WRITES: u64 = 10 * MAX_BATCH as u64;

/// An admin's write is exempt from load shedding if its body has at most this many bytes. That is
/// enough for a governance call.
pub const MAX_EXEMPT_BYTES: u64 = 64 * 1024;

/// Maximum time for reading and discarding the body of a refused write request. Reading the body
/// keeps the connection usable.
pub const DISCARD_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum concurrent unauthenticated requests. They count towards [`MAX_REQUESTS`], and this limit
/// keeps readers of the public log from crowding out officers.
pub const MAX_ANONYMOUS_REQUESTS: usize = 16;

/// Maximum concurrent requests that wait for the identity provider. This limit is separate from
/// [`MAX_ANONYMOUS_REQUESTS`], so that readers of the public log cannot block logins.
pub const MAX_SSO_LOGINS: usize = 16;

/// Maximum size of a response of the identity provider, in bytes: enough for a token with thousands
/// of groups.
pub const MAX_SSO_RESPONSE_BYTES: usize = 1024 * 1024;

/// Time that a person may take to log in at the identity provider.
pub const SSO_LOGIN_TIMEOUT: Duration = Duration::from_mins(10);

/// Maximum open connections. Additional connections wait in the listener's backlog.
pub const MAX_CONNECTIONS: usize = 2_048;

/// Maximum open event streams. Each costs a task and up to [`EVENT_BUFFER`] events.
pub const MAX_EVENT_STREAMS: usize = 128;

/// Events buffered per stream between the ledger and the client's socket.
pub const EVENT_BUFFER: usize = 64;

/// Events read from the node in one call.
pub const EVENT_PAGE_SIZE: usize = 256;

/// Time for which a stream's buffer may stay full before the client counts as too slow.
pub const SLOW_CLIENT_TIMEOUT: Duration = Duration::from_secs(15);

/// Interval at which an idle event stream is checked. The stream is closed if its session or token
/// is no longer valid, or if the node is cut off.
pub const STREAM_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Maximum webhooks of a node. Each costs a task and up to one page of events.
pub const MAX_WEBHOOKS: usize = 32;

/// Timeout of a request that the node sends on its own initiative.
pub const OUTBOUND_TIMEOUT: Duration = Duration::from_secs(10);

/// Interval between keep-alive comments on an idle event stream. Proxies commonly close idle
/// connections after 30 s or 60 s.
pub const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// Longest `timeout_ms` of a request that waits.
pub const MAX_WAIT: Duration = Duration::from_secs(30);

/// Time limit of a training job. Training on 100,000 control results takes about a minute on an
/// idle core.
pub const TRAINING_TIMEOUT: Duration = Duration::from_secs(3600);

/// Maximum number of trees of a training job. A model file cannot hold more.
pub const MAX_TRAINING_TREES: usize = 2000;

/// Maximum tree depth of a training job. A model file cannot hold deeper trees.
pub const MAX_TRAINING_DEPTH: usize = 10;

/// Longest window of a training job, in months.
pub const MAX_TRAINING_WINDOW: u16 = 600;

/// Maximum length of the reason for a model's activation, in characters. Every member's ledger
/// stores the encrypted text permanently.
pub const MAX_REASON_CHARACTERS: usize = 500;

/// Waiting time of a request that specifies no `timeout_ms`.
pub const DEFAULT_WAIT: Duration = Duration::from_secs(10);

/// Time limit for a whole request. It exceeds [`MAX_WAIT`] plus 9 s for collecting endorsements, so
/// even the longest wait gets a normal response.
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
