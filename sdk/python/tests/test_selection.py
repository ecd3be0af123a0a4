"""Tests the selection of a scan's images for a training set, by review state and label meanings."""

from __future__ import annotations

import io
from datetime import UTC, datetime
from decimal import Decimal
from itertools import permutations
from types import SimpleNamespace

import pytest

from library_data import ANA, LUIS, box
from precinto.library import ReviewState, Scan, ScanObject, ScanReview
from precinto.library._meanings import HeldTable
from precinto.library.labels import LabelTable
from precinto.library.selection import Selection
from precinto.library.spool import Spool
from precinto.library.types import AgreedShare, AgreedTerms, ScanLabels, ScanTable
from precinto.records import AnnotationState, Licence, Modality

MEANINGS = {"T1": "Pistol", "T2": "Knife"}
HELD = HeldTable(
    table="cargo", version="2", owner="uy-dna", sha256="", descriptions=MEANINGS, meanings=MEANINGS
)
TABLE = LabelTable(
    owner="uy-dna", name="cargo", version=SimpleNamespace(label="2"), classes={"T1": 0, "T2": 1}, held=HELD
)
CLEAN = {"irregularities": []}


def drawn(key, label, *, image=0, x=0, author=ANA, review="accepted"):
    return {
        "id": key,
        "image": image,
        "label": label,
        "shape": box(x, 0, 5, 5),
        "author": author,
        "review": review,
    }


def scan_of(
    state, *annotations, holds=(), goods=None, meanings=MEANINGS, owner="pe-sunat", views=1, **facts
):
    """Returns a scan with one object for each annotation. If contested, the proposed ones are open."""
    image = {"sha256": "0" * 64, "bytes": 1, "format": "png", "width": 40, "height": 30}
    record = {
        "member": "pe-sunat",
        "id": "1",
        "version": 1,
        "commitment": "",
        "recorded": datetime.now(UTC),
        "nature": "real",
        "tags": (),
        "licence": Licence.OPEN,
        "modality": Modality.X_RAY,
        "images": views,
        "categories": (),
        "annotation": AnnotationState.NONE,
        "sharing": SimpleNamespace(agreements=["pool"]),
        "document": {"images": [image] * views, "goods": goods or {}, "annotations": list(annotations)},
    }
    objects = tuple(
        ScanObject(
            image=it["image"],
            annotations=(it["id"],),
            overlap=1,
            unanimous=True,
            settled=state != "contested" or it["review"] != "proposed",
            consensus=it["id"] if it["id"] in holds else None,
        )
        for it in annotations
    )
    review = ScanReview(
        state=ReviewState(state),
        annotators=2,
        overlap=None,
        consensus=holds,
        objects=objects,
        truncated=False,
    )
    table = ScanTable(owner=owner, name="cargo", table="cargo", version="1", sha256="", held=True)
    labels = ScanLabels(table=table, meanings=meanings, descriptions=meanings)
    return Scan(record=SimpleNamespace(**record | facts), review=review, labels=labels)


def selection(*options, withheld=()):
    terms = AgreedTerms(purposes=(), shares=(AgreedShare(type="reference-data", withheld=withheld),))
    flags = {it: it in options for it in ("research", "unreviewed", "unannotated")}
    return Selection(
        table=TABLE, validation=Decimal(0), terms=lambda _: terms, spool=Spool(io.BytesIO()), **flags
    )


def outcome(scan, *options, withheld=()):
    """Returns the labels of each image in the set, and then the reasons of the omissions."""
    entry = selection(*options, withheld=withheld).entry(scan)
    return [*(it.labels for it in entry.views), *(it.reason for it in entry.omissions)]


@pytest.mark.parametrize(
    ("state", "goods", "by_default", "with_unreviewed", "with_unannotated"),
    [
        ("reviewed", {}, (), (), ()),
        ("adjudicated", CLEAN, (), (), ()),
        ("reviewed", {"irregularities": ["drugs"]}, "not-annotated", "not-annotated", "not-annotated"),
        ("proposed", {}, "unreviewed", (), "unreviewed"),
        ("proposed", CLEAN, "unreviewed", (), ()),
        ("none", {}, "not-annotated", "not-annotated", "not-annotated"),
        ("none", CLEAN, "not-annotated", "not-annotated", ()),
    ],
)
def test_which_empty_scans_are_negatives(state, goods, by_default, with_unreviewed, with_unannotated):
    scan = scan_of(state, goods=goods, meanings={})
    assert outcome(scan) == [by_default]
    assert outcome(scan, "unreviewed") == [with_unreviewed]
    assert outcome(scan, "unannotated") == [with_unannotated]


def test_what_an_agreement_withholds_never_becomes_background():
    assert outcome(scan_of("reviewed", categories=("drugs",))) == ["not-annotated"]
    assert outcome(scan_of("reviewed"), withheld=("/annotations",)) == ["annotations-withheld"]


def test_an_empty_view_is_no_negative_beside_a_doubt():
    contested = scan_of("contested", drawn("1", "T1", review="proposed"), goods=CLEAN, views=2)
    assert outcome(contested) == ["unsettled", "unsettled"]
    assert outcome(scan_of("reviewed", drawn("1", "T1"), holds=("1",), views=2)) == [
        ("T1",),
        "not-annotated",
    ]


def test_only_the_labels_that_hold_must_mean_the_same():
    annotations = (drawn("1", "T1"), drawn("2", "T2", x=20))
    meanings = {"T1": "Banknotes", "T2": "Knife"}
    assert outcome(scan_of("adjudicated", *annotations, holds=("2",), meanings=meanings)) == [("T2",)]
    entry = selection().entry(scan_of("reviewed", *annotations, holds=("1", "2"), meanings=meanings))
    (omission,) = entry.omissions
    assert (entry.views, omission.reason) == ([], "other-taxonomy")
    assert omission.detail.startswith(
        'T1 is "Banknotes" in pe-sunat/cargo 1, and "Pistol" in uy-dna/cargo 2.'
    )
    assert omission.detail.endswith("--table pe-sunat/cargo --table-version 1")


@pytest.mark.parametrize(("owner", "reason"), [("uy-dna", "unknown-label"), ("pe-sunat", "other-taxonomy")])
def test_a_label_that_the_table_lacks_costs_its_image(owner, reason):
    scan = scan_of("reviewed", drawn("1", "T9"), holds=("1",), meanings={"T9": "Drill"}, owner=owner)
    assert outcome(scan) == [reason]


def test_the_order_and_the_ids_of_annotations_do_not_reach_the_set():
    found = set()
    for order in permutations([("T2", 0, ANA), ("T1", 10, LUIS), ("T1", 20, ANA)]):
        annotations = [drawn(f"a{n}", label, x=x, author=who) for n, (label, x, who) in enumerate(order)]
        rules = selection()
        (view,) = rules.entry(scan_of("reviewed", *annotations, holds=("a0", "a1", "a2"))).views
        found.add(rules.spool.displayed(view))
    assert len(found) == 1
