"""Recognizes the images that the groups of a key directory contain.

An image that is not recognized counts as new, and joins a second group. The difference of two runs could
then reveal a single scan.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from precinto.training._contents import content_of_copy
from precinto.training.dataset import Case

GROUP_PREFIX = "group:"

Contributions = Sequence[Mapping[str, tuple[str, ...]]]
"""The contributions of earlier runs, in the format of `hiding.Summed`."""


@dataclass(frozen=True, slots=True)
class GroupedImage:
    """An image of a stored group."""

    labels: tuple[str, ...]
    group: str
    content: str
    """The digest of the image's pixels."""
    sha256: str
    """The digest of the image's file."""
    scan: str | None = None
    """The id of the scan. Release 0.5 did not store it."""


def grouped_images(earlier: Contributions) -> Iterator[GroupedImage]:
    """Yields the images of all stored groups."""
    for contribution in earlier:
        for name, labels in contribution.items():
            if name.startswith(GROUP_PREFIX):
                yield GroupedImage(labels, *name.split("/", 3))


class Known:
    """The pixel digests, the file digests and the scan ids in all stored groups."""

    def __init__(self, earlier: Contributions) -> None:
        images = list(grouped_images(earlier))
        self.contents = {it.content for it in images}
        self.files = {it.sha256 for it in images}
        self.scans = {it.scan for it in images if it.scan}

    def has(self, case: Case, content: str) -> bool:
        """Whether a group has the image's pixels, its file or its scan.

        A correction can change the first two: a new bit depth changes the digest of the pixels, and a
        retouched image is a new file of the same scan.
        """
        return content in self.contents or case.sha256 in self.files or case.scan.id in self.scans


def identities(cases: Iterable[Case], digests: Mapping[str, str], earlier: Contributions) -> dict[str, str]:
    """Maps the digest of each file to the pixel digest that identifies the image in groups.

    `digests` has the results of `content_of`. Release 0.5 accepted converted sets, so its groups can list
    the 8-bit copy of an image. The original then takes the place of that copy.
    """
    known = Known(earlier).contents
    result = dict(digests)
    for it in cases:
        if known and digests[it.sha256] not in known and (copy := content_of_copy(it)) in known:
            result[it.sha256] = copy
    return result
