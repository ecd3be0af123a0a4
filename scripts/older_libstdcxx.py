"""Lets a copy of Debian 12's RocksDB library load with the libstdc++ of GCC 11: older_libstdcxx.py LIBRARY

GCC 12 gave `std::condition_variable::wait` a new symbol version, which differs from the old one only in how
it handles the cancellation of a thread. RocksDB cancels none. This script makes the library ask for the old
version, which every libstdc++ has. It fails if the library needs anything else of the new version.
"""

import re
import subprocess
import sys
from pathlib import Path

NEW = "GLIBCXX_3.4.30"
OLD = "GLIBCXX_3.4.11"
WAIT = "_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE"
# The fields `vna_hash` and `vna_name` of an `Elf64_Vernaux`: their offsets, and their size.
NAMING_FIELDS = (0, 8)
FIELD_BYTES = 4


def readelf(option: str, library: Path) -> str:
    """Returns one part of readelf's description of a library."""
    command = ["readelf", "--wide", option, str(library)]
    return subprocess.check_output(command, text=True, env={"LC_ALL": "C", "PATH": "/usr/bin:/bin"})  # noqa: S603


def main(library: Path) -> None:
    """Patches the library, so that it requires the symbol version `OLD` instead of `NEW`."""
    symbols = re.findall(rf"(\S+)@{re.escape(NEW)}\b", readelf("--dyn-syms", library))
    if not symbols:
        return
    if symbols != [WAIT]:
        sys.exit(f"{library} needs more of {NEW} than condition_variable::wait: {', '.join(symbols)}")
    needs = readelf("--version-info", library).partition("Version needs section")[2]
    section = int(re.findall(r"Offset: (0x\w+)", needs)[0], 16)
    entries = {name: section + int(at, 16) for at, name in re.findall(r"(0x\w+):\s+Name: (\S+)", needs)}
    content = bytearray(library.read_bytes())
    for field in NAMING_FIELDS:
        new = entries[NEW] + field
        old = entries[OLD] + field
        content[new : new + FIELD_BYTES] = content[old : old + FIELD_BYTES]
    library.write_bytes(content)


if __name__ == "__main__":
    match sys.argv[1:]:
        case [file]:
            main(Path(file))
        case _:
            sys.exit(__doc__)
