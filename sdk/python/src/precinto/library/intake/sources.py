"""Reads the annotations of a collection. Each image is converted alone, so a problem affects one image."""

from __future__ import annotations

import json
import logging
from argparse import Namespace
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

from precinto.annotations import (
    Annotation,
    AnnotationError,
    Classes,
    Image,
    find_classes,
    from_coco,
    from_yolo,
    read_classes,
)
from precinto.annotations.classes import CLASS_FILES
from precinto.annotations.names import folded
from precinto.annotations.orientation import turned
from precinto.annotations.reading import LOG, Value, read_file, read_json
from precinto.annotations.shapes import whole_image
from precinto.library.intake.collection import Collection, Item, Result, walk
from precinto.library.intake.listing import read_list
from precinto.library.plan import BuildError
from precinto.records.progress import shown

_NOT_LABELS = ("train", "val", "valid", "test", "trainval", "readme", "license", "licence", "notes")
"""Names (up to the first dot) of the text files in a YOLO data set that are not label files."""


def read_annotations(collection: Collection, asked: Namespace) -> None:
    """Stores the annotations, and the facts of `--list`, in the items.

    The parameter `asked` holds the parsed command-line arguments.
    """
    args = asked  # The parameter keeps its name for compatibility.
    labels_by_item = read_list(args.list, collection) if args.list else None
    if labels_by_item is not None and (args.coco or args.yolo or args.label_directories):
        raise BuildError(f"{args.list}: has the column label, but another option supplies the labels")
    for path in args.coco or ():
        _read_coco(path, collection, args)
    if args.yolo:
        _read_yolo(collection, args)
    if level := args.label_directories:
        folders = {it: it.name.split("/")[:-1] for it in collection.items}
        labels_by_item = {item: [it[level - 1]] for item, it in folders.items() if len(it) >= level}
    for item, labels in (labels_by_item or {}).items():
        if item.image:
            box = whole_image(item.image.width, item.image.height)
            item.annotations = [Annotation("", 0, it, box, tool=args.tool) for it in labels]
    if scheme := args.consignment_directories:
        for item in collection.having(Result.NEW):
            if "/" not in item.name:
                item.refuse("is in no subdirectory, which --consignment-directories requires")
            elif item.path.parent.name not in (identifiers := item.identifiers.setdefault(scheme, [])):
                identifiers.append(item.path.parent.name)
    # Require a digit. A word such as `n/a` or `train` is a valid Unique Consignment Reference (UCR), and
    # would link unrelated scans of all members.
    for item in collection.having(Result.NEW):
        for word in (it for it in item.identifiers.get("ucr", ()) if not any(map(str.isdigit, it))):
            item.refuse(f"has the ucr {word!r}, which has no digit and so identifies no consignment")


def _read_coco(path: Path, collection: Collection, args: Namespace) -> None:
    root = read_file(path, read_json)
    images, categories, annotations = (root[it].items() for it in ("images", "categories", "annotations"))
    by_image: dict[str | None, list[Any]] = defaultdict(list)
    for it in annotations:
        by_image[it["image_id"].key()].append(it.value)
    ids = [it["id"].key() for it in images]
    names = [it["file_name"].text() for it in images]
    if len(set(ids)) < len(ids):
        root["images"].refuse("several images have the same id")
    if root.problems:
        raise AnnotationError([f"{path}: {it}" for it in root.problems])
    for image_id in sorted(map(str, by_image.keys() - set(ids))):
        collection.add_stray(f"{path}: image_id {image_id}", "has annotations, and is not among the images")
    category_values = [it.value for it in categories]
    for source, key, name in shown("annotated images", zip(images, ids, names, strict=True), len(ids)):
        item = collection.find(str(name), path)
        if item is None or item.image is None:
            continue
        if item.annotations is not None:
            item.refuse(f"is listed a second time in {path}")
        with _capture_problems(item, path):
            # Give this image's annotations new ids from 0, matching the indexes in the converter's
            # messages.
            image_annotations = [{**it, "id": n} for n, it in enumerate(by_image[key])]
            single_image_json = json.dumps(
                {"images": [source.value], "categories": category_values, "annotations": image_annotations},
                default=float,
            )
            image = replace(item.image, name=str(name))
            if image_annotations and not _size_shows_orientation(source, image):
                image = _as_annotated(image, args.orientation)
            annotation_set = from_coco(
                single_image_json, images=[image], boxes=args.boxes, tool=args.tool, clip=args.clip
            )
            item.annotations = list(annotation_set.annotations)


