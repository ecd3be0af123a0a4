"""Decisions where annotators disagree: what one person says about the places that the others contest."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from fractions import Fraction

from precinto.annotations.agreement import HALF, Finding, compare
from precinto.annotations.reading import LOG, AnnotationError, read_json
from precinto.annotations.records import Annotation, AnnotationSet, Review, from_json

ROLES = ("annotator", "inspector", "officer", "supervisor")
"""In which one may decide."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Adjudicator:
    """Who decides, and when: it stands in the record."""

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
    """The record (JSON) with a consensus in which every contested place is decided.

    `holds` has the ids of annotations that hold; where one of `nothing` is, there is nothing. What all
    agree on stays as it is. `AnnotationError` names each place that is left, with the ids that stand there.
    """
    root, drawn = read_json(record), from_json(record)
    findings = compare(_annotators(drawn, root["agreement"]["annotators"].value), least).findings
    contested = [it for it in findings if it.is_contested]
    problems = [*_unknown(drawn, {*holds, *nothing}), *_own(contested, adjudicator.pseudonym)]
    chosen = [it.proposed for it in findings if not it.is_contested]
    reviews = {it.id: Review.ACCEPTED for finding in findings for it in _drawn(finding)}
    for finding in contested:
        ids = [it.id for it in _drawn(finding)]
        decided = [it for it in _drawn(finding) if it.id in holds]
        if len(decided) + any(it in nothing for it in ids) != 1:
            said = ", ".join(f"{it.id} ({it.label})" for it in _drawn(finding))
            problems.append(f"accept exactly one of these (--holds) or reject all (--nothing): {said}")
        label = decided[0].label if decided else None
        rejected = [it.id for it in _drawn(finding) if it.label != label]
        reviews.update(dict.fromkeys(rejected, Review.REJECTED))
        chosen += decided
    if not contested:
        problems.append("the annotators agree on everything: there is nothing to decide")
    if problems:
        raise AnnotationError(problems)
    document = dict(root.value)
    document["annotations"] = [{**it, "review": reviews[str(it["id"])]} for it in document["annotations"]]
    document["consensus"] = [it.id for it in chosen if it]
    decision = {
        "by": adjudicator.pseudonym,
        "role": adjudicator.role,
        "decided": adjudicator.decided.isoformat(timespec="seconds"),
        "contested": [it.id for finding in contested for it in _drawn(finding)],
        "reason": adjudicator.reason,
    }
    document["adjudication"] = {name: it for name, it in decision.items() if it is not None}
    # Records have decimals as text.
    return json.dumps(document, ensure_ascii=False, indent=1, default=str) + "\n"


def standing(text: str | bytes) -> AnnotationSet:
    """What a model should learn of a record (JSON), or of a file of annotations.

    Each object is returned once. If the file has a consensus, only the consensus is returned. Otherwise,
    shapes of several authors on one object count as one if most of them have the same label. Rejected
    annotations are omitted; so are contested objects, which are logged. `AnnotationError` names all that
    is wrong.
    """
    drawn, consensus = from_json(text), read_json(text)["consensus"].value
    drawn = replace(
        drawn, annotations=tuple(it for it in drawn.annotations if it.review is not Review.REJECTED)
    )
    agreed = {str(it) for it in consensus} if isinstance(consensus, list) else None
    kept: set[str] = set()
    contested = 0
    for finding in compare(_annotators(drawn, 2)).findings:
        said = _drawn(finding)
        chosen = _majority(said) if agreed is None else [it for it in said if it.id in agreed]
        kept.update(it.id for it in chosen)
        if not chosen:
            contested += 1
            listed = ", ".join(f"{it.id} ({it.label})" for it in said)
            LOG.warning("%s: no consensus on %s", drawn.images[said[0].image].name, listed)
    if contested:
        LOG.warning("contested objects left out: %d; run `adjudicate` to decide them", contested)
    return replace(drawn, annotations=tuple(it for it in drawn.annotations if it.id in kept))


def _majority(said: list[Annotation]) -> list[Annotation]:
    """Returns one annotation with the majority's label, or none; accepted annotations take precedence."""
    said = [it for it in said if it.review is Review.ACCEPTED] or said
    return [it for it in said if 2 * sum(it.label == other.label for other in said) > len(said)][:1]


def _annotators(drawn: AnnotationSet, count: object) -> Sequence[AnnotationSet]:
    """Returns each annotator's work in filing order, by which the node chooses between equally good shapes.

    A record states the number of annotators, but does not name those who drew nothing.
    """
    position = {it.id: at for at, it in enumerate(drawn.annotations)}
    sets = sorted(
        drawn.by_author(), key=lambda it: min((position[one.id] for one in it.annotations), default=0)
    )
    silent = count - len(sets) if isinstance(count, int) else 0
    return [*sets, *[replace(drawn, annotations=())] * silent]


def _drawn(finding: Finding) -> list[Annotation]:
    return [it for it in finding.said if it]


def _unknown(drawn: AnnotationSet, ids: Iterable[str]) -> list[str]:
    known = {it.id for it in drawn.annotations}
    return [f"{it}: the record has no such annotation" for it in sorted(set(ids) - known)]


def _own(contested: Iterable[Finding], pseudonym: str) -> list[str]:
    """Nobody is judge in his own case."""
    own = [it.id for finding in contested for it in _drawn(finding) if it.author == pseudonym]
    return [f"{it}: is the adjudicator's own annotation: another person must decide" for it in own]
