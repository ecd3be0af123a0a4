"""The relation between the cells of a table and the fields of a private document.

The column functions of `columns` run on a document that records which pointers they read. An export
discloses exactly the fields that were read. A verification computes the cells again from the disclosure.

A cell also depends on the fields that a document does not have. A commitment numbers the fields in the
order of their pointers, so two disclosed fields with consecutive indexes prove that no field lies between
them. If the indexes are not consecutive, an undisclosed field might lie between them. A cell that such a
field could change is `Unproven`. The record's schema proves the absence of the fields that it lacks.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from precinto._conveyances import EARLIER_RESULT_SCHEMAS, RESULT_COLUMNS
from precinto.records import columns
from precinto.records.types import ControlResult
from precinto.verify import Disclosure, ProofError

_AFTER_ALL = "0"
"""A sentinel that sorts after every pointer: pointers start with `/`, and `0` follows `/` in ASCII."""


@dataclass(slots=True)
class _Reads:
    """The pointers that column functions have read."""

    present: set[str] = field(default_factory=set)
    absent: list[str] = field(default_factory=list)

    def track(self, pointer: str, value: Any) -> Any:
        """Records the read of a leaf value. Wraps an object or a list, to record the reads inside it."""
        if value and isinstance(value, dict):
            return _TrackedObject(self, pointer, value)
        if value and isinstance(value, list):
            return _TrackedList(self, pointer, value)
        self.present.add(pointer)
        return value


class _TrackedObject(dict[str, Any]):
    """An object of a document. Column functions read objects with `get` only."""

    def __init__(self, reads: _Reads, pointer: str, children: dict[str, Any]) -> None:
        super().__init__(children)
        self._reads = reads
        self._pointer = pointer

    def get(self, name: str, default: Any = None) -> Any:
        pointer = f"{self._pointer}/{name}"
        if name in self:
            return self._reads.track(pointer, self[name])
        self._reads.absent.append(pointer)
        return default


class _TrackedList(list[Any]):
    """A list of a document. Column functions read lists by iteration only."""

    def __init__(self, reads: _Reads, pointer: str, entries: list[Any]) -> None:
        super().__init__(entries)
        self._reads = reads
        self._pointer = pointer

    def __iter__(self) -> Iterator[Any]:
        for index, entry in enumerate(super().__iter__()):
            yield self._reads.track(f"{self._pointer}/{index}", entry)
        self._reads.absent.append(f"{self._pointer}/{len(self)}")


def exported_fields(result: ControlResult, *, lines: bool) -> set[str]:
    """Returns the pointers of the fields from which the rows of a result are computed."""
    reads = _Reads()
    if result.document:
        for _ in columns.rows(
            replace(result, document=_TrackedObject(reads, "", result.document)), lines=lines
        ):
            reads.absent.clear()
    return reads.present


@dataclass(frozen=True, slots=True)
class Unproven:
    """A cell that is computed from the disclosed fields, but that an undisclosed field could change."""

    value: object


def disclosed_rows(result: ControlResult, shown: Disclosure, *, lines: bool) -> list[tuple[object, ...]]:
    """Returns the rows of a result whose document is a disclosure; some cells can be `Unproven`.

    Raises:
        ProofError: the disclosure `shown` is malformed, or omits a field that every export discloses.

    """
    reads = _Reads()
    is_earlier_schema = result.schema in EARLIER_RESULT_SCHEMAS
    gaps = _Gaps(shown, {f"/{it}" for it in RESULT_COLUMNS} if is_earlier_schema else set())

    def require_proven_absences() -> None:
        if undisclosed_pointer := next(filter(gaps.may_hide, reads.absent), None):
            raise ProofError(f"the disclosure omits {undisclosed_pointer}")
        reads.absent.clear()

    def cell(compute: Callable[[], object]) -> object:
        # `reads.absent` now has the absent fields that `columns.rows` read outside any cell, such as the
        # entry after the last of `lines`. They decide the number of rows, so their absence must be proven.
        require_proven_absences()
        value = compute()
        is_unproven = any(map(gaps.may_hide, reads.absent))
        reads.absent.clear()
        return Unproven(value) if is_unproven else value

    try:
        result = replace(result, document=_TrackedObject(reads, "", _document(shown)))
        rows = list(columns.rows(result, lines=lines, cell=cell))
    except (AttributeError, TypeError, ValueError, OverflowError) as error:
        raise ProofError(f"the disclosed fields are not a valid control result: {error}") from None
    require_proven_absences()
    return rows


class _Gaps:
    """The ranges of pointers in which a record might have undisclosed fields.

    A commitment pads the list of fields to a power of two. A verifier cannot tell that padding from fields,
    so the padding counts as a gap too.
    """

    def __init__(self, disclosure: Disclosure, forbidden_pointers: set[str]) -> None:
        self._forbidden_pointers = forbidden_pointers
        self._pointers = ("", *disclosure.fields, _AFTER_ALL)
        self._indexes = (-1, *disclosure.indexes, disclosure.most_fields)

    def may_hide(self, pointer: str) -> bool:
        """Whether an undisclosed field might exist at or below `pointer`, which the disclosure lacks."""
        if pointer in self._forbidden_pointers:
            return False
        after = bisect_right(self._pointers, pointer)
        return self._indexes[after] - self._indexes[after - 1] > 1


def _document(disclosure: Disclosure) -> Any:
    root: dict[str, Any] = {}
    for pointer, value in disclosure.fields.items():
        *parents, last = pointer.split("/")[1:]
        parent = root
        for name in parents:
            parent = parent.setdefault(name, {})
        parent[last] = value
    return _with_lists("", root)


def _with_lists(pointer: str, value: Any) -> Any:
    """Converts each object whose keys are all numbers into a list."""
    if not value or not isinstance(value, dict):
        return value
    children = {name: _with_lists(f"{pointer}/{name}", it) for name, it in value.items()}
    if not all(it.isdecimal() for it in children):
        return children
    try:
        return [children[str(it)] for it in range(len(children))]
    except KeyError as error:
        raise ProofError(f"the disclosure omits {pointer}/{error.args[0]}") from None
