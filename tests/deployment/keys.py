"""Checks of a node's encryption key and of the problem `key-source`, with the shipped units."""

import json

from backups import HOME, Backups
from machine import Machine, eventually
from manual import Manual, enter

CREDENTIAL = "/etc/credstore.encrypted/precinto"
ENCRYPTED = b"precinto/encrypted/1 "


def expect_problems(machine: Machine, *codes: str) -> None:
    """Waits until the node lists exactly these problems of keys and siblings."""

    def listed() -> None:
        problems = json.loads(machine.shell("precinto --json status", "precinto"))["problems"]
        watched = {"key-source", "plaintext-key", "plaintext-member-key", "member-differs"}
        assert {it["code"] for it in problems} & watched == set(codes), problems

    eventually(listed, 60)


def check_protected(machine: Machine) -> None:
    """The server has no plaintext key of the node, and no root or admin key."""
    files = [it for name in ("*.key", "key.pem", "sso-secret") for it in machine.path(HOME).rglob(name)]
    assert {"identity.key", "key.pem", "sso-secret"} <= {it.name for it in files}, files
    assert [it for it in files if not it.read_bytes().startswith(ENCRYPTED)] == []
    expect_problems(machine)


def check_repetition(manual: Manual, machine: Machine) -> None:
    """The commands that create a key fail when they are repeated, and replace nothing."""
    files = [machine.path(CREDENTIAL), *machine.path("/media/offline").iterdir()]
    before = [it.read_bytes() for it in files]
    for values in ({}, {"node-1-": "node-9-"}):
        script = "".join(f"{it} || echo refused\n" for it in manual.commands(2, 2, values))
        assert "refused" in machine.shell(script)
    assert [it.read_bytes() for it in files] == before


def check_changed_credential(machine: Machine, node: int) -> None:
    """The backup unit reports a credential with which the running node could not start again."""
    backups = Backups(machine, node)
    check = f"precinto node config network/nodes/{node}"
    machine.shell(f"cp {CREDENTIAL} credential")
    for change in (
        f"printf %064d 7 | systemd-creds encrypt - {CREDENTIAL}",
        f"rm {CREDENTIAL}",
        # systemd cannot decrypt this file, so it does not even start the backup command.
        f"echo AAAA >{CREDENTIAL}",
    ):
        machine.shell(f"{change} && ! systemctl start {backups.service}")
        expect_problems(machine, "key-source")
        in_use = f"/run/credentials/precinto@{node}.service/precinto"
        machine.shell(f"cmp {in_use} /media/offline/node-{node}-2026.secret")
        machine.shell(f"cp credential {CREDENTIAL} && systemctl reset-failed {backups.service}")
        backups.start()
        expect_problems(machine)
    # Root's shell has no credential.
    machine.shell(f"cd {HOME} && ! script -qec '{check}' /dev/null")
    expect_problems(machine, "key-source")
    enter(check, machine)
    expect_problems(machine)
