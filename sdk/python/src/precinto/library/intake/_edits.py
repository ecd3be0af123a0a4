"""Reads the history of a stored scan, to find the facts that were corrected after filing.

An import must not overwrite what a person corrected at the node. A version does not name the client that
wrote it, so every correction counts as a person's edit, even if an earlier import made it.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from precinto import Client
from precinto.library.intake._conveyances import merged_list
from precinto.library.intake.merging import Document
from precinto.library.types import ScanLabels

Versions = Sequence[Document | None]
"""The replaced versions of a scan; `None` for a version that was erased."""


@dataclass(frozen=True, slots=True)
class Past:
    """Reads a scan's earlier versions and label meanings from the node.

    A scan that still awaits four-eyes approval has neither.
    """

    client: Client | None = None
    id: str = ""
    version: int = 0

    def earlier(self) -> Versions:
        """Returns the documents of the versions before `version`, oldest first."""
        if self.client is None:
            return []
        return [
            self.client.reference_data.show(self.id, version=it).document for it in range(1, self.version)
        ]

    def labels(self) -> ScanLabels | None:
        """Returns the label table that the scan was stored with, and the meanings of its labels."""
        return self.client.library.scan(self.id).labels if self.client else None


def identifiers_of(scan: Document, scheme: str) -> set[str]:
    """Returns a scan's identifiers of one scheme."""
    return {it["value"] for it in scan.get("identifiers", ()) if it["scheme"] == scheme}


def changed_schemes(stored_scan: Document, input_scan: Document) -> list[str]:
    """Returns the schemes for which the input's identifiers differ from those of the stored scan."""
    schemes = sorted({it["scheme"] for it in input_scan.get("identifiers", ())})
    return [it for it in schemes if identifiers_of(stored_scan, it) != identifiers_of(input_scan, it)]


def had_other_identifiers(stored_scan: Document, earlier_versions: Versions, scheme: str) -> bool:
    """Whether the scan's identifiers of this scheme might have been corrected after filing.

    An erased version cannot be compared, so it counts as a correction.
    """
    return any(
        it is None or identifiers_of(it, scheme) != identifiers_of(stored_scan, scheme)
        for it in earlier_versions
    )


def repeats_identifiers(input_scan: Document, earlier_versions: Versions, scheme: str) -> bool:
    """Whether the input has the identifiers of a replaced version."""
    return any(
        it and identifiers_of(it, scheme) == identifiers_of(input_scan, scheme) for it in earlier_versions
    )


def changes_list(scan: Document, input_scan: Document, name: str) -> bool:
    """Whether the input would change a list of conveyances, such as `vehicles`, in a version of a scan."""
    return name in input_scan and merged_list(scan, input_scan, name) != scan.get(name)


def had_other_list(stored_scan: Document, earlier_versions: Versions, name: str) -> bool:
    """Whether a list of conveyances might have been corrected after filing, as in an erased version."""
    return any(it is None or it.get(name) != stored_scan.get(name) for it in earlier_versions)


def had_other_threats(stored_scan: Document, earlier_versions: Versions) -> bool:
    """Whether the threats (`goods.irregularities`) of an unannotated scan might have been corrected.

    An annotated scan does not need this check. The import writes a digest of the threats into each
    annotation id, and that digest no longer matches after such a correction.
    """
    threats = stored_scan["goods"].get("irregularities")
    return any(
        it is None or ("annotations" not in it and it["goods"].get("irregularities") != threats)
        for it in earlier_versions
    )
