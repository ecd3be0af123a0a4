"""Tests the annotation formats: round trips are exact, and every error is reported."""

from __future__ import annotations

import json
import struct
from contextlib import suppress
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from random import Random, randrange
from typing import Any

import pytest

from precinto.annotations import (
    Annotation,
    AnnotationError,
    AnnotationSet,
    Box,
    Image,
    Point,
    Polygon,
    Review,
    from_coco,
    from_json,
    from_voc,
    from_yolo,
    measure_images,
    read_taxonomy,
    to_coco,
    to_json,
    to_voc,
    to_yolo,
    with_labels_of,
)
from precinto.annotations.__main__ import MAX_SHOWN, main

TRUCK = Image("truck.png", 640, 480)


def box(x: str, y: str, width: str, height: str) -> Box:
    return Box(Decimal(x), Decimal(y), Decimal(width), Decimal(height))


def one(shape: Box | Polygon, label: str = "knife") -> AnnotationSet:
    return AnnotationSet((TRUCK,), (Annotation("1", 0, label, shape),))


def problems(error: pytest.ExceptionInfo[AnnotationError]) -> list[str]:
    return list(error.value.problems)


# --- Round trips --------------------------------------------------------------------------------------


def random_sets(*, polygons: bool = True) -> list[AnnotationSet]:
    """Sets of all sizes of images, with shapes in millionths of a pixel."""
    seed = randrange(2**32)
    print("seed", seed)
    random = Random(seed)
    return [random_set(random, polygons=polygons) for _ in range(100)]


def random_set(random: Random, *, polygons: bool) -> AnnotationSet:
    images = tuple(
        Image(f"scan {number}.png", *(random.choice([1, 3, 640, 9_973, 1_000_000]) for _ in "xy"))
        for number in range(3)
    )
    annotations = []
    for number in range(1, 9):
        place = random.randrange(3)
        shape = (random_polygon if polygons and random.random() < 0.5 else random_box)(
            random, images[place]
        )
        annotations.append(Annotation(str(number), place, random.choice(["gun", "knife, long"]), shape))
    return AnnotationSet(images, tuple(sorted(annotations, key=lambda it: it.image)))


def coordinates(random: Random, side: int, count: int) -> list[Decimal]:
    places = random.choice([0, 1, 6])
    most = side * 10**places
    return [Decimal(it).scaleb(-places) for it in random.sample(range(most + 1), min(count, most + 1))]


def random_box(random: Random, image: Image) -> Box:
    left, right = sorted(coordinates(random, image.width, 2))
    top, bottom = sorted(coordinates(random, image.height, 2))
    return Box(left, top, right - left, bottom - top)


def random_polygon(random: Random, image: Image) -> Polygon:
    count = random.randrange(3, 9)
    across, down = ([*coordinates(random, side, 2)] for side in (image.width, image.height))
    across += random.choices(across, k=count - 2)
    down += random.choices(down, k=count - 2)
    return Polygon(tuple(Point(x, y) for x, y in zip(across, down, strict=True)))


def test_records_come_back() -> None:
    for it in random_sets():
        told = replace(
            it.annotations[0],
            author="07" * 16,
            tool="detector 2",
            review=Review.ACCEPTED,
            confidence=Decimal("0.85"),
        )
        whole = replace(it, annotations=(told, *it.annotations[1:]))
        assert from_json(to_json(whole)) == whole
        assert from_coco(to_coco(whole)) == whole


def test_yolo_comes_back() -> None:
    for it in random_sets():
        files = to_yolo(it)
        assert numbered(from_yolo(files, it.images)) == numbered(it)


def test_voc_comes_back() -> None:
    for it in random_sets(polygons=False):
        for edges in (False, True):
            assert numbered(from_voc(to_voc(it, edges=edges), edges=edges)) == numbered(it)


def numbered(annotations: AnnotationSet) -> AnnotationSet:
    """Renumbers the annotations, for formats that store no ids."""
    return replace(
        annotations,
        annotations=tuple(replace(it, id=str(n)) for n, it in enumerate(annotations.annotations, 1)),
    )


def test_a_record_has_decimals_as_text() -> None:
    shape = json.loads(to_json(one(box("10", "20.50", "0.1", "100"))))["annotations"][0]["shape"]
    assert shape == {"box": {"x": "10", "y": "20.5", "width": "0.1", "height": "100"}}


# --- Coordinate conventions ---------------------------------------------------------------------------


def test_coco_has_the_top_left_corner_and_the_size() -> None:
    coco = json.loads(to_coco(one(box("10", "20.5", "30", "40"))))
    assert coco["annotations"][0]["bbox"] == [10, 20.5, 30, 40]
    assert coco["annotations"][0]["area"] == 1200


