#!/usr/bin/env python3
"""Writes notation.json and contract-state.json. With --check, fails if they differ.

Every expected value is stated here, so no implementation of the notation is checked against itself.
"""

import base64
import json
import pathlib
import sys

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from generate_log_state import cbor, key, leaf_hash, plain, prefix_proof, record_log, sha256, state_root, tagged, u64

VALUES = {
    "00": 0, "17": 23, "1818": 24, "18ff": 255, "190100": 256, "19ffff": 65535, "1a00010000": 65536,
    "1affffffff": 2**32 - 1, "1b0000000100000000": 2**32, "1b00038d7ea4c68000": 10**15, "20": -1, "3818": -25,
    "1b001fffffffffffff": 2**53 - 1,
    "3b001ffffffffffffe": 1 - 2**53,
    "1b0020000000000000": {"$int": "9007199254740992"},
    "3b001fffffffffffff": {"$int": "-9007199254740992"},
    "1bffffffffffffffff": {"$int": "18446744073709551615"},
    "3bffffffffffffffff": {"$int": "-18446744073709551616"},
    "40": {"$bytes": ""},
    "4200ff": {"$bytes": "00ff"},
    **{cbor(it).hex(): it for it in ("", "a", "$int", "\ufeffñ\0\x7f\u202e", "\U0001f4e6", '":1.5 -0\\')},
    "f4": False, "f5": True, "f6": None, "80": [], "8201816161": [1, ["a"]], "a0": {},
    "a262616101616202": {"aa": 1, "b": 2},
    "a3600062313001613902": {"": 0, "10": 1, "9": 2},
    "a263efbfbd0164f09f93a602": {"\ufffd": 1, "\U0001f4e6": 2},
    "a1695f5f70726f746f5f5fa0": {"__proto__": {}},
    "a261620262616101": {"$map": [["b", 2], ["aa", 1]]},
    "a16424696e746131": {"$map": [["$int", "1"]]},
    "a202f601f6": {"$map": [[2, None], [1, None]]},
    "a30100f500613100": {"$map": [[1, 0], [True, 0], ["1", 0]]},
    "a24100008001": {"$map": [[{"$bytes": "00"}, 0], [[], 1]]},
    "c24101": {"$tag": [2, {"$bytes": "01"}]},
    "dbffffffffffffffff00": {"$tag": [{"$int": "18446744073709551615"}, 0]},
    "e0": {"$simple": 0}, "f7": {"$simple": 23}, "f820": {"$simple": 32}, "f8ff": {"$simple": 255},
    "f90000": {"$float": "0000"},
    "fa7fc00001": {"$float": "7fc00001"},
    "fb8000000000000000": {"$float": "8000000000000000"},
    "a100" * 32 + "40": json.loads('{"$map":[[0,' * 32 + '{"$bytes":""}' + "]]}" * 32),
}
RAW = [
    "", "0000", "18", "1817", "1900ff", "5800", "1c", "ff", "9f00ff", "61ff", "63eda080", "f814", "f81f",
    "a201000101", "a2616100616101", "5bffffffffffffffff", "9bffffffffffffffff", "81" * 33 + "00",
]
OTHER_SPELLINGS = {
    ' {"b": 2, "aa": 1}\n': "a262616101616202",
    '{"$map": [["a", 1]]}': "a1616101",
    '{"$int": "-1"}': "20",
    '{"$bytes": "aB"}': "41ab",
    '{"$simple": 22}': "f6",
    '{"$raw": "00"}': "00",
}
REFUSED = [
    "", "0 0", "[0,]", "NaN", "1.5", "1.0", "1e3", "-0", "01", "9007199254740992", "-9007199254740992",
    "18446744073709551616", r'"\ud800"', r'{"\udc00":0}', '{"a":1,"a":1}', r'[{"a":1,"\u0061":2}]',
    '{"$int":"1","$int":"1"}', '{"$int":"1","a":1}', '{"$raw":"00","a":1}', '{"$other":1}', '{"$int":1}',
    *(json.dumps({"$int": it}) for it in ("", "+1", "01", "-0", "1\n", "0x1", str(2**64), str(-(2**64) - 1))),
    *(json.dumps({"$bytes": it}) for it in ("0", "0g", "00  ff", 0, [0], None)),
    *(json.dumps({"$map": it}) for it in ({}, [[1]], ["ab"], [[1, 2, 3]], [[1, 0], [{"$int": "1"}, 0]])),
    *(json.dumps({"$tag": it}) for it in (1, [1], [-1, 0], [True, 0], ["1", 0])),
    *(json.dumps({"$simple": it}) for it in (-1, 24, 31, 256, True)),
    '{"$float":"00"}', '{"$float":1}', '[{"$raw":"00"}]', "[" * 33 + "0" + "]" * 33,
]
KEYS = [
    ([], []),
    ([b"seal", u64(17), b"17", b""], ["seal", 17, "17", ""]),
    (["\ufeffñ".encode(), b"12345678"], ["\ufeffñ", "12345678"]),
    ([u64(0), u64(2**53 - 1), u64(2**53)], [0, 2**53 - 1, {"$bytes": "0020000000000000"}]),
    ([b"\xff", b"a\n", b"\x7f"], [{"$bytes": "ff"}, {"$bytes": "610a"}, {"$bytes": "7f"}]),
]
REFUSED_KEYS = ['"seal"', "[-1]", "[1.0]", "[true]", "[null]", "[[]]", '[{"$int":"18446744073709551616"}]']


