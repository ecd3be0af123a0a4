"""The X-ray library and its training sets, at real nodes.

Uruguay builds the sets. Brazil shares everything for training, and Chile shares for another purpose. Peru
and Chile receive Brazil's records with withheld fields.
"""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
import sys
from collections.abc import Callable
from datetime import UTC, date, datetime
from decimal import Decimal
from pathlib import Path

import PIL.Image
import pytest
from pycocotools.coco import COCO

from conveyance_data import OF_A_SCAN
from library_data import (
    ANA,
    LABELS,
    Document,
    agree,
    attach,
    file,
    marked,
    noise,
    publish_labels,
    scan,
    settle,
)
from library_sets import BRICKS, ONE_PISTOL, PALLET, PISTOL, SQUARE, Built, brazilian_scans, sha256
from network import NODES, ROOT, Network, eventually
from precinto import Client, Outcome, PrecintoError
from precinto import annotations as offline
from precinto.annotations import Annotation, Box, Point, Polygon
from precinto.annotations.__main__ import main as convert
from precinto.annotations._consensus import objects_of
from precinto.annotations.reading import read_json
from precinto.library import Library, ReviewState
from precinto.library.__main__ import main
from precinto.library._meanings import find_held
from precinto.library.directory import claim
from precinto.library.labels import find_labels
from precinto.library.plan import BuildError, split_of

URUGUAY, BRAZIL, PERU, CHILE = NODES.values()
TRAINING = ("--purpose", "risk-model-training")
COPIES = 8


@pytest.fixture(scope="module", autouse=True)
def library(network: Network) -> None:
    publish_labels(network, ["gun", *LABELS], "old", date(2019, 1, 1))
    publish_labels(network, LABELS, "2026-1", date(2020, 1, 1))
    agree(network, "a-watch", ["uy-dna", "br-rfb", "cl-sna"], "--purpose", "operator-training")
    agree(network, "pool", ["uy-dna", "br-rfb"], *TRAINING, "--schema", "reference-data/4")
    with (
        network.client(BRAZIL) as brazil,
        network.client(URUGUAY) as uruguay,
        network.client(CHILE) as chile,
    ):
        file(brazil, brazilian_scans(brazil))
        file(chile, [scan("unshared", [attach(chile, noise("unshared"))])])
        research = scan("research", [attach(uruguay, noise("research"))], licence={"use": "research"})
        own = scan("own", [attach(uruguay, noise("own"))], **OF_A_SCAN, **marked((0, PALLET, SQUARE)))
        file(uruguay, [research, own])
    settle(network)


Build = Callable[..., Built]


def connection(network: Network, node: int = URUGUAY) -> list[str]:
    return ["--node", network.url(node), "--token-file", str(network.token_file(node, "analyst"))]


