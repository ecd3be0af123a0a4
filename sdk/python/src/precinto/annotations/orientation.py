"""EXIF orientation: tools draw on the displayed image, and annotations refer to the stored pixels."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from precinto.annotations.records import AnnotationSet
from precinto.annotations.shapes import Box, Image, Point, Polygon, Shape

_UPRIGHT = 1
"""The EXIF orientation of an image that is displayed as it is stored."""
_INVERSE = {6: 8, 8: 6}
"""The EXIF orientations 6 and 8 are opposite quarter turns. Every other orientation is its own inverse."""
_TRANSPOSED = (5, 6, 7, 8)
"""The EXIF orientations that swap width and height."""


def turned(image: Image) -> Image:
    """Returns the image with width and height swapped if its orientation swaps them."""
    if image.orientation in _TRANSPOSED:
        return replace(image, width=image.height, height=image.width)
    return image


def as_stored(displayed: AnnotationSet) -> AnnotationSet:
    """Converts sizes and shapes from the displayed images to the stored pixels."""
    return _convert(displayed, {})


def as_displayed(stored: AnnotationSet) -> AnnotationSet:
    """Converts sizes and shapes from the stored pixels to the displayed images."""
    return _convert(stored, _INVERSE)


def _convert(source: AnnotationSet, orientation_overrides: Mapping[int, int]) -> AnnotationSet:
    annotations = []
    for annotation in source.annotations:
        image = source.images[annotation.image]
        orientation = orientation_overrides.get(image.orientation, image.orientation)
        annotations.append(
            annotation
            if orientation == _UPRIGHT
            else replace(annotation, shape=_reorient_shape(annotation.shape, image, orientation))
        )
    return AnnotationSet(tuple(map(turned, source.images)), tuple(annotations))


def _reorient_shape(shape: Shape, image: Image, orientation: int) -> Shape:
    points = []
    for point in shape.points:
        x = image.width - point.x if orientation in (2, 3, 6, 7) else point.x
        y = image.height - point.y if orientation in (3, 4, 7, 8) else point.y
        points.append(Point(y, x) if orientation in _TRANSPOSED else Point(x, y))
    polygon = Polygon(tuple(points))
    return polygon.bounds if isinstance(shape, Box) else polygon
