"""Reads the training records and the scores of an external model from data frames."""

from __future__ import annotations

import re
from collections.abc import Iterator
from numbers import Integral, Real
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    import pandas as pd

_TEXT_COLUMNS = {
    "member": (re.compile("[!-~]{1,64}"), "a member's id"),
    "id": (re.compile("[0-9a-f]{32}"), "32 hexadecimal digits"),
    "commitment": (re.compile("[0-9a-f]{64}"), "64 hexadecimal digits"),
}
_MAX_VERSION = 2**32 - 1


class TrainingRecord(NamedTuple):
    """An entry of a training manifest."""

    member: str
    id: bytes
    version: int
    commitment: bytes


def training_records(frame: pd.DataFrame) -> list[TrainingRecord]:
    """Returns the frame's records in the order of a manifest, each once; raises `ValueError` if invalid."""
    records: dict[tuple[str, str], TrainingRecord] = {}
    for row, version, *texts in _rows(frame, "records", ("version", *_TEXT_COLUMNS)):
        for (column, (pattern, expected)), text in zip(_TEXT_COLUMNS.items(), texts, strict=True):
            if not isinstance(text, str) or not pattern.fullmatch(text):
                raise ValueError(f"records, row {row}: the {column} {text!r} is not {expected} as text")
        if not _is_number(version, Integral) or not 1 <= version <= _MAX_VERSION:
            raise ValueError(f"records, row {row}: the version {version!r} is not a positive integer")
        member, record_id, commitment = texts
        record = TrainingRecord(member, bytes.fromhex(record_id), int(version), bytes.fromhex(commitment))
        if records.setdefault((member, record_id), record) != record:
            raise ValueError(f"records: {record_id} of {member} is listed twice, with different versions")
    return sorted(records.values())


def scores_by_reference(frame: pd.DataFrame, member: str) -> dict[str, float]:
    """Returns the scores of the controls of `member`; raises `ValueError` if the frame is invalid."""
    scores: dict[str, float] = {}
    for row, reference, score in _rows(frame, "scores", ("reference", "score")):
        if not isinstance(reference, str) or not reference:
            raise ValueError(
                f"scores, row {row}: the reference {reference!r} is empty or not text. Read references as"
                " text from their source, because a number has lost its leading zeros"
            )
        # Refuse text and `Decimal`, which are the types of the column `score` of an export. That
        # column has the scores of the model that was in use, not those of the tested model.
        if not _is_number(score, Real) or not 0 <= score <= 1:
            raise ValueError(
                f"scores, row {row}: the score {score!r} of {reference!r} is not a number from 0 to 1."
                " Put the model's predictions into the column `score`, and drop the rows without one"
            )
        if scores.setdefault(reference, float(score)) != float(score):
            raise ValueError(
                f"scores: the reference {reference!r} has different scores. For the score of the riskiest"
                ' line, pass frame.groupby(["member", "reference"], as_index=False)["score"].max()'
            )
    if "member" in frame.columns and (others := set(map(str, frame["member"])) - {member}):
        # The node would match a partner's reference with an own control that has the same reference.
        raise ValueError(f"scores: has rows of {', '.join(sorted(others))}; keep only those of {member}")
    return scores


def _rows(frame: pd.DataFrame, argument: str, columns: tuple[str, ...]) -> Iterator[tuple[Any, ...]]:
    """Yields the index label of each row, followed by its cells in these columns."""
    names = list(getattr(frame, "columns", ()))
    if any(names.count(it) != 1 for it in columns):
        raise ValueError(f"{argument}: expected a data frame with one column each of {', '.join(columns)}")
    if frame.empty:
        raise ValueError(f"{argument}: the data frame has no rows")
    return zip(frame.index, *(frame[it].tolist() for it in columns), strict=True)


def _is_number(value: object, kind: type) -> bool:
    return isinstance(value, kind) and not isinstance(value, bool)
