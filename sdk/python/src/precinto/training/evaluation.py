"""Measures the area under the ROC curve (AUC) of all methods on the same labels, images and resamples.

The methods are `pooled` (the classifier, trained on the images of all members), `local` (trained on the
member's own images) and `histogram` (a baseline that sees only grey values).

For each label, an image is *positive* if it shows the label, and *negative* if it does not.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

from precinto.training.dataset import NATURES, Case
from precinto.training.fitting import Flags, Numbers, learnable
from precinto.training.images import Floats

RESAMPLES = 1000
MIN_SCANS = 5
"""A label counts as evidence only if this many scans show it, and as many do not.

With fewer scans, the bootstrap's confidence interval is misleadingly narrow.
"""

Draws = NDArray[np.float64]
"""The observed value, followed by the value in each resample."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Comparison:
    """The AUCs of all methods on a subset of the validation images.

    If `label` is `None`, each AUC is the mean over the labels.
    """

    owner: str
    """`all` for the images of all members, or `own` for those of this member."""
    nature: str
    label: str | None
    cases: int
    positives: int
    auc: dict[str, Draws]
    evidence: list[dict[str, Draws]]
    """The AUCs of each label that has at least `MIN_SCANS` positive and `MIN_SCANS` negative scans."""

    def is_better_than(self, method: str) -> bool:
        """Whether the classifier beats `method`: the 95 % interval of the AUC difference is above 0."""
        if not self.evidence:
            return False
        advantage = np.mean([it["pooled"] - it[method] for it in self.evidence], axis=0)
        return bool(np.percentile(advantage[1:], 2.5).round(4) > 0)

    def results(self) -> Iterator[dict[str, Any]]:
        """Yields one entry per method for the model card."""
        for method, draws in self.auc.items():
            low, high = np.percentile(draws[1:], [2.5, 97.5])
            estimate = {"value": draws[0], "low": min(low, draws[0]), "high": max(high, draws[0])}
            yield {
                "method": method,
                "owner": self.owner,
                "nature": self.nature,
                **({"label": self.label} if self.label else {}),
                "cases": self.cases,
                "positives": self.positives,
                "auc": {name: f"{it:.4f}" for name, it in estimate.items()},
            }


def truth_of(cases: Sequence[Case], labels: Sequence[str]) -> Flags:
    """Returns whether each image shows each label."""
    flags = [[label in it.labels for label in labels] for it in cases]
    return np.array(flags, dtype=np.bool_).reshape(len(cases), len(labels))


def scans_of(cases: Sequence[Case]) -> Numbers:
    """Returns the index of each image's group, from 0: its consignment, or its scan if it has none."""
    scans = [it.scan.consignment or it.scan for it in cases]
    numbers = {scan: n for n, scan in enumerate(dict.fromkeys(scans))}
    return np.array([numbers[it] for it in scans], dtype=np.int64)


def compare(
    cases: Sequence[Case], member: str, labels: Sequence[str], scores: Mapping[str, Floats]
) -> list[Comparison]:
    """Compares the methods on each subset (by owner and nature) that has positive and negative images."""
    comparisons: list[Comparison] = []
    for owner in ("all", "own"):
        for nature in ("all", *NATURES):
            rows = [
                n
                for n, it in enumerate(cases)
                if nature in ("all", it.scan.nature) and (owner == "all" or it.scan.member == member)
            ]
            subset_scores = {method: it[rows] for method, it in scores.items()}
            comparisons += _compare_subset(owner, nature, [cases[n] for n in rows], labels, subset_scores)
    return comparisons


def _compare_subset(
    owner: str, nature: str, cases: Sequence[Case], labels: Sequence[str], scores: Mapping[str, Floats]
) -> list[Comparison]:
    truth = truth_of(cases, labels)
    scans = scans_of(cases)
    measurable_columns = np.flatnonzero(learnable(truth))
    if not measurable_columns.size:
        return []
    # A Bayesian bootstrap weights the scans instead of drawing them, so no resample loses a rare label.
    weights = np.random.default_rng(0).exponential(size=(RESAMPLES + 1, scans.max() + 1))[:, scans]
    # The first row weights all images equally, and so gives the observed AUC.
    weights[0] = 1
    per_label = []
    for column in measurable_columns.tolist():
        is_positive = truth[:, column]
        auc = {method: weighted_auc(it[:, column], is_positive, weights) for method, it in scores.items()}
        has_enough_scans = min(len(set(scans[is_positive])), len(set(scans[~is_positive]))) >= MIN_SCANS
        per_label.append(
            Comparison(
                owner=owner,
                nature=nature,
                label=labels[column],
                cases=len(cases),
                positives=int(is_positive.sum()),
                auc=auc,
                evidence=[auc] if has_enough_scans else [],
            )
        )
    mean = Comparison(
        owner=owner,
        nature=nature,
        label=None,
        cases=len(cases),
        positives=int(truth[:, measurable_columns].any(axis=1).sum()),
        auc={method: np.mean([it.auc[method] for it in per_label], axis=0) for method in scores},
        evidence=[auc for it in per_label for auc in it.evidence],
    )
    return [mean, *per_label]


def weighted_auc(scores: Floats, truth: Flags, weights: NDArray[np.float64]) -> Draws:
    """Returns the AUC for each row of image weights.

    A positive and a negative image with equal scores count as half of a correctly ranked pair.
    """
    negatives = np.flatnonzero(~truth)
    negatives = negatives[np.argsort(scores[negatives])]
    weight_below = np.pad(weights[:, negatives].cumsum(axis=1), ((0, 0), (1, 0)))
    lower = np.searchsorted(scores[negatives], scores[truth], side="left")
    upper = np.searchsorted(scores[negatives], scores[truth], side="right")
    winning_weight = (weights[:, truth] * (weight_below[:, lower] + weight_below[:, upper]) / 2).sum(axis=1)
    return np.asarray(winning_weight / (weights[:, truth].sum(axis=1) * weight_below[:, -1]))
