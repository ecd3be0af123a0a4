"""Tests the mirror with a real network and PostgreSQL. After any crash, it must match the ledger again."""

from __future__ import annotations

import time
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, date, datetime, timedelta
from functools import partial
from importlib import import_module
from typing import Any

import psycopg
import pytest
from processes import HERE, Mirror, Postgres

from network import Network, eventually
from precinto import Amendment, Certification, Change, Client, Decision, PrecintoError, Retry
from precinto.feed import AuthorizationItem

LOADED = 500
LAST_DAY = datetime.now(UTC).date() + timedelta(days=3_650)
ARRANGEMENT = [
    "--party",
    "uy-dna",
    "--party",
    "br-rfb",
    "--types",
    "AEOS",
    "--roles",
    "importer",
    "--from",
    "2020-01-01",
]


@pytest.fixture(scope="module")
def ledger(network: Network) -> Network:
    """A network with `LOADED` authorizations."""
    with network.client(1) as uruguay:
        list(uruguay.aeo.import_rows([form(f"MIRROR{it}", f"MI-{it}") for it in range(LOADED)], wait=30))
    return network


@pytest.fixture(scope="module")
def postgres() -> Iterator[Postgres]:
    """One database, so that only the first test loads the list."""
    postgres = Postgres()
    yield postgres
    postgres.close()


def form(identifier: str, number: str, **changes: Any) -> Certification:
    values: dict[str, Any] = {
        "scheme": "aeo",
        "identifier": identifier,
        "number": number,
        "types": ["AEOS"],
        "roles": ["importer"],
        "valid_from": date(2020, 1, 1),
        "valid_until": LAST_DAY,
        "consent": True,
        "publish": True,
    }
    return Certification(**{**values, **changes})


def change(number: int, reason: str = "examination", **changes: Any) -> Change:
    return Change(
        scheme="aeo", identifier=f"MIRROR{number}", number=f"MI-{number}", reason=reason, **changes
    )


COLUMNS = (
    "member, number, operator, identifier, types, roles, consent, valid_from, valid_until, standing, since"
)


def ledgers_list(client: Client) -> list[tuple[Any, ...]]:
    listed = [
        (
            it.member,
            it.number,
            it.operator,
            it.identifier and it.identifier.value,
            [kind.value for kind in it.types],
            [role.value for role in it.roles],
            it.consent,
            it.valid_from,
            it.valid_until,
            it.standing.value,
            it.since,
        )
        for it in client.aeo.list()
    ]
    return sorted(listed, key=lambda row: row[:2])


def equals_the_ledger(postgres: Postgres, client: Client) -> None:
    """Waits until the mirror matches the ledger. No writes may be in progress."""
    order = 'ORDER BY member COLLATE "C", number COLLATE "C"'
    until = time.monotonic() + 180
    query = f"SELECT {COLUMNS} FROM aeo_standing {order}"
    # Read both sides again each time, because the client's node may also be behind.
    while (mirrored := postgres.rows(query)) != (expected := ledgers_list(client)):
        if time.monotonic() > until:
            missing = [row for row in expected if row not in mirrored]
            strange = [row for row in mirrored if row not in expected]
            pytest.fail(f"not mirrored: {missing[:5]}, instead: {strange[:5]}")
        time.sleep(0.1)


def standing(postgres: Postgres, number: int) -> list[tuple[Any, ...]]:
    return postgres.rows("SELECT standing FROM aeo_standing WHERE number = %s", f"MI-{number}")


def pages_loaded(postgres: Postgres, pages: int) -> list[tuple[Any, ...]]:
    """Returns a row once the mirror has started and has loaded this number of pages."""
    query = "SELECT 1 FROM mirror_state WHERE (SELECT count(*) FROM aeo_authorization) >= 100 * %s"
    return postgres.rows(query, pages)


