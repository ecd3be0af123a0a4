"""Converts annotations of images, and compares those of several annotators.

Exit status 0 if it is done, 1 if a file cannot be used, with all that is wrong with it, 2 for a wrong
question.
"""

from __future__ import annotations

import sys
from argparse import Namespace
from collections import Counter
from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import TypeVar

from precinto.annotations import (
    Adjudicator,
    AnnotationError,
    AnnotationSet,
    adjudicate,
    annotate,
    compare,
    from_coco,
    from_json,
    from_voc,
    from_yolo,
    measure_images,
    read_digests,
    read_taxonomy,
    standing,
    to_coco,
    to_json,
    to_voc,
    to_yolo,
    with_labels_of,
)
from precinto.annotations.options import parse
from precinto.annotations.report import report

MAX_SHOWN = 50
"""Problems of a file that are shown: more are of the same kinds."""

T = TypeVar("T")


def main(arguments: list[str]) -> int:
    """Runs the command."""
    asked = parse(arguments)
    try:
        print(_COMMANDS[asked.command](asked))
    except AnnotationError as error:
        print(*error.problems[:MAX_SHOWN], sep="\n", file=sys.stderr)
        if len(error.problems) > MAX_SHOWN:
            print(f"... and {len(error.problems) - MAX_SHOWN} more", file=sys.stderr)
        return 1
    except OSError as error:
        print(f"{error.filename}: {error.strerror}", file=sys.stderr)
        return 1
    return 0


# --- Conversion ---------------------------------------------------------------------------------------


def _from_coco(asked: Namespace) -> str:
    return _imported(asked, _read(asked.source, lambda text: from_coco(text, boxes=asked.boxes)))


def _from_voc(asked: Namespace) -> str:
    return _imported(
        asked, _read_folder(asked.source, ".xml", lambda files: from_voc(files, edges=asked.edges))
    )


def _from_yolo(asked: Namespace) -> str:
    listed = asked.images.is_file()
    images = _read(asked.images, from_json).images if listed else measure_images(asked.images)
    return _imported(asked, _read_folder(asked.source, ".txt", lambda files: from_yolo(files, images)))


def _imported(asked: Namespace, found: AnnotationSet) -> str:
    if asked.boxes:
        found = found.boxes()
    if asked.taxonomy:
        found = with_labels_of(_read(asked.taxonomy, read_taxonomy), found)
    told = (
        replace(it, author=asked.author or it.author, tool=asked.tool or it.tool)
        for it in found.annotations
    )
    found = replace(found, annotations=tuple(told))
    asked.target.write_text(to_json(found), encoding="utf-8")
    return _written(found, asked.target)


def _to_coco(asked: Namespace) -> str:
    found = _exported(asked)
    asked.target.write_text(to_coco(found), encoding="utf-8")
    return _written(found, asked.target)


def _to_voc(asked: Namespace) -> str:
    found = _exported(asked)
    return _write_folder(asked.target, to_voc(found, edges=asked.edges), found)


def _to_yolo(asked: Namespace) -> str:
    found = _exported(asked)
    return _write_folder(asked.target, to_yolo(found), found)


def _exported(asked: Namespace) -> AnnotationSet:
    found = _read(asked.source, from_json if asked.rejected else standing)
    return found.boxes() if asked.boxes else found


def _written(found: AnnotationSet, target: Path) -> str:
    labels = Counter(it.label for it in found.annotations)
    counts = ", ".join(f"{label} {times}" for label, times in labels.most_common())
    return (
        f"{target}: images {len(found.images)}, annotations {len(found.annotations)} ({counts or 'none'})"
    )


# --- Files --------------------------------------------------------------------------------------------


def _read(path: Path, read: Callable[[str], T]) -> T:
    """What `read` makes of a file's text; what is wrong with it has the file's name before it."""
    try:
        # With the mark that some editors put before a text.
        return read(path.read_text(encoding="utf-8-sig"))
    except UnicodeDecodeError:
        raise AnnotationError([f"{path}: is not valid UTF-8 text"]) from None
    except AnnotationError as error:
        raise AnnotationError([f"{path}: {it}" for it in error.problems]) from None


def _read_folder(
    folder: Path, ending: str, read: Callable[[Mapping[str, str]], AnnotationSet]
) -> AnnotationSet:
    files = {it.name: _read(it, str) for it in folder.iterdir() if it.suffix == ending}
    if not files:
        raise AnnotationError([f"{folder}: no {ending} files found"])
    return read(files)


def _write_folder(folder: Path, files: Mapping[str, str], found: AnnotationSet) -> str:
    folder.mkdir(parents=True, exist_ok=True)
    # Files that are left from another export would be read with these.
    if any(folder.iterdir()):
        raise AnnotationError([f"{folder}: is not empty"])
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")
    return _written(found, folder)


# --- Annotators ---------------------------------------------------------------------------------------


def _annotate(asked: Namespace) -> str:
    sets = [part for it in asked.annotations for part in _read(it, from_json).by_author()]
    digests = read_digests(asked.images) if asked.images else {}
    record = _read(asked.record, lambda text: annotate(text, sets, digests))
    asked.record.write_text(record, encoding="utf-8")
    return _written(from_json(record), asked.record)


def _adjudicate(asked: Namespace) -> str:
    decided = datetime.now().astimezone()
    by = Adjudicator(pseudonym=asked.by, role=asked.role, decided=decided, reason=asked.reason)
    record = _read(asked.record, lambda text: adjudicate(text, by, asked.holds, asked.nothing))
    asked.record.write_text(record, encoding="utf-8")
    return _written(from_json(record), asked.record)


def _compare(asked: Namespace) -> str:
    sets = {}
    for path in asked.annotations:
        parts = _read(path, from_json).by_author()
        for it in parts:
            sets[str(path) if len(parts) == 1 else str(it.annotations[0].author)] = it
    if len(sets) == 1:
        raise AnnotationError(
            [f"{asked.annotations[0]}: only one annotator found; specify another annotator's file too"]
        )
    comparison = compare(list(sets.values()), asked.overlap)
    if asked.consensus:
        asked.consensus.write_text(to_json(comparison.consensus()), encoding="utf-8")
    return report(comparison, sets)


_COMMANDS = {
    "from-coco": _from_coco,
    "from-voc": _from_voc,
    "from-yolo": _from_yolo,
    "to-coco": _to_coco,
    "to-voc": _to_voc,
    "to-yolo": _to_yolo,
    "compare": _compare,
    "annotate": _annotate,
    "adjudicate": _adjudicate,
}

if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
