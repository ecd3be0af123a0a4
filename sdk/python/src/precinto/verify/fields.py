"""Splits a JSON document into the fields of a record, as docs/assurance/FORMATS.md defines them."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum
from typing import Any

from precinto.verify.reader import MAX_INTEGER, Scalar

MAX_FIELDS = 65_536

_MAX_BYTES = 4 * 1024 * 1024
_MAX_POINTER_BYTES = 512
_MAX_DEPTH = 32
_MAX_TEXT_BYTES = 65_535
_MAX_PROBLEMS = 100
_POINTER = re.compile(r"(/([^~/]|~[01])*)*")
_MAX_DIGITS = len(str(MAX_INTEGER)) + 1
"""Length of the longest allowed integer, including a minus sign."""


class Unfit(Enum):
    """The reason why no commitment can be computed for part of a document: a stable code and a hint."""

    NOT_JSON = "not-json", "this is no JSON document"
    HALF_CHARACTER = "half-character", "half of a surrogate pair: write the whole character"
    DECIMAL = "decimal", "a number with a fraction or an exponent: write decimals as text"
    LARGE_INTEGER = "large-integer", "an integer beyond 2^53 - 1: write it as text"
    REPEATED = "repeated", "this name is there more than once: leave one of them"
    NO_POINTER = "no-pointer", "this is no JSON pointer"
    LONG_POINTER = "long-pointer", f"names of more than {_MAX_POINTER_BYTES} bytes lead here"
    DEEP = "deep", f"more than {_MAX_DEPTH} objects and lists within each other"
    LONG_TEXT = "long-text", f"a text of more than {_MAX_TEXT_BYTES} bytes"
    MANY_FIELDS = "many-fields", f"more than {MAX_FIELDS} fields"
    LARGE = "large", f"more than {_MAX_BYTES} bytes"


class RecordError(Exception):
    """No commitment can be computed for a document. `problems` lists the causes."""

    def __init__(self, problems: list[tuple[str, Unfit]]) -> None:
        """Takes pairs of a JSON pointer and the problem at that pointer."""
        self.problems = tuple(problems[:_MAX_PROBLEMS])
        super().__init__(
            "\n".join(f"{pointer!a}: {problem.value[1]}" for pointer, problem in self.problems)
        )


def read_fields(document: str) -> dict[str, Scalar]:
    """Returns the fields of a JSON document by JSON pointer, in the order of the commitment.

    Raises:
        RecordError: the document cannot be committed to.

    """
    if len(document) > _MAX_BYTES:
        raise RecordError([("", Unfit.LARGE)])
    try:
        root_value = json.loads(
            document,
            object_pairs_hook=_Object,
            parse_float=lambda _: Unfit.DECIMAL,
            parse_int=_parse_integer,
            parse_constant=_refuse_constant,
        )
    except RecursionError:
        raise RecordError([("", Unfit.DEEP)]) from None
    except ValueError:
        raise RecordError([("", Unfit.NOT_JSON)]) from None
    collector = _FieldCollector()
    collector.add("", root_value)
    size = sum(len(pointer.encode()) + len(_utf8(value)) for pointer, value in collector.fields.items())
    if len(collector.fields) > MAX_FIELDS:
        collector.problems.append(("", Unfit.MANY_FIELDS))
    elif size > _MAX_BYTES:
        collector.problems.append(("", Unfit.LARGE))
    if collector.problems:
        raise RecordError(collector.problems)
    return dict(sorted(collector.fields.items(), key=lambda it: it[0].encode()))


def unfit_field(pointer: str, value: object) -> Unfit | None:
    """Returns the reason why a record cannot have this field; `None` if the field is allowed."""
    if len(pointer.encode()) > _MAX_POINTER_BYTES:
        return Unfit.LONG_POINTER
    if pointer.count("/") > _MAX_DEPTH:
        return Unfit.DEEP
    if not _POINTER.fullmatch(pointer):
        return Unfit.NO_POINTER
    return Unfit.LONG_TEXT if len(_utf8(value)) > _MAX_TEXT_BYTES else None


class _Object(list[tuple[str, Any]]):
    """A JSON object that keeps duplicate names."""


@dataclass
class _FieldCollector:
    fields: dict[str, Scalar] = field(default_factory=dict)
    problems: list[tuple[str, Unfit]] = field(default_factory=list)

    def add(self, pointer: str, value: Any) -> None:
        """Adds the value at a pointer and its nested fields, unless a limit is already reached."""
        if len(self.fields) > MAX_FIELDS or len(self.problems) >= _MAX_PROBLEMS:
            return
        problem = value if isinstance(value, Unfit) else _value_problem(pointer, value)
        if problem:
            self.problems.append((pointer[:_MAX_POINTER_BYTES], problem))
        elif isinstance(value, list) and value:
            # This includes JSON objects, because `_Object` is a list.
            for name, child in self._children(pointer, value):
                self.add(f"{pointer}/{name}", child)
        else:
            self.fields[pointer] = {} if isinstance(value, _Object) else value

    def _children(self, pointer: str, value: list[Any]) -> Iterator[tuple[str, Any]]:
        if not isinstance(value, _Object):
            yield from ((str(index), child) for index, child in enumerate(value))
            return
        names = set()
        for name, child in value:
            if _has_surrogate(name):
                self.problems.append((pointer, Unfit.HALF_CHARACTER))
                continue
            yield name.replace("~", "~0").replace("/", "~1"), Unfit.REPEATED if name in names else child
            names.add(name)


def _value_problem(pointer: str, value: object) -> Unfit | None:
    if isinstance(value, str) and _has_surrogate(value):
        return Unfit.HALF_CHARACTER
    return unfit_field(pointer, value)


def _has_surrogate(text: str) -> bool:
    return any("\ud800" <= it <= "\udfff" for it in text)


def _utf8(value: object) -> bytes:
    return value.encode() if isinstance(value, str) else b""


def _parse_integer(digits: str) -> int | Unfit:
    # Check the length first, because Python refuses to parse very long integers.
    fits = len(digits) <= _MAX_DIGITS and abs(int(digits)) <= MAX_INTEGER
    return int(digits) if fits else Unfit.LARGE_INTEGER


def _refuse_constant(word: str) -> None:
    message = f"{word} is not valid JSON"
    raise ValueError(message)
