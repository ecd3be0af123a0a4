"""The network of the generative tests in which a member with two nodes receives a partner's records."""

from __future__ import annotations

import subprocess
import time
from contextlib import contextmanager

from network import CONTRACTS, PROGRAM, ROOT, SHARED_MODULES, Network, new_address
from screening_story import MEMBER, PARTNER, PARTNER_NODE, SIBLINGS

PATIENCE_SECONDS = 120


class Siblings(Network):
    """The partner's node, which is the only voter, and two nodes of the member."""

    def __init__(self, directory):
        self.address = new_address()
        self.directory = directory / "network"
        self.processes = {}
        parts = ['name = "siblings"']
        for it in (PARTNER, MEMBER):
            parts.append(f'[[members]]\nid = "{it}"\nname = "{it}"\ncountry = "{it[:2].upper()}"')
        for node in (PARTNER_NODE, *SIBLINGS):
            member, role = (PARTNER, "voter") if node == PARTNER_NODE else (MEMBER, "learner")
            parts.append(f'[[nodes]]\nid = {node}\nmember = "{member}"\nrole = "{role}"')
            parts.append(f'p2p = "{self.address}:{7700 + node}"\napi = "{self.address}:{8700 + node}"')
        dev = (ROOT / "network-configs/dev.toml").read_text()
        parts += [dev[dev.index("[contracts.governance]") :], "reading-period-ms = 2000\n"]
        config = directory / "network.toml"
        config.write_text("\n".join(parts))
        init = [PROGRAM, "network", "init", "--dir", self.directory, "--config", config]
        made = subprocess.run(
            [*init, "--contracts", CONTRACTS], capture_output=True, text=True, check=False
        )
        assert made.returncode == 0, made.stderr
        SHARED_MODULES.mkdir(exist_ok=True)
        for place in (self.directory / "nodes").iterdir():
            (place / "data/modules").symlink_to(SHARED_MODULES)


@contextmanager
def running_siblings(directory):
    network = Siblings(directory)
    try:
        network.start(PARTNER_NODE, *SIBLINGS)
        yield network
    finally:
        network.close()


def settled(check, *arguments):
    """Repeats a check until its assertions hold, because records and lookouts take time to arrive."""
    until = time.monotonic() + PATIENCE_SECONDS
    pause = 0.05
    while True:
        try:
            return check(*arguments)
        except AssertionError:
            if time.monotonic() > until:
                raise
        time.sleep(pause)
        pause = min(pause * 1.5, 1)
