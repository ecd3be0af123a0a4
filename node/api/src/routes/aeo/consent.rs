//! Keeps the holder's consent unchanged in an amendment that omits it.
//!
//! The contract's `amend` takes all terms, so the node fills in the stored consent. The node reads
//! the consent again just before it signs, and the call names the version that the node has read.
//! After a concurrent change, the contract therefore rejects the call, and the node signs a new
//! one. The concurrent change is never undone.

use precinto_ports::{NodePort, codes};
use precinto_protocol::{
    aeo::{
        Amend,
        schedule::{Guard, Guarded, amendments_after, deciding_at, first_day},
    },
    cbor,
};

use super::versions::History;
use crate::error::ApiError;

/// Sets the consent in `args` so that the amendment leaves the holder's consent unchanged at all
/// effective times. Returns the version of the authorization, or 0 if the authorization does not
/// exist yet: an earlier row of the same batch might grant it.
pub(super) async fn fill_in_stored_consent(
    node: &dyn NodePort,
    args: &mut Amend,
    guard: &Guard,
) -> Result<usize, ApiError> {
    let history = History::read(node, args.operator, &node.member(), &args.number).await?;
    let moments = &history.moments;
    if moments.is_empty() {
        return Ok(0);
    }
    let from_ms =
        args.effective_ms.unwrap_or(history.read_at.time_ms).max(first_day(moments).start_ms());
    let mut consent = history.terms(deciding_at(moments, from_ms).terms).consent;
    let mut changes_later = false;
    for index in amendments_after(moments, from_ms) {
        changes_later |= history.terms(index).consent != consent;
        consent = history.terms(index).consent;
    }
    // `consent` now has the value after the last amendment. For a correction or a renewal, the
    // contract changes only the terms that differ from the last ones. This value does not differ,
    // so the later changes of the consent are preserved. The exception is a renewal with `consent`
    // false: the contract withdraws the consent immediately, even if the withdrawal was scheduled
    // for later.
    let keeps_later_changes =
        guard.corrected_from.is_some() || (guard.renews_from.is_some() && consent);
    if changes_later && !keeps_later_changes {
        let detail = "another amendment changes the holder's consent at a later time, so this one must specify `consent`";
        return Err(ApiError::new("later-amendment", detail));
    }
    args.terms.consent = consent;
    Ok(moments.len())
}

/// Returns the encoded arguments of an amendment, with the consent that is stored now.
pub(super) async fn encode_with_stored_consent(
    node: &dyn NodePort,
    encoded_args: &[u8],
) -> Result<Vec<u8>, ApiError> {
    // The arguments have no `Guard` if the channel runs the earliest contract module.
    let unguarded_args = cbor::decode::<Amend>(encoded_args).ok();
    if let Some(mut args) = unguarded_args {
        fill_in_stored_consent(node, &mut args, &Guard::default()).await?;
        return Ok(cbor::encode(&args));
    }
    let (mut args, guard): Guarded<Amend> =
        cbor::decode(encoded_args).map_err(|error| ApiError::undecodable("an amendment", error))?;
    let version = fill_in_stored_consent(node, &mut args, &guard).await?;
    // If `follows` is older than `version`, the contract refuses the call. Refuse a newer `follows`
    // here: that version could exist when the call executes, with a consent that this node has not
    // read.
    if guard.follows.is_some_and(|expected| expected as usize > version) {
        guard.check_version(version).map_err(|detail| ApiError::new(codes::NOT_NEWEST, detail))?;
    }
    Ok(cbor::encode(&(args, guard)))
}
