"""The result of filing a collection, as text and as JSON."""

from __future__ import annotations

import json
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import IO, Any

from precinto.library.intake.collection import Collection, Result

_EXPLANATIONS = {
    Result.NEW: "valid, and not filed yet",
    Result.FILED: "filed now",
    Result.CORRECTED: "filed as a new version",
    Result.PROPOSED: "awaiting approval",
    Result.PRESENT: "already on record",
    Result.WITHDRAWN: "withdrawn, and not filed again",
    Result.EXPIRED: "expired, and not filed again",
    Result.COPY: "the same file as another image",
    Result.SKIPPED: "without annotations",
    Result.DIFFERS: "on record with other labels or facts, and not changed",
    Result.INVALID: "not usable",
    Result.FAILED: "not filed; run the command again",
}


@dataclass(slots=True)
class Summary:
    """The outcome for each file of one run."""

    collection: Collection
    dry_run: bool
    is_refused: bool = False
    """Whether invalid files stopped the run before any change."""
    unknown_labels: list[str] = field(default_factory=list)

    def problems(self) -> list[str]:
        """Returns a line for each problem, with the first of the files that have it."""
        names: dict[str, list[str]] = defaultdict(list)
        for item in self.collection.having(Result.INVALID, Result.DIFFERS, Result.FAILED):
            for detail in item.details:
                names[detail].append(item.name)
        suffixes = {it: f" and {len(files) - 1} more" if files[1:] else "" for it, files in names.items()}
        return [*self.unknown_labels, *(f"{files[0]}{suffixes[it]}: {it}" for it, files in names.items())]

    def failure(self) -> str | None:
        """Returns the reason why the run failed (exit status 1), or `None` if it succeeded."""
        counts = self._counts()
        if self.is_refused:
            return (
                "Nothing was filed. Correct these problems, or file the other images with --skip-invalid."
            )
        if unfinished_count := counts[Result.DIFFERS] + counts[Result.FAILED]:
            return f"{unfinished_count} images are not on record as this input states them."
        if counts[Result.INVALID] + counts[Result.SKIPPED] + counts[Result.COPY] == counts.total():
            return "No image is left to file."
        return None

    def to_json(self) -> dict[str, Any]:
        """Returns the output of `--json`."""
        counts = self._counts()
        return {
            "directory": str(self.collection.root),
            "dry_run": self.dry_run,
            "outcomes": {it: counts[it] for it in Result if counts[it]},
            "would_correct": self._correction_count(),
            "labels": dict(self._labels()),
        }

    def lines(self) -> Iterator[str]:
        """Returns the output for people."""
        counts = self._counts()
        yield f"{self.collection.root}{' (dry run)' if self.dry_run else ''}:"
        if corrections := self._correction_count():
            counts[Result.NEW] -= corrections
            yield f"  {corrections:>6}  would be corrected: on record, and would get a new version"
        yield from (f"  {counts[it]:>6}  {it}: {_EXPLANATIONS[it]}" for it in Result if counts[it])
        if labels := self._labels():
            yield "Images by label: " + ", ".join(f"{label} {n}" for label, n in labels.most_common())

    def write_report(self, file: IO[str]) -> None:
        """Writes a JSON line for each file."""
        for item in self.collection.items:
            line: dict[str, object] = {
                "file": item.name,
                "outcome": item.result,
                "reference": item.reference,
            }
            line |= {"sha256": item.file.get("sha256"), "detail": "; ".join(item.details)}
            line |= {"would_correct": item.would_be_corrected}
            file.write(json.dumps({name: value for name, value in line.items() if value}) + "\n")

    def _counts(self) -> Counter[Result]:
        return Counter(it.result for it in self.collection.items)

    def _correction_count(self) -> int:
        return sum(it.would_be_corrected for it in self.collection.items)

    def _labels(self) -> Counter[str]:
        items = (it for it in self.collection.items if it.result not in (Result.INVALID, Result.COPY))
        return Counter(
            label for item in items for label in sorted({it.label for it in item.annotations or ()})
        )
