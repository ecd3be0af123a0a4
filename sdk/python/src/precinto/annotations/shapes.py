"""Shapes on an image, in pixels from its top left edge.

Coordinates are decimals with at most six places; further digits in a file are floating-point noise. A round
trip through another format therefore preserves each shape exactly.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from decimal import Decimal

from precinto.annotations.reading import LOG, Value

MICROPIXEL = Decimal("0.000001")
"""The finest step of a coordinate."""
MAX_SIDE = 1_000_000
"""Maximum width or height of an image, in pixels. Scans of whole trains have about 100,000."""
MAX_POINTS = 1_000
"""Maximum number of a polygon's corners. Drawn outlines have tens, and traced outlines hundreds."""
SLACK = 1
"""Pixels by which a shape may exceed its image, because other tools round. The excess is clipped."""

_MIN_CORNERS = 3
_MAX_DEGREES = 3600


@dataclass(frozen=True, slots=True)
class Point:
    """A corner of a polygon."""

    x: Decimal
    y: Decimal


@dataclass(frozen=True, slots=True)
class Box:
    """An axis-aligned rectangle; `x` and `y` are its top left corner."""

    x: Decimal
    y: Decimal
    width: Decimal
    height: Decimal

    @property
    def points(self) -> tuple[Point, ...]:
        """The corners, clockwise from the top left."""
        right = self.x + self.width
        bottom = self.y + self.height
        return Point(self.x, self.y), Point(right, self.y), Point(right, bottom), Point(self.x, bottom)

    @property
    def bounds(self) -> Box:
        """The bounding box, which is the box itself."""
        return self


@dataclass(frozen=True, slots=True)
class Polygon:
    """The area within a closed line through these points."""

    points: tuple[Point, ...]

    @property
    def bounds(self) -> Box:
        """The polygon's bounding box."""
        xs = [it.x for it in self.points]
        ys = [it.y for it in self.points]
        left = min(xs)
        top = min(ys)
        return Box(left, top, max(xs) - left, max(ys) - top)


Shape = Box | Polygon


def whole_image(width: int, height: int) -> Box:
    """Returns a box that covers the whole image, for a label that has no position."""
    return Box(Decimal(0), Decimal(0), Decimal(width), Decimal(height))


def plain(number: Decimal) -> str:
    """Formats a decimal in its shortest form, without an exponent."""
    return f"{number.normalize():f}"


@dataclass(frozen=True, slots=True)
class Image:
    """An annotated image: its file's name, and its size in pixels."""

    name: str
    width: int
    height: int
    orientation: int = field(default=1, compare=False)
    """EXIF orientation, from 1 to 8. The size and all shapes refer to the stored pixels."""


def read_box(source: Value, image: Image, corners: Sequence[Decimal], *, clip: bool = False) -> Box | None:
    """Reads a box from left, top, right, bottom. Reports a problem at `source` if the box is invalid."""
    if clip and _exceeds_image(image, corners):
        sides = (image.width, image.height) * 2
        clipped_corners = [
            min(max(it, Decimal(0)), Decimal(side)) for it, side in zip(corners, sides, strict=True)
        ]
        if clipped_corners[0] < clipped_corners[2] and clipped_corners[1] < clipped_corners[3]:
            LOG.warning("%s: clipped to the image", source.place)
            corners = clipped_corners
    edges = _round_and_clip(source, image, corners)
    if edges is None:
        return None
    left, top, right, bottom = edges
    if left >= right or top >= bottom:
        source.refuse("the box has no area")
        return None
    return Box(left, top, right - left, bottom - top)


