"""Merges the input into a stored scan, without losing the work that was done at the node.

Throughout this module, `old` is the stored scan, and `stated` is the scan as the input files describe it.
`asked` holds the command-line arguments. A scan is *clean* if it states that the goods have no
irregularity. A scan's field `answers` lists the people who examined the scan. Its field `agreement`
concerns the agreement between annotators, not a data-sharing agreement.
"""

from __future__ import annotations

import hashlib
import json
from argparse import Namespace
from typing import Any

from precinto._conveyances import CONVEYANCE_COLUMNS
from precinto.annotations import Review
from precinto.library.intake._additions import answers_of, with_answers
from precinto.library.intake._conveyances import merged_list

Document = dict[str, Any]

_VOLATILE_FIELDS = ("entered", "author", "by", "id")
"""Fields that can differ between two runs on the same input."""
_LABEL_FIELDS = ("taxonomy", "annotations", "answers")


def with_import_ids(document: Document) -> Document:
    """Returns a scan whose annotation ids contain a digest of its labels, reviews and irregularities.

    A later run uses the ids to detect edits by any client, and to recognize the labels that it imported.
    """
    if not (annotations := document.get("annotations")):
        return document
    state_digest = _digest([_without_volatile_fields(annotations), document["goods"].get("irregularities")])
    numbered_annotations = [
        {**it, "id": f"{_id_prefix(annotations)}{state_digest}:{n}"} for n, it in enumerate(annotations, 1)
    ]
    return {**document, "annotations": numbered_annotations}


def is_edited(scan: Document) -> bool:
    """Whether a scan has labels, answers, reviews or irregularities that this command did not write."""
    answers = scan.get("answers")
    if "adjudication" in scan:
        return True
    if "annotations" not in scan:
        # A single accepted answer is no edit: this command writes one for a clean image with `--reviewed`.
        answers_edited = answers is not None and [it.get("review") for it in answers] != [Review.ACCEPTED]
        return answers_edited or "taxonomy" in scan or bool(scan["goods"].get("irregularities"))
    if answers not in (None, answers_of(scan["annotations"])):
        return True
    return "agreement" in scan or "consensus" in scan or with_import_ids(scan) != scan


def states_other_labels(old: Document, stated: Document) -> bool:
    """Whether the input's labels, or its claim that the scan is clean, differ from what was filed."""
    old_annotations = old.get("annotations", [])
    if annotations := stated.get("annotations"):
        prefix = _id_prefix(annotations)
        return _id_prefix(old_annotations) != prefix and not any(
            it["id"].startswith(prefix) for it in old_annotations
        )
    return _is_clean(stated) and bool(old_annotations or old["goods"].get("irregularities"))


def is_reviewed(scan: Document) -> bool:
    """Whether a second person has accepted or rejected an annotation, or confirmed an empty scan."""
    if "annotations" in scan:
        return any(it["review"] != Review.PROPOSED for it in scan["annotations"])
    answers = scan.get("answers", ())
    return len(answers) > 1 or any(it.get("review") == Review.ACCEPTED for it in answers)


def with_facts(old: Document, stated: Document) -> Document:
    """Updates the scan `old` with the metadata of the input `stated`.

    Labels, goods and fields that the input lacks are kept.
    """
    new_scan = {**old, **{name: it for name, it in stated.items() if name not in (*_LABEL_FIELDS, "goods")}}
    for name in ("device", "anonymization", "licence"):
        new_scan[name] = {**old[name], **stated[name]}
    new_scan["images"] = [{**old["images"][0], **stated["images"][0]}]
    if schemes := {it["scheme"] for it in stated.get("identifiers", ())}:
        old_identifiers = old.get("identifiers", [])
        new_identifiers = [
            *(it for it in old_identifiers if it["scheme"] not in schemes),
            *stated["identifiers"],
        ]
        new_scan["identifiers"] = (
            old_identifiers
            if sorted(map(_digest, new_identifiers)) == sorted(map(_digest, old_identifiers))
            else new_identifiers
        )
    return new_scan | {it: merged_list(old, stated, it) for it in CONVEYANCE_COLUMNS if it in stated}


def with_labels(old: Document, stated: Document, asked: Namespace) -> Document:
    """Applies the input's labels to a scan that nobody has edited.

    Unchanged labels keep their author and review.
    """
    if "annotations" not in stated and not _is_clean(stated):
        return old
    goods = dict(old["goods"])
    if asked.irregularity or _is_clean(old):
        goods.pop("irregularities", None)
    new_scan = {**old, "goods": goods | stated["goods"]}
    if states_other_labels(old, stated):
        new_scan = {name: it for name, it in new_scan.items() if name not in _LABEL_FIELDS}
        new_scan |= {name: stated[name] for name in _LABEL_FIELDS if name in stated}
    elif "annotations" in stated:
        reviews = {_annotation_digest(it): it["review"] for it in stated["annotations"]}
        new_scan["annotations"] = [
            {**it, "review": reviews[_annotation_digest(it)]} if it["review"] == Review.PROPOSED else it
            for it in old["annotations"]
        ]
        if "answers" in stated:
            new_scan = with_answers(new_scan)
    elif "answers" in stated:
        new_scan.setdefault("answers", stated["answers"])
    return with_import_ids(new_scan)


def changed_fields(old: Document, new: Document) -> list[str]:
    """Returns the fields in which two scans differ, apart from persons, ids and the time of entry."""
    before = _without_volatile_fields(old)
    after = _without_volatile_fields(new)
    return [it for it in {**before, **after} if before.get(it) != after.get(it)]


def _without_volatile_fields(value: Any) -> Any:
    if isinstance(value, dict):
        return {
            name: _without_volatile_fields(it) for name, it in value.items() if name not in _VOLATILE_FIELDS
        }
    return [_without_volatile_fields(it) for it in value] if isinstance(value, list) else value


def _is_clean(scan: Document) -> bool:
    return bool(scan["goods"].get("irregularities") == [])


def _id_prefix(annotations: list[Document]) -> str:
    return f"import:{_digest(sorted(map(_annotation_digest, annotations)))}:"


def _annotation_digest(annotation: Document) -> str:
    return _digest({**_without_volatile_fields(annotation), "review": None})


def _digest(value: object) -> str:
    return hashlib.sha256(json.dumps(value, sort_keys=True).encode()).hexdigest()[:12]
