#!/usr/bin/env python3
"""File control results from one directory, and write partners' results to another (README.md)."""

from __future__ import annotations

import argparse
import fcntl
import itertools
import json
import os
import re
import subprocess
import sys
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from precinto import Client, ControlResult, PrecintoError
from precinto.feed import Gone, RecordItem, Reset, Synced

POLL_INTERVAL = 5.0
"""Seconds between two passes. A long update of `out` pauses at this interval to process `in`."""

DOCUMENTS = (".json", ".jsonl")
READABLE = (".csv", ".tsv", ".xlsx", ".xls", ".ods", *DOCUMENTS)
UNFINISHED = (".part", ".tmp")
"""Extensions of files that are still being written, and need no message."""

REFUSED = 1
INCOMPLETE = 3
"""Exit codes, which match those of `precinto`."""
TEMPORARY = re.compile(
    r"\[(budget-exceeded|clock-wrong|disk-full|expired|expired-by-clock|history-disputed|index-incomplete"
    r"|internal|no-leader|node-stopping|not-caught-up|outcome-unknown|overloaded|pending-exists|queue-full"
    r"|request-timeout)\]"
)
"""Errors of single records for which `precinto` exits with 1, although the file is not at fault."""


def main() -> int:
    """Runs the program."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "folder", type=Path, help="parent of in, filed, refused and out (created if missing)"
    )
    parser.add_argument("--node", required=True, metavar="URL", help="address of the administration's node")
    parser.add_argument("--token-file", required=True, type=Path, help="file with the account's token")
    parser.add_argument("--ca-file", help="PEM file of the node's CA (default: $PRECINTO_CA_FILE)")
    parser.add_argument("--mapping", type=Path, help="mapping file for all tables")
    parser.add_argument("--precinto", default="precinto", help="the binary (default: the one in PATH)")
    parser.add_argument("--once", action="store_true", help="run one pass, then exit")
    args = parser.parse_args()
    folder = args.folder.absolute()  # No file name may look like an option.
    for name in ("in", "filed", "refused", "out"):
        (folder / name).mkdir(parents=True, exist_ok=True)
    node, _, channel = args.node.rstrip("/").partition("/channels/")
    command = [args.precinto, "--json", f"--url={node}", f"--channel={channel or 'main'}"]
    command += [
        f"--token-file={args.token_file}",
        *([f"--ca-file={args.ca_file}"] if args.ca_file else []),
    ]
    with (folder / ".lock").open("a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print(f"{folder}: another adapter is using this directory", file=sys.stderr)
            return INCOMPLETE
        with Client.from_token_file(args.node, args.token_file, ca_file=args.ca_file) as client:
            return run(client, Inbox(folder, command, args.mapping), Outbox(folder / "out"), once=args.once)


def run(client: Client, inbox: Inbox, outbox: Outbox, *, once: bool) -> int:
    """Exchanges files in both directions. With `once`, returns the exit code when `out` is current."""
    while True:
        outbox.remove_expired()
        is_done = inbox.process_files()
        try:
            if not outbox.update(client):
                continue
        except PrecintoError as error:
            # The node may be back at the next pass.
            print(error, file=sys.stderr)
            is_done = False
        if once:
            return (
                REFUSED
                if "refused" in inbox.used
                else INCOMPLETE
                if "proposed" in inbox.used or not is_done
                else 0
            )
        time.sleep(POLL_INTERVAL)


class PostponedError(Exception):
    """The oldest waiting file has no final outcome yet, so the next pass tries it again."""


class Inbox:
    """The directory `in`. The `precinto` binary reads its files and submits their records."""

    def __init__(self, folder: Path, command: list[str], mapping: Path | None) -> None:
        self.folder = folder
        self.command = command
        self.table_options = [f"--mapping={mapping}"] if mapping else []
        self.skipped: set[Path] = set()
        self.used: set[str] = set()
        """The directories to which this run has moved files."""

    def process_files(self) -> bool:
        """Submits the files of the directory `in`, oldest first. Returns `False` if some must wait."""
        present = set((self.folder / "in").iterdir())
        files = {it for it in present if it.suffix.lower() in READABLE and it.is_file()}
        skipped = {it for it in present - files if it.suffix.lower() not in UNFINISHED}
        for file in sorted(skipped - self.skipped):
            print(f"{file}: not read, because it is not a file of {', '.join(READABLE)}", file=sys.stderr)
        self.skipped = skipped
        try:
            arrived = dict(sorted(((it, times(it)) for it in files), key=lambda it: it[1]))
            for file, problems in self.conflicts(arrived).items():
                self.move(file, "refused", problems)
                del arrived[file]
            for file, seen in arrived.items():
                report, problems = self.call(file)
                if times(file) != seen:
                    raise PostponedError(f"{file} has changed during this pass")
                self.move(
                    file, "refused" if problems else "proposed" if report["proposed"] else "filed", problems
                )
        except (PostponedError, OSError) as error:
            print(f"files are waiting in {self.folder / 'in'}: {error}", file=sys.stderr)
            return False
        return True

    def call(self, file: Path, *options: str) -> tuple[dict[str, Any], list[str]]:
        """Runs `precinto` on a file, and returns the report and the errors in the file.

        Raises `PostponedError` if the command fails for a reason other than the file's content.
        """
        verb = ["file"] if file.suffix.lower() in DOCUMENTS else ["import", *self.table_options]
        process = subprocess.run(  # noqa: S603
            [*self.command, "record", *verb, *options, "control-result", file],
            env={name: it for name, it in os.environ.items() if name != "PRECINTO_AT"},
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            check=False,
        )
        report = json.loads(process.stdout) if process.stdout and process.returncode in (0, REFUSED) else {}
        lines = process.stderr.splitlines()
        has_error = bool(lines) and lines[-1].startswith('{"error":')
        error = json.loads(lines.pop())["error"] if has_error else None
        lines += describe(report)
        lines += [f"{error['detail']} [{error['code']}] {error.get('hint', '')}"] if error else []
        if process.returncode == 0:
            for line in lines:
                print(f"{file}: {line}", file=sys.stderr)
            return report, []
        # A bad certificate, token file or mapping has the same exit code as a bad file.
        blames_file = (
            not error
            or error["code"] in ("bad-records", "bad-rows")
            or f"{file.parent}/" in error["detail"]
        )
        if process.returncode == REFUSED and blames_file and not any(map(TEMPORARY.search, lines)):
            return report, lines or ["the node refused a record"]
        raise PostponedError(f"{file.name}: {'; '.join(lines[-3:])} (exit code {process.returncode})")

    def move(self, file: Path, directory: str, problems: list[str]) -> None:
        """Moves a file to a name that is free in `directory`. The lock keeps that name free."""
        (self.folder / directory).mkdir(exist_ok=True)
        stem = os.fsdecode(os.fsencode(file.stem)[:220])  # A name has at most 255 bytes.
        for number in itertools.count(1):
            target = self.folder / directory / f"{stem}{f'.{number}' if number > 1 else ''}{file.suffix}"
            errors = Path(f"{target}.problems.txt")
            if not (os.path.lexists(target) or os.path.lexists(errors)):
                break
        if problems:
            errors.write_text("\n".join(problems) + "\n", encoding="utf-8", errors="backslashreplace")
        if directory != "filed":
            reason = problems[0] if problems else "the records await a supervisor's approval"
            print(f"{file}: {directory}, as {target}: {reason}", file=sys.stderr)
        file.rename(target)
        self.used.add(directory)

    def conflicts(self, arrived: dict[Path, tuple[int, int]]) -> dict[Path, list[str]]:
        """Finds the files that have different versions of a record, and whose order is unknown."""

        def is_before(first: Path, second: Path) -> bool:
            return arrived[first] != arrived[second] and arrived[first][1] <= arrived[second][1]

        found: dict[Path, list[str]] = {}
        if all(itertools.starmap(is_before, itertools.pairwise(arrived))):
            return found
        seen: dict[str, list[tuple[Path, int]]] = {}
        for file in arrived:
            for document in self.documents(file):
                reference = str(document["reference"])
                content = hash(json.dumps(document, sort_keys=True))
                for other, theirs in seen.setdefault(reference, []):
                    if other != file and theirs != content and not is_before(other, file):
                        for it in (other, file):
                            found.setdefault(it, []).append(
                                f"{other.name} and {file.name} differ in {reference}, and their times do "
                                "not show which is later: return them one at a time [unknown-order]"
                            )
                seen[reference].append((file, content))
        return found

    def documents(self, file: Path) -> list[dict[str, Any]]:
        """Returns a file's documents, for `conflicts`. Their errors are reported when they are filed."""
        if file.suffix.lower() not in DOCUMENTS:
            report, _ = self.call(file, "--dry-run", "--show=65535")
            return [it["document"] for it in report.get("understood", [])]
        for texts in ([content := file.read_bytes()], content.strip().splitlines()):
            try:
                values = [json.loads(it) for it in texts if it.strip()]
            except (ValueError, RecursionError):
                continue
            values = [it for value in values for it in (value if isinstance(value, list) else [value])]
            return [it for it in values if isinstance(it, dict) and "reference" in it]
        return []


