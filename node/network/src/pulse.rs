//! Keep-alive (the *pulse*): each side writes one byte every second, so a dead connection is detected.
//!
//! The keep-alive is per connection, not per lane: an idle lane costs nothing, and a lane that waits for its consumer
//! is not mistaken for a dead one. The bytes also keep middleboxes from dropping the connection.

use std::time::Duration;

use futures::{AsyncReadExt, AsyncWriteExt};
use libp2p::Stream;
use tokio::{
    sync::oneshot,
    time::{sleep, timeout},
};

use crate::meter::Meter;

/// Time between two beats: many fit into [`SILENCE`].
const BEAT: Duration = Duration::from_secs(1);

/// How long a connection may carry no beat before it counts as lost. Above any pause of a healthy
/// process; TCP alone takes a quarter of an hour.
pub const SILENCE: Duration = Duration::from_secs(10);

/// Periods of [`SILENCE`] for which a beat may wait behind bulk data from the peer. The bound is
/// needed because that data may be arriving on another connection.
const BUSY_PERIODS: u32 = 6;

/// Beats until the stream breaks.
pub(crate) async fn beat(mut stream: Stream) {
    while stream.write_all(&[1]).await.is_ok() && stream.flush().await.is_ok() {
        sleep(BEAT).await;
    }
}

/// Listens to the stream on which the peer beats; returns when it falls silent, breaks, or never
/// comes.
pub(crate) async fn listen(stream: oneshot::Receiver<Stream>, meter: &Meter) {
    let Ok(Ok(mut stream)) = timeout(SILENCE, stream).await else {
        return;
    };
    let mut beats = [0; 64];
    let mut missed = 0;
    while missed < BUSY_PERIODS {
        match timeout(SILENCE, stream.read(&mut beats)).await {
            Ok(Ok(1..)) => missed = 0,
            Err(_) if meter.received.had_bulk(SILENCE / 2) => missed += 1,
            _ => return,
        }
    }
}
