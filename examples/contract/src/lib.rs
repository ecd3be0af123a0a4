//! The example of docs/internals/CONTRACTS.md: tariff quotas from which all members draw, first
//! come, first served.
//!
//! The methods `open`, `draw` and `raise` take `[name, kilograms]`, and the query `balance` takes a
//! name. All four return the balance in kilograms.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

use alloc::{format, string::String, vec::Vec};

use minicbor::{Decode, Encode};
use precinto_contract::{
    Contract, Host, Key, Rejection, Result, author, check_name, decode_args, encode_result,
};

/// Longest name of a quota, in bytes.
const MAX_NAME_BYTES: usize = 32;

/// The arguments of `raise`. A struct is encoded as the array of its fields, like a tuple.
#[derive(Encode, Decode)]
struct Increase {
    #[n(0)]
    name: String,
    #[n(1)]
    kilograms: u64,
}

/// The contract.
pub struct Quotas;

impl Contract for Quotas {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        let balance = match method {
            "open" => open(host, decode_args(args)?),
            "draw" => draw(host, decode_args(args)?),
            "raise" => raise(host, decode_args(args)?),
            other => Err(Rejection::unknown_method(other)),
        };
        encode_result(&balance?)
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "balance" => encode_result(&balance(host, decode_args(args)?)?),
            other => Err(Rejection::unknown_method(other)),
        }
    }
}

precinto_contract::export_contract!(Quotas);

fn open(host: &mut dyn Host, (name, kilograms): (&str, u64)) -> Result<u64> {
    let key = key(name)?;
    if host.get(&key).is_some() {
        return Err(Rejection::new("quota-exists", format!("quota {name} already exists")));
    }
    host.write(&key, &kilograms);
    Ok(kilograms)
}

fn draw(host: &mut dyn Host, (name, kilograms): (&str, u64)) -> Result<u64> {
    let before = balance(host, name)?;
    let Some(after) = before.checked_sub(kilograms) else {
        return Err(Rejection::new("quota-exceeded", format!("only {before} kg are left")));
    };
    host.write(&key(name)?, &after);
    // Take the member from the transaction's signature, because a caller could put any member into
    // the arguments.
    let member = author(&host.context())?.member.clone();
    host.publish("quota.drawn", &(name, member, kilograms));
    Ok(after)
}

fn raise(host: &mut dyn Host, Increase { name, kilograms }: Increase) -> Result<u64> {
    // An overflow panics, and a panic rejects the call.
    let after = balance(host, &name)? + kilograms;
    host.write(&key(&name)?, &after);
    Ok(after)
}

fn balance(host: &dyn Host, name: &str) -> Result<u64> {
    let unknown = || Rejection::new("unknown-quota", format!("quota {name} does not exist"));
    host.read(&key(name)?)?.ok_or_else(unknown)
}

fn key(name: &str) -> Result<Key> {
    check_name("name", name, MAX_NAME_BYTES)?;
    Ok(Key::new("balance").with(name))
}