def _size_shows_orientation(source: Value, image: Image) -> bool:
    """Whether the size in the COCO file reveals if the annotation tool applied the EXIF orientation.

    The file must state a size, and the orientation must swap two sides of different length.
    """
    states_size = all(str(source[it].value or 0) not in ("0", "0.0") for it in ("width", "height"))
    return states_size and turned(image) != image


def _as_annotated(image: Image, orientation: str | None) -> Image:
    """Returns the image with the orientation that the annotation tool applied."""
    # The EXIF orientation 1 means that the image is neither rotated nor mirrored.
    if image.orientation != 1 and orientation is None:
        problem = f"the image has the EXIF orientation {image.orientation}"
        raise AnnotationError(
            [f"{problem}; state with --orientation whether the annotation tool applied it"]
        )
    return replace(image, orientation=1) if orientation == "stored" else image


def _read_yolo(collection: Collection, args: Namespace) -> None:
    images: dict[tuple[str, ...], list[Item]] = defaultdict(list)
    for item in collection.items:
        if item.path != collection.root:
            images[_yolo_key(item.name)].append(item)
    classes_of: Callable[[Path], Classes] = cache(read_classes if args.classes else find_classes)
    paths = [it for it in walk(args.yolo) if it.suffix.lower() == ".txt" and it.name not in CLASS_FILES]
    labelled_directories = set()
    for path in shown("label files", paths, len(paths)):
        key = _yolo_key(path.relative_to(args.yolo).as_posix())
        if key not in images:
            is_class_file = args.classes and path.samefile(args.classes)
            if not is_class_file and key[-1].partition(".")[0] not in _NOT_LABELS:
                collection.add_stray(str(path), f"no image below {collection.root} has this name and path")
            continue
        labelled_directories.add(key[:-1])
        classes = classes_of(args.classes or path.parent)
        columns = args.columns or ("box" if classes.keypoints else None)
        for item in images[key]:
            if len(images[key]) > 1 or item.annotations is not None:
                item.refuse(f"shares its name with another image or label file, so {path} is ambiguous")
            elif item.image:
                with _capture_problems(item, path.parent):
                    text = read_file(path, str)
                    image = _as_annotated(item.image, args.orientation) if text.strip() else item.image
                    annotation_set = from_yolo(
                        {f"{path.stem}.txt": text},
                        [image],
                        classes=classes.names,
                        columns=columns,
                        tool=args.tool,
                        clip=args.clip,
                    )
                    item.annotations = list(
                        (annotation_set.boxes() if args.boxes else annotation_set).annotations
                    )
    if not labelled_directories:
        raise BuildError(f"{args.yolo}: has no label file of an image below {collection.root}")
    # In YOLO, an image without a label file shows no object. Assume that only if another image of the same
    # directory has a label file. Otherwise, `annotations` stays `None`: the labels do not cover the image.
    for key, items in images.items():
        if key[:-1] in labelled_directories and items[0].annotations is None:
            items[0].annotations = []


def _yolo_key(name: str) -> tuple[str, ...]:
    """Returns the key that pairs an image with its label file.

    For example, images/train/1.jpg and labels/train/1.txt both give `("train", "1")`.
    """
    *folders, stem = folded(name).rpartition(".")[0].split("/")
    return (*(it for it in folders if it not in ("images", "labels")), stem)


@contextmanager
def _capture_problems(item: Item, source: Path) -> Iterator[None]:
    """Records a converter's errors in the item, and adds the item's name to the converter's warnings."""

    def name_item(record: logging.LogRecord) -> bool:
        record.item = item.name
        return True

    LOG.addFilter(name_item)
    try:
        yield
    except AnnotationError as error:
        item.refuse(*(_with_source(it, source) for it in error.problems))
    finally:
        LOG.removeFilter(name_item)


def _with_source(problem: str, source: Path) -> str:
    hint = "; see --clip" if " is outside " in problem else ""
    return f"{problem} (in {source}){hint}"
