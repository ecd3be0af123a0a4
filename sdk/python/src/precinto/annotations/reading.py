"""Reading of files that anybody may have made: one pass finds all that is wrong, each with its place."""

from __future__ import annotations

import codecs
import json
import logging
import re
from collections.abc import Callable, Iterable, Sequence
from decimal import Decimal
from pathlib import Path
from typing import Any, TypeVar

LOG = logging.getLogger("precinto.annotations")
"""Receives a warning for everything that a conversion changes or omits."""

T = TypeVar("T")

MAX_TEXT = 255
"""Characters of a name or label: file systems take no longer names."""

_NUMBER = re.compile(r"[+-]?(\d{1,30}(\.\d{0,60})?|\.\d{1,60})([eE][+-]?\d{1,3})?", re.ASCII)


class AnnotationError(Exception):
    """Why annotations cannot be used: all `problems`, each a line that begins with its place."""

    def __init__(self, problems: Sequence[str]) -> None:
        super().__init__("\n".join(problems))
        self.problems = tuple(problems)


class Value:
    """A value of such a file. What is wrong is noted in `problems`, and the answer is `None`."""

    def __init__(self, value: Any, place: str, problems: list[str]) -> None:
        self.value = value
        self.place = place
        self.problems = problems

    def refuse(self, reason: str) -> None:
        """Notes what is wrong with it."""
        self.problems.append(f"{self.place}: {reason}" if self.place else reason)

    def __getitem__(self, name: str) -> Value:
        """A field of an object; its value is `None` if there is none."""
        found = self.value.get(name) if isinstance(self.value, dict) else None
        return Value(found, f"{self.place}.{name}" if self.place else name, self.problems)

    def items(self) -> list[Value]:
        """What a list holds. Some data sets (DvXray) write the text "None" for an empty one."""
        if self.value == "None":
            return []
        if not isinstance(self.value, list):
            self.refuse("a list is missing" if self.value is None else "is not a list")
            return []
        return [Value(it, f"{self.place}[{index}]", self.problems) for index, it in enumerate(self.value)]

    def text(self) -> str | None:
        """A text of printable characters."""
        if self.value is None:
            self.refuse("is missing")
        elif not isinstance(self.value, str) or not self.value.strip():
            self.refuse("must be a non-empty string")
        elif len(self.value) > MAX_TEXT or not self.value.isprintable():
            self.refuse(f"must be a string of at most {MAX_TEXT} printable characters")
        else:
            return self.value.strip()
        return None

    def key(self) -> str | None:
        """An identifier: a text, or a whole number."""
        if isinstance(self.value, int) and not isinstance(self.value, bool):
            return str(self.value)
        # Data frames write the id 1 as 1.0.
        if isinstance(self.value, Decimal) and (whole := re.fullmatch(r"(-?\d+)\.0+", str(self.value))):
            return whole[1]
        return self.text()

    def number(self) -> Decimal | None:
        """A number, also one written as text, with all its digits."""
        if self.value is None:
            self.refuse("is missing")
        elif not _NUMBER.fullmatch(str(self.value).strip()):
            self.refuse(f"{str(self.value)[:40]!r} is not a valid number")
        else:
            return Decimal(str(self.value).strip())
        return None

    def whole(self, least: int, most: int) -> int | None:
        """A whole number within these bounds."""
        number = self.number()
        if number is None:
            return None
        if number != number.to_integral_value() or not least <= number <= most:
            self.refuse(f"{number} is not an integer from {least} to {most}")
            return None
        return int(number)


def numbers(values: Iterable[Value]) -> list[Decimal] | None:
    """All of these numbers; `None` if any is none."""
    read = [it.number() for it in values]
    found = [it for it in read if it is not None]
    return found if len(found) == len(read) else None


def decode(data: bytes, encoding: str = "UTF-8") -> str:
    """Decodes a file; a byte order mark overrides `encoding`."""
    if data.startswith(b"PK\x03\x04"):
        raise AnnotationError(["is a workbook or an archive, not text: save a table as CSV"])
    codec = encoding
    if data.startswith(codecs.BOM_UTF8):
        codec = "utf-8-sig"
    elif data.startswith((codecs.BOM_UTF32_LE, codecs.BOM_UTF32_BE)):
        codec = "utf-32"
    elif data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        codec = "utf-16"
    try:
        return data.decode(codec).replace("\r\n", "\n").replace("\r", "\n")
    except UnicodeError:
        raise AnnotationError([f"is not valid {encoding} text"]) from None
    except LookupError:
        raise AnnotationError([f"declares the unknown encoding {encoding}"]) from None


def read_file(path: Path, read: Callable[[str], T]) -> T:
    """Returns what `read` makes of a file's text; each problem starts with the file's name."""
    try:
        return read(decode(path.read_bytes()))
    except AnnotationError as error:
        raise AnnotationError([f"{path}: {it}" for it in error.problems]) from None


def read_json(text: str | bytes) -> Value:
    """A JSON document with its numbers as written."""
    try:
        return Value(json.loads(text, parse_float=Decimal), "", [])
    except json.JSONDecodeError as error:
        raise AnnotationError(
            [f"line {error.lineno}, column {error.colno}: invalid JSON: {error.msg}"]
        ) from None
    except (ValueError, RecursionError) as error:
        raise AnnotationError([f"failed to parse JSON: {error}"]) from None
