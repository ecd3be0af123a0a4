"""Submits, finds, shows and withdraws the records at a node."""

from __future__ import annotations

import json
import time
import warnings
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace
from itertools import islice
from numbers import Integral, Real
from typing import TYPE_CHECKING, Any, Generic, TypeVar, Unpack

from precinto._outage import marks_outage
from precinto._routes import fetch_proof
from precinto.aeo_forms import BatchMode, to_form
from precinto.decode import read, unexpected
from precinto.errors import PrecintoError, Retry
from precinto.records._decimals import require_pyarrow
from precinto.records.arrival import (
    ARRIVAL_WAIT,
    PAUSE,
    IncompleteError,
    lost_for_good,
    still_to_come,
    wait_for_arrival,
)
from precinto.records.preview import Preview, request_preview
from precinto.records.rivals import without_rivals
from precinto.records.sharing import AccessReport, Coverage, Holder
from precinto.records.types import (
    ControlResult,
    Fault,
    Filing,
    Listing,
    Pending,
    Record,
    RecordQuestion,
    Version,
)
from precinto.transport import Transport
from precinto.waiting import wait_query

if TYPE_CHECKING:
    import pandas as pd

MAX_PAGE = 100
"""Maximum number of records in one page."""
MAX_OUTLINE = 1000
"""Maximum number of outlines (records without documents) in one page, and of records in one proof."""
MAX_BATCH = 250
"""Maximum number of documents in one request. The node accepts more, but would respond later."""
REQUESTS = 4
"""Number of concurrent requests, so that one batch is validated while another is being ordered."""
MAX_BATCH_BYTES = 3 << 20
"""Maximum size of a batch in bytes. A node accepts requests of 4 MiB, and a document has at most 1 MiB."""
WAIT = 30.0
"""Default time, in seconds, that a request waits for the commit of its records."""

R = TypeVar("R", bound=Record)

_FINDING_FILTERS = ("finding", "irregularity", "category", "drug", "concealment")


