"""Writes the labels of a training set one image at a time, and the lists of its records."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import yaml

from precinto.annotations import AnnotationSet, Image
from precinto.annotations.coco import coco_annotation, coco_head
from precinto.annotations.yolo import yolo_line
from precinto.library.directory import LEFT_OUT, MANIFEST
from precinto.library.plan import SPLITS, Entry, View
from precinto.library.spool import Spool
from precinto.records.progress import shown
from precinto.records.staging import staged


@dataclass(frozen=True, slots=True, kw_only=True)
class LabelWriter:
    """Writes the annotations of both splits in one format."""

    root: Path
    entries: Sequence[Entry]
    classes: Mapping[str, int]
    spool: Spool
    """The file that holds each image's annotations during the build."""
    boxes: bool
    """Whether polygons are written as their bounding boxes."""

    def coco(self) -> None:
        """Writes `annotations/train.json` and `annotations/val.json`."""
        (self.root / "annotations").mkdir(exist_ok=True)
        outline = self._has_outlines()
        for split in SPLITS:
            images = [Image(it.name, it.width, it.height) for it in self._views(split)]
            # Leave the JSON object open, so that the annotations can be appended one at a time.
            unclosed_json = json.dumps(coco_head(images, self.classes)).removesuffix("}")
            annotations = (
                replace(it, image=position)
                for position, (_, annotation_set) in enumerate(self._annotated_views(split))
                for it in annotation_set.annotations
            )
            with staged(self.root / f"annotations/{split}.json") as path, path.open("w") as file:
                file.write(f'{unclosed_json}, "annotations": [')
                for n, it in enumerate(annotations, 1):
                    fields = coco_annotation(n, replace(it, id=str(n)), self.classes, outline=outline)
                    file.write(f"{',' if n > 1 else ''}\n{json.dumps(fields)}")
                file.write("\n]}\n")

    def yolo(self) -> None:
        """Writes a label file for each image, and then `data.yaml`."""
        outline = self._has_outlines()
        for split in SPLITS:
            folder = self.root / "labels" / split
            folder.mkdir(parents=True, exist_ok=True)
            for view, annotation_set in self._annotated_views(split):
                (image,) = annotation_set.images
                lines = (
                    yolo_line(it, image, self.classes, outline=outline) for it in annotation_set.annotations
                )
                (folder / f"{view.stem}.txt").write_text("".join(lines), encoding="ascii")
        # Omit the key `path`, so that the set can be moved. Ultralytics then looks beside this file.
        data = {
            **{it: f"images/{it}" for it in SPLITS},
            "names": {number: label for label, number in self.classes.items()},
        }
        with staged(self.root / "data.yaml") as path:
            path.write_text(yaml.safe_dump(data, sort_keys=False), encoding="ascii")

    def _has_outlines(self) -> bool:
        return not self.boxes and any(view.has_polygon for it in self.entries for view in it.views)

    def _views(self, split: str) -> list[View]:
        return [view for it in self.entries if it.split == split for view in it.views]

    def _annotated_views(self, split: str) -> Iterator[tuple[View, AnnotationSet]]:
        views = self._views(split)
        # `shown` yields every view, and displays the progress.
        for view in shown(f"labels of {split}", views, len(views)):
            annotation_set = self.spool.displayed(view)
            yield view, annotation_set.boxes() if self.boxes else annotation_set


def write_left_out(root: Path, entries: Iterable[Entry]) -> None:
    """Writes a line for each omission."""
    lines = (
        {
            "member": entry.member,
            "id": entry.id,
            "reference": entry.reference,
            "image": it.position,
            "reason": it.reason,
            "detail": it.detail,
        }
        for entry in entries
        for it in sorted(entry.omissions, key=lambda it: it.position or 0)
    )
    _write_lines(root / LEFT_OUT, lines)


def write_manifest(root: Path, header: dict[str, Any], entries: Iterable[Entry]) -> None:
    """Writes the header and a line for each record that has an image in the set."""

    def lines() -> Iterator[dict[str, Any]]:
        yield header
        yield from (_manifest_line(it) for it in entries if it.views)

    _write_lines(root / MANIFEST, lines())


def _manifest_line(entry: Entry) -> dict[str, Any]:
    names = (
        "member",
        "id",
        "version",
        "commitment",
        "reference",
        "agreement",
        "nature",
        "licence",
        "split",
        "consignment",
    )
    images = [
        {
            "file": f"images/{entry.split}/{it.name}",
            # `copy` is the digest of the 8-bit copy that replaces the original, if there is one.
            "sha256": it.copy or it.sha256,
            **({"original": it.sha256} if it.copy else {}),
            **({"bit_depth": it.bit_depth} if it.bit_depth else {}),
            "width": it.width,
            "height": it.height,
            "labels": it.labels,
        }
        for it in entry.views
    ]
    return {**{it: getattr(entry, it) for it in names}, "images": images}


def _write_lines(target: Path, lines: Iterable[dict[str, Any]]) -> None:
    with staged(target) as path, path.open("w", encoding="ascii") as file:
        for line in lines:
            fields = {name: it for name, it in line.items() if it is not None}
            file.write(json.dumps(fields, separators=(",", ":")) + "\n")
