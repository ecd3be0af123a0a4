#!/usr/bin/env python3
"""Writes the seed corpus from the golden vectors: valid encodings, and nearly valid ones."""

import base64
import json
import pathlib
import random
import re

import seed_files

ROOT = pathlib.Path(__file__).resolve().parent.parent
VECTORS = ROOT / "schemas" / "vectors"
CORPUS = ROOT / "fuzz" / "corpus"
# A few refused vectors of each kind are enough, because libFuzzer generates more.
MOST_REFUSED = 6
# Lengths of the random seeds from which model-based targets read their choices. Any content works.
RANDOM_BYTES = (0, 16, 80, 300, 700)
MODELS = "policy log_proof state_proof raft_message snapshot aeo governance probe records".split()


def load(name):
    return json.loads((VECTORS / f"{name}.json").read_text())


def write(target, name, data):
    folder = CORPUS / target
    folder.mkdir(parents=True, exist_ok=True)
    (folder / f"seed-{name}").write_bytes(data)


def encoded(target, kind, items):
    """Writes a seed for each vector, which is either a hex string or an object with the field `encoded`."""
    for number, item in enumerate(items):
        text = item["encoded"] if isinstance(item, dict) else item
        write(target, f"{kind}-{number}", bytes.fromhex(text))


def formats():
    transaction = load("transaction")
    statement = load("statement")
    block = load("block")
    leaf = load("leaf")
    genesis = load("genesis")
    checkpoint = load("checkpoint")
    aeo = load("aeo")
    encoded("transaction", "good", transaction["transactions"])
    encoded("transaction", "statement", statement["statements"])
    encoded("transaction", "refused", transaction["refused"][:MOST_REFUSED])
    encoded("block", "good", block["blocks"])
    encoded("block", "badly-signed", block["badly_signed"])
    encoded("block", "refused", block["refused"][:MOST_REFUSED])
    encoded("leaf", "statement", [leaf["statement"]])
    encoded("leaf", "outcome", leaf["outcomes"])
    encoded("leaf", "block", [leaf["block"]])
    encoded("leaf", "refused", (leaf["refused_outcomes"] + leaf["refused_blocks"])[:MOST_REFUSED])
    encoded("registry", "genesis", [genesis["encoded"]])
    encoded("registry", "node", [genesis["retired_node"]["encoded"]])
    encoded("registry", "identity", [genesis["revoked_identity"]["encoded"]])
    encoded("registry", "entry", [entry["value"] for entry in genesis["entries"]])
    encoded("checkpoint", "good", checkpoint["checkpoints"])
    for number, item in enumerate(checkpoint["checkpoints"]):
        write("checkpoint", f"note-{number}", item["note"].encode())
        write("checkpoint", f"body-{number}", item["body"].encode())
    for number, item in enumerate(load("proof")["accepted"]):
        # A file holds its format, the bundle, and the bundle's hash.
        file = base64.b64decode(item["bundle"])
        write("proof", f"file-{number}", file)
        write("proof", f"bundle-{number}", file[21:-34])
        write("introduction", f"bundle-{number}", file[21:-34])
    encoded("contract_messages", "transition", [item["transition"] for item in aeo["history"]])
    encoded("contract_messages", "value", [aeo[key] for key in ("alias", "pending", "mra")])
    encoded("contract_messages", "time-line", [aeo["time_line"]])
    encoded("contract_messages", "query", [item["query"] for item in aeo["benefits"][:3]])
    records = load("records")
    encoded("contract_messages", "record", [records[key] for key in ("correct", "control_result", "reference_data")])
    encoded("contract_messages", "answer", [item["answer"] for item in aeo["benefits"][:3]])


class Encoded(bytes):
    """A value that is CBOR already."""


