"""Reads a CSV correlation table, which maps the HS codes of one edition to those of the next.

Normally the node reads the table, and this module is only a fallback. Add new rules only to the node.
"""

from __future__ import annotations

import re
from contextlib import suppress

from precinto.errors import PrecintoError
from precinto.table_text import fold, name_lines, read_lines

# The lengths of HS codes. Here, "heading" and "subheading" are levels of the Harmonized System.
_HEADING_DIGITS = 4
_SUBHEADING_DIGITS = 6
_USUAL_MAX_DIGITS = 10
_MAX_DIGITS = 12
_REPUBLISH_HINT = "Publish a corrected version; `precinto table publish --dry-run` shows the errors."


class Correlation:
    """A correlation table. It maps the column `from` to the column `to`, or the reverse if `backwards`."""

    def __init__(self, content: bytes, *, backwards: bool) -> None:
        # Fall back to Latin-1. Codes are ASCII, so a wrong encoding garbles only the other columns.
        encoding = "latin-1"
        with suppress(UnicodeDecodeError):
            content.decode()
            encoding = "utf-8"
        head, rows = read_lines(content, encoding, lambda it, _: {"from", "to"} <= set(map(fold, it.cells)))
        columns = [_column(head.cells, name) for name in (("to", "from") if backwards else ("from", "to"))]
        self._successors: dict[str, set[str]] = {}
        self._invalid_lines: list[int] = []
        for row in rows:
            has_valid_width = row.width <= head.width <= len(row.cells)
            # Unwrap cells such as ="0305.10", a form that makes Excel keep the leading zero.
            cells = (re.sub(r'^=?"(.*)"$', r"\1", row.cells[index].strip()) for index in columns)
            from_code, to_code = (it and _digits(it) for it in cells) if has_valid_width else (None, None)
            if from_code is None or to_code is None:
                self._invalid_lines.append(row.number)
            elif from_code or to_code:
                self._successors.setdefault(from_code, set()).update({to_code} - {""})
        if not self._successors and not self._invalid_lines:
            raise PrecintoError("no-codes", "the correlation table has no codes", _REPUBLISH_HINT)
        self._successors.pop("", None)
        self._code_by_prefix = {it[:end]: it for it in self._successors for end in range(2, len(it))}

    def of(self, text: str) -> tuple[str, ...]:
        """Returns a code's successors: none if it was discontinued, or the same code if unchanged."""
        code = _digits(text)
        if code is None:
            hint = "Write one code with all its zeros, such as 0803, 080390 or 0803.90.00."
            raise PrecintoError("bad-code", f"{text!r} is not an HS code, or has lost a zero", hint)
        if code in self._successors:
            return tuple(sorted(self._successors[code]))
        listed_prefixes = (code[:end] for end in range(2, len(code)) if code[:end] in self._successors)
        if related_code := self._code_by_prefix.get(code) or next(listed_prefixes, None):
            detail = f"{code} is not listed, but the table lists {related_code} as changed"
            hint = f"Write codes with {len(related_code)} digits, as the table does."
            raise PrecintoError("bad-code", detail, hint)
        if self._invalid_lines:
            detail = f"{code} may have changed: cannot read {name_lines(self._invalid_lines)} of the table"
            raise PrecintoError("bad-codes", detail, _REPUBLISH_HINT)
        return (code,)


def _column(headings: list[str], name: str) -> int:
    matches = [index for index, it in enumerate(headings) if it.strip() == name]
    matches = matches or [index for index, it in enumerate(headings) if fold(it) == name]
    if len(matches) != 1:
        detail = f"the table needs exactly one column {name!r}; its headings start with {headings[:10]}"
        raise PrecintoError("no-codes", detail, _REPUBLISH_HINT)
    return matches[0]


def _digits(text: str) -> str | None:
    """Returns the digits of a code; `None` if it is malformed or might have lost a zero."""
    text = text.strip().lower().removeprefix("ex")
    groups = re.findall(r"[^-.\s]+", text)
    code = "".join(groups)
    if not (code.isascii() and code.isdigit() and len(code) <= _MAX_DIGITS):
        return None
    # A hyphen may precede the national digits (0803.90-1000); elsewhere it marks a range.
    is_range = "-" in text and sum(map(str.isdigit, text.partition("-")[0])) < _SUBHEADING_DIGITS
    may_be_two_codes = len(code) > _USUAL_MAX_DIGITS and any(
        len(it) >= _HEADING_DIGITS for it in groups[1:]
    )
    if is_range or may_be_two_codes:
        return None
    # The first six digits come in pairs, so an odd length suggests a lost leading zero. The national digits
    # can have an odd length, which is accepted only if the code has a separator or a leading zero.
    start = 0
    for group in groups:
        end = start + len(group)
        may_have_odd_length = end > _SUBHEADING_DIGITS and (start > 0 or code.startswith("0"))
        if start < _SUBHEADING_DIGITS and end % 2 and not may_have_odd_length:
            return None
        start = end
    return code
