"""Response types of the governance API."""

from __future__ import annotations

from base64 import b64decode
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum

from precinto.types import Answer


class ProposalStatus(StrEnum):
    """The status of a proposal. Only `OPEN` and `ACCEPTED` can change."""

    OPEN = "open"
    ACCEPTED = "accepted"
    """The quorum is reached; `Proposal.waiting` says why the proposal has not taken effect."""
    ENACTED = "enacted"
    REJECTED = "rejected"
    EXPIRED = "expired"
    FAILED = "failed"
    """The proposal was accepted, but could not be enacted because of another change."""
    WITHDRAWN = "withdrawn"
    """Withdrawn by its proposer, or cancelled by another proposal (see `Proposal.failure`)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Quorum:
    """The number of members that a kind of decision needs."""

    name: str
    percent: int | None
    """The required share of the members; `None` means two thirds."""
    needed: int


@dataclass(frozen=True, slots=True, kw_only=True)
class FormerMember:
    """A member that was removed."""

    id: str
    name: str
    country: str
    removed: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class Parameter:
    """A parameter of the channel."""

    name: str
    value: int


@dataclass(frozen=True, slots=True, kw_only=True)
class RootStatement:
    """A decision that members signed with their root keys. `size` and `root` identify the log state."""

    action: str
    """`enable`, `recover`, `repair` or `replace-root`."""
    epoch: int
    """The epoch in which the members signed."""
    size: int
    root: str
    members: tuple[str, ...]
    cut_off: int
    """Number of transactions that are known to have been discarded by a recovery."""
    height: int
    time: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class Overview(Answer):
    """The channel's rules."""

    enabled: bool
    """Whether the channel takes proposals."""
    protocol_version: int
    newest_protocol_version: int
    """The newest version that the node can execute."""
    epoch: int
    """Number of recoveries."""
    recovery_pending: bool
    quorums: tuple[Quorum, ...]
    members: int
    former_members: tuple[FormerMember, ...]
    parameters: tuple[Parameter, ...]
    root_statements: tuple[RootStatement, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class LogEnd:
    """The size and root hash of the ledger's log."""

    epoch: int
    size: int
    root: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Configuration(Answer):
    """The members, nodes, contracts and parameters, for drafting a root statement."""

    configuration: str
    """CBOR in base64."""
    checkpoint: LogEnd

    @property
    def encoded(self) -> bytes:
        """The configuration's CBOR."""
        return b64decode(self.configuration)


@dataclass(frozen=True, slots=True, kw_only=True)
class Difference:
    """One value before and after a proposal; `None` where the value does not exist."""

    subject: str
    """`member`, `node`, `parameter`, `contract`, `policy`, `protocol` or `proposal`."""
    name: str
    before: str | None
    after: str | None


@dataclass(frozen=True, slots=True, kw_only=True)
class ProposalWarning:
    """A reason why the node advises against a pending proposal."""

    code: str
    """`proposal-conflict`, `would-lose-quorum` or `would-lose-history`."""
    message: str


@dataclass(frozen=True, slots=True, kw_only=True)
class ProposedModule:
    """A module that a proposal installs."""

    contract: str
    code_hash: str
    id: int
    methods: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class NewKey:
    """A key that a proposal registers. Confirm its id with the key's owner before you vote."""

    member: str
    node: int | None
    purpose: str
    key_id: str


@dataclass(frozen=True, slots=True, kw_only=True)
class NewAddresses:
    """The addresses of a node that a proposal registers."""

    node: int
    addresses: tuple[str, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Ballot:
    """A member's ballot."""

    member: str
    approve: bool
    time: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeInstall:
    """Whether a node can execute what a proposal activates."""

    node: int
    member: str
    status: str
    """`installed`, `failed` or `pending`."""
    problem: str | None
    time: datetime | None


@dataclass(frozen=True, slots=True, kw_only=True)
class Installs:
    """The number of members whose nodes are ready for a proposal, and the number needed."""

    installed: int
    needed: int
    nodes: tuple[NodeInstall, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Proposal:
    """A proposal with its ballots."""

    id: int
    proposer: str
    reason: str
    status: ProposalStatus
    created: datetime
    expires: datetime
    not_before: datetime | None
    not_before_height: int | None
    closed: datetime | None
    """The time at which the status became final."""
    failure: str | None
    """The reason why an accepted proposal failed or expired, or the proposal that cancelled this one."""
    changes: tuple[Difference, ...]
    modules: tuple[ProposedModule, ...]
    new_keys: tuple[NewKey, ...]
    new_addresses: tuple[NewAddresses, ...]
    electorate: tuple[str, ...]
    needed: int
    """Number of yes votes that the proposal needs."""
    required: tuple[str, ...]
    """Members that must vote yes."""
    yes: int
    no: int
    ballots: tuple[Ballot, ...]
    installs: Installs | None
    waiting: str | None
    """The condition that an accepted proposal awaits: `installs`, `time`, `height` or `node-change`."""
    warnings: tuple[ProposalWarning, ...]
    cautions: tuple[ProposalWarning, ...] = ()
    """Consequences that do not block the change, such as `no-fault-tolerance`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ProposalPage(Answer):
    """Proposals, the newest first."""

    proposals: tuple[Proposal, ...]
    next: int | None


@dataclass(frozen=True, slots=True, kw_only=True)
class ProposalPreview(Answer):
    """The changes that a proposal would make, and the members that would vote on it."""

    changes: tuple[Difference, ...]
    electorate: tuple[str, ...]
    needed: int
    required: tuple[str, ...]
    warnings: tuple[ProposalWarning, ...]
    cautions: tuple[ProposalWarning, ...] = ()
    """Consequences that do not block the change, such as `no-fault-tolerance`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Module:
    """A module that the node has checked and stored."""

    code_hash: str


@dataclass(frozen=True, slots=True, kw_only=True)
class RootResult:
    """The committed transaction of a root statement or root call."""

    transaction: str
    height: int
