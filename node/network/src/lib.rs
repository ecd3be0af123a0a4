//! The peer-to-peer network: authenticated connections between the nodes of one channel.
//!
//! # Mental model
//! Nodes know each other from the committed membership ([`Peer`]). They connect over TCP, encrypted
//! and authenticated with Noise and multiplexed with yamux. A [`Lane`] carries one class of
//! traffic, on one long-lived stream per direction: the sender opens the stream, sends a [`Hello`],
//! then writes length-prefixed frames. [`FrameLane`]s carry one-way frames; [`RequestLane`]s carry
//! requests and replies, matched by correlation ids. An unknown peer gets no lane, and gets a
//! connection only while the caller accepts [`Introductions`].
//!
//! There are three kinds of task. The *driver* owns the connections: it dials, accepts, opens
//! streams and reports which peers are connected. A *writer* per peer and lane drains that lane's
//! queue. A *reader* per peer and lane checks the hello and passes frames to the [`Inbox`].
//!
//! # Invariants
//! * Frames from one node on one lane arrive in order, and never twice. They may be lost (a broken
//!   connection, a full queue), so callers must tolerate loss.
//! * A node sends to a peer, and delivers that peer's frames, only after accepting its hello: same
//!   genesis, same protocol version, the node id that belongs to the authenticated key, and the
//!   storage id known for that node.
//! * Every queue is bounded in frames and bytes. A full outbound queue refuses the newest frame
//!   ([`SendError::QueueFull`]). A full inbox pauses only that lane from that peer. A request that
//!   does not fit is refused, not delayed.
//! * A connection that carries nothing for [`SILENCE_TIMEOUT`] is closed as lost.
//! * Timeouts are extended, within a bound, while bulk data is in transit to or from the peer.
//!
//! # What this crate must never depend on
//! Consensus, storage, execution or the API. The caller names the peers, and frames are opaque
//! bytes.
#![forbid(unsafe_code)]

mod backoff;
mod config;
mod driver;
#[doc(hidden)]
pub mod fuzzing;
mod guests;
mod handle;
mod hello;
mod inbox;
mod keep_alive;
mod lane;
mod link;
mod meter;
mod peer;
mod queue;
mod reader;
mod requests;
mod stats;
mod streams;
mod swarm;
mod unknown_peers;
mod wire;
mod writer;

pub use config::{NetworkConfig, NetworkError, Peer};
pub use guests::Introductions;
pub use handle::{Network, NetworkHandle};
pub use hello::{Hello, Refusal, StorageId};
pub use inbox::{Frame, Inbox, PeerEvent};
pub use keep_alive::SILENCE_TIMEOUT;
pub use lane::{FrameLane, Lane, RequestLane};
pub use queue::SendError;
pub use requests::{Request, RequestError, Responder};
pub use stats::{Counter, LaneStatus, NetworkStats, PeerStatus};