def test_voc_counts_pixels_from_1_and_names_the_last_one_inside() -> None:
    corner = one(box("0", "0", "1", "1"))
    sides = "<xmin>{0}</xmin>\n      <ymin>{0}</ymin>\n      <xmax>1</xmax>\n      <ymax>1</ymax>"
    assert sides.format(1) in to_voc(corner)["truck.xml"]
    from_edge = to_voc(corner, edges=True)
    assert sides.format(0) in from_edge["truck.xml"]
    with pytest.raises(
        AnnotationError, match=r"^truck.xml: object 1.bndbox: 0 is below 1, the first pixel"
    ):
        from_voc(from_edge)


def test_yolo_has_the_centre_in_fractions_of_the_image() -> None:
    files = to_yolo(one(box("0", "0", "320", "120")))
    assert files == {"classes.txt": "knife\n", "truck.txt": "0 0.25 0.125 0.5 0.25\n"}


def test_yolo_of_tools_that_round_stays_on_the_image() -> None:
    """With fractions rounded to six digits, the box ends 0.00032 pixels beyond the right edge."""
    read = from_yolo({"classes.txt": "knife", "truck.txt": "0 0.833334 0.5 0.333333 1"}, [TRUCK])
    drawn = read.annotations[0].shape.bounds
    assert drawn.x + drawn.width == 640


def test_none_as_a_text_is_an_empty_list() -> None:
    coco = json.loads(to_coco(one(box("1", "1", "1", "1"))))
    coco["annotations"][0]["segmentation"] = "None"
    assert from_coco(json.dumps(coco)) == one(box("1", "1", "1", "1"))
    coco["annotations"] = "None"
    assert from_coco(json.dumps(coco)) == AnnotationSet((TRUCK,), ())


def test_noise_of_floating_point_is_no_precision() -> None:
    coco = to_coco(one(box("0.3", "1", "1", "1"))).replace("0.3,", "0.30000000000000004,")
    assert "0000004" in coco
    assert from_coco(coco) == one(box("0.3", "1", "1", "1"))


def test_polygons_where_there_are_only_boxes() -> None:
    corners = ((1, 2), (5, 2), (3, 9))
    triangle = one(Polygon(tuple(Point(Decimal(x), Decimal(y)) for x, y in corners)))
    with pytest.raises(AnnotationError, match="annotation 1: Pascal VOC has no polygons"):
        to_voc(triangle)
    assert from_voc(to_voc(triangle.boxes())) == one(box("1", "2", "4", "7"))


# --- Invalid files ------------------------------------------------------------------------------------


def test_all_that_is_wrong_with_a_coco_file_is_told() -> None:
    box_of = {"id": 1, "image_id": 1, "category_id": 1}
    coco = {
        "images": [{"id": 1, "file_name": "a.png", "width": 64, "height": 48}, {"id": 2, "width": 0}],
        "categories": [{"id": 1, "name": "gun"}],
        "annotations": [
            {**box_of, "bbox": [10, 10, 60, 20]},
            {**box_of, "image_id": 7, "category_id": 9},
            {**box_of, "bbox": [1, 2, "x", None]},
            {**box_of, "bbox": [1, 2, 3]},
            {**box_of, "segmentation": {"counts": "x", "size": [1, 1]}},
            {**box_of, "segmentation": [[1, 2, 3]]},
            {**box_of, "bbox": [1, 2, 0, 3]},
        ],
    }
    with pytest.raises(AnnotationError) as error:
        from_coco(json.dumps(coco))
    assert problems(error) == [
        "images[1].file_name: is missing",
        "images[1].width: 0 is not an integer from 1 to 1000000",
        "images[1].height: is missing",
        "annotations[0].bbox: x = 70 is outside a.png, which has 64 x 48 pixels",
        "annotations[1].image_id: unknown id 7",
        "annotations[1].category_id: unknown id 9",
        "annotations[2].bbox[2]: 'x' is not a valid number",
        "annotations[2].bbox[3]: is missing",
        "annotations[3].bbox: expected [x, y, width, height]",
        "annotations[4].segmentation: is not a valid RLE mask of 64 x 48 pixels",
        "annotations[5].segmentation[0]: 3 numbers are not a valid polygon:"
        " expected x and y of 3 to 1000 points",
        "annotations[6].bbox: the box has no area",
    ]


