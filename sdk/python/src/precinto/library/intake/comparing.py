"""Compares the documents of a collection with the scans that the member already has."""

from __future__ import annotations

from argparse import Namespace
from dataclasses import dataclass

from precinto import Client
from precinto.library.intake import merging
from precinto.library.intake.collection import Item, Result
from precinto.library.intake.documents import derived_reference
from precinto.library.intake.merging import Document
from precinto.records.progress import status_line


@dataclass(frozen=True, slots=True)
class Stored:
    """The newest version of a scan, or a proposed one."""

    document: Document
    version: int
    result: Result
    """The outcome for a file that this scan has."""
    endorsed_by: tuple[str, ...] = ()
    """The partners that agree with this version's annotations."""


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
                self._add(Stored(record.document, record.version, result, record.endorsed_by))
        for document in proposals:
            self._add(Stored(document, 0, Result.PROPOSED))

    def _add(self, stored: Stored) -> None:
        self.by_reference[stored.document["reference"]] = stored
        self.by_digest.update((it["sha256"], stored) for it in stored.document.get("images", ()))

    def compare(self, item: Item, asked: Namespace) -> None:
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
            compare(item, stored, asked, correct=asked.correct)
        elif named:
            item.refuse(f"the record {item.reference} exists, with another image")


def has_file(document: Document, digest: str) -> bool:
    """Whether a scan has an image."""
    return any(it["sha256"] == digest for it in document.get("images", ()))


def compare(item: Item, stored: Stored, asked: Namespace, *, correct: bool) -> None:
    """Sets the outcome of an item whose file is in a scan, or prepares the scan's correction."""
    old, stated = stored.document, item.document
    is_foreign = old["reference"] != item.reference or len(old["images"]) > 1
    item.reference = old["reference"]
    if stored.result is Result.WITHDRAWN:
        return item.end(stored.result)
    if is_foreign:
        item.note("is part of a scan that was filed in another way; this input was not applied to it")
        return item.end(stored.result)
    new, obstacle = merging.with_facts(old, stated), None
    is_relabelled = merging.states_other_labels(old, stated)
    if not (merging.is_edited(old) or stored.endorsed_by):
        new = merging.with_labels(new, stated, asked)
        if is_relabelled and merging.is_reviewed(old) and not asked.reviewed:
            obstacle = "its labels are reviewed, so --correct replaces them only with --reviewed"
    elif is_relabelled or (merging.is_reviewed(stated) and not merging.is_reviewed(old)):
        item.note("keeps the labels that were edited or reviewed at the node; the input differs")
    if stored.endorsed_by:
        partners = ", ".join(stored.endorsed_by)
        obstacle = f"a new version drops the agreement of {partners}, so use `precinto record file`"
    if stored.result is Result.PROPOSED:
        obstacle = "it awaits approval"
    if not (changed := merging.changed_fields(old, new)):
        return item.end(stored.result)
    if obstacle or not correct:
        remedy = obstacle or "see --correct"
        return item.end(Result.DIFFERS, f"the record differs in {', '.join(changed)}; {remedy}")
    # The ids of the annotations change with the irregularities.
    replaced = (*changed, "annotations")
    item.correction = {name: it if name in replaced else old[name] for name, it in new.items()}
    item.follows = stored.version
    return None
