"""After every random act, a member holds, finds and screens what a model of the annexes permits.

`ANNEX_SEEDS` sets the number of stories, each on its own network, and `ANNEX_STEPS` their length.
"""

from __future__ import annotations

import os
import random
from collections.abc import Iterator
from contextlib import ExitStack
from functools import cache
from pathlib import Path

import pytest

import vault_reader
from annex_story import KINDS, NEW_LISTS, RESULT, SCAN, Record, Story, is_added, is_within, single_entry
from conveyance_model import (
    CODES,
    IMO_NUMBERS,
    LISTS,
    PLATES,
    VALUES,
    Document,
    Leaves,
    Spelled,
    leaves_of,
    needles_in,
    spell,
    values_of,
)
from network import Network
from precinto.signer import lookup_tag
from screening_story import MEMBER, PARTNER, PARTNER_NODE, SIBLINGS
from siblings import running_siblings, settled
from verdict_story import Account

SEEDS = range(int(os.environ.get("ANNEX_SEEDS", "1")))
STEPS = int(os.environ.get("ANNEX_STEPS", "11"))
MAX_LISTED = 5
SEARCHES_PER_STEP = 5
ALL_VALUES = [(kind, it) for kind, values in VALUES.items() for it in values]
CASES = {"warned", "fetched again", "combined", "lacks a list", "hidden from screening", "flags", "related"}
"""The cases that the first story must reach."""


@pytest.fixture
def network(tmp_path: Path) -> Iterator[Network]:
    with running_siblings(tmp_path) as network:
        yield network


def forbid(leaked: object, place: str) -> None:
    """Fails at the first sight of a leak, which `settled` would otherwise wait out."""
    if leaked:
        pytest.fail(f"{place}: {leaked}")


