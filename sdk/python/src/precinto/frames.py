"""Data frames for analysts (extra `precinto[pandas]`).

Times are `datetime64[ms, UTC]`, and dates are `datetime64[s]` without a zone. Enumerations are categories
that list all values, so that frames of different days can be combined. A value that this package does not
know becomes a further category, with a warning. Decimals of records are text, exactly as written,
unless the caller passes `decimals=True`.
"""

from __future__ import annotations

import warnings
from collections.abc import Iterable
from typing import Any

import pandas as pd

from precinto._outage import Outage
from precinto.aeo_types import (
    Action,
    AeoStatus,
    AeoType,
    Authorization,
    HistoryEntry,
    ReasonClass,
    Role,
    Standing,
    StandingAuthorization,
)
from precinto.records import columns as result_columns
from precinto.records._decimals import with_decimals
from precinto.records.types import ControlResult
from precinto.register_types import CheckedList, CheckedRow, Match

_TIME = result_columns.TIME
_DATE = result_columns.DATE
_TEXT = result_columns.TEXT

_AUTHORIZATION_COLUMNS = {
    "member": "category",
    "number": _TEXT,
    "operator": _TEXT,
    "scheme": "category",
    "identifier": _TEXT,
    **{kind.value.lower(): "bool" for kind in AeoType},
    **dict.fromkeys((f"role_{it.value.replace('-', '_')}" for it in Role), "bool"),
    "valid_from": _DATE,
    "valid_until": _DATE,
    "consent": "bool",
    "status": pd.CategoricalDtype([it.value for it in AeoStatus]),
}

_STANDING_COLUMNS = {
    **_AUTHORIZATION_COLUMNS,
    "standing": pd.CategoricalDtype([it.value for it in Standing]),
    "in_force": "bool",
    "since": _TIME,
    "terms_since": _TIME,
    "recorded": _TIME,
}

_HISTORY_COLUMNS = {
    "index": "int64",
    "recorded": _TIME,
    "effective": _TIME,
    "action": pd.CategoricalDtype([it.value for it in Action]),
    "reason": pd.CategoricalDtype([it.value for it in ReasonClass]),
    "reference": _TEXT,
    "recorded_height": "int64",
    "transaction": _TEXT,
    **_AUTHORIZATION_COLUMNS,
}

_CHECKED_LIST_COLUMNS = {
    "entry": _TEXT,
    "match": pd.CategoricalDtype([it.value for it in Match]),
    "eligible": "bool",
    "reason": _TEXT,
    "arrangements": _TEXT,
    "scheme": "category",
    "identifier": _TEXT,
    "flaw": _TEXT,
    "member": "category",
    "number": _TEXT,
    "operator": _TEXT,
    "name": _TEXT,
    "standing": _STANDING_COLUMNS["standing"],
    "since": _TIME,
    "valid_until": _DATE,
    "effective": _TIME,
    "known": _TIME,
    "evidence": _TEXT,
    "own_standing": _STANDING_COLUMNS["standing"],
    "findings": "Int64",
    "finding_roles": _TEXT,
    "container": _TEXT,
    "lookouts": _TEXT,
    "conveyance_kind": _TEXT,
    "conveyance": _TEXT,
}


def checked_frame(checked: CheckedList) -> pd.DataFrame:
    """Returns one row for each entry of a checked list.

    The columns from `member` to `valid_until` describe the deciding authorization, and are empty unless the
    entry matches exactly one operator. `arrangements` has the ids of the arrangements under which the
    operator is eligible, joined by `+`. The columns from `findings` onwards are empty unless findings were
    requested; `lookouts` has the reasons.
    """

    def values(row: CheckedRow) -> tuple[object, ...]:
        authorization = row.authorization
        eligible_mras = "+".join(result.mra for result in row.arrangements if result.due)
        identifier = row.read_as or (authorization and authorization.identifier)
        return (
            *(row.entry, row.match.value, row.eligible, row.reason, eligible_mras),
            *((identifier.scheme, identifier.value) if identifier else (None, None)),
            row.flaw and row.flaw.explanation,
            *(
                (authorization.member, authorization.number, authorization.operator, authorization.name)
                if authorization
                else (None,) * 4
            ),
            *(
                (authorization.standing.value, authorization.since, authorization.valid_until)
                if authorization
                else (None,) * 3
            ),
            *(checked.effective, checked.known, "+".join(row.evidence)),
            authorization.own_standing.value if authorization and authorization.own_standing else None,
            *(row.findings, "+".join(row.finding_roles) or None, row.container),
            "; ".join(it.reason for it in row.lookouts) or None,
            *((row.conveyance.kind, row.conveyance.value) if row.conveyance else (None, None)),
        )

    frame = _frame(list(map(values, checked.rows)), _CHECKED_LIST_COLUMNS)
    return Outage(checked.cut_off.since if checked.cut_off else None).mark(frame)


