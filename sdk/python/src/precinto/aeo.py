"""Queries and commands for Authorized Economic Operators (AEOs). Commands need a suitable role."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Any, Unpack

from precinto._outage import marks_outage
from precinto._routes import fetch_proof
from precinto.aeo_forms import (
    Amendment,
    BatchMode,
    Certification,
    Change,
    Decision,
    ListQuestion,
    When,
    to_form,
    to_parameter,
)
from precinto.aeo_types import (
    Action,
    Alias,
    AuthorizationVersion,
    Benefit,
    Found,
    HistoryEntry,
    Mra,
    MraTerms,
    Page,
    PendingAction,
    StandingAuthorization,
)
from precinto.decode import read
from precinto.items import item_result
from precinto.records.client import Records
from precinto.records.types import OperatorRecord
from precinto.transport import Query, Transport
from precinto.types import Consistency, ItemResult, Transaction
from precinto.waiting import wait_query

if TYPE_CHECKING:
    import pandas as pd

MAX_PAGE = 100
"""Maximum number of authorizations in one page."""
MAX_BATCH = 1000
"""Maximum number of rows in one request."""
WAIT = 10.0
"""Default time, in seconds, that a command waits for its commit."""

_AEO = ("v1", "aeo")
_AUTHORIZATIONS = (*_AEO, "authorizations")
_OPERATORS = (*_AEO, "operators")
_MRAS = (*_AEO, "mras")
_REPEATED_PARAMETERS = ("limit", "consistency")
"""The query parameters that are sent again with each page's cursor."""

Row = Certification | Amendment | tuple[Action, Change]
"""A row of a bulk import. A status change is a pair of the action and the `Change`."""