class Receiver:
    """Queries every route of one of the member's nodes, and compares the responses with the model."""

    def __init__(self, network: Network, node: int, story: Story, seed: int) -> None:
        self.directory = network.directory / "nodes" / str(node)
        self.story = story
        self.officer = story.account(node, "officer")
        self.analyst = story.account(node, "analyst")
        # A repeated check draws again, which must not change the story.
        self.random = random.Random(seed)
        self.read: dict[str, Leaves] = {}
        """The leaves of each record that the node showed last."""

    def compare(self, searches: int) -> None:
        self.officer.get("agreements", consistency="linearizable")
        settled(self.compare_fields)
        if vault_reader.LIBRARY:
            settled(self.compare_vault)
        for kind, value in self.random.sample(ALL_VALUES, searches):
            settled(self.compare_search, kind, spell(self.random, value))
        findings = self.story.findings()
        for record, leaves in findings:
            self.story.seen["hidden from screening"] += any(
                map(is_added, self.read[record.id].keys() - leaves)
            )
        settled(self.compare_screening, findings)
        settled(self.compare_list, findings, {key: spell(self.random, key[1]) for key in ALL_VALUES})

    def find(self, record_type: str, **query: str) -> dict[str, Document]:
        found = self.officer.get(f"records/{record_type}", limit=100, **query)
        assert not found.get("next"), "the story has too many records for one page"
        return {it["id"]: it for it in found["records"]}

    def compare_fields(self) -> None:
        found = self.find(RESULT) | self.find(SCAN)
        for record in self.story.records:
            copy = found.get(record.id, {})
            version = record.versions[copy.get("version", 0) - 1]
            read = leaves_of(copy.get("record"))
            forbid(
                read.keys() - version.accepted, f"{record.reference} shows fields that were never shared"
            )
            self.read[record.id] = {it: version.leaves[it] for it in read}
            expected = self.story.readable(record)
            if expected is None:
                continue
            assert read == expected, (record.reference, self.story.covering(record))
            for pointer in version.leaves.keys() - read:
                assert any(is_within(pointer, it) for it in copy["withheld"]), (pointer, copy["withheld"])
            self.story.seen["lacks a list"] += bool(set(copy.get("withheld", [])) & set(NEW_LISTS[RESULT]))

    def compare_vault(self) -> None:
        """Checks every stored version, including those that no route shows any longer."""
        copies = vault_reader.stored_copies(self.directory)
        versions = {it.commitment: (record, it) for record in self.story.records for it in record.versions}
        forbid(copies.keys() - versions, "the vault has unknown records")
        for commitment, copy in copies.items():
            record, version = versions[commitment]
            place = f"the stored copy of {record.reference} has values that were never shared"
            forbid(leaves_of(copy.document).keys() - version.accepted, place)
            accepted = needles_in("|".join(str(version.leaves[it]) for it in version.accepted).encode())
            forbid(needles_in(copy.plaintext) - accepted, place)
        for record in (it for it in self.story.records if self.story.readable(it)):
            assert record.newest.commitment in copies, record.reference
            stored = leaves_of(copies[record.newest.commitment].document)
            assert self.read[record.id].items() <= stored.items(), record.reference

    def naming(self, kind: str, value: str) -> list[Record]:
        return [it for it in self.story.records if value in values_of(self.read[it.id], kind)]

    def compare_search(self, kind: str, text: Spelled) -> None:
        expected = self.naming(kind, text.value)
        for record_type in (it for it, kinds in KINDS.items() if kind in kinds):
            found = self.find(record_type, identifier=f"{kind} {text}")
            assert found.keys() == {it.id for it in expected if it.type == record_type}, (
                f"{record_type}: {kind} {text}"
            )
        for query in (f"{kind} {text}", text):
            hits = self.officer.get("search", q=query, limit=50)["records"]
            assert {(it["type"], it["id"]) for it in hits} == {(it.type, it.id) for it in expected}, query

    def compare_screening(self, findings: list[tuple[Record, Leaves]]) -> None:
        form = {"declarations": self.story.declarations}
        scores = self.analyst.post("analytics/score", form, screening="required", reasons=0)
        eligibility = self.analyst.post("aeo/eligibility", form, findings="true")
        assert "findings_incomplete" not in scores | eligibility
        for declaration, score, screening in zip(
            self.story.declarations, scores["scores"], eligibility["declarations"], strict=True
        ):
            declared = leaves_of(declaration)
            joined = self.story.join(declared, findings)
            lookouts = self.story.lookouts_on(declared)
            flagging = {key for key, it in joined.items() if any(flags for _, flags in it)}
            for found in (score["screening"], screening):
                for name, expected in (("findings", flagging), ("related", joined.keys() - flagging)):
                    listed = {it["id"]: set(it["matched"]) for it in found[name]}
                    place = f"{name} of {declaration}"
                    assert listed.keys() <= expected, place
                    assert listed == {key: {kind for kind, _ in joined[key]} for key in listed}, place
                    assert len(listed) == min(len(expected), MAX_LISTED), (place, expected)
                    assert found[f"total_{name}"] == len(expected), place
                assert {it["id"]: set(it["matched"]) for it in found["lookouts"]} == lookouts, declaration
                assert found["flagged"] == bool(flagging or lookouts), declaration
            self.story.seen.update(flags=len(flagging), related=len(joined) - len(flagging))

    def compare_list(
        self, findings: list[tuple[Record, Leaves]], texts: dict[tuple[str, str], Spelled]
    ) -> None:
        entries = [(f"{kind} {text}", kind, text) for (kind, _), text in texts.items() if kind != "name"]
        entries += [(text, kind, text) for (kind, it), text in texts.items() if it in PLATES + IMO_NUMBERS]
        response = self.analyst.post(
            "aeo/check", {"entries": [it for it, _, _ in entries]}, findings="true"
        )
        for (entry, kind, text), row in zip(entries, response["rows"], strict=True):
            declared = single_entry(kind, text)
            count = len(self.story.join(declared, findings))
            lookouts = self.story.lookouts_on(declared)
            assert row.get("findings", 0) == count, row
            assert {it["id"] for it in row.get("lookouts", [])} == lookouts.keys(), row
            assert not row["eligible"], row
            if entry != text or count or lookouts:
                assert row.get("conveyance", {}).get("kind") == kind, row
                assert row["conveyance"]["value"] == text.value or text.value not in CODES, row
            else:
                assert "conveyance" not in row, row


