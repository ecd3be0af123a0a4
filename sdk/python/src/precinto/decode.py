"""Converts between a node's JSON and the data classes of this package.

A field's type decides how the field is read. A `datetime` or a `timedelta` is read from milliseconds, in a
JSON field with the suffix `_ms`: `since` comes from `since_ms`. `bytes` are read from hex, a `date` from
`YYYY-MM-DD`, and a `PrecintoError` from a problem document.

Fields that this package does not know are ignored. An unknown value of an enumeration keeps its text, and
equals no member of the enumeration. Code must therefore test for the values that allow an action, not for
those that forbid it. Only this module creates such values: calling an enumeration still refuses them.
"""

from __future__ import annotations

import dataclasses
import types
import typing
from collections.abc import Callable, Mapping
from datetime import UTC, date, datetime, timedelta
from enum import StrEnum
from functools import cache
from typing import Any, TypeVar

from precinto.errors import PrecintoError, Remedy, Retry

T = TypeVar("T")
Reader = Callable[[Any], Any]

EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MILLISECOND = timedelta(milliseconds=1)
_UNKNOWN_OUTCOME_CODES = frozenset({"request-timeout", "outcome-unknown"})
"""Error codes which mean that the command might have taken effect despite the error."""


def from_ms(milliseconds: int) -> datetime:
    """Converts Unix time in milliseconds to a UTC `datetime`, exactly."""
    return EPOCH + milliseconds * _MILLISECOND


def to_ms(time: datetime) -> int:
    """Returns Unix time in milliseconds; raises `ValueError` for a time without a zone."""
    if time.tzinfo is None:
        message = f"{time!r} has no time zone: use datetime(..., tzinfo=UTC)"
        raise ValueError(message)
    return (time - EPOCH) // _MILLISECOND


def read(shape: type[T], data: object) -> T:
    """Reads `data` as the data class `shape`.

    Raises:
        PrecintoError: `unexpected-answer`, if `data` does not match the class.

    """
    try:
        result: T = _reader_of(shape)(data)
    except (KeyError, TypeError, ValueError, AttributeError, OverflowError) as error:
        raise unexpected(f"not a valid {shape.__name__}: {error!r}") from error
    return result


def write(value: Any) -> Any:
    """Converts a value to the JSON values that `read` accepts. Durations and errors stay unchanged."""
    if dataclasses.is_dataclass(value):
        return {name: write(getattr(value, field.name)) for field, _, name in _fields(value.__class__)}
    if isinstance(value, Mapping):
        return {name: write(it) for name, it in value.items()}
    if isinstance(value, tuple):
        return [write(it) for it in value]
    if isinstance(value, datetime):
        return to_ms(value)
    if isinstance(value, date):
        return value.isoformat()
    return value.hex() if isinstance(value, bytes) else value


def unexpected(reason: str, status: int | None = None) -> PrecintoError:
    """Returns the error `unexpected-answer`, for a response that no node of this version sends."""
    hint = "Check that the URL points to a Precinto node, and that this package is not older than the node."
    return PrecintoError("unexpected-answer", reason, hint, status=status)


def problem_error(
    problem: Any,
    *,
    status: int | None = None,
    retry_after: float | None = None,
) -> PrecintoError:
    """Converts a problem document (RFC 9457) to an error."""
    try:
        code = problem["code"]
        detail = problem["detail"]
        hint = problem["hint"]
    except (KeyError, TypeError) as error:
        raise unexpected(f"not a valid problem document: {error!r}", status) from error
    retry = Retry.NEVER
    if problem.get("retryable"):
        retry = Retry.AFTER if retry_after is not None else Retry.LATER
    return PrecintoError(
        code,
        detail,
        hint,
        retry=retry,
        retry_after=retry_after if retry is Retry.AFTER else None,
        status=status or problem.get("status"),
        transaction=problem.get("transaction"),
        maybe_done=code in _UNKNOWN_OUTCOME_CODES,
        remedy=read(Remedy, problem["remedy"]) if problem.get("remedy") else None,
    )


