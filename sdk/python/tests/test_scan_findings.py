"""Control results, programs and classifiers that act on scans, at real nodes.

Uruguay shares its scans with Brazil for training models, and with Chile for training staff. It shares no
control results.
"""

from __future__ import annotations

import json
from datetime import date
from decimal import Decimal

import httpx
import PIL.Image
import pytest

from intake_data import coco, save, write
from library_data import ANA, LABELS, agree, attach, box, file, marked, noise, publish_labels, scan, settle
from network import NODES, eventually
from precinto import PrecintoError
from precinto.annotations import Annotation, Box, standing
from precinto.library.__main__ import main

URUGUAY, BRAZIL, _, CHILE = NODES.values()
PISTOL, PALLET, _ = LABELS
TABLE = ("cargo-labels", "2026-1")


@pytest.fixture(scope="module", autouse=True)
def agreements(network):
    publish_labels(network, LABELS, "2026-1", date(2020, 1, 1))
    agree(network, "models", ["uy-dna", "br-rfb"], "--purpose", "risk-model-training")
    agree(network, "staff", ["uy-dna", "cl-sna"], "--purpose", "operator-training")


def connection(network, account, node=URUGUAY):
    return ["--node", network.url(node), "--token-file", str(network.token_file(node, account))]


def get(network, account, path, node=URUGUAY):
    headers = {"authorization": f"Bearer {network.token_file(node, account).read_text().strip()}"}
    return httpx.get(f"{network.url(node)}/v1/library/{path}", headers=headers).raise_for_status().json()


def clean_scan(client, reference, container, **fields):
    answers = [{"author": it * 32, "review": "proposed"} for it in "ab"]
    identifiers = [{"scheme": "container", "value": container}]
    image = attach(client, noise(reference))
    return scan(reference, [image], goods={}, answers=answers, identifiers=identifiers, **fields)


def result(container, irregularity):
    return {
        "reference": f"R-{container}",
        "kind": "control",
        "controlled": "2026-05-04T19:00:00-03:00",
        "entered": "2026-05-04T19:00:00-03:00",
        "direction": "import",
        "transport_mode": "1",
        "identifiers": [{"scheme": "container", "value": container}],
        "hs_edition": "2022",
        "selection": {"reason": "random"},
        "controls": ["40"],
        "result": "B1",
        "lines": [{"line": 1, "hs": "480411"}],
        "irregularities": [{"type": irregularity, "severity": "major"}],
        "author": {"pseudonym": ANA, "method": "goods"},
    }


def left_out(network, directory, node):
    settle(network)
    assert main(["build", str(directory), "--format", "coco", *connection(network, "analyst", node)]) == 0
    lines = map(json.loads, (directory / "left-out.jsonl").read_text().splitlines())
    return {it["reference"] for it in lines if it["reason"] == "open-finding"}


def test_a_seized_scan_is_no_negative_at_any_member_until_a_person_decides(network, tmp_path):
    containers = {"SEIZED": "MSKU9070323", "CHEAP": "CSQU3054383"}
    with network.client(URUGUAY) as officer:
        seized, cheap = file(officer, [clean_scan(officer, *it) for it in containers.items()])
        file(officer, [clean_scan(officer, "RESEARCH", "MSKU1234565", licence={"use": "research"})])
        seizure = result(containers["SEIZED"], "firearms")
        officer.control_results.file([seizure, result(containers["CHEAP"], "undervaluation")])

        def stored():
            return officer.library.scan(seized).record

        def listed(**question):
            return {it.reference for it in officer.library.scans(**question)}

        def correct(document):
            (filing,) = officer.reference_data.file([document], follows=[stored().version])
            assert filing.outcome == "filed", filing

        assert (listed(open_finding=True), listed(hs="4804", threat="none")) == ({"SEIZED"}, {"CHEAP"})
        eventually("the node marks the scan", lambda: stored().document.get("open_finding"))
        assert "R-" not in json.dumps(stored().document)
        assert standing(json.dumps(stored().document)).images == ()
        for node in (URUGUAY, BRAZIL):
            assert left_out(network, tmp_path / str(node), node) == {"SEIZED"}
            assert seized not in {
                it["record"]["id"] for it in get(network, "analyst", "training", node)["scans"]
            }
        (finding,) = get(network, "officer", f"scans/{seized}")["findings"]
        assert (finding["result"]["reference"], finding["state"]) == (seizure["reference"], "open")
        assert get(network, "annotator", f"scans/{seized}")["findings"] == []
        assert get(network, "officer", f"scans/{seized}?member=uy-dna", BRAZIL)["findings"] == []
        practice = {
            node: {it["reference"] for it in get(network, "officer", "scans?practice=1", node)["scans"]}
            for node in (URUGUAY, BRAZIL, CHILE)
        }
        assert practice == {URUGUAY: {"CHEAP", "RESEARCH"}, BRAZIL: set(), CHILE: {"CHEAP"}}

        detached = {name: it for name, it in stored().document.items() if name != "identifiers"}
        (refused,) = officer.reference_data.file([detached], follows=[stored().version])
        assert [it.pointer for it in refused.faults] == ["/identifiers"]
        correct(stored().document | {"dismissed_findings": [finding["key"]]})
        assert listed(open_finding=True) == set()
        eventually("the node removes the mark", lambda: "open_finding" not in stored().document)
        assert left_out(network, tmp_path / str(BRAZIL), BRAZIL) == set()

        officer.control_results.file([result(containers["SEIZED"], "tobacco")])
        eventually("another threat is open again", lambda: stored().document.get("open_finding"))
        with network.client(URUGUAY, "supervisor") as supervisor:
            supervisor.control_results.withdraw(finding["result"]["id"], "rights")
        unmarked = {name: it for name, it in stored().document.items() if name != "open_finding"}
        (refused,) = officer.reference_data.file([unmarked], follows=[stored().version])
        assert ([it.pointer for it in refused.faults], listed(open_finding=True)) == (
            ["/open_finding"],
            {"SEIZED"},
        )
        assert officer.library.scan(cheap).record.version == 1
        correct(stored().document | {"goods": {"irregularities": ["tobacco"]}})
        assert (listed(open_finding=True), listed(unmarked_threat=True)) == (set(), {"SEIZED"})


