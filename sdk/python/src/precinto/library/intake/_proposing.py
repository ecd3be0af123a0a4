"""Adds a program's proposals to scans that the member already has."""

from __future__ import annotations

import json
from argparse import Namespace
from collections import defaultdict
from collections.abc import Sequence

from precinto import Client, Outcome, PrecintoError
from precinto.annotations import from_json
from precinto.annotations._proposals import Document, split
from precinto.library.intake.collection import Item, Result
from precinto.library.intake.comparing import OnRecord
from precinto.records.progress import shown

_ATTEMPTS = 3
"""Number of attempts to save the proposals while people save the same scan."""
_COMPARED_FIELDS = ("image", "label", "shape", "confidence")


def add_proposals(client: Client, items: Sequence[Item], stored_scans: OnRecord, args: Namespace) -> None:
    """Makes the stored proposals of each item's programs equal to those of the input."""
    by_scan: dict[str, list[Item]] = defaultdict(list)
    for item in items:
        if _tools(item, args) and (stored := stored_scans.by_reference.get(str(item.reference))):
            by_scan[stored.past.id].append(item)
    for scan_id, scan_items in shown("scans with proposals", by_scan.items(), len(by_scan)):
        for tool in sorted(set().union(*(_tools(it, args) for it in scan_items))):
            try:
                result = _replace(client, scan_id, scan_items, tool, args)
            except PrecintoError as error:
                if error.code not in ("not-newest", "pending-exists", "invalid-field", "invalid-record"):
                    raise
                for item in scan_items:
                    item.end(Result.FAILED, f"the proposals were not added: {error.detail}")
                break
            if result:
                for item in scan_items:
                    item.correction = item.document
                    item.end(result)


def _tools(item: Item, args: Namespace) -> set[str]:
    """Returns the programs whose proposals the input states for an image, even if it has none."""
    has_run = args.tool and not args.reviewed and item.annotations is not None
    return {it["tool"] for it in split(item.document)[1]} | ({args.tool} if has_run else set())


def _replace(client: Client, scan_id: str, items: list[Item], tool: str, args: Namespace) -> Result | None:
    """Returns the items' new outcome, or `None` if the scan already has these proposals."""
    taxonomy = next((it.document["taxonomy"] for it in items if "taxonomy" in it.document), None)
    for remaining_attempts in reversed(range(_ATTEMPTS)):
        record = client.library.scan(scan_id).record
        document = record.document or {}
        digests = [it["sha256"] for it in document.get("images", ())]
        by_view = {digests.index(it.file["sha256"]): it for it in items}
        stored = [it for it in split(document)[1] if it["tool"] == tool]
        # The program's proposals for the scan's other views stay.
        wanted = [it for it in stored if it["image"] not in by_view]
        for view, item in by_view.items():
            wanted += [it | {"image": view} for it in split(item.document)[1] if it["tool"] == tool]
        if _content(wanted) == _content(stored):
            return None
        if record.endorsed_by and not args.correct:
            for item in items:
                item.end(
                    Result.DIFFERS,
                    f"new proposals drop the agreement of {', '.join(record.endorsed_by)}; see --correct",
                )
            return Result.DIFFERS
        if args.dry_run:
            return Result.NEW
        numbered = [it | {"id": str(number)} for number, it in enumerate(wanted)]
        shapes = from_json(json.dumps({"images": document["images"], "annotations": numbered})).annotations
        table = (taxonomy["table"], taxonomy["version"]) if taxonomy else None
        try:
            filing = client.library.annotate(scan_id, record.version, shapes, taxonomy=table, tool=tool)
        except PrecintoError as error:
            if error.code != "not-newest" or not remaining_attempts:
                raise
            continue
        if filing.transaction is None or filing.transaction.status == "committed":
            return Result.PROPOSED if filing.outcome is Outcome.PROPOSED else Result.CORRECTED
    return Result.FAILED


def _content(proposals: list[Document]) -> list[str]:
    return sorted(
        json.dumps([it.get(name) for name in _COMPARED_FIELDS], sort_keys=True) for it in proposals
    )
