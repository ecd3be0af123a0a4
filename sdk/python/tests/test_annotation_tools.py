"""The converters read the files that real annotation tools and detectors write."""

from __future__ import annotations

import json
import struct
import unicodedata
import zlib
from dataclasses import replace
from decimal import Decimal
from hashlib import sha256
from pathlib import Path
from random import Random

import numpy as np
import PIL.Image
import PIL.ImageOps
import pytest
from pycocotools import mask as coco_mask
from pycocotools.coco import COCO
from pycocotools.cocoeval import COCOeval

from precinto.annotations import (
    Annotation,
    AnnotationError,
    AnnotationSet,
    Box,
    Image,
    Point,
    Polygon,
    from_coco,
    from_json,
    from_voc,
    from_yolo,
    measure_images,
    read_classes,
    standing,
    to_coco,
    to_json,
    to_yolo,
)
from precinto.annotations.__main__ import main

SCAN = Image("scan.png", 200, 100)
ANA = "a1" * 16
LUIS = "b2" * 16


def box(*sides):
    return Box(*(Decimal(str(it)) for it in sides))


def polygon(*points):
    return Polygon(tuple(Point(Decimal(x), Decimal(y)) for x, y in points))


def drawn(*objects, images=(SCAN,), author=None):
    """Returns a set of (label, shape) or (label, shape, image)."""
    annotations = (
        Annotation(str(n), image[0] if image else 0, label, shape, author)
        for n, (label, shape, *image) in enumerate(objects, 1)
    )
    return AnnotationSet(tuple(images), tuple(annotations))


def shapes(found):
    return [it.shape for it in found.annotations]


def coco(*annotations, images=(SCAN,)):
    return json.dumps(
        {
            "images": [
                {"id": n, "file_name": it.name, "width": it.width, "height": it.height}
                for n, it in enumerate(images, 1)
            ],
            "categories": [{"id": 1, "name": "knife"}],
            "annotations": [
                {"id": n, "image_id": 1, "category_id": 1, **it} for n, it in enumerate(annotations, 1)
            ],
        }
    )


def voc(*objects, name="scan.png", size=(200, 100)):
    sides = f"<size><width>{size[0]}</width><height>{size[1]}</height></size>"
    return f"<annotation><filename>{name}</filename>{sides}{''.join(objects)}</annotation>"


def voc_object(*sides, label="knife", more=""):
    tags = zip(("xmin", "ymin", "xmax", "ymax"), sides, strict=True)
    corners = "".join(f"<{tag}>{it}</{tag}>" for tag, it in tags)
    return f"<object><name>{label}</name><bndbox>{corners}</bndbox>{more}</object>"


def yolo(text, **options):
    return from_yolo({"classes.txt": "knife\n\n", "scan.txt": text}, [SCAN], **options)


def write(path, content):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_bytes(content if isinstance(content, bytes) else content.encode())


def picture(path, shade=0, mode="L"):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    PIL.Image.new(mode, (200, 100), shade).save(path)


def record(*files):
    images = [
        {"sha256": sha256(Path(it).read_bytes()).hexdigest(), "format": Path(it).suffix[1:]}
        | {"width": 200, "height": 100}
        for it in files
    ]
    write("record.json", json.dumps({"images": images, "taxonomy": {"table": "t", "version": "1"}}))


def read(path):
    return from_json(Path(path).read_bytes())


@pytest.fixture
def run(tmp_path, monkeypatch, capsys):
    """Runs a command in an empty directory, checks its exit status, and returns its standard error."""
    monkeypatch.chdir(tmp_path)

    def command(line, status=0):
        found = main(line.split())
        errors = capsys.readouterr().err
        assert found == status, errors
        return errors

    return command


# --- Exports ------------------------------------------------------------------------------------------


def test_contested_objects_are_not_exported(run):
    picture("images/scan.png")
    record("images/scan.png")
    pallet = ("pallet", box(100, 10, 80, 80))
    write("ana.json", to_json(drawn(("gun", box(5, 5, 40, 30)), pallet, author=ANA)))
    luis = drawn(("drill", box(6, 5, 40, 30)), pallet, ("pen", box(1, 80, 9, 9)), author=LUIS)
    write("luis.json", to_json(luis))
    run("annotate record.json ana.json luis.json --images images")
    for it in ("coco", "voc", "yolo"):
        assert "contested objects left out: 2" in run(f"to-{it} record.json {it}")
    # With the pallet alone, the image would teach the gun as background.
    assert json.loads(Path("coco").read_text())["images"] == []
    assert [*Path("voc").iterdir(), *Path("yolo").iterdir()] == [Path("yolo/classes.txt")]
    run("to-coco record.json all --rejected")
    assert len(from_coco(Path("all").read_text()).annotations) == 5


