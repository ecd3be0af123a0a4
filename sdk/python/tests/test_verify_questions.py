"""Proofs with a question and issuers' details, against schemas/vectors/question.json."""

from __future__ import annotations

import json
from argparse import Namespace
from base64 import b64decode
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from precinto.cbor import decode, encode
from precinto.signer import tagged
from precinto.verify import BenefitQuestion, ProofError, Trust, UnsupportedError, verify, verify_list
from precinto.verify.__main__ import _passes, main
from precinto.verify.bundle import claimed_time
from precinto.verify.report import Report

DIRECTORY = Path(__file__).parents[3] / "schemas/vectors"
VECTORS = json.loads((DIRECTORY / "question.json").read_text())
FILES = {it["name"]: b64decode(it["file"]) for it in VECTORS["accepted"]}
TRUST = Trust.from_json(json.dumps(VECTORS["trust"]))
KEY = bytes.fromhex(VECTORS["lookup_key"])
BEFORE = FILES["the same number before its suspension"]


@pytest.fixture
def run(tmp_path, capsys):
    """Runs the command on a file, and returns the exit status and the output."""
    (tmp_path / "trust").write_text(TRUST.to_json())

    def command(file: bytes, *options: str) -> tuple[int, str]:
        (tmp_path / "file").write_bytes(file)
        code = main([str(tmp_path / "file"), "--trust", str(tmp_path / "trust"), *options])
        return code, capsys.readouterr().out

    return command


def packed(label: str, tag: str, body: object) -> bytes:
    return encode([label, encode(body), tagged(tag, encode(body))])


@pytest.mark.parametrize("vector", VECTORS["accepted"], ids=FILES)
def test_answers_are_as_the_vectors_say(vector, run):
    file = FILES[vector["name"]]
    code, text = run(file, "--check", "--json")
    found = json.loads(text)["answer"]
    assert code == (0 if vector["yes"] else 5)
    for field in ("yes", "reason", "tie"):
        assert found[field] == vector[field], field
    assert (found["authorization"] or {}).get("number") == vector["number"]
    assert (found["holder"] or {}).get("name") == vector["holder"]
    assert claimed_time(file) == verify(file, TRUST).time
    if vector["tie_with_key"] == "refused":
        with pytest.raises(ProofError, match="lookup tag"):
            verify(file, TRUST, KEY)
    else:
        keyed = verify(file, TRUST, KEY).answer
        assert keyed is not None
        assert keyed.tie == vector["tie_with_key"]


@pytest.mark.parametrize("vector", VECTORS["refused"], ids=lambda it: it["name"])
def test_tampered_files_are_refused(vector, run):
    code, text = run(b64decode(vector["file"]))
    assert (code, text[:7]) == (1, "REFUSED")


def test_the_text_starts_with_the_answer_and_names_the_holder(run):
    vector = VECTORS["accepted"][0]
    answer, _ = run(FILES[vector["name"]])[1].split("\n\n", 1)
    for part in ("(not signed)", "Question stored", "uy-dna UY-RUT", vector["holder"], "issuer-record"):
        assert part in answer
    assert answer.startswith("IN FORCE [valid]")
    assert "officer's claim" in run(FILES["the same without them"])[1]


def test_an_option_replaces_only_its_own_part(run):
    broker = FILES["a benefit in another role"]
    code, text = run(broker, "--check", "--json", "--role", "exporter")
    found = json.loads(text)
    assert (code, found["question"]) == (0, {**found["stored_question"], "role": "exporter"})
    text = run(broker, "--role", "exporter")[1]
    assert text.startswith("ELIGIBLE")
    assert text.index("your options") < text.index("\nThe file's question: NOT ELIGIBLE")
    assert run(broker, "--check", "--party", "br-rfb")[0] == 5
    assert run(broker, "--mra", "other")[0] == run(broker, "--tag", "00" * 32)[0] == 1
    assert run(BEFORE, "--check", "--known", "2030-01-01")[0] == 0
    assert run(BEFORE, "--check", "--effective", verify(BEFORE, TRUST).time.isoformat())[0] == 5
    with pytest.raises(SystemExit, match="2"):
        run(BEFORE, "--role", "exporter")


def test_the_time_of_the_file_alone_does_not_pass_the_verifiers_own_question():
    proof = verify(FILES["a benefit of a suspended operator"], TRUST)
    before = verify(BEFORE, TRUST).question
    dated = replace(proof.question, effective=before.effective, known=before.known)
    report = Report.of(replace(proof, question=dated), None, None)
    options = Namespace(effective=None, known=None)
    assert _passes(report, options, BenefitQuestion(), None)
    assert not _passes(report, options, BenefitQuestion(tag=dated.tag), None)


