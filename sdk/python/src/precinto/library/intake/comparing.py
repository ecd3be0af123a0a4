"""Compares the documents of a collection with the scans that the member already has.

The parameter `asked` holds the parsed command-line arguments.
"""

from __future__ import annotations

from argparse import Namespace
from dataclasses import dataclass, field, replace

from precinto import Client
from precinto.annotations._proposals import attach, split
from precinto.library.intake._additions import ADDITIONS
from precinto.library.intake._correcting import Merge
from precinto.library.intake._edits import Past
from precinto.library.intake.collection import Item, Result
from precinto.library.intake.documents import derived_reference
from precinto.library.intake.merging import Document
from precinto.library.labels import LabelTable
from precinto.records.progress import status_line


@dataclass(frozen=True, slots=True)
class Stored:
    """The newest version of a scan, or a version that awaits four-eyes approval."""

    document: Document
    version: int
    """The version number; 0 while the version awaits approval."""
    result: Result
    """The outcome to report for an input file that belongs to this scan."""
    endorsed_by: tuple[str, ...] = ()
    """The partners that agree with this version's annotations."""
    past: Past = field(default_factory=Past)
    """Reader of the scan's earlier versions."""


class OnRecord:
    """The member's own scans, by reference and by the digests of their files."""

    def __init__(self, client: Client, member: str) -> None:
        self.by_digest: dict[str, Stored] = {}
        self.by_reference: dict[str, Stored] = {}
        with status_line("listing the scans on record"):
            # List the proposals first, so that a proposal that is approved meanwhile is in at least one
            # list.
            proposals = [
                it.document for it in client.reference_data.pending() if it.document and not it.withdrawal
            ]
            records = client.reference_data.collect(member=member, withdrawn=True).records
        # Add the withdrawn scans first, so that an active scan with the same file replaces them.
        for record in sorted(records, key=lambda it: not it.withdrawn):
            if record.document:
                result = Result.WITHDRAWN if record.withdrawn else Result.PRESENT
                past = Past(client, record.id, record.version)
                self._add(Stored(record.document, record.version, result, record.endorsed_by, past))
        for document in proposals:
            self._add(Stored(document, 0, Result.PROPOSED))

    def _add(self, stored_scan: Stored) -> None:
        self.by_reference[stored_scan.document["reference"]] = stored_scan
        self.by_digest.update((it["sha256"], stored_scan) for it in stored_scan.document.get("images", ()))

    def compare(
        self,
        item: Item,
        asked: Namespace,
        *,
        table: LabelTable | None = None,
        default: LabelTable | None = None,
    ) -> None:
        """Compares an item with the stored scan that has its file or reference.

        `table` and `default` are as in the function `compare`.
        """
        digest = item.file["sha256"]
        reference_match = self.by_reference.get(str(item.reference))
        stored_scan = (
            reference_match
            if reference_match and has_file(reference_match.document, digest)
            else self.by_digest.get(digest)
        )
        if (
            stored_scan
            and stored_scan is not reference_match
            and stored_scan.result is Result.WITHDRAWN
            and item.reference != derived_reference(item)
        ):
            stored_scan = None  # With a new, explicit reference, a withdrawn image can be filed again.
        if stored_scan:
            compare(item, stored_scan, asked, correct=asked.correct, table=table, default=default)
        elif reference_match:
            item.refuse(f"the record {item.reference} exists, with another image")


def has_file(document: Document, digest: str) -> bool:
    """Whether a scan has the image with this digest."""
    return any(it["sha256"] == digest for it in document.get("images", ()))


def compare(
    item: Item,
    stored: Stored,
    asked: Namespace,
    *,
    correct: bool,
    table: LabelTable | None = None,
    default: LabelTable | None = None,
) -> None:
    """Sets the outcome of an item whose file is in a scan, or prepares the scan's correction.

    `table` is the label table that the user named, to which a correction moves the scan. `default` is the
    table of the input's labels if the user named none. `correct` says whether a scan that differs from the
    item may be corrected (`--correct`).
    """
    stored_document = stored.document
    was_filed_another_way = (
        stored_document["reference"] != item.reference or len(stored_document["images"]) > 1
    )
    item.reference = stored_document["reference"]
    if stored.result is Result.WITHDRAWN:
        return item.end(stored.result)
    is_program = asked.tool and not asked.reviewed
    if is_program and stored.result is Result.PRESENT and (was_filed_another_way or not correct):
        # The scan gets only the program's proposals.
        return item.end(stored.result)
    if was_filed_another_way:
        item.note("is part of a scan that was filed in another way; this input was not applied to it")
        return item.end(stored.result)
    stored_answers, proposals = split(stored_document)
    input_answers = _without_unused_table(split(item.document)[0])
    if is_program:
        input_answers = input_answers | {"goods": {}}
    merge = Merge(
        replace(item, document=input_answers),
        _without_unused_table(stored_answers) if proposals else stored_answers,
        stored.past,
        asked,
        is_endorsed=bool(stored.endorsed_by),
    )
    merge.apply(table, default=default)
    obstacle = merge.obstacle
    if stored.endorsed_by:
        partners = ", ".join(stored.endorsed_by)
        obstacle = f"a new version drops the agreement of {partners}, so use `precinto record file`"
    if stored.result is Result.PROPOSED:
        obstacle = "it awaits approval"
    changed_fields = merge.changed_fields()
    if not changed_fields or obstacle or not correct:
        # A difference only in the fields that a newer schema added (`ADDITIONS`) is not reported.
        if fields := [it for it in changed_fields if it not in ADDITIONS]:
            remedy = obstacle or "see --correct"
            return item.end(Result.DIFFERS, f"the record differs in {', '.join(fields)}; {remedy}")
        return item.end(stored.result)
    item.correction = merge.correction()
    # Proposals stay only with their table of labels.
    if (
        proposals
        and item.correction.setdefault("taxonomy", stored_document["taxonomy"])
        == stored_document["taxonomy"]
    ):
        item.correction = attach(item.correction, proposals)
    elif proposals:
        item.note("drops the proposals of programs, because the scan moves to another table of labels")
    item.follows = stored.version
    return None


def _without_unused_table(scan: Document) -> Document:
    return {name: it for name, it in scan.items() if name != "taxonomy" or "annotations" in scan}