def test_a_file_of_several_authors_exports_each_object_once():
    here = box(5, 5, 40, 30)
    there = box(100, 10, 80, 80)
    alone = box(1, 80, 9, 9)
    both = drawn(("gun", here), ("pallet", there), ("drill", here), ("pallet", there), ("pen", alone))
    authors = zip(both.annotations, [ANA, ANA, LUIS, LUIS, LUIS], strict=True)
    both = replace(both, annotations=tuple(replace(it, author=who) for it, who in authors))
    assert [it.label for it in standing(to_json(both)).annotations] == ["pallet"]
    assert standing(to_json(both, consensus=True)) == both


def test_a_taxonomy_fixes_the_class_numbers(run):
    write("labels.csv", "pistol,gun\ndrill\nknife\n")
    write("x.json", to_json(drawn(("Knife", box(0, 0, 100, 50)))))
    assert run("to-yolo x.json yolo --taxonomy labels.csv") == ""
    assert Path("yolo/classes.txt").read_text() == "pistol\ndrill\nknife\n"
    assert Path("yolo/scan.txt").read_text() == "2 0.25 0.25 0.5 0.5\n"
    run("to-coco x.json coco --taxonomy labels.csv")
    assert json.loads(Path("coco").read_text())["annotations"][0]["category_id"] == 3
    for it in ("coco", "yolo"):
        assert "this export only" in run(f"to-{it} x.json other-{it}")


MIXED = drawn(("munición", box(100, 50, 20, 10)), ("knife", polygon((10, 10), (90, 10), (50, 60))))


def test_yolo_has_either_boxes_or_polygons():
    assert to_yolo(MIXED)["scan.txt"].splitlines()[0] == "1 0.5 0.5 0.6 0.5 0.6 0.6 0.5 0.6"


# The compiled part of pycocotools triggers a deprecation in NumPy 2.
@pytest.mark.filterwarnings("ignore:__array__ implementation:DeprecationWarning")
def test_pycocotools_evaluates_an_export(tmp_path):
    write(tmp_path / "coco.json", to_coco(MIXED))
    written = json.loads((tmp_path / "coco.json").read_text("ascii"))
    assert {"info", "licenses"} <= written.keys()
    truth = COCO(tmp_path / "coco.json")
    assert truth.cats[2]["name"] == "munición"
    assert truth.annToMask(truth.anns[1]).sum() == 200
    detections = truth.loadRes([it | {"score": 1} for it in written["annotations"]])
    for kind in ("bbox", "segm"):
        evaluation = COCOeval(truth, detections, kind)
        evaluation.evaluate()
        evaluation.accumulate()
        evaluation.summarize()
        assert evaluation.stats[0] == pytest.approx(1)


# --- Names --------------------------------------------------------------------------------------------

SPELLINGS = ["CAMIÓN.PNG", unicodedata.normalize("NFD", "camión.png"), "C:\\a\\camión.png", "a/Camión.png"]


@pytest.mark.parametrize("name", SPELLINGS)
def test_every_command_matches_other_spellings_of_a_name(run, name):
    picture("images/camión.png")
    record("images/camión.png")
    ana = drawn(("knife", box(80, 45, 40, 10)), images=[replace(SCAN, name=name)], author=ANA)
    write("ana.json", to_json(ana))
    write("labels/classes.txt", "knife")
    write(f"labels/{unicodedata.normalize('NFD', 'CAMIÓN')}.TXT", "0 0.5 0.5 0.2 0.1")
    run("from-yolo labels luis.json --images images")
    for line in (
        "compare ana.json luis.json --consensus agreed.json",
        "annotate record.json ana.json --images images",
    ):
        (warning,) = run(line).splitlines()
        assert warning.startswith(f"warning: the command {line.split()[0]} is deprecated")
    assert shapes(read("agreed.json")) == shapes(read("record.json")) == shapes(ana)


def test_the_help_omits_the_deprecated_commands(capsys):
    with pytest.raises(SystemExit, match="0"):
        main(["--help"])
    assert not {"compare", "annotate", "adjudicate"} & {*capsys.readouterr().out.split()}


def test_compare_fails_without_a_common_image(run):
    write("ana.json", to_json(drawn(images=[replace(SCAN, name=f"{it}/scan.png") for it in "ab"])))
    write("luis.json", to_json(drawn()))
    errors = run("compare ana.json luis.json", 1)
    assert "omitted a/scan.png (200 x 100): only in ana.json" in errors
    assert "no image is common" in errors


