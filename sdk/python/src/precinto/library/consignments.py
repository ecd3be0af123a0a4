"""Keeps the scans of one consignment in the same split: training or validation."""

from __future__ import annotations

from collections.abc import Sequence
from decimal import Decimal

from precinto.library.plan import Entry, split_of


def split_by_consignment(entries: Sequence[Entry], validation: Decimal) -> None:
    """Groups the records that share a consignment identifier, and assigns one split to each group.

    Links are transitive: if A shares an identifier with B, and B shares one with C, all three form a group.
    Identifiers are compared by their lookup tags, which are normalized and cannot be withheld. A group's
    split depends only on its lowest tag, so further scans with the same tags do not change the split.

    `validation` is the fraction of the groups, from 0 to 1, that goes into the validation split.
    """
    # A union-find forest of tags. The root of each tree is the lowest tag of its group.
    parents: dict[str, str] = {}

    def lowest_linked_tag(tag: str) -> str:
        while (parent := parents.setdefault(tag, tag)) != tag:
            parents[tag] = parents[parent]
            tag = parent
        return tag

    tag_of_file: dict[str, str] = {}
    tagged_entries = [it for it in entries if it.tags]
    for entry in tagged_entries:
        # Two records with the same file show the same cargo, even if their identifiers differ.
        linked_tags = [tag_of_file.setdefault(it.sha256, entry.tags[0]) for it in entry.views]
        lowest_tag, *higher_tags = sorted({lowest_linked_tag(it) for it in (*entry.tags, *linked_tags)})
        parents.update(dict.fromkeys(higher_tags, lowest_tag))
    for entry in tagged_entries:
        entry.consignment = lowest_linked_tag(entry.tags[0])
        entry.split = split_of("consignment", entry.consignment, validation)
