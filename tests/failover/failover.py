"""Kills, cuts off and restores a member's two nodes in turn, behind HAProxy, under keyed writes and the
mirror.

Each fault hits the node that the proxy uses. The run fails if a write is lost or applied twice, or if the
mirror shows an older state or ends unlike the nodes. It reports the longest pauses, whose target is 10 s.

Between the faults, every shared kind of decision changes, and both nodes must then give the same responses.
A token is revoked during each fault. An event webhook must deliver every write.

The script needs root, HAProxy and PostgreSQL. After a failure, it keeps its directory.
"""

import argparse
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter, defaultdict
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, suppress
from itertools import pairwise
from pathlib import Path
from threading import Event

import psycopg

import rate
from clients import Observer, Writer, history
from decisions import Decisions
from handshake import check_slow_handshakes
from network import MEMBER, PORT, PROXY, ROOT, Network, Node, isolate, until
from partners import Partners
from receiver import EVENTS_PATH, URL, Receiver

MIRROR = ROOT / "examples/postgres-mirror"
KINDS = ["kill", "cut-off", "restore"]
WRITERS = 4


def start_mirror(network: Network, cleanup: ExitStack) -> str:
    """Starts PostgreSQL and the mirror, and returns the connection string."""
    directory = tempfile.mkdtemp(prefix="precinto-failover-postgres-")
    cleanup.callback(shutil.rmtree, directory)
    database = subprocess.check_output([MIRROR / "postgres.sh", "start", directory], text=True).strip()
    cleanup.callback(lambda: subprocess.run([MIRROR / "postgres.sh", "stop", directory]))
    token = network.directory / "token"
    token.write_text(network.token)
    options = f"--node https://{PROXY}:{PORT} --token-file {token} --ca-file {network.certificate}"
    words = [sys.executable, "-B", str(MIRROR / "precinto_mirror.py"), *options.split(), "--database", database]
    network.spawn("mirror", *words, PYTHONPATH=str(ROOT / "sdk/python/src"))
    until("the mirror's tables", lambda: "is complete" in (network.directory / "mirror.log").read_text())
    return database


def replace_without_partners(network: Network, decisions: Decisions) -> None:
    """Replaces the learner from a backup that predates all records and decisions, while no owner delivers.

    Uruguay's node is stopped. Peru's node is needed for the quorum, but its agreement has ended.
    """
    uruguay = decisions.partners.uruguay
    voter, learner = network.pair
    network.kill(uruguay)
    network.kill(learner)
    network.catch_up(voter)
    network.restore(learner)
    decisions.compare(is_idle=True)
    network.start(uruguay)
    network.wait_ready(uruguay)
    print("a replaced node got the decisions, records and access reports from its sibling alone", flush=True)


