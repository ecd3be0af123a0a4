"""Builds the next version of a stored scan from the input, and checks whether it may be filed."""

from __future__ import annotations

from argparse import Namespace
from functools import cache

from precinto._conveyances import CONVEYANCE_COLUMNS
from precinto.library.intake import _edits, _moving, merging
from precinto.library.intake.collection import Item
from precinto.library.intake.merging import Document
from precinto.library.labels import LabelTable

_NEEDS_REVIEW = "its labels are reviewed, so --correct replaces them only with --reviewed"


class Merge:
    """Merges an input item into its stored scan. The node is queried only if the scan would change."""

    def __init__(
        self, item: Item, stored_scan: Document, history: _edits.Past, args: Namespace, *, is_endorsed: bool
    ) -> None:
        self._item = item
        self._stored_scan = stored_scan
        self._new_scan = stored_scan
        self._args = args
        self._is_endorsed = is_endorsed
        self._earlier_versions = cache(history.earlier)
        self._stored_labels = cache(history.labels)
        self._is_table_changed = False
        self.obstacle: str | None = None
        """The reason why `--correct` cannot submit the new version."""

    def apply(self, table: LabelTable | None, *, default: LabelTable | None = None) -> None:
        """Applies the input, and moves the scan to the label `table` that the user named.

        `default` is the table of the input's labels if the user named none.
        """
        self._apply_metadata()
        has_input_labels = self._apply_labels()
        if "annotations" not in self._stored_scan or "annotations" not in self._new_scan:
            return
        if table:
            self._move_to_table(table, has_input_labels=has_input_labels)
        elif default and self._uses_input_table_version():
            self._check_meaning_changes(default)

    def changed_fields(self) -> list[str]:
        """Returns the fields that the new version changes."""
        return merging.changed_fields(self._stored_scan, self._new_scan)

    def correction(self) -> Document:
        """Returns the version to submit. Unchanged fields keep their authors and times."""
        # Always replace `annotations` and `answers`, because `changed_fields` ignores ids and authors.
        # Annotation ids contain a digest of the irregularities, and `answers` lists the authors who
        # examined the scan, so both can have changed.
        replaced_fields = (*self.changed_fields(), "annotations", "answers")
        new_scan = {
            name: it if name in replaced_fields else self._stored_scan[name]
            for name, it in self._new_scan.items()
        }
        has_table = "taxonomy" in new_scan and "taxonomy" in self._stored_scan
        if has_table and not self._is_table_changed and not self._uses_input_table_version():
            new_scan["taxonomy"] = _moving.present_taxonomy(self._stored_scan, self._stored_labels())
        return new_scan

    def _uses_input_table_version(self) -> bool:
        """Whether the scan moves to the input's version of its label table.

        The input's labels might need a newer version of the scan's table, and the scan then moves to that
        version. The labels alone never move the scan to a different table.
        """
        if (
            "taxonomy" not in self._stored_scan
            or self._new_scan["taxonomy"] == self._stored_scan["taxonomy"]
        ):
            return False
        current_taxonomy = _moving.present_taxonomy(self._stored_scan, self._stored_labels())
        return bool(self._new_scan["taxonomy"]["table"] == current_taxonomy["table"])

    def _apply_metadata(self) -> None:
        stored_scan = self._stored_scan
        input_scan = dict(self._item.document)
        for scheme in _edits.changed_schemes(stored_scan, input_scan):
            if not _edits.had_other_identifiers(stored_scan, self._earlier_versions(), scheme):
                continue
            if _edits.repeats_identifiers(input_scan, self._earlier_versions(), scheme):
                self._item.note(f"keeps the {scheme} that was corrected after filing; the input differs")
                input_scan["identifiers"] = [
                    it for it in input_scan["identifiers"] if it["scheme"] != scheme
                ]
            else:
                self.obstacle = f"its {scheme} was corrected after filing, so change that in the explorer"
        if not input_scan.get("identifiers"):
            input_scan.pop("identifiers", None)
        for name in CONVEYANCE_COLUMNS:
            if self._keeps_corrected_list(name):
                del input_scan[name]
        self._new_scan = merging.with_facts(stored_scan, input_scan)
        if getattr(self._args, "no_file_names", False):
            self._new_scan.pop("file_name", None)

    def _keeps_corrected_list(self, name: str) -> bool:
        """Whether the input only repeats a list of conveyances that was corrected after filing.

        Sets `obstacle` if the input would overwrite such a correction with other values.
        """
        input_scan = self._item.document
        if not _edits.changes_list(self._stored_scan, input_scan, name):
            return False
        if not _edits.had_other_list(self._stored_scan, self._earlier_versions(), name):
            return False
        subject = name.replace("_", " ")
        if any(it and not _edits.changes_list(it, input_scan, name) for it in self._earlier_versions()):
            self._item.note(f"keeps the {subject} that were corrected after filing; the input differs")
            return True
        self.obstacle = (
            f"its {subject} were corrected after filing, so change them with `precinto record file`"
        )
        return False

    def _apply_labels(self) -> bool:
        """Applies the input's labels where allowed, and returns whether the new version has them."""
        stored_scan = self._stored_scan
        input_scan = self._item.document
        is_relabelled = merging.states_other_labels(stored_scan, input_scan)
        if not (merging.is_edited(stored_scan) or self._is_endorsed):
            new_scan = merging.with_labels(self._new_scan, input_scan, self._args)
            if not self._reverts_corrected_threats(new_scan):
                self._new_scan = new_scan
                if is_relabelled and merging.is_reviewed(stored_scan) and not self._args.reviewed:
                    self.obstacle = _NEEDS_REVIEW
                return "annotations" in input_scan
            self._item.note("keeps the threats that were corrected after filing; the input differs")
        elif is_relabelled or (merging.is_reviewed(input_scan) and not merging.is_reviewed(stored_scan)):
            self._item.note("keeps the labels that were edited or reviewed at the node; the input differs")
        return False

    def _reverts_corrected_threats(self, new_scan: Document) -> bool:
        stored_scan = self._stored_scan
        if "annotations" in stored_scan or new_scan["goods"] == stored_scan["goods"]:
            return False
        return _edits.had_other_threats(stored_scan, self._earlier_versions())

    def _move_to_table(self, table: LabelTable, *, has_input_labels: bool) -> None:
        stored_scan = self._stored_scan
        if _moving.is_in(table, stored_scan, self._stored_labels()):
            self._new_scan = {**self._new_scan, "taxonomy": stored_scan["taxonomy"]}
            return
        self._new_scan = {**self._new_scan, "taxonomy": _moving.moved_taxonomy(table, stored_scan)}
        self._is_table_changed = True
        if has_input_labels:
            self._check_meaning_changes(table)
        elif cause := _moving.changed_meaning(table, stored_scan, self._stored_labels()):
            self.obstacle = (
                f"the move to {table} would change labels that this input does not replace: {cause}"
            )

    def _check_meaning_changes(self, table: LabelTable) -> None:
        """Sets `obstacle` if a label would change its meaning without the user's confirmation."""
        if problem := _moving.unstated_meanings(
            table, self._stored_scan, self._new_scan, self._stored_labels(), self._args
        ):
            self.obstacle = problem
