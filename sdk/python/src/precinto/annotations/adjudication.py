"""Decisions where annotators disagree: what one person says about the places that the others contest."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from fractions import Fraction

from precinto.annotations.agreement import HALF, Finding, compare
from precinto.annotations.reading import AnnotationError, read_json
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

    Nothing that a second person rejected; and of an object on which there is a consensus, that shape alone,
    however many drew it. `AnnotationError` names all that is wrong.
    """
    drawn, consensus = from_json(text), read_json(text)["consensus"].value
    repeated: set[str] = set()
    if isinstance(consensus, list):
        for finding in compare(_annotators(drawn, 2)).findings:
            ids = [it.id for it in _drawn(finding)]
            if any(it in consensus for it in ids):
                repeated.update(it for it in ids if it not in consensus)
    kept = (it for it in drawn.annotations if it.review is not Review.REJECTED and it.id not in repeated)
    return replace(drawn, annotations=tuple(kept))


def _annotators(drawn: AnnotationSet, count: object) -> Sequence[AnnotationSet]:
    """What each of them drew: a record tells how many there were, not who drew nothing."""
    sets = drawn.by_author()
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
