"""Models go from XGBoost on Dask to a real node and back, with the same scores."""

from __future__ import annotations

import io
import json
import os
import shlex
import shutil
import subprocess
import sys
from hashlib import sha256
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest
import xgboost

from network import ROOT, Network
from precinto.analytics import FeatureTable, Score
from training_data import command, pool_results

PROGRAM = Path(__file__).resolve().parents[1] / "distributed_training.py"

NAMESPACE = ["unshare", "--map-root-user", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
WITH_CLUSTER = """
import subprocess, sys
from distributed import LocalCluster
with LocalCluster(n_workers=1, host="127.0.0.1", dashboard_address="127.0.0.1:0") as cluster:
    done = subprocess.run([sys.executable, *sys.argv[1:], "--scheduler", cluster.scheduler_address])
sys.exit(done.returncode)
"""

Declarations = list[dict[str, Any]]


def python(*arguments: str | Path) -> subprocess.CompletedProcess[str]:
    """Runs Python, in a network namespace of its own.

    XGBoost's workers listen on all interfaces while they train, and have no setting to prevent it.
    """
    if not shutil.which("unshare") or subprocess.run([*NAMESPACE, "true"], check=False).returncode:
        pytest.skip("this machine allows no network namespace to keep XGBoost's ports private")
    program = [*NAMESPACE, sys.executable, *arguments]
    environment = {**os.environ, "PYTHONPATH": str(ROOT / "sdk/python/src")}
    return subprocess.run(
        program, env=environment, capture_output=True, text=True, check=False, timeout=900
    )


@pytest.fixture(scope="module")
def declarations(network: Network) -> Declarations:
    """400 sample declarations; every fourth lacks its operators, its route and its lines' amounts."""
    chosen = pool_results(network)[-400:]
    for it in chosen[::4]:
        del it["operators"], it["route"]
        it["lines"] = [{"line": line["line"], "hs": line["hs"]} for line in it["lines"]]
    assert sum(len(it["lines"]) > 1 for it in chosen) > 20
    return chosen


@pytest.fixture(scope="module")
def table(network: Network, declarations: Declarations) -> FeatureTable:  # noqa: ARG001, files the results
    directory = network.directory.parent / "feature table"
    command(network, "model", "table", directory)
    return FeatureTable.open(directory)


@pytest.fixture(scope="module")
def import_arguments(table: FeatureTable) -> list[str]:
    """Trains on two local workers; returns the arguments of the printed command."""
    done = python(PROGRAM, table.csv.parent, "--workers", "2")
    assert done.returncode == 0, done.stderr
    assert "Failed to bind" not in done.stderr, "the tracker did not choose loopback"
    assert f"model.json: {table.rows} rows on 2 workers" in done.stderr
    assert f"holdout-model.json: {(~table.frame()['holdout']).sum()} rows" in done.stderr
    printed = shlex.split(done.stdout)
    assert printed[:3] == ["precinto", "--account", "analyst"]
    return printed[3:]


@pytest.fixture(scope="module")
def card(network: Network, import_arguments: list[str]) -> Any:
    return json.loads(command(network, *import_arguments, "--json"))["card"]


@pytest.fixture(scope="module")
def built_in(network: Network, table: FeatureTable) -> tuple[str, Path]:
    """Name and file of a model from the built-in trainer."""
    name = json.loads(command(network, "model", "train", "--json"))["card"]["reference"]
    file = table.csv.parent.with_name("built-in.json")
    command(network, "model", "show", name, "--model-file", file)
    return name, file


def assert_same_scores(network: Network, name: str, file: Path, declarations: Declarations) -> None:
    """Compares the node's scores and contributions with those that XGBoost computes from a file."""
    # The features come from the command line: reasons show only the line that the node chose, and
    # omit features without a contribution, so they could not reveal a wrong choice or a wrong zero.
    listed = network.directory.parent / "declarations.jsonl"
    listed.write_text("".join(json.dumps(it) + "\n" for it in declarations))
    text = io.StringIO(command(network, "score", listed, "--features"))
    features = pd.read_csv(text, index_col=["reference", "line"]).astype("float32")
    assert len(features) == sum(len(it["lines"]) for it in declarations)
    # An absent operator has the rate of an unknown one, and an absent amount is a missing value.
    bare = features.loc[[it["reference"] for it in declarations[::4]]]
    assert (set(bare["rate_importer"]), bare["log_mass"].count()) == ({1}, 0)

    booster = xgboost.Booster(model_file=file)
    matrix = xgboost.DMatrix(features)
    predicted = pd.Series(booster.predict(matrix), features.index)
    contributions = booster.predict(matrix, pred_contribs=True)[:, :-1]
    with network.client(1, "analyst") as client:
        results = client.analytics.score_many(declarations, model=name, reasons=20)
        scores = [it for it in results if isinstance(it, Score)]
    assert [it.reference for it in scores] == [it["reference"] for it in declarations]
    assert len({it.score for it in scores}) > 50
    assert any(it.line > 1 for it in scores)

    found = np.array([it.score for it in scores])
    rows = features.index.get_indexer(pd.Index([(it.reference, it.line) for it in scores]))
    riskiest = predicted.groupby("reference", sort=False).max()
    np.testing.assert_allclose(found, riskiest, rtol=0, atol=1e-5)
    np.testing.assert_allclose(found, predicted.iloc[rows], rtol=0, atol=1e-5)
    reasons = [{reason.feature: reason.contribution for reason in it.reasons} for it in scores]
    explained = pd.DataFrame(reasons, columns=features.columns).fillna(0).to_numpy()
    expected = pd.DataFrame(contributions[rows], columns=features.columns)
    # These declarations have no origin, so the contribution of (subheading, origin) is reported under the
    # HS subheading.
    for pair, wider in (
        ("rate_hs6_origin", "rate_hs6"),
        ("rate_own_hs6_origin", "rate_hs6"),
        ("recent_hs6_origin", "recent_hs6"),
    ):
        expected.loc[::4, wider] += expected.loc[::4, pair]
        expected.loc[::4, pair] = 0
    np.testing.assert_allclose(explained, expected, rtol=0, atol=1e-4)
    print(
        f"{name}: scores differ by at most {np.abs(found - riskiest).max():.1e},",
        f"contributions by {np.abs(explained - expected.to_numpy()).max():.1e}",
    )


def test_the_card_has_the_lineage(network: Network, card: Any, table: FeatureTable, tmp_path: Path) -> None:
    assert card["table"] == sha256(table.csv.read_bytes()).hexdigest()
    assert (card["manifest_root"], card["data"]) == (table.manifest_root, table.data)
    registered = tmp_path / "registered.json"
    command(network, "model", "show", card["reference"], "--model-file", registered)
    for field, file in (("file", registered), ("manifest", table.csv.with_name("manifest.cbor"))):
        assert card[field]["sha256"] == sha256(file.read_bytes()).hexdigest()
    imported = sha256(table.csv.with_name("model.json").read_bytes()).hexdigest()
    assert xgboost.Booster(model_file=registered).attr("precinto_imported_sha256") == imported
    sources = {it["member"]: it.get("agreement") for it in card["data"]["sources"]}
    assert sources == {"br-rfb": "pool", "uy-dna": None}
    assert card["parameters"] == {"trees": 100, "depth": 3}
    assert card["engine"] == f"XGBoost {xgboost.__version__} on Dask"
    assert card["evaluation"]["cases"] > 0


def test_each_row_is_trained_with_its_own_weight(table: FeatureTable, import_arguments: list[str]) -> None:
    rows = table.frame()
    booster = xgboost.Booster(model_file=import_arguments[2])
    # The cover of a leaf of the first tree is proportional to the weights of its rows.
    leaves = booster[:1].predict(xgboost.DMatrix(rows[list(table.features)]), pred_leaf=True)
    weights = table.weights().groupby(leaves.ravel().astype(int)).sum()
    cover = booster[:1].trees_to_dataframe().set_index("Node")["Cover"][weights.index]
    assert len(weights) > 1
    np.testing.assert_allclose(cover / cover.sum(), weights / weights.sum(), rtol=1e-3)


def test_a_higher_rate_never_lowers_a_score(table: FeatureTable, import_arguments: list[str]) -> None:
    booster = xgboost.Booster(model_file=import_arguments[2])
    features = table.frame()[list(table.features)]
    before = booster.predict(xgboost.DMatrix(features))
    for rate in features.filter(regex="^(rate|recent)_"):
        raised = features.copy()
        raised[rate] *= 1.5
        assert (booster.predict(xgboost.DMatrix(raised)) >= before).all(), rate


def test_the_node_scores_an_imported_model_like_xgboost(
    network: Network, card: Any, table: FeatureTable, declarations: Declarations
) -> None:
    assert "calibration" not in card, "the import has shifted the scores"
    assert_same_scores(network, card["reference"], table.csv.with_name("model.json"), declarations)


def test_xgboost_scores_a_built_in_model_like_the_node(
    network: Network, built_in: tuple[str, Path], declarations: Declarations
) -> None:
    assert_same_scores(network, *built_in, declarations)


def test_a_model_with_one_altered_byte_is_refused(
    network: Network,
    import_arguments: list[str],
    built_in: tuple[str, Path],
    table: FeatureTable,
    tmp_path: Path,
) -> None:
    altered = tmp_path / "model.json"
    # XGBoost's file is protected by the digest in the printed command, a built-in one by its checksum.
    for file, options, cause in (
        (Path(import_arguments[2]), import_arguments[3:], "SHA-256"),
        (built_in[1], ["--table", str(table.csv.parent)], "does not match its checksum"),
    ):
        # The first decimal of a threshold changes, so the file is still a valid model.
        content = bytearray(file.read_bytes())
        content[content.index(b".", content.index(b'"split_conditions"')) + 1] ^= 1
        altered.write_bytes(content)
        assert xgboost.Booster(model_file=altered).num_boosted_rounds() == 100
        with network.client(1, "analyst") as client:
            before = list(client.analytics.models.list())
            done = network.run("--account", "analyst", "model", "import", str(altered), *options)
            assert done.returncode != 0
            assert cause in done.stderr
            assert list(client.analytics.models.list()) == before


def test_training_on_a_running_cluster(table: FeatureTable, tmp_path: Path) -> None:
    directory = shutil.copytree(
        table.csv.parent, tmp_path / "table", ignore=shutil.ignore_patterns("*model*")
    )
    done = python("-c", WITH_CLUSTER, PROGRAM, directory, "--workers", "1")
    assert done.returncode == 0, done.stderr
    assert xgboost.Booster(model_file=directory / "model.json").feature_names == list(table.features)


def test_bad_arguments_are_explained(tmp_path: Path) -> None:
    done = python(PROGRAM, tmp_path)
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr.startswith(f"error: failed to read {tmp_path / 'table.json'}: No such file")
    assert "--workers must be at least 1" in python(PROGRAM, tmp_path, "--workers", "0").stderr
