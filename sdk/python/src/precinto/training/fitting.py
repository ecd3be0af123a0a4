"""Fits the linear head and the histogram baseline. Both see training images only.

In this module, `truth` says whether each image shows a label. `scans` has the scan index of each image, so
that cross-validation keeps the images of one scan in the same fold.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray
from sklearn.ensemble import RandomForestClassifier
from sklearn.linear_model import LogisticRegression
from sklearn.metrics import roc_auc_score

from precinto.records.progress import shown
from precinto.training.images import Floats

Flags = NDArray[np.bool_]
Numbers = NDArray[np.int64]
_FOLDS = 3
_INVERSE_PENALTY = 0.1
"""The inverse of the regularization strength: a smaller value regularizes more."""


@dataclass(frozen=True, slots=True)
class Head:
    """One logistic regression for each label."""

    weight: Floats
    """Weights by label and feature."""
    bias: Floats

    def logits(self, features: Floats) -> Floats:
        """Returns the log-odds by image and label."""
        return np.asarray(features @ self.weight.T + self.bias, dtype=np.float32)


def learnable(truth: Flags) -> Flags:
    """Returns for each label whether some images show it and others do not."""
    return np.asarray(truth.any(axis=0) & ~truth.all(axis=0))


def with_floor(spread: Floats) -> Floats:
    """Increases standard deviations, so that a nearly constant feature cannot dominate on new images."""
    return np.asarray(spread + (0.1 * spread.mean() + 1e-3))


def fit_head(features: Floats, truth: Flags) -> Head:
    """Fits each label. A label that cannot be learnt gets the same score on every image."""
    mean = features.mean(axis=0)
    spread = with_floor(features.std(axis=0))
    # Set the regularization strength by scaling the features: smaller features need larger weights, which
    # the penalty restrains more. This avoids scikit-learn's parameter, whose name differs between releases.
    spread /= _INVERSE_PENALTY**0.5
    scaled_features = features - mean
    scaled_features /= spread
    weight = np.zeros((truth.shape[1], features.shape[1]), np.float32)
    bias = np.zeros(truth.shape[1], np.float32)
    for label in np.flatnonzero(learnable(truth)):
        regression = LogisticRegression(class_weight="balanced", max_iter=2000)
        regression.fit(scaled_features, truth[:, label])
        weight[label] = regression.coef_[0] / spread
        bias[label] = regression.intercept_[0] - weight[label] @ mean
    return Head(weight, bias)


def baseline_scores(histograms: Floats, truth: Flags, scans: Numbers, unseen: Floats) -> Floats:
    """Trains the baseline, and returns its score for each validation image and label.

    `histograms` has the histograms of the training images, and `unseen` those of the validation images.
    """
    training_features = _histogram_features(histograms)
    unseen = _histogram_features(unseen)
    columns = shown("baselines", truth.T, truth.shape[1])
    return np.column_stack(
        [_best_learner(training_features, it, scans)(training_features, it, unseen) for it in columns]
    )


def _histogram_features(histograms: Floats) -> Floats:
    """Adds the cumulative shares below and above each grey value, and takes the logarithm.

    The logarithm makes even a few pixels significant.
    """
    shares = np.hstack([histograms, histograms.cumsum(axis=1), histograms[:, ::-1].cumsum(axis=1)])
    features: Floats = np.log1p(shares * 1e6).astype(np.float32)
    return features


def _linear(training_features: Floats, truth: Flags, test_features: Floats) -> Floats:
    return fit_head(training_features, truth[:, np.newaxis]).logits(test_features)[:, 0]


def _forest(training_features: Floats, truth: Flags, test_features: Floats) -> Floats:
    forest = RandomForestClassifier(n_estimators=100, max_depth=16, random_state=0).fit(
        training_features, truth
    )
    return np.asarray(forest.predict_proba(test_features)[:, 1], dtype=np.float32)


def _best_learner(
    training_features: Floats, truth: Flags, scans: Numbers
) -> Callable[[Floats, Flags, Floats], Floats]:
    """Chooses between a random forest and a linear model, by cross-validation over scans.

    With too few scans, returns the forest.
    """
    positive_scans = np.unique(scans[truth])
    negative_scans = np.setdiff1d(scans, positive_scans)
    if min(len(positive_scans), len(negative_scans)) < _FOLDS:
        return _forest
    folds = [
        np.isin(scans, [*positive_scans[n::_FOLDS], *negative_scans[n::_FOLDS]]) for n in range(_FOLDS)
    ]

    def total_auc(learner: Callable[[Floats, Flags, Floats], Floats]) -> float:
        return float(
            sum(
                roc_auc_score(
                    truth[fold], learner(training_features[~fold], truth[~fold], training_features[fold])
                )
                for fold in folds
            )
        )

    return max((_forest, _linear), key=total_auc)
