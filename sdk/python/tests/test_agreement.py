"""Tests the measures of agreement between annotators against known values, and the proposed labels."""

from __future__ import annotations

from decimal import Decimal
from fractions import Fraction

import pytest

from precinto.annotations import (
    Annotation,
    AnnotationSet,
    Box,
    Image,
    Point,
    Polygon,
    cohen_kappa,
    compare,
    fleiss_kappa,
    iou,
)


def box(x: int, y: int, width: int, height: int) -> Box:
    return Box(Decimal(x), Decimal(y), Decimal(width), Decimal(height))


def polygon(*corners: tuple[float, float]) -> Polygon:
    return Polygon(tuple(Point(Decimal(str(x)), Decimal(str(y))) for x, y in corners))


# --- Overlap ------------------------------------------------------------------------------------------

SQUARE = box(0, 0, 4, 4)
CUP = polygon((0, 0), (1, 0), (1, 3), (3, 3), (3, 0), (4, 0), (4, 4), (0, 4))
"""A square of area 16 with a notch at the top. The remaining area is 10."""
BOW_TIE = polygon((0, 0), (4, 4), (4, 0), (0, 4))
"""A left and a right triangle, each of area 4."""


@pytest.mark.parametrize(
    ("first", "second", "overlap"),
    [
        (box(0, 0, 2, 2), box(1, 1, 2, 2), Fraction(1, 7)),
        (box(0, 0, 2, 2), box(2, 0, 2, 2), 0),
        (SQUARE, SQUARE, 1),
        (SQUARE, polygon(*((float(it.x), float(it.y)) for it in reversed(SQUARE.points))), 1),
        (SQUARE, CUP, Fraction(10, 16)),
        (CUP, box(0, 0, 4, 1), Fraction(2, 12)),
        (CUP, box(1, 0, 2, 3), 0),
        (SQUARE, BOW_TIE, Fraction(8, 16)),
        (BOW_TIE, BOW_TIE, 1),
        # Two mirrored triangles of area 8 overlap in an area of 4, so their union is 8 + 8 - 4.
        (polygon((0, 0), (4, 0), (0, 4)), polygon((0, 0), (4, 0), (4, 4)), Fraction(4, 12)),
        # Crossings between millionths of a pixel are exact, too.
        (polygon((0, 0), (3, 0), (0, 1)), polygon((0, 0), (3, 0), (3, 1)), Fraction(1, 3)),
        # Without any area.
        (polygon((0, 0), (1, 1), (2, 2)), polygon((0, 0), (1, 1), (2, 2)), 0),
    ],
)
def test_overlap(first: Box | Polygon, second: Box | Polygon, overlap: Fraction) -> None:
    assert iou(first, second) == iou(second, first) == overlap


# --- Labels -------------------------------------------------------------------------------------------


def test_cohen_kappa() -> None:
    """Two raters both accept 20 and both refuse 15 of 50 applications: agreement 0.7, by chance 0.5."""
    pairs = [("yes", "yes")] * 20 + [("yes", "no")] * 5 + [("no", "yes")] * 10 + [("no", "no")] * 15
    assert cohen_kappa([a for a, _ in pairs], [b for _, b in pairs]) == Fraction(2, 5)
    assert cohen_kappa(["a", "b"], ["b", "a"]) == -1
    assert cohen_kappa(["a", "a"], ["a", "a"]) is None
    assert cohen_kappa([], []) is None


def test_fleiss_kappa() -> None:
    """A textbook example: 14 raters put 10 subjects into 5 classes; 0.378 agree, 0.213 by chance."""
    counts = ["0000e", "02642", "00356", "03920", "22811", "77000", "32630", "25322", "65210", "02237"]
    subjects = [
        [label for label, times in zip("abcde", row, strict=True) for _ in range(int(times, 16))]
        for row in counts
    ]
    kappa = fleiss_kappa(subjects)
    assert kappa is not None
    assert round(float(kappa), 3) == 0.210
    assert fleiss_kappa([["a", "a", "a"], ["b", "b", "b"]]) == 1
    assert fleiss_kappa([]) is None
    with pytest.raises(ValueError, match="the same two or more annotators"):
        fleiss_kappa([["a", "b"], ["a"]])


