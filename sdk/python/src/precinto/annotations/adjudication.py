"""Adjudication: one person decides on the objects about which annotators disagree."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from datetime import datetime
from fractions import Fraction

from precinto.annotations._background import without_doubtful_images
from precinto.annotations._consensus import ScanObject, annotators_of, objects_of
from precinto.annotations._proposals import Document, attach, split
from precinto.annotations.agreement import HALF
from precinto.annotations.reading import LOG, AnnotationError, read_json
from precinto.annotations.records import AnnotationSet, Review, from_json

ROLES = ("annotator", "inspector", "officer", "supervisor")
"""The roles that an adjudicator may have."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Adjudicator:
    """The author, time and reason of a decision, which are stored in the record."""

    pseudonym: str
    role: str
    decided: datetime
    reason: str | None = None


def adjudicate(
    record: str | bytes,
    adjudicator: Adjudicator,
    holds: Collection[str],
    nothing: Collection[str] = (),
    least: Fraction = HALF,
) -> str:
    """Returns the record (JSON) with a consensus that decides every contested object.

    `holds` has the ids of annotations to accept, and `nothing` those that mark no real object. Unanimous
    objects stay accepted. `AnnotationError` lists each undecided object with its annotation ids.

    `least` is the minimum overlap (IoU) at which two shapes count as one object.
    """
    record, proposals = _without_proposals(record)
    root = read_json(record)
    annotation_set = from_json(record)
    scan_objects = objects_of(root, annotation_set, least)
    contested_objects = [it for it in scan_objects if not it.is_unanimous]
    problems = [
        *_unknown_id_errors(annotation_set, {*holds, *nothing}),
        *_self_review_errors(contested_objects, adjudicator.pseudonym),
    ]
    consensus = [it.majority for it in scan_objects if it.is_unanimous]
    reviews = {it.id: Review.ACCEPTED for scan_object in scan_objects for it in scan_object.members}
    for scan_object in contested_objects:
        # An object's `members` are the annotations that mark it.
        ids = [it.id for it in scan_object.members]
        accepted_annotations = [it for it in scan_object.members if it.id in holds]
        if len(accepted_annotations) + any(it in nothing for it in ids) != 1:
            candidates = ", ".join(f"{it.id} ({it.label})" for it in scan_object.members)
            problems.append(
                f"accept exactly one of these (--holds) or reject all (--nothing): {candidates}"
            )
        label = accepted_annotations[0].label if accepted_annotations else None
        rejected_ids = [it.id for it in scan_object.members if it.label != label]
        reviews.update(dict.fromkeys(rejected_ids, Review.REJECTED))
        consensus += accepted_annotations
    if not contested_objects:
        problems.append("the annotators agree on everything: there is nothing to decide")
    if problems:
        raise AnnotationError(problems)
    document = dict(root.value)
    document["annotations"] = [{**it, "review": reviews[str(it["id"])]} for it in document["annotations"]]
    document["consensus"] = [it.id for it in consensus if it]
    decision = {
        "by": adjudicator.pseudonym,
        "role": adjudicator.role,
        "decided": adjudicator.decided.isoformat(timespec="seconds"),
        "contested": [it.id for scan_object in contested_objects for it in scan_object.members],
        "reason": adjudicator.reason,
    }
    document["adjudication"] = {name: it for name, it in decision.items() if it is not None}
    # `default=str` writes decimals as strings, which is how records store them.
    return json.dumps(attach(document, proposals), ensure_ascii=False, indent=1, default=str) + "\n"


