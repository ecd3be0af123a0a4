"""Decodes PNG, TIFF and JPEG files, and decides which grey value is white."""

from __future__ import annotations

import warnings
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from PIL import Image, TiffImagePlugin, UnidentifiedImageError

MAX_PIXELS = 64_000_000
BYTE_BITS = 8
WORD_BITS = 16
USUAL_DEPTHS = (8, 10, 12, 14, 16)
"""The bit depths that scanners store in 16-bit files."""
OUTLIERS = 0.01
"""Share of the pixels that may exceed a bit depth, such as those of defective detector cells."""

_TOO_LARGE = f"has more than {MAX_PIXELS // 1_000_000} megapixels, which is the limit"
_PNG_DEPTH_OFFSET = 24
_MIN_BRIGHT_VALUE = 64
"""A 16-bit sample needs more than 14 bits if its upper byte is at least this value."""
_SATURATED = 65535


class ImageError(Exception):
    """An unusable image file. The message is written to follow the file's name, as in `is damaged`."""


@dataclass(frozen=True, slots=True)
class Levels:
    """A histogram of a 16-bit grey image, by the number of bits that each pixel value needs."""

    counts: list[int]
    """Number of pixels for each bit length from 0 to 16, followed by the number of saturated pixels."""

    def fits(self, bits: int) -> bool:
        """Whether the values agree with a stated bit depth. Saturated pixels agree with every depth."""
        return sum(self.counts[bits + 1 : -1]) <= OUTLIERS * sum(self.counts)

    def estimate(self) -> int:
        """Returns the smallest of `USUAL_DEPTHS` that holds all values except the outliers."""
        max_outliers = OUTLIERS * sum(self.counts)
        return next((it for it in USUAL_DEPTHS if sum(self.counts[it + 1 :]) <= max_outliers), WORD_BITS)

    def depth(self, *stated: int) -> int:
        """Returns the smallest of the bit depths in `stated` that fits the values, or else an estimate."""
        return min((it for it in stated if 0 < it <= WORD_BITS and self.fits(it)), default=self.estimate())


@dataclass(frozen=True, slots=True, kw_only=True)
class Picture:
    """The first page of an image file. Pillow applies the orientation tag only in TIFF files."""

    image: Image.Image
    format: str
    """The value of `format` in a record."""
    bits: int
    """Size of a sample in the file."""
    inverted: bool
    """Whether zero is white in `image`."""
    planar: bool
    """Whether the TIFF file stores each colour channel in a separate plane."""

    @property
    def is_deep_grey(self) -> bool:
        """Whether the image has one channel of more than 8 bits."""
        return self.image.mode.startswith("I;16")

    def levels(self) -> Levels:
        """Counts the pixels by bit length. Requires `is_deep_grey`."""
        return Levels(self.image.convert("I").point(_bit_lengths(), "L").histogram()[: WORD_BITS + 2])

    def grey_bytes(self, depth: int) -> Image.Image:
        """Converts a grey image of more than 8 bits to 8 bits.

        The values are scaled to the range of `depth` bits, and larger values are clipped.
        """
        return self.image.convert("I").point(_byte_lookup_table(depth, self.inverted), "L")

    def plain_bytes(self) -> Image.Image:
        """Converts the image to 8-bit grey or colour. If `is_deep_grey`, use `grey_bytes` instead."""
        converted = self.image.convert("L" if self.image.mode in ("1", "L", "LA") else "RGB")
        if self.bits > BYTE_BITS:
            # Refuse the 16-bit colour images that Pillow would spoil. It misreads uncompressed separate
            # planes, and it keeps only the upper byte of each sample, which darkens images that use fewer
            # bits.
            if self.planar:
                raise ImageError("has 16-bit colour in separate planes, which is not supported")
            counts = converted.histogram()
            bright_count = sum(it for value, it in enumerate(counts) if value % 256 >= _MIN_BRIGHT_VALUE)
            if bright_count <= OUTLIERS * sum(counts):
                raise ImageError("has 16-bit colour that uses at most 14 bits, which is not supported")
        return converted


def open_picture(path: Path, *, decode: bool = True) -> Picture:
    """Reads a file. Without `decode`, only the header is read, and the pixels are not available."""
    with path.open("rb") as file:
        first_bytes = file.read(_PNG_DEPTH_OFFSET + 1)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # Pillow warns of damaged metadata, and of large sizes.
            try:
                image = Image.open(file, formats=("PNG", "TIFF", "JPEG"))
                if image.width * image.height > MAX_PIXELS:
                    raise ImageError(_TOO_LARGE)
                if decode:
                    image.load()
            except Image.DecompressionBombError:
                raise ImageError(_TOO_LARGE) from None
            except UnidentifiedImageError:
                raise ImageError(
                    "is not a PNG or TIFF image of a supported kind, or an 8-bit JPEG"
                ) from None
            except (OSError, SyntaxError, ValueError, TypeError, EOFError) as error:
                raise ImageError(f"is damaged: {error}") from None
            tags = dict(image.tag_v2) if isinstance(image, TiffImagePlugin.TiffImageFile) else {}
    if image.mode in ("I", "F") or set(tags.get(TiffImagePlugin.SAMPLEFORMAT, ())) - {1}:
        raise ImageError("has signed, 32-bit or floating-point samples, which are not supported")
    if tags:
        kind = "tiff"
        bits = max(tags.get(TiffImagePlugin.BITSPERSAMPLE, (1,)))
    else:
        kind = "png" if image.format == "PNG" else "jpeg"
        bits = first_bytes[_PNG_DEPTH_OFFSET] if image.format == "PNG" else BYTE_BITS
    return Picture(
        image=image,
        format=kind,
        bits=bits,
        # If zero means white in a TIFF file, Pillow inverts the image, but only for depths up to 8 bits.
        inverted=bits > BYTE_BITS and tags.get(TiffImagePlugin.PHOTOMETRIC_INTERPRETATION) == 0,
        planar=tags.get(TiffImagePlugin.PLANAR_CONFIGURATION, 1) != 1,
    )


@cache
def _bit_lengths() -> list[int]:
    return [*(it.bit_length() for it in range(_SATURATED)), WORD_BITS + 1]


@cache
def _byte_lookup_table(depth: int, is_inverted: bool) -> list[int]:
    values = (min((it << BYTE_BITS) >> depth, 255) for it in range(_SATURATED + 1))
    return [255 - it if is_inverted else it for it in values]
