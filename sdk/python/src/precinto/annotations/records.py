"""Annotations in the format that records use. Every other format is converted to and from this one."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from enum import StrEnum
from pathlib import PureWindowsPath
from typing import Any

from precinto.annotations.reading import AnnotationError, Value, numbers, read_json
from precinto.annotations.shapes import (
    MAX_SIDE,
    Box,
    Image,
    Shape,
    plain,
    read_box,
    read_polygon,
)


class Review(StrEnum):
    """The result of a second person's review of an annotation."""

    PROPOSED = "proposed"
    ACCEPTED = "accepted"
    REJECTED = "rejected"


@dataclass(frozen=True, slots=True)
class Annotation:
    """A labelled shape on an image, drawn by a person or a tool."""

    id: str
    image: int
    """Index of the image in the set, from 0."""
    label: str
    shape: Shape
    author: str | None = None
    """Pseudonym of the person who drew or checked the annotation. A record requires one."""
    tool: str | None = None
    """Name and version of the tool that proposed the annotation; `None` if a person drew it."""
    review: Review = Review.PROPOSED
    confidence: Decimal | None = None
    """Confidence in the annotation, from 0 to 1."""


@dataclass(frozen=True, slots=True)
class AnnotationSet:
    """Images with distinct names, and their annotations."""

    images: tuple[Image, ...]
    annotations: tuple[Annotation, ...]

    def by_image(self) -> list[list[Annotation]]:
        """Returns the annotations of each image."""
        per_image: list[list[Annotation]] = [[] for _ in self.images]
        for it in self.annotations:
            per_image[it.image].append(it)
        return per_image

    def by_author(self) -> list[AnnotationSet]:
        """Returns one set for each author. An annotator who drew nothing has no set."""
        authors = sorted({it.author or "" for it in self.annotations}) or [""]
        return [
            replace(self, annotations=tuple(it for it in self.annotations if (it.author or "") == author))
            for author in authors
        ]

    def boxes(self) -> AnnotationSet:
        """Returns a copy with each polygon replaced by its bounding box, for formats without polygons."""
        return replace(
            self, annotations=tuple(replace(it, shape=it.shape.bounds) for it in self.annotations)
        )

    def class_numbers(self, labels: Sequence[str] | None = None) -> dict[str, int]:
        """Maps each of `labels` to its index. The default is the labels of this set, sorted."""
        used_labels = sorted({it.label for it in self.annotations})
        classes = {it: n for n, it in enumerate(used_labels if labels is None else dict.fromkeys(labels))}
        if unknown_labels := [it for it in used_labels if it not in classes]:
            raise AnnotationError([f"label {it} is not in the list of classes" for it in unknown_labels])
        return classes

    def stems(self) -> list[str]:
        """Returns the images' names without directory and suffix, for formats with one file per image."""
        stems = [PureWindowsPath(it.name).stem for it in self.images]
        duplicates = [stem for stem, count in Counter(stems).items() if count > 1]
        if duplicates:
            raise AnnotationError(
                [f"{it}: several images have this name in different directories" for it in duplicates]
            )
        return stems


def to_json(annotations: AnnotationSet, *, consensus: bool = False) -> str:
    """Returns a standalone JSON file: images by name, and annotations in the format of records.

    `consensus` marks all annotations as agreed, so that an export does not compare their authors again.
    """
    document: dict[str, Any] = {
        "images": [_image_json(it) for it in annotations.images],
        "annotations": [annotation_json(it) for it in annotations.annotations],
    }
    if consensus:
        document["consensus"] = [it.id for it in annotations.annotations]
    return json.dumps(document, ensure_ascii=False, indent=1) + "\n"


def _image_json(image: Image) -> dict[str, Any]:
    orientation = {} if image.orientation == 1 else {"orientation": image.orientation}
    return {"name": image.name, "width": image.width, "height": image.height, **orientation}


def annotation_json(it: Annotation) -> dict[str, Any]:
    """Returns the annotation `it` in the format of records, with decimals as strings."""
    metadata = told_json(it)
    return {"image": it.image, "label": it.label, "shape": _shape_json(it.shape), **metadata}


def told_json(it: Annotation) -> dict[str, Any]:
    """Returns the metadata of the annotation `it`: all fields except image, label and shape.

    In this module, "told" means this metadata, such as the author, the tool and the review.
    """
    fields = {
        "id": it.id,
        "author": it.author,
        "method": "tool" if it.tool else "person",
        "tool": it.tool,
        "review": it.review.value,
        "confidence": None if it.confidence is None else plain(it.confidence),
    }
    return {name: value for name, value in fields.items() if value is not None}


