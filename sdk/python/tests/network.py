"""Runs the development network in a temporary directory, as real processes of the built `precinto`."""

from __future__ import annotations

import itertools
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TypeVar

import httpx
import pytest

from precinto import Client, PrecintoError, Signer, read_secret
from precinto.decode import to_ms

ROOT = Path(__file__).resolve().parents[3]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", Path.home() / ".cache/precinto/target"))
PROGRAM = TARGET / "debug" / "precinto"
CONTRACTS = TARGET / "contracts"
READY_SECONDS = 180.0
LONG_ELECTION_SECONDS = 3.0

# Compiling the contracts takes many seconds, so the nodes and audits of all tests share the result.
SHARED_MODULES = Path(os.environ.setdefault("PRECINTO_TEST_MODULES", str(TARGET / "test-modules")))

NODES = {"uy-dna": 1, "br-rfb": 2, "pe-sunat": 3, "cl-sna": 4}
"""Nodes by member, as in network-configs/dev.toml; the last is a learner."""

T = TypeVar("T")
_COUNT = itertools.count(1)


def eventually(what: str, condition: Callable[[], T | None], seconds: float = 180.0) -> T:
    """Polls `condition` until it returns a truthy value, and returns that value."""
    until = time.monotonic() + seconds
    pause = 0.02
    while not (found := condition()):
        if time.monotonic() > until:
            pytest.fail(f"not within {seconds} s: {what}")
        time.sleep(pause)
        pause = min(pause * 1.25, 0.2)
    return found


def new_address() -> str:
    """Returns a loopback address that no other network uses, in this process or another."""
    high, low = divmod(os.getpid() & 0xFFFF, 256)
    return f"127.{high}.{low}.{100 + next(_COUNT)}"


class Network:
    """Three voters and a learner."""

    def __init__(
        self, directory: Path, reading_period_ms: int = 3_600_000, contracts: Path = CONTRACTS
    ) -> None:
        for needed in (PROGRAM, CONTRACTS / "aeo.wasm"):
            assert needed.exists(), f"there is no {needed}: scripts/python.sh builds it, or `make build`"
        self.address = new_address()
        config = directory / "network.toml"
        dev = (ROOT / "network-configs/dev.toml").read_text()
        dev = dev.replace("# reading-period-ms = 3600000", f"reading-period-ms = {reading_period_ms}")
        config.write_text(dev.replace("127.0.0.1", self.address))
        self.directory = directory / "network"
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        init: list[str | Path] = [PROGRAM, "network", "init", "--dir", self.directory]
        init += ["--config", config, "--contracts", contracts]
        made = subprocess.run(init, capture_output=True, text=True, check=False)
        assert made.returncode == 0, made.stderr
        # A release build, as in a benchmark, ignores the variable.
        SHARED_MODULES.mkdir(exist_ok=True)
        for place in (self.directory / "nodes").iterdir():
            (place / "data/modules").symlink_to(SHARED_MODULES)

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of the program in this network."""
        command = [str(PROGRAM), "--dir", str(self.directory), *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def start(self, *nodes: int) -> None:
        """Starts nodes, all if none is named, and waits until the network has settled."""
        nodes = nodes or tuple(NODES.values())
        for node in nodes:
            place = self.directory / "nodes" / str(node)
            with (place / "node.log").open("ab") as log:
                command: list[str | Path] = [PROGRAM, "node", "run", place]
                self.processes[node] = subprocess.Popen(command, stdout=log, stderr=log)
        for node in nodes:
            self.ready(node)
        self.settle()

    def ready(self, node: int) -> None:
        """Waits until a node is ready."""
        with self.client(node) as client:

            def is_ready() -> bool | None:
                assert self.processes[node].poll() is None, self.log(node)
                try:
                    return client.readiness().ready or None
                except PrecintoError:
                    return None

            eventually(f"node {node} is ready", is_ready, READY_SECONDS)

    def settle(self) -> None:
        """Waits until every running node follows a running leader, and none is cut off.

        On a busy machine, an election can last long enough to count as an outage. The client then
        warns, which fails a test, so this method reads the status without the client.
        """

        def is_connected(node: int) -> bool:
            assert self.processes[node].poll() is None, self.log(node)
            headers = {"authorization": f"Bearer {self.token_file(node).read_text().strip()}"}
            response = http.get(f"{self.url(node)}/v1/status", headers=headers).raise_for_status()
            has_leader = response.json().get("leader") in self.processes
            return has_leader and "precinto-cut-off" not in response.headers

        def is_settled() -> bool:
            return all(map(is_connected, self.processes))

        started_at = time.monotonic()
        with httpx.Client(timeout=60, trust_env=False) as http:
            eventually("a leader that every node follows", is_settled)
            # After a long election, the outage can begin just after a node learns of its leader.
            if time.monotonic() - started_at > LONG_ELECTION_SECONDS:
                time.sleep(1)
                eventually("the end of the outage", is_settled)

    def log(self, node: int) -> str:
        """The end of a node's log."""
        return (self.directory / "nodes" / str(node) / "node.log").read_text()[-4000:]

    def kill(self, *nodes: int, keeps_quorum: bool = True) -> None:
        """Kills nodes (SIGKILL). If the rest keep a quorum, waits until they have settled."""
        for node in nodes:
            process = self.processes.pop(node)
            process.kill()
            process.wait()
        if keeps_quorum:
            self.settle()

    @contextmanager
    def frozen(self, *nodes: int) -> Iterator[None]:
        """Suspends nodes (SIGSTOP). Afterwards, resumes them and waits until the network has settled."""
        for node in nodes:
            self.processes[node].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            for node in nodes:
                self.processes[node].send_signal(signal.SIGCONT)
            self.settle()

    def close(self) -> None:
        """Kills every node."""
        self.kill(*self.processes, keeps_quorum=False)

    def url(self, node: int) -> str:
        """Returns the URL of a node's HTTP API."""
        return f"http://{self.address}:{8700 + node}"

    def token_file(self, node: int, account: str = "officer") -> Path:
        """The file with an account's token."""
        return self.directory / "nodes" / str(node) / "tokens" / account

    def client(self, node: int, account: str = "officer") -> Client:
        """A client of a node, as one of its accounts."""
        return Client.from_token_file(self.url(node), self.token_file(node, account))

    def lookup_key(self) -> bytes:
        """The channel's lookup key."""
        return read_secret(self.directory / "nodes/1/keys/lookup.key")

    def enrol(self, member: str, seed: bytes, *roles: int) -> Signer:
        """A signer of a member with a new key, enrolled by the member's admin."""
        with self.client(NODES[member]) as client:
            status = client.status()
            admin_key = self.directory / "members" / member / "admin.key"
            admin = Signer.from_file(admin_key, status.channel)
            signer = Signer(seed, status.channel)
            until_ms = to_ms(status.time) + 24 * 60 * 60 * 1000
            args = [signer.public_key, sorted(roles), 0, until_ms, signer.possession(member)]
            done = client.submit(client.sign(admin, "governance", "enrol", args), wait=30)
            assert done.status == "committed", done
        return signer


@pytest.fixture(scope="module", name="network")
def running_network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    """One network for all tests of a module. A test that kills a node must restart it."""
    network = Network(tmp_path_factory.mktemp("network"))
    try:
        network.start()
        yield network
    finally:
        network.close()
