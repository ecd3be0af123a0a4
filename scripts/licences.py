"""Collects the licence texts of the third-party code in the binary: licences.py DIRECTORY

Covers the crates of the node and the contracts, the C libraries that crates bundle, the Rust standard
library, the country names of CLDR, and the npm packages and fonts of the web pages, which must be
installed. Fails if a package has no licence text.

For the shared libraries in the archive: licences.py --libraries DIRECTORY FILE_NAME=DEBIAN_PACKAGE...
"""

import json
import platform
import re
import shutil
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote

ROOT = Path(__file__).resolve().parent.parent
NOTICE = re.compile(r"(un)?licen[cs]e|copying|copyright|notice", re.IGNORECASE)
SOURCE_SUFFIXES = {".rs", ".js", ".ts", ".py", ".sh", ".json"}
# Directories of a package whose code is not in the binary.
UNUSED = {".github", "contrib", "examples", "java", "node_modules", "programs", "test", "tests"}
COMMON_LICENCE = re.compile(r"/usr/share/common-licenses/[\w.+-]*\w")
LIBRARIES_PREFACE = """\
Shared libraries in lib/precinto

Each library is a file of the package that is named below. RocksDB's file is modified: it asks for an older
symbol version of libstdc++. Where a library offers a choice between the GPL and another licence, as RocksDB
and Zstandard do, Precinto uses it under the other licence.

The complete source code of each library, with its build scripts, is the source package that is named below.
It is available at no charge at the stated address, or with: apt-get source NAME=VERSION
"""
# The permanent archive of each distribution's source packages.
SOURCE_ARCHIVES = {
    "debian": "https://snapshot.debian.org/package/{name}/{version}/",
    "ubuntu": "https://launchpad.net/ubuntu/+source/{name}/{version}",
}


class Package(NamedTuple):
    """A crate or an npm package, with its SPDX licence expression."""

    name: str
    licence: str
    authors: str
    directory: Path


def run(command: str, directory: Path = ROOT) -> str:
    """Returns the output of one of this script's commands."""
    return subprocess.check_output(command.split(), cwd=directory, text=True).strip()  # noqa: S603


def crates(workspace: Path, selection: str, target: str) -> Iterator[Package]:
    """Yields the third-party crates that the selected packages link."""
    # Only `cargo tree` resolves features as a build does, and only `cargo metadata` has the paths.
    options = f"{selection} --target {target} --edges normal,no-proc-macro --prefix none"
    linked = {
        " ".join(line.split()[:2]) for line in run(f"cargo tree --locked {options}", workspace).splitlines()
    }
    metadata = run(f"cargo metadata --locked --format-version 1 --filter-platform {target}", workspace)
    for crate in json.loads(metadata)["packages"]:
        name = f"{crate['name']} v{crate['version']}"
        if crate["source"] and name in linked:
            authors = ", ".join(crate["authors"]) or crate["repository"] or ""
            yield Package(
                f"crate {name}", crate["license"] or "", authors, Path(crate["manifest_path"]).parent
            )


def npm_packages(project: Path) -> Iterator[Package]:
    """Yields the runtime dependencies of a project."""
    for path, entry in json.loads((project / "package-lock.json").read_bytes())["packages"].items():
        if path and not entry.get("dev"):
            about = json.loads((project / path / "package.json").read_bytes())
            yield Package(
                f"npm {about['name']} v{about['version']}", about.get("license", ""), "", project / path
            )


