"""COCO: one JSON file for all images; boxes are [x, y, width, height] from the top left edge."""

from __future__ import annotations

import json
from decimal import Decimal
from typing import Any

from precinto.annotations.reading import Value, numbers, read_json
from precinto.annotations.records import (
    Annotation,
    AnnotationSet,
    finish,
    read_annotation,
    read_image,
    told_json,
)
from precinto.annotations.shapes import Image, Polygon, Shape, read_box, read_polygon

_BOX_NUMBERS = 4


def to_coco(annotations: AnnotationSet) -> str:
    """What COCO has no field for (own id, author, tool, review, confidence) stands in a field `record`."""
    labels = sorted({it.label for it in annotations.annotations})
    document = {
        "images": [
            {"id": number, "file_name": it.name, "width": it.width, "height": it.height}
            for number, it in enumerate(annotations.images, 1)
        ],
        "categories": [{"id": number, "name": label} for number, label in enumerate(labels, 1)],
        "annotations": [
            {"id": number, "category_id": labels.index(it.label) + 1, **_annotation_json(it)}
            for number, it in enumerate(annotations.annotations, 1)
        ],
    }
    return json.dumps(document, ensure_ascii=False, indent=1) + "\n"


def _annotation_json(it: Annotation) -> dict[str, Any]:
    bounds = it.shape.bounds
    outline = [[_json(number) for point in it.shape.points for number in (point.x, point.y)]]
    return {
        "image_id": it.image + 1,
        "bbox": [_json(number) for number in (bounds.x, bounds.y, bounds.width, bounds.height)],
        "segmentation": outline if isinstance(it.shape, Polygon) else [],
        "area": _json(area(it.shape)),
        "iscrowd": 0,
        "record": told_json(it),
    }


def area(shape: Shape) -> Decimal:
    """Square pixels within the line through the points (Gauss's formula), if it does not cross itself."""
    points = shape.points
    pairs = zip(points, points[1:] + points[:1], strict=True)
    return abs(sum((a.x * b.y - b.x * a.y for a, b in pairs), Decimal(0))) / 2


def _json(number: Decimal) -> int | float:
    """Exact: a float keeps any 15 digits, and a coordinate has at most 13."""
    return int(number) if number == number.to_integral_value() else float(number)


def from_coco(text: str | bytes, *, boxes: bool = False) -> AnnotationSet:
    """Reads a COCO file; `boxes` leaves outlines out, also those that are no single polygon."""
    root = read_json(text)
    image_sources, categories = root["images"].items(), root["categories"].items()
    images = [read_image(it, it["file_name"]) for it in image_sources]
    labels = [it["name"].text() for it in categories]
    image_ids, label_ids = _index(image_sources), _index(categories)
    annotations = []
    for source in root["annotations"].items():
        place, category = _find(source["image_id"], image_ids), _find(source["category_id"], label_ids)
        label = None if category is None else labels[category]
        image = None if place is None else images[place]
        shape = None if image is None else _read_shape(source, image, boxes=boxes)
        told = source["record"]
        own = (source["id"] if told["id"].value is None else told["id"]).key()
        annotations.append(read_annotation(told, own, place, label, shape))
    return finish(root, images, annotations)


def _index(sources: list[Value]) -> dict[str, int]:
    """Where each id stands."""
    places: dict[str, int] = {}
    for place, source in enumerate(sources):
        key = source["id"].key()
        if key is not None and places.setdefault(key, place) != place:
            source["id"].refuse(f"duplicate id {key}")
    return places


def _find(source: Value, places: dict[str, int]) -> int | None:
    key = source.key()
    if key is None:
        return None
    if key not in places:
        source.refuse(f"unknown id {key}")
    return places.get(key)


def _read_shape(source: Value, image: Image, *, boxes: bool) -> Shape | None:
    outline = source["segmentation"]
    if outline.value and not boxes:
        is_mask = isinstance(outline.value, dict)
        parts = [] if is_mask else outline.items()
        if is_mask or len(parts) > 1:
            outline.refuse(
                "is a mask or several polygons, not one polygon; use --boxes to import only boxes"
            )
            return None
        if parts:
            corners = numbers(parts[0].items())
            return None if corners is None else read_polygon(parts[0], image, corners)
    box = numbers(source["bbox"].items())
    if box is None:
        return None
    if len(box) != _BOX_NUMBERS:
        source["bbox"].refuse("expected [x, y, width, height]")
        return None
    x, y, width, height = box
    return read_box(source["bbox"], image, (x, y, x + width, y + height))
