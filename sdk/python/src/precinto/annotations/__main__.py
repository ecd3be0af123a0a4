"""Converts annotations of images.

The exit status is 0 on success, 1 if a file is invalid (its problems are listed), and 2 for a usage error.
"""

from __future__ import annotations

import logging
import sys
from argparse import Namespace
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Any

from precinto._terminal import run_command
from precinto.annotations import (
    Adjudicator,
    AnnotationError,
    AnnotationSet,
    Image,
    adjudicate,
    annotate,
    compare,
    find_classes,
    from_coco,
    from_json,
    from_voc,
    from_yolo,
    labels_of,
    measure_images,
    read_classes,
    read_digests,
    read_taxonomy,
    standing,
    to_coco,
    to_json,
    to_voc,
    to_yolo,
    with_labels_of,
)
from precinto.annotations.files import measure_image
from precinto.annotations.names import NameIndex
from precinto.annotations.options import parse
from precinto.annotations.reading import LOG, read_file
from precinto.annotations.report import omitted, report
from precinto.annotations.yolo import CLASSES

MAX_SHOWN = 50
"""Maximum number of problems that are printed. Further problems are usually of the same kinds."""


def main(arguments: list[str]) -> int:
    """Runs the command."""
    args = parse(arguments)
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(logging.Formatter("warning: %(message)s"))
    LOG.addHandler(handler)
    if args.deprecation:
        print(f"warning: {args.deprecation}", file=sys.stderr)
    try:
        print(_COMMANDS[args.command](args))
    except AnnotationError as error:
        print(*error.problems[:MAX_SHOWN], sep="\n", file=sys.stderr)
        if len(error.problems) > MAX_SHOWN:
            print(f"... and {len(error.problems) - MAX_SHOWN} more", file=sys.stderr)
        if hint := _hint(args, error):
            print(f"hint: {hint}", file=sys.stderr)
        return 1
    except OSError as error:
        print(f"{error.filename}: {error.strerror}", file=sys.stderr)
        return 1
    finally:
        LOG.removeHandler(handler)
    return 0


def _hint(args: Namespace, error: AnnotationError) -> str:
    """Returns the options that let an import continue after these problems."""
    if not args.command.startswith("from-"):
        return ""
    # Each row has: whether to omit the hint, the error texts that call for the hint, and the hint.
    remedies = (
        (args.clip, (" is outside ",), "--clip cuts shapes at the image's edges"),
        (args.images, (".width: ", ".height: "), "--images measures the images"),
        (not hasattr(args, "columns"), ("the confidence ",), "--columns specifies what the columns mean"),
        (
            args.skip_invalid,
            ("annotations[", ": object ", ".txt, line "),
            "--skip-invalid omits invalid items",
        ),
    )
    return "; ".join(
        hint
        for is_unneeded, error_fragments, hint in remedies
        if not is_unneeded and any(fragment in str(error) for fragment in error_fragments)
    )


# --- Conversion ---------------------------------------------------------------------------------------


def _from_coco(args: Namespace) -> str:
    options = _import_options(args)
    return _finish_import(
        args, read_file(args.source, lambda text: from_coco(text, boxes=args.boxes, **options))
    )


def _from_voc(args: Namespace) -> str:
    files = {it.name: it.read_bytes() for it in _files_with_suffix(args.source, ".xml")}
    return _finish_import(
        args, from_voc(files, edges=args.edges, xml_names=args.xml_names, **_import_options(args))
    )


def _from_yolo(args: Namespace) -> str:
    paths = _files_with_suffix(args.source, ".txt")
    classes = read_classes(args.classes) if args.classes else find_classes(args.source)
    files = {
        it.name: read_file(it, str)
        for it in paths
        if it.name != CLASSES and not (args.classes and it.samefile(args.classes))
    }
    columns = args.columns
    if classes.keypoints and not columns:
        LOG.warning("the data set has keypoints; only the boxes were imported")
        columns = "box"
    return _finish_import(
        args, from_yolo(files, classes=classes.names, columns=columns, **_import_options(args))
    )


