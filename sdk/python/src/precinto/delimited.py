"""Detects the separator of a CSV file, which differs between the locales of spreadsheets."""

from __future__ import annotations

from collections import Counter


def separator_of(text: str) -> str:
    """Returns the most frequent of comma, semicolon and tab in the first line; a comma by default."""
    first, _, _ = text.lstrip().partition("\n")
    found = Counter(it for it in first if it in ",;\t").most_common(1)
    return found[0][0] if found else ","
