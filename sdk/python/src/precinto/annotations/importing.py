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
"""The precision to which a confidence is rounded."""


class Importer:
    """The state of one import.

    The format readers use the coordinates of the image as displayed, after its EXIF orientation. `finish`
    converts them to the coordinates of the stored pixels.
    """

    def __init__(
        self, problems: list[str], images: Sequence[Image], tool: str | None, *, skip_invalid: bool
    ) -> None:
        self.problems = problems
        self._measured_images = images
        self._index = NameIndex(it.name for it in images)
        self._tool = tool
        self._skip_invalid = skip_invalid
        self._checked_problem_count = 0
        self._skipped_count = 0
        self._detections_without_tool = 0

    def accept(self, item: str) -> bool:
        """Whether an item is valid: no problem was found since the last call.

        With `skip_invalid`, the item's problems are logged as a warning and then discarded.
        """
        new_problems = self.problems[self._checked_problem_count :]
        if new_problems and self._skip_invalid:
            LOG.warning(
                "skipped %s: %s", item, "; ".join(it.removeprefix(f"{item}: ") for it in new_problems)
            )
            del self.problems[self._checked_problem_count :]
            self._skipped_count += 1
        self._checked_problem_count = len(self.problems)
        return not new_problems

    def keep_problems(self) -> None:
        """Makes the problems found so far fatal, even with `skip_invalid`."""
        self._checked_problem_count = len(self.problems)

    def image(self, size: Value, name: Value) -> Image | None:
        """Reads an image's name and size, and checks the size against the measured file, if any."""
        position = self._index.find(name.value.strip()) if isinstance(name.value, str) else None
        lacks_size = any(str(size[it].value or 0) in ("0", "0.0") for it in ("width", "height"))
        if position is None:
            declared_image = read_image(size, name)
            if declared_image and self._measured_images:
                LOG.warning(
                    "%s: no single image file has this name; its size is unchecked", declared_image.name
                )
            return declared_image
        stored_image = self._measured_images[position]
        displayed_image = turned(stored_image)
        if lacks_size:
            text = name.text()
            return None if text is None else replace(displayed_image, name=text)
        declared_image = read_image(size, name)
        if declared_image is None:
            return None
        if (declared_image.width, declared_image.height) == (displayed_image.width, displayed_image.height):
            return replace(displayed_image, name=declared_image.name)
        if (declared_image.width, declared_image.height) == (stored_image.width, stored_image.height):
            return declared_image  # The tool ignored the orientation.
        size.refuse(
            f"{declared_image.name} was annotated with"
            f" {declared_image.width} x {declared_image.height} pixels,"
            f" but the file has {displayed_image.width} x {displayed_image.height}"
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
        self._detections_without_tool += tool is None
        return replace(
            annotation, confidence=confidence.quantize(_CONFIDENCE_STEP), tool=tool or UNKNOWN_TOOL
        )

    def finish(self, images: Iterable[Image | None], annotations: Iterable[Annotation]) -> AnnotationSet:
        """Returns the annotations in the coordinates of the stored pixels.

        Raises `AnnotationError` if there were problems.
        """
        annotation_set = finish(Value(None, "", self.problems), images, annotations)
        if self._skipped_count:
            LOG.warning("invalid items skipped: %d", self._skipped_count)
        if self._detections_without_tool:
            LOG.warning(
                "annotations with a confidence: %d; their tool is stored as %r: name it with --tool",
                self._detections_without_tool,
                UNKNOWN_TOOL,
            )
        if self._tool:
            annotation_set = replace(
                annotation_set,
                annotations=tuple(replace(it, tool=self._tool) for it in annotation_set.annotations),
            )
        return as_stored(annotation_set)
