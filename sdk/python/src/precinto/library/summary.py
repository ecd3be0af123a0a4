"""The result of a build, as text and as JSON."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from precinto.library._meanings import REMEDY
from precinto.library.directory import LEFT_OUT
from precinto.library.labels import LabelTable
from precinto.library.plan import SPLITS, Entry, Reason
from precinto.records.arrival import still_to_come

ERASURE = (
    "These copies are outside the node's erasure. Run this command again to remove withdrawn and unshared"
    " records, and delete the set when you no longer need it."
)
_EXPLANATIONS = {
    Reason.SPECTRUM: "spectra, not images",
    Reason.RESEARCH_LICENCE: "licensed for research only; --research includes them",
    Reason.ANNOTATIONS_WITHHELD: "the agreement withholds the annotations",
    Reason.OTHER_TAXONOMY: "a label is not known to mean the same as in the set's table",
    Reason.UNREVIEWED: "one answer and no review; --unreviewed includes them",
    Reason.UNSETTLED: "an object awaits adjudication",
    Reason.OPEN_FINDING: "a control found something; link or dismiss its result",
    Reason.NOT_ANNOTATED: (
        "not examined, or a threat is not marked; --unannotated includes unexamined scans stated clean"
    ),
    Reason.IMAGE_WITHHELD: "the agreement withholds the image",
    Reason.UNSUPPORTED_FORMAT: "not PNG, TIFF or JPEG",
    Reason.UNKNOWN_LABEL: "a label is not in this version of the table; see --table-version",
    Reason.INVALID_ANNOTATION: "a shape cannot be converted",
    Reason.NOT_DELIVERED: "the owner did not deliver the file",
    Reason.FILE_LOST: "the owner has lost the file, or never attached it",
    Reason.FILE_MISMATCH: "the file differs from its record",
    Reason.AMBIGUOUS_ORIENTATION: "an orientation tag that image loaders treat differently; see --convert",
    Reason.DUPLICATE: "the scan is in the set under an earlier record",
    Reason.NOT_CONVERTED: "the file cannot be decoded for --convert",
    Reason.UNKNOWN_VALUE: "the record has a value of a later release; upgrade this package",
}
_MAX_LISTED_LABELS = 20
_MAX_CAUSES = 5
_OTHER_TAXONOMY_ADVICE = (
    "To include them: if the node lacks their table, share `reference-table` under an agreement. Otherwise"
    " build a set of their table with --table and --table-version. Moving them helps only if the set's"
    " table has the same objects: their owner then runs `file --table OWNER/NAME --correct`, with"
    " `--rename CODE=OTHER` for an object that has another code there."
)


@dataclass(slots=True, kw_only=True)
class Summary:
    """Counts of one build. Each `Counter` counts images, not records."""

    directory: str
    output: str
    table: LabelTable
    written: bool = False
    """Whether the labels and the manifest were written."""
    records: int = 0
    splits: Counter[str] = field(default_factory=Counter)
    members: Counter[str] = field(default_factory=Counter)
    classes: Counter[tuple[str, str]] = field(default_factory=Counter)
    """Number of images by label and split."""
    negatives: int = 0
    """Number of images without objects."""
    converted: int = 0
    """Number of images that an 8-bit copy replaces in the set."""
    downloaded: int = 0
    removed: int = 0
    left_out: Counter[Reason] = field(default_factory=Counter)
    not_shared: int = 0
    """Number of records at the node that no agreement shares for training."""
    not_arrived: dict[str, int] = field(default_factory=dict)
    """Number of records still to come, by owner."""
    warnings: list[str] = field(default_factory=list)
    _other_meanings: Counter[str] = field(default_factory=Counter, init=False)
    """Number of images left out as `other-taxonomy`, by cause."""

    @property
    def images(self) -> int:
        """Number of images in the set."""
        return self.splits.total()

    @property
    def is_incomplete(self) -> bool:
        """Whether records or files have not arrived, so that a later build can add them."""
        return bool(self.not_arrived or self.left_out[Reason.NOT_DELIVERED])

    def count(self, entries: Sequence[Entry], foreign: Sequence[Path]) -> None:
        """Counts the final entries, and derives the warnings.

        `foreign` lists the files in the directory that are not part of the set.
        """
        for entry in entries:
            self.records += bool(entry.views)
            for view in entry.views:
                self.splits[entry.split] += 1
                self.members[entry.member] += 1
                self.classes.update((label, entry.split) for label in view.labels)
                self.negatives += not view.labels
                self.converted += bool(view.copy)
            for it in entry.omissions:
                self.left_out[it.reason] += it.images
                if it.reason is Reason.OTHER_TAXONOMY:
                    # `detail` is the cause, then the separator `REMEDY`, then advice. Count by cause only.
                    self._other_meanings[it.detail.partition(REMEDY)[0]] += it.images
        for split in SPLITS if self.images else ():
            if absent_labels := [it for it in self.table.classes if not self.classes[it, split]]:
                suffix = (
                    f" and {len(absent_labels) - _MAX_LISTED_LABELS} more"
                    if len(absent_labels) > _MAX_LISTED_LABELS
                    else ""
                )
                self.warnings.append(
                    f"{split} has no image of {', '.join(absent_labels[:_MAX_LISTED_LABELS])}{suffix}"
                )
        self.warnings += _cautions(entries)
        if foreign:
            self.warnings.append(f"{len(foreign)} files are not part of the set, such as {foreign[0]}")

    def failure(self) -> str | None:
        """Returns the reason why the manifest was not written; `None` on success."""
        if self.written:
            return None
        if self.is_incomplete:
            return (
                "The set is incomplete, so labels and manifest were not written. Run the command again"
                " later, or accept the omissions with --incomplete."
            )
        return "No image qualifies for the set, so labels and manifest were not written."

    def to_json(self) -> dict[str, Any]:
        """Returns the output of `--json`."""
        return {
            "directory": self.directory,
            "output": self.output,
            "written": self.written,
            "incomplete": self.is_incomplete,
            "taxonomy": self.table.citation(),
            "records": self.records,
            "images": self.images,
            "negatives": self.negatives,
            "splits": {it: self.splits[it] for it in SPLITS},
            "members": dict(self.members),
            "classes": {
                label: {it: self.classes[label, it] for it in SPLITS} for label in self.table.classes
            },
            "converted": self.converted,
            "downloaded": self.downloaded,
            "kept": self.images - self.downloaded,
            "removed": self.removed,
            "left_out": dict(sorted(self.left_out.items())),
            "not_shared": self.not_shared,
            "not_arrived": self.not_arrived,
            "warnings": self.warnings,
            "notice": ERASURE,
        }

    def lines(self) -> Iterator[str]:
        """Returns the output for people."""
        splits = ", ".join(f"{it} {self.splits[it]}" for it in SPLITS)
        yield f"{self.directory}: {self.images} images of {self.records} records ({splits})"
        if self.images:
            yield "Members: " + ", ".join(f"{member} {n}" for member, n in self.members.items())
        classes = len(self.table.classes)
        reused_count = self.images - self.downloaded
        yield f"Classes: {classes} from {self.table}; images without objects: {self.negatives}"
        yield f"Files: {self.downloaded} downloaded, {reused_count} kept, {self.removed} removed"
        if self.converted:
            yield f"Converted to 8-bit PNG: {self.converted} images"
        if self.left_out:
            yield f"Left out: {self.left_out.total()} images (see {LEFT_OUT})"
            for reason, images in self.left_out.most_common():
                yield f"  {images:>6}  {reason}: {_EXPLANATIONS[reason]}"
                if reason is Reason.OTHER_TAXONOMY:
                    causes = self._other_meanings.most_common(_MAX_CAUSES)
                    yield from (f"{'':10}{count} images: {cause}" for cause, count in causes)
                    yield f"{'':10}{_OTHER_TAXONOMY_ADVICE}"
        if self.not_shared:
            yield f"Not shared for training: {self.not_shared} records"
        if self.not_arrived:
            yield f"Left out, because {still_to_come(self.not_arrived)}"
        yield ERASURE


def _cautions(entries: Sequence[Entry]) -> Iterator[str]:
    """Warns of images that would mislead a training or its evaluation."""
    views = [view for it in entries for view in it.views]
    if deep_count := sum(it.is_deep and not it.copy for it in views):
        yield (
            f"{deep_count} images have more than 8 bits, which most loaders, also YOLO's, read too dark or"
            " clipped; --convert writes 8-bit copies. precinto.training needs none"
        )
    if unlocated_count := sum(it.is_unlocated for it in views):
        yield (
            f"{unlocated_count} images have a label on the whole image,"
            " which teaches a detector no position"
        )
    max_group_size = max(
        Counter(it.consignment for it in entries if it.consignment for _ in it.views).values(), default=0
    )
    if max_group_size > 1 and 2 * max_group_size > len(views):
        yield f"{max_group_size} of {len(views)} images are in one split, because they share consignments"
