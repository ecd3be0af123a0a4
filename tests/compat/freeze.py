#!/usr/bin/env python3
"""Replaces the recorded surface with that of a release, if the release keeps all that earlier ones offered.

    freeze.py SURFACE_DIR PRECINTO_BINARY RUST_API_BINARY CHECKOUT

A release hides some of what it keeps, such as a deprecated flag. These lines move to earlier.txt.
"""

import argparse
import json
import subprocess
import sys
from pathlib import Path

import revisions
import surface


def freeze(recorded: Path, binary: Path, rust_api: Path, checkout: Path) -> None:
    """Writes the files of the surface."""
    before = surface.released(recorded)
    rust = subprocess.check_output([rust_api, checkout], text=True)
    parts = {
        "commands": surface.commands(binary),
        "python": surface.package(checkout / surface.PACKAGE, with_imports=False),
    }
    plain = {name: {"offers": sorted(it.offers), "demands": it.demands} for name, it in parts.items()}
    parts["routes"] = surface.routes(checkout / surface.OPENAPI)
    parts["rust"] = surface.Surface(set(rust.splitlines()))

    earlier = surface.earlier_lines(recorded)
    for name, then in before.items():
        hidden = then.offers - parts[name].offers
        demands = {line for line, owner in then.demands.items() if owner in hidden}
        earlier |= {f"{name}: {line}" for line in hidden | demands}
    (recorded / "earlier.txt").write_text("".join(f"{it}\n" for it in sorted(earlier)))
    (recorded / "surface.json").write_text(json.dumps(plain, indent=0, sort_keys=True) + "\n")
    (recorded / "openapi.json").write_bytes((checkout / surface.OPENAPI).read_bytes())
    (recorded / "rust.txt").write_text(rust)
    (recorded / revisions.FILE).write_text(json.dumps(revisions.current(checkout), indent=2) + "\n")


def main() -> int:
    """Checks the release, and then records it."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for name in ("surface", "binary", "rust_api", "checkout"):
        parser.add_argument(name, type=lambda text: Path(text).resolve())
    given = parser.parse_args()
    checks = surface.check(given.surface, given.binary, given.checkout)
    broken = [(line, faults) for line, faults in checks if faults]
    for line, faults in broken:
        print(f"FAILED {line}: {', '.join(faults)}")
    if broken:
        print("The release breaks programs of earlier releases, so nothing was recorded.")
        return 1
    freeze(given.surface, given.binary, given.rust_api, given.checkout)
    return 0


if __name__ == "__main__":
    sys.exit(main())
