//! Introductions: the only data that a node accepts from an unknown peer, and only if the caller
//! has enabled them.
//!
//! After its first connection is refused, an unknown peer may reconnect as a *guest* for a short
//! time. A guest gets no lane (a stream for messages) and no hello message. The node requests one
//! frame from it, the *introduction*, which the caller verifies before changing the allow-list.

use std::{collections::BTreeMap, time::Duration};

use bytes::Bytes;
use futures::AsyncWriteExt;
use libp2p::{PeerId, Stream};
use tokio::{sync::mpsc, time::Instant};

use crate::{
    link::Task,
    queue::Outgoing,
    wire::{self, FrameReader},
};

/// Maximum number of guests at a time.
const MAX_GUESTS: usize = 4;

/// Time for which a guest holds its slot. It is enough for the guest to dial again, which takes up
/// to two seconds, and to send its introduction.
const SLOT_DURATION: Duration = Duration::from_secs(10);

/// Largest introduction, in bytes.
const MAX_INTRODUCTION_BYTES: usize = 1024 * 1024;

/// A node's settings for sending and receiving introductions.
#[derive(Default)]
pub struct Introductions {
    /// This node's introduction. It is sent to peers that are on this node's allow-list but do not
    /// know this node yet.
    pub own_introduction: Bytes,
    /// The queue that receives the unverified introductions of unknown peers. With `None`,
    /// unknown peers get no connection.
    pub incoming: Option<mpsc::Sender<Bytes>>,
}

struct Guest {
    expires_at: Instant,
    /// The task that reads the introduction. It stays set after it has finished.
    reader: Option<Task>,
    /// The stream on which the guest expects keep-alives. This node sends none, but holds the
    /// stream open, because the guest would close the connection if the stream broke.
    keep_alive: Option<Stream>,
}

/// The current guests.
#[derive(Default)]
pub(crate) struct Guests {
    pub(crate) introductions: Introductions,
    guests: BTreeMap<PeerId, Guest>,
}

impl Guests {
    /// Admits the peer as a guest if incoming introductions are enabled and a slot is free. Returns
    /// whether the peer was admitted.
    pub(crate) fn admit(&mut self, id: PeerId) -> bool {
        let admitted = self.introductions.incoming.is_some() && self.guests.len() < MAX_GUESTS;
        if admitted {
            self.guests.entry(id).or_insert(Guest {
                expires_at: Instant::now() + SLOT_DURATION,
                reader: None,
                keep_alive: None,
            });
        }
        admitted
    }

    /// Returns whether the peer is a guest whose introduction has not been requested yet.
    pub(crate) fn needs_introduction(&self, id: PeerId) -> bool {
        self.guests.get(&id).is_some_and(|guest| guest.reader.is_none())
    }

    /// Reads a guest's introduction, at most once while the guest holds its slot.
    pub(crate) fn read_introduction(&mut self, id: PeerId, stream: Stream) {
        let (Some(guest), Some(sender)) =
            (self.guests.get_mut(&id), self.introductions.incoming.clone())
        else {
            return;
        };
        let read = async move {
            let mut frames = FrameReader::new(stream);
            if let Ok(length) = frames.read_length(MAX_INTRODUCTION_BYTES).await
                && let Ok(body) = frames.read_body(length).await
            {
                // Ignore a send error: the caller may have dropped the receiver.
                let _ = sender.send(body).await;
            }
        };
        guest.reader.get_or_insert_with(|| Task(tokio::spawn(read)));
    }

    /// Holds open the stream on which a guest expects keep-alives.
    pub(crate) fn hold_keep_alive_stream(&mut self, id: PeerId, stream: Stream) {
        if let Some(guest) = self.guests.get_mut(&id) {
            guest.keep_alive = Some(stream);
        }
    }

    /// Sends this node's introduction.
    pub(crate) fn send_introduction(&self, mut stream: Stream) -> Task {
        let frame = Outgoing { envelope: None, body: self.introductions.own_introduction.clone() };
        Task(tokio::spawn(async move {
            // Do not retry after a failure, because the peer will repeat its request.
            if wire::write_frame(&mut stream, &frame).await.is_ok() {
                let _ = stream.close().await;
            }
        }))
    }

    /// Returns the time at which the next slot expires, and that slot's guest.
    pub(crate) fn next_expiry(&self) -> Option<(Instant, PeerId)> {
        self.guests.iter().map(|(id, guest)| (guest.expires_at, *id)).min()
    }

    /// Frees the peer's slot; returns whether it had one.
    pub(crate) fn remove(&mut self, id: PeerId) -> bool {
        self.guests.remove(&id).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn guests_are_limited_in_number_and_admitted_only_if_introductions_are_enabled() {
        let mut guests = Guests::default();
        assert!(!guests.admit(PeerId::random()));
        guests.introductions.incoming = Some(mpsc::channel(1).0);
        assert_eq!((0..100).filter(|_| guests.admit(PeerId::random())).count(), MAX_GUESTS);
        assert!(guests.remove(guests.next_expiry().unwrap().1));
        assert!(guests.admit(PeerId::random()));
    }
}