@pytest.fixture(name="build")
def build_command(network: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Build:
    def build(
        output: str, *options: str, node: int = URUGUAY, name: str = "set", clean: bool = True
    ) -> Built:
        options += ("--unannotated",) * clean
        capsys.readouterr()
        status = main(
            ["build", str(tmp_path / name), "--format", output, *options, *connection(network, node)]
        )
        built = Built(status, *capsys.readouterr(), tmp_path / name)
        built.check_no_conveyances()
        return built

    return build


def test_a_coco_set_has_the_consensus_and_says_what_is_left_out(network: Network, build: Build) -> None:
    built = build("coco")
    assert built.status == 0, built.err
    built.check_files()
    records = built.records
    assert {name: [image["labels"] for image in it["images"]] for name, it in records.items()} == {
        "views": [[PISTOL], [BRICKS, PISTOL]],
        "contested": [[PISTOL]],
        "half": [[PISTOL]],
        "clean": [[]],
        "turned-tiff": [[PISTOL]],
        "own": [[PALLET]],
    }
    assert built.left_out == {
        ("contested", 1, "unsettled"),
        ("half", 1, "not-annotated"),
        ("unknown", 0, "not-annotated"),
        ("unmarked", 0, "not-annotated"),
        ("proposed", None, "unreviewed"),
        ("research", None, "research-licence"),
        ("raw", 0, "unsupported-format"),
        ("resized", 0, "file-mismatch"),
        ("misnamed", 0, "file-mismatch"),
        ("other", None, "other-taxonomy"),
        ("older", 0, "unknown-label"),
        ("turned-png", 0, "ambiguous-orientation"),
        ("sideways-tiff", 0, "ambiguous-orientation"),
        ("spectrum", None, "spectrum"),
    }
    header = built.lines("manifest.jsonl")[0]
    assert datetime.fromisoformat(header.pop("built")).tzinfo is UTC
    digest = sha256(network.directory.parent / "labels.csv")
    assert header == {
        "format": "precinto/training-set/1",
        "member": "uy-dna",
        "output": "coco",
        "taxonomy": {"table": "common/cargo-labels", "version": "2026-1", "sha256": digest},
        "classes": list(LABELS),
        "meanings": {it: f"Label {it}" for it in LABELS},
        "validation": "0.2",
        "unreviewed": False,
        "research": False,
    }
    assert (records["views"]["agreement"], "agreement" in records["own"]) == ("pool", False)
    with network.client(BRAZIL) as brazil:
        assert (
            brazil.reference_data.show(records["views"]["id"]).commitment == records["views"]["commitment"]
        )
    for part in ("7 images of 6 records", "3  not-annotated", "for training: 1 records", "node's erasure"):
        assert part in built.out
    assert "has no image of" in built.err

    shapes = {}
    for split in ("train", "val"):
        path = built.directory / f"annotations/{split}.json"
        assert ANA not in path.read_text()
        coco = COCO(path)
        assert {n: it["name"] for n, it in coco.cats.items()} == dict(enumerate(LABELS, 1))
        for image in coco.imgs.values():
            with PIL.Image.open(built.directory / "images" / split / image["file_name"]) as loaded:
                assert loaded.size == (image["width"], image["height"])
            drawn = coco.imgToAnns[image["id"]]
            assert all(coco.annToRLE(it)["counts"] for it in drawn)
            shapes[image["file_name"].partition(".")[0]] = [(it["category_id"], it["bbox"]) for it in drawn]
    assert len(shapes) == 7
    assert sorted(shapes[records["views"]["images"][1]["sha256"]]) == [
        (1, [2, 4, 10, 6]),
        (3, [20, 10, 10, 15.5]),
    ]
    (tiff,) = records["turned-tiff"]["images"]
    ((_, (x, y, width, height)),) = shapes[tiff["sha256"]]
    with PIL.Image.open(built.directory / tiff["file"]) as loaded:
        assert loaded.point(lambda it: 255 * (it == 255)).getbbox() == (x, y, x + width, y + height)


def test_a_scan_that_nobody_annotated_is_no_negative_by_default(build: Build) -> None:
    built = build("coco", clean=False)
    assert ("clean", 0, "not-annotated") in built.left_out
    assert "--unannotated" in built.out


def test_a_yolo_set_equals_the_export_of_each_record(
    network: Network, build: Build, tmp_path: Path
) -> None:
    build("coco")
    built = build("yolo", "--unreviewed", "--research", "--json")
    summary = json.loads(built.out)
    header = built.lines("manifest.jsonl")[0]
    assert (summary["downloaded"], summary["kept"], summary["removed"]) == (2, 7, 0)
    assert (header["unreviewed"], header["research"]) == (True, True)
    assert built.records["proposed"]["images"][0]["labels"] == [PISTOL]
    assert not (built.directory / "annotations").exists()
    assert offline.read_classes(built.directory / "data.yaml").names == dict(enumerate(LABELS))

    def labels(reference: str, image: int = 0) -> list[str]:
        record = built.records[reference]
        name = f"labels/{record['split']}/{record['images'][image]['sha256']}.txt"
        return (built.directory / name).read_text().splitlines()

    views = built.records["views"]
    with network.client(URUGUAY) as client:
        document = client.library.scan(views["id"], member="br-rfb").record.document
    assert {it: document[it] for it in OF_A_SCAN} == OF_A_SCAN
    (tmp_path / "record.json").write_text(json.dumps(document))
    taxonomy = ["--taxonomy", str(network.directory.parent / "labels.csv")]
    assert convert(["to-yolo", str(tmp_path / "record.json"), str(tmp_path / "export"), *taxonomy]) == 0
    for verb in ("to-voc", "to-coco"):
        assert convert([verb, str(tmp_path / "record.json"), f"{tmp_path}/export/{verb}", "--boxes"]) == 0
    Built(0, "", "", tmp_path / "export").check_no_conveyances()
    for position, image in enumerate(views["images"]):
        assert (
            labels("views", position)
            == (tmp_path / f"export/{image['sha256']}.txt").read_text().splitlines()
        )
    # One polygon in the set makes every box four corners.
    assert (labels("clean"), len(labels("own")[0].split())) == ([], 9)

    built = build("yolo", "--boxes", "--table-version", "old")
    assert labels("older") == ["0 0.175 0.23333333333333 0.25 0.2"]
    assert [it.split()[0] for it in labels("views", 1) if len(it.split()) == 5] == ["3", "1"]
    assert {it.stem for it in built.directory.glob("labels/*/*")} == {
        it.stem for it in built.directory.glob("images/*/*")
    }


def test_withheld_fields_never_make_a_negative(network: Network, build: Build) -> None:
    agree(network, "blind", ["pe-sunat", "br-rfb"], *TRAINING, "--withhold", "/annotations")
    agree(network, "dark", ["pe-sunat", "uy-dna"], *TRAINING, "--withhold", "/images/*/sha256")
    settle(network)
    built = build("coco", node=PERU)
    assert (built.status, "No image qualifies" in built.err) == (1, True)
    assert {
        ("views", None, "annotations-withheld"),
        ("clean", None, "annotations-withheld"),
        ("own", 0, "image-withheld"),
    } < built.left_out
    assert not (built.directory / "manifest.jsonl").exists()

    withheld = ("/annotations/*/author", "/goods")
    agree(network, "part", ["cl-sna", "br-rfb"], *TRAINING, *(f"--withhold={it}" for it in withheld))
    settle(network)
    built = build("coco", node=CHILE)
    assert {name: [image["labels"] for image in it["images"]] for name, it in built.records.items()} == {
        "views": [[PISTOL], [BRICKS, PISTOL]],
        "contested": [[PISTOL]],
        "half": [[PISTOL]],
        "turned-tiff": [[PISTOL]],
        "unshared": [[]],
    }
    assert {("clean", 0, "not-annotated"), ("contested", 1, "unsettled")} < built.left_out


def test_a_rerun_follows_the_library(network: Network, build: Build) -> None:
    with network.client(BRAZIL) as brazil, network.client(BRAZIL, "supervisor") as supervisor:
        names = ("withdrawn", "corrected")
        gone, _ = file(brazil, [scan(it, [attach(brazil, noise(it))], **ONE_PISTOL) for it in names])
        settle(network)
        before = build("yolo", "--validation", "0.5").records
        supervisor.reference_data.withdraw(gone, "mistake")
        file(brazil, [scan("corrected", [attach(brazil, noise("new"))], **ONE_PISTOL)])
        settle(network)
        built = build("yolo", "--validation", "0.5", "--json")
        assert [json.loads(built.out)[it] for it in ("downloaded", "kept", "removed")] == [1, 7, 2]
        assert {name: it["split"] for name, it in built.records.items()} == {
            name: it["split"] for name, it in before.items() if name != "withdrawn"
        }
        for name in names:
            assert list(built.directory.rglob(before[name]["images"][0]["sha256"] + "*")) == []

    (built.directory / before["own"]["images"][0]["file"]).write_bytes(b"damaged")
    (built.directory / "notes.txt").write_text("mine")
    built = build("yolo", "--validation", "0", "--json")
    assert [json.loads(built.out)[it] for it in ("downloaded", "splits")] == [1, {"train": 8, "val": 0}]
    built.check_files()

    def change(action: str) -> None:
        done = network.run("--at", "br-rfb", "--account", "supervisor", "agreement", action, "pool")
        assert done.returncode == 0, done.stderr
        settle(network)

    change("suspend")
    try:
        built = build("yolo")
    finally:
        change("resume")
    assert list(built.records) == ["own"]
    built.check_files()
    assert (built.directory / "notes.txt").read_text() == "mine"


def test_copies_of_a_scan_are_in_one_split(network: Network, build: Build) -> None:
    with network.client(BRAZIL) as brazil, network.client(URUGUAY) as uruguay:
        (original,) = file(uruguay, [scan("original", [attach(uruguay, noise("shared"))])])
        shared = attach(brazil, noise("shared"))
        settle(network)
        copies = file(
            brazil, [scan(f"copy-{n}", [shared, attach(brazil, noise(n))]) for n in range(COPIES)]
        )
    settle(network)

    def beside_original(share: str) -> set[str]:
        split = split_of("uy-dna", original, Decimal(share))
        return {it for it in copies if split_of("br-rfb", it, Decimal(share)) == split}

    share = next(it for n in range(1, 1000) if 0 < len(beside_original(it := f"0.{n:03}")) < COPIES)
    built = build("coco", "--validation", share)
    built.check_files()
    found = [it for name, it in built.records.items() if name.startswith("copy-")]
    assert {(it["id"], it["split"], len(it["images"])) for it in found} == {
        (it, built.records["original"]["split"], 1) for it in beside_original(share)
    }
    assert {(f"copy-{n}", 0, "duplicate") for n in range(COPIES)} < built.left_out


def test_an_undelivered_file_fails_the_build_until_it_comes(network: Network, build: Build) -> None:
    with network.client(BRAZIL) as brazil:
        file(brazil, [scan("late", [attach(None, noise("late", (700, 700)))])])
        settle(network)
        built = build("coco")
        assert (built.status, "--incomplete" in built.err) == (1, True)
        assert ("late", 0, "not-delivered") in built.left_out
        assert not (built.directory / "manifest.jsonl").exists()
        built = build("coco", "--incomplete", "--json")
        assert (built.status, json.loads(built.out)["incomplete"], "late" in built.records) == (
            0,
            True,
            False,
        )
        attach(brazil, noise("late", (700, 700)))
    built = build("coco", "--json")
    assert (built.status, json.loads(built.out)["downloaded"], "late" in built.records) == (0, 1, True)
    built.check_files()


INTERRUPTED = """
import os, signal, sys
from precinto.library.__main__ import main

def interrupt(event, arguments):
    if event == "os.rename" and sys.argv[2] in os.fspath(arguments[1]) and not sent:
        sent.append(True)
        os.kill(os.getpid(), int(sys.argv[1]))

# A background job inherits an ignored SIGINT.
signal.signal(signal.SIGINT, signal.default_int_handler)
sent = []
sys.addaudithook(interrupt)
sys.exit(main(sys.argv[3:]))
"""
"""Runs the command, which gets a signal when it first renames a file to a matching name."""


def test_an_interrupted_build_resumes(network: Network, build: Build, tmp_path: Path) -> None:
    whole = build("yolo", name="whole")
    for sent, name, status in (
        (signal.SIGKILL, ".png", -signal.SIGKILL),
        (signal.SIGINT, ".png", 130),
        (signal.SIGKILL, "manifest", -signal.SIGKILL),
    ):
        command = [sys.executable, "-c", INTERRUPTED, str(sent.value), name]
        command += [
            "build",
            str(tmp_path / "set"),
            "--format",
            "yolo",
            "--unannotated",
            *connection(network),
        ]
        environment = {**os.environ, "PYTHONPATH": str(ROOT / "sdk/python/src")}
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        assert (done.returncode, "Traceback" in done.stderr) == (status, False), done.stderr
        assert not (tmp_path / "set/manifest.jsonl").exists()
    resumed = build("yolo", "--json")
    assert (json.loads(resumed.out)["downloaded"], resumed.records) == (0, whole.records)

    def content(root: Path) -> dict[Path, str]:
        paths = (it for it in root.rglob("*") if it.is_file() and it.name != "manifest.jsonl")
        return {it.relative_to(root): sha256(it) for it in paths}

    assert content(resumed.directory) == content(whole.directory)


def test_the_node_reviews_as_the_converters_do(network: Network) -> None:
    dice = random.Random(26)

    def shape(left: int, *, outline: bool) -> Box | Polygon:
        def near(at: int) -> Decimal:
            return at + Decimal(dice.randint(0, 3000)) / 100

        if outline:
            corners = ((0, 0), (60, 0), (45, 40), (60, 80), (0, 80))
            return Polygon(tuple(Point(near(left + x), near(y)) for x, y in corners))
        return Box(near(left), near(0), near(45), near(60))

    with (
        network.client(PERU) as officer,
        network.client(PERU, "annotator") as annotator,
    ):
        image = attach(officer, noise("review", (1500, 120)))
        (own,) = file(officer, [scan("review", [image], goods={})])
        for version, client in enumerate((officer, annotator), 1):
            drawn = [
                Annotation(
                    "", 0, dice.choice((PISTOL,) * 4 + (BRICKS,)), shape(at, outline=dice.random() < 0.4)
                )
                for at in range(0, 1400, 100)
                if dice.random() < 0.9
            ]
            filing = client.library.annotate(own, version, drawn, taxonomy=("cargo-labels", "2026-1"))
            assert filing.outcome is Outcome.FILED, filing
        with pytest.raises(PrecintoError, match="not-newest"):
            officer.library.annotate(own, 1, [])
        found = officer.library.scan(own)
    document = found.record.document
    text = json.dumps(document)
    stored = offline.from_json(text)
    assert document["agreement"] == json.loads(offline.annotate(text, stored.by_author(), {}))["agreement"]
    majorities = (it.majority for it in objects_of(read_json(text), stored))
    assert {it.id for it in majorities if it} == set(document["consensus"])
    assert set(found.review.consensus) == set(document["consensus"])
    disputed = [it for it in found.review.objects if not it.unanimous]
    assert (found.review.state, len(disputed) > 2, len(holding(document)) > 2) == ("contested", True, True)

    accept, reject = ([it.annotations[-1] for it in disputed[n::2]] for n in (0, 1))
    with Client(network.url(PERU), third_annotator(network)) as judge:
        filing = judge.library.adjudicate(own, 3, accept=accept, reject=reject, reason="Opened.")
        assert filing.outcome is Outcome.FILED, filing
        decided = judge.library.scan(own)
        (listed,) = judge.library.scans(member="pe-sunat", review=ReviewState.ADJUDICATED)
        report = judge.library.report()
    by = offline.Adjudicator(pseudonym="c3" * 16, role="annotator", decided=datetime.now(UTC))
    expected = json.loads(offline.adjudicate(text, by, accept, reject))
    document = decided.record.document
    assert holding(document) == holding(expected)
    assert document["annotations"] == expected["annotations"]
    assert set(document["adjudication"]["contested"]) == set(expected["adjudication"]["contested"])
    assert (listed.id, listed.version, listed.reference) == (own, 4, "review")
    assert [it.objects for it in report.agreement if it.member == "pe-sunat"] == [len(found.review.objects)]


def holding(document: Document) -> list[str]:
    """Returns the consensus without ids."""
    annotations = (it for it in document["annotations"] if it["id"] in document["consensus"])
    return sorted(
        json.dumps([it["author"], it["label"], it["shape"]], sort_keys=True) for it in annotations
    )


def third_annotator(network: Network) -> str:
    """Creates an account at Peru's node, and returns its token."""
    for command in (("add", "judge", "--no-password"), ("token", "add", "judge", "tests", "--json")):
        done = network.run(
            "--at", "pe-sunat", "--account", "admin", "user", *command, "--roles", "annotator"
        )
        assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)["token"]


