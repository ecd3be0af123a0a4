"""Bounding boxes of COCO's run-length encoded (RLE) masks."""

from __future__ import annotations

from decimal import Decimal

from precinto.annotations.reading import Value
from precinto.annotations.shapes import Image

_MAX_BITS = 45
"""Maximum number of bits in an encoded run length. The largest image has fewer than 2^40 pixels."""


def mask_corners(mask: Value, image: Image) -> list[Decimal] | None:
    """Returns the left, top, right and bottom edge of a mask's bounding box.

    The mask lists the lengths of alternating runs of background and object pixels, starting with the
    background. The pixels are ordered column by column.
    """
    counts = mask["counts"].value
    runs = _decompress(counts) if isinstance(counts, str) else counts
    if (
        mask["size"].value != [image.height, image.width]
        or not isinstance(runs, list)
        or not all(isinstance(it, int) and it >= 0 for it in runs)
        or sum(runs) != image.width * image.height
    ):
        mask.refuse(f"is not a valid RLE mask of {image.width} x {image.height} pixels")
        return None
    columns: list[int] = []
    rows: list[int] = []
    start = 0
    for number, run in enumerate(runs):
        if number % 2 and run:
            (left, top), (right, bottom) = (divmod(it, image.height) for it in (start, start + run - 1))
            columns += (left, right)
            # A run that continues into another column touches both the bottom row and the top row.
            rows += (top, bottom) if left == right else (0, image.height - 1)
        start += run
    if not columns:
        mask.refuse("the mask is empty")
        return None
    return [Decimal(it) for it in (min(columns), min(rows), max(columns) + 1, max(rows) + 1)]


def _decompress(text: str) -> list[int] | None:
    """Decodes compressed run lengths: signed numbers with five bits in each character.

    From the fourth run on, the number is the difference from the run two positions earlier.
    """
    runs: list[int] = []
    number = bits = 0
    for character in text:
        code = ord(character) - ord("0")
        if code not in range(64) or bits >= _MAX_BITS:
            return None
        number |= (code & 0x1F) << bits
        bits += 5
        # The bit 0x20 means that the number continues. In its last character, 0x10 is the sign bit.
        if not code & 0x20:
            if code & 0x10:
                number -= 1 << bits
            runs.append(number + (runs[-2] if runs[2:] else 0))
            number = bits = 0
    return None if bits else runs
