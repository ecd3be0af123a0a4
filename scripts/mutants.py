"""Runs cargo-mutants on the code that decides eligibility, delivery, retention and erasure.

scripts/mutants.sh starts this script, and docs/internals/MUTATIONS.md explains the method.
"""

# The script starts only Git and Cargo, without a shell.
# ruff: noqa: S603

import argparse
import hashlib
import os
import re
import subprocess
import sys
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

CLONE = Path(__file__).resolve().parent.parent
# The outcomes, named after the files in which cargo-mutants lists them.
OUTCOMES = ("caught", "timeout", "missed", "unviable")
# The exit codes of cargo-mutants after a complete run: all caught, some missed, and some timed out.
COMPLETED = (0, 2, 3)
# The contracts' tests in a module named `wasm` run the built contract, which has no mutant.
TEST_FILTER = ("--", "--skip=::wasm::")


@dataclass(frozen=True)
class Area:
    """Source files, and the tests that must notice their mutants."""

    directory: str
    # The groups of tests, from the quickest to the slowest. Each is a list of options for `cargo test`.
    rounds: tuple[tuple[str, ...], ...]
    # The files in `directory`, without their extension.
    files: tuple[str, ...] = ("**/*",)

    @property
    def workspace(self) -> str:
        """The directory of the Cargo workspace that has the area's package."""
        return "contracts" if self.directory.startswith("contracts/") else "."

    def filters(self) -> list[str]:
        """Returns the options that select the area's files."""
        directory = os.path.relpath(self.directory, self.workspace)
        return [f"--file={directory}/{name}.rs" for name in self.files]


def targets(*names: str) -> tuple[str, ...]:
    """Returns Cargo's options for these test targets of the main workspace."""
    return ("--workspace", *(f"--test={name}" for name in names))


def unit_tests(package: str) -> tuple[str, ...]:
    """Returns Cargo's options for the unit tests of a package."""
    return (f"--package=precinto-{package}", "--lib")


PROTOCOL = ((*unit_tests("protocol"), "--test=core", "--test=proof"), targets("contracts", "register"))
# The contracts' tests are in the main workspace.
CONTRACT = ((*targets("contracts"), "--manifest-path=../Cargo.toml"),)
AREAS = (
    Area("sdk/protocol/src/aeo", PROTOCOL),
    Area("sdk/protocol/src/agreements", PROTOCOL),
    Area(
        "node/register/src",
        (targets("register"), targets("api")),
        ("check", "check/*", "checked", "eligibility", "extensions", "extensions/*", "firm", "links"),
    ),
    Area("node/exchange/src", (unit_tests("exchange"),), ("rules/*", "vault/erasure")),
    Area(
        "node/server/src/node/services/exchange",
        (unit_tests("server"),),
        ("agreement_view", "erasure", "receiver", "replaced", "state"),
    ),
    Area("contracts/aeo/src", CONTRACT),
    Area("contracts/agreements/src", CONTRACT),
    Area("contracts/notary/src", CONTRACT),
)


def copy_clone(tree: Path) -> None:
    """Makes `tree` equal to the clone. An unchanged file keeps its time, which spares a build."""
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(listing, cwd=CLONE, check=True, capture_output=True, text=True).stdout
    wanted = {tree / name: CLONE / name for name in names.split("\0") if (CLONE / name).is_file()}
    for path in tree.rglob("*"):
        if path.is_file() and path not in wanted:
            path.unlink()
    for copy, original in wanted.items():
        content = original.read_bytes()
        if not copy.exists() or copy.read_bytes() != content:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)


def cargo_mutants(tree: Path, area: Area) -> list[str]:
    """Returns the command that selects all mutants of an area."""
    config = tree / ".cargo/mutants.toml"
    location = [f"--dir={tree / area.workspace}", f"--config={config}", "--workspace"]
    return ["cargo", "mutants", *location, *area.filters()]


def list_mutants(tree: Path, area: Area, diff: bytes | None) -> list[str]:
    """Returns the names of an area's mutants, or of those that a diff of its workspace touches."""
    command = [*cargo_mutants(tree, area), "--list"]
    if diff is not None:
        path = tree.parent / "changes.diff"
        path.write_bytes(diff)
        command.append(f"--in-diff={path}")
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()


def diff_since(revision: str, area: Area) -> bytes:
    """Returns the changes of an area since a revision, with paths from the area's workspace."""
    directory = os.path.relpath(area.directory, area.workspace)
    command = ["git", "diff", "--relative", "--no-ext-diff", revision, "--", directory]
    return subprocess.run(command, cwd=CLONE / area.workspace, check=True, stdout=subprocess.PIPE).stdout


