"""Reads the numbered steps of docs/operating/DEPLOYMENT.md, and performs them on a machine."""

import re
import shlex
from pathlib import Path

from machine import Machine

MANUAL = Path(__file__).parents[2] / "docs/operating/DEPLOYMENT.md"
PASSWORD = "a long password for ana"


class Manual:
    def __init__(self):
        steps = re.findall(r"^## (\d+)\. (.*?)(?=^## )", MANUAL.read_text(), re.M | re.S)
        self.blocks = {
            (int(step), number): block
            for step, text in steps
            for number, block in enumerate(re.findall(r"^```(\w+)\n(.*?)^```", text, re.M | re.S), 1)
        }
        self.unused = set(self.blocks)

    def follow(self, step: int, number: int, machine: Machine, values: dict[str, str] | None = None) -> str:
        """Performs a step's block, with `values` in place of the example's. Returns the last command's
        output.
        """
        self.unused.discard((step, number))
        kind, text = self.blocks[step, number]
        for example, value in (values or {}).items():
            text = text.replace(example, value)
        if kind == "toml":
            (file,) = machine.path("/var/lib/precinto/network/nodes").glob("*/node.toml")
            file.write_text(edited(file.read_text(), text))
            return ""
        output = ""
        for command in re.split(r"^\$ ", text, flags=re.M)[1:]:
            output = enter(command.strip(), machine)
            print(f"{machine.name}$ {command}{''.join(output.splitlines(keepends=True)[-12:])[-2000:]}", flush=True)
        return output


def enter(command: str, machine: Machine) -> str:
    if command.startswith("sudo "):
        return machine.shell(command, typed="y\n")
    if re.search(r" login | user add (?!.*--no-password)", command):
        # The password prompt needs a terminal.
        return machine.shell(
            f"SHELL=/bin/bash script -qec {shlex.quote(command)} /dev/null", "precinto", f"{PASSWORD}\n" * 2
        )
    return machine.shell(f"exec 2>&1; {command}", "precinto")


def edited(file: str, settings: str) -> str:
    """Replaces the commented defaults of node.toml, as an operator would."""
    start = 0
    for line in filter(None, settings.splitlines()):
        if line.startswith("["):
            start = file.index(f"\n{line}\n")
            continue
        default = re.compile(rf"^# {line.split()[0]} = .*$", re.M).search(file, start)
        assert default, f"node.toml offers no setting for {line}"
        file = file[: default.start()] + line + file[default.end() :]
    return file