def standing(text: str | bytes) -> AnnotationSet:
    """Returns the annotations of a record (JSON), or of an annotation file, that a model should train on.

    The rule is the same as the node's. If the document has the field `consensus`, the annotations that it
    lists are used. Otherwise, an object gets its accepted annotation, or else the label that more than half
    of all annotators chose. The unreviewed work of a single annotator is returned too, although the node
    does not count it yet. Omitted objects are logged, unless a reviewer rejected them.

    An image of a record is omitted if it has a contested object. An image without annotations is omitted
    unless it is known to show no object. A program's proposals in a record are omitted, and so is a scan
    with the mark `open_finding`. `AnnotationError` lists all problems.
    """
    text, proposals = _without_proposals(text)
    if proposals:
        LOG.warning("left out the proposals of programs: %d; --rejected exports them", len(proposals))
    root = read_json(text)
    annotation_set = from_json(text)
    consensus = root["consensus"].value
    consensus_ids = {str(it) for it in consensus} if isinstance(consensus, list) else None
    # Only a record, not an annotation file, identifies its images by digest.
    is_record = any(it["sha256"].value for it in root["images"].items())
    included_ids: set[str] = set()
    contested_images: set[int] = set()
    undecided_count = disagreement_count = unreviewed_count = 0
    for scan_object in objects_of(root, annotation_set):
        accepted_annotations = scan_object.consensus_annotations(consensus_ids)
        candidates = [it for it in scan_object.members if it.review is not Review.REJECTED]
        if consensus_ids is not None and not is_record:
            # This file comes from `compare --consensus`, which writes one shape for each object. Listed
            # shapes that overlap are therefore distinct objects, so keep all of them.
            accepted_annotations = [
                it for it in candidates if it.id in consensus_ids
            ] or accepted_annotations
        elif accepted_annotations is None and consensus_ids is None and scan_object.annotators == 1:
            accepted_annotations = candidates
            unreviewed_count += 1
        included_ids.update(it.id for it in accepted_annotations or [])
        if accepted_annotations or not candidates:
            continue
        image = annotation_set.images[candidates[0].image].name
        candidate_list = ", ".join(f"{it.id} ({it.label})" for it in candidates)
        if accepted_annotations is None:
            undecided_count += 1
            contested_images.add(candidates[0].image)
            disagreement_count += not scan_object.is_unanimous
            LOG.warning("%s: no consensus on %s", image, candidate_list)
        else:
            LOG.warning(
                "%s: left out %s: most of %d annotators saw nothing",
                image,
                candidate_list,
                scan_object.annotators,
            )
    if undecided_count:
        # An object can be undecided although all annotators agree on it: the record's `consensus` does not
        # list it. That case needs different advice.
        remedy = (
            "adjudicate the scan at its node"
            if disagreement_count
            else "they are not listed in `consensus`"
        )
        LOG.warning("contested objects left out: %d; %s", undecided_count, remedy)
    if unreviewed_count and is_record:
        LOG.warning("objects that no second person has reviewed are included: %d", unreviewed_count)
    accepted_set = replace(
        annotation_set, annotations=tuple(it for it in annotation_set.annotations if it.id in included_ids)
    )
    if not is_record:
        return accepted_set
    return without_doubtful_images(
        root, accepted_set, contested_images, annotators_of(root, annotation_set)
    )


def _without_proposals(text: str | bytes) -> tuple[str | bytes, list[Document]]:
    """Splits the proposals off a record. An annotation file, which has no digests, keeps them."""
    root = read_json(text)
    # This reports a malformed document before the split reads it.
    from_json(text)
    if not any(it["sha256"].value for it in root["images"].items()):
        return text, []
    answered, proposals = split(root.value)
    return json.dumps(answered, default=str) if proposals else text, proposals


def _unknown_id_errors(annotation_set: AnnotationSet, ids: Iterable[str]) -> list[str]:
    known_ids = {it.id for it in annotation_set.annotations}
    return [f"{it}: the record has no such annotation" for it in sorted(set(ids) - known_ids)]


def _self_review_errors(contested_objects: Iterable[ScanObject], pseudonym: str) -> list[str]:
    """Returns an error for each contested annotation that the adjudicator drew."""
    own_ids = [
        it.id for scan_object in contested_objects for it in scan_object.members if it.author == pseudonym
    ]
    return [f"{it}: is the adjudicator's own annotation: another person must decide" for it in own_ids]
