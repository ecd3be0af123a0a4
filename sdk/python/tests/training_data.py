"""Sample data on a real network, for the tests of risk models."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from network import Network, eventually

RESULTS = 400
"""Control results of each of the two members."""


def command(network: Network, *arguments: str | Path, account: str = "analyst", at: str = "uy-dna") -> str:
    """Runs a command that must succeed, and returns its output."""
    done = network.run("--at", at, "--account", account, *map(str, arguments))
    assert done.returncode == 0, done.stderr + done.stdout
    return done.stdout


def pool_results(network: Network) -> list[dict[str, Any]]:
    """Gives Uruguay its own and Brazil's results for training; returns Uruguay's declarations."""
    terms = ["--party", "uy-dna", "--party", "br-rfb", "--share", "control-result"]
    terms += ["--purpose", "risk-model-training", "--from", "2025-01-01"]
    command(network, "agreement", "propose", "pool", *terms, account="supervisor")
    command(network, "agreement", "sign", "pool", account="supervisor", at="br-rfb")
    sample = ["--control-results", str(RESULTS), "--images", "0"]
    sample += ["--from", "2025-01-01", "--until", "2026-01-01"]
    for member in ("br-rfb", "uy-dna"):
        directory = network.directory.parent / member
        command(network, "sample", directory, "--member", member, *sample)
        results = directory / "control-results.jsonl"
        command(network, "record", "file", "control-result", results, account="officer", at=member)
    with network.client(1) as client:
        eventually(
            "Brazil's results at Uruguay's node",
            lambda: len(list(client.control_results.find(outline=True))) == 2 * RESULTS,
            180,
        )
    return [json.loads(it) for it in (directory / "declarations.jsonl").read_text().splitlines()]
