"""Checks that a built-in contract whose sources differ from the last release's has a higher revision."""

import hashlib
import json
import re
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

FILE = "revisions.json"
COMMENT_LINES_AND_SPACES = re.compile(r"^[ \t]*//.*|\s", re.MULTILINE)
# The modules of sdk/protocol that are not named after their contracts.
PROTOCOL_MODULES = {"notary": "records", "reference-tables": "tables"}


def digest(checkout: Path, contract: str) -> str:
    """Hashes the build profile, a contract's code, and its module of sdk/protocol."""
    manifest = (checkout / "contracts" / contract / "Cargo.toml").read_text()
    files: list[Path] = []
    for crate in [contract, "notary"] if "precinto-notary" in manifest else [contract]:
        module = f"sdk/protocol/src/{PROTOCOL_MODULES.get(crate, crate)}"
        for pattern in (f"contracts/{crate}/src/**/*.rs", f"{module}.rs", f"{module}/**/*.rs"):
            files += sorted(checkout.glob(pattern))
    code = [COMMENT_LINES_AND_SPACES.sub("", it.read_text()) for it in files]
    profile = tomllib.loads((checkout / "contracts/Cargo.toml").read_text())["profile"]["release"]
    return hashlib.sha256(json.dumps([profile, code], sort_keys=True).encode()).hexdigest()


def current(checkout: Path) -> dict[str, dict[str, Any]]:
    """Returns the revision and the digest of each built-in contract. A missing revision is 0."""
    stated = dict(re.findall(r"^(\S+) (\S+)$", (checkout / "contracts/revisions.txt").read_text(), re.MULTILINE))
    names = sorted(it.parent.name for it in checkout.glob("contracts/*/manifest.toml"))
    return {
        name: {"revision": int(stated.get(name, 0)), "sources": digest(checkout, name)}
        for name in names
        if not name.startswith("example-") and stated.get(name) != "own"
    }


def check(recorded: Path, checkout: Path) -> Iterator[tuple[str, list[str]]]:
    """Yields each contract, with an error if its revision is too low."""
    released = json.loads((recorded / FILE).read_text())
    for name, now in current(checkout).items():
        then = released.get(name, {"revision": 0, "sources": None})
        lowest = then["revision"] + (now["sources"] != then["sources"])
        error = f"the contract differs from the last release: write `{name} {lowest}` in contracts/revisions.txt"
        yield f"revision of {name}", [error] if now["revision"] < lowest else []
