//! Frames waiting to be sent on one lane (class of traffic) of one peer.

use std::collections::VecDeque;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::{
    lane::{FRAME_OVERHEAD_BYTES, Limits},
    wire::Envelope,
};

/// The reason why a frame was not queued. No part of the frame was sent.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SendError {
    /// The node is not a peer, or is not connected.
    #[error("the node is not connected")]
    NotConnected,
    /// The queue is full because the peer reads too slowly. The newest frame is the one dropped.
    #[error("the queue to the node is full")]
    QueueFull,
    /// The body exceeds the lane's size limit.
    #[error("the body exceeds the limit of its lane")]
    TooLarge,
}

/// A frame to send. It has an envelope only on request lanes.
pub(crate) struct Outgoing {
    pub(crate) envelope: Option<Envelope>,
    pub(crate) body: Bytes,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// The peer is not connected, so the queue refuses frames.
    Closed,
    Open,
    /// The network is shutting down: the queue refuses new frames, but can still be drained.
    Finishing,
}

struct State {
    phase: Phase,
    frames: VecDeque<Outgoing>,
    /// Total size of the queued bodies, plus [`FRAME_OVERHEAD_BYTES`] for each frame.
    bytes: usize,
}

/// A queue bounded in frames and bytes; when full, the newest frame is refused.
pub(crate) struct SendQueue {
    limits: Limits,
    state: Mutex<State>,
    changed: Notify,
}

impl SendQueue {
    pub(crate) fn new(limits: Limits) -> SendQueue {
        let state = State { phase: Phase::Closed, frames: VecDeque::new(), bytes: 0 };
        SendQueue { limits, state: Mutex::new(state), changed: Notify::new() }
    }

    /// Appends a frame.
    pub(crate) fn push(&self, frame: Outgoing) -> Result<(), SendError> {
        if frame.body.len() > self.limits.body_bytes {
            return Err(SendError::TooLarge);
        }
        let cost = frame.body.len() + FRAME_OVERHEAD_BYTES;
        let mut state = self.state.lock();
        if state.phase != Phase::Open {
            return Err(SendError::NotConnected);
        }
        if state.frames.len() >= self.limits.queue_frames
            || state.bytes + cost > self.limits.queue_bytes
        {
            return Err(SendError::QueueFull);
        }
        state.bytes += cost;
        state.frames.push_back(frame);
        drop(state);
        self.changed.notify_one();
        Ok(())
    }

    /// Waits for a frame and removes the oldest one. Returns `None` if the queue is empty and
    /// `finish` was called. Cancel-safe, and supports only one consumer.
    pub(crate) async fn pop(&self) -> Option<Outgoing> {
        loop {
            if let Some(frame) = self.try_pop() {
                return Some(frame);
            }
            if self.state.lock().phase == Phase::Finishing {
                return None;
            }
            self.changed.notified().await;
        }
    }

    /// Removes and returns the oldest frame, if there is one.
    pub(crate) fn try_pop(&self) -> Option<Outgoing> {
        let mut state = self.state.lock();
        let frame = state.frames.pop_front()?;
        state.bytes -= frame.body.len() + FRAME_OVERHEAD_BYTES;
        Some(frame)
    }

    /// Returns the number of queued frames.
    pub(crate) fn len(&self) -> usize {
        self.state.lock().frames.len()
    }

    /// Starts to accept frames.
    pub(crate) fn open(&self) {
        self.state.lock().phase = Phase::Open;
    }

    /// Stops accepting frames, drops the queued ones, and returns how many were dropped.
    pub(crate) fn close(&self) -> usize {
        let mut state = self.state.lock();
        state.phase = Phase::Closed;
        state.bytes = 0;
        std::mem::take(&mut state.frames).len()
    }

    /// Drops the queued frames after their stream broke, and returns how many were dropped.
    pub(crate) fn clear(&self) -> usize {
        let mut state = self.state.lock();
        state.bytes = 0;
        std::mem::take(&mut state.frames).len()
    }

    /// Stops accepting frames. The consumer can still drain the queued ones.
    pub(crate) fn finish(&self) {
        self.state.lock().phase = Phase::Finishing;
        self.changed.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;

    fn queue() -> SendQueue {
        let limits = Limits {
            body_bytes: 100,
            queue_frames: 3,
            queue_bytes: 3 * FRAME_OVERHEAD_BYTES,
            inbound_bytes: 0,
        };
        SendQueue::new(limits)
    }

    fn frame(body: &'static [u8]) -> Outgoing {
        Outgoing { envelope: None, body: Bytes::from_static(body) }
    }

    fn pop(queue: &SendQueue) -> Option<Bytes> {
        queue.try_pop().map(|frame| frame.body)
    }

    #[test]
    fn frames_leave_in_order_and_the_newest_is_refused_when_full() {
        let queue = queue();
        assert_eq!(queue.push(frame(b"a")), Err(SendError::NotConnected));
        queue.open();
        assert_eq!(queue.push(frame(&[0; 101])), Err(SendError::TooLarge));
        assert_eq!(queue.push(frame(b"")), Ok(()));
        assert_eq!(queue.push(frame(b"")), Ok(()));
        assert_eq!(queue.push(frame(b"b")), Err(SendError::QueueFull), "the byte limit is reached");
        assert_eq!(queue.push(frame(b"")), Ok(()));
        assert_eq!(queue.push(frame(b"")), Err(SendError::QueueFull), "the frame limit is reached");
        assert_eq!(pop(&queue), Some(Bytes::new()));
        assert_eq!(pop(&queue), Some(Bytes::new()));
        assert_eq!(queue.push(frame(b"c")), Ok(()), "removing frames frees capacity");
        assert_eq!(pop(&queue), Some(Bytes::new()));
        assert_eq!(pop(&queue), Some(Bytes::from_static(b"c")));
        assert_eq!(pop(&queue), None);
    }

    #[test]
    fn clearing_frees_all_capacity() {
        let queue = queue();
        queue.open();
        for round in 0..3 {
            for _ in 0..3 {
                assert_eq!(queue.push(frame(b"")), Ok(()), "round {round}");
            }
            assert_eq!(queue.clear(), 3);
        }
        assert_eq!(queue.close(), 0);
        assert_eq!(queue.push(frame(b"")), Err(SendError::NotConnected));
    }

    #[test]
    fn a_finished_queue_can_be_drained_and_then_ends() {
        let queue = queue();
        queue.open();
        assert!(queue.pop().now_or_never().is_none(), "waits for a frame");
        assert_eq!(queue.push(frame(b"")), Ok(()));
        queue.finish();
        assert_eq!(queue.push(frame(b"")), Err(SendError::NotConnected));
        assert!(matches!(queue.pop().now_or_never(), Some(Some(_))));
        assert!(matches!(queue.pop().now_or_never(), Some(None)));
    }
}
