"""Detects the separator of a CSV file, which differs between the locales of spreadsheets."""

from __future__ import annotations

from collections import Counter


def separator_of(text: str) -> str:
    """Returns the most frequent of comma, semicolon and tab in the first line; a comma by default."""
    first_line, _, _ = text.lstrip().partition("\n")
    most_common = Counter(it for it in first_line if it in ",;\t").most_common(1)
    return most_common[0][0] if most_common else ","
