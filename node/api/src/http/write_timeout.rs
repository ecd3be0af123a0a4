//! A write timeout that closes the connection of a client that does not read its response.

use std::{
    io,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};

use hyper::rt::{Read, ReadBufCursor, Write};
use tokio::time::{Sleep, sleep};

/// A connection that fails when nothing could be written for too long.
pub(crate) struct WriteTimeout<T> {
    io: T,
    timeout: Duration,
    /// The timer that runs while writes are blocked.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<T> WriteTimeout<T> {
    pub(crate) fn new(io: T, timeout: Duration) -> WriteTimeout<T> {
        WriteTimeout { io, timeout, timer: None }
    }

    /// Passes on the result of a write, or fails with `TimedOut` once writes have been blocked for
    /// `timeout`.
    fn check_timeout(
        &mut self,
        write_result: Poll<io::Result<usize>>,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<usize>> {
        if write_result.is_ready() {
            self.timer = None;
            return write_result;
        }
        let timer = self.timer.get_or_insert_with(|| Box::pin(sleep(self.timeout)));
        timer.as_mut().poll(context).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<T: Read + Unpin> Read for WriteTimeout<T> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: ReadBufCursor<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_read(context, buffer)
    }
}

impl<T: Write + Unpin> Write for WriteTimeout<T> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.io).poll_write(context, bytes);
        self.check_timeout(written, context)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(context)
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.io).poll_write_vectored(context, parts);
        self.check_timeout(written, context)
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use hyper_util::rt::TokioIo;
    use tokio::io::{AsyncReadExt, duplex};

    use super::*;

    async fn write(to: &mut (impl Write + Unpin)) -> io::Result<usize> {
        poll_fn(|context| Pin::new(&mut *to).poll_write(context, b"x")).await
    }

    #[tokio::test]
    async fn a_write_times_out_if_the_client_does_not_read() {
        let (node, mut client) = duplex(1);
        let mut node = WriteTimeout::new(TokioIo::new(node), Duration::from_millis(50));
        assert_eq!(write(&mut node).await.unwrap(), 1);
        assert_eq!(write(&mut node).await.unwrap_err().kind(), io::ErrorKind::TimedOut);
        client.read_u8().await.unwrap();
        assert_eq!(write(&mut node).await.unwrap(), 1);
    }
}
