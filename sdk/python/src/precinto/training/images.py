"""Decodes an image file into the inputs of the backbone and of the baseline."""

from __future__ import annotations

import math
from dataclasses import dataclass
from pathlib import Path

import numpy as np
from numpy.typing import NDArray
from PIL import Image

from precinto.library.pixels import (
    MAX_PIXELS as MAX_PIXELS,  # noqa: PLC0414 - re-exported for compatibility
)
from precinto.library.pixels import ImageError, Picture, open_picture
from precinto.training import TrainingError

MAX_SHRUNK_PIXELS = 4_000_000
"""Maximum size of a shrunk image, which limits the memory that the backbone needs."""
MIN_SIDE = 32
"""Minimum width and height of an image, which is the largest stride of common backbones."""

Floats = NDArray[np.float32]


@dataclass(frozen=True, slots=True)
class Decoded:
    """An image, with 0 for black and 1 for white."""

    pixels: Floats
    """Values by channel (one or three), row and column."""
    histogram: Floats
    """Share of the pixels at each of 256 grey values, before shrinking."""
    depth: int | None = None
    """For a grey image of more than 8 bits: the bit depth whose maximum value was mapped to white."""
    estimate: int | None = None
    """For a grey image of more than 8 bits: the bit depth that the values suggest."""

    @property
    def is_dark(self) -> bool:
        """Whether nearly all values are in the lowest quarter of the depth's range."""
        return bool(self.depth and self.estimate and self.estimate + 1 < self.depth)


def read_image(path: Path, pixels: int, *depths: int) -> Decoded:
    """Reads the first page of a file, shrunk to about `pixels` pixels if it has more.

    A grey image of more than 8 bits is scaled by the smallest of `depths` that fits its values. If none
    fits, the depth is estimated.
    """
    try:
        picture = open_picture(path)
        if picture.is_deep_grey:
            return _decode_deep_grey(picture, depths, pixels)
        colour = picture.plain_bytes()
    except ImageError as error:
        raise TrainingError(str(error)) from None
    shrunk = np.atleast_3d(np.asarray(_shrink(colour, pixels), dtype=np.float32)) / np.float32(255)
    return Decoded(shrunk.transpose(2, 0, 1), _histogram(colour.convert("L")))


def _decode_deep_grey(picture: Picture, depths: tuple[int, ...], pixels: int) -> Decoded:
    levels = picture.levels()
    depth = levels.depth(*depths)
    white = np.float32((1 << depth) - 1)
    values = np.minimum(np.asarray(picture.image).astype(np.float32), white)
    shrunk = np.asarray(_shrink(Image.fromarray(white - values if picture.inverted else values), pixels))
    histogram = _histogram(picture.grey_bytes(depth))
    return Decoded((shrunk[np.newaxis] / white).astype(np.float32), histogram, depth, levels.estimate())


def _histogram(grey: Image.Image) -> Floats:
    return np.array(grey.histogram(), dtype=np.float32) / np.float32(grey.width * grey.height)


def _shrink(image: Image.Image, pixels: int) -> Image.Image:
    scale = min(1, math.sqrt(pixels / (image.width * image.height)))
    width, height = (min(max(round(it * scale), MIN_SIDE), pixels // MIN_SIDE) for it in image.size)
    return image.resize((width, height), Image.Resampling.BILINEAR)
