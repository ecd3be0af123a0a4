"""Divides a member's scans into fixed groups, so that no single scan can be isolated from the sums.

In federated training, a member contributes sums of its image features instead of the images.

The receiver of the sums can add and subtract the sums of all labels and of all runs. If two sums differed
by a single scan, their difference would reveal that scan's features. An image therefore belongs to one
group permanently, and a group is contributed completely or not at all. The scans of a group have the same
labels, so every sum contains either all of them or none, and no combination of sums separates them.
Withdrawing a scan removes its group, and affects no other group.
"""

from __future__ import annotations

import json
import os
import warnings
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np

from precinto.federation._known import GROUP_PREFIX, Known, grouped_images
from precinto.federation.documents import decode
from precinto.training import TrainingError
from precinto.training.dataset import Case, Scan

if TYPE_CHECKING:
    from precinto.training.fitting import Flags

MAX_EARLIER = 10_000
"""Largest number of contributions in a key directory."""

Summed = dict[str, tuple[str, ...]]
"""The labels of each contributed image.

The key is `group:NAME/CONTENT/SHA256/SCAN`, or `SCAN/SHA256` in a contribution that had no groups.
CONTENT is the digest of the image's pixels, SHA256 the digest of its file, and SCAN the id of its scan.
The groups of release 0.5 lack `/SCAN`.
"""
_Contents = Mapping[str, str]


def summed(cases: Sequence[Case], labels: Sequence[str]) -> Summed:
    """Deprecated: use `grouped`. Describes a contribution without groups, as release 0.4 stored it."""
    warnings.warn("`summed` is deprecated: use `grouped`", DeprecationWarning, stacklevel=2)
    return {f"{it.scan.id}/{it.sha256}": _planned_labels(it, labels) for it in cases}


def hidden(
    cases: Sequence[Case], labels: Sequence[str], earlier: Sequence[Summed], min_scans: int
) -> Flags:
    """Deprecated: use `grouped`. Returns for each image whether the member contributes it.

    `earlier` has the contributions of earlier runs. Unlike `grouped`, this function identifies an image by
    the digest of its file, and not by its pixels.
    """
    warnings.warn("`hidden` is deprecated: use `grouped`", DeprecationWarning, stacklevel=2)
    files, *_ = grouped(cases, labels, earlier, min_scans, {it.sha256: it.sha256 for it in cases})
    return np.array([it.sha256 in files for it in cases], np.bool_)


def grouped(
    cases: Iterable[Case], labels: Sequence[str], earlier: Sequence[Summed], size: int, contents: _Contents
) -> tuple[set[str], Summed, set[Scan]]:
    """Returns the files to contribute, the new groups, and the scans that wait for a group.

    `cases` are the member's images, `earlier` its stored contributions, and `size` the minimum number of
    scans in a group. `contents` maps the digest of each file to the digest of its pixels.
    """
    groups: dict[str, Summed] = defaultdict(dict)
    contributed_file_by_content = {}
    for image in grouped_images(earlier):
        contributed_file_by_content[image.content] = image.sha256
        groups[image.group][image.content] = image.labels
    # If several files have the same pixels, use the file that was already contributed. That file sorts
    # last, and so replaces the others in `images_by_content`.
    sorted_cases = sorted(
        cases, key=lambda it: it.sha256 == contributed_file_by_content.get(contents[it.sha256])
    )
    images_by_content = {contents[it.sha256]: it for it in sorted_cases}
    intact_groups = [
        it
        for it in groups.values()
        if it.keys() <= images_by_content.keys() and _still_hides_scans(it, images_by_content, labels, size)
    ]
    files = {images_by_content[content].sha256 for it in intact_groups for content in it}

    known = Known(earlier)
    reserved = _reserved(earlier, size)
    used_scans = {
        it.scan
        for content, it in images_by_content.items()
        if known.has(it, content) or it.sha256 in reserved or it.scan.id in reserved
    }
    ungrouped_cases = [
        it
        for _, it in sorted(images_by_content.items())
        if it.scan not in used_scans and not it.scan.is_validation
    ]
    new_groups: Summed = {}
    for group_cases in _divide(ungrouped_cases, labels, size):
        files.update(it.sha256 for it in group_cases)
        group = GROUP_PREFIX + contents[group_cases[0].sha256]
        new_groups |= {
            f"{group}/{contents[it.sha256]}/{it.sha256}/{it.scan.id}": _planned_labels(it, labels)
            for it in group_cases
        }
    return files, new_groups, {it.scan for it in ungrouped_cases if it.sha256 not in files}


