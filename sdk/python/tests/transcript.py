"""Runs the console blocks of a Markdown page, and compares each command's output with the page.

Numbers and ids may differ from the page, and `...` stands for any text. An id that the page shows in
an output is replaced by the real id in later commands. A command such as `name=value` sets a variable for
the later commands.
"""

import os
import re
import signal
import subprocess
import time
from contextlib import suppress
from pathlib import Path

ID = r"[0-9a-f]{16,}|whsec_\S+"
# Text that depends on timing: the signatures that a node has collected, the leader, and the age of a block.
TIMING = re.compile(r"members \([a-z, -]+\)|Signed by [a-z, -]+, as of|leader(?= +\d)|\([\w. ]+ ago\)")
# A busy machine makes any command wait for an index.
WAITING = re.compile(r"^Loading [a-z ]+ at the node \(\d+ of \d+\); waiting$", re.MULTILINE)
ASSIGNMENT = re.compile(r"""(\w+)=(?:"[^"]*"|\$\(.*\)|\S+)""", re.DOTALL)
PATIENCE_S = 120


def commands(page: str) -> list[tuple[str, str]]:
    """Returns each command with the output that the page shows."""
    blocks = re.findall(r"^```console\n(.*?)^```", page, re.DOTALL | re.MULTILINE)
    pattern = r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)"
    return [found for block in blocks for found in re.findall(pattern, block, re.MULTILINE)]


def normal(text: str) -> str:
    return " ".join(TIMING.sub("", WAITING.sub("", text)).split())


def match(shown: str, output: str) -> dict[str, str] | None:
    """Returns the real id for each id of the page, or None if the output differs."""
    pattern = ""
    ids = []
    for token in re.split(rf"( ?\.\.\. ?|{ID}|[+-]?\d+(?:\.\d+)?)", normal(shown)):
        if token.strip() == "...":
            pattern += ".*?"
        elif re.fullmatch(ID, token):
            pattern += f"({ID})"
            ids.append(token)
        elif re.fullmatch(r"[+-]?\d+(\.\d+)?", token):
            pattern += r"[+-]?\d+(?:\.\d+)?"
        else:
            pattern += re.escape(token)
    found = re.fullmatch(pattern, normal(output))
    return dict(zip(ids, found.groups(), strict=True)) if found else None


class Terminal:
    """A user's terminal in `directory`. `address` replaces 127.0.0.1, so that tests do not share ports."""

    def __init__(self, directory: Path, address: str, environment: dict[str, str]):
        self.directory = directory
        self.address = address
        self.environment = environment
        self.ids: dict[str, str] = {}
        self.jobs: list[subprocess.Popen] = []

    def run(self, command: str, shown: str | None) -> Path:
        """Runs a command that must print `shown`; None accepts any output of a successful command.

        A reader types more slowly than nodes replicate, so a command is repeated until its output matches.
        Returns the file with the output.
        """
        command = re.sub(
            ID, lambda it: self.ids.get(it[0], it[0]), command.replace("127.0.0.1", self.address)
        )
        log = self.directory / f"output-{time.monotonic_ns()}.txt"
        value = log.with_suffix(".value")
        if assignment := ASSIGNMENT.fullmatch(command):
            command += f' && printf %s "${assignment[1]}" >{value.name}'
        background = command.endswith("&")
        fails = "# fails" in command or bool(re.search("^error: ", shown or "", re.MULTILINE))
        if background:
            self.jobs.append(self.start("exec " + command.removesuffix("&"), log))
        # Loading the samples takes 25 s on two idle cores, and minutes beside the Rust tests.
        deadline = time.monotonic() + PATIENCE_S * (8 if background else 1)
        first = None
        while True:
            status = self.jobs[-1].poll() if background else self.wait(self.start(command, log))
            output = log.read_text().replace(self.address, "127.0.0.1")
            ids = match("..." if shown is None else shown, output)
            if ids is not None and bool(status) == fails:
                self.ids.update(ids)
                if assignment:
                    self.environment[assignment[1]] = value.read_text()
                return log
            report = f"$ {command}\n{output}[exit {status}]"
            first = report if background or first is None else first
            can_change = time.monotonic() < deadline and not (background and status is not None)
            assert can_change, f"{first}\nThe page shows:\n{shown}\nLast output:\n{output}"
            time.sleep(0.5)

    def start(self, command: str, log: Path) -> subprocess.Popen:
        with log.open("w") as output:
            return subprocess.Popen(
                ["/bin/bash", "-o", "pipefail", "-c", command],
                cwd=self.directory,
                env={**os.environ, **self.environment},
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )

    def wait(self, process: subprocess.Popen) -> int:
        try:
            return process.wait(2 * PATIENCE_S)
        finally:
            if process.poll() is None:
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)

    def close(self) -> None:
        """Stops the background commands."""
        while self.jobs:
            job = self.jobs.pop()
            job.terminate()
            self.wait(job)
