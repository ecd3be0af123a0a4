"""Reads the steps of DEPLOYMENT.md, of LOST-NODES.md and of a vault's restore, and performs them."""

import re
from pathlib import Path

from machine import Machine

PAGES = Path(__file__).parents[2] / "docs/operating"
PASSWORD = "a long password for ana"
VAULT = "Restoring a vault"
SUCCESSOR = "Creating a successor"
REPLACING = "Replacing a node"
NETWORK = "Recovering a network"
CHANNEL = "Recovering an additional channel"
FINISHING = "Finishing"
AFTER = "After a recovery"


class Manual:
    def __init__(self):
        steps = re.findall(r"^## (\d+)\. (.*?)(?=^## )", (PAGES / "DEPLOYMENT.md").read_text(), re.M | re.S)
        steps += re.findall(rf"^### ({VAULT})(.*?)(?=^## )", (PAGES / "RECOVERY.md").read_text(), re.M | re.S)
        steps += re.findall(r"^##+ (.*?)$(.*?)(?=^##|\Z)", (PAGES / "LOST-NODES.md").read_text(), re.M | re.S)
        self.blocks = {
            (step, number): block
            for step, text in steps
            for number, block in enumerate(re.findall(r"^```(\w+)\n(.*?)^```", text, re.M | re.S), 1)
        }
        self.unused = set(self.blocks)

    def text(self, step: int | str, number: int, values: dict[str, str] | None) -> str:
        """Returns a step's block, with `values` in place of the example's."""
        _, text = self.blocks[str(step), number]
        for example, value in (values or {}).items():
            text = text.replace(example, value)
        return text

    def commands(self, step: int | str, number: int, values: dict[str, str] | None) -> list[str]:
        return [it.strip() for it in re.split(r"^\$ ", self.text(step, number, values), flags=re.M)[1:]]

    def follow(
        self, step: int | str, number: int, machine: Machine, values: dict[str, str] | None = None, user: str = ""
    ) -> None:
        """Performs a step's block. `user` is the person at a machine that is not a server."""
        self.unused.discard((str(step), number))
        if self.blocks[str(step), number][0] == "toml":
            (file,) = machine.path("/var/lib/precinto/network/nodes").glob("*/node.toml")
            file.write_text(edited(file.read_text(), self.text(step, number, values)))
            return
        for command in self.commands(step, number, values):
            if user:
                output = machine.shell(f"exec 2>&1; export PRECINTO_KEY_PASSPHRASE='{PASSWORD}'; {command}", user)
            else:
                output = enter(command, machine)
            tail = "".join(output.splitlines(keepends=True)[-12:])[-2000:]
            print(f"{machine.name}$ {command}\n{tail}", flush=True)


def enter(command: str, machine: Machine) -> str:
    """Runs a command on a server: with sudo, or in the node shell."""
    if opened := re.fullmatch(r"sudo systemd-run --pty (.*) bash", command, re.S):
        machine.node_shell = opened[1]
        return ""
    if command.startswith("sudo ") or not machine.node_shell:
        return machine.shell(command, typed="y\n")
    # The command is in a file, because systemd would expand its variables. `script` supplies the terminal.
    file = machine.path("/srv/command")
    file.write_text(f"{command}\n")
    file.chmod(0o644)
    terminal = "script -qec 'bash -euo pipefail /srv/command' /dev/null"
    asks_for_password = re.search(r" login | user add (?!.*--no-password)", command)
    return machine.shell(
        f"systemd-run --pipe --quiet --collect --setenv SHELL=/bin/bash {machine.node_shell} {terminal}",
        typed=f"{PASSWORD}\n" * 2 if asks_for_password else "",
    )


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
