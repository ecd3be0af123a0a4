"""The feature sums that a member sends, and the classifier that is fitted from their total.

Each label's classifier (head) is a diagonal linear discriminant, which needs only the features' sums and
sums of squares. Sums of products are never computed: with fewer images than features, they would reveal
each image.
"""

from __future__ import annotations

import math
import warnings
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
"""Limit on the gap between the mean logit of the images with a label and that of the images without it. The
limit keeps scores from rounding to 0 or 1.
"""
_DIGIT_BASE = 2.0**24
_PLACE_VALUES = 2.0 ** np.array([[22], [-2], [-26]])
"""The place values of the three base-2^24 digits in which a sum is sent.

These values are fixed, so the coordinator cannot influence the scale.
"""
_AGGREGATION_STEP = 2.0**-29
"""The smallest value that secure aggregation adds exactly.

Each digit is multiplied by this step. A digit is below 2^24, and a run has at most 16 participants, so the
total stays below 1, which is the limit of the aggregation.
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Counts:
    """The counts and metadata that a participant sends openly, outside secure aggregation."""

    scans: int
    natures: tuple[int, ...]
    """Number of images for each of the `NATURES`: real, staged and synthetic."""
    positives: tuple[int, ...]
    """For each label of the plan, the number of images that show it."""
    exponent: int = 0
    """Deprecated, and unused."""
    bit_depths: tuple[int, ...] = ()
    unreviewed: bool = False
    """Whether the training set includes annotations that no second person reviewed."""
    research: bool = False
    """Whether the training set includes images that are licensed only for research."""
    table: str = ""
    """SHA-256 of the file of the participant's label table."""
    meanings: tuple[str, ...] = ()
    """SHA-256 of the description of each label of the plan; empty for a label without one."""

    @property
    def images(self) -> int:
        """The number of images."""
        return sum(self.natures)

    def fits(self, plan: Plan) -> bool:
        """Whether the counts are possible in this run."""
        return (
            (len(self.natures), len(self.positives)) == (len(NATURES), len(plan.labels))
            and len(self.meanings) in (0, len(plan.labels))
            and plan.min_scans <= self.scans <= self.images <= MAX_IMAGES
            and all(0 <= it <= self.images for it in (*self.natures, *self.positives))
            and all(BYTE_BITS < it <= WORD_BITS for it in self.bit_depths)
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class Totals:
    """The counts of all participants, by member."""

    counts: dict[str, Counts]

    @property
    def sizes(self) -> Vector:
        """The total number of images, followed by the number of images with each label."""
        rows = [[it.images, *it.positives] for it in self.counts.values()]
        return np.asarray(np.sum(rows, axis=0), dtype=np.float64)

    @property
    def unit(self) -> float:
        """Deprecated, and unused."""
        warnings.warn(
            "`Totals.unit` is deprecated: sums have a fixed scale", DeprecationWarning, stacklevel=2
        )
        return math.ldexp(1, max(it.exponent for it in self.counts.values()))

    def learnt(self, labels: Sequence[str]) -> dict[str, int]:
        """Returns the labels that can be learnt, each with the number of images that show it.

        A label can be learnt if some images show it and others do not.
        """
        images, *positives = self.sizes.tolist()
        return {label: int(n) for label, n in zip(labels, positives, strict=True) if 0 < n < images}


@dataclass(frozen=True, slots=True)
class Sums:
    """One member's sums."""

    first: Vector
    """The sums of each feature: one row for all images, then one row for the images of each label."""
    second: Vector
    """The sum of the squares of each feature over all images."""
    exponent: int = 0
    """Unused."""

    @classmethod
    def of(cls, features: Floats, truth: Flags) -> Sums:
        """Sums the features of the images. `truth` states which labels each image has."""
        squares = np.einsum("ij,ij->j", features, features, dtype=np.float64)
        if not (squares < _DIGIT_BASE * _PLACE_VALUES[0]).all():
            raise TrainingError("the backbone's features of an image are too large, or not finite")
        # `slice(None)` selects all images. Each column of `truth` selects the images of one label.
        parts = (features[it] for it in (slice(None), *truth.T))
        return cls(np.stack([it.sum(axis=0, dtype=np.float64) for it in parts]), squares)

    def share(self, totals: Totals | None = None) -> Vector:  # noqa: ARG002 - kept for compatibility
        """Encodes the sums for aggregation: each becomes three digits, scaled to between -1 and 1.

        `totals` is ignored, and remains only for compatibility.
        """
        digits = np.floor(np.append(self.first, self.second) / _PLACE_VALUES)
        digits[1:] %= _DIGIT_BASE
        return np.asarray(digits.ravel() * _AGGREGATION_STEP)


def length(plan: Plan) -> int:
    """Returns the length of the vector that `Sums.share` returns."""
    return len(_PLACE_VALUES) * (2 + len(plan.labels)) * plan.backbone.features


def fit(total: Vector, totals: Totals, width: int) -> Head:
    """Fits a classifier for the labels of `Totals.learnt`.

    `total` is the sum of all participants' vectors, whereas `totals` has their counts of images. `width` is
    the number of features per image.
    """
    digits = np.round(total / _AGGREGATION_STEP).reshape(len(_PLACE_VALUES), -1)
    sums = (digits * _PLACE_VALUES).sum(axis=0).reshape(-1, width)
    # The rows of `sums` are: all images, then one row per label, then the sums of squares.
    means = sums[:-1] / np.maximum(totals.sizes, 1)[:, None]
    variance = np.maximum(sums[-1] / totals.sizes[0] - means[0] ** 2, 0)

    prevalence = totals.sizes[1:] / totals.sizes[0]
    is_learnable = (prevalence > 0) & (prevalence < 1)
    prevalence = prevalence[is_learnable]
    positive_means = means[1:][is_learnable]
    mean_difference = (positive_means - means[0]) / (1 - prevalence)[:, None]
    weight = mean_difference / (variance + _SHRINKAGE * with_floor(np.sqrt(variance)) ** 2)
    weight /= np.maximum(1, (weight * mean_difference).sum(axis=1) / _MAX_MARGIN)[:, None]
    bias = -(weight * (positive_means - mean_difference / 2)).sum(axis=1)
    return Head(np.ascontiguousarray(weight, np.float32), bias.astype(np.float32))
