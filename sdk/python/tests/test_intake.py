"""Filing a directory of images at real nodes, and the previews and training sets of such scans."""

from __future__ import annotations

import hashlib
import io
import json
import os
import signal
import subprocess
import sys
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from pathlib import Path
from unittest.mock import ANY

import httpx
import PIL.Image
import pytest

from conveyance_data import AS_A_LIST, OF_A_SCAN
from intake_data import coco, corner, save, write
from library_data import (
    ANA,
    LABELS,
    LUIS,
    Document,
    agree,
    attach,
    box,
    marked,
    noise,
    publish_labels,
    scan,
    settle,
)
from network import ROOT, Network, eventually
from precinto import BatchMode
from precinto.annotations import Annotation, AnnotationSet, Box, Image, to_coco
from precinto.library.__main__ import main
from precinto.library._meanings import find_held

PISTOL, PALLET, BRICKS = LABELS
FACTS = ["--nature", "staged", "--licence", "customs", "--maker", "Example", "--model", "7"]
FACTS += ["--personal-data-in-images", "none-there", "--personal-data-in-metadata", "removed"]
CAPTURED = ["--captured", "2026-03-01T10:00:00-03:00"]


@dataclass
class Run:
    """The output of the command, and the stored document of each file."""

    status: int
    err: str
    outcomes: dict[str, str]
    records: dict[str, Document]
    ids: dict[str, str]

    def shapes(self, name: str) -> list[tuple[str, Document]]:
        return [(it["label"], it["shape"]) for it in self.records[name].get("annotations", ())]


File = Callable[..., Run]


def connection(network: Network, account: str = "annotator", node: int = 1) -> list[str]:
    return ["--node", network.url(node), "--token-file", str(network.token_file(node, account))]


@pytest.fixture(scope="module", name="labelled")
def network_with_labels(network: Network) -> Network:
    publish_labels(network, LABELS, "2026-1", date(2020, 1, 1))
    return network


