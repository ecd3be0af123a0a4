"""Maps the labels of a data set to an agreed list of labels.

A taxonomy is a CSV file with one line per label: the label, then its other spellings. It can also be a
published table with the labels in its column `code`. Nothing is guessed: a label that is not listed is an
error, with the nearest label as a hint.
"""

from __future__ import annotations

import csv
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from difflib import get_close_matches

from precinto.annotations.names import folded
from precinto.annotations.reading import AnnotationError
from precinto.annotations.records import AnnotationSet
from precinto.delimited import separator_of

Taxonomy = Mapping[str, str]
"""The agreed label for each spelling. The keys are normalized by `label_form`."""

_LABEL_COLUMN = "code"
"""Heading of the labels in a published table."""


def read_taxonomy(text: str) -> Taxonomy:
    """Reads the CSV file. Raises `AnnotationError` if two labels share a spelling."""
    labels: dict[str, str] = {}
    problems = []
    try:
        rows = list(csv.reader(text.splitlines(), delimiter=separator_of(text)))
    except csv.Error as error:
        raise AnnotationError([f"invalid CSV: {error}"]) from None
    if rows and _LABEL_COLUMN in rows[0]:
        column = rows[0].index(_LABEL_COLUMN)
        # An empty row replaces the headings, so that line numbers still match the file.
        rows = [[], *(row[column : column + 1] for row in rows[1:])]
    for number, row in enumerate(rows, 1):
        spellings = [spelling.strip() for spelling in row if spelling.strip()]
        for spelling in spellings:
            existing_label = labels.setdefault(label_form(spelling), spellings[0])
            if existing_label != spellings[0]:
                problems.append(f"line {number}: {spelling} is already a spelling of {existing_label}")
    if problems or not labels:
        raise AnnotationError(problems or ["the taxonomy is empty"])
    return labels


def labels_of(taxonomy: Taxonomy) -> list[str]:
    """Returns the agreed labels in the order of the taxonomy's file."""
    return list(dict.fromkeys(taxonomy.values()))


def label_form(spelling: str) -> str:
    """Normalizes a label: ignores case, and treats spaces, `_` and `-` alike."""
    return " ".join(folded(spelling).replace("_", " ").replace("-", " ").split())


def with_labels_of(taxonomy: Taxonomy, annotations: AnnotationSet) -> AnnotationSet:
    """Returns a copy with the agreed labels; `AnnotationError` lists the labels that the taxonomy lacks."""
    problems = []
    for label, count in sorted(Counter(it.label for it in annotations.annotations).items()):
        if label_form(label) not in taxonomy:
            close_matches = get_close_matches(label_form(label), taxonomy, n=1)
            hint = f"; did you mean {taxonomy[close_matches[0]]}?" if close_matches else ""
            problems.append(f"label {label} ({count} times) is not in the taxonomy{hint}")
    if problems:
        raise AnnotationError(problems)
    relabelled_annotations = (
        replace(it, label=taxonomy[label_form(it.label)]) for it in annotations.annotations
    )
    return replace(annotations, annotations=tuple(relabelled_annotations))
