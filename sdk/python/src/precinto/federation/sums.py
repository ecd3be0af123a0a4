"""The sums that leave a member, and the classifier that follows from their total.

The heads are linear discriminants with shrinkage, which need only the first and second moments of the
features. Unlike a gradient, these weigh all images equally, and the coordinator cannot influence them.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray

from precinto.federation.plan import Plan
from precinto.library.pixels import BYTE_BITS, WORD_BITS
from precinto.training import TrainingError
from precinto.training.dataset import MAX_IMAGES, NATURES
from precinto.training.fitting import Flags, Head, with_floor
from precinto.training.images import Floats

Vector = NDArray[np.float64]

_SHRINKAGE = 1.0
"""Added to the variance of each standardized feature."""
_MAX_MARGIN = 8.0
"""Largest distance of the two classes' mean logits, so that scores do not round to 0 or 1."""
_MAX_EXPONENT = 30
_BLOCK = 2000
"""Images that are held in double precision at a time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Counts:
    """All that a participant declares without a mask."""

    scans: int
    natures: tuple[int, ...]
    """Images of each of the `NATURES`."""
    positives: tuple[int, ...]
    """Images of each label of the plan."""
    exponent: int
    """No mean or root mean square of a feature exceeds this power of two."""
    bit_depths: tuple[int, ...] = ()
    unreviewed: bool = False
    research: bool = False

    @property
    def images(self) -> int:
        """The number of images."""
        return sum(self.natures)

    def fits(self, plan: Plan) -> bool:
        """Whether the counts are possible in this run."""
        return (
            (len(self.natures), len(self.positives)) == (len(NATURES), len(plan.labels))
            and plan.min_scans <= self.scans <= self.images <= MAX_IMAGES
            and all(0 <= it <= self.images for it in (*self.natures, *self.positives))
            and abs(self.exponent) <= _MAX_EXPONENT
            and all(BYTE_BITS < it <= WORD_BITS for it in self.bit_depths)
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class Totals:
    """The counts of all participants, by member."""

    counts: dict[str, Counts]

    @property
    def sizes(self) -> Vector:
        """The number of all images, and of those of each label."""
        rows = [[it.images, *it.positives] for it in self.counts.values()]
        return np.asarray(np.sum(rows, axis=0), dtype=np.float64)

    @property
    def unit(self) -> float:
        """The bound of all participants' means."""
        return math.ldexp(1, max(it.exponent for it in self.counts.values()))

    def learnt(self, labels: Sequence[str]) -> dict[str, int]:
        """Returns the labels that have both classes, with their numbers of images."""
        images, *positives = self.sizes.tolist()
        return {label: int(n) for label, n in zip(labels, positives, strict=True) if 0 < n < images}


@dataclass(frozen=True, slots=True)
class Sums:
    """One member's sums."""

    first: Vector
    """By feature: the sum over all images, and over those of each label."""
    second: Vector
    """The sum of the products of every two features."""
    exponent: int

    @classmethod
    def of(cls, features: Floats, truth: Flags) -> Sums:
        """Adds up the images."""
        if not np.isfinite(features).all():
            raise TrainingError("the backbone's features of an image are not finite")
        groups, width = np.column_stack([np.ones(len(truth)), truth]), features.shape[1]
        first, second = np.zeros((groups.shape[1], width)), np.zeros((width, width))
        for start in range(0, len(features), _BLOCK):
            block = features[start : start + _BLOCK].astype(np.float64)
            first += groups[start : start + _BLOCK].T @ block
            second += block.T @ block
        means = first / np.maximum(groups.sum(axis=0), 1)[:, None]
        largest = max(np.abs(means).max(), math.sqrt(second.diagonal().max() / len(features)))
        return cls(first, second, math.frexp(largest)[1])

    def share(self, totals: Totals) -> Vector:
        """Returns this member's share of the run's moments, between -1 and 1."""
        first = self.first / np.maximum(totals.sizes, 1)[:, None] / totals.unit
        second = self.second[np.triu_indices(len(self.second))] / totals.sizes[0] / totals.unit**2
        return np.concatenate([first.ravel(), second])


def length(plan: Plan) -> int:
    """Returns the number of values in a share."""
    width = plan.backbone.features
    return (1 + len(plan.labels)) * width + width * (width + 1) // 2


def fit(total: Vector, totals: Totals, width: int) -> Head:
    """Fits the `learnt` labels from the total of all shares. An image has `width` features."""
    first, upper = np.split(total, [len(totals.sizes) * width])
    means = first.reshape(-1, width) * totals.unit
    covariance = np.zeros((width, width))
    covariance[np.triu_indices(width)] = upper * totals.unit**2
    covariance += np.triu(covariance, 1).T - np.outer(means[0], means[0])
    spread = with_floor(np.sqrt(np.maximum(covariance.diagonal(), 0)))
    covariance[np.diag_indices(width)] += _SHRINKAGE * spread**2

    prevalence = totals.sizes[1:] / totals.sizes[0]
    learnt = (prevalence > 0) & (prevalence < 1)
    prevalence, positive = prevalence[learnt], means[1:][learnt]
    difference = (positive - means[0]) / (1 - prevalence)[:, None]
    weight = np.linalg.solve(covariance, difference.T).T
    margin = (weight * difference).sum(axis=1)
    # The covariance within the classes gives the same direction, divided by this share (Sherman-Morrison).
    within = 1 - prevalence * (1 - prevalence) * margin
    weight /= np.maximum(within, margin / _MAX_MARGIN)[:, None]
    bias = -(weight * (positive - difference / 2)).sum(axis=1)
    return Head(np.ascontiguousarray(weight, np.float32), bias.astype(np.float32))