@pytest.fixture(name="file")
def file_command(labelled: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> File:
    def file(*options: str | Path, account: str = "annotator") -> Run:
        report = tmp_path / "report.jsonl"
        report.write_text("")
        capsys.readouterr()
        arguments = ["file", tmp_path / "in", *FACTS, *options, "--report", report]
        status = main([*map(str, arguments), *connection(labelled, account)])
        lines = [json.loads(it) for it in report.read_text().splitlines()]
        with labelled.client(1) as client:
            stored = {it.document["reference"]: it for it in client.reference_data.find() if it.document}
        found = {it["file"]: stored[it["reference"]] for it in lines if it.get("reference") in stored}
        return Run(
            status,
            capsys.readouterr().err,
            {it["file"]: it["outcome"] for it in lines},
            {name: it.document for name, it in found.items()},
            {name: it.id for name, it in found.items()},
        )

    return file


def test_a_coco_collection_is_filed_whole_or_not_at_all(file: File, tmp_path: Path) -> None:
    for name in ("train/1.jpg", "val/1.jpg", "train/empty.jpg", "train/unlisted.png", "val/outside.jpg"):
        save(tmp_path, name)
    save(tmp_path, unicodedata.normalize("NFD", "train/camión 검사.JPG"))
    save(tmp_path, "train/sideways.jpg", 6)
    save(tmp_path, "train/upside-down.jpg", 3)
    cut = save(tmp_path, "train/cut.jpg")
    cut.write_bytes(cut.read_bytes()[:-200])
    one = [[2, 4, 10, 6]]
    names = ("1.jpg", "Camión 검사.jpg", "sideways.jpg", "upside-down.jpg", "cut.jpg", "gone.jpg")
    train = write(
        tmp_path, "instances_train.json", coco(dict.fromkeys(names, one) | {"empty.jpg": []}, s=(30, 40))
    )
    val = write(
        tmp_path, "val.json", coco({"1.jpg": [[1, 1, 5, 5]], "outside.jpg": [*one, [35, 0, 20, 5]]})
    )
    options = (*CAPTURED, "--coco", train, val)

    run = file(*options)
    assert (run.status, run.records) == (1, {})
    for problem in (
        "label Gun (4 images) is not in common/cargo-labels 2026-1",
        "train/cut.jpg: is damaged",
        "train/empty.jpg: has no annotations",
        "train/unlisted.png: is not covered by the labels",
        "train/upside-down.jpg: the image has the EXIF orientation 3",
        "val/outside.jpg: annotations[1].bbox: x = 55 is outside",
        "gone.jpg: no such image",
    ):
        assert problem in run.err

    options += ("--rename", f"gun={PISTOL}", "--irregularity", f"{PISTOL}=firearms")
    options += ("--without-annotations", "clean", "--orientation", "displayed")
    assert file(*options, "--skip-invalid", "--dry-run").records == file(*options).records == {}
    run = file(*options, "--skip-invalid")
    assert run.status == 0, run.err
    assert {unicodedata.normalize("NFC", it): run.shapes(it) for it in run.records} == {
        "train/1.jpg": [(PISTOL, box(2, 4, 10, 6))],
        "val/1.jpg": [(PISTOL, box(1, 1, 5, 5))],
        "train/camión 검사.JPG": [(PISTOL, box(2, 4, 10, 6))],
        "train/sideways.jpg": [(PISTOL, box(4, 18, 6, 10))],
        "train/upside-down.jpg": [(PISTOL, box(28, 20, 10, 6))],
        "train/empty.jpg": [],
    }
    assert run.records["train/empty.jpg"]["goods"] == {"irregularities": []}
    record = run.records["train/sideways.jpg"]
    image = record["images"][0]
    assert [image[it] for it in ("format", "width", "height", "bit_depth")] == ["jpeg", 40, 30, 8]
    assert (record["goods"], record["captured"]) == ({"irregularities": ["firearms"]}, CAPTURED[1])
    assert record["anonymization"] == {
        "images": "none-there",
        "metadata": "removed",
        "by": record["author"],
    }
    assert record["annotations"][0]["review"] == "proposed"


def test_a_rerun_keeps_the_work_of_colleagues(file: File, labelled: Network, tmp_path: Path) -> None:
    for name in ("train/a.png", "train/b.tif", "train/background.png", "val/a.png", "test/a.png"):
        save(tmp_path, f"images/{name}")
    write(tmp_path, "in/data.yaml", f"names: [{PALLET}, {BRICKS}]")
    for name, line in {
        "train/a": "0 .5 .5 .5 .2",
        "train/b": "1 .5 .5 .5 .2",
        "val/a": "1 .25 .5 .5 1",
    }.items():
        write(tmp_path, f"in/labels/{name}.txt", line)
    options = (*CAPTURED, "--yolo", tmp_path / "in", "--without-annotations", "clean", "--skip-invalid")
    run = file(*options)
    assert {it.removeprefix("images/"): run.shapes(it) for it in run.records} == {
        "train/a.png": [(PALLET, box(10, 12, 20, 6))],
        "train/b.tif": [(BRICKS, box(10, 12, 20, 6))],
        "train/background.png": [],
        "val/a.png": [(BRICKS, box(0, 0, 20, 30))],
    }
    with labelled.client(1) as officer, labelled.client(1, "supervisor") as supervisor:
        drawn = Annotation("", 0, PISTOL, Box(*map(Decimal, (1, 1, 3, 3))))
        officer.library.annotate(run.ids["images/train/a.png"], 1, [drawn])
        supervisor.reference_data.withdraw(run.ids["images/train/background.png"], "mistake")
    again = file(*options, account="officer")
    assert (again.status, sorted(again.outcomes.values())) == (
        0,
        ["invalid", *["present"] * 3, "withdrawn"],
    )

    write(tmp_path, "in/labels/val/a.txt", "0 .25 .5 .5 1")
    options += ("--licence", "research")
    run = file(*options)
    assert (run.status, "val/a.png: the record differs in " in run.err) == (1, True)
    assert run.records == again.records
    run = file(*options, "--correct")
    assert run.shapes("images/val/a.png") == [(PALLET, box(0, 0, 20, 30))]
    assert run.records["images/train/a.png"] == again.records["images/train/a.png"] | {
        "licence": {"use": "research"}
    }
    assert (run.status, file(*options).status) == (0, 0)


def test_a_correction_never_undoes_a_review(file: File, labelled: Network, tmp_path: Path) -> None:
    names = ("accepted", "relabelled", "second", "threat", "agreed", "untouched", "clean")
    for name in names:
        save(tmp_path, f"{name}.png")

    def listing(label: str) -> tuple[str | Path, ...]:
        rows = "".join(f"{it}.png,{'' if it == 'clean' else label}\n" for it in names)
        options = ("--without-annotations", "clean", "--irregularity", f"{PISTOL}=firearms")
        return (*CAPTURED, *options, "--list", write(tmp_path, "list.csv", f"file,label\n{rows}"))

    def unchanged(run: Run) -> set[str]:
        return {it for it in names if run.records[f"{it}.png"] == edited.records[f"{it}.png"]}

    agree(labelled, "review", ["uy-dna", "pe-sunat"], "--purpose", "risk-model-training")
    first = file(*listing(PISTOL))
    accepted, relabelled, _, threat, _, _, clean = (first.records[f"{it}.png"] for it in names)
    accepted["annotations"][0]["review"] = "accepted"
    relabelled["annotations"][0]["label"] = BRICKS
    threat["goods"] = clean["goods"] = {"irregularities": ["drugs"]}
    with labelled.client(1) as officer, labelled.client(3, "annotator") as partner:
        officer.reference_data.file([accepted, relabelled, threat, clean])
        same = Annotation("", 0, PISTOL, Box(*map(Decimal, (0, 0, 40, 30))))
        officer.library.annotate(first.ids["second.png"], 1, [same])
        settle(labelled)
        path = ("v1", "records", "reference-data", first.ids["agreed.png"], "agree")
        partner._transport.post(*path, form={"member": "uy-dna"}, query={"wait": "committed"})
    settle(labelled)
    edited = file(*listing(PISTOL))
    assert (edited.status, set(edited.outcomes.values())) == (0, {"present"})
    assert (edited.err.count("keeps the labels"), "clean.png: keeps the labels" in edited.err) == (1, True)
    assert unchanged(file(*listing(PISTOL), "--correct")) == set(names)

    # A colleague reviews with the command itself, and the first person repeats the first command.
    reviewed = file(*listing(PISTOL), "--reviewed", "--correct", account="officer")
    assert unchanged(reviewed) == set(names) - {"untouched"}
    (drawn,) = reviewed.records["untouched.png"]["annotations"]
    assert (drawn["review"], drawn["author"]) == ("accepted", first.records["untouched.png"]["author"])
    run = file(*listing(PISTOL), "--correct")
    assert (run.status, run.records) == (0, reviewed.records)

    run = file(*listing(PALLET), "--correct")
    assert (run.status, run.records, "only with --reviewed" in run.err) == (1, reviewed.records, True)
    run = file(*listing(PALLET), "--correct", "--reviewed")
    assert (run.status, unchanged(run)) == (0, set(names) - {"untouched"})
    assert (run.shapes("untouched.png")[0][0], run.records["untouched.png"]["goods"]) == (PALLET, {})
    assert "accepted.png: keeps the labels" in run.err

    run = file(*listing(PALLET), "--correct", "--licence", "open")
    assert (run.status, unchanged(run), "the agreement of pe-sunat" in run.err) == (1, {"agreed"}, True)
    assert run.records["second.png"] == edited.records["second.png"] | {"licence": {"use": "open"}}


def test_a_list_is_checked_against_the_files(file: File, tmp_path: Path) -> None:
    paths = [
        save(tmp_path, it)
        for it in ("x/1.png", "y/1.png", "good.png", "number.png", "twin.png", "absent.png")
    ]
    (tmp_path / "in/copy.png").write_bytes(paths[2].read_bytes())
    (tmp_path / "in/other twin.png").write_bytes(paths[4].read_bytes())
    time = CAPTURED[1]
    rows = [
        "\ufeffFile;Label;Captured;Container",
        f"1.png;{PISTOL};{time}",
        f"number.png;{PISTOL};{time};CSQU3054384",
    ]
    rows += [
        f"{it}.png;{label};{time};CSQU 305438-3" for it in ("good", "copy") for label in (PISTOL, BRICKS)
    ]
    rows += [f"twin.png;{PISTOL};{time}", f"other twin.png;{BRICKS};{time}"]
    run = file("--list", write(tmp_path, "list.csv", "\r\n".join(rows)), "--skip-invalid")
    assert {name: it for name, it in run.outcomes.items() if it != "invalid"} == {
        "copy.png": "filed",
        "good.png": "copy",
    }
    assert run.shapes("copy.png") == [(PISTOL, box(0, 0, 40, 30)), (BRICKS, box(0, 0, 40, 30))]
    assert run.records["copy.png"]["identifiers"] == [{"scheme": "container", "value": "CSQU 305438-3"}]
    for problem in ("several images have this name", "has no row", "check digit", "are the same file"):
        assert problem in run.err


def test_a_scan_keeps_the_vehicles_of_its_list(file: File, labelled: Network, tmp_path: Path) -> None:
    save(tmp_path, "truck.png")
    options = (*CAPTURED, "--without-annotations", "unknown", "--correct")
    with_list = (*options, "--list", write(tmp_path, "list.csv", AS_A_LIST.replace("9074729", "9074728")))
    assert "[check-digit]" in file(*with_list).err
    write(tmp_path, "list.csv", AS_A_LIST)
    run = file(*with_list)
    assert (run.status, run.err.count("[schema-not-accepted]"), "pe-sunat" in run.err) == (0, 1, True)
    with labelled.client(1) as officer:
        officer.library.annotate(run.ids["truck.png"], 1, [])
        (found,) = officer.reference_data.find(identifier=("plate", "SBA 1234"))
    assert (found.version, file(*with_list).outcomes) == (2, {"truck.png": "present"})
    record = file(*options, "--licence", "open").records["truck.png"]
    assert (record["licence"], {it: record[it] for it in OF_A_SCAN}) == ({"use": "open"}, OF_A_SCAN)


def test_a_list_is_read_as_spreadsheets_save_it(file: File, tmp_path: Path) -> None:
    cells = {
        "good": "2026-03-01 10:00:00-0300;NZ1",
        "zoneless": "2026-03-01 10:00;NZ1",
        "word": f"{CAPTURED[1]};n/a",
        "float": f"{CAPTURED[1]};1234.0",
        "exponent": f"{CAPTURED[1]};1,23E+17",
    }
    rows = ["sep=;", "Scans of March, port of Montevideo", "", "File;Captured;UCR"]
    rows += [f"{save(tmp_path, f'{name}.png').name};{it}" for name, it in cells.items()]
    options = ("--without-annotations", "unknown", "--skip-invalid")
    run = file("--list", write(tmp_path, "list.csv", "\n".join(rows)), *options)
    assert {name: it["captured"] for name, it in run.records.items()} == {"good.png": CAPTURED[1]}
    for problem in ("expected a time with its zone", "'n/a', which has no digit", "saved as a number"):
        assert problem in run.err


KILLED = """
import os, signal, sys
from precinto.library.__main__ import main

opened = []

def kill(event, arguments):
    if event == "open" and str(arguments[0]).endswith("055.png"):
        opened.append(True)
        if sys._getframe(1).f_back.f_code.co_name == "attach":
            os.kill(os.getpid(), signal.SIGKILL)

sys.addaudithook(kill)
main(sys.argv[1:])
"""
"""Runs the command until it uploads an image of the second batch."""


def test_interrupted_and_concurrent_runs_store_each_scan_once(
    file: File, labelled: Network, tmp_path: Path
) -> None:
    for n in range(120):
        save(tmp_path, f"{PALLET}/{n:03}.png")
    options = [*CAPTURED, "--label-directories"]

    def start(account: str, *program: str) -> subprocess.Popen[str]:
        arguments = [
            "file",
            str(tmp_path / "in"),
            *FACTS,
            *options,
            "--json",
            *connection(labelled, account),
        ]
        environment = {**os.environ, "PYTHONPATH": str(ROOT / "sdk/python/src")}
        return subprocess.Popen(
            [sys.executable, *program, *arguments], env=environment, stdout=subprocess.PIPE, text=True
        )

    with start("annotator", "-c", KILLED) as killed:
        assert killed.wait() == -signal.SIGKILL
    both = [start(it, "-m", "precinto.library") for it in ("annotator", "officer")]
    outcomes = [json.loads(it.communicate()[0])["outcomes"] for it in both]
    assert [it.returncode for it in both] == [0, 0], outcomes
    assert sum(it.get("filed", 0) for it in outcomes) == 70
    run = file(*options)
    assert (set(run.outcomes.values()), len(set(run.ids.values()))) == ({"present"}, 120)
    with labelled.client(1) as client:
        assert {it.version for it in client.library.scans(label=PALLET) if it.id in run.ids.values()} == {1}
        name = f"{PALLET}/055.png"
        chunks = client.library.file_chunks(run.ids[name], run.records[name]["images"][0]["sha256"])
        assert b"".join(chunks) == (tmp_path / "in" / name).read_bytes()


def test_a_partner_previews_and_trains_on_deep_and_jpeg_scans(
    file: File, labelled: Network, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    for n in range(12):
        image = PIL.Image.new("I;16", (40, 30), 3000)
        image.putpixel((0, 0), 65535)
        image.putpixel((1, 0), 400 + n)
        save(tmp_path, f"{PISTOL}/NZ100{n % 3}/{n}.png", image=image)
    save(tmp_path, f"{PISTOL}/nz-1000/turned.jpg", 6, PIL.Image.new("L", (40, 30), 90))
    options = [*CAPTURED, "--label-directories", "--consignment-directories", "ucr", "--reviewed"]
    assert "--bit-depth; its values fit 12 bits" in file(*options).err
    assert "contradicts --bit-depth 10" in file(*options, "--bit-depth", "10").err
    run = file(*options, "--bit-depth", "14")
    agree(
        labelled,
        "pool",
        ["uy-dna", "br-rfb"],
        "--purpose",
        "risk-model-training",
        "--withhold",
        "/identifiers",
    )
    deep = f"{PISTOL}/NZ1000/0.png"
    jpeg = f"{PISTOL}/nz-1000/turned.jpg"

    def preview(name: str) -> list[object]:
        path = (
            f"/v1/records/reference-data/{run.ids[name]}/files/{run.records[name]['images'][0]['sha256']}"
        )
        token = labelled.token_file(2).read_text().strip()
        with httpx.Client(
            headers={"authorization": f"Bearer {token}"}, trust_env=False, timeout=60
        ) as http:
            answer = http.get(labelled.url(2) + path, params={"member": "uy-dna", "width": 320})
        assert answer.is_success, answer.text
        return corner(io.BytesIO(answer.content))

    assert (preview(deep), preview(jpeg)) == ([(40, 30), 255, 6, 47], [(40, 30), 90, 90, 90])
    run = file(*options, "--bit-depth", "12", "--correct")
    settle(labelled)
    assert preview(deep) == [(40, 30), 255, 25, 187]

    def build(*options: str) -> tuple[dict[str, Document], Document]:
        capsys.readouterr()
        arguments = ["build", str(tmp_path / "set"), "--format", "yolo", "--validation", "0.5", "--json"]
        assert main([*arguments, *options, *connection(labelled, "analyst", 2)]) == 0
        lines = [json.loads(it) for it in (tmp_path / "set/manifest.jsonl").read_text().splitlines()[1:]]
        files = {str(it.relative_to(tmp_path / "set")) for it in tmp_path.glob("set/images/*/*")}
        assert files == {it["images"][0]["file"] for it in lines}
        assert {it.stem for it in tmp_path.glob("set/labels/*/*")} == {Path(it).stem for it in files}
        by_id = {it["id"]: it for it in lines}
        return {name: by_id[it] for name, it in run.ids.items() if it in by_id}, json.loads(
            capsys.readouterr().out
        )

    records, summary = build()
    assert (jpeg in records, "12 images have more than 8 bits" in str(summary["warnings"])) == (False, True)
    build("--convert")
    records, summary = build("--convert")
    assert [summary[it] for it in ("converted", "downloaded", "removed")] == [13, 0, 0]
    assert "8 bits" not in str(summary["warnings"])
    groups = {(name.split("/")[1][-4:], it["consignment"], it["split"]) for name, it in records.items()}
    assert len(groups) == len({it[1] for it in groups}) == 3
    copies = [tmp_path / "set" / records[it]["images"][0]["file"] for it in (deep, jpeg)]
    assert list(map(corner, copies)) == [[(40, 30), 255, 25, 187], [(40, 30), 90, 90, 90]]
    assert b"eXIf" not in copies[1].read_bytes()
    build()
    assert list(tmp_path.glob("set/originals/*")) == []


def test_a_file_name_never_makes_a_scan_differ(file: File, labelled: Network, tmp_path: Path) -> None:
    path = save(tmp_path, "march/first.png")
    odd = f"{'d' * 250}/{'e' * 250}/tab\t\u202e.png"
    save(tmp_path, odd)
    options = (*CAPTURED, "--without-annotations", "clean")
    unnamed = file(*options, "--no-file-names")
    assert not any({"file_name", "answers"} & it.keys() for it in unnamed.records.values())
    run = file(*options, "--reviewed")
    assert (run.status, run.records) == (0, unnamed.records)

    run = file(*options, "--reviewed", "--correct")
    record = run.records["march/first.png"]
    assert record["file_name"] == "march/first.png"
    assert record["answers"] == [{"author": record["author"], "review": "accepted"}]
    assert run.records[odd]["file_name"] == f"\u2026{odd[-499:-6]}\ufffd\ufffd.png"
    with labelled.client(1, "annotator") as client:
        (found,) = client.library.scans(reference="MARCH/first", answered=True)
    assert (found.file_name, found.review, found.clean) == ("march/first.png", "reviewed", True)

    path.rename(path.with_name("second.png"))
    run = file(*options, account="officer")
    assert (run.status, run.records["march/second.png"]) == (0, record)
    run = file(*options, "--correct", account="officer")
    assert run.records["march/second.png"] == record | {"file_name": "march/second.png"}
    assert "file_name" not in file(*options, "--correct", "--no-file-names").records["march/second.png"]


def test_a_correction_keeps_answers_and_corrected_facts(
    file: File, labelled: Network, tmp_path: Path
) -> None:
    names = ("answered", "decided", "container", "threat")
    for name in names:
        save(tmp_path, f"{name}.png")

    def listing(container: str, label: str = "") -> tuple[str | Path, ...]:
        rows = "".join(f"{it}.png,{container},{label}\n" for it in names)
        path = write(tmp_path, "list.csv", f"file,container,label\n{rows}")
        return (*CAPTURED, "--without-annotations", "clean", "--list", path, "--correct")

    first = file(*listing("CSQU3054383"))
    decided = first.records["decided.png"] | marked((0, PALLET, box(1, 1, 9, 9)))
    container = first.records["container.png"] | {
        "identifiers": [{"scheme": "container", "value": "MSKU9070323"}]
    }
    with labelled.client(1) as officer:
        officer.reference_data.file([decided, container, first.records["threat.png"] | {"goods": {}}])
        officer.library.annotate(first.ids["answered.png"], 1, [])
        final = Annotation("", 0, PISTOL, Box(*map(Decimal, (20, 20, 5, 5))))
        officer.library.adjudicate(first.ids["decided.png"], 2, annotations=[final])
        review = officer.library.scan(first.ids["decided.png"]).review
    assert (review.state, review.consensus, review.authors) == ("adjudicated", ("final:1",), (ANA, LUIS))
    run = file(*listing("CSQU3054383"))
    assert (run.status, set(run.outcomes.values())) == (0, {"present"})
    for note in (
        "container.png: keeps the container",
        "threat.png: keeps the threats",
        "decided.png: keeps",
    ):
        assert note in run.err

    changed = file(*listing("TGHU8798321", PISTOL))
    assert (changed.status, changed.outcomes["container.png"]) == (1, "differs")
    for name in ("answered.png", "decided.png"):
        assert changed.records[name] == run.records[name] | {"identifiers": ANY}
        assert changed.outcomes[name] == "corrected"


def test_authors_are_listed_only_if_a_minority_would_be_outvoted(
    file: File, labelled: Network, tmp_path: Path
) -> None:
    authors = [ANA, LUIS, "c3" * 16]
    lefts = {"minority.png": (2, 2, 25), "unanimous.png": (2, 2, 2)}
    images = tuple(Image(save(tmp_path, it).name, 40, 30) for it in lefts)
    drawn = (
        Annotation(f"{image}{author}", image, PISTOL, Box(*map(Decimal, (left, 2, 9, 9))), author)
        for image, own in enumerate(lefts.values())
        for author, left in zip(authors, own, strict=True)
    )
    source = write(tmp_path, "bags.json", to_coco(AnnotationSet(images, tuple(drawn))))
    options = (*CAPTURED, "--coco", source, "--no-file-names")
    run = file(*options)
    assert run.records["minority.png"]["answers"] == [
        {"author": it, "review": "proposed"} for it in authors
    ]
    with labelled.client(1) as client:
        scans = [client.library.scan(run.ids[it]) for it in lefts]
    assert [it.review.state for it in scans] == ["contested", "reviewed"]
    oldest = hashlib.sha256((ROOT / "schemas/records/reference-data/1.json").read_bytes()).hexdigest()
    assert [it.record.schema == oldest for it in scans] == [False, True]
    assert set(file(*options, "--correct").outcomes.values()) == {"present"}


def test_a_scan_moves_only_to_the_table_that_the_user_names(
    file: File, labelled: Network, tmp_path: Path
) -> None:
    labels = {"plain": PISTOL, "second": PISTOL, "pallet": PALLET}
    names = {name: f"{label}/{name}.png" for name, label in labels.items()}
    for name in names.values():
        save(tmp_path, name)
    options = (*CAPTURED, "--label-directories")
    first = file(*options)
    with labelled.client(1) as officer:
        for name in ("second", "pallet"):
            same = Annotation("", 0, labels[name], Box(*map(Decimal, (0, 0, 40, 30))))
            officer.library.annotate(first.ids[names[name]], 1, [same])
        publish_labels(labelled, [PISTOL, BRICKS], "2026-2", date(2021, 1, 1))
        run = file(*options, "--correct")
        assert (run.status, set(run.outcomes.values())) == (0, {"present"})

        # The own table takes the common table's name and version, and gives the pistol another meaning.
        path = write(tmp_path, "own.csv", f"code,text\n{PISTOL},Banknotes\n{PALLET},Label {PALLET}\n")
        officer.tables.publish(
            path, name="cargo-labels", kind="labels", label="2026-1", effective=date(2020, 1, 1)
        )
        eventually("the table", lambda: find_held(officer, "uy-dna", "cargo-labels", "2026-1"))

        def owners() -> list[str]:
            return [officer.library.scan(first.ids[it]).labels.table.owner for it in names.values()]

        common = ("--table", "common/cargo-labels", "--table-version", "2026-1")
        run = file(*options, *common, "--correct", "--licence", "open")
        assert (set(run.outcomes.values()), owners()) == ({"corrected"}, ["common"] * 3)
        options += ("--licence", "open", "--table", "uy-dna/cargo-labels")
        run = file(*options)
        assert (run.status, set(run.outcomes.values())) == (1, {"differs"})
        run = file(*options, "--correct")
        assert (run.status, owners()) == (1, ["common", "common", "uy-dna"])
        assert f"--redefine {PISTOL} if" in run.err
        assert "--redefine: typo is not a label" in file(*options, "--correct", "--redefine", "typo").err
        run = file(*options, "--correct", "--redefine", PISTOL)
        assert (run.status, owners()) == (1, ["uy-dna", "common", "uy-dna"])
        assert f'"Label {PISTOL}" in common/cargo-labels 2026-1, and "Banknotes" in uy-dna/' in run.err
        assert officer.library.scan(first.ids[names["pallet"]]).review.state == "reviewed"


def test_an_older_schema_gets_scans_without_the_new_fields(
    file: File, labelled: Network, tmp_path: Path
) -> None:
    schema = ROOT / "schemas/records/reference-data/2.json"
    table = ("--name", "schema-reference-data", "--kind", "schema", "--label", "2", "--from", "2020-01-01")
    done = labelled.run(
        "--at", "uy-dna", "--account", "supervisor", "table", "publish", str(schema), *table, "--common"
    )
    assert done.returncode == 0, done.stderr
    with labelled.client(1) as client:
        probe = scan("probe", [attach(None, noise("probe"))], file_name="probe.png")
        eventually(
            "the schema", lambda: client.reference_data.file([probe], mode=BatchMode.CHECK)[0].faults
        )
    save(tmp_path, "old.png")
    run = file(*CAPTURED, "--without-annotations", "clean", "--reviewed")
    assert (run.status, {"file_name", "answers"} & run.records["old.png"].keys()) == (0, set())
    assert ("get no file names" in run.err, "count as not examined" in run.err) == (True, True)
    (tmp_path / "in/old.png").unlink()
    save(tmp_path, "truck.png")
    run = file(*CAPTURED, "--without-annotations", "clean", "--list", write(tmp_path, "l.csv", AS_A_LIST))
    assert (run.records, "under the schema reference-data/4" in run.err) == ({}, True)
