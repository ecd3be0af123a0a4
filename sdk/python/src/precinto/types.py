"""Response types of the ledger API. Times are in UTC; keys and hashes are lower-case hex."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Any

from precinto.cbor import decode
from precinto.errors import PrecintoError


class Consistency(StrEnum):
    """The consistency level of a read."""

    LOCAL = "local"
    """The state that the node has now, which might lack recent writes."""
    LINEARIZABLE = "linearizable"
    """A state with every write that was committed before the request, as confirmed by a quorum."""


class Status(StrEnum):
    """Status of a transaction as one node knows it."""

    UNKNOWN = "unknown"
    """The node has never seen the transaction."""
    PENDING = "pending"
    """The node has accepted the transaction, whose outcome is not final yet."""
    COMMITTED = "committed"
    """The transaction was executed, and its writes are in the state."""
    REJECTED = "rejected"
    """The transaction was executed and refused. `Transaction.code` has the reason."""
    EXPIRED = "expired"
    """The transaction expired, by ledger time, before it was executed."""

    @property
    def is_final(self) -> bool:
        """Whether the status can no longer change."""
        return self in (Status.COMMITTED, Status.REJECTED, Status.EXPIRED)


@dataclass(frozen=True, slots=True, kw_only=True)
class CutOff:
    """An outage: no quorum currently confirms that the node's copy of the ledger is up to date."""

    since: datetime
    """The time up to which the node has every change."""
    now: datetime
    """The current time by the node's clock, which decides whether expiries and scheduled changes apply."""
    stale: bool
    """Whether the outage has reached the duration limit in the node's configuration."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Answer:
    """A query result, with the height and time of the state that was read."""

    height: int
    """Height of the state that was read."""
    time: datetime
    """Ledger time of that height."""
    age: timedelta
    """Time elapsed since `time`, by the node's clock."""
    cut_off: CutOff | None = None
    """Present if the node is cut off. The result might then lack recent changes."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Transaction:
    """The status and outcome of a transaction, as one node knows them."""

    id: str
    status: Status
    attested: bool | None
    """Whether as many members as the channel requires have attested the executed transaction."""
    code: str | None
    """The error code, if the transaction was rejected."""
    message: str | None
    """The contract's message about the rejection."""
    height: int | None
    """Height of the transaction's block."""
    index: int | None
    """Index of the transaction in its block."""
    time: datetime | None
    """Ledger time of the transaction's block."""
    leaf: int | None
    """Index of the transaction's outcome leaf in the ledger's Merkle log."""
    result: bytes | None
    """The contract's result (CBOR)."""
    author: str | None
    """Id of the author's key."""
    member: str | None
    """The author's member."""


ItemResult = Transaction | PrecintoError
"""The result of one item of a batch: its transaction, or the error that prevented one."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PendingSeal:
    """A change of the signer set that awaits its seal.

    A seal is the proof with which the current signers hand over to the next set.
    """

    version: int
    """Version of the next signer set."""
    needed: int
    """Number of members that must sign."""
    signing: tuple[str, ...]
    """Members with a connected node in the signer set in force."""
    offline: tuple[str, ...]
    """Members whose nodes in the current signer set are not connected."""
    root_key_only: tuple[str, ...]
    """Members with no node left in the current signer set. They can sign only with their root key."""
    stuck: bool
    """Whether new proofs must wait until offline members return, or members run `precinto root seal`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeStatus(Answer):
    """The current status of a node."""

    network: str
    """Name of network and channel."""
    channel: str
    """Genesis hash of the channel. Signed transactions include it."""
    epoch: int
    """Number of times that the channel was recovered after the loss of its quorum."""
    node: int
    """The node's id."""
    member: str
    role: str
    """`voter` or `learner`."""
    raft_role: str
    """`leader`, `follower` or `candidate`."""
    leader: int | None
    """Id of the leader, where known."""
    log_size: int
    """Number of leaves in the ledger's Merkle log."""
    log_root: str
    state_root: str
    protocol_version: int
    halted: str | None
    """The reason why the node stopped executing, if it has halted."""
    seal: PendingSeal | None = None
    """Present while a change of signers is pending."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Readiness:
    """Whether a node can serve."""

    ready: bool
    """Whether a settled leader is known, execution keeps up, nothing is halted, and disk and clock work."""
    leader_known: bool
    leader_settled: bool
    """Whether the leader has committed in its term; until then linearizable reads wait."""
    lag: int
    """Number of committed Raft entries that the node has not executed yet."""
    halted: str | None
    disk_full: bool
    """Whether the disk is full. The node then serves reads and refuses writes."""
    clock_off: bool
    """Whether the node's clock disagrees with the clocks of a majority of the voters."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Member:
    """An administration."""

    id: str
    name: str
    country: str
    """ISO 3166-1 alpha-2."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Members(Answer):
    """The channel's members."""

    members: tuple[Member, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Method:
    """A contract's method and who may call it."""

    name: str
    policy: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Contract:
    """A contract's active version."""

    name: str
    version: int
    """Version that a call must expect."""
    code_hash: str
    """SHA-256 of the WASM module."""
    methods: tuple[Method, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Contracts(Answer):
    """The active contracts, by name."""

    contracts: tuple[Contract, ...]

    def version_of(self, contract: str) -> int:
        """Returns the version that a call of `contract` must expect; raises `KeyError` if there is none."""
        return {it.name: it.version for it in self.contracts}[contract]


@dataclass(frozen=True, slots=True, kw_only=True)
class Evaluation(Answer):
    """The result of a contract query."""

    result: bytes
    """CBOR, defined by the query."""

    @property
    def value(self) -> Any:
        """The result, decoded."""
        return decode(self.result)
