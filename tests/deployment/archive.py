"""Runs a network from the archive, at an unusual path on systems without RocksDB: archive.py ARCHIVE
SYSTEM...
"""

import base64
import gzip
import json
import re
import shlex
import shutil
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from machine import Machine, create_bridge, eventually

PREFIX = "/srv/aduana año 2/pre cinto"
GLIBC = {"libc.so.6", "libm.so.6", "libpthread.so.0", "libdl.so.2", "librt.so.1"}
RUNTIME = GLIBC | {"libgcc_s.so.1", "libstdc++.so.6"}
MANUAL = "share/doc/precinto/docs/operating/DEPLOYMENT.md"
CERTIFIED = "211003420017"
IMPORTED = "214033020011"
TABLE = f"""scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish
uy-rut,{IMPORTED},UY-2,AEOS,exporter,2024-01-01,,yes,no
"""


def unpack(machine: Machine) -> None:
    machine.shell(f"mkdir -p '{PREFIX}' && tar -xzf precinto-*.tar.gz -C '{PREFIX}' --strip-components=1")


def check_contents(machine: Machine) -> None:
    prefix = machine.path(PREFIX)
    assert "rocksdb" not in machine.shell("ldconfig --print-cache")
    loaded = dict(re.findall(r"(\S+) => (.*) \(0x", machine.shell(f"ldd '{PREFIX}/bin/precinto'")))
    bundled = {name for name, path in loaded.items() if path.startswith(PREFIX)}
    assert bundled == loaded.keys() - RUNTIME == {it.name for it in (prefix / "lib/precinto").iterdir()}, loaded

    licences = (prefix / "share/precinto/licences/shared-libraries.txt").read_text()
    assert set(re.findall(r"^(\S+): package \S+ \d\S*\n  source: ", licences, re.M)) == bundled
    assert "Apache License" in licences
    assert b"Exit codes" in gzip.decompress((prefix / "share/man/man1/precinto.1.gz").read_bytes())
    (needed,) = re.findall(r"glibc \d+\.\d+ or newer", (prefix / "share/doc/precinto/INSTALL").read_text())
    assert needed in (prefix / MANUAL).read_text(), f"the manual does not state {needed}"
    for page in (prefix / "share/doc/precinto/docs").rglob("*.md"):
        for link in re.findall(r"\]\(((?:\.\./)+(?:examples|schemas)/[^)#]*)", page.read_text()):
            assert (page.parent / link).exists(), f"{page.name} links to {link}, which is not installed"


def check_main_job(machine: Machine) -> None:
    """An unprivileged user, who reaches the binary through a link, runs four nodes and works with them."""
    machine.shell(f"useradd --create-home officer && ln -s '{PREFIX}/bin/precinto' /usr/local/bin/")
    machine.shell("systemd-run --unit network --uid officer --working-directory ~officer precinto network run")

    def precinto(arguments: str) -> str:
        return machine.shell(f"precinto {arguments}", "officer")

    def check_operator(identifier: str, number: str) -> None:
        proof = f"{identifier}.precinto"
        show = f"precinto --at br-rfb aeo show uy-rut {identifier}"
        eventually(lambda: machine.shell(f"{show} | grep {number}", "officer"), 30)
        machine.shell(f"{show} --proof {proof}", "officer")
        assert number in precinto(f"verify {proof} --operator uy-rut {identifier} --check")

    eventually(lambda: machine.shell("journalctl --unit network --output cat | grep '^The network is running'"))
    terms = "--types AEOC --roles importer --from 2024-01-01 --consent"
    precinto(f"--at uy-dna aeo certify uy-rut {CERTIFIED} UY-1 {terms}")
    check_operator(CERTIFIED, "UY-1")

    # The running nodes must still start child processes, which decode tables, after an upgrade replaced the
    # files.
    unpack(machine)
    machine.shell(f"printf %s {shlex.quote(TABLE)} >list.csv", "officer")
    token = '-H "Authorization: Bearer $(cat network/nodes/1/tokens/officer)"'
    body = shlex.quote(json.dumps({"file": base64.b64encode(TABLE.encode()).decode()}))
    upload = f"curl --silent --fail-with-body {token} --json {body}"
    assert "UY-2" in machine.shell(f"{upload} http://127.0.0.1:8701/v1/imports/authorizations", "officer")
    precinto("--at uy-dna aeo import list.csv")
    check_operator(IMPORTED, "UY-2")

    precinto("node backup network/nodes/1 --ledger --to node.backup")
    (channel,) = json.loads(precinto("--json node check-backup node.backup"))["channels"]
    assert channel["records"]["status"] == "readable" and channel["ledger"]["height"] > 0, channel


if __name__ == "__main__":
    create_bridge()
    archive, *systems = map(Path, sys.argv[1:])
    for system in systems:
        with ExitStack() as stack:
            work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="precinto-archive-")))
            host = Machine("host", "10.77.0.1", system, work / system.name, stack)
            shutil.copy(archive, host.path("/root"))
            unpack(host)
            check_contents(host)
            check_main_job(host)
            print(f"archive: passed on {system.name}, {host.shell('getconf GNU_LIBC_VERSION').strip()}")
