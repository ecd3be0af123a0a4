"""Selects declarations for a control, files the results, and reacts when a finding is retracted.

    risk_system.py --node http://127.0.0.1:8702 --token-file network/nodes/2/tokens/officer COMMAND

    select DECLARATIONS.jsonl    screens and scores each declaration, and prints the decisions
    file REFERENCE RESULT.json   files the control result of a selected declaration
    follow [--once]              screens a declaration again when a finding that flagged it changes, and
                                 prints the decision if its reason or its findings are different

Each decision is one line of JSON. Its `selection` is null if the consignment can be released. An SQLite
file holds the declarations that await their control, their flags, and the cursor of the feed.
"""

from __future__ import annotations

import argparse
import json
import sqlite3
import sys
from collections.abc import Iterable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from precinto import Client, PrecintoError
from precinto.analytics import ScreenedDeclaration
from precinto.feed import FindingItem, Gone, RecordItem, Reset
from precinto.records import Fault

Json = dict[str, Any]

SCHEMA = """
CREATE TABLE IF NOT EXISTS selected (reference TEXT PRIMARY KEY, declaration TEXT, selection TEXT);
CREATE TABLE IF NOT EXISTS flags (
    reference TEXT REFERENCES selected ON DELETE CASCADE, member TEXT, id TEXT,
    UNIQUE (reference, member, id)
);
CREATE INDEX IF NOT EXISTS flags_by_finding ON flags (member, id);
CREATE TABLE IF NOT EXISTS feed (one INTEGER PRIMARY KEY, cursor TEXT);
PRAGMA foreign_keys = ON;
"""


def selection_of(result: ScreenedDeclaration, threshold: float) -> Json | None:
    """Returns the `selection` of the future control result, or `None` to release the consignment."""
    score = result.score
    scored = {"model": score.model, "score": f"{score.score:.6f}"} if score else {}
    targeted: Json = {}
    if result.screening.flagged:
        targeted = {"reason": "intelligence", "rule": "screening-flag"}
    # A trader must gain nothing from a mistyped or missing value.
    elif result.faults or (score and score.absent):
        targeted = {"reason": "risk-rule", "rule": "incomplete-declaration"}
    elif score and score.score >= threshold:
        targeted = {"reason": "model"}
    # The draw comes first. If flags or high scores took declarations away from the random controls, those
    # would no longer be a fair sample. The rule and the score stay in the result, and confirm that order.
    if result.random:
        return {**targeted, "reason": "random", **scored}
    return {**targeted, **scored} if targeted else None


def changed_result(item: object) -> tuple[str, str] | None:
    """Returns the owner and id of the control result, if an item of the feed can end a flag."""
    match item:
        case FindingItem(finding=finding, revision=revision) if revision:
            return finding["member"], finding["id"]
        case Gone(member=member, id=record_id):
            return member, record_id
        # The member's own results are never `finding` items.
        case RecordItem(record=record):
            return record.member, record.id
    return None


def describe(faults: Iterable[Fault]) -> list[str]:
    """Returns a line of text for each validation error or warning."""
    return [f"{it.pointer}: {it.hint}" if it.pointer else it.hint for it in faults]


