"""YOLO: a text file per image with a line per object, in fractions of the image's width and height.

A line is `class x y width height`, with x and y of the *centre*, or `class x1 y1 x2 y2 x3 y3 ...` for an
outline. The class is a line number, from 0, of the file `classes.txt`. Sizes of images stand nowhere.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from decimal import Decimal

from precinto.annotations.reading import AnnotationError, Value, numbers
from precinto.annotations.records import Annotation, AnnotationSet, finish
from precinto.annotations.shapes import Box, Image, Shape, plain, read_box, read_polygon

CLASSES = "classes.txt"
"""The file with the labels."""

_STEP = Decimal(1).scaleb(-14)
"""So fine that on the widest image a coordinate comes back to its millionth of a pixel."""
_BOX_NUMBERS = 4


def to_yolo(annotations: AnnotationSet) -> dict[str, str]:
    """Files by name. Labels and shapes alone are kept."""
    labels = sorted({it.label for it in annotations.annotations})
    files = {CLASSES: "".join(f"{label}\n" for label in labels)}
    for stem, image, drawn in zip(
        annotations.stems(), annotations.images, annotations.by_image(), strict=True
    ):
        lines = [f"{labels.index(it.label)} {_fractions(it.shape, image)}\n" for it in drawn]
        if f"{stem}.txt" == CLASSES:
            raise AnnotationError([f"{image.name}: its file would be {CLASSES}, which holds the labels"])
        files[f"{stem}.txt"] = "".join(lines)
    return files


def _fractions(shape: Shape, image: Image) -> str:
    if isinstance(shape, Box):
        centre = (shape.x + shape.width / 2, shape.y + shape.height / 2)
        pixels = [*centre, shape.width, shape.height]
    else:
        pixels = [number for it in shape.points for number in (it.x, it.y)]
    sides = (image.width, image.height)
    return " ".join(plain((it / sides[index % 2]).quantize(_STEP)) for index, it in enumerate(pixels))


def from_yolo(files: Mapping[str, str], images: Sequence[Image]) -> AnnotationSet:
    """Reads a data set's files, by name; an image without a file shows nothing."""
    problems: list[str] = []
    lines = enumerate(files.get(CLASSES, "").splitlines(), 1)
    labels = [Value(it, f"{CLASSES}, line {number}", problems).text() for number, it in lines]
    if not labels:
        problems.append(f"{CLASSES}: is missing or empty; it must list the classes, one per line")
    stems = AnnotationSet(tuple(images), ()).stems()
    places = {f"{stem}.txt": place for place, stem in enumerate(stems)}
    annotations: list[Annotation] = []
    for name, text in sorted(files.items()):
        if name == CLASSES:
            continue
        if name not in places:
            problems.append(f"{name}: no image with this name found")
            continue
        for number, line in enumerate(text.splitlines(), 1):
            if line.strip():
                source = Value(line.split(), f"{name}, line {number}", problems)
                label, shape = _read_line(source, labels, images[places[name]])
                if label and shape:
                    annotations.append(Annotation(str(len(annotations) + 1), places[name], label, shape))
    return finish(Value(None, "", problems), images, annotations)


def _read_line(
    source: Value, labels: Sequence[str | None], image: Image
) -> tuple[str | None, Shape | None]:
    first, *rest = (Value(it, source.place, source.problems) for it in source.value)
    number = first.whole(0, len(labels) - 1) if labels else None
    label = None if number is None else labels[number]
    fractions = numbers(rest)
    if fractions is None:
        return label, None
    sides = (image.width, image.height)
    pixels = [it * sides[index % 2] for index, it in enumerate(fractions)]
    if len(pixels) != _BOX_NUMBERS:
        return label, read_polygon(source, image, pixels)
    x, y, width, height = pixels
    return label, read_box(source, image, (x - width / 2, y - height / 2, x + width / 2, y + height / 2))
