//! Decodes untrusted files in child processes with limits on memory and time.
//!
//! # Mental model
//! A [`Decoder`] starts the running binary again for each file, and sends it a [`Job`] and the file
//! through a socket. The child calls [`serve`], sets its own resource limits, and writes messages
//! to an [`Output`]. The parent reads them from the [`Child`]. A failed allocation, a panic or an
//! endless loop in a parser thus becomes a [`Failure`].
//!
//! # Invariants
//! * The limits apply before the child reads the file.
//! * A child ends with its caller: when the [`Child`] or the future of [`Decoder::run`] is dropped,
//!   or the parent dies.
//! * The file reaches neither the disk nor the log.
//! * The child has the parent's user and file access: it limits resource use, but is not a security
//!   sandbox.
//!
//! # What this crate must never depend on
//! Our other crates: callers supply the parsers.
#![forbid(unsafe_code)]

mod child;
mod parent;

use std::io::{self, Read, Write};

pub use child::{Entry, Output, serve};
pub use parent::{Child, Decoder};
use serde::{Serialize, de::DeserializeOwned};

/// The parameters and the parser for one kind of file.
pub trait Job: Serialize + DeserializeOwned + Send + 'static {
    /// The resource limits of the child.
    const LIMITS: Limits;

    /// Decodes the file, in the child.
    fn run(self, file: &[u8], output: &mut Output);
}

/// The resource limits of one child.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Heap, including the file, in MiB.
    pub memory_mib: u64,
    /// Processor time, in seconds.
    pub cpu_seconds: u64,
    /// Size of one message to the parent, in MiB.
    pub message_mib: u64,
}

/// The reason why a child returned no result.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// The child exceeded [`Limits::memory_mib`] or its stack.
    #[error("decoding the file needs more than {0} MiB of memory")]
    Memory(u64),
    /// The child exceeded [`Limits::cpu_seconds`].
    #[error("decoding the file needs more than {0} seconds of processor time")]
    Time(u64),
    /// A message exceeded [`Limits::message_mib`].
    #[error("a part of the file decodes to more than {0} MiB")]
    Output(u64),
    /// The parser panicked.
    #[error("failed to decode the file, which may be damaged")]
    Crashed,
    /// The cause is the host and not the file, so another attempt may succeed.
    #[error("failed to run the decoder process: {0}")]
    Unavailable(#[from] io::Error),
}

/// Writes the parts as one frame.
fn write_frame(writer: &mut impl Write, parts: &[impl AsRef<[u8]>]) -> io::Result<()> {
    let length: usize = parts.iter().map(|part| part.as_ref().len()).sum();
    writer.write_all(&(length as u64).to_le_bytes())?;
    parts.iter().try_for_each(|part| writer.write_all(part.as_ref()))
}

/// Reads one frame. The error is `FileTooLarge` if the frame exceeds `limit` bytes.
fn read_frame(reader: &mut impl Read, limit: u64) -> io::Result<Vec<u8>> {
    let mut length = [0; 8];
    reader.read_exact(&mut length)?;
    let length = u64::from_le_bytes(length);
    if length > limit {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    let mut bytes = vec![0; length as usize];
    reader.read_exact(&mut bytes)?;
    Ok(bytes)
}
