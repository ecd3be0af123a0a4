"""The division of a training set into training and validation scans."""

from __future__ import annotations

from datetime import UTC, datetime
from decimal import Decimal
from itertools import pairwise

from precinto.library.consignments import split_by_consignment
from precinto.library.plan import Entry, split_of


def test_the_split_is_fixed_and_has_the_requested_share() -> None:
    splits = [split_of("uy-dna", f"{n:032x}", Decimal("0.2")) for n in range(2000)]
    assert 350 < splits.count("val") < 450
    assert [n for n in range(20) if splits[n] == "val"] == [1, 4, 9, 12, 16, 18]


def test_consignments_are_joined_through_other_records() -> None:
    def splits(*tags: tuple[str, ...]) -> list[str]:
        common = {"version": 1, "commitment": "", "recorded": datetime.now(UTC), "reference": None}
        common |= {"agreement": None, "nature": "real", "licence": "open", "unreviewed": False}
        entries = [Entry(member="uy-dna", id="", split="own", tags=it, **common) for it in tags]
        split_by_consignment(entries, Decimal("0.5"))
        return [it.split for it in entries]

    tags = [f"{n:02}" for n in range(40)]
    alone = [split_of("consignment", it, Decimal("0.5")) for it in tags]
    assert (splits(*((it,) for it in tags), ()), set(alone)) == ([*alone, "own"], {"train", "val"})
    chain = list(pairwise(tags))
    assert splits(*chain[::2], *chain[:0:-2], *chain[1::2]) == [alone[0]] * 58
