#!/usr/bin/env python3
"""File control results from one directory, and write partners' results to another (README.md)."""

from __future__ import annotations

import argparse
import contextlib
import json
import sys
import time
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from precinto import BatchMode, Client, ControlResult, Outcome, PrecintoError
from precinto.feed import Gone, RecordItem, Reset, Synced
from precinto.records import TableError, read_table

LOOK_EVERY = 5.0
"""Seconds between two passes. A long load of `out` is interrupted this often, to file what is in `in`."""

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
    with Client.from_token_file(asked.node, asked.token_file, ca_file=asked.ca_file) as client:
        return run(client, asked.folder, once=asked.once)


def run(client: Client, folder: Path, *, once: bool) -> int:
    """Exchanges files in both directions. With `once`, returns the exit status when `out` is current."""
    outbox = Outbox(folder / "out")
    reported: set[Path] = set()
    while True:
        outbox.remove_expired()
        try:
            take_in(client, folder, reported)
            if not outbox.update(client):
                continue
        except PrecintoError as error:
            # The node may be back at the next pass.
            print(error, file=sys.stderr)
            if once:
                return 1
        if once:
            return 0
        time.sleep(LOOK_EVERY)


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


class Outbox:
    """The directory `out`: a file for each partner's record in the node's feed.

    The files are the only stored state. Each run starts with the feed's complete listing, and reads a
    document only if its digest differs from the file's, because the owner is notified of every read.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.cursor: str | None = None
        self.heads: dict[str, dict[str, Any]] = {}
        """The content of each file except the document, by the file's name."""
        self.unlisted: set[str] = set()
        """Files that the current listing has not named yet."""
        for file in folder.glob("*.json"):
            if content := self.load(file.name):
                self.heads[file.name] = {name: it for name, it in content.items() if name != "document"}

    def load(self, name: str) -> dict[str, Any] | None:
        """Returns the content of a file; `None` if the file is missing or damaged."""
        try:
            content: dict[str, Any] = json.loads((self.folder / name).read_text(encoding="utf-8"))
            is_expired(content)
            if {"commitment", "partial", "document"} <= content.keys():
                return content
        except FileNotFoundError:
            return None
        except (ValueError, TypeError, AttributeError):
            pass
        print(f"{self.folder / name}: was modified externally and will be rewritten", file=sys.stderr)
        return None

    def remove_expired(self) -> None:
        """Removes the files whose retention period has ended, also while the node is unreachable."""
        for name in [name for name, it in self.heads.items() if is_expired(it)]:
            self.remove(name)

    def update(self, client: Client) -> bool:
        """Applies the feed's items since the last call; returns `False` if it interrupts a long load."""
        until = time.monotonic() + LOOK_EVERY
        own, there = client.status().member, {file.name for file in self.folder.glob("*.json")}
        if there != self.heads.keys() | self.unlisted:
            # Somebody added or removed a file, which only a complete listing corrects.
            self.cursor, self.heads = None, {name: it for name, it in self.heads.items() if name in there}
        for page in client.feed(after=self.cursor, types=["control-result"]):
            for item in page.items:
                match item:
                    case Reset():
                        self.unlisted = {file.name for file in self.folder.glob("*.json")}
                    case RecordItem() if item.record.member != own:
                        self.store(client, item)
                    case Gone():
                        self.remove(file_name(item))
                    case Synced():
                        for name in list(self.unlisted):
                            self.remove(name)
            self.cursor = page.next
            if page.more and time.monotonic() >= until:
                return False
        return True

    def store(self, client: Client, item: RecordItem) -> None:
        """Writes a record's file, unless the file is current."""
        name, head = file_name(item.record), head_of(item)
        self.unlisted.discard(name)
        if self.heads.get(name) == head:
            return
        old = self.load(name) if name in self.heads else None
        if old and (
            old.get("digest") == item.digest
            or item.is_whole_copy(old["commitment"], partial=old["partial"])
        ):
            document = old["document"]
        elif (document := client.control_results.document_of(item.record)) is None:
            # The record changed meanwhile, and the feed has a further item.
            self.remove(name)
            return
        draft = self.folder / f"{name}.part"
        draft.write_text(json.dumps({**head, "document": document}), encoding="utf-8")
        draft.replace(self.folder / name)
        self.heads[name] = head

    def remove(self, name: str) -> None:
        """Removes a file, if it exists."""
        (self.folder / name).unlink(missing_ok=True)
        self.heads.pop(name, None)
        self.unlisted.discard(name)


def file_name(record: ControlResult | Gone) -> str:
    """Returns the name of a record's file, which is the same for all versions."""
    return f"{record.member}-{record.id}.json"


def is_expired(head: dict[str, Any]) -> bool:
    """Whether a file's retention period has ended. Files of earlier releases state none."""
    until = head.get("keep_until")
    return until is not None and datetime.fromisoformat(until) <= datetime.now(UTC)


def head_of(item: RecordItem) -> dict[str, Any]:
    """Returns the content of a record's file except the document."""
    record: ControlResult = item.record
    sharing = record.sharing
    until = sharing.keep_until if sharing else None
    return {
        "member": record.member,
        "record": record.id,
        "version": record.version,
        "transaction": record.transaction,
        "commitment": record.commitment,
        "withdrawn": record.withdrawn,
        "partial": record.partial,
        "agreements": list(sharing.agreements) if sharing else [],
        "purposes": list(sharing.purposes) if sharing else [],
        "keep_until": until.isoformat(timespec="milliseconds") if until else None,
        "digest": item.digest,
    }


if __name__ == "__main__":
    sys.exit(main())
