"""Enumerations and response types for Authorized Economic Operators.

The values of each enumeration are in the order of their numeric codes on the ledger.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import date, datetime
from enum import StrEnum

from precinto.types import Answer


class Scheme(StrEnum):
    """A kind of identifier, such as a country's tax number."""

    EORI = "eori"
    TIN = "tin"
    AEO = "aeo"
    DUNS = "duns"
    AR_CUIT = "ar-cuit"
    BO_NIT = "bo-nit"
    BR_CNPJ = "br-cnpj"
    CL_RUT = "cl-rut"
    CO_NIT = "co-nit"
    CR_CEDULA = "cr-cedula"
    EC_RUC = "ec-ruc"
    GT_NIT = "gt-nit"
    MX_RFC = "mx-rfc"
    PE_RUC = "pe-ruc"
    PY_RUC = "py-ruc"
    US_MID = "us-mid"
    UY_RUT = "uy-rut"


class AeoType(StrEnum):
    """The type of an authorization. An operator may hold both types."""

    AEOC = "AEOC"
    """Customs simplifications."""
    AEOS = "AEOS"
    """Security and safety."""


class Role(StrEnum):
    """An operator's role in the supply chain."""

    MANUFACTURER = "manufacturer"
    IMPORTER = "importer"
    EXPORTER = "exporter"
    BROKER = "broker"
    FORWARDER = "forwarder"
    CONSOLIDATOR = "consolidator"
    CARRIER = "carrier"
    RAIL_OPERATOR = "rail-operator"
    PARCEL_OPERATOR = "parcel-operator"
    WAREHOUSE_KEEPER = "warehouse-keeper"
    PORT_OPERATOR = "port-operator"
    AIRPORT_OPERATOR = "airport-operator"
    TERMINAL_OPERATOR = "terminal-operator"
    BONDED_PREMISES = "bonded-premises"
    INDUSTRIAL_PARK = "industrial-park"


class AeoStatus(StrEnum):
    """The recorded status of an authorization. Expiry is not recorded: see `Standing`."""

    VALID = "valid"
    SUSPENDED = "suspended"
    REVOKED = "revoked"
    WITHDRAWN = "withdrawn"
    ANNULLED = "annulled"


class Standing(StrEnum):
    """The status of an authorization at a specific time."""

    NOT_YET_VALID = "not-yet-valid"
    VALID = "valid"
    """In force."""
    SUSPENDED = "suspended"
    EXPIRED = "expired"
    REVOKED = "revoked"
    WITHDRAWN = "withdrawn"
    ANNULLED = "annulled"
    ISSUER_LEFT = "issuer-left"
    """Not in force, because the issuer was removed from the network."""
    ISSUER_UNPROVEN = "issuer-unproven"
    """The proof does not show that the issuer is still a member. Only offline verification returns this."""


class Action(StrEnum):
    """The kind of change to an authorization."""

    CERTIFY = "certify"
    AMEND = "amend"
    SUSPEND = "suspend"
    REINSTATE = "reinstate"
    REVOKE = "revoke"
    WITHDRAW = "withdraw"
    ANNUL = "annul"


class ReasonClass(StrEnum):
    """The reason for a status change, as a class that partners can act on."""

    HOLDER_REQUEST = "holder-request"
    CRITERIA = "criteria"
    INFRINGEMENT = "infringement"
    CRIMINAL_PROCEDURE = "criminal-procedure"
    SOLVENCY = "solvency"
    SECURITY = "security"
    EXAMINATION = "examination"
    RESTRUCTURING = "restructuring"
    CORRECTION = "correction"
    FALSE_INFORMATION = "false-information"


