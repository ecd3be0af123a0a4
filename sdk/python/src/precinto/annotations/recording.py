"""Adds annotators' work to a reference data record."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from pathlib import PureWindowsPath
from typing import Any

from precinto.annotations.agreement import compare
from precinto.annotations.names import NameIndex
from precinto.annotations.reading import LOG, AnnotationError, read_json
from precinto.annotations.records import AnnotationSet, annotation_json, read_images
from precinto.annotations.shapes import Image, plain

_LABEL = re.compile(r"[A-Za-z0-9./_:-]{1,64}")
_PSEUDONYM = re.compile(r"[0-9a-f]{32}")
_REPLACED_FIELDS = ("annotations", "answers", "agreement", "consensus", "adjudication")
# The precision to which the annotators' mean overlap is rounded.
_AGREEMENT_STEP = Decimal("0.0001")


def annotate(
    record: str | bytes, sets: Sequence[AnnotationSet], digests: Mapping[str, str], *, partial: bool = False
) -> str:
    """Returns the record (JSON) with its annotations replaced by `sets`, one set for each annotator.

    `digests` maps file names to the SHA-256 by which the record identifies an image. An image that is not
    in `digests` must be named after its digest. Names match regardless of directories, case and Unicode
    form.

    Annotations on images outside the record are left out and logged. If the record also has an image that
    matches no annotated image, the omitted annotations might belong to that image. The omission is then an
    error, unless `partial` is set.

    With several annotators, their agreement (mean overlap) and consensus are recomputed. `AnnotationError`
    lists all problems.
    """
    root = read_json(record)
    if root["taxonomy"].value is None:
        root["taxonomy"].refuse("is missing: the record must name the table of its labels")
    images = [it for it in read_images(root) if it]
    mapped_sets = [
        _map_to_record_images(it, images, digests, root.problems, partial=partial) for it in sets
    ]
    root.problems.extend(_duplicate_author_errors(mapped_sets))
    if root.problems:
        raise AnnotationError(root.problems)
    renumbered_sets: list[AnnotationSet] = []
    annotations: list[dict[str, Any]] = []
    for annotation_set in mapped_sets:
        renumbered_annotations = [
            replace(it, id=str(n)) for n, it in enumerate(annotation_set.annotations, len(annotations) + 1)
        ]
        renumbered_sets.append(replace(annotation_set, annotations=tuple(renumbered_annotations)))
        annotations += (
            {**annotation_json(it), "image": images.index(annotation_set.images[it.image])}
            for it in renumbered_annotations
        )
    document = {name: it for name, it in root.value.items() if name not in _REPLACED_FIELDS}
    if annotations:
        document["annotations"] = annotations
        if len(sets) > 1:
            document |= _agreement(renumbered_sets)
    # `default=str` writes decimals as strings, which is how records store them.
    return json.dumps(document, ensure_ascii=False, indent=1, default=str) + "\n"


def _map_to_record_images(
    annotations: AnnotationSet,
    images: Sequence[Image],
    digests: Mapping[str, str],
    problems: list[str],
    *,
    partial: bool,
) -> AnnotationSet:
    """Returns the annotations that are on the record's images, mapped to those images."""
    by_digest = {PureWindowsPath(it.name).stem: it for it in images}
    source_positions: dict[Image, int] = {}
    file_index = NameIndex(digests)
    file_digests = list(digests.values())
    omission_messages = []
    for position, (source_image, image_annotations) in enumerate(
        zip(annotations.images, annotations.by_image(), strict=True)
    ):
        file_position = file_index.find(source_image.name)
        record_image = by_digest.get(
            PureWindowsPath(source_image.name).stem.lower()
            if file_position is None
            else file_digests[file_position]
        )
        if record_image is None:
            if image_annotations:
                reason = (
                    "no single image file has this name"
                    if file_position is None
                    else "the file is not in the record"
                )
                omission_messages.append(
                    f"{source_image.name}: {reason};"
                    f" annotations not in the record: {len(image_annotations)}"
                )
            continue
        if (record_image.width, record_image.height) != (source_image.width, source_image.height):
            sizes = (
                f"{source_image.width} x {source_image.height} pixels,"
                f" but {record_image.width} x {record_image.height} in the record"
            )
            problems.append(f"{source_image.name}: was annotated with {sizes}")
        elif record_image in source_positions:
            problems.append(
                f"{source_image.name}: {annotations.images[source_positions[record_image]].name}"
                " is the same image"
            )
        source_positions[record_image] = position
    if not source_positions:
        problems.append(
            "none of the annotated images is in the record: are the files the same, byte for byte?"
        )
    else:
        _report_unmatched(
            [it for it in images if it not in source_positions],
            omission_messages,
            problems,
            partial=partial,
        )
    new_positions = {position: number for number, position in enumerate(source_positions.values())}
    mapped_annotations = [
        replace(it, image=new_positions[it.image])
        for it in annotations.annotations
        if it.image in new_positions
    ]
    for label in sorted({it.label for it in mapped_annotations if not _LABEL.fullmatch(it.label)}):
        problems.append(
            f"label {label}: a record's labels must have at most 64 letters, digits and . / _ : -"
        )
    for author in sorted(
        {it.author or "" for it in mapped_annotations if not _PSEUDONYM.fullmatch(it.author or "")}
    ):
        problems.append(
            f"author {author or '(none)'}: a record requires a pseudonym of 32 hexadecimal characters"
        )
    return AnnotationSet(tuple(source_positions), tuple(mapped_annotations))


def _report_unmatched(
    unmatched_images: list[Image], omission_messages: list[str], problems: list[str], *, partial: bool
) -> None:
    """Logs the omitted annotations, and the record's images that match no annotated image.

    If there are both, the annotations might belong to one of those images. The messages are then added to
    `problems` instead, unless `partial` is set.
    """
    lines = [
        *omission_messages,
        *(f"{it.name}: no annotated image matches this image of the record" for it in unmatched_images),
    ]
    if unmatched_images and omission_messages and not partial:
        problems += [*lines, "correct the names or the files, or accept the omission with --partial"]
    else:
        for it in lines:
            LOG.warning("%s", it)


def _duplicate_author_errors(sets: Sequence[AnnotationSet]) -> list[str]:
    """Returns an error for each pseudonym that is in several sets, and would be counted twice."""
    set_counts = Counter(
        author
        for annotation_set in sets
        for author in {it.author for it in annotation_set.annotations}
        if author
    )
    return [
        f"author {author}: would count as {count} annotators; import each with a different --author"
        for author, count in sorted(set_counts.items())
        if count > 1
    ]


def _agreement(sets: Sequence[AnnotationSet]) -> dict[str, Any]:
    """Returns the record's fields `agreement` and `consensus`."""
    comparison = compare(sets)
    if comparison.overlap is None:
        return {}
    overlap = Decimal(comparison.overlap.numerator) / comparison.overlap.denominator
    return {
        "agreement": {
            "measure": "mean-iou",
            "value": plain(overlap.quantize(_AGREEMENT_STEP)),
            "annotators": len(sets),
        },
        "consensus": [it.proposed.id for it in comparison.findings if it.proposed],
    }
