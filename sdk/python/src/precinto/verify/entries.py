"""Matches a list entry, as an officer typed it, against an identifier or an authorization number."""

from __future__ import annotations

import re
from string import ascii_lowercase

from precinto.aeo_types import Identifier, Scheme

_REPLACEMENTS: dict[int, str | None] = {
    # Invisible characters are removed. Dashes and other separators become "-" and " ".
    **dict.fromkeys((0xAD, 0x200B, 0x200E, 0x200F, 0x2060, 0xFEFF)),
    **dict.fromkeys((*range(0x2010, 0x2016), 0x2212, 0xFE58, 0xFE63, 0xFF0D), "-"),
    **dict.fromkeys((*b"\t/:#", 0xA0, 0xB0, 0xBA, *range(0x2000, 0x200B), 0x202F, 0x205F, 0x3000), " "),
    ord(","): ".",
    **{ord(it): it.upper() for it in ascii_lowercase + "ñ"},
    # Arabic-Indic, Persian and full-width digits become ASCII digits.
    **{zero + digit: str(digit) for zero in (0x660, 0x6F0, 0xFF10) for digit in range(10)},
}
_NATIONAL_SCHEMES = {it[:2].upper(): it.value for it in Scheme if "-" in it and it is not Scheme.US_MID}
"""The national schemes, by country."""
_AMBIGUOUS_END = re.compile(r"(-|\.0*|[0-9][ .-][0-9]{3})\Z")
"""Matches an ending which suggests that a number lacks its check digit or has decimal places."""
_MAX_PREFIX_LENGTH = 24
"""The maximum length of the labels before an identifier, such as "BR CNPJ No", without separators."""


def text_of(entry: str) -> str:
    """Returns an entry with its digits, separators and letter case normalized."""
    return entry.translate(_REPLACEMENTS).strip(" ")


def is_number(entry: str, number: str) -> bool:
    """Whether an entry matches the authorization number `number`."""
    return re.sub("[ -]+", lambda run: "-" if " " in run[0] else run[0], text_of(entry)) == number


def spells(entry: str, identifier: Identifier) -> bool:
    """Whether an entry matches an identifier. Labels such as "BR CNPJ No" may precede the identifier."""
    scheme = identifier.scheme
    value = identifier.value
    text = text_of(entry)
    if scheme == Scheme.TIN and value[:2] in _NATIONAL_SCHEMES:
        scheme = _NATIONAL_SCHEMES[value[:2]]
        value = value[2:]
    is_national = scheme in _NATIONAL_SCHEMES.values()
    padding_digit = "0" if is_national else ""
    value = value.lstrip(padding_digit)
    compact = re.sub("[ .-]", "", text)
    if scheme not in tuple(Scheme) or not value or not compact.endswith(value):
        return False
    if is_national and _AMBIGUOUS_END.search(text):
        return False
    prefix = compact.removesuffix(value).rstrip(padding_digit)
    if not prefix:
        return True
    labels = scheme.upper().replace("-", "|") + ("|TIN" if is_national else "")
    pattern = f"({labels})({labels}|N|NO|NR|NRO|NUM|NUMBER)*"
    return (
        scheme != Scheme.AEO and len(prefix) <= _MAX_PREFIX_LENGTH and bool(re.fullmatch(pattern, prefix))
    )
