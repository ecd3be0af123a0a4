"""Builds or updates a training set.

A build lists the records, and removes the images that no longer qualify. It then downloads and checks the
missing images. The manifest is written last.
"""

from __future__ import annotations

import tempfile
from argparse import Namespace
from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from functools import cache
from typing import Any

from precinto import Client, PrecintoError
from precinto._outage import capture_outage
from precinto.annotations.shapes import plain
from precinto.library import directory
from precinto.library._meanings import HeldTable, TableFetcher
from precinto.library.consignments import split_by_consignment
from precinto.library.fetching import Fetched, Fetcher
from precinto.library.labels import LabelTable, find_labels
from precinto.library.placing import place
from precinto.library.plan import Entry, View
from precinto.library.selection import Selection
from precinto.library.spool import Spool
from precinto.library.summary import Summary
from precinto.library.types import Scan
from precinto.library.writing import LabelWriter, write_left_out, write_manifest
from precinto.records import Licence, Purpose
from precinto.records.arrival import ARRIVAL_WAIT, lost_for_good, wait_for_arrival
from precinto.records.progress import shown

FORMAT = "precinto/training-set/1"


def build(client: Client, asked: Namespace) -> Summary:
    """Builds or updates a set. An earlier set stays intact until all records are listed.

    `asked` holds the parsed command-line arguments.
    """
    args = asked  # The parameter keeps its name for compatibility.
    root = args.directory
    directory.check_target(root)
    member = client.status().member
    table = find_labels(client, member, args.table, args.table_version, prefer_common=True)
    # `held` is the same table with the meanings of its labels.
    if (held_table := table.held) is None:
        detail = "the node does not report what labels mean, so a set could merge different labels"
        raise PrecintoError("node-outdated", detail, "Upgrade the node to 0.6 or later.")
    summary = Summary(directory=str(root), output=args.format, table=table)
    with directory.claim(root), tempfile.TemporaryFile(dir=root) as file:
        spool = Spool(file)
        selection = Selection(
            table=table,
            validation=args.validation,
            research=args.research,
            unreviewed=args.unreviewed,
            unannotated=args.unannotated,
            terms=cache(client.library.terms),
            spool=spool,
            completed=TableFetcher(client).with_meanings,
        )
        default_wait = 0 if args.allow_incomplete else ARRIVAL_WAIT
        wait_for_arrival(lambda: _missing_counts(client), default_wait if args.wait is None else args.wait)
        listed_at = datetime.now(UTC)
        with capture_outage() as outage:
            entries = _list_entries(client, selection, summary)
        split_by_consignment(entries, args.validation)
        directory.remove_labels(root)
        _update_images(client, args, entries, summary)
        write_left_out(root, entries)
        summary.count(entries, directory.foreign_files(root))
        if summary.images and (args.allow_incomplete or not summary.is_incomplete):
            writer = LabelWriter(
                root=root, entries=entries, classes=table.classes, spool=spool, boxes=args.boxes
            )
            (writer.coco if args.format == "coco" else writer.yolo)()
            header = _manifest_header(args, member, listed_at, table, entries) | {
                "meanings": _meanings(table, held_table)
            }
            write_manifest(root, header | outage.fields(), entries)
            summary.written = True
    return summary


def _missing_counts(client: Client) -> dict[str, int]:
    return client.reference_data.coverage(purpose=Purpose.RISK_MODEL_TRAINING).missing()


def _list_entries(client: Client, selection: Selection, summary: Summary) -> list[Entry]:
    """Returns the newest version of each record, sorted by member and id."""

    def scans() -> Iterator[Scan]:
        for page in client.library.training_pages():
            summary.not_shared += page.excluded
            yield from (*page.scans, *page.with_open_findings)

    initial_coverage = client.reference_data.coverage(purpose=Purpose.RISK_MODEL_TRAINING)
    entries: dict[tuple[str, str], Entry] = {}
    # `shown` displays a progress line.
    for scan in shown("records", scans(), sum(it.held for it in initial_coverage.sources)):
        key = scan.record.member, scan.record.id
        if key not in entries or entries[key].version < scan.record.version:
            entries[key] = selection.entry(scan)
    # Also count the records that were missing at the start. If one of them arrived while the pages were
    # being read, it is no longer missing at the node, but the pages might have skipped it.
    summary.not_arrived = initial_coverage.missing() | _missing_counts(client)
    if initial_coverage.lost:
        summary.warnings.append(f"the set omits {lost_for_good(initial_coverage.lost)}")
    return [entries[it] for it in sorted(entries)]


def _update_images(client: Client, args: Namespace, entries: Sequence[Entry], summary: Summary) -> None:
    """Downloads and removes images, so that the directory and the entries' views match the set."""
    views_by_digest: dict[str, list[tuple[Entry, View]]] = defaultdict(list)
    for entry in entries:
        for view in entry.views:
            views_by_digest[view.sha256].append((entry, view))
    # `keep_images` deletes every image whose digest is not listed.
    existing_files, summary.removed = directory.keep_images(args.directory, views_by_digest)
    files = Fetcher(client.library, args.directory, existing_files).fetch_all(views_by_digest)
    # Drop the unusable views, and move each remaining file to the directory of its split.
    place(args.directory, entries, files, convert=getattr(args, "convert", False))
    used_digests = {view.sha256 for entry in entries for view in entry.views}
    directory.keep_images(args.directory, used_digests)
    summary.removed += len(existing_files.keys() - used_digests)
    summary.downloaded = sum(
        isinstance(it := files[digest], Fetched) and it.downloaded for digest in used_digests
    )


def _meanings(table: LabelTable, held_table: HeldTable) -> dict[str, str | None]:
    """Returns the meaning of each class.

    A class without a description gets `None`, because the node reports an opaque text as its meaning, and
    that text is valid only at this node.
    """
    return {it: held_table.meanings[it] if it in held_table.descriptions else None for it in table.classes}


def _manifest_header(
    args: Namespace, member: str, listed_at: datetime, table: LabelTable, entries: Sequence[Entry]
) -> dict[str, Any]:
    return {
        "format": FORMAT,
        "member": member,
        "built": f"{listed_at:%Y-%m-%dT%H:%M:%SZ}",
        "output": args.format,
        "taxonomy": table.citation(),
        "classes": list(table.classes),
        "validation": plain(args.validation),
        "unreviewed": any(it.unreviewed for it in entries if it.views),
        "research": any(it.licence == Licence.RESEARCH for it in entries if it.views),
    }
