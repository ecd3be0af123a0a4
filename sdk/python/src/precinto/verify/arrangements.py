"""Decoding of mutual recognition arrangements and aliases from the state of the contract `aeo`."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from precinto.aeo_types import (
    Acceptance,
    AeoType,
    Alias,
    AliasMode,
    Departure,
    Identifier,
    Mra,
    PairActivation,
    Period,
    Role,
)
from precinto.verify.reader import ProofError, Reader, read_all
from precinto.verify.records import Record

T = TypeVar("T")


def read_arrangement(record: Record) -> Mra:
    """Decodes the state entry of an arrangement."""
    return _read_plain_value(record, "arrangement", _array_of(5, _read_arrangement))


def read_alias(record: Record) -> Alias:
    """Decodes the state entry of an alias."""
    return _read_plain_value(record, "alias", _array_of(6, _read_alias))


def _read_plain_value(record: Record, description: str, read: Callable[[Reader], T]) -> T:
    if not isinstance(record.value, bytes):
        raise ProofError(f"an {description} is not a plain value")
    return read_all(record.value, description, read)


def _array_of(count: int, read: Callable[[Reader], T]) -> Callable[[Reader], T]:
    """Returns a decoder that expects an array of `count` fields, and reads the fields with `read`."""

    def read_array(reader: Reader) -> T:
        reader.array(count)
        return read(reader)

    return read_array


def _read_arrangement(reader: Reader) -> Mra:
    name = reader.text()
    # The terms are a nested array of 7 fields. An optional eighth field is the digest of the legal text.
    term_field_count = reader.array(7, 8)
    return Mra(
        id=name,
        parties=reader.items(Reader.text),
        types=reader.items(lambda it: it.choice(AeoType)),
        roles=reader.items(lambda it: it.choice(Role)),
        needs_consent=reader.truth(),
        valid_from=reader.day(),
        valid_until=reader.optional(Reader.day),
        activations=reader.items(
            _array_of(3, lambda it: PairActivation(a=it.text(), b=it.text(), start=it.day()))
        ),
        text=reader.trailing(8, term_field_count, lambda it: it.hash().hex()),
        proposed_by=reader.text(),
        acceptances=reader.items(_array_of(2, lambda it: Acceptance(member=it.text(), accepted=it.time()))),
        departures=reader.items(
            _array_of(3, lambda it: Departure(member=it.text(), effective=it.time(), recorded=it.time()))
        ),
    )


def _read_alias(reader: Reader) -> Alias:
    return Alias(
        alias=reader.hash().hex(),
        operator=reader.hash().hex(),
        member=reader.text(),
        mode=reader.choice(AliasMode),
        identifier=reader.optional(_array_of(2, lambda it: Identifier(scheme=it.text(), value=it.text()))),
        periods=(periods := reader.items(_array_of(3, _read_period))),
        in_force=any(it.end is None for it in periods),
    )


def _read_period(reader: Reader) -> Period:
    return Period(start=reader.time(), end=reader.optional(Reader.time), mode=reader.choice(AliasMode))
