"""A client of one node."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from datetime import timedelta
from pathlib import Path
from types import TracebackType
from typing import Any, Self

import httpx

from precinto import cbor, events, feed, notation
from precinto._own_contracts import json_text, send_query
from precinto._routes import fetch_proof, needs_release
from precinto.aeo import Aeo
from precinto.analytics import Analytics
from precinto.decode import read, to_ms
from precinto.documents import Documents
from precinto.governance import Governance
from precinto.items import item_result
from precinto.library import Library
from precinto.records.client import ControlResults, Records
from precinto.records.types import ReferenceData
from precinto.register import Register
from precinto.register_types import SearchResult
from precinto.signer import Call, Signer, Statement
from precinto.tables import Tables
from precinto.transport import Retries, Transport
from precinto.types import (
    Consistency,
    Contracts,
    Evaluation,
    ItemResult,
    Members,
    NodeStatus,
    Readiness,
    Transaction,
)
from precinto.waiting import LONGEST_WAIT, wait_query

EXPIRES_AFTER = timedelta(minutes=5)
"""Lifetime of a signed statement: half of the usual maximum that a channel allows."""


class Client:
    """A client of the node at `base_url`, as the account of `token`.

    Reads and submissions of signed transactions are retried with backoff where that can help. An officer's
    command is retried only if it cannot take effect twice. The client is thread-safe. Close it, or use it
    in a `with` statement.

    `ca_file` (default: `PRECINTO_CA_FILE`) is a PEM file of the only certificate authorities to trust.

    A node that is cut off from its quorum keeps responding, and its results raise a `CutOffWarning`. With
    `max_age`, reads of records fail with `cut-off` once the outage has lasted that long.
    """

    def __init__(
        self,
        base_url: str,
        token: str,
        *,
        retries: Retries | None = None,
        http: httpx.BaseTransport | None = None,
        ca_file: str | Path | None = None,
        max_age: timedelta | None = None,
    ) -> None:
        self._transport = Transport(base_url, token, retries=retries, http=http, ca_file=ca_file)
        if max_age is not None:
            self._transport.limit_age(max_age)
        self.aeo = Aeo(self._transport)
        """Authorized Economic Operators."""
        self.register = Register(self._transport)
        """Checks of lists of operators, the sorted register, status changes, and the account's watch list.
        """
        self.control_results = ControlResults(self._transport)
        """Control results: the records of customs inspections and their findings."""
        self.reference_data = Records(self._transport, "reference-data", ReferenceData)
        """Reference data: images and spectra for training."""
        self.library = Library(self._transport)
        """The X-ray images of the member and its partners, with their review."""
        self.documents = Documents(self._transport)
        """Documents that are shown at a border."""
        self.tables = Tables(self._transport)
        """Reference tables."""
        self.analytics = Analytics(self._transport)
        """Scores and screening of declarations, and the member's lookouts and risk models."""
        self.governance = Governance(self._transport)
        """Proposals, ballots and the channel's rules."""

    @classmethod
    def from_token_file(
        cls,
        base_url: str,
        token_file: str | Path,
        *,
        ca_file: str | Path | None = None,
        max_age: timedelta | None = None,
    ) -> Client:
        """Creates a client from a token file (`nodes/<id>/tokens/<account>` in a network's directory)."""
        token = Path(token_file).read_text(encoding="ascii").strip()
        return cls(base_url, token, ca_file=ca_file, max_age=max_age)

    def close(self) -> None:
        """Closes the client's connections."""
        self._transport.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    # --- The node and its channel -----------------------------------------------------------------

    def status(self) -> NodeStatus:
        """Returns the node's current status."""
        return read(NodeStatus, self._transport.get("v1", "status"))

    def readiness(self) -> Readiness:
        """Returns whether the node can serve requests; raises `PrecintoError` if it does not respond."""
        # Read the body whatever the HTTP status, because a node that is not ready sends an error status.
        return read(Readiness, self._transport.get_whatever("readyz"))

    def members(self) -> Members:
        """Returns the channel's members."""
        return read(Members, self._transport.get("v1", "members"))

    def contracts(self) -> Contracts:
        """Returns the active contracts."""
        return read(Contracts, self._transport.get("v1", "contracts"))

    def search(self, text: str, *, limit: int = 20) -> SearchResult:
        """Searches operators, records, transactions, blocks and documents.

        `limit` is the maximum number of matches of each kind, and can be at most 50.
        """
        return read(SearchResult, self._transport.get("v1", "search", query={"q": text, "limit": limit}))

    def trust_file(self) -> bytes:
        """Returns the current trust file, for `precinto.verify.Trust.from_json`."""
        return self._transport.get_bytes("v1", "trust", query={"seals": "true"})

    # --- The members' own contracts -----------------------------------------------------------------

    def call(
        self,
        contract: str,
        method: str,
        args: object = (),
        *,
        role: str | None = None,
        wait: float | None = LONGEST_WAIT,
    ) -> Transaction:
        """Calls a method of a contract that is not built in. `args` is a value in `precinto.notation`.

        The node signs for the account, in `role` or else in a role that meets the method's policy. A
        rejection raises `PrecintoError`. The transaction is `pending` if `wait` seconds did not suffice.
        `notation.to_json` decodes the `result` of a committed transaction.
        """
        encoded = notation.from_json(json_text(args))
        form = {"contract": contract, "method": method, "args": encoded.hex(), "role": role}
        with needs_release("0.6.0", "the node signs no calls of the members' own contracts"):
            response = self._transport.write("v1", "calls", form=form, query=wait_query(wait))
        return read(Transaction, response)

    def query(
        self, contract: str, method: str, args: object = (), *, consistency: Consistency = Consistency.LOCAL
    ) -> Any:
        """Runs a query of a contract that is not built in.

        `args` and the result are values in `precinto.notation`.
        """
        form = {
            "contract": contract,
            "method": method,
            "args": notation.from_json(json_text(args)).hex(),
            "consistency": consistency,
            "own_only": True,
        }
        return notation.to_json(send_query(self._transport, form))

    def prove_state(self, contract: str, prefix: Sequence[object]) -> bytes:
        """Returns a proof of all entries under a key or prefix, or of their absence: see `precinto.verify`.

        `prefix` lists the key's components in `precinto.notation`. The contract must not be built in.
        """
        components = [it.hex() for it in notation.key_from_json(json_text(prefix))]
        return send_query(self._transport, {"contract": contract, "prove": components})

    # --- Queries and transactions -------------------------------------------------------------------

    def evaluate(
        self,
        contract: str,
        query: str,
        args: object,
        *,
        consistency: Consistency = Consistency.LOCAL,
    ) -> Evaluation:
        """Runs a query of any contract. `args` is encoded as CBOR."""
        form = {
            "contract": contract,
            "method": query,
            "args": cbor.encode(args).hex(),
            "consistency": consistency,
        }
        response = self._transport.post("v1", "query", form=form, repeatable=True)
        return read(Evaluation, response)

    def sign(self, signer: Signer, contract: str, method: str, args: Any) -> Statement:
        """Signs a contract call with the caller's own key. `args` is encoded as CBOR.

        The statement expects the contract's active version, and expires five minutes after ledger time.
        """
        contracts = self.contracts()
        call = Call(
            contract=contract,
            contract_version=contracts.version_of(contract),
            method=method,
            args=cbor.encode(args),
            expires_ms=to_ms(contracts.time + contracts.age + EXPIRES_AFTER),
        )
        return signer.sign(call)

    def submit(self, statement: Statement, *, wait: float | None = None) -> Transaction:
        """Submits a signed statement, and waits up to `wait` seconds for its final status.

        A rejection by the contract is returned as a status, not raised. Sending a statement again is safe.
        If the method's policy needs other members, the node first collects their endorsements. A call that
        fails at that stage raises `PrecintoError`, and is not submitted.
        """
        response = self._transport.request(
            "POST",
            ("v1", "transactions"),
            query=wait_query(wait),
            body=("application/cose", statement.encoded),
            repeatable=True,
        )
        return read(Transaction, response)

    def submit_many(
        self, statements: Sequence[Statement], *, wait: float | None = None
    ) -> list[ItemResult]:
        """Submits up to 1000 statements in one request, and returns their results in the same order."""
        items = [statement.transaction() for statement in statements]
        response = self._transport.request(
            "POST",
            ("v1", "transactions"),
            query=wait_query(wait),
            body=("application/cbor", cbor.encode(items)),
            repeatable=True,
        )
        return [item_result(item) for item in response["results"]]

    def transaction(self, id: str) -> Transaction:
        """Returns a transaction's status, which is `unknown` if the node has never seen the transaction."""
        return read(Transaction, self._transport.get("v1", "transactions", id))

    def prove(self, id: str, *, short: bool = False) -> bytes:
        """Returns a proof bundle of a transaction's outcome: see `precinto.verify`.

        Raises `not-attested` until enough members have attested it: use `wait(id, attested=True)`.
        A `short` proof omits the seals, so its verifier needs the current trust file.
        """
        return fetch_proof(self._transport, "v1", "transactions", id, query={}, short=short)

    def wait(self, id: str, timeout: float = LONGEST_WAIT, *, attested: bool = False) -> Transaction:
        """Waits until a transaction has a final status, and returns the transaction.

        If `attested` is set, also waits until enough members have attested the transaction. After `timeout`
        seconds, the transaction is returned whatever its status.
        """
        target_status = "attested" if attested else "committed"
        deadline = time.monotonic() + timeout
        while True:
            remaining_seconds = min(max(deadline - time.monotonic(), 0.0), LONGEST_WAIT)
            response = self._transport.get(
                "v1", "transactions", id, query=wait_query(remaining_seconds, target_status)
            )
            transaction = read(Transaction, response)
            is_done = transaction.status.is_final and (transaction.attested is not False or not attested)
            if is_done or time.monotonic() >= deadline:
                return transaction

    def feed(
        self,
        *,
        after: str | None = None,
        types: Sequence[str] | None = None,
        purpose: str | None = None,
        limit: int | None = None,
        wait: float = 0.0,
        concerns: Sequence[str] | None = None,
    ) -> Iterator[feed.FeedPage]:
        """Yields the state changes after the cursor `after`, until the caller has caught up with the node.

        `types` can list `authorization`, `finding` and record types; the default is all that the account
        may read. If `purpose` is set, each record states whether it may be used for that purpose. If
        nothing is new, the node waits up to `wait` seconds (at most 30), and the only page is empty. To get
        later changes, call this method again with the last page's `next`. Raises `node-outdated` if the
        node is too old to have a feed.

        `concerns` selects the findings: `all`, or any of `own-aeo`, `watched`, `route`, `answer`, `lookout`
        and `serious`. The default is `own-aeo` and `watched`.

        If the node lacks records, a page names their owners in `incomplete`, and this method warns. It
        raises `not-caught-up` if the node cannot finish listing the whole state without those records.
        """
        return feed.pages(
            self._transport,
            after=after,
            types=types,
            purpose=purpose,
            limit=limit,
            wait=wait,
            concerns=concerns,
        )

    # --- Events --------------------------------------------------------------------------------------

    def events(
        self,
        *,
        after: str | None = None,
        since: int | None = None,
        contract: str | None = None,
        topic: str | None = None,
        reconnect_for: float | None = None,
    ) -> Iterator[events.Event]:
        """Streams the ledger's events in order, without end.

        The stream starts after the cursor `after`, or at the block of height `since` (0 for all events), or
        else at the next block. It reconnects and resumes automatically, and raises `PrecintoError` if the
        node refuses or stays unreachable. To handle each event exactly once, store its cursor in the same
        database transaction as its effects. If a recovery has discarded events that you have handled, the
        error is `ledger-cut`: undo the events from its `resume` on, and continue at that height.

        After a failure, the stream gives up only when it has used all attempts of the client's `Retries`,
        and `reconnect_for` seconds have passed (`math.inf`: never). The default of `reconnect_for` is 300
        seconds, or 0 for a client that was created with its own `retries`.
        """
        if after is not None and since is not None:
            message = "pass `after` or `since`, not both"
            raise ValueError(message)
        if reconnect_for is not None and not reconnect_for >= 0:
            message = f"reconnect_for is {reconnect_for}; it must be 0 or more seconds"
            raise ValueError(message)
        return events.follow(
            self._transport,
            after=after,
            since=since,
            contract=contract,
            topic=topic,
            reconnect_for=reconnect_for,
        )
