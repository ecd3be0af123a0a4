"""The image files below a directory, and the state of each during an import."""

from __future__ import annotations

import hashlib
import os
import warnings
from collections import defaultdict, deque
from collections.abc import Callable, Container, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field
from enum import StrEnum
from pathlib import Path
from typing import Any

from precinto.annotations import Annotation, Image
from precinto.annotations.files import measure_image
from precinto.annotations.names import folded
from precinto.annotations.reading import LOG
from precinto.library.pixels import BYTE_BITS, ImageError, Picture, open_picture
from precinto.library.plan import BuildError
from precinto.records.progress import shown

MAX_IMAGES = 100_000
"""Maximum number of images in one run, because all annotations are held in memory."""
WORKERS = 4

_SUPPORTED_SUFFIXES = (".png", ".tif", ".tiff", ".jpg", ".jpeg", ".jpe", ".jfif")
_UNSUPPORTED_SUFFIXES = (
    ".bmp",
    ".dcm",
    ".dcs",
    ".gif",
    ".img",
    ".jp2",
    ".pgm",
    ".ppm",
    ".raw",
    ".uff",
    ".webp",
)
_METADATA_SUFFIXES = (
    ".cache",
    ".csv",
    ".db",
    ".ini",
    ".json",
    ".jsonl",
    ".md",
    ".names",
    ".txt",
    ".yaml",
    ".yml",
)


class Result(StrEnum):
    """The outcome for one file."""

    NEW = "new"
    """The initial state: the file is still to be filed, as a new scan or as a correction."""
    FILED = "filed"
    CORRECTED = "corrected"
    PROPOSED = "proposed"
    PRESENT = "present"
    """The scan is already stored."""
    WITHDRAWN = "withdrawn"
    EXPIRED = "expired"
    """The scan's retention period has ended."""
    COPY = "copy"
    """The file is identical to another file of this import."""
    SKIPPED = "skipped"
    DIFFERS = "differs"
    """The scan is already stored with other labels or facts, and was not changed."""
    INVALID = "invalid"
    FAILED = "failed"


@dataclass(slots=True, kw_only=True, eq=False)
class Item:
    """An image file that is being imported as a record."""

    path: Path
    name: str
    """Path below the collection's directory, with forward slashes."""
    result: Result = Result.NEW
    details: list[str] = field(default_factory=list)
    file: dict[str, Any] = field(default_factory=dict)
    """The entry of the record's `images`."""
    image: Image | None = None
    annotations: list[Annotation] | None = None
    """`None` if the source of labels does not cover the image."""
    is_clean: bool = False
    """Whether the user states that the image shows no irregularity."""
    captured: str | None = None
    reference: str | None = None
    identifiers: dict[str, list[str]] = field(default_factory=dict)
    """Identifiers of the consignment, by scheme."""
    conveyances: dict[str, list[Any]] = field(default_factory=dict)
    """The record's non-empty lists of vehicles, vessels, seal numbers and transport documents."""
    follows: int = 0
    """The version that the correction replaces; 0 for a new record."""
    document: dict[str, Any] = field(default_factory=dict)
    """The scan as the input states it."""
    correction: dict[str, Any] | None = None
    """The version to submit instead of `document`, if the scan is already stored."""

    @property
    def would_be_corrected(self) -> bool:
        """Whether the scan is already stored, and has a valid correction that is not filed yet."""
        return self.result is Result.NEW and self.correction is not None

    def note(self, remark: str) -> None:
        """Warns of a part of the input that is not applied, and repeats the warning in the report."""
        LOG.warning(remark, extra={"item": self.name})
        self.details.append(remark)

    def end(self, result: Result, *details: str) -> None:
        """Sets the outcome. An invalid file stays invalid."""
        if self.result is not Result.INVALID:
            self.result = result
        self.details += details

    def refuse(self, *problems: str) -> None:
        """Marks the file as invalid."""
        self.end(Result.INVALID, *problems)


