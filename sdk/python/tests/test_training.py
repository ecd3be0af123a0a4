"""Training with the real pretrained backbone. `scripts/python.sh --training` runs this file."""

from __future__ import annotations

import hashlib
import io
import json
import shutil
import struct
import zlib
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path

import huggingface_hub
import jsonschema_rs
import numpy as np
import pytest
import safetensors.numpy
from PIL import Image
from sklearn.metrics import roc_auc_score

from network import ROOT
from precinto.library.__main__ import main as library
from precinto.training import TrainingError, cautions
from precinto.training.__main__ import BACKBONE, main
from precinto.training.dataset import Case, Scan, read_set
from precinto.training.evaluation import compare, weighted_auc
from precinto.training.fitting import baseline_scores
from precinto.training.images import read_image
from precinto.training.train import _results
from training_data import command

PISTOL = "weapon.pistol"
BRICKS = "narcotics.bricks"
PALLET = "cargo.pallet"
DRILL = "tool.drill"
OWN = "uy-dna"
PARTNER = "br-rfb"
SHAPES = {PISTOL: [(0, 0, 3, 12), (3, 0, 7, 4)], BRICKS: [(0, 0, 8, 8)], None: [(0, 0, 2, 32)]}
"""Rectangles (top, left, height, width) of 64 pixels in total, for each label and for harmless cargo."""
SCHEMAS = [json.loads((ROOT / f"schemas/records/model/{it}.json").read_text()) for it in (2, 3, 4)]
"""A node files a classifier's card under any of them, depending on the table `schema-model`."""


def draw(rng, label, grey=20):
    """Returns a wide image with one small shape. The histogram depends on `grey` alone."""
    shape = np.zeros((64, 160), bool)
    y = rng.integers(8, 46)
    x = rng.integers(8, 120)
    for top, left, height, width in SHAPES[label]:
        shape[y + top : y + top + height, x + left : x + left + width] = True
    pixels = np.full(shape.shape, grey, np.uint8)
    pixels[~shape] = rng.permutation(np.resize(np.arange(170, 200), shape.size - 64))
    return pixels


def encode(pixels, format="PNG", **options):
    file = io.BytesIO()
    Image.fromarray(pixels).save(file, format, **options)
    return file.getvalue()


def write_set(root, groups, image=lambda rng, label: encode(draw(rng, label)), **header):
    """Writes a set from groups (member, split, nature, label, number of scans)."""
    rng = np.random.default_rng(1)
    lines = [
        {
            "format": "precinto/training-set/1",
            "member": OWN,
            "taxonomy": {"table": "common/cargo-labels", "version": "2026-1", "sha256": "0" * 64},
            "classes": [PALLET, BRICKS, DRILL, PISTOL],
            "meanings": {PISTOL: "Pistol", PALLET: None},
            "unreviewed": False,
            "research": False,
            **header,
        }
    ]
    for member, split, nature, label, count in groups:
        (root / "images" / split).mkdir(parents=True, exist_ok=True)
        for _ in range(count):
            content = image(rng, label)
            digest = hashlib.sha256(content).hexdigest()
            file = f"images/{split}/{digest}.png"
            (root / file).write_bytes(content)
            view = {"file": file, "sha256": digest, "labels": [PALLET, label] if label else [PALLET]}
            record = {"member": member, "id": digest[:32], "version": 1, "commitment": digest}
            agreement = {} if member == OWN else {"agreement": "scans"}
            lines.append({**record, **agreement, "nature": nature, "split": split, "images": [view]})
    (root / "manifest.jsonl").write_text("".join(json.dumps(it) + "\n" for it in lines))
    return root


def run(*arguments):
    out = io.StringIO()
    error = io.StringIO()
    with redirect_stdout(out), redirect_stderr(error):
        status = main([str(it) for it in arguments])
    return status, out.getvalue(), error.getvalue()


def refusal(*arguments):
    status, out, error = run(*arguments)
    assert (status, out) == (1, "")
    return error


