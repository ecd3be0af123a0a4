"""The actions of a proposal."""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, ClassVar, Literal

from precinto.decode import write


@dataclass(frozen=True, slots=True, kw_only=True)
class Add:
    """Admits a member, or registers another node of a member."""

    kind: ClassVar[str] = "add"
    action: bytes
    """CBOR of the newcomer's signed action `add-member` or `add-node` (docs/assurance/FORMATS.md)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RemoveMember:
    """Removes a member, retires its nodes and revokes its keys."""

    kind: ClassVar[str] = "remove-member"
    member: str


@dataclass(frozen=True, slots=True, kw_only=True)
class RetireNode:
    """Retires a node."""

    kind: ClassVar[str] = "retire-node"
    node: int


@dataclass(frozen=True, slots=True, kw_only=True)
class SetRole:
    """Makes a node a voter or a learner."""

    kind: ClassVar[str] = "set-role"
    node: int
    role: Literal["voter", "learner"]


@dataclass(frozen=True, slots=True, kw_only=True)
class SetParameter:
    """Sets a parameter of the channel."""

    kind: ClassVar[str] = "set-parameter"
    name: str
    value: int


@dataclass(frozen=True, slots=True, kw_only=True)
class SetPolicy:
    """Sets the policy of an existing method."""

    kind: ClassVar[str] = "set-policy"
    contract: str
    method: str
    policy: str


@dataclass(frozen=True, slots=True, kw_only=True)
class InstallContract:
    """Installs a contract, or upgrades the contract of this name."""

    kind: ClassVar[str] = "install-contract"
    name: str
    id: int
    """The id in the contract's manifest."""
    code_hash: str
    """The module's hash, from `Governance.upload_module`."""
    policies: Mapping[str, str]
    """The policy of each method."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ActivateProtocol:
    """Activates the next protocol version."""

    kind: ClassVar[str] = "activate-protocol"
    version: int


@dataclass(frozen=True, slots=True, kw_only=True)
class CancelProposal:
    """Cancels a pending proposal, even one that is accepted."""

    kind: ClassVar[str] = "cancel-proposal"
    proposal: int


ProposalAction = (
    Add
    | RemoveMember
    | RetireNode
    | SetRole
    | SetParameter
    | SetPolicy
    | InstallContract
    | ActivateProtocol
    | CancelProposal
)


def action_form(action: ProposalAction) -> dict[str, Any]:
    """Returns the action as the API takes it."""
    form = {"kind": action.kind, **write(action)}
    if isinstance(action, Add):
        form["action"] = b64encode(action.action).decode()
    elif isinstance(action, InstallContract):
        form["policies"] = [{"method": name, "policy": it} for name, it in sorted(action.policies.items())]
    return form
