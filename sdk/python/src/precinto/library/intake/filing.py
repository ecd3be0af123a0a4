"""Validates a collection of images at the node, uploads the images, and submits their records."""

from __future__ import annotations

import time
from argparse import Namespace
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice

from precinto import BatchMode, Client, Outcome, PrecintoError
from precinto._conveyances import CONVEYANCE_COLUMNS
from precinto.annotations._proposals import split
from precinto.annotations.reading import LOG
from precinto.decode import _is_unknown
from precinto.library.intake import documents
from precinto.library.intake._additions import omit_if_refused
from precinto.library.intake._edits import Past
from precinto.library.intake._proposing import add_proposals
from precinto.library.intake.collection import Collection, Item, Result, for_each, in_parallel, read_images
from precinto.library.intake.comparing import OnRecord, Stored, compare, has_file
from precinto.library.intake.sources import read_annotations
from precinto.library.intake.summary import Summary
from precinto.library.labels import find_labels
from precinto.records import Fault, Filing
from precinto.records.progress import shown

BATCH = 50
"""Number of records that are submitted together, after their images were uploaded."""
_CONFLICT_SECONDS = 10
"""Time to wait for the record of a concurrent run to become readable."""


def file_directory(client: Client, asked: Namespace) -> Summary:
    """Imports a collection. Nothing changes before all of it is validated.

    The parameter `asked` holds the parsed command-line arguments.
    """
    args = asked  # The parameter keeps its name for compatibility.
    collection = Collection(args.directory)
    member = client.status().member
    pseudonym = client.library.pseudonym()
    stored_scans = OnRecord(client, member)
    # `read_images` does not decode the files whose digests it gets. With `--correct`, pass no digests, so
    # that a new bit depth is checked against the pixels of the stored images too.
    read_images(collection, args.bit_depth, () if args.correct else stored_scans.by_digest)
    read_annotations(collection, args)
    # Decide whether each image without annotated objects is filed, skipped or refused.
    documents.settle_empty(collection, args)
    summary = Summary(collection, dry_run=args.dry_run)
    is_table_specified = bool(args.table or args.table_version)
    stored_codes = _stored_label_codes(collection.having(Result.NEW), stored_scans)
    table = None
    if any(it.annotations for it in collection.having(Result.NEW)) or (is_table_specified and stored_codes):
        table = find_labels(client, member, args.table, args.table_version)
        retained_codes = None if is_table_specified else stored_codes
        summary.unknown_labels = documents.translate_labels(
            collection, table, args, recorded=retained_codes
        )
    documents.write_documents(collection, table, args, pseudonym)
    # If the node uses an older schema, remove the fields that the schema lacks.
    omit_if_refused(client, collection.having(Result.NEW))
    items_to_compare = collection.having(Result.NEW)
    for item in shown("scans compared", items_to_compare, len(items_to_compare)):
        stored_scans.compare(item, args, table=table if is_table_specified else None, default=table)
    logged_hints: set[str] = set()
    _validate_at_node(client, collection.having(Result.NEW), logged_hints)
    summary.is_refused = bool(collection.having(Result.INVALID)) and not args.skip_invalid
    if not summary.is_refused:
        _warn_of_missing_facts(collection.having(Result.NEW))
    if not summary.is_refused and not args.dry_run:
        # Upload the images of existing records too, because a record created by hand can lack its image.
        existing_items = collection.having(Result.PRESENT, Result.PROPOSED)
        for_each("files checked", existing_items, lambda it: _upload_image(client, it))
        new_items = collection.having(Result.NEW)
        filed_items = _file_each(client, member, new_items, args, logged_hints)
        for _ in shown("scans filed", filed_items, len(new_items)):
            pass
    if not summary.is_refused:
        add_proposals(client, collection.having(Result.PRESENT, Result.CORRECTED), stored_scans, args)
    return summary


def _stored_label_codes(items: Sequence[Item], stored_scans: OnRecord) -> dict[str, set[str]]:
    """Returns the labels that the node already stores for the items' files, by digest."""
    digests = {it.file["sha256"] for it in items} & stored_scans.by_digest.keys()
    by_digest = {it: stored_scans.by_digest[it].document.get("annotations", ()) for it in digests}
    return {
        digest: {it["label"] for it in annotations}
        for digest, annotations in by_digest.items()
        if annotations
    }


def _validate_at_node(client: Client, items: Sequence[Item], logged_hints: set[str]) -> None:
    to_submit = (it.correction or it.document for it in items)
    check_results = client.reference_data.file_each(to_submit, mode=BatchMode.CHECK)
    for item, filing in shown("records validated", zip(items, check_results, strict=True), len(items)):
        if filing.outcome is Outcome.REFUSED or _is_unknown(filing.outcome):
            item.refuse(*_problems(filing))
        elif filing.comparison and filing.comparison.verdict == "withdrawn":
            item.end(Result.WITHDRAWN)
        elif filing.comparison and filing.comparison.verdict == "expired":
            item.end(Result.EXPIRED)
        elif filing.comparison:
            _log_warnings(filing.comparison.warnings, logged_hints)