def notation_vectors():
    values = {**VALUES, **{it: {"$raw": it} for it in RAW}}
    return {
        "values": [{"cbor": encoded, "json": json.dumps(it)} for encoded, it in values.items()],
        "other_spellings": [{"cbor": encoded, "json": it} for it, encoded in OTHER_SPELLINGS.items()],
        "refused": REFUSED,
        "keys": [{"components": [part.hex() for part in parts], "json": json.dumps(it)} for parts, it in KEYS],
        "refused_keys": REFUSED_KEYS,
    }


CHANNEL = sha256(b"channel")
MODULE = sha256(b"module")
SIGNER = Ed25519PrivateKey.from_private_bytes(sha256(b"signer"))
PUBLIC_KEY = SIGNER.public_key().public_bytes_raw()
TIME_MS = 1_800_000_000_000
SEALS = key(1, b"contract", b"seals")
STOCK = key(1, b"contract", b"stock")
IMITATION = key(13, b"contract", b"permits")
EVENTS = ["closed", "broken"]
# A value is a byte string, or the list of a record log's entries.
STATE = {
    SEALS: cbor([12, "seals", 2, MODULE, [["close", "owner"]]]),
    STOCK: cbor([13, "stock", 1, MODULE, []]),
    key(12, b"h", u64(17)): [[1, index, TIME_MS, sha256(cbor(it)), "uy-dna", cbor(it)] for index, it in enumerate(EVENTS)],
    key(12, b"m", b"\x00\xff"): b"",
    key(12, b"seal", u64(17)): cbor(["Paysandú\x1b\u202e", 2**64 - 1]),
    key(12, b"seal", u64(18)): b"\xf6",
    IMITATION: cbor([12, "permits", 1, MODULE, []]),
}
SHOWN = [
    {"key": ["h", 17], "log": [
        {"transaction": sha256(cbor(it)).hex(), "member": "uy-dna", "time_ms": TIME_MS, "value": it} for it in EVENTS
    ]},
    {"key": ["m", {"$bytes": "00ff"}], "value": {"$raw": ""}},
    {"key": ["seal", 17], "value": ["Paysandú\x1b\u202e", {"$int": "18446744073709551615"}]},
    {"key": ["seal", 18], "value": None},
]
TREE = sorted(
    (name, plain(value) if isinstance(value, bytes) else record_log([cbor(it) for it in value]))
    for name, value in STATE.items()
)


def listing(prefix, state=STATE):
    """Returns the records of `state` under a prefix, with the proof from the true state."""
    kind, fields = prefix_proof(TREE, prefix)
    if kind == 1:
        fields[0] = [[name, [int(isinstance(it, list)), [it]]] for name, it in state.items() if name.startswith(prefix)]
    return [prefix, [kind, fields]]