# --- Sets ---------------------------------------------------------------------------------------------

IMAGES = (Image("a.png", 100, 100), Image("b.png", 100, 100))


def drawn(*shapes: tuple[int, str, Box], images: tuple[Image, ...] = IMAGES) -> AnnotationSet:
    return AnnotationSet(
        images,
        tuple(Annotation(str(n), image, label, it) for n, (image, label, it) in enumerate(shapes, 1)),
    )


def test_most_annotators_are_followed_and_the_others_heard() -> None:
    gun = box(10, 10, 20, 20)
    knife = box(50, 50, 10, 10)
    comparison = compare(
        [
            drawn((0, "gun", box(11, 10, 20, 20)), (1, "knife", knife)),
            drawn((0, "gun", gun), (1, "pen", knife)),
            drawn((0, "toy", box(9, 10, 20, 20)), (0, "gun", box(70, 70, 5, 5))),
        ]
    )
    seen = [[it and it.label for it in finding.said] for finding in comparison.findings]
    assert seen == [["gun", "gun", "toy"], [None, None, "gun"], ["knife", "pen", None]]
    assert all(it.is_contested for it in comparison.findings)
    # The middle box wins, because it overlaps both others best. The other objects have no majority.
    assert comparison.consensus() == drawn((0, "gun", gun))
    assert comparison.findings[0].overlap == (Fraction(19, 21) * 2 + Fraction(18, 22)) / 3


def test_two_annotators_must_both_say_so() -> None:
    thing = box(10, 10, 20, 20)
    one = drawn((0, "gun", thing), (1, "knife", thing))
    assert compare([one, one]).consensus() == one
    assert not any(it.is_contested for it in compare([one, one]).findings)
    assert compare([one, drawn((0, "gun", thing))]).consensus() == drawn((0, "gun", thing))


def test_an_object_is_one_of_each_annotator_at_most() -> None:
    """Two things side by side, drawn by both: the best overlap decides, not the order."""
    first = box(10, 10, 20, 20)
    second = box(14, 10, 20, 20)
    findings = compare(
        [drawn((0, "a", first), (0, "b", second)), drawn((0, "b", second), (0, "a", first))]
    ).findings
    assert [[it and it.label for it in finding.said] for finding in findings] == [["a", "a"], ["b", "b"]]


def test_shapes_that_only_a_third_one_joins_are_apart() -> None:
    chain = [box(0, 0, 10, 10), box(3, 0, 10, 10), box(6, 0, 10, 10)]
    findings = compare([drawn((0, "gun", it)) for it in chain]).findings
    assert [sum(it is not None for it in finding.said) for finding in findings] == [2, 1]
    # One of three pairs of annotators overlaps at all.
    assert [it.overlap for it in findings] == [Fraction(7, 13) / 3, 0]


def test_images_are_known_by_their_names() -> None:
    thing = box(10, 10, 20, 20)
    other_order = drawn((1, "gun", thing), images=(Image("c.png", 9, 9), IMAGES[0]))
    comparison = compare([drawn((0, "gun", thing), (1, "gun", thing)), other_order])
    assert comparison.images == IMAGES[:1]
    assert comparison.consensus() == drawn((0, "gun", thing), images=IMAGES[:1])


def test_agreement_is_told_by_label() -> None:
    thing = box(10, 10, 20, 20)
    one = drawn((0, "gun", thing), (1, "pen", thing))
    other = drawn((0, "gun", thing), (0, "pen", thing))
    assert compare([one, other]).kappas == {"gun": 1, "pen": -1}
    assert compare([one, one, other]).kappas == {"gun": 1, "pen": Fraction(-1, 3)}
