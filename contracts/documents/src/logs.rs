//! Reading a carnet's record logs.

use alloc::{format, vec::Vec};

use precinto_contract::{Host, Rejection, Result, decode_stored, scan};
use precinto_protocol::{
    documents::{Moved, MovementNote, exits::ExitNote},
    hash::Hash,
};

use crate::{code, keys};

pub(crate) fn load_movement(host: &dyn Host, carnet: &Hash, number: u64) -> Result<Moved> {
    let entry =
        number.checked_sub(1).and_then(|index| host.log_read(&keys::movements(carnet), index));
    let entry = entry.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_MOVEMENT, format!("the document has no movement {number}"))
    })?;
    decode_stored(&entry.payload)
}

pub(crate) fn load_notes(host: &dyn Host, carnet: &Hash) -> Result<Vec<MovementNote>> {
    let log = scan::log_page(host, &keys::notes(carnet), 0, u32::MAX);
    log.iter().map(|entry| decode_stored(&entry.payload)).collect()
}

pub(crate) fn load_exit_notes(host: &dyn Host, carnet: &Hash) -> Result<Vec<ExitNote>> {
    let log = scan::log_page(host, &keys::exit_notes(carnet), 0, u32::MAX);
    log.iter().map(|entry| decode_stored(&entry.payload)).collect()
}
