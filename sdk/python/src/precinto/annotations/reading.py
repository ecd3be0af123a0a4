"""Parsing of untrusted files. One pass collects all problems, each with its location."""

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
"""Maximum number of characters in a name or label. This is also the limit of file systems."""

_NUMBER = re.compile(r"[+-]?(\d{1,30}(\.\d{0,60})?|\.\d{1,60})([eE][+-]?\d{1,3})?", re.ASCII)


class AnnotationError(Exception):
    """Invalid annotations. `problems` has one line for each problem, which begins with its location."""

    def __init__(self, problems: Sequence[str]) -> None:
        super().__init__("\n".join(problems))
        self.problems = tuple(problems)


class Value:
    """A value in an untrusted file. If it is invalid, the methods add to `problems` and return `None`."""

    def __init__(self, value: Any, place: str, problems: list[str]) -> None:
        self.value = value
        self.place = place
        self.problems = problems

    def refuse(self, reason: str) -> None:
        """Records a problem at this value's location."""
        self.problems.append(f"{self.place}: {reason}" if self.place else reason)

    def __getitem__(self, name: str) -> Value:
        """Returns a field of an object. The `value` of a missing field is `None`."""
        child = self.value.get(name) if isinstance(self.value, dict) else None
        return Value(child, f"{self.place}.{name}" if self.place else name, self.problems)

    def items(self) -> list[Value]:
        """Returns the items of a list. Some data sets (DvXray) write the text "None" for an empty list."""
        if self.value == "None":
            return []
        if not isinstance(self.value, list):
            self.refuse("a list is missing" if self.value is None else "is not a list")
            return []
        return [Value(it, f"{self.place}[{index}]", self.problems) for index, it in enumerate(self.value)]

    def text(self) -> str | None:
        """Reads a non-empty string of printable characters."""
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
        """Reads an identifier, which is a string or an integer."""
        if isinstance(self.value, int) and not isinstance(self.value, bool):
            return str(self.value)
        # Accept `1.0` as the id 1, because data frames write integers that way.
        if isinstance(self.value, Decimal) and (
            integer_match := re.fullmatch(r"(-?\d+)\.0+", str(self.value))
        ):
            return integer_match[1]
        return self.text()

    def number(self) -> Decimal | None:
        """Reads a number with all its digits, even if it is written as a string."""
        if self.value is None:
            self.refuse("is missing")
        elif not _NUMBER.fullmatch(str(self.value).strip()):
            self.refuse(f"{str(self.value)[:40]!r} is not a valid number")
        else:
            return Decimal(str(self.value).strip())
        return None

    def whole(self, least: int, most: int) -> int | None:
        """Reads an integer from `least` to `most`."""
        number = self.number()
        if number is None:
            return None
        if number != number.to_integral_value() or not least <= number <= most:
            self.refuse(f"{number} is not an integer from {least} to {most}")
            return None
        return int(number)


def numbers(values: Iterable[Value]) -> list[Decimal] | None:
    """Reads all values as numbers; returns `None` if any value is not a number."""
    results = [it.number() for it in values]
    valid_numbers = [it for it in results if it is not None]
    return valid_numbers if len(valid_numbers) == len(results) else None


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
    """Applies `read` to a file's text, and prefixes each problem with the file's name."""
    try:
        return read(decode(path.read_bytes()))
    except AnnotationError as error:
        raise AnnotationError([f"{path}: {it}" for it in error.problems]) from None


def read_json(text: str | bytes) -> Value:
    """Parses a JSON document, and preserves the digits of its numbers."""
    try:
        return Value(json.loads(text, parse_float=Decimal), "", [])
    except json.JSONDecodeError as error:
        raise AnnotationError(
            [f"line {error.lineno}, column {error.colno}: invalid JSON: {error.msg}"]
        ) from None
    except (ValueError, RecursionError) as error:
        raise AnnotationError([f"failed to parse JSON: {error}"]) from None