def test_a_load_that_is_killed_goes_on(ledger: Network, postgres: Postgres) -> None:
    with ledger.client(1) as uruguay, ledger.client(1, "supervisor") as chief:
        # Make each kind of change that a list of current states would not show.
        tomorrow = datetime.now(UTC) + timedelta(days=1)
        uruguay.aeo.suspend(change(10, effective=tomorrow))
        terms = {"scheme": "aeo", "identifier": "MIRROR11", "number": "MI-11", "types": ["AEOC"]}
        passed = (tomorrow - timedelta(days=30)).date()
        ended = Amendment(**terms, roles=["carrier"], valid_until=passed, consent=False)  # type: ignore[arg-type]
        uruguay.aeo.amend(ended)
        proposal = uruguay.aeo.annul(change(12, "false-information")).id
        chief.aeo.approve(Decision(number="MI-12", proposal=proposal))
        next_year = (tomorrow + timedelta(days=300)).date()
        uruguay.aeo.certify(form("MIRRORNEXT", "MI-NEXT", valid_from=next_year))
        uruguay.aeo.certify(form("MIRRORPRIVATE", "MI-PRIVATE", publish=False, valid_until=None))

        kills = 0
        for begun in (1, 3):
            mirror = Mirror(ledger, 1, postgres.url)
            eventually("pages are loaded", partial(pages_loaded, postgres, begun))
            mirror.kill()
            kills += len(postgres.rows("SELECT 1 FROM mirror_state WHERE load_cursor IS NOT NULL"))
            # Change the ledger between the restarts.
            uruguay.aeo.suspend(change(20 + begun))
        assert kills, "the load was never killed in the middle"
        mirror = Mirror(ledger, 1, postgres.url)
        try:
            equals_the_ledger(postgres, uruguay)
        finally:
            mirror.kill()
        scheduled = "SELECT action FROM aeo_transition WHERE number = 'MI-10' AND effective_at > now()"
        assert postgres.rows(scheduled) == [("suspend",)]
        assert standing(postgres, 11) == [("expired",)]
        assert standing(postgres, 12) == [("annulled",)]


def test_news_change_the_row_and_force(ledger: Network, postgres: Postgres) -> None:
    mirror = Mirror(ledger, 2, postgres.url)
    try:
        with ledger.client(1) as uruguay, ledger.client(2) as brazil:
            equals_the_ledger(postgres, brazil)
            suspended = uruguay.aeo.suspend(change(1, reference="RES-7"))
            eventually("the row changes", lambda: standing(postgres, 1) == [("suspended",)] or None)
            assert not postgres.rows("SELECT 1 FROM aeo_in_force WHERE number = 'MI-1'")
            history = postgres.rows(
                "SELECT action, reason, reference, transaction FROM aeo_transition"
                " WHERE number = 'MI-1' ORDER BY sequence"
            )
            assert [it[0] for it in history] == ["certify", "suspend"]
            assert history[1][1:] == ("examination", "RES-7", suspended.id)
            uruguay.aeo.reinstate(change(1, "criteria"))
            eventually("it is back in force", lambda: standing(postgres, 1) == [("valid",)] or None)
            # A change that takes effect tomorrow does not affect today's status.
            tomorrow = datetime.now(UTC) + timedelta(days=1)
            uruguay.aeo.suspend(change(2, effective=tomorrow))
            last = uruguay.aeo.withdraw(change(3, "holder-request"))
            eventually("the last is there", lambda: standing(postgres, 3) == [("withdrawn",)] or None)
            assert standing(postgres, 2) == [("valid",)]
            eventually("the node is as far", lambda: brazil.status().height >= (last.height or 0) or None)
            equals_the_ledger(postgres, brazil)
    finally:
        mirror.kill()

    # Time passes while the mirror is stopped: a last day ends, and the scheduled suspension is due.
    for passing in (
        "UPDATE aeo_answer SET valid_until = current_date - 2 WHERE number = 'MI-4'",
        "UPDATE aeo_transition SET effective_at = now() WHERE number = 'MI-2' AND action = 'suspend'",
    ):
        assert postgres.rows(f"{passing} RETURNING 1")
    assert (standing(postgres, 4), standing(postgres, 2)) == ([("expired",)], [("unknown",)])
    assert not postgres.rows("SELECT 1 FROM aeo_in_force WHERE number IN ('MI-2', 'MI-4')")
    # The next mirror restores both from the node.
    assert postgres.rows("DELETE FROM aeo_transition WHERE number = 'MI-2' RETURNING 1")
    assert postgres.rows("UPDATE mirror_state SET aeo_cursor = NULL RETURNING 1")


