"""Incremental exports (`export --state`): the state file, and the rows of a pull.

The node lists only the records that have changed. But agreements, retention periods and memberships can
change the content of a full export without changing any record. The state file therefore has a fingerprint
of each delivered result, and each pull compares the fingerprints with the current outlines.

A pull is one incremental export, and the consumer is the system that loads the exported tables. An outline
is a record without its document.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Collection, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from precinto._conveyances import EARLIER_RESULT_SCHEMAS
from precinto.client import Client
from precinto.decode import read, write
from precinto.errors import PrecintoError
from precinto.feed import Gone, RecordItem, Reset
from precinto.records.arrival import ARRIVAL_WAIT, IncompleteError, wait_for_arrival
from precinto.records.client import REQUESTS
from precinto.records.tables import TableError
from precinto.records.types import ControlResult, CopyState, Listing, WithdrawalReason

UPGRADE_NOTE = (
    "The state file is of an earlier release, so the table has all partners' results again."
    " It cannot name results whose retention period has already ended: delete those by keep_until."
)

_DECIMALS_SCOPE = "decimals"
"""The entry of `PullState.scope` that marks pulls with `--decimals`. Other pulls do not have the entry."""

_UNKNOWN_FINGERPRINT = ""
"""A value that equals no real fingerprint, so a pull delivers the result again, or retracts it.

To retract a result is to export it without its document, which tells the consumer to delete its copy.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class PullState:
    """The position of a consumer in one node's changes."""

    scope: dict[str, str]
    """Channel, node, filters and type of amounts. The position is valid for these only."""
    resume: str
    """The node's cursor after the last pull, from which the next pull resumes."""
    agreements: tuple[str, ...] = ()
    """Only earlier releases use this field."""
    delivered: dict[str, str] | None = None
    """Fingerprint of each result that the consumer has, by `member/id`; `None` from an earlier release."""

    def to_json(self) -> str:
        """Returns the content of the state file."""
        return json.dumps(write(self), indent=2) + "\n"


def load_state(path: Path, scope: dict[str, str]) -> PullState | None:
    """Reads a state file; returns `None` if it does not exist yet.

    Raises:
        TableError: the file is not a state file, or belongs to another scope.

    """
    try:
        state = read(PullState, json.loads(path.read_bytes()))
    except FileNotFoundError:
        return None
    except (ValueError, PrecintoError):
        raise TableError(f"{path}: not a state file of `export --state`") from None
    had_decimals = _DECIMALS_SCOPE in state.scope
    if had_decimals != (_DECIMALS_SCOPE in scope):
        raise TableError(
            f"{path}: the earlier pulls wrote amounts as {'decimals' if had_decimals else 'text'}, and all"
            f" their tables must have the same types. {'Pass' if had_decimals else 'Omit'} --decimals,"
            " or start again with a new state file and without the earlier tables."
        )
    for name in sorted({*scope, *state.scope}):
        old_value = state.scope.get(name, "(none)")
        new_value = scope.get(name, "(none)")
        if old_value != new_value:
            raise TableError(
                f"{path}: the earlier pulls had {name} {old_value}, this one has {new_value}."
                " Use a separate state file for each node and filter."
            )
    return state


@dataclass(frozen=True, slots=True)
class Pull:
    """The content of one incremental export."""

    listing: Listing[ControlResult]
    causes: dict[str, str]
    """The reason why a result of the listing is not usable, by `member/id`."""
    delivered: dict[str, str]
    """The next `PullState.delivered`."""


@dataclass(frozen=True, slots=True)
class _StoredResult:
    """A result whose document the node has."""

    outline: ControlResult
    is_allowed: bool
    """Whether the result is shared for the pull's purpose; always true without a purpose."""
    digest: str | None = None
    """Digest of the fields that the export would contain; `None` if the node is too old to have the feed.
    """


def pull(
    client: Client,
    question: dict[str, Any],
    before: PullState | None,
    *,
    withdrawn: bool,
    wait: float | None,
    allow_incomplete: bool,
) -> Pull:
    """Returns the changes that bring the consumer's copy from the state `before` up to date.

    `question` has the search filters. `withdrawn` includes withdrawn results in the first pull.
    """
    results = client.control_results
    member = question.get("member")
    purpose = question.get("purpose")
    wait_seconds = wait if wait is not None else 0.0 if allow_incomplete else ARRIVAL_WAIT
    missing_counts = wait_for_arrival(
        lambda: results.coverage(purpose=purpose).missing(member), wait_seconds
    )
    if missing_counts and not allow_incomplete:
        raise IncompleteError(missing_counts)

    # Take the fingerprints before reading any document. If a result changes between the two steps, the
    # state file gets its old fingerprint, so the next pull delivers the result again.
    stored_results = _stored_results(client, member, purpose)
    outlines = (it for it in results.find(outline=True, **question) if not it.withdrawn)
    current_fingerprints = {_key(it): _fingerprint(it, stored_results.get(_key(it))) for it in outlines}
    change_filters = {**question, "changed_since": before.resume} if before else question
    listing = results.collect(
        withdrawn=withdrawn,
        wait=0 if missing_counts else wait_seconds,
        allow_incomplete=allow_incomplete,
        **change_filters,
    )
    rows = {_key(it): it for it in listing.records}

    consumer_fingerprints = {} if before is None else before.delivered
    if consumer_fingerprints is None:
        # An earlier release wrote the state file, and stored no fingerprints. The consumer might have any
        # partner's result, so deliver or retract each of them now. Treat the member's own results as up to
        # date: they do not depend on agreements, so `listing` already has all their changes.
        own_member = client.status().member
        consumer_fingerprints = current_fingerprints | {
            key: _UNKNOWN_FINGERPRINT
            for key, it in stored_results.items()
            if it.outline.member != own_member
        }
    to_redeliver = {
        key
        for key, it in current_fingerprints.items()
        if key not in rows and consumer_fingerprints.get(key) != it
    }
    rows |= {_key(it): it for it in _documents(client, question, to_redeliver, stored_results)}
    # Retract a result that no longer matches, or whose document could not be read for redelivery.
    to_retract = [
        key
        for key in consumer_fingerprints
        if key not in rows and (key in to_redeliver or key not in current_fingerprints)
    ]
    with ThreadPoolExecutor(REQUESTS) as pool:
        rows |= zip(
            to_retract,
            pool.map(lambda key: _retraction(client, key, stored_results), to_retract),
            strict=True,
        )

    causes = {
        key: cause for key, it in rows.items() if (cause := _unusable_cause(it, stored_results.get(key)))
    }
    consumer_fingerprints = consumer_fingerprints | {
        key: current_fingerprints.get(key, _UNKNOWN_FINGERPRINT) for key in rows
    }
    return Pull(
        replace(listing, records=tuple(rows.values())),
        causes,
        {key: it for key, it in consumer_fingerprints.items() if key not in causes},
    )