class AliasMode(StrEnum):
    """The method by which two administrations identify the same operator."""

    RECEIVER = "receiver"
    """The receiving member maps the identifier. The alias applies only to that member's lookups."""
    SENDER = "sender"
    """The granting member translates its identifier into the partner's."""
    ADOPTED = "adopted"
    """The granting member adopted an identifier that a partner assigned."""
    COMMON = "common"
    """Both members use a common identifier (DUNS, TIN)."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Identifier:
    """An identifier that is public under the member's law."""

    scheme: str
    value: str
    """The normalized identifier."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Authorization:
    """The public part of an authorization."""

    operator: str
    """The operator's lookup tag."""
    member: str
    """The member that granted the authorization."""
    number: str
    """The authorization number, which the member never reuses."""
    types: tuple[AeoType, ...]
    roles: tuple[Role, ...]
    valid_from: date
    valid_until: date | None
    """Last day (UTC) of validity; `None` if the authorization is valid until it is ended."""
    consent: bool
    """Whether the holder consents to benefits abroad."""
    status: AeoStatus
    identifier: Identifier | None
    """The operator's identifier, if it is public under the member's law."""
    record: str | None
    """Commitment of the private record with the operator's details, if there is one."""
    recorded: datetime
    """Ledger time of the authorization's last transition."""


@dataclass(frozen=True, slots=True, kw_only=True)
class StandingAuthorization(Authorization):
    """An authorization with its status at the effective time."""

    standing: Standing
    in_force: bool
    """Whether `standing` is `valid`."""
    since: datetime
    """The time at which this `standing` began."""
    terms_since: datetime
    """The time at which these terms took effect."""
    issuer_left: datetime | None = None
    """The time at which the issuer was removed from the network."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ChangedTerm:
    """A term before and after an amendment. Lists are joined by `+`, and an absent value is empty."""

    term: str
    before: str = field(metadata={"json": "from"})
    after: str = field(metadata={"json": "to"})


@dataclass(frozen=True, slots=True, kw_only=True)
class AuthorizationVersion:
    """The grant of an authorization, or one change."""

    version: int
    action: Action
    effective: datetime
    phase: str
    """`applied`, `scheduled`, `replaced` or `cancellation`."""
    changes: tuple[ChangedTerm, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class AsOf(Answer):
    """A query result that applies at the time `effective`, according to the data recorded up to `known`."""

    effective: datetime
    """The effective time of the query."""
    known: datetime
    """The recorded time of the query. Data that was recorded later is ignored."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Via:
    """An alias through which an identifier resolved to an operator."""

    member: str
    mode: AliasMode