def test_empty_answers_count_in_any_order(network: Network, build: Build) -> None:
    pistol = [Annotation("", 0, PISTOL, Box(*map(Decimal, (2, 4, 10, 6))))]
    answers = {"examined": [[], []], "glanced": [[]], "seen-last": [[], pistol], "seen-first": [pistol, []]}
    with network.client(URUGUAY) as officer, network.client(URUGUAY, "annotator") as annotator:
        ids = file(officer, [scan(it, [attach(officer, noise(it))], goods={}) for it in answers])
        for own, given in zip(ids, answers.values(), strict=True):
            for version, (client, drawn) in enumerate(zip((officer, annotator), given, strict=False), 1):
                client.library.annotate(own, version, drawn, taxonomy=("cargo-labels", "2026-1"))
    settle(network)
    built = build("coco", clean=False)
    assert built.records["examined"]["images"][0]["labels"] == []
    assert {it for it in built.left_out if it[0] in answers} == {
        ("glanced", 0, "unreviewed"),
        ("seen-last", 0, "unsettled"),
        ("seen-first", 0, "unsettled"),
    }


def test_refusals_change_nothing(network: Network, build: Build, tmp_path: Path) -> None:
    def refusal(*options: str, name: str = "new") -> str:
        built = build("coco", *options, name=name)
        assert (built.status, built.out) == (1, "")
        return built.err

    mine = tmp_path / "mine"
    mine.mkdir()
    (mine / "manifest.jsonl").write_text("mine")
    assert "is not a training set" in refusal(name="mine")
    assert "is not a training set" in refusal(name="mine/manifest.jsonl")
    assert [(it.name, it.read_text()) for it in mine.iterdir()] == [("manifest.jsonl", "mine")]
    with claim(tmp_path / "busy"):
        assert "another build is running" in refusal(name="busy")
    assert "its versions: 2026-1, old" in refusal("--table-version", "2027")
    assert "choose from: common/cargo-labels" in refusal("--table", "cargo-labels")
    with pytest.raises(SystemExit, match="2"):
        build("coco", "--validation", "20")

    path = tmp_path / "parcels.csv"
    path.write_text("code\nparcel\n")
    with network.client(CHILE) as chile:
        chile.tables.publish(path, name="parcels", kind="labels", label="1", effective=date(2020, 1, 1))
        with pytest.raises(BuildError, match="choose with --table: common/cargo-labels, cl-sna/parcels"):
            find_labels(chile, "cl-sna", None, None)
    assert not (tmp_path / "new").exists()
    assert "Classes: 3 from common/cargo-labels" in build("coco", node=CHILE).out