def test_node_and_database_may_restart(ledger: Network, postgres: Postgres) -> None:
    mirror = Mirror(ledger, 4, postgres.url)
    try:
        with ledger.client(1) as uruguay, ledger.client(4) as chile:
            eventually("the listing", lambda: "authorization is complete" in mirror.log.read_text())
            # The mark shows that the listing after the restart fetches no history of the same length.
            assert postgres.rows("UPDATE aeo_authorization SET status = 'mark' RETURNING 1")
            ledger.kill(4)
            uruguay.aeo.suspend(change(30))
            postgres.control("kill")
            uruguay.aeo.suspend(change(31))
            postgres.control("start")
            ledger.start(4)
            eventually("the news arrive", lambda: standing(postgres, 31) == [("suspended",)] or None, 180)
            equals_the_ledger(postgres, chile)
            assert mirror.process.poll() is None
            fetched = "SELECT number FROM aeo_authorization WHERE status <> 'mark' ORDER BY 1"
            assert postgres.rows(fetched) == [("MI-30",), ("MI-31",)]
            before = postgres.rows("SELECT count(*) FROM aeo_transition")
            postgres.control("restart")
            uruguay.aeo.suspend(change(32))
            eventually("the news arrive", lambda: standing(postgres, 32) == [("suspended",)] or None, 180)
            assert postgres.rows("SELECT count(*) FROM aeo_transition") == [(before[0][0] + 1,)]
    finally:
        mirror.kill()