def _import_options(args: Namespace) -> dict[str, Any]:
    images: tuple[Image, ...] = ()
    if args.images and args.images.is_file():
        images = read_file(args.images, from_json).images
    elif args.images:
        images = measure_images(args.images, skip_invalid=args.skip_invalid)
    return {"images": images, "tool": args.tool, "clip": args.clip, "skip_invalid": args.skip_invalid}


def _finish_import(args: Namespace, annotation_set: AnnotationSet) -> str:
    if args.skip_invalid and not annotation_set.images:
        raise AnnotationError([f"{args.source}: no valid image is left"])
    if args.boxes:
        annotation_set = annotation_set.boxes()
    if args.taxonomy:
        annotation_set = with_labels_of(read_file(args.taxonomy, read_taxonomy), annotation_set)
    annotations_with_author = (
        replace(it, author=args.author or it.author) for it in annotation_set.annotations
    )
    annotation_set = replace(annotation_set, annotations=tuple(annotations_with_author))
    args.target.write_text(to_json(annotation_set), encoding="utf-8")
    return _summary(annotation_set, args.target)


def _to_coco(args: Namespace) -> str:
    annotation_set, labels = _prepare_export(args)
    args.target.write_text(to_coco(annotation_set, labels=labels), encoding="utf-8")
    _warn_of_class_numbers(labels)
    return _summary(annotation_set, args.target)


def _to_voc(args: Namespace) -> str:
    annotation_set, _ = _prepare_export(args)
    return _write_folder(args.target, to_voc(annotation_set, edges=args.edges), annotation_set)


def _to_yolo(args: Namespace) -> str:
    annotation_set, labels = _prepare_export(args)
    summary = _write_folder(args.target, to_yolo(annotation_set, labels=labels), annotation_set)
    _warn_of_class_numbers(labels)
    return summary


def _warn_of_class_numbers(labels: list[str] | None) -> None:
    if labels is None:
        LOG.warning("the class numbers apply to this export only; --taxonomy makes them the same in all")


def _prepare_export(args: Namespace) -> tuple[AnnotationSet, list[str] | None]:
    """Returns the annotations to export, and the taxonomy's labels if one is specified."""
    # `from_json` reads all annotations. `standing` reads only those that are suitable for training.
    annotation_set = read_file(args.source, from_json if args.rejected else standing)
    if args.boxes:
        annotation_set = annotation_set.boxes()
    if args.images:
        annotation_set = replace(
            annotation_set, images=_with_orientations(annotation_set.images, args.images)
        )
    if not args.taxonomy:
        return annotation_set, None
    taxonomy = read_file(args.taxonomy, read_taxonomy)
    return with_labels_of(taxonomy, annotation_set), labels_of(taxonomy)


def _with_orientations(images: tuple[Image, ...], folder: Path) -> tuple[Image, ...]:
    """Returns the images with the orientations of their files, found by name or by digest."""
    digests = read_digests(folder)
    names = list(digests)
    by_digest = {digest: name for name, digest in digests.items()}
    index = NameIndex(names)
    oriented_images = []
    for image in images:
        position = index.find(image.name)
        name = by_digest.get(Path(image.name).stem) if position is None else names[position]
        measured_image = measure_image(folder / name) if name else None
        if measured_image and (measured_image.width, measured_image.height) == (image.width, image.height):
            oriented_images.append(replace(image, orientation=measured_image.orientation))
        else:
            LOG.warning(
                "%s: %s has no such image of this size; its orientation is unchecked", image.name, folder
            )
            oriented_images.append(image)
    return tuple(oriented_images)


def _summary(annotation_set: AnnotationSet, target: Path) -> str:
    labels = Counter(it.label for it in annotation_set.annotations)
    counts = ", ".join(f"{label} {count}" for label, count in labels.most_common())
    return (
        f"{target}: images {len(annotation_set.images)},"
        f" annotations {len(annotation_set.annotations)} ({counts or 'none'})"
    )


