"""The scans from which the tests build training sets, and a reader of those sets."""

from __future__ import annotations

import hashlib
import json
import re
from dataclasses import dataclass
from pathlib import Path

import PIL.Image

from conveyance_data import OF_A_SCAN, TRACES
from library_data import ANA, LABELS, Document, attach, box, marked, noise, polygon, scan
from network import ROOT
from precinto import Client

PISTOL, PALLET, BRICKS = LABELS
SQUARE = box(2, 4, 10, 6)
TRIANGLE = polygon((20, 10), (30, 10), (20, "25.5"))
ONE_PISTOL = marked((0, PISTOL, SQUARE))


@dataclass
class Built:
    """The output of a build, and the directory's content by reference."""

    status: int
    out: str
    err: str
    directory: Path

    def lines(self, name: str) -> list[Document]:
        return [json.loads(it) for it in (self.directory / name).read_text().splitlines()]

    @property
    def records(self) -> dict[str, Document]:
        return {it["reference"]: it for it in self.lines("manifest.jsonl")[1:]}

    @property
    def left_out(self) -> set[tuple[str, int | None, str]]:
        return {(it["reference"], it.get("image"), it["reason"]) for it in self.lines("left-out.jsonl")}

    def check_files(self) -> None:
        """The image directories contain exactly the manifest's files."""
        listed = [image for it in self.records.values() for image in it["images"]]
        found = (it for it in self.directory.glob("images/*/*"))
        digests = {str(it.relative_to(self.directory)): sha256(it) for it in found}
        assert sorted(digests.items()) == sorted((it["file"], it["sha256"]) for it in listed)

    def check_no_conveyances(self) -> None:
        """No file of the set has a plate, a vessel, a seal number or a transport document."""
        for path in filter(Path.is_file, self.directory.rglob("*")):
            # A digest can contain any run of digits.
            content = re.sub(rb"[0-9a-f]{32,}", b"", path.read_bytes().lower())
            assert [it for it in TRACES if it.encode() in content] == [], path


def sha256(path: Path) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def turned(client: Client, kind: str, orientation: int) -> Document:
    """An image with an orientation tag, in which the pixels of `SQUARE` are white."""
    image = noise(kind)
    exif = PIL.Image.Exif()
    image.paste(255, (2, 4, 12, 10))
    exif[274] = orientation
    return attach(client, image, kind, exif=exif)


def brazilian_scans(client: Client) -> list[Document]:
    def one(name: str, change: Document | None = None, **fields: object) -> Document:
        return scan(name, [attach(client, noise(name)) | (change or {})], **fields)

    def two(name: str, **fields: object) -> Document:
        return scan(name, [attach(client, noise((name, it))) for it in (0, 1)], **fields)

    contested = marked((0, PISTOL, SQUARE), (1, PISTOL, SQUARE)) | {"consensus": ["1"]}
    for position, label in ((1, PISTOL), (3, BRICKS)):
        contested["annotations"][position] |= {"label": label, "review": "proposed"}
    spectrum = ROOT / "schemas/records/reference-data/examples/good/raman-spectrum.json"
    return [
        two(
            "views", **OF_A_SCAN, **marked((0, PISTOL, SQUARE), (1, BRICKS, TRIANGLE), (1, PISTOL, SQUARE))
        ),
        two("contested", **contested),
        two("half", **ONE_PISTOL),
        one("clean"),
        one("unknown", goods={}, **OF_A_SCAN),
        one("unmarked", goods={"irregularities": ["drugs"]}),
        one("proposed", **marked((0, PISTOL, SQUARE), authors=(ANA,))),
        one("raw", {"format": "raw"}),
        one("resized", {"width": 41}),
        one("misnamed", {"format": "tiff"}),
        one("other", **ONE_PISTOL | {"taxonomy": {"table": "threats", "version": "1"}}),
        one(
            "older",
            **marked((0, "gun", SQUARE)) | {"taxonomy": {"table": "cargo-labels", "version": "old"}},
        ),
        scan("turned-tiff", [turned(client, "tiff", 3)], **ONE_PISTOL),
        scan("sideways-tiff", [turned(client, "tiff", 6)], **ONE_PISTOL),
        scan("turned-png", [turned(client, "png", 3)], **ONE_PISTOL),
        json.loads(spectrum.read_text()) | {"reference": "spectrum"},
    ]