class Records(Generic[R]):
    """Records of one type (`Client.control_results`, `Client.documents.records` and others).

    The documents stay at the node; the ledger has commitments to them, and facts that identify
    nobody. Filing needs the role `inspector` (`annotator` for reference data) or `officer`.
    """

    def __init__(self, transport: Transport, record_type: str, shape: type[R]) -> None:
        self._transport = transport
        self._path = ("v1", "records", record_type)
        self._record_class = shape

    def find(
        self, *, outline: bool = False, withdrawn: bool | None = None, **question: Unpack[RecordQuestion]
    ) -> Iterator[R]:
        """Yields the records that match all filters, the newest first.

        With `outline`, records come without their documents, which is enough to see which are new. Each
        read of a document is reported to its owner.

        `withdrawn` includes or omits withdrawn records. By default, the node omits them only from a search
        by `finding`, `irregularity`, `category`, `drug`, `concealment` or `purpose`.

        This returns what the node has now; `collect` waits for records that are still to come. With the
        deprecated `changed_since` (use the feed), the order is arbitrary and a record can come twice.
        """
        for page in self._pages(question, outline=outline, withdrawn=withdrawn):
            yield from map(self._read, page["records"])

    def collect(
        self,
        *,
        withdrawn: bool = False,
        wait: float | None = None,
        allow_incomplete: bool = False,
        **question: Unpack[RecordQuestion],
    ) -> Listing[R]:
        """Returns all matching records, once the node has received those that the ledger lists.

        The call waits up to `wait` seconds (60 by default, 0 with `allow_incomplete`) for the missing
        records of `member`, or of all members. If the result has several pages, the call waits again after
        the last page, because records might have been corrected while it read the pages. Withdrawn records
        are left out, unless `withdrawn` or the deprecated `changed_since` is set.

        Raises:
            IncompleteError: records are still missing, and `allow_incomplete` is not set.

        """
        wait_seconds = wait if wait is not None else 0.0 if allow_incomplete else ARRIVAL_WAIT
        is_incremental = question.get("changed_since") is not None
        lost_counts: dict[str, int] = {}

        def count_missing() -> dict[str, int]:
            nonlocal lost_counts
            coverage = self.coverage(purpose=question.get("purpose"))
            member = question.get("member")
            lost_counts = {owner: n for owner, n in coverage.lost.items() if member in (None, owner)}
            return coverage.missing(member)

        def await_records() -> dict[str, int]:
            missing_counts = wait_for_arrival(count_missing, wait_seconds)
            if missing_counts and not allow_incomplete:
                raise IncompleteError(missing_counts)
            return missing_counts

        missing_counts = await_records()
        by_key: dict[tuple[str, str], R] = {}
        page_count = 0
        excluded_count = 0
        # By default, the node lists withdrawn records, except in a search by `_FINDING_FILTERS` or by
        # purpose. Send `withdrawn` only if it changes the result, because older nodes refuse the parameter.
        # Never send it with `purpose`, because the node refuses that combination.
        filters_findings = any(question.get(item) for item in _FINDING_FILTERS)
        include_withdrawn = (
            withdrawn and filters_findings and not is_incremental and not question.get("purpose")
        )
        for page_count, page in enumerate(self._pages(question, withdrawn=include_withdrawn or None), 1):
            if page_count == 1:
                # `resume` is the value of `changed_since` that selects the changes after this page.
                resume = read(str, page.get("resume"))
            excluded_count += page.get("excluded", 0)
            by_key |= {(item.member, item.id): item for item in map(self._read, page["records"])}
        if page_count > 1 and not is_incremental:
            # Fetch the changes since the first page, because the pages can miss a record that was corrected
            # meanwhile. Such a record can move to a page that was already read. The node also does not list
            # it until its new version has arrived, so wait for missing records first.
            missing_counts = await_records()
            question["changed_since"] = resume
            for item in self.find(**question):
                if item.document is None:
                    by_key.pop((item.member, item.id), None)
                else:
                    by_key[item.member, item.id] = item
        records = tuple(
            item for item in by_key.values() if withdrawn or is_incremental or not item.withdrawn
        )
        withdrawn_count = len(by_key) - len(records)
        return Listing(
            records=records,
            resume=resume,
            excluded=excluded_count,
            withdrawn=withdrawn_count,
            missing=missing_counts,
            lost=lost_counts,
        )

    def coverage(self, *, purpose: str | None = None) -> Coverage:
        """Counts the records that the node's member may use, and those that have not arrived yet."""
        return read(Coverage, self._transport.get(*self._path, "coverage", query={"purpose": purpose}))

    def holders(self, id: str) -> list[Holder]:
        """Lists the partners' nodes that received a record of this member, with their reported reads."""
        return [read(Holder, it) for it in self._transport.get(*self._path, id, "holders")["holders"]]

    def access_report(self, transaction: str) -> AccessReport:
        """Returns the access report that a partner notarized in a transaction.

        The report covers all record types.
        """
        return read(AccessReport, self._transport.get("v1", "exchange", "reading", transaction))

    def show(
        self, id: str, *, member: str | None = None, version: int | None = None, purpose: str | None = None
    ) -> R:
        """Returns one version of a record.

        `member` is the record's owner, by default the node's own member. `version` defaults to the newest.

        Raises `unknown-record` if there is none. With `purpose`, the document has only the fields that are
        shared for that purpose. A record that is not shared for the purpose raises `unknown-record` too.
        """
        query = {"member": member, "version": version, "purpose": purpose}
        return self._read(self._transport.get(*self._path, id, query=query))

    def document_of(self, outline: Record, *, purpose: str | None = None) -> dict[str, Any] | None:
        """Reads the document of `outline`, a record that was listed without its document.

        Returns `None` if the record has changed or gone since it was listed.
        """
        try:
            newest_record = self.show(outline.id, member=outline.member, purpose=purpose)
        except PrecintoError as error:
            if error.code != "unknown-record":
                raise
            return None
        return newest_record.document if newest_record.version == outline.version else None

    def history(self, id: str, *, member: str | None = None) -> Iterator[Version]:
        """Yields all versions of a record, the oldest first, with their authors and changes."""
        query = {"member": member, "from": None}
        while True:
            page = self._transport.get(*self._path, id, "versions", query=query)
            yield from (read(Version, it) for it in page["versions"])
            if page.get("next") is None:
                return
            query["from"] = page["next"]

    def prove(self, id: str, *fields: str, version: int | None = None) -> bytes:
        """Returns a proof bundle of all versions of a record: see `precinto.verify`.

        The bundle discloses only the document's `fields`: JSON pointers such as `/result` or `/lines/0`,
        each including all nested fields. The fields are those of `version`, by default the newest.
        """
        query = {"fields": ",".join(fields) or None, "version": version}
        return fetch_proof(self._transport, *self._path, id, query=query)

    def prove_all(self, records: Iterable[tuple[str, str]]) -> Iterator[bytes]:
        """Yields proof bundles of the ledger entries of records, each specified by its member and id.

        Each bundle has all versions of up to 1000 records: see `precinto.verify`. It proves the newest
        state that members have signed, which might lack a record that was just filed.
        """
        keys = ({"member": member, "id": record_id} for member, record_id in dict.fromkeys(records))
        while batch := list(islice(keys, MAX_OUTLINE)):
            yield self._transport.ask_bytes(*self._path, "proof", form={"records": batch})

    def preview(self, content: bytes, *, mapping: Mapping[str, Any] | None = None) -> Preview:
        """Validates a table of up to 32 MiB at the node, and stores nothing (docs/using/IMPORT.md).

        `mapping` has the keys of a mapping file. To submit the resulting control results, call
        `file_each(..., complete=True)`.
        """
        return request_preview(self._transport, self._path[-1], content, mapping=dict(mapping or {}))

    def file(
        self,
        documents: Iterable[Mapping[str, Any]],
        *,
        mode: BatchMode = BatchMode.STRICT,
        wait: float | None = WAIT,
        follows: Iterable[int | None] | None = None,
    ) -> list[Filing]:
        """Stores and notarizes any number of documents, and returns the result of each, in order.

        A document with a known `reference` becomes a new version of that record. Sending the same document
        again changes nothing, so send all documents again after an interruption. Different documents with
        one reference are all refused. `BatchMode.STRICT` applies to each request of up to 250 documents
        separately. To store nothing unless all are valid, first run `BatchMode.CHECK`, which only
        validates.

        `follows` lists the version on which each document is based: 0 if the record must be new, `None` for
        any version. If the record has changed since that version, the node refuses the document with the
        code `not-newest`. If no version is specified, and the document equals a version that a correction
        has replaced, the node refuses it with the code `earlier-version`.
        """
        return list(self.file_each(list(documents), mode=mode, wait=wait, follows=follows))

    def file_each(
        self,
        documents: Iterable[Mapping[str, Any]],
        *,
        mode: BatchMode = BatchMode.STRICT,
        wait: float | None = WAIT,
        complete: bool = False,
        follows: Iterable[int | None] | None = None,
    ) -> Iterator[Filing]:
        """Works like `file`, but yields the results as the responses arrive.

        With `complete`, the node fills in `entered` and `author.pseudonym` where a control result omits
        them. Prefer a list to an iterator. If an iterator has two different documents with the same
        reference, the first is sent before the conflict is detected.
        """

        def send(batch: bytes, versions: list[int | None]) -> list[Filing]:
            body = b'"mode":"%s","records":[%s]' % (mode.encode(), batch)
            # Send `follows` only if needed, because nodes of earlier releases refuse the field.
            if any(it is not None for it in versions):
                body += b',"follows":%s' % json.dumps(versions).encode()
            post = self._transport.check if mode is BatchMode.CHECK else self._transport.write
            response = post(
                *self._path,
                query={**wait_query(wait), "complete": "true" if complete else None},
                body=("application/json", b"{%s}" % body),
            )
            return [read(Filing, it) for it in response["results"]]

        def results() -> Iterator[Filing]:
            to_send = without_rivals(self._path[-1], documents, conflict_errors)
            pairs = (
                ((it, None) for it in to_send) if follows is None else zip(to_send, follows, strict=True)
            )
            in_flight: deque[Future[list[Filing]]] = deque()
            with ThreadPoolExecutor(REQUESTS) as senders:
                for batch, versions in _batches(pairs):
                    in_flight.append(senders.submit(send, batch, versions))
                    if len(in_flight) == REQUESTS:
                        yield from in_flight.popleft().result()
                for request in in_flight:
                    yield from request.result()

        # Different documents with the same reference conflict. `without_rivals` replaces each with an empty
        # document, which the node refuses, and stores the real error here by position.
        conflict_errors: dict[int, Fault] = {}
        for number, filing in enumerate(results(), 1):
            yield (
                replace(filing, faults=(conflict_errors.pop(number),))
                if number in conflict_errors
                else filing
            )

    def withdraw(
        self, id: str, reason: str, *, wait: float | None = WAIT, follows: int | None = None
    ) -> Filing:
        """Withdraws a record permanently (role `supervisor`). It stays visible, but no longer counts.

        `reason` is a `WithdrawalReason`. Raises `not-newest` if `follows` is not the newest version.
        """
        form = to_form({"reason": reason, "follows": follows})
        response = self._transport.write(*self._path, id, "withdraw", form=form, query=wait_query(wait))
        return read(Filing, response)

    def pending(self) -> Iterator[Pending]:
        """Yields the proposals that await four-eyes approval (the setting `records.approval`).

        Warns if other nodes of the member hold further proposals.
        """
        query: dict[str, Any] = {"limit": MAX_PAGE}
        while True:
            page = self._transport.get(*self._path, "pending", query=query)
            if "cursor" not in query:
                for other in page.get("other_nodes", ()):
                    message = f"the list omits the proposals at node {other['node']}: {other['count']}"
                    if other.get("unreachable"):
                        message = f"node {other['node']} is unreachable, and may hold further proposals"
                    warnings.warn(message, stacklevel=2)
            yield from (read(Pending, it) for it in page["pending"])
            if page.get("next") is None:
                return
            query["cursor"] = page["next"]

    def approve(self, proposals: Iterable[Pending], *, wait: float | None = WAIT) -> list[Filing]:
        """Approves up to 1000 proposals of other people (role `supervisor`)."""
        form = {"proposals": [{"id": it.id, "proposal": it.proposal} for it in proposals]}
        response = self._transport.write(*self._path, "approve", form=form, query=wait_query(wait))
        return [read(Filing, it) for it in response["results"]]

    def _pages(
        self, question: RecordQuestion, *, outline: bool = False, withdrawn: bool | None = None
    ) -> Iterator[Any]:
        page_options = {"limit": MAX_OUTLINE, "outline": "true"} if outline else {"limit": MAX_PAGE}
        query = {**page_options, **_query_parameters(question)}
        if withdrawn is not None:
            query["withdrawn"] = "true" if withdrawn else "false"
        while True:
            page = self._transport.get(*self._path, query=query)
            yield page
            if page.get("next") is None:
                return
            query["cursor"] = page["next"]

    def _read(self, response: Any) -> R:
        return read_record(self._record_class, response)


