"""Inter-annotator agreement, and the majority's labels.

A `Finding` groups the shapes that several annotators drew for one object. A label is proposed if more than
half of all annotators chose it. A finding that is not unanimous is contested, even if it has a proposed
label, and a person must decide it. These findings are unrelated to those of customs controls.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from itertools import combinations, product
from math import comb

from precinto.annotations.names import NameIndex
from precinto.annotations.overlap import iou
from precinto.annotations.records import Annotation, AnnotationSet
from precinto.annotations.shapes import Image

HALF = Fraction(1, 2)
"""The minimum overlap (IoU) at which two shapes count as one object, as in detection benchmarks."""
_COHEN_ANNOTATORS = 2
"""The number of annotators for which Cohen's kappa is defined."""


def cohen_kappa(first: Sequence[str], second: Sequence[str]) -> Fraction | None:
    """Returns Cohen's kappa for two annotators who each gave one label per image.

    Kappa is (p - e) / (1 - e). Here p is the share of images with equal labels. To get e, multiply the two
    annotators' shares of each label, and add up the products. A kappa of 1 means full agreement, and 0 no
    more than chance. Returns `None` if there are no images, or if all labels are identical.
    """
    image_count = len(first)
    if not image_count:
        return None
    observed_agreement = Fraction(sum(a == b for a, b in zip(first, second, strict=True)), image_count)
    counts = Counter(first), Counter(second)
    chance_agreement = sum(
        (Fraction(counts[0][it] * counts[1][it], image_count**2) for it in counts[0]), Fraction(0)
    )
    return _kappa(observed_agreement, chance_agreement)


def fleiss_kappa(images: Sequence[Sequence[str]]) -> Fraction | None:
    """Returns Fleiss' kappa for two or more annotators. `images` lists all labels of each image.

    Kappa is (p - e) / (1 - e). Here p is the share of annotator pairs that gave the same label, averaged
    over the images. To get e, square each label's share, and add up the squares.
    """
    if not images:
        return None
    annotator_count = len(images[0])
    if annotator_count <= 1 or any(len(it) != annotator_count for it in images):
        message = "every image needs the labels of the same two or more annotators"
        raise ValueError(message)
    agreeing_pairs = sum(count * (count - 1) for it in images for count in Counter(it).values())
    observed_agreement = Fraction(agreeing_pairs, len(images) * annotator_count * (annotator_count - 1))
    totals = Counter(label for it in images for label in it).values()
    return _kappa(
        observed_agreement, Fraction(sum(it**2 for it in totals), (len(images) * annotator_count) ** 2)
    )


def _kappa(observed_agreement: Fraction, chance_agreement: Fraction) -> Fraction | None:
    return (
        None if chance_agreement == 1 else (observed_agreement - chance_agreement) / (1 - chance_agreement)
    )


@dataclass(frozen=True, slots=True)
class Finding:
    """The annotations of one object in an image."""

    image: int
    """Index of the image in `Comparison.images`."""
    said: tuple[Annotation | None, ...]
    """Each annotator's annotation; `None` for an annotator who drew nothing there."""
    overlap: Fraction
    """Mean overlap (IoU) over all pairs of annotators. A pair in which one drew nothing counts as 0."""
    proposed: Annotation | None
    """The best-overlapping annotation among those with the majority's label.

    The shape is never an average. `None` if no label was chosen by more than half of all annotators.
    """

    @property
    def is_contested(self) -> bool:
        """Whether some annotator saw something else, or nothing."""
        return len({it and it.label for it in self.said}) > 1


@dataclass(frozen=True, slots=True)
class Comparison:
    """A comparison of several annotators on the images that they have in common."""

    images: tuple[Image, ...]
    findings: tuple[Finding, ...]
    kappas: dict[str, Fraction | None]
    """Agreement on which images show each label (Cohen's kappa for two annotators, Fleiss' for more)."""

    @property
    def overlap(self) -> Fraction | None:
        """The mean overlap of all findings; `None` if there are none."""
        overlaps = [it.overlap for it in self.findings]
        return sum(overlaps, Fraction(0)) / len(overlaps) if overlaps else None

    def consensus(self) -> AnnotationSet:
        """Returns the proposed annotations, renumbered from 1."""
        majority_choices = [(it.image, it.proposed) for it in self.findings if it.proposed]
        return AnnotationSet(
            self.images,
            tuple(replace(it, id=str(n), image=image) for n, (image, it) in enumerate(majority_choices, 1)),
        )


def aligned(sets: Sequence[AnnotationSet]) -> list[AnnotationSet]:
    """Renames images so that each has the same name in all sets.

    Names match if they differ only in directories, case or Unicode form. An image is renamed only if the
    match is unique in both directions.
    """
    known_names: list[str] = []
    result = []
    for annotation_set in sets:
        known_index = NameIndex(known_names)
        set_index = NameIndex(image.name for image in annotation_set.images)
        images = []
        for position, image in enumerate(annotation_set.images):
            match = known_index.find(image.name)
            if match is not None and set_index.find(known_names[match]) == position:
                images.append(replace(image, name=known_names[match]))
            else:
                images.append(image)
                known_names.append(image.name)
        result.append(replace(annotation_set, images=tuple(images)))
    return result


