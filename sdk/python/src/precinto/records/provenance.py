"""Proofs beside a table: whoever has both can check offline that its rows are what the ledger has.

A table `results.csv` has them in the folder `results.proofs`: proof bundles of the records that its rows
were made of, which any verifier of bundles reads.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from precinto.errors import PrecintoError, Retry
from precinto.records.client import Records
from precinto.records.staging import staged
from precinto.records.tables import TableError, read_table
from precinto.records.types import Finding
from precinto.verify import MAX_BYTES, Proof, Record, RecordVersion, Trust, verify
from precinto.verify.bundle import claimed_time
from precinto.verify.notarized import versions

COMPARED = ("commitment", "transaction", "finding")
"""Columns that must say what the ledger says of the version."""
SIGNED_WITHIN = 60.0
"""Seconds that members may take to sign the newest row: a large import leaves their nodes behind."""
PAUSE = 0.2
"""Seconds before a proof is asked for again."""


def folder_of(table: Path) -> Path:
    """Where the proofs of a table are."""
    return table.with_suffix(".proofs")


def wait_until_signed(records: Records[Any], named: tuple[str, str], recorded: datetime) -> None:
    """Waits until proofs have what was `recorded` of a record, and so all that came before.

    Raises:
        PrecintoError: `not-attested`, after `SIGNED_WITHIN` seconds.

    """
    until = time.monotonic() + SIGNED_WITHIN
    while claimed_time(next(records.prove_all([named]))) < recorded:
        if time.monotonic() >= until:
            detail = "too few members have signed a state with the newest of these records"
            hint = "Export again when the nodes of more than half of the members are up to date."
            raise PrecintoError("not-attested", detail, hint, retry=Retry.LATER)
        time.sleep(PAUSE)


def write_proofs(records: Records[Any], named: Iterable[tuple[str, str]], table: Path) -> int:
    """Writes proofs of records, each named by its member and id, beside a table; how many files."""
    folder = folder_of(table)
    # All are fetched first: if a request fails, an earlier table keeps its proofs.
    bundles = {folder / f"{n:04}.precinto": it for n, it in enumerate(records.prove_all(named), 1)}
    folder.mkdir(exist_ok=True)
    with ExitStack() as files:
        for path, bundle in bundles.items():
            files.enter_context(staged(path)).write_bytes(bundle)
    # Those of an earlier table of the same name say nothing of this one.
    for old in set(folder.glob("*.precinto")) - set(bundles):
        old.unlink()
    return len(bundles)


@dataclass(frozen=True, slots=True)
class Notarized:
    """What proofs say of a version of a record."""

    commitment: str
    transaction: str
    finding: str | None
    """`None` where nobody looked at the goods."""


@dataclass(frozen=True, slots=True)
class Compared:
    """A table beside its proofs."""

    rows: int
    problems: tuple[str, ...]
    """Each with its row."""
    proofs: tuple[Proof, ...]


def compare(table: Path, trust: Trust) -> Compared:
    """Compares a table with the proofs beside it.

    Raises:
        ProofError: a proof proves nothing.
        TableError: there are no proofs, or the file is no table.

    """
    files = sorted(folder_of(table).glob("*.precinto"))
    if not files:
        raise TableError(f"{folder_of(table)}: there are no proofs; `export --proofs` writes them")
    proofs = tuple(verify(_read(file), trust) for file in files)
    known: dict[tuple[str, str, str], Notarized] = {}
    for proof in proofs:
        for version, notarized in _notarized(proof):
            known[version.member, version.id, str(version.number)] = notarized
    rows, problems = 0, []
    for row in read_table(table):
        rows += 1
        member, record, number = (str(row.fields.get(name)) for name in ("member", "id", "version"))
        problem = _difference(row.fields, known.get((member, record, number)))
        if problem:
            problems.append(f"row {row.number}: {problem}")
    return Compared(rows, tuple(problems), proofs)


def _read(file: Path) -> bytes:
    with file.open("rb") as bundle:
        return bundle.read(MAX_BYTES + 1)


def _notarized(proof: Proof) -> Iterator[tuple[RecordVersion, Notarized]]:
    """All versions of the records in a proof."""
    for listing in proof.listings:
        for record in listing.records:
            for entry in () if isinstance(record.value, bytes) else record.value:
                for version in versions(Record(record.key, (entry,)), listing.contract):
                    finding = version.facts.get("finding")
                    known = None if finding in (None, Finding.NOT_VERIFIED) else str(finding)
                    yield version, Notarized(version.commitment, entry.transaction, known)


def _difference(fields: Mapping[str, Any], notarized: Notarized | None) -> str | None:
    """What a row says otherwise than the ledger; `None` if nothing."""
    if notarized is None:
        return "no proof has this version of this record"
    for name in COMPARED:
        said, proven = fields.get(name), getattr(notarized, name)
        # What was withdrawn before the export has no finding to learn from.
        if said != proven and not (name == "finding" and said is None and fields.get("withdrawn")):
            return f"{name} {said or 'nothing'}, which the ledger has as {proven or 'nothing'}"
    return None
