//! Frames on a stream: a length (u32, big-endian) and that many bytes. On request lanes a frame
//! starts with an [`Envelope`].

use std::io;

use bytes::{Bytes, BytesMut};
use futures::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, io::BufReader};

use crate::queue::Outgoing;

/// Size of a reader's buffer, so that one read from the connection can fetch several small frames.
const READ_BUFFER_BYTES: usize = 16 * 1024;

/// The type of a frame on a request lane.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    /// A request.
    Request,
    /// The reply to a request.
    Response,
    /// The refusal of a request. The body is empty.
    Refused,
}

/// The header of every frame on a request lane: the kind (one byte) and the correlation id (`u64`,
/// big-endian).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Envelope {
    pub(crate) kind: Kind,
    pub(crate) id: u64,
}

impl Envelope {
    /// The encoded length, in bytes.
    pub(crate) const BYTES: usize = 9;

    fn encode(self) -> [u8; Self::BYTES] {
        let mut bytes = [0; Self::BYTES];
        bytes[0] = match self.kind {
            Kind::Request => 0,
            Kind::Response => 1,
            Kind::Refused => 2,
        };
        bytes[1..].copy_from_slice(&self.id.to_be_bytes());
        bytes
    }

    /// Splits a frame into envelope and body; `None` if it is malformed.
    pub(crate) fn split(mut frame: Bytes) -> Option<(Envelope, Bytes)> {
        let (envelope_bytes, _) = frame.split_first_chunk::<{ Self::BYTES }>()?;
        let kind = match envelope_bytes[0] {
            0 => Kind::Request,
            1 => Kind::Response,
            2 if frame.len() == Self::BYTES => Kind::Refused,
            _ => return None,
        };
        let (_, id) = envelope_bytes.split_last_chunk::<8>()?;
        let id = u64::from_be_bytes(*id);
        Some((Envelope { kind, id }, frame.split_off(Self::BYTES)))
    }
}

/// The reason why a frame could not be read.
#[derive(Debug)]
pub(crate) enum ReadError {
    /// The stream was closed or broke.
    Closed,
    /// The frame's declared length, in bytes, exceeds the limit.
    Oversized(u32),
}

impl From<io::Error> for ReadError {
    fn from(_: io::Error) -> ReadError {
        ReadError::Closed
    }
}

/// Reads frames from a stream.
pub(crate) struct FrameReader<R>(BufReader<R>);

impl<R: AsyncRead + Unpin> FrameReader<R> {
    pub(crate) fn new(stream: R) -> FrameReader<R> {
        FrameReader(BufReader::with_capacity(READ_BUFFER_BYTES, stream))
    }

    /// Reads the length of the next frame, and fails if it exceeds `max`.
    pub(crate) async fn read_length(&mut self, max: usize) -> Result<usize, ReadError> {
        let mut bytes = [0; 4];
        self.0.read_exact(&mut bytes).await?;
        match u32::from_be_bytes(bytes) {
            length if length as usize > max => Err(ReadError::Oversized(length)),
            length => Ok(length as usize),
        }
    }

    /// Reads the `length` bytes of the frame.
    pub(crate) async fn read_body(&mut self, length: usize) -> Result<Bytes, ReadError> {
        let mut body = BytesMut::zeroed(length);
        self.0.read_exact(&mut body).await?;
        Ok(body.freeze())
    }
}

/// Writes one frame; the caller flushes.
pub(crate) async fn write_frame<W: AsyncWrite + Unpin>(
    stream: &mut W,
    frame: &Outgoing,
) -> io::Result<()> {
    let envelope_bytes = frame.envelope.map(Envelope::encode);
    let envelope_bytes = envelope_bytes.as_ref().map_or(&[][..], |bytes| &bytes[..]);
    let length = u32::try_from(envelope_bytes.len() + frame.body.len())
        .expect("the send queue limits each body to far less than 4 GiB");
    stream.write_all(&length.to_be_bytes()).await?;
    stream.write_all(envelope_bytes).await?;
    stream.write_all(&frame.body).await
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use futures::{FutureExt, io::Cursor};

    fn encode_frames(frames: &[Outgoing]) -> Vec<u8> {
        let mut bytes = Vec::new();
        for frame in frames {
            let done = write_frame(&mut bytes, frame).now_or_never();
            done.expect("writing to a Vec never blocks").expect("writing to a Vec cannot fail");
        }
        bytes
    }

    #[tokio::test]
    async fn frames_round_trip_and_a_truncated_frame_is_not_delivered() {
        let envelope = Envelope { kind: Kind::Response, id: 0x0102_0304_0506_0708 };
        let mut bytes = encode_frames(&[
            Outgoing { envelope: None, body: Bytes::from_static(b"abc") },
            Outgoing { envelope: None, body: Bytes::new() },
            Outgoing { envelope: Some(envelope), body: Bytes::from_static(b"d") },
        ]);
        bytes.extend([0, 0]);
        let mut reader = FrameReader::new(Cursor::new(bytes));
        let length = reader.read_length(3).await.expect("a frame");
        assert_eq!(reader.read_body(length).await.expect("the frame's body is complete"), "abc");
        assert_eq!(reader.read_length(3).await.expect("an empty frame"), 0);
        let length = reader.read_length(10).await.expect("a frame");
        let body = reader.read_body(length).await.expect("the frame's body is complete");
        assert_eq!(Envelope::split(body), Some((envelope, Bytes::from_static(b"d"))));
        assert_matches!(reader.read_length(1).await, Err(ReadError::Closed));
    }

    #[tokio::test]
    async fn a_frame_above_the_limit_is_refused_before_it_is_read() {
        let mut reader = FrameReader::new(Cursor::new(vec![0, 1, 0, 1]));
        assert_matches!(reader.read_length(1 << 16).await, Err(ReadError::Oversized(0x0001_0001)));
    }

    #[test]
    fn malformed_envelopes_are_refused() {
        assert_eq!(Envelope::split(Bytes::from_static(&[0; 8])), None, "too short");
        assert_eq!(Envelope::split(Bytes::from_static(&[3; 9])), None, "unknown kind");
        assert_eq!(Envelope::split(Bytes::from_static(&[2; 10])), None, "a refusal with a body");
    }
}
