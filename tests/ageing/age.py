"""Ages a network until no founding node or key is left, then audits it with only the genesis.

The script prints the sizes of proofs and the time of a backfill. After a failure, it keeps its directory.
"""

import argparse
import json
import shutil
import signal
import tempfile
import time
from pathlib import Path

from operators import GENESIS, Operators

FOUNDERS = ["uy", "br", "pe", "cl", "py"]
QR_BYTES = 2858
ROWS_PER_FILE = 10_000
HEADINGS = "scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish\n"


def record(it: Operators, name: str) -> str:
    """Certifies an operator, writes its proof and its receipts, and returns the transaction."""
    transaction = it.certify(name)
    it.until(f"aeo show aeo {name} --proof {name}.precinto --qr {name}.svg", bool)
    it.until(f"tx receipt {transaction} --out {name}.cose", lambda got: len(got["receipts"]) == len(it.nodes))
    return transaction


def age(it: Operators) -> None:
    with it.offline("py"):
        it.replace("br")
        it.rotate("uy", "root")
        it.rotate("uy", "admin")
    it.admit("ar")
    with it.offline("uy"):
        it.replace("pe")
        it.lose_root_key("br")
        it.rotate("br", "admin")
        it.remove("cl")
    it.replace("uy")
    with it.offline("br"):
        it.replace("py")
        it.rotate("pe", "root")
        it.rotate("pe", "admin")
    it.lose_all_nodes()
    with it.offline("pe"):
        it.admit("bo")
        it.remove("py")
        it.rotate("ar", "root")
        it.replace("ar")
    for member in ("uy", "br"):
        it.replace(member)
        it.rotate(member, "root")


def load(it: Operators, transactions: int) -> None:
    for first in range(0, transactions, ROWS_PER_FILE):
        numbers = range(first, min(first + ROWS_PER_FILE, transactions))
        rows = "".join(f"aeo,BULK{n},B-{n},AEOS,importer,2026-01-01,,yes,no\n" for n in numbers)
        (it.directory / "bulk.csv").write_text(HEADINGS + rows)
        it.do("aeo import bulk.csv")


def audit(it: Operators, first: str, transactions: int) -> None:
    """Checks the newest node and the files of the first and the last day."""
    newest = list(it.processes)[-1]
    source = f"--from http://{it.address}:{8700 + it.last_node} --token-file {it.home(newest)}/tokens/auditor"
    started = time.monotonic()
    summary = it.do(f"audit {source} {GENESIS} --to audited")
    assert summary["verdict"] == "clean" and summary["transactions"] > transactions, summary
    assert len(summary["recoveries"]) == 1, summary
    seconds = time.monotonic() - started
    print(f"audit: {summary['transactions']} transactions in {summary['height']} blocks, {seconds:.0f} s")

    record(it, "LAST")
    it.do(f"tx receipt {first} --out AGAIN.cose", newest)
    it.do(f"tx show {first} --proof AGAIN.precinto", newest)
    it.do("aeo show aeo LAST --proof short.precinto --short")
    it.do("trust --to trust.json")
    files = [f"{name}.{kind}" for name in ("FIRST", "AGAIN", "LAST") for kind in ("precinto", "cose")]
    for file in files:
        for trusted in (GENESIS, "--trust trust.json"):
            it.do(f"verify {file} {trusted}")
    it.do("verify short.precinto --trust trust.json --operator aeo LAST --check")
    refused = it.run(f"verify short.precinto {GENESIS}")
    assert refused.returncode and "trust file" in refused.stdout + refused.stderr, refused
    sizes = {file: (it.directory / file).stat().st_size for file in [*files, "short.precinto", "trust.json"]}
    assert sizes["short.precinto"] <= QR_BYTES and (it.directory / "LAST.svg").exists(), sizes
    print(f"bytes: {json.dumps(sizes)}")


def keys(it: Operators) -> set[bytes]:
    """Returns the private signing keys of the members and their nodes."""
    files = [it.key(member, kind) for member in it.nodes for kind in ("root", "admin")]
    for kind in ("identity", "network", "attestation"):
        files += [f"{it.home(member)}/keys/{kind}.key" for member in it.nodes]
    return {(it.directory / file).read_bytes() for file in files}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--transactions", type=int, default=100_000, help="written before the last replacement")
    parser.add_argument("--address", default="127.0.9.1", help="loopback address of the nodes")
    given = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stop the nodes on SIGTERM too.
    it = Operators(given.binary.resolve(), Path(tempfile.mkdtemp(prefix="precinto-ageing-")), given.address)
    print(f"directory: {it.directory}", flush=True)
    try:
        it.found(FOUNDERS)
        first = record(it, "FIRST")
        founding_keys = keys(it)
        age(it)
        assert it.changes >= 20 and not founding_keys & keys(it)
        load(it, given.transactions)
        state_s, history_s = it.replace("pe")
        print(f"new node: current state after {state_s:.0f} s, whole history {history_s:.0f} s later", flush=True)
        audit(it, first, given.transactions)
    finally:
        for member in list(it.processes):
            it.stop(member)
    shutil.rmtree(it.directory)


if __name__ == "__main__":
    main()