class Run:
    """The faults, and the clients that must survive them."""

    def __init__(self, network: Network, decisions: Decisions, database: str, *, keyed: bool) -> None:
        self.network = network
        self.decisions = decisions
        self.receiver = Receiver()
        self.database = database
        self.writers = [Writer(network.api(), keyed=keyed) for _ in range(WRITERS)]
        self.observer = Observer(database)
        self.clients: list[Writer | Observer] = [*self.writers, self.observer]
        self.tasks: list[Future[None]] = []
        self.pauses: dict[str, list[tuple[float, float]]] = defaultdict(list)

    def wait_for_progress(self) -> None:
        """Waits until every client has advanced three more times."""
        goals = [(it, len(it.progress) + 3) for it in self.clients]

        def has_advanced() -> bool:
            ended = [name for name, it in self.network.processes.items() if it.poll() is not None]
            assert not ended, f"these processes have exited: {ended}"
            for task in filter(Future.done, self.tasks):
                task.result()
            return all(len(it.progress) >= goal for it, goal in goals)

        until("the writers and the mirror to advance", has_advanced)

    def active(self) -> Node:
        """Returns the node that the proxy uses."""
        until("the proxy", self.network.status)
        number = self.network.status()["node"]
        return next(it for it in self.network.pair if it.number == number)

    def elect(self, node: Node) -> None:
        """Restarts other members' leaders, a limited number of times, until this voter leads."""
        for _ in range(12):
            number = self.network.status(node.api).get("leader")
            if number == node.number:
                break
            for leader in (it for it in self.network.nodes if it.number == number):
                self.network.kill(leader)
                self.network.start(leader)
                self.network.wait_ready(leader)
                self.wait_for_progress()

    def inject(self, kind: str, *, as_leader: bool) -> None:
        """Injects a fault, heals it once the clients work again, and records their pauses."""
        network = self.network
        node = self.active()
        if as_leader and node.is_voter:
            self.elect(node)
            node = self.active()
        is_leader = network.status(node.api).get("leader") == node.number
        role = "leader" if is_leader else "follower" if node.is_voter else "learner"
        number = node.number
        marks = [len(it.progress) - 1 for it in self.clients]
        if kind == "cut-off":
            network.link(node, up=False)
            until("the proxy to switch", lambda: network.status().get("node", number) != number)
            assert network.api(node.api).send("/readyz")[0] == 503, "the API of the node must still respond"
        else:
            network.kill(node)
        self.wait_for_progress()
        self.decisions.replace_token(next(it for it in network.pair if it is not node))
        if kind == "cut-off":
            network.link(node, up=True)
        elif kind == "kill":
            network.start(node)
        else:
            network.restore(node)
        self.decisions.check_tokens(node)
        network.wait_ready(node)
        time.sleep(1.5)  # The proxy needs two good checks.
        self.wait_for_progress()
        *writes, mirror = (
            max(b - a for a, b in pairwise(it.progress[mark:]))
            for it, mark in zip(self.clients, marks, strict=True)
        )
        self.pauses[kind].append((max(writes), mirror))
        pauses = f"writes paused {max(writes):.1f} s, the mirror {mirror:.1f} s"
        print(f"{time.strftime('%X')} {kind} of node {number} ({role}): {pauses}", flush=True)

    def outlast_takeover(self, owner: Node) -> None:
        """Keeps the webhook's node down until its sibling, after 30 s, has delivered a later write."""
        until("the first event", lambda: self.receiver.transactions)
        self.network.kill(owner)
        killed = time.monotonic()
        self.wait_for_progress()
        later = {it.writes[-1].transaction for it in self.writers}
        until("the sibling to continue the webhook", lambda: later & self.receiver.transactions)
        print(f"the sibling continued the webhook after {time.monotonic() - killed:.0f} s", flush=True)
        self.network.start(owner)
        self.network.wait_ready(owner)
        self.decisions.compare()

    def cut_off_both(self) -> None:
        """Checks that marked reads stay available, and move to the first node that recovers."""
        api = self.network.api()
        for node in self.network.pair:
            self.network.link(node, up=False)

        def reads(*, cut_off: bool) -> bool:
            return api.send("/v1/aeo/authorizations?limit=1")[0] == 200 and api.is_cut_off == cut_off

        until("a marked read", lambda: reads(cut_off=True))
        time.sleep(4)  # The proxy has now marked both nodes as down.
        until("a marked read at a node that is not ready", lambda: reads(cut_off=True))
        self.network.link(self.network.pair[1], up=True)
        until("a current read", lambda: reads(cut_off=False))
        self.network.link(self.network.pair[0], up=True)
        self.network.wait_ready(self.network.pair[0])
        self.wait_for_progress()
        print("both nodes cut off: reads were available, and marked", flush=True)

    def break_sibling_link(self) -> None:
        """Checks that the voter withholds `synced` while only its link to its sibling is broken."""
        network = self.network
        node, sibling = sorted(network.pair, key=lambda it: not it.is_voter)
        api = network.api(node.api)

        def is_synced() -> bool:
            page = api.call("/v1/feed?types=finding")
            return "synced" in [it["kind"] for it in page["items"]] and "decisions" not in api.may_lack

        until("a complete feed", is_synced)
        network.link(node, up=False, peer=sibling)
        broken = time.monotonic()
        assert not is_synced(), "the first full list after the break must already wait"
        noticed_s = time.monotonic() - broken
        assert "decisions" in api.may_lack, api.may_lack
        assert not api.is_cut_off, "the node must keep its quorum"
        network.link(node, up=True, peer=sibling)
        until("a complete feed", is_synced)
        for it in network.pair:
            network.wait_ready(it)
        self.wait_for_progress()
        print(f"the siblings' link broke: the feed waited after {noticed_s:.1f} s", flush=True)

    def run(self, faults: int) -> None:
        pair = self.network.pair
        webhook = {"url": URL + EVENTS_PATH, "topics": ["aeo."]}
        self.network.initial_account(pair[0], "admin").call("/v1/webhooks", webhook)
        stop = Event()
        with ThreadPoolExecutor(len(self.clients)) as pool:
            self.tasks = [pool.submit(it.run, stop) for it in self.clients]
            try:
                self.wait_for_progress()
                self.outlast_takeover(pair[0])
                self.break_sibling_link()
                for fault in range(faults):
                    self.inject(KINDS[fault % len(KINDS)], as_leader=fault < 2 * len(KINDS))
                    self.decisions.compare()
                    self.network.wait_for_history(pair[fault % 2])
                    self.decisions.change_all(pair[fault % 2])
                    self.decisions.compare()
                self.cut_off_both()
            except BaseException:
                for writer in self.writers:
                    writer.is_abandoned.set()
                raise
            finally:
                stop.set()
        for task in self.tasks:
            task.result()
        self.decisions.compare(is_idle=True)

    def violations(self) -> list[str]:
        """Compares what the writers sent with what both nodes, the receiver and the mirror have stored."""
        found = [text for it in self.clients for text in it.violations]
        sent = defaultdict(list)
        for write in (write for it in self.writers for write in it.writes):
            sent[write.number].append((write.action, write.reference, write.transaction))
        for node in self.network.pair:
            api = self.network.api(node.api)
            stored = {number: history(api, number) for number in sent}
            found += [f"node {node.number} has another history of {it}" for it in sent if stored[it] != sent[it]]
        committed = {transaction for rows in stored.values() for _, _, transaction in rows}
        with suppress(TimeoutError):
            until("the last event", lambda: committed <= self.receiver.transactions)
        found += [f"the webhook lost the event of {it}" for it in committed - self.receiver.transactions]
        expected = {it: ("suspended" if rows[-1][0] == "suspend" else "valid", rows) for it, rows in stored.items()}

        def mirrored() -> dict[str, tuple[str, list[tuple[str, ...]]]]:
            query = "SELECT action, reference, transaction FROM aeo_transition WHERE number = %s ORDER BY sequence"
            with psycopg.connect(self.database) as connection:
                rows = connection.execute(
                    "SELECT number, standing FROM aeo_standing WHERE member = %s", [MEMBER]
                ).fetchall()
                return {it: (standing, connection.execute(query, [it]).fetchall()) for it, standing in rows}

        with suppress(TimeoutError):
            until("the mirror to equal the node", lambda: mirrored() == expected)
        return found if mirrored() == expected else [*found, "the mirror differs from the node"]

    def report(self) -> None:
        for kind, pauses in self.pauses.items():
            writes, mirror = map(max, zip(*pauses, strict=True))
            print(
                f"{kind}, {len(pauses)} times: longest pause of writes {writes:.1f} s, of the mirror {mirror:.1f} s"
            )
        print(f"writes: {sum(len(it.writes) for it in self.writers)}")
        print(f"late repetitions: {sum(it.repetitions for it in self.writers)}")
        print(f"other responses: {dict(sum((it.responses for it in self.writers), Counter[str]()))}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=Path)
    parser.add_argument("--faults", type=int, default=20)
    parser.add_argument("--no-keys", action="store_true", help="omit the keys, to show that the checks can fail")
    parser.add_argument("--rate", type=Path, metavar="BASELINE", help="only compare write rates with this binary")
    given = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stop the processes on SIGTERM too.
    isolate()
    directory = Path(tempfile.mkdtemp(prefix="precinto-failover-"))
    print(f"directory: {directory}", flush=True)
    with ExitStack() as cleanup:
        network = Network(given.binary.resolve(), directory)
        cleanup.callback(network.close)
        network.found()
        if given.rate:
            baseline = Network(given.rate.resolve(), directory / "baseline", first_host=20)
            cleanup.callback(baseline.close)
            baseline.found()
            rate.compare(network, baseline)
        else:
            network.start_proxy("haproxy", [PROXY, *(it.api for it in network.pair)])
            for node in network.pair:
                network.back_up(node)
            partners = Partners(network)
            partners.set_up()
            decisions = Decisions(network, partners)
            decisions.change_all(network.pair[0])
            decisions.compare(is_idle=True)
            check_slow_handshakes(network)
            replace_without_partners(network, decisions)
            run = Run(network, decisions, start_mirror(network, cleanup), keyed=not given.no_keys)
            run.run(given.faults)
            run.report()
            if found := run.violations():
                raise SystemExit("\n".join([f"{len(found)} violations:", *found[:5], *found[5:][-5:]]))
            print("every write was applied once, and the mirror never went back and equals the nodes")
            print("both nodes gave the same responses, no revoked token worked, and the webhook lost no event")
    shutil.rmtree(directory)


if __name__ == "__main__":
    main()