def check_tests(tree: Path, area: Area, tests: tuple[str, ...]) -> list[str]:
    """Checks that the tests pass without a mutant, and returns the options that run them in cargo-mutants.

    The tool's own check would run only the tests of the mutated package.
    """
    command = ["cargo", "test", "--quiet", "--profile=mutants", *tests]
    subprocess.run([*command, "--no-run"], cwd=tree / area.workspace, check=True)
    start = time.monotonic()
    subprocess.run([*command, *TEST_FILTER], cwd=tree / area.workspace, check=True)
    timeout = 60 + 5 * (time.monotonic() - start)
    # The tool passes either --workspace or the mutated package itself.
    options = [f"--cargo-arg={it}" for it in tests if not it.startswith(("--workspace", "--package"))]
    scope = f"--test-workspace={str('--workspace' in tests).lower()}"
    return ["--baseline=skip", f"--timeout={timeout:.0f}", scope, *options, "--", *TEST_FILTER]


def try_mutants(tree: Path, area: Area, names: list[str], output: Path) -> dict[str, str]:
    """Returns the outcome of each mutant. Only the survivors of one round enter the next."""
    outcomes = dict.fromkeys(names, "missed")
    for number, tests in enumerate(area.rounds, 1):
        survivors = [name for name in names if outcomes[name] == "missed"]
        if not survivors:
            break
        directory = output / f"{area.directory.replace('/', '-')}-{number}"
        directory.mkdir(parents=True, exist_ok=True)
        patterns = [f"--re=^{re.escape(name)}$" for name in survivors]
        command = [*cargo_mutants(tree, area), "--in-place", f"--output={directory}", *patterns]
        command += check_tests(tree, area, tests)
        status = subprocess.run(command, check=False).returncode
        if status not in COMPLETED:
            sys.exit(f"mutants: cargo-mutants failed with exit code {status}; its logs are in {directory}")
        results = {
            name: outcome
            for outcome in OUTCOMES
            for name in (directory / "mutants.out" / f"{outcome}.txt").read_text().splitlines()
        }
        outcomes.update((name, results[name]) for name in survivors)
    return outcomes


def parse_arguments() -> argparse.Namespace:
    """Reads the command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path, help="where to keep a copy of the sources, and the results")
    parser.add_argument("--area", action="append", choices=[area.directory for area in AREAS])
    parser.add_argument("--since", metavar="REVISION", help="mutate only the code that changed since then")
    parser.add_argument("--count", type=int, help="try only this many mutants, drawn with --seed")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--skip", type=Path, metavar="FILE", help="omit the mutants in an earlier report")
    return parser.parse_args()


def main() -> None:
    """Draws the mutants, tries them, and prints the counts. Fails if a mutant survives."""
    arguments = parse_arguments()
    tree = arguments.directory.resolve() / "sources"
    output = tree.with_name(f"seed-{arguments.seed}")
    earlier = arguments.skip.read_text().splitlines() if arguments.skip else []
    skipped = {line.split("\t")[1] for line in earlier}
    areas = [area for area in AREAS if not arguments.area or area.directory in arguments.area]
    copy_clone(tree)
    mutants = [
        (name, area)
        for area in areas
        for name in list_mutants(tree, area, diff_since(arguments.since, area) if arguments.since else None)
        if name not in skipped
    ]
    mutants.sort(key=lambda mutant: hashlib.sha256(f"{arguments.seed} {mutant[0]}".encode()).digest())
    drawn = mutants[: arguments.count]
    print(f"mutants: trying {len(drawn)} of {len(mutants)}", flush=True)
    output.mkdir(exist_ok=True)
    report = output / "report.tsv"
    counts: dict[str, Counter[str]] = {}
    with report.open("w") as file:
        for area in areas:
            outcomes = try_mutants(tree, area, [name for name, it in drawn if it == area], output)
            file.writelines(f"{outcome}\t{name}\n" for name, outcome in sorted(outcomes.items()))
            file.flush()
            counts[area.directory] = Counter(outcomes.values())
    print(f"{'':40}" + "".join(f"{outcome:>10}" for outcome in OUTCOMES))
    for directory, count in counts.items():
        print(f"{directory:40}" + "".join(f"{count[outcome]:10}" for outcome in OUTCOMES))
    print(f"mutants: {report} has each mutant's outcome")
    sys.exit(any(count["missed"] for count in counts.values()))


if __name__ == "__main__":
    main()
