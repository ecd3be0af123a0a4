"""The result of one item in a batch response."""

from __future__ import annotations

from typing import Any

from precinto.decode import problem_error, read
from precinto.types import ItemResult, Transaction


def item_result(item: Any) -> ItemResult:
    """Returns an item's transaction or error. The error is not raised, because other items have results."""
    return problem_error(item["error"]) if "error" in item else read(Transaction, item)