def cbor(value):
    """Encodes integers, bytes, strings, lists and None as CBOR."""
    if value is None:
        return b"\xf6"
    if isinstance(value, Encoded):
        return value
    if isinstance(value, bool):
        return b"\xf5" if value else b"\xf4"
    major, length, content = {
        int: lambda: (0, value, b""),
        bytes: lambda: (2, len(value), value),
        str: lambda: (3, len(value.encode()), value.encode()),
        list: lambda: (4, len(value), b"".join(map(cbor, value))),
    }[type(value)]()
    if length < 24:
        return bytes([major << 5 | length]) + content
    size = next(size for size in range(4) if length < 1 << (8 << size))
    return bytes([major << 5 | 24 + size]) + length.to_bytes(1 << size, "big") + content


def exchange():
    """Writes requests for a record, and each kind of reply: the variant's number, then its fields."""
    vectors = load("commitment")
    record = vectors["records"][0]
    wanted = [vectors["record_type"], bytes(16), bytes.fromhex(record["commitment"])]
    write("exchange_messages", "ask", cbor([[wanted], [[wanted], [wanted, "wrong-commitment"]], 300]))
    write("exchange_messages", "wanted-chunk", cbor([wanted, None, 1]))
    write("exchange_messages", "given-chunk", cbor([5, b"chunk"]))
    shown = bytes.fromhex(record["disclosure"])
    whole = cbor([0, ['{"finding":"drugs","lines":[1,2]}', bytes(32)]])
    part = b"\x82\x01\x82" + shown + cbor(["/author"])
    nothing = cbor([2, ["not-held"]])
    in_chunks = cbor([3, []])
    write("exchange_messages", "whole", whole)
    write("exchange_messages", "part", part)
    write("exchange_messages", "answer", b"\x84" + whole + part + nothing + in_chunks)


def peers():
    """Each request in the order of its variant, gossip, and replies."""
    digest = bytes(32)
    wanted = [1, bytes(16), bytes(32)]
    chunk = [wanted, digest, 1]
    keys = [[2, 5, digest], [1, 9, b"k" * 32]]
    requests = [[[b"call"]], [[7, [b"call"]]], [], [[[wanted], [], 7]], [chunk], [1000], [digest], [digest], []]
    requests += [[digest, True, 0], [], [keys], [[[wanted, True]]], [chunk]]
    for variant, fields in enumerate(requests):
        write("peer_messages", f"request-{variant}", cbor([variant, fields]))
    signed = [[digest, 0, 5, digest], 1, 9, bytes(64)]
    others = {
        "checkpoint": [0, [signed]],
        "nodes": [1, [[Encoded(bytes.fromhex(load("genesis")["retired_node"]["encoded"]))]]],
        "header": [2, [[[[digest, 0], 2, 3, digest, digest, digest], bytes(64)]]],
        "differs": [3, [[0, [signed, 3, [digest], True]]]],
        "signed": [3, [[1, [signed]]]],
        "blocks": [[bytes.fromhex(load("block")["blocks"][0]["encoded"]), digest]],
        "statement": Encoded(bytes.fromhex(load("receipt")["statement"])),
        "snapshot-chunk": [0, [9, 1]],
        "snapshot-blocks": [1, [9, 65536]],
        "returned": [[0, []], [1, []], [2, [[0, ["{}", digest]]]]],
        "refused": [[1, ["refused", "no"]]],
    }
    for name, value in others.items():
        write("peer_messages", name, cbor(value))


def files():
    for seed in (*seed_files.tables(), *seed_files.models(ROOT), *seed_files.backups()):
        write(*seed)
    genesis = Encoded(bytes.fromhex(load("genesis")["encoded"]))
    write("backup", "first", cbor([1, 1, genesis, "node = 1", bytes(32), [], [["tokens/admin", b"x"]]]))


def frames():
    """Writes a hello and some frames for each lane.

    A frame has a length, then a kind and an id (only on request lanes), then a body.
    """
    zero = b"\x58\x20" + bytes(32)
    hello = b"\x85" + zero + b"\x01" + zero + b"\x02" + b"\x50" + bytes(16)

    def frame(body):
        return len(body).to_bytes(4, "big") + body

    for lane in range(4):
        body = bytes([0]) + (7).to_bytes(8, "big") + b"body" if lane > 1 else b"body"
        write("frames", f"lane-{lane}", bytes([lane]) + frame(hello) + frame(body) + frame(b""))
    write("frames", "refused", b"\x02" + frame(hello) + frame(b"\x02" + bytes(8)) + frame(b"\x01" + bytes(9)))
    write("frames", "oversized", b"\x00" + frame(hello) + b"\xff\xff\xff\xff")
    write("frames", "stranger", b"\x00" + frame(hello.replace(b"\x02\x50", b"\x03\x50")))