def train(root, out, *options):
    """Trains, validates the card as `model register` would complete it, and returns it with the output."""
    status, text, error = run("train", root, "--out", out, *options)
    assert status == 0, error
    card = json.loads((out / "card.json").read_text())
    file = {"sha256": "0" * 64, "bytes": 1, "media_type": "application/octet-stream"}
    added = {"reference": "images/1", "file": file, "manifest": file, "manifest_root": "0" * 64}
    for schema in SCHEMAS:
        jsonschema_rs.validate(schema, {**card, **added}, validate_formats=True)
    return card, text


def auc(card, method, owner="all", nature="all", label=None):
    (found,) = (
        it
        for it in card["classifier"]["results"]
        if (it["method"], it["owner"], it["nature"], it.get("label")) == (method, owner, nature, label)
    )
    return float(found["auc"]["value"])


def warnings_of(card):
    return {it["code"]: it["message"] for it in card["warnings"]}


def read_lines(path):
    return [json.loads(it) for it in path.read_text().splitlines()]


SMALL = [(OWN, "train", "synthetic", it, 2) for it in (PISTOL, None)]


@pytest.fixture(scope="module")
def shapes(tmp_path_factory):
    """A model of shapes with equal histograms. Only the partner has training images of bricks."""
    root = tmp_path_factory.mktemp("shapes")
    groups = [(OWN, "train", "real", it, 8) for it in (PISTOL, None)]
    groups += [(PARTNER, "train", "staged", BRICKS, 8)]
    groups += [(OWN, "val", "real", it, 5) for it in SHAPES]
    groups += [(PARTNER, "val", "synthetic", it, 2) for it in (BRICKS, None)]
    return root, *train(write_set(root / "set", groups), root / "my model")


@pytest.fixture
def directory(tmp_path):
    """A copy of the default backbone."""
    (path := tmp_path / "backbone").mkdir()
    for name in ("config.json", "model.safetensors"):
        shutil.copyfile(huggingface_hub.hf_hub_download(BACKBONE, name), path / name)
    return path


# --- Learning -----------------------------------------------------------------------------------------


def test_the_classifier_learns_shapes_that_a_histogram_cannot_see(shapes):
    _, card, _ = shapes
    for label in (None, PISTOL, BRICKS):
        assert auc(card, "pooled", label=label) > 0.9
        assert auc(card, "histogram", label=label) == 0.5
    assert auc(card, "local", "own", label=PISTOL) > 0.7
    assert auc(card, "local", "own", label=BRICKS) == 0.5
    warnings = warnings_of(card)
    assert warnings.keys() == {"too-few-cases", "labels-not-learnt", "labels-not-learnt-locally"}
    assert f"every training image shows {PALLET}; no training image shows {DRILL}" in str(warnings)


def test_the_model_directory_describes_the_data(shapes):
    root, card, text = shapes
    classifier = card["classifier"]
    assert classifier["sources"] == [
        {"member": PARTNER, "agreement": "scans", "real": 0, "staged": 8, "synthetic": 4},
        {"member": OWN, "real": 31, "staged": 0, "synthetic": 0},
    ]
    assert classifier["labels"] == [
        {"label": BRICKS, "train": 8, "validation": 7},
        {"label": PISTOL, "train": 8, "validation": 5},
    ]
    means = [it for it in classifier["results"] if "label" not in it]
    parts = [("all", "all", 19, 12), ("all", "real", 15, 10), ("all", "synthetic", 4, 2)]
    parts += [("own", "all", 15, 10), ("own", "real", 15, 10)]
    assert [(it["method"], it["owner"], it["nature"], it["cases"], it["positives"]) for it in means] == [
        (method, *it) for it in parts for method in ("pooled", "local", "histogram")
    ]
    assert read_lines(root / "my model/records.jsonl") == [
        {name: it[name] for name in ("member", "id", "version", "commitment")}
        for it in read_lines(root / "set/manifest.jsonl")[1:]
    ]
    assert all(it["message"] in text for it in card["warnings"])
    assert text.endswith(f"precinto model register '{root}/my model'\n")


