"""Turns the items of a collection into reference-data documents.

The parameter `asked` holds the parsed command-line arguments.
"""

from __future__ import annotations

from argparse import Namespace
from collections import ChainMap, Counter, defaultdict
from collections.abc import Mapping
from dataclasses import replace
from datetime import UTC, datetime
from difflib import get_close_matches

from precinto.annotations import Annotation, Review
from precinto.annotations._proposals import attach, split
from precinto.annotations.reading import LOG
from precinto.annotations.records import annotation_json
from precinto.annotations.taxonomy import label_form
from precinto.library.intake._additions import file_name, with_answers
from precinto.library.intake._moving import taxonomy_of
from precinto.library.intake.collection import Collection, Item, Result
from precinto.library.intake.merging import Document, with_import_ids
from precinto.library.labels import LabelTable
from precinto.library.plan import BuildError


def derived_reference(item: Item) -> str:
    """Returns a reference that depends only on the file's content, not on its name or the user."""
    return f"scan-{item.file['sha256'][:24]}"


def settle_empty(collection: Collection, asked: Namespace) -> None:
    """Decides whether each image without objects is filed as clean or unexamined, skipped, or refused.

    A clean image is one that the user declares to show no irregularity. The options `--clean-label` and
    `--without-annotations` control the decision.
    """
    args = asked  # The parameter keeps its name for compatibility.
    clean_labels = {label_form(it) for it in args.clean_label}
    has_label_source = args.coco or args.yolo or args.label_directories
    has_label_source = has_label_source or any(it.annotations is not None for it in collection.items)
    for item in collection.having(Result.NEW):
        clean_flags = {label_form(it.label) in clean_labels for it in item.annotations or ()}
        if clean_flags == {True}:
            item.annotations = []
            item.is_clean = True
        elif True in clean_flags:
            item.refuse("has a label of --clean-label beside other labels")
        elif item.annotations or args.without_annotations == "unknown":
            continue
        elif args.without_annotations == "skip":
            item.end(Result.SKIPPED)
        elif item.annotations is None and has_label_source:
            item.refuse("is not covered by the labels; see --without-annotations unknown or skip")
        elif args.without_annotations == "clean":
            item.is_clean = True
        else:
            item.refuse("has no annotations; state what that means with --without-annotations")
    unchecked_items = [it for it in collection.items if it.is_clean and args.tool and not args.reviewed]
    for item in unchecked_items:
        item.is_clean = False
    if unchecked_items:
        LOG.warning(
            "images that count as not examined, because only a program saw nothing: %d",
            len(unchecked_items),
        )


def translate_labels(
    collection: Collection,
    table: LabelTable,
    asked: Namespace,
    *,
    recorded: Mapping[str, set[str]] | None = None,
) -> list[str]:
    """Replaces the labels by the table's codes. Returns a message for each label that has no code.

    `recorded` maps a file's digest to the codes in its stored scan. These codes stay valid for that file,
    even if a newer version of the table lacks them.
    """
    args = asked  # The parameter keeps its name for compatibility.
    recorded = recorded or {}
    option_codes = [("--rename", it) for _, it in args.rename] + [
        ("--irregularity", it) for it, _ in args.irregularity
    ]
    option_codes += [("--redefine", it) for it in getattr(args, "redefine", ())]
    for option, code in option_codes:
        if code not in table.classes and not any(code in it for it in recorded.values()):
            raise BuildError(f"{option}: {code} is not a label of {table}")
    renames = {label_form(old_label): it for old_label, it in args.rename}
    codes = {label_form(it): it for it in table.classes} | renames
    unknown_label_counts: Counter[str] = Counter()
    for item in collection.having(Result.NEW):
        annotations = item.annotations or []
        stored_codes = {label_form(it): it for it in recorded.get(item.file["sha256"], ())}
        valid_codes = ChainMap(renames, stored_codes, codes)
        if unknown_labels := sorted(
            {it.label for it in annotations if label_form(it.label) not in valid_codes}
        ):
            unknown_label_counts.update(unknown_labels)
            item.refuse(f"{table} has no label {', '.join(unknown_labels)}")
        else:
            item.annotations = [replace(it, label=valid_codes[label_form(it.label)]) for it in annotations]
    lines = []
    for label, image_count in unknown_label_counts.most_common():
        close_matches = get_close_matches(label_form(label), codes, n=1, cutoff=0.5)
        remedy = f"--rename '{label}={codes[close_matches[0]] if close_matches else 'CODE'}'"
        lines.append(
            f"label {label} ({image_count} images) is not in {table}; use {remedy}, or --clean-label"
        )
    return lines