def config():
    """A node's file with every setting that is documented, and the development network with one contract.
    """
    settings = dict(re.findall(r"^\| `(\S+)` \| `(.*?)` \|", (ROOT / "docs/operating/CONFIGURATION.md").read_text(), re.M))
    settings |= {name: f'"{name}"' for name in ("genesis", "data", "code", "keys")}
    settings |= {"node": "1", "p2p": '"127.0.0.1:7701"', "api": '"127.0.0.1:8701"'}
    lists = {
        "endorsement.refuse": '["aeo.* of br-rfb"]',
        "records.approval": '["aeo"]',
        "tlog.witnesses": f'["witness+00000000+BA{"A" * 42} http://127.0.0.1:1/"]',
        "vault.key": '"program kms get"',
        "vault.key_before": '"variable KEY"',
    }
    for name, values in {"node": settings, "lists": settings | lists}.items():
        write("config", name, "".join(f"{key} = {value}\n" for key, value in values.items()).encode())
    network = re.sub(r"^(#.*|\[contracts\..*|)\n", "", (ROOT / "network-configs/dev.toml").read_text(), flags=re.M)
    write("config", "network", f'{network}[contracts.aeo]\ncertify = "owner.officer and 1 of others"\n'.encode())


def agreement():
    terms = [[[1, ["/author"], [8], [0], [], []]], [1], 20_000, 20_100, bytes(32), 30, "old", 0]
    write("contract_messages", "agreement", cbor(["pool", terms, [["br-rfb", 1, 2, 3], ["uy-dna"]]]))


def models():
    for target in MODELS:
        dice = random.Random(target)
        for size in RANDOM_BYTES:
            write(target, f"random-{size}", dice.randbytes(size))
    for number, text in enumerate(
        ["owner.officer", "owner.officer and 1 of others", "(owner or 2 of members) and anyone.node"]
    ):
        # The four zero bytes select a raw policy text, one signer and no candidate.
        write("policy", f"text-{number}", bytes(4) + text.encode())


def modules():
    """Writes the smallest module that has the required exports, and a module with only the header."""
    types = b"\x01\x13\x04" + b"\x60\x00\x00" + b"\x60\x01\x7f\x01\x7f" + b"\x60\x02\x7f\x7f\x01\x7e"
    types = b"\x01" + bytes([len(types) - 3 + 1]) + b"\x03" + types[3:]
    names = [(b"memory", 2, 0), (b"precinto_interface_1", 0, 0), (b"alloc", 0, 1), (b"call", 0, 2), (b"query", 0, 3)]
    exports = bytes([len(names)])
    exports += b"".join(bytes([len(n)]) + n + bytes([kind, index]) for n, kind, index in names)
    bodies = [b"\x00\x0b", b"\x00\x41\x80\x08\x0b", b"\x00\x42\x84\x80\x80\x80\x80\x02\x0b", b"\x00\x42\x00\x0b"]
    code = bytes([len(bodies)]) + b"".join(bytes([len(body)]) + body for body in bodies)
    data = b"\x01\x00\x41\x10\x0b\x04\x82\x00\x81\x40"
    sections = [(3, b"\x04\x00\x01\x02\x02"), (5, b"\x01\x00\x01"), (7, exports), (10, code), (11, data)]
    module = b"\0asm\x01\0\0\0" + types
    module += b"".join(bytes([kind, len(body)]) + body for kind, body in sections)
    write("module", "least", module)
    write("module", "head", module[:8])


if __name__ == "__main__":
    formats()
    exchange()
    frames()
    config()
    agreement()
    models()
    modules()
    peers()
    files()
