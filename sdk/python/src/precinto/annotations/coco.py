"""Reads and writes the COCO format, which has one JSON file for all images.

A box is `[x, y, width, height]`, in pixels from the image's top left corner.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from typing import Any

from precinto.annotations.importing import Importer
from precinto.annotations.masks import mask_corners
from precinto.annotations.orientation import as_displayed
from precinto.annotations.reading import LOG, AnnotationError, Value, numbers, read_json
from precinto.annotations.records import Annotation, AnnotationSet, read_annotation, told_json
from precinto.annotations.shapes import Box, Image, Polygon, Shape, read_box, read_polygon, read_rotated

_BBOX_LENGTH = 4
_BOX_CORNERS = 4
_UNSUPPORTED_FIELDS = {
    "iscrowd": "marks a crowd of objects, and is read as one object",
    "ignore": "marks an object to ignore, and is read as an ordinary object",
    "keypoints": "is not imported",
}
"""Fields that change the meaning of an annotation, and that a record cannot store."""


def to_coco(annotations: AnnotationSet, *, labels: Sequence[str] | None = None) -> str:
    """Writes a COCO file; `labels` specifies the categories and their order.

    The field `record` holds what COCO has no field for: id, author, tool, review and confidence.
    """
    annotations = as_displayed(annotations)
    classes = annotations.class_numbers(labels)
    has_polygons = any(isinstance(it.shape, Polygon) for it in annotations.annotations)
    document = {
        **coco_head(annotations.images, classes),
        "annotations": [
            coco_annotation(number, it, classes, outline=has_polygons)
            for number, it in enumerate(annotations.annotations, 1)
        ],
    }
    # Write ASCII only, because pycocotools opens the file in the system's encoding.
    return json.dumps(document, indent=1) + "\n"


def coco_head(images: Sequence[Image], classes: Mapping[str, int]) -> dict[str, Any]:
    """Returns the fields of a COCO file that precede `annotations`."""
    return {
        "info": {"description": "Exported by Precinto"},
        "licenses": [],
        "images": [
            {"id": number, "file_name": it.name, "width": it.width, "height": it.height}
            for number, it in enumerate(images, 1)
        ],
        "categories": [{"id": number + 1, "name": label} for label, number in classes.items()],
    }


def coco_annotation(
    id: int, it: Annotation, classes: Mapping[str, int], *, outline: bool
) -> dict[str, Any]:
    """Returns a COCO annotation.

    Set `outline` if the data set has any polygon. Every shape then gets a `segmentation`, even a box,
    because pycocotools fails to build a mask from an empty `segmentation`.
    """
    annotation = it  # The parameter keeps its name for compatibility.
    bounds = annotation.shape.bounds
    corners = [_json_number(number) for point in annotation.shape.points for number in (point.x, point.y)]
    metadata = told_json(annotation)
    return {
        "id": id,
        "category_id": classes[annotation.label] + 1,
        "image_id": annotation.image + 1,
        "bbox": [_json_number(number) for number in (bounds.x, bounds.y, bounds.width, bounds.height)],
        "segmentation": [corners] if outline else [],
        "area": _json_number(area(annotation.shape)),
        "iscrowd": 0,
        "record": metadata | ({"shape": "box"} if outline and isinstance(annotation.shape, Box) else {}),
    }


def area(shape: Shape) -> Decimal:
    """Returns the area in square pixels (shoelace formula). The outline must not cross itself."""
    points = shape.points
    pairs = zip(points, points[1:] + points[:1], strict=True)
    return abs(sum((a.x * b.y - b.x * a.y for a, b in pairs), Decimal(0))) / 2


def _json_number(number: Decimal) -> int | float:
    """Converts a decimal to a JSON number.

    Nothing is lost: a float holds 15 digits, and a coordinate has at most 13.
    """
    return int(number) if number == number.to_integral_value() else float(number)


def from_coco(
    text: str | bytes,
    *,
    boxes: bool = False,
    images: Sequence[Image] = (),
    tool: str | None = None,
    clip: bool = False,
    skip_invalid: bool = False,
) -> AnnotationSet:
    """Reads a COCO file.

    An outline that is not a single polygon is replaced by its bounding box. If `boxes` is set, every
    outline is replaced.

    `images` are the measured files, which supply missing sizes and the orientation. `tool` names the
    detector. `clip` cuts shapes at the image's edges, and `skip_invalid` omits invalid images and
    annotations. Every change and omission is logged.
    """
    root = read_json(text)
    if isinstance(root.value, list):
        raise AnnotationError(["is a list, not a COCO data set with images, categories and annotations"])
    importer = Importer(root.problems, images, tool, skip_invalid=skip_invalid)
    image_sources = root["images"].items()
    categories = root["categories"].items()
    # Problems in the structure of the file are fatal, even with `skip_invalid`.
    importer.keep_problems()
    parsed_images: list[Image | None] = []
    for entry in image_sources:
        image = importer.image(entry, entry["file_name"])
        parsed_images.append(image if importer.accept(f"{entry.place} and its annotations") else None)
    labels = [entry["name"].text() for entry in categories]
    image_positions = _positions_by_id(image_sources)
    category_positions = _positions_by_id(categories)
    annotation_sources = root["annotations"].items()
    importer.keep_problems()
    annotations = []
    for source, annotation_id in zip(annotation_sources, _annotation_ids(annotation_sources), strict=True):
        position = _resolve_id(source["image_id"], image_positions)
        category = _resolve_id(source["category_id"], category_positions)
        label = None if category is None else labels[category]
        image = None if position is None else parsed_images[position]
        shape = None if image is None else _read_shape(source, image, boxes=boxes, clip=clip)
        annotation = read_annotation(source["record"], annotation_id, position, label, shape)
        if annotation:
            annotation = importer.scored(annotation, _field(source, "score"))
        if importer.accept(source.place) and annotation:
            annotations.append(replace(annotation, shape=annotation.shape.bounds) if boxes else annotation)
            for name, effect in _UNSUPPORTED_FIELDS.items():
                if _field(source, name).value not in (None, 0, "0", []):
                    LOG.warning("%s.%s: %s", source.place, name, effect)
    return importer.finish(parsed_images, annotations)


def _field(source: Value, name: str) -> Value:
    """Returns a field of an annotation, or of its `attributes`, where CVAT writes it."""
    return source["attributes"][name] if source[name].value is None else source[name]


def _annotation_ids(sources: list[Value]) -> list[str]:
    """Returns the file's ids, or new ones if some are missing or repeated."""
    id_fields = (it["id"] if it["record"]["id"].value is None else it["record"]["id"] for it in sources)
    ids = [key for it in id_fields if (key := Value(it.value, "", []).key())]
    if len(set(ids)) == len(sources):
        return ids
    LOG.warning("annotation ids are missing or repeated; the annotations were numbered from 1")
    return [str(it + 1) for it in range(len(sources))]


