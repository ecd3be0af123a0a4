"""Reads the manifest of a training set, which is the same for COCO and YOLO sets."""

from __future__ import annotations

import hashlib
import json
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import Any, TypeVar

from precinto.training import TrainingError

FORMAT = "precinto/training-set/1"
NATURES = ("real", "staged", "synthetic")
MAX_IMAGES = 50_000
"""Maximum number of images in a set, because all feature vectors are held in memory."""
REBUILD = "run `python -m precinto.library build` to complete or repair the set"

T = TypeVar("T")


@dataclass(frozen=True, slots=True, kw_only=True)
class Scan:
    """One version of a reference-data record."""

    member: str
    id: str
    version: int
    commitment: str
    agreement: str | None
    nature: str
    """The way in which the images were produced: one of `NATURES`."""
    is_validation: bool
    consignment: str | None = None
    """The consignment's name, which is equal for all scans of one cargo."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Case:
    """One image of a scan."""

    scan: Scan
    path: Path
    sha256: str
    labels: frozenset[str]
    bit_depth: int = 0
    """The bit depth in the record; 0 if the set does not state it."""
    is_converted: bool = False
    """Whether the file is a copy that `library build --convert` wrote, and not the record's file."""

    def check_digest(self) -> None:
        """Raises an error if the file is missing or differs from the record's."""
        if not self.path.is_file():
            raise TrainingError(f"{self.path}: the file is missing; {REBUILD}")
        with self.path.open("rb") as file:
            if hashlib.file_digest(file, "sha256").hexdigest() != self.sha256:
                raise TrainingError(f"{self.path}: the file does not match its SHA-256 digest; {REBUILD}")


@dataclass(frozen=True, slots=True, kw_only=True)
class TrainingSet:
    """The header of a manifest, and the images that the manifest lists."""

    member: str
    taxonomy: dict[str, str]
    classes: list[str]
    unreviewed: bool
    """Whether the set includes annotations that no second person reviewed."""
    research: bool
    """Whether the set includes images that are licensed only for research."""
    cases: list[Case]
    table_sha256: str = ""
    """SHA-256 of the label table's file; empty if the set does not state it."""
    meanings: dict[str, str | None] | None = None
    """The description of each class that has one. `None` if a release before 0.6 built the set; those
    releases compared only the names of label tables.
    """


def read_set(root: Path) -> TrainingSet:
    """Reads and validates `manifest.jsonl`."""
    path = root / "manifest.jsonl"
    if not path.is_file():
        raise TrainingError(f"{root}: is not a complete training set, manifest.jsonl is missing; {REBUILD}")
    training_set: TrainingSet | None = None
    seen_names: set[str] = set()
    with path.open("rb") as file:
        for number, line in enumerate(file, 1):
            try:
                if training_set is None:
                    training_set = _read_header(json.loads(line))
                elif line.strip():
                    training_set.cases.extend(
                        _read_cases(json.loads(line), root, training_set.classes, seen_names)
                    )
            except (ValueError, RecursionError) as error:
                cause = f"is not JSON: {error.msg}" if isinstance(error, json.JSONDecodeError) else error
                raise TrainingError(f"{path}, line {number}: {cause}") from None
            if len(training_set.cases) > MAX_IMAGES:
                raise TrainingError(f"{path}: lists more than {MAX_IMAGES:,} images, which is the limit")
    if training_set is None or not training_set.cases:
        raise TrainingError(f"{path}: lists no images")
    return training_set


def _read_header(line: Any) -> TrainingSet:
    _choice(line, "format", (FORMAT,))
    taxonomy = _field(line, "taxonomy", dict)
    return TrainingSet(
        member=_field(line, "member", str),
        taxonomy={it: _field(taxonomy, it, str) for it in ("table", "version")},
        classes=list(dict.fromkeys(_names(line, "classes"))),
        unreviewed=_field(line, "unreviewed", bool),
        research=_field(line, "research", bool),
        cases=[],
        table_sha256=_field(taxonomy, "sha256", str) if "sha256" in taxonomy else "",
        meanings=_meanings(line) if "meanings" in line else None,
    )


def _meanings(line: Any) -> dict[str, str | None]:
    meanings = _field(line, "meanings", dict)
    if not all(isinstance(it, str | None) for it in meanings.values()):
        raise ValueError("`meanings` has a description that is not text")
    return meanings


def _read_cases(line: Any, root: Path, classes: list[str], seen_names: set[str]) -> list[Case]:
    scan = Scan(
        member=_field(line, "member", str),
        id=_field(line, "id", str),
        version=_field(line, "version", int),
        commitment=_field(line, "commitment", str),
        agreement=_field(line, "agreement", str) if "agreement" in line else None,
        nature=_choice(line, "nature", NATURES),
        is_validation=_choice(line, "split", ("train", "val")) == "val",
        consignment=_field(line, "consignment", str) if "consignment" in line else None,
    )
    cases = []
    for image in _field(line, "images", list):
        file = PurePosixPath(_field(image, "file", str))
        labels = frozenset(_names(image, "labels"))
        if file.is_absolute() or ".." in file.parts:
            raise ValueError(f"{file} is outside the set")
        if unknown_labels := labels.difference(classes):
            raise ValueError(f"the label {min(unknown_labels)} is not among the classes")
        sha256 = _field(image, "sha256", str)
        depth = _field(image, "bit_depth", int) if "bit_depth" in image else 0
        cases.append(
            Case(
                scan=scan,
                path=root / file,
                sha256=sha256,
                labels=labels,
                bit_depth=depth,
                is_converted="original" in image,
            )
        )
    # Refuse repeated scans and images, which could put the same cargo into both splits.
    for name in (f"scan {scan.id} of {scan.member}", *(f"image {it.sha256}" for it in cases)):
        if name in seen_names:
            raise ValueError(f"{name} is listed twice")
        seen_names.add(name)
    return cases


def _field(document: Any, name: str, kind: type[T]) -> T:
    value = document.get(name) if isinstance(document, dict) else None
    if not isinstance(value, kind):
        raise ValueError(f"`{name}` is missing or has the wrong type")
    return value


def _choice(document: Any, name: str, choices: tuple[str, ...]) -> str:
    if (value := _field(document, name, str)) not in choices:
        raise ValueError(f"`{name}` is {value!r}; expected {' or '.join(choices)}")
    return value


def _names(document: Any, name: str) -> list[str]:
    values = _field(document, name, list)
    if not all(isinstance(it, str) for it in values):
        raise ValueError(f"`{name}` is not a list of labels")
    return values
