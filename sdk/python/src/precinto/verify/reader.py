"""Strict reading of deterministic CBOR that anybody may have made.

The caller says what comes next. So input cannot nest deeper than the caller's own structures, and what
is not in its one encoding is refused where it stands.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, date, datetime
from enum import Enum
from typing import Any, TypeVar

from precinto.decode import from_ms, to_ms

Scalar = str | int | bool | None | list[Any] | dict[str, Any]
"""A value without parts: a list or an object is empty."""

T = TypeVar("T")
E = TypeVar("E", bound=Enum)

MAX_U16 = 2**16 - 1
MAX_U32 = 2**32 - 1
MAX_U64 = 2**64 - 1
MAX_INTEGER = 2**53 - 1
"""Every program reads integers exactly as far as this."""

_HASH_BYTES = 32
_DAY_MS = 86_400_000
_LAST_MS = to_ms(datetime.max.replace(tzinfo=UTC))
_UNSIGNED, _NEGATIVE, _BYTES, _TEXT, _ARRAY, _MAP = range(6)
_KINDS = (
    "a number",
    "a negative number",
    "a byte string",
    "a text string",
    "an array",
    "a map",
    "a tag",
    "a constant",
)
_ONE_BYTE_ARGUMENT, _EIGHT_BYTE_ARGUMENT = 24, 27
_FALSE, _TRUE, _NULL = b"\xf4", b"\xf5", b"\xf6"


class ProofError(Exception):
    """Why something is refused: it is damaged, forged, or another thing than it should be."""


class OtherChannelError(ProofError):
    """The file names another genesis than the trusted one. The file may be genuine."""


def moment(milliseconds: int) -> datetime:
    """A time of the ledger's; one after the year 9999 becomes the last moment that Python can tell."""
    return from_ms(min(milliseconds, _LAST_MS))


