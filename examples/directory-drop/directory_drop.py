#!/usr/bin/env python3
"""File control results from one directory, and write partners' results to another (README.md)."""

from __future__ import annotations

import argparse
import contextlib
import json
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from precinto import BatchMode, Client, ControlResult, Outcome, PrecintoError, WithdrawalReason
from precinto.records import TableError, read_table

LOOK_EVERY = 5.0
"""Seconds between two looks, at least."""
REST = 10
"""Times as long as a look took is the pause after it, so that many records do not keep a node busy."""

READERS = (".csv", ".json", ".jsonl")
UNFINISHED = (".part", ".tmp")
"""Extensions of files that are still being written, and need no message."""


def main() -> int:
    """Runs the program."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "folder", type=Path, help="parent of in, filed, refused and out (created if missing)"
    )
    parser.add_argument("--node", required=True, metavar="URL", help="address of the administration's node")
    parser.add_argument("--token-file", required=True, type=Path, help="file with the account's token")
    parser.add_argument("--ca-file", help="PEM file of the node's CA (default: $PRECINTO_CA_FILE)")
    parser.add_argument("--once", action="store_true", help="run one pass, then exit")
    asked = parser.parse_args()
    for name in ("in", "filed", "refused", "out"):
        (asked.folder / name).mkdir(parents=True, exist_ok=True)
    given = read_given(asked.folder / "out")
    reported: set[Path] = set()
    with Client.from_token_file(asked.node, asked.token_file, ca_file=asked.ca_file) as client:
        while True:
            began = time.monotonic()
            try:
                take_in(client, asked.folder, reported)
                give_out(client, asked.folder / "out", given)
            except PrecintoError as error:
                # The node may be back at the next look.
                print(error, file=sys.stderr)
                if asked.once:
                    return 1
            if asked.once:
                return 0
            time.sleep(max(LOOK_EVERY, REST * (time.monotonic() - began)))


def take_in(client: Client, folder: Path, reported: set[Path]) -> None:
    """Files what is in `in`, in the order of arrival: nothing of a file that has an invalid record."""
    present = set((folder / "in").iterdir())
    files = {it for it in present if it.suffix.lower() in READERS and it.is_file()}
    skipped = {it for it in present - files if it.suffix.lower() not in UNFINISHED}
    for file in sorted(skipped - reported):
        print(f"{file}: not read, because it is not a .csv, .json or .jsonl file", file=sys.stderr)
    reported.clear()
    reported.update(skipped)
    for file, conflicts in in_order(files).items():
        problems = conflicts or file_whole(client, file)
        if problems:
            (folder / "refused" / f"{file.name}.problems.txt").write_text("\n".join(problems) + "\n")
        file.replace(folder / ("refused" if problems else "filed") / file.name)


def in_order(files: set[Path]) -> dict[Path, list[str]]:
    """Returns the files in the order of arrival, each with its conflicts.

    A rename sets a file's change time, and a write also its modification time. Two files conflict if they
    have different documents for one reference, and these times do not agree on which file is the later.
    """
    times = {it: (it.stat().st_ctime_ns, it.stat().st_mtime_ns) for it in files}
    conflicts: dict[Path, list[str]] = {it: [] for it in sorted(files, key=times.__getitem__)}
    seen: dict[str, list[tuple[Path, int]]] = {}
    for file, own in conflicts.items():
        # `file_whole` reports why a file cannot be read.
        with contextlib.suppress(TableError, ValueError):
            for _, document in read(file):
                if not isinstance(document, dict) or "reference" not in document:
                    continue
                reference, content = str(document["reference"]), hash(json.dumps(document, sort_keys=True))
                for other, theirs in seen.setdefault(reference, []):
                    is_later = times[file] != times[other] and times[file][1] >= times[other][1]
                    if other != file and theirs != content and not is_later:
                        problem = (
                            f"{other.name} and {file.name} differ in {reference}, and their times do not "
                            "show which is later: return them one at a time [unknown-order]"
                        )
                        own.append(problem)
                        conflicts[other].append(problem)
                seen[reference].append((file, content))
    return conflicts


def file_whole(client: Client, file: Path) -> list[str]:
    """Files all documents of a file, or says what is wrong with them."""
    try:
        found = list(read(file))
    except (TableError, ValueError) as error:
        return [str(error)]
    if not found:
        return ["the file has no records"]
    places, documents = zip(*found, strict=True)
    checked = client.control_results.file_each(list(documents), mode=BatchMode.CHECK, complete=True)
    problems = [
        f"{place}, {fault.pointer or 'the record'}: {fault.hint} [{fault.code}]"
        for place, filing in zip(places, checked, strict=True)
        for fault in filing.faults
    ]
    if problems:
        return problems
    filed = client.control_results.file_each(list(documents), mode=BatchMode.SKIP_BAD, complete=True)
    return [
        f"{place}: {filing.error}"
        for place, filing in zip(places, filed, strict=True)
        if filing.outcome is Outcome.REFUSED
    ]


def read(file: Path) -> Iterator[tuple[str, dict[str, Any]]]:
    """The documents of a file, each with its place."""
    if file.suffix.lower() == ".csv":
        for row in read_table(file):
            yield f"row {row.number}", row.document
    elif file.suffix.lower() == ".json":
        yield "document", json.loads(file.read_text(encoding="utf-8-sig"))
    else:
        for number, line in enumerate(file.read_text(encoding="utf-8-sig").split("\n"), 1):
            if line.strip():
                yield f"line {number}", json.loads(line)


State = tuple[str, str | None, bool]
"""Of a record: its commitment, why it no longer counts, and whether fields are missing."""


def read_given(folder: Path) -> dict[str, State]:
    """What the folder has of each record, by the names of the files."""
    given = {}
    for file in folder.glob("*.json"):
        try:
            content = json.loads(file.read_text(encoding="utf-8"))
            given[file.name] = (content["commitment"], content["withdrawn"], content["partial"])
        except (ValueError, KeyError, TypeError):
            print(f"{file}: was modified externally and will be rewritten", file=sys.stderr)
    return given


def give_out(client: Client, folder: Path, given: dict[str, State]) -> None:
    """Writes what is new of what partners share, and removes what they no longer do.

    Their nodes are told of everything that is read here, so each version is read once.
    """
    own = client.status().member
    outline = client.control_results.find(outline=True)
    shared = {
        name(it): it for it in outline if it.member != own and it.withdrawn != WithdrawalReason.RIGHTS
    }
    there = {file.name for file in folder.glob("*.json")}
    for file, record in shared.items():
        if file in there and given.get(file) == state(record):
            continue
        whole = client.control_results.show(record.id, member=record.member)
        if whole.document is not None:
            draft = folder / f"{file}.part"
            draft.write_text(json.dumps(as_json(whole)), encoding="utf-8")
            draft.replace(folder / file)
            given[file] = state(whole)
    for file in there - shared.keys():
        (folder / file).unlink()


def name(record: ControlResult) -> str:
    """Its file: the same for all versions."""
    return f"{record.member}-{record.id}.json"


def state(record: ControlResult) -> State:
    """Whatever changes when there is something new in it."""
    return record.commitment, record.withdrawn, record.partial


def as_json(record: ControlResult) -> dict[str, Any]:
    """What its file says."""
    return {
        "member": record.member,
        "record": record.id,
        "version": record.version,
        "transaction": record.transaction,
        "commitment": record.commitment,
        "withdrawn": record.withdrawn,
        "partial": record.partial,
        "document": record.document,
    }


if __name__ == "__main__":
    sys.exit(main())
