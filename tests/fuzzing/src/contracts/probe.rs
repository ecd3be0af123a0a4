//! The contract `probe`, which calls every function of the host interface. Methods that panic or
//! never return are omitted, because natively they would stop the fuzzer.

use minicbor::bytes::ByteVec;
use precinto_protocol::cbor;
use probe::Probe;

use super::{Step, compare};
use crate::choices::Choices;

pub(crate) fn probe(bytes: &[u8]) {
    compare::<Probe>("probe", bytes, |_| {}, |choices, _| step(choices));
}

fn step(choices: &mut Choices<'_>) -> Step {
    let (method, args) = match choices.below(13) {
        0 => ("set", cbor::encode(&(key(choices), value(choices)))),
        1 => ("remove", cbor::encode(&(key(choices),))),
        2 => ("append", cbor::encode(&(key(choices), value(choices)))),
        3 => ("emit", cbor::encode(&(topic(choices), value(choices), choices.below(70) as u32))),
        4 => ("set-then-reject", cbor::encode(&(key(choices),))),
        5 => ("allocate", cbor::encode(&(u32::from(choices.any::<u16>()),))),
        6 => ("get", cbor::encode(&(key(choices),))),
        7 => {
            let prefix = choices.list(2, key);
            let after = choices.option(|choices| choices.list(2, key));
            ("scan", cbor::encode(&(prefix, after, choices.any::<u32>())))
        }
        8 => ("read", cbor::encode(&(key(choices), choices.below(5) as u64))),
        9 => ("len", cbor::encode(&(key(choices),))),
        10 => ("context", cbor::encode(&())),
        11 => ("sha256", cbor::encode(&(value(choices),))),
        _ => ("echo", cbor::encode(&(value(choices),))),
    };
    Step { method, args, query: choices.any() }
}

/// Returns one of a few keys, some of which are invalid.
fn key(choices: &mut Choices<'_>) -> ByteVec {
    let long = [7; 130];
    choices.one(&[&b"a"[..], b"b", b"ab", b"", b"\0", b"\0\xff", &long]).to_vec().into()
}

fn value(choices: &mut Choices<'_>) -> ByteVec {
    match choices.below(6) {
        0 => vec![1; 4 * 1024 + choices.below(2)],
        1 => vec![2; 32 * 1024 + choices.below(2)],
        _ => choices.bytes(40),
    }
    .into()
}

fn topic(choices: &mut Choices<'_>) -> String {
    choices.one(&["a.topic", "t", "", "Not A Topic", "\u{e9}"]).into()
}