def test_a_set_needs_a_node_that_reports_meanings(build: Build, monkeypatch: pytest.MonkeyPatch) -> None:
    listed = [{"table": "cargo-labels", "version": "2026-1", "labels": LABELS}]
    monkeypatch.setattr(Library, "_label_tables", lambda _: listed)
    built = build("coco")
    assert (built.status, "Upgrade the node" in built.err, built.directory.exists()) == (1, True, False)


def test_a_partners_labels_pool_only_with_equal_meanings(
    network: Network, build: Build, tmp_path: Path
) -> None:
    path = tmp_path / "own.csv"
    path.write_text(f"code,text\n{PISTOL},Banknotes\n{PALLET},Label {PALLET}\n")
    taxonomy = {"taxonomy": {"table": "cargo-labels", "version": "br"}}
    with network.client(BRAZIL) as brazil:
        brazil.tables.publish(
            path, name="cargo-labels", kind="labels", label="br", effective=date(2020, 1, 1)
        )
        eventually("the table", lambda: find_held(brazil, "br-rfb", "cargo-labels", "br"))
        labels = {"banknotes": PISTOL, "pallet": PALLET}
        file(
            brazil,
            [
                scan(name, [attach(brazil, noise(name))], **marked((0, it, SQUARE)) | taxonomy)
                for name, it in labels.items()
            ],
        )
    settle(network)
    built = build("coco")
    assert {(it, None, "other-taxonomy") for it in labels} < built.left_out
    assert "the node lacks the file of br-rfb/cargo-labels br" in built.out

    agree(
        network,
        "tables",
        ["uy-dna", "br-rfb"],
        "--share",
        "reference-table",
        "--purpose",
        "operator-training",
    )
    with network.client(URUGUAY) as uruguay:
        eventually("the table's record", lambda: not uruguay.tables.records.coverage().missing())
    built = build("coco")
    assert built.records["pallet"]["images"][0]["labels"] == [PALLET]
    assert ("banknotes", None, "other-taxonomy") in built.left_out
    assert (
        f'{PISTOL} is "Banknotes" in br-rfb/cargo-labels br, and "Label {PISTOL}" in common/' in built.out
    )