def test_annotate_refuses_to_lose_annotations(run):
    picture("images/scan.png")
    picture("images/top.png", 9)
    record("images/scan.png", "images/top.png")
    before = Path("record.json").read_text()
    images = [SCAN, replace(SCAN, name="top (1).png")]
    write("ana.json", to_json(drawn(("gun", box(1, 1, 9, 9), 1), images=images, author=ANA)))
    lost = "top (1).png: no single image file has this name; annotations not in the record: 1"
    assert lost in run("annotate record.json ana.json --images images", 1)
    assert Path("record.json").read_text() == before
    assert lost in run("annotate record.json ana.json --images images --partial")


def test_a_stale_voc_filename_is_reported(run):
    write("voc/one.xml", voc(name="two.png"))
    assert "one.xml: <filename> is two.png" in run("from-voc voc x.json")
    assert run("from-voc voc x.json --xml-names") == ""
    assert read("x.json").images[0].name == "one.png"


# --- Shapes -------------------------------------------------------------------------------------------


def test_rotated_boxes_become_polygons():
    upright = polygon((105, 30), (105, 70), (95, 70), (95, 30))
    rotated = {"bbox": [80, 45, 40, 10], "attributes": {"rotation": 90.0}}
    repeated = rotated | {"segmentation": [[80, 45, 120, 45, 120, 55, 80, 55]]}
    assert shapes(from_coco(coco(rotated, repeated))) == [upright, upright]
    assert shapes(from_coco(coco(rotated), boxes=True)) == [box(95, 30, 10, 40)]
    cvat = "<attributes><attribute><name>rotation</name><value>90.0</value></attribute></attributes>"
    sides = "<cx>100</cx><cy>50</cy><w>40</w><h>10</h><angle>1.5707963268</angle>"
    objects = (
        voc_object(81, 46, 120, 55, more=cvat),
        f"<object><name>a</name><robndbox>{sides}</robndbox></object>",
    )
    assert shapes(from_voc({"scan.xml": voc(*objects)})) == [upright, upright]
    # Clockwise: the top left corner rises.
    slanted = shapes(from_coco(coco(rotated | {"attributes": {"rotation": 30}})))[0]
    assert slanted.points[0] == Point(Decimal("85.179492"), Decimal("35.669873"))


def test_only_outlines_that_cannot_be_kept_become_boxes(caplog):
    text = coco(
        {"segmentation": [[1, 1, 10, 1, 5, 10]], "bbox": [1, 1, 9, 9]},
        {"segmentation": [[12, 2, 20, 2, 20, 8], [28, 2, 38, 2, 38, 8]]},
        {"segmentation": {"size": [100, 200], "counts": "?"}, "bbox": [2, 12, 2, 4], "iscrowd": 1},
    )
    assert shapes(from_coco(text)) == [
        polygon((1, 1), (10, 1), (5, 10)),
        box(12, 2, 26, 6),
        box(2, 12, 2, 4),
    ]
    places = ["annotations[1].segmentation", "annotations[2].segmentation", "annotations[2].iscrowd"]
    assert [it.partition(":")[0] for it in caplog.messages] == places
    assert "--boxes" in caplog.messages[0]


def test_the_box_of_a_mask_agrees_with_pycocotools():
    random = Random(26)
    for _ in range(30):
        pixels = np.zeros((100, 200), np.uint8, order="F")
        for _ in range(random.randint(1, 3)):
            x = random.randrange(200)
            y = random.choice([0, random.randrange(100)])
            pixels[y : y + random.randint(1, 150), x : x + random.randint(1, 50)] = 1
        mask = coco_mask.encode(pixels)
        text = coco({"segmentation": mask | {"counts": mask["counts"].decode()}})
        assert shapes(from_coco(text)) == [box(*coco_mask.toBbox(mask))]
    plain = {"size": [100, 200], "counts": [212, 4, 96, 4, 19684]}
    assert shapes(from_coco(coco({"segmentation": plain}))) == [box(2, 12, 2, 4)]


