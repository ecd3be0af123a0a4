//! Declarations by nodes that they have erased a withdrawn record.

use alloc::vec::Vec;

use precinto_contract::{
    Host, Result, author, check_member, decode_args, decode_stored, encode_result, scan,
};
use precinto_protocol::agreements::{Destroyed, Destruction, RecordRef};

use crate::keys;

/// `destroyed`: declares that a node of the author's member has erased its copy of a record. A node
/// that receives and erases the record again repeats the declaration.
pub(crate) fn declare(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Destroyed { record, node } = decode_args(args)?;
    check_member("owner", &record.owner)?;
    let context = host.context();
    let holder = author(&context)?.member.clone();
    let key = keys::destructions(&record).with(&holder).with_u64(node);
    let destruction = Destruction { record, holder, declared_ms: context.time_ms, node };
    host.write(&key, &destruction);
    host.publish("agreements.destroyed", &destruction);
    encode_result(&())
}

/// `destructions`: each node's latest declaration that it erased a record.
pub(crate) fn list(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let record: RecordRef = decode_args(args)?;
    check_member("owner", &record.owner)?;
    let entries = scan::all(host, &keys::destructions(&record));
    let destructions: Result<Vec<Destruction>> =
        entries.iter().map(|(_, bytes)| decode_stored(bytes)).collect();
    encode_result(&destructions?)
}
