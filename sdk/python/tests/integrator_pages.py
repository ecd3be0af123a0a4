"""Runs the commands of the pages in docs/integrating, for test_manual.py.

A command is a line of a console block, or a code span that starts with `precinto `. The commands of the
blocks run first. A span runs as an admin, with real values for its placeholders. `NOT_RUN` lists all code
that does not run.
"""

from __future__ import annotations

import json
import re
import socket
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import httpx

from network import ROOT, eventually
from transcript import Terminal, commands

PAGES = ROOT / "docs/integrating"
#: The pages that run on the sample network, in this order: API.md causes the event for the first webhook.
SAMPLE_PAGES = ("WEBHOOKS.md", "API.md", "FEED.md")
#: The page and the start of each command or program that does not run here, with the reason.
NOT_RUN = {
    ("CLIENTS.md", "openapi-generator-cli generate"): "needs a JDK; `make clients` runs it",
    ("CLIENTS.md", "import org.openapitools"): "needs a JDK; `make clients` runs it",
    ("CLIENTS.md", "nswag openapi2csclient"): "needs .NET; `make clients` runs it",
    ("CLIENTS.md", "using Precinto;"): "needs .NET; `make clients` runs it",
    ("FEED.md", "def authorizations"): "test_verdicts.py compares its results with the node's",
}
#: The page and the start of each program that runs.
FEED_LOOP = ("FEED.md", "copy, stale, cursor =")
CONTRACT_CLIENT = ("OWN-CONTRACTS.md", "from pathlib import Path")
BLOCK = re.compile(r"^ *```(\w*)\n(.*?)^ *```", re.DOTALL | re.MULTILINE)
#: The address of the receiver in a console block.
RECEIVER = "127.0.0.1:9000"
ADMIN = "precinto --at uy-dna --account admin "


def text(page: str) -> str:
    return (PAGES / page).read_text()


def spans(page: str) -> list[str]:
    found = re.findall(r"`([^`]+)`", BLOCK.sub("", text(page)))
    return [" ".join(it.split()) for it in found if re.match(r"(precinto|curl)\s", it)]


def programs(page: str) -> list[str]:
    """Returns the blocks that are neither data nor commands that `steps` finds."""
    return [
        code
        for language, code in BLOCK.findall(text(page))
        if language not in ("json", "text") and not (language == "console" and code.startswith("$ "))
    ]


def listed(page: str, code: str) -> tuple[str, str] | None:
    """Returns the key of the code in `NOT_RUN`."""
    return next((it for it in NOT_RUN if it[0] == page and code.startswith(it[1])), None)


def steps(page: str) -> list[tuple[str, str]]:
    """Returns the commands to run from the page's console blocks, with their output."""
    return [it for it in commands(text(page)) if not listed(page, it[0])]


def inline_commands(page: str) -> list[str]:
    """Returns the commands to run from the page's code spans."""
    return [it for it in dict.fromkeys(spans(page)) if not listed(page, it)]


def unused_code() -> list[tuple[str, str]]:
    """Returns the code that does not run, as its key in `NOT_RUN` if it has one."""
    unused = set()
    # ERRORS.md is generated from the node's hints, which name commands without their arguments.
    for page in {it.name for it in PAGES.glob("*.md")} - {"ERRORS.md"}:
        is_run = page in (*SAMPLE_PAGES, "OWN-CONTRACTS.md")
        for command in [it[0] for it in commands(text(page))] + spans(page):
            if listed(page, command) or not is_run:
                unused.add(listed(page, command) or (page, command))
        for code in programs(page):
            if not any(page == it[0] and code.startswith(it[1]) for it in (FEED_LOOP, CONTRACT_CLIENT)):
                unused.add(listed(page, code) or (page, code))
    return sorted(unused)


def fill(command: str, **values: str) -> str:
    """Replaces the placeholders of a command, which are its words in capitals."""
    words = command.split()
    unknown = [it for it in words if re.fullmatch("[A-Z_]+", it) and it not in values]
    assert not unknown, f"`{command}` needs a value for {unknown}, or an entry in NOT_RUN"
    return " ".join(values.get(it, it) for it in words)


