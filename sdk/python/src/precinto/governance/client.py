"""The governance routes of a node."""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Iterator, Sequence
from datetime import datetime
from typing import Any

from precinto.decode import read, to_ms
from precinto.governance.actions import ProposalAction, action_form
from precinto.governance.types import (
    Configuration,
    Module,
    Overview,
    Proposal,
    ProposalPage,
    ProposalPreview,
    ProposalStatus,
    RootResult,
)
from precinto.transport import Transport


class Governance:
    """Proposals and ballots. Writes need the role `admin`, and return once they are committed."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def show(self) -> Overview:
        """Returns the protocol version, epoch, quorums, parameters and former members."""
        return read(Overview, self._transport.get("v1", "governance"))

    def configuration(self) -> Configuration:
        """Returns the encoded configuration, with the size and root of the ledger's log at that point."""
        return read(Configuration, self._transport.get("v1", "governance", "configuration"))

    def list(
        self, *, status: ProposalStatus | None = None, page_size: int | None = None
    ) -> Iterator[Proposal]:
        """Lists the proposals, the newest first."""
        before: int | None = None
        while True:
            query = {"status": status, "before": before, "limit": page_size}
            page = read(ProposalPage, self._transport.get("v1", "proposals", query=query))
            yield from page.proposals
            if (before := page.next) is None:
                return

    def get(self, id: int) -> Proposal:
        """Returns a proposal; raises `unknown-proposal` if there is none."""
        return _read_proposal(self._transport.get("v1", "proposals", str(id)))

    def preview(
        self,
        actions: Sequence[ProposalAction],
        reason: str,
        *,
        expires: datetime | None = None,
        not_before: datetime | None = None,
        not_before_height: int | None = None,
    ) -> ProposalPreview:
        """Checks a proposal and returns its effect, without making the proposal."""
        form = _proposal_body(actions, reason, expires, not_before, not_before_height)
        response = self._transport.post("v1", "proposals", "preview", form=form, repeatable=True)
        return read(ProposalPreview, response)

    def propose(
        self,
        actions: Sequence[ProposalAction],
        reason: str,
        *,
        expires: datetime | None = None,
        not_before: datetime | None = None,
        not_before_height: int | None = None,
        force: bool = False,
    ) -> Proposal:
        """Opens a proposal, which expires in 30 days by default. The proposer must still vote.

        The node refuses a proposal that has a warning, unless `force` is set.
        """
        form = _proposal_body(actions, reason, expires, not_before, not_before_height) | {"force": force}
        return _read_proposal(self._transport.write("v1", "proposals", form=form))

    def vote(self, id: int, *, approve: bool, force: bool = False) -> Proposal:
        """Casts the member's ballot, which is final.

        To approve a proposal that has a warning, set `force`.
        """
        form = {"approve": approve, "force": force}
        return _read_proposal(self._transport.write("v1", "proposals", str(id), "ballot", form=form))

    def withdraw(self, id: int) -> Proposal:
        """Withdraws an open proposal of the node's member."""
        return _read_proposal(self._transport.write("v1", "proposals", str(id), "withdraw", form=None))

    def upload_module(self, module: bytes) -> Module:
        """Stores a WebAssembly module of at most 1 MiB at the node, for `InstallContract`."""
        path = ("v1", "governance", "modules")
        body = ("application/octet-stream", module)
        return read(Module, self._transport.request("POST", path, body=body, repeatable=True))

    def submit_root_statement(self, statement: bytes) -> RootResult:
        """Submits the CBOR of a signed root statement that enables governance."""
        return self._submit("root-statements", "statement", statement)

    def submit_root_call(self, call: bytes) -> RootResult:
        """Submits the CBOR of a root call, which rotates a root key or enrols an admin key."""
        return self._submit("root-calls", "call", call)

    def _submit(self, route: str, field: str, cbor_bytes: bytes) -> RootResult:
        form = {field: b64encode(cbor_bytes).decode()}
        return read(RootResult, self._transport.write("v1", "governance", route, form=form))


def _read_proposal(response: Any) -> Proposal:
    return read(Proposal, response.get("proposal"))


def _proposal_body(
    actions: Sequence[ProposalAction],
    reason: str,
    expires: datetime | None,
    not_before: datetime | None,
    not_before_height: int | None,
) -> dict[str, Any]:
    form = {
        "reason": reason,
        "actions": [action_form(it) for it in actions],
        "expires_ms": expires and to_ms(expires),
        "not_before_ms": not_before and to_ms(not_before),
        "not_before_height": not_before_height,
    }
    return {name: it for name, it in form.items() if it is not None}
