"""Synthetic scans on a real network, for the tests and the benchmark of training sets."""

from __future__ import annotations

import hashlib
import io
import random
from collections.abc import Iterable
from contextlib import ExitStack
from datetime import date
from typing import Any

import PIL.Image

from network import NODES, Network, eventually
from precinto import Client, Outcome

LABELS = ("weapon.pistol", "cargo.pallet", "narcotics.bricks")
"""The rows of the label table, which are not in alphabetical order."""
ANA = "a1" * 16
LUIS = "b2" * 16
Document = dict[str, Any]


def settle(network: Network, seconds: float = 180) -> None:
    """Waits until every node has executed all blocks, and has received all scans."""
    with ExitStack() as stack:
        clients = [stack.enter_context(network.client(it)) for it in NODES.values()]
        height = max(it.status().height for it in clients)
        eventually(f"height {height}", lambda: all(it.status().height >= height for it in clients), seconds)
        coverages = [it.reference_data.coverage for it in clients]
        eventually("the scans arrive", lambda: not any(it().missing() for it in coverages), seconds)


def publish_labels(
    network: Network, labels: Iterable[str], version: str, day: date, name: str = "cargo-labels"
) -> None:
    """Publishes a common table, and stores its file at every node."""
    path = network.directory.parent / "labels.csv"
    path.write_text("code,text\n" + "".join(f"{it},Label {it}\n" for it in labels))
    for node in NODES.values():
        with network.client(node) as client:
            client.tables._attach(path.read_bytes())
    with network.client(1, "supervisor") as client:
        done = client.tables.publish(
            path, name=name, kind="labels", label=version, effective=day, common=True
        )
    assert done.status == "committed", done
    settle(network)


def agree(network: Network, name: str, members: list[str], *terms: str) -> None:
    """Concludes an agreement on reference data."""
    parties = [word for it in members for word in ("--party", it)]
    proposal = ["propose", name, *parties, "--share", "reference-data", "--from", "2020-01-01", *terms]
    for member in members:
        arguments = proposal if member == members[0] else ["sign", name]
        done = network.run("--at", member, "--account", "supervisor", "agreement", *arguments)
        assert done.returncode == 0, done.stderr
        settle(network)


def noise(seed: object, size: tuple[int, int] = (40, 30)) -> PIL.Image.Image:
    """Returns a dark image that differs for each seed."""
    pixels = random.Random(str(seed)).randbytes(size[0] * size[1])
    return PIL.Image.frombytes("L", size, pixels).point(lambda it: it // 2)


def attach(client: Client | None, image: PIL.Image.Image, kind: str = "png", **options: Any) -> Document:
    """Returns the entry of an image in a record, and uploads the file if there is a client."""
    file = io.BytesIO()
    image.save(file, kind, **options)
    content = file.getvalue()
    if client:
        client.tables._attach(content)
    sizes = {"bytes": len(content), "width": image.width, "height": image.height, "bit_depth": 8}
    return {"sha256": hashlib.sha256(content).hexdigest(), "format": kind, **sizes}


def box(x: object, y: object, width: object, height: object) -> Document:
    return {"box": {"x": str(x), "y": str(y), "width": str(width), "height": str(height)}}


def polygon(*points: tuple[object, object]) -> Document:
    return {"polygon": [{"x": str(x), "y": str(y)} for x, y in points]}


def scan(reference: str, images: list[Document], **fields: Any) -> Document:
    """Returns a record without annotations and irregularities."""
    return {
        "reference": reference,
        "nature": "synthetic",
        "captured": "2026-05-04T14:10:00-03:00",
        "entered": "2026-05-04T14:10:00-03:00",
        "images": images,
        "device": {"maker": "Example", "model": "1"},
        "goods": {"irregularities": []},
        "anonymization": {"images": "none-there", "metadata": "removed", "by": ANA},
        "licence": {"use": "customs"},
        "author": ANA,
        **fields,
    }


def marked(*objects: tuple[int, str, Document], authors: tuple[str, ...] = (ANA, LUIS)) -> Document:
    """Returns the fields of a scan in which each author drew each object: image, label and shape."""
    drawn = [
        {"image": image, "label": label, "shape": shape, "author": author}
        for author in authors
        for image, label, shape in objects
    ]
    review = "accepted" if len(authors) > 1 else "proposed"
    fields: Document = {
        "goods": {"irregularities": ["drugs"]},
        "taxonomy": {"table": "cargo-labels", "version": "2026-1"},
        "annotations": [
            {"id": str(n), **it, "method": "person", "review": review} for n, it in enumerate(drawn, 1)
        ],
    }
    if len(authors) > 1:
        fields["agreement"] = {"measure": "mean-iou", "value": "1", "annotators": len(authors)}
        fields["consensus"] = [str(n + 1) for n in range(len(objects))]
    return fields


def file(client: Client, documents: Iterable[Document]) -> list[str]:
    """Files records, and returns their ids."""
    filed = client.reference_data.file(documents)
    assert [it for it in filed if it.outcome is not Outcome.FILED] == []
    return [str(it.id) for it in filed]
