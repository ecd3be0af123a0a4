//! The lanes between two nodes, and the limits of each.

/// One class of traffic between two nodes. Each lane has its own stream, queue and limits, so that
/// bulk data on one lane does not block another.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Lane {
    /// Raft messages.
    Raft,
    /// Checkpoints and other small notifications.
    Gossip,
    /// Requests that get an immediate reply: forwarded transactions, blocks, endorsements.
    Request,
    /// Snapshot chunks and other bulk data.
    Snapshot,
}

/// A lane that carries one-way frames.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FrameLane {
    /// [`Lane::Raft`].
    Raft,
    /// [`Lane::Gossip`].
    Gossip,
}

/// A lane that carries requests and replies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RequestLane {
    /// [`Lane::Request`].
    Request,
    /// [`Lane::Snapshot`].
    Snapshot,
}

impl From<FrameLane> for Lane {
    fn from(lane: FrameLane) -> Lane {
        match lane {
            FrameLane::Raft => Lane::Raft,
            FrameLane::Gossip => Lane::Gossip,
        }
    }
}

impl From<RequestLane> for Lane {
    fn from(lane: RequestLane) -> Lane {
        match lane {
            RequestLane::Request => Lane::Request,
            RequestLane::Snapshot => Lane::Snapshot,
        }
    }
}

/// The size limits of one lane of one peer.
pub(crate) struct Limits {
    /// Maximum size of a frame's body, in bytes.
    pub(crate) body_bytes: usize,
    /// Maximum number of frames in the send queue.
    pub(crate) queue_frames: usize,
    /// Maximum number of bytes in the send queue.
    pub(crate) queue_bytes: usize,
    /// Maximum number of bytes received and not yet consumed. See [`FRAME_OVERHEAD_BYTES`].
    pub(crate) inbound_bytes: usize,
}

/// Bytes added to each frame's size when it is counted against a byte limit, so that the number of
/// empty frames is bounded too.
pub(crate) const FRAME_OVERHEAD_BYTES: usize = 256;

const KIB: usize = 1024;
const MIB: usize = 1024 * KIB;

impl Lane {
    /// All lanes, in declaration order.
    pub const ALL: [Lane; 4] = [Lane::Raft, Lane::Gossip, Lane::Request, Lane::Snapshot];

    /// The number of lanes.
    pub(crate) const COUNT: usize = Lane::ALL.len();

    /// The lane's name in logs and metrics.
    pub fn name(self) -> &'static str {
        match self {
            Lane::Raft => "raft",
            Lane::Gossip => "gossip",
            Lane::Request => "request",
            Lane::Snapshot => "snapshot",
        }
    }

    /// Largest body of one frame, in bytes.
    pub fn max_body_bytes(self) -> usize {
        self.limits().body_bytes
    }

    /// The lane's position in per-lane tables.
    pub(crate) fn index(self) -> usize {
        self as usize
    }

    pub(crate) fn limits(self) -> Limits {
        match self {
            // A Raft message carries several blocks of at most 1 MiB each. The queue holds all that
            // Raft's flow control allows in flight to one follower.
            Lane::Raft => Limits {
                body_bytes: 8 * MIB,
                queue_frames: 1024,
                queue_bytes: 32 * MIB,
                inbound_bytes: 16 * MIB,
            },
            Lane::Gossip => Limits {
                body_bytes: 64 * KIB,
                queue_frames: 1024,
                queue_bytes: 4 * MIB,
                inbound_bytes: MIB,
            },
            // The body limit fits one block (at most 1 MiB) and the message that wraps it.
            Lane::Request => Limits {
                body_bytes: 2 * MIB,
                queue_frames: 1024,
                queue_bytes: 16 * MIB,
                inbound_bytes: 8 * MIB,
            },
            // A snapshot chunk is at most 1 MiB (`SNAPSHOT_CHUNK_BYTES`), well below the body
            // limit. Few frames are queued at a time, because they share the connection with
            // heartbeats.
            Lane::Snapshot => Limits {
                body_bytes: 4 * MIB + 64 * KIB,
                queue_frames: 64,
                queue_bytes: 16 * MIB,
                inbound_bytes: 10 * MIB,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_frame_fits_every_budget_of_its_lane() {
        for lane in Lane::ALL {
            let limits = lane.limits();
            assert!(limits.body_bytes + FRAME_OVERHEAD_BYTES <= limits.queue_bytes, "{lane:?}");
            assert!(limits.body_bytes + FRAME_OVERHEAD_BYTES <= limits.inbound_bytes, "{lane:?}");
            assert_eq!(Lane::ALL[lane.index()], lane);
        }
    }
}
