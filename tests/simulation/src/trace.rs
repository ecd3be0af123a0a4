//! The trace of a run: a hash of its events and, optionally, a readable log.

use std::io::Write;

use precinto_protocol::identity::NodeId;

/// Records every delivery and output, so two runs with the same hash behaved identically.
pub(crate) struct Trace {
    hash: u64,
    lines: Option<Box<dyn Write>>,
}

/// The constants of 64-bit FNV-1a. The hash only needs to detect accidental differences.
const OFFSET: u64 = 0xcbf2_9ce4_8422_2325;
const PRIME: u64 = 0x0100_0000_01b3;

impl Trace {
    /// Creates an empty trace, which writes its log to `lines` if specified.
    pub(crate) fn new(lines: Option<Box<dyn Write>>) -> Trace {
        Trace { hash: OFFSET, lines }
    }

    /// Records the event `what` on `node` (0 for no node) at the time `now`, in microseconds.
    /// `number` and `bytes` are the event's details.
    pub(crate) fn event(&mut self, now: u64, node: NodeId, what: &str, number: u64, bytes: &[u8]) {
        for value in [now, node, number, bytes.len() as u64] {
            self.mix(&value.to_be_bytes());
        }
        self.mix(what.as_bytes());
        self.mix(bytes);
        if let Some(lines) = &mut self.lines {
            let seconds = now / 1_000_000;
            let micros = now % 1_000_000;
            // Ignore write errors, such as a closed pipe.
            let _ = writeln!(
                lines,
                "{seconds:3}.{micros:06} n{node} {what} {number} ({} B)",
                bytes.len()
            );
        }
    }

    /// Writes a log line that does not affect the hash.
    pub(crate) fn remark(&mut self, now: u64, text: impl FnOnce() -> String) {
        if let Some(lines) = &mut self.lines {
            let seconds = now / 1_000_000;
            let micros = now % 1_000_000;
            // Ignore write errors, such as a closed pipe.
            let _ = writeln!(lines, "{seconds:3}.{micros:06} -- {}", text());
        }
    }

    fn mix(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.hash = (self.hash ^ u64::from(*byte)).wrapping_mul(PRIME);
        }
    }

    /// The hash of everything so far.
    pub(crate) fn hash(&self) -> u64 {
        self.hash
    }
}
