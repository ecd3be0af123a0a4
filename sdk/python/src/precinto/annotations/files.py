"""What annotations need to know of the image files: their sizes, and their digests."""

from __future__ import annotations

import hashlib
from pathlib import Path

from precinto.annotations.reading import AnnotationError
from precinto.annotations.shapes import Image

_PNG, _JPEG = b"\x89PNG\r\n\x1a\n", b"\xff\xd8"
_FRAMES = {0xC0, 0xC1, 0xC2, 0xC3, 0xC5, 0xC6, 0xC7, 0xC9, 0xCA, 0xCB, 0xCD, 0xCE, 0xCF}
"""JPEG segments that begin a frame and tell its size (ITU T.81, table B.1)."""
_HEAD_BYTES = 1 << 20
"""Previews and colour profiles can stand before a JPEG's frame."""


def measure_images(folder: Path) -> tuple[Image, ...]:
    """All PNG and JPEG files of a folder, by name, with the sizes that their first bytes tell."""
    images, problems = [], []
    for path in sorted(folder.iterdir()):
        if path.suffix.lower() not in (".png", ".jpg", ".jpeg"):
            continue
        with path.open("rb") as file:
            size = _size(file.read(_HEAD_BYTES))
        if size is None:
            problems.append(f"{path.name}: is not a PNG or JPEG image with a readable size")
        else:
            images.append(Image(path.name, *size))
    if problems or not images:
        raise AnnotationError(problems or [f"{folder}: no PNG or JPEG images found"])
    return tuple(images)


def read_digests(folder: Path) -> dict[str, str]:
    """The SHA-256 of each file of a folder, by which records know their images."""
    digests = {}
    for path in folder.iterdir():
        if path.is_file():
            with path.open("rb") as file:
                digests[path.name] = hashlib.file_digest(file, "sha256").hexdigest()
    return digests


def _size(head: bytes) -> tuple[int, int] | None:
    """Width and height, if these bytes tell them."""
    if head.startswith(_PNG):
        sides = head[16:20], head[20:24]
    elif head.startswith(_JPEG):
        at = len(_JPEG)
        while head[at + 1 : at + 2] and head[at + 1] not in _FRAMES:
            at += 2 + int.from_bytes(head[at + 2 : at + 4])
        sides = head[at + 7 : at + 9], head[at + 5 : at + 7]
    else:
        return None
    width, height = (int.from_bytes(it) for it in sides)
    return (width, height) if width and height else None
