"""Checks each file against its records, and assigns the file to one record and one split."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path

from precinto.annotations.files import measure_image
from precinto.library.fetching import Fetched
from precinto.library.plan import Entry, LeftOutError, Reason, View
from precinto.records.progress import shown

_SIGNATURES = {"png": (b"\x89PNG",), "tiff": (b"II*\0", b"MM\0*", b"II+\0", b"MM\0+")}
_UNAMBIGUOUS = {"png": (1,), "tiff": (1, 2, 3, 4)}
"""Orientations that Pillow and OpenCV show alike. Only OpenCV applies the orientation of a PNG file, and
Pillow scrambles an uncompressed TIFF file whose orientation swaps the sides."""


def place(root: Path, entries: Sequence[Entry], files: Mapping[str, Fetched | LeftOutError]) -> None:
    """Reduces the views of each entry to those of the set, and moves the files to their splits.

    A file of several records goes to the record that was recorded first, so a later copy displaces nothing.
    """
    owners: dict[str, Entry] = {}
    ordered = sorted(entries, key=lambda it: (it.recorded, it.member, it.id))
    for entry in shown("checked records", ordered, len(ordered)):
        views, entry.views = entry.views, []
        earlier = (owners[it.sha256] for it in views if it.sha256 in owners)
        # The other views of a copy show the same cargo, so they must not be in the other split either.
        across = next((it for it in earlier if it.split != entry.split), None)
        for view in views:
            file = files[view.sha256]
            if owner := owners.get(view.sha256, across):
                which = "the file" if view.sha256 in owners else "another view of the scan"
                detail = f"{which} is in the set as part of {owner.member} {owner.reference or owner.id}"
                entry.leave_out(LeftOutError(Reason.DUPLICATE, detail), view.position)
            elif isinstance(file, LeftOutError):
                entry.leave_out(file, view.position)
            else:
                try:
                    _check_file(file.path, view)
                except LeftOutError as error:
                    entry.leave_out(error, view.position)
                    continue
                file.path.replace(root / "images" / entry.split / view.name)
                owners[view.sha256] = entry
                entry.views.append(view)


def _check_file(path: Path, view: View) -> None:
    """Compares a file's header with the record, and stores the file's orientation in the view."""
    if (size := path.stat().st_size) != view.size:
        raise LeftOutError(Reason.FILE_MISMATCH, f"the file has {size} bytes, the record says {view.size}")
    with path.open("rb") as file:
        signature = file.read(4)
    image = measure_image(path) if signature in _SIGNATURES[view.format] else None
    if image is None:
        raise LeftOutError(Reason.FILE_MISMATCH, f"the file is not a readable {view.format} image")
    if (image.width, image.height) != (view.width, view.height):
        sizes = f"{image.width} x {image.height} pixels, the record says {view.width} x {view.height}"
        raise LeftOutError(Reason.FILE_MISMATCH, f"the image has {sizes}")
    if image.orientation not in _UNAMBIGUOUS[view.format]:
        detail = f"the file has orientation {image.orientation}, which image loaders treat differently"
        raise LeftOutError(Reason.AMBIGUOUS_ORIENTATION, detail)
    view.orientation = image.orientation