def read_record(shape: type[R], answer: Any) -> R:
    """Converts `answer`, the JSON of a record in a response, to the data class `shape`.

    The fields that the JSON nests under `public` and `public.facts` become fields of the class itself.
    """
    try:
        public = answer["public"]
        flat = {**answer, **public, **public["facts"]}
    except (KeyError, TypeError) as error:
        raise unexpected(f"not a valid record: {error!r}") from error
    return read(shape, flat)


class ControlResults(Records[ControlResult]):
    """Control results: the records of customs inspections and their findings."""

    def __init__(self, transport: Transport) -> None:
        super().__init__(transport, "control-result", ControlResult)

    def left_out_of_rates(self, *, wait: float = ARRIVAL_WAIT) -> dict[str, int]:
        """Counts, by partner, the results that must be excluded from hit rates.

        A hit rate is the share of controls that had a finding. If an agreement shares only certain
        categories of irregularities, it omits the controls that found nothing, so the hit rate of its
        results would be 100 %. The call waits up to `wait` seconds for a node that is still counting after
        its start.
        """
        deadline = time.monotonic() + wait
        query = {"hit_rates": "false"}
        while (summary := self._transport.get(*self._path, "summary", query=query))["indexing"]:
            if time.monotonic() >= deadline:
                detail = "the node is still counting its control results"
                raise PrecintoError("index-incomplete", detail, "Try again later.", retry=Retry.LATER)
            time.sleep(PAUSE)
        if "left_out" not in summary:
            raise PrecintoError("node-outdated", "the node is older than 0.6", "Upgrade the node.")
        return {it["member"]: it["count"] for it in summary["left_out"]}

    @marks_outage
    def frame(
        self,
        *,
        lines: bool = False,
        decimals: bool = False,
        withdrawn: bool = False,
        wait: float | None = None,
        allow_incomplete: bool = False,
        **question: Unpack[RecordQuestion],
    ) -> pd.DataFrame:
        """Returns the results of `collect` as a data frame: see `precinto.frames.control_results_frame`.

        The frame's `attrs` have `excluded`, `withdrawn`, `missing` and the deprecated `resume` of the
        `Listing`. An incomplete frame (`allow_incomplete`) comes with a warning.
        """
        from precinto.frames import control_results_frame  # noqa: PLC0415 - pandas is optional

        if decimals:
            # Fail before any record is read, because each read is reported to the record's owner.
            require_pyarrow()
        listing = self.collect(
            withdrawn=withdrawn, wait=wait, allow_incomplete=allow_incomplete, **question
        )
        if listing.lost:
            warnings.warn(f"the frame omits {lost_for_good(listing.lost)}", stacklevel=2)
        if listing.missing:
            warnings.warn(f"the frame is incomplete; {still_to_come(listing.missing)}", stacklevel=2)
        frame = control_results_frame(listing.records, lines=lines, decimals=decimals)
        frame.attrs = {it: getattr(listing, it) for it in ("resume", "excluded", "withdrawn", "missing")}
        return frame


