"""Decodes the parties' decisions to withhold an operator's benefits at their own borders.

The contract `aeo` stores one party's decisions under the key (`h`, operator's lookup tag, party,
`withheld`). Here a `Record` is an entry of the ledger's state, not a private record.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import datetime
from itertools import pairwise

from precinto.aeo_types import ReasonClass
from precinto.verify.authorizations import _read_person
from precinto.verify.reader import ProofError, Reader
from precinto.verify.records import LogEntry, Record

_AUTOMATIC_PREFIX = "not-published/from/"
"""The reference prefix of automatic decisions.

When a party withholds an operator's benefits, the withholding is automatically extended to the operators
that are linked to that operator. Lifting the original withholding also lifts those extensions.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Withholding:
    """A party's decision on one operator's benefits. It does not change the status of any authorization."""

    operator: str
    """The operator's lookup tag."""
    party: str
    action: str
    """`withhold` or `lift`."""
    effective: datetime
    recorded: datetime
    reason: ReasonClass = field(metadata={"json": "class"})
    reference: str
    result: str | None
    """Id of the party's control result on which the decision rests."""


def has_exemption(log: Iterable[Withholding]) -> bool:
    """Whether a supervisor lifted an automatic extension separately from the original withholding.

    `log` has one party's decisions on one operator.
    """
    # Look for an automatic withholding that is directly followed by a manual decision to lift it.
    decisions = ((it.action, it.reference.startswith(_AUTOMATIC_PREFIX)) for it in log)
    return (("withhold", True), ("lift", False)) in pairwise(decisions)


def is_withholding(record: Record) -> bool:
    """Whether a record of the contract `aeo` holds a party's decisions on an operator."""
    return record.key[:1] == (b"h",) and record.key[3:] == (b"withheld",)


def is_joined_mark(record: Record) -> bool:
    """Whether a record of the contract `aeo` is a `joined` marker.

    The marker means that an alias links the operator to another operator whose benefits are withheld.
    """
    return record.key[:1] == (b"h",) and record.key[3:] == (b"joined",)


def read_withholdings(record: Record) -> tuple[Withholding, ...]:
    """Decodes a party's decisions on an operator, oldest first."""
    decisions = () if isinstance(record.value, bytes) else tuple(map(_read_entry, record.value))
    if {(bytes.fromhex(it.operator), it.party.encode()) for it in decisions} != {record.key[1:3]}:
        raise ProofError("a log of withholdings does not hold the decisions that its key names")
    return decisions


def _read_entry(entry: LogEntry) -> Withholding:
    reader = Reader(entry.payload, "withholding")
    reader.array(8)
    withholding = Withholding(
        operator=reader.hash().hex(),
        party=reader.text(),
        action="withhold" if reader.truth() else "lift",
        effective=reader.time(),
        reason=reader.choice(ReasonClass),
        reference=reader.text(),
        result=reader.optional(lambda it: it.binary(16).hex()),
        recorded=entry.time,
    )
    _read_person(reader)
    reader.end()
    return withholding
