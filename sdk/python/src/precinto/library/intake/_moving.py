"""Moves a stored scan to another label table. This happens only if the user specifies that table.

A scan names its table in the field `taxonomy`. The meanings of a table's labels are in `LabelTable.held`,
which is `None` if the node is too old to report them.
"""

from __future__ import annotations

import shlex
from argparse import Namespace

from precinto.annotations.taxonomy import label_form
from precinto.library.intake.merging import Document
from precinto.library.labels import LabelTable
from precinto.library.types import ScanLabels


def taxonomy_of(table: LabelTable) -> Document:
    """Returns the `taxonomy` that denotes a table at this node."""
    return {"table": table.written_name, "version": table.version.label}


def moved_taxonomy(table: LabelTable, scan: Document) -> Document:
    """Returns the `taxonomy` that moves a scan to a table.

    Tables of two owners can have the same name and version. For a move between such tables, the result
    names the new table as `OWNER/NAME`. Without the owner, the document would be unchanged, and the node
    would not file it.
    """
    taxonomy = taxonomy_of(table)
    return taxonomy | {"table": table.path} if taxonomy == scan["taxonomy"] else taxonomy


def present_taxonomy(scan: Document, labels: ScanLabels | None) -> Document:
    """Returns the `taxonomy` that denotes a scan's table now.

    The stored name can be outdated. For example, the scan uses a common table, and the member has since
    published its own table with the same name. The stored name would now denote the member's table.
    """
    if labels is None or labels.table is None:
        return dict(scan["taxonomy"])
    return {"table": labels.table.table, "version": labels.table.version}


def is_in(table: LabelTable, scan: Document, labels: ScanLabels | None) -> bool:
    """Whether a scan uses this version of a table."""
    if table.held and labels:
        return table.held.is_version(labels.table)
    return scan["taxonomy"] in (taxonomy_of(table), {"table": table.name, "version": table.version.label})


def changed_meaning(table: LabelTable, scan: Document, labels: ScanLabels | None) -> str | None:
    """Returns how a move to a table would change the meaning of a scan's labels."""
    return _describe_changed_meaning(table, _codes(scan), labels)


def unstated_meanings(
    table: LabelTable, stored_scan: Document, new_scan: Document, labels: ScanLabels | None, args: Namespace
) -> str | None:
    """Describes each code whose meaning would change without the user's confirmation, with the remedies.

    Only codes that both `stored_scan` and `new_scan` use are checked.
    """
    stored_codes = _codes(stored_scan)
    # Skip codes that the table lacks, because validation refuses them anyway.
    shared_codes = stored_codes & _codes(new_scan) & table.classes.keys()
    problems = []
    for code in sorted(
        shared_codes - set(getattr(args, "redefine", ())) - _reassigned_codes(stored_codes, args.rename)
    ):
        if cause := _describe_changed_meaning(table, {code}, labels):
            source = next((label for label, it in args.rename if it == code), code)
            problems.append(
                f"{cause}: use --rename {shlex.quote(f'{source}=OTHER')} if {table} has that object under"
                f" another code, or --redefine {shlex.quote(code)} if the label means what that table says"
            )
    return "; ".join(problems) or None


def _codes(scan: Document) -> set[str]:
    return {it["label"] for it in scan["annotations"]}


def _reassigned_codes(stored_codes: set[str], renames: list[tuple[str, str]]) -> set[str]:
    """Returns the stored codes that `--rename` takes from one label and gives to another.

    For example, `--rename A=B --rename B=A` swaps two codes, and the result has both.
    """
    code_by_label = {label_form(label): it for label, it in renames}
    moves = {
        code: new_code
        for code in stored_codes
        if (new_code := code_by_label.get(label_form(code), code)) != code
    }
    return moves.keys() & moves.values()


def _describe_changed_meaning(table: LabelTable, codes: set[str], labels: ScanLabels | None) -> str | None:
    if table.held is None or labels is None:
        return "the node does not report the meanings of labels, and needs an upgrade"
    # The labels of a table that nobody published have no meaning that could change.
    if labels.table is None:
        return None
    return table.held.difference(labels, codes)
