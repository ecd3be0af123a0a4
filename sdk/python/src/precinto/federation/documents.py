"""Reads and writes the JSON documents that members exchange."""

from __future__ import annotations

import json
from dataclasses import asdict
from pathlib import Path
from typing import Any, TypeVar

from precinto.decode import read
from precinto.errors import PrecintoError
from precinto.training import TrainingError

T = TypeVar("T")


def encode(document: Any) -> bytes:
    """Returns a data class as JSON that a person can read."""
    return json.dumps(asdict(document), indent=2).encode() + b"\n"


def decode(shape: type[T], content: bytes, refusal: str) -> T:
    """Parses JSON into the data class `shape`.

    If parsing or validation fails, raises a `TrainingError` that starts with `refusal`.
    """
    try:
        return read(shape, json.loads(content))
    except (ValueError, RecursionError, PrecintoError) as error:
        cause = error.__cause__ or error
        suffix = " is missing" if isinstance(cause, KeyError) else ""
        raise TrainingError(f"{refusal} ({cause}{suffix})") from None


def read_file(path: Path, limit: int = 1 << 20) -> bytes:
    """Returns the content of a file of at most `limit` bytes."""
    with path.open("rb") as file:
        if len(content := file.read(limit + 1)) > limit:
            raise TrainingError(f"{path}: has more than {limit:,} bytes")
    return content