def test_confidences_mark_detections(caplog):
    for found in (
        from_coco(coco({"bbox": [80, 45, 40, 10], "score": 0.0700000003})),
        from_voc({"scan.xml": voc(voc_object(81, 46, 120, 55, more="<confidence>0.07</confidence>"))}),
        yolo("0 0.5 0.5 0.2 0.1 0.07"),
        yolo("0 0.07 0.5 0.5 0.2 0.1", columns="confidence,box"),
        yolo("0 0.5 0.5 0.2 0.1 0.07 12", columns="box,confidence"),
        yolo("0 0.4 0.45 0.6 0.45 0.5 0.55 0.07").boxes(),
    ):
        (it,) = found.annotations
        assert (it.shape, it.confidence, it.tool) == (box(80, 45, 40, 10), Decimal("0.07"), "unknown")
    assert sum("--tool" in it for it in caplog.messages) == 6
    assert yolo("0 0.5 0.5 0.2 0.1 0.07", tool="detector 1").annotations[0].tool == "detector 1"


@pytest.mark.parametrize("more", ["0.9 1", "0.9 7", "0.5 0.5 2", "0.5 0.5 2 0 0 0", "17"])
def test_further_yolo_columns_are_not_coordinates(more):
    with pytest.raises(AnnotationError, match=r"--columns|the confidence"):
        yolo(f"0 0.5 0.5 0.2 0.1 {more}", clip=True)
    assert shapes(yolo(f"0 0.5 0.5 0.2 0.1 {more}", columns="box")) == [box(80, 45, 40, 10)]


def test_coco_ids_may_be_floats_or_repeated():
    sides = {"bbox": [1, 1, 5, 5], "image_id": 1.0, "category_id": 1.0, "id": 7.0}
    assert [it.id for it in from_coco(coco(sides)).annotations] == ["7"]
    assert [it.id for it in from_coco(coco(sides, sides)).annotations] == ["1", "2"]


def test_shapes_can_be_clipped():
    assert shapes(yolo("0 1 0.5 0.2 0.1", clip=True)) == [box(180, 45, 20, 10)]
    text = coco({"segmentation": [[180, 10, 220, 10, 180, 50]]})
    assert shapes(from_coco(text, clip=True)) == [polygon((180, 10), (200, 10), (200, 30), (180, 50))]
    with pytest.raises(AnnotationError, match="is outside"):
        yolo("0 100 50 400 400", clip=True)


def test_a_set_with_bad_items_can_be_imported(run):
    write("voc/broken.xml", "<annotation>")
    write("voc/edge.xml", voc(voc_object(151, 11, 204, 20), "<object/>", name="edge.png"))
    write("voc/zero.xml", voc(voc_object(1, 1, 9, 9), name="zero.png", size=(0, 0)))
    picture("images/edge.png")
    picture("images/zero.png")
    hint = run("from-voc voc x.json", 1).splitlines()[-1]
    assert all(it in hint for it in ("--clip", "--images", "--skip-invalid"))
    errors = run("from-voc voc x.json --clip --skip-invalid --images images")
    assert all(it in errors for it in ("skipped broken.xml", "skipped edge.xml: object 2", "clipped"))
    assert [(it.image, it.shape) for it in read("x.json").annotations] == [
        (0, box(150, 10, 50, 10)),
        (1, box(0, 0, 9, 9)),
    ]


def test_skipping_keeps_annotations_on_their_images():
    good = {"image_id": 2, "bbox": [1, 1, 5, 5]}
    text = coco(
        {"bbox": [1, 1, 9, 9]}, good, good | {"bbox": [1, 1, 0, 0]}, images=[Image("a", 0, 0), SCAN]
    )
    found = from_coco(text, skip_invalid=True)
    assert (found.images, [(it.id, it.image) for it in found.annotations]) == ((SCAN,), [("2", 0)])
    assert shapes(yolo("7 0.5 0.5 1 1\n0 0.5 0.5 1 1", skip_invalid=True)) == [box(0, 0, 200, 100)]
    with pytest.raises(AnnotationError, match="annotations: a list is missing"):
        from_coco(text.replace('"annotations"', '"other"'), skip_invalid=True)


# --- Images -------------------------------------------------------------------------------------------