class Collection:
    """The images below a directory. An annotation that matches no image is listed as an invalid item."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.items: list[Item] = []
        self._by_file_name: dict[str, list[Item]] = defaultdict(list)
        ignored_files = []
        for path in walk(root):
            suffix = path.suffix.lower()
            if suffix in _SUPPORTED_SUFFIXES + _UNSUPPORTED_SUFFIXES:
                item = Item(path=path, name=path.relative_to(root).as_posix())
                self.items.append(item)
                self._by_file_name[folded(path.name)].append(item)
                if suffix in _UNSUPPORTED_SUFFIXES:
                    item.refuse("is not PNG, TIFF or JPEG; convert it, or use `precinto record file`")
            elif suffix not in _METADATA_SUFFIXES:
                ignored_files.append(path)
            if len(self.items) > MAX_IMAGES:
                raise BuildError(
                    f"{root}: has more than {MAX_IMAGES:,} images; file each subdirectory alone"
                )
        if ignored_files:
            LOG.warning(
                "ignored %d files that are not named like images, such as %s",
                len(ignored_files),
                ignored_files[0],
            )
        if not self.items:
            raise BuildError(f"{root}: has no PNG, TIFF or JPEG files")

    def having(self, *results: Result) -> list[Item]:
        """Returns the items with one of these outcomes."""
        return [it for it in self.items if it.result in results]

    def add_stray(self, name: str, problem: str) -> None:
        """Records an annotation or a row that belongs to no single image."""
        self.items.append(Item(path=self.root, name=name, result=Result.INVALID, details=[problem]))

    def find(self, name: str, source: Path) -> Item | None:
        """Returns the image that the file `source` refers to as `name`, or records a problem.

        `name` may have more or fewer leading directories than the image's path. The rest must match.
        """
        parts = [it for it in folded(name).split("/") if it not in ("", ".", "..")] or [""]
        candidates = [it for it in self._by_file_name.get(parts[-1], ()) if _has_path_suffix(parts, it)]
        path_from_source = folded(os.path.abspath(source.parent / name.replace("\\", "/")))
        preferences: tuple[Callable[[Item], bool], ...] = (
            lambda it: folded(os.path.abspath(it.path)) == path_from_source,
            lambda it: folded(it.name) == "/".join(parts),
            lambda it: it.name.endswith(name),
            # By COCO's convention, the images of instances_val2017.json are in the directory val2017.
            lambda it: f"_{folded(source.stem)}".endswith(f"_{folded(it.path.parent.name)}"),
        )
        # Narrow the candidates by each preference in turn. Skip a preference that no candidate meets.
        for prefers in preferences:
            candidates = (len(candidates) > 1 and list(filter(prefers, candidates))) or candidates
        if len(candidates) == 1:
            return candidates[0]
        if candidates:
            problem = (
                f"several images have this name, such as {candidates[0].name} and {candidates[1].name}"
            )
            for it in candidates:
                it.refuse(f"{source} names {name}, which can be this image or another; add the directories")
        else:
            problem = f"no such image is below {self.root}"
        self.add_stray(f"{source}: {name}", problem)
        return None


def _has_path_suffix(parts: list[str], item: Item) -> bool:
    item_parts = folded(os.path.abspath(item.path)).split("/")
    # Compare the last components of `parts` with the image's path below the collection's directory. If the
    # image is directly in that directory and `parts` has a directory, compare the two directory names too.
    length = min(len(parts), max(item.name.count("/") + 1, 2))
    return item_parts[-length:] == parts[-length:]


def walk(root: Path) -> Iterator[Path]:
    """Yields the files below a directory in a fixed order, without hidden files and macOS metadata."""

    def fail(error: OSError) -> None:
        raise error

    visited_folders = set()
    for folder, folders, names in os.walk(root, onerror=fail, followlinks=True):
        visited_folders.add(Path(folder).resolve())
        visible_folders = (it for it in folders if not it.startswith(".") and it != "__MACOSX")
        folders[:] = sorted(
            it for it in visible_folders if Path(folder, it).resolve() not in visited_folders
        )
        yield from (Path(folder, it) for it in sorted(names) if not it.startswith("."))


def for_each(what: str, items: Sequence[Item], work: Callable[[Item], None]) -> None:
    """Runs `work` on several items concurrently, and shows a progress line with the title `what`."""
    for _ in shown(what, in_parallel(items, work), len(items)):
        pass


def in_parallel(items: Sequence[Item], work: Callable[[Item], None]) -> Iterator[Item]:
    """Yields each item, in order, once the work on it is done."""
    queue: deque[tuple[Item, Future[None]]] = deque()
    pool = ThreadPoolExecutor(WORKERS)
    try:
        for position, item in enumerate(items, 1):
            queue.append((item, pool.submit(work, item)))
            # Limit the number of queued items. After the last item, wait for all of them.
            while len(queue) > (2 * WORKERS if position < len(items) else 0):
                oldest, future = queue.popleft()
                future.result()
                yield oldest
    finally:
        pool.shutdown(cancel_futures=True)


def read_images(collection: Collection, bit_depth: int | None, on_record: Container[str]) -> None:
    """Measures each image. A file that the node does not know yet is also decoded, to detect damage.

    `on_record` has the SHA-256 digests of the files that the node knows.
    """

    def read(item: Item) -> None:
        try:
            if not item.path.is_file():
                raise ImageError("is not a regular file")
            with item.path.open("rb") as file:
                digest = hashlib.file_digest(file, "sha256").hexdigest()
                size = file.tell()
            is_new = digest not in on_record
            picture = open_picture(item.path, decode=is_new)
            if (image := measure_image(item.path)) is None:
                raise ImageError("has no valid size")
            item.image = image
            item.file = {"sha256": digest, "bytes": size, "format": picture.format}
            item.file |= {"width": image.width, "height": image.height}
            item.file["bit_depth"] = _bit_depth(item, picture, bit_depth, is_decoded=is_new)
        except (ImageError, OSError) as error:
            item.refuse(getattr(error, "strerror", None) or str(error))

    # Save and restore the warning filters here: the image readers change them, and all threads share them.
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        for_each("images read", collection.having(Result.NEW), read)


def _bit_depth(item: Item, picture: Picture, stated_depth: int | None, *, is_decoded: bool) -> int:
    """Returns an image's bit depth.

    For a 16-bit file the user must state the depth, because a scanner might use fewer of the bits.
    """
    if picture.bits <= BYTE_BITS:
        # The samples of a palette image are only positions in a table of 8-bit colours.
        return BYTE_BITS if picture.image.mode == "P" else picture.bits
    levels = picture.levels() if is_decoded and picture.is_deep_grey else None
    hint = f"; its values fit {levels.estimate()} bits" if levels else ""
    if stated_depth is None:
        raise ImageError(
            f"has {picture.bits}-bit samples: state the scanner's depth with --bit-depth{hint}"
        )
    if stated_depth > picture.bits or (levels and not levels.fits(stated_depth)):
        raise ImageError(f"contradicts --bit-depth {stated_depth}{hint}")
    if levels and levels.estimate() + 1 < stated_depth:
        LOG.warning("%s: is very dark with --bit-depth %d%s", item.name, stated_depth, hint)
    return stated_depth