def times(file: Path) -> tuple[int, int]:
    """Returns the time of a file's last rename or write, and that of its last write."""
    status = file.stat()
    return status.st_ctime_ns, status.st_mtime_ns


def describe(report: dict[str, Any]) -> list[str]:
    """Returns the errors, notices and amounts in a report of `record import` or `record file`."""
    if "errors" in report:
        lines = [f"line {it['line']}: {it['field']} {it['reason']} {it['hint']}" for it in report["errors"]]
        return lines + [it["detail"] for it in (*report["notices"], *report.get("amounts", []))]
    return [
        f"line {it['line']}: {cause.get('detail') or cause['pointer']} [{cause['code']}] {cause['hint']}"
        for it in report.get("refused", [])
        for cause in it["faults"] or [it["error"]]
    ]


class Outbox:
    """The directory `out`: a file for each partner's record in the node's feed.

    The files are the only stored state. Each run starts with the feed's complete listing, and reads a
    document only if its digest differs from the file's, because the owner is notified of every read.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.cursor: str | None = None
        self.metadata_by_file: dict[str, dict[str, Any]] = {}
        """The content of each file except the document, by the file's name."""
        self.unlisted: set[str] = set()
        """Files that the current listing has not named yet."""
        for file in folder.glob("*.json"):
            if content := self.load(file.name):
                self.metadata_by_file[file.name] = {
                    name: it for name, it in content.items() if name != "document"
                }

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
        for name in [name for name, it in self.metadata_by_file.items() if is_expired(it)]:
            self.remove(name)

    def update(self, client: Client) -> bool:
        """Applies the feed's items since the last call; returns `False` if it interrupts a long load."""
        until = time.monotonic() + POLL_INTERVAL
        own = client.status().member
        existing = {file.name for file in self.folder.glob("*.json")}
        if existing != self.metadata_by_file.keys() | self.unlisted:
            # Somebody added or removed a file, which only a complete listing corrects.
            self.cursor = None
            self.metadata_by_file = {
                name: it for name, it in self.metadata_by_file.items() if name in existing
            }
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
        name = file_name(item.record)
        metadata = metadata_of(item)
        self.unlisted.discard(name)
        if self.metadata_by_file.get(name) == metadata:
            return
        old = self.load(name) if name in self.metadata_by_file else None
        if old and (
            old.get("digest") == item.digest
            or item.is_whole_copy(old["commitment"], partial=old["partial"])
        ):
            document = old["document"]
        elif (document := client.control_results.document_of(item.record)) is None:
            # The record has changed meanwhile. A later item of the feed reports that change.
            self.remove(name)
            return
        draft = self.folder / f"{name}.part"
        draft.write_text(json.dumps({**metadata, "document": document}), encoding="utf-8")
        draft.replace(self.folder / name)
        self.metadata_by_file[name] = metadata

    def remove(self, name: str) -> None:
        """Removes a file, if it exists."""
        (self.folder / name).unlink(missing_ok=True)
        self.metadata_by_file.pop(name, None)
        self.unlisted.discard(name)


def file_name(record: ControlResult | Gone) -> str:
    """Returns the name of a record's file, which is the same for all versions."""
    return f"{record.member}-{record.id}.json"


def is_expired(metadata: dict[str, Any]) -> bool:
    """Whether a file's retention period has ended. Files of earlier releases state none."""
    until = metadata.get("keep_until")
    return until is not None and datetime.fromisoformat(until) <= datetime.now(UTC)


def metadata_of(item: RecordItem) -> dict[str, Any]:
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
