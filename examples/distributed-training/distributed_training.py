#!/usr/bin/env python3
"""Train a risk model on an exported feature table with XGBoost on a Dask cluster."""

from __future__ import annotations

import argparse
import hashlib
import shlex
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import dask.dataframe as dd
import xgboost
from distributed import Client, LocalCluster, wait
from xgboost import dask as dxgb
from xgboost.collective import Config

from precinto.analytics import FeatureTable

LOOPBACK = "127.0.0.1"
TREES = 100
PARAMETERS = {"objective": "binary:logistic", "max_depth": 3, "learning_rate": 0.05, "min_child_weight": 1}
"""The settings of `precinto model train`."""
CHECKED_ROWS = 1000
"""Rows for which the import compares the node's scores with XGBoost's."""
PARTITIONS_PER_WORKER = 4
MAX_PARTITION_BYTES = 64 << 20
WAIT_SECONDS = 60
"""Longest wait for the workers to join."""


def main() -> int:
    """Trains the models and prints the command that imports them."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("table", type=Path, help="directory that `precinto model table` wrote")
    parser.add_argument("--scheduler", metavar="ADDRESS", help="use this Dask cluster, not a local one")
    parser.add_argument("--workers", type=int, default=2, help="workers to start or wait for (default: 2)")
    options = parser.parse_args()
    if options.workers < 1:
        parser.error("--workers must be at least 1")
    try:
        table = FeatureTable.open(options.table.resolve())
        with connect(options.scheduler, options.workers) as (client, collective):
            arguments = train_models(client, collective, table)
    except (OSError, ValueError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    print(shlex.join(["precinto", "--account", "analyst", "model", "import", *arguments]))
    return 0


@contextmanager
def connect(scheduler: str | None, workers: int) -> Iterator[tuple[Client, Config]]:
    """Connects to a cluster, or starts a local one; yields the client and the tracker's settings."""
    if scheduler:
        with Client(scheduler) as client:
            client.wait_for_workers(workers, timeout=WAIT_SECONDS)
            yield client, Config()
        return
    cluster = LocalCluster(
        n_workers=workers,
        host=LOOPBACK,
        # The scheduler serves its health check over HTTP even without a dashboard.
        dashboard_address=f"{LOOPBACK}:0",
        scheduler_kwargs={"dashboard": False},
    )
    with cluster, Client(cluster) as client:
        client.wait_for_workers(workers, timeout=WAIT_SECONDS)
        # Without an address, XGBoost's tracker listens on the machine's network interface.
        yield client, Config(tracker_host_ip=LOOPBACK)


def train_models(client: Client, collective: Config, table: FeatureTable) -> list[str]:
    """Writes the model and the holdout model beside the table; returns the arguments of the import."""
    partitions = PARTITIONS_PER_WORKER * len(client.nthreads())
    size = min(table.csv.stat().st_size // partitions + 1, MAX_PARTITION_BYTES)
    # Each worker reads its own byte ranges of the file; no row passes through this process.
    rows = dd.read_csv(table.csv, blocksize=size, **table.csv_options).persist()
    if table.weights_csv is None:
        rows["weight"] = 1.0
    else:
        # The two files have the same rows, but their byte ranges end at different rows.
        weights = dd.read_csv(table.weights_csv, blocksize=size, dtype="float32")["weight"]
        lengths = tuple(rows.map_partitions(len).compute())
        rows["weight"] = weights.to_dask_array(lengths=True).rechunk((lengths,))
    rows = rows.persist()
    wait(rows)

    def train(part: dd.DataFrame, name: str) -> Path:
        features = part[list(table.features)]
        matrix = dxgb.DaskQuantileDMatrix(client, features, part["label"], weight=part["weight"])
        # More findings in a group must never lower the score.
        monotone = tuple(int(it.startswith(("rate_", "recent_"))) for it in table.features)
        parameters = {**PARAMETERS, "monotone_constraints": monotone}
        trained = dxgb.train(client, parameters, matrix, num_boost_round=TREES, coll_cfg=collective)
        trained["booster"].set_attr(precinto_feature_version=str(table.feature_version))
        file = table.csv.with_name(name)
        file.write_bytes(trained["booster"].save_raw("json"))
        print(f"{name}: {len(part)} rows on {len(matrix.worker_map)} workers", file=sys.stderr)
        return file

    model = train(rows, "model.json")
    # The import refuses a model that the node would score differently than XGBoost does.
    first = rows.head(min(CHECKED_ROWS, table.rows), npartitions=-1)[list(table.features)]
    predictions = table.csv.with_name("predictions.txt")
    scores = xgboost.Booster(model_file=model).inplace_predict(first)
    predictions.write_text("".join(f"{it}\n" for it in scores))
    arguments = [str(model), "--table", str(table.csv.parent), "--predictions", str(predictions)]
    earlier = rows[~rows["holdout"]]
    if 0 < earlier["label"].sum().compute() < len(earlier):
        arguments += ["--holdout-model", str(train(earlier, "holdout-model.json"))]
    else:
        print("no holdout model: the rows before the test period lack one outcome", file=sys.stderr)
    digest = hashlib.sha256(model.read_bytes()).hexdigest()
    return [*arguments, "--sha256", digest, "--engine", f"XGBoost {xgboost.__version__} on Dask"]


if __name__ == "__main__":
    sys.exit(main())
