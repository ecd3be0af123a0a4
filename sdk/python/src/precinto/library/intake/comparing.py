"""Compares the documents of a collection with the scans that the member already has."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from precinto import Client
from precinto.library.intake.collection import Item, Result
from precinto.library.intake.documents import Document, annotation_ids, derived_reference
from precinto.records.progress import status_line

_ANNOTATED = ("taxonomy", "annotations")
_PERSONAL = ("entered", "author", "by")
"""Fields that differ between two runs on the same input."""


@dataclass(frozen=True, slots=True)
class Stored:
    """The newest version of a scan, or a proposed one."""

    document: Document
    version: int
    result: Result
    """The outcome for a file that this scan has."""


class OnRecord:
    """The member's own scans, by reference and by the digests of their files."""

    def __init__(self, client: Client, member: str) -> None:
        self.by_digest: dict[str, Stored] = {}
        self.by_reference: dict[str, Stored] = {}
        with status_line("listing the scans on record"):
            # In this order, a proposal that is approved meanwhile is in one of the lists.
            proposals = [
                it.document for it in client.reference_data.pending() if it.document and not it.withdrawal
            ]
            records = client.reference_data.collect(member=member, withdrawn=True).records
        for record in sorted(records, key=lambda it: not it.withdrawn):
            if record.document:
                result = Result.WITHDRAWN if record.withdrawn else Result.PRESENT
                self._add(Stored(record.document, record.version, result))
        for document in proposals:
            self._add(Stored(document, 0, Result.PROPOSED))

    def _add(self, stored: Stored) -> None:
        self.by_reference[stored.document["reference"]] = stored
        self.by_digest.update((it["sha256"], stored) for it in stored.document.get("images", ()))

    def compare(self, item: Item, *, correct: bool) -> None:
        """Decides on an item whose file or reference is on record."""
        digest = item.file["sha256"]
        named = self.by_reference.get(str(item.reference))
        stored = named if named and has_file(named.document, digest) else self.by_digest.get(digest)
        if (
            stored
            and stored is not named
            and stored.result is Result.WITHDRAWN
            and item.reference != derived_reference(item)
        ):
            stored = None  # A reference of the user's own files a withdrawn image again.
        if stored:
            compare(item, stored, correct=correct)
        elif named:
            item.refuse(f"the record {item.reference} exists, with another image")


def has_file(document: Document, digest: str) -> bool:
    """Whether a scan has an image."""
    return any(it["sha256"] == digest for it in document.get("images", ()))


def compare(item: Item, stored: Stored, *, correct: bool) -> None:
    """Sets the outcome of an item whose file is in a scan, or prepares the scan's correction."""
    old = stored.document
    if old["reference"] != item.reference or len(old["images"]) > 1:
        item.reference = old["reference"]
        item.end(stored.result, "is part of a scan that was filed in another way, and was not compared")
        return
    new = _merged(old, item.document)
    changed = [it for it in {**old, **new} if _impersonal(old.get(it)) != _impersonal(new.get(it))]
    changed = [it for it in changed if it not in _PERSONAL]
    if not changed or stored.result is Result.WITHDRAWN:
        item.end(stored.result)
    elif correct and stored.result is Result.PRESENT:
        item.document = {name: it if name in changed else old[name] for name, it in new.items()}
        item.follows = stored.version
    else:
        remedy = "see --correct" if stored.result is Result.PRESENT else "it awaits approval"
        item.end(Result.DIFFERS, f"the record differs in {', '.join(changed)}; {remedy}")


def _merged(old: Document, stated: Document) -> Document:
    """Returns a scan with the stated fields. Other fields, and the work of annotators, are kept."""
    new = {**old, **stated}
    for name in ("device", "goods", "anonymization", "licence"):
        new[name] = {**old[name], **stated[name]}
    new["images"] = [{**old["images"][0], **stated["images"][0]}]
    ids = [it["id"] for it in old.get("annotations", ())]
    is_edited = ids != annotation_ids(len(ids)) or "consensus" in old or ("taxonomy" in old and not ids)
    if is_edited:
        for name in (*_ANNOTATED, "goods"):
            new.pop(name, None)
            new |= {name: old[name]} if name in old else {}
    elif stated["goods"].get("irregularities") == []:
        new = {name: it for name, it in new.items() if name not in _ANNOTATED}
    elif "annotations" in stated and new["goods"].get("irregularities") == []:
        new["goods"] = {name: it for name, it in new["goods"].items() if name != "irregularities"}
    # A newer version of the label table alone is no difference.
    if ids and "annotations" in new and _impersonal(new["annotations"]) == _impersonal(old["annotations"]):
        new["taxonomy"] = old["taxonomy"]
    return new


def _impersonal(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: _impersonal(it) for name, it in value.items() if name not in _PERSONAL}
    return [_impersonal(it) for it in value] if isinstance(value, list) else value
