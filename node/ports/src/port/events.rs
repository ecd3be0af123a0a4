//! Events, and their positions in the ledger.

use std::{fmt, str::FromStr};

use precinto_protocol::{identity::MemberId, outcome::Event, transaction::TransactionId};

/// The position of an event: the height of its block, and its index among all events of that block.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Cursor {
    /// Height of the block.
    pub height: u64,
    /// Index among the events of the block, over all its transactions in order.
    pub index: u32,
}

impl Cursor {
    /// Returns the next position.
    pub fn next(self) -> Cursor {
        match self.index.checked_add(1) {
            Some(index) => Cursor { index, ..self },
            None => Cursor { height: self.height.saturating_add(1), index: 0 },
        }
    }

    /// Returns the previous position, whether or not it holds an event; `None` before the first.
    pub fn previous(self) -> Option<Cursor> {
        match self.index.checked_sub(1) {
            Some(index) => Some(Cursor { index, ..self }),
            None => Some(Cursor { height: self.height.checked_sub(1)?, index: u32::MAX }),
        }
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.height, self.index)
    }
}

/// The text is neither `<height>` nor `<height>-<index>`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected <height> or <height>-<index>")]
pub struct ParseCursorError;

impl FromStr for Cursor {
    type Err = ParseCursorError;

    /// Parses a cursor. A height alone means the first event of that block.
    fn from_str(text: &str) -> Result<Cursor, ParseCursorError> {
        let (height, index) = text.split_once('-').unwrap_or((text, "0"));
        // Reject a plus sign explicitly, because integer parsing would accept it.
        if text.contains('+') {
            return Err(ParseCursorError);
        }
        match (height.parse(), index.parse()) {
            (Ok(height), Ok(index)) => Ok(Cursor { height, index }),
            _ => Err(ParseCursorError),
        }
    }
}

/// An event with its position and origin.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct EventView {
    /// Position of the event.
    pub cursor: Cursor,
    /// Epoch of the block; `None` for the arrival of a record, which is not on the ledger.
    pub epoch: Option<u32>,
    /// Ledger time of the block, Unix time in milliseconds.
    pub time_ms: u64,
    /// The transaction that emitted it.
    pub transaction: TransactionId,
    /// The author's member.
    pub member: MemberId,
    /// The event.
    pub event: Event,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_round_trip_and_bad_ones_are_refused() {
        let cursor = Cursor { height: 12, index: 3 };
        assert_eq!(cursor.to_string().parse(), Ok(cursor));
        assert_eq!("12".parse(), Ok(Cursor { height: 12, index: 0 }));
        for bad in ["", "-", "12-", "-3", "+1", "1-+2", "a", "1-2-3", "99999999999999999999"] {
            assert_eq!(bad.parse::<Cursor>(), Err(ParseCursorError), "{bad}");
        }
    }

    #[test]
    fn previous_is_the_inverse_of_next_also_across_blocks() {
        for cursor in [Cursor { height: 5, index: 0 }, Cursor { height: 5, index: 7 }] {
            assert_eq!(cursor.previous().map(Cursor::next), Some(cursor));
        }
        assert_eq!(Cursor { height: 0, index: 0 }.previous(), None);
    }
}
