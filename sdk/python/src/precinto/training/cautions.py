"""Derives the warnings of a model card.

Each function named `of_...` yields the warnings on one subject, as pairs of a code and a message. Pooling
means training on the partners' images together with the member's own. The parameter `found` is the training
set, and a `Case` is one of its images.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from precinto.training.dataset import Case, TrainingSet
from precinto.training.evaluation import MIN_SCANS, Comparison

FEW = 20
"""For a reliable result, each split needs this many images with a label, and as many without it."""
_MAX_LISTED = 20

Cautions = Iterator[tuple[str, str]]


def listed(items: Sequence[str], separator: str = ", ", limit: int = _MAX_LISTED) -> str:
    """Joins at most `limit` items, so that a message stays within the model card's length limit."""
    more = [f"and {len(items) - limit} more"] if len(items) > limit else []
    return separator.join([*items[:limit], *more])


def of_baseline(comparisons: Sequence[Comparison]) -> Cautions:
    """Warns unless the classifier beats the histogram: on each label, on average, and on real images."""
    overall_results = [it for it in comparisons if (it.owner, it.nature) == ("all", "all")]
    candidates = [(it.label or "the mean", it) for it in overall_results]
    if (real_mean := _mean_comparison(comparisons, "all", "real")) and real_mean.cases < overall_results[
        0
    ].cases:
        candidates.insert(1, ("the mean on real images", real_mean))
    weak_results = [
        f"{name} ({_describe_aucs(it, 'histogram')})"
        for name, it in candidates
        if not it.is_better_than("histogram")
    ]
    if not overall_results:
        yield "baseline-as-good", "No validation shows that the classifier beats a grey-value histogram."
    elif weak_results:
        yield (
            "baseline-as-good",
            "The classifier is not clearly better than a grey-value histogram"
            f" for {listed(weak_results, '; ')}.",
        )


def of_pooling(
    comparisons: Sequence[Comparison], *, has_partners: bool, labels: Sequence[str], local: Sequence[str]
) -> Cautions:
    """Warns unless pooling improves the result on the member's own images.

    `local` has the labels that can be learnt from those images alone.
    """
    if not has_partners:
        yield "no-partner-images", "All training images are your own, so nothing was pooled."
        return
    if not local:
        yield "no-local-model", "Your own training images teach no label, so no local model was compared."
        return
    own_comparison = _mean_comparison(comparisons, "own", "all")
    if own_comparison is None:
        yield "pooling-no-gain", "Your own validation images are too few to show a gain from pooling."
    elif not own_comparison.is_better_than("local"):
        yield (
            "pooling-no-gain",
            "On your own validation images, the classifier is not clearly better than one trained on your"
            f" own images only ({_describe_aucs(own_comparison, 'local')}).",
        )
    if unlearnt_labels := [it for it in labels if it not in local]:
        yield (
            "labels-not-learnt-locally",
            f"Your own training images cannot teach {listed(unlearnt_labels)}."
            " The local model counts as guessing there (AUC 0.5).",
        )


def of_data(
    found: TrainingSet, labels: Sequence[str], train: Sequence[Case], val: Sequence[Case]
) -> Cautions:
    """Warns of gaps in the training and validation images, and of the set's terms of use."""
    yield from of_counts(labels, [tally(train), tally(val)])
    yield from of_natures(val, trained_on_real=any(it.scan.nature == "real" for it in train))
    if len(labels) < len(found.classes):
        yield "labels-not-learnt", f"The classifier does not predict every label: {unlearnt(found, train)}."
    yield from of_terms(unreviewed=found.unreviewed, research=found.research)


def tally(cases: Sequence[Case]) -> tuple[Mapping[str, int], int]:
    """Returns the number of images with each label, and the total number of images."""
    return Counter(label for it in cases for label in it.labels), len(cases)


def of_counts(labels: Sequence[str], counts: Sequence[tuple[Mapping[str, int], int]]) -> Cautions:
    """Warns of labels with few images. `counts` has the `tally` of each split."""
    if rare_labels := [it for it in labels if any(min(n[it], total - n[it]) < FEW for n, total in counts)]:
        yield (
            "too-few-cases",
            f"Training or validation has fewer than {FEW} images with, or without, {listed(rare_labels)}."
            " These results are unreliable, and their intervals are too narrow.",
        )


def of_natures(val: Sequence[Case], *, trained_on_real: bool) -> Cautions:
    """Warns if none of the validation images is real, as opposed to staged or synthetic."""
    if not any(it.scan.nature == "real" for it in val):
        subject = "validation image" if trained_on_real else "image"
        yield "no-real-images", f"No {subject} is real, so the results do not predict operational use."


def of_terms(*, unreviewed: bool, research: bool) -> Cautions:
    """Warns if the set includes unreviewed annotations, or images that are licensed only for research."""
    if unreviewed:
        yield "unreviewed-annotations", "The set includes annotations that no second person reviewed."
    if research:
        yield "research-licence", "The set includes images whose licence allows only research and teaching."


def of_meanings(found: TrainingSet) -> Cautions:
    """Warns of a set whose builder did not compare the meanings of labels."""
    if found.meanings is None:
        yield (
            "meanings-not-compared",
            "A release before 0.6 built the set, and may have merged labels that have the same code but"
            " another meaning. Build the set again.",
        )


def unlearnt(found: TrainingSet, train: Sequence[Case]) -> str:
    """Describes the labels that cannot be learnt, because all training images show them or none does."""
    counts = Counter(label for it in train for label in it.labels)
    causes = {
        "every training image shows": [it for it in found.classes if counts[it] == len(train)],
        "no training image shows": [it for it in found.classes if not counts[it]],
    }
    return "; ".join(f"{cause} {listed(labels)}" for cause, labels in causes.items() if labels)


def _mean_comparison(comparisons: Sequence[Comparison], owner: str, nature: str) -> Comparison | None:
    return next(
        (it for it in comparisons if (it.owner, it.nature, it.label) == (owner, nature, None)), None
    )


def _describe_aucs(comparison: Comparison, method: str) -> str:
    # `evidence` is empty if no label has `MIN_SCANS` scans that show it, and as many that do not.
    caveat = "" if comparison.evidence else f", fewer than {MIN_SCANS} scans of a class"
    return f"AUC {comparison.auc['pooled'][0]:.2f} against {comparison.auc[method][0]:.2f}{caveat}"
