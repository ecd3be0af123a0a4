"""The national system behind the proxy: writers, and an observer of the mirror's database."""

import json
import random
import secrets
import time
from collections import Counter
from dataclasses import dataclass, field
from threading import Event
from typing import Any

import psycopg

from network import MEMBER, PATIENCE_S, Api

TRANSITIONS = 100
"""Transitions after which a writer takes a new authorization; the ledger allows 128."""


@dataclass
class Write:
    """A request, and the transaction that was first reported for it."""

    number: str
    action: str
    key: str = field(default_factory=lambda: secrets.token_hex(12))
    transaction: str = ""

    @property
    def reference(self) -> str:
        """The text that identifies the request in the ledger's history; a certification has none."""
        return "" if self.action == "certify" else self.key

    def send(self, api: Api, *, keyed: bool) -> tuple[int, Any]:
        body: dict[str, object] = {"scheme": "aeo", "identifier": self.number, "number": self.number}
        if self.action == "certify":
            body |= {"types": ["AEOS"], "roles": ["importer"], "valid_from": "2020-01-01"}
        else:
            body |= {"class": "security", "reference": self.reference}
        path = f"/v1/aeo/authorizations/{self.action}".removesuffix("/certify")
        return api.send(f"{path}?wait=committed", json.dumps(body).encode(), self.key if keyed else None)


class Writer:
    """Suspends and reinstates one authorization after the other."""

    def __init__(self, api: Api, *, keyed: bool) -> None:
        self.api = api
        self.keyed = keyed
        self.name = secrets.token_hex(4).upper()
        self.writes: list[Write] = []
        self.progress: list[float] = []
        self.responses = Counter[str]()
        self.repetitions = 0
        self.is_abandoned = Event()
        self.violations: list[str] = []

    def commit(self, write: Write) -> str:
        """Repeats a request until its outcome is final. Returns the transaction, or the refusal."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            status, body = write.send(self.api, keyed=self.keyed)
            if status == 200 and body["status"] == "committed":
                return str(body["id"])
            code = str(body.get("code") or body["status"])
            self.responses[code] += 1
            is_open = status in (0, 202) or status >= 500 or body.get("retryable") or code == "not-newest"
            if not is_open or time.monotonic() > deadline:
                assert not self.keyed, f"{write} failed with {status}: {body}"
                self.violations.append(f"{write} failed with {status}: {body}")
                return code
            if self.is_abandoned.wait(0.2):
                return code

    def write(self) -> None:
        authorization, index = divmod(len(self.writes), TRANSITIONS)
        action = "suspend" if index % 2 else "reinstate" if index else "certify"
        write = Write(f"W{self.name}N{authorization}", action)
        write.transaction = self.commit(write)
        self.writes.append(write)
        self.progress.append(time.monotonic())

    def run(self, stop: Event) -> None:
        """Writes until stopped. After about half of the writes, repeats a recent or an older write."""
        while not stop.wait(random.uniform(0.1, 0.5)):
            self.write()
            if random.random() < 0.5:
                earlier = random.choice(random.choice([self.writes[-5:], self.writes]))
                self.repetitions += 1
                if (reported := self.commit(earlier)) != earlier.transaction:
                    self.violations.append(f"the repetition of {earlier} reported {reported}")


def history(api: Api, number: str) -> list[tuple[str, str, str]]:
    """Returns the action, reference and transaction of each transition that a node has stored."""
    entries: list[Any] = []
    while True:
        path = f"/v1/aeo/numbers/{MEMBER}/{number}/history?consistency=linearizable&from={len(entries)}"
        status, page = api.send(path)
        assert status == 200, page
        if not page["entries"]:
            return [(it["action"], it["reference"], it["transaction"]) for it in entries]
        entries += page["entries"]


STATE = """
    SELECT number, height,
        (SELECT count(*) FROM aeo_transition t WHERE (t.member, t.number) = (s.member, s.number)), standing
    FROM aeo_standing s WHERE member = %s
"""


class Observer:
    """Polls the mirror's database, and checks that no authorization returns to an older state."""

    def __init__(self, database: str) -> None:
        self.database = database
        self.progress: list[float] = []
        self.violations: list[str] = []

    def run(self, stop: Event) -> None:
        before: dict[str, tuple[Any, ...]] = {}
        with psycopg.connect(self.database, autocommit=True) as connection:
            while not stop.wait(0.05):
                now = {row[0]: row[1:] for row in connection.execute(STATE, [MEMBER])}
                if now == before:
                    continue
                self.progress.append(time.monotonic())
                for number, old in before.items():
                    new = now.get(number)
                    if new is None or new[0] < old[0] or new[1] < old[1]:
                        self.violations.append(f"the mirror moved {number} back from {old} to {new}")
                for number, (_, count, standing) in now.items():
                    if standing != ("valid" if count % 2 else "suspended"):
                        self.violations.append(f"the mirror has {number} as {standing} after {count} transitions")
                before = now