def _query_parameters(question: RecordQuestion) -> dict[str, Any]:
    terms = to_form(question)
    if "identifier" in terms:
        terms["identifier"] = " ".join(terms["identifier"])
    if "since" in terms:
        terms["from"] = terms.pop("since")
    return dict(terms)


def _plain_number(value: object) -> int | float:
    """Converts a NumPy number, such as a model's score, which the module `json` refuses."""
    if isinstance(value, Integral):
        return int(value)
    if isinstance(value, Real):
        return float(value)
    raise TypeError(f"a document cannot contain a value of the type {type(value).__name__}")


def _batches(
    documents: Iterable[tuple[Mapping[str, Any], int | None]],
) -> Iterator[tuple[bytes, list[int | None]]]:
    """Yields batches that fit into one request: comma-separated JSON documents, and their `follows`."""
    batch: list[bytes] = []
    versions: list[int | None] = []
    size = 0
    for document, follows in documents:
        # UTF-8 cannot encode a lone surrogate. Escape it, so that the node refuses only this document.
        encoded = json.dumps(document, ensure_ascii=False, allow_nan=False, default=_plain_number)
        text = encoded.encode(errors="backslashreplace")
        if batch and (len(batch) == MAX_BATCH or size + len(text) > MAX_BATCH_BYTES):
            yield b",".join(batch), versions
            batch = []
            versions = []
            size = 0
        batch.append(text)
        versions.append(follows)
        size += len(text) + 1
    if batch:
        yield b",".join(batch), versions
