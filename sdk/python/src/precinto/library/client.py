"""The library's operations at a node."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from itertools import count
from pathlib import Path
from typing import Any, Unpack

from precinto._files import upload
from precinto.aeo_forms import to_form
from precinto.annotations.records import Annotation, annotation_json
from precinto.decode import read
from precinto.errors import PrecintoError, Retry
from precinto.library.types import (
    AgreedTerms,
    Agreement,
    LibraryReport,
    Scan,
    ScanLabels,
    ScanOutline,
    ScanQuestion,
    ScanReview,
    TrainingPage,
)
from precinto.records.client import MAX_PAGE, WAIT, read_record
from precinto.records.types import Filing, ReferenceData
from precinto.tables import CHUNK_BYTES
from precinto.transport import Query, Transport
from precinto.waiting import wait_query

_LIBRARY = ("v1", "library")
_SCANS = (*_LIBRARY, "scans")
_MAX_SCORES = 1000
"""Maximum number of scores in one request."""


class Library:
    """The X-ray scans that the node's member may use (`Client.library`)."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def scans(self, **question: Unpack[ScanQuestion]) -> Iterator[ScanOutline]:
        """Lists the matching scans, the newest capture first. The owners get no access report.

        Raises `indexing` while the node builds its index, because the list would be incomplete.
        """
        for page in self._pages(_SCANS, {**to_form(question), "limit": MAX_PAGE}):
            if page["indexing"]:
                detail = "the node is still indexing its library"
                raise PrecintoError("indexing", detail, "Try again in a moment.", retry=Retry.LATER)
            yield from (read(ScanOutline, it) for it in page["scans"])

    def scan(self, id: str, *, member: str | None = None) -> Scan:
        """Returns a scan of `member` (default: the node's own) with its review and labels."""
        return _read_scan(self._transport.get(*_SCANS, id, query={"member": member}))

    def report(self, *, few: int | None = None) -> LibraryReport:
        """Returns the library's statistics.

        The report marks a label as a gap if the member has fewer than `few` images with that label
        (default: 20), and the partners together have more than the member.
        """
        return read(LibraryReport, self._transport.get(*_LIBRARY, "report", query={"few": few}))

    def training_pages(self) -> Iterator[TrainingPage]:
        """Lists the member's records and those shared for training. Each read is reported to the owner."""
        for page in self._pages((*_LIBRARY, "training"), {}):
            yield TrainingPage(
                scans=tuple(map(_read_scan, page["scans"])),
                excluded=page["excluded"],
                with_open_findings=tuple(map(_read_scan, page.get("with_open_findings", ()))),
            )

    def store_scores(self, model: str, scores: Mapping[str, tuple[str, float]]) -> None:
        """Stores a classifier's highest label and score for some of the member's scans, by their ids."""
        scans = [{"id": key, "label": label, "value": value} for key, (label, value) in scores.items()]
        for start in range(0, len(scans), _MAX_SCORES):
            form = {"model": model, "scans": scans[start : start + _MAX_SCORES]}
            self._transport.write(*_LIBRARY, "scores", method="PUT", form=form)

    def terms(self, agreement: str) -> AgreedTerms:
        """Returns an agreement's purposes and withheld fields.

        Take the agreement's id from `Record.sharing`.
        """
        return read(AgreedTerms, self._transport.get("v1", "agreements", agreement)["terms"])

    def agreement(self, id: str) -> Agreement:
        """Returns the latest committed state of an agreement. A node that is cut off refuses the query."""
        return read(
            Agreement, self._transport.get("v1", "agreements", id, query={"consistency": "linearizable"})
        )

    def file_chunks(
        self, id: str, sha256: str, *, member: str | None = None, training: bool = False
    ) -> Iterator[bytes]:
        """Downloads a file of a scan. Verify the content against `sha256`.

        With `training`, the access report to the owner states that an analyst read the file for training.
        Raises `file-not-here` without a retry if the owner does not deliver the file.
        """
        path = ("v1", "records", "reference-data", id, "files", sha256)
        query = {"member": member, "training": "true" if training else None}
        for index in count():
            chunk = self._transport.get_bytes(*path, str(index), query=query, repeatable=False)
            yield chunk
            if len(chunk) < CHUNK_BYTES:
                return

    def attach(self, path: Path, sha256: str) -> None:
        """Uploads the chunks of a file that the node lacks. The node verifies the digest."""
        with path.open("rb") as file:
            upload(self._transport, file, sha256)

    def pseudonym(self) -> str:
        """Returns the pseudonym under which the account appears in records."""
        return read(str, self._transport.get("v1", "session").get("pseudonym"))

    def annotate(
        self,
        id: str,
        version: int,
        annotations: Iterable[Annotation],
        *,
        taxonomy: tuple[str, str] | None = None,
        tool: str | None = None,
        wait: float | None = WAIT,
    ) -> Filing:
        """Replaces the caller's annotations on one of the member's scans.

        Only image, label and shape of each annotation are used. An empty list means that the caller sees no
        object. Raises `not-newest` if `version` is outdated, and `invalid-field` after an adjudication.

        With `tool`, or if all annotations name the same tool, the shapes and their confidences replace that
        program's proposals instead. Proposals have no vote.

        `taxonomy` is the label table's name (`OWNER/NAME` for a partner's table) and version. It is
        required if there are shapes and the record has no table yet. Passing a different table moves the
        scan to that table. The move raises `invalid-field` if it would change the meaning of another
        person's label.
        """
        annotations = list(annotations)
        tools = {it.tool for it in annotations}
        if tool is None and len(tools) > 1 and None not in tools:
            message = "the annotations name several tools; send the proposals of each tool separately"
            raise ValueError(message)
        tool = tool or (tools.pop() if len(tools) == 1 else None)
        form = {
            "version": version,
            "taxonomy": _taxonomy(taxonomy),
            "annotations": _annotations_json(annotations, *(["confidence"] if tool else [])),
            "tool": tool,
        }
        return self._submit_review("PUT", (id, "annotations"), form, wait)

    def adjudicate(
        self,
        id: str,
        version: int,
        *,
        accept: Iterable[str] = (),
        reject: Iterable[str] = (),
        annotations: Iterable[Annotation] | None = None,
        taxonomy: tuple[str, str] | None = None,
        reason: str | None = None,
        wait: float | None = WAIT,
    ) -> Filing:
        """Decides what one of the member's scans shows, after at least two other people have examined it.

        `annotations` lists all final shapes; an empty list means that the scan shows no object.
        `annotations` and `taxonomy` work as in `annotate`. Alternatively, decide each contested object by
        the id of one of its annotations: put the id in `accept`, or in `reject` if there is no such object.
        """
        if isinstance(accept, str) or isinstance(reject, str):
            message = "accept and reject are lists of annotation ids, not single ids"
            raise TypeError(message)
        form = {
            "version": version,
            "accept": list(accept),
            "reject": list(reject),
            "annotations": None if annotations is None else _annotations_json(annotations),
            "taxonomy": _taxonomy(taxonomy),
            "reason": reason,
        }
        return self._submit_review("POST", (id, "adjudication"), form, wait)

    def _label_tables(self) -> list[dict[str, Any]]:
        """Returns the versions of the label tables whose files the node holds."""
        return list(self._transport.get(*_LIBRARY, "labels")["tables"])

    def _submit_review(
        self, method: str, path: tuple[str, str], form: object, wait: float | None
    ) -> Filing:
        response = self._transport.write(
            *_SCANS, *path, method=method, query=wait_query(wait), form=to_form(form)
        )
        return read(Filing, response)

    def _pages(self, path: tuple[str, ...], query: Query) -> Iterator[Any]:
        while True:
            page = self._transport.get(*path, query=query)
            yield page
            if page.get("next") is None:
                return
            query = {**query, "cursor": page["next"]}


def _taxonomy(taxonomy: tuple[str, str] | None) -> dict[str, str] | None:
    return {"table": taxonomy[0], "version": taxonomy[1]} if taxonomy else None


def _annotations_json(annotations: Iterable[Annotation], *further_fields: str) -> list[dict[str, Any]]:
    fields = ("image", "label", "shape", *further_fields)
    return [{name: it[name] for name in fields if name in it} for it in map(annotation_json, annotations)]


def _read_scan(response: Any) -> Scan:
    return Scan(
        record=read_record(ReferenceData, response["record"]),
        review=read(ScanReview, response["review"]),
        labels=read(ScanLabels, response["labels"]) if "labels" in response else None,
    )
