"""Rules that the COCO, Pascal VOC and YOLO readers share: sizes, confidences and invalid items."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from decimal import Decimal

from precinto.annotations.names import NameIndex
from precinto.annotations.orientation import as_stored, turned
from precinto.annotations.reading import LOG, Value
from precinto.annotations.records import Annotation, AnnotationSet, finish, read_image
from precinto.annotations.shapes import Image

UNKNOWN_TOOL = "unknown"
"""The tool of a detection whose detector was not specified."""

_CONFIDENCE_STEP = Decimal("0.000001")


class Importer:
    """The state of one import. Readers work on the displayed images; `finish` converts the result."""

    def __init__(
        self, problems: list[str], images: Sequence[Image], tool: str | None, *, skip_invalid: bool
    ) -> None:
        self.problems = problems
        self._measured = images
        self._index = NameIndex(it.name for it in images)
        self._tool = tool
        self._skip_invalid = skip_invalid
        self._checked = 0
        self._skipped = 0
        self._detections = 0

    def accept(self, item: str) -> bool:
        """Whether an item is valid: no problem was found since the last call.

        With `skip_invalid`, the item's problems are logged as a warning and then discarded.
        """
        found = self.problems[self._checked :]
        if found and self._skip_invalid:
            LOG.warning("skipped %s: %s", item, "; ".join(it.removeprefix(f"{item}: ") for it in found))
            del self.problems[self._checked :]
            self._skipped += 1
        self._checked = len(self.problems)
        return not found

    def keep_problems(self) -> None:
        """Makes the problems found so far fatal, even with `skip_invalid`."""
        self._checked = len(self.problems)

    def image(self, size: Value, name: Value) -> Image | None:
        """Reads an image's name and size, and checks the size against the measured file, if any."""
        position = self._index.find(name.value.strip()) if isinstance(name.value, str) else None
        unsized = any(str(size[it].value or 0) in ("0", "0.0") for it in ("width", "height"))
        if position is None:
            declared = read_image(size, name)
            if declared and self._measured:
                LOG.warning("%s: no single image file has this name; its size is unchecked", declared.name)
            return declared
        stored = self._measured[position]
        displayed = turned(stored)
        if unsized:
            text = name.text()
            return None if text is None else replace(displayed, name=text)
        declared = read_image(size, name)
        if declared is None:
            return None
        if (declared.width, declared.height) == (displayed.width, displayed.height):
            return replace(displayed, name=declared.name)
        if (declared.width, declared.height) == (stored.width, stored.height):
            return declared  # The tool ignored the orientation.
        size.refuse(
            f"{declared.name} was annotated with {declared.width} x {declared.height} pixels,"
            f" but the file has {displayed.width} x {displayed.height}"
        )
        return None

    def scored(self, annotation: Annotation, score: Value, *, strict: bool = False) -> Annotation:
        """Returns the annotation as a tool's detection, with `score` (if any) as its confidence.

        A score that is not a number from 0 to 1 causes a warning, or an error if `strict` is set.
        """
        if score.value in (None, ""):
            return annotation
        confidence = Value(score.value, "", []).number()
        if confidence is None or not 0 <= confidence <= 1:
            reason = f"the confidence {str(score.value)[:40]!r} is not a number from 0 to 1"
            if strict:
                score.refuse(reason)
            else:
                LOG.warning("%s: %s, and was not imported; --tool marks detections", score.place, reason)
            return annotation
        tool = self._tool or annotation.tool
        self._detections += tool is None
        return replace(
            annotation, confidence=confidence.quantize(_CONFIDENCE_STEP), tool=tool or UNKNOWN_TOOL
        )

    def finish(self, images: Iterable[Image | None], annotations: Iterable[Annotation]) -> AnnotationSet:
        """Returns what was read, in stored pixels; `AnnotationError` lists the problems."""
        read = finish(Value(None, "", self.problems), images, annotations)
        if self._skipped:
            LOG.warning("invalid items skipped: %d", self._skipped)
        if self._detections:
            LOG.warning(
                "annotations with a confidence: %d; their tool is stored as %r: name it with --tool",
                self._detections,
                UNKNOWN_TOOL,
            )
        if self._tool:
            read = replace(read, annotations=tuple(replace(it, tool=self._tool) for it in read.annotations))
        return as_stored(read)
