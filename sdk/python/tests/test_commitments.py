"""Commitments of records, against the ledger's own vectors."""

import json
from pathlib import Path
from typing import Any

import pytest

from precinto.verify import (
    ProofError,
    RecordError,
    RecordType,
    commitment_of,
    verify_disclosure,
)
from precinto.verify.fields import read_fields

VECTORS = json.loads(
    (Path(__file__).parents[3] / "schemas/vectors/commitment.json").read_text(encoding="utf-8")
)
RECORDS = VECTORS["records"]
SCHEMA = VECTORS["schema"]
TYPE = list(RecordType)[VECTORS["record_type"]]


def problems(document: str) -> list[list[str]]:
    with pytest.raises(RecordError) as refused:
        read_fields(document)
    return sorted([pointer, unfit.value[0]] for pointer, unfit in refused.value.problems)


@pytest.mark.parametrize("vector", RECORDS, ids=[it["name"] for it in RECORDS])
def test_records(vector: dict[str, Any]) -> None:
    fields = read_fields(vector["document"])
    assert list(fields.items()) == [(it["pointer"], it["value"]) for it in vector["fields"]]
    commitment = commitment_of(vector["document"], bytes.fromhex(VECTORS["secret"]), TYPE, SCHEMA)
    assert commitment == vector["commitment"]

    shown = verify_disclosure(bytes.fromhex(vector["disclosure"]), commitment)
    assert (shown.record_type, shown.schema, shown.most_fields) == (TYPE, SCHEMA, vector["leaves"])
    assert shown.fields == {pointer: fields[pointer] for pointer in vector["shown"]}


@pytest.mark.parametrize("vector", VECTORS["refused_documents"], ids=lambda it: it["why"])
def test_refused_documents(vector: dict[str, Any]) -> None:
    assert problems(vector["document"]) == vector["problems"]


@pytest.mark.parametrize("vector", VECTORS["refused_disclosures"], ids=lambda it: it["why"])
def test_refused_disclosures(vector: dict[str, Any]) -> None:
    with pytest.raises(ProofError):
        verify_disclosure(bytes.fromhex(vector["disclosure"]), vector["commitment"])


def test_no_byte_of_a_disclosure_can_be_another() -> None:
    disclosure = bytes.fromhex(RECORDS[0]["disclosure"])
    commitment = RECORDS[0]["commitment"]
    for at in range(len(disclosure)):
        for flipped in (0x01, 0x20, 0x80, 0xFF):
            changed = disclosure[:at] + bytes([disclosure[at] ^ flipped]) + disclosure[at + 1 :]
            with pytest.raises(ProofError):
                verify_disclosure(changed, commitment)


def test_documents_that_are_too_large() -> None:
    assert problems(" " * (4 * 1024 * 1024 + 1)) == [["", "large"]]
    assert problems(f"[{'0,' * 65_536}0]") == [["", "many-fields"]]
    assert len(read_fields(f"[{'0,' * 65_535}0]")) == 65_536
    assert problems(json.dumps(["é" * 32_768])) == [["/0", "long-text"]]
    assert problems("[" * 1_000_000 + "]" * 1_000_000) == [["", "deep"]]
    assert len(problems(f"[{'1.0,' * 1_000}0]")) == 100
    assert problems(f"[{'9' * 10_000}]") == [["/0", "large-integer"]]
