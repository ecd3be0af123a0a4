//! The contract `models`: the registry of each member's risk models.
//!
//! # Mental model
//! A model is a [notarized record](notary) whose only public fact is its status:
//!
//! ```text
//!           notarize              activate           retire, or activate another model
//! (absent) ---------> candidate ----------> active -----------------------------------> retired
//!                                              ^--------------------- activate -----------'
//! ```
//! A model that runs outside the nodes is never active: `approve` records its approver, and sets or
//! keeps the status `candidate`.
//!
//! Methods: `notarize`, `activate`, `approve`, `retire`, `withdraw`. Queries: `record`, `history`,
//! `list`, `reason`.
//!
//! An activation or an approval can have a reason, which the member's node has encrypted. The
//! contract only stores the bytes.
//!
//! # Invariants
//! * The commitment of a model never changes, so an approval always refers to the same model card.
//! * A member has at most one active model, and that model is not withdrawn.
//! * The person who activates or approves a model is not the person who registered it (four-eyes
//!   approval).
//!
//! # What this crate must never depend on
//! Anything but the contract SDK, the notary and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

use alloc::vec::Vec;

use minicbor::bytes::ByteVec;
use notary::{Kind, code::SAME_PERSON};
use precinto_contract::{
    CallContext, Contract, Host, Key, Rejection, Result, author, bad_argument, check_member,
    decode_args, encode_result,
};
use precinto_protocol::{
    aeo::Person,
    cbor,
    records::{
        ModelFacts, ModelStatus, Notarize, RecordId, RecordQuery, Withdraw,
        model::{self, ACTIVE, AUTHOR, ChangeStatus},
    },
};

/// Rejection code: the model's status does not allow the change.
pub const WRONG_STATUS: &str = "wrong-model-status";

/// First component of the keys that store the reason for an activation or approval.
const REASON: &[u8] = b"n";

/// Size limit of an encrypted reason: 500 characters of UTF-8, with padding, nonce and tag.
const MAX_REASON_BYTES: usize = 2100;

/// The contract.
pub struct Models;

impl Contract for Models {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "notarize" => register(host, args),
            "activate" => activate_or_approve(host, args, ModelStatus::Active),
            "approve" => activate_or_approve(host, args, ModelStatus::Candidate),
            "retire" => retire(host, &decode_args::<ChangeStatus>(args)?.id),
            "withdraw" => withdraw(host, args),
            other => Err(Rejection::unknown_method(other)),
        }
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "reason" => reason(host, args),
            _ => notary::query::<Self>(host, method, args),
        }
    }
}

impl Kind for Models {
    const CONTRACT: &'static str = model::CONTRACT;
    type Facts = ModelFacts;

    fn check(facts: &ModelFacts, _: &CallContext) -> Result<()> {
        match facts.status {
            ModelStatus::Candidate => Ok(()),
            _ => Err(bad_argument("facts.status", "must be `candidate` for a new model")),
        }
    }
}

/// `notarize`: registers a model as a candidate, and stores its author for the four-eyes check.
fn register(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Notarize::<ModelFacts> { id, .. } = decode_args(args)?;
    let output = notary::call::<Models>(host, "notarize", args)?;
    let context = host.context();
    host.write(&author_key(&context, &id)?, &Person::of(author(&context)?));
    Ok(output)
}

/// `activate` and `approve`: records a second person's decision to use a model, and sets the
/// model's status to `status`.
fn activate_or_approve(host: &mut dyn Host, args: &[u8], status: ModelStatus) -> Result<Vec<u8>> {
    let (id, reason) = match cbor::decode::<(RecordId, ByteVec)>(args) {
        Ok((id, reason)) => (id, Some(reason)),
        Err(_) => (decode_args::<ChangeStatus>(args)?.id, None),
    };
    let id = &id;
    let is_activation = status == ModelStatus::Active;
    if reason.as_ref().is_some_and(|it| it.len() > MAX_REASON_BYTES) {
        return Err(bad_argument("reason", "must have at most 2100 bytes"));
    }
    let context = host.context();
    let approver = Person::of(author(&context)?);
    let active_model_key = active_key(&context)?;
    let trainer = host.read::<Person>(&author_key(&context, id)?)?;
    if trainer.is_some_and(|trainer| !approver.is_other_than(&trainer)) {
        let message =
            "the author of a model cannot activate or approve it; another supervisor must";
        return Err(Rejection::new(SAME_PERSON, message));
    }
    match host.read::<RecordId>(&active_model_key)? {
        Some(previous) if previous == *id => {
            return Err(Rejection::new(WRONG_STATUS, "the model is already active"));
        }
        Some(previous) if is_activation => drop(retire(host, &previous)?),
        _ => {}
    }
    if is_activation {
        host.write(&active_model_key, id);
    }
    let event = if is_activation { "activated" } else { "approved" };
    let mut version_number = 0;
    let output = notary::restate::<Models>(host, id, event, |version| {
        // `version.number` is the number of the new version, and the registration was version 1. A
        // number above 2 therefore means that the model has changed since its registration. If the
        // model is a candidate, the last change can only have been an approval.
        if !is_activation && version.facts.status == status && version.number > 2 {
            return Err(Rejection::new(WRONG_STATUS, "the model is already approved"));
        }
        version.facts.status = status;
        version.approved_by = approver.pseudonym;
        version_number = version.number;
        Ok(())
    })?;
    if let Some(reason) = reason {
        host.write(&reason_key(&author(&context)?.member, id, version_number), &reason);
    }
    Ok(output)
}

/// `reason`: returns the encrypted reason that was stored with a version of a model, if any.
fn reason(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let (RecordQuery { member, id }, version_number) = decode_args(args)?;
    check_member("member", &member)?;
    encode_result(&host.read::<ByteVec>(&reason_key(&member, &id, version_number))?)
}

fn retire(host: &mut dyn Host, id: &RecordId) -> Result<Vec<u8>> {
    let active_model_key = active_key(&host.context())?;
    if host.read::<RecordId>(&active_model_key)? == Some(*id) {
        host.remove(&active_model_key);
    }
    notary::restate::<Models>(host, id, "retired", |version| {
        match core::mem::replace(&mut version.facts.status, ModelStatus::Retired) {
            ModelStatus::Retired => {
                Err(Rejection::new(WRONG_STATUS, "the model is already retired"))
            }
            _ => Ok(()),
        }
    })
}

fn withdraw(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let (Withdraw { id, .. }, _) = notary::decode_withdrawal(args)?;
    if host.read::<RecordId>(&active_key(&host.context())?)? == Some(id) {
        return Err(Rejection::new(WRONG_STATUS, "the model is active; retire it first"));
    }
    notary::call::<Models>(host, "withdraw", args)
}

fn active_key(context: &CallContext) -> Result<Key> {
    Ok(Key::new(ACTIVE).with(&author(context)?.member))
}

fn author_key(context: &CallContext, id: &RecordId) -> Result<Key> {
    Ok(Key::new(AUTHOR).with(&author(context)?.member).with(id.0))
}

fn reason_key(member: &str, id: &RecordId, version: u32) -> Key {
    Key::new(REASON).with(member).with(id.0).with_u64(version.into())
}

precinto_contract::export_contract!(Models);