class Receivers:
    """The example receivers to which the node posts. Each webhook has its own, because of its secret."""

    def __init__(self, terminal: Terminal, stack: ExitStack) -> None:
        self.terminal = terminal
        self.stack = stack
        self.port = 0
        self.webhooks: list[str] = []
        self.outputs: list[Path] = []

    def run(self, command: str, shown: str | None) -> str:
        """Runs a command, with a reserved port in place of the page's. Returns the output."""
        hosts = set(re.findall(r"://([^/:\s\"']*)", command))
        assert hosts <= {"127.0.0.1"}, f"`{command}` would connect to another host"
        adds = "webhook add" in command
        if adds:
            assert f" http://{RECEIVER}/" in command, f"`{command}` lacks the address http://{RECEIVER}/"
            self.reserve_port()
        # The receiver listens only on 127.0.0.1, which the terminal would replace in a command's text.
        command = command.replace(RECEIVER, "$RECEIVER").replace(
            "receiver.py 9000", f"receiver.py {self.port}"
        )
        output = self.terminal.run(command, shown)
        if adds:
            self.webhooks += re.findall(r"added webhook (\w+)", output.read_text())
        if "receiver.py" in command:
            self.outputs.append(output)
            eventually("the receiver listens", self.is_listening)
        return output.read_text()

    def reserve_port(self) -> None:
        """Binds a port without listening, so that the system gives it to no process but the receiver."""
        holder = self.stack.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        self.port = holder.getsockname()[1]
        self.terminal.environment["RECEIVER"] = f"127.0.0.1:{self.port}"

    def is_listening(self) -> bool:
        assert self.terminal.jobs[-1].poll() is None, self.outputs[-1].read_text()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def received(self, field: str) -> dict[str, Any]:
        """Waits until the newest receiver prints an event or an item with this field, and returns it."""

        def find() -> dict[str, Any] | None:
            lines = re.findall(r"^{.*\n", self.outputs[-1].read_text(), re.MULTILINE)
            return next((it for it in map(json.loads, lines) if field in it), None)

        return eventually(f"the receiver prints a line with `{field}`", find)


def run_on_samples(terminal: Terminal) -> None:
    """Runs `SAMPLE_PAGES` on a sample network in which UY-OEA-0001 is valid."""
    with ExitStack() as stack:
        receivers = Receivers(terminal, stack)
        for page in SAMPLE_PAGES:
            for command, shown in steps(page):
                # A stream never ends.
                end = " &" if command.startswith("curl -N") else ""
                receivers.run(command.replace("curl ", "curl --fail -sS ") + end, shown or None)
        event = receivers.received("topic")
        assert event["topic"] == "aeo.suspended"

        values = {"URL": f"http://{RECEIVER}/", "ID": receivers.webhooks[0], "EVENT_ID": event["id"]}
        for page in SAMPLE_PAGES:
            for command in inline_commands(page):
                output = receivers.run(fill(command.replace("precinto ", ADMIN, 1), **values), None)
                if "webhook add" in command:
                    secret = re.findall(r"whsec_\S+", output)[0]
                    receivers.run(f"python examples/webhook-receiver/receiver.py 9000 {secret} &", None)
                    receivers.received("key" if "--feed" in command else "topic")
        # The node must stop posting before the ports are released.
        for webhook in receivers.webhooks:
            terminal.run(f"{ADMIN}webhook remove {webhook}", None)
    run_the_loop_of_the_feed(terminal.environment["node"], terminal.environment["token"])


def run_the_loop_of_the_feed(url: str, token: str) -> None:
    """Runs the endless loop of FEED.md until its copy is complete."""
    page, start = FEED_LOOP
    (program,) = (it for it in programs(page) if it.startswith(start))
    names: dict[str, Any] = {}
    kinds: set[str] = set()

    def get(path: str, **parameters: Any) -> Any:
        if "synced" in kinds:
            raise StopIteration

        def attempt() -> Any:
            response = client.get(
                path, params={key: it for key, it in parameters.items() if it is not None}
            )
            assert response.is_success or response.json()["retryable"], response.text
            return response.is_success and response.json()

        result = eventually("the node returns a page of the feed", attempt)
        kinds.update(it["kind"] for it in result["items"])
        return result

    names["get"] = get
    headers = {"Authorization": f"Bearer {token}"}
    with (
        httpx.Client(base_url=url, headers=headers, trust_env=False, timeout=120) as client,
        suppress(StopIteration),
    ):
        exec(program, names)  # noqa: S102
    assert names["copy"]["authorization/uy-dna/UY-OEA-0001"]["authorization"]["standing"] == "suspended"
    assert {it["kind"] for it in names["copy"].values()} == {"authorization", "record", "finding"}