@pytest.mark.parametrize("orientation", range(1, 9))
@pytest.mark.parametrize("suffix", ["jpg", "png", "tiff"])
def test_shapes_follow_the_exif_orientation(run, suffix, orientation):
    stored = PIL.Image.new("L", (200, 100))
    stored.paste(255, (10, 20, 50, 30))
    exif = stored.getexif()
    exif[274] = orientation
    Path("images").mkdir()
    name = f"scan.{suffix}"
    stored.save(f"images/{name}", exif=exif)
    shown = PIL.ImageOps.exif_transpose(stored)
    left, top, right, bottom = shown.getbbox()
    sides = [left, top, right - left, bottom - top]
    seen = drawn(("knife", box(*sides)), images=[Image(name, *shown.size)])
    write("coco", coco({"bbox": sides}, images=seen.images))
    write("voc/scan.xml", voc(voc_object(left + 1, top + 1, right, bottom), name=name, size=shown.size))
    for file, text in to_yolo(seen).items():
        write(f"yolo/{file}", text)
    for it in ("coco", "voc", "yolo"):
        run(f"from-{it} {it} x.json --images images --author {ANA}")
        assert read("x.json") == drawn(
            ("knife", box(10, 20, 40, 10)), images=[Image(name, 200, 100)], author=ANA
        )
    run("to-yolo x.json again")
    assert Path("again/scan.txt").read_text() == Path("yolo/scan.txt").read_text()
    record(f"images/{name}")
    run("annotate record.json x.json --images images")
    run("to-coco record.json exported --images images")
    assert shapes(from_coco(Path("exported").read_text())) == shapes(seen)


def test_scanner_formats_are_measured(tmp_path, caplog):
    for name, mode in {"a.tif": "I;16", "b.bmp": "L", "c.pgm": "L", "d.jp2": "L", "e.webp": "RGB"}.items():
        picture(tmp_path / name, mode=mode)
    write(tmp_path / "f.dcm", "unknown")
    write(tmp_path / "._a.png", "macOS metadata")
    assert [(it.width, it.height) for it in measure_images(tmp_path)] == [(200, 100)] * 5
    assert ["f.dcm" in it for it in caplog.messages] == [True]


def test_huge_and_12_bit_images_are_measured(tmp_path):
    def chunk(data):
        return struct.pack(">I", len(data) - 4) + data + struct.pack(">I", zlib.crc32(data))

    exif = PIL.Image.Exif()
    exif[274] = 6
    header = chunk(b"IHDR" + struct.pack(">IIB4x", 100_000, 4_000, 16))
    write(
        tmp_path / "a.png",
        b"\x89PNG\r\n\x1a\n" + header + chunk(b"eXIf" + exif.tobytes()[6:]) + chunk(b"IDAT"),
    )
    PIL.Image.new("L", (200, 100)).save(tmp_path / "b.jpg", exif=exif)
    jpeg = (tmp_path / "b.jpg").read_bytes()
    write(tmp_path / "b.jpg", jpeg.replace(b"\xff\xc0\x00\x0b\x08", b"\xff\xc1\x00\x0b\x0c"))
    found = [(it.width, it.height, it.orientation) for it in measure_images(tmp_path)]
    assert found == [(100_000, 4_000, 6), (200, 100, 6)]


# --- Encodings and class files ------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("encoding", "label"), [("ISO-8859-1", "munición"), ("GBK", "刀"), ("EUC-KR", "칼"), ("UTF-16", "нож")]
)
def test_voc_is_read_in_its_declared_encoding(run, encoding, label):
    text = f'<?xml version="1.0" encoding="{encoding}"?>' + voc(voc_object(1, 1, 9, 9, label=label))
    write("voc/scan.XML", text.encode(encoding))
    run("from-voc voc x.json")
    assert read("x.json").annotations[0].label == label


@pytest.mark.parametrize(
    ("name", "text", "option"),
    [
        ("data.yaml", "nc: 2\nnames: ['knife', no]", ""),
        ("train/data.yaml", "names:\n  1: no # a comment\n  0: knife\nkpt_shape: [1, 2]", ""),
        ("train/labels/obj.names", "knife\r\nno\r\n\r\n", ""),
        ("train/labels/mine.txt", "knife\nno", "--classes train/labels/mine.txt"),
    ],
)
def test_class_names_are_found(run, name, text, option):
    picture("train/images/scan.png")
    write("train/labels/scan.txt", "1 0.5 0.5 0.2 0.1" + (" 0.5 0.5" if "kpt_shape" in text else ""))
    write(name, text)
    run(f"from-yolo train/labels x.json --images train/images {option}")
    assert read("x.json") == drawn(("no", box(80, 45, 40, 10)))


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("names: [a", "invalid YAML"),
        ("nc: 1", "names: expected a list"),
        ("nc: 3\nnames: [a, b]", "nc: is 3"),
        ("names: {0: a, 0: b}", "listed twice"),
        ("names: [[a]]", "must be a non-empty string"),
    ],
)
def test_an_invalid_data_yaml_is_refused(tmp_path, text, problem):
    write(tmp_path / "data.yaml", text)
    with pytest.raises(AnnotationError, match=problem):
        read_classes(tmp_path / "data.yaml")
