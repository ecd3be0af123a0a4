"""The command `python -m precinto.records export`."""

from __future__ import annotations

import sys
from argparse import Namespace
from contextlib import ExitStack
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING

from precinto import Client
from precinto._outage import capture_outage
from precinto.records._decimals import with_decimals
from precinto.records.arrival import lost_for_good, still_to_come
from precinto.records.columns import CAUSE, _cause_position
from precinto.records.exports import write_export
from precinto.records.manifest import MANIFEST, Manifest
from precinto.records.options import FILTERS
from precinto.records.provenance import fetch_manifest, folder_of, wait_until_signed, write_proofs
from precinto.records.pulls import _DECIMALS_SCOPE, UPGRADE_NOTE, Pull, PullState, load_state, pull
from precinto.records.staging import staged
from precinto.records.tables import TableError
from precinto.records.types import ControlResult, Listing
from precinto.records.whole import records_frame

if TYPE_CHECKING:
    import pandas as pd

CHANGES_ONLY = (
    "warning: These changes omit the end of an agreement or of a retention period."
    " To keep a copy, use --state. [changes-only]"
)


def export(client: Client, asked: Namespace) -> int:
    """Writes the table and its proofs, then the state file. No file changes until all data is fetched.

    The parameter `asked` holds the parsed command-line arguments.
    """
    args = asked  # The parameter keeps its name for compatibility.
    _check_output(args)
    # A caller that was written for an earlier release passes arguments without this option.
    decimals = getattr(args, "decimals", False)
    results = client.control_results
    filters = {name: value for name in FILTERS if (value := getattr(args, name)) is not None}
    notes: list[str] = []
    if args.changed_since is not None:
        notes.append(CHANGES_ONLY)
    if args.records:
        # `--records` writes a table that can be imported again. Export only the member's own results,
        # because an import would store a partner's results as if they were the member's.
        filters["member"] = client.status().member
    if args.state:
        status = client.status()
        scope_values = {"channel": status.channel, "node": status.node, **filters}
        scope = {name: str(value) for name, value in scope_values.items()}
        if decimals:
            scope[_DECIMALS_SCOPE] = "true"
        previous_state = load_state(args.state, scope)
        if previous_state and previous_state.delivered is None:
            notes.append(UPGRADE_NOTE)
    options = {"withdrawn": args.withdrawn, "wait": args.wait, "allow_incomplete": args.allow_incomplete}
    with capture_outage() as outage:
        increment = pull(client, filters, previous_state, **options) if args.state else None
        listing = increment.listing if increment else results.collect(**options, **filters)
    frame = _table(args, listing, increment, notes)
    if decimals:
        frame = with_decimals(frame)
    if args.proofs and listing.records:
        newest = max(listing.records, key=lambda it: it.recorded)
        wait_until_signed(results, (newest.member, newest.id), newest.recorded)
    manifest = None
    if args.proofs:
        own_member = client.status().member
        manifest = fetch_manifest(results, listing.records, member=own_member, lines=args.lines)
        notes += _proof_notes(manifest, own_member, folder_of(args.file))
    # When the block ends, the staged files replace their targets in reverse order. The state file therefore
    # advances only after the table is in place.
    with ExitStack() as files:
        if increment:
            state = PullState(scope=scope, resume=listing.resume, delivered=increment.delivered)
            files.enter_context(staged(args.state)).write_text(state.to_json(), encoding="utf-8")
        table_path = files.enter_context(staged(args.file))
        write_export(outage.mark(frame), table_path)
        if manifest:
            ids = ((it.member, it.id) for it in listing.records)
            proof_count = write_proofs(results, ids, args.file, manifest=manifest, mode_of=table_path)
    print(f"{args.file}: {len(frame)} rows")
    if args.proofs:
        print(f"{folder_of(args.file)}: {proof_count} proofs")
    for note in (*notes, *_caveats(listing, args.purpose)):
        print(note, file=sys.stderr)
    return 0


def _table(
    args: Namespace, listing: Listing[ControlResult], increment: Pull | None, notes: list[str]
) -> pd.DataFrame:
    """Returns the table of a listing, and adds a note on omitted results."""
    from precinto.frames import control_results_frame  # noqa: PLC0415 - pandas is optional

    if args.records:
        documents = [it.document for it in listing.records if it.document and not it.withdrawn]
        if omitted_count := len(listing.records) - len(documents):
            notes.append(
                f"Omitted: {omitted_count} results that are withdrawn or have no document at this node."
            )
        return records_frame(documents)
    frame = control_results_frame(listing.records, lines=args.lines)
    if increment:
        causes = (frame["member"] + "/" + frame["id"]).map(increment.causes).astype("string")
        frame.insert(_cause_position(lines=args.lines), CAUSE, causes)
    return frame


def _check_output(args: Namespace) -> None:
    """Checks that the output can be written.

    Runs before any record is read, because each read is reported to the record's owner.
    """
    suffix = args.file.suffix.lower()
    pip_extra = "xlsx" if suffix == ".xlsx" else "parquet"
    for package in ("pandas", *{".parquet": ["pyarrow"], ".xlsx": ["xlsxwriter"]}.get(suffix, ())):
        if find_spec(package) is None:
            raise TableError(f"writing tables requires {package}: pip install 'precinto[{pip_extra}]'")
    for path in filter(None, (args.file, args.state)):
        if not path.parent.is_dir():
            raise TableError(f"{path}: the directory {path.parent} does not exist")
        if path.is_dir():
            raise TableError(f"{path}: is a directory")
    if args.state and args.file.exists():
        raise TableError(
            f"{args.file}: the file exists, and may hold changes that no later pull repeats."
            " With --state, use a new name for each table, or delete the table after loading it."
        )


def _proof_notes(manifest: Manifest, own_member: str, folder: Path) -> list[str]:
    """Returns notes on the private content of the proofs, and on the results that they cover in part."""
    notes = []
    if disclosed_count := sum(1 for it in manifest.results if it.disclosure):
        notes.append(
            f"{folder / MANIFEST} has the exported fields of {disclosed_count} private records:"
            " protect and delete it like the table."
        )
    if partner_count := sum(1 for it in manifest.results if it.member != own_member):
        notes.append(
            f"For {partner_count} results of partners, the proofs cover only the columns from the ledger:"
            " only a record's owner can disclose its fields."
        )
    return notes


def _caveats(listing: Listing[ControlResult], purpose: str | None) -> list[str]:
    """Returns the facts about a table that its rows do not show."""
    uncovered_count = sum(
        1 for it in listing.records if it.sharing and not it.sharing.agreements and not it.withdrawn
    )
    caveats = (
        (listing.missing, f"The table is incomplete; {still_to_come(listing.missing)}."),
        (listing.lost, f"Omitted: {lost_for_good(listing.lost)}."),
        (listing.excluded, f"Omitted: {listing.excluded} results that are not shared for {purpose}."),
        (listing.withdrawn, f"Omitted: {listing.withdrawn} withdrawn results (see --withdrawn)."),
        (
            uncovered_count,
            f"No agreement in force covers {uncovered_count} of the results (see --purpose).",
        ),
    )
    return [text for applies, text in caveats if applies]