def test_the_card_says_when_the_baseline_is_as_good(tmp_path):
    groups = [(OWN, split, "synthetic", it, 5) for it in (PISTOL, None) for split in ("train", "val")]
    groups += [(PARTNER, "train", "synthetic", None, 1)]

    def dense_pistols(rng, label):
        return encode(draw(rng, label, 20 if label else 90))

    root = write_set(tmp_path / "set", groups, dense_pistols, unreviewed=True, research=True)
    card, _ = train(root, tmp_path / "model")
    assert auc(card, "histogram") == 1
    assert warnings_of(card).keys() == {
        "baseline-as-good",
        "pooling-no-gain",
        "too-few-cases",
        "no-real-images",
        "labels-not-learnt",
        "unreviewed-annotations",
        "research-licence",
    }


def test_validation_images_do_not_change_the_model(tmp_path):
    card, text = train(write_set(tmp_path / "a", SMALL), tmp_path / "first")
    assert card["classifier"]["results"] == []
    assert "Not evaluated" in text
    assert {"baseline-as-good", "no-partner-images"} <= warnings_of(card).keys()
    validation = [(OWN, "val", "real", it, 2) for it in (PISTOL, None)]
    train(write_set(tmp_path / "b", SMALL + validation), tmp_path / "second")
    first, second = ((tmp_path / it / "model.safetensors").read_bytes() for it in ("first", "second"))
    assert first == second


def test_the_baseline_finds_a_grey_value_that_matters_only_in_a_range():
    rng = np.random.default_rng(1)
    share = rng.uniform(0, 1, 120)
    histograms = np.zeros((120, 256), np.float32)
    histograms[:, 40] = share
    histograms[:, 200] = 1 - share
    truth = (abs(share - 0.2) < 0.1) | (abs(share - 0.7) < 0.1)
    scores = baseline_scores(histograms[:90], truth[:90, None], np.arange(90), histograms[90:])
    assert roc_auc_score(truth[90:], scores[:, 0]) > 0.9


# --- Evaluation ---------------------------------------------------------------------------------------


def cases_of(labels, natures=None, views=1):
    """Returns the views of one scan for each set of labels."""
    cases = []
    for n, shown in enumerate(labels):
        names = {"member": OWN, "id": str(n), "version": 1, "commitment": "", "agreement": None}
        scan = Scan(**names, nature=natures[n] if natures else "real", is_validation=True)
        cases += [Case(scan=scan, path=Path(), sha256="", labels=frozenset(shown))] * views
    return cases


def test_the_auc_agrees_with_scikit_learn():
    rng = np.random.default_rng(1)
    scores = rng.integers(0, 6, 50)
    truth = rng.random(50) < 0.3
    weights = rng.exponential(size=(4, 50))
    expected = [roc_auc_score(truth, scores, sample_weight=it) for it in weights]
    assert weighted_auc(scores, truth, weights) == pytest.approx(expected)


def test_more_views_of_the_same_scans_do_not_narrow_the_interval():
    labels = [[PISTOL], []] * 10
    scores = np.random.default_rng(1).random((20, 1))
    one, many = (
        next(
            compare(cases_of(labels, views=n), OWN, [PISTOL], {"pooled": scores.repeat(n, 0)})[0].results()
        )
        for n in (1, 8)
    )
    assert one["auc"] == many["auc"]
    assert float(one["auc"]["high"]) - float(one["auc"]["low"]) > 0.3


