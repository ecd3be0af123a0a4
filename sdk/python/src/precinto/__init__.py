"""Python SDK for Precinto, a permissioned ledger for customs administrations.

A `Client` connects to one node of your administration, as one of its accounts. Query results come from that
node's state and include its ledger time. The node signs officers' commands (`Client.aeo`), stores the
administration's records (`Client.control_results`, `Client.reference_data`), and serves documents and
reference tables (`Client.documents`, `Client.tables`). An application with its own key signs statements
(`Signer`) and submits them. `Client.events` streams committed events, and `Client.feed` the current state.
A failed request raises `PrecintoError`, which has a code, a hint and retry advice.

`precinto.verify` verifies proof bundles offline, without a node.
"""

from precinto.aeo import Aeo
from precinto.aeo_forms import Amendment, BatchMode, Certification, Change, Decision, When
from precinto.aeo_types import (
    Action,
    AeoStatus,
    AeoType,
    Alias,
    AliasMode,
    Authorization,
    AuthorizationVersion,
    Benefit,
    Found,
    FoundOperator,
    HistoryEntry,
    Identifier,
    Mra,
    MraTerms,
    Page,
    PairActivation,
    PendingAction,
    ReasonClass,
    Role,
    Scheme,
    Standing,
    StandingAuthorization,
    Transition,
)
from precinto.client import Client
from precinto.documents import Document, DocumentKind, Documents, DocumentStanding
from precinto.errors import CutOffWarning, PrecintoError, Remedy, Retry
from precinto.events import Event
from precinto.feed import FeedPage
from precinto.governance import Governance
from precinto.records import (
    ControlResult,
    Fault,
    Filing,
    Finding,
    Outcome,
    Record,
    Records,
    ReferenceData,
    WithdrawalReason,
)
from precinto.register import Register
from precinto.register_types import (
    AuthorizationRow,
    CheckedDeclaration,
    CheckedEntry,
    CheckedList,
    CheckedRow,
    Match,
    PastLoss,
    RegisterPage,
    RegisterRow,
    SearchResult,
    StatusChange,
    StatusChanges,
)
from precinto.signer import Call, Signer, Statement, lookup_tag, read_secret
from precinto.tables import TableKind, TableReceivers, TableRows, Tables, TableVersion
from precinto.transport import Retries
from precinto.types import (
    Consistency,
    Contracts,
    CutOff,
    Evaluation,
    ItemResult,
    Members,
    NodeStatus,
    PendingSeal,
    Readiness,
    Status,
    Transaction,
)

__all__ = [
    "Action",
    "Aeo",
    "AeoStatus",
    "AeoType",
    "Alias",
    "AliasMode",
    "Amendment",
    "Authorization",
    "AuthorizationRow",
    "AuthorizationVersion",
    "BatchMode",
    "Benefit",
    "Call",
    "Certification",
    "Change",
    "CheckedDeclaration",
    "CheckedEntry",
    "CheckedList",
    "CheckedRow",
    "Client",
    "Consistency",
    "Contracts",
    "ControlResult",
    "CutOff",
    "CutOffWarning",
    "Decision",
    "Document",
    "DocumentKind",
    "DocumentStanding",
    "Documents",
    "Evaluation",
    "Event",
    "Fault",
    "FeedPage",
    "Filing",
    "Finding",
    "Found",
    "FoundOperator",
    "Governance",
    "HistoryEntry",
    "Identifier",
    "ItemResult",
    "Match",
    "Members",
    "Mra",
    "MraTerms",
    "NodeStatus",
    "Outcome",
    "Page",
    "PairActivation",
    "PastLoss",
    "PendingAction",
    "PendingSeal",
    "PrecintoError",
    "Readiness",
    "ReasonClass",
    "Record",
    "Records",
    "ReferenceData",
    "Register",
    "RegisterPage",
    "RegisterRow",
    "Remedy",
    "Retries",
    "Retry",
    "Role",
    "Scheme",
    "SearchResult",
    "Signer",
    "Standing",
    "StandingAuthorization",
    "Statement",
    "Status",
    "StatusChange",
    "StatusChanges",
    "TableKind",
    "TableReceivers",
    "TableRows",
    "TableVersion",
    "Tables",
    "Transaction",
    "Transition",
    "When",
    "WithdrawalReason",
    "lookup_tag",
    "read_secret",
]
