"""A network in which one member has two nodes behind the shipped HAProxy configuration.

Everything runs on the loopback device of a private network namespace. Each of the member's nodes runs under
its own user id, by which a routing rule gives its outgoing connections its peer address. Dropping the
packets of that address then cuts the node off in both directions, while its API address still works.
"""

import ctypes
import json
import os
import secrets
import shutil
import ssl
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
MEMBER = "br-rfb"
PROXY = "127.0.78.3"
SLOW_PROXY = "127.0.78.4"
PORT = 8701
PATIENCE_S = 120
# A successor executes every earlier block again, with at most half of one core.
HISTORY_PATIENCE_S = 900
CLONE_NEWNET = 0x40000000


def ip(command: str) -> None:
    subprocess.run(["ip", *command.split()], check=True, timeout=PATIENCE_S)


def isolate() -> None:
    """Moves this process into a new network namespace, in which routing rules precede the local routes."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise SystemExit(f"failed to create a network namespace (run as root): {os.strerror(ctypes.get_errno())}")
    ip("link set lo up")
    ip("rule add priority 100 lookup local")
    ip("rule delete priority 0")


def until(what: str, holds: Callable[[], object], patience_s: int = PATIENCE_S) -> None:
    deadline = time.monotonic() + patience_s
    while not holds():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {patience_s} s for {what}")
        time.sleep(0.2)


class Api:
    """One persistent connection. Only `call` retries."""

    def __init__(self, host: str, tls: ssl.SSLContext, token: str) -> None:
        self.connection = HTTPSConnection(host, PORT, context=tls, timeout=50)
        self.headers = {"authorization": f"Bearer {token}", "content-type": "application/json"}
        self.is_cut_off = False
        self.may_lack = ""

    def send(
        self, path: str, body: bytes | None = None, key: str | None = None, method: str = ""
    ) -> tuple[int, Any]:
        """Returns the status and the JSON of the response; the status is 0 for a lost connection."""
        headers = {**self.headers, "idempotency-key": key} if key else self.headers
        try:
            self.connection.request(method or ("POST" if body else "GET"), path, body, headers)
            response = self.connection.getresponse()
            self.is_cut_off = "precinto-cut-off" in response.headers
            self.may_lack = response.headers.get("precinto-may-lack", "")
            return response.status, json.loads(response.read() or "{}")
        except (OSError, HTTPException):
            self.connection.close()
            return 0, {"code": "lost-connection"}

    def call(self, path: str, body: object = None, method: str = "") -> Any:
        """Returns the JSON of a request that must succeed. Repeats the request after a retryable error."""
        encoded = None if body is None else json.dumps(body).encode()
        key = secrets.token_hex(12) if "wait=committed" in path else None
        deadline = time.monotonic() + PATIENCE_S
        while True:
            status, response = self.send(path, encoded, key, method)
            self.connection.close()  # The node may close an idle connection before the next call.
            if status in (200, 201, 204):
                return response
            is_open = status == 202 or response.get("retryable")
            assert is_open and time.monotonic() < deadline, f"{self.connection.host}{path}: {status} {response}"
            time.sleep(0.2)


@dataclass
class Node:
    """A machine. Its `number` changes when a successor replaces the node."""

    number: int
    member: str
    is_voter: bool
    api: str
    peer: str
    user: int


class Network:
    """Three voters of other members, which are a quorum, and `pair`: the member's voter and learner."""

    def __init__(self, binary: Path, directory: Path, first_host: int = 10) -> None:
        self.binary = binary
        self.directory = directory
        self.nodes: list[Node] = []
        for number, member in enumerate([MEMBER, MEMBER, "uy-dna", "pe-sunat", "cl-sna"], 1):
            host = first_host + number
            addresses = f"127.0.78.{host}", f"127.0.78.{host + 100}"
            self.nodes.append(Node(number, member, number != 2, *addresses, user=61000 + host))
        self.pair = self.nodes[:2]
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.certificate = directory / "certificate.pem"
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.token = ""

    def run(self, command: str, at: Node | None = None, account: str = "admin") -> subprocess.CompletedProcess[str]:
        target = f"--url https://{at.api}:{PORT} --token-file {self.home(at)}/tokens/{account}" if at else ""
        words = [str(self.binary), "--json", "--ca-file", str(self.certificate), *f"{target} {command}".split()]
        return subprocess.run(words, cwd=self.directory, capture_output=True, text=True, timeout=PATIENCE_S)

    def do(self, command: str, at: Node | None = None, account: str = "admin") -> Any:
        """Runs a command that must succeed, and returns its JSON."""
        done = self.run(command, at, account)
        assert done.returncode == 0, f"{command}: {done.stdout[-2000:]}{done.stderr[-2000:]}"
        return json.loads(done.stdout or "null")

    def home(self, node: Node) -> Path:
        return self.directory / f"network/nodes/{node.number}"

    def api(self, host: str = PROXY) -> Api:
        return Api(host, self.tls, self.token)

    def initial_account(self, node: Node, name: str) -> Api:
        """Connects with one of the accounts that only this node has."""
        return Api(node.api, self.tls, (self.home(node) / "tokens" / name).read_text().strip())

    def catch_up(self, node: Node) -> None:
        """Waits until a node has executed everything that is committed."""
        self.initial_account(node, "officer").call("/v1/aeo/authorizations?limit=1&consistency=linearizable")

    def spawn(self, name: str, *words: str | Path, **variables: str) -> None:
        with (self.directory / f"{name}.log").open("ab") as log:
            environment = {**os.environ, **variables}
            self.processes[name] = subprocess.Popen(words, env=environment, stdout=log, stderr=log)

    def start(self, node: Node) -> None:
        # The capabilities let the user id read the binary and write the directory, which belong to root.
        user = f"setpriv --reuid {node.user} --securebits +no_setuid_fixup"
        user += " --inh-caps +dac_override,+fowner --ambient-caps +dac_override,+fowner"
        prefix = user.split() if node in self.pair else []
        self.spawn(f"node-{node.number}", *prefix, self.binary, "node", "run", self.home(node))

    def kill(self, node: Node) -> None:
        self.kill_process(f"node-{node.number}")

    def kill_process(self, name: str) -> None:
        process = self.processes.pop(name)
        process.kill()
        process.wait()

    def link(self, node: Node, *, up: bool, peer: Node | None = None) -> None:
        """Drops or passes the node's packets to and from one peer, or all of them."""
        other = peer.peer if peer else "all"
        for source, target in ((node.peer, other), (other, node.peer)):
            ip(f"rule {'delete' if up else 'add'} priority 10 from {source} to {target} blackhole")

    def wait_ready(self, node: Node) -> None:
        def is_ready() -> bool:
            assert self.processes[f"node-{node.number}"].poll() is None, f"node {node.number} has exited"
            return self.api(node.api).send("/readyz")[0] == 200

        until(f"node {node.number} to be ready", is_ready)

    def wait_for_history(self, node: Node) -> None:
        """Waits until the node holds every block, because a successor refuses keyed writes until then."""
        api = self.api(node.api)

        def is_complete() -> bool:
            return any(it["this"] and it.get("history_from") == 0 for it in api.call("/v1/nodes")["nodes"])

        until(f"node {node.number} to fetch the earlier history", is_complete, HISTORY_PATIENCE_S)

    def status(self, host: str = PROXY) -> Any:
        """Returns the status of the node that responds at this address, or an empty dictionary."""
        status, body = self.api(host).send("/v1/status")
        return body if status == 200 else {}

    def found(self) -> None:
        """Starts the nodes with TLS, and creates the application's account at the member's voter."""
        self.directory.mkdir(exist_ok=True)
        key = self.directory / "key.pem"
        names = ",".join(f"IP:{it}" for it in [PROXY, SLOW_PROXY, *(node.api for node in self.nodes)])
        request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=failover"
        request += f" -addext subjectAltName=DNS:ledger.customs.example,{names}"
        request += " -addext basicConstraints=critical,CA:FALSE"
        subprocess.run(
            [*request.split(), "-keyout", key, "-out", self.certificate], check=True, capture_output=True
        )
        self.tls.load_verify_locations(self.certificate)
        text = 'name = "failover"\n'
        for member in sorted({it.member for it in self.nodes}):
            text += f'[[members]]\nid = "{member}"\nname = "{member}"\ncountry = "{member[:2].upper()}"\n'
        for it in self.nodes:
            text += f'[[nodes]]\nid = {it.number}\nmember = "{it.member}"\np2p = "{it.peer}:7701"\n'
            text += f'api = "{it.api}:{PORT}"\nrole = "{"voter" if it.is_voter else "learner"}"\n'
        text += "[contracts.governance]\n[contracts.aeo]\n[contracts.agreements]\n[contracts.control-results]\n"
        text += "[contracts.aeo-details]\n"
        text += "[parameters]\nattest-members = 2\ncall-fuel = 20000000\nmax-expiry-ms = 600000\n"
        text += "reading-period-ms = 5000\n"
        (self.directory / "network.toml").write_text(text)
        self.do("network init --config network.toml")
        for it in self.pair:
            ip(f"route add local 127.0.0.0/8 dev lo src {it.peer} table {it.user}")
            ip(f"rule add priority 20 uidrange {it.user}-{it.user} lookup {it.user}")
        for it in self.nodes:
            settings = self.home(it) / "node.toml"
            tls = f'\n[tls]\ncertificate = "{self.certificate}"\nkey = "{key}"\n'
            settings.write_text(settings.read_text().replace("\n[tls]\n", tls))
            self.start(it)
        for it in self.nodes:
            self.wait_ready(it)
        self.do("user add customs --roles officer,auditor --no-password", self.pair[0])
        self.token = self.do("user token add customs clearance --roles officer,auditor", self.pair[0])["token"]

    def start_proxy(self, name: str, addresses: list[str], further_sections: str = "") -> None:
        """Starts HAProxy with the shipped file. `addresses` are its own, and those of its two servers."""
        text = (ROOT / "ops/haproxy/haproxy.cfg").read_text() + further_sections
        for host, address in enumerate(addresses, 10):
            text = text.replace(f"192.0.2.{host}", address)
        path = self.directory / f"{name}.cfg"
        path.write_text(text.replace("/etc/haproxy/precinto-ca.pem", str(self.certificate)))
        self.spawn(name, "haproxy", "-db", "-f", path)
        until("the proxy", lambda: self.status(addresses[0]))

    def back_up(self, node: Node) -> None:
        self.do(f"node backup {self.home(node)} --output {node.number}.backup")

    def restore(self, node: Node) -> None:
        """Replaces a stopped node with a successor from its backup, at the same addresses."""
        (other,) = (it for it in self.pair if it is not node)
        shutil.rmtree(self.home(node))
        backup = f"{node.number}.backup"
        node.number = max(it.number for it in self.nodes) + 1
        admin = f"--admin-key network/members/{MEMBER}/admin.key"
        self.do(f"node restore {backup} --output {self.home(node)} --node {node.number}")
        self.do(f"node replace --request {self.home(node)}/replace-node.cbor {admin}", other)
        self.start(node)
        self.wait_ready(node)
        if node.is_voter:
            until("the promotion", lambda: self.run(f"node promote {node.number} {admin}", other).returncode == 0)
        self.back_up(node)

    def cpu_seconds(self) -> float:
        """Returns the CPU time that the nodes have used."""
        stats = (Path(f"/proc/{self.processes[f'node-{it.number}'].pid}/stat").read_text() for it in self.nodes)
        return sum(int(ticks) for it in stats for ticks in it.split()[13:15]) / os.sysconf("SC_CLK_TCK")

    def close(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()
