"""Notarized records: the ledger's entries for private records, such as control results."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime

from precinto.analytics.types import ModelStatus
from precinto.documents import DocumentKind
from precinto.records.types import (
    AnnotationState,
    Category,
    Finding,
    Licence,
    Modality,
    Nature,
    WithdrawalReason,
)
from precinto.tables import TableKind
from precinto.verify.commitments import Disclosure
from precinto.verify.reader import MAX_U32, ProofError, Reader, read_all
from precinto.verify.records import Record

Facts = Mapping[str, str | int | tuple[str, ...]]

_ID_BYTES = 16
_MIN_FIELDS = 9
_MAX_FIELDS = 11
_STORED_MODEL_STATUSES = (ModelStatus.CANDIDATE, ModelStatus.ACTIVE, ModelStatus.RETIRED)
"""The statuses by their numeric codes. No code means `approved`."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RecordVersion:
    """A version of a notarized record."""

    member: str
    """The member that owns the record."""
    id: str
    number: int
    """The version number, from 1. A higher number supersedes this version."""
    commitment: str
    """Commitment of the private document."""
    schema: str
    """Hash of the JSON Schema under which the owner claims that the record is valid."""
    tags: tuple[str, ...]
    """Lookup tags."""
    facts: Facts
    """The public facts; empty if the trust file does not name the contract."""
    endorsed_by: tuple[str, ...]
    """The other members that endorsed this version."""
    recorded: datetime
    withdrawn: str | None
    """The reason for the withdrawal; `None` if the record is not withdrawn."""
    approved_by: str | None
    """Pseudonym of the approver, if the version needed four-eyes approval."""


@dataclass(frozen=True, slots=True)
class Disclosed:
    """Disclosed fields of a private record, and the version that they belong to."""

    version: RecordVersion
    disclosure: Disclosure


def versions(record: Record, contract: str | None) -> Iterator[RecordVersion]:
    """Yields the record versions that are stored under a state key, and skips other values.

    The parameter `record` is that key's entry in the ledger's state, not a private record.
    """
    value = record.value
    for payload in (value,) if isinstance(value, bytes) else (it.payload for it in value):
        try:
            yield read_all(payload, "version", lambda it: _read_version(it, contract))
        except ProofError:
            continue


def _read_version(reader: Reader, contract: str | None) -> RecordVersion:
    field_count = reader.array(_MIN_FIELDS, _MAX_FIELDS)
    version = RecordVersion(
        member=reader.text(),
        id=reader.binary(_ID_BYTES).hex(),
        number=reader.number(MAX_U32),
        commitment=reader.hash().hex(),
        schema=reader.hash().hex(),
        tags=reader.items(lambda it: it.hash().hex()),
        facts=FACTS.get(contract or "", _no_facts)(reader),
        endorsed_by=reader.items(Reader.text),
        recorded=reader.time(),
        withdrawn=reader.trailing(10, field_count, lambda it: it.choice(WithdrawalReason)),
        approved_by=reader.trailing(11, field_count, lambda it: it.binary(_ID_BYTES).hex()),
    )
    # The ledger stores a model's approval as a new version whose status is still `candidate`. So a
    # candidate version after the first is an approval, unless it is a withdrawal.
    is_candidate = version.facts.get("status") is ModelStatus.CANDIDATE
    if is_candidate and version.number > 1 and version.withdrawn is None:
        return replace(version, facts={"status": ModelStatus.APPROVED})
    return version


def _control_facts(reader: Reader) -> Facts:
    reader.array(4)
    # The month is stored as the number of months since January of the year 0.
    year, month = divmod(reader.number(MAX_U32), 12)
    return {
        "month": f"{year:04}-{month + 1:02}",
        "finding": reader.choice(Finding),
        "chapter": reader.number(),
        "categories": _categories(reader),
    }


def _reference_facts(reader: Reader) -> Facts:
    reader.array(6)
    return {
        "modality": reader.choice(Modality),
        "nature": reader.choice(Nature),
        "images": reader.number(),
        "categories": _categories(reader),
        "annotation": reader.choice(AnnotationState),
        "licence": reader.choice(Licence),
    }


def _operator_facts(reader: Reader) -> Facts:
    reader.array(1)
    return {"number": reader.text()}


def _document_facts(reader: Reader) -> Facts:
    reader.array(1)
    return {"kind": reader.choice(DocumentKind)}


def _table_facts(reader: Reader) -> Facts:
    reader.array(1)
    return {"kind": reader.choice(TableKind)}


def _model_facts(reader: Reader) -> Facts:
    reader.array(1)
    return {"status": _STORED_MODEL_STATUSES[reader.number(len(_STORED_MODEL_STATUSES) - 1)]}


def _no_facts(reader: Reader) -> Facts:
    reader.skip(1)
    return {}


FACTS: Mapping[str, Callable[[Reader], Facts]] = {
    "control-results": _control_facts,
    "reference-data": _reference_facts,
    "aeo-details": _operator_facts,
    "document-details": _document_facts,
    "table-details": _table_facts,
    "models": _model_facts,
}
"""The decoder of the public facts for each contract of notarized records."""


def _categories(reader: Reader) -> tuple[str, ...]:
    return reader.items(lambda it: it.choice(Category))
