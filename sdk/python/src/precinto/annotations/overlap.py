"""Exact intersection over union (IoU) of two shapes."""

from __future__ import annotations

from collections.abc import Iterator
from fractions import Fraction
from itertools import combinations, pairwise
from typing import NamedTuple

from precinto.annotations.shapes import MICROPIXEL, Shape


class _Edge(NamedTuple):
    """An edge that is not horizontal, directed downwards. Coordinates are in millionths of a pixel."""

    x: int
    """The x coordinate of the top end."""
    top: int
    bottom: int
    run: int
    """Horizontal distance from the top end to the bottom end."""
    shape_index: int
    """0 for an edge of the first shape, 1 for an edge of the second."""


def iou(first: Shape, second: Shape) -> Fraction:
    """Intersection over union: the common area divided by the area that either covers, from 0 to 1.

    Both shapes are cut into horizontal strips at each corner and each crossing of two edges. No edges cross
    within a strip, so the area between two edges is the strip's height times their distance at half height.
    Polygons may be concave or cross themselves: an area that is enclosed twice is outside (even-odd rule).
    The time is quadratic in the number of corners: about 0.2 s for two outlines of 100.
    """
    if not _bounds_overlap(first, second):
        return Fraction(0)
    edges = [*_edges(first, 0), *_edges(second, 1)]
    corner_ys = {level for it in edges for level in (it.top, it.bottom)}
    strips = pairwise(sorted(corner_ys.union(_crossings(edges))))
    intersection_area = Fraction(0)
    union_area = Fraction(0)
    for top, bottom in strips:
        intersection, union = _widths(edges, top, bottom)
        intersection_area += intersection * (bottom - top)
        union_area += union * (bottom - top)
    return intersection_area / union_area if union_area else Fraction(0)


def _bounds_overlap(first: Shape, second: Shape) -> bool:
    a = first.bounds
    b = second.bounds
    overlaps_in_x = a.x < b.x + b.width and b.x < a.x + a.width
    return overlaps_in_x and a.y < b.y + b.height and b.y < a.y + a.height


def _edges(shape: Shape, shape_index: int) -> Iterator[_Edge]:
    corners = [(int(it.x / MICROPIXEL), int(it.y / MICROPIXEL)) for it in shape.points]
    for start, end in zip(corners, corners[1:] + corners[:1], strict=True):
        (x, top), (bottom_x, bottom) = sorted((start, end), key=lambda corner: corner[1])
        if top != bottom:
            yield _Edge(x, top, bottom, bottom_x - x, shape_index)


def _crossings(edges: list[_Edge]) -> Iterator[Fraction]:
    """Yields the y coordinates at which two edges cross."""
    for a, b in combinations(edges, 2):
        top = max(a.top, b.top)
        bottom = min(a.bottom, b.bottom)
        if top >= bottom:
            continue
        heights = a.bottom - a.top, b.bottom - b.top
        denominator = a.run * heights[1] - b.run * heights[0]
        if denominator:
            numerator = (
                (b.x - a.x) * heights[0] * heights[1]
                + a.top * a.run * heights[1]
                - b.top * b.run * heights[0]
            )
            level = Fraction(numerator, denominator)
            if top < level < bottom:
                yield level


def _widths(edges: list[_Edge], top: int | Fraction, bottom: int | Fraction) -> tuple[Fraction, Fraction]:
    """Returns the widths of the shapes' intersection and of their union, at half the height of a strip."""
    middle = Fraction(top + bottom) / 2
    edge_positions = sorted(
        (edge.x + (middle - edge.top) * edge.run / (edge.bottom - edge.top), edge.shape_index)
        for edge in edges
        if edge.top <= top and bottom <= edge.bottom
    )
    is_inside = [False, False]
    intersection = Fraction(0)
    union = Fraction(0)
    for (x, shape_index), (next_x, _) in pairwise(edge_positions):
        is_inside[shape_index] = not is_inside[shape_index]
        intersection += (next_x - x) * all(is_inside)
        union += (next_x - x) * any(is_inside)
    return intersection, union
