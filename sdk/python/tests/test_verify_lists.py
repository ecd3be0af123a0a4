"""Proofs of checked lists, against schemas/vectors/list.json."""

from __future__ import annotations

import json
from base64 import b64decode
from pathlib import Path

import pytest

from precinto import Identifier
from precinto.cbor import decode, encode
from precinto.signer import tagged
from precinto.verify import ProofError, Trust, verify_list
from precinto.verify.__main__ import main
from precinto.verify.entries import spells

VECTORS = json.loads((Path(__file__).parents[3] / "schemas/vectors/list.json").read_text())
ACCEPTED = {it["name"]: it for it in VECTORS["accepted"]}
TRUST = Trust.from_json(json.dumps(VECTORS["trust"]))
KEY = bytes.fromhex(VECTORS["lookup_key"])


def command(directory: Path, name: str, *, key: bool = False) -> list[str]:
    (directory / "proof").write_bytes(b64decode(ACCEPTED[name]["file"]))
    (directory / "trust").write_text(TRUST.to_json())
    (directory / "key").write_text(KEY.hex())
    (directory / "key").chmod(0o600)
    options = ["--lookup-key", str(directory / "key")] if key else []
    return [str(directory / "proof"), "--trust", str(directory / "trust"), *options]


@pytest.mark.parametrize("key", [True, False])
@pytest.mark.parametrize("name", ACCEPTED)
def test_rows_are_decided_as_the_vectors_say(name, key, tmp_path, capsys):
    expected = ACCEPTED[name]
    code = main([*command(tmp_path, name, key=key), "--json", "--check"])
    assert code == (0 if all(it["reason"] == "due" for it in expected["rows"]) else 5)
    found = json.loads(capsys.readouterr().out)
    for field in ("party", "type", "role", "time_ms", "effective_ms", "known_ms"):
        assert found[field] == expected[field], field
    for row, want in zip(found["rows"], expected["rows"], strict=True):
        stood = row["authorization"] or {}
        assert [row[it] for it in ("entry", "match", "proven", "reason")] == [
            want[it] for it in ("entry", "match", "proven", "reason")
        ]
        assert [stood.get(it) for it in ("member", "number", "standing")] == [
            want[it] for it in ("issuer", "number", "standing")
        ]
        assert row["tie"] == want["tie" if key else "tie_without_key"]
        assert row["eligible"] == (want["reason"] == "due" if want["proven"] else None)
        assert key or bool(row["identifiers"]) == (row["tie"] == "published")


@pytest.mark.parametrize("vector", VECTORS["refused"], ids=lambda it: it["why"])
def test_tampered_files_are_refused(vector):
    file = b64decode(vector["file"])
    with pytest.raises(ProofError, match="lookup tag" if vector["needs_key"] else None):
        verify_list(file, TRUST, KEY)
    if vector["needs_key"]:
        assert not any(it.tie for it in verify_list(file, TRUST).rows)
    else:
        with pytest.raises(ProofError):
            verify_list(file, TRUST)


@pytest.mark.parametrize("vector", VECTORS["spellings"], ids=lambda it: it["entry"])
def test_spellings(vector):
    identifier = Identifier(scheme=vector["scheme"], value=vector["identifier"])
    assert spells(vector["entry"], identifier) == vector["spells"]


def test_all_parts_together_have_at_most_ten_thousand_rows():
    label, body, _ = decode(b64decode(ACCEPTED["a type"]["file"]))
    *question, [[_, bundle]] = decode(body)

    def file(*counts: int) -> bytes:
        body = encode([*question, [[[["", "none", []]] * it, bundle] for it in counts]])
        return encode([label, body, tagged("precinto/list", body)])

    assert len(verify_list(file(9_999, 1), TRUST).rows) == 10_000
    with pytest.raises(ProofError, match="more than 10000 rows"):
        verify_list(file(9_999, 2), TRUST)


def test_the_text_marks_what_is_not_proven(tmp_path, capsys):
    assert main(command(tmp_path, "two parts")) == 0
    text = capsys.readouterr().out
    for part in (
        "1: ELIGIBLE [due]; covers AEOS as exporter",
        "covers AEOS as exporter (UY-RUT); uy-dna UY-RUT: valid; entry (not signed)",
        "tie: published; for 'duns' '150000011'",
        "14: NOT PROVEN [not-identified]",
        "Of 14 rows: 5 eligible, 8 not eligible, 1 not proven",
    ):
        assert part in text
    assert text.count("officer's claim") == 1
    assert not {"\x1b", "\u202e"} & set(text)
    with pytest.raises(SystemExit, match="2"):
        main([*command(tmp_path, "two parts"), "--party", "cl-sna"])
