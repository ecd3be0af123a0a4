"""Synthetic scans for federated runs, and measures of what the sums of those runs reveal."""

import hashlib
from collections import Counter
from pathlib import Path

import numpy as np
from scipy.linalg import orth

from precinto.federation.hiding import grouped
from precinto.training.dataset import Case, Scan

MIX = {"": 22, "a": 32, "b": 18, "c": 20, "d": 6, "ab": 13, "ac": 20, "bd": 1, "cd": 2, "acd": 5, "abcd": 3}
"""The combinations of labels in a real collection."""


def scans(groups, views=1, prefix=""):
    """Returns the images of synthetic scans. `groups` has a count for each combination of one-letter
    labels.
    """
    rest = {"member": "m", "version": 1, "commitment": "", "agreement": None, "nature": "real"}
    return [
        Case(
            scan=Scan(id=f"{prefix}{labels}{n}", is_validation=False, **rest),
            path=Path(),
            sha256=hashlib.sha256(f"{labels} {n} {view}".encode()).hexdigest(),
            labels=frozenset(labels),
        )
        for labels, count in groups.items()
        for n in range(count)
        for view in range(views)
    ]


def contributed(cases, history=None, labels="abcd", least=10):
    """Returns the images of one run, and adds its new groups to the history."""
    history = [] if history is None else history
    files, new, _ = grouped(cases, labels, history, least, {it.sha256: it.sha256 for it in cases})
    history.append(new)
    return [it for it in cases if it.sha256 in files]


def kinds(cases):
    return Counter("".join(sorted(it.labels)) for it in cases)


def largest_share(runs, labels="abcd"):
    """Returns the largest share that one image can have in a combination of all runs' sums."""
    images = sorted({it.sha256 for run in runs for it in run})
    sums = [
        {it.sha256 for it in run if label in {None, *it.labels}}
        for run in runs
        for label in (None, *labels)
    ]
    return (
        (orth(np.array([[image in it for it in sums] for image in images], float)) ** 2).sum(axis=1).max()
    )


def recovered(difference, features):
    """Returns the smallest relative error with which a difference of second moments gives an image."""
    count = len(features)
    rng = np.random.default_rng(1)
    # The difference fixes the images up to a rotation, and only one rotation has no negative value.
    values, vectors = np.linalg.eigh(difference)
    basis = vectors[:, -count:] * np.sqrt(values[-count:])
    rotation = np.linalg.qr(rng.normal(size=(count, count)))[0]
    ahead = rotation = rotation * np.sign(basis.sum(axis=0) @ rotation)
    for _ in range(1500):
        left, _, right = np.linalg.svd(basis.T @ np.maximum(basis @ ahead, 0))
        ahead = left @ right + 0.95 * (left @ right - rotation)
        rotation = left @ right
    return min(
        np.linalg.norm((basis @ rotation).T - it, axis=1).min() / np.linalg.norm(it) for it in features
    )
