"""A temporary file for the annotations of a set of images, so that they need not stay in memory."""

from __future__ import annotations

import os
from dataclasses import replace
from typing import IO

from precinto.annotations import AnnotationSet, from_json
from precinto.annotations.orientation import as_displayed
from precinto.library.plan import View


class Spool:
    """Stores one line of JSON for each image."""

    def __init__(self, file: IO[bytes]) -> None:
        self._file = file

    def add(self, line: str) -> int:
        """Stores one image with its annotations, as `from_json` reads them, and returns the offset."""
        offset = self._file.seek(0, os.SEEK_END)
        self._file.write(f"{line}\n".encode())
        return offset

    def displayed(self, view: View) -> AnnotationSet:
        """Returns an image with its annotations, after the file's orientation is applied."""
        self._file.seek(view.offset)
        annotation_set = from_json(self._file.readline())
        image = replace(annotation_set.images[0], orientation=view.orientation)
        return as_displayed(replace(annotation_set, images=(image,)))