def test_names_are_of_one_thing_each() -> None:
    coco = json.loads(to_coco(AnnotationSet((TRUCK, replace(TRUCK, name="car.png")), ())))
    coco["images"][1]["id"] = 1
    with pytest.raises(AnnotationError, match=r"^images\[1\].id: duplicate id 1$"):
        from_coco(json.dumps(coco))
    thing = one(box("1", "1", "1", "1")).annotations[0]
    with pytest.raises(AnnotationError) as error:
        from_json(to_json(AnnotationSet((TRUCK, TRUCK), (thing, thing))))
    assert problems(error) == ["2 images are named truck.png", "2 annotations are named 1"]


def test_confidence_is_a_share() -> None:
    sure = replace(one(box("1", "1", "1", "1")).annotations[0], confidence=Decimal("1.01"))
    with pytest.raises(
        AnnotationError, match=r"^annotations\[0\].confidence: 1.01 is not between 0 and 1$"
    ):
        from_json(to_json(AnnotationSet((TRUCK,), (sure,))))


def test_all_that_is_wrong_with_yolo_files_is_told() -> None:
    files = {
        "classes.txt": "gun\n",
        "truck.txt": "0 0.5 0.5 1 1\n\n1 0.5 0.5 1 1\n0 320 240 10 10\n0 0.5 0.5\n",
        "car.txt": "",
    }
    with pytest.raises(AnnotationError) as error:
        from_yolo(files, [TRUCK])
    assert problems(error) == [
        "car.txt: no image with this name found",
        "truck.txt, line 3: 1 is not an integer from 0 to 0",
        "truck.txt, line 4: x = 201600 is outside truck.png, which has 640 x 480 pixels",
        "truck.txt, line 5: 2 numbers are not a valid polygon: expected x and y of 3 to 1000 points",
    ]


def test_all_that_is_wrong_with_voc_files_is_told() -> None:
    good = to_voc(one(box("1", "1", "1", "1")))["truck.xml"]
    files = {
        "a.xml": "<annotation>",
        "b.xml": f"<!DOCTYPE x>{good}",
        "c.xml": good.replace("<xmax>3</xmax>", "")
        .replace("<name>knife</name>", "")
        .replace("2</xmax>", "x</xmax>"),
        "d.xml": "<annotation/>",
    }
    with pytest.raises(AnnotationError) as error:
        from_voc(files)
    assert problems(error) == [
        "a.xml: invalid XML: no element found: line 1, column 12",
        "b.xml: has a DOCTYPE, which is not allowed in a Pascal VOC file",
        "c.xml: object 1.bndbox.xmax: 'x' is not a valid number",
        "c.xml: object 1.name: is missing",
        "d.xml.filename: is missing",
        "d.xml: size.width: is missing",
        "d.xml: size.height: is missing",
    ]


@pytest.mark.parametrize(
    "text",
    [
        "",
        "{",
        "[]",
        "null",
        "[" * 100_000,
        '{"images": 7}',
        '{"images": [[]], "annotations": [{"image": 1e99}]}',
    ],
)
def test_what_is_no_file_of_annotations_is_refused(text: str) -> None:
    for read in (from_json, from_coco):
        with pytest.raises(AnnotationError):
            read(text)


def test_damaged_files_are_refused_or_read_but_never_crash() -> None:
    """Replaces each value of each file, one at a time, with unexpected values."""
    odd: list[Any] = [None, True, -1, 1e300, "", "None", "\0", "9" * 5000, [], {}, [[]], float("nan")]
    refused = 0
    for write, read in ((to_json, from_json), (to_coco, from_coco)):
        document = json.loads(write(random_sets()[0]))
        for holder, key in places(document):
            kept = holder[key]
            for value in odd:
                holder[key] = value
                with suppress(AnnotationError):
                    read(json.dumps(document))
                    refused -= 1
                refused += 1
            holder[key] = kept
    assert refused


def places(document: Any) -> list[tuple[Any, Any]]:
    """Returns the container and the key or index of every value in a document."""
    if not isinstance(document, dict | list):
        return []
    inner = list(document.items() if isinstance(document, dict) else enumerate(document))
    return [it for key, value in inner for it in [(document, key), *places(value)]]


def test_files_are_named_after_images_wherever_these_were() -> None:
    outside = AnnotationSet((Image("../../etc/a.png", 1, 1), Image("C:\\scans\\b.png", 1, 1)), ())
    assert sorted(to_voc(outside)) == ["a.xml", "b.xml"]
    twice = AnnotationSet((Image("x/a.png", 1, 1), Image("y/a.jpg", 1, 1)), ())
    with pytest.raises(AnnotationError, match="a: several images"):
        to_yolo(twice)