def bundle(*listings):
    """Returns the file of a proof in base64. Its log has one block."""
    signer_set = tagged("precinto/signer-set", cbor([1, [[1, "uy-dna", PUBLIC_KEY]]]))
    unused = bytes(32)
    block = [1, 2, CHANNEL, 0, 1, unused, unused, TIME_MS, 1, unused, state_root(TREE), 0, 0, 1, signer_set, 1]
    root = base64.b64encode(leaf_hash(cbor(block))).decode()
    time_s = TIME_MS // 1000
    signature = SIGNER.sign(f"cosignature/v1\ntime {time_s}\nprecinto/{CHANNEL.hex()}/0\n1\n{root}\n".encode())
    body = cbor([[], [1, [[1, time_s, signature]], block, []], [[1, [it]] for it in listings]])
    return base64.b64encode(cbor(["precinto/proof/1", body, tagged("precinto/proof", body)])).decode()


def state_vector(name, components, shown_prefix):
    prefix = key(12, *components)
    entries = [it for it in SHOWN if it["key"][: len(components)] == shown_prefix]
    content = [
        [state_key, [value] if isinstance(value, bytes) else [it[5] for it in value]]
        for state_key, value in STATE.items() if state_key.startswith(prefix)
    ]
    text = json.dumps(shown_prefix, separators=(",", ":"))
    found = f"Keys that begin with {text}: {len(entries)} (fingerprint {sha256(cbor(content))[:8].hex()})"
    contract = {"contract": "seals", "contract_id": 12, "contract_version": 2, "code_hash": MODULE.hex()}
    return {
        "name": name,
        "bundle": bundle(listing(SEALS), listing(prefix)),
        "answer": found if entries else f"ABSENT: no key begins with {text}",
        "states": [{**contract, "prefix": shown_prefix, "entries": entries}],
    }


def contract_state_vectors():
    prefix = key(12, b"seal")
    seal = key(12, b"seal", u64(17))
    history = key(12, b"h", u64(17))
    unnamed = {
        "no registry entry": [listing(prefix)],
        "the registry entry of another contract": [listing(STOCK), listing(prefix)],
        "a contract imitates the registry": [listing(prefix), listing(IMITATION)],
    }
    refused = {
        "an omitted key": [listing(SEALS), listing(prefix, {seal: STATE[seal]})],
        "one key as the whole prefix": [listing(SEALS), [prefix, listing(seal)[1]]],
        "one absence as an empty prefix": [listing(SEALS), [prefix, listing(key(12, b"seal", u64(16)))[1]]],
        "an altered value": [listing(SEALS), listing(seal, {seal: b"\x00"})],
        "a shortened log": [listing(SEALS), listing(history, {history: STATE[history][:1]})],
        "an altered contract id": [listing(STOCK, {STOCK: cbor([12, "stock", 1, MODULE, []])}), listing(prefix)],
    }
    return {
        "trust": {
            "channel": CHANNEL.hex(),
            "attest_members": 1,
            "signers": [{"node": 1, "member": "uy-dna", "key": PUBLIC_KEY.hex()}],
            "contracts": {"governance": 1, "aeo": 2},
        },
        "accepted": [
            state_vector("a key", [b"seal", u64(17)], ["seal", 17]),
            state_vector("a prefix", [b"seal"], ["seal"]),
            state_vector("an absence", [b"seal", u64(19)], ["seal", 19]),
            state_vector("a record log", [b"h", u64(17)], ["h", 17]),
            state_vector("an empty value", [b"m", b"\x00\xff"], ["m", {"$bytes": "00ff"}]),
            state_vector("the whole contract", [], []),
            *({"name": name, "bundle": bundle(*it), "states": []} for name, it in unnamed.items()),
        ],
        "refused": [{"name": name, "bundle": bundle(*it)} for name, it in refused.items()],
    }


def main():
    for name, vectors in (("notation", notation_vectors()), ("contract-state", contract_state_vectors())):
        path = pathlib.Path(__file__).with_name(f"{name}.json")
        text = json.dumps(vectors, indent=1) + "\n"
        if "--check" not in sys.argv:
            path.write_text(text)
        elif path.read_text() != text:
            sys.exit(f"not what this script writes: {path.name}")


if __name__ == "__main__":
    main()
