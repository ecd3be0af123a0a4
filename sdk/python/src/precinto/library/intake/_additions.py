"""The fields that `reference-data/3` added: `file_name`, and `answers` (who examined the scan)."""

from __future__ import annotations

import json
import re
import unicodedata
from collections.abc import Sequence
from typing import Any

from precinto import BatchMode, Client
from precinto.annotations import AnnotationError, Review, from_json
from precinto.annotations.agreement import HALF, match_shapes
from precinto.annotations.reading import LOG
from precinto.library.intake.collection import Item

ADDITIONS = ("file_name", "answers")
"""The added fields. A difference in these fields alone does not make a stored scan count as changed."""

_MAX_NAME_LENGTH = 500
_MIN_ANNOTATORS_FOR_MINORITY = 3
"""A minority (fewer than half of the annotators) is possible only with at least this many annotators."""
_FORBIDDEN_CHARACTERS = re.compile(r"[\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\ufeff\ud800-\udfff]")
"""Invisible characters, and the surrogates that stand for bytes of a name that is not UTF-8."""


def file_name(path: str) -> str:
    """Converts a path to text that a record can store.

    A long path loses its start, so the file name remains.
    """
    name = _FORBIDDEN_CHARACTERS.sub("\ufffd", unicodedata.normalize("NFC", path))
    return name if len(name) <= _MAX_NAME_LENGTH else f"\u2026{name[1 - _MAX_NAME_LENGTH :]}"


def answers_of(annotations: Sequence[dict[str, Any]]) -> list[dict[str, str]]:
    """Returns the `answers` that list the authors of annotations."""
    authors = sorted({it["author"] for it in annotations})
    return [{"author": it, "review": Review.PROPOSED.value} for it in authors]


def with_answers(scan: dict[str, Any]) -> dict[str, Any]:
    """Adds `answers` to a scan that has an unreviewed object which only a minority of annotators drew.

    In a scan without `answers`, the annotators who saw nothing outvote such an object. With `answers`, the
    object is contested instead. Any other scan is returned unchanged, because nodes before release 0.6
    cannot receive a scan that has this field.
    """
    answers = answers_of(scan["annotations"])
    if len(answers) < _MIN_ANNOTATORS_FOR_MINORITY:
        return scan
    try:
        annotations = from_json(json.dumps({it: scan[it] for it in ("images", "annotations")})).annotations
    except AnnotationError:
        return scan  # The node reports the problem when it validates the record.
    groups, _ = match_shapes([(it.author, it) for it in annotations], HALF)
    for group in groups:
        reviews = {annotations[index].review for index in group} - {Review.REJECTED}
        if 2 * len(group) < len(answers) and reviews == {Review.PROPOSED}:
            return {**scan, "answers": answers}
    return scan


def omit_if_refused(client: Client, items: Sequence[Item]) -> None:
    """Removes the added fields from the items' documents if the node still uses an older schema."""
    used_fields = [name for name in ADDITIONS if any(name in it.document for it in items)]
    if not used_fields:
        return
    # Test the schema by having the node validate a document that has `file_name`.
    # Omit the annotations, because their errors could fill the node's limited list of validation errors.
    probe = {name: it for name, it in items[0].document.items() if name not in ("annotations", *ADDITIONS)}
    (probe_result,) = client.reference_data.file([probe | {"file_name": "scan.png"}], mode=BatchMode.CHECK)
    if not any(it.pointer == "/file_name" for it in probe_result.faults):
        return
    for item in items:
        item.document = {name: it for name, it in item.document.items() if name not in ADDITIONS}
    cause = "the node does not file under the schema reference-data/3"
    if "file_name" in used_fields:
        LOG.warning("%s, so the scans get no file names; --correct adds them later", cause)
    if "answers" in used_fields:
        LOG.warning(
            "%s, so clean scans count as not examined, and a majority outvotes a minority's object;"
            " --correct adds the answers later",
            cause,
        )