# --- Labels -------------------------------------------------------------------------------------------


def test_labels_follow_a_taxonomy() -> None:
    taxonomy = read_taxonomy("clothes,clouthes\nrazor blade\nbroccoli, brokkoli\n")
    thing = box("1", "1", "1", "1")
    for spelling, label in {
        "clouthes": "clothes",
        "Razor_Blade": "razor blade",
        "Brokkoli": "broccoli",
    }.items():
        assert with_labels_of(taxonomy, one(thing, spelling)) == one(thing, label)
    with pytest.raises(AnnotationError, match=r"label clothess \(1 times\).* did you mean clothes\?"):
        with_labels_of(taxonomy, one(thing, "clothess"))
    with pytest.raises(AnnotationError, match="line 2: gun is already a spelling of pistol"):
        read_taxonomy("pistol,gun\nrifle,gun\n")


def test_a_published_table_is_a_taxonomy() -> None:
    taxonomy = read_taxonomy("group;code;text\nweapons;weapon.pistol;Pistol\nweapons;weapon.rifle;Rifle\n")
    assert sorted(taxonomy.values()) == ["weapon.pistol", "weapon.rifle"]


# --- Sizes --------------------------------------------------------------------------------------------


def test_sizes_of_images(tmp_path: Path) -> None:
    png = b"\x89PNG\r\n\x1a\n" + struct.pack(">I4sII", 13, b"IHDR", 640, 480)
    # An application segment whose content looks like a frame header precedes the real frame header.
    jpeg = (
        b"\xff\xd8\xff\xe0\x00\x06\xff\xc0\x00\x11" + b"\xff\xc2\x00\x11\x08" + struct.pack(">HH", 300, 200)
    )
    (tmp_path / "a.png").write_bytes(png)
    (tmp_path / "b.JPG").write_bytes(jpeg)
    (tmp_path / "notes.txt").write_text("no image")
    assert measure_images(tmp_path) == (Image("a.png", 640, 480), Image("b.JPG", 200, 300))
    (tmp_path / "c.png").write_bytes(png[:20])
    (tmp_path / "d.jpg").write_bytes(jpeg[:12])
    with pytest.raises(AnnotationError) as error:
        measure_images(tmp_path)
    assert [it.split(":")[0] for it in problems(error)] == ["c.png", "d.jpg"]


# --- The command --------------------------------------------------------------------------------------


def test_what_was_rejected_is_not_for_learning(tmp_path: Path) -> None:
    knife = one(box("1", "1", "5", "5"))
    gun = one(box("9", "9", "5", "5"), "gun")
    rejected = replace(gun.annotations[0], id="g", review=Review.REJECTED)
    source = tmp_path / "record.json"
    target = tmp_path / "coco.json"
    source.write_text(to_json(replace(knife, annotations=(*knife.annotations, rejected))))
    for options, labels in ([], {"knife"}), (["--rejected"], {"knife", "gun"}):
        assert main(["to-coco", str(source), str(target), *options]) == 0
        assert {it.label for it in from_coco(target.read_text()).annotations} == labels


def test_the_command_tells_what_is_wrong_and_writes_nothing(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    source = tmp_path / "drawn.json"
    target = tmp_path / "written"

    def refused(command: str) -> list[str]:
        assert main([command, str(source), str(target)]) == 1
        assert not target.is_file()
        return capsys.readouterr().err.splitlines()

    assert refused("from-coco") == [f"{source}: No such file or directory"]
    source.write_bytes(b"\xff\xfe{")
    assert refused("from-coco") == [f"{source}: is not valid UTF-8 text"]
    source.write_text(json.dumps({"images": [{}] * 100, "annotations": []}))
    errors = refused("to-coco")
    assert errors[0] == f"{source}: images[0].name: is missing"
    assert errors[-1] == f"... and {300 - MAX_SHOWN} more"
    # Editors on Windows add a byte order mark.
    source.write_text(to_json(one(box("1", "1", "1", "1"))), encoding="utf-8-sig")
    target.mkdir()
    (target / "left.txt").touch()
    assert refused("to-yolo") == [f"{target}: is not empty"]
    (target / "left.txt").unlink()
    assert main(["to-yolo", str(source), str(target)]) == 0
    assert (target / "classes.txt").read_text() == "knife\n"


@pytest.mark.parametrize("overlap", ["0", "1.1", "half", "1/0"])
def test_an_overlap_is_a_share(overlap: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit, match="2"):
        main(["compare", "a.json", "b.json", "--overlap", overlap])
    assert "expected a number above 0 and at most 1" in capsys.readouterr().err