@pytest.mark.parametrize(
    ("real", "synthetic", "warning"),
    [(5, 0, None), (4, 0, "the mean ("), (1, 5, "the mean on real images")],
)
def test_a_few_scans_do_not_show_an_advantage(real, synthetic, warning):
    pairs = real + synthetic
    cases = cases_of([[PISTOL], []] * pairs, ["real"] * 2 * real + ["synthetic"] * 2 * synthetic)
    scores = {"pooled": np.array([[1], [0]] * pairs), "histogram": np.zeros((2 * pairs, 1))}
    messages = [it for _, it in cautions.of_baseline(compare(cases, OWN, [PISTOL], scores))]
    assert [warning in it for it in messages] == ([True] if warning else [])


def test_many_labels_fit_into_the_card():
    labels = [f"label.{n}" for n in range(200)]
    scores = dict.fromkeys(("pooled", "local", "histogram"), np.zeros((2, 200)))
    results, omitted = _results(compare(cases_of([labels, []]), OWN, labels, scores))
    assert (len(results), omitted) == (1998, 4 * 201 * 3 - 1998)
    assert sum("label" not in it for it in results) == 4 * 3


# --- Prediction and backbones -------------------------------------------------------------------------


def test_the_model_file_alone_scores_new_images(shapes, tmp_path):
    root, _, _ = shapes
    file = shutil.copy(root / "my model/model.safetensors", tmp_path / "downloaded")
    rng = np.random.default_rng(2)
    images = [tmp_path / it for it in ("pistol.png", "bricks.tiff", "text.png", "absent.png")]
    images[0].write_bytes(encode(draw(rng, PISTOL)))
    images[1].write_bytes(encode(draw(rng, BRICKS).astype(np.uint16) * 257, "TIFF"))
    images[2].write_text("text")
    status, out, error = run("predict", file, *reversed(images), "--json")
    bricks, pistol = (json.loads(it)["scores"] for it in out.splitlines())
    assert pistol[PISTOL] > 0.5 > pistol[BRICKS]
    assert bricks[BRICKS] > 0.5 > bricks[PISTOL]
    assert status == 1
    assert "text.png: is not a PNG or TIFF image" in error
    assert "absent.png: No such file" in error
    assert run("predict", root / "my model", images[0])[1].startswith(f"{images[0]}: {PISTOL} 0.")


def test_a_backbone_in_a_directory_must_be_the_one_of_the_training(shapes, directory, tmp_path):
    model = tmp_path / "model"
    card, _ = train(write_set(tmp_path / "set", SMALL), model, "--backbone", directory)
    digest = shapes[1]["classifier"]["backbone"]["sha256"]
    assert card["classifier"]["backbone"] == {"name": "resnet18 from a directory", "sha256": digest}
    predict = ("predict", model, next((tmp_path / "set/images/train").iterdir()))
    assert "specify it with --backbone" in refusal(*predict)
    scored = run(*predict, "--backbone", directory)
    assert scored[0] == 0
    assert scored[1] == run(*predict, "--backbone", BACKBONE)[1]

    config = directory / "config.json"
    config.write_text(config.read_text().replace("0.485", "0.5"))
    assert "config.json must specify" in refusal(*predict, "--backbone", directory)
    weights = safetensors.numpy.load_file(directory / "model.safetensors")
    weights["conv1.weight"] = weights["conv1.weight"] * 2
    (directory / "model.safetensors").write_bytes(safetensors.numpy.save(weights))
    assert f"but the model needs {digest}" in refusal(*predict, "--backbone", directory)


def test_unusable_backbones_and_models_are_refused(shapes, directory, tmp_path):
    training = ("train", write_set(tmp_path / "set", SMALL), "--out", tmp_path / "model", "--backbone")
    config = json.loads((directory / "config.json").read_text())
    for change, cause in [
        ({"architecture": "local-dir:elsewhere"}, "has no architecture"),
        ({"architecture": "resnet10t"}, "failed to load the backbone"),
        ({"model_args": {"checkpoint_path": "weights.pth"}}, "model_args is not supported"),
        ({"pretrained_cfg": {**config["pretrained_cfg"], "fixed_input_size": True}}, "fixed image size"),
        ({"pretrained_cfg": None}, "is not the configuration of a timm model"),
    ]:
        (directory / "config.json").write_text(json.dumps({**config, **change}))
        assert cause in refusal(*training, directory)
    (tmp_path / "cut").write_bytes((shapes[0] / "my model/model.safetensors").read_bytes()[:-1])
    for model in (directory, tmp_path / "cut"):
        assert "is not a model of the format" in refusal("predict", model, "any.png")
    (directory / "model.safetensors").rename(directory / "pytorch_model.bin")
    assert "model.safetensors is missing" in refusal(*training, directory)
    assert "neither a directory nor a name" in refusal(*training, tmp_path / "absent")
    assert not (tmp_path / "model").exists()


