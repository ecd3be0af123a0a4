"""Builds the next version of a stored scan from the input, and checks whether it may be filed."""

from __future__ import annotations

from argparse import Namespace
from functools import cache

from precinto.library.intake import _edits, _moving, merging
from precinto.library.intake.collection import Item
from precinto.library.intake.merging import Document
from precinto.library.labels import LabelTable

_NEEDS_REVIEW = "its labels are reviewed, so --correct replaces them only with --reviewed"


class Merge:
    """Merges an input item into its stored scan. The node is queried only if the scan would change."""

    def __init__(
        self, item: Item, old: Document, history: _edits.Past, args: Namespace, *, is_endorsed: bool
    ) -> None:
        self._item = item
        self._old = old
        self._new = old
        self._args = args
        self._is_endorsed = is_endorsed
        self._earlier_versions = cache(history.earlier)
        self._stored_labels = cache(history.labels)
        self._is_moved = False
        self.obstacle: str | None = None
        """The reason why `--correct` cannot submit the new version."""

    def apply(self, table: LabelTable | None, *, default: LabelTable | None = None) -> None:
        """Applies the input, and moves the scan to the label `table` that the user named.

        `default` is the table of the input's labels if the user named none.
        """
        self._apply_metadata()
        has_input_labels = self._apply_labels()
        if "annotations" not in self._old or "annotations" not in self._new:
            return
        if table:
            self._move_to_table(table, has_input_labels=has_input_labels)
        elif default and self._uses_input_table_version():
            self._check_meaning_changes(default)

    def changed_fields(self) -> list[str]:
        """Returns the fields that the new version changes."""
        return merging.changed_fields(self._old, self._new)

    def correction(self) -> Document:
        """Returns the version to submit. Unchanged fields keep their authors and times."""
        # Always replace `annotations` and `answers`. Annotation ids depend on the irregularities, and
        # `answers` (the list of everyone who examined the scan) depends on the authors.
        replaced = (*self.changed_fields(), "annotations", "answers")
        new = {name: it if name in replaced else self._old[name] for name, it in self._new.items()}
        has_table = "taxonomy" in new and "taxonomy" in self._old
        if has_table and not self._is_moved and not self._uses_input_table_version():
            new["taxonomy"] = _moving.present_taxonomy(self._old, self._stored_labels())
        return new

    def _uses_input_table_version(self) -> bool:
        """Whether the scan moves to the input's version of its label table.

        New labels may need a newer version of the same table, but never move the scan to another table.
        """
        if "taxonomy" not in self._old or self._new["taxonomy"] == self._old["taxonomy"]:
            return False
        current_taxonomy = _moving.present_taxonomy(self._old, self._stored_labels())
        return bool(self._new["taxonomy"]["table"] == current_taxonomy["table"])

    def _apply_metadata(self) -> None:
        old = self._old
        incoming = dict(self._item.document)
        for scheme in _edits.changed_schemes(old, incoming):
            if not _edits.had_other_identifiers(old, self._earlier_versions(), scheme):
                continue
            if _edits.repeats_identifiers(incoming, self._earlier_versions(), scheme):
                self._item.note(f"keeps the {scheme} that was corrected after filing; the input differs")
                incoming["identifiers"] = [it for it in incoming["identifiers"] if it["scheme"] != scheme]
            else:
                self.obstacle = f"its {scheme} was corrected after filing, so change that in the explorer"
        if not incoming.get("identifiers"):
            incoming.pop("identifiers", None)
        self._new = merging.with_facts(old, incoming)
        if getattr(self._args, "no_file_names", False):
            self._new.pop("file_name", None)

    def _apply_labels(self) -> bool:
        """Applies the input's labels where allowed, and returns whether the new version has them."""
        old = self._old
        incoming = self._item.document
        is_relabelled = merging.states_other_labels(old, incoming)
        if not (merging.is_edited(old) or self._is_endorsed):
            new = merging.with_labels(self._new, incoming, self._args)
            if not self._reverts_corrected_threats(new):
                self._new = new
                if is_relabelled and merging.is_reviewed(old) and not self._args.reviewed:
                    self.obstacle = _NEEDS_REVIEW
                return "annotations" in incoming
            self._item.note("keeps the threats that were corrected after filing; the input differs")
        elif is_relabelled or (merging.is_reviewed(incoming) and not merging.is_reviewed(old)):
            self._item.note("keeps the labels that were edited or reviewed at the node; the input differs")
        return False

    def _reverts_corrected_threats(self, new: Document) -> bool:
        old = self._old
        if "annotations" in old or new["goods"] == old["goods"]:
            return False
        return _edits.had_other_threats(old, self._earlier_versions())

    def _move_to_table(self, table: LabelTable, *, has_input_labels: bool) -> None:
        old = self._old
        if _moving.is_in(table, old, self._stored_labels()):
            self._new = {**self._new, "taxonomy": old["taxonomy"]}
            return
        self._new = {**self._new, "taxonomy": _moving.moved_taxonomy(table, old)}
        self._is_moved = True
        if has_input_labels:
            self._check_meaning_changes(table)
        elif cause := _moving.changed_meaning(table, old, self._stored_labels()):
            self.obstacle = (
                f"the move to {table} would change labels that this input does not replace: {cause}"
            )

    def _check_meaning_changes(self, table: LabelTable) -> None:
        """Sets `obstacle` if a label would change its meaning without the user's confirmation."""
        if problem := _moving.unstated_meanings(
            table, self._old, self._new, self._stored_labels(), self._args
        ):
            self.obstacle = problem
