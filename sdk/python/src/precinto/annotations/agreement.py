"""Inter-annotator agreement, and the majority's labels.

A `Finding` groups the shapes that several annotators drew for one object. A label is proposed if more than
half of all annotators chose it. A finding that is not unanimous is contested, even if it has a proposed
label, and a person must decide it.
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


def cohen_kappa(first: Sequence[str], second: Sequence[str]) -> Fraction | None:
    """Returns Cohen's kappa: the agreement beyond chance of two annotators, with one label per image.

    (p - e) / (1 - e), where p is the share of images with equal labels, and e the sum over all labels of
    the product of both annotators' shares of it. 1 is full agreement, 0 that of chance. `None` without
    images, or if both gave only one and the same label: then chance explains everything.
    """
    images = len(first)
    if not images:
        return None
    equal = Fraction(sum(a == b for a, b in zip(first, second, strict=True)), images)
    counts = Counter(first), Counter(second)
    by_chance = sum((Fraction(counts[0][it] * counts[1][it], images**2) for it in counts[0]), Fraction(0))
    return _kappa(equal, by_chance)


def fleiss_kappa(images: Sequence[Sequence[str]]) -> Fraction | None:
    """Returns Fleiss' kappa for two or more annotators. `images` has all labels of each image.

    (p - e) / (1 - e), where p is the mean over the images of the share of pairs of annotators that gave the
    same label, and e the sum of the squares of all labels' shares.
    """
    if not images:
        return None
    annotators = len(images[0])
    if annotators < 2 or any(len(it) != annotators for it in images):  # noqa: PLR2004
        message = "every image needs the labels of the same two or more annotators"
        raise ValueError(message)
    pairs = sum(times * (times - 1) for it in images for times in Counter(it).values())
    equal = Fraction(pairs, len(images) * annotators * (annotators - 1))
    totals = Counter(label for it in images for label in it).values()
    return _kappa(equal, Fraction(sum(it**2 for it in totals), (len(images) * annotators) ** 2))


def _kappa(equal: Fraction, by_chance: Fraction) -> Fraction | None:
    return None if by_chance == 1 else (equal - by_chance) / (1 - by_chance)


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
        found = [it.overlap for it in self.findings]
        return sum(found, Fraction(0)) / len(found) if found else None

    def consensus(self) -> AnnotationSet:
        """Returns the proposed annotations, renumbered from 1."""
        proposed = [(it.image, it.proposed) for it in self.findings if it.proposed]
        return AnnotationSet(
            self.images,
            tuple(replace(it, id=str(n), image=image) for n, (image, it) in enumerate(proposed, 1)),
        )


def aligned(sets: Sequence[AnnotationSet]) -> list[AnnotationSet]:
    """Gives an image one name in all sets, if only directories, case or Unicode form differ.

    An image is renamed only if the match is unique in both directions.
    """
    known: list[str] = []
    result = []
    for drawn in sets:
        theirs = NameIndex(known)
        ours = NameIndex(it.name for it in drawn.images)
        images = []
        for position, it in enumerate(drawn.images):
            match = theirs.find(it.name)
            if match is not None and ours.find(known[match]) == position:
                images.append(replace(it, name=known[match]))
            else:
                images.append(it)
                known.append(it.name)
        result.append(replace(drawn, images=tuple(images)))
    return result


def compare(sets: Sequence[AnnotationSet], least: Fraction = HALF) -> Comparison:
    """Compares the sets of two or more annotators; images match by size and by name (see `aligned`).

    Shapes that overlap by at least `least` form one finding, whatever their labels. The best overlaps are
    matched first. A finding has at most one shape per annotator, and each pair of them reaches `least`.
    """
    work = [dict(zip(it.images, it.by_image(), strict=True)) for it in aligned(sets)]
    images = tuple(it for it in work[0] if all(it in other for other in work))
    findings = []
    for position, image in enumerate(images):
        drawn = [(annotator, it) for annotator, images in enumerate(work) for it in images[image]]
        findings += _findings(position, drawn, len(sets), least)
    return Comparison(images, tuple(findings), _kappas([[it[image] for it in work] for image in images]))


def _kappas(images: Sequence[Sequence[Sequence[Annotation]]]) -> dict[str, Fraction | None]:
    shown = [[{it.label for it in drawn} for drawn in image] for image in images]
    kappas = {}
    for label in sorted({label for image in shown for labels in image for label in labels}):
        answers = [[str(label in labels) for labels in image] for image in shown]
        two = len(answers[0]) == 2  # noqa: PLR2004
        kappas[label] = cohen_kappa(*zip(*answers, strict=True)) if two else fleiss_kappa(answers)
    return kappas


def _findings(
    image: int, drawn: Sequence[tuple[int, Annotation]], annotators: int, least: Fraction
) -> list[Finding]:
    """The findings of an image; `drawn` has each annotation with its annotator."""
    groups, overlaps = match_shapes(drawn, least)
    return [_finding(image, drawn, it, annotators, overlaps) for it in groups]


def match_shapes(
    drawn: Sequence[tuple[object, Annotation]], least: Fraction
) -> tuple[list[list[int]], dict[tuple[int, int], Fraction]]:
    """Groups an image's annotations, each with its annotator, into objects.

    Returns the positions in `drawn` of each object's annotations, and the IoU of each matching pair.
    """
    overlaps = {}
    for pair in combinations(range(len(drawn)), 2):
        (one, first), (other, second) = (drawn[it] for it in pair)
        if one != other and (overlap := iou(first.shape, second.shape)) >= least:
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
    """Returns an object's best-overlapping annotation among those with the majority's label."""
    label, times = Counter(drawn[it][1].label for it in group).most_common(1)[0]

    def closeness(position: int) -> Fraction:
        return sum((overlaps[pair] for pair in combinations(group, 2) if position in pair), Fraction(0))

    with_label = [it for it in group if drawn[it][1].label == label]
    return drawn[max(with_label, key=closeness)][1] if times * 2 > annotators else None


def _finding(
    image: int,
    drawn: Sequence[tuple[int, Annotation]],
    group: Sequence[int],
    annotators: int,
    overlaps: Mapping[tuple[int, int], Fraction],
) -> Finding:
    by_annotator = dict(drawn[it] for it in group)
    return Finding(
        image,
        tuple(by_annotator.get(it) for it in range(annotators)),
        sum((overlaps[pair] for pair in combinations(group, 2)), Fraction(0)) / comb(annotators, 2),
        majority(drawn, group, annotators, overlaps),
    )
