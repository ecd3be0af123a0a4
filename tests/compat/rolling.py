#!/usr/bin/env python3
"""Upgrades the stored network from an earlier binary, one node at a time and under write load.

    rolling.py KIT_DIR OLD_BINARY NEW_BINARY CONTRACTS

The exit code is 0 only if no acknowledged transaction is lost and the audit is clean.
"""

import argparse
import itertools
import signal
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import govern
from check import MEMBERS, Network, unpacked, until

TERMS = "--types AEOC --roles exporter --from 2026-01-01"
COMMITS_PER_STEP = 40


class Load:
    """Two writers that certify operators with the old binary as their client, at each node in turn."""

    def __init__(self, network: Network) -> None:
        self.client = Network(network.folder, network.binary, network.plan)
        self.acknowledged: list[tuple[float, str]] = []
        self.failed: list[str] = []
        self.down = ""  # The node that a load balancer would skip.
        self.numbers = itertools.count()
        self.stopped = threading.Event()

    def write(self) -> None:
        """Writes until the load is stopped."""
        for node in itertools.cycle(self.client.plan["api"]):
            if self.stopped.is_set():
                return
            if node != self.down:
                name = f"ROLL{next(self.numbers)}"
                got = self.client.ask({"cli": f"--at {node} aeo certify aeo {name} {name} {TERMS}"})
                if got["exit"] == 0 and got["answer"]["status"] == "committed":
                    self.acknowledged.append((time.monotonic(), got["answer"]["id"]))
                else:
                    self.failed.append(f"node {node}: {got['answer']}")

    @contextmanager
    def running(self) -> Iterator[None]:
        """Runs the writers."""
        with ThreadPoolExecutor(2) as pool:
            writers = [pool.submit(self.write) for _ in range(2)]
            try:
                yield
            finally:
                self.stopped.set()
                for writer in writers:
                    writer.result()

    def continues(self) -> None:
        """Waits for further commits."""
        enough = len(self.acknowledged) + COMMITS_PER_STEP
        if until(lambda: [] if len(self.acknowledged) >= enough else ["too few"]):
            raise RuntimeError(f"the network stopped committing: {self.failed[-3:]}")


def restart(network: Network, load: Load, node: str) -> None:
    """Restarts a node with the network's current binary."""
    load.down = node
    network.stop(node)
    network.start(node)
    network.wait(node)
    load.down = ""
    load.continues()
    print(f"node {node} runs the new binary", flush=True)


def lost(network: Network, load: Load) -> list[str]:
    """Returns the acknowledged transactions that are not committed at every node."""
    height = network.do("--at 1 aeo certify aeo ROLLEND ROLLEND " + TERMS)["height"]
    govern.expect(network, f"/v1/blocks/{height}", {})

    def is_missing(node: str, transaction: str) -> bool:
        committed = {"status": 200, "answer": {"status": "committed"}}
        return bool(network.faults({"node": node, "get": f"/v1/transactions/{transaction}", "expect": committed}))

    return [it for _, it in load.acknowledged if any(is_missing(node, it) for node in network.nodes)]


def main() -> int:
    """Runs the upgrade on a copy of the stored network, and prints the counts."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("kit", "old", "new", "contracts"):
        parser.add_argument(name, type=lambda text: Path(text).resolve())
    given = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stop the nodes on SIGTERM too.
    with unpacked(given.kit, given.old) as network, network.running():
        load = Load(network)
        with load.running():
            load.continues()
            network.binary = given.new
            for node in ("4", "1", "2"):
                restart(network, load, node)
            govern.draft(network, given.contracts)
            govern.sign(network, MEMBERS)
            govern.refused(network, govern.SUBMIT, "nodes-not-ready")
            print("enabling governance is refused while node 3 runs the old binary", flush=True)
            restart(network, load, "3")
            govern.submit(network)
            print("governance is enabled", flush=True)
            load.continues()
        missing = lost(network, load)
        times = sorted(at for at, _ in load.acknowledged)
        pause = max(later - earlier for earlier, later in itertools.pairwise(times))
        for line in [*load.failed, *(f"lost: {it}" for it in missing)]:
            print(line)
        counts = f"{len(times)} acknowledged, {len(missing)} lost, {len(load.failed)} failed requests"
        print(f"{counts}, longest pause {pause:.2f} s", flush=True)
        govern.audit(network, "out/audit")
        print("the audit is clean")
    return 1 if missing else 0


if __name__ == "__main__":
    sys.exit(main())