def check_tags(network: Network, story: Story) -> None:
    """Checks that the only tag of every version is that of its container."""
    officer = story.at(PARTNER, "officer")
    key = network.lookup_key()
    tags = {}
    for record in story.records:
        history = officer.get(f"records/{record.type}/{record.id}/versions", member=record.owner)[
            "versions"
        ]
        public = {it["public"]["commitment"]: it["public"] for it in history}
        for version in record.versions:
            tags[version.commitment] = public[version.commitment]["tags"]
            container = version.leaves["/identifiers/0/value"]
            assert tags[version.commitment] == [lookup_tag(key, "container", container)], record.reference
    for original, twin in story.twins:
        assert tags[original.versions[0].commitment] == tags[twin.versions[0].commitment]


def check_blocks(network: Network, story: Story) -> None:
    """Searches the encoded blocks for the values, and for their tags under every likely scheme."""
    auditor = story.at(PARTNER, "auditor")
    blocks = Account.checked(auditor.http.get("ledger/blocks", params={"from": 1})).content
    key = network.lookup_key()
    versions = [it for record in story.records for it in record.versions]
    for version in versions:
        assert bytes.fromhex(version.commitment) in blocks, "the response lacks a block"
        assert bytes.fromhex(lookup_tag(key, "container", version.leaves["/identifiers/0/value"])) in blocks
    assert story.agreements[-1].id.encode() in blocks, "the response lacks a block"
    forbid(needles_in(blocks), "the blocks have values")
    typed = {it for version in versions for it in version.leaves.values() if hasattr(it, "value")}
    values = {it.value for it in typed}
    texts = typed | values | {case(it).replace(" ", "") for it in values for case in (str.upper, str.lower)}
    schemes = [*LISTS, *LISTS.values(), "imo", "ucr", "mrn", "container", "parcel"]
    tagged = [(scheme, it) for scheme in schemes for it in texts]
    forbid([it for it in tagged if bytes.fromhex(lookup_tag(key, *it)) in blocks], "the blocks have tags")


def check_files(network: Network, story: Story) -> None:
    """Searches the files and logs of the stopped nodes. Even an accepted value is never in plaintext."""
    for node in (PARTNER_NODE, *SIBLINGS):
        files = (it for it in (network.directory / "nodes" / str(node)).rglob("*") if it.is_file())
        has_commitment = False
        for file in (it for it in files if not {"ballast", "modules"} & set(it.parts)):
            content = file.read_bytes()
            forbid(needles_in(content), f"{file} has values")
            has_commitment |= bytes.fromhex(story.records[0].newest.commitment) in content
        assert has_commitment, "the search reads the databases"


@pytest.mark.parametrize("seed", SEEDS)
def test_a_member_gets_and_matches_only_the_accepted_fields(network: Network, seed: int) -> None:
    with ExitStack() as stack:

        @cache
        def account(node: int, name: str) -> Account:
            opened = Account(network, node, name)
            stack.enter_context(opened.http)
            return opened

        story = Story(seed, account)
        receivers = [Receiver(network, it, story, seed) for it in SIBLINGS]
        log = []
        acts = story.acts()
        try:
            for step in range(STEPS + 1):
                log.append(f"{step}: {next(acts)() if step else story.begin()}")
                story.accept()
                receivers[step % len(receivers)].compare(SEARCHES_PER_STEP)
            receivers[(STEPS + 1) % len(receivers)].compare(len(ALL_VALUES))
            check_tags(network, story)
            check_blocks(network, story)
            network.close()
            check_files(network, story)
        except (AssertionError, pytest.fail.Exception) as error:
            error.add_note("\n".join([f"seed {seed}, in which {MEMBER} receives:", *log]))
            raise
    print(f"seed {seed}: {dict(story.seen)}")
    assert seed or set(+story.seen) >= CASES, story.seen
    if not vault_reader.LIBRARY:
        pytest.skip("all other checks passed, but the vaults were not read: the system has no RocksDB")
