"""Reads the sizes, orientations and digests of image files."""

from __future__ import annotations

import hashlib
import struct
import warnings
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import BinaryIO

from precinto.annotations.reading import LOG, AnnotationError
from precinto.annotations.shapes import MAX_SIDE, Image

PNG_AND_JPEG = (".png", ".jpg", ".jpeg")
"""Suffixes of files that must be readable images. Unreadable files with other suffixes are skipped."""

_NOT_IMAGES = (
    ".txt",
    ".xml",
    ".json",
    ".yaml",
    ".yml",
    ".names",
    ".labels",
    ".csv",
    ".cache",
    ".db",
    ".ini",
)
_FORMATS = "PNG, JPEG, JPEG 2000, TIFF, BMP, PGM or WebP"
_PNG_SIGNATURE = b"\x89PNG\r\n\x1a\n"
_JPEG_SIGNATURE = b"\xff\xd8"
_FRAME_MARKERS = {0xC0, 0xC1, 0xC2, 0xC3, 0xC5, 0xC6, 0xC7, 0xC9, 0xCA, 0xCB, 0xCD, 0xCE, 0xCF}
"""JPEG markers that begin a frame header, which has the image size (ITU T.81, table B.1)."""
_HEAD_BYTES = 1 << 20
"""Number of bytes to search for a JPEG's frame header, which can follow previews and colour profiles."""
_WIDTH_TAG = 256
_HEIGHT_TAG = 257
_ORIENTATION_TAG = 274
"""TIFF and EXIF tags."""
_READ_ERRORS = (OSError, SyntaxError, ValueError, EOFError, struct.error)


def measure_images(folder: Path, *, skip_invalid: bool = False) -> tuple[Image, ...]:
    """Returns the images of a directory, by name, with their stored sizes and EXIF orientations.

    Skipped files are logged. A damaged PNG or JPEG file is an error, unless `skip_invalid` is set.
    """
    images = []
    problems = []
    for path in sorted(folder.iterdir()):
        suffix = path.suffix.lower()
        if suffix in _NOT_IMAGES:
            continue
        image = measure_image(path) if path.is_file() else None
        if image:
            images.append(image)
        elif path.name.startswith("."):
            continue
        elif suffix in PNG_AND_JPEG and not skip_invalid:
            problems.append(f"{path.name}: is not a PNG or JPEG image with a readable size")
        else:
            LOG.warning("passed over %s: is not a readable %s image", path, _FORMATS)
    if problems or not images:
        raise AnnotationError(problems or [f"{folder}: no {_FORMATS} images found"])
    return tuple(images)


def measure_image(path: Path) -> Image | None:
    """Returns an image's stored size and orientation, or `None` if its header cannot be read."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # Pillow warns of damaged metadata that the size does not need.
        measurement = _measure_with_pillow(path) or _measure_from_header(path)
    if measurement is None or not all(0 < it <= MAX_SIDE for it in measurement[:2]):
        return None
    width, height, orientation = measurement
    return Image(path.name, width, height, int(orientation) if orientation in range(1, 9) else 1)


def read_digests(folder: Path) -> dict[str, str]:
    """Returns the SHA-256 of each file in a directory, by name. Records identify images by this digest."""
    digests = {}
    for path in folder.iterdir():
        if path.is_file():
            with path.open("rb") as file:
                digests[path.name] = hashlib.file_digest(file, "sha256").hexdigest()
    return digests


def _measure_with_pillow(path: Path) -> tuple[int, int, int] | None:
    """Returns the stored width, the stored height and the EXIF orientation; `None` if unreadable."""
    import PIL.Image  # noqa: PLC0415 - loaded on demand, for a faster start
    from PIL import (  # noqa: PLC0415 - loaded on demand, for a faster start
        BmpImagePlugin,
        ImageFile,
        Jpeg2KImagePlugin,
        JpegImagePlugin,
        PngImagePlugin,
        PpmImagePlugin,
        TiffImagePlugin,
        WebPImagePlugin,
    )

    # Call the format readers directly. `PIL.Image.open` refuses very large images, such as the scan of a
    # train, although no pixel is decoded here.
    readers: tuple[Callable[[BinaryIO], ImageFile.ImageFile], ...] = (
        PngImagePlugin.PngImageFile,
        JpegImagePlugin.JpegImageFile,
        TiffImagePlugin.TiffImageFile,
        BmpImagePlugin.BmpImageFile,
        Jpeg2KImagePlugin.Jpeg2KImageFile,
        PpmImagePlugin.PpmImageFile,
        *([WebPImagePlugin.WebPImageFile] if path.suffix.lower() == ".webp" else []),
    )
    for reader in readers:
        with path.open("rb") as file:
            try:
                image = reader(file)
                # Call the base class, because the PNG reader's `getexif` decodes the whole image.
                orientation = PIL.Image.Image.getexif(image).get(_ORIENTATION_TAG, 1)
            except _READ_ERRORS:
                continue
            if isinstance(image, TiffImagePlugin.TiffImageFile):
                if image.is_animated:
                    LOG.warning("%s: has several pages; the first one was measured", path)
                # Read the stored size from the tags: a TIFF image's `size` has the orientation applied.
                return image.tag_v2[_WIDTH_TAG], image.tag_v2[_HEIGHT_TAG], orientation
            return image.width, image.height, orientation
    return None


def _measure_from_header(path: Path) -> tuple[int, int, int] | None:
    """Measures the PNG and JPEG files that Pillow refuses, such as a scanner's 12-bit JPEG."""
    import PIL.Image  # noqa: PLC0415 - loaded on demand, for a faster start

    with path.open("rb") as file:
        head = file.read(_HEAD_BYTES)
    exif = PIL.Image.Exif()
    if head.startswith(_PNG_SIGNATURE):
        sides = head[16:20], head[20:24]
    elif head.startswith(_JPEG_SIGNATURE):
        offset = len(_JPEG_SIGNATURE)
        while head[offset + 1 : offset + 2] and head[offset + 1] not in _FRAME_MARKERS:
            start = offset + 4
            offset = offset + 2 + int.from_bytes(head[offset + 2 : offset + 4])
            if head.startswith(b"Exif\0\0", start):
                with suppress(*_READ_ERRORS):
                    exif.load(head[start:offset])
        # `sides` is the width and then the height, but a JPEG frame header has the height first.
        sides = head[offset + 7 : offset + 9], head[offset + 5 : offset + 7]
    else:
        return None
    return int.from_bytes(sides[0]), int.from_bytes(sides[1]), exif.get(_ORIENTATION_TAG, 1)
