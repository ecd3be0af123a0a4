"""A contributed scan never joins a second group. These tests need neither Flower nor a network."""

import hashlib
import json
from dataclasses import replace
from types import SimpleNamespace

import numpy as np
import pytest
from PIL import Image

from precinto import PrecintoError, cbor
from precinto.federation._known import identities
from precinto.federation._registered import groupable
from precinto.federation.hiding import History, grouped
from precinto.library.placing import _move_to_split
from precinto.library.plan import View
from precinto.training import TrainingError
from precinto.training._contents import content_of
from precinto.training.dataset import FORMAT, Case, Scan, read_set


def pistols(count, first=0):
    rest = {"member": "m", "version": 1, "commitment": "", "agreement": None, "nature": "real"}
    return [
        Case(
            scan=Scan(id=f"{n:032x}", is_validation=False, **rest),
            path=None,
            sha256=f"file{n}",
            labels=frozenset("a"),
        )
        for n in range(first, first + count)
    ]


def pixels_of(cases):
    return {it.sha256: f"pixels-of-{it.sha256}" for it in cases}


def groups_of(cases, contents=None):
    return grouped(cases, "a", [], 10, contents or pixels_of(cases))[1]


def of_release_0_5(groups):
    return {name.rpartition("/")[0]: labels for name, labels in groups.items()}


def of_release_0_4(cases):
    return {f"{it.scan.id}/{it.sha256}": ("a",) for it in cases}


def corrected(cases, file="{}"):
    return [replace(it, scan=replace(it.scan, version=2), sha256=file.format(it.sha256)) for it in cases]


# --- Converted sets and corrections -------------------------------------------------------------------


def test_a_converted_copy_is_refused(tmp_path):
    header = {"format": FORMAT, "member": "m", "taxonomy": {"table": "t", "version": "1"}, "classes": []}
    header |= {"unreviewed": False, "research": False}
    line = {"member": "m", "id": "1", "version": 1, "commitment": "", "nature": "real", "split": "train"}
    images = [{"file": "a.png", "sha256": it, "labels": []} for it in ("file", "copy")]
    images[1]["original"] = "other"
    (tmp_path / "manifest.jsonl").write_text(
        f"{json.dumps(header)}\n{json.dumps(line | {'images': images})}"
    )
    Image.new("L", (4, 4)).save(tmp_path / "a.png")
    original, copy = read_set(tmp_path).cases
    assert content_of(original)
    with pytest.raises(TrainingError, match="without --convert"):
        content_of(copy)


def test_originals_take_the_groups_that_release_0_5_formed_of_their_copies(tmp_path):
    rng = np.random.default_rng(1)
    (tmp_path / "images/train").mkdir(parents=True)
    originals = []
    copies = []
    for case in pistols(13):
        Image.fromarray(rng.integers(0, 4096, (8, 8), np.uint16)).save(tmp_path / "scan.png")
        rest = {"position": 0, "size": 0, "width": 8, "height": 8, "labels": (), "offset": 0}
        view = View(sha256=case.sha256, format="png", has_polygon=False, bit_depth=12, is_deep=True, **rest)
        _move_to_split(tmp_path / "scan.png", tmp_path, "train", view, convert=True)
        originals.append(replace(case, path=tmp_path / "originals" / view.original, bit_depth=12))
        copies.append(replace(originals[-1], path=tmp_path / "images/train" / view.name, sha256=view.copy))
    earlier = [of_release_0_5(groups_of(copies, {it.sha256: content_of(it) for it in copies}))]
    contents = identities(originals, {it.sha256: content_of(it) for it in originals}, earlier)
    assert grouped(originals, "a", earlier, 10, contents) == ({it.sha256 for it in originals}, {}, set())
    assert grouped(originals[1:], "a", earlier, 10, contents) == (set(), {}, set())


def test_scans_stay_reserved_if_release_0_4_contributed_their_copies():
    cases = pistols(20)
    earlier = [of_release_0_4(replace(it, sha256=f"copy-of-{it.sha256}") for it in cases)]
    assert len(grouped(cases, "a", earlier, 10, pixels_of(cases))[0]) == 10


def test_a_corrected_bit_depth_forms_no_new_group():
    cases = pistols(13)
    earlier = [of_release_0_5(groups_of(cases))]
    contents = {it.sha256: f"deeper-{it.sha256}" for it in cases}
    assert grouped(corrected(cases[1:]), "a", earlier, 10, contents) == (set(), {}, set())


def test_a_replaced_image_forms_no_new_group():
    cases = corrected(pistols(12), "retouched-{}")
    assert grouped(cases, "a", [groups_of(pistols(13))], 10, pixels_of(cases)) == (set(), {}, set())