@dataclass(frozen=True, slots=True, kw_only=True)
class FoundOperator:
    """An operator and its authorizations."""

    operator: str
    """The operator's lookup tag."""
    via: tuple[Via, ...]
    """The aliases that led to the operator; empty if the identifier is the operator's own."""
    authorizations: tuple[StandingAuthorization, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class Found(AsOf):
    """The operators that an identifier resolves to, directly and through aliases."""

    scheme: str
    identifier: str
    """The normalized identifier."""
    tag: str
    """Lookup tag of the identifier."""
    operators: tuple[FoundOperator, ...]
    """The matching operators. If empty, the identifier belongs to no operator at this height."""

    @property
    def authorizations(self) -> list[StandingAuthorization]:
        """The authorizations of all matching operators."""
        return [it for operator in self.operators for it in operator.authorizations]


@dataclass(frozen=True, slots=True, kw_only=True)
class Page(AsOf):
    """A page of a list."""

    authorizations: tuple[StandingAuthorization, ...]
    next: str | None
    """Cursor of the next page; absent on the last."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Person:
    """The person who performed an action, as recorded on the ledger."""

    key_id: str
    pseudonym: str | None
    """Pseudonym of the officer for whom a node signed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Transition:
    """A change to an authorization, as its member asserted it."""

    action: Action
    effective: datetime
    """The time at which the change takes effect."""
    reason: ReasonClass | None = field(metadata={"json": "class"})
    """The reason for the change; `None` for `certify` and `amend`."""
    reference: str
    """The member's own reference of its decision."""
    proposed_by: Person | None
    """The proposer, if the change needed four-eyes approval."""
    by: Person
    """The person who made or approved the change."""
    authorization: Authorization
    """The authorization as recorded with this transition."""


@dataclass(frozen=True, slots=True, kw_only=True)
class HistoryEntry(Transition):
    """A transition, and when and where it was recorded."""

    index: int
    """Position in the authorization's history, from 0."""
    recorded: datetime
    """Ledger time."""
    recorded_height: int
    """Height of the block that recorded the transition."""
    member: str
    transaction: str


@dataclass(frozen=True, slots=True, kw_only=True)
class Benefit(AsOf):
    """Whether an operator is eligible for a benefit (the benefit is `due`), and the reason."""

    due: bool
    reason: str
    """`due`, or the reason for the refusal, such as `suspended`, `withheld` or `role-not-recognized`."""
    explanation: str
    """The reason as a sentence."""
    since: datetime | None
    """The time since which this result has applied, if known."""
    authorization: StandingAuthorization | None
    """The deciding authorization, if any."""
    issuer_left: datetime | None = None
    """The time at which the issuer was removed from the network."""
    party_left: datetime | None = None
    """The time at which the member that would grant the benefit was removed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class PendingAction:
    """A revocation or annulment that waits for a second person of its member."""

    operator: str
    member: str
    number: str
    action: Action
    effective: datetime | None
    """Effective time of the action; `None` means the time of approval."""
    reason: ReasonClass = field(metadata={"json": "class"})
    reference: str
    proposed_by: Person
    """The proposer, who may decline the action but not approve it."""
    proposal: str
    """Id of the proposing transaction, which identifies the action in a `Decision`."""
    proposed: datetime
    expires: datetime
    """Last ledger time at which the action can be approved."""
    expired: bool
    """Whether `expires` has passed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Period:
    """A period in which an alias was in force. The end is exclusive."""

    start: datetime = field(metadata={"json": "from_ms"})
    end: datetime | None = field(metadata={"json": "until_ms"})
    mode: AliasMode


@dataclass(frozen=True, slots=True, kw_only=True)
class Alias:
    """A declaration that an additional identifier refers to an operator."""

    alias: str
    """Lookup tag of the alias."""
    operator: str
    member: str
    mode: AliasMode
    """The mode of the latest declaration."""
    identifier: Identifier | None
    periods: tuple[Period, ...]
    """The periods in force, in ledger time, oldest first."""
    in_force: bool


@dataclass(frozen=True, slots=True, kw_only=True)
class PairActivation:
    """The day from which an arrangement applies between two of its parties."""

    a: str
    b: str
    start: date = field(metadata={"json": "from"})


@dataclass(frozen=True, slots=True, kw_only=True)
class MraTerms:
    """The terms of a mutual recognition arrangement."""

    id: str
    """1 to 32 lower-case letters, digits and hyphens."""
    parties: tuple[str, ...]
    types: tuple[AeoType, ...]
    """Types that are recognized."""
    roles: tuple[Role, ...]
    """Roles that get benefits."""
    needs_consent: bool
    valid_from: date
    valid_until: date | None = None
    activations: tuple[PairActivation, ...] = ()
    """Pairs of parties that start later than the arrangement itself."""
    text: str | None = None
    """SHA-256 of the legal text."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Acceptance:
    """A party's acceptance."""

    member: str
    accepted: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class Departure:
    """A party's departure from an arrangement."""

    member: str
    effective: datetime
    recorded: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class FormerParty:
    """A party that was removed from the network."""

    member: str
    removed: datetime


@dataclass(frozen=True, slots=True, kw_only=True)
class Mra(MraTerms):
    """A mutual recognition arrangement with its acceptances and departures."""

    proposed_by: str
    """The member that proposed the arrangement, and thereby accepted it."""
    acceptances: tuple[Acceptance, ...]
    departures: tuple[Departure, ...]
    former_parties: tuple[FormerParty, ...] = ()