def test_a_program_adds_proposals_to_an_uploaded_scan_and_has_no_vote(network, tmp_path):
    path = save(tmp_path, "bag.png")
    save(tmp_path, "missed.png")
    facts = ["--nature", "real", "--licence", "customs", "--maker", "Other", "--model", "7"]
    facts += ["--personal-data-in-images", "none-there", "--personal-data-in-metadata", "removed"]
    facts += [
        "--captured",
        "2026-03-01T10:00:00Z",
        "--tool",
        "detector 1",
        "--without-annotations",
        "clean",
    ]

    def propose(left):
        labels = json.loads(coco({"bag.png": [[left, 4, 10, 6]], "missed.png": []}, PISTOL))
        labels["annotations"][0]["score"] = 0.31
        source = write(tmp_path, "proposals.json", json.dumps(labels))
        arguments = ["file", str(path.parent), "--coco", str(source), *facts]
        assert main([*arguments, *connection(network, "annotator")]) == 0
        found = officer.library.scan(own)
        proposals = [
            it for it in found.record.document["annotations"] if it["id"] in found.review.proposals
        ]
        assert [(it["shape"]["box"]["x"], it["confidence"]) for it in proposals] == [(str(left), "0.31")]
        return found.record.version, found.review.state, found.review.annotators

    with network.client(URUGUAY) as officer, network.client(URUGUAY, "annotator") as annotator:
        with PIL.Image.open(path) as image:
            views = [attach(officer, noise("first view")), attach(officer, image)]
        (own,) = file(officer, [scan("UPLOADED", views, goods={})])
        assert [propose(2), propose(2), propose(3)] == [(2, "none", 0), (2, "none", 0), (3, "none", 0)]
        copied = [Annotation("", 1, PISTOL, Box(*map(Decimal, (3, 4, 10, 6))))]
        annotator.library.annotate(own, 3, copied, taxonomy=TABLE)
        assert propose(3) == (4, "proposed", 1)
        officer.library.annotate(own, 4, [])
        assert propose(4) == (6, "contested", 2)
        assert [it.clean for it in officer.library.scans(reference="missed.png")] == [False]


def test_no_route_replaces_an_adjudication_by_a_count_of_votes(network):
    with network.client(URUGUAY) as officer, network.client(URUGUAY, "annotator") as annotator:
        voted = scan(
            "DECIDED", [attach(officer, noise("decided"))], **marked((0, PALLET, box(2, 4, 10, 6)))
        )
        (own,) = file(officer, [voted])
        officer.library.adjudicate(
            own, 1, annotations=[Annotation("", 0, PISTOL, Box(*map(Decimal, (2, 4, 10, 6))))]
        )
        with pytest.raises(PrecintoError, match="adjudicated"):
            annotator.library.annotate(own, 2, [])
        (refused,) = annotator.reference_data.file([voted], follows=[2])
        assert [it.pointer for it in refused.faults] == ["/adjudication"]
        assert officer.library.scan(own).review.state == "adjudicated"


def test_a_score_creates_no_version_and_is_erased_with_its_scan(network):
    with network.client(URUGUAY) as officer, network.client(URUGUAY, "supervisor") as supervisor:
        low, high = file(officer, [scan(it, [attach(officer, noise(it))]) for it in ("LOW", "HIGH")])
        officer.library.store_scores("images/1", {low: (PALLET, 0.25), high: (PISTOL, 0.75)})
        first, second, *_ = officer.library.scans(order="score")
        assert [(it.id, it.version, it.score.value) for it in (first, second)] == [
            (high, 1, 0.75),
            (low, 1, 0.25),
        ]
        settle(network)
        with network.client(BRAZIL) as brazil:
            assert {it.score for it in brazil.library.scans()} == {None}
            with pytest.raises(PrecintoError, match="unknown-record"):
                brazil.library.store_scores("images/1", {low: (PISTOL, 0.5)})
        supervisor.reference_data.withdraw(high, "mistake")
        eventually("the score is erased", lambda: "score" not in get(network, "officer", f"scans/{high}"))
        assert get(network, "officer", f"scans/{low}")["score"]["label"] == PALLET
