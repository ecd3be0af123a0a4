//! Orders to erase copies of a record that is not withdrawn, and the nodes' declarations that they
//! have done so.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{Destruction, RecordRef};
use crate::{
    cbor::{CborError, decode},
    commitment::RecordType,
    identity::{MemberId, NodeId},
    records::RecordId,
};

/// Arguments of the method `erase-replaced`: a record's owner orders every holder to erase the
/// record's replaced versions. Also the stored order, and the payload of the event
/// `agreements.erasure-ordered`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct EraseReplaced {
    /// The record.
    #[n(0)]
    pub record: RecordRef,
    /// Number of the first version to retain. The newest document is always retained.
    #[n(1)]
    pub before: u32,
    /// Ledger time of the order, Unix time in milliseconds; 0 in a call.
    #[n(2)]
    pub ordered_ms: u64,
    /// Pseudonym of the approver, if the member requires four-eyes approval.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub approved_by: Option<[u8; 16]>,
}

impl EraseReplaced {
    /// Name of the method.
    pub const METHOD: &str = "erase-replaced";
    /// Topic of the event.
    pub const TOPIC: &str = "agreements.erasure-ordered";

    /// Creates the arguments.
    pub fn new(record: RecordRef, before: u32, approved_by: Option<[u8; 16]>) -> EraseReplaced {
        EraseReplaced { record, before, ordered_ms: 0, approved_by }
    }
}

/// Arguments of the method `destroyed-replaced`: a node of the caller's member declares that it no
/// longer holds a record's replaced versions, up to but excluding version `before`. Also the stored
/// declaration, and the payload of the event `agreements.replaced-destroyed`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct ReplacedDestroyed {
    /// The record, the member and its node. The time is 0 in a call.
    #[n(0)]
    pub declaration: Destruction,
    /// The declaration covers the versions before this one.
    #[n(1)]
    pub before: u32,
}

impl ReplacedDestroyed {
    /// Name of the method.
    pub const METHOD: &str = "destroyed-replaced";
    /// Topic of the event.
    pub const TOPIC: &str = "agreements.replaced-destroyed";

    /// Creates the arguments with which a member's node confirms that it has executed an order.
    pub fn new(order: EraseReplaced, holder: MemberId, node: NodeId) -> ReplacedDestroyed {
        let declaration = Destruction { record: order.record, holder, declared_ms: 0, node };
        ReplacedDestroyed { declaration, before: order.before }
    }
}

/// Method `erase-copies`: all nodes of the caller's member erase their copies of another member's
/// records. Also the stored order, and the payload of the event `agreements.copies-erased`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct EraseCopies {
    /// The member that owns the records.
    #[n(0)]
    pub owner: MemberId,
    /// The record to erase; the member never receives it again. If `None`, the order covers all of
    /// the owner's records. It then stops applying to a record type once the two members conclude a
    /// new agreement for that type.
    #[n(1)]
    pub record: Option<(RecordType, RecordId)>,
    /// Ledger time of the order, Unix time in milliseconds; 0 in a call.
    #[n(2)]
    pub ordered_ms: u64,
}

impl EraseCopies {
    /// Name of the method.
    pub const METHOD: &str = "erase-copies";
    /// Topic of the event.
    pub const TOPIC: &str = "agreements.copies-erased";

    /// Creates the arguments.
    pub fn new(owner: MemberId, record: Option<(RecordType, RecordId)>) -> EraseCopies {
        EraseCopies { owner, record, ordered_ms: 0 }
    }

    /// Encodes a record, or `*` for all records, as the last component of the state key of an
    /// erasure order.
    pub fn component(record: Option<(RecordType, RecordId)>) -> Vec<u8> {
        record.map_or(b"*".into(), |(record_type, id)| [&[record_type as u8][..], &id.0].concat())
    }
}

/// Returns the record that an erasure event concerns, and a flag: `true` for an order to erase,
/// `false` for a declaration that a copy was erased. Returns `None` for any other event, and for an
/// order that concerns all records of an owner.
///
/// # Errors
/// If the payload cannot be decoded as the type that `topic` requires.
pub fn erased_record(topic: &str, payload: &[u8]) -> Result<Option<(RecordRef, bool)>, CborError> {
    Ok(match topic {
        "agreements.destroyed" => Some((decode::<Destruction>(payload)?.record, false)),
        ReplacedDestroyed::TOPIC => {
            Some((decode::<ReplacedDestroyed>(payload)?.declaration.record, false))
        }
        EraseReplaced::TOPIC => Some((decode::<EraseReplaced>(payload)?.record, true)),
        EraseCopies::TOPIC => {
            let EraseCopies { owner, record, .. } = decode(payload)?;
            record.map(|(record_type, id)| (RecordRef { owner, record_type, id }, true))
        }
        _ => None,
    })
}