def _log_warnings(warnings: Iterable[Fault], logged_hints: set[str]) -> None:
    """Logs each of the node's warnings once in a run, however many scans have it."""
    for warning in warnings:
        if warning.hint not in logged_hints:
            logged_hints.add(warning.hint)
            LOG.warning("%s [%s]", warning.hint, warning.code)


def _problems(filing: Filing) -> Iterator[str]:
    for fault in filing.faults:
        hint = ""
        if fault.pointer == "/images/0/format":
            hint = "; JPEG needs a node that files under the schema reference-data/2"
        elif fault.pointer[1:] in CONVEYANCE_COLUMNS and fault.code == "unknown-field":
            hint = "; this field needs a node that files under the schema reference-data/4"
        yield f"{fault.pointer} {fault.hint}{hint} [{fault.code}]"
    if filing.error:
        yield str(filing.error)
    if _is_unknown(filing.outcome):
        yield f"the outcome {filing.outcome} is unknown; upgrade this package"


def _warn_of_missing_facts(items: Sequence[Item]) -> None:
    to_submit = [it.correction or it.document for it in items]
    if count := sum("annotations" in split(it)[0] and not it["goods"] for it in to_submit):
        LOG.warning("%d annotated scans state no threat; --irregularity assigns one to a label", count)
    if count := sum("identifiers" not in it for it in to_submit):
        LOG.warning("%d scans name no consignment, so views of one cargo can fall into both splits", count)


def _upload_image(client: Client, item: Item) -> None:
    try:
        client.library.attach(item.path, item.file["sha256"])
    except PrecintoError as error:
        if error.code not in ("wrong-digest", "wrong-chunk"):
            raise
        item.end(Result.FAILED, f"the file has changed since it was read: {error.detail}")
    except OSError as error:
        item.end(Result.FAILED, error.strerror or str(error))


def _file_each(
    client: Client, member: str, items: Sequence[Item], args: Namespace, logged_hints: set[str]
) -> Iterator[Item]:
    """Submits the items in batches.

    Uploads come first, so that no partner sees a record without its image.
    """
    remaining_items = iter(items)
    while batch := list(islice(remaining_items, BATCH)):
        yield from in_parallel(batch, lambda it: _upload_image(client, it))
        batch = [it for it in batch if it.result is Result.NEW]
        filings = client.reference_data.file(
            [it.correction or it.document for it in batch],
            mode=BatchMode.SKIP_BAD,
            follows=[it.follows for it in batch],
        )
        deadline = time.monotonic() + _CONFLICT_SECONDS
        for item, filing in zip(batch, filings, strict=True):
            _log_warnings(filing.warnings, logged_hints)
            code = filing.error.code if filing.error else None
            if code == "not-newest":
                _compare_with_winner(client, member, item, args, deadline)
            elif code == "pending-exists" and item.correction:
                item.end(Result.FAILED, "another change of the record awaits approval")
            elif code == "pending-exists" or filing.outcome is Outcome.PROPOSED:
                item.end(Result.PROPOSED)
            elif filing.outcome is Outcome.REFUSED or _is_unknown(filing.outcome):
                item.end(Result.FAILED, *_problems(filing))
            elif filing.outcome is Outcome.UNCHANGED:
                item.end(Result.PRESENT)
            elif filing.transaction and filing.transaction.status != "committed":
                item.end(Result.FAILED, "the network has not confirmed the record yet")
            else:
                item.end(Result.CORRECTED if item.follows else Result.FILED)


def _compare_with_winner(client: Client, member: str, item: Item, args: Namespace, deadline: float) -> None:
    """Sets an item's outcome after a conflict, in which another person wrote its record first."""
    while True:
        for record in client.reference_data.find(member=member, reference=str(item.reference)):
            if record.document and record.version > item.follows:
                if not has_file(record.document, item.file["sha256"]):
                    return item.end(
                        Result.FAILED, f"the record {item.reference} exists, with another image"
                    )
                result = Result.WITHDRAWN if record.withdrawn else Result.PRESENT
                stored_scan = Stored(
                    record.document,
                    record.version,
                    result,
                    record.endorsed_by,
                    Past(client, record.id, record.version),
                )
                return compare(item, stored_scan, args, correct=False)
        if time.monotonic() > deadline:
            return item.end(Result.FAILED, f"another person is filing {item.reference}")
        time.sleep(0.2)
