"""Measures the accuracy and the cost of federated training.

IMAGES has a directory for each label, and `baggage` for clean images. A file's name starts with its series.
The rounds use Flower over TLS on loopback, with all members in this process.
"""

import argparse
import hashlib
import socket
import tempfile
import threading
import time
from contextlib import suppress
from pathlib import Path

import numpy as np
from PIL import Image
from sklearn.metrics import roc_auc_score

from federation_data import contributor, plan_of, run_all
from precinto.federation.hiding import grouped
from precinto.federation.plan import split_address
from precinto.training.__main__ import BACKBONE
from precinto.training.backbone import load_backbone
from precinto.training.dataset import Case, Scan
from precinto.training.fitting import fit_head
from precinto.training.images import read_image

CLEAN = "baggage"
PIXELS = 150_000
SEEDS = range(100, 110)
OWNERS = {(612, 452): 0, (2688, 2208): 1}
"""The two most common detector sizes. The third member has all other images."""


def features_of(paths, cache):
    if not cache.exists():
        backbone = load_backbone(BACKBONE)
        np.savez(cache, [backbone.features(read_image(it, PIXELS).pixels) for it in paths])
    features = np.load(cache)["arr_0"]
    assert len(features) == len(paths), f"{cache} is of other images"
    return features


def series_of(paths):
    """Series that have a file in common count as one."""
    series = np.array([it.name.split("_")[0] for it in paths])
    first = {}
    for n, path in enumerate(paths):
        series[series == series[n]] = series[
            first.setdefault(hashlib.sha256(path.read_bytes()).digest(), n)
        ]
    return series


def relay(listener, port, sizes):
    """Forwards connections to another port, and counts the bytes of both directions."""

    def copy(source, target):
        with suppress(OSError):
            while data := source.recv(1 << 16):
                sizes.append(len(data))
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    while True:
        client = listener.accept()[0]
        try:
            pair = (client, socket.create_connection((listener.getsockname()[0], port)))
        except ConnectionRefusedError:
            client.close()
            continue
        for ends in (pair, pair[::-1]):
            ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=copy, args=ends, daemon=True).start()


def federate(labels, data):
    """Returns the head, and the bytes that all participants sent and received."""
    with tempfile.TemporaryDirectory() as directory:
        plan, keys = plan_of(Path(directory), labels, data[0][0].shape[1])
        host, port = split_address(plan.address)
        sizes = []
        threading.Thread(
            target=relay, args=(socket.create_server((host, port)), port + 1, sizes), daemon=True
        ).start()
        runs = run_all(plan, keys, [contributor(plan, *it) for it in data], listen=f"{host}:{port + 1}")
        return runs[0].result().model.head, sum(sizes)


def contributed(rows, names, labels):
    rest = {
        "member": "",
        "version": 1,
        "commitment": "",
        "agreement": None,
        "nature": "real",
        "is_validation": False,
    }
    cases = [
        Case(scan=Scan(id=str(n), **rest), path=Path(), sha256=str(n), labels=frozenset([names[n]]))
        for n in rows
    ]
    files, *_ = grouped(cases, labels, [], 10, {it.sha256: it.sha256 for it in cases})
    return rows[[it.sha256 in files for it in cases]]


def quality(features, names, labels, series, owners):
    truth = names[:, None] == np.array(labels)
    results = []
    print("Mean AUC on a third of the series: federated, pooled, and each member alone")
    for seed in SEEDS:
        shuffled = np.random.default_rng(seed).permutation(np.unique(series))
        held_out = np.isin(series, shuffled[: len(shuffled) // 3])
        own = [np.flatnonzero(~held_out & (owners == it)) for it in range(3)]
        sent = [contributed(it, names, labels) for it in own]
        heads = [federate(labels, [(features[it], truth[it]) for it in sent])[0]]
        heads += [fit_head(features[it], truth[it]) for it in (~held_out, *own)]
        results.append([roc_auc_score(truth[held_out], it.logits(features[held_out])) for it in heads])
        print(f"seed {seed}", np.round(results[-1], 3), flush=True)
    print("mean", np.mean(results, axis=0).round(3))


def cost(features):
    rng = np.random.default_rng(0)
    labels = [f"label.{n}" for n in range(20)]
    data = [(rng.choice(features, 10_000), rng.random((10_000, len(labels))) < 0.05) for _ in range(3)]
    began = time.monotonic()
    _, traffic = federate(labels, data)
    print(f"3 x 10,000 scans, 20 labels: {time.monotonic() - began:.0f} s, {traffic / 3e6:.1f} MB for each")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("images", type=Path, metavar="IMAGES")
    parser.add_argument("cache", type=Path, metavar="FEATURES.npz", help="is written if it does not exist")
    args = parser.parse_args()
    paths = sorted(args.images.glob("*/*.jpg"))
    features = features_of(paths, args.cache)
    names = np.array([it.parent.name for it in paths])
    series = series_of(paths)
    owners = np.array([OWNERS.get(Image.open(it).size, 2) for it in paths])
    labels = sorted({*names.tolist()} - {CLEAN})
    print(f"{len(paths)} images in {len(set(series))} series")
    for owner in range(3):
        print(f"member {owner}", {it: int((names[owners == owner] == it).sum()) for it in (*labels, CLEAN)})
    quality(features, names, labels, series, owners)
    cost(features)


if __name__ == "__main__":
    main()
