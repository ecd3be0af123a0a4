"""The node's consensus rule, for the offline converters.

The test vectors in `schemas/vectors/consensus.json` check that this module and `node/library` agree.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from fractions import Fraction

from precinto.annotations.agreement import HALF, majority, match_shapes
from precinto.annotations.reading import Value
from precinto.annotations.records import Annotation, AnnotationSet, Review


@dataclass(frozen=True, slots=True)
class ScanObject:
    """The annotations of one object, at most one by each annotator, in filing order."""

    members: tuple[Annotation, ...]
    annotators: int
    """Number of the scan's annotators. It includes those who drew nothing, but not the adjudicator."""
    majority: Annotation | None
    can_be_outvoted: bool
    """Whether annotators who saw nothing can outvote those who drew the object. True if the record has no
    `answers`.
    """

    @property
    def is_unanimous(self) -> bool:
        """Whether all annotators drew the object with one label."""
        return len(self.members) >= self.annotators and len({it.label for it in self.members}) == 1

    def holding(self, stated: Collection[str] | None) -> list[Annotation] | None:
        """Returns the consensus annotations, one for each label; `None` if the object is undecided.

        `stated` has the ids that the record lists as its consensus, and takes precedence. Without that
        list, the reviews decide, and then the majority.
        """
        most_saw_nothing = self.can_be_outvoted and 2 * len(self.members) < self.annotators
        members = [it for it in self.members if it.review is not Review.REJECTED]
        if not members:
            return []
        if stated is not None:
            by_label = {it.label: it for it in reversed(members) if it.id in stated}
            listed = [it for it in members if it in by_label.values()]
            return listed if listed or most_saw_nothing else None
        if accepted := [it for it in members if it.review is Review.ACCEPTED]:
            labels = [it.label for it in accepted]
            return [it for it in accepted if 2 * labels.count(it.label) > len(labels)][:1] or None
        if self.annotators > 1 and self.majority is not None and self.majority in members:
            return [self.majority]
        return [] if most_saw_nothing else None


def annotators_of(root: Value, drawn: AnnotationSet) -> int:
    """Counts the people who have examined the scan, even if they drew nothing.

    The adjudicator is not counted.
    """
    authors = {it.author for it in drawn.annotations if not _is_final(root, it)}
    answers = root["answers"].value
    stated_count = root["agreement"]["annotators"].value
    return max(
        len(authors),
        len(answers) if isinstance(answers, list) else 0,
        stated_count if isinstance(stated_count, int) else 0,
    )


def _is_final(root: Value, annotation: Annotation) -> bool:
    """Whether the adjudicator drew this annotation as part of the decision."""
    if root["adjudication"].value is None or not annotation.id.startswith("final:"):
        return False
    # Accept a missing adjudicator or author, because a sharing agreement can withhold pseudonyms.
    adjudicator = root["adjudication"]["by"].value
    return adjudicator is None or annotation.author in (None, adjudicator)


def objects_of(root: Value, drawn: AnnotationSet, least: Fraction = HALF) -> list[ScanObject]:
    """Groups the annotations that were `drawn` in the document `root` into objects, image by image."""
    annotators = annotators_of(root, drawn)
    can_be_outvoted = root["answers"].value is None
    objects = []
    for image in drawn.by_image():
        # If an agreement withholds the authors, each shape is treated as the work of another annotator.
        authored_shapes = [(annotators > 1 and (it.author or index), it) for index, it in enumerate(image)]
        groups, overlaps = match_shapes(authored_shapes, least)
        for group in sorted(groups):
            members = tuple(image[index] for index in group)
            votes = [index for index in group if not _is_final(root, image[index])]
            winner = majority(authored_shapes, votes, annotators, overlaps) if votes else None
            objects.append(ScanObject(members, annotators, winner, can_be_outvoted))
    return objects