def texts(package: Package, standard: Path) -> Iterator[tuple[str, str]]:
    """Yields the origin and the content of each licence text of a package."""
    has_own = False
    for file in sorted(package.directory.rglob("*")):
        path = file.relative_to(package.directory)
        is_notice = any(map(NOTICE.match, path.parts)) and file.suffix not in SOURCE_SUFFIXES
        if is_notice and file.is_file() and UNUSED.isdisjoint(path.parts):
            text = file.read_text("utf-8", "replace").strip()
            # A file with one line is not a licence text. It is a reference, such as a packaged symbolic
            # link.
            has_own |= "\n" in text and path.parts[0].upper().startswith(("LICEN", "UNLICEN", "COPYING"))
            yield str(path), text
    if has_own:
        return
    if package.licence == "Unlicense":
        yield "no file", "Dedicated to the public domain, without conditions: https://unlicense.org"
        return
    # Only an expression without AND lets us choose its first alternative.
    chosen = package.licence if " AND " in package.licence else re.split(" OR |/", package.licence)[0]
    for name in re.split(" (?:AND|OR|WITH) ", chosen):
        file = standard / f"{name.strip('()')}.txt"
        if not file.is_file():
            sys.exit(
                f"licences: {package.name} has no licence file, and {standard} has no text for {name!r}"
            )
        yield f"standard text; authors: {package.authors or 'not stated'}", file.read_text("utf-8").strip()


def third_party() -> set[Package]:
    """Returns the packages whose code or data is in the binary."""
    return {
        *crates(ROOT, "--package precinto", run("rustc --print host-tuple")),
        *crates(ROOT / "contracts", "--workspace", "wasm32-unknown-unknown"),
        Package("data Unicode CLDR v48", "Unicode-3.0", "Unicode, Inc.", ROOT / "node/import/data/cldr"),
        *npm_packages(ROOT / "explorer"),
        *npm_packages(ROOT / "sdk/typescript"),
    }


def main(output: Path) -> None:
    """Writes the texts, each once, to the directory."""
    rust = Path(run("rustc --print sysroot")) / "share/doc/rust"
    users: dict[str, set[str]] = defaultdict(set)
    for package in sorted(third_party()):
        for origin, text in texts(package, rust / "licenses"):
            users[text].add(f"{package.name} ({package.licence}): {origin}")
    lines = [
        "Third-party software in Precinto. Each text follows the list of the packages that it belongs to."
    ]
    for text, names in users.items():
        lines += ["", "=" * 80, *sorted(names), "-" * 80, text]
    output.mkdir(parents=True, exist_ok=True)
    (output / "third-party.txt").write_text("\n".join(lines) + "\n", "utf-8")
    shutil.copyfile(rust / "COPYRIGHT-library.html", output / "rust-standard-library.html")


def shared_libraries(output: Path, libraries: list[str]) -> None:
    """Writes the package, the source and the licence texts of each library to the directory."""
    system = platform.freedesktop_os_release()["ID"]
    if system not in SOURCE_ARCHIVES:
        sys.exit(
            f"licences: cannot name the libraries' source code: no source archive is known for {system}"
        )
    lines = [LIBRARIES_PREFACE]
    users: dict[str, list[str]] = defaultdict(list)
    for library in sorted(libraries):
        file, package = library.split("=")
        fields = "${Package},${Version},${source:Package},${source:Version}"
        name, version, source, source_version = run(f"dpkg-query -W -f {fields} {package}").split(",")
        address = SOURCE_ARCHIVES[system].format(name=source, version=quote(source_version))
        lines += [f"{file}: package {name} {version}", f"  source: {source} {source_version}, {address}"]
        notice = Path("/usr/share/doc", name, "copyright").read_text("utf-8").strip()
        users[notice].append(f"{file}: copyright file of {name}")
        # A copyright file only refers to the common licences, which other systems do not have.
        for path in sorted(set(COMMON_LICENCE.findall(notice))):
            users[Path(path).read_text("utf-8").strip()].append(f"{file}: {path}")
    for text, names in users.items():
        lines += ["", "=" * 80, *names, "-" * 80, text]
    (output / "shared-libraries.txt").write_text("\n".join(lines) + "\n", "utf-8")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--libraries", directory, *names] if names:
            shared_libraries(Path(directory), names)
        case [directory] if not directory.startswith("-"):
            main(Path(directory))
        case _:
            sys.exit(__doc__)