# --- Input --------------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        ("set/1", "set/2", "line 1: `format` is 'precinto/training-set/2'"),
        ("]}]}", "]}]", "line 2: is not JSON"),
        ('"version": 1', '"version": "1"', "line 2: `version` is missing or has the wrong type"),
        ('"synthetic"', '"drawn"', "expected real or staged or synthetic"),
        ('"images/', '"../images/', "is outside the set"),
        ('"images/', '"pictures/', "the file is missing"),
        (f'"{DRILL}", "{PISTOL}"', f'"{DRILL}"', f"the label {PISTOL} is not among the classes"),
        (f'"{PALLET}", "{PISTOL}"', f'"{PALLET}"', "no label can be learnt"),
        ('"split": "train"', '"split": "val"', "no usable training images"),
    ],
)
def test_a_bad_manifest_is_refused(tmp_path, old, new, cause):
    manifest = write_set(tmp_path, SMALL) / "manifest.jsonl"
    manifest.write_text(manifest.read_text().replace(old, new))
    assert cause in refusal("train", tmp_path, "--out", tmp_path / "model")
    assert not (tmp_path / "model").exists()


def test_a_set_without_meanings_opens_with_a_warning(tmp_path):
    manifest = write_set(tmp_path, SMALL) / "manifest.jsonl"
    assert list(cautions.of_meanings(read_set(tmp_path))) == []
    manifest.write_text(manifest.read_text().replace('"meanings"', '"other"'))
    assert "Build the set again" in dict(cautions.of_meanings(read_set(tmp_path)))["meanings-not-compared"]


def test_a_changed_set_and_a_used_directory_are_refused(tmp_path):
    training = ("train", tmp_path, "--out", tmp_path / "model")
    assert "manifest.jsonl is missing" in refusal(*training)
    manifest = write_set(tmp_path, SMALL) / "manifest.jsonl"
    assert "is not empty" in refusal("train", tmp_path, "--out", tmp_path)
    image = next((tmp_path / "images/train").iterdir())
    image.write_bytes(encode(np.zeros((64, 160), np.uint8)))
    assert f"{image}: the file does not match its SHA-256 digest" in refusal(*training)
    manifest.write_text(manifest.read_text() + manifest.read_text().splitlines()[-1])
    assert "is listed twice" in refusal(*training)


def test_an_authentic_but_damaged_image_is_left_out(tmp_path):
    def damaged_bricks(rng, label):
        return encode(draw(rng, label))[: 500 if label == BRICKS else None]

    root = write_set(tmp_path / "set", [*SMALL, (PARTNER, "train", "real", BRICKS, 1)], damaged_bricks)
    card, _ = train(root, tmp_path / "model")
    assert f"of {PARTNER} is damaged" in warnings_of(card)["unreadable-images"]
    assert [it["member"] for it in read_lines(tmp_path / "model/records.jsonl")] == [OWN] * 4


