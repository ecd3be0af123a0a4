"""Random plates, vessels, seals, transport documents and names, with a model of how they match.

Each spelling remembers the value from which it was generated, so the model normalizes nothing.
"""

from __future__ import annotations

import random
import re
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

Document = dict[str, Any]
Leaves = dict[str, Any]
"""The scalar values of a document, by their JSON pointers."""

LISTS = {
    "plate": "vehicles",
    "vessel": "vessels",
    "seal": "seal_numbers",
    "transport-document": "transport_documents",
    "name": "named_operators",
}
"""The list of each kind of value."""
WINDOWS = dict.fromkeys(LISTS, timedelta(days=90)) | dict.fromkeys(["vessel", "seal"], timedelta(days=30))

# Some values differ from another in one character, or begin with another.
PLATES = ["SBA1234", "SBA1235", "SBA12345", "RIO2A18", "AC417KD"]
IMO_NUMBERS = ["9074729", "9839430", "9354662"]
VESSEL_NAMES = ["Msc Gulsun", "Cap Polonio", "Cap Polonio Star"]
SEALS = ["UY7730215", "UY7730216", "MLBR4409172"]
AIR_WAYBILL = "17612345675"
DOCUMENT_KINDS = {AIR_WAYBILL: "air-waybill", "MEDU8812047": "bill-of-lading", "TRK550318": "road-manifest"}
ISSUERS = ["Transportes Yaguaron", "Naviera Cuareim"]
FIRM_NAMES = ["Frigorífico Quebrachal", "Curtiembre Tacuarembó"]
LEGAL_FORMS = {"sa": ["S.A.", "SA", "Sociedad Anónima"], "ltda": ["Ltda.", "LTDA", "Limitada"]}
VALUES = {
    "plate": PLATES,
    "vessel": IMO_NUMBERS + VESSEL_NAMES,
    "seal": SEALS,
    "transport-document": list(DOCUMENT_KINDS),
    "name": FIRM_NAMES,
}
COUNTRIES = ["UY", "BR", None]

CODES = [*PLATES, *IMO_NUMBERS, *SEALS, *DOCUMENT_KINDS]
NEEDLES = [*CODES, "GULSUN", "POLONIO", "YAGUARON", "CUAREIM", "QUEBRACHAL", "CURTIEMBRE"]
"""For each value, a part that all its spellings have, apart from case and separators."""


class Spelled(str):
    """A value as somebody typed it."""

    value: str
    legal_form: str | None

    def __new__(cls, text: str, value: str, legal_form: str | None = None) -> Spelled:
        spelled = super().__new__(cls, text)
        spelled.value = value
        spelled.legal_form = legal_form
        return spelled


def spell(rng: random.Random, value: str, legal_form: str | None = None) -> Spelled:
    text = value
    if value in IMO_NUMBERS:
        text = rng.choice(["", "", "IMO ", "IMO"]) + value
    elif value in CODES:
        for at in sorted(rng.sample(range(1, len(value)), rng.randrange(3)), reverse=True):
            text = text[:at] + rng.choice(" -.") + text[at:]
    else:
        text = rng.choice([text, text.replace(" ", "-"), text.translate(str.maketrans("íó", "io"))])
        text += f" {rng.choice(LEGAL_FORMS[legal_form])}" if legal_form else ""
    return Spelled(rng.choice([text, text.upper(), text.lower()]), value, legal_form)


def needles_in(content: bytes) -> set[str]:
    """Returns the needles that the bytes have in any spelling, except within a longer number."""
    folded = content.upper().translate(None, b" -.\0")
    found = (it for it in NEEDLES if it.encode() in folded)
    return {it for it in found if not it.isdigit() or re.search(rb"(?<!\d)%b(?!\d)" % it.encode(), folded)}


def draw_entry(rng: random.Random, kind: str, value: str) -> Any:
    """Returns an entry of a list that names the value, with random further fields."""
    if kind == "seal":
        return spell(rng, value)
    if kind == "plate":
        entry = {"plate": spell(rng, value), "country": rng.choice(COUNTRIES)}
    elif kind == "vessel":
        is_number = value in IMO_NUMBERS
        number = value if is_number else rng.choice([*IMO_NUMBERS, None, None])
        name = rng.choice([*VESSEL_NAMES, None]) if is_number else value
        entry = {"imo": number and spell(rng, number), "name": name and spell(rng, name)}
    elif kind == "transport-document":
        issuer = rng.choice([*ISSUERS, ISSUERS[0], None])
        entry = {"kind": DOCUMENT_KINDS[value], "number": spell(rng, value)}
        entry["issuer"] = issuer and spell(rng, issuer)
    else:
        name = spell(rng, value, rng.choice([*LEGAL_FORMS, None]))
        entry = {"role": rng.choice(["consignor", "exporter", "carrier"]), "name": name}
        entry["country"] = rng.choice(COUNTRIES)
    return {key: it for key, it in entry.items() if it}


def draw_lists(rng: random.Random, kinds: list[str]) -> Document:
    """Returns the lists of the given kinds, in which no value occurs twice."""
    lists = {}
    for kind in kinds:
        values = rng.sample(VALUES[kind], 1 if kind == "vessel" else rng.choice([1, 1, 2]))
        lists[LISTS[kind]] = [draw_entry(rng, kind, it) for it in values]
    return lists


def leaves_of(value: Any, pointer: str = "") -> Leaves:
    if not isinstance(value, dict | list):
        return {} if value is None else {pointer: value}
    parts = value.items() if isinstance(value, dict) else enumerate(value)
    return {at: it for key, part in parts for at, it in leaves_of(part, f"{pointer}/{key}").items()}


def entries(leaves: Leaves, kind: str) -> list[Document]:
    """Returns the entries of a list. The entry of a seal has the single field `number`."""
    found: dict[str, Document] = {}
    for pointer, value in leaves.items():
        _, name, *rest = pointer.split("/")
        if name == LISTS[kind]:
            found.setdefault(rest[0], {})[rest[1] if rest[1:] else "number"] = value
    return list(found.values())


def values_of(leaves: Leaves, kind: str) -> set[str]:
    spellings = (it for entry in entries(leaves, kind) for it in entry.values() if isinstance(it, Spelled))
    return {it.value for it in spellings}


def compare(one: Document, other: Document, field: str) -> bool | None:
    """Returns whether two entries have the same value in a field, or `None` if one lacks the field."""
    if field not in one or field not in other:
        return None
    return getattr(one[field], "value", one[field]) == getattr(other[field], "value", other[field])


def match_entries(kind: str, one: Document, other: Document) -> bool | None:
    """Returns whether the match of two entries flags, or `None` if they do not match."""
    is_same_country = compare(one, other, "country") is not False
    if kind == "plate":
        return (compare(one, other, "plate") and is_same_country) or None
    if kind == "vessel":
        is_same_number = compare(one, other, "imo")
        is_same = compare(one, other, "name") if is_same_number is None else is_same_number
        return False if is_same else None
    if kind == "name":
        forms = {one["name"].legal_form, other["name"].legal_form} - {None}
        return False if compare(one, other, "name") and is_same_country and len(forms) < 2 else None
    if not compare(one, other, "number"):
        return None
    return one["number"].value == AIR_WAYBILL or bool(compare(one, other, "issuer"))


def matches(declared: Leaves, found: Leaves) -> Iterator[tuple[str, bool]]:
    """Yields the kind of each pair of matching entries, and whether the pair flags."""
    for kind in LISTS:
        for one in entries(declared, kind):
            for other in entries(found, kind):
                if (flags := match_entries(kind, one, other)) is not None:
                    yield kind, flags
