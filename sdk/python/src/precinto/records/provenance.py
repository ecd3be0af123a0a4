"""Writing the proofs with which anyone can check an exported table offline.

A table `results.csv` has its proofs in the directory `results.proofs`: proof bundles of the ledger entries,
which any verifier of bundles reads, and a manifest with disclosures of the documents' exported fields.
"""

from __future__ import annotations

import shutil
import time
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from datetime import datetime
from pathlib import Path
from typing import Any

from precinto.errors import PrecintoError, Retry
from precinto.records import columns
from precinto.records.client import REQUESTS, Records
from precinto.records.comparison import COMPARED, Compared, Notarized, compare
from precinto.records.disclosed import exported_fields
from precinto.records.manifest import MANIFEST, Exported, Manifest, folder_of
from precinto.records.staging import staged
from precinto.records.types import ControlResult
from precinto.verify import verify_disclosure
from precinto.verify.bundle import claimed_disclosure, claimed_time
from precinto.verify.commitments import narrow_disclosure

__all__ = [
    "COMPARED",
    "Compared",
    "Notarized",
    "compare",
    "fetch_manifest",
    "folder_of",
    "wait_until_signed",
    "write_proofs",
]

SIGNED_WITHIN = 60.0
"""Maximum wait, in seconds, until members have signed a ledger state that includes the newest exported
record. Nodes lag after a large import.
"""
PAUSE = 0.2
"""Seconds between two requests for a proof."""


def wait_until_signed(records: Records[Any], named: tuple[str, str], recorded: datetime) -> None:
    """Waits until members have signed a state that includes a version of a record.

    `named` is the record's key: a pair of its owner and its id. `recorded` is the ledger time of the
    version. Afterwards, the node can prove that version and everything that was recorded before it.

    Raises:
        PrecintoError: `not-attested`, after `SIGNED_WITHIN` seconds.

    """
    record_key = named  # The parameter keeps its name for compatibility.
    deadline = time.monotonic() + SIGNED_WITHIN
    while not _is_signed(records, record_key, recorded):
        if time.monotonic() >= deadline:
            detail = "too few members have signed a state that includes the newest of these records"
            hint = "Export again when the nodes of more than half of the members are up to date."
            raise PrecintoError("not-attested", detail, hint, retry=Retry.LATER)
        time.sleep(PAUSE)


def _is_signed(records: Records[Any], record_key: tuple[str, str], recorded_time: datetime) -> bool:
    """Whether the newest signed state includes everything up to `recorded_time`.

    If it does not, a node responds with `not-attested`. Older releases return an outdated proof instead.
    """
    try:
        return claimed_time(next(records.prove_all([record_key]))) >= recorded_time
    except PrecintoError as error:
        if error.code != "not-attested":
            raise
        return False


def fetch_manifest(
    records: Records[Any], results: Sequence[ControlResult], *, member: str, lines: bool
) -> Manifest:
    """Builds the manifest for a table of `results`.

    `member` is the node's own member. The function requests one disclosure for each of its documents.

    A node discloses only the documents of its own member, so other results get no disclosure.
    """

    def entry(result: ControlResult) -> Exported:
        disclosure = None
        if result.member == member and (fields := exported_fields(result, lines=lines)):
            # The pointers of all exported fields would not fit into a URL. Request the top-level fields
            # that contain them, then reduce the disclosure to the exported fields.
            parents = sorted({"/" + it.split("/")[1] for it in fields})
            bundle = records.prove(result.id, *parents, version=result.version)
            disclosure = narrow_disclosure(claimed_disclosure(bundle), fields)
            verify_disclosure(disclosure, result.commitment)
        rows = sum(1 for _ in columns.rows(result, lines=True)) if lines else 1
        return Exported(result.member, result.id, result.version, rows, disclosure)

    with ThreadPoolExecutor(REQUESTS) as pool:
        return Manifest(lines, tuple(pool.map(entry, results)))


def write_proofs(
    records: Records[Any],
    named: Iterable[tuple[str, str]],
    table: Path,
    *,
    manifest: Manifest | None = None,
    mode_of: Path | None = None,
) -> int:
    """Writes the proofs of records beside a table, and returns the number of proof bundles.

    `named` has the key of each record: a pair of its owner and its id.

    Without a `manifest`, the proofs cover only the columns that come from the ledger. The manifest gets the
    permissions of the file `mode_of`, by default the table.
    """
    record_keys = named  # The parameter keeps its name for compatibility.
    folder = folder_of(table)
    # Fetch all bundles first, so that a failed request leaves the proofs of an earlier table intact.
    bundles = {folder / f"{n:04}.precinto": it for n, it in enumerate(records.prove_all(record_keys), 1)}
    folder.mkdir(exist_ok=True)
    with ExitStack() as files:
        for path, bundle in bundles.items():
            files.enter_context(staged(path)).write_bytes(bundle)
        if manifest:
            manifest_path = files.enter_context(staged(folder / MANIFEST))
            shutil.copymode(mode_of or table, manifest_path)
            manifest.write(manifest_path)
    # Remove leftover bundles of an earlier table with the same name.
    for stale_path in set(folder.glob("*.precinto")) - set(bundles):
        stale_path.unlink()
    if not manifest:
        (folder / MANIFEST).unlink(missing_ok=True)
    return len(bundles)
