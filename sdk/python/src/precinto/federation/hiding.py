"""Selects the scans that a member's sums hide, also beside the sums of its earlier runs.

A receiver can add and subtract sums. Two labels, or two runs, that differ in one scan would thus give that
scan's features. A matrix says which image is in which sum. A row's leverage is the largest share
of the squared weights that the image can have in any such combination: 1 if the image can be isolated, and
1/n among n images that are in the same sums. A scan is hidden if its images' leverages add up to at most
1/`min_scans`.
"""

from __future__ import annotations

import json
import os
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

from precinto.federation.documents import decode
from precinto.training import TrainingError
from precinto.training.dataset import Case
from precinto.training.fitting import Flags, Numbers

MAX_EARLIER = 20
"""Number of earlier contributions that are compared."""

Summed = dict[str, tuple[str, ...]]
"""The labels of each image of a contribution, by `SCAN/SHA256`."""


def summed(cases: Sequence[Case], labels: Sequence[str]) -> Summed:
    """Describes a contribution of these images."""
    return {f"{it.scan.id}/{it.sha256}": tuple(sorted(it.labels.intersection(labels))) for it in cases}


def hidden(
    cases: Sequence[Case], labels: Sequence[str], earlier: Sequence[Summed], min_scans: int
) -> Flags:
    """Returns for each image whether the member contributes it."""
    current = summed(cases, labels)
    images = list(dict.fromkeys(name for it in (current, *earlier) for name in it))
    scans = np.unique([it.split("/")[0] for it in images], return_inverse=True)[1]
    now = _membership(images, current)
    before = np.hstack([now[:, :0], *(_membership(images, it) for it in earlier)])
    # An earlier plan may have allowed smaller groups. This run cannot undo that, and must not add to it.
    limit = np.maximum(1 / min_scans, _leverage(before, scans) if earlier else 0) + 1e-9
    while (included := now[:, 0]).any():
        leverage = _leverage(np.hstack([before, now]), scans)
        exposed = (leverage > limit) | (_leverage(now, scans) > 1 / min_scans + 1e-9)
        if not exposed.any():
            break
        if (exposed & included).any():
            # The most exposed scans go first, because the others may be hidden without them.
            now[exposed & (leverage >= 0.9 * leverage[exposed & included].max())] = False
        else:
            # A scan has left the set. The most similar one leaves too, until their difference hides it.
            distance = (before != before[exposed.argmax()]).sum(axis=1)
            now[scans == scans[np.where(included, distance, np.inf).argmin()]] = False
    return now[: len(cases), 0]


def _membership(images: Sequence[str], contribution: Summed) -> Flags:
    """Returns whether each image is in the sum of all images, and in that of each label."""
    labels = {label for it in contribution.values() for label in it}
    columns = {label: n for n, label in enumerate(sorted(labels), 1)}
    rows = np.zeros((len(images), 1 + len(labels)), np.bool_)
    for row, name in zip(rows, images, strict=True):
        if name in contribution:
            row[[0, *(columns[it] for it in contribution[name])]] = True
    return rows


def _leverage(membership: Flags, scans: Numbers) -> NDArray[np.float64]:
    """Returns for each image the leverage of its scan. Equal rows are computed once."""
    packed = np.ascontiguousarray(np.packbits(membership, axis=1))
    _, first, kinds, counts = np.unique(
        packed.view(f"V{packed.shape[1]}").ravel(),
        return_index=True,
        return_inverse=True,
        return_counts=True,
    )
    basis, singular, _ = np.linalg.svd(membership[first] * np.sqrt(counts)[:, None], full_matrices=False)
    of_kind = (basis[:, singular > 1e-9 * singular[0]] ** 2).sum(axis=1) / counts
    return np.asarray(np.bincount(scans, of_kind[kinds])[scans], dtype=np.float64)


@dataclass(frozen=True, slots=True)
class History:
    """The numbered files in which a key directory lists the member's contributions."""

    directory: Path
    last: int
    earlier: list[Summed]

    @classmethod
    def read(cls, key: Path) -> History:
        """Reads the newest contributions."""
        directory = key / "contributions"
        numbers = sorted(int(it.stem) for it in directory.glob("*.json") if it.stem.isdecimal())
        paths = [directory / f"{it}.json" for it in numbers[-MAX_EARLIER:]]
        earlier = [
            decode(Summed, it.read_bytes(), f"{it}: is damaged; restore it from a backup") for it in paths
        ]
        return cls(directory, max(numbers, default=0), earlier)

    def record(self, contribution: Summed) -> None:
        """Stores a contribution before it is sent. Refuses if another run has contributed since `read`."""
        if contribution in self.earlier:
            return
        self.directory.mkdir(exist_ok=True)
        try:
            with (self.directory / f"{self.last + 1}.json").open("x") as file:
                print(json.dumps(contribution), file=file, flush=True)
                os.fsync(file.fileno())
        except FileExistsError:
            raise TrainingError("another run has used this key meanwhile; join this run again") from None
