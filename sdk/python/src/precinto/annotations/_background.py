"""Omits a record's images from an export if a model would wrongly learn that they show no object."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace

from precinto.annotations.reading import LOG, Value
from precinto.annotations.records import AnnotationSet, Review


def without_doubtful_images(
    root: Value, holding: AnnotationSet, unsettled: Collection[int], annotators: int
) -> AnnotationSet:
    """Returns the consensus annotations (`holding`) of the record `root`, without the doubtful images.

    `unsettled` has the positions of the images with a contested object.
    """
    new_positions: dict[int, int] = {}
    for position, shapes in enumerate(holding.by_image()):
        name = holding.images[position].name
        if position in unsettled or (unsettled and not shapes):
            doubt: str | None = "the scan is contested"
        else:
            doubt = None if shapes else _doubt(root, holding, annotators)
        if doubt:
            LOG.warning("%s: left out the image, because %s; --rejected exports it", name, doubt)
        else:
            new_positions[position] = len(new_positions)
    if new_positions and not holding.annotations and annotators == 1 and _is_unconfirmed(root):
        LOG.warning("an empty answer that no second person has reviewed is included")
    remaining = (
        replace(it, image=new_positions[it.image])
        for it in holding.annotations
        if it.image in new_positions
    )
    return AnnotationSet(tuple(holding.images[it] for it in new_positions), tuple(remaining))


def _doubt(root: Value, consensus: AnnotationSet, annotators: int) -> str | None:
    """Returns a reason to doubt that an image without annotations really shows no object, or `None`."""
    irregularities = root["goods"]["irregularities"].value
    if not annotators:
        return "nobody has examined the scan, or its annotations are withheld"
    if irregularities:
        return "the scan has an irregularity that the image does not mark"
    if consensus.annotations and irregularities is None:
        return "only other views are annotated, and the record does not state that nothing is irregular"
    return None


def _is_unconfirmed(root: Value) -> bool:
    answers = root["answers"]
    if not isinstance(answers.value, list):
        return False
    return all(it["review"].value != Review.ACCEPTED for it in answers.items())
