"""Changes of members, root keys and epoch, against schemas/vectors/governance.json."""

from __future__ import annotations

import json
from base64 import b64decode
from dataclasses import replace
from pathlib import Path

import pytest

from precinto.verify import ProofError, Trust, verify
from precinto.verify.__main__ import main
from precinto.verify.report import Report

FOLDER = Path(__file__).parents[3] / "schemas/vectors"
VECTORS = json.loads((FOLDER / "governance.json").read_text())
ACCEPTED, REFUSED = ({it["name"]: it for it in VECTORS[kind]} for kind in ("accepted", "refused"))
CAUSES = {
    "too-few-members": "only 2 members signed .* 3 are required",
    "unknown-signer": r"of (node \d|root key) is not valid \(not in the signer set\)",
    "bad-signature": r"of root key is not valid \([a-z]+-[a-z]+\)",
    "repeated-member": "from the same member",
    "behind-pin": "does not include the pinned signer set",
}


def verified(vector):
    trust = Trust.from_json(json.dumps(VECTORS["trust"] | {"pin": vector["pin"]}))
    return verify(b64decode(vector["bundle"]), trust)


def test_a_genesis_of_version_2_gives_the_trust_file_with_root_keys():
    trust = Trust.from_genesis(b64decode(VECTORS["genesis"]))
    assert trust == Trust.from_json(json.dumps(VECTORS["trust"])) == Trust.from_json(trust.to_json())


def test_a_genesis_of_an_unknown_version_is_refused():
    with pytest.raises(ProofError, match=r"protocol version .* needs a newer verifier"):
        Trust.from_genesis(b64decode(VECTORS["genesis_of_unknown_version"]))


@pytest.mark.parametrize("name", ACCEPTED)
def test_accepted(name):
    proof = verified(ACCEPTED[name])
    proves = ACCEPTED[name]["proves"]
    assert (proof.epoch, proof.pin.version) == (proves["epoch"], proves["signer_set"])
    assert (proof.root, [it.member for it in proof.signed_by]) == (proves["root"], proves["members"])
    assert [it.id for it in proof.transactions] == [proves["transaction"]["transaction"]]


@pytest.mark.parametrize("name", REFUSED)
def test_refused(name):
    with pytest.raises(ProofError, match=CAUSES[REFUSED[name]["cause"]]):
        verified(REFUSED[name])


def test_the_command_reports_a_recovery_and_names_root_keys(tmp_path, capsys):
    genesis = tmp_path / "genesis.cbor"
    bundle = tmp_path / "proof.precinto"
    genesis.write_bytes(b64decode(VECTORS["genesis"]))

    def output(name, *options):
        bundle.write_bytes(b64decode(ACCEPTED[name]["bundle"]))
        assert main([str(bundle), "--genesis", str(genesis), *options]) == 0
        return capsys.readouterr().out

    recovered = "a transaction of epoch 0 after a recovery"
    assert "Epoch 1: " in output(recovered)
    assert "just before a recovery may be missing" in output(recovered)
    assert json.loads(output(recovered, "--json"))["epoch"] == 1
    text = output("a root key signs for its member")
    assert "pe-sunat (root key)" in text
    assert "Epoch" not in text


def test_records_of_an_unlisted_contract_come_with_advice():
    vector = json.loads((FOLDER / "proof.json").read_text())["accepted"][0]
    trust = Trust.from_json(json.dumps(vector["trust"]))
    bundle = b64decode(vector["bundle"])
    assert "GET /v1/trust" not in Report.of(verify(bundle, trust), None, None).text()
    assert "GET /v1/trust" in Report.of(verify(bundle, replace(trust, contracts={})), None, None).text()
