"""Decodes the entries of the ledger's state."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from precinto.verify.reader import MAX_U32, Reader
from precinto.verify.state import PLAIN, Leaf, read_key, split_key


@dataclass(frozen=True, slots=True, kw_only=True)
class LogEntry:
    """An entry of a record log, and the transaction that appended it."""

    height: int
    index: int
    """Index of the transaction in its block."""
    time: datetime
    """Ledger time."""
    transaction: str
    member: str
    payload: bytes


@dataclass(frozen=True, slots=True)
class Record:
    """A state entry: its key's components, and a plain value or a record log (oldest entry first)."""

    key: tuple[bytes, ...]
    value: bytes | tuple[LogEntry, ...]


def read_record(reader: Reader) -> tuple[Record, Leaf]:
    """Reads a state entry, and computes its leaf in the state tree."""
    reader.array(2)
    key = read_key(reader)
    _, components = split_key(key)
    # There are two variants, a plain value and a record log, with one field each.
    if reader.variant(1, 1) == PLAIN:
        value = reader.binary()
        return Record(components, value), Leaf.of_value(key, value)
    entries = reader.items(lambda it: it.encoding(_read_entry))
    log = tuple(entry for entry, _ in entries)
    return Record(components, log), Leaf.of_record_log(key, [entry_bytes for _, entry_bytes in entries])


def _read_entry(reader: Reader) -> LogEntry:
    reader.array(6)
    return LogEntry(
        height=reader.number(),
        index=reader.number(MAX_U32),
        time=reader.time(),
        transaction=reader.hash().hex(),
        member=reader.text(),
        payload=reader.binary(),
    )
