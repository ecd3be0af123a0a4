"""Omits a record's images from an export if a model would wrongly learn that they show no object."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from precinto.annotations.reading import LOG, Value
from precinto.annotations.records import AnnotationSet, Review


def without_doubtful_images(
    root: Value, consensus: AnnotationSet, contested_images: Collection[int], annotator_count: int
) -> AnnotationSet:
    """Returns the `consensus` annotations of a record, without the doubtful images.

    `root` is the record's JSON document. An image is doubtful if it might show an unannotated object.
    `contested_images` has the positions of the images with an object on which the annotators disagree.
    """
    new_positions: dict[int, int] = {}
    for position, shapes in enumerate(consensus.by_image()):
        name = consensus.images[position].name
        if root["open_finding"].value:
            doubt: str | None = "a control found something that the scan does not state"
        elif position in contested_images or (contested_images and not shapes):
            doubt = "the scan is contested"
        else:
            doubt = None if shapes else _reason_to_doubt(root, consensus, annotator_count)
        if doubt:
            LOG.warning("%s: left out the image, because %s; --rejected exports it", name, doubt)
        else:
            new_positions[position] = len(new_positions)
    if (
        new_positions
        and not consensus.annotations
        and annotator_count == 1
        and _has_only_unaccepted_answers(root)
    ):
        LOG.warning("an empty answer that no second person has reviewed is included")
    remaining_annotations = (
        replace(it, image=new_positions[it.image])
        for it in consensus.annotations
        if it.image in new_positions
    )
    return AnnotationSet(tuple(consensus.images[it] for it in new_positions), tuple(remaining_annotations))


def _reason_to_doubt(root: Value, consensus: AnnotationSet, annotator_count: int) -> str | None:
    """Returns a reason to doubt that an image without annotations really shows no object, or `None`."""
    irregularities = root["goods"]["irregularities"].value
    if not annotator_count:
        return "nobody has examined the scan, or its annotations are withheld"
    if irregularities:
        return "the scan has an irregularity that the image does not mark"
    if consensus.annotations and irregularities is None:
        return "only other views are annotated, and the record does not state that nothing is irregular"
    return None


def _has_only_unaccepted_answers(root: Value) -> bool:
    """Whether the record lists `answers` (one per annotator), and no reviewer has accepted any of them."""
    answers = root["answers"]
    if not isinstance(answers.value, list):
        return False
    return all(it["review"].value != Review.ACCEPTED for it in answers.items())
