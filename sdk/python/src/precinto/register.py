"""Queries about many operators: list checks, the sorted register, status changes and watch lists."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import Any, Unpack

from precinto._findings import MatchedFinding, gaps_of
from precinto._routes import fetch_proof, needs_release, node_outdated
from precinto.aeo_forms import to_form
from precinto.analytics.loading import when_loaded
from precinto.analytics.scoring import Declaration, request_bodies
from precinto.decode import read, write
from precinto.records.types import ControlResult
from precinto.register_types import (
    CheckedDeclaration,
    CheckedList,
    CheckQuestion,
    RegisterPage,
    RegisterQuestion,
    StatusChange,
    StatusChanges,
)
from precinto.transport import Transport

_AEO = ("v1", "aeo")
_MAX_PAGE_SIZE = 1000

Entry = str | Mapping[str, str]
"""An entry to check: a text, or a row of a cargo manifest with any of the keys `identifier`, `number`,
`name` and `country`.
"""


class Register:
    """The operators of all members, with their eligibility at the node's member (`Client.register`).

    A node builds its indexes after it starts, and a request waits up to five minutes for them. If you
    passed `retries` to the client, only that policy applies. The node reports each read of an operator's
    name to the member that owns the record.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def check(
        self, entries: Iterable[Entry], *, findings: bool = False, **question: Unpack[CheckQuestion]
    ) -> CheckedList:
        """Checks up to 10,000 identifiers, authorization numbers, names or rows. Every entry gets a row.

        With `findings`, each row also has its recent serious findings and its lookouts, and an entry can be
        a container's number, or a text such as `plate SBA 1234`, `vessel 9074729`, `seal 123456` or
        `transport-document 176-12345675`. The node reports each counted finding to its owner as a read.
        """
        query = {"findings": "true" if findings else None}
        return read(CheckedList, self._post("check", _check_body(entries, question), query))

    def prove(
        self,
        entries: Iterable[Entry],
        *,
        short: bool = False,
        names: bool = False,
        **question: Unpack[CheckQuestion],
    ) -> bytes:
        """Returns the proof of a list, for `precinto.verify.verify_list`.

        To prove an earlier result, pass `date=result.effective` and `known=result.known`. If `names` is
        set, the proof also discloses each holder's legal name and the matched identifier from the issuers'
        records.
        """
        query = {"names": "true" if names else None}
        form = _check_body(entries, question)
        proof: bytes = self._when_indexed(
            lambda: fetch_proof(self._transport, *_AEO, "check", form=form, query=query, short=short)
        )
        return proof

    def check_declarations(
        self, declarations: Iterable[Declaration], *, findings: bool = False
    ) -> Iterator[CheckedDeclaration]:
        """Checks the operators of any number of declarations, each at its time of acceptance, in order.

        With `findings`, each result also has its `screening`.
        """
        query = {"findings": "true" if findings else None}
        send = partial(
            self._transport.request, "POST", (*_AEO, "eligibility"), query=query, repeatable=True
        )
        for body in request_bodies(declarations):
            response = self._when_indexed(partial(send, body=("application/json", body)))
            for entry in response["declarations"]:
                if findings and "flagged" not in entry:
                    raise node_outdated("0.7.0", "the node cannot screen declarations")
                screening = entry | gaps_of(response) if findings else None
                added = {"screening": screening, "invalid_values": entry.get("warnings", ())}
                yield read(CheckedDeclaration, entry | added)

    def pages(self, **question: Unpack[RegisterQuestion]) -> Iterator[RegisterPage]:
        """Yields the matching authorizations in sorted pages.

        All pages use the effective and recorded time of the first page.
        """
        query = {"limit": _MAX_PAGE_SIZE, **to_form(question)}
        while True:
            page = read(RegisterPage, self._get("register", query))
            yield page
            if page.next is None:
                return
            query["cursor"] = page.next

    def changes(self, limit: int = _MAX_PAGE_SIZE) -> StatusChanges:
        """Returns the authorizations that lost or regained their validity, except for dismissed changes."""
        return read(StatusChanges, self._get("changes", {"limit": limit}))

    def dismiss(
        self,
        changes: Iterable[StatusChange] = (),
        *,
        until: datetime | None = None,
        handled: Iterable[MatchedFinding | ControlResult] = (),
    ) -> None:
        """Dismisses these changes for the account, and all changes up to `until` (`StatusChanges.time`).

        The notices of the findings in `handled` are dismissed for every account of the member, until their
        owners correct them. That needs the role `officer` or `supervisor`, and ends no flag.
        """
        change_keys = [
            {
                "member": it.authorization.member,
                "number": it.authorization.number,
                "changed_ms": write(it.changed),
            }
            | ({"cause": it.cause} if it.cause else {})
            for it in changes
        ]
        form = {"changes": change_keys, "until_ms": write(until)}
        if findings := [
            {"member": it.member, "id": it.id, "recorded_ms": write(it.recorded)} for it in handled
        ]:
            form |= {"findings": findings, "unit": True}
        with needs_release("0.7.0", "the node cannot handle a notice for the unit", field="unit"):
            self._transport.ask_bytes(*_AEO, "changes", "dismiss", form=form)

    def watched(self) -> Sequence[str]:
        """Returns the lookup tags of the operators on the account's watch list."""
        return tuple(self._get("watch", {})["operators"])

    def watch(self, add: Iterable[str] = (), *, remove: Iterable[str] = ()) -> Sequence[str]:
        """Adds operators to the account's watch list or removes them, and returns the new list.

        Each operator is specified by its lookup tag (`AuthorizationRow.operator`).
        """
        body = {"add": _require_strings(add), "remove": _require_strings(remove)}
        return tuple(self._post("watch", body)["operators"])

    def _get(self, name: str, query: dict[str, Any]) -> Any:
        return self._when_indexed(lambda: self._transport.get(*_AEO, name, query=query))

    def _post(self, name: str, form: object, query: dict[str, Any] | None = None) -> Any:
        send = partial(self._transport.post, *_AEO, name, form=form, query=query, repeatable=True)
        return self._when_indexed(send)

    def _when_indexed(self, request: Callable[[], Any]) -> Any:
        return when_loaded(self._transport, request, "index-incomplete")


def _check_body(entries: Iterable[Entry], question: CheckQuestion) -> dict[str, object]:
    form: dict[str, object] = {name: str(it) for name, it in to_form(question).items()}
    # A single string is iterable too. Pass it to `_require_strings`, which raises a `TypeError`.
    items = _require_strings(entries) if isinstance(entries, str) else list(entries)
    if not any(isinstance(it, Mapping) for it in items):
        return {"entries": _require_strings(items), **form}
    rows = (it if isinstance(it, Mapping) else {"identifier": it} for it in items)
    return {"rows": [dict(zip(it, _require_strings(it.values()), strict=True)) for it in rows], **form}


def _require_strings(texts: Iterable[Any]) -> list[str]:
    items = list(texts)
    if isinstance(texts, str) or not all(isinstance(it, str) for it in items):
        message = "expected a list of strings: a number may have lost its leading zeros or its last digits"
        raise TypeError(message)
    return items
