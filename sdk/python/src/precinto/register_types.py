"""Results of list checks, searches, the sorted register and the status changes."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import date, datetime
from enum import StrEnum
from typing import TYPE_CHECKING, TypedDict

from precinto._findings import Conveyance, Lookout, MatchedFinding
from precinto.aeo_forms import When
from precinto.aeo_types import AeoType, AsOf, Identifier, Role, Standing
from precinto.records.types import CopyState, Fault, WithdrawalReason
from precinto.types import Answer

if TYPE_CHECKING:
    import pandas as pd


class CheckQuestion(TypedDict, total=False):
    """The query options that apply to each entry of a list."""

    scheme: str
    """Read every entry as an identifier of this scheme only."""
    role: str
    """The operators' role in the consignments; any by default."""
    type: str
    """The type that the benefit requires; any by default."""
    date: When
    """Effective time; by default `known`, or else now."""
    known: When
    """Recorded time; by default all recorded data counts."""


class RegisterQuestion(TypedDict, total=False):
    """The filters and the order of the register."""

    member: str
    standing: str
    type: str
    role: str
    mra: str
    ends_within_days: int
    operator: str
    """Lookup tag of an operator or an alias."""
    watched: bool
    """Only operators on the account's watch list."""
    effective: When
    known: When
    sort: str
    """`name` (the default), `number`, `member`, `standing`, `since` or `valid-until`."""
    descending: bool
    cursor: str
    """The cursor from which to resume (`RegisterPage.next`). Pass the other fields unchanged."""
    limit: int
    """Size of a page, 1 to 1000."""


class Match(StrEnum):
    """The way in which an entry matches an operator.

    An entry can be eligible only if it matches by `IDENTIFIER`, `NUMBER`, `OTHER_IDENTIFIER` or `NAME`.
    """

    IDENTIFIER = "identifier"
    NUMBER = "number"
    OTHER_IDENTIFIER = "other-identifier"
    """A match on an identifier that only the issuer's private record lists."""
    NAME = "name"
    SIMILAR = "similar"
    AMBIGUOUS = "ambiguous"
    NONE = "none"
    INVALID = "invalid"


@dataclass(frozen=True, slots=True, kw_only=True)
class OperatorHit:
    """An authorization that matches a search."""

    member: str
    number: str
    standing: Standing
    name: str | None
    """Legal name, if the node holds a record that the account may read."""
    identifier: Identifier | None
    """The published identifier, or else the first identifier in that record."""