def _positions_by_id(sources: list[Value]) -> dict[str, int]:
    """Returns the position of each id, and reports duplicates."""
    positions: dict[str, int] = {}
    for position, source in enumerate(sources):
        key = source["id"].key()
        if key is not None and positions.setdefault(key, position) != position:
            source["id"].refuse(f"duplicate id {key}")
    return positions


def _resolve_id(source: Value, positions: dict[str, int]) -> int | None:
    key = source.key()
    if key is None:
        return None
    if key not in positions:
        source.refuse(f"unknown id {key}")
    return positions.get(key)


def _read_shape(source: Value, image: Image, *, boxes: bool, clip: bool) -> Shape | None:
    outline = source["segmentation"]
    has_box = source["bbox"].value not in (None, [], [0, 0, 0, 0])
    if outline.value in (None, "None", "", [], [[]], {}):
        return _read_bbox(source, image, clip=clip)
    if _is_rotated_rectangle(source):
        return _read_bbox(source, image, clip=clip)
    if boxes and has_box:
        return _read_bbox(source, image, clip=clip, rotate=False)
    # Report the outline's problems only if there is no box to use instead. Otherwise discard them.
    checked_outline = Value(outline.value, outline.place, [] if has_box else source.problems)
    shape: Shape | None
    if isinstance(checked_outline.value, dict):
        fallback_reason = f"{outline.place}: is a mask"
        corners = None if has_box else mask_corners(checked_outline, image)
    elif len(parts := _polygons(checked_outline)) == 1:
        corners = numbers(parts[0].items())
        if corners is not None and (shape := read_polygon(parts[0], image, corners, clip=clip)):
            was_box = source["record"]["shape"].value == "box" and shape.points == shape.bounds.points
            return shape.bounds if was_box else shape
        fallback_reason = checked_outline.problems[0]
        corners = None
    else:
        fallback_reason = (
            f"{outline.place}: has {len(parts)} polygons" if parts else checked_outline.problems[0]
        )
        coordinates = None if has_box else numbers(it for part in parts for it in part.items())
        corners = (
            _bounding_corners(checked_outline, coordinates) if parts and coordinates is not None else None
        )
    if has_box:
        shape = _read_bbox(source, image, clip=clip, rotate=False)
    else:
        shape = None if corners is None else read_box(outline, image, corners, clip=clip)
    if shape and not boxes:
        LOG.warning(
            "%s; its box was imported instead (--boxes does this for all outlines)", fallback_reason
        )
    return shape


def _polygons(outline: Value) -> list[Value]:
    """Returns the polygons of an outline; some tools write one polygon without the outer list."""
    parts = outline.items()
    return [outline] if parts and not isinstance(parts[0].value, list) else parts


def _bounding_corners(outline: Value, coordinates: list[Decimal]) -> list[Decimal] | None:
    if not coordinates or len(coordinates) % 2:
        outline.refuse("expected x and y of each point")
        return None
    xs = coordinates[::2]
    ys = coordinates[1::2]
    return [min(xs), min(ys), max(xs), max(ys)]


def _is_rotated_rectangle(source: Value) -> bool:
    """Whether the annotation has a rotation, and its outline only repeats the unrotated box."""
    if not _field(source, "rotation").value:
        return False
    parts = _polygons(Value(source["segmentation"].value, "", []))
    corners = numbers(it for part in parts for it in part.items()) or []
    # An unrotated box has four corners, with two distinct values of x and two of y.
    return len(corners) == 2 * _BOX_CORNERS and (len({*corners[::2]}), len({*corners[1::2]})) == (2, 2)


def _read_bbox(source: Value, image: Image, *, clip: bool, rotate: bool = True) -> Shape | None:
    box = numbers(source["bbox"].items())
    if box is None:
        return None
    if len(box) != _BBOX_LENGTH:
        source["bbox"].refuse("expected [x, y, width, height]")
        return None
    rotation = _field(source, "rotation")
    degrees = rotation.number() if rotate and rotation.value is not None else Decimal(0)
    if degrees is None:
        return None
    x, y, width, height = box
    return read_rotated(source["bbox"], image, (x, y, x + width, y + height), degrees, clip=clip)
