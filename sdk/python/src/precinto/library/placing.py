"""Checks each file against its records, and assigns the file to one record and one split.

An `Entry` is a record of the training set, and a `View` is one of the record's images. The splits are
`train` and `val`.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path

from precinto.annotations.files import measure_image
from precinto.library.directory import ORIGINALS
from precinto.library.fetching import Fetched
from precinto.library.pixels import BYTE_BITS, ImageError, open_picture
from precinto.library.plan import COPY, Entry, LeftOutError, Reason, View
from precinto.records.progress import shown

_SIGNATURES = {
    "png": (b"\x89PNG",),
    "tiff": (b"II*\0", b"MM\0*", b"II+\0", b"MM\0+"),
    "jpeg": (b"\xff\xd8\xff",),
}
_UNAMBIGUOUS_ORIENTATIONS = {"png": (1,), "tiff": (1, 2, 3, 4), "jpeg": (1,)}
"""Orientations that Pillow and OpenCV show alike. Only OpenCV applies the orientation of a PNG or JPEG
file, and Pillow scrambles an uncompressed TIFF file whose orientation swaps the sides."""


def place(
    root: Path,
    entries: Sequence[Entry],
    files: Mapping[str, Fetched | LeftOutError],
    *,
    convert: bool = False,
) -> None:
    """Removes the unusable views from each entry, and moves the remaining files to their splits.

    A file that several records list is assigned to the earliest record, so a later duplicate changes
    nothing. With `convert`, files that image loaders misread are replaced by converted copies.
    """
    entry_by_digest: dict[str, Entry] = {}
    sorted_entries = sorted(entries, key=lambda it: (it.recorded, it.member, it.id))
    # `shown` yields every entry, and displays the progress.
    for entry in shown("checked records", sorted_entries, len(sorted_entries)):
        views = entry.views
        entry.views = []
        earlier_entries = (entry_by_digest[it.sha256] for it in views if it.sha256 in entry_by_digest)
        # If one view is already in the other split, omit all views, because they show the same cargo.
        entry_in_other_split = next((it for it in earlier_entries if it.split != entry.split), None)
        for view in views:
            file = files[view.sha256]
            if earlier_entry := entry_by_digest.get(view.sha256, entry_in_other_split):
                subject = "the file" if view.sha256 in entry_by_digest else "another view of the scan"
                record_name = f"{earlier_entry.member} {earlier_entry.reference or earlier_entry.id}"
                detail = f"{subject} is in the set as part of {record_name}"
                entry.leave_out(LeftOutError(Reason.DUPLICATE, detail), view.position)
            elif isinstance(file, LeftOutError):
                entry.leave_out(file, view.position)
            else:
                try:
                    _check_file(file.path, view, convert=convert)
                    _move_to_split(file.path, root, entry.split, view, convert=convert)
                except LeftOutError as error:
                    entry.leave_out(error, view.position)
                    continue
                entry_by_digest[view.sha256] = entry
                entry.views.append(view)


def _move_to_split(path: Path, root: Path, split: str, view: View, *, convert: bool) -> None:
    """Moves a file to its split, or writes an 8-bit copy without an orientation tag there.

    The copy is written only with `convert`, for a file that has an ambiguous orientation or is "deep",
    which means more than 8 bits in a sample.
    """
    folder = root / "images" / split
    is_ambiguous = view.orientation not in _UNAMBIGUOUS_ORIENTATIONS[view.format]
    if not (convert and (view.is_deep or is_ambiguous)):
        path.replace(folder / view.original)
        return
    try:
        picture = open_picture(path)
        if picture.is_deep_grey:
            image = picture.grey_bytes(picture.levels().depth(view.bit_depth or 0))
        else:
            image = picture.plain_bytes()
    except ImageError as error:
        raise LeftOutError(Reason.NOT_CONVERTED, f"the file {error}") from None
    image.info.clear()
    copy = folder / f"{view.sha256}{COPY}.png"
    image.save(copy, compress_level=1)
    view.copy = hashlib.sha256(copy.read_bytes()).hexdigest()
    if is_ambiguous:
        view.orientation = 1
    (root / ORIGINALS).mkdir(exist_ok=True)
    path.replace(root / ORIGINALS / view.original)


def _check_file(path: Path, view: View, *, convert: bool) -> None:
    """Compares a file's header with the record, and stores the file's orientation and depth in the view."""
    if (size := path.stat().st_size) != view.size:
        raise LeftOutError(Reason.FILE_MISMATCH, f"the file has {size} bytes, the record says {view.size}")
    with path.open("rb") as file:
        signature = file.read(4)
    image = measure_image(path) if signature.startswith(_SIGNATURES[view.format]) else None
    if image is None:
        raise LeftOutError(Reason.FILE_MISMATCH, f"the file is not a readable {view.format} image")
    if (image.width, image.height) != (view.width, view.height):
        sizes = f"{image.width} x {image.height} pixels, the record says {view.width} x {view.height}"
        raise LeftOutError(Reason.FILE_MISMATCH, f"the image has {sizes}")
    if image.orientation not in _UNAMBIGUOUS_ORIENTATIONS[view.format] and not (
        convert and view.format != "tiff"
    ):
        detail = f"the file has orientation {image.orientation}, which image loaders treat differently"
        raise LeftOutError(Reason.AMBIGUOUS_ORIENTATION, detail)
    view.orientation = image.orientation
    view.is_deep = (view.bit_depth or 0) > BYTE_BITS
    with suppress(ImageError):
        view.is_deep = open_picture(path, decode=False).bits > BYTE_BITS