def _planned_labels(case: Case, labels: Sequence[str]) -> tuple[str, ...]:
    return tuple(sorted(case.labels.intersection(labels)))


def _still_hides_scans(group: Summed, images: dict[str, Case], labels: Sequence[str], size: int) -> bool:
    """Whether an earlier group still hides its scans.

    A group hides its scans if no sum can separate them. So images that had equal labels in the earlier run
    must still have equal labels, and each set of such images must come from at least `size` scans.
    """
    scans: dict[object, set[Scan]] = defaultdict(set)
    for content, label_set in group.items():
        scans[label_set, _planned_labels(images[content], labels)].add(images[content].scan)
    return len(scans) == len(set(group.values())) and min(map(len, scans.values())) >= size


def _divide(cases: Sequence[Case], labels: Sequence[str], min_scans: int) -> Iterator[list[Case]]:
    """Yields groups of whole scans that have the same labels.

    Each group has at least `min_scans` scans, and fewer than twice as many.
    """
    views: dict[Scan, list[Case]] = defaultdict(list)
    for it in cases:
        views[it.scan].append(it)
    scans_by_labels: dict[object, list[list[Case]]] = defaultdict(list)
    # Sort by all labels, not only the plan's, so that most groups also suit a later plan with more labels.
    for scan in sorted(views.values(), key=lambda scan: sorted(sorted(it.labels) for it in scan)):
        scans_by_labels[frozenset(_planned_labels(it, labels) for it in scan)].append(scan)
    for scans in scans_by_labels.values():
        group_count = len(scans) // min_scans
        for n in range(group_count):
            part = scans[n * len(scans) // group_count : (n + 1) * len(scans) // group_count]
            yield [it for scan in part for it in scan]


def _reserved(contributions: Sequence[Summed], size: int) -> set[str]:
    """Returns the ids and the file digests of the scans that must stay out of all groups.

    Release 0.4 contributed sums without groups. A receiver can subtract the sums of today's groups from
    such a contribution, and gets the sums of the scans that are in no group. Reserving scans keeps enough
    of them in that remainder, so that it reveals no single scan. The digest finds a scan that was filed
    again, and the id finds a scan that was contributed as a converted copy.
    """
    files_by_history: dict[object, dict[str, str]] = defaultdict(dict)
    for name in sorted({name for it in contributions for name in it if not name.startswith(GROUP_PREFIX)}):
        scan, _, sha256 = name.partition("/")
        files_by_history[tuple(it.get(name) for it in contributions)].setdefault(scan, sha256)
    return {name for it in files_by_history.values() for pair in islice(it.items(), size) for name in pair}


@dataclass(frozen=True, slots=True)
class History:
    """The numbered files in which a key directory lists the member's groups."""

    directory: Path
    last: int
    """Number of the newest file; 0 if there is none."""
    earlier: list[Summed]
    """The contributions of earlier runs, oldest first."""

    @classmethod
    def read(cls, key: Path) -> History:
        """Reads all contributions in the key directory `key`."""
        directory = key / "contributions"
        numbers = sorted(int(it.stem) for it in directory.glob("*.json") if it.stem.isdecimal())
        if numbers != list(range(1, min(len(numbers), MAX_EARLIER) + 1)):
            raise TrainingError(f"{directory}: lacks a numbered file, or has over {MAX_EARLIER:,} files")
        paths = [directory / f"{it}.json" for it in numbers]
        contributions = [
            decode(Summed, it.read_bytes(), f"{it}: is damaged; restore it from a backup") for it in paths
        ]
        return cls(directory, len(numbers), contributions)

    def record(self, contribution: Summed) -> None:
        """Stores new groups before they are sent. Refuses if another run has stored others since `read`."""
        if not contribution or contribution in self.earlier:
            return
        self.directory.mkdir(exist_ok=True)
        try:
            with (self.directory / f"{self.last + 1}.json").open("x") as file:
                print(json.dumps(contribution), file=file, flush=True)
                os.fsync(file.fileno())
        except FileExistsError:
            raise TrainingError("another run has used this key meanwhile; join this run again") from None