def test_an_image_classifier_is_listed_among_the_models(network: Network) -> None:
    card = json.loads((ROOT / "schemas/records/model/examples/good/classifier.json").read_text())
    with network.client(URUGUAY, "analyst") as client:
        (filing,) = client.analytics.models.records.file([card])
        assert filing.outcome is Outcome.FILED, filing
        (model,) = client.analytics.models.list()
    assert (model.name, model.status, model.card) == (card["reference"], "candidate", card)


def test_an_owner_that_is_down_makes_the_set_incomplete(network: Network, build: Build) -> None:
    def supervise(member: str, *arguments: str) -> None:
        done = network.run("--at", member, "--account", "supervisor", "agreement", *arguments)
        assert done.returncode == 0, done.stderr

    terms = ("--party", "cl-sna", "--party", "pe-sunat", "--share", "reference-data", *TRAINING)
    supervise("cl-sna", "propose", "down", *terms, "--from", "2020-01-01")
    with network.client(PERU) as peru:
        file(peru, [scan("peruvian", [attach(peru, noise("peruvian"))])])
    settle(network)
    network.kill(CHILE)
    try:
        supervise("pe-sunat", "sign", "down")
        built = build("yolo", "--wait", "0", node=PERU)
        assert (built.status, "not yet received: 1 records from cl-sna" in built.out) == (1, True)
        assert not (built.directory / "data.yaml").exists()
        built = build("yolo", "--allow-incomplete", "--json", node=PERU)
        assert (built.status, json.loads(built.out)["not_arrived"]) == (0, {"cl-sna": 1})
    finally:
        network.start(CHILE)
