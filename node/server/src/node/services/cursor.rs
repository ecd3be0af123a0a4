//! Pagination cursors for requests that list records in the ledger's order.

use std::{fmt, str::FromStr};

use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    agreements::RecordRef,
    records::{RecordId, Version},
};
use precinto_records::RecordType;

/// Maximum length of the owner in a cursor, in bytes. The limit is enough for every member id, and
/// small enough for a state key.
const MAX_OWNER_BYTES: usize = 32;

/// Owner and id of a record. As a cursor it is written `owner.id`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(in crate::node) struct RecordKey {
    pub owner: String,
    pub id: RecordId,
}

impl RecordKey {
    /// Returns the key of a version's record.
    pub(in crate::node) fn of<F>(version: &Version<F>) -> RecordKey {
        RecordKey { owner: version.member.clone(), id: version.id }
    }

    /// Combines this key with a record type into a [`RecordRef`].
    pub(in crate::node) fn into_record_ref(self, record_type: RecordType) -> RecordRef {
        RecordRef { owner: self.owner, record_type, id: self.id }
    }
}

impl fmt::Display for RecordKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.owner, self.id)
    }
}

impl FromStr for RecordKey {
    type Err = NodeError;

    fn from_str(text: &str) -> Result<RecordKey, NodeError> {
        let (owner, id) = text.split_once('.').ok_or_else(bad_cursor)?;
        let id = id.parse().ok().filter(|_| owner.len() <= MAX_OWNER_BYTES);
        Ok(RecordKey { owner: owner.into(), id: id.ok_or_else(bad_cursor)? })
    }
}

pub(in crate::node) fn bad_cursor() -> NodeError {
    NodeError::new(
        codes::INVALID_PARAMETER,
        "cursor: expected the `next` value of the previous page",
    )
}