def compare(sets: Sequence[AnnotationSet], least: Fraction = HALF) -> Comparison:
    """Compares the sets of two or more annotators; images match by size and by name (see `aligned`).

    Shapes form one finding, whatever their labels, if every pair of them reaches the minimum overlap
    `least`. The best overlaps are matched first. A finding has at most one shape per annotator.
    """
    by_annotator = [dict(zip(it.images, it.by_image(), strict=True)) for it in aligned(sets)]
    images = tuple(it for it in by_annotator[0] if all(it in other for other in by_annotator))
    findings = []
    for position, image in enumerate(images):
        authored_shapes = [
            (annotator, it) for annotator, by_image in enumerate(by_annotator) for it in by_image[image]
        ]
        findings += _findings(position, authored_shapes, len(sets), least)
    return Comparison(
        images, tuple(findings), _kappas([[it[image] for it in by_annotator] for image in images])
    )


def _kappas(images: Sequence[Sequence[Sequence[Annotation]]]) -> dict[str, Fraction | None]:
    label_sets = [[{it.label for it in annotations} for annotations in image] for image in images]
    kappas = {}
    for label in sorted({label for image in label_sets for labels in image for label in labels}):
        answers = [[str(label in labels) for labels in image] for image in label_sets]
        has_two_annotators = len(answers[0]) == _COHEN_ANNOTATORS
        kappas[label] = (
            cohen_kappa(*zip(*answers, strict=True)) if has_two_annotators else fleiss_kappa(answers)
        )
    return kappas


def _findings(
    image: int, authored_shapes: Sequence[tuple[int, Annotation]], annotators: int, min_overlap: Fraction
) -> list[Finding]:
    """Returns the findings of an image. `authored_shapes` has pairs of annotator and annotation."""
    groups, overlaps = match_shapes(authored_shapes, min_overlap)
    return [_finding(image, authored_shapes, it, annotators, overlaps) for it in groups]


def match_shapes(
    drawn: Sequence[tuple[object, Annotation]], least: Fraction
) -> tuple[list[list[int]], dict[tuple[int, int], Fraction]]:
    """Groups an image's annotations into objects. `drawn` has pairs of annotator and annotation.

    Returns the positions in `drawn` of each object's annotations, and the IoU of each matching pair.

    Two shapes match if different annotators drew them, and their IoU reaches the minimum `least`.
    """
    overlaps = {}
    for pair in combinations(range(len(drawn)), 2):
        (first_annotator, first), (second_annotator, second) = (drawn[it] for it in pair)
        if first_annotator != second_annotator and (overlap := iou(first.shape, second.shape)) >= least:
            overlaps[pair] = overlap
    groups = [[it] for it in range(len(drawn))]
    for a, b in sorted(overlaps, key=lambda pair: (-overlaps[pair], pair)):
        one_group, other_group = (next(it for it in groups if position in it) for position in (a, b))
        # `overlaps` has no pair of shapes by the same annotator, so such shapes never share a group.
        if all((min(pair), max(pair)) in overlaps for pair in product(one_group, other_group)):
            one_group += other_group
            groups.remove(other_group)
    return [sorted(it) for it in groups], overlaps


def majority(
    drawn: Sequence[tuple[object, Annotation]],
    group: Sequence[int],
    annotators: int,
    overlaps: Mapping[tuple[int, int], Fraction],
) -> Annotation | None:
    """Returns an object's best-overlapping annotation among those with the majority's label.

    `drawn` has pairs of annotator and annotation, and `group` has the object's positions in that list.
    Returns `None` if no label was chosen by more than half of the annotators.
    """
    label, count = Counter(drawn[it][1].label for it in group).most_common(1)[0]

    def total_overlap(position: int) -> Fraction:
        return sum((overlaps[pair] for pair in combinations(group, 2) if position in pair), Fraction(0))

    with_label = [it for it in group if drawn[it][1].label == label]
    return drawn[max(with_label, key=total_overlap)][1] if count * 2 > annotators else None


def _finding(
    image: int,
    authored_shapes: Sequence[tuple[int, Annotation]],
    group: Sequence[int],
    annotators: int,
    overlaps: Mapping[tuple[int, int], Fraction],
) -> Finding:
    by_annotator = dict(authored_shapes[it] for it in group)
    return Finding(
        image,
        tuple(by_annotator.get(it) for it in range(annotators)),
        sum((overlaps[pair] for pair in combinations(group, 2)), Fraction(0)) / comb(annotators, 2),
        majority(authored_shapes, group, annotators, overlaps),
    )
