"""Decodes a PNG or TIFF file into the inputs of the backbone and of the baseline."""

from __future__ import annotations

import math
import warnings
from dataclasses import dataclass
from pathlib import Path

import numpy as np
from numpy.typing import NDArray
from PIL import Image, TiffImagePlugin, UnidentifiedImageError

from precinto.training import TrainingError

MAX_PIXELS = 64_000_000
MAX_SHRUNK_PIXELS = 4_000_000
"""Bounds the memory of the backbone."""
MIN_SIDE = 32
"""The largest stride of the usual backbones."""
_TOO_LARGE = f"has more than {MAX_PIXELS // 1_000_000} megapixels, which is the limit"
_BYTE_BITS, _PNG_DEPTH_OFFSET, _DARK = 8, 24, 64

Floats = NDArray[np.float32]


@dataclass(frozen=True, slots=True)
class Decoded:
    """An image, with 0 for black and 1 for white."""

    pixels: Floats
    """Values by channel (one or three), row and column."""
    histogram: Floats
    """Share of the pixels at each of 256 grey values, before shrinking."""


def read_image(path: Path, pixels: int) -> Decoded:
    """Reads the first page of a file, shrunk to about `pixels` pixels if it has more."""
    with path.open("rb") as file, warnings.catch_warnings():
        warnings.simplefilter("ignore")  # Pillow warns of damaged metadata, and of sizes beyond our limit.
        head = file.read(_PNG_DEPTH_OFFSET + 1)
        try:
            image = Image.open(file, formats=("PNG", "TIFF"))
            if image.width * image.height > MAX_PIXELS:
                raise TrainingError(_TOO_LARGE)
            image.load()
        except Image.DecompressionBombError:
            raise TrainingError(_TOO_LARGE) from None
        except UnidentifiedImageError:
            raise TrainingError("is not a PNG or TIFF image of a supported kind") from None
        except (OSError, SyntaxError, ValueError, TypeError, EOFError) as error:
            raise TrainingError(f"is damaged: {error}") from None
        tags = dict(image.tag_v2) if isinstance(image, TiffImagePlugin.TiffImageFile) else {}
        if image.mode in ("I", "F") or set(tags.get(TiffImagePlugin.SAMPLEFORMAT, ())) - {1}:
            raise TrainingError("has signed, 32-bit or floating-point samples, which are not supported")
        if image.mode.startswith("I;16"):
            # Pillow inverts a TIFF image in which zero is white only up to 8 bits.
            inverted = tags.get(TiffImagePlugin.PHOTOMETRIC_INTERPRETATION) == 0
            return _deep_grey(np.asarray(image), inverted, pixels)
        colour = image.convert("L" if image.mode in ("1", "L", "LA") else "RGB")
    depth = max(tags.get(TiffImagePlugin.BITSPERSAMPLE, (1,))) if tags else head[_PNG_DEPTH_OFFSET]
    if depth > _BYTE_BITS:
        # Pillow keeps the upper byte of each colour sample, and misreads uncompressed separate planes.
        if tags.get(TiffImagePlugin.PLANAR_CONFIGURATION, 1) != 1:
            raise TrainingError("has 16-bit colour in separate planes, which is not supported")
        if np.asarray(colour).max() < _DARK:
            raise TrainingError("has 16-bit colour that uses at most 14 bits, which is not supported")
    shrunk = np.atleast_3d(np.asarray(_shrink(colour, pixels), dtype=np.float32)) / np.float32(255)
    return Decoded(shrunk.transpose(2, 0, 1), _histogram(colour.convert("L")))


def _deep_grey(values: NDArray[np.uint16], inverted: bool, pixels: int) -> Decoded:
    """Scanners store 10 to 16 bits in 16-bit files: white is the top of the least depth that fits."""
    bits = next(it for it in (8, 10, 12, 14, 16) if int(values.max()) < 1 << it)
    white = np.uint16((1 << bits) - 1)
    if inverted:
        values = (white - values).astype(np.uint16)
    histogram = _histogram(Image.fromarray((values >> (bits - _BYTE_BITS)).astype(np.uint8)))
    shrunk = np.asarray(_shrink(Image.fromarray(values.astype(np.float32)), pixels)) / white
    return Decoded(shrunk[np.newaxis].astype(np.float32), histogram)


def _histogram(grey: Image.Image) -> Floats:
    return np.array(grey.histogram(), dtype=np.float32) / np.float32(grey.width * grey.height)


def _shrink(image: Image.Image, pixels: int) -> Image.Image:
    scale = min(1, math.sqrt(pixels / (image.width * image.height)))
    width, height = (min(max(round(it * scale), MIN_SIDE), pixels // MIN_SIDE) for it in image.size)
    return image.resize((width, height), Image.Resampling.BILINEAR)