class Reader:
    """Reads CBOR item by item; whatever is not what the caller expects is a `ProofError`."""

    def __init__(self, data: bytes, what: str) -> None:
        """Reads `data`, which is called `what` when it is refused."""
        self._data = data
        self._what = what
        self._at = 0

    def number(self, most: int = MAX_U64) -> int:
        """An unsigned number."""
        return self._argument(_UNSIGNED, most)

    def binary(self, length: int | None = None) -> bytes:
        """A byte string, of this length if one is given."""
        found = self._take(self._argument(_BYTES))
        if length not in (None, len(found)):
            raise self._refused(f"{len(found)} bytes instead of {length}")
        return found

    def hash(self) -> bytes:
        """A byte string of 32 bytes."""
        return self.binary(_HASH_BYTES)

    def text(self, least: int = 0, most: int = MAX_U64) -> str:
        """A text, of so many bytes."""
        found = self._take(self._argument(_TEXT))
        if not least <= len(found) <= most:
            raise self._refused(f"invalid text length: {len(found)} bytes")
        try:
            return found.decode()
        except UnicodeDecodeError as error:
            raise self._refused("text is not valid UTF-8") from error

    def truth(self) -> bool:
        """A truth value."""
        found = self._take(1)
        if found not in (_FALSE, _TRUE):
            raise self._refused("expected a boolean")
        return found == _TRUE

    def scalar(self) -> Scalar:
        """A text, an integer of at most 2^53 - 1, a truth value, null, or an empty array or map."""
        kind = self._peek() >> 5
        if kind == _TEXT:
            return self.text()
        if kind == _UNSIGNED:
            return self.number(MAX_INTEGER)
        if kind == _NEGATIVE:
            return -1 - self._argument(kind, MAX_INTEGER - 1)
        if kind in (_ARRAY, _MAP):
            self._argument(kind, 0)
            return [] if kind == _ARRAY else {}
        return self.optional(Reader.truth)

    def time(self) -> datetime:
        """Milliseconds since 1970."""
        return moment(self.number())

    def day(self) -> date:
        """Days since 1970."""
        return moment(self.number(MAX_U32) * _DAY_MS).date()

    def array(self, least: int, most: int | None = None) -> int:
        """The beginning of an array of so many items, which the caller then reads; gives their number."""
        length = self._argument(_ARRAY)
        if not least <= length <= (most or least):
            raise self._refused(f"invalid array length: {length} items")
        return length

    def items(self, read: Callable[[Reader], T]) -> tuple[T, ...]:
        """An array of any number of items of one kind."""
        return tuple(read(self) for _ in range(self._argument(_ARRAY)))

    def optional(self, read: Callable[[Reader], T]) -> T | None:
        """An item, or null."""
        if not self._data.startswith(_NULL, self._at):
            return read(self)
        self._at += 1
        return None

    def choice(self, kind: type[E]) -> E:
        """A value of an enumeration, whose order is the ledger's."""
        values = tuple(kind)
        return values[self.number(len(values) - 1)]

    def trailing(self, place: int, fields: int, read: Callable[[Reader], T]) -> T | None:
        """The optional field at `place`, from 1, of so many: if absent, null or, at the end, left out."""
        if place > fields:
            return None
        return read(self) if place == fields else self.optional(read)

    def variant(self, *fields: int) -> int:
        """The number of a value `[number, [fields]]`, which has `fields[number]` fields; they come next."""
        self.array(2)
        number = self.number(len(fields) - 1)
        self.array(fields[number])
        return number

    def constant(self, expected: bytes) -> None:
        """Exactly these bytes."""
        if self._take(len(expected)) != expected:
            raise self._refused(f"expected {expected.hex()}")

    def skip(self, items: int) -> None:
        """Passes over items, whatever they hold."""
        while items:
            items -= 1
            kind = self._peek() >> 5
            if kind == _ARRAY:
                items += self._argument(kind)
            elif kind in (_BYTES, _TEXT):
                self._take(self._argument(kind))
            elif self._peek() in _FALSE + _TRUE + _NULL:
                self._take(1)
            else:
                self.number()

    def encoding(self, read: Callable[[Reader], T]) -> tuple[T, bytes]:
        """An item, and the bytes that it was read from."""
        start = self._at
        return read(self), self._data[start : self._at]

    def end(self) -> None:
        """Nothing follows."""
        if self._at != len(self._data):
            raise self._refused("unexpected trailing bytes")

    def _argument(self, kind: int, most: int = MAX_U64) -> int:
        """The argument of an item of this major type: its value, or how long it is."""
        first = self._peek()
        if first >> 5 != kind:
            raise self._refused(f"{_KINDS[first >> 5]} instead of {_KINDS[kind]}")
        self._at += 1
        short = first & 0x1F
        if short < _ONE_BYTE_ARGUMENT:
            return self._at_most(short, most)
        if short > _EIGHT_BYTE_ARGUMENT:
            raise self._refused("indefinite lengths are not allowed")
        size = 1 << (short - _ONE_BYTE_ARGUMENT)
        argument = int.from_bytes(self._take(size), "big")
        # What fits in half of the bytes, or in the first one, has a shorter form.
        if argument < (_ONE_BYTE_ARGUMENT if size == 1 else 1 << (4 * size)):
            raise self._refused("number or length is not in its shortest encoding")
        return self._at_most(argument, most)

    def _at_most(self, argument: int, most: int) -> int:
        if argument > most:
            raise self._refused(f"{argument} exceeds the maximum of {most}")
        return argument

    def _peek(self) -> int:
        if self._at >= len(self._data):
            raise self._refused("unexpected end of data")
        return self._data[self._at]

    def _take(self, length: int) -> bytes:
        taken = self._data[self._at : self._at + length]
        if len(taken) != length:
            raise self._refused("unexpected end of data")
        self._at += length
        return taken

    def _refused(self, reason: str) -> ProofError:
        return ProofError(f"{self._what}: {reason}, near byte {self._at}")


def read_all(data: bytes, what: str, read: Callable[[Reader], T]) -> T:
    """Reads the one item that `data` holds; it is called `what` when it is refused."""
    reader = Reader(data, what)
    value = read(reader)
    reader.end()
    return value