def _key(result: ControlResult | Gone) -> str:
    return f"{result.member}/{result.id}"


def _fingerprint(outline: ControlResult, stored_result: _StoredResult | None) -> str:
    """Returns a hash of all inputs that determine a result's rows."""
    parts = (
        outline.version,
        outline.commitment,
        outline.partial,
        outline.sharing,
        stored_result and stored_result.digest,
        # Release 0.6 exports such a result without its plates and vessels. The additional part changes the
        # fingerprint, so the first pull after an upgrade delivers the result again.
        *([] if outline.schema in EARLIER_RESULT_SCHEMAS else [outline.schema]),
    )
    return hashlib.sha256(json.dumps(write(parts)).encode()).hexdigest()[:16]


def _stored_results(client: Client, member: str | None, purpose: str | None) -> dict[str, _StoredResult]:
    """Returns all results that the node has, or only those of `member`.

    No document is read, so nothing appears in the owners' access reports.
    """
    try:
        return {
            key: it
            for key, it in _results_from_feed(client, purpose).items()
            if member in (None, it.outline.member)
        }
    except PrecintoError as error:
        if error.code != "node-outdated":
            raise
    scope: dict[str, Any] = {"member": member} if member else {}
    return {
        _key(it): _StoredResult(it, not purpose or not it.sharing or purpose in it.sharing.purposes)
        for it in client.control_results.find(outline=True, **scope)
    }


def _results_from_feed(client: Client, purpose: str | None) -> dict[str, _StoredResult]:
    stored_results: dict[str, _StoredResult] = {}
    for page in client.feed(types=["control-result"], purpose=purpose):
        for item in page.items:
            match item:
                case Reset():
                    stored_results.clear()
                case RecordItem():
                    is_allowed = not purpose or item.use is not None
                    stored_results[_key(item.record)] = _StoredResult(
                        item.record, is_allowed, (item.use or item).digest
                    )
                case Gone():
                    stored_results.pop(_key(item), None)
    return stored_results


def _documents(
    client: Client,
    question: dict[str, Any],
    keys: Collection[str],
    stored_results: dict[str, _StoredResult],
) -> Iterable[ControlResult]:
    """Reads the matching results with these keys, except those that the node no longer shows."""
    results = client.control_results
    purpose = question.get("purpose")
    if purpose and any(stored_results[key].digest is None for key in keys if key in stored_results):
        # Search instead of reading by id: a node that is too old for the feed applies `purpose` only in
        # searches.
        return [it for it in results.find(**question) if _key(it) in keys]

    def show(key: str) -> ControlResult | None:
        member, _, record_id = key.partition("/")
        try:
            return results.show(record_id, member=member, purpose=purpose)
        except PrecintoError as error:
            if error.code != "unknown-record":
                raise
            return None

    with ThreadPoolExecutor(REQUESTS) as pool:
        return [it for it in pool.map(show, sorted(it for it in keys if it in stored_results)) if it]


def _retraction(client: Client, key: str, stored_results: dict[str, _StoredResult]) -> ControlResult:
    """Returns a result without its document, which tells the consumer to delete its copy."""
    member, _, record_id = key.partition("/")
    try:
        result = (
            stored_results[key].outline
            if key in stored_results
            else client.control_results.show(record_id, member=member)
        )
    except PrecintoError as error:
        if error.code != "unknown-record":
            raise
        raise TableError(
            f"the node's ledger lacks the result {key} of an earlier pull, as after a recovery."
            " Wait until the node has caught up, or start again with a new state file and an empty table."
        ) from None
    return replace(result, document=None, sharing=None, partial=False)


def _unusable_cause(result: ControlResult, stored_result: _StoredResult | None) -> str | None:
    """Returns the cell of the column `cause`; `None` for a usable result."""
    if result.withdrawn is WithdrawalReason.RIGHTS or result.state is CopyState.ERASED:
        return "erased"
    if result.state is CopyState.EXPIRED:
        return "expired"
    if result.withdrawn:
        return "withdrawn"
    if result.document is not None:
        return None
    if stored_result:
        return "not-matching" if stored_result.is_allowed else "uncovered"
    return "uncovered" if result.state is CopyState.UNCOVERED else "not-held"