def test_a_history_from_another_node_must_match_the_feed(
    ledger: Network, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(HERE)
    with ledger.client(1) as uruguay:
        history = import_module("authorizations").Authorizations(uruguay).history
        items = (it for page in uruguay.feed(types=["authorization"]) for it in page.items)
        states = (it.authorization for it in items if isinstance(it, AuthorizationItem))
        state = next(it for it in states if it.number == "MI-40")
        uruguay.aeo.suspend(change(40))
        assert [it["action"] for it in history(state)] == ["certify"]
        # Items of a node that is ahead of this one.
        for ahead in (replace(state, transitions=3), replace(state, number="MI-LATER")):
            with pytest.raises(PrecintoError) as refusal:
                history(ahead)
            assert refusal.value.retry is Retry.LATER


def test_a_new_epoch_replaces_a_history_of_the_same_length(
    ledger: Network, postgres: Postgres, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(HERE)
    with ledger.client(1) as uruguay, psycopg.connect(postgres.url) as connection:
        connection.execute((HERE / "schema.sql").read_bytes())
        mirror = import_module("authorizations").Authorizations(uruguay)
        items = (it for page in uruguay.feed(types=["authorization"]) for it in page.items)
        item = next(it for it in items if isinstance(it, AuthorizationItem))
        mirror.store(connection, [item], 1, datetime.now(UTC))
        key = [item.authorization.number]
        connection.execute("UPDATE aeo_transition SET reference = 'discarded' WHERE number = %s", key)
        query = "SELECT bool_or(reference = 'discarded') FROM aeo_transition WHERE number = %s"
        for mirror.epoch, is_kept in ((0, True), (1, False)):
            mirror.store(connection, [item], 1, datetime.now(UTC))
            assert connection.execute(query, key).fetchone() == (is_kept,)
        connection.rollback()


def test_what_no_waiting_mends_ends_it(ledger: Network, postgres: Postgres) -> None:
    first = Mirror(ledger, 2, postgres.url)
    try:
        eventually("it follows", lambda: "following" in first.log.read_text() or None, 180)
        second = Mirror(ledger, 2, postgres.url)
        assert second.process.wait(180) == 1
        assert "another mirror" in second.log.read_text()
    finally:
        first.kill()
    ((channel,),) = postgres.rows("SELECT channel FROM mirror_state")
    assert postgres.rows("UPDATE mirror_state SET channel = 'another' RETURNING 1")
    third = Mirror(ledger, 2, postgres.url)
    assert third.process.wait(180) == 1
    assert "mirrors channel another" in third.log.read_text()
    assert postgres.rows("UPDATE mirror_state SET channel = %s RETURNING 1", channel)


def test_an_earlier_database_gets_the_statuses_that_no_recording_announces(
    ledger: Network, postgres: Postgres
) -> None:
    """The last test of the module: it needs a loaded database, removes a member and ends the quorum."""

    def run(member: str, account: str, *arguments: str) -> None:
        done = ledger.run("--at", member, "--account", account, *arguments)
        assert done.returncode == 0, done.stderr

    def shows(number: str, *expected: object) -> None:
        query = "SELECT standing, eligible, reason FROM aeo_standing WHERE number = %s"
        eventually(f"{number} is {expected}", lambda: postgres.rows(query, number) == [expected], 60)

    postgres.downgrade()
    with psycopg.connect(postgres.url) as connection:
        connection.execute("CREATE VIEW national AS SELECT number FROM aeo_in_force")
    mirror = Mirror(ledger, 2, postgres.url)
    try:
        with ledger.client(1) as uruguay, ledger.client(2) as brazil, ledger.client(4) as chile:
            chile.aeo.certify(form("MIRRORCHILE", "CL-81"))
            uruguay.aeo.suspend(change(85))
            uruguay.aeo.reinstate(change(85, effective=datetime.now(UTC) + timedelta(days=60)))
            shows("CL-81", "valid", False, "no-arrangement")
            assert postgres.rows("SELECT 1 FROM national WHERE number = 'CL-81'")

            run("uy-dna", "supervisor", "aeo", "mra", "propose", "south", *ARRANGEMENT)
            run("br-rfb", "supervisor", "aeo", "mra", "accept", "south")
            shows("MI-86", "valid", True, "due")
            shows("MI-85", "suspended", False, "suspended")
            example = (HERE / "README.md").read_text().split("```sql")[1].split("```")[0]
            example = example.replace(":own", "%s").replace(":head_office", "%s")
            branch, head, alias = (
                postgres.rows("SELECT tags FROM aeo_standing WHERE number = %s", f"MI-{it}")[0][0]
                for it in (88, 86, 89)
            )

            def found(*lookup: list[str]) -> list[str]:
                return [it[0] for it in postgres.rows(example, *lookup)]

            uruguay.aeo.withdraw(change(88))
            shows("MI-88", "withdrawn", False, "withdrawn")
            assert found(head, []) == found(branch, head) == ["MI-86"]
            uruguay.aeo.certify(form("MIRRORSITE", "MI-SITE", roles=["warehouse-keeper"]))
            shows("MI-SITE", "valid", False, "role-not-recognized")
            [[site]] = postgres.rows("SELECT tags FROM aeo_standing WHERE number = 'MI-SITE'")
            assert found(site, head) == ["MI-86"], "a branch's warehouse leaves it the other roles"
            assert found(alias, head) == ["MI-89"], "a branch's own role takes precedence"
            assert postgres.rows("SELECT number FROM aeo_lookup('{}', %s)", site) == []
            run("br-rfb", "supervisor", "aeo", "withhold", "MI-88", "--reason", "security")
            eventually("the withheld branch has no head office", lambda: not found(branch, head))
            assert (found(alias, []), found(branch + alias, [])) == (["MI-89"], [])
            assert found(alias, branch) == [], "only the node decides about a withheld firm's branch"
            due = datetime.now(UTC) + timedelta(seconds=1)
            uruguay.aeo.suspend(change(86, effective=due))
            # Ledger time advances only with blocks.
            eventually("the time has come", lambda: datetime.now(UTC) > due)
            uruguay.aeo.suspend(change(87))
            shows("MI-86", "suspended", False, "suspended")

            run("uy-dna", "admin", "proposal", "new", "--reason", "leaves", "--remove-member", "cl-sna")
            for member in ("uy-dna", "br-rfb", "pe-sunat"):
                run(member, "admin", "proposal", "vote", "1", "yes")
            eventually(
                "the removal", lambda: not postgres.rows("SELECT 1 FROM national WHERE number = 'CL-81'")
            )
            equals_the_ledger(postgres, brazil)
            assert postgres.rows("SELECT standing FROM aeo_standing WHERE number = 'CL-81'") == [
                ("issuer-left",)
            ]
            silence = "SELECT ledger_time >= aeo_as_of, cut_off_since, load_cursor FROM mirror_state"
            assert postgres.rows(silence) == [(True, None, None)]

            ledger.kill(1, 3, keeps_quorum=False)
            eventually(
                "the mark", lambda: postgres.rows("SELECT 1 FROM mirror_state WHERE cut_off_since < now()")
            )
    finally:
        mirror.kill()
