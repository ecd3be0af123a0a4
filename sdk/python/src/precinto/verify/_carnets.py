"""The movements of goods under an ATA carnet, and the exits that its entries lack."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import datetime

from precinto.documents import ItemQuantity, MissingExit, Movement
from precinto.verify.reader import MAX_U32, ProofError, Reader
from precinto.verify.records import LogEntry

_KINDS = ("export", "import", "re-export", "re-import")
_VOUCHER, _LATE, _CANCELLED = range(3)
_FIELDS_WITH_EXIT = 4


def read_movements(
    log: Sequence[LogEntry], notes: Sequence[LogEntry], exit_notes: Sequence[LogEntry], known: datetime
) -> tuple[Movement, ...]:
    """Returns a carnet's movements from its three record logs, as they were recorded by `known`.

    Raises:
        ProofError: an entry is malformed, or a note refers to an unknown movement.

    """
    movements: dict[int, Movement] = {}
    for number, (reader, time) in enumerate(_readers(log, known), 1):
        movements[number] = _read_movement(reader, number, time)

    def read_number(reader: Reader) -> int:
        if (number := reader.number()) not in movements:
            raise ProofError("a note names no movement")
        return number

    for reader, time in _readers(notes, known):
        kind = reader.variant(2, 1, 1)
        number = read_number(reader)
        if kind == _VOUCHER:
            movements[number] = replace(movements[number], voucher=reader.number(MAX_U32))
        elif kind == _LATE:
            movements[number] = replace(movements[number], late=True)
        else:
            movements[number] = replace(movements[number], cancelled=time)

    missing: dict[tuple[int, str], Counter[int]] = {}
    for reader, _ in _readers(exit_notes, known):
        has_exit = reader.array(3, _FIELDS_WITH_EXIT) == _FIELDS_WITH_EXIT
        pieces = missing.setdefault((read_number(reader), reader.text()), Counter())
        for it in reader.items(_read_quantity):
            pieces[it.item] += -it.pieces if has_exit else it.pieces
        reader.skip(int(has_exit))
    for (number, member), pieces in missing.items():
        entry = movements[number]
        goods = tuple(ItemQuantity(item=item, pieces=count) for item, count in pieces.items() if count > 0)
        if goods and not entry.cancelled:
            exits = (*entry.missing_exits, MissingExit(member=member, goods=goods))
            movements[number] = replace(entry, missing_exits=exits)
    return tuple(movements.values())


def _readers(log: Sequence[LogEntry], known: datetime) -> Iterator[tuple[Reader, datetime]]:
    """Yields a reader and the time of each known entry. The caller must read each entry to its end."""
    for entry in log:
        if entry.time <= known:
            reader = Reader(entry.payload, "log of a carnet")
            yield reader, entry.time
            reader.end()


def _read_movement(reader: Reader, number: int, time: datetime) -> Movement:
    reader.array(2)
    member = reader.text()
    reader.array(4)
    reader.hash()  # the carnet's digest
    return Movement(
        number=number,
        member=member,
        movement=_KINDS[reader.number(len(_KINDS) - 1)],
        day=reader.day(),
        goods=reader.items(_read_quantity),
        voucher=None,
        late=False,
        recorded=time,
        cancelled=None,
    )


def _read_quantity(reader: Reader) -> ItemQuantity:
    reader.array(2)
    return ItemQuantity(item=reader.number(MAX_U32), pieces=reader.number(MAX_U32))
