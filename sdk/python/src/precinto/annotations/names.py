"""Matches image names that different tools write with different directories, case or Unicode form."""

from __future__ import annotations

import unicodedata
from collections.abc import Callable, Iterable
from pathlib import PureWindowsPath


def folded(name: str) -> str:
    """Returns the name in one case and one Unicode form, with forward slashes."""
    return unicodedata.normalize("NFC", unicodedata.normalize("NFD", name).casefold()).replace("\\", "/")


def file_name(name: str) -> str:
    """Returns the name without its directories."""
    return PureWindowsPath(name).name


_NORMALIZERS: tuple[Callable[[str], str], ...] = (str, folded, file_name, lambda it: folded(file_name(it)))
"""Functions that are applied to names before they are compared, the strictest comparison first."""


class NameIndex:
    """An index that finds a name even if it is spelled differently."""

    def __init__(self, names: Iterable[str]) -> None:
        self._positions: list[dict[str, list[int]]] = [{} for _ in _NORMALIZERS]
        for position, name in enumerate(names):
            for normalize, positions in zip(_NORMALIZERS, self._positions, strict=True):
                positions.setdefault(normalize(name), []).append(position)

    def find(self, name: str) -> int | None:
        """Returns the position of the closest match, or `None` if there is none or several."""
        for normalize, positions in zip(_NORMALIZERS, self._positions, strict=True):
            if matches := positions.get(normalize(name)):
                return matches[0] if len(matches) == 1 else None
        return None
