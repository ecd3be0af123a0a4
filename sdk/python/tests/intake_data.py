"""Writes the images and label files of a collection, and reads images back."""

from __future__ import annotations

import io
import json
from pathlib import Path

import PIL.Image

from library_data import noise


def save(root: Path, name: str, orientation: int = 1, image: PIL.Image.Image | None = None) -> Path:
    """Writes an image of 40 x 30 pixels that no other test has."""
    path = root / "in" / name
    exif = PIL.Image.Exif()
    path.parent.mkdir(parents=True, exist_ok=True)
    exif[274] = orientation
    (image or noise(path)).save(path, **({} if orientation == 1 else {"exif": exif}))
    return path


def write(root: Path, name: str, text: str) -> Path:
    (root / name).parent.mkdir(parents=True, exist_ok=True)
    (root / name).write_text(text, encoding="utf-8")
    return root / name


def coco(images: dict[str, list[list[int]]], label: str = "Gun", **sizes: tuple[int, int]) -> str:
    listed = [
        dict(zip(("id", "file_name", "width", "height"), (n, it, *sizes.get(it[0], (40, 30))), strict=True))
        for n, it in enumerate(images)
    ]
    drawn = [
        {"image_id": n, "category_id": 7, "bbox": it} for n, own in enumerate(images.values()) for it in own
    ]
    return json.dumps({"images": listed, "annotations": drawn, "categories": [{"id": 7, "name": label}]})


def corner(file: Path | io.BytesIO) -> list[object]:
    """Returns an image's size and its first three pixels."""
    with PIL.Image.open(file) as image:
        return [image.size, *(image.getpixel((it, 0)) for it in range(3))]