def authorizations_frame(authorizations: Iterable[StandingAuthorization]) -> pd.DataFrame:
    """Returns one row per authorization, with a boolean column for each type and each role."""
    rows = [
        (
            *_authorization_cells(authorization),
            authorization.standing.value,
            authorization.in_force,
            authorization.since,
            authorization.terms_since,
            authorization.recorded,
        )
        for authorization in authorizations
    ]
    return _frame(rows, _STANDING_COLUMNS)


def history_frame(entries: Iterable[HistoryEntry]) -> pd.DataFrame:
    """Returns one row per transition, with the authorization as that transition recorded it."""
    rows = [
        (
            entry.index,
            entry.recorded,
            entry.effective,
            entry.action.value,
            entry.reason and entry.reason.value,
            entry.reference,
            entry.recorded_height,
            entry.transaction,
            *_authorization_cells(entry.authorization),
        )
        for entry in entries
    ]
    return _frame(rows, _HISTORY_COLUMNS)


def control_results_frame(
    results: Iterable[ControlResult], *, lines: bool = False, decimals: bool = False
) -> pd.DataFrame:
    """Returns one row per control result; with `lines`, one per line of its declaration.

    docs/reference/RECORDS.md describes the columns.

    If the goods were not inspected, the cells `finding` and `category_...` are empty (NA). An empty cell
    means that the outcome is unknown. It does not mean that an inspection found nothing. Likewise, a
    verdict such as `hs_verdict` is empty if nobody checked that field.

    A result without lines has one row with empty line columns. A withdrawn result has one row, which shows
    only the `reference` of its document. If `partial` is true, an empty cell can be a field that the owner
    withholds.

    With `decimals` (extra `precinto[parquet]`), amounts have the Arrow type `decimal128(27, 9)`, and
    `irregularity_quantity` and `drug_purity` are lists of that type. An amount that does not fit raises
    `TableError`. Without `decimals`, amounts are text, so `max` and sorting compare them as text.
    """
    rows = [row for it in results for row in result_columns.rows(it, lines=lines)]
    kinds = result_columns.kinds(lines=lines)
    frame = _frame(rows, {name: result_columns.dtype(it) for name, it in kinds.items()})
    return with_decimals(frame) if decimals else frame


def _authorization_cells(authorization: Authorization) -> tuple[object, ...]:
    """Returns an authorization's cells in the order of `_AUTHORIZATION_COLUMNS`."""
    return (
        authorization.member,
        authorization.number,
        authorization.operator,
        authorization.identifier and authorization.identifier.scheme,
        authorization.identifier and authorization.identifier.value,
        *(kind in authorization.types for kind in AeoType),
        *(role in authorization.roles for role in Role),
        authorization.valid_from,
        authorization.valid_until,
        authorization.consent,
        authorization.status.value,
    )


def _frame(rows: list[tuple[object, ...]], columns: dict[str, Any]) -> pd.DataFrame:
    """Builds a frame with these column types, even without rows."""
    frame = pd.DataFrame(rows, columns=list(columns), dtype="object")
    return frame.astype({name: _dtype_for(frame[name], dtype) for name, dtype in columns.items()})


def _dtype_for(column: pd.Series[Any], dtype: Any) -> Any:
    """Adds the column's unknown values to the categories of `dtype`. Otherwise pandas would drop them."""
    if not isinstance(dtype, pd.CategoricalDtype):
        return dtype
    unknown_values = sorted(set(column.dropna()) - set(dtype.categories), key=str)
    if not unknown_values:
        return dtype
    message = f"the column {column.name} has values that this package does not know: {unknown_values}"
    warnings.warn(f"{message}; upgrade the package", stacklevel=1)
    # The result is unordered, because the rank of an unknown value is unknown too.
    return pd.CategoricalDtype([*dtype.categories, *unknown_values])
