"""Shapes on an image, in pixels from its top left edge.

Coordinates are decimals of at most six places, a millionth of a pixel: finer digits in a file are noise of
floating point. So every conversion to another format and back gives exactly the same shape.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from decimal import Decimal

from precinto.annotations.reading import Value

MICROPIXEL = Decimal("0.000001")
"""The finest step of a coordinate."""
MAX_SIDE = 1_000_000
"""Pixels of an image's side: scans of whole trains have some 100,000."""
MAX_POINTS = 1_000
"""Corners of a polygon: outlines drawn by hand have some tens, traced ones some hundreds."""
SLACK = 1
"""Pixels by which a shape may stick out of its image, for other tools round; they are cut off."""

_CORNERS = 3


@dataclass(frozen=True, slots=True)
class Point:
    """A corner of a polygon."""

    x: Decimal
    y: Decimal


@dataclass(frozen=True, slots=True)
class Box:
    """An upright rectangle; `x` and `y` are of its top left corner."""

    x: Decimal
    y: Decimal
    width: Decimal
    height: Decimal

    @property
    def points(self) -> tuple[Point, ...]:
        """Its corners, clockwise from the top left one."""
        right, bottom = self.x + self.width, self.y + self.height
        return Point(self.x, self.y), Point(right, self.y), Point(right, bottom), Point(self.x, bottom)

    @property
    def bounds(self) -> Box:
        """Itself."""
        return self


@dataclass(frozen=True, slots=True)
class Polygon:
    """The area within a closed line through these points."""

    points: tuple[Point, ...]

    @property
    def bounds(self) -> Box:
        """The smallest box that holds it."""
        across, down = [it.x for it in self.points], [it.y for it in self.points]
        left, top = min(across), min(down)
        return Box(left, top, max(across) - left, max(down) - top)


Shape = Box | Polygon


def plain(number: Decimal) -> str:
    """The shortest text of a decimal, without an exponent."""
    return f"{number.normalize():f}"


@dataclass(frozen=True, slots=True)
class Image:
    """An annotated image: its file's name, and its size in pixels."""

    name: str
    width: int
    height: int


def read_box(source: Value, image: Image, corners: Sequence[Decimal]) -> Box | None:
    """The box from left, top to right, bottom; noted at `source` if there is none on this image."""
    edges = _on_image(source, image, corners)
    if edges is None:
        return None
    left, top, right, bottom = edges
    if left >= right or top >= bottom:
        source.refuse("the box has no area")
        return None
    return Box(left, top, right - left, bottom - top)


def read_polygon(source: Value, image: Image, coordinates: Sequence[Decimal]) -> Polygon | None:
    """The polygon through x, y, x, y, ...; noted at `source` if there is none on this image."""
    if len(coordinates) % 2 or not _CORNERS <= len(coordinates) // 2 <= MAX_POINTS:
        source.refuse(
            f"{len(coordinates)} numbers are not a valid polygon:"
            f" expected x and y of {_CORNERS} to {MAX_POINTS} points"
        )
        return None
    cut = _on_image(source, image, coordinates)
    if cut is None:
        return None
    polygon = Polygon(tuple(Point(x, y) for x, y in zip(cut[::2], cut[1::2], strict=True)))
    if not polygon.bounds.width or not polygon.bounds.height:
        source.refuse("the polygon has no area")
        return None
    return polygon


def _on_image(source: Value, image: Image, coordinates: Sequence[Decimal]) -> list[Decimal] | None:
    """These x, y, x, y, ... rounded, and cut off at the image's edges."""
    cut = []
    for index, it in enumerate(coordinates):
        side = image.height if index % 2 else image.width
        if not -SLACK <= it <= side + SLACK:
            axis = "y" if index % 2 else "x"
            size = f"{image.width} x {image.height}"
            source.refuse(f"{axis} = {it:.12g} is outside {image.name}, which has {size} pixels")
            return None
        cut.append(min(max(it, Decimal(0)), Decimal(side)).quantize(MICROPIXEL))
    return cut