class Aeo:
    """The AEO part of a node's API (`Client.aeo`).

    Queries take `effective` (effective time) and `known` (recorded time: later entries are ignored). Both
    default to now.

    The node signs commands on behalf of the account. A command waits up to `wait` seconds for its commit,
    or not at all if `wait` is `None`. If the contract rejects the command during that wait, the method
    raises a `PrecintoError` that names the transaction. If a failed command might have taken effect, the
    error has `maybe_done` set. The client repeats such a command only if the node still remembers its
    idempotency key.
    """

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self.records = Records(transport, "aeo", OperatorRecord)
        """Operators' details: private records that are shared under agreements."""

    # --- Queries ----------------------------------------------------------------------------------

    def find(
        self,
        scheme: str,
        identifier: str,
        *,
        effective: When | None = None,
        known: When | None = None,
        consistency: Consistency = Consistency.LOCAL,
    ) -> Found:
        """Looks up operators by an identifier and its aliases. Without a match, the result is empty."""
        query = _as_of_query(effective, known, consistency)
        return read(Found, self._transport.get(*_OPERATORS, scheme, identifier, query=query))

    def prove(
        self,
        scheme: str,
        identifier: str,
        *,
        short: bool = False,
        effective: When | None = None,
        known: When | None = None,
        names: bool = False,
    ) -> bytes:
        """Looks up an identifier, and returns a proof that contains the query (see `precinto.verify`).

        If `names` is set, the proof also discloses the holder's legal name and this identifier from the
        issuer's record. The node then reports to the issuer that the record was read.
        """
        query = {
            "effective": to_parameter(effective),
            "known": to_parameter(known),
            "names": "true" if names else None,
        }
        return fetch_proof(self._transport, *_OPERATORS, scheme, identifier, query=query, short=short)

    def number(
        self,
        member: str,
        number: str,
        *,
        effective: When | None = None,
        known: When | None = None,
        consistency: Consistency = Consistency.LOCAL,
    ) -> StandingAuthorization:
        """Returns a member's authorization by number; raises `unknown-authorization` if there is none."""
        query = _as_of_query(effective, known, consistency)
        response = self._transport.get(*_AEO, "numbers", member, number, query=query)
        return read(StandingAuthorization, response["authorization"])

    def history(
        self, scheme: str, identifier: str, member: str, number: str, *, known: When | None = None
    ) -> Iterator[HistoryEntry]:
        """Yields an authorization's transitions with their authors and times, oldest first."""
        query = {"member": member, "number": number}
        return self._history_entries((*_OPERATORS, scheme, identifier, "history"), query, known)

    def history_of_number(
        self, member: str, number: str, *, known: When | None = None
    ) -> Iterator[HistoryEntry]:
        """Yields an authorization's history by its number alone, without the operator's identifier."""
        return self._history_entries((*_AEO, "numbers", member, number, "history"), {}, known)

    def versions(
        self,
        member: str,
        number: str,
        *,
        known: When | None = None,
        consistency: Consistency = Consistency.LOCAL,
    ) -> Sequence[AuthorizationVersion]:
        """Returns the versions of an authorization, oldest first, including its scheduled changes."""
        query = _as_of_query(None, known, consistency)
        response = self._transport.get(*_AEO, "numbers", member, number, "versions", query=query)
        return [read(AuthorizationVersion, it) for it in response["versions"]]

    def _history_entries(
        self, path: tuple[str, ...], query: Query, known: When | None
    ) -> Iterator[HistoryEntry]:
        start = 0
        known_at = to_parameter(known)
        while True:
            page_query = {**query, "from": start, "known": known_at}
            response = self._transport.get(*path, query=page_query)
            for entry in response["entries"]:
                yield read(HistoryEntry, entry)
            if not response["entries"]:
                return
            start = response["next"]

    def list(self, **question: Unpack[ListQuestion]) -> Iterator[StandingAuthorization]:
        """Yields the authorizations that match all filters.

        All pages show the ledger at the same time, even if it changes meanwhile.
        """
        for page in self.pages(**question):
            yield from page.authorizations

    def pages(self, **question: Unpack[ListQuestion]) -> Iterator[Page]:
        """Yields the results of `list` in pages. To resume, pass the last page's `next` as `cursor`."""
        query: dict[str, str | int | None] = {"limit": MAX_PAGE, **to_form(question)}
        while True:
            page = read(Page, self._transport.get(*_AUTHORIZATIONS, query=query))
            yield page
            if page.next is None:
                return
            # The cursor includes the filters and the times.
            query = {**{name: query.get(name) for name in _REPEATED_PARAMETERS}, "cursor": page.next}

    @marks_outage
    def frame(self, **question: Unpack[ListQuestion]) -> pd.DataFrame:
        """Returns `list` as a data frame, one row per authorization (needs `precinto[pandas]`)."""
        from precinto.frames import authorizations_frame  # noqa: PLC0415 - pandas is optional

        return authorizations_frame(self.list(**question))

    @marks_outage
    def history_frame(self, member: str, number: str, *, known: When | None = None) -> pd.DataFrame:
        """Returns `history_of_number` as a data frame, one row per transition."""
        from precinto.frames import history_frame  # noqa: PLC0415 - pandas is optional

        return history_frame(self.history_of_number(member, number, known=known))

    def benefit(
        self,
        mra: str,
        partner: str,
        scheme: str,
        identifier: str,
        *,
        role: str,
        type: str,
        date: When | None = None,
        known: When | None = None,
        member: str | None = None,
        consistency: Consistency = Consistency.LOCAL,
    ) -> Benefit:
        """Checks whether an operator is eligible for the benefits of the arrangement `mra`.

        `partner` is the member that authorized the operator. `member` would grant the benefits, and is the
        node's own member by default. `date` is the effective time, and `known` the recorded time.
        """
        query: dict[str, str | int | None] = {
            "mra": mra,
            "partner": partner,
            "scheme": scheme,
            "identifier": identifier,
            "role": role,
            "type": type,
            "date": to_parameter(date),
            "known": to_parameter(known),
            "member": member,
            "consistency": consistency,
        }
        return read(Benefit, self._transport.get(*_AEO, "benefit", query=query))

    def aliases(self, scheme: str, identifier: str) -> Sequence[Alias]:
        """Returns the aliases of an operator, including retired ones."""
        response = self._transport.get(*_OPERATORS, scheme, identifier, "aliases")
        return [read(Alias, it) for it in response["aliases"]]

    def pending(self) -> Iterator[PendingAction]:
        """Yields the revocations and annulments of the node's member that await four-eyes approval."""
        query: dict[str, str | int | None] = {}
        while True:
            response = self._transport.get(*_AEO, "pending", query=query)
            for action in response["pending"]:
                yield read(PendingAction, action)
            if response.get("next") is None:
                return
            query = {"cursor": response["next"]}

    def mras(self) -> Iterator[Mra]:
        """Yields all mutual recognition arrangements, ordered by id."""
        query: dict[str, str | int | None] = {}
        while True:
            response = self._transport.get(*_MRAS, query=query)
            for mra in response["mras"]:
                yield read(Mra, mra)
            if response.get("next") is None:
                return
            query = {"cursor": response["next"]}

    def mra(self, id: str) -> Mra:
        """Returns an arrangement; raises `unknown-mra` if there is none."""
        return read(Mra, self._transport.get(*_MRAS, id)["mra"])

    # --- Commands ---------------------------------------------------------------------------------

    def certify(self, form: Certification, *, wait: float | None = WAIT) -> Transaction:
        """Grants an authorization."""
        return self._send_command(_AUTHORIZATIONS, form, wait)

    def amend(self, form: Amendment, *, wait: float | None = WAIT) -> Transaction:
        """Changes an authorization's terms, renews it, or corrects its first day."""
        return self._send_command((*_AUTHORIZATIONS, "amend"), form, wait)

    def suspend(self, form: Change, *, wait: float | None = WAIT) -> Transaction:
        """Suspends an authorization."""
        return self._send_command((*_AUTHORIZATIONS, "suspend"), form, wait)

    def reinstate(self, form: Change, *, wait: float | None = WAIT) -> Transaction:
        """Reinstates a suspended authorization."""
        return self._send_command((*_AUTHORIZATIONS, "reinstate"), form, wait)

    def cancel(self, number: str, version: int, *, wait: float | None = WAIT) -> Transaction:
        """Cancels a scheduled amendment, suspension or reinstatement, identified by its `version`."""
        return self._send_command(
            (*_AUTHORIZATIONS, "cancel"), {"number": number, "version": version}, wait
        )

    def withdraw(self, form: Change, *, wait: float | None = WAIT) -> Transaction:
        """Records that the holder gave an authorization up."""
        return self._send_command((*_AUTHORIZATIONS, "withdraw"), form, wait)

    def revoke(self, form: Change, *, wait: float | None = WAIT) -> Transaction:
        """Proposes to revoke an authorization: a second person of the member must approve."""
        return self._send_command((*_AUTHORIZATIONS, "revoke"), form, wait)

    def annul(self, form: Change, *, wait: float | None = WAIT) -> Transaction:
        """Proposes to declare an authorization void from the beginning. A second person must approve."""
        return self._send_command((*_AUTHORIZATIONS, "annul"), form, wait)

    def approve(self, form: Decision, *, wait: float | None = WAIT) -> Transaction:
        """Approves a pending action that another person of the member proposed (role `supervisor`)."""
        return self._send_command((*_AUTHORIZATIONS, "approve"), form, wait)

    def decline(self, form: Decision, *, wait: float | None = WAIT) -> Transaction:
        """Declines a proposal."""
        return self._send_command((*_AUTHORIZATIONS, "decline"), form, wait)

    def import_rows(
        self,
        rows: Iterable[Row],
        *,
        mode: BatchMode = BatchMode.STRICT,
        wait: float | None = WAIT,
    ) -> Iterator[ItemResult | None]:
        """Grants and changes any number of authorizations, and yields one result per row, in order.

        A result is the row's transaction, its error, or `None` for a valid row that was not submitted.
        `BatchMode.STRICT` applies to each request of up to 1000 rows separately. To submit nothing unless
        all rows are valid, run `BatchMode.CHECK` first.
        """
        send = self._transport.check if mode is BatchMode.CHECK else self._transport.write
        remaining_rows = iter(rows)
        while batch := [_row_json(row) for row in islice(remaining_rows, MAX_BATCH)]:
            response = send(
                *_AUTHORIZATIONS,
                "batch",
                form={"rows": batch, "mode": mode},
                query=wait_query(wait),
            )
            for result in response["results"]:
                yield None if result is None else item_result(result)

    def declare_alias(
        self,
        alias: tuple[str, str],
        operator: tuple[str, str],
        mode: str,
        *,
        publish: bool = False,
        wait: float | None = WAIT,
    ) -> Transaction:
        """Declares `alias` as another identifier of `operator`. Both are pairs of scheme and identifier."""
        form = {**_alias_json(alias, operator), "mode": mode, "publish": publish}
        return self._send_command((*_AEO, "aliases"), form, wait)

    def retire_alias(
        self, alias: tuple[str, str], operator: tuple[str, str], *, wait: float | None = WAIT
    ) -> Transaction:
        """Retires an alias."""
        return self._send_command((*_AEO, "aliases", "retire"), _alias_json(alias, operator), wait)

    def propose_mra(self, terms: MraTerms, *, wait: float | None = WAIT) -> Transaction:
        """Proposes an arrangement to which the node's member is a party (role `supervisor`)."""
        return self._send_command(_MRAS, terms, wait)

    def accept_mra(self, id: str, *, wait: float | None = WAIT) -> Transaction:
        """Accepts an arrangement for the node's member."""
        return self._send_command((*_MRAS, id, "accept"), None, wait)

    def leave_mra(
        self,
        id: str,
        *,
        effective: When | None = None,
        wait: float | None = WAIT,
    ) -> Transaction:
        """Leaves an arrangement permanently, from the time `effective` (default: now)."""
        return self._send_command((*_MRAS, id, "leave"), to_form({"effective": effective}), wait)

    def _send_command(self, path: tuple[str, ...], form: object, wait: float | None) -> Transaction:
        return read(Transaction, self._transport.write(*path, form=to_form(form), query=wait_query(wait)))


def _as_of_query(effective: When | None, known: When | None, consistency: Consistency) -> Query:
    return {
        "effective": to_parameter(effective),
        "known": to_parameter(known),
        "consistency": consistency,
    }


def _row_json(row: Row) -> dict[str, Any]:
    match row:
        case Certification():
            action = Action.CERTIFY
            form = to_form(row)
        case Amendment():
            action = Action.AMEND
            form = to_form(row)
        case (action, change):
            form = to_form(change)
    return {"action": action, **form}


def _alias_json(alias: tuple[str, str], operator: tuple[str, str]) -> dict[str, object]:
    def to_json(identifier: tuple[str, str]) -> dict[str, str]:
        return {"scheme": identifier[0], "identifier": identifier[1]}

    return {"alias": to_json(alias), "operator": to_json(operator)}