def read_polygon(
    source: Value, image: Image, coordinates: Sequence[Decimal], *, clip: bool = False
) -> Polygon | None:
    """Reads a polygon from x, y, x, y, ... Reports a problem at `source` if the polygon is invalid."""
    if len(coordinates) % 2 or not _MIN_CORNERS <= len(coordinates) // 2 <= MAX_POINTS:
        source.refuse(
            f"{len(coordinates)} numbers are not a valid polygon:"
            f" expected x and y of {_MIN_CORNERS} to {MAX_POINTS} points"
        )
        return None
    if clip and _exceeds_image(image, coordinates):
        visible_part = _clip_polygon(image, coordinates)
        if _MIN_CORNERS <= len(visible_part) // 2 <= MAX_POINTS:
            LOG.warning("%s: clipped to the image", source.place)
            coordinates = visible_part
    rounded_values = _round_and_clip(source, image, coordinates)
    if rounded_values is None:
        return None
    polygon = Polygon(
        tuple(Point(x, y) for x, y in zip(rounded_values[::2], rounded_values[1::2], strict=True))
    )
    if not polygon.bounds.width or not polygon.bounds.height:
        source.refuse("the polygon has no area")
        return None
    return polygon


def read_rotated(
    source: Value, image: Image, corners: Sequence[Decimal], degrees: Decimal, *, clip: bool = False
) -> Shape | None:
    """Reads a box that is rotated clockwise around its centre, as a polygon.

    Tools let the corners of a rotated box leave the image, so the polygon is always clipped.
    """
    left, top, right, bottom = corners
    if abs(degrees) > _MAX_DEGREES:
        source.refuse(f"the rotation {degrees:.12g} is not an angle in degrees")
        return None
    # Rotation by a multiple of 180 degrees changes nothing. `read_box` also refuses a box without area.
    if degrees % 180 == 0 or left >= right or top >= bottom:
        return read_box(source, image, corners, clip=clip)
    angle = math.radians(degrees)
    cos, sin = (Decimal(f"{it:.15f}") for it in (math.cos(angle), math.sin(angle)))
    x = (left + right) / 2
    y = (top + bottom) / 2
    coordinates: list[Decimal] = []
    for it in Box(left - x, top - y, right - left, bottom - top).points:
        coordinates += (x + it.x * cos - it.y * sin, y + it.x * sin + it.y * cos)
    return read_polygon(source, image, coordinates, clip=True)


def _exceeds_image(image: Image, coordinates: Sequence[Decimal]) -> bool:
    sides = (image.width, image.height)
    return any(not -SLACK <= it <= sides[index % 2] + SLACK for index, it in enumerate(coordinates))


def _clip_polygon(image: Image, coordinates: Sequence[Decimal]) -> list[Decimal]:
    """Returns the part of a polygon that is on the image (Sutherland-Hodgman)."""
    points = list(zip(coordinates[::2], coordinates[1::2], strict=True))
    for axis, limit, sign in ((0, 0, 1), (1, 0, 1), (0, image.width, -1), (1, image.height, -1)):
        clipped_points = []
        for start, end in zip(points, points[1:] + points[:1], strict=True):
            # The distance from the image's edge is positive inside the image, and negative outside.
            start_distance, end_distance = ((it[axis] - limit) * sign for it in (start, end))
            if start_distance >= 0:
                clipped_points.append(start)
            if start_distance * end_distance < 0:
                fraction = start_distance / (start_distance - end_distance)
                clipped_points.append(
                    (start[0] + (end[0] - start[0]) * fraction, start[1] + (end[1] - start[1]) * fraction)
                )
        points = clipped_points
    return [number for it in points for number in it]


def _round_and_clip(source: Value, image: Image, coordinates: Sequence[Decimal]) -> list[Decimal] | None:
    """Rounds the coordinates (x, y, ...) and clips them to the image.

    Returns `None` if a coordinate is more than `SLACK` pixels outside the image.
    """
    rounded_values = []
    for index, coordinate in enumerate(coordinates):
        side = image.height if index % 2 else image.width
        if not -SLACK <= coordinate <= side + SLACK:
            axis = "y" if index % 2 else "x"
            size = f"{image.width} x {image.height}"
            source.refuse(f"{axis} = {coordinate:.12g} is outside {image.name}, which has {size} pixels")
            return None
        rounded_values.append(min(max(coordinate, Decimal(0)), Decimal(side)).quantize(MICROPIXEL))
    return rounded_values
