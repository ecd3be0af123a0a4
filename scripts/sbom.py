"""Prints the dependencies of the binary as a CycloneDX document: sbom.py VERSION DEBIAN_PACKAGE...

The Debian packages are those of the shared libraries that the binary loads.
"""

import json
import platform
import sys
from urllib.parse import quote

from licences import Package, run, third_party

# The type of a package URL, by the first word of a package's name.
PURL_TYPES = {"crate": "cargo", "npm": "npm", "data": "generic"}


def component(kind: str, name: str, version: str) -> dict[str, object]:
    """Describes a dependency. `kind` is the start of its package URL."""
    purl = f"pkg:{kind}/{quote(name)}@{quote(version)}"
    return {"type": "library", "bom-ref": purl, "name": name, "version": version, "purl": purl}


def of_package(package: Package) -> dict[str, object]:
    """Describes a crate, an npm package or a data set."""
    kind, _, versioned = package.name.partition(" ")
    name, _, version = versioned.rpartition(" v")
    # Old crates separate alternatives with a slash.
    expression = " OR ".join(it.strip() for it in package.licence.split("/"))
    licences = [{"expression": expression}] if expression else []
    return {**component(PURL_TYPES[kind], name, version), "licenses": licences}


def of_debian(package: str) -> dict[str, object]:
    """Describes an installed package."""
    name, version = run(f"dpkg-query -W -f ${{Package}},${{Version}} {package}").split(",")
    found = component(f"deb/{platform.freedesktop_os_release()['ID']}", name, version)
    # A Debian package states the licences of its files as text, not as one expression.
    licence = {"name": "See share/precinto/licences/shared-libraries.txt in the archive"}
    found["licenses"] = [{"license": licence}]
    if name.startswith("librocksdb"):
        found["pedigree"] = {"notes": "The archive's copy is modified to load an older libstdc++."}
    return found


def main(version: str, libraries: list[str]) -> None:
    """Prints the document, which has no time stamp, so that a commit always gives the same one."""
    components = [*map(of_package, sorted(third_party())), *map(of_debian, sorted(libraries))]
    document = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": {"type": "application", "name": "precinto", "version": version}},
        # Two projects can have the same package.
        "components": list({it["purl"]: it for it in components}.values()),
    }
    sys.stdout.write(json.dumps(document, indent=2) + "\n")


if __name__ == "__main__":
    match sys.argv[1:]:
        case [release, *packages]:
            main(release, packages)
        case _:
            sys.exit(__doc__)
