#!/usr/bin/env python3
"""Enables governance on the stored network of the first release, replaces keys, and upgrades its rules.

    govern.py KIT_DIR PRECINTO_BINARY CONTRACTS

The steps are those of docs/operating/UPGRADING.md. The exit code is 0 only if all of them succeed.
"""

import argparse
import json
import signal
import sys
from pathlib import Path
from typing import Any

from check import MEMBERS, Network, unpacked, until, upgrade_channels

UY = "--at uy-dna"
ADMIN = f"{UY} --account admin"
SUBMIT = f"{ADMIN} root submit enable.root"
GENESIS = "--genesis network/genesis.cbor"


def refused(network: Network, cli: str, cause: str) -> None:
    """Runs a command that must fail, and name the cause."""
    got = network.ask({"cli": cli})
    if not got["exit"] or cause not in json.dumps(got):
        raise RuntimeError(f"{cli}: expected a refusal with {cause!r}, got {got}")


def expect(network: Network, path: str, answer: Any) -> None:
    """Waits until every running node gives this response."""
    for node in (node for node, process in network.nodes.items() if process.poll() is None):
        step = {"node": node, "get": path, "expect": {"status": 200, "answer": answer}}
        if faults := until(lambda step=step: network.faults(step)):  # type: ignore[misc]
            raise RuntimeError(f"{path} at node {node}: {faults}")


def draft(network: Network, contracts: Path) -> None:
    """Drafts the statement that enables governance."""
    (network.folder / "contracts").symlink_to(contracts.resolve())
    network.do(f"{ADMIN} root enable --install contracts/governance.wasm --to enable.root")


def sign(network: Network, members: tuple[str, ...]) -> None:
    """Adds the signatures of these members' root keys."""
    for member in members:
        network.do(f"root sign enable.root --root-key network/members/{member}/root.key")


def submit(network: Network) -> None:
    """Submits the signed statement, and waits until governance is enabled at every node."""
    network.do(SUBMIT)
    expect(network, "/v1/governance", {"enabled": True, "protocol_version": 2})


def audit(network: Network, to: str) -> None:
    """Audits the whole ledger of node 2, which must be clean."""
    token = "--token-file network/nodes/2/tokens/auditor"
    source = f"--from http://127.0.0.1:{network.plan['api']['2']}"
    network.await_answer(f"audit {source} {token} {GENESIS} --to {to}", {"verdict": "clean"})


def await_signers(network: Network, version: int) -> None:
    """Waits until this signer set proves the ledger, and leaves such a proof in new.precinto."""

    def faults() -> list[str]:
        network.ask({"cli": f"{UY} aeo show duns 250000000 --proof new.precinto"})
        proven = {"exit": 0, "answer": {"signer_set": version}}
        return network.faults({"cli": "verify new.precinto --check", "expect": proven})

    if found := until(faults):
        raise RuntimeError(f"signer set {version}: {found}")


def enable(network: Network, contracts: Path) -> None:
    """Enables governance, which needs every member and works once."""
    proposal = f"{ADMIN} proposal new --reason early --set attest-members=3"
    refused(network, proposal, "governance-not-enabled")
    draft(network, contracts)
    sign(network, MEMBERS[:-1])
    refused(network, SUBMIT, "too few members signed")
    sign(network, MEMBERS[-1:])
    submit(network)
    refused(network, SUBMIT, "already enabled")
    await_signers(network, 2)


def enable_channel(network: Network) -> None:
    """The two-member channel needs its own root statement before any of its nodes can be replaced."""
    for node in ("1", "2"):
        network.wait(node, "/channels/two/readyz")
    network.do("node prepare network/nodes/9 --from network/nodes/2 --node 9")
    request = "--request network/nodes/9/replace-node.cbor --admin-key network/members/br-rfb/admin.key"
    refused(network, f"{UY} node replace {request}", "--channel two root enable")
    refused(network, f"--at pe-sunat node replace {request}", "through a node of that channel")
    (difference,) = network.do(f"{UY} status")["channel_differences"]
    drafting, signing, submitting = (it.removeprefix("precinto ").split("#")[0] for it in difference["commands"])
    network.do(f"{ADMIN} {drafting.replace('GOVERNANCE', 'contracts/governance')}")
    for member in MEMBERS[:2]:
        network.do(signing.replace("ROOT_KEY", f"network/members/{member}/root.key"))
    if left := network.do(f"{ADMIN} {submitting}")["channel_differences"]:
        raise RuntimeError(f"channel two still differs: {left}")


def replace_keys(network: Network) -> None:
    """Replaces Chile's root key, admin key and node, because the founder may still hold their keys."""
    old = "network/members/cl-sna"
    member = f"{GENESIS} --member cl-sna"
    network.do(f"root rotate {member} --root-key {old}/root.key --new-key root.new --to rotate.call")
    network.do(f"{ADMIN} root submit rotate.call")
    await_signers(network, 3)
    network.do(f"root enrol-admin {member} --root-key {old}/root.key --new-key stale.key --to stale.call")
    refused(network, f"{ADMIN} root submit stale.call", "bad-root-signature")
    keys = "--root-key root.new --new-key admin.new --revoke-others"
    network.do(f"root enrol-admin {member} {keys} --to admin.call")
    network.do(f"{ADMIN} root submit admin.call")

    # The successor takes the addresses of node 4, because the kit reserves no others.
    network.stop("4")
    network.do("node prepare network/nodes/5 --from network/nodes/4 --node 5")
    replace = f"{UY} node replace --request network/nodes/5/replace-node.cbor --admin-key"
    refused(network, f"{replace} {old}/admin.key", "identity-revoked")
    network.do(f"{replace} admin.new")
    modules = network.folder / "network/nodes/4/data/modules"
    (network.folder / "network/nodes/5/data/modules").symlink_to(modules.resolve())
    network.plan["api"]["5"] = network.plan["api"]["4"]
    network.start("5")
    network.wait("5")
    await_signers(network, 4)
    network.do("verify new.precinto --remember pinned.json")
    network.do("verify operator.precinto")
    refused(network, "verify operator.precinto --trust pinned.json", "known history")


def upgrade(network: Network) -> None:
    """Upgrades both channels, adds the contract `models` by the same proposal, and registers a model."""
    upgrade_channels(network, "--install contracts/models.wasm")
    expect(network, "/v1/governance", {"protocol_version": 3})
    refused(network, f"{ADMIN} proposal new --upgrade", "nothing is left to propose")

    sizes = "--control-results 600 --images 0 --from 2025-01-01 --until 2026-01-01"
    network.do(f"sample training --member br-rfb {sizes}")
    network.do("--at br-rfb record file control-result training/control-results.jsonl")
    trained = network.do("--at br-rfb --account analyst model train")
    network.do(f"--at br-rfb --account supervisor model activate {trained['card']['reference']}")
    network.await_answer("--at br-rfb model show risk/1", {"status": "active"})


def main() -> int:
    """Runs the steps on a copy of the stored network."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("kit", "binary", "contracts"):
        parser.add_argument(name, type=lambda text: Path(text).resolve())
    given = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stop the nodes on SIGTERM too.
    with unpacked(given.kit, given.binary) as network, network.running():
        enable(network, given.contracts)
        enable_channel(network)
        replace_keys(network)
        upgrade(network)
        audit(network, "out/audit")
        audit(network, "audit-then")
    print("governance enabled, keys replaced, model registered, audits clean")
    return 0


if __name__ == "__main__":
    sys.exit(main())
