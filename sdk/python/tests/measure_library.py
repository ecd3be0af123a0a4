"""Measures `python -m precinto.library build` on images of three members, and on a tenth of them.

A scan has two views of 256 x 192 pixels. Two annotators marked three boxes and a polygon in each view.
"""

from __future__ import annotations

import argparse
import json
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import date
from pathlib import Path

import network as networks
from library_data import (
    LABELS,
    agree,
    attach,
    box,
    file,
    marked,
    noise,
    polygon,
    publish_labels,
    scan,
    settle,
)
from network import NODES, Network

MEMBERS = ["uy-dna", "br-rfb", "pe-sunat"]
SHAPES = (
    *(box(10 + 50 * it, 20.5, 40, 30) for it in range(3)),
    polygon((20, 100), (60, 90), (100, 110), (110, 150), (70, 180), (25, 160)),
)
MARKED = marked(*((view, LABELS[n % 3], it) for view in (0, 1) for n, it in enumerate(SHAPES)))
BUILDS = (
    ("first build, COCO", "coco"),
    ("resumed, COCO", "coco"),
    ("resumed, YOLO", "yolo"),
)
LAUNCHER = """
import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)
"""
"""Starts the build from a small process, because a child inherits the peak memory of its parent."""


def fill(network: Network, scans: range) -> None:
    """Files these scans at the three members in turn."""

    def fill_member(position: int) -> None:
        with network.client(NODES[MEMBERS[position]]) as client:
            documents = (
                scan(f"M-{n}", [attach(client, noise((n, it), (256, 192))) for it in (0, 1)], **MARKED)
                for n in scans[position :: len(MEMBERS)]
            )
            file(client, documents)

    with ThreadPoolExecutor(len(MEMBERS)) as pool:
        list(pool.map(fill_member, range(len(MEMBERS))))
    settle(network, 600)


def measure(network: Network, node: int, directory: Path, output: str, images: int) -> dict[str, float]:
    """Runs one build at a node, and returns its duration and peak memory."""
    command = [sys.executable, "-m", "precinto.library", "build", directory, "--format", output, "--json"]
    command += ["--node", network.url(node), "--token-file", network.token_file(node, "analyst")]
    began = time.monotonic()
    printed = subprocess.run([sys.executable, "-c", LAUNCHER, *command], stdout=subprocess.PIPE, check=True)
    seconds = time.monotonic() - began
    summary, peak = printed.stdout.splitlines()
    assert json.loads(summary)["images"] == images, summary
    peak_bytes = int(peak) * (1 if sys.platform == "darwin" else 1024)
    return {"images": images, "seconds": seconds, "peak_bytes": peak_bytes}


def main() -> None:
    """Measures on a network of its own."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--images", type=int, default=10_000, help="size of the large set (default: 10000)")
    parser.add_argument("--program", type=Path, default=networks.PROGRAM, help="the node's binary")
    parser.add_argument("--out", type=Path, help="write the results as JSON for precinto-bench-report")
    args = parser.parse_args()
    if args.images < 20 or args.images % 20:
        parser.error("--images must be a positive multiple of 20")
    networks.PROGRAM = args.program
    builds = {what: [] for what, _ in BUILDS}
    with tempfile.TemporaryDirectory() as directory:
        network = Network(Path(directory))
        try:
            network.start()
            publish_labels(network, LABELS, "2026-1", date(2020, 1, 1))
            agree(network, "pool", MEMBERS, "--purpose", "risk-model-training")
            filed = 0
            # Each size is built at another member, whose node has not fetched any partner's file yet.
            for node, images in ((1, args.images // 10), (2, args.images)):
                fill(network, range(filed // 2, images // 2))
                filed = images
                for what, output in BUILDS:
                    run = measure(network, node, Path(directory) / f"set-{images}", output, images)
                    builds[what].append(run)
                    figures = f"{run['seconds']:.1f} s, {run['peak_bytes'] / 1e6:.0f} MB"
                    print(f"{images} images, {what}: {figures}", flush=True)
        finally:
            network.close()
    if args.out:
        results = {"builds": list(builds.items())}
        args.out.write_text(json.dumps(results, indent=1))


if __name__ == "__main__":
    main()
