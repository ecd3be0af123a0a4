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
    """The annotations that show this object."""
    annotators: int
    """Number of the scan's annotators. It includes those who drew nothing, but not the adjudicator."""
    majority: Annotation | None
    """The annotation that represents the majority: it has the label that more than half of the annotators
    chose, and overlaps best with the other shapes. `None` if no label has such a majority.
    """
    can_be_outvoted: bool
    """Whether annotators who saw nothing can outvote those who drew the object. True if the record lacks
    the field `answers`, which lists the people who examined the scan.
    """

    @property
    def is_unanimous(self) -> bool:
        """Whether all annotators drew the object with one label."""
        return len(self.members) >= self.annotators and len({it.label for it in self.members}) == 1

    def consensus_annotations(self, consensus_ids: Collection[str] | None) -> list[Annotation] | None:
        """Returns the consensus annotations, one for each label; `None` if the object is undecided.

        An empty list means that the annotations mark no real object.

        `consensus_ids` is the consensus that the record lists, and takes precedence. Without that
        list, the reviews decide, and then the majority.
        """
        most_saw_nothing = self.can_be_outvoted and 2 * len(self.members) < self.annotators
        candidates = [it for it in self.members if it.review is not Review.REJECTED]
        if not candidates:
            return []
        if consensus_ids is not None:
            by_label = {it.label: it for it in reversed(candidates) if it.id in consensus_ids}
            listed_annotations = [it for it in candidates if it in by_label.values()]
            return listed_annotations if listed_annotations or most_saw_nothing else None
        if accepted_annotations := [it for it in candidates if it.review is Review.ACCEPTED]:
            labels = [it.label for it in accepted_annotations]
            return [it for it in accepted_annotations if 2 * labels.count(it.label) > len(labels)][
                :1
            ] or None
        if self.annotators > 1 and self.majority is not None and self.majority in candidates:
            return [self.majority]
        return [] if most_saw_nothing else None


def annotators_of(root: Value, annotation_set: AnnotationSet) -> int:
    """Counts the people who have examined the scan, even if they drew nothing.

    The adjudicator is not counted.
    """
    authors = {it.author for it in annotation_set.annotations if not _is_by_adjudicator(root, it)}
    answers = root["answers"].value
    stated_count = root["agreement"]["annotators"].value
    return max(
        len(authors),
        len(answers) if isinstance(answers, list) else 0,
        stated_count if isinstance(stated_count, int) else 0,
    )


def _is_by_adjudicator(root: Value, annotation: Annotation) -> bool:
    """Whether the adjudicator drew this annotation as part of the decision."""
    if root["adjudication"].value is None or not annotation.id.startswith("final:"):
        return False
    # Accept a missing adjudicator or author, because a sharing agreement can withhold pseudonyms.
    adjudicator = root["adjudication"]["by"].value
    return adjudicator is None or annotation.author in (None, adjudicator)


def objects_of(
    root: Value, annotation_set: AnnotationSet, min_overlap: Fraction = HALF
) -> list[ScanObject]:
    """Groups the annotations of the document `root` into objects, image by image."""
    annotator_count = annotators_of(root, annotation_set)
    can_be_outvoted = root["answers"].value is None
    objects = []
    for image_annotations in annotation_set.by_image():
        # Pair each shape with a key for its author: `match_shapes` groups only shapes whose keys differ.
        # With a single annotator, every key is `False`, so each shape is an object of its own.
        # Otherwise, if a sharing agreement withholds the author, the shape's index serves as a unique key.
        authored_shapes = [
            (annotator_count > 1 and (it.author or index), it) for index, it in enumerate(image_annotations)
        ]
        groups, overlaps = match_shapes(authored_shapes, min_overlap)
        for group in sorted(groups):
            members = tuple(image_annotations[index] for index in group)
            votes = [index for index in group if not _is_by_adjudicator(root, image_annotations[index])]
            winner = majority(authored_shapes, votes, annotator_count, overlaps) if votes else None
            objects.append(ScanObject(members, annotator_count, winner, can_be_outvoted))
    return objects