def _shape_json(shape: Shape) -> dict[str, Any]:
    if isinstance(shape, Box):
        return {"box": {name: plain(getattr(shape, name)) for name in ("x", "y", "width", "height")}}
    return {"polygon": [{"x": plain(it.x), "y": plain(it.y)} for it in shape.points]}


def from_json(text: str | bytes) -> AnnotationSet:
    """Reads the output of `to_json`, or a reference data record, whose images are named by their digests.

    `AnnotationError` lists all problems.
    """
    root = read_json(text)
    images = read_images(root)
    annotations = []
    annotation_list = root["annotations"]
    for source in annotation_list.items() if annotation_list.value is not None else []:
        # `whole` reads an integer within these bounds.
        position = source["image"].whole(0, max(len(images) - 1, 0))
        image = None if position is None or not images else images[position]
        shape = None if image is None else _read_shape(source["shape"], image)
        label = source["label"].text()
        annotations.append(read_annotation(source, source["id"].key(), position, label, shape))
    return finish(root, images, annotations)


def read_images(root: Value) -> list[Image | None]:
    """Reads the images of an annotation file or a record."""
    images = []
    for entry in root["images"].items():
        digest = entry["sha256"].value
        digest_name = f"{digest}.{entry['format'].value}"
        image = read_image(
            entry, entry["name"] if digest is None else Value(digest_name, entry.place, entry.problems)
        )
        if image and digest is None and entry["orientation"].value is not None:
            image = replace(image, orientation=entry["orientation"].whole(1, 8) or 1)
        images.append(image)
    return images


def _read_shape(source: Value, image: Image) -> Shape | None:
    if source["polygon"].value is not None:
        points = source["polygon"].items()
        corners = numbers(it[axis] for it in points for axis in ("x", "y"))
        return None if corners is None else read_polygon(source, image, corners)
    box = numbers(source["box"][name] for name in ("x", "y", "width", "height"))
    if box is None:
        return None
    x, y, width, height = box
    return read_box(source, image, (x, y, x + width, y + height))


def read_image(source: Value, name: Value) -> Image | None:
    """Reads an image's name, and its size from `source`."""
    fields = name.text(), source["width"].whole(1, MAX_SIDE), source["height"].whole(1, MAX_SIDE)
    text, width, height = fields
    return None if text is None or width is None or height is None else Image(text, width, height)


def read_annotation(
    told: Value, id: str | None, image: int | None, label: str | None, shape: Shape | None
) -> Annotation | None:
    """Builds an annotation from these parts.

    `told` is the JSON object with the annotation's optional metadata: author, method, tool, review and
    confidence.
    """
    metadata = told
    author = None if metadata["author"].value is None else metadata["author"].text()
    tool = metadata["tool"].text() if metadata["method"].value == "tool" else None
    review = metadata["review"].value or Review.PROPOSED
    if review not in list(Review):
        metadata["review"].refuse(f"is not one of {', '.join(Review)}")
        return None
    confidence = None
    if metadata["confidence"].value is not None:
        confidence = metadata["confidence"].number()
        if confidence is not None and not 0 <= confidence <= 1:
            metadata["confidence"].refuse(f"{confidence:.12g} is not between 0 and 1")
    if id is None or image is None or label is None or shape is None:
        return None
    return Annotation(id, image, label, shape, author, tool, Review(review), confidence)


def finish(
    source: Value, images: Iterable[Image | None], annotations: Iterable[Annotation | None]
) -> AnnotationSet:
    """Returns the set that was read; raises `AnnotationError` if there were problems."""
    valid_images = {position: it for position, it in enumerate(images) if it}
    new_positions = {old: new for new, old in enumerate(valid_images)}
    valid_annotations = (
        replace(it, image=new_positions[it.image]) for it in annotations if it and it.image in new_positions
    )
    annotation_set = AnnotationSet(tuple(valid_images.values()), tuple(valid_annotations))
    for kind, names in (
        ("image", [it.name for it in annotation_set.images]),
        ("annotation", [it.id for it in annotation_set.annotations]),
    ):
        for name, count in Counter(names).items():
            if count > 1:
                source.refuse(f"{count} {kind}s are named {name}")
    if source.problems:
        raise AnnotationError(source.problems)
    return annotation_set