# --- Files --------------------------------------------------------------------------------------------


def _files_with_suffix(folder: Path, suffix: str) -> list[Path]:
    """Returns the files with this suffix, ignoring case. Skips the `._` files that macOS adds."""
    paths = [path for path in sorted(folder.iterdir()) if not path.name.startswith("._")]
    for path in paths:
        if path.is_dir() and any(path.glob(f"*{suffix}")):
            LOG.warning("passed over %s: subdirectories are not read", path)
    files = [path for path in paths if path.suffix.lower() == suffix and not path.is_dir()]
    if not files:
        raise AnnotationError([f"{folder}: no {suffix} files found"])
    return files


def _write_folder(folder: Path, files: Mapping[str, str], annotation_set: AnnotationSet) -> str:
    folder.mkdir(parents=True, exist_ok=True)
    # Require an empty directory: a reader would mix leftovers of another export with the new files.
    if any(folder.iterdir()):
        raise AnnotationError([f"{folder}: is not empty"])
    for name, text in files.items():
        # Refuse to overwrite, because some file systems treat `a.txt` and `A.txt` as one file.
        with (folder / name).open("x", encoding="utf-8") as file:
            file.write(text)
    return _summary(annotation_set, folder)


# --- Annotators ---------------------------------------------------------------------------------------


def _annotate(args: Namespace) -> str:
    sets = [part for it in args.annotations for part in read_file(it, from_json).by_author()]
    digests = read_digests(args.images) if args.images else {}
    record = read_file(args.record, lambda text: annotate(text, sets, digests, partial=args.partial))
    _warn_of_orientations(sets, args.images, list(digests))
    args.record.write_text(record, encoding="utf-8")
    return _summary(from_json(record), args.record)


def _warn_of_orientations(sets: list[AnnotationSet], folder: Path, names: list[str]) -> None:
    """Warns of each image whose file has an EXIF rotation or mirroring that its annotation set lacks.

    This happens if the annotations were imported without `--images`.
    """
    index = NameIndex(names)
    for name in sorted(
        {it.name for annotation_set in sets for it in annotation_set.images if it.orientation == 1}
    ):
        position = index.find(name)
        measured_image = None if position is None else measure_image(folder / names[position])
        if measured_image and measured_image.orientation != 1:
            LOG.warning(
                "%s: has EXIF orientation %d; if the tool applied it, import the annotations with --images",
                name,
                measured_image.orientation,
            )


def _adjudicate(args: Namespace) -> str:
    decision_time = datetime.now().astimezone()
    adjudicator = Adjudicator(pseudonym=args.by, role=args.role, decided=decision_time, reason=args.reason)
    # `holds` lists the annotations to accept, and `nothing` those that mark a position with no object.
    record = read_file(args.record, lambda text: adjudicate(text, adjudicator, args.holds, args.nothing))
    args.record.write_text(record, encoding="utf-8")
    return _summary(from_json(record), args.record)


def _compare(args: Namespace) -> str:
    sets = {}
    for path in args.annotations:
        author_sets = read_file(path, from_json).by_author()
        for author_set in author_sets:
            # Name each annotator after the file. If a file has several authors, use the author's pseudonym.
            name = str(path) if len(author_sets) == 1 else str(author_set.annotations[0].author)
            sets[f"{name} in {path}" if name in sets and len(author_sets) > 1 else name] = author_set
    if len(sets) == 1:
        raise AnnotationError(
            [f"{args.annotations[0]}: only one annotator found; specify another annotator's file too"]
        )
    comparison = compare(list(sets.values()), args.overlap)
    for image, names in omitted(comparison, sets).items():
        LOG.warning(
            "omitted %s (%d x %d): only in %s", image.name, image.width, image.height, ", ".join(names)
        )
    if not comparison.images:
        raise AnnotationError(["no image is common to all annotators: sizes and file names must match"])
    if args.consensus:
        args.consensus.write_text(to_json(comparison.consensus(), consensus=True), encoding="utf-8")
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
    run_command(main)