class RiskSystem:
    """The decisions of one administration."""

    def __init__(
        self, client: Client, database: sqlite3.Connection, threshold: float, share: float
    ) -> None:
        self._client = client
        self._database = database
        self._threshold = threshold
        self._random_share = share
        database.executescript(SCHEMA)

    def select(self, declarations: list[Json]) -> None:
        """Decides which declarations get a control."""
        with self._transaction():
            self._decide(declarations)

    def file(self, reference: str, result: Json) -> None:
        """Files a control result with the reason for its selection, and forgets the declaration."""
        with self._transaction():
            selections = self._column("SELECT selection FROM selected WHERE reference = ?", reference)
            if not selections:
                raise ValueError(f"the declaration {reference!r} does not await a control")
            document = result | {"selection": json.loads(selections[0])}
            query = "SELECT member, id FROM flags WHERE reference = ? AND member != ? ORDER BY rowid"
            flag = self._database.execute(query, (reference, self._client.status().member)).fetchone()
            if flag and document["selection"]["reason"] == "intelligence":
                document["prompted_by"] = {"member": flag[0], "id": flag[1]}
            # Filing the same document again changes nothing, so a crash before the commit does no harm.
            # With `complete`, the node fills in `entered`, `hs_edition` and `author.pseudonym` if needed.
            (filing,) = self._client.control_results.file_each([document], complete=True)
            if filing.outcome not in ("filed", "unchanged", "proposed"):
                causes = describe(filing.faults) or [str(filing.error or filing.outcome)]
                raise ValueError("\n  ".join(["the result is not filed:", *causes]))
            self._database.execute("DELETE FROM selected WHERE reference = ?", (reference,))
        for warning in describe(filing.warnings):
            print(f"warning: {warning}", file=sys.stderr)
        print(json.dumps({"reference": reference, "outcome": filing.outcome, "id": filing.id}))

    def follow(self, wait: float) -> None:
        """Reads the feed to its end, and screens the declarations again whose findings have changed."""
        cursor = next(iter(self._column("SELECT cursor FROM feed")), None)
        # Retractions arrive whatever the feed's `concerns` select.
        for page in self._client.feed(after=cursor, types=["finding", "control-result"], wait=wait):
            with self._transaction():
                references = set()
                for item in page.items:
                    if isinstance(item, Reset):
                        # The feed does not repeat every change that happened before the reset.
                        references.update(self._column("SELECT reference FROM flags"))
                    elif key := changed_result(item):
                        query = "SELECT reference FROM flags WHERE member = ? AND id = ?"
                        references.update(self._column(query, *key))
                query = "SELECT declaration FROM selected WHERE reference = ?"
                declarations = [json.loads(self._column(query, it)[0]) for it in sorted(references)]
                self._decide(declarations, only_changes=True)
                self._database.execute("REPLACE INTO feed VALUES (1, ?)", (page.next,))

    def _decide(self, declarations: list[Json], *, only_changes: bool = False) -> None:
        results = self._client.analytics.screen(declarations, reasons=0, random_share=self._random_share)
        incomplete: set[str] = set()
        for declaration, result in zip(declarations, results, strict=True):
            screening = result.screening
            incomplete.update(screening.findings_incomplete)
            selection = selection_of(result, self._threshold)
            if only_changes and selection and self._is_stored(result, selection):
                continue
            self._database.execute("DELETE FROM selected WHERE reference = ?", (result.reference,))
            if selection and result.reference:
                row = (result.reference, json.dumps(declaration), json.dumps(selection))
                self._database.execute("INSERT INTO selected VALUES (?, ?, ?)", row)
                flags = [(result.reference, it.member, it.id) for it in screening.findings]
                self._database.executemany("INSERT INTO flags VALUES (?, ?, ?)", flags)
            decision = {
                "reference": result.reference,
                "selection": selection,
                "findings": [f"{it.member}/{it.id}" for it in screening.findings],
                "lookouts": [it.reason for it in screening.lookouts],
                "withheld": screening.withheld,
                "errors": describe(result.faults + result.invalid_values),
            }
            print(json.dumps(decision), flush=True)
        if incomplete:
            owners = ", ".join(sorted(incomplete))
            print(f"warning: flags may be missing: the node lacks findings of {owners}", file=sys.stderr)

    def _is_stored(self, result: ScreenedDeclaration, selection: Json) -> bool:
        """Whether the declaration already awaits a control for this reason, with the same findings."""
        reference = result.reference or ""
        selections = self._column("SELECT selection FROM selected WHERE reference = ?", reference)
        flags = self._database.execute("SELECT member, id FROM flags WHERE reference = ?", (reference,))
        has_same_flags = set(flags) == {(it.member, it.id) for it in result.screening.findings}
        return has_same_flags and [json.loads(it)["reason"] for it in selections] == [selection["reason"]]

    @contextmanager
    def _transaction(self) -> Iterator[None]:
        # Take the write lock before screening. Otherwise `follow` could pass a retraction while another
        # process has received the flag, but has not yet stored it.
        with self._database:
            self._database.execute("BEGIN IMMEDIATE")
            yield

    def _column(self, query: str, *values: str) -> list[str]:
        return [row[0] for row in self._database.execute(query, values)]


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(description="Select declarations for a control.")
    parser.add_argument("--node", required=True)
    parser.add_argument("--token-file", required=True)
    parser.add_argument("--database", default="risk-system.sqlite")
    parser.add_argument("--threshold", type=float, default=0.5, help="lowest score that leads to a control")
    parser.add_argument("--random-share", type=float, default=0.05, help="share of random controls")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("select").add_argument("declarations", type=Path)
    filing = commands.add_parser("file")
    filing.add_argument("reference")
    filing.add_argument("result", type=Path)
    commands.add_parser("follow").add_argument("--once", action="store_true", help="stop at the feed's end")
    args = parser.parse_args(arguments)
    try:
        with (
            Client.from_token_file(args.node, args.token_file) as client,
            closing(sqlite3.connect(args.database, timeout=600)) as database,
        ):
            system = RiskSystem(client, database, args.threshold, args.random_share)
            if args.command == "select":
                lines = args.declarations.read_bytes().splitlines()
                system.select([json.loads(it) for it in lines if it.strip()])
            elif args.command == "file":
                system.file(args.reference, json.loads(args.result.read_bytes()))
            else:
                system.follow(wait=0)
                while not args.once:
                    system.follow(wait=30)
    except (PrecintoError, OSError, ValueError, sqlite3.Error) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        pass
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
