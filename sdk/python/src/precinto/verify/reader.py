"""Strict parsing of deterministic CBOR from untrusted sources.

The caller specifies each expected item, so input cannot nest deeper than the caller's own structures. An
item that is not deterministically encoded is refused as soon as it is read.
"""

from __future__ import annotations

from collections.abc import Callable
from datetime import UTC, date, datetime
from enum import Enum
from typing import Any, TypeVar

from precinto.decode import from_ms, to_ms

Scalar = str | int | bool | None | list[Any] | dict[str, Any]
"""A JSON value without nested values. A list or an object must be empty."""

T = TypeVar("T")
E = TypeVar("E", bound=Enum)

MAX_U16 = 2**16 - 1
MAX_U32 = 2**32 - 1
MAX_U64 = 2**64 - 1
MAX_INTEGER = 2**53 - 1
"""The largest integer that every JSON implementation reads exactly."""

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
_ONE_BYTE_ARGUMENT = 24
_EIGHT_BYTE_ARGUMENT = 27
"""Values of an initial byte's low five bits, which mean that an argument of that size follows."""
_FALSE = b"\xf4"
_TRUE = b"\xf5"
_NULL = b"\xf6"


class ProofError(Exception):
    """A refused file: it is damaged, forged, or not of the expected kind."""


class OtherChannelError(ProofError):
    """The file belongs to a different channel than the trusted one. The file might be genuine."""


def moment(milliseconds: int) -> datetime:
    """Converts Unix time in milliseconds to a `datetime`, capped at the end of the year 9999."""
    return from_ms(min(milliseconds, _LAST_MS))


class Reader:
    """Reads CBOR item by item, and raises `ProofError` for any item that the caller does not expect."""

    def __init__(self, data: bytes, what: str) -> None:
        """Creates a reader of `data`. `what` names the data in error messages."""
        self._data = data
        self._description = what
        self._offset = 0

    def number(self, most: int = MAX_U64) -> int:
        """Reads an unsigned integer. `most` is the largest value allowed."""
        return self._argument(_UNSIGNED, most)

    def binary(self, length: int | None = None) -> bytes:
        """Reads a byte string, which must have `length` bytes if that is specified."""
        raw = self._take(self._argument(_BYTES))
        if length not in (None, len(raw)):
            raise self._error(f"{len(raw)} bytes instead of {length}")
        return raw

    def hash(self) -> bytes:
        """Reads a byte string of 32 bytes."""
        return self.binary(_HASH_BYTES)

    def text(self, least: int = 0, most: int = MAX_U64) -> str:
        """Reads a text string of `least` to `most` bytes."""
        raw = self._take(self._argument(_TEXT))
        if not least <= len(raw) <= most:
            raise self._error(f"invalid text length: {len(raw)} bytes")
        try:
            return raw.decode()
        except UnicodeDecodeError as error:
            raise self._error("text is not valid UTF-8") from error

    def truth(self) -> bool:
        """Reads a boolean."""
        raw = self._take(1)
        if raw not in (_FALSE, _TRUE):
            raise self._error("expected a boolean")
        return raw == _TRUE

    def scalar(self) -> Scalar:
        """Reads a string, an integer of at most 2^53 - 1, a boolean, null, or an empty array or map."""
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
        """Reads a Unix time in milliseconds."""
        return moment(self.number())

    def day(self) -> date:
        """Reads a date, encoded as days since 1970-01-01."""
        return moment(self.number(MAX_U32) * _DAY_MS).date()

    def array(self, least: int, most: int | None = None) -> int:
        """Reads an array's header, and returns its length.

        The length must be between `least` and `most`, or exactly `least` if `most` is omitted.
        """
        length = self._argument(_ARRAY)
        if not least <= length <= (most or least):
            raise self._error(f"invalid array length: {length} items")
        return length

    def items(self, read: Callable[[Reader], T]) -> tuple[T, ...]:
        """Reads an array of any length, with `read` for each item."""
        return tuple(read(self) for _ in range(self._argument(_ARRAY)))

    def optional(self, read: Callable[[Reader], T]) -> T | None:
        """Reads an item with `read`, or returns `None` for null."""
        if not self._data.startswith(_NULL, self._offset):
            return read(self)
        self._offset += 1
        return None

    def choice(self, kind: type[E]) -> E:
        """Reads an enumeration value by its number. `kind` must list its values in the ledger's order."""
        values = tuple(kind)
        return values[self.number(len(values) - 1)]

    def trailing(self, place: int, fields: int, read: Callable[[Reader], T]) -> T | None:
        """Reads the optional field at position `place` (from 1) of an array of length `fields`.

        An absent field is encoded as null, or is omitted if no field follows it.
        """
        if place > fields:
            return None
        return read(self) if place == fields else self.optional(read)

    def variant(self, *fields: int) -> int:
        """Reads the header of a variant, encoded as `[index, [field, ...]]`, and returns the index.

        `fields` lists how many fields each variant has. The caller then reads those fields.
        """
        self.array(2)
        number = self.number(len(fields) - 1)
        self.array(fields[number])
        return number

    def constant(self, expected: bytes) -> None:
        """Reads bytes that must equal `expected`."""
        if self._take(len(expected)) != expected:
            raise self._error(f"expected {expected.hex()}")

    def skip(self, items: int) -> None:
        """Skips this number of items, including their content."""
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
        """Reads an item, and returns it with its encoded bytes."""
        start = self._offset
        return read(self), self._data[start : self._offset]

    def end(self) -> None:
        """Raises `ProofError` if any bytes remain."""
        if self._offset != len(self._data):
            raise self._error("unexpected trailing bytes")

    def _argument(self, kind: int, maximum: int = MAX_U64) -> int:
        """Reads the header of an item of this major type, and returns its argument: a value or a length."""
        initial_byte = self._peek()
        if initial_byte >> 5 != kind:
            raise self._error(f"{_KINDS[initial_byte >> 5]} instead of {_KINDS[kind]}")
        self._offset += 1
        additional_info = initial_byte & 0x1F
        if additional_info < _ONE_BYTE_ARGUMENT:
            return self._at_most(additional_info, maximum)
        if additional_info > _EIGHT_BYTE_ARGUMENT:
            raise self._error("indefinite lengths are not allowed")
        size = 1 << (additional_info - _ONE_BYTE_ARGUMENT)
        argument = int.from_bytes(self._take(size), "big")
        # An argument has a shorter encoding if it fits into half of these bytes, or into the initial byte.
        if argument < (_ONE_BYTE_ARGUMENT if size == 1 else 1 << (4 * size)):
            raise self._error("number or length is not in its shortest encoding")
        return self._at_most(argument, maximum)

    def _at_most(self, argument: int, maximum: int) -> int:
        if argument > maximum:
            raise self._error(f"{argument} exceeds the maximum of {maximum}")
        return argument

    def _peek(self) -> int:
        if self._offset >= len(self._data):
            raise self._error("unexpected end of data")
        return self._data[self._offset]

    def _take(self, length: int) -> bytes:
        chunk = self._data[self._offset : self._offset + length]
        if len(chunk) != length:
            raise self._error("unexpected end of data")
        self._offset += length
        return chunk

    def _error(self, reason: str) -> ProofError:
        return ProofError(f"{self._description}: {reason}, near byte {self._offset}")


def read_all(data: bytes, what: str, read: Callable[[Reader], T]) -> T:
    """Reads the single item that `data` holds. `what` names the data in error messages."""
    reader = Reader(data, what)
    value = read(reader)
    reader.end()
    return value