def write_documents(
    collection: Collection, table: LabelTable | None, asked: Namespace, person: str
) -> None:
    """Builds each new item's `document` in memory, and marks the items that repeat a file or reference."""
    args = asked  # The parameter keeps its name for compatibility.
    entry_time = f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
    for item in collection.having(Result.NEW):
        item.reference = item.reference or derived_reference(item)
        if not (capture_time := item.captured or args.captured):
            item.refuse("has no time of capture; use --captured, or the column captured of --list")
            continue
        item.document = {
            "reference": item.reference,
            "nature": args.nature,
            "captured": capture_time,
            "entered": entry_time,
            "images": [item.file],
            "device": {"maker": args.maker, "model": args.model},
            "goods": _goods(item, [], args.irregularity),
            "anonymization": {
                "images": args.personal_data_in_images,
                "metadata": args.personal_data_in_metadata,
                "by": person,
            },
            "licence": {
                "use": args.licence,
                **({"text": args.licence_text} if args.licence_text else {}),
            },
            "author": person,
        }
        if not getattr(args, "no_file_names", False):
            item.document["file_name"] = file_name(item.name)
        if item.is_clean and args.reviewed:
            item.document["answers"] = [{"author": person, "review": Review.ACCEPTED.value}]
        if item.identifiers:
            pairs = sorted((scheme, it) for scheme, values in item.identifiers.items() for it in values)
            item.document["identifiers"] = [{"scheme": scheme, "value": it} for scheme, it in pairs]
        item.document |= item.conveyances
        if table and item.annotations:
            item.document["taxonomy"] = taxonomy_of(table)
            item.document["annotations"] = _annotations(item.annotations, person, reviewed=args.reviewed)
            answered, proposals = split(item.document)
            answered["goods"] = _goods(item, answered.get("annotations", []), args.irregularity)
            if "annotations" in answered:
                answered = with_import_ids(with_answers(answered))
            item.document = attach(answered, proposals)
    _mark_duplicates(collection)


def _goods(item: Item, annotations: list[Document], irregularities: list[tuple[str, str]]) -> Document:
    labels = {it["label"] for it in annotations if it["review"] != Review.REJECTED}
    kinds = sorted({kind for label, kind in irregularities if label in labels})
    return {"irregularities": kinds} if kinds or item.is_clean else {}


def _annotations(annotations: list[Annotation], person: str, *, reviewed: bool) -> list[Document]:
    entries = []
    for annotation in annotations:
        review = Review.ACCEPTED if reviewed and annotation.review is Review.PROPOSED else annotation.review
        entries.append(
            annotation_json(replace(annotation, author=annotation.author or person, review=review))
        )
    return entries


def _without_file_name(item: Item) -> Document:
    return {name: it for name, it in item.document.items() if name != "file_name"}


def _mark_duplicates(collection: Collection) -> None:
    by_digest: dict[str, list[Item]] = defaultdict(list)
    for item in collection.having(Result.NEW):
        by_digest[item.file["sha256"]].append(item)
    by_reference: dict[str | None, list[Item]] = defaultdict(list)
    for first, *copies in by_digest.values():
        if conflict := next(
            (it for it in copies if _without_file_name(it) != _without_file_name(first)), None
        ):
            for it in (first, *copies):
                it.refuse(
                    f"{first.name} and {conflict.name} are the same file, with different labels or facts"
                )
            continue
        by_reference[first.reference].append(first)
        for it in copies:
            it.end(Result.COPY, f"is the same file as {first.name}")
    for reference, items in by_reference.items():
        for it in items if len(items) > 1 else ():
            it.refuse(f"{len(items)} images have the reference {reference}")
