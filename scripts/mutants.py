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
import tomllib
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

CLONE = Path(__file__).resolve().parent.parent
# The outcomes, named after the files in which cargo-mutants lists them.
OUTCOMES = ("caught", "timeout", "missed", "unviable")
# The exit codes of cargo-mutants after a complete run: all caught, some missed, and some timed out.
COMPLETED = (0, 2, 3)
# The settings of the project's own packages, which are compiled again for one small change after another.
QUICK_PROFILE = "{ opt-level = 0, codegen-units = 256, incremental = true }"


@dataclass(frozen=True)
class Tests:
    """Tests that run together."""

    # The options for `cargo test` that select the test binaries.
    targets: tuple[str, ...]
    # The options for those binaries, which select the tests.
    filters: tuple[str, ...] = ()


@dataclass(frozen=True)
class Area:
    """Source files, and the tests that must notice their mutants."""

    directory: str
    package: str
    # The groups of tests, from the quickest to the slowest.
    rounds: tuple[Tests, ...]
    # The files in `directory`, without their extension.
    files: tuple[str, ...] = ("**/*",)

    @property
    def workspace(self) -> str:
        """The directory of the Cargo workspace that has the area's package."""
        return "contracts" if self.directory.startswith("contracts/") else "."

    def filters(self) -> list[str]:
        """Returns the options that select the area's files."""
        directory = os.path.relpath(self.directory, self.workspace)
        files = [f"--file={directory}/{name}.rs" for name in self.files]
        return [f"--package=precinto-{self.package}", *files]


def unit_tests(package: str, *filters: str) -> Tests:
    """Selects unit tests of a package."""
    return Tests((f"--package=precinto-{package}", "--lib"), filters)


def contract_tests(*filters: str) -> Tests:
    """Selects native tests of the contracts. The other tests run a built contract, which has no mutant."""
    skipped = ("--skip=::wasm::", "--skip=fuel", "--skip=::the_module_")
    return Tests(("--workspace", "--test=contracts"), (*filters, *skipped))


REGISTER = Tests(("--workspace", "--test=register"), ("--skip=firms::the_search",))
SLOW_REGISTER = Tests(("--workspace", "--test=register"), ("firms::the_search",))
CORE = Tests(("--workspace", "--test=core"), ("aeo::", "operators::", "reading::", "agreements::"))
PROOFS = Tests(("--workspace", "--test=proof"), ("--skip=forgeries::",))
MEMBER = Tests(("--package=precinto-member", "--tests"))
API = Tests(("--workspace", "--test=api"))
SLOW_CUSTODY = ("::expiry_property::", "::scan::details_without_consent")
QUICK_CUSTODY = unit_tests("server", "exchange::custody::", *(f"--skip={it}" for it in SLOW_CUSTODY))
NOTARIZED = ("control_results::", "details::", "models::", "reference_data::")
AREAS = (
    Area("contracts/aeo/src", "aeo", (contract_tests("aeo::"),)),
    Area("contracts/agreements/src", "agreements", (contract_tests("agreements::"),)),
    Area("contracts/notary/src", "notary", (contract_tests(*NOTARIZED),)),
    Area(
        "sdk/protocol/src/aeo",
        "protocol",
        (CORE, unit_tests("protocol", "aeo::"), contract_tests("aeo::"), PROOFS, REGISTER),
    ),
    Area(
        "sdk/protocol/src/agreements",
        "protocol",
        (CORE, unit_tests("protocol", "agreements::"), contract_tests("agreements::")),
    ),
    Area(
        "node/register/src",
        "register",
        (REGISTER, SLOW_REGISTER),
        ("check", "check/*", "checked", "eligibility", "extensions", "extensions/*", "firm", "links"),
    ),
    Area(
        "node/exchange/src",
        "exchange",
        (unit_tests("exchange", "rules::"), unit_tests("exchange", "::wiping::", "eras")),
        ("rules/*", "vault/erasure"),
    ),
    Area(
        "node/server/src/node/services/exchange",
        "server",
        (QUICK_CUSTODY, unit_tests("server", *SLOW_CUSTODY)),
        ("agreement_view", "custody/*", "state"),
    ),
    Area(
        "node/server/src/node/services",
        "server",
        (unit_tests("server", "ledger_state::"), unit_tests("server", "exchange::custody::")),
        ("ledger_state", "ledger_state/*"),
    ),
    Area("node/member/src", "member", (MEMBER, API)),
)


def quick_profile() -> str:
    """Returns Cargo's settings that give the project's own packages the quick profile."""
    packages = tomllib.loads((CLONE / "Cargo.lock").read_text())["package"]
    lines = [f"{package['name']} = {QUICK_PROFILE}" for package in packages if "source" not in package]
    return "\n".join(["", "[profile.dev.package]", *lines, ""])


def copy_clone(tree: Path) -> None:
    """Copies the clone to `tree`, with the quick profile.

    An unchanged file keeps its time, which spares a build.
    """
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    names = subprocess.run(listing, cwd=CLONE, check=True, capture_output=True, text=True).stdout
    wanted = {tree / name: CLONE / name for name in names.split("\0") if (CLONE / name).is_file()}
    contents = {copy: original.read_bytes() for copy, original in wanted.items()}
    contents[tree / ".cargo/config.toml"] += quick_profile().encode()
    for path in tree.rglob("*"):
        if path.is_file() and path not in wanted:
            path.unlink()
    for copy, content in contents.items():
        if not copy.exists() or copy.read_bytes() != content:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_bytes(content)


def cargo_mutants(tree: Path, area: Area) -> list[str]:
    """Returns the command that selects all mutants of an area."""
    config = tree / ".cargo/mutants.toml"
    location = [f"--dir={tree / area.workspace}", f"--config={config}"]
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


def check_tests(tree: Path, tests: Tests) -> list[str]:
    """Checks that the tests pass without a mutant, and returns the options that run them in cargo-mutants.

    The tool's own check would run only the tests of the mutated package.
    """
    # The tests are in the main workspace, even if the area is not.
    targets = (*tests.targets, f"--manifest-path={tree / 'Cargo.toml'}")
    command = ["cargo", "test", "--quiet", *targets]
    subprocess.run([*command, "--no-run"], cwd=tree, check=True)
    start = time.monotonic()
    subprocess.run([*command, "--", *tests.filters], cwd=tree, check=True)
    timeout = 30 + 5 * (time.monotonic() - start)
    # The tool passes either --workspace or the mutated package itself.
    options = [f"--cargo-arg={it}" for it in targets if not it.startswith(("--workspace", "--package"))]
    scope = f"--test-workspace={str('--workspace' in targets).lower()}"
    return ["--baseline=skip", f"--timeout={timeout:.0f}", scope, *options, "--", "--", *tests.filters]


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
        command += check_tests(tree, tests)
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
