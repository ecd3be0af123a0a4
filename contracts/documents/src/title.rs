//! Transfer and surrender of titles. Any member may submit these calls, because the traders'
//! signatures authorize them.
//!
//! A *title* is the ownership of a transferable document, such as a bill of lading. The placeholder
//! key [`ISSUER`] holds it before the first holder and after the surrender.

use alloc::{format, vec::Vec};

use precinto_contract::{Host, Rejection, Result, decode_args};
use precinto_protocol::{
    documents::{
        Document, DocumentAction, DocumentStatus, FirstHolder, HandOver, Surrender, Title,
        Transfer, title::ISSUER,
    },
    hash::Hash,
};

use crate::{code, keys, record};

/// Creates the title of a new document, which the first holder must have accepted.
pub(crate) fn create(host: &mut dyn Host, document: &Hash, holder: FirstHolder) -> Result<Title> {
    let FirstHolder { key, acceptance } = holder;
    let channel = host.context().channel;
    let hand_over = HandOver { channel, document: *document, from: ISSUER, to: key, number: 0 };
    check_accepted(host, &hand_over, &acceptance)?;
    Ok(apply_transfer(host, &hand_over))
}

/// `transfer`: the holder hands the title over to another key.
pub(crate) fn transfer(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Transfer { document, to, number, signature, acceptance } = decode_args(args)?;
    let document = record::load(host, &document)?;
    let hand_over = verify_transfer(host, &document, to, number, &signature)?;
    check_accepted(host, &hand_over, &acceptance)?;
    let title = Some(apply_transfer(host, &hand_over));
    record::store(host, DocumentAction::Transfer, Document { title, ..document })
}

/// `surrender`: the holder gives the title up to the issuer.
pub(crate) fn surrender(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Surrender { document, number, signature } = decode_args(args)?;
    let document = record::load(host, &document)?;
    let hand_over = verify_transfer(host, &document, ISSUER, number, &signature)?;
    let title = Some(apply_transfer(host, &hand_over));
    let status = DocumentStatus::Surrendered;
    record::store(host, DocumentAction::Surrender, Document { title, status, ..document })
}

/// Checks that the current holder signed this transfer, and that it is the next one in sequence.
/// Returns the signed [`HandOver`].
fn verify_transfer(
    host: &dyn Host,
    document: &Document,
    to: [u8; 32],
    number: u32,
    signature: &[u8; 64],
) -> Result<HandOver> {
    record::check_in_force(document)?;
    let title = document.title.as_ref().ok_or_else(|| {
        Rejection::new(code::NO_TITLE, "the document has no holder and cannot be transferred")
    })?;
    if number.checked_sub(1) != Some(title.number) {
        let message =
            format!("number: must follow the title's last transfer, number {}", title.number);
        return Err(Rejection::new(code::STALE_TRANSFER, message));
    }
    let channel = host.context().channel;
    let document = document.digest;
    let hand_over = HandOver { channel, document, from: title.holder, to, number };
    let message = hand_over.message();
    if !host.verify_signature(&title.holder, message.as_bytes(), signature) {
        return Err(Rejection::new(
            code::NOT_THE_HOLDER,
            "signature: not the current holder's signature of this transfer",
        ));
    }
    Ok(hand_over)
}

/// Checks that the new holder has also signed the transfer. Without this check, a title sent to a
/// mistyped key would be lost.
fn check_accepted(host: &dyn Host, hand_over: &HandOver, acceptance: &[u8; 64]) -> Result<()> {
    match host.verify_signature(&hand_over.to, hand_over.message().as_bytes(), acceptance) {
        true => Ok(()),
        false => Err(Rejection::new(
            code::NOT_ACCEPTED,
            "acceptance: not the new holder's signature of this transfer, or the key is invalid",
        )),
    }
}

/// Moves the title from the old to the new holder in the index, and returns the updated title.
fn apply_transfer(host: &mut dyn Host, hand_over: &HandOver) -> Title {
    let HandOver { document, from, to, number, .. } = hand_over;
    if *from != ISSUER {
        host.remove(&keys::holder_index_entry(from, document));
    }
    if *to != ISSUER {
        host.set(&keys::holder_index_entry(to, document), &[]);
    }
    Title { holder: *to, number: *number, since_ms: host.context().time_ms }
}
