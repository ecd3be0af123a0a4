"""Eligibility for benefits, against the benefit, withholding and years files in schemas/vectors."""

from __future__ import annotations

import json
from base64 import b64decode
from pathlib import Path

import pytest

from precinto.aeo_types import AeoType, Role
from precinto.decode import from_ms
from precinto.verify import BenefitQuestion, Trust, benefits
from precinto.verify import verify as verify_proof
from precinto.verify.__main__ import main

DIRECTORY = Path(__file__).parents[3] / "schemas/vectors"
VECTORS = json.loads((DIRECTORY / "benefit.json").read_text())
PROOFS = {it["name"]: it for it in VECTORS["proofs"]}
WITHHOLDING = json.loads((DIRECTORY / "withholding.json").read_text())  # of the same channel
PROOFS |= {f"{it['name']} with withholdings": it for it in WITHHOLDING["proofs"]}


def command(directory: Path, name: str) -> list[str]:
    (directory / "proof").write_bytes(b64decode(PROOFS[name]["bundle"]))
    (directory / "trust").write_text(json.dumps(VECTORS["trust"]))
    return [str(directory / "proof"), "--trust", str(directory / "trust")]


@pytest.mark.parametrize("name", PROOFS)
def test_benefits_are_decided_as_the_vectors_say(name, tmp_path, capsys):
    proof = PROOFS[name]
    verify = [*command(tmp_path, name), "--json"]
    assert main(verify) == 0
    assert [it["tag"] for it in json.loads(capsys.readouterr().out)["benefits"]] == proof["identifiers"]
    for asked in proof["questions"]:
        options = [f"--{it}={asked[it]}" for it in ("party", "issuer", "role", "type") if asked[it]]
        options += [f"--{it}={from_ms(asked[f'{it}_ms']).isoformat()}" for it in ("effective", "known")]
        code = main([*verify, "--check", "--tag", proof["tag"], *options])
        assert code == (0 if asked["reason"] == "due" else 5)
        [found] = json.loads(capsys.readouterr().out)["benefits"]
        assert (found["reason"], found["complete"]) == (asked["reason"], asked["complete"])
        fields = ("party", "issuer", "number", "reason", "since_ms")
        rows = [
            [*(str(it[field] or "") for field in fields), "+".join(it["types"]), "+".join(it["roles"])]
            for it in found["results"]
        ]
        assert [",".join(it) for it in rows] == asked["results"]


def test_the_text_states_the_reason_and_the_terms(tmp_path, capsys):
    verify = command(tmp_path, "h/silent i/silent m/south")
    assert main([*verify, "--check"]) == 5
    text = capsys.readouterr().out
    for part in (
        "NOT ELIGIBLE under south",
        "[no-consent]",
        "consent is required",
        "leaves from 2026-01-26",
    ):
        assert part in text
    assert main([*verify, "--check", "--mra", "other"]) == 1
    assert main([*verify, "--check", "--tag", "00" * 32]) == 1


def test_the_effective_time_defaults_to_the_known_time_as_at_a_node(tmp_path):
    verify = [*command(tmp_path, "h/brief i/brief m/open"), "--check"]
    assert (main(verify), main([*verify, "--known", "2026-01-18"])) == (5, 0)


def test_a_proof_of_ten_years_of_lists_gives_the_eligibility_of_their_model() -> None:
    signed, operators = (
        json.loads((DIRECTORY / it).read_text()) for it in ("years-proof.json", "years.json")
    )
    proof = verify_proof(b64decode(signed["bundle"]), Trust.from_json(json.dumps(signed["trust"])))
    for tag, operator in zip(signed["tags"], operators, strict=True):
        asked = BenefitQuestion(
            mra="south",
            tag=tag,
            party="br-rfb",
            issuer="uy-dna",
            type=AeoType("AEOS"),
            role=Role("exporter"),
        )
        for known, day, eligible in operator["known_day_eligible"]:
            effective, recorded = (from_ms((it + 1) * 86_400_000 - 1) for it in (day, known))
            [found] = benefits(proof, asked, effective, recorded)
            assert (found.due, found.complete) == (eligible, True), (known, day, found)
            since = found.results[0].since
            assert not eligible or (since is not None and since <= effective), (known, day, found)