# --- Key directories and registered models ------------------------------------------------------------


class Node:
    """A client of a node that has a risk model, and a federated model of the scans `cases`."""

    def __init__(self, cases, *, erased_scans=()):
        records = [["m", bytes.fromhex(it.scan.id), 1, bytes(32)] for it in cases]
        self.manifest = cbor.encode([bytes(32), records])
        digest = hashlib.sha256(self.manifest).hexdigest()
        participants = [{"member": "m", "images": len(cases)}, {"member": "partner", "images": 100}]
        card = {
            "classifier": {"federation": {"participants": participants}},
            "manifest": {"sha256": digest},
        }
        self.model = SimpleNamespace(id="1", name="images/1", document=card, card=card, withdrawn=None)
        self.lost = {}
        self.documents = {it.scan.id: {"images": [{"sha256": it.sha256}]} for it in cases}
        self.documents |= {it.scan.id: None for it in erased_scans}
        self.analytics = SimpleNamespace(models=SimpleNamespace(records=self))
        self.reference_data = self
        self._transport = self

    def collect(self, *, member, withdrawn):
        assert (member, withdrawn) == ("m", True)
        return SimpleNamespace(records=[SimpleNamespace(document={}), self.model], lost=self.lost)

    def show(self, id, *, version):
        assert version == 1
        return SimpleNamespace(document=self.documents[id])

    def get_bytes(self, *_):
        if self.manifest is None:
            raise PrecintoError("file-not-here", "no node has the file", "")
        return self.manifest

    def groupable(self, earlier, cases):
        return groupable(self, "m", History("key", len(earlier), earlier), cases, pixels_of(cases))


FIRST = pistols(13)
SECOND = pistols(13, 13)
BOTH = FIRST + SECOND


@pytest.mark.parametrize(
    ("earlier", "cases", "count"),
    [
        pytest.param([], BOTH, 26, id="new directory"),
        pytest.param([groups_of(FIRST)], BOTH[:-1], 12, id="old backup"),
        pytest.param([of_release_0_4(BOTH + pistols(10, 26))], BOTH, 26, id="backup of release 0.4"),
        pytest.param([groups_of(FIRST)], corrected(BOTH), 13, id="corrected scans"),
        pytest.param(
            [groups_of(FIRST)],
            [replace(it, scan=replace(it.scan, id=f"new{it.scan.id}")) for it in BOTH],
            13,
            id="scans filed again",
        ),
    ],
)
def test_a_key_directory_that_lacks_scans_of_a_model_is_refused(earlier, cases, count):
    with pytest.raises(TrainingError, match=f"groups of {count} scans that the model images/1 .* backup"):
        Node(BOTH).groupable(earlier, cases)


@pytest.mark.parametrize(
    "earlier", [groups_of(BOTH), of_release_0_5(groups_of(BOTH)), of_release_0_4(BOTH)]
)
def test_a_complete_key_directory_is_accepted(earlier):
    cases = [*corrected(BOTH[2:5]), *BOTH[5:], *pistols(10, 26)]
    assert Node(BOTH, erased_scans=BOTH[:1]).groupable([earlier], cases) == cases


def test_a_new_key_directory_is_accepted_for_scans_that_no_model_has():
    assert Node(FIRST).groupable([], SECOND) == SECOND


@pytest.mark.parametrize("erased_scans", [(), FIRST])
def test_a_manifest_keeps_replaced_images_of_release_0_5_out_of_groups(erased_scans):
    cases = corrected(FIRST, "retouched-{}") + SECOND
    earlier = [of_release_0_5(groups_of(FIRST))]
    assert Node(FIRST, erased_scans=erased_scans).groupable(earlier, cases) == SECOND


def test_a_withdrawn_model_is_compared_by_its_number_of_images(capsys):
    node = Node(BOTH)
    node.model.withdrawn = "mistake"
    node.manifest = None
    with pytest.raises(TrainingError, match="groups of at least 13 images that the model images/1"):
        node.groupable([groups_of(FIRST)], BOTH)
    assert node.groupable([groups_of(BOTH)], BOTH) == BOTH
    assert "withdrawn model images/1 are unknown" in capsys.readouterr().err


def test_a_missing_manifest_is_refused_and_a_lost_model_is_reported(capsys):
    node = Node(FIRST)
    node.manifest = None
    with pytest.raises(TrainingError, match=r"with the model images/1: .*no node has the file"):
        node.groupable([], FIRST)
    node.model.document = None
    node.lost = {"m": 1}
    assert node.groupable([], FIRST) == FIRST
    assert "not compared with 1 lost models" in capsys.readouterr().err
