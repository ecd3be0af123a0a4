"""Tests the mirror of own and received control results, including the owner of each."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

import pytest
from processes import Mirror, Postgres

from conveyance_data import OF_A_RESULT
from network import ROOT, Network, eventually

GOOD = ROOT / "schemas/records/control-result/examples/good"
NO_LINES = " WHERE document ->> 'reference' = 'NO-LINES'"
OF_PERU = " WHERE member = 'pe-sunat'"
SHARE = ["--party", "br-rfb", "--share", "control-result", "--withhold", "/author"]
COLUMNS = "member, record, version, transaction, commitment, withdrawn, partial"
SPELLINGS = (
    ("plate", "SBA 1234"),
    ("plate", "qtr\u201377z9"),
    ("vessel", "9074729"),
    ("vessel", "msc gulsun"),
    ("seal", "00ml4417"),
    ("transport-document", "17612345675"),
    ("name", "ACME SA"),
)


@pytest.fixture(scope="module")
def postgres() -> Iterator[Postgres]:
    postgres = Postgres()
    yield postgres
    postgres.close()


def example(name: str, **changes: Any) -> dict[str, Any]:
    return {**json.loads((GOOD / f"{name}.json").read_text()), **changes}


def agree(network: Network, owner: str, name: str, purpose: str, *terms: str) -> None:
    """Makes a member and Brazil share control results, with the authors withheld."""
    agreement = ["--account", "supervisor", "agreement"]
    propose = [
        "propose",
        name,
        "--party",
        owner,
        *SHARE,
        "--purpose",
        purpose,
        "--from",
        "2026-01-01",
        *terms,
    ]
    for member, command in ((owner, propose), ("br-rfb", ["sign", name])):
        done = network.run("--at", member, *agreement, *command)
        assert done.returncode == 0, done.stderr


def test_own_and_received_results_are_rows(network: Network, postgres: Postgres) -> None:
    agree(network, "uy-dna", "mirror", "risk-model-training")
    with (
        network.client(1) as uruguay,
        network.client(2) as brazil,
        network.client(1, "supervisor") as chief,
    ):
        cocaine = example("cocaine-in-reefer", **OF_A_RESULT)
        dismissed = example("dismissed-suspicion")
        filed = uruguay.control_results.file([cocaine, dismissed])
        brazil.control_results.file([example("rice-as-declared")])

        def is_mirrored() -> bool:
            found = [it for it in brazil.control_results.find() if it.document]
            expected = [
                (it.member, it.id, it.version, it.transaction, it.commitment, it.withdrawn, it.partial)
                for it in found
            ]
            return sorted(expected) == sorted(postgres.rows(f"SELECT {COLUMNS} FROM control_result"))

        def rows(query: str) -> list[tuple[Any, ...]]:
            return postgres.rows(query)

        mirror = Mirror(network, 2, postgres.url)
        try:
            eventually("three rows", lambda: len(rows("SELECT 1 FROM control_result")) == 3)
            assert is_mirrored()
            container = "identifiers @> ARRAY['container CSQU3054383'] AND finding = 'discrepancy'"
            assert rows(f"SELECT member, partial FROM control_result WHERE {container}") == [
                ("uy-dna", True)
            ]
            # Results for uninspected goods are not training data.
            learnt = "SELECT member, hs, finding FROM control_result_line ORDER BY member, line"
            assert rows(learnt) == [("br-rfb", "100630", "conforming"), ("uy-dna", "080390", "discrepancy")]

            # The copy gains the keys with an annex, and loses some under a narrower successor.
            keys = "SELECT match_keys FROM control_result WHERE cardinality(match_keys) > 0"
            assert rows(keys) == []
            successor = ("risk-model-training", "--schema", "control-result/3", "--replaces")
            agree(network, "uy-dna", "annex", *successor, "mirror")
            eventually("the new fields", lambda: rows(keys))
            for kind, value in SPELLINGS:
                assert postgres.rows(f"{keys} AND match_keys @> ARRAY[match_key(%s, %s)]", kind, value), (
                    value
                )
            lists = ("/vehicles/*/plate", "/vessels", "/seal_numbers", "/transport_documents")
            agree(network, "uy-dna", "narrow", *successor, "annex", *(f"--withhold={it}" for it in lists))
            eventually("fewer fields", lambda: rows(keys) == [(["name ACMESA"],)])

            mirror.kill()
            uruguay.control_results.file([{**cocaine, "seals": "broken"}])
            mirror = Mirror(network, 2, postgres.url)
            corrected = "SELECT document ->> 'seals' FROM control_result WHERE version = 2"
            eventually("the correction", lambda: rows(corrected) == [("broken",)])

            erased = filed[0].id
            assert erased is not None
            chief.control_results.withdraw(erased, "rights")
            eventually("it is taken back", lambda: len(rows("SELECT 1 FROM control_result")) == 2)
            assert rows(keys) == []
            eventually("the same as at the node", is_mirrored)
        finally:
            mirror.kill()


def test_the_copy_follows_the_agreements(network: Network, postgres: Postgres) -> None:
    """Agreements change the visible fields and permitted use of Peru's results, but not the records."""

    def agreement(member: str, *arguments: str) -> None:
        done = network.run("--at", member, "--account", "supervisor", "agreement", *arguments)
        assert done.returncode == 0, done.stderr

    def shows(query: str, *expected: tuple[object, ...]) -> None:
        eventually(f"{query} gives {expected}", lambda: postgres.rows(query) == list(expected), 60)

    def listed(times: int) -> None:
        eventually("a listing", lambda: mirror.log.read_text().count("control-result is complete") >= times)

    terms = "SELECT purposes, keep_until > now(), document ? 'operators' FROM control_result" + OF_PERU
    lines = "SELECT hs, origin IS NOT NULL FROM control_result_line" + OF_PERU
    marks = "SELECT document ? 'mark', training_document ? 'mark' FROM control_result" + OF_PERU
    agree(network, "pe-sunat", "op", "joint-operation", "--keep", "30")
    with network.client(3) as peru:
        peru.control_results.file([example("cocaine-in-reefer")])
    mirror = Mirror(network, 2, postgres.url)
    try:
        shows(terms, (["joint-operation"], True, True))
        assert postgres.rows(lines) == []

        agree(network, "pe-sunat", "models", "risk-model-training", "--withhold", "/lines/*/origin")
        shows(lines, ("080390", False))
        shows("SELECT document #> '{lines,0}' ? 'origin' FROM control_result" + OF_PERU, (True,))

        # A restart lists everything. The marks show that no document is read again.
        mark = """'{"mark": 1}'"""
        change = f"document = document || {mark}, training_document = training_document || {mark}"
        assert postgres.rows(f"UPDATE control_result SET {change} {OF_PERU} RETURNING 1")
        listings = mirror.log.read_text().count("control-result is complete")
        network.kill(2)
        network.start(2)
        listed(listings + 1)
        assert postgres.rows(marks) == [(True, True)]

        agreement("pe-sunat", "leave", "models")
        shows(lines)
        agree(network, "pe-sunat", "op2", "joint-operation", "--replaces", "op", "--withhold", "/operators")
        shows("SELECT agreements, document ? 'operators' FROM control_result" + OF_PERU, (["op2"], False))

        # An earlier release kept withheld fields, and can have a record that the node no longer has.
        with network.client(2) as brazil:
            rice, bare = (example("rice-as-declared", reference=it) for it in ("WHOLE", "NO-LINES"))
            del bare["lines"]
            brazil.control_results.file([rice | {"vehicles": [{"plate": "sba-1234"}]}, bare])
        shows("SELECT hs FROM control_result_line WHERE hs IS NULL", (None,))
        mirror.kill()
        postgres.downgrade()
        assert postgres.rows(
            """UPDATE control_result SET document = document || '{"mark": 1}' RETURNING 1"""
        )
        assert postgres.rows(f"UPDATE control_result SET record = 'gone' {NO_LINES} RETURNING 1")
        mirror = Mirror(network, 2, postgres.url)
        listed(1)
        assert postgres.rows(marks) == [(False, None)]
        whole = "SELECT document ? 'mark', match_keys FROM control_result WHERE document @> %s"
        assert postgres.rows(whole, '{"reference": "WHOLE"}') == [(True, ["plate SBA1234"])]
        assert postgres.rows("SELECT 1 FROM control_result WHERE record = 'gone'") == []
        assert postgres.rows(lines) == []
    finally:
        mirror.kill()
    # A stopped mirror's training data ends with the retention period.
    assert postgres.rows("SELECT 1 FROM control_result_line")
    assert postgres.rows("UPDATE control_result SET training_until = now() RETURNING 1")
    assert postgres.rows("SELECT 1 FROM control_result_line") == []