GREY = np.arange(64 * 64).reshape(64, 64).astype(np.uint8)
DEEP = GREY.astype(np.uint16) * 257
COLOUR = np.dstack([GREY, 255 - GREY, GREY // 2])


def deep_colour_png(pixels, size=(64, 64)):
    """Pillow cannot write 16-bit colour."""
    rows = b"".join(b"\0" + it.astype(">u2").tobytes() for it in pixels)
    chunks = (b"IHDR" + struct.pack(">II5B", *size, 16, 2, 0, 0, 0), b"IDAT" + zlib.compress(rows), b"IEND")
    framed = (struct.pack(">I", len(it) - 4) + it + struct.pack(">I", zlib.crc32(it)) for it in chunks)
    return b"\x89PNG\r\n\x1a\n" + b"".join(framed)


READABLE = {
    "8-bit PNG": (encode(GREY), GREY),
    "8-bit TIFF": (encode(GREY, "TIFF"), GREY),
    "16-bit PNG": (encode(DEEP), GREY),
    "12 of 16 bits": (encode(DEEP >> 4), GREY),
    "compressed TIFF": (encode(DEEP, "TIFF", compression="tiff_lzw"), GREY),
    "big-endian TIFF": (encode(DEEP.astype(">u2"), "TIFF"), GREY),
    "zero is white": (encode(65535 - DEEP, "TIFF", tiffinfo={262: 0}), GREY),
    "JPEG": (encode(np.full_like(GREY, 90), "JPEG"), np.full_like(GREY, 90)),
    "colour PNG": (encode(COLOUR), COLOUR),
    "colour TIFF": (encode(COLOUR, "TIFF"), COLOUR),
    "16-bit colour": (deep_colour_png(COLOUR.astype(np.uint16) * 257), COLOUR),
}
UNREADABLE = {
    "floating-point": encode(GREY.astype(np.float32), "TIFF"),
    "not a PNG or TIFF": encode(GREY, "BMP"),
    "at most 14 bits": deep_colour_png(COLOUR.astype(np.uint16) * 16),
    "64 megapixels": deep_colour_png([], (10_000, 10_000)),
}


@pytest.mark.parametrize("kind", READABLE)
def test_each_kind_of_file_gives_the_same_values(tmp_path, kind):
    content, expected = READABLE[kind]
    (tmp_path / "image").write_bytes(content)
    image = read_image(tmp_path / "image", 10_000)
    np.testing.assert_allclose(image.pixels, np.atleast_3d(expected).transpose(2, 0, 1) / 255, atol=1e-3)
    assert (image.histogram * 64 * 64).tolist() == Image.fromarray(expected).convert("L").histogram()


@pytest.mark.parametrize(
    ("value", "depths", "white"),
    [
        (3000, (12,), 4095),
        (3000, (), 4095),
        (900, (12,), 4095),
        (3000, (14, 16), 16383),
        (48000, (12,), 65535),
    ],
)
def test_white_is_the_top_of_the_bit_depth_despite_a_saturated_pixel(tmp_path, value, depths, white):
    pixels = np.full((64, 64), value, np.uint16)
    pixels[0, 0] = 65535
    (tmp_path / "image").write_bytes(encode(pixels))
    image = read_image(tmp_path / "image", 10_000, *depths)
    np.testing.assert_allclose(image.pixels[0, 0, :2], [1, value / white], atol=1e-6)


def test_a_saturated_pixel_hides_no_pistol(shapes, tmp_path):
    def deep(rng, label):
        pixels = draw(rng, label).astype(np.uint16) * 16
        pixels[0, 0] = 65535 if rng.random() < 0.2 else 3000
        return encode(pixels)

    root = write_set(tmp_path / "set", [(OWN, "train", "real", it, 20) for it in (PISTOL, None)], deep)
    manifest = root / "manifest.jsonl"
    manifest.write_text(manifest.read_text().replace('"labels"', '"bit_depth": 12, "labels"'))
    card, _ = train(root, tmp_path / "model")
    assert "doubtful-bit-depth" not in warnings_of(card)
    pixels = draw(np.random.default_rng(2), PISTOL).astype(np.uint16) * 16
    pixels[60, 150] = 65535
    image = tmp_path / "saturated.png"
    dark = tmp_path / "dark.png"
    image.write_bytes(encode(pixels))
    dark.write_bytes(encode(pixels // 4))
    # The second model has no bit depths, like those of the earlier release.
    for model in (tmp_path / "model", shapes[0] / "my model"):
        result = json.loads(run("predict", model, image, "--json")[1])
        assert (result["bit_depth"], result["scores"][PISTOL] > 0.5) == (12, True)
    assert "read as 12 bits like the training images" in run("predict", tmp_path / "model", dark)[2]
    assert "has values of 12 bits" in refusal("predict", tmp_path / "model", image, "--bit-depth", "10")


@pytest.mark.parametrize("cause", UNREADABLE)
def test_other_files_are_refused(tmp_path, cause):
    (tmp_path / "image").write_bytes(UNREADABLE[cause])
    with pytest.raises(TrainingError, match=cause):
        read_image(tmp_path / "image", 10_000)


@pytest.mark.parametrize(("size", "shrunk"), [((200, 800), (50, 200)), ((1, 100_000), (32, 312))])
def test_a_large_image_is_shrunk(tmp_path, size, shrunk):
    (tmp_path / "image").write_bytes(encode(np.zeros(size, np.uint16)))
    assert read_image(tmp_path / "image", 10_000).pixels.shape == (1, *shrunk)


# --- With a network -----------------------------------------------------------------------------------


def test_a_partners_scan_is_traced_to_the_registered_model(network, tmp_path):
    labels = tmp_path / "labels.csv"
    labels.write_text("\n".join(["code", PALLET, BRICKS, "tobacco.cartons", PISTOL]))
    table = ["--name", "cargo-labels", "--kind", "labels", "--label", "2026-1", "--from", "2025-01-01"]
    command(network, "table", "publish", labels, *table, "--common", account="supervisor")
    terms = ["--party", OWN, "--party", PARTNER, "--share", "reference-data"]
    terms += ["--purpose", "risk-model-training", "--from", "2025-01-01"]
    command(network, "agreement", "propose", "scans", *terms, account="supervisor")
    command(network, "agreement", "sign", "scans", account="supervisor", at=PARTNER)
    for member in (PARTNER, OWN):
        sample = tmp_path / member
        command(network, "sample", sample, "--member", member, "--control-results", "0", "--images", "12")
        records = sample / "reference-data.jsonl"
        command(network, "record", "file", "reference-data", records, account="officer", at=member)
        command(network, "record", "attach", *(sample / "images").iterdir(), account="officer", at=member)
    node = ["--node", network.url(1), "--token-file", str(network.token_file(1, "analyst"))]
    assert library(["build", str(tmp_path / "set"), "--format", "yolo", "--unreviewed", *node]) == 0

    model = tmp_path / "model"
    card, _ = train(tmp_path / "set", model, "--megapixels", "0.02")
    sources = [(it["member"], it.get("agreement"), it["synthetic"]) for it in card["classifier"]["sources"]]
    assert sources == [(PARTNER, "scans", 12), (OWN, None, 12)]
    registered = json.loads(command(network, "model", "register", model, "--json"))["card"]
    assert {it: registered[it] for it in card} == card

    scan = next(it for it in read_lines(model / "records.jsonl") if it["member"] == PARTNER)
    proof = tmp_path / "trace.precinto"
    file = tmp_path / "downloaded"
    command(network, "model", "trace", "images/1", scan["id"], "--member", PARTNER, "--proof", proof)
    assert scan["id"] in command(network, "verify", proof)
    command(network, "model", "show", "images/1", "--model-file", file)
    assert file.read_bytes() == (model / "model.safetensors").read_bytes()

    assert main(["predict", str(model), *node]) == 0
    scans = json.loads(command(network, "library", "list", "--order", "score", "--json"))["scans"]
    values = [it["score"]["value"] for it in scans[:12]]
    assert (values, {it["member"] for it in scans[:12]}) == (sorted(values, reverse=True), {OWN})
    assert {(it["version"], "score" in it) for it in scans[12:]} == {(1, False)}
