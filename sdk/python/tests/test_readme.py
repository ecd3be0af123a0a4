"""Runs the examples in the README."""

from __future__ import annotations

import json
import os
import re
import shlex
import struct
import subprocess
import sys
from pathlib import Path

import pytest

from network import ROOT, Network, eventually
from precinto import Client

README = Path(__file__).resolve().parents[1] / "README.md"


def import_sample(network: Network) -> None:
    """Uruguay's sample list of operators, as `make run` imports it."""
    folder = network.directory.parent / "sample"
    for command in (
        ["sample", str(folder), "--control-results", "0", "--images", "0"],
        ["--at", "uy-dna", "aeo", "import", str(folder / "operators.jsonl")],
    ):
        done = network.run(*command)
        assert done.returncode == 0, done.stderr + done.stdout
    # The README asks Brazil's node first.
    with network.client(1) as uruguay, network.client(2) as brazil:
        height = uruguay.status().height
        eventually(f"height {height}", lambda: brazil.status().height >= height)


def test_the_quick_start(
    network: Network, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.chdir(tmp_path)
    import_sample(network)
    code = "\n".join(re.findall(r"^```python\n(.*?)^```", README.read_text(), re.DOTALL | re.MULTILINE))
    code = code.replace("127.0.0.1", network.address)
    code = code.replace('"network/', f'"{network.directory}/').replace('"schemas/', f'"{ROOT}/schemas/')
    # The page has no example of this call.
    code += 'assert uruguay.control_results.frame(changed_since=training.attrs["resume"]).empty\n'
    names: dict[str, object] = {}
    exec(code, names)  # noqa: S102, our README
    for client in (it for it in names.values() if isinstance(it, Client)):
        client.close()
    shown = capsys.readouterr().out
    for part in (
        "uy-dna UY-OEA-0001 valid",
        "committed at height",
        "1 suspend examination",
        "never |",
        "open 1 of 3 votes",
        "filed version 1 []",
        "NaN            1",
        "0  080390      right            NaN  19440.500000000",
        "4 results; 0 not shared for this purpose",
        "3  1760013210001  PA  serious  reefer-unit",
    ):
        assert part in shown


def annotated_images(folder: Path) -> None:
    """Three images, annotated by Ana as COCO and by Luis as YOLO."""
    drawn = [
        (1, 3, [100, 50, 200, 40]),
        (2, 3, [10.5, 20, 60, 30.25]),
        (2, 2, [610, 120, 80, 31]),
        (3, 1, [0, 0, 800, 400]),
    ]
    coco = {
        "images": [
            {"id": n, "file_name": f"truck-{n}.png", "width": 800, "height": 400} for n in (1, 2, 3)
        ],
        "categories": [{"id": n, "name": it} for n, it in enumerate(["clouthes", "gun", "knife"], 1)],
        "annotations": [
            {"id": n, "image_id": image, "category_id": category, "bbox": box}
            for n, (image, category, box) in enumerate(drawn, 1)
        ],
    }
    (folder / "ana.coco.json").write_text(json.dumps(coco))
    (folder / "labels.csv").write_text("clothes,clouthes\ngun\nknife\n")
    labels = folder / "luis/labels"
    images = folder / "images"
    labels.mkdir(parents=True)
    images.mkdir()
    (labels / "classes.txt").write_text("knife\nclothes\n")
    for n, line in enumerate(
        ["0 0.25 0.175 0.25 0.1", "0 0.050625 0.087813 0.075 0.075625", "1 0.5 0.5 1 1"], 1
    ):
        (labels / f"truck-{n}.txt").write_text(line)
        png = b"\x89PNG\r\n\x1a\n" + struct.pack(">I4sIIB", 13, b"IHDR", 800, 400, n)
        (images / f"truck-{n}.png").write_bytes(png)


def run_commands(module: str, folder: Path, address: str = "127.0.0.1") -> None:
    """Runs the README's commands for a module, and expects the output that the README shows."""
    environment = {**os.environ, "PYTHONPATH": str(README.parent / "src")}
    command = rf"^\$ python (-m {module} (?:.*\\\n)*.*)\n((?:[^$`].*\n)+)"
    shown = re.findall(command, README.read_text(), re.MULTILINE)
    assert shown
    for arguments, output in shown:
        done = subprocess.run(
            [sys.executable, *shlex.split(arguments.replace("\\\n", "").replace("127.0.0.1", address))],
            cwd=folder,
            env=environment,
            capture_output=True,
            text=True,
            check=False,
        )
        assert (done.stderr, done.stdout) == ("", output)


def test_the_commands_for_annotations(tmp_path: Path) -> None:
    annotated_images(tmp_path)
    run_commands("precinto.annotations", tmp_path)


def test_the_commands_for_records(network: Network) -> None:
    folder = network.directory.parent
    table = README.parent / "examples/control-results.csv"
    done = network.run("--at", "br-rfb", "record", "import", "control-result", str(table))
    assert done.returncode == 0, done.stderr + done.stdout
    run_commands("precinto.records", folder, network.address)
