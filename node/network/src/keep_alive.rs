//! Keep-alive: each side writes one byte every second, so that a dead connection is detected.
//!
//! The keep-alive is per connection, not per lane: an idle lane costs nothing, and a lane that
//! waits for its consumer is not mistaken for a dead one. The bytes also keep middleboxes from
//! dropping the connection.

use std::time::Duration;

use futures::{AsyncReadExt, AsyncWriteExt};
use libp2p::Stream;
use tokio::{
    sync::oneshot,
    time::{sleep, timeout},
};

use crate::meter::Meter;

/// Interval between keep-alive bytes. It is much shorter than [`SILENCE_TIMEOUT`].
const INTERVAL: Duration = Duration::from_secs(1);

/// Time without a keep-alive after which a connection counts as lost. It is longer than any pause
/// of a healthy process. TCP alone needs about 15 minutes to detect the loss.
pub const SILENCE_TIMEOUT: Duration = Duration::from_secs(10);

/// While bulk data arrives from the peer, a late keep-alive is tolerated for up to this many
/// [`SILENCE_TIMEOUT`] periods. There must be a limit, because the data may be arriving on another
/// connection to the same peer while this connection is dead.
const MAX_MISSED_PERIODS: u32 = 6;

/// Sends keep-alives until the stream breaks.
pub(crate) async fn send(mut stream: Stream) {
    while stream.write_all(&[1]).await.is_ok() && stream.flush().await.is_ok() {
        sleep(INTERVAL).await;
    }
}

/// Reads the peer's keep-alives. Returns when they time out, when the stream breaks, or if the peer
/// does not open the stream in time.
pub(crate) async fn listen(stream: oneshot::Receiver<Stream>, meter: &Meter) {
    let Ok(Ok(mut stream)) = timeout(SILENCE_TIMEOUT, stream).await else {
        return;
    };
    let mut buffer = [0; 64];
    let mut missed_periods = 0;
    while missed_periods < MAX_MISSED_PERIODS {
        match timeout(SILENCE_TIMEOUT, stream.read(&mut buffer)).await {
            Ok(Ok(1..)) => missed_periods = 0,
            Err(_) if meter.received.had_bulk_data_within(SILENCE_TIMEOUT / 2) => {
                missed_periods += 1
            }
            _ => return,
        }
    }
}
