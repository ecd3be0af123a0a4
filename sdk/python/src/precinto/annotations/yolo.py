"""YOLO: a text file per image with a line per object, in fractions of the image's width and height.

A line is `class x y width height`, with x and y of the *centre*, or `class x1 y1 x2 y2 x3 y3 ...` for an
outline; a detector appends its confidence. The class is a number from 0, which `classes.txt` or
`data.yaml` names. The files do not contain the sizes of the images.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from pathlib import PureWindowsPath

from precinto.annotations.classes import read_class_list
from precinto.annotations.files import PNG_AND_JPEG
from precinto.annotations.importing import Importer
from precinto.annotations.names import NameIndex
from precinto.annotations.orientation import as_displayed, turned
from precinto.annotations.reading import LOG, AnnotationError, Value, numbers
from precinto.annotations.records import Annotation, AnnotationSet
from precinto.annotations.shapes import Box, Image, Polygon, Shape, plain, read_box, read_polygon

CLASSES = "classes.txt"
"""Name of the file that lists the class names."""
COLUMNS = ("box", "box,confidence", "confidence,box", "polygon", "polygon,confidence")
"""Layouts of the columns after the class. Further columns after a box are ignored."""

_FRACTION_STEP = Decimal(1).scaleb(-14)
"""Precision of the fractions: enough to restore a millionth of a pixel on the widest image."""
_BOX_NUMBERS = 4
_TRIANGLE_NUMBERS = 6
_FRACTION_LIMIT = 2
"""A value this large or larger is not a fraction but a pixel position or an id, and is never clipped."""


def to_yolo(annotations: AnnotationSet, *, labels: Sequence[str] | None = None) -> dict[str, str]:
    """Returns the content of each YOLO file by its name.

    The files store only labels and shapes. `labels` specifies the classes and their order.

    A data set has either boxes or polygons, so if there is any polygon, boxes are written as four corners.
    """
    annotations = as_displayed(annotations)
    classes = annotations.class_numbers(labels)
    has_polygons = any(isinstance(it.shape, Polygon) for it in annotations.annotations)
    files = {CLASSES: "".join(f"{label}\n" for label in classes)}
    for stem, image, shapes in zip(
        annotations.stems(), annotations.images, annotations.by_image(), strict=True
    ):
        if f"{stem}.txt" == CLASSES:
            raise AnnotationError([f"{image.name}: its file would be {CLASSES}, which holds the labels"])
        files[f"{stem}.txt"] = "".join(yolo_line(it, image, classes, outline=has_polygons) for it in shapes)
    return files


def yolo_line(it: Annotation, image: Image, classes: Mapping[str, int], *, outline: bool) -> str:
    """Formats the annotation `it` as a line. With `outline`, a box is written as four corners."""
    return f"{classes[it.label]} {_fractions(Polygon(it.shape.points) if outline else it.shape, image)}\n"


def _fractions(shape: Shape, image: Image) -> str:
    if isinstance(shape, Box):
        centre = (shape.x + shape.width / 2, shape.y + shape.height / 2)
        pixels = [*centre, shape.width, shape.height]
    else:
        pixels = [number for it in shape.points for number in (it.x, it.y)]
    sides = (image.width, image.height)
    return " ".join(
        plain((it / sides[index % 2]).quantize(_FRACTION_STEP)) for index, it in enumerate(pixels)
    )


def from_yolo(
    files: Mapping[str, str],
    images: Sequence[Image],
    *,
    classes: Mapping[int, str] | None = None,
    columns: str | None = None,
    tool: str | None = None,
    clip: bool = False,
    skip_invalid: bool = False,
) -> AnnotationSet:
    """Reads a data set from `files`, which maps file names to contents.

    An image without a label file has no objects.

    `classes` replaces `classes.txt`. `columns` is one of `COLUMNS`; by default, it is inferred from the
    number of columns. The other options are those of `from_coco`.
    """
    if columns not in (None, *COLUMNS):
        raise AnnotationError([f"columns: expected one of {'; '.join(COLUMNS)}"])
    problems: list[str] = []
    importer = Importer(problems, (), tool, skip_invalid=skip_invalid)
    if classes is None:
        classes = read_class_list(files.get(CLASSES, ""), f"{CLASSES}, ", problems)
    if not classes:
        problems.append(f"{CLASSES}: is missing or empty; it must list the classes, one per line")
    lines_by_file = {
        name: [
            Value(line.split(), f"{name}, line {number}", problems)
            for number, line in enumerate(text.removeprefix("\ufeff").splitlines(), 1)
            if line.strip()
        ]
        for name, text in sorted(files.items())
        if name != CLASSES
    }
    if columns is None:
        _check_columns([it for file_lines in lines_by_file.values() for it in file_lines])
    # The problems found so far affect the whole data set, so they are fatal even with `skip_invalid`.
    importer.keep_problems()
    displayed_images = [turned(it) for it in _without_copied_originals(images)]
    stems = NameIndex(AnnotationSet(tuple(displayed_images), ()).stems())
    label_files: dict[int, str] = {}
    annotations: list[Annotation] = []
    for name, file_lines in lines_by_file.items():
        position = stems.find(PureWindowsPath(name).stem)
        if position is None:
            problems.append(f"{name}: no image with this name found")
        elif label_files.setdefault(position, name) != name:
            problems.append(f"{name}: {label_files[position]} has the labels of the same image")
        if not importer.accept(name) or position is None:
            continue
        for source in file_lines:
            label = _read_class(source, classes)
            shape, score = _read_columns(source, displayed_images[position], columns, clip=clip)
            annotation = None
            if label and shape:
                annotation = importer.scored(
                    Annotation(str(len(annotations) + 1), position, label, shape), score, strict=True
                )
            if importer.accept(source.place) and annotation:
                annotations.append(annotation)
    return importer.finish(displayed_images, _restore_boxes(annotations))


def _without_copied_originals(images: Sequence[Image]) -> list[Image]:
    """Omits an image such as `a.tif` if there is a PNG or JPEG image with the same stem, such as `a.png`.

    The first is taken to be the scanner's original, and the second a copy for the annotation tool.
    """
    paths = [PureWindowsPath(it.name) for it in images]
    copies = {it.stem: it.name for it in paths if it.suffix.lower() in PNG_AND_JPEG}
    remaining_images = []
    for image, path in zip(images, paths, strict=True):
        if path.suffix.lower() not in PNG_AND_JPEG and path.stem in copies:
            LOG.warning("passed over %s: the labels are applied to %s", image.name, copies[path.stem])
        else:
            remaining_images.append(image)
    return remaining_images


def _check_columns(lines: Sequence[Value]) -> None:
    """Refuses a data set whose columns are ambiguous.

    They are ambiguous if every line can be read both as a polygon and as a box that is followed by a track
    id or by keypoints.
    """
    rows = [numbers(Value(it, "", []) for it in line.value[1:]) or [] for line in lines]
    if len({len(it) for it in rows}) != 1 or len(rows[0]) < _TRIANGLE_NUMBERS:
        return
    # The layout is ambiguous only if the first four numbers of every line describe a box inside the image.
    # Each edge is then at most 0.5 from the image's centre, plus a margin for rounding.
    max_edge_offset = Decimal("0.501")
    if not all(
        w > 0 and h > 0 and max(abs(2 * x - 1) + w, abs(2 * y - 1) + h) <= 2 * max_edge_offset
        for x, y, w, h, *_ in rows
    ):
        return
    count = len(rows[0])
    has_track_ids = count == _TRIANGLE_NUMBERS and all(it[-1] >= 1 for it in rows)
    has_keypoints = (count - _BOX_NUMBERS) % 3 == 0 and all(
        flag in (0, 1, 2) for it in rows for flag in it[6::3]
    )
    if has_track_ids or has_keypoints:
        extra_columns = "a confidence and a track id" if has_track_ids else "keypoints"
        lines[0].refuse(f"could be a polygon, or a box with {extra_columns}; specify --columns")
    elif count == _TRIANGLE_NUMBERS:
        LOG.warning("every line was read as a triangle; for boxes with further columns, specify --columns")


def _read_class(source: Value, classes: Mapping[int, str]) -> str | None:
    if not classes:
        return None
    first = Value(source.value[0], source.place, source.problems)
    if first.value.isascii() and first.value.isdigit() and int(first.value[:20]) in classes:
        return classes[int(first.value[:20])]
    number = first.whole(0, max(classes))
    if number is not None and number not in classes:
        source.refuse(f"class {number} has no name")
    return None if number is None else classes.get(number)


def _read_columns(
    source: Value, image: Image, columns: str | None, *, clip: bool
) -> tuple[Shape | None, Value]:
    """Returns a line's shape, and the column with its confidence."""
    cells = [Value(it, source.place, source.problems) for it in source.value[1:]]
    if columns is None:
        columns = "box" if len(cells) in (_BOX_NUMBERS, _BOX_NUMBERS + 1) else "polygon"
        columns += ",confidence" if len(cells) % 2 and len(cells) > _BOX_NUMBERS else ""
    layout = columns.split(",")
    score = Value(None, source.place, source.problems)
    if "box" in layout and len(cells) < _BOX_NUMBERS + len(layout) - 1:
        source.refuse(f"{len(cells)} numbers are too few for the columns {columns}")
        return None, score
    if "confidence" in layout and cells:
        score = cells.pop(0 if layout[0] == "confidence" else _BOX_NUMBERS if "box" in layout else -1)
    fractions = numbers(cells[:_BOX_NUMBERS] if "box" in layout else cells)
    if fractions is None:
        return None, score
    clip = clip and all(it < _FRACTION_LIMIT for it in fractions)
    sides = (image.width, image.height)
    pixels = [it * sides[index % 2] for index, it in enumerate(fractions)]
    if "polygon" in layout:
        return read_polygon(source, image, pixels, clip=clip), score
    x, y, width, height = pixels
    corners = (x - width / 2, y - height / 2, x + width / 2, y + height / 2)
    return read_box(source, image, corners, clip=clip), score


def _restore_boxes(annotations: list[Annotation]) -> list[Annotation]:
    """Converts rectangular polygons back to boxes.

    `to_yolo` writes boxes as four corners only if the data set also has a real polygon. If every shape is a
    rectangle, `to_yolo` did not convert them from boxes, so this function leaves them as they are.
    """
    box_flags = [it.shape.points == it.shape.bounds.points for it in annotations]
    if all(box_flags):
        return annotations
    return [
        replace(it, shape=it.shape.bounds) if is_box else it
        for it, is_box in zip(annotations, box_flags, strict=True)
    ]