def _make_reader(target_type: Any) -> Reader:
    if dataclasses.is_dataclass(target_type):
        return _class_reader(target_type)
    origin = typing.get_origin(target_type)
    arguments = typing.get_args(target_type)
    if origin in (types.UnionType, typing.Union):
        choices = [it for it in arguments if it is not type(None)]
        # A union of several types is supported only if all of them are enumerations.
        read_value = _enum_reader(*choices) if len(choices) > 1 else _reader_of(choices[0])
        return lambda data: None if data is None else read_value(data)
    if origin is tuple:
        read_item = _reader_of(arguments[0])
        return lambda data: tuple(read_item(it) for it in data)
    if origin is dict:
        read_value = _reader_of(arguments[1])
        return lambda data: {name: read_value(it) for name, it in data.items()}
    if isinstance(target_type, type) and issubclass(target_type, StrEnum):
        return _enum_reader(target_type)
    return _SCALAR_READERS[target_type]


_reader_of: Callable[[Any], Reader] = cache(_make_reader)


def _enum_reader(*kinds: type[StrEnum]) -> Reader:
    """Returns a reader of the values of these enumerations. An unknown value gets the first one's type."""
    members = {it.value: it for kind in kinds for it in kind}

    def read_value(data: object) -> StrEnum:
        # An empty value would be false, so `if record.withdrawn` would miss it.
        if not isinstance(data, str) or not data:
            message = f"{data!r} is not a valid {kinds[0].__name__}"
            raise ValueError(message)
        return members[data] if data in members else _unknown_value(kinds[0], data)

    return read_value


def _unknown_value(kind: type[StrEnum], text: str) -> StrEnum:
    """Creates an instance of `kind` that has the methods of a member, but is not one of the members."""
    value = str.__new__(kind, text)
    # By default, `pickle` and `copy` look the value up among the members, which would fail.
    vars(value).update(_name_=text, _value_=text, __reduce_ex__=lambda _: (_unknown_value, (kind, text)))
    return value


def _is_unknown(value: str) -> bool:
    """Whether the value comes from a node of a later release, and is no member of its enumeration."""
    return isinstance(value, StrEnum) and value not in list(type(value))


def _type_checker(kind: type) -> Reader:
    def check(data: object) -> object:
        # Python's `bool` is a subclass of `int`, but a JSON boolean is not a number.
        if not isinstance(data, kind) or (kind is int and isinstance(data, bool)):
            message = f"{data!r} is not of type {kind.__name__}"
            raise TypeError(message)
        return data

    return check


_SCALAR_READERS: dict[Any, Reader] = {
    str: _type_checker(str),
    int: _type_checker(int),
    float: lambda data: float(data) if type(data) is int else _type_checker(float)(data),
    bool: _type_checker(bool),
    bytes: bytes.fromhex,
    date: date.fromisoformat,
    datetime: from_ms,
    timedelta: lambda data: data * _MILLISECOND,
    PrecintoError: problem_error,
    Any: lambda data: data,
}


@cache
def _fields(target_type: Any) -> list[tuple[dataclasses.Field[Any], Any, str]]:
    """A data class's fields with their types and their names in JSON."""
    hints = typing.get_type_hints(target_type)
    entries = []
    for field in dataclasses.fields(target_type):
        hint = hints[field.name]
        suffix = "_ms" if {hint, *typing.get_args(hint)} & {datetime, timedelta} else ""
        entries.append((field, hint, field.metadata.get("json", field.name + suffix)))
    return entries


def _class_reader(target_type: Any) -> Reader:
    field_readers = []
    for field, hint, json_name in _fields(target_type):
        allows_none = type(None) in typing.get_args(hint)
        has_no_default = (
            field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
        )
        field_readers.append((field.name, json_name, _reader_of(hint), allows_none, has_no_default))

    def read_class(data: Any) -> Any:
        values = {}
        for field_name, json_name, reader, allows_none, has_no_default in field_readers:
            if json_name in data:
                values[field_name] = reader(data[json_name])
            elif allows_none:
                values[field_name] = None
            elif has_no_default:
                raise KeyError(json_name)
        return target_type(**values)

    return read_class