@dataclass(frozen=True, slots=True, kw_only=True)
class AuthorizationRow(OperatorHit):
    """An authorization with its status at the effective time."""

    operator: str
    """The operator's lookup tag."""
    since: datetime
    types: tuple[AeoType, ...]
    roles: tuple[Role, ...]
    valid_from: date
    valid_until: date | None
    own_standing: Standing | None = None
    """If `standing` is `issuer-left`, the status that the issuer's decisions alone would give."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ArrangementResult:
    """Eligibility under one arrangement."""

    mra: str
    due: bool
    """Whether the operator is eligible for the benefits."""
    reason: str
    since: datetime | None
    types: tuple[AeoType, ...]
    """The eligible types."""
    roles: tuple[Role, ...]
    """The eligible roles."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Coverage:
    """The types and roles for which one authorization is eligible. Each type is eligible in each role."""

    member: str
    number: str
    types: tuple[AeoType, ...]
    roles: tuple[Role, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Flaw:
    """The reason why a text is not the identifier that it seems to be."""

    code: str
    """`wrong-check-digit`, `damaged-identifier`, `empty` or `too-long`."""
    schemes: tuple[str, ...]
    explanation: str


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckedEntry:
    """The result for an identifier, an authorization number or a name."""

    match: Match
    eligible: bool
    reason: str
    """The reason for `eligible`: a value of `Benefit.reason`, `own-authorization`, `no-arrangement`, or the
    reason why no single operator matches.
    """
    arrangements: tuple[ArrangementResult, ...]
    read_as: Identifier | None
    """The identifier that the entry was parsed as."""
    authorization: AuthorizationRow | None
    """The deciding authorization, if the entry matches exactly one operator."""
    others: tuple[AuthorizationRow, ...]
    """Up to 10 other authorizations of the operator, or candidates for a similar or ambiguous entry."""
    flaw: Flaw | None
    evidence: tuple[str, ...] = ()
    """The parts of the entry that fit the operator: `identifier`, `branch`, `number`, `name`, `country`."""
    covers: tuple[Coverage, ...] = ()
    """The types and roles for which the entry is eligible."""
    suspended_or_revoked: tuple[AuthorizationRow, ...] = ()
    """For an eligible entry, the other authorizations that are suspended or revoked."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckedRow(CheckedEntry):
    """An entry with its result."""

    entry: str
    findings: int | None = None
    """With `findings=True`: the number of recent serious findings that name the firm in any role, or the
    container, plate, vessel, seal or transport document. `None` if the entry identifies none of these.
    """
    finding_roles: tuple[str, ...] = ()
    """The roles in which these findings name the firm."""
    container: str | None = None
    """With `findings=True`: the container that the entry names, with its correct check digit."""
    conveyance: Conveyance | None = None
    """With `findings=True`: the plate, vessel, seal or transport document that the entry names."""
    lookouts: tuple[Lookout, ...] = ()
    """With `findings=True`: the member's lookouts on the firm, container, plate or vessel."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckedList(AsOf):
    """The results of a list."""

    rows: tuple[CheckedRow, ...]
    """One row for each entry, in their order."""
    eligible: int
    """Number of eligible rows."""
    names: bool
    """Whether the account may read names. If not, no entry matches by name."""
    unnamed: int
    """Number of authorizations that cannot match by name, because the account has no access to their names.
    """
    findings_not_permitted: tuple[str, ...] = ()
    """The partners whose findings are not counted, because no agreement permits this use."""
    findings_incomplete: tuple[str, ...] = ()
    """The members of which the node lacks some recent findings. A count might be too low."""

    def frame(self) -> pd.DataFrame:
        """Returns one row for each entry (needs `precinto[pandas]`)."""
        from precinto.frames import checked_frame  # noqa: PLC0415 - pandas is optional

        return checked_frame(self)


@dataclass(frozen=True, slots=True, kw_only=True)
class DeclaredOperator:
    """The result for one operator of a declaration."""

    role: str
    """The role in the declaration."""
    checked_as: Role | None
    """The supply chain role that was checked; `None` if authorizations do not cover `role`."""
    result: CheckedEntry | None
    """The result of the check; `None` for a seller or a buyer, because authorizations do not cover these
    roles.
    """


@dataclass(frozen=True, slots=True, kw_only=True)
class Screening:
    """The known facts about a declaration's firms, cargo and vehicles. They never change its score."""

    flagged: bool
    """Whether `findings`, `lookouts` or `withheld` has an entry."""
    findings: tuple[MatchedFinding, ...]
    """Up to five recent serious findings: those with the same HS subheading first, then the newest."""
    total_findings: int
    """Number of such findings, including those beyond five."""
    related: tuple[MatchedFinding, ...]
    """Up to five findings that match only through a carrier, a courier, a declarant, a forwarder, a
    vessel, a seal, a firm's name, or a transport document without an equal issuer. They do not flag the
    declaration.
    """
    total_related: int
    """Number of such findings, including those beyond five."""
    lookouts: tuple[Lookout, ...]
    """The member's lookouts on the firms, containers, plates and vessels."""
    withheld: tuple[str, ...]
    """The roles of the traders whose benefits the member withholds."""
    operators: tuple[DeclaredOperator, ...] | None = None
    """The operators' eligibility. `None` with an optional screening, or if the declaration's errors prevent
    the check.
    """
    findings_not_permitted: tuple[str, ...] = ()
    """The partners whose findings flag nothing, because no agreement permits this use."""
    findings_incomplete: tuple[str, ...] = ()
    """The members of which the node lacks some recent findings. A flag might be missing."""


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckedDeclaration:
    """The result for one declaration. A refused declaration has `faults` instead of `operators`."""

    reference: str | None
    """The declaration's reference; `None` if the reference is invalid."""
    effective: datetime | None
    """The time at which the declaration was accepted. The results apply to that time."""
    operators: tuple[DeclaredOperator, ...]
    faults: tuple[Fault, ...] = ()
    invalid_values: tuple[Fault, ...] = ()
    """The invalid values that did not prevent the check."""
    screening: Screening | None = None
    """Present with `findings=True`, even if the declaration is refused."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RegisterRow(AuthorizationRow):
    """An authorization with its eligibility at the node's member."""

    eligible: bool
    reason: str
    arrangements: tuple[ArrangementResult, ...]
    watched: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class RegisterPage(AsOf):
    """A page of the register."""

    authorizations: tuple[RegisterRow, ...]
    total: int
    """Matching authorizations in all pages."""
    next: str | None
    indexing: bool
    """Whether names are missing because the node is still indexing them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PastLoss:
    """A past period in which an authorization retroactively lost its validity or benefits."""

    cause: str
    """`status` if the authorization lost its validity for this period, or `eligibility` if it lost its
    benefits.
    """
    start: datetime = field(metadata={"json": "from_ms"})
    end: datetime = field(metadata={"json": "until_ms"})
    """The end of the period (exclusive)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StatusChange:
    """A change by which an authorization lost or gained validity or benefits."""

    authorization: AuthorizationRow
    lost: bool
    """Whether the change is a loss, and not a gain."""
    changed: datetime
    watched: bool
    cause: str | None = None
    """The kind of loss or gain.

    `status` means that the present validity changed, `eligibility` that the benefits changed, and
    `scheduled` that the future validity changed. `backdated` means a loss in the past: see `past_losses`.
    """
    backdated: datetime | None = None
    """For a backdated loss of validity: the time at which it took effect. The ledger recorded the loss
    later, at the time `changed`.
    """
    past_losses: tuple[PastLoss, ...] = ()
    """Past periods in which the authorization retroactively lost its validity or benefits, except the
    period that starts at `backdated`.
    """
    valid_instead: AuthorizationRow | None = None
    """After a loss: another authorization of the operator that is valid now, such as a renewal."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StatusChanges(Answer):
    """The changes that the account has not dismissed."""

    changes: tuple[StatusChange, ...]
    """The changes: those of watched operators first, then the newest."""
    total: int
    """Number of changes, including those beyond the limit."""
    watched: int
    """Number of changes that concern watched operators."""
    indexing: bool = False
    """Whether names are missing because the node is still indexing them."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordHit:
    """A private record that matches a search."""

    type: str
    member: str
    id: str
    reference: str | None
    withdrawn: WithdrawalReason | None = None
    """Reason for the record's withdrawal. Its findings then no longer hold."""
    state: CopyState | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class SearchResult:
    """The results of a search."""

    operators: tuple[OperatorHit, ...]
    similar: tuple[OperatorHit, ...] = ()
    """Authorizations whose name only resembles the text."""
    flaw: Flaw | None
    """Present if no operator matches, and the text seems to be a mistyped identifier."""
    records: tuple[RecordHit, ...]
    transactions: tuple[str, ...]
    blocks: tuple[int, ...]
    documents: tuple[str, ...]
    more: bool
    """Whether there are more matches than the result lists."""
    indexing: bool
    """Whether matches might be missing because the node is still building an index."""