def test_a_status_proof_without_a_question_is_checked_at_its_own_time(run):
    bare = packed("precinto/proof/1", "precinto/proof", decode(decode(BEFORE)[1])[1])
    code, text = run(bare, "--check")
    assert (code, "stores no question" in text) == (5, True)
    asked = verify(BEFORE, TRUST).question
    assert asked is not None
    assert run(bare, "--check", "--effective", asked.effective.isoformat())[0] == 0


def with_subject(subject: object) -> bytes:
    (times, _), *rest = decode(decode(BEFORE)[1])
    return packed("precinto/answer/1", "precinto/answer", [[times, subject], *rest])


def test_a_document_without_its_history_is_not_proven(run):
    code, text = run(with_subject([3, [b"\xab" * 32]]), "--check")
    assert (code, text.startswith("NOT PROVEN")) == (5, True)


def test_a_question_about_a_table_is_shown_but_not_answered(run):
    file = with_subject([4, ["common", "abab"]])
    for options, expected in ((), 0), (("--check",), 6):
        code, text = run(file, *options)
        assert (code, "abab" in text, "NOT ANSWERED" in text, "REFUSED" in text) == (
            expected,
            True,
            True,
            False,
        )
    found = json.loads(run(file, "--check", "--json")[1])
    assert (found["verified"], found["answer"], found["code"]) == (True, None, "not-supported")


def test_a_list_names_holders_and_ties_disclosed_identifiers(run):
    file = b64decode(VECTORS["list"]["file"])
    expected = VECTORS["list"]["rows"]
    rows = verify_list(file, TRUST).rows
    assert [{"reason": it.reason, "tie": it.tie, "holder": it.name} for it in rows] == expected
    assert [len(it.identifiers) for it in rows] == [1, 0, 0]
    code, text = run(file, "--check")
    assert (code, text.count(f"holder {rows[0].name!r}"), text.count("officer's claim")) == (0, 3, 1)
    with pytest.raises(ProofError, match="array length"):
        verify_list(packed("precinto/list/1", "precinto/list", decode(decode(file)[1])), TRUST)


def test_other_kinds_of_files_are_not_called_refused(run):
    receipt, evidence = (
        json.loads((DIRECTORY / f"{it}.json").read_text()) for it in ("receipt", "evidence")
    )
    for kind, file in {
        "receipts": bytes.fromhex(receipt["transparent"]),
        "evidence": b64decode(evidence["convicted"][0]["evidence"]),
        "trace": packed("precinto/trace/1", "precinto/trace", []),
        "signed note": f"precinto/{TRUST.channel.hex()}/0\n20\n".encode(),
        "audit summary": b'{\n  "format": "precinto/audit/1"\n}\n\n',
        "exported record": b'{"disclosure": "",\n "format": "precinto/record/1"}',
        "tlog-proof": b"c2sp.org/tlog-proof@v1\n",
        "QR code": b"PRECINTO:",
    }.items():
        with pytest.raises(UnsupportedError, match=kind):
            verify(file, TRUST)
        code, text = run(file)
        assert (code, "REFUSED" in text) == (6, False)
        assert "not supported by this verifier; use precinto verify [not-supported]" in text
    assert run(b'{"format": "other"}')[0] == 1


def test_the_text_relates_the_question_to_the_time_of_the_proof(
    run: Callable[..., tuple[int, str]],
) -> None:
    present = "At the time of the proof, the answer is: "
    future = "a time after the proof"
    text = run(BEFORE)[1]
    assert f"{present}NOT IN FORCE: the authorization is suspended [suspended]" in text
    assert future not in text
    assert present not in run(FILES[VECTORS["accepted"][0]["name"]])[1]
    (times, subject), *rest = decode(decode(BEFORE)[1])
    later = [[[times[1] + 86_400_000 * 365, times[1]], subject], *rest]
    assert future in run(packed("precinto/answer/1", "precinto/answer", later))[1]


def test_a_file_of_another_network_is_not_called_refused(run: Callable[..., tuple[int, str]]) -> None:
    file = b64decode(json.loads((DIRECTORY / "governance.json").read_text())["accepted"][0]["bundle"])
    code, text = run(file)
    assert (code, text.startswith("FILE OF ANOTHER NETWORK"), "REFUSED" in text) == (1, True, False)
    assert json.loads(run(file, "--json")[1])["reason"].startswith("the bundle belongs to another channel")
