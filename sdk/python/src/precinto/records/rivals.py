"""Detects rivals: different documents that have the same reference within one call.

The node cannot detect all of them, because a call can span several requests.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from precinto.records.types import Fault

_REFERENCE_PATHS = {
    "aeo": ("number",),
    "document": ("file", "sha256"),
    "reference-table": ("file", "sha256"),
}


def _reference(record_type: str, document: object) -> str | None:
    for key in _REFERENCE_PATHS.get(record_type, ("reference",)):
        document = document.get(key) if isinstance(document, Mapping) else None
    return document if isinstance(document, str) else None


def without_rivals(
    record_type: str, documents: Iterable[Mapping[str, Any]], faults: dict[int, Fault]
) -> Iterator[Mapping[str, Any]]:
    """Yields the documents, and stores each rival's error in `faults` under its position, counted from 1.

    Each rival is replaced by an empty document. The node refuses that like any invalid document, so the
    request's `BatchMode` decides whether the other documents are still filed.

    If `documents` is a collection, all rivals are refused. An iterator cannot be read ahead, so the first
    document with each reference is sent, and only its later rivals are refused.
    """
    positions_by_reference: dict[str, dict[bytes, int]] = {}

    def register(number: int, document: Mapping[str, Any]) -> int | None:
        """Remembers a document's position, and returns the position of a known rival, if any."""
        if (reference := _reference(record_type, document)) is None:
            return None
        digest = hashlib.sha256(json.dumps(document, sort_keys=True, default=str).encode()).digest()
        positions = positions_by_reference.setdefault(reference, {})
        positions.setdefault(digest, number)
        return next((rival_position for it, rival_position in positions.items() if it != digest), None)

    if isinstance(documents, Collection):
        for number, document in enumerate(documents, 1):
            register(number, document)
    for number, document in enumerate(documents, 1):
        if (rival_position := register(number, document)) is None:
            yield document
            continue
        hint = f"has the same reference as the different document {rival_position}; keep only one"
        faults[number] = Fault(pointer="", code="contradiction", hint=hint)
        yield {}
